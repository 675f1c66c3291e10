/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger against tests/models/economy, an independent model of docs/spec/economy.md that prints
 * random histories as JSON lines. Each line becomes a genesis, a transaction or a closing commit.
 * Account n of the model is node_key(n). CR_SEEDS sets the number of histories, CR_FIRST_SEED the
 * first one. */
#include "ledger/staking/replacement.h"
#include "ledger/testing/staking.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <jansson.h>

#include "base/testing/sample.h"
#include "ledger/epochs/clock.h"

enum { HISTORIES = 50 };

static struct {
    pid_t model;
    FILE *lines;
    char *line;
    size_t line_capacity;
    uint64_t seed;
} run;

static uint64_t number_of(const json_t *value)
{
    if (json_is_boolean(value)) return json_is_true(value);
    assert_true(json_is_integer(value));
    return (uint64_t)json_integer_value(value);
}

static uint64_t member(const json_t *object, const char *name)
{
    return number_of(json_object_get(object, name));
}

static uint64_t item(const json_t *array, size_t i)
{
    return number_of(json_array_get(array, i));
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    assert_non_null(text);
    return text;
}

static bool is_op(const json_t *line, const char *op)
{
    return strcmp(text_of(line, "op"), op) == 0;
}

static struct cr_hash account_of(const json_t *object, const char *name)
{
    return test_validator_id((uint32_t)member(object, name));
}

/* ---- the genesis ---- */

static void set_in_genesis(struct world *world, const char *name, uint64_t value)
{
    struct cr_params *params = &world->genesis.params;
    if (strcmp(name, "epoch_ms") == 0)
        params->epoch_ms = (uint32_t)value;
    else if (strcmp(name, "epoch_rounds") == 0)
        params->epoch_rounds = (uint32_t)value;
    else if (strcmp(name, "round_delay_us") == 0)
        params->round_delay_us = (uint32_t)value;
    else if (strcmp(name, "idle_delay_us") == 0)
        params->idle_delay_us = (uint32_t)value;
    else
        chain_set(world, name, value);
}

static struct world *start_chain(const json_t *line)
{
    const json_t *votes = json_object_get(line, "votes");
    const json_t *balances = json_object_get(line, "balances");
    struct world *world = chain_new((uint32_t)json_array_size(votes), 0, 0);
    struct cr_genesis *genesis = &world->genesis;
    world->epoch_ms = 0; /* the lines set the clock */
    genesis->timestamp_ms = member(line, "time");
    genesis->operator_account = account_of(line, "decider");
    genesis->params.tx_ttl_max = CR_TX_TTL_MAX;
    genesis->params.score_window = 20;
    genesis->params.payload_bytes_max = CR_PAYLOAD_BYTES_MAX;
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
        genesis->validators[seat].stake = item(votes, seat);
    genesis->accounts_count = (uint32_t)json_array_size(balances);
    for (uint32_t i = 0; i < genesis->accounts_count; i++) {
        const json_t *pair = json_array_get(balances, i);
        genesis->accounts[i] =
            (struct cr_genesis_account){node_key((uint32_t)item(pair, 0)), item(pair, 1)};
    }
    json_t *settings = json_object_get(line, "settings");
    for (void *at = json_object_iter(settings); at; at = json_object_iter_next(settings, at))
        set_in_genesis(world, json_object_iter_key(at), number_of(json_object_iter_value(at)));
    return chain_start(world);
}

/* Gives the next commit the agreed time of the line. The difference may wrap. */
static void set_clock(struct world *world, const json_t *line)
{
    world->waited_ms = member(line, "time") - (1000 + 10 * (world_head(world)->index + 1));
}

/* ---- transactions: an operation is valid until the next one is made ---- */

static struct cr_op op_settings(json_t *values)
{
    static uint8_t bytes[CR_SETTING_BYTES];
    void *only = json_object_iter(values);
    assert_int_equal(json_object_size(values), 1);
    cr_store_le(bytes, cr_setting_named(json_object_iter_key(only))->id, 2);
    cr_store_le(bytes + 2, number_of(json_object_iter_value(only)), 8);
    return (struct cr_op){.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
}

static struct cr_op op_newcomer(const struct world *world, const json_t *line)
{
    struct cr_profile profile = test_validator((uint32_t)member(line, "validator"));
    memset(profile.name, 0, sizeof profile.name);
    snprintf(profile.name, sizeof profile.name, "v%u", (uint32_t)member(line, "name"));
    const struct cr_op join =
        op_with_profile(world, CR_OP_JOIN, profile, account_of(line, "sender"));
    struct cr_op op = {
        .type = CR_OP_VALIDATOR, .value = join.value, .value_bytes = join.value_bytes};
    if (is_op(line, "join")) op = join;
    op.amount = member(line, "amount");
    return op;
}

static struct cr_op op_accusation(const struct world *world, const json_t *line)
{
    struct misdeed misdeed = {CR_CONFLICT_EPOCH, member(line, "epoch"),
                              (uint32_t)member(line, "seat"), (uint32_t)member(line, "validator")};
    while (strcmp(text_of(line, "kind"), cr_conflict_name(misdeed.conflict)) != 0)
        misdeed.conflict--;
    return op_evidence(&world->genesis.id, misdeed);
}

static struct cr_op op_of(const struct world *world, const json_t *line)
{
    if (is_op(line, "settings")) return op_settings(json_object_get(line, "values"));
    if (is_op(line, "add") || is_op(line, "join")) return op_newcomer(world, line);
    if (is_op(line, "evidence")) return op_accusation(world, line);
    if (is_op(line, "register"))
        return (struct cr_op){.type = CR_OP_REGISTER,
                              .register_key = node_key((uint32_t)member(line, "sender"))};
    if (is_op(line, "transfer"))
        return op_on(CR_OP_TRANSFER, (uint32_t)member(line, "account"), member(line, "amount"));
    const uint32_t validator = (uint32_t)member(line, "validator");
    const json_t *amount = json_object_get(line, "amount");
    if (json_is_null(amount)) return op_exit(validator);
    if (is_op(line, "commission"))
        return op_commission(validator, account_of(line, "account"), number_of(amount));
    if (is_op(line, "grant")) {
        struct cr_op op = op_on(CR_OP_VALIDATOR, validator, number_of(amount));
        op.flags[0] = member(line, "standby");
        return op;
    }
    const struct cr_op_form *form = cr_op_form_named(text_of(line, "op"));
    assert_non_null(form);
    return op_on(form->type, validator, amount ? number_of(amount) : 0);
}

static void run_transaction(struct world *world, const json_t *line)
{
    const struct cr_public_key sender = node_key((uint32_t)member(line, "sender"));
    tx_begin_as(world, sender);
    if (is_op(line, "put")) {
        char key[32];
        snprintf(key, sizeof key, "of-%u", (uint32_t)member(line, "sender"));
        for (uint64_t i = 0; i < member(line, "count"); i++)
            tx_put(world, key, "value");
    } else {
        const struct cr_op op = op_of(world, line);
        cr_tx_add(&world->builder, &op);
    }
    tx_end(world);
    const uint32_t bytes = world->payload_bytes - 4; /* less its length */
    assert_int_equal((bytes + 1023) / 1024, member(line, "kib"));
    set_clock(world, line);
    world->unchecked = true;
    world_commit(world);
    assert_int_equal(world->results_count, 1);
    assert_string_equal(cr_result_label(world->results[0].result), text_of(line, "result"));
    assert_int_equal(balance_of(world, sender), member(line, "balance"));
}

/* ---- the end of an epoch ---- */

static void expect_member(const json_t *model, const char *name, uint64_t value)
{
    if (value == member(model, name)) return;
    fail_msg("%s: the ledger has %llu in place of that in %s", name, (unsigned long long)value,
             json_dumps(model, JSON_COMPACT));
}

static void compare_lists(const struct cr_stake *stake, const json_t *model)
{
    const json_t *unbondings = json_object_get(model, "unbondings");
    const json_t *gravest = json_object_get(model, "gravest");
    assert_int_equal(stake->unbondings_count, json_array_size(unbondings));
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        assert_int_equal(stake->unbondings[i].last_epoch, item(json_array_get(unbondings, i), 0));
        assert_int_equal(stake->unbondings[i].amount, item(json_array_get(unbondings, i), 1));
    }
    assert_int_equal(stake->gravest.epoch, json_is_null(gravest) ? 0 : item(gravest, 0));
    if (json_is_null(gravest)) return;
    assert_int_equal(stake->gravest.votes, item(gravest, 1));
    assert_int_equal(stake->gravest.total, item(gravest, 2));
    assert_string_equal(cr_conflict_name((enum cr_conflict)stake->gravest.conflict),
                        json_string_value(json_array_get(gravest, 3)));
}

static void compare_seat(const struct cr_stake *stake, const json_t *model)
{
    expect_member(model, "granted", stake->granted);
    expect_member(model, "standby", stake->is_standby);
    expect_member(model, "tombstoned", stake->is_tombstoned);
    expect_member(model, "expelled", stake->is_expelled);
    expect_member(model, "jailed_until", stake->jailed_until);
    expect_member(model, "jailed_until_ms", stake->jailed_until_ms);
    expect_member(model, "ready_epoch", stake->ready_epoch);
    expect_member(model, "absent_epochs", stake->absent_epochs);
    expect_member(model, "last_used", stake->last_used);
    expect_member(model, "pending", stake->pending);
    expect_member(model, "pending_commission", stake->pending_commission);
    expect_member(model, "commission_bps", stake->commission_bps);
    expect_member(model, "p", stake->reputation.performance);
    expect_member(model, "q", stake->reputation.penalty);
    expect_member(model, "penalties", stake->new_penalty);
    expect_member(model, "last_offence", stake->last_offence);
    expect_member(model, "charged", stake->charged);
    expect_member(model, "bonded", stake->bonded);
    expect_member(model, "leaving", stake->leaving);
    compare_lists(stake, model);
}

static void compare_totals(const struct world *world, const json_t *model)
{
    const struct cr_economy economy = economy_of(world);
    const struct cr_settings settings = cr_settings_running(&world->genesis, &world->host.state);
    const uint64_t epoch = chain_epoch(world);
    expect_member(model, "epoch", epoch);
    expect_member(model, "ledger_time", cr_clock_at_end(&world->host.state, epoch - 1));
    expect_member(model, "first_punishable",
                  cr_economy_first_punishable(&economy, &settings, epoch));
    expect_member(model, "since", economy.since);
    expect_member(model, "minted", economy.minted);
    expect_member(model, "fees", economy.fees);
    expect_member(model, "burned_fees", economy.burned_fees);
    expect_member(model, "burned_slashes", economy.burned_slashes);
    expect_member(model, "pool", economy.pool);
    expect_member(model, "treasury", economy.treasury);
}

static void compare_state(const struct world *world, const json_t *model)
{
    const json_t *seats = json_object_get(model, "seats");
    const json_t *balances = json_object_get(model, "balances");
    const struct cr_entry_committee votes = votes_in(world, chain_epoch(world));
    const struct cr_silence_rule rule = cr_replacement_get(&world->host.state).rule;
    compare_totals(world, json_object_get(model, "totals"));
    assert_int_equal(votes.count, json_array_size(seats));
    for (uint32_t seat = 0; seat < votes.count; seat++) {
        const struct cr_stake stake = stake_at(world, seat);
        expect_member(json_array_get(seats, seat), "votes", votes.stake[seat]);
        expect_member(json_array_get(seats, seat), "watched", cr_authors_has(&rule.watched, seat));
        expect_member(json_array_get(seats, seat), "carried_ms", rule.carried_ms[seat]);
        compare_seat(&stake, json_array_get(seats, seat));
    }
    for (size_t i = 0; i < json_array_size(balances); i++) {
        const json_t *pair = json_array_get(balances, i);
        assert_int_equal(balance_of(world, node_key((uint32_t)item(pair, 0))), item(pair, 1));
    }
}

static void end_epoch(struct world *world, const json_t *line)
{
    const json_t *seen = json_object_get(line, "seen");
    world->counts =
        (struct cr_epoch_counts){.rounds = (uint32_t)member(line, "rounds"),
                                 .windows = (uint32_t)member(line, "windows"),
                                 .silence.alarm_index = world->counts.silence.alarm_index};
    for (size_t seat = 0; seat < json_array_size(seen); seat++) {
        world->counts.score_sums[seat] = item(json_object_get(line, "score_sums"), seat);
        world->counts.silence.ms[seat] = (uint32_t)item(json_object_get(line, "silence"), seat);
        world->counts.seen[seat] = (uint32_t)item(seen, seat);
        world->counts.last_seen[seat] = (uint32_t)item(json_object_get(line, "last_seen"), seat);
    }
    set_clock(world, line);
    world->unchecked = false; /* the check includes the invariants */
    end_epochs(world, 1);
    compare_state(world, json_object_get(line, "state"));
}

/* ---- the model's process ---- */

static void start_model(uint64_t first, uint64_t count)
{
    char program[] = "python3", no_cache[] = "-B", model[] = CR_SOURCE_DIR "/tests/models/economy";
    char first_text[24], count_text[24];
    char *const arguments[] = {program, no_cache, model, first_text, count_text, NULL};
    snprintf(first_text, sizeof first_text, "%llu", (unsigned long long)first);
    snprintf(count_text, sizeof count_text, "%llu", (unsigned long long)count);
    int ends[2];
    posix_spawn_file_actions_t actions;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_int_equal(posix_spawn_file_actions_init(&actions), 0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO), 0);
    const int error = posix_spawnp(&run.model, program, &actions, NULL, arguments, environ);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    if (error) fail_msg("cannot start python3: %s; tools/deps installs it", strerror(error));
    run.lines = fdopen(ends[0], "r");
    assert_non_null(run.lines);
}

static json_t *read_line(void)
{
    if (getline(&run.line, &run.line_capacity, run.lines) < 0)
        fail_msg("the model has ended early");
    json_t *line = json_loads(run.line, 0, NULL);
    assert_non_null(line);
    return line;
}

static void finish_model(void)
{
    int status;
    assert_int_equal(waitpid(run.model, &status, 0), run.model);
    assert_int_equal(status, 0);
    fclose(run.lines);
    free(run.line);
    run.line = NULL;
}

/* ---- histories ---- */

/* Returns the line that follows the history. */
static json_t *run_history(json_t *line)
{
    run.seed = member(line, "seed");
    struct world *world = start_chain(line);
    for (;;) {
        json_decref(line);
        line = read_line();
        if (is_op(line, "genesis") || is_op(line, "cases")) break;
        if (is_op(line, "end"))
            end_epoch(world, line);
        else if (is_op(line, "alarm"))
            world->counts.silence.alarm_index = world_head(world)->index + 1;
        else
            run_transaction(world, line);
    }
    world_close(world);
    return line;
}

static uint32_t print_cases_and_count_missed(json_t *counts)
{
    uint32_t missed = 0;
    for (void *at = json_object_iter(counts); at; at = json_object_iter_next(counts, at)) {
        const unsigned long long count = number_of(json_object_iter_value(at));
        print_message("%8llu %s\n", count, json_object_iter_key(at));
        missed += count == 0;
    }
    return missed;
}

static uint64_t from_environment(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

/* Goal: each transaction has the result and the fee of the model, each epoch ends in its state, and
 * the default histories reach every case that the model lists. */
static void ledger_and_model_agree(void **state)
{
    (void)state;
    const uint64_t first = from_environment("CR_FIRST_SEED", 0);
    const uint64_t count = from_environment("CR_SEEDS", test_is_exhaustive() ? HISTORIES : 10);
    start_model(first, count);
    json_t *line = read_line();
    for (uint64_t i = 0; i < count; i++)
        line = run_history(line);
    finish_model();
    print_message("%llu histories agree; they reach:\n", (unsigned long long)count);
    assert_true(is_op(line, "cases"));
    const uint32_t missed = print_cases_and_count_missed(json_object_get(line, "counts"));
    json_decref(line);
    if (first == 0 && count >= HISTORIES && missed > 0)
        fail_msg("%u cases are never reached", missed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(ledger_and_model_agree)};
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (failed && run.line)
        print_error("CR_FIRST_SEED=%llu CR_SEEDS=1 fails at %.400s\n", (unsigned long long)run.seed,
                    run.line);
    return failed;
}
