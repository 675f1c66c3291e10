/* SPDX-License-Identifier: Apache-2.0 */
/* Includes the source, so that the test can choose the order of its steps. */
#define CR_STEPS
#include "ledger/tree/tree_memory.c" /* NOLINT(bugprone-suspicious-include) */

#include "base/testing/interleave.h"
#include "base/testing/unit.h"

enum { THREADS = 2, GROUP = 3, GROUP_BYTES = GROUP * CR_TREE_UNIT_BYTES };

static _Alignas(64) uint8_t memory[CR_TREE_UNIT_BYTES + THREADS * (GROUP_BYTES + UPPER_BYTES)];
static uint8_t owners[sizeof memory];
static struct cr_tree shared;

static void start(void)
{
    shared = (struct cr_tree){.memory = memory, .published_entries = UPPER_ENTRIES};
    shared.unused_from = CR_TREE_UNIT_BYTES;
    shared.unused_to = sizeof memory;
    memset(owners, 0, sizeof owners);
}

static uint64_t own(uint64_t reference, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        owners[cr_tree_offset(reference) + i]++;
    return reference;
}

static void take_and_give(void)
{
    struct cr_tree_branch branch = {.tree = &shared};
    const uint64_t group = own(cr_tree_take(&branch, GROUP), GROUP_BYTES);
    const uint64_t upper = own(cr_tree_take_copy(&branch, 0), UPPER_BYTES);
    cr_tree_give(&branch, group);
    cr_tree_give(&branch, upper);
    assert_int_equal(cr_tree_offset(branch.free[GROUP].first), cr_tree_offset(group));
    assert_int_equal(branch.free_upper.first, upper);
}

static void each_byte_has_one_owner(void)
{
    for (size_t i = CR_TREE_UNIT_BYTES; i < sizeof owners; i++)
        assert_int_equal(owners[i], 1);
}

/* Set up: two branches take from both ends of a memory that just suffices, in every order. */
static void branches_never_share_a_block(void **state)
{
    const struct cr_interleave test = {.start = start,
                                       .threads = {take_and_give, take_and_give},
                                       .end = each_byte_has_one_owner,
                                       .preemptions = UINT32_MAX};
    (void)state;
    assert_true(cr_interleave_all(&test) > 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(branches_never_share_a_block)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
