/* SPDX-License-Identifier: Apache-2.0 */
/* What the API shows of protocol 2, and POST /v1/trials. Method: the server reads a state that a
 * real ledger writes. The chain's time is ahead of the clock, so that all times are exact.
 *
 * Account 0 decides, and is an organisation. The group has accounts 0 and 1, and needs both. */
#include "api/testing.h"

#include <jansson.h>

#include "ledger/governance/groups.h"
#include "ledger/testing.h"

enum { SEATS = 5, VOTES = 100, ENROLLED = 6, NEW_KEY = 9, PERIOD_MS = 50000 };
#define BEGINNING_MS UINT64_C(8000000000000) /* in the year 2223 */

static struct world *world;
static struct cr_hash group;
static json_t *answer;

/* ---- the chain ---- */

static void commit(void)
{
    struct cr_store_failure failure;
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    world_commit(world);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
}

static void end_epoch(void)
{
    world->closing = true;
    commit();
}

static void run(uint32_t signer, struct cr_op op)
{
    tx_begin(world, signer, 0);
    cr_tx_add(&world->builder, &op);
    (void)tx_end(world);
    commit();
    assert_string_equal(cr_result_label(world->results[0].result), "ok");
}

static void set(const char *name, uint64_t value)
{
    world->genesis.settings[world->genesis.settings_count++] =
        (struct cr_genesis_setting){cr_setting_named(name)->id, value};
}

static void add_group(struct cr_genesis *genesis)
{
    const struct cr_hash accounts[2] = {test_account(0), test_account(1)};
    const size_t low = cr_hash_compare(&accounts[0], &accounts[1]) > 0;
    struct cr_genesis_group *rule = &genesis->groups[genesis->groups_count++];
    struct cr_writer writer = cr_writer_of(rule->members, sizeof rule->members);
    rule->threshold = rule->count = 2;
    for (size_t i = 0; i < 2; i++) {
        cr_write_hash(&writer, &accounts[low ^ i]);
        cr_write_le(&writer, 1, 4);
    }
    const struct cr_op op = cr_groups_op_of(rule);
    group = cr_groups_id(&op);
}

static void start(uint32_t protocol)
{
    struct cr_store_failure failure;
    world = world_new();
    struct cr_genesis *genesis = &world->genesis;
    world_set_protocol(world, protocol);
    world_set_validators(world, SEATS, VOTES);
    world->unchecked = true;
    world->waited_ms = BEGINNING_MS - 1000;
    genesis->timestamp_ms = BEGINNING_MS;
    genesis->operator_account = test_account(0);
    genesis->organisations[genesis->organisations_count++] =
        (struct cr_genesis_organisation){test_account(0), {1000, 1000000, 1}};
    add_group(genesis);
    set("economy", 1);
    if (protocol == CR_PROTOCOL_2) {
        set("takeover_ms", PERIOD_MS);
        set("recovery_ms", PERIOD_MS);
        set("unbonding_ms", PERIOD_MS);
    }
    start_server((struct cr_api_backend){
        .genesis = genesis, .trials = world->host, .newest_protocol = CR_PROTOCOL_2});
    said = (struct cr_node_status){.started = true, .stake_quorum = 3, .stake_up = 4};
    world->host.state = *cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
}

static int stop(void **state)
{
    (void)state;
    json_decref(answer);
    answer = NULL;
    stop_server();
    world_close(world);
    return 0;
}

static uint64_t now_ms(void)
{
    return world_head(world)->timestamp_ms;
}

/* ---- the client ---- */

static void take_answer(const char *text, const char *status)
{
    if (strncmp(text + strlen("HTTP/1.1 "), status, 3) != 0) fail_msg("not %s: %s", status, text);
    json_decref(answer);
    answer = json_loads(strchr(text, '{'), 0, NULL);
    assert_non_null(answer);
}

/* `id` may be NULL. */
static void fetch(const char *route, const struct cr_hash *id)
{
    char path[128], hex[2 * CR_HASH_BYTES + 1] = "", text[ANSWER_BYTES];
    if (id) cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    snprintf(path, sizeof path, "%s%s", route, hex);
    get(path, text);
    take_answer(text, "200");
}

/* The member of the answer at a path such as "validators.2.name"; NULL: there is none. */
static json_t *member(const char *path)
{
    json_t *json = answer;
    while (*path != 0) {
        const size_t count = strcspn(path, ".");
        json = json_is_array(json) ? json_array_get(json, (size_t)(*path - '0'))
                                   : json_object_getn(json, path, count);
        path += count + (path[count] != 0);
    }
    return json;
}

#define EXPECT_NUMBER(path, number)                                 \
    do {                                                            \
        assert_true(json_is_integer(member(path)));                 \
        assert_int_equal(json_integer_value(member(path)), number); \
    } while (0)
#define EXPECT_TEXT(path, text)                                     \
    do {                                                            \
        assert_true(json_is_string(member(path)));                  \
        assert_string_equal(json_string_value(member(path)), text); \
    } while (0)

/* ---- proposals and trials ---- */

static struct {
    uint8_t bytes[2 * CR_PROPOSAL_BYTES_MAX];
    uint32_t count;
    struct cr_hash id;
} proposal;

static void make_proposal(struct cr_hash account, uint32_t flags, const struct cr_op *ops,
                          size_t count)
{
    struct cr_tx fields = tx_fields(world, 0, 1000);
    struct cr_tx_builder builder;
    fields.account = account;
    fields.flags = flags;
    cr_tx_begin(&builder, proposal.bytes, sizeof proposal.bytes, &fields);
    for (size_t i = 0; i < count; i++)
        cr_tx_add(&builder, &ops[i]);
    assert_int_equal(cr_tx_end(&builder, &proposal.id), CR_OK);
    proposal.count = (uint32_t)builder.bytes_count;
}

static void propose(void)
{
    run(0, (struct cr_op){
               .type = CR_OP_PROPOSE, .value = proposal.bytes, .value_bytes = proposal.count});
}

static void expect_trial(const char *result, const char *operations)
{
    char text[ANSWER_BYTES];
    request("/v1/trials", proposal.bytes, proposal.count, text);
    take_answer(text, "200");
    EXPECT_TEXT("result", result);
    text[json_dumpb(member("operations"), text, sizeof text - 1, JSON_COMPACT)] = 0;
    assert_string_equal(text, operations);
}

#define KEY_K .key = (const uint8_t *)"k", .key_bytes = 1
static const struct cr_op is_absent = {.type = CR_OP_CHECK, KEY_K, .flags = {true}};
static const struct cr_op put = {.type = CR_OP_PUT, KEY_K};
static const struct cr_op give = {.type = CR_OP_GIVE, KEY_K};

/* Set up: operations that see each other's writes, with a rule and without. Must hold: a second
 * trial finds nothing of the first, but it finds what the chain has executed. */
static void a_trial_has_the_results_and_changes_nothing(void **state)
{
    (void)state;
    start(CR_PROTOCOL_2);
    struct cr_op ops[] = {is_absent, put, give, put};
    ops[2].to = test_account(1);
    make_proposal(group, 0, ops, 4);
    expect_trial("not-owner", "[\"aborted\",\"aborted\",\"aborted\",\"not-owner\"]");
    make_proposal(group, CR_TX_INDEPENDENT, ops + 1, 3);
    expect_trial("ok", "[\"ok\",\"ok\",\"not-owner\"]");
    make_proposal(group, 0, ops, 3);
    expect_trial("ok", "[\"ok\",\"ok\",\"ok\"]");
    expect_trial("ok", "[\"ok\",\"ok\",\"ok\"]");
    propose();
    run(1, (struct cr_op){.type = CR_OP_APPROVE, .to = proposal.id});
    fetch("/v1/proposals/", &proposal.id);
    EXPECT_TEXT("state", "executed");
    make_proposal(group, 0, ops, 2);
    expect_trial("check-failed", "[\"check-failed\",\"aborted\"]");
}

static void a_trial_says_why_nothing_would_run(void **state)
{
    (void)state;
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    const struct cr_op large = {
        .type = CR_OP_PUT, KEY_K, .value = value, .value_bytes = sizeof value};
    uint8_t fee[CR_SETTING_BYTES] = {0, 0, 1};
    cr_store_le(fee, cr_setting_named("fee_operation")->id, 2);
    start(CR_PROTOCOL_2);
    make_proposal(test_account(0), 0, &put, 1);
    expect_trial("not-member", "[]");
    make_proposal(group, 0, &large, 1);
    expect_trial("bad-proposal", "[]");
    make_proposal(group, 0, &put, 1);
    proposal.bytes[8] ^= 1; /* the chain */
    expect_trial("bad-proposal", "[]");
    proposal.bytes[8] ^= 1;
    run(0, (struct cr_op){.type = CR_OP_SETTINGS, .value = fee, .value_bytes = sizeof fee});
    expect_trial("ok", "[\"ok\"]");
    end_epoch();
    expect_trial("fee-unpaid", "[]");
}

static void a_trial_takes_only_the_signed_part_of_a_transaction(void **state)
{
    (void)state;
    char text[ANSWER_BYTES];
    start(CR_PROTOCOL_2);
    make_proposal(group, 0, &put, 1);
    const size_t counts[] = {0, 1, proposal.count - 1, proposal.count + 1};
    for (size_t i = 0; i < CR_COUNT_OF(counts); i++) {
        request("/v1/trials", proposal.bytes, counts[i], text);
        take_answer(text, "400");
    }
}

/* Must hold: the draft has trials by its own rules, and none of the times of protocol 2. */
static void the_draft_is_shown_by_its_own_rules(void **state)
{
    (void)state;
    start(CR_PROTOCOL_DRAFT);
    make_proposal(group, 0, &is_absent, 1);
    expect_trial("needs-protocol", "[]");
    make_proposal(group, 0, &give, 1);
    expect_trial("no-such-key", "[\"no-such-key\"]");
    propose();
    run(1, (struct cr_op){.type = CR_OP_APPROVE, .to = proposal.id});
    fetch("/v1/proposals/", &proposal.id);
    EXPECT_TEXT("state", "open");
    EXPECT_TEXT("last_result", "no-such-key");
    assert_null(member("expires_ms"));
    fetch("/v1/settings", NULL);
    EXPECT_NUMBER("settings.unbonding_epochs", 504);
    assert_null(member("settings.unbonding_ms"));
    fetch("/v1/protocol", NULL);
    EXPECT_NUMBER("protocol", CR_PROTOCOL_DRAFT);
    EXPECT_NUMBER("next.protocol", CR_PROTOCOL_2);
    EXPECT_NUMBER("known", CR_PROTOCOL_2);
}

static void a_proposal_shows_its_expiry_and_its_failure(void **state)
{
    (void)state;
    start(CR_PROTOCOL_2);
    make_proposal(group, 0, &give, 1);
    propose();
    fetch("/v1/proposals/", &proposal.id);
    EXPECT_TEXT("state", "open");
    EXPECT_NUMBER("expires_ms", now_ms() + 14 * CR_DAY_MS);
    run(1, (struct cr_op){.type = CR_OP_APPROVE, .to = proposal.id});
    fetch("/v1/proposals/", &proposal.id);
    EXPECT_TEXT("state", "failed");
    EXPECT_TEXT("last_result", "no-such-key");
    assert_null(member("weight"));
}

/* ---- accounts ---- */

/* ENROL or KEY with this test key. Its bytes are valid until the next call. */
static struct cr_op with_key(enum cr_op_type type, uint32_t number, struct cr_hash holder)
{
    static uint8_t bytes[1 + CR_MLDSA87_KEY_BYTES], proof[CR_HASH_BYTES + 1];
    const struct cr_public_key key = test_key(number);
    const struct cr_hash digest =
        cr_possession_digest(&world->genesis.id, CR_PROTOCOL_2, type, &holder);
    bytes[0] = (uint8_t)key.alg;
    memcpy(bytes + 1, key.bytes, cr_alg_key_bytes(key.alg));
    memcpy(proof, digest.bytes, CR_HASH_BYTES);
    proof[CR_HASH_BYTES] = key.bytes[0];
    return (struct cr_op){.type = type,
                          .to = holder,
                          .value = bytes,
                          .value_bytes = 1 + (uint32_t)cr_alg_key_bytes(key.alg),
                          .proof = proof,
                          .proof_bytes = sizeof proof};
}

/* Set up: nothing uses the account after its new key is due, so the state has the old one. */
static void an_account_shows_a_key_that_is_due(void **state)
{
    (void)state;
    const struct cr_hash account = test_account(2);
    start(CR_PROTOCOL_2);
    run(2, (struct cr_op){.type = CR_OP_KEY, .to = account, .other = test_account(1)});
    end_epoch();
    struct cr_op op = with_key(CR_OP_KEY, NEW_KEY, account);
    op.other = test_account(3);
    run(2, op);
    const uint64_t from_ms = now_ms() + PERIOD_MS;
    fetch("/v1/accounts/", &account);
    EXPECT_TEXT("algorithm", "ML-DSA-87");
    EXPECT_TEXT("change.algorithm", "ML-DSA-44");
    EXPECT_NUMBER("change.recovery_from_ms", from_ms);
    end_epoch();
    fetch("/v1/accounts/", &account);
    EXPECT_TEXT("algorithm", "ML-DSA-44");
    assert_null(member("change.algorithm"));
    EXPECT_NUMBER("change.recovery_from_ms", from_ms);
}

static void an_organisation_and_its_account_show_their_times(void **state)
{
    (void)state;
    const struct cr_hash organisation = test_account(0), account = test_account(ENROLLED);
    start(CR_PROTOCOL_2);
    run(0, with_key(CR_OP_ENROL, ENROLLED, organisation));
    const uint64_t window_ms = now_ms();
    fetch("/v1/accounts/", &account);
    assert_non_null(member("organisation"));
    assert_null(member("may_leave_from_ms"));
    run(ENROLLED, (struct cr_op){.type = CR_OP_LEAVE, .to = account});
    fetch("/v1/accounts/", &account);
    EXPECT_NUMBER("may_leave_from_ms", now_ms() + PERIOD_MS);
    fetch("/v1/organisations/", &organisation);
    EXPECT_NUMBER("used.accounts", 1);
    EXPECT_NUMBER("window.ends_ms", window_ms + 60000);
    run(0, (struct cr_op){.type = CR_OP_LEAVE, .to = account});
    fetch("/v1/accounts/", &account);
    assert_null(member("organisation"));
    assert_null(member("may_leave_from_ms"));
}

/* ---- validators and settings ---- */

static void validators_show_expulsion_unbonding_and_final_changes(void **state)
{
    (void)state;
    start(CR_PROTOCOL_2);
    run(0, (struct cr_op){.type = CR_OP_VALIDATOR, .to = test_validator_id(4)});
    run(0, (struct cr_op){.type = CR_OP_PROFILE, .to = test_validator_id(1), .other = group});
    fetch("/v1/validators", NULL);
    assert_true(json_is_true(member("validators.4.expelled")));
    assert_true(json_is_true(member("validators.1.next_is_final")));
    assert_null(member("validators.1.expelled"));
    assert_null(member("validators.4.next_is_final"));
    end_epoch();
    end_epoch();
    fetch("/v1/validators", NULL);
    assert_null(member("validators.1.next_is_final"));
    EXPECT_NUMBER("validators.4.stake", 0);
    assert_non_null(member("validators.4.unbondings.0"));
}

/* Must hold: the epoch and the time that the API names for a withdrawal are the ledger's. */
static void an_unbonding_shows_when_it_can_be_withdrawn(void **state)
{
    (void)state;
    const struct cr_hash id = test_validator_id(0);
    start(CR_PROTOCOL_2);
    run(0, (struct cr_op){.type = CR_OP_PROFILE, .to = id, .other = test_account(1)});
    end_epoch();
    run(1, (struct cr_op){.type = CR_OP_UNBOND, .to = id, .amount = 10});
    end_epoch();
    fetch("/v1/validators", NULL);
    EXPECT_NUMBER("validators.0.unbondings.0.withdraw_from_ms", now_ms() + PERIOD_MS);
    const json_int_t epoch = json_integer_value(member("validators.0.unbondings.0.withdraw_epoch"));
    assert_true((json_int_t)world_head(world)->epoch.number < epoch);
    while ((json_int_t)world_head(world)->epoch.number < epoch) {
        tx_begin(world, 1, 0);
        cr_tx_add(&world->builder, &(struct cr_op){.type = CR_OP_WITHDRAW, .to = id});
        (void)tx_end(world);
        end_epoch();
        assert_int_equal(world->results[0].result, CR_RESULT_TOO_EARLY);
    }
    run(1, (struct cr_op){.type = CR_OP_WITHDRAW, .to = id});
}

static void settings_have_both_names_of_a_period(void **state)
{
    (void)state;
    start(CR_PROTOCOL_2);
    fetch("/v1/settings", NULL);
    EXPECT_NUMBER("settings.protocol", CR_PROTOCOL_2);
    EXPECT_NUMBER("settings.unbonding_ms", PERIOD_MS);
    EXPECT_NUMBER("settings.unbonding_epochs", PERIOD_MS / WORLD_EPOCH_MS);
    EXPECT_NUMBER("settings.quota_window", 60000 / CR_COMMIT_MS);
    EXPECT_NUMBER("next.settings.open_joining", 0);
    assert_true(json_is_null(member("takeover")));
}

/* Set up: account 1 gets four of the five seats, one in each epoch, and then is `validators`. Must
 * hold: the deciding account changes in the epoch that the API has named. */
static void a_takeover_shows_when_it_holds(void **state)
{
    (void)state;
    const struct cr_op take = {.type = CR_OP_DECIDER, .to = test_account(1)};
    start(CR_PROTOCOL_2);
    for (uint32_t seat = 0; seat < SEATS - 1; seat++) {
        run(0,
            (struct cr_op){.type = CR_OP_PROFILE, .to = test_validator_id(seat), .other = take.to});
        end_epoch();
    }
    make_proposal(cr_validators_group(), 0, &take, 1);
    run(1, (struct cr_op){
               .type = CR_OP_PROPOSE, .value = proposal.bytes, .value_bytes = proposal.count});
    fetch("/v1/settings", NULL);
    EXPECT_NUMBER("takeover.from_ms", now_ms() + PERIOD_MS);
    const json_int_t epoch = json_integer_value(member("takeover.epoch"));
    while (!json_is_null(member("takeover"))) {
        assert_true((json_int_t)world_head(world)->epoch.number < epoch);
        end_epoch();
        fetch("/v1/settings", NULL);
    }
    EXPECT_NUMBER("epoch", epoch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_trial_has_the_results_and_changes_nothing, stop),
        cmocka_unit_test_teardown(a_trial_says_why_nothing_would_run, stop),
        cmocka_unit_test_teardown(a_trial_takes_only_the_signed_part_of_a_transaction, stop),
        cmocka_unit_test_teardown(the_draft_is_shown_by_its_own_rules, stop),
        cmocka_unit_test_teardown(a_proposal_shows_its_expiry_and_its_failure, stop),
        cmocka_unit_test_teardown(an_account_shows_a_key_that_is_due, stop),
        cmocka_unit_test_teardown(an_organisation_and_its_account_show_their_times, stop),
        cmocka_unit_test_teardown(validators_show_expulsion_unbonding_and_final_changes, stop),
        cmocka_unit_test_teardown(an_unbonding_shows_when_it_can_be_withdrawn, stop),
        cmocka_unit_test_teardown(settings_have_both_names_of_a_period, stop),
        cmocka_unit_test_teardown(a_takeover_shows_when_it_holds, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
