/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the checks of a client with four mock nodes, which have no certificates. */
#include "client/testing/mock_nodes.h"

#include "client/context/tracker.h"
#include "client/read.h"
#include "tests/vectors/vectors.h"

static uint32_t lists;      /* requests for changes */
static bool are_lists_late; /* they get no answer */
static bool lists_change[NODES];
static uint32_t updates; /* each of which fails */

static void count_update(const char *warning)
{
    (void)warning;
    updates++;
}

static void prepare_answer(struct mock *mock, const char *path)
{
    static char list[64];
    mock->answer = "{\"key\":\"k\",\"value\":\"v\"" REST_OF_RECORD "}";
    if (!strstr(path, "/v1/committees")) return;
    (void)snprintf(list, sizeof list, "{\"changes\":[%s],\"through\":%u}",
                   lists_change[mock - mocks] ? "2" : "", mock->epoch);
    mock->answer = are_lists_late ? NULL : list;
    lists++;
}

static void set_epochs(uint32_t from_node, unsigned epoch)
{
    for (uint32_t i = from_node; i < NODES; i++)
        mocks[i].epoch = epoch;
}

static json_t *make_file(void)
{
    static const uint8_t key[CR_MLDSA44_KEY_BYTES];
    json_t *vectors = vectors_load("contexts"),
           *file = json_incref(json_object_get(vectors, "file"));
    json_t *trust = json_object_get(file, "trust"), *stake;
    json_t *stakes =
        json_object_get(json_array_get(json_object_get(trust, "committees"), 0), "stakes");
    const char *signer;
    json_object_foreach(stakes, signer, stake)
    {
        json_object_set_new(json_object_get(trust, "keys"), signer,
                            json_pack("[o]", cr_json_hex(key, sizeof key)));
    }
    for (uint32_t i = 0; i < NODES; i++)
        json_object_set_new(json_array_get(json_object_get(file, "nodes"), i), "url",
                            json_string(mocks[i].url));
    json_decref(vectors);
    return file;
}

/* The context replaces the nodes and seats that the mocks come with. It takes `checked`, which an
 * earlier client has stored; may be NULL. */
static void start_after(json_t *checked)
{
    struct cr_user_context context = {0};
    start(false, CR_TRANSPORT_TCP);
    for (uint32_t i = 0; i < NODES; i++) {
        add((uint8_t)i, NULL)->prepare = prepare_answer;
        cr_pool_remove(pool, 0);
    }
    free(pool->credentials.seats);
    pool->credentials.seats = NULL;
    pool->nodes_end = 0;
    assert_true(cr_context_read(make_file(), &context, why));
    json_object_set_new(context.proven, "checked", checked);
    pool->on_outdated = count_update;
    assert_int_equal(cr_tracker_open(pool, &context, why), CR_OK);
    cr_context_free(&context);
    set_epochs(0, 1);
    lists = updates = 0;
    are_lists_late = false;
    memset(lists_change, 0, sizeof lists_change);
}

static void start_with_context(void)
{
    start_after(NULL);
}

/* The next client starts so long after the last check of this one. */
static void restart(uint64_t later_ms)
{
    json_t *checked = json_incref(json_object_get(pool->credentials.trust_json, "checked"));
    stop();
    json_object_set_new(checked, "ms", cr_json_number(cr_wall_ms() - later_ms));
    start_after(checked);
}

static enum cr_found read_record(void)
{
    struct cr_read read;
    const enum cr_found found = cr_read(client, CR_GET("/v1/state/k"), &read);
    memcpy(why, read.why, sizeof why);
    cr_read_free(&read);
    return found;
}

static uint64_t checked_epoch(void)
{
    return cr_client_number(json_object_get(pool->credentials.trust_json, "checked"), "epoch");
}

static void each_epoch_is_checked_once(void **state)
{
    (void)state;
    start_with_context();
    for (unsigned epoch = 1; epoch <= 3; epoch++) {
        set_epochs(0, epoch);
        for (int i = 0; i < 10; i++)
            assert_int_equal(read_record(), CR_FOUND);
        UNTIL(checked_epoch() == epoch) continue;
        assert_true(lists <= NODES * epoch);
    }
    stop();
}

static void calls_wait_only_for_the_first_check(void **state)
{
    (void)state;
    start_with_context();
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(checked_epoch(), 1);
    are_lists_late = true;
    set_epochs(0, 2);
    assert_int_equal(read_record(), CR_FOUND);
    assert_true(pool->nodes[NODES - 1]->open > 0);
    stop();
}

/* The first node names an epoch of the future, and lists no change up to it. */
static void a_liar_causes_few_checks_and_puts_off_none(void **state)
{
    (void)state;
    const uint64_t begun_us = cr_now_us();
    start_with_context();
    mocks[0].epoch = 1000;
    for (int i = 0; i < 50; i++)
        assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(checked_epoch(), 1);
    assert_true(lists <= NODES * (2 + (cr_now_us() - begun_us) / 1000000));
    set_epochs(1, 2);
    UNTIL(read_record() == CR_FOUND && checked_epoch() == 2) continue;
    stop();
}

static void a_change_that_a_quorum_denies_causes_no_update(void **state)
{
    (void)state;
    start_with_context();
    mocks[0].epoch = 2;
    lists_change[0] = true;
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(updates, 0);
    assert_int_equal(checked_epoch(), 1);
    stop();
}

static void stale_nodes_deny_no_change(void **state)
{
    (void)state;
    start_with_context();
    mocks[0].stale = "cut-off";
    mocks[3].epoch = 2;
    lists_change[3] = true;
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(updates, 1);
    stop();
}

static void the_next_client_ignores_the_epoch_of_a_liar(void **state)
{
    (void)state;
    start_with_context();
    mocks[0].epoch = 1000;
    assert_int_equal(read_record(), CR_FOUND);
    restart(0);
    mocks[0].epoch = 1001;
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(lists, 0);
    set_epochs(1, 2);
    UNTIL(read_record() == CR_FOUND && checked_epoch() == 2) continue;
    stop();
}

/* The first two nodes have left, and still name epoch 1. A read asks only these. */
static void former_validators_hide_a_change_only_briefly(void **state)
{
    (void)state;
    start_with_context();
    assert_int_equal(read_record(), CR_FOUND);
    restart(31000);
    set_epochs(2, 2);
    lists_change[2] = lists_change[3] = true;
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(updates, 1);
    stop();
}

static void answers_of_another_era_do_not_count(void **state)
{
    (void)state;
    start_with_context();
    mocks[0].epoch = CR_ERA_EPOCHS;
    assert_int_equal(read_record(), CR_FOUND);
    set_epochs(0, CR_ERA_EPOCHS);
    assert_int_equal(read_record(), CR_FAILED);
    assert_non_null(strstr(why, "--trusted 1000000000:ORIGIN"));
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_epoch_is_checked_once),
        cmocka_unit_test(calls_wait_only_for_the_first_check),
        cmocka_unit_test(a_liar_causes_few_checks_and_puts_off_none),
        cmocka_unit_test(a_change_that_a_quorum_denies_causes_no_update),
        cmocka_unit_test(stale_nodes_deny_no_change),
        cmocka_unit_test(the_next_client_ignores_the_epoch_of_a_liar),
        cmocka_unit_test(former_validators_hide_a_change_only_briefly),
        cmocka_unit_test(answers_of_another_era_do_not_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
