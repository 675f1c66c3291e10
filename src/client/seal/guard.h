/* SPDX-License-Identifier: Apache-2.0 */
/* guard.h: keeps plain values out of sealed collections, and their own records whole
 * (docs/spec/sealed-guard.md). A check is given operations. It decides at once what it can, and
 * keeps the rest as doubts, about which the nodes are asked.
 *
 *   guard.c       the rule
 *   guard_call.c  the checks that wait for the nodes
 *   facts.c       their questions, and the answers */
#ifndef CR_CLIENT_SEAL_GUARD_H
#define CR_CLIENT_SEAL_GUARD_H

#include "client/seal/facts.h"

struct cr_seal_pin;

/* Each client has one. It begins as all zero. */
struct cr_seal_guard {
    bool is_off;
    struct cr_seal_pin *pins; /* owned: the collections that were opened */
    size_t pins_count;
    struct cr_seal_facts facts;
    TAILQ_HEAD(, cr_seal_waiter) waiters;
    struct cr_record_key unbound; /* the last name that row 9 has decided, for a warning */
};

struct cr_seal_check {
    /* Set by the caller, who zeroes the rest. */
    struct cr_seal_guard *guard;
    const uint8_t *chain;        /* NULL: the pins of all chains count */
    uint32_t headless_from;      /* names of so many bytes or more have no head; 0: not known */
    bool refuses_opened_at_once; /* row 1 also refuses a transaction that has executed */

    enum cr_err err;   /* CR_ERR_MALFORMED: an operation is refused */
    const char *label; /* of that refusal, or NULL */
    char why[CR_WHY_BYTES];
    struct cr_seal_doubt *doubts; /* owned */
    size_t doubts_count, doubts_max;
    const struct cr_hash *signed_id; /* of the transaction that is being added, or NULL */
    uint32_t keys_read;
    uint64_t begun_us;
    bool is_waiting, is_unanswered;
};

/* ---- guard.c ---- */

/* From now on this collection binds every account. */
CR_MUST_CHECK enum cr_err cr_seal_protect(struct cr_seal_guard *guard,
                                          const struct cr_seal_pin *pin, char why[CR_WHY_BYTES]);
void cr_seal_guard_free(struct cr_seal_guard *guard);

void cr_seal_check_add_tx(struct cr_seal_check *check, const struct cr_tx *tx);
/* It passes if it has executed, so that a retry gets the outcome. */
void cr_seal_check_add_signed(struct cr_seal_check *check, const struct cr_tx *tx);
/* For an account that proposes or approves the transaction. */
void cr_seal_check_add_tx_as(struct cr_seal_check *check, const struct cr_tx *tx,
                             const struct cr_hash *account);
/* An operation without a CHECK of any head. */
void cr_seal_check_add_op(struct cr_seal_check *check, const struct cr_op *op,
                          const struct cr_hash *account);
/* A value that is sealed to the collection whose name is the first `name_bytes` of its key. */
void cr_seal_check_add_sealed(struct cr_seal_check *check, struct cr_state_value key,
                              uint32_t name_bytes, const struct cr_hash *account);
/* Whether the facts are young enough for it. */
bool cr_seal_check_has_facts(const struct cr_seal_check *check);
/* Decides what the facts allow, and wants those that are missing. */
void cr_seal_check_review(struct cr_seal_check *check);
void cr_seal_check_drop_doubts(struct cr_seal_check *check);

/* ---- guard_call.c. After each of the first two, the check has no doubts ---- */

/* Returns check->err. *out is NULL if all is decided, else a call that ends with the result. If it
 * `is_patient`, it asks again while the nodes are unavailable. */
CR_MUST_CHECK enum cr_err cr_seal_check_start(struct cr_seal_check *check, struct cr_client *client,
                                              bool is_patient, struct cr_call **out);
/* Blocks, and returns check->err. */
CR_MUST_CHECK enum cr_err cr_seal_check_wait(struct cr_seal_check *check, struct cr_client *client);
/* The label with which such a call has refused an operation, or NULL. */
const char *cr_seal_refusal_of(const struct cr_call *call);
/* A whole check of one transaction. It blocks. */
CR_MUST_CHECK enum cr_err cr_seal_guard_tx(struct cr_client *client, const struct cr_tx *tx,
                                           char why[CR_WHY_BYTES]);

#endif
