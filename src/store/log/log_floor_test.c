/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/log_internal.h"

#include "base/testing/unit.h"
#include "store/testing/memory_disk.h"

static struct cr_store_failure failure;

static struct cr_log *open_log(const struct cr_files *io)
{
    static const struct cr_hash genesis_id;
    const struct cr_log_options options = {.segment_bytes = 512, .buffer_bytes = 512, .io = io};
    struct cr_log *log = NULL;
    assert_int_equal(cr_log_open_with("log", &genesis_id, 0, &options, &log, &failure), CR_OK);
    return log;
}

static uint8_t floor_version(const struct cr_files *io)
{
    uint8_t version = 0;
    const int fd = cr_files_open(io, CR_NO_FOLDER, "log/floor", O_RDONLY);
    assert_int_equal(cr_files_read(io, fd, &version, 1, 8), 1);
    cr_files_close(io, fd);
    return version;
}

/* Pruning alone keeps the released format. A fence keeps the floor, and outlives later pruning. */
static void a_fenced_log_stays_fenced(void **state)
{
    struct cr_memory_disk *disk = cr_memory_disk_new();
    const struct cr_files *io = cr_memory_disk_files(disk);
    const struct cr_log_floor floor = {.commit = 7, .position.sequence = 1};
    struct cr_log *log = open_log(io);
    (void)state;
    assert_int_equal(cr_log_prune(log, &floor, &failure), CR_OK);
    assert_int_equal(floor_version(io), 1);
    assert_int_equal(cr_log_fence(log, &failure), CR_OK);
    assert_int_equal(floor_version(io), 2);
    cr_log_close(log);
    log = open_log(io);
    assert_int_equal(cr_log_floor(log).commit, 7);
    assert_int_equal(cr_log_prune(log, &floor, &failure), CR_OK);
    assert_int_equal(floor_version(io), 2);
    cr_log_close(log);
    cr_memory_disk_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_fenced_log_stays_fenced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
