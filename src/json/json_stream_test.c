/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "json/stream.h"

enum { ITEM_BYTES_MAX = CR_LIST_ITEM_MIB_MAX << 20 };

static char path[] = "/tmp/creto-list-XXXXXX";

static int make_file(void **state)
{
    (void)state;
    return close(mkstemp(path));
}

static int remove_file(void **state)
{
    (void)state;
    return unlink(path);
}

static const char *count_item(void *context, const json_t *item)
{
    ++*(uint32_t *)context;
    return json_object_get(item, "bad") ? "it is bad" : NULL;
}

/* The number of items as text, or why the file is refused. */
static const char *read_file(const char *name)
{
    static char why[CR_JSON_WHY_BYTES];
    uint32_t count = 0;
    if (cr_json_stream_each(name, count_item, &count, why))
        (void)snprintf(why, sizeof why, "%u", count);
    return why;
}

static const char *read_text(const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, strlen(text), file), strlen(text));
    assert_int_equal(fclose(file), 0);
    return read_file(path);
}

static void brackets_and_commas_within_an_item_do_not_end_it(void **state)
{
    (void)state;
    assert_string_equal(read_text(" [ ]\n"), "0");
    assert_string_equal(read_text("{\"a\": [1, 2]}\n"), "1");
    assert_string_equal(read_text("\r\n[{\"a\": [{}, {}]},\n {\"}],\": \"\\\"}],\\\\\"}, {}]"),
                        "3");
}

static void lines_are_read_in_utf_16_too(void **state)
{
    (void)state;
    char wide[] = "\xff\xfe{\0}\0\n\0{\0}";
    struct cr_json_stream stream;
    cr_json_stream_open(&stream, fmemopen(wide, sizeof wide, "r"));
    for (size_t line = 1; line <= 2; line++) {
        json_t *object = cr_json_stream_next(&stream);
        assert_true(json_is_object(object));
        assert_int_equal(stream.line, line);
        json_decref(object);
    }
    assert_null(cr_json_stream_next(&stream));
    assert_true(cr_json_stream_close(&stream));
}

static void mistakes_are_named(void **state)
{
    (void)state;
    assert_string_equal(read_text(""), "it is empty");
    assert_non_null(strstr(read_text("[{}, {}"), "line 1: the file ends within its list"));
    assert_non_null(strstr(read_text("{}\n{\n"), "line 2: the file ends within this object"));
    assert_non_null(strstr(read_text("{} [{}]"), "line 1: this is not JSON with objects"));
    assert_non_null(strstr(read_text("[{}]\n{}\n"), "line 2: this is not JSON with objects"));
    assert_string_equal(read_text("[{}, {\"bad\": 1}, {}]"), "item 2: it is bad");
    assert_non_null(strstr(read_text("[{\"a\": 1, \"a\": 2}]"), "line 1: duplicate"));
    assert_string_equal(read_file("/"), "Is a directory");
    assert_string_equal(read_file(""), "No such file or directory");
}

/* Three items of the largest size are read; one more byte in an item is too much. */
static void the_limit_is_for_an_item_and_not_for_the_list(void **state)
{
    (void)state;
    static char text[3 * (ITEM_BYTES_MAX + 1) + 2];
    memset(text, ' ', sizeof text - 1);
    for (size_t i = 0; i < 3; i++) {
        char *before = text + i * (ITEM_BYTES_MAX + 1);
        memcpy(before, i == 0 ? "[{" : ",{", 2);
        before[ITEM_BYTES_MAX] = '}';
    }
    text[sizeof text - 2] = ']';
    assert_string_equal(read_text(text), "3");
    memcpy(text + ITEM_BYTES_MAX, " },{", 4);
    assert_non_null(strstr(read_text(text), "4 MiB: line 1: this object is too large"));
}

static void files_without_an_end_are_refused(void **state)
{
    (void)state;
    assert_non_null(strstr(read_file("/dev/zero"), "not JSON"));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_string_equal(read_file(path), "it is empty");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(brackets_and_commas_within_an_item_do_not_end_it),
        cmocka_unit_test(lines_are_read_in_utf_16_too),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(the_limit_is_for_an_item_and_not_for_the_list),
        cmocka_unit_test(files_without_an_end_are_refused),
    };
    return cmocka_run_group_tests(tests, make_file, remove_file);
}
