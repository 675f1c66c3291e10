/* SPDX-License-Identifier: Apache-2.0 */
/* watch_contracts.c: the oracles for what contracts own, for their roles and for their upgrades.
 * They follow docs/spec/contracts.md, not the code of the rules. */
#include "ledger/contracts/contract.h"
#include "tests/search/search.h"

#define WINDOW_MS (7 * CR_DAY_MS)

static bool is_contract(const struct history *h, const struct cr_hash *id)
{
    return rebuilt_find(&h->rebuilt, id) < h->rebuilt.count;
}

static struct terms *terms_of(struct history *h, const struct cr_hash *id)
{
    if (!is_contract(h, id)) violate(h, ORACLE_TRACES, "an account runs code that nobody deployed");
    return &h->terms[rebuilt_find(&h->rebuilt, id)];
}

/* ---- roles ---- */

/* No operation may succeed with a contract in any field, but for the one that it runs. */
static void watch_roles(struct history *h, const struct cr_op *op)
{
    bool names = is_contract(h, &op->other) || is_contract(h, &op->owner) ||
                 (is_contract(h, &op->to) && !cr_op_runs_code(op->type));
    struct cr_reader members = cr_reader_of(op->value, op->value_bytes);
    while (op->type == CR_OP_GROUP && members.position < members.count) {
        const struct cr_hash member = cr_read_hash(&members);
        (void)cr_read_le(&members, 4);
        names |= is_contract(h, &member);
    }
    if (names) violate(h, ORACLE_ROLE, "operation %u names a contract, and succeeds", op->type);
}

/* ---- upgrades ---- */

static bool is_due(const struct history *h, const struct terms *terms, const struct cr_op *op)
{
    const struct cr_op *announced = &terms->announced;
    const struct cr_hash input = cr_hash_of(op->value, op->value_bytes);
    const uint64_t waited_ms = h->net.now_ms - terms->announced_ms;
    return terms->has_announced && cr_hash_equal(&op->other, &announced->other) &&
           cr_hash_equal(&op->owner, &announced->owner) &&
           op->numbers[0] == announced->numbers[0] && op->flags[0] == announced->flags[0] &&
           cr_hash_equal(&input, &terms->input) && waited_ms >= terms->notice_ms &&
           waited_ms - terms->notice_ms < WINDOW_MS;
}

static void watch_upgrade(struct history *h, const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    struct terms *terms = terms_of(h, &op->to);
    const bool cancels = cr_hash_is_zero(&op->other) && cr_hash_is_zero(&op->owner) &&
                         op->numbers[0] == CR_NUMBER_STAYS && !op->flags[0];
    const bool is_allowed = !cancels && (terms->notice_ms == 0 || is_due(h, terms, op));
    if (terms->is_frozen || !cr_hash_equal(&applied->account, &terms->owner))
        violate(h, ORACLE_UPGRADE, "%s is frozen, or %s is not its owner", name_of(h, &op->to).text,
                name_of(h, &applied->account).text);
    if (is_allowed != (applied->step->actions_count > 0))
        violate(h, ORACLE_UPGRADE, "an upgrade of %s %s", name_of(h, &op->to).text,
                is_allowed ? "is due, and has no effect" : "takes effect without its notice");
    terms->has_announced = !is_allowed && !cancels;
    terms->announced_ms = h->net.now_ms;
    terms->announced = *op;
    terms->input = cr_hash_of(op->value, op->value_bytes);
    if (!is_allowed) return;
    h->tally->noticed_upgrades += terms->notice_ms > 0;
    if (!cr_hash_is_zero(&op->other)) terms->code = op->other;
    if (!cr_hash_is_zero(&op->owner)) terms->owner = op->owner;
    if (op->numbers[0] != CR_NUMBER_STAYS) terms->notice_ms = op->numbers[0];
    terms->is_frozen = op->flags[0];
}

static void watch_deploy(struct history *h, const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    struct cr_reader actions = applied->step->actions;
    struct cr_hash caller;
    struct cr_op start;
    CR_ASSERT(cr_action_next(&actions, &caller, &start) && start.type == CR_OP_START);
    if (h->view.settings.deployers && !cr_hash_equal(&caller, &h->view.settings.decider))
        violate(h, ORACLE_ROLE, "%s deploys, and does not decide", name_of(h, &caller).text);
    *terms_of(h, &start.to) = (struct terms){.code = op->other,
                                             .owner = op->owner,
                                             .notice_ms = op->numbers[0],
                                             .is_frozen = cr_hash_is_zero(&op->owner)};
}

/* ---- a transaction ---- */

/* Only a contract that runs may pay, and the sender no more than its operation says. */
static void watch_action(struct history *h, const struct cr_applied *applied, uint64_t *payable)
{
    const struct cr_op *op = &applied->op;
    const bool is_by_sender = cr_hash_equal(&applied->account, &applied->tx->account);
    h->tally->actions++;
    if (!is_by_sender && !is_contract(h, &applied->account))
        violate(h, ORACLE_BYSTANDER, "a contract acts for %s", name_of(h, &applied->account).text);
    if (op->type == CR_OP_TRANSFER && is_by_sender) {
        if (op->amount != *payable) violate(h, ORACLE_BOOKS, "a caller pays what it has not named");
        *payable = 0;
    }
    if (op->type == CR_OP_TRANSFER) book_transfer(&applied->account, op);
    if (op->type != CR_OP_START) return;
    h->tally->nested_calls += !is_by_sender;
    h->tally->proposed_calls += applied->tx->signature == NULL;
    if (!cr_hash_equal(&op->other, &terms_of(h, &op->to)->code))
        violate(h, ORACLE_UPGRADE, "%s runs another code than its own", name_of(h, &op->to).text);
}

void watch_contracts(struct history *h, const struct cr_ledger_tx_result *result)
{
    struct cr_applied applied;
    uint64_t payable = 0;
    if (!plans_contracts(h)) return;
    for (uint32_t i = 0; i < result->ops_count; i++)
        h->tally->results[result->ops[i]]++;
    const char *wrong = rebuilt_follow(&h->rebuilt, result);
    if (wrong != NULL) violate(h, ORACLE_TRACES, "%s", wrong);
    cr_applied_begin(&applied, result->tx, result->ops, result->trace);
    while (cr_applied_next(&applied)) {
        if (applied.number >= CR_FIRST_ACTION) {
            watch_action(h, &applied, &payable);
            continue;
        }
        payable = applied.op.amount;
        watch_roles(h, &applied.op);
        if (applied.op.type == CR_OP_DEPLOY) watch_deploy(h, &applied);
        if (applied.op.type == CR_OP_UPGRADE) watch_upgrade(h, &applied);
    }
}

void check_contracts(struct history *h, bool reads_all)
{
    const struct rebuilt *all = &h->rebuilt;
    const char *wrong =
        reads_all ? rebuilt_compare_all(all, state_of(h)) : rebuilt_compare(all, state_of(h));
    if (wrong != NULL) violate(h, ORACLE_TRACES, "%s", wrong);
    for (uint32_t i = 0; i < all->count; i++) {
        const struct terms *terms = &h->terms[i];
        struct cr_contract found;
        if (!cr_contracts_find(state_of(h), &all->contracts[i].id, &found) ||
            !cr_hash_equal(&found.code, &terms->code) ||
            !cr_hash_equal(&found.owner, &terms->owner) || found.notice_ms != terms->notice_ms ||
            found.is_frozen != terms->is_frozen)
            violate(h, ORACLE_UPGRADE, "c%u is not as its upgrades have left it", i);
    }
}
