/* SPDX-License-Identifier: Apache-2.0 */
/* host_io.c: the callbacks of the host (struct cr_host_io) in a real node: disk, workers, executor
 * and network. */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "node/byz.h"
#include "node/halt.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "wire/message.h"

enum { STORES_PER_STEP_MAX = CR_STEP_ACCEPTS_MAX + 1 }; /* and an own vertex */
_Static_assert(CR_DISK_ITEMS_MAX >= 2 * STORES_PER_STEP_MAX, "a step's stores fit the disk queue");
_Static_assert(CR_EXECUTOR_COMMITS_MAX >= 3 * CR_ROUND_WINDOW, "a step's commits fit the executor");
_Static_assert(CR_HOST_NO_BODY == CR_BODY_NONE, "handles are those of node/pipeline/body.h");
_Static_assert((int)CR_STREAM_CONSENSUS == (int)CR_NET_CONSENSUS &&
                   (int)CR_STREAM_FETCH == (int)CR_NET_FETCH &&
                   (int)CR_STREAM_SYNC == (int)CR_NET_SYNC,
               "the streams are those of net/net.h");

/* ---- time, randomness, memory ---- */

static uint64_t now_us(void *context)
{
    const struct cr_node *node = context;
    return node->now_us;
}

static uint64_t wall_ms(void *context)
{
    (void)context;
    return cr_wall_ms();
}

static bool random_bytes(void *context, void *bytes, size_t count)
{
    (void)context;
    return getrandom(bytes, count, 0) == (ssize_t)count;
}

/* Keeps the memory of the last core, unless an epoch with more seats needs more. It is zeroed,
 * because the recorder writes parts that the core has not written. Most of it is for floods of
 * copies, and calloc leaves that untouched. */
static void *core_memory(void *context, size_t bytes)
{
    struct cr_node *node = context;
    if (bytes > node->core_bytes) {
        free(node->core_memory);
        node->core_memory = calloc(1, bytes + 63);
        node->core_bytes = node->core_memory ? bytes : 0;
    }
    if (!node->core_memory) return NULL;
    return (uint8_t *)node->core_memory + -(uintptr_t)node->core_memory % 64;
}

/* ---- disk ---- */

/* Whether the guard may be written late. After a crash, peers tell this node what it signed last.
 * A node that has a quorum of the stake by itself asks no peer, so it writes its guard at once. */
static bool may_linger(const struct cr_node *node, uint32_t round)
{
    const struct cr_committee *committee = &node->view->committee;
    return round == node->last_round && committee->stake[node->view->self] < committee->quorum;
}

/* Whether a round that this node leaves out stalls the chain, although peers could give it a new
 * log. */
static bool is_needed(const struct cr_node *node)
{
    const struct cr_committee *committee = &node->view->committee;
    const uint64_t stake = committee->stake[node->view->self];
    return committee->total - stake < committee->quorum && stake < committee->quorum;
}

static void store(void *context, const struct cr_host_vertex *vertex)
{
    struct cr_node *node = context;
    const struct cr_body *body = cr_body_get(&node->bodies, vertex->body);
    /* One round votes, and the next one certifies. Only a lone fast commit ends without that. */
    const bool is_lone =
        node->view->committee.row == CR_ROW_FAST && body->ref.round > node->last_round;
    const uint32_t deciding = body->ref.round + (is_lone ? 1 : 2);
    if (body->payload_count > 0) node->last_round = cr_max32(node->last_round, deciding);
    const struct cr_disk_item item = {.kind = CR_LOG_VERTEX,
                                      .tag = vertex->body,
                                      .bytes = cr_block_vertex(body->block),
                                      .bytes_count = cr_block_vertex_bytes(body->block),
                                      .sequence = vertex->sequence,
                                      .own = vertex->own,
                                      .is_draft = vertex->is_draft,
                                      .is_idle = body->payload_count == 0 && !vertex->is_draft &&
                                                 !vertex->lost,
                                      .last = vertex->own && may_linger(node, body->ref.round),
                                      .is_needed = vertex->own && is_needed(node),
                                      .lost = vertex->lost,
                                      .guard = vertex->guard};
    if (vertex->own) node->rotation.proposed_epoch = vertex->guard.epoch;
    if (!vertex->is_draft) cr_monitor_on_vertex(&node->monitor, &body->ref, &body->parents);
    cr_body_take(&node->bodies, vertex->body);
    CR_ASSERT(cr_disk_put(node->disk, &item)); /* cr_node_has_room reserves room for a step */
}

static bool write_guard(void *context, const struct cr_guard_record *record)
{
    struct cr_node *node = context;
    struct cr_guard_record written = *record;
    written.log_sequence = cr_log_durable(node->log);
    return cr_guard_write(node->guard, &written, &node->failure) == CR_OK;
}

static bool has_cert(void *context, uint64_t epoch)
{
    const struct cr_node *node = context;
    return cr_epochs_has(node->epochs, epoch);
}

static size_t get_cert(void *context, uint64_t epoch, uint8_t *out)
{
    const struct cr_node *node = context;
    return cr_epochs_get(node->epochs, epoch, out);
}

static bool put_cert(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    const struct cr_node *node = context;
    return cr_epochs_put(node->epochs, epoch, bytes, count);
}

static void keep_vote(void *context, uint64_t epoch, const uint8_t *bytes, size_t count)
{
    const struct cr_node *node = context;
    (void)!cr_epochs_keep(node->epochs, epoch, bytes, count);
}

/* ---- vertices ---- */

bool cr_node_has_room(const struct cr_node *node)
{
    return cr_disk_room(node->disk) > STORES_PER_STEP_MAX + CR_ROUND_WINDOW &&
           cr_executor_room(node->executor) > CR_ROUND_WINDOW &&
           node->bodies.count_used <= CR_HOST_BODIES_MAX / 8 * 7;
}

static bool has_room(void *context)
{
    return cr_node_has_room(context);
}

static enum cr_err decode(void *context, const uint8_t *bytes, size_t count,
                          const struct cr_vertex **out)
{
    struct cr_node *node = context;
    if (!cr_bodies_have_room(&node->bodies, 1 + count)) return CR_ERR_FULL;
    struct cr_verify_job *job = cr_verify_new(node->verify);
    if (!job) return CR_ERR_FULL;
    node->decoded = (struct cr_node_decoded){.job = job, .bytes = bytes, .count = count};
    *out = &job->vertex;
    return cr_vertex_decode(bytes, count, &job->vertex) == CR_OK ? CR_OK : CR_ERR_MALFORMED;
}

static bool is_verifying(void *context, const struct cr_hash *digest)
{
    const struct cr_node *node = context;
    return cr_verify_has(node->verify, digest);
}

/* A large vertex that came as a frame of its own stays where it is. NULL: out of memory. */
static struct cr_net_block *block_of_vertex(const struct cr_node *node, const uint8_t *bytes,
                                            size_t count)
{
    struct cr_net_block *block = cr_net_offered_block(node->net);
    if (block && block->bytes[0] == CR_MESSAGE_VERTEX && cr_block_vertex(block) == bytes &&
        cr_block_vertex_bytes(block) == count) {
        block->references++;
        return block;
    }
    block = cr_net_block_new(1 + count);
    if (!block) return NULL;
    block->bytes[0] = CR_MESSAGE_VERTEX;
    memcpy(block->bytes + 1, bytes, count);
    return block;
}

static bool verify(void *context, uint32_t peer, uint32_t lane, uint32_t request)
{
    struct cr_node *node = context;
    const uint8_t *bytes = node->decoded.bytes;
    const size_t count = node->decoded.count;
    struct cr_verify_job *job = node->decoded.job;
    job->body = cr_body_new_with(&node->bodies, block_of_vertex(node, bytes, count));
    if (job->body == CR_BODY_NONE) return false; /* out of memory */
    struct cr_body *body = cr_body_get(&node->bodies, job->body);
    /* `bytes` is valid only during this call, so the views must point into the block. */
    job->vertex.signature = body->block->bytes + 1 + (job->vertex.signature - bytes);
    job->vertex.payload = body->block->bytes + 1 + (job->vertex.payload - bytes);
    cr_body_describe(body, &job->vertex);
    job->peer = peer;
    job->protocol = node->view->committee.protocol; /* the core admits no other epoch */
    job->lane = lane;
    job->request = request;
    cr_verify_put(node->verify);
    return true;
}

static void propose(void *context, const struct cr_header *header, struct cr_host_payload wanted)
{
    struct cr_node *node = context;
    struct cr_signer_job *job = cr_signer_new(node->signer);
    uint32_t txs_count = 0;
    cr_header_copy(&job->header, header);
    /* The core limits the payload: to 0 bytes while the node catches up. */
    CR_ASSERT(header->payload_bytes <= CR_PAYLOAD_BYTES_MAX);
    const struct cr_mempool_carrier carrier = {header->round, header->payload_bytes,
                                               wanted.arrived_us, wanted.enough_bytes};
    const size_t payload_bytes =
        cr_mempool_take(node->mempool, carrier, node->payload_scratch, &txs_count);
    job->header.payload_bytes = (uint32_t)payload_bytes;
    job->header.payload_count = txs_count;
    job->vertex_bytes = cr_signer_vertex_bytes(&job->header, CR_ALG_MLDSA65);

    job->body = cr_body_new(&node->bodies, 1 + job->vertex_bytes);
    CR_ASSERT(job->body != CR_BODY_NONE); /* the table has room: cr_node_has_room */
    struct cr_body *body = cr_body_get(&node->bodies, job->body);
    body->block->bytes[0] = CR_MESSAGE_VERTEX;
    job->vertex = body->block->bytes + 1;
    if (payload_bytes > 0)
        memcpy(job->vertex + job->vertex_bytes - payload_bytes, node->payload_scratch,
               payload_bytes);
    cr_signer_submit(node->signer);
}

static void requeue(void *context, uint32_t body)
{
    struct cr_node *node = context;
    cr_mempool_requeue(node->mempool, cr_body_get(&node->bodies, body)->ref.round);
}

static void release(void *context, uint32_t body, enum cr_verdict verdict)
{
    struct cr_node *node = context;
    (void)verdict;
    cr_body_give(&node->bodies, body);
}

static void strip(void *context, uint32_t body)
{
    struct cr_node *node = context;
    cr_body_strip(&node->bodies, body);
}

static void read_conflict(void *context, uint32_t body, uint32_t other)
{
    struct cr_node *node = context;
    const uint32_t bodies[2] = {body, other};
    struct cr_net_block *blocks[2];
    struct cr_host_conflict conflict = {.author = cr_body_get(&node->bodies, body)->ref.author};
    for (uint32_t i = 0; i < 2; i++) {
        cr_monitor_on_conflict(&node->monitor, &cr_body_get(&node->bodies, bodies[i])->ref);
        blocks[i] = cr_body_read(&node->bodies, bodies[i]);
        if (!blocks[i]) continue;
        conflict.rounds[i] = cr_body_get(&node->bodies, bodies[i])->ref.round;
        conflict.vertices[i] = cr_block_vertex(blocks[i]);
        conflict.bytes[i] = cr_block_vertex_bytes(blocks[i]);
    }
    /* If a vertex cannot be read, the report is left to other nodes, which have probably received
     * both. */
    if (blocks[0] && blocks[1]) cr_host_on_conflict(node->host, &conflict);
    for (uint32_t i = 0; i < 2; i++) {
        if (blocks[i]) cr_net_block_give(blocks[i]);
    }
}

/* ---- transactions of our own ---- */

static bool sign_tx(void *context, const struct cr_tx_builder *tx, const struct cr_hash *id,
                    uint8_t *signature)
{
    const struct cr_node *node = context;
    (void)id;
    return cr_consensus_key_sign_tx(node->consensus_key, tx->bytes, tx->bytes_count, signature);
}

static bool submit(void *context, const struct cr_tx *tx, const uint8_t *bytes, size_t count)
{
    const struct cr_node *node = context;
    (void)count;
    if (cr_mempool_add(node->mempool, tx, bytes) != CR_OK) return false;
    cr_mempool_mark_urgent(node->mempool, &tx->id);
    return true;
}

static bool is_pending(void *context, const struct cr_hash *id)
{
    const struct cr_node *node = context;
    bool carried;
    return cr_mempool_find(node->mempool, id, &carried);
}

/* ---- commits ---- */

static void commit(void *context, const struct cr_effect *effect,
                   const struct cr_commit_record *record)
{
    struct cr_node *node = context;
    /* cr_node_has_room reserves room for all commits of a step, so this fails only without
     * memory. */
    const bool put = cr_executor_put(node->executor, effect, record, node->disk);
    CR_ASSERT(put);
    node->commit_us = node->now_us;
    if (!cr_report_wanted(CR_LOG_LEVEL_DEBUG)) return;
    char digest[17];
    cr_hex_encode(effect->commit.digest.bytes, 8, digest);
    cr_report(CR_LOG_LEVEL_DEBUG, "consensus", "commit",
              "index=%llu leader_round=%u vertices=%u digest=%s",
              (unsigned long long)effect->commit.record.index, effect->commit.record.leader_round,
              effect->commit.record.vertices_count, digest);
}

static const struct cr_ledger_head *head(void *context)
{
    const struct cr_node *node = context;
    return cr_executor_head(node->executor);
}

static enum cr_err replay(void *context, const struct cr_logged_commit *logged,
                          const struct cr_log_position *vertices)
{
    struct cr_node *node = context;
    return cr_executor_replay(node->executor, logged, vertices, &node->failure);
}

static uint32_t restore(void *context, const struct cr_vertex *vertex, uint32_t vertex_bytes,
                        const struct cr_log_position *position)
{
    struct cr_node *node = context;
    return cr_body_new_logged(&node->bodies, vertex, vertex_bytes, position);
}

/* ---- peers ---- */

static uint32_t peer_version(void *context, uint32_t peer)
{
    const struct cr_node *node = context;
    struct cr_net_peer_stats link;
    cr_net_peer_stats(node->net, peer, &link);
    return link.version;
}

static bool send_message(void *context, uint32_t peer, enum cr_stream stream,
                         const struct cr_message *message)
{
    const struct cr_node *node = context;
    const size_t bytes = cr_message_bytes(message);
    struct cr_net_block *block = cr_net_block_new(bytes);
    if (!block) return false;
    cr_message_encode(message, block->bytes, bytes);
    const bool sent = cr_net_send(node->net, peer, (enum cr_net_class)stream, block) == CR_OK;
    cr_net_block_give(block);
    return sent;
}

static void broadcast(void *context, uint32_t body)
{
    struct cr_node *node = context;
    const struct cr_host_view *view = node->view;
    struct cr_net_block *block = cr_body_read(&node->bodies, body);
    bool is_sent = false;
    if (!block) return;
    /* If it were lost with our disk, the others could make no commit that rests on it. */
    block->is_on_its_way = is_needed(node);
    for (uint32_t peer = 0; peer < view->committee.validators_count; peer++) {
        struct cr_net_peer_stats link;
        if (peer == view->self || !cr_authors_has(&view->up, peer)) continue;
        is_sent |= cr_net_send(node->net, peer, CR_NET_CONSENSUS, block) == CR_OK;
        /* A lost packet holds up its stream for a round trip. A copy on another one arrives. */
        cr_net_peer_stats(node->net, peer, &link);
        if (link.is_lossy && block->bytes_count <= CR_NET_SMALL_BYTES)
            (void)!cr_net_send(node->net, peer, CR_NET_FETCH, block);
    }
    block->is_on_its_way &= is_sent;
    if (block->is_on_its_way) cr_executor_await(node->executor, block);
    cr_net_block_give(block);
}

static uint32_t send_vertex(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_node *node = context;
    const struct cr_body *body = cr_body_get(&node->bodies, handle);
    if (!body->block) return 0;
    /* Small ones must not wait behind it. */
    const bool is_large = body->block->bytes_count > CR_NET_SMALL_BYTES;
    (void)!cr_net_send(node->net, peer, is_large ? CR_NET_SYNC : CR_NET_FETCH, body->block);
    return body->block->bytes_count;
}

static bool is_under_way(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_node *node = context;
    const struct cr_net_block *block = cr_body_get(&node->bodies, handle)->block;
    return block && cr_net_is_under_way(node->net, peer, block);
}

static struct cr_traffic traffic(void *context, uint32_t peer)
{
    const struct cr_node *node = context;
    return cr_net_traffic(node->net, peer);
}

static bool send_logged(void *context, uint32_t peer, uint32_t handle)
{
    struct cr_node *node = context;
    const struct cr_log_position *position = &cr_body_get(&node->bodies, handle)->position;
    if (position->sequence == 0 || position->sequence > cr_log_durable(node->log)) return true;
    return cr_log_server_request_vertex(node->log_server, peer, position);
}

static bool serve_range(void *context, uint32_t peer, const struct cr_message *sync)
{
    const struct cr_node *node = context;
    return cr_log_server_request_range(node->log_server, peer, sync);
}

static bool serve_state(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    const struct cr_node *node = context;
    return cr_log_server_request_state(node->log_server, peer, frame, count);
}

static bool take_history(void *context, uint32_t peer, const struct cr_state_message *answer)
{
    const struct cr_node *node = context;
    return cr_mend_source_take(node->mend_source, peer, answer) ||
           cr_backfiller_take(node->backfiller, peer, answer);
}

static void take_cosignature(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    const struct cr_node *node = context;
    cr_cosigning_take(node->cosigning, peer, frame, count);
}

static void cut(void *context, uint32_t peer, uint32_t reason)
{
    const struct cr_node *node = context;
    cr_net_disconnect(node->net, peer, cr_host_reason_text(reason));
}

static void resume(void *context, uint32_t peer)
{
    const struct cr_node *node = context;
    cr_net_resume(node->net, peer);
}

/* ---- epochs ---- */

/* A validator that was removed stays connected (docs/spec/epochs.md 6.7). */
static bool begin_epoch(void *context, uint32_t known, const struct cr_core_config *config)
{
    struct cr_node *node = context;
    const struct cr_host_view *view = node->view;
    if (!cr_node_follow_validators(node, known)) return false;
    atomic_store_explicit(&node->member,
                          cr_host_is_member(view) && !cr_host_awaits_trusted(node->host),
                          memory_order_release);
    node->last_round = 0;
    node->monitor.measures.dag = (struct cr_node_dag){0};
    node->bodies.bytes_max = view->memory.bytes;
    cr_mempool_begin_epoch(node->mempool, view->committee.protocol, view->params.payload_bytes_max);
    cr_executor_set_seat(node->executor, view->self);
    cr_recorder_begin(node->recorder, view->core, config);
    return true;
}

static void halt(void *context, const char *reason)
{
    cr_node_halt(context, reason);
}

static void before_step(void *context, const struct cr_event *event)
{
    struct cr_node *node = context;
    cr_recorder_add(node->recorder, event);
    cr_monitor_before_step(node);
}

struct cr_host_io cr_node_host_io(struct cr_node *node)
{
    node->log_source = (struct cr_log_source){.log = node->log, .reader = node->reader};
    node->log_source.skips_holes =
        node->phase == CR_PHASE_WITHOUT_COPY || node->phase == CR_PHASE_STOPPED;
    struct cr_host_io io = {.context = node,
                            .now_us = now_us,
                            .wall_ms = wall_ms,
                            .random = random_bytes,
                            .core_memory = core_memory,
                            .log = cr_log_source_reader(&node->log_source),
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
                            .send_tx = cr_node_send_frame,
                            .take_tx = cr_node_take_tx,
                            .take_cosignature = take_cosignature,
                            .commit = commit,
                            .head = head,
                            .replay = replay,
                            .go_on = cr_node_on_replayed,
                            .restore = restore,
                            .peer_version = peer_version,
                            .take_links = cr_roll_caller_take_links,
                            .send = send_message,
                            .broadcast = broadcast,
                            .send_vertex = send_vertex,
                            .is_under_way = is_under_way,
                            .traffic = traffic,
                            .send_logged = send_logged,
                            .serve_range = serve_range,
                            .serve_state = serve_state,
                            .take_history = take_history,
                            .cut = cut,
                            .resume = resume,
                            .begin_epoch = begin_epoch,
                            .sign_epoch = cr_node_sign_epoch,
                            .verify_epoch = cr_node_verify_epoch,
                            .rotate_keys = cr_node_rotate_keys,
                            .halt = halt,
                            .twin = cr_node_on_twin,
                            .report = cr_node_on_news,
                            .before_step = before_step,
                            .after_step = cr_monitor_after_step};
    cr_node_add_bars_io(&io);
    cr_node_add_drafts_io(&io);
    cr_byz_wrap(node, &io);
    return io;
}
