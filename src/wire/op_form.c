/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/op_form.h"

#include <string.h>

#include "wire/profile.h"

enum {
    MONEY = CR_TRAIT_MOVES_MONEY,
    RUNS = CR_TRAIT_RUNS_CODE,
    EPOCH = CR_TRAIT_WAITS_FOR_EPOCH,
    GATEWAY = CR_TRAIT_GATEWAY_SIGNS,
    ACTION = CR_TRAIT_ACTION,
    UNSIGNED = CR_TRAIT_ONLY_ACTION,
};

/* The operations of protocol 1 have no form: wire/tx.c decodes them. */
static const uint32_t first_traits[CR_OP_CHECK] = {
    [CR_OP_REGISTER] = GATEWAY,     [CR_OP_TRANSFER] = MONEY | GATEWAY | ACTION,
    [CR_OP_PUT] = GATEWAY | ACTION, [CR_OP_DELETE] = GATEWAY | ACTION,
    [CR_OP_VALIDATOR] = EPOCH,
};

/* clang-format off */
#define NEEDS(name, kind) {name, CR_FIELD_##kind, false, false}
#define MAY(name, kind)   {name, CR_FIELD_##kind, true, false}
#define STAYS(name, kind) {name, CR_FIELD_##kind, false, true}
static const struct cr_op_form forms[] = {
    /* Without `absent` and `version` it compares the value, also an empty one. */
    {CR_OP_CHECK, "check", CR_PROTOCOL_2, GATEWAY,
     {NEEDS("key", NAME), MAY("absent", FLAG_0), MAY("version", AMOUNT), MAY("value", VALUE)}},
    /* Without a salt it changes the rule of the sender. */
    {CR_OP_GROUP, "group", CR_PROTOCOL_DRAFT, 0,
     {MAY("salt", SALT), NEEDS("threshold", AMOUNT), NEEDS("members", MEMBERS)}},
    {CR_OP_PROPOSE, "propose", CR_PROTOCOL_DRAFT, MONEY, {NEEDS("transaction", PROPOSAL)}},
    {CR_OP_APPROVE, "approve", CR_PROTOCOL_DRAFT, MONEY,
     {NEEDS("proposal", TO), MAY("withdraw", FLAG_0)}},
    {CR_OP_KEY, "key", CR_PROTOCOL_DRAFT, 0,
     {NEEDS("account", TO), MAY("key", PUBLIC_KEY), MAY("proof", PROOF),
      MAY("recovery", OTHER), MAY("lock", FLAG_0), MAY("cancel", FLAG_1)}},
    {CR_OP_PROFILE, "profile", CR_PROTOCOL_DRAFT, EPOCH,
     {NEEDS("validator", TO), MAY("profile", PROFILE), MAY("proof", PROOF), MAY("owner", OTHER)}},
    {CR_OP_SETTINGS, "settings", CR_PROTOCOL_DRAFT, EPOCH, {NEEDS("settings", SETTINGS)}},
    {CR_OP_DECIDER, "decider", CR_PROTOCOL_DRAFT, EPOCH,
     {NEEDS("account", TO), MAY("registrar", OTHER)}},
    {CR_OP_QUOTA, "quota", CR_PROTOCOL_DRAFT, 0,
     {NEEDS("account", TO), STAYS("transactions", AMOUNT), STAYS("bytes", NUMBER_0),
      STAYS("accounts", NUMBER_1)}},
    {CR_OP_ENROL, "enrol", CR_PROTOCOL_DRAFT, 0, {NEEDS("key", PUBLIC_KEY), MAY("proof", PROOF)}},
    {CR_OP_PREFIX, "prefix", CR_PROTOCOL_DRAFT, 0, {NEEDS("prefix", NAME), NEEDS("account", TO)}},
    {CR_OP_GIVE, "give", CR_PROTOCOL_DRAFT, GATEWAY, {NEEDS("key", NAME), NEEDS("account", TO)}},
    {CR_OP_LEAVE, "leave", CR_PROTOCOL_2, 0, {NEEDS("account", TO)}},
    {CR_OP_RELEASE, "release", CR_PROTOCOL_2, 0, {NEEDS("prefix", NAME)}},
    {CR_OP_JOIN, "join", CR_PROTOCOL_DRAFT, EPOCH,
     {NEEDS("profile", PROFILE), NEEDS("proof", PROOF), NEEDS("amount", AMOUNT)}},
    {CR_OP_BOND, "bond", CR_PROTOCOL_DRAFT, MONEY | EPOCH,
     {NEEDS("validator", TO), NEEDS("amount", AMOUNT)}},
    {CR_OP_UNBOND, "unbond", CR_PROTOCOL_DRAFT, MONEY | EPOCH,
     {NEEDS("validator", TO), MAY("amount", AMOUNT), MAY("all", FLAG_0)}},
    {CR_OP_WITHDRAW, "withdraw", CR_PROTOCOL_DRAFT, 0, {NEEDS("validator", TO)}},
    {CR_OP_UNJAIL, "unjail", CR_PROTOCOL_DRAFT, EPOCH, {NEEDS("validator", TO)}},
    {CR_OP_CLAIM, "claim", CR_PROTOCOL_DRAFT, 0, {NEEDS("validator", TO)}},
    {CR_OP_COMMISSION, "commission", CR_PROTOCOL_DRAFT, 0,
     {NEEDS("validator", TO), NEEDS("account", OTHER), NEEDS("share_bps", AMOUNT)}},
    {CR_OP_PARDON, "pardon", CR_PROTOCOL_DRAFT, 0, {NEEDS("validator", TO)}},
    {CR_OP_READY, "ready", CR_PROTOCOL_2, 0, {NEEDS("validator", TO)}},
    {CR_OP_CODE, "code", CR_PROTOCOL_3, 0, {MAY("module", MODULE)}},
    /* With an owner of zeros the contract is frozen. */
    {CR_OP_DEPLOY, "deploy", CR_PROTOCOL_3, MONEY | RUNS,
     {NEEDS("code", OTHER), NEEDS("owner", OWNER), NEEDS("notice_ms", NUMBER_0),
      MAY("amount", AMOUNT), NEEDS("fuel", FUEL), MAY("input", VALUE)}},
    {CR_OP_CALL, "call", CR_PROTOCOL_3, MONEY | RUNS,
     {NEEDS("contract", TO), MAY("code", OTHER), NEEDS("function", LABEL), MAY("amount", AMOUNT),
      NEEDS("fuel", FUEL), MAY("input", VALUE)}},
    {CR_OP_UPGRADE, "upgrade", CR_PROTOCOL_3, MONEY | RUNS,
     {NEEDS("contract", TO), MAY("code", OTHER), MAY("owner", OWNER), STAYS("notice_ms", NUMBER_0),
      MAY("freeze", FLAG_0), NEEDS("fuel", FUEL), MAY("input", VALUE)}},
    {CR_OP_EVENT, "event", CR_PROTOCOL_3, ACTION | UNSIGNED,
     {NEEDS("name", LABEL), MAY("data", VALUE)}},
    {CR_OP_START, "start", CR_PROTOCOL_3, ACTION | UNSIGNED,
     {NEEDS("contract", TO), NEEDS("code", OTHER), MAY("function", LABEL)}},
};
/* clang-format on */

const struct cr_op_form *cr_op_form_find(enum cr_op_type type)
{
    /* Each call looks up the last rows many times, for itself and its actions. */
    for (size_t i = 0; type >= CR_OP_CHECK && i < CR_COUNT_OF(forms); i++) {
        const size_t row = type >= CR_OP_CODE ? CR_COUNT_OF(forms) - 1 - i : i;
        if (forms[row].type == type) return &forms[row];
    }
    return NULL;
}

const struct cr_op_form *cr_op_form_named(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(forms); i++)
        if (strcmp(forms[i].name, name) == 0) return &forms[i];
    return NULL;
}

bool cr_op_has(enum cr_op_type type, enum cr_op_trait trait)
{
    if (type < CR_OP_CHECK) return (first_traits[type] & trait) != 0;
    const struct cr_op_form *form = cr_op_form_find(type);
    return form != NULL && (form->traits & trait) != 0;
}

bool cr_op_moves_money(const struct cr_op *op)
{
    const bool withdraws = op->type == CR_OP_APPROVE && op->flags[0];
    return cr_op_has(op->type, CR_TRAIT_MOVES_MONEY) && !withdraws;
}

/* ---- fields ---- */

_Static_assert((int)CR_CALL_BYTES_MAX == (int)CR_STATE_VALUE_BYTES_MAX, "both are CR_FIELD_VALUE");

struct cr_field_value cr_op_field(const struct cr_op *op, enum cr_field_kind kind)
{
    switch (kind) {
    case CR_FIELD_TO: return (struct cr_field_value){0, op->to.bytes, CR_HASH_BYTES};
    case CR_FIELD_OTHER: return (struct cr_field_value){0, op->other.bytes, CR_HASH_BYTES};
    case CR_FIELD_OWNER: return (struct cr_field_value){0, op->owner.bytes, CR_HASH_BYTES};
    case CR_FIELD_AMOUNT: return (struct cr_field_value){.number = op->amount};
    case CR_FIELD_FUEL: return (struct cr_field_value){.number = op->fuel};
    case CR_FIELD_NUMBER_0: return (struct cr_field_value){.number = op->numbers[0]};
    case CR_FIELD_NUMBER_1: return (struct cr_field_value){.number = op->numbers[1]};
    case CR_FIELD_FLAG_0: return (struct cr_field_value){.number = op->flags[0]};
    case CR_FIELD_FLAG_1: return (struct cr_field_value){.number = op->flags[1]};
    case CR_FIELD_NAME:
    case CR_FIELD_LABEL:
    case CR_FIELD_SALT: return (struct cr_field_value){0, op->key, op->key_bytes};
    case CR_FIELD_PUBLIC_KEY:
    case CR_FIELD_PROFILE:
    case CR_FIELD_MEMBERS:
    case CR_FIELD_SETTINGS:
    case CR_FIELD_VALUE:
    case CR_FIELD_MODULE:
    case CR_FIELD_PROPOSAL: return (struct cr_field_value){0, op->value, op->value_bytes};
    case CR_FIELD_PROOF: return (struct cr_field_value){0, op->proof, op->proof_bytes};
    }
    CR_UNREACHABLE();
}

static void set_id(struct cr_hash *id, const struct cr_field_value *value)
{
    CR_ASSERT(value->bytes != NULL && value->count == CR_HASH_BYTES);
    memcpy(id->bytes, value->bytes, CR_HASH_BYTES);
}

void cr_op_set_field(struct cr_op *op, enum cr_field_kind kind, const struct cr_field_value *value)
{
    const uint8_t *bytes = value->count > 0 ? value->bytes : NULL;
    switch (kind) {
    case CR_FIELD_TO: set_id(&op->to, value); return;
    case CR_FIELD_OTHER: set_id(&op->other, value); return;
    case CR_FIELD_OWNER: set_id(&op->owner, value); return;
    case CR_FIELD_AMOUNT: op->amount = value->number; return;
    case CR_FIELD_FUEL: op->fuel = value->number; return;
    case CR_FIELD_NUMBER_0: op->numbers[0] = value->number; return;
    case CR_FIELD_NUMBER_1: op->numbers[1] = value->number; return;
    case CR_FIELD_FLAG_0: op->flags[0] = value->number != 0; return;
    case CR_FIELD_FLAG_1: op->flags[1] = value->number != 0; return;
    case CR_FIELD_NAME:
    case CR_FIELD_LABEL:
    case CR_FIELD_SALT:
        op->key = bytes;
        op->key_bytes = value->count;
        return;
    case CR_FIELD_PUBLIC_KEY:
    case CR_FIELD_PROFILE:
    case CR_FIELD_MEMBERS:
    case CR_FIELD_SETTINGS:
    case CR_FIELD_VALUE:
    case CR_FIELD_MODULE:
    case CR_FIELD_PROPOSAL:
        op->value = bytes;
        op->value_bytes = value->count;
        return;
    case CR_FIELD_PROOF:
        op->proof = bytes;
        op->proof_bytes = value->count;
        return;
    }
}

bool cr_label_ok(const uint8_t *bytes, size_t count)
{
    if (count == 0 || count > CR_CALL_NAME_BYTES_MAX) return false;
    for (size_t i = 0; i < count; i++) {
        const uint8_t c = bytes[i];
        const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_letter && (c < '0' || c > '9') && c != '_' && c != '-' && c != '.') return false;
    }
    return true;
}

/* The bytes of a number or flag, or of the length before any other field but an id. */
static size_t number_bytes(enum cr_field_kind kind)
{
    if (kind == CR_FIELD_MODULE) return 4;
    return kind <= CR_FIELD_NUMBER_1 ? 8 : kind <= CR_FIELD_FLAG_1 ? 1 : 2;
}

static bool has_length(enum cr_field_kind kind)
{
    return kind > CR_FIELD_FLAG_1;
}

/* Only PROFILE, which needs none at all, can leave the address as it is. */
static bool is_profile(const struct cr_field *field, const struct cr_field_value *value)
{
    struct cr_profile profile;
    return cr_profile_decode(value->bytes, value->count, &profile) == CR_OK &&
           (field->is_optional || profile.address[0] != 0);
}

static bool is_valid(const struct cr_field *field, const struct cr_field_value *value)
{
    const uint32_t count = value->count;
    if (has_length(field->kind) && count == 0) return field->is_optional;
    switch (field->kind) {
    case CR_FIELD_TO:
    case CR_FIELD_OTHER:
    case CR_FIELD_OWNER: return true;
    case CR_FIELD_FUEL: return value->number <= CR_FUEL_MAX;
    case CR_FIELD_AMOUNT:
    case CR_FIELD_NUMBER_0:
    case CR_FIELD_NUMBER_1:
        return value->number <= INT64_MAX || (field->may_stay && value->number == CR_NUMBER_STAYS);
    case CR_FIELD_FLAG_0:
    case CR_FIELD_FLAG_1: return value->number <= 1;
    case CR_FIELD_NAME: return count <= CR_STATE_KEY_BYTES_MAX;
    case CR_FIELD_SALT: return count == CR_GROUP_SALT_BYTES;
    case CR_FIELD_PUBLIC_KEY:
        return count > 1 && count == 1 + cr_alg_key_bytes((enum cr_alg)value->bytes[0]);
    case CR_FIELD_PROFILE: return is_profile(field, value);
    case CR_FIELD_MEMBERS:
        return count % CR_MEMBER_BYTES == 0 && count / CR_MEMBER_BYTES <= CR_GROUP_MEMBERS_MAX;
    case CR_FIELD_SETTINGS:
        return count % CR_SETTING_BYTES == 0 && count / CR_SETTING_BYTES <= CR_OP_SETTINGS_MAX;
    case CR_FIELD_PROPOSAL: return count <= UINT16_MAX; /* the ledger refuses a long one */
    case CR_FIELD_VALUE: return count <= CR_STATE_VALUE_BYTES_MAX;
    case CR_FIELD_PROOF: return count <= CR_SIG_BYTES_MAX;
    case CR_FIELD_LABEL: return cr_label_ok(value->bytes, count);
    case CR_FIELD_MODULE: return count <= CR_TX_BYTES_MAX; /* the ledger refuses a long one */
    }
    CR_UNREACHABLE();
}

/* ---- bodies ---- */

static bool do_fields_agree(const struct cr_op_form *form, const struct cr_op *op)
{
    return form->type != CR_OP_CHECK ||
           op->flags[0] + (op->amount > 0) + (op->value_bytes > 0) <= 1;
}

/* Protocol 2 has given more values to some operations of the draft. */
static bool has_revised_value(const struct cr_op *op)
{
    if (op->type == CR_OP_QUOTA)
        return cr_max(op->amount, cr_max(op->numbers[0], op->numbers[1])) == CR_NUMBER_STAYS;
    const bool may_have_profile = op->type == CR_OP_PROFILE || op->type == CR_OP_JOIN;
    return may_have_profile && op->value != NULL && op->value[0] == 0; /* the long form */
}

uint32_t cr_op_first_protocol(const struct cr_op_form *form, const struct cr_op *op)
{
    return has_revised_value(op) ? CR_PROTOCOL_2 : form->since;
}

enum cr_err cr_op_form_read(const struct cr_op_form *form, struct cr_reader *reader,
                            struct cr_op *op)
{
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        struct cr_field_value value = {.count = cr_field_is_id(field->kind) ? CR_HASH_BYTES : 0};
        if (!cr_field_is_id(field->kind))
            value.number = cr_read_le(reader, number_bytes(field->kind));
        if (has_length(field->kind)) value.count = (uint32_t)value.number;
        value.bytes = cr_read_bytes(reader, value.count);
        if (value.bytes == NULL) return CR_ERR_TRUNCATED;
        if (!is_valid(field, &value)) return CR_ERR_MALFORMED;
        cr_op_set_field(op, field->kind, &value);
    }
    return do_fields_agree(form, op) ? CR_OK : CR_ERR_MALFORMED;
}

size_t cr_op_form_bytes(const struct cr_op_form *form, const struct cr_op *op)
{
    size_t bytes = 0;
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const struct cr_field_value value = cr_op_field(op, field->kind);
        if (!is_valid(field, &value)) return 0;
        bytes += value.count + (cr_field_is_id(field->kind) ? 0 : number_bytes(field->kind));
    }
    return do_fields_agree(form, op) ? bytes : 0;
}

void cr_op_form_write(const struct cr_op_form *form, const struct cr_op *op,
                      struct cr_writer *writer)
{
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const struct cr_field_value value = cr_op_field(op, field->kind);
        if (!cr_field_is_id(field->kind)) {
            cr_write_le(writer, has_length(field->kind) ? value.count : value.number,
                        number_bytes(field->kind));
        }
        if (value.count > 0) cr_write_bytes(writer, value.bytes, value.count);
    }
}

void cr_op_public_key(const struct cr_op *op, struct cr_public_key *out)
{
    CR_ASSERT(op->value != NULL && op->value_bytes - 1 <= sizeof out->bytes);
    *out = (struct cr_public_key){.alg = (enum cr_alg)op->value[0]};
    memcpy(out->bytes, op->value + 1, op->value_bytes - 1);
}

struct cr_hash cr_possession_digest(const struct cr_hash *genesis_id, uint32_t protocol,
                                    enum cr_op_type purpose, const struct cr_hash *holder)
{
    uint8_t bytes[2 * CR_HASH_BYTES + 1];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_hash(&writer, genesis_id);
    cr_write_hash(&writer, holder);
    if (purpose != CR_OP_KEY && !cr_protocol_is_draft(protocol)) cr_write_le(&writer, purpose, 1);
    return cr_hash_of(bytes, writer.position);
}
