/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/quote.h"

#include "ledger/contracts/calls.h"
#include "wire/op_form.h"

_Static_assert(CR_RULE_OPS_MAX <= 32, "a set of operations fits a uint32_t");

struct search {
    struct cr_trial *trial;
    const struct cr_view *view;
    const struct cr_quote_order *order;
    struct cr_ledger_tx_result *outcome; /* of the last run */
    uint32_t open;                       /* those of the order that run code */
    uint32_t greedy;                     /* these get all that the others leave */
    uint64_t room;                       /* for the open ones together */
    uint32_t need[CR_RULE_OPS_MAX];      /* of the open ones */
    struct cr_quote quote;
};

static bool has(uint32_t set, uint32_t number)
{
    return set >> number & 1;
}

static uint32_t sum_of(const uint32_t fuel[CR_RULE_OPS_MAX])
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++)
        sum += fuel[i];
    CR_ASSERT(sum <= CR_FUEL_MAX);
    return (uint32_t)sum;
}

/* ---- runs ---- */

static uint64_t fuel_of(void *context, uint32_t number)
{
    const struct search *s = context;
    const struct cr_steps *steps = &s->view->context.host->runner->steps;
    CR_ASSERT(number < CR_RULE_OPS_MAX);
    if (!has(s->greedy, number)) return s->quote.fuel[number];
    uint64_t taken = 0;
    for (uint32_t i = 0; i < steps->count; i++)
        if (has(s->open, steps->steps[i].operation)) taken += steps->steps[i].fuel_used;
    for (uint32_t later = number + 1; later < CR_RULE_OPS_MAX; later++)
        taken += s->need[later];
    CR_ASSERT(taken <= s->room);
    return s->room - taken;
}

static void run(struct search *s, uint32_t paid_fuel)
{
    const struct cr_trial_terms terms = {
        .paid_fuel = paid_fuel, .skips_notice = s->order->skips_notice, .fuel = {fuel_of, s}};
    if (s->order->forget_logs) s->order->forget_logs(s->view->context.host->log_context);
    cr_trial_run_with(s->trial, s->view, &terms, s->outcome);
}

static uint32_t ended_with(const struct cr_ledger_tx_result *outcome, enum cr_result result)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < cr_min(outcome->ops_count, CR_RULE_OPS_MAX); i++)
        set |= (uint32_t)(outcome->ops[i] == result) << i;
    return set;
}

/* ---- what each operation needs ---- */

/* What has run out of fuel has shown no need. A trap uses all that it is given. */
static void note_needs(struct search *s)
{
    const uint32_t known = s->open & ~ended_with(s->outcome, CR_RESULT_OUT_OF_FUEL);
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++) {
        struct cr_step step;
        const bool has_run =
            has(known, i) && s->outcome->ops && cr_trace_find(s->outcome->trace, i, &step);
        s->need[i] = has_run ? step.fuel_used : 0;
    }
}

/* The declared amounts come first, so that an endless loop cannot starve independent operations. */
static void measure(struct search *s)
{
    run(s, 0);
    note_needs(s);
    const uint32_t starved = s->open & ended_with(s->outcome, CR_RESULT_OUT_OF_FUEL);
    if (starved == 0 || s->quote.fuel[__builtin_ctz(starved)] == s->room) return;
    s->greedy = s->open & ~ended_with(s->outcome, CR_RESULT_TRAPPED);
    run(s, 0);
    s->greedy = 0;
    note_needs(s);
}

/* ---- the reserve, because the state may change until the transaction executes ---- */

static uint64_t usual_reserve(uint64_t need)
{
    return cr_max(2 * need, CR_FUEL_LEAST) - need;
}

static uint64_t small_reserve(uint64_t need)
{
    return need / 8;
}

/* Reserves that do not fit shrink by the same factor. */
static struct cr_price choose(struct search *s, uint64_t (*reserve_of)(uint64_t need))
{
    CR_ASSERT(sum_of(s->need) <= s->room);
    uint64_t wanted = 0;
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++)
        if (has(s->open, i)) wanted += reserve_of(s->need[i]);
    const uint64_t granted = cr_min(wanted, s->room - sum_of(s->need));
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++) {
        const uint64_t reserve = reserve_of(s->need[i]) * granted / cr_max(wanted, 1);
        if (has(s->open, i)) s->quote.fuel[i] = s->need[i] + (uint32_t)reserve;
    }
    return cr_trial_price(s->trial, s->view, sum_of(s->quote.fuel));
}

/* If fuel is free, another run would repeat the measurement. */
static void settle(struct search *s)
{
    const uint32_t succeeded = ended_with(s->outcome, CR_RESULT_OK);
    const struct cr_price usual = choose(s, usual_reserve);
    if (usual.fits_quota && usual.fee <= s->order->fee_max) {
        if (usual.fee == cr_trial_price(s->trial, s->view, 0).fee && (s->open & ~succeeded) == 0)
            return;
        run(s, sum_of(s->quote.fuel));
        if (s->outcome->result == CR_RESULT_OK &&
            (succeeded & ~ended_with(s->outcome, CR_RESULT_OK)) == 0)
            return;
    }
    (void)choose(s, small_reserve);
    run(s, sum_of(s->quote.fuel));
}

static void read_fuel(struct search *s, const struct cr_tx *tx)
{
    struct cr_op op;
    size_t position = 0;
    s->room = CR_FUEL_MAX - tx->fuel;
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX && cr_tx_op_next(tx, &position, &op); i++) {
        if (!cr_op_runs_code(op.type)) continue;
        s->quote.fuel[i] = (uint32_t)op.fuel;
        if (!has(s->order->open, i)) continue;
        s->open |= 1U << i;
        s->room += op.fuel;
    }
}

struct cr_quote cr_quote_run(struct cr_trial *trial, const struct cr_view *view,
                             const struct cr_quote_order *order, struct cr_ledger_tx_result *out)
{
    struct search s = {.trial = trial, .view = view, .order = order, .outcome = out};
    uint32_t fuel = view->context.tx->fuel;
    read_fuel(&s, view->context.tx);
    if (s.open == 0) {
        run(&s, fuel);
    } else {
        measure(&s);
        if (out->result != CR_RESULT_OK) return (struct cr_quote){0};
        settle(&s);
        fuel = sum_of(s.quote.fuel);
    }
    s.quote.exists = true;
    s.quote.fee = cr_trial_price(trial, view, fuel).fee;
    return s.quote;
}

bool cr_quote_is_needed(struct cr_trial *trial, const struct cr_view *view,
                        const struct cr_ledger_tx_result *outcome)
{
    if (cr_hash_is_zero(&outcome->tx->account)) return false;
    if (outcome->ops_count > 1 && ended_with(outcome, CR_RESULT_OUT_OF_FUEL) != 0) return true;
    const struct cr_price price = cr_trial_price(trial, view, outcome->tx->fuel);
    return outcome->result == CR_RESULT_OK && (price.fee > 0 || !price.fits_quota);
}
