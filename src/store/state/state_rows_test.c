/* SPDX-License-Identifier: Apache-2.0 */
/* Which rows of the state are pruned, and when rows leave the memory. */
#include "store/state/state_internal.h"
#include "store/testing/disk.h"

enum { VOIDED = 1, OLD = 1000, FLOOR = CR_TX_TTL_MAX + OLD };

static struct cr_state_db *db;
static struct cr_store_failure failure;

static void open_db(void)
{
    const struct cr_state_options options = {
        .io = test_files, .file_bytes = 1 << 20, .rows_bytes = 1 << 20, .saved_bytes = 1 << 30};
    const struct cr_hash genesis = {{1}};
    struct cr_ledger_head head;
    bool rebuilt;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure), CR_OK);
    assert_false(rebuilt);
}

/* One in each table. The transaction of commit 0 is one whose result protocol 1 has not kept. */
static void put_rows(uint64_t commit)
{
    uint8_t op = commit == 0 ? CR_RESULT_DUPLICATE : CR_RESULT_OK;
    if (commit == VOIDED) op = CR_RESULT_VOIDED;
    const struct cr_hash id = cr_hash_of(&commit, sizeof commit);
    const struct cr_row_key key = cr_row_key_hash(CR_ROWS_TXS, &id);
    const struct cr_ledger_tx_result result = {
        .commit_index = commit, .result = (enum cr_result)op, .ops_count = 1, .ops = &op};
    const struct cr_commit_row row = {.index = commit};
    uint8_t bytes[CR_TX_ROW_BYTES_MAX];
    cr_state_put_row(db, &key, bytes, cr_row_encode_tx(&result, bytes));
    cr_state_db_put_commit(db, &row);
    cr_state_db_put_vertex(db, commit, &id, &row.position);
}

static void expect_rows(uint64_t commit, bool of_commit, bool of_tx)
{
    const struct cr_hash id = cr_hash_of(&commit, sizeof commit);
    struct cr_state_reader *reader;
    struct cr_commit_row row;
    struct cr_tx_row tx;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_int_equal(cr_state_reader_commit(reader, commit, &row), of_commit);
    assert_int_equal(cr_state_reader_vertex(reader, &id, &row.position), of_commit);
    assert_int_equal(cr_state_reader_tx(reader, &id, &tx), of_tx);
    if (of_tx) assert_int_equal(cr_tx_row_is_outcome(&tx, FLOOR), commit > 0);
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
}

/* A single run, which no merge would touch, shrinks. Transactions that may be valid until the floor
 * keep their rows. */
static void old_rows_go(void **state)
{
    (void)state;
    open_db();
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t commit = 0; commit <= OLD; commit++)
        put_rows(commit);
    put_rows(FLOOR - 1);
    put_rows(FLOOR);
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = FLOOR}, &failure),
                     CR_OK);
    assert_int_equal(cr_rows_flush(db->rows, &failure), CR_OK);
    const uint64_t bytes = cr_rows_bytes(db->rows);
    cr_state_db_prune(db, FLOOR);
    for (uint32_t i = 0; i < 20000 && cr_rows_bytes(db->rows) == bytes; i++)
        usleep(1000);
    assert_true(cr_rows_bytes(db->rows) < bytes / 10);
    cr_state_db_close(db);
    open_db();
    expect_rows(0, false, true);
    expect_rows(VOIDED, false, true);
    expect_rows(OLD - 1, false, false);
    expect_rows(OLD, false, true);
    expect_rows(FLOOR - 1, false, true);
    expect_rows(FLOOR, true, true);
    cr_state_db_close(db);
}

/* Empty commits, far below the limit of bytes and without a save, become a run for each 4,096. */
static void rows_of_a_quiet_chain_leave_the_memory(void **state)
{
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 1 << 20,
                                             .rows_bytes = 64 << 20,
                                             .saved_bytes = 1 << 30,
                                             .no_threads = true};
    const struct cr_hash genesis = {{1}};
    struct cr_ledger_head head;
    bool rebuilt;
    (void)state;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure), CR_OK);
    for (uint64_t commit = 1; commit < 13000; commit += 64) {
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        cr_state_db_put_commit(db, &(struct cr_commit_row){.index = commit});
        head = (struct cr_ledger_head){.index = commit};
        assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
        cr_rows_work(db->rows);
        assert_int_equal(cr_rows_newest_run(db->rows), commit / 4096);
    }
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(old_rows_go),
                                       DISK_TEST(rows_of_a_quiet_chain_leave_the_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
