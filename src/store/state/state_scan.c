/* SPDX-License-Identifier: Apache-2.0 */
/* state_scan.c: hashes entries of the files many at a time: those of a bucket for a checkpoint,
 * those of a transaction for its execution, those since the last save for a start. */
#include <string.h>

#include "store/state/state_internal.h"

enum {
    READS_MAX = 256,        /* that the disk works on together */
    GUESS_BYTES_MAX = 2048, /* a larger entry may not be needed, so only the page cache keeps it */
};

/* The tag is written over the end of the key, which lies before the value and was copied. */
static struct cr_hash_input tagged(struct cr_state_scan *scan, uint32_t i)
{
    const size_t offset = (size_t)(scan->values[i].bytes - scan->buffers[i]);
    uint8_t *begin = scan->buffers[i] + offset - CR_STATE_TAG_BYTES;
    (void)cr_state_tag_value(&(struct cr_state_value){.bytes = NULL}, begin);
    return (struct cr_hash_input){begin, CR_STATE_TAG_BYTES + scan->values[i].count};
}

static void hash_entries(struct cr_state_scan *scan, struct cr_hash *digests)
{
    struct cr_hash_input inputs[CR_STATE_SCANNED];
    const uint8_t *pairs[CR_STATE_SCANNED];
    for (uint32_t i = 0; i < scan->count; i++) {
        inputs[i] = tagged(scan, i);
        pairs[i] = scan->pairs[i][0].bytes;
    }
    cr_hash_many(inputs, scan->count, digests);
    for (uint32_t i = 0; i < scan->count; i++)
        scan->pairs[i][1] = digests[i];
    cr_state_digest_leaves(pairs, scan->count, digests);
}

/* Reads entry i of the scan on its own, which repairs it if need be. */
static enum cr_err read_again(struct cr_state_scan *scan, uint32_t i)
{
    struct cr_state_entry entry __attribute__((uninitialized));
    entry.place = 0;
    const enum cr_err err = cr_state_read(scan->db, scan->places[i], &scan->wanted[i], &entry);
    if (err != CR_OK) return err;
    if (!entry.is_checked) return CR_ERR_CORRUPT;
    scan->pairs[i][0] = entry.key;
    scan->values[i].bytes =
        memcpy(scan->buffers[i] + CR_STATE_TAG_BYTES, entry.value.bytes, entry.value.count);
    scan->values[i].count = entry.value.count;
    return CR_OK;
}

static void give(struct cr_state_scan *scan)
{
    struct cr_hash digests[CR_STATE_SCANNED];
    hash_entries(scan, digests);
    for (uint32_t i = 0; i < scan->count && scan->err == CR_OK; i++) {
        if (!cr_hash_equal(&digests[i], &scan->wanted[i])) scan->err = read_again(scan, i);
        if (scan->err == CR_OK)
            scan->each(scan->each_context, &scan->pairs[i][0], &scan->values[i]);
    }
    scan->count = 0;
}

/* The record lies in the next buffer of the scan. `err` is the result of reading it. */
static void add_entry(struct cr_state_scan *scan, enum cr_err err,
                      const struct cr_batch_record *record, uint64_t place,
                      const struct cr_hash *digest)
{
    const uint32_t i = scan->count;
    scan->places[i] = place;
    scan->wanted[i] = *digest;
    if (err == CR_OK && record->kind == CR_BATCH_ENTRY && record->key_bytes == CR_HASH_BYTES) {
        memcpy(scan->pairs[i][0].bytes, record->key, CR_HASH_BYTES);
        scan->values[i] = (struct cr_state_value){record->value, record->value_bytes};
    } else {
        scan->err = err == CR_ERR_UNAVAILABLE ? err : read_again(scan, i);
    }
    if (scan->err == CR_OK && ++scan->count == CR_STATE_SCANNED) give(scan);
}

static void read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct cr_state_scan *scan = context;
    struct cr_batch_record record;
    if (scan->err != CR_OK) return;
    const enum cr_err err =
        cr_batch_files_read(scan->db->files, place, scan->buffers[scan->count], &record);
    add_entry(scan, err, &record, place, digest);
}

static void begin_scan(struct cr_state_scan *scan, const struct cr_state_db *db,
                       cr_state_each *each, void *each_context)
{
    scan->db = db;
    scan->each = each;
    scan->each_context = each_context;
    scan->err = CR_OK;
    scan->count = 0;
}

static enum cr_err end_scan(struct cr_state_scan *scan)
{
    if (scan->err == CR_OK && scan->count > 0) give(scan);
    return scan->err;
}

enum cr_err cr_state_scan_bucket(struct cr_state_scan *scan, const struct cr_state_db *db,
                                 const struct cr_tree_view *view, uint32_t bucket,
                                 cr_state_each *each, void *each_context)
{
    const struct cr_hash first = cr_state_bucket_first(bucket);
    begin_scan(scan, db, each, each_context);
    cr_tree_scan(view, &first, CR_BUCKETS_LOG2, read_entry, scan);
    return end_scan(scan);
}

/* ---- for the writer ---- */

static void keep_entry(void *context, const struct cr_hash *key, const struct cr_state_value *value)
{
    struct cr_state_db *db = context;
    bool found;
    uint8_t *bytes = cr_changes_room(&db->changes, value->count + 1);
    struct cr_change *change = bytes != NULL ? cr_changes_at(&db->changes, key, &found) : NULL;
    if (change == NULL) db->scan.err = CR_ERR_FULL;
    if (change == NULL || found) return;
    memcpy(bytes, value->bytes, value->count);
    change->bytes = bytes;
    change->count = value->count;
    change->exists = true;
}

/* False: the disk has begun to fetch it. */
static bool try_entry(struct cr_state_scan *scan, const struct cr_tree_match *match)
{
    struct cr_batch_record record;
    const enum cr_err err =
        cr_batch_files_try_read(scan->db->files, match->place, scan->buffers[scan->count], &record);
    if (err == CR_ERR_BUSY) return false;
    add_entry(scan, err, &record, match->place, &match->digest);
    return true;
}

/* The same for the writer, which may have a copy. */
static bool try_newest(struct cr_state_db *db, const struct cr_hash *key,
                       const struct cr_tree_match *match)
{
    struct cr_state_value copy;
    if (!cr_hot_entries_find(&db->hot, key, match->place, &copy))
        return try_entry(&db->scan, match);
    keep_entry(db, key, &copy);
    return true;
}

/* Sets known[i] if the index tells that entry i has this beginning, and the execution has not got
 * that entry. */
static void recognize(struct cr_state_db *db, const struct cr_hash *keys,
                      const struct cr_tree_match *matches, uint32_t count,
                      const struct cr_state_beginning *beginning, bool *known)
{
    uint64_t expected[READS_MAX] __attribute__((uninitialized)); /* set for each match */
    const struct cr_state_value entry = {beginning->bytes, sizeof beginning->bytes};
    for (uint32_t i = 0; i < count; i++)
        if (matches[i].place != 0)
            cr_fingerprints_add(&db->fingerprints, &keys[i], entry, &expected[i]);
    cr_fingerprints_flush(&db->fingerprints);
    for (uint32_t i = 0; i < count; i++) {
        bool found;
        if (matches[i].place == 0 || matches[i].fingerprint != expected[i]) continue;
        struct cr_change *change = cr_changes_at(&db->changes, &keys[i], &found);
        if (change == NULL) return;
        if (!found) change->exists = change->unread = true;
        known[i] = change->unread;
    }
}

static void wait_for_entries(struct cr_state_db *db, const struct cr_tree_match *matches,
                             uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        cr_state_count_slow_read(db, true);
        read_entry(&db->scan, matches[i].place, &matches[i].digest);
    }
}

/* The disk gets all requests before the first one is waited for. An entry that this execution has
 * written is not in the files yet, but among its changes. */
static void read_together(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count,
                          const struct cr_state_beginning *beginning, bool *known)
{
    struct cr_tree_match matches[READS_MAX] __attribute__((uninitialized)); /* `count` of them */
    struct cr_state_scan *scan = &db->scan;
    uint32_t waiting = 0;
    bool found;
    for (uint32_t i = 0; i < count; i++) {
        matches[i].place = 0;
        cr_changes_prefetch(&db->changes, &keys[i]);
        if (beginning == NULL) cr_hot_entries_prefetch(&db->hot, &keys[i]);
    }
    if (scan->err == CR_OK) scan->err = cr_state_match(db, keys, count, matches, false);
    if (scan->err != CR_OK) return;
    if (beginning != NULL) recognize(db, keys, matches, count, beginning, known);
    for (uint32_t i = 0; i < count && scan->err == CR_OK; i++) {
        const uint64_t place = matches[i].place;
        if (known[i]) continue;
        if (place == 0 && cr_changes_at(&db->changes, &keys[i], &found) == NULL)
            scan->err = CR_ERR_FULL;
        if (place == 0 || cr_batch_files_is_added(db->files, place)) continue;
        if (!cr_changes_has(&db->changes, &keys[i]) && !try_newest(db, &keys[i], &matches[i]))
            matches[waiting++] = matches[i];
    }
    wait_for_entries(db, matches, waiting);
}

enum cr_err cr_state_read_ahead(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count,
                                const struct cr_state_beginning *beginning, bool *known)
{
    begin_scan(&db->scan, db, keep_entry, db);
    for (uint32_t at = 0; at < count; at += READS_MAX)
        read_together(db, keys + at, (uint32_t)cr_min(count - at, READS_MAX), beginning,
                      known + at);
    return end_scan(&db->scan);
}

/* False: the disk has begun to fetch an entry that is to be kept. */
static bool try_guess(struct cr_state_db *db, const struct cr_hash *key,
                      const struct cr_tree_match *match)
{
    bool found;
    if (match->place == 0) (void)cr_changes_at(&db->changes, key, &found);
    if (match->place == 0 || cr_changes_has(&db->changes, key)) return true;
    return cr_batch_files_is_added(db->files, match->place) || try_newest(db, key, match);
}

bool cr_state_try_guess(struct cr_state_db *db, const struct cr_hash *key)
{
    struct cr_tree_match match = {.place = 0};
    if (cr_changes_has(&db->changes, key)) return true;
    if (!cr_state_try_match(db, key, &match)) return false;
    begin_scan(&db->scan, db, keep_entry, db);
    const bool is_at_hand = try_guess(db, key, &match);
    (void)end_scan(&db->scan);
    if (!is_at_hand) cr_state_count_slow_read(db, true);
    return is_at_hand;
}

static void read_some_guesses(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count)
{
    struct cr_tree_match matches[READS_MAX] __attribute__((uninitialized)); /* `count` of them */
    uint32_t waiting = 0;
    for (uint32_t i = 0; i < count; i++)
        matches[i].place = 0;
    db->scan.err = cr_state_match(db, keys, count, matches, false);
    for (uint32_t i = 0; i < count && db->scan.err == CR_OK; i++) {
        const uint64_t place = matches[i].place;
        if (cr_place_bytes(place) <= GUESS_BYTES_MAX) {
            if (!try_guess(db, &keys[i], &matches[i])) matches[waiting++] = matches[i];
        } else if (!cr_changes_has(&db->changes, &keys[i]) &&
                   !cr_batch_files_is_added(db->files, place)) {
            struct cr_batch_record unused;
            (void)!cr_batch_files_try_read(db->files, place, db->scan.buffers[db->scan.count],
                                           &unused);
        }
    }
    wait_for_entries(db, matches, waiting);
}

void cr_state_read_guesses(struct cr_state_db *db, const struct cr_hash *keys, uint32_t count)
{
    begin_scan(&db->scan, db, keep_entry, db);
    for (uint32_t at = 0; at < count && db->scan.err == CR_OK; at += READS_MAX)
        read_some_guesses(db, keys + at, (uint32_t)cr_min(count - at, READS_MAX));
    (void)end_scan(&db->scan);
}

/* ---- for a reader ---- */

struct fetch {
    struct cr_state_scan *scan;
    struct cr_changes *kept;
    uint32_t waiting_count;
    struct cr_tree_match *waiting;
};

static void keep_by_digest(void *context, const struct cr_hash *key,
                           const struct cr_state_value *value)
{
    const struct fetch *fetch = context;
    const struct cr_hash *digest = &fetch->scan->wanted[value - fetch->scan->values];
    bool found;
    if (cr_changes_has(fetch->kept, digest)) return;
    uint8_t *bytes = cr_changes_room(fetch->kept, CR_HASH_BYTES + value->count);
    struct cr_change *item = bytes != NULL ? cr_changes_at(fetch->kept, digest, &found) : NULL;
    if (item == NULL) return;
    memcpy(bytes, key, CR_HASH_BYTES);
    memcpy(bytes + CR_HASH_BYTES, value->bytes, value->count);
    item->bytes = bytes;
    item->count = CR_HASH_BYTES + value->count;
}

static void request_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    struct fetch *fetch = context;
    const struct cr_tree_match match = {.place = place, .digest = *digest};
    if (fetch->scan->err != CR_OK || cr_changes_has(fetch->kept, digest)) return;
    if (!try_entry(fetch->scan, &match) && fetch->waiting_count < CR_STATE_FETCHED_MAX)
        fetch->waiting[fetch->waiting_count++] = match;
}

void cr_state_fetch(struct cr_state_scan *scan, const struct cr_state_db *db,
                    const struct cr_tree_view *view, const struct cr_hash *keys, uint32_t count,
                    struct cr_changes *kept)
{
    struct cr_tree_match waiting[CR_STATE_FETCHED_MAX] __attribute__((uninitialized));
    struct fetch fetch = {.scan = scan, .kept = kept, .waiting = waiting};
    CR_ASSERT(count <= CR_STATE_FETCHED_MAX);
    begin_scan(scan, db, keep_by_digest, &fetch);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t page = cr_tree_page_needed(view, &keys[i]);
        if (page != 0) cr_page_files_prefetch(db->pages.files, page);
    }
    for (uint32_t i = 0; i < count; i++)
        cr_tree_scan(view, &keys[i], 64, request_entry, &fetch);
    /* The last request ends last, so one wait is usually enough. */
    for (uint32_t i = fetch.waiting_count; i > 0; i--)
        read_entry(scan, fetch.waiting[i - 1].place, &fetch.waiting[i - 1].digest);
    (void)end_scan(scan); /* a read of the entry itself reports the damage */
    scan->each_context = NULL;
}

/* ---- for compaction ---- */

struct comparison {
    const struct cr_batch_record *records;
    struct cr_tree_match *matches;
    uint32_t next;
};

/* The scan gives the entries in their order. One that it has read again differs from its record. */
static void compare_record(void *context, const struct cr_hash *key,
                           const struct cr_state_value *value)
{
    struct comparison *c = context;
    while (c->matches[c->next].place == 0)
        c->next++;
    const struct cr_batch_record *record = &c->records[c->next];
    if (memcmp(record->key, key->bytes, CR_HASH_BYTES) != 0 ||
        record->value_bytes != value->count ||
        memcmp(record->value, value->bytes, value->count) != 0)
        c->matches[c->next].place = 0;
    c->next++;
}

enum cr_err cr_state_check_records(struct cr_state_db *db, const struct cr_batch_record *records,
                                   struct cr_tree_match *matches, uint32_t count)
{
    struct cr_state_scan *scan = &db->scan;
    struct comparison comparison = {.records = records, .matches = matches};
    begin_scan(scan, db, compare_record, &comparison);
    for (uint32_t i = 0; i < count && scan->err == CR_OK; i++) {
        struct cr_batch_record copy = records[i];
        if (matches[i].place == 0) continue;
        copy.value =
            memcpy(scan->buffers[scan->count] + CR_STATE_TAG_BYTES, copy.value, copy.value_bytes);
        add_entry(scan, CR_OK, &copy, matches[i].place, &matches[i].digest);
    }
    const enum cr_err err = end_scan(scan);
    scan->each_context = NULL;
    return err;
}

/* ---- for a start ---- */

void cr_state_replay_add(struct cr_state_db *db, uint64_t place,
                         const struct cr_batch_record *record)
{
    struct cr_state_scan *scan = &db->scan;
    const uint32_t i = scan->count++;
    uint8_t *value = scan->buffers[i] + CR_STATE_TAG_BYTES;
    memcpy(value, record->value, record->value_bytes);
    memcpy(scan->pairs[i][0].bytes, record->key, CR_HASH_BYTES);
    scan->values[i] = (struct cr_state_value){.bytes = value, .count = record->value_bytes};
    scan->replayed[i] = (struct cr_tree_change){.key = scan->pairs[i][0],
                                                .place = record->kind == CR_BATCH_ENTRY ? place : 0,
                                                .exists = record->replaces};
    cr_fingerprints_add(&db->fingerprints, &scan->pairs[i][0], scan->values[i],
                        &scan->replayed[i].fingerprint);
    cr_state_space_replace(db, 0, scan->replayed[i].place);
    if (scan->count == CR_STATE_SCANNED) cr_state_replay_flush(db);
}

void cr_state_replay_flush(struct cr_state_db *db)
{
    struct cr_state_scan *scan = &db->scan;
    struct cr_hash digests[CR_STATE_SCANNED], keys[CR_STATE_SCANNED];
    struct cr_tree_match matches[CR_STATE_SCANNED] = {0};
    cr_fingerprints_flush(&db->fingerprints);
    hash_entries(scan, digests);
    for (uint32_t i = 0; i < scan->count; i++) {
        scan->replayed[i].digest = digests[i];
        keys[i] = scan->replayed[i].key;
    }
    if (cr_state_match(db, keys, scan->count, matches, true) != CR_OK) scan->count = 0;
    cr_tree_apply(db->tree, scan->replayed, scan->count);
    cr_state_trim_pages(db);
    for (uint32_t i = 0; i < scan->count; i++)
        cr_state_space_replace(db, scan->replayed[i].place, 0);
    scan->count = 0;
}
