/* SPDX-License-Identifier: Apache-2.0 */
/* Each test runs three times: with all pages loaded, with none, and with random ones. */
#include "ledger/tree/tree.h"

#include <pthread.h>
#include <sched.h>

#include "ledger/testing/tree_model.h"

/* ---- the map ---- */

/* Goal: the tree is a sorted map, and its top digest is the one that docs/spec/state-tree.md
 * defines. Method: random changes in batches, so that it grows and shrinks twice, then nothing is
 * left; with keys that are hashes and with keys that share up to 232 bits; all compared with an
 * array. */
static void digest_is_the_defined_one(void **unused)
{
    (void)unused;
    for (uint32_t hostile = 0; hostile < 2; hostile++) {
        start(hostile ? 700 : KEYS_MAX, hostile, ENOUGH);
        struct cr_prng prng = {1 + hostile};
        for (uint32_t step = 0; step < 160; step++) {
            const uint32_t count = 1 + (uint32_t)cr_prng_below(&prng, 200);
            change_some(&prng, count, step / 40 % 2 == 0 ? 7 : 1);
            if (step % 8 == 0) assert_top(model.places, cr_tree_top(model.tree));
            if (step % 40 != 39) continue;
            const struct cr_tree_view view = cr_tree_now(model.tree);
            assert_map(&view, model.places);
            uint32_t entries = 0;
            for (uint32_t i = 0; i < model.count; i++)
                entries += model.places[i] != 0;
            assert_int_equal(cr_tree_entries(model.tree), entries);
        }
        for (uint32_t i = 0; i < model.count; i++)
            change_one(i, 0);
        assert_int_equal(cr_tree_entries(model.tree), 0);
        const struct cr_hash top = cr_tree_top(model.tree);
        assert_true(cr_hash_is_zero(&top));
        end();
    }
}

/* Goal: only the set of entries counts, not how it came about. Method: the same 500 entries in
 * three orders, the last time with 500 others that are erased again, in a cleared tree. */
static void history_does_not_matter(void **unused)
{
    (void)unused;
    enum { COUNT = 500 };
    struct cr_hash first;
    start(2 * COUNT, false, ENOUGH);
    for (uint32_t turn = 0; turn < 3; turn++) {
        cr_tree_clear(model.tree);
        for (uint32_t i = 0; i < (turn < 2 ? COUNT : 2 * COUNT); i++) {
            const uint32_t number = turn == 0 ? i : i * 7 % COUNT + i / COUNT * COUNT;
            change_one(number, 1u << NUMBER_BITS | number);
        }
        for (uint32_t i = COUNT; turn == 2 && i < 2 * COUNT; i++) {
            change_one(i, 0);
        }
        const struct cr_hash top = cr_tree_top(model.tree);
        if (turn == 0) first = top;
        assert_memory_equal(&top, &first, sizeof top);
    }
    end();
}

/* Goal: keys that an attacker computed take no more memory than cr_tree_bytes_for says. Method:
 * sets of 17 that share 48 bits, 8 of each erased again, so that the fewest entries keep the most
 * inner nodes; memory is sized for the remaining entries. */
static void computed_keys_fit(void **unused)
{
    (void)unused;
    enum { SETS = 100, SET = 17, ERASED = 8 };
    start(SETS * SET, false, cr_tree_bytes_for((uint64_t)SETS * (SET - ERASED)));
    for (uint32_t i = 0; i < model.count; i++)
        memcpy(model.keys[i].bytes, model.keys[i - i % SET].bytes, 6);
    for (uint32_t i = 0; i < model.count; i++) {
        change_one(i, 1u << NUMBER_BITS | i);
        for (uint32_t k = 0; i % SET == SET - 1 && k < ERASED; k++)
            change_one(i - k, 0);
    }
    const uint64_t least = paging == ALL_LOADED ? 600 : 500;
    assert_in_range(cr_tree_bytes_used(model.tree), least * cr_tree_entries(model.tree),
                    UINT64_MAX);
    assert_top(model.places, cr_tree_top(model.tree));
    end();
}

/* ---- proofs ---- */

/* Rewrites an inclusion proof as an exclusion proof (OTHER), which must be rejected. */
static void assert_not_absent(const struct cr_hash *top, uint32_t i, uint64_t place,
                              const uint8_t *proof, size_t bytes)
{
    uint8_t forged[CR_STATE_PROOF_BYTES_MAX], value[4 + 8] = {'C', 'S', 'E', '2'};
    cr_store_le(value + 4, place, 8);
    const struct cr_hash digest = cr_hash_of(value, sizeof value);
    const size_t head = CR_STATE_PROOF_HEAD_BYTES, other = (size_t)2 * CR_HASH_BYTES;
    memcpy(forged, proof, head);
    forged[4] = CR_STATE_PROOF_OTHER;
    memcpy(forged + head, &model.keys[i], CR_HASH_BYTES);
    memcpy(forged + head + CR_HASH_BYTES, &digest, CR_HASH_BYTES);
    memcpy(forged + head + other, proof + head, bytes - head);
    assert_int_equal(cr_state_proof_check(top, &model.keys[i], NULL, forged, bytes + other),
                     CR_ERR_MISMATCH);
}

/* `places`: the state that the view shows. */
static void assert_proof(const struct cr_tree_view *view, const uint64_t *places, uint32_t i,
                         uint32_t kinds[4])
{
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX + 1];
    const struct cr_hash top = cr_tree_view_top(view);
    const struct cr_state_value value = {(const uint8_t *)&places[i], sizeof places[i]};
    const struct cr_state_value *entry = places[i] == 0 ? NULL : &value;
    const size_t bytes = cr_tree_prove(view, &model.keys[i], proof);
    assert_int_equal(cr_state_proof_check(&top, &model.keys[i], entry, proof, bytes), CR_OK);
    kinds[proof[4]]++;

    /* The proof must fail for any other claim, key, state or length, and with any byte changed. */
    const uint64_t other_place = places[i] + 1;
    const struct cr_state_value other = {(const uint8_t *)&other_place, sizeof other_place};
    const struct cr_hash *next_key = &model.keys[(i + 1) % model.count];
    struct cr_hash other_top = top;
    other_top.bytes[31] ^= 1;
    assert_int_equal(
        cr_state_proof_check(&top, &model.keys[i], entry ? NULL : &value, proof, bytes),
        CR_ERR_MISMATCH);
    assert_int_not_equal(cr_state_proof_check(&top, &model.keys[i], &other, proof, bytes), CR_OK);
    assert_int_equal(cr_state_proof_check(&other_top, &model.keys[i], entry, proof, bytes),
                     CR_ERR_MISMATCH);
    if (entry)
        assert_int_equal(cr_state_proof_check(&top, next_key, entry, proof, bytes),
                         CR_ERR_MISMATCH);
    assert_int_equal(cr_state_proof_check(&top, &model.keys[i], entry, proof, bytes + 1),
                     CR_ERR_TRAILING);
    if (entry) assert_not_absent(&top, i, places[i], proof, bytes);
    const size_t step = bytes > 1000 || paging != ALL_LOADED ? 173 : 1; /* a sample saves time */
    for (size_t at = 0; at < bytes; at += step) {
        assert_int_equal(cr_state_proof_check(&top, &model.keys[i], entry, proof, at),
                         CR_ERR_TRUNCATED);
        const uint8_t kept = proof[at];
        proof[at] ^= (uint8_t)(1u << (i + at) % 8);
        assert_int_not_equal(cr_state_proof_check(&top, &model.keys[i], entry, proof, bytes),
                             CR_OK);
        proof[at] = kept;
    }
}

/* Goal: each entry, and each absence, can be proven, and a proof shows nothing else. Method: all
 * keys of trees with 0, 1, 2, 20 and 400 entries, present or not; every byte changed; other
 * entries. */
static void proofs_hold_and_show_nothing_else(void **unused)
{
    (void)unused;
    static const uint32_t counts[] = {0, 1, 2, 20, 400};
    uint32_t kinds[4] = {0};
    for (uint32_t hostile = 0; hostile < 2; hostile++) {
        for (uint32_t c = 0; c < CR_COUNT_OF(counts); c++) {
            start(counts[c] + 40, hostile, ENOUGH);
            for (uint32_t i = 0; i < counts[c]; i++) {
                change_one(i, 1u << NUMBER_BITS | i);
            }
            assert_top(model.places, cr_tree_top(model.tree));
            const struct cr_tree_view view = cr_tree_now(model.tree);
            for (uint32_t i = 0; i < model.count; i += i < counts[c] ? 7 : 1)
                assert_proof(&view, model.places, i, kinds);
            end();
        }
    }
    for (uint32_t kind = CR_STATE_PROOF_PRESENT; kind <= CR_STATE_PROOF_EMPTY; kind++)
        assert_in_range(kinds[kind], 30, 1000);
}

/* Goal: keys that differ only in the last bit are told apart, and get no proof. Method: two such
 * keys. */
static void last_bit_counts(void **unused)
{
    (void)unused;
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    start(2, false, ENOUGH);
    model.keys[0].bytes[31] &= 0xfe;
    model.keys[1] = model.keys[0];
    model.keys[1].bytes[31] |= 1;
    for (uint32_t i = 0; i < 2; i++) {
        change_one(i, 1u << NUMBER_BITS | i);
    }
    assert_top(model.places, cr_tree_top(model.tree));
    const struct cr_tree_view view = cr_tree_now(model.tree);
    assert_map(&view, model.places);
    assert_int_equal(cr_tree_prove(&view, &model.keys[0], proof), 0);
    end();
}

/* Crafted keys fill and empty one branch after the other. */
static void branches_share_their_free_memory(void **unused)
{
    uint64_t bytes = 0;
    (void)unused;
    start(KEYS_MAX, false, ENOUGH);
    for (uint32_t branch = 0; branch < CR_TREE_BRANCHES; branch++) {
        for (uint32_t i = 0; i < KEYS_MAX; i++) {
            model.keys[i].bytes[0] = (uint8_t)(branch << 5 | (model.keys[i].bytes[0] & 31));
            change_one(i, 1u << NUMBER_BITS | i);
        }
        for (uint32_t i = 0; i < KEYS_MAX; i++)
            change_one(i, 0);
        if (branch == 0) bytes = cr_tree_bytes_used(model.tree);
    }
    /* Each keeps a few blocks of each size, also if few pages are loaded. */
    assert_in_range(cr_tree_bytes_used(model.tree), bytes,
                    paging == ALL_LOADED ? 5 * bytes : 1 << 20);
    end();
}

/* ---- readers ---- */

/* Goal: a reader has the state that was published when it began, for as long as it wants; and
 * memory is used again afterwards. Method: up to eight readers of different ages, each compared
 * with a copy of the array, while batches go on; then 1,000 batches without readers take hardly
 * more memory. */
static void readers_keep_their_state(void **unused)
{
    (void)unused;
    enum { READERS = 8 };
    static uint64_t places[READERS][KEYS_MAX];
    struct cr_tree_view views[READERS];
    uint32_t kinds[4] = {0};
    struct cr_prng prng = {5};
    start(1000, false, ENOUGH);
    assert_false(cr_tree_reader_begin(model.tree, &views[0]));
    for (uint32_t step = 0; step < 400; step++) {
        change_some(&prng, 50, 5);
        if (step % 2 == 0) cr_tree_publish(model.tree);
        if (step % 10 != 0) continue;
        const uint32_t i = (uint32_t)cr_prng_below(&prng, READERS);
        if (step >= 10 * READERS) {
            assert_map(&views[i], places[i]);
            assert_top(places[i], cr_tree_view_top(&views[i]));
            assert_proof(&views[i], places[i], step, kinds);
            cr_tree_reader_end(model.tree, &views[i]);
        }
        const uint32_t next = step >= 10 * READERS ? i : step / 10;
        memcpy(places[next], model.places, sizeof places[next]);
        assert_true(cr_tree_reader_begin(model.tree, &views[next]));
    }
    for (uint32_t i = 0; i < READERS; i++)
        cr_tree_reader_end(model.tree, &views[i]);
    const uint64_t bytes = cr_tree_bytes_used(model.tree);
    for (uint32_t step = 0; step < (paging == ALL_LOADED ? 1000 : 100); step++) {
        change_some(&prng, 50, 5);
        cr_tree_publish(model.tree);
    }
    assert_in_range(cr_tree_bytes_used(model.tree), bytes,
                    bytes + bytes / (paging == ALL_LOADED ? 20 : 4));
    end();
}

/* Goal: the upper nodes stay among themselves, and their blocks are used again. Method: the root of
 * a large tree lies at the end of the memory after every change, and its children, which have few
 * entries, never do. */
static void upper_nodes_lie_together(void **unused)
{
    (void)unused;
    struct cr_prng prng = {9};
    start(1000, false, ENOUGH);
    for (uint32_t step = 0; step < 300; step++) {
        cr_tree_publish(model.tree);
        change_some(&prng, 200, 7);
        if (step < 10) continue;
        const struct cr_tree_inner *root = cr_tree_at(model.tree, model.tree->root);
        assert_in_range(cr_tree_offset(model.tree->root), ENOUGH - 2 * (sizeof *root + 64), ENOUGH);
        for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
            if (cr_tree_is_stored(root->children[child])) continue;
            assert_in_range(cr_tree_offset(root->children[child]), 1, ENOUGH / 2);
        }
    }
    assert_top(model.places, cr_tree_top(model.tree));
    end();
}

/* Goal: a slow reader holds no more than its own state. Method: one reads through more versions
 * than an age counts, while short readers come and go. Most of its nodes are replaced at the end.
 */
static void a_reader_holds_only_its_state(void **unused)
{
    (void)unused;
    static uint64_t places[KEYS_MAX];
    struct cr_tree_view slow, quick;
    struct cr_prng prng = {8};
    start(200, false, ENOUGH);
    change_some(&prng, 200, 8);
    cr_tree_publish(model.tree);
    const uint64_t bytes = cr_tree_bytes_used(model.tree);
    memcpy(places, model.places, sizeof places);
    assert_true(cr_tree_reader_begin(model.tree, &slow));
    for (uint32_t step = paging == ALL_LOADED ? 0 : 65600; step < 66000; step++) {
        assert_true(cr_tree_reader_begin(model.tree, &quick));
        if (step < 5 || step > 65600) change_some(&prng, 2, 7);
        cr_tree_publish(model.tree);
        cr_tree_reader_end(model.tree, &quick);
    }
    assert_in_range(cr_tree_bytes_held(model.tree), 1, 2 * bytes);
    assert_map(&slow, places);
    cr_tree_reader_end(model.tree, &slow);
    cr_tree_publish(model.tree);
    assert_int_equal(cr_tree_bytes_held(model.tree), 0);
    end();
}

/* Goal: unpublished changes can be discarded, also while there are readers. Method: discard some
 * batches; then the published state is there again, and no memory was lost. */
static void changes_can_be_discarded(void **unused)
{
    (void)unused;
    static uint64_t published[KEYS_MAX], read[KEYS_MAX];
    struct cr_tree_view reader;
    struct cr_prng prng = {7};
    start(1000, false, ENOUGH);
    change_some(&prng, 200, 7);
    for (uint32_t step = 0; step < 300; step++) {
        cr_tree_publish(model.tree);
        memcpy(published, model.places, sizeof published);
        if (step == 100) {
            assert_true(cr_tree_reader_begin(model.tree, &reader));
            memcpy(read, published, sizeof read);
        }
        change_some(&prng, 100, step % 60 < 30 ? 7 : 1);
        if (step % 3 == 0) (void)cr_tree_top(model.tree);
        change_some(&prng, 100, 4);
        cr_tree_discard(model.tree);
        audit_tree(model.tree);
        memcpy(model.places, published, sizeof published);
        if (step % 10 == 0) assert_top(published, cr_tree_top(model.tree));
        change_some(&prng, 50, step % 60 < 30 ? 7 : 1);
        if (step != 150) continue;
        assert_map(&reader, read);
        assert_top(read, cr_tree_view_top(&reader));
        cr_tree_reader_end(model.tree, &reader);
    }
    assert_top(model.places, cr_tree_top(model.tree));
    const struct cr_tree_view view = cr_tree_now(model.tree);
    assert_map(&view, model.places);
    assert_in_range(cr_tree_bytes_used(model.tree), 1, 5 * 1024 * 1024);
    end();
}

static atomic_bool stop;
static atomic_uint failures, proofs;

/* cmocka's assertions work on the main thread only. */
static void *read_on(void *seed)
{
    struct cr_prng prng = *(const struct cr_prng *)seed;
    struct entries entries = {.keys = model.keys};
    while (!atomic_load(&stop)) {
        struct cr_tree_view view;
        if (!cr_tree_reader_begin(model.tree, &view)) continue;
        view.source.context = &entries;
        for (uint32_t i = 0; i < 20; i++) {
            const struct cr_hash *key = &model.keys[cr_prng_below(&prng, model.count)];
            if (!is_proven(&view, key)) atomic_fetch_add(&failures, 1);
            atomic_fetch_add(&proofs, 1);
        }
        cr_tree_reader_end(model.tree, &view);
    }
    return NULL;
}

/* Goal: readers need no lock. Method: two threads prove entries of whatever was published last,
 * while the main thread changes and publishes the tree, until they have made 2,000 proofs. */
static void readers_need_no_lock(void **unused)
{
    (void)unused;
    pthread_t threads[2];
    struct cr_prng seeds[2] = {{1}, {2}};
    struct cr_prng prng = {6};
    atomic_store(&stop, false);
    atomic_store(&proofs, 0);
    start(1000, false, ENOUGH);
    for (uint32_t i = 0; i < CR_COUNT_OF(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, read_on, &seeds[i]), 0);
    for (uint32_t step = 0; atomic_load(&proofs) < 2000; step++) {
        while (step > 100 + atomic_load(&proofs)) /* or the disk could fill up */
            sched_yield();
        change_some(&prng, 50, 5);
        cr_tree_publish(model.tree);
    }
    atomic_store(&stop, true);
    for (uint32_t i = 0; i < CR_COUNT_OF(threads); i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    assert_int_equal(atomic_load(&failures), 0);
    end();
}

/* ---- saves ---- */

/* What the writer does whenever a save stores a page or comes to one. */
struct meanwhile {
    void (*step)(struct meanwhile *meanwhile);
    struct cr_prng *prng;
    uint32_t puts_of_8;
};

static uint64_t step_and_put(void *context, const struct cr_tree_page *page)
{
    struct meanwhile *meanwhile = context;
    meanwhile->step(meanwhile);
    return disk_put_page(NULL, page);
}

static void step_and_need(void *context, uint64_t place)
{
    struct meanwhile *meanwhile = context;
    meanwhile->step(meanwhile);
    disk_needs(NULL, place);
}

/* The file must have the state in which the save began. Returns what the tree holds at its end. */
static uint64_t save(struct meanwhile *meanwhile)
{
    static uint64_t places[KEYS_MAX];
    struct cr_tree_sink sink = disk_sink(DISK_HEADER_BYTES);
    struct cr_tree_view view;
    sink.context = meanwhile;
    sink.store = (struct cr_tree_store){meanwhile, step_and_put};
    sink.needs = step_and_need;
    memcpy(places, model.places, sizeof places);
    assert_true(cr_tree_save_begin(model.tree, &view));
    struct cr_tree_file file = {.source = view.source, .read = disk_read};
    for (uint32_t i = 0; i < 2; i++) /* before its thread has started */
        meanwhile->step(meanwhile);
    assert_true(cr_tree_save(model.tree, &view, &sink, &file.root));
    cr_tree_publish(model.tree);
    const uint64_t held = cr_tree_bytes_held(model.tree);
    cr_tree_reader_end(model.tree, &view);
    assert_true(check_file(&file, places));
    return held;
}

static void change_and_publish(struct meanwhile *meanwhile)
{
    const uint32_t count = 1 + (uint32_t)cr_prng_below(meanwhile->prng, 32);
    change_some(meanwhile->prng, count, meanwhile->puts_of_8);
    cr_tree_publish(model.tree);
}

/* Set up: the tree grows or shrinks while it is saved, with or without a reader of the same state.
 * Must hold: the save is as without the changes, the reader keeps its state, and the save alone
 * holds at its end a fraction of what the reader holds. */
static void a_save_holds_only_what_it_has_not_written(void **state)
{
    (void)state;
    static uint64_t places[KEYS_MAX];
    uint64_t held_sums[2] = {0};
    for (uint32_t seed = 0; seed < 100; seed += paging == ALL_LOADED ? 1 : 7) {
        for (uint32_t has_reader = 0; has_reader < 2; has_reader++) {
            struct cr_prng prng = {seed};
            struct cr_tree_view view;
            struct cr_tree_file earlier;
            start(150 + 3 * seed, seed % 5 == 4, ENOUGH);
            assert_true(disk_save(model.tree, &earlier));
            for (uint32_t i = 0; i < 10; i++)
                change_some(&prng, 200, 7);
            cr_tree_publish(model.tree);
            memcpy(places, model.places, sizeof places);
            assert_true(!has_reader || cr_tree_reader_begin(model.tree, &view));
            held_sums[has_reader] +=
                save(&(struct meanwhile){change_and_publish, &prng, seed % 2 * 6});
            for (uint32_t i = 0; has_reader && i < model.count; i++)
                assert_int_equal(cr_tree_find(&view, &model.keys[i], NULL), places[i]);
            end();
        }
    }
    assert_in_range(held_sums[0], 1, held_sums[1] / (paging == ALL_LOADED ? 4 : 3));
}

/* When the save has passed branch 0, merges the node of branch 2, and fills the freed memory. */
static void merge_ahead(struct meanwhile *meanwhile)
{
    (void)meanwhile;
    if (model.tree->saved_children != 1 || model.places[16] == 0) return;
    change_one(16, 0);
    cr_tree_publish(model.tree);
    for (uint32_t i = 34; i < model.count; i++)
        change_one(i, 1 << NUMBER_BITS | i);
    cr_tree_publish(model.tree);
}

static void a_merge_leaves_a_save_its_groups(void **state)
{
    (void)state;
    start(500, false, ENOUGH);
    for (uint32_t i = 0; i < 34; i++) {
        model.keys[i].bytes[0] = (uint8_t)((i < 17 ? 2u : 1u) << 5 | i % 8 << 2);
        change_one(i, 1 << NUMBER_BITS | i);
    }
    for (uint32_t i = 8; i < 16; i++)
        change_one(i, 0);
    cr_tree_publish(model.tree);
    (void)save(&(struct meanwhile){.step = merge_ahead});
    assert_int_equal(model.places[16], 0);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(digest_is_the_defined_one),
        cmocka_unit_test(history_does_not_matter),
        cmocka_unit_test(computed_keys_fit),
        cmocka_unit_test(proofs_hold_and_show_nothing_else),
        cmocka_unit_test(last_bit_counts),
        cmocka_unit_test(branches_share_their_free_memory),
        cmocka_unit_test(readers_keep_their_state),
        cmocka_unit_test(upper_nodes_lie_together),
        cmocka_unit_test(a_reader_holds_only_its_state),
        cmocka_unit_test(changes_can_be_discarded),
        cmocka_unit_test(readers_need_no_lock),
        cmocka_unit_test(a_save_holds_only_what_it_has_not_written),
        cmocka_unit_test(a_merge_leaves_a_save_its_groups),
    };
    int failed = cmocka_run_group_tests_name("all pages loaded", tests, NULL, NULL);
    paging = NONE_LOADED;
    failed += cmocka_run_group_tests_name("no page loaded", tests, NULL, NULL);
    paging = SOME_LOADED;
    return failed + cmocka_run_group_tests_name("some pages loaded", tests, NULL, NULL);
}
