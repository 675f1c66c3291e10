/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/csv.h"

#include <errno.h>

#include "base/text.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define HEX_MARK        "hex:"

/* ---- characters ---- */

bool cr_csv_open(struct cr_csv *csv, FILE *file, const char *encoding)
{
    csv->file = file;
    csv->decoder = iconv_open("UTF-8", encoding);
    csv->skips_spaces = false;
    csv->first_line = 1;
    return (intptr_t)csv->decoder != -1;
}

void cr_csv_close(struct cr_csv *csv)
{
    (void)iconv_close(csv->decoder);
}

/* Decodes up to the next wrong byte, so that the fault gets the right line. */
static bool decode_block(struct cr_csv *csv)
{
    char *in = csv->raw, *out = csv->text;
    size_t room = sizeof csv->text;
    csv->raw_count += fread(in + csv->raw_count, 1, sizeof csv->raw - csv->raw_count, csv->file);
    (void)iconv(csv->decoder, &in, &csv->raw_count, &out, &room);
    memmove(csv->raw, in, csv->raw_count);
    csv->at = 0;
    csv->count = (size_t)(out - csv->text);
    if (ferror(csv->file))
        csv->fault = CR_CSV_UNREADABLE;
    else if (csv->count == 0 && csv->raw_count > 0)
        csv->fault = CR_CSV_ENCODING;
    return csv->count > 0;
}

static inline int peek(struct cr_csv *csv)
{
    if (csv->at == csv->count && (csv->fault != CR_CSV_FINE || !decode_block(csv))) return EOF;
    if (csv->text[csv->at] != 0) return (uint8_t)csv->text[csv->at];
    csv->fault = CR_CSV_ENCODING;
    return EOF;
}

/* CR LF and CR become LF. */
static inline int take(struct cr_csv *csv)
{
    const int c = peek(csv);
    if (c == EOF) return c;
    csv->at++;
    if (c != '\r' && c != '\n') return c;
    csv->next_line++;
    if (c == '\r' && peek(csv) == '\n') csv->at++;
    return '\n';
}

void cr_csv_rewind(struct cr_csv *csv, char delimiter)
{
    rewind(csv->file);
    (void)iconv(csv->decoder, NULL, NULL, NULL, NULL);
    csv->delimiter = delimiter;
    csv->fault = CR_CSV_FINE;
    csv->raw_count = csv->at = csv->count = 0;
    csv->line = csv->next_line = 1;
    (void)peek(csv);
    while (csv->count - csv->at >= 3 && memcmp(csv->text + csv->at, BYTE_ORDER_MARK, 3) == 0)
        csv->at += 3;
    while (csv->next_line < csv->first_line && take(csv) != EOF)
        continue;
}

bool cr_csv_proves_encoding(struct cr_csv *csv)
{
    bool is_ascii = true;
    cr_csv_rewind(csv, ',');
    for (int c; (c = take(csv)) != EOF;)
        is_ascii &= c < 0x80;
    return !is_ascii && csv->fault == CR_CSV_FINE;
}

/* ---- rows ---- */

static void fail(struct cr_csv *csv, enum cr_csv_fault fault)
{
    if (csv->fault == CR_CSV_FINE) csv->fault = fault;
}

static bool keep(struct cr_csv *csv, struct cr_cell *cell, int c)
{
    if (cell->text + cell->count + 2 >= csv->row + sizeof csv->row) {
        fail(csv, CR_CSV_TOO_LARGE);
        return false;
    }
    cell->text[cell->count++] = (char)c;
    return true;
}

/* Returns the character after the closing quote. */
static int read_quoted(struct cr_csv *csv, struct cr_cell *cell)
{
    for (int c; (c = take(csv)) != EOF;) {
        if (c == '"' && (c = take(csv)) != '"') return c;
        if (!keep(csv, cell, c)) break;
    }
    fail(csv, CR_CSV_OPEN_QUOTE);
    return EOF;
}

/* Returns what has ended the cell: the delimiter, LF or EOF. */
static int read_cell(struct cr_csv *csv, struct cr_cell *cell)
{
    int c = take(csv);
    while (c == ' ' && csv->skips_spaces && c != csv->delimiter)
        c = take(csv);
    const bool is_quoted = c == '"';
    if (is_quoted) c = read_quoted(csv, cell);
    for (; c != csv->delimiter && c != '\n' && c != EOF; c = take(csv)) {
        if (is_quoted && c == ' ') continue;
        if (is_quoted) fail(csv, CR_CSV_AFTER_QUOTE);
        if (is_quoted || !keep(csv, cell, c)) return EOF;
    }
    return c;
}

/* Returns whether it has more than blanks. */
static bool read_row(struct cr_csv *csv)
{
    struct cr_cell cell = {csv->row, 0};
    bool has_text = false;
    csv->line = csv->next_line;
    csv->cells_count = csv->written_count = 0;
    for (int end = (uint8_t)csv->delimiter; end == csv->delimiter; csv->written_count++) {
        end = read_cell(csv, &cell);
        csv->has_line_end = end == '\n';
        cell.text[cell.count] = 0;
        has_text |= strspn(cell.text, " \t") < cell.count;
        if (csv->written_count < CR_CSV_COLUMNS_MAX) csv->cells[csv->written_count] = cell;
        if (cell.count == 0 && csv->written_count >= CR_CSV_COLUMNS_MAX) continue;
        if (csv->written_count >= CR_CSV_COLUMNS_MAX || !keep(csv, &cell, 0)) {
            fail(csv, CR_CSV_TOO_WIDE);
            return false;
        }
        if (cell.count > 1) csv->cells_count = csv->written_count + 1;
        cell = (struct cr_cell){cell.text + cell.count, 0};
    }
    return has_text;
}

bool cr_csv_next(struct cr_csv *csv)
{
    bool has_row = false;
    while (!has_row && csv->fault == CR_CSV_FINE && peek(csv) != EOF)
        has_row = read_row(csv);
    if (csv->fault == CR_CSV_ENCODING) csv->line = csv->next_line;
    return has_row && csv->fault == CR_CSV_FINE;
}

void cr_csv_fill(struct cr_csv *csv, uint32_t count)
{
    char *empty = &csv->row[sizeof csv->row - 1]; /* no cell reaches it */
    *empty = 0;
    CR_ASSERT(count <= CR_CSV_COLUMNS_MAX);
    for (uint32_t i = csv->written_count; i < count; i++)
        csv->cells[i] = (struct cr_cell){empty, 0};
}

/* ---- cells that Creto writes ---- */

/* Its length, or 0. Real names have invisible characters, which only a terminal must not get. */
static size_t text_character(const char *text, bool allows_invisible)
{
    const uint8_t *b = (const uint8_t *)text;
    const size_t bytes = *text == '\n' || *text == '\t' ? 1 : cr_text_visible(text);
    if (bytes > 0 || !allows_invisible) return bytes;
    if ((b[0] == 0xc2 && b[1] == 0xad) || (b[0] == 0xd8 && b[1] == 0x9c)) return 2;
    const bool is_format = b[0] == 0xe2 && (b[1] & 0xfe) == 0x80 && (b[2] & 0xc0) == 0x80;
    return is_format ? 3 : 0; /* U+2000 to U+207F */
}

static bool is_text(const char *text, size_t count, bool allows_invisible)
{
    for (size_t at = 0, bytes; at < count; at += bytes)
        if ((bytes = text_character(text + at, allows_invisible)) == 0) return false;
    return true;
}

bool cr_cell_is_text(const char *text, size_t count)
{
    return is_text(text, count, true);
}

/* A spreadsheet that expects another delimiter splits a quoted cell after these. */
static bool ends_part(char c)
{
    return c == ';' || c == '\t' || c == '\n';
}

/* Spreadsheets may trim a cell first. A negative number is harmless, and stays a number. */
static bool needs_apostrophe(const char *part, bool is_first)
{
    part += strspn(part, "'");
    if (is_first && (part[0] == '\t' || strncmp(part, HEX_MARK, strlen(HEX_MARK)) == 0))
        return true;
    part += strspn(part, " \"");
    if (part[0] == '-' && part[1] != 0 && part[1 + strspn(part + 1, "0123456789.,")] == 0)
        return false;
    return part[0] != 0 && strchr("=+-@", part[0]) != NULL;
}

static void write_text(FILE *file, const char *text, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if ((i == 0 || ends_part(text[i - 1])) && needs_apostrophe(text + i, i == 0))
            putc('\'', file);
        if (text[i] == '"') putc('"', file);
        putc(text[i], file);
    }
}

void cr_cell_write(FILE *file, const char *text, size_t count, bool is_terminal)
{
    putc('"', file);
    if (is_text(text, count, !is_terminal)) {
        write_text(file, text, count);
    } else {
        fputs(HEX_MARK, file);
        for (size_t i = 0; i < count; i++)
            fprintf(file, "%02x", (uint8_t)text[i]);
    }
    putc('"', file);
}

size_t cr_cell_drop_returns(const char *text, size_t count, char *out)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++)
        if (text[i] != '\r' || i + 1 == count || text[i + 1] != '\n') out[kept++] = text[i];
    out[kept] = 0;
    return kept;
}

static void restore_text(struct cr_cell *cell)
{
    char *text = cell->text, before = 0;
    size_t count = 0;
    for (size_t i = 0; i < cell->count; i++) {
        const bool is_added =
            text[i] == '\'' && (i == 0 || ends_part(before)) && needs_apostrophe(text + i, i == 0);
        before = text[i];
        if (!is_added) text[count++] = before;
    }
    text[cell->count = count] = 0;
}

bool cr_cell_restore(struct cr_cell *cell)
{
    const size_t mark = strlen(HEX_MARK);
    if (strncmp(cell->text, HEX_MARK, mark) != 0) {
        restore_text(cell);
        return true;
    }
    const size_t digits = cell->count - mark;
    for (size_t i = 0; 2 * i < digits; i++) {
        uint8_t byte;
        if (cr_hex_decode(cell->text + mark + 2 * i, 2, &byte, 1) != CR_OK) return false;
        cell->text[i] = (char)byte;
    }
    cell->count = digits / 2;
    cell->text[cell->count] = 0;
    return true;
}
