/* SPDX-License-Identifier: Apache-2.0 */
/* op_json.h: the operations of protocol 2 (wire/op_form.h) in JSON, for files and for HTTP:
 * {"op": NAME, and its fields}.
 *
 *   id, salt, proof, transaction   hexadecimal
 *   key, value, prefix             text, or {"hex": ...}
 *   public key                     {"algorithm": "ML-DSA-65", "hex": ...}
 *   profile                        the members of a validator.json; its stake is ignored. Without
 *                                  "address", PROFILE leaves the address as it is
 *   members                        [{"account": ..., "weight": N}], in any order; weight 1 if none
 *   settings                       {NAME: N} */
#ifndef CR_CONFIG_OP_JSON_H
#define CR_CONFIG_OP_JSON_H

#include "config/json_members.h"
#include "wire/op_form.h"

/* An operation and the bytes that its views point to. */
struct cr_json_op {
    struct cr_op op;
    uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_PROPOSAL_BYTES_MAX], proof[CR_SIG_BYTES_MAX];
};
_Static_assert((int)CR_STATE_VALUE_BYTES_MAX <= CR_PROPOSAL_BYTES_MAX, "a value fits, too");

#define CR_CHECK_NEEDS_ATOMIC "a check needs the mode \"atomic\"; otherwise it guards nothing"

/* The form that the member "op" names; NULL: none of protocol 2. */
const struct cr_op_form *cr_op_json_form(const json_t *json);
/* False: `why` names the member and what is wrong with it. */
bool cr_op_json_read(const struct cr_op_form *form, const json_t *json, struct cr_json_op *out,
                     char why[CR_JSON_WHY_BYTES]);

#endif
