/* SPDX-License-Identifier: Apache-2.0 */
/* receipt.h: a file in the format tlog-proof v1 of C2SP that proves the outcome of a transaction,
 * a record, a balance or a contract (docs/spec/receipts.md). */
#ifndef CR_RECEIPT_RECEIPT_H
#define CR_RECEIPT_RECEIPT_H

#include "ledger/contracts/contract_entry.h"
#include "ledger/entry.h"
#include "ledger/state_proof.h"
#include "receipt/trust.h"

enum {
    CR_RECEIPT_TX_BYTES_MAX =
        45000, /* with its trace, or it is left out: other tools limit lines */
    CR_RECEIPT_EXTRA_BYTES_MAX = CR_TLOG_LEAF_BYTES + 2 + CR_OPS_MAX + CR_RECEIPT_TX_BYTES_MAX,
    /* So many commits after a write, the time is safe (docs/spec/proposing.md 4.7). A recovery
     * commit may be among them. */
    CR_DATING_COMMITS = 6,
    CR_RECEIPT_BYTES_MAX = 72 * 1024 + CR_NOTE_BYTES_MAX,
};

/* What a receipt has before its tree head. */
struct cr_receipt_claim {
    struct cr_tlog_path path;
    size_t extra_count;
    uint8_t extra[CR_RECEIPT_EXTRA_BYTES_MAX]; /* begins with the leaf */
};

/* A record, an account or a contract, as the state has it. */
struct cr_receipt_entry {
    enum cr_entry_kind kind;
    struct cr_state_value name, proof;
    struct cr_state_value bytes; /* none: there is no such record */
};

/* Both set `extra`. */
void cr_receipt_claim_tx(struct cr_receipt_claim *out, const uint8_t leaf[CR_TLOG_LEAF_BYTES],
                         const struct cr_tx *tx, const uint8_t *results, struct cr_trace trace);
void cr_receipt_claim_entry(struct cr_receipt_claim *out, const struct cr_summary *summary,
                            const struct cr_receipt_entry *entry);
/* The signed tree head follows it. */
void cr_receipt_claim_write(struct cr_writer *out, const struct cr_receipt_claim *claim);

/* A sealed value that cr_receipt_disclose has opened. */
struct cr_disclosed {
    struct cr_state_value key; /* count 0: there is none */
    struct cr_state_value ciphertext, value;
    struct cr_hash sender;
};

/* Its views point into `claim`, and into the arguments of the functions below. */
struct cr_receipt {
    struct cr_receipt_claim claim;
    struct cr_tree_head head;
    struct cr_reader signatures;
    struct cr_quorum quorum;
    enum cr_tree_kind kind;
    /* of a transaction */
    struct cr_tlog_leaf leaf;
    struct cr_state_value results; /* of the operations */
    struct cr_trace trace;
    struct cr_tx tx; /* ops_count 0: it is not in the receipt */
    struct cr_disclosed disclosed;
    /* of a record, a balance or a contract */
    struct cr_summary summary;
    struct cr_state_value key;
    bool has_record, has_balance, has_contract;
    struct cr_entry_record record;
    struct cr_hash account; /* also the id of a contract */
    uint64_t balance;
    struct cr_entry_account account_entry;
    struct cr_contract contract;
    /* by other receipts; 0: not proven */
    uint64_t existed_by_ms, put_commit;
    struct cr_hash put_by;

    char why[CR_JSON_WHY_BYTES]; /* begins with the step that has failed */
};

/* Checks that the contents lead to the tree head. That alone proves nothing. A text that has been
 * in people's hands needs cr_lines_tidy first. */
CR_MUST_CHECK bool cr_receipt_read(struct cr_receipt *out, const void *text, size_t count);
/* Adds its transaction, with or without the signature. An empty one counts as none. */
CR_MUST_CHECK bool cr_receipt_attach(struct cr_receipt *receipt, const uint8_t *bytes,
                                     size_t count);
/* Of a record, or of its absence. */
bool cr_receipt_is_of_record(const struct cr_receipt *receipt);
struct cr_moment cr_receipt_moment(const struct cr_receipt *receipt);
/* After cr_receipt_read: checks the tree head. Errors are those of cr_trust_check. */
CR_MUST_CHECK enum cr_err cr_receipt_check(struct cr_receipt *receipt,
                                           const struct cr_trust *trust);

/* ---- also.c: a second receipt ---- */
/* The first commit that dates this one. */
uint64_t cr_receipt_dating_commit(const struct cr_receipt *receipt);
/* Whether the transaction has put this value, no later than the record's version. *by, which may
 * be NULL, is its sender or a contract. */
bool cr_receipt_puts(const struct cr_receipt *tx, const struct cr_receipt *record,
                     struct cr_hash *by);
/* Both have been checked. False: the other one adds nothing. */
CR_MUST_CHECK bool cr_receipt_add(struct cr_receipt *receipt, const struct cr_receipt *other);
/* Whether `put_by` has written this very version. */
bool cr_receipt_has_writer(const struct cr_receipt *receipt);

/* ---- describe.c: what a checked receipt proves ---- */
/* "final" or "rejected"; of a record "present" or "absent"; "balance" or "contract". */
const char *cr_receipt_state(const struct cr_receipt *receipt);
json_t *cr_receipt_json(const struct cr_receipt *receipt);
void cr_receipt_print(const struct cr_receipt *receipt);
void cr_quorum_print(const struct cr_quorum *quorum);

#endif
