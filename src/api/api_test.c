/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the answers of a node that is starting or behind. Method: the server on a free port, with
 * an empty state and a mock node. */
#include "api/testing.h"

#include <jansson.h>

static _Atomic int allocations_left; /* the jansson allocation that reaches 0 fails */

static void *allocate(size_t bytes)
{
    return --allocations_left == 0 ? NULL : malloc(bytes);
}

static int set_up(void **state)
{
    (void)state;
    json_set_alloc_funcs(allocate, free);
    start_server((struct cr_api_backend){0});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    stop_server();
    return 0;
}

/* Expects an answer with this status and this `outcome`. */
static void expect(const char *path, const char *status, const char *outcome)
{
    char text[ANSWER_BYTES], wanted[64];
    get(path, text);
    snprintf(wanted, sizeof wanted, "\"outcome\":\"%s\"", outcome);
    if (strncmp(text + strlen("HTTP/1.1 "), status, 3) != 0 || !strstr(text, wanted))
        fail_msg("%s: expected %s %s, got %s", path, status, outcome, text);
}

/* Goal: a node that is still replaying its log never reports a record as absent. */
static void starting_node_knows_nothing(void **state)
{
    (void)state;
    said = (struct cr_node_status){.stake_quorum = 3, .stake_up = 4};
    const char *const paths[] = {"/v1/state/key", "/v1/accounts/00",   "/v1/commits",
                                 "/v1/offences",  "/v1/epochs/latest", "/v1/validators",
                                 "/v1/protocol"};
    for (size_t i = 0; i < CR_COUNT_OF(paths); i++)
        expect(paths[i], "503", "unknown");
}

/* Goal: "not found" is definite only when the node knows all commits. */
static void absence_is_definite_when_the_node_is_up_to_date(void **state)
{
    (void)state;
    said = (struct cr_node_status){.started = true, .stake_quorum = 3, .stake_up = 4};
    expect("/v1/state/key", "404", "definite");
    said.syncing = true;
    expect("/v1/state/key", "404", "unknown");
    said.syncing = false;
    said.stake_up = 2;
    expect("/v1/state/key", "404", "unknown");
    expect("/v1/epochs/0", "404", "unknown");
}

/* Goal: a node that is out of memory leaves nothing out of an answer. Method: each allocation of
 * one answer fails once. */
static void answers_are_complete_or_refused(void **state)
{
    (void)state;
    char whole[ANSWER_BYTES], text[ANSWER_BYTES];
    said = (struct cr_node_status){.started = true};
    allocations_left = 0;
    get("/v1/node/status", whole);
    assert_non_null(strstr(whole, " 200 "));
    assert_true(allocations_left < -20);
    for (int failing = -allocations_left; failing > 0; failing--) {
        allocations_left = failing;
        get("/v1/node/status", text);
        if (!strstr(text, " 503 ")) assert_string_equal(strchr(text, '{'), strchr(whole, '{'));
    }
}

/* Goal: a record that the node cannot read is not reported as missing: another node has it. */
static void damaged_records_are_not_missing(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    uint8_t bytes[128];
    static const uint8_t name[] = "key", text[] = "a rare value";
    const struct cr_entry_record record = {.version = 1,
                                           .key = name,
                                           .key_bytes = sizeof name - 1,
                                           .value = text,
                                           .value_bytes = sizeof text};
    said = (struct cr_node_status){.started = true, .stake_quorum = 3, .stake_up = 4};
    const struct cr_state *writer = cr_state_db_writer(db);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, name, sizeof name - 1);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    writer->put(writer->context, &key, bytes, cr_entry_encode_record(&record, bytes));
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = 1}, &failure), CR_OK);
    change_bytes(path_of("state/00000001.dat").text, text, sizeof text);
    change_bytes(path_of("state/00000001.dat").text, text + 1, sizeof text - 1); /* beyond repair */
    expect("/v1/state/key", "503", "unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(starting_node_knows_nothing),
        cmocka_unit_test(absence_is_definite_when_the_node_is_up_to_date),
        cmocka_unit_test(answers_are_complete_or_refused),
        cmocka_unit_test(damaged_records_are_not_missing)};
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
