/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/downgrade.h"

#include <errno.h>

#include "ledger/governance/settings.h"
#include "os/report.h"
#include "repair/state_overlay.h"
#include "store/log/log_internal.h"
#include "store/repair/patient_disk.h"
#include "store/state/downgrade.h"
#include "store/state/state_on.h"
#include "store/state/state_peek.h"

#define REPAIR_FIRST "run 'creto repair --apply', and start the node with this program first"
#define TOO_LATE     "version 0.4.0 cannot run this chain's protocol"

static bool is_too_late(const struct cr_repair *r, const struct cr_state *state)
{
    return cr_protocol_reaches((uint32_t)cr_settings_running(r->genesis, state).rules,
                               CR_PROTOCOL_4);
}

/* Version 0.4.0 neither corrects the floor nor reads its copy. */
static bool has_damaged_floor(const struct cr_repair *r)
{
    const struct cr_files *io = r->job->io;
    struct cr_log_floor floor;
    const int folder = cr_files_open(io, CR_NO_FOLDER, cr_repair_in_data(r->job, "log").text,
                                     O_RDONLY | O_DIRECTORY);
    if (folder < 0) return errno != ENOENT;
    const enum cr_err err = cr_log_floor_read(io, folder, &r->genesis->id, &floor);
    cr_files_close(io, folder);
    return err != CR_OK;
}

void cr_downgrade_plan(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    const struct cr_repair_path path = cr_repair_in_data(job, "state");
    struct cr_patient_disk disk;
    struct cr_state_peek *peek;
    bool has_new_protocol = false;
    cr_patient_disk_init(&disk, job->io);
    const enum cr_err err = cr_state_peek_open(&disk.io, path.text, &r->genesis->id, &peek);
    if (err == CR_OK) {
        has_new_protocol = is_too_late(r, cr_state_peek_validators(peek));
        cr_state_peek_close(peek);
    }
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    if (err != CR_OK)
        cr_repair_fail(job, err, "there is no readable state in '%s'", path.text);
    else if (has_new_protocol)
        cr_repair_fail(job, CR_ERR_CONFIG, TOO_LATE);
    else if (cr_repair_has(job, cr_repair_in_data(job, "state/condemned").text))
        cr_repair_fail(job, CR_ERR_CORRUPT, "the state is damaged: " REPAIR_FIRST);
    else if (has_damaged_floor(r))
        cr_repair_fail(job, CR_ERR_CORRUPT, "the floor of the log is damaged: " REPAIR_FIRST);
    cr_plan_describe(
        &r->plan,
        "convert the state for version 0.4.0; this program converts it again when it starts");
    r->downgrades_state = true;
}

/* Then the former state may be the last copy, and version 0.4.0 could not read it. */
static bool is_being_replaced(const struct cr_state_db *db, const struct cr_ledger_head *head)
{
    const struct cr_state_aside *former = cr_state_db_aside(db);
    return former->is_complete && head->index < former->commit;
}

/* The plan has seen only the last save, which after a crash can be of an earlier protocol. */
static enum cr_err check_protocol(const struct cr_repair *r, struct cr_state_db *db,
                                  struct cr_store_failure *failure)
{
    struct cr_state_reader *reader = NULL;
    bool has_new_protocol = false;
    enum cr_err err = cr_state_reader_open(db, &reader);
    if (err == CR_OK) err = cr_state_reader_begin(reader);
    if (err == CR_OK) {
        has_new_protocol = is_too_late(r, cr_state_reader_state(reader));
        err = cr_state_reader_end(reader);
    }
    cr_state_reader_close(reader);
    if (err != CR_OK) return cr_store_fail(failure, err, "the state cannot be read");
    return has_new_protocol ? cr_store_fail(failure, CR_ERR_CONFIG, TOO_LATE) : CR_OK;
}

/* If version 0.4.0 replaces the log, it leaves this file. After the next upgrade, the new log would
 * then get the floor of the old one. A start of this program writes the copy again. */
static void remove_copy_of_floor(struct cr_repair_job *job)
{
    const struct cr_repair_path path = cr_repair_in_data(job, "log/" CR_LOG_FLOOR_NAME ".copy");
    cr_repair_remove(job, path.text);
    cr_repair_sync_parent(job, path.text);
}

static void check_and_convert(const struct cr_repair *r, const struct cr_files *io, bool converts)
{
    struct cr_repair_job *job = r->job;
    const struct cr_state_machine machine = {io, job->config->memory_bytes};
    struct cr_store_failure failure;
    struct cr_state_db *db = NULL;
    struct cr_ledger_head head;
    bool was_rebuilt = false;
    if (!cr_repair_ok(job)) return;
    enum cr_err err = cr_state_db_open_on(machine, cr_repair_in_data(job, "state").text,
                                          &r->genesis->id, &db, &head, &was_rebuilt, &failure);
    if (was_rebuilt) err = cr_store_fail(&failure, CR_ERR_CORRUPT, "the state is damaged");
    if (err == CR_OK && is_being_replaced(db, &head)) {
        err = cr_store_fail(&failure, CR_ERR_CORRUPT, "the state is not rebuilt yet");
    }
    if (err == CR_OK) err = check_protocol(r, db, &failure);
    if (err == CR_OK && converts) err = cr_state_db_downgrade(db, &failure);
    cr_state_db_close(db);
    if (err != CR_OK)
        cr_repair_fail(job, err, "%s%s", failure.text,
                       err == CR_ERR_CORRUPT ? ": " REPAIR_FIRST : "");
}

void cr_downgrade_try(const struct cr_repair *r)
{
    if (!cr_repair_ok(r->job)) return;
    cr_report_level(CR_LOG_LEVEL_ERROR); /* events of the copy would seem to be about the node */
    struct cr_overlay *overlay = cr_state_overlay_new(r->job);
    if (overlay != NULL) check_and_convert(r, cr_overlay_files(overlay), false);
    cr_overlay_free(overlay);
}

void cr_downgrade_apply(const struct cr_repair *r)
{
    check_and_convert(r, r->job->io, true);
    remove_copy_of_floor(r->job);
}
