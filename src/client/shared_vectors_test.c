/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: transactions and answers mean the same here as in the libraries of other languages. */
#include "tests/vectors/vectors.h"

#include "client/answers.h"
#include "crypto/keys.h"
#include "json/tx.h"

static void expect_signed(const struct cr_tx *tx, const json_t *vector)
{
    struct cr_secret_key *secret;
    struct cr_public_key key;
    uint8_t seed[32];
    assert_true(cr_json_read_hex(json_object_get(vector, "seed"), seed, sizeof seed));
    assert_int_equal(cr_secret_key_from_seed(tx->sig_alg, seed, &secret), CR_OK);
    cr_secret_key_public(secret, &key);
    const struct cr_hash account = cr_public_key_account(&key);
    struct cr_prepared_key *prepared = cr_verifier_openssl.prepare(&key);
    struct cr_verify_item item = {.key = prepared,
                                  .context = (const uint8_t *)"creto/tx/1",
                                  .context_bytes = 10,
                                  .message = tx->id.bytes,
                                  .message_bytes = CR_HASH_BYTES,
                                  .signature = tx->signature,
                                  .signature_bytes = cr_alg_sig_bytes(tx->sig_alg)};
    cr_verifier_openssl.verify(&item, 1);
    assert_true(item.valid && cr_hash_equal(&account, &tx->account));
    cr_verifier_openssl.forget(prepared);
    cr_secret_key_free(secret);
}

static void transactions_have_the_same_bytes(void **state)
{
    (void)state;
    static uint8_t bytes[CR_TX_BYTES_MAX];
    json_t *all = vectors_load("transactions");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *vector = json_array_get(all, i), *binary = json_object_get(vector, "binary");
        char why[CR_JSON_WHY_BYTES];
        struct cr_tx_builder builder;
        struct cr_hash id;
        struct cr_tx tx;
        assert_true(cr_tx_json_read_signed_part(json_object_get(vector, "transaction"), bytes,
                                                &builder, &id, why));
        assert_true(cr_json_read_hex(binary, bytes, json_string_length(binary) / 2));
        assert_int_equal(cr_tx_decode(bytes, json_string_length(binary) / 2, &tx), CR_OK);
        assert_memory_equal(&tx.id, &id, sizeof id);
        expect_signed(&tx, vector);
    }
    json_decref(all);
}

static void answers_mean_the_same(void **state)
{
    (void)state;
    static const char *const names[] = {"open",     "received", "refused", "final",
                                        "rejected", "expired",  "invalid"};
    json_t *all = vectors_load("answers");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *answers = json_object_get(json_array_get(all, i), "answers");
        for (size_t k = 0; k < json_array_size(answers); k++) {
            const json_t *answer = json_array_get(answers, k);
            const int status = (int)cr_client_number(answer, "status");
            assert_string_equal(names[cr_delivery_judge(status, json_object_get(answer, "item"))],
                                vector_text(answer, "means"));
        }
    }
    json_decref(all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transactions_have_the_same_bytes),
        cmocka_unit_test(answers_mean_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
