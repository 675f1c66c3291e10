/* SPDX-License-Identifier: Apache-2.0 */
#include "config/op_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/governance/settings.h"
#include "wire/profile.h"

/* Each reader writes a field and returns NULL, or says what the field must be. */

/* NULL: it is not text, or has a zero byte. */
static const char *word_of(const json_t *json)
{
    const char *text = json_string_value(json);
    return text != NULL && strlen(text) == json_string_length(json) ? text : NULL;
}

static bool is_count(const json_t *json)
{
    return json_is_integer(json) && json_integer_value(json) >= 0;
}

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
    const char *name = word_of(json_object_get(json, "algorithm"));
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
    return word_of(name) != NULL && cr_alg_parse(word_of(name)) == CR_ALG_MLDSA65;
}

static const char *read_profile(const struct cr_field *field, const json_t *json,
                                struct cr_writer *out)
{
    uint8_t consensus[CR_MLDSA65_KEY_BYTES], transport[CR_MLDSA65_KEY_BYTES];
    const bool keeps_address = field->is_optional && json_object_get(json, "address") == NULL;
    struct cr_profile profile = {
        .consensus_key = consensus, .transport_key = transport, .is_long = keeps_address};
    const char *name = word_of(json_object_get(json, "name"));
    const char *address = keeps_address ? "" : word_of(json_object_get(json, "address"));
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
            (weight != NULL && (!is_count(weight) || json_integer_value(weight) > UINT32_MAX)))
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
        if (!is_count(value)) continue;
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
    if (kind == CR_FIELD_PUBLIC_KEY) return read_public_key(json, out);
    if (kind == CR_FIELD_PROFILE) return read_profile(field, json, out);
    if (kind == CR_FIELD_MEMBERS) return read_members(json, out);
    if (kind == CR_FIELD_SETTINGS) return read_settings(json, out);
    if (kind == CR_FIELD_SALT)
        return write_hex(json, CR_GROUP_SALT_BYTES, out) ? NULL : "32 hexadecimal digits";
    if (kind == CR_FIELD_TO || kind == CR_FIELD_OTHER)
        return write_hex(json, CR_HASH_BYTES, out) ? NULL : "an id of 64 hexadecimal digits";
    if (write_hex(json, json_string_length(json) / 2, out)) return NULL;
    return kind == CR_FIELD_PROOF ? "a signature in hexadecimal" : "1 to 8192 bytes in hexadecimal";
}

static const char *read_field(const struct cr_field *field, const json_t *json,
                              struct cr_json_op *out)
{
    const enum cr_field_kind kind = field->kind;
    uint8_t id[CR_HASH_BYTES];
    struct cr_writer writer = cr_writer_of(out->value, sizeof out->value);
    struct cr_field_value value = {0};
    if (kind == CR_FIELD_TO || kind == CR_FIELD_OTHER) writer = cr_writer_of(id, sizeof id);
    if (kind == CR_FIELD_NAME || kind == CR_FIELD_SALT)
        writer = cr_writer_of(out->key, sizeof out->key);
    if (kind == CR_FIELD_PROOF) writer = cr_writer_of(out->proof, sizeof out->proof);
    if (kind == CR_FIELD_FLAG_0 || kind == CR_FIELD_FLAG_1) {
        if (!json_is_boolean(json)) return "true or false";
        value.number = json_is_true(json);
    } else if (json == NULL && field->may_stay) {
        value.number = CR_NUMBER_STAYS;
    } else if (kind >= CR_FIELD_AMOUNT && kind <= CR_FIELD_NUMBER_1) {
        if (!is_count(json)) return "a whole number from 0";
        value.number = (uint64_t)json_integer_value(json);
    } else {
        const char *expected = read_bytes(field, json, &writer);
        if (expected != NULL) return expected;
        value = (struct cr_field_value){0, writer.bytes, (uint32_t)writer.position};
    }
    cr_op_set_field(&out->op, kind, &value);
    return NULL;
}

const struct cr_op_form *cr_op_json_form(const json_t *json)
{
    const char *name = word_of(json_object_get(json, "op"));
    return name != NULL ? cr_op_form_named(name) : NULL;
}

/* The encoding of a CHECK cannot tell `"absent": false` and `"version": 0` from an empty value. */
static bool has_one_condition(const json_t *json, const struct cr_op *check)
{
    return json_object_size(json) == 3 &&
           (check->flags[0] || check->amount > 0 || json_object_get(json, "value") != NULL);
}

bool cr_op_json_read(const struct cr_op_form *form, const json_t *json, struct cr_json_op *out,
                     char why[CR_JSON_WHY_BYTES])
{
    size_t members = 1;
    out->op = (struct cr_op){.type = form->type};
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const json_t *member = json_object_get(json, field->name);
        if (member == NULL && field->is_optional) continue;
        const char *expected = read_field(field, member, out);
        members += member != NULL;
        if (expected == NULL) continue;
        (void)snprintf(why, CR_JSON_WHY_BYTES, "\"%s\" must be %s", field->name, expected);
        return false;
    }
    if (json_object_size(json) != members) {
        (void)snprintf(why, CR_JSON_WHY_BYTES, "a member that \"%s\" does not have", form->name);
        return false;
    }
    if (form->type != CR_OP_CHECK || has_one_condition(json, &out->op)) return true;
    (void)snprintf(why, CR_JSON_WHY_BYTES,
                   "a check needs one of \"absent\": true, \"version\" from 1, and \"value\"");
    return false;
}
