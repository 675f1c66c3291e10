/* SPDX-License-Identifier: Apache-2.0 */
/* tx_report.h: prints the outcome of a transaction, and what to do next. */
#ifndef CR_CLI_TX_TX_REPORT_H
#define CR_CLI_TX_TX_REPORT_H

#include "cli/requests.h"
#include "cli/shell.h"
#include "cli/tx/result.h"
#include "client/deliver.h"

enum { CR_TX_ASK_BYTES = 5 * CR_SHELL_WORD_BYTES + 160 };

/* The command that shows the outcome of a transaction. */
const char *cr_tx_ask(const struct cr_hash *id, const struct cr_nodes *nodes,
                      char out[CR_TX_ASK_BYTES]);

/* A definite outcome, which has been printed. */
struct cr_tx_outcome {
    enum cr_result result;                /* also of a proposal that has failed */
    const struct cr_hash *sender;         /* of the operations: the signer's account, or a group */
    bool is_executed;                     /* by this run; false also for a proposal that is open */
    enum cr_result unexplained;           /* a failure that `defers_advice` has left out, or OK */
    bool prints;                          /* the output is text, so more lines may follow */
    char contract[2 * CR_HASH_BYTES + 1]; /* that it has deployed, or empty */
    char output[32]; /* the beginning of that of its first operation, if that is text */
    /* The transaction, if it is executed and an earlier run has signed it; else NULL. */
    const struct cr_tx *resumed;
    bool is_stored; /* an earlier run with this --id has concluded, though perhaps with a failure */
    struct cr_urls *urls;
    const char *trust_flag;
};

struct cr_tx_report {
    const struct cr_tx *tx;
    const struct cr_delivery_end *end;
    const json_t *operations;      /* one or a list, as the user gave them; may be NULL */
    struct cr_tx_outcome *outcome; /* gets what is known here; may be NULL */
    uint64_t latency_us;
    bool json;                    /* print one object instead of a line */
    bool received_ok;             /* the user only waits until a node has it */
    bool is_strict;               /* one independent operation that fails is a failure */
    bool kept;                    /* it is in a file: the same command continues with it */
    bool may_differ;              /* signed again with the same id, it may be another one */
    bool defers_advice;           /* the caller explains a failure, with `outcome->unexplained` */
    const struct cr_nodes *nodes; /* as the user has named them */
    const struct cr_trust *trust; /* proves what a proposal has done; may be NULL */
};
/* Returns the exit code. */
int cr_tx_report(const struct cr_tx_report *report);

/* Of a final transaction: says how many independent operations have failed. Returns the exit
 * code. */
int cr_tx_judge_operations(const json_t *item, bool is_strict);

#endif
