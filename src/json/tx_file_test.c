/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>

#include "json/tx_file.h"

static uint8_t bytes[CR_TX_BYTES_MAX];
static struct cr_tx_file_failure failure;

static bool find_account(const char *word, struct cr_hash *out)
{
    *out = (struct cr_hash){{42}};
    return strcmp(word, "shop.key") == 0;
}

/* Builds a transaction of the file, signed with zeroes, and decodes it. */
static enum cr_err build(const char *text, struct cr_tx *out)
{
    static const struct cr_public_key signer = {.alg = CR_ALG_MLDSA44};
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    const struct cr_tx fields = {.valid_until_commit = 7};
    struct cr_tx_file file;
    struct cr_tx_builder builder;
    struct cr_hash id;
    memset(&failure, 0, sizeof failure);
    json_t *root = cr_tx_file_parse(text, strlen(text), find_account, &failure);
    if (root == NULL) return CR_ERR_CONFIG;
    enum cr_err err = cr_tx_file_read(root, &file, &failure);
    if (err == CR_OK) {
        struct cr_tx with = fields;
        with.flags = file.independent ? CR_TX_INDEPENDENT : 0;
        cr_tx_begin(&builder, bytes, sizeof bytes, &with);
        err = cr_tx_file_add(&file, &signer, &builder, &failure);
    }
    json_decref(root);
    if (err != CR_OK) return err;
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    assert_true(count > 0);
    assert_int_equal(cr_tx_decode(bytes, count, out), CR_OK);
    assert_true(cr_hash_equal(&id, &out->id));
    return CR_OK;
}

#define ZEROS "0000000000000000000000000000000000000000000000000000000000000000"

static void a_deploy_takes_the_code_before_it_and_json_as_input(void **state)
{
    struct cr_tx tx;
    struct cr_op op;
    size_t at = 0;
    const struct cr_hash code = cr_hash_of("\0asm", 4);
    (void)state;
    assert_int_equal(
        build("[{\"op\":\"code\",\"module\":\"0061736d\"},{\"op\":\"deploy\",\"fuel\":9,"
              "\"owner\":\"" ZEROS "\",\"notice_ms\":0,\"input\":{\"a\": 1.50}}]",
              &tx),
        CR_OK);
    assert_true(cr_tx_op_next(&tx, &at, &op) && cr_tx_op_next(&tx, &at, &op));
    assert_true(cr_hash_equal(&op.other, &code));
    assert_int_equal(op.value_bytes, 10);
    assert_memory_equal(op.value, "{\"a\":1.50}", 10);
}

/* A file may leave it out, so that a dry run can fill it in. */
static void nothing_is_signed_without_its_fuel(void **state)
{
    struct cr_tx tx;
    (void)state;
    assert_int_equal(build("{\"op\":\"call\",\"contract\":\"" ZEROS "\",\"function\":\"f\"}", &tx),
                     CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "\"fuel\" is missing"));
}

static void every_operation_is_read(void **state)
{
    (void)state;
    struct cr_tx tx;
    struct cr_op op;
    size_t at = 0;
    assert_int_equal(
        build("[{\"op\":\"put\",\"key\":\"k\",\"value\":{\"hex\":\"00ff\"}},"
              "{\"op\":\"delete\",\"key\":{\"hex\":\"6b\"}},{\"op\":\"register\"},"
              "{\"op\":\"transfer\",\"amount\":12,\"to\":"
              "\" 0101010101010101010101010101010101010101010101010101010101010101\\n\"}]",
              &tx),
        CR_OK);
    assert_int_equal(tx.ops_count, 4);
    assert_int_equal(tx.flags, 0);
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.type, CR_OP_PUT);
    assert_int_equal(op.key_bytes, 1);
    assert_int_equal(op.value_bytes, 2);
    assert_int_equal(op.value[1], 0xff);
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.type, CR_OP_DELETE);
    assert_int_equal(op.key[0], 'k');
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.type, CR_OP_REGISTER);
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.type, CR_OP_TRANSFER);
    assert_int_equal(op.amount, 12);
    assert_int_equal(op.to.bytes[31], 1);
    assert_false(cr_tx_op_next(&tx, &at, &op));
}

static void mode_is_atomic_by_default(void **state)
{
    (void)state;
    struct cr_tx tx;
    assert_int_equal(build("{\"op\":\"put\",\"key\":\"k\",\"value\":\"\"}", &tx), CR_OK);
    assert_int_equal(tx.ops_count, 1);
    assert_int_equal(build("{\"operations\":[{\"op\":\"register\"}]}", &tx), CR_OK);
    assert_int_equal(tx.flags, 0);
    assert_int_equal(
        build("{\"mode\":\"independent\",\"operations\":[{\"op\":\"register\"}]}", &tx), CR_OK);
    assert_int_equal(tx.flags, CR_TX_INDEPENDENT);
}

static void mistakes_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } cases[] = {
        {" \n", "it is empty"},
        {"{\"op\":\"transfer\",\"to\":\"shop.key\",\"amount\":0}", "above 0"},
        {"{\"op\":\"transfer\",\"to\":\"shop.key\",\"amount\":\"100\"}", "it is text"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":null}", "it is null"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":{\"hex\":12}}", "two hexadecimal digits"},
        {"{\"op\":\"evidence\",\"hex\":\"0\"}", "in hexadecimal"},
        {"{\"op\":\"register\"}\n\n{\"op\":\"delete\"}\n", "line 3: \"key\" is missing"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":[1,\n2]}\n{\"op\":1}", "line 3: \"op\" must be"},
        {"{\"op\":\"register\"}\n{\"op\":\"register\",}", "line 2: string or '}' expected"},
        {"{\"op\":\"register\"}\n{\"op\":\"register\"\n{}", "line 2: a '}' or a comma is missing"},
        {"{\"op\":\"register\"},\n{\"op\":\"register\"}", "remove the comma"},
        {"[]", "no operations"},
        {"[1]", "operation 0: it is a whole number, not an object"},
        {"{\"op\":\"put\"}", "\"key\" is missing"},
        {"{\"op\":\"putt\",\"key\":\"k\",\"value\":\"v\"}", "no operation \"putt\""},
        {"{\"op\":\"put\",\"key\":\"\",\"value\":\"v\"}", "1 to 256 bytes; it has 0"},
        {"{\"op\":\"put\",\"key\":\"k\"}", "\"value\" is missing"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":{\"hex\":\"0\"}}", "two hexadecimal digits"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":{\"hex\":\"zz\"}}", "two hexadecimal digits"},
        {"{\"op\":\"put\",\"key\":\"k\",\"value\":\"v\",\"ttl\":1}",
         "no member \"ttl\"; it has op, key, value"},
        {"{\"op\":\"transfer\",\"to\":\"00\",\"amount\":1}", "neither an account id"},
        {"{\"op\":\"transfer\",\"to\":\"01010101010101010101010101010101 "
         "01010101010101010101010101010101\",\"amount\":1}",
         "neither an account id"},
        {"{\"op\":\"transfer\",\"to\":\"01010101010101010101010101010101"
         "01010101010101010101010101010101\\u0000\",\"amount\":1}",
         "\"to\" must be an id"},
        {"{\"op\":\"register\",\"key\":\"k\"}", "no member \"key\""},
        {"{\"mode\":\"both\",\"operations\":[{\"op\":\"register\"}]}", "\"mode\" must be"},
        {"{\"mode\":\"atomic\",\"operations\":{}}", "not a list"},
        {"{\"modus\":1,\"operations\":[{\"op\":\"register\"}]}", "\"modus\" is not known"},
        {"{\"op\":\"check\",\"key\":\"k\"}", "a check needs one of"},
        {"{\"mode\":\"independent\","
         "\"operations\":[{\"op\":\"check\",\"key\":\"k\",\"version\":1}]}",
         "operation 0: a check needs the mode"},
    };
    struct cr_tx tx;
    for (uint32_t i = 0; i < CR_COUNT_OF(cases); i++) {
        assert_int_equal(build(cases[i].text, &tx), CR_ERR_CONFIG);
        if (strstr(failure.text, cases[i].message) == NULL) print_error("%s\n", failure.text);
        assert_non_null(strstr(failure.text, cases[i].message));
    }
    static char large[CR_STATE_VALUE_BYTES_MAX + 64] = "{\"op\":\"put\",\"key\":\"k\",\"value\":\"";
    const size_t head = strlen(large);
    memset(large + head, 'x', CR_STATE_VALUE_BYTES_MAX + 1);
    memcpy(large + head + CR_STATE_VALUE_BYTES_MAX + 1, "\"}", 3);
    assert_int_equal(build(large, &tx), CR_ERR_CONFIG);
    memcpy(large + head + CR_STATE_VALUE_BYTES_MAX, "\"}", 3);
    assert_int_equal(build(large, &tx), CR_OK);
}

static void each_line_may_have_an_operation(void **state)
{
    (void)state;
    struct cr_tx list, lines;
    assert_int_equal(build("[{\"op\":\"register\"},{\"op\":\"delete\",\"key\":\"k\"}]", &list),
                     CR_OK);
    assert_int_equal(
        build("{\"op\":\"register\"}\n\n{\"op\":\"delete\",\"key\":\"k\"}\n\n", &lines), CR_OK);
    assert_true(cr_hash_equal(&list.id, &lines.id));
}

static void a_value_that_is_json_is_stored_as_it_was_written(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"10.50", "10.50"},
        {"-0.1e3", "-0.1e3"},
        {"123456789012345678901234567890", "123456789012345678901234567890"},
        {"[ 1,\n true, {} ]", "[1,true,{}]"},
        {"{\"b\": \"a }\\\" \\\\\", \"value\": {\"hex\": \"00\"}}",
         "{\"b\":\"a }\\\" \\\\\",\"value\":{\"hex\":\"00\"}}"},
        {"{\"hex\": \"41\", \"more\": 1}", "{\"hex\":\"41\",\"more\":1}"},
        {"{ \"hex\": \"41\" }", "A"},
        {"\"\\\"value\\\": 1\"", "\"value\": 1"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        char text[256];
        struct cr_tx tx;
        struct cr_op op;
        size_t at = 0;
        (void)snprintf(text, sizeof text, "{\"key\":\"value\",\"value\" : %s,\"op\":\"put\"}",
                       cases[i][0]);
        assert_int_equal(build(text, &tx), CR_OK);
        assert_true(cr_tx_op_next(&tx, &at, &op));
        assert_int_equal(op.value_bytes, strlen(cases[i][1]));
        assert_memory_equal(op.value, cases[i][1], op.value_bytes);
    }
}

static void accounts_may_be_words(void **state)
{
    (void)state;
    struct cr_tx tx;
    struct cr_op op;
    size_t at = 0;
    assert_int_equal(
        build("{\"op\":\"transfer\",\"to\":\"shop.key\",\"amount\":1}\n"
              "{\"op\":\"group\",\"threshold\":1,\"members\":[{\"account\":\"shop.key\"}]}",
              &tx),
        CR_OK);
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.to.bytes[0], 42);
    assert_true(cr_tx_op_next(&tx, &at, &op));
    assert_int_equal(op.value[0], 42);
}

static void expect_too_many(const char *line, size_t count, const char *message)
{
    const size_t length = strlen(line);
    char *text = calloc(count + 1, length);
    struct cr_tx tx;
    for (size_t i = 0; i < count; i++)
        memcpy(text + i * length, line, length + 1);
    assert_int_equal(build(text, &tx), CR_ERR_CONFIG);
    if (strstr(failure.text, message) == NULL) fail_msg("%s", failure.text);
    free(text);
}

static void limits_are_named(void **state)
{
    (void)state;
    char line[1100];
    (void)snprintf(line, sizeof line, "{\"op\":\"put\",\"key\":\"k\",\"value\":\"%01016d\"}\n", 0);
    expect_too_many(line, 300, "line 256: here the transaction exceeds 256 KiB");
    expect_too_many("{\"op\":\"delete\",\"key\":\"k\"}\n", CR_OPS_MAX + 1, "has 1 to 1024");
    expect_too_many("{},", 200000, "more than 300000 brackets");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_operation_is_read),
        cmocka_unit_test(a_deploy_takes_the_code_before_it_and_json_as_input),
        cmocka_unit_test(nothing_is_signed_without_its_fuel),
        cmocka_unit_test(mode_is_atomic_by_default),
        cmocka_unit_test(mistakes_are_refused),
        cmocka_unit_test(each_line_may_have_an_operation),
        cmocka_unit_test(a_value_that_is_json_is_stored_as_it_was_written),
        cmocka_unit_test(accounts_may_be_words),
        cmocka_unit_test(limits_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
