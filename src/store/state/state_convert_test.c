/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a state of version 0.1 is converted whole, or not at all, and is kept meanwhile. Method:
 * LMDB writes one, and one of its pages is damaged. */
#include "store/testing.h"

#include <lmdb.h>
#include <signal.h>

#include "store/state/state_internal.h"
#include "store/state/state_on.h"

enum { ENTRIES = 3000, VALUE_BYTES_MAX = 1200, PAGE_COUNT_AT = 12, PAGE_POINTERS_AT = 16 };
static const struct cr_hash genesis;

static void write_old_state(uint32_t value_bytes)
{
    static const char *const tables[] = {"meta", "buckets",  "expiry", "commits",
                                         "txs",  "vertices", "state"};
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    assert_int_equal(mdb_env_create(&env), 0);
    assert_int_equal(mdb_env_set_maxdbs(env, CR_COUNT_OF(tables)), 0);
    assert_int_equal(mdb_env_set_mapsize(env, 1 << 24), 0);
    assert_int_equal(mdb_env_open(env, test_root, MDB_NOSYNC, 0600), 0);
    assert_int_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
    for (uint32_t i = 0; i < CR_COUNT_OF(tables); i++)
        assert_int_equal(mdb_dbi_open(txn, tables[i], MDB_CREATE, &dbi), 0);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        uint8_t key[32] = {(uint8_t)(i >> 8), (uint8_t)i}, value[VALUE_BYTES_MAX + 8] = {0};
        memcpy(value, i == ENTRIES / 2 ? "halfway" : "another", 8);
        cr_store_le(value + value_bytes,
                    cr_state_old_checksum(1, (struct cr_state_value){key, 32},
                                          (struct cr_state_value){value, value_bytes}),
                    8);
        assert_int_equal(
            mdb_put(txn, dbi, &(MDB_val){32, key}, &(MDB_val){value_bytes + 8, value}, MDB_APPEND),
            0);
    }
    assert_int_equal(mdb_txn_commit(txn), 0);
    mdb_env_close(env);
    const int fd = open(path_of("mark").text, O_WRONLY | O_CREAT, 0600);
    assert_true(dprintf(fd, "creto state cache 1\n%064d\nis closed 0\n", 0) > 0);
    close(fd);
}

enum damage { NONE, ZEROS, FEWER_ROWS, ROW_TWICE, DAMAGES };

static void damage_page(enum damage damage)
{
    static uint8_t bytes[1 << 20];
    const size_t page_bytes = cr_min((size_t)getpagesize(), 32768);
    const int fd = open(path_of("data.mdb").text, O_RDWR);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    const uint8_t *value = memmem(bytes, (size_t)count, "halfway", 8);
    assert_non_null(value);
    uint8_t *page = bytes + (size_t)(value - bytes) / page_bytes * page_bytes;
    if (damage == ZEROS) memset(page, 0, page_bytes);
    if (damage == FEWER_ROWS) page[PAGE_COUNT_AT] -= 2;
    if (damage == ROW_TWICE) memcpy(page + PAGE_POINTERS_AT, page + PAGE_POINTERS_AT + 2, 2);
    assert_int_equal(pwrite(fd, bytes, (size_t)count, 0), count);
    close(fd);
}

static void expect_mark(const char *name, const char *line)
{
    char text[21] = "";
    const int fd = open(path_of(name).text, O_RDONLY);
    assert_int_equal(read(fd, text, sizeof text - 1), sizeof text - 1);
    assert_string_equal(text, line);
    close(fd);
}

static void damaged_pages_are_noticed(void **state)
{
    (void)state;
    for (enum damage damage = NONE; damage < DAMAGES; damage++) {
        struct cr_store_failure failure;
        struct cr_ledger_head head;
        struct cr_state_db *db;
        bool rebuilt;
        test_root_make();
        write_old_state(8);
        damage_page(damage);
        assert_int_equal(cr_state_db_open(test_root, &genesis, &db, &head, &rebuilt, &failure),
                         CR_OK);
        assert_int_equal(rebuilt, damage != NONE);
        assert_int_equal(cr_tree_entries(db->tree), rebuilt ? 0 : ENTRIES);
        assert_int_equal(access(path_of("aside/data.mdb").text, F_OK), 0);
        expect_mark("aside/mark", "creto state cache 1\n");
        expect_mark("mark", "creto state cache 2\n");
        cr_state_db_close(db);
        remove_tree(test_root);
    }
}

static void a_signal_ends_it_and_loses_nothing(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_state_db *db;
    bool rebuilt;
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    test_root_make();
    write_old_state(8);
    assert_true(pthread_sigmask(SIG_BLOCK, &term, NULL) == 0 && raise(SIGTERM) == 0);
    assert_int_equal(cr_state_db_open(test_root, &genesis, &db, &head, &rebuilt, &failure),
                     CR_ERR_UNAVAILABLE);
    assert_true(sigwait(&term, &(int){0}) == 0 && pthread_sigmask(SIG_UNBLOCK, &term, NULL) == 0);
    assert_int_equal(cr_state_db_open(test_root, &genesis, &db, &head, &rebuilt, &failure), CR_OK);
    assert_int_equal(cr_tree_entries(db->tree), ENTRIES);
    cr_state_db_close(db);
    remove_tree(test_root);
}

/* An execution keeps its entries in memory, so these few large ones need several. */
static void a_conversion_stays_within_the_budget(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_state_db *db;
    bool rebuilt;
    test_root_make();
    write_old_state(VALUE_BYTES_MAX);
    const struct cr_state_machine machine = {&cr_files_system, 1};
    assert_int_equal(
        cr_state_db_open_on(machine, test_root, &genesis, &db, &head, &rebuilt, &failure), CR_OK);
    assert_int_equal(cr_tree_entries(db->tree), ENTRIES);
    assert_int_equal(cr_tree_bytes_loaded(db->tree, false), 0);
    assert_true(db->executions > 4);
    cr_state_db_close(db);
    remove_tree(test_root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(damaged_pages_are_noticed),
                                       cmocka_unit_test(a_signal_ends_it_and_loses_nothing),
                                       cmocka_unit_test(a_conversion_stays_within_the_budget)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
