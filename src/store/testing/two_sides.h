/* SPDX-License-Identifier: Apache-2.0 */
/* two_sides.h: a chain that a provider has executed, and of which a newcomer has only the last
 * head. One test program includes it once. */
#ifndef CR_STORE_TESTING_TWO_SIDES_H
#define CR_STORE_TESTING_TWO_SIDES_H

#include "store/testing.h"
#include "store/testing/history.h"

#include "os/report.h"
#include "store/history/history.h"
#include "store/testing/logged.h"
#include "store/testing/memory_disk.h"

enum { COMMITS = 24, EPOCH = 8, LARGE = 11, LATE = 14, LAST_PIECE = 17, TXS_MAX = 128, PEERS = 3 };

static struct side {
    struct cr_log *log;
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_memory_disk *disk;
    struct cr_history *history;
    uint32_t piece_bytes;
} provider, newcomer;

static struct world *world;
static struct cr_store_failure failure;
static struct cr_ledger_head heads[COMMITS + 1];
static struct executed {
    struct cr_hash id, bytes;
    uint64_t commit;
    uint32_t position;
    enum cr_result result;
} txs[TXS_MAX];
static uint32_t txs_count;

#define OK(call) assert_int_equal(call, CR_OK)

/* ---- the chain ---- */

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    if (!result->authentic) return;
    cr_state_db_put_tx(provider.db, result);
    txs[txs_count++] = (struct executed){
        result->tx->id, cr_hash_of(cr_tx_bytes(result->tx), result->tx->bytes_count),
        result->commit_index, result->position, result->result};
}

/* Some commits are empty, some have a refused transaction, and one is larger than a block. */
static void execute(uint32_t index)
{
    for (uint32_t i = 0; i < (index == LARGE ? 30 : index % 3); i++) {
        tx_begin(world, i % 2, 0);
        tx_put(world, "key", "value");
        world->forged = i == 0 && index % 5 == 0;
        tx_end(world);
    }
    world->closing = index % EPOCH == 0;
    world->waited_ms += index == LATE ? 3 * 60 * 60 * 1000 : index % 7 == 0 ? 100000 : 0;
    struct cr_commit_row row = {.index = index, .txs_count = world->txs_count};
    row.position = world_log_commit(world, provider.log, provider.db);
    world_commit(world);
    heads[index] = *world_head(world);
    row.digest = heads[index].commit_digest;
    row.effects_digest = heads[index].effects_digest;
    row.state_root = heads[index].state_root;
    row.timestamp_ms = heads[index].timestamp_ms;
    cr_state_db_put_commit(provider.db, &row);
    if (index % 5 == 0) cr_state_db_put_head(provider.db, &heads[index]);
}

static void open_side(struct side *side, const char *log, const char *state)
{
    struct cr_ledger_head head;
    bool rebuilt;
    OK(cr_log_open(path_of(log).text, &world->genesis.id, 0, &side->log, &failure));
    OK(cr_state_db_open(path_of(state).text, &world->genesis.id, &side->db, &head, &rebuilt,
                        &failure));
    OK(cr_state_reader_open(side->db, &side->reader));
    OK(cr_state_db_begin(side->db, &failure));
}

static int make_chain(void **state)
{
    (void)state;
    test_root_make();
    cr_report_level(CR_LOG_LEVEL_ERROR);
    world = world_new();
    world_set_protocol(world, CR_PROTOCOL_2);
    open_side(&provider, "log", "state");
    open_side(&newcomer, "new-log", "new-state");
    world->host.state = *cr_state_db_writer(provider.db);
    world->host.on_result = on_result;
    world->unchecked = true;
    cr_ledger_start_genesis(world->ledger);
    cr_state_db_put_head(provider.db, world_head(world));
    for (uint32_t i = 1; i <= COMMITS; i++)
        execute(i);
    cr_state_db_put_head(newcomer.db, world_head(world));
    OK(cr_state_db_end(provider.db, world_head(world), &failure));
    OK(cr_state_db_end(newcomer.db, world_head(world), &failure));
    const struct cr_log_floor floor = {.commit = COMMITS, .position.sequence = 1};
    return cr_log_prune(newcomer.log, &floor, &failure);
}

static int end_chain(void **state)
{
    for (uint32_t i = 0; i < 2; i++) {
        struct side *side = i ? &provider : &newcomer;
        cr_history_close(side->history);
        cr_memory_disk_free(side->disk);
        cr_state_reader_close(side->reader);
        cr_state_db_close(side->db);
        cr_log_close(side->log);
    }
    world_close(world);
    return test_teardown(state);
}

#endif
