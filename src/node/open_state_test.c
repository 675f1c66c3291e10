/* SPDX-License-Identifier: Apache-2.0 */
/* A state that is ahead of its log. */
#include "node/node_internal.h"
#include "node/testing/ranges_sample.h"

enum { EXECUTED = 6 };

static struct cr_node node;
static struct cr_genesis genesis = {.id = {{7}}};
static struct cr_config config;

static int begin(void **state)
{
    (void)state;
    open_chain();
    snprintf(config.data, sizeof config.data, "%s", test_root);
    node = (struct cr_node){.config = &config, .genesis = &genesis, .log = chain_log};
    return 0;
}

static int end(void **state)
{
    (void)state;
    close_chain();
    return 0;
}

/* As if the disk had lost the records of these commits, but not what was executed. */
static void execute_without_log(uint64_t index)
{
    const struct cr_ledger_head head = {.index = index};
    const struct cr_commit_row row = {
        .index = index, .position = {.sequence = cr_log_end(chain_log).sequence + index}};
    const struct cr_hash vertex = {{9, (uint8_t)index}};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_state_db_put_commit(db, &row);
    cr_state_db_put_vertex(db, index, &vertex, &row.position);
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
}

/* Goal: the state goes back to the newest commit that the log has, and forgets which vertices were
 * committed after it. */
static void goes_back_to_the_log(void **state)
{
    (void)state;
    struct cr_state_reader *reader;
    struct cr_log_position position;
    struct cr_commit_row row;
    bool rebuilt;
    for (uint64_t index = 3; index <= EXECUTED; index++)
        execute_without_log(index);
    cr_state_db_close(db);
    for (uint32_t start = 0; start < 2; start++) {
        assert_int_equal(cr_node_open_state(&node, &cr_files_system, &rebuilt, &failure), CR_OK);
        assert_true(!rebuilt && node.recovered_head.index == 2);
        assert_int_equal(cr_state_reader_open(node.db, &reader), CR_OK);
        assert_int_equal(cr_state_reader_begin(reader), CR_OK);
        assert_true(cr_state_reader_commit(reader, 2, &row));
        assert_false(cr_state_reader_commit(reader, 3, &row));
        assert_true(cr_state_reader_vertex(reader, &refs[FIRST].digest, &position));
        for (uint64_t index = 3; index <= EXECUTED; index++) {
            const struct cr_hash vertex = {{9, (uint8_t)index}};
            assert_false(cr_state_reader_vertex(reader, &vertex, &position));
        }
        cr_state_reader_close(reader);
        if (start == 0) cr_state_db_close(node.db);
    }
    db = node.db;
}

/* Goal: an archive starts twice without its log. With the log, it has its state again at once: it
 * may be unable to execute a damaged log. */
static void the_state_returns_with_the_log(void **state)
{
    (void)state;
    struct cr_log *empty;
    bool rebuilt;
    config.archive = true;
    assert_int_equal(cr_log_open(path_of("empty").text, &genesis.id, 0, &empty, &failure), CR_OK);
    for (uint32_t start = 0; start < 4; start++) {
        cr_state_db_close(db);
        node.log = start < 2 ? empty : chain_log;
        assert_int_equal(cr_node_open_state(&node, &cr_files_system, &rebuilt, &failure), CR_OK);
        db = node.db;
        assert_int_equal(node.recovered_head.index, start < 2 ? 0 : 2);
        cr_state_db_release_aside(db);
    }
    assert_false(cr_state_db_aside(db)->has_files);
    cr_log_close(empty);
}

static void spoil(const struct cr_log_position *position)
{
    const int fd = open(path_of("log/00000000.seg").text, O_WRONLY);
    assert_int_equal(pwrite(fd, "damaged!", 8, position->offset + 16), 8); /* its number */
    close(fd);
}

static uint64_t open_again(void)
{
    bool rebuilt;
    cr_state_db_close(db);
    assert_int_equal(cr_node_open_state(&node, &cr_files_system, &rebuilt, &failure), CR_OK);
    db = node.db;
    return node.recovered_head.index;
}

/* Goal: a hole takes no commit from the state, be it in the place of that commit or at the end of
 * the log before it. */
static void holes_leave_the_state(void **state)
{
    (void)state;
    spoil(&commit_at[2]);
    assert_int_equal(open_again(), 2);
    execute_without_log(3);
    assert_int_equal(open_again(), 2);
    execute_without_log(3);
    spoil(&at[LATER]);
    assert_int_equal(open_again(), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(goes_back_to_the_log, begin, end),
        cmocka_unit_test_setup_teardown(holes_leave_the_state, begin, end),
        cmocka_unit_test_setup_teardown(the_state_returns_with_the_log, begin, end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
