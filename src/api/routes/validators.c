/* SPDX-License-Identifier: Apache-2.0 */
/* validators.c: the validators of this epoch and, as far as decided, of the next. In protocol 2
 * also their state, reputation and money. */
#include "ledger/epochs/validators.h"

#include "api/request.h"
#include "ledger/draft/periods.h"
#include "ledger/epochs/clock.h"
#include "ledger/governance/seats.h"
#include "ledger/rules.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/stake.h"
#include "wire/features.h"

struct listing {
    const struct cr_genesis *genesis;
    const struct cr_state *state;
    const struct cr_view *view;
    uint64_t epoch;
    struct cr_entry_committee now, next;
    struct cr_economy economy;
    struct cr_replacement replacement;
    uint64_t bonded, unbonding, pending; /* sums over the seats that were described */
};

static void set_number(json_t *json, const char *name, uint64_t number)
{
    json_object_set_new(json, name, json_integer((json_int_t)number));
}

static void set_id(json_t *json, const char *name, const struct cr_hash *id)
{
    json_object_set_new(json, name, cr_json_id(id));
}

/* The end of an epoch frees it, once its time has passed. */
static json_t *describe_unbonding(const struct listing *l, const struct cr_unbonding *u)
{
    const struct cr_settings *settings = &l->view->settings;
    const uint64_t ended_ms = cr_clock_at_end(l->state, u->last_epoch);
    const uint64_t free_ms = ended_ms + settings->unbonding_ms;
    uint64_t free_in = cr_draft_closes_in(settings, u->last_epoch);
    json_t *json = json_pack("{s:I}", "amount", (json_int_t)u->amount);
    if (ended_ms > CR_CLOCK_START_MS) {
        const uint64_t by_time = cr_view_epoch_at(l->view, free_ms - 1);
        free_in = cr_max(u->last_epoch + CR_PUNISHABLE_EPOCHS, by_time) + 1;
        set_number(json, "withdraw_from_ms", cr_view_unix_ms(l->view, free_ms));
    }
    if (u->last_epoch < cr_economy_first_punishable(&l->economy, settings, l->epoch))
        free_in = cr_min(free_in, l->epoch);
    set_number(json, "withdraw_epoch", free_in);
    return json;
}

static json_t *describe_unbondings(const struct listing *l, const struct cr_stake *stake)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < stake->unbondings_count; i++)
        json_array_append_new(list, describe_unbonding(l, &stake->unbondings[i]));
    return list;
}

static void add_money(struct listing *l, const struct cr_stake *stake, json_t *json)
{
    const uint64_t unbonding = cr_stake_unbonding(stake, 0);
    uint64_t slashed = 0;
    for (uint32_t violation = 0; violation < CR_VIOLATIONS; violation++)
        cr_total_add(&slashed, stake->totals.slashed[violation]);
    set_number(json, "bonded", stake->bonded);
    set_number(json, "leaving", stake->leaving);
    set_number(json, "unbonding", unbonding);
    json_object_set_new(json, "unbondings", describe_unbondings(l, stake));
    set_number(json, "pending", stake->pending);
    set_number(json, "slashed", slashed);
    l->bonded += stake->bonded;
    l->unbonding += unbonding;
    l->pending += stake->pending + stake->pending_commission;
    if (stake->commission_bps == 0 && stake->pending_commission == 0) return;
    json_t *commission = json_object();
    set_id(commission, "account", &stake->commission_account);
    set_number(commission, "share_bps", stake->commission_bps);
    set_number(commission, "pending", stake->pending_commission);
    json_object_set_new(json, "commission", commission);
}

static void add_standing(struct listing *l, uint32_t seat, uint64_t votes, json_t *json)
{
    const struct cr_stake stake = cr_stake_get(l->genesis, l->state, l->epoch, seat);
    const struct cr_hash owner = cr_seats_owner(l->genesis, l->state, l->epoch, seat);
    set_id(json, "owner", &owner);
    json_object_set_new(json, "state",
                        json_string(cr_seat_state_name(cr_seat_state_of(&stake, votes))));
    json_object_set_new(json, "reputation", cr_json_ratio(cr_reputation_value(&stake.reputation)));
    if (stake.jailed_until > 0 && !stake.is_tombstoned) {
        json_object_set_new(json, "jailed_for",
                            json_string(cr_violation_name((uint32_t)stake.jailed_for)));
        const uint64_t until_ms = stake.jailed_until_ms;
        const bool has_time_left = until_ms > l->view->context.now_ms;
        set_number(
            json, "unjail_epoch",
            cr_max(stake.jailed_until, has_time_left ? cr_view_epoch_at(l->view, until_ms) : 0));
        if (until_ms > 0) set_number(json, "unjail_from_ms", cr_view_unix_ms(l->view, until_ms));
    }
    if (cr_standby_is_ready(&l->view->context, &stake, votes))
        json_object_set_new(json, "ready", json_true());
    if (cr_authors_has(&l->replacement.replaced, seat))
        json_object_set_new(json, "replaced", json_true());
    if (stake.is_expelled) json_object_set_new(json, "expelled", json_true());
    if (l->economy.since > 0)
        add_money(l, &stake, json);
    else
        set_number(json, "granted", stake.granted);
}

/* `next`: the holder in the next epoch. A signer is the account of a consensus key. */
static void add_keys(const struct listing *l, uint32_t seat, const struct cr_seat *next,
                     json_t *json)
{
    const struct cr_hash next_signer = cr_seats_key_account(next->profile.consensus_key);
    struct cr_seat now;
    if (cr_seats_find(l->genesis, l->state, l->epoch, seat, &now) &&
        cr_hash_equal(&now.id, &next->id)) {
        const struct cr_hash signer = cr_seats_key_account(now.profile.consensus_key);
        set_id(json, "signer", &signer);
    }
    set_id(json, "next_signer", &next_signer);
    set_id(json, "next_owner", &next->owner);
    if (next->is_final && next->since_epoch > l->epoch)
        json_object_set_new(json, "next_is_final", json_true());
}

static json_t *describe_seats(struct listing *l)
{
    json_t *list = json_array();
    for (uint32_t seat = 0; seat < l->next.count; seat++) {
        struct cr_seat holder;
        if (!cr_seats_find(l->genesis, l->state, l->epoch + 1, seat, &holder)) continue;
        const uint64_t votes = seat < l->now.count ? l->now.stake[seat] : 0;
        json_t *json = json_pack("{s:i, s:s, s:s}", "seat", (int)seat, "name", holder.profile.name,
                                 "address", holder.profile.address);
        set_id(json, "validator", &holder.id);
        set_number(json, "stake", votes);
        set_number(json, "next_stake", l->next.stake[seat]);
        if (cr_protocol_has(l->now.protocol, CR_FEATURE_KEY_ROTATION))
            add_keys(l, seat, &holder, json);
        if (cr_protocol_has(l->now.protocol, CR_FEATURE_REPUTATION))
            add_standing(l, seat, votes, json);
        json_array_append_new(list, json);
    }
    return list;
}

/* The first two members add up to the same as the others. */
static json_t *describe_supply(const struct listing *l)
{
    json_t *json = json_object();
    set_number(json, "genesis", (uint64_t)cr_economy_genesis_money(l->genesis));
    set_number(json, "minted", l->economy.minted);
    set_number(json, "liquid", l->economy.liquid);
    set_number(json, "bonded", l->bonded);
    set_number(json, "unbonding", l->unbonding);
    set_number(json, "pending", l->pending);
    set_number(json, "pool", l->economy.pool);
    set_number(json, "burned", l->economy.burned_fees + l->economy.burned_slashes);
    return json;
}

static json_t *describe(const struct cr_view *view)
{
    const struct cr_genesis *genesis = view->context.genesis;
    const struct cr_state *state = view->context.state;
    const uint64_t epoch = view->epoch.number;
    struct listing l = {.genesis = genesis, .state = state, .view = view, .epoch = epoch};
    if (!cr_validators_stakes(genesis, state, epoch, &l.now) ||
        !cr_rules_next_votes(genesis, state, epoch, view->context.now_ms, &l.next, NULL))
        return NULL;
    l.replacement = cr_replacement_get(state);
    l.economy = cr_economy_get(genesis, state);
    json_t *json =
        json_pack("{s:I, s:o}", "epoch", (json_int_t)epoch, "validators", describe_seats(&l));
    if (!cr_hash_is_zero(&view->settings.decider))
        set_id(json, "operator", &view->settings.decider);
    if (!cr_authors_is_empty(&l.replacement.rule.watched))
        set_number(json, "replace_ms", l.replacement.rule.limit_ms);
    if (l.economy.since > 0) json_object_set_new(json, "supply", describe_supply(&l));
    return json;
}

enum cr_served cr_serve_validators(struct cr_request *request)
{
    struct cr_view view;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    json_t *json = cr_read_view(request, &view) ? describe(&view) : NULL;
    if (cr_read_end(request) && json) return cr_answer_json(request, CR_HTTP_OK, json);
    json_decref(json);
    return CR_NOT_SERVED;
}
