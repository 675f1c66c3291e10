/* SPDX-License-Identifier: Apache-2.0 */
/* signer.h: what the files share that serve /v1/operations.
 *
 * Each request takes its own steps (signing.c). For a costly one it waits in a queue, and the step
 * is done for the whole queue at the end of the loop's turn. A request is in at most one queue, so
 * the gateway's limits on waiting requests and their bodies bound them all. */
#ifndef CR_GATEWAY_SIGNER_H
#define CR_GATEWAY_SIGNER_H

#include "client/pay_once.h"
#include "gateway/completion.h"
#include "gateway/entries.h"
#include "gateway/forward.h"
#include "gateway/hardware.h"
#include "gateway/newer_writes.h"
#include "gateway/quota.h"
#include "gateway/sequence.h"
#include "gateway/shared.h"
#include "ledger/staking/fees.h"
#include "json/tx_file.h"

TAILQ_HEAD(cr_signings, cr_signing);
TAILQ_HEAD(cr_flights, cr_flight);

struct cr_gateway_signer {
    struct cr_client *client;
    const struct cr_secret_key *key;
    struct cr_hardware *hardware; /* NULL: the key is in memory, and signs at once */
    struct cr_public_key public;
    struct cr_hash account;
    struct cr_journal *journal;
    struct cr_packs packs;
    struct cr_timer upgrading; /* lets the journal have packs when no other process has it */
    const char *path;
    const char *once; /* as in the options */
    struct cr_completion completion;
    bool has_had_request;
    struct cr_timer waking; /* completes the journal until then */
    bool is_pass_early;     /* the pass of the completion began before then */
    uint64_t probed_us;     /* when a journal that fails was last tried */
    struct cr_quota_watch quota;
    struct cr_call *status;       /* NULL: none is under way */
    struct cr_client_chain chain; /* by the last usable status */
    uint64_t chain_us;            /* when that came */
    bool checks_era;              /* the next commit has asked for a status */
    /* These wait for the status, for a complete journal, for a place in a shared transaction, for a
     * commit of the journal, and for a flight. */
    struct cr_signings asking, completing, packing, storing, sending;
    struct cr_signings guarding; /* these wait for the guard of sealed collections */
    struct cr_flights flights, shared_flights;
    struct cr_open_list ended; /* the next commit takes these off the list of the journal */
    struct cr_height ends[CR_OPEN_LIST_MAX]; /* of those, for cr_sequence_add */

    struct cr_signings pricing; /* these wait for the settings */
    struct cr_call *settings;   /* NULL: none is under way */
    struct cr_tariff tariff;
    uint64_t tariff_until_us; /* then it is read again */

    struct cr_signings redoing; /* these wait for what a recovery has undone */
    uint64_t redone_era;        /* up to this one, nothing is left of that */
    struct cr_call *kept;       /* asks what it has kept. NULL: none is under way */
    struct cr_newer_writes newer;
    struct {
        json_t *outcome; /* of the shared transaction that was answered last */
        size_t count;
        char text[512]; /* what the answers to its successful writes begin with */
    } printed;
    uint8_t bytes[CR_TX_BYTES_MAX], batch[2 * CR_TX_BYTES_MAX];
};

struct cr_signing {
    struct cr_forward *forward;
    bool is_lookup;         /* it has no operations, and changes nothing */
    struct cr_hash name;    /* of its entry in the journal */
    struct cr_hash request; /* of the account and the operations, in their binary form */
    json_t *root;           /* NULL: it is a plain put (json/plain_put.h), or a look-up */
    struct cr_tx_file file;
    uint8_t *encoded; /* its operations, without the fuel that they leave out */
    uint32_t encoded_bytes;
    bool is_in_doubt; /* the guard asks the nodes about them */
    struct cr_client_chain chain;
    json_t *entry;   /* as the journal has it, or NULL. After packing only `id` and `valid_until` */
    json_t *settled; /* has the stored outcome: the entry, or the row of a shared transaction */
    json_t *finding; /* a later transaction of the ledger for its key; NULL: none */
    uint64_t deadline_us;
    bool has_trace, needs_budget;
    struct cr_pay pay;
    json_t *next;               /* the entry that waits for its commit */
    struct cr_delivery_end end; /* the last answer */
    bool is_adopted;            /* that is about the transaction of another gateway */
    uint64_t failed_commit;     /* of its rejection or its failed dry run */
    void (*if_unpaid)(struct cr_forward *forward); /* follows if the key has no record */
    char warning[400];

    uint8_t *write; /* `encoded`, if that is one operation that may share a signature; else NULL */
    size_t write_bytes;
    uint64_t record; /* of that write */
    bool is_shared;  /* it has this operation of this transaction: */
    uint64_t operation;
    struct cr_hash shared_id;

    struct cr_signings *queue; /* NULL: it waits in none */
    TAILQ_ENTRY(cr_signing) in_queue;
    void (*then)(struct cr_forward *forward);
    const char *fault;       /* of the step that it has waited for, or NULL */
    struct cr_timer timeout; /* of that wait */
    uint32_t parcel;         /* in its flight */
};

/* An outcome can show a recovery before a status does. */
static inline uint64_t cr_signer_era(const struct cr_gateway_signer *signer)
{
    return cr_max(signer->chain.era, signer->client->floor.era);
}

/* ---- queue.c ---- */
void cr_signing_wait(struct cr_signing *s, struct cr_signings *queue,
                     void (*then)(struct cr_forward *forward));
void cr_signing_move(struct cr_signing *s, struct cr_signings *queue);
void cr_signing_leave(struct cr_signing *s);
/* Leaves the queue, and calls `then`. */
void cr_signing_resume(struct cr_signing *s);
/* Resumes those that wait now. `fault` may be NULL. */
void cr_signings_resume(struct cr_signings *queue, const char *fault);

/* ---- guarding.c ---- */
/* Answers the request, or calls `then` when the guard has let its operations pass. */
void cr_signing_guard(struct cr_forward *forward, void (*then)(struct cr_forward *forward));
/* Serves `guarding`. */
void cr_guarding_resume(struct cr_gateway_signer *signer);

/* ---- fee_limit.c ---- */
/* Calls `then` when the tariff is recent, or cannot be read. */
void cr_fee_limit_await_tariff(struct cr_forward *forward,
                               void (*then)(struct cr_forward *forward));
/* Follows that. CR_ERR_TOO_BIG: the fee is above the limit. After other errors it is not known. */
CR_MUST_CHECK enum cr_err cr_fee_limit_check(const struct cr_forward *forward,
                                             char why[CR_WHY_BYTES]);
/* The call `settings` is done. */
void cr_fee_limit_take_settings(struct cr_gateway_signer *signer);

/* ---- group_commit.c ---- */
/* Serves `storing` and `packing`. Their requests resume with `fault`. False: none could go on. */
bool cr_group_commit(struct cr_gateway_signer *signer);

/* ---- flights.c ---- */
/* Serves `sending`. Its requests resume with `end`. They stay there, in their order, while the
 * first one waits for a hardware module. */
void cr_flights_send(struct cr_gateway_signer *signer);
/* For a call that is done. False: it is not that of a flight. */
bool cr_flights_take(struct cr_gateway_signer *signer, const struct cr_call *call);
/* Starts a flight for each open shared transaction of the journal that has none. False: one still
 * lacks its signature, so no new one may be packed: it could overtake that one. */
bool cr_flights_adopt(struct cr_gateway_signer *signer);
/* Frees those that are left when all calls have ended. */
void cr_flights_close(struct cr_gateway_signer *signer);
/* Whether another shared transaction may leave, and whether an open one writes this record. */
bool cr_flights_have_room(const struct cr_gateway_signer *signer);
bool cr_flights_have_record(const struct cr_gateway_signer *signer, uint64_t record);

/* ---- redo.c ---- */
bool cr_redo_is_due(const struct cr_gateway_signer *signer);
/* Serves `redoing`. Its requests resume with `fault`. True: writes can go on from now. */
bool cr_redo_advance(struct cr_gateway_signer *signer);
/* The call `kept` is done. */
void cr_redo_take_kept_commit(struct cr_gateway_signer *signer);
/* The call of `newer` is done. */
void cr_redo_take_newer_writes(struct cr_gateway_signer *signer);

/* ---- signer.c ---- */
/* Why new requests cannot be signed now. NULL: they can. */
const char *cr_signer_obstacle(struct cr_gateway_signer *signer, char why[CR_WHY_BYTES]);

/* ---- once_record.c. A `record` is from the state, or the newest version of its history ---- */
enum cr_once_verdict {
    CR_ONCE_KEY_TAKEN,      /* it is deleted, or the account is not known to be its writer */
    CR_ONCE_KEY_REUSED,     /* the account has written it for other operations */
    CR_ONCE_PAID,           /* for this request, or the request is a look-up */
    CR_ONCE_PAID_BY_CLIENT, /* only its transaction shows for which operations */
};
enum cr_once_verdict cr_once_record_judge(const struct cr_gateway_signer *signer,
                                          const struct cr_signing *s, const json_t *record);
/* The id of the transaction that has put it. Empty: it is not known. */
const char *cr_once_record_transaction(const json_t *record);
/* Compares the request with the contents of that transaction, and uses signer->bytes.
 * CR_ERR_MISMATCH: the operations differ. CR_ERR_UNAVAILABLE: the contents cannot be read. */
CR_MUST_CHECK enum cr_err cr_once_record_compare(struct cr_gateway_signer *signer,
                                                 const struct cr_signing *s, const char *record_key,
                                                 const json_t *contents);
/* Whether s->end shows that the record has existed. */
bool cr_once_record_has_failed_check(const struct cr_signing *s);
/* The outcome of a payment whose transaction is not known. NULL: out of memory. */
json_t *cr_once_record_outcome(const json_t *record, enum cr_once_verdict verdict);

/* ---- operations.c ---- */
/* False: the request is answered. */
bool cr_signing_read_operations(struct cr_forward *forward);
bool cr_signing_has_operation(const struct cr_signing *s, const char *name);
/* Of the Idempotency-Key. False: it is not valid. */
bool cr_signing_read_name(const struct cr_http_head *head, struct cr_hash *out);

/* ---- transaction.c. All build in signer->bytes ---- */
uint64_t cr_signing_valid_until(const struct cr_signing *s);
void cr_signing_begin(struct cr_gateway_signer *signer, const struct cr_signing *s,
                      uint64_t valid_until, struct cr_tx_builder *builder);
/* `fuel` has the amounts that the request leaves out (client/fuel.h), or is NULL. */
bool cr_signing_add_operations(const struct cr_gateway_signer *signer, const struct cr_signing *s,
                               const json_t *fuel, struct cr_tx_builder *builder,
                               struct cr_tx_file_failure *failure);
/* The signed part for its dry run. False: out of memory. */
bool cr_signing_build_trial(struct cr_gateway_signer *signer, const struct cr_signing *s,
                            struct cr_tx_builder *builder);
/* NULL: out of memory. */
json_t *cr_signing_new_entry(struct cr_gateway_signer *signer, const struct cr_signing *s,
                             json_t *fuel);
/* The entry for which the request gives the transaction of a finding. CR_ERR_MISMATCH: that has
 * other operations. CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_signing_entry_of(struct cr_gateway_signer *signer,
                                              const struct cr_signing *s, const json_t *finding,
                                              json_t **out);
/* cr_sequence_add_own for the transaction of `entry`. */
const char *cr_signing_add_to_sequence(struct cr_gateway_signer *signer, const struct cr_signing *s,
                                       const json_t *entry);
/* Of the record that --once writes. Returns `out`. */
const char *cr_signing_record_key(const struct cr_signing *s, const char *prefix,
                                  char out[CR_STATE_KEY_BYTES_MAX]);
/* Adds its check and its put. False: they do not fit. */
bool cr_signing_add_record(const struct cr_signing *s, const char *prefix,
                           struct cr_tx_builder *builder);
/* The transaction of s->entry. This function and the next also have the errors of
 * cr_hardware_sign. */
CR_MUST_CHECK enum cr_err cr_signing_sign(struct cr_gateway_signer *signer,
                                          const struct cr_signing *s, struct cr_parcel *out,
                                          char why[CR_WHY_BYTES]);
/* A shared transaction of the journal, signed. It also uses signer->batch. */
CR_MUST_CHECK enum cr_err cr_signing_load_shared(struct cr_gateway_signer *signer,
                                                 const struct cr_hash *id, struct cr_tx *out,
                                                 char why[CR_WHY_BYTES]);
/* Takes `row`, and returns it with the outcome of s->end. NULL: out of memory. */
json_t *cr_signing_add_outcome(const struct cr_signing *s, json_t *row);

#endif
