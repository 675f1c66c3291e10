/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/block.h"

#include <stdlib.h>

/* The first byte of an item. */
enum {
    IS_TX = 1,
    HAS_DELAY = 2, /* u16: milliseconds since the item before */
    HAS_TIME = 4,
    IS_PROPOSAL = 8,
    HAS_ROOT = 16,
    HAS_RESULTS = 32,
    HAS_EFFECTS = 64,
    HAS_MOVEMENTS = 128,
    TX_FLAGS = IS_TX | HAS_DELAY | HAS_TIME | IS_PROPOSAL | HAS_MOVEMENTS,
    END_FLAGS = HAS_DELAY | HAS_TIME | HAS_ROOT | HAS_RESULTS | HAS_EFFECTS | HAS_MOVEMENTS,
};

/* ---- the chain ---- */

void cr_summaries_begin(struct cr_summaries *chain, const struct cr_ledger_head *head)
{
    *chain = (struct cr_summaries){.effects = head->effects_digest, .log = head->log};
    cr_hasher_init(&chain->results);
    if (cr_summary_of(head, &chain->last)) return;
    chain->last = (struct cr_summary){
        .index = head->index, .txs_count = head->txs_count, .log_root = cr_tlog_root(&head->log)};
}

bool cr_summaries_are_whole(const struct cr_summaries *chain)
{
    const struct cr_hash digest = cr_summary_digest(&chain->last), root = cr_tlog_root(&chain->log);
    return cr_hash_equal(&digest, &chain->effects) && chain->log.size == chain->last.log_size &&
           cr_hash_equal(&root, &chain->last.log_root);
}

void cr_history_item_leaf(const struct cr_history_item *item, uint8_t out[CR_TLOG_LEAF_BYTES])
{
    const struct cr_hash results = cr_results_digest(item->ops, item->tx.ops_count, item->trace);
    const struct cr_tlog_leaf leaf = {.commit_index = item->commit,
                                      .position = item->position,
                                      .timestamp_ms = item->timestamp_ms,
                                      .id = item->tx.id,
                                      .result = (uint8_t)item->result,
                                      .results = results};
    cr_tlog_encode(&leaf, out);
}

static void add_tx(struct cr_summaries *chain, const struct cr_history_item *item)
{
    uint8_t bytes[CR_TLOG_LEAF_BYTES];
    if (item->tip.size == chain->log.size + 1 && !chain->is_broken) {
        cr_tlog_add_tip(&chain->log, &item->tip.root);
    } else {
        cr_history_item_leaf(item, bytes);
        cr_tlog_add(&chain->log, bytes, sizeof bytes);
    }
    struct cr_writer result = cr_writer_of(bytes, sizeof bytes); /* docs/spec/execution.md */
    cr_write_le(&result, 1, 1);
    cr_write_hash(&result, &item->tx.id);
    cr_write_le(&result, item->result, 1);
    cr_write_le(&result, item->tx.ops_count, 2);
    cr_hasher_add(&chain->results, bytes, result.position);
    cr_hasher_add(&chain->results, item->ops, item->tx.ops_count);
}

/* False: the effects digest is not that of the summary. */
static bool end_commit(struct cr_summaries *chain, const struct cr_history_item *item)
{
    struct cr_summary *last = &chain->last;
    if (cr_hash_is_zero(&item->state_root)) { /* protocol 1 has no summary and no leaves */
        const struct cr_ledger_head head = {.index = item->commit,
                                            .effects_digest = item->effects,
                                            .txs_count = last->txs_count + item->txs_count};
        cr_summaries_begin(chain, &head);
        chain->is_broken = true;
        return false;
    }
    last->previous = chain->effects;
    last->index = item->commit;
    last->commit_digest = item->digest;
    last->timestamp_ms = item->timestamp_ms;
    last->txs_count += item->txs_count;
    last->results =
        cr_hash_is_zero(&item->results) ? cr_hasher_end(&chain->results) : item->results;
    if (last->log_size != chain->log.size) last->log_root = cr_tlog_root(&chain->log);
    last->log_size = chain->log.size;
    last->top = item->state_root;
    cr_hasher_init(&chain->results);
    chain->effects = cr_summary_digest(last);
    if (cr_hash_is_zero(&item->effects) || cr_hash_equal(&item->effects, &chain->effects))
        return true;
    chain->effects = item->effects;
    chain->is_broken = true;
    return false;
}

void cr_subtrees_add(struct cr_subtrees *subtrees, const struct cr_summaries *chain,
                     const struct cr_history_item *item)
{
    if (!item->is_tx || (chain->log.size + 1) % CR_TILE_WIDTH != 0) return;
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    struct cr_hash completed[CR_TLOG_ROOTS_MAX];
    struct cr_tlog edge = chain->log;
    cr_history_item_leaf(item, leaf);
    const uint32_t heights = cr_tlog_push(&edge, cr_tlog_hash_leaf(leaf, sizeof leaf), completed);
    for (uint32_t height = CR_TILE_HEIGHT; height < heights; height += CR_TILE_HEIGHT) {
        struct cr_subtree_root *list =
            reallocarray(subtrees->list, subtrees->count + 1, sizeof *list);
        if (!list) return;
        list[subtrees->count++] =
            (struct cr_subtree_root){height, chain->log.size >> height, completed[height]};
        subtrees->list = list;
    }
}

void cr_summaries_add(struct cr_summaries *chain, const struct cr_history_item *item)
{
    if (item->is_tx)
        add_tx(chain, item);
    else
        (void)end_commit(chain, item);
}

/* ---- what items leave out ---- */

static struct cr_block_context context_of(const struct cr_summaries *chain)
{
    return (struct cr_block_context){.commit = chain->last.index + 1,
                                     .timestamp_ms = chain->last.timestamp_ms,
                                     .state_root = chain->last.top};
}

static void advance(struct cr_block_context *context, const struct cr_history_item *item)
{
    context->timestamp_ms = item->timestamp_ms;
    context->txs_count++;
    if (item->is_tx) return;
    context->commit++;
    context->state_root = item->state_root;
    context->txs_count = 0;
}

/* ---- writing ---- */

void cr_block_begin(struct cr_block_writer *block, uint8_t *bytes, const struct cr_summaries *chain)
{
    *block = (struct cr_block_writer){cr_writer_of(bytes, CR_BLOCK_BYTES_MAX), context_of(chain)};
    cr_summary_encode(&chain->last, bytes);
    block->out.position = CR_SUMMARY_BYTES;
    cr_write_hash(&block->out, &chain->effects);
    cr_write_le(&block->out, chain->log.size, 8);
    for (uint32_t i = 0; i < cr_tlog_roots_count(chain->log.size); i++)
        cr_write_hash(&block->out, &chain->log.roots[i]);
}

static void write_flags(struct cr_block_writer *block, uint32_t flags,
                        const struct cr_history_item *item)
{
    const uint64_t delay_ms = item->timestamp_ms - block->context.timestamp_ms;
    if (delay_ms > 0) flags |= delay_ms <= UINT16_MAX ? HAS_DELAY : HAS_TIME;
    if (item->movements.count > 0) flags |= HAS_MOVEMENTS;
    cr_write_le(&block->out, flags, 1);
    if (flags & HAS_DELAY) cr_write_le(&block->out, delay_ms, 2);
    if (flags & HAS_TIME) cr_write_le(&block->out, item->timestamp_ms, 8);
    if (!(flags & HAS_MOVEMENTS)) return;
    cr_write_le(&block->out, item->movements.count, 2);
    cr_write_bytes(&block->out, item->movements.bytes, cr_movements_bytes(item->movements));
}

static void write_tx(struct cr_block_writer *block, const struct cr_history_item *item)
{
    write_flags(block, item->tx.signature ? IS_TX : IS_TX | IS_PROPOSAL, item);
    cr_write_le(&block->out, item->position, 4);
    cr_write_le(&block->out, item->result, 1);
    cr_write_le(&block->out, item->tx.bytes_count, 4);
    cr_write_bytes(&block->out, cr_tx_bytes(&item->tx), item->tx.bytes_count);
    cr_write_bytes(&block->out, item->ops, item->tx.ops_count);
    CR_ASSERT(item->tx.has_trace == (item->trace.count > 0));
    if (!item->tx.has_trace) return;
    cr_write_le(&block->out, item->trace.count, 2);
    cr_write_bytes(&block->out, item->trace.bytes, item->trace.count);
}

/* The results follow only if all transactions of the commit ran and are in this block. */
static void write_end(struct cr_block_writer *block, struct cr_summaries *chain,
                      const struct cr_history_item *item)
{
    uint32_t flags = end_commit(chain, item) ? 0 : HAS_EFFECTS;
    if (!cr_hash_equal(&item->state_root, &block->context.state_root)) flags |= HAS_ROOT;
    if (item->txs_count != block->context.txs_count) flags |= HAS_RESULTS;
    write_flags(block, flags, item);
    cr_write_hash(&block->out, &item->digest);
    if (flags & HAS_ROOT) cr_write_hash(&block->out, &item->state_root);
    if (flags & HAS_RESULTS) {
        cr_write_le(&block->out, item->txs_count, 4);
        cr_write_hash(&block->out, &chain->last.results);
    }
    if (flags & HAS_EFFECTS) cr_write_hash(&block->out, &chain->effects);
}

void cr_block_add(struct cr_block_writer *block, struct cr_summaries *chain,
                  const struct cr_history_item *item)
{
    CR_ASSERT(item->commit == block->context.commit && block->out.position < CR_BLOCK_BYTES);
    if (item->is_tx) {
        add_tx(chain, item);
        write_tx(block, item);
    } else {
        write_end(block, chain, item);
    }
    advance(&block->context, item);
}

/* ---- reading ---- */

bool cr_block_open(struct cr_block_reader *block, const uint8_t *bytes, size_t count,
                   struct cr_summaries *start)
{
    struct cr_reader in = cr_reader_of(bytes, count);
    const uint8_t *summary = cr_read_bytes(&in, CR_SUMMARY_BYTES);
    *start = (struct cr_summaries){.effects = cr_read_hash(&in)};
    start->log.size = cr_read_le(&in, 8);
    for (uint32_t i = 0; i < cr_tlog_roots_count(start->log.size); i++)
        start->log.roots[i] = cr_read_hash(&in);
    if (in.bad || cr_summary_decode(summary, CR_SUMMARY_BYTES, &start->last) != CR_OK) return false;
    cr_hasher_init(&start->results);
    *block = (struct cr_block_reader){in, context_of(start)};
    return start->log.size < INT64_MAX && start->last.index < INT64_MAX;
}

static bool read_tx(struct cr_reader *in, uint32_t flags, struct cr_history_item *out)
{
    out->position = (uint32_t)cr_read_le(in, 4);
    const uint64_t result = cr_read_le(in, 1), count = cr_read_le(in, 4);
    const uint8_t *bytes = cr_read_bytes(in, count);
    if (in->bad || (flags & ~(uint32_t)TX_FLAGS) || out->position > CR_POSITION_MAX) return false;
    const enum cr_err err = flags & IS_PROPOSAL ? cr_tx_decode_unsigned(bytes, count, &out->tx)
                                                : cr_tx_decode(bytes, count, &out->tx);
    out->result = (enum cr_result)result;
    out->ops = cr_read_bytes(in, out->tx.ops_count);
    if (err != CR_OK || !out->tx.has_trace) return err == CR_OK;
    out->trace.count = (uint32_t)cr_read_le(in, 2);
    out->trace.bytes = cr_read_bytes(in, out->trace.count);
    return !in->bad && cr_trace_is_valid(out->trace, &out->tx);
}

static bool read_end(struct cr_block_reader *block, uint32_t flags, struct cr_history_item *out)
{
    struct cr_reader *in = &block->in;
    out->digest = cr_read_hash(in);
    out->state_root = flags & HAS_ROOT ? cr_read_hash(in) : block->context.state_root;
    out->txs_count = block->context.txs_count;
    if (flags & HAS_RESULTS) {
        out->txs_count = (uint32_t)cr_read_le(in, 4);
        out->results = cr_read_hash(in);
    }
    if (flags & HAS_EFFECTS) out->effects = cr_read_hash(in);
    return !(flags & ~(uint32_t)END_FLAGS);
}

enum cr_err cr_block_next(struct cr_block_reader *block, struct cr_history_item *out)
{
    struct cr_reader *in = &block->in;
    if (in->position == in->count) return CR_ERR_NOT_FOUND;
    const uint32_t flags = (uint32_t)cr_read_le(in, 1);
    *out = (struct cr_history_item){.commit = block->context.commit,
                                    .timestamp_ms = block->context.timestamp_ms,
                                    .is_tx = flags & IS_TX};
    if (flags & HAS_DELAY) out->timestamp_ms += cr_read_le(in, 2);
    if (flags & HAS_TIME) out->timestamp_ms = cr_read_le(in, 8);
    if (flags & HAS_MOVEMENTS) out->movements = cr_movements_read(in, cr_read_le(in, 2));
    if (!(out->is_tx ? read_tx(in, flags, out) : read_end(block, flags, out)) || in->bad)
        return CR_ERR_MALFORMED;
    advance(&block->context, out);
    return CR_OK;
}
