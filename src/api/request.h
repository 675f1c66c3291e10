/* SPDX-License-Identifier: Apache-2.0 */
/* request.h: one HTTP request on its way through the API; what the files of this folder share. */
#ifndef CR_API_REQUEST_H
#define CR_API_REQUEST_H

#include <pthread.h>
#include <stdatomic.h>

#include "api/api.h"
#include "api/moment.h"
#include "api/refusals.h"
#include "api/shares.h"
#include "api/transport.h"
#include "api/wait.h"
#include "api/work.h"
#include "http/server.h"
#include "ledger/view.h"
#include "store/history/leaves.h"
#include "json/value.h"

enum {
    CR_BODY_BYTES_MAX = 1024 * 1024,
    CR_TURN_US = 20 * 1000, /* after which a request leaves its thread to the next */
    CR_WAIT_SECONDS_MAX = 60,
    CR_COMMITS_PER_PAGE_MAX = 1000,
};

#define CR_BATCH_FORM                                                                          \
    "the body must be {length u32 little-endian, transaction} repeated 1 to 4096 times, with " \
    "nothing left over"

/* How the API came to know the state of one transaction. */
struct cr_submitted {
    struct cr_wait_entry *wait; /* in the request's waiter */
    enum cr_submit answer;
    bool malformed;        /* its bytes do not decode: no id */
    bool names_operations; /* the client wants their results */
    bool shows_trace;
    bool has_time;
    uint64_t timestamp_ms; /* of its commit */
};

typedef enum cr_served cr_serve(struct cr_request *request);

struct cr_request {
    struct cr_api *api;
    const struct cr_transport *transport;
    void *server, *connection; /* of the transport */
    const char *method;        /* NULL until its headers are there */
    uint8_t *body;             /* upload.c; owned */
    size_t body_count, body_max;
    size_t body_seen;      /* also what is not kept */
    bool too_big, no_room; /* it is refused at once */
    const char *fault;     /* why its head is malformed; NULL: it is not */
    bool is_misdirected;   /* its host is not one of api.hosts */
    bool submits;
    uint32_t searches; /* for ids, in the history */
    bool counted;      /* counted as a waiting request */
    /* POST /v1/transactions */
    bool parked_once;
    bool single; /* a JSON transaction: answered by an object, not a list */
    struct cr_waiter waiter;
    struct cr_submitted *submitted; /* waiter.entries_count of them */
    /* routes that are served in several turns (news.c) */
    void *progress; /* from malloc */
    struct cr_paging *paging;
    bool is_listening, is_follower, is_streaming;
    struct cr_waiter listener;
    struct cr_wait_entry news;
    /* serve.c and work.c */
    uint64_t began_us;
    const char *route; /* NULL: its time is not counted */
    struct cr_route_times *times;
    cr_serve *serve;
    struct cr_request_moment moment;
    enum cr_work_queue queue;
    uint32_t client;                /* a hash of its host and token */
    bool is_lone;                   /* a read whose client has no other in this queue */
    struct cr_state_reader *reader; /* of its queue; see cr_read_begin */
    bool at_work;                   /* its connection is suspended until it has an answer */
    bool failed;                    /* out of memory: the connection closes */
    struct cr_answer answer;        /* until it is sent */
    struct cr_request *next;        /* in the work queue, or on its way back */
    /* turns.c */
    uint64_t queued_us;
    bool is_over_budget;

    size_t path_count;
    char path[]; /* decoded, without the query; zero-terminated, but may contain zero bytes */
};

enum { CR_GATHERED_MAX = 32 };

/* Requests with one transaction each, which go to the node together: their signatures then share
 * lanes and workers. Only the thread for transactions uses this. */
struct cr_gathered {
    uint32_t count;
    uint32_t turns; /* requests that the thread has served since the first of these */
    uint64_t bytes;
    struct cr_request *requests[CR_GATHERED_MAX];
    struct cr_tx txs[CR_GATHERED_MAX];
    struct cr_submission list[CR_GATHERED_MAX];
    struct cr_request *due; /* a list of those that are submitted, and wait for nothing */
};

struct cr_api {
    struct cr_api_config config;
    char chain[2 * CR_TX_CHAIN_BYTES + 1]; /* for the header Creto-Chain */
    struct cr_server *server;
    struct cr_shares bodies;
    struct cr_api_lane {
        struct cr_work *work;
        pthread_mutex_t lock; /* protects `reader`: while the node stops, listeners read too */
        struct cr_state_reader *reader;
        struct cr_replay *replay; /* made when it is needed, like `leaves` */
    } lanes[CR_WORK_QUEUES];
    struct cr_gathered gathered;
    struct cr_leaves *leaves;     /* of the lane for long reads */
    struct cr_dry_runs *dry_runs; /* of the lane for trials; made when it is needed */
    _Atomic uint32_t followers;   /* of events */
    pthread_mutex_t routes_lock;
    struct cr_route_times routes[CR_API_ROUTES_MAX];
    struct cr_waiters *waiters;
    struct cr_http_figures http[CR_HTTP_PROTOCOLS];
    _Atomic uint64_t requests[6]; /* by class of status: [2] counts 2xx */
    struct cr_refusals refusals;
    _Atomic uint32_t level; /* enum cr_degraded */
    _Atomic uint32_t stale; /* enum cr_stale */
    _Atomic bool stopping;  /* only requests that were parked are still served */
};

/* ---- the life of a request (serve.c) ----
 * A server calls new; begin when it has set the method and has the headers; cr_upload_take for the
 * body; serve after the body and after each `resume`; free.
 * CR_NOT_SERVED closes the connection. */
struct cr_request *cr_request_new(struct cr_api *api, const struct cr_transport *transport,
                                  const char *path, size_t path_count);
enum cr_served cr_request_begin(struct cr_request *request);
enum cr_served cr_request_serve(struct cr_request *request);
void cr_request_free(struct cr_request *request);
/* On the worker thread: serves one request, or refuses it because the node is stopping. */
void cr_request_work(struct cr_request *request);

/* ---- waiting (news.c). A request that sleeps or yields belongs to another thread: its route
 * returns CR_SERVED, and is called again ---- */
/* How long the client waits, by its header Prefer. */
uint64_t cr_request_wait_us(struct cr_request *request, uint32_t preset_s);
/* Call it before looking, so that no news is missed. */
void cr_request_listen(struct cr_request *request, enum cr_news news);
void cr_request_park(void *context); /* for cr_waiters_park */
void cr_request_stop_listening(struct cr_request *request);
/* Until there is news. False: the time is up, or the request cannot wait. */
CR_MUST_CHECK bool cr_request_sleep(struct cr_request *request, uint64_t until_us);
/* The same for as long as the client waits. */
CR_MUST_CHECK bool cr_request_await(struct cr_request *request, uint32_t preset_s);
enum cr_served cr_request_yield(struct cr_request *request);

/* ---- what the node says of itself (answer.c) ---- */
void cr_request_node_status(struct cr_request *request, struct cr_node_status *out);
struct cr_state_span cr_request_span(const struct cr_request *request);
/* Why its answers may be old, as in the header Creto-Stale. NULL: they are current. */
const char *cr_request_stale(const struct cr_request *request);
/* The outcome for something absent from our state: "unknown" if this node may be behind. */
const char *cr_outcome_of_absence(struct cr_request *request);

/* ---- parameters (params.c) ---- */

/* The first one with this name, in upper or lower case. Its value is NULL if there is none. */
struct cr_pair cr_request_find(struct cr_request *request, enum cr_pairs which, const char *name);
/* The key of a record: the parameter `key`, which no proxy rewrites, or else what follows `prefix`
 * in the path. False: it does not have 1 to 256 bytes. */
bool cr_param_key(struct cr_request *request, const char *prefix, struct cr_state_value *out);
#define CR_KEY_FORM "a key has 1 to 256 bytes, percent-encoded"
/* The id that follows `prefix` in the path. False: it is not 64 hexadecimal digits. */
bool cr_param_id(const struct cr_request *request, const char *prefix, struct cr_hash *out);
/* The same for a path that ends with `suffix`. */
bool cr_param_id_between(const struct cr_request *request, const char *prefix, const char *suffix,
                         struct cr_hash *out);
struct cr_param {
    const char *name;
    const char *text; /* NULL: it was not given */
    size_t count;
};
/* Fills in the list. False: a parameter is unknown or repeated. Those of moment.h need not be in
 * the list. */
bool cr_request_params(struct cr_request *request, struct cr_param *list, uint32_t count);
/* Parses a decimal number up to `most`, which is below 2^63. */
bool cr_param_number(const char *text, size_t count, uint64_t most, uint64_t *out);
/* How many items an answer has at most: 1 to 1,000; 100 if it was not given. */
bool cr_param_limit(const struct cr_param *param, uint64_t *out);
/* Takes the text up to the next dot. False: there is no dot, and the part is the whole text. */
bool cr_param_part(const char **text, size_t *count, const char **part, size_t *part_count);
/* Parses "COMMIT.POSITION". */
bool cr_param_place(const struct cr_param *param, struct cr_place *out);

/* ---- bodies (upload.c) ---- */
/* Adds to the body, or sets `too_big` or `no_room`. */
void cr_upload_take(struct cr_request *request, const char *data, size_t count);
void cr_upload_free(struct cr_request *request);

/* ---- answers (answer.c) ---- */
/* Call it before other threads use jansson. From then on no answer is sent that is incomplete
 * because an allocation has failed. */
void cr_answers_init(void);
/* Whether that has happened on this thread since the last call or answer. */
bool cr_answer_is_spoiled(void);
/* Takes ownership of `json`. After an answer the request may be freed at any time. */
enum cr_served cr_answer_json(struct cr_request *request, unsigned status, json_t *json);
enum cr_served cr_answer_text(struct cr_request *request, unsigned status, const char *type,
                              const char *text, size_t count);
/* The same with further headers, or endless. It takes answer->body. */
enum cr_served cr_answer_with(struct cr_request *request, const struct cr_answer *answer,
                              const char *type);
/* The header Origin, if api.origins allows it; else NULL. */
const char *cr_request_origin(struct cr_request *request);
/* RFC 9457: `label` names the problem ("urn:creto:problem:<label>"), `outcome` is "definite"
 * (nothing was done, and nothing will be) or "unknown". `id` may be NULL. retry_after in seconds,
 * 0: none. */
struct cr_problem {
    unsigned status;
    const char *label, *title, *outcome;
    const struct cr_hash *id;
    unsigned retry_after;
    const char *extra_name, *extra_value; /* one more member, or NULL */
    uint64_t extra_number;                /* its value, if extra_value is NULL */
    uint64_t first_commit; /* of a history that may be too short for the answer; 0: none */
    const char *allow;     /* with 405: the methods of the path */
    json_t *gap;           /* with 410: cr_gap_json, borrowed; or NULL */
};
enum cr_served cr_answer_problem(struct cr_request *request, const struct cr_problem *problem,
                                 const char *detail, ...) __attribute__((format(printf, 3, 4)));
/* A fraction of 2^32, as a number from 0 to 1. */
static inline json_t *cr_json_ratio(uint64_t fraction)
{
    return json_real((double)fraction / (double)(UINT64_C(1) << 32));
}
enum cr_served cr_answer_malformed(struct cr_request *request, const char *why);
bool cr_request_has_started(struct cr_request *request); /* the node has */
enum cr_served cr_refuse_early(struct cr_request *request);
enum cr_served cr_refuse_crowd(struct cr_request *request, const char *why);
enum cr_served cr_refuse_for_now(struct cr_request *request, const char *title);
/* 404; the outcome is "unknown" while this node may be behind. */
enum cr_served cr_answer_missing(struct cr_request *request, const char *label, const char *what);
/* The last commit that this node has pruned or skipped; 0: none. It may rise at any time. */
uint64_t cr_request_floor(const struct cr_request *request);
/* 410: the answer needs commits before `first_commit`. 503 while the node still fetches them. */
enum cr_served cr_answer_pruned(struct cr_request *request, uint64_t first_commit);
/* The same for a list that goes on before a gap. Takes `gap`, which may be NULL. */
enum cr_served cr_answer_gap(struct cr_request *request, uint64_t first_commit, json_t *gap);
/* Missing commits, and the cursor that continues a list before them: `first`, then `ending`. */
json_t *cr_gap_json(uint64_t first, uint64_t last, const char *ending);
/* 410: the outcome of this transaction is not known here. */
enum cr_served cr_answer_pruned_tx(struct cr_request *request, const struct cr_hash *id);
/* 503: a record of the log is damaged. */
enum cr_served cr_answer_unreadable(struct cr_request *request);
/* One of the two, for a commit that could not be read. */
enum cr_served cr_answer_lost(struct cr_request *request, uint64_t commit);

/* Maps a result to the state shown to users: "final", "rejected" or "expired". */
const char *cr_state_of_result(enum cr_result result);

/* ---- what each path serves ---- */
enum cr_served cr_serve_submit(struct cr_request *request); /* also after it was parked */
/* The thread for transactions calls it after each request. It submits the gathered requests, unless
 * more may join them, and returns a list of those that must be served again now. */
struct cr_request *cr_submit_end_turn(struct cr_api *api);
cr_serve cr_serve_query, cr_serve_tx, cr_serve_account, cr_serve_state, cr_serve_commits,
    cr_serve_history, cr_serve_offences, cr_serve_epoch, cr_serve_validators, cr_serve_status,
    cr_serve_short_status, cr_serve_startupz, cr_serve_livez, cr_serve_readyz, cr_serve_metrics,
    cr_serve_protocol, cr_serve_settings, cr_serve_proof, cr_serve_proofs, cr_serve_list,
    cr_serve_account_txs;
cr_serve cr_serve_rewards, cr_serve_service, cr_serve_trial, cr_serve_contents;
cr_serve cr_serve_outcomes, cr_serve_latest, cr_serve_ids, cr_serve_may_stop, cr_serve_statement;
cr_serve cr_serve_contracts, cr_serve_contract, cr_serve_code, cr_serve_contract_query;
cr_serve cr_serve_events, cr_serve_dag, cr_serve_page, cr_serve_tx_receipt, cr_serve_record_receipt,
    cr_serve_cosigners, cr_serve_committees, cr_serve_state_head, cr_serve_balance_receipt,
    cr_serve_contract_receipt, cr_serve_checkpoint, cr_serve_tile, cr_serve_tlog_proof;
/* A record as it was after a commit. */
enum cr_served cr_serve_record_at(struct cr_request *request, const uint8_t *key,
                                  uint32_t key_bytes, uint64_t commit);
enum cr_served cr_answer_no_record(struct cr_request *request);
void cr_request_leave(struct cr_request *request);

/* ---- reading the state ---- */
/* The results of its operations, as a list. NULL: not known here. Takes a snapshot itself. */
json_t *cr_read_op_results(struct cr_request *request, const struct cr_hash *id);
/* The same for the steps of its trace. NULL also if it has none. */
json_t *cr_read_trace(struct cr_request *request, const struct cr_hash *id);
/* The outcome of a transaction. False: there is none, and the request is answered with *served, or
 * waits for it. Takes a snapshot itself. */
bool cr_read_outcome(struct cr_request *request, const struct cr_hash *id, struct cr_tx_row *out,
                     enum cr_served *served);
/* A transaction as events and exports show it. */
json_t *cr_executed_json(const struct cr_history_item *item);
/* The agreed time of a commit. NULL: it is pruned. */
json_t *cr_commit_time_json(struct cr_request *request, uint64_t commit);
bool cr_commit_time(struct cr_request *request, struct cr_state_reader *reader, uint64_t commit,
                    uint64_t *ms);
/* A snapshot of the state in request->reader, after cr_moment_enter. False: no memory, or the
 * commit is too old. */
bool cr_read_begin(struct cr_request *request);
/* That snapshot as the rules would see it at that moment. False: the state is empty. */
bool cr_read_view(struct cr_request *request, struct cr_view *out);
/* For the commits of that snapshot. NULL: no memory. */
struct cr_replay *cr_read_replay(struct cr_request *request);
/* Takes a snapshot itself. False: the state is empty or damaged. */
bool cr_read_head(struct cr_request *request, struct cr_ledger_head *out);
/* False: the state is damaged, and nothing that was read may be used. */
CR_MUST_CHECK bool cr_read_end(struct cr_request *request);

#endif
