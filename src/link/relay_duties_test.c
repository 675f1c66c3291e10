/* SPDX-License-Identifier: Apache-2.0 */
/* What a watcher must find, and what a relayer must not pay for, against mock nodes. */
#include "link/testing/steps.h"

/* ---- what a watcher finds ---- */

static void a_node_of_another_network_contradicts_nothing(void **state)
{
    (void)state;
    start_watcher();
    note_accepted();
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    the_link.genesis_id.bytes[CR_HASH_BYTES - 1] ^= 1;
    expect_watch("", 1);
    the_link.genesis_id.bytes[CR_HASH_BYTES - 1] ^= 1;
    expect_watch("freeze ", 1);
}

/* The admin has opened the link again since the watcher has read it. */
static void a_late_watcher_does_not_freeze_the_next_generation(void **state)
{
    (void)state;
    start_watcher();
    note_accepted();
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    assert_int_equal(change_status("generation", json_integer(2)), CR_FOUND);
    the_link.generation = 1;
    expect_watch("", 1);
    serve_events("/v1/events", json_array(), "1000");
    STEP_UNTIL(relay->feeds.generation == 2 && relay->unchecked_count == 0);
    assert_null(strstr(sent.calls, "freeze "));
}

/* Another table gives another origin. The event names a true commit. */
static void a_false_table_freezes_the_link(void **state)
{
    (void)state;
    start_watcher();
    serve_commit(ACCEPTED, NOW_MS, ONES);
    cr_relay_note_held_epoch(relay);
    expect_watch("", 0);
    json_t *op = forge(accepted_event(LINK, json_integer(1)), "data", "epoch", "5");
    assert_true(take(cr_relay_take_link_events, forge(op, "data", "origin", "\"" TWOS "\"")));
    expect_watch("freeze ", 1);

    relay->unchecked_count = 0; /* the contract of 0.4.0 shows it only in its status */
    serve_events("/v1/events", json_array(), "1000");
    assert_int_equal(change_status("origin", json_string(TWOS)), CR_FOUND);
    STEP_UNTIL(strstr(sent.calls, "freeze "));
}

static void an_invented_epoch_is_false_once_its_time_has_passed(void **state)
{
    (void)state;
    start_watcher();
    assert_int_equal(change_status("epoch", json_integer(77)), CR_FOUND);
    cr_relay_note_held_epoch(relay);
    serve_commit(1000, NOW_MS, ONES);
    expect_watch("", 1);
    serve_commit(1000, NOW_MS + 5000, ONES);
    expect_watch("freeze ", 1);
    json_object_set_new(serve_height(1000)->answer, "epoch", json_integer(77));
    expect_watch("", 1); /* only the certificate is missing */
}

/* The link has no record of it. */
static void a_watcher_finds_a_forgery_in_past_events(void **state)
{
    (void)state;
    start_watcher();
    serve_events("/v1/events", json_array(), "1002");
    serve_events("/v1/events?limit=100&", events_of(accepted_event(LINK, json_integer(1))), "1002");
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    STEP_UNTIL(strstr(sent.calls, "freeze "));
}

static void a_review_skips_pruned_commits_but_not_unread_ones(void **state)
{
    (void)state;
    start_watcher();
    relay->feeds.first_home_commit = 8;
    refuse("/v1/events", 503);
    EXPECT_FAILURE(cr_relay_begin_review(relay), "503");
    serve_events("/v1/events", json_array(), "8");
    refuse("/v1/events?limit=1&type=commit&after=0", 410);
    refuse("/v1/events?limit=1&type=commit&after=1", 410);
    assert_true(cr_relay_begin_review(relay));
    assert_int_equal(relay->feeds.reviewed, 2);
}

static void a_missing_summary_is_named(void **state)
{
    (void)state;
    start_relay(1);
    rotate(0);
    json_object_del(serve_epoch(9, SEATS), "summary");
    EXPECT_FAILURE(cr_relay_keep_up(relay), "epoch 9, but not its summary");
}

/* ---- fees ---- */

/* Another relayer imports a key at this commit. The changes of these tests are in commit 1001. */
static void see_import(char name, const char *commit)
{
    json_t *events = accepted_after(forge(import_put(name, 1), "value", "commit", commit));
    assert_true(cr_relay_take_link_events(relay, events));
    json_decref(events);
}

static void see_change(void)
{
    assert_true(take(cr_relay_take_source_events, op_of("put", "cargo/7")));
}

static void expect_import(const char *calls, const char *waiting)
{
    assert_true(cr_relay_import(relay));
    EXPECT_CALLS(calls);
    assert_string_equal(changed_keys(), waiting);
}

static void a_second_relayer_pays_for_no_import_that_the_first_makes(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    see_import('7', "1000");
    see_change();
    expect_import("", "7");
    see_import('7', "1001");
    expect_import("", "");
    see_change(); /* as if it had seen the import first */
    expect_import("", "");
}

/* The first one imports other keys, an old value, and the new one without witnesses. */
static void a_second_relayer_takes_over_from_a_selfish_one(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    see_import('a', "1000");
    see_change();
    expect_import("", "7");
    assert_in_range(relay->turn.import_us, 1, cr_now_us() + 5000000);
    relay->turn.import_us = 1; /* the wait is over */
    see_import('b', "1001");
    see_import('7', "1000");
    json_t *op = forge(import_put('7', 1), "value", "commit", "1001");
    assert_true(take(cr_relay_take_link_events, forge(op, "value", "doubt", "\"unproven\"")));
    expect_import("import ", "");

    json_t *own = events_of(accepted_event(LINK, json_integer(1)));
    json_object_set_new(json_object_get(json_array_get(own, 0), "data"), "id",
                        cr_json_id(&relay->sent.ids[0]));
    assert_true(cr_relay_take_link_events(relay, own));
    json_decref(own);
    assert_int_equal(relay->turn.role, CR_RELAY_ACTIVE);
}

static void a_second_relayer_waits_with_an_advance_but_not_with_a_recovery(void **state)
{
    (void)state;
    start_relay(1);
    rotate(3);
    serve_epoch(9, SEATS);
    cr_relay_stand_by(relay);
    assert_true(cr_relay_keep_up(relay));
    EXPECT_CALLS("");
    relay->turn.advance_us = 1;
    expect_advance(9, QUORUM);
    cr_relay_stand_by(relay);
    serve_epoch(cr_era_start(FIRST_EPOCH) + CR_ERA_EPOCHS, 2);
    assert_true(cr_relay_keep_up(relay));
    EXPECT_CALLS("advance ");
}

static void a_wanted_key_is_imported_again_at_the_present(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    assert_true(take(cr_relay_take_link_events, import_put('7', 1)));
    assert_true(
        take(cr_relay_take_link_events, json_pack("{s:s, s:s, s:s, s:s}", "op", "event", "name",
                                                  "wanted", "account", LINK, "data", "cargo/7")));
    serve_height(2000);
    EXPECT_FAILURE(cr_relay_import(relay), "behind");
    drop_last_route();
    expect_import("import ", "");
}

static uint32_t roll_calls;

static void count_roll_calls(struct mock *mock, const char *path)
{
    roll_calls += strstr(path, "/may-stop") != NULL;
    answer_by_route(mock, path);
}

static void import_wish(uint64_t time_ms)
{
    const struct cr_record_key key = {.bytes = "cargo/7", .count = 7};
    cr_relay_note_change(relay, &key, (struct cr_relay_need){.time_ms = time_ms, .is_wish = true});
    expect_import("import ", "");
}

/* The mock refuses roll calls, as version 0.4.0 does. Its old commit is then imported. */
static void a_source_is_woken_only_if_its_commit_is_older_than_the_wish(void **state)
{
    (void)state;
    start_relay(1);
    mocks[0].prepare = count_roll_calls;
    serve_record("cargo/7", "cleared");
    import_wish(NOW_MS);
    assert_int_equal(roll_calls, 0);
    import_wish(NOW_MS + 60000);
    assert_true(roll_calls >= 2);
}

static void a_single_import_wakes_the_source_too(void **state)
{
    const struct cr_record_key key = {.bytes = "cargo/7", .count = 7};
    uint64_t commit;
    (void)state;
    start_relay(1);
    mocks[0].prepare = count_roll_calls;
    roll_calls = 0;
    serve_record("cargo/7", "cleared");
    assert_int_equal(change_status("time_ms", cr_json_number(NOW_MS + 60000)), CR_FOUND);
    cr_relay_request_key(relay, &key);
    assert_true(cr_relay_import_now(relay, &commit));
    assert_true(roll_calls >= 2);
}

/* The node refuses the request, which leaves the outcome open. The mock notes equal bytes once. */
static void an_open_transaction_is_sent_again_instead_of_a_new_one(void **state)
{
    (void)state;
    uint64_t commit;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    note_change("cargo/7", false);
    refuse("/v1/transactions", 403);
    relay->sent.timeout_ms = 100;
    for (int attempt = 0; attempt < 2; attempt++) {
        assert_false(cr_relay_import_now(relay, &commit));
        assert_non_null(strstr(the_link.why, cr_relay_open_transaction(relay)));
    }
    relay->sent.timeout_ms = 60000;
    drop_last_route();
    json_t *record = forge(link_record('7', 1), "value", "commit", "1002");
    json_object_set_new(record, "commit_index", json_integer(9));
    serve("/v1/state/", record);
    assert_true(cr_relay_import_now(relay, &commit));
    EXPECT_CALLS("import ");
}

static void only_absences_older_than_the_period_are_removed(void **state)
{
    (void)state;
    start_relay(1);
    json_t *absence = forge(link_record('a', 0), "value", "time_ms", "1");
    json_t *value = forge(link_record('b', 1), "value", "time_ms", "1");
    serve_page(LINK_LIST, json_pack("[o,o,o]", absence, value, link_record('c', 0)), NULL);
    the_link.epoch_commit = 1000;
    assert_true(cr_relay_remove_some(relay));
    EXPECT_CALLS(""); /* the contract of 0.4.0 cannot */
    the_link.format = CR_LINK_FORMAT;
    assert_true(cr_relay_remove_some(relay));
    EXPECT_CALLS("remove ");
    assert_int_equal(relay->removed, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_of_another_network_contradicts_nothing),
        TEST(a_late_watcher_does_not_freeze_the_next_generation),
        TEST(a_false_table_freezes_the_link),
        TEST(an_invented_epoch_is_false_once_its_time_has_passed),
        TEST(a_watcher_finds_a_forgery_in_past_events),
        TEST(a_review_skips_pruned_commits_but_not_unread_ones),
        TEST(a_missing_summary_is_named),
        TEST(a_second_relayer_pays_for_no_import_that_the_first_makes),
        TEST(a_second_relayer_takes_over_from_a_selfish_one),
        TEST(a_second_relayer_waits_with_an_advance_but_not_with_a_recovery),
        TEST(a_wanted_key_is_imported_again_at_the_present),
        TEST(a_source_is_woken_only_if_its_commit_is_older_than_the_wish),
        TEST(a_single_import_wakes_the_source_too),
        TEST(an_open_transaction_is_sent_again_instead_of_a_new_one),
        TEST(only_absences_older_than_the_period_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
