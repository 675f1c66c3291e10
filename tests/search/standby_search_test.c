/* SPDX-License-Identifier: Apache-2.0 */
/* standby_search_test.c: the search for outages that stop a chain of four members, although its
 * operators are careful (README.md#standbys). Its epochs really end early.
 *
 *   CR_STANDBY_SEEDS=N   so many histories of each protocol */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "ledger/staking/replacement.h"
#include "ledger/testing/staking.h"

enum {
    SEEDS = 100,
    STEPS = 8,
    MEMBERS = 4,
    DEAD = MEMBERS, /* the standby that never answers */
    SPARE,          /* a standby that runs, in two of three histories */
    SEATS,
    EPOCH_MS = 600000,
    READY_MS = EPOCH_MS / 4,
    LIMIT_MS = 4000,
    TICK_MS = LIMIT_MS / 8,
};

enum verdict {
    GOES_ON,
    TWO_FAULTS,   /* a seat has answered and then failed, and so has another one */
    WEAKER,       /* it stands, and would go on without the standby that never answered */
    CULPRIT_KEPT, /* it stands, and a tombstoned member has the vote that a ready seat needs */
    NOT_REPLACED, /* the same with any other silent member */
    VERDICTS,
};

struct node {
    bool runs, is_culprit;
    bool was_chosen_in_good_faith; /* it has got its votes just after it had stopped */
    uint64_t stopped_ms, next_ready_ms, answered_index;
    uint32_t seen, last_seen;
};

struct network {
    struct world *world;
    struct node nodes[SEATS];
    uint64_t now_ms;
    /* Of the running epoch. */
    uint32_t ticks;
    struct cr_entry_committee votes;
    struct cr_silence_rule rule;
    struct cr_silence silence;
};

/* ---- the nodes and their consensus, by docs/spec/replacement.md ---- */

/* For the next commit. The fixture adds a time of its own; the difference may wrap. */
static void set_clock(struct network *net)
{
    net->world->waited_ms = net->now_ms - 10 * (world_head(net->world)->index + 1);
}

static void begin_epoch(struct network *net)
{
    const struct cr_entry_committee before = net->votes;
    net->ticks = 0;
    net->votes = votes_in(net->world, chain_epoch(net->world));
    net->rule = cr_replacement_get(&net->world->host.state).rule;
    net->silence.alarm_index = 0;
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct node *node = &net->nodes[seat];
        net->silence.ms[seat] = net->rule.carried_ms[seat];
        node->seen = node->last_seen = 0;
        node->was_chosen_in_good_faith = before.stake[seat] == 0 && !node->runs &&
                                         node->stopped_ms > 0 &&
                                         net->now_ms <= node->stopped_ms + READY_MS;
        if (before.stake[seat] > 0) node->next_ready_ms = 0;
    }
}

static void end_epoch(struct network *net)
{
    struct cr_epoch_counts *counts = &net->world->counts;
    *counts = (struct cr_epoch_counts){.rounds = net->ticks, .silence = net->silence};
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        counts->seen[seat] = net->nodes[seat].seen;
        counts->last_seen[seat] = net->nodes[seat].last_seen;
    }
    set_clock(net);
    end_epochs(net->world, 1);
    begin_epoch(net);
}

static void send(struct network *net, uint32_t seat, enum cr_op_type type)
{
    set_clock(net);
    assert_int_equal(by_owner(net->world, type, seat, 0), CR_RESULT_OK);
}

static void send_what_is_due(struct network *net, uint32_t seat)
{
    struct node *node = &net->nodes[seat];
    if (net->now_ms < node->next_ready_ms && node->answered_index >= net->silence.alarm_index)
        return;
    if (stake_at(net->world, seat).jailed_until > 0) send(net, seat, CR_OP_UNJAIL);
    if (net->votes.stake[seat] == 0) send(net, seat, CR_OP_READY);
    node->next_ready_ms = net->now_ms + READY_MS / 3;
    node->answered_index = net->silence.alarm_index;
}

static bool has_silent(const struct network *net, uint32_t divisor)
{
    const struct cr_authors silent = cr_silence_find(&net->rule, &net->silence, divisor);
    return !cr_authors_is_empty(&silent);
}

static void tick(struct network *net)
{
    const bool waits = net->ticks * TICK_MS < net->rule.wait_ms;
    const uint32_t most_ms = waits ? LIMIT_MS * 3 / 4 : LIMIT_MS;
    net->now_ms += TICK_MS;
    net->ticks++;
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        struct node *node = &net->nodes[seat];
        uint32_t *silent_ms = &net->silence.ms[seat];
        if (net->votes.stake[seat] == 0) continue;
        *silent_ms = node->runs ? 0 : (uint32_t)cr_min(*silent_ms + TICK_MS, most_ms);
        node->seen += node->runs;
        if (node->runs) node->last_seen = net->ticks;
    }
    if (waits || !has_silent(net, 4))
        net->silence.alarm_index = 0;
    else if (net->silence.alarm_index == 0)
        net->silence.alarm_index = world_head(net->world)->index + 1;
    for (uint32_t seat = 0; seat < SEATS; seat++)
        if (net->nodes[seat].runs) send_what_is_due(net, seat);
    if (has_silent(net, 1) || net->ticks == EPOCH_MS / TICK_MS) end_epoch(net);
}

/* ---- the judge ---- */

static enum verdict judge(const struct network *net)
{
    enum verdict verdict = NOT_REPLACED;
    uint64_t down = 0;
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        const struct node *node = &net->nodes[seat];
        if (node->runs || net->votes.stake[seat] == 0) continue;
        down += net->votes.stake[seat];
        if (node->was_chosen_in_good_faith) verdict = TWO_FAULTS;
        if (node->is_culprit && node->stopped_ms < net->now_ms && verdict != TWO_FAULTS)
            verdict = CULPRIT_KEPT;
    }
    return 3 * down < cr_votes_total(&net->votes) ? GOES_ON : verdict;
}

/* ---- the operators. What they do depends on the seed alone, and not on the chain. ---- */

static void wait_for(struct network *net, uint64_t ms)
{
    for (const uint64_t end_ms = net->now_ms + ms; net->now_ms < end_ms && judge(net) == GOES_ON;)
        tick(net);
}

static uint32_t count_running(const struct network *net)
{
    uint32_t count = 0;
    for (uint32_t seat = 0; seat < SEATS; seat++)
        count += net->nodes[seat].runs;
    return count;
}

static void stop_node(struct network *net, uint32_t seat, bool equivocates)
{
    struct node *node = &net->nodes[seat];
    node->runs = false;
    node->stopped_ms = net->now_ms;
    node->is_culprit = equivocates;
    if (!equivocates) return;
    set_clock(net);
    assert_int_equal(report(net->world, seat, CR_CONFLICT_EQUIVOCATION, CR_GENESIS_EPOCH),
                     CR_RESULT_OK);
}

/* Three nodes always run. If the votes may have to move before the next node can stop, the
 * operators wait for as long as there have been outages, and at most for an epoch. */
static void take_step(struct network *net, struct cr_prng *prng, bool has_spare)
{
    const bool starts = count_running(net) < MEMBERS || cr_prng_below(prng, 4) == 0;
    const bool is_long = cr_prng_below(prng, 4) == 0;
    const bool equivocates = cr_prng_below(prng, 3) == 0;
    const uint32_t first = (uint32_t)cr_prng_below(prng, SEATS);
    wait_for(net, TICK_MS + cr_prng_below(prng, is_long ? 3 * EPOCH_MS : 4 * LIMIT_MS));
    if (!starts && has_spare) wait_for(net, cr_min(net->now_ms, EPOCH_MS) + UINT64_C(3) * LIMIT_MS);
    for (uint32_t i = 0; i < SEATS && judge(net) == GOES_ON; i++) {
        const uint32_t seat = (first + i) % SEATS;
        struct node *node = &net->nodes[seat];
        if (starts && !node->runs && node->stopped_ms > 0 && !node->is_culprit) {
            node->runs = true;
            node->next_ready_ms = 0;
            return;
        }
        if (!starts && node->runs) {
            stop_node(net, seat, equivocates && has_spare && seat < MEMBERS);
            return;
        }
    }
}

static enum verdict run_once(uint32_t protocol, uint32_t seed, bool has_dead_standby)
{
    struct cr_prng prng = cr_prng_stream(seed, 27, 0);
    struct network net = {.world = chain_new(SEATS, 1, 0)};
    struct cr_genesis *genesis = &net.world->genesis;
    const bool has_spare = cr_prng_below(&prng, 3) > 0;
    genesis->protocol = net.world->host.newest_protocol = protocol;
    genesis->params.epoch_ms = EPOCH_MS;
    net.world->epoch_ms = 0; /* or the fixture lets each epoch last that long */
    genesis->validators[DEAD].stake = genesis->validators[SPARE].stake = 0;
    genesis->validators[DEAD].standby_votes = has_dead_standby;
    genesis->validators[SPARE].standby_votes = has_spare;
    chain_set(net.world, "replace_ms", LIMIT_MS);
    chain_set(net.world, "committee_max", MEMBERS);
    chain_set(net.world, "economy", cr_prng_below(&prng, 2));
    chain_set(net.world, "absent_epochs", 1 + cr_prng_below(&prng, 2));
    chain_start(net.world)->unchecked = true;
    for (uint32_t seat = 0; seat < SEATS; seat++)
        net.nodes[seat].runs = seat < MEMBERS || (seat == SPARE && has_spare);
    begin_epoch(&net);
    for (uint32_t step = 0; step < STEPS; step++)
        take_step(&net, &prng, has_spare);
    cr_ledger_check(net.world->ledger);
    world_close(net.world);
    return judge(&net);
}

/* ---- tests ---- */

static void search(uint32_t protocol, uint32_t counts[VERDICTS])
{
    static const char *const labels[] = {"go on", "two faults", "weaker", "culprit kept",
                                         "not replaced"};
    const char *wanted = getenv("CR_STANDBY_SEEDS");
    const uint64_t seeds = cr_max(SEEDS, wanted ? strtoul(wanted, NULL, 10) : 0);
    uint32_t first[VERDICTS] = {0};
    for (uint32_t seed = 0; seed < seeds; seed++) {
        enum verdict verdict = run_once(protocol, seed, true);
        if (verdict > TWO_FAULTS && run_once(protocol, seed, false) == GOES_ON) verdict = WEAKER;
        if (counts[verdict]++ == 0) first[verdict] = seed;
    }
    for (uint32_t i = 0; i < VERDICTS; i++)
        if (counts[i] > 0) printf("%s: %u, first with seed %u\n", labels[i], counts[i], first[i]);
}

static void the_faults_of_protocol_3_are_found(void **state)
{
    uint32_t counts[VERDICTS] = {0};
    (void)state;
    search(CR_PROTOCOL_3, counts);
    assert_true(counts[WEAKER] > 0 && counts[CULPRIT_KEPT] > 0 && counts[NOT_REPLACED] > 0);
}

static void a_chain_of_the_newest_protocol_goes_on(void **state)
{
    uint32_t counts[VERDICTS] = {0};
    (void)state;
    search(CR_PROTOCOL_NEWEST, counts);
    assert_int_equal(counts[WEAKER] + counts[CULPRIT_KEPT] + counts[NOT_REPLACED], 0);
    assert_true(counts[TWO_FAULTS] < counts[GOES_ON] / 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_faults_of_protocol_3_are_found),
                                       cmocka_unit_test(a_chain_of_the_newest_protocol_goes_on)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
