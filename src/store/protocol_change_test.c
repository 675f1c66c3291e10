/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: after a change of protocol, a node answers about transactions and records of protocol 1 as
 * before, or says that it does not know. Method: a ledger of protocol 1 over a real log, state and
 * index. The head of the last commit is given the form of protocol 2, so it gets a snapshot, whose
 * RECENT entries have no results. */
#include "ledger/testing.h"
#include "store/testing.h"

#include "ledger/summary.h"
#include "store/backup/backup.h"
#include "store/index/index.h"
#include "store/state/snapshot.h"
#include "store/state/state_internal.h"
#include "wire/commit_record.h"

enum { PAID = 1, SNAPSHOT = 2 }; /* commits */

static struct world *world;
static struct cr_store_failure failure;
static struct cr_ledger_head snapshot;

static struct {
    const char *data;
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_ledger_head head;
} node;

/* The transaction that writes the record "paid". */
static struct {
    struct cr_tx tx;
    uint32_t count;
    uint8_t bytes[4096];
} paid;

/* ---- the node ---- */

static struct test_path data_path(const char *name)
{
    return path_in(path_of(node.data).text, name);
}

static void open_node(const char *data)
{
    const struct cr_hash *id = &world->genesis.id;
    bool rebuilt;
    node.data = data;
    (void)mkdir(path_of(data).text, 0700);
    assert_int_equal(cr_log_open(data_path("log").text, id, 0, &node.log, &failure), CR_OK);
    assert_int_equal(
        cr_state_db_open(data_path("state").text, id, &node.db, &node.head, &rebuilt, &failure),
        CR_OK);
    cr_snapshots_schedule(node.db, 0, 1);
}

static void close_node(void)
{
    cr_state_db_close(node.db);
    cr_log_close(node.log);
}

static void begin_execution(void)
{
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
}

static void end_execution(const struct cr_ledger_head *head)
{
    node.head = *head;
    assert_int_equal(cr_state_db_end(node.db, head, &failure), CR_OK);
}

/* Logs a commit with one vertex, which has the payload that the world has built. */
static void log_commit(uint32_t index)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static uint8_t bytes[CR_HEADER_BYTES_MAX + CR_SIG_BYTES_MAX];
    static struct cr_header header = {.epoch = 1, .validators_count = 1, .parent_digests = {{{1}}}};
    struct cr_commit_row row = {.index = index, .txs_count = world->txs_count};
    header.round = index + 1;
    header.payload_bytes = world->payload_bytes;
    header.payload_count = world->txs_count;
    header.payload_root = cr_hash_of(world->payload, world->payload_bytes);
    cr_authors_add(&header.parents, 0);
    size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature,
                                         bytes, sizeof bytes);
    const struct cr_ref ref = {header.round, 0, cr_header_digest(bytes, cr_header_bytes(&header))};
    assert_int_equal(cr_log_append(node.log, CR_LOG_VERTEX, bytes, count, world->payload,
                                   world->payload_bytes, &row.position, &failure),
                     CR_OK);
    cr_state_db_put_vertex(node.db, index, &ref.digest, &row.position);
    const struct cr_commit commit = {.index = index,
                                     .previous = {{index > 1}},
                                     .epoch = 1,
                                     .row = CR_ROW_CLASSIC,
                                     .leader_round = ref.round,
                                     .leaders_count = 1,
                                     .leaders = &ref,
                                     .vertices_count = 1,
                                     .vertices = &ref};
    count = cr_commit_record_encode(&(struct cr_commit_record){.scan.sequence = 1}, &commit, bytes,
                                    sizeof bytes);
    assert_int_equal(
        cr_log_append(node.log, CR_LOG_COMMIT, bytes, count, NULL, 0, &row.position, &failure),
        CR_OK);
    assert_int_equal(cr_log_sync(node.log, &failure), CR_OK);
    cr_state_db_put_commit(node.db, &row);
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    cr_state_db_put_tx(node.db, result);
}

/* Executes the genesis and the commit PAID. */
static void execute_payment(void)
{
    world->host.state = *cr_state_db_writer(node.db);
    world->host.on_result = on_result;
    begin_execution();
    cr_ledger_start_genesis(world->ledger);
    end_execution(world_head(world));
    tx_begin(world, 0, 0);
    tx_put(world, "paid", "yes");
    tx_end(world);
    paid.count = world->payload_bytes - 4;
    memcpy(paid.bytes, world->payload + 4, paid.count);
    assert_int_equal(cr_tx_decode(paid.bytes, paid.count, &paid.tx), CR_OK);
    begin_execution();
    log_commit(PAID);
    world_commit(world);
    end_execution(world_head(world));
}

/* The head of a closing commit of protocol 2, with the state as it is. */
static struct cr_ledger_head closing_head(uint64_t index)
{
    struct cr_summary summary;
    struct cr_ledger_head head = {.index = index,
                                  .checkpoint_index = index,
                                  .epoch.index = index,
                                  .timestamp_ms = 1,
                                  .state_root = cr_tree_top(node.db->tree),
                                  .results = {{1}}};
    assert_true(cr_summary_of(&head, &summary));
    head.effects_digest = cr_summary_digest(&summary);
    return head;
}

static void change_protocol(void)
{
    snapshot = closing_head(SNAPSHOT);
    begin_execution();
    log_commit(SNAPSHOT);
    end_execution(&snapshot);
    cr_state_save_cancel(node.db); /* waits for the snapshot */
}

static int begin(void **state)
{
    test_setup(state);
    world = world_new();
    open_node("first");
    execute_payment();
    change_protocol();
    return 0;
}

static int end(void **state)
{
    close_node();
    world_close(world);
    return test_teardown(state);
}

/* ---- what happens to it ---- */

static void raise_floor(uint64_t commit)
{
    struct cr_log_floor floor = cr_log_floor(node.log);
    floor.commit = commit;
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
}

static void go_back_to_snapshot(bool with_rows)
{
    cr_state_db_condemn(node.db);
    close_node();
    if (!with_rows) remove_tree(data_path("state/history").text);
    open_node(node.data);
    assert_int_equal(node.head.index, SNAPSHOT);
}

static void copy_entry(void *context, const struct cr_hash *key, const struct cr_state_value *entry)
{
    static uint8_t copies[CR_SUBTREE_ENTRIES_MAX][CR_ENTRY_BYTES_MAX];
    struct cr_subtree *all = context;
    const uint32_t i = all->entries_count++;
    assert_true(i < CR_SUBTREE_ENTRIES_MAX);
    all->keys[i] = *key;
    all->entries[i] = (struct cr_state_value){
        .bytes = memcpy(copies[i], entry->bytes, entry->count), .count = entry->count};
}

/* Returns all entries of the node, which are few enough for one subtree. */
static const struct cr_subtree *read_snapshot(void)
{
    static struct cr_subtree all;
    all.entries_count = 0;
    begin_execution();
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        cr_state_db_writer(node.db)->scan(node.db, bucket, copy_entry, &all);
    cr_state_db_cancel(node.db);
    return &all;
}

static void import_entries(const struct cr_subtree *all)
{
    cr_import_subtree(node.db, &(struct cr_subtree_path){0}, all);
    assert_int_equal(cr_import_flush(node.db, &failure), CR_OK);
}

static void import_snapshot(const struct cr_subtree *all)
{
    import_entries(all);
    assert_int_equal(cr_import_end(node.db, &snapshot, &failure), CR_OK);
    node.head = snapshot;
    raise_floor(SNAPSHOT);
}

static void sync_new_node(void)
{
    const struct cr_subtree *all = read_snapshot();
    close_node();
    open_node("second");
    import_snapshot(all);
}

static void report_gap(const char *text)
{
    assert_non_null(strstr(text, "the backup has no history of commits 1 to 2,"));
    function_called();
}

static void restore_backup(void)
{
    struct cr_backup backup = {.genesis_id = world->genesis.id};
    const struct test_path folder = path_of("backup"), data = path_of(node.data),
                           restored = path_of("restored");
    struct cr_backup_job job = {
        .io = &cr_files_system, .folder = folder.text, .data = data.text, .report = report_gap};
    close_node();
    assert_int_equal(mkdir(folder.text, 0700), 0);
    assert_int_equal(cr_backup_create(&job, &(struct cr_backup){0}, &backup), CR_OK);
    job.data = restored.text;
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_OK);
    cr_backup_free(&backup);
    open_node("restored");
    assert_int_equal(node.head.index, SNAPSHOT);
}

/* The next commit has a copy of the payment, which gets this result. */
static void order_copy(enum cr_result result)
{
    const struct cr_ledger_head head = {.index = node.head.index + 1};
    const struct cr_ledger_tx_result refusal = {
        .tx = &paid.tx, .commit_index = head.index, .result = result, .ops_count = 1};
    begin_execution();
    tx_raw(world, paid.bytes, paid.count);
    log_commit((uint32_t)head.index);
    world_forget_commit(world);
    cr_state_db_put_tx(node.db, &refusal);
    end_execution(&head);
}

/* Adds runs until the oldest eight are merged. `floor`: for cr_state_db_prune. */
static void merge_runs(uint64_t floor)
{
    cr_state_db_prune(node.db, floor);
    while (cr_rows_newest_run(node.db->rows) < 8) {
        begin_execution();
        cr_state_db_put_commit(node.db, &(struct cr_commit_row){.index = UINT32_MAX});
        end_execution(&node.head);
        assert_int_equal(cr_rows_flush(node.db->rows, &failure), CR_OK);
    }
    const struct test_path merged = data_path("state/history/00000001-00000008.run");
    for (uint32_t i = 0; access(merged.text, F_OK) != 0; i++) {
        assert_true(i < 30000);
        usleep(1000);
    }
    close_node();
    open_node(node.data);
}

/* ---- what it answers ---- */

/* The commit of the payment. 0: the node knows the transaction, but not its outcome. */
static void expect_payment(uint64_t commit)
{
    struct cr_state_reader *reader;
    struct cr_tx_row row;
    assert_int_equal(cr_state_reader_open(node.db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_tx(reader, &paid.tx.id, &row));
    cr_state_reader_close(reader);
    assert_int_equal(cr_tx_row_is_outcome(&row, cr_log_floor(node.log).commit), commit > 0);
    assert_int_equal(row.commit_index, commit);
    if (commit > 0) assert_int_equal(row.result, CR_RESULT_OK);
}

/* Makes a new index and looks for the record. CR_ERR_BUSY: no index within `tries` milliseconds. */
static enum cr_err find_record(uint32_t tries, struct cr_version *out)
{
    const struct cr_index_options options = {.io = &cr_files_system, .memory_bytes = 1 << 20};
    struct cr_index *index;
    struct cr_index_search *search = NULL;
    enum cr_err err = CR_ERR_BUSY;
    assert_int_equal(
        cr_index_open(data_path("index").text, &world->genesis.id, &options, 0, &index, &failure),
        CR_OK);
    const struct cr_history_options kept = {&cr_files_system, 1 << 20, 1 << 20, 1 << 20, 0, NULL};
    struct cr_history *history;
    assert_int_equal(cr_history_open(data_path("history").text, &world->genesis, &kept, node.log,
                                     &history, &failure),
                     CR_OK);
    struct cr_index_builder *builder = cr_index_builder_start(index, history, node.log, node.db);
    for (; err == CR_ERR_BUSY && tries > 0; tries--) {
        usleep(1000);
        err = cr_index_begin(index, node.head.index, &search);
    }
    if (err == CR_OK)
        err = cr_index_version(search, (const uint8_t *)"paid", 4, node.head.index, out);
    cr_index_end(search);
    cr_index_builder_stop(builder);
    cr_index_close(index);
    cr_history_close(history);
    return err;
}

static void expect_record(void)
{
    struct cr_version version = {0};
    assert_int_equal(find_record(30000, &version), CR_OK);
    assert_int_equal(version.commit, PAID);
}

/* ---- tests ---- */

/* The node has its whole log and all its rows. */
static void going_back_keeps_results_and_history(void **state)
{
    (void)state;
    go_back_to_snapshot(true);
    expect_payment(PAID);
    expect_record();
    merge_runs(0);
    expect_payment(PAID);
}

/* The backup has the run with the result and the one with its placeholder. */
static void a_restored_backup_keeps_results_and_history(void **state)
{
    (void)state;
    go_back_to_snapshot(true);
    restore_backup();
    expect_payment(PAID);
    expect_record();
}

/* The floor passes the payment, whose row is kept because it may still be valid. */
static void pruning_keeps_results_and_records(void **state)
{
    (void)state;
    go_back_to_snapshot(true);
    raise_floor(SNAPSHOT);
    merge_runs(SNAPSHOT);
    order_copy(CR_RESULT_EXPIRED);
    expect_payment(PAID);
    expect_record();
}

/* A late copy must not turn the unknown outcome into "expired", also not after a restore or a
 * merge. */
static void a_synced_node_never_calls_the_payment_expired(void **state)
{
    (void)state;
    sync_new_node();
    expect_payment(0);
    expect_record();
    expect_function_call(report_gap);
    restore_backup();
    order_copy(CR_RESULT_DUPLICATE);
    order_copy(CR_RESULT_EXPIRED);
    expect_payment(0);
    expect_record();
    merge_runs(SNAPSHOT);
    expect_payment(0);
}

/* The node has executed the payment. An earlier attempt of the sync has erased its RECENT entry. */
static void a_sync_keeps_the_results_of_the_node(void **state)
{
    static const struct cr_subtree empty;
    (void)state;
    const struct cr_subtree *all = read_snapshot();
    snapshot = closing_head(SNAPSHOT + 1);
    import_entries(&empty);
    import_snapshot(all);
    expect_payment(PAID);
}

/* The sync has left a placeholder in a run. Then the node executes the old commits instead. */
static void an_execution_overrides_an_abandoned_sync(void **state)
{
    (void)state;
    const struct cr_subtree *all = read_snapshot();
    close_node();
    open_node("second");
    import_entries(all);
    assert_int_equal(cr_rows_flush(node.db->rows, &failure), CR_OK);
    close_node();
    open_node("second");
    world_close(world);
    world = world_new();
    execute_payment();
    expect_payment(PAID);
    expect_record();
}

/* With a whole log the index must not leave out the record. With a floor it takes the record from
 * the state. */
static void a_lost_result_gives_no_incomplete_index(void **state)
{
    struct cr_version version;
    (void)state;
    go_back_to_snapshot(false);
    begin_execution(); /* only the result is lost, not the rows of the commits */
    tx_raw(world, paid.bytes, paid.count);
    log_commit(PAID);
    world_forget_commit(world);
    log_commit(SNAPSHOT);
    end_execution(&snapshot);
    expect_payment(0);
    assert_int_equal(find_record(1, &version), CR_ERR_BUSY);
    raise_floor(SNAPSHOT);
    expect_record();
}

#define NODE_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        NODE_TEST(going_back_keeps_results_and_history),
        NODE_TEST(a_restored_backup_keeps_results_and_history),
        NODE_TEST(pruning_keeps_results_and_records),
        NODE_TEST(a_synced_node_never_calls_the_payment_expired),
        NODE_TEST(a_sync_keeps_the_results_of_the_node),
        NODE_TEST(an_execution_overrides_an_abandoned_sync),
        NODE_TEST(a_lost_result_gives_no_incomplete_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
