/* SPDX-License-Identifier: Apache-2.0 */
/* tlog.c: the transparency log as tlog-tiles of C2SP describes it, and single paths. */
#include "api/routes/tlog.h"

#include <stdlib.h>

#include "ledger/epochs/validators.h"
#include "os/clock.h"
#include "wire/features.h"

enum { GIVE_UP_US = 30 * 1000 * 1000 };

static enum cr_served refuse_protocol(struct cr_request *request)
{
    return cr_answer_missing(
        request, "no-proof",
        "receipts begin with the first commit of protocol 2; see docs/guides/upgrade.md");
}

bool cr_tlog_newest(struct cr_request *request, struct cr_summary *out, enum cr_served *served)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_entry_committee running;
    struct cr_ledger_head head;
    *served = CR_NOT_SERVED;
    if (!cr_read_begin(request)) return false;
    const bool is_read =
        cr_state_reader_head(request->reader, &head) &&
        cr_validators_stakes(backend->genesis, cr_state_reader_state(request->reader),
                             head.epoch.number, &running);
    if (!cr_read_end(request) || !is_read) return false;
    if (backend->has_receipts && cr_protocol_has(running.protocol, CR_FEATURE_RECEIPTS) &&
        cr_summary_of(&head, out))
        return true;
    *served = refuse_protocol(request);
    return false;
}

enum cr_err cr_tlog_read(struct cr_request *request,
                         enum cr_err (*read)(struct cr_leaves *leaves, void *context),
                         void *context)
{
    struct cr_api *api = request->api;
    CR_ASSERT(request->queue == CR_WORK_LONG);
    if (!cr_read_begin(request)) return CR_ERR_FULL;
    struct cr_replay *replay = cr_read_replay(request);
    if (replay && !api->leaves) api->leaves = cr_leaves_new(replay);
    if (api->leaves) cr_leaves_begin(api->leaves, cr_now_us() + CR_TURN_US);
    const enum cr_err err = api->leaves ? read(api->leaves, context) : CR_ERR_FULL;
    const bool is_intact = cr_read_end(request);
    if (api->leaves && (!is_intact || err == CR_ERR_MISMATCH)) cr_leaves_forget(api->leaves);
    return is_intact ? err : CR_ERR_FULL;
}

enum cr_served cr_tlog_fail(struct cr_request *request, enum cr_err err, uint64_t commit)
{
    const uint64_t until_us = request->began_us + cr_request_wait_us(request, 0) + GIVE_UP_US;
    if (err == CR_ERR_BUSY && cr_now_us() < until_us) return cr_request_yield(request);
    if (err == CR_ERR_PROTOCOL) return refuse_protocol(request);
    if (err == CR_ERR_NOT_FOUND) return cr_answer_lost(request, commit);
    return err == CR_ERR_FULL ? CR_NOT_SERVED : cr_answer_unreadable(request);
}

static enum cr_served refuse_size(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = "no-such-commit",
                                       .title = "Not found",
                                       .outcome = "unknown"};
    return cr_answer_problem(request, &problem, "the log is not that long at this node");
}

/* ---- GET /tlog/checkpoint ---- */

enum cr_served cr_serve_checkpoint(struct cr_request *request)
{
    static const struct cr_problem unsigned_yet = {.status = CR_HTTP_SERVICE_UNAVAILABLE,
                                                   .label = "unavailable",
                                                   .title = "Not signed yet",
                                                   .outcome = "unknown",
                                                   .retry_after = 1};
    const struct cr_api_backend *backend = &request->api->config.backend;
    const bool has_waited = request->is_listening;
    struct cr_summary newest;
    enum cr_served served;
    if (!cr_tlog_newest(request, &newest, &served)) return served;
    cr_request_listen(request, CR_NEWS_SIGNED);
    struct cr_signed_head *head = backend->find_signed(backend->context, CR_TREE_OF_LOG, 0);
    const bool is_stale = !head || (!has_waited && head->summary.log_size < newest.log_size);
    if (is_stale && backend->want_signed(backend->context, CR_TREE_OF_LOG, NULL) &&
        cr_request_await(request, CR_SIGNED_WAIT_S))
        served = CR_SERVED;
    else if (head) {
        served = cr_answer_text(request, CR_HTTP_OK, CR_TEXT_TYPE, (const char *)head->note,
                                head->count);
    } else {
        served = cr_answer_problem(request, &unsigned_yet, "no quorum has answered this node");
    }
    free(head);
    return served;
}

/* ---- GET /tlog/tile/ ---- */

static uint64_t read_digits(struct cr_reader *in, size_t count, uint64_t most)
{
    const char *digits = (const char *)cr_read_bytes(in, count);
    uint64_t number = 0;
    if (!digits || !cr_param_number(digits, count, most, &number)) in->bad = true;
    return in->bad ? 0 : number;
}

bool cr_tile_parse(const char *text, size_t count, struct cr_tile *out)
{
    struct cr_reader in = cr_reader_of((const uint8_t *)text, count);
    uint64_t index = 0;
    *out = (struct cr_tile){.has_leaves = cr_line_skip(&in, "entries"), .count = CR_TILE_WIDTH};
    if (!out->has_leaves) out->height = CR_TILE_HEIGHT * (uint32_t)read_digits(&in, 1, 7);
    for (uint32_t parts = 0; cr_line_skip(&in, "/x"); parts++) {
        index = 1000 * index + read_digits(&in, 3, 999);
        if (index == 0 || parts == 4) return false;
    }
    if (!cr_line_skip(&in, "/")) return false;
    out->first = CR_TILE_WIDTH * (1000 * index + read_digits(&in, 3, 999));
    if (cr_line_skip(&in, ".p/0")) return false;
    if (cr_line_skip(&in, ".p/"))
        out->count = (uint32_t)read_digits(&in, in.count - in.position, CR_TILE_WIDTH - 1);
    return cr_reader_end(&in) == CR_OK;
}

/* A tile of a high level needs a search for each hash, and so several turns. */
struct tiling {
    struct cr_tile tile;
    uint32_t done;
    struct cr_hash hashes[CR_TILE_WIDTH];
    uint8_t leaves[CR_TILE_WIDTH * CR_TLOG_LEAF_BYTES];
};

static enum cr_err read_tile(struct cr_leaves *leaves, void *context)
{
    struct tiling *t = context;
    const uint64_t until_us = cr_now_us() + CR_TURN_US;
    if (t->tile.height == 0) return cr_leaves_read(leaves, t->tile.first, t->tile.count, t->leaves);
    for (; t->done < t->tile.count; t->done++) {
        if (cr_now_us() >= until_us) return CR_ERR_BUSY;
        const enum cr_err err =
            cr_leaves_subtree(leaves, t->tile.height, t->tile.first + t->done, &t->hashes[t->done]);
        if (err != CR_OK) return err;
    }
    return CR_OK;
}

static enum cr_served answer_tile(struct cr_request *request, struct tiling *t)
{
    const size_t count =
        (size_t)t->tile.count * (t->tile.has_leaves ? 2 + CR_TLOG_LEAF_BYTES : CR_HASH_BYTES);
    const struct cr_answer answer = {
        .status = CR_HTTP_OK, .body = malloc(count), .body_count = count, .may_be_cached = true};
    struct cr_writer out = cr_writer_of((uint8_t *)answer.body, count);
    for (size_t i = 0; answer.body && i < t->tile.count; i++) {
        const uint8_t *leaf = t->leaves + i * CR_TLOG_LEAF_BYTES;
        if (t->tile.has_leaves) {
            cr_write_bytes(&out, (const uint8_t[]){0, CR_TLOG_LEAF_BYTES}, 2);
            cr_write_bytes(&out, leaf, CR_TLOG_LEAF_BYTES);
            continue;
        }
        if (t->tile.height == 0) t->hashes[i] = cr_tlog_hash_leaf(leaf, CR_TLOG_LEAF_BYTES);
        cr_write_hash(&out, &t->hashes[i]);
    }
    return cr_answer_with(request, &answer, "application/octet-stream");
}

enum cr_served cr_serve_tile(struct cr_request *request)
{
    const size_t at = strlen("/tlog/tile/");
    struct cr_summary newest;
    enum cr_served served;
    if (!request->progress) request->progress = calloc(1, sizeof(struct tiling));
    struct tiling *t = request->progress;
    if (!t) return CR_NOT_SERVED;
    if (!cr_tile_parse(request->path + at, request->path_count - at, &t->tile))
        return cr_answer_malformed(request, "a tile is named like 0/x001/234 or entries/000.p/17");
    if (!cr_tlog_newest(request, &newest, &served)) return served;
    if (t->tile.first + t->tile.count > newest.log_size >> t->tile.height)
        return refuse_size(request);
    const enum cr_err err = cr_tlog_read(request, read_tile, t);
    return err == CR_OK ? answer_tile(request, t) : cr_tlog_fail(request, err, 1);
}

/* ---- GET /v1/tlog/proof ---- */

struct proving {
    uint64_t index, size;
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    struct cr_tlog_path path;
};

static enum cr_err read_path(struct cr_leaves *leaves, void *context)
{
    struct proving *p = context;
    struct cr_history_item item;
    struct cr_tlog before;
    const enum cr_err err = cr_leaves_at(leaves, p->index, &before, &item);
    if (err != CR_OK) return err;
    cr_history_item_leaf(&item, p->leaf);
    return cr_leaves_prove(leaves, &before, p->size, &p->path);
}

enum cr_served cr_serve_tlog_proof(struct cr_request *request)
{
    struct cr_param params[] = {{.name = "index"}, {.name = "size"}};
    struct cr_summary newest;
    struct proving p = {0};
    enum cr_served served;
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_number(params[0].text, params[0].count, INT64_MAX, &p.index) ||
        !cr_param_number(params[1].text, params[1].count, INT64_MAX, &p.size) || p.index >= p.size)
        return cr_answer_malformed(request, "the parameters are 'index' and a greater 'size'");
    if (!cr_tlog_newest(request, &newest, &served)) return served;
    if (p.size > newest.log_size) return refuse_size(request);
    const enum cr_err err = cr_tlog_read(request, read_path, &p);
    if (err != CR_OK) return cr_tlog_fail(request, err, 1);
    json_t *path = json_array();
    for (uint32_t i = 0; i < p.path.count; i++)
        json_array_append_new(path, cr_json_id(&p.path.siblings[i]));
    return cr_answer_json(
        request, CR_HTTP_OK,
        json_pack("{s:o, s:o}", "leaf", cr_json_hex(p.leaf, sizeof p.leaf), "path", path));
}
