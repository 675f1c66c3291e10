/* SPDX-License-Identifier: Apache-2.0 */
#include "host/jail_watch.h"

#include "ledger/accounts.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/rules.h"
#include "ledger/staking/amounts.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/stake.h"
#include "ledger/view.h"
#include "wire/features.h"

/* What one snapshot of the state shows. It is used only if all of it could be read. */
struct reading {
    struct cr_watched_seat seats[CR_VALIDATORS_MAX];
    uint8_t jailed_for[CR_VALIDATORS_MAX];
    bool is_waiting, has_account;
    enum cr_op_type request;
    struct cr_hash id;
    uint64_t ready_commit, ready_until_ms, renew_us;
    struct cr_replacement replacement;
};

static void read_seats(const struct cr_own_sender *s, const struct cr_state *state,
                       struct reading *out)
{
    for (uint32_t seat = 0; seat < s->view->committee.validators_count; seat++) {
        const struct cr_stake stake =
            cr_stake_get(s->config->genesis, state, s->view->epoch.number, seat);
        out->seats[seat] = (struct cr_watched_seat){.is_jailed = cr_stake_is_barred(&stake),
                                                    .is_tombstoned = stake.is_tombstoned};
        out->jailed_for[seat] = (uint8_t)stake.jailed_for;
        for (uint32_t violation = 0; violation < CR_VIOLATIONS; violation++)
            cr_total_add(&out->seats[seat].slashed, stake.totals.slashed[violation]);
    }
}

static bool needs_ready(const struct cr_host_view *view)
{
    const struct cr_committee *committee = &view->committee;
    uint32_t members = 0;
    for (uint32_t seat = 0; seat < committee->validators_count; seat++)
        members += committee->stake[seat] > 0;
    return cr_protocol_has(committee->protocol, CR_FEATURE_REVISED_RULES) &&
           !cr_host_is_member(view) && members < CR_VALIDATORS_LEAST;
}

static bool awaits_votes(const struct cr_own_sender *s, const struct cr_state *state)
{
    struct cr_entry_committee next;
    struct cr_vote_goals goals;
    return cr_rules_next_votes(s->config->genesis, state, s->view->epoch.number, 0, &next,
                               &goals) &&
           goals.goal[s->view->self] > 0;
}

static void read_own_seat(const struct cr_own_sender *s, const struct cr_state *state,
                          struct reading *out)
{
    const uint64_t epoch = s->view->epoch.number;
    struct cr_seat seat;
    if (s->view->self == CR_VALIDATORS_MAX ||
        !cr_seats_find(s->config->genesis, state, epoch, s->view->self, &seat))
        return;
    const struct cr_stake stake = cr_stake_get(s->config->genesis, state, epoch, s->view->self);
    out->id = seat.id;
    if (cr_stake_is_barred(&stake)) {
        out->is_waiting = stake.jailed_until <= epoch && stake.jailed_for == CR_VIOLATION_ABSENT &&
                          !stake.is_tombstoned;
        if (out->is_waiting) out->request = CR_OP_UNJAIL;
    } else {
        out->is_waiting = stake.ready_epoch != epoch && needs_ready(s->view);
        if (out->is_waiting && awaits_votes(s, state)) out->request = CR_OP_READY;
    }
}

/* Call it after read_own_seat. Members are watched only if there are four or more. */
static void read_standby(const struct cr_jail_watch *watch, const struct cr_own_sender *s,
                         const struct cr_state *state, struct reading *out)
{
    const struct cr_host_view *view = s->view;
    if (view->self == CR_VALIDATORS_MAX || cr_host_is_member(view) ||
        cr_authors_is_empty(&out->replacement.rule.watched))
        return;
    const uint64_t epoch = view->epoch.number;
    const struct cr_stake stake = cr_stake_get(s->config->genesis, state, epoch, view->self);
    const struct cr_settings settings = cr_settings_next(s->config->genesis, state);
    const bool is_asked = stake.ready_commit < watch->alarm_index;
    out->is_waiting = true;
    out->ready_commit = stake.ready_commit;
    if ((stake.ready_epoch < epoch || is_asked) && cr_standby_is_eligible(&stake, 0, &settings))
        out->request = CR_OP_READY;
}

static bool has_new_ready(const struct cr_jail_watch *watch, const struct reading *reading)
{
    return watch->ready_commit != reading->ready_commit ||
           watch->ready_until_ms != reading->ready_until_ms;
}

/* Each READY stays in the history, so it is renewed late. On an idle chain the last commit is long
 * ago, so our own clock says when. Each commit can bring that moment forward, because the ledger
 * time may have lagged or jumped. */
static void read_renewal(const struct cr_jail_watch *watch, const struct cr_own_sender *s,
                         const struct cr_state *state, struct reading *out)
{
    enum { MARGIN_MS = 30 * 1000 };
    const struct cr_genesis *genesis = s->config->genesis;
    if (!cr_protocol_has(s->view->committee.protocol, CR_FEATURE_LIVE_SEATS) ||
        s->view->self == CR_VALIDATORS_MAX || cr_host_is_member(s->view))
        return;
    struct cr_view ledger;
    cr_view_init(&ledger, genesis, state, s->io->head(s->io->context), 0);
    const struct cr_stake stake =
        cr_stake_get(genesis, state, s->view->epoch.number, s->view->self);
    const struct cr_settings next = cr_settings_next(genesis, state);
    const uint64_t period_ms = cr_ready_period_ms(&ledger.settings);
    const uint64_t now_us = s->io->now_us(s->io->context);
    out->is_waiting = true;
    out->ready_commit = stake.ready_commit;
    out->ready_until_ms = stake.ready_until_ms;
    const bool is_renewed = watch->request == CR_OP_READY && has_new_ready(watch, out);
    const uint64_t pause_ms = period_ms - cr_min(2 * period_ms / 3, MARGIN_MS);
    const uint64_t needed_ms = ledger.context.now_ms + cr_min(period_ms / 2, MARGIN_MS);
    const uint64_t spare_ms = stake.ready_until_ms - cr_min(stake.ready_until_ms, needed_ms);
    out->renew_us =
        cr_min(is_renewed ? now_us + 1000 * pause_ms : watch->renew_us, now_us + 1000 * spare_ms);
    if (now_us >= out->renew_us && cr_standby_is_eligible(&stake, 0, &next))
        out->request = CR_OP_READY;
}

static bool has_account(const struct cr_own_sender *s, const struct cr_state *state)
{
    const struct cr_hash id = cr_public_key_account(s->config->key);
    struct cr_public_key key;
    bool is_first;
    return cr_accounts_find_key(state, &id, &key, &is_first) && is_first;
}

static void report_early_end(const struct cr_host_io *io, const struct cr_replacement *entry)
{
    for (uint32_t seat = cr_authors_next(&entry->silent, 0); seat < CR_VALIDATORS_MAX;
         seat = cr_authors_next(&entry->silent, seat + 1)) {
        const enum cr_host_news_kind kind =
            cr_authors_has(&entry->replaced, seat) ? CR_HOST_REPLACED : CR_HOST_NOT_REPLACED;
        io->report(io->context, &(struct cr_host_news){.kind = kind, .seat = seat});
    }
}

static void report_changes(const struct cr_host_io *io, uint32_t seat,
                           const struct cr_watched_seat *before, const struct reading *reading)
{
    const struct cr_watched_seat *now = &reading->seats[seat];
    struct cr_host_news news = {.seat = seat, .reason = reading->jailed_for[seat]};
    if (now->slashed > before->slashed) {
        io->report(io->context, &(struct cr_host_news){.kind = CR_HOST_SLASHED,
                                                       .seat = seat,
                                                       .number = now->slashed - before->slashed});
    }
    if (now->is_tombstoned && !before->is_tombstoned)
        news.kind = CR_HOST_TOMBSTONED;
    else if (now->is_jailed != before->is_jailed)
        news.kind = now->is_jailed ? CR_HOST_JAILED : CR_HOST_RETURNED;
    else
        return;
    io->report(io->context, &news);
}

static void take_seats(struct cr_jail_watch *watch, const struct cr_own_sender *s,
                       const struct reading *reading)
{
    for (uint32_t seat = 0; seat < s->view->committee.validators_count; seat++) {
        /* After a start, the log names who is jailed, but does not repeat old charges. */
        if (watch->epoch == 0) watch->seats[seat].slashed = reading->seats[seat].slashed;
        report_changes(s->io, seat, &watch->seats[seat], reading);
        watch->seats[seat] = reading->seats[seat];
    }
    if (watch->epoch != s->view->epoch.number) {
        if (watch->epoch != 0) report_early_end(s->io, &reading->replacement);
        watch->sent = (struct cr_own_tx){0};
    }
    watch->epoch = s->view->epoch.number;
    watch->has_evidence = false;
}

/* Only the end of an epoch and evidence jail a validator, so there is usually nothing to read. */
void cr_jail_watch_run(struct cr_jail_watch *watch, const struct cr_own_sender *s)
{
    const struct cr_log_reader *log = &s->io->log;
    const bool reads_all = watch->epoch != s->view->epoch.number || watch->has_evidence;
    if (!cr_protocol_has(s->view->committee.protocol, CR_FEATURE_REPUTATION) ||
        (!reads_all && !watch->is_waiting))
        return;
    struct reading reading = {0};
    if (log->begin(log->context) != CR_OK) return;
    if (reads_all) read_seats(s, log->state(log->context), &reading);
    read_own_seat(s, log->state(log->context), &reading);
    reading.replacement = cr_replacement_get(log->state(log->context));
    read_standby(watch, s, log->state(log->context), &reading);
    read_renewal(watch, s, log->state(log->context), &reading);
    reading.has_account =
        reading.request == CR_OP_READY && has_account(s, log->state(log->context));
    if (log->end(log->context) != CR_OK) return;
    if (reads_all) take_seats(watch, s, &reading);
    const bool is_executed = has_new_ready(watch, &reading);
    if (watch->request != reading.request || is_executed) watch->sent = (struct cr_own_tx){0};
    watch->ready_commit = reading.ready_commit;
    watch->ready_until_ms = reading.ready_until_ms;
    watch->renew_us = reading.renew_us;
    watch->is_waiting = reading.is_waiting;
    watch->request = reading.request;
    watch->id = reading.id;
    watch->has_account = reading.has_account;
}

void cr_jail_watch_send(struct cr_jail_watch *watch, struct cr_own_sender *sender)
{
    sender->has_account = watch->has_account;
    cr_own_tx_send(sender, &watch->sent, &(struct cr_op){.type = watch->request, .to = watch->id});
}
