/* SPDX-License-Identifier: Apache-2.0 */
/* node_internal.h: the state of a running validator. Only files of this folder include it. The main
 * loop owns all of it. Other threads use only the thread-safe modules (mempool, keycache, status)
 * and the queues (verify, signer, disk). */
#ifndef CR_NODE_NODE_INTERNAL_H
#define CR_NODE_NODE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "api/api.h"
#include "config/address.h"
#include "config/config.h"
#include "host/host.h"
#include "ledger/governance/rule_cache.h"
#include "net/net.h"
#include "node/metrics/figures.h"
#include "node/metrics/monitor.h"
#include "node/node.h"
#include "node/peers/backfiller.h"
#include "node/peers/log_server.h"
#include "node/peers/log_source.h"
#include "node/peers/mend_source.h"
#include "node/peers/roll_caller.h"
#include "node/pipeline/body.h"
#include "node/pipeline/disk.h"
#include "node/pipeline/executor.h"
#include "node/pipeline/mempool.h"
#include "node/pipeline/vertex_signer.h"
#include "node/receipts/cosigning.h"
#include "node/signaller.h"
#include "node/signer/process.h"
#include "node/upkeep/degraded_mode.h"
#include "node/upkeep/historian.h"
#include "node/upkeep/recorder.h"
#include "node/upkeep/scrubber.h"
#include "node/upkeep/shortage.h"
#include "node/upkeep/space.h"
#include "os/heap.h"
#include "os/report.h"
#include "store/keys/guard.h"
#include "store/state/snapshot.h"
#include "verify/keycache.h"
#include "verify/verify.h"
#include "wire/message.h"

/* Limits of the memory for vertices. Between them it depends on the committee
 * (core/vertex_memory.h). */
#define CR_NODE_BODY_BYTES_MIN (UINT64_C(128) * 1024 * 1024)
#define CR_NODE_BODY_BYTES_MAX (UINT64_C(512) * 1024 * 1024)

/* What the log has last said about something. */
struct cr_node_told {
    bool is_bad;
    uint64_t us;
};

/* Name resolution and log lines for one peer. The address that is dialled is in `net_peers`. */
struct cr_node_peer {
    struct cr_lookup *lookup; /* running lookup of its host name; NULL: none */
    uint64_t lookup_due_us;   /* next lookup; UINT64_MAX: never, it is an IP address */
    struct cr_hash address;   /* hash of the address as text, to notice a change */
    bool was_up;              /* connected since the last successful lookup */
    bool unresolved;          /* its name has no address, and the log has reported that */
    struct cr_node_told suspicion, breakers[CR_REQUEST_CLASSES];
};

/* Transactions of one request, while their signatures are checked. */
struct cr_node_submitted {
    const struct cr_tx *txs[CR_SUBMISSIONS_MAX];
    struct cr_submission *of[CR_SUBMISSIONS_MAX];
    enum cr_sig_verdict verdicts[CR_SUBMISSIONS_MAX];
    struct cr_rule_cache cache; /* for the checks of their accounts */
    struct cr_hash committee;   /* of the epoch that has the following rules */
    uint32_t protocol, tx_ttl_max;
};
_Static_assert((int)CR_SUBMISSIONS_MAX <= (int)CR_VERIFY_SUBMITTED_MAX,
               "the verifier takes all transactions of a request");

/* The vertex that the host is checking: the job of the verifier that it was decoded into, and its
 * bytes as they were received. */
struct cr_node_decoded {
    struct cr_verify_job *job;
    const uint8_t *bytes;
    size_t count;
};

/* A process opens and closes the node once for each phase. So a state sync shares the state with no
 * core, executor or cache, and what follows it is an ordinary start. */
enum cr_phase {
    CR_PHASE_NONE = 0,
    CR_PHASE_FIRST,        /* it runs a core */
    CR_PHASE_LOG_REPAIR,   /* it fetches damaged records of its log */
    CR_PHASE_STATE_SYNC,   /* it fetches a snapshot */
    CR_PHASE_AFTER_SYNC,   /* it runs a core again */
    CR_PHASE_WITHOUT_COPY, /* the same, but its start passes holes of the log */
    CR_PHASE_STOPPED,      /* it does not run: a command of the recovery has opened it */
};

struct cr_node_state_sync {
    struct cr_state_sync *sync;
    void *memory;
    struct cr_proven_epoch *own;
    bool enters_era;     /* no log leads there */
    bool skips_recovery; /* and the checkpoint is later, so it proves no snapshot before itself */
    uint64_t began_us, told_us;
    uint64_t ahead_us; /* with a core: when a peer was last in a later epoch */
    uint64_t
        served_us; /* with a core: when a peer last had the next commit, or none was connected */
};

/* The name of a seat, for other threads. A seat changes hands epochs apart. */
struct cr_node_seat_name {
    _Atomic uint32_t current; /* release, after the text is written */
    char texts[2][CR_NAME_BYTES_MAX + 1];
};

/* What follows from keys and addresses that change (own_keys.c, peer_keys.c). */
struct cr_node_rotation {
    struct cr_public_key transport;     /* of transport_key */
    uint32_t seat;                      /* ours in the net; it may have other keys in this epoch */
    char address[CR_ADDRESS_BYTES_MAX]; /* of that seat when the socket was bound */
    uint64_t file_epoch;                /* that epochs.json proves; 0: there is no file */
    /* The validators of that epoch until it begins, afterwards those of the next one. */
    struct cr_genesis_validator later[CR_VALIDATORS_MAX];
    uint32_t later_count;
    uint64_t awaited_vote;   /* the epoch that the signer of the old key has yet to sign; 0: none */
    uint64_t proposed_epoch; /* of the last vertex of this process; 0: none */
    uint64_t watched_us, turn_us;
    uint64_t grace_us;                     /* until then connections may have replaced keys */
    uint64_t connected_us, handshakes_bad; /* when a quorum was last connected; the count then */
    bool shows_next;                       /* the net shows keys/next/transport.key */
    bool is_stranded;                      /* it seems not to know the keys of its peers */
    bool is_replaced;                      /* its seat has got a key that it does not have */
    struct cr_node_seat_name names[CR_VALIDATORS_MAX];
};

struct cr_node_bars {
    void *memory[CR_HOST_BARS_MAX];
    char path[CR_PATH_BYTES_MAX + 32];
    bool is_open, is_syncing;
    int file;
    struct cr_background *thread;
    int sync_error; /* errno; the thread's while it syncs */
};

/* The draft that waits for its signature. */
struct cr_node_drafts {
    uint32_t body;
    size_t header_bytes; /* 0: there is none */
    uint64_t since_us, retry_us;
    bool is_probing, has_said_away;
    char token_fault[CR_SIGNER_AWAY_BYTES]; /* why the token of the signer is away, or empty */
};

struct cr_node {
    const struct cr_config *config;
    enum cr_phase phase, next_phase; /* the next one begins when `stopping` is set */
    uint32_t phases_before;          /* in this process */
    bool has_new_data;               /* this process has made the empty folder */
    uint64_t repaired_before;        /* records of the log, in earlier phases */
    struct cr_node_state_sync state_sync;
    struct cr_genesis *genesis;
    struct cr_genesis_validator *validators; /* by seat; written by the host; main loop only */
    struct cr_host *host;
    const struct cr_host_view *view; /* of the host */
    void *host_memory;

    struct cr_consensus_key *consensus_key;
    struct cr_secret_key *transport_key;
    struct cr_public_key own_key;            /* of consensus_key */
    struct cr_guard_record signed_by_signer; /* before that key was loaded */
    struct cr_node_rotation rotation;
    struct cr_guard *guard;
    struct cr_guard_record guard_record; /* as read at the start */
    int data_lock;                       /* holds the lock of the data folder */
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_handover *handover;
    struct cr_history *history;
    struct cr_index *index; /* NULL: storage.index = none */
    struct cr_index_builder *index_builder;
    struct cr_state_reader *reader;
    struct cr_ledger_head recovered_head;
    struct cr_log_source log_source;
    struct cr_epochs *epochs; /* certificates */
    struct cr_node_bars bars;
    struct cr_node_drafts drafts;

    struct cr_bodies bodies;
    struct cr_mempool *mempool;
    struct cr_keycache *keycache;
    struct cr_executor *executor;
    struct cr_signaller signaller;
    struct cr_verify *verify;
    struct cr_signer *signer;
    struct cr_disk *disk;
    struct cr_log_server *log_server;
    struct cr_historian *historian;
    struct cr_backfiller *backfiller;
    struct cr_mend_source *mend_source;
    struct cr_cosigning *cosigning;
    struct cr_scrubber *scrubber;
    struct cr_net *net;
    struct cr_net_peer *net_peers; /* borrowed by the net */
    struct cr_node_peer peers[CR_VALIDATORS_MAX];
    int peers_family; /* of the addresses that our socket reaches: AF_INET, or AF_UNSPEC for all */
    struct cr_access *access;
    struct cr_api *api;

    void *core_memory;
    size_t core_bytes;
    struct cr_recorder *recorder; /* NULL: off */
    struct cr_node_decoded decoded;
    uint32_t last_round; /* that the stored transactions need to be committed; 0: there are none */
    uint64_t chores_us;  /* when the work is due that nobody waits for */
    struct cr_heap heap;
    bool index_is_behind; /* its builder has not been told of the last execution */

    int wake_fd, signal_fd;
    uint64_t now_us;                          /* of this turn of the loop */
    uint64_t sync_began_us, sync_began_index; /* when catching up began */
    struct cr_header signed_header;           /* valid while the core takes our signed vertex */
    uint8_t *payload_scratch;                 /* CR_PAYLOAD_BYTES_MAX */
    uint8_t *record_scratch;                  /* CR_LOG_RECORD_BYTES_MAX */
    uint64_t replayed, replay_told_us;        /* commits replayed; when last reported */
    struct cr_store_failure failure;          /* of the last failed callback of the host */

    int exit_code;
    bool stopping, signalled;
    uint32_t workers; /* threads that check signatures */
    struct cr_node_counters counters;
    struct cr_monitor monitor;
    struct cr_node_figures next_figures; /* scratch: filled without the lock */
    uint64_t sign_failures_told;
    uint32_t next_receiver; /* of a transaction that is handed over */
    struct cr_report_limit report_limit, equivocation_limit, forgery_limit;
    uint64_t space_us;                    /* last check of the free space */
    struct cr_store_failure save_failure; /* of the last save, as of that time */
    enum cr_space space;
    enum cr_space space_near; /* with a third less free space */
    struct cr_degraded_mode degraded;
    struct cr_roll_caller roll_caller;
    struct cr_space_warning space_warned;
    struct cr_shortage shortage; /* the worst of those that the node only warns about */
    struct cr_space_warning shortage_warned;
    struct cr_store_failure vote_failure;      /* of the last attempt to vote on an epoch */
    uint64_t vote_epoch;                       /* that was running then */
    struct cr_store_failure append_failure;    /* of the last write to data/epochs */
    uint64_t stood_still_us;                   /* when this process last went on after a pause */
    uint64_t clocks_agreed_us, clocks_told_us; /* last time no clock was wrong; last report */

    /* Shared with API threads. */
    pthread_mutex_t submit_lock; /* protects the two members below it */
    struct cr_state_reader *submit_reader;
    struct cr_node_submitted *submitted;
    /* Only the main loop writes `figures`, so it reads them without the lock. */
    pthread_mutex_t status_lock;
    struct cr_node_figures figures;
    uint64_t status_us;         /* when they were made */
    uint64_t commit_us;         /* when the last commit came, or the first transaction after it */
    _Atomic uint64_t turned_us; /* last turn of the loop: shows that it runs */
    _Atomic uint64_t quota_refused; /* transactions of clients; relaxed */
    _Atomic bool accepting;
    _Atomic bool member; /* of the running epoch, so it can propose clients' transactions */
};

/* open.c: opens and closes the node. Returns an exit code (enum cr_exit); each failure is logged in
 * one sentence. CR_EXIT_OK with `stopping` set: a signal has ended the start, and the node is only
 * partly open. */
CR_MUST_CHECK int cr_node_open(struct cr_node *node);
/* The same without threads, sockets and core, also after a halt. `state_io` has the state; NULL:
 * no data is opened. */
CR_MUST_CHECK int cr_node_open_stopped(struct cr_node *node, const struct cr_files *state_io);
/* The same with data on the disk `io`, but without secret keys, guard and index. */
CR_MUST_CHECK int cr_node_open_copy(struct cr_node *node, const struct cr_files *io);
int cr_node_open_api(struct cr_node *node); /* open_api.c, like the next */
int cr_node_open_quic(struct cr_node *node);
void cr_node_close(struct cr_node *node); /* also a node that is only partly open */
/* stop.c: sets `stopping` if SIGTERM or SIGINT has arrived. Does not wait. */
void cr_node_read_signals(struct cr_node *node);
/* Each writes to the log why the node ends or does not start, and returns the exit code. */
int cr_node_refuse(int code, const char *what, const char *text);
/* CR_ERR_BUSY and CR_ERR_UNAVAILABLE are temporary: the exit code CR_EXIT_UNKNOWN lets the service
 * manager start the node again. */
int cr_node_refuse_address(const char *what, enum cr_err err, const char *text);
int cr_node_refuse_store(const struct cr_store_failure *failure);
int cr_node_refuse_host(struct cr_node *node, const struct cr_host_failure *failure);
/* host_io.c: the callbacks of the host. */
struct cr_host_io cr_node_host_io(struct cr_node *node);
bool cr_node_has_room(const struct cr_node *node); /* for all effects of one step */
/* tx_message_io.c: those for the message TRANSACTION. */
void cr_node_send_frame(void *context, uint32_t peer, const uint8_t *frame, size_t count);
void cr_node_take_tx(void *context, const struct cr_tx *tx, const uint8_t *bytes);
void cr_node_hand_over(struct cr_node *node); /* at most ten times a second */
/* host_report.c: the reports of the host. */
void cr_node_on_twin(void *context, uint32_t round);
bool cr_node_on_replayed(void *context, uint64_t replayed, const struct cr_log_position *position);
void cr_node_on_news(void *context, const struct cr_host_news *news);
/* The name of this validator; "" if it has no seat. */
static inline const char *cr_node_name(const struct cr_node *node)
{
    return node->view->self != CR_NET_NOBODY ? node->validators[node->view->self].name : "";
}
/* Any thread. */
static inline const char *cr_node_seat_name(const struct cr_node *node, uint32_t seat)
{
    const struct cr_node_seat_name *name = &node->rotation.names[seat];
    return name->texts[atomic_load_explicit(&name->current, memory_order_acquire)];
}
/* Whether the peers are those of epochs.json instead of those of the running epoch. */
static inline bool cr_node_is_behind_file(const struct cr_node *node)
{
    return node->rotation.file_epoch > node->view->epoch.number;
}
static inline uint32_t cr_node_peers_count(const struct cr_node *node)
{
    const uint32_t seats = node->view->committee.validators_count;
    return cr_node_is_behind_file(node) ? (uint32_t)cr_max(seats, node->rotation.later_count)
                                        : seats;
}
static inline const struct cr_genesis_validator *cr_node_peer_profile(const struct cr_node *node,
                                                                      uint32_t peer)
{
    const bool is_later = cr_node_is_behind_file(node) && peer < node->rotation.later_count;
    return is_later ? &node->rotation.later[peer] : &node->validators[peer];
}
/* own_keys.c. The functions with a context are callbacks of the host. */
CR_MUST_CHECK int cr_node_open_keys(struct cr_node *node); /* returns an exit code */
/* Whether the chain may have protocol 2, as far as that is known before the state is open. */
bool cr_node_keys_may_change(const struct cr_node *node);
bool cr_node_had_key(const struct cr_node *node, const struct cr_public_key *key); /* in keys/old */
/* The consensus key in keys/next. False: there is none that can be loaded. */
bool cr_node_next_key(const struct cr_node *node, struct cr_public_key *out);
enum cr_err cr_node_rotate_keys(void *context, uint32_t seats, struct cr_guard_record *guard);
/* The others may have begun the epoch of keys/next without this node. So while it is cut off, each
 * call shows them the other transport key. */
void cr_node_choose_transport_key(struct cr_node *node, bool is_cut_off);
bool cr_node_sign_epoch(void *context, uint64_t epoch, const struct cr_hash *origin,
                        uint8_t *signature);
struct cr_public_key cr_node_find_key(const struct cr_node *node, uint64_t epoch, uint32_t seat);
bool cr_node_verify_epoch(void *context, uint64_t epoch, uint32_t seat,
                          const struct cr_hash *origin, const uint8_t *signature);
/* peer_keys.c */
CR_MUST_CHECK int cr_node_read_epochs_file(struct cr_node *node); /* returns an exit code */
void cr_node_find_own_seat(struct cr_node *node);                 /* sets rotation.seat */
void cr_node_set_peers(struct cr_node *node);                     /* fills in `net_peers` */
/* An epoch begins; seats from `known` on are new. False: out of memory. */
bool cr_node_follow_validators(struct cr_node *node, uint32_t known);
void cr_node_watch_keys(struct cr_node *node); /* in any turn of the loop */
/* peer_address.c: the addresses of the peers, from the configuration or else from the chain. None
 * of these functions waits for name resolution. */
void cr_node_add_peer(struct cr_node *node, uint32_t peer); /* again if its address may differ */
/* Resolves the host names of peers that are not connected, repeatedly, because their addresses may
 * change. */
void cr_node_look_up_peers(struct cr_node *node);
void cr_node_end_lookups(struct cr_node *node);
/* peer_report.c */
void cr_node_report_peers(struct cr_node *node); /* in each turn of the loop */
void cr_node_gather_peers(const struct cr_node *node, struct cr_node_figures *figures);
/* open_state.c: opens the state. The log is open. */
CR_MUST_CHECK enum cr_err cr_node_open_state(struct cr_node *node, const struct cr_files *io,
                                             bool *rebuilt, struct cr_store_failure *failure);

/* Whether the state of this start is older than the first commit of the log. */
bool cr_node_is_below_floor(const struct cr_node *node);
/* Whether the configuration lets the node delete or skip old commits. */
bool cr_node_may_drop_history(const struct cr_node *node);
/* state_sync_phase.c: whether the node fetches a snapshot when its peers have pruned. */
bool cr_node_may_skip_commits(const struct cr_node *node);
/* Ends a phase with a core if the node needs a snapshot. */
void cr_node_watch_peers(struct cr_node *node);
CR_MUST_CHECK int cr_node_open_state_sync(struct cr_node *node); /* returns an exit code */
void cr_node_run_state_sync(struct cr_node *node);               /* in each turn of the loop */
static inline bool cr_node_has_core(const struct cr_node *node)
{
    return node->phase != CR_PHASE_STATE_SYNC && node->phase != CR_PHASE_LOG_REPAIR;
}
/* log_repair_phase.c: whether a damaged record can be the cause of this failure. */
static inline bool cr_node_may_repair(const struct cr_host_failure *failure)
{
    return failure->problem == CR_HOST_LOG_DAMAGED || failure->problem == CR_HOST_STATE_AHEAD ||
           failure->problem == CR_HOST_TRUSTED_UNKNOWN;
}
CR_MUST_CHECK int cr_node_open_log_repair(struct cr_node *node); /* returns an exit code */
void cr_node_run_log_repair(struct cr_node *node);               /* in each turn of the loop */
void cr_node_mark_unrepaired(const struct cr_node *node, bool is_unrepaired);
/* listen.c: opens the net. Returns an exit code. */
CR_MUST_CHECK int cr_node_open_net(struct cr_node *node);
/* frames.c: the callbacks of the net, and the results of the verifier. */
bool cr_node_has_verified(struct cr_node *node); /* a vertex that cr_node_take_verified takes */
bool cr_node_on_frame(void *context, uint32_t peer, enum cr_net_class class, const uint8_t *bytes,
                      size_t count);
void cr_node_on_peer(void *context, uint32_t peer, bool up, const char *reason);
void cr_node_on_net_report(void *context, const char *text);
void cr_node_take_verified(struct cr_node *node);
/* clocks.c: computes how far each clock is ahead of the median. `out` describes the clock with the
 * greatest error; "": none is wrong. */
void cr_node_compare_clocks(struct cr_node *node, const struct cr_core_stats *core,
                            int64_t ahead_ms[CR_VALIDATORS_MAX], char *out, size_t out_bytes);
/* backend.c */
void cr_node_backend(struct cr_node *node, struct cr_api_backend *out);
/* era.c: node.trusted_epoch, or the recovery that was applied here if that is later. */
struct cr_trusted_epoch cr_node_checkpoint(struct cr_node *node);
/* The first epoch of the newest recovery in which this node has signed anything. */
uint64_t cr_node_promised_era(const struct cr_node *node);
/* After the log is executed: a node that knows of a later recovery must not run its core. Returns
 * an exit code, or ends the phase. */
CR_MUST_CHECK int cr_node_check_era(struct cr_node *node);
/* watch_space.c: watches the free space of the disk. */
void cr_node_watch_space(struct cr_node *node);
/* status.c */
void cr_node_update_status(struct cr_node *node); /* renews `figures`, and logs what has changed */
void cr_node_print_plan(const struct cr_node *node);
void cr_node_print_memory(const struct cr_node *node);
/* metrics.c; any thread */
void cr_node_metrics(void *context, const struct cr_api_figures *api, struct cr_text *out);

/* bars_io.c */
void cr_node_add_bars_io(struct cr_host_io *io);
void cr_node_on_bars_synced(struct cr_node *node); /* does nothing unless a sync has ended */
void cr_node_close_bars(struct cr_node *node);

/* ---- drafts_io.c ---- */
void cr_node_add_drafts_io(struct cr_host_io *io);
/* Asks the signer of this key for its last vertex. If it is away, that counts as none. */
CR_MUST_CHECK enum cr_err cr_node_ask_signer(struct cr_node *node, struct cr_consensus_key *key);
/* The same for our key, until its signer answers or the node is to stop. */
CR_MUST_CHECK enum cr_err cr_node_await_signer(struct cr_node *node);
void cr_node_run_drafts(struct cr_node *node);
uint64_t cr_node_drafts_deadline_us(const struct cr_node *node);
const char *cr_node_explain_signer(const struct cr_node *node); /* NULL: it is not away */
/* Whether a certificate needs a vote of the replaced key, whose signer is away. The node then sends
 * no vertex: after the end of this epoch, that vote could never be signed. */
bool cr_node_awaits_old_signer(const struct cr_node *node);

#endif
