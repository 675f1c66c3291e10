/* SPDX-License-Identifier: Apache-2.0 */
/* Small payloads that read, write or expire much take little memory, and have the same result. */
#include "store/testing/disk.h"

#include "ledger/ahead.h"
#include "ledger/testing/contracts.h"
#include "store/state/state_fetcher.h"
#include "store/state/state_internal.h"

enum { RECORDS = 400, OPS = 16, IDS = 32000, WRITER = 1, OTHER = 2, HELD_MAX = 3 << 20 };

static struct cr_store_failure failure;
static struct cr_state_db *db;
static struct world *world;
static uint64_t most_held, longest_write;

static ssize_t note_write(void *context, int fd, const void *bytes, size_t count, uint64_t offset)
{
    longest_write = cr_max(longest_write, count);
    return test_files->write(context, fd, bytes, count, offset);
}

static void note_held(void *context)
{
    most_held = cr_max(most_held, cr_changes_bytes(&db->changes));
    cr_state_db_fetcher(db).make_room(context);
}

static void open_db(void)
{
    static struct cr_files io;
    const struct cr_state_options options = {.io = &io,
                                             .file_bytes = 5 << 20,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .budget_bytes = 1 << 20,
                                             .no_threads = true};
    struct cr_ledger_head head;
    bool rebuilt;
    io = *test_files;
    io.write = note_write;
    assert_int_equal(cr_state_db_open_with("state", &world->genesis.id, &options, &db, &head,
                                           &rebuilt, &failure),
                     CR_OK);
    world->host.state = *cr_state_db_writer(db);
}

static void add_for_each_record(uint32_t signer, struct cr_op op)
{
    for (uint32_t i = 0; i < RECORDS; i++) {
        char key[8];
        op.key = (const uint8_t *)key;
        op.key_bytes = (uint32_t)snprintf(key, sizeof key, "%u", i);
        if (i % OPS == 0) tx_begin(world, signer, CR_TX_INDEPENDENT);
        cr_tx_add(&world->builder, &op);
        if (i % OPS == OPS - 1) tx_end(world);
    }
}

/* The ids expire in the next commit. */
static void make_state(uint64_t ids)
{
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    world = contracts_world_new();
    world->unchecked = true;
    open_db();
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    add_for_each_record(
        WRITER, (struct cr_op){.type = CR_OP_PUT, .value = value, .value_bytes = sizeof value});
    world_commit(world);
    for (uint64_t i = 0; i < ids; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        db->keeper.put(db, &key, key.bytes, 1);
        db->keeper.expiry_put(db, world_head(world)->index, &key);
    }
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    assert_int_equal(cr_state_db_expiring(db, db->head.index + 1), ids);
}

/* Leaves the execution open. It begins with a row. */
static void execute(void (*add)(void), bool makes_room)
{
    _Alignas(64) static uint8_t memory[1 << 20];
    struct cr_arena arena;
    struct cr_fetcher fetcher = cr_state_db_fetcher(db);
    fetcher.make_room = note_held;
    cr_arena_init(&arena, memory, sizeof memory);
    struct cr_ahead *ahead = cr_ahead_init(&arena, fetcher, (struct cr_call_watch){0});
    cr_ledger_use_ahead(world->ledger, makes_room ? ahead : NULL);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_at(world->ledger, &db->head);
    cr_state_db_put_head(db, &db->head);
    world->client_id = UINT32_MAX;
    most_held = longest_write = 0;
    if (add != NULL) add();
    world_commit(world);
    most_held = cr_max(most_held, cr_changes_bytes(&db->changes));
    cr_state_db_mark_commit(db, world_head(world));
}

static void expect_row_and_past(const struct cr_ledger_head *before, bool has_past)
{
    struct cr_state_reader *reader;
    struct cr_ledger_head head;
    struct cr_record record;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_old_head(reader, before->index, &head));
    expect_same_head(&head, before);
    assert_int_equal(cr_state_reader_go_back(reader, before->index), has_past);
    assert_true(
        cr_ledger_find_record(cr_state_reader_state(reader), (const uint8_t *)"7", 1, &record));
    assert_int_equal(record.version, before->index);
    cr_state_reader_close(reader);
}

/* A start without a save reads all batches. */
static void expect_after_start(const struct cr_ledger_head *expected)
{
    char save[40];
    (void)snprintf(save, sizeof save, "state/%016x.tree", (unsigned)expected->index);
    const struct cr_hash top = cr_tree_top(db->tree);
    cr_state_db_close(db);
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, save));
    open_db();
    expect_same_head(&db->head, expected);
    const struct cr_hash found = cr_tree_top(db->tree);
    assert_true(cr_hash_equal(&found, &top));
}

static void expect_little_memory(void (*add)(void), uint64_t ids)
{
    make_state(ids);
    const struct cr_ledger_head before = db->head;
    execute(add, false);
    const struct cr_ledger_head expected = *world_head(world);
    assert_true(most_held > HELD_MAX);
    cr_state_db_cancel(db);

    execute(add, true);
    cr_state_db_cancel(db);
    expect_after_start(&before);

    execute(add, true);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    assert_in_range(most_held, 1, HELD_MAX);
    assert_in_range(longest_write, 1, HELD_MAX);
    expect_row_and_past(&before, ids == 0);
    expect_after_start(&expected);
    cr_state_db_close(db);
    world_close(world);
}

static void add_failing_deletes(void)
{
    add_for_each_record(OTHER, (struct cr_op){.type = CR_OP_DELETE});
}

/* The second ones read what has left the memory. */
static void add_gifts(void)
{
    add_for_each_record(WRITER, (struct cr_op){.type = CR_OP_GIVE, .to = test_account(OTHER)});
    add_for_each_record(OTHER, (struct cr_op){.type = CR_OP_GIVE, .to = test_account(WRITER)});
}

static void reads_leave_the_memory(void **state)
{
    (void)state;
    expect_little_memory(add_failing_deletes, 0);
}

static void writes_leave_the_memory(void **state)
{
    (void)state;
    expect_little_memory(add_gifts, 0);
}

static void expired_ids_leave_the_memory(void **state)
{
    (void)state;
    expect_little_memory(NULL, IDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(reads_leave_the_memory),
                                       DISK_TEST(writes_leave_the_memory),
                                       DISK_TEST(expired_ids_leave_the_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
