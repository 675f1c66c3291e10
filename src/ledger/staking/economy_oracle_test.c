/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger against economy_model.py, an independent model of docs/economy.md that prints random
 * histories as JSON lines. Each line becomes a transaction or a closing commit; all results, and
 * the whole state after each epoch, must be equal. The model is looked for in $CRETO_VECTORS, or in
 * shared/vectors beside the project. CR_SEEDS sets the number of histories. */
#include "ledger/staking/testing.h"

#include <unistd.h>

#include <jansson.h>

#include "ledger/staking/fees.h"

enum { HISTORIES = 24, FIRST_OWNER = 100 };

struct history {
    struct world *world;
    uint32_t members, seats; /* of the genesis; now */
    uint64_t balances;       /* that the owners began with */
};

static uint64_t number_of(const json_t *value)
{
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

static bool has_text(const json_t *object, const char *name, const char *text)
{
    return strcmp(json_string_value(json_object_get(object, name)), text) == 0;
}

static struct cr_public_key owner_of(const struct history *h, uint32_t seat)
{
    return seat < h->members ? node_key(seat) : test_key(FIRST_OWNER + seat);
}

static struct history begin_history(const json_t *begin)
{
    static const char *const names[] = {"unbonding_epochs", "half_life", "emission", "burn_bps",
                                        "committee_max"};
    const json_t *votes = json_object_get(begin, "votes");
    const uint32_t members = (uint32_t)json_array_size(votes);
    struct world *world = chain_new(members, 0, member(begin, "balance"));
    for (uint32_t seat = 0; seat < members; seat++)
        world->genesis.validators[seat].stake = item(votes, seat);
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        chain_set(world, names[i], member(begin, names[i]));
    chain_set(world, "economy", json_is_true(json_object_get(begin, "economy")));
    return (struct history){chain_start(world), members, members,
                            members * member(begin, "balance")};
}

/* ---- operations ---- */

/* The model names the fee, which no settings would give. So this takes it without a transaction. */
static enum cr_result run_fee(const struct history *h, uint32_t seat, uint64_t fee)
{
    const struct world *world = h->world;
    const struct cr_settings settings = cr_settings_running(&world->genesis, &world->host.state);
    const struct cr_context context = {
        .genesis = &world->genesis, .state = &world->host.state, .settings = &settings};
    const struct cr_public_key key = owner_of(h, seat);
    const struct cr_hash payer = cr_public_key_account(&key);
    return settings.economy ? cr_fees_take(&context, &payer, fee) : CR_RESULT_NO_ECONOMY;
}

static enum cr_result run_join(struct history *h, const json_t *line)
{
    const uint32_t owner = FIRST_OWNER + h->seats;
    if (!world_has_account(h->world, owner)) {
        tx_begin(h->world, owner, 0);
        tx_register(h->world, owner);
        assert_int_equal(tx_run(h->world), CR_RESULT_OK);
        tx_begin(h->world, BANK, 0);
        tx_transfer(h->world, owner, member(line, "balance"));
        assert_int_equal(tx_run(h->world), CR_RESULT_OK);
    }
    const enum cr_result result = join(h->world, owner, h->seats, member(line, "amount"));
    if (result != CR_RESULT_OK) return result;
    h->seats++;
    h->balances += member(line, "balance");
    return result;
}

static enum cr_result run_offence(const struct history *h, uint32_t seat, const json_t *line)
{
    enum cr_conflict conflict = CR_CONFLICT_EPOCH;
    while (!has_text(line, "kind", cr_conflict_name(conflict)))
        conflict--;
    return report(h->world, seat, conflict, member(line, "epoch"));
}

static enum cr_result run_on_seat(const struct history *h, const json_t *line)
{
    const uint32_t seat = (uint32_t)member(line, "seat");
    const struct cr_public_key owner = owner_of(h, seat);
    if (has_text(line, "op", "fee")) return run_fee(h, seat, member(line, "amount"));
    if (has_text(line, "op", "offence")) return run_offence(h, seat, line);
    if (has_text(line, "op", "exit")) return run_as(h->world, owner, op_exit(seat));
    if (has_text(line, "op", "grant"))
        return by_decider(h->world, CR_OP_VALIDATOR, seat, member(line, "votes"));
    if (has_text(line, "op", "commission")) /* the model pays it to the owner */
        return run_as(h->world, owner,
                      op_commission(seat, cr_public_key_account(&owner), member(line, "bps")));
    const struct cr_op_form *form =
        cr_op_form_named(json_string_value(json_object_get(line, "op")));
    assert_non_null(form);
    const uint64_t amount = json_object_get(line, "amount") ? member(line, "amount") : 0;
    return run_as(h->world, owner, op_on(form->type, seat, amount));
}

/* The model has one result for all refusals of cr_validators_judge. And without the economy it
 * answers WITHDRAW and CLAIM as if there were no money yet, where the ledger says `no-economy`. */
static const char *label_in_model(const json_t *line, enum cr_result result)
{
    if (has_text(line, "op", "grant") && result >= CR_RESULT_STAKE_TOO_LARGE &&
        result <= CR_RESULT_CHANGE_TOO_LARGE)
        return "change-refused";
    if (result == CR_RESULT_NO_ECONOMY && has_text(line, "op", "withdraw")) return "too-early";
    if (result == CR_RESULT_NO_ECONOMY && has_text(line, "op", "claim")) return "nothing-to-claim";
    return cr_result_label(result);
}

/* ---- the end of an epoch ---- */

static void close_epoch(const struct history *h, const json_t *line)
{
    struct world *world = h->world;
    if (json_object_get(line, "vote_value")) { /* SETTINGS would refuse the model's half_life */
        struct cr_settings next = cr_settings_next(&world->genesis, &world->host.state);
        next.economy = 1;
        next.vote_value = member(line, "vote_value");
        cr_settings_put_next(&world->host.state, &next);
    }
    world->counts = (struct cr_epoch_counts){.rounds = (uint32_t)member(line, "rounds"),
                                             .windows = (uint32_t)member(line, "windows")};
    for (uint32_t seat = 0; seat < h->seats; seat++) {
        world->counts.score_sums[seat] = item(json_object_get(line, "score_sums"), seat);
        world->counts.seen[seat] = (uint32_t)item(json_object_get(line, "seen"), seat);
    }
    /* Backdates the start of the epoch, modulo 2^64, in place of thousands of empty commits. */
    struct cr_ledger_head head = *world_head(world);
    head.epoch.index = head.index + 1 - member(line, "commits");
    cr_ledger_start_at(world->ledger, &head);
    end_epochs(world, 1);
}

static void compare_lists(const struct cr_stake *stake, const json_t *model)
{
    static const uint64_t bases[CR_VIOLATIONS] = {
        [CR_CONFLICT_EQUIVOCATION] = 1000, [CR_CONFLICT_EPOCH] = 2000};
    const json_t *entries = json_object_get(model, "entries");
    const json_t *record = json_object_get(model, "record");
    assert_int_equal(stake->unbondings_count, json_array_size(entries));
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        assert_int_equal(stake->unbondings[i].last_epoch, item(json_array_get(entries, i), 0));
        assert_int_equal(stake->unbondings[i].amount, item(json_array_get(entries, i), 1));
    }
    assert_int_equal(stake->gravest.epoch, json_is_null(record) ? 0 : item(record, 0));
    if (json_is_null(record)) return;
    assert_int_equal(stake->gravest.votes, item(record, 1));
    assert_int_equal(stake->gravest.total, item(record, 2));
    assert_int_equal(bases[stake->gravest.conflict], item(record, 3));
}

static void compare_seat(const struct history *h, uint32_t seat, const json_t *model)
{
    const struct cr_stake stake = stake_at(h->world, seat);
    assert_int_equal(balance_of(h->world, owner_of(h, seat)), member(model, "balance"));
    assert_int_equal(stake.granted, economy_of(h->world).since > 0 ? 0 : member(model, "granted"));
    assert_int_equal(stake.bonded, member(model, "bonded"));
    assert_int_equal(stake.leaving, member(model, "leaving"));
    assert_int_equal(stake.pending, member(model, "pending"));
    assert_int_equal(stake.pending_commission, member(model, "runner"));
    assert_int_equal(stake.commission_bps, member(model, "commission"));
    assert_int_equal(stake.jailed_until, member(model, "jailed"));
    assert_int_equal(stake.is_tombstoned, json_is_true(json_object_get(model, "tombstoned")));
    assert_int_equal(stake.charged, member(model, "charged"));
    assert_int_equal(stake.last_offence, member(model, "last"));
    assert_int_equal(stake.new_penalty, member(model, "penalty"));
    assert_int_equal(stake.reputation.performance, member(model, "p"));
    assert_int_equal(stake.reputation.penalty, member(model, "q"));
    assert_int_equal(cr_reputation_value(&stake.reputation), member(model, "r"));
    assert_int_equal(stake.absent_epochs, member(model, "absent"));
    compare_lists(&stake, model);
}

static void compare_state(const struct history *h, const json_t *model)
{
    const struct cr_economy economy = economy_of(h->world);
    const struct cr_entry_committee votes = votes_in(h->world, chain_epoch(h->world));
    assert_int_equal(votes.epoch, member(model, "epoch"));
    assert_int_equal(votes.count, json_array_size(json_object_get(model, "seats")));
    for (uint32_t seat = 0; seat < votes.count; seat++) {
        assert_int_equal(votes.stake[seat], item(json_object_get(model, "votes"), seat));
        compare_seat(h, seat, json_array_get(json_object_get(model, "seats"), seat));
    }
    assert_int_equal(economy.pool, member(model, "pool"));
    assert_int_equal(economy.treasury, member(model, "treasury"));
    assert_int_equal(world_balance(h->world, DECIDER), member(model, "treasury"));
    assert_int_equal(economy.burned_fees + economy.burned_slashes, member(model, "burned"));
    assert_int_equal(economy.minted + h->balances, member(model, "minted"));
}

/* ---- histories ---- */

static struct {
    unsigned long seed, line;
} place; /* of a difference */

static void run_line(struct history *h, const json_t *line)
{
    if (json_object_get(line, "begin")) {
        *h = begin_history(json_object_get(line, "begin"));
        return;
    }
    if (h->world == NULL) abort(); /* the first line begins the history */
    h->world->unchecked = !has_text(line, "op", "close") && place.seed >= HISTORIES;
    if (has_text(line, "op", "close")) {
        close_epoch(h, line);
        compare_state(h, json_object_get(line, "state"));
        return;
    }
    const enum cr_result result =
        has_text(line, "op", "join") ? run_join(h, line) : run_on_seat(h, line);
    assert_string_equal(label_in_model(line, result),
                        json_string_value(json_object_get(line, "result")));
}

/* False: there is no python3. */
static bool run_history(void)
{
    static char text[1 << 16];
    struct history h = {0};
    snprintf(text, sizeof text, "python3 \"$CR_MODEL\" random %lu", place.seed);
    FILE *model = popen(text, "r"); /* lint: allow: the command has no outside text */
    assert_non_null(model);
    for (place.line = 1; fgets(text, sizeof text, model); place.line++) {
        json_t *line = json_loads(text, 0, NULL);
        assert_non_null(line);
        run_line(&h, line);
        json_decref(line);
    }
    const int status = pclose(model);
    if (h.world == NULL) {
        assert_int_equal(status, 127 << 8); /* the shell has not found the command */
        return false;
    }
    assert_int_equal(status, 0);
    assert_int_equal(chain_epoch(h.world), 41);
    world_close(h.world);
    return true;
}

/* Goal: equal results and states in histories of 40 epochs. */
static void ledger_and_model_agree(void **state)
{
    (void)state;
    char path[4096];
    const char *folder = getenv("CRETO_VECTORS"), *seeds = getenv("CR_SEEDS");
    const unsigned long count = seeds ? strtoul(seeds, NULL, 10) : HISTORIES;
    snprintf(path, sizeof path, "%s/economy_model.py",
             folder ? folder : CR_SOURCE_DIR "/../shared/vectors");
    assert_int_equal(setenv("CR_MODEL", path, 1), 0);
    for (place.seed = 0; place.seed < count; place.seed++) {
        if (access(path, R_OK) == 0 && run_history()) continue;
        print_message("skipped: it needs python3, and economy_model.py in CRETO_VECTORS\n");
        skip();
    }
    print_message("%lu histories agree\n", count);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(ledger_and_model_agree)};
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (failed)
        print_error("at line %lu of: economy_model.py random %lu\n", place.line, place.seed);
    return failed;
}
