/* SPDX-License-Identifier: Apache-2.0 */
#include "os/report.h"

#include "base/testing/unit.h"

/* Must hold: a quoted path can be read back, and text that another party has chosen can neither
 * begin a new line nor control a terminal. */
static void quoted_text_can_be_read_back(void **state)
{
    (void)state;
    char out[64];
    assert_string_equal(cr_report_quote("/srv/J\xc3\xbcrgen's \"net\"", out, sizeof out),
                        "\"/srv/J\xc3\xbcrgen's \\\"net\\\"\"");
    assert_string_equal(cr_report_quote("a\\b", out, sizeof out), "\"a\\\\b\"");
    assert_string_equal(cr_report_quote("a\nlevel=info\x1b[2J\xff", out, sizeof out),
                        "\"a?level=info?[2J?\"");
    assert_string_equal(cr_report_quote("", out, sizeof out), "\"\"");
}

/* Set up: buffers of every size. Must hold: text is cut between characters, and nothing is written
 * behind the buffer. */
static void long_text_is_cut_between_characters(void **state)
{
    (void)state;
    static const char text[] = "a\"\xc3\xbc\\\xe2\x82\xac";
    for (size_t room = 3; room < 16; room++) {
        char out[17];
        memset(out, '#', sizeof out);
        (void)cr_report_quote(text, out, room);
        const size_t count = strlen(out);
        assert_true(count < room);
        assert_int_equal(out[count - 1], '"');
        assert_int_equal(out[room], '#');
    }
    char out[16];
    assert_string_equal(cr_report_quote(text, out, 7), "\"a\\\"\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quoted_text_can_be_read_back),
        cmocka_unit_test(long_text_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
