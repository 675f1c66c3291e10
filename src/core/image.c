/* SPDX-License-Identifier: Apache-2.0 */
/* image.c: a core as the bytes of its memory. The state of a core is one piece of the arena, and
 * only `struct cr_core` at its beginning has pointers. So an image is a copy of that piece, up to
 * the last entry of the DAG's pool that was ever used. Loading it keeps the pointers of the core
 * that it is loaded into. Only the same program can load it. */
#include <string.h>

#include "core/core_internal.h"

size_t cr_core_image_bytes_with(const struct cr_core *core, uint32_t entries)
{
    return (size_t)((const uint8_t *)cr_dag_at(&core->dag, entries) - (const uint8_t *)core);
}

size_t cr_core_image_bytes(const struct cr_core *core)
{
    return cr_core_image_bytes_with(core, core->dag.pool_end);
}

const uint8_t *cr_core_image(const struct cr_core *core)
{
    return (const uint8_t *)core;
}

static void keep_dag_pointers(struct cr_dag *dag, const struct cr_dag *of)
{
    dag->pool = of->pool;
    dag->rounds = of->rounds;
    dag->slots = of->slots;
    dag->table = of->table;
    dag->ready = of->ready;
    dag->stack = of->stack;
}

static void keep_pointers(struct cr_core *core, const struct cr_core *of)
{
    core->config.committee = core->committee = of->committee;
    keep_dag_pointers(&core->dag, &of->dag);
    core->chain.rule = of->chain.rule;
    core->chain.silence = of->chain.silence;
    core->schedule.committee = of->committee;
    core->score.committee = of->committee;
    core->score.rounds = of->score.rounds;
    core->score.slot = of->score.slot;
    core->decider.dag = of->decider.dag;
    core->decider.committee = of->committee;
    core->decider.schedule = of->decider.schedule;
    core->decider.rounds = of->decider.rounds;
    /* This pointed to a constant string of the process that was recorded. */
    if (core->decider.conflict != NULL) core->decider.conflict = "found before the recording";
    core->chain.committee = of->committee;
    core->effects = NULL;
    core->header = of->header;
    core->holders.early = of->holders.early;
    core->fetch_refs = of->fetch_refs;
    core->fetch_counts = of->fetch_counts;
    core->commit_refs = of->commit_refs;
    core->commit_bodies = of->commit_bodies;
    core->commit_schedules = of->commit_schedules;
}

bool cr_core_load(struct cr_core *core, const uint8_t *image, size_t bytes)
{
    if (bytes < cr_core_image_bytes(core) ||
        bytes > cr_core_image_bytes_with(core, core->dag.pool_max))
        return false;
    CR_ASSERT(!core->started && core->sequence == 0); /* as cr_core_init left it */
    const struct cr_core fresh = *core;
    memcpy(core, image, bytes);
    keep_pointers(core, &fresh);
    return core->dag.entry_bytes == fresh.dag.entry_bytes && cr_core_image_bytes(core) == bytes &&
           core->validators_count == fresh.validators_count &&
           core->dag.window == fresh.dag.window && core->dag.pool_max == fresh.dag.pool_max &&
           core->dag.table_mask == fresh.dag.table_mask;
}
