/* SPDX-License-Identifier: Apache-2.0 */
/* degraded_text.c: the causes of a degraded level, in words. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/node_internal.h"

enum { SECOND_US = 1000 * 1000, LIST_BYTES = CR_NAME_BYTES_MAX + 16 };

/* "node2, node3 and 5 more" */
static const char *list_names(const struct cr_node *node, const struct cr_authors *seats,
                              char out[LIST_BYTES])
{
    uint32_t left = cr_authors_count(seats);
    size_t used = 0;
    out[0] = 0;
    for (uint32_t a = cr_authors_next(seats, 0); left > 0; a = cr_authors_next(seats, a + 1)) {
        const char *name = a == node->view->self ? "this node" : node->validators[a].name;
        if (used + strlen(name) > CR_NAME_BYTES_MAX) break;
        used += (size_t)snprintf(out + used, LIST_BYTES - used, "%s%s", used > 0 ? ", " : "", name);
        left--;
    }
    if (left > 0) (void)snprintf(out + used, LIST_BYTES - used, " and %u more", left);
    return out;
}

static void describe_unreachable(const struct cr_node *node, char *out, size_t room)
{
    const struct cr_authors *seats = &node->view->unreachable;
    const char *verb = cr_authors_count(seats) > 1 ? "have" : "has";
    char names[LIST_BYTES];
    uint64_t heard_us = 0;
    for (uint32_t a = cr_authors_next(seats, 0); a < CR_VALIDATORS_MAX;
         a = cr_authors_next(seats, a + 1))
        heard_us = cr_max(heard_us, node->view->peers.items[a].detector.heard_us);
    if (heard_us == 0) {
        (void)snprintf(out, room, "%s %s not connected since this node started",
                       list_names(node, seats, names), verb);
        return;
    }
    (void)snprintf(out, room, "%s %s been silent for %" PRIu64 " s", list_names(node, seats, names),
                   verb, (node->now_us - cr_min(heard_us, node->now_us)) / SECOND_US);
}

static void describe_no_commits(const struct cr_node *node, const struct cr_core_stats *core,
                                char *out, size_t room)
{
    const uint32_t seconds = (uint32_t)((node->now_us - node->view->progress_us) / SECOND_US);
    struct cr_authors awaited = node->view->committee.members;
    char names[LIST_BYTES];
    for (uint32_t a = 0; a < CR_VALIDATORS_MAX; a++)
        if (core->last_round[a] >= core->clock) cr_authors_remove(&awaited, a);
    if (cr_executor_head(node->executor)->index < core->commit_index)
        (void)snprintf(out, room, "this node has executed none of its commits for %u s", seconds);
    else if (core->commit_index < core->commit_index_quorum)
        (void)snprintf(out, room, "no commit here for %u s, while the others have more", seconds);
    else
        (void)snprintf(out, room, "no commit for %u s: the round waits for %s", seconds,
                       list_names(node, &awaited, names));
}

static void describe_slow_disk(const struct cr_degraded_mode *mode, char *out, size_t room)
{
    if (mode->disk_hung_us > 0) {
        (void)snprintf(out, room, "its disk has finished no sync for %" PRIu64 " s",
                       mode->disk_hung_us / SECOND_US);
    } else {
        (void)snprintf(out, room, "its disk needs up to %" PRIu64 " ms for a sync",
                       mode->sync_p99_us / 1000);
    }
}

void cr_degraded_describe(const struct cr_node *node, const struct cr_core_stats *core,
                          enum cr_cause cause, char *out, size_t out_bytes)
{
    const struct cr_degraded_mode *mode = &node->degraded;
    const struct cr_host_view *view = node->view;
    char names[LIST_BYTES];
#define SAY(...) (void)snprintf(out, out_bytes, __VA_ARGS__)
    switch (cause) {
    case CR_CAUSE_HALTED: SAY("halted: see the log and halted.json in the data folder"); return;
    case CR_CAUSE_KEY_ELSEWHERE: SAY("its key was seen signing elsewhere: see the log"); return;
    case CR_CAUSE_DISK_FULL: SAY("its disk is nearly full"); return;
    case CR_CAUSE_NO_QUORUM: SAY("not connected to a quorum of stake"); return;
    case CR_CAUSE_NO_COMMITS: describe_no_commits(node, core, out, out_bytes); return;
    case CR_CAUSE_UNREACHABLE: describe_unreachable(node, out, out_bytes); return;
    case CR_CAUSE_NO_VERTICES:
        SAY("connected, but without new vertices: %s", list_names(node, &view->mute, names));
        return;
    case CR_CAUSE_CATCHING_UP: SAY("catching up with the other validators"); return;
    case CR_CAUSE_LAGGING: SAY(CR_LAGGING_TEXT); return;
    case CR_CAUSE_OVERLOADED:
        SAY("clients send more than %s; it refuses the rest",
            cr_handover_awaits_index(node->handover, node->now_us) ? "its index can take"
                                                                   : "becomes final");
        return;
    case CR_CAUSE_SLOW_FINALITY:
        SAY("a transaction has waited for %.1f s", (double)mode->finality_us / SECOND_US);
        return;
    case CR_CAUSE_DISK_SHORT:
        SAY("%" PRIu64 " MiB of its disk are free", node->counters.disk_free_bytes >> 20);
        return;
    case CR_CAUSE_SLOW_DISK: describe_slow_disk(mode, out, out_bytes); return;
    case CR_CAUSE_SIGNATURES:
        SAY("signatures wait %" PRIu64 " ms for a worker", mode->signatures_us / 1000);
        return;
    case CR_CAUSE_MEMPOOL: SAY("its mempool is %" PRIu64 " %% full", mode->mempool_percent); return;
    }
#undef SAY
    CR_UNREACHABLE();
}
