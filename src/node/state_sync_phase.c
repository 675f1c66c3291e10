/* SPDX-License-Identifier: Apache-2.0 */
/* state_sync_phase.c: when a node fetches a snapshot instead of old commits, and how it goes on
 * afterwards (docs/spec/state-sync.md 8.6). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "audit/epoch_chain.h"
#include "ledger/epochs/validators.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "os/protocol.h"
#include "store/history/transcriber.h"

enum {
    SECOND_US = 1000 * 1000,
    UNSERVED_US = 10 * SECOND_US, /* for other peers to connect, if only little stake has pruned */
    UNSERVED_DOUBLINGS_MAX = 8,
    NO_OFFER_US = 5 * SECOND_US, /* after these a node goes back to its log, if it can */
    NO_PROGRESS_US = 60 * SECOND_US,
    REPORT_US = 10 * SECOND_US,
    SUBTREES_MAX = 256 * 1024,
};

static void end_phase(struct cr_node *node, enum cr_phase next)
{
    node->next_phase = next;
    node->stopping = true;
}

/* ---- while a core runs ---- */

static bool has_correct_member(const struct cr_host_view *view, const struct cr_authors *peers)
{
    return cr_committee_stake_of(&view->committee, peers) > view->committee.faulty;
}

/* A node that began without data loses no history by a snapshot, so it takes one if there is
 * any. */
static bool prefers_snapshot(const struct cr_node *node)
{
    const uint64_t first_ms =
        node->genesis->timestamp_ms + node->config->snapshot_seconds * UINT64_C(1000);
    return node->recovered_head.index == 0 && node->replayed == 0 && !node->view->spoken &&
           node->phase == CR_PHASE_FIRST &&
           cr_protocol_has(node->view->committee.protocol, CR_FEATURE_SUMMARIES) &&
           cr_wall_ms() > first_ms && has_correct_member(node->view, &node->view->ahead);
}

bool cr_node_may_skip_commits(const struct cr_node *node)
{
    const bool has_whole_log =
        cr_executor_head(node->executor)->index > 0 && cr_log_floor(node->log).commit == 0;
    return has_whole_log ? cr_node_may_drop_history(node) : !node->config->archive;
}

/* When to believe peers with little stake that the next commit is pruned. If other peers are not
 * ahead, these may have lost their data, too, or the claim is a lie. So only a node that is stalled
 * acts on it, and later each time. */
static uint64_t unserved_until_us(const struct cr_node *node)
{
    uint64_t since_us = node->state_sync.served_us;
    if (cr_authors_count(&node->view->pruned) == cr_authors_count(&node->view->up))
        return since_us + UNSERVED_US;
    /* A node that may not sign yet cannot tell a stall from an idle pause. */
    if (!node->figures.status.probing) since_us = cr_max(since_us, node->commit_us);
    return since_us +
           ((uint64_t)UNSERVED_US << cr_min(node->phases_before / 2, UNSERVED_DOUBLINGS_MAX));
}

/* Whether only peers of epochs.json are ahead whose seats this epoch does not have. A core cannot
 * talk to them. */
static bool has_only_later_peers(const struct cr_node *node)
{
    return cr_node_is_behind_file(node) && !cr_authors_is_empty(&node->view->seatless) &&
           node->now_us >= node->state_sync.ahead_us + NO_OFFER_US;
}

void cr_node_watch_peers(struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    struct cr_node_state_sync *s = &node->state_sync;
    const uint32_t pruned = cr_authors_count(&view->pruned);
    if (s->began_us == 0) s->began_us = s->served_us = s->ahead_us = node->now_us;
    if (pruned == 0 || pruned < cr_authors_count(&view->ahead)) s->served_us = node->now_us;
    if (!cr_authors_is_empty(&view->ahead)) s->ahead_us = node->now_us;
    if (cr_authors_is_empty(&view->ahead) && !has_only_later_peers(node)) return;
    if (!cr_node_may_skip_commits(node) || view->halted || view->twin) return;
    /* The last attempt may have found no snapshot, while some peer still has the commits. */
    if (node->phase == CR_PHASE_AFTER_SYNC && node->now_us < s->began_us + UNSERVED_US) return;
    if (has_correct_member(view, &view->pruned) || node->now_us >= unserved_until_us(node) ||
        prefers_snapshot(node) || has_only_later_peers(node))
        end_phase(node, CR_PHASE_STATE_SYNC);
}

/* ---- the callbacks of the sync ---- */

static void send_frame(void *context, uint32_t peer, const uint8_t *frame, size_t count)
{
    const struct cr_node *node = context;
    struct cr_net_block *block = cr_net_block_copy(frame, count);
    if (!block) return;
    (void)!cr_net_send(node->net, peer, CR_NET_SYNC, block); /* else the request times out */
    cr_net_block_give(block);
}

static struct cr_hash digest(void *context, const struct cr_subtree_path *path)
{
    const struct cr_node *node = context;
    return cr_import_digest(node->db, path);
}

static void replace(void *context, const struct cr_subtree_path *path,
                    const struct cr_subtree *subtree)
{
    const struct cr_node *node = context;
    cr_import_subtree(node->db, path, subtree);
}

static void refuse(void *context, uint32_t peer, bool untrusted)
{
    const struct cr_node *node = context;
    cr_report(
        CR_LOG_LEVEL_WARN, "store", untrusted ? "untrusted-snapshot" : "forged-snapshot",
        "validator=%s text=\"%s\"", node->net_peers[peer].name,
        untrusted
            ? "its history does not match node.trusted_epoch; if no peer's history does, correct "
              "that key, or see docs/guides/recovery.md"
            : "what it sent as its snapshot is proven wrong");
}

static bool read_own_epoch(struct cr_node *node, struct cr_proven_epoch *out)
{
    out->number = cr_executor_head(node->executor)->epoch.number;
    if (cr_state_reader_begin(node->reader) != CR_OK) return false;
    out->count = cr_validators_list(node->genesis, cr_state_reader_state(node->reader), out->number,
                                    out->validators);
    return cr_state_reader_end(node->reader) == CR_OK && out->count > 0;
}

/* The snapshot replaces the log, which may have the last copy of some commits. */
static int save_history(struct cr_node *node)
{
    struct cr_store_failure failure = {.err = CR_ERR_FULL, .text = "out of memory"};
    struct cr_transcriber *transcriber = cr_transcriber_new(node->history, node->db);
    const bool saved = transcriber && cr_transcriber_drain(transcriber, &failure) == CR_OK;
    cr_transcriber_free(transcriber);
    return saved ? CR_EXIT_OK : cr_node_refuse_store(&failure);
}

int cr_node_open_state_sync(struct cr_node *node)
{
    struct cr_node_state_sync *s = &node->state_sync;
    struct cr_host_failure failure = {.problem = CR_HOST_STATE_DAMAGED, .err = CR_ERR_CORRUPT};
    struct cr_arena arena;
    const int code = save_history(node);
    if (code != CR_EXIT_OK) return code;
    s->own = malloc(sizeof *s->own);
    if (!s->own) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    if (!read_own_epoch(node, s->own)) return cr_node_refuse_host(node, &failure);
    const struct cr_state_sync_config config = {
        .checker = {node->genesis->id, cr_node_checkpoint(node), cr_epoch_vote_valid},
        .own = s->own,
        .peers = cr_host_peers(node->host),
        .peers_count = node->rotation.later_count,
        .commit_min = cr_max(node->recovered_head.index + 1, cr_log_floor(node->log).commit),
        .subtrees_max = SUBTREES_MAX,
        .newest_protocol = cr_newest_protocol(),
        .context = node,
        .send = send_frame,
        .digest = digest,
        .replace = replace,
        .refuse = refuse};
    s->enters_era = s->own->number < cr_era_start(config.checker.trusted.number);
    s->skips_recovery = s->enters_era && !cr_epoch_is_recovery(config.checker.trusted.number);
    cr_arena_init_measure(&arena);
    (void)cr_state_sync_init(&arena, &config);
    s->memory = aligned_alloc(64, arena.bytes_used);
    if (!s->memory) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    cr_arena_init(&arena, s->memory, arena.bytes_used);
    s->sync = cr_state_sync_init(&arena, &config);
    if (cr_host_start_state_sync(node->host, s->sync, &failure) != CR_OK)
        return cr_node_refuse_host(node, &failure);
    s->began_us = s->told_us = cr_now_us();
    cr_report(CR_LOG_LEVEL_INFO, "store", "state-sync", "commit=%" PRIu64 " text=\"%s\"",
              node->recovered_head.index,
              cr_node_is_below_floor(node)
                  ? "the state is missing or damaged, and the log is pruned; fetching a snapshot"
                  : "the other validators are far ahead; fetching a snapshot");
    return CR_EXIT_OK;
}

/* ---- progress and end ---- */

/* Before the snapshot counts: after a crash, nothing else shows which checkpoint it has passed. */
static enum cr_err record_trusted(struct cr_node *node, const struct cr_ledger_head *snapshot,
                                  struct cr_store_failure *failure)
{
    const struct cr_trusted_epoch *trusted = &node->config->trusted_epoch;
    const uint64_t own = node->state_sync.own->number;
    struct cr_log_floor floor = cr_log_floor(node->log);
    if (floor.trusted.number > own)
        floor.trusted = (struct cr_trusted_epoch){0}; /* of a lost state */
    /* The proof has passed the trusted epoch, or the phase before this one has. */
    const bool has_passed = trusted->number > (cr_node_is_below_floor(node) ? own : 0) &&
                            trusted->number <= snapshot->epoch.number;
    if (has_passed) floor.trusted = *trusted;
    /* The host reports the trusted epoch only if the node runs in it. */
    if (has_passed && trusted->number < snapshot->epoch.number)
        cr_report(CR_LOG_LEVEL_INFO, "consensus", "epoch-trusted", "number=%" PRIu64,
                  trusted->number);
    return cr_log_prune(node->log, &floor, failure);
}

/* If only the state was lost, the log may have commits after the snapshot, so all of it stays. */
static enum cr_err raise_floor(struct cr_node *node, const struct cr_ledger_head *snapshot,
                               struct cr_store_failure *failure)
{
    struct cr_log_floor floor = cr_log_floor(node->log);
    floor.commit = snapshot->index;
    if (!cr_node_is_below_floor(node)) {
        const enum cr_err err = cr_log_begin_segment(node->log, failure);
        if (err != CR_OK) return err;
        floor.position = cr_log_end(node->log);
    }
    return cr_log_prune(node->log, &floor, failure);
}

static enum cr_err finish(struct cr_node *node, const struct cr_state_sync_view *view,
                          struct cr_store_failure *failure)
{
    const uint64_t fetched_us = cr_now_us();
    enum cr_err err = record_trusted(node, &view->target, failure);
    if (err == CR_OK) err = cr_import_end(node->db, &view->target, failure);
    if (err == CR_OK) err = raise_floor(node, &view->target, failure);
    if (err != CR_OK) return err;
    cr_report(CR_LOG_LEVEL_INFO, "store", "state-synced",
              "commit=%" PRIu64 " epoch=%" PRIu64 " entries=%" PRIu64 " bytes=%" PRIu64
              " fetch_ms=%" PRIu64 " save_ms=%" PRIu64,
              view->target.index, view->target.epoch.number, view->entries, view->bytes,
              (fetched_us - view->offered_us) / 1000, (cr_now_us() - fetched_us) / 1000);
    end_phase(node, CR_PHASE_AFTER_SYNC);
    return CR_OK;
}

/* Without a state save_history has saved nothing, and the peers go on pruning during a wait. */
static void warn_of_unsaved_history(const struct cr_node *node)
{
    if (!cr_node_is_below_floor(node) || cr_log_end(node->log).sequence == 1) return;
    cr_report(CR_LOG_LEVEL_WARN, "store", "history-at-risk",
              "text=\"the newest commits may be only in the log, which a snapshot replaces; if no "
              "peer keeps the history, stop the node and run 'creto repair --from BACKUP'\"");
}

static void show_progress(struct cr_node *node, const struct cr_state_sync_view *view)
{
    struct cr_node_status *status = &node->figures.status;
    pthread_mutex_lock(&node->status_lock);
    status->syncing = true;
    status->peers_up = cr_authors_count(&node->view->up);
    if (view->target.index == 0 && node->rotation.is_stranded && status->peers_up == 0) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "needs a snapshot, but no handshake succeeds: if keys have changed, see "
                       "'creto init --epochs' in docs/guides/keys.md");
    } else if (view->target.index == 0 &&
               (view->needs_trusted || !cr_authors_is_empty(&view->dissenters))) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "needs a snapshot, but node.trusted_epoch differs from the history of its "
                       "peers, or is before a recovery: correct it");
    } else if (view->target.index == 0 && view->has_unvouched_offer) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "waits for a snapshot that node.trusted_epoch proves; it has asked its "
                       "peers to take one at the end of this epoch");
    } else if (view->target.index == 0 && node->state_sync.skips_recovery && status->peers_up > 0) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "waits for a snapshot from node.trusted_epoch on; it has asked its "
                       "peers to take one at the end of this epoch");
    } else if (view->target.index == 0 && cr_node_peers_count(node) == 1) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "waits for a validator with a snapshot, but knows none: if some have "
                       "joined, run 'creto init --epochs'; else restore a backup");
    } else if (view->target.index == 0) {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "waits for a validator with a snapshot; if none has one, restore a "
                       "backup, or see docs/guides/recovery.md");
    } else {
        (void)snprintf(status->not_ready_because, sizeof status->not_ready_because,
                       "fetches the snapshot of commit %" PRIu64 ": %" PRIu64 " entries so far",
                       view->target.index, view->entries);
    }
    cr_degraded_mode_without_core(node, status->not_ready_because);
    status->degraded = node->degraded.shown;
    cr_node_gather_peers(node, &node->figures);
    pthread_mutex_unlock(&node->status_lock);
    if (node->now_us < node->state_sync.told_us + REPORT_US) return;
    const bool is_first = node->state_sync.told_us == node->state_sync.began_us;
    node->state_sync.told_us = node->now_us;
    cr_report(CR_LOG_LEVEL_INFO, "node", "not-ready", "because=\"%s\"", status->not_ready_because);
    if (is_first && view->target.index == 0) warn_of_unsaved_history(node);
}

/* Only if no peer offers a snapshot that this program can use: one offer may be forged. */
static enum cr_err check_protocol(const struct cr_state_sync_view *view,
                                  struct cr_store_failure *failure)
{
    char why[CR_PROTOCOL_WHY_BYTES];
    if (view->unknown_protocol == 0 || cr_knows_protocol(view->unknown_protocol, why)) return CR_OK;
    failure->err = CR_ERR_PROTOCOL;
    (void)snprintf(failure->text, sizeof failure->text,
                   "the snapshot of the other validators: %s; nothing is lost", why);
    return failure->err;
}

/* Only if more than F stake says so and no connected peer differs: a few could be lying. */
static bool is_trusted_epoch_refuted(const struct cr_node *node,
                                     const struct cr_state_sync_view *view)
{
    const struct cr_proven_epoch *own = node->state_sync.own;
    const struct cr_authors others = cr_authors_without(node->view->up, &view->dissenters);
    uint64_t all = 0, dissenting = 0;
    for (uint32_t seat = 0; seat < own->count; seat++) {
        all += own->validators[seat].stake;
        if (cr_authors_has(&view->dissenters, seat)) dissenting += own->validators[seat].stake;
    }
    return view->offered_us == 0 && cr_authors_is_empty(&others) && dissenting > all / 3;
}

static void refuse_trusted_epoch(struct cr_node *node, const struct cr_hash *origin)
{
    const struct cr_trusted_epoch trusted = cr_node_checkpoint(node);
    char theirs[2 * CR_HASH_BYTES + 1], ours[2 * CR_HASH_BYTES + 1], text[400];
    cr_hex_encode(origin->bytes, CR_HASH_BYTES, theirs);
    cr_hex_encode(trusted.origin.bytes, CR_HASH_BYTES, ours);
    (void)snprintf(text, sizeof text,
                   "epoch %" PRIu64 " began at all peers from %s, and node.trusted_epoch says %s: "
                   "correct it, or join the right validators",
                   trusted.number, theirs, ours);
    node->exit_code = cr_node_refuse(CR_EXIT_HALT, "trusted-epoch", text);
    node->stopping = true;
}

void cr_node_run_state_sync(struct cr_node *node)
{
    const struct cr_node_state_sync *s = &node->state_sync;
    const struct cr_state_sync_view *view = cr_state_sync_view(s->sync);
    struct cr_store_failure failure;
    const bool has_waited = node->now_us >= s->began_us + NO_OFFER_US;
    enum cr_err err = has_waited && view->offered_us == 0 ? check_protocol(view, &failure) : CR_OK;
    if (err == CR_OK) err = cr_import_flush(node->db, &failure);
    if (err == CR_OK) cr_state_sync_run(s->sync, node->now_us);
    if (err == CR_OK && view->done) err = finish(node, view, &failure);
    if (err != CR_OK) {
        node->exit_code = cr_node_refuse_store(&failure);
        node->stopping = true;
    }
    if (err == CR_OK && has_waited && is_trusted_epoch_refuted(node, view))
        refuse_trusted_epoch(node, &view->other_origin);
    show_progress(node, view);
    const uint64_t end_us = cr_max(s->began_us, view->progress_us) +
                            (view->target.index == 0 ? NO_OFFER_US : NO_PROGRESS_US);
    if (node->stopping || node->now_us < end_us || cr_node_is_below_floor(node)) return;
    if (s->enters_era) return;
    cr_report(CR_LOG_LEVEL_WARN, "store", "state-not-synced",
              "text=\"no validator has delivered a snapshot; asking for old commits instead\"");
    end_phase(node, CR_PHASE_AFTER_SYNC);
}
