/* SPDX-License-Identifier: Apache-2.0 */
/* findings.c: what is wrong with a node, and what follows from it. A step goes into the plan only
 * if the other validators can make up for it. The rest is left to the operator. */
#include <unistd.h>

#include "node/peers/epochs_file.h"
#include "node/signer/consensus_key.h"
#include "repair/repair.h"
#include "store/epochs.h"
#include "store/repair/inspect.h"

static void add(struct cr_repair *r, const char *file, const char *problem, const char *remedy)
{
    json_array_append_new(r->findings, json_pack("{s:s, s:s, s:s}", "file", file, "problem",
                                                 problem, "remedy", remedy));
}

static void leave_to_operator(struct cr_repair *r, const char *file, const char *problem,
                              const char *remedy)
{
    r->needs_operator = true;
    add(r, file, problem, remedy);
}

/* ---- the data ---- */

static void mend_log(struct cr_repair *r, const char *name)
{
    static const char problem[] = "is damaged or missing, so the node cannot start";
    if (r->config.archive || r->genesis.validators_count == 1) {
        leave_to_operator(r, name, problem,
                          "this log may be the last copy. Restore a backup; or, if another node "
                          "has the whole log, run 'creto repair --set-aside log'");
        return;
    }
    add(r, name, problem, "the node fetches its log from the others");
    if (json_object_get(r->plan.parts, cr_part_name(CR_PART_LOG)) != NULL) return;
    cr_plan_describe(&r->plan, "set the log aside");
    cr_plan_set_part_aside(&r->plan, CR_PART_LOG);
}

static void mend_state(struct cr_repair *r, const char *name)
{
    add(r, name, "is damaged, or refers to damaged entries",
        "the node makes its state again from a snapshot and the log, or fetches it");
    if (r->condemns_state) return;
    r->condemns_state = true;
    cr_plan_describe(&r->plan, "mark the state as damaged");
    cr_plan_replace_file(&r->plan, "state/condemned");
}

static void mend_index(struct cr_repair *r, const char *name)
{
    add(r, name, "is damaged", "the node makes its index again");
    if (json_object_get(r->plan.parts, cr_part_name(CR_PART_INDEX)) != NULL) return;
    cr_plan_describe(&r->plan, "set the index aside");
    cr_plan_set_part_aside(&r->plan, CR_PART_INDEX);
}

static void on_damage(void *context, enum cr_damage damage, const char *name)
{
    struct cr_repair *r = context;
    switch (damage) {
    case CR_DAMAGE_LOG: mend_log(r, name); return;
    case CR_DAMAGE_STATE: mend_state(r, name); return;
    case CR_DAMAGE_INDEX: mend_index(r, name); return;
    case CR_DAMAGE_OLD_LOG:
        add(r, name, "has damaged records",
            "the node runs without them, and serves all others. To fetch the log anew, run "
            "'creto repair --set-aside log'");
        return;
    case CR_DAMAGE_SNAPSHOT:
        add(r, name, "is damaged, or refers to damaged entries", "the node writes a new snapshot");
        cr_plan_describe(&r->plan, "set %s aside", name);
        cr_plan_set_file_aside(&r->plan, name);
        return;
    case CR_DAMAGE_PIECE:
        add(r, name, "is damaged",
            "the node makes it again from its log or a peer when it next reads it. If none has "
            "it, run 'creto repair --from BACKUP'");
        return;
    case CR_DAMAGE_IDS:
        add(r, name, "is damaged", "the node makes it again when it next reads it");
        return;
    case CR_DAMAGE_CERTIFICATES:
        add(r, name, "has damaged certificates", "the node fetches them from the others");
        r->rewrites_certificates = true;
        cr_plan_describe(&r->plan, "write the intact certificates into a new file");
        cr_plan_replace_file(&r->plan, name);
        return;
    }
}

static bool has_in_data(const struct cr_repair *r, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    return cr_path_join(path, r->config.data, name) && access(path, F_OK) == 0;
}

static void find_obstacles(struct cr_repair *r)
{
    const bool has_log = cr_part_exists(r->config.data, CR_PART_LOG);
    if (cr_part_exists(r->config.data, CR_PART_HALT)) {
        leave_to_operator(r, "halted.json", "says why this node has halted",
                          "follow \"Safety halt\" in docs/guides/incidents.md");
    }
    if (has_in_data(r, CR_BACKUP_RESTORED) || (has_in_data(r, CR_BACKUP_RESTORING) && !has_log)) {
        leave_to_operator(r, CR_BACKUP_RESTORING, "is left by an interrupted restore",
                          "run 'creto backup restore' again");
    } else if (!has_log && r->stopped.record.log_sequence > 0) {
        leave_to_operator(r, "log", "is missing, but this validator has had one",
                          "mount its disk. If the data is lost, run 'creto guard forget'");
    }
}

/* ---- the keys ---- */

static void check_transport_key(struct cr_repair *r)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_secret_key *key = NULL;
    if (!cr_path_join(path, r->config.keys, "transport.key")) return;
    const enum cr_err err = cr_secret_key_load(path, &key);
    cr_secret_key_free(key);
    if (err == CR_ERR_NOT_FOUND || err == CR_ERR_MALFORMED)
        leave_to_operator(r, "transport.key", "is damaged or missing",
                          "run 'creto key restore' with the backup of the keys");
}

/* Those of a rotation that waits for its epoch. */
static void check_next_keys(struct cr_repair *r)
{
    static const char *const names[] = {"next/consensus.key", "next/transport.key"};
    char path[CR_PATH_BYTES_MAX];
    for (size_t i = 0; i < CR_COUNT_OF(names) && cr_path_join(path, r->config.keys, names[i]);
         i++) {
        struct cr_consensus_key *key = NULL;
        if (cr_consensus_key_load(path, &key) == CR_ERR_MALFORMED)
            leave_to_operator(r, names[i], "is damaged",
                              "run 'creto key restore --next' with the backup of these keys");
        cr_consensus_key_free(key);
    }
    if (!cr_path_join(path, r->config.keys, "next/guard") || access(path, F_OK) != 0) return;
    struct cr_guard *guard = NULL;
    const enum cr_err err =
        cr_guard_open(path, &(struct cr_hash){0}, &guard, &(struct cr_guard_record){0},
                      &(bool){false}, &(struct cr_store_failure){0});
    cr_guard_close(guard);
    if (err == CR_ERR_CORRUPT)
        leave_to_operator(r, "next/guard", "is damaged", "run 'creto guard forget'");
}

static void check_signing_records(struct cr_repair *r)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_store_failure failure;
    if (r->stopped.guard_err == CR_ERR_MISMATCH) {
        leave_to_operator(r, "guard", "is that of another consensus key",
                          "if the key is the wrong one, run 'creto key restore'; if it is the "
                          "right one, run 'creto guard forget'");
    } else if (r->stopped.guard_err == CR_ERR_CORRUPT) {
        add(r, "guard", "is damaged", "the node asks the others what its key has signed");
        r->forgets_guard = true;
        cr_plan_describe(&r->plan, "forget the guard");
    }
    if (cr_path_join(path, r->config.keys, "epoch") &&
        cr_epochs_read_vote(path, &(uint64_t){0}, &failure) == CR_ERR_CORRUPT) {
        add(r, "epoch", "is damaged", "the next vote on an epoch writes it again");
        r->forgets_vote = true;
        cr_plan_describe(&r->plan, "forget the last vote on an epoch");
    }
}

static void check_epochs_file(struct cr_repair *r)
{
    static struct cr_epochs_file file;
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, r->config.home, CR_EPOCHS_FILE) || access(path, F_OK) != 0) return;
    if (access(path, R_OK) != 0) {
        leave_to_operator(r, CR_EPOCHS_FILE, "cannot be read", "give it to the user of the node");
    } else if (!cr_epochs_file_read(path, &r->genesis, &file)) {
        add(r, CR_EPOCHS_FILE, "proves nothing, so the node cannot start",
            "the node starts without it. If it then logs unknown-keys, run 'creto init --epochs'");
        r->forgets_epochs_file = true;
        cr_plan_describe(&r->plan, "set " CR_EPOCHS_FILE " aside");
    }
}

int cr_repair_find(struct cr_repair *r)
{
    struct cr_store_failure failure;
    const struct cr_inspection inspection = {.io = &cr_files_system,
                                             .data = r->config.data,
                                             .genesis_id = r->genesis.id,
                                             .durable = r->stopped.record.log_sequence,
                                             .context = r,
                                             .found = on_damage};
    check_transport_key(r);
    check_next_keys(r);
    check_signing_records(r);
    check_epochs_file(r);
    find_obstacles(r);
    cr_progress("reading all files in %s", r->config.data);
    const enum cr_err err = cr_inspect(&inspection, &failure);
    cr_progress_end();
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "%s%s", failure.text,
                       err == CR_ERR_MISMATCH
                           ? ": put the right genesis.json back; or, if the data is the mistake, "
                             "run 'creto repair --set-aside data'"
                           : "");
}
