/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/backfiller.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "ledger/governance/proposals.h"
#include "node/node_internal.h"
#include "node/peers/summaries.h"
#include "os/clock.h"
#include "os/thread.h"
#include "os/wake.h"
#include "store/history/backfill.h"

#define SECOND_US (UINT64_C(1000) * 1000)

enum {
    NICE = 10,          /* consensus comes first */
    QUIET_FAILURES = 3, /* peers may be starting, or still writing the piece */
    DOUBLINGS_MAX = 6,  /* of the pause of a second after a failure */
    RECORD_WAIT_S = 10, /* for the answer with one record of the log */
    SUMMARY_WAIT_S = 2, /* short, because repairs wait meanwhile */
    SYNCED_S = 2,       /* a peer serves only what it has synced */
    LAST_PEERS_S = 5,   /* for the other peers to connect, once a quorum has */
};

struct cr_backfiller {
    const struct cr_node *node; /* the thread uses only history, keycache, wake_fd and names */
    struct cr_backfill *backfill;
    struct cr_log_repairer repairer;
    struct cr_summary_fetcher summaries;
    struct cr_state_reader *reader;
    uint32_t failures;                /* runs in a row that have left a gap */
    uint8_t *reading;                 /* the answer that the thread works on */
    uint32_t owed[CR_VALIDATORS_MAX]; /* answers; main loop only */
    _Atomic bool has_request;         /* spares the main loop the lock */

    struct cr_thread thread; /* its lock protects the members below */
    bool is_due, is_alone;
    uint64_t retry_us, missing;
    struct cr_authors connected, peers; /* the latter may be asked for history */
    bool has_new_peers;
    uint32_t self;
    uint64_t no_quorum_us; /* when too few peers were last connected */
    struct cr_log_repairer repairs;
    struct cr_committee committee;
    struct {
        uint32_t peer, id;
        uint64_t commit;
        uint8_t body[CR_RECORDS_REQUEST_BYTES];
        size_t count;
    } request;
    uint8_t *answer; /* NULL: it has not come */
    size_t answer_bytes;
};

/* ---- callbacks of the backfill ---- */

static void put_request(struct cr_backfiller *b, uint32_t peer, uint64_t commit,
                        struct cr_reader body)
{
    CR_ASSERT(body.count <= sizeof b->request.body);
    cr_thread_lock(&b->thread);
    b->request.peer = peer;
    b->request.id++;
    b->request.commit = commit;
    b->request.count = body.count;
    memcpy(b->request.body, body.bytes, body.count);
    free(b->answer);
    b->answer = NULL;
    b->has_request = true;
    cr_thread_unlock(&b->thread);
    cr_wake(b->node->wake_fd);
}

static void request(void *context, uint32_t peer, uint64_t commit, uint32_t block,
                    bool takes_unconfirmed)
{
    uint8_t body[] = {[4] = CR_BACKFILL_KNOWS_MOVEMENTS, takes_unconfirmed};
    cr_store_le(body, block, 4);
    put_request(context, peer, commit, cr_reader_of(body, sizeof body));
}

static bool await(void *context, uint64_t until_us, struct cr_reader *answer)
{
    struct cr_backfiller *b = context;
    free(b->reading);
    cr_thread_lock(&b->thread);
    while (!b->answer && !b->thread.stopping && cr_authors_has(&b->connected, b->request.peer) &&
           cr_now_us() < until_us)
        (void)cr_thread_wait_until(&b->thread, until_us);
    b->reading = b->answer;
    b->answer = NULL;
    *answer = cr_reader_of(b->reading, b->answer_bytes);
    cr_thread_unlock(&b->thread);
    return b->reading != NULL;
}

static struct cr_authors peers(void *context)
{
    struct cr_backfiller *b = context;
    cr_thread_lock(&b->thread);
    const struct cr_authors up = b->thread.stopping ? (struct cr_authors){0} : b->peers;
    cr_thread_unlock(&b->thread);
    return up;
}

static bool has_correct(void *context, const struct cr_authors *some)
{
    struct cr_backfiller *b = context;
    cr_thread_lock(&b->thread);
    const struct cr_authors members = cr_authors_and(*some, &b->committee.members);
    const bool has = cr_committee_stake_of(&b->committee, &members) > b->committee.faulty;
    cr_thread_unlock(&b->thread);
    return has;
}

/* Executed proposals have no signature, and the state keeps them for ever. */
static enum cr_signatures judge_as_proposal(struct cr_backfiller *b, const struct cr_tx *tx)
{
    struct cr_group_proposal proposal;
    if (cr_state_reader_begin(b->reader) != CR_OK) return CR_SIGNATURES_UNKNOWN;
    const bool is_proposal =
        cr_proposals_find(cr_state_reader_state(b->reader), &tx->id, &proposal) &&
        proposal.executed_at > 0;
    if (cr_state_reader_end(b->reader) != CR_OK) return CR_SIGNATURES_UNKNOWN;
    if (is_proposal != (tx->signature == NULL)) return CR_SIGNATURES_FORGED;
    return is_proposal ? CR_SIGNATURES_VALID : CR_SIGNATURES_UNKNOWN;
}

static enum cr_signatures verify(void *context, const struct cr_tx *txs, uint32_t count)
{
    struct cr_backfiller *b = context;
    struct cr_tx signed_txs[CR_TX_MANY] = {0};
    enum cr_sig_verdict verdicts[CR_TX_MANY];
    uint64_t worst = CR_SIGNATURES_VALID;
    uint32_t signed_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (txs[i].signature)
            signed_txs[signed_count++] = txs[i];
        else
            worst = cr_max(worst, judge_as_proposal(b, &txs[i]));
    }
    if (cr_keycache_verify(b->node->keycache, b->reader, signed_txs, signed_count, verdicts) > 0)
        return CR_SIGNATURES_FORGED;
    for (uint32_t i = 0; i < signed_count; i++)
        if (verdicts[i] != CR_SIG_VALID)
            worst = cr_max(worst, judge_as_proposal(b, &signed_txs[i]));
    return (enum cr_signatures)worst;
}

static void on_forged(void *context, uint32_t peer)
{
    const struct cr_backfiller *b = context;
    cr_report(CR_LOG_LEVEL_WARN, "store", "forged-history",
              "validator=%s text=\"what it sent as history is wrong; it is skipped\"",
              cr_node_seat_name(b->node, peer));
}

/* ---- callbacks of the repair of the log ---- */

static struct cr_authors connected(void *context)
{
    struct cr_backfiller *b = context;
    cr_thread_lock(&b->thread);
    const struct cr_authors up = b->thread.stopping ? (struct cr_authors){0} : b->connected;
    cr_thread_unlock(&b->thread);
    return up;
}

static bool ask(void *context, uint32_t peer, uint64_t commit, struct cr_reader body,
                struct cr_reader *answer)
{
    put_request(context, peer, commit, body);
    return await(context, cr_now_us() + RECORD_WAIT_S * SECOND_US, answer);
}

/* With the lock. */
static uint64_t stake_with_us(const struct cr_backfiller *b, struct cr_authors some)
{
    if (b->self < CR_VALIDATORS_MAX) cr_authors_add(&some, b->self);
    some = cr_authors_and(some, &b->committee.members);
    return cr_committee_stake_of(&b->committee, &some);
}

static bool are_enough(void *context, const struct cr_authors *some)
{
    struct cr_backfiller *b = context;
    cr_thread_lock(&b->thread);
    const bool are_all =
        cr_authors_count(some) + (b->self < CR_VALIDATORS_MAX) >= b->committee.validators_count;
    const uint64_t wait_s = !are_all ? LAST_PEERS_S : cr_authors_is_empty(some) ? 0 : SYNCED_S;
    const bool are = !b->thread.stopping && stake_with_us(b, *some) >= b->committee.quorum &&
                     cr_now_us() >= b->no_quorum_us + wait_s * SECOND_US;
    cr_thread_unlock(&b->thread);
    return are;
}

/* Only a core publishes the names, and only a core changes them. */
static void on_forged_record(void *context, uint32_t peer)
{
    const struct cr_node *node = ((const struct cr_backfiller *)context)->node;
    cr_report(CR_LOG_LEVEL_WARN, "store", "forged-record",
              "validator=%s text=\"what it sent as a record of the log is wrong; it is skipped\"",
              cr_node_has_core(node) ? cr_node_seat_name(node, peer) : node->net_peers[peer].name);
}

/* The lock is held, but not during the work. */
static void repair_log(struct cr_backfiller *b)
{
    const bool has_new_peers = b->has_new_peers;
    b->has_new_peers = false;
    b->repairer.job.seat = b->self;
    b->repairer.job.is_needed = stake_with_us(b, (struct cr_authors){0}) > b->committee.faulty;
    cr_thread_unlock(&b->thread);
    cr_log_repairer_run(&b->repairer, has_new_peers);
    cr_thread_lock(&b->thread);
    b->repairs = b->repairer;
}

/* ---- summaries ---- */

static bool ask_for_summary(void *context, uint32_t peer, uint64_t epoch, struct cr_reader body,
                            struct cr_reader *answer)
{
    put_request(context, peer, epoch, body);
    return await(context, cr_now_us() + SUMMARY_WAIT_S * SECOND_US, answer);
}

static void fetch_summaries(struct cr_backfiller *b)
{
    const struct cr_records_job *job = &b->repairer.job;
    if (!job->has_core) return;
    cr_summary_fetcher_step(&b->summaries, peers(b), cr_log_floor(job->log).commit);
}

/* ---- the thread ---- */

static void report_gap(const struct cr_commit_range *gap)
{
    cr_report(CR_LOG_LEVEL_WARN, "store", "history-incomplete",
              "first=%" PRIu64 " last=%" PRIu64
              " text=\"no peer has supplied these commits, or the disk is too full; if no peer "
              "keeps them, take them from a backup with 'creto repair --from' "
              "(docs/guides/incidents.md#damaged-files)\"",
              gap->first, gap->last);
}

/* Returns how many commits it has reported as missing. */
static uint64_t run(struct cr_backfiller *b)
{
    const uint64_t began_us = cr_now_us();
    struct cr_backfill_result result;
    struct cr_store_failure failure;
    char quoted[sizeof failure.text];
    const enum cr_err err = cr_backfill_run(b->backfill, &result, &failure);
    if (result.pieces > 0) {
        cr_report(CR_LOG_LEVEL_INFO, "store", "history-fetched",
                  "first_commit=%" PRIu64 " pieces=%" PRIu64 " bytes=%" PRIu64 " took_ms=%" PRIu64,
                  cr_history_floor(b->node->history) + 1, result.pieces, result.bytes,
                  (cr_now_us() - began_us) / 1000);
        b->failures = 0;
    }
    if (result.unconfirmed > 0) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "history-unconfirmed",
                  "pieces=%" PRIu64 " text=\"too few peers have these pieces to confirm their old "
                  "signatures and movements; the others are asked daily\"",
                  result.unconfirmed);
    }
    b->failures = err != CR_OK || result.missing.last > 0 ? b->failures + 1 : 0;
    if (err != CR_OK) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "history-failed", "text=%s",
                  cr_report_quote(failure.text, quoted, sizeof quoted));
    }
    if (result.missing.last == 0 || b->failures <= QUIET_FAILURES) return 0;
    const uint64_t missing = result.missing.last - result.missing.first + 1;
    if (missing != b->missing) report_gap(&result.missing); /* only this thread changes it */
    return missing;
}

static void *work(void *context)
{
    struct cr_backfiller *b = context;
    /* On Linux this changes only this thread. Without a core, the start waits for its work. */
    if (b->repairer.job.has_core) (void)setpriority(PRIO_PROCESS, 0, NICE);
    cr_thread_lock(&b->thread);
    while (!b->thread.stopping) {
        if (!b->is_due) {
            cr_thread_wait(&b->thread);
            continue;
        }
        b->is_due = false;
        b->retry_us = UINT64_MAX;
        const bool is_alone = b->is_alone;
        repair_log(b);
        cr_thread_unlock(&b->thread);
        const uint64_t missing = b->repairer.job.has_core ? run(b) : 0;
        if (is_alone) cr_backfill_await_nobody(b->backfill);
        fetch_summaries(b);
        cr_thread_lock(&b->thread);
        b->missing = missing;
        b->retry_us = cr_now_us() + (SECOND_US / 2 << cr_min(b->failures, DOUBLINGS_MAX));
    }
    cr_thread_unlock(&b->thread);
    return NULL;
}

struct cr_backfiller *cr_backfiller_start(const struct cr_node *node)
{
    struct cr_backfiller *b = calloc(1, sizeof *b);
    if (!b) return NULL;
    const struct cr_backfill_io io = {b, request, await, peers, has_correct, verify, on_forged};
    b->node = node;
    cr_thread_init(&b->thread);
    if (cr_state_reader_open(node->db, &b->reader) == CR_OK)
        b->backfill = cr_backfill_new(node->history, b->reader, &io);
    b->no_quorum_us = cr_now_us();
    b->summaries.epochs = node->epochs;
    b->summaries.context = b;
    b->summaries.ask = ask_for_summary;
    b->summaries.now_us = cr_now_us;
    b->repairer.db = node->db;
    b->repairer.job = (struct cr_records_job){
        .genesis = node->genesis,
        .log = node->log,
        .reader = b->reader,
        .peers = {b, connected, ask, has_correct, are_enough, on_forged_record, cr_now_us},
        .has_core = node->phase != CR_PHASE_LOG_REPAIR,
        .guard = node->guard_record};
    if (b->backfill && cr_thread_start(&b->thread, "cr-backfill", work, b)) return b;
    cr_backfiller_stop(b);
    return NULL;
}

void cr_backfiller_stop(struct cr_backfiller *b)
{
    if (!b) return;
    cr_thread_stop(&b->thread);
    cr_thread_deinit(&b->thread);
    cr_backfill_free(b->backfill);
    cr_state_reader_close(b->reader);
    free(b->reading);
    free(b->answer);
    free(b);
}

uint64_t cr_backfiller_missing(struct cr_backfiller *b)
{
    cr_thread_lock(&b->thread);
    const uint64_t missing = b->missing;
    cr_thread_unlock(&b->thread);
    return missing;
}

struct cr_log_repairer cr_backfiller_repairs(struct cr_backfiller *b)
{
    cr_thread_lock(&b->thread);
    const struct cr_log_repairer repairs = b->repairs;
    cr_thread_unlock(&b->thread);
    return repairs;
}

/* ---- the main loop ---- */

void cr_backfiller_tick(struct cr_backfiller *b)
{
    const struct cr_node *node = b->node;
    /* Old history must not take the space that the log needs. The status asks for space then. */
    const bool may_fetch = node->space < CR_SPACE_SHORT && !node->view->halted;
    const struct cr_authors up =
        may_fetch ? cr_authors_and(node->view->up, &node->view->same_era) : (struct cr_authors){0};
    cr_thread_lock(&b->thread);
    const struct cr_authors arrived = cr_authors_without(up, &b->peers);
    b->is_due = b->is_due || node->now_us >= b->retry_us || !cr_authors_is_empty(&arrived);
    b->peers = up;
    b->has_new_peers = b->has_new_peers || !cr_authors_is_empty(&arrived);
    b->connected = node->view->up;
    b->committee = node->view->committee;
    b->is_alone = cr_host_is_member(node->view) && cr_authors_count(&b->committee.members) == 1;
    b->self = node->rotation.seat;
    if (stake_with_us(b, b->connected) < b->committee.quorum) b->no_quorum_us = node->now_us;
    cr_thread_wake(&b->thread);
    cr_thread_unlock(&b->thread);
}

void cr_backfiller_send(struct cr_backfiller *b)
{
    uint8_t frame[CR_STATE_HEAD_BYTES + sizeof b->request.body];
    struct cr_writer out = cr_writer_of(frame, sizeof frame);
    if (!b->has_request) return;
    cr_thread_lock(&b->thread);
    b->has_request = false;
    const uint32_t peer = b->request.peer;
    cr_state_message_begin(&out, &(struct cr_state_message){.type = CR_STATE_GET,
                                                            .what = CR_STATE_HISTORY,
                                                            .id = b->request.id,
                                                            .number = b->request.commit});
    cr_write_bytes(&out, b->request.body, b->request.count);
    cr_thread_unlock(&b->thread);
    struct cr_net_block *block = cr_net_block_copy(frame, out.position);
    if (!block) return;
    (void)!cr_net_send(b->node->net, peer, CR_NET_SYNC, block); /* else the request times out */
    cr_net_block_give(block);
    b->owed[peer]++;
}

bool cr_backfiller_take(struct cr_backfiller *b, uint32_t peer,
                        const struct cr_state_message *answer)
{
    if (b->owed[peer] == 0) return false;
    b->owed[peer]--;
    cr_thread_lock(&b->thread);
    if (peer == b->request.peer && answer->id == b->request.id && !b->answer) {
        b->answer_bytes = answer->body.count;
        b->answer = malloc(b->answer_bytes + 1);
        if (b->answer) memcpy(b->answer, answer->body.bytes, b->answer_bytes);
        cr_thread_wake(&b->thread);
    }
    cr_thread_unlock(&b->thread);
    return true;
}
