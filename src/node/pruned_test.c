/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a node whose log has a floor says what it does not know, and everything else is right.
 * Method: the HTTP interface over a real ledger. Each commit has one transaction. */
#include "node/testing/served.h"

/* A payment is executed in a commit that the node skips, and a faulty validator orders it again. */
static void a_forgotten_payment_is_never_expired(void **state)
{
    static const char unknown[] =
        "'state':'unknown','result':'pruned','first_commit':4,'outcome':'unknown'";
    const struct payment paid = sign_payment(2), unpaid = sign_payment(3), known = sign_payment(2);
    (void)state;
    order(&known);
    stop();
    skipping = true;
    order(&paid);
    execute();
    prune();
    start();
    submit(&paid, unknown);
    submit(&unpaid, "'result':'expired','outcome':'definite'");
    submit(&known, "'state':'final'");
    get(with_id("/v1/transactions/", paid.id, ""), "'outcome':'unknown'");
    has("'first_commit':4");
    get(with_id("/v1/ids/", paid.id, ""), "'first_commit':4");
    order(&paid);
    order(&unpaid);
    submit(&paid, unknown);
    get(with_id("/v1/transactions/", paid.id, ""), PRUNED);
    has("'outcome':'unknown'");
    get(with_id("/v1/transactions/", paid.id, "/contents"), PRUNED);
    get(with_id("/v1/transactions/", known.id, "/contents"), PRUNED);
    get(with_id("/v1/transactions/", unpaid.id, ""), "'state':'expired'");
    assert_int_equal(call("/v1/transactions/query", &paid.id, CR_HASH_BYTES)[0], 0);
    assert_int_equal(call("/v1/transactions/query", &unpaid.id, CR_HASH_BYTES)[0], 2);
}

/* The executor reports this result until the reader of the id has its answer. */
static const char *await_outcome(struct cr_api_result result)
{
    uint8_t row[CR_HASH_BYTES + 1] = {0}, byte;
    memcpy(row, result.id.bytes, CR_HASH_BYTES);
    const int fd =
        send_request("/v1/transactions/outcomes", "Prefer: wait=60\r\n", row, sizeof row);
    while (recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0) {
        cr_api_final(node.api, &result, 1);
        usleep(1000);
    }
    return receive(fd);
}

/* An expiry without a row stands for a late copy of a payment that the node has forgotten. */
static void a_reader_gets_the_outcomes_of_a_submission(void **state)
{
    static char submitted[sizeof answer];
    const struct payment paid = sign_payment(2), other = sign_payment(3);
    uint8_t rows[2][CR_HASH_BYTES + 1] = {0};
    (void)state;
    order(&paid);
    snprintf(submitted, sizeof submitted, "%s",
             call("/v1/transactions?operations=1", paid.framed, paid.count));
    memcpy(rows[0], paid.id.bytes, CR_HASH_BYTES);
    assert_string_equal(call("/v1/transactions/outcomes", rows, sizeof rows[0]), submitted);
    rows[0][CR_HASH_BYTES] = 1;
    call("/v1/transactions/outcomes", rows, sizeof rows);
    has("'operations':['ok']},");
    has("'state':'unknown','outcome':'unknown'}]}");
    await_outcome((struct cr_api_result){other.id, 1, 7, CR_RESULT_OK});
    has("'commit_index':1,'timestamp_ms':7001,'position':7}");
    await_outcome((struct cr_api_result){other.id, 1, 7, CR_RESULT_EXPIRED});
    has("'state':'unknown','outcome':'unknown'}]}");
    call("/v1/transactions/outcomes", rows, sizeof rows - 1);
    has("malformed");
    rows[1][CR_HASH_BYTES] = 4;
    call("/v1/transactions/outcomes", rows, sizeof rows);
    has("malformed");
}

/* Copies with a false signature stand before and after the payment in its commit. */
static void contents_have_the_signature_that_was_executed(void **state)
{
    static struct cr_log_floor floor;
    const struct payment paid = sign_payment(2);
    struct payment forged = paid;
    (void)state;
    forged.framed[paid.count - cr_alg_sig_bytes(test_key(0).alg)] = 'X';
    get(with_id("/v1/transactions/", paid.id, "/contents"), "unknown-transaction");
    tx_raw(world, forged.framed + 4, forged.count - 4);
    tx_raw(world, paid.framed + 4, paid.count - 4);
    order(&forged);
    get(with_id("/v1/transactions/", paid.id, "/contents"), "'timestamp_ms':7001,'position':1,");
    has("'amount':5}");
    has("'hex':'56"); /* V */
    submit(&paid, "'commit_index':1,'timestamp_ms':7001,");
    floor = next_floor();
    rising = &floor;
    get(with_id("/v1/transactions/", paid.id, "/contents"), PRUNED);
}

static void a_transaction_in_no_commit_has_no_contents(void **state)
{
    const struct payment late = sign_payment(1);
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(late.framed + 4, late.count - 4, &tx), CR_OK);
    assert_int_equal(cr_mempool_add(node.mempool, &tx, late.framed + 4), CR_OK);
    get(with_id("/v1/transactions/", late.id, "/contents"), "no-contents");
    has("'outcome':'unknown'");
    write_record("another", "at position 0");
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    cr_state_db_put_tx(node.db, &(struct cr_ledger_tx_result){
                                    .tx = &tx, .commit_index = 1, .result = CR_RESULT_EXPIRED});
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    get(with_id("/v1/transactions/", late.id, "/contents"), "no-contents");
    has("'state':'expired'");
}

static void write_old_records(void)
{
    write_record("deleted", "1");
    write_record("kept", "2");
    write_record("changed", "3");
}

/* The floor is 4, and "changed" was written again in commit 5. */
static void check_records(void)
{
    const struct cr_hash account = test_account(0);
    for (uint32_t i = 0; i < 2; i++) {
        get(i == 0 ? "/v1/state" : with_id("/v1/state?owner=", account, ""), "'kept','value':'2'");
        has("'changed','value':'5'");
        has_no("deleted");
    }
    get("/v1/state?cursor=3...", PRUNED);
    get("/v1/state/kept?at=4", "'value':'2'");
    get("/v1/state/kept?at=3", PRUNED);
    get("/v1/state/changed?at=4", PRUNED);
    get("/v1/state/deleted?at=5", "no-such-key");
    get("/v1/history/kept", "[{'version':2,'timestamp_ms':7002,'value':'2'");
    get("/v1/history/changed", "[{'version':5,'timestamp_ms':7005,'value':'5'");
    has("}],'first_commit':5}");
    has_no("'version':3");
    get("/v1/history/changed?cursor=3", PRUNED);
    get("/v1/history/deleted", PRUNED);
    get(with_id("/v1/accounts/", account, "/transactions"),
        "5,'timestamp_ms':7005,'position':0}],'first_commit':5}");
    get(with_id("/v1/accounts/", account, "/transactions?cursor=4.0"), PRUNED);
    get("/v1/commits", "[{'index':5,");
    get("/v1/commits?from=4", PRUNED);
    has("'first_commit':5");
}

static void records_outlive_their_commits(void **state)
{
    (void)state;
    write_old_records();
    write_record("deleted", NULL);
    prune();
    write_record("changed", "5");
    check_records();
    get("/v1/state?cursor=4...", "{'key':'changed','version':3,'pruned':true}");
}

/* The old index has a record that was deleted in a skipped commit. */
static void the_index_is_made_from_the_state(void **state)
{
    (void)state;
    write_old_records();
    wait_for_index();
    stop();
    skipping = true;
    write_record("deleted", NULL);
    prune();
    write_record("changed", "5");
    for (uint32_t i = 0; i < 2; i++) {
        start();
        check_records();
        get("/v1/state?cursor=4...", PRUNED); /* "changed" would be missing */
        if (i == 0) stop();
    }
}

static void the_floor_rises_during_a_read(void **state)
{
    static const char *const paths[] = {"/v1/commits?from=1", "/v1/state/a?at=3", "/v1/history/a"};
    static struct cr_log_floor floor;
    (void)state;
    for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
        write_record("a", "old");
        write_record("a", NULL);
        wait_for_index();
        floor = next_floor();
        rising = &floor;
        get(paths[i], PRUNED);
        assert_null(rising);
    }
    stop();
    write_record("b", "pruned while the index reads it");
    floor = next_floor();
    rising = &floor;
    start();
    get("/v1/state", "[{'key':'b'");
}

static void the_status_needs_no_row(void **state)
{
    (void)state;
    stop();
    skipping = world->closing = true;
    execute();
    prune();
    start();
    get("/v1/node/status", with_id("'commit_digest':'", world_head(world)->commit_digest, "'"));
    has("'first_commit':2");
    get("/v1/commits", "{'commits':[],'first_commit':2}");
}

static void a_search_wakes_the_builder(void **state)
{
    (void)state;
    write_record("a", "1");
    wait_for_index();
    is_silent = true;
    write_record("b", "2");
    get("/v1/history/b", "'value':'2'");
}

/* ---- with a history ---- */

/* Of three writes in a commit, the last one fails. The index is that of the log, then one that is
 * made from the history. */
static void versions_outlive_the_log(void **state)
{
    static char before[sizeof answer];
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        tx_begin(world, i / 2, 0);
        tx_put(world, "a", (const char *[]){"replaced", "counts", "of another owner"}[i]);
        tx_end(world);
    }
    execute();
    write_record("a", NULL);
    snprintf(before, sizeof before, "%s", call("/v1/history/a", NULL, 0));
    has("'value':'counts'");
    save_history();
    prune();
    assert_string_equal(call("/v1/history/a", NULL, 0), before);
    stop();
    remove_tree(path_of("index").text);
    start();
    assert_string_equal(call("/v1/history/a", NULL, 0), before);
}

static void an_index_of_the_state_never_passes_for_the_whole_history(void **state)
{
    (void)state;
    write_record("a", "old");
    write_record("a", NULL);
    save_history();
    prune();
    stop();
    remove_tree(path_of("index").text);
    assert_int_equal(rename(path_of("history").text, path_of("away").text), 0);
    start();
    get("/v1/history/a", PRUNED);
    stop();
    remove_tree(path_of("history").text);
    assert_int_equal(rename(path_of("away").text, path_of("history").text), 0);
    start();
    for (uint32_t i = 0; i < 30000 && strstr(call("/v1/history/a", NULL, 0), "'status':503"); i++)
        usleep(1000);
    has("'value':'old'");
}

/* ---- gaps ---- */

/* As after a backfill that has found nothing. */
static void settle_history(void)
{
    pthread_mutex_lock(&node.history->lock);
    node.history->is_settled = true;
    pthread_mutex_unlock(&node.history->lock);
}

static void await_answer(const char *path, const char *part)
{
    for (uint32_t i = 0; i < 3000 && !strstr(call(path, NULL, 0), part); i++) {
        settle_history();
        cr_index_wake(node.index);
        usleep(10 * 1000);
    }
    has(part);
}

static void give_record(const char *key)
{
    tx_begin(world, 0, 0);
    cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_GIVE,
                                               .key = (const uint8_t *)key,
                                               .key_bytes = (uint32_t)strlen(key),
                                               .to = test_account(1)});
    tx_end(world);
    execute();
}

#define FIRST_GAP  "history/000000000005-000000000006.piece"
#define SECOND_GAP "history/000000000009-000000000009.piece"

/* The pieces end with commits 4, 6, 8 and 9. Each value is the number of its commit. */
static void write_four_pieces(void)
{
    write_record("often", "1");
    write_record("once", "2");
    tx_begin(world, 0, 0);
    tx_put(world, "brief", "3");
    tx_delete(world, "brief");
    tx_end(world);
    write_record("deleted", "3");
    write_record("given", "4");
    save_history();
    write_record("deleted", NULL);
    write_record("given", "6");
    save_history();
    write_record("often", "7");
    give_record("given");
    save_history();
    write_record("often", "9");
    save_history();
    while (cr_history_check(node.history, node.submit_reader, UINT64_MAX, &failure) == CR_OK)
        continue;
    prune();
    write_record("often", "10");
    wait_for_index();
}

static void lose_two_pieces(void)
{
    write_four_pieces();
    stop();
    assert_int_equal(rename(path_of(FIRST_GAP).text, path_of("away").text), 0);
    assert_int_equal(unlink(path_of(SECOND_GAP).text), 0);
    start();
    await_answer("/v1/state/often?at=1", "'value':'1'");
}

static void check_versions_around_gaps(void)
{
    get("/v1/history/often",
        "}],'gap':{'first_commit':9,'last_commit':9,'cursor':'9'},'first_commit':10}");
    has_no("'version':7");
    get("/v1/history/often?cursor=9", "[{'version':7,");
    has("}],'gap':{'first_commit':5,'last_commit':6,'cursor':'5'},'first_commit':7}");
    get("/v1/history/often?cursor=7", "[],'gap':{'first_commit':5,");
    get("/v1/history/often?cursor=6", PRUNED);
    get("/v1/history/often?cursor=5", "[{'version':1,");
    has_no("first_commit");
    get("/v1/history/often?cursor=1", "'versions':[]}");
    get("/v1/history/once", "'transaction':"); /* the state shows that no gap has written it */
    has_no("first_commit");
    get("/v1/history/deleted", PRUNED);
    has("'cursor':'9'");
    get("/v1/history/given", "'given':true");
    has_no("'value':'4'");
    get("/v1/history/never", PRUNED);
    has_no("'gap'");
}

static void check_states_around_gaps(void)
{
    get("/v1/state/deleted?at=2", "no-such-key");
    get("/v1/state/deleted?at=4", "'value':'3'");
    get("/v1/state/deleted?at=5", PRUNED);
    get("/v1/state/deleted?at=7", PRUNED);
    has("'first_commit':10");
    get("/v1/state/brief?at=4", "no-such-key");
    get("/v1/state/brief?at=7", PRUNED); /* the gap may have written it again */
    get("/v1/state/never?at=7", PRUNED);
    get("/v1/state/often?at=8", "'value':'7'");
    get("/v1/state/often?at=9", PRUNED);
    get("/v1/state?at=3", "'deleted','value':'3'");
    has_no("given");
    get("/v1/state?at=7", PRUNED);
    get("/v1/state", "'given','value':'6'");
    has_no("deleted");
}

static void check_transactions_around_gaps(const char *route)
{
    static const char *const pages[][3] = {
        {"", "'commit_index':10,", "'cursor':'9.0'"},
        {"?cursor=9.0", "'commit_index':7,", "'last_commit':6,'cursor':'5.0'"},
        {"?cursor=6.0", PRUNED, "'first_commit':10"},
        {"?cursor=5.0", "'commit_index':4,", "'commit_index':1,"},
    };
    for (uint32_t i = 0; i < CR_COUNT_OF(pages); i++) {
        char path[320];
        snprintf(path, sizeof path, "%s%s", route, pages[i][0]);
        get(path, pages[i][1]);
        has(pages[i][2]);
        has_no("'next'"); /* a client that knows no gaps must stop */
    }
    has_no("first_commit");
}

/* With the index from before the loss, after a restart, and with an index from the state. */
static void a_gap_hides_only_what_it_may_have_changed(void **state)
{
    (void)state;
    lose_two_pieces();
    for (uint32_t turn = 0; turn < 3; turn++) {
        check_versions_around_gaps();
        check_states_around_gaps();
        check_transactions_around_gaps("/v1/transactions/latest");
        check_transactions_around_gaps(with_id("/v1/accounts/", test_account(0), "/transactions"));
        stop();
        if (turn == 1) remove_tree(path_of("index").text);
        start();
        await_answer("/v1/state/often?at=1", "'value':'1'");
    }
    write_record("once", "11");
    get("/v1/state/once?at=10", "'value':'2'");
    get("/v1/node/status", "'earlier_commits':[{'first_commit':1,'last_commit':4},{");
}

static void searches_follow_a_gap_that_closes_and_a_piece_that_goes(void **state)
{
    (void)state;
    lose_two_pieces();
    stop();
    assert_int_equal(rename(path_of("away").text, path_of(FIRST_GAP).text), 0);
    start();
    await_answer("/v1/state?at=7", "'given','value':'6'");
    has_no("deleted");
    get("/v1/history/given?limit=1", "'value':'6'");
    assert_true(cr_history_trim(node.history, (struct cr_history_limits){0}));
    await_answer("/v1/state/often?at=1", PRUNED);
    get("/v1/state/deleted?at=7", "no-such-key");
}

/* The index still has the rows of the piece; then it is rebuilt without them. */
static void damage_that_no_peer_repairs_is_a_gap(void **state)
{
    (void)state;
    write_four_pieces();
    assert_int_equal(truncate(path_of(SECOND_GAP).text, 10), 0);
    get("/v1/history/often", "'status':503");
    await_answer("/v1/history/often", "'last_commit':9,'cursor':'9'},'first_commit':10}");
    get("/v1/history/often?cursor=9", "'value':'1'");
    cr_index_condemn(node.index);
    await_answer("/v1/history/never", PRUNED);
    await_answer("/v1/history/often?cursor=9", "'value':'1'");
}

/* As at a lone validator. Its index is rebuilt, and must outlast a restart. */
static void the_index_passes_a_commit_that_the_log_has_lost(void **state)
{
    (void)state;
    write_record("a", "1");
    const uint64_t sequence = cr_log_end(node.log).sequence;
    write_record("a", "2");
    write_record("a", "3");
    wait_for_index();
    lost_sequence = sequence;
    save_history();
    settle_history();
    cr_index_condemn(node.index);
    await_answer("/v1/history/never", PRUNED);
    stop();
    start();
    get("/v1/history/a", "'value':'3'");
    await_answer("/v1/history/a", "'gap':{'first_commit':2,'last_commit':2,");
    get("/v1/history/a?cursor=2", "'value':'1'");
    lost_sequence = 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_forgotten_payment_is_never_expired, begin, end),
        cmocka_unit_test_setup_teardown(a_reader_gets_the_outcomes_of_a_submission, begin, end),
        cmocka_unit_test_setup_teardown(contents_have_the_signature_that_was_executed, begin, end),
        cmocka_unit_test_setup_teardown(a_transaction_in_no_commit_has_no_contents, begin, end),
        cmocka_unit_test_setup_teardown(records_outlive_their_commits, begin, end),
        cmocka_unit_test_setup_teardown(the_index_is_made_from_the_state, begin, end),
        cmocka_unit_test_setup_teardown(the_floor_rises_during_a_read, begin, end),
        cmocka_unit_test_setup_teardown(the_status_needs_no_row, begin, end),
        cmocka_unit_test_setup_teardown(a_search_wakes_the_builder, begin, end),
        cmocka_unit_test_setup_teardown(versions_outlive_the_log, begin, end),
        cmocka_unit_test_setup_teardown(an_index_of_the_state_never_passes_for_the_whole_history,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_gap_hides_only_what_it_may_have_changed, begin_with_gives,
                                        end),
        cmocka_unit_test_setup_teardown(searches_follow_a_gap_that_closes_and_a_piece_that_goes,
                                        begin_with_gives, end),
        cmocka_unit_test_setup_teardown(damage_that_no_peer_repairs_is_a_gap, begin, end),
        cmocka_unit_test_setup_teardown(the_index_passes_a_commit_that_the_log_has_lost, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
