/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tree/tree_page.h"

#include <pthread.h>

#include "base/testing/sample.h"
#include "ledger/testing/tree_model.h"

static uint64_t published[KEYS_MAX];

static void publish(void)
{
    cr_tree_publish(model.tree);
    memcpy(published, model.places, sizeof published);
}

static void discard(void)
{
    cr_tree_discard(model.tree);
    memcpy(model.places, published, sizeof published);
}

static void change(uint32_t number, bool put)
{
    struct cr_tree_change next = next_change(number, put);
    apply(&next, 1);
}

static void put_all(void)
{
    for (uint32_t i = 0; i < model.count; i++)
        change(i, true);
    publish();
}

static void unload_all(void)
{
    assert_true(disk_unload_all(model.tree));
    publish();
}

/* Has each kind of page: of the root, of bottom nodes, and of a node between them. */
static void start_mixed(void)
{
    start(64, false, ENOUGH);
    for (uint32_t i = 0; i < 44; i++) {
        uint8_t *first = model.keys[i].bytes;
        *first = (uint8_t)(i < 20   ? 0x28 | *first % 4
                           : i < 24 ? 0x20 | i % 2 << 4
                                    : 0x80 | *first % 32);
    }
    put_all();
}

static void assert_state(void)
{
    uint32_t entries = 0;
    assert_top(model.places, cr_tree_top(model.tree));
    const struct cr_tree_view view = cr_tree_now(model.tree);
    for (uint32_t i = 0; i < model.count; i++) {
        assert_int_equal(cr_tree_find(&view, &model.keys[i], NULL), model.places[i]);
        entries += model.places[i] != 0;
    }
    assert_int_equal(cr_tree_entries(model.tree), entries);
    audit_tree(model.tree);
}

static void restart_from(const struct cr_tree_file *file)
{
    const uint64_t entries = cr_tree_entries(model.tree);
    cr_tree_clear(model.tree);
    memcpy(cr_tree_load_begin(model.tree, disk.saved_bytes), disk.saved, disk.saved_bytes);
    cr_tree_load_end(model.tree, disk.saved_bytes, file->root, entries);
}

/* Moves an entry in place, as compaction does. The tree must be published next. */
static void move(uint64_t number)
{
    const struct cr_tree_view view = cr_tree_now(model.tree);
    const struct cr_hash *key = &model.keys[number];
    const bool is_stored = cr_tree_page_needed(&view, key) != 0;
    struct cr_tree_match match = {.place = model.places[number]};
    if (match.place == 0) return;
    cr_tree_match(model.tree, key, 1, &match);
    assert_int_equal(match.is_unknown, is_stored);
    if (is_stored) {
        assert_true(cr_tree_load(model.tree, &view.source, key));
        cr_tree_match(model.tree, key, 1, &match);
    }
    assert_int_equal(match.place, model.places[number]);
    assert_int_equal(match.fingerprint, ~value_at(match.place));
    model.places[number] += NEXT_COPY;
    cr_tree_prepare_move(model.tree, key);
    cr_tree_move(match.leaf, model.places[number]);
}

static void join_free(void)
{
    uint8_t *bits = calloc(cr_tree_join_bytes(model.tree), 1);
    assert_non_null(bits);
    cr_tree_join_free(model.tree, bits);
    free(bits);
}

/* ---- the bytes ---- */

/* Set up: three entries in two groups of the root. Must hold: the page is as docs/spec/pages.md
 * says, and is not intact with any other bit, length or digest. */
static void a_page_has_the_specified_bytes(void **state)
{
    uint8_t expected[280 + 3 * 56] = {[16 + 1] = 2, [16 + 2] = 1};
    struct cr_tree_page page = {0};
    struct naive_entry entries[3];
    (void)state;
    start(3, false, ENOUGH);
    for (uint32_t i = 0; i < 3; i++) {
        uint8_t *leaf = expected + 280 + (size_t)i * 56;
        model.keys[i].bytes[0] = (uint8_t)(0x20 + 0x10 * i);
        change(i, true);
        entries[i] = naive_entry(&model.keys[i], &model.places[i], 8);
        memcpy(leaf, &entries[i].leaf, 32);
        for (uint32_t at = 0; at < 8; at++)
            leaf[32 + at] = model.keys[i].bytes[7 - at];
        cr_store_le(leaf + 40, model.places[i], 8);
        cr_store_le(leaf + 48, ~model.places[i], 8);
    }
    const struct cr_hash groups[8] = {[1] = naive_subtree(entries, 2, 3), [2] = entries[2].leaf};
    const struct cr_hash digest = cr_hash_of(groups, sizeof groups);
    memcpy(expected + 24, groups, sizeof groups);
    disk_set_check(expected, sizeof expected, &digest);
    unload_all();
    assert_int_equal(disk.pages[0].count, sizeof expected);
    assert_memory_equal(disk.pages[0].bytes, expected, sizeof expected);

    uint8_t *bytes = memcpy(&page, expected, sizeof expected);
    assert_false(cr_tree_page_is_intact(&page, sizeof expected, &groups[1]));
    for (size_t count = 0; count <= sizeof page; count++)
        assert_int_equal(cr_tree_page_is_intact(&page, count, &digest), count == sizeof expected);
    for (size_t bit = 0; bit < 8 * sizeof expected; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_false(cr_tree_page_is_intact(&page, sizeof expected, &digest));
        bytes[bit / 8] = expected[bit / 8];
    }
    end();
}

/* ---- what is read and stored ---- */

static void only_changed_pages_are_stored(void **state)
{
    struct cr_tree_file file;
    (void)state;
    start(KEYS_MAX, false, ENOUGH);
    put_all();
    assert_true(disk_save(model.tree, &file));
    const uint32_t pages = disk.pages_count;
    unload_all();
    for (uint32_t i = 0; i < model.count; i++)
        assert_true(cr_tree_load(model.tree, &file.source, &model.keys[i]));
    assert_int_equal(disk.reads, pages);
    change(0, true);
    assert_true(disk_save(model.tree, &file));
    unload_all();
    assert_int_equal(disk.pages_count, pages + 1);
    assert_int_equal(disk.needed, pages);
    end();
}

/* Set up: pages with groups of three leave, and one with full groups is loaded. */
static void joined_blocks_take_larger_groups(void **state)
{
    enum { IN_FULL = 128, IN_SMALL = 3 * 448 };
    struct cr_tree_file file;
    (void)state;
    start(IN_FULL + IN_SMALL, false, ENOUGH);
    for (uint32_t i = 0; i < model.count; i++) {
        const uint32_t group = i < IN_FULL ? i / 16 : 64 + (i - IN_FULL) / 3;
        model.keys[i].bytes[0] = (uint8_t)(group >> 1);
        model.keys[i].bytes[1] = (uint8_t)(group << 7);
    }
    put_all();
    assert_true(disk_save(model.tree, &file));
    restart_from(&file);
    for (uint32_t i = IN_FULL; i < model.count; i++)
        assert_true(cr_tree_load(model.tree, &file.source, &model.keys[i]));
    assert_true(disk_unload_all(model.tree));
    join_free();
    const uint64_t bytes = cr_tree_bytes_used(model.tree);
    assert_true(cr_tree_load(model.tree, &file.source, &model.keys[0]));
    assert_int_equal(cr_tree_bytes_used(model.tree), bytes);
    end();
}

/* With nothing loaded, a search reads one page, and a change reads and stores at most two. */
static void assert_bounded_work(void)
{
    for (uint32_t step = 0; step < 2 * model.count; step++) {
        const uint32_t number = step % model.count, pages = disk.pages_count;
        disk.reads = 0;
        change(number, step < model.count);
        unload_all();
        assert_in_range(disk.reads, 0, 2);
        assert_in_range(disk.pages_count, pages, pages + 2);
        const struct cr_tree_view view = cr_tree_now(model.tree);
        disk.reads = 0;
        assert_int_equal(cr_tree_find(&view, &model.keys[number], NULL), model.places[number]);
        assert_in_range(disk.reads, 0, 1);
        if (number + 1 < model.count) continue;
        struct cr_tree_file file;
        assert_state();
        assert_true(disk_save(model.tree, &file) && check_file(&file, model.places));
    }
}

/* Set up: keys that fill one page and go beyond it, at the top and in the last bits. */
static void keys_of_one_page_cost_bounded_work(void **state)
{
    (void)state;
    for (uint32_t at = 0; at < CR_HASH_BYTES; at += CR_HASH_BYTES - 1) {
        uint32_t largest = 0;
        start(160, false, ENOUGH);
        for (uint32_t i = 0; i < model.count; i++) {
            memset(model.keys[i].bytes, 0xff, CR_HASH_BYTES);
            model.keys[i].bytes[at] = (uint8_t)(at == 0 ? i << 1 | i >> 7 : i);
        }
        assert_bounded_work();
        for (uint32_t i = 0; i < disk.pages_count; i++)
            largest = cr_max32(largest, disk.pages[i].count);
        assert_int_equal(largest, sizeof(struct cr_tree_page));
        end();
    }
}

/* Set up: each key has one bit set, so each node of the longest path has a page. */
static void a_chain_of_pages_costs_bounded_work(void **state)
{
    (void)state;
    start(CR_TREE_DEPTH_MAX, false, ENOUGH);
    memset(model.keys, 0, sizeof model.keys);
    for (uint32_t i = 0; i < model.count; i++)
        model.keys[i].bytes[31 - i / 8] = (uint8_t)(1u << i % 8);
    assert_bounded_work();
    end();
}

/* ---- slices ---- */

struct listed {
    uint32_t count;
    struct cr_tree_stored pages[KEYS_MAX];
};

static void list_page(void *context, const struct cr_tree_stored *page)
{
    const struct cr_tree_view view = cr_tree_now(model.tree);
    struct listed *listed = context;
    struct cr_tree_page stored, copy;
    for (uint32_t i = 0; i < listed->count; i++)
        assert_int_not_equal(listed->pages[i].place, page->place);
    listed->pages[listed->count++] = *page;
    assert_true(disk_read_page(NULL, page->place, &page->digest, &stored));
    assert_int_equal(cr_tree_page_needed(&view, &page->key), page->loaded ? 0 : page->place);
    if (page->loaded == NULL) return;
    cr_tree_copy_page(&view, page, &copy);
    assert_memory_equal(&copy, &stored, cr_tree_page_bytes(&stored));
}

/* Between the slices, a page of the next one is loaded, or all leave. */
static void list_pages(uint32_t bits, struct listed *out)
{
    out->count = 0;
    for (uint64_t slice = 0; slice >> bits == 0; slice++) {
        const struct cr_tree_view view = cr_tree_now(model.tree);
        const uint64_t next = (slice + 1) << (16 - bits);
        const struct cr_hash key = {{(uint8_t)(next >> 8), (uint8_t)next}};
        cr_tree_scan_pages(&view, slice, bits, list_page, out);
        if (cr_prng_below(&model.prng, 2) == 0)
            assert_true(disk_unload_all(model.tree));
        else
            assert_true(cr_tree_load(model.tree, &view.source, &key));
    }
}

/* Must hold: the slices have each page of a save once, and its key renews exactly that page. */
static void each_page_is_in_one_slice(void **state)
{
    static struct listed listed;
    struct cr_tree_file file;
    (void)state;
    for (uint32_t seed = 0; seed < 6; seed++) {
        start(3 + 250 * seed, seed == 1 || seed == 2, ENOUGH);
        put_all();
        assert_true(disk_save(model.tree, &file));
        for (uint32_t bits = 1; bits <= 10; bits++) {
            list_pages(bits, &listed);
            assert_int_equal(listed.count, disk.needed);
        }
        for (uint32_t i = 0; i < listed.count; i++)
            assert_true(cr_tree_renew(model.tree, &listed.pages[i].key));
        unload_all();
        assert_int_equal(disk.pages_count, 2 * listed.count);
        end();
    }
}

/* ---- threads ---- */

enum { WRITERS = 2, SHARED_MAX = 100 };

struct writer {
    pthread_t thread;
    struct entries entries;
    struct cr_tree_hashing hashing;
    uint32_t count;
    struct cr_tree_change changes[SHARED_MAX];
};

static void *write_branches(void *context)
{
    struct writer *w = context;
    const struct cr_tree_writer writer = {
        model.tree, {&w->entries, read_entry, disk_read_page}, &w->hashing};
    w->entries.keys = model.keys;
    for (uint32_t i = 0; i < w->count; i++)
        cr_tree_apply_shared(&writer, &w->changes[i], 1);
    w->count = 0;
    return NULL;
}

static void change_shared(uint32_t count, uint32_t puts_of_8)
{
    static struct writer writers[WRITERS];
    if (!cr_tree_share(model.tree)) return;
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t number = cr_prng_below(&model.prng, model.count);
        struct writer *w = &writers[cr_tree_branch_of(&model.keys[number]) % WRITERS];
        w->changes[w->count++] = next_change(number, cr_prng_below(&model.prng, 8) < puts_of_8);
    }
    for (struct writer *w = writers; w < writers + WRITERS; w++)
        assert_int_equal(pthread_create(&w->thread, NULL, write_branches, w), 0);
    for (struct writer *w = writers; w < writers + WRITERS; w++)
        assert_int_equal(pthread_join(w->thread, NULL), 0);
}

/* A thread with a view. cmocka's assertions work on the main thread only. */
struct reader {
    pthread_t thread;
    struct cr_tree_view view;
    uint64_t root; /* of its save */
    bool has_failed;
};

static void *save_view(void *context)
{
    struct reader *reader = context;
    struct cr_tree_sink sink = disk_sink(DISK_HEADER_BYTES);
    reader->has_failed = !cr_tree_save(model.tree, &reader->view, &sink, &reader->root);
    return NULL;
}

static void scrub_page(void *context, const struct cr_tree_stored *page)
{
    struct reader *reader = context;
    struct cr_tree_page bytes;
    reader->has_failed |= !disk_read_page(NULL, page->place, &page->digest, &bytes);
    if (page->loaded) cr_tree_copy_page(&reader->view, page, &bytes);
    reader->has_failed |=
        !cr_tree_page_is_intact(&bytes, cr_tree_page_bytes(&bytes), &page->digest);
}

static void *prove_and_scrub(void *context)
{
    struct reader *reader = context;
    struct entries entries = {.keys = model.keys};
    struct cr_tree_view view = reader->view;
    view.source.context = &entries;
    for (uint32_t i = 0; i < model.count; i += 16)
        reader->has_failed |= !is_proven(&view, &model.keys[i]);
    for (uint32_t slice = 0; slice < 2; slice++)
        cr_tree_scan_pages(&view, slice, 1, scrub_page, reader);
    return NULL;
}

static void join(struct reader *reader)
{
    assert_int_equal(pthread_join(reader->thread, NULL), 0);
    cr_tree_reader_end(model.tree, &reader->view);
    assert_false(reader->has_failed);
}

/* Set up: all entries move while a reader copies their pages. Must hold: the pages are stored
 * again, with the new places. */
static void moved_entries_keep_their_new_places(void **state)
{
    struct cr_tree_file file;
    struct reader reader = {0};
    (void)state;
    start(KEYS_MAX, false, ENOUGH);
    put_all();
    assert_true(disk_save(model.tree, &file));
    assert_true(cr_tree_reader_begin(model.tree, &reader.view));
    for (uint32_t i = 0; i < model.count; i++) /* so the reader's nodes keep their pages */
        assert_true(cr_tree_load(model.tree, &file.source, &model.keys[i]));
    assert_int_equal(pthread_create(&reader.thread, NULL, prove_and_scrub, &reader), 0);
    for (uint32_t i = 0; i < model.count; i++)
        move(i);
    join(&reader);
    unload_all();
    assert_state();
    end();
}

static void take_steps(uint32_t puts_of_8)
{
    for (uint32_t step = 0; step < 16; step++) {
        const uint32_t count = 1 + (uint32_t)cr_prng_below(&model.prng, SHARED_MAX);
        const uint64_t choice = cr_prng_below(&model.prng, 13);
        if (choice == 0) discard();
        if (choice == 1) change_shared(count, puts_of_8);
        if (choice == 2) assert_true(disk_unload_all(model.tree));
        if (choice == 3 || choice == 4) shuffle_pages(count / 4);
        if (choice == 5 || choice == 6) publish();
        if (choice == 7) join_free();
        if (choice >= 8) change_some(&model.prng, count, puts_of_8);
        audit_tree(model.tree);
    }
    publish();
}

static void run_round(uint32_t puts_of_8)
{
    static uint64_t saved[KEYS_MAX];
    struct reader saver = {0}, reader = {0};
    memcpy(saved, model.places, sizeof saved);
    assert_true(cr_tree_save_begin(model.tree, &saver.view));
    assert_int_equal(pthread_create(&saver.thread, NULL, save_view, &saver), 0);
    take_steps(puts_of_8);
    assert_true(cr_tree_reader_begin(model.tree, &reader.view));
    assert_int_equal(pthread_create(&reader.thread, NULL, prove_and_scrub, &reader), 0);
    join(&saver);
    assert_true(
        check_file(&(struct cr_tree_file){saver.view.source, disk_read, saver.root}, saved));
    for (uint32_t i = 0; i < 10; i++)
        move(cr_prng_below(&model.prng, model.count));
    publish();
    take_steps(puts_of_8);
    join(&reader);
}

/* Set up: a tree grows and shrinks by random steps of all kinds, beside a save and a reader, and
 * starts again from saves. Must hold: it and its saves equal the array, and its memory adds up. */
static void random_steps_keep_the_tree_exact(void **state)
{
    struct cr_tree_file file;
    (void)state;
    for (uint32_t seed = 0; seed < (test_is_exhaustive() ? 150u : 10u); seed++) {
        start(40 + seed * 131 % 1300, seed % 4 == 2, ENOUGH);
        put_all();
        for (uint32_t round = 0; round < 6; round++) {
            run_round(round % 3 == 2 ? 7 : 1);
            assert_state();
            if (round != 3) continue;
            assert_true(disk_save(model.tree, &file));
            restart_from(&file);
            change_some(&model.prng, 50, 4); /* in place */
            shuffle_pages(10);
            publish();
        }
        end();
    }
}

/* ---- failures ---- */

static bool has_disk_failed(void)
{
    return disk.calls >= disk.failing_call;
}

/* Lets each call of the disk fail in turn, and at last none. Afterwards the tree must be whole. */
static void fail_each_call(void (*prepare)(void), void (*attempt)(void))
{
    uint32_t call = 0;
    for (bool has_failed = true; has_failed;) {
        struct cr_tree_file file;
        start_mixed();
        prepare();
        disk.failing_call = disk.calls + ++call;
        attempt();
        has_failed = has_disk_failed();
        disk.failing_call = 0;
        assert_state();
        assert_true(disk_save(model.tree, &file) && check_file(&file, model.places));
        unload_all();
        end();
    }
    assert_true(call > 3);
}

/* The attempts go on after the failure, like a caller that looks at its source only at the end. */
static void erase_and_put_all(void)
{
    for (uint32_t step = 0; step < 2 * model.count; step++) {
        change(step % model.count, step >= model.count);
        (void)cr_tree_top(model.tree);
        if (step % 4 == 0 && !has_disk_failed()) (void)disk_unload_all(model.tree);
    }
    if (has_disk_failed()) discard();
}

static void erase_shared(void)
{
    change_shared(SHARED_MAX, 0);
    if (has_disk_failed()) discard();
}

static void a_failed_change_can_be_discarded(void **state)
{
    (void)state;
    fail_each_call(unload_all, erase_and_put_all);
    fail_each_call(unload_all, erase_shared);
}

static void assert_reported(bool has_succeeded)
{
    assert_int_equal(has_succeeded, !has_disk_failed());
}

static void try_unloading(void)
{
    assert_reported(disk_unload_all(model.tree));
}

static void try_saving(void)
{
    struct cr_tree_file file;
    assert_reported(disk_save(model.tree, &file));
}

static void try_renewing(void)
{
    for (uint32_t i = 0; i < model.count && !has_disk_failed(); i++)
        assert_reported(cr_tree_renew(model.tree, &model.keys[i]));
}

static void a_failed_store_or_load_loses_nothing(void **state)
{
    (void)state;
    fail_each_call(publish, try_unloading);
    fail_each_call(publish, try_saving);
    fail_each_call(unload_all, try_renewing);
}

static void try_reading(void)
{
    const struct cr_tree_view view = cr_tree_now(model.tree);
    struct seen seen = {.places = model.places};
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    cr_tree_scan(&view, &model.keys[0], 0, see, &seen);
    assert_reported(seen.count == model.count);
    for (uint32_t step = 0; step < 3 * model.count && !has_disk_failed(); step++) {
        const struct cr_hash *key = &model.keys[step / 3];
        if (step % 3 == 0) assert_reported(cr_tree_find(&view, key, NULL) != 0);
        if (step % 3 == 1) assert_reported(cr_tree_prove(&view, key, proof) != 0);
        if (step % 3 != 2) continue;
        const struct cr_hash digest = cr_tree_digest(&view, key, 64);
        assert_reported(!cr_hash_is_zero(&digest));
    }
}

/* Must hold: a key is missed only in the call in which the source has failed, and gets no proof. */
static void an_unreadable_page_proves_no_absence(void **state)
{
    (void)state;
    fail_each_call(unload_all, try_reading);
}

/* ---- saved trees ---- */

static struct cr_tree_file saved_file;

static void save_with_pages(void)
{
    assert_true(disk_save(model.tree, &saved_file));
}

static void save_without_pages(void)
{
    saved_file = disk_save_without_pages(model.tree);
}

static void try_reading_file(void)
{
    assert_reported(check_file(&saved_file, model.places));
    for (uint32_t i = 0; i < model.count && !has_disk_failed(); i += 7) {
        uint8_t bytes[1024];
        struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
        const struct cr_subtree_path path = {.key = {{model.keys[i].bytes[0] & 0xfc}}, .depth = 6};
        assert_reported(cr_tree_file_find(&saved_file, &model.keys[i]).key == &model.keys[i]);
        if (!has_disk_failed()) assert_reported(cr_tree_file_subtree(&saved_file, &path, &writer));
    }
}

static bool convert(void)
{
    const struct cr_tree_file old = saved_file;
    struct cr_tree_sink sink = disk_sink(disk.saved_bytes);
    return cr_tree_file_convert(&old, &sink, &saved_file.root);
}

static void try_converting(void)
{
    assert_reported(convert());
}

static void failures_in_saved_trees_are_reported(void **state)
{
    (void)state;
    fail_each_call(save_with_pages, try_reading_file);
    fail_each_call(save_without_pages, try_reading_file);
    fail_each_call(save_without_pages, try_converting);
}

/* Must hold: a conversion makes the pages that a save makes, and a start can use either form. */
static void a_tree_without_pages_is_read_and_converted(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < 8; seed++) {
        struct cr_tree_file forms[2];
        start(seed * seed * seed * 3, seed % 2 == 0, ENOUGH);
        put_all();
        save_with_pages();
        const uint32_t pages = disk.pages_count;
        save_without_pages();
        forms[0] = saved_file;
        assert_true(convert());
        forms[1] = saved_file;
        assert_int_equal(disk.needed, pages);
        for (uint32_t i = 0; i < pages; i++)
            assert_memory_equal(disk.pages[i].bytes, disk.pages[pages + i].bytes,
                                disk.pages[i].count);
        for (uint32_t form = 0; form < 2; form++) {
            assert_true(check_file(&forms[form], model.places));
            restart_from(&forms[form]);
            const struct cr_tree_view view = cr_tree_now(model.tree);
            assert_map(&view, model.places);
        }
        cr_tree_clear(model.tree); /* its memory has both forms, so it does not add up */
        end();
    }
}

/* Set up: a node names a page, has a stored child, or is empty. */
static void a_malformed_tree_is_not_converted(void **state)
{
    (void)state;
    for (uint32_t fault = 0; fault < 4; fault++) {
        start_mixed();
        save_without_pages();
        struct cr_tree_inner *root = (void *)(disk.saved + cr_tree_offset(saved_file.root));
        if (fault == 0) root->page = 1;
        if (fault == 1) root->children[0] = CR_TREE_STORED_NODE | 1;
        if (fault == 2) root->children[0] = CR_TREE_STORED_GROUP | 1;
        if (fault == 3) memset(disk.saved + cr_tree_offset(root->children[1]), 0, sizeof *root);
        assert_false(convert());
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_has_the_specified_bytes),
        cmocka_unit_test(only_changed_pages_are_stored),
        cmocka_unit_test(joined_blocks_take_larger_groups),
        cmocka_unit_test(keys_of_one_page_cost_bounded_work),
        cmocka_unit_test(a_chain_of_pages_costs_bounded_work),
        cmocka_unit_test(each_page_is_in_one_slice),
        cmocka_unit_test(moved_entries_keep_their_new_places),
        cmocka_unit_test(random_steps_keep_the_tree_exact),
        cmocka_unit_test(a_failed_change_can_be_discarded),
        cmocka_unit_test(a_failed_store_or_load_loses_nothing),
        cmocka_unit_test(an_unreadable_page_proves_no_absence),
        cmocka_unit_test(failures_in_saved_trees_are_reported),
        cmocka_unit_test(a_tree_without_pages_is_read_and_converted),
        cmocka_unit_test(a_malformed_tree_is_not_converted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
