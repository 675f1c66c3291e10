/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/mempool.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "ledger/reads.h"
#include "node/pipeline/fuel_guess.h"
#include "node/pipeline/read_pace.h"
#include "os/clock.h"

#define NONE UINT32_MAX

enum {
    PLAIN = 0,            /* the queue of all but calls */
    CALL_QUEUES = 256,    /* parties with the same hash share one */
    SHARE = 3,            /* a queue grows up to so many times the room that is left for calls */
    FUEL_PER_READ = 2000, /* a contract pays at least so much */
    JUMPS_MAX = 16,
};

/* Calls may take one part of the time for the disk, and can save up a burst. */
struct pace {
    uint64_t parts, burst_us;
};
static const struct pace pace_of_all = {2, 2000000}, pace_of_party = {4, 100000};

/* An account that has entries. */
struct sender {
    struct cr_hash account;
    uint32_t count, carried;
    uint64_t held_in; /* the last payload in which one of them had to wait for its reads */
    uint64_t turn;    /* the payload of its arrival, or of its last urgent transaction */
    uint32_t next;    /* in its bucket, or among the unused senders */
};

struct entry {
    struct cr_hash id;
    uint64_t valid_until;
    uint64_t arrived_us;
    uint8_t *bytes; /* owned; NULL: the entry is unused */
    uint32_t bytes_count;
    uint32_t queue;
    uint32_t reads;          /* without those of contracts */
    uint32_t fuel;           /* the most that it can take from the budget */
    uint32_t reserved;       /* of that, by its last carrier */
    uint32_t least_reserved; /* by the next one */
    uint64_t shape;          /* fuel_guess.h */
    uint32_t carrier;        /* the vertex that carries it; NONE: it is waiting */
    uint32_t next, previous; /* neighbours in the list of waiting or unused entries */
    uint32_t older, newer;   /* neighbours among all but calls, by arrival */
    uint32_t id_next;        /* next entry in the bucket of the id */
    uint32_t sender;
    bool is_urgent;
};

struct queue {
    uint32_t first, last;
    uint32_t count;  /* of its calls, waiting or carried */
    uint64_t bytes;  /* the same */
    uint64_t served; /* fuel. The queue of calls with the least goes next */
    int64_t held_until_us;
};

struct calls {
    uint32_t count, waiting;
    uint64_t bytes;
    int64_t available; /* in the budget, before the carried ones */
    uint64_t due_us;   /* when that should be above 0 again */
    uint64_t carried_fuel, reserved;
    bool is_cold;
    uint64_t served; /* of the queue that went last: one that was empty has saved nothing */
    uint64_t seed;   /* senders cannot choose their queue */
    bool go_first;   /* the last payload had no room for one */
    int64_t held_until_us;
};

struct cr_mempool {
    pthread_mutex_t lock;
    struct cr_mempool_limits limits;
    uint32_t count, waiting;
    uint64_t bytes;
    uint64_t oldest_valid_until; /* lower bound: no transaction expires before this commit */
    struct queue queues[1 + CALL_QUEUES];
    struct calls calls;
    struct cr_fuel_guesses guesses;
    struct cr_read_pace pace;
    uint64_t payloads; /* that were begun */
    uint32_t jumps;    /* so many of the last transactions were carried out of order, as urgent */
    uint32_t free_first;
    uint32_t oldest, newest;
    uint64_t final_bytes_total;
    uint32_t buckets_mask;
    uint32_t *id_buckets;
    uint32_t *account_buckets;
    struct entry *entries;
    struct sender *senders; /* as many as entries */
    uint32_t free_sender;
    struct cr_mempool_delays delays;
};

/* A sender can search for ids or accounts that share a bucket, to make it long. A bucket has at
 * most txs_max entries, and each costs the sender a valid signature. */
static uint32_t bucket_of(const struct cr_mempool *m, const struct cr_hash *hash)
{
    return (uint32_t)cr_load_le(hash->bytes + 8, 4) & m->buckets_mask;
}

struct cr_mempool *cr_mempool_new(const struct cr_mempool_limits *limits)
{
    struct cr_mempool *m = calloc(1, sizeof *m);
    if (!m) return NULL;
    uint32_t buckets = 1024;
    while (buckets < limits->txs_max)
        buckets *= 2;
    m->limits = *limits;
    m->buckets_mask = buckets - 1;
    m->oldest = m->newest = NONE;
    for (size_t i = 0; i < CR_COUNT_OF(m->queues); i++)
        m->queues[i] = (struct queue){.first = NONE, .last = NONE, .held_until_us = INT64_MIN};
    m->calls = (struct calls){.available = 1, .seed = cr_now_us(), .held_until_us = INT64_MIN};
    m->oldest_valid_until = UINT64_MAX;
    cr_read_pace_init(&m->pace);
    pthread_mutex_init(&m->lock, NULL);
    m->entries = calloc(limits->txs_max, sizeof m->entries[0]);
    m->id_buckets = malloc(buckets * sizeof m->id_buckets[0]);
    m->account_buckets = malloc(buckets * sizeof m->account_buckets[0]);
    m->senders = calloc(limits->txs_max, sizeof m->senders[0]);
    if (!m->entries || !m->senders || !m->id_buckets || !m->account_buckets) {
        cr_mempool_free(m);
        return NULL;
    }
    memset(m->id_buckets, 0xff, buckets * sizeof m->id_buckets[0]);
    memset(m->account_buckets, 0xff, buckets * sizeof m->account_buckets[0]);
    for (uint32_t i = 0; i < limits->txs_max; i++)
        m->entries[i].next = m->senders[i].next = i + 1 < limits->txs_max ? i + 1 : NONE;
    return m;
}

void cr_mempool_set_seed(struct cr_mempool *m, uint64_t seed)
{
    m->calls.seed = seed;
}

void cr_mempool_free(struct cr_mempool *m)
{
    if (!m) return;
    for (uint32_t i = 0; m->entries && i < m->limits.txs_max; i++)
        free(m->entries[i].bytes);
    free(m->entries);
    free(m->senders);
    free(m->id_buckets);
    free(m->account_buckets);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static uint32_t find(const struct cr_mempool *m, const struct cr_hash *id)
{
    uint32_t i = m->id_buckets[bucket_of(m, id)];
    while (i != NONE && !cr_hash_equal(&m->entries[i].id, id))
        i = m->entries[i].id_next;
    return i;
}

/* The link to the sender with this account. If there is none, it is the NONE that ends the
 * bucket. */
static uint32_t *link_to_sender(const struct cr_mempool *m, const struct cr_hash *account)
{
    uint32_t *link = &m->account_buckets[bucket_of(m, account)];
    while (*link != NONE && !cr_hash_equal(&m->senders[*link].account, account))
        link = &m->senders[*link].next;
    return link;
}

static uint32_t count_of_account(const struct cr_mempool *m, const struct cr_hash *account)
{
    const uint32_t i = *link_to_sender(m, account);
    return i == NONE ? 0 : m->senders[i].count;
}

static uint32_t take_sender(struct cr_mempool *m, const struct cr_hash *account)
{
    uint32_t *link = link_to_sender(m, account);
    if (*link == NONE) {
        CR_ASSERT(m->free_sender != NONE);
        *link = m->free_sender;
        m->free_sender = m->senders[*link].next;
        m->senders[*link] = (struct sender){.account = *account, .turn = m->payloads, .next = NONE};
    }
    m->senders[*link].count++;
    return *link;
}

static void give_sender(struct cr_mempool *m, uint32_t i)
{
    struct sender *sender = &m->senders[i];
    CR_ASSERT(sender->count > 0);
    if (--sender->count > 0) return;
    *link_to_sender(m, &sender->account) = sender->next;
    sender->next = m->free_sender;
    m->free_sender = i;
}

static uint32_t expected_fuel(struct cr_mempool *m, const struct entry *e)
{
    const uint32_t guess = cr_fuel_guess(&m->guesses, e->shape);
    return (uint32_t)cr_min(e->fuel, cr_max(guess, e->least_reserved));
}

static void reserve_budgets(struct cr_mempool *m, struct entry *e)
{
    e->reserved = expected_fuel(m, e);
    m->calls.reserved += e->reserved;
    m->calls.carried_fuel += e->fuel;
    m->senders[e->sender].carried++;
    cr_read_pace_take(&m->pace, e->reads, e->reserved / FUEL_PER_READ);
}

static void release_budgets(struct cr_mempool *m, const struct entry *e)
{
    m->calls.reserved -= e->reserved;
    m->calls.carried_fuel -= e->fuel;
    m->senders[e->sender].carried--;
    cr_read_pace_give(&m->pace, e->reads, e->reserved / FUEL_PER_READ);
}

static void link_waiting(struct cr_mempool *m, uint32_t i, bool front)
{
    struct entry *e = &m->entries[i];
    struct queue *queue = &m->queues[e->queue];
    if (e->carrier != NONE) release_budgets(m, e);
    queue->served = cr_max(queue->served, m->calls.served);
    e->carrier = NONE;
    e->previous = front ? NONE : queue->last;
    e->next = front ? queue->first : NONE;
    if (e->previous != NONE) m->entries[e->previous].next = i;
    if (e->next != NONE) m->entries[e->next].previous = i;
    if (front || queue->first == NONE) queue->first = i;
    if (!front || queue->last == NONE) queue->last = i;
    m->waiting++;
    m->calls.waiting += e->queue != PLAIN;
}

static void unlink_waiting(struct cr_mempool *m, uint32_t i)
{
    const struct entry *e = &m->entries[i];
    struct queue *queue = &m->queues[e->queue];
    if (e->previous != NONE) m->entries[e->previous].next = e->next;
    if (e->next != NONE) m->entries[e->next].previous = e->previous;
    if (queue->first == i) queue->first = e->next;
    if (queue->last == i) queue->last = e->previous;
    m->waiting--;
    m->calls.waiting -= e->queue != PLAIN;
}

static uint32_t queue_of(const struct cr_mempool *m, const struct cr_hash *party)
{
    struct cr_hash salted = *party;
    cr_store_le(salted.bytes, cr_load_le(party->bytes, 8) ^ m->calls.seed, 8);
    return 1 + (uint32_t)cr_hash_of(&salted, sizeof salted).bytes[0] % CALL_QUEUES;
}

static bool has_room_for_call(const struct cr_mempool *m, const struct queue *queue,
                              const struct cr_tx *tx)
{
    const uint64_t count_max = m->limits.txs_max / 2, bytes_max = m->limits.bytes_max / 2;
    if (m->calls.count == 0) return true;
    if (m->calls.count >= count_max || m->calls.bytes + tx->bytes_count > bytes_max) return false;
    return queue->count < SHARE * (count_max - m->calls.count) &&
           queue->bytes < SHARE * (bytes_max - m->calls.bytes);
}

/* Bytes in a payload, with the length prefix. */
static size_t framed_bytes(uint32_t tx_bytes)
{
    return 4 + (size_t)tx_bytes;
}

static enum cr_err add(struct cr_mempool *m, const struct cr_tx *tx, const uint8_t *bytes,
                       const struct cr_hash *party, uint64_t proposals_fuel)
{
    if (framed_bytes(tx->bytes_count) > m->limits.payload_bytes_max) return CR_ERR_TOO_BIG;
    if (!cr_tx_fits_protocol(tx, m->limits.protocol)) return CR_ERR_VERSION;
    if (find(m, &tx->id) != NONE) return CR_ERR_EXISTS;
    if (m->free_first == NONE || m->count == m->limits.txs_max) return CR_ERR_FULL;
    if (tx->bytes_count > m->limits.bytes_max - m->bytes) return CR_ERR_FULL;
    if (count_of_account(m, &tx->account) >= m->limits.txs_per_account_max) return CR_ERR_FULL;
    const uint32_t queue = tx->needs_budget || proposals_fuel > 0 ? queue_of(m, party) : PLAIN;
    if (queue != PLAIN && !has_room_for_call(m, &m->queues[queue], tx)) return CR_ERR_FULL;
    uint8_t *copy = malloc(tx->bytes_count);
    if (!copy) return CR_ERR_FULL;
    memcpy(copy, bytes, tx->bytes_count);

    const uint32_t i = m->free_first;
    struct entry *e = &m->entries[i];
    m->free_first = e->next;
    uint32_t *id_bucket = &m->id_buckets[bucket_of(m, &tx->id)];
    *e = (struct entry){.id = tx->id,
                        .valid_until = tx->valid_until_commit,
                        .arrived_us = cr_now_us(),
                        .bytes = copy,
                        .bytes_count = tx->bytes_count,
                        .reads = cr_read_pace_estimate(tx),
                        .carrier = NONE,
                        .older = m->newest,
                        .newer = NONE,
                        .id_next = *id_bucket,
                        .sender = take_sender(m, &tx->account)};
    *id_bucket = i;
    if (queue != PLAIN) {
        e->queue = queue;
        e->fuel =
            (uint32_t)(cr_fuel_spent(tx, tx->fuel) + proposals_fuel) + 1; /* no turn is free */
        e->shape = proposals_fuel == 0 ? cr_fuel_guess_shape(tx, m->calls.seed) : 0;
        m->calls.count++;
        m->calls.bytes += tx->bytes_count;
        m->queues[queue].count++;
        m->queues[queue].bytes += tx->bytes_count;
    } else {
        *(m->newest != NONE ? &m->entries[m->newest].newer : &m->oldest) = i;
        m->newest = i;
    }
    link_waiting(m, i, false);
    m->count++;
    m->bytes += tx->bytes_count;
    if (e->valid_until < m->oldest_valid_until) m->oldest_valid_until = e->valid_until;
    return CR_OK;
}

static void discard(struct cr_mempool *m, uint32_t i)
{
    struct entry *e = &m->entries[i];
    uint32_t *link = &m->id_buckets[bucket_of(m, &e->id)];
    while (*link != i)
        link = &m->entries[*link].id_next;
    *link = e->id_next;
    if (e->queue == PLAIN) {
        *(e->older != NONE ? &m->entries[e->older].newer : &m->oldest) = e->newer;
        *(e->newer != NONE ? &m->entries[e->newer].older : &m->newest) = e->older;
    } else {
        m->calls.count--;
        m->calls.bytes -= e->bytes_count;
        m->queues[e->queue].count--;
        m->queues[e->queue].bytes -= e->bytes_count;
    }
    if (e->carrier == NONE)
        unlink_waiting(m, i);
    else
        release_budgets(m, e);
    give_sender(m, e->sender);
    m->count--;
    m->bytes -= e->bytes_count;
    free(e->bytes);
    *e = (struct entry){.next = m->free_first};
    m->free_first = i;
}

void cr_mempool_begin_epoch(struct cr_mempool *m, uint32_t protocol, uint32_t payload_bytes_max)
{
    pthread_mutex_lock(&m->lock);
    const bool is_lower = payload_bytes_max < m->limits.payload_bytes_max;
    m->limits.protocol = protocol;
    m->limits.payload_bytes_max = payload_bytes_max;
    for (uint32_t i = 0; is_lower && i < m->limits.txs_max; i++) {
        const struct entry *e = &m->entries[i];
        if (e->bytes && framed_bytes(e->bytes_count) > payload_bytes_max) discard(m, i);
    }
    pthread_mutex_unlock(&m->lock);
}

enum cr_err cr_mempool_add(struct cr_mempool *m, const struct cr_tx *tx, const uint8_t *bytes)
{
    return cr_mempool_add_for(m, tx, bytes, &tx->account, 0);
}

enum cr_err cr_mempool_add_for(struct cr_mempool *m, const struct cr_tx *tx, const uint8_t *bytes,
                               const struct cr_hash *party, uint64_t proposals_fuel)
{
    pthread_mutex_lock(&m->lock);
    const enum cr_err err = add(m, tx, bytes, party, proposals_fuel);
    pthread_mutex_unlock(&m->lock);
    return err;
}

bool cr_mempool_find(struct cr_mempool *m, const struct cr_hash *id, bool *carried)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE) *carried = m->entries[i].carrier != NONE;
    pthread_mutex_unlock(&m->lock);
    return i != NONE;
}

bool cr_mempool_has_account(struct cr_mempool *m, const struct cr_hash *account)
{
    pthread_mutex_lock(&m->lock);
    const bool has = count_of_account(m, account) > 0;
    pthread_mutex_unlock(&m->lock);
    return has;
}

bool cr_mempool_has_copy(struct cr_mempool *m, const struct cr_tx *tx)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, &tx->id);
    const bool has = i != NONE && m->entries[i].bytes_count == tx->bytes_count &&
                     memcmp(m->entries[i].bytes + tx->bytes_count - tx->signature_bytes,
                            tx->signature, tx->signature_bytes) == 0;
    pthread_mutex_unlock(&m->lock);
    return has;
}

/* ---- payloads ---- */

struct filling {
    struct cr_mempool_carrier carrier;
    uint8_t *payload;
    size_t bytes;
    uint32_t txs_count;
    uint64_t now_us;
};

static bool may_read(struct cr_mempool *m, const struct entry *e, uint64_t now_us)
{
    const bool is_first = m->senders[e->sender].carried == 0;
    return cr_read_pace_has_budget(&m->pace, e->reads + expected_fuel(m, e) / FUEL_PER_READ) &&
           cr_read_pace_has_window(&m->pace, e->reads, is_first, now_us);
}

/* Moves a waiting transaction into the payload. False: it cannot. */
static bool carry(struct cr_mempool *m, uint32_t i, struct filling *f)
{
    if (f->txs_count == CR_PAYLOAD_TXS_MAX) return false;
    struct entry *e = &m->entries[i];
    if (framed_bytes(e->bytes_count) > f->carrier.bytes_max - f->bytes) return false;
    if (f->bytes >= f->carrier.enough_bytes) return false;
    if (e->arrived_us > f->carrier.arrived_us_max) return false;
    unlink_waiting(m, i);
    e->carrier = f->carrier.round;
    m->jumps = 0;
    reserve_budgets(m, e);
    cr_histogram_add(&m->delays.proposed_us, f->now_us - e->arrived_us);
    cr_store_le(f->payload + f->bytes, e->bytes_count, 4);
    memcpy(f->payload + f->bytes + 4, e->bytes, e->bytes_count);
    f->bytes += framed_bytes(e->bytes_count);
    f->txs_count++;
    return true;
}

/* Urgent transactions take turns with the others, and their accounts with each other. So a flood of
 * them keeps nobody out either. While the others wait for the budget, several may go in a row. */
static void carry_urgent(struct cr_mempool *m, struct filling *f)
{
    struct sender *next = NULL;
    uint32_t chosen = NONE;
    const uint32_t jumps = m->jumps;
    if (m->pace.available == CR_READS_UNLIMITED || !cr_read_pace_has_urgent_budget(&m->pace))
        return;
    uint32_t other = m->queues[PLAIN].first;
    while (other != NONE && m->entries[other].is_urgent)
        other = m->entries[other].next;
    const uint32_t reads = other != NONE ? m->entries[other].reads : 0;
    if (jumps >= (cr_read_pace_has_budget(&m->pace, reads) ? 1 : JUMPS_MAX)) return;
    for (uint32_t i = m->queues[PLAIN].first; i != NONE; i = m->entries[i].next) {
        struct sender *sender = &m->senders[m->entries[i].sender];
        if (!m->entries[i].is_urgent || (next && next->turn <= sender->turn)) continue;
        next = sender;
        chosen = i;
    }
    if (next == NULL || !carry(m, chosen, f)) return;
    next->turn = m->payloads;
    m->jumps = jumps + 1;
}

/* In the order of arrival, but an account whose next transaction may not read yet is skipped. */
static void carry_plain(struct cr_mempool *m, struct filling *f)
{
    uint32_t next = m->queues[PLAIN].first;
    m->payloads++;
    while (next != NONE && cr_read_pace_has_budget(&m->pace, 0)) {
        const uint32_t i = next;
        struct sender *sender = &m->senders[m->entries[i].sender];
        next = m->entries[i].next;
        if (sender->held_in == m->payloads || !may_read(m, &m->entries[i], f->now_us))
            sender->held_in = m->payloads;
        else if (!carry(m, i, f))
            return;
    }
}

/* NULL: all waiting calls are held back at this time. */
static struct queue *next_in_turn(struct cr_mempool *m, int64_t now_us)
{
    struct queue *next = NULL;
    if (m->calls.held_until_us > now_us) return NULL;
    for (struct queue *queue = m->queues + 1; queue <= m->queues + CALL_QUEUES; queue++) {
        if (queue->first == NONE || queue->held_until_us > now_us) continue;
        if (next == NULL || queue->served < next->served) next = queue;
    }
    return next;
}

static bool has_fuel(const struct calls *calls)
{
    if (calls->is_cold && calls->carried_fuel >= CR_FUEL_MAX) return false;
    return calls->available > (int64_t)calls->reserved;
}

/* False: one is left that the budget of fuel would cover. */
static bool carry_calls(struct cr_mempool *m, struct filling *f)
{
    while (m->calls.waiting > 0 && has_fuel(&m->calls)) {
        struct queue *queue = next_in_turn(m, (int64_t)f->now_us);
        if (queue == NULL) break;
        const uint32_t fuel = m->entries[queue->first].fuel;
        if (!may_read(m, &m->entries[queue->first], f->now_us)) return false;
        if (!carry(m, queue->first, f)) return false;
        /* A queue saves nothing while it is held. */
        m->calls.served = queue->served = cr_max(queue->served, m->calls.served);
        queue->served += fuel;
    }
    return true;
}

size_t cr_mempool_take(struct cr_mempool *m, struct cr_mempool_carrier carrier, uint8_t *payload,
                       uint32_t *txs_count)
{
    struct filling filling = {.carrier = carrier};
    filling.payload = payload;
    CR_ASSERT(carrier.round != NONE);
    pthread_mutex_lock(&m->lock);
    filling.now_us = cr_now_us();
    carry_urgent(m, &filling);
    if (m->calls.go_first) (void)carry_calls(m, &filling);
    carry_plain(m, &filling);
    if (carrier.enough_bytes > 0)
        m->calls.go_first = !carry_calls(m, &filling) && !m->calls.go_first;
    pthread_mutex_unlock(&m->lock);
    *txs_count = filling.txs_count;
    return filling.bytes;
}

size_t cr_mempool_rotate(struct cr_mempool *m, const struct cr_hash *except, uint8_t *out)
{
    size_t count = 0;
    pthread_mutex_lock(&m->lock);
    const uint32_t i = m->queues[PLAIN].first;
    if (i != NONE) {
        const struct entry *e = &m->entries[i];
        if (!cr_hash_equal(&m->senders[e->sender].account, except)) count = e->bytes_count;
        memcpy(out, e->bytes, count);
        unlink_waiting(m, i);
        link_waiting(m, i, false);
    }
    pthread_mutex_unlock(&m->lock);
    return count;
}

void cr_mempool_requeue(struct cr_mempool *m, uint32_t carrier)
{
    pthread_mutex_lock(&m->lock);
    for (uint32_t i = 0; i < m->limits.txs_max; i++) {
        if (m->entries[i].bytes && m->entries[i].carrier == carrier) link_waiting(m, i, true);
    }
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_remove(struct cr_mempool *m, const struct cr_hash *id)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE) {
        cr_histogram_add(&m->delays.final_us, cr_now_us() - m->entries[i].arrived_us);
        if (m->entries[i].queue == PLAIN) m->final_bytes_total += m->entries[i].bytes_count;
        discard(m, i);
    }
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_learn_reads(struct cr_mempool *m, const struct cr_read_report *report)
{
    pthread_mutex_lock(&m->lock);
    cr_read_pace_learn(&m->pace, report);
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_mark_urgent(struct cr_mempool *m, const struct cr_hash *id)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE) m->entries[i].is_urgent = true;
    pthread_mutex_unlock(&m->lock);
}

/* ---- calls ---- */

void cr_mempool_set_fuel(struct cr_mempool *m, int64_t available)
{
    pthread_mutex_lock(&m->lock);
    m->calls.available = available;
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_expect_fuel(struct cr_mempool *m, uint64_t due_us)
{
    pthread_mutex_lock(&m->lock);
    m->calls.due_us = due_us;
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_set_cold(struct cr_mempool *m, bool is_cold)
{
    pthread_mutex_lock(&m->lock);
    m->calls.is_cold = is_cold;
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_learn_fuel(struct cr_mempool *m, const struct cr_hash *id, uint64_t fuel)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE) cr_fuel_guess_learn(&m->guesses, m->entries[i].shape, (uint32_t)fuel);
    pthread_mutex_unlock(&m->lock);
}

bool cr_mempool_wants_fuel(struct cr_mempool *m)
{
    pthread_mutex_lock(&m->lock);
    const bool wants = m->calls.count > 0 || m->calls.available < 2 * (int64_t)CR_BUDGET_MAX;
    pthread_mutex_unlock(&m->lock);
    return wants;
}

void cr_mempool_retry(struct cr_mempool *m, const struct cr_hash *id)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE && m->entries[i].carrier != NONE) {
        /* A client that misleads the guesses cannot fill vertices with the same calls for long. */
        m->entries[i].least_reserved = 2 * m->entries[i].reserved;
        link_waiting(m, i, true);
    }
    pthread_mutex_unlock(&m->lock);
}

/* A time in the past stands for savings. The call itself has taken one of the parts. */
static void hold_back(int64_t *until_us, struct pace pace, uint64_t disk_us, uint32_t seats,
                      uint64_t now_us)
{
    const uint64_t parts = pace.parts * seats;
    const int64_t earliest_us = (int64_t)now_us - (int64_t)(disk_us + pace.burst_us * parts);
    if (*until_us < earliest_us) *until_us = earliest_us;
    *until_us += (int64_t)(disk_us * parts);
}

void cr_mempool_charge_disk(struct cr_mempool *m, const struct cr_hash *id, uint64_t disk_us,
                            uint32_t seats, uint64_t now_us)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t i = find(m, id);
    if (i != NONE && m->entries[i].queue != PLAIN && m->entries[i].carrier != NONE) {
        struct queue *queue = &m->queues[m->entries[i].queue];
        hold_back(&queue->held_until_us, pace_of_party, disk_us, seats, now_us);
        hold_back(&m->calls.held_until_us, pace_of_all, disk_us, seats, now_us);
    }
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_drop_calls(struct cr_mempool *m)
{
    pthread_mutex_lock(&m->lock);
    for (const struct queue *queue; (queue = next_in_turn(m, INT64_MAX)) != NULL;)
        discard(m, queue->first);
    pthread_mutex_unlock(&m->lock);
}

/* ---- expiry and figures ---- */

static uint32_t expire(struct cr_mempool *m, uint64_t index, struct cr_mempool_expired *out,
                       uint32_t max)
{
    uint32_t count = 0;
    uint64_t oldest = UINT64_MAX;
    if (m->oldest_valid_until > index) return 0;
    for (uint32_t i = 0; i < m->limits.txs_max; i++) {
        if (!m->entries[i].bytes) continue;
        const uint64_t until = m->entries[i].valid_until;
        if (until <= index && count < max) {
            out[count++] = (struct cr_mempool_expired){m->entries[i].id, until};
            discard(m, i);
        } else if (until < oldest) {
            oldest = until;
        }
    }
    m->oldest_valid_until = oldest;
    return count;
}

uint32_t cr_mempool_expire(struct cr_mempool *m, uint64_t index, struct cr_mempool_expired *out,
                           uint32_t max)
{
    pthread_mutex_lock(&m->lock);
    const uint32_t count = expire(m, index, out, max);
    pthread_mutex_unlock(&m->lock);
    return count;
}

static bool need_rounds(const struct calls *calls)
{
    if (calls->available == INT64_MIN) return false;
    return calls->available > 0 || cr_now_us() >= calls->due_us;
}

void cr_mempool_stats(struct cr_mempool *m, struct cr_mempool_stats *out)
{
    pthread_mutex_lock(&m->lock);
    *out = (struct cr_mempool_stats){
        .txs = m->count - m->calls.count,
        .waiting = m->waiting - (need_rounds(&m->calls) ? 0 : m->calls.waiting),
        .calls = m->calls.count,
        .bytes = m->bytes - m->calls.bytes,
        .final_bytes_total = m->final_bytes_total,
        .oldest_us = m->oldest != NONE ? m->entries[m->oldest].arrived_us : UINT64_MAX};
    pthread_mutex_unlock(&m->lock);
}

void cr_mempool_delays(struct cr_mempool *m, struct cr_mempool_delays *out)
{
    pthread_mutex_lock(&m->lock);
    *out = m->delays;
    pthread_mutex_unlock(&m->lock);
}
