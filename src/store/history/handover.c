/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/handover.h"

#include <pthread.h>
#include <stdlib.h>

#include "os/machine.h"

enum {
    SLOTS = 4096,
    COMMITS_MAX = SLOTS / 2, /* the other slots take what is executed until the next trim */
    INDEX_US_MAX = 1000 * 1000,
    INDEX_OWN_BYTES_MAX = 1024 * 1024,
    TXS_MAX = CR_HANDOVER_BYTES / CR_MLDSA44_SIG_BYTES,
};

struct handed_tx {
    struct cr_tx tx;
    struct cr_log_position vertex;
    uint32_t number, position;
    enum cr_result result;
    uint32_t outcome_at; /* the results of its operations, its trace, then its movements */
    uint32_t trace_bytes, movements_count;
    struct cr_log_tip tip;
};

struct entry {
    struct cr_handed_commit commit;
    uint64_t executed_us;
    uint64_t bytes_before, bytes;         /* of all earlier entries; of this one */
    uint64_t own_bytes_before, own_bytes; /* the same for own payloads */
    uint32_t readers;
    bool is_incomplete; /* then it only holds its memory */
    struct handed_tx *txs;
    uint32_t txs_count, txs_max;
    uint8_t *outcomes;
    size_t outcomes_bytes, outcomes_max;
    uint32_t held_count, held_max;
    void *held[];
};

struct cr_handover {
    void (*release)(void *memory);
    struct entry *open;   /* of the writer */
    pthread_mutex_t lock; /* for the rest, and for `readers` of the entries */
    uint64_t first, end;  /* all entries have commits in between */
    uint64_t bytes_total, own_bytes_total;
    uint64_t next[CR_HANDOVER_READERS];
    struct entry *slots[SLOTS];
};

struct cr_handover *cr_handover_new(bool has_index, void (*release)(void *memory))
{
    struct cr_handover *h = calloc(1, sizeof *h);
    if (!h) return NULL;
    h->release = release;
    if (!has_index) h->next[CR_HANDOVER_INDEX] = UINT64_MAX;
    pthread_mutex_init(&h->lock, NULL);
    return h;
}

static void free_entry(const struct cr_handover *h, struct entry *entry)
{
    if (!entry) return;
    for (uint32_t i = 0; i < entry->held_count; i++)
        h->release(entry->held[i]);
    free(entry->txs);
    free(entry->outcomes);
    free(entry);
}

void cr_handover_free(struct cr_handover *h)
{
    if (!h) return;
    free_entry(h, h->open);
    for (uint32_t i = 0; i < SLOTS; i++)
        free_entry(h, h->slots[i]);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

/* ---- writing ---- */

static bool has_room(struct cr_handover *h, uint64_t index)
{
    pthread_mutex_lock(&h->lock);
    CR_ASSERT(index >= h->end);
    if (h->first == h->end) h->first = h->end = index;
    const struct entry *oldest = h->slots[h->first % SLOTS];
    /* A reader that hangs keeps the oldest entry, and so all others. */
    const bool is_full =
        index - h->first >= SLOTS ||
        (oldest && h->bytes_total - oldest->bytes_before > 2 * cr_machine_fit(CR_HANDOVER_BYTES));
    pthread_mutex_unlock(&h->lock);
    return !is_full;
}

bool cr_handover_begin(struct cr_handover *h, const struct cr_handed_commit *commit,
                       uint32_t payloads_count, uint64_t txs_count)
{
    CR_ASSERT(h->open == NULL);
    if (txs_count > TXS_MAX || !has_room(h, commit->index)) return false;
    struct entry *entry = calloc(1, sizeof *entry + payloads_count * sizeof entry->held[0]);
    if (!entry) return false;
    entry->commit = *commit;
    entry->held_max = payloads_count;
    entry->bytes = sizeof *entry + txs_count * sizeof entry->txs[0];
    if (txs_count > 0) entry->txs = malloc(txs_count * sizeof entry->txs[0]);
    if (entry->txs) entry->txs_max = (uint32_t)txs_count;
    h->open = entry;
    return true;
}

void cr_handover_hold(struct cr_handover *h, void *memory, size_t bytes, bool is_own)
{
    struct entry *entry = h->open;
    CR_ASSERT(entry->held_count < entry->held_max);
    entry->held[entry->held_count++] = memory;
    entry->bytes += bytes;
    if (is_own) entry->own_bytes += bytes;
}

static void add_outcome(struct entry *entry, const uint8_t *bytes, size_t count)
{
    if (entry->outcomes_bytes + count > entry->outcomes_max) {
        const size_t max = 2 * (entry->outcomes_bytes + count);
        uint8_t *grown = realloc(entry->outcomes, max);
        entry->is_incomplete |= grown == NULL;
        if (!grown) return;
        entry->bytes += max - entry->outcomes_max;
        entry->outcomes = grown;
        entry->outcomes_max = max;
    }
    memcpy(entry->outcomes + entry->outcomes_bytes, bytes, count);
    entry->outcomes_bytes += count;
}

void cr_handover_add(struct cr_handover *h, const struct cr_ledger_tx_result *result,
                     const struct cr_tx_place *place)
{
    struct entry *entry = h->open;
    if (!entry) return;
    /* A proposal is in no payload. Those are rare, so its commit is left to the walk. */
    entry->is_incomplete |= result->tx->signature == NULL || entry->txs_count == entry->txs_max;
    if (entry->is_incomplete) return;
    entry->txs[entry->txs_count++] =
        (struct handed_tx){.tx = *result->tx,
                           .vertex = place->vertex,
                           .number = place->number,
                           .position = result->position,
                           .result = result->result,
                           .outcome_at = (uint32_t)entry->outcomes_bytes,
                           .trace_bytes = result->trace.count};
    add_outcome(entry, result->ops, result->tx->ops_count);
    if (result->trace.count > 0) add_outcome(entry, result->trace.bytes, result->trace.count);
}

void cr_handover_add_tips(struct cr_handover *h, uint64_t size, const struct cr_hash *tips,
                          uint32_t count)
{
    struct entry *entry = h->open;
    if (!entry || entry->is_incomplete) return;
    CR_ASSERT(count <= entry->txs_count);
    struct handed_tx *txs = entry->txs + entry->txs_count - count;
    for (uint32_t i = 0; i < count; i++)
        txs[i].tip = (struct cr_log_tip){size - count + i + 1, tips[i]};
}

void cr_handover_add_movements(struct cr_handover *h, uint32_t position,
                               struct cr_movements movements)
{
    struct entry *entry = h->open;
    if (!entry || entry->is_incomplete || position == UINT32_MAX) return;
    CR_ASSERT(entry->txs_count > 0);
    struct handed_tx *last = &entry->txs[entry->txs_count - 1];
    CR_ASSERT(last->position == position);
    /* The second list of a position replaces the first in the state, so let that decide. */
    entry->is_incomplete = last->movements_count > 0;
    last->movements_count = movements.count;
    add_outcome(entry, movements.bytes, cr_movements_bytes(movements));
}

void cr_handover_end(struct cr_handover *h, uint64_t now_us)
{
    struct entry *entry = h->open;
    if (!entry) return;
    h->open = NULL;
    entry->executed_us = now_us;
    pthread_mutex_lock(&h->lock);
    entry->bytes_before = h->bytes_total;
    h->bytes_total += entry->bytes;
    entry->own_bytes_before = h->own_bytes_total;
    h->own_bytes_total += entry->own_bytes;
    h->slots[entry->commit.index % SLOTS] = entry;
    h->end = entry->commit.index + 1;
    pthread_mutex_unlock(&h->lock);
}

/* With the lock. */
static bool stays(const struct cr_handover *h, const struct entry *entry, uint64_t now_us)
{
    if (entry->readers > 0) return true;
    return entry->commit.index >=
               cr_min(h->next[CR_HANDOVER_HISTORY], h->next[CR_HANDOVER_INDEX]) &&
           h->end - entry->commit.index <= COMMITS_MAX &&
           h->bytes_total - entry->bytes_before <= cr_machine_fit(CR_HANDOVER_BYTES) &&
           now_us < entry->executed_us + CR_HANDOVER_US;
}

void cr_handover_trim(struct cr_handover *h, uint64_t now_us)
{
    pthread_mutex_lock(&h->lock);
    for (; h->first < h->end; h->first++) {
        struct entry **slot = &h->slots[h->first % SLOTS];
        if (*slot && stays(h, *slot, now_us)) break;
        free_entry(h, *slot);
        *slot = NULL;
    }
    pthread_mutex_unlock(&h->lock);
}

/* ---- reading ---- */

/* With the lock. */
static struct entry *find(const struct cr_handover *h, uint64_t index)
{
    struct entry *entry = h->slots[index % SLOTS];
    return entry && entry->commit.index == index ? entry : NULL;
}

static enum cr_err visit_txs(const struct entry *entry, const struct cr_handover_visit *visit)
{
    struct cr_history_item item = {
        .commit = entry->commit.index, .timestamp_ms = entry->commit.timestamp_ms, .is_tx = true};
    struct cr_tx_place place = {.number = 0};
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < entry->txs_count; i++) {
        const struct handed_tx *handed = &entry->txs[i];
        item.tx = handed->tx;
        item.position = handed->position;
        item.result = handed->result;
        item.ops = entry->outcomes + handed->outcome_at;
        item.trace = (struct cr_trace){item.ops + item.tx.ops_count, handed->trace_bytes};
        item.movements =
            (struct cr_movements){item.trace.bytes + item.trace.count, handed->movements_count};
        item.tip = handed->tip;
        place.vertex = handed->vertex;
        place.number = handed->number;
        err = visit->each(visit->context, &item, &place);
    }
    return err;
}

bool cr_handover_read(struct cr_handover *h, struct cr_handover_visit *visit)
{
    if (!h) return false;
    const uint64_t index = visit->commit.index;
    pthread_mutex_lock(&h->lock);
    struct entry *entry = find(h, index);
    const bool is_here = entry && !entry->is_incomplete;
    h->next[visit->reader] = is_here ? index : index + 1;
    if (is_here) entry->readers++;
    pthread_mutex_unlock(&h->lock);
    if (!is_here) return false;
    visit->commit = entry->commit;
    visit->err = visit_txs(entry, visit);
    pthread_mutex_lock(&h->lock);
    entry->readers--;
    h->next[visit->reader] = index + 1;
    pthread_mutex_unlock(&h->lock);
    return true;
}

void cr_handover_leave(struct cr_handover *h, enum cr_handover_reader reader)
{
    if (!h) return;
    pthread_mutex_lock(&h->lock);
    h->next[reader] = UINT64_MAX;
    pthread_mutex_unlock(&h->lock);
}

uint64_t cr_handover_backlog(struct cr_handover *h, enum cr_handover_reader reader)
{
    pthread_mutex_lock(&h->lock);
    const struct entry *next = find(h, h->next[reader]);
    const uint64_t bytes = next ? h->bytes_total - next->bytes_before : 0;
    pthread_mutex_unlock(&h->lock);
    return bytes;
}

bool cr_handover_awaits_index(struct cr_handover *h, uint64_t now_us)
{
    pthread_mutex_lock(&h->lock);
    const struct entry *next = find(h, h->next[CR_HANDOVER_INDEX]);
    const bool awaits = next && h->own_bytes_total - next->own_bytes_before > INDEX_OWN_BYTES_MAX &&
                        now_us > next->executed_us + INDEX_US_MAX &&
                        now_us < next->executed_us + CR_HANDOVER_US;
    pthread_mutex_unlock(&h->lock);
    return awaits;
}
