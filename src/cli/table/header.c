/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/header.h"

#include <stdarg.h>

#include "cli/table/write_csv.h"

#define DIGITS "0123456789"

enum { TITLE_ROWS_MAX = 20, ADVICE_ROWS_MAX = 1000, SAMPLE_ROWS = 100 };

struct search {
    const struct cr_source *source;
    struct cr_csv *csv;
    struct cr_column_names *names;
    char delimiters[5];
};

int cr_table_header_refuse(const struct cr_source *source, const struct cr_table_header *header,
                           const char *format, ...)
{
    const struct cr_column_names *names = &header->names;
    char fault[400], list[400] = "";
    va_list values;
    va_start(values, format);
    (void)vsnprintf(fault, sizeof fault, format, values);
    va_end(values);
    for (size_t i = 0, at = 0; i < names->count && at < sizeof list; i++)
        at +=
            (size_t)snprintf(list + at, sizeof list - at, "%s'%s'", i ? ", " : "", names->list[i]);
    return cr_cli_fail(CR_EXIT_USAGE, "%s: %s; line %zu has the columns %s", source->name, fault,
                       header->line, list);
}

/* ---- by the names of the key columns ---- */

/* Anybody can add columns to a list, by writing a record below its prefix. */
static bool is_export(const struct search *s)
{
    bool has_all = s->source->key_columns.count == 0 && s->source->made_key == CR_KEY_NOT_MADE &&
                   cr_column_find(s->names, CR_KEY_COLUMN) == CR_NO_COLUMN;
    for (const char *const *name = cr_operation_columns; *name != NULL; name++)
        has_all &= cr_column_find(s->names, *name) != CR_NO_COLUMN;
    return has_all;
}

static bool has_key_columns(const struct search *s, bool is_exact)
{
    const struct cr_words *wanted = &s->source->key_columns;
    if (wanted->count == 0)
        return cr_column_find(s->names, CR_KEY_COLUMN) != CR_NO_COLUMN || is_export(s);
    for (uint32_t i = 0; i < wanted->count; i++) {
        const uint32_t column = is_exact ? cr_column_find(s->names, wanted->list[i])
                                         : cr_column_find_alike(s->names, wanted->list[i]);
        if (column == CR_NO_COLUMN) return false;
    }
    return true;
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

static struct candidate find_best_row(struct search *s, uint32_t titles_max, bool is_exact)
{
    struct candidate best = {.delimiter = s->delimiters[0]};
    for (const char *delimiter = s->delimiters; *delimiter != 0; delimiter++) {
        cr_csv_rewind(s->csv, *delimiter);
        for (uint32_t i = 0; i <= titles_max && cr_csv_next(s->csv); i++) {
            const uint32_t named = cr_column_names_take(s->names, s->csv);
            struct candidate found = {*delimiter, HAS_NO_KEYS, s->csv->line, i, named, false};
            if (has_key_columns(s, is_exact)) found.fitness = named > 1 ? HAS_KEYS : IS_ONE_KEY;
            found.begins_own = cr_column_find(s->names, CR_KEY_COLUMN) == 0;
            if (is_better(&found, &best)) best = found;
            if (found.fitness == HAS_KEYS) break;
        }
    }
    return best;
}

/* Below the header "ID,Language", the row "id,Indonesian" is data. */
static struct candidate find_by_names(struct search *s, uint32_t titles_max)
{
    const struct candidate exact = find_best_row(s, titles_max, true),
                           alike = find_best_row(s, titles_max, false);
    return alike.fitness > exact.fitness || alike.names_count >= exact.names_count ? alike : exact;
}

/* ---- by the shape of the rows ---- */

struct shape {
    uint32_t rows, split_rows, cells_max;
    char delimiter;
    bool splits_first;
    size_t wider_line; /* the first of the widest rows, unless that is the first row */
};

static struct shape measure(struct cr_csv *csv, char delimiter)
{
    struct shape shape = {.delimiter = delimiter};
    for (cr_csv_rewind(csv, delimiter); shape.rows < SAMPLE_ROWS && cr_csv_next(csv);
         shape.rows++) {
        if (shape.rows == 0) shape.splits_first = csv->cells_count > 1;
        shape.split_rows += csv->cells_count > 1;
        if (shape.rows > 0 && csv->cells_count > shape.cells_max) shape.wider_line = csv->line;
        shape.cells_max = cr_max32(shape.cells_max, csv->cells_count);
    }
    return shape;
}

/* A delimiter splits more rows than any other sign. A header tells it from decimal commas. So
 * another sign may split most rows only if there is a header, and it does not split that. */
static int choose_delimiter(struct search *s, struct shape *out)
{
    uint32_t rival_weight = 0;
    *out = measure(s->csv, s->delimiters[0]);
    for (const char *delimiter = s->delimiters + 1; *delimiter != 0; delimiter++) {
        const struct shape shape = measure(s->csv, *delimiter);
        const struct shape *rival = shape.split_rows > out->split_rows ? out : &shape;
        const bool is_likely = s->source->has_no_header || rival->splits_first;
        rival_weight = cr_max32(rival_weight, rival->split_rows * (is_likely ? 2 : 1));
        if (shape.split_rows > out->split_rows) *out = shape;
    }
    if (rival_weight == 0 || rival_weight < out->split_rows) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s: several signs could separate its cells; name the right one, such as "
                       "--delimiter ';'",
                       s->source->name);
}

const char *cr_table_one_column_advice(char delimiter)
{
    return delimiter == '\t' ? "If the table has only one column, add --delimiter '|'"
                             : "If the table has only one column, add --delimiter tab";
}

static int find_by_shape(struct search *s, struct candidate *out)
{
    struct shape shape;
    const int code = choose_delimiter(s, &shape);
    *out = (struct candidate){.delimiter = shape.delimiter};
    if (code != CR_EXIT_OK || s->source->first_line > 0 || s->source->has_no_header) return code;
    if (shape.wider_line == 0) return CR_EXIT_OK;
    char title[128];
    (void)snprintf(title, sizeof title,
                   "If the lines above it are a title, add --first-line %zu, and otherwise "
                   "--first-line 1",
                   shape.wider_line);
    const bool is_guess = s->source->delimiter == 0 && !shape.splits_first;
    const bool is_unlikely = is_guess && 2 * shape.split_rows <= shape.rows;
    const char *list = is_guess ? cr_table_one_column_advice(shape.delimiter) : "";
    return cr_cli_fail(CR_EXIT_USAGE, "%s: line %zu has more cells than those above it. %s%s%s",
                       s->source->name, shape.wider_line, is_unlikely ? list : title,
                       is_guess ? ". " : "", is_unlikely ? title : list);
}

/* A name is seldom a number, a date or a time. */
static bool looks_like_data(const struct cr_column_names *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        const char *name = names->list[i];
        if (strpbrk(name, DIGITS) != NULL && name[strspn(name, DIGITS "+-.,:/ $")] == 0)
            return true;
    }
    return false;
}

/* Whether the user means a name that cr_column_names_invent gives. */
static bool wants_invented_name(const struct cr_words *wanted)
{
    for (uint32_t i = 0; i < wanted->count; i++) {
        const char *name = wanted->list[i], *number = strrchr(name, '_');
        if (number == NULL && strncmp(name, "column", 6) == 0) number = name + 5;
        if (number != NULL && number[1] != 0 && number[1 + strspn(number + 1, DIGITS)] == 0)
            return true;
    }
    return false;
}

/* ---- reading it ---- */

/* People who type "a, b, c" do not mean the spaces. */
static bool has_spaced_cells(const struct cr_csv *csv)
{
    bool is_spaced = csv->cells_count > 1;
    for (uint32_t i = 1; i < csv->cells_count; i++)
        is_spaced &= csv->cells[i].text[0] == ' ';
    return is_spaced;
}

static bool read_rows(struct cr_csv *csv, char delimiter, uint32_t count)
{
    cr_csv_rewind(csv, delimiter);
    while (count > 0 && cr_csv_next(csv))
        count--;
    return count == 0;
}

void cr_table_header_pass(const struct cr_source *source, struct cr_csv *csv,
                          const struct cr_table_header *header)
{
    (void)read_rows(csv, csv->delimiter, header->rows_before + !source->has_no_header);
}

static bool read_header(struct search *s, const struct candidate *row, struct cr_table_header *out)
{
    struct cr_csv *csv = s->csv;
    csv->skips_spaces = false;
    csv->skips_spaces =
        read_rows(csv, row->delimiter, row->rows_before + 1) && has_spaced_cells(csv);
    if (!read_rows(csv, row->delimiter, row->rows_before + 1)) return false;
    out->line = csv->line;
    out->rows_before = row->rows_before;
    out->written_count = (uint32_t)cr_min(csv->written_count, CR_CSV_COLUMNS_MAX);
    if (s->source->has_no_header)
        s->names->count = 0;
    else
        (void)cr_column_names_take(s->names, csv);
    out->is_export = is_export(s);
    cr_table_header_pass(s->source, csv, out);
    return true;
}

/* Leaves it in `csv`. */
static bool is_hidden_by_fault(struct search *s)
{
    for (const char *delimiter = s->delimiters; *delimiter != 0; delimiter++) {
        (void)read_rows(s->csv, *delimiter, TITLE_ROWS_MAX + 1);
        if (s->csv->fault == CR_CSV_ENCODING || s->csv->fault == CR_CSV_TOO_WIDE) return true;
    }
    return false;
}

int cr_table_header_find(const struct cr_source *source, struct cr_csv *csv,
                         struct cr_table_header *out)
{
    struct search s = {source, csv, &out->names, ",;\t|"};
    struct candidate row = {.fitness = HAS_NO_KEYS};
    const bool is_placed = source->first_line > 0 || source->has_no_header;
    if (source->delimiter != 0) memcpy(s.delimiters, (char[]){source->delimiter, 0}, 2);
    csv->skips_spaces = true;
    if (!source->has_no_header) row = find_by_names(&s, is_placed ? 0 : TITLE_ROWS_MAX);
    const bool is_found = row.fitness != HAS_NO_KEYS;
    if (!is_found && is_hidden_by_fault(&s)) return CR_EXIT_OK;
    const struct candidate late = is_found || is_placed ? row : find_by_names(&s, ADVICE_ROWS_MAX);
    if (!is_found && late.fitness == HAS_KEYS) {
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "%s: over %d rows are above the header; --first-line %zu leaves them out", source->name,
            TITLE_ROWS_MAX, late.line);
    }
    const bool needs_no_name =
        source->has_no_header || wants_invented_name(&source->key_columns) ||
        (source->key_columns.count == 0 && source->made_key != CR_KEY_NOT_MADE);
    const int code = !is_found && needs_no_name ? find_by_shape(&s, &row) : CR_EXIT_OK;
    if (code != CR_EXIT_OK || !read_header(&s, &row, out)) return code;
    if (is_found || is_placed || !needs_no_name) return CR_EXIT_OK;
    if (!looks_like_data(s.names)) {
        return cr_cli_fail(CR_EXIT_OK, "%s: line %zu is taken as the header; see --no-header",
                           source->name, out->line);
    }
    return cr_table_header_refuse(source, out,
                                  "the first row looks like data. If it is, add --no-header, and "
                                  "if it is the header, --first-line %zu",
                                  out->line);
}
