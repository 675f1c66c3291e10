/* SPDX-License-Identifier: Apache-2.0 */
#include "json/value.h"

#include "base/testing/unit.h"

static void the_size_is_never_below_the_text(void **state)
{
    (void)state;
    static const char *const texts[] = {"false",
                                        "-9223372036854775808",
                                        "\"\\u0001\\u001f\"",
                                        "\"\\\"\"",
                                        "\"\\\\\"",
                                        "[\"\",\"\",\"\",\"\",\"\",\"\"]",
                                        "{\"\\u0001\":{\"key\":[\"long enough\"]},\"b\":\"\"}"};
    for (size_t i = 0; i < CR_COUNT_OF(texts); i++) {
        json_t *json = json_loads(texts[i], JSON_DECODE_ANY, NULL);
        assert_non_null(json);
        assert_in_range(cr_json_size(json), strlen(texts[i]), 2 * strlen(texts[i]));
        json_decref(json);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_size_is_never_below_the_text)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
