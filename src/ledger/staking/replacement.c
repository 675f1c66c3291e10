/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/replacement.h"

#include "base/cover.h"
#include "ledger/epochs/validators.h"
#include "ledger/named_entry.h"
#include "ledger/staking/votes.h"

/* ---- the entry ---- */

enum { WATCHED = 1, SILENT = 2, REPLACED = 4 };

/* Then the wait is longer than any epoch, so no further one can end early. */
enum { DOUBLINGS_MAX = 20, EARLY_ENDS_MOST = CR_EARLY_ENDS_MAX + DOUBLINGS_MAX };

static const struct cr_entry_name name = {CR_ENTRY_REPLACEMENT, "", 0};

/* Before protocol 4 nobody is watched after so many early ends, and so there is no wait. */
static uint32_t wait_of(const struct cr_replacement *entry)
{
    if (entry->early_ends < CR_EARLY_ENDS_MAX || cr_authors_is_empty(&entry->rule.watched))
        return 0;
    const uint32_t doublings = entry->early_ends - CR_EARLY_ENDS_MAX;
    return (uint32_t)cr_min((uint64_t)entry->rule.limit_ms << doublings, UINT32_MAX);
}

bool cr_replacement_read(struct cr_reader *body, struct cr_replacement *out)
{
    *out = (struct cr_replacement){.rule.limit_ms = (uint32_t)cr_read_le(body, 4)};
    out->early_ends = (uint32_t)cr_read_le(body, 1);
    out->count = (uint32_t)cr_read_le(body, 2);
    if (out->count > CR_VALIDATORS_MAX || cr_named_is_version_2(body)) return false;
    for (uint32_t seat = 0; seat < out->count; seat++) {
        const uint64_t flags = cr_read_le(body, 1);
        out->rule.carried_ms[seat] = (uint32_t)cr_read_le(body, 4);
        if (flags > (WATCHED | SILENT | REPLACED)) return false;
        if (out->rule.carried_ms[seat] >= out->rule.limit_ms) return false;
        if (flags & WATCHED) cr_authors_add(&out->rule.watched, seat);
        if (flags & SILENT) cr_authors_add(&out->silent, seat);
        if (flags & REPLACED) cr_authors_add(&out->replaced, seat);
    }
    if (out->rule.limit_ms > CR_SILENCE_MS_MAX || out->early_ends > EARLY_ENDS_MOST) return false;
    out->rule.wait_ms = wait_of(out);
    return cr_reader_end(body) == CR_OK;
}

void cr_replacement_put(const struct cr_state *state, const struct cr_replacement *entry)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer writer = cr_named_begin(name, bytes);
    cr_write_le(&writer, entry->rule.limit_ms, 4);
    cr_write_le(&writer, entry->early_ends, 1);
    cr_write_le(&writer, entry->count, 2);
    for (uint32_t seat = 0; seat < entry->count; seat++) {
        const uint32_t flags = (cr_authors_has(&entry->rule.watched, seat) ? WATCHED : 0u) |
                               (cr_authors_has(&entry->silent, seat) ? SILENT : 0u) |
                               (cr_authors_has(&entry->replaced, seat) ? REPLACED : 0u);
        cr_write_le(&writer, flags, 1);
        cr_write_le(&writer, entry->rule.carried_ms[seat], 4);
    }
    cr_named_put(state, &writer);
}

struct cr_replacement cr_replacement_get(const struct cr_state *state)
{
    struct cr_reader body;
    struct cr_replacement entry;
    if (cr_named_find(state, name, &body) && cr_replacement_read(&body, &entry)) return entry;
    return (struct cr_replacement){0};
}

/* ---- standbys ---- */

/* With slow rounds a quarter of epoch_ms could be over before the next READY is committed. */
uint64_t cr_ready_period_ms(const struct cr_settings *settings)
{
    enum { PERIOD_MS_MAX = 5 * 60 * 1000 };
    const uint64_t rounds_ms = CR_EPOCH_ROUNDS_LEAST * settings->idle_delay_us / 1000;
    return cr_min(cr_max(settings->epoch_ms / 4, rounds_ms), PERIOD_MS_MAX);
}

/* A seat that is jailed for an absence counts: its node can return at any moment. */
static bool is_spare(const struct cr_stake *stake, uint64_t votes,
                     const struct cr_settings *settings)
{
    return votes == 0 && !stake->is_tombstoned && stake->jailed_for == CR_VIOLATION_ABSENT &&
           (stake->granted > 0 || cr_stake_staying(stake) >= settings->min_stake);
}

bool cr_standby_is_eligible(const struct cr_stake *stake, uint64_t votes,
                            const struct cr_settings *settings)
{
    return is_spare(stake, votes, settings) && !cr_stake_is_barred(stake);
}

bool cr_standby_is_ready(const struct cr_context *context, const struct cr_stake *stake,
                         uint64_t votes)
{
    if (stake->ready_epoch != context->epoch->number) return false;
    if (cr_has_live_seats(context->settings) && stake->ready_until_ms < context->now_ms)
        return false;
    const struct cr_settings next = cr_settings_next(context->genesis, context->state);
    const struct cr_replacement entry = cr_replacement_get(context->state);
    return !cr_authors_is_empty(&entry.rule.watched) && cr_standby_is_eligible(stake, votes, &next);
}

/* ---- the end of an epoch ---- */

/* Only a READY since the alarm counts: after an older one the standby may have died, too. */
struct cr_early_end cr_replacement_decide(const struct cr_context *context,
                                          const struct cr_silence *silence)
{
    const uint64_t epoch = context->epoch->number;
    const struct cr_replacement entry = cr_replacement_get(context->state);
    struct cr_early_end end = {.silent = cr_silence_find(&entry.rule, silence, 1)};
    struct cr_entry_committee now, next;
    if (cr_authors_is_empty(&end.silent) ||
        !cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_validators_stakes(context->genesis, context->state, epoch + 1, &next))
        return end;
    const struct cr_settings settings = cr_settings_next(context->genesis, context->state);
    uint32_t member = cr_authors_next(&end.silent, 0);
    for (uint32_t seat = 0; seat < next.count; seat++) {
        if (seat < now.count && now.stake[seat] > 0) continue;
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        const bool has_answered =
            stake.ready_epoch == epoch && stake.ready_commit >= silence->alarm_index;
        if (!has_answered || !cr_standby_is_eligible(&stake, 0, &settings)) {
            cr_authors_add(&end.passed_over, seat);
        } else if (member < CR_VALIDATORS_MAX) {
            CR_COVER(silent_member_replaced);
            cr_authors_add(&end.replaced, member);
            member = cr_authors_next(&end.silent, member + 1);
        }
    }
    if (member < CR_VALIDATORS_MAX) CR_COVER(silent_member_without_a_standby);
    return end;
}

/* Fills in the rule for an epoch that is about to begin. False: it needs no entry. */
static bool make_rule(const struct cr_context *context, uint64_t epoch,
                      const struct cr_silence *silence, struct cr_replacement *entry)
{
    const struct cr_settings settings = cr_settings_next(context->genesis, context->state);
    struct cr_entry_committee votes;
    bool has_spare = false;
    if (settings.replace_ms == 0 || settings.absent_epochs == 0 ||
        !cr_validators_stakes(context->genesis, context->state, epoch, &votes) ||
        cr_votes_members(&votes) < CR_VALIDATORS_LEAST)
        return false;
    entry->count = votes.count;
    entry->rule.limit_ms = (uint32_t)settings.replace_ms;
    const uint32_t carried_ms_max = cr_silence_before_alarm_ms(&entry->rule);
    const bool watches_all = cr_has_live_seats(&settings);
    for (uint32_t seat = 0; seat < votes.count; seat++) {
        const struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        has_spare |= is_spare(&stake, votes.stake[seat], &settings);
        if (votes.stake[seat] == 0 || (cr_stake_is_barred(&stake) && !watches_all)) continue;
        entry->rule.carried_ms[seat] = (uint32_t)cr_min(silence->ms[seat], carried_ms_max);
        if (watches_all || entry->early_ends < CR_EARLY_ENDS_MAX)
            cr_authors_add(&entry->rule.watched, seat);
    }
    if (!has_spare) entry->rule.watched = (struct cr_authors){0};
    return has_spare || entry->early_ends > 0;
}

void cr_replacement_close_epoch(const struct cr_context *context, const struct cr_silence *silence,
                                const struct cr_early_end *end)
{
    const struct cr_replacement before = cr_replacement_get(context->state);
    struct cr_replacement entry = {.silent = end->silent, .replaced = end->replaced};
    if (!cr_authors_is_empty(&end->silent)) entry.early_ends = before.early_ends + 1;
    if (make_rule(context, context->epoch->number + 1, silence, &entry))
        cr_replacement_put(context->state, &entry);
    else if (before.count > 0)
        cr_named_erase(context->state, name);
}

void cr_replacement_write_genesis(const struct cr_context *context)
{
    const struct cr_settings settings = cr_settings_of_genesis(context->genesis);
    struct cr_replacement entry = {0};
    for (uint32_t seat = 0; seat < context->genesis->validators_count; seat++) {
        const uint64_t votes = context->genesis->validators[seat].standby_votes;
        if (votes == 0) continue;
        struct cr_stake stake = cr_stake_new(CR_GENESIS_EPOCH);
        stake.is_standby = !settings.economy;
        if (settings.economy)
            stake.bonded = votes * settings.vote_value;
        else
            stake.granted = votes;
        cr_stake_put(context->state, seat, &stake);
    }
    if (make_rule(context, CR_GENESIS_EPOCH, &(struct cr_silence){0}, &entry))
        cr_replacement_put(context->state, &entry);
}
