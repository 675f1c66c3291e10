/* SPDX-License-Identifier: Apache-2.0 */
/* What cr_client_submit_once needs of a node. pay_once_test.c has the rules for its actions. */
#include "client/testing/mock_nodes.h"

#include "client/sign.h"

#define STATUS \
    "{\"ready\":true,\"commit_index\":1,\"epoch\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS "}"

/* The folder cannot exist, so a call that accepts the status ends with CR_ERR_IO. */
static void the_era_of_a_ready_but_stale_node_does_not_count(void **state)
{
    (void)state;
    const struct cr_keyed_request request = {.folder = "/dev/null/pending",
                                             .idempotency_key = "order-1",
                                             .operations = "[{\"op\":\"delete\",\"key\":\"a\"}]"};
    struct cr_keyed_result result;
    struct cr_public_key public;
    start(false, CR_TRANSPORT_TCP);
    struct cr_client_key *key = cr_client_key_of(test_transport_key(9, &public));
    assert_int_equal(cr_hex_decode(&SOME_HASH[1], strlen(SOME_HASH) - 2,
                                   pool->credentials.genesis_id.bytes, CR_HASH_BYTES),
                     CR_OK);
    add(0, STATUS)->stale = "behind";
    assert_int_equal(cr_client_submit_once(client, key, &request, &result, why),
                     CR_ERR_UNAVAILABLE);
    add(1, STATUS);
    assert_int_equal(cr_client_submit_once(client, key, &request, &result, why), CR_ERR_IO);
    cr_client_key_free(key);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_era_of_a_ready_but_stale_node_does_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
