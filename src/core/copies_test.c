/* SPDX-License-Identifier: Apache-2.0 */
/* Which copies a core takes while its host runs bars (docs/spec/copies.md). */
#include "base/testing/unit.h"

#include "core/core_internal.h"
#include "core/testing.h"

enum { LIAR = 3, CORRECT = ALL & ~(1 << LIAR) };

static void tell_bars(uint32_t authors)
{
    step(&(struct cr_event){.kind = CR_EVENT_BARS, .bars = {{{authors}}, .in_force = true}});
}

static int set_up(void **state)
{
    struct cr_core_config config = usual_config();
    (void)state;
    config.observer = true;
    config.waiting_bytes_max = 1; /* of a vertex that waits only the head is kept */
    start_configured(&config, (struct cr_event){0}, 0);
    tell_bars(0);
    deliver_round(1, ALL, ALL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static struct cr_header copy_of(uint32_t round, uint32_t salt)
{
    struct cr_header header = *write_header(round, LIAR, ALL);
    header.timestamp_ms -= salt;
    return header;
}

static bool is_accepted(const struct cr_header *header, bool is_listed)
{
    struct cr_event event = {.kind = CR_EVENT_VERTEX, .peer = 1};
    event.vertex = (struct cr_event_vertex){header, digest_of(header), ++bodies};
    event.listed = is_listed;
    step(&event);
    return count_effects(CR_EFFECT_STORE) == 1;
}

static void a_barred_author_needs_a_list(void **state)
{
    (void)state;
    const struct cr_header first = copy_of(2, 0), second = copy_of(2, 1);
    struct cr_hash ours;
    assert_true(is_accepted(&first, false));
    assert_false(is_accepted(&second, false));
    assert_int_equal(count_effects(CR_EFFECT_EVIDENCE), 1);
    tell_bars(1 << LIAR);
    assert_false(is_accepted(&second, false));
    assert_true(is_accepted(&second, true));
    assert_true(cr_core_first_copy(core, 2, LIAR, &ours));
    assert_memory_equal(ours.bytes, digest_of(&first).bytes, CR_HASH_BYTES);

    deliver_round(2, CORRECT, ALL);
    digests[2][LIAR] = ours;
    const struct cr_header later = copy_of(3, 0);
    assert_false(is_accepted(&later, false));
    assert_false(cr_core_first_copy(core, 3, LIAR, &ours));
    assert_true(is_accepted(&later, true));
}

/* The barred author is all of F, so whoever else builds on a copy is correct. */
static void a_correct_builder_vouches_for_a_copy(void **state)
{
    (void)state;
    const struct cr_header copy = copy_of(2, 0);
    const struct cr_ref ref = {2, LIAR, digest_of(&copy)};
    tell_bars(1 << LIAR);
    deliver_round(2, CORRECT, ALL);
    digests[2][LIAR] = ref.digest;
    deliver(write_header(3, LIAR, ALL));
    assert_false(cr_core_is_vouched_for(core, &ref));
    deliver(write_header(3, 1, ALL));
    assert_true(cr_core_is_vouched_for(core, &ref));
    core->peers[1].gc_round = 2; /* it may have built on it unseen */
    assert_false(cr_core_is_vouched_for(core, &ref));
}

static void a_first_copy_that_waits_is_still_evidence(void **state)
{
    (void)state;
    struct cr_header waiting = copy_of(2, 0);
    const struct cr_header second = copy_of(2, 1);
    waiting.parent_digests[1].bytes[0]++;
    assert_false(is_accepted(&waiting, false));
    assert_int_equal(core_stats().stripped_total, 1);
    assert_false(is_accepted(&second, false));
    assert_int_equal(count_effects(CR_EFFECT_EVIDENCE), 1);
}

/* Records are no proof: more than F stake must vouch for their digests. */
static void one_member_confirms_no_commit(void **state)
{
    (void)state;
    const struct cr_claim claim = {
        .from = 1, .count = 2, .previous = core->chain.digest, .digests = {{{1}}, {{2}}}};
    cr_sync_confirm_extend(core, LIAR, &claim);
    cr_sync_confirm_vouch(core, LIAR, 2, &claim.digests[1]);
    cr_sync_confirm_vouch(core, 1, 2, &claim.digests[0]);
    assert_false(cr_sync_is_confirmed(core, 1, &claim.digests[0]));
    cr_sync_confirm_vouch(core, 1, 1, &claim.digests[0]);
    assert_true(cr_sync_is_confirmed(core, 1, &claim.digests[0]));
    assert_false(cr_sync_is_confirmed(core, 1, &claim.digests[1]));
    assert_false(cr_sync_is_confirmed(core, 2, &claim.digests[1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_barred_author_needs_a_list, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_first_copy_that_waits_is_still_evidence, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_correct_builder_vouches_for_a_copy, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_member_confirms_no_commit, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
