/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>

#include "wire/profile.h"
#include "json/tx.h"

enum { TEXT_BYTES = 16 * 1024 };
#define ID "\"1111111111111111111111111111111111111111111111111111111111111111\""

/* A transaction with the given operations and mode, and a signature of zeros. */
static json_t *sample(const char *ops, const char *mode)
{
    char *text = calloc(1, TEXT_BYTES + 2 * CR_MLDSA44_SIG_BYTES);
    char zeros[2 * CR_MLDSA44_SIG_BYTES + 1];
    memset(zeros, '0', sizeof zeros - 1);
    zeros[sizeof zeros - 1] = 0;
    snprintf(text, TEXT_BYTES + 2 * CR_MLDSA44_SIG_BYTES,
             "{\"chain\":\"0102030405060708\",\"account\":\"%.64s\",\"client_id\":\"%.32s\","
             "\"valid_until_commit\":77,\"mode\":\"%s\",\"operations\":[%s],"
             "\"signature\":{\"algorithm\":\"ML-DSA-44\",\"hex\":\"%s\"}}",
             zeros, zeros, mode, ops, zeros);
    json_t *json = json_loads(text, JSON_ALLOW_NUL, NULL);
    assert_non_null(json);
    free(text);
    return json;
}

static enum cr_err encode(const char *ops, const char *mode, uint8_t *bytes, size_t *count,
                          char why[CR_JSON_WHY_BYTES])
{
    json_t *json = sample(ops, mode);
    *count = cr_tx_json_read(json, bytes, why);
    json_decref(json);
    return *count > 0 ? CR_OK : CR_ERR_MALFORMED;
}

/* Goal: JSON says the same as the binary form. Method: encode, decode, compare every field. */
static void fields_arrive(void **state)
{
    (void)state;
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    size_t count, position = 0;
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx tx;
    struct cr_op op;
    assert_int_equal(encode("{\"op\":\"put\",\"key\":\"a/b\",\"value\":{\"hex\":\"00ff\"}},"
                            "{\"op\":\"delete\",\"key\":{\"hex\":\"61\"}},"
                            "{\"op\":\"transfer\",\"to\":"
                            "\"1111111111111111111111111111111111111111111111111111111111111111\","
                            "\"amount\":5}",
                            "independent", bytes, &count, why),
                     CR_OK);
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    assert_int_equal(tx.valid_until_commit, 77);
    assert_int_equal(tx.flags, CR_TX_INDEPENDENT);
    assert_int_equal(tx.chain[7], 8);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    assert_int_equal(op.type, CR_OP_PUT);
    assert_memory_equal(op.key, "a/b", 3);
    assert_memory_equal(op.value, "\x00\xff", 2);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    assert_int_equal(op.type, CR_OP_DELETE);
    assert_memory_equal(op.key, "a", 1);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    assert_int_equal(op.amount, 5);
    assert_int_equal(op.to.bytes[31], 0x11);
    assert_false(cr_tx_op_next(&tx, &position, &op));
    free(bytes);
}

/* Goal: a zero byte does not truncate a key. */
static void zero_bytes_belong_to_a_key(void **state)
{
    (void)state;
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    size_t count, position = 0;
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx tx;
    struct cr_op op;
    assert_int_equal(encode("{\"op\":\"put\",\"key\":\"a\\u0000b\",\"value\":\"\\u0000\"}",
                            "atomic", bytes, &count, why),
                     CR_OK);
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    assert_true(cr_tx_op_next(&tx, &position, &op));
    assert_int_equal(op.key_bytes, 3);
    assert_memory_equal(op.key, "a\0b", 3);
    assert_int_equal(op.value_bytes, 1);
    free(bytes);
}

/* Goal: what is wrong is named. Method: one mistake each; the message must contain its field. */
static void mistakes_are_named(void **state)
{
    (void)state;
    static const struct {
        const char *ops, *mode, *named;
    } cases[] = {
        {"{\"op\":\"put\",\"value\":\"x\"}", "atomic", "operation 0: \"key\""},
        {"{\"op\":\"put\",\"key\":\"\",\"value\":\"x\"}", "atomic", "\"key\" must be"},
        {"{\"op\":\"put\",\"key\":\"k\"}", "atomic", "\"value\""},
        {"{\"op\":\"put\",\"key\":{\"hex\":\"0g\"},\"value\":\"x\"}", "atomic",
         "two hexadecimal digits"},
        {"{\"op\":\"jump\"}", "atomic", "no operation \"jump\""},
        {"{}", "atomic", "\"op\" is missing"},
        {"{\"op\":\"put\\u0000\",\"key\":\"k\",\"value\":\"v\"}", "atomic",
         "\"op\" must be a word"},
        {"{\"op\":\"transfer\",\"to\":\"00\",\"amount\":1}", "atomic", "\"to\""},
        {"{\"op\":\"transfer\",\"to\":" ID ",\"amount\":-1}", "atomic", "\"amount\""},
        {"{\"op\":\"transfer\",\"to\":" ID ",\"amount\":\"1\"}", "atomic", "it is text"},
        {"{\"op\":\"leave\",\"account\":" ID ",\"memo\":1}", "atomic", "no member \"memo\""},
        {"{\"op\":\"settings\",\"settings\":{\"fee\":1}}", "atomic", "no setting \"fee\""},
        {"{\"op\":\"register\",\"algorithm\":\"RSA\"}", "atomic", "\"algorithm\""},
        {"{\"op\":\"delete\",\"key\":\"k\"}", "sometimes", "\"mode\""},
        {"", "atomic", "\"operations\""},
        {"{\"op\":\"check\",\"key\":\"k\"}", "atomic", "a check needs one of"},
        {"{\"op\":\"check\",\"key\":\"k\",\"absent\":true}", "independent", "the mode \"atomic\""},
    };
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        size_t count;
        char why[CR_JSON_WHY_BYTES] = "";
        assert_int_equal(encode(cases[i].ops, cases[i].mode, bytes, &count, why), CR_ERR_MALFORMED);
        if (!strstr(why, cases[i].named)) fail_msg("%s does not name %s", why, cases[i].named);
    }
    free(bytes);
}

/* NULL leaves a member out. */
static json_t *profile_op(const char *address, const char *algorithm)
{
    static const uint8_t keys[2][CR_MLDSA65_KEY_BYTES] = {{1}, {2}};
    return json_pack("{s:s, s:o, s:{s:s, s:s*, s:s*, s:s*, s:o, s:o}}", "op", "profile",
                     "validator", cr_json_hex(keys[0], CR_HASH_BYTES), "profile", "name", "n",
                     "address", address, "consensus_algorithm", algorithm, "transport_algorithm",
                     algorithm, "consensus_key", cr_json_hex(keys[0], sizeof keys[0]),
                     "transport_key", cr_json_hex(keys[1], sizeof keys[1]));
}

/* Goal: a member who reads a proposal sees the operations as they were written. Method: each form
 * that leaves something out, from JSON to the wire and back. */
static void operations_are_shown_as_they_were_written(void **state)
{
    (void)state;
    json_t *json = sample("{\"op\":\"check\",\"key\":\"k\",\"absent\":true},"
                          "{\"op\":\"check\",\"key\":\"k\",\"version\":67},"
                          "{\"op\":\"check\",\"key\":\"k\",\"value\":\"open\"},"
                          "{\"op\":\"check\",\"key\":\"k\",\"value\":\"\"},"
                          "{\"op\":\"check\",\"key\":\"k\",\"value\":{\"hex\":\"ff\"}},"
                          "{\"op\":\"quota\",\"account\":" ID "},"
                          "{\"op\":\"quota\",\"account\":" ID ",\"bytes\":0},"
                          "{\"op\":\"leave\",\"account\":" ID "},"
                          "{\"op\":\"release\",\"prefix\":\"a/\"},"
                          "{\"op\":\"ready\",\"validator\":" ID "}",
                          "atomic");
    json_t *written = json_object_get(json, "operations");
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    size_t count;
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx tx;
    json_array_append_new(written, profile_op("h:1", NULL));
    json_array_append_new(written, profile_op("h:1", "ML-DSA-65"));
    json_array_append_new(written, profile_op(NULL, "ML-DSA-65"));
    count = cr_tx_json_read(json, bytes, why);
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    json_t *shown = cr_json_operations(&tx);
    assert_int_equal(json_array_size(shown), json_array_size(written));
    for (size_t i = 0; i < json_array_size(written); i++)
        if (!json_equal(json_array_get(shown, i), json_array_get(written, i)))
            fail_msg("operation %zu is shown differently", i);
    json_decref(shown);
    json_decref(json);
    free(bytes);
}

/* Goal: what clients of version 0.1 may send is still taken. */
static void signed_operations_may_have_other_members_and_pay_0(void **state)
{
    (void)state;
    static uint8_t bytes[CR_TX_BYTES_MAX];
    size_t count;
    char why[CR_JSON_WHY_BYTES];
    assert_int_equal(encode("{\"op\":\"transfer\",\"to\":" ID ",\"amount\":0,\"memo\":\"rent\"},"
                            "{\"op\":\"delete\",\"key\":\"k\",\"value\":1}",
                            "atomic", bytes, &count, why),
                     CR_OK);
}

/* Signs it and shows it. Returns whether the JSON encodes to the same bytes; if not, the binary
 * form must be offered. */
static bool survives_json(const struct cr_op *op, uint32_t flags, uint64_t valid_until)
{
    static uint8_t bytes[CR_TX_BYTES_MAX], again[CR_TX_BYTES_MAX];
    static const uint8_t signature[CR_MLDSA65_SIG_BYTES] = {7};
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx tx = {.chain = {1},
                       .account = {{2}},
                       .client_id = {3},
                       .flags = flags,
                       .valid_until_commit = valid_until};
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    cr_tx_add(&builder, op);
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, sizeof signature);
    assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
    json_t *json = cr_tx_json(&tx);
    const size_t lost = cr_tx_json_find_loss(json, &tx, again);
    assert_int_equal(lost > 0 ? lost : cr_tx_json_read(json, again, why), count);
    assert_memory_equal(again, bytes, count);
    json_decref(json);
    return lost == 0;
}

/* op_json_test.c does the same for each operation of protocol 2. */
static void each_operation_of_protocol_1_encodes_to_the_same_bytes(void **state)
{
    (void)state;
    static const uint8_t keys[2][CR_MLDSA65_KEY_BYTES] = {{1}, {2}};
    static const uint8_t data[CR_EVIDENCE_BYTES_MAX] = {'a', 0, 0xff};
    static uint8_t short_form[CR_PROFILE_BYTES_MAX], long_form[CR_PROFILE_BYTES_MAX];
    struct cr_profile profile = {"n", "h:1", keys[0], keys[1], false};
    const uint32_t short_bytes = cr_profile_encode(&profile, short_form);
    profile.is_long = true;
    const uint32_t long_bytes = cr_profile_encode(&profile, long_form);
    const struct cr_op ops[] = {
        {.type = CR_OP_REGISTER, .register_key = {.alg = CR_ALG_MLDSA87, .bytes = {5}}},
        {.type = CR_OP_TRANSFER, .to = {{4}}},
        {.type = CR_OP_TRANSFER, .amount = INT64_MAX},
        {.type = CR_OP_PUT, .key = data, .key_bytes = 2, .value = data},
        {.type = CR_OP_PUT,
         .key = data,
         .key_bytes = CR_STATE_KEY_BYTES_MAX,
         .value = data,
         .value_bytes = CR_STATE_VALUE_BYTES_MAX},
        {.type = CR_OP_DELETE, .key = data, .key_bytes = 3},
        {.type = CR_OP_EVIDENCE, .value = data, .value_bytes = sizeof data},
        {.type = CR_OP_VALIDATOR, .to = {{4}}, .amount = 9},
        {.type = CR_OP_VALIDATOR, .to = {{4}}, .flags = {true}},
        {.type = CR_OP_VALIDATOR, .amount = 9, .value = short_form, .value_bytes = short_bytes},
        {.type = CR_OP_VALIDATOR, .amount = 9, .value = long_form, .value_bytes = long_bytes},
    };
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
        if (!survives_json(&ops[i], i % 2 * CR_TX_INDEPENDENT, INT64_MAX))
            fail_msg("operation %zu", i);
}

static void the_binary_form_is_offered_where_json_loses_something(void **state)
{
    (void)state;
    static const uint8_t unsorted[2 * CR_MEMBER_BYTES] = {1},
                                      unknown[CR_SETTING_BYTES] = {255, 255};
    const struct cr_op ops[] = {
        {.type = CR_OP_TRANSFER, .amount = UINT64_MAX},
        {.type = CR_OP_GROUP, .value = unsorted, .value_bytes = sizeof unsorted},
        {.type = CR_OP_SETTINGS, .value = unknown, .value_bytes = sizeof unknown},
    };
    for (size_t i = 0; i < CR_COUNT_OF(ops); i++)
        assert_false(survives_json(&ops[i], 0, 1));
    assert_false(survives_json(&(struct cr_op){.type = CR_OP_TRANSFER}, 0, UINT64_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_arrive),
        cmocka_unit_test(zero_bytes_belong_to_a_key),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(operations_are_shown_as_they_were_written),
        cmocka_unit_test(signed_operations_may_have_other_members_and_pay_0),
        cmocka_unit_test(each_operation_of_protocol_1_encodes_to_the_same_bytes),
        cmocka_unit_test(the_binary_form_is_offered_where_json_loses_something),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
