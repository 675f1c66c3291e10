/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/supply.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/backup/backup_internal.h"
#include "store/epochs_internal.h"
#include "store/repair/patient_disk.h"

/* ---- pieces ---- */

/* The effects digest after a commit, as an intact piece of the node has it. */
struct landmark {
    uint64_t commit;
    struct cr_hash effects;
};

struct own_history {
    struct cr_commit_ranges intact;
    struct landmark *landmarks; /* ascending; two for each piece */
    size_t count;
};

static int compare_landmarks(const void *left, const void *right)
{
    const struct landmark *a = left, *b = right;
    return (a->commit > b->commit) - (a->commit < b->commit);
}

static enum cr_err read_own(const struct cr_pieces *pieces, struct own_history *out)
{
    out->landmarks = calloc(2 * pieces->ranges.count + 1, sizeof *out->landmarks);
    if (out->landmarks == NULL) return cr_backup_out_of_memory(pieces->job);
    for (size_t i = 0; i < pieces->ranges.count; i++) {
        const struct cr_commit_range range = pieces->ranges.list[i];
        struct cr_piece_check check;
        const enum cr_err err = cr_pieces_verify(pieces, range, &check);
        if (err == CR_ERR_CORRUPT) continue;
        if (err != CR_OK) return err;
        if (!cr_commit_ranges_add(&out->intact, range)) return cr_backup_out_of_memory(pieces->job);
        out->landmarks[out->count++] = (struct landmark){range.first - 1, check.before};
        out->landmarks[out->count++] = (struct landmark){range.last, check.after};
    }
    cr_commit_ranges_join(&out->intact);
    qsort(out->landmarks, out->count, sizeof *out->landmarks, compare_landmarks);
    return CR_OK;
}

static const struct landmark *find_landmark(const struct own_history *own, uint64_t commit)
{
    return bsearch(&(struct landmark){.commit = commit}, own->landmarks, own->count,
                   sizeof *own->landmarks, compare_landmarks);
}

static bool contradicts(const struct own_history *own, uint64_t commit,
                        const struct cr_hash *effects)
{
    const struct landmark *landmark = find_landmark(own, commit);
    return landmark != NULL && cr_digests_conflict(&landmark->effects, effects);
}

/* CR_ERR_CORRUPT: the piece is damaged; that is reported. */
static enum cr_err check_offer(const struct cr_pieces *offered, struct cr_commit_range range,
                               const struct own_history *own)
{
    struct cr_backup_job *job = offered->job;
    struct cr_piece_check check = {0};
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    enum cr_err err = cr_piece_verify(&offered->folder, range, &check);
    if (err == CR_ERR_MISMATCH)
        return cr_store_fail(&job->failure, err, "'%s' is of another chain", job->folder);
    if (err != CR_OK) err = cr_pieces_verify(offered, range, &check);
    if (err == CR_ERR_CORRUPT) cr_backup_report(job, true, "%s/%s is damaged", offered->path, name);
    if (err != CR_OK) return err;
    if (!contradicts(own, range.first - 1, &check.before) &&
        !contradicts(own, range.last, &check.after))
        return CR_OK;
    return cr_store_fail(&job->failure, CR_ERR_MISMATCH,
                         "'%s/%s' contradicts the history of this node, so it is of another branch "
                         "of the chain",
                         offered->path, name);
}

/* The newest piece that ends where one of the node does shows the branch of all before it. */
static enum cr_err choose_pieces(const struct cr_pieces *offered, const struct own_history *own,
                                 struct cr_commit_ranges *out)
{
    bool is_compared = false;
    for (size_t i = offered->ranges.count; i-- > 0;) {
        const struct cr_commit_range range = offered->ranges.list[i];
        struct cr_commit_range gap = range;
        const bool is_wanted = cr_commit_ranges_miss(&own->intact, &gap);
        const bool is_comparable = find_landmark(own, range.last) != NULL;
        if (!is_wanted && (is_compared || !is_comparable)) continue;
        const enum cr_err err = check_offer(offered, range, own);
        if (err == CR_ERR_CORRUPT) continue;
        if (err != CR_OK) return err;
        is_compared = is_compared || is_comparable;
        if (is_wanted && !cr_commit_ranges_add(out, range))
            return cr_backup_out_of_memory(offered->job);
    }
    return CR_OK;
}

enum cr_err cr_supply_find_pieces(struct cr_backup_job *job, const struct cr_hash *genesis_id,
                                  struct cr_commit_ranges *out)
{
    struct cr_pieces node, offered = {0};
    struct own_history own = {0};
    enum cr_err err = cr_pieces_open(job, genesis_id, job->data, CR_BACKUP_HISTORY, false, &node);
    if (err == CR_OK) err = cr_pieces_open_source(job, genesis_id, CR_BACKUP_HISTORY, &offered);
    if (err == CR_OK) err = read_own(&node, &own);
    if (err == CR_OK) err = choose_pieces(&offered, &own, out);
    free(own.intact.list);
    free(own.landmarks);
    cr_pieces_close(&node);
    cr_pieces_close(&offered);
    return err;
}

enum cr_err cr_supply_copy_pieces(struct cr_backup_job *job, const struct cr_hash *genesis_id,
                                  const struct cr_commit_ranges *pieces, const char *source,
                                  const char *staging)
{
    struct cr_pieces from, to = {0}, own = {0};
    enum cr_err err = cr_pieces_open_source(job, genesis_id, source, &from);
    if (err == CR_OK) err = cr_pieces_open(job, genesis_id, job->data, staging, false, &to);
    if (err == CR_OK)
        err = cr_pieces_open(job, genesis_id, job->data, CR_BACKUP_HISTORY, true, &own);
    job->chunk = malloc(CR_BACKUP_CHUNK_BYTES);
    if (job->chunk == NULL) err = cr_backup_out_of_memory(job);
    for (size_t i = 0; err == CR_OK && i < pieces->count; i++) {
        struct cr_piece_check check;
        if (from.has_marks) err = cr_pieces_copy_mark(&from, &own, pieces->list[i]);
        if (err == CR_OK) err = cr_pieces_copy(&from, &to, pieces->list[i]);
        if (err == CR_OK) err = cr_pieces_verify(&to, pieces->list[i], &check);
        if (err == CR_ERR_CORRUPT || err == CR_ERR_NOT_FOUND)
            (void)cr_store_fail(&job->failure, err, "'%s' has changed meanwhile", from.path);
    }
    free(job->chunk);
    job->chunk = NULL;
    cr_pieces_close(&from);
    cr_pieces_close(&to);
    cr_pieces_close(&own);
    return err;
}

/* ---- certificates ---- */

struct rewrite {
    struct cr_backup_signatures *signatures;
    struct cr_backup_job *job;
    struct cr_supply_certificates *order;
    int out; /* -1: it only counts */
    uint64_t bytes;
    enum cr_err err;
    /* Of the node: for each certificate, the number of its epoch and the commit before it. */
    struct cr_commit_ranges epochs;
    /* Likewise, the first bytes of the digest of each other record. */
    struct cr_commit_ranges others;
};

static bool write_record(struct rewrite *r, const uint8_t *record, size_t count)
{
    if (r->out >= 0 && !cr_files_write(r->job->io, r->out, record, count, r->bytes))
        r->err = cr_store_fail_errno(&r->job->failure, "write", r->order->path);
    r->bytes += count;
    return r->err == CR_OK;
}

static uint64_t fingerprint_of(const uint8_t *record, size_t count)
{
    const struct cr_hash digest = cr_hash_of(record, count);
    return cr_load_le(digest.bytes, 8);
}

static bool keep_record(void *context, const uint8_t *record, size_t count)
{
    struct rewrite *r = context;
    struct cr_epoch_cert cert;
    const bool is_certificate = cr_epochs_record_cert(record, count, &cert);
    if (is_certificate && cert.epoch.index > r->order->until) return true;
    const bool is_noted =
        is_certificate
            ? cr_commit_ranges_add(&r->epochs,
                                   (struct cr_commit_range){cert.epoch.number, cert.epoch.index})
            : cr_commit_ranges_add(&r->others,
                                   (struct cr_commit_range){fingerprint_of(record, count), 0});
    if (!is_noted) r->err = cr_backup_out_of_memory(r->job);
    return is_noted && write_record(r, record, count);
}

/* The pair with the least `first` that is not below `number`. NULL: none. */
static const struct cr_commit_range *find_from(const struct cr_commit_ranges *sorted,
                                               uint64_t number)
{
    size_t low = 0;
    for (size_t high = sorted->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (sorted->list[middle].first < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low < sorted->count ? &sorted->list[low] : NULL;
}

/* An epoch that does not begin before the next one of the node is of an abandoned branch. */
static bool is_lacking(const struct rewrite *r, const uint8_t *record, size_t count)
{
    struct cr_epoch_cert cert;
    if (cr_epochs_record_cert(record, count, &cert)) {
        const struct cr_commit_range *next = find_from(&r->epochs, cert.epoch.number);
        return next == NULL || (next->first > cert.epoch.number && next->last > cert.epoch.index);
    }
    const uint64_t fingerprint = fingerprint_of(record, count);
    const struct cr_commit_range *same = find_from(&r->others, fingerprint);
    return same == NULL || same->first != fingerprint;
}

static bool add_record(void *context, const uint8_t *record, size_t count)
{
    struct rewrite *r = context;
    if (!is_lacking(r, record, count) ||
        !cr_backup_signatures_add_record(r->signatures, record, count))
        return true;
    r->order->added++;
    return write_record(r, record, count);
}

static bool add_kept_record(void *context, const uint8_t *record, size_t count)
{
    const struct rewrite *r = context;
    struct cr_epoch_cert cert;
    if (cr_epochs_record_cert(record, count, &cert) && cert.epoch.index > r->order->kept_until)
        return true;
    return add_record(context, record, count);
}

/* A read that fails once must not leave an intact record out of the new file. */
static enum cr_err read_in_data(struct rewrite *r, const char *name, cr_epochs_each *each)
{
    struct cr_backup_job *job = r->job;
    char path[PATH_MAX];
    struct cr_patient_disk disk;
    cr_patient_disk_init(&disk, job->io);
    (void)snprintf(path, sizeof path, "%s/%s", job->data, name);
    const int fd = cr_files_open(job->io, CR_NO_FOLDER, path, O_RDONLY);
    if (fd < 0 && errno == ENOENT) return CR_OK;
    if (fd < 0 || cr_epochs_each_record(&disk.io, fd, each, r) != CR_OK)
        r->err = cr_store_fail_errno(&job->failure, "read", path);
    if (fd >= 0) cr_files_close(job->io, fd);
    cr_commit_ranges_sort(&r->epochs);
    cr_commit_ranges_sort(&r->others);
    return r->err;
}

static enum cr_err add_from_backup(struct rewrite *r)
{
    struct cr_backup_view view;
    enum cr_err err = cr_backup_begin(r->job, false);
    if (err == CR_OK) err = cr_backup_signatures_begin(r->job, r->order->backup, &r->signatures);
    if (err == CR_OK) {
        cr_backup_view_open(&view, r->job, r->order->backup, "");
        const int fd = cr_files_open(&view.io, CR_NO_FOLDER, "epochs", O_RDONLY);
        err = fd < 0 ? CR_OK : cr_epochs_each_record(&view.io, fd, add_record, r);
        err = cr_backup_view_close(&view, err);
    }
    err = cr_backup_signatures_end(r->signatures, err);
    cr_backup_end(r->job);
    return err == CR_OK ? r->err : err;
}

enum cr_err cr_supply_certificates(struct cr_backup_job *job, struct cr_supply_certificates *order)
{
    struct rewrite r = {.job = job, .order = order, .out = -1};
    order->added = 0;
    if (order->path != NULL) {
        r.out = cr_files_open(job->io, CR_NO_FOLDER, order->path, O_WRONLY | O_CREAT | O_TRUNC);
        if (r.out < 0) return cr_store_fail_errno(&job->failure, "create", order->path);
    }
    enum cr_err err = read_in_data(&r, "epochs", keep_record);
    if (err == CR_OK && order->kept != NULL) err = read_in_data(&r, order->kept, add_kept_record);
    if (err == CR_OK && order->backup != NULL) err = add_from_backup(&r);
    if (err == CR_OK && r.out >= 0 && !cr_files_sync(job->io, r.out))
        err = cr_store_fail_errno(&job->failure, "write", order->path);
    if (r.out >= 0) cr_files_close(job->io, r.out);
    free(r.epochs.list);
    free(r.others.list);
    return err;
}

enum cr_err cr_supply_patches(struct cr_backup_job *job, const struct cr_backup *backup,
                              const struct cr_inspection *inspection)
{
    struct cr_backup_view view;
    cr_backup_view_open(&view, job, backup, "state/");
    inspection->patches->backup = &view.io;
    enum cr_err err = cr_backup_begin(job, false);
    if (err == CR_OK) err = cr_inspect(inspection, &job->failure);
    inspection->patches->backup = NULL;
    const enum cr_err of_view = cr_backup_view_close(&view, CR_OK);
    cr_backup_end(job);
    return err != CR_OK ? err : of_view;
}
