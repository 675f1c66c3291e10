/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a page that cannot be read or written never gives a wrong result. */
#include "store/testing/paged_state.h"

enum { KEYS = 400 };

static struct cr_hash key; /* of the entry whose page is harmed */
static uint64_t place;     /* of that page */
static struct cr_ledger_head snapshot;

/* Leaves it open, with no loaded page. */
static void make_state(uint32_t keys)
{
    open_db();
    add_entries(keys);
    snapshot = take_snapshot();
    kill_db();
    open_db();
    const struct cr_tree_view now = cr_tree_now(db->tree);
    key = key_of(0);
    place = cr_tree_page_needed(&now, &key);
    assert_true(place != 0);
}

static bool is_marked(void)
{
    return file_bytes("state/" CR_STATE_CONDEMNED) == 0;
}

/* ---- harm ---- */

enum harm { FLIPPED, CUT, UNREADABLE, OBSTACLE, HARMS };

static int read_error;

static ssize_t refuse_pages(void *disk, int fd, void *bytes, size_t count, uint64_t at)
{
    errno = read_error;
    return has_pages(fd) ? -1 : test_files->read(disk, fd, bytes, count, at);
}

/* mend_test.c has the pages that can be repaired. */
static ssize_t refuse_repair(void *disk, int fd, const void *bytes, size_t count, uint64_t at)
{
    errno = EIO;
    if (has_pages(fd) && at == cr_place_offset(place) && count == cr_place_bytes(place)) return -1;
    return test_files->write(disk, fd, bytes, count, at);
}

static void harm_page(enum harm harm)
{
    static struct test_file file;
    const struct test_path path = path_in("state", cr_page_file_name(cr_place_file(place)).text);
    const uint64_t at = cr_place_offset(place) + cr_prng_below(&prng, cr_place_bytes(place));
    if (harm == FLIPPED) {
        /* Early in the page, because each bit before it is tried. */
        cr_memory_disk_flip(test_disk, path.text, 8 * (cr_place_offset(place) + at % 32));
        calls.write = refuse_repair;
    } else if (harm == CUT) {
        file_load(path.text, &file);
        file.count = at;
        file_save(path.text, &file);
    } else {
        read_error = harm == UNREADABLE ? EIO : ESTALE;
        calls.read = calls.try_read = refuse_pages;
    }
}

/* ---- uses of the page ---- */

enum use {
    GET,
    READ_AHEAD,
    SCAN,
    PROOF, /* the last one that readers have */
    PUT,
    ERASE,
    IMPORT,
    IMPORT_DIGEST,
    USES
};

static void ignore_entry(void *context, const struct cr_hash *found,
                         const struct cr_state_value *value)
{
    (void)context, (void)found, (void)value;
}

static void look_at(const struct cr_state *view, enum use use)
{
    if (use == SCAN) view->scan(view->context, cr_state_bucket(&key), ignore_entry, NULL);
    if (use == READ_AHEAD) view->read_ahead(view->context, &key, 1, NULL, &(bool){false});
    if (use <= READ_AHEAD) (void)view->get(view->context, &key, &(struct cr_state_value){0});
}

static enum cr_err use_as_reader(enum use use)
{
    static uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    struct cr_state_reader *reader = begin_reading();
    look_at(cr_state_reader_state(reader), use);
    const size_t bytes = use == PROOF ? cr_state_reader_prove(reader, &key, proof) : 0;
    const enum cr_err err = end_reading(reader);
    assert_true(err == CR_OK || bytes == 0);
    return err;
}

static enum cr_err use_as_writer(enum use use)
{
    const struct cr_subtree_path path = {.key = {{key.bytes[0], key.bytes[1]}}, .depth = 16};
    begin();
    look_at(&db->keeper, use);
    if (use == PUT) put(0);
    if (use == ERASE) db->keeper.erase(db, &key);
    if (use == IMPORT_DIGEST) (void)cr_import_digest(db, &path);
    if (use == IMPORT) cr_import_subtree(db, &path, &(struct cr_subtree){0});
    return end();
}

static void expect_failure(enum cr_err (*user)(enum use), enum use use)
{
    for (enum harm harm = 0; harm < HARMS; harm++) {
        struct cr_memory_disk *original = begin_copy();
        calls.read = calls.try_read = test_files->read;
        open_db();
        harm_page(harm);
        assert_false(fetch_snapshot(db, &snapshot, NULL));
        assert_int_not_equal(user(use), CR_OK);
        assert_int_equal(db->head.index, snapshot.index);
        assert_int_equal(is_marked(), harm != OBSTACLE);
        assert_int_not_equal(cr_state_db_begin(db, &failure), CR_OK);
        close_db();
        end_copy(original);
    }
}

static void expect_failures(uint32_t keys)
{
    make_state(keys);
    kill_db();
    for (enum use use = 0; use < USES; use++) {
        if (use <= PROOF) expect_failure(use_as_reader, use);
        if (use != PROOF) expect_failure(use_as_writer, use);
    }
}

static void the_page_of_a_bottom_node_never_looks_empty(void **state)
{
    (void)state;
    expect_failures(KEYS);
}

static void the_page_of_the_top_node_never_looks_empty(void **state)
{
    (void)state;
    expect_failures(40);
}

/* ---- starts ---- */

static void a_replay_does_not_go_on_without_a_page(void **state)
{
    (void)state;
    make_state(KEYS);
    assert_int_equal(use_as_writer(PUT), CR_OK);
    kill_db();
    harm_page(OBSTACLE);
    assert_int_not_equal(try_open("state"), CR_OK);
    calls.read = calls.try_read = test_files->read;
    open_db();
    expect_entries(begin_reading(), &model);
    kill_db();
    harm_page(FLIPPED);
    open_db();
    assert_true(rebuilt && db->head.index == 0); /* the snapshot has the same page */
}

/* The older save and the files of entries give the same state. */
static void a_start_passes_over_a_save_without_its_pages(void **state)
{
    (void)state;
    make_state(KEYS);
    change_entries(20);
    close_db();
    const struct test_names files = names_with("state", CR_STATE_PAGES);
    const struct test_path newest = path_in("state", files.names[files.count - 1]);
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, newest.text));
    open_db();
    assert_true(!rebuilt && db->saved[0].commit == snapshot.index);
    expect_entries(begin_reading(), &model);
}

/* ---- scrubbing ---- */

static uint32_t scrub(void)
{
    uint32_t damaged = 0;
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        damaged += cr_state_db_scrub(db, bucket);
    return damaged;
}

static void a_page_is_repaired_from_memory(void **state)
{
    (void)state;
    make_state(KEYS);
    assert_int_equal(cr_state_verify(db, &failure), CR_OK); /* loads the pages */
    harm_page(FLIPPED);
    calls.write = test_files->write;
    assert_int_equal(scrub(), 1);
    assert_int_equal(scrub(), 0);
    kill_db();
    cr_memory_disk_crash(test_disk, &prng);
    open_db();
    assert_true(!rebuilt && fetch_snapshot(db, &snapshot, NULL));
}

static bool is_direct, is_disk_bad; /* direct reads of pages give zeros, until one is written */

static void note_direct(void *disk, int fd, bool on)
{
    (void)disk;
    is_direct = on && has_pages(fd);
}

static ssize_t read_bad_disk(void *disk, int fd, void *bytes, size_t count, uint64_t at)
{
    const ssize_t got = test_files->read(disk, fd, bytes, count, at);
    if (is_direct && is_disk_bad) memset(bytes, 0, count);
    is_direct = false;
    return got;
}

static ssize_t write_bad_disk(void *disk, int fd, const void *bytes, size_t count, uint64_t at)
{
    if (has_pages(fd)) is_disk_bad = false;
    return test_files->write(disk, fd, bytes, count, at);
}

static void a_page_is_repaired_from_the_page_cache(void **state)
{
    (void)state;
    make_state(KEYS);
    calls.direct = note_direct;
    calls.read = read_bad_disk;
    calls.write = write_bad_disk;
    is_disk_bad = true;
    assert_int_equal(scrub(), 1);
    assert_false(is_disk_bad || is_marked());
    expect_entries(begin_reading(), &model);
}

/* A pass may begin in the middle of a page. */
static void a_page_without_a_copy_is_reported(void **state)
{
    (void)state;
    make_state(KEYS);
    harm_page(FLIPPED);
    assert_int_equal(cr_state_db_scrub(db, cr_state_bucket(&key) | 1), 1);
    assert_true(is_marked());
}

/* The process can still read them, but its next start could not. */
static void the_scrubber_finds_deleted_files(void **state)
{
    (void)state;
    make_state(KEYS);
    remove_page_files();
    assert_true(scrub() > 0 && is_marked());
}

/* ---- writes ---- */

static ssize_t refuse_space(void *disk, int fd, const void *bytes, size_t count, uint64_t at)
{
    errno = ENOSPC;
    return has_pages(fd) ? -1 : test_files->write(disk, fd, bytes, count, at);
}

/* In an execution, a save and a replay. Each succeeds when there is space again. */
static void a_full_disk_loses_nothing(void **state)
{
    (void)state;
    make_state(1500);
    change_entries(500);
    const struct model before = model;
    calls.write = refuse_space;
    begin();
    for (uint32_t number = 0; number < model.count; number++)
        put(number);
    assert_int_equal(end(), CR_ERR_NO_SPACE);
    assert_int_equal(cr_state_save(db, &failure), CR_ERR_NO_SPACE);
    model = before;
    expect_entries(begin_reading(), &model);
    calls.write = test_files->write;
    save();
    change_entries(100);
    kill_db();
    calls.write = refuse_space;
    assert_int_equal(try_open("state"), CR_ERR_NO_SPACE);
    calls.write = test_files->write;
    open_db();
    expect_entries(begin_reading(), &model);
}

static int fail_one_sync(void *disk, int fd)
{
    if (has_pages(fd) && !fault->hit) fault->fail_at = fault->calls + 1;
    fault->error = EIO;
    return test_files->sync(disk, fd);
}

/* The sync fails while a stop waits for its save, and the stop saves again. */
static void no_save_relies_on_pages_whose_sync_has_failed(void **state)
{
    (void)state;
    make_state(KEYS);
    cr_state_db_renew_saves(db);
    change_entries(KEYS);
    calls.sync = fail_one_sync;
    assert_int_equal(cr_state_save(db, &failure), CR_ERR_IO);
    assert_int_not_equal(cr_state_db_begin(db, &failure), CR_OK);
    close_db();
    cr_memory_disk_crash(test_disk, &prng);
    open_db();
    assert_true(!rebuilt && db->saved[0].commit == snapshot.index);
    expect_entries(begin_reading(), &model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGED_TEST(the_page_of_a_bottom_node_never_looks_empty),
        PAGED_TEST(a_replay_does_not_go_on_without_a_page),
        PAGED_TEST(a_start_passes_over_a_save_without_its_pages),
        PAGED_TEST(a_page_is_repaired_from_memory),
        PAGED_TEST(a_page_is_repaired_from_the_page_cache),
        PAGED_TEST(a_page_without_a_copy_is_reported),
        PAGED_TEST(the_scrubber_finds_deleted_files),
        PAGED_TEST(no_save_relies_on_pages_whose_sync_has_failed),
    };
    const struct CMUnitTest paged[] = {
        PAGED_TEST(the_page_of_the_top_node_never_looks_empty),
        PAGED_TEST(a_full_disk_loses_nothing),
        PAGED_TEST(no_save_relies_on_pages_whose_sync_has_failed),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 10000);
}
