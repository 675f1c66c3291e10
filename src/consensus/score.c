/* SPDX-License-Identifier: Apache-2.0 */
#include "consensus/score.h"

#include <string.h>

void cr_score_init(struct cr_score *score, struct cr_arena *arena,
                   const struct cr_committee *committee, uint32_t window, uint32_t rounds_max)
{
    const size_t slots = (size_t)rounds_max * committee->validators_count;
    CR_ASSERT(window > 0);
    CR_ASSERT((rounds_max & (rounds_max - 1)) == 0);
    *score = (struct cr_score){
        .committee = committee,
        .window = window,
        .rounds_max = rounds_max,
        .rounds = cr_arena_take(arena, rounds_max, sizeof *score->rounds),
        .slot = cr_arena_take(arena, slots, sizeof *score->slot),
    };
    for (uint32_t a = 0; a < committee->validators_count; a++)
        cr_authors_add(&score->seats, a);
}

static struct cr_score_round *round_at(const struct cr_score *score, uint32_t round)
{
    CR_ASSERT(round > score->gc_round && round - score->gc_round < score->rounds_max);
    return &score->rounds[round & (score->rounds_max - 1)];
}

static struct cr_score_slot *slots_at(const struct cr_score *score, uint32_t round)
{
    const uint32_t row = round & (score->rounds_max - 1);
    return &score->slot[(size_t)row * score->committee->validators_count];
}

/* Returns whether the author has another committed vertex in this round. */
static bool enter(struct cr_score *score, uint32_t round, uint32_t author)
{
    struct cr_score_round *own = round_at(score, round);
    const bool copy = cr_authors_has(&own->committed, author);
    cr_authors_add(copy ? &own->copied : &own->committed, author);
    return copy;
}

static void add_to_batch(struct cr_score *score, uint32_t round, uint32_t author,
                         const struct cr_authors *parents)
{
    struct cr_score_batch *batch = &score->batch;
    const struct cr_authors omitted = cr_authors_without(score->seats, parents);
    batch->round = round;
    if (cr_authors_has(&batch->authors, author)) { /* one of its copies is enough for a slot */
        for (uint32_t a = cr_authors_next(parents, 0); a < CR_VALIDATORS_MAX;
             a = cr_authors_next(parents, a + 1))
            cr_authors_remove(&batch->omitted_by[a], author);
        return;
    }
    cr_authors_add(&batch->authors, author);
    for (uint32_t a = cr_authors_next(&omitted, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&omitted, a + 1))
        cr_authors_add(&batch->omitted_by[a], author);
}

/* Support is capped at a quorum, so F stake cannot lower a score by withholding references. */
static void count_batch(struct cr_score *score)
{
    const struct cr_committee *committee = score->committee;
    struct cr_score_batch *batch = &score->batch;
    if (batch->round == 0) return;
    const struct cr_authors copied = round_at(score, batch->round - 1)->copied;
    struct cr_score_slot *slots = slots_at(score, batch->round - 1);
    struct cr_score_slot last = {0}; /* most slots get the same supporters as the one before */
    for (uint32_t a = 0; a < committee->validators_count; a++) {
        struct cr_score_slot *slot = &slots[a];
        struct cr_authors added = cr_authors_without(batch->authors, &batch->omitted_by[a]);
        added = cr_authors_without(added, &slot->supporters); /* counted for another copy */
        if (memcmp(&added, &last.supporters, sizeof added) != 0)
            last = (struct cr_score_slot){added, cr_committee_stake_of(committee, &added)};
        const uint64_t before = cr_min(slot->stake, committee->quorum);
        slot->supporters = cr_authors_or(slot->supporters, &added);
        slot->stake += last.stake;
        if (!cr_authors_has(&copied, a))
            score->authors[a].support += cr_min(slot->stake, committee->quorum) - before;
        batch->omitted_by[a] = (struct cr_authors){0};
    }
    batch->authors = (struct cr_authors){0};
    batch->round = 0;
}

void cr_score_vertex(struct cr_score *score, uint32_t round, uint32_t author,
                     const struct cr_authors *parents)
{
    if (round != score->batch.round) count_batch(score);
    if (enter(score, round, author))
        cr_authors_add(&score->copied, author);
    else
        score->counts.seen[author]++;
    score->counts.last_seen[author] = cr_max32(score->counts.last_seen[author], round);
    if (round - 1 <= score->gc_round) return; /* its parents are not above the horizon */
    add_to_batch(score, round, author, parents);
    const struct cr_authors votes = cr_authors_and(*parents, &round_at(score, round - 1)->leaders);
    score->authors[author].votes += cr_authors_count(&votes);
}

void cr_score_restore(struct cr_score *score, uint32_t round, uint32_t author,
                      const struct cr_authors *parents)
{
    enter(score, round, author);
    if (round - 1 <= score->gc_round) return;
    struct cr_score_slot *slots = slots_at(score, round - 1);
    for (uint32_t a = cr_authors_next(parents, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(parents, a + 1)) {
        if (cr_authors_has(&slots[a].supporters, author)) continue;
        cr_authors_add(&slots[a].supporters, author);
        slots[a].stake += score->committee->stake[author];
    }
}

static struct cr_score_parts parts_of(const struct cr_score *score, uint32_t author,
                                      uint32_t rounds)
{
    const struct cr_score_author *of = &score->authors[author];
    const cr_u128 due = (cr_u128)rounds * score->committee->quorum; /* < 2^95 */
    const uint64_t timely =
        of->support >= due ? CR_SCORE_ONE : (uint64_t)(of->support * CR_SCORE_ONE / due);
    const uint64_t voted = of->votes >= score->slots
                               ? CR_SCORE_ONE
                               : (uint64_t)of->votes * CR_SCORE_ONE / score->slots;
    return (struct cr_score_parts){timely, voted};
}

/* The minimum, not the mean: good support must not hide that an author votes only for allies. */
static uint64_t score_of(const struct cr_score *score, uint32_t author, struct cr_score_parts parts)
{
    if (cr_authors_has(&score->copied, author)) return 0;
    return cr_min(parts.timely, parts.voted);
}

static void raise_horizon(struct cr_score *score, uint32_t gc_round)
{
    while (score->gc_round < gc_round) {
        struct cr_score_slot *slots = slots_at(score, score->gc_round + 1);
        memset(slots, 0, score->committee->validators_count * sizeof *slots);
        *round_at(score, score->gc_round + 1) = (struct cr_score_round){0};
        score->gc_round++;
    }
}

bool cr_score_commit(struct cr_score *score, const struct cr_authors *leaders,
                     uint32_t leader_round, uint32_t gc_round, uint64_t scores[CR_VALIDATORS_MAX])
{
    CR_ASSERT(leader_round > score->leader_round);
    count_batch(score);
    score->leader_round = leader_round;
    round_at(score, leader_round)->leaders = *leaders;
    score->slots += cr_authors_count(leaders);
    raise_horizon(score, gc_round);
    if (++score->commits < score->window) return false;

    const uint32_t rounds = leader_round - score->began_round;
    for (uint32_t a = 0; a < score->committee->validators_count; a++) {
        score->last_parts[a] = parts_of(score, a, rounds);
        scores[a] = score->last_scores[a] = score_of(score, a, score->last_parts[a]);
        score->counts.score_sums[a] += scores[a]; /* fewer than 2^32 windows */
    }
    score->counts.windows++;
    score->windows_total++;
    memset(score->authors, 0, sizeof score->authors);
    score->copied = (struct cr_authors){0};
    score->commits = score->slots = 0;
    score->began_round = leader_round;
    return true;
}
