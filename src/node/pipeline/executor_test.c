/* SPDX-License-Identifier: Apache-2.0 */
/* When commits are put off, and that large ones have the same results with any number of threads.
 * Each commit has one vertex, and its record counts as logged at once. */
#include "node/pipeline/executor.h"

#include <sched.h>
#include <sys/eventfd.h>

#include "crypto/verifier.h"
#include "ledger/entry.h"
#include "ledger/testing.h"
#include "node/node_internal.h"
#include "store/testing.h"
#include "verify/workers.h"

static struct world *world;
static struct cr_bodies bodies;
static struct cr_executor_config config;
static struct cr_executor *executor;
static struct cr_guard *guard;
static struct cr_disk *disk;
static struct cr_store_failure failure;
static uint32_t commits;

static void give_block(void *block)
{
    cr_net_block_give(block);
}

static int begin_with(uint32_t protocol, uint64_t reads_per_second)
{
    struct cr_guard_record record;
    struct cr_ledger_head head;
    bool ignored;
    test_root_make();
    world = world_new();
    world_set_validators(world, 4, 1);
    world_set_protocol(world, protocol);
    if (reads_per_second > 0) chain_set(world, "reads_per_second", reads_per_second);
    world->host.newest_protocol = protocol;
    cr_ledger_start_genesis(world->ledger);
    commits = 0;
    const struct cr_hash *id = &world->genesis.id;
    config = (struct cr_executor_config){
        .genesis = &world->genesis,
        .bodies = &bodies,
        .handover = cr_handover_new(true, give_block),
        .newest_protocol = protocol,
        .mempool = cr_mempool_new(&(struct cr_mempool_limits){
            .txs_max = 4, .txs_per_account_max = 4, .bytes_max = 1 << 20}),
        .wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    assert_int_equal(cr_log_open(path_of("log").text, id, 0, &config.log, &failure), CR_OK);
    assert_int_equal(cr_guard_open(path_of("guard").text, id, &guard, &record, &ignored, &failure),
                     CR_OK);
    assert_int_equal(
        cr_state_db_open(path_of("state").text, id, &config.db, &head, &ignored, &failure), CR_OK);
    assert_true(cr_bodies_init(&bodies, 64, 1 << 20, config.log));
    disk = cr_disk_start(config.log, guard, config.wake_fd);
    executor = cr_executor_new(&config, &head, true, &failure);
    assert_true(disk != NULL && executor != NULL);
    return 0;
}

static int begin(void **state)
{
    (void)state;
    return begin_with(CR_PROTOCOL_2, 0);
}

static int begin_with_few_reads(void **state)
{
    (void)state;
    return begin_with(CR_PROTOCOL_4, 10000);
}

static int end(void **state)
{
    (void)state;
    assert_true(cr_disk_stop(disk, &failure));
    cr_executor_free(executor);
    cr_handover_free(config.handover);
    cr_bodies_deinit(&bodies);
    cr_mempool_free(config.mempool);
    cr_state_db_close(config.db);
    cr_guard_close(guard);
    cr_log_close(config.log);
    close(config.wake_fd);
    world_close(world);
    remove_tree(test_root);
    return 0;
}

static void put_body(uint32_t body, bool closing)
{
    const struct cr_log_position position = {.sequence = 1};
    const struct cr_ref ref = {.round = ++commits};
    const uint64_t index = commits;
    const struct cr_effect effect = {.commit = {.bodies = &body,
                                                .digest = cr_hash_of(&index, sizeof index),
                                                .record = {.index = commits,
                                                           .epoch = 1,
                                                           .timestamp_ms = 1000 + 10 * index,
                                                           .row = CR_ROW_CLASSIC,
                                                           .closing = closing,
                                                           .leaders_count = 1,
                                                           .leaders = &ref,
                                                           .vertices_count = 1,
                                                           .vertices = &ref}}};
    assert_true(
        cr_executor_put(executor, &effect, &(struct cr_commit_record){.scan = position}, disk));
    cr_body_give(&bodies, body);
    cr_executor_logged(executor, commits - 1, &position);
    cr_disk_kick_if_urgent(disk);
}

/* Returns whether the commit is put off, by the executor and by the disk alike. */
static bool put(uint32_t txs_count, bool closing)
{
    const uint32_t body = cr_body_new(&bodies, 100);
    cr_body_get(&bodies, body)->payload_count = txs_count;
    put_body(body, closing);
    assert_int_equal(cr_disk_has_put_off(disk), cr_executor_has_put_off(executor));
    return cr_executor_has_put_off(executor);
}

static void an_empty_commit_waits_for_the_chores(void **state)
{
    (void)state;
    assert_true(put(0, false));
    assert_false(cr_executor_is_ready(executor));
    cr_executor_hurry(executor);
    assert_true(cr_executor_is_ready(executor));
}

static void transactions_and_ends_of_epochs_do_not_wait(void **state)
{
    (void)state;
    assert_true(put(0, false));
    assert_false(put(1, false));
    assert_true(cr_executor_is_ready(executor));
    assert_true(put(0, false));
    assert_false(put(0, true));
}

static void many_empty_commits_do_not_wait(void **state)
{
    (void)state;
    for (uint32_t i = 1; i <= 34; i++)
        assert_int_equal(put(0, false), i % 17 != 0);
}

/* Queues a commit with the transactions that the world has not executed yet. */
static void put_payload(void)
{
    const uint32_t handle = cr_body_new(&bodies, world->payload_bytes);
    struct cr_body *body = cr_body_get(&bodies, handle);
    struct cr_disk_item logged;
    body->payload_bytes = world->payload_bytes;
    body->payload_count = world->txs_count;
    body->verdicts = malloc(sizeof world->verdicts);
    CR_ASSERT(body->verdicts != NULL);
    memcpy(body->verdicts, world->verdicts, sizeof world->verdicts);
    memcpy(body->block->bytes, world->payload, world->payload_bytes);
    put_body(handle, false);
    assert_false(cr_disk_has_put_off(disk));
    while (!cr_disk_take(disk, &logged))
        (void)sched_yield();
}

/* A peer may send a transaction that has executed already. Unless it leaves the mempool, the node
 * takes itself for impaired. */
static void a_duplicate_leaves_the_mempool(void **state)
{
    (void)state;
    struct cr_tx tx;
    bool executed, is_carried;
    tx_begin(world, 0, 0);
    tx_put_bytes(world, "key", "value", 5);
    world->verdicts[0] = CR_SIG_VALID;
    tx_end(world);
    const uint8_t *bytes = world->payload + 4;
    assert_int_equal(cr_tx_decode(bytes, world->payload_bytes - 4, &tx), CR_OK);
    cr_mempool_begin_epoch(config.mempool, CR_PROTOCOL_2, 1 << 20);
    cr_executor_set_seat(executor, 0);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(cr_mempool_add(config.mempool, &tx, bytes), CR_OK);
        put_payload();
        assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
        assert_true(executed);
        assert_false(cr_mempool_find(config.mempool, &tx.id, &is_carried));
    }
}

static bool proposes(void)
{
    static uint8_t payload[1 << 16];
    const struct cr_mempool_carrier carrier = {commits, sizeof payload, UINT64_MAX, UINT64_MAX};
    uint32_t count;
    return cr_mempool_take(config.mempool, carrier, payload, &count) > 0;
}

/* Twenty batches overdraw the budget by 560 reads, and a commit brings 100. */
static void a_write_without_a_budget_waits_for_the_refill(void **state)
{
    (void)state;
    struct cr_tx tx;
    bool executed;
    uint32_t last = 0;
    for (uint32_t i = 0; i <= 20; i++) {
        last = world->payload_bytes + 4;
        tx_begin(world, 0, 0);
        for (uint32_t k = 0; k < (i < 20 ? CR_OPS_MAX : 1); k++)
            tx_delete(world, "key");
        world->verdicts[i] = CR_SIG_VALID;
        tx_end(world);
    }
    assert_int_equal(cr_tx_decode(world->payload + last, world->payload_bytes - last, &tx), CR_OK);
    cr_mempool_begin_epoch(config.mempool, CR_PROTOCOL_4, 1 << 20);
    cr_executor_set_seat(executor, 0);
    assert_int_equal(cr_mempool_add(config.mempool, &tx, world->payload + last), CR_OK);
    assert_true(proposes());
    cr_mempool_mark_urgent(config.mempool, &tx.id); /* it needs only a budget above 0 */
    for (uint32_t i = 0; i <= 6; i++) {
        put_payload();
        assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
        assert_int_equal(proposes(), i == 6);
        world_forget_commit(world);
        tx_raw(world, (const uint8_t *)"x", 1);
    }
}

/* The budgets admit 4,000 transactions at once, and 2,000 a second. */
static void senders_are_looked_up_no_faster_than_the_budgets_admit(void **state)
{
    (void)state;
    assert_true(cr_executor_admit_early_verify(executor, 1, 4000, 0));
    assert_false(cr_executor_admit_early_verify(executor, 1, 1, 0));
    assert_true(cr_executor_admit_early_verify(executor, 2, 4000, 0));
    assert_false(cr_executor_admit_early_verify(executor, 1, 2001, 1000000));
    assert_true(cr_executor_admit_early_verify(executor, 1, 2000, 1000000));
}

/* Whether a member goes on to the signature of a transaction that a peer has passed on. */
static bool considers_forwarded(uint32_t ops_count)
{
    static struct cr_host_view view = {.committee.protocol = CR_PROTOCOL_4};
    static struct cr_node node;
    struct cr_keycache_stats stats;
    struct cr_tx tx;
    cr_verifier_use(cr_verifier_start(NULL));
    node.view = &view;
    node.genesis = &world->genesis;
    node.accepting = true;
    node.keycache = cr_keycache_new(0, 1);
    assert_int_equal(cr_state_reader_open(config.db, &node.reader), CR_OK);
    tx_begin(world, 0, 0);
    for (uint32_t i = 0; i < ops_count; i++)
        tx_delete(world, "key");
    tx_end(world);
    assert_int_equal(cr_tx_decode(world->payload + 4, world->payload_bytes - 4, &tx), CR_OK);
    cr_node_take_tx(&node, &tx, world->payload + 4);
    cr_keycache_stats(node.keycache, &stats);
    cr_keycache_free(node.keycache);
    cr_state_reader_close(node.reader);
    world_forget_commit(world);
    return stats.misses > 0;
}

/* A READY has two operations. */
static void a_peer_cannot_pass_on_more_reads_than_a_report_has(void **state)
{
    (void)state;
    assert_true(considers_forwarded(2));
    assert_false(considers_forwarded(3));
}

static void peers_are_not_limited_without_a_limit_of_reads(void **state)
{
    (void)state;
    assert_true(cr_executor_admit_early_verify(executor, 1, CR_PAYLOAD_TXS_MAX, 0));
    assert_true(considers_forwarded(3));
}

/* ---- large commits ---- */

enum keys { ANY_KEYS, ONE_KEY, ONE_BRANCH, KINDS_OF_KEYS };

static void add_operation(enum keys keys, struct cr_prng *prng)
{
    char key[16];
    do {
        (void)snprintf(key, sizeof key, "k%u",
                       keys == ONE_KEY ? 0 : (unsigned)cr_prng_below(prng, 15000));
    } while (keys == ONE_BRANCH &&
             cr_entry_key(CR_ENTRY_RECORD, (uint8_t *)key, strlen(key)).bytes[0] >= 32);
    const uint64_t draw = cr_prng_below(prng, 256), value[8] = {draw};
    if (draw == 0)
        tx_transfer(world, 3, 1);
    else if (draw < 50)
        tx_delete(world, key);
    else
        tx_put_bytes(world, key, value, sizeof value);
}

/* Queues it, and executes it in the world, which has no threads and its state in memory. */
static void put_large_commit(enum keys keys, struct cr_prng *prng)
{
    for (uint32_t i = 0; i < 80; i++) {
        tx_begin(world, i % 8 == 0, CR_TX_INDEPENDENT);
        for (uint32_t k = 0; k < (i == 7 ? CR_OPS_MAX : 64); k++)
            add_operation(keys, prng);
        world->verdicts[i] = i % 13 == 0 ? CR_SIG_INVALID : CR_SIG_VALID;
        tx_end(world);
    }
    put_payload();
    world->unchecked = true;
    world_commit(world);
}

static void execute_with(uint32_t workers_count)
{
    struct cr_workers *workers = cr_workers_start(workers_count);
    struct cr_prng prng = cr_prng_stream(workers_count, 0, 0);
    bool executed;
    assert_true(cr_executor_use_team(executor, cr_workers_team(workers)));
    for (uint32_t i = 0; i < 2 * KINDS_OF_KEYS; i++) {
        put_large_commit(i % KINDS_OF_KEYS, &prng);
        assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
        assert_true(cr_executor_is_busy(executor));
        if (i + 1 == 2 * KINDS_OF_KEYS) cr_executor_work_alone(executor); /* as at a stop */
        while (!executed) {
            assert_int_equal(cr_executor_head(executor)->index, commits - 1);
            assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
        }
        expect_same_head(cr_executor_head(executor), world_head(world));
    }
    cr_workers_stop(workers);
}

static void threads_change_no_digest(void **state)
{
    (void)state;
    execute_with(1);
    execute_with(3);
    execute_with(16);
}

static void many_expiring_ids_leave_the_main_loop(void **state)
{
    (void)state;
    struct cr_workers *workers = cr_workers_start(1);
    bool executed;
    assert_true(cr_executor_use_team(executor, cr_workers_team(workers)));
    assert_int_equal(cr_state_db_begin(config.db, &failure), CR_OK);
    for (uint32_t i = 0; i < 2000; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        cr_state_db_writer(config.db)->expiry_put(config.db, 0, &key);
    }
    assert_int_equal(cr_state_db_end(config.db, cr_executor_head(executor), &failure), CR_OK);
    tx_raw(world, (const uint8_t *)"x", 1);
    put_payload();
    assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
    assert_true(cr_executor_is_busy(executor));
    cr_executor_work_alone(executor);
    assert_int_equal(cr_executor_run(executor, &executed, &failure), CR_OK);
    assert_true(executed);
    cr_workers_stop(workers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_empty_commit_waits_for_the_chores, begin, end),
        cmocka_unit_test_setup_teardown(transactions_and_ends_of_epochs_do_not_wait, begin, end),
        cmocka_unit_test_setup_teardown(many_empty_commits_do_not_wait, begin, end),
        cmocka_unit_test_setup_teardown(a_duplicate_leaves_the_mempool, begin, end),
        cmocka_unit_test_setup_teardown(a_write_without_a_budget_waits_for_the_refill,
                                        begin_with_few_reads, end),
        cmocka_unit_test_setup_teardown(senders_are_looked_up_no_faster_than_the_budgets_admit,
                                        begin_with_few_reads, end),
        cmocka_unit_test_setup_teardown(a_peer_cannot_pass_on_more_reads_than_a_report_has,
                                        begin_with_few_reads, end),
        cmocka_unit_test_setup_teardown(peers_are_not_limited_without_a_limit_of_reads, begin, end),
        cmocka_unit_test_setup_teardown(threads_change_no_digest, begin, end),
        cmocka_unit_test_setup_teardown(many_expiring_ids_leave_the_main_loop, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
