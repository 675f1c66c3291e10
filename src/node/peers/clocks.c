/* SPDX-License-Identifier: Apache-2.0 */
/* clocks.c: reports validators whose clocks are wrong. Such clocks neither slow the chain down nor
 * change its time, but epochs that end by time need a quorum of correct clocks (docs/spec/dag.md
 * 3.1, 6.5). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/node_internal.h"
#include "peer/clocks.h"

enum {
    WRONG_US = 3 * 1000 * 1000,        /* ignore an error that lasts less: one vertex may be late */
    HELD_US = 30 * 1000 * 1000,        /* delayed frames may arrive for so long after a pause */
    STILL_US = 1000 * 1000,            /* between two statuses: this process stood still */
    REPORT_US = 10 * 60 * 1000 * 1000, /* between two reports */
};

/* Describes the clock with the greatest error: "node3 is 60.0 s ahead". Returns how many are
 * wrong. */
static uint32_t describe(const struct cr_node *node, const int64_t *ahead_ms, char *out,
                         size_t out_bytes)
{
    uint32_t wrong = 0, worst = 0;
    for (uint32_t a = 0; a < node->view->committee.validators_count; a++) {
        if (llabs(ahead_ms[a]) >= CR_CLOCK_WRONG_MS) wrong++;
        if (llabs(ahead_ms[a]) > llabs(ahead_ms[worst])) worst = a;
    }
    out[0] = 0;
    if (wrong == 0) return 0;
    int used =
        snprintf(out, out_bytes, "%s is %.1f s %s", node->validators[worst].name,
                 (double)llabs(ahead_ms[worst]) / 1e3, ahead_ms[worst] > 0 ? "ahead" : "behind");
    if (wrong > 1 && used > 0 && (size_t)used < out_bytes)
        (void)snprintf(out + used, out_bytes - (size_t)used, ", %" PRIu32 " more are wrong",
                       wrong - 1);
    return wrong;
}

/* Whether vertices arrive late, because they were held back or the node is catching up. Their
 * timestamps are old then and say nothing about clocks. */
static bool hears_late(const struct cr_node *node, const struct cr_core_stats *core)
{
    const uint64_t paused_us = cr_max(node->view->paused_us, node->stood_still_us);
    return core->syncing || (paused_us > 0 && node->now_us < paused_us + HELD_US);
}

void cr_node_compare_clocks(struct cr_node *node, const struct cr_core_stats *core,
                            int64_t ahead_ms[CR_VALIDATORS_MAX], char *out, size_t out_bytes)
{
    if (node->status_us > 0 && node->now_us - node->status_us > STILL_US)
        node->stood_still_us = node->now_us;
    struct cr_authors known = hears_late(node, core) ? (struct cr_authors){0} : core->timed;
    if (node->view->self != CR_NET_NOBODY) cr_authors_add(&known, node->view->self);
    for (uint32_t a = 0; a < CR_VALIDATORS_MAX; a++)
        ahead_ms[a] = core->ahead_ms[a];
    cr_clocks_compare(&known, node->view->committee.stake, ahead_ms,
                      node->view->committee.validators_count);
    if (describe(node, ahead_ms, out, out_bytes) == 0) {
        node->clocks_agreed_us = node->now_us;
        return;
    }
    const uint64_t told_us = node->clocks_told_us;
    if (node->clocks_agreed_us == 0) node->clocks_agreed_us = node->now_us; /* the first check */
    if (node->now_us - node->clocks_agreed_us < WRONG_US) return;
    if (told_us > 0 && node->now_us - told_us < REPORT_US) return;
    node->clocks_told_us = node->now_us;
    cr_report(CR_LOG_LEVEL_WARN, "consensus", "clock-wrong",
              "text=\"%s; synchronise the clocks of all validators (NTP)\"", out);
}
