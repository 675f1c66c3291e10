/* SPDX-License-Identifier: Apache-2.0 */
/* accuse.c: who is accused, and who is on record. */
#include "checks/accuse.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cover.h"
#include "cluster.h"
#include "crypto/hash.h"
#include "faults/operator.h"
#include "ledger/staking/offences.h"
#include "wire/features.h"

enum {
    TX_BYTES_MAX = CR_EVIDENCE_BYTES_MAX + 16 * 1024,
    TTL_COMMITS = 20000, /* it is not made again: it may not expire */
};

void cr_sim_accuse_init(struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct cr_genesis_validator *validator = &sim->genesis->validators[i];
        snprintf(validator->name, sizeof validator->name, "v%" PRIu32, i);
        validator->consensus_key.alg = CR_ALG_MLDSA65;
        validator->consensus_key.bytes[0] = (uint8_t)i; /* ascending; signatures are stubs */
    }
}

/* ---- the way there ---- */

/* The operations are independent, so the evidence counts even if the account exists already. */
void cr_sim_accuse_send(struct cr_sim_node *node, const uint8_t *evidence, size_t bytes)
{
    struct cr_sim *sim = node->sim;
    const struct cr_public_key *key = &sim->genesis->validators[node->self].consensus_key;
    struct cr_tx fields = {.account = cr_sim_validator_id(sim, node->self),
                           .flags = CR_TX_INDEPENDENT,
                           .valid_until_commit =
                               cr_ledger_head(node->executor.ledger)->index + TTL_COMMITS};
    const struct cr_op introduce = {.type = CR_OP_REGISTER, .register_key = *key};
    const struct cr_op prove = {
        .type = CR_OP_EVIDENCE, .value = evidence, .value_bytes = (uint32_t)bytes};
    struct cr_tx_builder builder;
    struct cr_client_tx tx = {.signed_well = true, .submit_us = sim->now_us};
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    memcpy(fields.chain, sim->genesis->id.bytes, sizeof fields.chain);
    memcpy(fields.client_id, "evidence", 8);
    cr_store_le(fields.client_id + 8, sim->clients.txs_count, 8);
    tx.bytes = cr_run_take_raw(TX_BYTES_MAX);
    cr_tx_begin(&builder, tx.bytes, TX_BYTES_MAX, &fields);
    cr_tx_add(&builder, &introduce);
    cr_tx_add(&builder, &prove);
    CR_ASSERT(cr_tx_end(&builder, &tx.id) == CR_OK);
    cr_stub_sign(&tx.id, fields.account.bytes, CR_HASH_BYTES, signature, sizeof signature);
    tx.bytes_count = (uint32_t)cr_tx_sign_with(&builder, key->alg, signature, sizeof signature);
    CR_ASSERT(tx.bytes_count > 0);
    cr_sim_clients_take(node, &tx);
}

/* ---- on record ---- */

/* After protocol 1, an offence is recorded for each kind. */
static bool is_by_kind(const struct cr_sim *sim, uint32_t node)
{
    return cr_protocol_has(cr_sim_executor_protocol(&sim->nodes[node].executor),
                           CR_FEATURE_REPUTATION);
}

/* What an operation accuses of, without the time. Its form is right. */
static struct cr_offence offence_of(const struct cr_op *op)
{
    static struct cr_evidence evidence;
    struct cr_epoch_evidence votes;
    const uint8_t *signature;
    if (cr_evidence_decode(op->value, op->value_bytes, &evidence) == CR_OK) {
        const struct cr_header *header = &evidence.vertices[0].header;
        return (struct cr_offence){.epoch = header->epoch,
                                   .author = header->author,
                                   .conflict =
                                       cr_header_conflict(header, &evidence.vertices[1].header)};
    }
    CR_ASSERT(cr_epoch_evidence_decode(op->value, op->value_bytes, &votes) == CR_OK);
    return (struct cr_offence){.epoch = votes.votes[0].epoch.number - 1,
                               .author = cr_epoch_cert_vote(&votes.votes[0], 0, &signature),
                               .conflict = CR_CONFLICT_EPOCH};
}

static void record(struct cr_sim *sim, uint32_t node, struct cr_offence found,
                   uint64_t commit_index)
{
    struct cr_accusations *all = &sim->accusations;
    if (!cr_sim_byz_is_liar(sim, found.author)) {
        cr_run_fail("SLANDER: node %" PRIu32 " is on record at node %" PRIu32 " (commit %" PRIu64
                    "), but it is correct",
                    found.author, node, commit_index);
    }
    for (uint32_t i = 0; i < all->offences_count; i++) {
        const struct cr_offence *offence = &all->offences[i];
        if (offence->author != found.author || offence->epoch != found.epoch) continue;
        if (offence->conflict != found.conflict && is_by_kind(sim, node)) continue;
        if (offence->commit_index == commit_index) return;
        cr_run_fail("node %" PRIu32 " is on record at commit %" PRIu64 ", at node %" PRIu32
                    " at commit %" PRIu64,
                    found.author, offence->commit_index, node, commit_index);
    }
    if (sim->nodes[node].view->committee.stake[found.author] == 0)
        CR_COVER(offence_of_one_who_left);
    found.commit_index = commit_index;
    found.since_us = sim->now_us;
    all->offences = cr_run_grow(all->offences, &all->offences_max, all->offences_count + 1,
                                sizeof all->offences[0]);
    all->offences[all->offences_count++] = found;
}

static bool is_too_old(const struct cr_sim *sim, uint64_t epoch)
{
    return epoch < sim->economy.first_punishable;
}

/* Which validator has sent this transaction; CR_SIM_NODES_MAX: none. */
static uint32_t sender_of(const struct cr_sim *sim, const struct cr_tx *tx)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const struct cr_hash account = cr_sim_validator_id(sim, i);
        if (cr_hash_equal(&account, &tx->account)) return i;
    }
    return CR_SIM_NODES_MAX;
}

static void on_evidence(struct cr_sim *sim, uint32_t node, const struct cr_tx *tx,
                        const struct cr_op *op, const struct cr_ledger_tx_result *result,
                        enum cr_result verdict)
{
    sim->accusations.executed_total++;
    if (verdict == CR_RESULT_OK) {
        record(sim, node, offence_of(op), result->commit_index);
        return;
    }
    const uint32_t sender = sender_of(sim, tx);
    if (sender < sim->nodes_count && cr_sim_byz_is_liar(sim, sender)) {
        sim->accusations.refused_total++;
    } else if (verdict != CR_RESULT_KNOWN_OFFENCE && !is_too_old(sim, offence_of(op).epoch)) {
        cr_run_fail("evidence of node %" PRIu32 ", which is correct, is refused at node %" PRIu32
                    " (result %d)",
                    sender, node, verdict);
    }
}

void cr_sim_accuse_on_result(struct cr_sim *sim, uint32_t node,
                             const struct cr_ledger_tx_result *result)
{
    struct cr_op op;
    size_t position = 0;
    if (result->ops == NULL) return;
    for (uint32_t i = 0; cr_tx_op_next(result->tx, &position, &op); i++) {
        if (op.type != CR_OP_EVIDENCE) continue;
        on_evidence(sim, node, result->tx, &op, result, (enum cr_result)result->ops[i]);
    }
}

static void check_state(const struct cr_sim_node *node, const struct cr_offence *offence)
{
    struct cr_entry_offence found;
    const struct cr_hash account = cr_sim_validator_id(node->sim, offence->author);
    if (cr_ledger_head(node->executor.ledger)->index < offence->commit_index) return;
    if (cr_offences_find(&node->executor.host.state, &account, offence->epoch, offence->conflict,
                         &found) &&
        found.author == offence->author && found.commit_index == offence->commit_index)
        return;
    cr_run_fail("node %" PRIu32 " is not on record at node %" PRIu32
                " as elsewhere (commit %" PRIu64 ")",
                offence->author, node->self, offence->commit_index);
}

/* ---- what a correct node knows ---- */

void cr_sim_accuse_on_evidence(struct cr_sim_node *node, uint32_t author, uint64_t epoch)
{
    struct cr_sim_accused *accused = &node->offenders[author];
    node->accused |= 1u << author;
    if (accused->epoch > accused->recorded) return;
    accused->epoch = epoch;
    accused->since_us = node->sim->now_us;
}

void cr_sim_accuse_on_news(struct cr_sim_node *node, const struct cr_entry_offence *offence)
{
    struct cr_sim_accused *accused = &node->offenders[offence->author];
    if (offence->epoch < accused->recorded ||
        (offence->epoch == accused->recorded && offence->conflict == accused->conflict))
        cr_run_fail("node %" PRIu32 " announces an offence of node %" PRIu32 " again", node->self,
                    offence->author);
    accused->recorded = offence->epoch;
    accused->conflict = offence->conflict;
}

void cr_sim_accuse_on_report(const struct cr_sim_node *node, const struct cr_tx *tx)
{
    const struct cr_state *state = &node->executor.host.state;
    struct cr_entry_offence found;
    struct cr_op op;
    size_t position = 0;
    while (cr_tx_op_next(tx, &position, &op)) {
        if (op.type != CR_OP_EVIDENCE) continue;
        const struct cr_offence offence = offence_of(&op);
        const struct cr_hash id = cr_sim_validator_id(node->sim, offence.author);
        if (cr_protocol_has(node->view->committee.protocol, CR_FEATURE_REPUTATION)
                ? cr_offences_find(state, &id, offence.epoch, offence.conflict, &found)
                : cr_ledger_find_offence(state, &id, offence.epoch, &found))
            cr_run_fail("node %" PRIu32 " reports an offence of node %" PRIu32 " that is on record",
                        node->self, offence.author);
    }
}

/* A node holds one proof of each kind. If an author has offences of two kinds, the node may have
 * announced one while it still held a proof of the other, and so have dropped newer evidence. */
static bool is_recorded(const struct cr_sim *sim, uint32_t author, uint64_t epoch)
{
    uint32_t kinds = 0;
    for (uint32_t i = 0; i < sim->accusations.offences_count; i++) {
        const struct cr_offence *offence = &sim->accusations.offences[i];
        if (offence->author != author) continue;
        if (offence->epoch == epoch) return true;
        kinds |= 1u << offence->conflict;
    }
    return sim->economy.first_punishable > 0 && __builtin_popcount(kinds) > 1;
}

static bool knows_offences(const struct cr_sim_node *node, uint64_t age_us)
{
    const struct cr_sim *sim = node->sim;
    const struct cr_accusations *all = &sim->accusations;
    for (uint32_t i = 0; i < all->offences_count; i++) {
        const struct cr_offence *offence = &all->offences[i];
        if (sim->now_us < offence->since_us + age_us || !cr_sim_node_knows(node, offence->author))
            continue;
        if (node->offenders[offence->author].recorded < offence->epoch) return false;
    }
    return true;
}

bool cr_sim_accuse_is_settled(const struct cr_sim *sim, uint32_t seats, uint64_t age_us)
{
    for (uint32_t i = 0; i < seats; i++) {
        const struct cr_sim_node *node = &sim->nodes[i];
        if (cr_sim_byz_is_liar(sim, i)) continue;
        for (uint32_t author = 0; author < sim->nodes_count; author++) {
            const struct cr_sim_accused *accused = &node->offenders[author];
            if (accused->epoch > 0 && sim->now_us >= accused->since_us + age_us &&
                !is_recorded(sim, author, accused->epoch) && !is_too_old(sim, accused->epoch))
                return false;
        }
        if (!knows_offences(node, age_us)) return false;
    }
    return true;
}

void cr_sim_accuse_check_end(struct cr_sim *sim)
{
    const struct cr_accusations *all = &sim->accusations;
    for (uint32_t i = 0; i < all->offences_count; i++) {
        for (uint32_t node = 0; node < sim->nodes_count; node++) {
            if (!cr_sim_byz_is_liar(sim, node)) check_state(&sim->nodes[node], &all->offences[i]);
        }
    }
}

/* ---- by what is in a log ---- */

void cr_sim_blame_add(struct cr_sim_blame *blame, const struct cr_sim_body *vertex)
{
    const uint64_t name[3] = {vertex->epoch, vertex->round, vertex->author};
    const struct cr_hash slot = cr_hash_of(name, sizeof name);
    const uint32_t place = cr_map_add(&blame->slots, &slot, blame->count);
    if (place == blame->count) {
        blame->digests = cr_run_grow(blame->digests, &blame->count_max, blame->count + 1,
                                     sizeof blame->digests[0]);
        blame->digests[blame->count++] = vertex->digest;
    } else if (!cr_hash_equal(&blame->digests[place], &vertex->digest)) {
        blame->guilty |= 1u << vertex->author;
    }
}

static void clear_blame(struct cr_sim_blame *blame)
{
    cr_map_clear(&blame->slots);
    cr_run_give(blame->digests);
    *blame = (struct cr_sim_blame){0};
}

void cr_sim_accuse_check_start(struct cr_sim_node *node)
{
    const uint32_t silent = node->restored.guilty & ~node->accused;
    clear_blame(&node->restored);
    if (silent == 0 || cr_sim_byz_is_liar(node->sim, node->self)) return;
    if (node->pending_crash != CR_CRASH_NONE) return; /* it dies before it has restored all */
    cr_run_fail("node %" PRIu32 " starts with two vertices of one round of node %d, and reports "
                "nothing",
                node->self, __builtin_ctz(silent));
}
