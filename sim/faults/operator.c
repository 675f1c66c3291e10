/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/operator.h"

#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "wire/features.h"
#include "wire/profile.h"

enum { STAKES = 4, TX_BYTES_MAX = 16 * 1024 };

void cr_operator_init(struct cr_sim *sim)
{
    struct cr_genesis *genesis = sim->genesis;
    if (sim->plan.setup.changes == 0) return;
    genesis->operator_account = sim->clients.accounts[CR_SIM_OPERATOR];
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct cr_genesis_validator *v = &genesis->validators[i];
        snprintf(v->address, sizeof v->address, "v%u:1", i); /* the rest is there (accuse.c) */
        v->transport_key = v->consensus_key;
        v->transport_key.bytes[1] = 1; /* no key plays two roles */
    }
    genesis->validators_count -= sim->plan.setup.joiner != 0; /* the entry stays, and is not read */
}

struct cr_op cr_operator_add_joiner(const struct cr_sim *sim)
{
    static uint8_t bytes[CR_PROFILE_BYTES_MAX];
    const struct cr_genesis_validator *v = &sim->genesis->validators[sim->nodes_count - 1];
    struct cr_profile profile = {
        .consensus_key = v->consensus_key.bytes,
        .transport_key = v->transport_key.bytes,
        .is_long = cr_protocol_has(sim->genesis->protocol, CR_FEATURE_LONG_PROFILES)};
    memcpy(profile.name, v->name, sizeof profile.name);
    memcpy(profile.address, v->address, sizeof profile.address);
    return (struct cr_op){.type = CR_OP_VALIDATOR,
                          .amount = sim->committee.stake[sim->nodes_count - 1],
                          .value = bytes,
                          .value_bytes = cr_profile_encode(&profile, bytes)};
}

/* Three of four changes remove or restore a validator: these test epoch ends most. With the economy
 * a removal expels, and the ledger refuses none. There they are rare, so that members are left. */
static struct cr_op set_stake(const struct cr_sim *sim, uint32_t node, struct cr_prng *prng)
{
    const struct cr_genesis_validator *v = &sim->genesis->validators[node];
    uint64_t kind = cr_prng_below(prng, STAKES);
    if (cr_scenario_is_economy(sim->plan.scenario) && cr_prng_below(prng, 4) > 0) kind %= 2;
    const uint64_t other = 1 + cr_prng_below(prng, 2 * sim->committee.stake[node]);
    return (struct cr_op){.type = CR_OP_VALIDATOR,
                          .to = cr_public_key_account(&v->consensus_key),
                          .amount = kind == 0   ? other
                                    : kind == 1 ? sim->committee.stake[node]
                                                : 0};
}

/* The range of possible stakes, whichever changes the ledger accepts, in whatever order. */
struct span {
    uint64_t least[CR_SIM_NODES_MAX], most[CR_SIM_NODES_MAX];
};

static void begin_span(const struct cr_sim *sim, struct span *out)
{
    memcpy(out->least, sim->committee.stake, sizeof out->least);
    memcpy(out->most, sim->committee.stake, sizeof out->most);
    if (sim->plan.setup.joiner) out->least[sim->nodes_count - 1] = 0;
}

/* If this change could give liars more than F stake, it sets the genesis stake instead. */
static void stay_bounded(struct cr_sim *sim, struct span *span, uint32_t node, struct cr_op *op)
{
    struct span wider = *span;
    if (op->amount < wider.least[node]) wider.least[node] = op->amount;
    if (op->amount > wider.most[node]) wider.most[node] = op->amount;
    if (cr_sim_byz_is_bounded(sim, wider.least, wider.most))
        *span = wider;
    else
        op->amount = sim->committee.stake[node];
}

void cr_operator_make_tx(const struct cr_sim *sim, const struct cr_public_key *key, uint32_t number,
                         const struct cr_op *ops, size_t ops_count, struct cr_client_tx *out)
{
    struct cr_tx fields = {.account = cr_public_key_account(key),
                           .valid_until_commit = out->expires > 0 ? out->expires : 20000};
    struct cr_tx_builder builder;
    uint8_t signature[CR_SIG_BYTES_MAX];
    const size_t signature_bytes = cr_alg_sig_bytes(key->alg);
    memcpy(fields.chain, sim->genesis->id.bytes, sizeof fields.chain);
    memcpy(fields.client_id, "operator", 8);
    cr_store_le(fields.client_id + 8, number, 8);
    out->bytes = cr_run_take(TX_BYTES_MAX);
    cr_tx_begin(&builder, out->bytes, TX_BYTES_MAX, &fields);
    for (size_t i = 0; i < ops_count; i++)
        cr_tx_add(&builder, &ops[i]);
    CR_ASSERT(cr_tx_end(&builder, &out->id) == CR_OK);
    cr_stub_sign(&out->id, fields.account.bytes, CR_HASH_BYTES, signature, signature_bytes);
    out->signed_well = true;
    out->bytes_count = (uint32_t)cr_tx_sign_with(&builder, key->alg, signature, signature_bytes);
    CR_ASSERT(out->bytes_count > 0);
}

void cr_operator_schedule(struct cr_sim *sim, uint64_t until_us)
{
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SETUP, 5);
    const uint32_t last = sim->nodes_count - 1;
    struct span span;
    begin_span(sim, &span);
    for (uint32_t i = 0; i < sim->plan.setup.changes; i++) {
        const bool adds = sim->plan.setup.joiner != 0 && i % 4 == 0; /* the first may not fit */
        const uint32_t node = adds ? last : (uint32_t)cr_prng_below(&prng, sim->nodes_count);
        struct cr_op op = adds ? cr_operator_add_joiner(sim) : set_stake(sim, node, &prng);
        stay_bounded(sim, &span, node, &op);
        op.flags[0] = !adds && sim->genesis->validators[node].standby_votes > 0;
        if (op.flags[0]) op.amount = sim->committee.stake[node]; /* it stays a standby */
        struct cr_client_tx tx = {.submit_us = 1 + cr_prng_below(&prng, until_us - 1)};
        cr_operator_make_tx(sim, &sim->clients.keys[CR_SIM_OPERATOR], i, &op, 1, &tx);
        cr_sim_clients_send(sim, &tx, (uint32_t)cr_prng_below(&prng, sim->nodes_count));
    }
}

uint32_t cr_operator_seats(const struct cr_sim *sim)
{
    const struct cr_sim_node *newest = &sim->nodes[0];
    for (uint32_t i = 1; i < sim->nodes_count; i++) {
        const struct cr_sim_node *node = &sim->nodes[i];
        if (node->config.epoch.number > newest->config.epoch.number) newest = node;
    }
    return newest->view->committee.validators_count;
}

void cr_operator_send_away(struct cr_sim_node *node)
{
    if (cr_sim_node_is_member(node)) return;
    const uint32_t count = node->mempool_count;
    node->mempool_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t number = node->mempool[i].number;
        const struct cr_client_tx *tx = &node->sim->clients.txs[number];
        if (tx->of_liar) continue; /* no client waits for it */
        if (tx->of_process &&
            cr_protocol_has(node->view->committee.protocol, CR_FEATURE_FORWARDING))
            cr_sim_node_submit(node, number); /* it stays: the host sends it to members */
        else
            cr_sim_clients_submit(node->sim, node->self + 1, number);
    }
}
