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

/* The operations of a command that is about to sign them. */
struct cr_tx_draft {
    json_t *operations; /* a list */
    json_t *code;       /* may be set to a CODE that must come before them; it is taken over */
    struct cr_urls *urls;
    const struct cr_nodes *nodes; /* the options that name them */
    const struct cr_hash *sender; /* the signer's account, or a group */
    const struct cr_hash *signer, *genesis_id;
    const char *trust_flag;
    uint64_t until_us; /* the end of --timeout */
    bool is_local;     /* the chain is the local network */
    bool is_exact; /* --id and --valid-until promise the same bytes: add nothing that can change */
};

struct cr_tx_check {
    struct cr_urls *urls;
    const struct cr_hash *signer;
    uint64_t until_us; /* the end of --timeout */
    bool json;
};

/* A command with options of its own. */
struct cr_tx_command {
    const struct cr_option *options; /* besides those of `tx submit`; at most 16 */
    uint32_t options_count;
    cr_tx_make *make;
    /* May be NULL. `make` sets it to the account from which the operations must come, or leaves it
     * zero. If that is a group of the signer, the command makes a proposal (cli/tx/proposing.h). */
    const struct cr_hash *from;
    /* May be NULL. Adds to the operations what depends on their sender: the signer's account, or
     * the group of --as. Prints a failure and returns the exit code, or CR_TX_NEEDS_OWN_KEY. */
    int (*complete)(json_t *root, struct cr_urls *urls, const struct cr_hash *sender);
    /* May be NULL. Adds what depends on the state of the chain, and so must not name the pending
     * file. It is not called for a retry. Prints a failure and returns the exit code. */
    int (*amend)(struct cr_tx_draft *draft);
    /* May be NULL. The operations by which an older version named the pending file, or NULL. */
    json_t *(*former)(const json_t *root);
    const bool *is_dry; /* may be NULL. The value of an own option --dry-run */
    /* May be NULL. The value of an own option --home, whose node is asked as with the shared
     * one. */
    const char *const *home;
    bool home_may_be_down; /* see cr_cli_prefer_home */
    /* May be NULL. `make` can put here the path of the key that signs without --key. Its account is
     * registered if need be. */
    const char *key;
    const char *receipt; /* may be NULL. `make` puts here the path for --receipt */
    /* May be NULL. Is asked before a new or refused transaction is sent, not for other retries.
     * Prints a failure and returns the exit code. */
    int (*check_new)(const struct cr_tx_check *check);
    /* May be NULL. Is asked before a proposal is signed, which would fail only after all have
     * approved. Prints a failure and returns the exit code. */
    int (*check_proposal)(const struct cr_hash *sender);
    const bool *withdraws; /* may be NULL. The signer takes its own approval back */
    /* May be NULL. Says what the outcome means for this command, and returns the exit code. */
    int (*conclude)(const struct cr_tx_outcome *outcome, int code);
    /* May be NULL. `conclude` sets it to have the operations signed and sent once more. They must
     * be safe to repeat. */
    const bool *repeats;
};
int cr_tx_submit_with(const struct cr_command *command, int words, char **word,
                      const struct cr_tx_command *own);

/* For `complete`: a hash that only the signing key's owner can compute. Returns the exit code. */
int cr_tx_keyed_hash(const void *bytes, size_t count, struct cr_hash *out);
/* For `amend` and `conclude`: the signer sends operations in a transaction of their own, and waits
 * until it is final. If it is not, it prints `otherwise` and the reason. Returns the exit code. */
int cr_tx_send_aside(const json_t *operations, const char *otherwise);

#endif
