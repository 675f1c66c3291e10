/* SPDX-License-Identifier: Apache-2.0 */
/* repair.h: plans and applies one repair of a stopped node (docs/spec/repairs.md).
 *
 * The caller locks the node (stopped.h), and calls cr_repair_init, one of the functions that plan,
 * and cr_repair_apply. Only the last one changes files. If a repair was interrupted (plan.h), the
 * caller completes it instead. Failures stay in the job. */
#ifndef CR_REPAIR_REPAIR_H
#define CR_REPAIR_REPAIR_H

#include "repair/plan.h"
#include "repair/stopped.h"
#include "store/backup/backup.h"
#include "store/state/patches.h"

#define CR_REPAIR_FIRST_SEGMENT "log/00000000.seg"

/* It must not be moved after cr_repair_init. */
struct cr_repair {
    struct cr_repair_job *job;
    const struct cr_genesis *genesis;
    const struct cr_stopped *stopped;
    json_t *findings;     /* objects with `file`, `problem` and `remedy` */
    json_t *notes;        /* the same about what is missing, but may be so at a healthy node */
    json_t *consequences; /* sentences: what the plan leads to */
    bool needs_operator;

    struct cr_plan plan;
    /* Steps that are more than moves. */
    bool forgets_log_end, downgrades_state;
    bool forgets_guard, forgets_vote, forgets_epochs_file, condemns_state, makes_first_segment,
        rewrites_certificates;
    bool replays;                    /* the log of the backup (replay.h) */
    struct cr_commit_ranges pieces;  /* to copy */
    json_t *suspects;                /* names of segments that the node is to repair */
    uint64_t records;                /* of the log, to copy */
    struct cr_state_patches patches; /* to write */
    bool suspects_state, pardons_state;
    json_t *undone, *discarded; /* the record of an earlier repair, or NULL */

    /* Where records, pieces and certificates come from. */
    struct cr_repair_path source;
    struct cr_backup backup; /* without files: the source is the folder of a node */
    struct cr_backup_job supply;
    uint64_t giver, giver_until; /* or else from this earlier repair, up to this commit */
};

/* It borrows all arguments. Call cr_repair_deinit also after a failure. */
void cr_repair_init(struct cr_repair *repair, struct cr_repair_job *job,
                    const struct cr_genesis *genesis, const struct cr_stopped *stopped);
void cr_repair_deinit(struct cr_repair *repair);

/* Reads all files, lists what is wrong, and plans what the other validators can make up for. */
void cr_repair_find(struct cr_repair *repair);
/* Plans to write the patches that an inspection has found. */
void cr_repair_plan_patches(struct cr_repair *repair);
/* Whether the node refuses its log, or has failed to repair it. */
bool cr_repair_is_log_refused(struct cr_repair *repair);
/* Whether the refused log has commits, and only ends before the record that the guard knows. */
bool cr_repair_is_log_short(struct cr_repair *repair);
/* Plans that the node starts with such a log, and fetches the rest. */
void cr_repair_plan_short_log(struct cr_repair *repair);
/* These two can be combined. CR_PARTS stands for all parts but the halt. */
void cr_repair_plan_set_aside(struct cr_repair *repair, enum cr_part part);
void cr_repair_plan_clear_halt(struct cr_repair *repair);
/* Plans to put back the state that the node has set aside by itself. */
void cr_repair_plan_recall(struct cr_repair *repair);
/* Plans to copy what the node lacks from a backup, or from the folder of another node. */
void cr_repair_plan_supply(struct cr_repair *repair, const char *from);
/* All three: CR_ERR_NOT_FOUND if there is no such repair. */
void cr_repair_plan_undo(struct cr_repair *repair, uint64_t number);
/* Plans to copy the history and the certificates that only that repair has. */
void cr_repair_plan_take_back(struct cr_repair *repair, uint64_t number);
/* `backup` is a folder that counts as a copy once it is verified, or NULL. CR_ERR_EXISTS: the
 * repair has a last copy, and its loss is not accepted. */
void cr_repair_plan_discard(struct cr_repair *repair, uint64_t number, const char *backup,
                            bool accepts_loss);

void cr_repair_apply(struct cr_repair *repair);

#endif
