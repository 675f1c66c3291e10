/* SPDX-License-Identifier: Apache-2.0 */
/* Runs whose tails stay on the disk, and rows within their shares of the budget. */
#include "store/testing/disk.h"

#include "store/budget.h"
#include "store/rows/rows.h"

enum { ROWS = 3000, LONG_VALUE = 2000, CURRENT_EVERY = 1499 };

static const struct cr_hash genesis_id = {{9}};
static struct cr_store_failure failure;
static uint8_t buffer[CR_RUN_BLOCK_BYTES_MAX];
static struct cr_batch_record found;

/* Valid until the next call. */
static const struct cr_batch_record *row_of(uint32_t number, uint32_t value_bytes)
{
    static const uint8_t value[LONG_VALUE];
    static uint8_t key[4];
    static struct cr_batch_record row = {
        .kind = CR_BATCH_ROW, .key = key, .key_bytes = sizeof key, .value = value};
    cr_store_le(key, __builtin_bswap32(number), sizeof key);
    row.value_bytes = value_bytes;
    return &row;
}

static uint32_t number_of(const struct cr_batch_record *row)
{
    return __builtin_bswap32((uint32_t)cr_load_le(row->key, 4));
}

static uint64_t end_of(const struct cr_batch_record *row, const struct cr_batch_record *previous)
{
    (void)previous;
    return number_of(row) % CURRENT_EVERY == 0 ? UINT64_MAX : 1;
}

/* It has `count` even numbers, and a filter with room for `filtered` rows, or else ends. */
static void write_run(const char *path, uint32_t count, uint64_t filtered)
{
    const struct cr_run_counts most = {count, filtered};
    struct cr_run_writer *writer;
    assert_int_equal(
        cr_run_create(test_files, CR_NO_FOLDER, path, &genesis_id, &most, &writer, &failure),
        CR_OK);
    if (filtered == 0) cr_run_keep_ends(writer, end_of);
    for (uint32_t i = 0; i < count; i++)
        assert_true(cr_run_add(writer, row_of(2 * i, LONG_VALUE)));
    assert_int_equal(cr_run_finish(writer, &failure), CR_OK);
}

static enum cr_err open_run(struct cr_run **out)
{
    return cr_run_open_with(test_files, CR_NO_FOLDER, "run", &genesis_id, 0, out, &failure);
}

static void a_tail_on_the_disk_finds_each_row(void **state)
{
    (void)state;
    struct cr_run *run;
    write_run("run", ROWS, 100000);
    assert_int_equal(open_run(&run), CR_OK);
    assert_int_equal(cr_run_kept_bytes(run), 0);
    for (uint32_t i = 0; i < 2 * ROWS; i++) {
        const enum cr_err err = cr_run_find(run, row_of(i, 0)->key, 4, buffer, &found);
        assert_int_equal(err, i % 2 == 0 ? CR_OK : CR_ERR_NOT_FOUND);
    }
    cr_run_close(run);
}

/* More rows have ended between two current ones than a search passes one by one. */
static void ends_on_the_disk_skip_blocks(void **state)
{
    (void)state;
    struct cr_run *run;
    write_run("run", ROWS, 0);
    assert_int_equal(open_run(&run), CR_OK);
    struct cr_run_cursor cursor = {.run = run, .buffer = buffer};
    for (uint32_t i = 2 * CURRENT_EVERY; i < 2 * ROWS; i += 2 * CURRENT_EVERY) {
        const uint8_t *key = row_of(i - 2 * CURRENT_EVERY + 1, 0)->key;
        assert_int_equal(cr_run_seek_current(&cursor, key, 4, end_of, 1), CR_OK);
        assert_int_equal(number_of(&cursor.row), i);
    }
    cr_run_close(run);
}

/* Bits of index and filter flip while the run is open. */
static void a_damaged_tail_hides_no_row(void **state)
{
    (void)state;
    enum { COUNT = 40, END_BYTES = 64 };
    struct cr_run *run, *again;
    write_run("run", COUNT, COUNT);
    assert_int_equal(open_run(&run), CR_OK);
    const uint64_t end = cr_run_bytes(run) - END_BYTES;
    for (uint64_t bit = 8 * (end - cr_run_tail_bytes(run)); bit < 8 * end; bit += 7) {
        cr_memory_disk_flip(test_disk, "run", bit);
        assert_int_equal(cr_run_find(run, row_of(2, 0)->key, 4, buffer, &found), CR_ERR_CORRUPT);
        assert_int_equal(open_run(&again), CR_ERR_CORRUPT);
        cr_memory_disk_flip(test_disk, "run", bit);
    }
    assert_int_equal(cr_run_find(run, row_of(2, 0)->key, 4, buffer, &found), CR_OK);
    cr_run_close(run);
}

/* ---- a folder of runs ---- */

static struct cr_files io;
static _Atomic uint32_t reads;

static enum cr_row_weight weigh(const struct cr_batch_record *row)
{
    (void)row;
    return CR_ROW_PLAIN;
}

static ssize_t count_read(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    reads++;
    return test_files->read(context, file, bytes, count, offset);
}

static struct cr_rows *open_rows(uint64_t budget_bytes, bool no_thread)
{
    const struct cr_rows_options options = {.io = &io,
                                            .memory_bytes = 1 << 20,
                                            .budget_bytes = budget_bytes,
                                            .weigh = weigh,
                                            .no_thread = no_thread};
    struct cr_rows *rows;
    assert_int_equal(cr_rows_open("rows", &genesis_id, &options, &rows, &failure), CR_OK);
    return rows;
}

static void write_runs(uint32_t first, uint32_t last, uint64_t filter_bytes)
{
    io = *test_files;
    io.read = count_read;
    assert_int_equal(cr_files_make_folder(test_files, "rows", &failure), CR_OK);
    for (uint32_t i = first; i <= last; i++) {
        char path[64];
        snprintf(path, sizeof path, "rows/%08u-%08u.run", i, i);
        write_run(path, 1, filter_bytes * 8 / 10);
    }
}

/* A search for an absent key reads once from each filter that is not in memory. */
static uint32_t count_tails_on_disk(uint64_t budget_bytes)
{
    struct cr_rows *rows = open_rows(budget_bytes, true);
    reads = 0;
    assert_int_equal(cr_rows_find(rows, row_of(1, 0)->key, 4, buffer, &found), CR_ERR_NOT_FOUND);
    cr_rows_close(rows);
    return reads;
}

/* Two of seven large tails fit, and they leave room for the small ones. */
static void tails_keep_to_their_share(void **state)
{
    (void)state;
    write_runs(1, 7, cr_budget_share(1, CR_SHARE_TAILS) * 3 / 10);
    write_runs(8, 14, cr_budget_share(1, CR_SHARE_TAILS) / 30);
    assert_int_equal(count_tails_on_disk(1), 5);
    assert_int_equal(count_tails_on_disk(UINT64_C(1) << 30), 0);
}

static uint32_t count_runs_after_work(uint64_t budget_bytes)
{
    struct cr_rows *rows = open_rows(budget_bytes, true);
    cr_rows_work(rows);
    cr_rows_close(rows);
    return names_with("rows", ".run").count;
}

static void a_large_merge_waits_while_files_are_few(void **state)
{
    (void)state;
    const uint64_t bytes = cr_budget_share(1, CR_SHARE_MERGE) / 8;
    write_runs(1, 8, bytes);
    assert_int_equal(count_runs_after_work(1), 8);
    assert_int_equal(count_runs_after_work(UINT64_C(1) << 30), 1);
    write_runs(9, 72, bytes);
    assert_int_equal(count_runs_after_work(1), 65 - 7);
}

static int sync_slowly(void *context, int file)
{
    usleep(50 * 1000);
    return test_files->sync(context, file);
}

/* A run shows how many rows were in memory. When the disk is full, no put waits for ever. */
static void rows_wait_for_a_slow_disk(void **state)
{
    (void)state;
    io = *test_files;
    io.sync = sync_slowly;
    fault->bytes_max = 7 << 20;
    struct cr_rows *rows = open_rows(1, false);
    for (uint32_t i = 0; i < 3 * ROWS; i++)
        assert_true(cr_rows_put(rows, row_of(i, LONG_VALUE)));
    assert_int_not_equal(cr_rows_flush(rows, &failure), CR_OK);
    cr_rows_close(rows);
    assert_in_range(file_bytes("rows/00000002-00000002.run"), 1 << 20,
                    cr_budget_share(1, CR_SHARE_PILED_ROWS) * 11 / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(a_tail_on_the_disk_finds_each_row),
        DISK_TEST(ends_on_the_disk_skip_blocks),
        DISK_TEST(a_damaged_tail_hides_no_row),
        DISK_TEST(tails_keep_to_their_share),
        DISK_TEST(a_large_merge_waits_while_files_are_few),
        DISK_TEST(rows_wait_for_a_slow_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
