/* SPDX-License-Identifier: Apache-2.0 */
/* main.c: runs whole nodes on simulated machines (README.md). */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "holes.h"
#include "operator.h"
#include "setup.h"
#include "stops.h"
#include "sweep.h"
#include "wire/features.h"

enum { EXIT_USAGE = 2, STEPS_MAX = 200 };

struct arguments {
    uint64_t seed, count, steps, protocol;
    bool contracts, damage, holes, stops, trace, twice, stop;
    bool plain, signers, large_state;
    struct cr_setup_choices choices;
};

static _Noreturn void exit_with_usage(FILE *out, int code)
{
    fputs("usage: creto-sim-nodes [OPTION...]\n"
          "  --seed N    the first seed (1)\n"
          "  --count N   so many seeds in a row (1)\n"
          "  --steps N   losses of data in each run, up to 200 (6)\n"
          "  --contracts clients also deploy and call\n"
          "  --protocol N  only this one (mostly the newest)\n"
          "  --signers   some validators have a signer (in a third of the seeds)\n"
          "  --large-state  the state exceeds its memory budget (in a third of the seeds)\n"
          "  --plain     no seed has these two unless they are given\n"
          "  --damage    the sweep of damage, with repairs, backups and recoveries\n"
          "  --holes     holes in a log, which peers must fill\n"
          "  --clean-stops  one of three validators stops, and loses its data\n"
          "  --trace     print the faults and the logs of all nodes\n"
          "  --twice     run each seed twice, and compare the traces\n"
          "  --stop      end at the first seed that fails\n",
          out);
    exit(code);
}

static uint64_t parse_number(const char *text)
{
    char *end;
    const uint64_t number = strtoull(text, &end, 0);
    if (text[0] < '0' || text[0] > '9' || *end != 0) exit_with_usage(stderr, EXIT_USAGE);
    return number;
}

static enum cr_share share_of(const struct arguments *arguments, bool is_given)
{
    if (is_given) return CR_ALL_SEEDS;
    return arguments->plain || arguments->holes || arguments->stops ? CR_NO_SEED : CR_SOME_SEEDS;
}

/* Also checks the options that it is made of. */
static struct cr_setup_choices choices_of(const struct arguments *arguments)
{
    const struct cr_setup_choices choices = {
        .protocol = (uint32_t)arguments->protocol,
        .oldest = arguments->contracts ? CR_PROTOCOL_3 : CR_PROTOCOL_2,
        .signers = share_of(arguments, arguments->signers),
        .ballast = share_of(arguments, arguments->large_state)};
    for (uint32_t known = choices.oldest; arguments->protocol != 0 && known != arguments->protocol;
         known = cr_protocol_after(known))
        if (known == CR_PROTOCOL_NEWEST) exit_with_usage(stderr, EXIT_USAGE);
    if ((arguments->holes || arguments->stops) && (arguments->signers || arguments->large_state))
        exit_with_usage(stderr, EXIT_USAGE);
    return choices;
}

static struct arguments parse_arguments(int argc, char **argv)
{
    static const struct option options[] = {
        {"seed", required_argument, NULL, 's'},  {"count", required_argument, NULL, 'c'},
        {"steps", required_argument, NULL, 'n'}, {"trace", no_argument, NULL, 't'},
        {"twice", no_argument, NULL, '2'},       {"stop", no_argument, NULL, 'x'},
        {"help", no_argument, NULL, 'h'},        {"contracts", no_argument, NULL, 'k'},
        {"damage", no_argument, NULL, 'd'},      {"holes", no_argument, NULL, 'o'},
        {"clean-stops", no_argument, NULL, 'p'}, {"protocol", required_argument, NULL, 'r'},
        {"plain", no_argument, NULL, 'a'},       {"signers", no_argument, NULL, 'g'},
        {"large-state", no_argument, NULL, 'l'}, {0}};
    struct arguments arguments = {.seed = 1, .count = 1, .steps = 6};
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (option) {
        case 's': arguments.seed = parse_number(optarg); break;
        case 'c': arguments.count = parse_number(optarg); break;
        case 'n': arguments.steps = parse_number(optarg); break;
        case 'r': arguments.protocol = parse_number(optarg); break;
        case 'k': arguments.contracts = true; break;
        case 'd': arguments.damage = true; break;
        case 'o': arguments.damage = arguments.holes = true; break;
        case 'p': arguments.damage = arguments.stops = true; break;
        case 'a': arguments.plain = true; break;
        case 'g': arguments.signers = true; break;
        case 'l': arguments.large_state = true; break;
        case 't': arguments.trace = true; break;
        case '2': arguments.twice = true; break;
        case 'x': arguments.stop = true; break;
        case 'h': exit_with_usage(stdout, EXIT_SUCCESS);
        default: exit_with_usage(stderr, EXIT_USAGE);
        }
    }
    arguments.choices = choices_of(&arguments);
    if (optind < argc || arguments.count == 0 || arguments.steps > STEPS_MAX)
        exit_with_usage(stderr, EXIT_USAGE);
    return arguments;
}

/* Shared by all processes. */
static struct {
    struct cr_world end; /* of the last seed */
    struct cr_world_counts totals;
    uint64_t held, failed;
} * results;

static void seed_world(uint64_t seed, uint32_t stream)
{
    cr_world.seed = seed;
    cr_world.prng = cr_prng_stream(seed, stream, 0);
}

static bool wait_for(pid_t child, uint64_t seed)
{
    int status;
    CR_ASSERT(child > 0 && waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        fprintf(stderr, "seed 0x%" PRIx64 ": signal %d\n", seed, WTERMSIG(status));
    return status == 0;
}

static bool run_seed(const struct arguments *arguments, uint64_t seed)
{
    const pid_t child = fork();
    if (child != 0) return wait_for(child, seed);
    seed_world(seed, 0);
    if (!arguments->damage) cr_setup_draw(&arguments->choices);
    if (arguments->holes)
        cr_holes_run();
    else if (arguments->stops)
        cr_stops_run();
    else if (arguments->damage)
        cr_sweep_run();
    else
        cr_operator_run((uint32_t)arguments->steps);
    results->end = cr_world;
    _Exit(EXIT_SUCCESS);
}

static bool repeats_trace(const struct arguments *arguments)
{
    const struct cr_world first = results->end;
    if (run_seed(arguments, first.seed) && cr_hash_equal(&first.trace, &results->end.trace))
        return true;
    fprintf(stderr, "seed 0x%" PRIx64 ": another trace when it runs again\n", first.seed);
    return false;
}

static uint64_t next_seed(const struct arguments *arguments)
{
    return arguments->seed + results->held + results->failed;
}

static bool has_seeds_left(const struct arguments *arguments)
{
    return results->held + results->failed < arguments->count &&
           !(arguments->stop && results->failed > 0);
}

static void count_failure(const struct arguments *arguments)
{
    fprintf(stderr, "  replay: creto-sim-nodes --seed 0x%" PRIx64, next_seed(arguments));
    if (arguments->protocol != 0) fprintf(stderr, " --protocol %" PRIu64, arguments->protocol);
    fprintf(stderr, "%s%s%s", arguments->plain ? " --plain" : "",
            arguments->signers ? " --signers" : "", arguments->large_state ? " --large-state" : "");
    if (arguments->stops)
        fputs(" --clean-stops --trace\n", stderr);
    else if (arguments->damage)
        fprintf(stderr, " --%s --trace\n", arguments->holes ? "holes" : "damage");
    else
        fprintf(stderr, " --steps %" PRIu64 "%s --trace\n", arguments->steps,
                arguments->contracts ? " --contracts" : "");
    results->failed++;
}

#define ADD_COUNT(name)   results->totals.name += results->end.counts.name;
#define PRINT_COUNT(name) printf(" " #name "=%" PRIu64, results->totals.name);

static void run_next_seed(const struct arguments *arguments)
{
    if (run_seed(arguments, next_seed(arguments)) &&
        (!arguments->twice || repeats_trace(arguments))) {
        results->held++;
        CR_WORLD_COUNTS(ADD_COUNT)
    } else {
        count_failure(arguments);
    }
}

static void sweep_next_network(const struct arguments *arguments)
{
    const uint64_t seed = next_seed(arguments), network = seed / CR_SWEEP_SEEDS_PER_NETWORK;
    const pid_t child = fork();
    if (child == 0) {
        seed_world(network * CR_SWEEP_SEEDS_PER_NETWORK, 1);
        cr_setup_draw(&arguments->choices);
        if (arguments->stops)
            cr_sweep_prepare(CR_STOPS_NETWORK);
        else
            cr_sweep_prepare(arguments->holes ? cr_holes_network(network) : network);
        while (has_seeds_left(arguments) &&
               next_seed(arguments) / CR_SWEEP_SEEDS_PER_NETWORK == network)
            run_next_seed(arguments);
        _Exit(EXIT_SUCCESS);
    }
    if (!wait_for(child, seed)) count_failure(arguments);
}

int main(int argc, char **argv)
{
    const struct arguments arguments = parse_arguments(argc, argv);
    results =
        mmap(NULL, sizeof *results, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CR_ASSERT(results != MAP_FAILED);
    cr_world = (struct cr_world){.now_us = 100 * CR_SECOND,
                                 .prints_trace = arguments.trace,
                                 .has_contracts = arguments.contracts,
                                 .is_sweep = arguments.damage};
    if (arguments.damage) cr_sweep_init();
    while (has_seeds_left(&arguments)) {
        if (arguments.damage)
            sweep_next_network(&arguments);
        else
            run_next_seed(&arguments);
    }
    if (arguments.damage && !arguments.holes && !arguments.stops) cr_sweep_print();
    printf("reached:");
    CR_WORLD_COUNTS(PRINT_COUNT)
    printf("\n%" PRIu64 " seeds held, %" PRIu64 " failed\n", results->held, results->failed);
    return results->failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
