/* SPDX-License-Identifier: Apache-2.0 */
/* Catching up from several peers (docs/spec/sync.md 8.2): the order of the ranges, silent peers,
 * and chains that do not fit together. One core of four is behind; the test answers its requests.
 * That whole nodes catch up while peers lie is checked by the simulator (scenario servers). */
#include "base/testing/unit.h"

#include "core/testing.h"

enum {
    SECOND = 1000 * 1000,
    TICK_US = 10 * 1000,
    ASKED_MAX = 256,
    TRUE_CHAIN = 1,
    FALSE_CHAIN = 2
};

static struct cr_effect asked[ASKED_MAX]; /* for ranges, oldest first */
static uint32_t asked_count, given, fetches, accused /* bit mask */;

static void watch(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_SYNC && asked_count < ASKED_MAX) asked[asked_count++] = *effect;
    if (effect->kind == CR_EFFECT_GIVE) given++;
    if (effect->kind == CR_EFFECT_FETCH) fetches++;
    if (effect->kind == CR_EFFECT_FORGED) accused |= 1u << effect->peer;
}

static void start_behind(uint64_t commits_of_others)
{
    on_effect = watch;
    asked_count = given = fetches = accused = 0;
    start_core(0, commits_of_others);
    send_status(1, commits_of_others);
}

/* Answers with all commits, by one of two chains. */
static void answer(const struct cr_effect *request, uint8_t chain)
{
    static struct cr_claim claim;
    const uint64_t from = request->range.from_commit;
    claim = (struct cr_claim){.from = from, .count = request->range.commits};
    if (from > 1) claim.previous = (struct cr_hash){{chain, (uint8_t)(from - 1)}};
    for (uint32_t i = 0; i < claim.count; i++)
        claim.digests[i] = (struct cr_hash){{chain, (uint8_t)(from + i)}};
    struct cr_event range = {.kind = CR_EVENT_RANGE, .peer = request->peer};
    range.range.lane = request->range.lane;
    range.range.from_commit = from;
    range.range.to_commit = from + claim.count - 1;
    range.range.claim = &claim;
    step(&range);
}

/* Several ranges are requested at a time, from different peers. Whatever answer comes first, their
 * vertices go into the DAG in the order of the chain. */
static void ranges_are_delivered_in_order(void **state)
{
    (void)state;
    start_behind(1000);
    assert_int_equal(asked_count, CR_SYNC_LANES);
    assert_true(asked[0].peer != asked[1].peer && asked[1].peer != asked[2].peer);
    assert_int_equal(asked[0].range.from_commit, 1);
    answer(&asked[2], TRUE_CHAIN);
    answer(&asked[1], TRUE_CHAIN);
    assert_int_equal(given, 0);
    answer(&asked[0], TRUE_CHAIN);
    assert_int_equal(given, 3);
    for (uint32_t i = 0, next = 0; i < effects.count; i++) {
        if (effects.items[i].kind == CR_EFFECT_GIVE)
            assert_int_equal(effects.items[i].range.lane, asked[next++].range.lane);
    }
    free_core();
}

/* A peer does not answer. Its range is requested from another one, and it is not accused. */
static void silent_peers_are_replaced(void **state)
{
    (void)state;
    start_behind(1000);
    const uint32_t before = asked_count;
    wait_us(SECOND);
    assert_true(core_stats().sync_handovers_total > 0);
    assert_true(asked_count > before);
    assert_int_equal(asked[before].range.from_commit, asked[0].range.from_commit);
    assert_int_not_equal(asked[before].peer, asked[0].peer);
    assert_int_equal(accused, 0);
    free_core();
}

/* Two ranges do not fit together: one of the two peers has lied, and this node cannot know which.
 * It accuses neither, and requests the second range from another peer. */
static void conflicting_ranges_accuse_nobody(void **state)
{
    (void)state;
    start_behind(1000);
    const uint32_t before = asked_count;
    answer(&asked[0], TRUE_CHAIN);
    answer(&asked[1], FALSE_CHAIN);
    assert_int_equal(accused, 0);
    assert_int_equal(given, 1);
    assert_true(asked_count > before);
    assert_int_equal(asked[before].range.from_commit, asked[1].range.from_commit);
    assert_int_not_equal(asked[before].peer, asked[1].peer);
    free_core();
}

/* A peer claims another chain, consistent in itself. When this node has decided the first of these
 * commits itself, it accuses that peer. */
static void forged_chains_are_detected(void **state)
{
    (void)state;
    start_behind(1000);
    answer(&asked[0], FALSE_CHAIN);
    assert_int_equal(given, 1);
    for (uint32_t r = 1; commits == 0; r++) {
        assert_int_equal(accused, 0);
        assert_true(r < 10);
        deliver_round(r, OTHERS, r == 1 ? ALL : OTHERS);
    }
    assert_int_equal(accused, 1u << asked[0].peer);
    free_core();
}

/* The others have decided by vertices that are in no range. They are requested from one peer after
 * the other: to have none is no fault. */
static void uncommitted_vertices_are_requested_in_turn(void **state)
{
    (void)state;
    uint32_t peers = 0;
    start_behind(20);
    for (uint32_t next = 0; now_us < UINT64_C(9) * SECOND; wait_us(TICK_US)) {
        while (next < asked_count) {
            const struct cr_effect request = asked[next++ % ASKED_MAX];
            if (request.range.commits > 0) {
                answer(&request, TRUE_CHAIN);
                struct cr_event end = {.kind = CR_EVENT_GIVEN, .peer = request.peer};
                end.range.lane = request.range.lane;
                step(&end);
                continue;
            }
            peers |= 1u << request.peer;
            struct cr_event none = {.kind = CR_EVENT_RANGE, .peer = request.peer};
            none.range.lane = request.range.lane;
            none.range.from_commit = request.range.from_commit;
            none.range.to_commit = request.range.from_commit - 1;
            step(&none);
        }
    }
    assert_int_equal(peers, OTHERS);
    assert_int_equal(accused, 0);
    free_core();
}

/* A vertex references a missing one. While ranges may bring that, it is not fetched. When they have
 * reached the newest commits it is, although a liar claims more. */
static void missing_vertices_are_fetched_near_the_end(void **state)
{
    (void)state;
    start_behind(20);
    send_status(3, UINT64_MAX);
    deliver_round(1, OTHERS, ALL);
    digests[1][3].bytes[0] ^= 1;
    deliver(write_header(2, 1, OTHERS));
    wait_us(SECOND / 10);
    assert_int_equal(fetches, 0);
    answer(&asked[0], TRUE_CHAIN);
    assert_true(core_stats().syncing);
    assert_int_equal(fetches, 1);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_are_delivered_in_order),
        cmocka_unit_test(silent_peers_are_replaced),
        cmocka_unit_test(conflicting_ranges_accuse_nobody),
        cmocka_unit_test(forged_chains_are_detected),
        cmocka_unit_test(uncommitted_vertices_are_requested_in_turn),
        cmocka_unit_test(missing_vertices_are_fetched_near_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
