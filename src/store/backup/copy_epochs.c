/* SPDX-License-Identifier: Apache-2.0 */
/* copy_epochs.c: joins the intact records of `epochs` in the former backup and at the node. A node
 * with a new disk may be missing certificates that prove the older history.
 *
 * They are copied after the log, so that its last epoch has had time to get its certificate. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/backup/copy.h"
#include "store/epochs_internal.h"

struct merge {
    struct cr_backup_job *job;
    const struct cr_copy *copy;
    uint64_t at;                 /* in the file of the node */
    struct cr_backup_file *file; /* `bytes` is an upper bound until the end */
    uint64_t bytes;              /* so far; the last chunk is in job->image */
    struct cr_hash *known;       /* digests of the records of the former backup */
    size_t known_count, known_max;
    enum cr_err err;
};

static bool append_record(struct merge *merge, const uint8_t *record, size_t count)
{
    if (count > merge->file->bytes - merge->bytes) return false; /* the node has just written it */
    while (merge->err == CR_OK && count > 0) {
        const uint64_t chunk = merge->bytes / CR_BACKUP_CHUNK_BYTES;
        const size_t at = merge->bytes % CR_BACKUP_CHUNK_BYTES;
        const size_t part = cr_min(count, CR_BACKUP_CHUNK_BYTES - at);
        memcpy(merge->job->image + at, record, part);
        record += part;
        count -= part;
        merge->bytes += part;
        if (at + part == CR_BACKUP_CHUNK_BYTES)
            merge->err = cr_chunk_put(merge->job, merge->file, chunk, merge->job->image);
    }
    return merge->err == CR_OK;
}

static bool add_old_record(void *context, const uint8_t *record, size_t count)
{
    struct merge *merge = context;
    if (merge->known_count == merge->known_max) {
        merge->known_max = 2 * merge->known_max + 64;
        struct cr_hash *known = realloc(merge->known, merge->known_max * sizeof *known);
        if (known == NULL) {
            merge->err = cr_backup_out_of_memory(merge->job);
            return false;
        }
        merge->known = known;
    }
    merge->known[merge->known_count++] = cr_hash_of(record, count);
    return append_record(merge, record, count);
}

static int compare_digests(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

static bool add_new_record(void *context, const uint8_t *record, size_t count)
{
    struct merge *merge = context;
    const struct cr_hash digest = cr_hash_of(record, count);
    struct cr_epoch_cert cert;
    /* A recovery from this backup would abandon an epoch that begins after its log. */
    if (merge->at >= merge->copy->certificates_bytes &&
        cr_epochs_record_cert(record, count, &cert) &&
        cert.epoch.index > cr_backup_commit(merge->copy->out))
        return false;
    if (merge->known_count > 0 &&
        bsearch(&digest, merge->known, merge->known_count, sizeof digest, compare_digests) != NULL)
        return true;
    return append_record(merge, record, count);
}

/* Usually the node has only appended to the file that the former backup has. If that ends with the
 * same chunk, its chunks are taken over. */
static bool take_over(struct merge *merge, int fd, const struct cr_backup_file *old)
{
    if (fd < 0 || old == NULL || old->bytes == 0 || merge->job->repairs ||
        !cr_copy_has_chunks(merge->copy, old, false))
        return false;
    const uint64_t last = cr_backup_chunks(old) - 1;
    const size_t count = cr_backup_chunk_bytes(old, last);
    if (cr_files_read_all(merge->job->io, fd, merge->job->image, count,
                          last * CR_BACKUP_CHUNK_BYTES) != CR_OK)
        return false;
    const struct cr_hash digest = cr_hash_of(merge->job->image, count);
    if (!cr_hash_equal(&digest, &old->chunks[last])) return false;
    memcpy(merge->file->chunks, old->chunks, cr_backup_chunks(old) * sizeof *old->chunks);
    merge->at = merge->bytes = old->bytes;
    return true;
}

static enum cr_err add_old_records(struct merge *merge)
{
    struct cr_backup_view view;
    cr_backup_view_open(&view, merge->job, merge->copy->older, "");
    const int old = cr_files_open(&view.io, CR_NO_FOLDER, "epochs", O_RDONLY);
    const enum cr_err err =
        old < 0 ? CR_OK : cr_epochs_each_record(&view.io, old, add_old_record, merge);
    if (merge->known_count > 0)
        qsort(merge->known, merge->known_count, sizeof *merge->known, compare_digests);
    return cr_backup_view_close(&view, err);
}

/* The old records come first, so that their chunks stay the same. */
static enum cr_err merge_records(const struct cr_copy *copy, int fd, struct merge *merge)
{
    const bool has_old = take_over(merge, fd, cr_backup_find(copy->older, "epochs"));
    const enum cr_err err = has_old ? CR_OK : add_old_records(merge);
    if (err != CR_OK) return err;
    if (fd >= 0 &&
        cr_epochs_each_record_from(copy->job->io, fd, &merge->at, add_new_record, merge) != CR_OK)
        return cr_copy_cannot_read(copy);
    merge->file->bytes = merge->bytes;
    if (merge->err != CR_OK || merge->bytes % CR_BACKUP_CHUNK_BYTES == 0) return merge->err;
    return cr_chunk_put(copy->job, merge->file, merge->bytes / CR_BACKUP_CHUNK_BYTES,
                        copy->job->image);
}

enum cr_err cr_copy_epochs(struct cr_copy *copy)
{
    const struct cr_backup_file *old = cr_backup_find(copy->older, "epochs");
    struct merge merge = {.job = copy->job, .copy = copy};
    const int fd = cr_files_open(copy->job->io, copy->data, "epochs", O_RDONLY);
    if (fd < 0 && errno != ENOENT) return cr_copy_cannot_read(copy);
    const int64_t size = fd < 0 ? 0 : cr_files_size(copy->job->io, fd);
    enum cr_err err = size < 0 ? cr_copy_cannot_read(copy) : CR_OK;
    if (err == CR_OK) {
        merge.file = cr_backup_add(copy->out, "epochs", (uint64_t)size + (old ? old->bytes : 0));
        err = merge.file ? merge_records(copy, fd, &merge) : cr_backup_out_of_memory(copy->job);
    }
    if (fd >= 0) close(fd);
    free(merge.known);
    return err;
}
