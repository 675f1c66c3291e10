/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a backup contains everything that a node needs to start, or the backup before it stays
 * complete; a damaged one is never restored.
 * Method: a real log of two segments beside files with the names of a saved state. */
#include "store/backup/backup.h"

#include "store/disk_testing.h"
#include "store/log/log_internal.h"

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_backup none;

static struct cr_log *open_log(const char *path)
{
    struct cr_log_options options = cr_log_options_default;
    struct cr_log *log;
    options.io = test_files;
    assert_int_equal(cr_log_open_with(path, &genesis, 0, &options, &log, &failure), CR_OK);
    return log;
}

/* Backups go to any folder of an operator, so these are real files. Writes and syncs can fail. */
static struct cr_files files;
static struct cr_disk_faults faults;

static bool fails(void)
{
    if (++faults.calls != faults.fail_at) return false;
    errno = faults.error;
    return true;
}

static ssize_t write_or_fail(void *context, int fd, const void *bytes, size_t count, uint64_t at)
{
    if (fails()) return -1;
    const ssize_t written = cr_files_system.write(context, fd, bytes, count, at);
    if (faults.after != NULL) faults.after();
    return written;
}

static int only_fail(void *context, int fd)
{
    (void)context, (void)fd;
    return fails() ? -1 : 0;
}

static int begin(void **state)
{
    (void)state;
    memset(&faults, 0, sizeof faults);
    files = cr_files_system;
    files.write = write_or_fail;
    files.sync = files.sync_folder = only_fail;
    test_files = &files;
    fault = &faults;
    test_root_make();
    return 0;
}

#define BACKUP_TEST(name) cmocka_unit_test_setup_teardown(name, begin, test_teardown)

/* Appends records of 1 MiB; 15 of them fit into a segment. */
static void append(struct cr_log *log, uint32_t records)
{
    static uint8_t body[1 << 20];
    struct cr_log_position at;
    for (uint32_t i = 0; i < records; i++) {
        body[0]++;
        assert_int_equal(
            cr_log_append(log, CR_LOG_VERTEX, body, sizeof body, NULL, 0, &at, &failure), CR_OK);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
}

static void put_file(const char *name, const char *text)
{
    static struct test_file file;
    file.is_there = true;
    file.count = strlen(text);
    memcpy(file.bytes, text, file.count);
    file_save(path_of(name).text, &file);
}

static void check_file(const char *name, const char *text)
{
    static struct test_file file;
    file_load(path_of(name).text, &file);
    assert_true(file.is_there);
    assert_int_equal(file.count, strlen(text));
    assert_memory_equal(file.bytes, text, file.count);
}

static bool is_there(const char *name)
{
    return access(path_of(name).text, F_OK) == 0;
}

/* A node with `records` in its log, which stays open as that of a running node. */
static struct cr_log *make_node(uint32_t records)
{
    assert_int_equal(mkdir(path_of("data").text, 0700), 0);
    assert_int_equal(mkdir(path_of("backup").text, 0700), 0);
    assert_int_equal(mkdir(path_of("data/state").text, 0700), 0);
    assert_int_equal(mkdir(path_of("data/state/history").text, 0700), 0);
    put_file("data/epochs", "certificates");
    put_file("data/state/00000001.dat", "old entries");
    put_file("data/state/00000002.dat", "new entries");
    put_file("data/state/0000000000000005.tree", "older index");
    put_file("data/state/0000000000000005.snapshot", "older index");
    put_file("data/state/0000000000000009.tree", "index");
    put_file("data/state/history/00000001-00000003.run", "rows");
    put_file("data/state/saving", "half an index");
    put_file("data/state/Copy of 00000002.dat", "not of the node");
    struct cr_log *log = open_log(path_of("data/log").text);
    append(log, records);
    return log;
}

static enum cr_err create(const struct cr_backup *older, struct cr_backup *out, uint64_t *new_bytes)
{
    *out = (struct cr_backup){.genesis_id = genesis};
    return cr_backup_create(test_files, path_of("data").text, path_of("backup").text, older, out,
                            new_bytes, &failure);
}

static enum cr_err restore(const struct cr_backup *backup)
{
    return cr_backup_restore(test_files, path_of("backup").text, backup, path_of("new").text,
                             &failure);
}

static uint64_t count_records(const char *path)
{
    struct cr_log *log = open_log(path);
    const uint64_t records = cr_log_durable(log);
    cr_log_close(log);
    return records;
}

static void count_bad(void *context, const char *file, const struct cr_hash *chunk, enum cr_err err)
{
    (void)file;
    (void)chunk;
    *(enum cr_err *)context = err;
}

static uint64_t verify(const struct cr_backup *backup, enum cr_err *found)
{
    return cr_backup_verify(path_of("backup").text, backup, count_bad, found);
}

/* The backup of a running node has all records and the newest saved state. The next one writes only
 * the end of the log again, and deletes chunks that nothing needs. */
static void a_backup_is_restored_and_continued(void **state)
{
    (void)state;
    struct cr_backup first, second;
    uint64_t new_bytes;
    enum cr_err found = CR_OK;
    struct cr_log *log = make_node(20);
    assert_int_equal(create(&none, &first, &new_bytes), CR_OK);
    assert_in_range(new_bytes, 20 << 20, 21 << 20);
    append(log, 1);
    put_file("data/state/00000002.dat", "newer entries");
    assert_int_equal(create(&first, &second, &new_bytes), CR_OK);
    assert_in_range(new_bytes, 1 << 20, 6 << 20);
    cr_backup_clean(path_of("backup").text, &second);
    cr_log_close(log);

    assert_int_equal(verify(&second, &found), 0);
    assert_int_not_equal(verify(&first, &found), 0);
    assert_int_equal(restore(&second), CR_OK);
    assert_int_equal(count_records(path_of("new/log").text), 21);
    check_file("new/epochs", "certificates");
    check_file("new/state/0000000000000005.snapshot", "older index");
    check_file("new/state/00000001.dat", "old entries");
    check_file("new/state/00000002.dat", "newer entries");
    check_file("new/state/0000000000000009.tree", "index");
    check_file("new/state/history/00000001-00000003.run", "rows");
    assert_false(is_there("new/state/saving"));
    assert_false(is_there("new/state/Copy of 00000002.dat"));
    assert_int_equal(restore(&second), CR_ERR_EXISTS);
    cr_backup_free(&first);
    cr_backup_free(&second);
}

/* Each system call of the second backup fails once: the first backup stays complete, and the next
 * attempt succeeds. */
static void an_interrupted_backup_leaves_the_older_one(void **state)
{
    (void)state;
    struct cr_backup first, second;
    uint64_t new_bytes, failures = 0;
    enum cr_err err = CR_ERR_NO_SPACE, found = CR_OK;
    struct cr_log *log = make_node(3);
    assert_int_equal(create(&none, &first, &new_bytes), CR_OK);
    append(log, 1);
    for (; err != CR_OK; failures++) {
        fault->calls = 0;
        fault->fail_at = failures + 1;
        fault->error = ENOSPC;
        err = create(&first, &second, &new_bytes);
        if (err != CR_OK) assert_int_equal(err, CR_ERR_NO_SPACE);
        assert_false(is_there("backup/chunks/.creto-new"));
        assert_int_equal(verify(&first, &found), 0);
        if (err != CR_OK) cr_backup_free(&second);
    }
    assert_true(failures > 3);
    assert_int_equal(verify(&second, &found), 0);
    cr_log_close(log);
    cr_backup_free(&first);
    cr_backup_free(&second);
}

/* A chunk with a changed byte, then without its last byte, then missing: reported, and nothing that
 * a node would start with is restored. */
static void a_damaged_backup_is_not_restored(void **state)
{
    (void)state;
    static struct test_file file;
    struct cr_backup backup;
    uint64_t new_bytes;
    enum cr_err found = CR_OK;
    cr_log_close(make_node(1));
    assert_int_equal(create(&none, &backup, &new_bytes), CR_OK);
    char name[128];
    snprintf(name, sizeof name, "backup/chunks/%s", cr_chunk_name(&backup.files[0].chunks[0]).text);
    const struct test_path chunk = path_of(name);
    file_load(chunk.text, &file);
    for (uint32_t i = 0; i < 3; i++) {
        file.bytes[0] ^= 1;
        if (i == 1) file.count--;
        if (i == 2) file.is_there = false;
        file_save(chunk.text, &file);
        assert_int_equal(verify(&backup, &found), 1);
        assert_int_equal(found, i == 2 ? CR_ERR_NOT_FOUND : CR_ERR_CHECKSUM);
        assert_int_equal(restore(&backup), CR_ERR_CORRUPT);
        assert_false(is_there("new/log") || is_there("new/state") || is_there("new/epochs"));
        assert_false(is_there("new/restoring"));
    }
    /* The next backup repairs it, and the same folder can then be used. */
    struct cr_backup repaired;
    assert_int_equal(create(&backup, &repaired, &new_bytes), CR_OK);
    assert_int_equal(restore(&repaired), CR_OK);
    cr_backup_free(&backup);
    cr_backup_free(&repaired);
}

/* While an index is copied, the node saves another one and deletes files that only the old one
 * needs. */
static void save_again(void)
{
    if (is_there("data/state/0000000000000010.tree")) return;
    put_file("data/state/0000000000000010.tree", "newest index");
    (void)unlink(path_of("data/state/0000000000000009.tree").text);
    (void)unlink(path_of("data/state/00000001.dat").text);
}

static void merge_runs(void)
{
    if (is_there("data/state/history/00000001-00000008.run")) return;
    put_file("data/state/history/00000001-00000008.run", "merged rows");
    (void)unlink(path_of("data/state/history/00000001-00000003.run").text);
}

/* `change` is made after the first chunk was written. */
static void restore_changed_state(void (*change)(void))
{
    struct cr_backup backup;
    uint64_t new_bytes;
    cr_log_close(make_node(1));
    fault->after = change;
    assert_int_equal(create(&none, &backup, &new_bytes), CR_OK);
    fault->after = NULL;
    assert_int_equal(restore(&backup), CR_OK);
    cr_backup_free(&backup);
}

static void a_state_that_is_saved_again_is_copied_again(void **state)
{
    (void)state;
    restore_changed_state(save_again);
    check_file("new/state/0000000000000010.tree", "newest index");
    assert_false(is_there("new/state/0000000000000009.tree"));
}

static void merged_runs_are_copied_again(void **state)
{
    (void)state;
    restore_changed_state(merge_runs);
    check_file("new/state/history/00000001-00000008.run", "merged rows");
    assert_false(is_there("new/state/history/00000001-00000003.run"));
}

/* The node has lost its log and has fetched less than the backup has. */
static void a_log_with_fewer_commits_replaces_no_backup(void **state)
{
    (void)state;
    struct cr_backup first, second;
    uint64_t new_bytes;
    cr_log_close(make_node(1));
    assert_int_equal(create(&none, &first, &new_bytes), CR_OK);
    first.files[0].commit = 1;
    assert_int_equal(create(&first, &second, &new_bytes), CR_ERR_EXISTS);
    cr_backup_free(&first);
    cr_backup_free(&second);
}

/* A log of another chain, one with a damaged record before its end, and no log. */
static void a_log_that_cannot_be_used_is_refused(void **state)
{
    (void)state;
    struct cr_backup backup;
    uint64_t new_bytes;
    cr_log_close(make_node(20));
    backup = (struct cr_backup){.genesis_id = {{9}}};
    assert_int_equal(cr_backup_create(test_files, path_of("data").text, path_of("backup").text,
                                      &none, &backup, &new_bytes, &failure),
                     CR_ERR_MISMATCH);
    assert_int_equal(new_bytes, 0);
    cr_backup_free(&backup);
    const int fd = open(path_of("data/log/00000000.seg").text, O_RDWR | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "x", 1, 5 << 20), 1);
    close(fd);
    assert_int_equal(create(&none, &backup, &new_bytes), CR_ERR_CORRUPT);
    cr_backup_free(&backup);
    remove_tree(path_of("data/log").text);
    assert_int_equal(create(&none, &backup, &new_bytes), CR_ERR_NOT_FOUND);
    cr_backup_free(&backup);
}

/* A manifest is untrusted input. */
static void names_never_lead_out_of_the_folder(void **state)
{
    (void)state;
    static const char *const bad[] = {"",        "/etc/passwd",    "../log/a",   "log/../a", "log/",
                                      "log/a/b", "state/history/", "keys/guard", "log/.a"};
    struct cr_backup backup = {0};
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_null(cr_backup_add(&backup, bad[i], 1));
    assert_non_null(cr_backup_add(&backup, "log/00000000.seg", 1));
    cr_backup_free(&backup);
}

static struct cr_log *pruned_log;
static struct cr_log_floor next_floor;
static uint32_t writes_left;

static void prune_soon(void)
{
    if (writes_left-- > 0) return;
    fault->after = NULL;
    assert_int_equal(cr_log_prune(pruned_log, &next_floor, &failure), CR_OK);
}

/* Three segments vanish after any write of the backup. It has the newest record all the same, and
 * never goes without the state. */
static void a_log_is_pruned_during_its_backup(void **state)
{
    (void)state;
    struct cr_backup backup;
    uint64_t new_bytes;
    pruned_log = make_node(1);
    for (uint32_t turn = 0; turn < 9; turn++) {
        for (uint32_t i = 0; i < 3; i++)
            assert_int_equal(cr_log_begin_segment(pruned_log, &failure), CR_OK);
        next_floor = (struct cr_log_floor){.commit = turn + 1, .position = cr_log_end(pruned_log)};
        append(pruned_log, 1);
        writes_left = turn;
        fault->after = prune_soon;
        assert_int_equal(create(&none, &backup, &new_bytes), CR_OK);
        assert_null(fault->after);
        assert_int_equal(restore(&backup), CR_OK);
        assert_int_equal(count_records(path_of("new/log").text), turn + 2);
        check_file("new/state/0000000000000009.tree", "index");
        assert_in_range(cr_backup_commit(&backup), turn, turn + 1);
        cr_backup_free(&backup);
        remove_tree(path_of("new").text);
        remove_tree(path_of("backup/chunks").text);
    }
    next_floor.commit++; /* above the save: the node has lost its state, and fetches one */
    assert_int_equal(cr_log_prune(pruned_log, &next_floor, &failure), CR_OK);
    assert_int_equal(create(&none, &backup, &new_bytes), CR_ERR_NOT_FOUND);
    cr_backup_free(&backup);
    cr_log_close(pruned_log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BACKUP_TEST(a_backup_is_restored_and_continued),
        BACKUP_TEST(an_interrupted_backup_leaves_the_older_one),
        BACKUP_TEST(a_damaged_backup_is_not_restored),
        BACKUP_TEST(a_state_that_is_saved_again_is_copied_again),
        BACKUP_TEST(merged_runs_are_copied_again),
        BACKUP_TEST(a_log_with_fewer_commits_replaces_no_backup),
        BACKUP_TEST(a_log_that_cannot_be_used_is_refused),
        BACKUP_TEST(names_never_lead_out_of_the_folder),
        BACKUP_TEST(a_log_is_pruned_during_its_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
