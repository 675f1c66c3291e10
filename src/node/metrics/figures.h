/* SPDX-License-Identifier: Apache-2.0 */
/* figures.h: all that the main loop shows to the threads of the API. It is copied whole. */
#ifndef CR_NODE_METRICS_FIGURES_H
#define CR_NODE_METRICS_FIGURES_H

#include "api/api.h"
#include "host/host.h"
#include "net/net.h"
#include "node/metrics/monitor.h"
#include "node/pipeline/executor.h"
#include "node/signaller.h"
#include "node/upkeep/forecast.h"
#include "peer/inflow.h"

struct cr_node_counters {
    uint64_t ranges_served;
    uint64_t wakeups;
    uint64_t state_bytes, state_bytes_max; /* on the disk; the same and what is free there */
    uint64_t disk_level, disk_bytes, disk_free_bytes; /* of the fullest disk */
    const char *disk_folder; /* on that disk, below storage.path: "", "/log" */
    uint64_t shortage_bps, proofs_failing;
    uint64_t saves_failed, damage_found, scrubs;
    uint64_t records_repaired, records_lost; /* of the log */
    struct cr_state_figures state;
    struct cr_forecast forecast;
    uint64_t forecast_us;
};

struct cr_node_figures {
    struct cr_node_status status;
    struct cr_core_stats core;
    struct cr_executor_stats executor;
    struct cr_node_counters counters;
    uint64_t body_bytes, body_bytes_max, bodies_read;
    uint32_t calls; /* in the mempool */
    struct cr_measures measures;
    struct cr_node_peer_figures {
        struct cr_peer_score score;
        uint64_t suspicions, breakers_open;
    } peers[CR_VALIDATORS_MAX];
    uint64_t requests[CR_REQUEST_CLASSES][CR_REQUEST_ENDS], timeouts_us[CR_REQUEST_CLASSES];
    struct cr_inflow inflow;
    struct cr_certify_stats certify;
    struct cr_protocol_outlook outlook;
    struct cr_net_stats net;
    struct cr_net_peer_stats connections[CR_VALIDATORS_MAX];
    int64_t ahead_ms[CR_VALIDATORS_MAX]; /* each validator's clock, from the median */
    uint32_t offences_count;
    struct cr_entry_offence offences[CR_VALIDATORS_MAX]; /* recorded on the chain, by seat */
};

#endif
