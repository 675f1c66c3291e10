/* SPDX-License-Identifier: Apache-2.0 */
/* core_internal.h: the state of a core, and what its files offer to each other.
 *
 * A step is: the handler of the event; then `settle`, which accepts, decides and commits until
 * nothing changes; then the parts that act on time: sync, signing recovery, proposals, fetching,
 * status. They run after every event, so that none can miss a change. Each says when it must run
 * next; the earliest of these times is the deadline.
 */
#ifndef CR_CORE_INTERNAL_H
#define CR_CORE_INTERNAL_H

#include "consensus/chain.h"
#include "core/core.h"
#include "core/sync/sync.h"

#define CR_NEVER UINT64_MAX

enum {
    CR_STATUS_PUSH_MAX = 16,      /* own vertices sent in answer to one STATUS */
    CR_HELP_MAX = 32,             /* vertices of other authors pushed in one step */
    CR_UNASKED_MAX = CR_GC_DEPTH, /* vertices added to the answer to one FETCH */
    CR_HELPERS = 2,               /* nodes that push the same vertex to the same peer */
    CR_CLOCK_DRIFT_MS = 500,      /* a vertex of round 1 may be so far ahead of our clock ... */
    CR_CLOCK_PATIENCE_US = 2 * 1000 * 1000, /* ... unless nothing was committed for so long */
    CR_ATTEST_KEPT = 256, /* own digests of each kind that statements are compared with */
    CR_EARLY_ROUNDS = 4,  /* of each author, for which a HAVE may come before the vertex */
};

enum cr_proposal {
    CR_PROPOSAL_NONE = 0, /* free to propose */
    CR_PROPOSAL_SEALING,  /* PROPOSE ordered */
    CR_PROPOSAL_STORING,  /* STORE ordered */
};

struct cr_own {
    enum cr_proposal proposal;
    uint32_t proposed;  /* highest round that may be signed already: only higher ones are signed */
    uint32_t inherited; /* highest round that earlier runs of this node can have signed */
    bool twin;          /* another process signs with our key: we do not (protocol 4.7) */
    bool is_drafted;    /* SEALING: our vertex is durable when it is signed */
    bool has_whole_log; /* at START it had the vertex of round `inherited` */
    uint32_t round;     /* of our highest accepted vertex */
    uint32_t pending;   /* id of our vertex that is not durable yet ... */
    uint64_t sequence;  /* ... and of its STORE */
    uint64_t proposed_us; /* when the last one was proposed */
    uint32_t unserved; /* first round proposed since one of ours was committed in time; 0: none */
};

struct cr_pacemaker {
    uint32_t waiting_round;   /* the round that we could propose ... */
    uint64_t since_us;        /* ... since this time, when its parents had a quorum */
    uint64_t quorum_us;       /* how soon after our own vertex a quorum of its round can be here */
    uint64_t timeout_us;      /* for leaders; grows while nothing is committed */
    uint32_t grown_round;     /* the round in which it grew last */
    uint64_t committed_us;    /* when the last commit was made, or the core started */
    uint64_t behind_us;       /* since when our rounds are behind the commits; 0: they are not */
    uint64_t due_us;          /* of our next round, at one round in each round delay */
    uint32_t idle_rounds;     /* they decide how long the next pause is (pacemaker.c) */
    uint32_t announced_round; /* a member has said that it proposes this one */
    bool stalled;
    bool pausing;           /* the next round is put off because there is nothing to order */
    uint8_t hurried_rounds; /* own rounds without an idle delay, for a peer that has started */
    uint8_t prompt_rounds;  /* own rounds that may use the delays which a pause has saved */
    uint64_t wake_us;
};

struct cr_waits {
    struct cr_authors awaited;           /* our next vertex waits for these ... */
    uint64_t since_us;                   /* ... since this time, not yet charged to them */
    uint64_t owed_us[CR_VALIDATORS_MAX]; /* what each was charged, less what was forgiven */
};

struct cr_patience {
    uint64_t until_us; /* of the wait that was granted last */
    uint64_t paid_us;  /* the waits so far have used up the budget until then */
};

struct cr_holders {
    struct cr_authors telling; /* connected peers that send HAVE */
    struct cr_hash *early;     /* [author][CR_EARLY_ROUNDS][peer]: named, but not known here */
    uint64_t tell_us;          /* when our next HAVE is due */
    struct cr_ref refs[CR_FETCH_REFS_MAX]; /* of the HAVE of this step */
};

struct cr_credit {
    uint32_t own_bytes;                     /* the largest of our recent payloads */
    uint32_t from_round[CR_VALIDATORS_MAX]; /* an author has credit when this round is accepted */
    uint32_t detour_round;                  /* the highest round while these bytes were counted */
    uint32_t detour_bytes[CR_VALIDATORS_MAX];
    bool holds_back; /* our last vertex has left out a payload that drifts toward the horizon */
};

struct cr_caution {
    uint64_t busy_us;     /* since when some payload is uncommitted */
    uint32_t until_round; /* our payloads are small below this round */
    uint32_t saved_bytes; /* what our next payload may have meanwhile */
};

/* The payloads that count against one limit. */
struct cr_tally {
    uint64_t bytes[CR_VALIDATORS_MAX]; /* by author */
    uint64_t beyond_shares;
};

/* The payloads that our vertex of a round would have in its history. */
struct cr_load {
    uint32_t round;
    uint32_t stamp;               /* of the new vertices that it contains */
    bool is_light;                /* all payloads here are within the shares of their authors */
    struct cr_tally unspread;     /* no quorum is known to hold them */
    struct cr_tally not_taken_up; /* at most F stake has built on them */
};

struct cr_peer {
    bool up;
    uint8_t detours;        /* so many of its last vertices have come first from others */
    bool fresh;             /* connected since its last STATUS: earlier messages may be lost */
    uint64_t epoch;         /* by its last STATUS */
    uint64_t claimed_index; /* highest commit that it claims, in a status or a header */
    uint64_t oldest;        /* first commit that it can serve */
    uint64_t down_us;       /* when its connection was lost, or the core started */
    uint64_t answered_us;   /* when a STATUS of it was last answered with one of ours */
    uint64_t busy_us;       /* when its connection last had a queue, or a large frame arrived */
    struct {
        uint32_t round, count; /* its STATUS has so often named this round of ours in vain ... */
        uint64_t last_us;      /* ... and when last */
    } ignored;
    bool shows_time;  /* a new vertex of it has come ... */
    int32_t ahead_ms; /* ... whose time was so far ahead of our clock */
    struct cr_peer_health health;
    uint32_t suspected_round; /* of its newest vertex when the suspicion began */
    uint32_t gc_round;        /* the highest in its headers */
    uint32_t closing_copies;  /* taken from it because it is in a later epoch */
};

/* What is passed on to one peer (docs/spec/sync.md 7). */
struct cr_relay {
    struct cr_authors authors; /* their vertices ... */
    uint32_t end_round;        /* ... until this round is the highest accepted one */
};

/* The answer of a peer to our probe. */
struct cr_signing_answer {
    bool valid;             /* it has answered */
    bool recovering;        /* it has lost its own memory: its answer does not count */
    uint32_t round;         /* highest one that it has signed in our epoch */
    uint32_t round_of_ours; /* highest one of our key that it has accepted */
};
struct cr_signing_recovery {
    enum cr_memory memory;      /* SURE: recovery is over */
    bool may_be_copy;           /* the guard may be an old copy, until we sign */
    bool is_copy;               /* it was proven */
    bool was_lost;              /* at the start, or by that proof */
    bool trusts_guard;          /* the chain stood, so this node has not waited for a bound */
    uint32_t bound;             /* no earlier run has signed above it; 0: not known */
    uint32_t guess;             /* KEPT: becomes the bound when a leader above it is committed */
    uint64_t answered_us;       /* KEPT: since when a quorum has answered; 0: none has */
    uint64_t listen_until_us;   /* LOST: the last probe is not sent before */
    struct cr_authors starting; /* peers that have probed us */
    bool twin_asked;            /* the last probe, after the bound was passed */
    uint64_t nonce;
    uint32_t highest_seen;  /* round of a vertex of our key that came from outside */
    uint32_t start_horizon; /* at START: vertices up to here may have been accepted and forgotten */
    struct cr_signing_answer answers[CR_VALIDATORS_MAX];
    uint32_t attempts; /* probes sent to all that had not answered */
    uint64_t retry_us;
    uint64_t wake_us;
};

struct cr_attest_own {
    uint64_t index; /* 0: none */
    struct cr_hash digest;
};

/* The newest statement of an author; with `waits` the first one about an index that this node has
 * not reached. */
struct cr_attest_claim {
    uint64_t index;
    struct cr_hash digest;
    struct cr_hash vertex; /* whose header makes the statement */
    uint32_t round;        /* of the vertex */
    bool waits;
};

struct cr_attest {
    uint64_t head[CR_ATTESTED_COUNT];                            /* highest own index */
    struct cr_attest_own own[CR_ATTESTED_COUNT][CR_ATTEST_KEPT]; /* by index */
    struct cr_attest_claim claims[CR_ATTESTED_COUNT][CR_VALIDATORS_MAX];
    struct cr_authors differing[CR_ATTESTED_COUNT]; /* authors that contradict us now ... */
    struct cr_contradiction differed[CR_ATTESTED_COUNT][CR_VALIDATORS_MAX]; /* ... and how */
    uint64_t differences_total;
    struct cr_authors reported; /* for two statements about one index */
    uint64_t earlier_index;     /* earlier runs may have attested the commits up to here */
};

struct cr_core_bars {
    struct cr_authors authors; /* empty unless `in_force` */
    bool in_force;
    bool are_run; /* the host has sent BARS */
};

struct cr_core {
    struct cr_core_config config;
    const struct cr_committee *committee;
    uint32_t self;
    uint32_t validators_count;
    uint32_t rounds_ahead;

    struct cr_dag dag;
    struct cr_schedule schedule;
    struct cr_score score;
    struct cr_decider decider;
    struct cr_chain chain;

    uint64_t now_us;
    uint64_t wall_ms;
    bool started;
    bool halted;
    bool ended;               /* by CLOSE */
    bool undecided;           /* something was accepted since the decider last ran */
    uint64_t sequence;        /* last STORE */
    uint64_t stored;          /* last STORED */
    uint32_t waiting;         /* transactions at the host */
    uint32_t payload_pending; /* accepted, not committed vertices with transactions */
    uint64_t executed_index;
    struct cr_hash effects_digest;
    uint64_t checkpoint_index;
    struct cr_hash state_root;

    struct cr_own own;
    struct cr_signing_recovery recovery;
    struct cr_pacemaker pacemaker;
    struct cr_waits waits;
    struct cr_sync sync;
    struct cr_sync_requests sync_requests;
    struct cr_sync_peers sync_peers;
    struct cr_sync_claims sync_claims;
    struct cr_sync_confirm sync_confirm;
    struct cr_core_bars bars;
    struct cr_attest attest;
    struct cr_peer peers[CR_VALIDATORS_MAX];
    struct cr_authors suspected; /* the suspicions that count */
    struct cr_relay relays[CR_VALIDATORS_MAX];
    uint64_t sent_us[CR_ROUND_WINDOW];    /* when own vertices were broadcast, by round */
    uint64_t ordered_us[CR_ROUND_WINDOW]; /* when commits were made, by index; 0: no payload */
    struct cr_patience patience;
    struct cr_holders holders;
    struct cr_credit credit;
    struct cr_caution caution;
    uint64_t fetch_us;
    uint64_t fetch_paid_us; /* the turns of requests so far have used up the time until then */
    uint64_t status_us;
    uint32_t helped;  /* vertices of others pushed in this step */
    uint32_t accepts; /* in this step */

    /* What the effects of one step point to. */
    struct cr_effects *effects;
    struct cr_header *header;
    struct cr_ref *fetch_refs;  /* [validators_count][CR_FETCH_REFS_MAX] */
    uint32_t *fetch_counts;     /* [validators_count] */
    struct cr_ref *commit_refs; /* leaders and vertices of the commits of this step */
    uint32_t commit_refs_max, commit_refs_used;
    uint32_t *commit_bodies;
    uint32_t commit_bodies_used;
    struct cr_schedule_state *commit_schedules; /* [window] */
    uint32_t commits;

    uint64_t accepted_total, proposed_total, fetches_total, syncs_total, timeouts_total;
    uint64_t sync_handovers_total, sync_forged_total;
    uint64_t equivocations_total;
    uint64_t stripped_total;
    uint64_t verdicts[CR_VERDICTS_COUNT];
};

/* emit.c: effects that several files emit, and questions that several files ask. */
/* The next effect of this step, with all members 0 but its kind. */
struct cr_effect *cr_core_emit(struct cr_core *core, enum cr_effect_kind kind);
struct cr_effect *cr_core_drop(struct cr_core *core, uint32_t body, enum cr_verdict verdict);
void cr_core_halt(struct cr_core *core, const char *reason);
/* Another process signs with our key, as a vertex of this round proves: sign nothing more. */
void cr_core_twin(struct cr_core *core, uint32_t round);
bool cr_core_quorum(const struct cr_core *core, const struct cr_authors *set);
bool cr_core_is_idle(const struct cr_core *core); /* no transaction waits to be ordered */
/* Catching up with old commits: nothing is proposed meanwhile. */
bool cr_sync_is_behind(const struct cr_core *core);
/* Ancestors up to this round are fetched, but not waited for (docs/spec/sync.md 8.3). */
uint32_t cr_sync_wait_above(const struct cr_core *core);
/* Visits the accepted, uncommitted vertices with transactions, highest rounds first. */
struct cr_pending_walk {
    const struct cr_dag *dag;
    uint32_t round, next, left;
};
struct cr_pending_walk cr_pending_begin(const struct cr_core *core);
struct cr_dag_vertex *cr_pending_next(struct cr_pending_walk *walk); /* NULL: the end */

/* image.c: the size of an image when so many entries of the DAG's pool have been used. */
size_t cr_core_image_bytes_with(const struct cr_core *core, uint32_t entries);

/* arrival.c: how a vertex gets into the DAG. */
void cr_arrival_receive(struct cr_core *core, const struct cr_event *event);
void cr_arrival_restore(struct cr_core *core, const struct cr_event *event); /* from our own log */
/* Our new vertex. It is accepted after a cr_dag_unhold. */
struct cr_dag_vertex *cr_arrival_take_own(struct cr_core *core,
                                          const struct cr_event_vertex *sealed);

/* copies.c: which copies of a slot enter the DAG. */
enum cr_copy_verdict { CR_COPY_REFUSED, CR_COPY_WAITS /* until it is listed */, CR_COPY_TAKEN };
enum cr_copy_verdict cr_copies_judge(const struct cr_core *core, const struct cr_ref *ref,
                                     uint32_t source, bool is_listed);
void cr_copies_note(struct cr_core *core, struct cr_dag_vertex *v, uint32_t source); /* is taken */
void cr_copies_release(struct cr_core *core, struct cr_dag_vertex *v); /* it is listed */
void cr_copies_on_bars(struct cr_core *core, const struct cr_event *event);
void cr_copies_on_listed(struct cr_core *core, const struct cr_event *event);

/* signing_recovery.c: which rounds may our key have signed before this start (protocol 4.8)? */
void cr_signing_recovery_start(struct cr_core *core, const struct cr_event *start);
void cr_signing_recovery_run(struct cr_core *core);
void cr_signing_recovery_on_peer(struct cr_core *core, uint32_t peer); /* it has connected */
void cr_signing_recovery_on_probe(struct cr_core *core, const struct cr_event *event);
void cr_signing_recovery_on_reply(struct cr_core *core, const struct cr_event *event);
/* A vertex of our key, above every round that we know to be signed, came from outside. True: the
 * guard is an old copy, which explains it. */
bool cr_signing_recovery_explains(struct cr_core *core, uint32_t round);
/* Whether a vertex of our key was signed after this start: by another process, then. */
bool cr_signing_recovery_is_later(const struct cr_core *core, const struct cr_header *header);
bool cr_signing_recovery_is_over(const struct cr_core *core); /* we may sign */
void cr_signing_recovery_stats(const struct cr_core *core, struct cr_probe_stats *out);

/* pacemaker.c: when to propose, and what. */
void cr_pacemaker_init(struct cr_core *core);
void cr_pacemaker_run(struct cr_core *core);
void cr_pacemaker_on_commit(struct cr_core *core);
uint64_t cr_pacemaker_wait_us(const struct cr_core *core); /* for leaders, now */

/* waits.c: how long late leaders may delay our vertices (docs/spec/proposing.md 4.3). */
void cr_waits_begin(struct cr_core *core, const struct cr_authors *awaited);
void cr_waits_end(struct cr_core *core); /* does nothing unless a wait has begun */
void cr_waits_forgive(struct cr_core *core, uint32_t round); /* when we propose this round */
/* Leaders that are not waited for. `left_us`: how long the others may be waited for. */
struct cr_authors cr_waits_given_up(const struct cr_core *core, uint64_t *left_us);

/* backlog.c: until when our next proposal waits for our earlier work at most. 0: not. */
uint64_t cr_backlog_wait_us(const struct cr_core *core);
void cr_backlog_on_commit(struct cr_core *core, bool has_payload);

/* parents.c: chooses what our vertex of this round references (docs/spec/proposing.md 4.4). False:
 * there is no quorum of parents without gaps and within the limits for payloads yet. */
bool cr_parents_choose(struct cr_core *core, uint32_t round, struct cr_header *header,
                       uint64_t *parents_ms);
bool cr_parents_have_quorum(struct cr_core *core, uint32_t round); /* the same, only asked */
/* The authors whose vertices of the round before would exceed those limits. */
struct cr_authors cr_parents_too_heavy(struct cr_core *core, uint32_t round);

/* holders.c: who holds which payloads, and the message HAVE. */
/* A payload above `share`, the cr_load_share of its author, is acknowledged at once. */
void cr_holders_on_accept(struct cr_core *core, struct cr_dag_vertex *v, uint64_t share);
void cr_holders_on_have(struct cr_core *core, const struct cr_event *event);
void cr_holders_repeat(struct cr_core *core); /* a HAVE may have been lost */
void cr_holders_run(struct cr_core *core);
bool cr_holders_include(const struct cr_dag_vertex *v, uint32_t peer); /* it has shown that */
/* The members that might request this vertex from us. */
struct cr_authors cr_holders_lacking(const struct cr_core *core, const struct cr_dag_vertex *v);
/* Of the uncommitted payloads of an author: how much a peer is not known to hold. */
uint64_t cr_holders_bytes_lacked(const struct cr_core *core, uint32_t peer, uint32_t author);

/* load.c: how many bytes of other authors our next vertex may build on. No other walk through the
 * DAG may come between the calls for one load. */
void cr_load_begin(struct cr_core *core, uint32_t round, struct cr_load *load);
/* Adds a vertex, and all of its history that is new to ours, within limits that are `growth` bytes
 * higher than usual. False: that is too heavy, and nothing is added. */
bool cr_load_take(struct cr_core *core, struct cr_load *load, const struct cr_dag_vertex *from,
                  uint64_t growth);
/* By how much the limits may grow to get a quorum of parents for this round. */
uint64_t cr_load_growth(const struct cr_core *core, uint32_t round);
uint32_t cr_load_own_payload_max(const struct cr_core *core);
/* How many bytes of an author we build on although no quorum is known to hold them. */
uint64_t cr_load_share(const struct cr_core *core, uint32_t author);
void cr_load_on_own_vertex(struct cr_core *core, uint32_t payload_bytes);
/* A vertex has not gone directly from its author to a validator: from us, or to us. */
void cr_load_on_detour(struct cr_core *core, uint32_t author, uint32_t payload_bytes);
bool cr_load_all_have_credit(const struct cr_core *core);
/* Forgets that our recent payloads were larger than this. */
void cr_load_reduce_shares(struct cr_core *core, uint32_t own_bytes_max);

/* caution.c: how large our payload of this round may be. Call it once for each proposal. */
uint32_t cr_caution_on_proposal(struct cr_core *core, uint32_t round);
/* An uncommitted vertex with a payload is accepted, and not yet counted as pending. */
void cr_caution_on_payload(struct cr_core *core, const struct cr_dag_vertex *v);

/* patience.c: until when the request for this vertex is put off, by at most `step_us`. 0: not. */
uint64_t cr_patience_wait_us(struct cr_core *core, const struct cr_dag_vertex *v, uint64_t step_us);
void cr_patience_on_vertex(struct cr_core *core, uint32_t author, uint32_t source);

/* fetch.c: requests for missing ancestors, answers to such requests, status. */
void cr_fetch_expect(struct cr_core *core, uint64_t ask_at_us);
uint64_t cr_fetch_first_us(const struct cr_core *core);
void cr_fetch_run(struct cr_core *core);
void cr_fetch_answer(struct cr_core *core, const struct cr_event *event);
/* Sends the author of a new vertex what it was missing when it signed. */
void cr_fetch_help(struct cr_core *core, const struct cr_dag_vertex *v);
/* Passes a new vertex on to the peers that have lately requested one of its author from us. */
void cr_fetch_relay(struct cr_core *core, const struct cr_dag_vertex *v);
void cr_status_run(struct cr_core *core);
void cr_status_send_all(struct cr_core *core);
void cr_status_send(struct cr_core *core, uint32_t peer);
void cr_status_receive(struct cr_core *core, uint32_t peer, const struct cr_status *status);

/* attest.c: compares our own history with what others say about it. */
/* Our own value. */
void cr_attest_own(struct cr_core *core, enum cr_attested kind, uint64_t index,
                   const struct cr_hash *digest);
/* `peer` claims in a range that commit `index` has digest `claimed`; ours is `own`. */
void cr_attest_range(struct cr_core *core, uint32_t peer, uint64_t index, const struct cr_hash *own,
                     const struct cr_hash *claimed);
/* The statements in the signed header of another author. */
void cr_attest_on_commit(struct cr_core *core);
void cr_attest_state(struct cr_core *core, struct cr_header *header); /* for our next vertex */
void cr_attest_check_header(struct cr_core *core, const struct cr_event_vertex *arrival);
/* Our own value of that index; NULL: not kept, or not reached. */
const struct cr_hash *cr_attest_find(const struct cr_core *core, enum cr_attested kind,
                                     uint64_t index);

#endif
