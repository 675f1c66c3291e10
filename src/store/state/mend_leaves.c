/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/mend_leaves.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/state/correct.h"

enum { KEYS_MAX = 4096, WINDOW_BYTES = 1 << 20, ALIGN = 8 };

struct cr_found_leaves {
    const struct cr_state_db *db;
    const struct cr_tree_page_parts *parts;
    uint64_t commit;
    uint32_t count;
    struct key {
        struct cr_hash key;
        uint64_t place; /* of its newest entry or erasure; 0: none was found */
        bool is_erased, is_expired;
    } keys[KEYS_MAX];
    uint8_t window[WINDOW_BYTES];
};

static bool is_in_part(const struct cr_tree_part *part, const uint8_t *key)
{
    return (cr_tree_prefix_of(key) ^ part->prefix) >> (64 - part->bits) == 0;
}

/* ---- the search ---- */

/* Files are searched from the newest on, and each from its beginning. False: too many keys. */
static bool note_record(struct cr_found_leaves *f, const struct cr_batch_record *record,
                        uint64_t place)
{
    bool is_wanted = false;
    if (record->kind == CR_BATCH_ROW || record->kind == CR_BATCH_HEAD) return true;
    for (uint32_t i = 0; i < f->parts->count; i++)
        is_wanted |= is_in_part(&f->parts->parts[i], record->key);
    if (!is_wanted) return true;
    struct key *key = f->keys;
    while (key < f->keys + f->count && memcmp(&key->key, record->key, CR_HASH_BYTES) != 0)
        key++;
    if (key == f->keys + KEYS_MAX) return false;
    if (key == f->keys + f->count) memcpy(&f->keys[f->count++].key, record->key, CR_HASH_BYTES);
    if (record->kind == CR_BATCH_EXPIRY) {
        key->is_expired |= cr_load_le(record->value, 8) + 1 < f->commit;
    } else if (key->place == 0 || cr_place_file(key->place) == cr_place_file(place)) {
        key->place = place;
        key->is_erased = record->kind == CR_BATCH_ERASED;
    }
    return true;
}

/* So the search passes headers of batches, zeros and damage, and finds the next record. */
static bool looks_true(const struct cr_batch_record *record)
{
    if (record->kind == CR_BATCH_ROW || record->kind == CR_BATCH_HEAD)
        return record->value_bytes > 0 && record->key_bytes <= 2 * CR_HASH_BYTES;
    return record->key_bytes == CR_HASH_BYTES &&
           (record->kind != CR_BATCH_EXPIRY || record->value_bytes == 8);
}

/* What the disk cannot read is zeros. */
static bool read_window(struct cr_found_leaves *f, int fd, uint32_t offset, uint32_t count)
{
    enum { BLOCK = 4096 };
    const struct cr_files *io = f->db->options.io;
    const enum cr_err err = cr_files_read_all(io, fd, f->window, count, offset);
    for (uint32_t at = 0; err == CR_ERR_CORRUPT && at < count; at += BLOCK) {
        const size_t some = cr_min(BLOCK, count - at);
        if (cr_files_read_all(io, fd, f->window + at, some, offset + at) != CR_OK)
            memset(f->window + at, 0, some);
    }
    return err == CR_OK || err == CR_ERR_CORRUPT;
}

static bool search_records(struct cr_found_leaves *f, int fd, uint32_t file, uint32_t end)
{
    for (uint32_t offset = CR_BATCH_FILE_HEADER_BYTES, at = 0; offset < end; offset += at) {
        const uint32_t count = (uint32_t)cr_min(end - offset, WINDOW_BYTES);
        const uint32_t whole = offset + count == end ? count : count - CR_BATCH_RECORD_BYTES_MAX;
        if (!read_window(f, fd, offset, count)) return false;
        for (at = 0; at < whole;) {
            struct cr_batch_record record;
            const uint32_t bytes = cr_batch_record_read(f->window + at, count - at, &record);
            const bool is_record =
                bytes > 0 && bytes < CR_BATCH_RECORD_BYTES_MAX && looks_true(&record);
            if (is_record && !note_record(f, &record, cr_place(file, offset + at, bytes)))
                return false;
            at += is_record ? bytes : ALIGN;
        }
    }
    return true;
}

static bool search_file(struct cr_found_leaves *f, uint32_t file, uint32_t end)
{
    const struct cr_files *io = f->db->options.io;
    char name[16];
    (void)snprintf(name, sizeof name, "%08" PRIu32 ".dat", file);
    const int fd = cr_files_open(io, f->db->folder, name, O_RDONLY);
    if (fd < 0) return errno == ENOENT;
    const int64_t size = cr_files_size(io, fd);
    const bool is_read =
        size >= 0 && search_records(f, fd, file, (uint32_t)cr_min(end, (uint64_t)size));
    cr_files_close(io, fd);
    return is_read;
}

static int by_key(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

struct cr_found_leaves *cr_found_leaves_search(const struct cr_state_db *db,
                                               const struct cr_tree_page_parts *parts,
                                               struct cr_batch_point end, uint64_t commit)
{
    struct cr_found_leaves *f = calloc(1, sizeof *f);
    if (f == NULL) return NULL;
    f->db = db;
    f->parts = parts;
    f->commit = commit;
    for (uint32_t age = 0; age < cr_min(end.file, CR_STATE_FILES_MAX); age++) {
        if (search_file(f, end.file - age, age == 0 ? end.offset : CR_BATCH_FILE_BYTES)) continue;
        free(f);
        return NULL;
    }
    qsort(f->keys, f->count, sizeof *f->keys, by_key);
    return f;
}

/* ---- leaves ---- */

/* Given a `digest`, the record must have it, apart from one bit that a later read corrects. */
static bool make_leaf(const struct cr_found_leaves *f, const struct key *key,
                      const struct cr_hash *digest, struct cr_tree_leaf *out)
{
    uint8_t bytes[CR_BATCH_RECORD_BYTES_MAX] __attribute__((uninitialized));
    struct cr_fingerprints fingerprints = {.secret = f->db->fingerprints.secret};
    struct cr_batch_record record;
    if (key->place == 0 || key->is_erased) return false;
    if (cr_batch_files_read(f->db->files, key->place, bytes, &record) != CR_OK) return false;
    if (digest != NULL && !cr_correct_entry(bytes, cr_place_bytes(key->place), digest->bytes))
        return false;
    (void)cr_batch_record_read(bytes, cr_place_bytes(key->place), &record);
    const struct cr_state_value value = {record.value, record.value_bytes};
    struct cr_hash pair[2] = {{{0}}, cr_state_digest_value(&value)};
    memcpy(pair[0].bytes, record.key, CR_HASH_BYTES);
    *out = (struct cr_tree_leaf){.prefix = cr_tree_prefix_of(record.key), .place = key->place};
    cr_state_digest_leaves(&(const uint8_t *){pair[0].bytes}, 1, &out->digest);
    cr_fingerprints_add(&fingerprints, &pair[0], value, &out->fingerprint);
    cr_fingerprints_flush(&fingerprints);
    return true;
}

uint32_t cr_found_leaves_of_part(const struct cr_found_leaves *f, const struct cr_tree_part *part,
                                 struct cr_tree_leaf *out, uint32_t max)
{
    uint32_t count = 0;
    for (const struct key *key = f->keys; key < f->keys + f->count && count < max; key++)
        if (is_in_part(part, key->key.bytes) && !key->is_expired)
            count += make_leaf(f, key, NULL, &out[count]);
    return cr_tree_part_has(part, out, count) ? count : 0;
}

bool cr_found_leaves_complete(const struct cr_found_leaves *f, struct cr_tree_leaf *leaf)
{
    const struct cr_hash digest = leaf->digest;
    for (const struct key *key = f->keys; key < f->keys + f->count; key++)
        if (cr_tree_prefix_of(key->key.bytes) == leaf->prefix)
            return make_leaf(f, key, &digest, leaf);
    return false;
}
