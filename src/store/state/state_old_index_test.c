/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: nothing that happens to the conversion of an index without pages loses the state. Method:
 * the test writes version 3 of docs/spec/state.md, from a tree whose pages are all loaded. */
#include "store/testing/paged_state.h"

#include "ledger/tree/tree_internal.h"
#include "store/state/downgrade.h"

static struct cr_ledger_head snapshots[2]; /* the older one first */
static struct model models[2];             /* of these */

/* ---- version 3 ---- */

/* Returns its reference in the file. */
static uint64_t write_node(struct cr_writer *out, uint64_t reference)
{
    const uint64_t leaves = cr_tree_count(reference);
    if (reference == 0) return 0;
    assert_false(cr_tree_is_stored(reference));
    const void *bytes = cr_tree_at(db->tree, reference);
    struct cr_tree_inner copy = {0};
    if (leaves == 0) {
        const struct cr_tree_inner *node = bytes;
        memcpy(copy.digests, node->digests, sizeof copy.digests);
        for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
            copy.children[child] = write_node(out, node->children[child]);
        bytes = &copy;
    }
    const uint64_t offset = out->position;
    cr_write_bytes(out, bytes, cr_tree_node_bytes(reference));
    return leaves << 56 | offset / 8;
}

/* Rewrites the save of the present state, and so its snapshot. */
static void make_save_old(void)
{
    static struct test_file saved, old = {.is_there = true};
    const struct test_path path =
        path_in("state", cr_save_name(db->head.index, CR_STATE_SAVE).text);
    struct cr_writer out = cr_writer_of(old.bytes, sizeof old.bytes);
    file_load(path.text, &saved);
    saved.bytes[CR_INDEX_MAGIC_BYTES] = CR_INDEX_VERSION_WITHOUT_PAGES;
    cr_write_bytes(&out, saved.bytes, CR_INDEX_HEADER_BYTES);
    uint8_t *trailer = saved.bytes + saved.count - CR_INDEX_END_BYTES;
    size_t at = cr_load_le(trailer, 8);
    while (cr_load_le(saved.bytes + at + 2, 2) == 8) /* the record of a file of pages */
        at += cr_batch_record_bytes(8, 8);
    cr_store_le(trailer + 8, write_node(&out, db->tree->root), 8);
    cr_store_le(trailer, out.position, 8);
    cr_write_bytes(&out, saved.bytes + at, saved.count - at - CR_HASH_BYTES);
    const struct cr_hash check = cr_hash_of(old.bytes, out.position);
    cr_write_hash(&out, &check);
    old.count = out.position;
    file_save(path.text, &old);
}

/* Two snapshots, and a durable execution after them. */
static void make_old_state(void)
{
    options.file_bytes = 16 * 1024;
    open_db();
    for (uint32_t i = 0; i < 2; i++) {
        add_entries(150);
        snapshots[i] = take_snapshot();
        models[i] = model;
        make_save_old();
    }
    change_entries(10);
    assert_int_equal(cr_batch_files_sync(db->files, 1, &db->point, &failure), CR_OK);
    kill_db();
    remove_page_files();
    assert_true(cr_files_sync_parent(test_files, "state/any"));
    options.budget_bytes = TEST_NO_PAGES;
}

static uint8_t version_of(uint64_t commit, const char *kind)
{
    static struct test_file file;
    file_load(path_in("state", cr_save_name(commit, kind).text).text, &file);
    assert_true(file.is_there);
    return file.bytes[CR_INDEX_MAGIC_BYTES];
}

static void expect_converted(const struct model *expected)
{
    open_db();
    assert_int_equal(db->saved[0].commit, snapshots[1].index);
    assert_int_equal(version_of(snapshots[1].index, CR_STATE_SAVE), CR_INDEX_VERSION);
    assert_int_equal(db->snapshots.count, 2);
    expect_entries(begin_reading(), expected);
    kill_db();
}

/* ---- tests ---- */

static struct cr_memory_disk *images[64];
static uint32_t images_count;

static void keep_image(void)
{
    CR_ASSERT(images_count < CR_COUNT_OF(images));
    images[images_count++] = cr_memory_disk_copy(test_disk);
}

/* The process is killed, or the power fails, after each call to the disk. */
static void a_conversion_survives_each_crash(void **state)
{
    (void)state;
    make_old_state();
    fault->after = keep_image;
    expect_converted(&model);
    assert_true(images_count > 10);
    for (uint32_t i = 0; i < images_count; i++) {
        for (uint32_t turn = 0; turn < (test_is_exhaustive() ? 10 : 2); turn++) {
            end_copy(cr_memory_disk_copy(images[i]));
            if (turn > 0) cr_memory_disk_crash(test_disk, &prng);
            expect_converted(&model);
            assert_in_range(names_with("state", CR_STATE_PAGES).count, 2, 4);
        }
        cr_memory_disk_free(images[i]);
    }
}

static void fail_each_call(const struct model *expected)
{
    for (uint32_t call = 1, is_over = 0; !is_over; call++) {
        struct cr_memory_disk *original = begin_copy();
        fault->fail_at = call;
        fault->error = ENOSPC;
        const enum cr_err err = try_open("state");
        is_over = !fault->hit;
        assert_true(err == CR_OK || !is_over);
        fault_reset();
        if (err != CR_OK && strstr(failure.text, "cannot convert") != NULL &&
            version_of(snapshots[1].index, CR_STATE_SAVE) == CR_INDEX_VERSION_WITHOUT_PAGES) {
            assert_int_equal(names_with("state", CR_STATE_PAGES).count, 0);
        }
        kill_db();
        expect_converted(expected);
        end_copy(original);
    }
}

/* It leaves no pages. Also when a condemned state goes back to its snapshot. */
static void a_failed_conversion_is_no_damage(void **state)
{
    (void)state;
    make_old_state();
    fail_each_call(&model);
    file_write("state/" CR_STATE_CONDEMNED, 0, "", 0);
    fail_each_call(&models[1]);
}

static void a_damaged_old_save_gives_way_to_the_one_before(void **state)
{
    (void)state;
    make_old_state();
    const struct cr_save_name name = cr_save_name(snapshots[1].index, CR_STATE_SAVE);
    cr_memory_disk_flip(test_disk, path_in("state", name.text).text, 8000);
    open_db();
    assert_int_equal(db->saved[0].commit, snapshots[0].index);
    expect_entries(begin_reading(), &model);
}

static void old_snapshots_are_served_and_gone_back_to(void **state)
{
    (void)state;
    struct cr_ledger_head head;
    make_old_state();
    open_db();
    for (uint32_t i = 2; i-- > 0;) {
        for (uint32_t saves = 0; saves < 3; saves++) {
            change_entries(model.count);
            save();
        }
        assert_true(fetch_snapshot(db, &snapshots[i], NULL));
        assert_int_equal(cr_state_db_go_back(db, snapshots[i].index, &head, &failure), CR_OK);
        assert_int_equal(head.index, snapshots[i].index);
        assert_int_equal(version_of(head.index, CR_STATE_SNAPSHOT), CR_INDEX_VERSION_WITHOUT_PAGES);
        expect_entries(begin_reading(), &models[i]);
    }
}

/* ---- the way back ---- */

static void a_downgrade_writes_version_3(void **state)
{
    static struct test_file expected, found;
    (void)state;
    open_db();
    add_entries(1000); /* some nodes have groups beside inner children */
    save();
    make_save_old();
    const struct test_path path = path_in("state", cr_save_name(1, CR_STATE_SAVE).text);
    file_load(path.text, &expected);
    assert_int_equal(cr_state_db_downgrade(db, &failure), CR_OK);
    close_db();
    file_load(path.text, &found);
    assert_int_equal(found.count, expected.count);
    assert_memory_equal(found.bytes, expected.bytes, found.count);
    assert_int_equal(names_with("state", CR_STATE_PAGES).count, 0);
}

/* One snapshot has pages, and one has never had any. The power fails after the failed call. */
static void a_downgrade_that_fails_loses_nothing(void **state)
{
    (void)state;
    make_old_state();
    open_db();
    const struct cr_ledger_head paged = take_snapshot();
    change_entries(10);
    close_db();
    for (uint32_t call = 1, is_over = 0; !is_over; call++) {
        struct cr_memory_disk *original = begin_copy();
        open_db();
        fault_reset();
        fault->fail_at = call;
        fault->error = ENOSPC;
        const enum cr_err err = cr_state_db_downgrade(db, &failure);
        is_over = !fault->hit;
        assert_true(!is_over || (err == CR_OK && call > 10));
        fault_reset();
        close_db();
        cr_memory_disk_crash(test_disk, &prng);
        if (err == CR_OK)
            assert_int_equal(version_of(paged.index, CR_STATE_SNAPSHOT),
                             CR_INDEX_VERSION_WITHOUT_PAGES);
        open_db();
        expect_entries(begin_reading(), &model);
        assert_true(fetch_snapshot(db, &paged, NULL) && fetch_snapshot(db, &snapshots[1], NULL));
        kill_db();
        end_copy(original);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGED_TEST(a_conversion_survives_each_crash),
        PAGED_TEST(a_failed_conversion_is_no_damage),
        PAGED_TEST(a_damaged_old_save_gives_way_to_the_one_before),
        PAGED_TEST(old_snapshots_are_served_and_gone_back_to),
        PAGED_TEST(a_downgrade_writes_version_3),
        PAGED_TEST(a_downgrade_that_fails_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
