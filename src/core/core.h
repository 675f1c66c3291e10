/* SPDX-License-Identifier: Apache-2.0 */
/* core.h: one replica as a pure state machine: an event goes in, effects come out.
 *
 * The core never reads a clock, a socket, a disk or a random source, and allocates nothing after
 * init. The program around it, called the host here, sends events and performs effects: the node,
 * the simulator and the fuzzers all call this same function. The same events in the same order give
 * the same effects, byte for byte. A step cannot fail: a wrong vertex of a peer gets a DROP with a
 * verdict, and a mistake of the host is a bug that CR_ASSERT reports.
 *
 * The duties of the host:
 *   1. Restart: RESTORE_HEAD once, RESTORE_VERTEX for every logged vertex of the window in log
 *      order, then START. On an empty log: START alone. The head may lie behind the log (commits
 *      are then made again, the same), never ahead of it: every vertex of the commits up to the
 *      head and above its horizon is restored, with `committed`. Anything else would be a fork.
 *      Ascending rounds are better than log order: then no liar can leave a committed vertex
 *      without room.
 *   2. Before a vertex from outside becomes an event: decode, cr_core_admit, payload hash, payload
 *      form, signature of the header under the author's key. Only if all are right it becomes
 *      VERTEX.
 *   3. STORE effects are appended to the log in order. When everything up to `sequence` is durable
 *      (first the log, then the guard for own vertices, docs/spec/proposing.md 4.5): STORED.
 *      Several STOREs may share one sync. Only own vertices need a STORED; others may have one.
 *   4. Messages of BROADCAST and SEND may be lost; no other effect may. Effects of one step are
 *      performed in order; none waits for those of another step.
 *   5. After each step the host arms its timer for cr_core_deadline_us and sends TICK then.
 *   6. A body handle belongs to the core from VERTEX, SEALED or RESTORE_VERTEX until its DROP.
 *   7. now_us never falls. wall_ms may jump.
 *   8. SYNC requests a range of commits from a peer. A lane is the number of the request, below
 *      CR_SYNC_LANES; the host forgets what it holds for that lane. It holds an answer of any peer
 *      that was asked, with the same from_commit and skip, when cr_range_check has accepted it,
 *      and sends RANGE with its claim. GIVE: the vertices of that answer become VERTEX events now,
 *      in order and before those of a later GIVE; then follows GIVEN. A refusal is a RANGE without
 *      claim. `forged` reports an answer that contradicts itself or has a wrong signature.
 *   9. EXECUTED never names a commit that this core has not ordered (or restored with its head).
 *  10. START says how much this process knows about what its key has signed: KEPT for the first
 *      core of a process, LOST when the guard was missing or is a copy; later cores get what the
 *      statistics of the one before say (docs/spec/signing.md 4.8).
 *  11. A core lives for one epoch. After a COMMIT that is `closing` it proposes and commits
 *      nothing more, but still serves its peers. The host executes that commit. When no SEALED is
 *      outstanding, CLOSE drops all bodies, and a new core starts for the next epoch as in 1: with
 *      the vertices of that epoch that the log has (after a restart), no head, START, and a PEER
 *      for each connection.
 *  12. Optional: PEER_STATE says what the host knows about a peer and about its connection.
 *      It changes whom the core asks first and waits for, so a wrong one costs only time.
 *  13. Optional: the host runs the bars of docs/spec/copies.md, and says so by BARS before START.
 *      Without them, two equivocators that act together can stop the commits. EVIDENCE of one slot
 *      bars its author: BARS again, and cr_core_first_copy for our list. LISTED passes on each list
 *      that counts, and VERTEX says whether one names it. Other vertices of a barred author are not
 *      worth a FETCH. Of a GIVE that is `confirmed`, only the vertices that the records name become
 *      events, as `listed`; an ADOPT for each record comes before GIVEN.
 *  14. Optional, for a signer that signs each round only once: DRAFTED comes before SEALED. Its
 *      STORE makes the vertex durable without a signature, and only after STORED is it signed. If
 *      a restart finds that draft and not the vertex, START says so, and SEALED follows.
 *  15. Optional: the time of a commit can be as early as `parents_ms` of a PROPOSE that it
 *      contains. A host whose users rely on that time holds back transactions that are much
 *      younger (docs/spec/proposing.md 4.7).
 *  16. Optional: a PEER with `sends_have` says that both ends know the message HAVE. The host then
 *      sends each FETCH effect with `is_have` as a HAVE that does not wait behind our vertices, and
 *      turns the peer's HAVE into an event. Without that, a faulty validator with large payloads
 *      can pause the commits for a long time (docs/spec/payloads.md).
 */
#ifndef CR_CORE_CORE_H
#define CR_CORE_CORE_H

#include "base/arena.h"
#include "consensus/committee.h"
#include "consensus/schedule.h"
#include "consensus/validity.h"
#include "core/range.h"
#include "wire/commit.h"
#include "wire/message.h"
#include "wire/vertex.h"

struct cr_core; /* opaque; lives in the arena */

struct cr_core_config {
    const struct cr_committee *committee; /* borrowed, outlives the core */
    uint32_t self; /* index in the committee; beyond it: an observer that is no member of it */
    uint32_t gc_depth;
    uint32_t round_delay_us; /* least average time between two own vertices */
    uint32_t idle_delay_us;  /* the same with nothing to order and nothing undecided that matters */
    uint32_t round_timeout_us; /* first value of the adaptive wait for leaders */
    uint32_t round_timeout_us_max;
    uint32_t payload_bytes_max;
    uint32_t score_window; /* commits between two judgements of all leaders; 0: CR_SCORE_WINDOW */
    uint32_t round_window; /* 0: CR_ROUND_WINDOW; smaller powers of two stress the rings */
    struct cr_epoch epoch; /* the beginning of this epoch; zeros: the genesis */
    uint32_t epoch_rounds; /* length of an epoch (docs/spec/epochs.md 6.6); 0: no limit */
    uint32_t epoch_ms;
    uint64_t sequence; /* of the last STORE of the core before in this process */
    uint64_t
        waiting_bytes_max;   /* of one author's vertices that wait for ancestors; beyond that only
                                   headers are kept. 0: no limit (core/vertex_memory.h) */
    uint64_t open_bytes_max; /* payloads of ours that no commit contains yet; 0: no limit */
    uint32_t observer;       /* 1: accepts and decides, never proposes */
    bool twin_expected;      /* for tests that equivocate on purpose: reports no TWIN */
    uint64_t table_key;      /* a secret of this process (0 in tests): the key of a hash table, so
                              that an attacker cannot cause collisions; no effect depends on it */
    /* Protocol 2: by seat, 0 to 2^32, as the epoch began. It decides who leads first
     * (docs/spec/commits.md 6.3), so all nodes must have the same. Zeros: all members lead. */
    uint64_t reputation[CR_VALIDATORS_MAX];
    struct cr_silence_rule silence; /* docs/spec/replacement.md; the same on all nodes */
    /* Proposals wait while a commit with transactions is older than this, and not EXECUTED yet
     * (docs/spec/proposing.md 4.2). 0: they never wait for that. */
    uint64_t execution_lag_us;
};

/* ---- events: facts ---- */
enum cr_event_kind {
    CR_EVENT_RESTORE_HEAD = 1, /* head */
    CR_EVENT_RESTORE_VERTEX,   /* vertex, committed */
    CR_EVENT_START,            /* signed_round: the highest this key can have signed
                                  (cr_core_signed_round); memory, nonce: how far that can be
                                  relied on */
    CR_EVENT_TICK,
    CR_EVENT_VERTEX,      /* vertex, peer, listed: verified, from outside */
    CR_EVENT_SEALED,      /* vertex: our proposal with payload and signature */
    CR_EVENT_STORED,      /* sequence */
    CR_EVENT_EXECUTED,    /* executed */
    CR_EVENT_WAITING,     /* waiting: transactions that wait for a vertex of ours */
    CR_EVENT_PEER,        /* peer, up, sends_have */
    CR_EVENT_STATUS,      /* peer, status */
    CR_EVENT_FETCH,       /* peer, refs: a peer asks for vertices */
    CR_EVENT_RANGE,       /* peer, range: an answer to SYNC has arrived */
    CR_EVENT_CLOSE,       /* the last event: the closing commit is executed */
    CR_EVENT_PROBE,       /* peer, probe: from a peer that has started */
    CR_EVENT_PROBE_REPLY, /* peer, probe_reply */
    CR_EVENT_GIVEN, /* range.lane, range.forged: the vertices of the lane have been VERTEX events */
    CR_EVENT_REFUTED,    /* more than F stake has another history than this node (core/certify.h) */
    CR_EVENT_PEER_STATE, /* peer, health: holds until the next one */
    CR_EVENT_BARS,       /* bars: holds until the next one */
    CR_EVENT_LISTED,     /* refs, at most CR_VALIDATORS_MAX: a list that counts names them */
    CR_EVENT_CERTIFIED,  /* certified: signatures on the end of this epoch, verified */
    CR_EVENT_ADOPT,      /* adopted: a record of a range that is confirmed */
    CR_EVENT_DRAFTED,    /* vertex: our proposal with its payload; the host keeps the body */
    CR_EVENT_HAVE,       /* peer, refs: it says that it has accepted these vertices */
};

/* All zeros until the host says otherwise (docs/spec/peers.md). */
struct cr_peer_health {
    bool suspected;
    bool fails_fetches, fails_ranges; /* it is asked only when no other peer can be */
    uint32_t range_timeout_us;        /* 0: the core keeps one timeout for all peers */
    /* Without these the core takes what is late for lost (docs/spec/traffic.md). */
    bool is_arriving; /* a large frame from it */
    bool has_queue;   /* our vertices wait to be sent to it */
    bool is_lossy;    /* its path loses packets, although it has room */
    bool has_backlog; /* a queue that is worth waiting for (docs/spec/proposing.md 4.2) */
};

/* What START knows of what this key has signed (docs/spec/signing.md 4.8). */
enum cr_memory {
    CR_MEMORY_SURE = 0, /* all: this very process has signed it (or nothing can have been signed) */
    CR_MEMORY_KEPT,     /* guard and log look complete, but may be an old copy: ask the peers */
    CR_MEMORY_LOST,     /* the guard is missing, or a copy: the peers say which rounds are free */
};

/* The last commit before a restart. `schedule` is from the COMMIT effect of that commit; the host
 * stores it with the commit and does not interpret it. */
struct cr_core_head {
    uint64_t commit_index;
    struct cr_hash commit_digest;
    uint32_t leader_round;
    uint32_t gc_round;
    uint64_t timestamp_ms;
    struct cr_schedule_state schedule;
};

struct cr_event_vertex {
    const struct cr_header *header; /* borrowed for the step */
    struct cr_hash digest;
    uint32_t body; /* the host's handle; must be unique among live ones */
};

struct cr_event {
    enum cr_event_kind kind;
    uint64_t now_us;  /* monotonic */
    uint64_t wall_ms; /* Unix time: only for the timestamp of own vertices and to hold early ones */
    uint32_t peer;    /* VERTEX, PEER, PEER_STATE, STATUS, FETCH, HAVE, RANGE */
    union {
        const struct cr_core_head *head; /* RESTORE_HEAD; borrowed for the step */
        struct {
            struct cr_event_vertex vertex; /* RESTORE_VERTEX, VERTEX, SEALED */
            bool committed;                /* RESTORE_VERTEX: part of the prefix up to head */
            bool listed; /* VERTEX: a list that counts names it, or a confirmed commit does */
        };
        struct {
            uint32_t signed_round;
            enum cr_memory memory;
            uint64_t nonce;     /* differs from that of every other START */
            uint64_t listen_us; /* not used any more: 0 */
            bool has_draft;     /* of `signed_round`: a SEALED is outstanding */
        };
        uint64_t sequence;
        struct {
            uint64_t index;
            struct cr_hash effects_digest;
            uint64_t checkpoint_index;
            struct cr_hash state_root;
        } executed;
        uint32_t waiting;
        struct {
            bool up;
            bool sends_have; /* duty 16 */
        };
        struct cr_peer_health health;
        struct cr_status status;
        struct {
            const struct cr_ref *refs; /* borrowed */
            uint32_t refs_count;
        };
        struct {
            uint64_t from_commit, to_commit; /* to < from: a refusal, or a part of commit `from` */
            uint32_t lane;
            uint32_t skip, vertices;      /* of commit `from`: not in the answer; in it */
            bool forged;                  /* it contradicts itself; then nothing else counts */
            const struct cr_claim *claim; /* borrowed for the step; NULL: refused */
        } range;
        struct cr_probe probe;
        struct cr_probe_reply probe_reply;
        struct {
            struct cr_authors authors; /* that are barred */
            bool in_force;             /* false while too many members run older programs */
        } bars;
        struct {
            struct cr_authors signers;
            uint64_t index; /* of the closing commit */
            struct cr_hash digest;
        } certified;
        struct {
            uint64_t index;
            struct cr_hash digest;
            const struct cr_ref *leaders; /* borrowed */
            uint32_t leaders_count;
        } adopted;
    };
};

/* ---- effects: orders ---- */
enum cr_effect_kind {
    CR_EFFECT_PROPOSE = 1, /* header: fill payload_*, encode, sign, answer with SEALED. Its
                              payload_bytes is the most that the host may put in: 0 while
                              catching up */
    CR_EFFECT_STORE,       /* body, sequence, own, lost, round, digest: append to the log; if own,
                              also record it in the guard. `lost`: first mark the guard as an old
                              copy. This vertex proves it, and once it is in the log nothing else
                              would show it */
    CR_EFFECT_BROADCAST,   /* body: our vertex, to every peer */
    CR_EFFECT_SEND,        /* peer, body: a vertex that the peer is missing or has requested */
    CR_EFFECT_SEND_STATUS, /* peer, status; the host fills in status.oldest_commit */
    CR_EFFECT_FETCH,       /* peer, refs, is_have */
    CR_EFFECT_SYNC,        /* peer, range: request old commits */
    CR_EFFECT_COMMIT,      /* commit. Some bodies may be DROPped later in the same step */
    CR_EFFECT_DROP,        /* body, verdict: the core does not need it any more. After BARS also
                              `payload_only`: the handle keeps header and signature, for EVIDENCE,
                              until another DROP */
    CR_EFFECT_REQUEUE,     /* body: own vertex fell below the horizon uncommitted; its transactions
                              go back to the mempool. Its DROP follows */
    CR_EFFECT_EVIDENCE,    /* body, body_other: two vertices that conflict (wire/evidence.h) */
    CR_EFFECT_HALT,        /* reason: stop signing, keep serving */
    CR_EFFECT_TWIN, /* round: of a vertex of our key that this node cannot have signed: another
                       process uses the key. Sent once. This core signs nothing more; everything
                       else goes on */
    CR_EFFECT_SEND_PROBE,       /* peer, probe */
    CR_EFFECT_SEND_PROBE_REPLY, /* peer, probe_reply */
    CR_EFFECT_GIVE,   /* range.lane, range.confirmed: deliver the answer that is held there */
    CR_EFFECT_FORGED, /* peer, range.from_commit: its answer to SYNC is proven wrong there */
};

struct cr_effect {
    enum cr_effect_kind kind;
    uint32_t peer;
    uint32_t body;
    union {
        struct {
            const struct cr_header *header; /* PROPOSE; valid until the next step */
            uint64_t parents_ms;            /* the timestamps of a quorum of them reach it */
        };
        struct {
            uint64_t sequence;
            bool own, lost;
            uint32_t round;
            struct cr_hash digest;
        } store;
        struct cr_status status;
        struct {
            const struct cr_ref *refs; /* valid until the next step */
            uint32_t refs_count;
            uint32_t refs_owed; /* a bit for each that the peer has built on */
            bool is_have;       /* no request, but a HAVE (duty 16); it may be lost */
        };
        struct {
            uint64_t from_commit;
            uint32_t commits; /* 0: the uncommitted vertices before from_commit (protocol 8.4) */
            uint32_t lane;
            uint32_t skip;  /* vertices of from_commit that are here already */
            bool confirmed; /* GIVE: a correct validator has made these commits */
        } range;
        struct {
            struct cr_commit record; /* its arrays are valid until the next step */
            struct cr_hash digest;
            const uint32_t *bodies; /* record.vertices_count of them, in linear order */
            const struct cr_schedule_state *schedule; /* after this commit; for cr_core_head */
            bool ends_window;                         /* this step has scored all validators */
        } commit;
        struct {
            enum cr_verdict verdict;
            bool payload_only;
        };
        uint32_t round; /* TWIN */
        struct cr_probe probe;
        struct cr_probe_reply probe_reply;
        uint32_t body_other;
        const char *reason; /* static text */
    };
};

/* Filled by a step. `items` has room for the most effects of one step. */
struct cr_effects {
    uint32_t count;
    uint32_t count_max;
    struct cr_effect *items;
};

/* ---- functions ---- */
/* With a measuring arena it only counts and returns NULL. */
struct cr_core *cr_core_init(struct cr_arena *arena, const struct cr_core_config *config);
void cr_effects_init(struct cr_arena *arena, struct cr_effects *effects,
                     const struct cr_core_config *config);

void cr_core_step(struct cr_core *core, const struct cr_event *event, struct cr_effects *effects);

/* When the next TICK is wanted, on the clock of now_us; UINT64_MAX: never. */
uint64_t cr_core_deadline_us(const struct cr_core *core);

/* For START: the highest round of the running epoch that this key can have signed. `guarded` is the
 * round in the guard, which names a vertex or has the result of an earlier call. `logged` is the
 * round of our highest vertex in the log above its horizon; 0: none. The guard must be written as
 * protocol 4.5 demands. */
uint32_t cr_core_signed_round(uint32_t guarded, bool names_vertex, uint32_t logged,
                              uint32_t gc_round);

/* Whether a vertex from a peer is worth verifying: checks epoch, author, width, quorum, own parent
 * and window, and whether it is here already. Cheap; changes nothing. */
enum cr_verdict cr_core_admit(const struct cr_core *core, uint32_t peer,
                              const struct cr_header *header, const struct cr_hash *digest);

/* The same for a vertex of a range that was requested (duty 8), while those before it are still
 * being verified: what the core cannot take yet it may need by then. */
enum cr_verdict cr_core_admit_requested(const struct cr_core *core, const struct cr_header *header,
                                        const struct cr_hash *digest);

/* For our list (duty 13): the copy of a slot that this core has taken without one. False: none. */
bool cr_core_first_copy(const struct cr_core *core, uint32_t round, uint32_t author,
                        struct cr_hash *out);

/* Whether a vertex of a barred author needs no list, because a correct author builds on it. The
 * next BARS also frees those that wait for a list. */
bool cr_core_is_vouched_for(const struct cr_core *core, const struct cr_ref *ref);

/* For recordings: the state of a core as the bytes of its memory, and loading it into a fresh core
 * with the same configuration. The image grows with the memory in use. False: the sizes differ.
 * Bytes of another build, or of something else, are not recognised. */
size_t cr_core_image_bytes(const struct cr_core *core);
const uint8_t *cr_core_image(const struct cr_core *core); /* valid until the next step */
CR_MUST_CHECK bool cr_core_load(struct cr_core *core, const uint8_t *image, size_t bytes);

/* A hash over the whole state: equal for equal histories (determinism checks). */
uint64_t cr_core_hash(const struct cr_core *core);
/* Walks everything and asserts the invariants of docs/spec/safety.md. Slow: for tests and
 * simulators. */
void cr_core_check(const struct cr_core *core);

/* What a vertex attests about its author's history (docs/spec/decisions.md 5.5). */
enum cr_attested {
    CR_ATTESTED_COMMIT = 0, /* commit_index, commit_digest */
    CR_ATTESTED_EFFECTS,    /* executed_index, effects_digest */
    CR_ATTESTED_ROOT,       /* checkpoint_index, state_root */
};
enum { CR_ATTESTED_COUNT = 3 };

struct cr_contradiction {
    uint64_t index;
    struct cr_hash own, claimed;
    struct cr_ref vertex; /* whose signed header claims it; round 0: a RANGE of the author did */
};

/* Whether this node may sign, after a start (docs/spec/signing.md 4.8). */
struct cr_probe_stats {
    enum cr_memory memory;      /* for the START of the next epoch's core in this process */
    bool open;                  /* waits for answers of peers */
    bool lost;                  /* the guard was lost: answers must say which rounds are free */
    bool hopeless;              /* open, and too many peers have lost their guards or logs */
    bool listening;             /* signs when a leader above `bound` is committed */
    uint32_t bound;             /* this key has signed nothing above this round; 0: not known */
    uint64_t listen_us;         /* not used any more: 0 */
    struct cr_authors answered; /* peers whose answers count */
    bool trusts_guard;          /* the chain stood, so this node signs on by its guard alone */
};

struct cr_core_stats {
    uint64_t epoch;
    bool closed;    /* the epoch is over */
    uint32_t round; /* newest own vertex that is durable */
    uint32_t clock; /* highest round whose previous round has a quorum here */
    uint32_t gc_round;
    uint32_t leader_round; /* of the last commit */
    uint64_t commit_index;
    struct cr_hash commit_digest;
    uint64_t commit_index_quorum; /* highest index that more than F stake claims */
    bool syncing;
    bool pausing; /* nothing is to be ordered, and the next round is put off: no commit is due */
    bool stalled; /* no commit for too long (docs/spec/proposing.md 4.6) */
    bool twin;    /* another process signs with our key, so we do not (docs/spec/signing.md 4.7) */
    bool lagging; /* our vertices come too late to be committed (docs/spec/proposing.md 4.1) */
    struct cr_probe_stats probe;
    uint32_t vertices; /* in the window, accepted */
    uint32_t suspended;
    uint32_t missing;       /* vertices that others reference and that are not here */
    uint64_t waiting_bytes; /* of suspended vertices, in memory */
    uint64_t accepted_total, proposed_total, fetches_total, syncs_total, timeouts_total;
    uint64_t sync_handovers_total;                        /* ranges requested from another peer */
    uint64_t sync_forged_total;                           /* ranges proven wrong */
    uint32_t sync_lanes;                                  /* ranges requested or held now ... */
    struct cr_authors sync_peers;                         /* ... and from which peers */
    uint64_t slots_direct, slots_indirect, slots_skipped; /* decided leader slots */
    uint64_t equivocations_total;
    uint64_t stripped_total;    /* vertices of which only the header was kept, to save memory */
    uint64_t differences_total; /* statements of others that contradict our own values */
    struct cr_authors contradicting[CR_ATTESTED_COUNT]; /* authors whose newest statement does */
    uint64_t verdicts[CR_VERDICTS_COUNT];
    uint64_t round_timeout_us;           /* how long leaders are waited for now */
    struct cr_authors suspended_leaders; /* not allowed to lead now: absent or bad */
    struct cr_authors absent_leaders, bad_leaders;
    uint32_t last_round[CR_VALIDATORS_MAX]; /* highest accepted round of each author */
    struct cr_authors timed;                /* authors whose clock was compared with ours ... */
    int32_t ahead_ms[CR_VALIDATORS_MAX];    /* ... and how far it was ahead */
    uint64_t slots_fast;                    /* of slots_direct: committed by votes alone */
    struct cr_authors barred;               /* while bars are in force (duty 13) */
};
void cr_core_stats(const struct cr_core *core, struct cr_core_stats *out);

/* How the validators serve (docs/spec/commits.md 6.3). Ratios are fractions of 2^32. Totals count
 * what this core has seen, so they begin at 0 with each epoch and each start. */
struct cr_reputation_stats {
    uint32_t validators_count;
    bool scored;     /* this core has scored a window; else all values of the last window are 0 */
    uint64_t median; /* of the scores of the last window, weighted by stake */
    struct cr_authors bad;
    uint64_t bad_stake; /* ratio */
    uint64_t windows_total, bad_changes_total;
    struct cr_reputation_seat {
        uint64_t score, timely, voted; /* ratios, of the last window */
        uint64_t uptime;               /* ratio: rounds of this epoch with a committed vertex */
        uint32_t slots_committed, slots_skipped; /* totals of its leader slots */
    } seats[CR_VALIDATORS_MAX];
};
void cr_core_reputation_stats(const struct cr_core *core, struct cr_reputation_stats *out);

/* The commit since which standbys are asked for READY (docs/spec/replacement.md); 0: none. */
uint64_t cr_core_alarm_index(const struct cr_core *core);

/* How `author` contradicts us now; false when it does not. For the report of a halt. */
bool cr_core_contradiction(const struct cr_core *core, enum cr_attested kind, uint32_t author,
                           struct cr_contradiction *out);

#endif
