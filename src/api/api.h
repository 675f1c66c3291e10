/* SPDX-License-Identifier: Apache-2.0 */
/* api.h: the HTTP interface of a node (docs/reference/http.md): submit, status, state, commits,
 * health, metrics.
 *
 * Runs on threads of its own. It never touches the replica: it hands transactions
 * to the node through `submit`, reads the executed state through snapshots of the state database,
 * and is told of results by cr_api_final. Everything a client can send is bounded.
 */
#ifndef CR_API_API_H
#define CR_API_API_H

#include "api/access.h"
#include "base/histogram.h"
#include "ledger/entry.h"
#include "ledger/ledger.h"
#include "peer/degraded.h"
#include "peer/peers.h"
#include "store/cosigned.h"
#include "store/epochs.h"
#include "store/index/index.h"
#include "store/state/state.h"
#include "wire/tx.h"

/* Progress of catch-up. */
struct cr_node_sync {
    uint64_t behind;        /* commits that more than F stake claims and we have not ordered */
    uint64_t commits_per_s; /* since catch-up began */
    uint64_t forged;        /* ranges proven wrong, of all peers, since the start */
    uint32_t from_count;
    const char *from[CR_SYNC_LANES]; /* validators being asked; the names stay valid */
};

/* The degraded level (docs/reference/degraded.md). */
struct cr_node_degraded {
    uint32_t level;    /* enum cr_degraded */
    uint64_t since_ms; /* Unix time */
    struct cr_node_cause {
        bool active;
        uint64_t ended_ms; /* Unix time; 0: it is active, or does not explain the level */
        char text[128];    /* a sentence, as of the last time that it held */
    } causes[CR_CAUSES];
};

/* Another validator, as this node sees it. */
struct cr_node_peer_status {
    const char *name; /* stays valid; NULL: this seat is no peer */
    uint32_t state;   /* enum cr_peer_state */
    uint32_t rtt_us;
    uint32_t known_protocol;              /* 0: it has not told */
    uint64_t silent_ms;                   /* while it is suspected or down */
    uint8_t breakers[CR_REQUEST_CLASSES]; /* enum cr_breaker_state */
    bool member, leads;
};

/* Why the other validators may have commits that this node does not show. */
enum cr_stale {
    CR_STALE_STARTING = 0,
    CR_STALE_CUT_OFF,
    CR_STALE_BEHIND,
    CR_STALE_HALTED,
    CR_STALE_NOT
};

/* What a node says about itself; a copy, taken under the node's lock. */
struct cr_node_status {
    char chain[CR_NAME_BYTES_MAX + 1];
    struct cr_hash genesis_id;
    char validator[CR_NAME_BYTES_MAX + 1];
    uint32_t validator_index;
    uint32_t validators_count;
    uint64_t epoch;
    uint32_t protocol, tx_ttl_max; /* of that epoch; 0 until the node has started */
    uint32_t round;
    /* Rounds and seconds until the next epoch begins; UINT32_MAX: that limit does not apply. */
    uint32_t next_epoch_rounds, next_epoch_s;
    uint64_t commit_index; /* ordered */
    struct cr_hash commit_digest;
    uint64_t executed_index; /* executed and visible in the state */
    struct cr_hash effects_digest;
    uint64_t checkpoint_index;
    struct cr_hash state_root;
    struct cr_node_degraded degraded;
    struct cr_node_peer_status peers[CR_VALIDATORS_MAX];
    uint32_t peers_up;                            /* other validators connected */
    uint64_t stake_up, stake_total, stake_quorum; /* connected stake, own included */
    bool started;                                 /* log recovered, state loaded */
    bool ready;                                   /* caught up, connected to a quorum, signing */
    bool following;                               /* has no votes, but is caught up and connected */
    bool syncing;
    struct cr_node_sync sync; /* while syncing */
    bool probing;             /* in signing recovery (docs/spec/signing.md 4.8) */
    bool halted;
    bool lacks_certificates, lacks_cosigner_keys; /* that its peers may have */
    uint32_t leaders_absent, leaders_bad;         /* validators that may not lead now, and why */
    struct {
        uint64_t fast, certified, anchored, skipped;
    } slots;                  /* decided in this epoch, since the start */
    uint32_t contradicted_by; /* validators whose newest attestation differs from ours */
    char wrong_clocks[128];   /* validators with a skewed clock; empty: none */
    bool live;                /* the main loop turned less than 2 s ago and storage is writable */
    char not_ready_because[128]; /* empty when ready */
    char advice[200]; /* what the operator of a ready node should do soon; usually empty */
    uint32_t mempool_txs;
    uint64_t mempool_bytes;
};

/* The last rounds of the running epoch, as far as this process has seen them. */
enum { CR_ROUNDS_SHOWN = 40 };
struct cr_node_dag {
    uint32_t decided; /* the leader round of the last commit */
    uint32_t last_round[CR_VALIDATORS_MAX];
    struct cr_node_round {
        uint32_t number;
        struct cr_authors proposed, committed, equivocated; /* committed: as a leader */
        struct cr_authors parents[CR_VALIDATORS_MAX];       /* by author; in the round before */
    } rounds[CR_ROUNDS_SHOWN];                              /* a ring */
};

/* For the live page. Counts and times are since the start. */
struct cr_node_activity {
    uint64_t epoch, transactions, final_p50_us, final_p99_us;
    struct cr_node_dag dag;
    struct cr_authors absent, bad; /* may not lead */
    uint32_t seats_count;
    struct {
        const char *name; /* stays valid */
        uint64_t slots_committed, slots_skipped;
    } seats[CR_VALIDATORS_MAX];
};

/* Answer of the node to one submitted transaction. */
enum cr_submit {
    CR_SUBMIT_RECEIVED = 1, /* in the mempool now: it will be final, or expire */
    CR_SUBMIT_PENDING,      /* the same id is already pending */
    CR_SUBMIT_EXECUTED,     /* the same id has a result already */
    CR_SUBMIT_REJECTED,     /* `result` says why; nothing was changed */
    CR_SUBMIT_FULL,         /* too much waits, of all or of this account: retry later */
    CR_SUBMIT_UNAVAILABLE,  /* stopping, not started, no member of this epoch, or level 3 or 4 */
    CR_SUBMIT_PRUNED, /* it may have been executed, with a result that this node does not have */
};

enum { CR_SUBMISSIONS_MAX = 4096 }; /* in one request */

/* A transaction on its way into the node. */
struct cr_submission {
    const struct cr_tx *tx; /* borrowed, like `bytes` */
    const uint8_t *bytes;
    enum cr_submit answer; /* out */
    enum cr_result result; /* out, when REJECTED or EXECUTED */
    uint64_t commit_index; /* out, when EXECUTED: its place in the order */
    uint32_t position;
    struct cr_hash organisation; /* of a call, for the node's own use; zero: none */
    uint64_t proposals_fuel;     /* also for the node's own use */
};

struct cr_roll_call; /* peer/roll_call.h */
struct cr_text;      /* api/text.h */

/* Every result is a type of problem, and the interface has fewer than 32 of its own. */
enum { CR_API_PROBLEMS_MAX = CR_RESULTS_END + 32 };

enum { CR_API_ROUTES_MAX = 56 };
struct cr_route_times {
    const char *path; /* static; NULL: it has had no request */
    struct cr_histogram us;
};

/* What the API has counted, for /metrics. */
struct cr_api_figures {
    uint64_t requests[4]; /* answered with 2xx to 5xx */
    uint64_t streams;
    struct cr_route_times routes[CR_API_ROUTES_MAX];
    struct cr_access_figures access;
    uint64_t connections[3];   /* plain, TLS, QUIC */
    uint64_t handshakes[2][3]; /* of TLS and QUIC: full, resumed, refused */
    struct {
        const char *label; /* static; NULL: unused */
        uint64_t count;
    } refusals[CR_API_PROBLEMS_MAX];
};

struct cr_api_backend {
    void *context;
    /* Any API thread. Up to CR_SUBMISSIONS_MAX; their signatures are checked together. */
    void (*submit)(void *context, struct cr_submission *list, uint32_t count);
    /* Whether so many more bytes are far from overload. Only then may several requests share a call
     * of `submit`, because they do not compete for room. May be NULL: never. */
    bool (*has_room)(void *context, uint64_t bytes);
    void (*status)(void *context, struct cr_node_status *out);
    /* Whether a transaction was received, and has no result yet. */
    bool (*pending)(void *context, const struct cr_hash *id);
    void (*metrics)(void *context, const struct cr_api_figures *api, struct cr_text *out);
    /* Fills in up to CR_VALIDATORS_MAX offences, sorted by author; returns how many. */
    uint32_t (*offences)(void *context, struct cr_entry_offence *out);
    void (*activity)(void *context, struct cr_node_activity *out);
    /* Copies the last roll call if it began at `since_us` or later. Otherwise it has one made, and
     * returns false; CR_NEWS_ROLL_CALL follows. */
    bool (*roll_call)(void *context, uint64_t since_us, struct cr_roll_call *out);
    /* A copy of the newest signed head of the log, or that of the state after `commit`; or NULL. */
    struct cr_signed_head *(*find_signed)(void *context, enum cr_tree_kind kind, uint64_t commit);
    /* Has one signed; CR_NEWS_SIGNED follows. `summary` is NULL for the log. False: the state after
     * another commit comes first. */
    bool (*want_signed)(void *context, enum cr_tree_kind kind, const struct cr_summary *summary);
    /* Whether the history before its floor is still being fetched. May be NULL. */
    bool (*fetches_history)(void *context);
    bool has_receipts;
    struct cr_ledger_host trials;     /* checks signatures for /v1/trials; it has no state */
    const struct cr_genesis *genesis; /* borrowed, outlives the API */
    struct cr_state_db *state;        /* NULL until started */
    struct cr_history *history;       /* NULL: the log is never pruned */
    struct cr_index *index;           /* NULL: storage.index = none */
    struct cr_log *log;               /* commit records for /v1/commits */
    struct cr_epochs *epochs;         /* for /v1/epochs and /v1/cosigners */
    uint32_t newest_protocol;         /* the newest that this node supports */
};

struct cr_api_config {
    const char *listen;       /* "127.0.0.1:7080" or "[::1]:7080" */
    const char *tls;          /* the same; NULL: off */
    struct cr_access *access; /* borrowed; NULL: no TLS and no tokens */
    const char *origins;      /* api.origins; may be NULL */
    const char *hosts;        /* api.hosts; NULL: any */
    bool has_page;
    uint32_t connections_max, streams_max;
    uint32_t dry_run_percent; /* of one processor; 0: it makes no dry runs */
    bool dry_run_new_modules;
    const char *version;
    struct cr_api_backend backend;
};

struct cr_api;

/* On error, *failure has a message such as "cannot listen on 127.0.0.1:7080: Address already in use
 * ...". Transient errors are CR_ERR_BUSY (the port is taken) and CR_ERR_UNAVAILABLE (no such
 * address yet). */
CR_MUST_CHECK enum cr_err cr_api_open(const struct cr_api_config *config, struct cr_api **out,
                                      struct cr_store_failure *failure);
/* Refuses new requests with 503, answers waiting ones ("outcome unknown"), closes. NULL allowed. */
void cr_api_close(struct cr_api *api);

/* Adds HTTP/3 at this UDP address, with the transport key. After an error the rest goes on. */
struct cr_secret_key;
CR_MUST_CHECK enum cr_err cr_api_open_quic(struct cr_api *api, const char *address, bool gso,
                                           const struct cr_secret_key *key,
                                           struct cr_store_failure *failure);
/* After a rotation; on the same thread. NULL is allowed for `api`. */
void cr_api_use_key(struct cr_api *api, const struct cr_secret_key *key);

/* For the header Creto-Level of all answers. Any thread. */
void cr_api_set_level(struct cr_api *api, enum cr_degraded level);

/* The same for Creto-Stale. */
void cr_api_set_stale(struct cr_api *api, enum cr_stale stale);

/* Wakes the requests that wait for this. Any thread. */
enum cr_news { CR_NEWS_EXECUTED = 1, CR_NEWS_SIGNED, CR_NEWS_ROLL_CALL };
void cr_api_announce(struct cr_api *api, enum cr_news news);

struct cr_api_result {
    struct cr_hash id;
    uint64_t commit_index;
    uint32_t position;
    enum cr_result result;
};
/* Reports that these transactions have results and are visible to readers. Executor thread. */
void cr_api_final(struct cr_api *api, const struct cr_api_result *results, uint32_t count);

#endif
