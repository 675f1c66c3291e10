/* SPDX-License-Identifier: Apache-2.0 */
/* steps.c: the random steps of a history. Each history has its own mix of them, in which
 * half of the operations do not occur: so the others meet more often. */
#include "tests/search/search.h"

/* Those below are operations. */
enum step {
    STEP_WAIT = OP_TYPES_END,
    STEP_EPOCH,
    STEP_OUTAGE,
    STEP_STOP,
    STEP_START,
    STEP_THEFT,
    STEP_DEFENCE,
    STEP_HABIT,
    STEPS_END,
};

enum { SET_UP_STEPS = 8 };

struct mix {
    uint32_t weights[STEPS_END];
};

static struct mix draw_mix(struct history *h)
{
    struct mix mix = {0};
    for (uint32_t step = 0; step < STEPS_END; step++)
        if ((step >= OP_TYPES_END || is_op_type(h->plan->protocol, step)) && one_in(h, 2))
            mix.weights[step] = one_in(h, 4) ? 8 : 2;
    mix.weights[STEP_OUTAGE] /= 4;
    mix.weights[STEP_EPOCH] += 12;
    mix.weights[STEP_STOP] *= 2;
    mix.weights[STEP_THEFT] += 2;
    mix.weights[STEP_HABIT] += 2;
    if (!plans_contracts(h)) return mix;
    mix.weights[STEP_WAIT] += 4;
    mix.weights[CR_OP_CODE] += 2;
    mix.weights[CR_OP_DEPLOY] += 6;
    mix.weights[CR_OP_CALL] += 24;
    mix.weights[CR_OP_UPGRADE] += 12;
    return mix;
}

static uint32_t draw_step(struct history *h, const struct mix *mix)
{
    uint32_t total = 0, step = 0;
    for (uint32_t i = 0; i < STEPS_END; i++)
        total += mix->weights[i];
    for (uint32_t left = draw(h, total); left >= mix->weights[step]; step++)
        left -= mix->weights[step];
    return step;
}

/* ---- habits: what the hostile side does after each honest transaction, and before each end of an
 * epoch. The draws are the same each time, but the state and the focus are not. ---- */

static void run_habits(struct history *h)
{
    static const enum cr_op_type types[] = {
        CR_OP_KEY,     CR_OP_KEY,   CR_OP_PROFILE, CR_OP_PROFILE, CR_OP_PROPOSE,
        CR_OP_APPROVE, CR_OP_JOIN,  CR_OP_BOND,    CR_OP_UNBOND,  CR_OP_UNJAIL,
        CR_OP_QUOTA,   CR_OP_LEAVE, CR_OP_PUT,     CR_OP_READY,   CR_OP_TRANSFER};
    const struct cr_prng prng = h->prng;
    const uint32_t sweep = h->sweep;
    h->sweep = 0;
    for (uint32_t i = 0; i < h->habits_count; i++) {
        h->prng = h->habits[i];
        const bool calls = plans_contracts(h) && one_in(h, 4);
        send_random(h, HOSTILE, calls ? CR_OP_CALL : types[draw(h, CR_COUNT_OF(types))]);
    }
    h->prng = prng;
    h->sweep = sweep;
}

/* ---- steps ---- */

/* Now and then an actor repeats itself: with the same choices, or for one target after another. */
static void send_some(struct history *h, enum cr_op_type type)
{
    static const uint32_t counts[] = {2, 2, 2, 4, 4, 4, 7, 7, 17, 17, 50, 130};
    const bool is_decision = type == CR_OP_SETTINGS || type == CR_OP_VALIDATOR ||
                             type == CR_OP_DECIDER || type == CR_OP_PARDON;
    const enum side side = one_in(h, is_decision ? 8 : 2) ? HOSTILE : HONEST;
    uint32_t count = one_in(h, 6) ? counts[draw(h, CR_COUNT_OF(counts))] : 1;
    if (side == HONEST) count = (uint32_t)cr_min(count, 17);
    const bool sweeps = one_in(h, 2);
    const struct cr_prng prng = h->prng;
    for (uint32_t i = 0; i < count; i++) {
        h->prng = prng;
        h->sweep = sweeps ? i : 0;
        send_random(h, side, type);
    }
    h->sweep = 0;
}

static void wait_for(struct history *h, uint32_t rounds, uint64_t outage_ms)
{
    defend_before(h, rounds, outage_ms);
    pass_rounds(h, rounds, outage_ms);
    note(h, "  it is round %u, at %" PRIu64 " ms", h->net.round, h->net.now_ms);
}

static void wait_for_epoch(struct history *h)
{
    const enum pace pace = one_in(h, 16) ? PACE_FROZEN : (enum pace)draw(h, PACE_FROZEN);
    defend_before(h, h->net.rounds - h->net.round, 0);
    finish_epoch(h, pace);
}

static void rob(struct history *h)
{
    const bool needs_guardian = !one_in(h, 3);
    for (uint32_t i = 0; i < 16 && !h->was_robbed && is_judged(h); i++)
        h->was_robbed = steal_key(h, any_account(h), needs_guardian);
}

static void take_step(struct history *h, uint32_t step)
{
    const uint32_t left = h->net.rounds - 1 - h->net.round;
    if (step < OP_TYPES_END) send_some(h, (enum cr_op_type)step);
    if (step == STEP_WAIT) wait_for(h, one_in(h, 4) ? left : draw(h, left + 1), 0);
    if (step == STEP_EPOCH) wait_for_epoch(h);
    if (step == STEP_OUTAGE) wait_for(h, 0, 30 * CR_DAY_MS);
    if (step == STEP_STOP) stop_node(h, any_seat(h));
    if (step == STEP_START) start_node(h, any_seat(h));
    if (step == STEP_THEFT) rob(h);
    if (step == STEP_DEFENCE) defend_victim(h);
    if (step == STEP_HABIT && h->habits_count < HABITS_MAX) h->habits[h->habits_count++] = h->prng;
}

/* The way to the planned protocol, if the decider can take it, and the first contracts. */
static void begin_contracts(struct history *h)
{
    struct action a = {.op.type = CR_OP_SETTINGS};
    if (!is_protocol(h, h->plan->protocol)) {
        add_setting(&a, cr_setting_named("protocol"), h->plan->protocol);
        (void)act_honestly(h, h->view.settings.decider, &a.op);
        wait_for_epoch(h);
    }
    if (!h->plan->deploys_first) deploy_first_contracts(h);
}

void run_steps(struct history *h)
{
    static const enum cr_op_type set_up[] = {CR_OP_ENROL,    CR_OP_ENROL,   CR_OP_KEY,
                                             CR_OP_KEY,      CR_OP_GROUP,   CR_OP_PUT,
                                             CR_OP_TRANSFER, CR_OP_PROFILE, CR_OP_PREFIX};
    h->interfere = run_habits;
    begin_part(h, PARTS + 1);
    const struct mix mix = draw_mix(h);
    const uint32_t count = 2 * SET_UP_STEPS + draw(h, STEPS_MAX - 2 * SET_UP_STEPS);
    uint32_t upgrade_at = draw(h, count);
    if (plans_contracts(h)) upgrade_at = is_protocol(h, h->plan->protocol) ? 0 : upgrade_at / 2;
    if (h->plan->deploys_first) deploy_first_contracts(h);
    for (uint32_t i = 0; i < count; i++) {
        h->signals = !cr_protocol_is_draft(h->plan->protocol) && i >= upgrade_at;
        if (h->plan->omits[i]) continue;
        begin_part(h, i);
        if (plans_contracts(h) && i == upgrade_at)
            begin_contracts(h);
        else if (i < SET_UP_STEPS)
            send_random(h, HONEST, set_up[draw(h, CR_COUNT_OF(set_up))]);
        else
            take_step(h, draw_step(h, &mix));
    }
}
