/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "json/op.h"

/* Members and settings are sorted when they are read, and may be such that a user cannot write. */
static void check_operation(const struct cr_op_form *form, const struct cr_op *op, json_t *json)
{
    static struct cr_json_op read;
    char why[CR_JSON_WHY_BYTES];
    if (op->type == CR_OP_GROUP || op->type == CR_OP_SETTINGS) return;
    if (op->type == CR_OP_PROPOSE) {
        json_object_del(json, "proposal");
        json_object_del(json, "group");
        json_object_del(json, "operations");
    }
    CR_ASSERT(cr_op_json_read(json, NULL, 0, &read, why) && read.op.type == form->type);
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const struct cr_field_value a = cr_op_field(op, field->kind);
        const struct cr_field_value b = cr_op_field(&read.op, field->kind);
        CR_ASSERT(a.number == b.number && a.count == b.count);
        CR_ASSERT(a.count == 0 || memcmp(a.bytes, b.bytes, a.count) == 0);
    }
}

/* A member approves what the JSON of a proposal shows: no operation and no field may be missing. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_op op;
    struct cr_tx tx;
    if (bytes_count > CR_PROPOSAL_BYTES_MAX ||
        cr_tx_decode_unsigned(bytes, bytes_count, &tx) != CR_OK)
        return 0;
    json_t *list = cr_json_operations_opened(&tx);
    CR_ASSERT(json_array_size(list) == tx.ops_count);
    for (size_t i = 0, position = 0; cr_tx_op_next(&tx, &position, &op); i++) {
        const struct cr_op_form *form = cr_op_form_find(op.type);
        if (form != NULL) check_operation(form, &op, json_array_get(list, i));
    }
    json_decref(list);
    return 0;
}
