/* SPDX-License-Identifier: Apache-2.0 */
/* op.h: operations in JSON, for files and for HTTP: {"op": NAME, and its fields}. Those of protocol
 * 2 follow wire/op_form.h.
 *
 *   id, salt, proof, transaction   hexadecimal, and so is a module
 *   function, name                 text
 *   key, value, prefix, input      text, or {"hex": ...}
 *   public key                     {"algorithm": "ML-DSA-65", "hex": ...}
 *   profile                        the members of a validator.json; its stake is ignored. Without
 *                                  "address", PROFILE leaves the address as it is
 *   members                        [{"account": ..., "weight": N}], in any order; weight 1 if none
 *   settings                       {NAME: N} */
#ifndef CR_JSON_OP_H
#define CR_JSON_OP_H

#include "wire/op_form.h"
#include "wire/trace.h"
#include "json/value.h"

/* An operation and the bytes that its views point to. */
struct cr_json_op {
    struct cr_op op;
    uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_TX_BYTES_MAX], proof[CR_SIG_BYTES_MAX];
};

/* `signer` is NULL if the operation is signed already. Otherwise a person is about to sign it with
 * that key: "register" registers the key, and likely mistakes are refused, such as a transfer of 0
 * or an unknown member of a put. `flags` are those of the transaction.
 * False: `why` names the member and what is wrong with it. */
bool cr_op_json_read(const json_t *json, const struct cr_public_key *signer, uint32_t flags,
                     struct cr_json_op *out, char why[CR_JSON_WHY_BYTES]);

/* False: the operation chooses a protocol that this program does not know, and must not be
 * signed. */
bool cr_op_json_check_protocol(const json_t *json, char why[CR_JSON_WHY_BYTES]);

/* The operations of a transaction, as cr_op_json_read takes them. */
json_t *cr_json_operations(const struct cr_tx *tx);
/* Those that have taken effect, by their results. The actions of contracts follow their operation
 * in the same list, so that a program which looks for transfers finds theirs, too. */
json_t *cr_json_effects(const struct cr_tx *tx, const uint8_t *results, struct cr_trace trace);
/* Like an operation, and with the member "account". */
json_t *cr_json_action(const struct cr_hash *account, const struct cr_op *action);
/* The member "op" of an operation, and whether any has this one. */
const char *cr_op_json_name(const struct cr_op *op);
bool cr_op_json_is_name(const char *name);
/* As cr_op_has, by the member "op". */
bool cr_json_op_has(const json_t *op, enum cr_op_trait trait);
/* Like cr_json_operations, for a person who decides: a PROPOSE also shows the id, group and
 * operations of its proposal. */
json_t *cr_json_operations_opened(const struct cr_tx *tx);
/* Of a group: `count` times CR_MEMBER_BYTES. */
json_t *cr_json_group_members(const uint8_t *bytes, size_t count);

#endif
