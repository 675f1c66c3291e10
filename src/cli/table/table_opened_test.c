/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/opened.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/testing/unit.h"
#include "client/seal/prover.h"

static bool is_recognised(const char *value, bool remembers)
{
    struct cr_sheet rows = {0};
    struct cr_table_row *row;
    assert_int_equal(cr_sheet_set(&rows, cr_text_value("key"), cr_text_value(value), &row),
                     CR_EXIT_OK);
    if (remembers) cr_opened_remember(&rows);
    assert_int_equal(cr_opened_recognise(&rows), CR_EXIT_OK);
    const bool was_sealed = row->was_sealed;
    cr_sheet_free(&rows);
    return was_sealed;
}

/* A row is found in another shape, and a file that a crash has cut takes more rows. */
static void rows_are_recognised_by_their_cells(void **state)
{
    char home[] = "/tmp/creto-opened.XXXXXX", path[CR_PATH_BYTES_MAX];
    (void)state;
    assert_non_null(mkdtemp(home));
    assert_int_equal(setenv("XDG_DATA_HOME", home, 1), 0);
    assert_true(cr_path_join(path, home, "creto/opened/rows-1"));
    assert_true(is_recognised("{\"name\":\"Ann\",\"pay\":5200}", true));
    assert_int_equal(truncate(path, 11), 0);
    assert_true(is_recognised("a longer secret", true));
    assert_true(is_recognised("{\"a\":\"5200\",\"b\":\"\",\"c\":\"Ann\"}", false));
    assert_false(is_recognised("{\"name\":\"Ann\",\"pay\":5201}", false));
    assert_false(is_recognised("pending", true));
    for (; strlen(path) >= strlen(home); *strrchr(path, '/') = 0)
        assert_int_equal(remove(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rows_are_recognised_by_their_cells)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
