/* SPDX-License-Identifier: Apache-2.0 */
/* tx.h: shared by commands that sign operations, send them and wait for the outcome. */
#ifndef CR_CLI_TX_TX_H
#define CR_CLI_TX_TX_H

#include "cli/tx/tx_report.h"

/* Makes the operations (json/tx_file.h) of a command from its words. NULL: printed what is wrong,
 * and *code is the exit code. */
typedef json_t *cr_tx_make(const struct cr_words *words, struct cr_urls *urls, int *code);

/* Takes the options of `tx submit`; returns the exit code. */
int cr_tx_submit(const struct cr_command *command, int words, char **word, cr_tx_make *make);

enum { CR_TX_NEEDS_OWN_KEY = -1 }; /* the `key` of the command signs, whatever the options say */

/* A command with options of its own. */
struct cr_tx_command {
    const struct cr_option *options; /* besides those of `tx submit`; at most 8 */
    uint32_t options_count;
    cr_tx_make *make;
    /* May be NULL. `make` sets it to the account from which the operations must come, or leaves it
     * zero. If that is a group of the signer, the command makes a proposal (cli/tx/proposing.h). */
    const struct cr_hash *from;
    /* May be NULL. Adds to the operations what depends on their sender: the signer's account, or
     * the group of --as. Prints a failure and returns the exit code, or CR_TX_NEEDS_OWN_KEY. */
    int (*complete)(json_t *root, struct cr_urls *urls, const struct cr_hash *sender);
    /* May be NULL. The value of an own option --home, whose node is asked as with the shared
     * one. */
    const char *const *home;
    bool home_may_be_down; /* see cr_cli_prefer_home */
    /* May be NULL. `make` can put here the path of the key that signs without --key. Its account is
     * registered if need be. */
    const char *key;
    const char *receipt; /* may be NULL. `make` puts here the path for --receipt */
    /* May be NULL. Is asked before a proposal is signed, which would fail only after all have
     * approved. Prints a failure and returns the exit code. */
    int (*check_proposal)(const struct cr_hash *sender);
    /* May be NULL. Says what the outcome means for this command, and returns the exit code. */
    int (*conclude)(const struct cr_tx_outcome *outcome, int code);
};
int cr_tx_submit_with(const struct cr_command *command, int words, char **word,
                      const struct cr_tx_command *own);

#endif
