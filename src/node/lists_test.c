/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: lists and searches depend only on their commit. Method: the HTTP interface over a real
 * ledger, with the commits in the log and then in the history. */
#include "node/testing/served.h"

static const char *first_digits(struct cr_hash id, uint32_t digits)
{
    static char path[256];
    snprintf(path, sizeof path, "%s", with_id("/v1/ids/", id, ""));
    path[strlen("/v1/ids/") + digits] = 0;
    return path;
}

/* Follows the cursors, and returns the places as "COMMIT.POSITION ...". */
static const char *list_latest(const char *query)
{
    static char places[256];
    char path[128], cursor[48] = "";
    const char *next;
    size_t count = 0;
    places[0] = 0;
    do {
        snprintf(path, sizeof path, "/v1/transactions/latest?%s%s", query, cursor);
        get(path, "'transactions':");
        for (const char *at = answer; (at = strstr(at, "'commit_index':")) != NULL; at++) {
            unsigned commit, position;
            /* NOLINTNEXTLINE(cert-err34-c): the numbers are compared below */
            assert_int_equal(sscanf(at, "'commit_index':%u,'position':%u", &commit, &position), 2);
            count +=
                (size_t)snprintf(places + count, sizeof places - count, "%u.%u ", commit, position);
        }
        next = strstr(answer, "'next':'");
        if (next)
            snprintf(cursor, sizeof cursor, "&cursor=%.*s", (int)strcspn(next + 8, "'"), next + 8);
    } while (next);
    return places;
}

/* Commit 1 has duplicates, so its positions exceed its number of transactions. Commit 2 is empty.
 * Pages of any size give the same list, from the log and from the history. */
static void the_latest_transactions_come_newest_first(void **state)
{
    static const char all[] = "3.0 1.5 1.4 1.3 1.0 ";
    const struct payment paid = sign_payment(2);
    (void)state;
    assert_string_equal(list_latest("limit=1"), "");
    for (uint32_t i = 0; i < 3; i++)
        tx_raw(world, paid.framed + 4, paid.count - 4);
    for (uint32_t i = 0; i < 3; i++) {
        tx_begin(world, i / 2, 0);
        tx_put(world, "a", (const char *[]){"first", "second", "of another owner"}[i]);
        tx_end(world);
    }
    duplicates = 2;
    execute();
    execute();
    write_record("b", "last");
    for (uint32_t turn = 0; turn < 2; turn++) {
        assert_string_equal(list_latest("limit=1"), all);
        assert_string_equal(list_latest("limit=2"), all);
        assert_string_equal(list_latest("limit=100"), all);
        assert_string_equal(list_latest("after=1"), "3.0 ");
        get("/v1/transactions/latest?limit=1&cursor=2.0", "'position':5");
        has_no("'position':4");
        if (turn > 0) break;
        save_history();
        prune();
    }
    get("/v1/transactions/latest?cursor=9.0", "no-such-commit");
    get("/v1/transactions/latest?cursor=0.0", "malformed");
    get("/v1/transactions/latest?cursor=1", "malformed");
}

static void the_latest_transactions_end_at_the_floor(void **state)
{
    (void)state;
    write_record("a", "forgotten");
    prune();
    write_record("a", "kept");
    assert_string_equal(list_latest("limit=1"), "2.0 ");
    has("'first_commit':2");
    get("/v1/transactions/latest?cursor=1.1", PRUNED);
}

static void an_account_lists_details_on_request(void **state)
{
    const struct payment paid = sign_payment(2);
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(paid.framed + 4, paid.count - 4, &tx), CR_OK);
    order(&paid);
    get(with_id("/v1/accounts/", tx.account, "/transactions"), "'state':'final'");
    has_no("'amount'");
    get(with_id("/v1/accounts/", tx.account, "/transactions?details=1"), "'amount':5");
    save_history();
    prune();
    get(with_id("/v1/accounts/", tx.account, "/transactions?details=1"), "'amount':5");
}

/* The first turn of each kind of page is over after its first item. */
static void a_stall_does_not_change_a_page(void **state)
{
    static char quick[sizeof answer];
    const char *const lists[] = {
        "/v1/history/a",
        "/v1/state?prefix=b&at=17",
        "/v1/transactions/latest",
        "/v1/transactions/latest?limit=17",
        "/v1/events?after=0&limit=17",
        with_id("/v1/accounts/", test_account(0), "/transactions?details=1")};
    (void)state;
    for (uint32_t i = 0; i <= CR_TURN_STEPS_MIN; i++) {
        tx_begin(world, 0, 0);
        tx_put(world, "a", "value");
        tx_put(world, (const char[]){'b', (char)('a' + i), 0}, "value");
        tx_end(world);
        execute();
    }
    write_record("ba", "changed, so that the old value is read from the log");
    wait_for_index();
    for (uint32_t i = 0; i < CR_COUNT_OF(lists); i++) {
        snprintf(quick, sizeof quick, "%s", call(lists[i], NULL, 0));
        has("'timestamp_ms':7017");
        stalls = true;
        assert_string_equal(call(lists[i], NULL, 0), quick);
        assert_false(stalls);
    }
}

/* The empty commits have only their rows, so the index must not read them. */
static void a_page_ends_after_a_number_of_empty_commits(void **state)
{
    struct cr_ledger_head head = *world_head(world);
    (void)state;
    cr_index_builder_stop(node.index_builder);
    node.index_builder = NULL;
    is_silent = true;
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    while (head.index < CR_PAGE_SKIPPED_MAX + 100)
        cr_state_db_put_commit(node.db, &(struct cr_commit_row){.index = ++head.index});
    assert_int_equal(cr_state_db_end(node.db, &head, &failure), CR_OK);
    get("/v1/transactions/latest", "{'transactions':[],'next':");
    get("/v1/events?after=0&limit=1", "'more':true");
}

/* Each route is read after commit 1, and again with `at` after later commits: from the log,
 * and from the history. */
static void later_commits_do_not_change_an_answer(void **state)
{
    static char paths[11][128] = {"/v1/history/a?limit=9",      "/v1/history/b?limit=9",
                                  "/v1/state?limit=2",          "/v1/transactions/latest?limit=9",
                                  "/v1/events?after=0&limit=9", "/v1/commits?from=2"};
    static char before[CR_COUNT_OF(paths)][1024];
    const struct payment later = sign_payment(9);
    (void)state;
    snprintf(paths[6], sizeof *paths, "%.127s", with_id("/v1/transactions/", later.id, "?time=1"));
    snprintf(paths[7], sizeof *paths, "%.127s",
             with_id("/v1/transactions/", later.id, "/contents?time=1"));
    snprintf(paths[8], sizeof *paths, "%.127s", with_id("/v1/ids/", later.id, "?time=1"));
    snprintf(paths[9], sizeof *paths, "%.127s", with_id("/v1/ids/", test_account(1), "?time=1"));
    snprintf(paths[10], sizeof *paths, "%.127s",
             with_id("/v1/accounts/", test_account(0), "/transactions?details=1"));
    write_record("a", "1");
    for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
        snprintf(before[i], sizeof *before, "%s", call(paths[i], NULL, 0));
        has("Creto-Commit: 1\r");
    }
    order(&later);
    write_record("a", "3");
    write_record("b", "4");
    for (uint32_t turn = 0; turn < 2; turn++) {
        for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
            char path[160];
            snprintf(path, sizeof path, "%.127s&at=1", paths[i]);
            assert_string_equal(call(path, NULL, 0), before[i]);
            has("Creto-Commit: 1\r");
            assert_string_not_equal(call(paths[i], NULL, 0), before[i]);
        }
        assert_int_equal(call("/v1/transactions/query?at=1", &later.id, CR_HASH_BYTES)[0], 0);
        assert_int_equal(call("/v1/transactions/query?at=2", &later.id, CR_HASH_BYTES)[0], 2);
        assert_string_equal(list_latest("limit=1&at=3"), "3.0 2.0 1.0 ");
        get("/v1/state?cursor=3...", "Creto-Commit: 3\r");
        if (turn > 0) break;
        save_history();
        prune();
        stop();
        start();
        while (cr_history_check(node.history, node.submit_reader, UINT64_MAX, &failure) == CR_OK)
            continue;
    }
    get("/v1/events?at=1", "malformed");
}

/* Odd and even numbers of digits; rows in memory, in runs, and those of the history. */
static void first_digits_find_an_id(void **state)
{
    const struct payment paid = sign_payment(2);
    struct cr_id_prefix old = {.least = paid.id, .digits = 8};
    struct cr_hash other = paid.id;
    struct cr_state_reader *reader;
    struct cr_tx tx;
    (void)state;
    assert_int_equal(cr_tx_decode(paid.framed + 4, paid.count - 4, &tx), CR_OK);
    order(&paid);
    for (uint32_t digits = 8; digits <= 64; digits += 7) {
        call(first_digits(paid.id, digits), NULL, 0);
        has(with_id("{'transactions':['", paid.id, "'],'accounts':[]}"));
        call(first_digits(tx.account, digits), NULL, 0);
        has(with_id("{'transactions':[],'accounts':['", tx.account, "']}"));
    }
    for (uint32_t digit = 0; digit < 16; digit++) {
        other.bytes[4] = (uint8_t)(digit << 4);
        call(first_digits(other, 9), NULL, 0);
        assert_int_equal(strstr(answer, "'transactions':[]") == NULL,
                         digit == paid.id.bytes[4] >> 4);
    }
    get(first_digits(paid.id, 7), "malformed");
    get("/v1/ids/0123456z", "malformed");
    save_history();
    prune();
    stop();
    start();
    call(first_digits(paid.id, 8), NULL, 0);
    has(with_id("{'transactions':['", paid.id, "'],"));
    assert_int_equal(cr_state_reader_open(node.db, &reader), CR_OK);
    while (cr_history_check(node.history, reader, UINT64_MAX, &failure) == CR_OK)
        continue; /* this makes the rows of the history */
    cr_state_reader_close(reader);
    memset(old.least.bytes + 4, 0, CR_HASH_BYTES - 4);
    assert_int_equal(cr_history_complete_tx(node.history, &old), CR_OK);
    assert_true(old.count == 1 && cr_hash_equal(&old.ids[0], &paid.id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_latest_transactions_come_newest_first, begin, end),
        cmocka_unit_test_setup_teardown(the_latest_transactions_end_at_the_floor, begin, end),
        cmocka_unit_test_setup_teardown(an_account_lists_details_on_request, begin, end),
        cmocka_unit_test_setup_teardown(a_stall_does_not_change_a_page, begin, end),
        cmocka_unit_test_setup_teardown(later_commits_do_not_change_an_answer, begin, end),
        cmocka_unit_test_setup_teardown(a_page_ends_after_a_number_of_empty_commits, begin, end),
        cmocka_unit_test_setup_teardown(first_digits_find_an_id, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
