/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: pages take bounded memory and disk, and none that is needed is deleted. */
#include "store/testing/paged_state.h"

#include "base/team.h"

/* ---- memory ---- */

enum {
    BUDGET = 128 * 1024,
    /* With the nodes above the pages, and the pages of the changes that are applied together. All
     * pages would take more than 2.5 MB. */
    PEAK_MAX = 1280 * 1024,
};

static void make_large_state(void)
{
    options.budget_bytes = BUDGET;
    options.file_bytes = 1536 * 1024;
    open_db();
    add_entries(KEYS_MAX);
}

static void expect_little_memory(void)
{
    assert_int_equal(cr_tree_entries(db->tree), KEYS_MAX);
    assert_in_range(cr_tree_bytes_used(db->tree), 1, PEAK_MAX);
    assert_in_range(cr_tree_bytes_loaded(db->tree, true), 0, BUDGET);
}

static void run_in_turn(struct cr_team *team, cr_team_job *each, void *job, uint32_t parts)
{
    for (uint32_t part = 0; part < parts; part++)
        each(job, part, part % team->size);
}

/* Each kind of access touches most pages. */
static void huge_executions_and_their_replay_keep_the_budget(void **state)
{
    (void)state;
    static struct cr_team team = {.size = 2, .run = run_in_turn};
    make_large_state();
    change_entries(1500);
    expect_little_memory();
    begin();
    for (uint32_t number = 0; number < 3000; number++) {
        const struct cr_hash key = key_of(number);
        if (number % 2 == 0) db->keeper.read_ahead(db, &key, 1, NULL, &(bool){false});
        assert_true(db->keeper.get(db, &key, &(struct cr_state_value){0}));
    }
    assert_int_equal(end(), CR_OK);
    expect_little_memory();
    assert_true(cr_state_db_use_team(db, &team));
    change_entries(1500);
    expect_little_memory();
    const struct cr_hash top = cr_tree_top(db->tree);
    kill_db();
    open_db();
    const struct cr_hash replayed = cr_tree_top(db->tree);
    assert_true(cr_hash_equal(&replayed, &top));
    expect_little_memory();
}

static void an_import_keeps_the_budget(void **state)
{
    (void)state;
    make_large_state();
    const struct cr_ledger_head snapshot = take_snapshot();
    struct cr_state_db *provider = db;
    assert_int_equal(try_open("receiver"), CR_OK);
    assert_true(fetch_snapshot(provider, &snapshot, db));
    assert_int_equal(cr_import_flush(db, &failure), CR_OK);
    assert_int_equal(cr_import_end(db, &snapshot, &failure), CR_OK);
    expect_little_memory();
    assert_in_range(cr_tree_bytes_used(provider->tree), 1, PEAK_MAX);
    cr_state_db_close(provider);
}

/* After a start, so that it begins with room for moves in place. Expiries let it copy much. */
static void compaction_keeps_the_budget(void **state)
{
    (void)state;
    make_large_state();
    close_db();
    open_db();
    db->options.files_max = 1;
    while (db->space.live[1] > 0) {
        assert_true(db->head.index < 12);
        begin();
        for (uint32_t i = 0; i < 50000; i++)
            db->keeper.expiry_put(db, 100, &(struct cr_hash){{1}});
        assert_int_equal(end(), CR_OK);
    }
    assert_int_equal(cr_state_verify(db, &failure), CR_OK);
    expect_little_memory();
}

/* ---- saves ---- */

/* Each page that is written advances the clock. */
static void a_save_writes_only_what_has_changed(void **state)
{
    (void)state;
    open_db();
    add_entries(5000);
    save();
    for (uint32_t start = 0; start < 2; start++) {
        const uint64_t before = cr_page_files_clock(db->pages.files);
        assert_int_equal(cr_state_verify(db, &failure), CR_OK);
        save();
        assert_int_equal(cr_page_files_clock(db->pages.files), before);
        change_entries(1);
        save();
        assert_int_equal(cr_page_files_clock(db->pages.files), before + 1);
        assert_in_range(db->index_bytes, 1, 5 * model.count);
        close_db();
        open_db();
    }
}

static struct {
    uint64_t written, synced, forgotten, pushed, unsynced_most, planned, planned_most;
} seen;

static ssize_t note_write(void *disk, int fd, const void *bytes, size_t count, uint64_t at)
{
    uint64_t save_bytes;
    if (has_pages(fd)) seen.written += count;
    seen.unsynced_most = cr_max(seen.unsynced_most, seen.written - seen.synced);
    (void)cr_state_db_bytes(db, &save_bytes);
    seen.planned_most = cr_max(seen.planned_most, save_bytes + seen.written);
    return test_files->write(disk, fd, bytes, count, at);
}

static int note_sync(void *disk, int fd)
{
    if (has_pages(fd)) seen.synced = seen.written;
    return test_files->sync(disk, fd);
}

static void note_forget(void *disk, int fd, uint64_t bytes)
{
    (void)disk, (void)bytes;
    if (has_pages(fd)) seen.forgotten = seen.synced;
}

static void note_push(void *disk, int fd, uint64_t offset, uint64_t bytes)
{
    (void)disk, (void)offset;
    if (has_pages(fd)) seen.pushed += bytes;
}

/* Must hold: its space is foreseen and counts once, and it fills neither the queue of the disk nor
 * the page cache. */
static void a_save_of_many_pages_is_planned_and_paced(void **state)
{
    (void)state;
    options.file_bytes = CR_BATCH_FILE_BYTES;
    open_db();
    begin();
    for (uint32_t number = 0; number < 150000; number++) {
        const struct cr_hash key = key_of(number);
        db->keeper.put(db, &key, key.bytes, 1);
    }
    assert_int_equal(end(), CR_OK);
    db->options.file_bytes = FILE_BYTES; /* so the save counts as large */
    (void)cr_state_db_bytes(db, &seen.planned);
    calls.write = note_write;
    calls.sync = note_sync;
    calls.forget = note_forget;
    calls.push = note_push;
    save();
    assert_in_range(seen.planned, seen.written + db->index_bytes, seen.written / 2 * 3);
    assert_true(seen.planned_most <= seen.planned);
    assert_true(seen.written > 9 << 20 && seen.synced == seen.written);
    assert_in_range(seen.unsynced_most, 7 << 20, 8 << 20);
    assert_int_equal(seen.forgotten, seen.unsynced_most);
    assert_int_equal(seen.pushed, 8 << 20);
}

/* ---- files ---- */

static uint32_t count_page_files(void)
{
    return names_with("state", CR_STATE_PAGES).count;
}

/* The entries alone would never make a save due. */
static void dead_pages_cause_saves_and_are_deleted(void **state)
{
    (void)state;
    options.budget_bytes = TEST_NO_PAGES;
    options.saved_bytes = UINT64_C(8) * FILE_BYTES;
    open_db();
    add_entries(2000);
    while (db->pages.written_bytes < UINT64_C(100) * FILE_BYTES) {
        change_entries(10);
        cr_state_save_work(db);
        assert_in_range(count_page_files(), 1, 36);
    }
    expect_entries(begin_reading(), &model);
}

static void execute_on_short_disk(uint32_t executions, uint32_t changes)
{
    for (uint32_t i = 0; i < executions; i++) {
        cr_state_db_free_pages_early(db);
        change_entries(changes);
        cr_state_save_work(db);
    }
}

/* First the load has ended, as when the node refuses clients. Then it goes on. */
static void a_short_disk_frees_dead_pages_early(void **state)
{
    (void)state;
    options.budget_bytes = TEST_NO_PAGES;
    open_db();
    add_entries(2000);
    while (count_page_files() < 40)
        change_entries(10);
    execute_on_short_disk(40, 0);
    assert_in_range(count_page_files(), 1, 10);
    const uint64_t saved = db->saved[0].commit;
    execute_on_short_disk(10, 0);
    assert_int_equal(db->saved[0].commit, saved);
    while (db->pages.written_bytes < UINT64_C(80) * FILE_BYTES) {
        execute_on_short_disk(1, 10);
        assert_in_range(count_page_files(), 1, 16);
    }
    expect_entries(begin_reading(), &model);
}

/* With the sizes of a real node. */
static void a_small_state_is_saved_after_one_file_of_pages(void **state)
{
    (void)state;
    options.file_bytes = CR_BATCH_FILE_BYTES;
    options.saved_bytes = UINT64_C(1) << 30;
    options.budget_bytes = TEST_NO_PAGES;
    open_db();
    add_entries(5000);
    while (db->saver == NULL && db->pages.written_bytes < 66 << 20)
        change_entries(50);
    assert_in_range(db->pages.written_bytes, 64 << 20, 65 << 20);
}

/* Each run leaves a file with a few living pages, and ends long before compaction has gone round
 * the tree. */
static void short_runs_leave_few_files(void **state)
{
    (void)state;
    options.file_bytes = CR_BATCH_FILE_BYTES;
    open_db();
    add_entries(4000);
    for (uint32_t run = 0; run < 40; run++) {
        close_db();
        open_db();
        change_entries(2);
        assert_in_range(count_page_files(), 1, 14);
    }
    expect_entries(begin_reading(), &model);
}

static void killed_starts_leave_no_pages(void **state)
{
    (void)state;
    options.budget_bytes = TEST_NO_PAGES;
    open_db();
    add_entries(1000);
    save();
    change_entries(200);
    const uint32_t files = count_page_files();
    for (uint32_t start = 0; start < 8; start++) {
        kill_db();
        open_db();
        assert_in_range(count_page_files(), 1, files + 2);
    }
}

static ssize_t fill_disk(void *disk, int fd, const void *bytes, size_t count, uint64_t at)
{
    errno = ENOSPC;
    if (has_pages(fd) && count_page_files() == 3) return -1;
    return test_files->write(disk, fd, bytes, count, at);
}

static void a_replay_that_fills_the_disk_leaves_no_pages(void **state)
{
    (void)state;
    open_db();
    add_entries(2000);
    kill_db();
    options.budget_bytes = TEST_NO_PAGES;
    calls.write = fill_disk;
    assert_int_not_equal(try_open("state"), CR_OK);
    assert_int_equal(count_page_files(), 0);
    calls.write = test_files->write;
    open_db();
    expect_entries(begin_reading(), &model);
}

/* The executions had no limit, so they wrote no page. */
static void a_long_replay_deletes_its_dead_pages(void **state)
{
    (void)state;
    open_db();
    add_entries(2000);
    const struct cr_ledger_head snapshot = take_snapshot();
    change_entries(2000);
    save();
    for (uint32_t i = 0; i < 200; i++)
        change_entries(10);
    options.budget_bytes = TEST_NO_PAGES;
    options.saved_bytes = UINT64_C(8) * FILE_BYTES;
    for (uint32_t start = 0; start < 2; start++) {
        kill_db();
        open_db();
        assert_true(db->pages.written_bytes > UINT64_C(100) * FILE_BYTES);
        assert_in_range(count_page_files(), 1, 36);
    }
    expect_entries(begin_reading(), &model);
    assert_true(fetch_snapshot(db, &snapshot, NULL));
}

/* Replaces all pages and saves. The last execution deletes the files that nothing needs. */
static void replace_pages(uint32_t times)
{
    for (uint32_t i = 0; i < times; i++) {
        change_entries(model.count);
        save();
    }
    change_entries(0);
}

static void a_reader_keeps_its_pages(void **state)
{
    (void)state;
    open_db();
    add_entries(1000);
    close_db();
    open_db();
    const struct model old = model;
    struct cr_state_reader *reader = begin_reading();
    replace_pages(4);
    expect_entries(reader, &old);
    const uint32_t files = count_page_files();
    change_entries(0);
    assert_true(count_page_files() < files);
}

static void snapshots_and_the_older_save_keep_their_pages(void **state)
{
    (void)state;
    struct cr_ledger_head head;
    open_db();
    add_entries(1000);
    const struct cr_ledger_head snapshot = take_snapshot();
    replace_pages(3);
    const struct model older = model;
    const uint64_t commit = db->saved[0].commit;
    replace_pages(1);
    kill_db();
    open_db();
    change_entries(0);
    assert_true(fetch_snapshot(db, &snapshot, NULL));
    assert_int_equal(cr_state_db_go_back(db, commit, &head, &failure), CR_OK);
    assert_int_equal(head.index, commit);
    expect_entries(begin_reading(), &older);
}

/* No save has the pages that leave the memory while one is under way. */
static void pages_that_are_newer_than_the_save_stay(void **state)
{
    (void)state;
    open_db();
    add_entries(1000);
    replace_pages(2);
    cr_state_db_renew_saves(db);
    change_entries(0);
    assert_non_null(db->saver);
    change_entries(1000);
    cr_state_save_work(db);
    change_entries(0);
    expect_entries(begin_reading(), &model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGED_TEST(huge_executions_and_their_replay_keep_the_budget),
        PAGED_TEST(an_import_keeps_the_budget),
        PAGED_TEST(compaction_keeps_the_budget),
        PAGED_TEST(a_save_writes_only_what_has_changed),
        PAGED_TEST(a_save_of_many_pages_is_planned_and_paced),
        PAGED_TEST(dead_pages_cause_saves_and_are_deleted),
        PAGED_TEST(a_short_disk_frees_dead_pages_early),
        PAGED_TEST(a_small_state_is_saved_after_one_file_of_pages),
        PAGED_TEST(short_runs_leave_few_files),
        PAGED_TEST(a_long_replay_deletes_its_dead_pages),
        PAGED_TEST(a_replay_that_fills_the_disk_leaves_no_pages),
        PAGED_TEST(killed_starts_leave_no_pages),
        PAGED_TEST(snapshots_and_the_older_save_keep_their_pages),
    };
    const struct CMUnitTest paged[] = {
        PAGED_TEST(pages_that_are_newer_than_the_save_stay),
        PAGED_TEST(a_save_writes_only_what_has_changed),
        PAGED_TEST(a_reader_keeps_its_pages),
        PAGED_TEST(snapshots_and_the_older_save_keep_their_pages),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 20000);
}
