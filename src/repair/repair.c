/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/repair.h"

#include <inttypes.h>
#include <stdlib.h>

#include "node/peers/epochs_file.h"
#include "repair/backup_manifest.h"
#include "repair/last_copy.h"
#include "store/repair/patient_disk.h"
#include "store/repair/records.h"
#include "store/repair/supply.h"

void cr_repair_init(struct cr_repair *r, struct cr_repair_job *job,
                    const struct cr_genesis *genesis, const struct cr_stopped *stopped)
{
    *r = (struct cr_repair){.job = job,
                            .genesis = genesis,
                            .stopped = stopped,
                            .findings = json_array(),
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
    json_decref(r->suspects);
    json_decref(r->undone);
    json_decref(r->discarded);
    free(r->pieces.list);
}

bool cr_repair_is_log_refused(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    struct cr_store_failure failure;
    if (cr_repair_has(job, cr_repair_in_data(job, "log/" CR_LOG_UNREPAIRED).text)) return true;
    if (!cr_repair_has_part(job, CR_PART_LOG)) return false;
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, job->io);
    const struct cr_repair_path path = cr_repair_in_data(job, "log");
    const enum cr_err err = cr_log_try_open(&disk.io, path.text, &r->genesis->id,
                                            r->stopped->record.log_sequence, &failure);
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    return err != CR_OK;
}

/* ---- whole parts ---- */

void cr_repair_plan_set_aside(struct cr_repair *r, enum cr_part part)
{
    const bool is_all = part == CR_PARTS;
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
                   "the log is still damaged: %s is too old, or no backup of this node's log. Run "
                   "'creto repair' to see what else helps",
                   r->source.text);
}

void cr_repair_plan_supply(struct cr_repair *r, const char *from)
{
    struct cr_supply_certificates order = {.backup = &r->backup, .until = UINT64_MAX};
    open_source(r, from);
    supply_records(r, false);
    if (r->records > 0) cr_plan_describe(&r->plan, "copy records of the log: %" PRIu64, r->records);
    if (cr_repair_ok(r->job))
        check_supply(r, cr_supply_find_pieces(&r->supply, &r->genesis->id, &r->pieces));
    if (cr_repair_ok(r->job) && r->backup.files_count > 0)
        check_supply(r, cr_supply_certificates(&r->supply, &order));
    if (r->pieces.count > 0)
        cr_plan_describe(&r->plan, "copy pieces of the history: %zu", r->pieces.count);
    for (size_t i = 0; i < r->pieces.count; i++)
        cr_plan_replace_file(&r->plan, name_of(r->pieces.list[i]).text);
    if (r->records + r->pieces.count + order.added == 0) check_log_is_supplied(r);
    if (order.added == 0) return;
    r->rewrites_certificates = true;
    cr_plan_describe(&r->plan, "copy certificates and keys: %" PRIu64, order.added);
    cr_plan_replace_file(&r->plan, "epochs");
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

void cr_repair_plan_discard(struct cr_repair *r, uint64_t number)
{
    r->discarded = load_earlier(r->job, number);
    if (r->discarded == NULL) return;
    cr_last_copy_check(r->job, r->genesis, r->discarded);
    cr_plan_describe(&r->plan, "delete for good what repair %" PRIu64 " has set aside", number);
}

/* ---- applying ---- */

static void stage_pieces(struct cr_repair *r)
{
    struct cr_repair_path path = cr_plan_stage(&r->plan, name_of(r->pieces.list[0]).text);
    if (!cr_repair_ok(r->job)) return;
    *strrchr(path.text, '/') = 0;
    const char *folder = path.text + strlen(r->job->config->data) + 1;
    check_supply(r, cr_supply_copy_pieces(&r->supply, &r->genesis->id, &r->pieces, folder));
}

static void stage_certificates(struct cr_repair *r)
{
    const struct cr_repair_path path = cr_plan_stage(&r->plan, "epochs");
    struct cr_supply_certificates order = {.backup = r->backup.files_count > 0 ? &r->backup : NULL,
                                           .until = UINT64_MAX,
                                           .path = path.text};
    if (cr_repair_ok(r->job)) check_supply(r, cr_supply_certificates(&r->supply, &order));
}

static void apply_to_log(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    for (size_t i = 0; i < json_array_size(r->suspects); i++) {
        const char *name = json_string_value(json_array_get(r->suspects, i));
        cr_repair_write(job, cr_repair_path("%s/%s" CR_LOG_SUSPECT, job->config->data, name).text,
                        "", 0, false);
    }
    if (r->records == 0) return;
    cr_repair_remove(job, cr_repair_in_data(job, "log/" CR_LOG_UNREPAIRED).text);
    supply_records(r, true);
}

void cr_repair_apply(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    if (r->forgets_guard) cr_stopped_forget_guard(job, "guard", NULL);
    if (r->forgets_vote) cr_stopped_set_aside(job, cr_repair_in_keys(job, "epoch").text);
    if (r->forgets_epochs_file)
        cr_stopped_set_aside(job, cr_repair_path("%s/" CR_EPOCHS_FILE, job->config->home).text);
    apply_to_log(r);
    if (r->pieces.count > 0) stage_pieces(r);
    if (r->rewrites_certificates) stage_certificates(r);
    if (r->condemns_state)
        cr_repair_write(job, cr_plan_stage(&r->plan, "state/condemned").text, "", 0, false);
    if (json_array_size(r->plan.moves) > 0) cr_plan_apply(&r->plan, r->stopped->guard);
    if (r->undone != NULL && cr_aside_count(job, r->undone).present == 0)
        cr_aside_discard(job, r->undone);
    if (r->discarded != NULL)
        cr_aside_discard(job, r->discarded);
    else if (r->source.text[0] != 0)
        check_log_is_supplied(r);
}
