/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/write_cache.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "crypto/hash.h"
#include "crypto/sha256.h"

/* The entry of a PUT is a string with the used bytes of its struct. */
enum {
    PUT_HEADER_BYTES = offsetof(struct cr_proven_put, value),
    BUCKET_BYTES = 2,
    FINGERPRINT_BYTES = 16
};

struct name {
    char bytes[CR_HASH_BYTES];
};

/* `detail` tells apart the writes of one key in one commit. */
static struct name name_entry(uint8_t op_type, uint64_t commit, struct cr_state_value key,
                              const struct cr_hash *detail)
{
    uint8_t bytes[1 + sizeof commit + CR_HASH_BYTES + CR_STATE_KEY_BYTES_MAX];
    struct cr_writer input = cr_writer_of(bytes, sizeof bytes);
    struct name name;
    cr_write_le(&input, op_type, 1);
    cr_write_le(&input, commit, sizeof commit);
    cr_write_hash(&input, detail);
    cr_write_bytes(&input, key.bytes, key.count);
    memcpy(name.bytes, cr_hash_of(bytes, input.position).bytes, sizeof name);
    return name;
}

static struct name name_with_author(struct name name, const struct cr_hash *author)
{
    uint8_t bytes[sizeof name + CR_HASH_BYTES];
    memcpy(mempcpy(bytes, name.bytes, sizeof name), author->bytes, CR_HASH_BYTES);
    memcpy(name.bytes, cr_hash_of(bytes, sizeof bytes).bytes, sizeof name);
    return name;
}

static bool has_fingerprint(const struct cr_write_cache *cache, struct name name)
{
    const json_t *bucket = json_object_getn(cache->fingerprints, name.bytes, BUCKET_BYTES);
    return bucket != NULL && memmem(json_string_value(bucket), json_string_length(bucket),
                                    name.bytes + BUCKET_BYTES, FINGERPRINT_BYTES) != NULL;
}

static void add_fingerprint(struct cr_write_cache *cache, struct name name)
{
    if (++cache->fingerprints_count % CR_FINGERPRINTS_MAX == 0)
        json_object_clear(cache->fingerprints);
    const json_t *bucket = json_object_getn(cache->fingerprints, name.bytes, BUCKET_BYTES);
    const size_t count = json_string_length(bucket);
    char *bytes = malloc(count + FINGERPRINT_BYTES);
    if (bytes == NULL) return;
    if (count > 0) memcpy(bytes, json_string_value(bucket), count);
    memcpy(bytes + count, name.bytes + BUCKET_BYTES, FINGERPRINT_BYTES);
    json_object_setn_new_nocheck(cache->fingerprints, name.bytes, BUCKET_BYTES,
                                 json_stringn_nocheck(bytes, count + FINGERPRINT_BYTES));
    free(bytes);
}

void cr_write_cache_open(struct cr_write_cache *cache, size_t value_bytes_max)
{
    if (cache->entries != NULL) return;
    json_decref(cache->fingerprints);
    *cache = (struct cr_write_cache){json_object(), json_object(), CR_CACHED_WRITES_MAX,
                                     .value_bytes_max = value_bytes_max};
}

void cr_write_cache_close(struct cr_write_cache *cache)
{
    json_decref(cache->entries);
    json_decref(cache->fingerprints);
    if (cache->has_file) (void)close(cache->file);
    *cache = (struct cr_write_cache){0};
}

/* Returns where the value ends in the file, or 0. */
static size_t spill(struct cr_write_cache *cache, const uint8_t *value, size_t count)
{
    if (cache->value_bytes_max == 0 || cache->file_bytes + count > CR_SPILLED_BYTES_MAX) return 0;
    if (!cache->has_file) {
        const char *folder = getenv("TMPDIR");
        if (folder == NULL || folder[0] == 0) folder = "/tmp";
        cache->file = open(folder, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
        cache->has_file = cache->file >= 0;
    }
    if (!cache->has_file ||
        pwrite(cache->file, value, count, (off_t)cache->file_bytes) != (ssize_t)count)
        return 0;
    cache->file_bytes += count;
    return cache->file_bytes;
}

static bool read_spilled(const struct cr_write_cache *cache, const struct cr_hash *value_sha256,
                         struct cr_proven_put *put)
{
    const off_t start = (off_t)(put->file_end - put->value_bytes);
    if (pread(cache->file, put->value, put->value_bytes, start) != (ssize_t)put->value_bytes)
        return false;
    const struct cr_hash hash = cr_sha256(put->value, put->value_bytes);
    return cr_hash_equal(&hash, value_sha256);
}

static void add_put(struct cr_write_cache *cache, const struct cr_receipt *r,
                    const struct cr_applied *applied)
{
    const struct cr_op *op = &applied->op;
    const struct cr_state_value key = {op->key, op->key_bytes};
    struct cr_applied last;
    if (!cr_receipt_find_put(r, key, &last) || last.number != applied->number) return;
    const struct cr_hash hash = cr_sha256(op->value, op->value_bytes);
    const struct name name = name_entry(CR_OP_PUT, r->leaf.commit_index, key, &hash);
    if (json_object_getn(cache->entries, name.bytes, sizeof name) != NULL) return;
    if (json_object_size(cache->entries) >= cache->entries_max) {
        add_fingerprint(cache, name_with_author(name, &applied->account));
        return;
    }

    struct cr_proven_put put = {applied->account, r->leaf.id, .commit = r->leaf.commit_index};
    put.has_value = cache->value_bytes + op->value_bytes <= cache->value_bytes_max;
    put.value_bytes = op->value_bytes;
    if (!put.has_value) put.file_end = spill(cache, op->value, op->value_bytes);
    const size_t kept_bytes = put.has_value ? op->value_bytes : 0;
    if (kept_bytes > 0) memcpy(put.value, op->value, kept_bytes);
    json_t *entry = json_stringn_nocheck((const char *)&put, PUT_HEADER_BYTES + kept_bytes);
    if (json_object_setn_new_nocheck(cache->entries, name.bytes, sizeof name, entry) == 0)
        cache->value_bytes += kept_bytes;
}

void cr_write_cache_add(struct cr_write_cache *cache, const struct cr_receipt *r)
{
    struct cr_applied applied;
    if (cache->entries == NULL) return;
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        if (applied.op.type == CR_OP_PUT) add_put(cache, r, &applied);
        if (applied.op.type != CR_OP_GIVE) continue;
        const struct cr_state_value key = {applied.op.key, applied.op.key_bytes};
        add_fingerprint(cache, name_entry(CR_OP_GIVE, r->leaf.commit_index, key, &r->leaf.id));
    }
}

bool cr_write_cache_take_put(struct cr_write_cache *cache, uint64_t commit,
                             struct cr_state_value key, const struct cr_hash *value_sha256,
                             struct cr_proven_put *out)
{
    const struct name name = name_entry(CR_OP_PUT, commit, key, value_sha256);
    const json_t *entry = json_object_getn(cache->entries, name.bytes, sizeof name);
    if (entry == NULL) return false;
    memcpy(out, json_string_value(entry), json_string_length(entry));
    const size_t kept_bytes = json_string_length(entry) - PUT_HEADER_BYTES;
    CR_ASSERT(kept_bytes <= cache->value_bytes);
    cache->value_bytes -= kept_bytes;
    if (out->file_end > 0) out->has_value = read_spilled(cache, value_sha256, out);
    json_object_deln(cache->entries, name.bytes, sizeof name);
    return true;
}

bool cr_write_cache_knows_put(const struct cr_write_cache *cache, uint64_t commit,
                              struct cr_state_value key, const struct cr_hash *value_sha256,
                              const struct cr_hash *author)
{
    const struct name name = name_entry(CR_OP_PUT, commit, key, value_sha256);
    return has_fingerprint(cache, name_with_author(name, author));
}

bool cr_write_cache_knows_give(const struct cr_write_cache *cache, uint64_t commit,
                               struct cr_state_value key, const struct cr_hash *transaction)
{
    return has_fingerprint(cache, name_entry(CR_OP_GIVE, commit, key, transaction));
}
