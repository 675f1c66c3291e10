/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the subtrees of a saved tree lead from its top digest to each entry exactly once, and no
 * changed subtree passes for another. Method: small trees whose keys share up to 240 bits, in
 * each form. */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "ledger/testing/tree_disk.h"

enum { KEYS_MAX = 100 };
enum form { ALL_LOADED, NONE_LOADED, SOME_LOADED, WITHOUT_PAGES, CONVERTED, FORMS };

static struct cr_hash keys[KEYS_MAX]; /* an entry is the end of its key; place: index + 1 */
static _Alignas(64) uint8_t memory[4 << 20];
static struct cr_tree_file file;
static struct cr_tree_view view;

static struct cr_tree_entry read_entry(void *context, uint64_t place, const struct cr_hash *digest)
{
    (void)context, (void)digest;
    return (struct cr_tree_entry){&keys[place - 1], {keys[place - 1].bytes + 28, 4}};
}

static void save(struct cr_tree *tree, enum form form)
{
    if (form != WITHOUT_PAGES && form != CONVERTED) {
        assert_true(disk_save(tree, &file));
        return;
    }
    const struct cr_tree_file old = disk_save_without_pages(tree);
    struct cr_tree_sink sink = disk_sink(disk.saved_bytes);
    file = old;
    if (form == CONVERTED) assert_true(cr_tree_file_convert(&old, &sink, &file.root));
}

static struct cr_subtree_ref make_tree(struct cr_prng *prng, uint32_t count, uint32_t shared_bytes,
                                       enum form form)
{
    struct cr_arena arena;
    cr_arena_init(&arena, memory, sizeof memory);
    disk_clear();
    const struct cr_tree_source source = {.read = read_entry, .read_page = disk_read_page};
    struct cr_tree *tree = cr_tree_init(&arena, 1 << 20, &source);
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t at = 0; at < CR_HASH_BYTES; at++)
            keys[i].bytes[at] = at < shared_bytes && i % 8 > 0 ? 0x5a : (uint8_t)cr_prng_next(prng);
        keys[i].bytes[CR_HASH_BYTES - 1] = (uint8_t)i;
        cr_tree_apply(tree, &(struct cr_tree_change){.key = keys[i], .place = i + 1}, 1);
        if (form == NONE_LOADED) assert_true(disk_unload_all(tree));
        if (form == SOME_LOADED)
            assert_true(cr_tree_unload(tree, &disk_store, &keys[cr_prng_below(prng, i + 1)]));
    }
    cr_tree_publish(tree);
    view = cr_tree_now(tree);
    save(tree, form);
    return (struct cr_subtree_ref){.digest = cr_tree_top(tree)};
}

static bool passes(const struct cr_writer *bytes, const struct cr_subtree_ref *wanted,
                   struct cr_subtree *out)
{
    struct cr_reader reader = cr_reader_of(bytes->bytes, bytes->position);
    return cr_subtree_read(&reader, wanted, out) && cr_reader_end(&reader) == CR_OK;
}

/* Swaps a leaf digest with its empty sibling, which leaves the parent's digest unchanged. */
static void misplace_entries(uint8_t *digests)
{
    struct cr_hash pair[2];
    for (uint8_t *at = digests; at < digests + CR_SUBTREE_PARTS * sizeof pair[0];
         at += sizeof pair) {
        memcpy(pair, at, sizeof pair);
        if (!cr_state_digest_is_leaf(&pair[0]) || !cr_hash_is_zero(&pair[1])) continue;
        memcpy(at, &pair[1], sizeof pair[1]);
        memcpy(at + sizeof pair[1], &pair[0], sizeof pair[0]);
    }
}

static uint32_t count_entries(const struct cr_subtree_ref *wanted, struct cr_prng *prng)
{
    uint8_t bytes[1024];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    struct cr_subtree subtree;
    const struct cr_hash digest = cr_tree_digest(&view, &wanted->path.key, wanted->path.depth);
    assert_memory_equal(&digest, &wanted->digest, sizeof digest);
    if (cr_hash_is_zero(&digest)) return 0;
    assert_true(cr_tree_file_subtree(&file, &wanted->path, &writer));
    for (uint32_t i = 0; i < 8; i++) {
        const uint64_t at = cr_prng_below(prng, writer.position);
        bytes[at] ^= (uint8_t)(1u << i);
        assert_false(passes(&writer, wanted, &subtree));
        bytes[at] ^= (uint8_t)(1u << i);
    }
    if (bytes[0] == CR_SUBTREE_DIVIDED) misplace_entries(bytes + 1);
    assert_true(passes(&writer, wanted, &subtree));
    uint32_t count = subtree.entries_count;
    for (uint32_t i = 0; i < subtree.parts_count; i++)
        count += count_entries(&subtree.parts[i], prng);
    return count;
}

static void subtrees_lead_to_every_entry(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < 2 * 31 * FORMS; seed++) {
        struct cr_prng prng = cr_prng_stream(seed, 1, 0);
        const uint32_t count = 2 + (uint32_t)cr_prng_below(&prng, KEYS_MAX - 1);
        struct cr_subtree_ref top = make_tree(&prng, count, seed % 31, (enum form)(seed % FORMS));
        top.path.divide = seed % 2 == 1;
        assert_int_equal(count_entries(&top, &prng), count);
    }
}

/* Otherwise a sender could answer with the same digest for ever. */
static void a_single_entry_is_not_divided(void **state)
{
    uint8_t bytes[1 + CR_SUBTREE_PARTS * CR_HASH_BYTES] = {CR_SUBTREE_DIVIDED, 0x80};
    const struct cr_subtree_ref leaf = {.digest = {{0x80}}};
    struct cr_subtree subtree;
    (void)state;
    assert_false(passes(&(struct cr_writer){bytes, sizeof bytes, sizeof bytes}, &leaf, &subtree));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subtrees_lead_to_every_entry),
        cmocka_unit_test(a_single_entry_is_not_divided),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
