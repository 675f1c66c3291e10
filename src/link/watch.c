/* SPDX-License-Identifier: Apache-2.0 */
/* watch.c: a relayer with the key of a watcher compares what the link has accepted with the commits
 * of the source. A stolen quorum or a fork shows as a commit that its nodes do not have. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/report.h"

enum { UNCHECKED_MAX = 10 * 1000 };

enum verdict { UNKNOWN, CONFIRMED, CONTRADICTED, VERDICTS };

void cr_relay_note_accepted(struct cr_relay *relay, const json_t *accepted)
{
    const size_t count = json_array_size(relay->unchecked);
    const json_t *last = json_array_get(relay->unchecked, count - 1);
    if (relay->unchecked == NULL || accepted == NULL ||
        json_equal(json_object_get(last, "effects_digest"),
                   json_object_get(accepted, "effects_digest")))
        return;
    if (count == UNCHECKED_MAX)
        json_array_remove(relay->unchecked, count / 2); /* no node answers */
    json_array_append_new(relay->unchecked, json_deep_copy(accepted));
}

/* The caller owns it. NULL: the node does not have this commit. */
static json_t *fetch_commit(struct cr_relay *relay, uint32_t node, uint64_t index)
{
    char path[64], why[CR_WHY_BYTES];
    (void)snprintf(path, sizeof path, "/v1/commits?limit=1&from=%" PRIu64, index);
    json_t *page = cr_source_get(&relay->source, node, path, why);
    json_t *commit = json_array_get(json_object_get(page, "commits"), 0);
    commit = cr_client_number(commit, "index") == index ? json_incref(commit) : NULL;
    json_decref(page);
    return commit;
}

/* The time of a chain never falls. So a node that is past the time of the commit, but not at its
 * number, will never have it. A node that has pruned the commit has no objection. */
static enum verdict judge_missing(struct cr_relay *relay, uint32_t node, const json_t *accepted)
{
    char why[CR_WHY_BYTES];
    json_t *status = cr_source_get(&relay->source, node, "/v1/node/status", why);
    const uint64_t index = cr_client_number(accepted, "commit");
    const uint64_t newest = cr_client_number(status, "commit_index");
    const bool is_pruned = cr_client_number(status, "first_commit") > index;
    json_decref(status);
    if (is_pruned) return CONFIRMED;
    json_t *commit = newest > 0 && newest < index ? fetch_commit(relay, node, newest) : NULL;
    const bool is_past =
        cr_client_number(commit, "timestamp_ms") > cr_client_number(accepted, "time_ms");
    json_decref(commit);
    return is_past ? CONTRADICTED : UNKNOWN;
}

static enum verdict judge_at(struct cr_relay *relay, uint32_t node, const json_t *accepted)
{
    json_t *commit = fetch_commit(relay, node, cr_client_number(accepted, "commit"));
    if (commit == NULL) return judge_missing(relay, node, accepted);
    const bool is_same = json_equal(json_object_get(commit, "effects_digest"),
                                    json_object_get(accepted, "effects_digest"));
    json_decref(commit);
    return is_same ? CONFIRMED : CONTRADICTED;
}

/* All nodes are asked, because after a fork some of them confirm the commit. */
static enum verdict judge(struct cr_relay *relay, const json_t *accepted)
{
    uint32_t counts[VERDICTS] = {0};
    for (uint32_t node = 0; node < relay->source.count; node++) {
        const bool is_down = relay->source.client->pool.nodes[node]->is_suspected;
        counts[is_down ? UNKNOWN : judge_at(relay, node, accepted)]++;
    }
    if (counts[CONTRADICTED] >= cr_relay_enough_nodes(relay)) return CONTRADICTED;
    return counts[CONFIRMED] >= cr_relay_enough_nodes(relay) ? CONFIRMED : UNKNOWN;
}

static bool freeze(struct cr_relay *relay, const json_t *accepted)
{
    cr_report(CR_LOG_LEVEL_ERROR, "link", "contradicted", "commit=%" PRIu64,
              cr_client_number(accepted, "commit"));
    json_t *call = json_pack("[{s:s, s:s, s:s}]", "op", "call", "contract", relay->link.id,
                             "function", "freeze");
    return cr_relay_submit(relay, call) && cr_link_read(&relay->link);
}

bool cr_relay_watch(struct cr_relay *relay)
{
    for (size_t i = 0; i < json_array_size(relay->unchecked);) {
        const json_t *accepted = json_array_get(relay->unchecked, i);
        const enum verdict verdict = judge(relay, accepted);
        if (verdict == CONTRADICTED) return freeze(relay, accepted);
        if (verdict == CONFIRMED)
            json_array_remove(relay->unchecked, i);
        else
            i++;
    }
    return true;
}
