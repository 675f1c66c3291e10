/* SPDX-License-Identifier: Apache-2.0 */
/* once.h: the option --once, with which the ledger itself refuses to repeat a command. Functions
 * with an int print a failure and return the exit code. */
#ifndef CR_CLI_TX_ONCE_H
#define CR_CLI_TX_ONCE_H

#include "cli/record_word.h"
#include "cli/tx/tx_report.h"

extern struct cr_words cr_once_words; /* the keys; without any, the functions do nothing */
#define CR_OPT_ONCE                                                                  \
    CR_OPT_LIST("once", "KEY", &cr_once_words,                                       \
                "execute at most once: create the record KEY, or fail if it exists", \
                .repeat = CR_REPEAT_EACH)

/* Appends the checks that the records are absent. */
int cr_once_add_check(json_t *operations);
/* Call it after cr_once_add_check. It refuses to delete one of the records: the check would fail if
 * that record exists, and otherwise the command would leave no record. */
int cr_once_check_delete(const struct cr_record_key *deleted);
/* Appends the puts of the records. Call it after the other one. */
void cr_once_add_put(json_t *operations, const char *value);
/* CR_EXIT_OK: all keys are free. CR_EXIT_CONFLICT: the sender has used one. CR_EXIT_FAILED:
 * another account has. CR_EXIT_UNKNOWN: no node says which of these holds. */
int cr_once_check(const struct cr_hash *sender);
/* For every other failure. The earlier payment can be its cause, for example by leaving no money
 * for the fee. It returns `code` unless the sender has used a key, or may have. */
int cr_once_explain_failure(const struct cr_tx_outcome *outcome, int code);
/* True if cr_once_explain_failure may find that a key was used. The usual advice for this result,
 * such as to send the transaction again, would then be wrong. */
bool cr_once_may_explain(enum cr_result result);
/* For a failed check that neither cr_once_check nor another condition explains: the node is behind.
 * Without --once it returns `code`. */
int cr_once_fail_unseen(int code);

#endif
