/* SPDX-License-Identifier: Apache-2.0 */
/* disk.h: what the tests of store/ share: each begins with an empty disk in memory
 * (memory_disk.h). Paths are relative to its working directory. */
#ifndef CR_STORE_TESTING_DISK_H
#define CR_STORE_TESTING_DISK_H

#include "store/testing.h"

#include <errno.h>

#include "crypto/hash.h"
#include "store/testing/memory_disk.h"

static struct cr_memory_disk *test_disk;
static const struct cr_files *test_files; /* its table */
static struct cr_disk_faults *fault;      /* its faults */

static inline void use_disk(struct cr_memory_disk *disk)
{
    test_disk = disk;
    test_files = cr_memory_disk_files(disk);
    fault = cr_memory_disk_faults(disk);
}

/* Switches to a copy of the disk, until end_copy. */
static inline struct cr_memory_disk *begin_copy(void)
{
    struct cr_memory_disk *original = test_disk;
    use_disk(cr_memory_disk_copy(original));
    return original;
}

static inline void end_copy(struct cr_memory_disk *original)
{
    cr_memory_disk_free(test_disk);
    use_disk(original);
}

static inline void use_new_disk(void)
{
    end_copy(cr_memory_disk_new());
}

static inline void fault_reset(void)
{
    memset(fault, 0, sizeof *fault);
}

static inline int begin_with_disk(void **state)
{
    (void)state;
    use_disk(cr_memory_disk_new());
    return 0;
}

static inline int end_with_disk(void **state)
{
    (void)state;
    cr_memory_disk_free(test_disk);
    return 0;
}

#define DISK_TEST(name) cmocka_unit_test_setup_teardown(name, begin_with_disk, end_with_disk)

/* ---- files ---- */

static inline int64_t file_bytes(const char *path) /* -1: there is none */
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path, O_RDONLY);
    if (fd < 0) return -1;
    const int64_t bytes = cr_files_size(test_files, fd);
    cr_files_close(test_files, fd);
    return bytes;
}

/* The names in a folder that contain `part`, in creation order. */
struct test_names {
    uint32_t count;
    char names[256][32];
    const char *part;
};

static inline bool add_test_name(void *argument, const char *name)
{
    struct test_names *names = argument;
    if (strstr(name, names->part) == NULL) return true;
    assert_true(names->count < CR_COUNT_OF(names->names) && strlen(name) < sizeof names->names[0]);
    memcpy(names->names[names->count++], name, strlen(name) + 1);
    return true;
}

static inline struct test_names names_with(const char *folder, const char *part)
{
    struct test_names names = {.part = part};
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, folder, O_RDONLY);
    assert_true(fd >= 0 && cr_files_list(test_files, fd, add_test_name, &names));
    cr_files_close(test_files, fd);
    return names;
}

/* A whole small file. */
struct test_file {
    uint8_t bytes[1024 * 1024];
    size_t count;
    bool is_there;
};

static inline void file_load(const char *path, struct test_file *file)
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path, O_RDONLY);
    file->is_there = fd >= 0;
    file->count = 0;
    if (fd < 0) return;
    const ssize_t count = cr_files_read(test_files, fd, file->bytes, sizeof file->bytes, 0);
    assert_true(count >= 0 && (size_t)count < sizeof file->bytes);
    file->count = (size_t)count;
    cr_files_close(test_files, fd);
}

/* Writes a part of a file durably. */
static inline void file_write(const char *path, uint64_t offset, const void *bytes, size_t count)
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path, O_RDWR | O_CREAT);
    assert_true(fd >= 0);
    assert_true(cr_files_write(test_files, fd, bytes, count, offset));
    assert_true(cr_files_sync(test_files, fd));
    cr_files_close(test_files, fd);
}

static inline void file_save(const char *path, const struct test_file *file)
{
    if (!file->is_there) {
        (void)cr_files_remove(test_files, CR_NO_FOLDER, path);
        return;
    }
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path, O_RDWR | O_CREAT);
    assert_true(fd >= 0);
    assert_int_equal(test_files->resize(test_files->context, fd, file->count), 0);
    cr_files_close(test_files, fd);
    file_write(path, 0, file->bytes, file->count);
}

#endif
