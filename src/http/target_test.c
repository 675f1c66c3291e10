/* SPDX-License-Identifier: Apache-2.0 */
#include "http/target.h"

#include "base/testing/unit.h"

static void path_and_query_are_decoded(void **state)
{
    (void)state;
    struct cr_http_target *target =
        cr_http_target_decode("HTTPS://h:1/a+%3F%00%zz%4?%61=b+%26=&c&d=&");
    assert_int_equal(target->path_count, 10);
    assert_memory_equal(target->path, "/a+?\0%zz%4", 11);
    assert_int_equal(target->parameters_count, 3);
    assert_string_equal(target->parameters[0].name, "a");
    assert_string_equal(target->parameters[0].value, "b &=");
    assert_null(target->parameters[1].value);
    assert_string_equal(target->parameters[2].value, "");
    free(target);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(path_and_query_are_decoded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
