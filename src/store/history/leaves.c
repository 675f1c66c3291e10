/* SPDX-License-Identifier: Apache-2.0 */
#include "store/history/leaves.h"

#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "os/clock.h"
#include "store/history/history_internal.h"
#include "store/history/tiles.h"
#include "wire/features.h"

enum {
    NODES_LOG2 = 16,
    PIECES = 4093,
    MARKS = 512,
    MARK_ITEMS = 32,  /* between two marks, at least */
    NEAR_LEAVES = 64, /* a walk over so many is quicker than a search in the history */
};

/* Where a walk can begin. */
struct mark {
    struct cr_place next; /* commit 0: none */
    struct cr_tlog edge;  /* of the leaves before it */
};

struct cr_leaves {
    struct cr_replay *replay;
    uint64_t until_us;
    struct cr_ledger_head head;
    struct {
        struct node {
            uint64_t name; /* 0: none */
            struct cr_hash hash;
        } nodes[1 << NODES_LOG2];
        struct piece {
            uint64_t file, first_leaf;
            bool has_leaves;
        } pieces[PIECES];
        struct mark marks[MARKS]; /* a ring */
        uint32_t marks_count;
    } cache;
};

/* The first leaf that has reached this index or this place. */
struct goal {
    uint64_t index;
    struct cr_place place;
};

/* ---- the cache of nodes ---- */

static uint64_t name_of(uint32_t height, uint64_t index)
{
    return (2 * index + 1) << height;
}

static struct node *slot_of(struct cr_leaves *leaves, uint64_t name)
{
    return &leaves->cache.nodes[name * UINT64_C(0x9e3779b97f4a7c15) >> (64 - NODES_LOG2)];
}

static void remember(struct cr_leaves *leaves, uint32_t height, uint64_t index,
                     const struct cr_hash *hash)
{
    const uint64_t name = name_of(height, index);
    *slot_of(leaves, name) = (struct node){name, *hash};
}

static void remember_edge(struct cr_leaves *leaves, const struct cr_tlog *edge)
{
    const struct cr_hash *root = edge->roots;
    for (uint32_t height = CR_TLOG_ROOTS_MAX; height-- > 0;)
        if (edge->size >> height & 1) remember(leaves, height, (edge->size >> height) - 1, root++);
}

/* ---- where to begin ---- */

static void consider(const struct mark *mark, const struct goal *goal, struct mark *best)
{
    if (mark->edge.size <= goal->index && !cr_place_is_before(goal->place, mark->next) &&
        cr_place_is_before(best->next, mark->next))
        *best = *mark;
}

static void consider_head(const struct cr_leaves *leaves, uint64_t commit, const struct goal *goal,
                          struct mark *best)
{
    struct cr_ledger_head head;
    if (commit >= best->next.commit &&
        cr_state_reader_old_head(leaves->replay->walk.reader, commit, &head))
        consider(&(struct mark){{commit + 1, 0}, head.log}, goal, best);
}

/* Of a commit in the log; 0 if it cannot be read. */
static uint32_t read_protocol(const struct cr_leaves *leaves, uint64_t commit)
{
    struct cr_commit_walk *walk = &leaves->replay->walk;
    struct cr_commit_row row;
    struct cr_commit_view view;
    struct cr_entry_committee committee;
    const bool is_read =
        cr_state_reader_commit(walk->reader, commit, &row) &&
        cr_commit_walk_record(walk, &row, &view) == CR_OK &&
        cr_validators_stakes(leaves->replay->cursor.history->genesis,
                             cr_state_reader_state(walk->reader), view.head.epoch, &committee);
    return is_read ? committee.protocol : 0;
}

/* Protocol 1 has no leaves and stores no heads. Its history is written only after its end, which
 * can take many epochs. So this searches the log for the first commit after it. */
static void consider_protocol_change(const struct cr_leaves *leaves, const struct goal *goal,
                                     struct mark *best)
{
    const uint64_t floor = cr_log_floor(leaves->replay->walk.log).commit;
    uint64_t before = floor, after = leaves->head.epoch.index + 1;
    while (before + 1 < after) {
        const uint64_t middle = before + (after - before) / 2;
        const uint32_t protocol = read_protocol(leaves, middle);
        if (protocol == 0) return;
        if (cr_protocol_has(protocol, CR_FEATURE_SUMMARIES))
            after = middle;
        else
            before = middle;
    }
    if (before > floor) consider(&(struct mark){.next = {after, 0}}, goal, best);
}

/* Of the open piece. */
static enum cr_err read_mark(struct cr_history_cursor *cursor, uint32_t block, struct mark *out)
{
    struct cr_history_item first;
    enum cr_err err = cr_piece_load(cursor->piece, block);
    cursor->has_item = false;
    if (err == CR_OK) err = cr_piece_next(cursor->piece, &first);
    if (err != CR_OK) return cr_history_cursor_fail(cursor, err);
    *out = (struct mark){{first.commit, first.is_tx ? first.position : CR_COMMIT_END},
                         cursor->piece->start.log};
    return CR_OK;
}

/* Of the first piece from this commit on. It has summaries for all commits or for none. Its edges
 * are right if its first commit leads to its digest. */
static enum cr_err describe_piece(struct cr_leaves *leaves, uint64_t commit,
                                  struct cr_commit_range *range, struct piece *out)
{
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = leaves->replay->cursor.history, .chain = &chain};
    struct cr_piece_entry entry;
    struct mark first = {0};
    commit = cr_history_next(cursor.history, commit);
    if (!cr_history_find(cursor.history, commit, &entry)) return CR_ERR_NOT_FOUND;
    struct piece *known = &leaves->cache.pieces[entry.range.first % PIECES];
    enum cr_err err = CR_OK;
    if (known->file != entry.file) {
        err = cr_history_cursor_open(&cursor, commit);
        if (err == CR_OK) err = read_mark(&cursor, 0, &first);
        if (err == CR_OK) err = cr_history_seek(&cursor, first.next.commit, CR_COMMIT_END);
        if (err == CR_OK)
            *known = (struct piece){entry.file, first.edge.size, cr_summaries_are_whole(&chain)};
        cr_history_cursor_close(&cursor);
    }
    *range = entry.range;
    *out = *known;
    return err;
}

/* A commit of the last readable piece that begins before the goal; 0: there is none. */
static uint64_t find_piece(struct cr_leaves *leaves, const struct goal *goal, uint64_t newest)
{
    uint64_t low = cr_history_next(leaves->replay->cursor.history, 1), found = 0;
    uint64_t high = cr_min(newest, goal->place.commit), probe = high;
    while (low <= high) {
        struct cr_commit_range range = {probe, probe};
        struct piece piece;
        enum cr_err err = describe_piece(leaves, probe, &range, &piece);
        while (err == CR_ERR_CORRUPT && range.last < high)
            err = describe_piece(leaves, range.last + 1, &range, &piece);
        if (err != CR_OK || range.first > high ||
            (piece.has_leaves && piece.first_leaf > goal->index)) {
            high = cr_min(probe, range.first) - 1;
        } else {
            found = piece.has_leaves ? range.last : 0;
            low = range.last + 1;
        }
        probe = low + (high - low) / 2;
    }
    return found;
}

static void consider_history(struct cr_leaves *leaves, const struct goal *goal, struct mark *best)
{
    struct cr_history_cursor *cursor = &leaves->replay->cursor;
    struct cr_history_stats stats;
    cr_history_stats(cursor->history, &stats);
    consider_head(leaves, stats.newest, goal, best); /* the way to it may lead through a gap */
    if (best->next.commit > stats.newest) return;
    const uint64_t commit = find_piece(leaves, goal, stats.newest);
    if (commit == 0 || cr_history_cursor_open(cursor, commit) != CR_OK) return;
    uint32_t low = 0,
             end = cr_piece_find(cursor->piece, goal->place.commit, goal->place.position) + 1;
    for (uint32_t block = end - 1; low < end; block = low + (end - low) / 2) {
        struct mark mark = {0};
        if (read_mark(cursor, block, &mark) != CR_OK) return;
        consider(&mark, goal, best);
        if (mark.edge.size > goal->index)
            end = block;
        else
            low = block + 1;
    }
}

static struct mark find_start(struct cr_leaves *leaves, const struct goal *goal)
{
    const uint64_t floor = cr_history_floor(leaves->replay->cursor.history);
    struct mark best = {0};
    for (uint32_t i = 1; i <= cr_min(leaves->cache.marks_count, MARKS); i++) {
        const struct mark *mark = &leaves->cache.marks[(leaves->cache.marks_count - i) % MARKS];
        if (mark->next.commit > floor) consider(mark, goal, &best);
    }
    consider_head(leaves, leaves->head.epoch.index, goal, &best);
    consider_head(leaves, cr_log_floor(leaves->replay->walk.log).commit, goal, &best);
    if (best.next.commit == 0 || goal->index - best.edge.size > NEAR_LEAVES)
        consider_history(leaves, goal, &best);
    if (best.next.commit == 0) consider_protocol_change(leaves, goal, &best);
    return best;
}

/* ---- walking ---- */

struct walk {
    struct cr_leaves *leaves;
    struct goal goal;
    uint32_t count, done; /* of the leaves from the goal on */
    uint8_t *out;         /* gets them, if it is not NULL */
    struct mark at;
    uint32_t unmarked; /* items */
    /* of the last leaf */
    struct cr_history_item item;
    struct cr_tlog before;
    struct cr_hash completed[CR_TLOG_ROOTS_MAX];
};

static void leave_mark(struct walk *walk)
{
    struct cr_leaves *leaves = walk->leaves;
    leaves->cache.marks[leaves->cache.marks_count++ % MARKS] = walk->at;
    walk->unmarked = 0;
}

static bool add_leaf(void *context, const struct cr_history_item *item)
{
    struct walk *walk = context;
    const uint64_t index = walk->at.edge.size;
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    walk->unmarked++;
    if (!item->is_tx) return true;
    walk->at.next.position = item->position;
    if (walk->unmarked >= MARK_ITEMS) leave_mark(walk);
    const bool is_wanted =
        index >= walk->goal.index || !cr_place_is_before(walk->at.next, walk->goal.place);
    if (is_wanted) walk->before = walk->at.edge;
    cr_history_item_leaf(item, leaf);
    const uint32_t heights =
        cr_tlog_push(&walk->at.edge, cr_tlog_hash_leaf(leaf, sizeof leaf), walk->completed);
    for (uint32_t height = 0; height < heights; height++)
        remember(walk->leaves, height, index >> height, &walk->completed[height]);
    if (!is_wanted) return true;
    if (walk->out) memcpy(walk->out + walk->done * sizeof leaf, leaf, sizeof leaf);
    walk->item = *item;
    return ++walk->done < walk->count;
}

static enum cr_err run(struct walk *walk)
{
    struct cr_leaves *leaves = walk->leaves;
    walk->at = find_start(leaves, &walk->goal);
    if (walk->at.next.commit == 0) return CR_ERR_NOT_FOUND;
    remember_edge(leaves, &walk->at.edge);
    while (walk->at.next.commit <= leaves->head.index) {
        const enum cr_err err = cr_replay_commit(leaves->replay, walk->at.next, add_leaf, walk);
        if (err != CR_OK) return err == CR_ERR_EXISTS ? CR_OK : err;
        walk->at.next = (struct cr_place){walk->at.next.commit + 1, 0};
        if (walk->done > 0 || cr_now_us() < leaves->until_us) continue;
        leave_mark(walk);
        return CR_ERR_BUSY;
    }
    return CR_ERR_NOT_FOUND;
}

static enum cr_err find_one(struct cr_leaves *leaves, struct goal goal, struct cr_tlog *before,
                            struct cr_history_item *out)
{
    struct walk walk = {.leaves = leaves, .goal = goal, .count = 1};
    const enum cr_err err = run(&walk);
    *before = walk.before;
    *out = walk.item;
    return err;
}

enum cr_err cr_leaves_find(struct cr_leaves *leaves, struct cr_place place, struct cr_tlog *before,
                           struct cr_history_item *out)
{
    struct cr_commit_range range;
    struct piece piece;
    if (describe_piece(leaves, place.commit, &range, &piece) == CR_OK && !piece.has_leaves)
        return CR_ERR_PROTOCOL;
    const enum cr_err err = find_one(leaves, (struct goal){UINT64_MAX, place}, before, out);
    if (err != CR_ERR_NOT_FOUND) return err;
    /* The commits of protocol 1 may not be in a piece yet. */
    const uint32_t protocol = read_protocol(leaves, place.commit);
    const bool has_no_leaves = protocol != 0 && !cr_protocol_has(protocol, CR_FEATURE_SUMMARIES);
    return has_no_leaves ? CR_ERR_PROTOCOL : err;
}

enum cr_err cr_leaves_at(struct cr_leaves *leaves, uint64_t index, struct cr_tlog *before,
                         struct cr_history_item *out)
{
    return find_one(leaves, (struct goal){index, {UINT64_MAX, 0}}, before, out);
}

enum cr_err cr_leaves_read(struct cr_leaves *leaves, uint64_t first, uint32_t count, uint8_t *out)
{
    return run(&(struct walk){
        .leaves = leaves, .goal = {first, {UINT64_MAX, 0}}, .count = count, .out = out});
}

enum cr_err cr_leaves_subtree(struct cr_leaves *leaves, uint32_t height, uint64_t index,
                              struct cr_hash *out)
{
    const struct node *node = slot_of(leaves, name_of(height, index));
    *out = node->hash;
    if (node->name == name_of(height, index)) return CR_OK;
    struct walk walk = {
        .leaves = leaves, .goal = {((index + 1) << height) - 1, {UINT64_MAX, 0}}, .count = 1};
    enum cr_err err = run(&walk);
    *out = walk.completed[height];
    if (err != CR_ERR_NOT_FOUND || height < CR_TILE_HEIGHT) return err;
    /* Its last leaf is pruned, or in a gap. */
    if (height % CR_TILE_HEIGHT == 0)
        return cr_tiles_get(leaves->replay->cursor.history, height, index, out) ? CR_OK : err;
    struct cr_hash left, right;
    err = cr_leaves_subtree(leaves, height - 1, 2 * index + 1, &right);
    if (err == CR_OK) err = cr_leaves_subtree(leaves, height - 1, 2 * index, &left);
    if (err == CR_OK) *out = cr_tlog_hash_node(&left, &right);
    return err;
}

/* ---- paths ---- */

struct proving {
    struct cr_leaves *leaves;
    const struct cr_tlog *before;
};

/* Siblings on the left are in the edge, so their commits may be pruned. */
static enum cr_err find_sibling(void *context, uint32_t height, uint64_t index, struct cr_hash *out)
{
    const struct proving *p = context;
    if (index << height >= p->before->size) return cr_leaves_subtree(p->leaves, height, index, out);
    *out = p->before->roots[cr_tlog_roots_count(index)];
    return CR_OK;
}

enum cr_err cr_leaves_prove(struct cr_leaves *leaves, const struct cr_tlog *before, uint64_t size,
                            struct cr_tlog_path *out)
{
    out->index = before->size;
    return cr_tlog_prove(&(struct cr_tlog_source){find_sibling, &(struct proving){leaves, before}},
                         size, out);
}

void cr_leaves_begin(struct cr_leaves *leaves, uint64_t until_us)
{
    leaves->until_us = until_us;
    CR_ASSERT(cr_state_reader_head(leaves->replay->walk.reader, &leaves->head));
}

void cr_leaves_forget(struct cr_leaves *leaves)
{
    memset(&leaves->cache, 0, sizeof leaves->cache);
}

struct cr_leaves *cr_leaves_new(struct cr_replay *replay)
{
    struct cr_leaves *leaves = calloc(1, sizeof *leaves);
    if (leaves) leaves->replay = replay;
    return leaves;
}
