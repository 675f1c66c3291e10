/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/expiries.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "store/state/spill.h"

/* The next keys of a list that is too long to be loaded. Each pass over the list finds the least
 * ones that are left, and the list does not change. */
struct window {
    bool has_last;
    struct cr_hash last; /* that was taken */
    uint32_t next, count, max;
    struct cr_hash keys[]; /* a heap during a pass; then ascending */
};

/* The keys of one commit. The first `taken` are taken out, but stay until that is final and no
 * save reads them. */
struct list {
    uint64_t commit;
    struct cr_hash *keys;
    uint32_t count, max, taken;
    bool sorted;
    bool changed;                        /* since the last cr_expiries_keep: it is in `changes` */
    uint32_t count_before, taken_before; /* their values at the last cr_expiries_keep */
    struct cr_hash *added; /* keys that were put since then, and sorted among the older ones */
    uint32_t added_count;
    struct cr_spill_chunk *chunks; /* more keys; none of a list with chunks is taken */
    uint32_t chunks_count;
    struct window *window; /* until the change ends; NULL: none */
    bool is_drained;       /* all keys were taken through it */
};

struct cr_expiries {
    pthread_mutex_t lock; /* for changes during a save */
    struct list **lists;  /* hash table by commit, at most half full; NULL: free */
    uint32_t lists_count, lists_max;
    struct list **changes;
    uint32_t changes_count, changes_max;
    uint64_t count, count_before;
    struct list **saved; /* the lists that a save reads; NULL: there is none */
    uint32_t saved_count;
    struct cr_spill spill;
    uint64_t keys_max; /* in memory */
};

enum { LISTS_MIN = 1024, KEYS_MIN = 4, PASSES_MAX = 32 };

struct cr_expiries *cr_expiries_new(const struct cr_files *io, int folder, uint64_t bytes_max)
{
    struct cr_expiries *expiries = calloc(1, sizeof *expiries);
    if (expiries == NULL) return NULL;
    expiries->lists = calloc(LISTS_MIN, sizeof(struct list *));
    if (expiries->lists == NULL) {
        free(expiries);
        return NULL;
    }
    expiries->lists_max = LISTS_MIN;
    expiries->spill = (struct cr_spill){.io = io, .folder = folder};
    expiries->keys_max = bytes_max / sizeof(struct cr_hash);
    pthread_mutex_init(&expiries->lock, NULL);
    return expiries;
}

static void release_chunks(struct cr_expiries *expiries, struct list *list)
{
    while (list->chunks_count > 0)
        cr_spill_release(&expiries->spill, list->chunks[--list->chunks_count]);
    free(list->chunks);
    list->chunks = NULL;
}

static uint32_t count_keys(const struct list *list)
{
    return list->count + list->chunks_count * CR_SPILL_KEYS;
}

static void free_list(struct cr_expiries *expiries, struct list *list)
{
    release_chunks(expiries, list);
    free(list->window);
    free(list->added);
    free(list->keys);
    free(list);
}

void cr_expiries_free(struct cr_expiries *expiries)
{
    if (expiries == NULL) return;
    for (uint32_t i = 0; i < expiries->lists_max; i++)
        if (expiries->lists[i] != NULL) free_list(expiries, expiries->lists[i]);
    pthread_mutex_destroy(&expiries->lock);
    free(expiries->lists);
    free(expiries->changes);
    free(expiries->saved);
    free(expiries);
}

/* ---- the table ---- */

static uint32_t slot_of(const struct cr_expiries *expiries, uint64_t commit)
{
    const uint32_t mask = expiries->lists_max - 1;
    /* Scatter consecutive commits: in adjacent slots, each removal would shift all of them. */
    uint32_t at = (uint32_t)(commit * UINT64_C(0x9e3779b97f4a7c15) >> 32) & mask;
    while (expiries->lists[at] != NULL && expiries->lists[at]->commit != commit)
        at = (at + 1) & mask;
    return at;
}

static bool grow_table(struct cr_expiries *expiries)
{
    struct cr_expiries grown = *expiries;
    grown.lists_max *= 2;
    grown.lists = calloc(grown.lists_max, sizeof(struct list *));
    if (grown.lists == NULL) return false;
    for (uint32_t i = 0; i < expiries->lists_max; i++) {
        struct list *list = expiries->lists[i];
        if (list != NULL) grown.lists[slot_of(&grown, list->commit)] = list;
    }
    free(expiries->lists);
    expiries->lists = grown.lists;
    expiries->lists_max = grown.lists_max;
    return true;
}

/* Removes a list, and moves those behind it that would no longer be found. */
static void remove_list(struct cr_expiries *expiries, struct list *gone)
{
    const uint32_t mask = expiries->lists_max - 1;
    uint32_t at = slot_of(expiries, gone->commit);
    CR_ASSERT(expiries->lists[at] == gone);
    expiries->lists[at] = NULL;
    expiries->lists_count--;
    for (at = (at + 1) & mask; expiries->lists[at] != NULL; at = (at + 1) & mask) {
        struct list *list = expiries->lists[at];
        expiries->lists[at] = NULL;
        expiries->lists[slot_of(expiries, list->commit)] = list;
    }
    free_list(expiries, gone);
}

static struct list *list_for(struct cr_expiries *expiries, uint64_t commit)
{
    uint32_t at = slot_of(expiries, commit);
    if (expiries->lists[at] != NULL) return expiries->lists[at];
    if (2 * (expiries->lists_count + 1) > expiries->lists_max) {
        if (!grow_table(expiries)) return NULL;
        at = slot_of(expiries, commit);
    }
    struct list *list = calloc(1, sizeof *list);
    if (list == NULL) return NULL;
    list->commit = commit;
    expiries->lists[at] = list;
    expiries->lists_count++;
    return list;
}

static bool note_change(struct cr_expiries *expiries, struct list *list)
{
    if (list->changed) return true;
    if (expiries->changes_count == expiries->changes_max) {
        const uint32_t max = expiries->changes_max == 0 ? 64 : 2 * expiries->changes_max;
        struct list **changes = realloc(expiries->changes, max * sizeof(struct list *));
        if (changes == NULL) return false;
        expiries->changes = changes;
        expiries->changes_max = max;
    }
    expiries->changes[expiries->changes_count++] = list;
    list->changed = true;
    list->count_before = list->count;
    list->taken_before = list->taken;
    return true;
}

/* ---- keys in the file ---- */

static bool is_spill_due(const struct cr_expiries *expiries, const struct list *list)
{
    const uint64_t spilled = (uint64_t)expiries->spill.chunks * CR_SPILL_KEYS;
    return list->taken == 0 && list->count >= CR_SPILL_KEYS &&
           expiries->count - cr_min(expiries->count, spilled) > expiries->keys_max;
}

/* What cannot be written stays in memory. */
static void spill_keys(struct cr_expiries *expiries, struct list *list)
{
    CR_ASSERT(!list->changed);
    struct cr_spill_chunk *chunks =
        realloc(list->chunks, count_keys(list) / CR_SPILL_KEYS * sizeof *chunks);
    if (chunks == NULL) return;
    list->chunks = chunks;
    list->sorted = false;
    for (; list->count >= CR_SPILL_KEYS; list->count -= CR_SPILL_KEYS, list->chunks_count++) {
        const struct cr_hash *last = list->keys + list->count - CR_SPILL_KEYS;
        if (!cr_spill_write(&expiries->spill, last, &chunks[list->chunks_count])) return;
    }
    /* A block that shrinks in its place would leave a hole that is too small for the next list. */
    struct cr_hash *rest = malloc(list->count * sizeof *rest + 1);
    if (rest == NULL) return;
    memcpy(rest, list->keys, list->count * sizeof *rest);
    free(list->keys);
    list->keys = rest;
    list->max = list->count;
}

/* They come before the keys in memory, of which an undo cuts off the last ones. */
static enum cr_err load_keys(struct cr_expiries *expiries, struct list *list)
{
    const uint32_t count = count_keys(list), spilled = count - list->count;
    if (spilled == 0) return CR_OK;
    CR_ASSERT(list->taken == 0 && list->added == NULL);
    struct cr_hash *keys = malloc(count * sizeof *keys);
    if (keys == NULL) return CR_ERR_FULL;
    for (size_t i = 0; i < list->chunks_count; i++) {
        if (cr_spill_read(&expiries->spill, list->chunks[i], keys + i * CR_SPILL_KEYS)) continue;
        free(keys);
        return CR_ERR_UNAVAILABLE;
    }
    memcpy(keys + spilled, list->keys, list->count * sizeof *keys);
    release_chunks(expiries, list);
    free(list->keys);
    list->keys = keys;
    list->count = list->max = count;
    list->count_before += spilled;
    return CR_OK;
}

static bool visit_keys(const struct cr_expiries *expiries, const struct list *list,
                       cr_expiries_each *each, void *context)
{
    bool good = true;
    for (uint32_t key = 0; good && key < list->count; key++)
        good = each(context, list->commit, &list->keys[key]);
    for (uint32_t chunk = 0; good && chunk < list->chunks_count; chunk++) {
        struct cr_hash keys[CR_SPILL_KEYS];
        good = cr_spill_read(&expiries->spill, list->chunks[chunk], keys);
        for (uint32_t key = 0; good && key < CR_SPILL_KEYS; key++)
            good = each(context, list->commit, &keys[key]);
    }
    return good;
}

/* ---- changes ---- */

static bool add_key(struct list *list, const struct cr_hash *key)
{
    CR_ASSERT(list->window == NULL && !list->is_drained);
    if (list->count == list->max) {
        const uint32_t max = list->max == 0 ? KEYS_MIN : 2 * list->max;
        struct cr_hash *keys = realloc(list->keys, max * sizeof *keys);
        if (keys == NULL) return false;
        list->keys = keys;
        list->max = max;
    }
    list->keys[list->count++] = *key;
    list->sorted = false;
    return true;
}

bool cr_expiries_put(struct cr_expiries *expiries, uint64_t commit, const struct cr_hash *key)
{
    pthread_mutex_lock(&expiries->lock);
    struct list *list = list_for(expiries, commit);
    const bool done = list != NULL && note_change(expiries, list) && add_key(list, key);
    expiries->count += done;
    pthread_mutex_unlock(&expiries->lock);
    return done;
}

static int compare(const struct cr_hash *a, const struct cr_hash *b)
{
    return memcmp(a, b, sizeof(struct cr_hash));
}

static void sift_down(struct cr_hash *heap, size_t at, size_t count, struct cr_hash key)
{
    for (size_t child; (child = 2 * at + 1) < count; at = child) {
        if (child + 1 < count && compare(&heap[child], &heap[child + 1]) < 0) child++;
        if (compare(&key, &heap[child]) >= 0) break;
        heap[at] = heap[child];
    }
    heap[at] = key;
}

static void make_heap(struct cr_hash *keys, size_t count)
{
    for (size_t at = count / 2; at-- > 0;)
        sift_down(keys, at, count, keys[at]);
}

/* Heapsort, because qsort allocates a copy, and senders can let millions of ids expire together. */
static void sort_in_place(struct cr_hash *keys, size_t count)
{
    make_heap(keys, count);
    for (; count > 1; count--) {
        const struct cr_hash greatest = keys[0];
        sift_down(keys, 0, count - 1, keys[count - 1]);
        keys[count - 1] = greatest;
    }
}

static bool sort_keys(struct list *list)
{
    if (list->sorted) return true;
    const uint32_t added_count = list->count - list->count_before;
    struct cr_hash *added = malloc(added_count * sizeof *added + 1);
    if (added == NULL) return false;
    for (uint32_t i = 0; i < added_count; i++)
        added[i] = i < list->added_count ? list->added[i] : list->keys[list->count_before + i];
    free(list->added);
    list->added = added;
    list->added_count = added_count;
    sort_in_place(list->keys + list->taken, list->count - list->taken);
    list->sorted = true;
    return true;
}

static enum cr_err take_loaded(struct cr_expiries *expiries, struct list *list,
                               struct cr_hash *keys, uint32_t max, uint32_t *count)
{
    const enum cr_err err = load_keys(expiries, list);
    if (err != CR_OK) return err;
    if (!sort_keys(list)) return CR_ERR_FULL;
    while (*count < max && list->taken < list->count) {
        const struct cr_hash *key = &list->keys[list->taken++];
        const bool comes_again = list->taken < list->count && cr_hash_equal(key, key + 1);
        if (!comes_again) keys[(*count)++] = *key;
        expiries->count--;
    }
    return CR_OK;
}

static bool is_left(const struct window *window, const struct cr_hash *key)
{
    return !window->has_last || compare(key, &window->last) > 0;
}

static bool offer_key(void *context, uint64_t commit, const struct cr_hash *key)
{
    struct window *window = context;
    (void)commit;
    if (!is_left(window, key)) return true;
    if (window->count < window->max) {
        window->keys[window->count++] = *key;
        if (window->count == window->max) make_heap(window->keys, window->count);
    } else if (compare(key, &window->keys[0]) < 0) {
        sift_down(window->keys, 0, window->count, *key);
    }
    return true;
}

static enum cr_err take_in_passes(struct cr_expiries *expiries, struct list *list,
                                  struct cr_hash *keys, uint32_t max, uint32_t *count)
{
    if (list->window == NULL) {
        const uint32_t most = (uint32_t)cr_max(expiries->keys_max, count_keys(list) / PASSES_MAX);
        list->window = malloc(sizeof *list->window + most * sizeof *keys);
        if (list->window == NULL) return CR_ERR_FULL;
        *list->window = (struct window){.max = most};
    }
    for (struct window *window = list->window; *count < max; window->next++) {
        if (window->next == window->count) {
            window->next = window->count = 0;
            if (!visit_keys(expiries, list, offer_key, window)) return CR_ERR_UNAVAILABLE;
            sort_in_place(window->keys, window->count);
        }
        if (window->count == 0) {
            list->is_drained = true;
            expiries->count -= count_keys(list);
            break;
        }
        if (!is_left(window, &window->keys[window->next])) continue;
        keys[(*count)++] = window->last = window->keys[window->next];
        window->has_last = true;
    }
    return CR_OK;
}

static enum cr_err take(struct cr_expiries *expiries, struct list *list, struct cr_hash *keys,
                        uint32_t max, uint32_t *count)
{
    if (list == NULL || list->is_drained) return CR_OK;
    if (!note_change(expiries, list)) return CR_ERR_FULL;
    if (count_keys(list) - list->count > cr_max(expiries->keys_max, CR_EXPIRIES_MANY))
        return take_in_passes(expiries, list, keys, max, count);
    return take_loaded(expiries, list, keys, max, count);
}

enum cr_err cr_expiries_take(struct cr_expiries *expiries, uint64_t commit, struct cr_hash *keys,
                             uint32_t max, uint32_t *count)
{
    *count = 0;
    pthread_mutex_lock(&expiries->lock);
    const enum cr_err err =
        take(expiries, expiries->lists[slot_of(expiries, commit)], keys, max, count);
    pthread_mutex_unlock(&expiries->lock);
    if (err != CR_OK) *count = 0;
    return err;
}

void cr_expiries_drop(struct cr_expiries *expiries, uint64_t first, uint64_t end)
{
    CR_ASSERT(expiries->saved == NULL && expiries->changes_count == 0);
    for (uint32_t i = 0; i < expiries->lists_max; i++) {
        /* Another list may take the place of a removed one. */
        while (expiries->lists[i] != NULL && expiries->lists[i]->commit >= first &&
               expiries->lists[i]->commit < end) {
            expiries->count -= count_keys(expiries->lists[i]);
            remove_list(expiries, expiries->lists[i]);
        }
    }
    expiries->count_before = expiries->count;
}

uint64_t cr_expiries_count(const struct cr_expiries *expiries)
{
    return expiries->count;
}

uint32_t cr_expiries_count_at(const struct cr_expiries *expiries, uint64_t commit)
{
    const struct list *list = expiries->lists[slot_of(expiries, commit)];
    return list != NULL && !list->is_drained ? count_keys(list) - list->taken : 0;
}

/* ---- keep or undo ---- */

static void end_change(struct list *list)
{
    free(list->window);
    list->window = NULL;
    free(list->added);
    list->added = NULL;
    list->added_count = 0;
    list->changed = false;
}

/* Afterwards the first `count_before` keys are the older ones. */
static void remove_added(struct list *list)
{
    struct cr_hash *keys = list->keys + list->taken_before;
    const uint32_t count = list->count_before + list->added_count - list->taken_before;
    uint32_t removed = 0;
    sort_in_place(keys, count);
    sort_in_place(list->added, list->added_count);
    for (uint32_t i = 0; i < count; i++) {
        if (removed < list->added_count && cr_hash_equal(&keys[i], &list->added[removed]))
            removed++;
        else
            keys[i - removed] = keys[i];
    }
    CR_ASSERT(removed == list->added_count);
}

/* Forgets the keys that were taken. True: none is left, and the list is gone. */
static bool forget_taken(struct cr_expiries *expiries, struct list *list)
{
    list->count -= list->taken;
    memmove(list->keys, list->keys + list->taken, list->count * sizeof list->keys[0]);
    list->taken = 0;
    if (count_keys(list) > 0 && !list->is_drained) return false;
    remove_list(expiries, list);
    return true;
}

void cr_expiries_keep(struct cr_expiries *expiries)
{
    pthread_mutex_lock(&expiries->lock);
    for (uint32_t i = 0; i < expiries->changes_count; i++) {
        struct list *list = expiries->changes[i];
        CR_ASSERT(list->window == NULL || list->is_drained);
        end_change(list);
        if (is_spill_due(expiries, list)) spill_keys(expiries, list);
        if (expiries->saved == NULL) (void)forget_taken(expiries, list);
    }
    expiries->changes_count = 0;
    expiries->count_before = expiries->count;
    pthread_mutex_unlock(&expiries->lock);
}

void cr_expiries_undo(struct cr_expiries *expiries)
{
    pthread_mutex_lock(&expiries->lock);
    for (uint32_t i = 0; i < expiries->changes_count; i++) {
        struct list *list = expiries->changes[i];
        if (list->added_count > 0) remove_added(list);
        list->count = list->count_before;
        list->taken = list->taken_before;
        list->sorted = list->is_drained = false;
        end_change(list);
        if (count_keys(list) == 0 && expiries->saved == NULL) remove_list(expiries, list);
    }
    expiries->changes_count = 0;
    expiries->count = expiries->count_before;
    pthread_mutex_unlock(&expiries->lock);
}

/* ---- saving ---- */

bool cr_expiries_begin_save(struct cr_expiries *expiries)
{
    CR_ASSERT(expiries->saved == NULL && expiries->changes_count == 0);
    expiries->saved = malloc((expiries->lists_count + 1) * sizeof(struct list *));
    if (expiries->saved == NULL) return false;
    expiries->saved_count = 0;
    for (uint32_t i = 0; i < expiries->lists_max; i++)
        if (expiries->lists[i] != NULL)
            expiries->saved[expiries->saved_count++] = expiries->lists[i];
    return true;
}

bool cr_expiries_save(struct cr_expiries *expiries, cr_expiries_each *each, void *context)
{
    bool good = true;
    for (uint32_t i = 0; good && i < expiries->saved_count; i++) {
        pthread_mutex_lock(&expiries->lock);
        good = visit_keys(expiries, expiries->saved[i], each, context);
        pthread_mutex_unlock(&expiries->lock);
    }
    return good;
}

void cr_expiries_end_save(struct cr_expiries *expiries)
{
    pthread_mutex_lock(&expiries->lock);
    free(expiries->saved);
    expiries->saved = NULL;
    expiries->saved_count = 0;
    for (uint32_t i = 0; i < expiries->lists_max;) {
        struct list *list = expiries->lists[i];
        /* Another list may have taken its place. */
        if (list == NULL || list->changed || !forget_taken(expiries, list)) i++;
    }
    pthread_mutex_unlock(&expiries->lock);
}
