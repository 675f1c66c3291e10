/* SPDX-License-Identifier: Apache-2.0 */
#include "json/group.h"

#include <string.h>

#include "ledger/governance/groups.h"
#include "json/op.h"

static bool read_operation(json_t *json, struct cr_json_op *out, char why[CR_JSON_WHY_BYTES])
{
    json_t *op = json_pack("{s:s}", "op", "group");
    json_object_update(op, json);
    const bool read = cr_op_json_read(op, NULL, 0, out, why);
    json_decref(op);
    return read;
}

bool cr_group_json_read(json_t *json, struct cr_genesis_group *out, char why[CR_JSON_WHY_BYTES])
{
    static const struct cr_json_member members[] = {{"salt", JSON_STRING, false},
                                                    {"threshold", JSON_INTEGER, false},
                                                    {"members", JSON_ARRAY, false}};
    struct cr_json_op read __attribute__((uninitialized));
    if (!cr_json_has_only(json, "", members, CR_COUNT_OF(members), why) ||
        !read_operation(json, &read, why))
        return false;
    if (!cr_groups_is_rule(&read.op)) {
        return cr_json_refuse(why, "the threshold must be from 1 to the sum of the weights, and "
                                   "each member must be named once, with a weight above 0");
    }
    *out = (struct cr_genesis_group){.threshold = read.op.amount,
                                     .count = read.op.value_bytes / CR_MEMBER_BYTES};
    memcpy(out->salt, read.op.key, sizeof out->salt);
    memcpy(out->members, read.op.value, read.op.value_bytes);
    return true;
}

json_t *cr_group_json(const struct cr_genesis_group *group)
{
    return json_pack("{s:o, s:I, s:o}", "salt", cr_json_hex(group->salt, sizeof group->salt),
                     "threshold", (json_int_t)group->threshold, "members",
                     cr_json_group_members(group->members, group->count));
}
