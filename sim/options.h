/* SPDX-License-Identifier: Apache-2.0 */
/* options.h: the command line of creto-sim. */
#ifndef CR_SIM_OPTIONS_H
#define CR_SIM_OPTIONS_H

#include "cluster.h"

enum { CR_SIM_EXIT_USAGE = 2 }; /* as in all our programs; 1: a run has failed */

struct cr_sim_arguments {
    uint64_t seed; /* the first one */
    uint64_t count;
    uint32_t nodes_count;
    uint32_t seconds;  /* of faults */
    uint32_t protocol; /* in which every chain ends; 0: the seed decides */
    const struct cr_scenario *scenario;
    const char *skip;       /* numbers of plan entries to leave out; may be NULL */
    const char *replay;     /* a plan to execute instead of a seed's; may be NULL */
    const char *write_plan; /* where to write the plan instead of executing it; may be NULL */
    const char *record;     /* NODE:FILE, where to write the events of a node; may be NULL */
    const char *shrink;     /* where to write the smallest plan that fails; may be NULL */
    bool crash_points;
    const char *script;  /* of the crash points; NULL: all */
    uint32_t crash_step; /* distance between two crash points */
    bool stop;           /* at the first seed that fails */
    bool twice;          /* run each seed twice and compare */
    bool json, plan;
    bool cover; /* fail when a mark was never reached */
    struct cr_sim_options run;
};

/* Ends the program if the arguments are wrong or leave nothing to run. */
void cr_sim_arguments_read(struct cr_sim_arguments *out, int argc, char **argv);

#endif
