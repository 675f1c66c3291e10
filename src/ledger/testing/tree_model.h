/* SPDX-License-Identifier: Apache-2.0 */
/* tree_model.h: a tree, and an array that gets the same changes. For unit tests. */
#ifndef CR_LEDGER_TESTING_TREE_MODEL_H
#define CR_LEDGER_TESTING_TREE_MODEL_H

#include "base/prng.h"
#include "base/testing/unit.h"
#include "ledger/testing/naive_tree.h"
#include "ledger/testing/tree_audit.h"
#include "ledger/testing/tree_disk.h"

enum {
    KEYS_MAX = 2000,
    ENOUGH = 16 * 1024 * 1024, /* bytes for nodes, with readers, too */
    NUMBER_BITS = 20,          /* of a place; the bits above tell versions of an entry apart */
};

/* Added to a place, it gives that of a copy. */
#define NEXT_COPY (UINT64_C(1) << 48)

/* The entry at a place, in 8 bytes. */
static inline uint64_t value_at(uint64_t place)
{
    return place % NEXT_COPY;
}

/* What happens to the pages after each change. */
static enum { ALL_LOADED, NONE_LOADED, SOME_LOADED } paging;

struct entries {
    const struct cr_hash *keys;
    uint64_t value;
};

struct model {
    uint32_t count;
    struct cr_hash keys[KEYS_MAX];
    uint64_t places[KEYS_MAX]; /* 0: not in the tree */
    uint64_t version;
    struct cr_prng prng; /* for paging */
    struct entries entries;
    struct cr_tree *tree;
    void *memory;
};

static struct model model;

static inline struct cr_tree_entry read_entry(void *context, uint64_t place,
                                              const struct cr_hash *digest)
{
    (void)digest;
    struct entries *entries = context;
    entries->value = value_at(place);
    const uint64_t number = place & ((1u << NUMBER_BITS) - 1);
    return (struct cr_tree_entry){
        &entries->keys[number],
        {.bytes = (const uint8_t *)&entries->value, .count = sizeof entries->value}};
}

/* Keys as in the ledger. `hostile`: each shares up to 29 bytes with the one before. */
static inline void start(uint32_t count, bool hostile, size_t tree_bytes)
{
    struct cr_prng prng = {count};
    memset(&model, 0, sizeof model);
    model.count = count;
    model.prng = prng;
    disk_clear();
    for (uint32_t i = 0; i < count; i++) {
        model.keys[i] = cr_hash_of(&i, sizeof i);
        if (!hostile || i == 0) continue;
        memcpy(model.keys[i].bytes, model.keys[i - 1].bytes, cr_prng_below(&prng, 30));
        model.keys[i].bytes[31] = (uint8_t)i; /* their ends differ */
        model.keys[i].bytes[30] = (uint8_t)(i >> 8);
    }
    model.entries.keys = model.keys;
    const struct cr_tree_source source = {&model.entries, read_entry, disk_read_page};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    assert_null(cr_tree_init(&arena, tree_bytes, &source));
    const size_t bytes = arena.bytes_used;
    model.memory = aligned_alloc(64, bytes);
    assert_non_null(model.memory);
    cr_arena_init(&arena, model.memory, bytes);
    model.tree = cr_tree_init(&arena, tree_bytes, &source);
}

static inline void end(void)
{
    audit_tree(model.tree);
    assert_int_equal(disk.mismatches, 0);
    free(model.memory);
}

/* Unloads, loads or renews the pages of random keys. */
static inline void shuffle_pages(uint32_t count)
{
    const struct cr_tree_source source = cr_tree_now(model.tree).source;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_hash *key = &model.keys[cr_prng_below(&model.prng, model.count)];
        const uint64_t choice = cr_prng_below(&model.prng, 8);
        if (choice == 0) assert_true(cr_tree_load(model.tree, &source, key));
        if (choice == 1) assert_true(cr_tree_renew(model.tree, key));
        if (choice >= 4) assert_true(cr_tree_unload(model.tree, &disk_store, key));
    }
}

static inline void apply(struct cr_tree_change *changes, uint32_t count)
{
    cr_tree_apply(model.tree, changes, count);
    if (paging == NONE_LOADED) assert_true(disk_unload_all(model.tree));
    if (paging == SOME_LOADED) shuffle_pages(1 + count / 4);
}

/* Changes the array, and returns the same change for the tree. */
static inline struct cr_tree_change next_change(uint64_t number, bool put)
{
    const uint64_t place = put ? ++model.version << NUMBER_BITS | number : 0;
    model.places[number] = place;
    return (struct cr_tree_change){
        .key = model.keys[number], .place = place, .fingerprint = ~place};
}

/* Puts or erases random entries, some of them twice. */
static inline void change_some(struct cr_prng *prng, uint32_t count, uint32_t puts_of_8)
{
    enum { BATCH_MAX = 200 };
    struct cr_tree_change changes[BATCH_MAX];
    uint64_t before[BATCH_MAX];
    assert_in_range(count, 1, BATCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t number = cr_prng_below(prng, model.count);
        const bool put = cr_prng_below(prng, 8) < puts_of_8;
        before[i] = model.places[number];
        changes[i] = next_change(number, put);
        changes[i].exists = i % 2 && before[i] != 0;
    }
    apply(changes, count);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(changes[i].place, before[i]);
}

static inline void change_one(uint32_t number, uint64_t place)
{
    struct cr_tree_change change = {.key = model.keys[number], .place = place};
    model.places[number] = place;
    apply(&change, 1);
}

static inline struct cr_hash top_of(const uint64_t *places)
{
    static struct naive_entry entries[KEYS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < model.count; i++) {
        if (places[i] == 0) continue;
        const uint64_t value = value_at(places[i]);
        entries[count++] = naive_entry(&model.keys[i], &value, sizeof value);
    }
    return naive_top(entries, count);
}

static inline void assert_top(const uint64_t *places, struct cr_hash top)
{
    const struct cr_hash expected = top_of(places);
    assert_memory_equal(&top, &expected, sizeof top);
}

struct seen {
    const uint64_t *places;
    uint32_t bits, count;
    struct cr_hash last;
};

static inline bool shares_bits(const struct cr_hash *a, const struct cr_hash *b, uint32_t bits)
{
    for (uint32_t bit = 0; bit < bits; bit++)
        if (cr_state_key_bit(a, bit) != cr_state_key_bit(b, bit)) return false;
    return true;
}

static inline void see(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)digest;
    struct seen *seen = context;
    const uint64_t number = place & ((1u << NUMBER_BITS) - 1);
    const struct cr_hash *key = &model.keys[number];
    assert_int_equal(place, seen->places[number]);
    assert_true(seen->count == 0 || cr_hash_compare(&seen->last, key) < 0);
    assert_true(shares_bits(key, &model.keys[1], seen->bits));
    seen->last = *key;
    seen->count++;
}

static inline void assert_map(const struct cr_tree_view *view, const uint64_t *places)
{
    for (uint32_t i = 0; i < model.count; i++)
        assert_int_equal(cr_tree_find(view, &model.keys[i], NULL), places[i]);
    for (uint32_t bits = 0; bits <= 64; bits += 4) {
        uint32_t expected = 0;
        for (uint32_t i = 0; i < model.count; i++)
            expected += places[i] != 0 && shares_bits(&model.keys[i], &model.keys[1], bits);
        struct seen seen = {.places = places, .bits = bits};
        cr_tree_scan(view, &model.keys[1], bits, see, &seen);
        assert_int_equal(seen.count, expected);
    }
}

static struct seen seen_in_file;

static inline void see_in_file(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)context;
    see(&seen_in_file, place, digest);
}

/* False: it cannot be read. Otherwise it must have exactly these entries. */
static inline bool check_file(const struct cr_tree_file *file, const uint64_t *places)
{
    struct cr_hash top;
    seen_in_file = (struct seen){.places = places};
    if (!cr_tree_file_check(file, see_in_file, &top)) return false;
    assert_top(places, top);
    return true;
}

/* Finds and proves a key, present or not; on any thread. */
static inline bool is_proven(const struct cr_tree_view *view, const struct cr_hash *key)
{
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    const struct cr_hash top = cr_tree_view_top(view);
    const uint64_t value = value_at(cr_tree_find(view, key, NULL));
    const struct cr_state_value entry = {(const uint8_t *)&value, sizeof value};
    const size_t bytes = cr_tree_prove(view, key, proof);
    return cr_state_proof_check(&top, key, value == 0 ? NULL : &entry, proof, bytes) == CR_OK;
}

#endif
