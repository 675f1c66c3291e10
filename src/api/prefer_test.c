/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "api/prefer.h"

enum { ABSENT = -1 };

static int64_t wait_of(const char *value)
{
    uint32_t seconds = 12345;
    return cr_prefer_find_wait(value, &seconds) ? (int64_t)seconds : ABSENT;
}

static void all_forms_of_the_standard_are_read(void **state)
{
    (void)state;
    static const char *const ten[] = {
        "wait=10",          "Wait=10",
        "WAIT = 10",        "wait=\"10\"",
        "\twait=10 ",       "respond-async, wait=10",
        "wait=10,wait=20",  "wait=10; strict",
        "a;b=c, , wait=10", "return=representation; x=\"a, wait=5\", wait=10",
        "wait=\"1\\0\"",
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(ten); i++)
        assert_int_equal(wait_of(ten[i]), 10);
}

static void other_preferences_do_not_count(void **state)
{
    (void)state;
    static const char *const others[] = {
        "",           "respond-async",       "await=10",  "wait-more=10", "x=\"wait=10\"",
        "x; wait=10", "x=\"\\\", wait=10\"", "\"wait=10", ",;=",          "waitwaitwaitwaitwait=10",
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(others); i++)
        assert_int_equal(wait_of(others[i]), ABSENT);
}

static void what_is_no_number_is_no_wait(void **state)
{
    (void)state;
    static const char *const none[] = {"wait",     "wait=",     "wait=-1",   "wait=ten",
                                       "wait=1.5", "wait=\"\"", "wait=0x10", "wait=abc, wait=10"};
    for (uint32_t i = 0; i < CR_COUNT_OF(none); i++)
        assert_int_equal(wait_of(none[i]), 0);
    assert_true(wait_of("wait=99999999999999999999999999") > 3600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_forms_of_the_standard_are_read),
        cmocka_unit_test(other_preferences_do_not_count),
        cmocka_unit_test(what_is_no_number_is_no_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
