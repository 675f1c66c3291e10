/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/programs.h"

#include "cluster.h"
#include "faults/fault_coverage.h"
#include "faults/operator.h"
#include "ledger/epochs/protocol.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"
#include "wire/op_form.h"

enum {
    RELEASED = 0,
    CHOICE_NUMBER = 400000, /* above those of the callers' transactions */
};

static bool has_signals(const struct cr_sim *sim)
{
    return sim->plan.signal_ms > 0;
}

uint32_t cr_programs_strays(const struct cr_sim *sim)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        count += entry->fault == CR_FAULT_OLD_PROGRAM && entry->value == RELEASED;
    }
    return count;
}

/* What `node` runs now; *until_us: when it gets the new program. */
static uint32_t newest_of(const struct cr_sim_node *node, uint64_t *until_us)
{
    const struct cr_sim *sim = node->sim;
    uint32_t newest = cr_plan_last_protocol(&sim->plan);
    *until_us = 0;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (entry->fault != CR_FAULT_OLD_PROGRAM || entry->node != node->self) continue;
        if (sim->now_us >= entry->to_us) continue;
        if (newest != RELEASED)
            newest = entry->value == RELEASED ? RELEASED : sim->genesis->protocol;
        if (entry->to_us > *until_us) *until_us = entry->to_us;
    }
    return newest;
}

bool cr_programs_start(struct cr_sim_node *node)
{
    const bool strayed = node->forked;
    uint64_t until_us;
    if (!has_signals(node->sim) && node->sim->genesis->protocol == CR_PROTOCOL_1) return false;
    struct cr_sim_executor *executor = &node->executor;
    /* A program that ends at the boundary publishes nothing of the epoch behind it. */
    const bool published = node->incarnation > 0 && executor->newest_protocol == RELEASED;
    executor->newest_protocol = newest_of(node, &until_us);
    executor->left_by = published ? (uint32_t)RELEASED : executor->newest_protocol;
    if (strayed) node->halted = false; /* the operator has moved its mark away */
    node->forked = false;
    return strayed;
}

void cr_programs_upgrade(struct cr_sim *sim, uint32_t place)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[place];
    struct cr_sim_node *node = &sim->nodes[entry->node];
    const bool is_old = entry->fault == CR_FAULT_OLD_PROGRAM || entry->fault == CR_FAULT_NO_BARS;
    if (is_old && node->alive) cr_sim_node_crash(node, false);
}

bool cr_programs_is_over(struct cr_sim_node *node)
{
    uint64_t until_us;
    if (cr_ledger_unknown_protocol(node->executor.ledger) == 0) return false;
    (void)newest_of(node, &until_us);
    cr_act(CR_FAULT_OLD_PROGRAM, 1);
    cr_trace_note(node->sim, node->self, "is too old", node->executor.newest_protocol);
    cr_sim_node_crash_soon(node, CR_CRASH_KILLED, until_us);
    return true;
}

void cr_programs_begin_epoch(struct cr_sim_node *node)
{
    struct cr_sim *sim = node->sim;
    const struct cr_state *state = &node->executor.host.state;
    const struct cr_ledger_head *head = cr_ledger_head(node->executor.ledger);
    struct cr_entry_committee before;
    if (!has_signals(sim) || node->executor.newest_protocol != RELEASED) return;
    if (head->epoch.number == CR_GENESIS_EPOCH || head->epoch.index != head->index) return;
    if (!cr_validators_stakes(sim->genesis, state, head->epoch.number - 1, &before)) return;
    if (cr_protocol_next(sim->genesis, state, &before, head->index) == CR_PROTOCOL_1) return;
    cr_act(CR_FAULT_OLD_PROGRAM, 0);
    cr_trace_note(sim, node->self, "begins another epoch", head->epoch.number);
    node->forked = true;
}

static bool may_signal(const struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    if (!has_signals(sim) || sim->now_us < sim->plan.signal_ms * UINT64_C(1000)) return false;
    const uint32_t next = cr_plan_last_protocol(&sim->plan);
    return node->executor.newest_protocol == next && node->view->committee.protocol != next &&
           cr_sim_node_is_member(node);
}

/* The decider chooses the next protocol once in each epoch until it begins, because the
 * transaction can expire, and because another decision can undo it (faults/owners.h). */
static void choose_protocol(const struct cr_sim_node *node, uint64_t expires)
{
    struct cr_sim *sim = node->sim;
    struct cr_client_tx tx = {.submit_us = sim->now_us, .expires = expires};
    uint8_t bytes[CR_SETTING_BYTES];
    const struct cr_op op = {.type = CR_OP_SETTINGS, .value = bytes, .value_bytes = sizeof bytes};
    if (cr_hash_is_zero(&sim->genesis->operator_account) ||
        !cr_protocol_has(sim->genesis->protocol, CR_FEATURE_REVISED_RULES) ||
        node->view->epoch.number <= sim->chosen_in)
        return;
    sim->chosen_in = node->view->epoch.number;
    cr_store_le(bytes, cr_setting_named("protocol")->id, 2);
    cr_store_le(bytes + 2, cr_plan_last_protocol(&sim->plan), 8);
    cr_operator_make_tx(sim, &sim->clients.keys[CR_SIM_OPERATOR],
                        CHOICE_NUMBER + (uint32_t)sim->chosen_in, &op, 1, &tx);
    cr_sim_clients_send(sim, &tx, node->self);
}

void cr_programs_signal(struct cr_sim_node *node)
{
    struct cr_sim *sim = node->sim;
    const struct cr_public_key *key = &sim->genesis->validators[node->self].consensus_key;
    struct cr_client_tx tx = {.signed_well = true, .submit_us = sim->now_us};
    struct cr_tx_builder builder;
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    if (!may_signal(node)) return;
    tx.expires = cr_signal_valid_until(node->view->params.tx_ttl_max,
                                       cr_ledger_head(node->executor.ledger)->index);
    choose_protocol(node, tx.expires);
    if (tx.expires == node->signalled) return;
    node->signalled = tx.expires;
    tx.bytes = cr_run_take_raw(CR_SIGNAL_BYTES_MAX);
    tx.id = cr_signal_build(sim->genesis, key, cr_plan_last_protocol(&sim->plan), tx.expires,
                            &builder, tx.bytes);
    if (cr_signal_is_executed(&node->executor.host.state, &tx.id)) return;
    const struct cr_hash account = cr_public_key_account(key);
    cr_stub_sign(&tx.id, account.bytes, CR_HASH_BYTES, signature, sizeof signature);
    tx.bytes_count = (uint32_t)cr_tx_sign_with(&builder, key->alg, signature, sizeof signature);
    CR_ASSERT(tx.bytes_count > 0);
    cr_sim_clients_take(node, &tx);
}

bool cr_programs_have_upgraded(const struct cr_sim *sim)
{
    return !has_signals(sim) || sim->economy.protocol == cr_plan_last_protocol(&sim->plan);
}
