/* SPDX-License-Identifier: Apache-2.0 */
/* options.c: from words to numbers. */
#include "options.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crash.h"
#include "wire/features.h"

static void print_help(void)
{
    printf("usage: creto-sim [options]\n\n"
           "Runs a whole cluster on virtual time, with faults drawn from a seed, and checks that\n"
           "nothing that must hold is broken. See docs/internals/simulator.md.\n\n"
           "  --seed S           the first seed (1)\n"
           "  --count N          that many seeds in a row (1)\n"
           "  --stop             end at the first one that fails\n"
           "  --twice            run each one twice: another trace fails (each 100th is anyway)\n"
           "  --nodes N          nodes in the cluster, %d to %d (4)\n"
           "  --seconds S        virtual seconds of faults (10)\n"
           "  --protocol N       every chain has protocol N; in scenario programs it changes to N\n"
           "                     (by the seed: mostly %d, else an older one or a change)\n"
           "  --scenario NAME    which faults:\n",
           CR_SIM_NODES_MIN, CR_SIM_NODES_MAX, CR_PROTOCOL_NEWEST);
    cr_scenarios_print();
    printf(
        "  --plan-random      the plan comes from the seed (the default)\n"
        "  --replay FILE      execute the plan in this file\n"
        "  --write-plan FILE  write the plan, execute nothing\n"
        "  --shrink [FILE]    when a run fails: the smallest plan that fails in the same way\n"
        "                     (repro.plan)\n"
        "  --record NODE:FILE write the events of a node for creto replay\n"
        "  --plan             print what will go wrong\n"
        "  --skip I,J         leave these entries of the plan out\n"
        "  --trace            one line for every event of a node\n"
        "  --from S           trace only from this virtual second on\n"
        "  --check-every N    walk through all invariants of a core every N steps (256)\n"
        "  --canary A,B       fail on purpose when faults of these kinds overlap\n"
        "  --crash-points [NAME]  a short script again and again, one node dying at each of its\n"
        "                     disk operations in turn; without a name all of them:\n");
    cr_crash_points_print();
    printf("  --crash-step N     at each N-th operation only (1)\n"
           "  --cover            print how often every mark was reached; fail if one never was\n"
           "  --shuffles N       decide the DAG again in N random orders, and each log in its own\n"
           "  --json             one line for each seed\n\n"
           "Exit code 0: every run held; 1: one has failed, or a mark was never reached;\n"
           "2: there was nothing to run, the line says why.\n");
}

enum option_key {
    KEY_SEED = 256,
    KEY_COUNT,
    KEY_STOP,
    KEY_TWICE,
    KEY_NODES,
    KEY_SECONDS,
    KEY_SCENARIO,
    KEY_PROTOCOL,
    KEY_PLAN_RANDOM,
    KEY_REPLAY,
    KEY_WRITE_PLAN,
    KEY_SHRINK,
    KEY_RECORD,
    KEY_PLAN,
    KEY_SKIP,
    KEY_TRACE,
    KEY_FROM,
    KEY_CHECK_EVERY,
    KEY_CANARY,
    KEY_COVER,
    KEY_SHUFFLES,
    KEY_CRASH_POINTS,
    KEY_CRASH_STEP,
    KEY_JSON,
    KEY_HELP,
};

static const struct option rows[] = {
    {"seed", required_argument, NULL, KEY_SEED},
    {"count", required_argument, NULL, KEY_COUNT},
    {"stop", no_argument, NULL, KEY_STOP},
    {"twice", no_argument, NULL, KEY_TWICE},
    {"nodes", required_argument, NULL, KEY_NODES},
    {"seconds", required_argument, NULL, KEY_SECONDS},
    {"scenario", required_argument, NULL, KEY_SCENARIO},
    {"protocol", required_argument, NULL, KEY_PROTOCOL},
    {"plan-random", no_argument, NULL, KEY_PLAN_RANDOM},
    {"replay", required_argument, NULL, KEY_REPLAY},
    {"write-plan", required_argument, NULL, KEY_WRITE_PLAN},
    {"shrink", optional_argument, NULL, KEY_SHRINK},
    {"record", required_argument, NULL, KEY_RECORD},
    {"plan", no_argument, NULL, KEY_PLAN},
    {"skip", required_argument, NULL, KEY_SKIP},
    {"trace", no_argument, NULL, KEY_TRACE},
    {"from", required_argument, NULL, KEY_FROM},
    {"check-every", required_argument, NULL, KEY_CHECK_EVERY},
    {"canary", required_argument, NULL, KEY_CANARY},
    {"crash-points", optional_argument, NULL, KEY_CRASH_POINTS},
    {"crash-step", required_argument, NULL, KEY_CRASH_STEP},
    {"shuffles", required_argument, NULL, KEY_SHUFFLES},
    {"cover", no_argument, NULL, KEY_COVER},
    {"json", no_argument, NULL, KEY_JSON},
    {"help", no_argument, NULL, KEY_HELP},
    {NULL, 0, NULL, 0},
};

static uint64_t number_of(const char *what, uint64_t least, uint64_t most)
{
    char *end;
    const uint64_t value = strtoull(optarg, &end, 0);
    const bool plain = *optarg >= '0' && *optarg <= '9' && !*end;
    if (plain && value >= least && value <= most) return value;
    fprintf(stderr, "creto-sim: --%s must be a number from %" PRIu64 " to %" PRIu64 ", not '%s'\n",
            what, least, most, optarg);
    exit(CR_SIM_EXIT_USAGE);
}

/* "14.25" */
static uint64_t us_of_seconds(const char *what)
{
    char *end;
    const double seconds = strtod(optarg, &end);
    const bool plain = *optarg >= '0' && *optarg <= '9' && !*end;
    if (plain && seconds <= CR_SIM_SECONDS_MAX) return (uint64_t)(seconds * 1e6);
    fprintf(stderr, "creto-sim: --%s must be seconds from 0 to %d, not '%s'\n", what,
            CR_SIM_SECONDS_MAX, optarg);
    exit(CR_SIM_EXIT_USAGE);
}

static const struct cr_scenario *scenario_of(const char *name)
{
    const struct cr_scenario *scenario = cr_scenario_find(name);
    if (scenario) return scenario;
    fprintf(stderr, "creto-sim: no scenario '%s': --help lists them\n", name);
    exit(CR_SIM_EXIT_USAGE);
}

/* "partition,crash" */
static cr_u128 faults_of(const char *list)
{
    cr_u128 faults = 0;
    for (;;) {
        const size_t bytes = strcspn(list, ",");
        const enum cr_fault fault = cr_fault_find(list, bytes);
        if (fault == CR_FAULT_NONE) {
            fprintf(stderr, "creto-sim: no fault '%.*s': --plan shows their names\n", (int)bytes,
                    list);
            exit(CR_SIM_EXIT_USAGE);
        }
        faults |= (cr_u128)1 << fault;
        if (list[bytes] == 0) return faults;
        list += bytes + 1;
    }
}

/* The value of an option whose value may be left out: the next word, if it is none of an option. */
static const char *optional_value(int argc, char **argv, const char *otherwise)
{
    if (optarg) return optarg;
    if (optind < argc && argv[optind][0] != '-') return argv[optind++];
    return otherwise;
}

/* What a plan says itself. */
static bool is_of_the_plan(int key)
{
    return key == KEY_SEED || key == KEY_COUNT || key == KEY_NODES || key == KEY_SECONDS ||
           key == KEY_SCENARIO || key == KEY_PROTOCOL;
}

static void read_option(struct cr_sim_arguments *out, int key, int argc, char **argv)
{
    switch (key) {
    case KEY_SEED: out->seed = number_of("seed", 0, UINT64_MAX); return;
    case KEY_COUNT: out->count = number_of("count", 1, UINT32_MAX); return;
    case KEY_STOP: out->stop = true; return;
    case KEY_TWICE: out->twice = true; return;
    case KEY_NODES:
        out->nodes_count = (uint32_t)number_of("nodes", CR_SIM_NODES_MIN, CR_SIM_NODES_MAX);
        return;
    case KEY_SECONDS: out->seconds = (uint32_t)number_of("seconds", 1, CR_SIM_SECONDS_MAX); return;
    case KEY_SCENARIO: out->scenario = scenario_of(optarg); return;
    case KEY_PROTOCOL: out->protocol = (uint32_t)number_of("protocol", 1, UINT32_MAX); return;
    case KEY_PLAN_RANDOM: return; /* what happens anyway */
    case KEY_REPLAY: out->replay = optarg; return;
    case KEY_WRITE_PLAN: out->write_plan = optarg; return;
    case KEY_SHRINK: out->shrink = optional_value(argc, argv, "repro.plan"); return;
    case KEY_RECORD: out->record = optarg; return;
    case KEY_PLAN: out->plan = true; return;
    case KEY_SKIP: out->skip = optarg; return;
    case KEY_TRACE: out->run.trace = true; return;
    case KEY_FROM: out->run.trace_from_us = us_of_seconds("from"); return;
    case KEY_CHECK_EVERY:
        out->run.check_every = (uint32_t)number_of("check-every", 1, UINT32_MAX) - 1;
        return;
    case KEY_CANARY: out->run.canary = faults_of(optarg); return;
    case KEY_CRASH_POINTS:
        out->crash_points = true;
        out->script = optional_value(argc, argv, NULL);
        if (out->script == NULL || cr_crash_points_knows(out->script)) return;
        fprintf(stderr, "creto-sim: no script '%s': --help lists them\n", out->script);
        exit(CR_SIM_EXIT_USAGE);
    case KEY_CRASH_STEP: out->crash_step = (uint32_t)number_of("crash-step", 1, 1000); return;
    case KEY_SHUFFLES: out->run.shuffles = (uint32_t)number_of("shuffles", 1, 100000); return;
    case KEY_COVER: out->cover = true; return;
    case KEY_JSON: out->json = true; return;
    case KEY_HELP: print_help(); exit(EXIT_SUCCESS);
    default: exit(CR_SIM_EXIT_USAGE); /* getopt has said why */
    }
}

void cr_sim_arguments_read(struct cr_sim_arguments *out, int argc, char **argv)
{
    *out = (struct cr_sim_arguments){.seed = 1,
                                     .count = 1,
                                     .nodes_count = 4,
                                     .seconds = 10,
                                     .crash_step = 1,
                                     .scenario = scenario_of("swarm"),
                                     .run = {.check_every = CR_SIM_CHECK_EVERY}};
    int key;
    bool chosen = false;
    while ((key = getopt_long(argc, argv, "", rows, NULL)) != -1) {
        chosen = chosen || is_of_the_plan(key);
        read_option(out, key, argc, argv);
    }
    if (chosen && out->replay) {
        fprintf(
            stderr,
            "creto-sim: seed, count, nodes, protocol, seconds and scenario stand in the plan\n");
        exit(CR_SIM_EXIT_USAGE);
    }
    if (!cr_scenario_allows_protocol(out->scenario, out->protocol)) {
        fprintf(stderr, "creto-sim: scenario %s cannot run with --protocol %" PRIu32 "\n",
                out->scenario->name, out->protocol);
        exit(CR_SIM_EXIT_USAGE);
    }
    if (optind < argc) {
        fprintf(stderr, "creto-sim: what is '%s'?\n", argv[optind]);
        exit(CR_SIM_EXIT_USAGE);
    }
    if (out->seed > UINT64_MAX - out->count) {
        fprintf(stderr, "creto-sim: there are not so many seeds\n");
        exit(CR_SIM_EXIT_USAGE);
    }
}
