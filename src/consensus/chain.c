/* SPDX-License-Identifier: Apache-2.0 */
#include "consensus/chain.h"

#include <string.h>

#include "base/cover.h"
#include "wire/features.h"

void cr_chain_init(struct cr_chain *chain, const struct cr_committee *committee, uint32_t gc_depth)
{
    *chain = (struct cr_chain){.committee = committee,
                               .gc_depth = gc_depth,
                               .end_round = UINT32_MAX,
                               .end_ms = UINT64_MAX};
}

enum {
    EPOCH_ROUNDS_MAX = 1 << 30,
    EPOCH_MS_MAX = 7 * 24 * 60 * 60 * 1000,
    SILENT_COMMITS_LEAST = 64, /* to reach the limit */
    ALARM_DIVISOR = 4,         /* the rest of the limit is the time for standbys to answer */
};

static uint32_t bounded_ms(uint32_t ms)
{
    return ms > 0 && ms < EPOCH_MS_MAX ? ms : (uint32_t)EPOCH_MS_MAX;
}

uint32_t cr_chain_rounds(const struct cr_committee *committee, uint32_t rounds, uint32_t ms,
                         uint32_t round_delay_us)
{
    if (rounds > 0 || !cr_protocol_has(committee->protocol, CR_FEATURE_AGREED_LIMITS))
        return rounds;
    CR_ASSERT(round_delay_us > 0);
    const uint64_t fit = (uint64_t)bounded_ms(ms) * 1000 / round_delay_us;
    if (fit < CR_EPOCH_ROUNDS_MIN) return CR_EPOCH_ROUNDS_MIN;
    return fit < EPOCH_ROUNDS_MAX ? (uint32_t)fit : EPOCH_ROUNDS_MAX;
}

void cr_chain_begin(struct cr_chain *chain, const struct cr_epoch *epoch, uint32_t rounds,
                    uint32_t ms)
{
    CR_ASSERT(epoch->number == chain->committee->epoch);
    chain->index = epoch->index;
    chain->digest = epoch->digest;
    chain->timestamp_ms = epoch->timestamp_ms;
    if (rounds > 0) chain->end_round = rounds;
    if (cr_protocol_has(chain->committee->protocol, CR_FEATURE_AGREED_LIMITS)) {
        ms = bounded_ms(ms);
        if (epoch->timestamp_ms > UINT64_MAX - ms) return; /* end_ms is UINT64_MAX */
    }
    /* In protocol 1 the sum may wrap, and then every epoch has CR_EPOCH_ROUNDS_MIN rounds. */
    if (ms > 0) chain->end_ms = epoch->timestamp_ms + ms;
}

void cr_chain_watch(struct cr_chain *chain, const struct cr_silence_rule *rule,
                    struct cr_silence *silence)
{
    if (rule->limit_ms == 0) return;
    chain->rule = rule;
    chain->silence = silence;
    chain->watched_since_ms = chain->timestamp_ms;
    silence->alarm_index = 0;
    memcpy(silence->ms, rule->carried_ms, sizeof silence->ms);
}

/* By the time of the last commit. */
static bool alarms_wait(const struct cr_chain *chain)
{
    return chain->timestamp_ms - chain->watched_since_ms < chain->rule->wait_ms;
}

bool cr_chain_has_silent(const struct cr_chain *chain, uint32_t divisor)
{
    if (chain->rule == NULL || alarms_wait(chain)) return false;
    const struct cr_authors silent = cr_silence_find(chain->rule, chain->silence, divisor);
    return !cr_authors_is_empty(&silent);
}

/* One commit counts for a small share of the limit at most. The agreed time jumps after an idle
 * pause, an outage or a change of the clocks, and no member had a commit to miss in that time. */
static void count_silence(const struct cr_chain *chain, const struct cr_commit *commit)
{
    const uint32_t most_ms =
        alarms_wait(chain) ? cr_silence_before_alarm_ms(chain->rule) : chain->rule->limit_ms;
    struct cr_silence *silence = chain->silence;
    const uint64_t limit_ms = chain->rule->limit_ms;
    const uint64_t step_ms =
        cr_min(commit->timestamp_ms - chain->timestamp_ms, limit_ms / SILENT_COMMITS_LEAST);
    for (uint32_t a = 0; a < chain->committee->validators_count; a++) {
        if (chain->committee->stake[a] > 0)
            silence->ms[a] = (uint32_t)cr_min(silence->ms[a] + step_ms, most_ms);
    }
    for (uint32_t i = 0; i < commit->vertices_count; i++)
        silence->ms[commit->vertices[i].author] = 0;
    if (!cr_chain_has_silent(chain, ALARM_DIVISOR))
        silence->alarm_index = 0;
    else if (silence->alarm_index == 0)
        silence->alarm_index = commit->index;
}

bool cr_chain_ends(const struct cr_chain *chain, uint32_t leader_round, uint64_t timestamp_ms)
{
    if (leader_round < CR_EPOCH_ROUNDS_MIN) return false;
    if (cr_chain_has_silent(chain, 1)) return true;
    return leader_round >= chain->end_round || timestamp_ms >= chain->end_ms;
}

struct leaders {
    const struct cr_dag_vertex *vertex[CR_VALIDATORS_MAX];
    uint32_t count;
    uint64_t stake;
};

static struct cr_ref ref_of(const struct cr_dag_vertex *v)
{
    return (struct cr_ref){v->round, v->author, v->digest};
}

static bool wait_for_history(void)
{
    CR_COVER(commit_waits_for_its_history);
    return false;
}

/* Stamps the vertices that a leader adds to the order: all that are reachable, uncommitted and
 * above the horizon. Stopping at each author's last committed round would lose a vertex that only
 * other authors reference. Returns false if one of the vertices has not been accepted yet. */
static bool walk(struct cr_dag *dag, uint32_t from, uint32_t stamp, uint32_t *lowest)
{
    uint32_t depth = 0;
    struct cr_dag_vertex *root = cr_dag_get(dag, from);
    CR_ASSERT(root != NULL);
    CR_ASSERT(!root->committed);
    if (root->stamp == stamp) return true;
    root->stamp = stamp;
    dag->stack[depth++] = from;
    while (depth > 0) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, cr_dag_index(dag->stack[--depth]));
        if (v->round < *lowest) *lowest = v->round;
        if (v->unlinked_round != 0) return wait_for_history();
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            if (to == NULL || to->committed || to->stamp == stamp) continue;
            if (to->state != CR_DAG_ACCEPTED) return wait_for_history();
            to->stamp = stamp;
            CR_ASSERT(depth < dag->pool_max); /* each vertex once */
            dag->stack[depth++] = to->id;
        }
    }
    return true;
}

static void append(struct cr_chain_commit *out, struct cr_dag_vertex *v)
{
    const uint32_t at = out->record.vertices_count++;
    CR_ASSERT(out->record.leaders_count + at < out->refs_max);
    if (v->round == out->record.gc_round + 1) CR_COVER(committed_at_the_horizon);
    if (v->slot_next != 0) CR_COVER(equivocation_with_a_copy_committed);
    v->committed = true;
    out->refs[out->record.leaders_count + at] = ref_of(v);
    out->bodies[at] = v->body;
}

/* Appends the stamped vertices by ascending (round, author, digest), the DAG's storage order. */
static void list(struct cr_dag *dag, uint32_t stamp, uint32_t lowest, uint32_t highest,
                 struct cr_chain_commit *out)
{
    out->record.vertices = out->refs + out->record.leaders_count;
    out->record.vertices_count = 0;
    for (uint32_t round = lowest; round <= highest; round++) {
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            struct cr_dag_vertex *v = cr_dag_slot_first(dag, round, a);
            for (; v != NULL; v = cr_dag_slot_next(dag, v)) {
                if (v->state != CR_DAG_ACCEPTED || v->stamp != stamp || v->committed) continue;
                append(out, v);
            }
        }
    }
}

/* ---- agreed time ---- */

struct sample {
    uint64_t timestamp_ms;
    uint64_t stake;
};

/* The stake-weighted lower median. Within a quorum, F faulty stake cannot move it outside the range
 * of the correct timestamps. */
static uint64_t median(struct sample *samples, uint32_t count)
{
    uint64_t total = 0, below = 0;
    for (uint32_t i = 0; i < count; i++) {
        total += samples[i].stake;
        for (uint32_t j = i; j > 0 && samples[j - 1].timestamp_ms > samples[j].timestamp_ms; j--) {
            const struct sample swapped = samples[j];
            samples[j] = samples[j - 1];
            samples[j - 1] = swapped;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        below += samples[i].stake;
        if (below >= total - below) return samples[i].timestamp_ms;
    }
    CR_UNREACHABLE();
}

/* The copy of `author` that the leaders reference in the round before; of several, the one with the
 * lowest digest. */
static const struct cr_dag_vertex *parent_of(const struct cr_dag *dag,
                                             const struct leaders *leaders, uint32_t author)
{
    const struct cr_dag_vertex *found = NULL;
    for (uint32_t i = 0; i < leaders->count; i++) {
        if (!cr_authors_has(&leaders->vertex[i]->parents, author)) continue;
        const struct cr_dag_vertex *p = cr_dag_ref(dag, leaders->vertex[i], author);
        if (p == NULL) continue;
        if (found == NULL || cr_hash_compare(&p->digest, &found->digest) < 0) found = p;
    }
    return found;
}

static uint64_t agreed_time(const struct cr_chain *chain, const struct cr_dag *dag,
                            const struct leaders *leaders)
{
    struct sample samples[CR_VALIDATORS_MAX];
    uint32_t count = 0;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *p = parent_of(dag, leaders, a);
        if (p == NULL) continue;
        samples[count++] = (struct sample){p->timestamp_ms, chain->committee->stake[a]};
    }
    if (count == 0) { /* round 1: parents have no time */
        if (cr_protocol_has(chain->committee->protocol, CR_FEATURE_AGREED_LIMITS))
            return chain->timestamp_ms;
        /* Protocol 1: a Byzantine leader that is committed alone can set any time. */
        for (; count < leaders->count; count++) {
            const struct cr_dag_vertex *v = leaders->vertex[count];
            samples[count] = (struct sample){v->timestamp_ms, chain->committee->stake[v->author]};
        }
    }
    const uint64_t time = median(samples, count);
    if (time < chain->timestamp_ms) CR_COVER(median_before_the_last_commit);
    return time > chain->timestamp_ms ? time : chain->timestamp_ms;
}

/* The authors that were in time, judged by the stake of the committed leaders that have the
 * author's vertex as a parent (docs/spec/commits.md 6.2). An allowed author must be a committed
 * leader and be omitted by at most F, since more would include a correct leader. Any other author
 * must be referenced by more than half of the leaders' stake. */
static struct cr_authors in_time(const struct cr_committee *committee,
                                 const struct cr_schedule *schedule, const struct leaders *leaders)
{
    struct cr_authors leading = {0}, set = {0};
    for (uint32_t i = 0; i < leaders->count; i++)
        cr_authors_add(&leading, leaders->vertex[i]->author);
    for (uint32_t a = 0; a < committee->validators_count; a++) {
        const bool allowed = cr_authors_has(&schedule->allowed, a);
        if (allowed && !cr_authors_has(&leading, a)) continue;
        uint64_t with = 0;
        for (uint32_t i = 0; i < leaders->count; i++) {
            if (cr_authors_has(&leaders->vertex[i]->parents, a))
                with += committee->stake[leaders->vertex[i]->author];
        }
        const uint64_t without = leaders->stake - with;
        if (allowed ? without <= committee->faulty : without < with) cr_authors_add(&set, a);
    }
    return set;
}

bool cr_chain_append(struct cr_chain *chain, struct cr_dag *dag, const struct cr_decider *decider,
                     uint32_t round, struct cr_chain_commit *out)
{
    CR_ASSERT(round > chain->leader_round);
    CR_ASSERT(!chain->closed);
    CR_ASSERT(dag->gc_round == chain->gc_round);
    uint32_t ids[CR_VALIDATORS_MAX];
    struct leaders leaders = {.count = cr_decider_leaders(decider, round, ids)};
    const uint32_t stamp = cr_dag_new_stamp(dag);
    uint32_t lowest = round;
    for (uint32_t i = 0; i < leaders.count; i++) {
        if (!walk(dag, ids[i], stamp, &lowest)) return false;
        leaders.vertex[i] = cr_dag_at(dag, cr_dag_index(ids[i]));
        leaders.stake += chain->committee->stake[leaders.vertex[i]->author];
        CR_ASSERT(i < out->refs_max);
        out->refs[i] = ref_of(leaders.vertex[i]);
    }

    out->record = (struct cr_commit){
        .index = chain->index + 1,
        .previous = chain->digest,
        .epoch = chain->committee->epoch,
        .row = chain->committee->row,
        .leader_round = round,
        .gc_round = round > chain->gc_depth ? round - chain->gc_depth : 0,
        .schedule = decider->schedule->number,
        .timestamp_ms = agreed_time(chain, dag, &leaders),
        .leaders_count = leaders.count,
        .leaders = out->refs,
    };
    list(dag, stamp, lowest, round, out);
    if (chain->rule != NULL) count_silence(chain, &out->record);
    out->record.closing = cr_chain_ends(chain, round, out->record.timestamp_ms);
    out->digest = cr_commit_digest(&out->record);
    out->in_time = in_time(chain->committee, decider->schedule, &leaders);

    chain->index = out->record.index;
    chain->digest = out->digest;
    chain->leader_round = round;
    chain->gc_round = out->record.gc_round;
    chain->timestamp_ms = out->record.timestamp_ms;
    chain->closed = out->record.closing;
    return true;
}
