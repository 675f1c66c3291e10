/* SPDX-License-Identifier: Apache-2.0 */
/* How an epoch began, by a real state database. */
#include "host/host_internal.h"

#include "ledger/epochs/validators.h"
#include "node/peers/log_source.h"
#include "store/testing.h"

enum { NODES = 7 };

static struct cr_genesis genesis;

static int begin(void **state)
{
    (void)state;
    test_root_make();
    genesis.id = (struct cr_hash){{4, 5, 6}};
    genesis.validators_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        snprintf(genesis.validators[i].name, sizeof genesis.validators[i].name, "node%u", i);
        genesis.validators[i].stake = 1;
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    remove_tree(test_root);
    return 0;
}

static struct cr_hash hash_of_byte(uint8_t byte)
{
    return (struct cr_hash){{byte, 1}};
}

static struct cr_ledger_head head;
static struct cr_store_failure failure;

static struct cr_state_db *open_state(const struct test_path *folder)
{
    struct cr_state_db *db;
    bool rebuilt;
    assert_int_equal(cr_state_db_open(folder->text, &genesis.id, &db, &head, &rebuilt, &failure),
                     CR_OK);
    return db;
}

/* A state of two commits: 40 closes epoch 1. */
static struct cr_state_db *make_state(const struct test_path *folder)
{
    struct cr_state_db *db = open_state(folder);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_state_db_put_commit(db, &(struct cr_commit_row){.index = 40,
                                                       .digest = hash_of_byte(40),
                                                       .effects_digest = hash_of_byte(140)});
    cr_state_db_put_commit(db, &(struct cr_commit_row){.index = 41, .digest = hash_of_byte(41)});
    head.index = 41;
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    return db;
}

/* Goal: an epoch is ours only if all of it is in the state; a damaged state contradicts nobody. */
static void what_the_state_says(void **state)
{
    (void)state;
    const struct test_path folder = path_of("state");
    struct cr_state_db *db = make_state(&folder);
    struct cr_log_source source = {0};
    assert_int_equal(cr_state_reader_open(db, &source.reader), CR_OK);
    const struct cr_log_reader reader = cr_log_source_reader(&source);
    const struct cr_epoch ours = {
        .number = 2,
        .index = 40,
        .digest = hash_of_byte(40),
        .effects_digest = hash_of_byte(140),
        .committee = cr_validators_hash(CR_PROTOCOL_1, NULL, genesis.validators, NODES)};
    assert_true(cr_host_began_here(&genesis, &reader, &ours));

    struct cr_epoch other = ours;
    other.digest = hash_of_byte(50);
    assert_false(cr_host_began_here(&genesis, &reader, &other));
    other = ours;
    other.effects_digest = hash_of_byte(50);
    assert_false(cr_host_began_here(&genesis, &reader, &other));
    other = ours;
    other.committee = hash_of_byte(50);
    assert_false(cr_host_began_here(&genesis, &reader, &other));
    other = ours;
    other.index = 42;
    assert_false(cr_host_began_here(&genesis, &reader, &other));
    other.index = 41;
    other.digest = hash_of_byte(41);
    assert_false(cr_host_began_here(&genesis, &reader, &other));

    /* Rows are read from the disk after a restart. */
    cr_state_reader_close(source.reader);
    cr_state_db_close(db);
    db = open_state(&folder);
    assert_int_equal(cr_state_reader_open(db, &source.reader), CR_OK);
    const struct test_path rows = path_in(folder.text, "history/00000001-00000001.run");
    change_bytes(rows.text, ours.digest.bytes, CR_HASH_BYTES);
    assert_true(cr_host_began_here(&genesis, &reader, &ours));
    assert_int_equal(cr_state_reader_begin(source.reader), CR_ERR_CORRUPT);
    cr_state_reader_close(source.reader);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_the_state_says, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
