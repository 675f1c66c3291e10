/* SPDX-License-Identifier: Apache-2.0 */
/* trial.h: validators of the profile `wan` with limited uplinks, their clients, and F liars that
 * attack with large vertices. For large_test.c and bench/payload_search.c. Time is virtual, so
 * the same trial has the same result on every machine. */
#ifndef CR_SIM_TRIAL_H
#define CR_SIM_TRIAL_H

#include "faults/large.h"

enum { CR_TRIAL_PAYLOAD_BYTES = 512 * 1024 };

struct cr_trial {
    uint32_t nodes;
    uint32_t megabits;        /* of the uplink of each correct node */
    uint32_t narrow_megabits; /* of node 0; 0: the same */
    uint32_t delay_ms;        /* between correct nodes; liars are 1 ms from everybody */
    uint32_t crashed;         /* the last so many nodes never start */
    uint32_t without_have;    /* bit mask of the nodes that do not know HAVE */
    uint32_t clients;         /* the first so many nodes have clients ... */
    uint32_t open;            /* ... that keep so many transactions open; 0: see `per_s` */
    uint32_t per_s;           /* transactions of all clients together, without `open` */
    uint32_t ms;              /* of the measurement, and of the attack */
    /* The liars send nothing before and after their attack. No victims: there are no liars. */
    struct cr_large_attack attack;
    bool serves; /* the liars answer requests, also those for their own vertices */
};

/* After the measurement the clients stop, and the trial goes on until their transactions are final.
 * The two longest times include that end. */
struct cr_trial_result {
    uint32_t txs_per_s;
    uint32_t median_ms;  /* until a transaction is final */
    uint32_t longest_ms; /* the same; UINT32_MAX: one was not final after a minute */
    uint32_t pause_ms;   /* the longest time without a commit at a correct node */
};

struct cr_trial_result cr_trial_run(const struct cr_trial *trial);

#endif
