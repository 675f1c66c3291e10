/* SPDX-License-Identifier: Apache-2.0 */
/* state_index_write.c: writes a saved index and its new pages, from the tree or from an index
 * without pages. It also converts an index back. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/direct_buffer.h"
#include "store/state/state_index.h"
#include "wire/cursor.h"

enum { KEPT = 2 };

struct cr_index_file {
    struct cr_state_db *db;
    struct cr_page_use *use; /* NULL: the index gets no pages */
    const struct cr_files *io;
    int folder, fd;
    bool has_name;                  /* it is complete, and renamed */
    uint64_t at;                    /* offset of `buffer` in the file */
    _Atomic uint64_t *saving_bytes; /* the state's */
    uint32_t buffered;
    uint64_t paced_from;
    uint64_t records_at, root; /* once the tree is written */
    struct cr_hasher hasher;
    _Alignas(CR_FILES_DIRECT_BYTES) uint8_t buffer[CR_INDEX_BUFFER_BYTES];
};

/* Left to the kernel, a large index would fill the queue of the disk, where the syncs of the log
 * wait behind it, and the page cache, where entries are needed. Some file systems
 * have no direct writes, so the pages are dropped, too. */
static bool pace(const struct cr_index_file *save)
{
    const struct cr_files *io = save->io;
    io->direct(io->context, save->fd, true);
    io->push(io->context, save->fd, save->at - CR_INDEX_BUFFER_BYTES, CR_INDEX_BUFFER_BYTES);
    return save->at % CR_INDEX_STEP_BYTES != 0 || cr_files_settle(io, save->fd);
}

/* A direct write is refused if the file system has larger blocks, or a limit on the size of files
 * cuts it. The second attempt succeeds, or tells the real reason. */
static bool write_buffer(const struct cr_index_file *save)
{
    const struct cr_files *io = save->io;
    if (cr_files_write(io, save->fd, save->buffer, save->buffered, save->at)) return true;
    if (errno != EINVAL) return false;
    io->direct(io->context, save->fd, false);
    return cr_files_write(io, save->fd, save->buffer, save->buffered, save->at);
}

static bool flush(struct cr_index_file *save)
{
    if (!write_buffer(save)) return false;
    cr_hasher_add(&save->hasher, save->buffer, save->buffered);
    save->at += save->buffered;
    save->buffered = 0;
    atomic_store_explicit(save->saving_bytes, save->at, memory_order_relaxed);
    if (save->at >= save->paced_from) return pace(save);
    /* The disk works while the rest of the tree is copied. */
    if (save->records_at == 0)
        save->io->push(save->io->context, save->fd, save->at - CR_INDEX_BUFFER_BYTES,
                       CR_INDEX_BUFFER_BYTES);
    return true;
}

static bool write_bytes(void *context, const void *bytes, size_t count)
{
    struct cr_index_file *save = context;
    const uint8_t *from = bytes;
    while (count > 0) {
        const size_t room = CR_INDEX_BUFFER_BYTES - save->buffered;
        const size_t part = count < room ? count : room;
        memcpy(save->buffer + save->buffered, from, part);
        save->buffered += (uint32_t)part;
        from += part;
        count -= part;
        if (save->buffered == CR_INDEX_BUFFER_BYTES && !flush(save)) return false;
    }
    return true;
}

static bool write_record(struct cr_index_file *save, enum cr_batch_kind kind, const uint8_t *key,
                         uint32_t key_bytes, const uint8_t *value, uint32_t value_bytes)
{
    uint8_t bytes[64 + CR_HEAD_ROW_BYTES_MAX];
    const struct cr_batch_record record = {.kind = kind,
                                           .key = key,
                                           .key_bytes = key_bytes,
                                           .value = value,
                                           .value_bytes = value_bytes};
    const uint32_t count = cr_batch_record_bytes(key_bytes, value_bytes);
    CR_ASSERT(count <= sizeof bytes);
    cr_batch_record_write(&record, bytes);
    return write_bytes(save, bytes, count);
}

static bool write_expiry(void *context, uint64_t commit, const struct cr_hash *key)
{
    uint8_t bytes[8];
    cr_store_le(bytes, commit, sizeof bytes);
    return write_record(context, CR_BATCH_EXPIRY, key->bytes, sizeof key->bytes, bytes,
                        sizeof bytes);
}

static bool write_buckets(struct cr_index_file *save, const struct cr_state_capture *capture)
{
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++) {
        const uint8_t key[2] = {(uint8_t)(bucket >> 8), (uint8_t)bucket};
        if (cr_bucket_set_has(&capture->has_digest, bucket) &&
            !write_record(save, CR_BATCH_ROW, key, sizeof key, capture->digests[bucket].bytes,
                          CR_HASH_BYTES))
            return false;
    }
    return true;
}

static bool write_live(struct cr_index_file *save, const struct cr_state_capture *capture)
{
    for (uint32_t file = capture->first_file; file <= capture->point.file; file++) {
        const uint64_t live = capture->live[file % CR_STATE_FILES_MAX];
        uint8_t key[4], value[8];
        cr_store_le(key, file, sizeof key);
        cr_store_le(value, live, sizeof value);
        if (live > 0 && !write_record(save, CR_BATCH_ROW, key, sizeof key, value, sizeof value))
            return false;
    }
    return true;
}

static bool write_newest_run(struct cr_index_file *save, struct cr_rows *rows)
{
    uint8_t key[1] = {0}, value[4];
    cr_store_le(value, cr_rows_newest_run(rows), sizeof value);
    return write_record(save, CR_BATCH_ROW, key, sizeof key, value, sizeof value);
}

/* ---- pages ---- */

/* The kernel reports lost writes once, and the tree has their places. So executions must end. But
 * no file is marked: the next start uses a save that does not have these pages. */
static bool sync_pages(struct cr_state_db *db, bool forgets)
{
    if (!cr_page_files_flush(db->pages.files)) return false;
    if (cr_page_files_sync(db->pages.files, forgets)) return true;
    atomic_store(&db->condemned, true);
    return false;
}

static uint64_t put_page(void *context, const struct cr_tree_page *page)
{
    struct cr_state_db *db = context;
    const uint32_t bytes = cr_tree_page_bytes(page);
    const uint64_t before =
        atomic_fetch_add_explicit(&db->saving_page_bytes, bytes, memory_order_relaxed);
    const bool ends_step = before % CR_INDEX_STEP_BYTES + bytes >= CR_INDEX_STEP_BYTES;
    if (ends_step && before >= cr_index_cached_bytes(db) && !sync_pages(db, true)) return 0;
    return cr_page_files_add(db->pages.files, page);
}

static void count_page(void *context, uint64_t place)
{
    const struct cr_index_file *save = context;
    cr_page_use_add(save->use, place);
}

static bool write_page_use(struct cr_index_file *save)
{
    const struct cr_page_use *use = save->use;
    for (uint32_t number = 0; number < use->end; number++) {
        uint8_t key[8], value[8];
        if (use->files[number].live == 0) continue;
        cr_store_le(key, number, sizeof key);
        cr_store_le(value, use->files[number].live, 4);
        cr_store_le(value + 4, use->files[number].end, 4);
        if (!write_record(save, CR_BATCH_ROW, key, sizeof key, value, sizeof value)) return false;
    }
    return true;
}

/* ---- the file ---- */

static struct cr_tree_sink sink_of(struct cr_index_file *save)
{
    return (struct cr_tree_sink){.context = save,
                                 .write = write_bytes,
                                 .at = CR_INDEX_HEADER_BYTES,
                                 .store = {save->db, put_page},
                                 .needs = count_page};
}

static bool write_header(struct cr_index_file *save)
{
    uint8_t header[CR_INDEX_HEADER_BYTES] = {0};
    struct cr_writer cursor = cr_writer_of(header, sizeof header);
    cr_write_bytes(&cursor, CR_INDEX_MAGIC, CR_INDEX_MAGIC_BYTES);
    cr_write_le(&cursor, save->use ? CR_INDEX_VERSION : CR_INDEX_VERSION_WITHOUT_PAGES, 8);
    cr_write_hash(&cursor, &save->db->genesis_id);
    return write_bytes(save, header, sizeof header);
}

static bool begin_records(struct cr_index_file *save)
{
    save->records_at = save->at + save->buffered;
    save->paced_from = UINT64_MAX; /* expiries are written under a lock that executions need */
    save->io->direct(save->io->context, save->fd, false);
    return save->use == NULL || write_page_use(save);
}

static bool write_rest(struct cr_state_db *db, const struct cr_state_capture *capture,
                       struct cr_index_file *save)
{
    uint8_t head[CR_HEAD_ROW_BYTES_MAX];
    return cr_expiries_save(db->expiries, write_expiry, save) && write_buckets(save, capture) &&
           write_live(save, capture) && write_newest_run(save, db->rows) &&
           write_record(save, CR_BATCH_HEAD, head, 0, head,
                        cr_row_encode_head(&capture->head, head));
}

static bool write_end(struct cr_index_file *save, uint64_t entries,
                      const struct cr_batch_point *point)
{
    uint8_t end[CR_INDEX_END_BYTES];
    struct cr_writer cursor = cr_writer_of(end, sizeof end);
    cr_write_le(&cursor, save->records_at, 8);
    cr_write_le(&cursor, save->root, 8);
    cr_write_le(&cursor, entries, 8);
    cr_write_le(&cursor, point->file, 4);
    cr_write_le(&cursor, point->offset, 4);
    cr_write_bytes(&cursor, point->check, CR_BATCH_CHECK_BYTES);
    if (!write_bytes(save, end, cursor.position) || !flush(save)) return false;
    const struct cr_hash check = cr_hasher_end(&save->hasher);
    return write_bytes(save, check.bytes, sizeof check.bytes) && flush(save);
}

static bool give_name(struct cr_index_file *file, const char *name)
{
    const struct cr_files *io = file->io;
    file->has_name = sync_pages(file->db, false) && cr_files_sync(io, file->fd) &&
                     io->rename(io->context, file->folder, CR_STATE_SAVING, name) == 0 &&
                     cr_files_sync_folder(io, file->folder);
    return file->has_name;
}

static enum cr_err cannot_save(const struct cr_state_db *db, struct cr_store_failure *failure)
{
    return cr_store_fail_errno(failure, "save the index of the state in", db->path);
}

void cr_state_index_close(struct cr_index_file *file)
{
    if (file == NULL) return;
    if (file->fd >= 0) cr_files_close(file->io, file->fd);
    if (!file->has_name) (void)cr_files_remove(file->io, file->folder, CR_STATE_SAVING);
    atomic_store_explicit(file->saving_bytes, 0, memory_order_relaxed);
    atomic_store_explicit(&file->db->saving_page_bytes, 0, memory_order_relaxed);
    cr_direct_buffer_free(file);
}

static struct cr_index_file *begin_file(struct cr_state_db *db, struct cr_page_use *use,
                                        struct cr_store_failure *failure)
{
    struct cr_index_file *file = cr_direct_buffer_new(sizeof *file);
    if (file == NULL) {
        (void)cr_store_fail(failure, CR_ERR_FULL, "out of memory");
        return NULL;
    }
    memset(file, 0, offsetof(struct cr_index_file, buffer));
    file->db = db;
    file->use = use;
    file->io = db->options.io;
    file->folder = db->folder;
    file->saving_bytes = &db->saving_bytes;
    file->paced_from = cr_index_cached_bytes(db);
    cr_hasher_init(&file->hasher);
    file->fd = cr_files_open(file->io, db->folder, CR_STATE_SAVING, O_RDWR | O_CREAT | O_TRUNC);
    if (file->fd >= 0 && write_header(file)) return file;
    (void)cannot_save(db, failure);
    cr_state_index_close(file);
    return NULL;
}

/* ---- a save ---- */

struct cr_index_file *cr_state_index_begin(struct cr_state_db *db,
                                           const struct cr_state_capture *capture,
                                           struct cr_page_use *use,
                                           struct cr_store_failure *failure)
{
    struct cr_index_file *file = begin_file(db, use, failure);
    if (file == NULL) return NULL;
    struct cr_tree_sink sink = sink_of(file);
    if (cr_tree_save(db->tree, &capture->view, &sink, &file->root) && begin_records(file))
        return file;
    (void)cannot_save(db, failure);
    cr_state_index_close(file);
    return NULL;
}

enum cr_err cr_state_index_end(struct cr_state_db *db, const struct cr_state_capture *capture,
                               struct cr_index_file *file, struct cr_store_failure *failure)
{
    if (!write_rest(db, capture, file) || !write_end(file, capture->entries, &capture->point) ||
        !give_name(file, cr_save_name(capture->head.index, CR_STATE_SAVE).text))
        return cannot_save(db, failure);
    atomic_store_explicit(&db->index_bytes, file->at, memory_order_relaxed);
    cr_saves_retire(db, CR_STATE_SAVE, KEPT);
    return CR_OK;
}

/* ---- a conversion ---- */

enum { PROGRESS_BYTES = 256 * 1024 };

struct conversion {
    const struct cr_files *io;
    int fd;
    const struct cr_index_end *end;
    struct cr_state_progress *progress;
    uint64_t read_bytes;
    uint64_t buffer[8192];
    struct cr_page_use use;
};

/* A tree has no node twice. */
static const void *read_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    struct conversion *c = context;
    (void)depth; /* the conversion copies each node before it reads the next */
    c->read_bytes += count;
    if (c->read_bytes % PROGRESS_BYTES < count &&
        !cr_state_progress_step(c->progress, c->read_bytes, c->end->records_at))
        return NULL;
    errno = EBADMSG;
    if (c->read_bytes > c->end->records_at) return NULL;
    return cr_files_read_all(c->io, c->fd, c->buffer, count, offset) == CR_OK ? c->buffer : NULL;
}

static bool convert(struct conversion *c, struct cr_index_file *file)
{
    const struct cr_tree_file old = {.source.context = c, .read = read_node, .root = c->end->root};
    const uint64_t end = c->end->file_bytes - CR_INDEX_END_BYTES;
    struct cr_tree_sink sink = sink_of(file);
    if (!cr_tree_file_convert(&old, &sink, &file->root) || !begin_records(file)) return false;
    for (uint64_t at = c->end->records_at; at < end; at += sizeof c->buffer) {
        const size_t count = cr_min(end - at, sizeof c->buffer);
        if (cr_files_read_all(c->io, c->fd, c->buffer, count, at) != CR_OK) return false;
        if (!write_bytes(file, c->buffer, count)) return false;
    }
    return write_end(file, c->end->entries, &c->end->point);
}

enum cr_err cr_index_convert(struct cr_state_db *db, uint64_t commit, int fd,
                             const struct cr_index_end *end, struct cr_state_progress *progress,
                             struct cr_store_failure *failure)
{
    struct conversion *c = calloc(1, sizeof *c);
    if (c == NULL) return cr_state_fail_memory(db, failure);
    c->io = db->options.io;
    c->fd = fd;
    c->end = end;
    c->progress = progress;
    struct cr_index_file *file = begin_file(db, &c->use, failure);
    enum cr_err err = file != NULL ? CR_OK : failure->err;
    if (file != NULL &&
        !(convert(c, file) && give_name(file, cr_save_name(commit, CR_STATE_SAVE).text)))
        err = cr_store_fail_errno(failure, "convert the index of the state in", db->path);
    if (err != CR_OK) db->hindered = *failure; /* the old index is intact */
    cr_state_index_close(file);
    free(c);
    return err;
}

/* ---- the way back ---- */

struct flattening {
    struct cr_state_db *db;
    int fd;
    enum cr_err read; /* how the last read has ended */
    uint64_t nodes[UINT8_MAX / CR_SUBTREE_LEVELS + 1][CR_TREE_NODE_BYTES_MAX / 8];
    size_t records_bytes;
    uint8_t records[];
};

static const void *read_paged_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    struct flattening *f = context;
    void *node = f->nodes[depth / CR_SUBTREE_LEVELS];
    f->read = cr_files_read_all(f->db->options.io, f->fd, node, count, offset);
    return f->read == CR_OK ? node : NULL;
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    struct flattening *f = context;
    f->read = cr_state_read_stored_page(f->db, place, digest, true, out);
    return f->read == CR_OK;
}

static bool flatten(struct flattening *f, const struct cr_index_end *end,
                    struct cr_index_file *file)
{
    const struct cr_tree_file paged = {
        .source = {f, NULL, read_page}, .read = read_paged_node, .root = end->root};
    struct cr_tree_sink sink = sink_of(file);
    struct cr_batch_record record;
    f->read = cr_files_read_all(file->io, f->fd, f->records, f->records_bytes, end->records_at);
    if (f->read != CR_OK || !cr_tree_file_flatten(&paged, &sink, &file->root) ||
        !begin_records(file))
        return false;
    for (size_t at = 0, used; at < f->records_bytes; at += used) {
        used = cr_batch_record_read(f->records + at, f->records_bytes - at, &record);
        if (used == 0) return false;
        if (!cr_index_is_about_pages(&record) && !write_bytes(file, f->records + at, used))
            return false;
    }
    return write_end(file, end->entries, &end->point);
}

enum cr_err cr_index_flatten(struct cr_state_db *db, const char *name, int fd,
                             const struct cr_index_end *end, struct cr_store_failure *failure)
{
    const size_t records_bytes = end->file_bytes - CR_INDEX_END_BYTES - end->records_at;
    struct flattening *f = calloc(1, sizeof *f + records_bytes);
    if (f == NULL) return cr_state_fail_memory(db, failure);
    f->db = db;
    f->fd = fd;
    f->records_bytes = records_bytes;
    struct cr_index_file *file = begin_file(db, NULL, failure);
    enum cr_err err = file != NULL ? CR_OK : failure->err;
    if (file != NULL && !(flatten(f, end, file) && give_name(file, name)))
        err = cr_store_fail_errno(failure, "convert the index of the state in", db->path);
    if (f->read == CR_ERR_CORRUPT)
        err = cr_store_fail(failure, f->read, "a page of '%s/%s' is damaged", db->path, name);
    cr_state_index_close(file);
    free(f);
    return err;
}
