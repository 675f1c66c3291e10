/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/abandon.h"

#include <inttypes.h>

#include "repair/plan.h"
#include "repair/stopped.h"
#include "store/repair/supply.h"

struct sweep {
    struct cr_plan *plan;
    const struct cr_losses *losses;
};

/* Ids and tiles are derived from all pieces. Without the ids, the node checks each piece again. */
static bool sweep_history(void *argument, const char *name)
{
    const struct sweep *sweep = argument;
    const struct cr_losses *losses = sweep->losses;
    struct cr_commit_range range;
    const bool is_kept = cr_piece_parse_name(strchr(name, '/') + 1, &range)
                             ? range.last <= cr_max(losses->common, losses->older_until)
                             : losses->commits == 0;
    if (!is_kept) cr_plan_set_file_aside(sweep->plan, name);
    return true;
}

static void stage_certificates(struct cr_plan *plan, uint64_t common)
{
    struct cr_repair_job *job = plan->job;
    const struct cr_repair_path path = cr_plan_stage(plan, "epochs");
    struct cr_backup_job supply = {.io = job->io, .data = job->config->data};
    struct cr_supply_certificates order = {.until = common, .path = path.text};
    cr_plan_replace_file(plan, "epochs");
    if (cr_repair_ok(job) && cr_supply_certificates(&supply, &order) != CR_OK)
        cr_repair_fail(job, CR_ERR_UNAVAILABLE, "%s", supply.failure.text);
}

static void make_plan(struct cr_plan *plan, const struct cr_losses *losses)
{
    static const enum cr_part parts[] = {CR_PART_LOG, CR_PART_STATE, CR_PART_INDEX, CR_PART_HALT,
                                         CR_PART_REST};
    cr_plan_describe(plan, "for a recovery, set aside log, state, and all after commit %" PRIu64,
                     losses->common);
    for (size_t i = 0; i < CR_COUNT_OF(parts); i++)
        cr_plan_set_part_aside(plan, parts[i]);
    cr_repair_list_part(plan->job, CR_PART_HISTORY, sweep_history, &(struct sweep){plan, losses});
    if (losses->commits > 0) stage_certificates(plan, losses->common);
}

uint64_t cr_abandon_branch(struct cr_repair_job *job, const struct cr_public_key *key,
                           const struct cr_losses *losses)
{
    struct cr_stopped stopped;
    struct cr_plan plan;
    cr_stopped_lock(job, &stopped);
    cr_stopped_open_guard(job, key, &stopped);
    cr_plan_init(&plan, job);
    make_plan(&plan, losses);
    cr_plan_apply(&plan, stopped.guard);
    cr_plan_deinit(&plan);
    cr_stopped_unlock(job, &stopped);
    return plan.number;
}

void cr_abandon_complete(struct cr_repair_job *job, const struct cr_public_key *key)
{
    struct cr_stopped stopped;
    cr_stopped_lock(job, &stopped);
    cr_stopped_open_guard(job, key, &stopped);
    cr_plan_complete(job, stopped.guard);
    cr_stopped_unlock(job, &stopped);
}
