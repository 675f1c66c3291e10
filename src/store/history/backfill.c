/* SPDX-License-Identifier: Apache-2.0 */
/* backfill.c: the items of a provider are written again by this node. So a piece has the same bytes
 * whoever sent it, and ends where this node needs it to. */
#include "store/history/backfill.h"

#include <stdlib.h>

#include "ledger/staking/economy.h"
#include "store/history/history_internal.h"
#include "store/history/tiles.h"
#include "wire/features.h"

/* What a provider may use for one piece. Both double after a run in which one needed more. */
enum {
    PIECE_US = 10 * 1000 * 1000,
    PIECE_BYTES = 64 * 1024 * 1024,
    DOUBLINGS_MAX = 8,
    RIM_US = 2 * 1000 * 1000,
};

#define DAY_US (UINT64_C(24) * 60 * 60 * 1000 * 1000)

enum outcome {
    GOES_ON,
    PROVEN,
    PROVEN_IN_PART, /* no digest covers signatures and movements */
    UNPROVEN,       /* it counts if more than F stake sends the same */
    REFUSED,
    TOO_SLOW,
    TOO_LONG, /* its piece, which says nothing against the provider */
    FORGED,
};

/* One piece from one provider. */
struct transfer {
    uint32_t peer;
    struct cr_gap gap;
    struct cr_hash anchor; /* the effects digest at the end of the gap; zero: not known */
    uint64_t commit;       /* of the open request */
    uint32_t block;
    bool has_chain, is_start_proven;
    struct cr_summaries chain;      /* until the gap begins */
    struct cr_piece_writer *writer; /* from then on */
    enum cr_signatures signatures;
    uint32_t txs_count; /* that wait to be verified together */
    struct cr_tx txs[CR_TX_MANY];
};

struct cr_backfill {
    struct cr_history *history;
    struct cr_state_reader *reader;
    struct cr_backfill_io io;
    struct cr_authors forgers;   /* they are not asked again */
    struct cr_authors slow;      /* they are asked last */
    struct cr_authors partial;   /* they have proven this gap in part */
    struct cr_authors refusers;  /* they do not have it, or only unconfirmed */
    struct cr_authors consulted; /* they were asked to confirm the unconfirmed pieces */
    struct cr_authors stalled;   /* they were too slow for this gap, or to confirm a piece */
    uint64_t consulted_day;
    uint32_t source; /* of the transfer, as for cr_history_add */
    bool has_economy;
    bool needs_more;   /* time or bytes, for this gap */
    bool needs_longer; /* pieces, likewise */
    /* They are separate, or a silent peer would get more time because others have long pieces. */
    uint32_t doublings, length_doublings;
    uint32_t turn;
    uint64_t rim_floor;    /* from this commit on, the upper tiles are whole */
    uint64_t rim_failures; /* runs since then */
    uint64_t latest_first; /* of the unproven pieces that were sent for this gap */
    struct transfer transfer;
    struct cr_hash digests[CR_VALIDATORS_MAX]; /* of what each has sent for this gap */
};

/* ---- one transfer ---- */

static struct cr_summaries *chain_of(struct transfer *t)
{
    return t->writer ? &t->writer->chain : &t->chain;
}

/* Without this check a provider could hide the first transactions in the edge of the tree. The last
 * commit of protocol 1 has no summary, but its tree is empty. */
static bool is_start_proven(const struct cr_backfill *b, const struct cr_summaries *start)
{
    const struct cr_ledger_head head = {.index = start->last.index,
                                        .txs_count = start->last.txs_count};
    struct cr_summaries empty;
    cr_summaries_begin(&empty, &head);
    return cr_summaries_are_whole(start) ||
           (!cr_protocol_has(b->history->genesis->protocol, CR_FEATURE_SUMMARIES) &&
            start->log.size == 0 && memcmp(&start->last, &empty.last, sizeof empty.last) == 0);
}

static void verify_signatures(struct cr_backfill *b, struct transfer *t)
{
    if (t->txs_count == 0) return;
    const enum cr_signatures verdict = b->io.verify(b->io.context, t->txs, t->txs_count);
    if (verdict > t->signatures) t->signatures = verdict;
    t->txs_count = 0;
}

static enum outcome judge(const struct cr_backfill *b, const struct transfer *t)
{
    const struct cr_summaries *chain = &t->writer->chain;
    if (cr_hash_is_zero(&t->anchor)) return UNPROVEN;
    if (!cr_hash_equal(&t->anchor, &chain->effects)) return FORGED;
    if (chain->is_broken || !t->is_start_proven) return UNPROVEN;
    const bool may_have_movements = b->has_economy || t->writer->has_movements;
    return t->signatures == CR_SIGNATURES_VALID && !may_have_movements ? PROVEN : PROVEN_IN_PART;
}

/* False: out of memory. */
static bool take_item(struct cr_backfill *b, struct transfer *t, const struct cr_history_item *item)
{
    if (item->commit < t->gap.range.first) {
        cr_summaries_add(&t->chain, item);
        return true;
    }
    if (!t->writer) {
        t->is_start_proven = is_start_proven(b, &t->chain);
        t->writer = cr_piece_create(&b->history->folder, "fetching", &t->chain);
        if (!t->writer) return false;
    }
    cr_piece_add(t->writer, item);
    if (item->is_tx) t->txs[t->txs_count++] = item->tx;
    if (t->txs_count == CR_TX_MANY) verify_signatures(b, t);
    return true;
}

static bool is_complete(const struct transfer *t)
{
    return t->writer && t->writer->chain.last.index == t->gap.range.last;
}

/* Limits delete whole pieces, so a long one would take younger commits with it. */
static bool is_overlong(const struct cr_backfill *b, const struct transfer *t)
{
    return t->writer && !t->gap.is_repair && t->writer->position == 0 &&
           t->writer->bytes >= (uint64_t)b->history->options.piece_bytes << b->length_doublings;
}

static enum outcome take_block(struct cr_backfill *b, struct transfer *t, struct cr_reader *answer)
{
    struct cr_block_reader block;
    struct cr_history_item item;
    struct cr_summaries start;
    const size_t count = cr_read_le(answer, 4);
    const uint8_t *bytes = cr_read_bytes(answer, count);
    if (!bytes || !cr_block_open(&block, bytes, count, &start)) return FORGED;
    if (!t->has_chain && start.last.index >= t->commit) return FORGED;
    if (!t->has_chain) t->chain = start;
    t->has_chain = true;
    while (!is_complete(t)) {
        const enum cr_err err = cr_block_next(&block, &item);
        if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? GOES_ON : FORGED;
        const uint64_t next = chain_of(t)->last.index + 1;
        if (item.commit > next) return FORGED;
        if (is_overlong(b, t)) return TOO_LONG;
        /* The provider's pieces may overlap. */
        if (item.commit == next && !take_item(b, t, &item)) return REFUSED;
    }
    return GOES_ON;
}

static void ask(const struct cr_backfill *b, const struct transfer *t, uint32_t block)
{
    b->io.request(b->io.context, t->peer, t->commit, block, b->source == CR_PIECE_RELAYED);
}

static enum outcome take_answer(struct cr_backfill *b, struct transfer *t, struct cr_reader *answer)
{
    enum outcome outcome = GOES_ON;
    const uint32_t next = (uint32_t)cr_read_le(answer, 4);
    if (answer->bad) return REFUSED;
    if (next != 0 && next <= t->block) return FORGED;
    t->block = next;
    if (next != 0) ask(b, t, next); /* it works meanwhile */
    while (outcome == GOES_ON && !is_complete(t) && answer->position < answer->count)
        outcome = take_block(b, t, answer);
    if (outcome != GOES_ON) return outcome;
    verify_signatures(b, t);
    if (t->signatures == CR_SIGNATURES_FORGED) return FORGED;
    if (is_complete(t)) return judge(b, t);
    if (next != 0) return GOES_ON;
    if (chain_of(t)->last.index < t->commit) return FORGED; /* the piece ends too early */
    t->commit = chain_of(t)->last.index + 1;
    ask(b, t, 0);
    return GOES_ON;
}

static void end_transfer(struct cr_backfill *b)
{
    cr_piece_writer_free(b->transfer.writer);
    b->transfer.writer = NULL;
}

/* Leaves the piece in b->transfer.writer. */
static enum outcome transfer(struct cr_backfill *b, uint32_t peer, const struct cr_gap *gap,
                             const struct cr_hash *anchor)
{
    const struct cr_files *files = b->history->options.io;
    const uint64_t began_us = files->now_us(files->context);
    const uint64_t until_us = began_us + ((uint64_t)PIECE_US << b->doublings);
    struct transfer *t = &b->transfer;
    struct cr_reader answer;
    enum outcome outcome = GOES_ON;
    end_transfer(b);
    const uint64_t bytes_max = cr_min((uint64_t)PIECE_BYTES << b->doublings,
                                      files->free_bytes(files->context, b->history->folder.fd) / 4);
    *t = (struct transfer){.peer = peer, .gap = *gap, .anchor = *anchor};
    t->commit = gap->is_repair ? gap->range.first : gap->range.last;
    ask(b, t, 0);
    for (uint64_t bytes = 0; outcome == GOES_ON; bytes += answer.count) {
        if (bytes > bytes_max || !b->io.await(b->io.context, until_us, &answer)) return TOO_SLOW;
        outcome = take_answer(b, t, &answer);
    }
    if (files->now_us(files->context) > began_us + PIECE_US / 4) cr_authors_add(&b->slow, peer);
    return outcome;
}

/* ---- one piece ---- */

/* Providers take turns, so that each gives a share. CR_VALIDATORS_MAX: none is left. */
static uint32_t choose_peer(struct cr_backfill *b, const struct cr_authors *asked)
{
    struct cr_authors left = cr_authors_without(b->io.peers(b->io.context), asked);
    const struct cr_authors quick = cr_authors_without(left, &b->slow);
    if (!cr_authors_is_empty(&quick)) left = quick;
    if (cr_authors_is_empty(&left)) return CR_VALIDATORS_MAX;
    do
        b->turn = (b->turn + 1) % CR_VALIDATORS_MAX;
    while (!cr_authors_has(&left, b->turn));
    return b->turn;
}

static bool is_confirmed(struct cr_backfill *b, uint32_t peer)
{
    struct cr_authors same = {0};
    b->digests[peer] = cr_piece_digest(b->transfer.writer);
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX; i++)
        if (cr_hash_equal(&b->digests[i], &b->digests[peer])) cr_authors_add(&same, i);
    return b->io.has_correct(b->io.context, &same);
}

/* Asks all peers but `asked`. True: b->transfer.writer has a piece that counts. `follows`: the
 * others are asked for just the commits that the first one has sent, wherever their pieces end. */
static bool fetch_from_others(struct cr_backfill *b, struct cr_gap gap,
                              const struct cr_hash *anchor, struct cr_authors asked, bool follows)
{
    b->source = CR_FROM_PEERS;
    for (uint32_t peer; (peer = choose_peer(b, &asked)) < CR_VALIDATORS_MAX;) {
        const enum outcome outcome = transfer(b, peer, &gap, anchor);
        cr_authors_add(&asked, peer);
        if (outcome == PROVEN || (outcome <= UNPROVEN && is_confirmed(b, peer))) return true;
        if (outcome <= UNPROVEN) {
            b->latest_first = cr_max(b->latest_first, b->transfer.writer->first);
            if (follows) gap = (struct cr_gap){{b->transfer.writer->first, gap.range.last}, true};
        }
        if (outcome == PROVEN_IN_PART) cr_authors_add(&b->partial, peer);
        if (outcome == REFUSED) cr_authors_add(&b->refusers, peer);
        if (outcome == TOO_SLOW) cr_authors_add(&b->slow, peer);
        if (outcome == TOO_SLOW || outcome == TOO_LONG) cr_authors_add(&b->stalled, peer);
        b->needs_longer = b->needs_longer || outcome == TOO_LONG;
        b->needs_more = b->needs_more || (outcome == TOO_SLOW && b->transfer.has_chain);
        if (outcome != FORGED) continue;
        cr_authors_add(&b->forgers, peer);
        b->io.on_forged(b->io.context, peer);
    }
    return false;
}

static bool fetch(struct cr_backfill *b, const struct cr_gap *gap, const struct cr_hash *anchor,
                  bool follows)
{
    memset(b->digests, 0, sizeof b->digests);
    return fetch_from_others(b, *gap, anchor, cr_authors_or(b->forgers, &b->stalled), follows);
}

/* What a peer passes on unconfirmed is not its own word, so it counts as no vote later. */
static bool fetch_from_one(struct cr_backfill *b, const struct cr_gap *gap,
                           const struct cr_hash *anchor, bool is_relayed)
{
    for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++) {
        if (!cr_authors_has(is_relayed ? &b->refusers : &b->partial, peer)) continue;
        b->source = is_relayed ? CR_PIECE_RELAYED : peer;
        const enum outcome outcome = transfer(b, peer, gap, anchor);
        if (outcome == PROVEN) b->source = CR_FROM_PEERS;
        if (outcome < UNPROVEN) return true;
    }
    return false;
}

/* A peer may have less than the first one has sent, but their common part can be confirmed. What
 * cannot be verified is taken from a single provider only after that. */
static bool fetch_end(struct cr_backfill *b, const struct cr_gap *gap, const struct cr_hash *anchor)
{
    b->latest_first = 0;
    b->needs_more = b->needs_longer = false;
    b->partial = b->refusers = b->stalled = (struct cr_authors){0};
    if (fetch(b, gap, anchor, true)) return true;
    const uint64_t first = b->latest_first;
    const struct cr_authors others = cr_authors_without(b->io.peers(b->io.context), &b->refusers);
    if (first > 0 && !gap->is_repair &&
        fetch_from_others(b, *gap, anchor, cr_authors_or(others, &b->forgers), false))
        return true;
    const struct cr_gap common = {.range = {b->latest_first, gap->range.last}};
    if (common.range.first > first && fetch(b, &common, anchor, false)) return true;
    b->doublings += b->needs_more && b->doublings < DOUBLINGS_MAX;
    b->length_doublings += b->needs_longer && b->length_doublings < DOUBLINGS_MAX;
    return fetch_from_one(b, gap, anchor, false) || fetch_from_one(b, gap, anchor, true);
}

/* ---- all gaps ---- */

static bool is_wanted(struct cr_history *h, const struct cr_gap *gap)
{
    if (gap->is_repair || gap->range.last > cr_log_floor(h->log).commit) return true;
    pthread_mutex_lock(&h->lock);
    const struct cr_history_limits limits = h->limits;
    const bool has_room = h->bytes < limits.bytes;
    pthread_mutex_unlock(&h->lock);
    return has_room && !cr_history_is_older(h, gap->range.last, limits.since_ms);
}

bool cr_backfill_wants_older(struct cr_history *history)
{
    const uint64_t floor = cr_history_floor(history);
    struct cr_gap gap;
    return cr_history_gap_for_peers(history, floor + 1, &gap) && is_wanted(history, &gap);
}

static void set_settled(struct cr_history *h, bool is_settled)
{
    pthread_mutex_lock(&h->lock);
    h->is_settled = is_settled;
    pthread_mutex_unlock(&h->lock);
}

/* True if the state cannot be read. */
static bool has_economy(const struct cr_backfill *b)
{
    if (cr_state_reader_begin(b->reader) != CR_OK) return true;
    const uint64_t since =
        cr_economy_get(b->history->genesis, cr_state_reader_state(b->reader)).since;
    return cr_state_reader_end(b->reader) != CR_OK || since > 0;
}

/* Shrinks the gap to what was fetched. CR_ERR_NOT_FOUND: no peer has it. */
static enum cr_err fill(struct cr_backfill *b, struct cr_gap *gap, struct cr_backfill_result *out,
                        struct cr_store_failure *failure)
{
    struct cr_hash anchor;
    enum cr_err err = cr_history_anchor(b->history, b->reader, gap->range.last, &anchor);
    if (err != CR_OK)
        return cr_store_fail(failure, err, "cannot read '%s': %s", b->history->path,
                             cr_err_text(err));
    if (!fetch_end(b, gap, &anchor)) return CR_ERR_NOT_FOUND;
    set_settled(b->history, false);
    /* Before the piece joins older ones to the history. Unwritten pieces all look the same. */
    if (b->transfer.writer->error == 0) {
        (void)cr_history_contradicts(b->history, b->transfer.writer->first - 1,
                                     &b->transfer.chain.effects);
    }
    err = cr_history_add(b->history, b->transfer.writer, b->source, failure);
    if (err != CR_OK) return err;
    gap->range.first = b->transfer.writer->first;
    out->pieces++;
    out->unconfirmed += b->source != CR_FROM_PEERS;
    out->bytes += b->transfer.writer->bytes;
    return CR_OK;
}

/* Nobody has the end of the gap, but perhaps some of it. Each peer names where its history goes on,
 * and the newest of these commits are tried first. */
static enum cr_err fill_beyond(struct cr_backfill *b, struct cr_gap *gap,
                               struct cr_backfill_result *out, struct cr_store_failure *failure)
{
    const struct cr_files *files = b->history->options.io;
    const struct cr_authors peers = cr_authors_without(b->io.peers(b->io.context), &b->forgers);
    uint64_t ends[CR_VALIDATORS_MAX] = {0};
    for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++) {
        struct cr_reader answer;
        if (!cr_authors_has(&peers, peer)) continue;
        b->io.request(b->io.context, peer, gap->range.last, CR_BACKFILL_BEFORE, false);
        if (b->io.await(b->io.context, files->now_us(files->context) + RIM_US, &answer) &&
            answer.count == 8)
            ends[peer] = cr_read_le(&answer, 8);
    }
    enum cr_err err = CR_ERR_NOT_FOUND;
    while (err == CR_ERR_NOT_FOUND) {
        uint64_t last = 0;
        for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++)
            if (ends[peer] < gap->range.last) last = cr_max(last, ends[peer]);
        if (last < gap->range.first) break;
        gap->range.last = last;
        err = fill(b, gap, out, failure);
        end_transfer(b);
    }
    return err;
}

/* ---- unconfirmed pieces ---- */

/* The newest one that ends before this commit. */
static bool find_unconfirmed(struct cr_history *h, uint64_t before, struct cr_commit_range *out)
{
    pthread_mutex_lock(&h->lock);
    size_t end = cr_history_place(h, before);
    while (end > 0 && !h->entries[end - 1].is_unconfirmed)
        end--;
    if (end > 0) *out = h->entries[end - 1].range;
    pthread_mutex_unlock(&h->lock);
    return end > 0;
}

/* The provider of the piece is not asked again: what it has sent counts as its vote. */
static enum cr_err confirm(struct cr_backfill *b, struct cr_commit_range range,
                           struct cr_store_failure *failure)
{
    const struct cr_piece_folder *folder = &b->history->folder;
    struct cr_authors asked = cr_authors_or(b->forgers, &b->stalled);
    struct cr_piece *piece;
    struct cr_hash anchor;
    uint32_t provider;
    if (cr_history_anchor(b->history, b->reader, range.last, &anchor) != CR_OK) return CR_OK;
    memset(b->digests, 0, sizeof b->digests);
    if (cr_piece_read_mark(folder, range, &provider) && provider < CR_VALIDATORS_MAX &&
        cr_piece_open(folder, range, &piece) == CR_OK) {
        b->digests[provider] = cr_piece_stored_digest(piece);
        cr_authors_add(&asked, provider);
        cr_piece_close(piece);
    }
    const bool is_found = fetch_from_others(b, (struct cr_gap){range, true}, &anchor, asked, false);
    const enum cr_err err =
        is_found ? cr_history_add(b->history, b->transfer.writer, CR_FROM_PEERS, failure) : CR_OK;
    end_transfer(b);
    return err;
}

/* When there is a peer that was not asked on that day. */
static enum cr_err confirm_all(struct cr_backfill *b, struct cr_authors peers,
                               struct cr_store_failure *failure)
{
    const struct cr_files *files = b->history->options.io;
    const uint64_t day = files->now_us(files->context) / DAY_US;
    if (day != b->consulted_day) b->consulted = (struct cr_authors){0};
    const struct cr_authors arrived = cr_authors_without(peers, &b->consulted);
    struct cr_commit_range range = {.last = UINT64_MAX};
    enum cr_err err = CR_OK;
    b->consulted = cr_authors_or(peers, &b->consulted);
    b->consulted_day = day;
    b->stalled = (struct cr_authors){0};
    while (err == CR_OK && !cr_authors_is_empty(&arrived) &&
           find_unconfirmed(b->history, range.last, &range))
        err = confirm(b, range, failure);
    return err;
}

/* ---- the hashes before the first commit ---- */

static bool find_edge(struct cr_backfill *b, uint64_t floor, struct cr_tlog *out)
{
    struct cr_history_cursor cursor = {.history = b->history};
    struct cr_ledger_head head;
    const bool is_in_piece = cr_history_cursor_open(&cursor, floor + 1) == CR_OK &&
                             cr_piece_load(cursor.piece, 0) == CR_OK &&
                             cr_summaries_are_whole(&cursor.piece->start);
    if (is_in_piece) *out = cursor.piece->start.log;
    cr_history_cursor_close(&cursor);
    if (is_in_piece || cr_state_reader_begin(b->reader) != CR_OK) return is_in_piece;
    const bool has_head = cr_state_reader_old_head(b->reader, floor, &head);
    if (has_head) *out = head.log;
    return cr_state_reader_end(b->reader) == CR_OK && has_head;
}

static bool has_rim(struct cr_backfill *b, const struct cr_tlog *edge)
{
    uint8_t bytes[CR_RIM_BYTES_MAX];
    struct cr_writer rim = cr_writer_of(bytes, sizeof bytes);
    return cr_tiles_write_rim(b->history, edge->size, &rim) &&
           cr_rim_fits(edge, cr_reader_of(bytes, rim.position));
}

/* A provider's own copy may be damaged, so a wrong one is not held against it. */
static bool fetch_rim(struct cr_backfill *b, const struct cr_tlog *edge)
{
    const struct cr_files *files = b->history->options.io;
    const struct cr_authors peers = b->io.peers(b->io.context);
    for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++) {
        const uint64_t until_us = files->now_us(files->context) + RIM_US;
        struct cr_reader rim;
        if (!cr_authors_has(&peers, peer)) continue;
        b->io.request(b->io.context, peer, edge->size, CR_BACKFILL_RIM, false);
        if (!b->io.await(b->io.context, until_us, &rim) || !cr_rim_fits(edge, rim)) continue;
        cr_tiles_keep_rim(b->history, edge->size, rim);
        return true;
    }
    return false;
}

/* Perhaps nobody has them any more, so it tries less and less often. */
static void complete_tiles(struct cr_backfill *b)
{
    const uint64_t floor = cr_history_floor(b->history);
    struct cr_tlog edge;
    if (floor == 0 || floor >= b->rim_floor) return;
    const uint64_t failures = b->rim_failures++;
    if ((failures & (failures - 1)) != 0 || !find_edge(b, floor, &edge)) return;
    if (!has_rim(b, &edge) && !fetch_rim(b, &edge)) return;
    b->rim_floor = floor;
    b->rim_failures = 0;
}

static void set_awaits_peers(struct cr_history *h, bool awaits_peers)
{
    pthread_mutex_lock(&h->lock);
    h->awaits_peers = awaits_peers;
    pthread_mutex_unlock(&h->lock);
}

void cr_backfill_await_nobody(struct cr_backfill *b)
{
    set_awaits_peers(b->history, false);
}

static bool has_limits(struct cr_history *h)
{
    pthread_mutex_lock(&h->lock);
    const bool has = h->has_limits;
    pthread_mutex_unlock(&h->lock);
    return has;
}

enum cr_err cr_backfill_run(struct cr_backfill *b, struct cr_backfill_result *out,
                            struct cr_store_failure *failure)
{
    struct cr_gap gap = {.range.first = UINT64_MAX};
    const struct cr_authors peers = b->io.peers(b->io.context);
    const bool knows_limits = has_limits(b->history);
    *out = (struct cr_backfill_result){0};
    b->has_economy = has_economy(b);
    enum cr_err err = CR_OK;
    while (err == CR_OK && cr_history_gap_for_peers(b->history, gap.range.first, &gap)) {
        if (is_wanted(b->history, &gap)) err = fill(b, &gap, out, failure);
        end_transfer(b);
        if (err != CR_ERR_NOT_FOUND) continue;
        if (out->missing.last == 0) out->missing = gap.range;
        if (!gap.is_repair) err = fill_beyond(b, &gap, out, failure);
        if (err == CR_ERR_NOT_FOUND) err = CR_OK;
    }
    if (out->missing.last == 0) b->doublings = b->length_doublings = 0;
    set_settled(b->history, true);
    if (knows_limits && (out->missing.last == 0 || b->io.has_correct(b->io.context, &peers)))
        set_awaits_peers(b->history, false);
    complete_tiles(b);
    return err == CR_OK ? confirm_all(b, peers, failure) : err;
}

struct cr_backfill *cr_backfill_new(struct cr_history *history, struct cr_state_reader *reader,
                                    const struct cr_backfill_io *io)
{
    struct cr_backfill *b = malloc(sizeof *b);
    if (!b) return NULL;
    *b = (struct cr_backfill){
        .history = history, .reader = reader, .io = *io, .rim_floor = UINT64_MAX};
    set_awaits_peers(history, true);
    return b;
}

void cr_backfill_free(struct cr_backfill *b)
{
    free(b);
}
