/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the shared receipts prove what they say, also after mail, and nothing else. */
#include "receipt/event_data.h"
#include "receipt/expect.h"

#include "base/text.h"
#include "crypto/keys.h"
#include "tests/vectors/vectors.h"

static struct cr_receipt receipt;
static struct cr_trust trust;
static char text[80 * 1024];

static const json_t *choose(const json_t *all, const char *name)
{
    const json_t *vector = json_object_get(json_object_get(all, "good"), name);
    const json_t *file =
        json_object_get(json_object_get(all, "trusts"), vector_text(vector, "trust"));
    assert_true(cr_trust_read(file, &trust, receipt.why));
    (void)snprintf(text, sizeof text, "%s", vector_text(vector, "receipt"));
    return vector;
}

static bool verifies(size_t count)
{
    return cr_receipt_read(&receipt, text, count) && cr_receipt_check(&receipt, &trust) == CR_OK;
}

/* Tries all values where a line begins or ends, for there base64 has spare bits. Another key id in
 * the line of the log only makes that line unknown. */
static void change_each_byte(size_t until)
{
    const size_t count = strlen(text);
    const size_t log_at = receipt.signatures.position + strlen("— ");
    const size_t key_id_at = log_at + strlen(receipt.head.origin) + 1;
    for (size_t at = 0; at < until; at++) {
        if (at >= key_id_at && at < key_id_at + 6) continue;
        const char right = text[at];
        const bool is_edge = at == 0 || memchr(text + at - 1, '\n', 5);
        for (uint32_t i = 0; i < (is_edge ? 255 : 1); i++) {
            text[at] = (char)((uint8_t)right ^ (is_edge ? i + 1 : 1U << at % 4));
            assert_false(verifies(count));
        }
        text[at] = right;
        if (is_edge) assert_false(verifies(at));
    }
}

static void only_the_right_bytes_verify(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *good = json_object_get(all, "good"), *vector;
    const char *name;
    json_object_foreach(good, name, vector)
    {
        (void)choose(all, name);
        assert_true(verifies(strlen(text)));
        json_t *proven = cr_receipt_json(&receipt);
        assert_true(json_equal(proven, json_object_get(vector, "proves")));
        json_decref(proven);
        change_each_byte(strcmp(name, "put") == 0 ? strlen(text) : receipt.signatures.position);
    }
    json_decref(all);
}

/* The receipt `quorum` with the first `old`, or with each, replaced. */
static void replace(const json_t *all, const json_t *vector, bool each)
{
    const char *rest = vector_text(choose(all, "quorum"), "receipt"), *old, *new;
    struct cr_writer out = cr_writer_of((uint8_t *)text, sizeof text);
    assert_int_equal(json_unpack(json_object_get(vector, "replace"), "[ss]", &old, &new), 0);
    if (each) cr_line_write_text(&out, vector_text(vector, "before"));
    assert_non_null(strstr(rest, old));
    for (const char *next; old[0] != 0 && (next = strstr(rest, old)) != NULL;) {
        cr_write_bytes(&out, rest, (size_t)(next - rest));
        cr_line_write_text(&out, new);
        rest = next + strlen(old);
        if (!each) break;
    }
    cr_line_write_text(&out, rest);
    if (each) cr_line_write_text(&out, vector_text(vector, "after"));
    cr_write_le(&out, 0, 1);
}

static void bad_receipts_fail_at_their_step(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *bad = json_object_get(all, "bad");
    for (size_t i = 0; i < json_array_size(bad); i++) {
        json_t *vector = json_array_get(bad, i), *file = json_object_get(vector, "trust");
        const char *step = vector_text(vector, "step");
        replace(all, vector, false);
        json_object_update_missing(file, json_object_get(json_object_get(all, "trusts"), "four"));
        assert_true(cr_trust_read(file, &trust, receipt.why));
        assert_false(verifies(strlen(text)));
        assert_memory_equal(receipt.why, step, strlen(step));
        assert_non_null(strstr(receipt.why, vector_text(vector, "says")));
    }
    json_decref(all);
}

static void write_hex(struct cr_writer *out, const char *hex)
{
    uint8_t bytes[256];
    const size_t count = strlen(hex) / 2;
    assert_true(count <= sizeof bytes);
    assert_int_equal(cr_hex_decode(hex, 2 * count, bytes, count), CR_OK);
    cr_write_bytes(out, bytes, count);
}

/* The receipt `call` with other results, and with their hash at the end of its leaf. */
static void replace_results(const json_t *all, const json_t *vector)
{
    static struct cr_receipt_claim claim;
    enum { RESULTS_AT = CR_TLOG_LEAF_BYTES + 2 };
    const char *head = strstr(vector_text(choose(all, "call"), "receipt"), "\n\n") + 2;
    assert_true(verifies(strlen(text)));
    claim = receipt.claim;
    struct cr_writer extra = {claim.extra, sizeof claim.extra, RESULTS_AT};
    write_hex(&extra, vector_text(vector, "results"));
    for (json_int_t i = 0; i < json_integer_value(json_object_get(vector, "times")); i++)
        write_hex(&extra, vector_text(vector, "then"));
    const size_t count = extra.position - RESULTS_AT;
    cr_write_bytes(&extra, cr_tx_bytes(&receipt.tx), cr_tx_signed_bytes(&receipt.tx));
    claim.extra_count = extra.position;

    const struct cr_hash hash = cr_hash_of(claim.extra + RESULTS_AT, count);
    extra.position = CR_TLOG_LEAF_BYTES - CR_HASH_BYTES;
    cr_write_hash(&extra, &hash);
    cr_write_le(&extra, count, 2);
    struct cr_writer out = cr_writer_of((uint8_t *)text, sizeof text);
    cr_receipt_claim_write(&out, &claim);
    cr_write_bytes(&out, head, strlen(head) + 1);
}

static void malformed_traces_fail_though_they_fit_their_leaf(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *traces = json_object_get(all, "traces");
    assert_true(json_array_size(traces) > 0);
    for (size_t i = 0; i < json_array_size(traces); i++) {
        const json_t *vector = json_array_get(traces, i);
        const char *step = vector_text(vector, "step");
        replace_results(all, vector);
        assert_false(verifies(strlen(text)));
        if (strncmp(receipt.why, step, strlen(step)) != 0)
            fail_msg("%s: %s", vector_text(vector, "name"), receipt.why);
    }
    json_decref(all);
}

static void expect_quorum_proven(const json_t *all, const void *bytes, size_t count)
{
    static char plain[CR_TEXT_PLAIN_BYTES(2 * sizeof text) + 1];
    count = cr_lines_tidy(plain, cr_text_plain(bytes, count, plain));
    assert_true(cr_receipt_read(&receipt, plain, count));
    assert_int_equal(cr_receipt_check(&receipt, &trust), CR_OK);
    json_t *proven = cr_receipt_json(&receipt);
    assert_true(json_equal(proven, json_object_get(choose(all, "quorum"), "proves")));
    json_decref(proven);
}

static void harmless_changes_change_nothing(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *harmless = json_object_get(all, "harmless");
    assert_true(json_array_size(harmless) > 0);
    for (size_t i = 0; i < json_array_size(harmless); i++) {
        replace(all, json_array_get(harmless, i), true);
        expect_quorum_proven(all, text, strlen(text));
    }
    expect_quorum_proven(all, text, strlen(text) - 1); /* without its last line feed */
    json_decref(all);
}

static void a_damaged_trust_file_names_its_member(void **state)
{
    static const char *const members[] = {"chain", "genesis_id", "committees", "keys"};
    (void)state;
    json_t *all = vectors_load("receipts");
    for (size_t i = 0; i < CR_COUNT_OF(members); i++) {
        json_t *file = json_deep_copy(json_object_get(json_object_get(all, "trusts"), "four"));
        json_object_del(file, members[i]);
        assert_false(cr_trust_read(file, &trust, receipt.why));
        assert_non_null(strstr(receipt.why, members[i]));
        json_decref(file);
    }
    json_decref(all);
}

static void keys_prove_nothing_after_their_committee(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *ends = json_object_get(all, "ends");
    assert_true(json_array_size(ends) > 0);
    for (size_t i = 0; i < json_array_size(ends); i++) {
        const json_t *vector = json_array_get(ends, i);
        (void)choose(all, "quorum");
        trust.committees = json_object_get(vector, "committees");
        trust.earlier = json_object_get(vector, "earlier");
        const char *verdict = "abandoned";
        if (verifies(strlen(text)))
            verdict = receipt.quorum.is_retired ? "retired" : "current";
        else if (strstr(receipt.why, "quorum: its signers were replaced"))
            verdict = "refused";
        else
            assert_non_null(strstr(receipt.why, "abandoned: "));
        assert_string_equal(verdict, vector_text(vector, "verdict"));
    }
    json_decref(all);
}

static const char *judge(json_t *members)
{
    char words[CR_EXPECTED_KINDS][160], (*word)[160] = words;
    struct cr_expectation expected = {0};
    const char *name;
    json_t *value;
    json_object_foreach(members, name, value)
    {
        if (json_is_string(value))
            (void)snprintf(*word, sizeof *word, "%s=%s", name, json_string_value(value));
        else
            (void)snprintf(*word, sizeof *word, "%s=%lld", name, json_integer_value(value));
        if (!cr_expectation_add(&expected, *word++, receipt.why)) return "usage";
    }
    if (!cr_expectation_end(&expected, receipt.why)) return "usage";
    return cr_receipt_meets(&receipt, &expected, UINT64_C(1800000000000)) ? "meets" : "differs";
}

static void check_expectations(const char *file)
{
    json_t *all = vectors_load(file), *list = json_object_get(all, "expectations");
    assert_true(json_array_size(list) > 0);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *vector = json_array_get(list, i);
        (void)choose(all, vector_text(vector, "receipt"));
        assert_true(verifies(strlen(text)));
        const char *verdict = judge(json_object_get(vector, "expect"));
        if (strcmp(verdict, vector_text(vector, "verdict")) != 0)
            fail_msg("%s: %s", vector_text(vector, "name"), verdict);
    }
    json_decref(all);
}

static void receipts_meet_only_what_they_prove(void **state)
{
    (void)state;
    check_expectations("receipts");
    check_expectations("contract_receipts");
}

static void only_whole_members_of_an_event_count(void **state)
{
    (void)state;
    json_t *all = vectors_load("contract_receipts"), *list = json_object_get(all, "data");
    assert_true(json_array_size(list) > 0);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *vector = json_array_get(list, i);
        const char *event = vector_text(vector, "event"), *wanted = vector_text(vector, "wanted");
        const bool meets = cr_event_data_has((const uint8_t *)event, strlen(event), wanted);
        if (meets != json_is_true(json_object_get(vector, "meets")))
            fail_msg("%s %s", event, wanted);
    }
    json_decref(all);
}

/* Anybody can call a contract that pays out the money of others. */
static void a_payment_by_a_contract_is_not_one_by_its_caller(void **state)
{
    (void)state;
    static const uint8_t results[] = {CR_RESULT_OK};
    const struct cr_hash caller = {{1}}, contract = {{2}}, shop = {{3}};
    uint8_t bytes[256], actions[128], trace[256];
    struct cr_writer action = cr_writer_of(actions, sizeof actions);
    struct cr_writer step = cr_writer_of(trace, sizeof trace);
    struct cr_tx_builder builder;
    cr_action_write(&action, &contract,
                    &(struct cr_op){.type = CR_OP_TRANSFER, .to = shop, .amount = 7});
    cr_step_write(&step, &(struct cr_step){.actions_count = 1,
                                           .actions = cr_reader_of(actions, action.position)});
    memset(&receipt, 0, sizeof receipt);
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.account = caller});
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_CALL,
                                        .to = contract,
                                        .key = (const uint8_t *)"release",
                                        .key_bytes = 7});
    assert_int_equal(cr_tx_end(&builder, &receipt.leaf.id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(bytes, builder.bytes_count, &receipt.tx), CR_OK);
    receipt.kind = CR_TREE_OF_LOG;
    receipt.results.bytes = results;
    receipt.results.count = sizeof results;
    receipt.trace = (struct cr_trace){trace, (uint32_t)step.position};

    json_t *members = json_pack("{s:o, s:i}", "receiver", cr_json_id(&shop), "amount", 7);
    assert_string_equal(judge(members), "meets");
    json_object_set_new(members, "sender", cr_json_id(&caller));
    assert_string_equal(judge(members), "differs");
    json_decref(members);
}

static void an_empty_transaction_is_none(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *list = json_object_get(all, "attached");
    assert_true(json_array_size(list) > 0);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *vector = json_array_get(list, i);
        const json_t *good = choose(all, vector_text(vector, "receipt"));
        const json_t *hex = json_object_get(vector, "transaction");
        const size_t count = json_string_length(hex) / 2;
        uint8_t bytes[1];
        assert_true(count <= sizeof bytes && cr_json_read_hex(hex, bytes, count));
        assert_true(verifies(strlen(text)));
        const bool is_taken = cr_receipt_attach(&receipt, bytes, count);
        assert_int_equal(is_taken, json_object_get(vector, "step") == NULL);
        if (!is_taken) continue;
        json_t *proven = cr_receipt_json(&receipt);
        assert_true(json_equal(proven, json_object_get(good, "proves")));
        json_decref(proven);
    }
    json_decref(all);
}

static void load_text(const json_t *all, const char *name, struct cr_receipt *out)
{
    const char *whole = vector_text(json_object_get(all, "texts"), name);
    assert_true(cr_receipt_read(out, whole, strlen(whole)));
    assert_int_equal(cr_receipt_check(out, &trust), CR_OK);
}

static void second_receipts_add_only_what_they_prove(void **state)
{
    static struct cr_receipt second;
    (void)state;
    json_t *all = vectors_load("receipts"), *list = json_object_get(all, "together");
    assert_true(json_array_size(list) > 0);
    assert_true(cr_trust_read(json_object_get(json_object_get(all, "trusts"), "bank"), &trust,
                              receipt.why));
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *vector = json_array_get(list, i), *also = json_object_get(vector, "also");
        const char *step = NULL;
        load_text(all, vector_text(vector, "receipt"), &receipt);
        for (size_t k = 0; k < json_array_size(also); k++) {
            load_text(all, json_string_value(json_array_get(also, k)), &second);
            if (!cr_receipt_add(&receipt, &second)) step = "contents";
        }
        if (!step && strcmp(judge(json_object_get(vector, "expect")), "meets") != 0)
            step = "expected";
        json_t *proven = cr_receipt_json(&receipt);
        if (step)
            assert_string_equal(step, vector_text(vector, "step"));
        else
            assert_true(json_equal(proven, json_object_get(vector, "proves")));
        json_decref(proven);
    }
    json_decref(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_right_bytes_verify),
        cmocka_unit_test(bad_receipts_fail_at_their_step),
        cmocka_unit_test(malformed_traces_fail_though_they_fit_their_leaf),
        cmocka_unit_test(harmless_changes_change_nothing),
        cmocka_unit_test(a_damaged_trust_file_names_its_member),
        cmocka_unit_test(keys_prove_nothing_after_their_committee),
        cmocka_unit_test(receipts_meet_only_what_they_prove),
        cmocka_unit_test(only_whole_members_of_an_event_count),
        cmocka_unit_test(a_payment_by_a_contract_is_not_one_by_its_caller),
        cmocka_unit_test(an_empty_transaction_is_none),
        cmocka_unit_test(second_receipts_add_only_what_they_prove),
    };
    cr_verifier_use(&cr_verifier_openssl);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
