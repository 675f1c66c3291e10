/* SPDX-License-Identifier: Apache-2.0 */
/* source.h: reads from single nodes of the source of a link. The caller verifies their answers. */
#ifndef CR_LINK_SOURCE_H
#define CR_LINK_SOURCE_H

#include "audit/epoch_chain.h"
#include "client/read.h"

/* The question for cr_read. Its timeout keeps a silent node from holding up the others for long. */
#define CR_SOURCE_GET(node, path) CR_GET_FROM(node, path, .timeout_ms = 5000)

static inline uint32_t cr_source_count(const struct cr_client *source)
{
    return source->pool.nodes_end;
}

/* So many nodes include an honest one. */
static inline uint32_t cr_source_enough(const struct cr_client *source)
{
    return (cr_source_count(source) - 1) / 3 + 1;
}

static inline const char *cr_source_url(const struct cr_client *source, uint32_t node)
{
    return source->pool.nodes[node]->url.origin;
}

/* The node whose turn follows that of `last`. Skips nodes that seem to be down, unless all do. */
uint32_t cr_source_next(const struct cr_client *source, uint32_t last);

/* Reads /v1/epochs/N with all its keys into *proof. The caller releases *read after any result. */
CR_MUST_CHECK enum cr_found cr_source_epoch(struct cr_client *source, uint32_t node, uint64_t epoch,
                                            struct cr_epoch_proof *proof, struct cr_read *read);

struct cr_source_latest {
    uint64_t epoch;
    struct cr_hash validators_hash;
};
/* The newest epoch with a certificate. CR_ABSENT: the node has none. */
CR_MUST_CHECK enum cr_found cr_source_latest(struct cr_client *source, uint32_t node,
                                             struct cr_source_latest *out, char why[CR_WHY_BYTES]);

/* Finds the newest commit that enough nodes have reached. False: too few have named one. */
CR_MUST_CHECK bool cr_source_present(struct cr_client *source, uint64_t *out,
                                     char why[CR_WHY_BYTES]);

#endif
