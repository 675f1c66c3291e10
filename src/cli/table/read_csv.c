/* SPDX-License-Identifier: Apache-2.0 */
/* read_csv.c: finds the header of a table, and makes records of its rows. */
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "cli/table/csv.h"
#include "cli/table/source.h"
#include "cli/table/write_csv.h"

enum { TITLE_ROWS_MAX = 20, NONE = CR_CSV_COLUMNS_MAX };

static const char delimiters[] = ",;\t|";

struct table {
    struct cr_source *source;
    const char *encoding;
    uint32_t columns_count;
    char *names[CR_CSV_COLUMNS_MAX]; /* point into `header`; may be empty */
    uint32_t keys[CR_WORDS_MAX];     /* the place of each key column */
    uint32_t own_key, value, op;     /* places, or NONE */
    uint32_t members_count;          /* of the columns that go into an object */
    size_t totals_line;              /* of the last row, if it looks like one of totals; else 0 */
    bool is_own;                     /* Creto has written it, so its cells are protected */
    char header[CR_CSV_ROW_BYTES_MAX];
    struct cr_source_row row;
    struct cr_csv csv;
};

static int explain_fault(const struct table *t)
{
    const char *name = t->source->name, *text = strerror(errno);
    switch (t->csv.fault) {
    case CR_CSV_FINE: return CR_EXIT_OK;
    case CR_CSV_UNREADABLE: break;
    case CR_CSV_OPEN_QUOTE: text = "a quotation mark opens a cell, and none closes it"; break;
    case CR_CSV_AFTER_QUOTE:
        text = "text follows the quotation mark that closes a cell; within a cell, write it twice";
        break;
    case CR_CSV_TOO_LARGE:
        text = "the row has more than 256 KiB or 1024 cells; is a quotation mark missing?";
        break;
    case CR_CSV_ENCODING:
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s: line %zu is not text in %s. Save it as UTF-8, or name its "
                           "encoding; in Western Europe and America: --encoding windows-1252",
                           name, t->csv.line, t->encoding);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "%s: line %zu: %s", name, t->csv.line, text);
}

/* ---- the header ---- */

static uint32_t find_column(const struct table *t, const char *name)
{
    for (uint32_t i = 0; i < t->columns_count; i++)
        if (name[0] != 0 && strcmp(t->names[i], name) == 0) return i;
    return NONE;
}

/* Returns how many names it has. */
static uint32_t take_names(struct table *t)
{
    char *end = t->header;
    uint32_t named = 0;
    t->columns_count = t->csv.cells_count;
    for (uint32_t i = 0; i < t->columns_count; i++) {
        const char *text = t->csv.cells[i].text + strspn(t->csv.cells[i].text, " \t\n");
        size_t count = strlen(text);
        while (count > 0 && strchr(" \t\n", text[count - 1]) != NULL)
            count--;
        t->names[i] = memcpy(end, text, count);
        end[count] = 0;
        end += count + 1;
        named += count > 0;
    }
    return named;
}

/* Anybody can add columns to a list, by writing a record below its prefix. */
static bool is_export(const struct table *t)
{
    bool has_all = t->source->key_columns.count == 0 && find_column(t, CR_KEY_COLUMN) == NONE;
    for (const char *const *name = cr_operation_columns; *name != NULL; name++)
        has_all &= find_column(t, *name) != NONE;
    return has_all;
}

static bool has_key_columns(const struct table *t)
{
    const struct cr_words *wanted = &t->source->key_columns;
    bool has_all = wanted->count > 0 || find_column(t, CR_KEY_COLUMN) != NONE || is_export(t);
    for (uint32_t i = 0; i < wanted->count; i++)
        has_all &= find_column(t, wanted->list[i]) != NONE;
    return has_all;
}

/* A title may have the name of a key column, but no second cell. A row without the key columns
 * serves only for the message. */
enum fitness { HAS_NO_KEYS, IS_ONE_KEY, HAS_KEYS };

struct candidate {
    char delimiter;
    enum fitness fitness;
    size_t line;
    uint32_t rows_before, names_count;
    bool begins_own;
};

/* With a wrong delimiter, the text of a cell or of a name can look like a header. Others may have
 * written those, so what comes first in the file decides, not what is wider. */
static bool is_better(const struct candidate *a, const struct candidate *b)
{
    if (a->fitness != b->fitness) return a->fitness > b->fitness;
    if (a->fitness != HAS_NO_KEYS && a->line != b->line) return a->line < b->line;
    if (a->begins_own != b->begins_own) return a->begins_own;
    return a->names_count > b->names_count;
}

static void try_delimiter(struct table *t, char delimiter, struct candidate *best)
{
    cr_csv_rewind(&t->csv, delimiter);
    for (uint32_t i = 0; i <= TITLE_ROWS_MAX && cr_csv_next(&t->csv); i++) {
        struct candidate found = {delimiter, HAS_NO_KEYS, t->csv.line, i, take_names(t), false};
        if (has_key_columns(t)) found.fitness = found.names_count > 1 ? HAS_KEYS : IS_ONE_KEY;
        found.begins_own = find_column(t, CR_KEY_COLUMN) == 0;
        if (is_better(&found, best)) *best = found;
        if (found.fitness == HAS_KEYS) return;
    }
}

static int refuse_header(const struct table *t, const char *fault, const char *name)
{
    char list[400] = "";
    for (uint32_t i = 0, at = 0; i < t->columns_count && at < sizeof list; i++)
        at += (uint32_t)snprintf(list + at, sizeof list - at, "%s'%s'", i ? ", " : "", t->names[i]);
    return cr_cli_fail(CR_EXIT_USAGE, "%s: %s%s; line %zu has the columns %s", t->source->name,
                       fault, name, t->csv.line, list);
}

static int place_columns(struct table *t)
{
    const struct cr_source *source = t->source;
    t->op = is_export(t) ? find_column(t, "op") : NONE;
    t->own_key = find_column(t, t->op != NONE ? "key" : CR_KEY_COLUMN);
    t->value = find_column(t, t->op != NONE ? "value" : CR_VALUE_COLUMN);
    t->is_own = t->own_key != NONE;
    for (uint32_t i = 0; i < t->columns_count; i++) {
        struct cr_cell name = {t->names[i], strlen(t->names[i])};
        if (t->is_own && !cr_cell_restore(&name)) return refuse_header(t, "invalid ", name.text);
        t->names[i] = name.text;
        if (name.count > 0 && find_column(t, name.text) != i)
            return refuse_header(t, "two columns are called ", name.text);
        t->members_count += name.count > 0 && i != t->own_key && i != t->value && t->op == NONE;
    }
    for (uint32_t i = 0; i < source->key_columns.count; i++) {
        t->keys[i] = find_column(t, source->key_columns.list[i]);
        if (t->keys[i] == NONE)
            return refuse_header(t, "no column is called ", source->key_columns.list[i]);
    }
    if (source->key_columns.count == 0 && !t->is_own)
        return refuse_header(t, "name the column that makes the key by --key-column", "");
    if (source->value_column == NULL) return CR_EXIT_OK;
    t->value = find_column(t, source->value_column);
    t->members_count = 0;
    return t->value != NONE ? CR_EXIT_OK
                            : refuse_header(t, "no column is called ", source->value_column);
}

/* People who type "a, b, c" do not mean the spaces. */
static bool has_spaced_cells(const struct cr_csv *csv)
{
    bool is_spaced = csv->cells_count > 1;
    for (uint32_t i = 1; i < csv->cells_count; i++)
        is_spaced &= csv->cells[i].text[0] == ' ';
    return is_spaced;
}

static bool go_to_header(struct table *t, const struct candidate *header)
{
    cr_csv_rewind(&t->csv, header->delimiter);
    for (uint32_t i = 0; i < header->rows_before; i++)
        (void)cr_csv_next(&t->csv);
    return cr_csv_next(&t->csv);
}

static int read_header(struct table *t)
{
    struct candidate best = {.delimiter = ','};
    t->csv.skips_spaces = true;
    for (const char *delimiter = delimiters; *delimiter != 0; delimiter++)
        try_delimiter(t, *delimiter, &best);
    t->csv.skips_spaces = false;
    t->csv.skips_spaces = go_to_header(t, &best) && has_spaced_cells(&t->csv);
    if (!go_to_header(t, &best)) return explain_fault(t);
    (void)take_names(t);
    if (best.fitness == HAS_NO_KEYS) { /* a fault may hide the header */
        const size_t line = t->csv.line;
        for (uint32_t i = 0; i < TITLE_ROWS_MAX && cr_csv_next(&t->csv); i++)
            continue;
        if (t->csv.fault == CR_CSV_ENCODING) return explain_fault(t);
        t->csv.line = line;
    }
    const int code = place_columns(t);
    if (code != CR_EXIT_OK || best.rows_before == 0) return code;
    return cr_cli_fail(code, "%s: the header is in line %zu; the lines above it are left out",
                       t->source->name, t->csv.line);
}

/* ---- rows ---- */

static bool is_header_again(const struct table *t)
{
    bool is_same = t->columns_count > 1;
    for (uint32_t i = 0; i < t->columns_count && is_same; i++)
        is_same = strcmp(t->csv.cells[i].text, t->names[i]) == 0;
    return is_same;
}

/* False: it has refused the row. */
static bool check_cells(struct table *t)
{
    struct cr_csv *csv = &t->csv;
    const uint64_t mistakes = t->source->mistakes;
    if (csv->written_count < t->columns_count || csv->cells_count > t->columns_count) {
        (void)cr_source_refuse(t->source, csv->line, "it has %u cells, and the header has %u",
                               csv->written_count, t->columns_count);
        return false;
    }
    if (is_header_again(t)) (void)cr_source_refuse(t->source, csv->line, "it repeats the header");
    for (uint32_t i = 0; i < t->columns_count && t->source->mistakes == mistakes; i++) {
        if (t->names[i][0] == 0 && csv->cells[i].count > 0)
            (void)cr_source_refuse(t->source, csv->line, "column %u has text, but no name", i + 1);
    }
    return t->source->mistakes == mistakes;
}

static bool is_utf8(const struct cr_cell *cell)
{
    json_t *text = json_stringn(cell->text, cell->count);
    json_decref(text);
    return text != NULL;
}

static bool restore_cells(struct table *t)
{
    for (uint32_t i = 0; t->is_own && i < t->columns_count; i++) {
        struct cr_cell *cell = &t->csv.cells[i];
        const size_t count = cell->count;
        const bool may_be_binary = i == t->own_key || i == t->value;
        if (cr_cell_restore(cell) && (may_be_binary || cell->count == count || is_utf8(cell)))
            continue;
        (void)cr_source_refuse(t->source, t->csv.line,
                               "in the column %s, \"hex:\" is not followed by the bytes of a text; "
                               "put an apostrophe before it",
                               t->names[i]);
        return false;
    }
    return true;
}

static bool make_key(struct table *t)
{
    const struct cr_cell *cells = t->csv.cells;
    for (uint32_t i = 0; i < t->source->key_columns.count; i++) {
        const struct cr_cell *cell = &cells[t->keys[i]];
        if (!cr_source_add_to_key(t->source, t->csv.line, i, cell->text, cell->count, &t->row.key))
            return false;
    }
    if (!t->is_own) return true;
    const struct cr_cell *own = &cells[t->own_key];
    const char *fault = "is empty; fill it, or give --prefix and --key-column";
    if (t->source->key_columns.count == 0) {
        cr_value_add(&t->row.key, own->text, own->count);
        if (own->count > 0) return true;
    } else {
        fault = "has another key than the key columns give; to move the row, empty that cell";
        if (own->count == 0 ||
            (own->count == t->row.key.count && own->count < sizeof t->row.key.bytes &&
             memcmp(own->text, t->row.key.bytes, own->count) == 0))
            return true;
    }
    (void)cr_source_refuse(t->source, t->csv.line, "the column %s %s", t->names[t->own_key], fault);
    return false;
}

static bool looks_like_totals(const struct table *t)
{
    static const char *const words[] = {"total", "totals", "grand total", "sum", "summe", "gesamt"};
    bool has_word = false, has_gap = false;
    for (size_t i = 0; i < CR_COUNT_OF(words) && !t->is_own; i++)
        has_word |= strcasecmp(t->csv.cells[t->keys[0]].text, words[i]) == 0;
    for (uint32_t i = 0; i < t->columns_count && has_word; i++)
        has_gap |= t->csv.cells[i].count == 0 && t->names[i][0] != 0;
    return has_gap;
}

static bool make_value(struct table *t, bool is_whole)
{
    const struct cr_cell *cells = t->csv.cells;
    t->row.is_of_cells = !is_whole;
    t->row.value.count = 0;
    if (is_whole && t->value != NONE)
        cr_value_add(&t->row.value, cells[t->value].text, cells[t->value].count);
    for (uint32_t i = 0; i < t->columns_count && t->members_count > 0; i++) {
        if (i == t->own_key || i == t->value || t->names[i][0] == 0) continue;
        if (t->row.is_sparse && cells[i].count == 0) continue;
        if (!is_whole) cr_value_add_cell(&t->row.value, t->names[i], cells[i].text, cells[i].count);
        if (!is_whole || cells[i].count == 0) continue;
        (void)cr_source_refuse(t->source, t->csv.line, "it has text in both %s and %s",
                               CR_VALUE_COLUMN, t->names[i]);
        return false;
    }
    if (!is_whole) cr_value_end_object(&t->row.value);
    return true;
}

static int read_row(struct table *t)
{
    struct cr_source_row *row = &t->row;
    if (!check_cells(t)) return CR_EXIT_OK;
    const char *op = t->op != NONE ? t->csv.cells[t->op].text : "put";
    const bool is_whole =
        t->members_count == 0 || (t->value != NONE && t->csv.cells[t->value].count);
    t->totals_line = looks_like_totals(t) ? t->csv.line : 0;
    row->line = t->csv.line;
    row->key.count = 0;
    row->is_sparse = false;
    row->deletes = strcmp(op, "delete") == 0;
    row->is_of_log = t->op != NONE;
    if (!row->deletes && strcmp(op, "put") != 0) {
        t->source->left_out++;
        return CR_EXIT_OK;
    }
    if (!restore_cells(t) || !make_key(t) || !make_value(t, is_whole)) return CR_EXIT_OK;
    /* The columns of other records in a list must not make this one too large. */
    row->is_sparse = t->is_own && row->value.count > t->source->value_bytes_max;
    if (row->is_sparse) (void)make_value(t, is_whole);
    return cr_source_add(t->source, row);
}

int cr_source_read_csv(struct cr_source *source, FILE *file, const char *encoding)
{
    struct table *t = calloc(1, sizeof *t);
    int code;
    CR_ASSERT(t != NULL);
    t->source = source;
    t->encoding = encoding;
    source->is_csv = true;
    if (cr_csv_open(&t->csv, file, encoding)) {
        code = read_header(t);
        while (code == CR_EXIT_OK && t->columns_count > 0 && cr_csv_next(&t->csv))
            code = read_row(t);
        if (code == CR_EXIT_OK) code = explain_fault(t);
        if (code == CR_EXIT_OK && t->totals_line > 0)
            code = cr_source_refuse(source, t->totals_line,
                                    "it looks like a row of totals; delete it, or move it up");
        cr_csv_close(&t->csv);
    } else {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "this system does not know the encoding %s; see 'iconv -l'", encoding);
    }
    (void)fclose(file);
    free(t);
    return code;
}
