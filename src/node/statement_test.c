/* SPDX-License-Identifier: Apache-2.0 */
/* Statements against the balances that the ledger had after each commit, and what they cost. */
#include "node/testing/served.h"

#include <inttypes.h>

#include "ledger/accounts.h"
#include "store/history/history_internal.h"

enum { COMMITS_MAX = 400, TXS_PER_COMMIT = 40 };

static uint64_t balances[COMMITS_MAX] = {WORLD_BALANCE}; /* of account 1 */
static _Atomic uint32_t seeks, replays;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(cr_rows_cursor_seek) __real_cr_rows_cursor_seek, __wrap_cr_rows_cursor_seek;
enum cr_err __wrap_cr_rows_cursor_seek(struct cr_rows_cursor *cursor, const uint8_t *key,
                                       uint32_t key_bytes, struct cr_batch_record *out)
{
    seeks++;
    return __real_cr_rows_cursor_seek(cursor, key, key_bytes, out);
}

__typeof__(cr_replay_commit) __real_cr_replay_commit, __wrap_cr_replay_commit;
enum cr_err __wrap_cr_replay_commit(struct cr_replay *replay, struct cr_place from,
                                    cr_replay_each *each, void *context)
{
    replays++;
    return __real_cr_replay_commit(replay, from, each, context);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

static uint64_t end_commit(void)
{
    const uint64_t commit = world_head(world)->index + 1;
    struct cr_account account;
    const struct cr_hash id = test_account(1);
    execute();
    assert_int_equal(cr_state_reader_begin(node.submit_reader), CR_OK);
    assert_true(cr_ledger_find_account(cr_state_reader_state(node.submit_reader), &id, &account));
    assert_int_equal(cr_state_reader_end(node.submit_reader), CR_OK);
    assert_true(commit < COMMITS_MAX);
    balances[commit] = account.balance;
    return commit;
}

/* Accounts 0 and 1 pay each other. Returns the last commit. */
static uint64_t trade(uint32_t commits)
{
    for (uint32_t i = 0; i < commits * TXS_PER_COMMIT; i++) {
        tx_begin(world, i % 2, 0);
        tx_transfer(world, 1 - i % 2, 1 + i % 97);
        tx_end(world);
        if ((i + 1) % TXS_PER_COMMIT == 0) end_commit();
    }
    return world_head(world)->index;
}

static void statement(const char *query, const char *part)
{
    char path[128];
    snprintf(path, sizeof path, "/statement?%s", query);
    for (uint32_t i = 0; i < 30000; i++) {
        if (!strstr(call(with_id("/v1/accounts/", test_account(1), path), NULL, 0), "is behind"))
            break;
        usleep(1000);
    }
    has(part);
}

static void expect_commit(uint64_t commit)
{
    char query[64], part[64];
    snprintf(query, sizeof query, "from=%" PRIu64 "&to=%" PRIu64, commit, commit);
    snprintf(part, sizeof part, "'opening':%" PRIu64 ",'closing':%" PRIu64 ",",
             balances[commit - 1], balances[commit]);
    statement(query, part);
    has_no("'next'");
}

static void expect_all_from(uint64_t first)
{
    for (uint64_t commit = first; commit <= world_head(world)->index; commit++)
        expect_commit(commit);
}

static void rebuild_index(void)
{
    stop();
    assert_int_equal(cr_index_delete(&cr_files_system, path_of("index").text, &failure), CR_OK);
    start();
}

static void a_page_can_end_within_a_transaction(void **state)
{
    (void)state;
    tx_begin(world, 0, CR_TX_INDEPENDENT);
    tx_transfer(world, 1, 5);
    tx_transfer(world, 2, 6);
    tx_transfer(world, 1, 5000);
    tx_transfer(world, 1, 7);
    tx_put(world, "order/17", "");
    tx_end(world);
    end_commit();
    statement("limit=1", "'reference':'order/17','amount':5,'balance':1005}],'next':'1.1.1.1.0'");
    trade(1);
    statement("cursor=1.1.1.1.0", "'amount':7,'balance':1012}]}");
    has("'opening':1000,'closing':1012");
    has_no("'amount':5,");
    statement("cursor=1.1.1.1.0&from=1", "'status':400");
    statement("cursor=2.2.0.1.0", "'status':400");
    statement("cursor=0.1.0.0.0", "'status':400");
}

static void both_times_belong_to_the_period(void **state)
{
    (void)state;
    trade(4);
    statement("from_ms=7002&to_ms=7003&limit=1", "'from_commit':2,'to_commit':3");
    has_no("'open'");
    statement("to_ms=7004&limit=1", "'open':true");
    statement("to_ms=7000", "'opening':1000,'closing':1000,'rows':[]");
    statement("from_ms=9000", "'from_commit':5,'to_commit':4");
    statement("from_ms=2&to_ms=1", "'status':400");
}

static void a_pruned_period_is_refused_and_a_later_one_is_right(void **state)
{
    (void)state;
    trade(20);
    prune();
    trade(30);
    statement("from=20", PRUNED);
    statement("from_ms=7020", PRUNED);
    statement("to_ms=7005", PRUNED);
    expect_all_from(21);
    rebuild_index();
    expect_all_from(21);
}

/* Version 0.4.0 prolongs the extent of the index, but adds no balances. */
static void commits_that_an_older_version_has_indexed_are_added(void **state)
{
    (void)state;
    trade(20);
    wait_for_index();
    cr_index_builder_stop(node.index_builder);
    node.index_builder = NULL;
    assert_true(cr_index_put_commit(node.index, trade(20)));
    stop();
    start();
    trade(20);
    expect_all_from(1);
}

/* A commit without transactions, in which account 1 gains 7 units. */
static void pay_treasury(bool is_noted)
{
    const struct cr_hash id = test_account(1), other = test_account(2);
    const struct cr_ledger_commit commit = {.index = world_head(world)->index + 1};
    uint8_t movement[CR_MOVEMENT_BYTES] = {CR_MOVEMENT_TREASURY, [1 + CR_HASH_BYTES] = 7};
    memcpy(movement + 1, id.bytes, CR_HASH_BYTES);
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    assert_int_equal(cr_accounts_debit(&world->host.state, &other, 7), CR_RESULT_OK);
    assert_int_equal(cr_accounts_credit(&world->host.state, &id, 7), CR_RESULT_OK);
    const struct cr_commit_row row = {.index = commit.index,
                                      .position = world_log_commit(world, node.log, node.db),
                                      .has_movements = is_noted};
    cr_state_db_put_commit(node.db, &row);
    if (is_noted)
        cr_state_db_put_movements(node.db, &commit, UINT32_MAX, (struct cr_movements){movement, 1});
    world_commit(world);
    assert_int_equal(cr_state_db_end(node.db, world_head(world), &failure), CR_OK);
    cr_index_wake(node.index);
}

static void the_end_of_an_epoch_has_a_row_in_log_and_history(void **state)
{
    (void)state;
    pay_treasury(true);
    trade(1);
    statement("to=1", "'kind':'treasury','amount':7,'balance':1007}]");
    save_history();
    prune();
    rebuild_index();
    statement("to=1", "'kind':'treasury','amount':7,'balance':1007}]");
    has_no("'transaction'");
}

/* Replaces the only piece, as a backfill does. Its one movement gets this amount. */
static void replace_piece(uint32_t source, uint8_t amount)
{
    struct cr_history_cursor cursor = {.history = node.history};
    uint8_t movement[CR_MOVEMENT_BYTES];
    assert_int_equal(cr_history_cursor_open(&cursor, 1), CR_OK);
    assert_int_equal(cr_piece_load(cursor.piece, 0), CR_OK);
    struct cr_piece_writer *writer =
        cr_piece_create(&node.history->folder, "fetching", &cursor.piece->start);
    for (struct cr_history_item item; cr_piece_next(cursor.piece, &item) == CR_OK;) {
        if (item.movements.count > 0) {
            item.movements.bytes = memcpy(movement, item.movements.bytes, sizeof movement);
            movement[1 + CR_HASH_BYTES] = amount;
        }
        cr_piece_add(writer, &item);
    }
    cr_history_cursor_close(&cursor);
    assert_int_equal(cr_history_add(node.history, writer, source, &failure), CR_OK);
    cr_piece_writer_free(writer);
}

/* Asks each route that shows movements. */
static void expect_marks(struct cr_hash tx, void (*expect)(const char *))
{
    static const char *const lists[] = {"/v1/commits?from=1&limit=1&transactions=1",
                                        "/v1/commits?from=2&limit=1&transactions=1",
                                        "/v1/events?after=0.0&type=movement&limit=1",
                                        "/v1/events?after=0.0&limit=1", "/v1/transactions/latest"};
    wait_for_index();
    for (size_t i = 0; i < CR_COUNT_OF(lists); i++) {
        get(lists[i], "'timestamp_ms'");
        expect("'unconfirmed':true");
        has_no("'unconfirmed':true,'binary'"); /* version 0.4.0 would export it */
    }
    get(with_id("/v1/transactions/", tx, "/contents"), "'final'");
    expect("'unconfirmed':true");
    get(with_id("/v1/accounts/", test_account(1), "/transactions?details=1"), "'operations'");
    expect("'unconfirmed':true");
}

/* One peer supplies commits 1 and 2 with a false amount. Later the others supply the true one. */
static void amounts_from_one_peer_are_marked_and_give_no_statement(void **state)
{
    (void)state;
    pay_treasury(true);
    tx_begin(world, 0, 0);
    tx_transfer(world, 1, 5);
    const struct cr_hash tx = tx_end(world);
    end_commit();
    save_history();
    prune();
    replace_piece(3, 99);
    statement("to=1", "'status':503");
    rebuild_index();
    expect_marks(tx, has);
    stop();
    start();
    statement("from=2", "'first_commit':3");
    has("commit 2 from only one peer");
    expect_commit(end_commit());

    replace_piece(CR_FROM_PEERS, 7);
    end_commit();
    wait_for_index(); /* the builder may have looked at the pieces just before */
    end_commit();
    expect_marks(tx, has_no);
    statement("to=1", "'kind':'treasury','amount':7,'balance':1007}]");
}

/* As after version 0.3.0. */
static void money_that_no_posting_explains_prevents_a_statement(void **state)
{
    (void)state;
    pay_treasury(false);
    statement("from=1", PRUNED);
    pay_treasury(true);
    statement("from=1", "'first_commit':2");
    statement("from=2", "'opening':1007,'closing':1014");
}

static void so_it_does_if_the_beginning_is_pruned(void **state)
{
    (void)state;
    write_record("old", "1");
    prune();
    pay_treasury(false);
    pay_treasury(true);
    statement("from=2", "'first_commit':3");
    statement("from=3", "'opening':1007,'closing':1014");
}

static void expect_cheap(uint64_t commit)
{
    wait_for_index();
    seeks = replays = 0;
    expect_commit(commit);
    print_message("commit %" PRIu64 " of %" PRIu64 ": %u seeks, %u commits read\n", commit,
                  world_head(world)->index, seeks, replays);
    assert_true(seeks < 12 * CR_MONEY_ROWS_PER_SUM);
    assert_in_range(replays, 1, 1 + TXS_PER_COMMIT / CR_TURN_STEPS_MIN); /* once for each turn */
}

/* All payments are of this account, which is the worst case. */
static void ten_times_the_history_costs_no_more(void **state)
{
    (void)state;
    trade(36);
    expect_cheap(18);
    trade(324);
    expect_cheap(18);
    expect_cheap(342);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_page_can_end_within_a_transaction, begin, end),
        cmocka_unit_test_setup_teardown(both_times_belong_to_the_period, begin, end),
        cmocka_unit_test_setup_teardown(a_pruned_period_is_refused_and_a_later_one_is_right, begin,
                                        end),
        cmocka_unit_test_setup_teardown(commits_that_an_older_version_has_indexed_are_added, begin,
                                        end),
        cmocka_unit_test_setup_teardown(money_that_no_posting_explains_prevents_a_statement, begin,
                                        end),
        cmocka_unit_test_setup_teardown(so_it_does_if_the_beginning_is_pruned, begin, end),
        cmocka_unit_test_setup_teardown(the_end_of_an_epoch_has_a_row_in_log_and_history, begin,
                                        end),
        cmocka_unit_test_setup_teardown(amounts_from_one_peer_are_marked_and_give_no_statement,
                                        begin, end),
        cmocka_unit_test_setup_teardown(ten_times_the_history_costs_no_more, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
