/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a backup has everything that a node needs to start. Damage on either side is found, and
 * costs only what is damaged. */
#include "store/testing/backup.h"

/* ---- without damage ---- */

/* The next backup writes only the end of the log again, and deletes the chunk that it replaces. */
static void a_backup_is_restored_and_continued(void **state)
{
    (void)state;
    static const uint8_t large[3 << 20];
    assert_true(cr_save_link(node.db, 3, CR_STATE_SAVE, CR_STATE_SNAPSHOT));
    file_write(path_of("data/state/Copy of 00000001.dat").text, 0, "x", 1);
    append(CR_LOG_VERTEX, large, sizeof large);
    append(CR_LOG_VERTEX, large, sizeof large);
    save_at(4);
    const struct name replaced = chunk_of("log/00000001.seg");
    assert_int_equal(create(), CR_OK);
    assert_false(is_there(replaced.text));
    commit_until(5);
    assert_int_equal(create(), CR_OK);
    assert_in_range(job.new_bytes, 2 << 20, 3 << 20);
    create_and_restore();
    assert_true(is_there("new/state/0000000000000003.snapshot"));
    assert_true(is_there("new/history" PIECE(1, 1)));
    assert_false(is_there("new/state/Copy of 00000001.dat"));
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_ERR_EXISTS);
}

/* Each write and sync of the second backup fails once. */
static void an_interrupted_backup_leaves_the_older_one(void **state)
{
    (void)state;
    uint64_t call = 0;
    save_at(4);
    write_piece("data/history", 2, 4);
    for (enum cr_err err = CR_ERR_NO_SPACE; err != CR_OK;) {
        assert_int_equal(err, CR_ERR_NO_SPACE);
        fill_disk_at(++call);
        err = create();
        fill_disk_at(0);
        assert_false(is_there("backup/chunks/.creto-new"));
        assert_false(is_there("backup/history/unchecked" PIECE(2, 4)));
        assert_int_equal(verify(), CR_OK);
        assert_int_equal(restore(), CR_OK);
        assert_int_equal(is_there("new/history" PIECE(2, 4)), err == CR_OK);
    }
    assert_true(call > 12);
}

/* After each failure there is no data, or a mark that keeps a node from starting with it. */
static void an_interrupted_restore_is_repeated(void **state)
{
    (void)state;
    uint64_t call = 1, marks = 0;
    for (fill_disk_at(call); restore() != CR_OK; fill_disk_at(++call)) {
        const bool is_marked = is_there("new/" CR_BACKUP_RESTORED);
        marks += is_marked;
        assert_true(is_marked || !is_there("new/log"));
        assert_true(is_marked || !is_there("new/history/restoring"));
        assert_false(is_there("new/restoring"));
        assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_OK);
        assert_false(is_there("new/" CR_BACKUP_RESTORED));
        assert_true(is_there("new/history" PIECE(1, 1)) && !is_there("new/history/restoring"));
        check_restored();
    }
    assert_int_equal(marks, 3);
}

static void save_again(void)
{
    faults.after = NULL;
    save_at(node.commit + 1);
}

static void a_state_that_is_saved_again_is_copied_again(void **state)
{
    (void)state;
    save_at(4);
    faults.after = save_again;
    create_and_restore();
    assert_non_null(cr_backup_find(&backup, "state/0000000000000005.tree"));
    assert_null(cr_backup_find(&backup, "state/0000000000000004.tree"));
}

static void merge_runs(void)
{
    faults.after = NULL;
    assert_int_equal(rename(path_of("data/state/history/00000002-00000002.run").text,
                            path_of("data/state/history/00000001-00000002.run").text),
                     0);
    remove_tree(path_of("data/state/history/00000001-00000001.run").text);
}

static void merged_runs_are_copied_again(void **state)
{
    (void)state;
    save_at(4);
    faults.after = merge_runs;
    assert_int_equal(create(), CR_OK);
    assert_non_null(cr_backup_find(&backup, "state/history/00000001-00000002.run"));
    assert_null(cr_backup_find(&backup, "state/history/00000001-00000001.run"));
}

static uint32_t writes_left;

static void prune_soon(void)
{
    if (writes_left-- > 0) return;
    faults.after = NULL;
    prune(node.commit - 1);
}

/* Two segments vanish after any write of the backup. It has the newest record all the same, and
 * never goes without the state. */
static void a_log_is_pruned_during_its_backup(void **state)
{
    (void)state;
    job.allows_gaps = true;
    for (uint32_t turn = 0; turn < 4; turn++) {
        end_segment_at(node.commit + 1);
        end_segment_at(node.commit);
        save_at(node.commit + 1);
        assert_int_equal(create(), CR_OK);
        for (uint32_t i = 0; i < backup.files_count; i++) { /* exactly these are written again */
            const struct cr_backup_file *file = &backup.files[i];
            if (cr_backup_file_is(file, ".tree") || cr_backup_file_is(file, ".seg"))
                remove_tree(path_of(chunk_of(file->name).text).text);
        }
        writes_left = turn;
        faults.after = prune_soon;
        assert_int_equal(create(), CR_OK);
        assert_null(faults.after);
        assert_int_equal(restore(), CR_OK);
        check_restored();
    }
    commit_until(node.commit + 2);
    prune(node.commit - 1); /* above the save: the node has lost its state, and fetches one */
    assert_int_equal(create(), CR_ERR_NOT_FOUND);
}

static void a_wrong_folder_is_refused(void **state)
{
    (void)state;
    backup.genesis_id.bytes[0]++;
    assert_int_equal(create(), CR_ERR_MISMATCH);
    assert_int_equal(job.new_bytes, 0);
    remove_tree(path_of("data/log").text);
    assert_int_equal(create(), CR_ERR_NOT_FOUND);
}

/* A manifest is untrusted input. */
static void names_never_lead_out_of_the_folder(void **state)
{
    (void)state;
    static const char *const bad[] = {"",        "/etc/passwd",    "../log/a",   "log/../a", "log/",
                                      "log/a/b", "state/history/", "keys/guard", "log/.a"};
    struct cr_backup list = {0};
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_null(cr_backup_add(&list, bad[i], 1));
    assert_non_null(cr_backup_add(&list, "log/00000000.seg", 1));
    cr_backup_free(&list);
}

/* ---- damage at the node ---- */

/* One bit of an entry, a row and an index in turn; then a missing run. */
static void a_damaged_state_replaces_no_backup(void **state)
{
    (void)state;
    static const char *const places[][2] = {{"data/state/00000002.dat", "entry 3.99;"},
                                            {"data/state/0000000000000004.tree", "CRETOTRE"},
                                            {"data/state/history/00000002-00000002.run", "a row"}};
    save_at(4);
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        const off_t at = find_text(places[i][0], places[i][1]);
        flip(places[i][0], at);
        assert_int_equal(create(), CR_ERR_CORRUPT);
        assert_int_equal(verify(), CR_OK);
        flip(places[i][0], at);
    }
    create_and_restore();
    remove_tree(path_of(places[2][0]).text);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

static void a_missing_older_run_replaces_no_backup(void **state)
{
    (void)state;
    save_at(4);
    remove_tree(path_of("data/state/history/00000001-00000001.run").text);
    assert_int_equal(create(), CR_ERR_CORRUPT);
    assert_int_equal(verify(), CR_OK);
}

/* All checksums are right in this test and the next two. */
static void a_tree_must_have_the_root_of_its_head(void **state)
{
    (void)state;
    node.has_wrong_root = true;
    save_at(4);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

static void verify_follows_the_chain_of_commits(void **state)
{
    (void)state;
    node.items[3].digest.bytes[0] ^= 1;
    commit_until(4);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_non_null(strstr(reports, "log/00000001.seg"));
}

/* As in a backup of format 1, which copied the state unchecked. */
static void verify_finds_an_entry_that_was_copied_damaged(void **state)
{
    (void)state;
    static struct test_file file;
    const struct name chunk = chunk_of("state/00000001.dat");
    flip_text(chunk.text, "entry 1.5;");
    file_load(path_of(chunk.text).text, &file);
    cr_backup_find(&backup, "state/00000001.dat")->chunks[0] = cr_hash_of(file.bytes, file.count);
    file_save(path_of(chunk_of("state/00000001.dat").text).text, &file);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_null(strstr(reports, "chunks"));
    job.repairs = true;
    create_and_restore();
}

/* First in the newest segment, then in one that is complete. */
static void a_damaged_record_is_taken_from_the_former_backup(void **state)
{
    (void)state;
    commit_until(4);
    flip_text("data/log/00000001.seg", "vertex 3;");
    flip("data/log/00000001.seg", 20);
    create_and_restore();
    end_segment_at(5);
    commit_until(6);
    create_and_restore();
    assert_true(find_text("new/log/00000001.seg", "vertex 3;") > 0);
}

/* It is refused only while a restored node would have to read it. */
static void a_lost_record_costs_no_other(void **state)
{
    (void)state;
    commit_until(5);
    flip_text("data/log/00000001.seg", "vertex 4;");
    assert_int_equal(create(), CR_ERR_CORRUPT);
    end_segment_at(5);
    commit_until(6);
    assert_int_equal(create(), CR_ERR_CORRUPT);
    save_at(7);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "00000001.seg has damaged records"));
    create_and_restore();
    assert_true(find_text("new/log/00000001.seg", "vertex 5;") > 0);
}

static void an_old_hole_in_the_last_segment_prevents_no_backup(void **state)
{
    (void)state;
    save_at(7);
    flip_text("data/log/00000001.seg", "vertex 4;");
    for (uint32_t i = 0; i < 2; i++)
        assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
    assert_int_equal(restore(), CR_OK);
    assert_true(find_text("new/log/00000001.seg", "vertex 7;") > 0);
    commit_until(9);
    flip_text("data/log/00000001.seg", "vertex 8;");
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

static void a_segment_that_ends_early_is_damaged(void **state)
{
    (void)state;
    end_segment_at(4);
    commit_until(5);
    assert_int_equal(truncate(path_of("data/log/00000001.seg").text, node.begins[4].offset), 0);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

/* Its records lie at other offsets, so the former backup cannot mend it. */
static void the_damaged_log_of_another_node_replaces_no_backup(void **state)
{
    (void)state;
    new_disk();
    append(CR_LOG_VERTEX, "late", 4);
    end_segment_at(3);
    save_at(4);
    flip_text("data/log/00000000.seg", "vertex 2;");
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("data/history", 2, 4);
    create_and_restore();
}

/* They fill more than a chunk. */
static void certificates_are_only_added(void **state)
{
    (void)state;
    flip_text("data/epochs", "certificate");
    certify(3, 14, CR_EPOCH_CERT_BYTES_MAX);
    create_and_restore();
    struct cr_epochs *epochs = open_epochs("new/epochs");
    for (uint64_t epoch = 2; epoch <= 14; epoch++)
        assert_true(cr_epochs_has(epochs, epoch));
    cr_epochs_close(epochs);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(job.new_bytes, 0);
}

static void a_damaged_piece_is_kept_until_there_is_a_better_one(void **state)
{
    (void)state;
    write_piece("data/history", 2, 3);
    flip("data/history" PIECE(2, 3), 200);
    flip("data/history" PIECE(1, 1), 200);
    create_and_restore();
    assert_non_null(strstr(reports, "damaged" PIECE(2, 3)));
    assert_true(is_there("new/history" PIECE(2, 3)));
    write_piece("data/history", 2, 3);
    create_and_restore();
    assert_string_equal(reports, "");
}

/* ---- damage in the backup ---- */

/* Each file has a flipped bit, is cut short, and is missing. */
static void any_damaged_file_is_found_and_repaired(void **state)
{
    (void)state;
    job.repairs = true;
    for (uint32_t i = 0; i < 3 * (backup.files_count + 1); i++) {
        struct name name = {"backup/history" PIECE(1, 1)};
        if (i / 3 < backup.files_count) name = chunk_of(backup.files[i / 3].name);
        if (i % 3 == 0) flip(name.text, 100);
        if (i % 3 == 1) assert_int_equal(truncate(path_of(name.text).text, 100), 0);
        if (i % 3 == 2) remove_tree(path_of(name.text).text);
        assert_int_equal(verify(), CR_ERR_CORRUPT);
        assert_int_equal(restore(), CR_ERR_CORRUPT);
        assert_false(is_there("new/log") || is_there("new/restoring"));
        assert_int_equal(create(), CR_OK);
        assert_int_equal(verify(), CR_OK);
    }
}

/* The backup is far above its limit for reading, so each run reads only a part of it. */
static void backups_take_turns_to_find_all_damage(void **state)
{
    (void)state;
    job.reread_bytes = 1;
    flip_text(chunk_of("log/00000000.seg").text, "vertex 1;");
    flip("backup/history" PIECE(1, 1), 200);
    bool has_unread = false;
    for (uint32_t i = 0; i < 32; i++) {
        assert_int_equal(create(), CR_OK);
        has_unread |= job.has_unread;
    }
    assert_true(has_unread);
    assert_int_equal(verify(), CR_OK);
}

static void a_piece_that_is_damaged_twice_is_kept_twice(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 2; i++) {
        flip("backup/history" PIECE(1, 1), 200 + i);
        create_and_restore();
    }
    assert_true(is_there("backup/history/damaged" PIECE(1, 1) ".kept-1"));
}

static void salvage_gives_all_that_is_intact(void **state)
{
    (void)state;
    flip_text(chunk_of("log/00000000.seg").text, "vertex 1;");
    remove_tree(path_of(chunk_of("epochs").text).text);
    flip("backup/history" PIECE(1, 1), 0);
    job.salvages = true;
    assert_int_equal(restore(), CR_OK);
    assert_int_equal(job.damaged, 3);
    check_restored();
    assert_true(find_text("new/log/00000000.seg", "vertex 2;") > 0);
    assert_true(is_there("new/history" PIECE(1, 1)));
}

static int open_or_fail(void *context, int folder, const char *name, int flags)
{
    return fails() ? -1 : cr_files_system.open(context, folder, name, flags);
}

static void a_limit_of_open_files_is_no_damage(void **state)
{
    (void)state;
    files.open = open_or_fail;
    for (uint64_t call = 1; faults.calls >= faults.fail_at; call++) {
        faults = (struct cr_disk_faults){.fail_at = call, .error = EMFILE};
        const enum cr_err err = verify();
        assert_int_equal(err, faults.calls >= call ? CR_ERR_IO : CR_OK);
        assert_string_equal(reports, "");
    }
    faults.fail_at = 0;
}

static void a_lost_piece_is_reported_until_a_repair(void **state)
{
    (void)state;
    remove_tree(path_of("backup/history").text);
    remove_tree(path_of("data/history").text);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_non_null(strstr(reports, "commits 1 to 1"));
    job.repairs = true;
    create_and_restore();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BACKUP_TEST(a_backup_is_restored_and_continued),
        BACKUP_TEST(an_interrupted_backup_leaves_the_older_one),
        BACKUP_TEST(an_interrupted_restore_is_repeated),
        BACKUP_TEST(a_state_that_is_saved_again_is_copied_again),
        BACKUP_TEST(merged_runs_are_copied_again),
        BACKUP_TEST(a_log_is_pruned_during_its_backup),
        BACKUP_TEST(a_wrong_folder_is_refused),
        BACKUP_TEST(names_never_lead_out_of_the_folder),
        BACKUP_TEST(a_damaged_state_replaces_no_backup),
        BACKUP_TEST(a_missing_older_run_replaces_no_backup),
        BACKUP_TEST(a_tree_must_have_the_root_of_its_head),
        BACKUP_TEST(verify_follows_the_chain_of_commits),
        BACKUP_TEST(verify_finds_an_entry_that_was_copied_damaged),
        BACKUP_TEST(a_damaged_record_is_taken_from_the_former_backup),
        BACKUP_TEST(a_lost_record_costs_no_other),
        BACKUP_TEST(an_old_hole_in_the_last_segment_prevents_no_backup),
        BACKUP_TEST(a_segment_that_ends_early_is_damaged),
        BACKUP_TEST(the_damaged_log_of_another_node_replaces_no_backup),
        BACKUP_TEST(certificates_are_only_added),
        BACKUP_TEST(a_damaged_piece_is_kept_until_there_is_a_better_one),
        BACKUP_TEST(any_damaged_file_is_found_and_repaired),
        BACKUP_TEST(backups_take_turns_to_find_all_damage),
        BACKUP_TEST(a_piece_that_is_damaged_twice_is_kept_twice),
        BACKUP_TEST(salvage_gives_all_that_is_intact),
        BACKUP_TEST(a_limit_of_open_files_is_no_damage),
        BACKUP_TEST(a_lost_piece_is_reported_until_a_repair),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
