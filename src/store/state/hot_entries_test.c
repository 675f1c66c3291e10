/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include "base/prng.h"
#include "store/state/state_internal.h"

enum { KEYS = 300, BYTES_MAX = 64 * 1024 };

static struct cr_hash key_of(uint64_t number, bool collides)
{
    struct cr_hash key = cr_hash_of(&number, sizeof number);
    if (collides) memset(key.bytes + 8, 0, 7); /* one set, and few tags */
    return key;
}

/* Each place has other bytes. Returns how many of the newest versions were found. */
static uint32_t churn(uint32_t keys, bool collide)
{
    static uint8_t bytes[5000];
    struct cr_hot_entries hot = {.bytes_max = BYTES_MAX};
    struct cr_prng prng = cr_prng_stream(keys, 0, 0);
    uint64_t places[KEYS] = {0};
    uint32_t counts[KEYS] = {0}, hits = 0;
    for (uint64_t place = 1; place <= 10000; place++) {
        const uint64_t number = cr_prng_below(&prng, keys);
        const struct cr_hash key = key_of(number, collide);
        struct cr_state_value found;
        if (cr_hot_entries_find(&hot, &key, places[number], &found)) {
            memset(bytes, (uint8_t)places[number], counts[number]);
            assert_int_equal(found.count, counts[number]);
            assert_memory_equal(found.bytes, bytes, found.count);
            hits++;
        }
        places[number] = place;
        counts[number] = place % 50 == 0 ? (uint32_t)cr_prng_below(&prng, sizeof bytes) : 1400;
        memset(bytes, (uint8_t)place, counts[number]);
        cr_hot_entries_keep(&hot, &key, place, (struct cr_state_value){bytes, counts[number]});
    }
    assert_true(hot.ring_bytes < BYTES_MAX);
    cr_hot_entries_free(&hot);
    return hits;
}

static void a_copy_is_the_entry_of_its_place(void **state)
{
    (void)state;
    assert_in_range(churn(20, false), 9000, 10000);
    assert_in_range(churn(KEYS, false), 500, 3000);
    assert_in_range(churn(KEYS, true), 1, 500);
}

static struct cr_store_failure failure;
static struct cr_state_db *db;
static const struct cr_hash key = {{7}};

static uint8_t read_byte(void)
{
    struct cr_state_value value;
    assert_true(db->keeper.get(db, &key, &value));
    return value.bytes[0];
}

static void begin_and_write(uint8_t byte, bool reads_first)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    if (reads_first) (void)read_byte();
    db->keeper.put(db, &key, &byte, 1);
    (void)db->keeper.top(db); /* which gives it a place */
}

static void end(uint64_t index)
{
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = index}, &failure),
                     CR_OK);
}

static void a_cancelled_execution_leaves_no_copy(void **state)
{
    (void)state;
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 5 << 20,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .no_threads = true};
    struct cr_ledger_head head;
    bool rebuilt;
    assert_int_equal(cr_state_db_open_with("state", &key, &options, &db, &head, &rebuilt, &failure),
                     CR_OK);
    begin_and_write(1, false);
    end(0);
    begin_and_write(2, true);
    assert_non_null(db->hot.ring);
    cr_state_db_cancel(db);
    begin_and_write(3, false);
    end(1);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    assert_int_equal(read_byte(), 3);
    cr_state_db_cancel(db);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_copy_is_the_entry_of_its_place),
                                       DISK_TEST(a_cancelled_execution_leaves_no_copy)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
