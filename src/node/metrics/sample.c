/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/sample.h"

#include <string.h>

#include "ledger/governance/seats.h"
#include "ledger/rules.h"
#include "ledger/staking/invariants.h"
#include "ledger/staking/replacement.h"
#include "wire/features.h"

static void read_money(const struct cr_genesis *genesis, const struct cr_state *state,
                       struct cr_economy_sample *out)
{
    const struct cr_settings settings = cr_settings_running(genesis, state);
    struct cr_account decider;
    out->economy = cr_economy_get(genesis, state);
    const bool is_on = out->economy.since > 0;
    const bool has_treasury = is_on && cr_ledger_find_account(state, &settings.decider, &decider);
    out->decimals = is_on ? (uint32_t)settings.token_decimals : 0;
    out->treasury = has_treasury ? decider.balance : 0;
    if (!is_on || out->epoch <= out->economy.since ||
        !cr_service_find(state, out->epoch - 1, &out->paid))
        memset(&out->paid, 0, sizeof out->paid);
}

/* The holder is that of the next epoch, because a validator has money as soon as it has joined. */
static bool read_seat(const struct cr_genesis *genesis, const struct cr_state *state,
                      uint64_t epoch, uint32_t seat, struct cr_seat_sample *out)
{
    struct cr_seat holder;
    if (!cr_seats_find(genesis, state, epoch + 1, seat, &holder)) return false;
    out->id = holder.id;
    memcpy(out->name, holder.profile.name, sizeof out->name);
    out->stake = cr_stake_get(genesis, state, epoch, seat);
    return true;
}

bool cr_economy_sample_read(const struct cr_genesis *genesis, const struct cr_state *state,
                            const struct cr_ledger_head *head, const struct cr_committee *committee,
                            struct cr_economy_sample *out)
{
    struct cr_entry_committee next;
    struct cr_vote_goals goals;
    struct cr_view view;
    cr_view_init(&view, genesis, state, head, 0);
    if (!cr_rules_next_votes(genesis, state, committee->epoch, view.context.now_ms, &next, &goals))
        return false;
    out->epoch = committee->epoch;
    out->protocol = committee->protocol;
    out->total = committee->total;
    out->quorum = committee->quorum;
    out->seats_count = next.count;
    out->broken = cr_protocol_has(out->protocol, CR_FEATURE_GOVERNANCE)
                      ? cr_invariants_broken(genesis, state, out->epoch)
                      : 0;
    read_money(genesis, state, out);
    for (uint32_t i = 0; i < next.count; i++) {
        struct cr_seat_sample *seat = &out->seats[i];
        if (!read_seat(genesis, state, out->epoch, i, seat)) return false;
        seat->votes = i < committee->validators_count ? committee->stake[i] : 0;
        seat->goal = goals.goal[i];
        seat->is_ready = cr_standby_is_ready(&view.context, &seat->stake, seat->votes);
        /* Protocol 1 has no STAKE entries: the operator writes the votes of the next epoch. */
        if (!cr_protocol_has(out->protocol, CR_FEATURE_GOVERNANCE))
            seat->stake.granted = seat->goal;
    }
    return true;
}
