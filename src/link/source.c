/* SPDX-License-Identifier: Apache-2.0 */
#include "link/source.h"

#include <inttypes.h>
#include <string.h>

#include "audit/epoch_json.h"
#include "link/link.h"

uint32_t cr_source_next(const struct cr_client *source, uint32_t last)
{
    const uint32_t count = cr_source_count(source);
    CR_ASSERT(count > 0);
    for (uint32_t step = 1; step <= count; step++) {
        const uint32_t node = (last + step) % count;
        if (!source->pool.nodes[node]->is_suspected) return node;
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
    uint64_t newest[CR_VALIDATORS_MAX], present = 0;
    uint32_t count = 0;
    (void)snprintf(why, CR_WHY_BYTES, "too few nodes of the source name their newest commit");
    for (uint32_t node = 0; node < cr_source_count(source); node++) {
        struct cr_read read;
        if (cr_read(source, CR_SOURCE_GET(node, "/v1/node/status"), &read) != CR_FOUND)
            memcpy(why, read.why, CR_WHY_BYTES);
        else if (cr_link_read_number(read.json, "commit_index", &newest[count]))
            count++;
        cr_read_free(&read);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t reached = 0;
        for (uint32_t k = 0; k < count; k++)
            reached += newest[k] >= newest[i];
        if (reached >= cr_source_enough(source)) present = cr_max(present, newest[i]);
    }
    if (present > 0) *out = present;
    return present > 0;
}
