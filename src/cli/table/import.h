/* SPDX-License-Identifier: Apache-2.0 */
/* import.h: makes the records below a prefix equal to the rows of a table. It keeps no state of its
 * own: it compares with the ledger, and each write has a CHECK of the version that was compared. So
 * it can be killed and run again, and never overwrites what it has not shown.
 *
 *   source.h       reads and checks the file
 *   differences.c  finds what differs
 *   send.c         writes that, in as many transactions as it takes
 *   import.c       the commands
 *
 * Functions that return an exit code have printed their failure. */
#ifndef CR_CLI_TABLE_IMPORT_H
#define CR_CLI_TABLE_IMPORT_H

#include "cli/query/query.h"
#include "cli/table/source.h"

#define CR_OPT_PREFIX(on) \
    CR_OPT_SWITCH("prefix", on, "delete all own records whose keys begin with KEY")
#define CR_OPT_YES(on, rule) CR_OPT_SWITCH("yes", on, "do not ask before records are deleted", rule)
int cr_cli_delete_prefix(const struct cr_command *command, int words, char **word);

struct cr_import {
    struct cr_query query; /* its nodes, and its collection if values are sealed */
    struct cr_source source;
    bool deletes_missing, takes_reformatted;

    struct cr_secret_key *key;
    struct cr_hash account;
    struct cr_client_chain chain;
    bool has_checks;      /* protocol 1 has none */
    bool has_listed_head; /* the compared records may include that of a sealed collection */

    uint32_t rows_max; /* in a transaction, after a quota has refused one; 0: no such limit */

    uint64_t missing;      /* own records below the prefix that the table does not have */
    uint64_t foreign;      /* records of others that are equal to their row, or missing */
    uint64_t sealed;       /* missing ones that are unreadable, or are the keys of a collection */
    uint64_t transactions; /* that were final */
};

/* Sets the state and version of each row. */
int cr_import_compare(struct cr_import *import);
/* After a CHECK has failed: finds which pending rows are written by now, or overtaken. */
int cr_import_compare_again(struct cr_import *import);
/* Sends all pending rows once. Those whose CHECK fails stay pending. */
int cr_import_send(struct cr_import *import);

#endif
