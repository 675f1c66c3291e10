/* SPDX-License-Identifier: Apache-2.0 */
#include "link/source.h"

#include <inttypes.h>
#include <string.h>

#include "audit/epoch_json.h"
#include "link/link.h"
#include "os/report.h"

static bool have_weight(const struct cr_pool *pool, struct cr_authors nodes)
{
    struct cr_authors counted = {0};
    uint64_t weight = 0;
    CR_FOR_EACH_VOICE (i, &nodes) {
        const struct cr_pool_node *node = pool->nodes[i];
        weight += cr_pool_weigh(pool, node->is_impostor ? CR_NO_SEAT : node->named_seat, &counted);
    }
    return weight >= cr_pool_poll(pool).needed;
}

bool cr_source_are_enough(const struct cr_client *source, struct cr_authors nodes,
                          struct cr_authors reachable)
{
    const struct cr_pool *pool = &source->pool;
    if (cr_pool_poll(pool).rigour == CR_RIGOUR_STRICT || have_weight(pool, reachable))
        return have_weight(pool, nodes);
    return 3 * cr_authors_count(&nodes) >= cr_source_count(source);
}

struct cr_authors cr_source_reachable(const struct cr_client *source)
{
    struct cr_authors nodes = {0};
    for (uint32_t node = 0; node < cr_source_count(source); node++)
        if (!source->pool.nodes[node]->standing.is_suspected) cr_authors_add(&nodes, node);
    return nodes;
}

uint32_t cr_source_next(const struct cr_client *source, uint32_t last)
{
    const uint32_t count = cr_source_count(source);
    CR_ASSERT(count > 0);
    for (uint32_t step = 1; step <= count; step++) {
        const uint32_t node = (last + step) % count;
        if (!source->pool.nodes[node]->standing.is_suspected) return node;
    }
    return (last + 1) % count;
}

enum cr_found cr_source_epoch(struct cr_client *source, uint32_t node, uint64_t epoch,
                              struct cr_epoch_proof *proof, struct cr_read *read)
{
    char path[48];
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64 "?full=1", epoch);
    const enum cr_found found = cr_read(source, CR_SOURCE_GET(node, path), read);
    if (found != CR_FOUND) return found;
    const bool is_read = cr_epoch_proof_from_json(read->json, 0, proof);
    if (is_read && proof->cert.epoch.number == epoch) return CR_FOUND;
    read->err = cr_client_fail(
        read->why, CR_ERR_MISMATCH, "%s has no usable certificate of epoch %" PRIu64 ": %s",
        cr_source_url(source, node), epoch, is_read ? "it is of another one" : proof->text);
    return CR_FAILED;
}

enum cr_found cr_source_latest(struct cr_client *source, uint32_t node,
                               struct cr_source_latest *out, char why[CR_WHY_BYTES])
{
    struct cr_read read;
    enum cr_found found = cr_read(source, CR_SOURCE_GET(node, "/v1/epochs/latest"), &read);
    if (found != CR_FOUND) {
        memcpy(why, read.why, CR_WHY_BYTES);
    } else if (!cr_link_read_number(read.json, "epoch", &out->epoch) || out->epoch < 2 ||
               !cr_link_read_hash(read.json, "validators_hash", &out->validators_hash)) {
        (void)snprintf(why, CR_WHY_BYTES, "%s sends a malformed certificate",
                       cr_source_url(source, node));
        found = CR_FAILED;
    }
    cr_read_free(&read);
    return found;
}

bool cr_source_present(struct cr_client *source, uint64_t *out, char why[CR_WHY_BYTES])
{
    uint64_t newest[CR_VALIDATORS_MAX] = {0}, present = 0;
    struct cr_authors heard = {0};
    (void)snprintf(why, CR_WHY_BYTES, "too few nodes of the source name their newest commit");
    for (uint32_t node = 0; node < cr_source_count(source); node++) {
        struct cr_read read;
        if (cr_read(source, CR_SOURCE_GET(node, "/v1/node/status"), &read) != CR_FOUND)
            memcpy(why, read.why, CR_WHY_BYTES);
        else if (cr_link_read_number(read.json, "commit_index", &newest[node]))
            cr_authors_add(&heard, node);
        cr_read_free(&read);
    }
    CR_FOR_EACH_VOICE (i, &heard) {
        struct cr_authors reached = {0};
        CR_FOR_EACH_VOICE (k, &heard)
            if (newest[k] >= newest[i]) cr_authors_add(&reached, k);
        if (cr_source_are_enough(source, reached, heard)) present = cr_max(present, newest[i]);
    }
    if (present == 0) return false;
    if (!have_weight(&source->pool, heard)) {
        cr_report(CR_LOG_LEVEL_WARN, "link", "unconfirmed",
                  "commit=%" PRIu64 " text=\"too few nodes confirm that it is the newest\"",
                  present);
    }
    *out = present;
    return true;
}
