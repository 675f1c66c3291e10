/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/trial.h"

#include <string.h>

#include "ledger/governance/rule_cache.h"
#include "ledger/ops.h"
#include "ledger/rules.h"

/* Only a transaction with rules writes while it runs. An operation replaces entries of at most
 * CR_RULE_UNDO_BYTES, and writes less than twice that; an undo writes the old ones again. */
enum {
    WRITES_MAX = 2 * 32 * (CR_RULE_OPS_MAX + 1),
    BYTES_MAX = 3 * CR_RULE_UNDO_BYTES * (CR_RULE_OPS_MAX + 1),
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
    struct cr_rule_cache cache;
    struct cr_ledger_effects effects;
    struct cr_ops ops;
};

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct cr_trial *trial = context;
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
    CR_ASSERT(trial->writes_count < WRITES_MAX && count <= BYTES_MAX - trial->bytes_count);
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
    cr_journal_init(trial ? &trial->ops.journal : NULL, arena,
                    (size_t)CR_RULE_OPS_MAX * CR_RULE_UNDO_BYTES);
    if (!trial) return NULL; /* the arena only measures */
    trial->state = (struct cr_state){.context = trial, .get = get, .put = put, .erase = erase};
    trial->bytes = bytes;
    return trial;
}

enum cr_result cr_trial_run(struct cr_trial *trial, const struct cr_context *context,
                            const uint8_t **results)
{
    const struct cr_ledger_commit commit = {.index = context->commit_index,
                                            .digest = context->tx->id};
    struct cr_context own = *context;
    trial->below = context->state;
    own.state = trial->effects.state = &trial->state;
    own.cache = &trial->cache;
    cr_rule_cache_expire(own.cache);
    *results = NULL;
    const enum cr_result admitted = cr_rules_admit_proposal(&own);
    if (admitted != CR_RESULT_OK) return admitted;
    trial->ops.context = &own;
    *results = trial->ops.results;
    return cr_ops_run(&trial->ops, &trial->effects, context->tx, NULL, &commit);
}
