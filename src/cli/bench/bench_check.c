/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that every transaction that was reported as final is in the state of every node, at the
 * reported commit and position. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/bench/bench.h"
#include "os/clock.h"

enum {
    CHUNK = 4096,   /* ids in one query */
    ROW_BYTES = 24, /* state u8, result u8, 0 u16, position u32, commit u64, 0 u64 */
    ROW_EXECUTED = 2,
    CATCH_UP_S = 20, /* a node may execute a commit later than the others */
    PAUSE_MS = 50,
};

struct chunk {
    uint32_t count;
    uint64_t index[CHUNK]; /* of transactions */
    uint8_t ids[CHUNK * CR_HASH_BYTES];
};

/* One node, and its last answer. */
struct witness {
    const struct cr_urls *urls;
    uint32_t node;
    struct cr_call *call;
    char text[CR_WHY_BYTES];
};

static bool query(struct witness *w, const struct chunk *chunk, const uint8_t **rows)
{
    const struct cr_question question = {
        .request = {.method = "POST",
                    .path = "/v1/transactions/query",
                    .content_type = "application/octet-stream",
                    .body = chunk->ids,
                    .body_bytes = (size_t)chunk->count * CR_HASH_BYTES},
        .is_pinned = true,
        .node = w->node};
    size_t count = 0;
    cr_call_free(w->call);
    w->call = cr_ask(w->urls->client, &question);
    if (w->call == NULL || cr_call_wait(w->call) != CR_OK) {
        (void)snprintf(w->text, sizeof w->text, "%s",
                       w->call ? cr_call_error(w->call) : "out of memory");
        return false;
    }
    *rows = cr_call_body(w->call, &count);
    (void)snprintf(w->text, sizeof w->text, "%s answers %d to a query", w->urls->list[w->node],
                   cr_call_status(w->call));
    return cr_call_status(w->call) == 200 && count == (size_t)chunk->count * ROW_BYTES;
}

/* Collects the next transactions in `state`, from *at on. */
static void fill(const struct cr_bench *bench, enum cr_bench_state state, uint64_t *at,
                 struct chunk *out)
{
    out->count = 0;
    for (; *at < bench->plan.txs_count && out->count < CHUNK; ++*at) {
        const struct cr_bench_tx *tx = &bench->txs[*at];
        if (tx->state != state) continue;
        memcpy(out->ids + (size_t)out->count * CR_HASH_BYTES, tx->id.bytes, CR_HASH_BYTES);
        out->index[out->count++] = *at;
    }
}

/* ---- transactions without an answer ---- */

/* Asks one node for the results of transactions whose answers never arrived. */
static void resolve(struct cr_bench *bench, struct witness *w, struct chunk *chunk)
{
    const uint8_t *rows = NULL;
    for (uint64_t at = 0; at < bench->plan.txs_count && bench->unknown > 0;) {
        fill(bench, CR_BENCH_SENT, &at, chunk);
        if (chunk->count == 0 || !query(w, chunk, &rows)) return;
        for (uint32_t i = 0; i < chunk->count; i++) {
            const uint8_t *row = rows + (size_t)i * ROW_BYTES;
            struct cr_bench_tx *tx = &bench->txs[chunk->index[i]];
            if (row[0] != ROW_EXECUTED) continue;
            tx->position = (uint32_t)cr_load_le(row + 4, 4);
            tx->commit_index = cr_load_le(row + 8, 8);
            tx->state = row[1] == 0 ? CR_BENCH_FINAL : CR_BENCH_REJECTED;
            bench->unknown--;
            if (row[1] != 0) {
                bench->rejected++;
                continue;
            }
            bench->final++;
            /* The time at which it became final is unknown. The current time is later, so the
             * latency is not underestimated. */
            cr_histogram_add(&bench->latency_us, cr_now_us() - tx->due_us);
        }
    }
}

/* ---- every node ---- */

struct verdict {
    uint64_t missing, different;
    uint64_t first; /* index of the first transaction that is missing or differs */
};

static void compare(const struct cr_bench *bench, const struct chunk *chunk, const uint8_t *rows,
                    struct verdict *out)
{
    for (uint32_t i = 0; i < chunk->count; i++) {
        const uint8_t *row = rows + (size_t)i * ROW_BYTES;
        const struct cr_bench_tx *tx = &bench->txs[chunk->index[i]];
        const bool executed = row[0] == ROW_EXECUTED;
        const bool same = executed && row[1] == 0 && cr_load_le(row + 4, 4) == tx->position &&
                          cr_load_le(row + 8, 8) == tx->commit_index;
        if (same) continue;
        if (out->missing + out->different == 0) out->first = chunk->index[i];
        if (executed)
            out->different++;
        else
            out->missing++;
    }
}

/* Queries one node for one group of transactions, again and again until all are there or the time
 * is over. */
static bool check_chunk(const struct cr_bench *bench, struct witness *w, const struct chunk *chunk,
                        uint64_t deadline_us, struct verdict *verdict)
{
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000L};
    const uint8_t *rows = NULL;
    for (;;) {
        struct verdict now = {0};
        if (!query(w, chunk, &rows)) return false;
        compare(bench, chunk, rows, &now);
        if (now.missing > 0 && now.different == 0 && cr_now_us() < deadline_us) {
            (void)nanosleep(&pause, NULL); /* after an early wake-up it only asks sooner */
            continue;
        }
        if (verdict->missing + verdict->different == 0) verdict->first = now.first;
        verdict->missing += now.missing;
        verdict->different += now.different;
        return true;
    }
}

static int check_node(struct cr_bench *bench, uint32_t node, struct chunk *chunk)
{
    struct witness w = {.urls = &bench->urls, .node = node};
    struct verdict verdict = {0};
    bool ok = true;
    const uint64_t deadline_us = cr_now_us() + UINT64_C(1000000) * CATCH_UP_S;
    for (uint64_t at = 0; ok && at < bench->plan.txs_count;) {
        fill(bench, CR_BENCH_FINAL, &at, chunk);
        if (chunk->count > 0) ok = check_chunk(bench, &w, chunk, deadline_us, &verdict);
    }
    cr_call_free(w.call);
    if (!ok) return cr_cli_fail(CR_EXIT_UNKNOWN, "not verified: %s", w.text);
    if (verdict.missing + verdict.different == 0) {
        bench->nodes_verified++;
        return CR_EXIT_OK;
    }
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(bench->txs[verdict.first].id.bytes, CR_HASH_BYTES, id);
    return cr_cli_fail(CR_EXIT_FAILED,
                       "%s: %" PRIu64 " final transactions are missing and %" PRIu64
                       " have another place or result; the first is %s",
                       bench->urls.list[node], verdict.missing, verdict.different, id);
}

int cr_bench_check(struct cr_bench *bench)
{
    struct chunk *chunk = malloc(sizeof *chunk);
    if (chunk == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    for (uint32_t i = 0; i < bench->urls.count && bench->unknown > 0; i++) {
        struct witness w = {.urls = &bench->urls, .node = i};
        resolve(bench, &w, chunk);
        cr_call_free(w.call);
    }
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < bench->urls.count; i++) {
        const int one = check_node(bench, i, chunk);
        if (code != CR_EXIT_FAILED && one != CR_EXIT_OK) code = one;
    }
    free(chunk);
    return code;
}
