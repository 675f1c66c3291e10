/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a commit is put off only if nobody waits for it. Method: commits of one vertex each, whose
 * records count as logged at once. None is executed. */
#include "node/pipeline/executor.h"

#include <sys/eventfd.h>

#include "ledger/testing.h"
#include "store/testing.h"

static struct world *world;
static struct cr_bodies bodies;
static struct cr_executor_config config;
static struct cr_executor *executor;
static struct cr_guard *guard;
static struct cr_disk *disk;
static struct cr_store_failure failure;
static uint32_t commits;

static int begin(void **state)
{
    struct cr_guard_record record;
    struct cr_ledger_head head;
    bool ignored;
    (void)state;
    test_root_make();
    world = world_new();
    commits = 0;
    const struct cr_hash *id = &world->genesis.id;
    config = (struct cr_executor_config){.genesis = &world->genesis,
                                         .bodies = &bodies,
                                         .newest_protocol = CR_PROTOCOL_1,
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

static int end(void **state)
{
    (void)state;
    assert_true(cr_disk_stop(disk, &failure));
    cr_executor_free(executor);
    cr_bodies_deinit(&bodies);
    cr_state_db_close(config.db);
    cr_guard_close(guard);
    cr_log_close(config.log);
    close(config.wake_fd);
    world_close(world);
    remove_tree(test_root);
    return 0;
}

/* Returns whether the commit is put off, by the executor and by the disk alike. */
static bool put(uint32_t txs_count, bool closing)
{
    const struct cr_log_position position = {.sequence = 1};
    const struct cr_ref ref = {.round = ++commits};
    const uint32_t body = cr_body_new(&bodies, 100);
    cr_body_get(&bodies, body)->payload_count = txs_count;
    const struct cr_effect effect = {.commit = {.bodies = &body,
                                                .record = {.index = commits,
                                                           .epoch = 1,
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_empty_commit_waits_for_the_chores, begin, end),
        cmocka_unit_test_setup_teardown(transactions_and_ends_of_epochs_do_not_wait, begin, end),
        cmocka_unit_test_setup_teardown(many_empty_commits_do_not_wait, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
