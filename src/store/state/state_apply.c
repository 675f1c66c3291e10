/* SPDX-License-Identifier: Apache-2.0 */
/* state_apply.c: puts the changes of an execution into the batch and the tree.
 *
 * The writer gives each change its place in the files, so they have the same bytes with any number
 * of threads. The branches of the tree are then changed and hashed side by side. */
#include <stdlib.h>
#include <string.h>

#include "base/prefetch.h"
#include "base/team.h"
#include "store/state/state_internal.h"

enum {
    APPLIED_MAX = 64, /* changes whose nodes stay in the cache until they are hashed */
    SHARED_MIN = 512, /* for fewer changes, waking the workers costs what they gain */
    PART_MAX = 512,   /* changes in a part: a vertex may wait behind it for its verification */
    STEP_BYTES_MAX = 3 * 1024 * 1024, /* of new nodes, for APPLIED_MAX changes */
};

struct member {
    struct cr_state_db *db;
    struct cr_tree_writer writer;
    struct cr_fingerprints fingerprints;
    struct cr_state_entry read;
};

/* The next changes of one branch. */
struct part {
    const uint32_t *items;
    uint32_t count, left;
    uint64_t places[PART_MAX];
};

struct cr_state_team {
    struct cr_team *threads;
    pthread_mutex_t lock; /* for the memory of the tree, and db->failed */
    struct part parts[CR_TREE_BRANCHES];
    struct member members[];
};

/* ---- reading ---- */

/* Like cr_state_read, and it notices when the entry is not in the page cache. */
static enum cr_err read_stored(struct cr_state_db *db, uint64_t place, const struct cr_hash *digest,
                               struct cr_state_entry *read)
{
    const enum cr_err err =
        read->place == place ? CR_OK : cr_state_read_record(db, place, false, read);
    if (err == CR_ERR_UNAVAILABLE) return err;
    if (err == CR_ERR_BUSY) cr_state_count_slow_read(db, true);
    return cr_state_read(db, place, digest, read);
}

static enum cr_err read_newest(struct cr_state_db *db, uint64_t place, const struct cr_hash *digest,
                               struct cr_state_entry *read)
{
    if (!cr_batch_files_is_added(db->files, place)) return read_stored(db, place, digest, read);
    const struct cr_batch_record record = cr_batch_files_added(db->files, place);
    memcpy(read->key.bytes, record.key, sizeof read->key.bytes);
    read->value = (struct cr_state_value){.bytes = record.value, .count = record.value_bytes};
    read->place = 0; /* do not cache it: the bytes of an unwritten record are temporary */
    return CR_OK;
}

enum cr_err cr_state_read_newest(struct cr_state_db *db, uint64_t place,
                                 const struct cr_hash *digest)
{
    return read_newest(db, place, digest, &db->read);
}

static struct cr_tree_entry read_for_tree(struct cr_state_db *db, uint64_t place,
                                          const struct cr_hash *digest, struct cr_state_entry *read)
{
    const enum cr_err err = read_newest(db, place, digest, read);
    if (err == CR_ERR_UNAVAILABLE) cr_state_hinder(db, err);
    if (err != CR_OK) {
        cr_state_db_condemn(db);
        return (struct cr_tree_entry){.key = NULL};
    }
    return (struct cr_tree_entry){.key = &read->key, .value = read->value};
}

static struct cr_tree_entry read_as_writer(void *context, uint64_t place,
                                           const struct cr_hash *digest)
{
    struct cr_state_db *db = context;
    return read_for_tree(db, place, digest, &db->read);
}

static struct cr_tree_entry read_as_member(void *context, uint64_t place,
                                           const struct cr_hash *digest)
{
    struct member *member = context;
    return read_for_tree(member->db, place, digest, &member->read);
}

static bool read_page_as_writer(void *db, uint64_t place, const struct cr_hash *digest,
                                struct cr_tree_page *out)
{
    return cr_state_read_page(db, place, digest, true, out);
}

static bool read_page_as_member(void *context, uint64_t place, const struct cr_hash *digest,
                                struct cr_tree_page *out)
{
    const struct member *member = context;
    return cr_state_read_page(member->db, place, digest, true, out);
}

struct cr_tree_source cr_state_tree_source(struct cr_state_db *db)
{
    return (struct cr_tree_source){db, read_as_writer, read_page_as_writer};
}

/* ---- the three steps of a change ---- */

static struct cr_batch_record record_of(const struct cr_change *change)
{
    const bool erased = change->bytes == NULL;
    return (struct cr_batch_record){.kind = erased ? CR_BATCH_ERASED : CR_BATCH_ENTRY,
                                    .key = change->key.bytes,
                                    .key_bytes = sizeof change->key.bytes,
                                    .value = erased ? change->key.bytes : change->bytes,
                                    .value_bytes = erased ? 0 : change->count,
                                    .replaces = change->exists};
}

static void reserve_places(struct cr_state_db *db, const uint32_t *items, uint32_t count)
{
    for (uint32_t i = 0; i < count && db->failed.err == CR_OK; i++) {
        struct cr_change *change = &db->changes.items[items[i]];
        const struct cr_batch_record record = record_of(change);
        change->place = cr_batch_files_reserve(db->files, &record);
        if (change->place == 0) (void)cr_state_fail_memory(db, &db->failed);
        if (change->bytes == NULL) continue;
        cr_state_space_replace(db, 0, change->place);
        if (change->knows_old && change->old_bytes != NULL) {
            cr_hot_entries_keep(&db->hot, &change->key, change->place,
                                (struct cr_state_value){change->bytes, change->count});
        }
    }
}

/* Without a member, the writer is alone. `places` receives those of the replaced entries. */
static void apply_some(struct cr_state_db *db, struct member *member, const uint32_t *items,
                       uint32_t count, uint64_t *places)
{
    struct cr_tree_change changes[APPLIED_MAX] __attribute__((uninitialized)); /* `count` of them */
    struct cr_fingerprints *fingerprints = member ? &member->fingerprints : &db->fingerprints;
    struct cr_undo *undos = db->applying.undos;
    if (undos != NULL) undos += items - db->applying.items;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_change *change = &db->changes.items[items[i]];
        if (change->bytes != NULL) cr_prefetch(change->bytes, cr_min(change->count, 256));
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_change *change = &db->changes.items[items[i]];
        const struct cr_batch_record record = record_of(change);
        const struct cr_state_value entry = {change->bytes, change->count};
        cr_batch_files_fill(db->files, change->place, &record);
        changes[i] = (struct cr_tree_change){.key = change->key, .exists = change->exists};
        if (undos != NULL) {
            undos[i] = (struct cr_undo){.key = change->key, .step = change->first_step};
            changes[i].old_digest = &undos[i].digest;
        }
        if (change->bytes == NULL) continue;
        changes[i].place = change->place;
        cr_fingerprints_add(fingerprints, &change->key, entry, &changes[i].fingerprint);
    }
    cr_fingerprints_flush(fingerprints);
    if (member) {
        cr_tree_apply_shared(&member->writer, changes, count);
    } else {
        cr_tree_apply(db->tree, changes, count);
        (void)cr_tree_top(db->tree); /* now, for later it would read the entries from their file */
    }
    for (uint32_t i = 0; i < count; i++)
        places[i] = changes[i].place;
    for (uint32_t i = 0; undos != NULL && i < count; i++)
        undos[i].place = places[i];
}

static void release_places(struct cr_state_db *db, const uint32_t *items, uint32_t count,
                           const uint64_t *places)
{
    for (uint32_t i = 0; i < count; i++)
        cr_state_space_prefetch(&db->space, places[i]);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_change *change = &db->changes.items[items[i]];
        change->exists = change->bytes != NULL;
        change->written = false;
        cr_state_space_replace(db, places[i], 0);
    }
    if (!cr_state_is_over_budget(db)) return;
    for (uint32_t i = 0; i < count; i++)
        (void)cr_state_unload(db, &db->changes.items[items[i]].key);
}

/* ---- alone, or with the team ---- */

static void apply_alone(struct cr_state_db *db, const uint32_t *items, uint32_t count)
{
    uint64_t places[APPLIED_MAX];
    for (uint32_t at = 0; at < count && cr_state_may_change(db, 0); at += APPLIED_MAX) {
        const uint32_t some = (uint32_t)cr_min(count - at, APPLIED_MAX);
        apply_some(db, NULL, items + at, some, places);
        release_places(db, items + at, some, places);
    }
}

static void apply_part(void *job, uint32_t branch, uint32_t number)
{
    struct cr_state_db *db = job;
    struct part *part = &db->team->parts[branch];
    struct member *member = &db->team->members[number];
    member->writer.tree = db->tree; /* these three change when the state is replaced */
    member->fingerprints.secret = db->fingerprints.secret;
    member->read.place = 0;
    for (uint32_t at = 0; at < part->count; at += APPLIED_MAX) {
        pthread_mutex_lock(&db->team->lock);
        const bool has_room =
            cr_state_may_change(db, (CR_TREE_BRANCHES - 1) * (uint64_t)STEP_BYTES_MAX);
        pthread_mutex_unlock(&db->team->lock);
        if (!has_room) return;
        apply_some(db, member, part->items + at, (uint32_t)cr_min(part->count - at, APPLIED_MAX),
                   part->places + at);
    }
}

/* No page leaves during a job, so its changes may load at most a quarter of the budget. */
static uint32_t count_jobs(const struct cr_state_db *db, uint32_t changes_of_branch)
{
    const uint64_t pages = cr_state_budget(db) / 4 / sizeof(struct cr_tree_page);
    const uint32_t part = (uint32_t)cr_min(pages / CR_TREE_BRANCHES + 1, PART_MAX);
    return (changes_of_branch + part - 1) / part;
}

static void apply_shared(struct cr_state_db *db, const uint32_t *items, uint32_t count)
{
    struct cr_team *threads = db->team->threads;
    struct part *const parts = db->team->parts, *const end = parts + CR_TREE_BRANCHES;
    uint32_t most = 0;
    for (uint32_t branch = 0, at = 0; branch < CR_TREE_BRANCHES; branch++) {
        const uint32_t first = at;
        while (at < count && cr_tree_branch_of(&db->changes.items[items[at]].key) == branch)
            at++;
        parts[branch].items = items + first;
        parts[branch].left = at - first;
        most = cr_max32(most, at - first);
    }
    for (uint32_t jobs = count_jobs(db, most); jobs > 0 && cr_state_may_change(db, 0); jobs--) {
        for (struct part *part = parts; part < end; part++)
            part->count = part->left / jobs;
        if (!cr_tree_share(db->tree)) {
            (void)cr_store_fail(&db->failed, CR_ERR_CORRUPT, "cannot read '%s'", db->path);
            return;
        }
        threads->run(threads, apply_part, db, CR_TREE_BRANCHES);
        for (struct part *part = parts; part < end && db->failed.err == CR_OK; part++) {
            release_places(db, part->items, part->count, part->places);
            part->items += part->count;
            part->left -= part->count;
        }
    }
}

/* Sorted, so that each branch is in one piece, and few nodes are hashed twice. */
void cr_state_apply(struct cr_state_db *db)
{
    cr_changes_drop_undone(&db->changes);
    const uint32_t *items = cr_changes_sort(&db->changes), count = db->changes.written_count;
    db->applying.items = items;
    db->applying.undos = cr_past_reserve(&db->past, count);
    reserve_places(db, items, count);
    if (db->team != NULL && count >= SHARED_MIN)
        apply_shared(db, items, count);
    else
        apply_alone(db, items, count);
    db->changes.written_count = 0;
}

bool cr_state_db_use_team(struct cr_state_db *db, struct cr_team *threads)
{
    if (db->team != NULL) pthread_mutex_destroy(&db->team->lock);
    free(db->team);
    db->team = NULL;
    if (threads == NULL) return true;
    const size_t hashing_bytes = cr_tree_hashing_bytes();
    struct cr_state_team *team =
        calloc(1, sizeof *team + threads->size * (sizeof(struct member) + hashing_bytes));
    if (team == NULL) return false;
    uint8_t *hashing = (uint8_t *)(team->members + threads->size);
    for (uint32_t i = 0; i < threads->size; i++) {
        struct member *member = &team->members[i];
        member->db = db;
        member->writer.source =
            (struct cr_tree_source){member, read_as_member, read_page_as_member};
        member->writer.hashing = (void *)(hashing + i * hashing_bytes);
    }
    team->threads = threads;
    pthread_mutex_init(&team->lock, NULL);
    db->team = team;
    return true;
}
