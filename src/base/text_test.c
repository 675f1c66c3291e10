/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text.h"

#include "base/testing/unit.h"

#define PLAIN(bytes) plain(bytes, sizeof(bytes) - 1)

static const char *plain(const char *bytes, size_t count)
{
    static char out[CR_TEXT_PLAIN_BYTES(256) + 1];
    assert_true(count <= 256);
    const size_t written = cr_text_plain((const uint8_t *)bytes, count, out);
    assert_true(written <= CR_TEXT_PLAIN_BYTES(count));
    out[written] = 0;
    return out;
}

static void plain_text_stays(void **state)
{
    (void)state;
    assert_string_equal(PLAIN(""), "");
    assert_string_equal(PLAIN("{"), "{");
    assert_string_equal(PLAIN("[a]\nb = \xc3\xa4\n"), "[a]\nb = \xc3\xa4\n");
}

static void marks_and_line_ends_go(void **state)
{
    (void)state;
    assert_string_equal(PLAIN("\xef\xbb\xbf{}"), "{}");
    assert_string_equal(PLAIN("a\r\nb\rc\r\r\nd"), "a\nb\nc\n\nd");
}

/* Goal: UTF-16 is read in either byte order, with or without a mark; errors become U+FFFD. */
static void utf_16_is_read(void **state)
{
    (void)state;
    assert_string_equal(PLAIN("\xff\xfe{\0\xe4\0\xac\x20\r\0\n\0"), "{\xc3\xa4\xe2\x82\xac\n");
    assert_string_equal(PLAIN("\xfe\xff\0{\0\xe4\x20\xac"), "{\xc3\xa4\xe2\x82\xac");
    assert_string_equal(PLAIN("{\0}\0"), "{}");
    assert_string_equal(PLAIN("\0{\0}"), "{}");
    assert_string_equal(PLAIN("\xff\xfe\x3d\xd8\x00\xde"), "\xf0\x9f\x98\x80");
    assert_string_equal(PLAIN("\xff\xfe\x3d\xd8"), "\xef\xbf\xbd");
    assert_string_equal(PLAIN("\xff\xfe\x3d\xd8"
                              "a\0"),
                        "\xef\xbf\xbd"
                        "a");
    assert_string_equal(PLAIN("\xff\xfe"
                              "a\0b"),
                        "a");
}

/* Goal: special spaces count as spaces between words, and as themselves in a quoted text. */
static void special_spaces_are_spaces_outside_of_quotes(void **state)
{
    (void)state;
    assert_string_equal(PLAIN("a\xc2\xa0=\xe2\x80\xaf"
                              "b\xe2\x80\x8b\xe3\x80\x80"),
                        "a = b  ");
    assert_string_equal(PLAIN("\"a\xc2\xa0\\\"\xc2\xa0\"\xc2\xa0"), "\"a\xc2\xa0\\\"\xc2\xa0\" ");
    assert_string_equal(PLAIN("\"\\\\\"\xc2\xa0"), "\"\\\\\" ");
    assert_string_equal(PLAIN("# 5\" wide\na\xc2\xa0= 1"), "# 5\" wide\na = 1");
    assert_string_equal(PLAIN("\xc2"), "\xc2");
}

/* Goal: a message can quote any text, and untrusted text cannot control the terminal. */
static void hidden_characters_are_found(void **state)
{
    (void)state;
    assert_int_equal(cr_text_visible("a"), 1);
    assert_int_equal(cr_text_visible("\xc3\xbc"), 2);
    assert_int_equal(cr_text_visible("\xe2\x82\xac"), 3);
    assert_int_equal(cr_text_visible("\xf0\x9f\x8e\x89"), 4);
    assert_int_equal(cr_text_visible("\xe2\x80\x8d"), 3); /* zero width joiner */
    const char *const hidden[] = {
        "",
        "\n",
        "\x1b[31m",
        "\x7f",
        "\xc2\x9b",
        "\xe2\x80\xae",
        "\xe4",
        "\xc3",
        "\xe2\x82",
        "\xc0\xaf",
        "\xed\xa0\x80",
        "\x80",
        "\xe0\x9f\xbf",
        "\xf4\x90\x80\x80",
        "\xf8\x88\x80\x80\x80",
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(hidden); i++)
        assert_int_equal(cr_text_visible(hidden[i]), 0);
}

static void edit_distance_counts_changed_bytes(void **state)
{
    (void)state;
    assert_int_equal(cr_text_distance("", ""), 0);
    assert_int_equal(cr_text_distance("abc", ""), 3);
    assert_int_equal(cr_text_distance("kitten", "sitting"), 3);
    assert_int_equal(cr_text_distance("same", "same"), 0);
    char text[CR_TEXT_WORD_BYTES + 1];
    memset(text, 'a', sizeof text);
    text[CR_TEXT_WORD_BYTES] = 0;
    assert_int_equal(cr_text_distance(text, "a"), UINT32_MAX);
    assert_int_equal(cr_text_distance(text + 1, "a"), CR_TEXT_WORD_BYTES - 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_text_stays),
        cmocka_unit_test(marks_and_line_ends_go),
        cmocka_unit_test(utf_16_is_read),
        cmocka_unit_test(special_spaces_are_spaces_outside_of_quotes),
        cmocka_unit_test(hidden_characters_are_found),
        cmocka_unit_test(edit_distance_counts_changed_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
