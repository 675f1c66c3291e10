/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "node/node_internal.h"

#define MIB (UINT64_C(1024) * 1024)
#define GIB (1024 * MIB)

/* Must hold: each limit (docs/reference/storage.md, Full disk) is a share of the disk up to an
 * absolute value, and a small disk can be used, too. */
static void each_limit_is_a_share_up_to_a_maximum(void **state)
{
    static const struct {
        uint64_t total, limits[CR_SPACE_NONE + 1];
    } disks[] = {{4096 * GIB, {0, 64 * GIB, 16 * GIB, GIB, 256 * MIB}},
                 {100 * GIB, {0, 20 * GIB, 10 * GIB, GIB, 256 * MIB}},
                 {10 * GIB, {0, 2 * GIB, GIB, 512 * MIB, 256 * MIB}},
                 {1000 * MIB, {0, 200 * MIB, 100 * MIB, 50 * MIB, 25 * MIB}},
                 {80 * MIB, {0, 16 * MIB, 8 * MIB, 4 * MIB, 2 * MIB}}};
    (void)state;
    for (uint32_t i = 0; i < CR_COUNT_OF(disks); i++) {
        assert_int_equal(cr_space_of(disks[i].total, disks[i].total), CR_SPACE_AMPLE);
        assert_int_equal(cr_space_of(0, disks[i].total), CR_SPACE_NONE);
        for (enum cr_space space = CR_SPACE_LOW; space <= CR_SPACE_NONE; space++) {
            const uint64_t limit = disks[i].limits[space];
            assert_int_equal(cr_space_of(limit, disks[i].total), space);
            assert_int_equal(cr_space_of(limit + 1, disks[i].total), space - 1);
        }
    }
}

/* Must hold: a warning comes at once when there is less space than at the last one, else after an
 * hour or a minute; a value near a limit does not repeat it. */
static void warnings_come_each_hour_and_then_each_minute(void **state)
{
    const uint64_t second = 1000000, start = 5 * second;
    struct cr_space_warning last = {0};
    (void)state;
    assert_false(cr_space_is_due(&last, CR_SPACE_AMPLE, start));
    assert_true(cr_space_is_due(&last, CR_SPACE_LOW, start));
    assert_false(cr_space_is_due(&last, CR_SPACE_LOW, start + 3599 * second));
    assert_true(cr_space_is_due(&last, CR_SPACE_LOW, start + 3600 * second));
    assert_true(cr_space_is_due(&last, CR_SPACE_SHORT, start + 3601 * second));
    assert_false(cr_space_is_due(&last, CR_SPACE_LOW, start + 3602 * second));
    assert_false(cr_space_is_due(&last, CR_SPACE_SHORT, start + 3660 * second));
    assert_true(cr_space_is_due(&last, CR_SPACE_SHORT, start + 3661 * second));
    assert_true(cr_space_is_due(&last, CR_SPACE_REFUSES, start + 3662 * second));
}

static void inodes_count_only_if_they_have_a_limit(void **state)
{
    (void)state;
    assert_int_equal(cr_space_of_inodes(0, 0), CR_SPACE_AMPLE);
    assert_int_equal(cr_space_of_inodes(UINT64_MAX, 1000), CR_SPACE_AMPLE);
    assert_int_equal(cr_space_of_inodes(65537, 10000000), CR_SPACE_AMPLE);
    assert_int_equal(cr_space_of_inodes(101, 1000), CR_SPACE_LOW);
    assert_int_equal(cr_space_of_inodes(100, 1000), CR_SPACE_SHORT);
    assert_int_equal(cr_space_of_inodes(0, 1000), CR_SPACE_SHORT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_limit_is_a_share_up_to_a_maximum),
        cmocka_unit_test(inodes_count_only_if_they_have_a_limit),
        cmocka_unit_test(warnings_come_each_hour_and_then_each_minute),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
