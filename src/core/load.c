/* SPDX-License-Identifier: Apache-2.0 */
/* load.c: how many bytes of other authors our next vertex may build on (docs/spec/payloads.md). A
 * reference promises the whole history of a vertex, so a node promises only what it could upload
 * soon. Local code: it changes what this node references, never what is valid. */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    FREE_BYTES = 32 * 1024, /* of each author, within each limit */
    DEBT_BYTES_MAX = 16 * FREE_BYTES,
    GROWTH_BYTES = 128 * 1024, /* of both limits in each timeout without a quorum of parents */
    PENALTY_DEPTHS = 2,        /* gc depths of rounds without credit */
    OWN_PAYLOADS = 2,          /* full ones of ours, on which the others have not built yet */
    OWN_DECAY = 8,             /* each own vertex forgets this part of our earlier payloads */
};

struct allowance {
    uint64_t share;   /* of one author */
    uint64_t reserve; /* by which all authors together may exceed their shares */
};

/* ---- credit ---- */

void cr_load_on_detour(struct cr_core *core, uint32_t author, uint32_t payload_bytes)
{
    if (payload_bytes <= FREE_BYTES) return;
    core->credit.from_round[author] = core->dag.highest + PENALTY_DEPTHS * core->config.gc_depth;
}

/* A single small or empty payload does not show that the load has ended. */
void cr_load_on_own_vertex(struct cr_core *core, uint32_t payload_bytes)
{
    uint32_t *bytes = &core->credit.own_bytes;
    *bytes = cr_max32(payload_bytes, *bytes - *bytes / OWN_DECAY);
}

bool cr_load_has_credit(const struct cr_core *core, uint32_t author)
{
    return core->dag.highest >= core->credit.from_round[author];
}

/* Under load all authors send about as much as this node, and a wait for their HAVEs would leave
 * the uplinks idle. */
static uint64_t usual_bytes(const struct cr_core *core)
{
    return FREE_BYTES + (uint64_t)core->credit.own_bytes;
}

/* The second limit has no reserve, because faulty authors could keep that from a correct one. */
static struct allowance allowance_of(const struct cr_core *core, uint32_t author,
                                     enum cr_limit limit)
{
    const uint64_t full = core->config.payload_bytes_max;
    if (limit == CR_LIMIT_FIRST)
        return (struct allowance){usual_bytes(core) + (core->credit.debt[author] == 0 ? full : 0),
                                  0};
    if (!cr_load_has_credit(core, author)) return (struct allowance){FREE_BYTES, 0};
    return (struct allowance){usual_bytes(core), full};
}

/* ---- the load ---- */

static uint64_t stake_lacking(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    if (v->payload_bytes == 0 || v->author == core->self) return 0;
    const struct cr_authors lacking = cr_holders_lacking(core, v);
    return cr_committee_stake_of(core->committee, &lacking);
}

/* Adds the bytes of one payload. False: that exceeds the limit. */
static bool add(const struct cr_core *core, struct cr_load *load, const struct cr_dag_vertex *v,
                enum cr_limit limit, uint64_t growth)
{
    const struct allowance allowed = allowance_of(core, v->author, limit);
    uint64_t *bytes = &load->bytes[limit][v->author];
    const uint64_t before = cr_max(*bytes, allowed.share);
    *bytes += v->payload_bytes;
    if (*bytes <= allowed.share) return true;
    load->beyond_shares[limit] += *bytes - before;
    return load->beyond_shares[limit] <= allowed.reserve + growth;
}

/* More than F stake of builders includes a correct validator, which has kept the second limit. */
static bool is_taken_up(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    return cr_committee_stake_of(core->committee, &v->builders) > core->committee->faulty;
}

static bool add_new(const struct cr_core *core, struct cr_load *load, const struct cr_dag_vertex *v,
                    uint64_t growth)
{
    const struct cr_committee *committee = core->committee;
    const uint64_t lacking = stake_lacking(core, v);
    if (lacking == 0) return true;
    load->lacked[v->author] += v->payload_bytes;
    if (lacking > committee->faulty && !add(core, load, v, CR_LIMIT_UNSPREAD, growth)) return false;
    return is_taken_up(core, v) || add(core, load, v, CR_LIMIT_FIRST, growth);
}

void cr_load_begin(struct cr_core *core, struct cr_load *load)
{
    uint64_t bytes[CR_VALIDATORS_MAX] = {0};
    *load = (struct cr_load){.stamp = cr_dag_new_stamp(&core->dag), .is_light = true};
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (const struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;) {
        const uint64_t lacking = stake_lacking(core, v);
        if (lacking == 0) continue;
        bytes[v->author] += v->payload_bytes;
        if (bytes[v->author] > FREE_BYTES) load->is_light = false;
        if (v->in_own_history && lacking > core->committee->faulty)
            (void)add(core, load, v, CR_LIMIT_UNSPREAD, 0);
    }
}

static bool is_new(const struct cr_dag_vertex *v, const struct cr_load *load)
{
    if (v == NULL || v->state != CR_DAG_ACCEPTED) return false;
    return !v->committed && !v->in_own_history && v->stamp != load->stamp;
}

bool cr_load_take(struct cr_core *core, struct cr_load *load, const struct cr_dag_vertex *from,
                  uint64_t growth)
{
    struct cr_dag *dag = &core->dag;
    if (load->is_light || !is_new(from, load)) return true;
    struct cr_load with = *load;
    uint32_t count = 0;
    bool fits = true;
    dag->stack[count++] = cr_dag_index(from->id);
    cr_dag_at(dag, dag->stack[0])->stamp = load->stamp;
    for (uint32_t i = 0; i < count && fits; i++) {
        const struct cr_dag_vertex *v = cr_dag_at(dag, dag->stack[i]);
        fits = add_new(core, &with, v, growth);
        for (uint32_t a = 0; a < dag->validators_count && fits; a++) {
            struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
            if (!is_new(to, load)) continue;
            to->stamp = load->stamp;
            dag->stack[count++] = cr_dag_index(to->id);
        }
    }
    if (fits) {
        *load = with;
        return true;
    }
    CR_COVER(history_too_heavy);
    for (uint32_t i = 0; i < count; i++)
        cr_dag_at(dag, dag->stack[i])->stamp = 0;
    return false;
}

/* A quorum could otherwise order the payloads of faulty authors faster than it can pass them on to
 * the other correct validators. */
void cr_load_end(struct cr_core *core, const struct cr_load *load)
{
    for (uint32_t a = 0; a < core->validators_count; a++) {
        const uint64_t debt =
            cr_load_has_credit(core, a) ? 0 : core->credit.debt[a] + load->lacked[a];
        const uint64_t paid = cr_min(debt, usual_bytes(core));
        core->credit.debt[a] = (uint32_t)cr_min(debt - paid, DEBT_BYTES_MAX);
    }
}

/* So no history is refused for ever, whatever peers say or keep to themselves. If the limits
 * doubled, a wait for a peer's upload would let in ever more bytes for it to upload. */
uint64_t cr_load_growth(const struct cr_core *core, uint32_t round)
{
    const struct cr_pacemaker *pacemaker = &core->pacemaker;
    if (pacemaker->waiting_round != round) return 0;
    return (core->now_us - pacemaker->since_us) / core->config.round_timeout_us * GROWTH_BYTES;
}

/* The limits of the others may hold our payloads back. More of them would only fall below the
 * horizon, together with all our later vertices. */
uint32_t cr_load_own_payload_max(const struct cr_core *core)
{
    const uint64_t full = core->config.payload_bytes_max;
    uint64_t room = OWN_PAYLOADS * full;
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (const struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;) {
        if (v->author == core->self && !is_taken_up(core, v))
            room -= cr_min(room, v->payload_bytes);
    }
    return (uint32_t)cr_min(room, full);
}
