/* SPDX-License-Identifier: Apache-2.0 */
/* Each test begins with a closed journal that has the entry `first` for `key`. */
#include "base/testing/unit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "gateway/journal.h"

#define JOURNAL_TEST(name) cmocka_unit_test_setup_teardown(name, make_journal, remove_journal)

static const struct cr_hash key = {{1}};
static char path[40];
static struct cr_journal *journal;
static json_t *first, *second;

static int make_journal(void **state)
{
    (void)state;
    first = json_pack("{s:s}", "id", "first");
    second = json_pack("{s:s}", "id", "second");
    (void)snprintf(path, sizeof path, "/tmp/creto-journal-XXXXXX");
    assert_int_equal(close(mkstemp(path)), 0);
    assert_null(cr_journal_open(path, &journal));
    assert_null(cr_journal_replace(journal, &key, NULL, first));
    cr_journal_close(journal);
    journal = NULL;
    return 0;
}

static int remove_journal(void **state)
{
    (void)state;
    char lock[48];
    cr_journal_close(journal);
    json_decref(first);
    json_decref(second);
    (void)snprintf(lock, sizeof lock, "%s-lock", path);
    return unlink(path) | unlink(lock);
}

static void expect_entry(const struct cr_hash *name, const json_t *entry)
{
    json_t *found;
    assert_null(cr_journal_find(journal, name, &found));
    assert_true(entry ? json_equal(found, entry) : !found);
    json_decref(found);
}

static void expect_damage(const char *fault)
{
    assert_true(fault && strstr(fault, "damaged"));
}

static void only_the_entry_that_was_read_is_replaced(void **state)
{
    (void)state;
    assert_null(cr_journal_open(path, &journal));
    expect_entry(&(struct cr_hash){{2}}, NULL);
    assert_ptr_equal(cr_journal_replace(journal, &key, NULL, second), cr_journal_race);
    assert_ptr_equal(cr_journal_replace(journal, &key, second, second), cr_journal_race);
    expect_entry(&key, first);
    assert_null(cr_journal_replace(journal, &key, first, second));
    expect_entry(&key, second);
}

static void a_changed_entry_is_neither_believed_nor_absent(void **state)
{
    (void)state;
    static char bytes[1 << 20];
    json_t *found;
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    const char *word = count > 0 ? memmem(bytes, (size_t)count, "first", 5) : NULL;
    assert_non_null(word);
    assert_int_equal(pwrite(fd, "F", 1, word - bytes), 1);
    assert_int_equal(close(fd), 0);
    assert_null(cr_journal_open(path, &journal));
    expect_damage(cr_journal_find(journal, &key, &found));
    expect_damage(cr_journal_replace(journal, &key, NULL, second));
}

static void a_file_that_was_cut_is_refused(void **state)
{
    (void)state;
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(truncate(path, status.st_size - 1), 0);
    expect_damage(cr_journal_open(path, &journal));
}

static void a_page_that_hides_a_row_is_refused(void **state)
{
    (void)state;
    enum { PAGE_BYTES = 4096, END_OF_ROWS_AT = 12, ONE_ROW = 18 }; /* in the header of a page */
    static char bytes[1 << 20];
    assert_null(cr_journal_open(path, &journal));
    assert_null(cr_journal_replace(journal, &(struct cr_hash){{2}}, NULL, second));
    cr_journal_close(journal);
    journal = NULL;
    if (sysconf(_SC_PAGESIZE) != PAGE_BYTES) skip();
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    const char *word = count > 0 ? memmem(bytes, (size_t)count, "second", 6) : NULL;
    assert_non_null(word);
    const off_t page = (word - bytes) / PAGE_BYTES * PAGE_BYTES;
    assert_int_equal(pwrite(fd, &(char){ONE_ROW}, 1, page + END_OF_ROWS_AT), 1);
    assert_int_equal(close(fd), 0);
    expect_damage(cr_journal_open(path, &journal));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        JOURNAL_TEST(only_the_entry_that_was_read_is_replaced),
        JOURNAL_TEST(a_changed_entry_is_neither_believed_nor_absent),
        JOURNAL_TEST(a_file_that_was_cut_is_refused),
        JOURNAL_TEST(a_page_that_hides_a_row_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
