/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the checks of a client with four mock nodes, which have no certificates. */
#include "client/testing/mock_nodes.h"

#include "client/context/nodes.h"
#include "client/context/tracker.h"
#include "client/heights.h"
#include "client/read.h"
#include "client/sign.h"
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

/* ---- warnings, look-ups and the log ---- */

static char lines[8192];

static void append_line(void *wanted, enum cr_client_log_level level, const char *line)
{
    const size_t count = strlen(lines);
    if (level == *(enum cr_client_log_level *)wanted)
        (void)snprintf(lines + count, sizeof lines - count, "%s\n", line);
}

static void start_with_log(enum cr_client_log_level level)
{
    static enum cr_client_log_level wanted;
    start_with_context();
    wanted = level;
    lines[0] = 0;
    cr_client_set_log(client, append_line, &wanted);
}

/* An earlier client has proven the new committee, so this one makes no update. */
static void a_new_validator_without_a_url_causes_one_warning(void **state)
{
    (void)state;
    start_with_log(CR_CLIENT_LOG_WARNING);
    json_t *committees = json_object_get(pool->credentials.trust_json, "committees");
    json_t *later = json_deep_copy(json_array_get(committees, 0));
    json_t *keys = json_object_get(pool->credentials.trust_json, "keys");
    json_object_set_new(json_object_get(later, "stakes"), "e/0e/0", json_integer(1));
    json_object_set(keys, "e/0e/0", json_object_get(keys, "a/0a/0"));
    json_array_append_new(committees, later);
    for (int i = 0; i < 2; i++)
        assert_int_equal(read_record(), CR_FOUND);
    assert_string_equal(lines, "the context has no current URL of the validator e; ask the members "
                               "for it, and run 'creto context update --node e=URL'\n");
    stop();
}

static void with_tls_the_advice_includes_the_ca_certificate(void **state)
{
    (void)state;
    struct cr_user_context context = {0};
    char advice[CR_ADVICE_BYTES];
    json_t *vectors = vectors_load("contexts"), *file = json_object_get(vectors, "file");
    json_array_remove(json_object_get(file, "nodes"), 3);
    assert_true(cr_context_read(json_incref(file), &context, why));
    assert_int_equal(cr_context_count_missing(&context, advice), 1);
    assert_non_null(strstr(advice, "'creto context update --validator FILE'"));
    cr_context_free(&context);
    json_decref(vectors);
}

static void the_log_shows_each_request_and_no_token(void **state)
{
    (void)state;
    char line[128];
    start_with_log(CR_CLIENT_LOG_REQUEST);
    memcpy(pool->nodes[0]->token, "secret", sizeof "secret");
    mocks[1].cuts = UINT32_MAX;
    assert_int_equal(read_record(), CR_FOUND);
    (void)snprintf(line, sizeof line, "GET %s/v1/state/k: 200 (", mocks[0].url);
    assert_non_null(strstr(lines, line));
    (void)snprintf(line, sizeof line, "GET %s/v1/state/k: ", mocks[1].url);
    assert_non_null(strstr(lines, line));
    assert_string_equal(mocks[0].token, "Bearer secret");
    assert_null(strstr(lines, "secret"));
    stop();
}

static uint32_t statuses; /* requests for them */

static void answer_as_validator(struct mock *mock, const char *path)
{
    static char status[1024];
    prepare_answer(mock, path);
    mock->commit = 5;
    mock->status = strstr(path, ".seal") ? 404 : 0;
    if (mock->status)
        mock->answer = "{\"type\":\"urn:creto:problem:no-such-key\",\"outcome\":\"definite\"}";
    if (strstr(path, "/v1/transactions"))
        mock->answer = "{\"results\":[{\"state\":\"final\",\"result\":\"ok\","
                       "\"commit_index\":4,\"position\":0}]}";
    if (!strstr(path, "/v1/node/status")) return;
    (void)snprintf(status, sizeof status,
                   "{\"ready\":true,\"genesis_id\":\"%s\",\"commit_index\":5,\"epoch\":%u,"
                   "\"tx_ttl_max\":65536" REST_OF_STATUS "}",
                   cr_client_text(pool->credentials.trust_json, "genesis_id"), mock->epoch);
    mock->answer = status;
    statuses++;
}

/* Returns the number of its requests. The guard has to ask about each new `name`. */
static uint64_t put_after(uint64_t seconds, char name)
{
    char operations[64];
    struct cr_secret_key *secret;
    struct cr_terms terms;
    struct cr_bytes tx;
    struct cr_call *call;
    const uint64_t before = pool->stats.requests;
    for (uint32_t i = 0; i < NODES; i++) {
        uint64_t *until_us = &pool->nodes[i]->sighting.until_us;
        *until_us -= cr_min(*until_us, seconds * 1000000);
        mocks[i].prepare = answer_as_validator;
    }
    statuses = 0;
    (void)snprintf(operations, sizeof operations,
                   "[{\"op\":\"put\",\"key\":\"%c/1\",\"value\":\"v\"}]", name);
    assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA44, &secret), CR_OK);
    struct cr_client_key *key = cr_client_key_of(secret);
    assert_int_equal(cr_client_terms(client, &terms, why), CR_OK);
    assert_int_equal(terms.valid_until_commit, 20005);
    assert_int_equal(cr_client_sign(key, &terms, operations, &tx, why), CR_OK);
    assert_int_equal(cr_client_submit(client, &tx, 1, 0, &call), CR_OK);
    assert_int_equal(cr_call_wait(call), CR_OK);
    cr_call_free(call);
    free(tx.bytes);
    cr_client_key_free(key);
    return pool->stats.requests - before;
}

static void a_later_put_makes_fewer_than_six_requests(void **state)
{
    (void)state;
    start_with_context();
    put_after(0, 'a');
    assert_int_equal(statuses, 2);
    for (const char *name = "bcde"; *name; name++) { /* each put renews the heights */
        assert_in_range(put_after(2, *name), 1, 5);
        assert_int_equal(statuses, 0);
    }
    put_after(5, 'f');
    assert_int_equal(statuses, 2);
    stop();
}

static void old_states_and_stale_nodes_show_no_height(void **state)
{
    (void)state;
    struct cr_read read;
    start_with_context();
    put_after(0, 'a');
    for (uint32_t i = 0; i < NODES; i++)
        mocks[i].stale = "cut-off";
    (void)read_record();
    assert_int_equal(cr_heights_recall(pool, cr_now_us()), 0);
    for (uint32_t i = 0; i < NODES; i++)
        mocks[i].stale = NULL;
    assert_int_equal(cr_read(client, CR_GET("/v1/state/k?at=5"), &read), CR_FOUND);
    cr_read_free(&read);
    assert_int_equal(cr_heights_recall(pool, cr_now_us()), 0);
    assert_int_equal(read_record(), CR_FOUND);
    assert_int_equal(cr_heights_recall(pool, cr_now_us()), 5);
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
        cmocka_unit_test(answers_of_another_era_do_not_count),
        cmocka_unit_test(a_new_validator_without_a_url_causes_one_warning),
        cmocka_unit_test(with_tls_the_advice_includes_the_ca_certificate),
        cmocka_unit_test(the_log_shows_each_request_and_no_token),
        cmocka_unit_test(a_later_put_makes_fewer_than_six_requests),
        cmocka_unit_test(old_states_and_stale_nodes_show_no_height)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
