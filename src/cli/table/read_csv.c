/* SPDX-License-Identifier: Apache-2.0 */
/* read_csv.c: makes records of the rows of a table. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "cli/table/header.h"
#include "cli/table/short_rows.h"

enum { NONE = CR_NO_COLUMN };

struct member {
    uint32_t column;
    const char *name;
    bool is_unnamed; /* in the file, so an empty cell makes no member */
};

struct table {
    struct cr_source *source;
    const char *encoding;
    uint32_t columns_count;
    uint32_t named_count;               /* up to the last column that the header names */
    char **names;                       /* those of `header` */
    uint32_t keys[CR_WORDS_MAX];        /* the place of each key column */
    uint32_t own_key, value, op, saved; /* places, or NONE */
    uint32_t members_count;
    struct member members[CR_WORDS_MAX]; /* the columns that go into an object */
    enum { NAMED, UNNAMED, REPEATED } naming[CR_CSV_COLUMNS_MAX];
    bool is_name_told[CR_CSV_COLUMNS_MAX];
    uint64_t rows_left; /* before the footer */
    size_t totals_line; /* of the last row, if it looks like one of totals; else 0 */
    struct {
        size_t line;
        uint32_t filled; /* cells */
        char text[48];   /* of the first of these */
    } last;
    uint32_t first_filled;
    bool is_own; /* Creto has written it, so its cells are protected */
    struct cr_table_header header;
    struct cr_short_rows short_rows;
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
        text = "the row has more than 256 KiB; is a quotation mark missing?";
        break;
    case CR_CSV_TOO_WIDE: text = "the row has more than 1024 cells; split the table"; break;
    case CR_CSV_ENCODING:
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s: line %zu is not text in %s. Save it as UTF-8, or name its "
                           "encoding; in Western Europe and America: --encoding windows-1252",
                           name, t->csv.line, t->encoding);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "%s: line %zu: %s", name, t->csv.line, text);
}

/* ---- the columns ---- */

static uint32_t find_column(const struct table *t, const char *name)
{
    return cr_column_find(&t->header.names, name);
}

static int find_wanted(const struct table *t, const char *name, uint32_t *out)
{
    *out = cr_column_find_alike(&t->header.names, name);
    if (*out != NONE) return CR_EXIT_OK;
    return cr_table_header_refuse(
        t->source, &t->header, "no column is called %s%s", name,
        t->source->has_no_header ? "" : " (a table without a header needs --no-header)");
}

/* Reads ahead only if the options make the header an unreliable guide. */
static void measure_table(struct table *t)
{
    const struct cr_source *source = t->source;
    uint64_t rows = 0;
    t->columns_count = t->header.written_count;
    t->named_count = source->has_no_header ? t->columns_count : t->header.names.count;
    t->rows_left = UINT64_MAX;
    if (!source->is_ragged && source->footer_rows == 0) return;
    for (; cr_csv_next(&t->csv); rows++)
        if (source->is_ragged) t->columns_count = cr_max32(t->columns_count, t->csv.cells_count);
    if (t->csv.fault == CR_CSV_FINE) t->rows_left = rows - cr_min(rows, source->footer_rows);
    cr_table_header_pass(source, &t->csv, &t->header);
}

static int name_columns(struct table *t)
{
    struct cr_column_names *names = &t->header.names;
    t->names = names->list;
    for (uint32_t i = 0; i < names->count && t->is_own; i++) {
        struct cr_cell name = {t->names[i], strlen(t->names[i])};
        if (!cr_cell_restore(&name))
            return cr_table_header_refuse(t->source, &t->header, "invalid %s", name.text);
    }
    for (uint32_t i = 0; i < t->columns_count; i++) {
        const bool is_unnamed = i == names->count || t->names[i][0] == 0;
        if (!is_unnamed && find_column(t, t->names[i]) == i) continue;
        if (!is_unnamed && t->is_own) {
            return cr_table_header_refuse(t->source, &t->header, "two columns are called %s",
                                          t->names[i]);
        }
        t->naming[i] = is_unnamed ? UNNAMED : REPEATED;
        t->is_name_told[i] = t->source->has_no_header || t->source->columns.count > 0;
        cr_column_names_invent(names, i);
    }
    return CR_EXIT_OK;
}

static int place_members(struct table *t)
{
    const struct cr_source *source = t->source;
    if (source->value_column != NULL) return find_wanted(t, source->value_column, &t->value);
    if (t->op != NONE && source->columns.count > 0)
        return cr_cli_fail(CR_EXIT_USAGE, "an export has whole values, so --column cannot choose");
    for (uint32_t i = 0; i < source->columns.count; i++) {
        const struct cr_chosen_column chosen = cr_source_chosen(source, i);
        struct member *member = &t->members[t->members_count++];
        member->name = chosen.member;
        const int code = find_wanted(t, chosen.name, &member->column);
        if (code != CR_EXIT_OK) return code;
    }
    for (uint32_t i = 0; i < t->columns_count && source->columns.count == 0; i++) {
        const bool is_unnamed = t->naming[i] == UNNAMED;
        if (i == t->saved || strcmp(t->names[i], CR_OPENED_COLUMN) == 0) continue;
        if (t->is_own && strcmp(t->names[i], CR_WRITER_COLUMN) == 0) {
            (void)cr_cli_fail(CR_EXIT_OK, "the column " CR_WRITER_COLUMN " is not imported");
            continue;
        }
        if (i == t->own_key || i == t->value || t->op != NONE || (is_unnamed && t->is_own))
            continue;
        t->members[t->members_count++] = (struct member){i, t->names[i], is_unnamed};
    }
    return CR_EXIT_OK;
}

static int place_saved(struct table *t)
{
    struct cr_saved_table *saved = &t->source->saved;
    t->saved = NONE;
    for (uint32_t i = 0; i < t->columns_count; i++) {
        const char *fault = NULL;
        if (strncasecmp(t->names[i], CR_SAVED_COLUMN, strlen(CR_SAVED_COLUMN)) != 0) continue;
        if (saved->is_present || !cr_saved_read_header(t->names[i], &saved->header))
            fault = "the name of the column _saved was changed, or is of a later version";
        else if (!t->is_own || t->op != NONE)
            fault = "a table with the column _saved needs its column " CR_KEY_COLUMN;
        else if (t->header.rows_before > 0)
            fault = "rows are above the header, as after sorting; move it to the top";
        if (fault != NULL) return cr_table_header_refuse(t->source, &t->header, "%s", fault);
        saved->is_present = true;
        t->saved = i;
    }
    return CR_EXIT_OK;
}

static void note_members(const struct table *t)
{
    json_t *set = t->source->members = json_object();
    for (uint32_t i = 0; i < t->members_count; i++)
        json_object_set_new(set, t->members[i].name, json_true());
    if (t->value != NONE) json_object_set_new(set, CR_VALUE_COLUMN, json_true());
}

static int place_columns(struct table *t)
{
    const struct cr_source *source = t->source;
    t->op = t->header.is_export ? find_column(t, "op") : NONE;
    t->own_key = find_column(t, t->op != NONE ? "key" : CR_KEY_COLUMN);
    t->value = find_column(t, t->op != NONE ? "value" : CR_VALUE_COLUMN);
    t->is_own = t->own_key != NONE;
    t->row.was_sealed = find_column(t, CR_OPENED_COLUMN) != NONE;
    int code = name_columns(t);
    if (code == CR_EXIT_OK) code = place_saved(t);
    for (uint32_t i = 0; i < source->key_columns.count && code == CR_EXIT_OK; i++)
        code = find_wanted(t, source->key_columns.list[i], &t->keys[i]);
    if (code != CR_EXIT_OK) return code;
    if (!t->is_own && !cr_source_makes_keys(source)) {
        return cr_table_header_refuse(source, &t->header,
                                      "name the column that makes the key by --key-column, or add "
                                      "--make-key content");
    }
    if (t->is_own && (source->made_key != CR_KEY_NOT_MADE || source->footer_rows > 0)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s is a table of Creto, and takes neither --make-key nor --footer",
                           source->name);
    }
    return place_members(t);
}

static int read_header(struct table *t)
{
    int code = cr_table_header_find(t->source, &t->csv, &t->header);
    if (code != CR_EXIT_OK || t->header.line == 0) return code;
    measure_table(t);
    code = place_columns(t);
    if (code == CR_EXIT_OK) note_members(t);
    if (code != CR_EXIT_OK || t->header.rows_before == 0) return code;
    return cr_cli_fail(code, "%s: the header is in line %zu; the lines above it are left out",
                       t->source->name, t->header.line);
}

/* ---- rows ---- */

static bool is_header_again(const struct table *t)
{
    uint32_t same = 0;
    for (uint32_t i = 0; i < t->columns_count; i++) {
        if (t->naming[i] != NAMED) continue;
        if (strcmp(t->csv.cells[i].text, t->names[i]) != 0) return false;
        same++;
    }
    return same > 1;
}

/* --ragged would cut a cell in two if the delimiter is part of its text. */
static const char *advise_on_length(const struct table *t, uint32_t cells)
{
    const struct cr_source *source = t->source;
    if (source->delimiter == 0 &&
        (t->header.written_count == 1 || (source->has_no_header && cells == 1)))
        return cr_table_one_column_advice(t->csv.delimiter);
    if (cells > t->named_count)
        return "Put quotation marks around a cell that contains the delimiter. Only if the "
               "further cells are columns without a name, add --ragged";
    return "--ragged takes such rows, and --footer N leaves out the last N rows";
}

static int refuse_length(struct table *t, size_t line, uint32_t cells)
{
    return cr_source_refuse(t->source, line, "it has %u cells, and the %s has %u%s%s", cells,
                            t->source->has_no_header ? "first row" : "header", t->named_count,
                            t->is_own ? "" : ". ", t->is_own ? "" : advise_on_length(t, cells));
}

/* A further cell is most often a comma that is not in quotes. Short rows are judged at the end. */
static bool has_right_length(struct table *t)
{
    const struct cr_csv *csv = &t->csv;
    if (t->source->is_ragged && !t->is_own) return true;
    if (csv->cells_count > t->named_count && csv->written_count != t->columns_count) return false;
    if (csv->written_count < t->named_count && (t->is_own || csv->written_count == 1)) return false;
    if (t->source->has_no_header) return csv->written_count == t->columns_count;
    cr_short_rows_add(&t->short_rows, csv, t->named_count);
    return true;
}

/* False: it has refused the row. */
static bool check_cells(struct table *t)
{
    struct cr_csv *csv = &t->csv;
    const uint64_t mistakes = t->source->mistakes;
    cr_csv_fill(csv, t->columns_count);
    if (!has_right_length(t))
        (void)refuse_length(t, csv->line, csv->written_count);
    else if (is_header_again(t))
        (void)cr_source_refuse(t->source, csv->line, "it repeats the header");
    for (uint32_t i = 0; i < t->columns_count && t->source->mistakes == mistakes; i++) {
        if (t->naming[i] == NAMED || csv->cells[i].count == 0 || t->is_name_told[i]) continue;
        if (t->is_own) { /* such as a note that is not meant for the ledger */
            (void)cr_source_refuse(t->source, csv->line,
                                   "column %u has text, but no name; --column chooses the others",
                                   i + 1);
        } else {
            (void)cr_cli_fail(CR_EXIT_OK, "%s: column %u has no name of its own, and is called %s",
                              t->source->name, i + 1, t->names[i]);
            t->is_name_told[i] = true;
        }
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
        has_gap |=
            t->csv.cells[i].count == 0 && (t->naming[i] != UNNAMED || t->source->has_no_header);
    return has_gap;
}

static void note_last_row(struct table *t)
{
    t->last.line = t->csv.line;
    t->last.filled = 0;
    for (uint32_t i = 0; i < t->columns_count; i++) {
        const struct cr_cell *cell = &t->csv.cells[i];
        if (cell->count == 0 || t->last.filled++ > 0) continue;
        const size_t count = cr_min(cell->count, sizeof t->last.text - 1);
        *(char *)mempcpy(t->last.text, cell->text, count) = 0;
    }
    if (t->first_filled == 0) t->first_filled = t->last.filled;
}

/* No list of words finds all totals and notes, so the user gets to see the row. */
static void show_last_row(const struct table *t)
{
    const struct cr_source *source = t->source;
    if (t->is_own || source->rows.count < 2 || source->mistakes > 0) return;
    if (source->made_key == CR_KEY_NOT_MADE && t->last.filled >= t->first_filled) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "%s: the last row, in line %zu, begins with '%s'; if it is a total or a "
                      "note, --footer %" PRIu64 " leaves it out",
                      source->name, t->last.line, t->last.text, source->footer_rows + 1);
}

static bool make_value(struct table *t, bool is_whole)
{
    const struct cr_cell *cells = t->csv.cells;
    t->row.is_of_cells = !is_whole;
    t->row.value.count = 0;
    if (is_whole && t->value != NONE)
        cr_value_add(&t->row.value, cells[t->value].text, cells[t->value].count);
    for (uint32_t m = 0; m < t->members_count; m++) {
        const struct member *member = &t->members[m];
        const uint32_t i = member->column;
        if ((t->row.is_sparse || member->is_unnamed) && cells[i].count == 0) continue;
        if (!is_whole)
            cr_value_add_cell(&t->row.value, member->name, cells[i].text, cells[i].count);
        if (!is_whole || cells[i].count == 0) continue;
        (void)cr_source_refuse(t->source, t->csv.line, "it has text in both %s and %s",
                               CR_VALUE_COLUMN, t->names[i]);
        return false;
    }
    if (!is_whole) cr_value_end_object(&t->row.value);
    return true;
}

/* A row that was typed over it is a new row. */
static bool is_saved_end(struct table *t)
{
    t->row.saved = t->csv.cells[t->saved].text;
    if (strcmp(t->row.saved, CR_SAVED_END) != 0) return false;
    t->source->saved.has_end = true;
    t->row.saved = NULL;
    return strcmp(t->csv.cells[t->own_key].text, CR_SAVED_END) == 0;
}

static int read_row(struct table *t)
{
    struct cr_source_row *row = &t->row;
    if (!check_cells(t)) return CR_EXIT_OK;
    if (t->saved != NONE && is_saved_end(t)) return CR_EXIT_OK;
    const char *op = t->op != NONE ? t->csv.cells[t->op].text : "put";
    const bool is_whole =
        t->members_count == 0 || (t->value != NONE && t->csv.cells[t->value].count);
    t->totals_line = looks_like_totals(t) ? t->csv.line : 0;
    note_last_row(t);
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

static int read_table(struct table *t)
{
    struct cr_source *source = t->source;
    t->csv.first_line = source->first_line;
    int code = read_header(t);
    for (; code == CR_EXIT_OK && t->rows_left > 0 && cr_csv_next(&t->csv); t->rows_left--)
        code = read_row(t);
    if (code == CR_EXIT_OK) code = explain_fault(t);
    if (code != CR_EXIT_OK) return code;
    if (t->totals_line > 0) {
        return cr_source_refuse(source, t->totals_line,
                                "it looks like a row of totals; --footer %" PRIu64
                                " leaves it out. If it is none, move it up",
                                source->footer_rows + 1);
    }
    const struct cr_short_row doubt = cr_short_rows_doubt(&t->short_rows);
    if (doubt.line > 0) return refuse_length(t, doubt.line, doubt.cells);
    show_last_row(t);
    if (t->short_rows.count == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK,
                       "%s: rows whose last cells are missing, and count as empty: %" PRIu64
                       ", the first in line %zu",
                       source->name, t->short_rows.count, t->short_rows.first.line);
}

/* Text in another encoding is hardly ever valid UTF-8. */
static bool is_mistaken_utf8(struct table *t, FILE *file)
{
    if (strncasecmp(t->encoding, "utf", 3) == 0 || !cr_csv_open(&t->csv, file, "UTF-8"))
        return false;
    const bool is_proven = cr_csv_proves_encoding(&t->csv);
    cr_csv_close(&t->csv);
    return is_proven;
}

int cr_source_read_csv(struct cr_source *source, FILE *file, const char *encoding)
{
    struct table *t = calloc(1, sizeof *t);
    int code;
    CR_ASSERT(t != NULL);
    t->source = source;
    t->encoding = encoding;
    source->is_csv = true;
    if (is_mistaken_utf8(t, file)) {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "%s is UTF-8, and %s would garble its letters: leave out --encoding. If "
                           "it only looks like UTF-8, convert it with iconv",
                           source->name, encoding);
    } else if (cr_csv_open(&t->csv, file, encoding)) {
        code = read_table(t);
        cr_csv_close(&t->csv);
    } else {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "this system does not know the encoding %s; see 'iconv -l'", encoding);
    }
    (void)fclose(file);
    free(t);
    return code;
}
