/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/repair.h"

#include <inttypes.h>
#include <stdlib.h>

#include "node/peers/epochs_file.h"
#include "repair/backup_manifest.h"
#include "repair/downgrade.h"
#include "repair/last_copy.h"
#include "repair/members.h"
#include "repair/reach.h"
#include "repair/replay.h"
#include "repair/rescue.h"
#include "repair/take_back.h"
#include "store/repair/inspect.h"
#include "store/repair/patient_disk.h"
#include "store/repair/records.h"
#include "store/repair/supply.h"
#include "store/state/mend.h"

void cr_repair_init(struct cr_repair *r, struct cr_repair_job *job,
                    const struct cr_genesis *genesis, const struct cr_stopped *stopped)
{
    *r = (struct cr_repair){.job = job,
                            .genesis = genesis,
                            .stopped = stopped,
                            .findings = json_array(),
                            .notes = json_array(),
                            .consequences = json_array(),
                            .suspects = json_array()};
    r->supply = (struct cr_backup_job){.io = job->io,
                                       .genesis = genesis,
                                       .folder = r->source.text,
                                       .data = job->config->data,
                                       .report = job->report};
    cr_plan_init(&r->plan, job);
}

void cr_repair_deinit(struct cr_repair *r)
{
    cr_plan_deinit(&r->plan);
    cr_backup_free(&r->backup);
    json_decref(r->findings);
    json_decref(r->notes);
    json_decref(r->consequences);
    json_decref(r->suspects);
    json_decref(r->undone);
    json_decref(r->discarded);
    free(r->pieces.list);
    cr_state_patches_free(&r->patches);
}

static bool is_log_refused(struct cr_repair *r, uint64_t durable)
{
    struct cr_repair_job *job = r->job;
    struct cr_store_failure failure;
    if (cr_repair_has(job, cr_repair_in_data(job, "log/" CR_LOG_UNREPAIRED).text)) return true;
    if (!cr_repair_has_part(job, CR_PART_LOG)) return false;
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, job->io);
    const struct cr_repair_path path = cr_repair_in_data(job, "log");
    const enum cr_err err =
        cr_log_try_open(&disk.io, path.text, &r->genesis->id, durable, &failure);
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    return err != CR_OK;
}

bool cr_repair_is_log_refused(struct cr_repair *r)
{
    return is_log_refused(r, r->stopped->record.log_sequence);
}

bool cr_repair_is_log_short(struct cr_repair *r)
{
    return !is_log_refused(r, 0) && cr_reach_find(r->job, &r->genesis->id, 0).log.commit > 0;
}

/* ---- whole parts ---- */

static void add_consequence(struct cr_repair *r, const char *text)
{
    if (json_array_append_new(r->consequences, json_string(text)) != 0)
        cr_repair_fail(r->job, CR_ERR_FULL, "out of memory");
}

static const char *describe_loss_of_log(const struct cr_members *members,
                                        const struct cr_stopped *stopped)
{
    if (!members->is_known) {
        return "the validators are not known without a state. If this one has a third of the "
               "votes or more, the chain may stall until the members sign a recovery";
    }
    if (members->is_alone) {
        return "no other validator has this log: the chain goes on only after a recovery, and "
               "without the commits that are then only in the files set aside";
    }
    if (members->others_are_quorum)
        return "the chain goes on if the others run. Repair no other one until this one is ready";
    if (stopped->guard == NULL || stopped->record.lost) {
        return "the others are no quorum, and this validator has neither log nor guard: the chain "
               "stalls until the members sign a recovery";
    }
    if (!cr_stopped_is_exact(stopped)) {
        return "the others are no quorum, and this validator was not stopped cleanly: the chain "
               "stalls until the members sign a recovery, unless its signer has kept running";
    }
    return "the others are no quorum, so the chain waits until this node has fetched its log. It "
           "needs a recovery only if no peer has the last vertex of this validator";
}

static void foresee_loss_of_log(struct cr_repair *r)
{
    struct cr_repair_job asking = *r->job; /* a state that cannot be read may go aside, too */
    const struct cr_members members = cr_members_find(&asking, r->genesis, &r->stopped->account);
    add_consequence(r, describe_loss_of_log(&members, r->stopped));
    if (r->job->config->archive)
        add_consequence(r, "this archive needs a peer or a backup that has the whole log");
}

static void foresee_loss_of_state(struct cr_repair *r)
{
    struct cr_repair_job asking = *r->job;
    if (cr_reach_find_floor(&asking, &r->genesis->id) == 0) return;
    const struct cr_members members = cr_members_find(&asking, r->genesis, &r->stopped->account);
    if (!members.is_known || !members.is_alone) return;
    add_consequence(r, "the log cannot rebuild this state, and no other validator has it: the "
                       "chain stalls until you undo this, or restore a backup");
}

void cr_repair_plan_short_log(struct cr_repair *r)
{
    if (r->forgets_log_end) return;
    r->forgets_log_end = true;
    cr_plan_describe(&r->plan, "let the node start with the rest of its log");
    foresee_loss_of_log(r);
}

/* Whether the plan is about to take files of this part from the node. */
static bool takes(struct cr_repair *r, enum cr_part chosen, enum cr_part part)
{
    return (chosen == part || chosen == CR_PARTS) && !cr_aside_has_part(r->plan.record, part) &&
           cr_repair_has_part(r->job, part);
}

void cr_repair_plan_set_aside(struct cr_repair *r, enum cr_part part)
{
    const bool is_all = part == CR_PARTS;
    if (takes(r, part, CR_PART_LOG)) foresee_loss_of_log(r);
    if (!is_all && takes(r, part, CR_PART_STATE)) foresee_loss_of_state(r);
    if (takes(r, part, CR_PART_HISTORY))
        add_consequence(
            r, "the node fetches the history that its peers have; --from-repair gives it the rest");
    for (enum cr_part each = 0; each < CR_PARTS; each++)
        if (each == part || (is_all && each != CR_PART_HALT))
            cr_plan_set_part_aside(&r->plan, each);
    cr_plan_describe(&r->plan, "set the %s aside", is_all ? "data" : cr_part_name(part));
}

void cr_repair_plan_clear_halt(struct cr_repair *r)
{
    if (!cr_repair_has_part(r->job, CR_PART_HALT)) return;
    cr_plan_describe(&r->plan, "clear the halt");
    cr_plan_set_part_aside(&r->plan, CR_PART_HALT);
}

void cr_repair_plan_recall(struct cr_repair *r)
{
    if (!cr_repair_has(r->job, cr_repair_in_data(r->job, "state/aside/complete").text))
        cr_repair_fail(r->job, CR_ERR_NOT_FOUND, "this node keeps no former state");
    cr_plan_describe(&r->plan, "set the state aside, and put the former one back");
    cr_plan_recall_state(&r->plan);
}

/* ---- from a backup or another node ---- */

static void check_supply(struct cr_repair *r, enum cr_err err)
{
    if (err != CR_OK) cr_repair_fail(r->job, err, "%s", r->supply.failure.text);
}

static void open_source(struct cr_repair *r, const char *from)
{
    struct cr_repair_job *job = r->job;
    const bool is_home = cr_repair_has(job, cr_repair_path("%s/data/history", from).text);
    r->source = cr_repair_path("%s%s", from, is_home ? "/data" : "");
    if (!cr_repair_has(job, cr_repair_path("%s/history", r->source.text).text))
        cr_repair_fail(job, CR_ERR_NOT_FOUND, "%s is neither a backup nor the folder of a node",
                       from);
    if (!cr_repair_ok(job)) return;
    const enum cr_err err = cr_backup_manifest_load(&r->supply, 0, &r->backup, &(bool){false});
    if (err == CR_ERR_CHECKSUM) { /* pieces are verified without a manifest */
        cr_repair_warn(job, "%s", r->supply.failure.text);
        cr_repair_warn(job, "warning: only the history of this backup is used");
    } else if (err == CR_OK && !cr_hash_equal(&r->backup.genesis_id, &r->genesis->id)) {
        cr_repair_fail(job, CR_ERR_MISMATCH, "the backup in %s is of another chain", from);
    } else if (err != CR_ERR_NOT_FOUND) {
        check_supply(r, err);
    }
}

static struct cr_repair_path name_of(struct cr_commit_range range)
{
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    return cr_repair_path("history/%s", name);
}

static void supply_records(struct cr_repair *r, bool writes)
{
    struct cr_supply_records order = {.backup = &r->backup, .writes = writes};
    if (!cr_repair_ok(r->job) || r->backup.files_count == 0) return;
    check_supply(r, cr_supply_records(&r->supply, &order));
    r->records = order.added;
}

/* Otherwise the command would end well, and the node still not start. */
static void check_log_is_supplied(struct cr_repair *r)
{
    if (!cr_repair_ok(r->job) || !cr_repair_is_log_refused(r)) return;
    cr_repair_fail(r->job, CR_ERR_CHECKSUM,
                   "the log is still damaged: %s is too old, or no backup of this node's log, or "
                   "neither records nor a state are left to compare it with. "
                   "Run 'creto repair' to see what else helps",
                   r->source.text);
}

static void note_hole(void *context, enum cr_damage damage, const char *name)
{
    struct cr_repair *r = context;
    if (damage == CR_DAMAGE_STATE || damage == CR_DAMAGE_ENTRIES) r->pardons_state = false;
    json_t *finding = json_pack("{s:s, s:s, s:s}", "file", name, "problem",
                                "has damage that this backup does not repair", "remedy",
                                "try another backup, or run the command without --from");
    r->needs_operator = true;
    if (json_array_append_new(r->findings, finding) != 0)
        cr_repair_fail(r->job, CR_ERR_FULL, "out of memory");
}

/* A log opens despite holes, so only reading all of it shows what a backup has left. */
static void find_remaining_holes(struct cr_repair *r)
{
    struct cr_store_failure failure;
    const struct cr_inspection inspection = {.io = r->job->io,
                                             .data = r->job->config->data,
                                             .genesis_id = r->genesis->id,
                                             .durable = r->stopped->record.log_sequence,
                                             .is_log_only = true,
                                             .context = r,
                                             .found = note_hole};
    if (!cr_repair_ok(r->job) || r->backup.files_count == 0) return;
    const enum cr_err err = cr_inspect(&inspection, &failure);
    if (err != CR_OK) cr_repair_fail(r->job, err, "%s", failure.text);
}

void cr_repair_plan_patches(struct cr_repair *r)
{
    if (r->patches.count == 0) return;
    cr_plan_describe(&r->plan, "repair pages and entries of the state in place: %zu",
                     r->patches.count);
}

/* A node marks a state that it cannot repair. The mark goes once all of it has been checked. */
static void supply_patches(struct cr_repair *r)
{
    const struct cr_inspection inspection = {.io = r->job->io,
                                             .data = r->job->config->data,
                                             .genesis_id = r->genesis->id,
                                             .is_state_only = true,
                                             .patches = &r->patches,
                                             .context = r,
                                             .found = note_hole};
    if (!cr_repair_ok(r->job) || r->backup.files_count == 0) return;
    r->pardons_state = true;
    check_supply(r, cr_supply_patches(&r->supply, &r->backup, &inspection));
    r->pardons_state &= r->patches.count > 0;
    cr_repair_plan_patches(r);
}

/* Returns how many records the source adds. `path` is the new file; NULL: it only counts. */
static uint64_t supply_certificates(struct cr_repair *r, const char *path)
{
    const struct cr_aside_name kept = cr_aside_kept_name(r->giver, "epochs");
    struct cr_supply_certificates order = {.backup = r->backup.files_count > 0 ? &r->backup : NULL,
                                           .kept = r->giver > 0 ? kept.text : NULL,
                                           .kept_until = r->giver_until,
                                           .until = UINT64_MAX,
                                           .path = path};
    if (cr_repair_ok(r->job)) check_supply(r, cr_supply_certificates(&r->supply, &order));
    return order.added;
}

static void plan_copies(struct cr_repair *r, uint64_t certificates)
{
    if (r->pieces.count > 0)
        cr_plan_describe(&r->plan, "copy pieces of the history: %zu", r->pieces.count);
    for (size_t i = 0; i < r->pieces.count; i++)
        cr_plan_replace_file(&r->plan, name_of(r->pieces.list[i]).text);
    if (certificates == 0) return;
    r->rewrites_certificates = true;
    cr_plan_describe(&r->plan, "copy certificates and keys: %" PRIu64, certificates);
    cr_plan_replace_file(&r->plan, "epochs");
}

void cr_repair_plan_supply(struct cr_repair *r, const char *from)
{
    open_source(r, from);
    supply_records(r, false);
    if (r->records > 0) cr_plan_describe(&r->plan, "copy records of the log: %" PRIu64, r->records);
    supply_patches(r);
    if (cr_repair_ok(r->job))
        check_supply(r, cr_supply_find_pieces(&r->supply, &r->genesis->id, &r->pieces));
    const uint64_t certificates = r->backup.files_count > 0 ? supply_certificates(r, NULL) : 0;
    plan_copies(r, certificates);
    r->replays = cr_repair_ok(r->job) && cr_replay_is_needed(r->job, &r->supply, &r->backup);
    if (r->replays) cr_plan_describe(&r->plan, "make pieces from the log of the backup");
    if (r->records + r->patches.count + r->pieces.count + certificates == 0)
        check_log_is_supplied(r);
    if (r->records == 0) find_remaining_holes(r);
}

/* ---- earlier repairs ---- */

/* NULL: the job has failed. */
static json_t *load_earlier(struct cr_repair_job *job, uint64_t number)
{
    const struct cr_aside_name name = cr_aside_kept_name(number, CR_ASIDE_RECORD);
    if (!cr_repair_has(job, cr_repair_in_data(job, name.text).text))
        cr_repair_fail(job, CR_ERR_NOT_FOUND,
                       "there is no repair %" PRIu64 "; 'creto repair' lists them", number);
    json_t *record = cr_aside_load(job, name.text);
    if (record != NULL) cr_aside_check_mounted(job, record);
    return record;
}

void cr_repair_plan_undo(struct cr_repair *r, uint64_t number)
{
    r->undone = load_earlier(r->job, number);
    if (r->undone == NULL) return;
    const struct cr_aside_files files = cr_aside_count(r->job, r->undone);
    cr_plan_describe(&r->plan, "undo repair %" PRIu64, number);
    if (files.moved > 0 && files.present == 0) return; /* an interrupted undo has put them back */
    if (files.present < files.moved) {
        cr_repair_warn(
            r->job,
            "warning: only %" PRIu64 " of the %" PRIu64
            " files of this repair are left; if a discard was interrupted, repeat it instead",
            files.present, files.moved);
    }
    cr_plan_undo(&r->plan, r->undone);
}

void cr_repair_plan_take_back(struct cr_repair *r, uint64_t number)
{
    json_decref(load_earlier(r->job, number));
    if (!cr_repair_ok(r->job)) return;
    r->giver = number;
    r->giver_until = cr_take_back_find(r->job, &r->genesis->id, number, &r->pieces);
    r->supply.folder = r->job->config->data;
    plan_copies(r, supply_certificates(r, NULL));
}

static void verify_backup(struct cr_repair *r, const char *folder)
{
    open_source(r, folder);
    if (r->backup.files_count == 0) {
        cr_repair_fail(r->job, CR_ERR_NOT_FOUND,
                       "%s has no manifest, and only a backup counts as a copy: make one with "
                       "'creto backup new'",
                       folder);
    }
    if (!cr_repair_ok(r->job)) return;
    const enum cr_err err = cr_backup_verify(&r->supply, &r->backup);
    if (err == CR_ERR_CORRUPT) {
        cr_repair_fail(r->job, CR_ERR_CHECKSUM,
                       "the backup in %s is damaged, so it is no copy: name another one", folder);
    }
    check_supply(r, err);
}

void cr_repair_plan_discard(struct cr_repair *r, uint64_t number, const char *backup,
                            bool accepts_loss)
{
    const struct cr_deletion deletion = {.repair = number,
                                         .genesis = r->genesis,
                                         .backup = backup != NULL ? &r->backup : NULL,
                                         .folder = &r->supply};
    r->discarded = load_earlier(r->job, number);
    if (backup != NULL) verify_backup(r, backup);
    if (!cr_repair_ok(r->job)) return;
    const struct cr_last_copy last = cr_last_copy_find(r->job, &deletion);
    cr_plan_describe(&r->plan, "delete for good what repair %" PRIu64 " has set aside", number);
    if (last.what[0] == 0) return;
    add_consequence(r,
                    cr_repair_path("lost, unless another machine has a copy: %s", last.what).text);
    if (accepts_loss) return;
    cr_repair_fail(r->job, CR_ERR_EXISTS,
                   "this repair has %s, and %s an intact copy. %sWith --from FOLDER a backup "
                   "counts as a copy; --accept-loss deletes the files without one",
                   last.what,
                   backup != NULL ? "neither node nor backup has" : "the node does not have",
                   last.ways_out);
}

/* ---- applying ---- */

static void stage_pieces(struct cr_repair *r, struct cr_backup_job *from,
                         const struct cr_commit_ranges *pieces)
{
    struct cr_repair_path path = cr_plan_stage(&r->plan, name_of(pieces->list[0]).text);
    if (!cr_repair_ok(r->job)) return;
    *strrchr(path.text, '/') = 0;
    const char *folder = path.text + strlen(r->job->config->data) + 1;
    const struct cr_aside_name source = cr_aside_kept_folder(r->giver, "history/");
    const enum cr_err err =
        cr_supply_copy_pieces(from, &r->genesis->id, pieces, source.text, folder);
    if (err != CR_OK) cr_repair_fail(r->job, err, "%s", from->failure.text);
}

/* Adds the new pieces to the plan, and stages them. A failure stays in `job`. */
static void stage_replayed(struct cr_repair *r, struct cr_repair_job *job,
                           const struct cr_replay *replay)
{
    struct cr_backup_job copy = r->supply;
    struct cr_commit_ranges pieces = {0};
    copy.folder = replay->config.data;
    copy.source_io = cr_overlay_files(replay->overlay);
    const enum cr_err err = cr_supply_find_pieces(&copy, &r->genesis->id, &pieces);
    if (err != CR_OK) cr_repair_fail(job, err, "%s", copy.failure.text);
    for (size_t i = 0; cr_repair_ok(job) && i < pieces.count; i++) {
        if (pieces.list[i].last <= cr_replay_history_end(&r->backup)) continue;
        stage_pieces(r, &copy, &(struct cr_commit_ranges){.list = &pieces.list[i], .count = 1});
        cr_plan_replace_file(&r->plan, name_of(pieces.list[i]).text);
    }
    free(pieces.list);
}

/* The other steps do not depend on this one, so the caller reports its failure after them. */
static struct cr_store_failure replay_backup(struct cr_repair *r)
{
    struct cr_repair_job job = *r->job;
    struct cr_replay replay;
    if (!r->replays || !cr_repair_ok(&job)) return (struct cr_store_failure){0};
    cr_replay_run(&replay, &job, &r->supply, &r->backup);
    if (cr_repair_ok(&job)) stage_replayed(r, &job, &replay);
    cr_replay_end(&replay);
    return job.failure;
}

static void apply_to_log(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    for (size_t i = 0; i < json_array_size(r->suspects); i++) {
        const char *name = json_string_value(json_array_get(r->suspects, i));
        cr_repair_write(job, cr_repair_path("%s/%s" CR_LOG_SUSPECT, job->config->data, name).text,
                        "", 0, false);
    }
    struct cr_store_failure failure;
    if (r->forgets_log_end && cr_repair_ok(job))
        cr_log_mark_holes(cr_repair_in_data(job, "log").text, &r->genesis->id);
    if (r->forgets_log_end && cr_repair_ok(job) &&
        cr_guard_forget_log(r->stopped->guard, &failure) != CR_OK)
        cr_repair_fail(job, CR_ERR_UNAVAILABLE, "%s", failure.text);
    if (r->records == 0) return;
    cr_repair_remove(job, cr_repair_in_data(job, "log/" CR_LOG_UNREPAIRED).text);
    supply_records(r, true);
}

/* The mark goes first. After a kill, a command that finds no more patches would leave it. */
static void apply_to_state(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    const struct cr_repair_path folder = cr_repair_in_data(job, "state");
    if (r->suspects_state)
        cr_repair_write(job, cr_repair_in_data(job, "state/" CR_STATE_SUSPECT).text, "", 0, false);
    if (r->pardons_state) cr_repair_remove(job, cr_repair_in_data(job, "state/condemned").text);
    if (cr_repair_ok(job) && r->patches.count > 0 &&
        !cr_state_patches_write(&r->patches, job->io, folder.text))
        cr_repair_fail_disk(job, "write", folder.text);
}

/* Whether the plan takes away one of the two sources of pieces, and leaves the history as it is. */
static bool strands_commits(const struct cr_repair *r)
{
    const json_t *record = r->plan.record;
    for (size_t i = 0; i < cr_aside_moves_count(record); i++)
        if (cr_part_of(cr_aside_move(record, i).to) == CR_PART_HISTORY) return false;
    return !cr_aside_has_part(record, CR_PART_HISTORY) &&
           (cr_aside_has_part(record, CR_PART_LOG) || cr_aside_has_part(record, CR_PART_STATE));
}

/* A failure does not end the repair, because its cause may be what is being repaired. The results
 * of a node that has halted may be wrong. */
static void rescue_history(const struct cr_repair *r)
{
    struct cr_repair_job job = *r->job;
    struct cr_store_failure failure;
    if (!cr_repair_ok(&job) || !strands_commits(r) || cr_repair_has_part(&job, CR_PART_HALT))
        return;
    const struct cr_reach reach = cr_reach_find(&job, &r->genesis->id, 0);
    if (cr_repair_ok(&job) && (reach.log.commit == 0 || reach.state.commit == 0)) return;
    if (cr_rescue_history(r->job, r->genesis, &failure) == CR_OK) return;
    cr_repair_warn(&job,
                   "warning: the newest commits did not reach the history, so the node needs a "
                   "peer or a backup that has them: %s",
                   failure.text);
}

void cr_repair_apply(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    if (r->forgets_guard) cr_stopped_forget_guard(job, "guard", NULL);
    if (r->forgets_vote) cr_stopped_set_aside(job, cr_repair_in_keys(job, "epoch").text);
    if (r->forgets_epochs_file)
        cr_stopped_set_aside(job, cr_repair_path("%s/" CR_EPOCHS_FILE, job->config->home).text);
    if (r->makes_first_segment)
        cr_repair_write(job, cr_repair_in_data(job, CR_REPAIR_FIRST_SEGMENT).text, "", 0, true);
    apply_to_state(r);
    rescue_history(r);
    apply_to_log(r);
    if (r->downgrades_state) cr_downgrade_apply(r);
    if (r->pieces.count > 0) stage_pieces(r, &r->supply, &r->pieces);
    const struct cr_store_failure replay = replay_backup(r);
    if (r->rewrites_certificates)
        (void)supply_certificates(r, cr_plan_stage(&r->plan, "epochs").text);
    if (r->condemns_state)
        cr_repair_write(job, cr_plan_stage(&r->plan, "state/condemned").text, "", 0, false);
    if (json_array_size(r->plan.moves) > 0) cr_plan_apply(&r->plan, r->stopped->guard);
    if (replay.err != CR_OK) cr_repair_fail(r->job, replay.err, "%s", replay.text);
    if (r->undone != NULL && cr_aside_count(job, r->undone).present == 0)
        cr_aside_discard(job, r->undone);
    if (r->discarded != NULL)
        cr_aside_discard(job, r->discarded);
    else if (r->source.text[0] != 0)
        check_log_is_supplied(r);
    if (r->records > 0) find_remaining_holes(r);
}
