/* SPDX-License-Identifier: Apache-2.0 */
/* context.h: what a rule of protocol 2 works with. */
#ifndef CR_LEDGER_CONTEXT_H
#define CR_LEDGER_CONTEXT_H

#include "ledger/governance/settings.h"
#include "ledger/ledger.h"

enum {
    CR_RULE_OPS_MAX = 32, /* operations of a transaction that has one with a rule (rules.h) */
    /* Of old entries that one operation may replace or erase, counted for each write. */
    CR_RULE_UNDO_BYTES = 32 * 1024,
};

struct cr_context {
    const struct cr_genesis *genesis;
    const struct cr_ledger_host *host;
    const struct cr_state *state;       /* a write invalidates the views of earlier reads */
    const struct cr_settings *settings; /* of the running epoch */
    const struct cr_epoch *epoch;       /* the running one */
    uint64_t commit_index;
    uint64_t now_ms;                     /* ledger time (clock.h); 0 in the draft */
    const struct cr_tx *tx;              /* being executed; NULL outside of a transaction */
    struct cr_rule_cache *cache;         /* governance/rule_cache.h */
    struct cr_movement_notes *movements; /* staking/movements.h; may be NULL */
    uint32_t operation;                  /* the number of the one whose rule runs */
};

static inline bool cr_context_has_contracts(const struct cr_context *context)
{
    return cr_protocol_has((uint32_t)context->settings->rules, CR_FEATURE_CONTRACTS);
}

/* If it does not return CR_RESULT_OK, the caller undoes its writes. */
typedef enum cr_result cr_rule(const struct cr_context *context, const struct cr_op *op);

#endif
