/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/source.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/text.h"

enum { MISTAKES_SHOWN = 10 };

int cr_source_refuse(struct cr_source *source, size_t line, const char *format, ...)
{
    char text[768];
    va_list list;
    if (++source->mistakes > MISTAKES_SHOWN) return CR_EXIT_OK;
    va_start(list, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): false positive of clang 14 */
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    return cr_cli_fail(CR_EXIT_OK, "%s: line %zu: %s", source->name, line, text);
}

int cr_source_judge(const struct cr_source *source)
{
    if (source->mistakes == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s: %" PRIu64 " %s; nothing was signed", source->name,
                       source->mistakes,
                       source->mistakes == 1 ? "row is refused" : "rows are refused");
}

bool cr_source_add_to_key(struct cr_source *source, size_t line, uint32_t column, const char *cell,
                          size_t count, struct cr_value_text *key)
{
    const char *before = column == 0 ? source->prefix : "/", *fault = NULL;
    size_t visible = 0;
    for (size_t bytes; (bytes = cr_text_visible(cell + visible)) > 0;)
        visible += bytes;
    if (count == 0)
        fault = "is empty";
    else if (cell[0] == ' ' || cell[count - 1] == ' ' || strncmp(cell, "\xc2\xa0", 2) == 0 ||
             (count > 1 && strcmp(cell + count - 2, "\xc2\xa0") == 0))
        fault = "begins or ends with a space";
    else if (visible < count)
        fault = "has a line break, or a character that cannot be seen";
    if (fault != NULL) {
        (void)cr_source_refuse(source, line, "the key column %s %s",
                               source->key_columns.list[column], fault);
        return false;
    }
    cr_value_add(key, before, strlen(before));
    cr_value_add(key, cell, count);
    return true;
}

int cr_source_add(struct cr_source *source, const struct cr_source_row *row)
{
    const struct cr_state_value key = {row->key.bytes, (uint32_t)row->key.count};
    const size_t prefix_bytes = strlen(source->prefix);
    if (row->key.count == 0 || row->key.count > CR_STATE_KEY_BYTES_MAX)
        return cr_source_refuse(source, row->line, "a key has 1 to %d bytes, and this one has %zu",
                                CR_STATE_KEY_BYTES_MAX, row->key.count);
    if (key.count < prefix_bytes || memcmp(key.bytes, source->prefix, prefix_bytes) != 0) {
        source->left_out++;
        return CR_EXIT_OK;
    }
    if (row->value.count > source->value_bytes_max) {
        return cr_source_refuse(source, row->line,
                                "the value of '%.*s' has %zu bytes, and at most %zu fit; keep long "
                                "texts outside, with 'creto file add'",
                                (int)key.count, key.bytes, row->value.count,
                                source->value_bytes_max);
    }
    if (cr_is_secret_key(row->value.bytes, row->value.count))
        return cr_source_refuse(source, row->line,
                                "it has a secret key, which every node would show for ever");
    struct cr_table_row *stored = row->is_of_log ? NULL : cr_sheet_find(&source->rows, key);
    if (stored != NULL) {
        return cr_source_refuse(
            source, row->line, "the key '%.*s' is also that of line %" PRIu32 "%s", (int)key.count,
            key.bytes, stored->line,
            source->key_columns.count > 0 ? "; a further --key-column can tell them apart" : "");
    }
    const struct cr_state_value value = {row->value.bytes, (uint32_t)row->value.count};
    const int code = cr_sheet_set(&source->rows, key, value, &stored);
    if (code != CR_EXIT_OK) return code;
    stored->line = (uint32_t)cr_min(row->line, UINT32_MAX);
    stored->deletes = row->deletes;
    stored->is_of_cells = row->is_of_cells;
    stored->is_sparse = row->is_sparse;
    if (source->rows.count % 4096 == 0) cr_progress("checking line %zu", row->line);
    return CR_EXIT_OK;
}
