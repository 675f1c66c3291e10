/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of groups, and the built-in group `validators`. */
#include "ledger/epochs/signal.h"
#include "ledger/governance/decider.h"
#include "ledger/testing/groups.h"

/* Goal: ids are the hashes that docs/spec/groups.md defines. */
static void ids_are_as_documented(void **state)
{
    (void)state;
    struct cr_genesis_group rule = {.salt = {7}, .threshold = 2};
    uint8_t bytes[7 + 16 + 8 + 2 + 36] = {'C', 'R', 'G', 'R', 'P', '1', 0, 7};
    rule_add(&rule, (struct cr_hash){{9}}, 3);
    bytes[23] = 2, bytes[31] = 1, bytes[33] = 9, bytes[65] = 3;
    const struct cr_hash id = rule_id(&rule), expected = cr_hash_of(bytes, sizeof bytes);
    const struct cr_hash validators = cr_validators_group();
    assert_true(cr_hash_equal(&id, &expected));
    expect_hash(&validators, "265e6778035197211621c79739b0b5c6d7e218351bab89d2604733ed60c388ea");
}

static void expect_bad_group(struct world *world, const struct cr_genesis_group *rule)
{
    assert_int_equal(send_op(world, 0, cr_groups_op_of(rule)), CR_RESULT_BAD_GROUP);
}

/* Goal: each way in which a rule can be wrong is refused, and the nearest right one is not. */
static void bad_rules_are_refused(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct {
        uint64_t threshold;
        enum cr_result result;
    } cases[] = {{0, CR_RESULT_BAD_GROUP},
                 {1, CR_RESULT_OK},
                 {3, CR_RESULT_OK},
                 {4, CR_RESULT_BAD_GROUP},
                 {INT64_MAX, CR_RESULT_BAD_GROUP},
                 {3, CR_RESULT_ALREADY_REGISTERED}};
    for (uint32_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct cr_genesis_group rule = rule_of(cases[i].threshold, 0, 3);
        assert_int_equal(send_op(world, 7, cr_groups_op_of(&rule)), cases[i].result);
    }
    struct cr_genesis_group twice = rule_of(1, 0, 2), weightless = twice, unsorted = twice;
    const struct cr_genesis_group stranger = rule_of(1, PEOPLE - 1, 2), good = twice;
    rule_add(&twice, test_account(1), 1);
    rule_add(&weightless, test_account(2), 0);
    memcpy(unsorted.members, good.members + CR_MEMBER_BYTES, CR_MEMBER_BYTES);
    memcpy(unsorted.members + CR_MEMBER_BYTES, good.members, CR_MEMBER_BYTES);
    expect_bad_group(world, &twice);
    expect_bad_group(world, &weightless);
    expect_bad_group(world, &unsorted);
    expect_bad_group(world, &stranger);
    assert_int_equal(send_op(world, 7, op_change(&good)), CR_RESULT_BAD_GROUP); /* it has a key */
    world_close(world);
}

/* Goal: a group cannot make itself a member. */
static void a_group_is_not_its_own_member(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    struct cr_genesis_group rule = rule_of(1, 0, 1);
    const struct cr_hash group = create_group(world, &rule);
    rule_add(&rule, group, 1);
    const struct draft draft = draft_of(world, group, op_change(&rule));
    assert_int_equal(propose(world, 0, &draft), 0);
    assert_int_equal(get_proposal(world, &draft).last_result, CR_RESULT_BAD_GROUP);
    world_close(world);
}

/* Goal: 64 members of the greatest weight all count. Method: a group of the genesis, which needs
 * every one of them. */
static void the_largest_group_reaches_its_threshold(void **state)
{
    (void)state;
    struct world *world = groups_world_new();
    struct cr_genesis_group *rule = &world->genesis.groups[world->genesis.groups_count++];
    rule->threshold = (uint64_t)CR_GROUP_MEMBERS_MAX * UINT32_MAX;
    world->genesis.accounts_count = CR_GROUP_MEMBERS_MAX;
    for (uint32_t i = 0; i < CR_GROUP_MEMBERS_MAX; i++) {
        world->genesis.accounts[i].key = test_key(i);
        rule_add(rule, test_account(i), UINT32_MAX);
    }
    world->unchecked = true;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_op pay = {.type = CR_OP_TRANSFER, .to = test_account(0)};
    const struct draft draft = draft_of(world, rule_id(rule), pay);
    for (uint32_t i = 0; i < CR_GROUP_MEMBERS_MAX; i++)
        assert_int_equal(propose(world, i, &draft), i == CR_GROUP_MEMBERS_MAX - 1);
    world_close(world);
}

/* Goal: no signature is valid for a group, even if a worker says so, and no key can be given to
 * it. */
static void nothing_signs_for_a_group(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(1, 0, 1);
    const struct cr_hash groups[] = {create_group(world, &rule), cr_validators_group()};
    for (uint32_t i = 0; i < 2 * 3 * 3; i++) {
        const struct cr_tx fields = draft_fields(world, groups[i % 2], 1);
        tx_begin_with(world, (enum cr_alg)(1 + i / 2 % 3), &fields);
        tx_register(world, i / 2 % 3);
        world->verdicts[0] = (uint8_t)(i / 6);
        assert_int_equal(tx_run(world), CR_RESULT_BAD_SIGNATURE);
    }
    const struct cr_public_key key = test_key(30);
    const struct cr_hash digest =
        cr_possession_digest(&world->genesis.id, CR_PROTOCOL_2, CR_OP_KEY, &groups[0]);
    uint8_t value[1 + CR_KEY_BYTES_MAX] = {(uint8_t)key.alg}, proof[CR_HASH_BYTES + 1];
    memcpy(value + 1, key.bytes, CR_KEY_BYTES_MAX);
    memcpy(proof, digest.bytes, CR_HASH_BYTES);
    proof[CR_HASH_BYTES] = key.bytes[0];
    const struct cr_op op = {.type = CR_OP_KEY,
                             .to = groups[0],
                             .value = value,
                             .value_bytes = 1 + (uint32_t)cr_alg_key_bytes(key.alg),
                             .proof = proof,
                             .proof_bytes = sizeof proof};
    const struct draft draft = draft_of(world, groups[0], op);
    assert_int_equal(propose(world, 0, &draft), 0);
    assert_int_equal(get_proposal(world, &draft).last_result, CR_RESULT_NOT_OWNER);
    world_close(world);
}

/* ---- validators ---- */

/* Sends an operation with the consensus key of a seat, which it registers if necessary. */
static enum cr_result send_by_seat(struct world *world, uint32_t seat, struct cr_op op)
{
    const struct cr_op registers = {.type = CR_OP_REGISTER,
                                    .register_key = world->genesis.validators[seat].consensus_key};
    struct cr_tx fields = draft_fields(world, test_validator_id(seat), 1);
    fields.flags = CR_TX_INDEPENDENT;
    tx_begin_with(world, CR_ALG_MLDSA65, &fields);
    cr_tx_add(&world->builder, &registers);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
    world_commit(world);
    return (enum cr_result)world->results[0].ops[1];
}

/* The first `count` seats propose it. Returns whether the last one has executed it. */
static bool seats_propose(struct world *world, uint32_t count, const struct draft *draft)
{
    for (uint32_t seat = 0; seat < count; seat++)
        assert_int_equal(send_by_seat(world, seat, op_propose(draft)), CR_RESULT_OK);
    return world->results_count == 2;
}

static void end_epoch(struct world *world)
{
    world->closing = true;
    world_commit(world);
}

static void expect_validators(const struct world *world, uint32_t count, uint64_t threshold)
{
    const struct cr_context context = world_context(world);
    const struct cr_hash id = cr_validators_group();
    struct cr_group group;
    assert_true(cr_groups_find(&context, &id, &group));
    assert_int_equal(group.count, count);
    assert_int_equal(group.threshold, threshold);
}

/* Goal: the members of `validators` are the owners of the running epoch with their stakes; the
 * owner of two seats has the weight of both. */
static void validators_follow_the_running_epoch(void **state)
{
    (void)state;
    struct world *world = groups_world_new();
    const struct cr_hash validators = cr_validators_group();
    world_set_validators(world, 5, 10);
    world->genesis.operator_account = validators;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_op removes = {.type = CR_OP_VALIDATOR, .to = test_validator_id(4)};
    const struct draft removal = draft_of(world, validators, removes);
    const struct draft later = draft_of(world, validators, removes);
    assert_false(seats_propose(world, 3, &removal));
    assert_true(seats_propose(world, 4, &removal));
    assert_int_equal(send_by_seat(world, 4, op_propose(&later)), CR_RESULT_OK);
    for (uint32_t seat = 2; seat < 4; seat++) {
        const struct cr_op hands_over = {
            .type = CR_OP_PROFILE, .to = test_validator_id(seat), .other = test_account(0)};
        assert_int_equal(send_by_seat(world, seat, hands_over), CR_RESULT_OK);
    }
    expect_validators(world, 5, 34);
    assert_int_equal(send_op(world, 0, op_approve(later.id, false)), CR_RESULT_NOT_MEMBER);

    end_epoch(world);
    expect_validators(world, 3, 27);
    for (uint32_t seat = 2; seat < 5; seat++)
        assert_int_equal(send_by_seat(world, seat, op_propose(&later)), CR_RESULT_NOT_MEMBER);
    assert_int_equal(approve(world, 0, &later), 0);
    assert_true(seats_propose(world, 1, &later));

    const struct cr_genesis_group rule = rule_of(1, 0, 1);
    const struct draft change = draft_of(world, validators, op_change(&rule));
    assert_int_equal(propose(world, 0, &change), 0);
    assert_false(seats_propose(world, 1, &change));
    assert_int_equal(get_proposal(world, &change).last_result, CR_RESULT_BAD_GROUP);
    world_close(world);
}

/* Goal: the threshold of `validators` is the quorum, which is more than two thirds. */
static void validators_need_a_quorum(void **state)
{
    (void)state;
    static const uint64_t quorums[] = {1, 2, 3, 3, 4, 5, 5};
    for (uint32_t count = 1; count <= CR_COUNT_OF(quorums); count++) {
        struct world *world = groups_world_new();
        world_set_validators(world, count, 1);
        cr_ledger_start_genesis(world->ledger);
        expect_validators(world, count, quorums[count - 1]);
        world_close(world);
    }
}

static struct world *open_upgraded(uint32_t newest_protocol)
{
    static const uint8_t signature[CR_SIG_BYTES_MAX] = {'V'};
    struct world *world = groups_world_new();
    world->genesis.protocol = CR_PROTOCOL_1;
    world->host.newest_protocol = newest_protocol;
    cr_ledger_start_genesis(world->ledger);
    for (uint32_t seat = 0; seat < SEATS; seat++) {
        uint8_t bytes[CR_SIGNAL_BYTES_MAX];
        struct cr_tx_builder builder;
        (void)cr_signal_build(&world->genesis, &world->genesis.validators[seat].consensus_key,
                              CR_PROTOCOL_2, cr_signal_valid_until(WORLD_TTL, 0), &builder, bytes);
        tx_raw(
            world, bytes,
            (uint32_t)cr_tx_sign_with(&builder, CR_ALG_MLDSA65, signature, CR_MLDSA65_SIG_BYTES));
    }
    end_epoch(world);
    return world;
}

/* Goal: `validators` owns money and acts on a chain that came from protocol 1, and its account is
 * the same on a node whose program was replaced after the closing commit. */
static void validators_act_after_protocol_1(void **state)
{
    (void)state;
    struct world *worlds[] = {open_upgraded(CR_PROTOCOL_2), open_upgraded(0)};
    const struct cr_ledger_head head = *world_head(worlds[1]);
    const struct cr_hash validators = cr_validators_group();
    worlds[1]->host.newest_protocol = CR_PROTOCOL_2;
    void *memory = world_restart(worlds[1], &head);
    for (uint32_t i = 0; i < 2; i++) {
        struct world *world = worlds[i];
        const struct cr_op fund = {.type = CR_OP_TRANSFER, .to = validators, .amount = 9};
        const struct cr_op pay = {.type = CR_OP_TRANSFER, .to = test_account(1), .amount = 9};
        const struct draft draft = draft_of(world, validators, pay);
        assert_int_equal(send_op(world, 0, fund), CR_RESULT_OK);
        assert_true(seats_propose(world, 3, &draft));
        assert_int_equal(world_balance(world, 1), WORLD_BALANCE + 9);
    }
    expect_same_head(world_head(worlds[1]), world_head(worlds[0]));
    world_close(worlds[0]);
    world_close(worlds[1]);
    free(memory);
}

/* Goal: when all members of the deciding group have lost their keys, the chain goes on, and the
 * validators name a new deciding account that acts after the time to object. */
static void validators_replace_a_group_whose_members_are_gone(void **state)
{
    (void)state;
    struct world *world = groups_world_new();
    world->genesis.groups[world->genesis.groups_count++] = rule_of(2, 0, 3);
    world->genesis.operator_account = rule_id(&world->genesis.groups[0]);
    cr_ledger_start_genesis(world->ledger);
    const struct cr_op raises = {.type = CR_OP_VALIDATOR, .to = test_validator_id(0), .amount = 11};
    const struct cr_op names = {.type = CR_OP_DECIDER, .to = test_account(7)};
    const struct draft raise = draft_of(world, cr_validators_group(), raises);
    const struct draft takeover = draft_of(world, cr_validators_group(), names);
    assert_false(seats_propose(world, 3, &raise));
    assert_int_equal(get_proposal(world, &raise).last_result, CR_RESULT_NOT_OPERATOR);
    assert_true(seats_propose(world, 3, &takeover));
    for (uint32_t i = 0; i <= 8; i++) {
        assert_int_equal(send_op(world, 7, raises), CR_RESULT_NOT_OPERATOR);
        end_epoch(world);
    }
    assert_int_equal(send_op(world, 7, raises), CR_RESULT_OK);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_are_as_documented),
        cmocka_unit_test(bad_rules_are_refused),
        cmocka_unit_test(a_group_is_not_its_own_member),
        cmocka_unit_test(the_largest_group_reaches_its_threshold),
        cmocka_unit_test(nothing_signs_for_a_group),
        cmocka_unit_test(validators_follow_the_running_epoch),
        cmocka_unit_test(validators_need_a_quorum),
        cmocka_unit_test(validators_act_after_protocol_1),
        cmocka_unit_test(validators_replace_a_group_whose_members_are_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
