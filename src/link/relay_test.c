/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of a relayer, against mock nodes. tests/link has those of the contract. */
#include "link/testing/steps.h"

/* ---- reading the link ---- */

static void a_failed_query_differs_from_a_contract_that_is_no_link(void **state)
{
    (void)state;
    start_relay(1);
    json_t *answer = serve_query(STATUS_QUERY, json_string("{}"))->answer;
    assert_int_equal(cr_link_read(&the_link), CR_ABSENT);
    json_object_del(answer, "output");
    assert_int_equal(cr_link_read(&the_link), CR_FAILED);
    json_object_set_new(answer, "result", json_string("trapped"));
    assert_int_equal(cr_link_read(&the_link), CR_ABSENT);
    refuse(STATUS_QUERY, 503);
    assert_int_equal(cr_link_read(&the_link), CR_FAILED);
}

/* Each member in turn is missing, and then mistyped. */
static void an_incomplete_status_changes_nothing(void **state)
{
    (void)state;
    start_relay(1);
    const char *name;
    json_t *value;
    json_object_foreach(the_link.status, name, value)
    {
        assert_int_equal(change_status(name, NULL), CR_ABSENT);
        assert_int_equal(change_status(name, json_true()), CR_ABSENT);
        assert_int_equal(the_link.state, CR_LINK_OPEN);
        assert_int_equal(the_link.expires_ms, NOW_MS + PERIOD_MS);
    }
    serve_query(SEATS_QUERY, json_string(""));
    EXPECT_FAILURE(cr_link_read_seats(&the_link), "no validator");
    serve_query(SEATS_QUERY, json_string("half a seat"));
    EXPECT_FAILURE(cr_link_read_seats(&the_link), "malformed");
}

static void the_present_is_weighed_by_stake(void **state)
{
    (void)state;
    start_relay(4);
    uint64_t present;
    pool->options.agree = true;
    pool->context = CR_CONTEXT_WIDE;
    for (uint32_t node = 0; node < 4; node++)
        pool->nodes[node]->named_seat = node;
    pool->credentials.seats[3].stake += 9;
    pool->credentials.stake_total += 9;
    serve_height(9999)->node = 0;
    serve_height(9999)->node = 1;
    assert_true(cr_source_present(client, &present, why));
    assert_int_equal(present, 1000);
}

static void one_node_of_three_counts_only_without_the_others(void **state)
{
    (void)state;
    start_relay(3);
    uint64_t present;
    serve_height(9999)->node = 0;
    assert_true(cr_source_present(client, &present, why));
    assert_int_equal(present, 1000);
    refuse("/v1/node/status", 503);
    serve_height(9999)->node = 0;
    assert_true(cr_source_present(client, &present, why));
    assert_int_equal(present, 9999);
}

static void one_node_of_four_cannot_choose_the_present(void **state)
{
    (void)state;
    start_relay(4);
    uint64_t present;
    serve_height(9999)->node = 0;
    serve_height(1)->node = 1;
    assert_true(cr_source_present(client, &present, why));
    assert_int_equal(present, 1000);
    refuse("/v1/node/status", 503);
    serve_height(9999)->node = 0;
    EXPECT_FAILURE(cr_source_present(client, &present, the_link.why), "503");
}

/* ---- sending ---- */

static bool send_bytes(size_t count)
{
    struct cr_writer *out = begin_bundle();
    for (size_t i = 0; i < count; i++)
        cr_write_le(out, i % 251, 1);
    memset(&sent, 0, sizeof sent);
    return cr_relay_call(relay, json_array(), "import", out);
}

static void nothing_is_sent_unless_the_dry_run_succeeds(void **state)
{
    (void)state;
    start_relay(1);
    serve_trial("reserved");
    EXPECT_FAILURE(send_bytes(1), "--scratch");
    serve_trial("unknown-account");
    EXPECT_FAILURE(send_bytes(1), "creto account register");
    serve_trial("fee-unpaid");
    EXPECT_FAILURE(send_bytes(1), "too little money");
    serve_trial("contract-failed");
    EXPECT_FAILURE(send_bytes(1), "contract-failed");
    refuse("/v1/trials", 503);
    EXPECT_FAILURE(send_bytes(1), "no node makes the dry run");
    json_object_del(serve_trial("ok")->answer, "result");
    EXPECT_FAILURE(send_bytes(1), "dry run");
}

/* The first size just exceeds the input of a call, and the second one a transaction. */
static void a_large_bundle_arrives_whole_and_leaves_no_records(void **state)
{
    (void)state;
    start_relay(1);
    const size_t counts[] = {CR_CALL_BYTES_MAX - 1, 300000};
    for (size_t i = 0; i < CR_COUNT_OF(counts); i++) {
        assert_true(send_bytes(counts[i]));
        EXPECT_CALLS("import ");
        assert_int_equal(sent.count, counts[i]);
        assert_memory_equal(sent.bundle, bundle.bytes, counts[i]);
        assert_int_equal(sent.deletes, sent.puts);
    }
}

/* ---- epochs ---- */

static void let_time_pass(uint64_t ms)
{
    assert_int_equal(change_status("time_ms", cr_json_number(NOW_MS + ms)), CR_FOUND);
}

static void a_link_advances_after_a_third_of_its_period(void **state)
{
    (void)state;
    start_relay(1);
    serve_epoch(9, SEATS);
    let_time_pass(PERIOD_MS / 3 - 1);
    assert_true(cr_relay_keep_up(relay));
    EXPECT_CALLS("");
    let_time_pass(PERIOD_MS / 3);
    expect_advance(9, QUORUM);
}

/* The link holds only two of the keys that have signed the newest certificate. */
static void new_keys_are_reached_through_an_earlier_epoch(void **state)
{
    (void)state;
    start_relay(1);
    rotate(0);
    serve_epoch(7, SEATS);
    rotate(1);
    serve_epoch(9, SEATS);
    expect_advance(7, QUORUM);
}

static void new_keys_are_reached_through_the_end_of_a_gap(void **state)
{
    (void)state;
    start_relay(1);
    json_object_set_new(refuse("/v1/epochs/", 404)->answer, "next_epoch", json_integer(900));
    rotate(0);
    serve_epoch(900, SEATS);
    rotate(1);
    serve_epoch(902, SEATS);
    expect_advance(900, QUORUM);
}

static void a_false_vote_or_table_is_not_sent(void **state)
{
    (void)state;
    start_relay(1);
    rotate(3);
    json_t *votes = json_object_get(serve_epoch(6, QUORUM), "votes");
    json_array_set_new(votes, 0, vote_json(0, &source.genesis_id));
    EXPECT_FAILURE(cr_relay_keep_up(relay), "creto link trust");
    json_t *table = json_object_get(serve_epoch(6, QUORUM), "validators");
    json_object_set_new(json_array_get(table, 0), "stake", json_integer(99));
    EXPECT_FAILURE(cr_relay_keep_up(relay), "creto link trust");
}

static void a_failed_read_is_no_gap_in_the_certificates(void **state)
{
    (void)state;
    start_relay(1);
    let_time_pass(PERIOD_MS / 2);
    json_t *latest = serve_epoch(9, SEATS);
    refuse("/v1/epochs/9?", 410);
    EXPECT_FAILURE(cr_relay_keep_up(relay), "creto link trust");
    refuse("/v1/epochs/9?", 503);
    EXPECT_FAILURE(cr_relay_keep_up(relay), "answers 503");
    json_object_del(latest, "epoch");
    EXPECT_FAILURE(cr_relay_keep_up(relay), mocks[0].url);
}

static void a_recovery_is_reported_if_more_than_a_third_has_signed(void **state)
{
    (void)state;
    start_relay(1);
    const uint64_t era = cr_era_start(FIRST_EPOCH) + CR_ERA_EPOCHS;
    serve_epoch(era, 1);
    EXPECT_FAILURE(cr_relay_keep_up(relay), "no certificate");
    serve_epoch(era, 2);
    expect_advance(era, 2);
}

static void a_waiting_link_gets_only_the_table_of_its_origin(void **state)
{
    (void)state;
    start_relay(1);
    assert_int_equal(change_status("state", json_string("waiting")), CR_FOUND);
    assert_int_equal(change_status("validators_hash", NULL), CR_FOUND);
    expect_advance(FIRST_EPOCH, 0);
    serve_epoch(FIRST_EPOCH, SEATS);
    EXPECT_FAILURE(cr_relay_keep_up(relay), "another origin");
}

/* ---- imports ---- */

static bool import_cargo(void)
{
    note_change("cargo/7", false);
    return cr_relay_import(relay);
}

static void a_key_waits_until_its_import_is_final(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    serve_outcome("rejected", "contract-failed");
    assert_false(import_cargo());
    assert_string_equal(changed_keys(), "7");

    drop_last_route();
    memset(&sent, 0, sizeof sent);
    assert_true(cr_relay_import(relay));
    EXPECT_CALLS("import ");
    assert_string_equal(changed_keys(), "");
    assert_int_equal(relay->imported, 1);
}

static void a_false_or_old_proof_is_skipped_for_that_of_another_node(void **state)
{
    (void)state;
    start_relay(2);
    struct fact *f = serve_record("cargo/7", "cleared");
    relay->commit_least = f->summary.index + 1;
    EXPECT_FAILURE(import_cargo(), "behind");
    relay->commit_least--;
    f->entry.count = 0;
    struct route *lie = serve_proof(f);
    EXPECT_FAILURE(import_cargo(), "false proof");
    lie->node = relay->node;
    assert_true(import_cargo());
    EXPECT_CALLS("import ");
}

static void an_import_needs_a_quorum_of_endorsed_cosigners(void **state)
{
    (void)state;
    start_relay(1);
    const struct fact *f = serve_record("cargo/7", "cleared");
    serve_note(f, "011");
    EXPECT_FAILURE(import_cargo(), "no quorum");
    serve_note(f, "012");
    json_t *list = serve_cosigners();
    json_object_set(json_array_get(list, 2), "signature",
                    json_object_get(json_array_get(list, 1), "signature"));
    EXPECT_FAILURE(import_cargo(), "no quorum");
    refuse("/v1/cosigners", 503);
    EXPECT_FAILURE(import_cargo(), "answers 503");
    serve_cosigners();
    assert_true(import_cargo());
}

/* The same absence is imported if an event or a user names the key. */
static void invented_foreign_and_long_keys_cost_no_fee(void **state)
{
    (void)state;
    start_relay(1);
    char long_key[CR_LINK_KEY_BYTES_MAX + 2];
    (void)snprintf(long_key, sizeof long_key, "cargo/%0171d", 0);
    serve_record("cargo/7", NULL);
    note_change("other/1", false);
    note_change(long_key, false);
    note_change("cargo/7", true);
    assert_string_equal(changed_keys(), "7");
    assert_int_equal(relay->passed_over, 1);
    assert_true(cr_relay_import(relay));
    EXPECT_CALLS("");
    assert_true(import_cargo());
    EXPECT_CALLS("import ");
}

static void a_cosigner_key_that_was_replaced_goes_with_every_import(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    assert_true(import_cargo());
    EXPECT_CALLS("import ");
    serve_seats(1);
    assert_true(import_cargo());
    EXPECT_CALLS("key import ");
    serve_seats(0);
    assert_true(import_cargo());
    EXPECT_CALLS("key import ");
}

static void expect_import_needs(const char *path)
{
    static const unsigned statuses[] = {404, 410, 503};
    uint64_t commit;
    for (size_t i = 0; i < CR_COUNT_OF(statuses); i++) {
        refuse(path, statuses[i]);
        EXPECT_FAILURE(cr_relay_import_now(relay, &commit), " answers ");
        drop_last_route();
    }
}

static void no_failed_read_lets_a_single_import_succeed(void **state)
{
    (void)state;
    start_relay(1);
    static const char *const paths[] = {STATUS_QUERY, SEATS_QUERY, "/v1/node/status",
                                        "/v1/proofs", "/v1/tlog",  "/v1/cosigners",
                                        "/v1/trials"};
    uint64_t commit;
    serve_record("cargo/7", "cleared");
    note_change("cargo/7", false);
    for (size_t i = 0; i < CR_COUNT_OF(paths); i++)
        expect_import_needs(paths[i]);
    assert_true(cr_relay_import_now(relay, &commit));
    EXPECT_CALLS("import ");
    assert_int_equal(commit, 1000);
}

/* ---- watching ---- */

/* In the end two nodes confirm the commit and two contradict it, as after a fork. */
static void two_nodes_of_four_decide_for_a_watcher(void **state)
{
    (void)state;
    start_relay(4);
    note_accepted();
    serve_commit(ACCEPTED, NOW_MS, ONES)->node = 0;
    serve_commit(ACCEPTED, NOW_MS, TWOS)->node = 2;
    expect_watch("", 1);
    serve_commit(ACCEPTED, NOW_MS, ONES)->node = 1;
    expect_watch("", 0);
    note_accepted();
    serve_commit(ACCEPTED, NOW_MS, TWOS)->node = 3;
    expect_watch("freeze ", 1);
}

static void a_failed_read_neither_freezes_nor_confirms(void **state)
{
    (void)state;
    start_relay(1);
    note_accepted();
    refuse("/v1/commits", 503);
    expect_watch("", 1);
    refuse("/v1/node/status", 503);
    expect_watch("", 1);
    serve_commit(ACCEPTED, NOW_MS, NULL);
    expect_watch("", 1);
}

static void a_missing_commit_is_false_once_its_time_has_passed(void **state)
{
    (void)state;
    start_relay(1);
    note_accepted();
    serve_height(ACCEPTED - 1);
    serve_commit(ACCEPTED - 1, NOW_MS, TWOS);
    expect_watch("", 1);
    serve_commit(ACCEPTED - 1, NOW_MS + 1, TWOS);
    expect_watch("freeze ", 1);
}

/* The oldest and the newest stay. */
static void unchecked_commits_are_bounded(void **state)
{
    (void)state;
    start_relay(1);
    relay->is_watcher = true;
    for (uint64_t i = 0; i <= CR_RELAY_UNCHECKED_MAX; i++)
        cr_relay_note_accepted(relay, &(struct cr_link_commit){
                                          .index = i, .effects_digest = cr_hash_of(&i, sizeof i)});
    assert_int_equal(relay->unchecked_count, CR_RELAY_UNCHECKED_MAX);
    assert_int_equal(relay->unchecked[0].index, 0);
    assert_int_equal(relay->unchecked[CR_RELAY_UNCHECKED_MAX - 1].index, CR_RELAY_UNCHECKED_MAX);
}

/* ---- comparing ---- */

static json_t *source_record(char name, int version, const char *owner)
{
    return json_pack("{s:o, s:i, s:s*}", "key", json_sprintf("cargo/%c", name), "version", version,
                     "owner", owner);
}

/* Runs the slices of a new comparison until it ends or fails. */
static bool compare(void)
{
    cr_relay_forget_comparisons(relay);
    while (!cr_authors_has(&relay->compared, 0))
        if (!cr_relay_compare(relay, 0)) return false;
    return true;
}

/* b has another version and c another owner; d is new and f deleted. No proofs are served, so the
 * keys keep waiting. */
static void a_comparison_finds_each_kind_of_difference(void **state)
{
    (void)state;
    start_relay(1);
    serve_page(SOURCE_LIST,
               json_pack("[o,o]", source_record('a', 1, ONES), source_record('b', 2, ONES)),
               "1000.b");
    serve_page("/v1/state?cursor=1000.b",
               json_pack("[o,o]", source_record('c', 1, TWOS), source_record('d', 1, ONES)), NULL);
    serve_page(LINK_LIST,
               json_pack("[o,o,o,o,o]", link_record('a', 1), link_record('b', 1),
                         link_record('c', 1), link_record('e', 0), link_record('f', 1)),
               NULL);
    for (uint32_t slices = 0; slices < 20 && !strchr(changed_keys(), 'f'); slices++)
        (void)cr_relay_compare(relay, 0);
    assert_string_equal(changed_keys(), "bcdf");
    assert_true(cr_authors_is_empty(&relay->compared));
}

static void a_bad_list_is_no_empty_list(void **state)
{
    (void)state;
    start_relay(1);
    serve_page(LINK_LIST, json_pack("[o]", link_record('a', 1)), NULL);
    serve_page(SOURCE_LIST, json_pack("[o]", source_record('a', 1, ONES)), NULL);
    assert_true(compare());
    relay->commit_least = 1001;
    EXPECT_FAILURE(compare(), "behind");
    relay->commit_least = 0;
    serve_page(LINK_LIST, json_pack("[{s:i, s:s}]", "version", 1, "key", LINK "/1/at/cargo/a"),
               NULL);
    EXPECT_FAILURE(compare(), "the home chain lists records that are malformed");
    drop_last_route();
    serve_page(SOURCE_LIST,
               json_pack("[o,o]", source_record('a', 1, ONES), source_record('a', 1, ONES)), NULL);
    EXPECT_FAILURE(compare(), "out of order");
    serve_page(SOURCE_LIST, json_pack("[o]", source_record('a', 1, NULL)), NULL);
    EXPECT_FAILURE(compare(), "malformed");
    serve_page(SOURCE_LIST, json_array(), "1000.gone");
    EXPECT_FAILURE(compare(), "cannot be listed");
    serve_page(SOURCE_LIST, NULL, NULL);
    EXPECT_FAILURE(compare(), "cannot be listed");
    assert_string_equal(changed_keys(), "");
}

static void a_watcher_freezes_before_an_import_replaces_the_forgery(void **state)
{
    (void)state;
    start_relay(1);
    relay->is_watcher = true;
    relay->feeds.generation = 1;
    serve_page(SOURCE_LIST, json_array(), NULL);
    serve_page(LINK_LIST, json_pack("[o]", link_record('7', 1)), NULL);
    serve_record("cargo/7", NULL);
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    assert_int_equal(change_status("state", json_string("frozen")), CR_FOUND);
    the_link.state = CR_LINK_OPEN; /* until the relayer reads it again */
    assert_false(compare());
    EXPECT_CALLS("freeze ");
}

/* ---- events ---- */

static void a_malformed_event_is_no_event_without_changes(void **state)
{
    (void)state;
    start_relay(1);
    assert_true(take(cr_relay_take_source_events, op_of("give", "cargo/1")));
    assert_true(take(cr_relay_take_source_events, op_of("check", "cargo/2")));
    assert_true(take(cr_relay_take_source_events, op_of("transfer", NULL)));
    assert_string_equal(changed_keys(), "1");
    assert_false(take(cr_relay_take_source_events, op_of("delete", NULL)));
    assert_false(take(cr_relay_take_source_events, op_of(NULL, NULL)));
    assert_false(take(cr_relay_take_source_events, NULL));
    assert_false(take(cr_relay_take_link_events, op_of("put", LINK "/1/at/cargo/1")));
    assert_false(take(cr_relay_take_link_events, op_of("event", NULL)));
    assert_false(take(cr_relay_take_link_events, accepted_event(LINK, NULL)));
}

static void a_record_from_before_the_start_is_proven_again(void **state)
{
    (void)state;
    start_relay(1);
    relay->feeds.first_commit = ACCEPTED;
    assert_true(take(cr_relay_take_link_events, import_put('a', 1)));
    relay->feeds.first_commit = ACCEPTED + 1;
    assert_true(take(cr_relay_take_link_events, import_put('b', 1)));
    assert_true(take(cr_relay_take_link_events, import_put('c', 0)));
    assert_string_equal(changed_keys(), "b");
}

static void a_watcher_checks_only_what_this_generation_of_its_link_accepts(void **state)
{
    (void)state;
    start_relay(1);
    relay->is_watcher = true;
    relay->feeds.generation = 2;
    assert_true(take(cr_relay_take_link_events, accepted_event(ONES, json_integer(2))));
    assert_true(take(cr_relay_take_link_events, accepted_event(LINK, json_integer(1))));
    assert_int_equal(relay->unchecked_count, 0);
    assert_true(take(cr_relay_take_link_events, accepted_event(LINK, json_integer(2))));
    assert_int_equal(relay->unchecked_count, 1);
}

/* ---- steps ---- */

static void events_wait_for_their_import_and_a_new_generation_starts_over(void **state)
{
    (void)state;
    start_relay(1);
    const char *const changes = "/v1/events?limit=1000&type";
    serve_page("/v1/state", json_array(), NULL);
    serve_events("/v1/events", json_array(), "1000");
    STEP_UNTIL(cr_authors_has(&relay->compared, 0));
    assert_true(relay->is_watcher);

    serve_events(changes, events_of(op_of("delete", "cargo/7")), "1001");
    STEP_UNTIL(relay->feeds.is_held);
    assert_int_equal(relay->commit_least, 1001);
    serve_events(changes, json_array(), "1001");
    serve_record("cargo/7", NULL);
    STEP_UNTIL(!relay->feeds.is_held);
    EXPECT_CALLS("import ");

    assert_int_equal(change_status("generation", json_integer(2)), CR_FOUND);
    relay->chores_us = 0;
    (void)cr_relay_step(relay);
    assert_true(cr_authors_is_empty(&relay->compared));
}

/* ---- what a forger can write ---- */

#define TWO_TO_63 "9223372036854775808"

static void a_huge_version_does_not_hide_its_commit(void **state)
{
    (void)state;
    start_watcher();
    json_t *events = accepted_after(forge(import_put('7', 1), "value", "version", TWO_TO_63));
    assert_true(cr_relay_take_link_events(relay, events));
    json_decref(events);
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    expect_watch("freeze ", 1);
}

static void a_huge_number_in_an_event_is_a_contradiction(void **state)
{
    (void)state;
    start_watcher();
    static const struct {
        const char *name, *digits, *calls;
    } rows[] = {
        {"commit", TWO_TO_63, "freeze "},
        {"commit", "9223372036854775807", ""},
        {"time_ms", "18446744073709551615", "freeze "},
    };
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        json_t *op = accepted_event(LINK, json_integer(1));
        relay->unchecked_count = 0;
        assert_true(
            take(cr_relay_take_link_events, forge(op, "data", rows[i].name, rows[i].digits)));
        expect_watch(rows[i].calls, 1);
    }
}

static void expect_comparison_freezes(void)
{
    cr_relay_forget_comparisons(relay);
    relay->unchecked_count = 0;
    sent.calls[0] = 0;
    for (uint32_t slices = 0; slices < 500 && sent.calls[0] == 0; slices++)
        (void)cr_relay_compare(relay, 0);
    assert_non_null(strstr(sent.calls, "freeze "));
    assert_true(cr_authors_is_empty(&relay->compared));
}

static void a_huge_number_in_a_record_is_a_contradiction(void **state)
{
    (void)state;
    start_watcher();
    static const char *const names[] = {"version", "commit", "time_ms"};
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        json_t *record = forge(link_record('7', 1), "value", names[i], "18446744073709551615");
        serve_page(LINK_LIST, json_pack("[o]", record), NULL);
        expect_comparison_freezes();
    }
}

/* The contract does not compare the commit of an epoch with that of its summary. */
static void a_huge_commit_in_the_status_is_a_contradiction(void **state)
{
    (void)state;
    start_watcher();
    assert_int_equal(change_status("prefix", json_string("\"" TWO_TO_63 "\\")), CR_FOUND);
    expect_watch("", 0);
    forge(routes[routes_count - 1].answer, "output", "commit", TWO_TO_63);
    assert_int_equal(cr_link_read(&the_link), CR_FOUND);
    assert_string_equal(cr_client_text(the_link.status, "prefix"), "\"" TWO_TO_63 "\\");
    expect_watch("freeze ", 0);
    relay->is_watcher = false;
    expect_watch("", 0);
}

static void an_unreadable_record_does_not_end_the_walk(void **state)
{
    (void)state;
    start_watcher();
    json_t *unreadable = forge(link_record('a', 1), "value", "version", "?");
    serve_page(LINK_LIST, json_pack("[o,o]", unreadable, link_record('b', 0)), NULL);
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    expect_comparison_freezes();
}

/* The source contradicts the commit only after the relayer has started over. */
static void an_unreadable_record_does_not_end_the_page(void **state)
{
    (void)state;
    start_watcher();
    serve_events("/v1/events", json_array(), "1000");
    STEP_UNTIL(cr_authors_has(&relay->compared, 0));
    serve_events("/v1/events?limit=1000&event",
                 accepted_after(forge(import_put('7', 1), "value", "version", "?")), "1001");
    STEP_UNTIL(relay->feeds.accepted == NULL);
    drop_last_route();
    STEP_UNTIL(relay->feeds.accepted != NULL);
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    expect_watch("freeze ", 1);
}

/* All imports fail after a forger has replaced the link's table. */
static void failing_imports_do_not_hold_up_a_watcher(void **state)
{
    (void)state;
    start_watcher();
    json_t *records = json_array();
    for (int i = 0; i < CR_LINK_RECORDS_MAX + 5; i++)
        json_array_append_new(records, source_record((char)('0' + i), 1, ONES));
    serve_page(SOURCE_LIST, records, NULL);
    serve_page(LINK_LIST, json_pack("[o]", link_record('z', 1)), NULL);
    serve_commit(ACCEPTED, NOW_MS, TWOS);
    expect_comparison_freezes();
    assert_true(json_object_size(relay->changed) <= CR_LINK_RECORDS_MAX);
}

static void a_pruned_commit_is_false_if_it_is_newer_than_a_kept_one(void **state)
{
    (void)state;
    start_watcher();
    note_accepted();
    json_object_set_new(serve_height(1000)->answer, "first_commit", json_integer(ACCEPTED + 1));
    serve_commit(ACCEPTED + 1, NOW_MS - 1, TWOS);
    expect_watch("freeze ", 1);
    refuse("/v1/commits", 503);
    expect_watch("", 1);
    serve_commit(ACCEPTED + 1, NOW_MS, TWOS);
    expect_watch("", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_failed_query_differs_from_a_contract_that_is_no_link),
        TEST(an_incomplete_status_changes_nothing),
        TEST(the_present_is_weighed_by_stake),
        TEST(one_node_of_three_counts_only_without_the_others),
        TEST(one_node_of_four_cannot_choose_the_present),
        TEST(nothing_is_sent_unless_the_dry_run_succeeds),
        TEST(a_large_bundle_arrives_whole_and_leaves_no_records),
        TEST(a_link_advances_after_a_third_of_its_period),
        TEST(new_keys_are_reached_through_an_earlier_epoch),
        TEST(new_keys_are_reached_through_the_end_of_a_gap),
        TEST(a_false_vote_or_table_is_not_sent),
        TEST(a_failed_read_is_no_gap_in_the_certificates),
        TEST(a_recovery_is_reported_if_more_than_a_third_has_signed),
        TEST(a_waiting_link_gets_only_the_table_of_its_origin),
        TEST(a_key_waits_until_its_import_is_final),
        TEST(a_false_or_old_proof_is_skipped_for_that_of_another_node),
        TEST(an_import_needs_a_quorum_of_endorsed_cosigners),
        TEST(invented_foreign_and_long_keys_cost_no_fee),
        TEST(a_cosigner_key_that_was_replaced_goes_with_every_import),
        TEST(no_failed_read_lets_a_single_import_succeed),
        TEST(two_nodes_of_four_decide_for_a_watcher),
        TEST(a_failed_read_neither_freezes_nor_confirms),
        TEST(a_missing_commit_is_false_once_its_time_has_passed),
        TEST(unchecked_commits_are_bounded),
        TEST(a_comparison_finds_each_kind_of_difference),
        TEST(a_bad_list_is_no_empty_list),
        TEST(a_watcher_freezes_before_an_import_replaces_the_forgery),
        TEST(a_malformed_event_is_no_event_without_changes),
        TEST(a_record_from_before_the_start_is_proven_again),
        TEST(a_watcher_checks_only_what_this_generation_of_its_link_accepts),
        TEST(events_wait_for_their_import_and_a_new_generation_starts_over),
        TEST(a_huge_version_does_not_hide_its_commit),
        TEST(a_huge_number_in_an_event_is_a_contradiction),
        TEST(a_huge_number_in_a_record_is_a_contradiction),
        TEST(a_huge_commit_in_the_status_is_a_contradiction),
        TEST(an_unreadable_record_does_not_end_the_walk),
        TEST(an_unreadable_record_does_not_end_the_page),
        TEST(failing_imports_do_not_hold_up_a_watcher),
        TEST(a_pruned_commit_is_false_if_it_is_newer_than_a_kept_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
