/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h: moves files of a stopped node so that nothing is lost (docs/spec/repairs.md).
 *
 * Repair N moves a file into the folder set-aside-N on the file's own disk. Its moves are written
 * down before the first one, so an interrupted repair can be completed, and any can be undone.
 * Functions that return an exit code have printed their failure. */
#ifndef CR_REPAIR_PLAN_H
#define CR_REPAIR_PLAN_H

#include "cli/cli.h"
#include "store/keys/guard.h"
#include "store/repair/parts.h"

struct cr_plan {
    const char *data;
    uint64_t number;
    json_t *steps; /* sentences for people */
    json_t *parts; /* names of those that are set aside as a whole */
    json_t *files; /* others that are set aside or replaced; a set */
    json_t *moves; /* pairs of names below `data` */
    int code;      /* of the first failure while it was made */
};

struct cr_plan_path {
    char text[CR_PATH_BYTES_MAX + 2 * CR_PART_NAME_BYTES];
};

/* The caller holds the lock of `data`. */
void cr_plan_init(struct cr_plan *plan, const char *data);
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
int cr_plan_stage(const struct cr_plan *plan, const char *name, struct cr_plan_path *out);
/* `guard` is NULL if there is none. */
int cr_plan_apply(const struct cr_plan *plan, struct cr_guard *guard);

/* ---- earlier repairs ---- */

bool cr_plan_is_interrupted(const char *data);
int cr_plan_complete(const char *data, struct cr_guard *guard);
/* The records of repairs, ascending. Each gets the member `bytes`: how much it keeps. */
int cr_plan_list(const char *data, json_t **out);
/* Where the repair has put this file or folder. */
struct cr_plan_path cr_plan_kept_path(const char *data, const json_t *record, const char *name);
bool cr_plan_keeps_files(const char *data, const json_t *record);
/* Whether it has set files aside, and all of them have left. */
bool cr_plan_is_undone(const char *data, const json_t *record);
/* Deletes what the repair has set aside, and then its record. */
int cr_plan_discard(const char *data, const json_t *record);

#endif
