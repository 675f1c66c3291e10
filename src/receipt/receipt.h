/* SPDX-License-Identifier: Apache-2.0 */
/* receipt.h: a file in the format tlog-proof v1 of C2SP that proves the outcome of a transaction,
 * or a record (docs/spec/receipts.md). */
#ifndef CR_RECEIPT_RECEIPT_H
#define CR_RECEIPT_RECEIPT_H

#include "ledger/entry.h"
#include "ledger/state_proof.h"
#include "receipt/trust.h"

enum {
    CR_RECEIPT_TX_BYTES_MAX = 45000, /* a larger one is not in it: other tools limit their lines */
    CR_RECEIPT_EXTRA_BYTES_MAX = CR_TLOG_LEAF_BYTES + 2 + CR_OPS_MAX + CR_RECEIPT_TX_BYTES_MAX,
    CR_RECEIPT_BYTES_MAX = 72 * 1024 + CR_NOTE_BYTES_MAX,
};

/* What a receipt has before its tree head. */
struct cr_receipt_claim {
    struct cr_tlog_path path;
    size_t extra_count;
    uint8_t extra[CR_RECEIPT_EXTRA_BYTES_MAX]; /* begins with the leaf */
};

/* Both set `extra`. `entry` NULL: there is no such record. */
void cr_receipt_claim_tx(struct cr_receipt_claim *out, const uint8_t leaf[CR_TLOG_LEAF_BYTES],
                         const struct cr_tx *tx, const uint8_t *results);
void cr_receipt_claim_record(struct cr_receipt_claim *out, const struct cr_summary *summary,
                             struct cr_state_value key, struct cr_state_value proof,
                             const struct cr_state_value *entry);
/* The signed tree head follows it. */
void cr_receipt_claim_write(struct cr_writer *out, const struct cr_receipt_claim *claim);

/* Its views point into `claim`, and into the arguments of the functions below. */
struct cr_receipt {
    struct cr_receipt_claim claim;
    struct cr_tree_head head;
    struct cr_reader signatures;
    struct cr_quorum quorum;
    enum cr_tree_kind kind;
    /* of a transaction */
    struct cr_tlog_leaf leaf;
    struct cr_state_value results;
    struct cr_tx tx; /* ops_count 0: it is not in the receipt */
    /* of a record */
    struct cr_summary summary;
    struct cr_state_value key;
    bool has_record;
    struct cr_entry_record record;

    char why[CR_JSON_WHY_BYTES]; /* begins with the step that has failed */
};

/* Checks that the contents lead to the tree head. That alone proves nothing. A text that has been
 * in people's hands needs cr_lines_tidy first. */
CR_MUST_CHECK bool cr_receipt_read(struct cr_receipt *out, const void *text, size_t count);
/* Adds its transaction, with or without the signature. */
CR_MUST_CHECK bool cr_receipt_attach(struct cr_receipt *receipt, const uint8_t *bytes,
                                     size_t count);
/* After cr_receipt_read: checks the tree head. Errors are those of cr_trust_check. */
CR_MUST_CHECK enum cr_err cr_receipt_check(struct cr_receipt *receipt,
                                           const struct cr_trust *trust);

/* ---- describe.c: what a checked receipt proves ---- */
/* "final" or "rejected"; of a record "present" or "absent". */
const char *cr_receipt_state(const struct cr_receipt *receipt);
json_t *cr_receipt_json(const struct cr_receipt *receipt);
void cr_receipt_print(const struct cr_receipt *receipt);
void cr_quorum_print(const struct cr_quorum *quorum);

#endif
