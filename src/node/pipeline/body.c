/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/body.h"

#include <stdlib.h>

#include "ledger/contracts/budgets.h"
#include "ledger/ledger.h"
#include "wire/message.h"
#include "wire/payload.h"

enum { LARGE_PAYLOAD_BYTES = 32 * 1024 };

bool cr_bodies_init(struct cr_bodies *bodies, uint32_t count_max, uint64_t bytes_max,
                    struct cr_log *log)
{
    *bodies = (struct cr_bodies){.log = log,
                                 .count_max = count_max,
                                 .free_first = CR_BODY_NONE,
                                 .oldest = CR_BODY_NONE,
                                 .newest = CR_BODY_NONE,
                                 .bytes_max = bytes_max};
    bodies->items = calloc(count_max, sizeof bodies->items[0]);
    return bodies->items != NULL;
}

/* ---- the cache: blocks of vertices in the log, oldest first ---- */

static void enter_cache(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = &bodies->items[body];
    if (item->cached || !item->block || item->verifying || item->position.sequence == 0) return;
    item->cached = true;
    item->older = bodies->newest;
    item->newer = CR_BODY_NONE;
    if (bodies->newest != CR_BODY_NONE)
        bodies->items[bodies->newest].newer = body;
    else
        bodies->oldest = body;
    bodies->newest = body;
}

static void leave_cache(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = &bodies->items[body];
    if (!item->cached) return;
    item->cached = false;
    if (item->older != CR_BODY_NONE)
        bodies->items[item->older].newer = item->newer;
    else
        bodies->oldest = item->newer;
    if (item->newer != CR_BODY_NONE)
        bodies->items[item->newer].older = item->older;
    else
        bodies->newest = item->older;
}

static void drop_block(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = &bodies->items[body];
    if (!item->block) return;
    leave_cache(bodies, body);
    if (!item->is_head || item->verifying) bodies->bytes_used -= item->block->bytes_count;
    cr_net_block_give(item->block);
    item->block = NULL;
}

bool cr_bodies_have_room(struct cr_bodies *bodies, size_t block_bytes)
{
    while (bodies->bytes_used + block_bytes > bodies->bytes_max) {
        const uint32_t oldest = bodies->oldest;
        /* Evict only durable vertices: the others cannot be read again. */
        if (oldest == CR_BODY_NONE ||
            bodies->items[oldest].position.sequence > cr_log_durable(bodies->log))
            return false;
        drop_block(bodies, oldest);
    }
    return true;
}

/* ---- bodies ---- */

static uint32_t take_free(struct cr_bodies *bodies)
{
    uint32_t body = bodies->free_first;
    if (body != CR_BODY_NONE)
        bodies->free_first = bodies->items[body].older;
    else if (bodies->fresh_first < bodies->count_max)
        body = bodies->fresh_first++;
    else
        return CR_BODY_NONE;
    bodies->items[body] = (struct cr_body){.references = 1};
    bodies->count_used++;
    return body;
}

static void empty(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = &bodies->items[body];
    drop_block(bodies, body);
    free(item->verdicts);
    free(item->ids);
    *item = (struct cr_body){.older = bodies->free_first};
    bodies->free_first = body;
    bodies->count_used--;
}

void cr_bodies_deinit(struct cr_bodies *bodies)
{
    for (uint32_t i = 0; i < bodies->fresh_first; i++) {
        if (bodies->items[i].references > 0) empty(bodies, i);
    }
    free(bodies->items);
    *bodies = (struct cr_bodies){0};
}

uint32_t cr_body_new(struct cr_bodies *bodies, size_t block_bytes)
{
    return cr_body_new_with(bodies, cr_net_block_new(block_bytes));
}

uint32_t cr_body_new_with(struct cr_bodies *bodies, struct cr_net_block *block)
{
    const uint32_t body = block ? take_free(bodies) : CR_BODY_NONE;
    if (body == CR_BODY_NONE) {
        if (block) cr_net_block_give(block);
        return CR_BODY_NONE;
    }
    bodies->items[body].block = block;
    bodies->bytes_used += block->bytes_count;
    return body;
}

static void describe(struct cr_body *body, const struct cr_vertex *vertex, uint32_t vertex_bytes)
{
    const struct cr_header *header = &vertex->header;
    body->ref =
        (struct cr_ref){.round = header->round, .author = header->author, .digest = vertex->digest};
    body->parents = header->parents;
    body->payload_bytes = header->payload_bytes;
    body->payload_count = header->payload_count;
    body->payload_offset = 1 + vertex_bytes - header->payload_bytes;
}

void cr_body_describe(struct cr_body *body, const struct cr_vertex *vertex)
{
    describe(body, vertex, cr_block_vertex_bytes(body->block));
}

uint32_t cr_body_new_logged(struct cr_bodies *bodies, const struct cr_vertex *vertex,
                            uint32_t vertex_bytes, const struct cr_log_position *position)
{
    const uint32_t body = take_free(bodies);
    if (body == CR_BODY_NONE) return CR_BODY_NONE;
    describe(&bodies->items[body], vertex, vertex_bytes);
    bodies->items[body].position = *position;
    return body;
}

struct cr_body *cr_body_get(struct cr_bodies *bodies, uint32_t body)
{
    CR_ASSERT(body < bodies->count_max);
    CR_ASSERT(bodies->items[body].references > 0);
    return &bodies->items[body];
}

void cr_body_take(struct cr_bodies *bodies, uint32_t body)
{
    cr_body_get(bodies, body)->references++;
}

void cr_body_give(struct cr_bodies *bodies, uint32_t body)
{
    if (--cr_body_get(bodies, body)->references == 0) empty(bodies, body);
}

void cr_body_describe_own(struct cr_body *body, const struct cr_vertex *vertex)
{
    const uint32_t count = vertex->header.payload_count;
    cr_body_describe(body, vertex);
    body->is_own = true;
    body->verdicts = count > 0 ? malloc(count) : NULL;
    if (body->verdicts) memset(body->verdicts, CR_SIG_VALID, count);
}

void cr_body_logged(struct cr_bodies *bodies, uint32_t body, const struct cr_log_position *position)
{
    cr_body_get(bodies, body)->position = *position;
    enter_cache(bodies, body);
}

static void drop_ids(struct cr_body *item)
{
    free(item->ids);
    item->ids = NULL;
}

/* Without memory for the head, the whole block stays. */
static void drop_payload(struct cr_bodies *bodies, struct cr_body *item)
{
    struct cr_net_block *head = cr_net_block_copy(item->block->bytes, item->payload_offset);
    bodies->bytes_used -= item->block->bytes_count;
    drop_ids(item);
    if (!head) return;
    cr_net_block_give(item->block);
    item->block = head;
}

void cr_body_strip(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = cr_body_get(bodies, body);
    if (item->position.sequence > 0) return; /* the log has it */
    item->is_head = true;
    if (!item->verifying) drop_payload(bodies, item);
}

void cr_body_verified(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = cr_body_get(bodies, body);
    item->verifying = false;
    if (item->is_head) drop_payload(bodies, item);
    enter_cache(bodies, body);
}

void cr_body_executed(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = cr_body_get(bodies, body);
    if (!item->verifying) drop_ids(item);
    if (item->cached && item->payload_bytes >= LARGE_PAYLOAD_BYTES &&
        item->position.sequence <= cr_log_durable(bodies->log))
        drop_block(bodies, body);
}

struct cr_net_block *cr_body_read_log(struct cr_log *log, const struct cr_body *item)
{
    const size_t vertex_bytes = item->payload_offset + item->payload_bytes - 1;
    struct cr_net_block *block = cr_net_block_new(1 + vertex_bytes);
    enum cr_log_kind kind;
    size_t count;
    if (!block) return NULL;
    block->bytes[0] = CR_MESSAGE_VERTEX;
    if (cr_log_read(log, &item->position, &kind, block->bytes + 1, vertex_bytes, &count) == CR_OK &&
        kind == CR_LOG_VERTEX && count == vertex_bytes)
        return block;
    cr_net_block_give(block);
    return NULL;
}

struct cr_net_block *cr_body_read(struct cr_bodies *bodies, uint32_t body)
{
    struct cr_body *item = cr_body_get(bodies, body);
    if (!item->block) {
        struct cr_net_block *block = cr_body_read_log(bodies->log, item);
        bodies->reads_total++;
        if (!block || !cr_bodies_have_room(bodies, block->bytes_count)) return block;
        item->block = block;
        bodies->bytes_used += block->bytes_count;
        enter_cache(bodies, body);
    }
    item->block->references++;
    return item->block;
}

struct cr_body cr_body_lend(struct cr_bodies *bodies, uint32_t body)
{
    const struct cr_body *item = cr_body_get(bodies, body);
    if (item->block)
        item->block->references++;
    else if (item->payload_count > 0)
        bodies->reads_total++;
    return *item;
}

static bool approves(const struct cr_tx *tx)
{
    struct cr_op op __attribute__((uninitialized));
    for (size_t position = 0; tx->needs_protocol_2 && cr_tx_op_next(tx, &position, &op);)
        if (op.type == CR_OP_PROPOSE || op.type == CR_OP_APPROVE) return true;
    return false;
}

uint64_t cr_body_fuel_max(const struct cr_body *body)
{
    static const struct cr_hash no_id;
    const uint8_t *bytes;
    uint32_t count;
    uint64_t fuel = 0;
    if (body->payload_count == 0) return 0;
    if (body->block == NULL) return CR_FUEL_MAX; /* it is only in the log */
    struct cr_payload payload = cr_payload_begin(body->block->bytes + body->payload_offset,
                                                 body->payload_bytes, body->payload_count);
    for (struct cr_tx tx; cr_payload_next(&payload, &bytes, &count);) {
        if (cr_tx_decode_known(bytes, count, &no_id, &tx) != CR_OK) continue;
        fuel += approves(&tx) ? CR_FUEL_MAX : cr_fuel_spent(&tx, tx.fuel);
    }
    return fuel;
}
