/* SPDX-License-Identifier: Apache-2.0 */
/* report.h: totals and results of runs. */
#ifndef CR_SIM_REPORT_H
#define CR_SIM_REPORT_H

#include <stdio.h>

#include "faults/strategies.h"
#include "options.h"

struct cr_totals {
    uint64_t held, failed, steps, frames, rounds, commits, txs, restarts;
    uint64_t vertices, refused, requeued, evidence, offences, perjuries, forks, halts, blames;
    uint64_t certs, gaps;
    uint64_t pause_us[2];       /* the longest of scenario `pauses`: in lan, in wan */
    struct cr_core_stats cores; /* totals of rarely used paths */
    struct cr_economy_totals economy;
    uint64_t counter_runs, counter_successes, counter_refusals;
    uint64_t contracts, actions, over_fuel;
    struct {
        uint64_t runs;
        struct cr_gain_result most;
    } gains[CR_STRATEGIES];
    double virtual_s;
};

void cr_totals_add(struct cr_totals *totals, const struct cr_sim *sim, bool held);
void cr_totals_print(const struct cr_totals *totals, double cpu_s, FILE *out);
/* One run as one line of JSON. */
void cr_run_print_json(const struct cr_sim *sim, bool held, double cpu_s);
/* Prints the command that repeats this run. */
void cr_replay_line_print(const struct cr_sim_arguments *arguments, uint64_t seed, FILE *out);

#endif
