/* SPDX-License-Identifier: Apache-2.0 */
/* arrival.c: decides whether a vertex enters the DAG, be it from a peer, from our own log or just
 * signed by us: it must be valid, in the window, and an allowed copy (docs/spec/dag.md 3). A second
 * vertex in the same slot is evidence of an equivocation.
 */
#include "base/cover.h"
#include "core/core_internal.h"
#include "wire/features.h"

/* The approximate memory that a vertex takes. */
static uint32_t memory_of(const struct cr_header *header)
{
    return (uint32_t)cr_header_bytes(header) + CR_MLDSA65_SIG_BYTES + header->payload_bytes;
}

static bool may_wait(const struct cr_core *core, uint32_t author, uint64_t more)
{
    const uint64_t max = core->config.waiting_bytes_max;
    return max == 0 || core->dag.memory_by[author] + more <= max;
}

/* Whether a held vertex is of use when it arrives again. The ancestors of a requested one may be
 * just ahead of it at the verifier. */
static bool may_refill(const struct cr_core *core, const struct cr_dag_vertex *v,
                       const struct cr_header *header)
{
    if (cr_dag_is_wanted(v)) return true;
    return v->header_only && (v->asks > 0 || may_wait(core, v->author, memory_of(header)));
}

/* Whether its timestamp is ahead of our clock. This matters only in round 1 of protocol 1, where a
 * single leader can set the agreed time; otherwise that is a median over a quorum (docs/spec/dag.md
 * 3.1). While nothing is committed early vertices are accepted: a quorum may need them. So are
 * those that a vertex here references. */
static bool is_early(const struct cr_core *core, const struct cr_header *header)
{
    if (header->round > 1 || cr_protocol_has(core->committee->protocol, CR_FEATURE_AGREED_LIMITS))
        return false;
    if (core->sync.active) return false;
    if (core->now_us - core->sync.moved_us >= CR_CLOCK_PATIENCE_US) return false;
    return header->timestamp_ms > core->wall_ms &&
           header->timestamp_ms - core->wall_ms > CR_CLOCK_DRIFT_MS;
}

/* Whether a valid vertex belongs into the DAG now. */
static enum cr_verdict judge_round(const struct cr_core *core, const struct cr_header *header,
                                   const struct cr_hash *digest)
{
    const struct cr_dag *dag = &core->dag;
    if (header->round == dag->gc_round) CR_COVER(arrival_at_the_horizon);
    if (header->round == dag->gc_round + 1) CR_COVER(arrival_above_the_horizon);
    if (header->round <= dag->gc_round) return CR_VERDICT_OLD;
    if (!cr_dag_in_window(dag, header->round)) return CR_VERDICT_FAR;
    const struct cr_dag_vertex *v = cr_dag_find(dag, header->round, header->author, digest);
    if (v != NULL && v->state != CR_DAG_MISSING)
        return may_refill(core, v, header) ? CR_VERDICT_OK : CR_VERDICT_KNOWN;
    if (!core->started) return CR_VERDICT_OK; /* it comes from our own log */
    /* It can decide nothing, and the next epoch would wait until it is durable. */
    if (core->chain.closed) return CR_VERDICT_OLD;
    if (header->round - dag->gc_round > dag->highest - dag->gc_round + core->rounds_ahead) {
        CR_COVER(arrival_far_ahead);
        return CR_VERDICT_FAR;
    }
    if (v == NULL && is_early(core, header)) {
        CR_COVER(arrival_from_the_future);
        return CR_VERDICT_FAR;
    }
    return CR_VERDICT_OK;
}

static struct cr_dag_vertex *find_held(const struct cr_core *core, const struct cr_header *header,
                                       const struct cr_hash *digest)
{
    struct cr_dag_vertex *v = cr_dag_find(&core->dag, header->round, header->author, digest);
    return v != NULL && v->state != CR_DAG_MISSING ? v : NULL;
}

enum cr_verdict cr_core_admit(const struct cr_core *core, uint32_t peer,
                              const struct cr_header *header, const struct cr_hash *digest)
{
    const struct cr_ref ref = {header->round, header->author, *digest};
    enum cr_verdict verdict = cr_header_judge(core->committee, header);
    if (verdict == CR_VERDICT_OK) verdict = judge_round(core, header, digest);
    if (verdict != CR_VERDICT_OK) return verdict;
    if (find_held(core, header, digest) != NULL) return CR_VERDICT_OK;
    if (cr_copies_judge(core, &ref, peer, false) != CR_COPY_REFUSED) return CR_VERDICT_OK;
    /* The first equivocation in a slot is worth a signature check for the evidence alone. */
    CR_COVER(no_room_for_a_vertex);
    const struct cr_dag_slot *slot = cr_dag_slot(&core->dag, header->round, header->author);
    return !slot->evidence ? CR_VERDICT_OK : CR_VERDICT_CROWDED;
}

enum cr_verdict cr_core_admit_requested(const struct cr_core *core, const struct cr_header *header,
                                        const struct cr_hash *digest)
{
    const struct cr_dag *dag = &core->dag;
    const enum cr_verdict verdict = cr_header_judge(core->committee, header);
    if (verdict != CR_VERDICT_OK) return verdict;
    if (header->round <= dag->gc_round) return CR_VERDICT_OLD;
    /* One that waits may be listed now, and what it attests may confirm a commit. */
    const struct cr_dag_vertex *v = find_held(core, header, digest);
    if (v == NULL || v->header_only || cr_dag_is_wanted(v)) return CR_VERDICT_OK;
    const bool may_help = v->state == CR_DAG_SUSPENDED && !cr_authors_is_empty(&core->bars.authors);
    return may_help ? CR_VERDICT_OK : CR_VERDICT_KNOWN;
}

/* Another vertex of the same slot whose signature is here; NULL: none. */
static const struct cr_dag_vertex *find_other(const struct cr_core *core,
                                              const struct cr_event_vertex *arrival)
{
    const struct cr_header *header = arrival->header;
    const struct cr_dag_vertex *v = cr_dag_slot_first(&core->dag, header->round, header->author);
    while (v != NULL && (!cr_dag_has_body(v) || cr_hash_equal(&v->digest, &arrival->digest)))
        v = cr_dag_slot_next(&core->dag, v);
    return v;
}

static void report_equivocation(struct cr_core *core, const struct cr_event_vertex *arrival)
{
    const struct cr_header *header = arrival->header;
    struct cr_dag_slot *slot = cr_dag_slot(&core->dag, header->round, header->author);
    const struct cr_dag_vertex *other = slot->evidence ? NULL : find_other(core, arrival);
    if (other == NULL) return;
    slot->evidence = true;
    core->equivocations_total++;
    const bool committed = other->committed;
    if (committed) CR_COVER(equivocation_after_commit);
    if (!committed) CR_COVER(equivocation_before_commit);
    struct cr_effect *evidence = cr_core_emit(core, CR_EFFECT_EVIDENCE);
    evidence->body = arrival->body;
    evidence->body_other = other->body;
    /* Reported again: the node may have stopped before the first report. */
    if (!core->started) CR_COVER(evidence_of_an_earlier_life);
    if (other->header_only) CR_COVER(evidence_from_a_head);
    uint32_t *equivocal = &core->dag.equivocal[header->author];
    *equivocal = cr_max32(*equivocal, header->round);
}

static struct cr_dag_arrival describe(const struct cr_core *core,
                                      const struct cr_event_vertex *arrival, uint32_t source)
{
    return (struct cr_dag_arrival){
        .header = arrival->header,
        .digest = &arrival->digest,
        .body = arrival->body,
        .memory_bytes = memory_of(arrival->header),
        .source = source,
        .ask_at_us = core->now_us + cr_fetch_first_us(core),
        .wait_above = cr_max32(core->dag.gc_round, cr_sync_wait_above(core)),
    };
}

/* A header that has lost its signature would be no evidence against a second copy. */
static void strip(struct cr_core *core, struct cr_dag_vertex *v)
{
    CR_COVER(header_kept_alone);
    core->stripped_total++;
    cr_dag_strip(&core->dag, v);
    v->stored = false; /* the host knows no place in the log for the next body */
    v->has_head = core->bars.are_run && !cr_authors_has(&core->bars.authors, v->author);
    cr_core_drop(core, v->body, CR_VERDICT_FAR)->payload_only = v->has_head;
}

static struct cr_dag_vertex *insert(struct cr_core *core, const struct cr_dag_arrival *in)
{
    if (core->sync.active && in->wait_above > core->dag.gc_round) CR_COVER(relaxed_wait);
    const uint32_t missing = core->dag.missing;
    struct cr_peer *author = &core->peers[in->header->author];
    author->gc_round = cr_max32(author->gc_round, in->header->gc_round);
    struct cr_dag_vertex *v = cr_dag_insert(&core->dag, in);
    if (core->dag.missing > missing) CR_COVER(ancestor_missing);
    if (core->dag.missing > 0 || core->dag.refetch != 0) cr_fetch_expect(core, in->ask_at_us);
    return v;
}

struct cr_dag_vertex *cr_arrival_take_own(struct cr_core *core,
                                          const struct cr_event_vertex *sealed)
{
    struct cr_dag_arrival in = describe(core, sealed, core->self);
    in.memory_bytes = 0; /* it is on its way to the log */
    in.holds = 1;
    return insert(core, &in);
}

/* A vertex of our key that this node does not know. Others may reference it, so it enters the DAG
 * like any other, and its round is never signed again, even if there is no room for it. Up to round
 * `inherited` an earlier run may have signed it. Above, another process has our key, or our guard
 * is an old copy. */
static void note_own(struct cr_core *core, const struct cr_event_vertex *arrival)
{
    struct cr_own *own = &core->own;
    const uint32_t round = arrival->header->round;
    core->verdicts[CR_VERDICT_SELF]++;
    const bool may_be_twin = !own->twin && !core->config.twin_expected;
    if (round > own->proposed) own->proposed = round;
    if (round > core->recovery.highest_seen) core->recovery.highest_seen = round;
    if (may_be_twin && cr_signing_recovery_is_later(core, arrival->header)) {
        cr_core_twin(core, round);
        return;
    }
    if (round <= own->inherited) {
        CR_COVER(own_vertex_of_an_earlier_life);
        return;
    }
    if (!may_be_twin) return;
    if (cr_signing_recovery_explains(core, round)) return;
    cr_core_twin(core, round);
}

/* When the vertices of an author that wait for ancestors exceed its share of memory, only their
 * headers are kept. Their bytes are fetched again when the ancestors are here (docs/spec/dag.md
 * 3.6). */
static void take(struct cr_core *core, const struct cr_event *event, bool is_unlisted)
{
    struct cr_dag_arrival in = describe(core, &event->vertex, event->peer);
    in.holds = is_unlisted;
    struct cr_dag_vertex *v = insert(core, &in);
    v->unlisted = is_unlisted;
    cr_copies_note(core, v, event->peer);
    if (v->unlinked_round > in.wait_above || (v->waits > 0 && !may_wait(core, v->author, 0)))
        strip(core, v);
}

static void refill(struct cr_core *core, const struct cr_event *event, struct cr_dag_vertex *v)
{
    const struct cr_dag_arrival in = describe(core, &event->vertex, event->peer);
    const uint32_t head = v->body;
    const bool had_head = v->has_head;
    CR_COVER(bytes_came_again);
    report_equivocation(core, &event->vertex);
    if (!cr_dag_refill(&core->dag, v, &in, may_wait(core, v->author, in.memory_bytes)))
        cr_core_drop(core, in.body, CR_VERDICT_KNOWN);
    else if (had_head)
        cr_core_drop(core, head, CR_VERDICT_RELEASED);
    if (core->dag.missing > 0) cr_fetch_expect(core, in.ask_at_us);
    core->undecided = true; /* a commit may have waited for its references */
}

/* A vertex may wait for seconds, in queues or stalls. So a clock that seems to be behind counts as
 * such only as far as that is proven: the vertex was signed after ours that it references. */
static int32_t discount_delay(const struct cr_core *core, const struct cr_header *header,
                              int32_t least_ms)
{
    int64_t ms = core->peers[header->author].ahead_ms;
    if (core->self < core->validators_count && cr_authors_has(&header->parents, core->self)) {
        const uint64_t sent_us = core->sent_us[(header->round - 1) % CR_ROUND_WINDOW];
        const int64_t most_ms = least_ms + (int64_t)((core->now_us - sent_us) / 1000);
        if (sent_us > 0 && ms > most_ms) ms = most_ms;
    }
    if (ms > 0) ms = 0;
    return ms > least_ms ? (int32_t)ms : least_ms;
}

/* How far the author's clock is ahead of ours, by its newest vertex. A vertex that another peer
 * sends, or that comes late, may have been signed long ago and says nothing. */
static void note_clock(struct cr_core *core, const struct cr_event *event)
{
    const struct cr_header *header = event->vertex.header;
    if (event->peer != header->author || header->round < core->dag.highest) return;
    const uint64_t theirs = header->timestamp_ms, ours = core->wall_ms;
    const uint64_t apart = theirs > ours ? theirs - ours : ours - theirs;
    const int32_t ms = apart < INT32_MAX ? (int32_t)apart : INT32_MAX;
    const int32_t ahead_ms = theirs > ours ? ms : -ms;
    /* An observer gets no proof. While nothing is to be ordered, vertices are hardly delayed. */
    const bool is_prompt =
        core->config.observer && cr_core_is_idle(core) && header->payload_count == 0;
    core->peers[event->peer].ahead_ms =
        is_prompt ? ahead_ms : discount_delay(core, header, ahead_ms);
    core->peers[event->peer].shows_time = true;
}

/* What a valid header says of its author's past. */
static void note_statements(struct cr_core *core, const struct cr_event_vertex *arrival)
{
    const struct cr_header *header = arrival->header;
    struct cr_peer *author = &core->peers[header->author];
    if (header->commit_index > author->claimed_index) author->claimed_index = header->commit_index;
    cr_attest_check_header(core, arrival);
    cr_sync_confirm_vouch(core, header->author, header->commit_index, &header->commit_digest);
}

void cr_arrival_receive(struct cr_core *core, const struct cr_event *event)
{
    const struct cr_event_vertex *arrival = &event->vertex;
    const struct cr_header *header = arrival->header;
    struct cr_dag_vertex *held = NULL;
    CR_ASSERT(event->peer < core->validators_count);
    enum cr_verdict verdict = cr_header_judge(core->committee, header);
    if (verdict == CR_VERDICT_OK) {
        note_statements(core, arrival);
        held = find_held(core, header, &arrival->digest);
        if (held != NULL && event->listed) cr_copies_release(core, held);
        verdict = judge_round(core, header, &arrival->digest);
    }
    if (verdict != CR_VERDICT_OK) {
        cr_core_drop(core, arrival->body, verdict);
        return;
    }
    if (held != NULL) {
        refill(core, event, held);
        return;
    }
    if (header->author == core->self) note_own(core, arrival);
    report_equivocation(core, arrival);
    const struct cr_ref ref = {header->round, header->author, arrival->digest};
    const enum cr_copy_verdict copy = cr_copies_judge(core, &ref, event->peer, event->listed);
    if (copy == CR_COPY_REFUSED) {
        cr_core_drop(core, arrival->body, CR_VERDICT_CROWDED);
        return;
    }
    note_clock(core, event);
    cr_patience_on_vertex(core, header->author, event->peer);
    if (event->peer != header->author)
        cr_load_on_detour(core, header->author, header->payload_bytes);
    take(core, event, copy == CR_COPY_WAITS);
}

/* All that was accepted comes back, whatever the lists say now. */
void cr_arrival_restore(struct cr_core *core, const struct cr_event *event)
{
    const struct cr_event_vertex *arrival = &event->vertex;
    const struct cr_header *header = arrival->header;
    CR_ASSERT(!core->started);
    enum cr_verdict verdict = cr_header_judge(core->committee, header);
    if (verdict == CR_VERDICT_OK) verdict = judge_round(core, header, &arrival->digest);
    if (verdict == CR_VERDICT_OK && find_held(core, header, &arrival->digest) != NULL)
        verdict = CR_VERDICT_KNOWN;
    if (verdict == CR_VERDICT_OK) {
        report_equivocation(core, arrival);
        if (!cr_dag_has_room(&core->dag, header->round, header->author))
            verdict = CR_VERDICT_CROWDED;
    }
    /* Forgetting that a vertex was committed would commit it again: a fork. */
    CR_ASSERT(CR_IMPLIES(event->committed, verdict == CR_VERDICT_OK || verdict == CR_VERDICT_OLD));
    if (verdict != CR_VERDICT_OK) {
        cr_core_drop(core, arrival->body, verdict);
        return;
    }
    struct cr_dag_arrival in = describe(core, arrival, header->author);
    in.memory_bytes = 0; /* it is in the log */
    struct cr_dag_vertex *v = insert(core, &in);
    v->stored = true;
    v->committed = event->committed;
    if (v->committed) cr_score_restore(&core->score, v->round, v->author, &v->parents);
    if (v->unlinked_round > in.wait_above && !v->committed) strip(core, v);
}
