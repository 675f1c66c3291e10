/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a backup beside a large state costs what has changed, and still copies no damage. Method:
 * the limit for reading is one byte, so each backup counts as large. */
#include "store/testing/backup.h"

#define FIRST_PAGES "state/00000001.pages"

static uint64_t reads, read_bytes;

static ssize_t count_read(void *context, int fd, void *bytes, size_t count, uint64_t at)
{
    const ssize_t got = cr_files_system.read(context, fd, bytes, count, at);
    reads++;
    if (got > 0 && count != CR_LOG_SEGMENT_BYTES) read_bytes += (uint64_t)got;
    return got;
}

static void snapshot_at(uint64_t commit)
{
    save_at(commit);
    assert_true(cr_save_link(node.db, commit, CR_STATE_SAVE, CR_STATE_SNAPSHOT));
}

/* They count for the next commit. */
static void add_entries(uint32_t count)
{
    static const uint8_t value[256];
    const struct cr_state *writer = cr_state_db_writer(node.db);
    const struct cr_ledger_head head = node.db->head;
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        writer->put(writer->context, &key, value, sizeof value);
    }
    assert_int_equal(cr_state_db_end(node.db, &head, &failure), CR_OK);
}

static struct name at_node(const char *file)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "data/%s", file);
    return name;
}

static void set_time(const char *file, uint64_t ns)
{
    const struct timespec time = {(time_t)(ns / 1000000000), (long)(ns % 1000000000)};
    assert_int_equal(
        utimensat(AT_FDCWD, path_of(at_node(file).text).text, (struct timespec[]){time, time}, 0),
        0);
}

/* The file gets a time that it has never had, also on a coarse clock. */
static void change(const char *file, off_t at)
{
    static uint64_t seconds;
    flip(at_node(file).text, at);
    set_time(file, ++seconds * 1000000000);
}

static void expect_refusal(const char *file)
{
    assert_int_equal(create(), CR_ERR_CORRUPT);
    assert_non_null(strstr(job.failure.text, file));
    assert_int_equal(verify(), CR_OK);
}

/* ---- costs ---- */

static void unchanged_entries_are_not_read(void **state)
{
    (void)state;
    enum { ENTRIES = 20000 };
    add_entries(ENTRIES);
    snapshot_at(4);
    job.reread_bytes = 1;
    assert_int_equal(create(), CR_OK);
    save_at(5);
    files.read = count_read;
    reads = read_bytes = 0;
    assert_int_equal(create(), CR_OK);
    assert_in_range(reads, 100, ENTRIES / 10);
    assert_in_range(read_bytes, 1, cr_backup_bytes(&backup) / 3);
    assert_in_range(job.new_bytes, 1, cr_backup_bytes(&backup) / 10);
    reads = 0;
    assert_int_equal(verify(), CR_OK); /* it reads each entry once, and not for each index */
    assert_in_range(reads, ENTRIES, ENTRIES * 3 / 2);
}

/* Without a budget for them, each commit writes most pages again. */
static void only_pages_of_saves_and_snapshots_are_copied(void **state)
{
    (void)state;
    node.db->options.budget_bytes = 1;
    job.reread_bytes = 1;
    snapshot_at(3);
    save_at(6);
    commit_until(12);
    create_and_restore();
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < backup.files_count; i++)
        if (cr_backup_file_is(&backup.files[i], ".pages")) bytes += backup.files[i].bytes;
    assert_in_range(bytes, 1, cr_page_files_bytes(node.db->pages.files) / 2);
}

/* ---- files that change ---- */

static void a_number_of_a_file_is_used_again(void **state)
{
    (void)state;
    const struct name first = chunk_of(FIRST_PAGES);
    job.reread_bytes = 1;
    for (uint64_t commit = 4; commit <= 6; commit++)
        save_at(commit);
    create_and_restore();
    assert_non_null(cr_backup_find(&backup, FIRST_PAGES));
    assert_false(is_there(first.text));
}

static void a_file_that_grows_with_the_same_time_is_copied_again(void **state)
{
    (void)state;
    const struct cr_backup_file before = *cr_backup_find(&backup, FIRST_PAGES);
    file_write(path_of("data/" FIRST_PAGES).text, before.bytes, "one page", 8);
    set_time(FIRST_PAGES, before.modified_ns);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(cr_backup_find(&backup, FIRST_PAGES)->bytes, before.bytes + 8);
}

/* ---- damage ---- */

/* The saved index is that of the former backup. Each file is damaged, missing, and cut short. */
static void damage_in_shared_pages_and_entries_is_refused(void **state)
{
    (void)state;
    static const char *const names[] = {FIRST_PAGES, "state/00000001.dat", "state/00000002.dat"};
    static struct test_file intact;
    job.reread_bytes = 1;
    for (uint32_t i = 0; i < CR_COUNT_OF(names); i++) {
        const struct test_path path = path_of(at_node(names[i]).text);
        file_load(path.text, &intact);
        change(names[i], 110);
        expect_refusal(names[i]);
        remove_tree(path.text);
        expect_refusal(names[i]);
        file_write(path.text, 0, intact.bytes, 1000);
        expect_refusal(names[i]);
        file_save(path.text, &intact);
    }
    create_and_restore();
}

/* The former backup has these bytes already, but behind its save, where it has checked nothing. */
static void an_entry_is_checked_when_a_save_first_needs_it(void **state)
{
    (void)state;
    job.reread_bytes = 1;
    commit_until(4);
    flip_text("data/state/00000002.dat", "entry 4.");
    assert_int_equal(create(), CR_OK);
    save_at(4);
    expect_refusal("state/00000002.dat");
}

static void chunks_of_the_state_take_turns(void **state)
{
    (void)state;
    job.reread_bytes = 1;
    flip(chunk_of(FIRST_PAGES).text, 110);
    flip(chunk_of("state/00000001.dat").text, 110);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_int_equal(truncate(path_of("data/log/00000001.seg").text, 1 << 16), 0); /* for speed */
    for (uint32_t i = 0; i < 32; i++)
        assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
}

/* Its chunk has the right digest, and a damaged entry. */
static void the_backup_of_an_old_version_spares_no_check(void **state)
{
    (void)state;
    static struct test_file file;
    file_load(path_of(chunk_of("state/00000001.dat").text).text, &file);
    file.bytes[110] ^= 1;
    cr_backup_find(&backup, "state/00000001.dat")->chunks[0] = cr_hash_of(file.bytes, file.count);
    file_save(path_of(chunk_of("state/00000001.dat").text).text, &file);
    backup.number = 0;
    job.reread_bytes = 1;
    create_and_restore();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BACKUP_TEST(unchanged_entries_are_not_read),
        BACKUP_TEST(only_pages_of_saves_and_snapshots_are_copied),
        BACKUP_TEST(a_number_of_a_file_is_used_again),
        BACKUP_TEST(a_file_that_grows_with_the_same_time_is_copied_again),
        BACKUP_TEST(damage_in_shared_pages_and_entries_is_refused),
        BACKUP_TEST(an_entry_is_checked_when_a_save_first_needs_it),
        BACKUP_TEST(chunks_of_the_state_take_turns),
        BACKUP_TEST(the_backup_of_an_old_version_spares_no_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
