/* SPDX-License-Identifier: Apache-2.0 */
/* Compaction changes places in nodes that readers and saves share. */
#include "store/testing/disk.h"

#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { KEYS = 200, WRITES = 20, VALUE_BYTES = 150, SETTLED = 20, EXECUTIONS_MAX = 400 };

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static bool rebuilt;

static struct cr_state_db *open_db(void)
{
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 16 * 1024,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .budget_bytes = test_budget,
                                             .no_threads = true};
    struct cr_state_db *db;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure), CR_OK);
    return db;
}

static struct cr_hash key_of(uint64_t number)
{
    return cr_hash_of(&number, sizeof number);
}

/* Writes the same few entries again. Each of the first executions also writes some that stay, so
 * that these are spread over files which are mostly dead. */
static enum cr_err execute(struct cr_state_db *db)
{
    const struct cr_ledger_head next = {.index = db->head.index + 1};
    const struct cr_state *writer = cr_state_db_writer(db);
    const uint64_t staying = next.index <= SETTLED ? KEYS / SETTLED : 0;
    const enum cr_err err = cr_state_db_begin(db, &failure);
    if (err != CR_OK) return err;
    for (uint64_t i = 0; i < WRITES + staying; i++) {
        const uint64_t number = i < WRITES ? KEYS + i : db->head.index * staying + i - WRITES;
        const struct cr_hash key = key_of(number);
        uint8_t value[VALUE_BYTES];
        memset(value, (int)number, sizeof value);
        writer->put(writer->context, &key, value, sizeof value);
    }
    return cr_state_db_end(db, &next, &failure);
}

static struct cr_state_db *make_state(void)
{
    struct cr_state_db *db = open_db();
    while (db->head.index < SETTLED)
        assert_int_equal(execute(db), CR_OK);
    return db;
}

static uint64_t place_of(struct cr_state_db *db, uint64_t number)
{
    const struct cr_hash key = key_of(number);
    const struct cr_tree_view now = cr_tree_now(db->tree);
    return cr_tree_find(&now, &key, NULL);
}

static uint64_t sum_of_places(struct cr_state_db *db)
{
    uint64_t sum = 0;
    for (uint64_t number = 0; number < KEYS; number++)
        sum += place_of(db, number);
    return sum;
}

static void execute_until_moved(struct cr_state_db *db)
{
    for (const uint64_t before = sum_of_places(db); sum_of_places(db) == before;) {
        assert_true(db->head.index < EXECUTIONS_MAX);
        assert_int_equal(execute(db), CR_OK);
    }
}

/* Must hold: the entries that stay are there and right. Ends the snapshot and closes the reader. */
static void expect_entries(struct cr_state_reader *reader)
{
    const struct cr_state *view = cr_state_reader_state(reader);
    for (uint64_t number = 0; number < KEYS; number++) {
        const struct cr_hash key = key_of(number);
        struct cr_state_value value;
        assert_true(view->get(view->context, &key, &value));
        assert_true(value.count == VALUE_BYTES && value.bytes[VALUE_BYTES - 1] == number);
    }
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
}

static struct cr_state_reader *begin_reading(struct cr_state_db *db)
{
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    return reader;
}

/* From here on the oldest file is always due. */
static void begin_compaction(struct cr_state_db *db)
{
    db->options.files_max = 1;
}

static void old_readers_find_moved_entries(void **state)
{
    (void)state;
    struct cr_state_db *db = make_state();
    struct cr_state_reader *reader = begin_reading(db);
    begin_compaction(db);
    for (uint32_t i = 0; i < 10; i++) {
        execute_until_moved(db);
        assert_int_equal(cr_state_save(db, &failure), CR_OK); /* lets files be deleted */
    }
    expect_entries(reader);
    cr_state_db_close(db);
}

/* A save that has begun is written after more executions. Going back to it cuts these off. */
static void a_save_has_no_later_places(void **state)
{
    (void)state;
    struct cr_state_db *db = make_state();
    db->unsaved_bytes = UINT64_MAX;
    cr_state_save_now_and_then(db);
    begin_compaction(db);
    for (uint32_t i = 0; i < 10; i++)
        assert_int_equal(execute(db), CR_OK);
    cr_state_save_work(db);
    execute_until_moved(db);
    assert_int_equal(cr_state_db_go_back(db, SETTLED, &head, &failure), CR_OK);
    assert_int_equal(head.index, SETTLED);
    expect_entries(begin_reading(db));
    cr_state_db_close(db);
}

/* Each save takes longer than the executions need to make the next one due. */
static void slow_saves_leave_time_for_compaction(void **state)
{
    (void)state;
    struct cr_state_db *db = make_state();
    const uint64_t before = sum_of_places(db);
    db->unsaved_bytes = db->options.saved_bytes = 2 * (uint64_t)db->options.file_bytes;
    cr_state_save_now_and_then(db);
    begin_compaction(db);
    for (uint32_t i = 1; i <= 100; i++) {
        assert_int_equal(execute(db), CR_OK);
        if (i % 20 != 0) continue;
        cr_state_save_work(db);
        cr_state_save_now_and_then(db);
    }
    assert_true(sum_of_places(db) != before);
    cr_state_db_close(db);
}

static void a_failed_save_leaves_no_file(void **state)
{
    (void)state;
    struct cr_state_db *db = make_state();
    for (uint64_t call = 1; fault->hit || call == 1; call++) {
        fault_reset();
        fault->fail_at = call;
        fault->error = ENOSPC;
        (void)!cr_state_save(db, &failure);
        assert_int_equal(file_bytes("state/saving"), -1);
    }
    cr_state_db_close(db);
}

static uint64_t unsynced, unsynced_most;
static uint64_t direct_bytes;
static bool sync_fails;
static int direct_file = -1;

static void note_direct(void *context, int file, bool on)
{
    (void)context;
    direct_file = on ? file : -1;
}

static ssize_t count_write(void *context, int file, const void *bytes, size_t count, uint64_t at)
{
    if (file == direct_file) {
        assert_int_equal(((uintptr_t)bytes | count | at) % CR_FILES_DIRECT_BYTES, 0);
        direct_bytes += count;
        errno = EINVAL;
        if (at == 5 << 20) return -1; /* it must be written in the usual way */
    }
    unsynced += count;
    unsynced_most = cr_max(unsynced_most, unsynced);
    return test_files->write(context, file, bytes, count, at);
}

static int count_sync(void *context, int file)
{
    const bool fails = sync_fails;
    sync_fails = false; /* the kernel reports lost pages only once */
    unsynced = 0;
    errno = EIO;
    return fails ? -1 : test_files->sync(context, file);
}

static struct cr_state_db *saving;

static void push_only_the_tree(void *context, int file, uint64_t offset, uint64_t bytes)
{
    (void)context, (void)file, (void)offset, (void)bytes;
    assert_true(saving->saving_tree);
}

static uint64_t forgotten;

static void note_forgotten(void *context, int file, uint64_t bytes)
{
    (void)context, (void)file;
    forgotten = cr_max(forgotten, bytes);
}

/* Its index has more than 10 MiB. */
static struct cr_state_db *make_large_state(void)
{
    struct cr_state_db *db = open_db();
    const struct cr_state *writer = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t number = 0; number < 36000; number++) {
        const struct cr_hash key = test_deep_key(number);
        writer->put(writer->context, &key, key.bytes, 1);
        if (number < 30000) writer->expiry_put(writer->context, 100, &key); /* more than 1 MiB */
    }
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = 1}, &failure), CR_OK);
    return db;
}

static void a_large_save_waits_for_the_disk(void **state)
{
    (void)state;
    struct cr_state_db *db = make_large_state();
    struct cr_files counting = *test_files;
    counting.write = count_write;
    counting.sync = count_sync;
    counting.push = push_only_the_tree;
    counting.direct = note_direct;
    saving = db;
    db->options.io = &counting;
    sync_fails = true;
    assert_int_equal(cr_state_save(db, &failure), CR_ERR_IO);
    direct_file = -1; /* it was closed */
    direct_bytes = 0;
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_true(db->index_bytes > 10 << 20);
    assert_in_range(direct_bytes, 9 << 20, db->index_bytes - (2 << 20));
    assert_int_equal(unsynced_most, 8 << 20);
    const struct cr_hash top = cr_tree_top(db->tree);
    cr_state_db_close(db);
    struct cr_files forgetting = *test_files;
    forgetting.forget = note_forgotten;
    test_files = &forgetting;
    db = open_db();
    use_disk(test_disk);
    assert_int_equal(forgotten, 8 << 20);
    assert_int_equal(db->saved[0].commit, 1); /* it has loaded the save */
    const struct cr_hash loaded = cr_tree_top(db->tree);
    assert_true(cr_hash_equal(&loaded, &top));
    cr_state_db_close(db);
}

static uint64_t pushed;

static void note_pushed(void *context, int file, uint64_t offset, uint64_t bytes)
{
    (void)context, (void)file;
    assert_int_equal(offset, pushed);
    pushed += bytes;
}

static void a_cached_save_starts_its_writeback_early(void **state)
{
    (void)state;
    struct cr_state_db *db = make_large_state();
    struct cr_files pushing = *test_files;
    pushing.push = note_pushed;
    db->options.io = &pushing;
    db->options.file_bytes = CR_BATCH_FILE_BYTES; /* so the index stays in the page cache */
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_in_range(pushed, 9 << 20, db->index_bytes);
    db->options.io = test_files; /* closing saves again */
    cr_state_db_close(db);
}

static uint64_t planned_bytes, planned_save_bytes, planned_writes;

static uint64_t bytes_with_next_save(struct cr_state_db *db, uint64_t *save_bytes)
{
    const uint64_t bytes = cr_state_db_bytes(db, save_bytes);
    return bytes + *save_bytes;
}

static ssize_t write_as_planned(void *context, int file, const void *bytes, size_t count,
                                uint64_t at)
{
    uint64_t save_bytes;
    assert_int_equal(bytes_with_next_save(saving, &save_bytes), planned_bytes);
    assert_int_equal(save_bytes, planned_save_bytes - at);
    planned_writes++;
    return test_files->write(context, file, bytes, count, at);
}

/* Must hold: what a save has written is not counted as space that it still needs. Else it would
 * stop a node whose disk has room for it. */
static void a_save_under_way_counts_once(void **state)
{
    (void)state;
    uint64_t save_bytes;
    struct cr_files planned = *test_files;
    planned.write = write_as_planned;
    saving = make_large_state();
    assert_int_equal(cr_state_save(saving, &failure), CR_OK);
    planned_bytes = bytes_with_next_save(saving, &planned_save_bytes);
    saving->options.io = &planned;
    assert_int_equal(cr_state_save(saving, &failure), CR_OK);
    assert_true(planned_writes > 10);
    assert_int_equal(bytes_with_next_save(saving, &save_bytes), planned_bytes);
    assert_int_equal(save_bytes, planned_save_bytes);
    cr_state_db_close(saving);
}

static void a_start_deletes_half_a_save(void **state)
{
    (void)state;
    static struct test_file half = {.is_there = true, .count = 100};
    cr_state_db_close(make_state());
    file_save("state/saving", &half);
    assert_int_equal(file_bytes("state/saving"), 100);
    struct cr_state_db *db = open_db();
    assert_int_equal(file_bytes("state/saving"), -1);
    cr_state_db_close(db);
}

static const struct cr_files *disk_calls;
static int entries_file = -1;

static int open_entries(void *context, int folder, const char *name, int flags)
{
    const int file = disk_calls->open(context, folder, name, flags);
    if (strcmp(name, "00000001.dat") == 0) entries_file = file;
    return file;
}

static int fail_sync_of_entries(void *context, int file)
{
    errno = EIO;
    return file == entries_file ? -1 : test_files->sync(context, file);
}

/* Must hold: no later save relies on entries that the disk may have lost. */
static void a_failed_sync_of_entries_condemns_the_state(void **state)
{
    (void)state;
    struct cr_files failing = *test_files;
    disk_calls = test_files;
    failing.open = open_entries;
    test_files = &failing;
    struct cr_state_db *db = open_db();
    use_disk(test_disk);
    assert_int_equal(execute(db), CR_OK);
    failing.sync = fail_sync_of_entries;
    assert_int_equal(cr_state_save(db, &failure), CR_ERR_IO);
    failing.sync = test_files->sync;
    assert_int_equal(cr_state_db_begin(db, &failure), CR_ERR_CORRUPT);
    cr_state_db_close(db);
    cr_state_db_close(open_db());
    assert_true(rebuilt);
}

static uint64_t files_with_live_entries(const struct cr_state_db *db)
{
    uint64_t files = 0;
    for (uint32_t file = 0; file <= cr_batch_files_point(db->files).file; file++)
        files += db->space.live[file] > 0;
    return files;
}

/* Set up: random writes to a small and to a large state. Must hold: their files grow to the limit
 * of docs/spec/state.md, and not beyond it. */
static void dead_bytes_have_a_limit(void **state)
{
    (void)state;
    static const uint8_t value[1000];
    struct cr_prng prng = cr_prng_stream(1, 2, 3);
    for (uint64_t files = 8; files <= 64; files *= 8) {
        use_new_disk();
        struct cr_state_db *db = open_db();
        const struct cr_state *writer = cr_state_db_writer(db);
        const uint64_t keys = files * db->options.file_bytes / sizeof value;
        uint64_t most = 0;
        for (uint64_t i = 0; i < 8 * keys; i++) {
            const struct cr_hash key = key_of(i < keys ? i : cr_prng_below(&prng, keys));
            assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
            writer->put(writer->context, &key, value, sizeof value);
            assert_int_equal(
                cr_state_db_end(db, &(struct cr_ledger_head){.index = i + 1}, &failure), CR_OK);
            most = cr_max(most, files_with_live_entries(db));
        }
        const uint64_t live = db->space.live_total / db->options.file_bytes;
        const uint64_t limit = 2 * live + cr_min(live, 16);
        assert_in_range(most, limit, limit + 5);
        cr_state_db_close(db);
    }
}

/* Set up: one entry that stays, and one that is written until two files are full. */
static void a_tiny_state_is_not_copied_into_each_file(void **state)
{
    (void)state;
    static const uint8_t value[1000];
    struct cr_state_db *db = open_db();
    const struct cr_state *writer = cr_state_db_writer(db);
    uint64_t first_place = 0;
    while (cr_batch_files_point(db->files).file < 3) {
        const struct cr_hash key = key_of(db->head.index > 0);
        const struct cr_ledger_head next = {.index = db->head.index + 1};
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        writer->put(writer->context, &key, value, sizeof value);
        assert_int_equal(cr_state_db_end(db, &next, &failure), CR_OK);
        if (first_place == 0) first_place = place_of(db, 0);
        assert_int_equal(place_of(db, 0), first_place);
    }
    cr_state_db_close(db);
}

static void a_failed_execution_moves_nothing(void **state)
{
    (void)state;
    struct cr_state_db *db = make_state();
    const uint64_t before = sum_of_places(db);
    begin_compaction(db);
    fault->fail_at = fault->calls + 1;
    fault->error = ENOSPC;
    assert_int_equal(execute(db), CR_ERR_NO_SPACE);
    fault_reset();
    assert_int_equal(sum_of_places(db), before);
    db->options.files_max = 0;
    db->saving_tree = true; /* so this one copies nothing itself */
    assert_int_equal(execute(db), CR_OK);
    db->saving_tree = false;
    assert_int_equal(sum_of_places(db), before);
    for (uint64_t number = 0; number < KEYS; number++)
        assert_false(cr_state_is_known_dead(&db->space, place_of(db, number)));
    expect_entries(begin_reading(db));
    cr_state_db_close(db);
}

/* A start would take the damaged copy for the entry, because its batch has a valid check. */
static void damage_is_not_copied(void **state)
{
    (void)state;
    char name[32];
    struct cr_state_db *db = make_state();
    const uint64_t place = place_of(db, 0);
    snprintf(name, sizeof name, "state/%08u.dat", cr_place_file(place));
    cr_memory_disk_flip(test_disk, name, 8 * ((uint64_t)cr_place_offset(place) + 100));
    cr_memory_disk_flip(test_disk, name, 8 * ((uint64_t)cr_place_offset(place) + 101));
    begin_compaction(db);
    enum cr_err err = CR_OK;
    while (err == CR_OK && db->head.index < EXECUTIONS_MAX)
        err = execute(db);
    assert_int_equal(err, CR_ERR_CORRUPT);
    assert_int_equal(place_of(db, 0), place);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(old_readers_find_moved_entries),
        DISK_TEST(a_save_has_no_later_places),
        DISK_TEST(slow_saves_leave_time_for_compaction),
        DISK_TEST(a_failed_save_leaves_no_file),
        DISK_TEST(dead_bytes_have_a_limit),
        DISK_TEST(a_tiny_state_is_not_copied_into_each_file),
        DISK_TEST(a_failed_execution_moves_nothing),
        DISK_TEST(damage_is_not_copied),
        DISK_TEST(a_large_save_waits_for_the_disk),
        DISK_TEST(a_cached_save_starts_its_writeback_early),
        DISK_TEST(a_save_under_way_counts_once),
        DISK_TEST(a_start_deletes_half_a_save),
        DISK_TEST(a_failed_sync_of_entries_condemns_the_state),
    };
    const struct CMUnitTest paged[] = {
        DISK_TEST(old_readers_find_moved_entries),
        DISK_TEST(a_save_has_no_later_places),
        DISK_TEST(damage_is_not_copied),
        DISK_TEST(slow_saves_leave_time_for_compaction),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 12000);
}
