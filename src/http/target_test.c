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

static void a_parameter_beyond_the_limit_is_noticed(void **state)
{
    (void)state;
    char text[8 + 2 * CR_HTTP_PARAMETERS_MAX] = "/?";
    for (size_t count = 1; count <= CR_HTTP_PARAMETERS_MAX + 1; count++) {
        memcpy(text + 2 * count, "a&", 2);
        struct cr_http_target *target = cr_http_target_decode(text);
        assert_int_equal(target->has_too_many, count > CR_HTTP_PARAMETERS_MAX);
        free(target);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(path_and_query_are_decoded),
        cmocka_unit_test(a_parameter_beyond_the_limit_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
