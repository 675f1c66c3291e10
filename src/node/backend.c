/* SPDX-License-Identifier: Apache-2.0 */
/* backend.c: serves the API on its threads: takes transactions and reports their results and the
 * state of the node. */
#include <string.h>

#include "ledger/accounts.h"
#include "ledger/contracts/budgets.h"
#include "ledger/epochs/lost.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/allowance.h"
#include "ledger/rules.h"
#include "ledger/view.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "os/wake.h"
#include "store/history/backfill.h"

/* Refuse clients while the workers need longer than this for the waiting signatures. */
enum { BACKLOG_US_MAX = 1000 * 1000 };

/* A known result has priority over all checks. A client that sends a transaction again wants its
 * outcome, and must not be told to sign a new one. */
static enum cr_submit look_up(const struct cr_node *node, struct cr_submission *s)
{
    bool carried;
    if (memcmp(s->tx->chain, node->genesis->id.bytes, CR_TX_CHAIN_BYTES) != 0) {
        s->result = CR_RESULT_WRONG_CHAIN;
        return CR_SUBMIT_REJECTED;
    }
    return cr_mempool_find(node->mempool, &s->tx->id, &carried) ? CR_SUBMIT_PENDING
                                                                : CR_SUBMIT_RECEIVED;
}

/* The rules for new transactions come from the state that clients can read. The status of the node
 * is older: it would refuse what a new epoch has just allowed. */
struct progress {
    /* All results up to this commit were looked up. It comes from the status, because during a
     * state sync the head of the state is ahead of the results. */
    uint64_t index;
    uint64_t valid_until_max;
    uint32_t protocol;
};

static bool read_rules(const struct cr_node *node, struct progress *out)
{
    const struct cr_state *state = cr_state_reader_state(node->submit_reader);
    struct cr_node_submitted *known = node->submitted;
    struct cr_ledger_head head;
    if (!cr_state_reader_head(node->submit_reader, &head)) return false;
    if (!cr_hash_equal(&known->committee, &head.epoch.committee)) {
        struct cr_entry_committee running;
        if (!cr_validators_stakes(node->genesis, state, head.epoch.number, &running)) return false;
        known->committee = head.epoch.committee;
        known->protocol = running.protocol;
        known->tx_ttl_max = cr_settings_params(node->genesis, state, running.protocol).tx_ttl_max;
    }
    out->valid_until_max =
        head.index + cr_admitted_ttl(known->protocol, head.epoch.number, known->tx_ttl_max);
    out->protocol = known->protocol;
    return true;
}

/* Looks up existing results, and the rules of the same state. The caller holds the lock of the
 * reader. False: the state cannot be read, so there may be more. */
static bool find_executed(const struct cr_node *node, struct cr_submission *list, uint32_t count,
                          struct progress *now)
{
    struct cr_state_reader *reader = node->submit_reader;
    struct cr_tx_lookup tx;
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool has_rules = read_rules(node, now);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_submission *s = &list[i];
        if (s->answer == CR_SUBMIT_REJECTED) continue;
        cr_history_look_up(node->history, reader, &s->tx->id, s->tx->valid_until_commit, &tx);
        if (tx.found ? !cr_tx_row_is_outcome(&tx.row, tx.floor)
                     : s->tx->valid_until_commit < tx.floor) {
            s->answer = CR_SUBMIT_PRUNED;
            continue;
        }
        if (!tx.found) continue;
        s->answer = CR_SUBMIT_EXECUTED;
        s->result = tx.row.result;
        s->commit_index = tx.row.commit_index;
        s->position = tx.row.position;
    }
    if (cr_state_reader_end(reader) == CR_OK) return has_rules;
    node->submitted->committee = (struct cr_hash){{0}}; /* its rules may be misread */
    return false;
}

/* Whether the state certainly has no such account. The caller holds the lock of the reader. */
static bool is_unregistered(struct cr_state_reader *reader, const struct cr_hash *id)
{
    struct cr_account account;
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool found = cr_ledger_find_account(cr_state_reader_state(reader), id, &account);
    return cr_state_reader_end(reader) == CR_OK && !found;
}

/* Takes a transaction without a result. If it was valid only until `now->index`, it has expired. */
static enum cr_submit judge_new(const struct progress *now, enum cr_submit may,
                                struct cr_submission *s)
{
    if (s->tx->valid_until_commit <= now->index)
        s->result = CR_RESULT_EXPIRED;
    else if (may != CR_SUBMIT_RECEIVED)
        return may;
    else if (!cr_tx_fits_protocol(s->tx, now->protocol))
        s->result = CR_RESULT_NEEDS_PROTOCOL;
    else if (s->tx->valid_until_commit > now->valid_until_max)
        s->result = CR_RESULT_TTL_TOO_LONG;
    else
        return CR_SUBMIT_RECEIVED;
    return CR_SUBMIT_REJECTED;
}

/* Verifies the transactions of a request together. The caller holds the lock of the reader. */
static void check_signatures(struct cr_node *node, struct cr_submission *list, uint32_t count)
{
    struct cr_node_submitted *all = node->submitted;
    uint32_t txs_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].answer != CR_SUBMIT_RECEIVED) continue;
        all->of[txs_count] = &list[i];
        all->txs[txs_count++] = list[i].tx;
    }
    cr_verify_submitted(node->verify, node->submit_reader, all->txs, txs_count, all->verdicts);
    for (uint32_t i = 0; i < txs_count; i++) {
        const enum cr_sig_verdict verdict = all->verdicts[i];
        struct cr_submission *s = all->of[i];
        if (verdict == CR_SIG_VALID) continue;
        if (verdict == CR_SIG_INVALID) {
            s->answer = CR_SUBMIT_REJECTED;
            s->result = CR_RESULT_BAD_SIGNATURE;
        } else if (is_unregistered(node->submit_reader, &s->tx->account)) {
            s->answer = CR_SUBMIT_REJECTED;
            s->result = CR_RESULT_UNKNOWN_ACCOUNT;
        } else {
            s->answer = CR_SUBMIT_UNAVAILABLE;
        }
    }
}

/* Reads together what the rules need of the senders of the next CR_TX_MANY transactions. */
static void read_payers_ahead(const struct cr_context *context, const struct cr_submission *list,
                              uint32_t count)
{
    const struct cr_hash *payers[CR_TX_MANY];
    uint32_t payers_count = 0;
    bool has_call = false;
    for (uint32_t i = 0; i < count && i < CR_TX_MANY; i++) {
        if (list[i].answer != CR_SUBMIT_RECEIVED) continue;
        payers[payers_count++] = &list[i].tx->account;
        has_call |= list[i].tx->needs_budget;
    }
    if (payers_count < 2) return;
    struct cr_rule_cache *cache = context->cache;
    const struct cr_account_parts parts = {
        .account = context->settings->economy,
        .keys = cr_rule_cache_is_used(context, &cache->locks, CR_ENTRY_ACCOUNT_KEYS),
        .quota = has_call || cr_rule_cache_is_used(context, &cache->enrolments, CR_ENTRY_ENROLMENT),
        .used_key = context->settings->admission};
    cr_accounts_read_ahead(context->state, payers, payers_count, parts);
}

/* Refuses what the next commit would refuse for its account. The caller holds the lock of the
 * reader. */
static void check_accounts(struct cr_node *node, struct cr_submission *list, uint32_t count,
                           bool *is_urgent)
{
    struct cr_state_reader *reader = node->submit_reader;
    struct cr_ledger_head head;
    if (cr_state_reader_begin(reader) != CR_OK) return; /* the ledger checks them anyway */
    const bool has_rules = cr_state_reader_head(reader, &head) && !cr_hash_is_zero(&head.results);
    struct cr_view view;
    if (has_rules)
        cr_view_init(&view, node->genesis, cr_state_reader_state(reader), &head, cr_wall_ms());
    view.context.cache = &node->submitted->cache;
    cr_rule_cache_expire(view.context.cache);
    for (uint32_t i = 0; has_rules && i < count; i++) {
        if (i % CR_TX_MANY == 0) read_payers_ahead(&view.context, list + i, count - i);
        if (list[i].answer != CR_SUBMIT_RECEIVED) continue;
        cr_state_reader_drop_values(reader); /* one transaction can name a MiB of proposals */
        view.context.tx = list[i].tx;
        const enum cr_result result = cr_rules_judge(&view.context);
        is_urgent[i] = view.settings.reads_per_second > 0 && cr_allowance_covers(&view.context);
        list[i].proposals_fuel = cr_fuel_of_proposals(&view.context);
        if (list[i].tx->needs_budget || list[i].proposals_fuel > 0)
            list[i].organisation =
                cr_admission_organisation(view.context.state, &list[i].tx->account);
        if (result == CR_RESULT_OK) continue;
        list[i].answer = CR_SUBMIT_REJECTED;
        list[i].result = result;
        if (result == CR_RESULT_OVER_QUOTA || result == CR_RESULT_ABOVE_QUOTA)
            atomic_fetch_add_explicit(&node->quota_refused, 1, memory_order_relaxed);
    }
    (void)!cr_state_reader_end(reader); /* none of these refusals is definite */
}

/* Refuses transactions before the workers fall far behind, because all other validators must verify
 * them, too. */
static enum cr_submit may_submit(const struct cr_node *node)
{
    struct cr_verify_stats stats;
    if (!atomic_load_explicit(&node->accepting, memory_order_acquire)) return CR_SUBMIT_UNAVAILABLE;
    if (atomic_load_explicit(&node->degraded.read_only, memory_order_relaxed))
        return CR_SUBMIT_UNAVAILABLE;
    cr_verify_stats(node->verify, &stats);
    return stats.backlog_us > BACKLOG_US_MAX ? CR_SUBMIT_FULL : CR_SUBMIT_RECEIVED;
}

/* Refuses what does not fit into the window (peer/inflow.h), before its signatures cost time.
 * Returns how many. While the index is behind, each account has one small transaction at a time. */
static uint32_t limit_inflow(struct cr_node *node, struct cr_submission *list, uint32_t count)
{
    struct cr_degraded_mode *mode = &node->degraded;
    const uint64_t window_bytes = atomic_load_explicit(&mode->window_bytes, memory_order_relaxed);
    struct cr_mempool_stats mempool;
    uint32_t refused = 0;
    bool is_first = true; /* of the request, and of its account */
    const bool awaits_index = cr_handover_awaits_index(node->handover, cr_now_us());
    if (window_bytes == 0 && !awaits_index) return 0;
    cr_mempool_stats(node->mempool, &mempool);
    for (struct cr_submission *s = list; s < list + count; s++) {
        if (s->answer != CR_SUBMIT_RECEIVED) continue;
        is_first = is_first && !cr_mempool_has_account(node->mempool, &s->tx->account);
        const uint32_t bytes = s->tx->bytes_count;
        const bool waits = awaits_index && !(is_first && bytes <= CR_INFLOW_SMALL_BYTES);
        if (!waits && cr_inflow_admits(window_bytes, mempool.bytes, bytes, is_first)) {
            mempool.bytes += bytes;
        } else {
            s->answer = CR_SUBMIT_FULL;
            refused++;
        }
        is_first = false;
    }
    return refused;
}

static bool has_room(void *context, uint64_t bytes)
{
    struct cr_node *node = context;
    const uint64_t window_bytes =
        atomic_load_explicit(&node->degraded.window_bytes, memory_order_relaxed);
    struct cr_mempool_stats mempool;
    if (cr_handover_awaits_index(node->handover, cr_now_us())) return false;
    if (window_bytes == 0) return true;
    cr_mempool_stats(node->mempool, &mempool);
    return mempool.bytes + bytes < window_bytes;
}

static void count_refused(struct cr_node *node, uint32_t refused)
{
    struct cr_degraded_mode *mode = &node->degraded;
    const uint64_t window_bytes = atomic_load_explicit(&mode->window_bytes, memory_order_relaxed);
    struct cr_mempool_stats mempool;
    cr_mempool_stats(node->mempool, &mempool);
    const bool awaits_index = cr_handover_awaits_index(node->handover, cr_now_us());
    if (awaits_index || cr_inflow_is_crowded(window_bytes, mempool.bytes))
        atomic_fetch_add_explicit(&mode->refused_total, refused, memory_order_relaxed);
}

static enum cr_submit take(struct cr_mempool *mempool, struct cr_submission *s)
{
    const struct cr_hash *party =
        cr_hash_is_zero(&s->organisation) ? &s->tx->account : &s->organisation;
    const enum cr_err err = cr_mempool_add_for(mempool, s->tx, s->bytes, party, s->proposals_fuel);
    if (err == CR_OK) return CR_SUBMIT_RECEIVED;
    if (err == CR_ERR_EXISTS) return CR_SUBMIT_PENDING;
    if (err != CR_ERR_TOO_BIG) return CR_SUBMIT_FULL;
    s->result = CR_RESULT_MALFORMED;
    return CR_SUBMIT_REJECTED;
}

static void submit(void *context, struct cr_submission *list, uint32_t count)
{
    struct cr_node *node = context;
    enum cr_submit may = may_submit(node);
    const bool is_member = atomic_load_explicit(&node->member, memory_order_acquire);
    bool any = false;
    pthread_mutex_lock(&node->status_lock);
    struct progress now = {.index = node->figures.status.executed_index};
    const bool is_following = node->figures.status.following;
    pthread_mutex_unlock(&node->status_lock);
    /* A standby takes nothing. But it refuses what members refuse, or clients would wait for it. */
    if (!is_member && (!is_following || may == CR_SUBMIT_FULL)) may = CR_SUBMIT_UNAVAILABLE;
    CR_ASSERT(count <= CR_SUBMISSIONS_MAX);
    for (uint32_t i = 0; i < count; i++)
        list[i].answer = look_up(node, &list[i]);
    pthread_mutex_lock(&node->submit_lock);
    if (!find_executed(node, list, count, &now)) {
        may = CR_SUBMIT_UNAVAILABLE;
        now.index = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].answer == CR_SUBMIT_RECEIVED) list[i].answer = judge_new(&now, may, &list[i]);
    }
    const uint32_t refused = is_member ? limit_inflow(node, list, count) : 0;
    check_signatures(node, list, count);
    bool is_urgent[CR_SUBMISSIONS_MAX] = {0};
    check_accounts(node, list, count, is_urgent);
    pthread_mutex_unlock(&node->submit_lock);
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].answer != CR_SUBMIT_RECEIVED) continue;
        list[i].answer = is_member ? take(node->mempool, &list[i]) : CR_SUBMIT_UNAVAILABLE;
        if (is_urgent[i]) cr_mempool_mark_urgent(node->mempool, &list[i].tx->id);
        any = any || list[i].answer == CR_SUBMIT_RECEIVED;
    }
    if (refused > 0) count_refused(node, refused);
    if (any) cr_wake(node->wake_fd);
}

static void status(void *context, struct cr_node_status *out)
{
    struct cr_node *node = context;
    pthread_mutex_lock(&node->status_lock);
    *out = node->figures.status;
    pthread_mutex_unlock(&node->status_lock);
    const uint64_t turned_us = atomic_load_explicit(&node->turned_us, memory_order_relaxed);
    out->live = cr_now_us() < turned_us + 2000000;
}

static bool pending(void *context, const struct cr_hash *id)
{
    struct cr_node *node = context;
    bool carried;
    return cr_mempool_find(node->mempool, id, &carried);
}

static uint32_t offences(void *context, struct cr_entry_offence *out)
{
    struct cr_node *node = context;
    pthread_mutex_lock(&node->status_lock);
    const uint32_t count = node->figures.offences_count;
    memcpy(out, node->figures.offences, count * sizeof *out);
    pthread_mutex_unlock(&node->status_lock);
    return count;
}

static bool verify_vertex(void *context, const struct cr_public_key *key,
                          const struct cr_vertex *vertex)
{
    const struct cr_node *node = context;
    return cr_verify_evidence(vertex, key, &node->genesis->id);
}

static void activity(void *context, struct cr_node_activity *out)
{
    struct cr_node *node = context;
    const struct cr_node_figures *figures = &node->figures;
    struct cr_mempool_delays delays;
    cr_mempool_delays(node->mempool, &delays);
    *out =
        (struct cr_node_activity){.final_p50_us = cr_histogram_quantile(&delays.final_us, 50000),
                                  .final_p99_us = cr_histogram_quantile(&delays.final_us, 99000)};
    pthread_mutex_lock(&node->status_lock);
    out->epoch = figures->status.epoch;
    out->transactions = figures->executor.results[CR_RESULT_OK];
    out->dag = figures->measures.dag;
    out->absent = figures->core.absent_leaders;
    out->bad = figures->core.bad_leaders;
    out->seats_count = figures->status.validators_count;
    for (uint32_t i = 0; i < out->seats_count; i++) {
        const struct cr_series *slots = figures->measures.meter.seats[i].slots;
        out->seats[i].name = cr_node_seat_name(node, i);
        out->seats[i].slots_committed = slots[CR_SLOT_COMMITTED].value;
        out->seats[i].slots_skipped = slots[CR_SLOT_SKIPPED].value;
    }
    pthread_mutex_unlock(&node->status_lock);
}

static struct cr_signed_head *find_signed(void *context, enum cr_tree_kind kind, uint64_t commit)
{
    const struct cr_node *node = context;
    return cr_cosigning_find(node->cosigning, kind, commit);
}

static bool want_signed(void *context, enum cr_tree_kind kind, const struct cr_summary *summary)
{
    const struct cr_node *node = context;
    return cr_cosigning_want(node->cosigning, kind, summary);
}

/* The backfiller names missing commits when it has tried for a while in vain. */
static bool fetches_history(void *context)
{
    const struct cr_node *node = context;
    return cr_backfill_wants_older(node->history) && cr_backfiller_missing(node->backfiller) == 0;
}

void cr_node_backend(struct cr_node *node, struct cr_api_backend *out)
{
    *out = (struct cr_api_backend){.context = node,
                                   .submit = submit,
                                   .has_room = has_room,
                                   .status = status,
                                   .pending = pending,
                                   .metrics = cr_node_metrics,
                                   .offences = offences,
                                   .activity = activity,
                                   .roll_call = cr_roll_caller_find,
                                   .find_signed = find_signed,
                                   .want_signed = want_signed,
                                   .fetches_history = fetches_history,
                                   .has_receipts = node->cosigning != NULL,
                                   .trials = {.context = node,
                                              .verify_vertex = verify_vertex,
                                              .verify_digest = cr_verify_digest},
                                   .genesis = node->genesis,
                                   .state = node->db,
                                   .history = node->history,
                                   .index = node->index,
                                   .log = node->log,
                                   .epochs = node->epochs,
                                   .newest_protocol = node->signaller.config.newest};
}
