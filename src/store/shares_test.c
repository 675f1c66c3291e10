/* SPDX-License-Identifier: Apache-2.0 */
/* The state, the index and the history take their shares of a small budget, although their other
 * options allow much more. */
#include "store/budget.h"
#include "store/testing/disk.h"

#include "store/history/history_internal.h"
#include "store/index/index_internal.h"
#include "store/state/state_internal.h"

enum { MUCH = 1 << 30, COMMITS = 40, TXS = 1000, TTL = 100 };

static const struct cr_genesis genesis;
static struct cr_store_failure failure;
static uint32_t spills;

/* Without a share, the flush would write the first run. */
static void assert_written_early(struct cr_rows *rows)
{
    assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    assert_true(cr_rows_newest_run(rows) > 1);
}

static int count_spill(void *context, int folder, const char *name, int flags)
{
    if (strcmp(name, "expiring") == 0) spills++;
    return test_files->open(context, folder, name, flags);
}

static struct cr_state_db *open_state(void)
{
    static struct cr_files io;
    const struct cr_state_options options = {.io = &io,
                                             .file_bytes = CR_BATCH_FILE_BYTES,
                                             .rows_bytes = MUCH,
                                             .saved_bytes = MUCH,
                                             .budget_bytes = CR_SHARED_BYTES_MIN};
    struct cr_state_db *db;
    struct cr_ledger_head head;
    bool rebuilt;
    io = *test_files;
    io.open = count_spill;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis.id, &options, &db, &head, &rebuilt, &failure),
        CR_OK);
    return db;
}

static void execute(struct cr_state_db *db, uint64_t commit)
{
    const struct cr_ledger_head head = {.index = commit, .epoch.number = 1};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t i = commit * TXS; i < (commit + 1) * TXS; i++) {
        const struct cr_entry_recent recent = {.id = cr_hash_of(&i, sizeof i),
                                               .valid_until_commit = commit + TTL};
        uint8_t bytes[CR_ENTRY_BYTES_MAX];
        db->keeper.put(db, &recent.id, bytes, cr_entry_encode_recent(&recent, bytes));
        db->keeper.expiry_put(db, recent.valid_until_commit, &recent.id);
    }
    cr_past_end_commit(&db->past);
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
}

static void the_state_keeps_to_its_shares(void **state)
{
    (void)state;
    static struct cr_hash keys[TXS + 1];
    struct cr_state_db *db = open_state();
    for (uint64_t commit = 1; commit <= COMMITS; commit++)
        execute(db, commit);
    assert_in_range(db->past.bytes, 1, cr_budget_share(1, CR_SHARE_PAST));
    assert_int_equal(spills, 1);

    const uint64_t executions = db->executions;
    assert_int_equal(cr_state_verify(db, &failure), CR_OK); /* it puts a row for each entry */
    assert_true(db->executions > executions + 1);
    assert_written_early(db->rows);
    cr_state_db_close(db);

    db = open_state();
    assert_int_equal(spills, 2);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t commit = 1; commit <= COMMITS; commit++)
        assert_int_equal(db->keeper.expiry_take(db, commit + TTL, keys, TXS + 1), TXS);
    cr_state_db_close(db);
}

static void the_index_keeps_to_its_share(void **state)
{
    (void)state;
    const struct cr_index_options options = {
        .io = test_files, .memory_bytes = MUCH, .budget_bytes = 1};
    struct cr_index *index;
    assert_int_equal(cr_index_open("index", &genesis.id, &options, 0, &index, &failure), CR_OK);
    for (uint32_t i = 0; i < 20 * TXS; i++) {
        const struct cr_entry_record record = {.key = (const uint8_t *)&i, .key_bytes = sizeof i};
        assert_true(cr_index_put_record(index, &record));
    }
    assert_written_early(index->rows);
    cr_index_close(index);
}

static void the_ids_keep_to_their_share(void **state)
{
    (void)state;
    const struct cr_history_options options = {
        .io = test_files, .memory_bytes = MUCH, .budget_bytes = 1};
    struct cr_history *history;
    assert_int_equal(cr_history_open("history", &genesis, &options, NULL, &history, &failure),
                     CR_OK);
    for (uint32_t i = 0; i < 20 * TXS; i++)
        assert_true(cr_history_put_id(history, &(struct cr_history_item){.commit = i}));
    assert_written_early(history->ids);
    cr_history_close(history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(the_state_keeps_to_its_shares),
        DISK_TEST(the_index_keeps_to_its_share),
        DISK_TEST(the_ids_keep_to_their_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
