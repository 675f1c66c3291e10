/* SPDX-License-Identifier: Apache-2.0 */
/* Runs tests/vectors/contexts.json. */
#include "tests/vectors/vectors.h"

#include "client/answers.h"
#include "client/context/files.h"

static json_t *vectors;
static struct cr_user_context context;
static char why[CR_JSON_WHY_BYTES];

static json_t *new_file(void)
{
    return json_deep_copy(json_object_get(vectors, "file"));
}

static bool is_accepted(json_t *file)
{
    cr_context_free(&context);
    return cr_context_read(file, &context, why) && cr_context_check_urls(&context, why);
}

static void a_file_has_its_fingerprint(void **state)
{
    (void)state;
    char hex[2 * CR_HASH_BYTES + 1];
    assert_true(is_accepted(new_file()));
    cr_hex_encode(context.fingerprint.bytes, CR_HASH_BYTES, hex);
    assert_string_equal(hex, vector_text(vectors, "fingerprint"));
}

static void damage(json_t *at, const json_t *path, json_t *value)
{
    const json_t *step = json_array_get(path, 0);
    for (size_t i = 1; i < json_array_size(path); i++) {
        at = json_is_array(at) ? json_array_get(at, (size_t)json_integer_value(step))
                               : json_object_get(at, json_string_value(step));
        step = json_array_get(path, i);
    }
    if (json_is_array(at))
        json_array_set(at, (size_t)json_integer_value(step), value);
    else if (value)
        json_object_set(at, json_string_value(step), value);
    else
        json_object_del(at, json_string_value(step));
}

static void a_damaged_file_names_its_member(void **state)
{
    (void)state;
    const json_t *all = json_object_get(vectors, "bad");
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *vector = json_array_get(all, i), *file = new_file();
        damage(file, json_object_get(vector, "path"), json_object_get(vector, "value"));
        if (is_accepted(file) || !strstr(why, vector_text(vector, "member")))
            fail_msg("vector %zu: %s", i, why);
    }
}

static void nodes_weigh_their_newest_stakes(void **state)
{
    (void)state;
    const json_t *all = json_object_get(vectors, "weights");
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *vector = json_array_get(all, i), *file = new_file();
        const json_t *weights = json_object_get(vector, "weights");
        json_object_update_existing(file, vector); /* its nodes */
        assert_true(is_accepted(file));
        json_array_extend(context.trust.committees, json_object_get(vector, "later"));
        for (size_t k = 0; k < json_array_size(weights); k++) {
            const json_t *node = json_array_get(cr_context_nodes(&context), k);
            assert_int_equal(cr_context_weight(&context.trust, node),
                             json_integer_value(json_array_get(weights, k)));
        }
        uint64_t total;
        (void)cr_trust_quorum_of(cr_trust_newest(&context.trust), &total);
        assert_int_equal(total / 3 + 1, cr_client_number(vector, "needed"));
        assert_int_equal(cr_context_is_narrow(&context),
                         json_is_true(json_object_get(vector, "narrow")));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_file_has_its_fingerprint),
                                       cmocka_unit_test(a_damaged_file_names_its_member),
                                       cmocka_unit_test(nodes_weigh_their_newest_stakes)};
    vectors = vectors_load("contexts");
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    cr_context_free(&context);
    json_decref(vectors);
    return failed;
}
