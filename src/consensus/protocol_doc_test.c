/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the example of docs/spec/commits.md 6.2, which other implementations use as a test
 * vector. */
#include "base/testing/unit.h"

#include <stdio.h>

#include "consensus/schedule.h"

static void assert_documented(const char *expected)
{
    char line[512];
    bool found = false;
    FILE *file = fopen(CR_SOURCE_DIR "/docs/spec/commits.md", "r");
    assert_non_null(file);
    while (!found && fgets(line, sizeof line, file)) {
        line[strcspn(line, "\n")] = 0;
        found = strcmp(line, expected) == 0;
    }
    assert_int_equal(fclose(file), 0);
    if (!found) fail_msg("this line is missing in docs/spec/commits.md 6.2:\n%s", expected);
}

static void assert_hash_documented(const char *name, const struct cr_hash *hash)
{
    char line[128], text[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(hash->bytes, CR_HASH_BYTES, text);
    (void)snprintf(line, sizeof line, "%-25s %s", name, text);
    assert_documented(line);
}

static void the_example_is_what_the_code_does(void **state)
{
    (void)state;
    static const uint64_t stakes[4] = {4, 5, 6, 5};
    struct cr_hash origin;
    struct cr_committee committee;
    struct cr_schedule schedule;
    memset(&origin, 0x11, sizeof origin);
    assert_int_equal(cr_committee_init(&committee, &origin, 1, stakes, 4), CR_OK);
    cr_schedule_init(&schedule, &committee);

    assert_documented("epoch 1, schedule 1, origin 1111...11 (32 bytes), stakes 4, 5, 6, 5");
    assert_hash_documented("seed", &committee.seed);
    for (uint32_t round = 1; round <= 3; round++) {
        uint8_t order[CR_VALIDATORS_MAX];
        char line[128];
        assert_int_equal(cr_schedule_leaders(&schedule, round, order), 4);
        (void)snprintf(line, sizeof line, "seats that lead round %u   %d, %d, %d, %d", round,
                       order[0], order[1], order[2], order[3]);
        assert_documented(line);
    }
    const struct cr_hash virtual_vertex = cr_committee_genesis_digest(&committee, 0);
    assert_hash_documented("virtual vertex of seat 0", &virtual_vertex);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_example_is_what_the_code_does)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
