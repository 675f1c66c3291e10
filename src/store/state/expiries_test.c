/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/expiries.h"

#include "store/state/spill.h"
#include "store/testing/disk.h"

void *real_malloc(size_t bytes) __asm__("__real_malloc");
void *wrap_malloc(size_t bytes) __asm__("__wrap_malloc");

static bool no_memory;
static size_t allocated;

void *wrap_malloc(size_t bytes)
{
    allocated += bytes;
    return no_memory ? NULL : real_malloc(bytes);
}

/* Goal: no expired key is skipped when memory runs out: the state of this node would then differ
 * from that of others. */
static void out_of_memory(void **state)
{
    (void)state;
    enum { KEYS = 5 };
    struct cr_hash keys[KEYS];
    uint32_t count;
    struct cr_expiries *expiries = cr_expiries_new(NULL, CR_NO_FOLDER, UINT64_MAX);
    assert_non_null(expiries);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_true(cr_expiries_put(expiries, 7, &(struct cr_hash){{(uint8_t)(KEYS - i)}}));
    cr_expiries_keep(expiries);
    no_memory = true;
    const enum cr_err err = cr_expiries_take(expiries, 7, keys, KEYS, &count);
    no_memory = false;
    assert_true(err == CR_ERR_FULL && count == 0);
    cr_expiries_undo(expiries);
    assert_int_equal(cr_expiries_take(expiries, 7, keys, KEYS, &count), CR_OK);
    assert_int_equal(count, KEYS);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_int_equal(keys[i].bytes[0], i + 1);
    cr_expiries_free(expiries);
}

enum { COMMITS = 6, AT_ONCE = 100 };

static void put_keys(struct cr_expiries *expiries, uint64_t commit, uint64_t first, uint64_t count)
{
    for (uint64_t i = first; i < first + count; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        assert_true(cr_expiries_put(expiries, commit, &key));
    }
}

/* The keys are sorted without a copy, although an undo must find the newer ones among them. */
static void taking_copies_only_new_keys(void **state)
{
    (void)state;
    enum { OLD = 1000 };
    static struct cr_hash expected[2 * OLD], keys[2 * OLD];
    uint32_t count;
    struct cr_expiries *expiries = cr_expiries_new(NULL, CR_NO_FOLDER, UINT64_MAX);
    put_keys(expiries, 6, 0, OLD);
    put_keys(expiries, 7, 0, OLD);
    assert_int_equal(cr_expiries_take(expiries, 6, expected, OLD, &count), CR_OK);
    cr_expiries_keep(expiries);
    put_keys(expiries, 7, OLD - 5, 10);
    allocated = 0;
    assert_int_equal(cr_expiries_take(expiries, 7, keys, 2 * OLD, &count), CR_OK);
    assert_true(count == OLD + 5 && allocated < 20 * sizeof keys[0]);
    for (uint32_t i = 1; i < count; i++)
        assert_true(memcmp(&keys[i - 1], &keys[i], sizeof keys[0]) < 0);
    cr_expiries_undo(expiries);
    assert_int_equal(cr_expiries_take(expiries, 7, keys, 2 * OLD, &count), CR_OK);
    assert_int_equal(count, OLD);
    assert_memory_equal(keys, expected, OLD * sizeof keys[0]);
    cr_expiries_free(expiries);
}

static bool add_up(void *sum, uint64_t commit, const struct cr_hash *key)
{
    *(uint64_t *)sum += cr_load_le(key->bytes, 8) ^ commit;
    return true;
}

/* Returns a sum of all that was taken and saved in random steps. */
static uint64_t play(uint64_t bytes_max)
{
    struct cr_expiries *expiries = cr_expiries_new(test_files, CR_NO_FOLDER, bytes_max);
    struct cr_prng prng = cr_prng_stream(1, 1, 1);
    uint64_t sum = 0;
    for (uint32_t step = 0; step < 4000; step++) {
        const uint64_t commit = cr_prng_below(&prng, COMMITS), dice = cr_prng_below(&prng, 8);
        struct cr_hash keys[AT_ONCE];
        uint32_t count = 0;
        if (step % 50 == 0) {
            cr_expiries_keep(expiries);
            cr_expiries_drop(expiries, commit, commit + 1);
            assert_true(cr_expiries_begin_save(expiries));
        }
        if (dice < 4) put_keys(expiries, commit, cr_prng_below(&prng, 1000), step % 41);
        if (dice == 4)
            assert_int_equal(cr_expiries_take(expiries, commit, keys, AT_ONCE, &count), CR_OK);
        if (dice == 5) cr_expiries_undo(expiries);
        if (dice > 5) cr_expiries_keep(expiries);
        if (step % 50 == 20) {
            assert_true(cr_expiries_save(expiries, add_up, &sum));
            cr_expiries_keep(expiries);
            cr_expiries_end_save(expiries);
        }
        for (uint32_t i = 0; i < count; i++)
            sum = 3 * sum + cr_load_le(keys[i].bytes, 8);
        sum = 3 * sum + cr_expiries_count(expiries);
    }
    cr_expiries_free(expiries);
    return sum;
}

/* The same steps in memory, with the file, and with a disk that is often full. */
static void the_file_changes_no_result(void **state)
{
    (void)state;
    const uint64_t expected = play(UINT64_MAX);
    assert_int_equal(fault->calls, 0);
    assert_int_equal(play(0), expected);
    assert_int_equal(play(8000), expected);
    fault->bytes_max = 4096;
    assert_int_equal(play(0), expected);
}

/* Senders choose the commit. The first turn is undone, and the second is beside a save. */
static void many_keys_of_one_commit_are_not_loaded(void **state)
{
    (void)state;
    enum { KEYS = 2 * CR_EXPIRIES_MANY };
    struct cr_expiries *expiries = cr_expiries_new(test_files, CR_NO_FOLDER, 0);
    uint64_t before = 0, after = 0;
    put_keys(expiries, 7, 0, KEYS);
    put_keys(expiries, 7, 0, KEYS / 2);
    cr_expiries_keep(expiries);
    assert_true(cr_expiries_begin_save(expiries) && cr_expiries_save(expiries, add_up, &before));
    for (uint32_t turn = 0; turn < 2; turn++) {
        struct cr_hash keys[AT_ONCE], last = {{0}};
        uint32_t count = 1, total = 0;
        cr_expiries_undo(expiries);
        put_keys(expiries, 7, KEYS, 1 - turn);
        allocated = 0;
        for (; count > 0; total += count) {
            assert_int_equal(cr_expiries_take(expiries, 7, keys, AT_ONCE, &count), CR_OK);
            for (uint32_t i = 0; i < count; last = keys[i++])
                assert_true(memcmp(&last, &keys[i], sizeof last) < 0);
        }
        assert_int_equal(total, KEYS + 1 - turn);
        assert_in_range(allocated, 1, 2 * KEYS);
    }
    cr_expiries_keep(expiries);
    assert_true(cr_expiries_save(expiries, add_up, &after) && after == before);
    cr_expiries_end_save(expiries);
    assert_true(cr_expiries_begin_save(expiries) && cr_expiries_save(expiries, add_up, &after));
    assert_true(after == before && cr_expiries_count(expiries) == 0);
    cr_expiries_free(expiries);
}

static uint64_t written_end;

static ssize_t note_write(void *context, int file, const void *bytes, size_t count, uint64_t offset)
{
    written_end = cr_max(written_end, offset + count);
    return test_files->write(context, file, bytes, count, offset);
}

/* The keys of 40 commits wait at any time, and those of 10 fit. The file has the others. */
static void keys_beyond_the_limit_leave_the_memory(void **state)
{
    (void)state;
    struct cr_hash keys[4 * CR_SPILL_KEYS];
    struct cr_files io = *test_files;
    const uint32_t names = cr_memory_disk_names(test_disk);
    io.write = note_write;
    struct cr_expiries *expiries = cr_expiries_new(&io, CR_NO_FOLDER, 10 * sizeof keys);
    for (uint64_t commit = 0; commit < 200; commit++) {
        uint32_t count;
        assert_int_equal(cr_expiries_take(expiries, commit, keys, CR_COUNT_OF(keys), &count),
                         CR_OK);
        put_keys(expiries, commit + 40, 0, CR_COUNT_OF(keys));
        cr_expiries_keep(expiries);
    }
    assert_int_equal(written_end, 30 * sizeof keys);
    cr_expiries_free(expiries);
    assert_int_equal(cr_memory_disk_names(test_disk), names);
}

static ssize_t read_wrongly(void *context, int file, void *bytes, size_t count, uint64_t offset)
{
    const ssize_t result = test_files->read(context, file, bytes, count, offset);
    ((uint8_t *)bytes)[count - 1] ^= 1;
    return result;
}

static void a_damaged_file_gives_no_keys(void **state)
{
    (void)state;
    struct cr_hash keys[AT_ONCE];
    struct cr_files io = *test_files;
    uint32_t count;
    io.read = read_wrongly;
    struct cr_expiries *expiries = cr_expiries_new(&io, CR_NO_FOLDER, 0);
    put_keys(expiries, 7, 0, AT_ONCE);
    cr_expiries_keep(expiries);
    assert_true(cr_expiries_begin_save(expiries));
    assert_false(cr_expiries_save(expiries, add_up, &(uint64_t){0}));
    assert_int_equal(cr_expiries_take(expiries, 7, keys, AT_ONCE, &count), CR_ERR_UNAVAILABLE);
    assert_true(errno == EIO && count == 0);
    cr_expiries_free(expiries);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(out_of_memory),         cmocka_unit_test(taking_copies_only_new_keys),
        DISK_TEST(the_file_changes_no_result),   DISK_TEST(keys_beyond_the_limit_leave_the_memory),
        DISK_TEST(a_damaged_file_gives_no_keys), DISK_TEST(many_keys_of_one_commit_are_not_loaded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
