/* SPDX-License-Identifier: Apache-2.0 */
/* host.h: everything that a core needs around it, without I/O: the host checks what peers send,
 * performs the effects of the core, requests and verifies old commits, restores a core from the
 * log, and replaces it when an epoch ends. The node and the simulator run this same code; each
 * supplies its own callbacks, struct cr_host_io.
 *
 * All calls come from one thread. A callback returns at once unless its comment says "waits". If
 * its work takes time, the result comes later, by a call of the function after the arrow. A
 * callback must not call a function of this file, except cr_host_on_logged and cr_host_on_conflict.
 *
 * Order of calls: cr_host_init, cr_host_recover, cr_host_start; then the functions for events
 * (cr_host_on_...), and cr_host_run after each batch of them.
 */
#ifndef CR_HOST_HOST_H
#define CR_HOST_HOST_H

#include "core/certify.h"
#include "core/core.h"
#include "core/vertex_memory.h"
#include "host/log_reader.h"
#include "host/state_sync.h"
#include "ledger/entry.h"
#include "ledger/genesis.h"
#include "peer/degraded.h"
#include "peer/peer_version.h"
#include "peer/peers.h"
#include "peer/traffic.h"
#include "wire/commit_record.h"
#include "wire/guard_record.h"
#include "wire/links_message.h"
#include "wire/tx.h"

/* Frames of different streams of one connection do not wait for each other. */
enum cr_stream {
    CR_STREAM_CONSENSUS = 0, /* own vertices, status */
    CR_STREAM_FETCH,         /* missing vertices: requests and answers */
    CR_STREAM_SYNC,          /* old commits */
    CR_STREAMS,
};

enum {
    /* Vertices that have a handle, in memory or in the log. Twice what a core can hold, because
     * commits that wait for execution also hold their vertices. */
    CR_HOST_BODIES_MAX = 2 * CR_HELD_VERTICES_MAX,
    CR_HOST_BARS_MAX = CR_VALIDATORS_MAX, /* of all epochs together */
    CR_HOST_RANGE_JOBS_MAX = 64,          /* vertices of ranges that are verified at a time */
};

#define CR_HOST_NO_BODY UINT32_MAX

/* A vertex for the log. */
struct cr_host_vertex {
    uint32_t body;
    uint64_t sequence;            /* greater than that of the vertex before */
    bool own;                     /* write the guard, too, when it is durable */
    bool is_draft;                /* own and not signed: it is logged as wire/draft.h says */
    bool lost;                    /* mark the guard as lost before the vertex is written */
    struct cr_guard_record guard; /* for an own vertex; log_sequence is not set */
};

/* The transactions for our next vertex. */
struct cr_host_payload {
    uint64_t arrived_us;   /* only those that had arrived by then */
    uint64_t enough_bytes; /* none is added to so many */
};

/* News for the log that have no callback of their own. */
enum cr_host_news_kind {
    CR_HOST_PEER_CUT = 0,    /* seat, reason (peer/peer_score.h), number: for so many us */
    CR_HOST_FORGED_RANGE,    /* seat, number: the first commit proven wrong */
    CR_HOST_TRUSTED_REACHED, /* number: of the epoch */
    CR_HOST_EPOCH_BEGINS,    /* the epoch in the view */
    CR_HOST_MEMORY_CHANGED,  /* the new committee needs more or less memory */
    CR_HOST_EPOCH_CERTIFIED, /* number: the epoch, as in the next three */
    CR_HOST_EPOCH_DIFFERS,   /* seat */
    CR_HOST_EPOCH_TWO_VOTES, /* seat */
    CR_HOST_EPOCH_NOT_SIGNED,
    CR_HOST_COMMIT_DIFFERS, /* seat, number: index of the commit */
    CR_HOST_CONFLICT,       /* seat, number: round; reason: 1 if both are of this round */
    CR_HOST_OFFENCE,        /* seat, offence: recorded on the chain */
    CR_HOST_SLASHED,        /* seat, number: units that it has lost */
    CR_HOST_JAILED,         /* seat, reason: enum cr_conflict, none for an absence */
    CR_HOST_TOMBSTONED,     /* seat */
    CR_HOST_RETURNED,       /* seat: it is not jailed any more */
    CR_HOST_REPLACED,       /* seat: its silence has ended the epoch, and a standby was ready */
    CR_HOST_NOT_REPLACED,   /* seat: the same, but none was */
};
struct cr_host_news {
    enum cr_host_news_kind kind;
    uint32_t seat, reason;
    uint64_t number;
    uint64_t epoch; /* CONFLICT */
    const struct cr_entry_offence *offence;
};

struct cr_host_io {
    void *context; /* the first argument of every call */

    /* ---- time, randomness, memory ---- */
    uint64_t (*now_us)(void *context);  /* never falls, > 0 */
    uint64_t (*wall_ms)(void *context); /* Unix time; may jump */
    bool (*random)(void *context, void *bytes, size_t count);
    /* Memory for the next core, aligned to 64 bytes and not necessarily zeroed. It may be the same
     * as before, because the last core is not used after this call. NULL: out of memory. */
    void *(*core_memory)(void *context, size_t bytes);

    /* ---- disk ---- */
    struct cr_log_reader log;
    /* Appends to the log, in order. -> cr_host_on_logged, cr_host_on_stored. has_room has promised
     * the room. */
    void (*store)(void *context, const struct cr_host_vertex *vertex);
    /* Waits until it is durable. False: the disk has failed. */
    bool (*write_guard)(void *context, const struct cr_guard_record *record);
    /* Certificates of epochs (store/epochs.h). get_cert returns 0 if the certificate is missing. */
    bool (*has_cert)(void *context, uint64_t epoch);
    size_t (*get_cert)(void *context, uint64_t epoch, uint8_t *out);
    bool (*put_cert)(void *context, uint64_t epoch, const uint8_t *bytes, size_t count);
    void (*keep_vote)(void *context, uint64_t epoch, const uint8_t *bytes, size_t count);

    /* ---- vertices ---- */
    /* Whether there is room for all effects of one step of the core. */
    bool (*has_room)(void *context);
    /* Decodes a vertex of a peer. *out is valid until the next call, or if `verify` follows, until
     * cr_host_on_verified. CR_ERR_FULL: there is no room now. */
    enum cr_err (*decode)(void *context, const uint8_t *bytes, size_t count,
                          const struct cr_vertex **out);
    bool (*is_verifying)(void *context, const struct cr_hash *digest);
    /* Verifies payload and signature of the last decoded vertex. cr_host_on_verified gets `lane`
     * and `request` back. False: there is no room now. -> cr_host_on_verified */
    bool (*verify)(void *context, uint32_t peer, uint32_t lane, uint32_t request);
    /* Makes our next vertex: adds transactions to this header, and signs it. -> cr_host_on_signed
     * With a signer process it only adds the payload. -> cr_host_on_drafted */
    void (*propose)(void *context, const struct cr_header *header, struct cr_host_payload wanted);
    /* Has a durable draft signed, however long that takes. -> cr_host_on_draft_signed */
    void (*sign_draft)(void *context, const struct cr_event_vertex *vertex);
    void (*withdraw_draft)(void *context); /* no answer follows */
    /* Makes a handle for a copy of an opened draft. CR_HOST_NO_BODY: out of memory. */
    uint32_t (*restore_draft)(void *context, const struct cr_vertex *vertex, const uint8_t *bytes,
                              uint32_t count);
    /* This own vertex will not be committed: its transactions go back to the mempool. */
    void (*requeue)(void *context, uint32_t body);
    void (*release)(void *context, uint32_t body, enum cr_verdict verdict);
    /* Frees the payload. Only read_conflict and release get this handle afterwards. */
    void (*strip)(void *context, uint32_t body);
    /* Two vertices of one author conflict. Reads their bytes and passes them to cr_host_on_conflict
     * before it returns. */
    void (*read_conflict)(void *context, uint32_t body, uint32_t other);

    /* ---- bars (core/bar/bar.h), each at a `place` below CR_HOST_BARS_MAX ---- */
    /* As core_memory; 0 bytes free it. If this callback is NULL, the host runs no bars. */
    void *(*bar_memory)(void *context, uint32_t place, size_t bytes);
    /* Reads the first bytes of a record; zeros where none was written. False, in both: the disk has
     * failed. */
    bool (*read_bar)(void *context, uint32_t place, uint8_t *bytes, size_t count);
    bool (*write_bar)(void *context, uint32_t place, size_t offset, const uint8_t *bytes,
                      size_t count);
    void (*sync_bars)(void *context); /* -> cr_host_on_bars_synced */
    /* Waits. Verifies the signature of a head with the key that its author has in its epoch. */
    bool (*verify_head)(void *context, const struct cr_vertex *head);
    void (*send_bar)(void *context, uint32_t peer, const uint8_t *frame, size_t count);

    /* ---- transactions of this node, signed with the consensus key ---- */
    bool (*sign_tx)(void *context, const struct cr_tx_builder *tx, const struct cr_hash *id,
                    uint8_t *signature);
    bool (*submit)(void *context, const struct cr_tx *tx, const uint8_t *bytes, size_t count);
    bool (*is_pending)(void *context, const struct cr_hash *id); /* submitted, without a result */
    /* The message TRANSACTION (wire/tx_message.h); both may be NULL. `send_tx` sends a whole frame.
     * `take_tx` verifies the signature of a peer's transaction, and then submits it. */
    void (*send_tx)(void *context, uint32_t peer, const uint8_t *frame, size_t count);
    void (*take_tx)(void *context, const struct cr_tx *tx, const uint8_t *bytes);
    /* A well-formed COSIGNATURE or KEYS (wire/cosign_message.h, keys_message.h). May be NULL. */
    void (*take_cosignature)(void *context, uint32_t peer, const uint8_t *frame, size_t count);

    /* ---- commits ---- */
    /* Logs and executes a commit. -> cr_host_on_executed */
    void (*commit)(void *context, const struct cr_effect *commit,
                   const struct cr_commit_record *record);
    const struct cr_ledger_head *(*head)(void *context); /* of the executed state */
    /* Executes the commit after the head, from the log. `vertices`: their positions in the log. */
    enum cr_err (*replay)(void *context, const struct cr_logged_commit *logged,
                          const struct cr_log_position *vertices);
    /* Called after each replayed commit, with its position in the log. False: end the recovery
     * here, with CR_OK. */
    bool (*go_on)(void *context, uint64_t replayed, const struct cr_log_position *position);
    /* Makes a handle for a vertex that is in the log. CR_HOST_NO_BODY: there are too many. */
    uint32_t (*restore)(void *context, const struct cr_vertex *vertex, uint32_t vertex_bytes,
                        const struct cr_log_position *position);

    /* ---- peers: whatever is sent may be lost ---- */
    /* Of the connection that has just come up (peer/peer_version.h). NULL: the newest. */
    uint32_t (*peer_version)(void *context, uint32_t peer);
    /* May be NULL. */
    void (*take_links)(void *context, uint32_t peer, const struct cr_links_message *message);
    /* False: it was not sent. */
    bool (*send)(void *context, uint32_t peer, enum cr_stream stream,
                 const struct cr_message *message);
    void (*broadcast)(void *context, uint32_t body); /* to every peer that is connected */
    /* Sends a vertex whose bytes are in memory. Returns their count; 0: they are only in the
     * log. */
    uint32_t (*send_vertex)(void *context, uint32_t peer, uint32_t body);
    /* Whether a copy would only queue behind this vertex: it is not sent yet, or it is large and
     * not acknowledged. */
    bool (*is_under_way)(void *context, uint32_t peer, uint32_t body);
    struct cr_traffic (*traffic)(void *context, uint32_t peer);
    /* Reads a vertex from the log and sends it later. False: too many requests of this peer
     * wait. */
    bool (*send_logged)(void *context, uint32_t peer, uint32_t body);
    /* Answers a SYNC (host/range_server.h), later. False: as above. */
    bool (*serve_range)(void *context, uint32_t peer, const struct cr_message *sync);
    /* Answers a STATE_GET, later. False: as above. NULL: this node has no snapshots. */
    bool (*serve_state)(void *context, uint32_t peer, const uint8_t *frame, size_t count);
    /* Takes an answer with history. False, or NULL: this node has not asked for it. */
    bool (*take_history)(void *context, uint32_t peer, const struct cr_state_message *answer);
    void (*cut)(void *context, uint32_t peer, uint32_t reason); /* ends the connection */
    void (*resume)(void *context, uint32_t peer); /* repeats the frame that had no room */

    /* ---- epochs ---- */
    /* A new epoch begins, with a new core. Seats from `known` on are new; they and those in
     * view.replaced are filled in in `validators`. False: out of memory. */
    bool (*begin_epoch)(void *context, uint32_t known, const struct cr_core_config *config);
    /* Waits. Signs our vote on how an epoch began. False: another vote was signed, or this one
     * cannot be stored. */
    bool (*sign_epoch)(void *context, uint64_t epoch, const struct cr_hash *origin,
                       uint8_t *signature);
    /* Both use the keys of the epoch before. */
    bool (*verify_epoch)(void *context, uint64_t epoch, uint32_t seat, const struct cr_hash *origin,
                         const uint8_t *signature);
    /* Waits. None of the `seats` of the epoch that begins has our key. If one has our next key,
     * this puts it into config.key and reads its guard. CR_ERR_NOT_FOUND: none has. May be NULL.
     * If guard->lost is set at the call, it first marks the guard of the next key as lost. */
    enum cr_err (*rotate_keys)(void *context, uint32_t seats, struct cr_guard_record *guard);

    /* ---- reports ---- */
    void (*halt)(void *context, const char *reason);
    void (*twin)(void *context, uint32_t round); /* another process signs with our key */
    void (*report)(void *context, const struct cr_host_news *news);
    /* Called before and after each step of the core; may be NULL. `after_step` comes before the
     * effects are performed. */
    void (*before_step)(void *context, const struct cr_event *event);
    void (*after_step)(void *context, const struct cr_event *event,
                       const struct cr_effects *effects);
};

struct cr_host_config {
    const struct cr_genesis *genesis;
    const struct cr_public_key *key; /* our consensus key */
    /* The validators by seat, [CR_VALIDATORS_MAX], written by the host. Profiles are those of
     * the running epoch. A stake in here may be old: those of the epoch are in the committee. */
    struct cr_genesis_validator *validators;
    struct cr_guard_record guard; /* as read at the start, or with a new key */
    /* The last vertex of a signer process, which signs no round up to it; borrowed, or NULL. */
    const struct cr_guard_record *signer;
    struct cr_trusted_epoch trusted;
    uint64_t vertex_bytes_min, vertex_bytes_max; /* memory for vertices (core/vertex_memory.h) */
    uint32_t record_bytes_max;                   /* of commit records in answers to SYNC */
    /* For the core; 0: derived from the genesis. */
    uint32_t round_timeout_us, round_window;
    /* For tests. */
    bool twin_expected; /* the key is started twice on purpose */
    bool trusts_itself; /* it signs without asking the peers what its key has signed */
    bool never_cuts;    /* it counts faults of peers, and cuts off nobody */
};

/* The public state of the host. Only the host writes it. */
struct cr_host_view {
    struct cr_core *core; /* of the running epoch; NULL until the recovery has made it */
    struct cr_certify *certify;
    struct cr_epoch epoch;
    struct cr_committee committee; /* that of the genesis until the recovery begins an epoch */
    struct cr_params params;       /* the same */
    uint32_t self;                 /* our seat; CR_VALIDATORS_MAX: none in this epoch */
    struct cr_authors replaced;    /* seats that had other keys in the last epoch of this process */
    struct cr_authors seatless;    /* connected, but ignored: this epoch has no such other seat */
    struct cr_authors up;          /* all other peers that are connected */
    /* Of these, by their last STATUS: those in a later epoch, and those that have pruned the commit
     * that this node needs next. */
    struct cr_authors ahead, pruned;
    struct cr_authors same_era;  /* those that share this node's history */
    struct cr_authors recovered; /* those in a later era (docs/spec/recovery.md) */
    struct cr_authors older; /* peers that ran a program without bars when they last connected */
    struct cr_vertex_memory memory;
    size_t core_bytes;
    uint32_t signed_round; /* of the newest vertex that this process has signed */
    bool skips_round;      /* the signer process was ahead of log and guard */
    uint64_t paused_us;    /* last check for room while a peer was waiting */
    bool halted;
    bool twin;   /* another process signs with our key (docs/spec/signing.md 4.7) */
    bool spoken; /* this process has signed something ... */
    bool sent;   /* ... and its first vertex is durable and sent */
    struct cr_peers peers;
    /* As of the last cr_host_update_level. */
    struct cr_degraded_state degraded;
    struct cr_authors unreachable; /* members */
    struct cr_authors mute;        /* other members, or this one, whose vertices have stopped */
    uint64_t progress_us;          /* when a commit was last executed, or none was due */
};

/* Why the start or the beginning of an epoch has failed. */
enum cr_host_problem {
    CR_HOST_MEMORY = 1,      /* out of memory, or of random numbers */
    CR_HOST_OUTSIDE,         /* a callback has failed and knows the reason */
    CR_HOST_LOG_DAMAGED,     /* `sequence` of the record, and `what` is wrong */
    CR_HOST_STATE_AHEAD,     /* `sequence`: the log does not have this commit of the state */
    CR_HOST_STATE_DAMAGED,   /* or it cannot be read */
    CR_HOST_TRUSTED_UNKNOWN, /* the log does not show how the trusted epoch began */
    CR_HOST_UNTRUSTED,       /* the trusted epoch began differently, with `origin` */
};
struct cr_host_failure {
    enum cr_host_problem problem;
    enum cr_err err;
    const char *what;
    uint64_t sequence; /* of the log record */
    struct cr_hash origin;
};

struct cr_host;

/* Returns NULL if `arena` only measures. The configuration and the callbacks are copied; what they
 * point to must outlive the host. */
struct cr_host *cr_host_init(struct cr_arena *arena, const struct cr_host_config *config,
                             const struct cr_host_io *io);
const struct cr_host_view *cr_host_view(const struct cr_host *host);
struct cr_peers *cr_host_peers(struct cr_host *host); /* to share with the network */
/* A reason of the news, or of a peer's score. */
const char *cr_host_reason_text(uint32_t reason);
static inline bool cr_host_is_member(const struct cr_host_view *view)
{
    return view->self != CR_VALIDATORS_MAX && view->committee.stake[view->self] > 0;
}
/* The newest offence of a validator that the chain has recorded; NULL: none. */
const struct cr_entry_offence *cr_host_offence(const struct cr_host *host, uint32_t seat);
/* Whether the epoch of the trusted checkpoint has not begun yet. Until then the history may be a
 * forged one, so the node signs nothing. */
bool cr_host_awaits_trusted(const struct cr_host *host);

/* Waits: executes the log and restores a core from it. The arena needs cr_host_recovery_bytes; it
 * is free afterwards, so several hosts can use the same one after each other. */
size_t cr_host_recovery_bytes(void);
CR_MUST_CHECK enum cr_err cr_host_recover(struct cr_host *host, struct cr_arena *arena,
                                          struct cr_host_failure *failure);
/* The same without a core, for a node that does not start. */
CR_MUST_CHECK enum cr_err cr_host_replay(struct cr_host *host, struct cr_arena *arena,
                                         struct cr_host_failure *failure);
/* Starts the core, which then sends and signs. False: there are no random numbers. */
CR_MUST_CHECK bool cr_host_start(struct cr_host *host);

/* Instead of both: the host has no core, and passes frames and connections of the validators in its
 * state on to `sync`. It takes no other events. */
CR_MUST_CHECK enum cr_err cr_host_start_state_sync(struct cr_host *host, struct cr_state_sync *sync,
                                                   struct cr_host_failure *failure);
/* The same for a repair of the log, which may be too damaged to show the trusted epoch. */
CR_MUST_CHECK enum cr_err cr_host_start_without_core(struct cr_host *host,
                                                     struct cr_host_failure *failure);

/* ---- events ---- */
/* False: there is no room now. Deliver the frame again after io.resume. */
CR_MUST_CHECK bool cr_host_on_frame(struct cr_host *host, uint32_t peer, const uint8_t *bytes,
                                    size_t count);
void cr_host_on_peer(struct cr_host *host, uint32_t peer, bool up);
struct cr_host_verified {
    uint32_t peer, lane, request; /* as they were given to io.verify */
    uint32_t fault;               /* 0, CR_BLAME_PAYLOAD or CR_BLAME_SIGNATURE */
    struct cr_event_vertex vertex;
};
void cr_host_on_verified(struct cr_host *host, const struct cr_host_verified *verified);
/* `count` transactions in a vertex of `author` have invalid clients' signatures. */
void cr_host_on_bad_transactions(struct cr_host *host, uint32_t author, uint32_t count);
void cr_host_on_signed(struct cr_host *host, const struct cr_event_vertex *vertex);
/* Two encoded vertices of one author that conflict. */
struct cr_host_conflict {
    uint32_t author, rounds[2];
    const uint8_t *vertices[2];
    size_t bytes[2];
};
void cr_host_on_conflict(struct cr_host *host, const struct cr_host_conflict *conflict);
/* A vertex of `round` was appended to the log. It need not be durable yet. */
void cr_host_on_logged(struct cr_host *host, uint32_t round,
                       const struct cr_log_position *position);
/* Everything up to this sequence is durable. */
void cr_host_on_stored(struct cr_host *host, uint64_t sequence);
void cr_host_on_drafted(struct cr_host *host, const struct cr_event_vertex *vertex);
void cr_host_on_draft_signed(struct cr_host *host);
bool cr_host_has_draft(const struct cr_host *host); /* that is not signed yet */
void cr_host_on_bars_synced(struct cr_host *host);
void cr_host_on_executed(struct cr_host *host); /* io.head has changed */
void cr_host_on_evidence(struct cr_host *host); /* evidence was executed, of any sender */
void cr_host_on_waiting(struct cr_host *host, uint32_t transactions);
/* Runs timers, resumes peers that waited for room, and begins the next epoch when this one is
 * over. */
CR_MUST_CHECK enum cr_err cr_host_run(struct cr_host *host, struct cr_host_failure *failure);
uint64_t cr_host_deadline_us(const struct cr_host *host); /* when cr_host_run is due again */
/* Renews the degraded level. The caller fills in the readings of its machine; this adds those of
 * the peers and the chain. */
void cr_host_update_level(struct cr_host *host, const struct cr_core_stats *core,
                          enum cr_reading readings[CR_CAUSES]);

#endif
