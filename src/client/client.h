/* SPDX-License-Identifier: Apache-2.0 */
/* creto/client.h: signs transactions, and talks to the validators of a network through a pool of
 * connections. See creto-client(3), or docs/guides/clients.md.
 *
 * A client and its calls belong to one thread at a time. They work only inside cr_client_run,
 * cr_call_wait and the other functions that block. After a failure, `why` has a sentence for
 * people. */
#ifndef CR_CLIENT_CLIENT_H
#define CR_CLIENT_CLIENT_H

#ifdef __cplusplus
extern "C" {
#endif

#include "base/err.h"

enum { CR_WHY_BYTES = 640 };

struct cr_client;     /* a pool of connections */
struct cr_call;       /* one request, to whichever node answers it */
struct cr_client_key; /* the secret key of an account */

struct cr_bytes {
    uint8_t *bytes;
    size_t count;
};

/* ---- the client ---- */

enum cr_client_transport {
    CR_TRANSPORT_AUTO = 0, /* with a genesis HTTP/3, and after 100 ms TCP as well */
    CR_TRANSPORT_TCP,
    CR_TRANSPORT_HTTP3,
};

/* A text that is NULL is not given. None is needed after cr_client_open. The files of tokens,
 * certificates and trust are read again when they change. HTTPS_PROXY and NO_PROXY count. */
struct cr_client_options {
    const char *nodes;   /* URLs as for cr_client_add_node, with commas between them */
    const char *genesis; /* the keys of the validators for HTTP/3, and their stakes for `agree` */
    const char *epochs;  /* from `creto epoch show --proof`, if these have changed since */
    const char
        *trusted_epoch;     /* "NUMBER:ORIGIN" that `epochs` must have; needed after a recovery */
    const char *token_file; /* lines "URL TOKEN" */
    const char *ca_file;    /* authorities for https://; default: the system's */
    const char *cert_file;  /* our certificate with its key, if nodes ask for one */
    enum cr_client_transport transport;
    /* An answer counts when more than a third of the nodes give it. With `agree` the stakes of the
     * genesis count, two nodes are compared too, and a call fails if they differ. */
    bool agree;
    bool
        /* Connects to all nodes, checks their health, and spreads the load; default. Else it asks
         * them in order. */
        keeps_warm;
    uint32_t http3_per_node, tcp_per_node, connections_max; /* 4, 64 and 256 */
    const char
        *trust_file; /* of `creto trust new`: a node that sends a false receipt is passed over */
    /* The name of a context, or the path of a network file (docs/reference/contexts.md). It
     * replaces `nodes`, `genesis`, `epochs`, `agree` and `trust_file`, and stays current. For that
     * the client may run a thread, so close the client before the program ends. */
    const char *context;
};

void cr_client_defaults(struct cr_client_options *options);
/* Reads the files, and does not connect yet. */
enum cr_err cr_client_open(const struct cr_client_options *options, struct cr_client **out,
                           char why[CR_WHY_BYTES]);
/* Calls under way end as CR_OUTCOME_OPEN. All calls must still be freed. NULL is allowed. */
void cr_client_close(struct cr_client *client);

/* "https://HOST:PORT" or "http://HOST:PORT", perhaps with a path. With "#NAME" at its end you say
 * which validator it is. CR_ERR_EXISTS: the client has it already. */
enum cr_err cr_client_add_node(struct cr_client *client, const char *url);
/* Its calls go on at the other nodes. */
enum cr_err cr_client_remove_node(struct cr_client *client, const char *url);
/* Why the last function of this client has returned an error. */
const char *cr_client_error(const struct cr_client *client);

enum cr_client_log_level {
    CR_CLIENT_LOG_REQUEST, /* the method, URL, status and time of a request; never a token */
    CR_CLIENT_LOG_WARNING, /* the context needs an update, or a node was overruled */
};
/* `log` gets each line of the client's log, and must not call the client. With NULL, the default,
 * only a validator that is missing from the context is reported, on standard error. */
void cr_client_set_log(struct cr_client *client,
                       void (*log)(void *user, enum cr_client_log_level level, const char *line),
                       void *user);

/* ---- signing ---- */

struct cr_terms {
    uint8_t genesis_id[32];
    uint64_t valid_until_commit; /* after it, the transaction can never execute */
    const char *account;         /* its id in hexadecimal, if its key has changed; else NULL */
};
/* Asks the nodes, and blocks. A client with a context uses the answers of the last 5 s instead, if
 * they confirm a height. The lifetime is 20,000 commits, or what the chain allows. */
enum cr_err cr_client_terms(struct cr_client *client, struct cr_terms *out, char why[CR_WHY_BYTES]);

/* A file of `creto key new`. One thread at a time may use the key. */
enum cr_err cr_client_key_load(const char *path, struct cr_client_key **out,
                               char why[CR_WHY_BYTES]);
/* Gives the PIN of a key in a hardware module, which is copied; does nothing for other keys.
 * Signing then blocks while the module works. Both fail with CR_ERR_UNAVAILABLE if a later
 * signature may succeed, and with CR_ERR_PERMISSION if the PIN is refused. */
enum cr_err cr_client_key_login(struct cr_client_key *key, const char *pin, char why[CR_WHY_BYTES]);
/* From now on the key signs for this account, whose id is in hexadecimal. Use it after an account
 * has changed to this key. */
enum cr_err cr_client_key_set_account(struct cr_client_key *key, const char *account,
                                      char why[CR_WHY_BYTES]);
void cr_client_key_free(struct cr_client_key *key);
/* `operations` is JSON as for `creto tx submit`. Each call makes a new transaction: to repeat one,
 * keep its bytes. The caller frees out->bytes. */
enum cr_err cr_client_sign(const struct cr_client_key *key, const struct cr_terms *terms,
                           const char *operations, struct cr_bytes *out, char why[CR_WHY_BYTES]);

/* ---- writing in one call ---- */

struct cr_write_options {
    /* The key of a record that names this task, such as "shop/order/17"; or NULL. The transaction
     * also writes that record, so the task takes effect only once, whichever program repeats it. */
    const char *once;
    uint32_t timeout_ms; /* of the wait for the outcome; 0: 30,000 */
};
enum cr_write_status {
    CR_NOT_DONE = 0, /* the call has returned an error */
    CR_DONE,
    CR_DONE_BEFORE, /* by an earlier transaction of this account with the same `once` */
};
struct cr_written {
    enum cr_write_status status;
    char id[65]; /* of the transaction; empty if nothing was sent, or it was done before */
    uint64_t commit_index; /* with CR_DONE_BEFORE, the version of the record of `once` */
    char result[32];       /* "ok", "overdraft"; "key-taken": another account has written `once` */
    int32_t operation;     /* the index of the failed operation in `operations`, or -1 */
    char warning[CR_WHY_BYTES]; /* as cr_call_warning */
    char overruled[256];        /* as cr_call_overruled */
    /* Only after CR_ERR_OUTCOME_OPEN without `once`. The caller frees its bytes. */
    struct cr_bytes transaction;
};
/* Signs and submits operations, which take effect together or not at all, and blocks. `operations`
 * is as for cr_client_sign, and `options` may be NULL. After an error, cr_client_error says why.
 *
 * CR_OK: the operations have taken effect, now or before.
 * CR_ERR_REJECTED: the transaction had no effect, and never will; see `result` and `operation`.
 * CR_ERR_OUTCOME_OPEN: the operations may have taken effect, or may still. With `once`, repeat the
 * call. Without it, give `transaction` to cr_client_submit, because a repetition could pay twice.
 * After any other error nothing was sent. */
enum cr_err cr_client_write(struct cr_client *client, const struct cr_client_key *key,
                            const char *operations, const struct cr_write_options *options,
                            struct cr_written *out);
/* Each of these is cr_client_write with one operation. For a key or value that contains a zero
 * byte, use that function with {"hex": ...}. */
enum cr_err cr_client_put(struct cr_client *client, const struct cr_client_key *key,
                          const char *record_key, const char *value,
                          const struct cr_write_options *options, struct cr_written *out);
enum cr_err cr_client_delete(struct cr_client *client, const struct cr_client_key *key,
                             const char *record_key, const struct cr_write_options *options,
                             struct cr_written *out);
/* `to` is the id of an account in hexadecimal, and `amount` counts units. */
enum cr_err cr_client_transfer(struct cr_client *client, const struct cr_client_key *key,
                               const char *to, uint64_t amount,
                               const struct cr_write_options *options, struct cr_written *out);

/* ---- calls ---- */

/* Sends the same bytes to one node after the other until each transaction has its outcome. They
 * execute at most once, in any order. It copies them. `timeout_ms` 0: no limit. */
enum cr_err cr_client_submit(struct cr_client *client, const struct cr_bytes *transactions,
                             uint32_t count, uint32_t timeout_ms, struct cr_call **out);
/* Each function that sends operations refuses a plain value in a sealed collection, and damage to
 * its own records (docs/spec/sealed-guard.md). It returns CR_ERR_MALFORMED, or its call ends with
 * that, and nothing is sent. This turns the guard off for later calls, or on again. */
void cr_client_set_unguarded(struct cr_client *client, bool is_unguarded);
/* `path` is escaped, as in "/v1/state/a%20b" or "/v1/transactions/ID/receipt". A node is passed
 * over if it is stale, or its answer is about something else. Look at cr_call_warning
 * afterwards. */
enum cr_err cr_client_get(struct cr_client *client, const char *path, uint32_t timeout_ms,
                          struct cr_call **out);

/* Follows the events that pass `filter`, such as "prefix=invoice/&type=put", which is escaped and
 * may be empty. `after` is the id of an event, "0.0" for all, or NULL: then the call first finds
 * the present, and is done without events. It is done within some seconds, with or without events;
 * read them by cr_call_event, and go on by cr_call_follow_on. CR_ERR_MALFORMED: a wrong argument.
 *
 * cr_call_wait then returns CR_ERR_UNAVAILABLE while no node serves events: go on all the same.
 * Other errors last. CR_ERR_MISMATCH: a recovery has come since `after`. CR_ERR_NOT_FOUND: the
 * nodes have pruned the next event. CR_ERR_MALFORMED: they refuse the filter. */
enum cr_err cr_client_follow(struct cr_client *client, const char *filter, const char *after,
                             struct cr_call **out);

/* Like cr_client_follow, for the puts and deletes whose keys begin with `prefix`. Take them by
 * cr_call_next_change, and store cr_call_position together with their results. Store it also
 * without changes: then you can restart after the nodes have pruned your last change. */
enum cr_err cr_client_changes(struct cr_client *client, const void *prefix, size_t prefix_count,
                              const char *after, struct cr_call **out);

/* Blocks until this call is done; the others go on meanwhile. CR_OK: a read has an answer, or all
 * transactions have an outcome. CR_ERR_PERMISSION: a token or a certificate is refused. */
enum cr_err cr_call_wait(struct cr_call *call);

/* For an event loop: wait until the descriptor is readable or the deadline has come, run, and take
 * the calls that are done. The deadline is a time of CLOCK_MONOTONIC, or UINT64_MAX. */
int cr_client_fd(const struct cr_client *client);
uint64_t cr_client_deadline_us(const struct cr_client *client);
void cr_client_run(struct cr_client *client);
struct cr_call *cr_client_next_done(struct cr_client *client);
void cr_call_set_user(struct cr_call *call, void *user);
void *cr_call_user(const struct cr_call *call);

enum cr_outcome {
    CR_OUTCOME_OPEN = 0, /* not known: submit the same bytes again */
    CR_OUTCOME_FINAL,
    CR_OUTCOME_REJECTED, /* it has no effect, and never will */
    CR_OUTCOME_EXPIRED,  /* the same */
};
struct cr_call_result {
    char id[65];
    char result[32]; /* "ok", "overdraft"; while it is open, why a node has not taken it, or "" */
    uint64_t commit_index; /* 0: it has no place in the order */
    uint32_t position;
    /* Independent operations can fail in a transaction that is final, with the result "ok". */
    uint32_t operations_failed;
};
/* Of the transaction with this index. `out` may be NULL. */
enum cr_outcome cr_call_outcome(const struct cr_call *call, uint32_t index,
                                struct cr_call_result *out);

/* The result of one of its operations, such as "ok" or "overdraft". It lasts as long as the call.
 * Empty: the transaction is atomic and no check has failed, or its node is too old to say. */
const char *cr_call_operation(const struct cr_call *call, uint32_t index, uint32_t operation);

enum { CR_EVENT_ID_TEXT_BYTES = 56 };
struct cr_event {
    char id[CR_EVENT_ID_TEXT_BYTES]; /* store it with your results, and begin after it */
    const char *type;                /* "transaction", "commit" or "epoch" */
    const char *json;                /* valid until the next event is taken */
};
/* Of a call of cr_client_follow that is done. False: it has no event with this index. */
bool cr_call_event(struct cr_call *call, uint32_t index, struct cr_event *out);

enum { CR_CHANGE_KEY_BYTES_MAX = 256, CR_CHANGE_VALUE_BYTES_MAX = 8192 };
struct cr_change {
    bool is_delete; /* else it is a put */
    uint8_t key[CR_CHANGE_KEY_BYTES_MAX + 1], value[CR_CHANGE_VALUE_BYTES_MAX + 1];
    size_t key_count, value_count; /* a zero byte follows each */
    char writer[65];               /* the account or contract that has done it */
    char transaction[65];
    uint64_t commit_index;
};
/* Of a call of cr_client_changes that is done. False: it has no further change. */
bool cr_call_next_change(struct cr_call *call, struct cr_change *out);

/* An id up to which no event or change is missing. Of a read of "/v1/state?...", the id after
 * which the changes to that list begin. False: the present is not known yet, or it is no list. */
bool cr_call_position(const struct cr_call *call, char id[CR_EVENT_ID_TEXT_BYTES]);
/* Starts that call again, for the next events. After a failure it pauses for a second. */
void cr_call_follow_on(struct cr_call *call);

/* Of a read. Status 0: no node has answered. A zero byte follows the body; `count` may be NULL. */
int cr_call_status(const struct cr_call *call);
const uint8_t *cr_call_body(const struct cr_call *call, size_t *count);
const char *cr_call_error(const struct cr_call *call);
/* Empty, or why the result may be old or wrong: only a stale node has answered, or too
 * few have confirmed it. With a context, it also says if two thirds of the stake or less stand
 * behind a result. A value may then be stale, but an outcome is definite. */
const char *cr_call_warning(const struct cr_call *call);
/* Empty, or the URL of a node that the others have overruled. The result is theirs. */
const char *cr_call_overruled(const struct cr_call *call);
/* Cancels it if it is not done. Its transactions may still execute. NULL is allowed. */
void cr_call_free(struct cr_call *call);

/* ---- paying once with a local folder ---- */

struct cr_keyed_request {
    const char *folder; /* must exist and persist; it keeps a file for each idempotency key */
    const char *idempotency_key; /* 1 to 255 bytes that name the payment, such as "order-4711" */
    const char *operations;      /* as for cr_client_sign; a dry run finds fuel that is left out */
    const char *account;         /* as in cr_terms */
    uint32_t timeout_ms;         /* of the wait for the outcome; 0: no limit */
};
struct cr_keyed_result {
    enum cr_outcome outcome; /* FINAL or REJECTED; after an error OPEN */
    struct cr_call_result transaction;
    char *json; /* the outcome with its "operations" and "trace", or NULL; the caller frees it */
    char overruled[256]; /* as cr_call_overruled */
};
/* Signs, stores and sends the operations, and blocks. They execute at most once for an idempotency
 * key, so the call is safe to repeat after any error or crash, also by another process.
 *
 * CR_OK: *out has the outcome, which may be a rejection. A repetition gets the same one,
 * unless `why` has a warning: then too few nodes confirm it, and a repetition asks them again.
 * CR_ERR_UNAVAILABLE, CR_ERR_BUSY: the outcome is not known yet; repeat the call.
 * CR_ERR_EXISTS: the key was used for other operations. CR_ERR_MISMATCH: the dry run fails.
 * CR_ERR_IO, CR_ERR_CORRUPT: the folder or the file of this key cannot be used. */
enum cr_err cr_client_submit_once(struct cr_client *client, const struct cr_client_key *key,
                                  const struct cr_keyed_request *request,
                                  struct cr_keyed_result *out, char why[CR_WHY_BYTES]);

/* ---- shared signatures (docs/spec/shared-signatures.md) ----
 * Puts and deletes that wait together become independent operations of one transaction. Writes to
 * one record take effect in the order of their calls. A receipt shows the whole transaction. */

#define CR_HAS_SHARED_WRITER 1 /* older headers do not define it */

struct cr_shared_writer; /* it borrows a client and a key, and belongs to the client's thread */

/* A member that is 0 has its default. */
struct cr_shared_writer_options {
    const char *account; /* as in cr_terms */
    uint32_t timeout_ms; /* of each call: 30,000 */
    uint32_t calls_max;  /* calls that are not done: 8,192 */
    uint32_t bytes_max;  /* of their keys and values: 16 MiB. A lone call always fits */
};
/* It asks no node yet. `options` may be NULL. */
enum cr_err cr_shared_writer_open(struct cr_client *client, const struct cr_client_key *key,
                                  const struct cr_shared_writer_options *options,
                                  struct cr_shared_writer **out, char why[CR_WHY_BYTES]);
/* These copy their arguments, and begin a call without blocking. If you free the call before it is
 * signed, the write is dropped. After an error there is no call, and cr_client_error says why.
 * CR_ERR_FULL: wait for an earlier call, and try again. CR_ERR_MALFORMED, CR_ERR_TOO_BIG: the key
 * or the value is not allowed. */
enum cr_err cr_shared_writer_put(struct cr_shared_writer *writer, const void *key, size_t key_count,
                                 const void *value, size_t value_count, struct cr_call **out);
enum cr_err cr_shared_writer_delete(struct cr_shared_writer *writer, const void *key,
                                    size_t key_count, struct cr_call **out);
/* Blocks until all its calls are done. Each has its own outcome, and must still be freed. */
void cr_shared_writer_flush(struct cr_shared_writer *writer);
/* Flushes, and frees the writer. Only this function may follow cr_client_close, which ends the
 * calls at once. NULL is allowed. */
void cr_shared_writer_close(struct cr_shared_writer *writer);

struct cr_write_result {
    char id[65];           /* of the transaction; empty: the write was not signed */
    char result[32];       /* "ok", "not-owner", "not-sent"; while it is open, a refusal or "" */
    uint64_t commit_index; /* 0: it has no place in the order */
    uint32_t position;     /* of the transaction in the commit */
    uint32_t operation;    /* of the write in the transaction */
};
/* Of a call of a writer that is done. FINAL: this write has taken effect. REJECTED, EXPIRED: it
 * never will. OPEN: it may still, and cr_call_error says why that is not known. `out` may be
 * NULL. */
enum cr_outcome cr_call_write_outcome(const struct cr_call *call, struct cr_write_result *out);

/* ---- contracts ---- */

struct cr_dry_run_request {
    const char *operations;  /* as for cr_client_sign */
    const uint64_t *max_fee; /* NULL: no limit */
    bool skips_notice;       /* an "upgrade" runs as if its notice had passed */
};
struct cr_dry_run_result {
    char *operations; /* for cr_client_sign, with their fuel; the caller frees it */
    uint64_t fee;
};
/* As cr_client_add_fuel, and names the fee. CR_ERR_TOO_BIG: that is above `max_fee`.
 * CR_ERR_VERSION: the nodes are too old to name a fee. */
enum cr_err cr_client_dry_run(struct cr_client *client, const struct cr_client_key *key,
                              const struct cr_terms *terms,
                              const struct cr_dry_run_request *request,
                              struct cr_dry_run_result *out, char why[CR_WHY_BYTES]);
/* Has the nodes make a dry run of `operations`, and blocks. *out is the same operations for
 * cr_client_sign, in which each "deploy", "call" and "upgrade" without "fuel" has what it needs and
 * a reserve. The caller frees it. Nothing is signed. CR_ERR_MISMATCH: they fail now, and `why` has
 * the result and the contract's message. */
enum cr_err cr_client_add_fuel(struct cr_client *client, const struct cr_client_key *key,
                               const struct cr_terms *terms, const char *operations, char **out,
                               char why[CR_WHY_BYTES]);
/* Runs a function on the newest state of a node, without a transaction. `contract` is its id in
 * hexadecimal. It is a read: look at cr_call_run, or else at cr_call_status. */
enum cr_err cr_client_query(struct cr_client *client, const char *contract, const char *function,
                            const void *input, size_t input_count, uint32_t timeout_ms,
                            struct cr_call **out);

/* Its pointers are valid until the next run is taken from the same call, or that is freed. */
struct cr_run {
    char result[32];   /* "ok", "contract-failed", "trapped" */
    char contract[65]; /* that an operation has run: after a "deploy", the new id. Else empty */
    uint64_t fuel_used;
    const uint8_t *output; /* or the message of "contract-failed"; a zero byte follows it */
    size_t output_count;
    const char *json; /* the step with its actions and events, or the answer to the query */
};
/* Of an operation of the transaction with this index; of a query with 0 and 0. False: the operation
 * runs no code, there is no outcome or answer, or the nodes have not confirmed its trace. */
bool cr_call_run(struct cr_call *call, uint32_t index, uint32_t operation, struct cr_run *out);

/* ---- receipts ---- */

struct cr_receipt_query {
    struct {
        const uint8_t *bytes;
        size_t count;
    } receipt, transaction; /* the second is needed only above 45,000 bytes */
    /* Words as for `creto-verify --expect`, such as "amount=1050", and then NULL. Without this list
     * a receipt of a rejection passes, too. */
    const char *const *expected;
    bool is_strict; /* refuses retired signers */
};
/* Checks a receipt against `trust_file`, without the network. If `proven` is not NULL, it gets the
 * JSON of `creto-verify --json`, which the caller frees. CR_ERR_SIGNATURE: the receipt is false.
 * CR_ERR_MISMATCH: it proves something else. CR_ERR_UNAVAILABLE: the trust file does not show a
 * quorum. CR_ERR_CONFIG: an argument is missing or wrong. */
enum cr_err cr_client_verify(struct cr_client *client, const struct cr_receipt_query *query,
                             char **proven, char why[CR_WHY_BYTES]);

/* The same for a disclosure: `secret` opens one sealed value of the receipt's transaction. The JSON
 * has it as "disclosed", and an expected key and value are compared with it. */
enum cr_err cr_client_verify_disclosure(struct cr_client *client,
                                        const struct cr_receipt_query *query, const char *secret,
                                        char **proven, char why[CR_WHY_BYTES]);

/* Adds the validators and keys that the nodes can prove to the client's trust file, and blocks. A
 * client without one begins at the genesis. The client uses the result at once but writes no file:
 * store *text, and free it. After a success `why` is empty, or has a warning on each line.
 * CR_ERR_UNAVAILABLE: try again. CR_ERR_MISMATCH: the nodes serve another chain or false
 * certificates. CR_ERR_UNTRUSTED: a recovery needs `creto trust update --trusted`. */
enum cr_err cr_client_update_trust(struct cr_client *client, const char *genesis_file, char **text,
                                   char why[CR_WHY_BYTES]);

/* ---- sealed records (docs/guides/sealed.md) ----
 * These functions block. Accounts are ids in hexadecimal. Operations are JSON for cr_client_sign,
 * which the caller submits and frees. CR_ERR_UNAVAILABLE: no node gives the proofs now.
 * CR_ERR_SIGNATURE: the head is false. CR_ERR_UNTRUSTED: the manager must renew it. */

/* Makes the file with a reader's secret, unless it exists. `account` sends the operations, which
 * publish its key. */
enum cr_err cr_client_reader_key(const char *identity_file, const char *account, char **operations,
                                 char why[CR_WHY_BYTES]);

struct cr_collection; /* it borrows a client, which needs a `trust_file` */

struct cr_collection_options {
    const char *file;          /* of cr_collection_make_file, or of `creto seal new` */
    const char *identity_file; /* needed only to read and to grant */
    const char *memory_file;   /* keeps the last proven head for the next start; may be NULL */
    bool is_unproven;          /* reads without receipts, so that senders are not known */
};
/* For a new collection on the chain of the trust file. cr_collection_change gives it readers. */
enum cr_err cr_collection_make_file(struct cr_client *client, const char *path, const char *name,
                                    const char *manager, char why[CR_WHY_BYTES]);
/* From now on, this collection binds every account that writes through this client. */
enum cr_err cr_collection_open(struct cr_client *client,
                               const struct cr_collection_options *options,
                               struct cr_collection **out, char why[CR_WHY_BYTES]);
void cr_collection_close(struct cr_collection *collection); /* NULL is allowed */

enum { CR_OPENED_BYTES_MAX = 6453 };
struct cr_plain_record {
    const void *key, *value;
    size_t key_count, value_count;
};
/* The operations that put a sealed value. Only `sender` can use them, and should do so at once.
 * After "check-failed" the readers have changed: seal it again. */
enum cr_err cr_collection_seal(struct cr_collection *collection, const char *sender,
                               const struct cr_plain_record *record, char **operations,
                               char why[CR_WHY_BYTES]);

struct cr_opened {
    uint8_t value[CR_OPENED_BYTES_MAX + 1]; /* a zero byte follows it */
    size_t count;
    char sender[65], transaction[65]; /* of its PUT; empty: not proven */
    char secret[33];                  /* with the receipt of that transaction, it is a disclosure */
};
/* CR_ERR_NOT_FOUND: no such record. CR_ERR_MISMATCH: it is unreadable; `sender` may be set. */
enum cr_err cr_collection_get(struct cr_collection *collection, const void *key, size_t key_count,
                              struct cr_opened *out, char why[CR_WHY_BYTES]);
/* Takes the JSON of a record, a page of a list or a history, or an event. *out, which the caller
 * frees, is the same with the collection's values opened. Each gets a "sender", and one that does
 * not open has "unreadable" in place of "value". A list keeps only the collection's values.
 * Ask for each page of a list with hashes=1, so that each value is sent only once. An unproven
 * value with "sender_unknown" may be a copy; cr_collection_get leaves its `secret` empty. */
enum cr_err cr_collection_open_answer(struct cr_collection *collection, const char *answer,
                                      char **out, char why[CR_WHY_BYTES]);

struct cr_readers_change {
    const char *maker; /* sends the grants, and must be a reader afterwards */
    const char *const *added, *const *removed; /* each list ends with NULL, or is NULL */
    bool is_first;                             /* the collection has no head yet */
};
/* Three transactions; each must be final before the next. */
struct cr_change_operations {
    char *grants; /* of the maker */
    char *gives;  /* of the maker, if a group is the manager; else NULL */
    char *head;   /* of the manager */
};
/* Begins a generation. */
enum cr_err cr_collection_change(struct cr_collection *collection,
                                 const struct cr_readers_change *change,
                                 struct cr_change_operations *out, char why[CR_WHY_BYTES]);
/* The operations that give all generations of this identity to a reader. A transaction takes 100:
 * call it with `part` 0, 1 and so on, until *operations is NULL. */
enum cr_err cr_collection_grant(struct cr_collection *collection, const char *reader, uint32_t part,
                                char **operations, char why[CR_WHY_BYTES]);

/* ---- figures ---- */

struct cr_client_stats {
    uint32_t nodes, nodes_ready; /* ready: it answers and takes transactions */
    uint32_t connections, connections_http3;
    uint64_t handshakes, handshakes_resumed;
    uint64_t requests, requests_warm; /* sent to nodes; those that found a connection at once */
    uint64_t answered, failed;
    uint64_t resent; /* requests after the first one of a call */
};
void cr_client_stats(const struct cr_client *client, struct cr_client_stats *out);

#ifdef __cplusplus
}
#endif

#endif
