/* SPDX-License-Identifier: Apache-2.0 */
/* watch_fuel.c: the oracles for the budgets of fuel. They keep no pool, only bounds that follow
 * from docs/spec/contracts.md#budgets:
 *
 *   fuel    a seat runs nothing once it is ahead of the whole rate by its budget and the pool, and
 *           all seats together are never ahead by more than they can hold and overdraw;
 *   share   a seat that is not ahead of its own share by its budget never gets over-fuel. */
#include "tests/search/search.h"

enum { BUDGET = 10 * 1000 * 1000, FUEL_PER_STORED_BYTE = 8, OVERDRAFT = 2 * BUDGET };

uint64_t declared_fuel(const struct cr_tx *tx)
{
    uint64_t fuel = 0;
    struct cr_tx proposal;
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        fuel += op.fuel;
        if (op.type == CR_OP_PROPOSE && op.value_bytes <= CR_PROPOSAL_BYTES_MAX &&
            cr_tx_decode_unsigned(op.value, op.value_bytes, &proposal) == CR_OK)
            fuel += declared_fuel(&proposal);
    }
    return fuel;
}

static uint64_t stored_fuel(const struct cr_tx *tx)
{
    uint64_t fuel = 0;
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        if (op.type == CR_OP_CODE) fuel += (uint64_t)op.value_bytes * FUEL_PER_STORED_BYTE;
    return fuel;
}

void note_proposed_fuel(struct attempt *attempt, const struct cr_op *propose)
{
    struct cr_tx tx;
    struct cr_op op;
    CR_ASSERT(cr_tx_decode_unsigned(propose->value, propose->value_bytes, &tx) == CR_OK);
    attempt->needs_budget = tx.needs_budget;
    attempt->most_fuel = stored_fuel(&tx) + tx.fuel;
    attempt->least_fuel = tx.fuel;
    for (size_t position = 0; cr_tx_op_next(&tx, &position, &op);)
        if (cr_op_runs_code(op.type)) attempt->least_fuel = cr_min(attempt->least_fuel, op.fuel);
}

/* ---- the bounds ---- */

static void pay_back(cr_u128 *debt, cr_u128 fuel)
{
    *debt -= fuel < *debt ? fuel : *debt;
}

/* The bounds in the commit that is being executed. */
static struct fuel_bounds refilled(const struct history *h, uint64_t commit)
{
    const struct cr_settings *settings = &h->view.settings;
    const struct cr_entry_committee *votes = &h->net.votes;
    struct fuel_bounds b = h->fuel;
    const uint64_t now_us = h->net.now_ms * 1000;
    if (b.commit == commit) return b;
    const uint64_t clock_us =
        b.commit == 0 ? now_us
                      : cr_max(now_us, b.clock_us + (commit - b.commit) * settings->round_delay_us);
    const cr_u128 fuel = (cr_u128)(clock_us - b.clock_us) * settings->fuel_per_second / 1000000;
    const uint64_t shared = fuel < UINT64_MAX ? (uint64_t)fuel : UINT64_MAX;
    pay_back(&b.of_all, fuel + 1);
    for (uint32_t seat = 0; seat < votes->count; seat++) {
        pay_back(&b.at_least[seat], fuel + 1);
        pay_back(&b.at_most[seat], (cr_u128)shared * votes->stake[seat] / cr_votes_total(votes));
    }
    b.clock_us = clock_us;
    b.commit = commit;
    return b;
}

static void watch_run(struct history *h, uint64_t commit, uint64_t least, uint64_t most)
{
    const uint32_t seat = h->world->author;
    struct fuel_bounds *b = &h->fuel;
    *b = refilled(h, commit);
    if (h->view.settings.fuel_per_second == 0)
        violate(h, ORACLE_FUEL, "code runs while contracts are paused");
    if (b->at_least[seat] >= (cr_u128)2 * BUDGET)
        violate(h, ORACLE_FUEL, "seat %u runs code, though it has used up all fuel", seat);
    b->at_least[seat] += least;
    b->at_most[seat] += most;
    b->of_all += least;
    if (b->of_all > BUDGET + (cr_u128)h->net.votes.count * (BUDGET + OVERDRAFT))
        violate(h, ORACLE_FUEL, "the seats use more fuel than the rate allows");
    h->tally->spared_seats += seat + 1 < h->net.votes.count && h->refused_ms == h->net.now_ms + 1;
}

static void watch_refusal(struct history *h, uint64_t commit)
{
    const uint32_t seat = h->world->author;
    if (h->view.settings.fuel_per_second == 0) return;
    if (refilled(h, commit).at_most[seat] < BUDGET)
        violate(h, ORACLE_SHARE, "seat %u gets over-fuel, and has not used up its share", seat);
    if (seat + 1 == h->net.votes.count) h->refused_ms = h->net.now_ms + 1;
}

/* ---- transactions and proposals ---- */

static bool uses_all(enum cr_result result)
{
    return result == CR_RESULT_TRAPPED || result == CR_RESULT_OUT_OF_FUEL;
}

/* The least that an operation takes from the budgets. From protocol 4 on they may not pay for the
 * bytes of its puppets, whose runs no trace shows after a failure. */
static uint64_t least_taken(const struct history *h, uint64_t used)
{
    enum { LOADING_FUEL_MAX = 1000 * 1000 };
    if (!has_feature(h, CR_FEATURE_LOADED_MODULES)) return used;
    return used - cr_min(used, LOADING_FUEL_MAX);
}

void watch_fuel(struct history *h, const struct cr_ledger_tx_result *result)
{
    const struct cr_tx *tx = result->tx;
    struct cr_step step;
    struct cr_op op;
    if (result->result == CR_RESULT_OVER_FUEL && !tx->needs_budget)
        violate(h, ORACLE_SHARE, "a transaction without code gets over-fuel");
    if (result->result == CR_RESULT_OVER_FUEL) watch_refusal(h, result->commit_index);
    if (!result->authentic || !tx->needs_budget) return;
    uint64_t fuel = stored_fuel(tx), least = fuel;
    for (size_t i = 0, position = 0; cr_tx_op_next(tx, &position, &op); i++) {
        if (!cr_trace_find(result->trace, (uint32_t)i, &step)) continue;
        if (step.fuel_used > op.fuel || (uses_all(result->ops[i]) && step.fuel_used != op.fuel))
            violate(h, ORACLE_FUEL, "an operation uses %u of %" PRIu64 " fuel", step.fuel_used,
                    op.fuel);
        fuel += step.fuel_used;
        least += least_taken(h, step.fuel_used);
    }
    watch_run(h, result->commit_index, least, fuel);
}

void watch_failed_fuel(struct history *h, const struct attempt *attempt, enum cr_result result)
{
    const bool was_refused = result == CR_RESULT_OVER_QUOTA || result == CR_RESULT_ABOVE_QUOTA ||
                             result == CR_RESULT_FEE_UNPAID || result == CR_RESULT_NOT_ADMITTED;
    if (!attempt->needs_budget || was_refused) return;
    watch_run(h, world_head(h->world)->index,
              uses_all(result) ? least_taken(h, attempt->least_fuel) : 0, attempt->most_fuel);
}
