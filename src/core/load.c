/* SPDX-License-Identifier: Apache-2.0 */
/* load.c: how many bytes of other authors our next vertex may build on (docs/spec/payloads.md). A
 * reference promises the whole history of a vertex, so a node promises only what it could upload
 * soon. Local code: it changes what this node references, never what is valid. */
#include <string.h>

#include "base/cover.h"
#include "core/core_internal.h"

enum {
    CREDIT_BYTES = 1536 * 1024, /* of upload that a false credit may cost: 0.12 s at 100 Mbit/s */
    PENALTY_DEPTHS = 2,         /* gc depths of rounds without credit */
    OWN_DECAY = 8,              /* each own vertex forgets this part of our earlier payloads */
    OWN_PART = 4,               /* of our payload: what an author without credit may add */
    HELD_PAYLOADS = 2,          /* full ones: the reserve for payloads that all members hold */
    TURN_ROUNDS = 16,           /* in one of so many, an author may add a full payload */
    GROWTH_BYTES = 256 * 1024,  /* of both limits in each timeout without a quorum of parents */
    OWN_PAYLOADS = 2,           /* full ones of ours, on which the others have not built yet */
};

struct allowance {
    uint64_t share;   /* of one author */
    uint64_t reserve; /* by which all authors together may exceed their shares */
};

/* Of each author, within each limit. A larger committee can have more faulty authors. */
static uint64_t free_bytes(const struct cr_core *core)
{
    return core->validators_count <= 7 ? 32 * 1024 : 16 * 1024;
}

/* ---- credit ---- */

/* The detours of one round add up: a chain of small payloads costs as much as a large one. */
void cr_load_on_detour(struct cr_core *core, uint32_t author, uint32_t payload_bytes)
{
    struct cr_credit *credit = &core->credit;
    if (credit->detour_round != core->dag.highest)
        memset(credit->detour_bytes, 0, sizeof credit->detour_bytes);
    credit->detour_round = core->dag.highest;
    if (credit->detour_bytes[author] + (uint64_t)payload_bytes <= free_bytes(core))
        credit->detour_bytes[author] += payload_bytes;
    else
        credit->from_round[author] = core->dag.highest + PENALTY_DEPTHS * core->config.gc_depth;
}

/* A single small or empty payload does not show that the load has ended. */
void cr_load_on_own_vertex(struct cr_core *core, uint32_t payload_bytes)
{
    uint32_t *bytes = &core->credit.own_bytes;
    *bytes = cr_max32(payload_bytes, *bytes - *bytes / OWN_DECAY);
}

void cr_load_reduce_shares(struct cr_core *core, uint32_t own_bytes_max)
{
    core->credit.own_bytes = (uint32_t)cr_min(core->credit.own_bytes, own_bytes_max);
}

static bool has_credit(const struct cr_core *core, uint32_t author)
{
    return core->dag.highest >= core->credit.from_round[author];
}

bool cr_load_all_have_credit(const struct cr_core *core)
{
    for (uint32_t a = 0; a < core->validators_count; a++)
        if (!has_credit(core, a)) return false;
    return true;
}

/* Under load all authors send about as much as this node, and a wait for their HAVEs would leave
 * the uplinks idle. */
uint64_t cr_load_share(const struct cr_core *core, uint32_t author)
{
    return free_bytes(core) + (has_credit(core, author) ? (uint64_t)core->credit.own_bytes : 0);
}

/* ---- the load ---- */

static uint64_t stake_lacking(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    const struct cr_authors lacking = cr_holders_lacking(core, v);
    return cr_committee_stake_of(core->committee, &lacking);
}

/* More than F stake of builders includes a correct validator, which has kept the second limit. */
static bool is_taken_up(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    return cr_committee_stake_of(core->committee, &v->builders) > core->committee->faulty;
}

/* False: that exceeds what is allowed. */
static bool add(struct cr_tally *tally, const struct cr_dag_vertex *v, struct allowance allowed,
                uint64_t growth)
{
    uint64_t *bytes = &tally->bytes[v->author];
    const uint64_t before = cr_max(*bytes, allowed.share);
    *bytes += v->payload_bytes;
    if (*bytes <= allowed.share) return true;
    tally->beyond_shares += *bytes - before;
    return tally->beyond_shares <= allowed.reserve + growth;
}

static uint64_t reserve_on_credit(const struct cr_core *core, uint32_t author)
{
    const uint32_t peers = cr_max32(core->validators_count - 1, 1);
    if (!has_credit(core, author)) return 0;
    return cr_min(core->config.payload_bytes_max, CREDIT_BYTES / peers);
}

/* The second limit keeps a quorum from ordering payloads faster than it can pass them on to the
 * other members. It also holds if all members claim a payload, because a faulty one may have told
 * that to us alone, and then the others would refuse our vertex. */
static struct allowance allow_not_taken_up(const struct cr_core *core, uint32_t round,
                                           uint32_t author, bool all_hold)
{
    const uint64_t full = core->config.payload_bytes_max, own = core->credit.own_bytes;
    struct allowance allowed = {
        .share = free_bytes(core) + (all_hold || has_credit(core, author) ? own : own / OWN_PART),
        .reserve = all_hold ? HELD_PAYLOADS * full : reserve_on_credit(core, author)};
    /* Faulty authors can use up the reserve, so each author also has its turn. */
    if (round % TURN_ROUNDS == author % TURN_ROUNDS) allowed.share += full;
    return allowed;
}

/* False: that exceeds a limit. */
static bool add_payload(const struct cr_core *core, struct cr_load *load,
                        const struct cr_dag_vertex *v, uint64_t growth)
{
    if (v->payload_bytes == 0 || v->author == core->self) return true;
    const uint64_t lacking = stake_lacking(core, v);
    bool fits = true;
    if (lacking > core->committee->faulty) {
        const struct allowance allowed = {.share = cr_load_share(core, v->author),
                                          .reserve = reserve_on_credit(core, v->author)};
        fits &= add(&load->unspread, v, allowed, growth);
    }
    if (!is_taken_up(core, v))
        fits &= add(&load->not_taken_up, v,
                    allow_not_taken_up(core, load->round, v->author, lacking == 0), growth);
    return fits;
}

void cr_load_begin(struct cr_core *core, uint32_t round, struct cr_load *load)
{
    uint64_t bytes[CR_VALIDATORS_MAX] = {0};
    *load =
        (struct cr_load){.round = round, .stamp = cr_dag_new_stamp(&core->dag), .is_light = true};
    struct cr_pending_walk walk = cr_pending_begin(core);
    for (const struct cr_dag_vertex *v; (v = cr_pending_next(&walk)) != NULL;) {
        bytes[v->author] += v->payload_bytes;
        if (bytes[v->author] > free_bytes(core)) load->is_light = false;
        if (v->in_own_history) (void)add_payload(core, load, v, 0);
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
        fits = add_payload(core, &with, v, growth);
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
