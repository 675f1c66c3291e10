/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/votes.h"

#include "ledger/epochs/validators.h"

enum { NO_SEAT = CR_VALIDATORS_MAX };

uint64_t cr_votes_total(const struct cr_entry_committee *committee)
{
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < committee->count; seat++)
        total += committee->stake[seat];
    return total;
}

uint32_t cr_votes_members(const struct cr_entry_committee *committee)
{
    uint32_t members = 0;
    for (uint32_t seat = 0; seat < committee->count; seat++)
        members += committee->stake[seat] > 0;
    return members;
}

void cr_votes_scale(struct cr_entry_committee *now, uint64_t vote_value)
{
    for (uint32_t seat = 0; seat < now->count; seat++)
        now->stake[seat] *= vote_value;
}

bool cr_votes_obey_rules(const struct cr_entry_committee *now,
                         const struct cr_entry_committee *next)
{
    struct cr_entry_committee scaled = *now;
    uint64_t factor = 1;
    if (cr_validators_judge(now, next) == CR_RESULT_OK) return true;
    for (uint32_t seat = 0; seat < now->count; seat++)
        if (now->stake[seat] > 0) factor = cr_max(factor, next->stake[seat] / now->stake[seat]);
    if (factor > CR_STAKE_MAX / cr_votes_total(now)) return false;
    cr_votes_scale(&scaled, factor);
    return cr_validators_judge(&scaled, next) == CR_RESULT_OK;
}

/* Lowers the largest seats just so far that none is above F. That concerns at most two: three equal
 * seats are within F as soon as a fourth has a vote. */
static void cap_largest(struct cr_entry_committee *table)
{
    const uint64_t total = cr_votes_total(table);
    uint64_t first = 0, second = 0;
    if (cr_votes_members(table) < CR_VALIDATORS_LEAST) return;
    for (uint32_t seat = 0; seat < table->count; seat++) {
        second = cr_max(second, cr_min(first, table->stake[seat]));
        first = cr_max(first, table->stake[seat]);
    }
    uint64_t cap = (total - first - 1) / 2;
    if (cap < second) cap = total - first - second - 1;
    for (uint32_t seat = 0; seat < table->count; seat++)
        table->stake[seat] = cr_min(table->stake[seat], cap);
}

/* ---- which tables may follow ---- */

struct move {
    const struct cr_entry_committee *now;
    const struct cr_vote_goals *goals;
    struct cr_entry_committee target; /* the goals, made into a table that obeys the rules */
    struct cr_vote_seats seats;       /* `handed` and `moved`: as far as accepted */
    struct cr_entry_committee *next;  /* always one that may follow */
};

static bool is_quorum(uint64_t votes, const struct cr_entry_committee *table)
{
    const uint64_t total = cr_votes_total(table);
    return votes >= total - (total - 1) / 3;
}

/* Rule 6, where a seat that is handed over counts as having gone and come. */
static bool keeps_enough(const struct move *m, const struct cr_entry_committee *table)
{
    uint64_t kept = 0;
    uint32_t changed = 0;
    for (uint32_t seat = 0; seat < table->count; seat++) {
        const bool is_handed = cr_authors_has(&m->seats.handed, seat);
        if (!is_handed) kept += cr_min(m->now->stake[seat], table->stake[seat]);
        changed += is_handed || m->now->stake[seat] != table->stake[seat];
    }
    if (cr_votes_members(m->now) < CR_VALIDATORS_LEAST) return changed <= 1;
    return is_quorum(kept, m->now) && is_quorum(kept, table);
}

static bool may_follow(const struct move *m, const struct cr_entry_committee *table)
{
    const struct cr_authors running = cr_authors_without(m->seats.live, &m->seats.moved);
    uint64_t live = 0;
    for (uint32_t seat = 0; seat < table->count; seat++)
        if (cr_authors_has(&running, seat)) live += table->stake[seat];
    return cr_validators_judge(m->now, table) == CR_RESULT_OK && keeps_enough(m, table) &&
           is_quorum(live, table);
}

/* ---- steps ---- */

/* Takes `amount` from one seat of `base` and gives it to another; either may be NO_SEAT. */
static bool try_shift(struct move *m, const struct cr_entry_committee *base, uint32_t from,
                      uint32_t to, uint64_t amount)
{
    struct cr_entry_committee table = *base;
    if (from != NO_SEAT) table.stake[from] -= amount;
    if (to != NO_SEAT && amount > CR_STAKE_MAX - cr_votes_total(&table)) return false;
    if (to != NO_SEAT) table.stake[to] += amount;
    cap_largest(&table);
    if (!may_follow(m, &table)) return false;
    *m->next = table;
    return true;
}

/* Brings both seats as near to their targets as the rules allow. */
static void shift(struct move *m, uint32_t from, uint32_t to)
{
    const uint64_t *votes = m->next->stake, *target = m->target.stake;
    uint64_t refused = UINT64_MAX;
    if (from != NO_SEAT) refused = votes[from] - cr_min(votes[from], target[from]);
    if (to != NO_SEAT) refused = cr_min(refused, target[to] - cr_min(votes[to], target[to]));
    if (refused == 0) return;
    const struct cr_entry_committee base = *m->next;
    if (try_shift(m, &base, from, to, refused) || !try_shift(m, &base, from, to, 1)) return;
    for (uint64_t allowed = 1; allowed + 1 < refused;) {
        const uint64_t middle = allowed + (refused - allowed) / 2;
        if (try_shift(m, &base, from, to, middle))
            allowed = middle;
        else
            refused = middle;
    }
}

/* The barred seats first, then the others, both by seat. */
static void lower_seats(struct move *m, uint32_t to)
{
    for (uint32_t i = 0; i < 2 * m->now->count; i++) {
        const uint32_t seat = i < m->now->count ? i : i - m->now->count;
        if (m->goals->is_barred[seat] == (i == seat)) shift(m, seat, to);
    }
}

/* Two seats can change places where neither could move alone, as with one vote each. */
static void exchange_seats(struct move *m)
{
    for (uint32_t i = 0; i < m->now->count; i++) {
        const uint32_t seat = m->goals->order[i];
        if (m->next->stake[seat] < m->target.stake[seat]) lower_seats(m, seat);
    }
}

/* Multiplies the votes of all members that have that much behind them. This changes hardly any
 * share, but small tables could not grow otherwise: from 1 1 1 1 no single step is allowed. */
static bool try_scale(struct move *m, uint64_t factor)
{
    struct cr_entry_committee scaled = *m->now, table = *m->now;
    struct move from_scaled = *m;
    if (cr_votes_total(m->now) > CR_STAKE_MAX / factor) return false;
    cr_votes_scale(&scaled, factor);
    for (uint32_t seat = 0; seat < table.count; seat++)
        table.stake[seat] =
            cr_min(scaled.stake[seat], cr_max(table.stake[seat], m->target.stake[seat]));
    from_scaled.now = &scaled;
    if (!may_follow(&from_scaled, &table)) return false;
    memcpy(m->next->stake, table.stake, table.count * sizeof table.stake[0]);
    return true;
}

/* By the largest factor that is allowed, of those that bring some member to its target. */
static bool scale_up(struct move *m)
{
    uint64_t best = 1;
    for (uint32_t seat = 0; seat < m->now->count; seat++) {
        const uint64_t votes = m->now->stake[seat];
        const uint64_t factor = votes > 0 ? m->target.stake[seat] / votes : 0;
        if (factor > best && try_scale(m, factor)) best = factor;
    }
    return best > 1;
}

/* Returns those that have to wait. */
static struct cr_authors hand_over_seats(struct move *m, const struct cr_vote_seats *wanted)
{
    for (uint32_t seat = cr_authors_next(&wanted->handed, 0); seat < CR_VALIDATORS_MAX;
         seat = cr_authors_next(&wanted->handed, seat + 1)) {
        const struct cr_vote_seats before = m->seats;
        cr_authors_add(&m->seats.handed, seat);
        if (cr_authors_has(&wanted->moved, seat)) cr_authors_add(&m->seats.moved, seat);
        if (!may_follow(m, m->next)) m->seats = before;
    }
    return cr_authors_without(wanted->handed, &m->seats.handed);
}

/* ---- the target ---- */

/* How good a member is to keep beyond its goal; above 0. */
static uint32_t merit_of(const struct move *m, uint32_t seat)
{
    return 1u + 4u * (m->goals->goal[seat] > 0) + 2u * !m->goals->is_barred[seat] +
           cr_authors_has(&m->seats.live, seat);
}

static uint32_t find_stopgap(const struct move *m)
{
    uint32_t found = NO_SEAT, best = 0;
    for (uint32_t i = 0; i < m->now->count; i++) {
        const uint32_t seat = m->goals->order[i];
        if (m->now->stake[seat] == 0 || m->target.stake[seat] > 0 || merit_of(m, seat) <= best)
            continue;
        found = seat;
        best = merit_of(m, seat);
    }
    return found;
}

/* Fewer than four members change one seat in an epoch, and none of them can leave. So the cap must
 * be that of the members and one newcomer, or the table might never be one change away from it. */
static void keep_one_newcomer(struct move *m)
{
    uint32_t chosen = NO_SEAT;
    for (uint32_t i = 0; i < m->now->count; i++) {
        const uint32_t seat = m->goals->order[i];
        if (m->now->stake[seat] > 0 || m->target.stake[seat] == 0) continue;
        if (chosen == NO_SEAT ||
            cr_authors_has(&m->seats.live, seat) > cr_authors_has(&m->seats.live, chosen))
            chosen = seat;
    }
    for (uint32_t seat = 0; seat < m->now->count; seat++) {
        uint64_t *votes = &m->target.stake[seat];
        if (seat != chosen) *votes = m->now->stake[seat] > 0 ? cr_max(*votes, 1) : 0;
    }
}

/* Without a third large seat the cap brings all down to the size of the smallest ones, which would
 * then have a third of the votes for next to nothing. So a large member waits for a successor. */
static uint32_t find_indispensable(const struct move *m)
{
    struct cr_entry_committee capped = m->target;
    cap_largest(&capped);
    const uint64_t least = cr_votes_total(&capped), most = cr_votes_total(&m->target);
    uint32_t found = NO_SEAT, best = 0;
    for (uint32_t i = 0; i < m->now->count; i++) {
        const uint32_t seat = m->goals->order[i];
        const uint64_t votes = m->now->stake[seat];
        if (votes <= cr_max(least, m->target.stake[seat]) || votes > most ||
            merit_of(m, seat) <= best)
            continue;
        found = seat;
        best = merit_of(m, seat);
    }
    return found;
}

/* The table cannot go below four members, so the last ones keep one vote. The deciding account
 * answers for all other small seats, unless anybody can join. */
static void make_target(struct move *m)
{
    const uint64_t least = cr_min(CR_VALIDATORS_LEAST, cr_votes_members(m->now));
    m->target = *m->next;
    memcpy(m->target.stake, m->goals->goal, m->now->count * sizeof m->target.stake[0]);
    if (least < CR_VALIDATORS_LEAST) keep_one_newcomer(m);
    const bool has_strangers = m->goals->is_open || cr_votes_members(&m->target) < least;
    while (cr_votes_members(&m->target) < least)
        m->target.stake[find_stopgap(m)] = 1;
    for (uint32_t seat; has_strangers && (seat = find_indispensable(m)) != NO_SEAT;)
        m->target.stake[seat] = m->now->stake[seat];
    cap_largest(&m->target);
}

struct cr_authors cr_votes_move(const struct cr_entry_committee *now,
                                const struct cr_vote_goals *goals,
                                const struct cr_vote_seats *seats, struct cr_entry_committee *next)
{
    struct move m = {.now = now, .goals = goals, .seats.live = seats->live, .next = next};
    memcpy(next->stake, now->stake, now->count * sizeof now->stake[0]);
    make_target(&m);
    const struct cr_authors waiting = hand_over_seats(&m, seats);
    if (try_shift(&m, &m.target, NO_SEAT, NO_SEAT, 0) || scale_up(&m)) return waiting;
    lower_seats(&m, NO_SEAT);
    exchange_seats(&m);
    for (uint32_t i = 0; i < now->count; i++)
        shift(&m, NO_SEAT, goals->order[i]);
    lower_seats(&m, NO_SEAT);
    return waiting;
}
