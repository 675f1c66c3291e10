/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: an executed proposal, which is in no vertex, moves the next transaction of its commit up:
 * in the rows that give its status, and in the walk from which history and index are made.
 * Method: a real ledger, state and log. The test chooses what shares a commit. */
#include "store/testing.h"
#include "store/testing/history.h"

#include "ledger/testing/groups.h"
#include "store/history/commit_walk.h"

static struct world *world;
static struct cr_state_db *db;
static struct cr_commit_walk walk;
static struct cr_store_failure failure;
static struct cr_hash visited[4];
static uint32_t visited_count;

static void store_result(void *context, const struct cr_ledger_tx_result *result)
{
    (void)context;
    cr_state_db_put_tx(db, result);
}

static int open_chain(void **state)
{
    struct cr_ledger_head head;
    bool rebuilt;
    (void)state;
    test_root_make();
    world = groups_world_new();
    const struct cr_hash *id = &world->genesis.id;
    assert_int_equal(cr_log_open(path_of("log").text, id, 0, &walk.log, &failure), CR_OK);
    assert_int_equal(cr_state_db_open(path_of("state").text, id, &db, &head, &rebuilt, &failure),
                     CR_OK);
    assert_int_equal(cr_state_reader_open(db, &walk.reader), CR_OK);
    world->host.state = *cr_state_db_writer(db);
    world->host.on_result = store_result;
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    return 0;
}

static int close_chain(void **state)
{
    (void)state;
    cr_state_reader_close(walk.reader);
    cr_state_db_close(db);
    cr_log_close(walk.log);
    world_close(world);
    remove_tree(test_root);
    return 0;
}

static struct cr_hash add_tx(uint32_t person, struct cr_op op)
{
    tx_begin(world, person, 0);
    cr_tx_add(&world->builder, &op);
    return tx_end(world);
}

static void execute_commit(void)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    const struct cr_commit_row row = {.index = world_head(world)->index + 1,
                                      .txs_count = world->txs_count,
                                      .position = world_log_commit(world, walk.log, db)};
    cr_state_db_put_commit(db, &row);
    world_commit(world);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
}

static enum cr_err note_tx(struct cr_commit_walk *own, const struct cr_tx *tx,
                           const struct cr_tx_place *place)
{
    assert_true(visited_count < CR_COUNT_OF(visited));
    assert_int_equal(cr_commit_walk_results(own, tx), CR_OK);
    assert_int_equal(own->row.position, visited_count);
    assert_int_equal(cr_hash_is_zero(&place->proposal), tx->signature != NULL);
    visited[visited_count++] = tx->id;
    return CR_OK;
}

/* Executes the commit, which must then have these transactions at the positions from 0 on. */
static void expect_order(const struct cr_hash *ids, uint32_t count)
{
    execute_commit();
    visited_count = 0;
    walk.visit = note_tx;
    assert_int_equal(cr_state_reader_begin(walk.reader), CR_OK);
    assert_int_equal(cr_commit_walk(&walk, world_head(world)->index), CR_OK);
    assert_int_equal(cr_state_reader_end(walk.reader), CR_OK);
    assert_int_equal(visited_count, count);
    assert_memory_equal(visited, ids, count * sizeof *ids);
}

/* The first of the two approvals executes nothing, so it moves nothing. */
static void an_execution_moves_the_next_transaction_up(void **state)
{
    (void)state;
    const struct cr_genesis_group rule = rule_of(2, 0, 2);
    const struct cr_op put = {.type = CR_OP_PUT, .key = (const uint8_t *)"k", .key_bytes = 1};
    const struct cr_op payment = {.type = CR_OP_TRANSFER, .to = test_account(0), .amount = 1};
    const struct draft draft = draft_of(world, rule_id(&rule), put);
    struct cr_hash ids[4];
    ids[0] = add_tx(0, cr_groups_op_of(&rule));
    expect_order(ids, 1);

    ids[0] = add_tx(0, op_propose(&draft));
    ids[1] = add_tx(1, op_approve(draft.id, false));
    ids[2] = draft.id;
    ids[3] = add_tx(2, payment);
    expect_order(ids, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_execution_moves_the_next_transaction_up),
    };
    return cmocka_run_group_tests(tests, open_chain, close_chain);
}
