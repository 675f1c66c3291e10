/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h: moves files of a stopped node so that nothing is lost (docs/spec/repairs.md).
 *
 * Repair N moves a file into the folder set-aside-N on the file's own disk. Its moves are written
 * down before the first one, so an interrupted repair can be completed, and any can be undone.
 * Failures stay in the job. */
#ifndef CR_REPAIR_PLAN_H
#define CR_REPAIR_PLAN_H

#include "repair/aside.h"
#include "store/keys/guard.h"

struct cr_plan {
    struct cr_repair_job *job;
    uint64_t number;
    json_t *record; /* owns the next four */
    json_t *steps;  /* sentences for people */
    json_t *parts;  /* names of those that are set aside as a whole */
    json_t *files;  /* others that are set aside or replaced; a set */
    json_t *moves;  /* pairs of names below the data folder */
};

/* The caller holds the lock of the data folder. */
void cr_plan_init(struct cr_plan *plan, struct cr_repair_job *job);
void cr_plan_deinit(struct cr_plan *plan);
void cr_plan_describe(struct cr_plan *plan, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* These only add moves. Set parts aside before single files. */
void cr_plan_set_part_aside(struct cr_plan *plan, enum cr_part part);
void cr_plan_set_file_aside(struct cr_plan *plan, const char *name);
/* The file `name` is set aside, and the one at cr_plan_stage takes its place. */
void cr_plan_replace_file(struct cr_plan *plan, const char *name);
/* The state that the node has set aside by itself takes the place of the present one. */
void cr_plan_recall_state(struct cr_plan *plan);
/* What has taken the place of the files of that repair is set aside, and these go back. */
void cr_plan_undo(struct cr_plan *plan, const json_t *record);

/* Makes the folder in which the new file `name` is prepared, and tells the path of that file. */
struct cr_repair_path cr_plan_stage(const struct cr_plan *plan, const char *name);
/* `guard` is NULL if there is none. */
void cr_plan_apply(const struct cr_plan *plan, struct cr_guard *guard);

#define CR_PLAN_INTERRUPTED "a repair was interrupted: run 'creto repair --apply' to complete it"
bool cr_plan_is_interrupted(struct cr_repair_job *job);
void cr_plan_complete(struct cr_repair_job *job, struct cr_guard *guard);

#endif
