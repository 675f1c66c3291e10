/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: neither damage nor the environment costs the last copy of a state. Method: a real ledger
 * with snapshots, on a disk in memory whose calls fail one after the other. */
#include "store/testing/disk.h"

#include "ledger/testing.h"
#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { SNAPSHOT = 6, LAST = 8 };

static struct cr_store_failure failure;
static struct cr_ledger_head head;
static struct cr_state_db *db;
static struct world *world;
static uint64_t tree_bytes;
static uint32_t calls_left; /* until one meets an obstacle; 0: none does */
static bool is_disk_bad;    /* direct reads give zeros, until something is written */
static bool is_direct;

static bool is_hindered(int error)
{
    if (calls_left == 0 || --calls_left > 0) return false;
    errno = error;
    return true;
}

static int open_file(void *disk, int folder, const char *name, int flags)
{
    return is_hindered(EMFILE) ? -1 : test_files->open(disk, folder, name, flags);
}

static int list_folder(void *disk, int folder, cr_files_each *each, void *argument)
{
    return is_hindered(ENOMEM) ? -1 : test_files->list(disk, folder, each, argument);
}

static ssize_t read_file(void *disk, int fd, void *bytes, size_t count, uint64_t offset)
{
    const ssize_t got = is_hindered(ESTALE) ? -1 : test_files->read(disk, fd, bytes, count, offset);
    if (is_direct && is_disk_bad) memset(bytes, 0, count);
    is_direct = false;
    return got;
}

static ssize_t write_file(void *disk, int fd, const void *bytes, size_t count, uint64_t offset)
{
    is_disk_bad = false;
    return test_files->write(disk, fd, bytes, count, offset);
}

static void set_direct(void *disk, int fd, bool on)
{
    (void)disk, (void)fd;
    is_direct = on;
}

static enum cr_err open_db(const char *path)
{
    static struct cr_files files;
    const struct cr_state_options options = {.io = &files,
                                             .file_bytes = 32 * 1024,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .tree_bytes = tree_bytes,
                                             .budget_bytes = test_budget,
                                             .sets_aside = true,
                                             .no_threads = true};
    bool rebuilt;
    files = *test_files;
    files.open = open_file;
    files.list = list_folder;
    files.read = read_file;
    files.write = write_file;
    files.direct = set_direct;
    db = NULL;
    return cr_state_db_open_with(path, &world->genesis.id, &options, &db, &head, &rebuilt,
                                 &failure);
}

/* An epoch has three commits. */
static void execute_to(uint64_t index)
{
    world->host.state = *cr_state_db_writer(db);
    cr_snapshots_schedule(db, world->genesis.timestamp_ms, 1);
    while (db->head.index < index) {
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        if (db->has_head)
            cr_ledger_start_at(world->ledger, &db->head);
        else
            cr_ledger_start_genesis(world->ledger);
        world->client_id = db->head.index;
        tx_begin(world, 0, CR_TX_INDEPENDENT);
        tx_put(world, db->head.index == 0 ? "deed" : "other", db->head.index == 0 ? "mine" : "x");
        tx_end(world);
        world->closing = db->head.index % 3 == 2;
        world_commit(world);
        cr_state_db_put_commit(db, &(struct cr_commit_row){.index = db->head.index + 1});
        assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
        cr_state_save_cancel(db);
    }
}

/* Leaves a closed state with two snapshots, and executions after its last save. */
static int make_state(void **state)
{
    (void)begin_with_disk(state);
    tree_bytes = 0;
    world = world_new();
    world->unchecked = true;
    world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_2;
    assert_int_equal(open_db("state"), CR_OK);
    execute_to(LAST);
    assert_int_equal(db->snapshots.count, 2);
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    assert_int_equal(cr_batch_files_sync(db->files, 1, &end, &failure), CR_OK);
    db->condemned = true; /* without the file: no save */
    cr_state_db_close(db);
    return 0;
}

static int free_state(void **state)
{
    world_close(world);
    return end_with_disk(state);
}

static void expect_whole(const char *path, uint64_t commit)
{
    assert_int_equal(open_db(path), CR_OK);
    assert_int_equal(head.index, commit);
    assert_int_equal(db->snapshots.count, 2);
    assert_true(file_bytes(path_in(path, "history/00000002-00000002.run").text) > 0);
    assert_int_equal(cr_state_verify(db, &failure), CR_OK);
    cr_state_db_close(db);
}

static void condemn(void)
{
    file_write("state/condemned", 0, "", 0);
    assert_true(cr_files_sync_parent(test_files, "state/condemned"));
}

/* Each open, list and read of a start fails once; also of a start after a crash. */
static void obstacles_are_no_damage(void **state)
{
    (void)state;
    for (uint32_t crashed = 0; crashed < 2; crashed++) {
        if (crashed) condemn();
        for (uint32_t call = 1, is_over = 0; !is_over; call++) {
            struct cr_memory_disk *original = begin_copy();
            calls_left = call;
            assert_int_not_equal(open_db("state"), CR_ERR_CORRUPT);
            is_over = calls_left > 0;
            calls_left = 0;
            cr_state_db_close(db);
            expect_whole("state", crashed ? SNAPSHOT : LAST);
            end_copy(original);
        }
    }
}

static void a_damaged_state_stays_until_it_is_replaced(void **state)
{
    static struct test_file file;
    (void)state;
    file_load("state/00000001.dat", &file);
    const uint8_t *value = memmem(file.bytes, file.count, "mine", 4);
    assert_non_null(value);
    const uint64_t bit = 8 * (uint64_t)(value - file.bytes);
    cr_memory_disk_flip(test_disk, "state/00000001.dat", bit);
    cr_memory_disk_flip(test_disk, "state/00000001.dat", bit + 1); /* one would be corrected */
    file_write("state/notes.dat", 0, "x", 1);
    for (uint32_t start = 0; start < 2; start++) {
        condemn();
        assert_int_equal(open_db("state"), CR_OK);
        assert_int_equal(head.index, 0);
        execute_to(2);
        cr_state_db_release_aside(db);
        cr_state_db_close(db);
    }
    cr_memory_disk_flip(test_disk, "state/aside/00000001.dat", bit);
    cr_memory_disk_flip(test_disk, "state/aside/00000001.dat", bit + 1);
    expect_whole("state/aside", LAST);
    assert_int_equal(open_db("state"), CR_OK);
    execute_to(LAST);
    cr_state_db_release_aside(db);
    assert_int_equal(names_with("state/aside", "0").count, 0);
    assert_int_equal(file_bytes("state/notes.dat"), 1);
    cr_state_db_close(db);
}

/* As with an old copy of the log. */
static void undone_commits_stay_aside(void **state)
{
    (void)state;
    assert_int_equal(open_db("state"), CR_OK);
    assert_int_equal(cr_state_db_go_back(db, LAST - 1, &head, &failure), CR_OK);
    cr_state_db_close(db);
    expect_whole("state/aside", LAST);
}

/* The disk is full at each call of going away and coming back, and then the power fails. */
static void an_interrupted_exchange_loses_nothing(void **state)
{
    struct cr_prng prng = cr_prng_stream(1, 2, 3);
    (void)state;
    for (uint32_t call = 1, is_over = 0; !is_over; call++) {
        struct cr_memory_disk *original = begin_copy();
        assert_int_equal(open_db("state"), CR_OK);
        fault->fail_at = fault->calls + call;
        fault->error = ENOSPC;
        enum cr_err err =
            cr_state_db_set_aside(db, &(struct cr_commit_row){.index = LAST}, &failure);
        if (err == CR_OK) err = cr_state_db_go_back(db, 0, &head, &failure);
        if (err == CR_OK) err = cr_state_db_put_back(db, &head, &failure);
        is_over = !fault->hit;
        assert_true(err == CR_OK || !is_over);
        fault_reset();
        cr_state_db_close(db);
        cr_memory_disk_crash(test_disk, &prng);
        assert_int_equal(open_db("state"), CR_OK);
        if (cr_state_db_aside(db)->head.index == LAST)
            assert_int_equal(cr_state_db_put_back(db, &head, &failure), CR_OK);
        cr_state_db_close(db);
        expect_whole("state", LAST);
        end_copy(original);
    }
}

static enum cr_err put_many(uint64_t count)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t i = 0; i < count; i++) {
        const struct cr_hash key = test_deep_key(i);
        db->keeper.put(db, &key, key.bytes, 1);
    }
    return cr_state_db_end(db, &head, &failure);
}

/* In an execution, in the replay of a start, and when a save is loaded. */
static void a_full_tree_is_no_damage(void **state)
{
    (void)state;
    for (uint32_t turn = 0; turn < 3; turn++) {
        tree_bytes = 9 << 20;
        assert_int_equal(open_db("state"), turn == 0 ? CR_OK : CR_ERR_FULL);
        if (turn == 0) assert_int_equal(put_many(20000), CR_ERR_FULL);
        assert_non_null(strstr(failure.text, "ulimit -v"));
        cr_state_db_close(db);
        tree_bytes = 0;
        assert_int_equal(open_db("state"), CR_OK);
        if (turn == 0) assert_int_equal(put_many(20000), CR_OK);
        assert_true(head.index == LAST && cr_tree_entries(db->tree) > 20000);
        db->condemned = turn == 0;
        cr_state_db_close(db);
    }
}

static void an_entry_is_repaired_from_the_page_cache(void **state)
{
    uint32_t damaged = 0;
    (void)state;
    assert_int_equal(open_db("state"), CR_OK);
    is_disk_bad = true;
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        damaged += cr_state_db_scrub(db, bucket);
    assert_true(damaged == 1 && !is_disk_bad);
    cr_state_db_close(db);
    expect_whole("state", LAST);
}

/* As after clocks that were ahead. */
static void snapshots_go_on_while_the_time_stands_still(void **state)
{
    (void)state;
    assert_int_equal(open_db("state"), CR_OK);
    cr_snapshots_schedule(db, 0, UINT64_MAX);
    for (uint32_t stands = 0; stands < 2; stands++) {
        head.epoch.number++;
        head.epoch.index = ++head.index;
        head.epoch.timestamp_ms += !stands;
        assert_int_equal(put_many(1), CR_OK);
        assert_int_equal(cr_snapshot_is_due(db), stands);
    }
    cr_state_db_close(db);
}

#define STATE_TEST(name) cmocka_unit_test_setup_teardown(name, make_state, free_state)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STATE_TEST(obstacles_are_no_damage),
        STATE_TEST(a_damaged_state_stays_until_it_is_replaced),
        STATE_TEST(undone_commits_stay_aside),
        STATE_TEST(an_interrupted_exchange_loses_nothing),
        STATE_TEST(a_full_tree_is_no_damage),
        STATE_TEST(an_entry_is_repaired_from_the_page_cache),
        STATE_TEST(snapshots_go_on_while_the_time_stands_still),
    };
    const struct CMUnitTest paged[] = {
        STATE_TEST(undone_commits_stay_aside),
        STATE_TEST(a_damaged_state_stays_until_it_is_replaced),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 400);
}
