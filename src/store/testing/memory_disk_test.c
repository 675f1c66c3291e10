/* SPDX-License-Identifier: Apache-2.0 */
/* The disk in memory: it answers like the file system, and in a crash it loses what was not
 * synced, and nothing else. */
#include "store/testing/disk.h"

static struct cr_prng prng;

/* ---- the same calls on both disks ---- */

struct answers {
    uint32_t count;
    int64_t items[64]; /* -errno for -1 */
};

static void note(struct answers *answers, int64_t answer)
{
    CR_ASSERT(answers->count < CR_COUNT_OF(answers->items));
    answers->items[answers->count++] = answer == -1 ? -errno : answer;
}

static bool add_length(void *argument, const char *name)
{
    size_t *sum = argument; /* the order of names is not certain */
    *sum += strlen(name) * strlen(name);
    return true;
}

static void use_names(const struct cr_files *io, struct answers *out)
{
    void *disk = io->context;
    size_t lengths = 0;
    note(out, io->make_folder(disk, "a"));
    note(out, io->make_folder(disk, "a"));
    note(out, io->make_folder(disk, "b/c"));
    const int folder = cr_files_open(io, CR_NO_FOLDER, "a", O_RDONLY | O_DIRECTORY);
    const int again = cr_files_open(io, CR_NO_FOLDER, "a", O_RDONLY | O_DIRECTORY);
    note(out, io->lock(disk, folder));
    note(out, io->lock(disk, again));
    cr_files_close(io, folder);
    note(out, io->lock(disk, again));
    note(out, cr_files_open(io, again, "file", O_RDWR));
    cr_files_close(io, cr_files_open(io, again, "file", O_RDWR | O_CREAT));
    note(out, cr_files_open(io, CR_NO_FOLDER, "a", O_RDWR));
    note(out, cr_files_open(io, again, "file", O_RDONLY | O_DIRECTORY));
    note(out, io->link(disk, "a/file", "a/second"));
    note(out, io->link(disk, "a/file", "a/second"));
    note(out, io->rename(disk, again, "file", "second one"));
    note(out, io->rename(disk, again, "file", "second"));
    note(out, io->list(disk, again, add_length, &lengths));
    note(out, (int64_t)lengths);
    note(out, io->remove(disk, CR_NO_FOLDER, "a"));
    note(out, io->remove(disk, again, "second"));
    note(out, io->remove(disk, again, "second"));
    note(out, cr_files_has(io, again, "second one"));
    note(out, io->sync_folder(disk, again));
    cr_files_close(io, again);
}

static void use_file(const struct cr_files *io, struct answers *out)
{
    void *disk = io->context;
    uint8_t bytes[2000];
    const int fd = cr_files_open(io, CR_NO_FOLDER, "file", O_RDWR | O_CREAT | O_TRUNC);
    note(out, io->size(disk, fd));
    note(out, io->write(disk, fd, "hello", 5, 1000));
    note(out, io->read(disk, fd, bytes, sizeof bytes, 0));
    note(out, bytes[999] + 256 * bytes[1000]);
    note(out, io->read(disk, fd, bytes, sizeof bytes, 5000));
    note(out, io->resize(disk, fd, 1002));
    note(out, io->allocate(disk, fd, 1500));
    note(out, io->allocate(disk, fd, 100));
    note(out, io->read(disk, fd, bytes, sizeof bytes, 1001));
    note(out, bytes[0] + 256 * bytes[1]);
    note(out, io->sync(disk, fd));
    io->push(disk, fd, 0, 1000);
    io->forget(disk, fd, 0);
    note(out, io->size(disk, fd));
    cr_files_close(io, fd);
}

static void answers_like_the_file_system(void **state)
{
    (void)state;
    struct answers expected = {.count = 0}, answers = {.count = 0};
    test_root_make();
    const int before = open(".", O_RDONLY | O_DIRECTORY);
    assert_int_equal(chdir(test_root), 0);
    use_names(&cr_files_system, &expected);
    use_file(&cr_files_system, &expected);
    assert_int_equal(fchdir(before), 0);
    close(before);
    remove_tree(test_root);
    use_names(test_files, &answers);
    use_file(test_files, &answers);
    assert_int_equal(answers.count, expected.count);
    for (uint32_t i = 0; i < answers.count; i++)
        assert_int_equal(answers.items[i], expected.items[i]);
}

/* ---- crashes ---- */

static int make_file(const char *name)
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, name, O_RDWR | O_CREAT);
    assert_true(fd >= 0);
    return fd;
}

static void sync_root(void)
{
    assert_true(cr_files_sync_parent(test_files, "file"));
}

/* Set up: two synced sectors are overwritten, without a sync. Must hold: after a crash each of them
 * is old or new; each combination happens. */
static void each_sector_is_old_or_new(void **state)
{
    (void)state;
    enum { BYTES = 2 * CR_SECTOR_BYTES };
    static uint8_t old[BYTES], new[BYTES];
    static struct test_file file;
    uint32_t seen = 0;
    memset(old, 1, BYTES);
    memset(new, 2, BYTES);
    file_write("file", 0, old, BYTES);
    sync_root();
    const int fd = make_file("file");
    assert_true(cr_files_write(test_files, fd, new, BYTES, 0));
    for (uint64_t seed = 0; seed < 100; seed++) {
        struct cr_memory_disk *original = begin_copy();
        prng = cr_prng_stream(1, 2, seed);
        cr_memory_disk_crash(test_disk, &prng);
        file_load("file", &file);
        assert_int_equal(file.count, BYTES);
        const uint8_t first = file.bytes[0], second = file.bytes[CR_SECTOR_BYTES];
        assert_memory_equal(file.bytes, first == 1 ? old : new, CR_SECTOR_BYTES);
        assert_memory_equal(file.bytes + CR_SECTOR_BYTES, second == 1 ? old : new, CR_SECTOR_BYTES);
        seen |= 1u << (2 * (first - 1) + second - 1);
        end_copy(original);
    }
    assert_int_equal(seen, 0xf);
}

/* Must hold: a name is durable after a sync of its folder, and a rename is atomic. */
static void names_need_a_sync_of_their_folder(void **state)
{
    (void)state;
    uint32_t lost = 0, renamed = 0;
    for (uint64_t seed = 0; seed < 100; seed++) {
        use_new_disk();
        prng = cr_prng_stream(1, 3, seed);
        (void)make_file("old");
        sync_root();
        (void)make_file("other");
        assert_int_equal(test_files->rename(test_files->context, CR_NO_FOLDER, "old", "new"), 0);
        cr_memory_disk_crash(test_disk, &prng);
        lost += file_bytes("other") < 0;
        renamed += file_bytes("new") == 0;
        assert_true((file_bytes("old") == 0) != (file_bytes("new") == 0));
    }
    assert_in_range(lost, 10, 90);
    assert_in_range(renamed, 10, 90);
}

/* Must hold: what a failed sync did not write is gone after cr_files_settle, although readers saw
 * it until then, and a second sync does not save it. */
static void a_failed_sync_loses_writes(void **state)
{
    (void)state;
    uint8_t byte = 0;
    file_write("file", 0, "a", 1);
    const int fd = make_file("file");
    assert_true(cr_files_write(test_files, fd, "b", 1, 0));
    fault->fail_at = fault->calls + 1;
    fault->error = EIO;
    assert_false(cr_files_sync(test_files, fd));
    assert_true(cr_files_sync(test_files, fd));
    assert_int_equal(cr_files_read(test_files, fd, &byte, 1, 0), 1);
    assert_int_equal(byte, 'b');
    assert_true(cr_files_settle(test_files, fd));
    assert_int_equal(cr_files_read(test_files, fd, &byte, 1, 0), 1);
    assert_int_equal(byte, 'a');
}

/* Must hold: a renamed folder has its files, also through an open descriptor, and replaces only an
 * empty folder. */
static void a_folder_moves_with_its_files(void **state)
{
    (void)state;
    const struct cr_files *io = test_files;
    assert_int_equal(io->make_folder(io->context, "a"), 0);
    assert_int_equal(io->make_folder(io->context, "ab"), 0);
    file_write("a/file", 0, "a", 1);
    const int folder = cr_files_open(io, CR_NO_FOLDER, "a", O_RDONLY | O_DIRECTORY);
    assert_int_equal(io->rename(io->context, CR_NO_FOLDER, "ab", "a"), -1);
    assert_int_equal(errno, ENOTEMPTY);
    assert_int_equal(io->rename(io->context, CR_NO_FOLDER, "a", "ab"), 0);
    assert_false(cr_files_has(io, CR_NO_FOLDER, "a"));
    assert_true(cr_files_has(io, CR_NO_FOLDER, "ab/file"));
    assert_true(cr_files_has(io, folder, "file"));
}

/* Must hold: a disk without inodes refuses new files and folders, until a file is removed. */
static void inodes_run_out(void **state)
{
    (void)state;
    const struct cr_files *io = test_files;
    file_write("file", 0, "a", 1);
    fault->names_max = cr_memory_disk_names(io->context);
    assert_int_equal(cr_files_open(io, CR_NO_FOLDER, "new", O_WRONLY | O_CREAT), -1);
    assert_int_equal(errno, ENOSPC);
    assert_int_equal(io->make_folder(io->context, "new"), -1);
    assert_true(cr_files_remove(io, CR_NO_FOLDER, "file"));
    assert_int_equal(io->make_folder(io->context, "new"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(answers_like_the_file_system),      DISK_TEST(each_sector_is_old_or_new),
        DISK_TEST(names_need_a_sync_of_their_folder), DISK_TEST(a_failed_sync_loses_writes),
        DISK_TEST(a_folder_moves_with_its_files),     DISK_TEST(inodes_run_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
