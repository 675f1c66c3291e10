/* SPDX-License-Identifier: Apache-2.0 */
#include "client/rule.h"

enum {
    ROUND_OF_ALL = 3, /* from this round on, all nodes are asked */
    ROUNDS_MIN = 4,
    ROUNDS_MAX = 20, /* for nodes that cannot answer for a given commit */
    NOBODY = CR_VALIDATORS_MAX,
};

/* The voices of a poll, by their states and words. */
struct tally {
    const struct cr_poll *poll;
    struct cr_authors in[CR_VOICE_OUT + 1], avoided;
    struct cr_authors answers, stale, doubts;
    struct cr_authors old; /* below the floor */
};

static struct tally tally_of(const struct cr_poll *poll)
{
    struct tally t = {.poll = poll};
    CR_ASSERT(poll->needed > 0 && poll->round > 0);
    for (uint32_t i = 0; i < poll->count; i++) {
        const struct cr_voice *v = &poll->voices[i];
        cr_authors_add(&t.in[v->state], i);
        if (v->is_avoided) cr_authors_add(&t.avoided, i);
        if (v->word == CR_WORD_ANSWER) cr_authors_add(&t.answers, i);
        if (v->word == CR_WORD_STALE) cr_authors_add(&t.stale, i);
        if (v->word == CR_WORD_DOUBT) cr_authors_add(&t.doubts, i);
        if (!poll->is_fixed && v->height.commit > 0 && cr_height_is_below(v->height, poll->floor))
            cr_authors_add(&t.old, i);
    }
    return t;
}

static uint64_t weight_of(const struct tally *t, struct cr_authors set)
{
    uint64_t weight = 0;
    CR_FOR_EACH_VOICE (i, &set)
        weight += t->poll->voices[i].weight;
    return weight;
}

static bool are_enough(const struct tally *t, struct cr_authors set)
{
    return weight_of(t, set) >= t->poll->needed;
}

/* The weight that a round tries to hear. */
static uint64_t sought_by(const struct tally *t)
{
    return cr_max(t->poll->needed, t->poll->quorum);
}

static bool has_any(struct cr_authors set)
{
    return !cr_authors_is_empty(&set);
}

/* ---- accepting ---- */

static bool is_pinned(const struct cr_voice *voice)
{
    return voice->pinned > 0 && voice->pinned == voice->height.commit;
}

/* Adds the height and the overruled. An honest node may differ at another commit, so a node is
 * overruled only at the commit of the whole group. Without a target, clocks may differ, too. */
static void complete(const struct tally *t, struct cr_ruling *ruling)
{
    const struct cr_voice *voices = t->poll->voices;
    const struct cr_authors against = cr_authors_and(voices[ruling->chosen].contrary, &t->answers);
    uint64_t highest = 0;
    ruling->height = voices[ruling->chosen].height;
    CR_FOR_EACH_VOICE (i, &ruling->voices) {
        if (cr_height_is_below(voices[i].height, ruling->height)) ruling->height = voices[i].height;
        highest = cr_max(highest, voices[i].height.commit);
    }
    if (ruling->height.commit == 0) return;
    CR_FOR_EACH_VOICE (i, &against) {
        const bool has_one_clock =
            t->poll->is_fixed || (is_pinned(&voices[i]) && is_pinned(&voices[ruling->chosen]));
        if (has_one_clock && voices[i].height.commit == highest && ruling->height.commit == highest)
            cr_authors_add(&ruling->overruled, i);
    }
}

/* Of the voices that enough others confirm, the one that says most; then the one with the lowest
 * commit. Unless `is_exact`, a word that includes another confirms it. */
static bool find_confirmed(const struct tally *t, struct cr_authors among, bool is_exact,
                           struct cr_ruling *out)
{
    const struct cr_voice *voices = t->poll->voices;
    *out = (struct cr_ruling){.step = CR_RULE_ACCEPT, .chosen = NOBODY};
    among = cr_authors_without(among, &t->old);
    CR_FOR_EACH_VOICE (i, &among) {
        const struct cr_voice *v = &voices[i];
        const struct cr_authors group = cr_authors_and(is_exact ? v->same : v->including, &among);
        if (!are_enough(t, group)) continue;
        if (out->chosen != NOBODY) {
            const struct cr_voice *best = &voices[out->chosen];
            const bool says_more = !cr_authors_has(&v->including, out->chosen);
            if (!cr_authors_has(&best->including, i)) continue;
            if (!says_more && !cr_height_is_below(v->height, best->height)) continue;
        }
        out->chosen = i;
        out->voices = group;
    }
    if (out->chosen == NOBODY) return false;
    complete(t, out);
    return true;
}

/* The nodes whose replies show that this node's answer is current, or none. Their answers agree,
 * or they have all answered for its target. Without a version, equal answers must be at most one
 * commit apart, because the state could have been another one between them. */
static struct cr_authors quorum_of(const struct tally *t, uint32_t voice)
{
    const struct cr_voice *v = &t->poll->voices[voice];
    const struct cr_authors words = cr_authors_or(t->answers, &t->doubts);
    struct cr_authors equal = {0}, level = {0};
    CR_FOR_EACH_VOICE (i, &words) {
        const struct cr_voice *other = &t->poll->voices[i];
        const uint64_t commit = other->height.commit;
        const bool is_near =
            commit == 0 || (commit >= v->height.commit && commit - v->height.commit <= 1);
        if (other->word == CR_WORD_ANSWER && cr_authors_has(&v->same, i) &&
            (v->is_versioned || is_near))
            cr_authors_add(&equal, i);
        if (is_pinned(other) && commit == v->height.commit) cr_authors_add(&level, i);
    }
    if (weight_of(t, equal) >= t->poll->quorum) return equal;
    return weight_of(t, level) >= t->poll->quorum ? level : (struct cr_authors){0};
}

/* Like find_confirmed, among the answers of a quorum. */
static bool find_current(const struct tally *t, bool is_exact, struct cr_ruling *out)
{
    if (t->poll->quorum == 0) return false;
    CR_FOR_EACH_VOICE (i, &t->answers) {
        if (!find_confirmed(t, cr_authors_and(quorum_of(t, i), &t->answers), is_exact, out))
            continue;
        out->is_current = true;
        return true;
    }
    return false;
}

/* Whether another round could change anything. */
static bool is_disputed(const struct tally *t)
{
    CR_FOR_EACH_VOICE (i, &t->in[CR_VOICE_HEARD])
        if (t->poll->voices[i].word == CR_WORD_NONE) return true; /* it has declined a commit */
    CR_FOR_EACH_VOICE (i, &t->answers) {
        const struct cr_voice *v = &t->poll->voices[i];
        if (cr_authors_has(&t->old, i) || has_any(cr_authors_without(t->answers, &v->same)) ||
            has_any(cr_authors_and(t->doubts, &v->contrary)))
            return true;
    }
    return false;
}

/* The first of these voices whose word has the most weight. */
static struct cr_ruling heaviest(const struct tally *t, struct cr_authors among, unsigned step)
{
    struct cr_ruling best = {.step = step, .chosen = NOBODY};
    CR_FOR_EACH_VOICE (i, &among) {
        const struct cr_authors group = cr_authors_and(t->poll->voices[i].same, &among);
        if (best.chosen != NOBODY && weight_of(t, group) <= weight_of(t, best.voices)) continue;
        best.chosen = i;
        best.voices = group;
    }
    return best;
}

struct cr_ruling cr_rule_end(const struct cr_poll *poll)
{
    const struct tally t = tally_of(poll);
    const struct cr_authors fresh = cr_authors_without(t.answers, &t.old);
    const struct cr_authors all = cr_authors_or(t.answers, &t.stale);
    const struct cr_ruling doubt = heaviest(&t, t.doubts, CR_RULE_DOUBT);
    const struct cr_ruling best = heaviest(&t, has_any(fresh) ? fresh : all, CR_RULE_UNCONFIRMED);
    const struct cr_ruling failure = {.step = is_disputed(&t) ? CR_RULE_DIFFER : CR_RULE_TOO_FEW};
    struct cr_ruling found;
    if (find_current(&t, true, &found) || find_current(&t, false, &found)) return found;
    if (find_confirmed(&t, t.answers, true, &found) || find_confirmed(&t, t.answers, false, &found))
        return found;
    if (poll->rigour == CR_RIGOUR_STRICT) {
        if (are_enough(&t, t.doubts)) return doubt;
        return find_confirmed(&t, all, false, &found) ? found : failure;
    }
    if (best.chosen == NOBODY) return has_any(t.doubts) ? doubt : failure;
    /* A stale node may have missed a recovery, so one doubt outweighs it. */
    const struct cr_authors against = cr_authors_and(poll->voices[best.chosen].contrary, &t.doubts);
    if (has_any(fresh) ? are_enough(&t, against) : has_any(against)) return doubt;
    if (find_confirmed(&t, all, false, &found) &&
        (!has_any(fresh) || has_any(cr_authors_and(fresh, &found.voices))))
        return found;
    return poll->rigour == CR_RIGOUR_AGREE && has_any(fresh) && is_disputed(&t) ? failure : best;
}

/* ---- asking ---- */

static uint64_t commit_of(const struct tally *t, uint32_t i)
{
    const struct cr_height height = t->poll->voices[i].height, floor = t->poll->floor;
    return cr_authors_has(&t->old, i) && height.era == floor.era ? floor.commit : height.commit;
}

/* The highest commit that enough of these voices have reached, or with `from_below` the lowest that
 * the sought weight has not passed. If too few name one, the highest of all. */
static uint64_t bound_of(const struct tally *t, struct cr_authors among, bool from_below)
{
    const uint64_t weight = from_below ? sought_by(t) : t->poll->needed;
    uint64_t highest = 0, bound = 0;
    CR_FOR_EACH_VOICE (i, &among) {
        const uint64_t commit = commit_of(t, i);
        struct cr_authors side = {0};
        CR_FOR_EACH_VOICE (k, &among) {
            const uint64_t other = commit_of(t, k);
            if (other > 0 && (from_below ? other <= commit : other >= commit))
                cr_authors_add(&side, k);
        }
        highest = cr_max(highest, commit);
        if (weight_of(t, side) >= weight && (bound == 0 || (commit < bound) == from_below))
            bound = commit;
    }
    return bound > 0 ? bound : highest;
}

/* Even rounds ask for one commit. Odd ones find out where the nodes are, unless that is known. */
static struct cr_ruling next_round(const struct tally *t)
{
    const uint32_t round = t->poll->round + 1;
    const uint64_t commit = cr_max(bound_of(t, t->answers, false),
                                   bound_of(t, cr_authors_or(t->answers, &t->doubts), true));
    struct cr_ruling next = {.step = CR_RULE_ROUND,
                             .voices = cr_authors_without(t->in[CR_VOICE_HEARD], &t->stale)};
    struct cr_authors there = {0};
    CR_FOR_EACH_VOICE (i, &t->answers) {
        const struct cr_voice *v = &t->poll->voices[i];
        if (is_pinned(v) && v->pinned == commit) cr_authors_add(&there, i);
    }
    if (round >= ROUND_OF_ALL) next.voices = cr_authors_or(next.voices, &t->in[CR_VOICE_UNASKED]);
    const bool is_known = round == ROUND_OF_ALL && weight_of(t, there) >= sought_by(t);
    if (!t->poll->is_fixed && (round % 2 == 0 || is_known)) {
        next.height.commit = commit;
        next.voices = cr_authors_without(next.voices, &there);
    }
    return next;
}

static bool has_more_rounds(const struct tally *t)
{
    const struct cr_poll *poll = t->poll;
    struct cr_ruling found;
    if (poll->round < ROUNDS_MIN) return true;
    if (poll->rigour == CR_RIGOUR_LENIENT || poll->round >= ROUNDS_MAX ||
        are_enough(t, t->doubts) || find_confirmed(t, t->answers, false, &found))
        return false;
    CR_FOR_EACH_VOICE (i, &t->answers)
        if (!is_pinned(&poll->voices[i])) return true;
    return false;
}

struct cr_authors cr_rule_fuller(const struct cr_poll *poll, uint32_t voice)
{
    struct cr_authors fuller = {0};
    CR_FOR_EACH_VOICE (i, &poll->voices[voice].including) {
        const struct cr_voice *v = &poll->voices[i];
        if (v->word == CR_WORD_ANSWER && !cr_authors_has(&v->including, voice))
            cr_authors_add(&fuller, i);
    }
    return fuller;
}

/* Nodes that have pruned something must not outrun those that have it. */
static bool awaits_fuller(const struct tally *t, uint32_t chosen)
{
    return t->poll->round >= ROUND_OF_ALL && has_any(t->in[CR_VOICE_ASKED]) &&
           has_any(cr_rule_fuller(t->poll, chosen));
}

/* The answers and doubts that name their commit. */
static struct cr_authors find_dated(const struct tally *t)
{
    struct cr_authors dated = cr_authors_or(t->answers, &t->doubts);
    for (uint32_t i = 0; i < t->poll->count; i++)
        if (t->poll->voices[i].height.commit == 0) cr_authors_remove(&dated, i);
    return dated;
}

/* A target is chosen only after a quorum has named its commits. So it is not below the commit of
 * any result that a quorum has given before this call. */
static struct cr_ruling seek_quorum(const struct tally *t)
{
    const struct cr_poll *poll = t->poll;
    const struct cr_authors *in = t->in, words = cr_authors_or(t->answers, &t->doubts);
    const struct cr_authors awaited = cr_authors_or(in[CR_VOICE_ASKED], &in[CR_VOICE_LATE]);
    const struct cr_authors idle =
        cr_authors_or(cr_authors_without(in[CR_VOICE_HEARD], &t->stale), &in[CR_VOICE_UNASKED]);
    const struct cr_authors possible = cr_authors_or(cr_authors_or(words, &awaited), &idle);
    const struct cr_ruling wait = {.step = CR_RULE_WAIT}, relax = {.step = CR_RULE_RELAX};
    const struct cr_ruling add = {.step = CR_RULE_ADD, .voices = in[CR_VOICE_UNASKED]};
    struct cr_ruling found;
    if (find_current(t, true, &found)) {
        if (awaits_fuller(t, found.chosen)) return wait;
        if (!has_any(cr_rule_fuller(poll, found.chosen)) || !has_any(add.voices)) return found;
    }
    if (weight_of(t, possible) < poll->quorum) return relax;
    if (has_any(add.voices) &&
        weight_of(t, cr_authors_or(t->answers, &in[CR_VOICE_ASKED])) < poll->quorum)
        return add;
    if (has_any(in[CR_VOICE_ASKED])) return wait;
    if (poll->round + 1 != ROUND_OF_ALL && weight_of(t, find_dated(t)) < poll->quorum) {
        if (has_any(add.voices)) return add;
        if (has_any(in[CR_VOICE_LATE]) && !are_enough(t, words)) return wait;
        return (struct cr_ruling){.step = CR_RULE_RELAX, .voices = in[CR_VOICE_LATE]};
    }
    if (poll->round < ROUNDS_MIN && (are_enough(t, t->answers) || is_disputed(t)))
        return next_round(t);
    return find_current(t, false, &found) ? found : relax;
}

struct cr_ruling cr_rule_next(const struct cr_poll *poll)
{
    const struct tally t = tally_of(poll);
    const struct cr_ruling wait = {.step = CR_RULE_WAIT};
    struct cr_ruling ruling;
    if (poll->quorum > 0) return seek_quorum(&t);
    if (find_confirmed(&t, t.answers, true, &ruling))
        return awaits_fuller(&t, ruling.chosen) ? wait : ruling;

    struct cr_authors spare = t.in[CR_VOICE_UNASKED];
    if (poll->rigour != CR_RIGOUR_STRICT && has_any(t.answers))
        spare = cr_authors_without(spare, &t.avoided);
    /* A node that has hung is asked only when no other one is left. */
    const bool is_awaiting = has_any(t.in[CR_VOICE_ASKED]);
    if (is_awaiting) spare = cr_authors_without(spare, &t.avoided);
    if (has_any(spare) && !are_enough(&t, cr_authors_or(t.answers, &t.in[CR_VOICE_ASKED])))
        return (struct cr_ruling){.step = CR_RULE_ADD, .voices = spare};
    if (is_awaiting) return wait;

    /* With this much weight, the honest ones among the voices suffice. */
    const bool needs_late =
        has_any(t.in[CR_VOICE_LATE]) &&
        weight_of(&t, cr_authors_or(t.answers, &t.doubts)) < 2 * poll->needed - 1;
    if (needs_late && (poll->round >= ROUND_OF_ALL || !is_disputed(&t))) return wait;
    if (is_disputed(&t) && has_more_rounds(&t)) return next_round(&t);
    ruling = cr_rule_end(poll);
    if (ruling.step == CR_RULE_DOUBT && poll->rigour == CR_RIGOUR_STRICT &&
        !are_enough(&t, cr_authors_or(t.answers, &t.in[CR_VOICE_LATE])))
        return ruling;
    return ruling.step != CR_RULE_ACCEPT && has_any(t.in[CR_VOICE_LATE]) ? wait : ruling;
}
