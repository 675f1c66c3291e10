/* SPDX-License-Identifier: Apache-2.0 */
/* sealed.h: the value of a sealed record, which is bound to its chain, sender and key; and its
 * disclosure by a receipt (docs/spec/sealed.md). */
#ifndef CR_RECEIPT_SEALED_H
#define CR_RECEIPT_SEALED_H

#include "age/age.h"
#include "receipt/receipt.h"
#include "wire/applied.h"

enum {
    CR_BINDING_BYTES = 80,
    CR_SEALED_ADDED_BYTES = CR_AGE_ADDED_BYTES + CR_BINDING_BYTES,
    CR_SEALED_VALUE_BYTES_MAX = CR_STATE_VALUE_BYTES_MAX - CR_SEALED_ADDED_BYTES,
};

struct cr_binding {
    const struct cr_hash *genesis_id, *sender;
    struct cr_state_value key;
};

struct cr_plaintext {
    uint32_t count;
    uint8_t bytes[CR_SEALED_VALUE_BYTES_MAX];
};

/* Writes CR_SEALED_ADDED_BYTES more than the value has. False: the recipient is no valid key. */
CR_MUST_CHECK bool cr_sealed_write(const struct cr_age_recipient *recipient,
                                   const struct cr_age_nonce *nonce,
                                   const struct cr_binding *binding, struct cr_state_value value,
                                   uint8_t *out);
/* CR_ERR_SIGNATURE: the key does not open it. CR_ERR_MISMATCH: it has another binding. Without
 * `binding`, any is accepted. */
CR_MUST_CHECK enum cr_err cr_sealed_open(const struct cr_age_file *file,
                                         const struct cr_age_file_key *key,
                                         const struct cr_binding *binding,
                                         struct cr_plaintext *out);

/* Finds the last PUT or DELETE of a key that has taken effect. False: there is none, or it is a
 * DELETE. `out` borrows from the receipt. */
bool cr_receipt_find_put(const struct cr_receipt *receipt, struct cr_state_value key,
                         struct cr_applied *out);

/* Opens a value of a checked receipt with the text of a file key. From then on the receipt shows
 * that value, and borrows `plaintext`. False: receipt->why says what is wrong. */
CR_MUST_CHECK bool cr_receipt_disclose(struct cr_receipt *receipt, const struct cr_hash *genesis_id,
                                       const char *secret, struct cr_plaintext *plaintext);
/* The same with the receipt of a record, which proves no sender. So the secret names the account of
 * the binding, after the file key. */
CR_MUST_CHECK bool cr_receipt_disclose_record(struct cr_receipt *receipt,
                                              const struct cr_hash *genesis_id, const char *secret,
                                              struct cr_plaintext *plaintext);

#endif
