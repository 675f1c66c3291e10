/* SPDX-License-Identifier: Apache-2.0 */
/* hash.c: a hash over the state of a core. Cores that had the same events have the same hash: the
 * simulator, recordings and tests compare it. */
#include "crypto/hash.h"
#include "core/core_internal.h"

/* A new member of a hashed structure does not compile before its size is corrected here: hash the
 * member as well, unless nothing depends on it. */
#define WHOLE(type, bytes) \
    _Static_assert(sizeof(type) == (bytes), #type " has changed: hash all of it")

/* All numbers in one call: the hash is much faster with few long inputs than with many short
 * ones. */
static void hash_numbers(struct cr_hasher *hasher, const uint64_t *numbers, size_t count)
{
    enum { NUMBERS_MAX = 32 };
    uint8_t bytes[NUMBERS_MAX * 8];
    CR_ASSERT(count <= NUMBERS_MAX);
    for (size_t i = 0; i < count; i++)
        cr_store_le(bytes + i * 8, numbers[i], 8);
    cr_hasher_add(hasher, bytes, count * 8);
}
#define HASH(hasher, ...)                                 \
    hash_numbers(hasher, (const uint64_t[]){__VA_ARGS__}, \
                 sizeof((const uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t))

static void hash_authors(struct cr_hasher *hasher, const struct cr_authors *set)
{
    hash_numbers(hasher, set->words, CR_AUTHOR_WORDS);
}

/* Leaves out what follows from the digest or from other vertices. */
static void hash_vertex(struct cr_hasher *hasher, const struct cr_dag_vertex *v)
{
    WHOLE(struct cr_dag_vertex, 288);
    cr_hasher_add(hasher, v->digest.bytes, CR_HASH_BYTES);
    HASH(hasher, v->id, v->state, v->body, v->payload_bytes, v->memory_bytes, v->header_only,
         v->waits, v->has_head, v->unlisted, v->came_first, v->own_missing, v->unlinked_round,
         v->committed, v->in_own_history, v->payload, v->gap, v->stored, v->reserve, v->source,
         v->asks, v->ask_at_us, v->told);
    hash_authors(hasher, &v->builders);
    hash_authors(hasher, &v->holders);
    hash_authors(hasher, &v->backers);
    hash_authors(hasher, &v->asked);
}

static void hash_dag(struct cr_hasher *hasher, const struct cr_dag *dag)
{
    WHOLE(struct cr_dag, 2712);
    WHOLE(struct cr_dag_round, 32);
    WHOLE(struct cr_dag_slot, 12);
    CR_ASSERT(dag->pool != NULL);
    for (uint32_t r = dag->gc_round + 1; r < dag->gc_round + dag->window; r++) {
        for (uint32_t a = 0; a < dag->validators_count; a++) {
            const struct cr_dag_slot *slot = cr_dag_slot(dag, r, a);
            const struct cr_dag_vertex *v = cr_dag_slot_first(dag, r, a);
            if (slot->evidence) HASH(hasher, r, a);
            for (; v != NULL; v = cr_dag_slot_next(dag, v))
                hash_vertex(hasher, v);
        }
        const struct cr_dag_round *round = cr_dag_round(dag, r);
        HASH(hasher, round->missing_count, round->variants);
        for (uint32_t i = round->missing; i != 0; i = cr_dag_at(dag, i)->missing_next)
            hash_vertex(hasher, cr_dag_at(dag, i));
    }
    HASH(hasher, dag->gc_round, dag->highest, dag->gap_round, dag->accepted, dag->suspended,
         dag->missing, dag->refetch, dag->pool_end, dag->free_first, dag->ready_head,
         dag->ready_count);
    for (uint32_t a = 0; a < dag->validators_count; a++)
        HASH(hasher, dag->last_round[a], dag->equivocal[a], dag->reserve_used[a],
             dag->memory_by[a]);
}

/* The schedule and the scores are hashed in their saved form, the decider by the decisions that it
 * has not delivered yet. */
static void hash_decisions(struct cr_hasher *hasher, const struct cr_core *core)
{
    struct cr_schedule_state schedule = {{0}};
    cr_schedule_save(&core->schedule, &core->score, &schedule);
    cr_hasher_add(hasher, schedule.bytes, sizeof schedule.bytes);
    const struct cr_decider *decider = &core->decider;
    WHOLE(struct cr_decider, 1104);
    WHOLE(struct cr_leader_round, 1688);
    HASH(hasher, decider->delivered, decider->conflict != NULL, decider->direct, decider->indirect,
         decider->skipped, decider->fast);
    for (uint32_t i = 0; i < core->dag.window; i++) {
        const struct cr_leader_round *round = &decider->rounds[i];
        if (round->round <= decider->delivered) continue;
        HASH(hasher, round->round, round->schedule, round->count);
        for (uint32_t k = 0; k < round->count; k++)
            HASH(hasher, round->order[k], round->slots[k].decision, round->slots[k].direct,
                 round->slots[k].fast, round->slots[k].vertex);
    }
}

static void hash_contradiction(struct cr_hasher *hasher, const struct cr_contradiction *said)
{
    WHOLE(struct cr_contradiction, 112);
    HASH(hasher, said->index, said->vertex.round, said->vertex.author);
    cr_hasher_add(hasher, said->own.bytes, CR_HASH_BYTES);
    cr_hasher_add(hasher, said->claimed.bytes, CR_HASH_BYTES);
    cr_hasher_add(hasher, said->vertex.digest.bytes, CR_HASH_BYTES);
}

static void hash_attest(struct cr_hasher *hasher, const struct cr_core *core)
{
    const struct cr_attest *attest = &core->attest;
    WHOLE(struct cr_attest, 104552);
    HASH(hasher, attest->differences_total);
    hash_authors(hasher, &attest->reported);
    for (uint32_t k = 0; k < CR_ATTESTED_COUNT; k++) {
        HASH(hasher, attest->head[k]);
        for (uint32_t i = 0; i < CR_ATTEST_KEPT; i++) {
            if (attest->own[k][i].index == 0) continue;
            HASH(hasher, attest->own[k][i].index);
            cr_hasher_add(hasher, attest->own[k][i].digest.bytes, CR_HASH_BYTES);
        }
        for (uint32_t a = 0; a < core->validators_count; a++) {
            const struct cr_attest_claim *claim = &attest->claims[k][a];
            const bool differs = cr_authors_has(&attest->differing[k], a);
            HASH(hasher, claim->index, claim->round, claim->waits, differs);
            cr_hasher_add(hasher, claim->digest.bytes, CR_HASH_BYTES);
            cr_hasher_add(hasher, claim->vertex.bytes, CR_HASH_BYTES);
            if (differs) hash_contradiction(hasher, &attest->differed[k][a]);
        }
    }
}

static void hash_claim(struct cr_hasher *hasher, const struct cr_claim *claim)
{
    HASH(hasher, claim->from, claim->count, claim->epoch, claim->closing);
    cr_hasher_add(hasher, claim->previous.bytes, CR_HASH_BYTES);
    for (uint32_t i = 0; i < claim->count; i++)
        cr_hasher_add(hasher, claim->digests[i].bytes, CR_HASH_BYTES);
}

static void hash_confirm(struct cr_hasher *hasher, const struct cr_core *core)
{
    const struct cr_sync_confirm *confirm = &core->sync_confirm;
    WHOLE(struct cr_sync_confirm, 21520);
    HASH(hasher, confirm->last, confirm->confirmed);
    for (uint64_t index = core->chain.index + 1; index <= confirm->last; index++)
        cr_hasher_add(hasher, confirm->digests[index % CR_SYNC_CHAIN_MAX].bytes, CR_HASH_BYTES);
    for (uint32_t a = 0; a < core->validators_count; a++) {
        HASH(hasher, confirm->vouchers[a].index);
        cr_hasher_add(hasher, confirm->vouchers[a].digest.bytes, CR_HASH_BYTES);
    }
}

static void hash_sync(struct cr_hasher *hasher, const struct cr_core *core)
{
    const struct cr_sync *sync = &core->sync;
    const struct cr_sync_requests *requests = &core->sync_requests;
    WHOLE(struct cr_sync, 64);
    WHOLE(struct cr_sync_requests, 8760);
    WHOLE(struct cr_sync_claim, 2136);
    HASH(hasher, sync->active, sync->rescue, sync->start_index, requests->next_commit,
         requests->last_commit, requests->conflicts, core->sync_peers.answered,
         core->sync_peers.timeout_us, requests->parts_us, requests->delivered_us,
         requests->needs_uncommitted, core->sync_peers.turn, sync->index, sync->moved_us,
         sync->behind_us, sync->not_before_us, sync->skipped_round, sync->wake_us,
         core->sync_claims.oldest, sync->far, requests->adopting);
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++) {
        const struct cr_sync_request *request = &requests->items[i];
        HASH(hasher, request->state, request->peer, request->from, request->to, request->skip,
             request->vertices, request->part, request->uncommitted, request->started_us,
             request->sent_us, request->deadline_us);
        if (request->state >= CR_SYNC_REQUEST_ANSWERED) hash_claim(hasher, &request->claim);
    }
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        const struct cr_sync_claim *said = &core->sync_claims.kept[i];
        HASH(hasher, said->peer, said->to, said->delivered);
        hash_claim(hasher, &said->claim);
    }
}

/* The parts that act on time. */
static void hash_local(struct cr_hasher *hasher, const struct cr_core *core)
{
    const struct cr_own *own = &core->own;
    const struct cr_pacemaker *pace = &core->pacemaker;
    WHOLE(struct cr_own, 48);
    WHOLE(struct cr_pacemaker, 88);
    WHOLE(struct cr_signing_recovery, 1632);
    WHOLE(struct cr_waits, 1048);
    HASH(hasher, own->proposal, own->proposed, own->inherited, own->twin, own->round, own->pending,
         own->sequence, own->proposed_us, own->unserved);
    HASH(hasher, pace->waiting_round, pace->since_us, pace->timeout_us, pace->grown_round,
         pace->wake_us, pace->quorum_us, pace->committed_us, pace->idle_rounds, pace->stalled);
    HASH(hasher, pace->pausing, pace->prompt_rounds, pace->hurried_rounds, pace->announced_round,
         pace->behind_us, pace->due_us);
    const struct cr_signing_recovery *recovery = &core->recovery;
    HASH(hasher, recovery->memory, recovery->may_be_copy, recovery->is_copy, recovery->bound,
         recovery->twin_asked, recovery->nonce, recovery->highest_seen, recovery->start_horizon,
         recovery->attempts, recovery->retry_us, recovery->wake_us);
    HASH(hasher, recovery->was_lost, recovery->trusts_guard, recovery->guess, recovery->answered_us,
         recovery->listen_until_us, core->own.has_whole_log, core->own.is_drafted,
         core->attest.earlier_index);
    hash_authors(hasher, &recovery->starting);
    for (uint32_t p = 0; p < core->validators_count; p++) {
        const struct cr_signing_answer *answer = &recovery->answers[p];
        HASH(hasher, answer->valid, answer->recovering, answer->round, answer->round_of_ours);
    }
    for (uint32_t a = 0; a < core->validators_count; a++)
        HASH(hasher, core->waits.owed_us[a], cr_authors_has(&core->waits.awaited, a));
    HASH(hasher, core->waits.since_us, core->patience.until_us, core->patience.paid_us);
    hash_sync(hasher, core);
    hash_confirm(hasher, core);
    HASH(hasher, core->bars.in_force, core->bars.are_run);
    hash_authors(hasher, &core->bars.authors);
    for (uint32_t p = 0; p < core->validators_count; p++) {
        WHOLE(struct cr_peer, 104);
        WHOLE(struct cr_sync_peer, 40);
        const struct cr_peer *peer = &core->peers[p];
        const struct cr_sync_peer *sync_peer = &core->sync_peers.peers[p];
        HASH(hasher, peer->up, peer->fresh, peer->epoch, peer->claimed_index, peer->oldest,
             peer->closing_copies, peer->gc_round, peer->answered_us, peer->down_us,
             peer->shows_time, (uint64_t)peer->ahead_ms, sync_peer->answer_us,
             sync_peer->commits_max, sync_peer->not_before_us, sync_peer->pause_us,
             sync_peer->exclusion_us, peer->health.suspected, peer->health.fails_fetches,
             peer->health.fails_ranges, peer->health.range_timeout_us, peer->suspected_round,
             peer->health.is_arriving, peer->health.has_queue, peer->health.is_lossy,
             peer->health.has_backlog, peer->busy_us, peer->detours, peer->ignored.round,
             peer->ignored.count, peer->ignored.last_us);
        WHOLE(struct cr_relay, 24);
        HASH(hasher, core->relays[p].end_round, core->credit.from_round[p],
             core->credit.detour_bytes[p]);
        hash_authors(hasher, &core->relays[p].authors);
    }
    for (uint32_t i = 0; i < CR_ROUND_WINDOW; i++)
        if (core->sent_us[i] != 0) HASH(hasher, i, core->sent_us[i]);
}

static void hash_payloads(struct cr_hasher *hasher, const struct cr_core *core)
{
    const size_t n = core->validators_count;
    HASH(hasher, core->holders.tell_us, core->credit.own_bytes, core->credit.detour_round,
         core->credit.holds_back);
    HASH(hasher, core->caution.busy_us, core->caution.until_round, core->caution.saved_bytes);
    hash_authors(hasher, &core->holders.telling);
    cr_hasher_add(hasher, core->holders.early, n * n * CR_EARLY_ROUNDS * sizeof(struct cr_hash));
    cr_hasher_add(hasher, core->ordered_us, sizeof core->ordered_us);
}

uint64_t cr_core_hash(const struct cr_core *core)
{
    struct cr_hasher hasher;
    WHOLE(struct cr_core, 201552);
    cr_hasher_init(&hasher);
    HASH(&hasher, core->now_us, core->wall_ms, core->started, core->halted, core->undecided,
         core->sequence, core->stored, core->waiting, core->payload_pending, core->executed_index,
         core->checkpoint_index, core->fetch_us, core->fetch_paid_us, core->status_us,
         core->accepted_total, core->proposed_total, core->fetches_total, core->syncs_total,
         core->timeouts_total, core->equivocations_total, core->stripped_total, core->ended,
         core->sync_handovers_total, core->sync_forged_total, cr_core_deadline_us(core));
    hash_numbers(&hasher, core->verdicts, CR_VERDICTS_COUNT);
    cr_hasher_add(&hasher, core->effects_digest.bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, core->state_root.bytes, CR_HASH_BYTES);
    HASH(&hasher, core->chain.index, core->chain.leader_round, core->chain.gc_round,
         core->chain.timestamp_ms, core->chain.closed);
    cr_hasher_add(&hasher, core->chain.digest.bytes, CR_HASH_BYTES);
    hash_dag(&hasher, &core->dag);
    hash_decisions(&hasher, core);
    hash_attest(&hasher, core);
    hash_local(&hasher, core);
    hash_payloads(&hasher, core);
    const struct cr_hash hash = cr_hasher_end(&hasher);
    return cr_load_le(hash.bytes, 8);
}
