/* SPDX-License-Identifier: Apache-2.0 */
/* What a core of protocol 2 does with reputation, and what it reports about its windows. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { WINDOW = 4, EPOCH_ROUNDS = 12, WITHOUT_LAST = ALL & ~(1 << 3) };
#define ONE CR_SCORE_ONE

static struct {
    uint32_t leaders[TESTING_ROUNDS]; /* bit mask, by commit */
    uint32_t windows;
    struct cr_epoch_counts counts;
    uint32_t counts_given;
} seen;

static void note_commit(const struct cr_effect *effect)
{
    if (effect->kind != CR_EFFECT_COMMIT) return;
    const struct cr_commit *commit = &effect->commit.record;
    const struct cr_schedule_state *state = effect->commit.schedule;
    for (uint32_t i = 0; i < commit->leaders_count; i++)
        seen.leaders[commit->index] |= 1u << commit->leaders[i].author;
    seen.windows += effect->commit.ends_window;
    if (cr_schedule_counts(commit, state->bytes, sizeof *state, &seen.counts)) seen.counts_given++;
}

/* An observer, so that the test writes all vertices. Seats 0 to 2 have the reputation ONE. */
static void start_with(uint32_t protocol, uint32_t window, uint64_t reputation_of_last)
{
    struct cr_core_config config = usual_config();
    config.observer = true;
    config.score_window = window;
    config.epoch.timestamp_ms = TESTING_WALL_MS;
    config.epoch_rounds = EPOCH_ROUNDS;
    for (uint32_t a = 0; a < NODES; a++)
        config.reputation[a] = a < 3 ? ONE : reputation_of_last;
    memset(&seen, 0, sizeof seen);
    on_effect = note_commit;
    core_protocol = protocol;
    start_configured(&config, (struct cr_event){0}, 0);
}

static void deliver_rounds(uint32_t from, uint32_t to, uint32_t authors)
{
    for (uint32_t round = from; round <= to; round++)
        deliver_round(round, authors, round == 1 ? ALL : authors);
}

/* Goal: a validator below half of the median does not lead in the first window, and leads again
 * after it has served well. Protocol 1 ignores reputation. */
static void low_reputation_does_not_lead_first(void **state)
{
    (void)state;
    static const struct {
        uint64_t reputation;
        uint32_t protocol, first_leaders;
    } rows[] = {{ONE / 2 - 1, CR_PROTOCOL_2, WITHOUT_LAST},
                {0, CR_PROTOCOL_2, WITHOUT_LAST},
                {ONE / 2, CR_PROTOCOL_2, ALL},
                {0, CR_PROTOCOL_1, ALL}};
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        start_with(rows[i].protocol, 2 * WINDOW, rows[i].reputation);
        deliver_rounds(1, EPOCH_ROUNDS, ALL);
        for (uint32_t index = 1; index <= 2 * WINDOW; index++)
            assert_int_equal(seen.leaders[index], rows[i].first_leaders);
        assert_int_equal(seen.leaders[2 * WINDOW + 1], ALL);
        free_core();
    }
}

/* Goal: the closing commit of protocol 2, and no other, has the counts. Seat 3 stops after round
 * 4. The first window misses the support of its last round. */
static void the_closing_commit_has_the_counts(void **state)
{
    (void)state;
    for (uint32_t protocol = 0; protocol < 2; protocol++) {
        start_with(protocol ? CR_PROTOCOL_2 : CR_PROTOCOL_1, WINDOW, ONE);
        deliver_rounds(1, 4, ALL);
        deliver_round(5, WITHOUT_LAST, ALL);
        deliver_rounds(6, EPOCH_ROUNDS + 4, WITHOUT_LAST);
        assert_true(core_stats().closed);
        assert_int_equal(seen.counts_given, protocol);
        free_core();
    }
    assert_int_equal(seen.counts.rounds, EPOCH_ROUNDS - 1);
    assert_int_equal(seen.counts.windows, EPOCH_ROUNDS / WINDOW);
    assert_int_equal(seen.counts.seen[0], EPOCH_ROUNDS);
    assert_int_equal(seen.counts.seen[3], 4);
    assert_int_equal(seen.counts.last_seen[0], EPOCH_ROUNDS);
    assert_int_equal(seen.counts.last_seen[3], 4);
    assert_int_equal(seen.counts.score_sums[0], ONE * 3 / 4 + 2 * ONE);
    assert_int_equal(seen.counts.score_sums[3], ONE * 3 / 4);
}

/* Goal: the statistics after two windows, in the second of which seat 3 is silent. */
static void statistics_show_the_last_window(void **state)
{
    (void)state;
    struct cr_reputation_stats stats;
    start_with(CR_PROTOCOL_2, WINDOW, ONE);
    cr_core_reputation_stats(core, &stats);
    assert_false(stats.scored);
    deliver_rounds(1, 4, ALL);
    deliver_round(5, WITHOUT_LAST, ALL);
    deliver_rounds(6, 2 * WINDOW + 2, WITHOUT_LAST);
    cr_core_reputation_stats(core, &stats);
    assert_true(stats.scored);
    assert_int_equal(stats.windows_total, 2);
    assert_int_equal(seen.windows, 2);
    assert_int_equal(stats.bad_changes_total, 1);
    assert_int_equal(stats.bad_stake, ONE / 4);
    assert_int_equal(stats.median, ONE);
    const struct cr_reputation_seat *good = &stats.seats[0], *silent = &stats.seats[3];
    assert_true(good->score == ONE && good->timely == ONE && good->voted == ONE);
    assert_true(good->uptime == ONE && good->slots_committed == 8 && good->slots_skipped == 0);
    assert_true(silent->score == 0 && silent->timely == ONE / 4 && silent->voted == 0);
    assert_int_equal(silent->uptime, 4 * ONE / 7);
    assert_true(silent->slots_committed == 4 && silent->slots_skipped == 4);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(low_reputation_does_not_lead_first),
        cmocka_unit_test(the_closing_commit_has_the_counts),
        cmocka_unit_test(statistics_show_the_last_window),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
