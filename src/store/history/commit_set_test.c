/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: sets of commits behave like sets of bits. Method: all pairs of sets of seven commits. */
#include "store/history/commit_set.h"
#include "store/testing.h"

enum { COMMITS = 7 };

static struct cr_commit_set set_of(uint32_t bits)
{
    struct cr_commit_set set = {0};
    for (uint64_t i = 0; i < COMMITS; i++) {
        const uint64_t bit = 3 * i % COMMITS; /* in a mixed order */
        if (bits >> bit & 1) cr_commit_set_add(&set, (struct cr_commit_range){bit + 1, bit + 1});
    }
    return set;
}

static uint32_t bits_of(const struct cr_commit_set *set)
{
    uint32_t bits = 0;
    for (uint32_t bit = 0; bit < COMMITS; bit++)
        bits |= (uint32_t)(cr_commit_set_find(set, bit + 1).last > bit) << bit;
    return bits;
}

static void missing_ranges_complete_an_intersection(void **state)
{
    (void)state;
    for (uint32_t pair = 0; pair < 1u << 2 * COMMITS; pair++) {
        const uint32_t a = pair >> COMMITS, b = pair % (1u << COMMITS);
        struct cr_commit_set part = set_of(a), all = set_of(b);
        struct cr_commit_range range;
        uint64_t added = 0;
        cr_commit_set_intersect(&part, &all);
        assert_int_equal(bits_of(&part), a & b);
        while (cr_commit_set_find_missing(&part, &all, &range)) {
            cr_commit_set_add(&part, range);
            added += range.last - range.first + 1;
        }
        assert_int_equal(bits_of(&part), b);
        assert_int_equal(added, __builtin_popcount(b & ~a));
    }
}

static void a_full_set_loses_its_newest_range(void **state)
{
    struct cr_commit_set set = {0};
    (void)state;
    for (uint64_t i = CR_COMMIT_SET_RANGES_MAX + 1; i > 0; i--)
        cr_commit_set_add(&set, (struct cr_commit_range){2 * i, 2 * i});
    assert_int_equal(set.ranges[0].first, 2);
    assert_int_equal(cr_commit_set_find(&set, UINT64_MAX).last, 2 * CR_COMMIT_SET_RANGES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_ranges_complete_an_intersection),
        cmocka_unit_test(a_full_set_loses_its_newest_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
