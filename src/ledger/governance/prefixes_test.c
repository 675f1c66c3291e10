/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/prefixes.h"

#include "ledger/governance/rule_cache.h"
#include "ledger/testing/accounts.h"

enum { BANK = 1, DESK = 2, STRANGER = 3, CLERK = 100, NOBODY = 101 };

static struct cr_op op_on(enum cr_op_type type, const char *key, struct cr_hash account)
{
    return (struct cr_op){.type = type,
                          .key = (const uint8_t *)key,
                          .key_bytes = (uint32_t)strlen(key),
                          .to = account};
}

static enum cr_result reserve(struct world *world, uint32_t sender, const char *prefix, uint32_t to)
{
    return send_op(world, sender, op_on(CR_OP_PREFIX, prefix, test_account(to)));
}

static enum cr_result give(struct world *world, uint32_t sender, const char *key, uint32_t to)
{
    return send_op(world, sender, op_on(CR_OP_GIVE, key, test_account(to)));
}

/* A put as the second transaction of a commit: the cache lasts no longer. */
static void expect_reserved_after(struct world *world, enum cr_result first, uint32_t sender)
{
    tx_begin(world, sender, 0);
    tx_put(world, "bank/2", "v");
    tx_end(world);
    world_commit(world);
    assert_int_equal(world->results[0].result, first);
    EXPECT(world->results[1].result, RESERVED);
}

static enum cr_result put(struct world *world, uint32_t sender, const char *key)
{
    tx_begin(world, sender, 0);
    tx_put(world, key, "v");
    return tx_run(world);
}

/* The genesis reserves "bank/" for BANK. */
static struct world *open_reserved(void)
{
    struct world *world = accounts_world_new();
    world->genesis.prefixes_count = 1;
    world->genesis.prefixes[0] = (struct cr_genesis_prefix){"bank/", test_account(BANK)};
    cr_ledger_start_genesis(world->ledger);
    return world;
}

static void the_longest_prefix_decides(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    EXPECT(reserve(world, BANK, "bank/a/b/c/", DESK), OK);
    const struct {
        const char *key;
        uint32_t owner;
    } cases[] = {{"bank/", BANK},       {"bank/a/b/c", BANK},       {"bank//", BANK},
                 {"bank/a/b/c/", DESK}, {"bank/a/b/c/d/e/f", DESK}, {"bank/a/b/cc/d", BANK},
                 {"bank", STRANGER},    {"banks/a", STRANGER},      {"/bank/a", STRANGER}};
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        for (uint32_t other = 0; other <= STRANGER && cases[i].owner != STRANGER; other++)
            if (other != cases[i].owner) EXPECT(put(world, other, cases[i].key), RESERVED);
        EXPECT(put(world, cases[i].owner, cases[i].key), OK);
    }
    world_close(world);
}

static void prefixes_come_from_above_or_from_their_owner(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    EXPECT(reserve(world, BANK, "other/", BANK), NOT_OWNER);
    EXPECT(reserve(world, 0, "other/a/", BANK), NOT_OWNER);
    EXPECT(reserve(world, 0, "bank/a/", STRANGER), NOT_OWNER);
    EXPECT(reserve(world, 0, "other/", NOBODY), UNKNOWN_RECEIVER);
    EXPECT(reserve(world, BANK, "bank/a", DESK), BAD_PREFIX);
    EXPECT(reserve(world, BANK, "bank/a/b/c/d/", DESK), BAD_PREFIX);
    EXPECT(reserve(world, BANK, "bank/a/", DESK), OK);
    EXPECT(reserve(world, BANK, "bank/a/b/", BANK), NOT_OWNER);
    EXPECT(reserve(world, DESK, "bank/", DESK), NOT_OWNER);
    EXPECT(reserve(world, DESK, "bank/a/", STRANGER), OK);
    EXPECT(reserve(world, BANK, "bank/a/", DESK), OK); /* taken back */
    EXPECT(reserve(world, BANK, "bank/", STRANGER), OK);
    EXPECT(put(world, STRANGER, "bank/a/1"), RESERVED); /* the longer one stays */
    EXPECT(put(world, BANK, "bank/1"), RESERVED);
    EXPECT(reserve(world, 0, "bank/", BANK), OK);
    EXPECT(put(world, BANK, "bank/1"), OK);
    world_close(world);
}

/* The long one does not fit into the cache. */
static void prefixes_of_one_byte_and_of_the_most_bytes_work(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    char longest[CR_STATE_KEY_BYTES_MAX + 1] = {0};
    memset(longest, 'k', CR_STATE_KEY_BYTES_MAX - 1);
    longest[CR_STATE_KEY_BYTES_MAX - 1] = '/';
    EXPECT(reserve(world, 0, "/", BANK), OK);
    EXPECT(reserve(world, 0, longest, BANK), OK);
    EXPECT(put(world, STRANGER, "/"), RESERVED);
    EXPECT(put(world, STRANGER, longest), RESERVED);
    EXPECT(put(world, BANK, longest), OK);
    world_close(world);
}

static void existing_records_keep_their_owners(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    EXPECT(put(world, STRANGER, "bank/old"), OK);
    EXPECT(reserve(world, 0, "bank/", BANK), OK);
    EXPECT(put(world, BANK, "bank/old"), NOT_OWNER);
    EXPECT(give(world, BANK, "bank/old", BANK), NOT_OWNER);
    EXPECT(put(world, STRANGER, "bank/old"), OK);
    tx_begin(world, STRANGER, CR_TX_INDEPENDENT);
    tx_delete(world, "bank/old");
    tx_put(world, "bank/old", "again");
    EXPECT(tx_run(world), OK);
    EXPECT_OPS(world, 0, CR_RESULT_OK, CR_RESULT_RESERVED);
    world_close(world);
}

static void enrolled_accounts_and_members_create_records(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    const struct cr_genesis_group rule = rule_of(1, DESK, 1), later = rule_of(1, STRANGER, 1);
    const struct cr_hash group = create_group(world, &rule);
    enrol(world, BANK, CLERK);
    EXPECT(put(world, CLERK, "bank/1"), OK);
    EXPECT(put(world, STRANGER, "bank/2"), RESERVED);
    EXPECT(send_op(world, BANK, op_on(CR_OP_PREFIX, "bank/desk/", group)), OK);
    EXPECT(put(world, CLERK, "bank/desk/1"), RESERVED);
    EXPECT(put(world, DESK, "bank/desk/1"), OK);

    struct draft draft = draft_of(world, group, op_on(CR_OP_PUT, "bank/3", group));
    assert_int_equal(propose(world, DESK, &draft), 0);
    EXPECT(get_proposal(world, &draft).last_result, RESERVED);
    draft = draft_of(world, group, op_on(CR_OP_PUT, "bank/desk/2", group));
    assert_int_equal(propose(world, DESK, &draft), 1);

    EXPECT(put(world, DESK, "bank/desk/3"), OK);
    draft = draft_of(world, group, op_change(&later));
    assert_int_equal(propose(world, DESK, &draft), 1);
    EXPECT(put(world, DESK, "bank/desk/4"), RESERVED);
    world_close(world);
}

static uint32_t slot_of(uint32_t number)
{
    const struct cr_hash account = test_account(number);
    return cr_rule_cache_slot(&account);
}

static void a_right_is_not_shared_through_the_cache(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    uint32_t clerk = CLERK;
    while (slot_of(clerk) != slot_of(STRANGER))
        assert_true(++clerk < 100 * CR_CACHED_ACCOUNTS);
    enrol(world, BANK, clerk);
    tx_begin(world, clerk, 0);
    tx_put(world, "bank/1", "v");
    tx_end(world);
    expect_reserved_after(world, CR_RESULT_OK, STRANGER);
    world_close(world);
}

/* The PUT between the two reads the new owner into the cache; then the transaction is undone. */
static void an_undone_prefix_leaves_nothing_in_the_cache(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    const struct cr_op take = op_on(CR_OP_PREFIX, "bank/", test_account(0));
    tx_begin(world, 0, 0);
    cr_tx_add(&world->builder, &take);
    tx_put(world, "bank/1", "v");
    tx_delete(world, "missing");
    tx_end(world);
    expect_reserved_after(world, CR_RESULT_NO_SUCH_KEY, 0);
    EXPECT(put(world, BANK, "bank/1"), OK);
    world_close(world);
}

static void a_record_is_given_by_its_owner_or_that_of_its_prefix(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    enrol(world, BANK, CLERK);
    EXPECT(put(world, CLERK, "bank/1"), OK);
    EXPECT(put(world, CLERK, "private"), OK);
    EXPECT(give(world, BANK, "private", BANK), NOT_OWNER);
    EXPECT(give(world, 0, "bank/1", 0), NOT_OWNER);
    EXPECT(give(world, BANK, "bank/2", DESK), NO_SUCH_KEY);
    EXPECT(give(world, BANK, "bank/1", NOBODY), UNKNOWN_RECEIVER);
    EXPECT(give(world, BANK, "bank/1", DESK), OK);
    world_expect(world, "bank/1", "v", DESK, world_head(world)->index);
    EXPECT(put(world, CLERK, "bank/1"), NOT_OWNER);
    EXPECT(give(world, CLERK, "bank/1", CLERK), NOT_OWNER);
    EXPECT(put(world, DESK, "bank/1"), OK);
    world_close(world);
}

/* Neither by moving the prefix to itself nor by giving it back can the registrar take a record. */
static void a_new_owner_of_a_prefix_takes_no_record(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    enrol(world, BANK, CLERK);
    EXPECT(put(world, CLERK, "bank/1"), OK);
    EXPECT(put(world, BANK, "bank/2"), OK);
    EXPECT(give(world, BANK, "bank/2", DESK), OK);
    EXPECT(reserve(world, 0, "bank/", 0), OK);
    EXPECT(give(world, 0, "bank/1", 0), NOT_OWNER);
    EXPECT(give(world, 0, "bank/2", 0), NOT_OWNER);
    EXPECT(reserve(world, 0, "bank/", BANK), OK);
    EXPECT(give(world, BANK, "bank/2", BANK), OK);
    world_close(world);
}

/* The thief of a clerk's key gives a record away; another clerk leaves. */
static void custody_outlasts_a_give_and_a_leave(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    enrol(world, BANK, CLERK);
    for (const char *const *key = (const char *const[]){"bank/1", "bank/2", "bank/3", NULL}; *key;
         key++)
        EXPECT(put(world, CLERK, *key), OK);
    EXPECT(give(world, CLERK, "bank/1", STRANGER), OK);
    EXPECT(give(world, BANK, "bank/1", BANK), OK);
    EXPECT(send_op(world, BANK, (struct cr_op){.type = CR_OP_LEAVE, .to = test_account(CLERK)}),
           OK);
    EXPECT(put(world, CLERK, "bank/4"), RESERVED);
    EXPECT(give(world, BANK, "bank/2", BANK), OK);
    EXPECT(put(world, CLERK, "bank/3"), OK);
    EXPECT(give(world, BANK, "bank/3", BANK), OK);
    for (uint32_t i = 0; i < 2; i++) { /* what it writes elsewhere afterwards is its own */
        EXPECT(put(world, CLERK, "own/1"), OK);
        EXPECT(reserve(world, 0, "own/", BANK), OK);
        EXPECT(give(world, BANK, "own/1", BANK), NOT_OWNER);
    }
    world_close(world);
}

static enum cr_result release(struct world *world, uint32_t sender, const char *prefix)
{
    return send_op(world, sender, op_on(CR_OP_RELEASE, prefix, test_account(0)));
}

/* A member's record is in the custody of its group until it is deleted. */
static void a_group_keeps_the_records_of_its_members(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_genesis_group rule = rule_of(1, DESK, 2);
    const struct cr_hash group = create_group(world, &rule);
    for (uint32_t is_deleted = 0; is_deleted <= 1; is_deleted++) {
        const char *key = is_deleted ? "g/deleted" : "g/kept";
        EXPECT(send_op(world, 0, op_on(CR_OP_PREFIX, "g/", group)), OK);
        EXPECT(put(world, DESK, key), OK);
        EXPECT(release(world, 0, "g/"), OK);
        if (is_deleted) EXPECT(send_op(world, DESK, op_on(CR_OP_DELETE, key, group)), OK);
        if (is_deleted) EXPECT(put(world, BANK, key), OK);
        EXPECT(send_op(world, 0, op_on(CR_OP_PREFIX, "g/", group)), OK);
        const struct draft take = draft_of(world, group, op_on(CR_OP_GIVE, key, group));
        assert_int_equal(propose(world, STRANGER, &take), !is_deleted);
    }
    world_close(world);
}

static void a_released_prefix_is_free_and_longer_ones_stay(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    EXPECT(reserve(world, BANK, "bank/a/", DESK), OK);
    EXPECT(put(world, BANK, "bank/1"), OK);
    EXPECT(release(world, DESK, "bank/"), NOT_OWNER);
    EXPECT(release(world, BANK, "bank"), BAD_PREFIX);
    EXPECT(release(world, BANK, "bank/b/"), NO_SUCH_PREFIX);
    EXPECT(release(world, BANK, "bank/"), OK);
    EXPECT(release(world, 0, "bank/"), NO_SUCH_PREFIX);
    EXPECT(put(world, STRANGER, "bank/1"), NOT_OWNER);
    EXPECT(put(world, STRANGER, "bank/2"), OK);
    EXPECT(put(world, STRANGER, "bank/a/1"), RESERVED);
    EXPECT(reserve(world, 0, "bank/", BANK), OK);
    EXPECT(put(world, BANK, "bank/a/1"), RESERVED);
    EXPECT(release(world, BANK, "bank/a/"), OK);
    EXPECT(put(world, BANK, "bank/a/1"), OK);
    world_close(world);
}

/* With a value of the most bytes. */
static void operations_of_one_transaction_see_a_give(void **unused)
{
    static char value[CR_STATE_VALUE_BYTES_MAX + 1];
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_op op = op_on(CR_OP_GIVE, "a", test_account(DESK));
    memset(value, 'v', CR_STATE_VALUE_BYTES_MAX);
    tx_begin(world, BANK, CR_TX_INDEPENDENT);
    tx_put(world, "a", value);
    cr_tx_add(&world->builder, &op);
    tx_put(world, "a", "mine");
    EXPECT(tx_run(world), OK);
    EXPECT_OPS(world, 0, CR_RESULT_OK, CR_RESULT_OK, CR_RESULT_NOT_OWNER);
    world_expect(world, "a", value, DESK, world_head(world)->index);
    world_close(world);
}

static void a_longer_prefix_does_not_end_a_custody(void **unused)
{
    (void)unused;
    struct world *world = open_reserved();
    enrol(world, BANK, CLERK);
    EXPECT(put(world, CLERK, "bank/loans/1"), OK);
    EXPECT(reserve(world, BANK, "bank/loans/", DESK), OK);
    EXPECT(give(world, CLERK, "bank/loans/1", STRANGER), OK);
    EXPECT(give(world, DESK, "bank/loans/1", DESK), NOT_OWNER);
    EXPECT(give(world, BANK, "bank/loans/1", BANK), OK);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_longest_prefix_decides),
        cmocka_unit_test(prefixes_come_from_above_or_from_their_owner),
        cmocka_unit_test(prefixes_of_one_byte_and_of_the_most_bytes_work),
        cmocka_unit_test(existing_records_keep_their_owners),
        cmocka_unit_test(enrolled_accounts_and_members_create_records),
        cmocka_unit_test(a_right_is_not_shared_through_the_cache),
        cmocka_unit_test(an_undone_prefix_leaves_nothing_in_the_cache),
        cmocka_unit_test(a_record_is_given_by_its_owner_or_that_of_its_prefix),
        cmocka_unit_test(a_new_owner_of_a_prefix_takes_no_record),
        cmocka_unit_test(custody_outlasts_a_give_and_a_leave),
        cmocka_unit_test(a_group_keeps_the_records_of_its_members),
        cmocka_unit_test(a_released_prefix_is_free_and_longer_ones_stay),
        cmocka_unit_test(operations_of_one_transaction_see_a_give),
        cmocka_unit_test(a_longer_prefix_does_not_end_a_custody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
