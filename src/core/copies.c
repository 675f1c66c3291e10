/* SPDX-License-Identifier: Apache-2.0 */
/* copies.c: which copies of a slot enter the DAG (docs/spec/copies.md). The host runs the
 * broadcasts of lists, and tells the core their results. */
#include "base/cover.h"
#include "core/core_internal.h"

/* Whether an author that is not known to equivocate builds on this missing vertex. */
static bool is_backed(const struct cr_dag *dag, const struct cr_dag_vertex *v)
{
    for (uint32_t a = 0; v != NULL && a < dag->validators_count; a++) {
        if (a != v->author && cr_authors_has(&v->backers, a) && !cr_dag_is_equivocator(dag, a))
            return true;
    }
    return false;
}

/* Whether a correct author builds on this vertex, and so has accepted it. The barred authors are
 * part of F. Below its horizon an author has checked nothing. */
static bool is_vouched_for(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    struct cr_authors authors = core->bars.authors;
    if (v == NULL || !cr_authors_has(&authors, v->author)) return false;
    bool has_builder = false;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (cr_authors_has(&authors, a) || !cr_authors_has(&v->backers, a)) continue;
        if (core->peers[a].gc_round >= v->round) continue;
        cr_authors_add(&authors, a);
        has_builder = true;
    }
    return has_builder &&
           cr_committee_stake_of(core->committee, &authors) > core->committee->faulty;
}

bool cr_core_is_vouched_for(const struct cr_core *core, const struct cr_ref *ref)
{
    return is_vouched_for(core, cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest));
}

/* The vote that has closed the epoch at a peer need not be referenced by anything. */
static bool may_close(const struct cr_core *core, uint32_t round, uint32_t source)
{
    return core->peers[source].epoch > core->committee->epoch && round > core->decider.delivered &&
           core->peers[source].closing_copies < core->dag.window / 4;
}

/* While no bars are in force, one equivocator cannot use up the room for copies that others need.
 * Several that act together can. A host without bars gets no confirmed ranges, so it also needs
 * copies that come before their children. */
static bool is_tolerated(const struct cr_core *core, const struct cr_ref *ref, uint32_t source)
{
    const struct cr_dag *dag = &core->dag;
    if (is_backed(dag, cr_dag_find(dag, ref->round, ref->author, &ref->digest))) return true;
    if (may_close(core, ref->round, source)) return true;
    return !core->bars.are_run && dag->copies < dag->window / 2 &&
           cr_dag_slot(dag, ref->round, ref->author)->held < CR_VARIANTS_MAX;
}

enum cr_copy_verdict cr_copies_judge(const struct cr_core *core, const struct cr_ref *ref,
                                     uint32_t source, bool is_listed)
{
    const struct cr_dag *dag = &core->dag;
    const bool is_barred = cr_authors_has(&core->bars.authors, ref->author);
    if (!cr_dag_has_room(dag, ref->round, ref->author)) return CR_COPY_REFUSED;
    if (cr_dag_slot(dag, ref->round, ref->author)->held == 0)
        return is_barred && !is_listed ? CR_COPY_WAITS : CR_COPY_TAKEN;
    if (core->bars.in_force) return is_barred && is_listed ? CR_COPY_TAKEN : CR_COPY_REFUSED;
    CR_COVER(copy_without_bars);
    return is_listed || is_tolerated(core, ref, source) ? CR_COPY_TAKEN : CR_COPY_REFUSED;
}

void cr_copies_note(struct cr_core *core, struct cr_dag_vertex *v, uint32_t source)
{
    v->came_first = cr_dag_slot(&core->dag, v->round, v->author)->held == 1;
    if (!v->came_first && may_close(core, v->round, source)) core->peers[source].closing_copies++;
}

void cr_copies_release(struct cr_core *core, struct cr_dag_vertex *v)
{
    if (!v->unlisted) return;
    CR_COVER(first_copy_listed);
    v->unlisted = false;
    cr_dag_unhold(&core->dag, v);
    if (cr_dag_is_wanted(v)) cr_fetch_expect(core, core->now_us);
}

void cr_copies_on_bars(struct cr_core *core, const struct cr_event *event)
{
    struct cr_dag *dag = &core->dag;
    const struct cr_authors barred =
        event->bars.in_force ? event->bars.authors : (struct cr_authors){0};
    const struct cr_authors fresh = cr_authors_without(barred, &core->bars.authors);
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (!cr_authors_has(&fresh, a)) continue;
        if (dag->equivocal[a] == 0) core->equivocations_total++;
        dag->equivocal[a] = cr_max32(dag->equivocal[a], dag->highest + 1);
    }
    core->bars = (struct cr_core_bars){barred, .in_force = event->bars.in_force, .are_run = true};
    for (uint32_t i = 1; i < dag->pool_end; i++) {
        struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->state != CR_DAG_SUSPENDED || !v->unlisted) continue;
        if (!core->bars.in_force || is_vouched_for(core, v)) cr_copies_release(core, v);
    }
    cr_fetch_expect(core, core->now_us);
}

void cr_copies_on_listed(struct cr_core *core, const struct cr_event *event)
{
    for (uint32_t i = 0; i < event->refs_count; i++) {
        const struct cr_ref *ref = &event->refs[i];
        struct cr_dag_vertex *v = cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest);
        if (v == NULL) continue;
        cr_copies_release(core, v);
        if (v->state != CR_DAG_MISSING) continue;
        CR_COVER(missing_copy_listed);
        v->asks = 0;
        v->asked = (struct cr_authors){0};
        v->ask_at_us = core->now_us;
        cr_fetch_expect(core, core->now_us);
    }
}

bool cr_core_first_copy(const struct cr_core *core, uint32_t round, uint32_t author,
                        struct cr_hash *out)
{
    const struct cr_dag_vertex *best = NULL;
    if (!cr_dag_in_window(&core->dag, round)) return false;
    /* There are several only if bars were not in force. A restart forgets which came first. */
    const struct cr_dag_vertex *v = cr_dag_slot_first(&core->dag, round, author);
    for (; v != NULL && (best == NULL || !best->came_first); v = cr_dag_slot_next(&core->dag, v)) {
        if (!v->unlisted && (best == NULL || v->came_first || v->in_own_history)) best = v;
    }
    if (best != NULL) *out = best->digest;
    return best != NULL;
}
