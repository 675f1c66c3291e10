/* SPDX-License-Identifier: Apache-2.0 */
/* watch.c: a relayer with the key of a watcher compares what the link has accepted with the commits
 * of the source. A stolen quorum or a fork shows as a commit that its nodes do not have. */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/report.h"

enum verdict { UNKNOWN, CONFIRMED, CONTRADICTED, VERDICTS };

enum { EPOCH_LAG_MS = 2000 }; /* the status of a node may name a new epoch a little late */

/* The caller owns the answer. NULL: there is none. */
static json_t *fetch_json(struct cr_relay *relay, uint32_t node, const char *path)
{
    struct cr_read read;
    (void)!cr_read(relay->source, CR_SOURCE_GET(node, path), &read);
    return cr_read_take(&read);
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

static enum verdict judge_commit(struct cr_relay *relay, uint32_t node,
                                 const struct cr_link_commit *accepted)
{
    struct cr_link_commit commit;
    if (!fetch_commit(relay, node, accepted->index, &commit))
        return judge_missing(relay, node, accepted);
    const bool is_same = cr_hash_equal(&commit.effects_digest, &accepted->effects_digest);
    return is_same ? CONFIRMED : CONTRADICTED;
}

/* A node that is past the time at which the epoch has begun must have reached that epoch. */
static enum verdict judge_missing_epoch(struct cr_relay *relay, uint32_t node,
                                        const struct cr_link_commit *accepted)
{
    struct cr_link_commit commit;
    uint64_t epoch, newest;
    json_t *status = fetch_json(relay, node, "/v1/node/status");
    const bool is_earlier = json_is_true(json_object_get(status, "ready")) &&
                            cr_link_read_number(status, "commit_index", &newest) &&
                            cr_link_read_number(status, "epoch", &epoch) && epoch < accepted->epoch;
    json_decref(status);
    if (!is_earlier || !fetch_commit(relay, node, newest, &commit)) return UNKNOWN;
    return commit.time_ms > accepted->time_ms + EPOCH_LAG_MS ? CONTRADICTED : UNKNOWN;
}

static enum verdict judge_epoch(struct cr_relay *relay, uint32_t node,
                                const struct cr_link_commit *accepted)
{
    char path[48];
    struct cr_hash origin;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64, accepted->epoch);
    json_t *certificate = fetch_json(relay, node, path);
    const bool is_known = cr_client_number(certificate, "epoch") == accepted->epoch &&
                          cr_link_read_hash(certificate, "origin", &origin);
    json_decref(certificate);
    if (!is_known) return judge_missing_epoch(relay, node, accepted);
    return cr_hash_equal(&origin, &accepted->origin) ? CONFIRMED : CONTRADICTED;
}

static bool serves_source(struct cr_relay *relay, uint32_t node)
{
    struct cr_hash id;
    json_t *status = fetch_json(relay, node, "/v1/node/status");
    const bool is_named = cr_link_read_hash(status, "genesis_id", &id);
    json_decref(status);
    return is_named && cr_hash_equal(&id, &relay->link->genesis_id);
}

/* A node of another network contradicts everything, and a proxy may drop the header by which the
 * client would refuse it. */
static enum verdict judge_at(struct cr_relay *relay, uint32_t node,
                             const struct cr_link_commit *accepted)
{
    const enum verdict verdict = accepted->epoch > 0 ? judge_epoch(relay, node, accepted)
                                                     : judge_commit(relay, node, accepted);
    return verdict == CONTRADICTED && !serves_source(relay, node) ? UNKNOWN : verdict;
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
    if (count > 0 && !accepted->is_impossible && accepted->epoch == 0 &&
        cr_hash_equal(&relay->unchecked[count - 1].effects_digest, &accepted->effects_digest))
        return;
    if (count == CR_RELAY_UNCHECKED_MAX) {
        /* Anybody can import true commits, which must not push a forgery out. */
        if (judge(relay, accepted) == CONFIRMED) return;
        remove_unchecked(relay, count / 2);
    }
    relay->unchecked[relay->unchecked_count++] = *accepted;
}

/* A true summary does not make the table of an `advance` true. The origin covers both. */
void cr_relay_note_held_epoch(struct cr_relay *relay)
{
    const struct cr_link *link = relay->link;
    if (!relay->is_watcher || cr_hash_equal(&relay->watched_origin, &link->origin)) return;
    const struct cr_link_commit held = {.index = link->epoch_commit,
                                        .time_ms = link->expires_ms - link->period_ms,
                                        .epoch = link->epoch,
                                        .origin = link->origin};
    relay->watched_origin = link->origin;
    cr_relay_note_accepted(relay, &held);
}

/* The admin may have opened the link again since it accepted the commit. The
 * contract of version 0.4.0 ignores the input, so the link is also read. */
static bool freeze(struct cr_relay *relay, uint64_t generation, uint64_t commit)
{
    if (cr_link_read(relay->link) != CR_FOUND) return false;
    if (relay->link->generation != generation) return true;
    cr_report(CR_LOG_LEVEL_ERROR, "link", "contradicted", "commit=%" PRIu64, commit);
    json_t *call =
        json_pack("[{s:s, s:s, s:s, s:o}]", "op", "call", "contract", relay->link->id, "function",
                  "freeze", "input", json_sprintf("{\"generation\":%" PRIu64 "}", generation));
    return cr_relay_submit(relay, call) && cr_link_read(relay->link) == CR_FOUND;
}

bool cr_relay_watch(struct cr_relay *relay)
{
    const struct cr_link *link = relay->link;
    if (link->state != CR_LINK_OPEN) return true;
    if (relay->is_watcher && link->epoch_commit > INT64_MAX)
        return freeze(relay, link->generation, link->epoch_commit);
    for (uint32_t i = 0; i < relay->unchecked_count;) {
        const struct cr_link_commit *accepted = &relay->unchecked[i];
        const enum verdict verdict = judge(relay, accepted);
        if (verdict == CONTRADICTED) return freeze(relay, relay->feeds.generation, accepted->index);
        if (verdict == CONFIRMED)
            remove_unchecked(relay, i);
        else
            i++;
    }
    return true;
}
