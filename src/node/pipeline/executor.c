/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/executor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "audit/manifest.h"
#include "base/bucket.h"
#include "ledger/contracts/budgets.h"
#include "ledger/contracts/runner.h"
#include "ledger/epochs/protocol.h"
#include "ledger/epochs/validators.h"
#include "ledger/prepare.h"
#include "ledger/reads.h"
#include "node/pipeline/background.h"
#include "node/pipeline/call_timer.h"
#include "node/pipeline/checkpoint.h"
#include "node/pipeline/read_pace.h"
#include "os/clock.h"
#include "store/log/salt.h"
#include "verify/verify.h"
#include "wire/epoch_cert.h"
#include "wire/features.h"

enum {
    PUT_OFF_MAX = 16,     /* commits; a node that catches up must not wait for its chores */
    COMMITS_PER_RUN = 64, /* in one database transaction */
    RUN_US = 20 * 1000,   /* after this a run begins no further commit: timers and sockets wait */
    EXPIRED_PER_RUN = 1024,
    LARGE_RUN_BYTES = 128 * 1024, /* of payloads; less is not worth waking the thread */
    LARGE_RUN_FUEL = 500 * 1000,  /* about a millisecond */
    IDLE_US_LEAST = 500 * 1000,   /* an idle node looks at its mempool so often */
    RUN_BYTES = 4 * 1024 * 1024, /* a run takes no further commit: its payloads cannot be evicted */
    EXPIRY_BYTES = 128,          /* of payloads, that an expiring id counts as */
    COLD_FACTOR = 8,             /* so much earlier a run is large if it may wait for the disk */
    /* After so long without a read the main loop waits, so that its watchdog sees a hung disk. */
    HANG_US = 1000 * 1000,
};

struct pending {
    struct cr_ledger_commit commit; /* its payloads are filled in when it is executed */
    uint32_t leader_round, gc_round;
    struct cr_log_position position; /* sequence 0: not in the log yet */
    uint8_t *record;                 /* owned; the disk thread writes it */
    uint32_t bodies_count;
    uint32_t *bodies;           /* owned, with a reference to each */
    struct cr_body *lent;       /* owned; their copies during a run */
    struct cr_net_block *frame; /* that it waits for: a reference, or NULL */
};

/* The commit that is being executed. Payloads are read one by one, because a commit after a long
 * pause has more of them than fit into memory. */
struct running {
    const struct cr_body *bodies;           /* a commit of the core; NULL: a logged commit */
    const struct cr_log_position *vertices; /* of a logged commit: the places of its vertices */
    struct cr_net_block *block;             /* block of the last payload */
    struct cr_vertex vertex;                /* scratch */
    struct cr_log_position place;           /* of the vertex whose payload is running */
    uint32_t first_position, next_position; /* of that payload, and of the next one */
    bool is_own;                            /* its author is this node */
    bool failed;                            /* a payload could not be read */
};

/* The commits of one database transaction. While it is in the background, the ledger, the writer
 * of the state, the results and `stats` belong to that thread. */
struct run {
    bool is_in_background, takes_checkpoint;
    uint64_t start_us;
    uint64_t reads, read_us; /* the slow reads of the state, and when the main loop saw them grow */
    uint64_t planned, count; /* commits from `first` on; of these, the executed ones */
    uint32_t seat;
    struct cr_meter *meter;
    enum cr_err err;
    struct cr_store_failure failure;
};

struct cr_executor {
    struct cr_background *background; /* NULL: all runs are on the main loop */
    struct run run;
    struct cr_prepared prepared[CR_TEAM_PARTS_MAX];
    struct cr_executor_config config;
    struct running running;
    struct cr_net_block *frame; /* that the next commit waits for */
    struct cr_api *api;
    struct cr_meter *meter;
    uint32_t seat;
    void *arena_memory;
    struct cr_ledger *ledger;
    struct cr_ledger_host host;
    struct cr_call_timer timer;
    uint64_t budget_changes; /* as expect_fuel has last seen them */
    struct cr_checkpoint *checkpoint;
    uint64_t first, end; /* pending commits, modulo CR_EXECUTOR_COMMITS_MAX */
    uint64_t due;        /* those from here on are put off */
    struct pending pending[CR_EXECUTOR_COMMITS_MAX];
    struct cr_epoch_counts
        counts; /* of the closing commit that waits or is replayed: at most one */
    uint32_t results_count, results_max;
    struct cr_api_result *results;
    uint32_t txs_in_commit;
    bool has_movements; /* in that commit */
    struct cr_executor_stats stats;
    /* What the main loop sees of a run in the background, and what it gets afterwards. */
    struct cr_ledger_head head_before;
    struct cr_executor_stats stats_before;
    struct cr_meter tally;
    struct cr_bucket verified_early[CR_VALIDATORS_MAX]; /* transactions, by author */
};

/* ---- callbacks of the ledger ---- */

static bool verify(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    struct cr_executor *e = context;
    const struct cr_hash account = cr_public_key_account(key);
    if (cr_hash_equal(&account, &tx->account))
        return cr_keycache_verify_with(e->config.keycache, key, tx);
    return cr_keycache_verify_with_changed(e->config.keycache, key, tx);
}

static void on_key_change(void *context, const struct cr_hash *account)
{
    const struct cr_executor *e = context;
    cr_keycache_on_key_change(e->config.keycache, account);
}

static bool room_for_result(struct cr_executor *e)
{
    if (e->results_count < e->results_max) return true;
    const uint32_t more = e->results_max ? e->results_max * 2 : 1024;
    struct cr_api_result *grown = realloc(e->results, more * sizeof *grown);
    if (!grown) return false;
    e->results = grown;
    e->results_max = more;
    return true;
}

/* Whether this result is final for the transaction with this id. An invalid signature is not: the
 * id does not cover the signature, so anybody can have a forged copy ordered first. Expiry is
 * final, because the id covers its time, unless it was executed before (cr_tx_row_is_outcome). */
static bool is_definite(const struct cr_ledger_tx_result *result)
{
    return result->authentic || result->result == CR_RESULT_EXPIRED;
}

/* Rarely called: only for evidence. */
static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    struct cr_executor *e = context;
    e->stats.evidence++;
    return cr_verify_evidence(vertex, key, &e->config.genesis->id);
}

static bool verify_digest(void *context, const struct cr_public_key *key, const char *fips_context,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    struct cr_executor *e = context;
    e->stats.evidence += strcmp(fips_context, CR_EPOCH_CONTEXT) == 0;
    return cr_verify_digest(NULL, key, fips_context, digest, signature, bytes);
}

static void hand_over_tx(const struct cr_executor *e, const struct cr_ledger_tx_result *result)
{
    const struct cr_tx_place place = {.vertex = e->running.place,
                                      .number = result->position - e->running.first_position};
    cr_handover_add(e->config.handover, result, &place);
}

static void note_result(struct cr_executor *e, const struct cr_ledger_tx_result *result)
{
    if (!room_for_result(e)) return;
    e->results[e->results_count++] = (struct cr_api_result){.id = result->tx->id,
                                                            .commit_index = result->commit_index,
                                                            .position = result->position,
                                                            .result = result->result};
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    struct cr_executor *e = context;
    e->stats.results[result->result]++;
    e->stats.operations += result->ops_count;
    if (e->run.meter) cr_meter_add_result(e->run.meter, result);
    if (result->result == CR_RESULT_DUPLICATE) {
        if (e->running.is_own) note_result(e, result); /* a peer has sent it too late */
        return;
    }
    e->txs_in_commit++;
    if (result->authentic) hand_over_tx(e, result);
    if (result->result == CR_RESULT_OVER_FUEL && !e->running.is_own) return;
    if (is_definite(result))
        cr_state_db_put_tx(e->config.db, result);
    else if (!cr_mempool_has_copy(e->config.mempool, result->tx))
        return; /* else it leaves the mempool, and its client can sign or send it again */
    note_result(e, result);
}

static void on_movements(void *context, const struct cr_ledger_commit *commit, uint32_t position,
                         struct cr_movements movements)
{
    struct cr_executor *e = context;
    e->has_movements = true;
    cr_state_db_put_movements(e->config.db, commit, position, movements);
    cr_handover_add_movements(e->config.handover, position, movements);
}

static void on_leaves(void *context, uint64_t size, const struct cr_hash *tips, uint32_t count)
{
    const struct cr_executor *e = context;
    cr_handover_add_tips(e->config.handover, size, tips, count);
}

static const struct cr_hash *known_ids(void *context, uint32_t place)
{
    const struct cr_executor *e = context;
    return e->running.bodies ? e->running.bodies[place].ids : NULL;
}

static bool read_body(struct cr_executor *e, const struct cr_body *body,
                      struct cr_ledger_payload *out)
{
    if (body->payload_count == 0) return true;
    e->running.place = body->position;
    e->running.is_own = body->ref.author == e->run.seat;
    e->running.first_position = e->running.next_position;
    e->running.next_position += body->payload_count;
    const struct cr_net_block *block = body->block;
    if (!block) block = e->running.block = cr_body_read_log(e->config.log, body);
    if (!block) return false;
    *out = (struct cr_ledger_payload){.bytes = block->bytes + body->payload_offset,
                                      .bytes_count = body->payload_bytes,
                                      .txs_count = body->payload_count,
                                      .verdicts = body->verdicts,
                                      .author = body->ref.author};
    return true;
}

static bool read_logged(struct cr_executor *e, const struct cr_log_position *position,
                        struct cr_ledger_payload *out)
{
    struct cr_vertex *vertex = &e->running.vertex;
    enum cr_log_kind kind;
    size_t count;
    struct cr_net_block *block = e->running.block = cr_net_block_new(CR_VERTEX_BYTES_MAX);
    if (!block || cr_log_read(e->config.log, position, &kind, block->bytes, CR_VERTEX_BYTES_MAX,
                              &count) != CR_OK)
        return false;
    if (kind != CR_LOG_VERTEX || cr_vertex_decode(block->bytes, count, vertex) != CR_OK)
        return false;
    *out = (struct cr_ledger_payload){.bytes = vertex->payload,
                                      .bytes_count = vertex->header.payload_bytes,
                                      .txs_count = vertex->header.payload_count,
                                      .author = vertex->header.author};
    return true;
}

static void end_reading(struct cr_executor *e)
{
    if (e->running.block) cr_net_block_give(e->running.block);
    e->running.block = NULL;
}

static bool read_payload(void *context, uint32_t place, struct cr_ledger_payload *out)
{
    struct cr_executor *e = context;
    struct running *running = &e->running;
    end_reading(e);
    const bool read = running->bodies ? read_body(e, &running->bodies[place], out)
                                      : read_logged(e, &running->vertices[place], out);
    running->failed = !read;
    return read;
}

static struct cr_ledger *init_ledger(struct cr_executor *e, struct cr_arena *arena)
{
    if (cr_protocol_has(e->config.newest_protocol, CR_FEATURE_CONTRACTS) ||
        cr_protocol_has(e->config.genesis->protocol, CR_FEATURE_CONTRACTS))
        e->host.runner = cr_runner_init(arena);
    struct cr_ahead *ahead =
        cr_ahead_init(arena, cr_state_db_fetcher(e->config.db), cr_call_timer_watch(&e->timer));
    struct cr_ledger *ledger = cr_ledger_init(arena, e->config.genesis, &e->host);
    if (ledger) cr_ledger_use_ahead(ledger, ahead);
    return ledger;
}

static struct cr_ledger *make_ledger(struct cr_executor *e)
{
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)init_ledger(e, &arena);
    e->arena_memory = aligned_alloc(64, arena.bytes_used);
    if (!e->arena_memory) return NULL;
    cr_arena_init(&arena, e->arena_memory, arena.bytes_used);
    return init_ledger(e, &arena);
}

/* The preview of 0.2.0 would take a state of protocol 2 for damaged, and condemn it. It refuses a
 * genesis of that protocol by itself. */
static enum cr_err store_execution(struct cr_executor *e, struct cr_store_failure *failure)
{
    const bool has_changed =
        cr_protocol_has(cr_ledger_protocol(e->ledger), CR_FEATURE_REVISED_RULES) &&
        !cr_protocol_has(e->config.genesis->protocol, CR_FEATURE_REVISED_RULES);
    cr_log_follow_protocol(e->config.log, cr_ledger_protocol(e->ledger));
    const enum cr_err err = has_changed ? cr_log_fence(e->config.log, failure) : CR_OK;
    if (err == CR_OK) return cr_state_db_end(e->config.db, cr_ledger_head(e->ledger), failure);
    cr_state_db_cancel(e->config.db);
    return err;
}

/* Ends a database transaction. If an epoch with unknown rules has begun in it, the transaction is
 * discarded, and a newer program executes its commits again. */
static enum cr_err end_execution(struct cr_executor *e, struct cr_store_failure *failure)
{
    const struct cr_ledger_head *head = cr_ledger_head(e->ledger);
    const uint32_t protocol = cr_ledger_unknown_protocol(e->ledger);
    if (protocol == 0) return store_execution(e, failure);
    cr_state_db_cancel(e->config.db);
    failure->err = CR_ERR_PROTOCOL;
    (void)snprintf(failure->text, sizeof failure->text,
                   "epoch %" PRIu64 " has protocol %" PRIu32 ", this program knows %" PRIu32
                   ": install a newer one and start it; nothing is lost",
                   head->epoch.number, protocol, e->config.newest_protocol);
    return CR_ERR_PROTOCOL;
}

static enum cr_err start(struct cr_executor *e, const struct cr_ledger_head *head, bool empty,
                         struct cr_store_failure *failure)
{
    enum cr_err err = cr_state_db_begin(e->config.db, failure);
    if (err != CR_OK) return err;
    e->host.state = *cr_state_db_writer(e->config.db);
    if (empty)
        cr_ledger_start_genesis(e->ledger);
    else
        cr_ledger_start_at(e->ledger, head);
    cr_state_db_put_head(e->config.db,
                         cr_ledger_head(e->ledger)); /* it may be that of a snapshot */
    return end_execution(e, failure);
}

struct cr_executor *cr_executor_new(const struct cr_executor_config *config,
                                    const struct cr_ledger_head *head, bool empty,
                                    struct cr_store_failure *failure)
{
    struct cr_executor *e = calloc(1, sizeof *e);
    if (!e) return NULL;
    e->config = *config;
    e->seat = e->run.seat = CR_VALIDATORS_MAX;
    e->host = (struct cr_ledger_host){.context = e,
                                      .verify = verify,
                                      .verify_vertex = verify_vertex,
                                      .on_result = on_result,
                                      .on_movements = on_movements,
                                      .on_leaves = on_leaves,
                                      .known_ids = known_ids,
                                      .newest_protocol = config->newest_protocol,
                                      .read_payload = read_payload,
                                      .verify_digest = verify_digest,
                                      .on_key_change = on_key_change};
    e->host.state = *cr_state_db_writer(config->db);
    e->timer =
        (struct cr_call_timer){.db = config->db, .mempool = config->mempool, .now_us = cr_now_us};
    e->ledger = make_ledger(e);
    e->checkpoint = cr_checkpoint_new(config->db, config->wake_fd);
    *failure = (struct cr_store_failure){.err = CR_ERR_FULL, .text = "out of memory"};
    if (e->ledger && e->checkpoint && start(e, head, empty, failure) == CR_OK) return e;
    cr_executor_free(e);
    return NULL;
}

/* Only a frame that is on its way is kept. */
static void keep_frame(struct cr_net_block **place, struct cr_net_block *frame)
{
    if (*place) cr_net_block_give(*place);
    *place = frame && frame->is_on_its_way ? frame : NULL;
    if (*place) (*place)->references++;
}

void cr_executor_await(struct cr_executor *e, struct cr_net_block *frame)
{
    keep_frame(&e->frame, frame);
}

static void forget(struct cr_executor *e, struct pending *p)
{
    for (uint32_t i = 0; i < p->bodies_count; i++) {
        cr_body_executed(e->config.bodies, p->bodies[i]);
        cr_body_give(e->config.bodies, p->bodies[i]);
    }
    keep_frame(&p->frame, NULL);
    free(p->bodies);
    free(p->lent);
    free(p->record);
    *p = (struct pending){0};
}

static void return_bodies(struct cr_executor *e)
{
    while (e->run.planned > 0) {
        const struct pending *p =
            &e->pending[(e->first + --e->run.planned) % CR_EXECUTOR_COMMITS_MAX];
        for (uint32_t i = 0; i < p->bodies_count; i++)
            if (p->lent[i].block) cr_net_block_give(p->lent[i].block);
    }
}

void cr_executor_free(struct cr_executor *e)
{
    if (!e) return;
    cr_executor_work_alone(e);
    return_bodies(e);
    for (; e->first < e->end; e->first++)
        forget(e, &e->pending[e->first % CR_EXECUTOR_COMMITS_MAX]);
    keep_frame(&e->frame, NULL);
    end_reading(e);
    cr_checkpoint_free(e->checkpoint);
    free(e->results);
    free(e->arena_memory);
    free(e);
}

void cr_executor_set_api(struct cr_executor *e, struct cr_api *api)
{
    e->api = api;
}

void cr_executor_set_seat(struct cr_executor *e, uint32_t seat)
{
    e->seat = seat;
}

/* Only a closing commit changes the rate, and none runs in the background. */
bool cr_executor_admit_early_verify(struct cr_executor *e, uint32_t author, uint32_t txs_count,
                                    uint64_t now_us)
{
    enum { READS_LEAST = CR_READS_PER_TX + 1, BURST = 2 * CR_READS_SAVED_MAX / READS_LEAST };
    const uint32_t per_s = (uint32_t)(cr_ledger_reads_per_second(e->ledger) / READS_LEAST);
    CR_ASSERT(author < CR_VALIDATORS_MAX);
    if (per_s == 0) return true;
    struct cr_bucket bucket = e->verified_early[author];
    for (uint32_t i = 0; i < txs_count; i++)
        if (!cr_bucket_take(&bucket, per_s, BURST, now_us)) return false;
    e->verified_early[author] = bucket;
    return true;
}

void cr_executor_set_meter(struct cr_executor *e, struct cr_meter *meter)
{
    e->meter = meter;
}

/* ---- commits of the core ---- */

uint32_t cr_executor_room(const struct cr_executor *e)
{
    return CR_EXECUTOR_COMMITS_MAX - (uint32_t)(e->end - e->first);
}

static bool hold(struct cr_executor *e, struct pending *p, const struct cr_effect *effect,
                 const struct cr_commit_record *record)
{
    const struct cr_commit *commit = &effect->commit.record;
    const size_t bytes = cr_commit_record_bytes(record, commit);
    p->record = malloc(bytes);
    p->bodies = calloc(commit->vertices_count + 1, sizeof p->bodies[0]);
    p->lent = calloc(commit->vertices_count + 1, sizeof p->lent[0]);
    if (!p->record || !p->bodies || !p->lent) return false;
    p->commit = (struct cr_ledger_commit){.index = commit->index,
                                          .digest = effect->commit.digest,
                                          .timestamp_ms = commit->timestamp_ms,
                                          .closing = commit->closing};
    p->commit.counts =
        cr_schedule_counts(commit, record->schedule, record->schedule_bytes, &e->counts);
    p->leader_round = commit->leader_round;
    p->gc_round = commit->gc_round;
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        p->bodies[i] = effect->commit.bodies[i];
        cr_body_take(e->config.bodies, p->bodies[i]);
    }
    p->bodies_count = commit->vertices_count;
    return cr_commit_record_encode(record, commit, p->record, bytes) == bytes;
}

static bool is_awaited(const struct cr_executor *e, const struct pending *p)
{
    for (uint32_t i = 0; i < p->bodies_count; i++) {
        if (cr_body_get(e->config.bodies, p->bodies[i])->payload_count > 0) return true;
    }
    return p->commit.closing || e->end - e->due >= PUT_OFF_MAX;
}

bool cr_executor_put(struct cr_executor *e, const struct cr_effect *effect,
                     const struct cr_commit_record *record, struct cr_disk *disk)
{
    if (cr_executor_room(e) == 0 || cr_disk_room(disk) == 0) return false;
    const uint32_t tag = (uint32_t)(e->end % CR_EXECUTOR_COMMITS_MAX);
    struct pending *p = &e->pending[tag];
    CR_ASSERT(effect->commit.record.index == cr_executor_head(e)->index + (e->end - e->first) + 1);
    if (!hold(e, p, effect, record)) {
        forget(e, p);
        return false;
    }
    keep_frame(&p->frame, e->frame);
    const bool awaited = is_awaited(e, p);
    const struct cr_disk_item item = {.kind = CR_LOG_COMMIT,
                                      .tag = tag,
                                      .bytes = p->record,
                                      .bytes_count =
                                          cr_commit_record_bytes(record, &effect->commit.record),
                                      .is_idle = !awaited,
                                      .awaited = awaited};
    CR_ASSERT(cr_disk_put(disk, &item));
    e->end++;
    if (item.awaited) e->due = e->end;
    return true;
}

bool cr_executor_has_put_off(const struct cr_executor *e)
{
    return e->due < e->end;
}

void cr_executor_hurry(struct cr_executor *e)
{
    e->due = e->end;
}

void cr_executor_logged(struct cr_executor *e, uint32_t tag, const struct cr_log_position *position)
{
    CR_ASSERT(tag < CR_EXECUTOR_COMMITS_MAX);
    CR_ASSERT(e->pending[tag].record != NULL);
    e->pending[tag].position = *position;
}

static void put_rows(struct cr_executor *e, const struct cr_ledger_commit *commit,
                     uint32_t leader_round, uint32_t gc_round,
                     const struct cr_log_position *position)
{
    const struct cr_ledger_head *head = cr_ledger_head(e->ledger);
    struct cr_commit_row row = {.index = commit->index,
                                .digest = commit->digest,
                                .effects_digest = head->effects_digest,
                                .leader_round = leader_round,
                                .gc_round = gc_round,
                                .timestamp_ms = commit->timestamp_ms,
                                .txs_count = e->txs_in_commit,
                                .position = *position,
                                .has_movements = e->has_movements};
    if (head->checkpoint_index == commit->index) row.state_root = head->state_root;
    cr_state_db_put_commit(e->config.db, &row);
    cr_state_db_mark_commit(e->config.db, head);
}

/* Gives the hash of a finished checkpoint to the ledger and stores it. */
static void take_checkpoint(struct cr_executor *e)
{
    const struct cr_ledger_head *head = cr_ledger_head(e->ledger);
    e->stats.checkpoint_us = cr_checkpoint_end(e->checkpoint);
    cr_ledger_take_checkpoint(e->ledger);
    cr_state_db_put_root(e->config.db, head->checkpoint_index, &head->state_root);
}

/* False: a payload cannot be read. Then the database transaction must be discarded (cannot_read),
 * and the ledger must not be used again. */
static bool execute(struct cr_executor *e, const struct cr_ledger_commit *commit,
                    const struct cr_body *bodies, const struct cr_log_position *vertices)
{
    e->running.bodies = bodies;
    e->running.vertices = vertices;
    e->running.failed = false;
    e->running.next_position = 0;
    e->txs_in_commit = 0;
    e->has_movements = false;
    const uint64_t start_us = cr_now_us();
    const struct cr_ledger_head *head = cr_ledger_head(e->ledger);
    const uint64_t refused = head->txs_count - head->log.size;
    cr_ledger_execute(e->ledger, commit);
    e->stats.fuel_used += cr_ledger_fuel_used(e->ledger);
    if (commit->closing || head->txs_count - head->log.size != refused)
        cr_state_db_put_head(e->config.db, head);
    if (commit->closing && e->meter) cr_meter_add_closing(e->meter, cr_now_us() - start_us);
    end_reading(e);
    return !e->running.failed;
}

static bool is_checkpoint_due(const struct cr_executor *e, uint64_t index, bool blocks)
{
    return cr_ledger_is_checkpoint(e->ledger, index) &&
           !cr_checkpoint_is_under_way(e->checkpoint) &&
           cr_checkpoint_is_due(index, e->config.genesis->params.checkpoint_commits,
                                cr_state_db_unhashed(e->config.db), blocks);
}

/* False: there is no room, or a payload is not in memory any more. */
static bool begin_handover(const struct cr_executor *e, const struct pending *p)
{
    const struct cr_handed_commit commit = {.index = p->commit.index,
                                            .epoch = cr_ledger_head(e->ledger)->epoch.number,
                                            .timestamp_ms = p->commit.timestamp_ms,
                                            .closing = p->commit.closing};
    uint64_t txs_count = 0;
    for (const struct cr_body *body = p->lent; body < p->lent + p->bodies_count; body++) {
        if (body->payload_count > 0 && !body->block) return false;
        txs_count += body->payload_count;
    }
    return cr_handover_begin(e->config.handover, &commit, p->bodies_count, txs_count);
}

/* The handover takes the references to the blocks that were lent. */
static void end_handover(const struct cr_executor *e, struct pending *p)
{
    for (struct cr_body *body = p->lent; body < p->lent + p->bodies_count; body++) {
        if (body->payload_count == 0) continue;
        cr_handover_hold(e->config.handover, body->block, body->block->bytes_count, body->is_own);
        body->block = NULL;
    }
    cr_handover_end(e->config.handover, cr_now_us());
}

static bool execute_pending(struct cr_executor *e, struct pending *p)
{
    for (uint32_t i = 0; i < p->bodies_count; i++) {
        const struct cr_body *body = &p->lent[i];
        cr_state_db_put_vertex(e->config.db, p->commit.index, &body->ref.digest, &body->position);
    }
    p->commit.payloads_count = p->bodies_count;
    p->commit.later = true;
    /* A closing commit may be the last one of protocol 1, which the ledger hashes at once. */
    p->commit.no_checkpoint = !is_checkpoint_due(e, p->commit.index, p->commit.closing);
    const bool hands_over = begin_handover(e, p);
    const bool is_done = execute(e, &p->commit, p->lent, NULL);
    if (hands_over) end_handover(e, p);
    if (!is_done) return false;
    put_rows(e, &p->commit, p->leader_round, p->gc_round, &p->position);
    return true;
}

/* Reports the result "expired" for transactions in the mempool that can no longer execute. */
static void expire(struct cr_executor *e)
{
    struct cr_mempool_expired list[EXPIRED_PER_RUN];
    const uint64_t index = cr_ledger_head(e->ledger)->index;
    const uint32_t count = cr_mempool_expire(e->config.mempool, index, list, EXPIRED_PER_RUN);
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_tx tx = {.id = list[i].id,
                                 .valid_until_commit = list[i].valid_until_commit};
        /* Nodes end their executions at different commits, but must name the same one. */
        const struct cr_ledger_tx_result result = {
            .tx = &tx, .commit_index = tx.valid_until_commit, .result = CR_RESULT_EXPIRED};
        cr_state_db_put_tx(e->config.db, &result);
        e->stats.results[CR_RESULT_EXPIRED]++;
        note_result(e, &result);
    }
}

/* Only spending and new epochs put the time off. The ledger time of an idle chain lags, and it may
 * even stand, so that only commits refill the budgets. */
static void expect_fuel(struct cr_executor *e, int64_t available)
{
    const uint64_t changes = e->stats.fuel_used + cr_ledger_head(e->ledger)->epoch.number;
    if (changes == e->budget_changes && available >= e->stats.fuel_available) return;
    e->budget_changes = changes;
    const uint64_t wait_us = cr_ledger_fuel_wait_us(e->ledger, e->run.seat);
    cr_mempool_expect_fuel(e->config.mempool, wait_us < IDLE_US_LEAST ? 0 : cr_now_us() + wait_us);
}

static void measure_fuel(struct cr_executor *e)
{
    if (e->host.runner == NULL || e->run.seat == CR_VALIDATORS_MAX) return;
    cr_mempool_set_cold(e->config.mempool, cr_state_db_is_cold(e->config.db));
    if (!cr_mempool_wants_fuel(e->config.mempool)) return;
    const int64_t available = cr_ledger_fuel_available(e->ledger, e->run.seat);
    if (available <= 0 && available != INT64_MIN) expect_fuel(e, available);
    cr_mempool_set_fuel(e->config.mempool, available);
    e->stats.fuel_available = available == INT64_MIN ? 0 : available;
}

static void measure_reads(struct cr_executor *e, uint64_t slow_reads_before)
{
    if (e->run.seat == CR_VALIDATORS_MAX) return;
    const uint64_t now_us = cr_now_us();
    const struct cr_read_report report = {
        .available = cr_ledger_reads_available(e->ledger, e->run.seat),
        .is_cold = cr_state_db_is_cold(e->config.db),
        .slow_reads = cr_state_db_slow_reads(e->config.db) - slow_reads_before,
        .took_us = now_us - e->run.start_us,
        .now_us = now_us};
    cr_mempool_learn_reads(e->config.mempool, &report);
}

/* A transaction without a budget goes on waiting, like its client. A duplicate is no outcome. */
static void publish(struct cr_executor *e)
{
    uint32_t count = 0;
    for (uint32_t i = e->results_count; i-- > 0;) /* each goes to the front of its queue */
        if (e->results[i].result == CR_RESULT_OVER_FUEL)
            cr_mempool_retry(e->config.mempool, &e->results[i].id);
    for (uint32_t i = 0; i < e->results_count; i++) {
        if (e->results[i].result == CR_RESULT_OVER_FUEL) continue;
        cr_mempool_remove(e->config.mempool, &e->results[i].id);
        if (e->results[i].result != CR_RESULT_DUPLICATE) e->results[count++] = e->results[i];
    }
    if (e->api && count > 0) cr_api_final(e->api, e->results, count);
    e->results_count = 0;
}

/* A commit is ready when its record is in the log and the workers have verified its clients'
 * signatures. The main loop would have to verify them one by one. */
static bool is_ready(const struct cr_executor *e, const struct pending *p)
{
    for (uint32_t i = 0; i < p->bodies_count; i++) {
        if (cr_body_get(e->config.bodies, p->bodies[i])->verifying) return false;
    }
    return p->position.sequence > 0 && !(p->frame && p->frame->is_on_its_way);
}

/* Whether commits wait for the checkpoint that is being hashed: its snapshot must not take all
 * memory. */
static bool is_paused(const struct cr_executor *e)
{
    return cr_checkpoint_is_under_way(e->checkpoint) && !cr_checkpoint_is_done(e->checkpoint) &&
           cr_state_db_is_crowded(e->config.db);
}

static uint64_t count_ready(const struct cr_executor *e)
{
    uint64_t ready = 0;
    while (e->first + ready < e->due && ready < COMMITS_PER_RUN) {
        const struct pending *p = &e->pending[(e->first + ready) % CR_EXECUTOR_COMMITS_MAX];
        if (!is_ready(e, p) || is_paused(e)) break;
        ready++;
    }
    return ready;
}

bool cr_executor_is_ready(const struct cr_executor *e)
{
    return !cr_executor_is_busy(e) && count_ready(e) > 0;
}

bool cr_executor_is_busy(const struct cr_executor *e)
{
    return e->run.is_in_background;
}

/* Whether the last commit has opened a checkpoint. Then the database transaction must end, so that
 * a snapshot has exactly this state. */
static bool has_new_checkpoint(const struct cr_executor *e)
{
    return cr_ledger_has_open_checkpoint(e->ledger) && !cr_checkpoint_is_under_way(e->checkpoint);
}

static enum cr_err cannot_read(struct cr_executor *e, const struct cr_log_position *commit,
                               struct cr_store_failure *failure)
{
    char what[120];
    cr_state_db_cancel(e->config.db);
    (void)snprintf(what, sizeof what,
                   "the log is damaged: a vertex of the commit at record %" PRIu64
                   " cannot be read",
                   commit->sequence);
    return cr_log_refuse(e->config.log, what, failure);
}

/* Executes ready commits, always whole ones, and counts them. */
static enum cr_err execute_ready(struct cr_executor *e, uint64_t ready, uint64_t *count,
                                 struct cr_store_failure *failure)
{
    const uint64_t end_us = cr_now_us() + RUN_US;
    while (*count < ready && !has_new_checkpoint(e) && (*count == 0 || cr_now_us() < end_us)) {
        struct pending *p = &e->pending[(e->first + *count) % CR_EXECUTOR_COMMITS_MAX];
        if (!execute_pending(e, p)) return cannot_read(e, &p->position, failure);
        ++*count;
    }
    return CR_OK;
}

/* ---- a run ---- */

/* Adds the fuel of a commit to that of its run. */
static bool may_use_much_fuel(const struct cr_executor *e, const struct pending *p, uint64_t *fuel)
{
    if (!cr_protocol_has(cr_ledger_protocol(e->ledger), CR_FEATURE_CONTRACTS)) return false;
    for (uint32_t i = 0; i < p->bodies_count && *fuel < LARGE_RUN_FUEL; i++)
        *fuel += cr_body_fuel_max(&p->lent[i]);
    return *fuel >= LARGE_RUN_FUEL;
}

/* Takes ready commits. True: they are for the background. The end of an epoch never is: the main
 * loop must not read a state whose epoch its head does not have. So the ledger limits its fuel, and
 * large commits before it are a run of their own. */
static bool plan_run(struct cr_executor *e)
{
    const uint64_t ready = count_ready(e);
    uint64_t bytes = 0, fuel = 0;
    bool closes = false, has_fuel = false;
    while (e->run.planned < ready && bytes < RUN_BYTES) {
        struct pending *p = &e->pending[(e->first + e->run.planned) % CR_EXECUTOR_COMMITS_MAX];
        if (p->commit.closing && e->run.planned > 0 && (has_fuel || bytes >= LARGE_RUN_BYTES))
            break;
        e->run.planned++;
        bytes += (uint64_t)cr_state_db_expiring(e->config.db, p->commit.index) * EXPIRY_BYTES;
        for (uint32_t i = 0; i < p->bodies_count; i++) {
            p->lent[i] = cr_body_lend(e->config.bodies, p->bodies[i]);
            bytes += p->lent[i].payload_bytes;
        }
        if (bytes < LARGE_RUN_BYTES) has_fuel = may_use_much_fuel(e, p, &fuel);
        closes = p->commit.closing;
    }
    const uint64_t factor = cr_state_db_is_cold(e->config.db) ? COLD_FACTOR : 1;
    const bool is_large = bytes * factor >= LARGE_RUN_BYTES || fuel * factor >= LARGE_RUN_FUEL;
    return e->background != NULL && is_large && !closes;
}

static void execute_run(void *context)
{
    struct cr_executor *e = context;
    struct run *run = &e->run;
    const uint64_t slow_reads = cr_state_db_slow_reads(e->config.db);
    run->count = 0;
    run->err = cr_state_db_begin(e->config.db, &run->failure);
    if (run->err == CR_OK && run->takes_checkpoint) take_checkpoint(e);
    if (run->err == CR_OK) run->err = execute_ready(e, run->planned, &run->count, &run->failure);
    if (run->err != CR_OK) return;
    expire(e);
    measure_fuel(e);
    measure_reads(e, slow_reads);
    run->err = end_execution(e, &run->failure);
}

static enum cr_err end_run(struct cr_executor *e, bool *executed, struct cr_store_failure *failure)
{
    struct run *run = &e->run;
    if (run->is_in_background && e->meter) cr_meter_take_results(e->meter, &e->tally);
    run->is_in_background = false;
    return_bodies(e);
    cr_handover_trim(e->config.handover, cr_now_us());
    if (run->err != CR_OK) {
        *failure = run->failure;
        return run->err;
    }
    for (uint64_t i = 0; i < run->count; i++, e->first++)
        forget(e, &e->pending[e->first % CR_EXECUTOR_COMMITS_MAX]);
    publish(e);
    cr_histogram_add(&e->stats.commit_us, cr_now_us() - run->start_us);
    *executed = true;
    return has_new_checkpoint(e) ? cr_checkpoint_begin(e->checkpoint, e->ledger, failure) : CR_OK;
}

static bool seems_to_hang(struct cr_executor *e)
{
    const uint64_t reads = cr_state_db_slow_reads(e->config.db), now_us = cr_now_us();
    if (reads != e->run.reads) e->run.read_us = now_us;
    e->run.reads = reads;
    return now_us - cr_max(e->run.start_us, e->run.read_us) >= HANG_US;
}

enum cr_err cr_executor_run(struct cr_executor *e, bool *executed, struct cr_store_failure *failure)
{
    struct run *run = &e->run;
    *executed = false;
    if (run->is_in_background) {
        const bool waits = seems_to_hang(e);
        if (e->background && !cr_background_end(e->background, waits)) return CR_OK;
        return end_run(e, executed, failure);
    }
    run->takes_checkpoint = cr_checkpoint_is_done(e->checkpoint);
    run->is_in_background = plan_run(e);
    if (run->planned == 0 && !run->takes_checkpoint) return CR_OK;
    run->start_us = cr_now_us();
    run->seat = e->seat;
    run->meter = run->is_in_background ? &e->tally : e->meter;
    if (!run->is_in_background) {
        execute_run(e);
        return end_run(e, executed, failure);
    }
    e->head_before = *cr_ledger_head(e->ledger);
    e->stats_before = e->stats;
    cr_background_begin(e->background);
    return CR_OK;
}

bool cr_executor_use_team(struct cr_executor *e, struct cr_team *team)
{
    cr_ledger_use_team(e->ledger, team, e->prepared);
    e->background = cr_background_start("cr-executor", execute_run, e, e->config.wake_fd);
    return e->background != NULL && cr_state_db_use_team(e->config.db, team);
}

void cr_executor_work_alone(struct cr_executor *e)
{
    cr_background_stop(e->background);
    e->background = NULL;
    if (e->ledger) cr_ledger_use_team(e->ledger, NULL, NULL);
    (void)cr_state_db_use_team(e->config.db, NULL);
}

/* ---- recovery ---- */

enum cr_err cr_executor_replay(struct cr_executor *e, const struct cr_logged_commit *logged,
                               const struct cr_log_position *vertices,
                               struct cr_store_failure *failure)
{
    const struct cr_log_position *position = &logged->position;
    const struct cr_commit_view *commit = &logged->commit;
    const struct cr_commit *record = &commit->head;
    const struct cr_epoch_counts *counts = cr_schedule_counts(
        record, logged->record.schedule, logged->record.schedule_bytes, &e->counts);
    const struct cr_ledger_commit run = {.index = record->index,
                                         .digest = logged->digest,
                                         .timestamp_ms = record->timestamp_ms,
                                         .closing = record->closing,
                                         .no_checkpoint =
                                             !is_checkpoint_due(e, record->index, true),
                                         .payloads_count = record->vertices_count,
                                         .counts = counts,
                                         .recovery = record->recovery ? record : NULL};
    const enum cr_err err = cr_state_db_begin(e->config.db, failure);
    if (err != CR_OK) return err;
    for (uint32_t i = 0; i < record->vertices_count; i++) {
        const struct cr_ref vertex = cr_commit_view_vertex(commit, i);
        cr_state_db_put_vertex(e->config.db, record->index, &vertex.digest, &vertices[i]);
    }
    if (!execute(e, &run, NULL, vertices)) return cannot_read(e, position, failure);
    put_rows(e, &run, record->leader_round, record->gc_round, position);
    e->results_count = 0;
    return end_execution(e, failure);
}

enum cr_err cr_executor_try_recovery(struct cr_executor *e, const struct cr_commit *record,
                                     struct cr_epoch_table *out, struct cr_store_failure *failure)
{
    const struct cr_ledger_head before = *cr_ledger_head(e->ledger);
    const struct cr_genesis *genesis = e->config.genesis;
    const enum cr_err err = cr_state_db_begin(e->config.db, failure);
    if (err != CR_OK) return err;
    cr_ledger_execute(e->ledger, &(struct cr_ledger_commit){.index = record->index,
                                                            .digest = cr_commit_digest(record),
                                                            .timestamp_ms = record->timestamp_ms,
                                                            .closing = true,
                                                            .no_checkpoint = true,
                                                            .recovery = record});
    out->epoch = cr_ledger_head(e->ledger)->epoch;
    (void)cr_validators_stakes(genesis, &e->host.state, out->epoch.number, &out->votes);
    out->votes.count =
        cr_validators_list(genesis, &e->host.state, out->epoch.number, out->validators);
    cr_state_db_cancel(e->config.db);
    return start(e, &before, false, failure); /* fails if a read has found damage */
}

const struct cr_ledger_head *cr_executor_head(const struct cr_executor *e)
{
    return cr_executor_is_busy(e) ? &e->head_before : cr_ledger_head(e->ledger);
}

void cr_executor_stats(const struct cr_executor *e, struct cr_executor_stats *out)
{
    *out = cr_executor_is_busy(e) ? e->stats_before : e->stats;
}
