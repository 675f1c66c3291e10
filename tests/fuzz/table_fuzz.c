/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "cli/table/csv.h"
#include "cli/table/edit.h"
#include "cli/table/merge.h"
#include "cli/table/source.h"

/* The input as one cell: it is written without a formula, and read back unchanged. */
static void check_cell(const uint8_t *bytes, size_t count)
{
    static char text[CR_STATE_VALUE_BYTES_MAX + 1], written[2 * sizeof text + 16];
    static struct cr_csv csv;
    memcpy(text, bytes, count);
    text[count] = 0;
    FILE *file = fmemopen(written, sizeof written, "w+");
    fputs("k,", file);
    cr_cell_write(file, text, count, count % 2 == 0);
    CR_ASSERT(cr_csv_open(&csv, file, "UTF-8"));
    cr_csv_rewind(&csv, ',');
    CR_ASSERT(cr_csv_next(&csv) && csv.written_count == 2);
    struct cr_cell *cell = &csv.cells[1];
    CR_ASSERT(cell->count == 0 || strchr("=+@\t\r", cell->text[0]) == NULL);
    CR_ASSERT(cr_cell_restore(cell) && cell->count == count &&
              memcmp(cell->text, text, count) == 0);
    cr_csv_close(&csv);
    (void)fclose(file);
}

/* The input as a record: if it is a row, it is equal to itself. */
static void check_record(struct cr_state_value value)
{
    static struct cr_merged merged;
    json_t *cells = cr_cells_of(value, NULL);
    cr_cells_merge(value, value, value.count % 2 == 1, &merged);
    CR_ASSERT(merged.is_same == (cells != NULL));
    json_decref(cells);
}

/* The input as a saved value, a line break, and its row. A second merge changes nothing. */
static void check_edit(const uint8_t *bytes, size_t count)
{
    static char text[CR_STATE_VALUE_BYTES_MAX + 2], cell[CR_SAVED_CELL_BYTES];
    static struct cr_value_text once, twice;
    static struct cr_editor editor;
    bool is_copy;
    memset(mempcpy(text, bytes, count), 0, 2);
    text[strcspn(text, "\n")] = 0;
    const struct cr_state_value saved = {(uint8_t *)text, (uint32_t)strlen(text)};
    const char *rest = text + saved.count + 1;
    const struct cr_state_value row = {(const uint8_t *)rest, (uint32_t)strlen(rest)};
    (void)!cr_saved_read_header(text, &(struct cr_saved_header){0});
    (void)!cr_saved_read_cell(text, row, &once, &is_copy);
    (void)cr_value_keeps_names(saved, row);
    cr_saved_write_cell(row, saved, cell);
    CR_ASSERT(cr_saved_read_cell(cell, row, &once, &is_copy) && !is_copy);
    CR_ASSERT(cr_value_equal(saved, cr_value_view(&once)));
    editor.columns = cr_members_of(row);
    cr_edit_row(&editor, saved, row, editor.columns != NULL);
    json_decref(editor.columns);
    if (editor.value.count > sizeof editor.value.bytes) return;
    struct cr_merge merge = {
        .saved = saved, .table = cr_value_view(&editor.value), .ledger = saved};
    json_decref(cr_merge_values(&merge, &once));
    if (once.count > sizeof once.bytes) return;
    merge.ledger = cr_value_view(&once);
    json_decref(cr_merge_values(&merge, &twice));
    CR_ASSERT(cr_value_equal(merge.ledger, cr_value_view(&twice)));
}

/* The input as a file, with options that the bits of `choice` give: it has rows, or is refused. */
static void check_file(const char *path, size_t choice)
{
    static struct cr_source source;
    source = (struct cr_source){.path = path, .prefix = "", .value_bytes_max = 200};
    source.key_columns.list[0] = "code";
    source.key_columns.count = choice & 1;
    source.made_key = choice & 2 ? CR_KEY_OF_CONTENT : CR_KEY_NOT_MADE;
    source.has_no_header = choice & 4;
    source.is_ragged = choice & 8;
    source.footer_rows = choice & 16 ? 1 : 0;
    source.first_line = choice & 32 ? 2 : 0;
    source.columns.list[0] = "column2=name";
    source.columns.count = choice & 64 ? 1 : 0;
    CR_ASSERT(cr_source_read(&source) != CR_EXIT_OK || source.rows.count > 0);
    cr_source_free(&source);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    const uint32_t count = (uint32_t)cr_min(bytes_count, CR_STATE_VALUE_BYTES_MAX);
    const char *path = fuzz_file_set(&file, bytes, bytes_count);
    FILE *const said = stderr;
    if (count > 0) check_cell(bytes, count);
    if (count > 0) check_edit(bytes, count);
    check_record((struct cr_state_value){bytes, count});
    stderr = fuzz_nowhere();
    check_file(path, 0);
    check_file(path, 1);
    check_file(path, bytes_count);
    stderr = said;
    return 0;
}
