/* SPDX-License-Identifier: Apache-2.0 */
/* How long can F validators with large vertices pause the commits, or delay the transactions of a
 * correct node? And what do the rules against that cost when nobody attacks?
 *
 * usage: payload_search NODES [SEED [TRIES]]    searches for the worst attacks
 *        payload_search loads                   measures the throughput under some loads
 *        payload_search                         both, with 4, 7 and 13 validators
 *
 * The search tries random attacks (sim/faults/large.h) in virtual time, and then changes the worst
 * ones bit by bit. It prints a JSON line for each kind of attack. Same seed, same answer. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "trial.h"

enum { MEGABITS = 100, ATTACK_MS_MAX = 4000 };

static struct cr_trial draw(struct cr_prng *random, uint32_t nodes)
{
    const uint32_t correct = nodes - (nodes - 1) / 3;
    struct cr_trial trial = {
        .nodes = nodes, .megabits = MEGABITS, .delay_ms = 20, .clients = correct, .per_s = 20};
    trial.attack = cr_large_attack_draw(random, correct, CR_TRIAL_PAYLOAD_BYTES);
    trial.ms = cr_prng_below(random, 2) == 0 ? ATTACK_MS_MAX : 5u << cr_prng_below(random, 10);
    trial.serves = cr_prng_below(random, 4) == 0;
    if (cr_prng_below(random, 8) > 0) return trial;
    trial.open = 1024;
    trial.clients = cr_prng_below(random, 2) == 0 ? 1 : correct;
    return trial;
}

/* One part of the trial as in `other`. */
static void change(struct cr_prng *random, const struct cr_trial *other, struct cr_trial *trial)
{
    struct cr_large_attack *attack = &trial->attack;
    switch (cr_prng_below(random, 11)) {
    case 0: attack->payload_bytes = other->attack.payload_bytes; return;
    case 1: attack->victims = other->attack.victims; return;
    case 2: attack->burst_rounds = other->attack.burst_rounds; return;
    case 3: attack->moving_rounds = other->attack.moving_rounds; return;
    case 4: attack->request_rounds = other->attack.request_rounds; return;
    case 5: attack->is_apart = !attack->is_apart; return;
    case 6: attack->is_chained = !attack->is_chained; return;
    case 7: attack->assured = other->attack.assured; return;
    case 8: trial->ms = other->ms; return;
    case 9: trial->serves = !trial->serves; return;
    case 10: attack->ignores_one = !attack->ignores_one; return;
    }
}

struct worst {
    const char *name;
    uint32_t ms;
    struct cr_trial trial;
};

static void print_worst(const struct worst *worst)
{
    const struct cr_trial *trial = &worst->trial;
    const struct cr_large_attack *attack = &trial->attack;
    printf(
        "{\"bench\": \"%s_n%u\", \"ms\": %u, \"kib\": %u, \"victims\": %u, \"burst_rounds\": %u, "
        "\"moving_rounds\": %u, \"request_rounds\": %u, \"apart\": %d, \"chained\": %d, "
        "\"assured\": %u, \"serves\": %d, \"attack_ms\": %u, \"open\": %u, "
        "\"clients\": %u, \"ignores_one\": %d}\n",
        worst->name, trial->nodes, worst->ms, attack->payload_bytes / 1024, attack->victims,
        attack->burst_rounds, attack->moving_rounds, attack->request_rounds, attack->is_apart,
        attack->is_chained, attack->assured, trial->serves, trial->ms, trial->open, trial->clients,
        attack->ignores_one);
    (void)fflush(stdout);
}

static void keep_worse(struct worst *worst, const struct cr_trial *trial, uint32_t ms)
{
    if (ms < worst->ms) return;
    worst->ms = ms;
    worst->trial = *trial;
}

/* Under load, commits pause and transactions wait without an attack, too. And only liars that are a
 * quorum with their victims can outrun the other correct nodes. So these have their own records. */
static void search(uint32_t nodes, uint32_t seed, uint32_t tries)
{
    enum { PAUSE, PAUSE_UNDER_LOAD, WAIT, WAIT_OUTRUN, RECORDS };
    struct cr_prng random = cr_prng_stream(seed, nodes, 0);
    struct worst worst[RECORDS] = {
        {.name = "pause"}, {.name = "pause_under_load"}, {.name = "wait"}, {.name = "wait_outrun"}};
    for (uint32_t i = 0; i < tries; i++) {
        const struct cr_trial drawn = draw(&random, nodes);
        struct cr_trial trial = worst[i % RECORDS].trial;
        if (i < tries / 2 || trial.nodes == 0)
            trial = drawn;
        else
            change(&random, &drawn, &trial);
        const struct cr_trial_result result = cr_trial_run(&trial);
        const bool may_outrun = trial.attack.victims > (nodes - 1) / 3;
        keep_worse(&worst[trial.open > 0 ? PAUSE_UNDER_LOAD : PAUSE], &trial, result.pause_ms);
        if (trial.open == 0)
            keep_worse(&worst[may_outrun ? WAIT_OUTRUN : WAIT], &trial, result.longest_ms);
    }
    for (size_t i = 0; i < RECORDS; i++)
        if (worst[i].trial.nodes > 0) print_worst(&worst[i]);
}

static void measure_load(const char *name, struct cr_trial trial)
{
    trial.megabits = trial.megabits > 0 ? trial.megabits : MEGABITS;
    trial.clients = trial.clients > 0 ? trial.clients : trial.nodes - trial.crashed;
    trial.delay_ms = 40;
    trial.ms = 8000;
    const struct cr_trial_result result = cr_trial_run(&trial);
    printf("{\"bench\": \"%s_n%u\", \"txs_per_s\": %u, \"p50_ms\": %u}\n", name, trial.nodes,
           result.txs_per_s, result.median_ms);
    (void)fflush(stdout);
}

static void measure_loads(uint32_t nodes)
{
    measure_load("full", (struct cr_trial){.nodes = nodes, .open = 4096});
    measure_load("full_one_crashed", (struct cr_trial){.nodes = nodes, .open = 4096, .crashed = 1});
    measure_load("small", (struct cr_trial){.nodes = nodes, .per_s = 150});
    measure_load("one_loaded", (struct cr_trial){.nodes = nodes, .open = 64, .clients = 1});
    measure_load("one_full", (struct cr_trial){.nodes = nodes, .open = 2048, .clients = 1});
    measure_load("one_full_gigabit",
                 (struct cr_trial){.nodes = nodes, .megabits = 1000, .open = 2048, .clients = 1});
    measure_load("third_full_gigabit",
                 (struct cr_trial){
                     .nodes = nodes, .megabits = 1000, .open = 4096, .clients = (nodes - 1) / 3});
    /* The liars request its payloads and never acknowledge them, so that it has no credit. */
    const struct cr_large_attack slander = {.victims = nodes - (nodes - 1) / 3,
                                            .burst_rounds = 1,
                                            .request_rounds = 8,
                                            .is_chained = true,
                                            .ignores_one = true};
    measure_load(
        "one_full_gigabit_attacked",
        (struct cr_trial){
            .nodes = nodes, .megabits = 1000, .open = 2048, .clients = 1, .attack = slander});
}

int main(int argc, char **argv)
{
    static const uint32_t sizes[] = {4, 7, 13};
    const bool only_loads = argc == 2 && strcmp(argv[1], "loads") == 0;
    const uint32_t seed = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 0) : 1;
    const uint32_t tries = argc > 3 ? (uint32_t)strtoul(argv[3], NULL, 0) : 200;
    if (argc > 1 && !only_loads) {
        const uint32_t nodes = (uint32_t)strtoul(argv[1], NULL, 0);
        if (nodes < 4 || nodes > 31) {
            (void)fputs("usage: payload_search [loads | NODES [SEED [TRIES]]]; 4 to 31 nodes\n",
                        stderr);
            return 2;
        }
        search(nodes, seed, tries);
        return 0;
    }
    for (size_t i = 0; i < CR_COUNT_OF(sizes); i++) {
        measure_loads(sizes[i]);
        if (!only_loads) search(sizes[i], seed, tries);
    }
    return 0;
}
