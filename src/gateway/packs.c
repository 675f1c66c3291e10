/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/packs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "wire/cursor.h"

enum {
    HEAD_BYTES = 2 * 8 + 5 * 4 + 3,
    PACK_HEAD_BYTES = CR_HASH_BYTES + 8,
    POSTING_BYTES = 8,
    BUCKET_POSTINGS = 96, /* at most, on average */
    BUCKET_POSTINGS_MAX = 2048,
    PACK_WEIGHT = 16, /* a start reads a pack in the time of so many keys */
    SWEEP_PACE = 2,   /* a sweep ends within half a window */
    WINDOW_LOG2_MIN = 11,
    BUCKETS_LOG2_MAX = 30,
};

_Static_assert(sizeof(struct cr_pack_row) == 48, "rows are stored as they are");

/* This pack has a key with this print. */
struct cr_posting {
    uint32_t print, pack; /* 0: none */
};

/* It lies between the rows of shared transactions and those of idempotency keys. */
static const struct cr_hash head_key = {.bytes[7] = 1};

/* In big-endian, so that new rows are appended to their kind. */
static struct cr_hash with_number(struct cr_hash key, uint64_t number)
{
    for (uint32_t i = 0; i < 8; i++)
        key.bytes[CR_HASH_BYTES - 1 - i] = (uint8_t)(number >> 8 * i);
    return key;
}

static struct cr_hash pack_key(uint32_t number)
{
    return with_number((struct cr_hash){.bytes[CR_HASH_BYTES - 9] = 4}, number);
}

/* These are the last keys of the journal, because only there LMDB fills its pages. */
static struct cr_hash bucket_key(uint32_t generation, uint32_t bucket)
{
    struct cr_hash key;
    memset(key.bytes, 0xff, sizeof key.bytes);
    return with_number(key, (uint64_t)generation << 32 | bucket);
}

static struct cr_hash twin_of(struct cr_hash key)
{
    key.bytes[CR_HASH_BYTES - 1] ^= 1;
    return key;
}

/* A damaged row counts. */
static bool has_row(struct cr_journal *journal, struct cr_hash key)
{
    size_t count = SIZE_MAX;
    return cr_journal_get(journal, &key, NULL, &count) != NULL || count > 0;
}

/* With packs, new transactions lie apart, so that the search for a new key touches few pages. */
struct cr_hash cr_shared_outcome_key(struct cr_journal *journal, const struct cr_hash *id)
{
    struct cr_hash key = *id;
    if (has_row(journal, head_key) && !has_row(journal, twin_of(key))) memset(key.bytes, 0, 8);
    return key;
}

struct cr_hash cr_shared_bytes_key(struct cr_journal *journal, const struct cr_hash *id)
{
    return twin_of(cr_shared_outcome_key(journal, id));
}

/* Callers do not know the salt, so they cannot choose keys that meet in one bucket. */
static uint32_t print_of(const struct cr_packs_head *head, const uint8_t *name)
{
    return (uint32_t)(cr_load_le(name, 8) * head->salt >> 32);
}

static uint32_t top_bits(uint32_t print, uint32_t count)
{
    return (uint32_t)((uint64_t)print << count >> 32);
}

/* ---- rows ---- */

static const char *write_head(struct cr_journal *journal, const struct cr_packs_head *head)
{
    uint8_t bytes[HEAD_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_le(&writer, head->salt, 8);
    cr_write_le(&writer, head->keys, 8);
    cr_write_le(&writer, head->packs, 4);
    cr_write_le(&writer, head->indexed, 4);
    cr_write_le(&writer, head->sweeping, 4);
    cr_write_le(&writer, head->swept, 4);
    cr_write_le(&writer, head->generation, 4);
    cr_write_le(&writer, head->window_log2, 1);
    cr_write_le(&writer, head->buckets_log2, 1);
    cr_write_le(&writer, head->next_buckets_log2, 1);
    return cr_journal_put(journal, &head_key, bytes, sizeof bytes);
}

static const char *read_head(struct cr_journal *journal, struct cr_packs_head *head)
{
    struct cr_journal_value value;
    const char *fault = cr_journal_view(journal, &head_key, &value);
    *head = (struct cr_packs_head){0};
    if (fault) return fault;
    if (!value.bytes && has_row(journal, pack_key(1))) return cr_journal_damage;
    if (!value.bytes) return cr_journal_confirm_absence(journal, &head_key);
    if (value.count != HEAD_BYTES) return cr_journal_damage;
    struct cr_reader reader = cr_reader_of(value.bytes, value.count);
    head->salt = cr_read_le(&reader, 8);
    head->keys = cr_read_le(&reader, 8);
    head->packs = (uint32_t)cr_read_le(&reader, 4);
    head->indexed = (uint32_t)cr_read_le(&reader, 4);
    head->sweeping = (uint32_t)cr_read_le(&reader, 4);
    head->swept = (uint32_t)cr_read_le(&reader, 4);
    head->generation = (uint32_t)cr_read_le(&reader, 4);
    head->window_log2 = (uint8_t)cr_read_le(&reader, 1);
    head->buckets_log2 = (uint8_t)cr_read_le(&reader, 1);
    head->next_buckets_log2 = (uint8_t)cr_read_le(&reader, 1);
    const bool is_valid =
        head->salt % 2 == 1 && head->indexed <= head->packs && head->sweeping <= head->packs &&
        head->window_log2 >= WINDOW_LOG2_MIN && head->window_log2 <= CR_PACKS_WINDOW_LOG2 &&
        head->buckets_log2 <= head->next_buckets_log2 &&
        head->next_buckets_log2 <= BUCKETS_LOG2_MAX && head->swept >> head->next_buckets_log2 == 0;
    return is_valid ? NULL : cr_journal_damage;
}

struct stored_pack {
    const uint8_t *head;
    const struct cr_pack_row *rows;
    uint32_t count;
};

static const char *read_pack(struct cr_journal *journal, uint32_t number, struct stored_pack *out)
{
    const struct cr_hash key = pack_key(number);
    struct cr_journal_value value;
    const char *fault = cr_journal_view(journal, &key, &value);
    if (fault) return fault;
    const size_t count = (value.count - PACK_HEAD_BYTES) / sizeof *out->rows;
    if (count > CR_SHARED_WRITES_MAX || value.count != PACK_HEAD_BYTES + count * sizeof *out->rows)
        return cr_journal_damage;
    *out = (struct stored_pack){value.bytes, (const void *)(value.bytes + PACK_HEAD_BYTES),
                                (uint32_t)count};
    return NULL;
}

static const char *write_pack(struct cr_journal *journal, uint32_t number,
                              const struct cr_pack *pack)
{
    uint8_t bytes[PACK_HEAD_BYTES + sizeof pack->rows] __attribute__((uninitialized));
    const struct cr_hash key = pack_key(number);
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&writer, pack->id.bytes, CR_HASH_BYTES);
    cr_write_le(&writer, pack->valid_until, 8);
    cr_write_bytes(&writer, pack->rows, pack->count * sizeof *pack->rows);
    return cr_journal_put(journal, &key, bytes, writer.position);
}

static const char *read_bucket(struct cr_journal *journal, uint32_t generation, uint32_t bucket,
                               struct cr_journal_value *out)
{
    const struct cr_hash key = bucket_key(generation, bucket);
    *out = (struct cr_journal_value){0};
    if (generation == 0) return NULL;
    const char *fault = cr_journal_view(journal, &key, out);
    if (fault) return fault;
    return out->bytes && out->count % POSTING_BYTES == 0 ? NULL : cr_journal_damage;
}

static struct cr_posting posting_at(struct cr_journal_value bucket, size_t offset)
{
    return (struct cr_posting){(uint32_t)cr_load_le(bucket.bytes + offset, 4),
                               (uint32_t)cr_load_le(bucket.bytes + offset + 4, 4)};
}

/* ---- the table in memory. It is ordered by the prints, apart from collisions ---- */

static uint32_t count_slots(const struct cr_packs *packs)
{
    return UINT32_C(2) << packs->head.window_log2;
}

static uint32_t first_slot(const struct cr_packs *packs, uint32_t print)
{
    return top_bits(print, packs->head.window_log2 + 1U);
}

static struct cr_posting *slot_at(const struct cr_packs *packs, uint32_t slot)
{
    return &packs->table[slot & (count_slots(packs) - 1)];
}

static const char *load_next_pack(struct cr_packs *packs)
{
    static const uint8_t no_name[CR_TX_CLIENT_ID_BYTES];
    struct stored_pack pack;
    const char *fault = read_pack(packs->journal, packs->loaded + 1, &pack);
    if (fault) return fault;
    if (packs->weight + pack.count >= count_slots(packs)) return cr_journal_damage;
    packs->loaded++;
    packs->weight += PACK_WEIGHT + pack.count;
    for (const struct cr_pack_row *row = pack.rows; row < pack.rows + pack.count; row++) {
        if (memcmp(row->name, no_name, sizeof no_name) == 0) continue;
        const uint32_t print = print_of(&packs->head, row->name);
        uint32_t slot = first_slot(packs, print);
        while (slot_at(packs, slot)->pack != 0)
            slot++;
        *slot_at(packs, slot) = (struct cr_posting){print, packs->loaded};
    }
    return NULL;
}

void cr_packs_free(struct cr_packs *packs)
{
    free(packs->table);
    struct cr_journal *journal = packs->journal;
    memset(packs, 0, sizeof *packs);
    packs->journal = journal;
}

/* Takes in what any process has committed. Memory never has what a group could still discard. */
static const char *catch_up(struct cr_packs *packs)
{
    const uint64_t version = cr_journal_version(packs->journal) + 1;
    struct cr_packs_head head;
    if (packs->version == version) return NULL;
    const char *fault = read_head(packs->journal, &head);
    if (fault) return fault;
    if (head.indexed != packs->head.indexed || head.salt != packs->head.salt ||
        head.window_log2 != packs->head.window_log2)
        cr_packs_free(packs);
    packs->head = head;
    if (head.salt != 0 && !packs->table) {
        packs->table = calloc(count_slots(packs), sizeof *packs->table);
        if (!packs->table) return "out of memory";
        packs->loaded = head.indexed;
    }
    while (!fault && packs->loaded < head.packs)
        fault = load_next_pack(packs);
    packs->version = fault ? 0 : version;
    return fault;
}

/* ---- finding ---- */

static const char *search_pack(struct cr_journal *journal, uint32_t number,
                               const struct cr_hash *name, struct cr_packed_write *out)
{
    struct stored_pack pack;
    const char *fault = read_pack(journal, number, &pack);
    for (uint32_t i = 0; !fault && i < pack.count; i++) {
        if (memcmp(pack.rows[i].name, name->bytes, sizeof pack.rows[i].name) != 0) continue;
        *out = (struct cr_packed_write){.exists = true,
                                        .request = pack.rows[i].request,
                                        .valid_until = cr_load_le(pack.head + CR_HASH_BYTES, 8),
                                        .operation = i};
        memcpy(out->id.bytes, pack.head, CR_HASH_BYTES);
    }
    return fault;
}

static const char *search_table(const struct cr_packs *packs, const struct cr_hash *name,
                                struct cr_packed_write *out)
{
    const uint32_t print = print_of(&packs->head, name->bytes);
    for (uint32_t slot = first_slot(packs, print); slot_at(packs, slot)->pack != 0; slot++) {
        if (slot_at(packs, slot)->print != print) continue;
        const char *fault = search_pack(packs->journal, slot_at(packs, slot)->pack, name, out);
        if (fault || out->exists) return fault;
    }
    return NULL;
}

static const char *search_index(const struct cr_packs *packs, const struct cr_hash *name,
                                struct cr_packed_write *out)
{
    const struct cr_packs_head *head = &packs->head;
    const uint32_t print = print_of(head, name->bytes);
    const bool is_swept = top_bits(print, head->next_buckets_log2) < head->swept;
    const uint32_t number =
        top_bits(print, is_swept ? head->next_buckets_log2 : head->buckets_log2);
    struct cr_journal_value bucket;
    const char *fault = read_bucket(packs->journal, head->generation + is_swept, number, &bucket);
    for (size_t at = 0; !fault && !out->exists && at < bucket.count; at += POSTING_BYTES) {
        const struct cr_posting posting = posting_at(bucket, at);
        if (posting.print == print) fault = search_pack(packs->journal, posting.pack, name, out);
    }
    return fault;
}

const char *cr_packs_find(struct cr_packs *packs, const struct cr_hash *name,
                          struct cr_packed_write *out)
{
    const char *fault = catch_up(packs);
    out->exists = false;
    if (fault || packs->head.salt == 0) return fault;
    fault = search_table(packs, name, out);
    /* A new key is searched again before it is packed. Until the table is emptied, the index gains
     * only what the table has. */
    struct cr_hash *missed =
        &packs->missed[cr_load_le(name->bytes, 4) % CR_COUNT_OF(packs->missed)];
    if (fault || out->exists || cr_hash_equal(missed, name)) return fault;
    fault = search_index(packs, name, out);
    if (!fault && !out->exists) *missed = *name;
    return fault;
}

/* ---- the sweep ---- */

static void write_posting(struct cr_writer *writer, struct cr_posting posting)
{
    if (writer->position == writer->count_max) return;
    cr_write_le(writer, posting.print, 4);
    cr_write_le(writer, posting.pack, 4);
}

/* The next bucket of the new index: its share of the old one, and of the table. */
static void merge_bucket(const struct cr_packs *packs, const struct cr_packs_head *head,
                         struct cr_journal_value old, struct cr_writer *writer)
{
    const uint32_t bits = head->next_buckets_log2;
    const uint32_t least = (uint32_t)((uint64_t)head->swept << (32 - bits));
    const uint32_t last = first_slot(packs, least | UINT32_MAX >> bits);
    const uint32_t first = first_slot(packs, least);
    for (size_t at = 0; at < old.count; at += POSTING_BYTES) {
        const struct cr_posting posting = posting_at(old, at);
        if (top_bits(posting.print, bits) == head->swept) write_posting(writer, posting);
    }
    for (uint32_t slot = first; slot <= last || slot_at(packs, slot)->pack != 0; slot++) {
        const struct cr_posting posting = *slot_at(packs, slot);
        if (posting.pack == 0 || posting.pack > head->sweeping) continue;
        if (top_bits(posting.print, bits) == head->swept) write_posting(writer, posting);
    }
}

/* A damaged bucket has no successor, so its keys stay refused and all others go on. */
static const char *sweep_bucket(const struct cr_packs *packs, struct cr_packs_head *head)
{
    uint8_t bytes[BUCKET_POSTINGS_MAX * POSTING_BYTES] __attribute__((uninitialized));
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    struct cr_journal_value old;
    const uint32_t split = head->next_buckets_log2 - head->buckets_log2;
    const uint32_t parent = head->swept >> split;
    const struct cr_hash old_key = bucket_key(head->generation, parent);
    const struct cr_hash key = bucket_key(head->generation + 1, head->swept);
    const char *fault = read_bucket(packs->journal, head->generation, parent, &old);
    if (!fault) merge_bucket(packs, head, old, &writer);
    if (!fault && writer.position < sizeof bytes)
        fault = cr_journal_put(packs->journal, &key, bytes, writer.position);
    if (fault && fault != cr_journal_damage) return fault;
    return ++head->swept >> split > parent ? cr_journal_erase(packs->journal, &old_key) : NULL;
}

static void begin_sweep(struct cr_packs_head *head)
{
    head->sweeping = head->packs;
    while (head->keys >> head->next_buckets_log2 > BUCKET_POSTINGS &&
           head->next_buckets_log2 < BUCKETS_LOG2_MAX)
        head->next_buckets_log2++;
}

static void end_sweep(struct cr_packs_head *head)
{
    head->indexed = head->sweeping;
    head->sweeping = head->swept = 0;
    head->generation++;
    head->buckets_log2 = head->next_buckets_log2;
}

/* Does the share of a pack with this weight. */
static const char *sweep(const struct cr_packs *packs, struct cr_packs_head *head, uint64_t weight)
{
    const uint64_t buckets = UINT64_C(1) << head->next_buckets_log2;
    const uint64_t share = (SWEEP_PACE * weight * buckets >> head->window_log2) + 1;
    const uint64_t end = cr_min(head->swept + share, buckets);
    const char *fault = NULL;
    while (!fault && head->swept < end)
        fault = sweep_bucket(packs, head);
    if (head->swept == buckets) end_sweep(head);
    return fault;
}

/* ---- adding ---- */

const char *cr_packs_exist(struct cr_packs *packs, bool *out)
{
    const char *fault = catch_up(packs);
    *out = packs->head.salt != 0;
    return fault;
}

const char *cr_packs_begin(struct cr_packs *packs, uint8_t window_log2)
{
    struct cr_packs_head head = {.window_log2 = window_log2, .next_buckets_log2 = 1};
    bool exist;
    CR_ASSERT(window_log2 >= WINDOW_LOG2_MIN && window_log2 <= CR_PACKS_WINDOW_LOG2);
    const char *fault = cr_packs_exist(packs, &exist);
    if (fault || exist) return fault;
    if (getrandom(&head.salt, sizeof head.salt, 0) != sizeof head.salt) return "no random bytes";
    head.salt |= 1;
    return write_head(packs->journal, &head);
}

const char *cr_packs_add(struct cr_packs *packs, const struct cr_pack *pack)
{
    const char *fault = catch_up(packs);
    struct cr_packs_head head = packs->head;
    if (fault) return fault;
    CR_ASSERT(head.salt != 0 && pack->count <= CR_SHARED_WRITES_MAX);
    if (head.packs == UINT32_MAX) return "it is full; name a new file";
    if (head.sweeping == 0 && packs->weight >> head.window_log2 > 0) begin_sweep(&head);
    if (head.sweeping > 0) fault = sweep(packs, &head, PACK_WEIGHT + pack->count);
    head.keys += pack->count;
    if (!fault) fault = write_pack(packs->journal, ++head.packs, pack);
    return fault ? fault : write_head(packs->journal, &head);
}
