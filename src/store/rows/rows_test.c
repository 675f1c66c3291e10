/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of the history in memory and in runs, against a plain table of what was put. */
#include "store/rows/rows.h"
#include "store/testing/disk.h"

#include <malloc.h>

enum { KEYS = 3000, VALUE_MAX = 60, MEMORY = 24 * 1024 };

static const struct cr_hash genesis_id = {{9}};

/* The first byte of a value is its weight. */
static enum cr_row_weight weigh(const struct cr_batch_record *row)
{
    return (enum cr_row_weight)row->value[0];
}

static struct {
    bool is_there;
    uint32_t bytes;
    uint8_t value[VALUE_MAX];
} model[KEYS];

static struct cr_rows *open_rows(void)
{
    const struct cr_rows_options options = {
        .io = test_files, .memory_bytes = MEMORY, .weigh = weigh};
    struct cr_rows *rows = NULL;
    struct cr_store_failure failure;
    const enum cr_err err = cr_rows_open("rows", &genesis_id, &options, &rows, &failure);
    if (err != CR_OK) printf("%s\n", failure.text);
    assert_int_equal(err, CR_OK);
    return rows;
}

static void put_some(struct cr_rows *rows, struct cr_prng *prng, uint32_t count)
{
    for (; count > 0; count--) {
        const uint32_t key = (uint32_t)cr_prng_below(prng, KEYS);
        uint8_t name[8], value[VALUE_MAX];
        cr_store_le(name, key * UINT64_C(0x9e3779b97f4a7c15), sizeof name);
        const uint32_t bytes = key % 2 == 0 ? 1 + (uint32_t)cr_prng_below(prng, VALUE_MAX) : 20;
        for (uint32_t i = 0; i < bytes; i++)
            value[i] = (uint8_t)cr_prng_below(prng, 256);
        const uint64_t dice = cr_prng_below(prng, 8);
        value[0] = key % 2 == 0 ? CR_ROW_PLAIN
                   : dice == 7  ? CR_ROW_FINAL
                   : dice == 6  ? CR_ROW_PLACEHOLDER
                                : CR_ROW_WEAK;
        if (value[0] == CR_ROW_FINAL) memset(value + 1, (int)key, bytes - 1); /* one per key */
        const struct cr_batch_record row = {.kind = CR_BATCH_ROW,
                                            .key = name,
                                            .key_bytes = sizeof name,
                                            .value = value,
                                            .value_bytes = bytes};
        assert_true(cr_rows_put(rows, &row));
        if (model[key].is_there && model[key].value[0] > value[0]) continue;
        model[key].is_there = true;
        model[key].bytes = bytes;
        memcpy(model[key].value, value, bytes);
    }
}

static void compare_all(struct cr_rows *rows)
{
    static uint8_t buffer[CR_RUN_BLOCK_BYTES_MAX];
    for (uint32_t key = 0; key < KEYS; key++) {
        uint8_t name[8];
        struct cr_batch_record row;
        cr_store_le(name, key * UINT64_C(0x9e3779b97f4a7c15), sizeof name);
        const enum cr_err err = cr_rows_find(rows, name, sizeof name, buffer, &row);
        assert_int_equal(err, model[key].is_there ? CR_OK : CR_ERR_NOT_FOUND);
        if (err != CR_OK) continue;
        assert_int_equal(row.value_bytes, model[key].bytes);
        assert_memory_equal(row.value, model[key].value, model[key].bytes);
    }
}

/* A cursor finds the keys of unordered rows, also of those in memory. */
static void seek_some(struct cr_rows *rows)
{
    for (uint32_t key = 0; key < KEYS; key += 97) {
        struct cr_rows_cursor *cursor;
        struct cr_batch_record row;
        uint8_t name[8];
        cr_store_le(name, key * UINT64_C(0x9e3779b97f4a7c15), sizeof name);
        assert_int_equal(cr_rows_cursor_open(rows, &cursor), CR_OK);
        const bool is_found = cr_rows_cursor_seek(cursor, name, 6, &row) == CR_OK &&
                              memcmp(row.key, name, sizeof name) == 0;
        assert_int_equal(is_found, model[key].is_there);
        cr_rows_cursor_close(cursor);
    }
}

/* Everything that was put is found, in memory, in runs, after merges and after a restart. */
static void rows_are_found_again(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(1, 1, 0);
    struct cr_store_failure failure;
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    for (uint32_t turn = 0; turn < 40; turn++) {
        put_some(rows, &prng, 700);
        if (turn % 8 == 0) compare_all(rows);
        seek_some(rows);
        if (turn % 10 != 9) continue;
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
        cr_rows_close(rows);
        rows = open_rows();
        compare_all(rows);
    }
    assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    assert_int_equal(cr_rows_failure(rows, &failure), CR_OK);
    assert_in_range(names_with("rows", ".run").count, 1, 20); /* of more than 60 */
    cr_rows_close(rows);
}

/* Runs of very different sizes are merged, too. Method: seven small ones and a large one in turn,
 * as on a node that restarts often. */
static void files_stay_few(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_prng prng = cr_prng_stream(3, 1, 0);
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    for (uint32_t file = 0; file < 300; file++) {
        put_some(rows, &prng, file % 8 == 7 ? 200 : 1);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    }
    compare_all(rows);
    cr_rows_close(rows);
    assert_in_range(names_with("rows", ".run").count, 1, 150);
}

/* Before the node stops, merges end, so that the last rows become durable quickly. */
static void a_flush_at_the_end_waits_for_no_merge(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_prng prng = cr_prng_stream(5, 1, 0);
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    cr_rows_end_merges(rows);
    for (uint32_t file = 0; file < 20; file++) {
        put_some(rows, &prng, 100);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    }
    assert_int_equal(names_with("rows", ".run").count, 20);
    cr_rows_close(rows);
    compare_all(rows = open_rows());
    cr_rows_close(rows);
}

/* Runs are merged only while that leaves space for the log. */
static void merges_need_room(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    struct cr_prng prng = cr_prng_stream(4, 1, 0);
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    for (uint32_t file = 0; file < 30; file++) {
        fault->bytes_max = cr_memory_disk_bytes(test_disk) + UINT64_C(2) * MEMORY;
        put_some(rows, &prng, 200);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    }
    assert_int_equal(names_with("rows", ".run").count, 30);
    fault->bytes_max = 0;
    put_some(rows, &prng, 200);
    assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    cr_rows_close(rows);
    compare_all(rows = open_rows());
    cr_rows_close(rows);
}

/* A damaged byte is found, wherever it is, and never returned as a row. */
static void damage_is_found(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(2, 1, 0);
    struct cr_store_failure failure;
    static struct test_file file;
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    put_some(rows, &prng, 200);
    assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    cr_rows_close(rows);
    static const char path[] = "rows/00000001-00000001.run";
    file_load(path, &file);
    for (size_t at = 0; at < file.count; at += 97) {
        file.bytes[at] ^= 1;
        file_save(path, &file);
        const struct cr_rows_options options = {
            .io = test_files, .memory_bytes = MEMORY, .weigh = weigh};
        const enum cr_err err = cr_rows_open("rows", &genesis_id, &options, &rows, &failure);
        static uint8_t buffer[CR_RUN_BLOCK_BYTES_MAX];
        for (uint32_t key = 0; err == CR_OK && key < KEYS; key++) {
            uint8_t name[8];
            struct cr_batch_record row;
            cr_store_le(name, key * UINT64_C(0x9e3779b97f4a7c15), sizeof name);
            const enum cr_err found = cr_rows_find(rows, name, sizeof name, buffer, &row);
            if (found == CR_ERR_NOT_FOUND) assert_false(model[key].is_there);
            if (found == CR_OK) assert_memory_equal(row.value, model[key].value, row.value_bytes);
        }
        if (err == CR_OK) cr_rows_close(rows);
        file.bytes[at] ^= 1;
    }
}

/* ---- ordered rows, as the index has them ---- */

enum { RUN_ROWS = 20000 }; /* more than a writer's buffer, and than a window of a merge */

static struct cr_rows *merging; /* NULL: nothing is put during a merge */

static uint64_t never_ends(const struct cr_batch_record *row,
                           const struct cr_batch_record *previous)
{
    (void)row, (void)previous;
    return UINT64_MAX;
}

static void put_number(struct cr_rows *rows, uint32_t number, uint8_t version)
{
    const uint8_t key[] = {2, (uint8_t)(number >> 16), (uint8_t)(number >> 8), (uint8_t)number};
    const uint8_t value[VALUE_MAX] = {version};
    assert_true(cr_rows_put(rows, &(struct cr_batch_record){.kind = CR_BATCH_ROW,
                                                            .key = key,
                                                            .key_bytes = sizeof key,
                                                            .value = value,
                                                            .value_bytes = sizeof value}));
}

static int open_and_put(void *context, int folder, const char *name, int flags)
{
    if (merging != NULL && strcmp(name, "merging") == 0) {
        put_number(merging, 0, 9);
        cr_rows_write_soon(merging);
    }
    return test_files->open(context, folder, name, flags);
}

/* Run r has the numbers from r * RUN_ROWS / 2 on, in ascending stretches of 100. */
static void a_merge_of_large_runs_lets_new_rows_pass(void **state)
{
    (void)state;
    struct cr_files io = *test_files;
    const struct cr_rows_options options = {
        .io = &io, .memory_bytes = 1 << 30, .end = never_ends, .no_thread = true};
    struct cr_store_failure failure;
    struct cr_rows *rows;
    struct cr_rows_cursor *cursor;
    struct cr_batch_record row;
    io.open = open_and_put;
    assert_int_equal(cr_rows_open("rows", &genesis_id, &options, &rows, &failure), CR_OK);
    for (uint32_t run = 0; run < 8; run++) {
        for (uint32_t i = 0; i < RUN_ROWS; i++)
            put_number(rows, run * RUN_ROWS / 2 + (i / 100 * 7700 + i % 100) % RUN_ROWS,
                       (uint8_t)run);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    }
    merging = rows;
    cr_rows_work(rows);
    merging = NULL;
    assert_int_equal(cr_rows_newest_run(rows), 9);
    assert_int_equal(names_with("rows", ".run").count, 2);
    assert_int_equal(cr_rows_cursor_open(rows, &cursor), CR_OK);
    for (uint32_t i = 0; i < 9 * RUN_ROWS / 2; i++) {
        const uint8_t key[] = {2, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i};
        assert_int_equal(cr_rows_cursor_seek(cursor, key, sizeof key, &row), CR_OK);
        assert_memory_equal(row.key, key, sizeof key);
        assert_int_equal(row.value[0], i == 0 ? 9 : cr_min(i / (RUN_ROWS / 2), 7));
    }
    cr_rows_cursor_close(cursor);
    cr_rows_close(rows);
}

/* One large run, then a hundred small ones. After each, searches waste as much as they like. */
static void searches_cannot_wear_out_the_disk(void **state)
{
    (void)state;
    const struct cr_rows_options options = {
        .io = test_files, .memory_bytes = 2 << 20, .end = never_ends, .no_thread = true};
    struct cr_store_failure failure;
    struct cr_rows *rows;
    uint32_t rewrites = 0;
    assert_int_equal(cr_rows_open("rows", &genesis_id, &options, &rows, &failure), CR_OK);
    for (uint32_t i = 0; i < RUN_ROWS + 100; i++) {
        put_number(rows, i, 0);
        if (i + 1 < RUN_ROWS) continue;
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
        cr_rows_note_waste(rows, UINT32_MAX);
        cr_rows_work(rows);
        rewrites += i >= RUN_ROWS && names_with("rows", ".run").count == 1;
    }
    assert_in_range(rewrites, 8, 12);
    cr_rows_close(rows);
}

static void what_is_left_of_a_payment_starts_no_merge(void **state)
{
    (void)state;
    const struct cr_rows_options options = {
        .io = test_files, .memory_bytes = 2 << 20, .end = never_ends, .no_thread = true};
    struct cr_store_failure failure;
    struct cr_rows *rows;
    assert_int_equal(cr_rows_open("rows", &genesis_id, &options, &rows, &failure), CR_OK);
    for (uint32_t i = 0; i < 4; i++) {
        put_number(rows, i, 0);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
        if (i == 1) cr_rows_note_waste(rows, 1000);
        cr_rows_work(rows);
    }
    cr_rows_close(rows);
    assert_int_equal(names_with("rows", ".run").count, 3);
}

/* With the thresholds of a node. Each run needs a buffer of 1 MiB for a moment. This test comes
 * first, because it needs a heap without much free space. */
static void the_heap_does_not_grow_with_each_run(void **state)
{
    const struct cr_rows_options options = {
        .io = test_files, .memory_bytes = 2 << 20, .end = never_ends, .no_thread = true};
    struct cr_store_failure failure;
    struct cr_rows *rows;
    (void)state;
    (void)mallopt(M_MMAP_THRESHOLD, 2 << 20);
    (void)mallopt(M_TRIM_THRESHOLD, 8 << 20);
    assert_int_equal(cr_rows_open("rows", &genesis_id, &options, &rows, &failure), CR_OK);
    const size_t before = mallinfo2().arena;
    for (uint32_t i = 0; i < 100; i++) {
        put_number(rows, i, 0);
        assert_int_equal(cr_rows_flush(rows, &failure), CR_OK);
    }
    assert_in_range(mallinfo2().arena, 0, before + (5 << 20));
    cr_rows_close(rows);
}

static bool is_longer(const struct cr_batch_record *row, uint64_t bytes)
{
    return row->value_bytes > bytes;
}

/* The second deletion leaves an empty run. */
static void deleted_rows_stay_away(void **state)
{
    static const uint32_t limits[] = {20, 0};
    struct cr_prng prng = cr_prng_stream(1, 0, 0);
    struct cr_store_failure failure;
    (void)state;
    memset(model, 0, sizeof model);
    struct cr_rows *rows = open_rows();
    put_some(rows, &prng, 100);
    for (size_t i = 0; i < CR_COUNT_OF(limits); i++) {
        assert_int_equal(cr_rows_delete(rows, is_longer, limits[i], &failure), CR_OK);
        for (uint32_t key = 0; key < KEYS; key++)
            if (model[key].bytes > limits[i]) model[key].is_there = false;
        compare_all(rows);
        cr_rows_close(rows);
        rows = open_rows();
        compare_all(rows);
    }
    cr_rows_close(rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(the_heap_does_not_grow_with_each_run),
        DISK_TEST(rows_are_found_again),
        DISK_TEST(files_stay_few),
        DISK_TEST(a_flush_at_the_end_waits_for_no_merge),
        DISK_TEST(merges_need_room),
        DISK_TEST(damage_is_found),
        DISK_TEST(a_merge_of_large_runs_lets_new_rows_pass),
        DISK_TEST(searches_cannot_wear_out_the_disk),
        DISK_TEST(what_is_left_of_a_payment_starts_no_merge),
        DISK_TEST(deleted_rows_stay_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
