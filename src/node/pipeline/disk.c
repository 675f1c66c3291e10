/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/disk.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/ring.h"
#include "os/clock.h"
#include "os/thread.h"
#include "os/wake.h"

#define NEVER UINT64_MAX
enum { LINGER_US = CR_DISK_LINGER_MS * 1000, IDLE_LINGER_US = CR_DISK_IDLE_LINGER_MS * 1000 };

struct cr_disk {
    struct cr_log *log;
    pthread_mutex_t guard_lock; /* held by the thread while it writes; for the next seven */
    struct cr_guard *guard;
    struct cr_guard_record owed; /* what the guard has yet to name; round 0: nothing */
    bool owed_is_last, owed_is_needed;
    struct cr_guard_record named; /* our newest vertex, if the guard has it; else round 0 */
    bool is_exact;                /* the guard has only the round of `named` */
    uint64_t exact_due_us;
    int wake_fd;
    int kick_fd;
    pthread_t thread;
    _Atomic bool stopping;
    _Atomic bool failed; /* release: stored after `failure` is written */
    struct cr_store_failure failure;
    uint64_t sequence, sync_due_us; /* of what is written */
    uint64_t idle_bytes;      /* that are not synced; a record that is not idle counts as many */
    _Atomic uint64_t durable; /* release after the sync, acquire by the main loop */
    pthread_mutex_t stats_lock;
    struct cr_disk_stats stats;
    uint64_t put_off_bytes; /* since the last kick; of the main loop, like the next two */
    uint64_t own_sequence;
    bool is_urgent;
    struct cr_ring in, out;
    struct cr_disk_item in_items[CR_DISK_ITEMS_MAX];
    struct cr_disk_item out_items[CR_DISK_ITEMS_MAX];
};

static bool has_failed(const struct cr_disk *d)
{
    return atomic_load_explicit(&d->failed, memory_order_relaxed);
}

static void fail(struct cr_disk *d, const struct cr_store_failure *failure)
{
    d->failure = *failure;
    atomic_store_explicit(&d->failed, true, memory_order_release);
    cr_wake(d->wake_fd);
}

/* An exact guard says that no later round was signed (docs/spec/signing.md, "Without the log"). */
static bool set_exact(struct cr_disk *d, bool is_exact)
{
    struct cr_store_failure failure = {0};
    struct cr_guard_record record = d->named;
    d->exact_due_us = NEVER;
    if (record.round == 0 || d->is_exact == is_exact) return true;
    if (is_exact) record.digest = (struct cr_hash){0};
    d->is_exact = is_exact;
    if (cr_guard_write(d->guard, &record, &failure) == CR_OK) return true;
    if (!has_failed(d)) fail(d, &failure);
    return false;
}

static bool append_one(struct cr_disk *d, struct cr_disk_item *item)
{
    struct cr_store_failure failure = {0};
    if (item->own && !set_exact(d, false)) return false;
    if (item->own || item->lost) d->named.round = 0;
    if (item->own) d->owed_is_needed = item->is_needed;
    if (item->lost) d->owed.round = 0; /* an older record would take the mark away */
    if (item->own) d->owed = item->guard;
    if (item->own) d->owed_is_last = item->last;
    if (item->lost && cr_guard_mark_lost(d->guard, &failure) != CR_OK) {
        fail(d, &failure);
        return false;
    }
    if (cr_log_append(d->log, item->kind, item->bytes, item->bytes_count, NULL, 0, &item->position,
                      &failure) == CR_OK)
        return true;
    fail(d, &failure);
    return false;
}

/* Appends and writes `count` items, so that they survive a crash of the process, and then returns
 * them to the main loop. True: an own vertex is among them. */
static bool append(struct cr_disk *d, uint32_t count)
{
    bool own = false, awaited = false;
    struct cr_store_failure failure = {0};
    const uint32_t first = cr_ring_take_slot(&d->in);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_disk_item *item = &d->in_items[(first + i) % CR_DISK_ITEMS_MAX];
        if (!append_one(d, item)) return false;
        d->sequence = cr_max(d->sequence, item->sequence);
        d->idle_bytes += item->is_idle ? item->bytes_count : CR_DISK_PUT_OFF_BYTES;
        own = own || item->own;
        awaited = awaited || item->awaited;
    }
    if (cr_log_write(d->log, &failure) != CR_OK) {
        fail(d, &failure);
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (cr_ring_room(&d->out) > 0) {
            d->out_items[cr_ring_put_slot(&d->out)] = d->in_items[cr_ring_take_slot(&d->in)];
            cr_ring_put(&d->out);
        }
        cr_ring_take(&d->in);
    }
    if (awaited || !own) cr_wake(d->wake_fd); /* else the sync does, and nothing waits */
    return own;
}

static bool sync_log(struct cr_disk *d)
{
    struct cr_store_failure failure = {0};
    const uint64_t start_us = cr_now_us();
    if (cr_log_sync(d->log, &failure) != CR_OK) {
        fail(d, &failure);
        return false;
    }
    pthread_mutex_lock(&d->stats_lock);
    d->stats.syncs++;
    cr_histogram_add(&d->stats.sync_us, cr_now_us() - start_us);
    pthread_mutex_unlock(&d->stats_lock);
    return true;
}

static bool write_guard(struct cr_disk *d)
{
    struct cr_store_failure failure = {0};
    if (d->owed.round == 0) return true;
    d->owed.log_sequence = cr_log_durable(d->log);
    const enum cr_err err = cr_guard_write(d->guard, &d->owed, &failure);
    if (err == CR_OK) d->named = d->owed;
    if (d->owed_is_needed) d->exact_due_us = cr_now_us() + UINT64_C(1000) * CR_DISK_PAUSE_MS;
    d->is_exact = false;
    d->owed.round = 0;
    if (err != CR_OK) fail(d, &failure);
    return err == CR_OK;
}

/* The guard is written after the log, while the vertex is already on its way. It is at most one
 * round behind what peers have seen, and a node that has lost its log retires one more round
 * (cr_core_signed_round). If it would be further behind, after a jump, in a new epoch or because it
 * has lingered, the vertex waits for the guard. The guard must not be written before the log.
 * Otherwise a power failure could leave a guard with a vertex that the log does not have. That
 * round would be retired, and if many validators lose power together, their retired rounds stop the
 * chain for ever. */
static void make_durable(struct cr_disk *d, bool guard_lingers)
{
    const bool follows = d->owed.round == 0 || cr_guard_may_follow(d->guard, &d->owed);
    if (!sync_log(d)) return;
    d->idle_bytes = 0;
    if (!follows && !write_guard(d)) return;
    atomic_store_explicit(&d->durable, d->sequence, memory_order_release);
    cr_wake(d->wake_fd);
    if (!guard_lingers) (void)write_guard(d);
}

static void wait_for_kick(struct cr_disk *d, uint64_t until_us)
{
    uint64_t count;
    struct pollfd poll_fd = {.fd = d->kick_fd, .events = POLLIN};
    const uint64_t left_us = until_us - cr_min(until_us, cr_now_us());
    if (poll(&poll_fd, 1, until_us == NEVER ? -1 : (int)((left_us + 999) / 1000)) <= 0) return;
    if (read(d->kick_fd, &count, sizeof count) < 0) return; /* the eventfd was empty */
}

/* False: there was nothing to do. */
static bool write_some(struct cr_disk *d, uint32_t count, bool stopping)
{
    const bool own = count > 0 && append(d, count);
    const uint64_t now_us = cr_now_us();
    if (has_failed(d)) return true;
    const uint64_t linger_us = d->idle_bytes < CR_DISK_PUT_OFF_BYTES ? IDLE_LINGER_US : LINGER_US;
    if (count > 0) d->sync_due_us = cr_min(d->sync_due_us, now_us + linger_us);
    if (d->sync_due_us == NEVER || !(own || stopping || now_us >= d->sync_due_us)) return count > 0;
    /* The record of the commit would wait for the guard of the last vertex. */
    make_durable(d, own && d->owed_is_last && !stopping);
    d->sync_due_us = d->owed.round > 0 ? now_us + LINGER_US : NEVER;
    return true;
}

/* Makes the guard exact in a pause between rounds. Returns when to call it again. */
static uint64_t watch_pause(struct cr_disk *d, bool has_worked)
{
    if (d->named.round == 0) return NEVER;
    if (!has_worked && d->exact_due_us != NEVER && cr_now_us() >= d->exact_due_us)
        (void)set_exact(d, true);
    return d->exact_due_us;
}

/* The queue is counted once in a turn: whatever arrives later belongs to the next one. */
static void *work(void *context)
{
    struct cr_disk *d = context;
    while (!has_failed(d)) {
        const bool stopping = atomic_load_explicit(&d->stopping, memory_order_acquire);
        const uint32_t waiting = cr_ring_count(&d->in);
        /* While stopping, nobody takes the results. */
        const uint32_t count =
            stopping ? waiting : (uint32_t)cr_min(waiting, cr_ring_room(&d->out));
        pthread_mutex_lock(&d->guard_lock);
        const bool has_worked = write_some(d, count, stopping);
        const uint64_t due_us = cr_min(d->sync_due_us, watch_pause(d, has_worked));
        pthread_mutex_unlock(&d->guard_lock);
        if (stopping) break;
        /* No kick tells that the main loop has taken results. */
        if (!has_worked) wait_for_kick(d, waiting > 0 ? cr_now_us() + 1000 : due_us);
    }
    return NULL;
}

struct cr_disk *cr_disk_start(struct cr_log *log, struct cr_guard *guard, int wake_fd)
{
    struct cr_disk *d = aligned_alloc(64, (sizeof *d + 63) & ~(size_t)63);
    if (!d) return NULL;
    memset(d, 0, sizeof *d);
    d->log = log;
    d->guard = guard;
    d->wake_fd = wake_fd;
    d->sync_due_us = d->exact_due_us = NEVER;
    cr_ring_init(&d->in, CR_DISK_ITEMS_MAX);
    cr_ring_init(&d->out, CR_DISK_ITEMS_MAX);
    pthread_mutex_init(&d->guard_lock, NULL);
    pthread_mutex_init(&d->stats_lock, NULL);
    d->kick_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (d->kick_fd >= 0 && cr_thread_create(&d->thread, "cr-disk", work, d)) return d;
    if (d->kick_fd >= 0) close(d->kick_fd);
    free(d);
    return NULL;
}

bool cr_disk_stop(struct cr_disk *d, struct cr_store_failure *failure)
{
    if (!d) return true;
    atomic_store_explicit(&d->stopping, true, memory_order_release);
    cr_wake(d->kick_fd);
    pthread_join(d->thread, NULL);
    (void)set_exact(d, true);
    const bool failed = cr_disk_failed(d, failure);
    close(d->kick_fd);
    pthread_mutex_destroy(&d->guard_lock);
    pthread_mutex_destroy(&d->stats_lock);
    free(d);
    return !failed;
}

void cr_disk_use_guard(struct cr_disk *d, struct cr_guard *guard)
{
    pthread_mutex_lock(&d->guard_lock);
    if (!has_failed(d)) (void)write_guard(d);
    d->guard = guard;
    d->named.round = 0;
    pthread_mutex_unlock(&d->guard_lock);
}

bool cr_disk_put(struct cr_disk *d, const struct cr_disk_item *item)
{
    if (cr_ring_room(&d->in) == 0) return false;
    d->in_items[cr_ring_put_slot(&d->in)] = *item;
    cr_ring_put(&d->in);
    d->put_off_bytes += item->bytes_count;
    if (item->own) d->own_sequence = item->sequence;
    if (item->own || item->lost || item->awaited) d->is_urgent = true;
    return true;
}

void cr_disk_kick(struct cr_disk *d)
{
    d->put_off_bytes = 0;
    d->is_urgent = false;
    cr_wake(d->kick_fd);
}

void cr_disk_kick_if_urgent(struct cr_disk *d)
{
    if (d->is_urgent || d->put_off_bytes >= CR_DISK_PUT_OFF_BYTES) cr_disk_kick(d);
}

bool cr_disk_has_put_off(const struct cr_disk *d)
{
    return d->put_off_bytes > 0;
}

bool cr_disk_has_own(const struct cr_disk *d)
{
    return d->own_sequence > cr_disk_durable(d);
}

uint32_t cr_disk_room(const struct cr_disk *d)
{
    return cr_ring_room(&d->in);
}

bool cr_disk_take(struct cr_disk *d, struct cr_disk_item *item)
{
    if (cr_ring_count(&d->out) == 0) return false;
    *item = d->out_items[cr_ring_take_slot(&d->out)];
    cr_ring_take(&d->out);
    return true;
}

uint64_t cr_disk_durable(const struct cr_disk *d)
{
    return atomic_load_explicit(&d->durable, memory_order_acquire);
}

bool cr_disk_failed(struct cr_disk *d, struct cr_store_failure *failure)
{
    if (!atomic_load_explicit(&d->failed, memory_order_acquire)) return false;
    *failure = d->failure;
    return true;
}

void cr_disk_stats(struct cr_disk *d, struct cr_disk_stats *out)
{
    pthread_mutex_lock(&d->stats_lock);
    *out = d->stats;
    pthread_mutex_unlock(&d->stats_lock);
}
