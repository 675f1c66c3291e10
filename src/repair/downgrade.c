/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/downgrade.h"

#include "ledger/governance/settings.h"
#include "store/repair/patient_disk.h"
#include "store/state/downgrade.h"
#include "store/state/state_on.h"
#include "store/state/state_peek.h"

#define REPAIR_FIRST "run 'creto repair --apply', and start the node with this program first"

void cr_downgrade_plan(struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    const struct cr_repair_path path = cr_repair_in_data(job, "state");
    struct cr_patient_disk disk;
    struct cr_state_peek *peek;
    uint32_t protocol = 0;
    cr_patient_disk_init(&disk, job->io);
    const enum cr_err err = cr_state_peek_open(&disk.io, path.text, &r->genesis->id, &peek);
    if (err == CR_OK) {
        protocol = (uint32_t)cr_settings_running(r->genesis, cr_state_peek_validators(peek)).rules;
        cr_state_peek_close(peek);
    }
    cr_repair_check_read(job, disk.obstacle, err, path.text);
    if (err != CR_OK)
        cr_repair_fail(job, err, "there is no readable state in '%s'", path.text);
    else if (cr_protocol_reaches(protocol, CR_PROTOCOL_4))
        cr_repair_fail(job, CR_ERR_CONFIG, "version 0.4.0 cannot run this chain's protocol");
    else if (cr_repair_has(job, cr_repair_in_data(job, "state/condemned").text))
        cr_repair_fail(job, CR_ERR_CORRUPT, "the state is damaged: " REPAIR_FIRST);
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

void cr_downgrade_apply(const struct cr_repair *r)
{
    struct cr_repair_job *job = r->job;
    const struct cr_state_machine machine = {job->io, job->config->memory_bytes};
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
    if (err == CR_OK) err = cr_state_db_downgrade(db, &failure);
    cr_state_db_close(db);
    if (err != CR_OK)
        cr_repair_fail(job, err, "%s%s", failure.text,
                       err == CR_ERR_CORRUPT ? ": " REPAIR_FIRST : "");
}
