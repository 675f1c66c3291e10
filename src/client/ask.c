/* SPDX-License-Identifier: Apache-2.0 */
#include "client/ask.h"

#include <stdlib.h>
#include <string.h>

#include "client/subject.h"
#include "os/clock.h"

enum {
    SLOW_US = 1000 * 1000, /* after this long, the next node is asked too */
    ROUNDS_MAX = 20,       /* nodes may differ because a record changes between their answers */
    ROUND_US = 50 * 1000,
};

/* An answer that counts once other nodes have confirmed its chain, or with `agree` all of it. */
struct witness {
    STAILQ_ENTRY(witness) entry;
    struct cr_pool_reply reply;
    json_t *json;
    bool is_stale;
};

struct asking {
    struct cr_call call;
    struct cr_question question;
    struct cr_subject subject;
    enum cr_worth worth; /* of call.reply, while that is a failure */
    STAILQ_HEAD(, witness) witnesses;
    struct cr_authors doubters; /* current nodes that know no outcome of the transaction */
    struct witness *unbounded;  /* an agreed page whose commit is not confirmed yet */
    uint32_t round;
    char *path;
    char copies[];
};

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct cr_call_attempt *attempt = calloc(1, sizeof *attempt);
    (void)node;
    if (attempt) attempt->attempt.request = ((struct asking *)call)->question.request;
    return attempt;
}

static void forget_witnesses(struct asking *a)
{
    a->unbounded = NULL;
    for (struct witness *w; (w = STAILQ_FIRST(&a->witnesses)) != NULL; free(w)) {
        STAILQ_REMOVE_HEAD(&a->witnesses, entry);
        cr_pool_reply_free(&w->reply);
        json_decref(w->json);
    }
}

/* ---- which answer counts ---- */

/* NULL: it has been removed, or has turned out to be of another chain. */
static const struct cr_pool_node *node_of(const struct asking *a, const struct witness *w)
{
    const struct cr_pool_node *node = a->call.client->pool.nodes[w->reply.node];
    return node && !cr_pool_is_of_another_chain(node) ? node : NULL;
}

/* As cr_pool_thirds. Without `agree` two nodes count as a third, and three as two thirds. */
static uint32_t thirds_of(const struct cr_pool *pool, const struct cr_authors *voters)
{
    return pool->options.agree ? cr_pool_thirds(pool, voters)
                               : cr_max32(cr_authors_count(voters), 1) - 1;
}

static uint32_t voter_of(const struct asking *a, const struct witness *w)
{
    return a->call.client->pool.options.agree ? w->reply.seat : w->reply.node;
}

static bool needs_agreement(const struct asking *a)
{
    const struct cr_pool *pool = &a->call.client->pool;
    const bool needs_second = a->question.needs_second && cr_pool_count(pool) >= 2;
    return (pool->options.agree || needs_second) && !a->question.is_pinned &&
           (a->question.needs_ready || cr_subject_is_comparable(&a->subject));
}

static void adopt(struct asking *a, struct witness *w)
{
    struct cr_client *client = a->call.client;
    cr_pool_reply_free(&a->call.reply);
    a->call.reply = w->reply;
    w->reply = (struct cr_pool_reply){0};
    a->call.err = CR_OK;
    a->worth = CR_WORTH_USEFUL;
    if (a->call.reply.status >= 300) cr_call_explain(&a->call, &a->call.reply, w->json);
    if (client->pool.options.agree && !a->question.is_pinned && cr_subject_varies(&a->subject))
        cr_call_warn(&a->call, a->call.reply.node, "is not confirmed: nodes differ in this answer");
    if (w->is_stale && !a->subject.is_of_node)
        cr_call_warn_stale(&a->call, a->call.reply.node, cr_pool_reply_staleness(&a->call.reply));
    if (!client->pool.options.keeps_warm) client->favourite = a->call.reply.node;
}

/* The one at which further pages would be read. */
static uint64_t commit_of(const struct witness *w)
{
    const char *next = cr_client_text(w->json, "next");
    return next[0] ? strtoull(next, NULL, 10) : cr_client_number(w->json, "commit_index");
}

static bool confirms(const struct asking *a, const struct witness *w, const struct witness *of)
{
    return !w->is_stale && voter_of(a, w) != CR_NO_SEAT && node_of(a, w) &&
           w->reply.status == of->reply.status && cr_subject_same(&a->subject, w->json, of->json);
}

/* Of the witnesses with the same answer, the one with the newest commit: a liar could choose an old
 * one for the further pages of a list. NULL: they are too few. */
static struct witness *find_agreed(const struct asking *a, const struct witness *of)
{
    struct cr_authors voters = {0};
    struct witness *newest = NULL;
    for (struct witness *w = STAILQ_FIRST(&a->witnesses); w; w = STAILQ_NEXT(w, entry)) {
        if (!confirms(a, w, of)) continue;
        cr_authors_add(&voters, voter_of(a, w));
        if (!newest || commit_of(w) > commit_of(newest)) newest = w;
    }
    return thirds_of(&a->call.client->pool, &voters) >= 1 ? newest : NULL;
}

/* Of the witnesses with the same page, the newest whose commit lies between those of honest
 * validators: more than a third name it or a later one, and as many name it or an earlier one. */
static struct witness *find_bounded(const struct asking *a, const struct witness *of)
{
    const struct cr_pool *pool = &a->call.client->pool;
    struct witness *same[CR_VALIDATORS_MAX], *best = NULL;
    uint32_t count = 0;
    for (struct witness *w = STAILQ_FIRST(&a->witnesses); w; w = STAILQ_NEXT(w, entry))
        if (count < CR_VALIDATORS_MAX && confirms(a, w, of)) same[count++] = w;
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t commit = commit_of(same[i]);
        struct cr_authors later = {0}, earlier = {0};
        if (best && commit <= commit_of(best)) continue;
        for (uint32_t k = 0; k < count; k++) {
            if (commit_of(same[k]) >= commit) cr_authors_add(&later, voter_of(a, same[k]));
            if (commit_of(same[k]) <= commit) cr_authors_add(&earlier, voter_of(a, same[k]));
        }
        if (thirds_of(pool, &later) >= 1 && thirds_of(pool, &earlier) >= 1) best = same[i];
    }
    return best;
}

/* ---- the status, on which a transaction is built ----
 * A height that is too low lets it expire. With one that is too high the nodes refuse it, and a
 * liar can submit it later, when the caller has paid again. */

/* False: it does not count. */
static bool read_status(const struct asking *a, const struct witness *w,
                        struct cr_client_chain *out)
{
    const bool agrees = a->call.client->pool.options.agree;
    return (agrees ? w->reply.seat != CR_NO_SEAT : !w->is_stale) && node_of(a, w) &&
           cr_client_chain_read(w->json, out);
}

static bool has_reached(const struct cr_client_chain *chain, const struct cr_client_chain *least)
{
    return chain->era != least->era ? chain->era > least->era
                                    : chain->commit_index >= least->commit_index;
}

/* Whether a transaction that is built on `status` keeps half of its life at the height of
 * `other`. */
static bool is_near(const struct cr_client_chain *status, const struct cr_client_chain *other)
{
    const uint64_t life = cr_client_fit_ttl(status, CR_TTL_PRESET);
    return status->era >= other->era && status->commit_index + life / 2 >= other->commit_index;
}

/* The newest status that more than a third have reached, with the same terms: no liar can raise it.
 * `is_enough`: nor has one lowered it much, because all are near it or two thirds have answered. */
static struct witness *find_agreed_status(const struct asking *a, bool *is_enough)
{
    const struct cr_pool *pool = &a->call.client->pool;
    struct cr_client_chain own, other, newest = {0};
    struct witness *best = NULL;
    for (struct witness *w = STAILQ_FIRST(&a->witnesses); w; w = STAILQ_NEXT(w, entry)) {
        struct cr_authors answered = {0}, reached = {0};
        bool are_near = !w->is_stale;
        if (!read_status(a, w, &own) || (best && !has_reached(&own, &newest))) continue;
        for (struct witness *v = STAILQ_FIRST(&a->witnesses); v; v = STAILQ_NEXT(v, entry)) {
            if (!read_status(a, v, &other)) continue;
            const uint32_t voter = voter_of(a, v);
            cr_authors_add(&answered, voter);
            are_near &= is_near(&own, &other);
            if (has_reached(&other, &own) && other.tx_ttl_max == own.tx_ttl_max &&
                cr_hash_equal(&other.genesis_id, &own.genesis_id))
                cr_authors_add(&reached, voter);
        }
        if (thirds_of(pool, &reached) == 0) continue;
        best = w;
        newest = own;
        *is_enough = are_near || thirds_of(pool, &answered) >= 2;
    }
    return best;
}

static bool needs_second_status(const struct asking *a)
{
    return a->question.needs_ready && !a->question.is_pinned &&
           (needs_agreement(a) || cr_pool_count(&a->call.client->pool) >= 3);
}

/* False: it names another chain than its node does. Version 0.3.0 names it only here. */
static bool note_chain(struct cr_pool_node *node, const json_t *status)
{
    struct cr_client_chain chain;
    char hex[sizeof node->chain];
    if (!cr_client_chain_read(status, &chain)) return true;
    cr_hex_encode(chain.chain, sizeof chain.chain, hex);
    if (!node->chain[0]) memcpy(node->chain, hex, sizeof hex);
    return strcmp(node->chain, hex) == 0 && !cr_pool_is_of_another_chain(node);
}

/* ---- rounds ---- */

static void begin_round(struct asking *a)
{
    const uint64_t at_us = a->call.client->pool.loop.now_us + ROUND_US;
    a->call.preferred = STAILQ_FIRST(&a->witnesses)->reply.node;
    for (struct witness *w = STAILQ_FIRST(&a->witnesses); w; w = STAILQ_NEXT(w, entry))
        a->call.retry_at_us[w->reply.node] = at_us;
    for (uint32_t i = 0; i < a->call.client->pool.nodes_end; i++)
        if (cr_authors_has(&a->doubters, i)) a->call.retry_at_us[i] = at_us;
    a->doubters = (struct cr_authors){0};
    forget_witnesses(a);
    a->round++;
}

static struct witness *first_current(const struct asking *a)
{
    struct witness *w = STAILQ_FIRST(&a->witnesses);
    while (w && (w->is_stale || !node_of(a, w)))
        w = STAILQ_NEXT(w, entry);
    return w;
}

/* Two nodes know no outcome, although they have had a round to catch up. */
static bool is_doubted(const struct asking *a)
{
    return a->round > 0 && cr_authors_count(&a->doubters) >= 2;
}

static struct witness *choose_status(const struct asking *a)
{
    bool is_enough = false;
    struct witness *best = find_agreed_status(a, &is_enough);
    if (is_enough) return best;
    if (cr_call_has_hope(&a->call)) return NULL;
    return best || needs_agreement(a) ? best : first_current(a);
}

/* The records are agreed. If no further node can bound their commit, the newest counts. */
static struct witness *choose_commit(struct asking *a, struct witness *newest)
{
    struct witness *bounded = find_bounded(a, newest);
    a->unbounded = newest;
    if (!bounded) return cr_call_has_hope(&a->call) ? NULL : newest;
    if (a->round > 0 || commit_of(bounded) >= commit_of(first_current(a))) return bounded;
    begin_round(a);
    return NULL;
}

/* The first node may have the caller's own write before the others do. So it is overruled only in
 * a second round. */
static struct witness *choose(struct asking *a)
{
    struct witness *first = first_current(a), *agreed = NULL;
    bool differ = !cr_authors_is_empty(&a->doubters);
    if (needs_second_status(a)) return choose_status(a);
    if (!first) return NULL;
    if (!needs_agreement(a))
        return a->question.is_pinned || cr_pool_has_confirmed_chain(node_of(a, first)) ? first
                                                                                       : NULL;
    for (struct witness *w = first; w && !agreed; w = STAILQ_NEXT(w, entry)) {
        agreed = find_agreed(a, w);
        differ |=
            !w->is_stale && node_of(a, w) && !cr_subject_same(&a->subject, w->json, first->json);
    }
    if (agreed && (a->round > 0 || find_agreed(a, first)))
        return cr_subject_is_list(&a->subject) ? choose_commit(a, agreed) : agreed;
    const bool may_settle = differ && a->round < ROUNDS_MAX && !is_doubted(a);
    if (agreed || (may_settle && !cr_call_has_hope(&a->call))) begin_round(a);
    return NULL;
}

static void fail(struct asking *a, const char *text)
{
    cr_pool_reply_free(&a->call.reply);
    a->call.reply = (struct cr_pool_reply){0};
    a->call.err = CR_ERR_UNAVAILABLE;
    (void)snprintf(a->call.reply.text, sizeof a->call.reply.text, "%s", text);
}

/* Whether the failure that is kept says more than the answer of a stale node. That node may have
 * missed the transaction, or a recovery that has undone it. */
static bool outweighs_stale(const struct asking *a)
{
    if (STAILQ_FIRST(&a->witnesses)->reply.status == 404)
        return a->call.reply.status == 404 || a->call.err == CR_ERR_MISMATCH;
    return !cr_authors_is_empty(&a->doubters);
}

/* No further node will answer. */
static void conclude(struct cr_call *call)
{
    struct asking *a = (struct asking *)call;
    struct witness *best = first_current(a);
    if (a->worth == CR_WORTH_USEFUL || (STAILQ_EMPTY(&a->witnesses) && a->round == 0)) return;
    if (is_doubted(a) || (!best && a->round == 0 && outweighs_stale(a))) return;
    for (struct witness *w = STAILQ_FIRST(&a->witnesses); w && !best; w = STAILQ_NEXT(w, entry))
        if (node_of(a, w)) best = w;
    if (needs_second_status(a)) {
        struct witness *agreed = find_agreed_status(a, &(bool){false});
        if (agreed || needs_agreement(a)) best = agreed;
        if (!best) fail(a, "too few validators say their height");
    } else if (a->unbounded && node_of(a, a->unbounded)) {
        best = a->unbounded;
    } else if (needs_agreement(a) && a->round > 0) {
        best = NULL;
        fail(a, "the nodes give different answers; try again, or name further nodes");
    } else if (best && needs_agreement(a)) {
        cr_call_warn(call, best->reply.node, "is not confirmed by enough other validators");
    }
    if (best) adopt(a, best);
}

/* ---- answers ---- */

static enum cr_worth worth_of(const struct asking *a, struct cr_pool_reply *reply, json_t **json)
{
    char why[CR_JSON_WHY_BYTES];
    const struct cr_pool *pool = &a->call.client->pool;
    const struct cr_shape_member *shape = cr_subject_shape(&a->subject);
    /* The caller of a pinned question judges what the answer says. */
    const bool is_checked = cr_subject_is_checked(&a->subject) && !a->question.is_pinned;
    const enum cr_worth worth = cr_call_weigh(&a->call, reply, shape || is_checked, json);
    if (worth != CR_WORTH_USEFUL) return worth;
    if (reply->status < 300 && shape && !cr_shape_check(shape, *json, why)) {
        cr_call_discard(&a->call, reply, CR_ERR_UNAVAILABLE, why);
        return CR_WORTH_FALSE;
    }
    if (reply->status == 200 && is_checked &&
        !cr_subject_check(&a->subject, &pool->credentials, reply, *json, why)) {
        cr_call_discard(&a->call, reply, CR_ERR_MISMATCH, why);
        return CR_WORTH_FALSE;
    }
    if (a->question.needs_ready && reply->status != 200) return CR_WORTH_MAY_BE_BETTER;
    if (a->question.needs_ready && !note_chain(pool->nodes[reply->node], *json)) {
        cr_call_discard(&a->call, reply, CR_ERR_MISMATCH, "it serves another chain");
        return CR_WORTH_FALSE;
    }
    /* Its own transaction or receipt is not there yet. */
    const bool is_open =
        reply->status == 200 && strcmp(cr_client_text(*json, "outcome"), "unknown") == 0;
    return is_checked && (reply->status == 202 || is_open) ? CR_WORTH_MAY_BE_BETTER : worth;
}

static bool add_witness(struct asking *a, struct cr_pool_reply *reply, json_t *json)
{
    struct witness *w = malloc(sizeof *w);
    if (!w) return false;
    *w = (struct witness){.reply = *reply, .json = json};
    if (a->question.needs_ready) {
        w->is_stale = !json_is_true(json_object_get(json, "ready"));
    } else if (!a->subject.is_of_node) {
        w->is_stale = cr_pool_reply_staleness(reply) != NULL;
    }
    STAILQ_INSERT_TAIL(&a->witnesses, w, entry);
    *reply = (struct cr_pool_reply){0};
    return true;
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct asking *a = (struct asking *)call;
    struct cr_pool_reply *reply = &attempt->attempt.reply;
    json_t *json = NULL;
    const enum cr_worth worth = worth_of(a, reply, &json);
    if (worth == CR_WORTH_MAY_BE_BETTER && cr_subject_is_comparable(&a->subject) &&
        (reply->status == 404 || reply->status < 300) && !cr_pool_reply_staleness(reply))
        cr_authors_add(&a->doubters, reply->node);
    if (worth != CR_WORTH_USEFUL) cr_call_keep_failure(call, reply, json, worth, &a->worth);
    if (worth != CR_WORTH_USEFUL || !add_witness(a, reply, json)) json_decref(json);
    struct witness *chosen = choose(a);
    if (!chosen) return;
    adopt(a, chosen);
    cr_call_end(call);
}

static void release(struct cr_call *call)
{
    forget_witnesses((struct asking *)call);
    free(((struct asking *)call)->path);
}

/* ---- questions ---- */

static const char *copy_text(char **at, const char *text)
{
    if (!text) return NULL;
    const char *copy = memcpy(*at, text, strlen(text) + 1);
    *at += strlen(text) + 1;
    return copy;
}

bool cr_ask_path_ok(const char *path)
{
    return path[0] == '/' && strlen(path) <= CR_HTTP_HEAD_BYTES_MAX / 2 && cr_client_is_word(path);
}

struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question)
{
    static const struct cr_call_kind kind = {prepare, take, conclude, release};
    const struct cr_http_request *r = &question->request;
    const size_t texts = strlen(r->method) + (r->content_type ? strlen(r->content_type) : 0) + 2;
    const uint64_t now_us = cr_now_us();
    const bool has_favourite =
        !client->pool.options.keeps_warm || now_us < client->favourite_until_us;
    struct asking *a = malloc(sizeof *a + texts + r->body_bytes);
    if (!a) return NULL;
    *a = (struct asking){.call.kind = &kind, .question = *question};
    STAILQ_INIT(&a->witnesses);
    if (cr_subject_of(r->path, &a->subject)) a->path = cr_subject_path(&a->subject, r->path);
    if (!a->path) {
        free(a);
        return NULL;
    }
    if (question->needs_ready) a->question.request.reply_bytes_max = CR_STATUS_BYTES_MAX;
    char *at = a->copies;
    a->question.request.path = a->path;
    a->question.request.method = copy_text(&at, r->method);
    a->question.request.content_type = copy_text(&at, r->content_type);
    if (r->body_bytes > 0) a->question.request.body = memcpy(at, r->body, r->body_bytes);
    a->call.deadline_us =
        question->timeout_ms > 0 ? now_us + question->timeout_ms * UINT64_C(1000) : UINT64_MAX;
    a->call.slow_us = SLOW_US + r->wait_seconds * UINT64_C(1000000);
    a->call.preferred = has_favourite ? client->favourite : CR_NO_NODE;
    for (uint32_t i = 0; question->is_pinned && i < client->pool.nodes_end; i++)
        if (i != question->node) a->call.retry_at_us[i] = UINT64_MAX;
    cr_call_start(client, &a->call);
    return &a->call;
}
