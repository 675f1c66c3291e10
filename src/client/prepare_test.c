/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: a mock node with a fixed answer to dry runs.
 * Must hold: each policy gives each answer its verdict, and asks only what it needs. */
#include "client/testing/mock_nodes.h"

#include "client/prepare.h"
#include "client/seal/collection.h"
#include "client/seal/guard.h"

#define CALL(fuel)   "{\"op\":\"call\",\"contract\":" SOME_HASH ",\"function\":\"f\"" fuel "}"
#define WITHOUT_FUEL CALL("")
#define WITH_FUEL    CALL(",\"fuel\":500000")
#define PUT(key)     "{\"op\":\"put\",\"key\":\"" key "\",\"value\":\"plain\"}"
#define QUOTE(fee)   ",\"quote\":{\"fee\":" #fee ",\"fuel\":[333000]}"
#define RUN(result, quote)                                        \
    "{\"result\":\"" result "\",\"operations\":[\"" result "\"]," \
    "\"trace\":[{\"operation\":0,\"fuel_used\":300000}]" quote "}"

enum { LIMIT = 9, NAMED_FUEL = 500000, QUOTED_FUEL = 333000, TWICE_THE_USE = 600000 };

enum answer {
    AT_LIMIT,
    TOO_DEAR,
    UNQUOTED,
    FAILS_CHEAP,
    FAILS_DEAR,
    FAILS,
    EMPTY,
    REFUSED,
    ANSWERS
};

static const char *const answers[ANSWERS] = {
    [AT_LIMIT] = RUN("ok", QUOTE(9)),
    [TOO_DEAR] = RUN("ok", QUOTE(10)),
    [UNQUOTED] = RUN("ok", ""),
    [FAILS_CHEAP] = RUN("trapped", QUOTE(9)),
    [FAILS_DEAR] = RUN("trapped", QUOTE(10)),
    [FAILS] = RUN("trapped", ""),
    [EMPTY] = RUN("", ""),
    [REFUSED] = "{\"type\":\"urn:creto:problem:malformed\"}",
};

#define READY CR_PREPARE_READY
#define DEAR  CR_PREPARE_FEE_TOO_HIGH
#define OLD   CR_PREPARE_NO_QUOTE
#define FAIL  CR_PREPARE_WOULD_FAIL
#define BLANK CR_PREPARE_NO_RESULT
#define NONE  CR_PREPARE_UNANSWERED

static const struct row {
    const char *operation;
    struct cr_prepare_policy policy;
    const char *path; /* of the dry run; NULL: there is none */
    enum cr_prepare_verdict verdicts[ANSWERS];
} rows[] = {
    {WITH_FUEL,
     {.fee_max = CR_NO_FEE_LIMIT},
     NULL,
     {READY, READY, READY, READY, READY, READY, READY, READY}},
    {WITH_FUEL,
     {.fee_max = LIMIT, .defers_fee_limit = true},
     NULL,
     {READY, READY, READY, READY, READY, READY, READY, READY}},
    {WITH_FUEL,
     {.fee_max = CR_NO_FEE_LIMIT, .always_runs_dry = true, .skips_notice = true},
     "/v1/trials?quote=1&notice=skip",
     {READY, READY, READY, FAIL, FAIL, FAIL, BLANK, NONE}},
    {WITH_FUEL,
     {.fee_max = LIMIT},
     "/v1/trials?quote=1&max_fee=9",
     {READY, DEAR, OLD, FAIL, FAIL, FAIL, BLANK, NONE}},
    {WITH_FUEL,
     {.fee_max = LIMIT, .accepts_failure = true},
     "/v1/trials?quote=1&max_fee=9",
     {READY, DEAR, OLD, READY, DEAR, FAIL, BLANK, NONE}},
    {WITH_FUEL,
     {0},
     "/v1/trials?quote=1&max_fee=0",
     {DEAR, DEAR, OLD, FAIL, FAIL, FAIL, BLANK, NONE}},
    {WITHOUT_FUEL,
     {.fee_max = CR_NO_FEE_LIMIT},
     "/v1/trials?quote=1&open=0",
     {READY, READY, READY, FAIL, FAIL, FAIL, BLANK, NONE}},
    {WITHOUT_FUEL,
     {.fee_max = LIMIT},
     "/v1/trials?quote=1&open=0&max_fee=9",
     {READY, DEAR, OLD, FAIL, FAIL, FAIL, BLANK, NONE}},
    {WITHOUT_FUEL,
     {.fee_max = LIMIT, .defers_fee_limit = true},
     "/v1/trials?quote=1&open=0&max_fee=9",
     {READY, READY, READY, FAIL, FAIL, FAIL, BLANK, NONE}},
};

/* As client.h documents them. */
static const enum cr_err errors[] = {
    [READY] = CR_OK,          [DEAR] = CR_ERR_TOO_BIG,      [OLD] = CR_ERR_VERSION,
    [FAIL] = CR_ERR_MISMATCH, [BLANK] = CR_ERR_UNAVAILABLE, [NONE] = CR_ERR_MALFORMED};

/* The result has no JSON left. */
static struct cr_preparation prepare(const char *operation, struct cr_prepare_policy policy)
{
    static const struct cr_tx fields = {.chain = {1}, .valid_until_commit = 7};
    static uint8_t bytes[CR_TX_BYTES_MAX];
    json_t *json = json_loads(operation, 0, NULL);
    struct cr_preparation p = {
        .policy = policy, .file = {.operations = json}, .fields = &fields, .bytes = bytes};
    const enum cr_err err = cr_prepare_tx(client, &p);
    assert_int_equal(err, p.err);
    cr_preparation_free(&p);
    json_decref(json);
    return p;
}

static uint64_t fuel_to_sign(const struct cr_preparation *p)
{
    struct cr_tx tx;
    assert_int_equal(cr_tx_decode_unsigned(p->builder.bytes, p->builder.bytes_count, &tx), CR_OK);
    return tx.fuel;
}

static void check_cell(const struct row *row, enum answer answer)
{
    struct mock *node = &mocks[0];
    node->answer = answers[answer];
    node->status = answer == REFUSED ? 400 : 200;
    node->requests = 0;
    const struct cr_preparation p = prepare(row->operation, row->policy);
    if (p.verdict != row->verdicts[answer])
        fail_msg("row %td, answer %d: verdict %d: %s", row - rows, answer, p.verdict, p.why);
    assert_int_equal(p.err, errors[p.verdict]);
    assert_int_equal(node->requests, row->path != NULL);
    if (row->path) assert_string_equal(node->path, row->path);
    if (p.verdict == OLD) assert_non_null(strstr(p.why, "needs nodes newer than 0.4.0"));
    if (p.verdict != READY) return;
    const uint64_t chosen = answer == UNQUOTED ? TWICE_THE_USE : QUOTED_FUEL;
    assert_int_equal(fuel_to_sign(&p), strstr(row->operation, "fuel") ? NAMED_FUEL : chosen);
}

static void each_policy_gives_each_answer_its_verdict(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, NULL);
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++)
        for (enum answer answer = 0; answer < ANSWERS; answer++)
            check_cell(&rows[i], answer);
    stop();
}

static void the_guard_comes_before_the_dry_run_unless_it_is_skipped(void **state)
{
    const struct cr_seal_pin pin = {.genesis_id = {{1}}, .manager = {{2}}, .name = "deals"};
    struct cr_prepare_policy policy = {.fee_max = LIMIT};
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    const struct mock *node = add(0, answers[AT_LIMIT]);
    assert_int_equal(cr_seal_protect(client->guard, &pin, why), CR_OK);
    assert_int_equal(prepare(PUT("deals/1"), policy).verdict, CR_PREPARE_GUARDED);
    assert_int_equal(node->requests, 0);
    policy.skips_guard = true;
    assert_int_equal(prepare(PUT("deals/1"), policy).verdict, READY);
    assert_int_equal(node->requests, 1);
    stop();
}

static void a_plain_put_and_invalid_operations_need_no_request(void **state)
{
    const struct cr_prepare_policy unlimited = {.fee_max = CR_NO_FEE_LIMIT}, strict = {0};
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    const struct mock *node = add(0, answers[AT_LIMIT]);
    assert_int_equal(prepare(PUT("plain"), unlimited).verdict, READY);
    assert_int_equal(prepare("{\"op\":\"put\"}", strict).verdict, CR_PREPARE_NOT_BUILT);
    assert_int_equal(prepare("[]", strict).verdict, CR_PREPARE_NOT_BUILT);
    assert_int_equal(node->requests, 0);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_policy_gives_each_answer_its_verdict),
        cmocka_unit_test(the_guard_comes_before_the_dry_run_unless_it_is_skipped),
        cmocka_unit_test(a_plain_put_and_invalid_operations_need_no_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
