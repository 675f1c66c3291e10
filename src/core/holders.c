/* SPDX-License-Identifier: Apache-2.0 */
/* holders.c: which validators hold a payload (docs/spec/payloads.md). A validator shows that by
 * building on the vertex, or by naming it in a HAVE. Local code: a false HAVE only costs time. */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    UNTOLD_BYTES_MAX = 8 * 1024, /* of one author; so a few transactions need no HAVE */
    TELL_US = 2000,              /* the least time between two HAVEs */
};

/* ---- what the peers hold ---- */

/* A HAVE often comes from a peer that is nearer to the author, and so before the vertex. */
static struct cr_hash *early_digest(const struct cr_core *core, uint32_t peer, uint32_t author,
                                    uint32_t round)
{
    const size_t slot = (size_t)author * CR_EARLY_ROUNDS + round % CR_EARLY_ROUNDS;
    return &core->holders.early[slot * core->validators_count + peer];
}

/* The author of a vertex has built on all of its history. Most of that lies below the author's
 * vertex of the round before, and was marked with it. */
static void note_builder(struct cr_dag *dag, struct cr_dag_vertex *top)
{
    const struct cr_dag_vertex *own = cr_dag_ref(dag, top, top->author);
    struct cr_authors marked = {0}; /* two rounds below */
    if (own != NULL && own->state == CR_DAG_ACCEPTED && own->round + 1 == top->round &&
        cr_dag_in_window(dag, own->round - 1) && !cr_dag_round(dag, own->round - 1)->variants)
        marked = own->parents;
    uint32_t depth = 0;
    cr_authors_add(&top->builders, top->author);
    dag->stack[depth++] = cr_dag_index(top->id);
    while (depth > 0) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, dag->stack[--depth]);
        struct cr_authors below = cr_authors_or(v->parents, &v->old);
        if (v->round + 1 == top->round)
            below = cr_authors_or(cr_authors_without(v->parents, &marked), &v->old);
        for (uint32_t a = cr_authors_next(&below, 0); a < CR_VALIDATORS_MAX;
             a = cr_authors_next(&below, a + 1)) {
            struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            if (to == NULL || to->state != CR_DAG_ACCEPTED || to->committed) continue;
            if (cr_authors_has(&to->builders, top->author)) continue;
            cr_authors_add(&to->builders, top->author);
            dag->stack[depth++] = cr_dag_index(to->id);
        }
    }
}

void cr_holders_on_have(struct cr_core *core, const struct cr_event *event)
{
    CR_ASSERT(event->peer < core->validators_count);
    for (uint32_t i = 0; i < event->refs_count && i < CR_FETCH_REFS_MAX; i++) {
        const struct cr_ref *ref = &event->refs[i];
        if (ref->author >= core->validators_count) continue;
        struct cr_dag_vertex *v = cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest);
        if (v != NULL)
            cr_authors_add(&v->holders, event->peer);
        else
            *early_digest(core, event->peer, ref->author, ref->round) = ref->digest;
    }
}

bool cr_holders_include(const struct cr_dag_vertex *v, uint32_t peer)
{
    return cr_authors_has(&v->holders, peer) || cr_authors_has(&v->builders, peer);
}

/* A peer without a connection cannot request the payload from us. A peer without HAVE cannot say
 * that it holds the payload, and a faulty one could claim that anyway. */
struct cr_authors cr_holders_lacking(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    struct cr_authors lacking = cr_authors_and(core->holders.telling, &core->committee->members);
    lacking = cr_authors_without(lacking, &v->holders);
    return cr_authors_without(lacking, &v->builders);
}

uint64_t cr_holders_bytes_lacked(const struct cr_core *core, uint32_t peer, uint32_t author)
{
    uint64_t bytes = 0;
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (const struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;) {
        if (v->author == author && !cr_holders_include(v, peer)) bytes += v->payload_bytes;
    }
    return bytes;
}

/* ---- what this node tells them ---- */

/* A vertex of ours that builds on it says as much as a HAVE. */
static bool is_untold(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    return !v->told && !v->in_own_history && v->author != core->self;
}

/* The authors whose untold payloads are worth a HAVE. */
static struct cr_authors find_untold(const struct cr_core *core)
{
    uint64_t bytes[CR_VALIDATORS_MAX] = {0};
    struct cr_authors authors = {0};
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (const struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;) {
        if (is_untold(core, v)) bytes[v->author] += v->payload_bytes;
        if (bytes[v->author] > UNTOLD_BYTES_MAX) cr_authors_add(&authors, v->author);
    }
    return authors;
}

/* Usually our next vertex comes first and saves the HAVE, and the peers take the payload on credit
 * meanwhile. */
static void tell_soon(struct cr_core *core, bool is_urgent)
{
    const uint64_t wait_us = is_urgent ? 0 : core->config.round_timeout_us / 2;
    const uint64_t at_us = core->now_us + cr_max(wait_us, TELL_US);
    if (core->holders.tell_us <= at_us || core->config.observer) return;
    if (cr_authors_is_empty(&core->holders.telling)) return;
    const struct cr_authors untold = find_untold(core);
    if (!cr_authors_is_empty(&untold)) core->holders.tell_us = at_us;
}

void cr_holders_on_accept(struct cr_core *core, struct cr_dag_vertex *v, uint64_t share)
{
    if (core->payload_pending == 0 || v->committed) return;
    note_builder(&core->dag, v);
    if (!v->payload) return;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (cr_hash_equal(early_digest(core, p, v->author, v->round), &v->digest))
            cr_authors_add(&v->holders, p);
    }
    tell_soon(core, v->payload_bytes > share);
}

void cr_holders_repeat(struct cr_core *core)
{
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;)
        v->told = false;
    tell_soon(core, false);
}

void cr_holders_run(struct cr_core *core)
{
    struct cr_holders *holders = &core->holders;
    if (core->now_us < holders->tell_us) return;
    const struct cr_authors untold = find_untold(core);
    uint32_t count = 0;
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (struct cr_dag_vertex *v; count < CR_FETCH_REFS_MAX && (v = cr_pending_next(&walk));) {
        if (!cr_authors_has(&untold, v->author) || !is_untold(core, v)) continue;
        v->told = true;
        holders->refs[count++] = (struct cr_ref){v->round, v->author, v->digest};
    }
    holders->tell_us = count == CR_FETCH_REFS_MAX ? core->now_us + TELL_US : CR_NEVER;
    for (uint32_t p = 0; p < core->validators_count && count > 0; p++) {
        if (!cr_authors_has(&holders->telling, p)) continue;
        CR_COVER(have_sent);
        struct cr_effect *have = cr_core_emit(core, CR_EFFECT_FETCH);
        have->is_have = true;
        have->peer = p;
        have->refs = holders->refs;
        have->refs_count = count;
    }
}
