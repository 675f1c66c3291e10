/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/abandon.h"

#include <errno.h>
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

static int stage_certificates(struct cr_plan *plan, uint64_t common)
{
    struct cr_plan_path path;
    struct cr_backup_job job = {.io = &cr_files_system, .data = plan->data};
    struct cr_supply_certificates order = {.until = common, .path = path.text};
    cr_plan_replace_file(plan, "epochs");
    const int code = cr_plan_stage(plan, "epochs", &path);
    if (code != CR_EXIT_OK || cr_supply_certificates(&job, &order) == CR_OK) return code;
    return cr_cli_fail(CR_EXIT_IO, "%s", job.failure.text);
}

static int make_plan(struct cr_plan *plan, const struct cr_losses *losses)
{
    static const enum cr_part parts[] = {CR_PART_LOG, CR_PART_STATE, CR_PART_INDEX, CR_PART_HALT,
                                         CR_PART_REST};
    cr_plan_describe(plan, "for a recovery, set aside log, state, and all after commit %" PRIu64,
                     losses->common);
    for (size_t i = 0; i < CR_COUNT_OF(parts); i++)
        cr_plan_set_part_aside(plan, parts[i]);
    if (!cr_part_list(&cr_files_system, plan->data, CR_PART_HISTORY, sweep_history,
                      &(struct sweep){plan, losses}))
        return cr_cli_fail(CR_EXIT_IO, "cannot list the history in %s: %s", plan->data,
                           strerror(errno));
    return losses->commits > 0 ? stage_certificates(plan, losses->common) : CR_EXIT_OK;
}

int cr_abandon_branch(const struct cr_config *config, const struct cr_public_key *key,
                      const struct cr_losses *losses, uint64_t *repair_number)
{
    struct cr_stopped stopped;
    struct cr_plan plan;
    int code = cr_stopped_lock(config, &stopped);
    if (code == CR_EXIT_OK) code = cr_stopped_open_guard(config, key, &stopped);
    cr_plan_init(&plan, config->data);
    if (code == CR_EXIT_OK) code = make_plan(&plan, losses);
    if (code == CR_EXIT_OK) code = cr_plan_apply(&plan, stopped.guard);
    *repair_number = plan.number;
    cr_plan_deinit(&plan);
    cr_stopped_unlock(&stopped);
    return code;
}

int cr_abandon_complete(const struct cr_config *config)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_stopped stopped;
    struct cr_public_key key;
    if (!cr_plan_is_interrupted(config->data)) return CR_EXIT_OK;
    int code = cr_stopped_lock(config, &stopped);
    if (code == CR_EXIT_OK) code = cr_cli_validator_key(config, "consensus.key", path, &key);
    if (code == CR_EXIT_OK) code = cr_stopped_open_guard(config, &key, &stopped);
    if (code == CR_EXIT_OK) code = cr_plan_complete(config->data, stopped.guard);
    cr_stopped_unlock(&stopped);
    return code;
}
