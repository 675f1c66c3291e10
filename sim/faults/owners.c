/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/owners.h"

#include <string.h>

#include "cluster.h"
#include "faults/operator.h"
#include "ledger/governance/settings.h"
#include "wire/op_form.h"

enum {
    TXS_PER_CHANGE = 8,    /* for each `changes` of the plan */
    FIRST_NUMBER = 100000, /* above those of the operator's transactions */
    SETTINGS_MAX = 3,      /* in one operation */
};
#define OWNER_BALANCE UINT64_C(1000000000)

#define DRAW(prng, ...)                               \
    (((const uint64_t[]){__VA_ARGS__})[cr_prng_below( \
        prng, sizeof((const uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t))])

/* Whether at most one node lies or forgets. */
static bool may_votes_move(const struct cr_sim *sim)
{
    uint32_t faulty = sim->plan.setup.liars;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (cr_fault_forgets(entry->fault)) faulty |= 1u << entry->node;
    }
    return __builtin_popcount(faulty) <= 1;
}

/* The key of an account cannot become a consensus key, so the joiner has an owner of its own. */
static struct cr_public_key owner_of(const struct cr_sim *sim, uint32_t node)
{
    struct cr_public_key key = sim->genesis->validators[node].consensus_key;
    if (node >= sim->genesis->validators_count) key.bytes[1] = 2;
    return key;
}

/* ---- the genesis ---- */

static bool has_revised_rules(const struct cr_genesis *genesis)
{
    return cr_protocol_has(genesis->protocol, CR_FEATURE_REVISED_RULES);
}

static void set(struct cr_genesis *genesis, const char *name, uint64_t value)
{
    genesis->settings[genesis->settings_count++] =
        (struct cr_genesis_setting){cr_setting_named(name)->id, value};
}

/* In a third of the seeds the deciding account starts the economy later, or never. */
static void init_economy(struct cr_sim *sim, struct cr_prng *prng)
{
    struct cr_genesis *genesis = sim->genesis;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        genesis->accounts[genesis->accounts_count++] =
            (struct cr_genesis_account){.key = owner_of(sim, i), .balance = OWNER_BALANCE};
    }
    set(genesis, "vote_value", DRAW(prng, 1, 7, 1000));
    if (genesis->protocol == CR_PROTOCOL_DRAFT) {
        set(genesis, "unbonding_epochs", DRAW(prng, 2, 2, 3, 8, 504));
    } else {
        set(genesis, "unbonding_ms", DRAW(prng, 5000, 5000, 6000, CR_DAY_MS));
        set(genesis, "open_joining", DRAW(prng, 0, 1));
    }
    set(genesis, "emission", DRAW(prng, 0, 1, 1000003));
    set(genesis, "burn_bps", DRAW(prng, 0, 2500, 10000));
    if (may_votes_move(sim)) set(genesis, "committee_max", DRAW(prng, 4, 5, 128, 128));
    if (cr_prng_below(prng, 3) == 0) return;
    set(genesis, "economy", 1);
    set(genesis, "fee_transaction", DRAW(prng, 0, 1, 100));
    set(genesis, "fee_kib", DRAW(prng, 0, 3));
}

/* With `joiner 2` in the plan, the joiner is a standby of the genesis. */
static bool add_standby(struct cr_sim *sim)
{
    struct cr_genesis *genesis = sim->genesis;
    if (sim->plan.setup.joiner != 2 || !has_revised_rules(genesis) || !may_votes_move(sim))
        return false;
    struct cr_genesis_validator *v = &genesis->validators[genesis->validators_count++];
    v->standby_votes = v->stake;
    v->stake = 0;
    return true;
}

void cr_owners_init(struct cr_sim *sim)
{
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 9);
    struct cr_genesis *genesis = sim->genesis;
    set(genesis, "half_life", cr_setting_named("half_life")->least);
    if (has_revised_rules(genesis)) set(genesis, "fast_commits", sim->plan.fast);
    if (cr_scenario_is_gain(sim->plan.scenario)) {
        set(genesis, "economy", 1);
        set(genesis, "emission", 1000000);
        return;
    }
    const bool has_standby = add_standby(sim);
    set(genesis, "absent_epochs", may_votes_move(sim) ? DRAW(&prng, 0, 1, 1, 2, 4) : 0);
    if (cr_scenario_is_economy(sim->plan.scenario)) init_economy(sim, &prng);
    if (has_revised_rules(genesis)) set(genesis, "replace_ms", DRAW(&prng, 0, 1000, 1000, 1000));
    if (!has_standby) return;
    /* The last value of a setting holds. Epochs are so short that absences would jail first. */
    set(genesis, "absent_epochs", 1000);
    set(genesis, "replace_ms", 1000);
    set(genesis, "committee_max", sim->nodes_count - 1);
}

/* ---- the deciding account ---- */

/* The greatest delays would make a run too slow for the checks of liveness, the least too
 * expensive. Payloads must fit the memory of a simulated node. */
static uint64_t draw_value(const struct cr_sim *sim, const struct cr_setting *setting,
                           struct cr_prng *prng)
{
    const char *name = setting->name;
    if (strcmp(name, "round_delay_us") == 0) return DRAW(prng, 5000, 20000, 50000);
    if (strcmp(name, "idle_delay_us") == 0) return DRAW(prng, 5000, 50000, 200000);
    if (strcmp(name, "epoch_rounds") == 0) /* a change of the protocol needs the end of an epoch */
        return DRAW(prng, 7, 8, 8, 20, 60, sim->plan.signal_ms > 0 ? 60 : setting->most);
    if (strcmp(name, "replace_ms") == 0) return DRAW(prng, 0, 999, 1000, 1500, setting->most);
    if (strcmp(name, "payload_bytes_max") == 0)
        return DRAW(prng, setting->least, sim->genesis->params.payload_bytes_max);
    const uint64_t usual = cr_min(setting->most, setting->least + cr_prng_below(prng, 20));
    return DRAW(prng, setting->least, setting->least, usual, usual, usual, setting->most,
                setting->most + 1);
}

static const struct cr_setting *draw_setting(const struct cr_sim *sim, struct cr_prng *prng)
{
    const uint32_t last = cr_plan_last_protocol(&sim->plan);
    const uint32_t protocol = cr_protocol_reaches(last, CR_PROTOCOL_2) ? last : CR_PROTOCOL_2;
    uint32_t count = 0;
    /* The settings of a later protocol must not change what a stored plan draws. */
    while (cr_setting_at(count) && cr_protocol_reaches(protocol, cr_setting_at(count)->since))
        count++;
    for (;;) {
        const struct cr_setting *setting = cr_setting_at((uint32_t)cr_prng_below(prng, count));
        const bool moves_votes = strcmp(setting->name, "min_stake") == 0 ||
                                 strcmp(setting->name, "committee_max") == 0 ||
                                 strcmp(setting->name, "absent_epochs") == 0;
        if (!moves_votes || may_votes_move(sim)) return setting;
    }
}

/* One in five starts the economy. */
static struct cr_op change_settings(const struct cr_sim *sim, struct cr_prng *prng)
{
    static uint8_t bytes[SETTINGS_MAX * CR_SETTING_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    const bool starts = cr_prng_below(prng, 5) == 0;
    for (uint64_t left = starts ? 1 : 1 + cr_prng_below(prng, SETTINGS_MAX); left > 0; left--) {
        const struct cr_setting *setting =
            starts ? cr_setting_named("economy") : draw_setting(sim, prng);
        cr_write_le(&writer, setting->id, 2);
        cr_write_le(&writer, starts ? 1 : draw_value(sim, setting, prng), 8);
    }
    return (struct cr_op){
        .type = CR_OP_SETTINGS, .value = bytes, .value_bytes = (uint32_t)writer.position};
}

static struct cr_op decide(const struct cr_sim *sim, uint32_t node, struct cr_prng *prng)
{
    const struct cr_hash id = cr_sim_validator_id(sim, node);
    const uint64_t kind = cr_prng_below(prng, 5);
    if (kind == 0) return (struct cr_op){.type = CR_OP_PARDON, .to = id};
    if (kind > 1 || !may_votes_move(sim)) return change_settings(sim, prng);
    return (struct cr_op){.type = CR_OP_VALIDATOR,
                          .to = id,
                          .amount = sim->committee.stake[node],
                          .flags = {true}}; /* a standby */
}

/* ---- owners ---- */

/* After a genesis of the draft, half of the proofs are for the wrong protocol. */
static struct cr_op join(struct cr_sim *sim, uint64_t amount, struct cr_prng *prng)
{
    static uint8_t proof[CR_MLDSA65_SIG_BYTES];
    const struct cr_hash id = cr_sim_validator_id(sim, sim->nodes_count - 1);
    const struct cr_public_key key = owner_of(sim, sim->nodes_count - 1);
    const struct cr_hash owner = cr_public_key_account(&key);
    const uint32_t protocol = (uint32_t)DRAW(prng, CR_PROTOCOL_NEWEST, sim->genesis->protocol);
    const struct cr_hash digest =
        cr_possession_digest(&sim->genesis->id, protocol, CR_OP_JOIN, &owner);
    struct cr_op op = cr_operator_add_joiner(sim);
    cr_stub_sign(&digest, id.bytes, sizeof id.bytes, proof, sizeof proof);
    op.type = CR_OP_JOIN;
    op.proof = proof;
    op.proof_bytes = sizeof proof;
    if (may_votes_move(sim)) op.amount = amount;
    return op;
}

static struct cr_op act(struct cr_sim *sim, uint32_t node, struct cr_prng *prng)
{
    const uint64_t bonded =
        sim->committee.stake[node] * cr_settings_of_genesis(sim->genesis).vote_value;
    const uint64_t part = cr_prng_below(prng, bonded);
    struct cr_op op = {.to = cr_sim_validator_id(sim, node)};
    op.other = sim->clients.accounts[cr_prng_below(prng, CR_SIM_CLIENTS_ACCOUNTS)];
    op.amount = DRAW(prng, 0, 1, part, part, bonded, 5 * bonded, CR_BALANCE_MAX);
    op.flags[0] = cr_prng_below(prng, 8) == 0;
    op.type = (enum cr_op_type)DRAW(prng, CR_OP_BOND, CR_OP_BOND, CR_OP_UNBOND, CR_OP_UNBOND,
                                    CR_OP_WITHDRAW, CR_OP_WITHDRAW, CR_OP_UNJAIL, CR_OP_CLAIM,
                                    CR_OP_COMMISSION);
    const bool is_joiner = sim->plan.setup.joiner != 0 && node == sim->nodes_count - 1;
    if (is_joiner && cr_prng_below(prng, 3) == 0) return join(sim, op.amount, prng);
    if (!may_votes_move(sim) && (op.type == CR_OP_BOND || op.type == CR_OP_UNBOND))
        op.type = cr_sim_byz_is_liar(sim, node) ? CR_OP_UNBOND : CR_OP_BOND;
    if (op.type == CR_OP_UNBOND && op.flags[0]) op.amount = 0;
    if (op.type == CR_OP_COMMISSION) op.amount = DRAW(prng, 0, 1, 1500, 10000, 10001);
    return op;
}

void cr_owners_schedule(struct cr_sim *sim, uint64_t until_us)
{
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 10);
    if (!cr_scenario_is_economy(sim->plan.scenario)) return;
    for (uint32_t i = 0; i < TXS_PER_CHANGE * sim->plan.setup.changes; i++) {
        const uint32_t node = (uint32_t)cr_prng_below(&prng, sim->nodes_count);
        const bool decides = cr_prng_below(&prng, 5) == 0;
        const struct cr_op op = decides ? decide(sim, node, &prng) : act(sim, node, &prng);
        const struct cr_public_key key =
            decides ? sim->clients.keys[CR_SIM_OPERATOR] : owner_of(sim, node);
        struct cr_client_tx tx = {.submit_us = 1 + cr_prng_below(&prng, until_us - 1)};
        cr_operator_make_tx(sim, &key, FIRST_NUMBER + i, &op, 1, &tx);
        cr_sim_clients_send(sim, &tx, (uint32_t)cr_prng_below(&prng, sim->nodes_count));
    }
}
