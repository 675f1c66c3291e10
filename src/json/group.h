/* SPDX-License-Identifier: Apache-2.0 */
/* group.h: the first rule of a group in JSON, for a genesis and for the files of users:
 * {"salt": HEX, "threshold": N, "members": [{"account": HEX, "weight": N}]} */
#ifndef CR_JSON_GROUP_H
#define CR_JSON_GROUP_H

#include "ledger/genesis.h"
#include "json/members.h"

/* Sorts the members. False: `why` says what is wrong with the form or with the rule. */
bool cr_group_json_read(json_t *json, struct cr_genesis_group *out, char why[CR_JSON_WHY_BYTES]);
/* NULL: out of memory. */
json_t *cr_group_json(const struct cr_genesis_group *group);

#endif
