/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/signers.h"

#include "wire/op_form.h"

uint32_t cr_signers_algs(const json_t *signers, const struct cr_hash *account)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    const json_t *algs = json_object_get(signers, id);
    return algs != NULL ? (uint32_t)json_integer_value(algs) : CR_ALGS_ALL;
}

static void set_algs(json_t *signers, const struct cr_hash *account, uint32_t algs)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    json_object_set_new(signers, id, json_integer(algs));
}

void cr_signers_add(json_t *signers, const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    set_algs(signers, &account, 1U << key->alg);
}

void cr_signers_follow(json_t *signers, const struct cr_op *op)
{
    struct cr_public_key key;
    struct cr_tx proposal;
    if (op->type == CR_OP_REGISTER) {
        cr_signers_add(signers, &op->register_key);
    } else if (op->type == CR_OP_ENROL) {
        cr_op_public_key(op, &key);
        cr_signers_add(signers, &key);
    } else if (op->type == CR_OP_KEY && op->value != NULL) {
        /* An export does not prove from when on the new key holds, so the old one stays. */
        cr_op_public_key(op, &key);
        set_algs(signers, &op->to, cr_signers_algs(signers, &op->to) | 1U << key.alg);
    } else if (op->type == CR_OP_PROPOSE &&
               cr_tx_decode_unsigned(op->value, op->value_bytes, &proposal) == CR_OK) {
        set_algs(signers, &proposal.account, CR_ALGS_UNSIGNED);
    }
}
