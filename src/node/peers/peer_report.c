/* SPDX-License-Identifier: Apache-2.0 */
/* peer_report.c: suspicions, breakers and timeouts, for the log, the status and the metrics. */
#include <inttypes.h>
#include <string.h>

#include "node/node_internal.h"

enum { LINE_US = 1000 * 1000 }; /* between two lines of one kind about a peer that flaps */

static uint64_t silent_ms(const struct cr_node *node, const struct cr_peer_record *record)
{
    return record->suspected_us != 0 ? (node->now_us - record->detector.heard_us) / 1000 : 0;
}

/* Whether to log a change now. One that is put off is logged later, if it lasts. */
static bool is_due(struct cr_node_told *told, bool is_bad, uint64_t now_us)
{
    if (told->is_bad == is_bad || now_us - told->us < LINE_US) return false;
    *told = (struct cr_node_told){.is_bad = is_bad, .us = now_us};
    return true;
}

static void report_peer(struct cr_node *node, uint32_t seat)
{
    const struct cr_peer_record *record = &node->view->peers.items[seat];
    struct cr_node_peer *peer = &node->peers[seat];
    const char *name = node->net_peers[seat].name;
    if (is_due(&peer->suspicion, record->suspected_us != 0, node->now_us)) {
        if (peer->suspicion.is_bad) {
            cr_report(CR_LOG_LEVEL_INFO, "net", "peer-suspected", "validator=%s silent_ms=%" PRIu64,
                      name, silent_ms(node, record));
        } else {
            cr_report(CR_LOG_LEVEL_INFO, "net", "peer-alive", "validator=%s", name);
        }
    }
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++) {
        const bool is_open = record->requests[c].breaker.state != CR_BREAKER_CLOSED;
        if (!is_due(&peer->breakers[c], is_open, node->now_us)) continue;
        cr_report(CR_LOG_LEVEL_INFO, "net", is_open ? "breaker-open" : "breaker-closed",
                  "validator=%s class=%s", name, cr_request_class_name(c));
    }
}

void cr_node_report_peers(struct cr_node *node)
{
    for (uint32_t seat = 0; seat < cr_node_peers_count(node); seat++)
        report_peer(node, seat);
}

static void gather_peer(const struct cr_node *node, uint32_t seat, struct cr_node_figures *f)
{
    const struct cr_peer_record *record = &node->view->peers.items[seat];
    const bool member = cr_authors_has(&node->view->committee.members, seat);
    struct cr_node_peer_status *status = &f->status.peers[seat];
    *status = (struct cr_node_peer_status){
        .name = seat != node->view->self ? cr_node_seat_name(node, seat) : NULL,
        .state = record->state,
        .rtt_us = record->detector.rtt_us,
        .known_protocol = node->roll_caller.peers[seat].known_protocol,
        .silent_ms = silent_ms(node, record),
        .member = member,
        .leads = member && !cr_authors_has(&f->core.suspended_leaders, seat)};
    f->peers[seat] = (struct cr_node_peer_figures){.score = record->score,
                                                   .suspicions = record->suspicions_total};
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++) {
        status->breakers[c] = (uint8_t)record->requests[c].breaker.state;
        f->peers[seat].breakers_open += status->breakers[c] == CR_BREAKER_OPEN;
    }
}

void cr_node_gather_peers(const struct cr_node *node, struct cr_node_figures *f)
{
    const struct cr_peers *peers = &node->view->peers;
    for (uint32_t seat = 0; seat < node->view->committee.validators_count; seat++)
        gather_peer(node, seat, f);
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++)
        f->timeouts_us[c] = cr_peers_median_timeout_us(peers, (enum cr_request_class)c);
    memcpy(f->requests, peers->ends_total, sizeof f->requests);
}
