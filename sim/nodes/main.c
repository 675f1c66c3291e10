/* SPDX-License-Identifier: Apache-2.0 */
/* main.c: runs whole nodes on simulated machines (docs/internals/simulator-nodes.md). */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "operator.h"

enum { EXIT_USAGE = 2, STEPS_MAX = 200 };

struct arguments {
    uint64_t seed, count, steps;
    bool contracts, trace, twice, stop;
};

static _Noreturn void exit_with_usage(FILE *out, int code)
{
    fputs("usage: creto-sim-nodes [OPTION...]\n"
          "  --seed N    the first seed (1)\n"
          "  --count N   so many seeds in a row (1)\n"
          "  --steps N   losses of data in each run, up to 200 (6)\n"
          "  --contracts protocol 3: clients also deploy and call\n"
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

static struct arguments parse_arguments(int argc, char **argv)
{
    static const struct option options[] = {{"seed", required_argument, NULL, 's'},
                                            {"count", required_argument, NULL, 'c'},
                                            {"steps", required_argument, NULL, 'n'},
                                            {"trace", no_argument, NULL, 't'},
                                            {"twice", no_argument, NULL, '2'},
                                            {"stop", no_argument, NULL, 'x'},
                                            {"help", no_argument, NULL, 'h'},
                                            {"contracts", no_argument, NULL, 'k'},
                                            {0}};
    struct arguments arguments = {.seed = 1, .count = 1, .steps = 6};
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (option) {
        case 's': arguments.seed = parse_number(optarg); break;
        case 'c': arguments.count = parse_number(optarg); break;
        case 'n': arguments.steps = parse_number(optarg); break;
        case 'k': arguments.contracts = true; break;
        case 't': arguments.trace = true; break;
        case '2': arguments.twice = true; break;
        case 'x': arguments.stop = true; break;
        case 'h': exit_with_usage(stdout, EXIT_SUCCESS);
        default: exit_with_usage(stderr, EXIT_USAGE);
        }
    }
    if (optind < argc || arguments.count == 0 || arguments.steps > STEPS_MAX)
        exit_with_usage(stderr, EXIT_USAGE);
    return arguments;
}

/* `end` is shared with the process that runs the seed. */
static bool run_seed(const struct arguments *arguments, uint64_t seed, struct cr_world *end)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        cr_world = (struct cr_world){.seed = seed,
                                     .now_us = 100 * CR_SECOND,
                                     .prng = cr_prng_stream(seed, 0, 0),
                                     .prints_trace = arguments->trace,
                                     .has_contracts = arguments->contracts};
        cr_operator_run((uint32_t)arguments->steps);
        *end = cr_world;
        _Exit(EXIT_SUCCESS);
    }
    CR_ASSERT(child > 0 && waitpid(child, &status, 0) == child);
    if (WIFSIGNALED(status))
        fprintf(stderr, "seed 0x%" PRIx64 ": signal %d\n", seed, WTERMSIG(status));
    return status == 0;
}

static bool repeats_trace(const struct arguments *arguments, struct cr_world *end)
{
    const struct cr_world first = *end;
    if (run_seed(arguments, first.seed, end) && cr_hash_equal(&first.trace, &end->trace))
        return true;
    fprintf(stderr, "seed 0x%" PRIx64 ": another trace when it runs again\n", first.seed);
    return false;
}

#define ADD_COUNT(name)   totals.name += end->counts.name;
#define PRINT_COUNT(name) printf(" " #name "=%" PRIu64, totals.name);

int main(int argc, char **argv)
{
    const struct arguments arguments = parse_arguments(argc, argv);
    struct cr_world *end =
        mmap(NULL, sizeof *end, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct cr_world_counts totals = {0};
    uint64_t held = 0, failed = 0;
    CR_ASSERT(end != MAP_FAILED);
    setlinebuf(stdout);
    while (held + failed < arguments.count && !(arguments.stop && failed > 0)) {
        const uint64_t seed = arguments.seed + held + failed;
        if (run_seed(&arguments, seed, end) &&
            (!arguments.twice || repeats_trace(&arguments, end))) {
            held++;
            CR_WORLD_COUNTS(ADD_COUNT)
        } else {
            failed++;
            fprintf(stderr,
                    "  replay: creto-sim-nodes --seed 0x%" PRIx64 " --steps %" PRIu64
                    "%s --trace\n",
                    seed, arguments.steps, arguments.contracts ? " --contracts" : "");
        }
    }
    printf("reached:");
    CR_WORLD_COUNTS(PRINT_COUNT)
    printf("\n%" PRIu64 " seeds held, %" PRIu64 " failed\n", held, failed);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
