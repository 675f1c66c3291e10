/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/state_memory.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/tree/tree.h"

enum {
    BLOCK_BYTES = 64, /* the smallest; class c has BLOCK_BYTES << c */
    CLASSES = 9,
    EXPIRY_TREES = 4096, /* indexed by commit modulo this count */
    NIL = 0,             /* node 0 and block 0 are never handed out */
};

_Static_assert(BLOCK_BYTES << (CLASSES - 1) >= CR_ENTRY_BYTES_MAX, "every entry fits a block");

/* An entry or an expiry. The state tree maps an entry's key to its node number. Expiries are in
 * binary search trees, ordered by commit, then key. */
struct node {
    struct cr_hash key;
    uint64_t commit;
    uint32_t left, right; /* left also links free nodes */
    uint32_t block;       /* in units of BLOCK_BYTES */
    uint32_t count;       /* bytes of the value */
};

struct cr_state_memory {
    uint32_t nodes_max, nodes_used, nodes_free;
    uint32_t blocks_max, blocks_used;
    uint32_t blocks_free[CLASSES]; /* the first bytes of a free block name the next one */
    uint32_t entries_max;
    uint32_t expiries_max, expiries_count;
    uint32_t expiries[EXPIRY_TREES]; /* roots */
    bool digests_known[CR_BUCKETS];
    struct cr_hash digests[CR_BUCKETS];
    struct node *nodes;
    uint8_t *blocks;
    struct cr_tree *tree;
};

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest);

struct cr_state_memory *cr_state_memory_init(struct cr_arena *arena,
                                             const struct cr_state_memory_limits *limits)
{
    const size_t blocks_max = limits->bytes_max / BLOCK_BYTES + 1;
    CR_ASSERT(blocks_max <= UINT32_MAX);
    CR_ASSERT(limits->entries_max < UINT32_MAX - limits->expiries_max);
    const uint32_t nodes_max = limits->entries_max + limits->expiries_max + 1;

    struct cr_state_memory *memory = cr_arena_take(arena, 1, sizeof *memory);
    struct node *nodes = cr_arena_take_raw(arena, nodes_max, sizeof *nodes);
    uint8_t *blocks = cr_arena_take_raw(arena, blocks_max, BLOCK_BYTES);
    const struct cr_tree_source source = {.context = memory, .read = read_entry};
    struct cr_tree *tree = cr_tree_init(arena, cr_tree_bytes_for(limits->entries_max), &source);
    if (!memory) return NULL; /* the arena only measures */
    memory->tree = tree;
    memory->nodes = nodes;
    memory->nodes_max = nodes_max;
    memory->blocks = blocks;
    memory->blocks_max = (uint32_t)blocks_max;
    memory->entries_max = limits->entries_max;
    memory->expiries_max = limits->expiries_max;
    cr_state_memory_clear(memory);
    return memory;
}

void cr_state_memory_clear(struct cr_state_memory *memory)
{
    memory->nodes_used = 1; /* 0 is NIL */
    memory->nodes_free = NIL;
    memory->blocks_used = 1;
    memset(memory->blocks_free, 0, sizeof memory->blocks_free);
    memory->expiries_count = 0;
    cr_tree_clear(memory->tree);
    memset(memory->expiries, 0, sizeof memory->expiries);
    memset(memory->digests_known, 0, sizeof memory->digests_known);
}

uint32_t cr_state_memory_entries(const struct cr_state_memory *memory)
{
    return (uint32_t)cr_tree_entries(memory->tree);
}

size_t cr_state_memory_bytes(const struct cr_state_memory *memory)
{
    return (size_t)(memory->blocks_used - 1) * BLOCK_BYTES;
}

/* ---- blocks: memory for values ---- */

static uint32_t class_of(uint32_t count)
{
    uint32_t class = 0;
    while ((uint32_t)BLOCK_BYTES << class < count)
        class ++;
    CR_ASSERT(class < CLASSES);
    return class;
}

static uint8_t *block_at(const struct cr_state_memory *memory, uint32_t block)
{
    return memory->blocks + (size_t)block * BLOCK_BYTES;
}

static uint32_t block_take(struct cr_state_memory *memory, uint32_t class)
{
    uint32_t block = memory->blocks_free[class];
    if (block != NIL) {
        memcpy(&memory->blocks_free[class], block_at(memory, block), sizeof block);
        return block;
    }
    CR_ASSERT(memory->blocks_max - memory->blocks_used >= 1u << class);
    block = memory->blocks_used;
    memory->blocks_used += 1u << class;
    return block;
}

static void block_give(struct cr_state_memory *memory, uint32_t block, uint32_t class)
{
    memcpy(block_at(memory, block), &memory->blocks_free[class], sizeof block);
    memory->blocks_free[class] = block;
}

/* ---- nodes, and trees of expiries ---- */

static uint32_t node_take(struct cr_state_memory *memory)
{
    uint32_t node = memory->nodes_free;
    if (node != NIL) {
        memory->nodes_free = memory->nodes[node].left;
    } else {
        CR_ASSERT(memory->nodes_used < memory->nodes_max);
        node = memory->nodes_used++;
    }
    return node;
}

static void node_give(struct cr_state_memory *memory, uint32_t node)
{
    memory->nodes[node].left = memory->nodes_free;
    memory->nodes_free = node;
}

static int compare(const struct node *node, uint64_t commit, const struct cr_hash *key)
{
    if (node->commit != commit) return node->commit < commit ? -1 : 1;
    return cr_hash_compare(&node->key, key);
}

/* The link that leads to the node, or the empty one where it belongs. */
static uint32_t *find_link(struct cr_state_memory *memory, uint32_t *root, uint64_t commit,
                           const struct cr_hash *key)
{
    uint32_t *link = root;
    while (*link != NIL) {
        struct node *node = &memory->nodes[*link];
        const int order = compare(node, commit, key);
        if (order == 0) return link;
        link = order < 0 ? &node->right : &node->left;
    }
    return link;
}

/* The first node of this commit or a later one; NIL if there is none. */
static uint32_t find_first(const struct cr_state_memory *memory, uint32_t root, uint64_t commit)
{
    uint32_t best = NIL;
    for (uint32_t at = root; at != NIL;) {
        const struct node *node = &memory->nodes[at];
        const bool after = node->commit >= commit;
        if (after) best = at;
        at = after ? node->left : node->right;
    }
    return best;
}

static void unlink_node(struct cr_state_memory *memory, uint32_t *link)
{
    struct node *nodes = memory->nodes;
    const uint32_t gone = *link;
    if (nodes[gone].left == NIL) {
        *link = nodes[gone].right;
    } else if (nodes[gone].right == NIL) {
        *link = nodes[gone].left;
    } else {
        /* The next greater node, which has no left child, takes its place. */
        uint32_t *next_link = &nodes[gone].right;
        while (nodes[*next_link].left != NIL)
            next_link = &nodes[*next_link].left;
        const uint32_t next = *next_link;
        *next_link = nodes[next].right;
        nodes[next].left = nodes[gone].left;
        nodes[next].right = nodes[gone].right;
        *link = next;
    }
    node_give(memory, gone);
}

/* ---- the backend interface ---- */

static struct cr_state_value value_of(const struct cr_state_memory *memory, const struct node *node)
{
    return (struct cr_state_value){.bytes = block_at(memory, node->block), .count = node->count};
}

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)digest;
    const struct cr_state_memory *memory = context;
    const struct node *node = &memory->nodes[place];
    return (struct cr_tree_entry){&node->key, value_of(memory, node)};
}

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_state_memory *memory = context;
    const struct cr_tree_view view = cr_tree_now(memory->tree);
    const uint64_t place = cr_tree_find(&view, key, NULL);
    if (place == NIL) return false;
    *out = value_of(memory, &memory->nodes[place]);
    return true;
}

static void put(void *context, const struct cr_hash *key, const uint8_t *bytes, uint32_t count)
{
    struct cr_state_memory *memory = context;
    const struct cr_tree_view view = cr_tree_now(memory->tree);
    const uint64_t old = cr_tree_find(&view, key, NULL);
    const uint32_t class = class_of(count);
    uint32_t entry = (uint32_t)old;
    if (old == NIL) {
        CR_ASSERT(cr_tree_entries(memory->tree) < memory->entries_max);
        entry = node_take(memory);
        memory->nodes[entry] = (struct node){.key = *key, .block = block_take(memory, 0)};
    }
    struct node *node = &memory->nodes[entry];
    if (class_of(node->count) != class) {
        block_give(memory, node->block, class_of(node->count));
        node->block = block_take(memory, class);
    }
    memcpy(block_at(memory, node->block), bytes, count);
    node->count = count;
    struct cr_tree_change change = {.key = *key, .place = entry};
    cr_tree_apply(memory->tree, &change, 1);
    memory->digests_known[cr_state_bucket(key)] = false;
}

static void erase(void *context, const struct cr_hash *key)
{
    struct cr_state_memory *memory = context;
    struct cr_tree_change change = {.key = *key, .place = NIL};
    cr_tree_apply(memory->tree, &change, 1);
    if (change.place == NIL) return;
    const struct node *node = &memory->nodes[change.place];
    block_give(memory, node->block, class_of(node->count));
    node_give(memory, (uint32_t)change.place);
    memory->digests_known[cr_state_bucket(key)] = false;
}

struct scan {
    const struct cr_state_memory *memory;
    cr_state_each *each;
    void *each_context;
};

static void scan_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)digest;
    const struct scan *scan = context;
    const struct node *node = &scan->memory->nodes[place];
    const struct cr_state_value value = value_of(scan->memory, node);
    scan->each(scan->each_context, &node->key, &value);
}

static void scan(void *context, uint32_t bucket, cr_state_each *each, void *each_context)
{
    const struct cr_state_memory *memory = context;
    CR_ASSERT(bucket < CR_BUCKETS);
    struct scan scan = {memory, each, each_context};
    const uint32_t first = bucket << (16 - CR_BUCKETS_LOG2);
    const struct cr_hash key = {{(uint8_t)(first >> 8), (uint8_t)first}};
    const struct cr_tree_view view = cr_tree_now(memory->tree);
    cr_tree_scan(&view, &key, CR_BUCKETS_LOG2, scan_entry, &scan);
}

static bool bucket_get(void *context, uint32_t bucket, struct cr_hash *digest)
{
    const struct cr_state_memory *memory = context;
    CR_ASSERT(bucket < CR_BUCKETS);
    if (!memory->digests_known[bucket]) return false;
    *digest = memory->digests[bucket];
    return true;
}

static void bucket_put(void *context, uint32_t bucket, const struct cr_hash *digest)
{
    struct cr_state_memory *memory = context;
    CR_ASSERT(bucket < CR_BUCKETS);
    memory->digests[bucket] = *digest;
    memory->digests_known[bucket] = true;
}

static void expiry_put(void *context, uint64_t commit, const struct cr_hash *key)
{
    struct cr_state_memory *memory = context;
    uint32_t *link = find_link(memory, &memory->expiries[commit % EXPIRY_TREES], commit, key);
    if (*link != NIL) return;
    CR_ASSERT(memory->expiries_count < memory->expiries_max);
    memory->expiries_count++;
    *link = node_take(memory);
    memory->nodes[*link] = (struct node){.key = *key, .commit = commit};
}

static uint32_t expiry_take(void *context, uint64_t commit, struct cr_hash *keys, uint32_t max)
{
    struct cr_state_memory *memory = context;
    uint32_t *root = &memory->expiries[commit % EXPIRY_TREES];
    uint32_t taken = 0;
    while (taken < max) {
        const uint32_t first = find_first(memory, *root, commit);
        if (first == NIL || memory->nodes[first].commit != commit) break;
        keys[taken] = memory->nodes[first].key;
        unlink_node(memory, find_link(memory, root, commit, &keys[taken]));
        memory->expiries_count--;
        taken++;
    }
    return taken;
}

struct cr_hash cr_state_memory_top(struct cr_state_memory *memory)
{
    return cr_tree_top(memory->tree);
}

static struct cr_hash top(void *context)
{
    return cr_state_memory_top(context);
}

size_t cr_state_memory_prove(struct cr_state_memory *memory, const struct cr_hash *key,
                             uint8_t *out)
{
    (void)cr_tree_top(memory->tree);
    const struct cr_tree_view view = cr_tree_now(memory->tree);
    return cr_tree_prove(&view, key, out);
}

struct cr_state cr_state_memory_keeper(struct cr_state_memory *memory)
{
    return (struct cr_state){.context = memory,
                             .get = get,
                             .put = put,
                             .erase = erase,
                             .scan = scan,
                             .bucket_get = bucket_get,
                             .bucket_put = bucket_put,
                             .expiry_put = expiry_put,
                             .expiry_take = expiry_take,
                             .top = top};
}
