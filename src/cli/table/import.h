/* SPDX-License-Identifier: Apache-2.0 */
/* import.h: makes the records below a prefix equal to the rows of a table. It keeps no state of its
 * own: it compares with the ledger, and each write has a CHECK of the version that was compared. So
 * it can be killed and run again, and never overwrites what it has not shown.
 *
 *   source.h       reads and checks the file
 *   differences.c  finds what differs
 *   saved_import.c decides that for a table of `list --for-edit`
 *   show.c         shows cells and conflicts
 *   send.c         writes that, in as many transactions as it takes
 *   import.c       the commands
 *
 * Functions that return an exit code have printed their failure. */
#ifndef CR_CLI_TABLE_IMPORT_H
#define CR_CLI_TABLE_IMPORT_H

#include "cli/query/query.h"
#include "cli/table/source.h"

#define CR_OPT_PREFIX(on) \
    CR_OPT_SWITCH("prefix", on, "delete all your records whose keys begin with KEY")
#define CR_OPT_YES(on, rule) \
    CR_OPT_SWITCH("yes", on, "do not ask before deleting records or JSON fields", rule)
int cr_cli_delete_prefix(const struct cr_command *command, int words, char **word);

struct cr_import {
    struct cr_query query; /* its nodes, and its collection if values are sealed */
    struct cr_source source;
    bool deletes_missing, takes_reformatted, takes_retyped, keeps_members, prefers_table;
    bool adopts, shows_cells;

    struct cr_secret_key *key;
    struct cr_hash account;
    struct cr_client_chain chain;
    bool has_checks;      /* protocol 1 has none */
    bool has_foreign_row; /* the record of a row belongs to another account */
    bool has_listed_head; /* the compared records may include that of a sealed collection */

    uint32_t rows_max; /* in a transaction, after a quota has refused one; 0: no such limit */

    uint64_t matched;      /* own records that have a row */
    uint64_t missing;      /* own records below the prefix that the table does not have */
    uint64_t foreign;      /* records of others that are equal to their row, or missing */
    uint64_t sealed;       /* missing ones that are unreadable, or are the keys of a collection */
    uint64_t transactions; /* that were final */
    uint64_t conflicts;    /* rows of a saved table */
    uint64_t kept;      /* records whose change since its saving stays, and is not in the table */
    uint64_t histories; /* that it has wanted to read */

    struct cr_sheet before; /* if it `shows_cells`: the values that it replaces */
    json_t *removed;        /* for each member that records would lose: how many */
    json_t *replaced;       /* for each writer: the "records" that it loses, and the newest one */
    json_t *shown;          /* with --json, a list of what cr_import_show gets */
    uint64_t not_shown;
};

/* A record of the ledger. */
struct cr_import_record {
    struct cr_state_value key, value;
    bool has_value; /* false: it is pruned or unreadable */
    bool is_unreadable, is_own;
    const char *owner;
    uint64_t version;
    const json_t *item;
};

/* Sets the state and version of each row. */
int cr_import_compare(struct cr_import *import);
/* After a CHECK has failed: finds which pending rows are written by now, or overtaken. */
int cr_import_compare_again(struct cr_import *import);
/* Sends all pending rows once. Those whose CHECK fails stay pending. */
int cr_import_send(struct cr_import *import);

/* ---- saved_import.c, in the order of their calls ---- */
/* Gives each row the value that its edits mean. A row without edits is unchanged. */
int cr_saved_find_edits(struct cr_import *import);
/* For an edited row whose `value` is not that of its record. */
int cr_saved_merge(struct cr_import *import, const struct cr_import_record *record,
                   struct cr_state_value value, struct cr_table_row *row);
/* Judges the rows without a record, and the deletions. Those have their record's value. */
int cr_saved_judge_rest(struct cr_import *import);

/* ---- show.c ---- */
/* Takes `cells`, a list from merge.h. It and `reason` may be NULL. */
void cr_import_show(struct cr_import *import, const char *change, struct cr_state_value key,
                    const char *reason, json_t *cells);
/* Notes what is lost if a record gets the value `now`, or is deleted if that is NULL. */
void cr_import_note_loss(struct cr_import *import, const struct cr_import_record *record,
                         const struct cr_state_value *now);
void cr_import_show_losses(const struct cr_import *import);
/* Warns that the file may be a part of a list, and says how the missing records come back. */
void cr_import_show_undo(const struct cr_import *import);

#endif
