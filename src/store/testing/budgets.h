/* SPDX-License-Identifier: Apache-2.0 */
/* budgets.h: runs tests of the state again with little memory for pages (docs/spec/pages.md). */
#ifndef CR_STORE_TESTING_BUDGETS_H
#define CR_STORE_TESTING_BUDGETS_H

#include "base/testing/unit.h"

#include "base/testing/sample.h"
#include "crypto/hash.h"

enum { TEST_NO_LIMIT = 0, TEST_NO_PAGES = 1 };

static uint64_t test_budget; /* for cr_state_options.budget_bytes */

/* Runs each test with no loaded page, and with `small` bytes. The sample takes the two in turn.
 * Returns how many have failed. */
static inline int run_with_budgets(const struct CMUnitTest *tests, size_t count, uint64_t small)
{
    int failed = 0;
    for (size_t turn = 0; turn < (test_is_exhaustive() ? 2u : 1u); turn++) {
        for (size_t i = 0; i < count; i++) {
            const struct CMUnitTest one[] = {tests[i]};
            test_budget = (i + turn) % 2 == 0 ? TEST_NO_PAGES : small;
            print_message("with a budget of %u bytes\n", (unsigned)test_budget);
            failed += cmocka_run_group_tests(one, NULL, NULL);
        }
    }
    test_budget = TEST_NO_LIMIT;
    return failed;
}

/* Each 17 of these keys share 56 bits. So they have about 5 KB of inner nodes above their page, and
 * few entries give a large saved index. */
static inline struct cr_hash test_deep_key(uint64_t number)
{
    const uint64_t cluster = number / 17;
    struct cr_hash key = cr_hash_of(&cluster, sizeof cluster);
    key.bytes[7] = (uint8_t)(number % 17);
    return key;
}

#endif
