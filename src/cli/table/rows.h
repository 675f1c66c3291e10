/* SPDX-License-Identifier: Apache-2.0 */
/* rows.h: the rows of a table. Keys and values lie in a temporary file without a name, so that a
 * row takes about 50 bytes of memory. Functions that return an exit code have printed their
 * failure. */
#ifndef CR_CLI_TABLE_ROWS_H
#define CR_CLI_TABLE_ROWS_H

#include "cli/cli.h"
#include "cli/record_word.h"
#include "cli/table/cells.h"

enum cr_table_state {
    CR_TABLE_PENDING = 0, /* the ledger has something else */
    CR_TABLE_UNCHANGED,
    CR_TABLE_WRITTEN,
    CR_TABLE_OVERTAKEN, /* somebody else has written the record since it was compared */
    CR_TABLE_KEPT,      /* a saved table does not have the record, but must not delete it */
};

struct cr_table_row {
    uint8_t key_hash[16];
    uint64_t offset;  /* of its key and value in the file */
    uint64_t version; /* of the record, when it was compared; 0: there was none */
    uint32_t line;    /* of the source; 0: it is not from there */
    uint16_t key_bytes, value_bytes;
    uint8_t state; /* enum cr_table_state */
    bool deletes : 1, is_of_cells : 1, is_sparse : 1, is_listed : 1;
    bool was_saved     : 1; /* with this key, by --for-edit */
    bool was_sealed    : 1; /* a list has opened its value */
    bool is_unreadable : 1; /* a list could not read its value */
};

/* It begins as all zero. */
struct cr_sheet {
    struct cr_table_row *list;
    uint32_t count, count_max;
    uint32_t *slots; /* a hash table of 2 * count_max indexes, each plus 1 */
    FILE *file;
    uint64_t file_bytes;
    bool has_unflushed;
    uint64_t block_offset; /* of the part of the file that was read last */
    size_t block_bytes;
    uint8_t block[32 * 1024];
    struct cr_record_key common; /* what all keys begin with */
};

/* NULL: it has printed a failure. */
FILE *cr_cli_temporary_file(void);

/* Rows move when one is added. */
struct cr_table_row *cr_sheet_find(const struct cr_sheet *rows, struct cr_state_value key);
/* Adds a row, or replaces the one with this key. */
int cr_sheet_set(struct cr_sheet *rows, struct cr_state_value key, struct cr_state_value value,
                 struct cr_table_row **out);

/* A zero byte follows the key, and the value. */
struct cr_row_bytes {
    struct cr_state_value key, value;
    uint8_t bytes[CR_STATE_KEY_BYTES_MAX + CR_STATE_VALUE_BYTES_MAX + 2];
};
int cr_sheet_read(struct cr_sheet *rows, const struct cr_table_row *row, struct cr_row_bytes *out);
void cr_sheet_free(struct cr_sheet *rows);

#endif
