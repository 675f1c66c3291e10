/* SPDX-License-Identifier: Apache-2.0 */
/* scrape.h: the values of all metrics, gathered for one request of /metrics. */
#ifndef CR_NODE_METRICS_SCRAPE_H
#define CR_NODE_METRICS_SCRAPE_H

#include "config/config.h"
#include "crypto/verifier.h"
#include "node/metrics/figures.h"
#include "node/pipeline/disk.h"
#include "node/pipeline/mempool.h"
#include "store/index/index.h"
#include "verify/keycache.h"
#include "verify/verify.h"

struct cr_scrape {
    struct cr_node_figures node;

    /* From the parts that any thread may ask. */
    struct cr_api_figures api;
    struct cr_mempool_delays delays;
    struct cr_log_stats log;
    struct cr_disk_stats disk;
    struct cr_history_stats history;
    uint64_t history_first_commit, history_missing;
    bool is_pruning_stalled;
    struct cr_index_stats index;
    struct cr_verify_stats verify;
    struct cr_keycache_stats keys;
    struct cr_verifier_stats verifier;
    uint64_t first_commit, lines_dropped, quota_refused, sign_failures;
    bool has_index;
    char path[CR_PATH_BYTES_MAX + 16]; /* storage.path, escaped */
    char impl[32], version[32];

    /* Derived from the above. The values of a label are the indices of an array. */
    bool is_probing, is_running;
    uint64_t barred_count, disk_used_bps;
    char next_protocol[12];
    uint64_t slots[3], lookups[2];
    struct {
        uint64_t results[2];
    } verifications[1]; /* of the implementation in use */
    uint64_t tlog_size, tlog_signed_size;
    struct cr_histogram stages_us[2];
    struct cr_verify_batches batches[3];
    struct {
        uint64_t bytes[2], dropped[2];
    } classes[CR_NET_CLASSES];
    struct {
        bool suspended[2], contradicts[CR_ATTESTED_COUNT + 1], has_offence;
    } seats[CR_VALIDATORS_MAX];
};

#endif
