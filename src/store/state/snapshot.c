/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "ledger/tree/tree_save.h"
#include "store/state/state_internal.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    EPOCHS_PER_DAY = 144, /* of the default length */
    /* Fewer than entries / ENTRIES_PER_TX transactions cannot have rewritten all entries, so they
     * do not justify saving the index. */
    ENTRIES_PER_TX = CR_OPS_MAX,
};

/* ---- the list of snapshots ---- */

void cr_snapshots_schedule(struct cr_state_db *db, uint64_t genesis_ms, uint64_t period_ms)
{
    db->snapshots.genesis_ms = genesis_ms;
    db->snapshots.period_ms = period_ms;
}

static uint64_t age_ms(const struct cr_snapshots *snapshots, const struct cr_ledger_head *head)
{
    return head->timestamp_ms - cr_min(head->timestamp_ms, snapshots->genesis_ms);
}

void cr_snapshots_request(struct cr_state_db *db, uint32_t seat, uint64_t trusted_epoch)
{
    struct cr_snapshots *snapshots = &db->snapshots;
    CR_ASSERT(seat < CR_VALIDATORS_MAX);
    pthread_mutex_lock(&db->publishing);
    const uint64_t epoch = db->head.epoch.number, day = age_ms(snapshots, &db->head) / DAY_MS;
    if (day != snapshots->granted_day) memset(snapshots->granted, 0, sizeof snapshots->granted);
    snapshots->granted_day = day;
    const bool is_fresh = snapshots->count > 0 && snapshots->items[0].head.epoch.number == epoch;
    if (!is_fresh && trusted_epoch <= epoch && atomic_load(&snapshots->requested_epoch) == 0 &&
        snapshots->granted[seat] < CR_SNAPSHOT_REQUESTS_PER_DAY) {
        snapshots->granted[seat]++;
        atomic_store(&snapshots->requested_epoch, epoch);
    }
    pthread_mutex_unlock(&db->publishing);
}

/* A new snapshot replaces the older one, so a request waits while a peer fetches that one. The wait
 * has a limit, because a peer can read for ever. `epoch` is the one that begins. */
static bool is_request_due(const struct cr_snapshots *snapshots, uint64_t epoch)
{
    const uint64_t requested = atomic_load(&snapshots->requested_epoch);
    const bool is_read = atomic_load(&snapshots->older_read_epoch) + 1 >= epoch;
    return requested > 0 && (!is_read || epoch > requested + CR_SNAPSHOT_DELAY_EPOCHS_MAX);
}

bool cr_snapshot_is_due(const struct cr_state_db *db)
{
    static const struct cr_ledger_head none;
    const struct cr_snapshots *snapshots = &db->snapshots;
    const struct cr_ledger_head *head = &db->head;
    const struct cr_ledger_head *last = snapshots->count > 0 ? &snapshots->items[0].head : &none;
    if (head->epoch.index != head->index) return false;
    if (cr_hash_is_zero(&head->results)) return false; /* protocol 1: no certificate covers it */
    /* The other members may need this one before the chain can go on. */
    if (cr_epoch_is_recovery(head->epoch.number)) return last->index < head->index;
    if (snapshots->period_ms == 0) return false;
    const bool busy =
        head->txs_count - last->txs_count >= cr_tree_entries(db->tree) / ENTRIES_PER_TX;
    if (head->index > last->index) {
        if (is_request_due(snapshots, head->epoch.number)) return true;
        const bool is_next_day =
            head->epoch.number / EPOCHS_PER_DAY > last->epoch.number / EPOCHS_PER_DAY;
        if (atomic_load(&db->wants_snapshot)) return true;
        if (snapshots->time_stands && (busy || is_next_day)) return true;
    }
    const uint64_t period_ms = busy ? snapshots->period_ms : DAY_MS;
    return age_ms(snapshots, head) / period_ms > age_ms(snapshots, last) / period_ms;
}

enum cr_err cr_snapshot_make(const struct cr_state_db *db, uint64_t commit, struct cr_snapshot *out,
                             struct cr_store_failure *failure)
{
    const enum cr_err err = cr_save_link(db, commit, CR_STATE_SAVE, CR_STATE_SNAPSHOT)
                                ? cr_state_index_describe(db, commit, out, failure)
                                : cr_store_fail_errno(failure, "link a snapshot in", db->path);
    if (err == CR_OK)
        cr_saves_retire(db, CR_STATE_SNAPSHOT, CR_SNAPSHOTS);
    else
        (void)cr_files_remove(db->options.io, db->folder,
                              cr_save_name(commit, CR_STATE_SNAPSHOT).text);
    return err;
}

void cr_snapshots_add(struct cr_state_db *db, const struct cr_snapshot *snapshot)
{
    struct cr_snapshots *snapshots = &db->snapshots;
    pthread_mutex_lock(&db->publishing);
    memmove(snapshots->items + 1, snapshots->items, (CR_SNAPSHOTS - 1) * sizeof *snapshot);
    snapshots->items[0] = *snapshot;
    snapshots->count += snapshots->count < CR_SNAPSHOTS;
    atomic_store(&snapshots->requested_epoch, 0);
    pthread_mutex_unlock(&db->publishing);
}

enum cr_err cr_snapshots_load(struct cr_state_db *db, struct cr_store_failure *failure)
{
    struct cr_saves all;
    const struct cr_batch_point end = cr_batch_files_point(db->files);
    struct cr_snapshots *snapshots = &db->snapshots;
    enum cr_err err = cr_saves_list(db, CR_STATE_SNAPSHOT, &all, failure);
    snapshots->count = 0;
    for (uint32_t i = 0; err == CR_OK && i < all.count; i++) {
        struct cr_snapshot *next = snapshots->items + snapshots->count;
        err = snapshots->count < CR_SNAPSHOTS
                  ? cr_state_index_describe(db, all.commits[i], next, failure)
                  : CR_ERR_CORRUPT;
        if (err != CR_OK && err != CR_ERR_CORRUPT) break;
        if (err == CR_OK &&
            cr_place(next->point.file, next->point.offset, 0) <= cr_place(end.file, end.offset, 0))
            snapshots->count++;
        else
            err = cr_saves_delete(db, &all, i, i + 1, failure);
    }
    return err;
}

uint32_t cr_snapshots_list(struct cr_state_db *db, struct cr_ledger_head out[CR_SNAPSHOTS])
{
    pthread_mutex_lock(&db->publishing);
    const uint32_t count = db->snapshots.count;
    for (uint32_t i = 0; i < count; i++)
        out[i] = db->snapshots.items[i].head;
    pthread_mutex_unlock(&db->publishing);
    return count;
}

/* ---- reading for peers ---- */

struct reading {
    const struct cr_state_db *db;
    int fd;
    bool may_mend, has_failed;
    struct cr_state_entry entry;
    uint64_t page_place; /* of the page that was read last; 0: none */
    struct cr_tree_page page;
    /* The last node of each level: neighbouring paths share most of them. */
    struct cached {
        uint64_t offset;
        uint64_t words[CR_TREE_NODE_BYTES_MAX / 8];
    } nodes[UINT8_MAX / CR_SUBTREE_LEVELS + 1];
};

static const void *read_node(void *context, uint32_t depth, uint64_t offset, size_t count)
{
    struct reading *r = context;
    struct cached *node = &r->nodes[depth / CR_SUBTREE_LEVELS];
    if (node->offset != offset &&
        cr_files_read(r->db->options.io, r->fd, node->words, count, offset) != (ssize_t)count) {
        r->has_failed = true;
        return NULL;
    }
    node->offset = offset;
    return node->words;
}

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct reading *r = context;
    if (place == 0 || cr_state_read(r->db, place, digest, &r->entry) != CR_OK) {
        r->has_failed = true;
        return (struct cr_tree_entry){.key = NULL};
    }
    return (struct cr_tree_entry){.key = &r->entry.key, .value = r->entry.value};
}

static bool read_page(void *context, uint64_t place, const struct cr_hash *digest,
                      struct cr_tree_page *out)
{
    struct reading *r = context;
    if (r->page_place != place) {
        const enum cr_err err =
            r->may_mend ? cr_state_read_stored_page(r->db, place, digest, true, &r->page)
                        : cr_page_files_read(r->db->pages.files, place, digest, true, &r->page);
        r->page_place = err == CR_OK ? place : 0;
        r->has_failed |= err != CR_OK;
    }
    if (r->page_place != 0) memcpy(out, &r->page, cr_place_bytes(place));
    return r->page_place != 0;
}

/* Returns the root of a snapshot, and keeps its files of entries. 0: there is none. */
static uint64_t begin_reading(struct cr_state_db *db, uint64_t commit)
{
    uint64_t root = 0;
    pthread_mutex_lock(&db->publishing);
    for (uint32_t i = 0; i < db->snapshots.count; i++)
        if (db->snapshots.items[i].head.index == commit) root = db->snapshots.items[i].root;
    if (root != 0) atomic_store(&db->snapshots.reading, commit);
    if (root != 0 && commit != db->snapshots.items[0].head.index)
        atomic_store(&db->snapshots.older_read_epoch, db->head.epoch.number);
    pthread_mutex_unlock(&db->publishing);
    return root;
}

/* False: there is no such snapshot. Close it in any case. */
static bool open_for_peer(struct cr_state_db *db, uint64_t commit, bool may_mend,
                          struct cr_tree_file *out)
{
    struct reading *r = calloc(1, sizeof *r);
    *out = (struct cr_tree_file){.source = {r, read_entry, read_page}, .read = read_node};
    if (r == NULL) return false;
    out->root = begin_reading(db, commit);
    r->may_mend = may_mend;
    r->db = db;
    r->fd = cr_files_open(db->options.io, db->folder, cr_save_name(commit, CR_STATE_SNAPSHOT).text,
                          O_RDONLY);
    return out->root != 0 && r->fd >= 0;
}

static void close_for_peer(struct cr_state_db *db, const struct cr_tree_file *file)
{
    struct reading *r = file->source.context;
    atomic_store(&db->snapshots.reading, 0);
    if (r != NULL && r->fd >= 0) cr_files_close(db->options.io, r->fd);
    free(r);
}

bool cr_snapshots_serve_part(struct cr_state_db *db, const struct cr_tree_part *part,
                             struct cr_tree_leaf *leaves, struct cr_writer *out)
{
    struct cr_ledger_head heads[CR_SNAPSHOTS];
    const uint32_t count = cr_snapshots_list(db, heads);
    bool is_served = false;
    for (uint32_t i = 0; i < count && !is_served; i++) {
        struct cr_tree_file file;
        is_served =
            open_for_peer(db, heads[i].index, false, &file) &&
            cr_mend_answer(db, part, leaves, cr_tree_file_read_part(&file, part, leaves), out);
        close_for_peer(db, &file);
    }
    return is_served;
}

bool cr_snapshot_read(struct cr_state_db *db, uint64_t commit, struct cr_reader *paths,
                      struct cr_writer *out)
{
    struct cr_tree_file file;
    bool good = open_for_peer(db, commit, true, &file);
    while (good && paths->position < paths->count &&
           out->count_max - out->position >= CR_SUBTREE_BYTES_MAX) {
        struct cr_subtree_path path;
        good = cr_subtree_path_read(paths, &path) && cr_tree_file_subtree(&file, &path, out);
    }
    close_for_peer(db, &file);
    return good;
}

/* ---- reading entries by key ---- */

struct cr_snapshot_reader {
    struct cr_state_db *db;
    struct cr_state state;
    struct cr_tree_file file;
    struct reading reading;
};

static bool get_entry(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct cr_snapshot_reader *reader = context;
    if (reader->reading.has_failed) return false;
    const struct cr_tree_entry entry = cr_tree_file_find(&reader->file, key);
    *out = entry.value;
    return entry.key != NULL;
}

struct cr_snapshot_reader *cr_snapshot_reader_open(struct cr_state_db *db, uint64_t commit)
{
    uint64_t root = 0, found = 0;
    CR_ASSERT(atomic_load(&db->snapshots.searched) == 0);
    pthread_mutex_lock(&db->publishing);
    for (uint32_t i = 0; i < db->snapshots.count && root == 0; i++) {
        found = db->snapshots.items[i].head.index;
        if (found <= commit) root = db->snapshots.items[i].root;
    }
    if (root != 0) atomic_store(&db->snapshots.searched, found);
    pthread_mutex_unlock(&db->publishing);
    struct cr_snapshot_reader *reader = root != 0 ? calloc(1, sizeof *reader) : NULL;
    if (reader == NULL) {
        atomic_store(&db->snapshots.searched, 0);
        return NULL;
    }
    struct reading *r = &reader->reading;
    r->db = reader->db = db;
    r->may_mend = true;
    r->fd = cr_files_open(db->options.io, db->folder, cr_save_name(found, CR_STATE_SNAPSHOT).text,
                          O_RDONLY);
    r->has_failed = r->fd < 0;
    reader->file = (struct cr_tree_file){
        .source = {r, read_entry, read_page}, .read = read_node, .root = root};
    reader->state = (struct cr_state){.context = reader, .get = get_entry};
    return reader;
}

void cr_snapshot_reader_close(struct cr_snapshot_reader *reader)
{
    atomic_store(&reader->db->snapshots.searched, 0);
    if (reader->reading.fd >= 0) cr_files_close(reader->db->options.io, reader->reading.fd);
    free(reader);
}

const struct cr_state *cr_snapshot_reader_state(struct cr_snapshot_reader *reader)
{
    return &reader->state;
}

bool cr_snapshot_reader_has_failed(const struct cr_snapshot_reader *reader)
{
    return reader->reading.has_failed;
}
