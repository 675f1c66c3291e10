/* SPDX-License-Identifier: Apache-2.0 */
#include "stored_state.h"

#include <inttypes.h>
#include <string.h>

#include "cluster.h"
#include "faults/state_disk.h"
#include "store/state/state_internal.h"

/* So small that a few seconds have saves, merges, compaction and snapshots. */
enum {
    FILE_BYTES = 2 * CR_BATCH_RECORD_BYTES_MAX,
    FILES_MAX = 2,
    ROWS_BYTES = 4 * 1024,
    SAVED_BYTES = 24 * 1024,
    SNAPSHOT_MS = 500,
};

struct cr_stored_state {
    struct cr_sim_node *node;
    struct cr_state_disk disk;
    struct cr_state_db *db; /* NULL: closed */
    bool in_use;            /* if the run fails now, the state cannot be closed */
    struct cr_ledger_head opened;
    struct cr_ledger_host host;
    struct cr_ledger *ledger; /* NULL: not started, or it has failed */
    void *memory;
    size_t memory_bytes;
    uint32_t starts;
    uint64_t written, saved; /* commits that must survive a kill, and a power failure */
};

static _Noreturn void fail_run(const struct cr_stored_state *stored, const char *what)
{
    cr_run_fail("STATE: node %" PRIu32 ": %s", stored->node->self, what);
}

static void begin_use(struct cr_stored_state *stored, bool opening)
{
    stored->in_use = true;
    cr_state_disk_begin(&stored->disk, opening);
}

/* False: the state has failed, or the process ends. A node that finds old damage after the faults
 * goes on without its stored state, because the checks of liveness allow no crash. */
static bool end_use(struct cr_stored_state *stored, enum cr_err err, const char *text)
{
    const struct cr_sim *sim = stored->node->sim;
    struct cr_state_disk *disk = &stored->disk;
    cr_state_disk_end(disk);
    stored->in_use = false;
    if (err == CR_OK && stored->node->pending_crash == CR_CRASH_NONE) return true;
    stored->ledger = NULL;
    if (err == CR_OK) return false;
    if (!(err == CR_ERR_CORRUPT ? disk->may_be_damaged : disk->may_refuse)) fail_run(stored, text);
    cr_trace_note(stored->node->sim, stored->node->self, "state fails with error", (uint64_t)err);
    if (sim->now_us < sim->plan.faults_until_us)
        cr_sim_node_crash_soon(stored->node, CR_CRASH_KILLED, sim->now_us + CR_SIM_TRAP_DOWN_US);
    return false;
}

static const struct cr_commit *logged_commit(const struct cr_stored_state *stored, uint64_t index)
{
    return cr_sim_disk_record_commit(cr_sim_disk_commit(&stored->node->disk, index));
}

/* ---- comparing ---- */

static void compare_heads(const struct cr_stored_state *stored)
{
    uint8_t ours[CR_HEAD_ROW_BYTES_MAX] = {0}, right[CR_HEAD_ROW_BYTES_MAX] = {0};
    (void)cr_row_encode_head(cr_ledger_head(stored->ledger), ours);
    (void)cr_row_encode_head(cr_ledger_head(stored->node->executor.ledger), right);
    if (memcmp(ours, right, sizeof ours) != 0) fail_run(stored, "its head is wrong");
}

static void hash_entry(void *hasher, const struct cr_hash *key, const struct cr_state_value *value)
{
    cr_hasher_add(hasher, key->bytes, sizeof key->bytes);
    cr_hasher_add(hasher, value->bytes, value->count);
}

static struct cr_hash hash_entries(const struct cr_state *state)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        state->scan(state->context, bucket, hash_entry, &hasher);
    return cr_hasher_end(&hasher);
}

/* NULL: the rows of this commit are right. */
static const char *compare_rows(const struct cr_stored_state *stored,
                                struct cr_state_reader *reader, uint64_t index)
{
    const struct cr_sim_executor *executor = &stored->node->executor;
    const struct cr_commit_place *place = &executor->commits[index];
    const struct cr_commit *commit = logged_commit(stored, index);
    struct cr_commit_row row;
    if (!cr_state_reader_commit(reader, index, &row)) return "the row of a commit is missing";
    if (row.position.sequence != place->position.sequence ||
        !cr_hash_equal(&row.effects_digest, &place->effects_digest))
        return "the row of a commit is wrong";
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const struct cr_hash *digest = &commit->vertices[i].digest;
        struct cr_log_position ours, right;
        CR_ASSERT(cr_sim_executor_vertex(executor, digest, &right));
        if (!cr_state_reader_vertex(reader, digest, &ours)) return "the row of a vertex is missing";
        if (ours.sequence != right.sequence) return "the row of a vertex is wrong";
    }
    return NULL;
}

void cr_stored_state_compare(struct cr_stored_state *stored)
{
    struct cr_state_reader *reader;
    const char *wrong = NULL;
    if (!stored->ledger) return;
    begin_use(stored, false);
    CR_ASSERT(cr_state_reader_open(stored->db, &reader) == CR_OK);
    enum cr_err err = cr_state_reader_begin(reader);
    if (err == CR_OK) {
        const struct cr_hash ours = hash_entries(cr_state_reader_state(reader));
        const struct cr_hash right = hash_entries(&stored->node->executor.host.state);
        if (!cr_hash_equal(&ours, &right)) wrong = "its entries are wrong";
        for (uint64_t index = 1; !wrong && index <= stored->written; index++)
            wrong = compare_rows(stored, reader, index);
        err = cr_state_reader_end(reader);
    }
    cr_state_reader_close(reader);
    if (end_use(stored, err, "it cannot be read") && wrong) fail_run(stored, wrong);
}

/* ---- executing ---- */

static void put_rows(const struct cr_stored_state *stored, uint64_t index)
{
    const struct cr_sim_executor *executor = &stored->node->executor;
    const struct cr_commit_place *place = &executor->commits[index];
    const struct cr_commit *commit = logged_commit(stored, index);
    const struct cr_commit_row row = {.index = index,
                                      .digest = place->digest,
                                      .effects_digest = place->effects_digest,
                                      .position = place->position};
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        struct cr_log_position position;
        CR_ASSERT(cr_sim_executor_vertex(executor, &commit->vertices[i].digest, &position));
        cr_state_db_put_vertex(stored->db, index, &commit->vertices[i].digest, &position);
    }
    cr_state_db_put_commit(stored->db, &row);
}

/* `commit` NULL: starts the ledger. */
static void execute(struct cr_stored_state *stored, const struct cr_ledger_commit *commit)
{
    struct cr_store_failure failure;
    struct cr_state_db *db = stored->db;
    begin_use(stored, false);
    if (cr_prng_below(&stored->disk.prng, 2) == 0) cr_rows_work(db->rows);
    if (cr_prng_below(&stored->disk.prng, 4) == 0) cr_state_save_work(db);
    enum cr_err err = cr_state_db_begin(db, &failure);
    if (err == CR_OK) {
        if (commit) {
            cr_ledger_execute(stored->ledger, commit);
            put_rows(stored, commit->index);
        } else if (db->has_head) {
            cr_ledger_start_at(stored->ledger, &stored->opened);
        } else {
            cr_ledger_start_genesis(stored->ledger);
        }
        err = cr_state_db_end(db, cr_ledger_head(stored->ledger), &failure);
    }
    if (!end_use(stored, err, failure.text)) return;
    compare_heads(stored);
    stored->written = db->head.index;
    if (db->saved[0].execution > 1) stored->saved = db->saved[0].commit; /* by this process */
}

void cr_stored_state_execute(struct cr_stored_state *stored, const struct cr_ledger_commit *commit)
{
    if (stored->ledger && stored->node->pending_crash == CR_CRASH_NONE) execute(stored, commit);
}

/* ---- the start of a process ---- */

/* The newest executed commit that the log has, as in src/node/open_state.c. */
static uint64_t newest_in_log(const struct cr_stored_state *stored)
{
    const struct cr_sim_disk *disk = &stored->node->disk;
    struct cr_state_reader *reader;
    struct cr_commit_row row;
    uint64_t index = stored->opened.index;
    CR_ASSERT(cr_state_reader_open(stored->db, &reader) == CR_OK);
    CR_ASSERT(cr_state_reader_begin(reader) == CR_OK);
    if (!cr_state_reader_commit(reader, index, &row)) index = 0;
    for (; index > 0; index--) {
        const struct cr_sim_disk_record *record = cr_sim_disk_commit(disk, index);
        if (record && cr_state_reader_commit(reader, index, &row) &&
            row.position.sequence == record->position.sequence)
            break;
    }
    if (cr_state_reader_end(reader) != CR_OK) index = 0;
    cr_state_reader_close(reader);
    return index;
}

/* No limit, no loaded page, and a few pages take turns. */
static uint64_t next_budget(struct cr_stored_state *stored)
{
    static const uint64_t budgets[] = {0, 1, 4096};
    return budgets[(stored->node->sim->seed + stored->starts++) % CR_COUNT_OF(budgets)];
}

uint64_t cr_stored_state_open(struct cr_stored_state *stored)
{
    const struct cr_genesis *genesis = stored->node->sim->genesis;
    const struct cr_state_options options = {.io = cr_memory_disk_files(stored->disk.files),
                                             .file_bytes = FILE_BYTES,
                                             .rows_bytes = ROWS_BYTES,
                                             .saved_bytes = SAVED_BYTES,
                                             .files_max = FILES_MAX,
                                             .budget_bytes = next_budget(stored),
                                             .no_threads = true};
    struct cr_ledger_head *head = &stored->opened;
    struct cr_store_failure failure;
    bool rebuilt;
    begin_use(stored, true);
    enum cr_err err = cr_state_db_open_with("state", &genesis->id, &options, &stored->db, head,
                                            &rebuilt, &failure);
    const bool has_lost = err == CR_OK && head->index < stored->written;
    while (err == CR_OK) {
        const uint64_t index = newest_in_log(stored);
        if (index == head->index) break;
        cr_trace_note(stored->node->sim, stored->node->self, "state goes back to", index);
        stored->written = stored->saved = 0; /* the save before that commit may be deleted */
        err = cr_state_db_go_back(stored->db, index, head, &failure);
    }
    if (err == CR_ERR_CORRUPT) fail_run(stored, failure.text); /* a start repairs all damage */
    if (!end_use(stored, err, failure.text)) return 0;
    if (has_lost && !stored->disk.may_be_damaged) fail_run(stored, "a crash has lost commits");
    cr_trace_note(stored->node->sim, stored->node->self,
                  rebuilt ? "damaged state is at" : "state is at", head->index);
    cr_snapshots_schedule(stored->db, genesis->timestamp_ms, SNAPSHOT_MS);
    return head->index;
}

void cr_stored_state_start(struct cr_stored_state *stored)
{
    struct cr_arena arena;
    if (stored->node->pending_crash != CR_CRASH_NONE) return;
    stored->host = stored->node->executor.host;
    stored->host.state = *cr_state_db_writer(stored->db);
    stored->host.on_result = NULL;
    cr_arena_init(&arena, stored->memory, stored->memory_bytes);
    stored->ledger = cr_ledger_init(&arena, stored->node->sim->genesis, &stored->host);
    execute(stored, NULL);
    /* Not always, so that executions meet damage too. */
    if (cr_prng_below(&stored->disk.prng, 2) == 0) cr_stored_state_compare(stored);
}

/* ---- the end of a process ---- */

static void close_state(struct cr_stored_state *stored)
{
    if (stored->db) cr_state_db_condemn(stored->db); /* so that it spends no time on a save */
    cr_state_db_close(stored->db);
    stored->db = NULL;
    stored->ledger = NULL;
}

void cr_stored_state_crash(struct cr_stored_state *stored, bool power_lost)
{
    cr_state_disk_freeze(&stored->disk);
    close_state(stored);
    cr_state_disk_crash(&stored->disk, power_lost);
    if (power_lost) stored->written = stored->saved;
}

static void free_state(void *item)
{
    struct cr_stored_state *stored = item;
    if (!stored->in_use) close_state(stored);
    cr_memory_disk_free(stored->disk.files);
    cr_memory_disk_free(stored->disk.at_end);
}

struct cr_stored_state *cr_stored_state_new(struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    struct cr_arena measure;
    bool wanted = false;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        wanted = wanted || (entry->fault == CR_FAULT_STATE && entry->node == node->place);
    }
    if (!wanted) return NULL;
    cr_arena_init_measure(&measure);
    (void)cr_ledger_init(&measure, sim->genesis, &node->executor.host);
    struct cr_stored_state *stored = cr_run_take_raw(sizeof *stored);
    *stored = (struct cr_stored_state){
        .node = node,
        .disk = {.node = node,
                 .prng = cr_prng_stream(sim->seed, CR_PURPOSE_STATE, node->place),
                 .files = cr_memory_disk_new()},
        .memory = cr_run_take_aligned(measure.bytes_used),
        .memory_bytes = measure.bytes_used};
    cr_run_at_end(free_state, stored);
    return stored;
}
