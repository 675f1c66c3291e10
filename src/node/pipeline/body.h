/* SPDX-License-Identifier: Apache-2.0 */
/* body.h: the vertices that the core refers to by handle: a fixed table with reference counts, and
 * a cache of their bytes. A block has the bytes of a message, its type VERTEX and the encoded
 * vertex, so the log, all peers and the executor share one copy.
 *
 * The bytes of a vertex that is in the log can be evicted at any time, oldest first, and are read
 * from the log when they are needed again. So only two kinds of vertices need memory: those that
 * are not in the log yet, and those that wait for ancestors, which the core limits for each author
 * (core/vertex_memory.h).
 *
 * Only the main loop calls these functions. Other threads read the bytes of a vertex that is not in
 * the log yet, or that is marked `verifying`: these are not evicted. */
#ifndef CR_NODE_PIPELINE_BODY_H
#define CR_NODE_PIPELINE_BODY_H

#include "net/net.h"
#include "store/log/log.h"
#include "wire/vertex.h"

struct cr_body {
    uint32_t references;        /* 0: free */
    uint32_t older, newer;      /* neighbours in the cache; `older` also links unused items */
    struct cr_net_block *block; /* type u8, encoded vertex; NULL: only in the log */
    struct cr_ref ref;
    struct cr_authors parents; /* of the round before */
    uint32_t payload_offset;   /* offset in the block */
    uint32_t payload_bytes;
    uint32_t payload_count;
    uint8_t *verdicts;   /* an enum cr_sig_verdict for each transaction; NULL: not verified */
    struct cr_hash *ids; /* of the transactions, until they are executed; NULL: not known */
    bool is_own;         /* this process has signed it */
    bool verifying;      /* workers are writing the verdicts and reading the bytes */
    bool cached;         /* the vertex is in the log, so its block can be evicted */
    bool is_head;        /* cr_body_strip was called */
    struct cr_log_position position; /* sequence 0: not in the log yet */
};

/* The most fuel that the payload can use, also by the proposals that it approves. */
uint64_t cr_body_fuel_max(const struct cr_body *body);

#define CR_BODY_NONE UINT32_MAX

struct cr_bodies {
    struct cr_log *log; /* borrowed */
    uint32_t count_max;
    uint32_t count_used;
    uint32_t free_first;
    uint32_t fresh_first; /* items from here on were never used */
    uint32_t oldest, newest;
    uint64_t bytes_used;
    uint64_t bytes_max;
    uint64_t reads_total; /* from the log */
    struct cr_body *items;
};

/* False: out of memory. */
bool cr_bodies_init(struct cr_bodies *bodies, uint32_t count_max, uint64_t bytes_max,
                    struct cr_log *log);
void cr_bodies_deinit(struct cr_bodies *bodies);
/* Whether a block of this size fits, after evicting vertices that are in the log. If not, there
 * will be room later, and no peer can prevent that. */
bool cr_bodies_have_room(struct cr_bodies *bodies, size_t block_bytes);

/* Makes a body with one reference and an uninitialised block, even beyond the limits, because an
 * own vertex must always fit. For bytes of a peer, call cr_bodies_have_room first. CR_BODY_NONE:
 * the system is out of memory. */
uint32_t cr_body_new(struct cr_bodies *bodies, size_t block_bytes);
/* The same with a block, whose reference it takes in any case. NULL is allowed, and fails. */
uint32_t cr_body_new_with(struct cr_bodies *bodies, struct cr_net_block *block);
/* Makes a body for a vertex that is in the log. It needs no block. */
uint32_t cr_body_new_logged(struct cr_bodies *bodies, const struct cr_vertex *vertex,
                            uint32_t vertex_bytes, const struct cr_log_position *position);
struct cr_body *cr_body_get(struct cr_bodies *bodies, uint32_t body);
void cr_body_take(struct cr_bodies *bodies, uint32_t body);
void cr_body_give(struct cr_bodies *bodies, uint32_t body);
/* Copies the fields of a decoded vertex. Its bytes are those in the block. */
void cr_body_describe(struct cr_body *body, const struct cr_vertex *vertex);
/* The same for our vertex. The mempool only has transactions whose signatures were verified or made
 * on this node. */
void cr_body_describe_own(struct cr_body *body, const struct cr_vertex *vertex);
void cr_body_logged(struct cr_bodies *bodies, uint32_t body,
                    const struct cr_log_position *position);
void cr_body_verified(struct cr_bodies *bodies, uint32_t body); /* ends `verifying` */
/* Keeps only header and signature, as soon as no worker reads the rest. They count for no limit of
 * bytes: the core keeps at most one for a slot. */
void cr_body_strip(struct cr_bodies *bodies, uint32_t body);
/* Evicts a large vertex. Few peers ask for it now, and the next one gets memory that is cached. */
void cr_body_executed(struct cr_bodies *bodies, uint32_t body);

/* Returns the bytes from memory or from the log. The caller releases them with cr_net_block_give.
 * NULL: the log cannot be read, or out of memory. */
struct cr_net_block *cr_body_read(struct cr_bodies *bodies, uint32_t body);
/* A copy for another thread, with a reference to the block if there is one. Otherwise that thread
 * reads the bytes with cr_body_read_log. */
struct cr_body cr_body_lend(struct cr_bodies *bodies, uint32_t body);
struct cr_net_block *cr_body_read_log(struct cr_log *log, const struct cr_body *item);

static inline const uint8_t *cr_block_vertex(const struct cr_net_block *block)
{
    return block->bytes + 1;
}
static inline uint32_t cr_block_vertex_bytes(const struct cr_net_block *block)
{
    return block->bytes_count - 1;
}

#endif
