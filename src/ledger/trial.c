/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/trial.h"

#include <string.h>

#include "ledger/contracts/calls.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/ops.h"
#include "ledger/rules.h"

/* Only a transaction with rules writes while it runs. An operation replaces entries of at most
 * CR_RULE_UNDO_BYTES, and writes less than twice that; an undo writes the old ones again. That
 * also holds for the actions of one transaction, but each operation that fails can repeat them. */
enum {
    WRITES_MAX = 2 * 32 * (CR_RULE_OPS_MAX + 1) + 4 * CR_ACTIONS_MAX,
    BYTES_MAX = 3 * CR_RULE_UNDO_BYTES * (CR_RULE_OPS_MAX + 1) + 2 * CR_ACTIONS_UNDO_BYTES,
};

struct write {
    struct cr_hash key;
    struct cr_state_value value; /* without bytes: erased */
};

struct cr_trial {
    struct cr_state state; /* the writes, the newest first, and then `below` */
    const struct cr_state *below;
    struct write writes[WRITES_MAX];
    uint32_t writes_count;
    uint8_t *bytes;
    size_t bytes_count;
    bool is_full; /* then it is like a backend that has failed */
    struct cr_rule_cache cache;
    struct cr_ledger_effects effects;
    struct cr_ops ops;
};

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct cr_trial *trial = context;
    if (trial->is_full) return false;
    for (uint32_t i = trial->writes_count; i-- > 0;) {
        if (!cr_hash_equal(&trial->writes[i].key, key)) continue;
        *out = trial->writes[i].value;
        return out->bytes != NULL;
    }
    return trial->below->get(trial->below->context, key, out);
}

static void put(void *context, const struct cr_hash *key, const uint8_t *bytes, uint32_t count)
{
    struct cr_trial *trial = context;
    trial->is_full |= trial->writes_count == WRITES_MAX || count > BYTES_MAX - trial->bytes_count;
    if (trial->is_full) return;
    const uint8_t *copy = bytes ? memcpy(trial->bytes + trial->bytes_count, bytes, count) : NULL;
    trial->writes[trial->writes_count++] = (struct write){*key, {copy, count}};
    trial->bytes_count += count;
}

static void erase(void *context, const struct cr_hash *key)
{
    put(context, key, NULL, 0);
}

struct cr_trial *cr_trial_init(struct cr_arena *arena)
{
    struct cr_trial *trial = cr_arena_take(arena, 1, sizeof *trial);
    uint8_t *bytes = cr_arena_take_raw(arena, 1, BYTES_MAX);
    cr_ops_init(trial ? &trial->ops : NULL, arena);
    if (!trial) return NULL; /* the arena only measures */
    trial->state = (struct cr_state){.context = trial, .get = get, .put = put, .erase = erase};
    trial->bytes = bytes;
    return trial;
}

/* A client declares the most fuel to find out how much it needs, and may not afford that. */
static enum cr_result admit(struct cr_context context, uint32_t paid_fuel)
{
    struct cr_tx tx = *context.tx;
    if (cr_hash_is_zero(&tx.account)) return CR_RESULT_OK;
    tx.fuel = paid_fuel;
    context.tx = &tx;
    return tx.signature ? cr_rules_admit(&context) : cr_rules_admit_proposal(&context);
}

static void skip_notices(const struct cr_context *context)
{
    struct cr_contract contract;
    struct cr_op op;
    for (size_t position = 0; cr_tx_op_next(context->tx, &position, &op);) {
        if (op.type != CR_OP_UPGRADE || !cr_contracts_find(context->state, &op.to, &contract))
            continue;
        contract.notice_ms = 0;
        cr_contracts_put(context->state, &op.to, &contract);
    }
}

static void forget_run(struct cr_trial *trial)
{
    cr_ops_write(&trial->ops, &trial->effects);
    trial->writes_count = 0;
    trial->bytes_count = 0;
    trial->is_full = false;
    memset(&trial->cache, 0, sizeof trial->cache);
}

void cr_trial_run(struct cr_trial *trial, const struct cr_view *view,
                  struct cr_ledger_tx_result *out)
{
    cr_trial_run_with(trial, view, &(struct cr_trial_terms){0}, out);
}

void cr_trial_run_with(struct cr_trial *trial, const struct cr_view *view,
                       const struct cr_trial_terms *terms, struct cr_ledger_tx_result *out)
{
    struct cr_context context = view->context;
    const struct cr_ledger_commit commit = {.index = context.commit_index,
                                            .digest = context.tx->id,
                                            .timestamp_ms = view->timestamp_ms};
    if (trial->below) forget_run(trial);
    trial->below = context.state;
    context.state = trial->effects.state = &trial->state;
    context.cache = &trial->cache;
    cr_rule_cache_expire(context.cache);
    *out =
        (struct cr_ledger_tx_result){.tx = context.tx, .result = admit(context, terms->paid_fuel)};
    if (out->result != CR_RESULT_OK) return;
    if (terms->skips_notice) skip_notices(&context);
    trial->ops.fuel = terms->fuel;
    trial->ops.context = &context;
    out->result = cr_ops_run(&trial->ops, &trial->effects, context.tx, NULL, &commit);
    trial->ops.context = NULL;
    if (trial->is_full) {
        out->result = CR_RESULT_TOO_MANY;
        return;
    }
    out->ops_count = context.tx->ops_count;
    out->ops = trial->ops.results;
    out->trace = trial->ops.trace;
}

struct cr_price cr_trial_price(struct cr_trial *trial, const struct cr_view *view, uint32_t fuel)
{
    struct cr_context context = view->context;
    struct cr_tx tx = *context.tx;
    tx.fuel = fuel;
    context.tx = &tx;
    context.cache = memset(&trial->cache, 0, sizeof trial->cache); /* a run has used quota there */
    cr_rule_cache_expire(context.cache);
    return (struct cr_price){cr_rules_fee(&context),
                             cr_admission_check_quota(&context) == CR_RESULT_OK};
}

const struct cr_state *cr_trial_state(const struct cr_trial *trial)
{
    return &trial->state;
}
