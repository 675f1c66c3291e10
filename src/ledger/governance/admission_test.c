/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/admission.h"

#include "ledger/governance/organisations.h"
#include "ledger/testing/accounts.h"

enum { BANK = 1, STRANGER = 2, ANN = 100, BOB = 103, WINDOW = 50, WINDOW_MS = 10 * WINDOW };

/* BANK has enrolled ANN and BOB, and has this quota. A window takes WINDOW commits, and the last
 * one has ended. */
static struct world *open_with(struct cr_quota quota)
{
    struct world *world = accounts_world_new();
    chain_set(world, "quota_window_ms", WINDOW_MS);
    cr_ledger_start_genesis(world->ledger);
    enrol(world, BANK, ANN);
    enrol(world, BANK, BOB);
    EXPECT(send_op(world, 0, op_quota(test_account(BANK), quota)), OK);
    world_skip_to(world, 2 * WINDOW - 1);
    return world;
}

static struct cr_organisation get_organisation(const struct world *world, uint32_t person)
{
    const struct cr_hash id = test_account(person);
    struct cr_organisation organisation;
    assert_true(cr_organisations_find(&world->host.state, &id, &organisation));
    return organisation;
}

static void add_op(struct world *world, uint32_t person, struct cr_op op)
{
    tx_begin(world, person, 0);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
}

/* The last commit of a window refuses what the first one of the next executes, with the same id. */
static void a_quota_is_exact_at_the_edges_of_a_window(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){3, INT64_MAX, 2});
    const struct cr_public_key key = test_key(ANN);
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    world_skip_to(world, 3 * WINDOW - 2);
    const struct cr_tx late = tx_fields(world, ANN, WORLD_TTL);
    add_op(world, BOB, op_nothing());
    add_op(world, BANK, op_nothing());
    add_signed(world, &late, &key, op_nothing());
    add_op(world, STRANGER, op_nothing());
    world_commit(world);
    EXPECT(world->results[1].result, OK);
    EXPECT(world->results[2].result, OVER_QUOTA);
    EXPECT(world->results[3].result, OK);
    assert_int_equal(get_organisation(world, BANK).usage.transactions, 3);

    add_signed(world, &late, &key, op_nothing());
    world_commit(world);
    EXPECT(world->results[0].result, OK);
    assert_int_equal(get_organisation(world, BANK).usage.since_commit, 3 * WINDOW);
    assert_int_equal(get_organisation(world, BANK).usage.transactions, 1);
    world_close(world);
}

/* Neither a chain that makes no commits nor one that makes many changes the length of a window. */
static void a_window_is_a_time(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){1, INT64_MAX, 2});
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    for (uint32_t i = 0; i < 2 * WINDOW; i++) {
        world->waited_ms -= 9; /* a commit in each ms */
        EXPECT(send_op(world, ANN, op_nothing()), OVER_QUOTA);
    }
    world->waited_ms += WINDOW_MS;
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    world_close(world);
}

/* Waiting would not help a transaction that is larger than the whole quota. */
static void a_transaction_above_the_quota_is_told_so(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){1, 1, 2});
    EXPECT(send_op(world, ANN, op_nothing()), ABOVE_QUOTA);
    assert_false(world->results[0].authentic);
    world_close(world);
}

/* The state does not show it, so a node that restarts in between could not know of that window. */
static void a_refused_transaction_begins_no_window(void **unused)
{
    static const uint8_t value[8000];
    (void)unused;
    struct world *world = open_with((struct cr_quota){1, sizeof value, 2});
    tx_begin(world, ANN, 0);
    tx_put_bytes(world, "large", value, sizeof value);
    EXPECT(tx_run(world), ABOVE_QUOTA);
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    assert_int_equal(get_organisation(world, BANK).usage.since_commit, world_head(world)->index);
    world_close(world);
}

static void a_quota_changes_only_the_amounts_that_it_names(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){1, 2, 3});
    const struct cr_quota changes[] = {{4, CR_NUMBER_STAYS, CR_NUMBER_STAYS},
                                       {CR_NUMBER_STAYS, 5, CR_NUMBER_STAYS},
                                       {CR_NUMBER_STAYS, CR_NUMBER_STAYS, 6}};
    const struct cr_quota expected[] = {{4, 2, 3}, {4, 5, 3}, {4, 5, 6}};
    for (size_t i = 0; i < CR_COUNT_OF(changes); i++) {
        EXPECT(send_op(world, 0, op_quota(test_account(BANK), changes[i])), OK);
        const struct cr_quota quota = get_organisation(world, BANK).quota;
        assert_memory_equal(&quota, &expected[i], sizeof quota);
    }
    world_close(world);
}

static void bytes_are_counted_to_the_last_one(void **unused)
{
    (void)unused;
    struct world *world = open_with(NO_LIMITS);
    add_op(world, ANN, op_nothing());
    const uint64_t bytes = world->payload_bytes - 4;
    world_close(world);
    const struct {
        struct cr_quota quota;
        uint32_t executed;
    } cases[] = {{{0, INT64_MAX, 0}, 0},         {{1, INT64_MAX, 0}, 1},
                 {{INT64_MAX, 0, 0}, 0},         {{INT64_MAX, bytes, 0}, 1},
                 {{INT64_MAX, 2 * bytes, 0}, 2}, {{INT64_MAX, 2 * bytes - 1, 0}, 1},
                 {{INT64_MAX, INT64_MAX, 0}, 3}};
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        world = open_with(cases[i].quota);
        for (uint32_t k = 0; k < 3; k++) {
            assert_int_equal(send_op(world, ANN, op_nothing()),
                             k < cases[i].executed ? CR_RESULT_OK : CR_RESULT_OVER_QUOTA);
        }
        if (cases[i].executed > 0)
            assert_int_equal(get_organisation(world, BANK).usage.bytes, cases[i].executed * bytes);
        world_close(world);
    }
}

/* A validator orders all that it is given: forged copies, repeats, and far more than the quota.
 * Three transactions are executed and counted, as with a validator that checks them. */
static void a_validator_that_lets_everything_pass_gains_nothing(void **unused)
{
    (void)unused;
    struct world *worlds[2] = {open_with((struct cr_quota){3, INT64_MAX, 2}),
                               open_with((struct cr_quota){3, INT64_MAX, 2})};
    for (uint32_t i = 0; i < 2; i++) {
        struct world *world = worlds[i];
        for (uint32_t k = 0; k < 3; k++) {
            const uint32_t before = world->payload_bytes;
            tx_begin(world, k == 1 ? BOB : ANN, 0);
            tx_put(world, "a", "paid");
            tx_end(world);
            const uint32_t count = world->payload_bytes - before - 4;
            if (i == 1) tx_raw(world, world->payload + before + 4, count);
        }
    }
    for (uint32_t k = 0; k < 100; k++) {
        tx_begin(worlds[1], k % 2 ? ANN : BOB, CR_TX_INDEPENDENT);
        tx_put(worlds[1], "b", "more");
        worlds[1]->forged = k % 3 == 0;
        tx_end(worlds[1]);
    }
    world_commit(worlds[0]);
    world_commit(worlds[1]);
    world_expect(worlds[1], "b", NULL, 0, 0);
    const struct cr_organisation fair = get_organisation(worlds[0], BANK);
    const struct cr_organisation lax = get_organisation(worlds[1], BANK);
    assert_memory_equal(&fair, &lax, sizeof fair);
    assert_int_equal(lax.usage.transactions, 3);
    uint32_t executed = 0;
    for (uint32_t k = 0; k < worlds[1]->results_count; k++)
        executed += worlds[1]->results[k].authentic;
    assert_int_equal(executed, 3);
    world_close(worlds[0]);
    world_close(worlds[1]);
}

/* Otherwise anybody could use up the quota of an organisation. */
static void forged_transactions_are_not_counted(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){1, INT64_MAX, 2});
    tx_begin(world, ANN, 0);
    tx_put(world, "a", "forged");
    world->forged = true;
    EXPECT(tx_run(world), BAD_SIGNATURE);
    EXPECT(send_op(world, ANN, op_nothing()), OK);
    world_close(world);
}

/* More organisations than the cache has places, whose quotas change between their transactions.
 * Each result and each count is that of plain arrays. */
static void counts_follow_a_model(void **unused)
{
    enum { FIRST = 200, ORGANISATIONS = 150, COMMITS = 3 * WINDOW, TXS = 20 };
    (void)unused;
    struct world *world = open_with(NO_LIMITS);
    struct cr_prng prng = cr_prng_stream(3, 2, 0);
    uint64_t quota[ORGANISATIONS], used[ORGANISATIONS] = {0}, since[ORGANISATIONS] = {0};
    enum cr_result expected[TXS];
    for (uint32_t i = 0; i < ORGANISATIONS; i++) {
        quota[i] = i % 5;
        add_op(world, FIRST + i, op_register(test_key(FIRST + i)));
        add_op(world, 0, op_quota(test_account(FIRST + i), (struct cr_quota){i % 5, INT64_MAX, 0}));
    }
    world->unchecked = true;
    world->epoch_ms = 0;
    world_commit(world);
    for (uint32_t commit = 0; commit < COMMITS; commit++) {
        for (uint32_t k = 0; k < TXS; k++) {
            const uint32_t i = (uint32_t)cr_prng_below(&prng, ORGANISATIONS);
            const bool is_quota = cr_prng_below(&prng, 10) == 0;
            if (is_quota) quota[i] = cr_prng_below(&prng, 6);
            const uint64_t before = commit < since[i] + WINDOW ? used[i] : 0;
            expected[k] = is_quota || before < quota[i] ? CR_RESULT_OK : CR_RESULT_OVER_QUOTA;
            if (!is_quota && before < quota[i]) used[i] = before + 1;
            if (!is_quota && before < quota[i] && before == 0) since[i] = commit;
            const struct cr_quota next = {quota[i], INT64_MAX, 0};
            add_op(world, is_quota ? 0 : FIRST + i,
                   is_quota ? op_quota(test_account(FIRST + i), next) : op_nothing());
        }
        world->closing = commit % 7 == 0;
        world_commit(world);
        for (uint32_t k = 0; k < TXS; k++)
            assert_int_equal(world->results[k].result, expected[k]);
    }
    for (uint32_t i = 0; i < ORGANISATIONS; i++)
        assert_int_equal(get_organisation(world, FIRST + i).usage.transactions, used[i]);
    world_close(world);
}

static void no_quota_stops_the_registrar_or_what_a_node_sends(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_open();
    EXPECT(send_as_validator(world, 2, op_register(world->genesis.validators[2].consensus_key)),
           OK);
    EXPECT(send_op(world, 0, op_quota(test_validator_id(2), (struct cr_quota){0})), OK);
    EXPECT(send_op(world, 0, op_quota(test_account(0), (struct cr_quota){0})), OK);
    EXPECT(send_op(world, 0, op_quota(test_account(BANK), (struct cr_quota){0})), OK);
    EXPECT(send_op(world, BANK, op_nothing()), OVER_QUOTA);
    EXPECT(send_op(world, 0, op_nothing()), OK);
    EXPECT(send_as_validator(world, 2, op_nothing()), OVER_QUOTA);
    EXPECT(send_as_validator(world, 2,
                             (struct cr_op){.type = CR_OP_UNJAIL, .to = test_validator_id(2)}),
           NOT_JAILED);
    world_close(world);
}

static void only_the_registrar_gives_quotas(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_new();
    world->genesis.registrar = test_account(STRANGER);
    cr_ledger_start_genesis(world->ledger);
    EXPECT(send_op(world, 0, op_quota(test_account(BANK), NO_LIMITS)), NOT_OPERATOR);
    EXPECT(send_op(world, STRANGER, op_quota(test_account(ANN), NO_LIMITS)), UNKNOWN_RECEIVER);
    EXPECT(send_op(world, STRANGER, op_quota(test_account(BANK), NO_LIMITS)), OK);
    world_close(world);
}

static void enrolment_needs_room_and_the_consent_of_the_key(void **unused)
{
    (void)unused;
    struct world *world = open_with((struct cr_quota){100, INT64_MAX, 3});
    EXPECT(send_op(world, STRANGER, op_enrol(world, STRANGER, 110)), NO_SUCH_ORGANISATION);
    EXPECT(send_op(world, ANN, op_enrol(world, ANN, 110)), NO_SUCH_ORGANISATION);
    EXPECT(send_op(world, BANK, op_enrol(world, STRANGER, 110)), BAD_PROOF);
    EXPECT(send_op(world, BANK, op_enrol(world, BANK, STRANGER)), ALREADY_REGISTERED);
    EXPECT(send_op(world, BANK, op_enrol(world, BANK, 110)), OK);
    EXPECT(send_op(world, BANK, op_enrol(world, BANK, 111)), TOO_MANY);
    assert_int_equal(get_organisation(world, BANK).enrolled, 3);
    assert_int_equal(world_balance(world, 110), 0);
    world_close(world);
}

/* The organisation is in the genesis. The refused transaction is independent, so its PUT would run
 * if only the REGISTER failed. */
static void with_admission_only_enrolled_accounts_and_validators_exist(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_new();
    chain_set(world, "admission", 1);
    world->genesis.organisations_count = 1;
    world->genesis.organisations[0] =
        (struct cr_genesis_organisation){test_account(BANK), NO_LIMITS};
    cr_ledger_start_genesis(world->ledger);
    const struct cr_tx fields = tx_fields(world, ANN, WORLD_TTL);
    for (uint32_t is_enrolled = 0; is_enrolled <= 1; is_enrolled++) {
        struct cr_tx independent = fields;
        independent.flags = CR_TX_INDEPENDENT;
        tx_begin_with(world, test_key(ANN).alg, &independent);
        tx_register(world, ANN);
        tx_put(world, "a", "b");
        assert_int_equal(tx_run(world), is_enrolled ? CR_RESULT_OK : CR_RESULT_NOT_ADMITTED);
        world_expect(world, "a", is_enrolled ? "b" : NULL, ANN, world_head(world)->index);
        if (!is_enrolled) EXPECT(send_op(world, BANK, op_enrol(world, BANK, ANN)), OK);
    }
    EXPECT(send_as_validator(world, 0, op_register(world->genesis.validators[0].consensus_key)),
           OK);
    world_close(world);
}

/* Otherwise an organisation could make accounts without a quota, by letting them leave. */
static void with_admission_an_account_that_has_left_needs_a_quota(void **unused)
{
    (void)unused;
    for (uint32_t admission = 0; admission <= 1; admission++) {
        struct world *world = accounts_world_new();
        chain_set(world, "admission", admission);
        cr_ledger_start_genesis(world->ledger);
        enrol(world, BANK, ANN);
        EXPECT(send_op(world, BANK, (struct cr_op){.type = CR_OP_LEAVE, .to = test_account(ANN)}),
               OK);
        EXPECT(send_op(world, 0, op_quota(test_account(BANK), (struct cr_quota){0})), OK);
        assert_int_equal(send_op(world, ANN, op_nothing()),
                         admission ? CR_RESULT_NOT_ADMITTED : CR_RESULT_OK);
        EXPECT(send_op(world, 0, op_quota(test_account(ANN), NO_LIMITS)), OK);
        EXPECT(send_op(world, ANN, op_nothing()), OK);
        world_close(world);
    }
}

static void with_admission_the_accounts_that_the_genesis_names_can_register(void **unused)
{
    (void)unused;
    struct world *world = accounts_world_new();
    chain_set(world, "admission", 1);
    world->genesis.operator_account = test_account(ANN);
    world->genesis.registrar = test_account(BOB);
    cr_ledger_start_genesis(world->ledger);
    EXPECT(send_op(world, ANN, op_register(test_key(ANN))), OK);
    EXPECT(send_op(world, BOB, op_register(test_key(BOB))), OK);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quota_is_exact_at_the_edges_of_a_window),
        cmocka_unit_test(a_window_is_a_time),
        cmocka_unit_test(a_transaction_above_the_quota_is_told_so),
        cmocka_unit_test(a_refused_transaction_begins_no_window),
        cmocka_unit_test(a_quota_changes_only_the_amounts_that_it_names),
        cmocka_unit_test(bytes_are_counted_to_the_last_one),
        cmocka_unit_test(a_validator_that_lets_everything_pass_gains_nothing),
        cmocka_unit_test(forged_transactions_are_not_counted),
        cmocka_unit_test(counts_follow_a_model),
        cmocka_unit_test(no_quota_stops_the_registrar_or_what_a_node_sends),
        cmocka_unit_test(only_the_registrar_gives_quotas),
        cmocka_unit_test(enrolment_needs_room_and_the_consent_of_the_key),
        cmocka_unit_test(with_admission_only_enrolled_accounts_and_validators_exist),
        cmocka_unit_test(with_admission_an_account_that_has_left_needs_a_quota),
        cmocka_unit_test(with_admission_the_accounts_that_the_genesis_names_can_register),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
