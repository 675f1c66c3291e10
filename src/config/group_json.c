/* SPDX-License-Identifier: Apache-2.0 */
#include "config/group_json.h"

#include <stdio.h>
#include <string.h>

#include "config/op_json.h"
#include "ledger/governance/groups.h"

static bool read_operation(json_t *json, struct cr_json_op *out, char why[CR_JSON_WHY_BYTES])
{
    json_t *op = json_pack("{s:s}", "op", "group");
    json_object_update(op, json);
    const bool read = cr_op_json_read(cr_op_form_find(CR_OP_GROUP), op, out, why);
    json_decref(op);
    return read;
}

bool cr_group_json_read(json_t *json, struct cr_genesis_group *out, char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"salt", JSON_STRING, false},
                                                    {"threshold", JSON_INTEGER, false},
                                                    {"members", JSON_ARRAY, false}};
    struct cr_json_op read;
    if (!cr_json_has_only(json, "", members, CR_COUNT_OF(members), why) ||
        !read_operation(json, &read, why))
        return false;
    if (!cr_groups_is_rule(&read.op)) {
        (void)snprintf(why, CR_JSON_WHY_BYTES,
                       "the threshold must be from 1 to the sum of the weights, and each member "
                       "must be named once, with a weight above 0");
        return false;
    }
    *out = (struct cr_genesis_group){.threshold = read.op.amount,
                                     .count = read.op.value_bytes / CR_MEMBER_BYTES};
    memcpy(out->salt, read.op.key, sizeof out->salt);
    memcpy(out->members, read.op.value, read.op.value_bytes);
    return true;
}

json_t *cr_group_json(const struct cr_genesis_group *group)
{
    char hex[2 * CR_HASH_BYTES + 1];
    json_t *members = json_array();
    for (uint32_t i = 0; i < group->count; i++) {
        const uint8_t *member = group->members + (size_t)i * CR_MEMBER_BYTES;
        const json_int_t weight = (json_int_t)cr_load_le(member + CR_HASH_BYTES, 4);
        cr_hex_encode(member, CR_HASH_BYTES, hex);
        json_array_append_new(members, json_pack("{s:s, s:I}", "account", hex, "weight", weight));
    }
    if (json_array_size(members) < group->count) {
        json_decref(members);
        return NULL;
    }
    cr_hex_encode(group->salt, sizeof group->salt, hex);
    return json_pack("{s:s, s:I, s:o}", "salt", hex, "threshold", (json_int_t)group->threshold,
                     "members", members);
}
