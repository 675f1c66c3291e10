/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/source.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/text.h"
#include "cli/table/csv.h"

enum { MISTAKES_SHOWN = 10, CONTENT_HASH_BYTES = 16 };

/* ---- options ---- */

struct cr_chosen_column cr_source_chosen(const struct cr_source *source, uint32_t index)
{
    const char *word = source->columns.list[index], *sign = strrchr(word, '=');
    struct cr_chosen_column chosen = {.member = sign != NULL ? sign + 1 : word};
    const size_t count = sign != NULL ? (size_t)(sign - word) : strlen(word);
    if (count < sizeof chosen.name) memcpy(chosen.name, word, count);
    return chosen;
}

static int check_chosen(const struct cr_source *source)
{
    for (uint32_t i = 0; i < source->columns.count; i++) {
        const struct cr_chosen_column chosen = cr_source_chosen(source, i);
        if (chosen.name[0] == 0 || chosen.member[0] == 0 ||
            !cr_cell_is_text(chosen.member, strlen(chosen.member)))
            return cr_cli_fail(CR_EXIT_USAGE, "--column: a name is text of 1 to 255 bytes");
        for (uint32_t before = 0; before < i; before++) {
            if (strcmp(cr_source_chosen(source, before).member, chosen.member) == 0)
                return cr_cli_fail(CR_EXIT_USAGE, "--column: %s is given twice", chosen.member);
        }
    }
    return CR_EXIT_OK;
}

int cr_source_take_options(struct cr_source *source, bool is_sealed)
{
    const char *made = source->made_key_word, *sign = source->delimiter_word;
    if (made != NULL) {
        source->made_key = strcmp(made, "row") == 0 ? CR_KEY_OF_ROW : CR_KEY_OF_CONTENT;
        if (source->made_key == CR_KEY_OF_CONTENT && strcmp(made, "content") != 0)
            return cr_cli_fail(CR_EXIT_USAGE, "--make-key is content or row, not '%s'", made);
    }
    if (is_sealed && source->made_key == CR_KEY_OF_CONTENT) {
        return cr_cli_fail(CR_EXIT_USAGE, "keys are public, so a hash would let anybody guess a "
                                          "sealed row; use --make-key row");
    }
    if (sign != NULL) {
        if (strcmp(sign, "tab") == 0 || strcmp(sign, "\\t") == 0) sign = "\t";
        if (strlen(sign) != 1 || (uint8_t)sign[0] >= 0x80 || strchr("\"\r\n", sign[0]) != NULL)
            return cr_cli_fail(CR_EXIT_USAGE, "--delimiter is one character such as ';', or tab");
        source->delimiter = sign[0];
    }
    if (source->value_column != NULL && !cr_source_makes_keys(source))
        return cr_cli_fail(CR_EXIT_USAGE, "--value-column needs --key-column");
    return check_chosen(source);
}

/* ---- rows ---- */

int cr_source_refuse(struct cr_source *source, size_t line, const char *format, ...)
{
    char text[768];
    va_list list;
    if (++source->mistakes > MISTAKES_SHOWN) return CR_EXIT_OK;
    va_start(list, format);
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
        (void)cr_source_refuse(source, line,
                               "the key column %s %s; take another one, or only --make-key",
                               source->key_columns.list[column], fault);
        return false;
    }
    cr_value_add(key, before, strlen(before));
    cr_value_add(key, cell, count);
    return true;
}

/* Makes the key that of the row's `copy`th appearance, and tells whether an earlier row has it. */
static bool is_taken(const struct cr_source *source, struct cr_value_text *key, size_t stem,
                     uint32_t copy)
{
    char text[16];
    key->count = stem;
    if (copy > 1) cr_value_add(key, text, (size_t)snprintf(text, sizeof text, "-%" PRIu32, copy));
    const struct cr_state_value bytes = {key->bytes, (uint32_t)key->count};
    return key->count <= CR_STATE_KEY_BYTES_MAX && cr_sheet_find(&source->rows, bytes) != NULL;
}

/* Two equal payments on one day are two records. */
static void number_copy(const struct cr_source *source, struct cr_value_text *key)
{
    const size_t stem = key->count;
    uint32_t taken = 1, unused = source->rows.count + 1;
    if (!is_taken(source, key, stem, taken)) return;
    while (unused - taken > 1) {
        const uint32_t middle = taken + (unused - taken) / 2;
        if (is_taken(source, key, stem, middle))
            taken = middle;
        else
            unused = middle;
    }
    (void)is_taken(source, key, stem, unused);
}

static void complete_key(const struct cr_source *source, struct cr_source_row *row)
{
    const char *before = source->key_columns.count > 0 ? "/" : source->prefix;
    char text[2 * CONTENT_HASH_BYTES + 1];
    if (source->made_key == CR_KEY_OF_ROW) {
        (void)snprintf(text, sizeof text, "%08" PRIu32, source->rows.count + 1);
    } else {
        const struct cr_hash hash =
            cr_hash_of(row->value.bytes, cr_min(row->value.count, sizeof row->value.bytes));
        cr_hex_encode(hash.bytes, CONTENT_HASH_BYTES, text);
    }
    cr_value_add(&row->key, before, strlen(before));
    cr_value_add(&row->key, text, strlen(text));
    number_copy(source, &row->key);
}

static int add_saved(struct cr_source *source, const char *cell, struct cr_state_value key,
                     struct cr_table_row *row)
{
    static struct cr_value_text value;
    struct cr_table_row *saved;
    bool is_copy;
    if (cell == NULL || cell[0] == 0) return CR_EXIT_OK;
    if (!cr_saved_read_cell(cell, key, &value, &is_copy)) {
        return cr_source_refuse(source, row->line,
                                "its cell in the column _saved was changed, as by 'Replace all'; "
                                "undo that, or empty the cell of a new row");
    }
    row->was_saved = !is_copy;
    return cr_sheet_set(&source->saved.values, key, cr_value_view(&value), &saved);
}

int cr_source_add(struct cr_source *source, struct cr_source_row *row)
{
    if (source->made_key != CR_KEY_NOT_MADE) complete_key(source, row);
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
        return cr_source_refuse(
            source, row->line,
            "the value of '%.*s' has %zu bytes, and at most %zu fit; keep long "
            "texts outside, with 'creto file add', and choose the rest by --column",
            (int)key.count, key.bytes, row->value.count, source->value_bytes_max);
    }
    if (cr_is_secret_key(row->value.bytes, row->value.count))
        return cr_source_refuse(source, row->line,
                                "it has a secret key, which every node would show for ever");
    struct cr_table_row *stored = row->is_of_log ? NULL : cr_sheet_find(&source->rows, key);
    if (stored != NULL) {
        return cr_source_refuse(
            source, row->line, "the key '%.*s' is also that of line %" PRIu32 "%s", (int)key.count,
            key.bytes, stored->line,
            source->key_columns.count > 0
                ? "; a further --key-column can tell them apart, or --make-key content"
                : "");
    }
    const struct cr_state_value value = {row->value.bytes, (uint32_t)row->value.count};
    const int code = cr_sheet_set(&source->rows, key, value, &stored);
    if (code != CR_EXIT_OK) return code;
    stored->line = (uint32_t)cr_min(row->line, UINT32_MAX);
    stored->deletes = row->deletes;
    stored->is_of_cells = row->is_of_cells;
    stored->is_sparse = row->is_sparse;
    stored->was_sealed = row->was_sealed;
    stored->is_unreadable = row->is_unreadable;
    if (source->rows.count % 4096 == 0) cr_progress("checking line %zu", row->line);
    return add_saved(source, row->saved, key, stored);
}

int cr_source_replace(struct cr_source *source, struct cr_table_row *row, struct cr_state_value key,
                      const struct cr_value_text *value)
{
    if (value->count <= source->value_bytes_max)
        return cr_sheet_set(&source->rows, key, cr_value_view(value), &row);
    return cr_source_refuse(source, row->line,
                            "with its other fields, '%.*s' would have over %zu bytes",
                            (int)key.count, key.bytes, source->value_bytes_max);
}

void cr_source_free(struct cr_source *source)
{
    cr_sheet_free(&source->rows);
    cr_sheet_free(&source->saved.values);
    json_decref(source->members);
    source->members = NULL;
}
