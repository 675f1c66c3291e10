/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include "store/keys/guard_internal.h"

static const struct cr_hash owner = {{1, 2, 3}};
static const struct cr_hash other_owner = {{4, 5, 6}};
static struct cr_store_failure failure;

static struct cr_guard_record record_of(uint32_t round)
{
    return (struct cr_guard_record){.epoch = 1 + round / 50,
                                    .round = round,
                                    .digest = cr_hash_of(&round, sizeof round),
                                    .log_sequence = (uint64_t)round * 10};
}

static void expect_record(const struct cr_guard_record *record, uint32_t round)
{
    static const struct cr_hash none;
    const struct cr_guard_record expected = record_of(round);
    assert_true(record->round == round);
    assert_true(record->epoch == (round == 0 ? 0 : expected.epoch));
    assert_true(record->log_sequence == expected.log_sequence);
    assert_true(cr_hash_equal(&record->digest, round == 0 ? &none : &expected.digest));
}

static enum cr_err open_guard(const char *path, struct cr_guard **guard,
                              struct cr_guard_record *record, bool *found)
{
    memset(&failure, 0, sizeof failure);
    const enum cr_err err =
        cr_guard_open_with(path, &owner, test_files, guard, record, found, &failure);
    assert_int_equal(failure.err, err);
    return err;
}

/* Expects the guard to open and hold this round. */
static void expect_round(const char *path, uint32_t round)
{
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    assert_true(found);
    expect_record(&record, round);
    cr_guard_close(guard);
}

static void write_rounds(const char *path, uint32_t from, uint32_t to)
{
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    for (uint32_t round = from; round <= to; round++) {
        const struct cr_guard_record next = record_of(round);
        assert_int_equal(cr_guard_write(guard, &next, &failure), CR_OK);
    }
    cr_guard_close(guard);
}

/* Goal: the last record comes back, over many openings; the file keeps its size and mode. */
static void round_trip(void **state)
{
    (void)state;
    static const char path[] = "guard";
    static const char unnamed[] = "guard.new";
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found = true;
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    assert_false(found);
    expect_record(&record, 0);
    cr_guard_close(guard);
    expect_round(path, 0);
    for (uint32_t round = 1; round < 120; round += 3) {
        write_rounds(path, round, round + 2);
        expect_round(path, round + 2);
    }
    write_rounds(path, 120, 120); /* again: the same round and digest */
    write_rounds(path, 120, 120);
    expect_round(path, 120);
    assert_int_equal(file_bytes(path), 8192);
    assert_int_equal(file_bytes(unnamed), -1);
}

/* Goal: a lower round, or another digest for the same round, is our bug and stops us. */
static void regress_is_a_bug(void **state)
{
    (void)state;
    static const char path[] = "guard";
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    write_rounds(path, 60, 60);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    struct cr_guard_record next = record_of(60);
    next.digest.bytes[0] ^= 1;
    expect_assert_failure((void)!cr_guard_write(guard, &next, &failure));
    next = record_of(59);
    expect_assert_failure((void)!cr_guard_write(guard, &next, &failure));
    next = record_of(61);
    next.epoch--;
    expect_assert_failure((void)!cr_guard_write(guard, &next, &failure));
    next = record_of(61);
    next.round = 0;
    expect_assert_failure((void)!cr_guard_write(guard, &next, &failure));
    next = (struct cr_guard_record){.epoch = record.epoch + 1, .round = 1};
    assert_int_equal(cr_guard_write(guard, &next, &failure), CR_OK); /* a new epoch begins low */
    cr_guard_close(guard);
}

/* Goal: no torn or flipped byte makes a wrong record. Method: after every number of writes, each
 * slot damaged at every byte, then both. */
static void damaged_slots(void **state)
{
    (void)state;
    static struct test_file file;
    static struct test_file damaged;
    static const char path[] = "guard";
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    for (uint32_t writes = 1; writes <= 4; writes++) {
        write_rounds(path, writes, writes);
        file_load(path, &file);
        const uint32_t newest = writes % 2; /* the first record lies in slot 0 */
        for (uint32_t at = 0; at < CR_GUARD_RECORD_BYTES; at++) {
            for (uint32_t slot = 0; slot < 2; slot++) {
                damaged = file;
                damaged.bytes[slot * CR_GUARD_SLOT_BYTES + at] ^= 0x80;
                file_save(path, &damaged);
                expect_round(path, slot == newest ? writes - 1 : writes);
            }
            damaged.bytes[at] ^= 1;
            damaged.bytes[CR_GUARD_SLOT_BYTES + at] ^= 1;
            file_save(path, &damaged);
            assert_int_equal(open_guard(path, &guard, &record, &found), CR_ERR_CORRUPT);
        }
        file_save(path, &file);
    }
    /* A write that replaces a torn slot leaves the good one alone. */
    file.bytes[0] ^= 1; /* the newest after four writes */
    file_save(path, &file);
    expect_round(path, 3);
    write_rounds(path, 5, 5);
    file_load(path, &damaged);
    assert_memory_equal(damaged.bytes + CR_GUARD_SLOT_BYTES, file.bytes + CR_GUARD_SLOT_BYTES,
                        CR_GUARD_SLOT_BYTES);
    expect_round(path, 5);
}

/* Goal: every refusal has its own error, and changes nothing. */
static void refusals(void **state)
{
    (void)state;
    static struct test_file file;
    static struct test_file after;
    static const char path[] = "guard";
    struct cr_guard *guard;
    struct cr_guard *second;
    struct cr_guard_record record;
    bool found;
    write_rounds(path, 1, 5);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    assert_int_equal(open_guard(path, &second, &record, &found), CR_ERR_BUSY);
    cr_guard_close(guard);

    file_load(path, &file);
    assert_int_equal(
        cr_guard_open_with(path, &other_owner, test_files, &guard, &record, &found, &failure),
        CR_ERR_MISMATCH);
    assert_non_null(strstr(failure.text, "0102030000000000"));
    after = file;
    after.bytes[8] = CR_GUARD_VERSION + 1;
    const struct cr_hash checksum = cr_hash_of(after.bytes, CR_GUARD_CHECKSUM_AT);
    memcpy(after.bytes + CR_GUARD_CHECKSUM_AT, &checksum, sizeof checksum);
    file_save(path, &after);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_ERR_VERSION);
    after = file;
    after.count = CR_GUARD_CHECKSUM_AT;
    file_save(path, &after);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_ERR_CORRUPT);
    after.count = 0;
    file_save(path, &after);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_ERR_CORRUPT);
    file_load(path, &after);
    assert_true(after.count == 0);
    file_save(path, &file);
    expect_round(path, 5);
    static const char nowhere[] = "no/guard";
    assert_int_equal(open_guard(nowhere, &guard, &record, &found), CR_ERR_IO);
}

/* Goal: whatever call fails, the error stays, and the file holds the last acknowledged record or
 * the one after it. Method: fail the n-th call for every n, creation included. */
static void every_failing_call(void **state)
{
    (void)state;
    static const char path[] = "guard";
    bool was_hit = true;
    uint32_t unnoticed = 0;
    for (uint64_t n = 1; was_hit; n++) {
        struct cr_guard *guard;
        struct cr_guard_record record;
        bool found;
        use_new_disk();
        fault->fail_at = n;
        fault->error = n % 2 == 0 ? EIO : ENOSPC;
        uint32_t acknowledged = 0;
        enum cr_err err = open_guard(path, &guard, &record, &found);
        if (err == CR_OK) {
            while (err == CR_OK && acknowledged < 5) {
                const struct cr_guard_record next = record_of(acknowledged + 1);
                err = cr_guard_write(guard, &next, &failure);
                if (err == CR_OK) acknowledged++;
            }
            if (err != CR_OK) {
                const struct cr_guard_record next = record_of(acknowledged + 2);
                const uint64_t calls = fault->calls;
                assert_int_equal(cr_guard_write(guard, &next, &failure), err);
                assert_true(fault->calls == calls);
            }
            cr_guard_close(guard);
        }
        was_hit = fault->hit;
        unnoticed += was_hit && err == CR_OK;
        if (err != CR_OK) assert_int_equal(err, n % 2 == 0 ? CR_ERR_IO : CR_ERR_NO_SPACE);
        fault_reset();
        assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
        assert_true(record.round == acknowledged || record.round == acknowledged + 1);
        assert_true(CR_IMPLIES(acknowledged > 0, found));
        cr_guard_close(guard);
    }
    assert_int_equal(unnoticed, 1); /* only removing the temporary name may fail */
}

/* Goal: a record is on the disk once its write is acknowledged. Method: the power fails after each
 * call. */
static void durable_when_told(void **state)
{
    (void)state;
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    assert_int_equal(open_guard("guard", &guard, &record, &found), CR_OK);
    for (uint32_t round = 1; round <= 20; round++) {
        struct cr_prng prng = cr_prng_stream(1, 1, round);
        const struct cr_guard_record next = record_of(round);
        assert_int_equal(cr_guard_write(guard, &next, &failure), CR_OK);
        struct cr_memory_disk *original = begin_copy();
        cr_memory_disk_crash(test_disk, &prng);
        expect_round("guard", round);
        end_copy(original);
    }
    cr_guard_close(guard);
}

/* Goal: EINTR and short counts change nothing. */
static void choppy_calls(void **state)
{
    (void)state;
    static const char path[] = "guard";
    fault->is_choppy = true;
    write_rounds(path, 1, 5);
    expect_round(path, 5);
}

/* Goal: a guard recognizes its own file. A copy, or a replacement for a missing file, counts as
 * lost until the next record. Method: rename, copy, put back, delete and adopt it. */
static void copies_are_recognised(void **state)
{
    (void)state;
    static struct test_file file;
    static const char path[] = "guard";
    static const char moved[] = "moved";
    static const char copy[] = "copy";
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    assert_int_equal(cr_guard_make_with(path, &owner, test_files, &failure), CR_OK);
    assert_int_equal(cr_guard_make_with(path, &owner, test_files, &failure), CR_ERR_EXISTS);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    assert_true(found && !record.lost && record.round == 0);
    cr_guard_close(guard);
    write_rounds(path, 1, 5);
    assert_int_equal(test_files->rename(test_files->context, CR_NO_FOLDER, path, moved), 0);
    assert_int_equal(open_guard(moved, &guard, &record, &found), CR_OK);
    assert_true(found && !record.lost && record.round == 5);
    cr_guard_close(guard);

    file_load(moved, &file);
    file_save(copy, &file);
    for (uint32_t time = 0; time < 2; time++) { /* opening changes nothing */
        assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
        assert_true(found && record.lost && record.round == 5);
        cr_guard_close(guard);
    }
    write_rounds(copy, 6, 6); /* a write clears the lost mark */
    assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
    assert_true(!record.lost && record.round == 6);
    cr_guard_close(guard);

    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, copy));
    file_save(copy, &file);
    assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
    assert_true(record.lost);
    assert_int_equal(cr_guard_adopt(guard, &failure), CR_OK);
    cr_guard_close(guard);
    assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
    assert_true(!record.lost && record.round == 5);
    cr_guard_close(guard);

    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, copy));
    for (uint32_t time = 0; time < 2; time++) { /* and it stays lost until something is signed */
        assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
        assert_true(found == (time > 0) && record.lost && record.round == 0);
        assert_int_equal(cr_guard_adopt(guard, &failure), CR_ERR_NOT_FOUND);
        cr_guard_close(guard);
    }
    write_rounds(copy, 9, 9);
    for (uint32_t time = 0; time < 2; time++) { /* the mark is written once and persists */
        assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
        assert_true(record.round == 9 && record.lost == (time > 0));
        assert_int_equal(cr_guard_mark_lost(guard, &failure), CR_OK);
        cr_guard_close(guard);
    }
    write_rounds(copy, 9, 9);
    assert_int_equal(open_guard(copy, &guard, &record, &found), CR_OK);
    assert_true(!record.lost && record.round == 9);
    cr_guard_close(guard);
}

/* Goal: a new log need not be as long as the old one; what was signed stays known. */
static void a_new_log_has_no_floor(void **state)
{
    (void)state;
    static const char path[] = "guard";
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    write_rounds(path, 60, 60);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    assert_int_equal(cr_guard_forget_log(guard, &failure), CR_OK);
    cr_guard_close(guard);
    assert_int_equal(open_guard(path, &guard, &record, &found), CR_OK);
    cr_guard_close(guard);
    assert_true(record.log_sequence == 0);
    assert_true(record.round == 60 && record.epoch == record_of(60).epoch && !record.lost);
    assert_true(cr_guard_names_vertex(&record));
}

/* Set up: the newest slot is cut off. Must hold: the other slot counts beside the log, but not
 * without it, and the next write makes the file whole. */
static void one_slot_is_not_enough_without_the_log(void **state)
{
    (void)state;
    static struct test_file file;
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    write_rounds("guard", 1, 5);
    file_load("guard", &file);
    file.count = 1000;
    file_save("guard", &file);
    assert_int_equal(open_guard("guard", &guard, &record, &found), CR_OK);
    assert_true(record.round == 4 && !record.lost);
    assert_int_equal(cr_guard_forget_log(guard, &failure), CR_OK);
    assert_true(cr_guard_last(guard).lost);
    cr_guard_close(guard);
    assert_int_equal(file_bytes("guard"), 8192);
}

static uint64_t generation;

static uint64_t give_generation(void *context, int file)
{
    (void)context, (void)file;
    return generation;
}

/* Set up: a guard of a released program, which knows no generations. It is written, and then its
 * inode is used again, as by tar without birth times. Must hold: only that makes it a copy. */
static void a_copy_in_the_same_inode_is_noticed(void **state)
{
    static const uint64_t generations[] = {5, 5, 6};
    struct cr_files files = *test_files;
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    (void)state;
    write_rounds("guard", 1, 2);
    files.generation = give_generation;
    for (uint32_t i = 0; i < CR_COUNT_OF(generations); i++) {
        generation = generations[i];
        assert_int_equal(
            cr_guard_open_with("guard", &owner, &files, &guard, &record, &found, &failure), CR_OK);
        assert_int_equal(record.lost, i == 2);
        record = record_of(3 + i);
        assert_int_equal(cr_guard_write(guard, &record, &failure), CR_OK);
        cr_guard_close(guard);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(a_copy_in_the_same_inode_is_noticed),
        DISK_TEST(one_slot_is_not_enough_without_the_log),
        DISK_TEST(round_trip),
        DISK_TEST(regress_is_a_bug),
        DISK_TEST(damaged_slots),
        DISK_TEST(refusals),
        DISK_TEST(every_failing_call),
        DISK_TEST(choppy_calls),
        DISK_TEST(durable_when_told),
        DISK_TEST(copies_are_recognised),
        DISK_TEST(a_new_log_has_no_floor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
