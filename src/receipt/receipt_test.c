/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the shared receipts prove what they say, and no other bytes prove anything. */
#include "receipt/receipt.h"

#include "crypto/keys.h"
#include "tests/vectors/vectors.h"

static struct cr_receipt receipt;
static struct cr_trust trust;
static char text[32 * 1024];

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

/* Tries all values where a line begins or ends, for there base64 has spare bits. */
static void change_each_byte(size_t until)
{
    const size_t count = strlen(text);
    for (size_t at = 0; at < until; at++) {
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

static void bad_receipts_fail_at_their_step(void **state)
{
    (void)state;
    json_t *all = vectors_load("receipts"), *bad = json_object_get(all, "bad");
    for (size_t i = 0; i < json_array_size(bad); i++) {
        json_t *vector = json_array_get(bad, i), *file = json_object_get(vector, "trust");
        const char *right = vector_text(choose(all, "quorum"), "receipt"), *old, *new, *step;
        assert_int_equal(json_unpack(vector, "{s:[ss], s:s}", "replace", &old, &new, "step", &step),
                         0);
        const size_t at = (size_t)(strstr(right, old) - right);
        (void)snprintf(text + at, sizeof text - at, "%s%s", new, right + at + strlen(old));
        json_object_update_missing(file, json_object_get(json_object_get(all, "trusts"), "four"));
        assert_true(cr_trust_read(file, &trust, receipt.why));
        assert_false(verifies(strlen(text)));
        assert_memory_equal(receipt.why, step, strlen(step));
    }
    json_decref(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_right_bytes_verify),
        cmocka_unit_test(bad_receipts_fail_at_their_step),
    };
    cr_verifier_use(&cr_verifier_openssl);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
