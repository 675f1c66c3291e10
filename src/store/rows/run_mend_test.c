/* SPDX-License-Identifier: Apache-2.0 */
/* Damaged runs get their very bytes back, or stay damaged. */
#include "store/rows/run_mend.h"
#include "store/testing/disk.h"

#include "os/report.h"
#include "store/rows/run_format.h"
#include "store/state/patches.h"

enum { FEW_ROWS = 3, MANY_ROWS = 700 }; /* one block; two */

static const struct cr_hash genesis_id = {{9}};
static const char name[] = "state/run";
static struct test_file whole, changed;
static struct cr_store_failure failure;

static void write_run(const char *path, uint32_t rows, uint8_t filling)
{
    struct cr_run_writer *writer;
    assert_int_equal(cr_files_make_folder(test_files, "state", &failure), CR_OK);
    const struct cr_run_counts most = {rows + 5, rows + 5}; /* a merge knows only a bound */
    assert_int_equal(
        cr_run_create(test_files, CR_NO_FOLDER, path, &genesis_id, &most, &writer, &failure),
        CR_OK);
    for (uint32_t i = 0; i < rows; i++) {
        const uint8_t key[] = {(uint8_t)(i >> 8), (uint8_t)i, filling}, value[8] = {filling};
        assert_true(cr_run_add(writer, &(struct cr_batch_record){.kind = CR_BATCH_ROW,
                                                                 .key = key,
                                                                 .key_bytes = sizeof key,
                                                                 .value = value,
                                                                 .value_bytes = sizeof value}));
    }
    assert_int_equal(cr_run_finish(writer, &failure), CR_OK);
    file_load(path, &whole);
}

static void expect_whole(void)
{
    file_load(name, &changed);
    assert_int_equal(changed.count, whole.count);
    assert_memory_equal(changed.bytes, whole.bytes, whole.count);
}

static void spoil(size_t offset, size_t count)
{
    file_load(name, &changed);
    memset(changed.bytes + offset, 0x55, count);
    file_save(name, &changed);
}

static bool mend(void)
{
    return cr_run_mend(test_files, CR_NO_FOLDER, name, &genesis_id);
}

static size_t index_offset(void)
{
    return cr_load_le(whole.bytes + whole.count - CR_RUN_END_BYTES + 8, 8);
}

static void every_wrong_bit_is_corrected(void **state)
{
    (void)state;
    write_run(name, FEW_ROWS, 1);
    for (uint64_t bit = 0; bit < 8 * whole.count; bit++) {
        cr_memory_disk_flip(test_disk, name, bit);
        assert_true(mend());
        expect_whole();
    }
}

static void the_index_and_the_filter_follow_from_the_blocks(void **state)
{
    (void)state;
    write_run(name, MANY_ROWS, 1);
    spoil(index_offset(), whole.count - CR_RUN_END_BYTES - index_offset());
    assert_true(mend());
    expect_whole();
    spoil(index_offset() - 40, 60); /* now the last block would be lost */
    assert_false(mend());
}

static uint32_t count_rows(struct cr_run_cursor *cursor)
{
    uint32_t rows = 0;
    while (cr_run_next(cursor) == CR_OK)
        rows++;
    return rows;
}

/* A search reads the filter, a cursor single blocks, and a merge a window of the file. */
static void each_kind_of_read_repairs_what_it_meets(void **state)
{
    (void)state;
    static uint8_t buffer[CR_RUN_BLOCK_BYTES_MAX];
    _Atomic uint64_t repairs = 0;
    struct cr_run *run;
    struct cr_run_cursor stream;
    struct cr_batch_record row;
    write_run(name, MANY_ROWS, 1);
    assert_int_equal(
        cr_run_open_with(test_files, CR_NO_FOLDER, name, &genesis_id, 0, &run, &failure), CR_OK);
    cr_run_repair_in_place(run, CR_NO_FOLDER, name, &repairs);
    cr_memory_disk_flip(test_disk, name, 8 * index_offset());
    assert_int_equal(cr_run_find(run, (const uint8_t[]){0, 7, 1}, 3, buffer, &row), CR_OK);
    cr_memory_disk_flip(test_disk, name, 1000);
    assert_int_equal(count_rows(&(struct cr_run_cursor){.run = run, .buffer = buffer}), MANY_ROWS);
    cr_memory_disk_flip(test_disk, name, 1001);
    assert_int_equal(cr_run_stream_open(run, CR_NO_FOLDER, name, &stream), CR_OK);
    assert_int_equal(count_rows(&stream), MANY_ROWS);
    cr_run_stream_close(&stream);
    cr_run_close(run);
    assert_int_equal(repairs, 3);
    expect_whole();
}

static bool repair_from(uint8_t filling)
{
    struct cr_memory_disk *own = begin_copy(), *backup = test_disk;
    write_run("run", MANY_ROWS, filling);
    use_disk(own);
    struct cr_state_patches patches = {.backup = cr_memory_disk_files(backup)};
    const bool is_repaired =
        cr_state_patches_add_run(&patches, test_files, "state", "run", &genesis_id);
    assert_true(cr_state_patches_write(&patches, test_files, "state"));
    cr_state_patches_free(&patches);
    cr_memory_disk_free(backup);
    return is_repaired;
}

static void only_a_copy_of_the_same_run_gives_its_blocks(void **state)
{
    (void)state;
    write_run(name, MANY_ROWS, 1);
    spoil(index_offset() - 100, 50);
    assert_false(repair_from(2));
    spoil(0, 512);
    assert_true(repair_from(1));
    expect_whole();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(every_wrong_bit_is_corrected),
        DISK_TEST(the_index_and_the_filter_follow_from_the_blocks),
        DISK_TEST(each_kind_of_read_repairs_what_it_meets),
        DISK_TEST(only_a_copy_of_the_same_run_gives_its_blocks),
    };
    cr_report_level(CR_LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
