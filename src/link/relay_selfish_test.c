/* SPDX-License-Identifier: Apache-2.0 */
/* Anybody may call the link. No valid call may keep a relayer or a watcher from its work. */
#include "link/testing/steps.h"

static void see_change(void)
{
    assert_true(take(cr_relay_take_source_events, op_of("delete", "cargo/7")));
}

static void see_wishes(int count)
{
    for (int i = 0; i < count; i++) {
        json_t *op = json_pack("{s:s, s:s, s:s, s:o}", "op", "event", "name", "wanted", "account",
                               LINK, "data", json_sprintf("cargo/w%d", i));
        assert_true(take(cr_relay_take_link_events, op));
    }
}

static void see_unproven(json_t *put)
{
    assert_true(take(cr_relay_take_link_events, forge(put, "value", "doubt", "\"unproven\"")));
}

/* A payee imports any absence twice, first without witnesses, and leaves out its revocation. */
static void work_that_another_relayer_invents_buys_it_no_time(void **state)
{
    (void)state;
    start_relay(1);
    cr_relay_stand_by(relay);
    see_change();
    relay->turn.import_us = 1;
    see_unproven(import_put('a', 0));
    assert_true(take(cr_relay_take_link_events, import_put('a', 0)));
    note_change("cargo/b", true); /* a node lists it */
    assert_true(take(cr_relay_take_link_events, import_put('b', 0)));
    assert_string_equal(changed_keys(), "7");
    assert_int_equal(relay->turn.import_us, 1);
}

static void an_unproven_absence_does_not_hold_back_the_events_of_the_source(void **state)
{
    (void)state;
    start_relay(1);
    see_unproven(import_put('a', 0));
    assert_string_equal(changed_keys(), "a");
    assert_int_equal(cr_relay_count_changes(relay), 0);
}

static void a_change_passes_waiting_wishes(void **state)
{
    (void)state;
    start_relay(1);
    see_wishes(CR_LINK_RECORDS_MAX);
    see_change();
    refuse("/v1/proofs?keys=636172676f2f37,", 403); /* cargo/7 comes first */
    EXPECT_FAILURE(cr_relay_import(relay), "403");
}

static void a_relayer_can_keep_its_money_for_changes(void **state)
{
    (void)state;
    start_relay(1);
    relay->ignores_wishes = true;
    see_wishes(1);
    see_unproven(import_put('a', 0));
    see_change();
    assert_string_equal(changed_keys(), "7");
}

static void serve_balance(int balance)
{
    serve("/v1/accounts/", json_pack("{s:s, s:i, s:i, s:i}", "id", TWOS, "balance", balance,
                                     "registered_at", 1, "commit_index", 9));
}

/* Each transaction costs 10. */
static void start_paying_relay(void)
{
    start_relay(1);
    json_object_set_new(serve_trial("ok")->answer, "quote",
                        json_pack("{s:i, s:[i]}", "fee", 10, "fuel", 1000));
}

static bool import_wish(void)
{
    serve_record("cargo/w0", NULL);
    see_wishes(1);
    return cr_relay_import(relay);
}

static void expect_unserved_wish(const char *reason)
{
    assert_true(import_wish());
    EXPECT_CALLS("");
    if (strstr(the_link.why, reason) == NULL) fail_msg("the reason is: %s", the_link.why);
}

static void expect_import_of_change(void)
{
    serve_record("cargo/7", "cleared");
    note_change("cargo/7", false);
    assert_true(cr_relay_import(relay));
    EXPECT_CALLS("import ");
}

/* Changes neither use the budget nor need it. */
static void wishes_cost_a_hundredth_of_the_balance_in_a_day(void **state)
{
    (void)state;
    start_paying_relay();
    serve_balance(2000);
    expect_import_of_change();
    assert_true(import_wish() && import_wish());
    EXPECT_CALLS("import import ");
    expect_unserved_wish("--request-budget");
    see_wishes(3);
    expect_import_of_change();
    assert_string_equal(changed_keys(), "");

    relay->budget.given = 30;
    assert_true(import_wish());
    EXPECT_CALLS("import ");
    expect_unserved_wish("have cost 30");
    relay->budget.day_end_us = 1;
    assert_true(import_wish() && import_wish());
    EXPECT_CALLS("import import ");
}

static void an_unknown_balance_delays_only_wishes(void **state)
{
    (void)state;
    start_paying_relay();
    refuse("/v1/accounts/", 403);
    assert_true(import_wish());
    EXPECT_CALLS("import ");
    expect_unserved_wish("403");
    expect_import_of_change();
    assert_string_equal(changed_keys(), "0");
}

/* The source has deleted cargo/7 while no relayer ran. */
static void wishes_do_not_hold_back_a_comparison(void **state)
{
    (void)state;
    start_relay(1);
    cr_relay_stand_by(relay);
    relay->turn.import_us = UINT64_MAX;
    relay->commit_least = 1000;
    serve_page(SOURCE_LIST, json_array(), NULL);
    serve_page(LINK_LIST, json_pack("[o]", link_record('7', 1)), NULL);
    see_wishes(CR_LINK_RECORDS_MAX);
    for (int slice = 0; slice < 10 && cr_relay_count_changes(relay) == 0; slice++)
        assert_true(cr_relay_compare(relay, 0));
    assert_int_equal(cr_relay_count_changes(relay), 1);
}

/* The link would skip it, and the key would stay unproven. */
static void a_proof_from_before_an_unproven_import_is_not_sent(void **state)
{
    (void)state;
    start_relay(1);
    serve_record("cargo/7", "cleared");
    see_unproven(forge(import_put('7', 1), "value", "commit", "1003"));
    EXPECT_FAILURE(cr_relay_import(relay), "behind");
    serve_record("cargo/7", "cleared");
    assert_true(cr_relay_import(relay));
    EXPECT_CALLS("import ");
}

/* Another relayer moves the link by one epoch, which leaves retired keys in force. */
static void a_short_advance_does_not_prolong_the_wait(void **state)
{
    (void)state;
    start_relay(1);
    rotate(3);
    serve_epoch(9, SEATS);
    cr_relay_stand_by(relay);
    assert_true(cr_relay_keep_up(relay));
    relay->turn.advance_us = 1;
    assert_int_equal(change_status("epoch", json_integer(FIRST_EPOCH + 1)), CR_FOUND);
    the_link.epoch = FIRST_EPOCH; /* the next step finds that out */
    (void)cr_relay_step(relay);
    EXPECT_CALLS("advance ");
}

static void true_commits_do_not_displace_an_unchecked_one(void **state)
{
    (void)state;
    const uint32_t middle = CR_RELAY_UNCHECKED_MAX / 2;
    start_watcher();
    serve_commit(ACCEPTED, NOW_MS, ONES);
    relay->unchecked_count = CR_RELAY_UNCHECKED_MAX;
    relay->unchecked[middle].index = 77;
    note_accepted();
    assert_int_equal(relay->unchecked[middle].index, 77);
}

/* The link is open again before the relayer sees that it waits. */
static void a_relayer_that_is_named_as_a_watcher_begins_to_watch(void **state)
{
    (void)state;
    start_watcher();
    serve_events("/v1/events", json_array(), "1000");
    assert_int_equal(change_status("watchers", json_array()), CR_FOUND);
    STEP_UNTIL(!relay->is_watcher);
    assert_int_equal(change_status("watchers", json_pack("[s]", TWOS)), CR_FOUND);
    relay->chores_us = 0;
    (void)cr_relay_step(relay);
    assert_true(relay->is_watcher);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(work_that_another_relayer_invents_buys_it_no_time),
        TEST(an_unproven_absence_does_not_hold_back_the_events_of_the_source),
        TEST(a_change_passes_waiting_wishes),
        TEST(a_relayer_can_keep_its_money_for_changes),
        TEST(wishes_cost_a_hundredth_of_the_balance_in_a_day),
        TEST(an_unknown_balance_delays_only_wishes),
        TEST(wishes_do_not_hold_back_a_comparison),
        TEST(a_proof_from_before_an_unproven_import_is_not_sent),
        TEST(a_short_advance_does_not_prolong_the_wait),
        TEST(true_commits_do_not_displace_an_unchecked_one),
        TEST(a_relayer_that_is_named_as_a_watcher_begins_to_watch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
