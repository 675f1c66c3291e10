/* SPDX-License-Identifier: Apache-2.0 */
#include "client/heights.h"

#include <string.h>

#include "client/answers.h"

/* A chain makes at most 2,000 commits a second. So a transaction keeps at least 8,000 of its 20,000
 * commits, even if a Byzantine node has chosen the height. */
enum { KEPT_US = 5 * 1000 * 1000, SPREAD_COMMITS = 2000 };

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Other answers may name an earlier commit. */
static bool shows_present(const struct cr_http_request *request)
{
    if (strcmp(request->method, "POST") == 0) return begins_with(request->path, "/v1/transactions");
    return begins_with(request->path, "/v1/state/") && !strstr(request->path, "at=");
}

/* The epoch of a status whose node is ready and allows the usual life; else 0. */
static uint64_t read_usual_epoch(const struct cr_pool_reply *reply)
{
    struct cr_client_chain chain;
    if (!reply->body || reply->body_bytes > CR_STATUS_BYTES_MAX) return 0;
    json_t *status = json_loadb(reply->body, reply->body_bytes, 0, NULL);
    const bool is_usual = json_is_true(json_object_get(status, "ready")) &&
                          cr_client_chain_read(status, &chain) &&
                          cr_client_fit_ttl(&chain, CR_TTL_PRESET) == CR_TTL_PRESET;
    const uint64_t epoch = is_usual ? cr_client_number(status, "epoch") : 0;
    json_decref(status);
    return epoch;
}

void cr_heights_note(const struct cr_attempt *attempt, uint64_t epoch, bool is_stale)
{
    struct cr_pool_node *node = attempt->node;
    const struct cr_pool_reply *reply = &attempt->reply;
    const bool is_status = strcmp(attempt->request.path, "/v1/node/status") == 0;
    if (node->pool->context != CR_CONTEXT_WIDE) return;
    if (is_status) node->usual_epoch = read_usual_epoch(reply);
    if (is_stale) {
        node->sighting.until_us = 0;
    } else if (is_status || shows_present(&attempt->request)) {
        node->sighting = (struct cr_sighting){.epoch = epoch,
                                              .commit = reply->height.commit,
                                              .until_us = attempt->begun_us + KEPT_US,
                                              .seat = reply->seat};
    }
}

static bool is_confirmed(const struct cr_pool *pool, const struct cr_sighting *low, uint64_t now_us)
{
    struct cr_authors near = {0}, usual = {0};
    uint64_t near_weight = 0, usual_weight = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (!node) continue;
        const struct cr_sighting *seen = &node->sighting;
        if (node->usual_epoch == low->epoch)
            usual_weight += cr_pool_weigh(pool, seen->seat, &usual);
        if (now_us < seen->until_us && seen->epoch == low->epoch && seen->commit >= low->commit &&
            seen->commit - low->commit <= SPREAD_COMMITS)
            near_weight += cr_pool_weigh(pool, seen->seat, &near);
    }
    return cr_min(near_weight, usual_weight) > pool->credentials.stake_total / 3;
}

uint64_t cr_heights_recall(const struct cr_pool *pool, uint64_t now_us)
{
    uint64_t height = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_sighting *seen = pool->nodes[i] ? &pool->nodes[i]->sighting : NULL;
        if (seen && seen->epoch > 0 && seen->commit > height && is_confirmed(pool, seen, now_us))
            height = seen->commit;
    }
    return height;
}
