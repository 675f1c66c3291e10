/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: a folder of the file system for each test that needs a real one. One test program
 * includes it once. */
#ifndef CR_STORE_TESTING_H
#define CR_STORE_TESTING_H

#include "base/testing/unit.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static char test_root[256]; /* removed by test_root_remove */

static inline void test_root_make(void)
{
    const char *base = getenv("TMPDIR");
    snprintf(test_root, sizeof test_root, "%.200s/store_test_XXXXXX", base ? base : ".");
    assert_non_null(mkdtemp(test_root));
}

struct test_path {
    char text[512];
};

static inline struct test_path path_of(const char *name)
{
    struct test_path path;
    snprintf(path.text, sizeof path.text, "%s/%s", test_root, name);
    return path;
}

static inline struct test_path path_in(const char *folder, const char *name)
{
    struct test_path path;
    snprintf(path.text, sizeof path.text, "%.250s/%.250s", folder, name);
    return path;
}

/* Corrupts every occurrence of these bytes in a file. */
static inline void change_bytes(const char *path, const uint8_t *bytes, size_t count)
{
    static uint8_t page[4096];
    uint32_t found = 0;
    const int fd = open(path, O_RDWR);
    assert_true(fd >= 0);
    for (off_t at = 0; at < 4 << 20; at += (off_t)sizeof page) {
        const ssize_t got = pread(fd, page, sizeof page, at);
        for (size_t i = 0; (ssize_t)(i + count) <= got; i++) {
            if (memcmp(page + i, bytes, count) != 0) continue;
            const uint8_t other = (uint8_t)(bytes[0] ^ 3); /* the state corrects one bit */
            assert_int_equal(pwrite(fd, &other, 1, at + (off_t)i), 1);
            found++;
        }
    }
    close(fd);
    assert_true(found > 0);
}

static inline void remove_tree(const char *path)
{
    DIR *folder = opendir(path);
    if (folder == NULL) {
        unlink(path);
        return;
    }
    const struct dirent *entry;
    while ((entry = readdir(folder)) != NULL) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        const struct test_path child = path_in(path, entry->d_name);
        remove_tree(child.text);
    }
    closedir(folder);
    rmdir(path);
}

static inline int test_setup(void **state)
{
    (void)state;
    test_root_make();
    return 0;
}

static inline int test_teardown(void **state)
{
    (void)state;
    remove_tree(test_root);
    return 0;
}

#define STORE_TEST(name) cmocka_unit_test_setup_teardown(name, test_setup, test_teardown)

#endif
