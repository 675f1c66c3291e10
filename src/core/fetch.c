/* SPDX-License-Identifier: Apache-2.0 */
/* fetch.c: requests missing ancestors, answers such requests, and exchanges status with peers
 * (docs/spec/sync.md 7). */
#include "base/cover.h"
#include "core/core_internal.h"

enum {
    RETRY_US_MIN = 20 * 1000, /* while no peer is connected */
    RETRY_US_MAX = 2 * 1000 * 1000,
    FULL_US = 1000, /* until the next request to a peer when one was full */
    /* Between two turns of requests, after a burst. Otherwise invented references would make us
     * exceed the budget that correct peers have for our messages. */
    TURN_US = 2000,
    BURST_US = 64 * TURN_US,
    STATUS_BUSY_US = 200 * 1000,
    STATUS_IDLE_US = 1000 * 1000,
    ANSWER_AGAIN_US = 20 * 1000,
    PUSH_AGAIN_US = 100 * 1000, /* a vertex that was sent since then may still be on its way */
    PUSH_REPEATS = 3,           /* of a STATUS, before it is believed on a busy connection */
    RELAY_ROUNDS = 32,
    RELAY_BYTES = 128 * 1024,      /* of one author, that the peer has not confirmed yet */
    LIGHT_BYTES = 4 * 1024,        /* of payload; a copy of such a vertex is worth a guess */
    LOSSY_LIGHT_BYTES = 16 * 1024, /* the same where packets get lost */
};

/* How long a message takes, approximately: as long as the vertices of a quorum after our own,
 * within limits that depend on the timeout for leaders. */
static uint64_t message_us(const struct cr_core *core, uint64_t most_us)
{
    const uint64_t least_us = core->config.round_timeout_us / 32;
    const uint64_t usual_us = core->pacemaker.quorum_us;
    if (usual_us < least_us) return least_us;
    return usual_us < most_us ? usual_us : most_us;
}

/* Most missing vertices are on their way already, so the first request waits a little. */
uint64_t cr_fetch_first_us(const struct cr_core *core)
{
    return message_us(core, core->config.round_timeout_us / 8);
}

void cr_fetch_expect(struct cr_core *core, uint64_t ask_at_us)
{
    if (ask_at_us < core->fetch_us) core->fetch_us = ask_at_us;
}

/* All peers are asked once at the same interval, because those asked first may be faulty. After
 * that the interval doubles. */
static uint64_t retry_us(const struct cr_core *core, uint32_t asks)
{
    uint64_t wait = message_us(core, core->config.round_timeout_us);
    for (uint32_t i = core->validators_count; i < asks && wait < RETRY_US_MAX; i++)
        wait *= 2;
    return wait < RETRY_US_MAX ? wait : RETRY_US_MAX;
}

static bool can_ask(const struct cr_core *core, uint32_t peer)
{
    return peer != core->self && core->peers[peer].up;
}

/* The next connected peer of the set after `last`; validators_count: none. */
static uint32_t next_peer(const struct cr_core *core, const struct cr_authors *set, uint32_t last)
{
    const uint32_t n = core->validators_count;
    for (uint32_t i = 1; i <= n; i++) {
        const uint32_t peer = (last + i) % n;
        if (cr_authors_has(set, peer) && can_ask(core, peer)) return peer;
    }
    return n;
}

/* Peers that are suspected, or whose breaker is open. */
static struct cr_authors find_avoided(const struct cr_core *core)
{
    struct cr_authors avoided = core->suspected;
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->peers[p].health.fails_fetches) cr_authors_add(&avoided, p);
    }
    return avoided;
}

/* The peer to ask for a missing vertex: first the one that sent a reference to it, then the authors
 * of vertices that reference it, because correct ones have it, then all others in turn. Avoided
 * peers come last. validators_count: no peer is connected. */
static uint32_t choose_peer(const struct cr_core *core, const struct cr_dag_vertex *v)
{
    const struct cr_authors *members = &core->committee->members;
    const struct cr_authors avoided = find_avoided(core);
    if (v->asks == 0 && can_ask(core, v->source) && !cr_authors_has(&avoided, v->source))
        return v->source;
    const struct cr_authors builders = cr_authors_without(v->backers, &v->asked);
    const struct cr_authors others = cr_authors_without(*members, &v->asked);
    const struct cr_authors choices[] = {cr_authors_without(builders, &avoided),
                                         cr_authors_without(others, &avoided), builders, others};
    for (size_t i = 0; i < CR_COUNT_OF(choices); i++) {
        const uint32_t peer = next_peer(core, &choices[i], v->author);
        if (peer < core->validators_count) return peer;
    }
    return next_peer(core, members, v->author + v->asks); /* all were asked: again in turn */
}

static void add_request(struct cr_core *core, struct cr_dag_vertex *v, uint32_t peer)
{
    struct cr_ref *refs = core->fetch_refs + (size_t)peer * CR_FETCH_REFS_MAX;
    refs[core->fetch_counts[peer]++] = (struct cr_ref){v->round, v->author, v->digest};
    v->asks++;
    cr_authors_add(&v->asked, peer);
    v->ask_at_us = core->now_us + retry_us(core, v->asks);
}

/* Adds a missing vertex to the request for a peer, if it is due. Returns when it is due next. */
static uint64_t request_vertex(struct cr_core *core, struct cr_dag_vertex *v)
{
    if (core->now_us >= v->ask_at_us)
        v->ask_at_us = cr_patience_wait_us(core, v, cr_fetch_first_us(core));
    if (core->now_us < v->ask_at_us) return v->ask_at_us;
    const uint32_t peer = choose_peer(core, v);
    if (peer == core->validators_count) {
        v->ask_at_us = core->now_us + RETRY_US_MIN;
        return v->ask_at_us;
    }
    if (core->fetch_counts[peer] == CR_FETCH_REFS_MAX) {
        CR_COVER(fetch_full);
        return core->now_us + FULL_US;
    }
    if (v->asks == 2) CR_COVER(fetch_from_anybody);
    add_request(core, v, peer);
    return v->ask_at_us;
}

/* Only its own reference obliges a peer: a faulty author can reference a vertex of that peer
 * that does not exist. */
static uint32_t find_owed(const struct cr_core *core, const struct cr_effect *fetch)
{
    _Static_assert(CR_FETCH_REFS_MAX <= 32, "refs_owed has a bit for each");
    uint32_t owed = 0;
    for (uint32_t i = 0; i < fetch->refs_count; i++) {
        const struct cr_ref *ref = &fetch->refs[i];
        const struct cr_dag_vertex *v =
            cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest);
        if (v != NULL && cr_authors_has(&v->backers, fetch->peer)) owed |= 1u << i;
    }
    return owed;
}

/* Whether a vertex will be accepted once the header-only vertices with this stamp are here. */
static bool follows_stamped(const struct cr_dag *dag, const struct cr_dag_vertex *v, uint32_t stamp)
{
    uint32_t waits = v->header_only;
    for (uint32_t a = 0; a < dag->validators_count; a++) {
        const struct cr_dag_vertex *to = cr_dag_ref(dag, v, a);
        waits += to != NULL && to->stamp == stamp;
    }
    return v->waits <= waits;
}

/* The bytes of a chain are requested together, lowest first, so that each can be accepted as it
 * arrives. They are requested from one peer: answers of several could overtake each other. */
static void request_bytes(struct cr_core *core)
{
    struct cr_dag *dag = &core->dag;
    const uint32_t none = core->validators_count;
    uint32_t peer = none, lowest = UINT32_MAX;
    for (uint32_t i = dag->refetch; i != 0; i = cr_dag_at(dag, i)->missing_next) {
        struct cr_dag_vertex *v = cr_dag_at(dag, i);
        if (v->header_only && core->now_us >= v->ask_at_us && v->round < lowest) {
            lowest = v->round;
            peer = choose_peer(core, v);
        }
        cr_fetch_expect(core, request_vertex(core, v));
    }
    if (peer == none) return;
    const uint32_t stamp = cr_dag_new_stamp(dag);
    for (uint32_t r = lowest; cr_dag_in_window(dag, r); r++) {
        for (uint32_t i = cr_dag_round(dag, r)->first; i != 0; i = cr_dag_at(dag, i)->round_next) {
            struct cr_dag_vertex *v = cr_dag_at(dag, i);
            if (core->fetch_counts[peer] == CR_FETCH_REFS_MAX) return;
            if (v->state != CR_DAG_SUSPENDED || !follows_stamped(dag, v, stamp)) continue;
            v->stamp = stamp;
            if (!v->header_only || cr_dag_is_wanted(v) || core->now_us < v->ask_at_us) continue;
            CR_COVER(chain_of_bytes_requested);
            add_request(core, v, peer);
        }
    }
}

/* Takes a turn of one of the vertex's backers. False: all have had theirs. */
static bool take_turn(const struct cr_dag_vertex *v, uint8_t *turns, uint32_t turns_max)
{
    for (uint32_t a = cr_authors_next(&v->backers, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&v->backers, a + 1)) {
        if (turns[a] == turns_max) continue;
        turns[a]++;
        return true;
    }
    return false;
}

/* Lowest rounds first, because the higher ones wait for them. With `turns_max` > 0 only so many for
 * each backer: invented references must not keep those of others out of the requests. */
static void request_missing(struct cr_core *core, uint32_t turns_max)
{
    const struct cr_dag *dag = &core->dag;
    uint8_t turns[CR_VALIDATORS_MAX] = {0};
    for (uint32_t r = dag->gc_round + 1, seen = 0; seen < dag->missing; r++) {
        for (uint32_t i = cr_dag_round(dag, r)->missing; i != 0;
             i = cr_dag_at(dag, i)->missing_next) {
            struct cr_dag_vertex *v = cr_dag_at(dag, i);
            seen++;
            if (turns_max > 0 && (core->now_us < v->ask_at_us || !take_turn(v, turns, turns_max)))
                continue;
            cr_fetch_expect(core, request_vertex(core, v));
        }
    }
}

void cr_fetch_run(struct cr_core *core)
{
    const struct cr_dag *dag = &core->dag;
    const bool idle = dag->missing == 0 && dag->refetch == 0;
    const bool far = cr_sync_is_behind(core) && core->sync.far;
    if (idle || far || core->halted || core->chain.closed) {
        core->fetch_us = CR_NEVER;
        return;
    }
    if (core->fetch_us != CR_NEVER && core->now_us < core->fetch_us) return;
    if (core->fetch_paid_us > core->now_us + BURST_US) {
        core->fetch_us = core->fetch_paid_us - BURST_US;
        return;
    }
    const uint64_t paid_us = cr_max(core->fetch_paid_us, core->now_us) + TURN_US;
    for (uint32_t p = 0; p < core->validators_count; p++)
        core->fetch_counts[p] = 0;

    core->fetch_us = CR_NEVER;
    if (dag->missing > CR_FETCH_REFS_MAX)
        request_missing(core, cr_max32(1, CR_FETCH_REFS_MAX / 2 / dag->validators_count));
    request_bytes(core);
    request_missing(core, 0);
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->fetch_counts[p] == 0) continue;
        struct cr_effect *fetch = cr_core_emit(core, CR_EFFECT_FETCH);
        fetch->peer = p;
        fetch->refs = core->fetch_refs + (size_t)p * CR_FETCH_REFS_MAX;
        fetch->refs_count = core->fetch_counts[p];
        fetch->refs_owed = find_owed(core, fetch);
        core->fetches_total++;
        core->fetch_paid_us = paid_us;
    }
}

static void send(struct cr_core *core, uint32_t peer, const struct cr_dag_vertex *v)
{
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_SEND);
    effect->peer = peer;
    effect->body = v->body;
}

/* The peer has had to request a vertex of this author from us. If that happens with more than F
 * stake, the cause lies with the peer. */
static void start_relay(struct cr_core *core, uint32_t peer, uint32_t author)
{
    const struct cr_committee *committee = core->committee;
    struct cr_relay *relay = &core->relays[peer];
    if (author == core->self || author == peer) return;
    const uint32_t round = core->dag.highest;
    if (round >= relay->end_round) *relay = (struct cr_relay){.end_round = round + RELAY_ROUNDS};
    const uint64_t stake = cr_committee_stake_of(committee, &relay->authors);
    if (stake + committee->stake[author] <= committee->faulty)
        cr_authors_add(&relay->authors, author);
}

/* Whether a vertex that the peer has not requested would delay none of ours. */
static bool has_room_for(const struct cr_core *core, uint32_t peer)
{
    return core->peers[peer].up && !core->peers[peer].health.has_queue;
}

static bool is_light(const struct cr_core *core, const struct cr_dag_vertex *v, uint32_t peer)
{
    return v->payload_bytes <=
           (core->peers[peer].health.is_lossy ? LOSSY_LIGHT_BYTES : LIGHT_BYTES);
}

/* An author that reaches only some nodes would cost the others a round trip in every round. */
void cr_fetch_relay(struct cr_core *core, const struct cr_dag_vertex *v)
{
    const struct cr_dag *dag = &core->dag;
    if (cr_dag_is_equivocator(dag, v->author)) return;
    for (uint32_t p = 0; p < core->validators_count && core->helped < CR_HELP_MAX; p++) {
        const struct cr_relay *relay = &core->relays[p];
        if (dag->highest >= relay->end_round || !cr_authors_has(&relay->authors, v->author))
            continue;
        if (!has_room_for(core, p) || cr_authors_has(&v->backers, p)) continue;
        if (cr_holders_bytes_lacked(core, p, v->author) > RELAY_BYTES) continue;
        CR_COVER(vertex_relayed);
        core->helped++;
        send(core, p, v);
    }
}

/* A node passes on a large payload only when it has promised it. Otherwise an author could show it
 * a long chain, and the others an empty vertex on top, so that they request the chain. */
static bool is_served(const struct cr_core *core, const struct cr_dag_vertex *v, uint32_t peer)
{
    return is_light(core, v, peer) || v->author == core->self || v->in_own_history || v->committed;
}

/* The vertices that one FETCH gets. Each has `stamp`, so that none is sent twice. */
struct answer {
    struct cr_core *core;
    uint32_t peer, stamp, count;
    const struct cr_dag_vertex *vertices[CR_FETCH_REFS_MAX + CR_UNASKED_MAX];
};

static void add_vertex(struct answer *answer, struct cr_dag_vertex *v)
{
    if (v->stamp == answer->stamp || answer->count == CR_COUNT_OF(answer->vertices)) return;
    if (!is_served(answer->core, v, answer->peer)) return;
    if (cr_authors_has(&answer->core->committee->members, answer->peer))
        cr_load_on_detour(answer->core, v->author, v->payload_bytes);
    v->stamp = answer->stamp;
    answer->vertices[answer->count++] = v;
    if (v->state == CR_DAG_ACCEPTED) cr_authors_add(&v->asked, answer->peer);
}

/* Only once: a peer repeats its request while the answer is on its way, and so many duplicates
 * would use up our budget there. */
static void add_unasked(struct answer *answer, struct cr_dag_vertex *v)
{
    if (cr_authors_has(&v->asked, answer->peer) || cr_holders_include(v, answer->peer)) return;
    add_vertex(answer, v);
}

/* Whether the peer has signed a later round without `v`, and shows no sign of it since. Our own
 * vertices were sent to it already. */
static bool is_missed_by(const struct cr_core *core, const struct cr_dag_vertex *v, uint32_t peer)
{
    const struct cr_dag *dag = &core->dag;
    if (v->author == peer || v->author == core->self) return false;
    if (v->committed || dag->last_round[peer] <= v->round) return false;
    const uint32_t lowest = cr_max32(v->round + 1, core->chain.leader_round);
    for (uint32_t r = lowest; r <= dag->last_round[peer]; r++) {
        const struct cr_dag_vertex *theirs = cr_dag_slot_first(dag, r, peer);
        if (theirs != NULL && cr_dag_ref(dag, theirs, v->author) == v) return false;
    }
    return true;
}

/* An author may show a long chain of vertices to this node alone. Peers that need our vertex would
 * discover that chain link by link, with a round trip for each. */
static void add_missed_ancestors(struct cr_core *core, struct answer *answer)
{
    for (uint32_t i = 0; i < answer->count; i++) {
        for (uint32_t a = 0; a < core->validators_count; a++) {
            struct cr_dag_vertex *to = cr_dag_ref(&core->dag, answer->vertices[i], a);
            if (to == NULL || to->state != CR_DAG_ACCEPTED || to->stamp == answer->stamp) continue;
            if (is_missed_by(core, to, answer->peer)) add_unasked(answer, to);
            to->stamp = answer->stamp; /* judged once */
        }
    }
}

/* The peer requests a vertex below our horizon, so it needs our newest commit instead. Vertices
 * that have decided it may have reached only us, and the peer cannot request them before we
 * reference them. */
static void add_deciding_vertices(struct cr_core *core, struct answer *answer)
{
    struct cr_dag *dag = &core->dag;
    for (uint32_t r = core->chain.leader_round + 1; r <= dag->highest; r++) {
        for (uint32_t i = cr_dag_round(dag, r)->first; i != 0; i = cr_dag_at(dag, i)->round_next) {
            struct cr_dag_vertex *v = cr_dag_at(dag, i);
            if (v->state == CR_DAG_ACCEPTED && !v->in_own_history && v->author != answer->peer)
                add_unasked(answer, v);
        }
    }
}

/* Lowest rounds first, so that the peer can accept each vertex as it arrives. */
static void send_answer(struct cr_core *core, struct answer *answer)
{
    const struct cr_dag_vertex **vertices = answer->vertices;
    for (uint32_t i = 1; i < answer->count; i++) {
        const struct cr_dag_vertex *v = vertices[i];
        uint32_t at = i;
        for (; at > 0 && vertices[at - 1]->round > v->round; at--)
            vertices[at] = vertices[at - 1];
        vertices[at] = v;
    }
    for (uint32_t i = 0; i < answer->count; i++)
        send(core, answer->peer, vertices[i]);
}

/* All vertices of an equivocation are served: the peer needs the one that others reference. Our own
 * vertex is served only when it is durable. */
void cr_fetch_answer(struct cr_core *core, const struct cr_event *event)
{
    CR_ASSERT(event->peer < core->validators_count);
    struct answer answer = {
        .core = core, .peer = event->peer, .stamp = cr_dag_new_stamp(&core->dag)};
    bool is_forgotten = false;
    for (uint32_t i = 0; i < event->refs_count && i < CR_FETCH_REFS_MAX; i++) {
        const struct cr_ref *ref = &event->refs[i];
        is_forgotten |= ref->round <= core->dag.gc_round;
        struct cr_dag_vertex *v = cr_dag_find(&core->dag, ref->round, ref->author, &ref->digest);
        if (v == NULL || !cr_dag_has_bytes(v)) {
            CR_COVER(fetch_miss);
            continue;
        }
        if (v->state == CR_DAG_SUSPENDED && v->author == core->self) {
            CR_COVER(fetch_of_what_is_not_durable);
            continue;
        }
        add_vertex(&answer, v);
        start_relay(core, event->peer, v->author);
    }
    /* A peer that is further behind catches up by sync. */
    if (is_forgotten && core->dag.last_round[event->peer] > core->chain.leader_round)
        add_deciding_vertices(core, &answer);
    if (!core->peers[event->peer].health.has_queue) add_missed_ancestors(core, &answer);
    send_answer(core, &answer);
}

/* If a new vertex does not reference a vertex of the round before that is here, its author was
 * missing that one. Two nodes send it, different ones for every author and round, so that neither a
 * crashed node nor a lost message matters and no peer gets ten copies. Only for authors that are
 * not far behind: those catch up by sync. Vertices of equivocators are left out on purpose. */
void cr_fetch_help(struct cr_core *core, const struct cr_dag_vertex *v)
{
    const struct cr_dag *dag = &core->dag;
    const uint32_t n = core->validators_count;
    if (v->author == core->self || !has_room_for(core, v->author)) return;
    if (cr_dag_is_equivocator(dag, v->author)) return; /* each of its copies would cost as much */
    if (v->round + 2 < dag->highest || !cr_dag_in_window(dag, v->round - 1)) return;
    const struct cr_authors missing =
        cr_authors_without(cr_dag_round(dag, v->round - 1)->present, &v->parents);
    for (uint32_t a = cr_authors_next(&missing, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(&missing, a + 1)) {
        const struct cr_dag_vertex *y = cr_dag_slot_first(dag, v->round - 1, a);
        if ((core->self + n - (a + v->round) % n) % n >= CR_HELPERS) continue;
        if (a == core->self || a == v->author || cr_dag_is_equivocator(dag, a)) continue;
        if (y == NULL || y->state != CR_DAG_ACCEPTED || core->helped == CR_HELP_MAX) continue;
        if (!is_light(core, y, v->author)) continue; /* it is probably just late */
        CR_COVER(peer_helped);
        core->helped++;
        send(core, v->author, y);
    }
}

/* ---- status ---- */

void cr_status_send(struct cr_core *core, uint32_t peer)
{
    struct cr_effect *effect = cr_core_emit(core, CR_EFFECT_SEND_STATUS);
    effect->peer = peer;
    effect->status = (struct cr_status){
        .epoch = core->committee->epoch,
        .round = core->own.proposal != CR_PROPOSAL_NONE ? core->own.proposed : core->own.round,
        .round_of_receiver = core->dag.last_round[peer],
        .gc_round = core->dag.gc_round,
        .commit_index = core->chain.index,
        .commit_digest = core->chain.digest,
        .oldest_commit = 1, /* the host fills in the right one */
    };
}

/* Then a STATUS of the peer may have waited in a queue, or have crossed our vertices. */
static bool was_busy(const struct cr_core *core, const struct cr_peer *peer)
{
    return peer->health.is_arriving || peer->health.has_queue ||
           (peer->busy_us > 0 && core->now_us - peer->busy_us < STATUS_BUSY_US);
}

/* A download of history keeps a connection busy for hours. Messages that have waited in a queue
 * come in one burst, so a STATUS that is repeated after pauses is true. Counts this one. */
static bool insists(const struct cr_core *core, struct cr_peer *peer, uint32_t above)
{
    if (above != peer->ignored.round || above >= core->own.round || peer->health.has_queue)
        peer->ignored.count = 0;
    peer->ignored.round = above;
    if (core->now_us - peer->ignored.last_us < PUSH_AGAIN_US) return false;
    peer->ignored.last_us = core->now_us;
    return ++peer->ignored.count % PUSH_REPEATS == 0;
}

/* The peer is missing our vertices above the round that it names: sends them, lowest first. */
static void push_own(struct cr_core *core, uint32_t peer, uint32_t above)
{
    const struct cr_dag *dag = &core->dag;
    struct cr_peer *to = &core->peers[peer];
    const bool fresh = to->fresh;
    uint32_t sent = 0;
    if (!fresh && was_busy(core, to) && !insists(core, to, above)) return;
    if (above < dag->gc_round) above = dag->gc_round;
    for (uint32_t r = above + 1; r <= core->own.round && r > above; r++) {
        if (!fresh && core->now_us - core->sent_us[r % CR_ROUND_WINDOW] < PUSH_AGAIN_US) break;
        const struct cr_dag_vertex *v = cr_dag_slot_first(dag, r, core->self);
        if (v == NULL || v->state != CR_DAG_ACCEPTED) continue;
        send(core, peer, v);
        CR_COVER(own_vertex_pushed);
        if (++sent < CR_STATUS_PUSH_MAX) continue;
        CR_COVER(push_limit);
        break;
    }
    to->fresh = false;
}

/* A peer that catches up must know how far we have got meanwhile, or it would stop too early. */
static void answer_late_peer(struct cr_core *core, uint32_t peer, const struct cr_status *status)
{
    struct cr_peer *from = &core->peers[peer];
    const bool earlier = status->epoch < core->committee->epoch;
    if (status->commit_index > core->chain.index) return;
    if (core->chain.index - status->commit_index < CR_SYNC_LAG && !earlier) return;
    if (core->now_us - from->answered_us < ANSWER_AGAIN_US) return;
    from->answered_us = core->now_us;
    cr_status_send(core, peer);
}

void cr_status_receive(struct cr_core *core, uint32_t peer, const struct cr_status *status)
{
    CR_ASSERT(peer < core->validators_count);
    CR_ASSERT(peer != core->self);
    struct cr_peer *from = &core->peers[peer];
    if (status->commit_index > from->claimed_index) from->claimed_index = status->commit_index;
    from->oldest = status->oldest_commit;
    if (status->epoch > from->epoch) from->epoch = status->epoch;
    if (!core->started) return;
    if (status->epoch == core->committee->epoch) {
        push_own(core, peer, status->round_of_receiver);
        if (status->round == core->own.proposed + 1 && core->committee->stake[peer] > 0)
            core->pacemaker.announced_round = status->round;
    }
    answer_late_peer(core, peer, status);
}

void cr_status_send_all(struct cr_core *core)
{
    for (uint32_t p = 0; p < core->validators_count; p++) {
        if (core->peers[p].up) cr_status_send(core, p);
    }
}

void cr_status_run(struct cr_core *core)
{
    if (core->now_us < core->status_us) return;
    const bool idle = cr_core_is_idle(core);
    core->status_us = core->now_us + (idle ? STATUS_IDLE_US : STATUS_BUSY_US);
    cr_status_send_all(core);
    cr_holders_repeat(core);
}
