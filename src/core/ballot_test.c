/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "core/ballot.h"

enum { SEATS = 8 };

static const struct cr_hash genesis_id = {{7}};
static const struct cr_epoch epoch = {
    .number = 3, .index = 90, .digest = {{1}}, .effects_digest = {{2}}, .committee = {{3}}};
/* N = 21, F = 6, Q = 15; seat 7 has no stake. */
static const uint64_t stake[SEATS] = {1, 2, 3, 4, 5, 5, 1, 0};
static struct cr_ballot ballot;
static struct cr_hash ours, theirs;

static void begin(void)
{
    struct cr_epoch other = epoch;
    other.effects_digest.bytes[31] = 1;
    assert_int_equal(cr_ballot_begin(&ballot, &genesis_id, &epoch, stake, SEATS), CR_OK);
    ours = cr_epoch_origin(&genesis_id, &epoch);
    theirs = cr_epoch_origin(&genesis_id, &other);
    assert_true(cr_hash_equal(&ballot.origin, &ours));
    assert_true(ballot.signers.faulty == 6 && ballot.signers.quorum == 15);
}

/* Votes count by stake, and each seat once. The ballot is complete at exactly a quorum. */
static void certificates_need_a_quorum(void **state)
{
    (void)state;
    begin();
    assert_false(cr_ballot_wants(&ballot, 7, &ours));
    assert_false(cr_ballot_wants(&ballot, SEATS, &ours));
    for (uint32_t seat = 0; seat < 5; seat++) {
        assert_false(cr_ballot_is_whole(&ballot)); /* 0, 1, 3, 6, 10 */
        assert_true(cr_ballot_wants(&ballot, seat, &ours));
        assert_false(cr_ballot_add(&ballot, seat, &ours));
        assert_false(cr_ballot_wants(&ballot, seat, &ours));
    }
    assert_true(cr_ballot_is_whole(&ballot));
    assert_false(cr_ballot_is_refuted(&ballot));
}

/* F stake for another origin does not refute ours, a little more does. A seat that votes for
 * both counts for both. */
static void more_than_f_refute_an_origin(void **state)
{
    (void)state;
    begin();
    assert_false(cr_ballot_add(&ballot, 4, &theirs));
    assert_false(cr_ballot_add(&ballot, 0, &theirs));
    assert_false(cr_ballot_wants(&ballot, 0, &theirs));
    assert_false(cr_ballot_is_refuted(&ballot)); /* 6 */
    assert_true(cr_ballot_wants(&ballot, 0, &ours));
    assert_true(cr_ballot_add(&ballot, 0, &ours));
    assert_false(cr_ballot_add(&ballot, 6, &ours));
    assert_false(cr_ballot_is_refuted(&ballot));
    assert_true(cr_ballot_add(&ballot, 6, &theirs));
    assert_true(cr_ballot_is_refuted(&ballot)); /* 7 */
    assert_false(cr_ballot_is_whole(&ballot));
}

/* A ballot on the first epoch is a bug of the caller, and stakes that add up to 0 are refused. */
static void the_first_epoch_needs_no_votes(void **state)
{
    (void)state;
    static const uint64_t nothing[2];
    struct cr_epoch first = epoch;
    begin();
    const struct cr_ballot before = ballot;
    assert_int_equal(cr_ballot_begin(&ballot, &genesis_id, &epoch, nothing, 2), CR_ERR_CONFIG);
    assert_memory_equal(&before, &ballot, sizeof before);
    first.number = 1;
    expect_assert_failure((void)!cr_ballot_begin(&ballot, &genesis_id, &first, stake, SEATS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(certificates_need_a_quorum),
        cmocka_unit_test(more_than_f_refute_an_origin),
        cmocka_unit_test(the_first_epoch_needs_no_votes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
