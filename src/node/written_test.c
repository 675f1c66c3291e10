/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a node names the true writer of a record or none, and pruning changes no answer about a
 * commit that it still has.
 * Method: the HTTP interface over a real ledger. Cleo writes records, and gives them to Anna. */
#include "node/testing/served.h"

#include "base/prng.h"
#include "store/index/replaced.h"
#include "store/state/snapshot.h"
#include "store/state/state_internal.h"

enum { CLEO, ANNA };

static int begin_limited(void **protocol)
{
    keeps_replaced = true;
    return begin_with(*(const uint32_t *)*protocol);
}

static const char *ask(const char *path)
{
    return receive(send_request(path, "Prefer: wait=0, writer\r\n", NULL, 0));
}

static void expect_writer(const char *path, uint32_t account)
{
    ask(path);
    has(with_id("'writer':'", test_account(account), "'"));
    has_no(with_id("'writer':'", test_account(!account), "'"));
}

static void add_give(const char *key, uint32_t to)
{
    cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_GIVE,
                                               .key = (const uint8_t *)key,
                                               .key_bytes = (uint32_t)strlen(key),
                                               .to = test_account(to)});
}

static void give_as(uint32_t account, const char *key)
{
    tx_begin(world, account, 0);
    add_give(key, !account);
    tx_end(world);
}

static void put_as(uint32_t account, const char *key, const char *value)
{
    tx_begin(world, account, 0);
    tx_put(world, key, value);
    tx_end(world);
    execute();
}

/* In commits 1 to 3. */
static void write_and_give(void)
{
    put_as(ANNA, "own", "1");
    put_as(CLEO, "given", "2");
    give_as(CLEO, "given");
    execute();
}

/* Afterwards the state cannot go back, so answers come from the index. */
static void forget_recent_commits(void)
{
    wait_for_index();
    stop();
    cr_past_clear(&node.db->past);
    start();
}

static void rebuild_index(void)
{
    stop();
    remove_tree(path_of("index").text);
    start();
}

static void check_writers(void)
{
    expect_writer("/v1/state/own", ANNA);
    expect_writer("/v1/state/given?at=3", CLEO);
    expect_writer("/v1/state?prefix=given&at=3", CLEO);
    get(with_id("/v1/state?at=3&writer=", test_account(CLEO), ""), "'given'");
    has_no("'own'");
    get(with_id("/v1/state?at=3&writer=", test_account(ANNA), ""), "'own'");
    has_no("'given'");
}

static void a_give_keeps_the_writer(void **state)
{
    (void)state;
    write_and_give();
    check_writers();
    expect_writer("/v1/history/given?limit=1", CLEO);
    get("/v1/state/given", "'owner'");
    has_no("writer");
    put_as(ANNA, "given", "4");
    expect_writer("/v1/state/given", ANNA);
    forget_recent_commits();
    check_writers();
}

static void expect_anna_everywhere(void)
{
    wait_for_index();
    expect_writer("/v1/state/same", ANNA);
    expect_writer("/v1/state/same?at=2", ANNA);
    expect_writer("/v1/state?prefix=same", ANNA);
    expect_writer("/v1/history/same?limit=1", ANNA);
    get(with_id("/v1/state?writer=", test_account(ANNA), ""), "'same'");
    get(with_id("/v1/state?writer=", test_account(CLEO), ""), "'records':[]");
}

/* The state has the same bytes as without the PUT of Anna. */
static void give_and_put_again(void)
{
    put_as(CLEO, "same", "1");
    give_as(CLEO, "same");
    put_as(ANNA, "same", "1");
}

static void an_equal_put_in_the_commit_of_a_give_counts(void **state)
{
    (void)state;
    give_and_put_again();
    expect_anna_everywhere();
    give_as(ANNA, "same");
    execute();
    expect_anna_everywhere();
    rebuild_index();
    expect_anna_everywhere();
}

static void the_index_knows_an_equal_put_after_pruning(void **state)
{
    (void)state;
    give_and_put_again();
    prune();
    expect_anna_everywhere();
    put_as(ANNA, "same", "2");
    forget_recent_commits();
    expect_anna_everywhere();
}

static void the_state_has_the_writers_of_protocol_3(void **state)
{
    (void)state;
    write_and_give();
    prune();
    rebuild_index();
    check_writers();
    expect_writer("/v1/history/given", CLEO);
}

static void an_unknown_writer_is_not_the_owner_and_fails_a_filter(void **state)
{
    (void)state;
    write_and_give();
    prune();
    expect_writer("/v1/state/own", ANNA);
    for (uint32_t turn = 0; turn < 2; turn++) {
        ask("/v1/state/given");
        has("'value':'2'");
        has_no("writer");
        get(with_id("/v1/state?writer=", test_account(CLEO), ""), PRUNED);
        has("does not know the writer");
        rebuild_index();
    }
}

/* Four keys are written, given and deleted at random, while the floor follows. */
static void pruning_changes_no_later_table(void **state)
{
    enum { COMMITS = 48, STEP = 8 };
    static char tables[COMMITS + 1][2048];
    struct cr_log_floor floor = {0};
    struct cr_prng prng = cr_prng_stream(7, 0, 0);
    char path[64];
    (void)state;
    for (uint32_t commit = 1; commit <= COMMITS; commit++) {
        const char key[] = {(char)('a' + cr_prng_below(&prng, 4)), 0};
        const uint64_t kind = cr_prng_below(&prng, 4);
        const uint32_t account = (uint32_t)cr_prng_below(&prng, 2);
        snprintf(path, sizeof path, "/v1/state?at=%u", commit);
        tx_begin(world, account, 0);
        if (kind < 2) tx_put(world, key, path);
        if (kind == 2) add_give(key, !account);
        if (kind == 3) tx_delete(world, key);
        tx_end(world);
        execute();
        snprintf(tables[commit], sizeof tables[commit], "%s", ask(path));
        if (commit % STEP != 0) continue;
        if (floor.commit > 0) assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
        forget_recent_commits();
        for (uint32_t at = (uint32_t)cr_max(floor.commit, 1); at <= commit; at++) {
            snprintf(path, sizeof path, "/v1/state?at=%u", at);
            assert_string_equal(ask(path), tables[at]);
        }
        floor = next_floor();
    }
}

/* As after a crash, the index meets a commit whose earlier state is gone. Then it has used up
 * its time for that. */
static void a_late_index_copies_from_a_snapshot(void **state)
{
    struct cr_ledger_head snapshots[CR_SNAPSHOTS];
    (void)state;
    write_and_give();
    prune();
    stop();
    cr_snapshots_schedule(node.db, 0, 1);
    world->closing = true;
    execute();
    world->closing = false;
    for (uint32_t i = 0; i < 30000 && cr_snapshots_list(node.db, snapshots) == 0; i++) {
        usleep(1000);
        cr_snapshots_poll(node.db);
    }
    put_as(ANNA, "given", "5");
    cr_past_clear(&node.db->past);
    start();
    check_writers();
    get("/v1/state/given?at=4", "'value':'2'");

    node.index->replaced->late_reads = node.index->replaced->period_end_us = UINT64_MAX;
    keeps_replaced = false; /* the next commit leaves no earlier state */
    put_as(ANNA, "own", "6");
    get("/v1/state/own?at=4", PRUNED);
}

/* The load is so large that the brief version of the GIVE gets no copy. But its value is old. */
static void a_load_soon_after_a_give_can_be_undone(void **state)
{
    static const char *const keys[] = {"a", "b", "c", "given"};
    static char large[8000];
    (void)state;
    memset(large, 'x', sizeof large - 1);
    for (size_t i = 0; i < CR_COUNT_OF(keys); i++)
        put_as(i < 3 ? ANNA : CLEO, keys[i], i < 3 ? large : "old");
    prune();
    tx_begin(world, CLEO, 0);
    add_give("given", ANNA);
    tx_end(world);
    execute();
    wait_for_index();
    tx_begin(world, ANNA, 0);
    for (size_t i = 0; i < CR_COUNT_OF(keys); i++)
        tx_put(world, keys[i], "new");
    tx_end(world);
    execute();
    forget_recent_commits();
    expect_writer("/v1/state/given?at=5", CLEO);
    has(with_id("'value':'old','owner':'", test_account(ANNA), "','version':5"));
}

static bool has_copy(const char *key, uint64_t version)
{
    struct cr_index_search *search;
    struct cr_written_record copy;
    assert_int_equal(cr_index_begin(node.index, 0, &search), CR_OK);
    const enum cr_err err =
        cr_index_replaced(search, (const uint8_t *)key, (uint32_t)strlen(key), version, &copy);
    cr_index_end(search);
    return err == CR_OK;
}

/* The large copy is one row among many, but most of the bytes. */
static void a_copy_goes_with_the_commit_that_has_replaced_it(void **state)
{
    static char large[8000];
    (void)state;
    memset(large, 'x', sizeof large - 1);
    write_record("large", large);
    write_record("small", "2");
    write_record("large", "3");
    const struct cr_log_floor floor = next_floor();
    for (uint32_t i = 0; i < 8; i++)
        write_record("small", "later");
    forget_recent_commits();
    assert_true(has_copy("large", 1));
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
    cr_index_wake(node.index);
    for (uint32_t i = 0; i < 30000 && has_copy("large", 1); i++)
        usleep(1000);
    assert_false(has_copy("large", 1));
    get("/v1/state/small?at=3", "'value':'2'");
}

#define WITH_PROTOCOL(number, test) \
    cmocka_unit_test_prestate_setup_teardown(test, begin_limited, end, &(uint32_t){number})

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_PROTOCOL(2, a_give_keeps_the_writer),
        WITH_PROTOCOL(3, a_give_keeps_the_writer),
        WITH_PROTOCOL(2, an_equal_put_in_the_commit_of_a_give_counts),
        WITH_PROTOCOL(3, an_equal_put_in_the_commit_of_a_give_counts),
        WITH_PROTOCOL(3, the_index_knows_an_equal_put_after_pruning),
        WITH_PROTOCOL(3, the_state_has_the_writers_of_protocol_3),
        WITH_PROTOCOL(2, an_unknown_writer_is_not_the_owner_and_fails_a_filter),
        WITH_PROTOCOL(3, pruning_changes_no_later_table),
        WITH_PROTOCOL(3, a_late_index_copies_from_a_snapshot),
        WITH_PROTOCOL(3, a_load_soon_after_a_give_can_be_undone),
        WITH_PROTOCOL(3, a_copy_goes_with_the_commit_that_has_replaced_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
