/* SPDX-License-Identifier: Apache-2.0 */
/* movements.h: movements of money in JSON: [{"kind": NAME, "account": ID, "amount": N}]. The amount
 * is negative if the money leaves the account, or the stake of a validator. */
#ifndef CR_JSON_MOVEMENTS_H
#define CR_JSON_MOVEMENTS_H

#include "wire/movement.h"
#include "json/value.h"

const char *cr_movement_name(enum cr_movement_kind kind);
/* Adds "movements" to an object, unless the list is empty. A list that only one peer has supplied
 * adds "unconfirmed", even if it is empty, because that peer may have left something out. */
void cr_json_add_movements(json_t *object, struct cr_movements list, bool is_unconfirmed);
/* False: `json` is no movement. */
bool cr_json_read_movement(const json_t *json, struct cr_movement *out);
/* What it adds to the balance of its account. */
int64_t cr_movement_change(const struct cr_movement *movement);

#endif
