/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c: gathers the values for /metrics. metric_table.c names them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/metrics/metrics_text.h"
#include "node/node_internal.h"

static void escape_path(const char *path, struct cr_scrape *s)
{
    const size_t count = strlen(cr_report_quote(path, s->path, sizeof s->path)) - 2;
    memmove(s->path, s->path + 1, count); /* without the quotes */
    s->path[count] = 0;
}

static void gather(struct cr_node *node, struct cr_scrape *s)
{
    pthread_mutex_lock(&node->status_lock);
    s->node = node->figures;
    pthread_mutex_unlock(&node->status_lock);
    cr_mempool_delays(node->mempool, &s->delays);
    cr_log_stats(node->log, &s->log);
    cr_disk_stats(node->disk, &s->disk);
    s->has_index = node->index != NULL;
    if (s->has_index) cr_index_stats(node->index, &s->index);
    cr_verify_stats(node->verify, &s->verify);
    cr_keycache_stats(node->keycache, &s->keys);
    cr_verifier_stats(&s->verifier);
    s->first_commit = cr_log_floor(node->log).commit + 1;
    s->history_first_commit = cr_history_floor(node->history) + 1;
    cr_history_stats(node->history, &s->history);
    s->history_missing = cr_backfiller_missing(node->backfiller);
    s->is_pruning_stalled = cr_historian_is_stalled(node->historian);
    cr_cosigning_sizes(node->cosigning, &s->tlog_size, &s->tlog_signed_size);
    s->lines_dropped = cr_report_dropped();
    s->quota_refused = atomic_load_explicit(&node->quota_refused, memory_order_relaxed);
    s->sign_failures = cr_sign_failures();
    (void)snprintf(s->impl, sizeof s->impl, "%s", cr_verifier()->name);
    (void)snprintf(s->version, sizeof s->version, "%s", CR_VERSION);
    escape_path(node->config->data, s);
}

static void derive_seats(struct cr_scrape *s)
{
    const struct cr_core_stats *core = &s->node.core;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++) {
        s->seats[i].suspended[0] = cr_authors_has(&core->absent_leaders, i);
        s->seats[i].suspended[1] = cr_authors_has(&core->bad_leaders, i);
        for (uint32_t kind = 0; kind < CR_ATTESTED_COUNT; kind++)
            s->seats[i].contradicts[kind] = cr_authors_has(&core->contradicting[kind], i);
        s->seats[i].contradicts[CR_ATTESTED_COUNT] = cr_authors_has(&s->node.certify.differed, i);
    }
    for (uint32_t i = 0; i < s->node.offences_count; i++)
        s->seats[s->node.offences[i].author].has_offence = true;
}

/* Each array has the order of its label in metric_table.c. */
static void derive(struct cr_scrape *s)
{
    const struct cr_core_stats *core = &s->node.core;
    const double total = (double)s->node.counters.disk_bytes,
                 used = total - (double)s->node.counters.disk_free_bytes;
    s->is_probing = core->probe.open || core->probe.listening;
    s->is_running = true;
    s->barred_count = cr_authors_count(&core->barred);
    (void)snprintf(s->next_protocol, sizeof s->next_protocol, "%u", s->node.outlook.next);
    s->disk_used_bps = used > 0 ? (uint64_t)((used * 20000 / total + 1) / 2) : 0; /* rounded */
    s->slots[0] = core->slots_direct;
    s->slots[1] = core->slots_indirect;
    s->slots[2] = core->slots_skipped;
    s->lookups[0] = s->keys.hits;
    s->lookups[1] = s->keys.misses;
    s->verifications[0].results[0] = s->keys.valid;
    s->verifications[0].results[1] = s->keys.invalid;
    s->stages_us[0] = s->delays.proposed_us;
    s->stages_us[1] = s->delays.final_us;
    s->batches[0] = s->verify.vertices;
    s->batches[1] = s->verify.clients;
    s->batches[2] = s->verify.submitted;
    for (uint32_t i = 0; i < CR_NET_CLASSES; i++) {
        const struct cr_net_class_stats *class = &s->node.net.classes[i];
        s->classes[i].bytes[0] = class->bytes_in;
        s->classes[i].bytes[1] = class->bytes_out;
        s->classes[i].dropped[0] = class->dropped_full;
        s->classes[i].dropped[1] = class->dropped_down;
    }
}

void cr_node_metrics(void *context, const struct cr_api_figures *api, struct cr_text *out)
{
    struct cr_scrape *scrape = calloc(1, sizeof *scrape);
    if (!scrape) return;
    scrape->api = *api;
    gather(context, scrape);
    derive_seats(scrape);
    derive(scrape);
    cr_metrics_print(scrape, out);
    free(scrape);
}
