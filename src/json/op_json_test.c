/* SPDX-License-Identifier: Apache-2.0 */
/* op_json_test.c: each operation of protocol 2, from JSON to the wire and back. */
#include "base/testing/unit.h"

#include "wire/profile.h"
#include "json/tx.h"

enum { FORMS = 26 };

static struct cr_json_op parsed;
static char why[CR_JSON_WHY_BYTES];

static bool read_op(const json_t *json)
{
    return cr_op_json_read(json, NULL, 0, &parsed, why);
}

static json_t *hex_of(char digit, size_t bytes)
{
    static char text[2 * (CR_TX_BYTES_MAX + 1)];
    memset(text, digit, 2 * bytes);
    return json_stringn(text, 2 * bytes);
}

/* The largest value of its kind, with `extra` 0; one beyond the limit with 1. */
static json_t *largest(enum cr_field_kind kind, size_t extra)
{
    json_t *members = NULL;
    switch (kind) {
    case CR_FIELD_TO: return hex_of('1', CR_HASH_BYTES + extra);
    case CR_FIELD_OTHER: return hex_of('2', CR_HASH_BYTES + extra);
    case CR_FIELD_OWNER: return hex_of('c', CR_HASH_BYTES + extra);
    case CR_FIELD_FUEL: return json_integer(CR_FUEL_MAX + (json_int_t)extra);
    case CR_FIELD_LABEL: return json_string(extra ? "a b" : "a-Z_0.9");
    case CR_FIELD_MODULE: return hex_of('d', extra ? CR_TX_BYTES_MAX + 1 : CR_PROPOSAL_BYTES_MAX);
    case CR_FIELD_AMOUNT:
    case CR_FIELD_NUMBER_0:
    case CR_FIELD_NUMBER_1: return json_integer(extra ? -1 : INT64_MAX - (kind - CR_FIELD_AMOUNT));
    case CR_FIELD_FLAG_0:
    case CR_FIELD_FLAG_1: return extra ? json_integer(1) : json_true();
    case CR_FIELD_NAME:
        return json_pack("{so}", "hex", hex_of('3', CR_STATE_KEY_BYTES_MAX + extra));
    case CR_FIELD_SALT: return hex_of('4', CR_GROUP_SALT_BYTES + extra);
    case CR_FIELD_PUBLIC_KEY:
        return json_pack("{ssso}", "algorithm", "ML-DSA-87", "hex",
                         hex_of('5', CR_MLDSA87_KEY_BYTES + extra));
    case CR_FIELD_PROFILE:
        return json_pack("{sssssoso}", "name", "a", "address", "host:1", "consensus_key",
                         hex_of('6', CR_MLDSA65_KEY_BYTES), "transport_key",
                         hex_of('7', CR_MLDSA65_KEY_BYTES + extra));
    case CR_FIELD_MEMBERS:
        members = json_array();
        for (size_t i = 0; i < CR_GROUP_MEMBERS_MAX + extra; i++)
            json_array_append_new(members,
                                  json_pack("{so}", "account", hex_of('8', CR_HASH_BYTES)));
        return members;
    case CR_FIELD_SETTINGS: return json_pack("{sisi}", "admission", 1, extra ? "x" : "economy", 1);
    case CR_FIELD_PROPOSAL: return hex_of('9', CR_PROPOSAL_BYTES_MAX + extra);
    case CR_FIELD_VALUE:
        return json_pack("{so}", "hex", hex_of('b', CR_STATE_VALUE_BYTES_MAX + extra));
    case CR_FIELD_PROOF: return hex_of('a', CR_SIG_BYTES_MAX + extra);
    }
    CR_UNREACHABLE();
}

static json_t *json_of(const struct cr_op_form *form)
{
    json_t *json = json_pack("{ss}", "op", form->name);
    for (const struct cr_field *field = form->fields; field->name != NULL; field++)
        json_object_set_new(json, field->name, largest(field->kind, 0));
    return json;
}

/* CHECK cannot have all its fields at once, and has tests of its own. */
static void for_each_form(void (*check)(const struct cr_op_form *form, json_t *json))
{
    uint32_t count = 0;
    for (int type = CR_OP_CHECK + 1; type <= UINT8_MAX; type++) {
        const struct cr_op_form *form = cr_op_form_find((enum cr_op_type)type);
        if (form == NULL || cr_op_is_only_action(form->type)) continue;
        json_t *json = json_of(form);
        check(form, json);
        json_decref(json);
        count++;
    }
    assert_int_equal(count, FORMS);
}

static void expect_same_fields(const struct cr_op_form *form, const struct cr_op *op)
{
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        const struct cr_field_value got = cr_op_field(op, field->kind);
        const struct cr_field_value sent = cr_op_field(&parsed.op, field->kind);
        assert_true(sent.number > 0 || sent.count > 0);
        assert_int_equal(got.number, sent.number);
        assert_int_equal(got.count, sent.count);
        if (got.count > 0) assert_memory_equal(got.bytes, sent.bytes, got.count);
    }
}

static void check_wire(const struct cr_op_form *form, json_t *json)
{
    static uint8_t bytes[2 * CR_PROPOSAL_BYTES_MAX], again[CR_TX_BYTES_MAX];
    struct cr_tx_builder builder;
    struct cr_hash id;
    struct cr_tx tx;
    struct cr_op op;
    size_t position = 0;
    assert_true(read_op(json));
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.valid_until_commit = 1});
    cr_tx_add(&builder, &parsed.op);
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(bytes, builder.bytes_count, &tx), CR_OK);
    assert_true(tx.needs_protocol_2);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    assert_int_equal(op.type, form->type);
    expect_same_fields(form, &op);
    json_t *shown = cr_tx_json(&tx);
    assert_int_equal(cr_tx_json_find_loss(shown, &tx, again), 0);
    json_decref(shown);

    const size_t count = cr_op_form_bytes(form, &parsed.op);
    for (size_t cut = 0; cut < count; cut++) {
        struct cr_reader reader = cr_reader_of(bytes + builder.bytes_count - count, cut);
        assert_int_equal(cr_op_form_read(form, &reader, &op), CR_ERR_TRUNCATED);
    }
}

static void operations_survive_the_wire_and_no_part_of_one_decodes(void **unused)
{
    (void)unused;
    for_each_form(check_wire);
}

static void check_members(const struct cr_op_form *form, json_t *json)
{
    for (const struct cr_field *field = form->fields; field->name != NULL; field++) {
        json_t *wrong[] = {largest(field->kind, 1), json_null(), json_string(""), json_array()};
        for (size_t i = 0; i < CR_COUNT_OF(wrong); i++) {
            json_object_set_new(json, field->name, wrong[i]);
            if (field->kind == CR_FIELD_VALUE && i == 2) continue; /* a value may be empty */
            if (read_op(json)) fail_msg("%s takes wrong %s %zu", form->name, field->name, i);
            assert_non_null(strstr(why, field->name));
        }
        json_object_del(json, field->name);
        assert_int_equal(read_op(json), field->is_optional || field->may_stay);
        json_object_set_new(json, field->name, largest(field->kind, 0));
    }
    json_object_set_new(json, "colour", json_true());
    assert_false(read_op(json));
}

static void wrong_missing_and_unknown_members_are_refused(void **unused)
{
    (void)unused;
    for_each_form(check_members);
}

/* `text` has ' for ". */
static bool read_text(const char *text)
{
    char copy[256];
    assert_true(strlen(text) < sizeof copy);
    for (size_t i = 0; i <= strlen(text); i++)
        copy[i] = text[i] == '\'' ? '"' : text[i];
    json_t *json = json_loads(copy, 0, NULL);
    const bool is_read = read_op(json);
    json_decref(json);
    return is_read;
}

static void a_check_has_exactly_one_condition(void **unused)
{
    (void)unused;
    static const struct {
        const char *text;
        bool absent;
        uint64_t version;
        uint32_t value_bytes;
    } right[] = {{"{'op':'check','key':'k','absent':true}", true, 0, 0},
                 {"{'op':'check','key':'k','version':67}", false, 67, 0},
                 {"{'op':'check','key':'k','value':'open'}", false, 0, 4},
                 {"{'op':'check','key':'k','value':{'hex':'00ff'}}", false, 0, 2},
                 {"{'op':'check','key':'k','value':''}", false, 0, 0},
                 {"{'op':'check','key':'k','value':{'hex':''}}", false, 0, 0}};
    static const char *const wrong[] = {"{'op':'check','key':'k'}",
                                        "{'op':'check','key':'k','absent':false}",
                                        "{'op':'check','key':'k','version':0}",
                                        "{'op':'check','key':'k','absent':true,'version':1}",
                                        "{'op':'check','key':'k','absent':true,'value':''}",
                                        "{'op':'check','key':'k','absent':false,'value':'v'}",
                                        "{'op':'check','key':'k','version':1,'value':'v'}"};
    for (size_t i = 0; i < CR_COUNT_OF(right); i++) {
        assert_true(read_text(right[i].text));
        assert_int_equal(parsed.op.flags[0], right[i].absent);
        assert_int_equal(parsed.op.amount, right[i].version);
        assert_int_equal(parsed.op.value_bytes, right[i].value_bytes);
    }
    for (size_t i = 0; i < CR_COUNT_OF(wrong); i++) {
        assert_false(read_text(wrong[i]));
        assert_non_null(strstr(why, "a check needs one of"));
    }
}

static void a_check_names_its_wrong_member(void **unused)
{
    (void)unused;
    const struct cr_op_form *form = cr_op_form_find(CR_OP_CHECK);
    for (const struct cr_field *field = form->fields + 1; field->name != NULL; field++) {
        json_t *json = json_pack("{sssoso}", "op", "check", "key", largest(CR_FIELD_NAME, 0),
                                 field->name, largest(field->kind, 0));
        assert_true(read_op(json));
        assert_true(cr_op_form_bytes(form, &parsed.op) > 0);
        json_object_set_new(json, field->name, largest(field->kind, 1));
        assert_false(read_op(json));
        assert_non_null(strstr(why, field->name));
        assert_non_null(strstr(why, "must be"));
        json_decref(json);
    }
}

static void a_quota_keeps_the_numbers_that_it_does_not_name(void **unused)
{
    (void)unused;
    json_t *json =
        json_pack("{sssosi}", "op", "quota", "account", largest(CR_FIELD_TO, 0), "bytes", 0);
    assert_true(read_op(json));
    assert_int_equal(parsed.op.amount, CR_NUMBER_STAYS);
    assert_int_equal(parsed.op.numbers[0], 0);
    assert_int_equal(parsed.op.numbers[1], CR_NUMBER_STAYS);
    json_object_set_new(json, "acounts", json_integer(1)); /* a typing error must not pass */
    assert_false(read_op(json));
    json_decref(json);
}

/* Reads an operation whose profile has this member set, or deleted if `value` is NULL. */
static bool read_profile_with(enum cr_op_type type, const char *member, json_t *value,
                              struct cr_profile *out)
{
    const struct cr_op_form *form = cr_op_form_find(type);
    json_t *json = json_of(form), *profile = json_object_get(json, "profile");
    assert_int_equal(
        value ? json_object_set_new(profile, member, value) : json_object_del(profile, member), 0);
    const bool is_read = read_op(json);
    json_decref(json);
    if (is_read)
        assert_int_equal(cr_profile_decode(parsed.op.value, parsed.op.value_bytes, out), CR_OK);
    return is_read;
}

static void a_profile_is_long_without_an_address_or_with_an_algorithm(void **unused)
{
    (void)unused;
    static const char *const members[] = {"consensus_algorithm", "transport_algorithm"};
    struct cr_profile profile = {0};
    assert_true(read_profile_with(CR_OP_PROFILE, "stake", json_integer(1), &profile));
    assert_false(profile.is_long);
    assert_true(read_profile_with(CR_OP_PROFILE, "address", NULL, &profile));
    assert_true(profile.is_long);
    assert_string_equal(profile.address, "");
    assert_false(read_profile_with(CR_OP_PROFILE, "address", json_string(""), &profile));
    assert_false(read_profile_with(CR_OP_JOIN, "address", NULL, &profile));
    for (size_t i = 0; i < CR_COUNT_OF(members); i++) {
        assert_true(read_profile_with(CR_OP_JOIN, members[i], json_string("ML-DSA-65"), &profile));
        assert_true(profile.is_long);
        assert_string_equal(profile.address, "host:1");
        assert_false(read_profile_with(CR_OP_JOIN, members[i], json_string("ML-DSA-87"), &profile));
        assert_non_null(strstr(why, "ML-DSA-65"));
        assert_false(read_profile_with(CR_OP_JOIN, members[i], json_integer(2), &profile));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operations_survive_the_wire_and_no_part_of_one_decodes),
        cmocka_unit_test(wrong_missing_and_unknown_members_are_refused),
        cmocka_unit_test(a_check_has_exactly_one_condition),
        cmocka_unit_test(a_check_names_its_wrong_member),
        cmocka_unit_test(a_quota_keeps_the_numbers_that_it_does_not_name),
        cmocka_unit_test(a_profile_is_long_without_an_address_or_with_an_algorithm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
