/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: a client has opened the collection "deals". Must hold: it sends no plain value below
 * that name, and all else as before. */
#include "client/testing/mock_nodes.h"

#include <unistd.h>

#include "client/seal/collection.h"
#include "client/sign.h"

static void open_collection(void)
{
    char folder[] = "/tmp/creto-plain-XXXXXX", path[64];
    const struct cr_seal_pin pin = {.genesis_id = {{1}}, .manager = {{2}}, .name = "deals"};
    struct cr_collection *collection;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"result\":\"ok\",\"operations\":[]}");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof path, "%s/deals.json", folder);
    assert_int_equal(cr_seal_pin_save(path, &pin, why), CR_OK);
    const struct cr_collection_options options = {.file = path};
    assert_int_equal(cr_collection_open(client, &options, &collection, why), CR_OK);
    cr_collection_close(collection);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
}

/* The operation is inside so many proposals. */
static enum cr_err submit(enum cr_op_type type, const char *key, const char *value, uint32_t depth)
{
    static uint8_t bytes[3][4096], signature[CR_MLDSA44_SIG_BYTES];
    struct cr_tx_builder builder;
    struct cr_call *call;
    struct cr_hash id;
    struct cr_op op = {.type = type,
                       .key = (const uint8_t *)key,
                       .key_bytes = (uint32_t)strlen(key),
                       .value = (const uint8_t *)value,
                       .value_bytes = (uint32_t)strlen(value)};
    for (uint32_t i = 0; i <= depth; i++) {
        cr_tx_begin(&builder, bytes[i], sizeof bytes[i], &(struct cr_tx){.chain = {1}});
        cr_tx_add(&builder, &op);
        assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
        op = (struct cr_op){
            .type = CR_OP_PROPOSE, .value = bytes[i], .value_bytes = (uint32_t)builder.bytes_count};
    }
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    return cr_client_submit(client, &(struct cr_bytes){bytes[depth], count}, 1, 0, &call);
}

static void a_plain_value_is_not_submitted(void **state)
{
    (void)state;
    open_collection();
    for (uint32_t depth = 0; depth < 3; depth++) {
        assert_int_equal(submit(CR_OP_PUT, "deals/1", CR_AGE_INTRO "...", depth), CR_OK);
        assert_int_equal(submit(CR_OP_PUT, "deals/.head", "public", depth), CR_OK);
        assert_int_equal(submit(CR_OP_PUT, "deals2/1", "public", depth), CR_OK);
        assert_int_equal(submit(CR_OP_CHECK, "deals/1", "", depth), CR_OK);
        assert_int_equal(submit(CR_OP_PUT, "deals/1", "secret", depth), CR_ERR_MALFORMED);
        assert_int_equal(submit(CR_OP_CHECK, "deals/1", "secret", depth), CR_ERR_MALFORMED);
    }
    stop();
}

static void a_plain_value_gets_no_dry_run(void **state)
{
    static const char put[] = "{\"op\":\"put\",\"key\":\"deals/1\",\"value\":\"secret\"}";
    const struct cr_terms terms = {.genesis_id = {1}};
    struct cr_public_key public;
    char *fuelled;
    (void)state;
    open_collection();
    struct cr_client_key *key = cr_client_key_of(test_transport_key(0, &public));
    assert_int_equal(cr_client_add_fuel(client, key, &terms, put, &fuelled, why), CR_ERR_MALFORMED);
    assert_int_equal(mocks[0].requests, 0);
    cr_client_key_free(key);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_value_is_not_submitted),
        cmocka_unit_test(a_plain_value_gets_no_dry_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
