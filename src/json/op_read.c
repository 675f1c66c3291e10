/* SPDX-License-Identifier: Apache-2.0 */
#include "json/op.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/governance/settings.h"
#include "os/protocol.h"
#include "wire/profile.h"
#include "json/members.h"

_Static_assert((int)CR_PROPOSAL_BYTES_MAX <= CR_EVIDENCE_BYTES_MAX &&
                   (int)CR_STATE_VALUE_BYTES_MAX == CR_PROPOSAL_BYTES_MAX,
               "values and proposals have one limit, and fit the buffer");

/* ---- fields ----
 * Each reader writes a field and returns NULL, or says what the field must be. */

static bool write_hex(const json_t *json, size_t count, struct cr_writer *out)
{
    if (count == 0 || count > out->count_max - out->position ||
        !cr_json_read_hex(json, out->bytes + out->position, count))
        return false;
    out->position += count;
    return true;
}

static bool write_text(const json_t *json, struct cr_writer *out)
{
    const json_t *hex = json_object_size(json) == 1 ? json_object_get(json, "hex") : NULL;
    if (json_is_string(hex))
        return json_string_length(hex) == 0 || write_hex(hex, json_string_length(hex) / 2, out);
    if (!json_is_string(json) || json_string_length(json) > out->count_max) return false;
    cr_write_bytes(out, json_string_value(json), json_string_length(json));
    return true;
}

static const char *read_public_key(const json_t *json, struct cr_writer *out)
{
    const char *name = cr_json_word(json_object_get(json, "algorithm"));
    const enum cr_alg alg = cr_alg_parse(name != NULL ? name : "");
    cr_write_le(out, alg, 1);
    if (write_hex(json_object_get(json, "hex"), cr_alg_key_bytes(alg), out)) return NULL;
    return "{\"algorithm\": ..., \"hex\": ...} with a public key of ML-DSA-44, -65 or -87";
}

/* Whether the member is missing, or names the only algorithm that a validator's key can have. */
static bool read_algorithm(const json_t *json, const char *member, struct cr_profile *out)
{
    const json_t *name = json_object_get(json, member);
    if (name == NULL) return true;
    out->is_long = true;
    return cr_json_word(name) != NULL && cr_alg_parse(cr_json_word(name)) == CR_ALG_MLDSA65;
}

static const char *read_profile(const struct cr_field *field, const json_t *json,
                                struct cr_writer *out)
{
    uint8_t consensus[CR_MLDSA65_KEY_BYTES], transport[CR_MLDSA65_KEY_BYTES];
    const bool keeps_address = field->is_optional && json_object_get(json, "address") == NULL;
    struct cr_profile profile = {
        .consensus_key = consensus, .transport_key = transport, .is_long = keeps_address};
    const char *name = cr_json_word(json_object_get(json, "name"));
    const char *address = keeps_address ? "" : cr_json_word(json_object_get(json, "address"));
    if (name == NULL || !cr_name_ok(name)) return "a validator.json with a valid \"name\"";
    if (address == NULL || !(keeps_address || cr_address_ok(address)))
        return "a validator.json whose \"address\" is a host:port";
    if (!read_algorithm(json, "consensus_algorithm", &profile) ||
        !read_algorithm(json, "transport_algorithm", &profile))
        return "a validator.json whose algorithms are ML-DSA-65";
    if (!cr_json_read_hex(json_object_get(json, "consensus_key"), consensus, sizeof consensus) ||
        !cr_json_read_hex(json_object_get(json, "transport_key"), transport, sizeof transport) ||
        memcmp(consensus, transport, sizeof consensus) == 0)
        return "a validator.json with two different ML-DSA-65 keys in hexadecimal";
    memcpy(profile.name, name, strlen(name) + 1);
    memcpy(profile.address, address, strlen(address) + 1);
    out->position = cr_profile_encode(&profile, out->bytes);
    return NULL;
}

static int compare_members(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

static const char *read_members(const json_t *json, struct cr_writer *out)
{
    const size_t count = json_array_size(json);
    if (count == 0 || count > CR_GROUP_MEMBERS_MAX) return "a list of 1 to 64 members";
    for (size_t i = 0; i < count; i++) {
        const json_t *member = json_array_get(json, i), *weight = json_object_get(member, "weight");
        if (!write_hex(json_object_get(member, "account"), CR_HASH_BYTES, out) ||
            json_object_size(member) != (weight != NULL ? 2u : 1u) ||
            (weight != NULL &&
             (!cr_json_is_count(weight) || json_integer_value(weight) > UINT32_MAX)))
            return "a list of {\"account\": ID, \"weight\": N}, with N below 2^32";
        cr_write_le(out, weight != NULL ? (uint64_t)json_integer_value(weight) : 1, 4);
    }
    qsort(out->bytes, count, CR_MEMBER_BYTES, compare_members);
    return NULL;
}

static const char *read_settings(const json_t *json, struct cr_writer *out)
{
    const struct cr_setting *setting;
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        const json_t *value = json_object_get(json, setting->name);
        if (!cr_json_is_count(value)) continue;
        cr_write_le(out, setting->id, 2);
        cr_write_le(out, (uint64_t)json_integer_value(value), 8);
    }
    if (out->position > 0 && out->position == json_object_size(json) * CR_SETTING_BYTES)
        return NULL;
    return "an object of known settings with whole numbers from 0";
}

static const char *read_bytes(const struct cr_field *field, const json_t *json,
                              struct cr_writer *out)
{
    const enum cr_field_kind kind = field->kind;
    if (kind == CR_FIELD_NAME) {
        return write_text(json, out) && out->position > 0
                   ? NULL
                   : "text or {\"hex\": ...} of 1 to 256 bytes";
    }
    if (kind == CR_FIELD_VALUE)
        return write_text(json, out) ? NULL : "text or {\"hex\": ...} of at most 8192 bytes";
    if (kind == CR_FIELD_LABEL) {
        return json_is_string(json) && write_text(json, out) &&
                       cr_label_ok(out->bytes, out->position)
                   ? NULL
                   : "a name of 1 to 64 letters, digits, '_', '-' and '.'";
    }
    if (kind == CR_FIELD_PUBLIC_KEY) return read_public_key(json, out);
    if (kind == CR_FIELD_PROFILE) return read_profile(field, json, out);
    if (kind == CR_FIELD_MEMBERS) return read_members(json, out);
    if (kind == CR_FIELD_SETTINGS) return read_settings(json, out);
    if (kind == CR_FIELD_SALT)
        return write_hex(json, CR_GROUP_SALT_BYTES, out) ? NULL : "32 hexadecimal digits";
    if (cr_field_is_id(kind))
        return write_hex(json, CR_HASH_BYTES, out) ? NULL : "an id of 64 hexadecimal digits";
    if (write_hex(json, json_string_length(json) / 2, out)) return NULL;
    if (kind == CR_FIELD_MODULE) return "1 to 250000 bytes in hexadecimal";
    return kind == CR_FIELD_PROOF ? "a signature in hexadecimal" : "1 to 8192 bytes in hexadecimal";
}

static const char *read_field(const struct cr_field *field, const json_t *json,
                              struct cr_json_op *out)
{
    const enum cr_field_kind kind = field->kind;
    uint8_t id[CR_HASH_BYTES];
    struct cr_writer writer = cr_writer_of(out->value, CR_PROPOSAL_BYTES_MAX);
    struct cr_field_value value = {0};
    if (cr_field_is_id(kind)) writer = cr_writer_of(id, sizeof id);
    if (kind == CR_FIELD_MODULE) writer = cr_writer_of(out->value, sizeof out->value);
    if (kind == CR_FIELD_NAME || kind == CR_FIELD_SALT || kind == CR_FIELD_LABEL)
        writer = cr_writer_of(out->key, sizeof out->key);
    if (kind == CR_FIELD_PROOF) writer = cr_writer_of(out->proof, sizeof out->proof);
    if (kind == CR_FIELD_FLAG_0 || kind == CR_FIELD_FLAG_1) {
        if (!json_is_boolean(json)) return "true or false";
        value.number = json_is_true(json);
    } else if (json == NULL && field->may_stay) {
        value.number = CR_NUMBER_STAYS;
    } else if (kind >= CR_FIELD_AMOUNT && kind <= CR_FIELD_NUMBER_1) {
        if (!cr_json_is_count(json)) return "a whole number from 0";
        value.number = (uint64_t)json_integer_value(json);
        if (kind == CR_FIELD_FUEL && value.number > CR_FUEL_MAX) return "at most 10000000";
    } else {
        const char *expected = read_bytes(field, json, &writer);
        if (expected != NULL) return expected;
        value = (struct cr_field_value){0, writer.bytes, (uint32_t)writer.position};
    }
    cr_op_set_field(&out->op, kind, &value);
    return NULL;
}

/* ---- messages ---- */

static bool has_fitting_type(enum cr_field_kind kind, const json_t *json)
{
    if (kind == CR_FIELD_FLAG_0 || kind == CR_FIELD_FLAG_1) return json_is_boolean(json);
    if (kind >= CR_FIELD_AMOUNT && kind <= CR_FIELD_NUMBER_1) return json_is_integer(json);
    if (kind == CR_FIELD_MEMBERS) return json_is_array(json);
    if (kind == CR_FIELD_PUBLIC_KEY || kind == CR_FIELD_PROFILE || kind == CR_FIELD_SETTINGS)
        return json_is_object(json);
    const bool may_be_hex = kind == CR_FIELD_NAME || kind == CR_FIELD_VALUE;
    return json_is_string(json) || (may_be_hex && json_object_get(json, "hex") != NULL);
}

static bool refuse_settings(const json_t *json, const char *expected, char *why)
{
    const char *names[UINT8_MAX + 1] = {0};
    for (uint32_t i = 0; i < UINT8_MAX && cr_setting_at(i) != NULL; i++) {
        names[i] = cr_setting_at(i)->name;
        const json_t *value = json_object_get(json, names[i]);
        if (value != NULL && !cr_json_is_count(value))
            return cr_json_refuse(why, "\"settings\": \"%s\" must be a whole number from 0",
                                  names[i]);
    }
    const char *unknown = cr_json_find_unknown(json, names);
    if (unknown == NULL) return cr_json_refuse(why, "\"settings\" must be %s", expected);
    return cr_json_refuse(why, "\"settings\": there is no setting \"%.48s\"", unknown);
}

static bool refuse_field(const struct cr_field *field, const json_t *json, const char *expected,
                         char *why)
{
    const char *name = field->name;
    if (json == NULL)
        return cr_json_refuse(why, "\"%s\" is missing; it must be %s", name, expected);
    if (!has_fitting_type(field->kind, json)) {
        return cr_json_refuse(why, "\"%s\" must be %s; it is %s", name, expected,
                              cr_json_type_name(json_typeof(json)));
    }
    if (field->kind == CR_FIELD_SETTINGS) return refuse_settings(json, expected, why);
    if (field->kind != CR_FIELD_NAME && field->kind != CR_FIELD_VALUE)
        return cr_json_refuse(why, "\"%s\" must be %s", name, expected);
    if (json_is_string(json))
        return cr_json_refuse(why, "\"%s\" must be %s; it has %zu", name, expected,
                              json_string_length(json));
    return cr_json_refuse(why, "\"%s\" must be %s, with two hexadecimal digits for each", name,
                          expected);
}

/* `names` end with NULL, and begin with "op". */
static bool has_only(const json_t *json, const char *op, const char *const *names, char *why)
{
    char list[CR_JSON_WHY_BYTES] = "";
    const char *unknown = cr_json_find_unknown(json, names);
    if (unknown == NULL) return true;
    for (size_t i = 0, at = 0; names[i] != NULL; i++)
        at += (size_t)snprintf(list + at, sizeof list - at, "%s%s", i > 0 ? ", " : "", names[i]);
    return cr_json_refuse(why, "\"%s\" has no member \"%.48s\"; it has %s", op, unknown, list);
}

/* ---- operations ---- */

/* Those of protocol 1 whose JSON can be described like that of later ones. */
/* clang-format off */
#define NEEDS(name, kind) {name, CR_FIELD_##kind, false, false}
static const struct cr_op_form first_forms[] = {
    {CR_OP_TRANSFER, "transfer", CR_PROTOCOL_1,
     .fields = {NEEDS("to", TO), NEEDS("amount", AMOUNT)}},
    {CR_OP_PUT, "put", CR_PROTOCOL_1, .fields = {NEEDS("key", NAME), NEEDS("value", VALUE)}},
    {CR_OP_DELETE, "delete", CR_PROTOCOL_1, .fields = {NEEDS("key", NAME)}},
    {CR_OP_VALIDATOR, "validator-stake", CR_PROTOCOL_1,
     .fields = {NEEDS("validator", TO), NEEDS("stake", AMOUNT)}},
    {CR_OP_VALIDATOR, "validator-standby", CR_PROTOCOL_DRAFT,
     .fields = {NEEDS("validator", TO), NEEDS("stake", AMOUNT)}},
};
static const struct cr_field stake_field = NEEDS("stake", AMOUNT);
static const struct cr_field profile_field = NEEDS("", PROFILE);
/* clang-format on */

static const struct cr_op_form *find_form(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(first_forms); i++)
        if (strcmp(first_forms[i].name, name) == 0) return &first_forms[i];
    return cr_op_form_named(name);
}

static bool read_member(const json_t *json, const struct cr_field *field, struct cr_json_op *out,
                        char *why)
{
    const json_t *member = json_object_get(json, field->name);
    if (member == NULL && field->is_optional) return true;
    const char *expected = read_field(field, member, out);
    return expected == NULL || refuse_field(field, member, expected, why);
}

static bool read_form(const json_t *json, const struct cr_op_form *form, bool is_signed,
                      struct cr_json_op *out, char *why)
{
    const char *names[1 + CR_OP_FIELDS_MAX + 1] = {"op"};
    for (size_t i = 0; form->fields[i].name != NULL; i++)
        names[1 + i] = form->fields[i].name;
    /* Clients of version 0.1 may send other members with these. No signature covers them. */
    const bool ignores_others = is_signed && form->type <= CR_OP_DELETE;
    if (!ignores_others && !has_only(json, form->name, names, why)) return false;
    out->op.type = form->type;
    out->op.flags[0] = strcmp(form->name, "validator-standby") == 0;
    for (const struct cr_field *field = form->fields; field->name != NULL; field++)
        if (!read_member(json, field, out, why)) return false;
    return true;
}

static bool read_register(const json_t *json, const struct cr_public_key *signer, struct cr_op *op,
                          char *why)
{
    static const char *const names[] = {"op", NULL};
    struct cr_public_key *key = &op->register_key;
    op->type = CR_OP_REGISTER;
    if (signer != NULL) {
        *key = *signer;
        return has_only(json, "register", names, why);
    }
    const char *name = cr_json_word(json_object_get(json, "algorithm"));
    key->alg = cr_alg_parse(name != NULL ? name : "");
    const size_t count = cr_alg_key_bytes(key->alg);
    if (key->alg == 0) return cr_json_refuse(why, "\"algorithm\" must be ML-DSA-44, -65 or -87");
    return cr_json_read_hex(json_object_get(json, "key"), key->bytes, count) ||
           cr_json_refuse(why, "\"key\" must be %zu hexadecimal digits", 2 * count);
}

/* The members of a validator.json stand beside "op". */
static bool read_validator(const json_t *json, struct cr_json_op *out, char *why)
{
    static const char *const names[] = {"op",
                                        "name",
                                        "address",
                                        "stake",
                                        "consensus_key",
                                        "transport_key",
                                        "consensus_algorithm",
                                        "transport_algorithm",
                                        NULL};
    out->op.type = CR_OP_VALIDATOR;
    if (!has_only(json, "validator-add", names, why) || !read_member(json, &stake_field, out, why))
        return false;
    const char *expected = read_field(&profile_field, json, out);
    return expected == NULL || cr_json_refuse(why, "\"validator-add\" needs %s", expected);
}

static bool read_evidence(const json_t *json, struct cr_json_op *out, char *why)
{
    static const char *const names[] = {"op", "hex", NULL};
    const json_t *hex = json_object_get(json, "hex");
    struct cr_writer writer = cr_writer_of(out->value, CR_EVIDENCE_BYTES_MAX);
    if (!has_only(json, "evidence", names, why)) return false;
    if (!write_hex(hex, json_string_length(hex) / 2, &writer))
        return cr_json_refuse(why, "\"hex\" must be 1 to %zu bytes in hexadecimal",
                              writer.count_max);
    out->op.type = CR_OP_EVIDENCE;
    out->op.value = out->value;
    out->op.value_bytes = (uint32_t)writer.position;
    return true;
}

/* The encoding of a CHECK cannot tell `"absent": false` and `"version": 0` from an empty value. */
static bool is_good_check(const json_t *json, const struct cr_op *check, uint32_t flags, char *why)
{
    if ((flags & CR_TX_INDEPENDENT) != 0)
        return cr_json_refuse(why,
                              "a check needs the mode \"atomic\"; otherwise it guards nothing");
    if (json_object_size(json) == 3 &&
        (check->flags[0] || check->amount > 0 || json_object_get(json, "value") != NULL))
        return true;
    return cr_json_refuse(
        why, "a check needs one of \"absent\": true, \"version\" from 1, and \"value\"");
}

/* The ledger takes the next number even if no program knows it. The choice would then take effect
 * much later, when the validators install such a program. */
bool cr_op_json_check_protocol(const json_t *json, char why[CR_JSON_WHY_BYTES])
{
    const json_t *choice = json_object_get(json_object_get(json, "settings"), "protocol");
    char unknown[CR_PROTOCOL_WHY_BYTES];
    return choice == NULL || cr_knows_protocol((uint64_t)json_integer_value(choice), unknown) ||
           cr_json_refuse(why, "%s", unknown);
}

static bool refuse_name(const json_t *json, char *why)
{
    static const char common[] = "the common ones are put, delete, transfer and check";
    const json_t *op = json_object_get(json, "op");
    if (json != NULL && !json_is_object(json))
        return cr_json_refuse(why, "it is %s, not an object with \"op\"",
                              cr_json_type_name(json_typeof(json)));
    if (op == NULL) return cr_json_refuse(why, "\"op\" is missing; %s", common);
    if (cr_json_word(op) == NULL) return cr_json_refuse(why, "\"op\" must be a word; %s", common);
    return cr_json_refuse(why, "\"op\": there is no operation \"%.48s\"; %s", cr_json_word(op),
                          common);
}

bool cr_op_json_read(const json_t *json, const struct cr_public_key *signer, uint32_t flags,
                     struct cr_json_op *out, char why[CR_JSON_WHY_BYTES])
{
    const char *name = cr_json_word(json_object_get(json, "op"));
    struct cr_op *op = memset(&out->op, 0, sizeof out->op);
    if (name == NULL) return refuse_name(json, why);
    if (strcmp(name, "register") == 0) return read_register(json, signer, op, why);
    if (strcmp(name, "validator-add") == 0) return read_validator(json, out, why);
    if (strcmp(name, "evidence") == 0) return read_evidence(json, out, why);
    const struct cr_op_form *form = find_form(name);
    if (form == NULL || cr_op_is_only_action(form->type)) return refuse_name(json, why);
    if (!read_form(json, form, signer == NULL, out, why)) return false;
    if (op->type == CR_OP_TRANSFER && op->amount == 0 && signer != NULL)
        return cr_json_refuse(why, "\"amount\" must be above 0");
    if (op->type == CR_OP_SETTINGS && signer != NULL) return cr_op_json_check_protocol(json, why);
    return op->type != CR_OP_CHECK || is_good_check(json, op, flags, why);
}
