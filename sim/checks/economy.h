/* SPDX-License-Identifier: Apache-2.0 */
/* economy.h: the invariants I1 to I7 of docs/spec/economy.md, in every epoch after protocol 1.
 *
 * The ledger checks what one state shows (ledger/staking/invariants.h). This file adds what takes
 * the history of a run, or the knowledge of who lies. The first correct node that executes a commit
 * is checked; all others must have the same effects digest, so they charge at the same commit.
 *
 *   live quorum    a table changes only to one in which the live validators are a quorum
 *   removal        while all others are live, those that are jailed, tombstoned or expelled lose
 *                  votes or their share in each epoch, down to the smallest tables of four
 *                  (1 1 1 1 and 2 2 2 1), if three other large validators stay
 *   free           no fee and no quota stops a transaction that a correct node has made
 *   charges        the commit that records an offence also jails and charges
 *   counts         the SERVICE entry has the rounds and the `seen` that the commits show
 *   first leaders  every core, also after a restart, has the reputation with which its epoch began
 *   return         within 30 s after the faults, a jailed correct node has sent UNJAIL and is free
 *   silence        no validator counts as silent that had a committed vertex within `replace_ms`
 * The draft is exempt from the first two.
 */
#ifndef CR_SIM_ECONOMY_H
#define CR_SIM_ECONOMY_H

#include "ledger/ledger.h"
#include "plan.h"

struct cr_sim;
struct cr_sim_node;
struct cr_sim_executor;
struct cr_effect;

/* By seat. */
struct cr_sim_epoch {
    uint64_t votes[CR_SIM_NODES_MAX];
    uint64_t reputation[CR_SIM_NODES_MAX]; /* as it began; zeros before the first end of one */
    uint32_t seen[CR_SIM_NODES_MAX];       /* counted here from the commits */
    uint32_t last_seen[CR_SIM_NODES_MAX];  /* the same: the last round with a vertex */
    uint64_t unheard_ms[CR_SIM_NODES_MAX]; /* at its end: agreed time since the last vertex */
    uint64_t replace_ms;                   /* the setting */
    uint32_t closing_round;                /* the leader round of its closing commit */
    uint32_t holders;                      /* bit mask: had money or claims as it began */
};

struct cr_sim_economy {
    struct cr_sim_epoch *epochs; /* by number */
    uint32_t epochs_max;
    /* The last round with a committed vertex, by seat and round modulo the window. */
    uint32_t committed[CR_SIM_NODES_MAX][CR_ROUND_WINDOW];
    uint64_t running;   /* the newest epoch that a correct node has reached ... */
    uint32_t protocol;  /* ... and its protocol */
    uint64_t txs_count; /* at the last check */
    uint64_t first_punishable;
    uint64_t heard_ms[CR_SIM_NODES_MAX]; /* the time of the last commit with a vertex of the seat */
    /* Bit masks of seats. */
    uint32_t tombstoned, jailed; /* at the last check */
    uint32_t pardoned;           /* since the last check */
    uint32_t staying_in_jail;    /* since the end of the faults */
    struct cr_economy_totals {
        uint64_t epochs, absences, slashes, returns, operations, joins;
        uint64_t upgrades, outlasted; /* runs that changed the protocol; that had absent nodes */
    } totals;
};

/* Call these when the first correct node orders a commit, has a result in it, and has executed
 * it. */
void cr_sim_economy_on_commit(struct cr_sim *sim, const struct cr_commit *commit);
void cr_sim_economy_on_result(struct cr_sim *sim, const struct cr_ledger_tx_result *result);
void cr_sim_economy_check(const struct cr_sim_executor *executor);
/* Fails the run if a fee or a quota has stopped a transaction of the node of this seat. */
void cr_sim_economy_check_free(const struct cr_sim_executor *executor, uint32_t seat,
                               enum cr_result result);
/* Fails the run unless the new core of a node has the reputation with which its epoch began. */
void cr_sim_economy_check_core(const struct cr_sim_node *node);
/* The correct validators that have been in jail ever since the first call: a bit mask. */
uint32_t cr_sim_economy_staying_in_jail(struct cr_sim *sim, bool is_first);

#endif
