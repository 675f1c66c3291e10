/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of a trace, what its decoder refuses, and the place of actions among operations. */
#include "base/testing/unit.h"

#include "wire/applied.h"

static const struct cr_op call = {
    .type = CR_OP_CALL, .key = (const uint8_t *)"f", .key_bytes = 1, .fuel = CR_FUEL_MAX / 2};
static const struct cr_op put = {.type = CR_OP_PUT, .key = (const uint8_t *)"k", .key_bytes = 1};
static const struct cr_op event = {
    .type = CR_OP_EVENT, .key = (const uint8_t *)"e", .key_bytes = 1};
static const struct cr_hash contract = {{7}};

static enum cr_err build(const struct cr_op *ops, size_t count, struct cr_tx *out)
{
    static uint8_t bytes[1024];
    struct cr_tx_builder builder;
    struct cr_hash id;
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.flags = CR_TX_INDEPENDENT});
    for (size_t i = 0; i < count; i++)
        cr_tx_add(&builder, &ops[i]);
    const enum cr_err err = cr_tx_end(&builder, &id);
    return err == CR_OK ? cr_tx_decode_unsigned(bytes, builder.bytes_count, out) : err;
}

/* Operation 0 has failed with the message "no". Operation 1 has put and emitted. */
static struct cr_trace sample(uint8_t bytes[256], const struct cr_op *second_action)
{
    uint8_t actions[128];
    struct cr_writer list = cr_writer_of(actions, sizeof actions), out = cr_writer_of(bytes, 256);
    cr_action_write(&list, &contract, &put);
    cr_action_write(&list, &contract, second_action);
    cr_step_write(&out, &(struct cr_step){
                            .fuel_used = 5, .output = (const uint8_t *)"no", .output_bytes = 2});
    cr_step_write(&out, &(struct cr_step){.operation = 1,
                                          .fuel_used = 6,
                                          .actions_count = 2,
                                          .actions = cr_reader_of(actions, list.position)});
    return (struct cr_trace){bytes, (uint32_t)out.position};
}

static void a_trace_has_the_bytes_of_the_specification(void **unused)
{
    (void)unused;
    uint8_t bytes[256];
    char hex[513];
    const struct cr_trace trace = sample(bytes, &event);
    cr_hex_encode(trace.bytes, trace.count, hex);
    assert_string_equal(hex, "00000500000002006e6f0000"
                             "01000600000000000200"
                             "0700000000000000000000000000000000000000000000000000000000000000"
                             "0301006b00000000"
                             "0700000000000000000000000000000000000000000000000000000000000000"
                             "800100650000");
    assert_int_equal(cr_trace_fuel(trace), 11);

    uint8_t whole[300] = {85, 0, CR_TRACE_MARK};
    memcpy(whole + 3, trace.bytes, trace.count);
    const struct cr_hash digest = cr_results_digest(whole, 2, trace);
    const struct cr_hash expected = cr_hash_of(whole, 3 + trace.count);
    assert_true(cr_hash_equal(&digest, &expected));
}

static void only_whole_traces_of_their_transaction_are_valid(void **unused)
{
    (void)unused;
    uint8_t bytes[256];
    struct cr_tx tx;
    const struct cr_trace trace = sample(bytes, &event);
    assert_int_equal(build((struct cr_op[]){call, call, put}, 3, &tx), CR_OK);
    for (uint32_t count = 0; count <= trace.count + 1; count++)
        assert_int_equal(cr_trace_is_valid((struct cr_trace){bytes, count}, &tx),
                         count == trace.count);
    assert_int_equal(build((struct cr_op[]){call, put, call}, 3, &tx), CR_OK);
    assert_false(cr_trace_is_valid(trace, &tx));
    assert_int_equal(build(&put, 1, &tx), CR_OK);
    assert_false(cr_trace_is_valid(trace, &tx));
    assert_true(cr_trace_is_valid(trace, NULL));
    bytes[0] = 1; /* two steps of one operation */
    assert_false(cr_trace_is_valid(trace, NULL));
    assert_false(cr_trace_is_valid(sample(bytes, &(struct cr_op){.type = CR_OP_READY}), NULL));
}

static void a_transaction_has_no_actions_and_limited_fuel(void **unused)
{
    (void)unused;
    struct cr_tx tx;
    assert_int_equal(build(&event, 1, &tx), CR_ERR_MALFORMED);
    assert_int_equal(build((struct cr_op[]){call, call, call}, 3, &tx), CR_ERR_MALFORMED);
    assert_int_equal(build((struct cr_op[]){call, call}, 2, &tx), CR_OK);

    uint8_t bytes[1024];
    const size_t count = tx.bytes_count;
    memcpy(bytes, cr_tx_bytes(&tx), count);
    bytes[count - 2 - 8]++; /* the fuel of the last one */
    assert_int_equal(cr_tx_decode_unsigned(bytes, count, &tx), CR_ERR_MALFORMED);

    assert_int_equal(build(&put, 1, &tx), CR_OK);
    const size_t head_bytes = (size_t)(tx.ops - cr_tx_bytes(&tx));
    struct cr_writer out = {memcpy(bytes, cr_tx_bytes(&tx), head_bytes), sizeof bytes, head_bytes};
    cr_op_write(&out, &event);
    assert_int_equal(cr_tx_decode_unsigned(bytes, out.position, &tx), CR_ERR_MALFORMED);
}

static void actions_follow_their_operation(void **unused)
{
    (void)unused;
    static const uint8_t results[] = {85, 0, 0};
    static const uint32_t numbers[] = {1, CR_FIRST_ACTION, CR_FIRST_ACTION + 1, 2};
    uint8_t bytes[256];
    struct cr_applied applied;
    struct cr_tx tx;
    assert_int_equal(build((struct cr_op[]){call, call, put}, 3, &tx), CR_OK);
    cr_applied_begin(&applied, &tx, results, sample(bytes, &event));
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++) {
        assert_true(cr_applied_next(&applied));
        assert_int_equal(applied.number, numbers[i]);
        assert_int_equal(cr_hash_equal(&applied.account, &contract), numbers[i] >= CR_FIRST_ACTION);
        assert_int_equal(applied.step != NULL, i == 0);
    }
    assert_false(cr_applied_next(&applied));

    tx = (struct cr_tx){0}; /* a receipt had no room for it */
    cr_applied_begin(&applied, &tx, results, sample(bytes, &event));
    assert_true(cr_applied_seek(&applied, CR_FIRST_ACTION + 1));
    assert_int_equal(applied.op.type, CR_OP_EVENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_trace_has_the_bytes_of_the_specification),
        cmocka_unit_test(only_whole_traces_of_their_transaction_are_valid),
        cmocka_unit_test(a_transaction_has_no_actions_and_limited_fuel),
        cmocka_unit_test(actions_follow_their_operation)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
