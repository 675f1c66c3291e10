/* SPDX-License-Identifier: Apache-2.0 */
/* node_io.c: the callbacks of the host (host/host.h) at a simulated node: a disk that loses its
 * last records, workers and an executor that take time, and a network that follows the plan. */
#include "node.h"

#include <string.h>

#include "crypto/hash.h"
#include "faults/absences.h"
#include "faults/fault_coverage.h"
#include "faults/operator.h"
#include "faults/programs.h"
#include "host/range_server.h"
#include "recorder.h"
#include "testing.h"
#include "wire/payload.h"

enum {
    RANGE_BYTES_MAX = 128 * 1024, /* of an answer to a plan: so that commits are split */
    FULL_EVERY = 32,              /* vertices of ranges: then the verifier has no room */
    SLOW_EVERY = 200,             /* vertices of ranges: then it takes up to ... */
    SLOW_US_MAX = 300 * 1000,
};

/* Whether the process ends after this step. Until then its callbacks must not have any effect. */
static bool is_dying(const struct cr_sim_node *node)
{
    return node->pending_crash != CR_CRASH_NONE;
}

/* Work takes no time where a test measures how long nodes wait for each other. */
static uint64_t work_us(const struct cr_sim_node *node, uint64_t us)
{
    return node->sim->hooks ? 0 : us;
}

/* ---- time, randomness, memory ---- */

static uint64_t now_us(void *context)
{
    return cr_sim_node_local_us(context);
}

static uint64_t wall_ms(void *context)
{
    return cr_sim_node_wall_ms(context);
}

static bool random_bytes(void *context, void *bytes, size_t count)
{
    struct cr_sim_node *node = context;
    uint8_t *out = bytes;
    for (size_t i = 0; i < count; i++)
        out[i] = (uint8_t)cr_prng_next(&node->random);
    return true;
}

static void *core_memory(void *context, size_t bytes)
{
    struct cr_sim_node *node = context;
    if (bytes <= node->core_bytes) return node->core_memory;
    node->core_bytes = bytes;
    node->core_memory = cr_run_take_aligned(bytes);
    return node->core_memory;
}

/* ---- bodies ---- */

static struct cr_sim_body *body_of(const struct cr_sim_node *node, uint32_t handle)
{
    CR_ASSERT(handle < node->bodies_count && node->bodies[handle]);
    return node->bodies[handle];
}

uint32_t cr_sim_node_handle_take(struct cr_sim_node *node, struct cr_sim_body *body)
{
    uint32_t handle;
    if (node->handles_free_count > 0) {
        handle = node->handles_free[--node->handles_free_count];
    } else {
        handle = node->bodies_count++;
        node->bodies = cr_run_grow(node->bodies, &node->bodies_max, node->bodies_count,
                                   sizeof(struct cr_sim_body *));
        node->handles_free = cr_run_grow(node->handles_free, &node->handles_free_max,
                                         node->bodies_count, sizeof(uint32_t));
    }
    node->bodies[handle] = body;
    return handle;
}

void cr_sim_node_handle_give(struct cr_sim_node *node, uint32_t handle)
{
    cr_sim_body_give(body_of(node, handle));
    node->bodies[handle] = NULL;
    node->handles_free[node->handles_free_count++] = handle;
}

/* ---- reading the log and the state ---- */

static enum cr_err next_record(void *context, struct cr_log_position *position,
                               enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                               size_t *count)
{
    struct cr_sim_node *node = context;
    return cr_sim_disk_read(&node->disk, position, kind, buffer, buffer_bytes, count, true);
}

static enum cr_err peek_record(void *context, struct cr_log_position *position,
                               enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                               size_t *count)
{
    struct cr_sim_node *node = context;
    return cr_sim_disk_read(&node->disk, position, kind, buffer, buffer_bytes, count, false);
}

static enum cr_err begin_state(void *context)
{
    (void)context;
    return CR_OK;
}

static enum cr_err end_state(void *context)
{
    (void)context;
    return CR_OK;
}

static bool find_commit(void *context, uint64_t index, struct cr_commit_place *out)
{
    const struct cr_sim_node *node = context;
    return cr_sim_executor_commit(&node->executor, index, out);
}

static bool find_vertex(void *context, const struct cr_hash *digest, struct cr_log_position *out)
{
    const struct cr_sim_node *node = context;
    return cr_sim_executor_vertex(&node->executor, digest, out);
}

static const struct cr_state *state(void *context)
{
    const struct cr_sim_node *node = context;
    return &node->executor.host.state;
}

static struct cr_log_reader reader_of(struct cr_sim_node *node)
{
    return (struct cr_log_reader){.context = node,
                                  .next = next_record,
                                  .peek = peek_record,
                                  .begin = begin_state,
                                  .end = end_state,
                                  .find_commit = find_commit,
                                  .find_vertex = find_vertex,
                                  .state = state};
}

/* ---- writing ---- */

bool cr_sim_node_may_write(struct cr_sim_node *node)
{
    if (is_dying(node)) return false;
    if (!node->faults.disk_full) return true;
    cr_act(CR_FAULT_FULL, 0);
    cr_sim_node_crash_soon(node, CR_CRASH_KILLED, node->faults.repaired_us);
    return false;
}

void cr_sim_node_count_operation(struct cr_sim_node *node)
{
    node->disk.operations_total++;
    if (node->operations_left == 0 || --node->operations_left > 0) return;
    node->sim->traps_total++;
    cr_act(CR_FAULT_CRASH_AT, node->operations_end_power);
    cr_sim_node_crash_soon(node, node->operations_end_power ? CR_CRASH_POWER : CR_CRASH_KILLED,
                           node->sim->now_us + CR_SIM_TRAP_DOWN_US);
}

void cr_sim_node_await_sync(struct cr_sim_node *node)
{
    struct cr_prng prng = cr_prng_stream(node->sim->seed, CR_PURPOSE_DISK,
                                         (uint64_t)node->place << 40 | node->disk.syncs_total);
    const uint64_t delay_us =
        work_us(node, 100 + cr_prng_below(&prng, 3000)) + node->faults.sync_extra_us;
    if (node->faults.sync_extra_us > 0) cr_act(CR_FAULT_DISK, 0);
    cr_sim_node_count_operation(node);
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = node->sim->now_us + delay_us,
                                                         .kind = CR_HAPPENING_SYNCED,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation});
}

/* Tells the host where its vertices are in the log. */
static void tell_positions(struct cr_sim_node *node)
{
    struct cr_sim_disk *disk = &node->disk;
    while (disk->told < disk->written) {
        const struct cr_sim_disk_record *record = &disk->records[disk->told++];
        if (record->kind != CR_RECORD_COMMIT)
            cr_host_on_logged(node->host, record->body->round, &record->position);
    }
}

void cr_sim_node_sync_disk(struct cr_sim_node *node)
{
    if (!cr_sim_disk_sync_begin(&node->disk)) return;
    tell_positions(node);
    cr_sim_node_await_sync(node);
}

static void store(void *context, const struct cr_host_vertex *vertex)
{
    struct cr_sim_node *node = context;
    struct cr_sim_body *body = body_of(node, vertex->body);
    CR_ASSERT(vertex->sequence > node->stored_last);
    /* Only vertices that this node has signed are `own`, not those that it has lost and got back
     * from a peer. */
    CR_ASSERT(CR_IMPLIES(vertex->own, body->author == node->self));
    if (!cr_sim_node_may_write(node)) return;
    node->stored_last = vertex->sequence;
    cr_copies_check_stored(node, body);
    const struct cr_sim_disk_record record = {
        .kind = vertex->is_draft ? CR_RECORD_DRAFT : CR_RECORD_VERTEX,
        .sequence = vertex->sequence,
        .body = vertex->is_draft ? cr_sim_signer_draft_of(node, body) : cr_sim_body_share(body)};
    cr_sim_disk_append(&node->disk, &record);
    if (vertex->lost) cr_sim_disk_mark_guard_lost(&node->disk);
    if (vertex->own) {
        CR_ASSERT(vertex->guard.round == body->round && vertex->guard.epoch == body->epoch);
        CR_ASSERT(cr_hash_equal(&vertex->guard.digest, &body->digest));
        CR_ASSERT(cr_sim_disk_guard_allows(&node->disk.guard, body->epoch, body->round));
        node->disk.guard = vertex->guard;
    }
    cr_sim_node_count_operation(node);
    if (!is_dying(node)) cr_sim_node_sync_disk(node);
}

static bool write_guard(void *context, const struct cr_guard_record *record)
{
    struct cr_sim_node *node = context;
    if (node->disk.guard.lost)
        cr_run_fail("node %u takes the mark from its lost guard before it has signed", node->self);
    cr_sim_disk_write_guard(&node->disk, record);
    return true;
}

static bool has_cert(void *context, uint64_t epoch)
{
    const struct cr_sim_node *node = context;
    struct cr_epoch_cert cert;
    return cr_epoch_file_get(&node->disk.epochs, epoch, &cert);
}

static size_t get_cert(void *context, uint64_t epoch, uint8_t *out)
{
    const struct cr_sim_node *node = context;
    return cr_epoch_file_read(&node->disk.epochs, epoch, out);
}

static bool put_cert(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    struct cr_sim_node *node = context;
    if (node->faults.disk_full || is_dying(node)) return false;
    cr_epoch_file_put(&node->disk.epochs, epoch, bytes, count);
    cr_certs_put(node, epoch);
    return true;
}

static void keep_vote(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    struct cr_sim_node *node = context;
    (void)epoch, (void)bytes, (void)count;
    node->votes.kept++;
}

/* ---- vertices ---- */

static bool has_room(void *context)
{
    (void)context;
    return true;
}

/* Copies a vertex of a range, because the host keeps ranges in its own memory. */
static enum cr_err decode(void *context, const uint8_t *bytes, size_t count,
                          const struct cr_vertex **out)
{
    struct cr_sim_node *node = context;
    struct cr_frame *frame = node->frame;
    const bool came_alone =
        frame && bytes >= frame->bytes && bytes < frame->bytes + frame->bytes_count;
    if (came_alone) {
        node->decoded = cr_arrival_look(node->sim->arrivals, frame, bytes, (uint32_t)count);
    } else {
        frame = cr_frame_take(&(struct cr_message){
            .type = CR_MESSAGE_VERTEX, .vertex = bytes, .vertex_bytes = (uint32_t)count});
        node->decoded =
            cr_arrival_look(node->sim->arrivals, frame, frame->bytes + 1, (uint32_t)count);
        cr_frame_give(frame);
    }
    node->counters.vertices_decoded++;
    if (!came_alone) cr_ranges_decode(node, &node->decoded->vertex.digest);
    *out = &node->decoded->vertex;
    return node->decoded->decoded ? CR_OK : CR_ERR_MALFORMED;
}

static bool is_verifying(void *context, const struct cr_hash *digest)
{
    const struct cr_sim_node *node = context;
    const struct cr_sim_jobs *jobs = &node->jobs;
    for (uint32_t i = 0; i < jobs->count; i++) {
        if (!cr_hash_equal(&body_of(node, jobs->items[jobs->first + i].body)->digest, digest))
            continue;
        if (node->frame == NULL || node->frame->bytes[0] != CR_MESSAGE_VERTEX)
            cr_run_fail("a range of node %u depends on a vertex that came unasked", node->self);
        return true;
    }
    return false;
}

/* The verifier sometimes has no room for a vertex of a range, and only while it has work: a vertex
 * that it returns wakes the host. */
static bool has_room_for(struct cr_sim_node *node, uint32_t lane)
{
    return lane == CR_SYNC_LANES || node->jobs.count == 0 ||
           cr_prng_below(&node->random, FULL_EVERY) > 0;
}

/* Vertices are verified at once, unless they are part of a range or wait behind one. Ranges have
 * many vertices, so those take time. As long as there are faults, some take so much that the host
 * has requested other ranges meanwhile. */
static uint64_t verify_us(struct cr_sim_node *node)
{
    const uint64_t us = 10 + cr_prng_below(&node->random, 100);
    if (node->sim->now_us >= node->sim->plan.faults_until_us) return us;
    if (cr_prng_below(&node->random, SLOW_EVERY) > 0) return us;
    return us + cr_prng_below(&node->random, SLOW_US_MAX);
}

static bool verify(void *context, uint32_t peer, uint32_t lane, uint32_t request)
{
    struct cr_sim_node *node = context;
    struct cr_sim_jobs *jobs = &node->jobs;
    struct cr_arrival *arrival = node->decoded;
    struct cr_sim_job job = {.since_us = node->sim->now_us,
                             .due_us = node->sim->now_us,
                             .peer = peer,
                             .lane = lane,
                             .request = request,
                             .fault = arrival->valid ? 0 : CR_BLAME_SIGNATURE};
    const bool room = has_room_for(node, lane);
    if (lane < CR_SYNC_LANES) cr_ranges_verify(node, lane, request, room);
    if (!room) return false;
    job.body = cr_sim_node_handle_take(node, cr_arrival_take_body(arrival, node->self));
    cr_map_prefetch(&node->disk.vertices, &arrival->vertex.digest); /* it is stored next */
    if (jobs->count > 0) {
        const uint64_t last_us = jobs->items[jobs->first + jobs->count - 1].due_us;
        if (last_us > job.due_us) job.due_us = last_us;
    }
    if (lane < CR_SYNC_LANES) job.due_us += work_us(node, verify_us(node));
    jobs->items = cr_run_grow(jobs->items, &jobs->count_max, jobs->first + jobs->count + 1,
                              sizeof jobs->items[0]);
    jobs->items[jobs->first + jobs->count++] = job;
    return true;
}

/* Moves transactions from the mempool into `bytes`, oldest first, as many as fit. */
static uint32_t fill_payload(struct cr_sim_node *node, struct cr_host_payload wanted,
                             uint8_t *bytes, uint32_t bytes_max, uint32_t *bytes_count)
{
    const struct cr_sim_clients *clients = &node->sim->clients;
    uint32_t taken = 0;
    uint32_t at = 0;
    while (taken < node->mempool_count && taken < CR_PAYLOAD_TXS_MAX && at < wanted.enough_bytes) {
        const struct cr_client_tx *tx = &clients->txs[node->mempool[taken].number];
        if (node->mempool[taken].arrived_us > wanted.arrived_us) break;
        if (at + 4 + tx->bytes_count > bytes_max) break;
        cr_store_le(bytes + at, tx->bytes_count, 4);
        memcpy(bytes + at + 4, tx->bytes, tx->bytes_count);
        at += 4 + tx->bytes_count;
        taken++;
    }
    *bytes_count = at;
    if (taken == 0) return 0;
    node->mempool_count -= taken;
    memmove(node->mempool, node->mempool + taken, node->mempool_count * sizeof node->mempool[0]);
    return taken;
}

static void seal_later(struct cr_sim_node *node, struct cr_sim_body *body)
{
    struct cr_prng prng = cr_prng_stream(node->sim->seed, CR_PURPOSE_SEAL,
                                         (uint64_t)node->place << 40 | node->proposals_total++);
    const uint64_t delay_us = work_us(node, 50 + cr_prng_below(&prng, 1500));
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = node->sim->now_us + delay_us,
                                                         .kind = CR_HAPPENING_SEALED,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation,
                                                         .item = body});
}

static void propose(void *context, const struct cr_header *unsigned_header,
                    struct cr_host_payload wanted)
{
    static struct cr_header header;
    static uint8_t bytes[CR_VERTEX_BYTES_MAX];
    static uint8_t payload[CR_PAYLOAD_BYTES_MAX];
    struct cr_sim_node *node = context;
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    uint8_t author[4];
    if (is_dying(node)) return;
    cr_header_copy(&header, unsigned_header);
    if (cr_sim_byz_is_liar(node->sim, node->self)) cr_sim_byz_propose(node, &header);
    header.payload_count =
        fill_payload(node, wanted, payload, unsigned_header->payload_bytes, &header.payload_bytes);
    header.payload_root = cr_hash_of(payload, header.payload_bytes);
    const size_t header_bytes = cr_header_encode(&header, bytes, sizeof bytes);
    const struct cr_hash digest = cr_header_digest(bytes, header_bytes);
    cr_store_le(author, header.author, sizeof author);
    cr_stub_sign(&digest, author, sizeof author, signature, sizeof signature);
    size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA65, signature, sizeof signature,
                                         bytes, sizeof bytes);
    memcpy(bytes + count, payload, header.payload_bytes);
    count += header.payload_bytes;

    struct cr_frame *frame = cr_frame_take(&(struct cr_message){
        .type = CR_MESSAGE_VERTEX, .vertex = bytes, .vertex_bytes = (uint32_t)count});
    const struct cr_arrival *arrival =
        cr_arrival_look(node->sim->arrivals, frame, frame->bytes + 1, (uint32_t)count);
    CR_ASSERT(arrival->decoded);
    struct cr_sim_body *body =
        cr_sim_body_take(frame, &arrival->vertex, frame->bytes + 1, (uint32_t)count);
    body->push = frame; /* our reference goes to the body */
    if (node->sim->hooks && node->sim->hooks->on_propose)
        node->sim->hooks->on_propose(node, &header);
    seal_later(node, body);
}

static void requeue(void *context, uint32_t handle)
{
    struct cr_sim_node *node = context;
    const struct cr_sim_body *body = body_of(node, handle);
    struct cr_payload payload =
        cr_payload_begin(body->payload, body->payload_bytes, body->payload_count);
    const uint8_t *tx;
    uint32_t tx_bytes;
    CR_ASSERT(body->author == node->self);
    while (cr_payload_next(&payload, &tx, &tx_bytes)) {
        const uint32_t number = cr_sim_clients_find(node->sim, tx, tx_bytes);
        CR_ASSERT(number != CR_MAP_NONE || cr_sim_byz_is_liar(node->sim, node->self));
        if (number == CR_MAP_NONE) continue; /* junk that the liar has made */
        node->counters.requeued++;
        cr_sim_node_submit(node, number);
    }
}

static void release(void *context, uint32_t handle, enum cr_verdict verdict)
{
    struct cr_sim_node *node = context;
    if (!is_dying(node)) cr_check_drop(node, body_of(node, handle), verdict);
    cr_sim_node_handle_give(node, handle);
}

/* Bodies are shared, so nothing is freed. */
static void strip(void *context, uint32_t handle)
{
    (void)body_of(context, handle);
}

static void read_conflict(void *context, uint32_t handle, uint32_t other)
{
    struct cr_sim_node *node = context;
    const struct cr_sim_body *a = body_of(node, handle), *b = body_of(node, other);
    if (is_dying(node)) return;
    cr_check_evidence(node, a, b);
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    cr_host_on_conflict(node->host,
                        &(struct cr_host_conflict){.author = a->author,
                                                   .rounds = {a->round, b->round},
                                                   .vertices = {a->vertex, b->vertex},
                                                   .bytes = {a->vertex_bytes, b->vertex_bytes}});
}

/* ---- transactions of this node ---- */

static bool sign_tx(void *context, const struct cr_tx_builder *tx, const struct cr_hash *id,
                    uint8_t *signature)
{
    const struct cr_sim_node *node = context;
    const struct cr_hash account =
        cr_public_key_account(&node->sim->genesis->validators[node->self].consensus_key);
    (void)tx;
    cr_stub_sign(id, account.bytes, CR_HASH_BYTES, signature, CR_MLDSA65_SIG_BYTES);
    return true;
}

static bool submit(void *context, const struct cr_tx *tx, const uint8_t *bytes, size_t count)
{
    struct cr_sim_node *node = context;
    struct cr_client_tx sent = {.id = tx->id,
                                .bytes = cr_run_take_raw(count),
                                .bytes_count = (uint32_t)count,
                                .signed_well = true,
                                .expires = tx->valid_until_commit,
                                .submit_us = node->sim->now_us};
    memcpy(sent.bytes, bytes, count);
    cr_sim_accuse_on_report(node, tx);
    cr_sim_clients_take(node, &sent);
    return true;
}

static bool is_pending(void *context, const struct cr_hash *id)
{
    const struct cr_sim_node *node = context;
    return cr_sim_clients_is_pending(node, id);
}

static void send_tx(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    struct cr_sim_node *node = context;
    if (is_dying(node) || !cr_twins_is_heard(node, peer)) return;
    cr_check_peer(node, peer);
    cr_network_send(node->sim, node->self, peer, CR_STREAM_SYNC, cr_frame_of_bytes(frame, count));
}

/* The network may have changed it: then its signature does not verify. */
static void take_tx(void *context, const struct cr_tx *tx, const uint8_t *bytes)
{
    struct cr_sim_node *node = context;
    const uint32_t number = cr_map_find(&node->sim->clients.by_id, &tx->id);
    (void)bytes;
    if (number != CR_MAP_NONE) cr_sim_node_submit(node, number);
}

/* ---- commits ---- */

void cr_sim_node_execute_later(struct cr_sim_node *node)
{
    if (node->executing || node->executor.queue_count == 0) return;
    node->executing = true;
    struct cr_prng prng =
        cr_prng_stream(node->sim->seed, CR_PURPOSE_EXECUTE,
                       (uint64_t)node->place << 40 | node->executor.queue[0].index);
    const uint64_t delay_us = work_us(node, 20 + cr_prng_below(&prng, 4000));
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = node->sim->now_us + delay_us,
                                                         .kind = CR_HAPPENING_EXECUTE,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation});
}

static bool log_commit(struct cr_sim_node *node, const struct cr_commit *commit,
                       const struct cr_commit_record *content)
{
    struct cr_sim_disk_record record = {.kind = CR_RECORD_COMMIT, .sequence = node->stored_last};
    if (!cr_sim_node_may_write(node)) return false;
    const size_t bytes = cr_commit_record_bytes(content, commit);
    record.commit = cr_run_take_raw(bytes);
    record.commit_bytes = (uint32_t)bytes;
    CR_ASSERT(cr_commit_record_encode(content, commit, record.commit, bytes) == bytes);
    cr_sim_disk_append_commit(&node->disk, commit->index, &record);
    return true;
}

static void commit(void *context, const struct cr_effect *effect,
                   const struct cr_commit_record *record)
{
    struct cr_sim_node *node = context;
    const struct cr_commit *commit = &effect->commit.record;
    if (is_dying(node)) return;
    cr_check_commit(node, commit, &effect->commit.digest);
    cr_check_order(node, effect);
    if (node->sim->hooks && node->sim->hooks->on_commit) node->sim->hooks->on_commit(node, effect);
    node->commit_index = commit->index;
    if (!log_commit(node, commit, record)) return;
    struct cr_pending_commit pending = {.index = commit->index,
                                        .digest = effect->commit.digest,
                                        .timestamp_ms = commit->timestamp_ms,
                                        .closing = commit->closing,
                                        .position = {.sequence = node->disk.count},
                                        .bodies_count = commit->vertices_count};
    pending.bodies = cr_run_take_raw(commit->vertices_count * sizeof(struct cr_sim_body *));
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        struct cr_sim_body *body = body_of(node, effect->commit.bodies[i]);
        CR_ASSERT(cr_hash_equal(&body->digest, &commit->vertices[i].digest));
        pending.bodies[i] = cr_sim_body_share(body);
    }
    cr_sim_executor_add(&node->executor, &pending);
    cr_sim_node_execute_later(node);
    cr_sim_node_count_operation(node);
    if (!is_dying(node)) cr_sim_node_sync_disk(node);
}

static const struct cr_ledger_head *head(void *context)
{
    const struct cr_sim_node *node = context;
    return cr_ledger_head(node->executor.ledger);
}

static enum cr_err replay(void *context, const struct cr_logged_commit *logged,
                          const struct cr_log_position *vertices)
{
    struct cr_sim_node *node = context;
    (void)vertices;
    cr_sim_executor_replay(&node->executor, &logged->position);
    return cr_programs_is_over(node) ? CR_ERR_PROTOCOL : CR_OK;
}

static bool go_on(void *context, uint64_t replayed, const struct cr_log_position *position)
{
    (void)context, (void)replayed, (void)position;
    return true;
}

static uint32_t restore(void *context, const struct cr_vertex *vertex, uint32_t vertex_bytes,
                        const struct cr_log_position *position)
{
    struct cr_sim_node *node = context;
    struct cr_sim_body *body = node->disk.records[position->sequence - 1].body;
    CR_ASSERT(cr_hash_equal(&body->digest, &vertex->digest) && body->vertex_bytes == vertex_bytes);
    if (body->round < node->restored_round) cr_run_fail("restored rounds do not ascend");
    node->restored_round = body->round;
    cr_sim_blame_add(&node->restored, body);
    return cr_sim_node_handle_take(node, cr_sim_body_share(body));
}

/* ---- peers ---- */

void cr_sim_node_send(struct cr_sim_node *node, uint32_t peer, enum cr_stream stream,
                      struct cr_frame *frame)
{
    if (cr_sim_byz_is_liar(node->sim, node->self)) {
        cr_sim_byz_send(node, peer, stream, frame);
        return;
    }
    node->counters.frames_sent++;
    cr_network_send(node->sim, node->self, peer, stream, frame);
}

static uint32_t version_of(const struct cr_sim_node *node)
{
    if (node->has_no_bars) return CR_PEER_FIRST;
    return node->sim->without_have >> node->self & 1 ? CR_PEER_BARS : CR_PEER_NEWEST;
}

static uint32_t peer_version(void *context, uint32_t peer)
{
    const struct cr_sim_node *node = context;
    const uint32_t own = cr_max32(version_of(node), CR_PEER_BARS);
    return (uint32_t)cr_min(own, version_of(&node->sim->nodes[peer]));
}

static bool send_message(void *context, uint32_t peer, enum cr_stream stream,
                         const struct cr_message *message)
{
    struct cr_sim_node *node = context;
    if (is_dying(node)) return false;
    cr_check_peer(node, peer);
    if (message->type == CR_MESSAGE_EPOCH_CERT) cr_certs_sent(node, peer, &message->epoch_cert);
    if (message->type == CR_MESSAGE_SYNC) node->ranges.owed[peer]++;
    cr_sim_node_send(node, peer, stream, cr_frame_take(message));
    return true;
}

static void send_body(struct cr_sim_node *node, uint32_t peer, enum cr_stream stream,
                      struct cr_sim_body *body)
{
    if (body->author == node->self && !body->checked_for_wire) {
        cr_check_wire(node, body);
        body->checked_for_wire = true;
    }
    cr_sim_node_send(node, peer, stream, cr_sim_body_push(body));
}

static void broadcast(void *context, uint32_t handle)
{
    struct cr_sim_node *node = context;
    if (is_dying(node)) return;
    for (uint32_t peer = 0; peer < node->sim->nodes_count; peer++) {
        if (peer == node->self || !cr_sim_node_knows(node, peer)) continue;
        send_body(node, peer, CR_STREAM_CONSENSUS, body_of(node, handle));
    }
}

static uint32_t send_vertex(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_sim_node *node = context;
    struct cr_sim_body *body = body_of(node, handle);
    if (is_dying(node)) return 0;
    cr_check_peer(node, peer);
    cr_served_sent(node, peer, body->vertex_bytes);
    const bool is_large = body->vertex_bytes >= CR_SMALL_FRAME_BYTES;
    send_body(node, peer, is_large ? CR_STREAM_SYNC : CR_STREAM_FETCH, body);
    return body->vertex_bytes;
}

static bool is_under_way(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_sim_node *node = context;
    return cr_uplink_holds(node->sim, node->self, peer, body_of(node, handle)->push);
}

static struct cr_traffic traffic(void *context, uint32_t peer)
{
    struct cr_sim_node *node = context;
    if (peer >= node->sim->nodes_count) return (struct cr_traffic){0};
    return cr_uplink_traffic(node->sim, node->self, peer);
}

static bool send_logged(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_sim_node *node = context;
    struct cr_sim_body *body = body_of(node, handle);
    if (is_dying(node) || !cr_sim_disk_is_durable(&node->disk, &body->digest)) return true;
    if (!cr_served_has_room(node, peer)) return false;
    cr_served_answer(node, peer, 1, cr_sim_body_push(body));
    return true;
}

/* All nodes share one server, because it keeps no state between two answers. */
static struct cr_range_server *server_for(struct cr_sim_node *node)
{
    const struct cr_range_limits limits = {.answer_bytes = node->sim->hooks ? CR_SYNC_BYTES_MAX
                                                                            : RANGE_BYTES_MAX,
                                           .record_bytes = CR_SIM_RECORD_BYTES_MAX};
    static struct cr_range_server *server;
    const struct cr_log_reader reader = reader_of(node);
    if (!server) {
        struct cr_arena arena;
        cr_arena_init_measure(&arena);
        (void)cr_range_server_init(&arena, &reader, &limits);
        const size_t bytes = arena.bytes_used;
        cr_arena_init(&arena, cr_run_keep_aligned(bytes), bytes);
        server = cr_range_server_init(&arena, &reader, &limits);
    }
    server->reader = reader;
    server->limits = limits;
    return server;
}

static bool serve_range(void *context, uint32_t peer, const struct cr_message *sync)
{
    struct cr_sim_node *node = context;
    struct cr_message request = *sync;
    if (is_dying(node)) return true;
    if (!cr_served_has_room(node, peer)) return false;
    if (cr_sim_byz_is_liar(node->sim, node->self)) cr_sim_byz_misread(node, peer, &request);
    struct cr_range_server *server = server_for(node);
    const uint64_t read_before = server->records_read;
    const struct cr_message answer = cr_range_server_answer(server, &request);
    node->counters.ranges_served++;
    cr_ranges_serve(node, &answer);
    cr_served_answer(node, peer, (uint32_t)(server->records_read - read_before),
                     cr_frame_take(&answer));
    return true;
}

static void cut(void *context, uint32_t peer, uint32_t reason)
{
    struct cr_sim_node *node = context;
    cr_trace_note(node->sim, node->self, "cuts off a peer, for reason", reason);
    cr_network_disconnect(node->sim, node->self, peer);
}

static void resume(void *context, uint32_t peer)
{
    struct cr_sim_node *node = context;
    node->resumed |= 1u << peer;
}

/* ---- epochs ---- */

static bool begin_epoch(void *context, uint32_t known, const struct cr_core_config *config)
{
    struct cr_sim_node *node = context;
    (void)known;
    node->config = *config;
    node->orders = (struct cr_sim_node_orders){0};
    cr_sim_recorder_begin(node->place, node->view->core, config);
    cr_ranges_begin(node);
    cr_programs_begin_epoch(node);
    cr_certs_begin(node);
    cr_sim_economy_check_core(node);
    cr_sim_byz_check_stake(node, &node->committee_before);
    cr_absences_begin_epoch(node);
    node->committee_before = node->view->committee;
    cr_programs_signal(node);
    cr_operator_send_away(node);
    return true;
}

static bool sign_epoch(void *context, uint64_t epoch, const struct cr_hash *origin,
                       uint8_t *signature)
{
    struct cr_sim_node *node = context;
    if (!cr_epoch_file_may_sign(&node->disk.epochs, epoch, origin)) return false;
    cr_certs_vote(node, epoch, origin);
    cr_certs_sign_origin(node, origin, signature);
    return true;
}

static bool verify_epoch(void *context, uint64_t epoch, uint32_t seat, const struct cr_hash *origin,
                         const uint8_t *signature)
{
    (void)context, (void)epoch;
    return cr_certs_is_signed(origin, seat, signature);
}

/* ---- reports ---- */

static void halt(void *context, const char *reason)
{
    struct cr_sim_node *node = context;
    if (!is_dying(node)) cr_check_halt(node, reason);
}

static void twin(void *context, uint32_t round)
{
    struct cr_sim_node *node = context;
    if (is_dying(node)) return;
    cr_check_twin(node, round);
    if (cr_twins_is_double(node)) cr_sim_node_crash_soon(node, CR_CRASH_KILLED, UINT64_MAX);
}

static void report(void *context, const struct cr_host_news *news)
{
    struct cr_sim_node *node = context;
    if (is_dying(node)) return;
    if (news->kind == CR_HOST_CONFLICT && !cr_sim_byz_is_liar(node->sim, node->self))
        cr_sim_accuse_on_evidence(node, news->seat, news->epoch);
    if (news->kind == CR_HOST_OFFENCE) cr_sim_accuse_on_news(node, news->offence);
    if (news->kind == CR_HOST_FORGED_RANGE) cr_check_forged(node, news->seat, news->number);
    if (news->kind == CR_HOST_EPOCH_TWO_VOTES) cr_certs_two_votes(node, news->seat);
}

static void before_step(void *context, const struct cr_event *event)
{
    struct cr_sim_node *node = context;
    if (event->kind == CR_EVENT_FETCH || event->kind == CR_EVENT_STATUS ||
        event->kind == CR_EVENT_PROBE)
        cr_served_message(node, event->peer);
    cr_check_clock(node, event->wall_ms);
    cr_ranges_before_step(node, event);
    cr_sim_recorder_add(node->place, event);
}

static void note_trust(struct cr_sim_node *node)
{
    struct cr_core_stats stats;
    cr_core_stats(node->view->core, &stats);
    node->has_trusted_guard |= stats.probe.trusts_guard;
}

static void after_step(void *context, const struct cr_event *event,
                       const struct cr_effects *effects)
{
    struct cr_sim_node *node = context;
    CR_ASSERT(effects->count <= effects->count_max);
    node->counters.steps++;
    for (uint32_t i = 0; i < effects->count; i++) {
        const enum cr_effect_kind kind = effects->items[i].kind;
        node->orders.proposals += kind == CR_EFFECT_PROPOSE;
        node->orders.fetches += kind == CR_EFFECT_FETCH && !effects->items[i].is_have;
        node->orders.syncs += kind == CR_EFFECT_SYNC;
    }
    cr_ranges_after_step(node, effects);
    cr_trace_step(node, event, effects);
    cr_check_count_step(node);
    if (node->is_old_unprovably) note_trust(node);
    if (event->kind != CR_EVENT_CLOSE) return;
    cr_core_stats(node->view->core, &node->stats);
    cr_check_sum(node);
}

struct cr_host_io cr_sim_node_io(struct cr_sim_node *node)
{
    return (struct cr_host_io){.context = node,
                               .now_us = now_us,
                               .wall_ms = wall_ms,
                               .random = random_bytes,
                               .core_memory = core_memory,
                               .log = reader_of(node),
                               .store = store,
                               .write_guard = write_guard,
                               .has_cert = has_cert,
                               .get_cert = get_cert,
                               .put_cert = put_cert,
                               .keep_vote = keep_vote,
                               .has_room = has_room,
                               .decode = decode,
                               .is_verifying = is_verifying,
                               .verify = verify,
                               .propose = propose,
                               .requeue = requeue,
                               .release = release,
                               .strip = strip,
                               .read_conflict = read_conflict,
                               .sign_tx = sign_tx,
                               .submit = submit,
                               .is_pending = is_pending,
                               .send_tx = send_tx,
                               .take_tx = take_tx,
                               .commit = commit,
                               .head = head,
                               .replay = replay,
                               .go_on = go_on,
                               .restore = restore,
                               .peer_version = peer_version,
                               .send = send_message,
                               .broadcast = broadcast,
                               .send_vertex = send_vertex,
                               .is_under_way = is_under_way,
                               .traffic = traffic,
                               .send_logged = send_logged,
                               .serve_range = serve_range,
                               .cut = cut,
                               .resume = resume,
                               .begin_epoch = begin_epoch,
                               .sign_epoch = sign_epoch,
                               .verify_epoch = verify_epoch,
                               .halt = halt,
                               .twin = twin,
                               .report = report,
                               .before_step = before_step,
                               .after_step = after_step};
}
