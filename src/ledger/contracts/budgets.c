/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/budgets.h"

#include "ledger/epochs/validators.h"
#include "ledger/governance/approvals.h"
#include "ledger/named_entry.h"
#include "wire/features.h"

enum { OVERDRAFT_MAX = CR_FUEL_MAX + CR_TX_BYTES_MAX * CR_FUEL_PER_STORED_BYTE };

static const struct {
    struct cr_entry_name name;
    int64_t overdraft_max;
} kinds[] = {
    [CR_BUDGET_FUEL] = {{CR_ENTRY_BUDGETS, "", 0}, OVERDRAFT_MAX},
    /* A transaction, and each of its proposals, counts less than two full budgets. */
    [CR_BUDGET_READS] = {{CR_ENTRY_BUDGETS, "reads", 5},
                         (int64_t)(1 + CR_EXECUTIONS_MAX) * 2 * CR_BUDGET_MAX},
};

uint64_t cr_fuel_declared(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    if (!tx->needs_protocol_2 || tx->signature == NULL || !cr_context_has_contracts(context))
        return 0;
    return tx->fuel + cr_tx_proposed_fuel(tx);
}

/* ---- the fuel of proposals ---- */

static bool next_approval(const struct cr_tx *tx, size_t *position, struct cr_op *out)
{
    while (cr_tx_op_next(tx, position, out))
        if (out->type == CR_OP_PROPOSE || (out->type == CR_OP_APPROVE && !out->flags[0]))
            return true;
    return false;
}

/* Follows a chain of proposals, and overwrites `op`. It assumes the worst of one that approves
 * several, and of an unknown one, whose PROPOSE may be in another vertex. */
static uint64_t fuel_of_approval(const struct cr_state *state, struct cr_op *op)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX] __attribute__((uninitialized));
    struct cr_op second __attribute__((uninitialized));
    uint64_t fuel = 0;
    for (uint32_t depth = 0; depth < CR_EXECUTIONS_MAX; depth++) {
        struct cr_tx tx;
        size_t position = 0;
        if (op->type == CR_OP_APPROVE) {
            if (!cr_proposals_find_tx(state, &op->to, bytes, &tx)) return fuel + CR_FUEL_MAX;
        } else if (op->value_bytes > CR_PROPOSAL_BYTES_MAX ||
                   cr_tx_decode_unsigned(op->value, op->value_bytes, &tx) != CR_OK) {
            break;
        }
        fuel += cr_fuel_spent(&tx, tx.fuel);
        if (!next_approval(&tx, &position, op)) break;
        if (next_approval(&tx, &position, &second)) return fuel + CR_FUEL_MAX;
    }
    return fuel;
}

uint64_t cr_fuel_of_proposals(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    struct cr_op op __attribute__((uninitialized));
    uint64_t fuel = 0;
    if (!tx->needs_protocol_2 || tx->ops_count > CR_RULE_OPS_MAX ||
        !cr_context_has_contracts(context) || context->settings->fuel_per_second == 0)
        return 0;
    for (size_t position = 0; next_approval(tx, &position, &op);)
        fuel += fuel_of_approval(context->state, &op);
    return cr_min(fuel, (uint64_t)CR_EXECUTIONS_MAX * OVERDRAFT_MAX);
}

/* ---- the entry ---- */

bool cr_budgets_read(struct cr_reader *body, enum cr_budget_kind kind, struct cr_budgets *out)
{
    out->kind = kind;
    out->clock_us = cr_read_le(body, 8);
    out->commit = cr_read_le(body, 8);
    out->pool = (int64_t)cr_read_le(body, 8);
    out->count = (uint32_t)cr_read_le(body, 2);
    if (out->count > CR_VALIDATORS_MAX || out->pool < 0 || out->pool > CR_BUDGET_MAX) return false;
    for (uint32_t seat = 0; seat < out->count; seat++) {
        out->seats[seat] = (int64_t)cr_read_le(body, 8);
        if (out->seats[seat] <= -kinds[kind].overdraft_max || out->seats[seat] > CR_BUDGET_MAX)
            return false;
    }
    return cr_reader_end(body) == CR_OK;
}

void cr_budgets_put(const struct cr_state *state, const struct cr_budgets *budgets)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(kinds[budgets->kind].name, bytes);
    cr_write_le(&entry, budgets->clock_us, 8);
    cr_write_le(&entry, budgets->commit, 8);
    cr_write_le(&entry, (uint64_t)budgets->pool, 8);
    cr_write_le(&entry, budgets->count, 2);
    for (uint32_t seat = 0; seat < budgets->count; seat++)
        cr_write_le(&entry, (uint64_t)budgets->seats[seat], 8);
    cr_named_put(state, &entry);
}

/* ---- refills ---- */

/* Returns what does not fit. */
static uint64_t fill(int64_t *budget, uint64_t fuel)
{
    const uint64_t taken = cr_min(fuel, (uint64_t)(CR_BUDGET_MAX - *budget));
    *budget += (int64_t)taken;
    return fuel - taken;
}

/* The difference of two totals, so that no rounding adds up. */
static uint64_t fuel_between(uint64_t from_us, uint64_t to_us, uint64_t per_second)
{
    const cr_u128 fuel =
        (cr_u128)to_us * per_second / 1000000 - (cr_u128)from_us * per_second / 1000000;
    return fuel < INT64_MAX ? (uint64_t)fuel : INT64_MAX;
}

/* A debt can exceed the pool. A seat with little stake would then wait on an idle chain. */
static void pay_debts(struct cr_budgets *budgets, uint64_t unused)
{
    for (uint32_t seat = 0; seat < budgets->count; seat++) {
        if (budgets->seats[seat] >= 0) continue;
        const uint64_t paid = cr_min(unused, (uint64_t)-budgets->seats[seat]);
        budgets->seats[seat] += (int64_t)paid;
        unused -= paid;
    }
}

static void share(const struct cr_context *context, struct cr_budgets *budgets,
                  const struct cr_entry_committee *votes, uint64_t fuel)
{
    uint64_t total = 0, left = fuel;
    for (uint32_t seat = 0; seat < votes->count; seat++)
        total += votes->stake[seat];
    for (uint32_t seat = 0; total > 0 && seat < cr_min(votes->count, budgets->count); seat++) {
        const uint64_t part = (uint64_t)((cr_u128)fuel * votes->stake[seat] / total);
        left -= part - fill(&budgets->seats[seat], part);
    }
    const uint64_t unused = fill(&budgets->pool, left);
    if (cr_protocol_has((uint32_t)context->settings->rules, CR_FEATURE_PAID_DEBTS))
        pay_debts(budgets, unused);
}

static uint64_t rate_of(const struct cr_settings *settings, enum cr_budget_kind kind)
{
    return kind == CR_BUDGET_FUEL ? settings->fuel_per_second
                                  : settings->reads_per_second * CR_UNITS_PER_READ;
}

/* The clock also follows the commits, because hostile clocks can make the agreed time stand. */
static void refill(const struct cr_context *context, struct cr_budgets *budgets)
{
    const struct cr_settings *settings = context->settings;
    const uint64_t rate = rate_of(settings, budgets->kind);
    const uint64_t commits = context->commit_index - budgets->commit;
    const uint64_t now_us =
        cr_max(context->now_ms * 1000, budgets->clock_us + commits * settings->round_delay_us);
    struct cr_entry_committee votes __attribute__((uninitialized));
    if (cr_validators_stakes(context->genesis, context->state, context->epoch->number, &votes))
        share(context, budgets, &votes, fuel_between(budgets->clock_us, now_us, rate));
    budgets->clock_us = now_us;
    budgets->commit = context->commit_index;
}

void cr_budgets_get(const struct cr_context *context, enum cr_budget_kind kind,
                    struct cr_budgets *out)
{
    struct cr_reader body;
    if (cr_named_find(context->state, kinds[kind].name, &body) &&
        cr_budgets_read(&body, kind, out)) {
        if (out->commit < context->commit_index) refill(context, out);
        return;
    }
    out->kind = kind;
    out->clock_us = context->now_ms * 1000;
    out->commit = context->commit_index;
    out->pool = CR_BUDGET_MAX;
    out->count = 0;
}

/* ---- spending ---- */

int64_t cr_budgets_available(const struct cr_budgets *budgets, uint32_t seat)
{
    return budgets->pool + (seat < budgets->count ? budgets->seats[seat] : CR_BUDGET_MAX);
}

void cr_budgets_take(struct cr_budgets *budgets, uint32_t seat, uint64_t fuel)
{
    CR_ASSERT(seat < CR_VALIDATORS_MAX && fuel <= (uint64_t)kinds[budgets->kind].overdraft_max);
    CR_ASSERT(cr_budgets_available(budgets, seat) > 0);
    while (budgets->count <= seat)
        budgets->seats[budgets->count++] = CR_BUDGET_MAX;
    const uint64_t of_pool = cr_min(fuel, (uint64_t)budgets->pool);
    budgets->pool -= (int64_t)of_pool;
    budgets->seats[seat] -= (int64_t)(fuel - of_pool);
}

/* Bisects the refill, because the pool gets more of it with each seat that becomes full. */
uint64_t cr_budgets_wait_us(const struct cr_context *context, uint32_t seat)
{
    const uint64_t per_second = context->settings->fuel_per_second;
    struct cr_entry_committee votes __attribute__((uninitialized));
    struct cr_budgets now;
    cr_budgets_get(context, CR_BUDGET_FUEL, &now);
    if (per_second == 0 || cr_budgets_available(&now, seat) > 0 ||
        !cr_validators_stakes(context->genesis, context->state, context->epoch->number, &votes))
        return 0;
    uint64_t too_little = 0, enough = UINT64_C(1) << 40;
    while (enough - too_little > 1) {
        const uint64_t fuel = (too_little + enough) / 2;
        struct cr_budgets later = now;
        share(context, &later, &votes, fuel);
        *(cr_budgets_available(&later, seat) > 0 ? &enough : &too_little) = fuel;
    }
    return enough * 1000000 / per_second;
}
