/* SPDX-License-Identifier: Apache-2.0 */
/* findings.c: what is wrong with a node, and what follows from it. A step goes into the plan only
 * if the other validators can make up for it. The rest is left to the operator. */
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>

#include "node/peers/epochs_file.h"
#include "repair/key_file.h"
#include "repair/members.h"
#include "repair/missing.h"
#include "repair/reach.h"
#include "repair/repair.h"
#include "store/epochs_internal.h"
#include "store/log/log_internal.h"
#include "store/repair/inspect.h"
#include "store/repair/patient_disk.h"

static void add_to(struct cr_repair *r, json_t *list, const char *file, const char *problem,
                   const char *remedy)
{
    json_t *finding =
        json_pack("{s:s, s:s, s:s}", "file", file, "problem", problem, "remedy", remedy);
    if (json_array_append_new(list, finding) != 0)
        cr_repair_fail(r->job, CR_ERR_FULL, "out of memory");
}

static void add(struct cr_repair *r, const char *file, const char *problem, const char *remedy)
{
    add_to(r, r->findings, file, problem, remedy);
}

static void leave_to_operator(struct cr_repair *r, const char *file, const char *problem,
                              const char *remedy)
{
    r->needs_operator = true;
    add(r, file, problem, remedy);
}

/* ---- the data ---- */

static bool has_in_data(const struct cr_repair *r, const char *name)
{
    return cr_repair_has(r->job, cr_repair_in_data(r->job, name).text);
}

static void leave_to_node(struct cr_repair *r, const char *name)
{
    if (strcmp(name, "log/floor") == 0) {
        add(r, name, has_in_data(r, name) ? "is damaged" : "is missing",
            "the node corrects it when it starts");
        return;
    }
    add(r, name, "has damaged records",
        "the node repairs them, or fetches them from its peers. If it logs log-not-repaired, run "
        "'creto repair --from BACKUP'");
    cr_plan_describe(&r->plan, "tell the node to repair %s", name);
    if (json_array_append_new(r->suspects, json_string(name)) != 0)
        cr_repair_fail(r->job, CR_ERR_FULL, "out of memory");
}

static bool is_first_segment_missing(const struct cr_repair *r)
{
    const struct cr_files *io = r->job->io;
    struct cr_log_floor floor = {0};
    if (has_in_data(r, CR_REPAIR_FIRST_SEGMENT)) return false;
    const int folder = cr_files_open(io, CR_NO_FOLDER, cr_repair_in_data(r->job, "log").text,
                                     O_RDONLY | O_DIRECTORY);
    if (folder < 0) return false;
    const enum cr_err err = cr_log_floor_read(io, folder, &r->genesis->id, &floor);
    cr_files_close(io, folder);
    return err == CR_OK && floor.position.segment == 0;
}

/* The state of a lone validator has all that is final, and a backup may not. */
static bool advise_lone(struct cr_repair *r, const char *name)
{
    const struct cr_members members = cr_members_find(r->job, r->genesis, &r->stopped->account);
    if (!members.is_known || !members.is_alone) return false;
    if (is_first_segment_missing(r)) {
        /* A start cannot tell this from a lost floor, but a lone validator does not prune. */
        if (!r->makes_first_segment)
            cr_plan_describe(&r->plan,
                             "put an empty file in the place of " CR_REPAIR_FIRST_SEGMENT);
        r->makes_first_segment = true;
        leave_to_node(r, strcmp(name, "log/floor") == 0 ? CR_REPAIR_FIRST_SEGMENT : name);
        return true;
    }
    leave_to_operator(r, name, "is damaged or missing, and no other validator has a copy",
                      "if a backup of this node has the records, run 'creto repair --from "
                      "BACKUP'. Otherwise run 'creto recover new', which keeps the state; if "
                      "that refuses the log, first run 'creto repair --set-aside log'");
    return true;
}

static void advise_short_log(struct cr_repair *r, const char *name, const char *problem)
{
    if (r->job->config->archive) {
        leave_to_operator(
            r, name, problem,
            "its end may have been the last copy: run 'creto repair --from BACKUP'. If "
            "that is not enough, run 'creto guard keep', and the node fetches the rest");
        return;
    }
    add(r, name, problem, "the node fetches the end of its log from the others");
    cr_repair_plan_short_log(r);
}

static void mend_log(struct cr_repair *r, const char *name)
{
    const char *problem =
        strcmp(name, "log/floor") == 0 && !has_in_data(r, name)
            ? "is missing, or else the first segments are, so the node cannot start"
            : "is damaged or missing, so the node cannot start";
    if (!cr_repair_is_log_refused(r)) {
        leave_to_node(r, name);
        return;
    }
    if (cr_repair_may_be_unmounted(r->job, CR_PART_STATE)) {
        leave_to_operator(r, name, problem,
                          "the folder state is empty: mount its disk, and run this again. If the "
                          "state is lost, run 'creto repair --set-aside log'");
        return;
    }
    if (advise_lone(r, name)) return;
    const struct cr_members members = cr_members_find(r->job, r->genesis, &r->stopped->account);
    const bool may_stall = !members.others_are_quorum && !cr_stopped_is_exact(r->stopped);
    if (!members.is_alone && !may_stall && cr_repair_is_log_short(r)) {
        advise_short_log(r, name, problem);
        return;
    }
    if (r->job->config->archive || members.is_alone) {
        leave_to_operator(r, name, problem,
                          "this log may be the last copy: run 'creto repair --from BACKUP'. If "
                          "that is not enough, restore a backup; or, if another node has the "
                          "whole log, run 'creto repair --set-aside log'");
        return;
    }
    if (may_stall && cr_repair_is_log_short(r)) {
        leave_to_operator(
            r, name, problem,
            "without its end the chain may need a recovery, so first run 'creto repair --from "
            "BACKUP'. The last resort is 'creto guard keep', which keeps the rest of the log");
        return;
    }
    if (may_stall) {
        leave_to_operator(
            r, name, problem,
            "without this log the chain may need a recovery, so first run 'creto repair "
            "--from BACKUP'. The last resort is 'creto repair --set-aside log'");
        return;
    }
    add(r, name, problem, "the node fetches its log from the others");
    if (json_object_get(r->plan.parts, cr_part_name(CR_PART_LOG)) != NULL) return;
    cr_repair_plan_set_aside(r, CR_PART_LOG);
}

static void mend_state(struct cr_repair *r, const char *name)
{
    const bool is_cause = strstr(name, ".pages") != NULL || strstr(name, ".dat") != NULL;
    const char *damage = is_cause ? "is damaged" : "is damaged, or refers to damaged entries";
    add(r, name, has_in_data(r, name) ? damage : "is missing",
        "the node makes its state again from a snapshot and the log, or fetches it");
    if (r->condemns_state) return;
    r->condemns_state = true;
    cr_plan_describe(&r->plan, "mark the state as damaged");
    cr_plan_replace_file(&r->plan, "state/condemned");
}

static void mend_snapshot(struct cr_repair *r, const char *name)
{
    add(r, name, "is damaged, or refers to damaged entries", "the node writes a new snapshot");
    cr_plan_describe(&r->plan, "set %s aside", name);
    cr_plan_set_file_aside(&r->plan, name);
}

/* What to do about a damaged state depends on all other findings. */
struct search {
    struct cr_repair *repair;
    json_t *state, *snapshots; /* names of damaged files */
    bool is_beyond_peers;      /* it is not only in pages and entries */
    size_t snapshots_count;    /* of all */
    bool has_log_damage;
};

static bool count_snapshot(void *search, const char *name)
{
    ((struct search *)search)->snapshots_count +=
        fnmatch("state/*.snapshot", name, FNM_PATHNAME) == 0;
    return true;
}

static void note_file(struct search *s, json_t *names, const char *name)
{
    if (json_array_append_new(names, json_string(name)) != 0)
        cr_repair_fail(s->repair->job, CR_ERR_FULL, "out of memory");
}

static bool has_intact_snapshot(struct search *s)
{
    cr_repair_list_part(s->repair->job, CR_PART_STATE, count_snapshot, s);
    return s->snapshots_count > json_array_size(s->snapshots);
}

/* A lone validator's state is the last copy, unless an intact log can rebuild it. False: it can. */
static bool keep_last_state(struct search *s, const char *name)
{
    struct cr_repair *r = s->repair;
    const bool has_snapshot = has_intact_snapshot(s);
    if (!s->has_log_damage && (has_snapshot || cr_reach_find_floor(r->job, &r->genesis->id) == 0))
        return false;
    if (has_snapshot) {
        leave_to_operator(
            r, name, "is damaged or missing, and so is the log that would rebuild the state",
            "run 'creto repair --from BACKUP' with a backup of this node. If that is not enough, "
            "start the node, which repairs what it can. The last resort is to restore a backup");
    } else {
        leave_to_operator(r, name, "is damaged or missing, and the log cannot rebuild the state",
                          "run 'creto repair --from BACKUP' with a backup of this node. If that is "
                          "not enough, restore a backup");
    }
    return true;
}

static void mend_whole_state(struct search *s)
{
    struct cr_repair *r = s->repair;
    struct cr_repair_job asking = *r->job; /* the damage may hide the validators */
    const char *first = json_string_value(json_array_get(s->state, 0));
    const bool is_alone =
        first && cr_members_find(&asking, r->genesis, &r->stopped->account).is_alone;
    const bool may_be_repaired = !s->is_beyond_peers && !has_in_data(r, "state/condemned");
    if (first && may_be_repaired && !is_alone) {
        add(r, first, "is damaged",
            "the node repairs it from its peers when it starts, or else makes its state again");
        cr_plan_describe(&r->plan, "tell the node to repair its state");
        r->suspects_state = true;
    } else if (!is_alone || !keep_last_state(s, first)) {
        for (size_t i = 0; i < json_array_size(s->state); i++)
            mend_state(r, json_string_value(json_array_get(s->state, i)));
        for (size_t i = 0; i < json_array_size(s->snapshots); i++)
            mend_snapshot(r, json_string_value(json_array_get(s->snapshots, i)));
    }
}

static void note_patches(struct cr_repair *r)
{
    for (size_t i = 0; i < r->patches.count; i++) {
        add(r, cr_repair_path("state/%s", r->patches.list[i].file).text, "has a wrong bit",
            "the repair corrects it");
    }
    cr_repair_plan_patches(r);
}

static void mend_index(struct cr_repair *r, const char *name)
{
    add(r, name, has_in_data(r, name) ? "is damaged" : "is missing",
        "the node makes its index again");
    if (json_object_get(r->plan.parts, cr_part_name(CR_PART_INDEX)) != NULL) return;
    cr_plan_describe(&r->plan, "set the index aside");
    cr_plan_set_part_aside(&r->plan, CR_PART_INDEX);
}

static void on_damage(void *context, enum cr_damage damage, const char *name)
{
    struct search *s = context;
    struct cr_repair *r = s->repair;
    s->has_log_damage |= damage == CR_DAMAGE_LOG;
    switch (damage) {
    case CR_DAMAGE_LOG: mend_log(r, name); return;
    case CR_DAMAGE_ENTRIES: note_file(s, s->state, name); return;
    case CR_DAMAGE_STATE:
        s->is_beyond_peers = true;
        note_file(s, s->state, name);
        return;
    case CR_DAMAGE_INDEX: mend_index(r, name); return;
    case CR_DAMAGE_SNAPSHOT: note_file(s, s->snapshots, name); return;
    case CR_DAMAGE_SAVE:
        add(r, name, "is damaged", "the node starts from the save before it");
        cr_plan_describe(&r->plan, "set %s aside", name);
        cr_plan_set_file_aside(&r->plan, name);
        return;
    case CR_DAMAGE_PIECE:
        add(r, name, "is damaged",
            "the node makes it again from its log or a peer when it next reads it. If none has "
            "it, run 'creto repair --from BACKUP'");
        return;
    case CR_DAMAGE_IDS:
        add(r, name, has_in_data(r, name) ? "is damaged" : "is missing",
            "the node makes it again when it next reads it");
        return;
    case CR_DAMAGE_CERTIFICATES:
        add(r, name, "has damaged certificates", "the node fetches them from the others");
        r->rewrites_certificates = true;
        cr_plan_describe(&r->plan, "write the intact certificates into a new file");
        cr_plan_replace_file(&r->plan, name);
        return;
    }
}

static void on_missing(void *context, const struct cr_missing *missing)
{
    struct cr_repair *r = context;
    if (r->condemns_state && strcmp(missing->file, "state") == 0) return; /* it is reported */
    add_to(r, missing->is_lost ? r->findings : r->notes, missing->file, missing->problem,
           missing->remedy);
}

static void find_obstacles(struct cr_repair *r)
{
    const bool has_log = cr_repair_has_part(r->job, CR_PART_LOG);
    if (cr_repair_has_part(r->job, CR_PART_HALT)) {
        leave_to_operator(r, "halted.json", "says why this node has halted",
                          "follow \"Safety halt\" in docs/guides/incidents.md");
    }
    if (has_in_data(r, CR_BACKUP_RESTORED) || (has_in_data(r, CR_BACKUP_RESTORING) && !has_log)) {
        leave_to_operator(r, CR_BACKUP_RESTORING, "is left by an interrupted restore",
                          "run 'creto backup restore' again");
    } else if (!has_log && r->stopped->record.log_sequence > 0) {
        leave_to_operator(r, "log", "is missing, but this validator has had one",
                          "mount its disk. If the data is lost, run 'creto guard keep'");
    }
}

/* ---- the keys ---- */

static void add_unreadable(struct cr_repair *r, const char *name)
{
    leave_to_operator(r, name, "cannot be read",
                      "check its disk and its owner, and run this again");
}

/* A key that is encrypted, or that this user may not use, is not checked. */
static enum cr_err check_key(struct cr_repair *r, const char *name)
{
    const enum cr_err err =
        r->job->check_secret(r->job->context, cr_repair_in_keys(r->job, name).text);
    if (err == CR_ERR_IO) add_unreadable(r, name);
    return err;
}

static void check_transport_key(struct cr_repair *r)
{
    const enum cr_err err = check_key(r, "transport.key");
    if (err == CR_ERR_NOT_FOUND || err == CR_ERR_MALFORMED)
        leave_to_operator(r, "transport.key", "is damaged or missing",
                          "run 'creto key restore' with the backup of the keys");
}

/* Those of a rotation that waits for its epoch. */
static void check_next_keys(struct cr_repair *r)
{
    static const char *const names[] = {"next/consensus.key", "next/transport.key"};
    struct cr_store_failure failure;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        if (check_key(r, names[i]) == CR_ERR_MALFORMED &&
            !cr_key_file_is_reference(r->job, cr_repair_in_keys(r->job, names[i]).text))
            leave_to_operator(r, names[i], "is damaged",
                              "run 'creto key restore --next' with the backup of these keys");
    }
    const enum cr_err err = cr_stopped_try_next_guard(r->job, &(struct cr_hash){0}, &failure);
    if (err == CR_ERR_CORRUPT)
        add(r, "next/guard", "is damaged", "the node makes it again when it changes to these keys");
    else if (err != CR_ERR_NOT_FOUND && err != CR_ERR_MISMATCH) /* no key has that account */
        add_unreadable(r, "next/guard");
}

static void check_signing_records(struct cr_repair *r)
{
    struct cr_store_failure failure;
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, r->job->io);
    if (r->stopped->guard_err == CR_ERR_MISMATCH) {
        leave_to_operator(r, "guard", "is that of another consensus key",
                          "if the key is the wrong one, run 'creto key restore'; if it is the "
                          "right one, run 'creto guard forget'");
    } else if (r->stopped->guard_err == CR_ERR_CORRUPT) {
        add(r, "guard", "is damaged",
            "the node asks the others what its key has signed. If they are no quorum without it, "
            "run 'creto guard adopt --log' after this repair");
        r->forgets_guard = true;
        cr_plan_describe(&r->plan, "forget the guard");
    }
    const enum cr_err err = cr_epochs_read_vote_with(
        &disk.io, cr_repair_in_keys(r->job, "epoch").text, &(uint64_t){0}, &failure);
    if (err == CR_ERR_CORRUPT) {
        add(r, "epoch", "is damaged", "the next vote on an epoch writes it again");
        r->forgets_vote = true;
        cr_plan_describe(&r->plan, "forget the last vote on an epoch");
    } else if (err != CR_OK) {
        add_unreadable(r, "epoch");
    }
}

/* ---- the keys of the peers ---- */

struct stream {
    const struct cr_files *io;
    int fd;
    uint64_t offset;
    bool has_failed;
};

static ssize_t read_stream(void *context, char *bytes, size_t count)
{
    struct stream *stream = context;
    const ssize_t got = cr_files_read(stream->io, stream->fd, bytes, count, stream->offset);
    if (got > 0) stream->offset += (uint64_t)got;
    /* A folder or a pipe in the place of the file is as wrong as damage. */
    if (got < 0 && errno != EISDIR && errno != ESPIPE)
        stream->has_failed = cr_files_is_obstacle(errno);
    return got;
}

/* CR_ERR_CORRUPT: it proves nothing. CR_ERR_IO: that is not known. */
static enum cr_err read_epochs_file(const struct cr_repair *r)
{
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, r->job->io);
    const struct cr_files *io = &disk.io;
    const struct cr_repair_path path = cr_repair_path("%s/" CR_EPOCHS_FILE, r->job->config->home);
    struct stream stream = {
        .io = io, .fd = cr_files_open(io, CR_NO_FOLDER, path.text, O_RDONLY | O_NONBLOCK)};
    if (stream.fd < 0) return errno == ENOENT ? CR_OK : CR_ERR_IO;
    struct cr_epochs_file *epochs = calloc(1, sizeof *epochs);
    FILE *file =
        epochs ? fopencookie(&stream, "r", (cookie_io_functions_t){.read = read_stream}) : NULL;
    stream.has_failed = file == NULL;
    const bool is_proof = file != NULL && cr_epochs_file_read_from(file, r->genesis, epochs);
    free(epochs);
    cr_files_close(io, stream.fd);
    if (stream.has_failed) return CR_ERR_IO;
    return is_proof ? CR_OK : CR_ERR_CORRUPT;
}

static void check_epochs_file(struct cr_repair *r)
{
    const enum cr_err err = read_epochs_file(r);
    if (err == CR_ERR_IO) {
        leave_to_operator(r, CR_EPOCHS_FILE, "cannot be read", "give it to the user of the node");
    } else if (err == CR_ERR_CORRUPT) {
        add(r, CR_EPOCHS_FILE, "proves nothing, so the node cannot start",
            "the node starts without it. If it then logs unknown-keys, run 'creto init --epochs'");
        r->forgets_epochs_file = true;
        cr_plan_describe(&r->plan, "set " CR_EPOCHS_FILE " aside");
    }
}

void cr_repair_find(struct cr_repair *r)
{
    struct cr_store_failure failure;
    struct search search = {.repair = r};
    const struct cr_inspection inspection = {.io = r->job->io,
                                             .data = r->job->config->data,
                                             .genesis_id = r->genesis->id,
                                             .durable = r->stopped->record.log_sequence,
                                             .patches = &r->patches,
                                             .context = &search,
                                             .found = on_damage};
    check_transport_key(r);
    check_next_keys(r);
    check_signing_records(r);
    check_epochs_file(r);
    find_obstacles(r);
    if (!cr_repair_ok(r->job)) return;
    search.state = json_array();
    search.snapshots = json_array();
    const enum cr_err err = cr_inspect(&inspection, &failure);
    if (err == CR_OK) note_patches(r);
    if (err == CR_OK) mend_whole_state(&search);
    json_decref(search.state);
    json_decref(search.snapshots);
    if (err == CR_OK) {
        cr_missing_find(r->job, &r->genesis->id, r->stopped, on_missing, r);
        return;
    }
    cr_repair_fail(r->job, err, "%s%s", failure.text,
                   err == CR_ERR_MISMATCH
                       ? ": put the right genesis.json back; or, if the data is the mistake, "
                         "run 'creto repair --set-aside data'"
                       : "");
}
