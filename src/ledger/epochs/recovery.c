/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/recovery.h"

#include "ledger/contracts/contract.h"
#include "ledger/draft/draft.h"
#include "ledger/epochs/clock.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/movements.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/slashing.h"
#include "ledger/staking/votes.h"
#include "wire/features.h"

static void put_committee(struct cr_ledger_effects *effects, struct cr_entry_committee *committee,
                          uint64_t epoch)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_hash key = cr_entry_committee_key(epoch);
    committee->epoch = epoch;
    cr_ledger_effects_put(effects, &key, bytes, cr_entry_encode_committee(committee, bytes));
}

/* The commit does not say when a culprit has offended, and it may have left since. So it pays for
 * the punishable epoch in which it had most votes. */
static struct cr_violation offence_of(const struct cr_context *context,
                                      const struct cr_slashing *slashing,
                                      const struct cr_entry_committee *running, uint32_t seat)
{
    struct cr_violation offence = {.epoch = running->epoch,
                                   .votes = running->stake[seat],
                                   .total = cr_votes_total(running),
                                   .conflict = CR_CONFLICT_EQUIVOCATION};
    const uint64_t first = cr_max(slashing->first_punishable, slashing->economy.since);
    struct cr_entry_committee votes;
    for (uint64_t epoch = running->epoch - 1; epoch >= first; epoch--) {
        if (!cr_validators_stakes(context->genesis, context->state, epoch, &votes)) break;
        cr_votes_scale(&votes, cr_economy_vote_units(&slashing->economy, epoch));
        if (seat >= votes.count || votes.stake[seat] <= offence.votes) continue;
        offence.epoch = epoch;
        offence.votes = votes.stake[seat];
        offence.total = cr_votes_total(&votes);
    }
    return offence;
}

/* Writes the STAKE entry of every seat: one that is missing would follow from the new votes. The
 * second pass charges the culprits for having acted together. */
static void punish_excluded(const struct cr_context *context,
                            const struct cr_entry_committee *votes, const struct cr_commit *commit)
{
    uint64_t slashed[CR_VALIDATORS_MAX] = {0};
    for (uint32_t pass = 0; pass < 2; pass++) {
        struct cr_slashing slashing = cr_slashing_begin(context, votes->count);
        for (uint32_t seat = 0; seat < votes->count; seat++) {
            struct cr_stake stake =
                cr_stake_get(context->genesis, context->state, votes->epoch, seat);
            if (pass == 1) {
                slashed[seat] += cr_slashing_charge_again(&slashing, &stake);
                cr_movements_note_slash(context, seat, slashed[seat]);
            } else if (cr_authors_has(&commit->excluded, seat)) {
                const struct cr_violation offence = offence_of(context, &slashing, votes, seat);
                slashed[seat] = cr_slashing_punish(&slashing, &stake, &offence);
            }
            cr_stake_put(context->state, seat, &stake);
        }
        if (pass == 1) slashing.economy.closed_below = commit->epoch + 1;
        cr_economy_put(context->state, &slashing.economy);
    }
}

/* The members sign the manifest with the keys that they have now, so these stay for one epoch. */
static void postpone_profiles(const struct cr_context *context,
                              const struct cr_entry_committee *votes, uint64_t closed)
{
    for (uint32_t seat = 0; seat < votes->count; seat++) {
        struct cr_seat next;
        if (votes->stake[seat] > 0 &&
            cr_seats_find(context->genesis, context->state, closed, seat, &next) &&
            next.since_epoch > votes->epoch)
            cr_seats_postpone(context->state, closed, seat);
    }
}

/* Writes what the new epoch reads of the one before it. The draft lists new keys of accounts for
 * the next two epochs, which never come. */
static void bridge_epochs(const struct cr_context *context, uint64_t closed)
{
    struct cr_epoch epoch = *context->epoch;
    struct cr_context then = *context;
    then.epoch = &epoch;
    if (cr_settings_are_draft(context->settings)) {
        for (; epoch.number < context->epoch->number + 2; epoch.number++)
            cr_draft_change_keys(&then);
        return;
    }
    epoch.number = closed;
    (void)cr_clock_close_epoch(&then, 0);
    cr_contracts_recover(context);
    cr_replacement_close_epoch(&then, &(struct cr_silence){0}, &(struct cr_early_end){0});
}

void cr_recovery_execute(const struct cr_context *context, struct cr_ledger_effects *effects,
                         const struct cr_commit *commit)
{
    const uint64_t running = context->epoch->number;
    struct cr_entry_committee votes, planned;
    if (!cr_validators_stakes(context->genesis, context->state, running, &votes) ||
        !cr_validators_stakes(context->genesis, context->state, running + 1, &planned))
        return; /* the backend has failed */
    while (votes.count < planned.count)
        votes.stake[votes.count++] = 0;
    if (cr_protocol_has(votes.protocol, CR_FEATURE_GOVERNANCE)) {
        const struct cr_economy economy = cr_economy_get(context->genesis, context->state);
        cr_votes_scale(&votes, cr_economy_vote_units(&economy, running));
        punish_excluded(context, &votes, commit);
        postpone_profiles(context, &votes, commit->epoch);
    }
    for (uint32_t seat = 0; seat < votes.count; seat++)
        if (cr_authors_has(&commit->excluded, seat)) votes.stake[seat] = 0;
    /* The members of the epoch before sign a certificate. */
    put_committee(effects, &votes, commit->epoch);
    put_committee(effects, &votes, commit->epoch + 1);
    if (cr_protocol_has(votes.protocol, CR_FEATURE_GOVERNANCE))
        bridge_epochs(context, commit->epoch);
    else if (cr_authors_is_empty(&commit->excluded))
        put_committee(effects, &planned, commit->epoch + 2);
}
