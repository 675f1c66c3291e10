/* SPDX-License-Identifier: Apache-2.0 */
/* mend_places.c: a peer knows the leaves of a lost page, but not where this node has their entries.
 * The rest of the page shows that for most of them. The others are searched in the files. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/tree/tree_mend.h"
#include "store/state/correct.h"
#include "store/state/state_internal.h"

struct search {
    const struct cr_state_db *db;
    struct cr_tree_leaf *leaves;
    uint32_t count;
    uint64_t shared_bits, shared; /* all their prefixes have these */
    struct cr_fingerprints fingerprints;
    uint8_t *batch;
};

/* The leaf gets what it does not have from its digest, if this is its record. */
static void offer(struct search *s, struct cr_tree_leaf *leaf, uint64_t place, const uint8_t *bytes)
{
    struct cr_batch_record record;
    struct cr_hash key;
    if (!cr_record_is_entry(bytes, cr_place_bytes(place), leaf->digest.bytes)) return;
    (void)cr_batch_record_read(bytes, cr_place_bytes(place), &record);
    memcpy(key.bytes, record.key, CR_HASH_BYTES);
    leaf->place = place;
    leaf->prefix = cr_tree_prefix_of(key.bytes);
    cr_fingerprints_add(&s->fingerprints, &key,
                        (struct cr_state_value){record.value, record.value_bytes},
                        &leaf->fingerprint);
    cr_fingerprints_flush(&s->fingerprints);
}

static void try_place(struct search *s, struct cr_tree_leaf *leaf, uint64_t place)
{
    uint8_t bytes[CR_BATCH_RECORD_BYTES_MAX] __attribute__((uninitialized));
    struct cr_batch_record record;
    if (cr_place_bytes(place) > 0 &&
        cr_batch_files_read(s->db->files, place, bytes, &record) == CR_OK)
        offer(s, leaf, place, bytes);
}

/* A later copy of an entry replaces an earlier one, but files are searched from the newest on. */
static bool search_batch(struct search *s, uint32_t file, uint32_t offset, uint32_t bytes)
{
    for (uint32_t at = CR_BATCH_HEADER_BYTES, count; at < bytes; at += count) {
        struct cr_batch_record record;
        count = cr_batch_record_read(s->batch + at, bytes - at, &record);
        if (count == 0) return false;
        if (record.kind != CR_BATCH_ENTRY || record.key_bytes != CR_HASH_BYTES) continue;
        if ((cr_tree_prefix_of(record.key) & s->shared_bits) != s->shared) continue;
        for (struct cr_tree_leaf *leaf = s->leaves; leaf < s->leaves + s->count; leaf++)
            if (leaf->place == 0 || cr_place_file(leaf->place) == file)
                offer(s, leaf, cr_place(file, offset + at, count), s->batch + at);
    }
    return true;
}

static bool search_batches(struct search *s, int fd, uint32_t file, uint32_t end)
{
    const struct cr_files *io = s->db->options.io;
    uint8_t header[CR_BATCH_HEADER_BYTES];
    for (uint32_t at = CR_BATCH_FILE_HEADER_BYTES, bytes; at + sizeof header <= end; at += bytes) {
        if (cr_files_read_all(io, fd, header, sizeof header, at) != CR_OK) return false;
        bytes = (uint32_t)cr_load_le(header + CR_BATCH_CHECK_BYTES, 4);
        if (bytes < sizeof header || bytes > end - at)
            break; /* zeros or old bytes follow the end */
        uint8_t *batch = realloc(s->batch, bytes);
        if (batch == NULL) return false;
        s->batch = batch;
        if (cr_files_read_all(io, fd, batch, bytes, at) != CR_OK) return false;
        if (!search_batch(s, file, at, bytes)) return false;
    }
    return true;
}

/* False: it is damaged, so an older file could give a copy that is dead. */
static bool search_file(struct search *s, uint32_t file, uint32_t end)
{
    const struct cr_files *io = s->db->options.io;
    char name[16];
    (void)snprintf(name, sizeof name, "%08" PRIu32 ".dat", file);
    const int fd = cr_files_open(io, s->db->folder, name, O_RDONLY);
    if (fd < 0) return errno == ENOENT;
    const int64_t size = cr_files_size(io, fd);
    const bool is_sound =
        size >= 0 && search_batches(s, fd, file, (uint32_t)cr_min(end, (uint64_t)size));
    cr_files_close(io, fd);
    return is_sound;
}

static bool are_all_placed(const struct search *s)
{
    for (uint32_t i = 0; i < s->count; i++)
        if (s->leaves[i].place == 0) return false;
    return true;
}

bool cr_mend_find_places(const struct cr_state_db *db, struct cr_batch_point end, uint32_t depth,
                         const struct cr_tree_leaf *remains, struct cr_tree_leaf *leaves,
                         uint32_t count)
{
    struct search s = {.db = db,
                       .leaves = leaves,
                       .count = count,
                       .shared_bits = ~(UINT64_MAX >> depth),
                       .fingerprints.secret = db->fingerprints.secret};
    s.shared = leaves[0].prefix & s.shared_bits;
    for (uint32_t i = 0; i < count; i++)
        try_place(&s, &leaves[i], remains[i].place);
    for (uint32_t age = 0; age < cr_min(end.file, CR_STATE_FILES_MAX) && !are_all_placed(&s);
         age++) {
        if (search_file(&s, end.file - age, age == 0 ? end.offset : CR_BATCH_FILE_BYTES)) continue;
        free(s.batch);
        return false;
    }
    free(s.batch);
    return are_all_placed(&s);
}
