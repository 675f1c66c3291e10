/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/missing.h"

#include <inttypes.h>
#include <stdlib.h>

#include "repair/reach.h"
#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"
#include "store/history/history_internal.h"
#include "store/repair/patient_disk.h"
#include "store/rows/run.h"

#define IF_MOUNTED "if it has a disk of its own, mount that. Otherwise "
#define FROM_PEERS \
    "the node fetches that from the others. If none has it, run 'creto repair --from BACKUP'"

enum { VOTING_EPOCHS = 2 }; /* the newest ones, whose certificates may still be under way */

struct search {
    struct cr_repair_job *job;
    const struct cr_hash *genesis_id;
    cr_missing_each *each;
    void *context;
    struct cr_patient_disk disk;
    bool has_run; /* with this log, so it has made all its folders */
    uint64_t floor;
    struct cr_reached state;
    struct cr_commit_ranges pieces, checked; /* of the latter only their last commits */
    struct cr_commit_ranges epochs;          /* that have a certificate */
};

static void report(const struct search *s, bool is_lost, const char *file, const char *problem,
                   const char *remedy)
{
    cr_repair_check_read(s->job, s->disk.obstacle, CR_OK, s->job->config->data);
    if (cr_repair_ok(s->job))
        s->each(s->context, &(struct cr_missing){file, problem, remedy, is_lost});
}

static bool add_range(const struct search *s, struct cr_commit_ranges *ranges, uint64_t first,
                      uint64_t last)
{
    if (!cr_commit_ranges_add(ranges, (struct cr_commit_range){first, last}))
        cr_repair_fail(s->job, CR_ERR_FULL, "out of memory");
    return cr_repair_ok(s->job);
}

static bool is_folder_lost(const struct search *s, enum cr_part part)
{
    const struct cr_repair_path folder = cr_repair_in_data(s->job, cr_part_name(part));
    return s->has_run &&
           (!cr_repair_has(s->job, folder.text) || cr_repair_may_be_unmounted(s->job, part));
}

/* ---- the history ---- */

/* The ids name each piece that the node has checked. These rows come first. */
static void read_checked_pieces(struct search *s, const char *name)
{
    const struct cr_repair_path path = cr_repair_in_data(s->job, name);
    uint8_t block[CR_RUN_BLOCK_BYTES_MAX];
    struct cr_store_failure ignored; /* the inspection reports damage */
    struct cr_run *run;
    if (cr_run_open(&s->disk.io, CR_NO_FOLDER, path.text, s->genesis_id, &run, &ignored) != CR_OK)
        return;
    struct cr_run_cursor cursor = {.run = run, .buffer = block};
    while (cr_run_next(&cursor) == CR_OK) {
        const uint64_t last = cr_history_piece_of_row(&cursor.row);
        if (last == 0 || !add_range(s, &s->checked, last, last)) break;
    }
    cr_run_close(run);
}

static bool note_history_file(void *argument, const char *name)
{
    struct search *s = argument;
    struct cr_commit_range range;
    if (strstr(name, ".run") != NULL) read_checked_pieces(s, name);
    return !cr_piece_parse_name(strchr(name, '/') + 1, &range) ||
           add_range(s, &s->pieces, range.first, range.last);
}

/* A node writes the pieces of its log in their order. */
static bool has_had(const struct search *s, struct cr_commit_range gap)
{
    for (size_t i = 0; i < s->checked.count; i++)
        if (s->checked.list[i].last >= gap.first && s->checked.list[i].last <= gap.last)
            return true;
    return gap.last > s->floor;
}

/* Of the commit before the oldest piece. 0: not known. */
static uint64_t read_time_before_history(struct search *s)
{
    const struct cr_repair_path path = cr_repair_in_data(s->job, "history");
    const int fd = cr_files_open(&s->disk.io, CR_NO_FOLDER, path.text, O_RDONLY | O_DIRECTORY);
    if (fd < 0) return 0;
    const struct cr_piece_folder folder = {&s->disk.io, fd, path.text, *s->genesis_id};
    struct cr_piece *piece = NULL;
    const bool is_read = s->pieces.count > 0 &&
                         cr_piece_open(&folder, s->pieces.list[0], &piece) == CR_OK &&
                         cr_piece_load(piece, 0) == CR_OK;
    const uint64_t time_ms = is_read ? piece->start.last.timestamp_ms : 0;
    cr_piece_close(piece);
    cr_files_close(&s->disk.io, fd);
    return time_ms;
}

/* Whether a limit explains that the history begins late. */
static bool may_have_forgotten(struct search *s)
{
    const struct cr_config *config = s->job->config;
    if (config->archive) return false;
    if (cr_config_is_set(config, "storage.keep_bytes")) return true;
    if (!cr_config_is_set(config, "storage.keep_days")) return false;
    const uint64_t kept_ms = config->keep_days * UINT64_C(24) * 60 * 60 * 1000;
    return s->state.commit == 0 || read_time_before_history(s) + kept_ms <= s->state.time_ms;
}

static void find_in_history(struct search *s)
{
    if (is_folder_lost(s, CR_PART_HISTORY)) {
        report(s, true, "history", "is missing", IF_MOUNTED FROM_PEERS);
        return;
    }
    cr_repair_list_part(s->job, CR_PART_HISTORY, note_history_file, s);
    cr_commit_ranges_sort(&s->pieces);
    const bool may_begin_late = may_have_forgotten(s);
    cr_commit_ranges_join(&s->pieces);
    const size_t count = s->pieces.count;
    const uint64_t last = cr_max(s->floor, count > 0 ? s->pieces.list[count - 1].last : 0);
    for (struct cr_commit_range gap = {1, last};
         gap.first > 0 && cr_commit_ranges_miss(&s->pieces, &gap);
         gap = (struct cr_commit_range){gap.last + 1, last}) {
        if (gap.first == 1 && may_begin_late) continue;
        const struct cr_repair_path problem =
            cr_repair_path("is missing commits %" PRIu64 " to %" PRIu64, gap.first, gap.last);
        report(s, has_had(s, gap), "history", problem.text,
               gap.first > s->floor ? "the node writes them again from its log" : FROM_PEERS);
    }
}

/* ---- certificates ---- */

static bool note_certificate(void *context, const uint8_t *record, size_t count)
{
    struct search *s = context;
    struct cr_epoch_cert cert;
    return !cr_epochs_record_cert(record, count, &cert) ||
           add_range(s, &s->epochs, cert.epoch.number, cert.epoch.number);
}

/* How many epochs up to `last` have no certificate. The end of an earlier era is not known. */
static uint64_t count_uncertified(const struct cr_commit_ranges *epochs, uint64_t last,
                                  uint64_t *first)
{
    uint64_t count = 0;
    for (struct cr_commit_range gap = {2, last}; cr_commit_ranges_miss(epochs, &gap);
         gap = (struct cr_commit_range){gap.last + 1, last}) {
        gap.first = cr_max(gap.first, cr_era_start(gap.last + 1));
        if (count == 0) *first = gap.first;
        count += gap.last + 1 - gap.first;
    }
    return count;
}

static void find_in_certificates(struct search *s)
{
    const struct cr_repair_path path = cr_repair_in_data(s->job, "epochs");
    uint64_t first = 0;
    if (s->has_run && s->state.epoch > 1 && !cr_repair_has(s->job, path.text)) {
        report(s, true, "epochs", "is missing", FROM_PEERS);
        return;
    }
    if (s->state.epoch <= VOTING_EPOCHS) return;
    const int fd = cr_files_open(&s->disk.io, CR_NO_FOLDER, path.text, O_RDONLY);
    if (fd >= 0) {
        cr_repair_check_read(s->job, 0, cr_epochs_each_record(&s->disk.io, fd, note_certificate, s),
                             path.text);
        cr_files_close(&s->disk.io, fd);
    }
    cr_commit_ranges_join(&s->epochs);
    const uint64_t last = cr_max(s->state.epoch - VOTING_EPOCHS, cr_era_start(s->state.epoch));
    const uint64_t count = count_uncertified(&s->epochs, last, &first);
    const struct cr_repair_path problem = cr_repair_path(
        "is missing certificates: %" PRIu64 ", the first of epoch %" PRIu64, count, first);
    if (count > 0) report(s, false, "epochs", problem.text, FROM_PEERS);
}

/* ---- state and guard ---- */

static void find_state(const struct search *s)
{
    if (!is_folder_lost(s, CR_PART_STATE) && s->state.commit >= s->floor) return;
    report(s, true, "state", "is missing",
           s->floor > 0 ? IF_MOUNTED "the node fetches a state from the others"
                        : IF_MOUNTED "the node rebuilds it from the log");
}

static bool has_in_keys(const struct search *s, const char *name)
{
    return cr_repair_has(s->job, cr_repair_in_keys(s->job, name).text);
}

/* A key that has voted on an epoch in this folder has had a guard here. */
static void find_guard(const struct search *s)
{
    if (has_in_keys(s, "guard") || has_in_keys(s, "next/guard")) return;
    const bool is_lost = has_in_keys(s, "epoch") && !has_in_keys(s, "guard.forgotten-1");
    report(s, is_lost, "guard", "is missing",
           "before it signs, the node asks the others what its key has signed");
}

static uint64_t read_floor(struct search *s)
{
    struct cr_log_floor floor;
    const int folder = cr_files_open(&s->disk.io, CR_NO_FOLDER,
                                     cr_repair_in_data(s->job, "log").text, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return 0;
    const enum cr_err err = cr_log_floor_read(&s->disk.io, folder, s->genesis_id, &floor);
    cr_files_close(&s->disk.io, folder);
    return err == CR_OK ? floor.commit : 0;
}

void cr_missing_find(struct cr_repair_job *job, const struct cr_hash *genesis_id,
                     const struct cr_stopped *stopped, cr_missing_each *each, void *context)
{
    struct search s = {.job = job, .genesis_id = genesis_id, .each = each, .context = context};
    cr_patient_disk_init(&s.disk, job->io);
    s.has_run = stopped->record.log_sequence > 0;
    s.state = cr_reach_find_state(job, genesis_id, 0);
    if (!cr_repair_has_part(job, CR_PART_LOG)) {
        /* If the guard remembers a log, the node does not start, which is another finding. */
        if (!s.has_run && s.state.commit > 0)
            report(&s, false, "log", "is missing",
                   IF_MOUNTED "the node fetches it from the others");
        return;
    }
    s.floor = read_floor(&s);
    find_state(&s);
    find_in_history(&s);
    find_in_certificates(&s);
    find_guard(&s);
    cr_repair_check_read(job, s.disk.obstacle, CR_OK, job->config->data);
    free(s.pieces.list);
    free(s.checked.list);
    free(s.epochs.list);
}
