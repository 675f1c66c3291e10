/* SPDX-License-Identifier: Apache-2.0 */
/* What is the worst that F validators can do to the others by sending late, selectively or in
 * bursts, and by pausing?
 *
 * usage: lateness_search [NODES lan|wan [SEED [TRIES]]]; without arguments: all sizes and networks.
 *
 * Tries random timings (sim/lateness.h) in virtual time, then changes the worst one found bit by
 * bit. The answer is a JSON line for each size, network and kind: commits a second with nobody
 * late, and with the worst timing found, and the longest pause of commits in any try. Same seed,
 * same answer. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lateness.h"

static uint32_t between(struct cr_prng *random, uint32_t least, uint32_t most)
{
    return least + (uint32_t)cr_prng_below(random, most - least + 1);
}

static void draw(struct cr_prng *random, uint32_t correct, bool wan, struct timing *t)
{
    const uint32_t late_us_max = wan ? 250000 : 60000;
    t->late_us[0] = between(random, 0, late_us_max);
    t->late_us[1] = cr_prng_below(random, 2) == 0 ? t->late_us[0] : between(random, 0, late_us_max);
    t->period = between(random, 1, 12);
    t->late = between(random, 1, cr_prng_below(random, 2) == 0 ? 1 : t->period);
    t->stagger = between(random, 0, t->period - 1);
    t->victims = cr_prng_below(random, 2) == 0 ? correct : between(random, 1, correct);
    t->moving = between(random, 0, 1);
    t->rest = cr_prng_below(random, 3) == 0 ? between(random, 1, 60) : 0;
    t->busy = between(random, 1, 60);
    const uint32_t span_us = wan ? 10000000 : 600000; /* more than two gc depths of rounds */
    t->ignored = cr_prng_below(random, 2) == 0 ? correct - 1 : between(random, 0, correct - 1);
    t->burst_us = cr_prng_below(random, 3) > 0 ? between(random, 1, span_us) : 0;
    if (cr_prng_below(random, 2) == 0) t->burst_us >>= between(random, 1, 6);
    t->pause_us = cr_prng_below(random, 3) == 0 ? between(random, 1, span_us) : 0;
    t->awake_us = between(random, 1000, span_us);
}

/* Random tries keep the two kinds of misbehaviour apart: all of it at once is much like silence. */
static struct timing of_one_kind(struct timing t, bool selective)
{
    if (selective)
        t.late_us[0] = t.late_us[1] = 0;
    else
        t.ignored = t.burst_us = t.pause_us = 0;
    return t;
}

/* One part of the timing as in `other`, or a delay moved by a tenth. */
static void change(struct cr_prng *random, const struct timing *other, struct timing *t)
{
    const uint32_t which = between(random, 0, 1);
    switch (cr_prng_below(random, 11)) {
    case 0: t->period = other->period, t->late = other->late, t->stagger = other->stagger; return;
    case 1: t->late = between(random, 1, t->period); return;
    case 2: t->victims = other->victims, t->moving = other->moving; return;
    case 3: t->busy = other->busy, t->rest = other->rest; return;
    case 4: t->late_us[which] = other->late_us[which]; return;
    case 5: t->late_us[which] = t->late_us[1 - which]; return;
    case 6: t->late_us[which] = between(random, 9, 11) * t->late_us[which] / 10; return;
    case 7: t->ignored = other->ignored; return;
    case 8: t->burst_us = other->burst_us; return;
    case 9: t->burst_us = between(random, 8, 12) * t->burst_us / 10; return;
    case 10: t->pause_us = other->pause_us, t->awake_us = other->awake_us; return;
    }
}

static void search(uint32_t count, bool wan, bool selective, uint32_t seed, uint32_t tries)
{
    struct cr_prng random = cr_prng_stream(seed, count, wan);
    const uint32_t late = (count - 1) / 3;
    const struct timing silence = {
        .late_us = {UINT32_MAX, UINT32_MAX}, .late = 1, .period = 1, .victims = count};
    struct timing worst = {.period = 1}; /* late in no round */
    const uint64_t normal = measure_speed(count, wan, &worst).commits_per_minute;
    const uint64_t silent = measure_speed(count, wan, &silence).commits_per_minute;
    uint64_t least = normal, pause_us = 0;
    for (uint32_t i = 0; i < tries; i++) {
        struct timing drawn, tried = worst;
        draw(&random, count - late, wan, &drawn);
        if (i < tries / 2)
            tried = of_one_kind(drawn, selective);
        else
            change(&random, &drawn, &tried);
        const struct speed speed = measure_speed(count, wan, &tried);
        pause_us = cr_max(pause_us, speed.pause_us);
        if (speed.commits_per_minute >= least) continue;
        least = speed.commits_per_minute;
        worst = tried;
    }
    printf("{\"bench\": \"%s_%s_n%u\", \"late\": %u, \"normal\": %.1f, \"silent\": %.1f, "
           "\"worst\": %.1f, \"percent_of_silent\": %" PRIu64 ", \"longest_pause_ms\": %" PRIu64
           ", \"timing\": [[%u, %u], %u, %u, %u, %u, %u, %u, %u, %u, %u, %u, %u]}\n",
           selective ? "selective" : "late", wan ? "wan" : "lan", count, late, (double)normal / 60,
           (double)silent / 60, (double)least / 60, 100 * least / silent, pause_us / 1000,
           worst.late_us[0], worst.late_us[1], worst.late, worst.period, worst.stagger,
           worst.victims, worst.moving, worst.busy, worst.rest, worst.ignored, worst.burst_us,
           worst.pause_us, worst.awake_us);
    (void)fflush(stdout);
}

static void search_both_kinds(uint32_t count, bool wan, uint32_t seed, uint32_t tries)
{
    search(count, wan, false, seed, tries);
    search(count, wan, true, seed, tries);
}

int main(int argc, char **argv)
{
    static const uint32_t sizes[] = {4, 7, 10, 13};
    const uint32_t seed = argc > 3 ? (uint32_t)strtoul(argv[3], NULL, 0) : 1;
    const uint32_t tries = argc > 4 ? (uint32_t)strtoul(argv[4], NULL, 0) : 200;
    if (argc > 2) {
        const uint32_t count = (uint32_t)strtoul(argv[1], NULL, 0);
        if (count < 4 || count > CR_SIM_NODES_MAX) return 2;
        search_both_kinds(count, argv[2][0] == 'w', seed, tries);
        return 0;
    }
    for (uint32_t i = 0; i < CR_COUNT_OF(sizes); i++) {
        search_both_kinds(sizes[i], false, seed, tries);
        search_both_kinds(sizes[i], true, seed, tries);
    }
    return 0;
}
