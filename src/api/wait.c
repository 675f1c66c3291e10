/* SPDX-License-Identifier: Apache-2.0 */
#include "api/wait.h"

#include <stdlib.h>

#include "os/clock.h"
#include "os/thread.h"

enum {
    BUCKETS = 1 << 14,
    TICK_US = 50 * 1000, /* resolution of deadlines */
};

struct cr_waiters {
    struct cr_thread thread; /* wakes requests that time out; sleeps while none waits */
    bool stopping;           /* no request is parked any more */
    bool shedding;           /* the next tick wakes requests whose clients have left */
    void (*wake)(void *);
    bool (*has_left)(void *);
    struct cr_waiter *first;
    struct table {
        uint32_t ids_count;
        struct cr_wait_entry *buckets[BUCKETS];
    } tables[2]; /* by `is_reader` */
};

static uint32_t bucket_of(const struct cr_hash *id)
{
    return (uint32_t)cr_load_le(id->bytes + 4, 4) % BUCKETS;
}

static void unpark(struct cr_waiters *w, struct cr_waiter *waiter)
{
    if (!waiter->parked) return;
    waiter->parked = false;
    w->wake(waiter->wake_context);
}

static void *watch_clock(void *context)
{
    struct cr_waiters *w = context;
    cr_thread_lock(&w->thread);
    while (!w->thread.stopping) {
        if (!w->first) {
            cr_thread_wait(&w->thread);
            continue;
        }
        (void)cr_thread_wait_until(&w->thread, cr_now_us() + TICK_US);
        const uint64_t now = cr_now_us();
        for (struct cr_waiter *i = w->first; i; i = i->next) {
            const bool shed = w->shedding && i->parked && w->has_left(i->wake_context);
            if (shed || (i->parked && i->deadline_us <= now)) unpark(w, i);
        }
        w->shedding = false;
    }
    cr_thread_unlock(&w->thread);
    return NULL;
}

struct cr_waiters *cr_waiters_new(void (*wake)(void *wake_context),
                                  bool (*has_left)(void *wake_context))
{
    struct cr_waiters *w = calloc(1, sizeof *w);
    if (!w) return NULL;
    w->wake = wake;
    w->has_left = has_left;
    cr_thread_init(&w->thread);
    if (cr_thread_start(&w->thread, "cr-api-clock", watch_clock, w)) return w;
    free(w);
    return NULL;
}

void cr_waiters_free(struct cr_waiters *w)
{
    if (!w) return;
    cr_thread_stop(&w->thread);
    CR_ASSERT(w->first == NULL);
    cr_thread_deinit(&w->thread);
    free(w);
}

bool cr_waiters_join(struct cr_waiters *w, struct cr_waiter *waiter)
{
    struct table *table = &w->tables[waiter->is_reader];
    cr_thread_lock(&w->thread);
    /* Large batches cannot keep a payment or a follower out. The connections bound those. */
    const bool room =
        waiter->entries_count == 1 || table->ids_count + waiter->entries_count <= CR_WAIT_IDS_MAX;
    if (room) {
        for (uint32_t i = 0; i < waiter->entries_count; i++) {
            struct cr_wait_entry *entry = &waiter->entries[i];
            entry->waiter = waiter;
            entry->link = &table->buckets[bucket_of(&entry->id)];
            entry->next = *entry->link;
            if (entry->next) entry->next->link = &entry->next;
            *entry->link = entry;
        }
        waiter->open = waiter->entries_count;
        waiter->previous = NULL;
        waiter->next = w->first;
        if (w->first) w->first->previous = waiter;
        w->first = waiter;
        table->ids_count += waiter->entries_count;
        if (!waiter->next) cr_thread_wake(&w->thread);
    }
    cr_thread_unlock(&w->thread);
    return room;
}

/* Under the lock. */
static void settle(struct cr_waiters *w, struct cr_wait_entry *entry,
                   const struct cr_api_result *result)
{
    if (entry->done) return;
    entry->done = true;
    entry->result = result->result;
    entry->commit_index = result->commit_index;
    entry->position = result->position;
    if (--entry->waiter->open == 0) unpark(w, entry->waiter);
}

void cr_waiters_settle(struct cr_waiters *w, struct cr_wait_entry *entry,
                       const struct cr_api_result *result)
{
    cr_thread_lock(&w->thread);
    if (entry->done && entry->result == CR_RESULT_EXPIRED) {
        entry->done = false;
        entry->waiter->open++;
    }
    settle(w, entry, result);
    cr_thread_unlock(&w->thread);
}

bool cr_waiters_park(struct cr_waiters *w, struct cr_waiter *waiter,
                     void (*park)(void *wake_context))
{
    cr_thread_lock(&w->thread);
    const bool sleeps = waiter->open > 0 && !w->stopping && waiter->deadline_us > cr_now_us();
    if (sleeps) {
        waiter->parked = true;
        park(waiter->wake_context);
    }
    cr_thread_unlock(&w->thread);
    return sleeps;
}

void cr_waiters_leave(struct cr_waiters *w, struct cr_waiter *waiter)
{
    cr_thread_lock(&w->thread);
    for (uint32_t i = 0; i < waiter->entries_count; i++) {
        const struct cr_wait_entry *entry = &waiter->entries[i];
        *entry->link = entry->next;
        if (entry->next) entry->next->link = entry->link;
    }
    if (waiter->previous)
        waiter->previous->next = waiter->next;
    else
        w->first = waiter->next;
    if (waiter->next) waiter->next->previous = waiter->previous;
    w->tables[waiter->is_reader].ids_count -= waiter->entries_count;
    cr_thread_unlock(&w->thread);
}

static void settle_all(struct cr_waiters *w, const struct table *table,
                       const struct cr_api_result *result)
{
    if (table->ids_count == 0) return;
    for (struct cr_wait_entry *e = table->buckets[bucket_of(&result->id)]; e; e = e->next)
        if (cr_hash_equal(&e->id, &result->id)) settle(w, e, result);
}

void cr_waiters_final(struct cr_waiters *w, const struct cr_api_result *results, uint32_t count)
{
    cr_thread_lock(&w->thread);
    for (uint32_t i = 0; i < count; i++) {
        settle_all(w, &w->tables[false], &results[i]);
        if (results[i].commit_index > 0) settle_all(w, &w->tables[true], &results[i]);
    }
    cr_thread_unlock(&w->thread);
}

void cr_waiters_shed(struct cr_waiters *w)
{
    cr_thread_lock(&w->thread);
    w->shedding = true;
    cr_thread_unlock(&w->thread);
}

void cr_waiters_stop(struct cr_waiters *w)
{
    cr_thread_lock(&w->thread);
    w->stopping = true;
    for (struct cr_waiter *i = w->first; i; i = i->next)
        unpark(w, i);
    cr_thread_unlock(&w->thread);
}
