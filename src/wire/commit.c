/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/commit.h"

#include <string.h>

#include "crypto/hash.h"
#include "wire/cursor.h"
#include "wire/ref.h"

enum {
    HEAD_BYTES = 4 + 2 + 1 + 1 + 8 + CR_HASH_BYTES + 8 + 4 + 4 + 8 + 8 + 2, /* up to the leaders */
    COUNT_BYTES = 4,                                                        /* of vertices */
    FLAG_CLOSING = 1,
    FLAGS_RECOVERY = 3,
    EXCLUDED_BYTES = CR_VALIDATORS_MAX / 8,
};

static const uint8_t tag[4] = {'C', 'C', 'M', '1'};

static bool is_known(enum cr_row row)
{
    switch (row) {
    case CR_ROW_CLASSIC:
    case CR_ROW_FAST: return true;
    }
    return false;
}

static bool is_well_formed(const struct cr_commit *commit)
{
    if (commit->index < 1 || !is_known(commit->row)) return false;
    if (commit->recovery) {
        return commit->closing && cr_epoch_is_recovery(commit->epoch + 1) &&
               commit->leaders_count == 0 && commit->vertices_count == 0;
    }
    return commit->leaders_count >= 1 && commit->leaders_count <= CR_VALIDATORS_MAX &&
           commit->vertices_count >= 1;
}

/* Returns the count of bytes: 0 unless it is a recovery. */
static size_t encode_excluded(const struct cr_commit *commit, uint8_t bytes[EXCLUDED_BYTES])
{
    if (!commit->recovery) return 0;
    for (size_t i = 0; i < EXCLUDED_BYTES / 8; i++)
        cr_store_le(bytes + 8 * i, commit->excluded.words[i], 8);
    return EXCLUDED_BYTES;
}

static void encode_head(const struct cr_commit *commit, uint8_t bytes[HEAD_BYTES])
{
    CR_ASSERT(is_well_formed(commit));
    struct cr_writer writer = cr_writer_of(bytes, HEAD_BYTES);
    cr_write_bytes(&writer, tag, sizeof tag);
    cr_write_le(&writer, CR_COMMIT_VERSION, 2);
    cr_write_le(&writer, commit->row, 1);
    cr_write_le(&writer, commit->recovery ? FLAGS_RECOVERY : commit->closing ? FLAG_CLOSING : 0, 1);
    cr_write_le(&writer, commit->index, 8);
    cr_write_hash(&writer, &commit->previous);
    cr_write_le(&writer, commit->epoch, 8);
    cr_write_le(&writer, commit->leader_round, 4);
    cr_write_le(&writer, commit->gc_round, 4);
    cr_write_le(&writer, commit->schedule, 8);
    cr_write_le(&writer, commit->timestamp_ms, 8);
    cr_write_le(&writer, commit->leaders_count, 2);
    CR_ASSERT(writer.position == HEAD_BYTES);
}

size_t cr_commit_bytes(const struct cr_commit *commit)
{
    return HEAD_BYTES + (size_t)commit->leaders_count * CR_REF_BYTES + COUNT_BYTES +
           (size_t)commit->vertices_count * CR_REF_BYTES + (commit->recovery ? EXCLUDED_BYTES : 0);
}

size_t cr_commit_encode(const struct cr_commit *commit, uint8_t *bytes, size_t bytes_max)
{
    uint8_t head[HEAD_BYTES], excluded[EXCLUDED_BYTES] = {0};
    encode_head(commit, head);
    struct cr_writer writer = cr_writer_of(bytes, bytes_max);
    cr_write_bytes(&writer, head, sizeof head);
    for (uint32_t i = 0; i < commit->leaders_count; i++)
        cr_write_ref(&writer, &commit->leaders[i]);
    cr_write_le(&writer, commit->vertices_count, COUNT_BYTES);
    for (uint32_t i = 0; i < commit->vertices_count; i++)
        cr_write_ref(&writer, &commit->vertices[i]);
    cr_write_bytes(&writer, excluded, encode_excluded(commit, excluded));
    CR_ASSERT(writer.position == cr_commit_bytes(commit));
    return writer.position;
}

static void add_refs(struct cr_hasher *hasher, const struct cr_ref *refs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint8_t bytes[CR_REF_BYTES];
        struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
        cr_write_ref(&writer, &refs[i]);
        cr_hasher_add(hasher, bytes, sizeof bytes);
    }
}

struct cr_hash cr_commit_digest(const struct cr_commit *commit)
{
    uint8_t head[HEAD_BYTES], excluded[EXCLUDED_BYTES] = {0};
    encode_head(commit, head);
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, head, sizeof head);
    add_refs(&hasher, commit->leaders, commit->leaders_count);
    cr_hasher_add_le(&hasher, commit->vertices_count, COUNT_BYTES);
    add_refs(&hasher, commit->vertices, commit->vertices_count);
    cr_hasher_add(&hasher, excluded, encode_excluded(commit, excluded));
    return cr_hasher_end(&hasher);
}

/* The fields before the lists. */
static enum cr_err read_head(struct cr_reader *reader, struct cr_commit *commit)
{
    const uint8_t *magic = cr_read_bytes(reader, sizeof tag);
    const uint32_t version = (uint32_t)cr_read_le(reader, 2);
    commit->row = (enum cr_row)cr_read_le(reader, 1);
    const uint32_t flags = (uint32_t)cr_read_le(reader, 1);
    commit->index = cr_read_le(reader, 8);
    commit->previous = cr_read_hash(reader);
    commit->epoch = cr_read_le(reader, 8);
    commit->leader_round = (uint32_t)cr_read_le(reader, 4);
    commit->gc_round = (uint32_t)cr_read_le(reader, 4);
    commit->schedule = cr_read_le(reader, 8);
    commit->timestamp_ms = cr_read_le(reader, 8);
    commit->leaders_count = (uint32_t)cr_read_le(reader, 2);
    commit->recovery = flags == FLAGS_RECOVERY;
    commit->closing = flags == FLAG_CLOSING || commit->recovery;
    if (reader->bad) return CR_ERR_TRUNCATED;
    if (memcmp(magic, tag, sizeof tag) != 0) return CR_ERR_MALFORMED;
    if (version != CR_COMMIT_VERSION) return CR_ERR_VERSION;
    return flags == 0 || commit->closing ? CR_OK : CR_ERR_MALFORMED;
}

enum cr_err cr_commit_open(const uint8_t *bytes, size_t count, struct cr_commit_view *out)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    struct cr_commit_view view = {.bytes = bytes, .bytes_count = count};
    struct cr_commit *head = &view.head;
    enum cr_err err = read_head(&reader, head);
    if (err != CR_OK) return err;
    view.leaders = cr_read_bytes(&reader, (size_t)head->leaders_count * CR_REF_BYTES);
    head->vertices_count = (uint32_t)cr_read_le(&reader, COUNT_BYTES);
    view.vertices = cr_read_bytes(&reader, (size_t)head->vertices_count * CR_REF_BYTES);
    for (size_t i = 0; head->recovery && i < EXCLUDED_BYTES / 8; i++)
        head->excluded.words[i] = cr_read_le(&reader, 8);
    err = cr_reader_end(&reader);
    if (err != CR_OK) return err;
    if (!is_well_formed(head)) return CR_ERR_MALFORMED;
    if (!cr_refs_are_well_formed(view.leaders, head->leaders_count)) return CR_ERR_MALFORMED;
    if (!cr_refs_are_well_formed(view.vertices, head->vertices_count)) return CR_ERR_MALFORMED;
    *out = view;
    return CR_OK;
}

struct cr_hash cr_commit_view_digest(const struct cr_commit_view *view)
{
    return cr_hash_of(view->bytes, view->bytes_count);
}

struct cr_ref cr_commit_view_leader(const struct cr_commit_view *view, uint32_t i)
{
    struct cr_ref ref;
    CR_ASSERT(i < view->head.leaders_count);
    cr_load_refs(view->leaders + (size_t)i * CR_REF_BYTES, 1, &ref);
    return ref;
}

struct cr_ref cr_commit_view_vertex(const struct cr_commit_view *view, uint32_t i)
{
    struct cr_ref ref;
    CR_ASSERT(i < view->head.vertices_count);
    cr_load_refs(view->vertices + (size_t)i * CR_REF_BYTES, 1, &ref);
    return ref;
}

enum cr_err cr_commit_decode(const uint8_t *bytes, size_t count, struct cr_ref *refs,
                             uint32_t refs_max, struct cr_commit *out)
{
    struct cr_commit_view view;
    const enum cr_err err = cr_commit_open(bytes, count, &view);
    if (err != CR_OK) return err;
    struct cr_commit *head = &view.head;
    if (head->leaders_count > refs_max || head->vertices_count > refs_max - head->leaders_count)
        return CR_ERR_TOO_BIG;
    cr_load_refs(view.leaders, head->leaders_count, refs);
    cr_load_refs(view.vertices, head->vertices_count, refs + head->leaders_count);
    head->leaders = refs;
    head->vertices = refs + head->leaders_count;
    *out = *head;
    return CR_OK;
}

struct cr_hash cr_epoch_origin(const struct cr_hash *genesis_id, const struct cr_epoch *epoch)
{
    static const char origin_tag[] = "creto/epoch-origin/1";
    if (epoch->index == 0) return *genesis_id;
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, origin_tag, sizeof origin_tag - 1);
    cr_hasher_add(&hasher, genesis_id->bytes, CR_HASH_BYTES);
    cr_hasher_add_le(&hasher, epoch->number, 8);
    cr_hasher_add_le(&hasher, epoch->index, 8);
    cr_hasher_add(&hasher, epoch->digest.bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, epoch->effects_digest.bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, epoch->committee.bytes, CR_HASH_BYTES);
    return cr_hasher_end(&hasher);
}
