/* SPDX-License-Identifier: Apache-2.0 */
/* prover.h: asks one node at a time for records and their receipts, and checks these against a
 * trust file. A proof takes several requests, and a node can lie in any of them. So a whole proof
 * is made with one node, and then with the next.
 *
 * Errors: CR_ERR_UNAVAILABLE, the node gives no answer or the trust file shows no quorum;
 * CR_ERR_NOT_FOUND, it has pruned what is needed; CR_ERR_SIGNATURE, its answer is false. */
#ifndef CR_CLIENT_SEAL_PROVER_H
#define CR_CLIENT_SEAL_PROVER_H

#include "client/ask.h"
#include "client/seal/write_cache.h"

/* It has more than 300 KB. */
struct cr_prover {
    struct cr_client *client;     /* borrowed, like the next */
    const struct cr_trust *trust; /* `chain` is NULL if there is none */
    uint32_t node;                /* that is being asked */
    char why[CR_WHY_BYTES];       /* of the last error */

    struct cr_receipt record; /* of cr_prove_record */
    struct cr_receipt put;    /* the last one that cr_prove_author has fetched */
    bool has_put;
    uint8_t put_bytes[CR_TX_BYTES_MAX]; /* of a transaction that is too large for its receipt */
    struct cr_write_cache cache;        /* it is open during a list */
};

static inline struct cr_state_value cr_text_value(const char *text)
{
    return (struct cr_state_value){(const uint8_t *)text, (uint32_t)strlen(text)};
}

/* Runs a proof with one node after the other, until it succeeds. Else it returns the first error
 * that says more than CR_ERR_UNAVAILABLE, if there is one. */
typedef enum cr_err cr_proof(struct cr_prover *prover, void *context);
CR_MUST_CHECK enum cr_err cr_prove_with_any(struct cr_prover *prover, cr_proof *proof,
                                            void *context);

/* Sets prover->record to the receipt of a record, or of its absence. */
CR_MUST_CHECK enum cr_err cr_prove_record(struct cr_prover *prover, struct cr_state_value key);
/* Whether a receipt with this time is at most CR_FRESH_MS old. */
bool cr_is_fresh(uint64_t timestamp_ms);

struct cr_claimed_put {
    struct cr_state_value key;
    struct cr_hash value_sha256;
    uint64_t version;
    const struct cr_hash *transaction; /* NULL: the node's history names it */
    const struct cr_hash *writer;      /* as the nodes name it; may be NULL */
    bool needs_value;                  /* the caller has only its hash */
};
/* Proves the PUT of this value: in that version, or before a GIVE in it. */
CR_MUST_CHECK enum cr_err cr_prove_author(struct cr_prover *prover,
                                          const struct cr_claimed_put *written,
                                          struct cr_proven_put *out);
/* After cr_prove_record: fails unless `account` has written this version. */
CR_MUST_CHECK enum cr_err cr_prove_writer(struct cr_prover *prover, const struct cr_hash *account);

/* Calls `each` with the records below a prefix, as the node lists them; nothing is proven. `owner`
 * may be NULL. Nodes must agree on the rest of a long list, and on all records of an owner: a node
 * could hide the newest key of a reader. */
struct cr_listed {
    struct cr_state_value value;
    const char *key; /* "" if it is no text */
    uint64_t version;
};
typedef void cr_listed_each(void *context, const struct cr_listed *record);
CR_MUST_CHECK enum cr_err cr_prover_list(struct cr_prover *prover, const char *prefix,
                                         const struct cr_hash *owner, cr_listed_each *each,
                                         void *context);
/* Gives values to the records of a page of hashes: to the one at `first`, and to later ones that
 * come in the same answer. One node sends them. */
CR_MUST_CHECK enum cr_err cr_prover_add_values(struct cr_prover *prover, json_t *page,
                                               size_t first);
/* The record as any node shows it; nothing is proven. *out is NULL if there is none. */
CR_MUST_CHECK enum cr_err cr_prover_peek(struct cr_prover *prover, struct cr_state_value key,
                                         json_t **out);

#endif
