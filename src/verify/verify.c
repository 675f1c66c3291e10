/* SPDX-License-Identifier: Apache-2.0 */
#include "verify/verify.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "crypto/hash.h"
#include "os/clock.h"
#include "os/wake.h"
#include "verify/park.h"
#include "wire/payload.h"

enum {
    VERTICES_MAX = 64, /* in one batch */
    /* The main loop verifies a small vertex itself while few wait: waking a worker takes longer. */
    SMALL_PAYLOAD_BYTES = 8 * 1024,
    FEW_VERTICES = 4,
};

/* A vertex. `done` returns it to the main loop: the worker stores with release, the main loop loads
 * with acquire. */
struct slot {
    struct cr_task task; /* must be first: the task is cast to its slot */
    struct cr_verify *verify;
    struct cr_verify_job job;
    uint64_t put_us;
    _Atomic bool done;
};

/* The clients' signatures of a payload: a task that splits itself into pieces. Only the worker that
 * has the task may change `rest` and `next`. */
struct clients {
    struct cr_task task; /* first, as above */
    struct cr_verify *verify;
    struct cr_verify_clients job;
    uint64_t put_us;
    struct cr_payload rest;
    uint32_t next;            /* index of the first transaction of the rest */
    _Atomic uint32_t invalid; /* relaxed: `left` orders it */
    _Atomic uint32_t left; /* not checked yet. acq_rel: the worker that ends it sees all verdicts */
    _Atomic bool done;     /* as above */
};

/* A part of the transactions that clients have submitted. */
struct part {
    struct cr_task task; /* first, as above */
    struct cr_verify *verify;
    const struct cr_tx *const *txs;
    uint32_t count; /* CR_TX_MANY at most */
    enum cr_sig_verdict *verdicts;
};
enum { PARTS_MAX = CR_VERIFY_SUBMITTED_MAX / CR_BATCH_LANES };
_Static_assert((int)PARTS_MAX <= (int)CR_WORKERS_TASKS_MAX, "one queue holds all parts");

/* Memory of one worker. */
struct scratch {
    struct cr_state_reader *reader;
    struct cr_hash_input views[CR_BATCH_ITEMS_MAX]; /* the transactions of one piece */
};

struct cr_verify {
    struct cr_verify_config config;
    /* The main loop stores the count with release, workers load it with acquire: so they see all
     * keys that it counts. */
    _Atomic uint32_t keys_count;
    struct cr_prepared_key *keys[CR_VALIDATORS_MAX];
    enum cr_alg algs[CR_VALIDATORS_MAX];
    struct cr_workers *workers;
    struct scratch *scratch; /* by worker */
    struct cr_batch vertices, clients, submitted;
    struct part parts[PARTS_MAX]; /* owner: the thread in cr_verify_submitted */
    /* Parts that are not done. Sequentially consistent, as `parts_park` needs it (verify/park.h). A
     * thread that reads 0 sees all verdicts. */
    _Atomic uint32_t parts_left;
    struct cr_park parts_park;
    _Atomic uint64_t clients_waiting;                    /* relaxed: statistics */
    uint64_t put, taken, clients_put, clients_taken;     /* main loop only */
    struct slot slots[CR_VERIFY_JOBS_MAX];               /* a ring */
    struct clients clients_slots[CR_VERIFY_CLIENTS_MAX]; /* a ring */
};

static struct cr_verify_item item_of(const struct cr_vertex *vertex,
                                     const struct cr_prepared_key *key,
                                     const uint8_t context[CR_VERTEX_CONTEXT_BYTES])
{
    return (struct cr_verify_item){.key = key,
                                   .context = context,
                                   .context_bytes = CR_VERTEX_CONTEXT_BYTES,
                                   .message = vertex->digest.bytes,
                                   .message_bytes = CR_HASH_BYTES,
                                   .signature = vertex->signature,
                                   .signature_bytes = vertex->signature_bytes};
}

bool cr_verify_vertex(const struct cr_vertex *vertex, const struct cr_prepared_key *key,
                      const struct cr_hash *genesis_id)
{
    uint8_t context[CR_VERTEX_CONTEXT_BYTES];
    cr_vertex_context(genesis_id, context);
    struct cr_verify_item item = item_of(vertex, key, context);
    cr_verifier()->verify(&item, 1);
    return item.valid;
}

bool cr_verify_evidence(const struct cr_vertex *vertex, const struct cr_public_key *key,
                        const struct cr_hash *genesis_id)
{
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    const bool valid = cr_verify_vertex(vertex, prepared, genesis_id);
    cr_verifier()->forget(prepared);
    return valid;
}

bool cr_verify_digest(void *unused, const struct cr_public_key *key, const char *fips_context,
                      const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    (void)unused;
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    struct cr_verify_item item = {.key = prepared,
                                  .context = (const uint8_t *)fips_context,
                                  .context_bytes = strlen(fips_context),
                                  .message = digest->bytes,
                                  .message_bytes = sizeof digest->bytes,
                                  .signature = signature,
                                  .signature_bytes = bytes};
    cr_verifier()->verify(&item, 1);
    cr_verifier()->forget(prepared);
    return item.valid;
}

/* ---- vertices ---- */

/* The author's key. NULL, which makes the signature invalid: no such author, or its key has another
 * algorithm. */
static const struct cr_prepared_key *key_of(const struct cr_verify *v,
                                            const struct cr_vertex *vertex)
{
    const uint32_t author = vertex->header.author;
    const uint32_t known = atomic_load_explicit(&v->keys_count, memory_order_acquire);
    if (author >= known || vertex->sig_alg != v->algs[author]) return NULL;
    return v->keys[author];
}

static bool payload_is_good(const struct cr_vertex *vertex, uint32_t protocol)
{
    const struct cr_header *header = &vertex->header;
    const struct cr_hash root = cr_hash_of(vertex->payload, header->payload_bytes);
    if (!cr_hash_equal(&root, &header->payload_root)) return false;
    return cr_payload_check_in(protocol, vertex->payload, header->payload_bytes,
                               header->payload_count) == CR_OK;
}

static void check_vertices(const struct cr_verify *v, struct slot *const *slots, uint32_t count)
{
    struct cr_verify_item items[VERTICES_MAX];
    uint8_t context[CR_VERTEX_CONTEXT_BYTES];
    cr_vertex_context(&v->config.genesis_id, context);
    for (uint32_t i = 0; i < count; i++)
        items[i] = item_of(&slots[i]->job.vertex, key_of(v, &slots[i]->job.vertex), context);
    cr_verifier()->verify(items, count);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_verify_job *job = &slots[i]->job;
        job->result = CR_VERIFY_BAD_SIGNATURE;
        if (!items[i].valid) continue;
        job->result =
            payload_is_good(&job->vertex, job->protocol) ? CR_VERIFY_GOOD : CR_VERIFY_BAD_PAYLOAD;
    }
}

/* Verifies other waiting vertices in the same batch, up to its size. */
static void run_vertices(struct cr_task *task, struct cr_worker *worker)
{
    struct slot *slots[VERTICES_MAX] = {(struct slot *)task};
    struct cr_verify *v = slots[0]->verify;
    const uint64_t start_ns = cr_now_ns();
    const uint64_t delay_us = start_ns / 1000 - slots[0]->put_us;
    uint32_t size = cr_batch_size(&v->vertices, delay_us), count = 1;
    if (size > VERTICES_MAX) size = VERTICES_MAX;
    while (count < size && (task = cr_worker_more_urgent(worker)) != NULL)
        slots[count++] = (struct slot *)task;
    check_vertices(v, slots, count);
    cr_batch_record(&v->vertices, delay_us, count, cr_now_ns() - start_ns);
    for (uint32_t i = 0; i < count; i++)
        atomic_store_explicit(&slots[i]->done, true, memory_order_release);
    cr_wake(v->config.wake_fd);
}

/* ---- clients' signatures ---- */

/* Takes the next transactions, at most `max`, from the rest of the payload. */
static uint32_t take_transactions(struct clients *clients, struct cr_hash_input *views,
                                  uint32_t max)
{
    const uint8_t *bytes;
    uint32_t bytes_count, count = 0;
    while (count < max && cr_payload_next(&clients->rest, &bytes, &bytes_count))
        views[count++] = (struct cr_hash_input){.bytes = bytes, .count = bytes_count};
    clients->next += count;
    return count;
}

/* Returns the number of forged signatures. They do not make the vertex invalid: all validators
 * reject such a transaction when they execute it. */
static uint32_t verify_transactions(const struct cr_verify *v, struct cr_state_reader *reader,
                                    const struct cr_hash_input *views, uint32_t count,
                                    uint8_t *verdicts, struct cr_hash *ids)
{
    struct cr_tx txs[CR_TX_MANY] __attribute__((uninitialized)); /* `count` of them are decoded */
    bool good[CR_TX_MANY];
    enum cr_sig_verdict found[CR_TX_MANY];
    cr_tx_decode_many(views, count, txs, good);
    for (uint32_t i = 0; i < count; i++)
        CR_ASSERT(good[i]); /* the payload was checked with its vertex */
    const uint32_t forged = cr_keycache_verify(v->config.keycache, reader, txs, count, found);
    for (uint32_t i = 0; i < count; i++)
        verdicts[i] = (uint8_t)found[i];
    for (uint32_t i = 0; ids && i < count; i++)
        ids[i] = txs[i].id;
    return forged;
}

static void run_clients(struct cr_task *task, struct cr_worker *worker)
{
    struct clients *own = (struct clients *)task;
    struct cr_verify *v = own->verify;
    struct scratch *scratch = &v->scratch[cr_worker_index(worker)];
    const uint64_t start_ns = cr_now_ns();
    const uint64_t delay_us = start_ns / 1000 - own->put_us;
    const uint32_t first = own->next;
    /* Signatures are slow if their keys must be prepared. Empty lanes would make them slower. */
    const uint32_t size = cr_max32(cr_batch_size(&v->clients, delay_us),
                                   cr_verifier()->lanes > 1 ? CR_BATCH_LANES : 1);
    const uint32_t count = take_transactions(own, scratch->views, size);
    CR_ASSERT(count > 0); /* counts and lengths were checked with the vertex */
    if (own->next < own->job.payload_count) cr_worker_put(worker, task);
    /* Another worker may have the task by now: do not touch `rest` and `next`. */
    uint32_t invalid = 0;
    for (uint32_t at = 0; at < count; at += CR_TX_MANY) {
        const uint32_t some = count - at < CR_TX_MANY ? count - at : CR_TX_MANY;
        invalid += verify_transactions(v, scratch->reader, scratch->views + at, some,
                                       own->job.verdicts + first + at,
                                       own->job.ids ? own->job.ids + first + at : NULL);
    }
    cr_batch_record(&v->clients, delay_us, count, cr_now_ns() - start_ns);
    atomic_fetch_sub_explicit(&v->clients_waiting, count, memory_order_relaxed);
    atomic_fetch_add_explicit(&own->invalid, invalid, memory_order_relaxed);
    if (atomic_fetch_sub_explicit(&own->left, count, memory_order_acq_rel) != count) return;
    atomic_store_explicit(&own->done, true, memory_order_release);
    cr_wake(v->config.wake_fd);
}

/* ---- transactions that clients submit ---- */

static void check_part(const struct part *part, struct cr_state_reader *reader)
{
    struct cr_tx txs[CR_TX_MANY] __attribute__((uninitialized));
    CR_ASSERT(part->count > 0);
    const uint64_t start_ns = cr_now_ns();
    struct cr_verify *v = part->verify;
    for (uint32_t i = 0; i < part->count; i++)
        txs[i] = *part->txs[i];
    cr_keycache_verify(v->config.keycache, reader, txs, part->count, part->verdicts);
    cr_batch_record(&v->submitted, 0, part->count, cr_now_ns() - start_ns);
    /* After this the part may be reused. */
    if (atomic_fetch_sub(&v->parts_left, 1) == 1) cr_park_wake(&v->parts_park);
}

static void run_part(struct cr_task *task, struct cr_worker *worker)
{
    const struct part *part = (struct part *)task;
    check_part(part, part->verify->scratch[cr_worker_index(worker)].reader);
}

/* Waits until the workers have finished the parts that they have begun. */
static void wait_for_parts(struct cr_verify *v)
{
    while (atomic_load(&v->parts_left) > 0) {
        cr_park_begin(&v->parts_park);
        if (atomic_load(&v->parts_left) == 0)
            cr_park_cancel(&v->parts_park);
        else
            cr_park_sleep(&v->parts_park);
    }
}

void cr_verify_submitted(struct cr_verify *v, struct cr_state_reader *reader,
                         const struct cr_tx *const *txs, uint32_t count,
                         enum cr_sig_verdict *verdicts)
{
    if (count == 0) return;
    /* A single worker is busy with the clients of the other validators. */
    const uint32_t size = v->config.workers > 1 ? CR_BATCH_LANES : CR_TX_MANY;
    const uint32_t parts = (count + size - 1) / size;
    struct cr_task *task;
    CR_ASSERT(count <= CR_VERIFY_SUBMITTED_MAX);
    atomic_store_explicit(&v->parts_left, parts, memory_order_relaxed); /* the queue orders it */
    for (uint32_t i = 0; i < parts; i++) {
        const uint32_t at = i * size;
        struct part *part = &v->parts[i];
        part->txs = txs + at;
        part->verdicts = verdicts + at;
        part->count = count - at < size ? count - at : size;
        /* This thread does the last part itself: waking a worker takes longer than verifying one
         * signature. */
        if (i + 1 < parts) CR_ASSERT(cr_workers_put(v->workers, CR_QUEUE_SHARED, &part->task));
    }
    check_part(&v->parts[parts - 1], reader);
    while ((task = cr_workers_take_back(v->workers, CR_QUEUE_SHARED)) != NULL)
        check_part((struct part *)task, reader);
    wait_for_parts(v);
}

/* ---- start and stop ---- */

struct cr_verify *cr_verify_start(const struct cr_verify_config *config)
{
    struct cr_verify *v = calloc(1, sizeof *v);
    if (!v) return NULL;
    v->config = *config;
    v->scratch = calloc(config->workers, sizeof v->scratch[0]);
    const bool good = v->scratch != NULL;
    for (uint32_t i = 0; i < CR_VERIFY_JOBS_MAX; i++) {
        v->slots[i].task.run = run_vertices;
        v->slots[i].verify = v;
    }
    for (uint32_t i = 0; i < CR_VERIFY_CLIENTS_MAX; i++) {
        v->clients_slots[i].task.run = run_clients;
        v->clients_slots[i].verify = v;
    }
    for (uint32_t i = 0; i < PARTS_MAX; i++) {
        v->parts[i].task.run = run_part;
        v->parts[i].verify = v;
    }
    /* Without a reader no registered key is found here, and the executor verifies the
     * signatures. */
    for (uint32_t i = 0; good && config->db && i < config->workers; i++) {
        if (cr_state_reader_open(config->db, &v->scratch[i].reader) != CR_OK)
            v->scratch[i].reader = NULL;
    }
    if (good) v->workers = cr_workers_start(config->workers);
    if (v->workers) return v;
    cr_verify_stop(v);
    return NULL;
}

struct cr_team *cr_verify_team(struct cr_verify *v)
{
    return cr_workers_team(v->workers);
}

bool cr_verify_know(struct cr_verify *v, const struct cr_public_key *key)
{
    const uint32_t index = cr_verify_known(v);
    CR_ASSERT(index < CR_VALIDATORS_MAX);
    v->keys[index] = cr_verifier()->prepare(key);
    v->algs[index] = key->alg;
    if (!v->keys[index]) return false;
    atomic_store_explicit(&v->keys_count, index + 1, memory_order_release);
    return true;
}

bool cr_verify_replace(struct cr_verify *v, uint32_t author, const struct cr_public_key *key)
{
    CR_ASSERT(author < cr_verify_known(v));
    struct cr_prepared_key *prepared = cr_verifier()->prepare(key);
    if (!prepared) return false;
    /* Workers use these keys only for vertices, and the queue orders later ones after this. */
    for (uint64_t i = v->taken; i < v->put; i++) {
        while (!atomic_load_explicit(&v->slots[i % CR_VERIFY_JOBS_MAX].done, memory_order_acquire))
            (void)sched_yield();
    }
    cr_verifier()->forget(v->keys[author]);
    v->keys[author] = prepared;
    v->algs[author] = key->alg;
    return true;
}

uint32_t cr_verify_known(const struct cr_verify *v)
{
    return atomic_load_explicit(&v->keys_count,
                                memory_order_relaxed); /* only this thread writes it */
}

void cr_verify_stop(struct cr_verify *v)
{
    if (!v) return;
    cr_workers_stop(v->workers);
    for (uint32_t i = 0; v->scratch && i < v->config.workers; i++)
        cr_state_reader_close(v->scratch[i].reader);
    for (uint32_t i = 0; i < cr_verify_known(v); i++)
        cr_verifier()->forget(v->keys[i]);
    free(v->scratch);
    free(v);
}

/* ---- called by the main loop ---- */

struct cr_verify_job *cr_verify_new(struct cr_verify *v)
{
    if (v->put - v->taken == CR_VERIFY_JOBS_MAX) return NULL;
    return &v->slots[v->put % CR_VERIFY_JOBS_MAX].job;
}

static void verify_here(struct cr_verify *v, struct slot *slot)
{
    const uint64_t start_ns = cr_now_ns();
    check_vertices(v, &slot, 1);
    cr_batch_record(&v->vertices, 0, 1, cr_now_ns() - start_ns);
    atomic_store_explicit(&slot->done, true, memory_order_relaxed); /* only this thread reads it */
}

void cr_verify_put(struct cr_verify *v)
{
    struct slot *slot = &v->slots[v->put++ % CR_VERIFY_JOBS_MAX];
    if (cr_verify_count(v) <= FEW_VERTICES &&
        slot->job.vertex.header.payload_bytes <= SMALL_PAYLOAD_BYTES) {
        verify_here(v, slot);
        return;
    }
    atomic_store_explicit(&slot->done, false, memory_order_relaxed); /* the queue orders it */
    slot->put_us = cr_now_us();
    CR_ASSERT(cr_workers_put(v->workers, CR_QUEUE_URGENT, &slot->task));
}

struct cr_verify_job *cr_verify_done(struct cr_verify *v)
{
    if (v->taken == v->put) return NULL;
    struct slot *slot = &v->slots[v->taken % CR_VERIFY_JOBS_MAX];
    if (!atomic_load_explicit(&slot->done, memory_order_acquire)) return NULL;
    return &slot->job;
}

void cr_verify_release(struct cr_verify *v)
{
    CR_ASSERT(v->taken < v->put);
    if (++v->taken == v->put) v->taken = v->put = 0; /* the first slots are still in the cache */
}

bool cr_verify_clients_room(const struct cr_verify *v)
{
    return v->clients_put - v->clients_taken < CR_VERIFY_CLIENTS_MAX;
}

void cr_verify_clients(struct cr_verify *v, const struct cr_verify_clients *job)
{
    CR_ASSERT(cr_verify_clients_room(v));
    CR_ASSERT(job->payload_count > 0);
    struct clients *slot = &v->clients_slots[v->clients_put++ % CR_VERIFY_CLIENTS_MAX];
    slot->job = *job;
    slot->rest = cr_payload_begin(job->payload, job->payload_bytes, job->payload_count);
    slot->next = 0;
    slot->put_us = cr_now_us();
    /* Relaxed: the queue orders them. */
    atomic_store_explicit(&slot->invalid, 0, memory_order_relaxed);
    atomic_store_explicit(&slot->left, job->payload_count, memory_order_relaxed);
    atomic_store_explicit(&slot->done, false, memory_order_relaxed);
    atomic_fetch_add_explicit(&v->clients_waiting, job->payload_count, memory_order_relaxed);
    CR_ASSERT(cr_workers_put(v->workers, CR_QUEUE_LATER, &slot->task));
}

bool cr_verify_clients_done(struct cr_verify *v, struct cr_verify_clients *out)
{
    if (v->clients_taken == v->clients_put) return false;
    struct clients *slot = &v->clients_slots[v->clients_taken % CR_VERIFY_CLIENTS_MAX];
    if (!atomic_load_explicit(&slot->done, memory_order_acquire)) return false;
    *out = slot->job;
    out->invalid = atomic_load_explicit(&slot->invalid, memory_order_relaxed);
    v->clients_taken++;
    return true;
}

bool cr_verify_has(const struct cr_verify *v, const struct cr_hash *digest)
{
    for (uint64_t i = v->taken; i < v->put; i++) {
        const struct cr_verify_job *job = &v->slots[i % CR_VERIFY_JOBS_MAX].job;
        if (cr_hash_equal(&job->vertex.digest, digest)) return true;
    }
    return false;
}

uint32_t cr_verify_count(const struct cr_verify *v)
{
    return (uint32_t)(v->put - v->taken);
}

static void copy_batches(const struct cr_batch *batch, struct cr_verify_batches *out)
{
    out->item_ns = atomic_load_explicit(&batch->item_ns, memory_order_relaxed);
    for (uint32_t i = 0; i < CR_BATCH_TIERS; i++) {
        out->batches[i] = atomic_load_explicit(&batch->batches[i], memory_order_relaxed);
        out->items[i] = atomic_load_explicit(&batch->items[i], memory_order_relaxed);
    }
}

void cr_verify_stats(const struct cr_verify *v, struct cr_verify_stats *out)
{
    cr_workers_stats(v->workers, &out->workers);
    copy_batches(&v->vertices, &out->vertices);
    copy_batches(&v->clients, &out->clients);
    copy_batches(&v->submitted, &out->submitted);
    out->clients_waiting = atomic_load_explicit(&v->clients_waiting, memory_order_relaxed);
    out->backlog_us = out->clients_waiting * out->clients.item_ns / 1000 / v->config.workers;
}
