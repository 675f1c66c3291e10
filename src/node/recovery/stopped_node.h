/* SPDX-License-Identifier: Apache-2.0 */
/* stopped_node.h: keys and data of a node that does not run, for a recovery
 * (docs/spec/recovery.md). A function that returns an exit code has logged its failure. */
#ifndef CR_NODE_RECOVERY_STOPPED_NODE_H
#define CR_NODE_RECOVERY_STOPPED_NODE_H

#include "audit/manifest.h"
#include "store/history/history.h"

struct cr_stopped_node {
    struct cr_node *node;
    const struct cr_genesis *genesis;
    const struct cr_public_key *key; /* for consensus */
    struct cr_ledger_head head;      /* after the whole log; zeros without data */
    struct cr_state_reader *reader;  /* NULL without data */
    struct cr_history *history;      /* likewise */
    uint64_t signed_epoch;           /* the last one that guard and keys/epoch know */
    uint64_t voted_epoch;            /* of keys/epoch */
    uint64_t former_commit;          /* that the state in state/aside has reached; 0: none */
    bool is_ahead_of_log;            /* the log ends before the head */
    bool has_lost_records;           /* it has holes among its newest records */
    uint64_t logged_commit; /* the last one behind these, perhaps not executed; set by the caller */
};

/* Locks the node and executes its log on the state that `state_io` has.
 * Call cr_stopped_node_close also after a failure. */
CR_MUST_CHECK int cr_stopped_node_open(const struct cr_config *config,
                                       const struct cr_files *state_io,
                                       struct cr_stopped_node *out);
void cr_stopped_node_close(struct cr_stopped_node *stopped);
/* Executes the log of a temporary copy of some data, and writes all commits into its history. It
 * reads no secret key, and leaves a state that cannot be used again. */
CR_MUST_CHECK int cr_stopped_node_transcribe(const struct cr_config *config,
                                             const struct cr_files *io);
/* Finds the epoch that this commit after the head would begin. */
CR_MUST_CHECK int cr_stopped_node_try(struct cr_stopped_node *stopped,
                                      const struct cr_commit *commit, struct cr_epoch_table *out);
/* Before it signs, it records that the key signs nothing in an earlier era any more. */
CR_MUST_CHECK int cr_stopped_node_sign(struct cr_stopped_node *stopped,
                                       const struct cr_recovery_manifest *manifest,
                                       uint8_t signature[CR_SIG_BYTES_MAX]);
/* The node has no commit, or its head is the recovery commit or the one before it. After an
 * interruption it can be called again. */
CR_MUST_CHECK int cr_stopped_node_apply(struct cr_stopped_node *stopped,
                                        const struct cr_recovery_manifest *manifest);

#endif
