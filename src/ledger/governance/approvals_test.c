/* SPDX-License-Identifier: Apache-2.0 */
/* Proposals from PROPOSE to their execution or expiry. */
#include "ledger/entry.h"
#include "ledger/testing/groups.h"

static struct cr_op op_put(const char *key)
{
    return (struct cr_op){
        .type = CR_OP_PUT, .key = (const uint8_t *)key, .key_bytes = (uint32_t)strlen(key)};
}

static struct cr_op op_pay(struct cr_hash to, uint64_t amount)
{
    return (struct cr_op){.type = CR_OP_TRANSFER, .to = to, .amount = amount};
}

static bool is_stored(const struct world *world, const struct draft *draft)
{
    struct cr_group_proposal proposal;
    return cr_proposals_find(&world->host.state, &draft->id, &proposal);
}

static void end_epoch(struct world *world)
{
    world->closing = true;
    world_commit(world);
}

/* The state root once the RECENT entries have expired. */
static struct cr_hash quiet_root(struct world *world)
{
    world_skip_to(world, world_head(world)->index + WORLD_TTL + 1);
    return world_head(world)->state_root;
}

static void expect_root(struct world *world, struct cr_hash expected)
{
    const struct cr_hash root = quiet_root(world);
    assert_true(cr_hash_equal(&root, &expected));
}

/* Goal: an executed proposal is a transaction like any other, between its last approval and what
 * follows. Method: a commit with the approval and another write of the same record. */
static void an_execution_takes_the_next_position(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(2, 0, 3);
    const struct draft draft = draft_of(world, create_group(world, &rule), op_put("k"));
    const struct cr_op op = op_approve(draft.id, false);
    assert_int_equal(propose(world, 0, &draft), 0);
    assert_int_equal(approve(world, 0, &draft), 0); /* the same member counts once */
    const struct cr_ledger_head before = *world_head(world);
    tx_begin(world, 1, 0);
    cr_tx_add(&world->builder, &op);
    tx_end(world);
    tx_begin(world, 1, 0);
    tx_put(world, "k", "mine");
    tx_end(world);
    world_commit(world);

    assert_int_equal(world->results_count, 3);
    assert_true(cr_hash_equal(&world->results[1].id, &draft.id) && world->results[1].authentic);
    for (uint32_t i = 0; i < 3; i++)
        assert_int_equal(world->results[i].position, i);
    assert_int_equal(world->results[2].result, CR_RESULT_NOT_OWNER);
    assert_int_equal(world_head(world)->txs_count, before.txs_count + 3);
    assert_int_equal(world_head(world)->log.size, before.log.size + 3);

    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECENT, draft.id.bytes, CR_HASH_BYTES);
    struct cr_state_value value;
    struct cr_entry_recent recent;
    assert_true(world->host.state.get(world->host.state.context, &key, &value));
    assert_int_equal(cr_entry_decode_recent(value.bytes, value.count, &recent), CR_OK);
    assert_int_equal(recent.position, 1);
    assert_int_equal(recent.valid_until_commit, before.index + 1 + WORLD_TTL);
    world_close(world);
}

/* Goal: an executed proposal is never executed again, and stays with its approvals after its last
 * valid commit. An open one is deleted at the end of that epoch. */
static void only_open_proposals_expire(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(2, 0, 3);
    const struct cr_hash group = create_group(world, &rule);
    const struct cr_op op = op_put("k");
    struct cr_tx fields = draft_fields(world, group, 3);
    const struct draft open = draft_with(&fields, &op, 1);
    propose(world, 0, &open);
    world_skip_to(world, fields.valid_until_commit);
    assert_int_equal(send_op(world, 1, op_approve(open.id, false)), CR_RESULT_NO_SUCH_PROPOSAL);
    end_epoch(world);
    assert_false(is_stored(world, &open));
    assert_int_equal(cr_proposals_count_open(&world->host.state), 0);

    fields = draft_fields(world, group, 30);
    const struct draft done = draft_with(&fields, &op, 1);
    const uint64_t first = world_head(world)->index + 1;
    propose(world, 0, &done);
    assert_int_equal(approve(world, 2, &done), 1);
    (void)quiet_root(world);
    assert_int_equal(send_op(world, 1, op_propose(&done)), CR_RESULT_NO_SUCH_PROPOSAL);
    assert_int_equal(send_op(world, 1, op_approve(done.id, false)), CR_RESULT_NO_SUCH_PROPOSAL);
    assert_int_equal(send_op(world, 0, op_approve(done.id, true)), CR_RESULT_NO_SUCH_PROPOSAL);
    world_skip_to(world, fields.valid_until_commit + 2);
    end_epoch(world);
    const struct cr_group_proposal kept = get_proposal(world, &done);
    assert_int_equal(kept.executed_at, first + 1);
    assert_int_equal(kept.approvals_count, 2);
    assert_int_equal(kept.approvals[0].commit_index, first);
    assert_int_equal(kept.approvals[1].commit_index, first + 1);
    world_close(world);
}

/* Goal: a failed execution has no position and no effect, and no later approval repeats it. Method:
 * operations of both kinds succeed before an overdraft, which money heals afterwards. */
static void a_failed_execution_ends_the_proposal(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(1, 0, 2), other = rule_of(1, 4, 2);
    const struct cr_hash group = create_group(world, &rule);
    const struct cr_op ops[] = {op_put("k"), cr_groups_op_of(&other), op_change(&other),
                                op_pay(test_account(5), 1)};
    const struct cr_tx fields = draft_fields(world, group, 40);
    const struct draft draft = draft_with(&fields, ops, CR_COUNT_OF(ops));
    const uint64_t logged = world_head(world)->log.size;
    assert_int_equal(propose(world, 0, &draft), 0);
    assert_int_equal(world_head(world)->log.size, logged + 1);
    assert_int_equal(get_proposal(world, &draft).last_result, CR_RESULT_OVERDRAFT);
    assert_int_equal(cr_proposals_count_open(&world->host.state), 0);
    world_expect(world, "k", NULL, 0, 0);

    EXPECT(send_op(world, 7, op_pay(group, 1)), OK);
    EXPECT(send_op(world, 1, op_approve(draft.id, false)), NO_SUCH_PROPOSAL);
    EXPECT(send_op(world, 0, op_approve(draft.id, true)), NO_SUCH_PROPOSAL);
    EXPECT(send_op(world, 0, op_propose(&draft)), NO_SUCH_PROPOSAL);
    const struct cr_tx later = draft_fields(world, group, 40);
    const struct draft again = draft_with(&later, ops, CR_COUNT_OF(ops));
    assert_int_equal(propose(world, 0, &again), 1);
    assert_int_equal(world_balance(world, 5), WORLD_BALANCE + 1);
    world_close(world);
}

/* Goal: the approvals of others do not keep a proposal open, but another member's PROPOSE does. */
static void the_proposer_ends_its_proposal(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(4, 0, 4);
    const struct draft draft = draft_of(world, create_group(world, &rule), op_put("k"));
    const struct cr_hash before = quiet_root(world), heir = test_account(2);
    propose(world, 0, &draft);
    approve(world, 1, &draft);
    propose(world, 2, &draft);
    EXPECT(send_op(world, 0, op_approve(draft.id, true)), OK);
    const struct cr_group_proposal passed = get_proposal(world, &draft);
    assert_true(cr_hash_equal(&passed.proposer, &heir));
    assert_int_equal(passed.approvals_count, 2);
    EXPECT(send_op(world, 2, op_approve(draft.id, true)), OK);
    expect_root(world, before);
    world_close(world);
}

/* Goal: neither many commits nor few change how long a proposal is open. */
static void a_proposal_lives_for_a_time(void **state)
{
    (void)state;
    enum { EPOCHS = 120 };
    struct world *world = groups_world_new();
    chain_set(world, "proposal_ttl_ms", (uint64_t)EPOCHS * WORLD_EPOCH_MS);
    cr_ledger_start_genesis(world->ledger);
    const struct cr_genesis_group rule = rule_of(3, 0, 3);
    const struct cr_tx fields = draft_fields(world, create_group(world, &rule), INT64_MAX / 2);
    const struct cr_op op = op_put("k");
    const struct draft draft = draft_with(&fields, &op, 1);
    world->unchecked = true;
    propose(world, 0, &draft);
    for (uint32_t i = 0; i < EPOCHS; i++)
        end_epoch(world);
    assert_int_equal(approve(world, 1, &draft), 0);
    EXPECT(send_op(world, 2, op_approve(draft.id, false)), NO_SUCH_PROPOSAL);
    end_epoch(world);
    assert_false(is_stored(world, &draft));
    world_close(world);
}

/* Goal: operations cost the same through a group of one, and also if they fail. */
static void a_group_pays_for_its_operations(void **state)
{
    (void)state;
    struct world *world = groups_world_new();
    chain_set(world, "economy", 1);
    chain_set(world, "fee_operation", 10);
    cr_ledger_start_genesis(world->ledger);
    const struct cr_genesis_group rule = rule_of(1, 1, 1);
    const struct cr_hash group = create_group(world, &rule);
    const struct cr_op ops[] = {op_put("a"), op_put("b"), op_pay(test_account(5), 21)};
    static const enum cr_result results[] = {CR_RESULT_OVERDRAFT, CR_RESULT_OK,
                                             CR_RESULT_FEE_UNPAID};
    EXPECT(send_op(world, 7, op_pay(group, 30 + 20)), OK);
    for (uint32_t i = 0; i < CR_COUNT_OF(results); i++) {
        const struct cr_tx fields = draft_fields(world, group, 40);
        const struct draft draft = draft_with(&fields, ops, 3 - i);
        (void)propose(world, 1, &draft);
        assert_int_equal(get_proposal(world, &draft).last_result, results[i]);
    }
    world_close(world);
}

/* Goal: an approval in a transaction that fails neither counts nor executes anything. */
static void an_aborted_approval_executes_nothing(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(1, 0, 1);
    const struct draft draft = draft_of(world, create_group(world, &rule), op_put("k"));
    const struct cr_hash before = quiet_root(world);
    const struct cr_op op = op_propose(&draft);
    tx_begin(world, 0, 0);
    cr_tx_add(&world->builder, &op);
    tx_transfer(world, 1, WORLD_BALANCE + 1);
    assert_int_equal(tx_run(world), CR_RESULT_OVERDRAFT);
    expect_root(world, before);
    world_close(world);
}

/* Goal: a removed member has no weight and no say, but its proposals stay open for the others; a
 * change of the rule alone executes nothing. */
static void approvals_are_counted_anew(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(2, 0, 3), without_0 = rule_of(2, 1, 3),
                                  easy = rule_of(1, 1, 3);
    const struct cr_hash group = create_group(world, &rule);
    const struct draft own = draft_of(world, group, op_put("k"));
    const struct draft removal = draft_of(world, group, op_change(&without_0));
    const struct draft easing = draft_of(world, group, op_change(&easy));
    propose(world, 0, &own);
    propose(world, 1, &removal);
    assert_int_equal(approve(world, 2, &removal), 1);
    assert_int_equal(send_op(world, 0, op_approve(own.id, false)), CR_RESULT_NOT_MEMBER);
    assert_int_equal(send_op(world, 0, op_propose(&easing)), CR_RESULT_NOT_MEMBER);
    assert_int_equal(approve(world, 1, &own), 0);
    propose(world, 2, &easing);
    assert_int_equal(approve(world, 3, &easing), 1);
    assert_int_equal(get_proposal(world, &own).executed_at, 0);
    assert_int_equal(approve(world, 1, &own), 1);
    world_close(world);
}

/* Goal: the approvals of former members never keep a member from approving. Method: 130 members in
 * turn approve one proposal, and a heavier one hands their place on. */
static void former_members_make_room(void **state)
{
    (void)state;
    enum { MEMBERS = CR_APPROVALS_MAX + 2 };
    struct world *world = groups_world_new();
    world->genesis.accounts_count = MEMBERS + 1;
    for (uint32_t i = 0; i <= MEMBERS; i++)
        world->genesis.accounts[i].key = test_key(i);
    world->unchecked = true;
    cr_ledger_start_genesis(world->ledger);
    const struct cr_hash founder = test_account(0), chair = test_account(MEMBERS);
    struct cr_genesis_group rule = rule_of(3, 0, 1);
    rule_add(&rule, chair, 3);
    const struct cr_hash group = create_group(world, &rule);
    const struct draft stuck = draft_of(world, group, op_put("k"));
    assert_int_equal(propose(world, 0, &stuck), 0);
    for (uint32_t i = 1; i < MEMBERS; i++) {
        rule = rule_of(3, i, 1);
        rule_add(&rule, founder, 1);
        rule_add(&rule, chair, 3);
        const struct draft change = draft_of(world, group, op_change(&rule));
        assert_int_equal(propose(world, MEMBERS, &change), 1);
        assert_int_equal(approve(world, i, &stuck), 0);
    }
    const struct cr_group_proposal proposal = get_proposal(world, &stuck);
    const struct cr_hash last = test_account(MEMBERS - 1);
    assert_int_equal(proposal.approvals_count, CR_APPROVALS_MAX);
    assert_true(cr_hash_equal(&proposal.approvals[0].account, &founder));
    assert_true(cr_hash_equal(&proposal.approvals[CR_APPROVALS_MAX - 1].account, &last));
    world_close(world);
}

/* Goal: proposals of nested groups execute in a row, four after one transaction; the next approval
 * continues. Method: five groups, each the member of the next, and a proposal in a proposal. */
static void four_executions_follow_one_transaction(void **state)
{
    (void)state;
    enum { DEPTH = CR_EXECUTIONS_MAX + 1 };
    static struct draft drafts[DEPTH];
    struct world *world = groups_world_open();
    struct cr_hash groups[DEPTH];
    for (uint32_t i = 0; i < DEPTH; i++) {
        struct cr_genesis_group rule = rule_of(1, 0, 1);
        if (i > 0) rule_add(&rule, groups[i - 1], 1);
        groups[i] = create_group(world, &rule);
    }
    for (uint32_t i = DEPTH; i-- > 0;)
        drafts[i] =
            draft_of(world, groups[i], i == DEPTH - 1 ? op_put("top") : op_propose(&drafts[i + 1]));
    assert_int_equal(propose(world, 0, &drafts[0]), CR_EXECUTIONS_MAX);
    for (uint32_t i = 0; i < CR_EXECUTIONS_MAX; i++)
        assert_int_equal(get_proposal(world, &drafts[i]).position, i + 1);
    assert_int_equal(get_proposal(world, &drafts[DEPTH - 1]).executed_at, 0);
    assert_int_equal(approve(world, 0, &drafts[DEPTH - 1]), 1);
    world_close(world);
}

/* Goal: a member has 16 open proposals at most, and each way to end one makes room. */
static void the_17th_open_proposal_is_refused(void **state)
{
    (void)state;
    static struct draft drafts[CR_OPEN_PER_PROPOSER_MAX + 4];
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(2, 0, 2);
    const struct cr_hash group = create_group(world, &rule);
    const struct cr_op op = op_put("k");
    for (uint32_t i = 0; i < CR_COUNT_OF(drafts); i++) {
        const struct cr_tx fields = draft_fields(world, group, i == 2 ? 30 : 100);
        drafts[i] = draft_with(&fields, &op, 1);
    }
    uint32_t next = 0;
    while (next < CR_OPEN_PER_PROPOSER_MAX)
        propose(world, 0, &drafts[next++]);
    for (uint32_t way = 0; way < 3; way++) {
        assert_int_equal(send_op(world, 0, op_propose(&drafts[next])), CR_RESULT_TOO_MANY);
        if (way == 0) assert_int_equal(approve(world, 1, &drafts[0]), 1);
        if (way == 1) send_op(world, 0, op_approve(drafts[1].id, true));
        if (way == 2) world_skip_to(world, 32);
        if (way == 2) end_epoch(world);
        propose(world, 0, &drafts[next++]);
    }
    propose(world, 1, &drafts[next]);
    assert_int_equal(cr_proposals_count_open(&world->host.state), CR_OPEN_PER_PROPOSER_MAX + 1);
    world_close(world);
}

static enum cr_result propose_with(struct world *world, const struct cr_tx *fields, uint32_t bytes)
{
    static const uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    struct cr_op op = op_put("k");
    op.value = value;
    op.value_bytes = bytes - draft_with(fields, &op, 1).count;
    const struct draft draft = draft_with(fields, &op, 1);
    assert_int_equal(draft.count, bytes);
    return send_op(world, 0, op_propose(&draft));
}

/* Goal: the limits of a proposal hold exactly: length, time, chain, form and group. */
static void bad_proposals_are_refused(void **state)
{
    (void)state;
    struct world *world = groups_world_open();
    const struct cr_genesis_group rule = rule_of(1, 0, 1);
    const struct cr_hash group = create_group(world, &rule);
    const struct {
        uint64_t ttl;
        uint32_t bytes;
        enum cr_result result;
    } cases[] = {{0, 100, CR_RESULT_OK},
                 {UINT64_MAX, 100, CR_RESULT_BAD_PROPOSAL}, /* one commit too late */
                 {INT64_MAX / 2, 100, CR_RESULT_OK},
                 {1, CR_PROPOSAL_BYTES_MAX, CR_RESULT_OK},
                 {1, CR_PROPOSAL_BYTES_MAX + 1, CR_RESULT_BAD_PROPOSAL}};
    for (uint32_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct cr_tx fields = draft_fields(world, group, cases[i].ttl);
        assert_int_equal(propose_with(world, &fields, cases[i].bytes), cases[i].result);
        assert_int_equal(world->results_count, cases[i].result == CR_RESULT_OK ? 2 : 1);
    }
    struct cr_tx fields = draft_fields(world, group, 9);
    fields.chain[0]++;
    assert_int_equal(propose_with(world, &fields, 100), CR_RESULT_BAD_PROPOSAL);
    fields = draft_fields(world, test_account(0), 9);
    assert_int_equal(propose_with(world, &fields, 100), CR_RESULT_NOT_MEMBER);
    struct draft cut = draft_of(world, group, op_put("k"));
    assert_int_equal(send_op(world, 1, op_propose(&cut)), CR_RESULT_NOT_MEMBER);
    assert_int_equal(send_op(world, 0, op_approve(cut.id, false)), CR_RESULT_NO_SUCH_PROPOSAL);
    cut.count--;
    assert_int_equal(send_op(world, 0, op_propose(&cut)), CR_RESULT_BAD_PROPOSAL);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_execution_takes_the_next_position),
        cmocka_unit_test(only_open_proposals_expire),
        cmocka_unit_test(a_failed_execution_ends_the_proposal),
        cmocka_unit_test(the_proposer_ends_its_proposal),
        cmocka_unit_test(a_proposal_lives_for_a_time),
        cmocka_unit_test(a_group_pays_for_its_operations),
        cmocka_unit_test(an_aborted_approval_executes_nothing),
        cmocka_unit_test(approvals_are_counted_anew),
        cmocka_unit_test(former_members_make_room),
        cmocka_unit_test(four_executions_follow_one_transaction),
        cmocka_unit_test(the_17th_open_proposal_is_refused),
        cmocka_unit_test(bad_proposals_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
