/* SPDX-License-Identifier: Apache-2.0 */
#include "json/movements.h"

static const struct {
    const char *name;
    int64_t sign;
} kinds[CR_MOVEMENT_KINDS_END] = {
    [CR_MOVEMENT_FEE] = {"fee", -1},
    [CR_MOVEMENT_BOND] = {"bond", -1},
    [CR_MOVEMENT_WITHDRAWAL] = {"withdrawal", 1},
    [CR_MOVEMENT_REWARD] = {"reward", 1},
    [CR_MOVEMENT_COMMISSION] = {"commission", 1},
    [CR_MOVEMENT_TREASURY] = {"treasury", 1},
    [CR_MOVEMENT_SLASH] = {"slash", -1},
};

const char *cr_movement_name(enum cr_movement_kind kind)
{
    return kinds[kind].name;
}

void cr_json_add_movements(json_t *object, struct cr_movements list, bool is_unconfirmed)
{
    json_t *json = list.count > 0 ? json_array() : NULL;
    for (uint32_t i = 0; i < list.count; i++) {
        const struct cr_movement m = cr_movement_at(list, i);
        json_array_append_new(json, json_pack("{s:s, s:o, s:I}", "kind", kinds[m.kind].name,
                                              "account", cr_json_id(&m.account), "amount",
                                              (json_int_t)m.amount * kinds[m.kind].sign));
    }
    if (json) json_object_set_new(object, "movements", json);
    if (is_unconfirmed) json_object_set_new(object, "unconfirmed", json_true());
}

bool cr_json_read_movement(const json_t *json, struct cr_movement *out)
{
    const char *name = cr_json_word(json_object_get(json, "kind"));
    const int64_t amount = json_integer_value(json_object_get(json, "amount"));
    if (!name || amount == INT64_MIN ||
        !cr_json_read_hex(json_object_get(json, "account"), out->account.bytes, CR_HASH_BYTES))
        return false;
    for (out->kind = CR_MOVEMENT_FEE; out->kind < CR_MOVEMENT_KINDS_END; out->kind++) {
        if (strcmp(name, kinds[out->kind].name) != 0) continue;
        out->amount = (uint64_t)(amount * kinds[out->kind].sign);
        return amount * kinds[out->kind].sign > 0;
    }
    return false;
}

int64_t cr_movement_change(const struct cr_movement *movement)
{
    if (movement->kind == CR_MOVEMENT_SLASH) return 0;
    return (int64_t)movement->amount * kinds[movement->kind].sign;
}
