/* SPDX-License-Identifier: Apache-2.0 */
/* When a core sends smaller payloads (docs/spec/payloads.md). */
#include "base/testing/unit.h"

#include "core/core_internal.h"
#include "core/testing.h"

enum { KIB = 1024, FULL = 256 * KIB, SMALL = 64 * KIB, AUTHOR = 3 };
enum { FAST_US = 20000, SLOW_US = 130000, OVERDUE_US = 210000 };

static uint32_t payload_max, next_round;

static void note_payload_max(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_PROPOSE) payload_max = effect->header->payload_bytes;
}

static int begin(void **state)
{
    struct cr_core_config config = usual_config();
    (void)state;
    config.payload_bytes_max = FULL;
    config.round_timeout_us = FAST_US;
    on_effect = note_payload_max;
    next_round = 1;
    start_configured(&config, (struct cr_event){0}, 0);
    sign_own();
    return 0;
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static void deliver_payload(uint32_t round, uint32_t peer, uint32_t bytes)
{
    struct cr_header *header = write_header(round, AUTHOR, ALL);
    header->payload_count = 1;
    header->payload_bytes = bytes;
    digests[round][AUTHOR] = digest_of(header);
    step(&(struct cr_event){
        .kind = CR_EVENT_VERTEX, .peer = peer, .vertex = {header, digest_of(header), ++bodies}});
}

/* AUTHOR's next vertex has a payload. It comes from `peer`, and the rest of the round comes after
 * `us`. Returns what this node may then put into its vertex, which it signs with `used` bytes. */
static uint32_t run_round(uint32_t peer, uint64_t us, uint32_t used)
{
    const uint32_t round = next_round++;
    deliver_payload(round, peer, peer == AUTHOR ? KIB : 40 * KIB);
    wait_us(us);
    deliver_round(round, 1 << 1 | 1 << 2, ALL);
    assert_int_equal(proposal.round, round + 1);
    proposal.payload_bytes = used;
    proposal.payload_count = used > 0;
    sign_own();
    return payload_max;
}

static void run_fast_rounds(uint32_t count, uint32_t expected_bytes)
{
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(run_round(AUTHOR, FAST_US, 0), expected_bytes);
}

static void lose_credit(void)
{
    run_fast_rounds(4, FULL);
    assert_int_equal(run_round(2, FAST_US, 0), FULL);
}

static void slow_rounds_alone_change_nothing(void **state)
{
    (void)state;
    run_fast_rounds(4, FULL);
    for (uint32_t i = 0; i < 4; i++)
        assert_int_equal(run_round(AUTHOR, SLOW_US, 0), FULL);
}

static void a_slow_round_after_a_detour_limits_the_next_rounds(void **state)
{
    (void)state;
    lose_credit();
    assert_int_equal(run_round(AUTHOR, SLOW_US, SMALL), SMALL);
    for (uint32_t i = 1; i < 64; i++)
        assert_int_equal(run_round(AUTHOR, FAST_US, SMALL), SMALL);
    run_fast_rounds(1, FULL);
}

static void unused_bytes_are_saved_for_a_large_transaction(void **state)
{
    (void)state;
    lose_credit();
    assert_int_equal(run_round(AUTHOR, SLOW_US, 0), SMALL);
    run_fast_rounds(1, 2 * SMALL);
    run_fast_rounds(1, 3 * SMALL);
    run_fast_rounds(2, FULL);
    assert_int_equal(run_round(AUTHOR, FAST_US, FULL), FULL);
    run_fast_rounds(1, SMALL);
}

static void a_pause_without_payloads_is_no_slow_round(void **state)
{
    (void)state;
    lose_credit();
    for (; next_round < 12; next_round++) {
        wait_us(FAST_US);
        deliver_round(next_round, OTHERS, ALL);
        wait_us(cr_core_deadline_us(core) - now_us);
        sign_own();
    }
    wait_us(OVERDUE_US);
    run_fast_rounds(1, FULL);
}

/* The first commit needs three rounds. */
static void an_overdue_commit_limits_one_payload(void **state)
{
    (void)state;
    assert_int_equal(run_round(AUTHOR, OVERDUE_US, 0), SMALL);
    (void)run_round(AUTHOR, FAST_US, 0);
    run_fast_rounds(2, FULL);
}

static void an_overdue_commit_after_a_detour_empties_the_vertex(void **state)
{
    (void)state;
    assert_int_equal(run_round(2, OVERDUE_US, 0), 0);
}

static void a_commit_since_the_last_proposal_is_not_overdue(void **state)
{
    (void)state;
    run_fast_rounds(4, FULL);
    deliver_payload(5, AUTHOR, KIB);
    wait_us(FAST_US);
    deliver_round(5, 1 << 1 | 1 << 2, ALL);
    wait_us(FAST_US);
    deliver_payload(6, AUTHOR, KIB);
    deliver_round(6, 1 << 1 | 1 << 2, ALL); /* commits while our vertex of round 6 is signed */
    wait_us(OVERDUE_US);
    sign_own();
    assert_int_equal(proposal.round, 7);
    assert_int_equal(payload_max, FULL);
}

static void a_heavy_parent_disturbs_like_a_detour(void **state)
{
    (void)state;
    for (uint32_t peer = 1; peer < NODES; peer++)
        step(&(struct cr_event){
            .kind = CR_EVENT_PEER, .peer = peer, .up = true, .sends_have = true});
    for (uint32_t round = 1; round <= 2; round++) {
        deliver_payload(round, AUTHOR, FULL);
        wait_us(round == 1 ? FAST_US : SLOW_US);
        deliver_round(round, 1 << 1 | 1 << 2, ALL & ~(1u << AUTHOR));
        wait_us(FAST_US);
        assert_int_equal(proposal.round, round + 1);
        sign_own();
    }
    assert_int_equal(payload_max, SMALL);
}

static void other_authors_get_smaller_shares_at_once(void **state)
{
    (void)state;
    lose_credit();
    assert_int_equal(run_round(AUTHOR, FAST_US, FULL), FULL);
    assert_true(cr_load_share(core, 1) > FULL);
    assert_int_equal(run_round(AUTHOR, SLOW_US, 0), SMALL);
    assert_true(cr_load_share(core, 1) < FULL / 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slow_rounds_alone_change_nothing),
        TEST(a_slow_round_after_a_detour_limits_the_next_rounds),
        TEST(unused_bytes_are_saved_for_a_large_transaction),
        TEST(a_pause_without_payloads_is_no_slow_round),
        TEST(an_overdue_commit_limits_one_payload),
        TEST(an_overdue_commit_after_a_detour_empties_the_vertex),
        TEST(a_commit_since_the_last_proposal_is_not_overdue),
        TEST(a_heavy_parent_disturbs_like_a_detour),
        TEST(other_authors_get_smaller_shares_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
