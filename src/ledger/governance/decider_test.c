/* SPDX-License-Identifier: Apache-2.0 */
/* Settings by epoch, who may change them, and the replacement of a lost deciding account. */
#include "ledger/governance/decider.h"

#include "ledger/entry.h"
#include "ledger/epochs/protocol.h"
#include "ledger/epochs/validators.h"
#include "ledger/named_entry.h"
#include "ledger/testing.h"
#include "ledger/view.h"
#include "wire/op_form.h"

enum { DECIDER = 0, OTHER = 1, THIRD = 2, UNREGISTERED = 9, MEMBERS = 4, STAKE = 10 };

static struct world *world;

static void prepare(void)
{
    world = world_new();
    world_set_validators(world, MEMBERS, STAKE);
    world_set_protocol(world, CR_PROTOCOL_2);
    world->host.newest_protocol = CR_PROTOCOL_2;
    world->genesis.operator_account = test_account(DECIDER);
    world->genesis.params.round_delay_us = 500;
    world->genesis.params.idle_delay_us = 10000000;
}

static int begin(void **state)
{
    (void)state;
    prepare();
    cr_ledger_start_genesis(world->ledger);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_close(world);
    return 0;
}

static void close_epochs(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        world->closing = true;
        world_commit(world);
    }
}

static struct cr_settings running(void)
{
    return cr_settings_running(&world->genesis, &world->host.state);
}

static struct cr_context context_now(void)
{
    static struct cr_view view;
    cr_view_init(&view, &world->genesis, &world->host.state, world_head(world), 0);
    return view.context;
}

static struct cr_settings next(void)
{
    const struct cr_context context = context_now();
    return cr_decider_next_settings(&context);
}

/* ---- SETTINGS ---- */

struct value {
    const char *name; /* NULL: an unknown id */
    uint64_t value;
};

static void add_settings(const struct value *values, size_t count)
{
    uint8_t bytes[CR_OP_SETTINGS_MAX * CR_SETTING_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    for (size_t i = 0; i < count; i++) {
        cr_write_le(&writer, values[i].name ? cr_setting_named(values[i].name)->id : 19, 2);
        cr_write_le(&writer, values[i].value, 8);
    }
    cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_SETTINGS,
                                               .value = bytes,
                                               .value_bytes = (uint32_t)writer.position});
}

/* Asserts that a refusal changes nothing. */
static enum cr_result set_as(uint32_t sender, const struct value *values, size_t count)
{
    const struct cr_settings before = next();
    tx_begin(world, sender, 0);
    add_settings(values, count);
    const enum cr_result result = tx_run(world);
    const struct cr_settings after = next();
    if (result != CR_RESULT_OK) assert_memory_equal(&before, &after, sizeof before);
    return result;
}
#define SET_AS(sender, ...) \
    set_as(sender, (struct value[]){__VA_ARGS__}, CR_COUNT_OF(((struct value[]){__VA_ARGS__})))
#define SET(...) SET_AS(DECIDER, __VA_ARGS__)

/* The bounds of docs/reference/settings.md and docs/spec/protocol-1.md, written down apart from the
 * table of the code. */
static const struct bounds {
    const char *name;
    uint32_t id;
    uint64_t least, most;
} all_bounds[] = {
    {"protocol", 1, CR_PROTOCOL_2, CR_PROTOCOL_2 + 1},
    {"epoch_ms", 2, 10000, 604800000},
    {"epoch_rounds", 3, 8, 1073741824},
    {"round_delay_us", 4, 500, 10000000},
    {"idle_delay_us", 5, 1000, 60000000},
    {"score_window", 6, 4, 10000},
    {"tx_ttl_max", 7, 16, 65536},
    {"payload_bytes_max", 8, 262144, 786432},
    {"admission", 16, 0, 1},
    {"quota_window", 17, 16, 65536},
    {"proposal_ttl_max", 18, 65536, 134217728},
    {"quota_window_ms", 20, 400, 31622400000},
    {"proposal_ttl_ms", 21, 1200000, 31622400000},
    {"takeover_ms", 22, 5000, 7776000000},
    {"recovery_ms", 23, 5000, 31622400000},
    {"economy", 32, 0, 1},
    {"vote_value", 33, 1, 4294967296},
    {"min_stake", 34, 1, 4611686018427387904},
    {"committee_max", 35, 4, 128},
    {"unbonding_epochs", 36, 2, 65535},
    {"jail_epochs", 37, 1, 65535},
    {"slash_cap_bps", 38, 3000, 10000},
    {"absent_epochs", 39, 0, 1000},
    {"half_life", 40, 1000, 268435456},
    {"emission", 41, 0, 281474976710656},
    {"burn_bps", 42, 0, 10000},
    {"fee_transaction", 43, 0, 4294967296},
    {"fee_operation", 44, 0, 4294967296},
    {"fee_kib", 45, 0, 4294967296},
    {"token_decimals", 46, 0, 9},
    {"open_joining", 47, 0, 1},
    {"unbonding_ms", 48, 5000, 31622400000},
    {"jail_ms", 49, 1, 31622400000},
    {"half_life_ms", 50, 1000, 31622400000},
    {"emission_ms", 51, 1, 31622400000},
    {"replace_ms", 52, 0, 3600000},
    {"fast_commits", 53, 0, 1},
};

static void run_at_bound(const struct cr_setting *setting, uint64_t bound, uint64_t beyond,
                         bool economy)
{
    (void)begin(NULL);
    if (economy) assert_int_equal(SET({"economy", 1}), CR_RESULT_OK);
    const struct cr_settings before = running();
    assert_int_equal(SET({setting->name, beyond}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({setting->name, bound}), CR_RESULT_OK);
    struct cr_settings now = running();
    assert_memory_equal(&now, &before, sizeof now);
    for (uint32_t epoch = 0; epoch < 3; epoch++) {
        close_epochs(1);
        now = running();
        assert_int_equal(cr_setting_get(&now, setting), bound);
    }
    (void)end(NULL);
}

/* Set up: each setting at each bound and one beyond it; from the economy's settings on with the
 * economy. Must hold: the bound is in force from the next epoch on, and three epochs end with all
 * invariants; the value beyond is refused. */
static void each_setting_works_at_both_bounds(void **state)
{
    (void)state;
    for (uint32_t i = CR_COUNT_OF(all_bounds); cr_setting_at(i) != NULL; i++)
        assert_false(cr_protocol_reaches(CR_PROTOCOL_2, cr_setting_at(i)->since));
    for (uint32_t i = 0; i < CR_COUNT_OF(all_bounds); i++) {
        const struct bounds *b = &all_bounds[i];
        const struct cr_setting *setting = cr_setting_at(i);
        assert_string_equal(setting->name, b->name);
        assert_int_equal(setting->id, b->id);
        run_at_bound(setting, b->least, b->least - 1, b->id > 32);
        run_at_bound(setting, b->most, b->most + 1, b->id > 32);
    }
}

/* Must hold: values are judged as they would be in force together, with those set before. */
static void settings_are_checked_together(void **state)
{
    (void)state;
    assert_int_equal(SET({"score_window", 50}, {NULL, 0}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"score_window", 50}, {"score_window", 50}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"epoch_rounds", 1}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"epoch_rounds", 0}), CR_RESULT_OK);
    assert_int_equal(SET({"idle_delay_us", 2000}, {"round_delay_us", 2001}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"idle_delay_us", 2000}, {"round_delay_us", 2000}), CR_RESULT_OK);
    assert_int_equal(SET({"round_delay_us", 2001}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"fee_transaction", 1}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"fee_operation", 1}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"fee_kib", 1}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"fee_kib", 1}, {"economy", 1}), CR_RESULT_OK);
    assert_int_equal(SET({"economy", 0}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"economy", 0}, {"fee_kib", 0}), CR_RESULT_OK); /* it has not begun */
    assert_int_equal(SET({"economy", 1}), CR_RESULT_OK);
    close_epochs(1);
    assert_int_equal(SET({"economy", 0}), CR_RESULT_BAD_SETTING);
    assert_int_equal(running().idle_delay_us, 2000);
}

/* Must hold: the transaction that undoes a change always has 2 s to arrive. */
static void the_life_of_transactions_cannot_get_too_short(void **state)
{
    (void)state;
    EXPECT(SET({"tx_ttl_max", 4000}), OK);
    close_epochs(1);
    EXPECT(SET({"tx_ttl_max", 3999}), BAD_SETTING);
    EXPECT(SET({"tx_ttl_max", 16}, {"round_delay_us", 125000}), OK);
    EXPECT(SET({"round_delay_us", 124999}), BAD_SETTING);
}

static void open_joining_does_not_go_with_admission(void **state)
{
    (void)state;
    EXPECT(SET({"admission", 1}), OK);
    EXPECT(SET({"open_joining", 1}), BAD_SETTING);
    EXPECT(SET({"open_joining", 1}, {"admission", 0}), OK);
}

/* Must hold: the conversions of docs/spec/protocol-1.md; and a later change of the epochs changes
 * no period. */
static void periods_in_commits_or_epochs_become_times(void **state)
{
    (void)state;
    EXPECT(SET({"quota_window", 100}, {"proposal_ttl_max", 100000}, {"unbonding_epochs", 7},
               {"jail_epochs", 3}, {"half_life", 2000}),
           OK);
    EXPECT(SET({"epoch_ms", UINT64_C(7) * WORLD_EPOCH_MS}), OK);
    const struct cr_settings settings = next();
    assert_int_equal(settings.quota_window_ms, 2500);
    assert_int_equal(settings.proposal_ttl_ms, 2500000);
    assert_int_equal(settings.unbonding_ms, 7 * WORLD_EPOCH_MS);
    assert_int_equal(settings.jail_ms, 3 * WORLD_EPOCH_MS);
    assert_int_equal(settings.half_life_ms, 50000);
    assert_int_equal(settings.emission_ms, WORLD_EPOCH_MS);
}

/* Set up: the entry lists one known and one unknown setting, as another protocol might write it. */
static void an_entry_may_have_another_list_of_settings(void **state)
{
    (void)state;
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_hash decider = test_account(OTHER);
    struct cr_writer entry =
        cr_named_begin((struct cr_entry_name){CR_ENTRY_SETTINGS, "\0", 1}, bytes);
    cr_named_set_version_2(&entry);
    cr_write_le(&entry, CR_PROTOCOL_2, 4);
    cr_write_hash(&entry, &decider);
    cr_write_hash(&entry, &decider);
    cr_write_le(&entry, 2, 2);
    const uint64_t items[][2] = {{46, 5}, {999, 1}};
    for (size_t i = 0; i < CR_COUNT_OF(items); i++) {
        cr_write_le(&entry, items[i][0], 2);
        cr_write_le(&entry, items[i][1], 8);
    }
    cr_named_put(&world->host.state, &entry);
    const struct cr_settings settings = running();
    assert_memory_equal(&settings.decider, &decider, sizeof decider);
    assert_int_equal(settings.token_decimals, 5);
    assert_int_equal(settings.absent_epochs, 4);
}

/* Set up: votes and balances that come to 2^63 - 1 at a vote_value of 2^31. Must hold: the economy
 * starts with that value and not with a greater one, in whichever order the two are set. */
static void the_economy_starts_only_if_all_money_fits(void **state)
{
    (void)state;
    const uint64_t value = UINT64_C(1) << 31;
    prepare();
    world->genesis.accounts[OTHER].balance =
        CR_BALANCE_MAX - value * MEMBERS * STAKE - (WORLD_ACCOUNTS - 1) * WORLD_BALANCE;
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(SET({"vote_value", value + 1}), CR_RESULT_OK);
    assert_int_equal(SET({"economy", 1}), CR_RESULT_BAD_SETTING);
    assert_int_equal(SET({"economy", 1}, {"vote_value", value}), CR_RESULT_OK);
    assert_int_equal(SET({"vote_value", value + 1}), CR_RESULT_BAD_SETTING);
    close_epochs(2);
    assert_int_equal(running().economy, 1);
}

static void a_failed_transaction_undoes_its_settings(void **state)
{
    (void)state;
    tx_begin(world, DECIDER, 0);
    add_settings(&(struct value){"admission", 1}, 1);
    tx_transfer(world, OTHER, WORLD_BALANCE + 1);
    assert_int_equal(tx_run(world), CR_RESULT_OVERDRAFT);
    close_epochs(1);
    assert_int_equal(running().admission, 0);
}

static enum cr_result put_with_ttl(uint64_t ttl)
{
    const struct cr_tx fields = tx_fields(world, OTHER, ttl);
    tx_begin_with(world, test_key(OTHER).alg, &fields);
    tx_put(world, "key", "value");
    return tx_run(world);
}

/* Set up: tx_ttl_max rises and falls again; the ledger restarts at each boundary. Must hold: the
 * limit is that of the epoch, and a transaction that outlives a higher limit never runs twice. */
static void the_lifetime_of_transactions_follows_the_epoch(void **state)
{
    (void)state;
    static uint8_t copy[8192];
    assert_int_equal(SET({"tx_ttl_max", 40}), CR_RESULT_OK);
    assert_int_equal(put_with_ttl(WORLD_TTL + 1), CR_RESULT_TTL_TOO_LONG);
    close_epochs(1);
    const struct cr_ledger_head head = *world_head(world);
    void *memory = world_restart(world, &head);
    assert_memory_equal(world_head(world), &head, sizeof head);
    assert_int_equal(put_with_ttl(41), CR_RESULT_TTL_TOO_LONG);
    assert_int_equal(put_with_ttl(40), CR_RESULT_OK);
    const uint64_t until = world_head(world)->index + 40;
    const uint32_t count = (uint32_t)cr_load_le(world->payload, 4);
    memcpy(copy, world->payload + 4, count);
    assert_int_equal(SET({"tx_ttl_max", 16}, {"round_delay_us", 125000}), CR_RESULT_OK);
    close_epochs(1);
    assert_int_equal(put_with_ttl(17), CR_RESULT_TTL_TOO_LONG);
    while (world_head(world)->index <= until) {
        tx_raw(world, copy, count);
        world_commit(world);
        assert_false(world->results[0].authentic);
    }
    free(memory);
}

/* Must hold: the table of an epoch has the hash of the settings in force in it, also after they
 * have changed again; that hash is the one of docs/spec/governance.md. */
static void the_table_of_an_epoch_covers_its_settings(void **state)
{
    (void)state;
    struct cr_hash hashes[3];
    for (uint32_t i = 0; i < 3; i++) {
        const struct cr_settings settings = running();
        struct cr_hasher hasher;
        cr_hasher_init(&hasher);
        cr_hasher_add(&hasher, "CST2", 4);
        cr_hasher_add_le(&hasher, CR_PROTOCOL_2, 4);
        cr_hasher_add(&hasher, &settings.decider, CR_HASH_BYTES);
        cr_hasher_add(&hasher, &settings.registrar, CR_HASH_BYTES);
        cr_hasher_add_le(&hasher, CR_COUNT_OF(all_bounds) - 5, 2);
        for (uint32_t k = 0; k < CR_COUNT_OF(all_bounds); k++) {
            if (cr_setting_at(k)->successor != 0) continue;
            cr_hasher_add_le(&hasher, all_bounds[k].id, 2);
            cr_hasher_add_le(&hasher, cr_setting_get(&settings, cr_setting_at(k)), 8);
        }
        hashes[i] = cr_hasher_end(&hasher);
        assert_int_equal(SET({"token_decimals", i + 1}), CR_RESULT_OK);
        close_epochs(1);
    }
    for (uint32_t i = 0; i < 3; i++) {
        struct cr_entry_committee committee;
        assert_true(cr_validators_stakes(&world->genesis, &world->host.state, 1 + i, &committee));
        assert_memory_equal(&committee.settings, &hashes[i], CR_HASH_BYTES);
        assert_false(cr_hash_equal(&hashes[i], &hashes[(i + 1) % 3]));
    }
}

/* Must hold: in protocol 2 a length of epochs outside its bounds counts as the nearest bound, and
 * protocol 1 takes it as it is. */
static void epochs_of_the_genesis_are_bounded(void **state)
{
    (void)state;
    static const uint32_t cases[][4] = {{0, 604800000, 0, 0},
                                        {1, 10000, 1, 8},
                                        {10001, 10001, 9, 9},
                                        {UINT32_MAX, 604800000, 1 << 30, 1 << 30}};
    for (uint32_t i = 0; i < CR_COUNT_OF(cases); i++) {
        world->genesis.params.epoch_ms = cases[i][0];
        world->genesis.params.epoch_rounds = cases[i][2];
        struct cr_params params =
            cr_settings_params(&world->genesis, &world->host.state, CR_PROTOCOL_2);
        assert_int_equal(params.epoch_ms, cases[i][1]);
        assert_int_equal(params.epoch_rounds, cases[i][3]);
        params = cr_settings_params(&world->genesis, &world->host.state, CR_PROTOCOL_1);
        assert_memory_equal(&params, &world->genesis.params, sizeof params);
    }
}

/* ---- DECIDER ---- */

static enum cr_result hand_over(uint32_t sender, struct cr_hash to, struct cr_hash registrar)
{
    tx_begin(world, sender, 0);
    cr_tx_add(&world->builder,
              &(struct cr_op){.type = CR_OP_DECIDER, .to = to, .other = registrar});
    return tx_run(world);
}

/* Runs the rule as an executed proposal of the group `validators` does. */
static enum cr_result take_over(uint32_t to)
{
    const struct cr_tx tx = {.account = cr_validators_group()};
    struct cr_context context = context_now();
    context.tx = &tx;
    return cr_decider_hand_over(&context,
                                &(struct cr_op){.type = CR_OP_DECIDER, .to = test_account(to)});
}

static void expect_accounts(struct cr_settings settings, uint32_t decider, uint32_t registrar)
{
    const struct cr_hash expected[] = {test_account(decider), test_account(registrar)};
    assert_memory_equal(&settings.decider, &expected[0], CR_HASH_BYTES);
    assert_memory_equal(&settings.registrar, &expected[1], CR_HASH_BYTES);
}

static const struct cr_hash none;

/* Must hold: only the deciding account of the running epoch decides, and it can name only accounts
 * that exist. */
static void the_role_passes_with_the_epoch(void **state)
{
    (void)state;
    assert_int_equal(hand_over(OTHER, test_account(OTHER), none), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(hand_over(DECIDER, none, none), CR_RESULT_UNKNOWN_RECEIVER);
    assert_int_equal(hand_over(DECIDER, test_account(UNREGISTERED), none),
                     CR_RESULT_UNKNOWN_RECEIVER);
    assert_int_equal(hand_over(DECIDER, test_account(OTHER), test_account(UNREGISTERED)),
                     CR_RESULT_UNKNOWN_RECEIVER);
    assert_int_equal(hand_over(DECIDER, test_account(OTHER), test_account(THIRD)), CR_RESULT_OK);
    assert_int_equal(SET_AS(OTHER, {"admission", 1}), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(SET({"token_decimals", 2}), CR_RESULT_OK);
    close_epochs(1);
    expect_accounts(running(), OTHER, THIRD);
    assert_int_equal(running().token_decimals, 2);
    assert_int_equal(SET({"admission", 1}), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(SET_AS(THIRD, {"admission", 1}), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(hand_over(OTHER, cr_validators_group(), none), CR_RESULT_OK);
    close_epochs(1);
    assert_int_equal(take_over(THIRD), CR_RESULT_OK); /* the validators decide: no delay */
    close_epochs(1);
    expect_accounts(running(), THIRD, THIRD);
}

/* Must hold: a registrar that is not named stays, unless it was the deciding account. */
static void a_new_decider_does_not_replace_the_registrar(void **state)
{
    (void)state;
    EXPECT(hand_over(DECIDER, test_account(OTHER), none), OK);
    close_epochs(1);
    expect_accounts(running(), OTHER, OTHER);
    EXPECT(hand_over(OTHER, test_account(OTHER), test_account(THIRD)), OK);
    close_epochs(1);
    EXPECT(hand_over(OTHER, test_account(DECIDER), none), OK);
    close_epochs(1);
    expect_accounts(running(), DECIDER, THIRD);
    EXPECT(take_over(OTHER), OK);
    close_epochs(8);
    expect_accounts(running(), OTHER, THIRD);
}

/* Must hold: the time is that of eight idle epochs, however many busy ones fit into it. */
static void the_validators_replace_a_silent_decider_after_its_time(void **state)
{
    (void)state;
    struct cr_takeover takeover;
    EXPECT(take_over(UNREGISTERED), UNKNOWN_RECEIVER);
    EXPECT(take_over(THIRD), OK);
    close_epochs(3);
    EXPECT(take_over(OTHER), OK); /* the time begins again */
    world->epoch_ms = WORLD_EPOCH_MS / 4;
    close_epochs(8 * 4 - 1);
    expect_accounts(next(), DECIDER, DECIDER);
    close_epochs(1);
    expect_accounts(running(), OTHER, OTHER);
    assert_false(cr_decider_find_takeover(&world->host.state, &takeover));
}

static void the_decider_has_a_whole_epoch_to_object(void **state)
{
    (void)state;
    EXPECT(SET({"takeover_ms", 5000}), OK);
    close_epochs(1);
    EXPECT(take_over(OTHER), OK);
    close_epochs(1);
    expect_accounts(running(), DECIDER, DECIDER);
    expect_accounts(next(), OTHER, OTHER);
}

/* Set up: the decider objects in the very commit that would replace it. */
static void a_living_decider_objects(void **state)
{
    (void)state;
    assert_int_equal(take_over(OTHER), CR_RESULT_OK);
    close_epochs(7);
    world->closing = true;
    assert_int_equal(hand_over(DECIDER, test_account(DECIDER), none), CR_RESULT_OK);
    close_epochs(10);
    expect_accounts(running(), DECIDER, DECIDER);
}

static void without_an_operator_nobody_decides(void **state)
{
    (void)state;
    prepare();
    world->genesis.operator_account = none;
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(SET({"admission", 1}), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(hand_over(DECIDER, test_account(DECIDER), none), CR_RESULT_NOT_OPERATOR);
    assert_int_equal(take_over(OTHER), CR_RESULT_NOT_OPERATOR);
}

/* ---- the next protocol ---- */

static void signal_by(uint32_t count, uint32_t protocol)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX] = {'V'};
    const uint64_t until = cr_signal_valid_until(running().tx_ttl_max, world_head(world)->index);
    for (uint32_t seat = 0; seat < count; seat++) {
        uint8_t bytes[CR_SIGNAL_BYTES_MAX];
        struct cr_tx_builder builder;
        (void)cr_signal_build(&world->genesis, &world->genesis.validators[seat].consensus_key,
                              protocol, until, &builder, bytes);
        tx_raw(
            world, bytes,
            (uint32_t)cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, CR_MLDSA65_SIG_BYTES));
    }
    world_commit(world);
}

static uint32_t after_protocol_2(uint64_t decided)
{
    struct cr_entry_committee members;
    struct cr_settings settings = next();
    settings.protocol = decided;
    cr_settings_put_next(&world->host.state, &settings);
    assert_true(cr_validators_stakes(&world->genesis, &world->host.state,
                                     world_head(world)->epoch.number, &members));
    return cr_protocol_next(&world->genesis, &world->host.state, &members,
                            world_head(world)->index);
}

/* Must hold: after protocol 1 the number rises only with both a quorum of signals and the setting,
 * unless the chain has no deciding account. */
static void the_next_protocol_needs_signals_and_the_decision(void **state)
{
    (void)state;
    signal_by(2, 3);
    assert_int_equal(after_protocol_2(3), 2);
    signal_by(3, 3);
    assert_int_equal(after_protocol_2(3), 3);
    assert_int_equal(after_protocol_2(2), 2);
    world->genesis.operator_account = none;
    assert_int_equal(after_protocol_2(2), 3);
}

static void nodes_signal_by_themselves_where_an_account_decides(void **state)
{
    (void)state;
    const struct cr_protocol_outlook first = {.running = 1}, alone = {.running = 2},
                                     decided = {.running = 2, .decision = 2},
                                     draft = {.running = CR_PROTOCOL_DRAFT};
    assert_int_equal(cr_protocol_to_signal(&first, 1, 3), 0);
    assert_int_equal(cr_protocol_to_signal(&first, 2, 3), 2);
    assert_int_equal(cr_protocol_to_signal(&first, 3, 3), 2); /* one step after the other */
    assert_int_equal(cr_protocol_to_signal(&alone, 2, 3), 0);
    assert_int_equal(cr_protocol_to_signal(&alone, 3, 3), 3);
    assert_int_equal(cr_protocol_to_signal(&decided, 3, 2), 0); /* the program does not know it */
    assert_int_equal(cr_protocol_to_signal(&draft, 2, 1), 0);
    assert_int_equal(cr_protocol_to_signal(&draft, 1, 2), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_setting_works_at_both_bounds),
        cmocka_unit_test_setup_teardown(settings_are_checked_together, begin, end),
        cmocka_unit_test_setup_teardown(the_life_of_transactions_cannot_get_too_short, begin, end),
        cmocka_unit_test_setup_teardown(open_joining_does_not_go_with_admission, begin, end),
        cmocka_unit_test_setup_teardown(periods_in_commits_or_epochs_become_times, begin, end),
        cmocka_unit_test_setup_teardown(an_entry_may_have_another_list_of_settings, begin, end),
        cmocka_unit_test_teardown(the_economy_starts_only_if_all_money_fits, end),
        cmocka_unit_test_setup_teardown(a_failed_transaction_undoes_its_settings, begin, end),
        cmocka_unit_test_setup_teardown(the_lifetime_of_transactions_follows_the_epoch, begin, end),
        cmocka_unit_test_setup_teardown(the_table_of_an_epoch_covers_its_settings, begin, end),
        cmocka_unit_test_setup_teardown(epochs_of_the_genesis_are_bounded, begin, end),
        cmocka_unit_test_setup_teardown(the_role_passes_with_the_epoch, begin, end),
        cmocka_unit_test_setup_teardown(a_new_decider_does_not_replace_the_registrar, begin, end),
        cmocka_unit_test_setup_teardown(the_validators_replace_a_silent_decider_after_its_time,
                                        begin, end),
        cmocka_unit_test_setup_teardown(the_decider_has_a_whole_epoch_to_object, begin, end),
        cmocka_unit_test_setup_teardown(a_living_decider_objects, begin, end),
        cmocka_unit_test_teardown(without_an_operator_nobody_decides, end),
        cmocka_unit_test_setup_teardown(the_next_protocol_needs_signals_and_the_decision, begin,
                                        end),
        cmocka_unit_test(nodes_signal_by_themselves_where_an_account_decides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
