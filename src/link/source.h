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

/* Whether `nodes` have the weight that an answer needs (docs/spec/answers.md). If not even the
 * `reachable` ones have it, a third of the URLs is enough, unless the context is strict. */
bool cr_source_are_enough(const struct cr_client *source, struct cr_authors nodes,
                          struct cr_authors reachable);
/* The nodes that do not seem to be down. */
struct cr_authors cr_source_reachable(const struct cr_client *source);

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
