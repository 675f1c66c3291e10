/* SPDX-License-Identifier: Apache-2.0 */
/* executor.c: executes commits with the ledger. */
#include "executor.h"

#include <stdlib.h>
#include <string.h>

#include "cluster.h"
#include "consensus/chain.h"
#include "ledger/epochs/validators.h"
#include "stored_state.h"
#include "wire/payload.h"

enum {
    ENTRIES_MAX = 4096,
    EXPIRIES_MAX = 4096,
    VALUES_BYTES_MAX = 1 << 20,
    PAYLOADS_MAX = 4096, /* vertices of one commit */
    EPOCH_ENTRIES = 4,   /* that an epoch leaves after protocol 1, and their bytes for each seat */
    EPOCH_BYTES = 128,
};

static bool verify(void *context, const struct cr_public_key *key, const struct cr_tx *tx)
{
    (void)context; /* the stub needs no prepared keys */
    const struct cr_hash account = cr_public_key_account(key);
    return cr_stub_verify(&tx->id, account.bytes, sizeof account.bytes, tx->signature,
                          tx->signature_bytes);
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    (void)context, (void)key; /* the stub signs by index */
    return cr_stub_vertex_is_signed(vertex);
}

/* A vote on an epoch is signed by the seat, which is the first byte of a consensus key
 * (checks/accuse.c). Anything else is signed by the account of the key. */
static bool verify_digest(void *context, const struct cr_public_key *key, const char *fips_context,
                          const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes)
{
    (void)context;
    if (strcmp(fips_context, CR_EPOCH_CONTEXT) == 0)
        return bytes == CR_MLDSA65_SIG_BYTES &&
               cr_certs_is_signed(digest, key->bytes[0], signature);
    const struct cr_hash account = cr_public_key_account(key);
    return cr_stub_verify(digest, account.bytes, sizeof account.bytes, signature, bytes);
}

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    const struct cr_sim_executor *executor = context;
    cr_sim_clients_on_result(executor->sim, executor->node, result);
}

/* The most epochs with entries while the faults last; the other limits have room for the rest. */
static uint32_t count_epochs(const struct cr_plan *plan)
{
    const struct cr_sim_setup *setup = &plan->setup;
    if (cr_plan_last_protocol(plan) == CR_PROTOCOL_1 || setup->epoch_rounds == 0) return 0;
    return (uint32_t)(plan->faults_until_us / setup->round_delay_us /
                      cr_max(setup->epoch_rounds, CR_EPOCH_ROUNDS_MIN));
}

static struct cr_ledger *build(struct cr_sim_executor *executor, struct cr_arena *arena)
{
    const struct cr_plan *plan = &executor->sim->plan;
    const uint32_t txs = /* each is remembered */
        plan->setup.txs_count + plan->calls + (plan->counters > 0 ? CR_SIM_COUNTER_TXS_MAX : 0);
    const uint32_t epochs = count_epochs(plan);
    const uint32_t epoch_bytes = EPOCH_BYTES * (1 + executor->sim->nodes_count);
    const struct cr_state_memory_limits limits = {
        .entries_max = ENTRIES_MAX + txs + EPOCH_ENTRIES * epochs,
        .expiries_max = EXPIRIES_MAX + txs,
        .bytes_max =
            VALUES_BYTES_MAX * (plan->calls > 0 ? 2u : 1u) + 64 * txs + epoch_bytes * epochs};
    executor->keeper = cr_state_memory_init(arena, &limits);
    executor->host = (struct cr_ledger_host){.context = executor,
                                             .verify = verify,
                                             .verify_vertex = verify_vertex,
                                             .on_result = on_result,
                                             .newest_protocol = executor->left_by,
                                             .verify_digest = verify_digest};
    executor->host.runner = cr_callers_runner(executor->sim, executor->node, arena);
    if (executor->keeper) executor->host.state = cr_state_memory_keeper(executor->keeper);
    return cr_ledger_init(arena, executor->sim->genesis, &executor->host);
}

void cr_sim_executor_init(struct cr_sim_executor *executor, struct cr_sim *sim, uint32_t node,
                          const struct cr_sim_disk *disk)
{
    *executor = (struct cr_sim_executor){.sim = sim, .node = node, .disk = disk};
    struct cr_arena measure;
    cr_arena_init_measure(&measure);
    build(executor, &measure);
    cr_ledger_init(&measure, sim->genesis, &executor->host); /* used after a rebuild */
    executor->memory_bytes = measure.bytes_used;
    executor->memory = cr_run_take_aligned(executor->memory_bytes);
}

/* Records the positions of a commit and of its vertices in the log. */
static void note_places(struct cr_sim_executor *executor, const struct cr_pending_commit *commit)
{
    const struct cr_sim_disk *disk = executor->disk;
    CR_ASSERT(commit->index < UINT32_MAX);
    executor->commits = cr_run_grow(executor->commits, &executor->commits_max,
                                    (uint32_t)commit->index + 1, sizeof executor->commits[0]);
    executor->commits[commit->index] = (struct cr_commit_place){
        .position = commit->position,
        .digest = commit->digest,
        .effects_digest = cr_ledger_head(executor->ledger)->effects_digest};
    executor->executed =
        cr_run_grow(executor->executed, &executor->executed_max, disk->count, sizeof(bool));
    for (uint32_t i = 0; i < commit->bodies_count; i++) {
        const struct cr_hash *digest = &commit->bodies[i]->digest;
        const struct cr_sim_disk_record *record = cr_sim_disk_vertex(disk, digest);
        CR_ASSERT(record); /* what is committed was stored before */
        executor->executed[record - disk->records] = true;
    }
}

bool cr_sim_executor_commit(const struct cr_sim_executor *executor, uint64_t index,
                            struct cr_commit_place *out)
{
    if (index == 0 || index > cr_ledger_head(executor->ledger)->index) return false;
    *out = executor->commits[index];
    out->position = cr_sim_disk_place(executor->disk, (uint32_t)out->position.sequence);
    return true;
}

bool cr_sim_executor_vertex(const struct cr_sim_executor *executor, const struct cr_hash *digest,
                            struct cr_log_position *out)
{
    const uint32_t record = cr_map_find(&executor->disk->vertices, digest);
    if (record >= executor->executed_max || !executor->executed[record]) return false;
    *out = cr_sim_disk_place(executor->disk, record + 1);
    return true;
}

uint32_t cr_sim_executor_protocol(const struct cr_sim_executor *executor)
{
    struct cr_entry_committee committee;
    CR_ASSERT(cr_validators_stakes(executor->sim->genesis, &executor->host.state,
                                   cr_ledger_head(executor->ledger)->epoch.number, &committee));
    return committee.protocol;
}

/* Reads the counts of an epoch from the record of its closing commit, as the product does. */
static const struct cr_epoch_counts *read_counts(const struct cr_sim_executor *executor,
                                                 const struct cr_pending_commit *commit,
                                                 struct cr_epoch_counts *out)
{
    const struct cr_sim_disk_record *logged =
        &executor->disk->records[commit->position.sequence - 1];
    struct cr_commit_record record;
    struct cr_commit_view view;
    if (!commit->closing) return NULL;
    CR_ASSERT(cr_commit_record_open(logged->commit, logged->commit_bytes, &record, &view) == CR_OK);
    CR_ASSERT(view.head.index == commit->index);
    return cr_schedule_counts(&view.head, record.schedule, record.schedule_bytes, out);
}

static void execute(struct cr_sim_executor *executor, const struct cr_pending_commit *commit)
{
    static struct cr_ledger_payload payloads[PAYLOADS_MAX];
    static uint8_t verdicts[CR_PAYLOAD_TXS_MAX];
    CR_ASSERT(commit->bodies_count <= PAYLOADS_MAX);
    /* Half of the nodes know the verdicts on signatures before they execute. The results must be
     * the same. */
    const bool known = executor->node % 2 == 1;
    uint32_t verdicts_used = 0;
    for (uint32_t i = 0; i < commit->bodies_count; i++) {
        const struct cr_sim_body *body = commit->bodies[i];
        cr_map_prefetch(&executor->disk->vertices, &body->digest); /* for note_places */
        payloads[i] = (struct cr_ledger_payload){.bytes = body->payload,
                                                 .bytes_count = body->payload_bytes,
                                                 .txs_count = body->payload_count,
                                                 .author = body->author};
        if (!known || verdicts_used + body->payload_count > CR_PAYLOAD_TXS_MAX) continue;
        payloads[i].verdicts = verdicts + verdicts_used;
        cr_sim_clients_verdicts(executor->sim, body, verdicts + verdicts_used);
        verdicts_used += body->payload_count;
    }
    struct cr_epoch_counts counts;
    const struct cr_ledger_commit run = {.index = commit->index,
                                         .digest = commit->digest,
                                         .timestamp_ms = commit->timestamp_ms,
                                         .closing = commit->closing,
                                         .payloads_count = commit->bodies_count,
                                         .payloads = payloads,
                                         .counts = read_counts(executor, commit, &counts)};
    cr_ledger_execute(executor->ledger, &run);
    note_places(executor, commit);
    if (executor->stored) cr_stored_state_execute(executor->stored, &run);
    cr_check_executed(executor);
}

void cr_sim_executor_replay(struct cr_sim_executor *executor,
                            const struct cr_log_position *position)
{
    static struct cr_sim_body *bodies[PAYLOADS_MAX];
    const struct cr_sim_disk *disk = executor->disk;
    const struct cr_commit *commit =
        cr_sim_disk_record_commit(&disk->records[position->sequence - 1]);
    struct cr_pending_commit pending = {.index = commit->index,
                                        .digest = cr_commit_digest(commit),
                                        .timestamp_ms = commit->timestamp_ms,
                                        .closing = commit->closing,
                                        .position = *position,
                                        .bodies_count = commit->vertices_count,
                                        .bodies = bodies};
    CR_ASSERT(commit->vertices_count <= PAYLOADS_MAX);
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const struct cr_sim_disk_record *vertex =
            cr_sim_disk_vertex(disk, &commit->vertices[i].digest);
        if (!vertex)
            cr_run_fail("node %u: a vertex of logged commit %llu is not in the log", executor->node,
                        (unsigned long long)pending.index);
        bodies[i] = vertex->body;
    }
    execute(executor, &pending);
}

void cr_sim_executor_rebuild(struct cr_sim_executor *executor, uint64_t persisted)
{
    const struct cr_sim_disk *disk = executor->disk;
    CR_ASSERT(executor->queue_count == 0);
    if (executor->executed) memset(executor->executed, 0, executor->executed_max * sizeof(bool));
    cr_arena_init(&executor->arena, executor->memory, executor->memory_bytes);
    executor->ledger = build(executor, &executor->arena);
    cr_ledger_start_genesis(executor->ledger);
    cr_check_executed(executor);
    for (uint64_t index = 1; index <= persisted; index++) {
        const struct cr_sim_disk_record *record = cr_sim_disk_commit(disk, index);
        CR_ASSERT(record);
        cr_sim_executor_replay(executor, &(struct cr_log_position){
                                             .sequence = (uint64_t)(record - disk->records) + 1});
    }
    executor->host.newest_protocol = executor->newest_protocol;
    if (persisted == 0) return;
    const struct cr_ledger_head kept = *cr_ledger_head(executor->ledger);
    executor->ledger = cr_ledger_init(&executor->arena, executor->sim->genesis, &executor->host);
    cr_ledger_start_at(executor->ledger, &kept);
}

void cr_sim_executor_add(struct cr_sim_executor *executor, const struct cr_pending_commit *commit)
{
    executor->queue = cr_run_grow(executor->queue, &executor->queue_max, executor->queue_count + 1,
                                  sizeof executor->queue[0]);
    executor->queue[executor->queue_count++] = *commit;
}

static void give(const struct cr_pending_commit *commit)
{
    for (uint32_t i = 0; i < commit->bodies_count; i++)
        cr_sim_body_give(commit->bodies[i]);
    cr_run_give(commit->bodies);
}

void cr_sim_executor_run(struct cr_sim_executor *executor)
{
    CR_ASSERT(executor->queue_count > 0);
    const struct cr_pending_commit commit = executor->queue[0];
    executor->queue_count--;
    memmove(executor->queue, executor->queue + 1,
            executor->queue_count * sizeof executor->queue[0]);
    execute(executor, &commit);
    give(&commit);
}

void cr_sim_executor_forget(struct cr_sim_executor *executor)
{
    for (uint32_t i = 0; i < executor->queue_count; i++)
        give(&executor->queue[i]);
    executor->queue_count = 0;
}
