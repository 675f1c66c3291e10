/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.h: the simulated cluster: n nodes, one virtual clock, one seed.
 *
 * A run has two parts. While the faults of the plan last, only safety is required. Then all faults
 * end, and liveness is required too: within CR_SIM_HEAL_US of virtual time every transaction must
 * be final, and the nodes must be at most a few commits apart.
 */
#ifndef CR_SIM_CLUSTER_H
#define CR_SIM_CLUSTER_H

#include "callers.h"
#include "checks/accuse.h"
#include "checks/certs.h"
#include "checks/check.h"
#include "checks/copies.h"
#include "checks/economy.h"
#include "checks/gain.h"
#include "checks/liveness.h"
#include "clients.h"
#include "counter.h"
#include "faults/adversary.h"
#include "faults/byz.h"
#include "faults/twins.h"
#include "heap.h"
#include "network.h"
#include "node.h"
#include "plan.h"
#include "trace.h"

#define CR_SIM_EPOCH_MS        UINT64_C(1790000000000) /* Unix time at virtual 0 */
#define CR_SIM_HEAL_US         UINT64_C(30000000)
#define CR_SIM_CALM_US         UINT64_C(1000000)
#define CR_SIM_CERTS_US        UINT64_C(60000000) /* from the last fault to all certificates */
#define CR_SIM_CHECK_EVERY     255                /* default of check_every */
#define CR_SIM_TRAP_DOWN_US    UINT64_C(200000)   /* how long a node is down after crash-at */
#define CR_SIM_FRAMES_STEADY   UINT64_C(3)        /* for each round and link, without faults */
#define CR_SIM_FRAMES_FAULTY   UINT64_C(40)       /* the same with faults */
#define CR_SIM_VERTICES_FAULTY UINT64_C(6)        /* received for each vertex and node */

/* What is checked and printed. Nothing here changes what happens in a run. */
struct cr_sim_options {
    uint32_t check_every; /* steps between two walks through a core; 0: after every step */
    uint32_t shuffles;    /* random orders in which the DAG is decided again; 0: none */
    bool trace;
    uint64_t trace_from_us;
    /* Kinds of faults (1 << kind) that must not overlap: tests/mutants/README.md. */
    cr_u128 canary;
};

struct cr_sim {
    const struct cr_sim_options *options;
    const struct cr_sim_hooks *hooks; /* of a test (testing.h); NULL: the plan decides all */
    uint64_t seed;                    /* from the plan, like nodes_count */
    uint32_t nodes_count;
    struct cr_plan plan;
    bool active[CR_PLAN_ENTRIES_MAX];      /* by place in the plan */
    uint32_t backups[CR_PLAN_ENTRIES_MAX]; /* by place: length of the log in the copy */
    uint32_t backup_wipes[CR_PLAN_ENTRIES_MAX];
    struct cr_guard_record backup_guards[CR_PLAN_ENTRIES_MAX];
    uint32_t traps_total; /* deaths by crash-at */
    bool crashes_pending; /* some process must end before the next happening */

    uint64_t now_us;
    uint64_t happenings_total;
    uint64_t
        trusting_us; /* since when no heartbeat is lost on purpose (heartbeats.h); 0: not yet */
    struct cr_heap heap;
    struct cr_network network;
    struct cr_genesis *genesis;
    struct cr_committee committee;
    uint32_t liars;               /* bit mask (byz.h) */
    uint32_t absent;              /* bit mask of the nodes that are down for long (absences.h) */
    uint32_t without_have;        /* bit mask of the nodes that neither send nor get HAVE */
    uint64_t vertex_memory_bytes; /* of each node; 0: the seed decides */
    uint64_t chosen_in; /* the last epoch in which the decider chose the protocol (programs.h) */
    struct cr_adversary adversary;
    struct cr_sim_clients clients;
    struct cr_sim_counter counter;
    struct cr_sim_callers callers;
    struct cr_accusations accusations;
    struct cr_check check;
    struct cr_certs certs;
    struct cr_copies_check copies;
    struct cr_calm calm;
    struct cr_sim_economy economy;
    struct cr_gain gain;
    struct cr_sim_trace trace;
    struct cr_arrival arrivals[CR_ARRIVALS];
    uint8_t routes[CR_SIM_NODES_MAX][CR_SIM_NODES_MAX]; /* node, peer: twins.h */
    uint32_t hosts_count;
    struct cr_sim_node nodes[CR_SIM_NODES_MAX + CR_SIM_TWINS_MAX];
};

/* The id of a node's validator, which is also the account of its owner. */
static inline struct cr_hash cr_sim_validator_id(const struct cr_sim *sim, uint32_t node)
{
    return cr_public_key_account(&sim->genesis->validators[node].consensus_key);
}

/* Sets up the cluster according to the plan. No time passes. */
void cr_cluster_init(struct cr_sim *sim, const struct cr_sim_options *options,
                     const struct cr_plan *plan);
/* Runs the plan to its end. Does not return if a check fails (cr_run_fail). */
void cr_cluster_run(struct cr_sim *sim);
/* Only what happens before this virtual time. */
void cr_cluster_run_until(struct cr_sim *sim, uint64_t until_us);
/* Prints what is missing for liveness, and where each node is. */
void cr_cluster_report_stuck(struct cr_sim *sim);

#endif
