/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/past.h"

#include <stdlib.h>
#include <string.h>

struct array {
    void *items;
    size_t bytes, bytes_max;
};

struct cr_past_layer {
    struct cr_past_layer *next;
    struct cr_past_execution execution;
    struct array chains; /* a hash table: the last undo of each chain, plus one */
    struct array undos, values;
    uint32_t readers; /* whose views begin here; they read the later layers, too */
};

static uint64_t bytes_of(const struct cr_past_layer *layer)
{
    return sizeof *layer + layer->chains.bytes_max + layer->undos.bytes_max +
           layer->values.bytes_max;
}

static void free_layer(struct cr_past *past, struct cr_past_layer *layer)
{
    CR_ASSERT(layer->readers == 0);
    past->bytes -= bytes_of(layer);
    free(layer->chains.items);
    free(layer->undos.items);
    free(layer->values.items);
    free(layer);
}

static void free_before(struct cr_past *past, const struct cr_past_layer *kept)
{
    while (past->first != NULL && past->first != kept) {
        struct cr_past_layer *layer = past->first;
        past->first = layer->next;
        free_layer(past, layer);
    }
    if (past->first == NULL) past->last = NULL;
}

void cr_past_init(struct cr_past *past, uint64_t bytes_max)
{
    memset(past, 0, sizeof *past);
    past->bytes_max = bytes_max;
    pthread_mutex_init(&past->lock, NULL);
}

void cr_past_clear(struct cr_past *past)
{
    past->oldest = NULL;
    past->offered_bytes = 0;
    cr_past_cancel(past);
    free_before(past, NULL);
    CR_ASSERT(past->bytes == 0);
}

void cr_past_deinit(struct cr_past *past)
{
    cr_past_clear(past);
    pthread_mutex_destroy(&past->lock);
}

/* ---- during an execution ---- */

/* Returns the new bytes. NULL: the layer is lost. */
static void *extend(struct cr_past *past, struct array *array, size_t bytes)
{
    CR_ASSERT(bytes > 0);
    if (bytes > array->bytes_max - array->bytes) {
        const size_t max = cr_max(array->bytes + bytes, array->bytes_max + array->bytes_max / 4);
        const uint64_t total = past->bytes + (max - array->bytes_max);
        void *items = total <= 2 * past->bytes_max ? realloc(array->items, max) : NULL;
        if (items == NULL) {
            past->is_lost = true;
            return NULL;
        }
        array->items = items;
        array->bytes_max = max;
        past->bytes = total;
    }
    array->bytes += bytes;
    return (uint8_t *)array->items + array->bytes - bytes;
}

struct cr_undo *cr_past_reserve(struct cr_past *past, uint32_t count)
{
    if (count == 0 || past->is_lost) return NULL;
    if (past->open == NULL) {
        past->open = calloc(1, sizeof *past->open);
        past->is_lost = past->open == NULL;
        if (past->open == NULL) return NULL;
        past->bytes += bytes_of(past->open);
    }
    return extend(past, &past->open->undos, count * sizeof(struct cr_undo));
}

void cr_past_add_value(struct cr_past *past, const struct cr_hash *key, struct cr_state_value value)
{
    struct cr_undo *undo = cr_past_reserve(past, 1);
    if (undo == NULL) return;
    *undo = (struct cr_undo){.key = *key, .step = past->step};
    if (value.bytes == NULL) return;
    CR_ASSERT(value.count < UINT16_MAX);
    undo->place = past->open->values.bytes;
    undo->size = (uint16_t)(value.count + 1);
    uint8_t *copy = extend(past, &past->open->values, undo->size);
    if (copy != NULL) memcpy(copy, value.bytes, value.count);
}

void cr_past_end_commit(struct cr_past *past)
{
    CR_ASSERT(past->step < CR_PAST_COMMITS_MAX);
    past->step++;
}

/* ---- at its end ---- */

static uint32_t *chain_of(struct array chains, const struct cr_hash *key)
{
    const uint64_t count = chains.bytes / sizeof(uint32_t);
    return (uint32_t *)chains.items + (cr_load_le(key->bytes + 8, 4) * count >> 32);
}

static bool make_chains(struct cr_past *past, struct cr_past_layer *layer)
{
    struct cr_undo *undos = layer->undos.items;
    const uint32_t count = (uint32_t)(layer->undos.bytes / sizeof *undos);
    void *chains = extend(past, &layer->chains, 2 * sizeof(uint32_t) * count);
    if (chains == NULL) return false;
    memset(chains, 0, layer->chains.bytes);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *chain = chain_of(layer->chains, &undos[i].key);
        undos[i].next = *chain;
        *chain = i + 1;
    }
    return true;
}

static void append_open(struct cr_past *past, const struct cr_past_execution *execution)
{
    struct cr_past_layer *layer = past->open;
    layer->execution = *execution;
    *(past->last != NULL ? &past->last->next : &past->first) = layer;
    past->last = layer;
    past->open = NULL;
    past->offered_bytes += bytes_of(layer);
    if (past->oldest == NULL) past->oldest = layer;
    for (uint64_t commit = execution->from; commit < execution->to; commit++)
        past->after[commit % CR_PAST_COMMITS_MAX] = layer;
}

static bool must_oldest_go(const struct cr_past *past, const struct cr_past_execution *newest)
{
    const struct cr_past_execution *oldest = &past->oldest->execution;
    if (past->offered_bytes > past->bytes_max) return true;
    if (newest->to - oldest->from > CR_PAST_COMMITS_MAX) return true;
    return newest->to - oldest->to >= CR_PAST_COMMITS_MIN &&
           newest->timestamp_ms > oldest->timestamp_ms + CR_PAST_MS;
}

void cr_past_keep(struct cr_past *past, const struct cr_past_execution *execution)
{
    const bool is_known = !past->is_lost && execution->to == execution->from + past->step;
    if (is_known && past->step == 0 && past->open == NULL) return; /* nothing has changed */
    const bool is_whole =
        is_known && past->step > 0 && past->open != NULL && make_chains(past, past->open);
    pthread_mutex_lock(&past->lock);
    if (is_whole) append_open(past, execution);
    while (past->oldest != NULL && (!is_whole || must_oldest_go(past, execution))) {
        past->offered_bytes -= bytes_of(past->oldest);
        past->oldest = past->oldest->next;
    }
    const struct cr_past_layer *kept = past->first;
    while (kept != NULL && kept != past->oldest && kept->readers == 0)
        kept = kept->next;
    pthread_mutex_unlock(&past->lock);
    free_before(past, kept);
    cr_past_cancel(past);
}

void cr_past_cancel(struct cr_past *past)
{
    if (past->open != NULL) free_layer(past, past->open);
    past->open = NULL;
    past->step = 0;
    past->is_lost = false;
}

bool cr_past_needs(const struct cr_past *past, uint64_t execution)
{
    return past->first != NULL && execution >= past->first->execution.number;
}

/* ---- readers ---- */

static uint64_t oldest_commit(const struct cr_past *past)
{
    return past->oldest != NULL ? past->oldest->execution.from : UINT64_MAX;
}

uint64_t cr_past_oldest(struct cr_past *past)
{
    pthread_mutex_lock(&past->lock);
    const uint64_t commit = oldest_commit(past);
    pthread_mutex_unlock(&past->lock);
    return commit;
}

bool cr_past_open(struct cr_past *past, uint64_t commit, uint64_t newest, struct cr_past_view *out)
{
    pthread_mutex_lock(&past->lock);
    const bool is_kept = commit >= oldest_commit(past) && commit < newest;
    if (is_kept) {
        *out = (struct cr_past_view){past->after[commit % CR_PAST_COMMITS_MAX], commit, newest};
        CR_ASSERT(out->layer->execution.from <= commit && commit < out->layer->execution.to);
        out->layer->readers++;
    }
    pthread_mutex_unlock(&past->lock);
    return is_kept;
}

void cr_past_close(struct cr_past *past, struct cr_past_view *view)
{
    if (view->layer == NULL) return;
    pthread_mutex_lock(&past->lock);
    view->layer->readers--;
    pthread_mutex_unlock(&past->lock);
    view->layer = NULL;
}

/* The first undo after the commit. Of two in one step, the earlier one is later in the chain. */
static const struct cr_undo *find(const struct cr_past_layer *layer, const struct cr_hash *key,
                                  uint64_t commit)
{
    const struct cr_undo *undos = layer->undos.items, *first = NULL;
    for (uint32_t at = *chain_of(layer->chains, key); at != 0; at = undos[at - 1].next) {
        const struct cr_undo *undo = &undos[at - 1];
        if (!cr_hash_equal(&undo->key, key) || layer->execution.from + undo->step < commit)
            continue;
        if (first == NULL || undo->step <= first->step) first = undo;
    }
    return first;
}

static struct cr_past_entry entry_of(const struct cr_past_layer *layer, const struct cr_undo *undo)
{
    const uint8_t *values = layer->values.items;
    if (undo->size > 0)
        return (struct cr_past_entry){.value = {values + undo->place, undo->size - 1u}};
    return (struct cr_past_entry){.place = undo->place, .digest = undo->digest};
}

bool cr_past_find_next(const struct cr_past_view *view, const struct cr_hash *key,
                       struct cr_past_entry *out)
{
    const struct cr_undo *undo = find(view->layer, key, view->commit);
    if (undo != NULL) *out = entry_of(view->layer, undo);
    return undo != NULL;
}

void cr_past_undo(const struct cr_past_view *view, const struct cr_hash *key,
                  struct cr_past_entry *entry)
{
    const struct cr_past_layer *layer = view->layer;
    const struct cr_undo *undo;
    if (entry->place != 0 && entry->place < layer->execution.first_place) return;
    while ((undo = find(layer, key, view->commit)) == NULL) {
        if (layer->execution.to >= view->newest) return;
        layer = layer->next;
    }
    *entry = entry_of(layer, undo);
}
