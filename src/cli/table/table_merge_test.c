/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of docs/reference/tables.md#saved-tables that need no node. */
#include "base/testing/unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "cli/query/whole_list.h"
#include "cli/table/edit.h"
#include "cli/table/merge.h"
#include "cli/table/saved.h"

static struct cr_state_value value_of(const char *text)
{
    return (struct cr_state_value){(const uint8_t *)text, (uint32_t)strlen(text)};
}

static const char *text_of(struct cr_value_text *value)
{
    value->bytes[value->count] = 0;
    return (const char *)value->bytes;
}

/* `pairs` is "OLD>NEW|OLD>NEW|". */
static void expect_spelling(enum cr_spelling expected, const char *pairs)
{
    for (char old[40], now[40]; *pairs != 0; pairs += strcspn(pairs, "|") + 1) {
        assert_int_equal(sscanf(pairs, "%39[^>]>%39[^|]", old, now), 2);
        const enum cr_spelling found = cr_spelling_compare(old, now);
        if (found != expected) fail_msg("%s to %s is %d, not %d", old, now, found, expected);
    }
}

static void another_spelling_is_told_from_an_edit(void **state)
{
    (void)state;
    expect_spelling(CR_SPELLING_SAME,
                    "007>7|12E3>12000|2480.125>2 480,125|"
                    "-0>0|5%>5,00\xc2\xa0%|10:00:00.250>10:00:00,25|"
                    "1.50>1.5|1.5>1,50|1050>1,050.00|true>WAHR|5%>5.00%|1e3>1.00E+03|"
                    "123456789012345678>1.23457E+17|123456789012345678>123456789012345000|"
                    "0.30000000000000004>0.3|13:30>01:30:00 PM|3/4/2026>03/04/26|"
                    "2026-03-03>03/03/26|2026-03-04T10:00:00>2026-03-04 10:00|");
    expect_spelling(CR_SPELLING_SAME_IF_DAY_FIRST, "2026-03-04>04.03.2026|2026-03-04>4/3/26|");
    expect_spelling(CR_SPELLING_SAME_IF_MONTH_FIRST, "2026-03-04>03/04/26|");
    expect_spelling(
        CR_SPELLING_DOUBTFUL,
        "1.050>1050|1.125>1,125|5>1.2E+17|2026-03-04>03/05/26|1/2>01/02/27|"
        "2026-03-04>03.04.2026|2026-03-04>46085|10:00:07>10:00|"
        "2480.125>2480125|0.375>375|-0.979>-979|1.2345>12345|2480,125>2480125|"
        "1,23,456>123456|1,500>1,5|2.125 $>2.125,00 $|030 1234/5678>30.2173|(5)>-5|"
        "5%>0.05|1.5>01. Mai|1-2>2-Jan|5.125%>5.13%|0.123456789012>0.123456789|1E5000>1.8E+308|"
        "030 1234/5678>30 2/9|00:4625>77:05:00|466:9>466:09:00|10:00:07.555>10:00:07.56|"
        "Jan 5>01/05/27|5 PM>05:00:00 PM|=1+1>2|");
    expect_spelling(
        CR_SPELLING_EDITED,
        "7>007|7>-7|10>100|1.54>1.5|true>FALSE|01067>10115|1.2.3>1.2.4|a>A|"
        "123456789012345678>123456789012345679|2026-03-04>2026-04-03|12E345>13E345|"
        "2026-03-04>1926-03-04|2026-03-04>open|1.5>15|0.01>0.1|2480.125>2480.126|12a>14|14>12a|"
        "030 123>040 123|030 123>+4930124|1.231>1.23|5.125%>5.14%|3/10>4/10|"
        "10:00:00.250>10:00:01.300|10:00-12:00>10:00-13:00|"
        "Заказ 17>18|дом 5>дом 5a|1.2.3>1.2.4-rc1|1.2.3>v2|555-1234>555-1234 ext 7|"
        "12.50>13.00 EUR|$5>6|10%>12|#12>13|1.9.0>2.0|192.168.1.10>192.168.100.200|"
        "100:30>101:30|10:00:00.123>10:00:00.456|");
    expect_spelling(CR_SPELLING_UNCLEAR,
                    "0043>44|1.2.9>1.2.10|1.12.10>1.13.0|09:00>09:00-17:00|"
                    "2026-03-04>2026-Q2|10:00:30>10:00:00|due 2026>2026-03-04|");
}

static void a_cell_keeps_its_type(void **state)
{
    static const char *const rows[][3] = {{"1", "1100", "1100"},        {"1", "70.00", "70"},
                                          {"1.50", "7.00", "7.00"},     {"1", "-0,5", "-0.5"},
                                          {"1", "1,100.50", "1100.50"}, {"1", "", "null"},
                                          {"true", "FALSE", "false"},   {"[]", " [1, 2]", "[1,2]"},
                                          {"\"1\"", "2", "\"2\""},      {"1", "1,100", NULL},
                                          {"1", "1e999", NULL},         {"1", "1,\"a\":2", NULL},
                                          {"true", "1", NULL},          {"{}", "[]", NULL}};
    static struct cr_value_text value;
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        value.count = 0;
        const bool fits = cr_value_add_typed(&value, rows[i][0], rows[i][1], strlen(rows[i][1]));
        assert_int_equal(fits, rows[i][2] != NULL);
        if (fits) assert_string_equal(text_of(&value), rows[i][2]);
    }
}

/* All triples of six values, with each preference. */
static void only_two_different_changes_conflict(void **state)
{
    static const char *const values[] = {"{\"a\":0}", "{\"a\":1}", "{\"a\":\"1\"}",
                                         "x",         "",          "\xff"};
    static struct cr_value_text out;
    (void)state;
    for (size_t i = 0; i < 432; i++) {
        const size_t saved = i % 6, table = i / 6 % 6, ledger = i / 36 % 6;
        const struct cr_merge merge = {value_of(values[saved]), value_of(values[table]),
                                       value_of(values[ledger]), NULL, i >= 216};
        const bool conflicts = saved != table && table != ledger && ledger != saved;
        json_t *list = cr_merge_values(&merge, &out);
        assert_int_equal(json_array_size(list), conflicts);
        const bool writes = conflicts ? merge.prefers_table : table != saved;
        assert_string_equal(text_of(&out), values[writes ? table : ledger]);
        json_decref(list);
    }
}

static void each_change_of_the_saved_column_is_noticed(void **state)
{
    static char text[CR_SAVED_CELL_BYTES];
    static struct cr_value_text value;
    struct cr_saved_header header = {118, 2, 30, 4, 5, 1};
    bool is_copy;
    (void)state;
    cr_saved_write_cell(value_of("k"), value_of("values"), text);
    assert_true(cr_saved_read_cell(text, value_of("other"), &value, &is_copy) && is_copy);
    assert_string_equal(text_of(&value), "values");
    for (char *c = text; *c != 0; *c++ ^= 1) {
        *c ^= 1;
        assert_false(cr_saved_read_cell(text, value_of("k"), &value, &is_copy));
    }
    cr_saved_write_header(&header, text);
    assert_true(cr_saved_read_header(text, &header));
    for (char *c = text; *c != 0; *c++ ^= 1) {
        *c ^= 1;
        assert_false(cr_saved_read_header(text, &header));
    }
}

/* A socket shows each write. Rows of 16 bytes would end together with each full buffer. */
static void expect_broken_parts(enum cr_list_form form, const char *row)
{
    enum { ROWS = 1024, ROW_BYTES = 16 };
    char block[ROWS * ROW_BYTES];
    FILE *const real = stdout;
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    const int kept = dup(STDOUT_FILENO);
    assert_int_equal(dup2(ends[1], STDOUT_FILENO), STDOUT_FILENO);
    stdout = fdopen(ends[1], "w");
    cr_list_begin(form);
    for (size_t i = 0; i < ROWS; i++)
        fputs(row, stdout);
    cr_list_end(0);
    (void)fclose(stdout);
    stdout = real;
    assert_int_equal(dup2(kept, STDOUT_FILENO), STDOUT_FILENO);
    for (size_t total = 0; total < sizeof block;) {
        const ssize_t count = read(ends[0], block, sizeof block);
        assert_true(count > 0);
        total += (size_t)count;
        if (total < sizeof block)
            assert_in_range(total % ROW_BYTES, 1, form == CR_LIST_CSV ? 4 : 14);
    }
    (void)close(kept);
    (void)close(ends[0]);
}

static void a_killed_list_ends_within_a_row(void **state)
{
    (void)state;
    expect_broken_parts(CR_LIST_JSON, "{\"key\":\"12345\"}\n");
    expect_broken_parts(CR_LIST_CSV, "\"key\",123456789\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(another_spelling_is_told_from_an_edit),
                                       cmocka_unit_test(a_cell_keeps_its_type),
                                       cmocka_unit_test(only_two_different_changes_conflict),
                                       cmocka_unit_test(each_change_of_the_saved_column_is_noticed),
                                       cmocka_unit_test(a_killed_list_ends_within_a_row)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
