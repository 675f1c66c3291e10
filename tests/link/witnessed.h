/* SPDX-License-Identifier: Apache-2.0 */
/* witnessed.h: a state of the source with a few entries, and imports with their witnesses. Each
 * proof has DEPTH siblings, because subtrees without a known key have invented digests. */
#ifndef CR_TESTS_LINK_WITNESSED_H
#define CR_TESTS_LINK_WITNESSED_H

#include "ledger/authorship.h"
#include "ledger/named_entry.h"
#include "link/testing/source.h"

static struct {
    uint32_t count;
    struct known {
        struct cr_hash key;
        bool is_witness;
        uint32_t count; /* 0: it is absent */
        uint8_t bytes[512];
    } list[32];
    size_t last_witness_at; /* in the bundle */
} entries;

static inline struct known *find_known(const struct cr_hash *key)
{
    for (uint32_t i = 0; i < entries.count; i++)
        if (cr_hash_equal(&entries.list[i].key, key)) return &entries.list[i];
    assert_true(entries.count < CR_COUNT_OF(entries.list));
    entries.list[entries.count] = (struct known){.key = *key};
    return &entries.list[entries.count++];
}

static inline void put_known(void *unused, const struct cr_hash *key, const uint8_t *bytes,
                             uint32_t count)
{
    (void)unused;
    struct known *known = find_known(key);
    assert_true(count <= sizeof known->bytes);
    memcpy(known->bytes, bytes, count);
    known->count = count;
}

static inline bool get_known(void *unused, const struct cr_hash *key, struct cr_state_value *out)
{
    (void)unused;
    struct known *known = find_known(key);
    known->is_witness = true;
    *out = (struct cr_state_value){known->bytes, known->count};
    return known->count > 0;
}

static const struct cr_state known_state = {.get = get_known, .put = put_known};

/* The first `depth` bits of a key. */
static inline uint64_t path_of(const struct cr_hash *key, uint32_t depth)
{
    return (uint64_t)__builtin_bswap32((uint32_t)cr_load_le(key->bytes, 4)) >> (32 - depth);
}

static inline struct cr_hash digest_at(uint64_t path, uint32_t depth)
{
    const struct known *below = NULL;
    for (uint32_t i = 0; i < entries.count; i++)
        if (path_of(&entries.list[i].key, depth) == path) below = &entries.list[i];
    if (below == NULL) return cr_hash_of(&depth, sizeof depth);
    if (depth == DEPTH && below->count == 0) return (struct cr_hash){{0}};
    if (depth == DEPTH) return naive_entry(&below->key, below->bytes, below->count).leaf;
    const struct cr_hash left = digest_at(2 * path, depth + 1);
    const struct cr_hash right = digest_at(2 * path + 1, depth + 1);
    return naive_node(&left, &right, false);
}

static inline struct cr_state_value prove_known(const struct known *known, uint8_t *out)
{
    struct cr_writer proof = {out, CR_STATE_PROOF_BYTES_MAX, CR_STATE_PROOF_HEAD_BYTES};
    cr_state_proof_head(known->count > 0 ? CR_STATE_PROOF_PRESENT : CR_STATE_PROOF_EMPTY, DEPTH,
                        out);
    for (uint32_t depth = DEPTH; depth > 0; depth--) {
        const struct cr_hash sibling = digest_at(path_of(&known->key, depth) ^ 1, depth);
        cr_write_hash(&proof, &sibling);
    }
    return (struct cr_state_value){out, (uint32_t)proof.position};
}

/* An import of the key as of a new commit. Returns where its witnesses begin in the bundle. */
static inline size_t write_witnessed(const char *key, uint32_t signers)
{
    static struct fact fact;
    struct cr_entry_record record;
    const struct cr_state_value name = {(const uint8_t *)key, (uint32_t)strlen(key)};
    const struct cr_hash entry_key = cr_entry_key(CR_ENTRY_RECORD, name.bytes, name.count);
    const struct known *known = find_known(&entry_key);
    const bool exists = cr_entry_decode_record(known->bytes, known->count, &record) == CR_OK;
    (void)cr_authorship_find(&known_state, name, exists ? &record : NULL, false);

    fact =
        (struct fact){.key = key, .summary = next_summary(), .entry = {known->bytes, known->count}};
    fact.summary.top = digest_at(0, 0);
    fact.proof = prove_known(known, fact.proof_bytes);
    write_import(&fact, signers, 1);
    const size_t witnesses_at = bundle.out.position;
    for (struct known *each = entries.list; each < entries.list + entries.count; each++) {
        if (!each->is_witness) continue;
        const struct cr_state_value proof = prove_known(each, fact.proof_bytes);
        each->is_witness = false;
        entries.last_witness_at = bundle.out.position;
        cr_write_hash(&bundle.out, &each->key);
        write_sized(&bundle.out, proof.bytes, proof.count);
        write_sized(&bundle.out, each->bytes, each->count);
    }
    return witnesses_at;
}

/* ---- entries ---- */

static inline struct cr_entry_name named(enum cr_named_kind kind, const char *name)
{
    return (struct cr_entry_name){kind, name, (uint32_t)strlen(name)};
}

/* Its value is "cleared", and its version a new commit. */
static inline void put_record(const char *key, const struct cr_hash *owner)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_entry_record record = {.owner = *owner,
                                           .version = ++source.commit,
                                           .key = (const uint8_t *)key,
                                           .key_bytes = (uint32_t)strlen(key),
                                           .value = (const uint8_t *)"cleared",
                                           .value_bytes = 7};
    const struct cr_hash name = cr_entry_key(CR_ENTRY_RECORD, record.key, record.key_bytes);
    put_known(NULL, &name, bytes, cr_entry_encode_record(&record, bytes));
}

static inline void give_record(const char *key, const struct cr_hash *writer,
                               const struct cr_hash *owner)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_hash value = cr_hash_of("cleared", 7);
    struct cr_writer entry = cr_named_begin(named(CR_ENTRY_WRITER, key), bytes);
    put_record(key, owner);
    cr_write_hash(&entry, writer);
    cr_write_le(&entry, source.commit, 8);
    cr_write_hash(&entry, &value);
    cr_named_put(&known_state, &entry);
}

static inline void reserve(const char *prefix, const struct cr_hash *owner, uint64_t depth)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(named(CR_ENTRY_PREFIX, prefix), bytes);
    cr_write_hash(&entry, owner);
    cr_write_le(&entry, depth, 1);
    cr_named_put(&known_state, &entry);
}

static inline void enrol(const struct cr_hash *account, const struct cr_hash *organisation,
                         bool leaves)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_ENROLMENT, account), bytes);
    cr_write_hash(&entry, organisation);
    if (leaves) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, ++source.commit, 8);
    }
    cr_named_put(&known_state, &entry);
}

static inline void begin_protocol_3(void)
{
    uint8_t body[8];
    cr_store_le(body, source.commit, sizeof body);
    cr_named_put_body(&known_state, named(CR_ENTRY_WRITER, ""), body, sizeof body);
}

#endif
