/* SPDX-License-Identifier: Apache-2.0 */
/* How often the ledger waits for a cold disk, with and without ledger/ahead.h. The disk completes
 * all its requests when one read waits. */
#include "store/state/state_fetcher.h"

#include "store/testing/disk.h"

#include "ledger/accounts.h"
#include "ledger/ahead.h"
#include "ledger/testing/contracts.h"
#include "store/state/state_internal.h"

enum { FILLERS = 20000, TXS = CR_TX_MANY, FIRST_SENDER = 100, REQUESTS_MAX = 4096 };

static struct cr_store_failure failure;
static struct cr_state_db *db;
static struct world *world;
static struct cr_hash contract;
static uint32_t logs; /* of contracts, also in rehearsals */

static struct {
    bool is_on;
    uint64_t requests[REQUESTS_MAX];
    uint32_t count, completed, waits;
} cold;

/* Returns whether the bytes have arrived. */
static bool request(int fd, uint64_t offset)
{
    const uint64_t name = (uint64_t)fd << 32 | offset;
    if (!cold.is_on) return true;
    for (uint32_t i = 0; i < cold.count; i++)
        if (cold.requests[i] == name) return i < cold.completed;
    assert_true(cold.count < REQUESTS_MAX);
    cold.requests[cold.count++] = name;
    return false;
}

static ssize_t read_cold(void *context, int fd, void *bytes, size_t count, uint64_t offset)
{
    if (!request(fd, offset)) {
        cold.waits++;
        cold.completed = cold.count;
    }
    return test_files->read(context, fd, bytes, count, offset);
}

static ssize_t try_cold(void *context, int fd, void *bytes, size_t count, uint64_t offset)
{
    if (request(fd, offset)) return test_files->read(context, fd, bytes, count, offset);
    errno = EAGAIN;
    return -1;
}

static struct cr_ledger_head open_db(bool is_cold)
{
    static struct cr_files files;
    const struct cr_state_options options = {.io = &files,
                                             .file_bytes = 16 << 20,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .no_threads = true};
    struct cr_ledger_head head;
    bool rebuilt;
    files = *test_files;
    files.read = read_cold;
    files.try_read = try_cold;
    memset(&cold, 0, sizeof cold);
    assert_int_equal(cr_state_db_open_with("state", &world->genesis.id, &options, &db, &head,
                                           &rebuilt, &failure),
                     CR_OK);
    world->host.state = *cr_state_db_writer(db);
    cold.is_on = is_cold;
    return head;
}

static void count_log(void *context, const uint8_t *line, uint32_t count)
{
    (void)context, (void)line, (void)count;
    logs++;
}

/* Valid until the next call. */
static const char *name_of(char letter, uint32_t number)
{
    static char text[16];
    (void)snprintf(text, sizeof text, "%c%03u", letter, number);
    return text;
}

/* Enrolled senders with a record "rN" each, and a contract whose record "aN" names its "bN". */
static void make_state(uint64_t reads_per_second)
{
    world = contracts_world_new();
    if (reads_per_second > 0) {
        world->genesis.protocol = world->host.newest_protocol = CR_PROTOCOL_4;
        chain_set(world, "reads_per_second", reads_per_second);
    }
    world->unchecked = true;
    world->host.on_log = count_log;
    (void)open_db(false);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    contract = deploy_puppet(world);
    for (uint32_t i = 0; i < TXS; i++) {
        struct script script = {0};
        const uint64_t second = script_data(&script, name_of('b', i), 4);
        DO(&script, DO_PUT, TEXT(&script, name_of('a', i)), second, 4);
        DO(&script, DO_PUT, second, 4, second, 1);
        EXPECT(play(world, contract, &script), OK);
        enrol(world, OWNER, FIRST_SENDER + i);
        tx_begin(world, FIRST_SENDER + i, 0);
        tx_put(world, name_of('r', i), "old");
        EXPECT(tx_run(world), OK);
    }
    for (uint64_t i = 0; i < FILLERS; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        world->host.state.put(db, &key, key.bytes, 1);
    }
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    cr_state_db_close(db);
}

typedef void add_operations(uint32_t number);

/* Executes one commit after a start, and discards it. Returns the waits. */
static uint32_t execute(add_operations *add, uint32_t txs_count, bool is_cold, bool reads_ahead)
{
    _Alignas(64) static uint8_t memory[1 << 20];
    struct cr_arena arena;
    const struct cr_ledger_head head = open_db(is_cold);
    cr_arena_init(&arena, memory, sizeof memory);
    struct cr_ahead *ahead =
        cr_ahead_init(&arena, cr_state_db_fetcher(db), (struct cr_call_watch){0});
    cr_ledger_use_ahead(world->ledger, reads_ahead ? ahead : NULL);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_at(world->ledger, &head);
    world->client_id = UINT32_MAX;
    for (uint32_t i = 0; i < txs_count; i++) {
        tx_begin(world, FIRST_SENDER + i, 0);
        add(i);
        tx_end(world);
    }
    cold.waits = logs = 0;
    world_commit(world);
    assert_int_equal(db->failed.err, CR_OK);
    cold.is_on = false;
    cr_state_db_cancel(db);
    cr_state_db_close(db);
    return cold.waits;
}

/* Those that remain are mostly for entries of the whole chain, which a running node has cached. */
static void expect_few_waits(add_operations *add, uint32_t txs_count)
{
    const uint32_t without = execute(add, txs_count, true, false);
    const struct cr_ledger_head expected = *world_head(world);
    const uint32_t with = execute(add, txs_count, true, true);
    print_message("waits: %u without reading ahead, %u with it\n", without, with);
    expect_same_head(world_head(world), &expected);
    for (uint32_t i = 0; i < txs_count; i++)
        EXPECT(world->results[i].result, OK);
    assert_true(without > 100 && with <= 24);
}

static void add_put(uint32_t number)
{
    tx_put(world, name_of(number % 2 ? 'r' : 'n', number), "new");
}

static void add_check_and_delete(uint32_t number)
{
    const struct cr_op check = {.type = CR_OP_CHECK,
                                .key = (const uint8_t *)name_of('r', number),
                                .key_bytes = 4,
                                .value = (const uint8_t *)"old",
                                .value_bytes = 3};
    cr_tx_add(&world->builder, &check);
    tx_delete(world, name_of('r', number));
}

static void add_call(const struct script *script, uint64_t fuel)
{
    struct cr_op op = op_call(contract, script);
    op.fuel = fuel;
    cr_tx_add(&world->builder, &op);
}

/* It also writes what it has read, which in a rehearsal is wrong. */
static void add_dependent_reads(uint32_t number)
{
    struct script script = {0};
    DO(&script, DO_LOG, 0, 0);
    DO(&script, DO_GET, TEXT(&script, name_of('a', number)), PUPPET_SCRATCH, 4);
    DO(&script, DO_PUT, PUPPET_SCRATCH, 4, PUPPET_SCRATCH, 4);
    add_call(&script, TEST_FUEL);
}

static void add_many_reads(uint32_t number)
{
    struct script script = {0};
    for (uint32_t i = number; i < 40; i++) {
        DO(&script, DO_READ, TEXT(&script, name_of('r', i)), PUPPET_SCRATCH, 4);
        DO(&script, DO_GET, TEXT(&script, name_of('n', i)), PUPPET_SCRATCH, 4);
    }
    add_call(&script, TEST_FUEL);
}

static void add_endless_call(uint32_t number)
{
    struct script script = {0};
    DO(&script, DO_LOG, number, 0);
    DO(&script, DO_SPIN);
    add_call(&script, CR_FUEL_MAX);
}

static void a_part_waits_together(void **state)
{
    (void)state;
    make_state(0);
    expect_few_waits(add_put, TXS);
    expect_few_waits(add_check_and_delete, TXS);
    expect_few_waits(add_dependent_reads, TXS);
    expect_few_waits(add_many_reads, 1);
    world_close(world);
}

/* A cached state has none. Calls beyond the budget of their seat get only the credit. */
static void rehearsals_are_limited(void **state)
{
    (void)state;
    make_state(0);
    (void)execute(add_dependent_reads, TXS, false, true);
    assert_int_equal(logs, TXS);
    (void)execute(add_endless_call, 8, true, true);
    EXPECT(world->results[1].result, OUT_OF_FUEL);
    EXPECT(world->results[2].result, OVER_FUEL);
    assert_int_equal(logs, 2 + 4);
    world_close(world);
}

/* Each part begins with a call that only computes. */
static void add_call_or_put(uint32_t number)
{
    struct script script = {0};
    DO(&script, DO_LOG, 0, 0);
    DO(&script, DO_SPIN);
    if (number % CR_TX_MANY == 0)
        add_call(&script, 4000000);
    else
        add_put(number);
}

/* The first rehearsal overdraws the credit. The fuel of the call would pay that back, but its few
 * reads do not. So the second call is not rehearsed. */
static void rehearsals_are_limited_by_reads(void **state)
{
    (void)state;
    make_state(100);
    (void)execute(add_call_or_put, CR_TX_MANY + 1, true, false);
    const uint32_t runs = logs;
    (void)execute(add_call_or_put, CR_TX_MANY + 1, true, true);
    assert_int_equal(logs, runs + 1);
    world_close(world);
}

/* The first 20 transactions use up the budget with one key. The others name many keys. */
static void add_failing_deletes(uint32_t number)
{
    for (uint32_t i = 0; i < CR_OPS_MAX; i++)
        tx_delete(world, name_of('x', number < 20 ? 0 : i));
}

static void nothing_is_read_beyond_the_budget_of_reads(void **state)
{
    (void)state;
    make_state(100);
    (void)execute(add_failing_deletes, 20, true, true);
    const uint32_t requests = cold.count;
    (void)execute(add_failing_deletes, TXS, true, true);
    EXPECT(world->results[20].result, OVER_FUEL);
    assert_int_equal(cold.count, requests);
    world_close(world);
}

static void a_reader_waits_once_for_pages_and_once_for_entries(void **state)
{
    (void)state;
    const struct cr_account_parts all = {true, true, true, true};
    struct cr_hash ids[TXS], keys[CR_ACCOUNT_ENTRIES_MAX];
    const struct cr_hash *list[TXS];
    struct cr_state_reader *reader;
    struct cr_state_value value;
    uint32_t found = 0;
    make_state(0);
    (void)open_db(true);
    for (uint32_t i = 0; i < TXS; i++) {
        ids[i] = test_account(FIRST_SENDER + i);
        list[i] = &ids[i];
    }
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    const struct cr_state *snapshot = cr_state_reader_state(reader);
    cr_accounts_read_ahead(snapshot, list, TXS, all);
    for (uint32_t i = 0; i < TXS; i++)
        for (uint32_t k = cr_accounts_list_keys(&ids[i], all, keys); k-- > 0;)
            found += snapshot->get(snapshot->context, &keys[k], &value);
    assert_true(found >= 2 * TXS);
    assert_int_equal(cold.waits, 2);
    cr_state_reader_close(reader);
    cr_state_db_close(db);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(a_part_waits_together), DISK_TEST(rehearsals_are_limited),
        DISK_TEST(rehearsals_are_limited_by_reads),
        DISK_TEST(nothing_is_read_beyond_the_budget_of_reads),
        DISK_TEST(a_reader_waits_once_for_pages_and_once_for_entries)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
