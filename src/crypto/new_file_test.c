/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a new file is whole or absent, and replaces nothing. Method: a limit on the size of files
 * interrupts the write; wrapped calls stand for file systems that lack them. */
#include "base/testing/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "crypto/new_file.h"

enum { KILLED = 200 };

static char folder[32];
static enum { LOCAL, NFS, FAT, FUSE, KINDS } kind;
static bool has_rival;
static int good_syncs; /* before one fails; negative: all are */

int real_linkat(int from, const char *old, int to, const char *name,
                int flags) __asm__("__real_linkat");
int wrap_linkat(int from, const char *old, int to, const char *name,
                int flags) __asm__("__wrap_linkat");
int wrap_linkat(int from, const char *old, int to, const char *name, int flags)
{
    const bool can_link = kind == LOCAL || (kind == NFS && flags != AT_SYMLINK_FOLLOW);
    if (has_rival) assert_int_equal(symlink("target", name), 0);
    has_rival = false;
    errno = EPERM;
    return can_link ? real_linkat(from, old, to, name, flags) : -1;
}

int real_renameat2(int from, const char *old, int to, const char *name,
                   unsigned flags) __asm__("__real_renameat2");
int wrap_renameat2(int from, const char *old, int to, const char *name,
                   unsigned flags) __asm__("__wrap_renameat2");
int wrap_renameat2(int from, const char *old, int to, const char *name, unsigned flags)
{
    errno = EINVAL;
    return kind == LOCAL || kind == FAT ? real_renameat2(from, old, to, name, flags) : -1;
}

int wrap_fsync(int fd) __asm__("__wrap_fsync");
int wrap_fsync(int fd)
{
    (void)fd;
    errno = EIO;
    return good_syncs-- == 0 ? -1 : 0;
}

static int begin(void **state)
{
    (void)state;
    kind = LOCAL;
    has_rival = false;
    good_syncs = -1;
    (void)snprintf(folder, sizeof folder, "/tmp/creto-new-XXXXXX");
    return mkdtemp(folder) ? chdir(folder) : -1;
}

static bool has_unnamed_files(void)
{
    return close(open(".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600)) == 0;
}

static void expect_nothing_left(void)
{
    assert_int_equal(rmdir(folder), 0);
}

static void a_file_is_written_once(void **state)
{
    (void)state;
    for (kind = LOCAL; kind < KINDS; kind++) {
        char text[8] = "";
        assert_true(cr_new_file("file", "first", 5, CR_READERS_ALL));
        assert_false(cr_new_file("file", "second", 6, CR_READERS_ALL));
        assert_int_equal(errno, EEXIST);
        const int fd = open("file", O_RDONLY | O_CLOEXEC);
        assert_int_equal(read(fd, text, sizeof text - 1), 5);
        assert_string_equal(text, "first");
        assert_int_equal(close(fd), 0);
        assert_int_equal(unlink("file"), 0);
    }
    expect_nothing_left();
}

static void a_name_that_appears_meanwhile_stays(void **state)
{
    char target[8];
    (void)state;
    for (kind = LOCAL; kind < KINDS; kind++) {
        has_rival = true;
        assert_false(cr_new_file("file", "secret", 6, CR_READERS_OWNER));
        assert_int_equal(errno, EEXIST);
        assert_int_equal(readlink("file", target, sizeof target), 6);
        assert_int_equal(unlink("file"), 0);
    }
    expect_nothing_left();
}

static void die(int number)
{
    (void)number;
    _exit(KILLED);
}

/* Returns the error number, or KILLED. */
static int write_beyond_limit(void (*on_limit)(int))
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        (void)signal(SIGXFSZ, on_limit);
        (void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){3, 3});
        _exit(cr_new_file("file", "secret", 6, CR_READERS_OWNER) ? 0 : errno);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return WEXITSTATUS(status);
}

static void a_failed_write_leaves_nothing(void **state)
{
    (void)state;
    assert_int_equal(write_beyond_limit(SIG_IGN), EFBIG);
    for (int i = 0; i < (has_unnamed_files() ? 6 : 4); i++) {
        kind = i % 2 == 0 ? LOCAL : NFS;
        good_syncs = i / 2;
        assert_false(cr_new_file("file", "secret", 6, CR_READERS_OWNER));
        assert_int_equal(errno, EIO);
    }
    expect_nothing_left();
}

static void a_crash_leaves_nothing(void **state)
{
    (void)state;
    const bool is_promised = has_unnamed_files();
    if (is_promised) assert_int_equal(write_beyond_limit(die), KILLED);
    expect_nothing_left();
    if (!is_promised) test_skip("this file system has no unnamed files");
}

static int die_in_named_file(void *context, int fd)
{
    struct stat file;
    (void)context;
    if (write(fd, "sec", 3) == 3 && fstat(fd, &file) == 0 && file.st_nlink > 0) _exit(KILLED);
    return 0;
}

static void a_crash_without_unnamed_files_leaves_the_name_free(void **state)
{
    glob_t left;
    int status;
    (void)state;
    kind = NFS;
    const pid_t child = fork();
    if (child == 0) _exit(cr_new_file_with("file", die_in_named_file, NULL, CR_READERS_OWNER));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(WEXITSTATUS(status), KILLED);
    assert_int_equal(access("file", F_OK), -1);
    if (glob("creto-unfinished-*", 0, NULL, &left) == 0) (void)unlink(left.gl_pathv[0]);
    globfree(&left);
    expect_nothing_left();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_file_is_written_once, begin),
        cmocka_unit_test_setup(a_name_that_appears_meanwhile_stays, begin),
        cmocka_unit_test_setup(a_failed_write_leaves_nothing, begin),
        cmocka_unit_test_setup(a_crash_leaves_nothing, begin),
        cmocka_unit_test_setup(a_crash_without_unnamed_files_leaves_the_name_free, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
