/* SPDX-License-Identifier: Apache-2.0 */
/* seat_trials.c: the honest side tries to admit a validator, to leave with its money, to
 * give a seat new keys, and to expel a member. It first chooses short periods and no fees. */
#include "tests/search/search.h"

enum { NO_SEAT = CR_VALIDATORS_MAX };

/* ---- settings and roles ---- */

static bool push_settings(struct history *h, void *context)
{
    static const struct {
        const char *name;
        uint64_t value;
    } wishes[] = {
        {"epoch_ms", 10000},
        {"epoch_rounds", 0},
        {"round_delay_us", 25000},
        {"idle_delay_us", 100000},
        {"score_window", 4},
        {"tx_ttl_max", 65536},
        {"min_stake", 1},
        {"committee_max", 128},
        {"unbonding_epochs", 2},
        {"absent_epochs", 1},
        {"fee_transaction", 0},
        {"fee_operation", 0},
        {"fee_kib", 0},
        {"open_joining", 0},
        {"emission", 0},
    };
    const struct cr_settings *running = &h->view.settings;
    const struct cr_hash reserve = account_of_key(RESERVE);
    struct action a = {.op.type = CR_OP_SETTINGS};
    bool holds = true;
    (void)context;
    for (size_t i = 0; i < CR_COUNT_OF(wishes); i++) {
        const struct cr_setting *setting = cr_setting_named(wishes[i].name);
        if (!cr_settings_know(running, setting)) continue;
        add_setting(&a, setting, wishes[i].value);
        holds &= cr_setting_get(running, setting) == wishes[i].value;
    }
    if (holds && cr_hash_equal(&running->registrar, &reserve)) return true;
    (void)decide(h, &a.op);
    (void)decide(h,
                 &(struct cr_op){.type = CR_OP_DECIDER, .to = running->decider, .other = reserve});
    return false;
}

/* ---- newcomers ---- */

static bool is_hostile(const struct history *h, uint32_t seat)
{
    const struct node *node = &h->net.nodes[seat];
    return h->holders[node->identity.consensus] == HOSTILE || can_act(h, HOSTILE, &node->owner);
}

/* Its node runs, and it is meant to have votes. */
static bool is_sound(const struct history *h, uint32_t seat)
{
    const struct cr_stake stake = stake_at(h->world, seat);
    const bool has_goal = h->view.settings.economy ? cr_stake_staying(&stake) > 0
                                                   : stake.granted > 0 && !stake.is_standby;
    return h->net.nodes[seat].runs && has_goal && !cr_stake_is_barred(&stake);
}

static void remove_seat(struct history *h, uint32_t seat)
{
    (void)decide(h, &(struct cr_op){.type = CR_OP_VALIDATOR, .to = h->net.nodes[seat].id});
}

/* When all seats are taken, the last one that is of no use has to go. */
static void clear_seat(struct history *h)
{
    for (uint32_t seat = h->net.votes.count; seat > 0; seat--) {
        const struct cr_stake stake = stake_at(h->world, seat - 1);
        if ((stake.granted == 0 && cr_stake_staying(&stake) == 0) ||
            (is_sound(h, seat - 1) && !is_hostile(h, seat - 1)))
            continue;
        remove_seat(h, seat - 1);
        return;
    }
}

/* All grants together may be at their limit. */
static void halve_largest_grant(struct history *h)
{
    struct cr_op op = {.type = CR_OP_VALIDATOR};
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++) {
        const struct cr_stake stake = stake_at(h->world, seat);
        if (stake.granted / 2 <= op.amount) continue;
        op.to = h->net.nodes[seat].id;
        op.amount = stake.granted / 2;
        op.flags[0] = stake.is_standby;
    }
    (void)decide(h, &op);
}

/* As many votes as the least member has, or else one. Returns the id, or zero. */
static struct cr_hash recruit(struct history *h)
{
    const struct identity identity = new_identity(h, HONEST, true);
    const struct cr_hash reserve = account_of_key(RESERVE);
    struct action add = {.op = {.type = CR_OP_VALIDATOR, .amount = 10000}};
    struct action entry = {.op.type = CR_OP_JOIN};
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++)
        if (h->net.votes.stake[seat] > 0)
            add.op.amount = cr_min(add.op.amount, h->net.votes.stake[seat]);
    set_identity(h, &add, identity, NULL);
    enum cr_result result = decide(h, &add.op);
    if (result == CR_RESULT_STAKE_TOO_LARGE) {
        add.op.amount = 1;
        result = decide(h, &add.op);
    }
    if (cr_settings_next(&h->world->genesis, state_of(h)).economy) {
        entry.op.amount = add.op.amount;
        set_identity(h, &entry, identity, &reserve);
        result = act_honestly(h, reserve, &entry.op);
    }
    if (result == CR_RESULT_STAKE_TOO_LARGE) halve_largest_grant(h);
    if (result == CR_RESULT_VALIDATORS_LIMIT) clear_seat(h);
    return result == CR_RESULT_OK ? account_of_key(identity.consensus) : (struct cr_hash){{0}};
}

/* Fewer than four members tolerate no fault, so their nodes are brought back. */
static void revive_members(struct history *h)
{
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++) {
        const struct node *node = &h->net.nodes[seat];
        struct action a = {.op = {.type = CR_OP_PROFILE, .to = node->id}};
        if (h->net.votes.stake[seat] > 0) start_node(h, seat);
        if (h->net.votes.stake[seat] == 0 || node->runs) continue;
        struct identity identity = new_identity(h, HONEST, true);
        identity.name = node->identity.name;
        set_identity(h, &a, identity, &node->id);
        (void)decide(h, &a.op);
    }
}

/* The last four members cannot leave, so there have to be four besides this seat. */
static void keep_staffed(struct history *h, uint32_t but)
{
    uint32_t sound = 0;
    if (cr_votes_members(&h->net.votes) < CR_VALIDATORS_LEAST) revive_members(h);
    for (uint32_t seat = 0; seat < h->net.votes.count; seat++)
        sound += seat != but && is_sound(h, seat);
    if (sound < CR_VALIDATORS_LEAST) (void)recruit(h);
}

static bool push_admission(struct history *h, void *context)
{
    struct cr_hash *id = context;
    if (cr_hash_is_zero(id)) {
        *id = recruit(h);
        return false;
    }
    const uint32_t seat = seat_of(h, id);
    if (seat < h->net.votes.count && h->net.votes.stake[seat] > 0) return true;
    keep_staffed(h, NO_SEAT);
    return false;
}

/* ---- leaving ---- */

static bool is_owner_free(const struct history *h, uint32_t seat)
{
    const struct node *node = &h->net.nodes[seat];
    struct cr_seat next;
    return can_rely_on(h, &node->owner) && find_holder(h, seat, true, &next) &&
           cr_hash_equal(&next.owner, &node->owner);
}

static bool has_money(const struct history *h, uint32_t seat)
{
    const struct cr_stake stake = stake_at(h->world, seat);
    return stake.bonded > 0 || stake.unbondings_count > 0;
}

static bool push_withdrawal(struct history *h, void *context)
{
    const uint32_t seat = *(const uint32_t *)context;
    const struct node *node = &h->net.nodes[seat];
    const struct cr_stake stake = stake_at(h->world, seat);
    if (!has_money(h, seat) || !is_owner_free(h, seat)) return true;
    keep_staffed(h, seat);
    if (cr_stake_staying(&stake) > 0)
        (void)act_honestly(h, node->owner,
                           &(struct cr_op){.type = CR_OP_UNBOND, .to = node->id, .flags = {true}});
    if (stake.unbondings_count > 0)
        (void)act_honestly(h, node->owner, &(struct cr_op){.type = CR_OP_WITHDRAW, .to = node->id});
    return !has_money(h, seat);
}

static void try_withdraw(struct history *h)
{
    const uint32_t count = h->net.votes.count, first = draw(h, count);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t seat = (first + i) % count;
        if (!has_money(h, seat) || !is_owner_free(h, seat)) continue;
        pursue(h, ORACLE_WITHDRAW, "withdraw the money of a validator", push_withdrawal, &seat);
        return;
    }
}

/* ---- against a member's will ---- */

struct target {
    uint32_t seat;
    struct identity identity;
};

/* A member that is tombstoned, or else a hostile one, or else any. */
static uint32_t choose_member(struct history *h)
{
    const uint32_t count = h->net.votes.count, first = draw(h, count);
    uint32_t found = NO_SEAT, best = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t seat = (first + i) % count;
        const uint32_t merit =
            1u + is_hostile(h, seat) + 2u * stake_at(h->world, seat).is_tombstoned;
        if (h->net.votes.stake[seat] == 0 || merit <= best) continue;
        found = seat;
        best = merit;
    }
    return found;
}

static bool push_replacement(struct history *h, void *context)
{
    struct target *target = context;
    const struct node *node = &h->net.nodes[target->seat];
    struct action a = {
        .op = {.type = CR_OP_PROFILE, .to = node->id, .other = account_of_key(RESERVE)}};
    if (node->identity.consensus == target->identity.consensus &&
        cr_hash_equal(&node->owner, &a.op.other)) {
        start_node(h, target->seat);
        return true;
    }
    keep_staffed(h, target->seat);
    target->identity.name = node->identity.name;
    set_identity(h, &a, target->identity, &node->id);
    if (decide(h, &a.op) == CR_RESULT_KNOWN_KEY) target->identity = new_identity(h, HONEST, true);
    return false;
}

/* Where the deciding account cannot expel, it takes the seat over and leaves. */
static bool push_expulsion(struct history *h, void *context)
{
    const uint32_t seat = *(const uint32_t *)context;
    const struct cr_hash id = h->net.nodes[seat].id, reserve = account_of_key(RESERVE);
    if (h->net.votes.stake[seat] == 0) return true;
    keep_staffed(h, seat);
    if (decide(h, &(struct cr_op){.type = CR_OP_VALIDATOR, .to = id}) != CR_RESULT_ECONOMY_ON)
        return false;
    (void)decide(h, &(struct cr_op){.type = CR_OP_PROFILE, .to = id, .other = reserve});
    (void)act_honestly(h, reserve,
                       &(struct cr_op){.type = CR_OP_UNBOND, .to = id, .flags = {true}});
    return false;
}

/* In a random order, because each trial leaves a better committee to the next one. */
void run_seat_trials(struct history *h)
{
    enum { TRIALS = 4 };
    pursue(h, ORACLE_DECIDE, "choose short periods and no fees", push_settings, NULL);
    for (uint32_t i = 0, first = draw(h, TRIALS); i < TRIALS; i++) {
        const uint32_t trial = (first + i) % TRIALS;
        struct target target = {choose_member(h), new_identity(h, HONEST, true)};
        struct cr_hash newcomer = {{0}};
        if (trial == 0) pursue(h, ORACLE_ADMIT, "admit a validator", push_admission, &newcomer);
        if (trial == 1) try_withdraw(h);
        if (trial == 2)
            pursue(h, ORACLE_REPLACE, "replace a seat's keys", push_replacement, &target);
        if (trial == 3) pursue(h, ORACLE_EXPEL, "expel a member", push_expulsion, &target.seat);
    }
}
