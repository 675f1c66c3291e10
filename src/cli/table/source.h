/* SPDX-License-Identifier: Apache-2.0 */
/* source.h: reads and checks the file of an import (docs/reference/tables.md). A mistake in one row
 * does not end the reading, so that a user sees several at once. */
#ifndef CR_CLI_TABLE_SOURCE_H
#define CR_CLI_TABLE_SOURCE_H

#include "cli/table/saved.h"

enum cr_made_key { CR_KEY_NOT_MADE = 0, CR_KEY_OF_CONTENT, CR_KEY_OF_ROW };

struct cr_source {
    const char *path;   /* "-" is standard input */
    const char *prefix; /* may be empty */
    struct cr_words key_columns;
    const char *value_column, *encoding; /* NULL: not given */
    struct cr_words columns;             /* NAME or NAME=NEW; none: all */
    const char *made_key_word, *delimiter_word;
    uint64_t first_line, footer_rows; /* 0: not given */
    bool has_no_header, is_ragged;
    bool takes_only_new;
    size_t value_bytes_max;

    enum cr_made_key made_key;
    char delimiter;   /* 0: not given */
    const char *name; /* for messages */
    bool is_csv;
    bool is_partial, is_of_one_owner; /* as the member "filter" of a list says */
    struct cr_sheet rows;
    json_t *members; /* the set of columns that make the values of a table */
    struct cr_saved_table saved;
    uint64_t mistakes;
    uint64_t left_out; /* keys outside the prefix, and operations that write no record */
};

#define CR_OPT_SOURCE_SHAPE(source)                                                            \
    CR_OPT_TEXT("make-key", "content|row", &(source)->made_key_word,                           \
                "end each key with the row's hash or the row's number"),                       \
        CR_OPT_LIST("column", "NAME[=NEW]", &(source)->columns,                                \
                    "include this column in the value, renamed to NEW; default: all columns",  \
                    .overridden_by = "value-column"),                                          \
        CR_OPT_SWITCH("no-header", &(source)->has_no_header,                                   \
                      "the first row is data; the columns are column1, column2 and so on"),    \
        CR_OPT_NUMBER("first-line", "N", &(source)->first_line, 1, UINT32_MAX,                 \
                      "the line in which the table begins"),                                   \
        CR_OPT_NUMBER("footer", "N", &(source)->footer_rows, 0, UINT32_MAX,                    \
                      "skip the last N rows"),                                                 \
        CR_OPT_SWITCH("ragged", &(source)->is_ragged, "accept rows with any number of cells"), \
        CR_OPT_TEXT("delimiter", "SIGN", &(source)->delimiter_word,                            \
                    "the cell separator: one character, or tab")

/* Checks the words of these options. Returns the exit code. */
int cr_source_take_options(struct cr_source *source, bool is_sealed);

/* Whether the options make the keys. Otherwise the file must have whole ones. */
static inline bool cr_source_makes_keys(const struct cr_source *source)
{
    return source->key_columns.count > 0 || source->made_key != CR_KEY_NOT_MADE;
}

/* Prints all failures, and returns the exit code. */
int cr_source_read(struct cr_source *source);
void cr_source_free(struct cr_source *source);

/* ---- for the readers of the formats, and differences.c ---- */

/* Counts a mistake of a row, and prints the first few. Returns CR_EXIT_OK: the reading goes on. */
int cr_source_refuse(struct cr_source *source, size_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* After the last row. Returns the exit code. */
int cr_source_judge(const struct cr_source *source);

/* Appends the cell of the next key column to `key`, which is empty before the first. False: it has
 * refused the row. */
bool cr_source_add_to_key(struct cr_source *source, size_t line, uint32_t column, const char *cell,
                          size_t count, struct cr_value_text *key);

/* One word of --column. */
struct cr_chosen_column {
    char name[256];
    const char *member;
};
struct cr_chosen_column cr_source_chosen(const struct cr_source *source, uint32_t index);

struct cr_source_row {
    size_t line;
    struct cr_value_text key, value;
    bool deletes, was_sealed, is_unreadable;
    bool is_of_cells;  /* its value is an object that was made of cells */
    bool is_sparse;    /* its empty cells are left out of that */
    bool is_of_log;    /* a later operation replaces an earlier one */
    const char *saved; /* its cell of saved.h; NULL or empty: it has none */
};
/* With --make-key, it completes the key. */
int cr_source_add(struct cr_source *source, struct cr_source_row *row);

/* Gives a row its merged value, or refuses it as too large. No row moves. */
int cr_source_replace(struct cr_source *source, struct cr_table_row *row, struct cr_state_value key,
                      const struct cr_value_text *value);

/* Both take the file. */
int cr_source_read_csv(struct cr_source *source, FILE *file, const char *encoding);
int cr_source_read_json(struct cr_source *source, FILE *file);

#endif
