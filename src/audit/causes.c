/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/causes.h"

#include <inttypes.h>

#include "ledger/governance/allowance.h"
#include "wire/op_form.h"
#include "json/movements.h"

static bool has_done(const struct cr_books_line *line, enum cr_op_type type)
{
    struct cr_op op;
    size_t position = 0;
    for (uint32_t i = 0; line->tx != NULL && cr_tx_op_next(line->tx, &position, &op); i++)
        if (op.type == type && line->results[i] == CR_RESULT_OK) return true;
    return false;
}

static bool is_of_sender(const struct cr_books_line *line, const struct cr_movement *movement)
{
    return line->tx != NULL && cr_hash_equal(&movement->account, &line->tx->account);
}

bool cr_causes_may_execute(const struct cr_books_line *line)
{
    return line->tx != NULL && (line->tx->signature == NULL || has_done(line, CR_OP_PROPOSE) ||
                                has_done(line, CR_OP_APPROVE));
}

/* ---- fees ---- */

/* Whether it really is free depends on roles in the state, which an export does not prove. */
static bool may_be_free(const struct cr_tx *tx, uint32_t first_protocol)
{
    const bool may_be_draft = !cr_protocol_has(first_protocol, CR_FEATURE_REVISED_RULES);
    struct cr_op op;
    if (tx->signature == NULL && may_be_draft) return true;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        if (!cr_allowance_may_protect(op.type)) return false;
    return true;
}

static uint64_t price_of(const struct cr_tx *tx, struct cr_tariff tariff)
{
    if (tx->signature == NULL) return tx->ops_count * tariff.operation;
    return cr_tariff_price(tariff, tx, tx->fuel + cr_tx_proposed_fuel(tx));
}

/* Those of the sender's algorithms that give the same price as the signature in the export. */
static uint32_t algs_of_price(const struct cr_books_line *line, struct cr_tariff tariff)
{
    const uint64_t price = price_of(line->tx, tariff);
    const uint64_t fuel = line->tx->fuel + cr_tx_proposed_fuel(line->tx);
    struct cr_tx tx = *line->tx;
    uint32_t algs = price == tx.ops_count * tariff.operation ? CR_ALGS_UNSIGNED : 0;
    for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
        tx.bytes_count = (uint32_t)cr_tx_signed_bytes(line->tx) + 1 + 2 + cr_alg_sig_bytes(alg);
        if (price == cr_tariff_price(tariff, &tx, fuel)) algs |= 1U << alg;
    }
    return algs & line->algs;
}

static bool is_price(const struct cr_tx *tx, struct cr_tariff tariff, uint32_t first_protocol,
                     uint64_t fee)
{
    /* Before there are contracts, a proposed call is refused, and its fuel costs nothing. */
    const bool may_ignore_fuel = tx->signature != NULL && tx->fuel == 0 &&
                                 !cr_protocol_has(first_protocol, CR_FEATURE_CONTRACTS);
    return fee == price_of(tx, tariff) || (fee == 0 && may_be_free(tx, first_protocol)) ||
           (may_ignore_fuel && fee == cr_tariff_price(tariff, tx, 0));
}

/* A proposal that fails has no line. Its group's fee is among the movements of the line before. */
static bool are_of_failed_proposals(const struct cr_books_line *line, uint32_t first,
                                    struct cr_tariff tariff)
{
    for (const struct cr_movement *m = line->movements + first; m < line->movements + line->count;
         m++) {
        if (m->kind != CR_MOVEMENT_FEE) continue;
        if (m->amount > CR_OPS_MAX * tariff.operation || m->amount % tariff.operation != 0 ||
            !cr_causes_may_execute(line))
            return false;
    }
    return true;
}

/* The sender's fee is the first movement. */
static uint64_t own_fee(const struct cr_books_line *line)
{
    const struct cr_movement *first = &line->movements[0];
    return line->count > 0 && first->kind == CR_MOVEMENT_FEE && is_of_sender(line, first)
               ? first->amount
               : 0;
}

static bool fits(const struct cr_books_line *line, struct cr_tariff tariff, uint32_t first_protocol)
{
    const uint64_t fee = own_fee(line);
    if (is_price(line->tx, tariff, first_protocol, fee))
        return are_of_failed_proposals(line, fee > 0, tariff);
    /* A group's free proposal may be followed by another of its own, which fails. */
    return line->tx->signature == NULL && may_be_free(line->tx, first_protocol) &&
           are_of_failed_proposals(line, 0, tariff);
}

static bool check_fees(struct cr_books_line *line, struct cr_tariffs *tariffs,
                       uint32_t first_protocol, char why[CR_JSON_WHY_BYTES])
{
    const uint64_t fee = own_fee(line);
    bool is_certain = fee > 0 && !may_be_free(line->tx, first_protocol);
    uint32_t kept = 0;
    CR_ASSERT(tariffs->count > 0);
    for (uint32_t i = 0; i < tariffs->count; i++) {
        const struct cr_tariff_pair pair = tariffs->list[i];
        const uint32_t algs = algs_of_price(line, pair.running);
        is_certain &= fee == price_of(line->tx, pair.running) && algs == line->algs;
        if (algs != 0 && fits(line, pair.running, first_protocol)) tariffs->list[kept++] = pair;
    }
    if (kept > 0) {
        tariffs->count = kept;
        line->is_recomputed[0] |= is_certain;
        return true;
    }
    const struct cr_tariff tariff = tariffs->list[0].running;
    if (algs_of_price(line, tariff) == 0)
        return cr_json_refuse(why, "the size of its signature fits no key of its account");
    if (is_price(line->tx, tariff, first_protocol, fee))
        return cr_json_refuse(why, "its \"movements\" have a fee without a cause");
    return cr_json_refuse(
        why, "its \"movements\" have a fee of %" PRIu64 " units, but the settings give %" PRIu64,
        fee, price_of(line->tx, tariff));
}

/* ---- stakes and payouts ---- */

static uint32_t find_bond(const struct cr_books_line *line, uint32_t from)
{
    while (from < line->count && line->movements[from].kind != CR_MOVEMENT_BOND)
        from++;
    return from;
}

static bool check_bonds(struct cr_books_line *line)
{
    struct cr_op op;
    size_t position = 0;
    uint32_t at = find_bond(line, 0);
    for (uint32_t i = 0; line->tx != NULL && cr_tx_op_next(line->tx, &position, &op); i++) {
        if ((op.type != CR_OP_BOND && op.type != CR_OP_JOIN) || line->results[i] != CR_RESULT_OK)
            continue;
        if (at == line->count || line->movements[at].amount != op.amount ||
            !is_of_sender(line, &line->movements[at]))
            return false;
        line->is_recomputed[at] = true;
        at = find_bond(line, at + 1);
    }
    return at == line->count;
}

/* The former holder of the seat is paid out. */
static bool may_take_seat(const struct cr_books_line *line)
{
    return has_done(line, CR_OP_JOIN) || has_done(line, CR_OP_VALIDATOR);
}

static bool has_cause(const struct cr_books_line *line, const struct cr_movement *movement)
{
    switch (movement->kind) {
    case CR_MOVEMENT_FEE:
    case CR_MOVEMENT_BOND: return line->tx != NULL;
    case CR_MOVEMENT_WITHDRAWAL:
        return (has_done(line, CR_OP_WITHDRAW) && is_of_sender(line, movement)) ||
               may_take_seat(line);
    case CR_MOVEMENT_REWARD: return has_done(line, CR_OP_CLAIM) && is_of_sender(line, movement);
    case CR_MOVEMENT_COMMISSION:
        return has_done(line, CR_OP_CLAIM) || has_done(line, CR_OP_COMMISSION) ||
               may_take_seat(line);
    case CR_MOVEMENT_TREASURY: return line->tx == NULL;
    case CR_MOVEMENT_SLASH: return line->tx == NULL || has_done(line, CR_OP_EVIDENCE);
    case CR_MOVEMENT_KINDS_END: break;
    }
    return false;
}

bool cr_causes_check(struct cr_books_line *line, struct cr_tariffs *tariffs,
                     uint32_t first_protocol, char why[CR_JSON_WHY_BYTES])
{
    if (line->count > 0 && !tariffs->may_have_economy)
        return cr_json_refuse(why, "it has \"movements\", but the chain has no economy");
    for (uint32_t i = 0; i < line->count; i++) {
        if (has_cause(line, &line->movements[i])) continue;
        return cr_json_refuse(why, "its \"movements\" have a %s without a cause",
                              cr_movement_name(line->movements[i].kind));
    }
    if (!check_bonds(line))
        return cr_json_refuse(why, "its \"movements\" have other bonds than its operations");
    return line->tx == NULL || tariffs->is_unknown ||
           check_fees(line, tariffs, first_protocol, why);
}
