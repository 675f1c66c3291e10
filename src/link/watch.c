/* SPDX-License-Identifier: Apache-2.0 */
/* watch.c: a relayer with the key of a watcher compares what the link has accepted with the commits
 * of the source. A stolen quorum or a fork shows as a commit that its nodes do not have. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/report.h"

enum verdict { UNKNOWN, CONFIRMED, CONTRADICTED, VERDICTS };

static void remove_unchecked(struct cr_relay *relay, uint32_t index)
{
    CR_ASSERT(index < relay->unchecked_count);
    relay->unchecked_count--;
    memmove(relay->unchecked + index, relay->unchecked + index + 1,
            (relay->unchecked_count - index) * sizeof relay->unchecked[0]);
}

void cr_relay_note_accepted(struct cr_relay *relay, const struct cr_link_commit *accepted)
{
    const uint32_t count = relay->unchecked_count;
    if (!relay->is_watcher) return;
    if (count > 0 && !accepted->is_impossible &&
        cr_hash_equal(&relay->unchecked[count - 1].effects_digest, &accepted->effects_digest))
        return;
    if (count == CR_RELAY_UNCHECKED_MAX) remove_unchecked(relay, count / 2); /* no node answers */
    relay->unchecked[relay->unchecked_count++] = *accepted;
}

/* False: the node does not show this commit, which says nothing about whether it exists. */
static bool fetch_commit(struct cr_relay *relay, uint32_t node, uint64_t index,
                         struct cr_link_commit *out)
{
    char path[64];
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/commits?limit=1&from=%" PRIu64, index);
    const enum cr_found found = cr_read(relay->source, CR_SOURCE_GET(node, path), &read);
    const json_t *commit = json_array_get(json_object_get(read.json, "commits"), 0);
    const bool is_read = found == CR_FOUND && cr_link_read_number(commit, "index", &out->index) &&
                         cr_link_read_number(commit, "timestamp_ms", &out->time_ms) &&
                         cr_link_read_hash(commit, "effects_digest", &out->effects_digest);
    cr_read_free(&read);
    return is_read && out->index == index;
}

/* The time of a chain never falls. So a pruned commit is not newer than the first kept one. */
static enum verdict judge_pruned(struct cr_relay *relay, uint32_t node, uint64_t first,
                                 const struct cr_link_commit *accepted)
{
    struct cr_link_commit kept;
    if (!fetch_commit(relay, node, first, &kept)) return UNKNOWN;
    return accepted->time_ms > kept.time_ms ? CONTRADICTED : CONFIRMED;
}

/* A node that is past the time of the commit, but not at its number, will never have it. */
static enum verdict judge_missing(struct cr_relay *relay, uint32_t node,
                                  const struct cr_link_commit *accepted)
{
    struct cr_link_commit commit;
    struct cr_read read;
    uint64_t first, newest = 0;
    const bool is_read =
        cr_read(relay->source, CR_SOURCE_GET(node, "/v1/node/status"), &read) == CR_FOUND &&
        cr_link_read_number(read.json, "commit_index", &newest);
    const bool is_pruned =
        cr_link_read_number(read.json, "first_commit", &first) && first > accepted->index;
    cr_read_free(&read);
    if (!is_read) return UNKNOWN;
    if (is_pruned) return judge_pruned(relay, node, first, accepted);
    if (newest == 0 || newest >= accepted->index) return UNKNOWN;
    if (!fetch_commit(relay, node, newest, &commit)) return UNKNOWN;
    return commit.time_ms > accepted->time_ms ? CONTRADICTED : UNKNOWN;
}

static enum verdict judge_at(struct cr_relay *relay, uint32_t node,
                             const struct cr_link_commit *accepted)
{
    struct cr_link_commit commit;
    if (!fetch_commit(relay, node, accepted->index, &commit))
        return judge_missing(relay, node, accepted);
    const bool is_same = cr_hash_equal(&commit.effects_digest, &accepted->effects_digest);
    return is_same ? CONFIRMED : CONTRADICTED;
}

/* All nodes are asked, because after a fork some of them confirm the commit. */
static enum verdict judge(struct cr_relay *relay, const struct cr_link_commit *accepted)
{
    struct cr_authors nodes[VERDICTS] = {0};
    if (accepted->is_impossible) return CONTRADICTED;
    const struct cr_authors asked = cr_source_reachable(relay->source);
    CR_FOR_EACH_VOICE (node, &asked)
        cr_authors_add(&nodes[judge_at(relay, node, accepted)], node);
    if (cr_source_are_enough(relay->source, nodes[CONTRADICTED], asked)) return CONTRADICTED;
    return cr_source_are_enough(relay->source, nodes[CONFIRMED], asked) ? CONFIRMED : UNKNOWN;
}

static bool freeze(struct cr_relay *relay, uint64_t commit)
{
    cr_report(CR_LOG_LEVEL_ERROR, "link", "contradicted", "commit=%" PRIu64, commit);
    json_t *call = json_pack("[{s:s, s:s, s:s}]", "op", "call", "contract", relay->link->id,
                             "function", "freeze");
    return cr_relay_submit(relay, call) && cr_link_read(relay->link) == CR_FOUND;
}

bool cr_relay_watch(struct cr_relay *relay)
{
    const struct cr_link *link = relay->link;
    if (link->state != CR_LINK_OPEN) return true;
    if (relay->is_watcher && link->epoch_commit > INT64_MAX)
        return freeze(relay, link->epoch_commit);
    for (uint32_t i = 0; i < relay->unchecked_count;) {
        const struct cr_link_commit *accepted = &relay->unchecked[i];
        const enum verdict verdict = judge(relay, accepted);
        if (verdict == CONTRADICTED) return freeze(relay, accepted->index);
        if (verdict == CONFIRMED)
            remove_unchecked(relay, i);
        else
            i++;
    }
    return true;
}
