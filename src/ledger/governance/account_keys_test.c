/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/account_keys.h"

#include "ledger/testing/accounts.h"

enum { ANN = 1, SAFE = 2, STRANGER = 3, NEW = 100, OTHER = 101, THIEF = 102 };

static struct cr_op op_flags(uint32_t person, bool locks, bool cancels)
{
    return (struct cr_op){.type = CR_OP_KEY, .to = test_account(person), .flags = {locks, cancels}};
}

static struct cr_op op_recovery(uint32_t person, uint32_t recovery)
{
    return (struct cr_op){
        .type = CR_OP_KEY, .to = test_account(person), .other = test_account(recovery)};
}

static bool has_key(const struct world *world, uint32_t person, uint32_t number)
{
    const struct cr_hash id = test_account(person);
    const struct cr_public_key key = test_key(number);
    struct cr_public_key signer;
    bool is_first, may_change;
    assert_true(cr_account_keys_find_signer(&world->host.state, world_head(world)->epoch.number,
                                            &id, &signer, &is_first, &may_change));
    return cr_public_key_equal(&signer, &key);
}

static struct cr_op op_leave(uint32_t person)
{
    return (struct cr_op){.type = CR_OP_LEAVE, .to = test_account(person)};
}

enum { RECOVERY_MS = 5 * WORLD_EPOCH_MS };

static struct world *open_world(void)
{
    struct world *world = accounts_world_new();
    chain_set(world, "recovery_ms", RECOVERY_MS);
    cr_ledger_start_genesis(world->ledger);
    return world;
}

static void end_epochs(struct world *world, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        end_epoch(world);
}

/* SAFE is the recovery account of ANN. */
static struct world *open_guarded(void)
{
    struct world *world = open_world();
    EXPECT(send_op(world, ANN, op_recovery(ANN, SAFE)), OK);
    EXPECT(send_op(world, SAFE, op_flags(ANN, true, false)), NOT_OWNER); /* not in this epoch */
    end_epoch(world);
    return world;
}

static uint32_t changes_told;

static void on_key_change(void *context, const struct cr_hash *account)
{
    const struct cr_hash ann = test_account(ANN);
    (void)context;
    assert_true(cr_hash_equal(account, &ann));
    changes_told++;
}

/* The old key holds up to the closing commit. A transaction that it has signed too late is signed
 * again, keeps its id, and executes once. */
static void a_new_key_holds_from_the_next_epoch(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_public_key old = test_key(ANN), new = test_key(NEW);
    world->host.on_key_change = on_key_change;
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    EXPECT(send_signed(world, ANN, NEW, op_nothing()), BAD_SIGNATURE);
    world->closing = true;
    EXPECT(send_signed(world, ANN, ANN, op_nothing()), OK);
    assert_int_equal(changes_told, 1);

    const struct cr_tx fields = tx_fields(world, ANN, WORLD_TTL);
    const struct cr_op pay = {.type = CR_OP_TRANSFER, .to = test_account(SAFE), .amount = 1};
    const struct cr_hash first = add_signed(world, &fields, &old, pay);
    const struct cr_hash second = add_signed(world, &fields, &new, pay);
    add_signed(world, &fields, &new, pay);
    world_commit(world);
    assert_true(cr_hash_equal(&first, &second));
    EXPECT(world->results[0].result, BAD_SIGNATURE);
    EXPECT(world->results[1].result, OK);
    EXPECT(world->results[2].result, DUPLICATE);
    assert_int_equal(world_balance(world, ANN), WORLD_BALANCE - 1);
    world_close(world);
}

/* Two ledgers execute the same random transactions. One has no verdicts and is restarted often, as
 * if it replayed its log. The other gets each verdict by a random key that the account has had. */
static void early_verdicts_change_no_result(void **unused)
{
    enum { COMMITS = 150, KEYS_MAX = COMMITS + 1 };
    (void)unused;
    struct world *worlds[2] = {accounts_world_open(), accounts_world_open()};
    struct cr_prng prng = cr_prng_stream(3, 1, 0);
    uint32_t keys[KEYS_MAX] = {ANN}, keys_count = 1, pending = 0, stale = 0;
    void *memory = NULL;
    for (uint32_t commit = 0; commit < COMMITS; commit++) {
        const uint32_t signer = keys[keys_count - 1 - cr_prng_below(&prng, cr_min(keys_count, 2))];
        const uint32_t seen = keys[keys_count - 1 - cr_prng_below(&prng, cr_min(keys_count, 3))];
        const bool changes = cr_prng_below(&prng, 8) == 0, closes = cr_prng_below(&prng, 4) == 0;
        const uint32_t new = ANN + 3 * (NEW + commit); /* of the same algorithm */
        const bool is_valid = signer == keys[keys_count - 1];
        worlds[1]->verdicts[0] = signer == seen ? CR_SIG_VALID : CR_SIG_INVALID;
        stale += (signer == seen) != is_valid;
        for (uint32_t i = 0; i < 2; i++) {
            worlds[i]->closing = closes;
            worlds[i]->unchecked = true;
            assert_int_equal(send_signed(worlds[i], ANN, signer,
                                         changes ? op_key(worlds[i], ANN, new) : op_nothing()),
                             is_valid ? CR_RESULT_OK : CR_RESULT_BAD_SIGNATURE);
        }
        expect_same_head(world_head(worlds[0]), world_head(worlds[1]));
        if (changes && is_valid) pending = new;
        if (closes && pending != 0) keys[keys_count++] = pending;
        if (closes) pending = 0;
        const struct cr_ledger_head head = *world_head(worlds[0]);
        free(memory);
        memory = world_restart(worlds[0], &head);
    }
    assert_true(keys_count > 4 && stale > 20);
    free(memory);
    world_close(worlds[0]);
    world_close(worlds[1]);
}

/* The ledger has cached the account with its first key when that is replaced. */
static void a_verdict_about_the_first_key_ends_with_it(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    end_epoch(world);
    for (uint32_t i = 0; i < 2; i++) {
        world->verdicts[0] = CR_SIG_VALID;
        EXPECT(send_signed(world, ANN, ANN, op_nothing()), BAD_SIGNATURE);
        world->verdicts[0] = CR_SIG_INVALID;
        EXPECT(send_signed(world, ANN, NEW, op_nothing()), OK);
    }
    /* Nor does the old key come back by a REGISTER of its own. */
    EXPECT(send_signed(world, ANN, ANN, op_register(test_key(ANN))), BAD_SIGNATURE);
    world_close(world);
}

/* A thief that has the key could otherwise cancel each new key of the guardian. */
static void a_guardian_waits_two_ends_and_has_the_last_word(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    EXPECT(send_op(world, SAFE, op_key(world, ANN, NEW)), OK);
    end_epoch(world);
    EXPECT(send_op(world, ANN, op_flags(ANN, false, true)), GUARDIAN_DECIDES);
    EXPECT(send_op(world, ANN, op_key(world, ANN, THIEF)), GUARDIAN_DECIDES);
    EXPECT(send_op(world, ANN, op_recovery(ANN, STRANGER)), GUARDIAN_DECIDES);
    assert_true(has_key(world, ANN, ANN));
    end_epoch(world);
    assert_true(has_key(world, ANN, NEW));
    EXPECT(send_signed(world, ANN, NEW, op_key(world, ANN, OTHER)), OK);
    world_close(world);
}

static void an_organisation_is_the_only_guardian(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    enrol(world, SAFE, OTHER);
    EXPECT(send_op(world, STRANGER, op_key(world, OTHER, NEW)), NOT_OWNER);
    EXPECT(send_op(world, OTHER, op_recovery(OTHER, STRANGER)), GUARDIAN_DECIDES);
    EXPECT(send_op(world, SAFE, op_key(world, OTHER, NEW)), OK);
    end_epoch(world);
    assert_true(has_key(world, OTHER, OTHER));
    end_epoch(world);
    assert_true(has_key(world, OTHER, NEW));
    world_close(world);
}

/* A thief has the key of ANN and names its own key and recovery account. SAFE reacts in the same
 * epoch, first with a lock alone. */
static void a_lock_stops_a_thief_at_the_next_transaction(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    const struct cr_op lock = op_flags(ANN, true, false), cancel = op_flags(ANN, false, true);
    struct cr_op theft = op_key(world, ANN, THIEF);
    theft.other = test_account(STRANGER);
    EXPECT(send_op(world, ANN, theft), OK);
    const struct {
        uint32_t person;
        const struct cr_op *op;
    } steps[] = {{SAFE, &lock}, {ANN, &cancel}};
    for (size_t i = 0; i < CR_COUNT_OF(steps); i++) {
        tx_begin(world, steps[i].person, 0);
        cr_tx_add(&world->builder, steps[i].op);
        tx_end(world);
    }
    end_epoch(world);
    EXPECT(world->results[1].result, ACCOUNT_LOCKED);
    assert_false(world->results[1].authentic);
    assert_true(has_key(world, ANN, ANN));
    EXPECT(send_op(world, STRANGER, cancel), NOT_OWNER);

    EXPECT(send_op(world, SAFE, op_key(world, ANN, NEW)), OK);
    end_epoch(world);
    EXPECT(send_op(world, ANN, cancel), ACCOUNT_LOCKED);
    end_epoch(world);
    EXPECT(send_signed(world, ANN, NEW, op_nothing()), OK);
    world_close(world);
}

static void a_guardian_can_undo_a_lock(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    EXPECT(send_op(world, ANN, op_flags(ANN, true, false)), OK);
    end_epoch(world);
    EXPECT(send_op(world, ANN, op_nothing()), ACCOUNT_LOCKED);
    EXPECT(send_op(world, SAFE, op_flags(ANN, false, true)), OK);
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    world_close(world);
}

/* The thief acts in the closing commit, so its key holds at once. SAFE has until RECOVERY_MS. */
static void a_thief_cannot_get_rid_of_the_guardian_in_time(void **unused)
{
    (void)unused;
    for (uint32_t is_late = 0; is_late <= 1; is_late++) {
        struct world *world = open_guarded();
        struct cr_op theft = op_key(world, ANN, THIEF);
        theft.other = test_account(STRANGER);
        world->closing = true;
        EXPECT(send_op(world, ANN, theft), OK);
        EXPECT(send_signed(world, ANN, THIEF, op_nothing()), OK);
        end_epochs(world, RECOVERY_MS / WORLD_EPOCH_MS - 1 + is_late);
        assert_int_equal(send_op(world, SAFE, op_flags(ANN, true, false)),
                         is_late ? CR_RESULT_NOT_OWNER : CR_RESULT_OK);
        end_epochs(world, 2);
        assert_int_equal(send_op(world, STRANGER, op_flags(ANN, false, true)),
                         is_late ? CR_RESULT_OK : CR_RESULT_NOT_OWNER);
        world_close(world);
    }
}

static void changes_of_one_side_add_up(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    EXPECT(send_op(world, ANN, op_recovery(ANN, ANN)), OK); /* none */
    end_epoch(world);
    assert_true(has_key(world, ANN, NEW));
    EXPECT(send_op(world, SAFE, op_flags(ANN, false, false)), OK);
    end_epochs(world, RECOVERY_MS / WORLD_EPOCH_MS);
    EXPECT(send_op(world, SAFE, op_flags(ANN, false, false)), NOT_OWNER);
    world_close(world);
}

static void a_lock_that_nobody_could_lift_is_refused(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    struct cr_op op = op_recovery(ANN, ANN);
    op.flags[0] = true;
    EXPECT(send_op(world, ANN, op), NO_GUARDIAN);
    EXPECT(send_op(world, STRANGER, op_flags(STRANGER, true, false)), NO_GUARDIAN);
    op = op_key(world, STRANGER, NEW);
    op.flags[0] = true;
    EXPECT(send_op(world, STRANGER, op), OK);
    end_epoch(world);
    EXPECT(send_signed(world, STRANGER, NEW, op_nothing()), OK);
    world_close(world);
}

/* Two accounts guard each other; then an account is needed by the group that guards it. */
static void a_lock_needs_a_guardian_that_can_still_act(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    const struct cr_genesis_group rule = rule_of(2, SAFE, 3);
    struct cr_op op = op_recovery(STRANGER, 0);
    op.other = create_group(world, &rule);
    EXPECT(send_op(world, STRANGER, op), OK);
    EXPECT(send_op(world, SAFE, op_recovery(SAFE, ANN)), OK);
    end_epoch(world);
    EXPECT(send_op(world, ANN, op_flags(SAFE, true, false)), OK);
    EXPECT(send_op(world, ANN, op_flags(ANN, true, false)), NO_GUARDIAN);
    EXPECT(send_op(world, STRANGER, op_flags(STRANGER, true, false)), NO_GUARDIAN);
    EXPECT(send_op(world, ANN, op_flags(SAFE, false, true)), OK);
    EXPECT(send_op(world, STRANGER, op_flags(STRANGER, true, false)), OK);
    world_close(world);
}

/* The thief has read the proof in a proposal of the guardian, and names that key first. */
static void a_key_that_never_held_is_free_again(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    EXPECT(send_op(world, ANN, op_flags(ANN, false, true)), OK);
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    EXPECT(send_op(world, SAFE, op_key(world, ANN, NEW)), OK);
    end_epochs(world, 2);
    assert_true(has_key(world, ANN, NEW));
    world_close(world);
}

static void a_proof_serves_one_purpose(void **unused)
{
    (void)unused;
    struct world *world = open_world();
    EXPECT(send_op(world, 0, op_quota(test_account(SAFE), NO_LIMITS)), OK);
    struct cr_op op = op_key(world, SAFE, NEW);
    op.type = CR_OP_ENROL;
    EXPECT(send_op(world, SAFE, op), BAD_PROOF);
    op = op_enrol(world, SAFE, NEW);
    op.type = CR_OP_KEY;
    op.to = test_account(SAFE);
    EXPECT(send_op(world, SAFE, op), BAD_PROOF);
    world_close(world);
}

static void no_key_is_used_twice(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_op own = op_flags(ANN, false, false);
    const struct cr_genesis_validator *validator = &world->genesis.validators[0];
    EXPECT(send_op(world, ANN, op_key(world, ANN, ANN)), KNOWN_KEY);
    EXPECT(send_op(world, ANN, op_key(world, ANN, SAFE)), KNOWN_KEY);
    EXPECT(send_op(world, ANN, with_key(world, own, validator->consensus_key, own.to)), KNOWN_KEY);
    EXPECT(send_op(world, ANN, with_key(world, own, validator->transport_key, own.to)), KNOWN_KEY);
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    for (uint32_t epoch = 0; epoch < 2; epoch++) { /* while it is pending, and in force */
        EXPECT(send_op(world, SAFE, op_key(world, SAFE, NEW)), KNOWN_KEY);
        EXPECT(send_op(world, NEW, op_register(test_key(NEW))), KNOWN_KEY);
        assert_false(world_has_account(world, NEW));
        end_epoch(world);
    }
    EXPECT(send_op(world, 0, op_quota(test_account(SAFE), NO_LIMITS)), OK);
    EXPECT(send_op(world, SAFE, op_enrol(world, SAFE, NEW)), KNOWN_KEY);
    EXPECT(send_signed(world, ANN, NEW, op_key(world, ANN, ANN)), KNOWN_KEY);
    world_close(world);
}

/* A refused KEY does not use up its key. */
static void bad_operations_change_nothing(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_genesis_group rule = rule_of(1, ANN, 1);
    const struct cr_op own = op_flags(ANN, true, false);
    EXPECT(send_op(world, ANN, with_key(world, own, test_key(NEW), test_account(SAFE))), BAD_PROOF);
    struct cr_op op = op_key(world, ANN, NEW);
    op.proof = NULL;
    op.proof_bytes = 0;
    EXPECT(send_op(world, ANN, op), BAD_PROOF);
    EXPECT(send_op(world, ANN, op_recovery(ANN, THIEF)), UNKNOWN_RECEIVER);
    EXPECT(send_op(world, STRANGER, op_key(world, ANN, NEW)), NOT_OWNER);
    EXPECT(send_op(world, 0, op_key(world, ANN, NEW)), NOT_OWNER);
    EXPECT(send_op(world, ANN, op_key(world, THIEF, NEW)), NOT_OWNER);

    const struct cr_hash group = create_group(world, &rule);
    op = with_key(world, (struct cr_op){.type = CR_OP_KEY, .to = group}, test_key(NEW), group);
    const struct draft draft = draft_of(world, group, op);
    assert_int_equal(propose(world, ANN, &draft), 0);
    EXPECT(get_proposal(world, &draft).last_result, NOT_OWNER);
    EXPECT(send_op(world, ANN, op_key(world, ANN, NEW)), OK);
    world_close(world);
}

/* Its node must be able to sign signals and reports. */
static void the_account_of_a_consensus_key_keeps_it(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    const struct cr_public_key *key = &world->genesis.validators[1].consensus_key;
    const struct cr_op lock = {.type = CR_OP_KEY, .to = test_validator_id(1), .flags = {true}};
    EXPECT(send_as_validator(world, 1, op_register(*key)), OK);
    EXPECT(send_as_validator(world, 1, lock), KNOWN_VALIDATOR);
    EXPECT(send_as_validator(world, 1, with_key(world, lock, test_key(NEW), lock.to)),
           KNOWN_VALIDATOR);

    /* And the key of an account does not become a consensus key, where no guardian could lock
     * it. */
    EXPECT(send_op(world, 4, op_key(world, 4, NEW)), OK);
    for (uint32_t person = 1; person <= 4; person += 3) {
        const struct cr_public_key old = test_key(person);
        struct cr_profile profile = test_validator(SEATS);
        profile.consensus_key = old.bytes;
        tx_begin(world, 0, 0);
        tx_add_validator(world, &profile, 1);
        EXPECT(tx_run(world), KNOWN_KEY);
    }
    world_close(world);
}

static void any_number_of_keys_change_at_one_end_of_an_epoch(void **unused)
{
    enum { COUNT = 1100, FIRST = 10000, NEXT = 20000 };
    (void)unused;
    struct world *world = open_world();
    world->unchecked = true;
    for (uint32_t i = 0; i < COUNT; i++) {
        const struct cr_op op = op_key(world, FIRST + i, NEXT + i);
        tx_begin(world, FIRST + i, 0);
        tx_register(world, FIRST + i);
        cr_tx_add(&world->builder, &op);
        tx_end(world);
    }
    world_commit(world);
    world->unchecked = false;
    end_epoch(world);
    for (uint32_t i = 0; i < COUNT; i++)
        assert_true(has_key(world, FIRST + i, NEXT + i));
    world_close(world);
}

/* ---- LEAVE ---- */

static void an_organisation_lets_an_account_go_at_once(void **unused)
{
    (void)unused;
    struct world *world = open_world();
    enrol(world, SAFE, OTHER);
    EXPECT(
        send_op(world, 0, op_quota(test_account(SAFE), (struct cr_quota){INT64_MAX, INT64_MAX, 1})),
        OK);
    EXPECT(send_op(world, SAFE, op_enrol(world, SAFE, NEW)), TOO_MANY);
    EXPECT(send_op(world, STRANGER, op_leave(OTHER)), NOT_OWNER);
    EXPECT(send_op(world, ANN, op_leave(ANN)), NO_SUCH_ORGANISATION);
    EXPECT(send_op(world, SAFE, op_flags(OTHER, true, false)), OK);
    EXPECT(send_op(world, SAFE, op_leave(OTHER)), NO_GUARDIAN);
    EXPECT(send_op(world, SAFE, op_flags(OTHER, false, true)), OK);
    EXPECT(send_op(world, SAFE, op_leave(OTHER)), OK);
    EXPECT(send_op(world, SAFE, op_flags(OTHER, true, false)), NOT_OWNER);
    EXPECT(send_op(world, SAFE, op_enrol(world, SAFE, NEW)), OK);
    EXPECT(send_op(world, OTHER, op_recovery(OTHER, ANN)), OK);
    world_close(world);
}

/* A thief cannot leave either, because a cancel of the organisation ends the notice. */
static void an_account_leaves_after_its_notice(void **unused)
{
    (void)unused;
    struct world *world = open_world();
    enrol(world, SAFE, OTHER);
    for (uint32_t objects = 2; objects-- > 0;) {
        EXPECT(send_op(world, OTHER, op_leave(OTHER)), OK);
        end_epochs(world, RECOVERY_MS / WORLD_EPOCH_MS - 1);
        EXPECT(send_op(world, OTHER, op_leave(OTHER)), TOO_EARLY);
        EXPECT(send_op(world, SAFE, op_flags(OTHER, false, objects)), OK);
        end_epochs(world, 2);
    }
    EXPECT(send_op(world, OTHER, op_leave(OTHER)), OK);
    EXPECT(send_op(world, SAFE, op_flags(OTHER, true, false)), NOT_OWNER);
    world_close(world);
}

static void a_notice_that_is_not_used_lapses(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_new();
    world->epoch_ms = world->genesis.params.epoch_ms = 7 * CR_DAY_MS;
    cr_ledger_start_genesis(world->ledger);
    enrol(world, SAFE, OTHER);
    EXPECT(send_op(world, OTHER, op_leave(OTHER)), OK);
    end_epochs(world, 3);
    EXPECT(send_op(world, OTHER, op_leave(OTHER)), OK); /* a new notice */
    EXPECT(send_op(world, SAFE, op_flags(OTHER, true, false)), OK);
    world_close(world);
}

static void a_lock_drops_what_the_decider_has_decided(void **unused)
{
    (void)unused;
    enum { DECIDING = 0 };
    struct world *world = open_world();
    const struct cr_hash decider = test_account(DECIDING);
    EXPECT(send_op(world, DECIDING, op_recovery(DECIDING, SAFE)), OK);
    end_epoch(world);
    EXPECT(send_op(world, DECIDING,
                   (struct cr_op){.type = CR_OP_DECIDER, .to = test_account(STRANGER)}),
           OK);
    EXPECT(send_op(world, SAFE, op_flags(DECIDING, true, false)), OK);
    end_epoch(world);
    const struct cr_settings settings = cr_settings_running(&world->genesis, &world->host.state);
    assert_true(cr_hash_equal(&settings.decider, &decider));
    world_close(world);
}

static void a_locked_guardian_has_its_own_stand_in(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    EXPECT(send_op(world, SAFE, op_recovery(SAFE, STRANGER)), OK);
    end_epoch(world);
    EXPECT(send_op(world, SAFE, op_key(world, ANN, THIEF)), OK);
    EXPECT(send_op(world, STRANGER, op_flags(ANN, false, true)), NOT_OWNER);
    EXPECT(send_op(world, STRANGER, op_flags(SAFE, true, false)), OK);
    EXPECT(send_op(world, STRANGER, op_flags(ANN, false, true)), OK);
    end_epochs(world, 2);
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    world_close(world);
}

static void a_thief_gains_nothing_by_sending_the_new_key_first(void **unused)
{
    (void)unused;
    struct world *world = open_guarded();
    struct cr_op stolen = op_key(world, ANN, NEW);
    stolen.other = test_account(STRANGER);
    EXPECT(send_op(world, ANN, stolen), OK);
    end_epoch(world);
    EXPECT(send_signed(world, ANN, NEW, op_key(world, ANN, NEW)), KNOWN_KEY);
    EXPECT(send_op(world, SAFE, op_key(world, ANN, NEW)), OK);
    end_epochs(world, 7);
    EXPECT(send_signed(world, ANN, NEW, op_nothing()), OK);
    EXPECT(send_op(world, STRANGER, op_flags(ANN, true, false)), NOT_OWNER);
    EXPECT(send_op(world, SAFE, op_flags(ANN, true, false)), OK);
    world_close(world);
}

/* Otherwise a thief could take the account out of the organisation that is recovering it. */
static void an_account_cannot_leave_while_its_key_is_replaced(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    enrol(world, SAFE, OTHER);
    EXPECT(send_op(world, SAFE, op_key(world, OTHER, NEW)), OK);
    EXPECT(send_op(world, OTHER, op_leave(OTHER)), GUARDIAN_DECIDES);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_key_holds_from_the_next_epoch),
        cmocka_unit_test(early_verdicts_change_no_result),
        cmocka_unit_test(a_verdict_about_the_first_key_ends_with_it),
        cmocka_unit_test(a_guardian_waits_two_ends_and_has_the_last_word),
        cmocka_unit_test(an_organisation_is_the_only_guardian),
        cmocka_unit_test(a_lock_stops_a_thief_at_the_next_transaction),
        cmocka_unit_test(a_guardian_can_undo_a_lock),
        cmocka_unit_test(a_thief_cannot_get_rid_of_the_guardian_in_time),
        cmocka_unit_test(changes_of_one_side_add_up),
        cmocka_unit_test(a_lock_that_nobody_could_lift_is_refused),
        cmocka_unit_test(a_lock_needs_a_guardian_that_can_still_act),
        cmocka_unit_test(a_key_that_never_held_is_free_again),
        cmocka_unit_test(a_proof_serves_one_purpose),
        cmocka_unit_test(no_key_is_used_twice),
        cmocka_unit_test(bad_operations_change_nothing),
        cmocka_unit_test(the_account_of_a_consensus_key_keeps_it),
        cmocka_unit_test(any_number_of_keys_change_at_one_end_of_an_epoch),
        cmocka_unit_test(an_organisation_lets_an_account_go_at_once),
        cmocka_unit_test(an_account_leaves_after_its_notice),
        cmocka_unit_test(a_notice_that_is_not_used_lapses),
        cmocka_unit_test(a_lock_drops_what_the_decider_has_decided),
        cmocka_unit_test(a_locked_guardian_has_its_own_stand_in),
        cmocka_unit_test(a_thief_gains_nothing_by_sending_the_new_key_first),
        cmocka_unit_test(an_account_cannot_leave_while_its_key_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
