/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/may_stop.h"

/* Adds up the votes of `counted` without `stopped`. If they are no quorum, gives `refusal`. */
static struct cr_stop_answer count_votes(const uint64_t votes[CR_VALIDATORS_MAX],
                                         struct cr_authors counted, uint32_t stopped,
                                         enum cr_stop_reason refusal)
{
    struct cr_stop_answer answer = {0};
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        total += votes[seat];
        if (seat == stopped || votes[seat] == 0) continue;
        if (cr_authors_has(&counted, seat))
            answer.remaining += votes[seat];
        else
            cr_authors_add(&answer.missing, seat);
    }
    if (total == 0) return answer;
    answer.quorum = total - (total - 1) / 3; /* docs/spec/terms.md 2 */
    answer.reason = answer.remaining >= answer.quorum ? CR_STOP_QUORUM_REMAINS : refusal;
    return answer;
}

/* One end's word is enough against a link, so newer members speak for the older ones. */
static uint64_t count_linked_votes(const uint64_t votes[CR_VALIDATORS_MAX],
                                   const struct cr_roll_call *call,
                                   const struct cr_authors *counted, uint32_t member)
{
    uint64_t sum = votes[member];
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (seat != member && cr_authors_has(counted, seat) &&
            !cr_authors_has(&call->unlinked[member], seat) &&
            !cr_authors_has(&call->unlinked[seat], member))
            sum += votes[seat];
    }
    return sum;
}

/* The member with the fewest linked votes, if those are no quorum; else CR_VALIDATORS_MAX. */
static uint32_t find_cut_off(const uint64_t votes[CR_VALIDATORS_MAX],
                             const struct cr_roll_call *call, const struct cr_authors *counted,
                             uint64_t quorum)
{
    uint32_t found = CR_VALIDATORS_MAX;
    uint64_t fewest = quorum;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (votes[seat] == 0 || !cr_authors_has(counted, seat)) continue;
        const uint64_t linked = count_linked_votes(votes, call, counted, seat);
        if (linked >= fewest) continue;
        fewest = linked;
        found = seat;
    }
    return found;
}

/* Like count_votes, but leaves out members until each of the rest is connected to a quorum of the
 * rest. The worst connected one goes first, so that a refusal names the likely cause. */
static struct cr_stop_answer count_linked(const uint64_t votes[CR_VALIDATORS_MAX],
                                          const struct cr_stop_question *q,
                                          struct cr_authors counted, enum cr_stop_reason refusal)
{
    struct cr_authors cut_off = {0};
    cr_authors_remove(&counted, q->seat);
    for (;;) {
        struct cr_stop_answer answer = count_votes(votes, counted, q->seat, refusal);
        answer.cut_off = cut_off;
        if (!cr_stop_is_allowed(answer.reason)) return answer;
        const uint32_t seat = find_cut_off(votes, &q->call, &counted, answer.quorum);
        if (seat == CR_VALIDATORS_MAX) return answer;
        cr_authors_remove(&counted, seat);
        cr_authors_add(&cut_off, seat);
    }
}

/* A refusal needs less evidence than a permission, so the refusals come first. */
static struct cr_stop_answer judge_this_epoch(const struct cr_stop_question *q)
{
    struct cr_authors all = {0};
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        cr_authors_add(&all, seat);
    struct cr_stop_answer answer = count_votes(q->votes, all, q->seat, CR_STOP_ALWAYS_NEEDED);
    if (q->is_current && !cr_stop_is_allowed(answer.reason)) return answer;
    answer = count_votes(q->votes, q->call.connected, q->seat, CR_STOP_NEEDED);
    if (!cr_stop_is_allowed(answer.reason)) return answer;
    /* Without new rounds, a member that could sign looks like one that cannot. */
    if (!q->is_current || !q->call.has_quorum || (q->votes[q->seat] > 0 && !q->call.is_new_round))
        return (struct cr_stop_answer){.reason = CR_STOP_UNKNOWN};
    return count_linked(q->votes, q, q->call.signing, CR_STOP_NEEDED);
}

struct cr_stop_answer cr_may_stop(const struct cr_stop_question *q)
{
    CR_ASSERT(q->seat <= CR_VALIDATORS_MAX);
    if (q->call.round == 0 || q->call.epoch != q->epoch)
        return (struct cr_stop_answer){.reason = CR_STOP_UNKNOWN};
    if (q->seat == CR_VALIDATORS_MAX || (q->votes[q->seat] == 0 && q->next_votes[q->seat] == 0))
        return (struct cr_stop_answer){.reason =
                                           q->is_current ? CR_STOP_NO_VOTES : CR_STOP_UNKNOWN};
    const struct cr_stop_answer now = judge_this_epoch(q);
    if (!cr_stop_is_allowed(now.reason)) return now;
    const struct cr_authors staying = cr_authors_without(q->call.signing, &q->rekeyed);
    const struct cr_stop_answer next = count_linked(q->next_votes, q, staying, CR_STOP_NEEDED_NEXT);
    return cr_stop_is_allowed(next.reason) ? now : next;
}

bool cr_stop_is_allowed(enum cr_stop_reason reason)
{
    return reason == CR_STOP_QUORUM_REMAINS || reason == CR_STOP_NO_VOTES;
}

const char *cr_stop_reason_name(enum cr_stop_reason reason)
{
    switch (reason) {
    case CR_STOP_UNKNOWN: return "unknown";
    case CR_STOP_ALWAYS_NEEDED: return "always-needed";
    case CR_STOP_NEEDED: return "needed";
    case CR_STOP_NEEDED_NEXT: return "needed-next-epoch";
    case CR_STOP_QUORUM_REMAINS: return "quorum-remains";
    case CR_STOP_NO_VOTES: return "no-votes";
    }
    CR_UNREACHABLE();
}
