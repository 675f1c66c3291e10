/* SPDX-License-Identifier: Apache-2.0 */
/* signers.h: with which algorithms each account of an export can sign. No digest covers a
 * signature, but its size is part of the fee, so only the proven keys tell that size. */
#ifndef CR_AUDIT_SIGNERS_H
#define CR_AUDIT_SIGNERS_H

#include "wire/tx.h"
#include "json/value.h"

/* A set of algorithms has the bit 1 << alg for each. A group has no signature, which is bit 0. */
enum { CR_ALGS_UNSIGNED = 1, CR_ALGS_ALL = (2 << CR_ALG_MLDSA87) - 1 };

/* `signers` is an object {ID: set}. This is for the first key of an account. */
void cr_signers_add(json_t *signers, const struct cr_public_key *key);
/* For an operation that took effect. */
void cr_signers_follow(json_t *signers, const struct cr_op *op);
/* CR_ALGS_ALL if nothing is known of the account. */
uint32_t cr_signers_algs(const json_t *signers, const struct cr_hash *account);

#endif
