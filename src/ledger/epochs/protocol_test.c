/* SPDX-License-Identifier: Apache-2.0 */
/* Protocol upgrades at the end of an epoch, as seen by old and new program versions. */
#include "ledger/epochs/protocol.h"

#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"
#include "ledger/testing.h"

enum { MEMBERS = 4, SECOND = CR_PROTOCOL_2, UNKNOWN = 3 };

/* Program versions: RELEASED (0.1.0) ignores signals, OLD supports only protocol 1, and NEW also
 * supports protocol 2. */
enum { RELEASED = 0, OLD = CR_PROTOCOL_1, NEW = CR_PROTOCOL_2 };

static struct world *open_with(uint32_t newest, bool has_operator)
{
    struct world *world = world_new();
    world_set_validators(world, MEMBERS, 10);
    world->host.newest_protocol = newest;
    if (has_operator) world->genesis.operator_account = test_account(0);
    cr_ledger_start_genesis(world->ledger);
    return world;
}

static void tx_signal(struct world *world, uint32_t seat, uint32_t protocol)
{
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    const uint8_t signature[CR_SIG_BYTES_MAX] = {'V'};
    struct cr_tx_builder builder;
    (void)cr_signal_build(&world->genesis, &world->genesis.validators[seat].consensus_key, protocol,
                          cr_signal_valid_until(WORLD_TTL, world_head(world)->index), &builder,
                          bytes);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, CR_MLDSA65_SIG_BYTES);
    tx_raw(world, bytes, (uint32_t)count);
}

/* `count` members signal, and the epoch ends with that commit. */
static void close_with(struct world *world, uint32_t count, uint32_t protocol)
{
    for (uint32_t seat = 0; seat < count; seat++)
        tx_signal(world, seat, protocol);
    world->closing = true;
    world_commit(world);
}

static uint32_t protocol_of(const struct world *world, uint64_t epoch)
{
    struct cr_entry_committee members;
    assert_true(cr_validators_stakes(&world->genesis, &world->host.state, epoch, &members));
    return members.protocol;
}

/* Goal: the next epoch has the new number exactly when a quorum of stake signals it, and keeps it
 * when nobody signals any more; the numbers of past epochs stay known. */
static void a_quorum_changes_the_protocol(void **state)
{
    (void)state;
    for (uint32_t has_operator = 0; has_operator <= 1; has_operator++) {
        struct world *world = open_with(NEW, has_operator);
        close_with(world, 2, SECOND);
        assert_int_equal(protocol_of(world, 2), CR_PROTOCOL_1);
        close_with(world, 3, SECOND);
        assert_int_equal(protocol_of(world, 3), SECOND);
        assert_int_equal(cr_ledger_unknown_protocol(world->ledger), 0);
        world_skip_to(world, 40);
        close_with(world, 0, SECOND);
        assert_int_equal(protocol_of(world, 4), SECOND);
        assert_int_equal(protocol_of(world, 2), CR_PROTOCOL_1);
        world_close(world);
    }
}

/* Goal: all versions compute the same digests until the upgrade. A version that ignores the upgrade
 * gets a different origin for the next epoch, so the versions cannot fork. */
static void programs_agree_up_to_the_change(void **state)
{
    (void)state;
    static const uint32_t newest[] = {RELEASED, OLD, NEW};
    for (uint32_t has_operator = 0; has_operator <= 1; has_operator++) {
        struct world *worlds[3];
        struct cr_hash tables[3]; /* part of the next epoch's origin */
        for (uint32_t i = 0; i < 3; i++) {
            worlds[i] = open_with(newest[i], has_operator);
            close_with(worlds[i], 1, SECOND);
            world_skip_to(worlds[i], 2 * WORLD_CHECKPOINT - 1);
            close_with(worlds[i], MEMBERS, SECOND); /* and this commit is a checkpoint */
            tables[i] = world_head(worlds[i])->epoch.committee;
            const struct cr_ledger_head *first = world_head(worlds[0]),
                                        *head = world_head(worlds[i]);
            assert_true(cr_hash_equal(&head->effects_digest, &first->effects_digest));
            assert_true(cr_hash_equal(&head->state_root, &first->state_root));
        }
        assert_false(cr_hash_equal(&tables[0], &tables[2]));
        assert_int_equal(cr_ledger_unknown_protocol(worlds[0]->ledger), 0);
        assert_int_equal(cr_ledger_unknown_protocol(worlds[1]->ledger), SECOND);
        assert_int_equal(cr_ledger_unknown_protocol(worlds[2]->ledger), 0);
        for (uint32_t i = 0; i < 3; i++)
            world_close(worlds[i]);
    }
}

/* Goal: a newer version resumes from the state of version 0.1.0 and starts the epoch as the other
 * nodes did. Method: compare heads with a ledger that ran the new version from the start. */
static void an_upgrade_begins_the_epoch_again(void **state)
{
    (void)state;
    for (uint32_t has_operator = 0; has_operator <= 1; has_operator++) {
        struct world *old = open_with(RELEASED, has_operator);
        struct world *current = open_with(NEW, has_operator);
        close_with(old, 3, SECOND);
        close_with(current, 3, SECOND);
        const struct cr_ledger_head left = *world_head(old);
        assert_false(cr_hash_equal(&left.epoch.committee, &world_head(current)->epoch.committee));
        old->host.newest_protocol = NEW;
        void *memory = world_restart(old, &left);
        assert_memory_equal(world_head(old), world_head(current), sizeof left);
        while (world_head(old)->index < UINT64_C(2) * WORLD_CHECKPOINT) {
            world_commit(old);
            world_commit(current);
        }
        assert_memory_equal(world_head(old), world_head(current), sizeof left);
        world_close(old);
        world_close(current);
        free(memory);
    }
}

/* A checkpoint of protocol 1 may still be under way when the protocol changes. It holds up nothing,
 * and its root does not replace a newer one. */
static void an_open_checkpoint_ends_with_its_protocol(void **state)
{
    (void)state;
    struct world *at_once = open_with(NEW, false), *beside = open_with(NEW, false);
    beside->later = true;
    world_skip_to(at_once, WORLD_CHECKPOINT);
    world_skip_to(beside, WORLD_CHECKPOINT);
    assert_true(cr_ledger_has_open_checkpoint(beside->ledger));
    cr_ledger_hash_checkpoint(beside->ledger, &beside->host.state);
    close_with(at_once, 3, SECOND);
    close_with(beside, 3, SECOND);
    assert_true(cr_hash_is_zero(&world_head(beside)->results));
    world_commit(at_once);
    world_commit(beside);
    cr_ledger_take_checkpoint(beside->ledger);
    assert_false(cr_ledger_has_open_checkpoint(beside->ledger));
    assert_int_equal(world_head(beside)->checkpoint_index, WORLD_CHECKPOINT + 2);
    assert_false(cr_hash_is_zero(&world_head(beside)->results));
    assert_memory_equal(world_head(beside), world_head(at_once), sizeof(struct cr_ledger_head));
    world_close(at_once);
    world_close(beside);
}

/* Goal: signals for an unknown protocol number are counted. */
static void unknown_numbers_are_seen(void **state)
{
    (void)state;
    struct world *world = open_with(NEW, false);
    close_with(world, MEMBERS, SECOND);
    tx_signal(world, 0, UNKNOWN);
    world_commit(world);
    struct cr_protocol_outlook outlook =
        cr_protocol_look(&world->genesis, &world->host.state, world_head(world), NEW);
    assert_false(outlook.too_old);
    for (uint32_t seat = 1; seat < MEMBERS; seat++)
        tx_signal(world, seat, UNKNOWN);
    world_commit(world);
    outlook = cr_protocol_look(&world->genesis, &world->host.state, world_head(world), NEW);
    assert_int_equal(outlook.next, UNKNOWN);
    assert_int_equal(outlook.signals.stake, 40);
    assert_int_equal(outlook.quorum, 27);
    assert_true(outlook.too_old);
    close_with(world, 0, UNKNOWN);
    assert_int_equal(cr_ledger_unknown_protocol(world->ledger), UNKNOWN);
    world_close(world);
}

/* Goal: each step takes an epoch, and the settings belong to the protocol after it. */
static void a_chain_goes_on_to_protocol_3(void **state)
{
    (void)state;
    struct world *world = open_with(CR_PROTOCOL_3, false);
    close_with(world, MEMBERS, CR_PROTOCOL_3);
    assert_int_equal(protocol_of(world, 2), CR_PROTOCOL_1);
    close_with(world, MEMBERS, SECOND);
    struct cr_settings expected = cr_settings_running(&world->genesis, &world->host.state);
    assert_int_equal(expected.rules, SECOND);
    close_with(world, MEMBERS, CR_PROTOCOL_3);
    assert_int_equal(protocol_of(world, 4), CR_PROTOCOL_3);
    assert_int_equal(cr_ledger_unknown_protocol(world->ledger), 0);
    expected.rules = expected.protocol = CR_PROTOCOL_3;
    expected.fuel_per_second = cr_setting_named("fuel_per_second")->preset;
    const struct cr_settings settings = cr_settings_next(&world->genesis, &world->host.state);
    assert_memory_equal(&settings, &expected, sizeof settings);
    close_with(world, MEMBERS, 4);
    assert_int_equal(cr_ledger_unknown_protocol(world->ledger), 4);
    world_close(world);
}

/* Goal: a chain that has gone to the draft is replayed, but protocol 2 wins if both are
 * signalled. */
static void protocol_2_goes_before_the_draft(void **state)
{
    (void)state;
    for (uint32_t count = 2; count <= 3; count++) {
        struct world *world = open_with(NEW, false);
        for (uint32_t seat = 0; seat < MEMBERS; seat++)
            tx_signal(world, seat, CR_PROTOCOL_DRAFT);
        close_with(world, count, SECOND);
        assert_int_equal(protocol_of(world, 2), count == 3 ? SECOND : CR_PROTOCOL_DRAFT);
        world_close(world);
    }
}

/* Goal: protocol numbers increase by one, and the draft lies between 1 and 2. */
static void numbers_follow_each_other(void **state)
{
    (void)state;
    enum { DRAFT = CR_PROTOCOL_DRAFT };
    assert_true(cr_protocol_may_follow(1, 2) && cr_protocol_may_follow(1, DRAFT));
    assert_true(cr_protocol_may_follow(2, 3) && cr_protocol_may_follow(DRAFT, 2));
    assert_false(cr_protocol_may_follow(1, 1) || cr_protocol_may_follow(1, 3));
    assert_false(cr_protocol_may_follow(1, DRAFT + 1) || cr_protocol_may_follow(2, DRAFT));
    assert_false(cr_protocol_may_follow(DRAFT, DRAFT + 1) || cr_protocol_may_follow(DRAFT, 3));
    assert_true(cr_protocol_is_known(1, OLD) && cr_protocol_is_known(DRAFT, NEW));
    assert_false(cr_protocol_is_known(DRAFT, OLD) || cr_protocol_is_known(3, NEW));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quorum_changes_the_protocol),
        cmocka_unit_test(programs_agree_up_to_the_change),
        cmocka_unit_test(an_upgrade_begins_the_epoch_again),
        cmocka_unit_test(an_open_checkpoint_ends_with_its_protocol),
        cmocka_unit_test(unknown_numbers_are_seen),
        cmocka_unit_test(a_chain_goes_on_to_protocol_3),
        cmocka_unit_test(protocol_2_goes_before_the_draft),
        cmocka_unit_test(numbers_follow_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
