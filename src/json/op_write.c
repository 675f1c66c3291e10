/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/settings.h"
#include "wire/applied.h"
#include "wire/op_form.h"
#include "wire/profile.h"
#include "json/op.h"

/* ---- the fields of protocol 2 ---- */

static json_t *profile_json(struct cr_reader reader)
{
    struct cr_profile profile;
    if (cr_profile_read(&reader, &profile) != CR_OK) return json_null();
    const char *algorithm = profile.is_long ? cr_alg_name(CR_ALG_MLDSA65) : NULL;
    return json_pack("{s:s, s:s*, s:s*, s:o, s:s*, s:o}", "name", profile.name, "address",
                     profile.address[0] != 0 ? profile.address : NULL, "consensus_algorithm",
                     algorithm, "consensus_key",
                     cr_json_hex(profile.consensus_key, CR_MLDSA65_KEY_BYTES),
                     "transport_algorithm", algorithm, "transport_key",
                     cr_json_hex(profile.transport_key, CR_MLDSA65_KEY_BYTES));
}

json_t *cr_json_group_members(const uint8_t *bytes, size_t count)
{
    struct cr_reader reader = cr_reader_of(bytes, count * CR_MEMBER_BYTES);
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        const struct cr_hash account = cr_read_hash(&reader);
        json_array_append_new(list, json_pack("{s:o, s:I}", "account", cr_json_id(&account),
                                              "weight", (json_int_t)cr_read_le(&reader, 4)));
    }
    if (json_array_size(list) == count) return list;
    json_decref(list);
    return NULL;
}

/* An unknown or repeated setting cannot be written by name; then all are {"hex": ...}. */
static json_t *settings_json(struct cr_reader reader)
{
    json_t *object = json_object();
    for (size_t i = 0; i < reader.count / CR_SETTING_BYTES; i++) {
        const struct cr_setting *setting = cr_setting_find((uint32_t)cr_read_le(&reader, 2));
        const uint64_t value = cr_read_le(&reader, 8);
        if (setting != NULL && value <= INT64_MAX)
            json_object_set_new(object, setting->name, json_integer((json_int_t)value));
    }
    if (json_object_size(object) * CR_SETTING_BYTES == reader.count) return object;
    json_decref(object);
    return json_pack("{s:o}", "hex", cr_json_hex(reader.bytes, reader.count));
}

static json_t *field_json(enum cr_field_kind kind, const struct cr_field_value *value)
{
    const struct cr_reader reader = cr_reader_of(value->bytes, value->count);
    switch (kind) {
    case CR_FIELD_AMOUNT:
    case CR_FIELD_FUEL:
    case CR_FIELD_NUMBER_0:
    case CR_FIELD_NUMBER_1: return json_integer((json_int_t)value->number);
    case CR_FIELD_FLAG_0:
    case CR_FIELD_FLAG_1: return json_boolean(value->number);
    case CR_FIELD_NAME:
    case CR_FIELD_LABEL:
    case CR_FIELD_VALUE: return cr_json_bytes(value->bytes, value->count);
    case CR_FIELD_PUBLIC_KEY:
        return json_pack("{s:s, s:o}", "algorithm", cr_alg_name((enum cr_alg)value->bytes[0]),
                         "hex", cr_json_hex(value->bytes + 1, value->count - 1));
    case CR_FIELD_PROFILE: return profile_json(reader);
    case CR_FIELD_MEMBERS:
        return cr_json_group_members(value->bytes, value->count / CR_MEMBER_BYTES);
    case CR_FIELD_SETTINGS: return settings_json(reader);
    case CR_FIELD_TO:
    case CR_FIELD_OTHER:
    case CR_FIELD_OWNER:
    case CR_FIELD_MODULE:
    case CR_FIELD_SALT:
    case CR_FIELD_PROPOSAL:
    case CR_FIELD_PROOF: break;
    }
    return cr_json_hex(value->bytes, value->count);
}

static bool is_absent(enum cr_field_kind kind, const struct cr_field_value *value)
{
    static const uint8_t no_id[CR_HASH_BYTES];
    if (cr_field_is_id(kind)) return memcmp(value->bytes, no_id, sizeof no_id) == 0;
    return value->number == 0 && value->count == 0;
}

static json_t *form_json(const struct cr_op_form *form, const struct cr_op *op)
{
    json_t *json = json_pack("{s:s}", "op", form->name);
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const struct cr_field_value value = cr_op_field(op, field->kind);
        const bool is_compared = form->type == CR_OP_CHECK && field->kind == CR_FIELD_VALUE &&
                                 !op->flags[0] && op->amount == 0;
        if (field->may_stay && value.number == CR_NUMBER_STAYS) continue;
        if (!field->is_optional || !is_absent(field->kind, &value) || is_compared)
            json_object_set_new(json, field->name, field_json(field->kind, &value));
    }
    return json;
}

/* ---- operations ---- */

/* By type, from 1 on; those of VALIDATOR by action. */
static const char *const first_names[] = {"register",        "transfer",         "put",
                                          "delete",          "evidence",         "validator-add",
                                          "validator-stake", "validator-standby"};

const char *cr_op_json_name(const struct cr_op *op)
{
    if (op->type > CR_OP_VALIDATOR) return cr_op_form_find(op->type)->name;
    const bool sets_stake = op->type == CR_OP_VALIDATOR && op->value == NULL;
    return first_names[sets_stake ? op->type + op->flags[0] : op->type - 1];
}

/* 0: no operation has this name. */
static enum cr_op_type type_named(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(first_names); i++)
        if (strcmp(first_names[i], name) == 0)
            return (enum cr_op_type)cr_min(i + 1, CR_OP_VALIDATOR);
    const struct cr_op_form *form = cr_op_form_named(name);
    return form != NULL ? form->type : 0;
}

bool cr_op_json_is_name(const char *name)
{
    return type_named(name) != 0;
}

bool cr_json_op_has(const json_t *op, enum cr_op_trait trait)
{
    const char *name = cr_json_word(json_object_get(op, "op"));
    return name != NULL && cr_op_has(type_named(name), trait);
}

static json_t *validator_json(const struct cr_op *op)
{
    json_t *json =
        json_pack("{s:s, s:I}", "op", cr_op_json_name(op), "stake", (json_int_t)op->amount);
    if (op->value != NULL)
        json_object_update_new(json, profile_json(cr_reader_of(op->value, op->value_bytes)));
    else
        json_object_set_new(json, "validator", cr_json_id(&op->to));
    return json;
}

static json_t *operation_json(const struct cr_op *op)
{
    const struct cr_public_key *key = &op->register_key;
    switch (op->type) {
    case CR_OP_REGISTER:
        return json_pack("{s:s, s:s, s:o}", "op", "register", "algorithm", cr_alg_name(key->alg),
                         "key", cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg)));
    case CR_OP_TRANSFER:
        return json_pack("{s:s, s:o, s:o}", "op", "transfer", "to", cr_json_id(&op->to), "amount",
                         cr_json_number(op->amount));
    case CR_OP_PUT:
        return json_pack("{s:s, s:o, s:o}", "op", "put", "key",
                         cr_json_bytes(op->key, op->key_bytes), "value",
                         cr_json_bytes(op->value, op->value_bytes));
    case CR_OP_DELETE:
        return json_pack("{s:s, s:o}", "op", "delete", "key",
                         cr_json_bytes(op->key, op->key_bytes));
    case CR_OP_EVIDENCE:
        return json_pack("{s:s, s:o}", "op", "evidence", "hex",
                         cr_json_hex(op->value, op->value_bytes));
    case CR_OP_VALIDATOR: return validator_json(op);
    case CR_OPS_OF_PROTOCOL_2: break;
    }
    return form_json(cr_op_form_find(op->type), op);
}

json_t *cr_json_action(const struct cr_hash *account, const struct cr_op *action)
{
    json_t *json = operation_json(action);
    json_object_set_new(json, "account", cr_json_id(account));
    return json;
}

/* Its result is `ok` also if the contract stays as it is. */
static const char *upgrade_effect(const struct cr_op *op, const struct cr_step *step)
{
    if (step->actions_count > 0) return "done";
    return cr_upgrade_cancels(op) ? "cancelled" : "announced";
}

static json_t *effect_json(const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    const struct cr_step *step = applied->step;
    if (applied->number >= CR_FIRST_ACTION) return cr_json_action(&applied->account, op);
    if (op->type == CR_OP_CODE) {
        const struct cr_hash code = cr_hash_of(op->value, op->value_bytes);
        return json_pack("{s:s, s:o, s:o}", "op", "code", "code", cr_json_id(&code), "bytes",
                         cr_json_number(op->value_bytes));
    }
    json_t *json = operation_json(op);
    if (step == NULL) return json;
    json_object_set_new(json, "fuel_used", cr_json_number(step->fuel_used));
    json_object_set_new(json, "output", cr_json_bytes(step->output, step->output_bytes));
    if (op->type == CR_OP_UPGRADE)
        json_object_set_new(json, "effect", json_string(upgrade_effect(op, step)));
    return json;
}

json_t *cr_json_effects(const struct cr_tx *tx, const uint8_t *results, struct cr_trace trace)
{
    json_t *list = json_array();
    struct cr_applied applied;
    for (cr_applied_begin(&applied, tx, results, trace); cr_applied_next(&applied);)
        json_array_append_new(list, effect_json(&applied));
    return list;
}

json_t *cr_json_operations(const struct cr_tx *tx)
{
    json_t *list = json_array();
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        json_array_append_new(list, operation_json(&op));
    return list;
}

/* One level only: the proposals within a nested proposal stay hexadecimal. */
static void add_proposal(const struct cr_op *op, json_t *json)
{
    struct cr_tx tx;
    if (cr_tx_decode_unsigned(op->value, op->value_bytes, &tx) != CR_OK) return;
    json_object_set_new(json, "proposal", cr_json_id(&tx.id));
    json_object_set_new(json, "group", cr_json_id(&tx.account));
    json_object_set_new(json, "operations", cr_json_operations(&tx));
}

json_t *cr_json_operations_opened(const struct cr_tx *tx)
{
    json_t *list = cr_json_operations(tx);
    struct cr_op op;
    for (size_t i = 0, position = 0; cr_tx_op_next(tx, &position, &op); i++)
        if (op.type == CR_OP_PROPOSE) add_proposal(&op, json_array_get(list, i));
    return list;
}
