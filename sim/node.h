/* SPDX-License-Identifier: Apache-2.0 */
/* node.h: one simulated node: the product's own host (host/host.h) and core. Only the callbacks of
 * the host are simulated: disk, clocks, workers, executor and network (node_io.c).
 *
 * check.h checks at every send that the own vertex and all vertices it references are durable at
 * this node, and that the guard is at most one round behind.
 */
#ifndef CR_SIM_NODE_H
#define CR_SIM_NODE_H

#include "checks/accuse.h"
#include "checks/certs.h"
#include "checks/ranges.h"
#include "executor.h"
#include "host/host.h"
#include "network.h"
#include "plan.h"
#include "served.h"

struct cr_sim;

/* Larger commit records are left out of answers to SYNC. The limit is small, so that runs reach
 * it. */
enum { CR_SIM_RECORD_BYTES_MAX = 16 * 1024 };

/* A vertex at the verifier. Results come in the order of submission. */
struct cr_sim_job {
    uint64_t since_us, due_us;
    uint32_t peer, lane, request; /* as in struct cr_host_verified */
    uint32_t fault;
    uint32_t body;
};
struct cr_sim_jobs {
    struct cr_sim_job *items;
    uint32_t first, count, count_max;
    uint64_t woken_us; /* time of the last VERIFIED that was scheduled */
};

/* Frames of one peer that wait, because the host refused the first of them for lack of room. */
struct cr_sim_held {
    struct cr_frame **frames;
    uint32_t count, count_max;
};

/* The clocks of a node. Each runs at a constant rate since its rate was changed last. */
struct cr_sim_node_clock {
    uint64_t since_us;     /* virtual time of the last change of rate_ppm, and ... */
    uint64_t local_us;     /* ... the monotonic clock at that time */
    int64_t rate_ppm;      /* of the monotonic clock: difference to virtual time */
    uint64_t wall_from_us; /* virtual time of the last change of wall_rate */
    int64_t wall_rate;     /* speed of the wall clock; 1: correct */
};

/* Faults of the plan that affect a node now. */
struct cr_sim_node_faults {
    uint64_t sync_extra_us;
    bool sync_fails, disk_full;
    uint64_t repaired_us; /* when the disk works again */
};

/* How a process ends that must end, but is still in the middle of a step. */
enum cr_pending_crash { CR_CRASH_NONE = 0, CR_CRASH_KILLED, CR_CRASH_POWER };

/* Effects of the running core. Its own counters must have the same values. */
struct cr_sim_node_orders {
    uint64_t proposals, fetches, syncs;
};

struct cr_sim_node_counters {
    uint64_t steps, frames_sent, restarts, requeued, ranges_served, vertices_decoded,
        bad_signatures;
};

struct cr_sim_node {
    struct cr_sim *sim;
    uint32_t self;  /* the validator */
    uint32_t place; /* index in sim->nodes; twins come after all validators (twins.h) */
    uint32_t entry; /* of a twin: the place in the plan that makes it */
    bool alive;
    bool paused;
    uint32_t incarnation; /* of the process; 0: never started */
    int64_t wall_skew_ms; /* constant error; wall_offset_ms adds active jumps */
    int64_t wall_offset_ms;
    int64_t drift_ppm; /* of the monotonic clock, always */
    struct cr_sim_node_clock clock;
    struct cr_sim_node_faults faults;
    enum cr_pending_crash pending_crash; /* no other happening at this node comes before it */
    uint64_t down_until_us;              /* then it starts again */
    uint32_t operations_left;            /* disk operations until it crashes; 0: no such fault */
    bool operations_end_power;           /* then the power fails, else the process is killed */

    struct cr_host *host;
    const struct cr_host_view *view; /* of the host */
    void *host_memory;
    size_t host_bytes;
    void *core_memory;
    size_t core_bytes;
    struct cr_sim_bar_memory {
        void *start;
        size_t bytes;
    } bar_memory[CR_HOST_BARS_MAX];
    bool has_no_bars;                        /* it runs an older program */
    struct cr_genesis_validator *validators; /* by seat; written by the host */
    struct cr_core_config config;            /* of the running core */
    struct cr_committee committee_before;    /* of the epoch before */
    struct cr_prng random;                   /* of this process */
    uint64_t tick_at_us;                     /* virtual time of the newest TICK; UINT64_MAX: none */
    uint32_t tick_number;                    /* of that TICK: older ones are stale */
    uint64_t commit_index;                   /* last commit of this process, or of its log */
    uint64_t committed_us;                   /* when it was made, in scenario `pauses` */
    uint64_t stored_last;                    /* newest STORE */
    uint64_t stored_durable;                 /* newest STORE that is durable */
    struct cr_core_stats stats;              /* after the last step */

    struct cr_sim_body **bodies; /* by handle; NULL: free */
    uint32_t *handles_free;
    uint32_t bodies_count, bodies_max, handles_free_count, handles_free_max;
    struct cr_frame *frame;     /* that the host is handling */
    struct cr_arrival *decoded; /* the last decoded vertex */
    struct cr_sim_jobs jobs;
    bool waited; /* the last verified vertex did not reach the core at once */
    struct cr_sim_held held[CR_SIM_NODES_MAX];
    uint32_t resumed; /* peers whose held frames the host can take now */

    struct {
        struct cr_guard_record last, at_start; /* what it has signed; over all lives */
        uint32_t requests;
    } signer; /* a process beside the node */
    struct cr_sim_disk disk;
    struct cr_sim_executor executor;
    bool executing; /* an EXECUTE is scheduled */
    uint64_t executed_index;
    uint64_t proposals_total;
    uint64_t level_us; /* virtual time at which its degraded level was renewed */

    struct cr_sim_waiting {
        uint32_t number;
        uint64_t arrived_us; /* by the clock of the node */
    } * mempool;             /* oldest first */
    uint32_t mempool_count, mempool_max;

    struct cr_sim_blame restored; /* equivocations in the log at the start */
    uint32_t restored_round;
    uint32_t accused; /* bit mask: whom this process has evidence against */
    struct cr_sim_accused offenders[CR_SIM_NODES_MAX];
    uint64_t signalled; /* until which commit the signal of this process holds (programs.h) */
    bool forked;        /* on another branch than struct cr_check records */
    bool halted;
    bool is_old_unprovably; /* its data went back in time, and peers may not know; over all lives */
    bool has_trusted_guard; /* since then it has signed on because the chain stood */
    bool peers_up[CR_SIM_NODES_MAX];
    struct cr_sim_node_orders orders;
    struct cr_sim_node_counters counters;
    struct cr_sim_votes votes;
    struct cr_served served[CR_SIM_NODES_MAX];
    struct cr_sim_ranges ranges;
};

/* ---- node_signer.c ---- */
bool cr_sim_has_signer(const struct cr_sim_node *node);
struct cr_sim_body *cr_sim_signer_draft_of(struct cr_sim_node *node, struct cr_sim_body *vertex);
void cr_sim_node_on_signed(struct cr_sim_node *node, uint32_t request);
void cr_sim_node_add_signer_io(struct cr_host_io *io);

/* ---- boot.c ---- */
void cr_sim_node_init(struct cr_sim_node *node, struct cr_sim *sim, uint32_t self);
/* Starts a process from what is on the disk, and connects to all nodes. */
void cr_sim_node_start(struct cr_sim_node *node);
/* Ends the process. `power_lost`: the disk loses some of what was not durable. Otherwise only the
 * memory of the process is lost. */
void cr_sim_node_crash(struct cr_sim_node *node, bool power_lost);
/* Ends the process after the current happening. It starts again at `until_us`, or when the faults
 * end if that is earlier. */
void cr_sim_node_crash_soon(struct cr_sim_node *node, enum cr_pending_crash pending,
                            uint64_t until_us);

/* ---- node.c: events of this node, which must be running and not paused ---- */
void cr_sim_node_on_frame(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame);
void cr_sim_node_on_sealed(struct cr_sim_node *node,
                           struct cr_sim_body *body); /* takes over the reference */
void cr_sim_node_on_synced(struct cr_sim_node *node);
void cr_sim_node_on_execute(struct cr_sim_node *node);
void cr_sim_node_on_peer(struct cr_sim_node *node, uint32_t peer, bool up);
void cr_sim_node_submit(struct cr_sim_node *node, uint32_t tx);
void cr_sim_node_forget_held(struct cr_sim_node *node, uint32_t peer);
/* Call it after each of them: performs what is due and sets the timer. */
void cr_sim_node_run(struct cr_sim_node *node);
/* Changes the rates of the clocks; see struct cr_sim_node_clock. */
void cr_sim_node_set_clock(struct cr_sim_node *node, int64_t rate_ppm, int64_t wall_rate);
uint64_t cr_sim_node_local_us(const struct cr_sim_node *node);
uint64_t cr_sim_node_wall_ms(const struct cr_sim_node *node);

/* Whether `peer` has a seat in the node's epoch. Others are not allowed to connect. */
static inline bool cr_sim_node_knows(const struct cr_sim_node *node, uint32_t peer)
{
    return peer < node->view->committee.validators_count;
}
/* Whether the node has stake in its epoch. */
static inline bool cr_sim_node_is_member(const struct cr_sim_node *node)
{
    return cr_host_is_member(node->view);
}

/* ---- node_bars.c ---- */
void cr_sim_node_add_bars(struct cr_sim_node *node, struct cr_host_io *io);
void cr_sim_node_on_bars_synced(struct cr_sim_node *node);

/* ---- node_io.c ---- */
bool cr_sim_node_may_write(struct cr_sim_node *node); /* false: the process ends here */
struct cr_host_io cr_sim_node_io(struct cr_sim_node *node);
void cr_sim_node_send(struct cr_sim_node *node, uint32_t peer, enum cr_stream stream,
                      struct cr_frame *frame);
uint32_t cr_sim_node_handle_take(struct cr_sim_node *node,
                                 struct cr_sim_body *body); /* takes the reference */
void cr_sim_node_handle_give(struct cr_sim_node *node, uint32_t handle);
void cr_sim_node_sync_disk(struct cr_sim_node *node);       /* if no sync is running */
void cr_sim_node_await_sync(struct cr_sim_node *node);      /* schedules the end of a sync */
void cr_sim_node_count_operation(struct cr_sim_node *node); /* a write, a sync, or the end of one */
void cr_sim_node_execute_later(struct cr_sim_node *node);

#endif
