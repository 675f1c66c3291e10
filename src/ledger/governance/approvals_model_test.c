/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the ledger does what docs/spec/groups.md says, for any members, weights, thresholds and
 * nesting. Method: a model of plain arrays predicts every result and position of seeded random
 * commits, and the proposals that are left after each. */
#include "ledger/testing/groups.h"

enum {
    SEEDS = 40,
    COMMITS = 100,
    GROUPS = 4,
    ACTORS = PEOPLE + GROUPS, /* people first */
    PROPOSALS_MAX = 1024,
    OPS_MAX = 6,
    STEPS_MAX = 3 * (1 + CR_EXECUTIONS_MAX), /* results of a commit */
};

struct rule {
    uint32_t threshold, weights[ACTORS];
};

struct action {
    enum { PAY, CHANGE, PROPOSE, APPROVE, WITHDRAW, ACTIONS } kind;
    uint32_t number; /* an amount, or a proposal */
    struct rule rule;
};

struct proposal {
    enum { ABSENT, OPEN, EXECUTED, FAILED } state; /* OPEN until it is deleted */
    uint32_t group, proposer;
    uint64_t valid_until;
    bool approved[ACTORS], proposed[ACTORS];
    uint32_t since[ACTORS]; /* orders the approvals */
    enum cr_result last_result;
    struct action action;
    struct draft draft;
};

struct step {
    struct cr_hash id;
    uint32_t count;
    enum cr_result results[OPS_MAX];
};

static struct {
    struct world *world;
    struct cr_prng prng;
    uint64_t commit; /* the coming one */
    struct cr_hash ids[ACTORS];
    struct rule rules[ACTORS];
    uint32_t balances[ACTORS];
    uint32_t proposals_count, steps_count, queue_count, approvals_count;
    struct proposal proposals[PROPOSALS_MAX];
    struct step steps[STEPS_MAX];
    uint32_t queue[OPS_MAX + CR_EXECUTIONS_MAX];
} m;

static struct {
    uint32_t results[CR_RESULTS_END], failed, nested, cut_off, expired, withdrawn, passed;
} seen;

static uint32_t below(uint32_t bound)
{
    return (uint32_t)(cr_prng_next(&m.prng) % bound);
}

/* ---- the model ---- */

static uint32_t weight_of(const struct proposal *p)
{
    uint32_t weight = 0;
    for (uint32_t a = 0; a < ACTORS; a++)
        weight += p->approved[a] ? m.rules[p->group].weights[a] : 0;
    return weight;
}

static bool is_open(const struct proposal *p)
{
    return p->state == OPEN && p->valid_until >= m.commit;
}

static bool has_place(uint32_t actor)
{
    uint32_t open = 0;
    for (uint32_t i = 0; i < m.proposals_count; i++)
        open += m.proposals[i].state == OPEN && m.proposals[i].proposer == actor;
    return open < 16;
}

static enum cr_result model_open(uint32_t actor, struct proposal *p)
{
    if (p->valid_until < m.commit) return CR_RESULT_BAD_PROPOSAL;
    if (m.rules[p->group].weights[actor] == 0) return CR_RESULT_NOT_MEMBER;
    if (p->state != ABSENT) return CR_RESULT_OK;
    if (!has_place(actor)) return CR_RESULT_TOO_MANY;
    p->state = OPEN;
    p->proposer = actor;
    memset(p->approved, 0, sizeof p->approved);
    memset(p->proposed, 0, sizeof p->proposed);
    return CR_RESULT_OK;
}

static void model_give_up(struct proposal *p)
{
    uint32_t heir = ACTORS;
    p->approved[p->proposer] = p->proposed[p->proposer] = false;
    for (uint32_t a = 0; a < ACTORS && is_open(p); a++)
        if (p->proposed[a] && has_place(a) && (heir == ACTORS || p->since[a] < p->since[heir]))
            heir = a;
    p->proposer = heir;
    if (heir == ACTORS) p->state = ABSENT;
    seen.withdrawn += heir == ACTORS;
    seen.passed += heir < ACTORS;
}

static enum cr_result model_vote(uint32_t actor, const struct action *action)
{
    struct proposal *p = &m.proposals[action->number];
    const enum cr_result result = action->kind == PROPOSE ? model_open(actor, p) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    if (action->kind == WITHDRAW && p->state == OPEN && p->proposer == actor) {
        model_give_up(p);
        return CR_RESULT_OK;
    }
    if (!is_open(p)) return CR_RESULT_NO_SUCH_PROPOSAL;
    if (m.rules[p->group].weights[actor] == 0) return CR_RESULT_NOT_MEMBER;
    if (!p->approved[actor]) p->since[actor] = m.approvals_count++;
    p->approved[actor] = action->kind != WITHDRAW;
    p->proposed[actor] = p->approved[actor] && (p->proposed[actor] || action->kind == PROPOSE);
    if (p->approved[actor]) m.queue[m.queue_count++] = action->number;
    return CR_RESULT_OK;
}

static enum cr_result model_act(uint32_t actor, const struct action *action)
{
    if (action->kind == CHANGE) {
        if (action->rule.weights[actor] > 0) return CR_RESULT_BAD_GROUP;
        m.rules[actor] = action->rule;
        return CR_RESULT_OK;
    }
    if (action->kind != PAY) return model_vote(actor, action);
    if (action->number > m.balances[actor]) return CR_RESULT_OVERDRAFT;
    m.balances[actor] -= action->number;
    m.balances[PEOPLE] += action->number;
    return CR_RESULT_OK;
}

static void model_execute(uint32_t approved_by_person)
{
    uint32_t executions = 0;
    for (uint32_t i = 0; i < m.queue_count; i++) {
        struct proposal *p = &m.proposals[m.queue[i]];
        if (!is_open(p) || weight_of(p) < m.rules[p->group].threshold) continue;
        seen.cut_off += executions == 4;
        if (executions++ == 4) return;
        p->last_result = model_act(p->group, &p->action);
        seen.failed += p->last_result != CR_RESULT_OK;
        p->state = FAILED;
        if (p->last_result != CR_RESULT_OK) continue;
        seen.nested += i >= approved_by_person;
        p->state = EXECUTED;
        m.steps[m.steps_count++] = (struct step){.id = p->draft.id, .count = 1};
    }
}

/* ---- random input ---- */

static struct rule random_rule(uint32_t actors)
{
    struct rule rule = {0};
    uint32_t total = 0;
    rule.weights[below(PEOPLE)] = 1;
    for (uint32_t a = 0; a < actors; a++) {
        if (below(3) > 0) rule.weights[a] = 1 + below(3);
        total += rule.weights[a];
    }
    rule.threshold = 1 + below(1 + below(1 + below(total)));
    return rule;
}

static struct cr_genesis_group encode_rule(const struct rule *rule)
{
    struct cr_genesis_group encoded = {.threshold = rule->threshold};
    for (uint32_t a = 0; a < ACTORS; a++)
        if (rule->weights[a] > 0) rule_add(&encoded, m.ids[a], rule->weights[a]);
    return encoded;
}

/* Valid until the next call. */
static struct cr_op encode_action(const struct action *action)
{
    static struct cr_genesis_group rule;
    if (action->kind == PAY)
        return (struct cr_op){
            .type = CR_OP_TRANSFER, .to = m.ids[PEOPLE], .amount = action->number};
    if (action->kind == CHANGE) {
        rule = encode_rule(&action->rule);
        return op_change(&rule);
    }
    const struct draft *draft = &m.proposals[action->number].draft;
    return action->kind == PROPOSE ? op_propose(draft)
                                   : op_approve(draft->id, action->kind == WITHDRAW);
}

static uint32_t recent_proposal(void)
{
    return m.proposals_count - 1 - below((uint32_t)cr_min(m.proposals_count, 1 + below(40)));
}

static uint32_t draft_proposal(uint32_t ttl_max)
{
    struct action action = {.kind = m.proposals_count == 0 ? PAY : below(ACTIONS),
                            .number = below(3)};
    if (action.kind == CHANGE) action.rule = random_rule(ACTORS);
    if (action.kind >= PROPOSE) action.number = recent_proposal();
    const uint32_t group = PEOPLE + below(GROUPS);
    const struct cr_tx fields = draft_fields(m.world, m.ids[group], below(ttl_max));
    const struct cr_op op = encode_action(&action);
    assert_true(m.proposals_count < PROPOSALS_MAX);
    m.proposals[m.proposals_count] = (struct proposal){.group = group,
                                                       .valid_until = fields.valid_until_commit,
                                                       .action = action,
                                                       .draft = draft_with(&fields, &op, 1)};
    return m.proposals_count++;
}

static struct action random_action(uint32_t ttl_max)
{
    const uint32_t dice = m.proposals_count == 0 ? 0 : below(20);
    if (dice < 5) return (struct action){.kind = PROPOSE, .number = draft_proposal(ttl_max)};
    if (dice < 6) return (struct action){.kind = PAY, .number = below(3)};
    return (struct action){.kind = dice < 9    ? PROPOSE
                                   : dice < 17 ? APPROVE
                                               : WITHDRAW,
                           .number = recent_proposal()};
}

static void add_transaction(uint32_t ttl_max)
{
    const uint32_t person = below(PEOPLE);
    struct step *step = &m.steps[m.steps_count++];
    step->count = 1 + below(OPS_MAX);
    m.queue_count = 0;
    tx_begin(m.world, person, CR_TX_INDEPENDENT);
    for (uint32_t i = 0; i < step->count; i++) {
        const struct action action = random_action(ttl_max);
        const struct cr_op op = encode_action(&action);
        cr_tx_add(&m.world->builder, &op);
        step->results[i] = model_act(person, &action);
        seen.results[step->results[i]]++;
    }
    step->id = tx_end(m.world);
    model_execute(m.queue_count);
}

/* ---- comparing ---- */

static void expect_steps(void)
{
    assert_int_equal(m.world->results_count, m.steps_count);
    for (uint32_t i = 0; i < m.steps_count; i++) {
        assert_true(cr_hash_equal(&m.world->results[i].id, &m.steps[i].id));
        assert_int_equal(m.world->results[i].position, i);
        expect_ops(m.world, i, m.steps[i].count, m.steps[i].results);
    }
}

static void expect_proposal(const struct proposal *p)
{
    const struct cr_state *state = &m.world->host.state;
    struct cr_group_proposal stored, listed;
    uint32_t approvals = 0;
    assert_int_equal(cr_proposals_find(state, &p->draft.id, &stored), p->state != ABSENT);
    if (p->state == ABSENT) return;
    for (uint32_t a = 0; a < ACTORS; a++)
        approvals += p->approved[a];
    assert_int_equal(stored.approvals_count, approvals);
    assert_int_equal(stored.last_result, p->last_result);
    assert_int_equal(stored.executed_at > 0, p->state == EXECUTED);
    if (p->state != OPEN) return;
    assert_true(cr_proposals_find_open(state, stored.slot, &listed));
    assert_true(cr_hash_equal(&listed.id, &stored.id));
}

static void run_commit(uint32_t ttl_max)
{
    uint64_t open = 0;
    m.commit = world_head(m.world)->index + 1;
    m.steps_count = 0;
    for (uint32_t i = below(4); i > 0; i--)
        add_transaction(ttl_max);
    m.world->closing = below(10) == 0;
    for (uint32_t i = 0; m.world->closing && i < m.proposals_count; i++) {
        struct proposal *p = &m.proposals[i];
        if (p->state == OPEN && !is_open(p)) p->state = ABSENT, seen.expired++;
    }
    world_commit(m.world);
    expect_steps();
    for (uint32_t i = 0; i < m.proposals_count; i++) {
        expect_proposal(&m.proposals[i]);
        open += m.proposals[i].state == OPEN;
    }
    assert_int_equal(cr_proposals_count_open(&m.world->host.state), open);
}

static void run_seed(uint32_t seed)
{
    m.world = groups_world_new();
    m.world->genesis.protocol = test_protocol_of(seed);
    cr_ledger_start_genesis(m.world->ledger);
    m.world->unchecked = true;
    m.prng = cr_prng_stream(17, 1, seed);
    m.proposals_count = 0;
    for (uint32_t a = 0; a < ACTORS; a++) {
        m.balances[a] = a < PEOPLE ? WORLD_BALANCE : 0;
        m.ids[a] = test_account(a);
        if (a < PEOPLE) continue;
        m.rules[a] = random_rule(a);
        const struct cr_genesis_group rule = encode_rule(&m.rules[a]);
        m.ids[a] = create_group(m.world, &rule);
    }
    for (uint32_t i = 0; i < COMMITS; i++)
        run_commit(seed % 2 == 0 ? 20 : 2000);
    cr_ledger_check(m.world->ledger);
    world_close(m.world);
}

static void ledger_agrees_with_the_model(void **state)
{
    (void)state;
    for (uint32_t seed = 0; seed < SEEDS; seed++)
        run_seed(seed);
    assert_true(seen.failed > 0 && seen.nested > 0 && seen.cut_off > 0);
    assert_true(seen.expired > 0 && seen.withdrawn > 0 && seen.passed > 0);
    for (uint32_t result = CR_RESULT_NOT_MEMBER; result <= CR_RESULT_NO_SUCH_PROPOSAL; result++)
        assert_true(seen.results[result] > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(ledger_agrees_with_the_model)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
