/* SPDX-License-Identifier: Apache-2.0 */
/* attempts.c: one request to one node: it waits for a stream, is sent, and gets its reply. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "client/heights.h"
#include "client/older.h"
#include "client/pool.h"
#include "ledger/ledger.h"

enum {
    STREAMS_MIN = 4,
    STREAMS_MAX = 99,       /* the hundredth is for the probe */
    GROWTH_US = 100 * 1000, /* for one more stream */
    PAUSE_US = 1000 * 1000,
    ARRIVAL_US = 20 * 1000 * 1000, /* a liar could send for hours */
    REACH_US = 30 * 1000 * 1000,   /* the resolver gives each of three name servers 5 s, twice */
    REPLY_BYTES_MAX = 64 << 20,
    REPLIES_BYTES_MAX = 128 << 20, /* of one node; beyond it, each may have the next */
    SMALL_REPLY_BYTES = 64 << 10,
};

void cr_pool_wake(struct cr_pool *pool)
{
    cr_timer_set(&pool->loop, &pool->work, CR_TIMER_SOON);
}

uint32_t cr_attempts_per_link(const struct cr_pool_node *node)
{
    const uint64_t grown = (node->pool->loop.now_us - node->streams_us) / GROWTH_US;
    return (uint32_t)cr_min(node->streams + grown, STREAMS_MAX);
}

void cr_pool_reply_free(struct cr_pool_reply *reply)
{
    cr_http_head_free(&reply->head);
    free(reply->body);
    reply->body = NULL;
    reply->body_bytes = reply->body_max = 0;
}

const char *cr_pool_reply_staleness(const struct cr_pool_reply *reply)
{
    static const char *const words[] = {"starting", "cut-off", "halted"};
    const char *word = cr_http_head_find(&reply->head, "Creto-Stale");
    for (size_t i = 0; word && i < CR_COUNT_OF(words); i++)
        if (strcmp(word, words[i]) == 0) return words[i];
    return word || cr_older_is_behind(reply) ? "behind" : NULL;
}

static void enqueue(struct cr_attempt *attempt, bool goes_first)
{
    struct cr_pool_node *node = attempt->node;
    if (goes_first)
        TAILQ_INSERT_HEAD(&node->waiting, attempt, entry);
    else
        TAILQ_INSERT_TAIL(&node->waiting, attempt, entry);
    node->waiting_count++;
    node->prompt += attempt->request.wait_seconds == 0;
    cr_pool_wake(node->pool);
}

static void dequeue(struct cr_attempt *attempt)
{
    struct cr_pool_node *node = attempt->node;
    struct cr_http_stream *stream = attempt->stream;
    struct cr_attempts *list = stream ? &node->sent : &node->waiting;
    TAILQ_REMOVE(list, attempt, entry);
    node->waiting_count -= !stream;
    node->prompt -= !stream && attempt->request.wait_seconds == 0;
    node->held -= stream && attempt->request.wait_seconds > 0;
    attempt->stream = NULL;
    if (!stream) return;
    attempt->reply.was_cut |= !attempt->is_complete;
    stream->user = NULL;
    stream->conn->ops->cancel(stream); /* without effect once it is closed */
}

/* `end` is the HTTP status, or why there is none. Probes would drown the program's own requests. */
static void log_request(const struct cr_attempt *attempt, const char *end)
{
    const struct cr_pool_node *node = attempt->node;
    const struct cr_pool *pool = node->pool;
    char line[1024];
    if (!pool->log || attempt == &node->probe) return;
    (void)snprintf(line, sizeof line, "%s %.256s%.500s: %.200s (%" PRIu64 " ms)",
                   attempt->request.method, node->url.origin, attempt->request.path, end,
                   (pool->loop.now_us - attempt->begun_us) / 1000);
    cr_text_make_visible(line);
    pool->log(pool->log_user, CR_CLIENT_LOG_REQUEST, line);
}

static void detach(struct cr_attempt *attempt)
{
    struct cr_pool *pool = attempt->node->pool;
    dequeue(attempt);
    cr_timer_stop(&pool->loop, &attempt->timeout);
    attempt->node->reply_bytes -= attempt->reply.body_max;
    attempt->node->open--;
    attempt->node = NULL;
}

static void count_result(struct cr_pool_node *node, const struct cr_attempt *attempt,
                         bool has_failed)
{
    struct cr_pool *pool = node->pool;
    const uint64_t took_us = cr_max(pool->loop.now_us, attempt->begun_us) - attempt->begun_us;
    const bool is_probe = attempt == &node->probe;
    /* A quick failure must not attract requests; a probe lets the mean of a shunned node
     * recover. */
    if (is_probe ? !has_failed && node->open == 1 : !has_failed || took_us > node->mean_us)
        node->mean_us =
            is_probe ? (node->mean_us + took_us) / 2 : (7 * node->mean_us + took_us) / 8;
    if (is_probe) return;
    cr_breaker_add(&node->breaker, has_failed, &pool->prng, pool->loop.now_us);
    ++*(attempt->is_complete ? &pool->stats.answered : &pool->stats.failed);
}

void cr_attempt_fail(struct cr_attempt *attempt, enum cr_err err, const char *why)
{
    struct cr_pool_node *node = attempt->node;
    struct cr_pool_reply *reply = &attempt->reply;
    reply->is_unfit = err == CR_ERR_UNTRUSTED;
    if (reply->is_unfit) err = CR_ERR_PERMISSION;
    attempt->is_complete = false;
    log_request(attempt, why);
    count_result(node, attempt, true);
    if (err == CR_ERR_MALFORMED || err == CR_ERR_PERMISSION)
        cr_breaker_trip(&node->breaker, &node->pool->prng, node->pool->loop.now_us);
    detach(attempt);
    cr_pool_reply_free(reply);
    reply->err = err;
    reply->status = 0;
    (void)snprintf(reply->text, sizeof reply->text,
                   err == CR_ERR_MALFORMED ? "%s does not answer like a creto node: %.120s"
                   : err == CR_ERR_IO      ? "no answer from %s: %.120s"
                                           : "cannot connect to %s: %.120s",
                   node->url.origin, why);
    attempt->ended(attempt);
}

static void begin_again(struct cr_attempt *attempt)
{
    cr_attempt_repeat(attempt);
    attempt->node->reply_bytes -= attempt->reply.body_max;
    cr_pool_reply_free(&attempt->reply);
    attempt->reply.status = 0;
    attempt->is_complete = false;
    attempt->progress_us = 0;
}

static uint64_t number_in(const struct cr_pool_reply *reply, const char *header)
{
    const char *text = cr_http_head_find(&reply->head, header);
    return text ? cr_min(strtoull(text, NULL, 10), INT64_MAX) : 0;
}

void cr_attempt_complete(struct cr_attempt *attempt)
{
    struct cr_pool_node *node = attempt->node;
    const int status = attempt->reply.status;
    const char *scheme = cr_http_head_find(&attempt->reply.head, "WWW-Authenticate");
    const char *chain = cr_http_head_find(&attempt->reply.head, "Creto-Chain");
    if (status == 401 && attempt->renewals != node->pool->renewals) { /* it had the old token */
        begin_again(attempt);
        return;
    }
    if (chain) (void)snprintf(node->chain, sizeof node->chain, "%s", chain);
    if (chain && cr_pool_is_of_another_chain(node)) {
        const struct cr_credentials *known = &node->pool->credentials;
        cr_pool_note(node, CR_STANDING_UNREACHABLE);
        cr_attempt_fail(attempt, CR_ERR_UNTRUSTED,
                        known->seats ? "it serves another chain than the one in the genesis"
                        : known->trust_json
                            ? "it serves another chain than the one in the trust file"
                        : known->chain[0] ? "it serves another chain than the expected one"
                                          : "it serves another chain than most nodes");
        return;
    }
    const uint64_t epoch = number_in(&attempt->reply, "Creto-Epoch");
    const char *refusal =
        node->pool->on_epoch ? node->pool->on_epoch(node, epoch, &attempt->reply) : NULL;
    if (refusal) {
        cr_attempt_fail(attempt, CR_ERR_IO, refusal);
        return;
    }
    log_request(attempt, cr_http_head_find(&attempt->reply.head, ":status"));
    if (node->is_impostor) attempt->reply.seat = CR_NO_SEAT;
    const bool is_stale = cr_pool_reply_staleness(&attempt->reply) != NULL;
    cr_pool_note(node, is_stale ? CR_STANDING_STALE : CR_STANDING_CURRENT);
    if (attempt != &node->probe)
        node->is_denying = status == 403 || (scheme && strncmp(scheme, "Bearer", 6) == 0);
    if (attempt != &node->probe) cr_pool_note(node, CR_STANDING_SERVED);
    node->level = (uint32_t)number_in(&attempt->reply, "Creto-Level");
    attempt->reply.height.era = cr_era_start(epoch);
    attempt->reply.height.commit = number_in(&attempt->reply, "Creto-Commit");
    node->names_commits = attempt->reply.height.commit > 0;
    node->heard_us = node->pool->loop.now_us;
    cr_heights_note(attempt, epoch, is_stale);
    count_result(node, attempt, status == 429 || status >= 500);
    detach(attempt);
    attempt->ended(attempt);
}

/* A node may answer its probes, and nothing else. */
static void note_late(const struct cr_attempt *attempt)
{
    struct cr_pool_node *node = attempt->node;
    if (node->heard_us < attempt->begun_us || attempt->progress_us > 0)
        cr_pool_note(node, CR_STANDING_SILENT);
    if (attempt != &node->probe) cr_pool_note(node, CR_STANDING_LATE);
}

/* Whether it waits only because our other requests have the connections. */
static bool is_queued(const struct cr_attempt *attempt)
{
    const struct cr_pool_node *node = attempt->node;
    return !attempt->stream && attempt != &node->probe && !TAILQ_EMPTY(&node->sent) &&
           !node->standing.is_suspected && node->pool->loop.now_us >= node->standing.late_until_us;
}

/* Whether it waits for a name server, or for a further address. */
static bool is_finding_node(const struct cr_attempt *attempt)
{
    const struct cr_pool_node *node = attempt->node;
    return !attempt->stream && node->pool->loop.now_us < attempt->begun_us + REACH_US &&
           (node->addresses.count == 0 || node->tcp.failures > 0 || node->quic.failures > 0);
}

static void on_timeout(void *context)
{
    struct cr_attempt *attempt = context;
    struct cr_pool_node *node = attempt->node;
    if (is_queued(attempt) || is_finding_node(attempt)) {
        cr_timer_set(&node->pool->loop, &attempt->timeout, node->pool->loop.now_us + PAUSE_US);
        return;
    }
    node->streams = cr_max32(cr_attempts_per_link(node) * 4 / 5, STREAMS_MIN);
    node->streams_us = node->pool->loop.now_us;
    note_late(attempt);
    cr_attempt_fail(attempt, attempt->stream ? CR_ERR_IO : CR_ERR_UNAVAILABLE,
                    node->addresses.count == 0 ? "the look-up of its name has timed out"
                                               : strerror(ETIMEDOUT));
}

void cr_attempt_start_timeout(struct cr_attempt *attempt)
{
    struct cr_loop *loop = &attempt->node->pool->loop;
    attempt->due_us = loop->now_us + attempt->request.wait_seconds * UINT64_C(1000000) +
                      CR_CLIENT_TIMEOUT_MS * UINT64_C(1000) +
                      attempt->request.body_bytes * CR_CLIENT_BYTE_US;
    cr_timer_set(loop, &attempt->timeout, attempt->due_us);
}

void cr_attempt_begin(struct cr_pool_node *node, struct cr_attempt *attempt)
{
    attempt->node = node;
    attempt->reply.node = node->index;
    attempt->pass = node->pool->pass;
    attempt->begun_us = node->pool->loop.now_us;
    attempt->timeout = (struct cr_timer){.fire = on_timeout, .context = attempt};
    if (node->open++ == 0) node->busy_us = attempt->begun_us;
    cr_attempt_start_timeout(attempt);
    enqueue(attempt, attempt == &node->probe);
}

void cr_attempt_cancel(struct cr_attempt *attempt, bool is_late)
{
    if (is_queued(attempt)) is_late = false;
    if (is_late) count_result(attempt->node, attempt, true);
    if (is_late) note_late(attempt);
    log_request(attempt, "cancelled");
    detach(attempt);
    cr_pool_reply_free(&attempt->reply);
}

void cr_attempt_repeat(struct cr_attempt *attempt)
{
    dequeue(attempt);
    enqueue(attempt, true);
}

static bool is_about_records(const char *path)
{
    return strncmp(path, "/v1/state", 9) == 0 || strncmp(path, "/v1/history/", 12) == 0;
}

bool cr_attempt_send(struct cr_attempt *attempt, struct cr_http_conn *conn)
{
    struct cr_pool_node *node = attempt->node;
    const struct cr_http_request *request = &attempt->request;
    struct cr_http_field fields[4] = {{"User-Agent", "creto/" CR_VERSION}};
    const bool needs_writer = is_about_records(request->path);
    char prefer[32], bearer[8 + CR_TOKEN_BYTES_MAX], path[CR_HTTP_HEAD_BYTES_MAX];
    uint32_t count = 1;
    if (node->url.path[0]) (void)snprintf(path, sizeof path, "%s%s", node->url.path, request->path);
    (void)snprintf(prefer, sizeof prefer, "wait=%u%s", request->wait_seconds,
                   needs_writer ? ", writer" : "");
    (void)snprintf(bearer, sizeof bearer, "Bearer %s", node->token);
    if (request->content_type)
        fields[count++] = (struct cr_http_field){"Content-Type", request->content_type};
    if (request->wait_seconds > 0 || needs_writer)
        fields[count++] = (struct cr_http_field){"Prefer", prefer};
    if (node->token[0]) fields[count++] = (struct cr_http_field){"Authorization", bearer};
    const struct cr_http_message message = {.method = request->method,
                                            .authority = node->url.authority,
                                            .path = node->url.path[0] ? path : request->path,
                                            .fields = fields,
                                            .fields_count = count,
                                            .body = request->body,
                                            .body_count = request->body_bytes};
    struct cr_http_stream *stream = conn->ops->request(conn, &message);
    if (!stream) return false;
    dequeue(attempt);
    TAILQ_INSERT_TAIL(&node->sent, attempt, entry);
    node->held += request->wait_seconds > 0;
    attempt->renewals = node->pool->renewals;
    attempt->stream = stream;
    stream->user = attempt;
    cr_attempt_start_timeout(attempt);
    if (attempt == &node->probe) return true;
    node->pool->stats.requests++;
    node->pool->stats.requests_warm += attempt->pass == node->pool->pass;
    return true;
}

void cr_attempt_on_head(struct cr_http_stream *stream)
{
    struct cr_pool_reply *reply = &((struct cr_attempt *)stream->user)->reply;
    reply->head = stream->head;
    stream->head = (struct cr_http_head){0};
    reply->status = (int)strtol(cr_http_head_find(&reply->head, ":status"), NULL, 10);
}

static bool make_room(struct cr_pool_node *node, struct cr_pool_reply *reply, size_t bytes)
{
    if (bytes < reply->body_max) return true;
    const size_t max = cr_max(bytes + 1, 2 * reply->body_max);
    const bool is_allowed =
        bytes <= (node->reply_bytes < REPLIES_BYTES_MAX ? REPLY_BYTES_MAX : SMALL_REPLY_BYTES);
    char *grown = is_allowed ? realloc(reply->body, max) : NULL;
    if (!grown) return false;
    node->reply_bytes += max - reply->body_max;
    reply->body = grown;
    reply->body_max = max;
    return true;
}

bool cr_attempt_is_arriving(const struct cr_attempt *attempt)
{
    const uint64_t now_us = attempt->node->pool->loop.now_us;
    const uint64_t allowed_us = attempt->reply.body_bytes * CR_CLIENT_BYTE_US;
    return attempt->progress_us > 0 && now_us < attempt->progress_us + PAUSE_US &&
           now_us < attempt->arrival_us + cr_min(allowed_us, ARRIVAL_US);
}

void cr_attempt_on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    struct cr_attempt *attempt = stream->user;
    struct cr_pool_reply *reply = &attempt->reply;
    const size_t bytes_max = attempt->request.reply_bytes_max, total = reply->body_bytes + count;
    if ((bytes_max > 0 && total > bytes_max) || !make_room(attempt->node, reply, total)) {
        cr_attempt_fail(attempt, CR_ERR_MALFORMED, "the answer is too long");
        return;
    }
    memcpy(reply->body + reply->body_bytes, bytes, count);
    reply->body_bytes += count;
    reply->body[reply->body_bytes] = 0;
    /* The bound follows progress, and a pause ends it. */
    struct cr_loop *loop = &attempt->node->pool->loop;
    if (attempt->progress_us == 0) attempt->arrival_us = loop->now_us;
    attempt->progress_us = loop->now_us;
    attempt->due_us += count * CR_CLIENT_BYTE_US;
    cr_timer_set(loop, &attempt->timeout,
                 cr_min(attempt->due_us, loop->now_us + CR_CLIENT_TIMEOUT_MS * UINT64_C(1000)));
    if (cr_attempt_is_arriving(attempt)) attempt->node->heard_us = loop->now_us;
}

void cr_attempt_on_end(struct cr_http_stream *stream)
{
    struct cr_attempt *attempt = stream->user;
    attempt->is_complete = attempt->reply.status != 0;
}
