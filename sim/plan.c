/* SPDX-License-Identifier: Apache-2.0 */
/* plan.c: from a seed to a plan. */
#include "plan.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "faults/adversary.h"
#include "faults/minority.h"
#include "faults/strategies.h"
#include "wire/features.h"

struct fault_row {
    const char *name;
    uint32_t entries_max;
    uint32_t ms_min, ms_max;
    uint32_t value_min, value_max;
    const char *text;
};

#define FAULT_ROW(kind, label, entries, least, most, value_least, value_most, what) \
    [CR_FAULT_##kind] = {label, entries, least, most, value_least, value_most, what},
static const struct fault_row rows[CR_FAULTS_END] = {CR_FAULTS(FAULT_ROW)};

enum {
    NEVER_MS = 1000000, /* longer than any entry lasts */
    /* Two or three transactions fill a vertex, and there are 20 a second. One node may get nearly
     * all transactions, while others are dead: it has 30 s for them. */
    FULL_PAYLOAD_BYTES = 16 * 1024,
    FULL_ROUND_US = 50 * 1000,
    FULL_TXS = 400,
    FULL_US = 10 * 1000 * 1000, /* a shorter run has fewer, at the same rate */
};

_Static_assert(CR_FAULTS_END < 128, "a set of kinds is one number");

#define BIT(kind) ((cr_u128)1 << CR_FAULT_##kind)
/* These are in scenarios of their own. */
#define SPECIAL                                                                               \
    (BIT(SLEEP) | BIT(DOUBLE) | BIT(OLD_PROGRAM) | BIT(REPLACE) | BIT(STATE) | BIT(COLLUDE) | \
     BIT(NO_BARS) | BIT(SIGNER))
#define ALL    ((((cr_u128)1 << CR_FAULTS_END) - 2) & ~SPECIAL)
#define SPLITS (BIT(BRIDGE) | BIT(RING) | BIT(FLAP))
#define CUTS   (BIT(PARTITION) | BIT(ISOLATE) | BIT(ONE_WAY) | SPLITS)
#define NOISE                                                                             \
    (BIT(LOSS) | BIT(DUPLICATE) | BIT(REORDER) | BIT(CORRUPT) | BIT(DELAY) | BIT(RESET) | \
     BIT(LINK) | BIT(BANDWIDTH) | BIT(STALL))
#define DISKS          (BIT(SYNC_ERROR) | BIT(FULL) | BIT(ROT) | BIT(BACKUP) | BIT(CRASH_AT))
#define CLOCKS         (BIT(CLOCK) | BIT(DAY) | BIT(RATE) | BIT(WALL))
#define DEATHS         (BIT(CRASH) | BIT(WIPE) | BIT(POWER) | BIT(FORGET))
#define MEMORY         (BIT(FORGET) | BIT(ROLLBACK) | BIT(WIPE) | BIT(BACKUP))
#define STALLS         (BIT(PAUSE) | BIT(DISK))
#define LIE(kind, ...) | BIT(kind)
#define LIES                                                                             \
    (UINT64_C(0) CR_LIES(LIE) | BIT(SHY) | BIT(REPEAT) | BIT(LIE_EPOCH) | BIT(RELAPSE) | \
     BIT(FOREIGN) | BIT(GREED) | BIT(LIE_TIME) | BIT(ORPHAN))
#define COPIES  (BIT(EQUIVOCATE) | BIT(LATE_COPY) | BIT(WITHHOLD) | BIT(ONE_LISTENER))
#define SERVERS (BIT(LIE_RANGE) | BIT(LIE_STATUS) | BIT(ISOLATE) | BIT(PAUSE) | BIT(CRASH))
#define FLOODS                                                                                \
    (BIT(FLOOD) | BIT(REPEAT) | BIT(GREED) | BIT(FORGE) | BIT(GARBAGE) | BIT(BAD_SIGNATURE) | \
     BIT(FALSE_EVIDENCE) | BIT(JUNK) | BIT(ORPHAN))

#define GREEDY (BIT(GREED) | BIT(REPEAT) | BIT(ISOLATE) | BIT(PAUSE) | BIT(CRASH))
#define LOADED (BIT(ORPHAN) | BIT(WITHHOLD) | BIT(ISOLATE) | BIT(CRASH))
#define NARROW (LOADED | BIT(MUTE) | BIT(STALL) | BIT(LOSS) | BIT(RESET))
#define TWINS  (BIT(TWIN) | BIT(OLD_TWIN))
#define TIMES  BIT(LIE_TIME)
#define LATE   (BIT(LAST_MOMENT) | BIT(MUTE))
#define GAIN   (BIT(MUTE) | BIT(RELAPSE) | BIT(CENSOR) | BIT(WITHHOLD) | BIT(LAST_MOMENT))
#define ECONOMY                                                                            \
    (COPIES | TWINS | BIT(LIE_DIGEST) | BIT(LIE_EPOCH) | BIT(FALSE_EVIDENCE) | BIT(MUTE) | \
     BIT(CENSOR) | DEATHS | MEMORY | BIT(ISOLATE) | BIT(PAUSE) | BIT(DELAY))
#define ABSENCES (BIT(CRASH) | BIT(POWER) | BIT(ISOLATE) | BIT(DELAY))
#define DOUBTS   (SERVERS | BIT(WITHHOLD) | BIT(FLAP) | BIT(LOSS) | BIT(DELAY) | BIT(RESET))
#define MINORITY (BIT(MUTE) | BIT(WITHHOLD) | BIT(ONE_LISTENER) | BIT(BRIDGE) | BIT(CRASH) | STALLS)
#define COUNTER  (CUTS | DEATHS | STALLS | COPIES | BIT(JUNK) | BIT(DUPLICATE) | BIT(DELAY))
#define CONTRACTS \
    (DEATHS | DISKS | STALLS | BIT(STATE) | BIT(ISOLATE) | BIT(EQUIVOCATE) | BIT(JUNK))
#define COLLUSION                                                                             \
    (BIT(COLLUDE) | BIT(LIE_RANGE) | BIT(CRASH) | BIT(POWER) | BIT(CRASH_AT) | BIT(ISOLATE) | \
     BIT(PARTITION) | BIT(LINK) | BIT(LOSS) | BIT(RESET))
#define LARGE (BIT(COLLUDE) | BIT(CRASH) | BIT(ISOLATE) | BIT(LINK) | BIT(STALL) | BIT(RESET))

static const struct cr_scenario scenarios[] = {
    {"swarm", "a random half of all kinds of faults (the default)", ALL, true, false, false,
     CR_EXPECT_HELD},
    {"calm", "no faults", 0, false, true, false, CR_EXPECT_HELD},
    {"storm", "all kinds of faults in every seed", ALL, false, false, false, CR_EXPECT_HELD},
    {"cuts", "partitions of every form", CUTS, false, false, false, CR_EXPECT_HELD},
    {"noise", "loss, duplicates, reordering, corruption, resets, delay", NOISE, false, false, false,
     CR_EXPECT_HELD},
    {"deaths", "killed processes, lost power, lost data", DEATHS, false, false, false,
     CR_EXPECT_HELD},
    {"amnesia", "a node that loses its guard, in a network that splits and dies",
     MEMORY | BIT(ONE_WAY) | BIT(ISOLATE) | BIT(CRASH) | BIT(POWER) | BIT(DELAY), false, false,
     false, CR_EXPECT_HELD},
    {"replace", "one node after the other gets a new disk, while the operator changes the stakes",
     BIT(REPLACE) | BIT(REORDER) | BIT(LOSS) | BIT(LINK), false, false, true, CR_EXPECT_HELD},
    {"slow", "leaders that are slow or dead for a while", BIT(DELAY) | BIT(LINK) | BIT(CRASH),
     false, false, false, CR_EXPECT_HELD},
    {"stalls", "nodes and disks that stand still", STALLS, false, false, false, CR_EXPECT_HELD},
    {"disks", "disks that fail, fill up, rot, go back in time, with killed processes",
     DISKS | DEATHS | BIT(DISK), false, false, false, CR_EXPECT_HELD},
    {"states", "the stored state of the product, on disks that tear, forget, rot and fill up",
     BIT(STATE) | BIT(CRASH) | BIT(POWER) | BIT(BACKUP) | BIT(DISK), true, false, false,
     CR_EXPECT_HELD},
    {"clocks", "clocks that jump, race, stand, with killed processes", CLOCKS | DEATHS, false,
     false, false, CR_EXPECT_HELD},
    {"times", "liars about the time, while correct nodes hear each other late", TIMES, false, false,
     false, CR_EXPECT_HELD},
    {"late", "liars that are late by turns: no worse than silent ones", LATE, false, false, false,
     CR_EXPECT_HELD},
    {"minority", "F nodes fail and disks are slow: commits and transactions go on meanwhile",
     MINORITY, false, false, false, CR_EXPECT_HELD},
    {"sleeps", "nodes that stand still for minutes (with --seconds 200)", BIT(SLEEP) | BIT(CRASH),
     false, false, false, CR_EXPECT_HELD},
    {"byz", "a random half of all lies", LIES, true, false, false, CR_EXPECT_HELD},
    {"copies", "equivocation in every form", COPIES, false, false, false, CR_EXPECT_HELD},
    {"collusion", "all F liars act together, while correct nodes crash and fall behind", COLLUSION,
     true, false, false, CR_EXPECT_HELD},
    {"pauses", "the same without other faults: commits go on meanwhile, in lan and wan",
     BIT(COLLUDE), false, false, false, CR_EXPECT_HELD},
    {"rolling", "one liar equivocates while the nodes change to a program with bars",
     BIT(NO_BARS) | COPIES | BIT(MUTE) | BIT(CRASH), true, false, false, CR_EXPECT_HELD},
    {"signers", "all nodes have signers, which are away, while the nodes die and go back in time",
     BIT(SIGNER) | MEMORY | BIT(CRASH) | BIT(POWER) | BIT(PARTITION) | BIT(DISK), false, false,
     false, CR_EXPECT_HELD},
    {"doubles", "a correct node is started a second time, by mistake",
     BIT(DOUBLE) | BIT(REORDER) | BIT(STALL) | BIT(DUPLICATE), false, false, false, CR_EXPECT_HELD},
    {"twins", "several processes with one key", TWINS | BIT(SPLIT), false, false, false,
     CR_EXPECT_HELD},
    {"floods", "nonsense in every form", FLOODS, false, false, false, CR_EXPECT_HELD},
    {"greed", "liars request as much as they get, while others fall behind and catch up", GREEDY,
     false, false, false, CR_EXPECT_HELD},
    {"full", "payloads are full, and liars fill the memory of the others", LOADED, true, false,
     false, CR_EXPECT_HELD},
    {"narrow", "uplinks are full of large vertices, which liars withhold", NARROW, true, false,
     false, CR_EXPECT_HELD},
    {"large", "all F liars act together, and show large vertices to some nodes with uplinks", LARGE,
     true, false, false, CR_EXPECT_HELD},
    {"servers", "who falls behind is lied to when it catches up", SERVERS, false, false, false,
     CR_EXPECT_HELD},
    {"suspicions", "nodes suspect some peers, all or none at random, while others really fail",
     DOUBTS, true, false, false, CR_EXPECT_HELD},
    {"changes", "the operator changes the validators, and one of them lies",
     LIES | BIT(CRASH) | BIT(ISOLATE) | BIT(DELAY) | BIT(POWER), true, false, true, CR_EXPECT_HELD},
    {"programs", "the protocol changes while some nodes run old programs, and die",
     BIT(OLD_PROGRAM) | LIES | BIT(CRASH) | BIT(POWER) | BIT(CRASH_AT) | BIT(PAUSE) | BIT(DISK) |
         NOISE | CUTS,
     true, false, false, CR_EXPECT_HELD},
    {"economy", "owners bond and unbond, settings change, liars are slashed, the absent jailed",
     ECONOMY, true, false, true, CR_EXPECT_HELD},
    {"absent", "the committee changes while members, standbys and joiners stay down", ABSENCES,
     true, false, true, CR_EXPECT_HELD},
    {"counter", "64 clients increase one record with conditional writes", COUNTER, true, false,
     false, CR_EXPECT_HELD},
    {"contracts", "clients deploy and call contracts, while nodes die and disks fail", CONTRACTS,
     true, false, false, CR_EXPECT_HELD},
    {"gain", "liars try to get more than their share of leader slots and rewards", GAIN, false,
     false, false, CR_EXPECT_HELD},
    {"broken", "more than F stake lies: no fork may go unnoticed",
     COPIES | TWINS | BIT(MUTE) | BIT(SPLIT) | BIT(LIE_DIGEST), true, false, false,
     CR_EXPECT_NOTICED},
    {"fork", "more than F stake runs twice and makes a fork: it must be noticed", 0, false, false,
     false, CR_EXPECT_FORK},
    {"masks", "the same, and each half hears for ever what it wants to: epochs must show it", 0,
     false, false, false, CR_EXPECT_PROVED},
};

const struct cr_scenario *cr_scenario_find(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(scenarios); i++) {
        if (strcmp(scenarios[i].name, name) == 0) return &scenarios[i];
    }
    return NULL;
}

void cr_scenarios_print(void)
{
    for (size_t i = 0; i < CR_COUNT_OF(scenarios); i++)
        printf("    %-10s %s\n", scenarios[i].name, scenarios[i].text);
}

static uint32_t between(struct cr_prng *prng, uint32_t least, uint32_t most)
{
    return least + (uint32_t)cr_prng_below(prng, (uint64_t)most - least + 1);
}

bool cr_fault_is_lie(enum cr_fault fault)
{
    return ((LIES | BIT(COLLUDE)) >> fault) & 1;
}

static const char *const expectations[] = {[CR_EXPECT_HELD] = "held",
                                           [CR_EXPECT_NOTICED] = "noticed",
                                           [CR_EXPECT_FORK] = "fork",
                                           [CR_EXPECT_HALT] = "halt",
                                           [CR_EXPECT_PROVED] = "proved"};

const char *cr_expect_name(enum cr_expect expect)
{
    return expectations[expect];
}

bool cr_expect_find(const char *name, enum cr_expect *out)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(expectations); i++) {
        if (strcmp(expectations[i], name) != 0) continue;
        *out = (enum cr_expect)i;
        return true;
    }
    return false;
}

const char *cr_fault_name(enum cr_fault fault)
{
    return rows[fault].name;
}

enum cr_fault cr_fault_find(const char *name, size_t name_bytes)
{
    for (uint32_t kind = 1; kind < CR_FAULTS_END; kind++) {
        if (strlen(rows[kind].name) == name_bytes && memcmp(rows[kind].name, name, name_bytes) == 0)
            return (enum cr_fault)kind;
    }
    return CR_FAULT_NONE;
}

/* In most seeds nobody lies; a scenario of lies alone, or of chosen ones, has liars in each. */
static uint32_t draw_liars(const struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 2);
    const cr_u128 faults = plan->scenario->faults;
    const bool meant =
        (faults & ~(LIES | BIT(SPLIT))) == 0 || (faults & LIES) != LIES || plan->scenario->operated;
    const bool lot = cr_prng_below(&prng, 3) == 0;
    /* Without liars a correct node may forget. */
    const bool lies =
        faults == ECONOMY || faults == COUNTER || faults == CONTRACTS ? !lot : lot || meant;
    if ((faults & (LIES | BIT(COLLUDE))) == 0 || !lies) return 0;
    uint32_t most = (plan->nodes_count - 1) / 3;
    if (faults & BIT(NO_BARS)) most = 1; /* two could stop the older programs */
    const bool broken = plan->scenario->expect != CR_EXPECT_HELD;
    if (broken) most = plan->nodes_count / 2;
    uint32_t count = broken || (faults & BIT(COLLUDE)) ? most : between(&prng, 1, most);
    uint32_t liars = 0;
    while (count > 0) {
        const uint32_t bit = 1u << cr_prng_below(&prng, plan->nodes_count);
        if (!(liars & bit)) count--;
        liars |= bit;
    }
    return liars;
}

/* Half of the seeds have epochs, so short that crashes and partitions meet their ends. */
static void draw_epochs(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 3);
    const bool needed =
        plan->scenario->operated || plan->scenario->faults == TIMES || plan->signal_ms > 0;
    const uint64_t kind = cr_prng_below(&prng, needed ? 3 : 6);
    const uint32_t rounds = 3 + (uint32_t)cr_prng_below(&prng, 60);
    const uint32_t ms = 200 + (uint32_t)cr_prng_below(&prng, 4000);
    /* With agreed limits, an epoch ends by time after ten seconds at the earliest. */
    if (kind <= 1 || (needed && cr_protocol_has(plan->protocol, CR_FEATURE_AGREED_LIMITS)))
        plan->setup.epoch_rounds = rounds;
    if (kind >= 1 && kind <= 2) plan->setup.epoch_ms = ms;
}

/* A chain begins with a protocol, and either keeps it or changes to the next one. */
struct course {
    uint32_t first, last;
};

enum { COURSES_MAX = 32 };

static bool can_run(const struct cr_scenario *scenario, struct course course)
{
    const bool changes = course.first != course.last;
    const bool is_revised = cr_protocol_has(course.first, CR_FEATURE_REVISED_RULES);
    if (scenario->faults & BIT(OLD_PROGRAM)) return changes;
    if (scenario->faults == CONTRACTS) return cr_protocol_has(course.last, CR_FEATURE_CONTRACTS);
    /* These scenarios use operations or promises that protocol 1 and the draft lack. */
    if (scenario->faults == ECONOMY)
        return is_revised || (cr_protocol_is_draft(course.first) && changes);
    if (scenario->faults == ABSENCES || scenario->faults == COUNTER) return is_revised;
    if (cr_scenario_is_gain(scenario) || cr_scenario_is_pauses(scenario))
        return is_revised && !changes;
    /* A change needs the end of an epoch, which may never come in these scenarios. */
    if (scenario->expect != CR_EXPECT_HELD || cr_scenario_is_late(scenario) ||
        cr_scenario_is_minority(scenario))
        return !changes;
    return true;
}

/* Lists the courses of a scenario from the oldest to the newest, and returns their number. Unless
 * `last` is 0, they end with that protocol, and change to it only if the scenario needs that. */
static uint32_t list_courses(const struct cr_scenario *scenario, uint32_t last,
                             struct course courses[COURSES_MAX])
{
    const bool may_change = last == 0 || !can_run(scenario, (struct course){last, last});
    uint32_t count = 0;
    for (uint32_t first = CR_PROTOCOL_1; cr_protocol_is_known(first, CR_PROTOCOL_NEWEST);
         first = first == CR_PROTOCOL_1 ? CR_PROTOCOL_DRAFT : cr_protocol_after(first)) {
        for (uint32_t changes = 0; changes <= may_change; changes++) {
            const struct course course = {first, changes ? cr_protocol_after(first) : first};
            if (!cr_protocol_is_known(course.last, CR_PROTOCOL_NEWEST)) continue;
            CR_ASSERT(count < COURSES_MAX);
            if (can_run(scenario, course) && (last == 0 || course.last == last))
                courses[count++] = course;
        }
    }
    return count;
}

bool cr_scenario_allows_protocol(const struct cr_scenario *scenario, uint32_t protocol)
{
    struct course courses[COURSES_MAX];
    return list_courses(scenario, protocol, courses) > 0;
}

/* Three of four seeds take the newest course. All older ones share the other seeds equally. */
static void draw_protocol(struct cr_plan *plan, uint32_t last)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 5);
    struct course courses[COURSES_MAX];
    const uint32_t count = list_courses(plan->scenario, last, courses);
    CR_ASSERT(count > 0);
    const bool is_older = cr_prng_below(&prng, 4) == 0;
    const uint64_t older = cr_prng_below(&prng, cr_max(count - 1, 1));
    const uint32_t signal_ms = 1 + (uint32_t)cr_prng_below(&prng, plan->faults_until_us / 2000 + 1);
    const struct course course = courses[is_older ? older : count - 1];
    plan->protocol = course.first;
    if (course.first != course.last)
        plan->signal_ms = plan->scenario->faults & BIT(OLD_PROGRAM) ? 1 : signal_ms;
}

uint32_t cr_plan_last_protocol(const struct cr_plan *plan)
{
    const uint32_t first = cr_max32(plan->protocol, CR_PROTOCOL_1);
    return plan->signal_ms > 0 ? cr_protocol_after(first) : first;
}

bool cr_scenario_is_economy(const struct cr_scenario *scenario)
{
    return scenario->faults == ECONOMY || scenario->faults == ABSENCES;
}

bool cr_scenario_is_gain(const struct cr_scenario *scenario)
{
    return scenario->faults == GAIN;
}

bool cr_scenario_is_late(const struct cr_scenario *scenario)
{
    return scenario->faults == LATE;
}

bool cr_scenario_is_suspicious(const struct cr_scenario *scenario)
{
    return scenario->faults == DOUBTS;
}

bool cr_scenario_is_minority(const struct cr_scenario *scenario)
{
    return scenario->faults == MINORITY;
}

bool cr_scenario_is_pauses(const struct cr_scenario *scenario)
{
    return scenario->faults == BIT(COLLUDE);
}

bool cr_scenario_is_narrow(const struct cr_scenario *scenario)
{
    return scenario->faults == NARROW || cr_scenario_is_large(scenario);
}

bool cr_scenario_is_large(const struct cr_scenario *scenario)
{
    return scenario->faults == LARGE;
}

bool cr_scenario_is_loaded(const struct cr_scenario *scenario)
{
    return scenario->faults == LOADED || cr_scenario_is_narrow(scenario);
}

static void draw_setup(struct cr_plan *plan)
{
    static const uint32_t gc_depths[] = {8, 12, 16, 32, 64};
    static const uint32_t round_delays_us[] = {5000, 10000, 20000, 50000};
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 0);
    struct cr_sim_setup *setup = &plan->setup;
    setup->network_kind = (uint32_t)cr_prng_below(&prng, 4);
    const bool wide = setup->network_kind >= 2;
    setup->round_timeout_us = wide ? 250000 : 50000;
    setup->txs_count = 20 + (uint32_t)cr_prng_below(&prng, 200);
    setup->equal_stakes = cr_prng_next(&prng) & 1;
    setup->gc_depth = gc_depths[cr_prng_below(&prng, CR_COUNT_OF(gc_depths))];
    setup->round_delay_us = round_delays_us[cr_prng_below(&prng, CR_COUNT_OF(round_delays_us))];
    setup->idle_delay_us = setup->round_delay_us * (1 + (uint32_t)cr_prng_below(&prng, 4));
    setup->checkpoint_commits = 1 + (uint32_t)cr_prng_below(&prng, 32);
    setup->payload_bytes_max = 16384u << cr_prng_below(&prng, 4);
    setup->liars = draw_liars(plan);
    if (cr_scenario_is_loaded(plan->scenario)) {
        setup->network_kind %= 2; /* near: what waits has to become final later */
        setup->round_delay_us = setup->idle_delay_us = FULL_ROUND_US;
        setup->payload_bytes_max =
            FULL_PAYLOAD_BYTES * (cr_scenario_is_narrow(plan->scenario) ? 4 : 1);
        if (cr_scenario_is_large(plan->scenario)) setup->payload_bytes_max *= 4;
        setup->txs_count = (uint32_t)(cr_min(plan->faults_until_us, FULL_US) * FULL_TXS *
                                      plan->nodes_count / FULL_US);
    }
    if (cr_prng_below(&prng, 3) > 0) return;
    /* Small, with room for some rounds without a commit: a liar whose slots stay undecided, and who
     * happens to be first in the order of every third round, keeps everybody waiting. */
    uint32_t window = 64;
    while (setup->gc_depth + 24 > window)
        window *= 2;
    setup->round_window = window;
}

/* The draw-th liar, counted round and round. */
static uint32_t nth_liar(uint32_t liars, uint32_t draw)
{
    for (uint32_t skip = draw % (uint32_t)__builtin_popcount(liars); skip > 0; skip--)
        liars &= liars - 1;
    return (uint32_t)__builtin_ctz(liars);
}

/* Draws everything an entry of any kind may need, so that every entry costs the same draws. */
static struct cr_plan_entry draw(const struct cr_plan *plan, enum cr_fault fault,
                                 struct cr_prng *prng)
{
    const struct fault_row *row = &rows[fault];
    const uint32_t everyone = (1u << plan->nodes_count) - 1;
    const uint64_t until_us = plan->faults_until_us;
    struct cr_plan_entry entry = {.number = plan->entries_count, .fault = fault};
    entry.from_us = cr_prng_below(prng, until_us);
    entry.to_us = entry.from_us + (uint64_t)between(prng, row->ms_min, row->ms_max) * 1000;
    if (entry.to_us > until_us) entry.to_us = until_us;
    entry.node = (uint32_t)cr_prng_below(prng, plan->nodes_count);
    entry.group = 1u + (uint32_t)cr_prng_below(prng, everyone - 1);
    entry.value = between(prng, row->value_min, row->value_max);
    if (fault == CR_FAULT_OLD_PROGRAM) { /* nobody goes back to an old one */
        entry.to_us -= entry.from_us;
        entry.from_us = 0;
        /* What version 0.1.0 signs at the boundary counts like a lie: together they are F. And it
         * runs only protocol 1. */
        if (plan->setup.liars != 0 || plan->protocol != CR_PROTOCOL_1) entry.value = 1;
    }
    if (fault == CR_FAULT_NO_BARS) entry.from_us = 0;
    if (cr_fault_is_lie(fault)) entry.node = nth_liar(plan->setup.liars, entry.node);
    return entry;
}

bool cr_fault_forgets(enum cr_fault fault)
{
    return fault == CR_FAULT_WIPE || fault == CR_FAULT_ROT || fault == CR_FAULT_BACKUP ||
           fault == CR_FAULT_FORGET || fault == CR_FAULT_ROLLBACK;
}

/* How many nodes may forget, beside liars: F in all, by stake. */
static uint32_t forgetters_max(const struct cr_plan *plan)
{
    const uint32_t liars = (uint32_t)__builtin_popcount(plan->setup.liars);
    /* Where the operator changes the stakes, one is never more than F of them, two may be. */
    if (!plan->setup.equal_stakes || plan->setup.changes > 0) return liars == 0 ? 1 : 0;
    const uint32_t faulty = (plan->nodes_count - 1) / 3;
    return faulty > liars ? faulty - liars : 0;
}

/* One that has forgotten may have signed a round that nobody will ever show again, which is as bad
 * as a lie: together they are F at most. Where liars are F it is a liar that forgets. */
static void let_few_forget(struct cr_plan *plan)
{
    const uint32_t most = forgetters_max(plan);
    uint32_t chosen = 0;
    uint32_t last = 0; /* of them */
    for (uint32_t i = 0; i < plan->entries_count; i++) {
        struct cr_plan_entry *entry = &plan->entries[i];
        if (!cr_fault_forgets(entry->fault)) continue;
        const bool is_free = !(plan->setup.liars >> entry->node & 1);
        const bool room = (uint32_t)__builtin_popcount(chosen) < most;
        if (most == 0 && plan->setup.liars != 0)
            entry->node = (uint32_t)__builtin_ctz(plan->setup.liars);
        else if (chosen >> entry->node & 1 || (is_free && room))
            last = entry->node;
        else if (is_free)
            entry->node = last;
        if (is_free && most > 0) chosen |= 1u << entry->node;
    }
}

bool cr_plan_is_within_f(const struct cr_plan *plan)
{
    const uint32_t liars = plan->setup.liars;
    uint32_t forgetters = 0;
    for (uint32_t i = 0; i < plan->entries_count; i++) {
        const struct cr_plan_entry *entry = &plan->entries[i];
        if (cr_fault_is_lie(entry->fault) && !(liars >> entry->node & 1)) return false;
        if (cr_fault_forgets(entry->fault)) forgetters |= 1u << entry->node;
    }
    return liars < 1u << plan->nodes_count &&
           (uint32_t)__builtin_popcount(liars) <= (plan->nodes_count - 1) / 3 &&
           (uint32_t)__builtin_popcount(forgetters & ~liars) <= forgetters_max(plan);
}

/* The least that makes a fork certain: liars who are a quorum with F others (F + 1 of 3F + 1), all
 * of them twice. The others, 2F, are in two halves that hear nothing of each other; then these
 * meet. `masked`: each keeps its own processes of the liars for ever. */
static void make_fork(struct cr_plan *plan, bool masked)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 1);
    const uint64_t until_us = plan->faults_until_us;
    const uint64_t from_us = until_us / 20 + cr_prng_below(&prng, until_us / 4);
    const uint64_t to_us = from_us + until_us / 2 + cr_prng_below(&prng, until_us / 8);
    const uint32_t faulty = (plan->nodes_count - 1) / 3;
    uint32_t half = 0, others = 0;
    plan->setup.network_kind %= 2; /* near, so that both get far enough */
    plan->setup.equal_stakes = 1;
    plan->setup.changes = plan->setup.joiner = 0; /* a quorum on each side, to the last node */
    /* An epoch must end during the split. Afterwards both halves may stand still. */
    if (masked) plan->setup.epoch_rounds = between(&prng, 3, 60);
    plan->setup.liars = 0;
    while ((uint32_t)__builtin_popcount(plan->setup.liars) < plan->nodes_count - 2 * faulty)
        plan->setup.liars |= 1u << cr_prng_below(&prng, plan->nodes_count);
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        if (!((plan->setup.liars >> i) & 1) && others++ % 2 == 0) half |= 1u << i;
    }
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        if (((plan->setup.liars >> i) & 1) == 0) continue;
        cr_plan_add(plan, CR_FAULT_TWIN, i, half | (plan->setup.liars & ~(1u << i)), from_us,
                    masked ? until_us : to_us)
            ->value = NEVER_MS;
    }
    cr_plan_add(plan, CR_FAULT_SPLIT, 0, half, from_us, to_us)->value = NEVER_MS;
}

/* Each correct node hears the next one too late for its first vertices of an epoch. So no correct
 * vertex of round 1 has a quorum of votes, and a false one can be the only leader. */
static void make_circle(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 2);
    const uint32_t us = between(&prng, plan->setup.round_timeout_us / 2, 800000);
    const uint32_t liars = plan->setup.liars;
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        uint32_t next = (i + 1) % plan->nodes_count;
        while (liars >> next & 1)
            next = (next + 1) % plan->nodes_count;
        if (liars >> i & 1) continue;
        cr_plan_add(plan, CR_FAULT_LINK, i, 1u << next, 0, plan->faults_until_us)->value = us;
    }
}

/* All liars are late in the first half, always or by turns, for everybody or for some, and silent
 * in the second. Nothing else that a seed draws changes the speed. */
static void make_late(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SWARM, 3);
    struct cr_sim_setup *setup = &plan->setup;
    const uint32_t everyone = (1u << plan->nodes_count) - 1;
    const uint64_t until_us = plan->faults_until_us;
    setup->idle_delay_us = setup->round_delay_us;
    setup->epoch_rounds = setup->epoch_ms = setup->changes = setup->joiner = 0;
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        const uint32_t some = 1u + (uint32_t)cr_prng_below(&prng, everyone - 1);
        const uint32_t group = cr_prng_below(&prng, 2) == 0 ? everyone & ~(1u << i) : some;
        const uint32_t us = between(&prng, 5000, 2 * setup->round_timeout_us);
        if (!(setup->liars >> i & 1)) continue;
        cr_plan_add(plan, CR_FAULT_LAST_MOMENT, i, group, 0, until_us / 2)->value = us;
        cr_plan_add(plan, CR_FAULT_MUTE, i, everyone & ~(1u << i), until_us / 2, until_us)->value =
            NEVER_MS;
    }
}

/* The rhythm of the profile lan, or that of wan in five regions. */
static void use_profile(struct cr_plan *plan)
{
    const bool is_wan = plan->seed / 2 % 2 == 1;
    const uint32_t delay_us = is_wan ? 25000 : 4000;
    plan->setup = (struct cr_sim_setup){.network_kind = is_wan ? CR_NETWORK_REGIONS : 0,
                                        .equal_stakes = 1,
                                        .gc_depth = CR_GC_DEPTH,
                                        .round_delay_us = delay_us,
                                        .idle_delay_us = delay_us,
                                        .round_timeout_us = 2 * delay_us + 30000,
                                        .checkpoint_commits = 256,
                                        .payload_bytes_max = 64 * 1024,
                                        .txs_count = plan->setup.txs_count,
                                        .liars = plan->setup.liars};
}

/* The operator changes the validators in half of the seeds that have epochs. Liars are F at most in
 * each (cr_sim_byz_is_bounded); where they may be more, what that is does not change. */
static void draw_changes(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 4);
    struct cr_sim_setup *setup = &plan->setup;
    const bool wanted = cr_prng_below(&prng, 2) == 0 || plan->scenario->operated;
    const uint32_t changes = 2 + (uint32_t)cr_prng_below(&prng, 30);
    const bool joiner = cr_prng_below(&prng, 2) == 0;
    if (!wanted || plan->expect != CR_EXPECT_HELD) return;
    if (setup->epoch_rounds == 0 && setup->epoch_ms == 0) return;
    setup->changes = changes;
    setup->joiner = joiner && plan->nodes_count > CR_SIM_NODES_MIN;
    if (setup->joiner && plan->scenario->operated && cr_prng_below(&prng, 2) == 0) {
        setup->joiner = 2;                 /* a standby: faults/owners.c */
        setup->changes = 1 + changes / 16; /* with more, it seldom stays one */
    }
}

/* The joiner, if there is one, and up to F others. */
static void draw_absent(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 11);
    if (plan->scenario->faults != ABSENCES) return;
    plan->absent = (uint32_t)(plan->setup.joiner == 1) << (plan->nodes_count - 1);
    for (uint32_t left = 1 + (plan->nodes_count - 1) / 3; left > 0; left--)
        plan->absent |= 1u << cr_prng_below(&prng, plan->nodes_count);
}

/* In the default mix, one in eight of the seeds that reach protocol 2 or a later one. */
static void draw_counters(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 12);
    const bool is_drawn = plan->scenario->faults == ALL && cr_prng_below(&prng, 8) == 0;
    if (!cr_protocol_reaches(cr_plan_last_protocol(plan), CR_PROTOCOL_2)) return;
    if (plan->scenario->faults == COUNTER || is_drawn) plan->counters = CR_SIM_COUNTERS_MAX;
}

/* In the other scenarios, one in four of the seeds that reach a protocol with contracts. */
static void draw_calls(struct cr_plan *plan)
{
    struct cr_prng prng = cr_prng_stream(plan->seed, CR_PURPOSE_SETUP, 13);
    if (!cr_protocol_has(cr_plan_last_protocol(plan), CR_FEATURE_CONTRACTS)) return;
    if (plan->scenario->faults == CONTRACTS || cr_prng_below(&prng, 4) == 0)
        plan->calls = CR_SIM_CALLS_MAX;
}

void cr_plan_make(struct cr_plan *plan, uint64_t seed, uint32_t nodes_count, uint64_t until_us,
                  const struct cr_scenario *scenario, uint32_t protocol)
{
    CR_ASSERT(nodes_count >= CR_SIM_NODES_MIN && nodes_count <= CR_SIM_NODES_MAX);
    *plan = (struct cr_plan){.seed = seed,
                             .scenario = scenario,
                             .nodes_count = nodes_count,
                             .faults_until_us = until_us,
                             .expect = scenario->expect};
    draw_setup(plan);
    draw_protocol(plan, protocol);
    plan->fast = plan->seed % 5 > 0;
    draw_epochs(plan);
    draw_changes(plan);
    draw_absent(plan);
    draw_counters(plan);
    draw_calls(plan);
    if (cr_scenario_is_gain(scenario)) {
        cr_strategy_plan(plan);
        return;
    }
    if (scenario->expect == CR_EXPECT_FORK || scenario->expect == CR_EXPECT_PROVED) {
        make_fork(plan, scenario->expect == CR_EXPECT_PROVED);
        return;
    }
    if (cr_scenario_is_late(scenario)) {
        make_late(plan);
        return;
    }
    if (cr_scenario_is_minority(scenario)) {
        cr_minority_plan(plan);
        return;
    }
    if (cr_scenario_is_pauses(scenario)) use_profile(plan);
    if (scenario->faults & BIT(COLLUDE)) cr_adversary_plan(plan);
    struct cr_prng coin = cr_prng_stream(seed, CR_PURPOSE_SWARM, 0);
    for (uint32_t kind = 1; kind < CR_FAULTS_END; kind++) {
        const bool heads = cr_prng_next(&coin) & 1;
        const bool left_out = scenario->swarm && !heads && !(SPECIAL >> kind & 1);
        if (!(scenario->faults >> kind & 1) || left_out || kind == CR_FAULT_COLLUDE) continue;
        if (cr_fault_is_lie((enum cr_fault)kind) && plan->setup.liars == 0) continue;
        struct cr_prng prng = cr_prng_stream(seed, CR_PURPOSE_FAULTS, kind);
        const uint32_t count = between(&prng, 1, rows[kind].entries_max);
        for (uint32_t i = 0; i < count; i++) {
            CR_ASSERT(plan->entries_count < CR_PLAN_ENTRIES_MAX);
            plan->entries[plan->entries_count] = draw(plan, (enum cr_fault)kind, &prng);
            plan->entries_count++;
        }
    }
    let_few_forget(plan);
    if (scenario->faults == TIMES) make_circle(plan);
    CR_ASSERT(plan->expect != CR_EXPECT_HELD || cr_plan_is_within_f(plan));
}

static bool remove_number(struct cr_plan *plan, uint64_t number)
{
    const uint32_t count = plan->entries_count;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (plan->entries[i].number != number) plan->entries[kept++] = plan->entries[i];
    }
    plan->entries_count = kept;
    return kept < count;
}

const char *cr_plan_skip(struct cr_plan *plan, const char *list)
{
    while (list && *list) {
        char *end;
        const unsigned long number = strtoul(list, &end, 10);
        if (end == list || (*end != 0 && *end != ',')) return list;
        if (!remove_number(plan, number)) return list;
        list = *end == ',' ? end + 1 : end;
    }
    return NULL;
}

void cr_plan_print(const struct cr_plan *plan)
{
    const struct cr_sim_setup *setup = &plan->setup;
    printf("seed 0x%" PRIx64 ": protocol %" PRIu32 ", %" PRIu32
           " nodes, %s stakes, network %" PRIu32 ", %" PRIu32 " transactions\n"
           "  gc depth %" PRIu32 ", window %" PRIu32 ", round delay %" PRIu32 " us, idle %" PRIu32
           " us, timeout %" PRIu32 " us, checkpoint every %" PRIu32 " commits\n",
           plan->seed, cr_max32(plan->protocol, CR_PROTOCOL_1), plan->nodes_count,
           setup->equal_stakes ? "equal" : "unequal", setup->network_kind, setup->txs_count,
           setup->gc_depth, setup->round_window ? setup->round_window : CR_ROUND_WINDOW,
           setup->round_delay_us, setup->idle_delay_us, setup->round_timeout_us,
           setup->checkpoint_commits);
    if (plan->signal_ms > 0)
        printf("  signals for protocol %" PRIu32 " from %.3f s\n", cr_plan_last_protocol(plan),
               plan->signal_ms / 1e3);
    if (plan->absent != 0) printf("  nodes %04" PRIx32 " may be absent\n", plan->absent);
    if (plan->counters > 0) printf("  %" PRIu32 " clients of the counter\n", plan->counters);
    if (plan->calls > 0) printf("  %" PRIu32 " transactions for contracts\n", plan->calls);
    printf("  faults until %.3f s\n", (double)plan->faults_until_us / 1e6);
    for (uint32_t i = 0; i < plan->entries_count; i++) {
        const struct cr_plan_entry *entry = &plan->entries[i];
        const struct fault_row *row = &rows[entry->fault];
        printf("  %3" PRIu32 " %-10s %8.3f .. %8.3f s  node %-2" PRIu32 " group %04" PRIx32
               "  %7" PRIu32 " %s\n",
               entry->number, row->name, (double)entry->from_us / 1e6, (double)entry->to_us / 1e6,
               entry->node, entry->group, entry->value, row->text);
    }
}
