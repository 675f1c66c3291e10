/* SPDX-License-Identifier: Apache-2.0 */
/* Profiles by epoch, the operation PROFILE, and keys that are never used twice. */
#include "ledger/testing/seats.h"

#include "ledger/epochs/signal.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/used_keys.h"
#include "ledger/testing/accounts.h"

enum { MEMBERS = 5, VOTES = 1000, FRESH = 100 }; /* keys from FRESH on are unused */

static int open_chain(void **state)
{
    *state = chain_start(chain_new(MEMBERS, VOTES, 0));
    return 0;
}

static int close_chain(void **state)
{
    world_close(*state);
    return 0;
}

static struct cr_seat seat_in(const struct world *world, uint64_t epoch, uint32_t seat)
{
    struct cr_seat holder;
    assert_true(cr_seats_find(&world->genesis, &world->host.state, epoch, seat, &holder));
    return holder;
}

static void expect_keys(const struct world *world, uint64_t epoch, uint32_t seat, uint32_t keys)
{
    const struct cr_seat holder = seat_in(world, epoch, seat);
    const struct cr_profile expected = test_validator(keys);
    const struct cr_hash id = test_validator_id(seat);
    assert_memory_equal(holder.profile.consensus_key, expected.consensus_key, CR_MLDSA65_KEY_BYTES);
    assert_memory_equal(holder.profile.transport_key, expected.transport_key, CR_MLDSA65_KEY_BYTES);
    assert_true(cr_hash_equal(&holder.id, &id));
}

static enum cr_result give_seat(struct world *world, struct cr_public_key sender,
                                uint32_t validator, struct cr_hash owner)
{
    struct cr_op op = op_on(CR_OP_PROFILE, validator, 0);
    op.other = owner;
    return run_as(world, sender, op);
}

static enum cr_result move(struct world *world, uint32_t validator, const char *address)
{
    struct cr_profile profile = test_validator(validator);
    snprintf(profile.address, sizeof profile.address, "%s", address);
    struct cr_op op = op_profile(world, validator, profile);
    op.proof_bytes = 0; /* the keys stay */
    return run_as(world, node_key(validator), op);
}

static enum cr_result add(struct world *world, struct cr_profile profile)
{
    tx_begin(world, DECIDER, 0);
    tx_add_validator(world, &profile, VOTES);
    return tx_run(world);
}

/* Random rotations, several in some epochs. Each epoch must keep its keys and its table's hash. */
static void every_epoch_keeps_its_profile(void **state)
{
    enum { EPOCHS = 60 };
    struct world *world = *state;
    struct cr_prng prng = cr_prng_stream(17, 0, 0);
    uint32_t keys[EPOCHS + 2][2] = {{0, 1}, {0, 1}}, fresh = FRESH;
    struct cr_hash tables[EPOCHS + 1], table;
    world->unchecked = true;
    for (uint64_t epoch = 1; epoch <= EPOCHS; epoch++) {
        tables[epoch] = world_head(world)->epoch.committee;
        memcpy(keys[epoch + 1], keys[epoch], sizeof keys[0]);
        for (uint64_t left = cr_prng_below(&prng, 4); left > 0; left--) {
            const uint32_t seat = (uint32_t)cr_prng_below(&prng, 2);
            keys[epoch + 1][seat] = fresh++;
            assert_int_equal(rotate(world, seat, keys[epoch + 1][seat]), CR_RESULT_OK);
        }
        end_epochs(world, 1);
    }
    cr_ledger_check(world->ledger);
    for (uint64_t epoch = 1; epoch <= EPOCHS; epoch++) {
        expect_keys(world, epoch, 0, keys[epoch][0]);
        expect_keys(world, epoch, 1, keys[epoch][1]);
        assert_true(cr_validators_hash_of(&world->genesis, &world->host.state, epoch, &table));
        assert_true(cr_hash_equal(&table, &tables[epoch]));
    }
    EXPECT_VOTES(world, VOTES, VOTES, VOTES, VOTES, VOTES);
}

static void only_the_owner_and_the_decider_change_a_profile(void **state)
{
    struct world *world = *state;
    const struct cr_op op = op_profile(world, 0, profile_with_keys(0, FRESH));
    assert_int_equal(run_as(world, test_key(STRANGER), op), CR_RESULT_NOT_OWNER);
    assert_int_equal(run_as(world, node_key(1), op), CR_RESULT_NOT_OWNER);
    assert_int_equal(run_as(world, test_key(DECIDER), op), CR_RESULT_OK);
    assert_int_equal(by_decider(world, CR_OP_PROFILE, MEMBERS, 0), CR_RESULT_UNKNOWN_VALIDATOR);
}

/* The genesis gives two seats to one account. Must hold: it has their rights and votes at once, the
 * keys of the nodes have none, and it stays the owner when the keys change. */
static void the_genesis_names_owners(void **state)
{
    (void)state;
    struct world *world = chain_new(MEMBERS, VOTES, 0);
    const struct cr_hash owner = test_account(STRANGER), validators = cr_validators_group();
    world->genesis.owners[0] = world->genesis.owners[3] = owner;
    chain_start(world);
    const struct cr_context context = {.genesis = &world->genesis,
                                       .state = &world->host.state,
                                       .epoch = &world_head(world)->epoch};
    struct cr_group group;
    assert_true(cr_groups_find(&context, &validators, &group));
    assert_int_equal(group.count, MEMBERS - 1);
    assert_int_equal(cr_group_weight(&group, &owner), 2 * VOTES);

    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_NOT_OWNER);
    assert_int_equal(
        run_as(world, test_key(STRANGER), op_profile(world, 0, profile_with_keys(0, FRESH))),
        CR_RESULT_OK);
    assert_int_equal(rotate(world, 1, FRESH + 1), CR_RESULT_OK);
    end_epochs(world, 1);
    expect_keys(world, 2, 0, FRESH);
    const struct cr_seat holder = seat_in(world, 2, 0);
    assert_true(cr_hash_equal(&holder.owner, &owner));
    cr_ledger_check(world->ledger);
    world_close(world);
}

static void the_owner_changes_with_the_next_epoch(void **state)
{
    struct world *world = *state;
    const struct cr_hash stranger = test_account(STRANGER);
    assert_int_equal(give_seat(world, node_key(0), 0, test_account(9)), CR_RESULT_UNKNOWN_RECEIVER);
    assert_int_equal(give_seat(world, node_key(0), 0, stranger), CR_RESULT_OK);
    assert_int_equal(give_seat(world, test_key(STRANGER), 0, stranger), CR_RESULT_NOT_OWNER);
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK); /* leaves the next owner alone */
    end_epochs(world, 1);
    assert_int_equal(rotate(world, 0, FRESH + 1), CR_RESULT_NOT_OWNER);
    /* The account of its consensus key need not be registered. */
    assert_int_equal(give_seat(world, test_key(STRANGER), 0, test_validator_id(FRESH)),
                     CR_RESULT_OK);
    expect_keys(world, 3, 0, FRESH);
}

static void a_new_consensus_key_needs_its_proof(void **state)
{
    struct world *world = *state;
    struct cr_op op = op_profile(world, 1, profile_with_keys(0, FRESH)); /* for another holder */
    op.to = test_validator_id(0);
    assert_int_equal(run_as(world, node_key(0), op), CR_RESULT_BAD_PROOF);
    op.proof_bytes = 0;
    assert_int_equal(run_as(world, node_key(0), op), CR_RESULT_BAD_PROOF);
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK); /* the failures have used up no key */
}

static void no_key_is_used_twice(void **state)
{
    struct world *world = *state;
    struct cr_profile swapped = test_validator(0);
    const uint8_t *consensus = swapped.consensus_key;
    swapped.consensus_key = swapped.transport_key;
    swapped.transport_key = consensus;
    assert_int_equal(run_as(world, node_key(0), op_profile(world, 0, swapped)),
                     CR_RESULT_KNOWN_KEY);
    assert_int_equal(rotate(world, 0, 1), CR_RESULT_KNOWN_KEY);
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK);
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK); /* sent again */
    assert_int_equal(rotate(world, 1, FRESH), CR_RESULT_KNOWN_KEY);
    assert_int_equal(rotate(world, 0, 0), CR_RESULT_OK);     /* taken back */
    assert_int_equal(rotate(world, 1, FRESH), CR_RESULT_OK); /* it has never held */
    assert_int_equal(rotate(world, 0, FRESH + 1), CR_RESULT_OK);
    end_epochs(world, 1);
    assert_int_equal(rotate(world, 0, 0), CR_RESULT_KNOWN_KEY);
    assert_int_equal(add(world, profile_with_keys(MEMBERS, FRESH + 1)), CR_RESULT_KNOWN_KEY);
    const struct cr_public_key unused = node_key(FRESH + 2);
    assert_false(cr_used_keys_has(&world->genesis, &world->host.state, &unused));
}

static void names_stay_and_are_free_without_stake(void **state)
{
    struct world *world = *state;
    const struct cr_op renamed = op_profile(world, 0, test_validator(FRESH));
    assert_int_equal(run_as(world, node_key(0), renamed), CR_RESULT_UNKNOWN_VALIDATOR);
    assert_int_equal(move(world, 0, "elsewhere:1"), CR_RESULT_OK);
    assert_int_equal(by_decider(world, CR_OP_VALIDATOR, 4, 0), CR_RESULT_OK);
    assert_int_equal(add(world, profile_with_keys(4, FRESH)), CR_RESULT_KNOWN_VALIDATOR);
    end_epochs(world, 1);
    assert_string_equal(seat_in(world, 1, 0).profile.address, "host-0:7000");
    assert_string_equal(seat_in(world, 2, 0).profile.address, "elsewhere:1");
    assert_int_equal(add(world, profile_with_keys(4, FRESH)), CR_RESULT_OK);
    assert_int_equal(add(world, profile_with_keys(4, FRESH + 1)), CR_RESULT_KNOWN_VALIDATOR);
    assert_false(cr_seats_find(&world->genesis, &world->host.state, 2, 5, &(struct cr_seat){0}));
    assert_string_equal(seat_in(world, 3, 5).profile.name, "v4");
}

/* A member reads keys and address of a newcomer in an open proposal, and names them first. */
static void no_member_can_veto_a_newcomer(void **state)
{
    struct world *world = *state;
    for (uint32_t role = 0; role < 2; role++) {
        uint8_t key[CR_MLDSA65_KEY_BYTES];
        test_validator_key(key, MEMBERS, role);
        struct cr_profile profile = test_validator(role);
        profile.transport_key = key;
        snprintf(profile.address, sizeof profile.address, "host-%u:7000", MEMBERS);
        EXPECT(run_as(world, node_key(role), op_profile(world, role, profile)), OK);
    }
    EXPECT(add(world, test_validator(MEMBERS)), OK);
}

/* The proof of a JOIN is for its owner, who here is also the id of a validator. */
static void a_proof_to_join_does_not_serve_for_a_profile(void **state)
{
    struct world *world = *state;
    struct cr_op op =
        op_with_profile(world, CR_OP_JOIN, profile_with_keys(0, FRESH), test_validator_id(0));
    op.type = CR_OP_PROFILE;
    op.to = test_validator_id(0);
    EXPECT(run_as(world, node_key(0), op), BAD_PROOF);
}

static void new_keys_leave_a_pending_address_alone(void **state)
{
    struct world *world = *state;
    EXPECT(move(world, 0, "elsewhere:1"), OK);
    struct cr_profile profile = profile_with_keys(0, FRESH);
    profile.is_long = true;
    profile.address[0] = 0;
    EXPECT(run_as(world, node_key(0), op_profile(world, 0, profile)), OK);
    assert_string_equal(seat_in(world, 2, 0).profile.address, "elsewhere:1");
    expect_keys(world, 2, 0, FRESH);
}

static enum cr_result replace_keys(struct world *world, uint32_t validator, uint32_t keys,
                                   struct cr_hash owner)
{
    struct cr_op op = op_profile(world, validator, profile_with_keys(validator, keys));
    op.other = owner;
    return run_as(world, test_key(DECIDER), op);
}

/* A thief has the key that owns the seat. It acts before the deciding account, and after it. */
static void the_decider_takes_a_stolen_seat_back(void **state)
{
    struct world *world = *state;
    const struct cr_hash heir = test_account(BANK);
    EXPECT(move(world, 0, "thief:1"), OK);
    EXPECT(give_seat(world, node_key(0), 0, test_account(STRANGER)), OK);
    EXPECT(give_seat(world, test_key(DECIDER), 0, heir), OK);
    assert_string_equal(seat_in(world, 2, 0).profile.address, "host-0:7000");
    EXPECT(replace_keys(world, 0, FRESH, (struct cr_hash){{0}}), OK);
    EXPECT(rotate(world, 0, 0), NOT_OWNER);
    EXPECT(run_as(world, node_key(0), op_commission(0, test_account(STRANGER), 10000)), NOT_OWNER);
    end_epochs(world, 1);
    const struct cr_seat holder = seat_in(world, 2, 0);
    assert_true(cr_hash_equal(&holder.owner, &heir));
    expect_keys(world, 2, 0, FRESH);
    EXPECT(give_seat(world, test_key(BANK), 0, test_account(STRANGER)), OK);
}

/* F is one of the five seats. While another one is down, not even that one can do without a
 * node. */
static void the_decider_hands_over_at_most_f_in_an_epoch(void **state)
{
    struct world *world = *state;
    for (uint32_t seat = 0; seat < MEMBERS - 1; seat++)
        EXPECT(replace_keys(world, seat, FRESH + seat, test_account(BANK)), OK);
    set_running(world, MEMBERS - 1, false);
    end_epochs(world, 1);
    set_running(world, MEMBERS - 1, true);
    for (uint32_t done = 0; done < MEMBERS; done++) {
        for (uint32_t seat = 0; seat < MEMBERS - 1; seat++)
            expect_keys(world, chain_epoch(world), seat, seat < done ? FRESH + seat : seat);
        if (done < MEMBERS - 1) EXPECT(rotate(world, done, 2 * FRESH), NOT_OWNER);
        end_epochs(world, 1);
    }
}

/* Otherwise the deciding account could make itself the owner of all seats, one by one. */
static void an_owner_of_more_than_f_is_limited_too(void **state)
{
    struct world *world = *state;
    for (uint32_t seat = 0; seat < 2; seat++)
        EXPECT(give_seat(world, node_key(seat), seat, test_account(BANK)), OK);
    end_epochs(world, 1);
    for (uint32_t seat = 0; seat < 2; seat++) {
        EXPECT(run_as(world, test_key(BANK),
                      op_profile(world, seat, profile_with_keys(seat, FRESH + seat))),
               OK);
    }
    end_epochs(world, 1);
    expect_keys(world, 3, 0, FRESH);
    expect_keys(world, 3, 1, 1);
}

/* Epoch 1 has the first key, also for the vote on its end; epoch 2 has the new one. */
static void evidence_is_checked_with_the_key_of_its_epoch(void **state)
{
    struct world *world = *state;
    const struct cr_hash id = test_validator_id(0);
    struct cr_entry_offence offence;
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK);
    end_epochs(world, 2);
    for (enum cr_conflict kind = 1; kind <= CR_CONFLICT_EPOCH; kind++) {
        for (uint64_t epoch = 1; epoch <= 2; epoch++) {
            const struct misdeed wrong = {kind, epoch, 0, epoch == 1 ? FRESH : 0};
            const struct misdeed right = {kind, epoch, 0, epoch == 1 ? 0 : FRESH};
            assert_int_equal(run_as(world, test_key(BANK), op_evidence(&world->genesis.id, wrong)),
                             CR_RESULT_BAD_EVIDENCE);
            assert_int_equal(run_as(world, test_key(BANK), op_evidence(&world->genesis.id, right)),
                             CR_RESULT_OK);
            assert_true(cr_offences_find(&world->host.state, &id, epoch, kind, &offence));
        }
    }
    assert_true(stake_at(world, 0).is_tombstoned);
}

static void a_signal_counts_by_the_key_of_its_epoch(void **state)
{
    struct world *world = *state;
    const struct cr_public_key key = node_key(0);
    const uint32_t next = CR_PROTOCOL_2 + 1;
    static const uint8_t signature[CR_MLDSA65_SIG_BYTES] = {'V'};
    uint8_t bytes[CR_SIGNAL_BYTES_MAX];
    struct cr_tx_builder builder;
    assert_int_equal(rotate(world, 0, FRESH), CR_RESULT_OK);
    (void)cr_signal_build(&world->genesis, &key, next, cr_signal_valid_until(WORLD_TTL, 1),
                          &builder, bytes);
    tx_raw(world, bytes, (uint32_t)cr_tx_sign_with(&builder, key.alg, signature, sizeof signature));
    end_epochs(world, 1);
    for (uint64_t epoch = 1; epoch <= 2; epoch++) {
        const struct cr_entry_committee members = votes_in(world, epoch);
        assert_int_equal(
            cr_signals_find(&world->genesis, &world->host.state, &members, 2, next).stake,
            epoch == 1 ? VOTES : 0);
    }
}

/* The account of a new consensus key becomes the owner, and that key is replaced before it is
 * registered: after it has held, or with `admission` before. */
static void an_owner_can_register_after_its_key_was_replaced(void **state)
{
    struct world *world = *state;
    EXPECT(change_setting(world, "admission", 1), OK);
    for (uint32_t has_held = 0; has_held <= 1; has_held++) {
        const uint32_t seat = has_held, keys = FRESH + 2 * seat;
        const struct cr_op first = {.type = CR_OP_REGISTER, .register_key = node_key(keys)};
        struct cr_op op = op_profile(world, seat, profile_with_keys(seat, keys));
        op.other = test_validator_id(keys);
        EXPECT(run_as(world, test_key(DECIDER), op), OK);
        end_epochs(world, has_held);
        op = op_profile(world, seat, profile_with_keys(seat, keys + 1));
        EXPECT(run_as(world, test_key(DECIDER), op), OK);
        end_epochs(world, 1);
        EXPECT(run_as(world, node_key(keys), first), OK);
        EXPECT(give_seat(world, node_key(keys), seat, test_account(BANK)), OK);
    }
}

#define ON_CHAIN(test) cmocka_unit_test_setup_teardown(test, open_chain, close_chain)

static void a_lock_drops_the_pending_changes_of_that_account(void **state)
{
    struct world *world = *state;
    const struct cr_hash bank = test_account(BANK), thief = test_account(STRANGER);
    struct cr_op lock = {.type = CR_OP_KEY, .to = bank, .other = test_account(DECIDER)};
    EXPECT(send_op(world, BANK, lock), OK);
    for (uint32_t seat = 0; seat < 2; seat++)
        EXPECT(give_seat(world, node_key(seat), seat, bank), OK);
    end_epochs(world, 1);
    EXPECT(give_seat(world, test_key(BANK), 0, thief), OK);
    EXPECT(give_seat(world, test_key(DECIDER), 1, thief), OK);
    EXPECT(give_seat(world, node_key(2), 2, thief), OK);
    lock = (struct cr_op){.type = CR_OP_KEY, .to = bank, .flags = {true}};
    EXPECT(send_op(world, DECIDER, lock), OK);
    end_epochs(world, 1);
    for (uint32_t seat = 0; seat < 3; seat++) {
        const struct cr_seat holder = seat_in(world, 3, seat);
        assert_true(cr_hash_equal(&holder.owner, seat == 0 ? &bank : &thief));
    }
}

static void with_admission_new_keys_give_a_member_no_accounts(void **state)
{
    (void)state;
    const struct cr_op put = {.type = CR_OP_PUT, .key = (const uint8_t *)"k", .key_bytes = 1};
    struct world *world = chain_new(MEMBERS, VOTES, 0);
    chain_set(world, "admission", 1);
    chain_start(world);
    EXPECT(rotate(world, 0, FRESH), OK);
    EXPECT(run_as(world, node_key(FRESH), op_register(node_key(FRESH))), KNOWN_KEY);
    end_epochs(world, 1);
    EXPECT(run_as(world, node_key(FRESH), op_register(node_key(FRESH))), OK);
    EXPECT(run_as(world, node_key(FRESH), put), NOT_ADMITTED);
    EXPECT(give_seat(world, node_key(0), 0, test_validator_id(FRESH)), OK);
    end_epochs(world, 1);
    EXPECT(run_as(world, node_key(FRESH), put), OK);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_epoch_keeps_its_profile, open_chain, close_chain),
        cmocka_unit_test_setup_teardown(only_the_owner_and_the_decider_change_a_profile, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(the_owner_changes_with_the_next_epoch, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(a_new_consensus_key_needs_its_proof, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(no_key_is_used_twice, open_chain, close_chain),
        cmocka_unit_test_setup_teardown(names_stay_and_are_free_without_stake, open_chain,
                                        close_chain),
        cmocka_unit_test(the_genesis_names_owners),
        cmocka_unit_test_setup_teardown(no_member_can_veto_a_newcomer, open_chain, close_chain),
        cmocka_unit_test_setup_teardown(a_proof_to_join_does_not_serve_for_a_profile, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(new_keys_leave_a_pending_address_alone, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(the_decider_takes_a_stolen_seat_back, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(the_decider_hands_over_at_most_f_in_an_epoch, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(an_owner_of_more_than_f_is_limited_too, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(evidence_is_checked_with_the_key_of_its_epoch, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(a_signal_counts_by_the_key_of_its_epoch, open_chain,
                                        close_chain),
        cmocka_unit_test_setup_teardown(an_owner_can_register_after_its_key_was_replaced,
                                        open_chain, close_chain),
        cmocka_unit_test_setup_teardown(a_lock_drops_the_pending_changes_of_that_account,
                                        open_chain, close_chain),
        cmocka_unit_test_setup_teardown(with_admission_new_keys_give_a_member_no_accounts,
                                        open_chain, close_chain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
