/* SPDX-License-Identifier: Apache-2.0 */
/* network.c: rounds, time and nodes, as docs/spec/commits.md 6.3 and 6.6 describe them. A
 * round has one commit, but only those with a transaction and the closing one are executed. */
#include "ledger/rules.h"
#include "ledger/staking/replacement.h"
#include "tests/search/search.h"

#define PAUSE_US_MAX UINT64_C(30000000) /* between the rounds of an idle chain */

/* ---- rounds and time ---- */

static uint64_t rounds_limit(const struct cr_settings *s)
{
    if (s->epoch_rounds > 0) return s->epoch_rounds;
    return cr_min(1 << 30, cr_max(CR_EPOCH_ROUNDS_LEAST, s->epoch_ms * 1000 / s->round_delay_us));
}

static uint64_t round_us_of(const struct cr_settings *s, enum pace pace)
{
    if (pace == PACE_FROZEN) return 0;
    if (pace == PACE_BUSY) return s->round_delay_us;
    if (pace == PACE_LIGHT) return cr_max(s->round_delay_us, s->idle_delay_us / 8);
    if (rounds_limit(s) * s->idle_delay_us / 1000 < s->epoch_ms) return s->idle_delay_us;
    return cr_max(s->idle_delay_us,
                  cr_min(PAUSE_US_MAX, s->epoch_ms * 1000 / CR_EPOCH_ROUNDS_LEAST));
}

void begin_epoch(struct history *h, enum pace pace)
{
    const struct cr_settings *s = &h->view.settings;
    struct network *net = &h->net;
    uint64_t rounds = rounds_limit(s);
    net->round_us = round_us_of(s, pace);
    if (net->round_us > 0)
        rounds = cr_min(rounds, (s->epoch_ms * 1000 + net->round_us - 1) / net->round_us);
    net->rounds = (uint32_t)cr_max(rounds, CR_EPOCH_ROUNDS_LEAST);
    net->round = 0;
    net->outage_ms = 0;
    net->began_agreed_ms = net->agreed_ms;
    net->began_ms = net->now_ms;
    for (uint32_t seat = 0; seat < net->votes.count; seat++) {
        net->nodes[seat].seen = net->nodes[seat].last_seen = 0;
        net->nodes[seat].may_return = false;
    }
    note_epoch(h, pace);
}

static uint64_t elapsed_after(const struct network *net, uint32_t rounds, uint64_t outage_ms)
{
    return (net->round + rounds) * net->round_us / 1000 + net->outage_ms + outage_ms;
}

/* Ledger time, by docs/spec/governance.md. */
uint64_t time_after(const struct history *h, uint32_t rounds, uint64_t outage_ms)
{
    const struct cr_settings *s = &h->view.settings;
    const struct network *net = &h->net;
    uint64_t elapsed_ms = elapsed_after(net, rounds, outage_ms);
    if (elapsed_ms == 0 && net->round + rounds == net->rounds)
        elapsed_ms = (net->rounds - 1) * s->round_delay_us / 1000;
    return net->began_ms + cr_min(elapsed_ms, 2 * (s->epoch_ms + 8 * s->idle_delay_us / 1000));
}

void pass_rounds(struct history *h, uint32_t rounds, uint64_t outage_ms)
{
    struct network *net = &h->net;
    CR_ASSERT(net->round + rounds <= net->rounds);
    net->now_ms = time_after(h, rounds, outage_ms);
    net->agreed_ms = net->began_agreed_ms + elapsed_after(net, rounds, outage_ms);
    net->round += rounds;
    net->outage_ms += outage_ms;
    if (outage_ms > 0) net->rounds = (uint32_t)cr_max(net->round + 1, CR_EPOCH_ROUNDS_LEAST);
    for (uint32_t seat = 0; seat < net->votes.count && rounds > 0; seat++) {
        if (!net->nodes[seat].runs || net->votes.stake[seat] == 0) continue;
        net->nodes[seat].seen += rounds;
        net->nodes[seat].last_seen = net->round;
    }
    refresh_view(h);
}

/* ---- nodes ---- */

void stop_node(struct history *h, uint32_t seat)
{
    struct network *net = &h->net;
    uint64_t down = net->votes.stake[seat];
    for (uint32_t other = 0; other < net->votes.count; other++)
        down += net->nodes[other].runs ? 0 : net->votes.stake[other];
    if (seat >= net->votes.count || !net->nodes[seat].runs || down > faulty_of(&net->votes)) return;
    net->nodes[seat].runs = false;
    note(h, "  v%u stops in round %u", net->nodes[seat].identity.name, net->round);
}

void start_node(struct history *h, uint32_t seat)
{
    struct node *node = &h->net.nodes[seat];
    if (seat >= h->net.votes.count || node->runs || h->holders[node->identity.consensus] == NOBODY)
        return;
    node->runs = true;
    note(h, "  v%u starts in round %u", node->identity.name, h->net.round);
}

/* What host/jail_watch.c makes a running node send. */
static void report_for_node(struct history *h, uint32_t seat)
{
    const struct network *net = &h->net;
    const uint32_t key = net->nodes[seat].identity.consensus;
    const struct cr_stake stake = stake_at(h->world, seat);
    struct cr_op op = {.type = CR_OP_UNJAIL, .to = net->nodes[seat].id};
    struct cr_entry_committee next;
    struct cr_vote_goals goals;
    if (cr_stake_is_barred(&stake)) {
        if (stake.jailed_for == CR_VIOLATION_ABSENT && !stake.is_tombstoned)
            send_report(h, key, &op);
    } else if (has_revised_rules(h) && net->votes.stake[seat] == 0 &&
               cr_votes_members(&net->votes) < CR_VALIDATORS_LEAST &&
               cr_rules_next_votes(&h->world->genesis, state_of(h), epoch_of(h), 0, &next,
                                   &goals) &&
               goals.goal[seat] > 0) {
        op.type = CR_OP_READY;
        send_report(h, key, &op);
    }
}

/* Only the last renewal of an epoch matters. */
static void renew_ready(struct history *h, uint32_t seat)
{
    const struct node *node = &h->net.nodes[seat];
    if (!has_feature(h, CR_FEATURE_LIVE_SEATS) || !node->runs) return;
    const struct cr_stake stake = stake_at(h->world, seat);
    const struct cr_settings next = cr_settings_next(&h->world->genesis, state_of(h));
    if (cr_standby_is_eligible(&stake, h->net.votes.stake[seat], &next))
        send_report(h, node->identity.consensus,
                    &(struct cr_op){.type = CR_OP_READY, .to = node->id});
}

/* ---- the end of an epoch ---- */

/* No rule can know of a crash in the last rounds. The assumption of at most F faulty stake covers
 * it: such a node returns if the next epoch needs it. */
static void count_service(struct history *h)
{
    struct network *net = &h->net;
    struct cr_epoch_counts *counts = &h->world->counts;
    const uint32_t rounds = net->rounds - 1;
    const uint64_t last_rounds = cr_max(4, cr_min(64, rounds / 8));
    *counts = (struct cr_epoch_counts){.rounds = rounds,
                                       .windows = rounds / (uint32_t)h->view.settings.score_window};
    for (uint32_t seat = 0; seat < net->votes.count; seat++) {
        struct node *node = &net->nodes[seat];
        counts->seen[seat] = (uint32_t)cr_min(node->seen, rounds);
        counts->last_seen[seat] = (uint32_t)cr_min(node->last_seen, rounds);
        counts->score_sums[seat] = counts->windows * (ONE * counts->seen[seat] / rounds);
        node->may_return |= node->seen > 0 && node->last_seen + last_rounds > rounds;
    }
}

/* Epochs keep their planned length. One counts as ended early if a member is silent at its end. */
static struct cr_silence raise_alarm(struct history *h)
{
    struct network *net = &h->net;
    const struct cr_silence_rule rule = cr_replacement_get(state_of(h)).rule;
    const uint64_t step_ms = cr_min(net->round_us / 1000, rule.limit_ms / 64);
    const bool waits = net->round * net->round_us / 1000 < rule.wait_ms;
    const uint32_t most_ms = waits ? cr_silence_before_alarm_ms(&rule) : rule.limit_ms;
    struct cr_silence silence = {.alarm_index = world_head(h->world)->index + 1};
    for (uint32_t seat = 0; seat < net->votes.count; seat++) {
        const struct node *node = &net->nodes[seat];
        if (!node->runs && net->votes.stake[seat] > 0)
            silence.ms[seat] = (uint32_t)cr_min((net->round - node->last_seen) * step_ms, most_ms);
    }
    const struct cr_authors silent = cr_silence_find(&rule, &silence, 1);
    net->ends_early = !cr_authors_is_empty(&silent);
    for (uint32_t seat = 0; seat < net->votes.count && net->ends_early; seat++) {
        const struct node *node = &net->nodes[seat];
        if (node->runs && net->votes.stake[seat] == 0)
            send_report(h, node->identity.consensus,
                        &(struct cr_op){.type = CR_OP_READY, .to = node->id});
    }
    return silence;
}

void finish_epoch(struct history *h, enum pace next)
{
    struct network *net = &h->net;
    pass_rounds(h, net->rounds - 1 - net->round, 0);
    h->interfere(h);
    for (uint32_t seat = 0; seat < net->votes.count; seat++) {
        if (net->nodes[seat].runs) report_for_node(h, seat);
        renew_ready(h, seat);
    }
    const struct cr_silence silence = raise_alarm(h);
    const bool signals = h->signals && !is_protocol(h, h->plan->protocol);
    for (uint32_t seat = 0; seat < net->votes.count && signals; seat++)
        if (net->nodes[seat].runs && net->votes.stake[seat] > 0)
            add_signal(h, net->nodes[seat].identity.consensus);
    pass_rounds(h, 1, 0);
    count_service(h);
    h->world->counts.silence = silence;
    watch_closing(h);
    const struct cr_authors replaced = cr_replacement_get(state_of(h)).replaced;
    h->tally->replaced += cr_authors_count(&replaced);
    begin_epoch(h, next);
}
