/* SPDX-License-Identifier: Apache-2.0 */
/* A rotation of keys on a disk in memory. The key files hold one letter each. */
#include "store/keys/key_folder.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "store/keys/guard_internal.h"
#include "store/testing/memory_disk.h"

enum { CRASHES = 40 }; /* at each disk operation; they differ in what survives */

static const struct cr_hash old_account = {{0xaa}}, new_account = {{0xbb}};
static struct cr_store_failure failure;

static struct cr_key_folder folder_of(struct cr_memory_disk *disk)
{
    return (struct cr_key_folder){cr_memory_disk_files(disk), "keys"};
}

static void put(const struct cr_files *io, const char *path, char letter)
{
    const int file = cr_files_open(io, CR_NO_FOLDER, path, O_RDWR | O_CREAT);
    assert_true(cr_files_write(io, file, &letter, 1, 0) && cr_files_sync(io, file));
    assert_true(cr_files_sync_parent(io, path));
    cr_files_close(io, file);
}

/* 0: there is no such file. */
static char get(const struct cr_files *io, const char *path)
{
    char letter = 0;
    const int file = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY);
    if (file < 0) return 0;
    assert_int_equal(cr_files_read(io, file, &letter, 1, 0), 1);
    cr_files_close(io, file);
    return letter;
}

static struct cr_memory_disk *prepare(void)
{
    struct cr_memory_disk *disk = cr_memory_disk_new();
    const struct cr_files *io = cr_memory_disk_files(disk);
    assert_true(io->make_folder(io->context, "keys") == 0 && cr_files_sync_parent(io, "keys"));
    assert_int_equal(io->make_folder(io->context, "keys/next"), 0);
    put(io, "keys/consensus.key", 'c');
    put(io, "keys/transport.key", 't');
    put(io, "keys/next/consensus.key", 'C');
    put(io, "keys/next/transport.key", 'T');
    assert_int_equal(cr_guard_make_with("keys/guard", &old_account, io, &failure), CR_OK);
    assert_int_equal(cr_guard_make_with("keys/next/guard", &new_account, io, &failure), CR_OK);
    return disk;
}

static void expect_guard(const struct cr_files *io, const char *path, const struct cr_hash *owner)
{
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    assert_int_equal(cr_guard_open_with(path, owner, io, &guard, &record, &found, &failure), CR_OK);
    assert_true(found && !record.lost);
    cr_guard_close(guard);
}

static void expect_rotated(const struct cr_key_folder *keys)
{
    char path[CR_KEY_PATH_BYTES];
    assert_int_equal(get(keys->io, "keys/consensus.key"), 'C');
    assert_int_equal(get(keys->io, "keys/transport.key"), 'T');
    expect_guard(keys->io, "keys/guard", &new_account);
    assert_true(cr_key_folder_find_old(keys, &old_account, path));
    assert_int_equal(get(keys->io, path), 'c');
    assert_int_equal(get(keys->io, "keys/old/aa00000000000000/transport.key"), 't');
    assert_false(cr_key_folder_find_old(keys, &new_account, path));
    assert_int_equal(get(keys->io, "keys/next/consensus.key"), 0);
    assert_int_equal(get(keys->io, "keys/next/transport.key"), 0);
    assert_int_equal(get(keys->io, "keys/next/guard"), 0);
}

/* What a node does when it starts in the epoch of the new keys. True: they were in use. */
static bool start(const struct cr_key_folder *keys)
{
    const bool is_new = get(keys->io, "keys/consensus.key") == 'C';
    const struct cr_hash *account = is_new ? &new_account : &old_account;
    assert_int_equal(cr_key_folder_recover(keys, account, &failure), CR_OK);
    if (is_new) return true;
    assert_int_equal(get(keys->io, "keys/transport.key"), 't');
    expect_guard(keys->io, "keys/guard", &old_account);
    expect_guard(keys->io, "keys/next/guard", &new_account);
    assert_int_equal(cr_key_folder_rotate(keys, account, &failure), CR_OK);
    return false;
}

/* Each disk operation fails in turn, and then the power. The next start must find one matching set
 * of keys and guard, old or new, and lose no key. */
static void a_crash_at_any_operation_leaves_matching_keys(void **state)
{
    (void)state;
    uint32_t starts[2] = {0};
    bool hit = true;
    for (uint64_t call = 1; hit; call++) {
        for (uint64_t seed = 0; seed < CRASHES; seed++) {
            struct cr_memory_disk *disk = prepare();
            const struct cr_key_folder keys = folder_of(disk);
            struct cr_disk_faults *faults = cr_memory_disk_faults(disk);
            struct cr_prng prng = cr_prng_stream(seed, 1, call);
            faults->fail_at = faults->calls + call;
            faults->error = EIO;
            const enum cr_err err = cr_key_folder_rotate(&keys, &old_account, &failure);
            hit = faults->hit;
            assert_int_equal(err != CR_OK, hit);
            faults->fail_at = 0;
            cr_memory_disk_crash(disk, &prng);
            if (!hit) expect_rotated(&keys);
            starts[start(&keys)]++;
            cr_memory_disk_crash(disk, &prng);
            expect_rotated(&keys);
            cr_memory_disk_free(disk);
        }
    }
    assert_true(starts[0] > 8 * CRASHES && starts[1] > 8 * CRASHES);
}

/* An operator has deleted only next/consensus.key. The other files must stay there. */
static void leftovers_of_unused_keys_are_no_rotation(void **state)
{
    (void)state;
    struct cr_memory_disk *disk = prepare();
    const struct cr_key_folder keys = folder_of(disk);
    assert_true(cr_files_remove(keys.io, CR_NO_FOLDER, "keys/next/consensus.key"));
    assert_int_equal(cr_key_folder_recover(&keys, &old_account, &failure), CR_OK);
    assert_int_equal(get(keys.io, "keys/transport.key"), 't');
    expect_guard(keys.io, "keys/guard", &old_account);
    cr_memory_disk_free(disk);
}

static struct cr_memory_disk *prepare_half_moved(void)
{
    struct cr_memory_disk *disk = prepare();
    const struct cr_files *io = folder_of(disk).io;
    assert_int_equal(
        io->rename(io->context, CR_NO_FOLDER, "keys/next/consensus.key", "keys/consensus.key"), 0);
    return disk;
}

/* Each disk operation fails in turn. Success must mean that the rotation is complete. */
static void an_unreadable_next_guard_is_reported(void **state)
{
    (void)state;
    bool hit = true;
    for (uint64_t call = 1; hit; call++) {
        struct cr_memory_disk *disk = prepare_half_moved();
        const struct cr_key_folder keys = folder_of(disk);
        struct cr_disk_faults *faults = cr_memory_disk_faults(disk);
        faults->fail_at = faults->calls + call;
        faults->error = EIO;
        const enum cr_err err = cr_key_folder_recover(&keys, &new_account, &failure);
        hit = faults->hit;
        faults->fail_at = 0;
        if (err == CR_OK) expect_guard(keys.io, "keys/guard", &new_account);
        cr_memory_disk_free(disk);
    }
}

/* The transport key must match the consensus key, whether the rotation had begun or not. */
static void a_damaged_next_guard_leaves_matching_keys(void **state)
{
    (void)state;
    for (int has_begun = 0; has_begun < 2; has_begun++) {
        struct cr_memory_disk *disk = has_begun ? prepare_half_moved() : prepare();
        const struct cr_key_folder keys = folder_of(disk);
        put(keys.io, "keys/next/guard", '?');
        assert_int_equal(
            cr_key_folder_recover(&keys, has_begun ? &new_account : &old_account, &failure), CR_OK);
        assert_int_equal(get(keys.io, "keys/transport.key"), has_begun ? 'T' : 't');
        cr_memory_disk_free(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_at_any_operation_leaves_matching_keys),
        cmocka_unit_test(an_unreadable_next_guard_is_reported),
        cmocka_unit_test(a_damaged_next_guard_leaves_matching_keys),
        cmocka_unit_test(leftovers_of_unused_keys_are_no_rotation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
