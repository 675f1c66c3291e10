/* SPDX-License-Identifier: Apache-2.0 */
/* The epoch that the operator trusts, against a log and a state of four epochs: whether it is found
 * where it began, and what is said when it is another one. */
#include "host/host_internal.h"
#include "ledger/epochs/validators.h"
#include "node/peers/log_source.h"
#include "store/testing.h"

enum { SEATS = 4, LAST_EPOCH = 4, COMMITS = 9 };

/* By epoch; the last one goes on. Short ones are next to long ones: a search has to end well at
 * both. */
static const uint64_t closing_commit[LAST_EPOCH] = {0, 3, 4, 6};

static struct cr_host host;
static struct cr_log_source source;
static void *memory;
static struct cr_state_db *db;
static struct cr_store_failure failure;
static struct cr_host_failure why;

static struct cr_hash digest_of(uint64_t index, uint8_t of)
{
    return (struct cr_hash){{(uint8_t)index, of}};
}

static uint64_t epoch_of(uint64_t index)
{
    uint64_t epoch = 1;
    while (epoch < LAST_EPOCH && index > closing_commit[epoch])
        epoch++;
    return epoch;
}

static struct cr_log_position append_commit(uint64_t index)
{
    static uint8_t bytes[4096];
    const struct cr_ref vertex = {.round = 1};
    const struct cr_commit commit = {.index = index,
                                     .epoch = epoch_of(index),
                                     .row = CR_ROW_CLASSIC,
                                     .leader_round = 1,
                                     .leaders_count = 1,
                                     .leaders = &vertex,
                                     .vertices_count = 1,
                                     .vertices = &vertex};
    const struct cr_commit_record record = {.scan = {.sequence = 1}};
    struct cr_log_position at;
    const size_t used = cr_commit_record_encode(&record, &commit, bytes, sizeof bytes);
    assert_int_equal(cr_log_append(source.log, CR_LOG_COMMIT, bytes, used, NULL, 0, &at, &failure),
                     CR_OK);
    return at;
}

static void ignore(void *context, const struct cr_host_news *news)
{
    (void)context;
    assert_int_equal(news->kind, CR_HOST_TRUSTED_REACHED);
}

static int set_up(void **state)
{
    (void)state;
    static struct cr_genesis genesis = {.id = {{7}}, .validators_count = SEATS};
    struct cr_ledger_head head = {0};
    bool rebuilt;
    test_root_make();
    for (uint32_t seat = 0; seat < SEATS; seat++)
        genesis.validators[seat].stake = 1;
    memory = malloc(CR_LOG_RECORD_BYTES_MAX);
    host = (struct cr_host){.log_record = memory};
    host.config.genesis = &genesis;
    host.io.report = ignore;
    assert_int_equal(cr_log_open(path_of("log").text, &genesis.id, 0, &source.log, &failure),
                     CR_OK);
    assert_int_equal(
        cr_state_db_open(path_of("state").text, &genesis.id, &db, &head, &rebuilt, &failure),
        CR_OK);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t index = 1; index <= COMMITS; index++) {
        cr_state_db_put_commit(db, &(struct cr_commit_row){.index = index,
                                                           .digest = digest_of(index, 1),
                                                           .effects_digest = digest_of(index, 2),
                                                           .position = append_commit(index)});
    }
    head.index = COMMITS;
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    assert_int_equal(cr_log_sync(source.log, &failure), CR_OK);
    assert_int_equal(cr_state_reader_open(db, &source.reader), CR_OK);
    host.io.log = cr_log_source_reader(&source);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cr_state_reader_close(source.reader);
    cr_state_db_close(db);
    cr_log_close(source.log);
    free(memory);
    remove_tree(test_root);
    return 0;
}

static struct cr_epoch began(uint64_t number)
{
    const uint64_t index = closing_commit[number - 1];
    return (struct cr_epoch){.number = number,
                             .index = index,
                             .digest = digest_of(index, 1),
                             .effects_digest = digest_of(index, 2),
                             .committee = cr_validators_hash(
                                 CR_PROTOCOL_1, NULL, host.config.genesis->validators, SEATS)};
}

/* What a node says that begins `running` and trusts `number` as it is in `origin`. */
static enum cr_err check(uint64_t running, uint64_t number, const struct cr_hash *origin)
{
    const struct cr_epoch epoch = began(running);
    host.config.trusted = (struct cr_trusted_epoch){number, *origin};
    host.view.epoch = epoch;
    why = (struct cr_host_failure){0};
    return cr_host_check_trusted(&host, &epoch, &why);
}

/* Goal: at the trusted epoch, and at a start behind it, only the right origin passes; where it does
 * not, the one that was found is told. */
static void another_origin_is_refused(void **state)
{
    (void)state;
    for (uint64_t number = 2; number <= LAST_EPOCH; number++) {
        const struct cr_epoch epoch = began(number);
        const struct cr_hash right = cr_epoch_origin(&host.config.genesis->id, &epoch);
        struct cr_hash wrong = right;
        wrong.bytes[CR_HASH_BYTES - 1] ^= 1;
        for (uint64_t running = number; running <= LAST_EPOCH; running++) {
            assert_int_equal(check(running, number, &right), CR_OK);
            assert_false(cr_host_awaits_trusted(&host));
            assert_int_equal(check(running, number, &wrong), CR_ERR_UNTRUSTED);
            assert_int_equal(why.problem, CR_HOST_UNTRUSTED);
            assert_true(cr_hash_equal(&why.origin, &right));
        }
    }
}

/* Goal: before the trusted epoch nothing is known, and nothing is to be signed; without one
 * everything is as ever. */
static void before_it_nothing_is_known(void **state)
{
    (void)state;
    const struct cr_hash any = {{9}};
    assert_int_equal(check(2, 3, &any), CR_OK);
    assert_true(cr_host_awaits_trusted(&host));
    assert_int_equal(check(3, 0, &any), CR_OK);
    assert_false(cr_host_awaits_trusted(&host));
}

/* Goal: a log that cannot tell is no proof that all is well. */
static void an_unreadable_log_is_no_answer(void **state)
{
    (void)state;
    const struct cr_epoch epoch = began(2);
    const struct cr_hash right = cr_epoch_origin(&host.config.genesis->id, &epoch);
    struct cr_log *log = source.log;
    assert_int_equal(
        cr_log_open(path_of("empty").text, &host.config.genesis->id, 0, &source.log, &failure),
        CR_OK);
    assert_int_equal(check(4, 2, &right), CR_ERR_CORRUPT);
    assert_int_equal(why.problem, CR_HOST_TRUSTED_UNKNOWN);
    cr_log_close(source.log);
    source.log = log;
}

static enum cr_err end_damaged(void *context)
{
    (void)context;
    assert_int_equal(cr_state_reader_end(source.reader), CR_OK);
    return CR_ERR_CORRUPT;
}

/* Set up: the state proves damaged during the search. Must hold: neither the log nor the history is
 * blamed. */
static void a_damaged_state_is_no_answer(void **state)
{
    (void)state;
    const struct cr_hash wrong = {{9}};
    host.io.log.end = end_damaged;
    assert_int_equal(check(4, 2, &wrong), CR_ERR_CORRUPT);
    assert_int_equal(why.problem, CR_HOST_STATE_DAMAGED);
}

/* The state was lost, and the snapshot in its place is older than the trusted epoch. It may be of
 * another history than the one that the log has passed. */
static void the_floor_does_not_vouch_for_the_running_epoch(void **state)
{
    (void)state;
    const struct cr_log_floor floor = {.commit = 1, .position.sequence = 1, .trusted = {3, {{9}}}};
    assert_int_equal(cr_log_prune(source.log, &floor, &failure), CR_OK);
    assert_int_equal(check(3, 3, &floor.trusted.origin), CR_ERR_UNTRUSTED);
}

static const struct cr_ledger_head *head_of_epoch_3(void *context)
{
    static struct cr_ledger_head head;
    (void)context;
    head.epoch = began(3);
    return &head;
}

/* The core has ended just after the closing commit, so no core has begun the trusted epoch. */
static void a_state_sync_does_not_begin_from_another_origin(void **state)
{
    static struct cr_genesis_validator validators[SEATS];
    (void)state;
    host.config.validators = validators;
    host.config.key = &validators[0].consensus_key;
    host.config.trusted = (struct cr_trusted_epoch){3, {{9}}};
    host.io.head = head_of_epoch_3;
    assert_int_equal(cr_host_start_state_sync(&host, NULL, &why), CR_ERR_UNTRUSTED);
}

/* Set up: another thread has found damage just before. Must hold: the node can say why it ends. */
static void an_epoch_does_not_begin_with_a_damaged_state(void **state)
{
    (void)state;
    host.io.head = head_of_epoch_3;
    cr_state_db_condemn(db);
    assert_int_equal(cr_host_start_without_core(&host, &why), CR_ERR_CORRUPT);
    assert_int_equal(why.problem, CR_HOST_STATE_DAMAGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(another_origin_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(before_it_nothing_is_known, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unreadable_log_is_no_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_damaged_state_is_no_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_floor_does_not_vouch_for_the_running_epoch, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_state_sync_does_not_begin_from_another_origin, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_epoch_does_not_begin_with_a_damaged_state, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
