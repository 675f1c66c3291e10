/* SPDX-License-Identifier: Apache-2.0 */
/* status.c: the state of the node, for the API, the metrics and the log. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <blake3.h>

#include "api/request.h"
#include "consensus/chain.h"
#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "node/crash.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "os/machine.h"
#include "store/state/state_on.h"

enum { LAG_COMMITS_READY_MAX = 64 };

static uint64_t stake_up(const struct cr_node *node)
{
    const struct cr_committee *committee = &node->view->committee;
    return committee->total - cr_committee_stake_of(committee, &node->view->unreachable);
}

/* Lists the validators that have not answered, as many as fit. */
static void name_unanswered(const struct cr_node *node, const struct cr_probe_stats *probe,
                            char *text, size_t room)
{
    for (uint32_t p = 0; p < node->view->committee.validators_count; p++) {
        const bool member =
            cr_authors_has(&node->view->committee.members, p) && p != node->view->self;
        const size_t used = strlen(text);
        const char *name = node->validators[p].name;
        if (!member || cr_authors_has(&probe->answered, p)) continue;
        if (used + strlen(name) + 2 > room) return;
        snprintf(text + used, room - used, " %s", name);
    }
}

/* Whether the chain is known to be in a later epoch, whose validators may be others. */
static bool is_in_past_epoch(const struct cr_node *node)
{
    return cr_host_awaits_trusted(node->host) || cr_node_is_behind_file(node);
}

static bool is_blocked(const struct cr_node *node, const struct cr_probe_stats *probe)
{
    return probe->hopeless && !is_in_past_epoch(node) && cr_node_peers_count(node) > 1;
}

/* Only lower seats dial higher ones, so validators that have joined since this node's epoch never
 * call it. A founder without its data cannot tell whether there are any. */
static bool may_miss_peers(const struct cr_node *node, const struct cr_core_stats *core,
                           const struct cr_node_status *s)
{
    const struct cr_host_view *view = node->view;
    if (view->sent || s->peers_up > 0 || cr_node_is_behind_file(node)) return false;
    if (cr_node_peers_count(node) > 1)
        return is_in_past_epoch(node) && s->degraded.level >= CR_DEGRADED_READ_ONLY;
    return is_in_past_epoch(node) || core->probe.hopeless ||
           node->guard_record.epoch > view->epoch.number ||
           (s->degraded.causes[CR_CAUSE_NO_COMMITS].active && !view->skips_round);
}

/* Explains what the recovery of the signing state waits for (docs/spec/signing.md 4.8). */
static void explain_recovery(const struct cr_node *node, const struct cr_probe_stats *probe,
                             char *text, size_t room)
{
    if (is_blocked(node, probe)) {
        snprintf(text, room,
                 "more than a third of the stake has lost what it signed: if this stays, see "
                 "docs/guides/recovery.md");
    } else if (probe->hopeless) {
        snprintf(text, room,
                 "does not know what its key has signed, and no quorum of its epoch can tell it");
    } else if (probe->open) {
        snprintf(text, room, "%s: waits for answers from",
                 probe->memory == CR_MEMORY_LOST ? "does not know what its key has signed"
                                                 : "asks the others what its key has signed");
        name_unanswered(node, probe, text, room);
    } else if (!probe->lost) {
        snprintf(text, room, "signs when the others have committed some rounds, or need it");
    } else {
        snprintf(text, room, "signs again when the others have committed a leader above round %u",
                 probe->bound);
    }
}

static bool is_left_behind(const struct cr_node *node)
{
    const uint32_t up = cr_authors_count(&node->view->up);
    return !cr_node_may_skip_commits(node) && up > 0 && cr_authors_count(&node->view->pruned) == up;
}

static const char *explain_left_behind(const struct cr_node *node)
{
    if (cr_state_db_aside(node->db)->head.index > 0)
        return "all peers have pruned the next commit: 'creto repair --undo' puts the former log "
               "back; or else restore a backup";
    if (node->config->archive)
        return "all peers have pruned the next commit: restore a backup or unset storage.archive";
    return "all peers have pruned the next commit: set storage.log_days to drop the log";
}

/* The claim of little stake counts only if the chain stands still here: it may be a lie. */
static bool has_missed_recovery(const struct cr_node *node, const struct cr_node_status *s)
{
    const struct cr_host_view *view = node->view;
    const uint64_t stake = cr_committee_stake_of(&view->committee, &view->recovered);
    return stake > (s->degraded.level >= CR_DEGRADED_READ_ONLY ? 0 : view->committee.faulty);
}

static void explain(const struct cr_node *node, const struct cr_core_stats *core,
                    struct cr_node_status *s)
{
    const char *because = "";
    const struct cr_node_cause *causes = s->degraded.causes;
    uint32_t worst = 0;
    while (worst < CR_CAUSES && !causes[worst].active)
        worst++;
    if (worst <= CR_CAUSE_DISK_FULL)
        because = causes[worst].text;
    else if (cr_node_explain_signer(node))
        because = cr_node_explain_signer(node);
    else if (has_missed_recovery(node, s))
        because = "other validators have applied a recovery manifest: see docs/guides/recovery.md";
    else if (is_left_behind(node))
        because = explain_left_behind(node);
    else if (!cr_host_is_member(node->view))
        because = "no member of the running epoch: it follows and serves";
    else if (cr_host_awaits_trusted(node->host))
        because = "has not come to node.trusted_epoch: until then it follows and signs nothing";
    else if (s->stake_up < s->stake_quorum)
        because = "not connected to a quorum of stake";
    else if (s->syncing)
        because = "catching up with the other validators";
    else if (core->commit_index + LAG_COMMITS_READY_MAX < core->commit_index_quorum)
        because = "behind the other validators";
    else if (core->lagging || causes[CR_CAUSE_LAGGING].active)
        because = CR_LAGGING_TEXT;
    else if (!node->view->sent && !s->probing)
        because = "has not signed a vertex since its start";
    else if (s->degraded.level >= CR_DEGRADED_READ_ONLY && !s->probing)
        because = "has executed no commit for 10 s";
    snprintf(s->not_ready_because, sizeof s->not_ready_because, "%s", because);
    if (because[0] == 0 && s->probing)
        explain_recovery(node, &core->probe, s->not_ready_because, sizeof s->not_ready_because);
    s->ready = s->not_ready_because[0] == 0;
}

/* A node may be current although it is not ready: it has no votes, or does not sign yet. */
static enum cr_stale staleness_of(const struct cr_node *node, const struct cr_node_figures *f)
{
    const struct cr_node_status *s = &f->status;
    if (s->halted) return CR_STALE_HALTED;
    if (has_missed_recovery(node, s) || is_left_behind(node)) return CR_STALE_BEHIND;
    if (s->stake_up < s->stake_quorum || s->degraded.causes[CR_CAUSE_NO_QUORUM].active)
        return CR_STALE_CUT_OFF;
    /* A founder without its data is a quorum of the genesis. */
    if (s->commit_index == 0 && (is_in_past_epoch(node) || may_miss_peers(node, &f->core, s)))
        return CR_STALE_BEHIND;
    const bool is_behind = s->syncing || s->degraded.causes[CR_CAUSE_NO_COMMITS].active ||
                           s->executed_index + LAG_COMMITS_READY_MAX < f->core.commit_index_quorum;
    return is_behind ? CR_STALE_BEHIND : CR_STALE_NOT;
}

static bool has_damage(const struct cr_node *node)
{
    struct cr_history_stats history;
    cr_history_stats(node->history, &history);
    return node->counters.damage_found > 0 || node->counters.records_repaired > 0 ||
           node->counters.records_lost > 0 || history.damaged > 0;
}

static void advise_on_storage(const struct cr_node *node, struct cr_node_status *s)
{
    if (node->vote_failure.err != CR_OK) {
        (void)snprintf(s->advice, sizeof s->advice, "its epoch vote has failed: %.170s",
                       node->vote_failure.text);
    } else if (node->append_failure.err != CR_OK) {
        (void)snprintf(s->advice, sizeof s->advice, "proofs are not stored: %.170s",
                       node->append_failure.text);
    } else if (node->space >= CR_SPACE_SHORT) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "make space on the disk of storage.path: %" PRIu64
                       " %% of it is free, and the node ends before it is full",
                       node->counters.disk_free_bytes * 100 / node->counters.disk_bytes);
    } else if (node->shortage.level >= CR_SPACE_SHORT) {
        (void)snprintf(s->advice, sizeof s->advice, "make space: %.180s", node->shortage.text);
    } else if (node->save_failure.err != CR_OK) {
        (void)snprintf(s->advice, sizeof s->advice, "saves fail: %.180s", node->save_failure.text);
    } else if (has_damage(node)) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "the disk has damaged a file: see the errors in the log, and "
                       "docs/guides/incidents.md#damaged-files");
    } else if (s->lacks_certificates || s->lacks_cosigner_keys) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "it still fetches %s from its peers: replace no other node's disk yet",
                       s->lacks_certificates ? "certificates of epochs" : "the keys of receipts");
    }
}

/* What helps a node that cannot sign after a loss of files. NULL: nothing is known. */
static const char *advise_on_signing(const struct cr_node *node, const struct cr_core_stats *core,
                                     const struct cr_node_status *s)
{
    if (may_miss_peers(node, core, s)) {
        if (node->rotation.seat == CR_NET_NOBODY) {
            return "a new validator must wait for the epoch after the vote on it; if that epoch "
                   "has begun, run 'creto init --epochs' (docs/guides/keys.md)";
        }
        if (s->commit_index == 0 || is_in_past_epoch(node)) {
            return "it knows no validator that answers: if some have joined, run 'creto init "
                   "--epochs' (docs/guides/keys.md); if none has, restore a backup";
        }
        if (core->probe.lost) {
            return "if it has lost only its guard and no data, run 'creto guard adopt --log'; "
                   "else, if validators have joined, 'creto init --epochs'; else see "
                   "docs/guides/recovery.md";
        }
        return "its data is older than its guard: if validators have joined since, run 'creto "
               "init --epochs' (docs/guides/keys.md); if none has, see docs/guides/recovery.md";
    }
    if (is_blocked(node, &core->probe)) {
        return "if it has lost only its guard and no data, stop it and run 'creto guard adopt "
               "--log'; see 'Lost guards' in docs/guides/incidents.md";
    }
    if (!s->degraded.causes[CR_CAUSE_NO_COMMITS].active) return NULL;
    if (node->config->archive && cr_node_is_behind_file(node)) {
        return "its peers send no old commits: if they have pruned them, restore a backup or unset "
               "storage.archive";
    }
    if (node->view->skips_round) {
        return "its signer has signed a round that its log does not have: if the chain "
               "stands since then, see docs/guides/recovery.md";
    }
    if (s->stake_up < s->stake_total || is_left_behind(node)) return NULL;
    if (s->peers_up == 0 && cr_node_is_behind_file(node)) return NULL;
    return "after a fork, or if more than a third of the stake has lost its log,"
           " see docs/guides/recovery.md";
}

/* Advice for problems that have not happened yet. */
static void advise(const struct cr_node *node, const struct cr_core_stats *core,
                   struct cr_node_status *s)
{
    const struct cr_protocol_outlook *outlook = &node->signaller.outlook;
    if (node->consensus_key->is_away && node->drafts.token_fault[0] != 0) {
        (void)snprintf(s->advice, sizeof s->advice, "%.199s", node->drafts.token_fault);
    } else if (outlook->too_old) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "install a newer version: validators are ready for protocol %u, which this "
                       "one does not know",
                       outlook->next);
    } else if (node->rotation.is_replaced) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "its seat has got another consensus key: stop this node, and run the one "
                       "that has the key, or 'creto key restore --next' (docs/guides/keys.md)");
    } else if (node->rotation.is_stranded) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "no handshake succeeds: %sif any validator has new keys, see 'creto init "
                       "--epochs' in docs/guides/keys.md",
                       node->rotation.seat == CR_NET_NOBODY
                           ? "a new validator must wait for the epoch after the vote on it; "
                           : "");
    } else if (node->rotation.seat == CR_NET_NOBODY && cr_node_is_behind_file(node) &&
               cr_authors_is_empty(&node->view->up)) {
        (void)snprintf(
            s->advice, sizeof s->advice,
            "epoch %" PRIu64 " of epochs.json has no seat with its keys, so it dials "
            "nobody: if it has one since, give it a newer proof by 'creto init --epochs'",
            node->rotation.file_epoch);
    } else if (s->halted) {
        (void)snprintf(s->advice, sizeof s->advice,
                       "see 'Safety halt' in docs/guides/incidents.md; only a fork needs "
                       "docs/guides/recovery.md");
    } else if (advise_on_signing(node, core, s)) {
        (void)snprintf(s->advice, sizeof s->advice, "%s", advise_on_signing(node, core, s));
    } else {
        advise_on_storage(node, s);
    }
}

static uint32_t count_contradicting(const struct cr_core_stats *core)
{
    struct cr_authors all = {0};
    for (uint32_t kind = 0; kind < CR_ATTESTED_COUNT; kind++)
        all = cr_authors_or(all, &core->contradicting[kind]);
    return cr_authors_count(&all);
}

static void fill_sync(struct cr_node *node, const struct cr_core_stats *core,
                      struct cr_node_sync *sync)
{
    if (!core->syncing) return;
    if (!node->figures.status.syncing) {
        node->sync_began_us = node->now_us;
        node->sync_began_index = core->commit_index;
    }
    const uint64_t took_us = node->now_us - node->sync_began_us;
    const uint64_t made = core->commit_index - node->sync_began_index;
    if (took_us > 0) sync->commits_per_s = made * 1000000 / took_us;
    sync->behind = core->commit_index_quorum - core->commit_index;
    for (uint32_t p = 0; p < node->view->committee.validators_count; p++) {
        sync->forged += node->view->peers.items[p].score.counts[CR_BLAME_FORGED];
        if (cr_authors_has(&core->sync_peers, p))
            sync->from[sync->from_count++] = cr_node_seat_name(node, p);
    }
}

/* Estimates the end of the epoch by rounds and by the time of its first commit. */
static void fill_next_epoch(const struct cr_node *node, const struct cr_core_stats *core,
                            struct cr_node_status *s)
{
    const struct cr_params *params = &node->view->params;
    const uint32_t end_round = cr_chain_rounds(&node->view->committee, params->epoch_rounds,
                                               params->epoch_ms, params->round_delay_us);
    const uint64_t end_ms = node->view->epoch.timestamp_ms + params->epoch_ms,
                   now_ms = cr_wall_ms();
    s->next_epoch_rounds = s->next_epoch_s = UINT32_MAX;
    if (end_round > 0)
        s->next_epoch_rounds = end_round > core->leader_round ? end_round - core->leader_round : 0;
    if (params->epoch_ms > 0)
        s->next_epoch_s = end_ms > now_ms ? (uint32_t)((end_ms - now_ms) / 1000) : 0;
}

static void fill(struct cr_node *node, const struct cr_core_stats *core, struct cr_node_status *s)
{
    const struct cr_ledger_head *head = cr_executor_head(node->executor);
    struct cr_mempool_stats mempool;
    cr_mempool_stats(node->mempool, &mempool);
    snprintf(s->chain, sizeof s->chain, "%s", node->genesis->chain);
    snprintf(s->validator, sizeof s->validator, "%s", cr_node_name(node));
    s->genesis_id = node->genesis->id;
    s->validator_index = node->view->self;
    s->validators_count = node->view->committee.validators_count;
    s->epoch = node->view->committee.epoch;
    s->protocol = node->view->committee.protocol;
    s->tx_ttl_max = node->view->params.tx_ttl_max;
    s->round = core->round;
    fill_next_epoch(node, core, s);
    s->commit_index = core->commit_index;
    s->commit_digest = core->commit_index > 0 ? core->commit_digest : node->genesis->id;
    s->executed_index = head->index;
    s->effects_digest = head->effects_digest;
    s->checkpoint_index = head->checkpoint_index;
    s->state_root = head->state_root;
    s->peers_up = cr_authors_count(&node->view->up);
    s->stake_up = stake_up(node);
    s->stake_total = node->view->committee.total;
    s->stake_quorum = node->view->committee.quorum;
    s->syncing = core->syncing;
    fill_sync(node, core, &s->sync);
    s->probing = core->probe.open || core->probe.listening;
    s->halted = node->view->halted;
    s->lacks_certificates = cr_certify_stats(node->view->certify).is_behind;
    s->lacks_cosigner_keys = node->cosigning && cr_cosigning_lacks_keys(node->cosigning);
    s->leaders_absent = cr_authors_count(&core->absent_leaders);
    s->leaders_bad = cr_authors_count(&core->bad_leaders);
    s->slots.fast = core->slots_fast;
    s->slots.certified = core->slots_direct - core->slots_fast;
    s->slots.anchored = core->slots_indirect;
    s->slots.skipped = core->slots_skipped;
    s->contradicted_by = count_contradicting(core);
    s->mempool_txs = mempool.txs;
    s->mempool_bytes = mempool.bytes;
    s->started = true;
    s->degraded = node->degraded.shown;
    s->following = !cr_host_is_member(node->view) && s->stake_up >= s->stake_quorum &&
                   !s->syncing && s->degraded.level < CR_DEGRADED_READ_ONLY &&
                   !is_left_behind(node) && !has_missed_recovery(node, s) &&
                   !cr_node_explain_signer(node);
    explain(node, core, s);
    advise(node, core, s);
}

/* Logs once that the signing state is lost, and once that its recovery is done. Both may have
 * happened since the last call. */
static void report_recovery(struct cr_node *node, const struct cr_probe_stats *probe)
{
    const struct cr_probe_stats before = node->figures.core.probe;
    const bool found = probe->lost && !before.lost;
    if (found) {
        cr_report(CR_LOG_LEVEL_WARN, "consensus", "signing-state-lost",
                  "guard=%s text=\"this node does not know what consensus.key has signed; it signs "
                  "nothing until a quorum of the others has told it the highest possible round\"",
                  node->guard_record.lost ? "\"missing or a copy\""
                                          : "\"older than the others know\"");
    }
    if (is_blocked(node, probe) && !before.hopeless) {
        cr_report(CR_LOG_LEVEL_ERROR, "consensus", "signing-recovery-blocked",
                  "text=\"more than a third of the stake has lost what it signed, so the answers "
                  "cannot tell what this node may sign; if the guards were only moved, run 'creto "
                  "guard adopt'; else see 'Lost guards' in docs/guides/incidents.md\"");
    }
    if (probe->memory != CR_MEMORY_LOST && (found || before.memory == CR_MEMORY_LOST))
        cr_report(CR_LOG_LEVEL_INFO, "consensus", "signing-recovery-done",
                  "text=\"this node signs again\"");
}

static void report_wrong_signatures(struct cr_node *node)
{
    const uint64_t failures = cr_sign_failures();
    if (failures == node->sign_failures_told) return;
    node->sign_failures_told = failures;
    cr_report(CR_LOG_LEVEL_WARN, "node", "wrong-signature",
              "count=%" PRIu64 " text=\"a signature that this node made was wrong and was not "
              "sent; memory or processor may be faulty: test them, and restart the node\"",
              failures);
}

static void report_gap(const struct cr_certify_stats *before, const struct cr_certify_stats *now)
{
    if (now->skipped <= before->skipped) return;
    cr_report(CR_LOG_LEVEL_WARN, "consensus", "certificates-missing",
              "count=%" PRIu64 " text=\"no member has these certificates of epochs, so clients "
              "skip them; if a backup has them, run 'creto repair --from BACKUP'\"",
              now->skipped - before->skipped);
}

static void report_readiness(const struct cr_node_status *before, const struct cr_node_status *now)
{
    if (now->ready && !before->ready) {
        cr_crash_note_ready();
        cr_report(CR_LOG_LEVEL_INFO, "node", "ready", "round=%u commit=%" PRIu64, now->round,
                  now->commit_index);
    } else if (!now->ready && strcmp(before->not_ready_because, now->not_ready_because) != 0) {
        cr_report(CR_LOG_LEVEL_INFO, "node", "not-ready", "because=\"%s\"", now->not_ready_because);
    }
}

static void gather_figures(struct cr_node *node, struct cr_node_figures *f)
{
    cr_core_stats(node->view->core, &f->core);
    cr_executor_stats(node->executor, &f->executor);
    if (f->core.pausing) node->commit_us = node->now_us; /* pauses between commits are no fault */
    cr_degraded_mode_update(node, &f->core);
    f->status = (struct cr_node_status){0};
    fill(node, &f->core, &f->status);
    cr_node_compare_clocks(node, &f->core, f->ahead_ms, f->status.wrong_clocks,
                           sizeof f->status.wrong_clocks);
    cr_monitor_add_counters(&f->core, &node->monitor.ended);
    struct cr_mempool_stats mempool;
    cr_mempool_stats(node->mempool, &mempool);
    f->calls = mempool.calls;
    f->counters = node->counters;
    f->body_bytes = node->bodies.bytes_used;
    f->body_bytes_max = node->bodies.bytes_max;
    f->bodies_read = node->bodies.reads_total;
    f->measures = node->monitor.measures;
    cr_node_gather_peers(node, f);
    f->inflow = node->degraded.inflow;
    f->certify = cr_certify_stats(node->view->certify);
    f->outlook = node->signaller.outlook;
    if (node->net) cr_net_stats(node->net, &f->net);
    f->offences_count = 0;
    for (uint32_t i = 0; i < node->view->committee.validators_count; i++) {
        const struct cr_entry_offence *offence = cr_host_offence(node->host, i);
        if (offence) f->offences[f->offences_count++] = *offence;
        if (node->net) cr_net_peer_stats(node->net, i, &f->connections[i]);
    }
}

void cr_node_update_status(struct cr_node *node)
{
    struct cr_node_figures *next = &node->next_figures;
    const struct cr_node_status before = node->figures.status;
    gather_figures(node, next);
    report_recovery(node, &next->core.probe);
    report_gap(&node->figures.certify, &next->certify);
    report_wrong_signatures(node);
    cr_api_set_stale(node->api, staleness_of(node, next));
    pthread_mutex_lock(&node->status_lock);
    node->figures = *next;
    pthread_mutex_unlock(&node->status_lock);
    node->status_us = node->now_us;
    report_readiness(&before, &next->status); /* afterwards: /readyz agrees with the line */
}

/* ---- memory and threads, for the log ---- */

void cr_node_print_memory(const struct cr_node *node)
{
    const double mib = 1024 * 1024;
    cr_report(CR_LOG_LEVEL_INFO, "node", "memory-plan",
              "core_mib=%.1f verify_mib=%.1f mempool_mib_max=%.0f bodies_mib_max=%.0f "
              "requests_mib_max=%.0f pages_budget_bytes=%" PRIu64,
              (double)node->view->core_bytes / mib,
              (double)(CR_VERIFY_JOBS_MAX * sizeof(struct cr_verify_job)) / mib,
              (double)node->config->mempool_bytes / mib, (double)node->bodies.bytes_max / mib,
              (double)cr_machine_fit(CR_BODIES_BYTES_MAX) / mib,
              cr_state_memory_budget(node->config->memory_bytes));
}

void cr_node_print_plan(const struct cr_node *node)
{
    cr_node_print_memory(node);
    cr_report(CR_LOG_LEVEL_INFO, "node", "threads",
              "main=\"io, core, small commits\" workers=%u signer=1 disk=1 api=llhttp executor=1",
              node->workers);
    cr_report(CR_LOG_LEVEL_INFO, "node", "cpu",
              "verifier=%s hash=blake3-%s hash_kernel=%s hash_lanes=%u", cr_verifier()->name,
              blake3_version(), cr_hash_kernel(), cr_hash_lanes());
    struct cr_verifier_stats verifier;
    cr_verifier_stats(&verifier);
    if (verifier.fell_back) {
        cr_report(CR_LOG_LEVEL_ERROR, "node", "verifier-alarm",
                  "reason=\"the kernels for this processor failed their test\" verifier=%s",
                  cr_verifier()->name);
    }
}
