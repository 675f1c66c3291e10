/* SPDX-License-Identifier: Apache-2.0 */
/* Backing up, restoring and destroying keys. The node has the keys a and t; "safe" has b and u. */
#include "repair/testing/sweep.h"

#include "repair/key_copies.h"
#include "repair/old_keys.h"
#include "repair/stopped.h"

static bool replaces, has_secret;
static struct cr_old_keys_order order;
static uint32_t fates[CR_OLD_KEYS_UNUSED + 1];

static void count_fate(void *context, enum cr_old_key_fate fate, const char *path)
{
    (void)context, (void)path;
    fates[fate]++;
}

static int begin(void **state)
{
    (void)begin_with_home(state);
    put("keys/consensus.key", "secret a");
    put("keys/transport.key", "secret t");
    put("safe/consensus.key", "secret b");
    put("safe/transport.key", "secret u");
    replaces = false;
    order = (struct cr_old_keys_order){.applies = true, .found = count_fate};
    return 0;
}

static struct cr_repair_path old(char key, const char *name)
{
    const struct cr_hash account = account_named(key);
    char digits[17];
    cr_hex_encode(account.bytes, 8, digits);
    return cr_repair_path("keys/old/%s/%s", digits, name);
}

static void back_up(void)
{
    has_secret = cr_keys_back_up(&job, "media", false);
}

static void restore(void)
{
    cr_keys_restore(&job, "safe", replaces, (bool[CR_KEY_ROLES]){0});
}

static void restore_next(void)
{
    cr_keys_restore_next(&job, "safe");
}

static void restore_old(void)
{
    has_secret = cr_keys_restore_old(&job, "safe", &(struct cr_repair_path){0});
}

static void destroy(void)
{
    memset(fates, 0, sizeof fates);
    cr_old_keys_destroy(&job, &order);
}

/* ---- backup ---- */

static void check_backup_is_durable(void)
{
    assert_int_equal(run(back_up), CR_OK);
    cut_power(&(struct sweep){0}, 0, 4, check_durable);
}

/* Neither by the reference to a signer, nor by another key. */
static void a_secret_in_a_backup_is_never_replaced(void **state)
{
    (void)state;
    SWEEP(back_up, .check = check_backup_is_durable);
    ASSERT_TEXT("media/consensus.key", "secret a");
    ASSERT_TEXT("media/transport.key", "secret t");
    put_reference("keys/consensus.key", 'a');
    SWEEP(back_up);
    assert_true(has_secret);
    put("keys/consensus.key", "secret c");
    SWEEP(back_up, .result = CR_ERR_EXISTS);
}

static void back_up_reference(void)
{
    back_up();
    assert_true(!cr_repair_ok(&job) || (!has_secret && warnings == 1));
}

static void a_backup_without_the_secret_says_so(void **state)
{
    (void)state;
    put_reference("keys/consensus.key", 'a');
    SWEEP(back_up_reference);
}

/* ---- restore ---- */

/* No guard serves the restored key, and a destruction in between takes no key. */
static void check_replacement(void)
{
    if (strcmp(text_of("keys/consensus.key"), "secret b") == 0)
        assert_false(has("keys/guard") || has("keys/next/guard"));
    assert_int_equal(run(destroy), CR_OK);
    check_nothing_lost(&(struct sweep){.deletes = "@(*guard|keys/old/*)"});
}

/* Key a was an old one before, and was destroyed then. */
static void other_keys_are_replaced_only_on_request_and_are_kept(void **state)
{
    (void)state;
    put_guard("keys/guard", 'a');
    put_guard("keys/next/guard", 'b');
    put(old('a', "consensus.key").text, "");
    SWEEP(restore, .result = CR_ERR_EXISTS);
    replaces = true;
    SWEEP(restore, .deletes = "keys/old/*", .takes_eio_for_damage = true,
          .check = check_replacement);
    ASSERT_TEXT("keys/consensus.key", "secret b");
    ASSERT_TEXT("keys/transport.key", "secret u");
    ASSERT_TEXT(old('a', "consensus.key").text, "secret a");
    ASSERT_TEXT(old('a', "transport.key").text, "secret t");
    assert_false(has("keys/consensus.key.forgotten-1"));
}

static void a_key_whose_old_place_is_taken_is_kept(void **state)
{
    (void)state;
    put_reference(old('a', "consensus.key").text, 'a');
    put(old('a', "transport.key").text, "secret v");
    replaces = true;
    SWEEP(restore);
    ASSERT_TEXT("keys/consensus.key.forgotten-1", "secret a");
    ASSERT_TEXT("keys/transport.key.forgotten-1", "secret t");
}

/* The guard stays, because it may be that of the restored key. */
static void a_damaged_key_and_another_transport_key_are_kept(void **state)
{
    (void)state;
    put("keys/consensus.key", "damaged");
    put_guard("keys/guard", 'b');
    replaces = true;
    SWEEP(restore);
    ASSERT_TEXT("keys/consensus.key", "secret b");
    assert_true(has("keys/guard"));
}

static void a_key_stays_at_its_signer(void **state)
{
    (void)state;
    put_reference("keys/consensus.key", 'b');
    drop("keys/transport.key");
    SWEEP(restore);
    assert_int_equal(text_of("keys/consensus.key")[0], '{');
    replaces = true;
    SWEEP(restore, .deletes = "keys/consensus.key");
    ASSERT_TEXT("keys/consensus.key", "secret b");
}

static void next_keys_replace_only_damaged_ones(void **state)
{
    (void)state;
    put("keys/next/consensus.key", "secret c");
    SWEEP(restore_next, .result = CR_ERR_EXISTS);
    put("keys/next/consensus.key", "damaged");
    SWEEP(restore_next);
    ASSERT_TEXT("keys/next/consensus.key", "secret b");
}

static void an_old_key_gets_its_secret_back(void **state)
{
    (void)state;
    SWEEP(restore_old, .result = CR_ERR_NOT_FOUND);
    put_reference(old('b', "consensus.key").text, 'b');
    SWEEP(restore_old, .deletes = "keys/old/*");
    assert_true(has_secret);
    ASSERT_TEXT(old('b', "consensus.key").text, "secret b");
}

static void forget_guard(void)
{
    cr_stopped_forget_guard(&job, "guard", NULL);
}

/* It still shows what the key has signed. Only a bad sector may cost its contents. */
static void a_forgotten_guard_is_a_copy(void **state)
{
    (void)state;
    struct cr_guard_record record;
    put_guard("keys/guard", 'a');
    SWEEP(forget_guard, .deletes = "keys/guard", .takes_eio_for_damage = true);
    cr_guard_close(open_guard("keys/guard.forgotten-1", 'a', &record));
    assert_true(record.round == 7 && record.lost && !has("keys/guard"));
}

/* ---- destroy ---- */

/* Not the key in use under a second name; the other kinds only on request. */
static void only_replaced_keys_are_destroyed(void **state)
{
    (void)state;
    put_link("keys/old/0a/consensus.key", "keys/consensus.key");
    put("keys/old/0c/consensus.key", "secret c");
    put("keys/old/0d/consensus.key", "secret d");
    put("keys/old/0d/displaced", "");
    put_reference("keys/old/0e/consensus.key", 'e');
    put("keys/next.unused-1/transport.key", "secret f");
    order.applies = false;
    SWEEP(destroy);
    assert_memory_equal(fates, ((uint32_t[]){1, 1, 1}), sizeof fates);
    order.applies = true;
    SWEEP(destroy, .deletes = "keys/old/0c/*");
    assert_int_equal(file_bytes("keys/old/0c/consensus.key"), 0);
    order.takes_displaced = order.is_signer_lost = true;
    SWEEP(destroy, .deletes = "@(keys/old/0[de]/*|*unused*)");
    assert_memory_equal(fates, ((uint32_t[]){3, 0, 0}), sizeof fates);
}

/* A second name and a copy go. Those of a missing and of a damaged key stay. */
static void a_leftover_that_may_be_the_last_copy_stays(void **state)
{
    (void)state;
    put_link("keys/consensus.key.creto-1", "keys/consensus.key");
    put("keys/transport.key.creto-2", "secret t");
    put("keys/next/consensus.key.creto-3", "secret c");
    put("keys/next/transport.key", "damaged");
    put("keys/next/transport.key.creto-4", "secret v");
    SWEEP(destroy);
    assert_false(has("keys/consensus.key.creto-1") || has("keys/transport.key.creto-2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REPAIR_TEST(a_secret_in_a_backup_is_never_replaced),
        REPAIR_TEST(a_backup_without_the_secret_says_so),
        REPAIR_TEST(other_keys_are_replaced_only_on_request_and_are_kept),
        REPAIR_TEST(a_key_whose_old_place_is_taken_is_kept),
        REPAIR_TEST(a_damaged_key_and_another_transport_key_are_kept),
        REPAIR_TEST(a_key_stays_at_its_signer),
        REPAIR_TEST(next_keys_replace_only_damaged_ones),
        REPAIR_TEST(an_old_key_gets_its_secret_back),
        REPAIR_TEST(a_forgotten_guard_is_a_copy),
        REPAIR_TEST(only_replaced_keys_are_destroyed),
        REPAIR_TEST(a_leftover_that_may_be_the_last_copy_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
