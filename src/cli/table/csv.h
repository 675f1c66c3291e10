/* SPDX-License-Identifier: Apache-2.0 */
/* csv.h: reads tables in the form of RFC 4180, with any delimiter, line end and encoding; and
 * writes cells so that no spreadsheet takes them for formulas (docs/reference/tables.md). */
#ifndef CR_CLI_TABLE_CSV_H
#define CR_CLI_TABLE_CSV_H

#include <iconv.h>
#include <stdio.h>

#include "base/base.h"

enum {
    CR_CSV_COLUMNS_MAX = 1024,
    CR_CSV_ROW_BYTES_MAX = 256 * 1024,
    CR_CSV_BLOCK_BYTES = 64 * 1024,
};

/* A zero byte follows the text. */
struct cr_cell {
    char *text;
    size_t count;
};

enum cr_csv_fault {
    CR_CSV_FINE = 0,
    CR_CSV_UNREADABLE, /* errno says why */
    CR_CSV_ENCODING,   /* bytes that the encoding does not have, or a zero byte */
    CR_CSV_OPEN_QUOTE,
    CR_CSV_AFTER_QUOTE, /* text follows the end of a quoted cell */
    CR_CSV_TOO_LARGE,
    CR_CSV_TOO_WIDE,
};

struct cr_csv {
    char delimiter;
    bool skips_spaces; /* before a cell */
    size_t first_line; /* the lines before it are skipped, whatever they hold */
    enum cr_csv_fault fault;
    /* The last row. Its line ends are LF, and empty cells at its end are left out. */
    size_t line;                         /* in which it began, or of the fault */
    uint32_t cells_count, written_count; /* the latter with those empty cells */
    bool has_line_end;
    struct cr_cell cells[CR_CSV_COLUMNS_MAX];
    char row[CR_CSV_ROW_BYTES_MAX];

    FILE *file; /* borrowed; it can seek */
    iconv_t decoder;
    size_t next_line, raw_count, at, count;
    char raw[CR_CSV_BLOCK_BYTES], text[4 * CR_CSV_BLOCK_BYTES];
};

/* False: the system does not know the encoding. */
CR_MUST_CHECK bool cr_csv_open(struct cr_csv *csv, FILE *file, const char *encoding);
void cr_csv_close(struct cr_csv *csv);
/* Begins at the first line again. */
void cr_csv_rewind(struct cr_csv *csv, char delimiter);
/* Skips rows whose cells are all blank. False: there are no more, or `fault` is set. */
bool cr_csv_next(struct cr_csv *csv);
/* Adds empty cells to the last row, until it has `count`. */
void cr_csv_fill(struct cr_csv *csv, uint32_t count);
/* Whether the whole file is in the encoding, and has a character beyond ASCII. */
bool cr_csv_proves_encoding(struct cr_csv *csv);

/* Whether it is UTF-8 without control characters, but for LF and tabs. A zero byte follows it. */
bool cr_cell_is_text(const char *text, size_t count);
/* Writes any bytes as one quoted cell. A zero byte follows them. */
void cr_cell_write(FILE *file, const char *text, size_t count, bool is_terminal);
/* Copies a text with LF in place of CR LF, and adds a zero byte. Returns its length. */
size_t cr_cell_drop_returns(const char *text, size_t count, char *out);
/* Undoes its protection, in place. False: "hex:" is not followed by pairs of digits. */
CR_MUST_CHECK bool cr_cell_restore(struct cr_cell *cell);

#endif
