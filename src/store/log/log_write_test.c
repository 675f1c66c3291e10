/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: no write to the log makes the kernel read the zeros of a page that is not cached. */
#include "store/testing/disk.h"

#include "store/log/log_internal.h"

static ssize_t write_to_the_end_of_a_page(void *context, int fd, const void *bytes, size_t count,
                                          uint64_t offset)
{
    assert_true(offset % CR_LOG_PAGE_BYTES == 0 && count % CR_LOG_PAGE_BYTES == 0);
    assert_int_equal((uintptr_t)bytes % CR_FILES_DIRECT_BYTES, 0);
    return test_files->write(context, fd, bytes, count, offset);
}

static void writes_fill_their_last_page(void **state)
{
    (void)state;
    static const struct cr_hash genesis = {{1}};
    static const uint8_t body[1900] = {1};
    struct cr_files io = *test_files;
    const struct cr_log_options options = {
        .segment_bytes = 3 * CR_LOG_PAGE_BYTES, .buffer_bytes = 2048, .io = &io};
    struct cr_store_failure failure;
    struct cr_log_position position;
    struct cr_log *log;
    assert_int_equal(cr_log_open_with("log", &genesis, 0, &options, &log, &failure), CR_OK);
    io.write = write_to_the_end_of_a_page;
    for (size_t count = 0; count <= sizeof body; count += 19) {
        assert_int_equal(
            cr_log_append(log, CR_LOG_VERTEX, body, count, NULL, 0, &position, &failure), CR_OK);
        assert_int_equal(cr_log_write(log, &failure), CR_OK);
    }
    assert_true(position.segment > 1);
    cr_log_close(log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(writes_fill_their_last_page)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
