/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c: the node's figures in Prometheus text form. Labels come from closed sets: validator
 * names, verdicts, results. */
#include <inttypes.h>
#include <stdlib.h>

#include "crypto/verifier.h"
#include "node/metrics/metric_table.h"
#include "node/metrics/metrics_text.h"
#include "node/node_internal.h"

/* The first buckets of histograms. */
enum { WORK_BUCKET_US = 256, DELAY_BUCKET_US = 4096 };

/* Unlike its name, the label of a seat is unique. */
static const char *label_of(const struct cr_node_figures *f, uint32_t seat)
{
    return f->measures.meter.seats[seat].label;
}

static void one(struct cr_text *out, const char *name, const char *kind, const char *help,
                uint64_t value)
{
    cr_metrics_head(out, name, kind, help);
    cr_text_print(out, "%s %" PRIu64 "\n", name, value);
}

static void consensus(struct cr_text *out, const struct cr_core_stats *core)
{
    one(out, "creto_round", "gauge", "Newest durable own vertex.", core->round);
    one(out, "creto_commit_index", "gauge", "Last commit ordered here.", core->commit_index);
    one(out, "creto_commit_index_quorum", "gauge", "Highest commit that more than F stake claims.",
        core->commit_index_quorum);
    one(out, "creto_vertices_accepted_total", "counter", "Vertices accepted into the DAG.",
        core->accepted_total);
    one(out, "creto_vertices_proposed_total", "counter", "Own vertices.", core->proposed_total);
    one(out, "creto_vertices_suspended", "gauge", "Vertices that wait for an ancestor.",
        core->suspended);
    one(out, "creto_stalled", "gauge", "1 while nothing is committed any more.", core->stalled);
    one(out, "creto_probing", "gauge", "1 while it is asked what our key has signed.",
        core->probe.open || core->probe.listening);
    one(out, "creto_vertices_missing", "gauge", "Ancestors wanted from peers.", core->missing);
    one(out, "creto_vertices_refused_total", "counter",
        "Vertices that waited for ancestors and were refused for want of memory; fetched later.",
        core->stripped_total);
    one(out, "creto_fetches_total", "counter", "Requests for missing vertices.",
        core->fetches_total);
    one(out, "creto_syncs_total", "counter", "Requests for ranges of old commits.",
        core->syncs_total);
    one(out, "creto_syncing", "gauge", "1 while catching up.", core->syncing);
    one(out, "creto_sync_lanes", "gauge", "Ranges of old commits under way.", core->sync_lanes);
    one(out, "creto_sync_handovers_total", "counter", "Ranges asked of another peer.",
        core->sync_handovers_total);
    one(out, "creto_sync_forged_total", "counter", "Ranges proven wrong.", core->sync_forged_total);
    one(out, "creto_round_timeouts_total", "counter", "Rounds that did not wait for all leaders.",
        core->timeouts_total);
    one(out, "creto_equivocations_total", "counter",
        "Second vertices seen for one author and round.", core->equivocations_total);
    cr_metrics_head(out, "creto_leader_slots_total", "counter", "Decided leader slots by outcome.");
    cr_text_print(out,
                  "creto_leader_slots_total{outcome=\"direct\"} %" PRIu64 "\n"
                  "creto_leader_slots_total{outcome=\"indirect\"} %" PRIu64 "\n"
                  "creto_leader_slots_total{outcome=\"skipped\"} %" PRIu64 "\n",
                  core->slots_direct, core->slots_indirect, core->slots_skipped);
    cr_metrics_head(out, "creto_vertices_dropped_total", "counter", "Vertices let go, by verdict.");
    for (uint32_t i = CR_VERDICT_KNOWN; i < CR_VERDICTS_COUNT; i++)
        cr_text_print(out, "creto_vertices_dropped_total{verdict=\"%s\"} %" PRIu64 "\n",
                      cr_verdict_text((enum cr_verdict)i), core->verdicts[i]);
}

static void ledger(struct cr_text *out, const struct cr_executor_stats *executor)
{
    cr_metrics_head(out, "creto_transactions_total", "counter", "Executed transactions by result.");
    for (uint32_t i = 0; i < CR_RESULTS_END; i++) {
        if (i >= CR_RESULTS_COUNT && executor->results[i] == 0) continue;
        cr_text_print(out, "creto_transactions_total{result=\"%s\"} %" PRIu64 "\n",
                      cr_result_label((enum cr_result)i), executor->results[i]);
    }
    one(out, "creto_operations_total", "counter", "Executed operations.", executor->operations);
}

static void protocol(struct cr_text *out, const struct cr_protocol_outlook *outlook)
{
    one(out, "creto_protocol", "gauge", "Protocol number of the running epoch.", outlook->running);
    one(out, "creto_protocol_too_old", "gauge",
        "1 when more than a third of the stake is ready for a protocol that this program does not "
        "know.",
        outlook->too_old);
    cr_metrics_head(out, "creto_protocol_signal_stake", "gauge",
                    "Stake that is ready for the next protocol.");
    cr_text_print(out, "creto_protocol_signal_stake{protocol=\"%u\"} %" PRIu64 "\n", outlook->next,
                  outlook->signals.stake);
}

static void faults(struct cr_text *out, const char *name, const struct cr_peer_score *score)
{
    for (uint32_t reason = 0; reason < CR_BLAMES_COUNT; reason++) {
        if (score->counts[reason] == 0) continue;
        cr_text_print(out, "creto_peer_faults_total{validator=\"%s\",reason=\"%s\"} %" PRIu64 "\n",
                      name, cr_host_reason_text(reason), score->counts[reason]);
    }
}

static void peers(struct cr_text *out, const struct cr_node_figures *f, uint32_t count)
{
    cr_metrics_head(out, "creto_peer_up", "gauge", "1 when connected.");
    for (uint32_t i = 0; i < count; i++) {
        const char *name = label_of(f, i);
        if (i == f->status.validator_index) continue;
        cr_text_print(out, "creto_peer_up{validator=\"%s\"} %d\n", name, f->connections[i].up);
    }
    cr_metrics_head(out, "creto_peer_rtt_seconds", "gauge", "Smoothed round-trip time.");
    for (uint32_t i = 0; i < count; i++) {
        if (i == f->status.validator_index) continue;
        cr_text_print(out, "creto_peer_rtt_seconds{validator=\"%s\"} %.6f\n", label_of(f, i),
                      (double)f->connections[i].rtt_us / 1e6);
    }
    cr_metrics_head(out, "creto_peer_faults_total", "counter",
                    "What a peer sent and should not have, by reason; reasons that occurred.");
    for (uint32_t i = 0; i < count; i++)
        faults(out, label_of(f, i), &f->peers.items[i].score);
    cr_metrics_head(out, "creto_validator_last_round", "gauge",
                    "Highest accepted round of each validator.");
    for (uint32_t i = 0; i < count; i++)
        cr_text_print(out, "creto_validator_last_round{validator=\"%s\"} %u\n", label_of(f, i),
                      f->core.last_round[i]);
}

static void clocks(struct cr_text *out, const struct cr_node_figures *f, uint32_t count)
{
    cr_metrics_head(out, "creto_validator_clock_ahead_seconds", "gauge",
                    "How far a validator's clock is ahead of the median one.");
    for (uint32_t i = 0; i < count; i++)
        cr_text_print(out, "creto_validator_clock_ahead_seconds{validator=\"%s\"} %.3f\n",
                      label_of(f, i), (double)f->ahead_ms[i] / 1e3);
}

static void leaders(struct cr_text *out, const struct cr_node_figures *f, uint32_t count)
{
    cr_metrics_head(out, "creto_validator_suspended", "gauge",
                    "1 when it may not lead now, by reason.");
    for (uint32_t i = 0; i < count; i++) {
        const char *name = label_of(f, i);
        cr_text_print(out,
                      "creto_validator_suspended{validator=\"%s\",why=\"absent\"} %d\n"
                      "creto_validator_suspended{validator=\"%s\",why=\"bad\"} %d\n",
                      name, cr_authors_has(&f->core.absent_leaders, i), name,
                      cr_authors_has(&f->core.bad_leaders, i));
    }
}

static void accused(struct cr_text *out, const struct cr_node_figures *f, uint32_t count)
{
    static const char *const about[CR_ATTESTED_COUNT] = {"commit", "effects", "state-root"};
    static const char *const refusals[CR_CERTIFY_REFUSALS] = {"malformed", "forged", "unasked",
                                                              "too-many"};
    cr_metrics_head(out, "creto_validator_offence", "gauge",
                    "1 when an offence of it is recorded on the chain.");
    struct cr_authors offenders = {0};
    for (uint32_t i = 0; i < f->offences_count; i++)
        cr_authors_add(&offenders, f->offences[i].author);
    for (uint32_t i = 0; i < count; i++)
        cr_text_print(out, "creto_validator_offence{validator=\"%s\"} %d\n", label_of(f, i),
                      cr_authors_has(&offenders, i));
    cr_metrics_head(out, "creto_validator_contradicts", "gauge",
                    "1 when its newest attestation differs from our own value.");
    for (uint32_t kind = 0; kind < CR_ATTESTED_COUNT; kind++) {
        for (uint32_t i = 0; i < count; i++) {
            cr_text_print(out, "creto_validator_contradicts{validator=\"%s\",about=\"%s\"} %d\n",
                          label_of(f, i), about[kind],
                          cr_authors_has(&f->core.contradicting[kind], i));
        }
    }
    for (uint32_t i = 0; i < count; i++)
        cr_text_print(out, "creto_validator_contradicts{validator=\"%s\",about=\"epoch\"} %d\n",
                      label_of(f, i), cr_authors_has(&f->certify.differed, i));
    one(out, "creto_contradictions_total", "counter",
        "Attestations that differ from our own values.", f->core.differences_total);
    one(out, "creto_epoch_certified", "gauge",
        "Certificates of all epochs up to this one are kept here.", f->certify.certified);
    one(out, "creto_epoch_conflicts_total", "counter",
        "Validators seen to sign two ends of one epoch.", f->certify.conflicts);
    cr_metrics_head(
        out, "creto_epoch_refused_total", "counter",
        "Votes on ends of epochs, certificates and requests for them that were refused.");
    for (uint32_t why = 0; why < CR_CERTIFY_REFUSALS; why++)
        cr_text_print(out, "creto_epoch_refused_total{why=\"%s\"} %" PRIu64 "\n", refusals[why],
                      f->certify.refused[why]);
}

static void disk(struct cr_text *out, const char *path, const struct cr_node_counters *counters)
{
    char quoted[CR_PATH_BYTES_MAX + 16];
    const double total = (double)counters->disk_bytes,
                 free_bytes = (double)counters->disk_free_bytes;
    (void)cr_report_quote(path, quoted, sizeof quoted);
    cr_metrics_head(out, "creto_disk_free_bytes", "gauge",
                    "Free space on the disk of storage.path.");
    cr_text_print(out, "creto_disk_free_bytes{path=%s} %" PRIu64 "\n", quoted,
                  counters->disk_free_bytes);
    cr_metrics_head(out, "creto_disk_used_ratio", "gauge", "Used share of that disk.");
    cr_text_print(out, "creto_disk_used_ratio{path=%s} %.4f\n", quoted,
                  total > 0 ? 1 - free_bytes / total : 0);
}

static void storage(struct cr_text *out, struct cr_node *node)
{
    struct cr_log_stats log;
    struct cr_disk_stats *disk = malloc(sizeof *disk);
    cr_log_stats(node->log, &log);
    one(out, "creto_log_bytes_total", "counter", "Bytes appended to the segment log.", log.bytes);
    one(out, "creto_log_unreadable_total", "counter",
        "Reads of log records that are damaged, or that the disk does not give.", log.unreadable);
    one(out, "creto_log_lines_dropped_total", "counter",
        "Log lines that were dropped, because whoever reads them was too slow.",
        cr_report_dropped());
    if (!disk) return;
    cr_disk_stats(node->disk, disk);
    cr_metrics_head(out, "creto_log_sync_seconds", "summary", "The log made durable, per group.");
    cr_text_print(out,
                  "creto_log_sync_seconds{quantile=\"0.5\"} %.6f\n"
                  "creto_log_sync_seconds{quantile=\"0.99\"} %.6f\n"
                  "creto_log_sync_seconds_sum %.6f\ncreto_log_sync_seconds_count %" PRIu64 "\n",
                  (double)cr_histogram_quantile(&disk->sync_us, 50000) / 1e6,
                  (double)cr_histogram_quantile(&disk->sync_us, 99000) / 1e6,
                  (double)disk->sync_us.sum / 1e6, disk->sync_us.count);
    cr_metrics_head(out, "creto_sync_seconds", "histogram", "The log made durable, per group.");
    cr_metrics_histogram(out, "creto_sync_seconds", "", &disk->sync_us, WORK_BUCKET_US);
    free(disk);
}

/* The format requires that all lines of a metric follow each other. */
static void batches(struct cr_text *out, const struct cr_verify_stats *stats)
{
    static const char *const about[CR_BATCH_TIERS] = {"10", "100", "1000"};
    const struct {
        const char *of;
        const struct cr_verify_batches *batches;
    } kinds[] = {{"vertices", &stats->vertices},
                 {"clients", &stats->clients},
                 {"submitted", &stats->submitted}};
    cr_metrics_head(out, "creto_verify_batches_total", "counter",
                    "Batches by the size that was aimed at.");
    for (uint32_t i = 0; i < CR_COUNT_OF(kinds) * CR_BATCH_TIERS; i++) {
        cr_text_print(out, "creto_verify_batches_total{of=\"%s\",about=\"%s\"} %" PRIu64 "\n",
                      kinds[i / CR_BATCH_TIERS].of, about[i % CR_BATCH_TIERS],
                      kinds[i / CR_BATCH_TIERS].batches->batches[i % CR_BATCH_TIERS]);
    }
    cr_metrics_head(out, "creto_verify_items_total", "counter", "What was in them.");
    for (uint32_t i = 0; i < CR_COUNT_OF(kinds) * CR_BATCH_TIERS; i++) {
        cr_text_print(out, "creto_verify_items_total{of=\"%s\",about=\"%s\"} %" PRIu64 "\n",
                      kinds[i / CR_BATCH_TIERS].of, about[i % CR_BATCH_TIERS],
                      kinds[i / CR_BATCH_TIERS].batches->items[i % CR_BATCH_TIERS]);
    }
    cr_metrics_head(out, "creto_verify_item_seconds", "gauge", "What one costs lately.");
    for (uint32_t i = 0; i < CR_COUNT_OF(kinds); i++)
        cr_text_print(out, "creto_verify_item_seconds{of=\"%s\"} %.9f\n", kinds[i].of,
                      (double)kinds[i].batches->item_ns / 1e9);
}

static void workers(struct cr_text *out, const struct cr_verify *verify)
{
    struct cr_verify_stats stats;
    cr_verify_stats(verify, &stats);
    batches(out, &stats);
    one(out, "creto_verify_waiting", "gauge", "Clients' signatures not checked yet.",
        stats.clients_waiting);
    one(out, "creto_worker_tasks_total", "counter", "Tasks of the workers.", stats.workers.tasks);
    one(out, "creto_worker_steals_total", "counter", "Of them, taken from another worker.",
        stats.workers.steals);
    one(out, "creto_worker_parks_total", "counter", "Times that a worker had nothing to do.",
        stats.workers.parks);
}

static void client_keys(struct cr_text *out, const struct cr_keycache_stats *keys)
{
    cr_metrics_head(out, "creto_client_key_lookups_total", "counter",
                    "Prepared keys of clients by outcome.");
    cr_text_print(out,
                  "creto_client_key_lookups_total{outcome=\"hit\"} %" PRIu64 "\n"
                  "creto_client_key_lookups_total{outcome=\"miss\"} %" PRIu64 "\n",
                  keys->hits, keys->misses);
    one(out, "creto_client_keys", "gauge", "Prepared keys of clients kept.", keys->size);
    one(out, "creto_client_key_evictions_total", "counter", "Kept keys replaced by others.",
        keys->evictions);
    one(out, "creto_client_keys_passed_total", "counter",
        "Keys prepared for one use: not registered yet, or all places were in use.", keys->passed);
    one(out, "creto_signatures_repeated_total", "counter",
        "Valid signatures of clients that came again and were not verified again.", keys->repeated);
}

static void inputs(struct cr_text *out, const struct cr_node_figures *f,
                   struct cr_keycache *keycache)
{
    struct cr_keycache_stats keys;
    cr_keycache_stats(keycache, &keys);
    client_keys(out, &keys);
    cr_metrics_head(out, "creto_signature_verifications_total", "counter",
                    "Client signatures by result.");
    cr_text_print(out,
                  "creto_signature_verifications_total{impl=\"%s\",result=\"valid\"} %" PRIu64 "\n"
                  "creto_signature_verifications_total{impl=\"%s\",result=\"invalid\"} %" PRIu64
                  "\n",
                  cr_verifier()->name, keys.valid, cr_verifier()->name, keys.invalid);
    struct cr_verifier_stats verifier;
    cr_verifier_stats(&verifier);
    cr_metrics_head(out, "creto_verifier_alarm", "gauge",
                    "1: the kernels for this processor failed their test; scalar ones are in use.");
    cr_text_print(out, "creto_verifier_alarm{impl=\"%s\"} %d\n", cr_verifier()->name,
                  verifier.fell_back ? 1 : 0);
    one(out, "creto_cross_checks_total", "counter", "Signatures verified by OpenSSL too.",
        verifier.cross_checks);
    one(out, "creto_cross_check_mismatches_total", "counter",
        "Cross-checks in which OpenSSL had another verdict.", verifier.mismatches);
    one(out, "creto_sign_failures_total", "counter",
        "Own signatures that were wrong and were not given away.", cr_sign_failures());
    one(out, "creto_vertex_memory_bytes", "gauge", "Vertices in memory.", f->body_bytes);
    one(out, "creto_vertex_memory_bytes_max", "gauge", "Most that they may take.",
        f->body_bytes_max);
    one(out, "creto_vertices_read_total", "counter", "Vertices read back from the log.",
        f->bodies_read);
    one(out, "creto_ranges_served_total", "counter", "Ranges of old commits served.",
        f->counters.ranges_served);
    one(out, "creto_datagrams_bad_total", "counter",
        "Datagrams that belong to no connection or do not decrypt.", f->net.datagrams_bad);
    one(out, "creto_handshakes_bad_total", "counter",
        "Connections refused: wrong key, wrong genesis, not a validator.", f->net.handshakes_bad);
    one(out, "creto_loop_wakeups_total", "counter", "Turns of the main loop.", f->counters.wakeups);
}

static void delays(struct cr_text *out, const struct cr_node_figures *f, struct cr_mempool *mempool)
{
    struct cr_mempool_delays delays;
    cr_mempool_delays(mempool, &delays);
    cr_metrics_head(out, "creto_commit_seconds", "histogram",
                    "From the proposal of an own vertex to its commit.");
    cr_metrics_histogram(out, "creto_commit_seconds", "", &f->measures.commit_us, DELAY_BUCKET_US);
    cr_metrics_head(out, "creto_execution_seconds", "histogram",
                    "Executions of the commits that were ready together.");
    cr_metrics_histogram(out, "creto_execution_seconds", "", &f->executor.commit_us,
                         WORK_BUCKET_US);
    cr_metrics_head(out, "creto_final_seconds", "histogram",
                    "From the arrival of a transaction at this node to a stage.");
    if (delays.proposed_us.count > 0)
        cr_metrics_histogram(out, "creto_final_seconds", "stage=\"proposed\"", &delays.proposed_us,
                             DELAY_BUCKET_US);
    if (delays.final_us.count > 0)
        cr_metrics_histogram(out, "creto_final_seconds", "stage=\"final\"", &delays.final_us,
                             DELAY_BUCKET_US);
}

static void of_class(struct cr_text *out, const char *name, const char *label, uint32_t class,
                     uint64_t value)
{
    static const char *const classes[CR_NET_CLASSES] = {"consensus", "fetch", "sync"};
    if (value > 0)
        cr_text_print(out, "%s{class=\"%s\",%s} %" PRIu64 "\n", name, classes[class], label, value);
}

static void traffic(struct cr_text *out, const struct cr_net_class_stats *classes)
{
    const char *bytes = "creto_net_bytes_total", *dropped = "creto_net_dropped_total";
    cr_metrics_head(out, bytes, "counter", "Bytes of frames to and from peers.");
    for (uint32_t i = 0; i < CR_NET_CLASSES; i++) {
        of_class(out, bytes, "direction=\"in\"", i, classes[i].bytes_in);
        of_class(out, bytes, "direction=\"out\"", i, classes[i].bytes_out);
    }
    cr_metrics_head(out, dropped, "counter", "Frames that were not sent to a peer.");
    for (uint32_t i = 0; i < CR_NET_CLASSES; i++) {
        of_class(out, dropped, "reason=\"full\"", i, classes[i].dropped_full);
        of_class(out, dropped, "reason=\"down\"", i, classes[i].dropped_down);
    }
}

void cr_node_metrics(void *context, struct cr_text *out)
{
    struct cr_node *node = context;
    struct cr_node_figures *f = malloc(sizeof *f);
    if (!f) return;
    pthread_mutex_lock(&node->status_lock);
    *f = node->figures;
    pthread_mutex_unlock(&node->status_lock);
    consensus(out, &f->core);
    ledger(out, &f->executor);
    protocol(out, &f->outlook);
    one(out, "creto_executed_index", "gauge", "Last commit executed and visible.",
        f->status.executed_index);
    one(out, "creto_checkpoint_index", "gauge", "Last state checkpoint.",
        f->status.checkpoint_index);
    cr_metrics_head(out, "creto_checkpoint_seconds", "gauge",
                    "How long the state was hashed for the last checkpoint.");
    cr_text_print(out, "creto_checkpoint_seconds %.6f\n", (double)f->executor.checkpoint_us / 1e6);
    one(out, "creto_degraded_level", "gauge",
        "0 normal, 1 strained, 2 impaired, 3 read-only, 4 halted.", f->status.degraded_level);
    one(out, "creto_ready", "gauge", "1 when /readyz answers 200.", f->status.ready);
    one(out, "creto_first_commit", "gauge", "Oldest commit that the log contains.",
        cr_log_floor(node->log).commit + 1);
    if (node->history) {
        struct cr_history_stats history;
        cr_history_stats(node->history, &history);
        one(out, "creto_searchable_index", "gauge", "Last commit that history and lists contain.",
            history.newest);
    }
    one(out, "creto_state_bytes", "gauge", "Bytes of the state on the disk.",
        f->counters.state_bytes);
    one(out, "creto_state_bytes_max", "gauge", "The same and the free space of that disk.",
        f->counters.state_bytes_max);
    disk(out, node->config->data, &f->counters);
    one(out, "creto_mempool_transactions", "gauge", "Transactions without a result.",
        f->status.mempool_txs);
    one(out, "creto_mempool_bytes", "gauge", "Their bytes.", f->status.mempool_bytes);
    one(out, "creto_quota_refused_total", "counter",
        "Transactions of clients refused as over-quota.",
        atomic_load_explicit(&node->quota_refused, memory_order_relaxed));
    one(out, "creto_proposals_open", "gauge", "Proposals that are not executed or expired.",
        f->measures.proposals_open);
    const uint32_t count =
        (uint32_t)cr_min(f->status.validators_count, f->measures.meter.seats_count);
    peers(out, f, count);
    leaders(out, f, count);
    clocks(out, f, count);
    accused(out, f, count);
    storage(out, node);
    workers(out, node->verify);
    inputs(out, f, node->keycache);
    traffic(out, f->net.classes);
    delays(out, f, node->mempool);
    cr_meter_print(&f->measures.meter, out);
    free(f);
}
