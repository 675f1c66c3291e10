/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/holdings.h"

#include <fnmatch.h>
#include <stdlib.h>

#include "repair/aside.h"
#include "repair/reach.h"
#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"
#include "store/epochs_summaries.h"
#include "store/repair/patient_disk.h"
#include "store/state/state_check.h"
#include "wire/commit_record.h"

/* ---- lists ---- */

static void add_pair(struct cr_repair_job *job, struct cr_pairs *pairs, uint64_t key,
                     uint64_t value)
{
    if (pairs->count == pairs->max) {
        const size_t max = 2 * pairs->max + 16;
        struct cr_pair *list = realloc(pairs->list, max * sizeof *list);
        if (list == NULL) {
            cr_repair_fail(job, CR_ERR_FULL, "out of memory");
            return;
        }
        pairs->list = list;
        pairs->max = max;
    }
    pairs->list[pairs->count++] = (struct cr_pair){key, value};
}

static int compare_pairs(const void *left, const void *right)
{
    const struct cr_pair *a = left, *b = right;
    return (a->key > b->key) - (a->key < b->key);
}

static void sort_pairs(struct cr_pairs *pairs)
{
    if (pairs->count > 0) qsort(pairs->list, pairs->count, sizeof *pairs->list, compare_pairs);
}

static size_t count_below(const struct cr_pairs *pairs, uint64_t key)
{
    size_t low = 0;
    for (size_t high = pairs->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (pairs->list[middle].key < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool cr_pairs_has(const struct cr_pairs *pairs, uint64_t key)
{
    const size_t at = count_below(pairs, key);
    return at < pairs->count && pairs->list[at].key == key;
}

static void add_commits(struct cr_repair_job *job, struct cr_commit_ranges *ranges,
                        struct cr_commit_range range)
{
    if (ranges->count > 0 && ranges->list[ranges->count - 1].last + 1 == range.first)
        ranges->list[ranges->count - 1].last = range.last;
    else if (!cr_commit_ranges_add(ranges, range))
        cr_repair_fail(job, CR_ERR_FULL, "out of memory");
}

/* ---- branches ---- */

static uint64_t fingerprint_of(const struct cr_hash *digest)
{
    return cr_load_le(digest->bytes, 8);
}

/* A digest covers all commits before it. So the last one of each file is enough. */
static void add_landmark(struct cr_holdings *h, uint64_t commit, const struct cr_hash *digest)
{
    if (h->original == NULL && commit > 0)
        add_pair(h->job, &h->landmarks, commit, fingerprint_of(digest));
}

static void note_branch(struct cr_holdings *copy, uint64_t commit)
{
    if (copy->branch == 0 || commit < copy->branch) copy->branch = commit;
}

static void note_commit(struct cr_holdings *h, uint64_t commit, const struct cr_hash *digest,
                        uint64_t time_ms)
{
    if (time_ms < h->aged_ms) h->aged = cr_max(h->aged, commit);
    if (h->original == NULL) return;
    const struct cr_pairs *marks = &h->original->landmarks;
    const size_t below = count_below(marks, commit);
    for (size_t i = below; i < marks->count && marks->list[i].key == commit; i++)
        if (marks->list[i].value != fingerprint_of(digest))
            note_branch(h, below > 0 ? marks->list[below - 1].key + 1 : 1);
}

/* A recovery shows the branch also where the copy has no commit to compare. */
static void note_recovery(struct cr_holdings *copy, const struct cr_epoch *epoch)
{
    const struct cr_holdings *original = copy->original;
    const bool knows_era = original->logged.count > 0 || original->has_head;
    if (knows_era && cr_epoch_is_recovery(epoch->number) &&
        epoch->number / CR_ERA_EPOCHS > original->era)
        note_branch(copy, epoch->index);
}

/* ---- one folder ---- */

struct folder {
    struct cr_holdings *holdings;
    struct cr_repair_path path;
    struct cr_patient_disk disk;
    int fd; /* negative: there is none */
};

static void open_folder(struct folder *out, struct cr_holdings *h, struct cr_repair_path path)
{
    *out = (struct folder){.holdings = h, .path = path};
    cr_patient_disk_init(&out->disk, h->job->io);
    out->fd = cr_files_open(&out->disk.io, CR_NO_FOLDER, path.text, O_RDONLY | O_DIRECTORY);
}

static bool check_read(const struct folder *folder, enum cr_err err)
{
    struct cr_holdings *h = folder->holdings;
    cr_repair_check_read(h->job, folder->disk.obstacle, err, folder->path.text);
    h->is_unreadable |= folder->disk.unreadable != 0;
    h->is_foreign |= err == CR_ERR_MISMATCH;
    return err == CR_OK && cr_repair_ok(h->job);
}

static void close_folder(struct folder *folder)
{
    (void)check_read(folder, CR_OK);
    if (folder->fd >= 0) cr_files_close(&folder->disk.io, folder->fd);
}

/* ---- the log ---- */

struct log {
    struct cr_holdings *holdings;
    struct cr_pairs segments; /* their numbers as keys */
    struct cr_log_floor floor;
    uint64_t next;        /* the record that is expected */
    uint64_t intact_from; /* no record is missing from this one on */
    uint64_t needed_from; /* the vertices of the next commit lie at this record or later */
};

static bool add_segment(void *argument, const char *name)
{
    struct log *log = argument;
    uint32_t index;
    if (cr_segment_parse_name(name, &index)) add_pair(log->holdings->job, &log->segments, index, 0);
    return true;
}

static void read_commit(struct log *log, const struct cr_segment_walk *walk)
{
    struct cr_holdings *h = log->holdings;
    const size_t body = walk->at + CR_RECORD_HEADER_BYTES;
    const uint64_t index = walk->commit.index;
    struct cr_commit_record record;
    struct cr_commit_view commit;
    CR_ASSERT(cr_commit_record_open(walk->image + body, walk->end - body, &record, &commit) ==
              CR_OK); /* the walk has done the same */
    note_commit(h, index, &walk->commit.digest, commit.head.timestamp_ms);
    h->era = cr_max(h->era, (commit.head.epoch + 1) / CR_ERA_EPOCHS);
    if (index <= log->floor.commit) return;
    const bool has_vertices = log->intact_from <= log->needed_from;
    if (has_vertices || h->original == NULL)
        add_commits(h->job, &h->logged, (struct cr_commit_range){index, index});
    log->needed_from = record.scan.sequence;
}

/* CR_ERR_VERSION, CR_ERR_MISMATCH */
static enum cr_err read_segment(struct log *log, const uint8_t *image, size_t count)
{
    struct cr_holdings *h = log->holdings;
    struct cr_segment_header header;
    if (count < CR_SEGMENT_HEADER_BYTES) return CR_OK;
    const enum cr_segment_form form = cr_segment_header_decode(image, &header);
    if (form == CR_SEGMENT_NEWER) return CR_ERR_VERSION;
    if (form == CR_SEGMENT_VALID && !cr_hash_equal(&header.genesis_id, &h->genesis_id))
        return CR_ERR_MISMATCH;
    struct cr_segment_walk walk = cr_segment_walk_begin(&h->genesis_id, image, count);
    while (cr_segment_walk_next(&walk)) {
        if (walk.sequence - 1 != log->next) log->intact_from = walk.sequence - 1;
        log->next = walk.sequence;
        if (walk.is_commit) read_commit(log, &walk);
    }
    add_landmark(h, walk.commit.index, &walk.commit.digest);
    h->needed_segments += h->oldest_snapshot > 0 && walk.commit.index >= h->oldest_snapshot;
    return CR_OK;
}

/* Reads the listed segments, and frees the list. */
static enum cr_err read_log(struct log *log, const struct cr_files *io, int folder)
{
    uint8_t *image = malloc(CR_LOG_SEGMENT_BYTES);
    enum cr_err err = image != NULL ? CR_OK : CR_ERR_FULL;
    if (cr_log_floor_read(io, folder, &log->holdings->genesis_id, &log->floor) != CR_OK)
        log->floor = (struct cr_log_floor){0};
    log->next = 1;
    log->needed_from = log->floor.position.sequence;
    sort_pairs(&log->segments);
    for (size_t i = 0; err == CR_OK && i < log->segments.count; i++) {
        const int fd = cr_segment_open(io, folder, (uint32_t)log->segments.list[i].key, O_RDONLY);
        if (fd < 0) continue;
        const ssize_t count = cr_backup_read(io, fd, image, CR_LOG_SEGMENT_BYTES, 0);
        cr_files_close(io, fd);
        if (count > 0) err = read_segment(log, image, (size_t)count);
    }
    free(log->segments.list);
    free(image);
    return err;
}

static void read_log_folder(struct cr_holdings *h, struct cr_repair_path path)
{
    struct log log = {.holdings = h};
    struct folder folder;
    open_folder(&folder, h, path);
    if (folder.fd >= 0) {
        cr_repair_list(h->job, path.text, add_segment, &log);
        (void)check_read(&folder, read_log(&log, &folder.disk.io, folder.fd));
    }
    close_folder(&folder);
}

/* ---- the history ---- */

static void read_items(struct folder *folder, struct cr_piece *piece)
{
    struct cr_holdings *h = folder->holdings;
    struct cr_history_item item, last = {0};
    for (enum cr_err err = CR_OK; err == CR_OK || err == CR_ERR_CORRUPT;) {
        err = cr_piece_next(piece, &item);
        if (!check_read(folder, err) || item.is_tx) continue;
        note_commit(h, item.commit, &item.digest, item.timestamp_ms);
        last = item;
    }
    add_landmark(h, last.commit, &last.digest);
}

static bool read_piece(void *argument, const char *name)
{
    struct folder *folder = argument;
    struct cr_holdings *h = folder->holdings;
    const struct cr_piece_folder pieces = {&folder->disk.io, folder->fd, "", h->genesis_id};
    struct cr_commit_range range;
    struct cr_piece *piece;
    if (!cr_piece_parse_name(name, &range)) return true;
    if (h->original == NULL ||
        check_read(folder, cr_piece_verify(&pieces, range, &(struct cr_piece_check){0})))
        add_commits(h->job, &h->history, range);
    const enum cr_err err = cr_piece_open(&pieces, range, &piece);
    if (check_read(folder, err)) read_items(folder, piece);
    if (err == CR_OK) cr_piece_close(piece);
    return cr_repair_ok(h->job);
}

static void read_history(struct cr_holdings *h, struct cr_repair_path path)
{
    struct folder folder;
    open_folder(&folder, h, path);
    if (folder.fd >= 0) cr_repair_list(h->job, path.text, read_piece, &folder);
    close_folder(&folder);
}

/* ---- the state ---- */

struct saves {
    char newest[NAME_MAX + 1];
    uint64_t oldest_snapshot;
    bool is_condemned;
};

static bool note_save(void *argument, const char *name)
{
    struct saves *saves = argument;
    const uint64_t commit = strtoull(name, NULL, 16);
    saves->is_condemned |= strcmp(name, "condemned") == 0;
    if (fnmatch("+([0-9a-f]).@(tree|snapshot)", name, FNM_EXTMATCH) != 0) return true;
    if (strcmp(name, saves->newest) > 0) (void)snprintf(saves->newest, NAME_MAX + 1, "%s", name);
    if (strstr(name, ".snapshot") != NULL &&
        (saves->oldest_snapshot == 0 || commit < saves->oldest_snapshot))
        saves->oldest_snapshot = commit;
    return true;
}

static bool is_state_intact(struct folder *folder, const struct saves *saves)
{
    if (folder->fd < 0 || saves->is_condemned) return false;
    if (saves->newest[0] == 0) return true; /* all its executions were read and checked */
    return check_read(folder, cr_state_check_save(&folder->disk.io, folder->fd, saves->newest,
                                                  &folder->holdings->genesis_id,
                                                  &(struct cr_checked_save){0}));
}

static void read_state(struct cr_holdings *h, uint64_t repair)
{
    const struct cr_reached head = cr_reach_find_state(h->job, &h->genesis_id, repair);
    struct saves saves = {0};
    struct folder folder;
    open_folder(&folder, h, cr_aside_folder(h->job, repair, "state/"));
    cr_repair_list(h->job, folder.path.text, note_save, &saves);
    h->era = head.era;
    h->has_head = head.commit > 0;
    h->oldest_snapshot = saves.oldest_snapshot;
    note_commit(h, head.commit, &head.digest, UINT64_MAX);
    add_landmark(h, head.commit, &head.digest);
    if (h->original == NULL) /* a damaged state still has most of its entries */
        h->state = cr_max(head.commit, strtoull(saves.newest, NULL, 16));
    else if (h->original->state > 0 && is_state_intact(&folder, &saves))
        h->state = head.commit;
    close_folder(&folder);
}

/* ---- certificates, keys and evidence ---- */

/* Two certificates of an epoch may have other votes, and two endorsements other signatures. */
static bool add_record(void *context, const uint8_t *record, size_t count)
{
    struct cr_holdings *h = context;
    const enum cr_epochs_kind kind = cr_epochs_record_kind(record);
    size_t bytes = count - CR_EPOCHS_HEAD_BYTES;
    struct cr_epoch_cert cert = {0};
    if (kind == CR_EPOCHS_KEPT && bytes == CR_EPOCHS_SUMMARY_BYTES) return true; /* no evidence */
    if (kind == CR_EPOCHS_KEY) bytes = cr_min(bytes, offsetof(struct cr_endorsement, signature));
    if (cr_epochs_record_cert(record, count, &cert)) {
        bytes = CR_EPOCH_CERT_HEAD_BYTES - sizeof(uint16_t);
        if (h->original != NULL) note_recovery(h, &cert.epoch);
    }
    const struct cr_hash digest = cr_hash_of(record + CR_EPOCHS_HEAD_BYTES, bytes);
    add_pair(h->job, &h->records[kind], fingerprint_of(&digest), cert.epoch.index);
    return cr_repair_ok(h->job);
}

static enum cr_err read_records(struct cr_holdings *h, const struct cr_files *io, int folder)
{
    const int fd = cr_files_open(io, folder, "epochs", O_RDONLY);
    if (fd < 0) return CR_OK;
    const enum cr_err err = cr_epochs_each_record(io, fd, add_record, h);
    cr_files_close(io, fd);
    return err;
}

/* ---- all of it ---- */

static void cut_ranges(struct cr_commit_ranges *ranges, uint64_t end)
{
    while (ranges->count > 0 && ranges->list[ranges->count - 1].first >= end)
        ranges->count--;
    if (ranges->count > 0 && ranges->list[ranges->count - 1].last >= end)
        ranges->list[ranges->count - 1].last = end - 1;
}

static void finish(struct cr_holdings *h)
{
    cr_commit_ranges_join(&h->logged);
    cr_commit_ranges_join(&h->history);
    sort_pairs(&h->landmarks);
    for (size_t i = 0; i < CR_COUNT_OF(h->records); i++)
        sort_pairs(&h->records[i]);
    if (h->branch == 0) return;
    cut_ranges(&h->logged, h->branch);
    cut_ranges(&h->history, h->branch);
    h->state = cr_min(h->state, h->branch - 1);
}

/* A copy is not searched for commits if the original has none. */
static bool needs_commits(const struct cr_holdings *h)
{
    const struct cr_holdings *original = h->original;
    return original == NULL || original->logged.count > 0 || original->history.count > 0 ||
           original->state > 0;
}

void cr_holdings_read_node(struct cr_holdings *h, uint64_t repair)
{
    struct folder data;
    if (needs_commits(h)) {
        read_state(h, repair);
        read_log_folder(h, cr_aside_folder(h->job, repair, "log/"));
        read_history(h, cr_aside_folder(h->job, repair, "history/"));
    }
    open_folder(&data, h, cr_aside_folder(h->job, repair, ""));
    if (data.fd >= 0) (void)check_read(&data, read_records(h, &data.disk.io, data.fd));
    close_folder(&data);
    finish(h);
}

static enum cr_err read_chunks(struct cr_holdings *h, struct cr_backup_job *folder,
                               const struct cr_backup *backup)
{
    static const char prefix[] = "log/";
    struct log log = {.holdings = h};
    struct cr_backup_view view;
    for (uint32_t i = 0; i < backup->files_count; i++)
        if (cr_backup_file_is(&backup->files[i], ".seg"))
            (void)add_segment(&log, backup->files[i].name + strlen(prefix));
    cr_backup_view_open(&view, folder, backup, prefix);
    enum cr_err err = read_log(&log, &view.io, CR_NO_FOLDER);
    view.prefix = "";
    if (err == CR_OK) err = read_records(h, &view.io, CR_NO_FOLDER);
    return cr_backup_view_close(&view, err);
}

void cr_holdings_read_backup(struct cr_holdings *h, struct cr_backup_job *folder,
                             const struct cr_backup *backup)
{
    enum cr_err err = cr_backup_begin(folder, false);
    if (err == CR_OK) err = read_chunks(h, folder, backup);
    cr_backup_end(folder);
    if (err != CR_OK) cr_repair_fail(h->job, err, "%s", folder->failure.text);
    if (h->original != NULL)
        read_history(h, cr_repair_path("%s/" CR_BACKUP_HISTORY, folder->folder));
    h->state = cr_backup_commit(backup); /* a restored node executes the log up to there */
    finish(h);
}

void cr_holdings_free(struct cr_holdings *h)
{
    free(h->logged.list);
    free(h->history.list);
    free(h->landmarks.list);
    for (size_t i = 0; i < CR_COUNT_OF(h->records); i++)
        free(h->records[i].list);
}
