/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include "store/log/segment.h"
#include "store/repair/inspect.h"

static char segment[CR_SEGMENT_NAME_BYTES];
static uint32_t opens, failing_open;

static int open_file(void *disk, int folder, const char *name, int flags)
{
    if (!strstr(name, segment) || ++opens != failing_open)
        return test_files->open(disk, folder, name, flags);
    errno = EMFILE;
    return -1;
}

static void refuse_damage(void *context, enum cr_damage damage, const char *name)
{
    (void)context;
    (void)damage;
    fail_msg("%s counts as damaged", name);
}

/* Goal: a segment that cannot be opened now ends an inspection, and does not count as missing.
 * Method: each open of a prepared segment fails in turn. */
static void an_unopened_segment_is_no_damage(void **state)
{
    (void)state;
    static struct test_file empty;
    struct cr_store_failure failure;
    char path[16 + sizeof segment];
    cr_segment_name(0, segment);
    (void)snprintf(path, sizeof path, "data/log/%s", segment);
    assert_int_equal(cr_files_make_folder(test_files, "data", &failure), CR_OK);
    assert_int_equal(cr_files_make_folder(test_files, "data/log", &failure), CR_OK);
    empty.is_there = true;
    file_save(path, &empty);

    struct cr_files files = *test_files;
    files.open = open_file;
    const struct cr_inspection inspection = {
        .io = &files, .data = "data", .is_log_only = true, .found = refuse_damage};
    assert_int_equal(cr_inspect(&inspection, &failure), CR_OK);
    const uint32_t all = opens;
    assert_true(all > 0);
    for (failing_open = 1; failing_open <= all; failing_open++) {
        opens = 0;
        assert_int_not_equal(cr_inspect(&inspection, &failure), CR_OK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(an_unopened_segment_is_no_damage)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
