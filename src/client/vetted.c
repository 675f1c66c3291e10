/* SPDX-License-Identifier: Apache-2.0 */
#include "client/vetted.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/follow.h"
#include "os/clock.h"
#include "receipt/receipt.h"

enum {
    PAUSE_US = 100 * 1000,
    FETCHES_MAX = 3,  /* from a node that lags, or waits for signatures */
    DIGESTS_MAX = 10, /* requests for a commit that the other nodes do not have yet */
};

struct fetching {
    struct cr_call call;
    struct cr_question question;
    struct cr_subject subject;
    enum step { PRESENT, PRESENT_BY_EVENTS, FETCH, DIGEST } step;
    struct cr_call *part; /* of that step; NULL: it begins at `begin_us` */
    uint64_t begin_us;
    uint64_t started_us;
    struct cr_authors hung; /* no further step waits for these nodes */
    uint32_t fetches, digests;
    uint64_t present;        /* commit */
    struct cr_call *fetched; /* during DIGEST, with this summary: */
    struct cr_summary summary;
    struct refusal {
        int status;
        uint32_t seat;
    } refusals[CR_VALIDATORS_MAX];
    char path[];
};

static bool is_of_state(const struct cr_subject *subject)
{
    if (subject->route->kind == CR_ROUTE_RECEIPT)
        return !cr_subject_is(subject, "/v1/transactions/", "/receipt");
    return cr_subject_is(subject, "/v1/proofs/", "") || cr_subject_is(subject, "/v1/proofs", "");
}

bool cr_vetted_is_needed(const struct cr_client *client, const struct cr_question *question,
                         const struct cr_subject *subject)
{
    const enum cr_route_kind kind = subject->route ? subject->route->kind : CR_ROUTE_LOCAL;
    if (cr_pool_poll(&client->pool).needed == 1 || question->request.body_bytes > 0) return false;
    if (question->is_pinned) return kind == CR_ROUTE_RECEIPT && is_of_state(subject);
    return kind == CR_ROUTE_RECEIPT || kind == CR_ROUTE_MODULE ||
           (kind == CR_ROUTE_SINGLE && !question->compares_all_but);
}

struct cr_authors cr_vetted_find_hung(const struct cr_call *part, uint64_t since_us)
{
    const struct cr_pool *pool = &part->client->pool;
    struct cr_authors hung = {0};
    if (!part->warning[0]) return hung; /* it has not waited for late nodes */
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (pool->nodes[i] && pool->nodes[i]->standing.late_until_us >= since_us + CR_AVOID_US &&
            !cr_authors_has(&part->heard, i))
            cr_authors_add(&hung, i);
    }
    return hung;
}

/* A caller that goes from node to node makes a fetch for each. If the rest is stale, each would
 * wait anew for the nodes that have just hung. */
static struct cr_authors find_hung_before(const struct cr_pool *pool)
{
    struct cr_authors hung = {0};
    bool has_rest = false;
    if (cr_pool_poll(pool).rigour == CR_RIGOUR_STRICT) return hung;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (!node || node->standing.is_down) continue;
        if (cr_pool_is_avoided(node))
            cr_authors_add(&hung, i);
        else
            has_rest |= node->heard_us > 0;
    }
    return has_rest ? hung : (struct cr_authors){0};
}

/* ---- which state an answer shows ---- */

static bool read_hex(const json_t *hex, uint8_t *bytes, size_t max, struct cr_state_value *out)
{
    *out = (struct cr_state_value){bytes, (uint32_t)cr_min(json_string_length(hex) / 2, max)};
    return cr_json_read_hex(hex, bytes, out->count);
}

static bool leads_to_summary(const struct fetching *f, const json_t *json)
{
    uint8_t entry_bytes[CR_ENTRY_BYTES_MAX], path_bytes[CR_STATE_PROOF_BYTES_MAX];
    struct cr_state_value entry, path;
    const json_t *hex = json_object_get(json, "entry");
    const bool is_absent = json_is_null(hex);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, f->subject.name, f->subject.count);
    if (!is_absent && (!read_hex(hex, entry_bytes, sizeof entry_bytes, &entry) || entry.count == 0))
        return false;
    return read_hex(json_object_get(json, "proof"), path_bytes, sizeof path_bytes, &path) &&
           cr_state_proof_check(&f->summary.top, &key, is_absent ? NULL : &entry, path.bytes,
                                path.count) == CR_OK;
}

static bool has_digest_of(const json_t *json, const struct cr_summary *summary)
{
    const struct cr_hash digest = cr_summary_digest(summary);
    struct cr_hash named;
    return cr_json_read_hex(json_object_get(json, "effects_digest"), named.bytes, sizeof named) &&
           cr_hash_equal(&named, &digest);
}

/* This and the next set f->summary. */
static bool read_proof(struct fetching *f, const struct cr_pool_reply *reply)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    json_t *json = cr_call_parse(reply);
    const bool is_read = cr_json_read_hex(json_object_get(json, "summary"), bytes, sizeof bytes) &&
                         cr_summary_decode(bytes, sizeof bytes, &f->summary) == CR_OK &&
                         cr_client_number(json, "commit_index") == f->summary.index &&
                         has_digest_of(json, &f->summary) &&
                         (f->subject.route->name != CR_NAMED_KEY || leads_to_summary(f, json));
    json_decref(json);
    return is_read;
}

static bool read_receipt(struct fetching *f, const struct cr_pool_reply *reply)
{
    struct cr_receipt *receipt = malloc(sizeof *receipt);
    const bool is_read = receipt && cr_receipt_read(receipt, reply->body, reply->body_bytes) &&
                         receipt->kind == CR_TREE_OF_STATE;
    if (is_read) f->summary = receipt->summary;
    free(receipt);
    return is_read;
}

/* ---- steps ---- */

static void repeat_step(struct fetching *f)
{
    f->begin_us = f->call.client->pool.loop.now_us + PAUSE_US;
}

static void end_with(struct fetching *f, struct cr_call *part)
{
    cr_call_adopt(&f->call, part);
    cr_call_end(&f->call);
}

/* The reply of this part is the result, unless another node has a better one. */
static void ask_next_node(struct fetching *f, struct cr_call *part)
{
    cr_authors_add(&f->question.skipped, part->reply.node);
    cr_call_adopt(&f->call, part);
    f->step = FETCH;
    if (f->question.is_pinned ||
        cr_authors_count(&f->question.skipped) >= cr_pool_count(&f->call.client->pool))
        cr_call_end(&f->call);
}

static void refuse(struct fetching *f, struct cr_call *part, const char *why)
{
    part->err = CR_ERR_UNAVAILABLE;
    part->warning[0] = 0;
    cr_call_discard(part, &part->reply, part->err, why);
    ask_next_node(f, part);
}

/* Older nodes name no commit in their headers. */
static void take_present(struct fetching *f, struct cr_call *part)
{
    if (part->err != CR_OK) {
        end_with(f, part);
        return;
    }
    cr_call_adopt_warning(&f->call, part);
    if (f->step == PRESENT_BY_EVENTS)
        f->present = cr_follow_page_of(part).after.place.commit;
    else if (part->reply.status == 200)
        f->present = part->reply.height.commit;
    const bool are_too_few = part->is_unconfirmed && !cr_authors_is_empty(&f->hung);
    f->step = f->step == PRESENT && f->present == 0 && !are_too_few ? PRESENT_BY_EVENTS : FETCH;
}

static bool is_refusal_shared(const struct fetching *f, int status)
{
    const struct cr_pool *pool = &f->call.client->pool;
    struct cr_authors counted = {0};
    uint64_t weight = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (f->refusals[i].status == status)
            weight += cr_pool_weigh(pool, f->refusals[i].seat, &counted);
    return weight >= cr_pool_poll(pool).needed;
}

/* Unless it is a definite problem, the part has asked all nodes that were left. */
static void take_failure(struct fetching *f, struct cr_call *part)
{
    const struct cr_pool_reply *reply = &part->reply;
    json_t *problem = cr_call_parse(reply);
    const bool is_definite = reply->status >= 400 && reply->status < 500 && reply->status != 429 &&
                             strcmp(cr_client_text(problem, "outcome"), "unknown") != 0;
    json_decref(problem);
    if (part->err == CR_OK) f->refusals[reply->node] = (struct refusal){reply->status, reply->seat};
    if (part->err != CR_OK && !cr_authors_is_empty(&f->question.skipped))
        cr_call_end(&f->call);
    else if (reply->status == 202 && f->question.trust && ++f->fetches < FETCHES_MAX)
        repeat_step(f);
    else if (part->err != CR_OK || f->question.is_pinned || !is_definite ||
             is_refusal_shared(f, reply->status))
        end_with(f, part);
    else
        ask_next_node(f, part);
}

/* Without other nodes, only the clock and earlier results tell that a state is old. */
static void judge_alone(struct fetching *f, struct cr_call *part)
{
    const struct cr_client *client = f->call.client;
    const struct cr_trust *trust = cr_client_proving_trust(client, f->question.trust);
    const struct cr_height height = {trust ? cr_trust_era(trust) : 0, f->summary.index};
    if (!trust || f->subject.route->kind != CR_ROUTE_RECEIPT) {
        cr_call_warn_unconfirmed(part, part->reply.node);
    } else if (cr_height_is_below(height, client->floor)) {
        refuse(f, part, "it proves an older state than this client has seen");
        return;
    } else if (!f->question.is_pinned) {
        cr_call_remember(&f->call, part->reply.node, height);
    }
    if (cr_wall_ms() > f->summary.timestamp_ms + CR_FRESH_MS) {
        part->is_unconfirmed = true;
        cr_call_warn(part, part->reply.node, "proves a state that is more than 2 minutes old");
    }
    end_with(f, part);
}

/* True: it keeps the part. */
static bool take_fetched(struct fetching *f, struct cr_call *part)
{
    const bool is_receipt = f->subject.route->kind == CR_ROUTE_RECEIPT;
    if (part->err != CR_OK || part->reply.status != 200) {
        take_failure(f, part);
    } else if (!is_of_state(&f->subject)) {
        end_with(f, part);
    } else if (!(is_receipt ? read_receipt : read_proof)(f, &part->reply)) {
        refuse(f, part, "its answer does not prove what it says");
    } else if (!cr_client_compares(f->call.client)) {
        judge_alone(f, part);
    } else if (f->summary.index >= f->present) {
        cr_call_free(f->fetched);
        f->fetched = part;
        f->step = DIGEST;
        f->digests = 0;
        return true;
    } else if (f->question.is_pinned && ++f->fetches < FETCHES_MAX) {
        repeat_step(f);
    } else {
        refuse(f, part, "it proves an older state than the other validators have");
    }
    return false;
}

static void take_digest(struct fetching *f, struct cr_call *part)
{
    json_t *page = cr_call_parse(&part->reply);
    const json_t *commit = json_array_get(json_object_get(page, "commits"), 0);
    if (part->err != CR_OK) {
        end_with(f, part);
    } else if (has_digest_of(commit, &f->summary)) {
        cr_call_adopt_warning(&f->call, part);
        end_with(f, f->fetched);
    } else if (!commit && ++f->digests < DIGESTS_MAX) {
        repeat_step(f);
    } else {
        refuse(f, f->fetched, "it proves a state that the other validators do not have");
    }
    json_decref(page);
}

static struct cr_call *ask(const struct fetching *f, struct cr_question question)
{
    if (!question.is_pinned) question.skipped = cr_authors_or(question.skipped, &f->hung);
    return cr_ask_nodes(f->call.client, &question);
}

static struct cr_call *begin_step(const struct fetching *f)
{
    struct cr_client *client = f->call.client;
    char path[64];
    switch (f->step) {
    case PRESENT: return ask(f, cr_present_question);
    case PRESENT_BY_EVENTS:
        return cr_follow_start(client, &(struct cr_follow_order){.query = "limit=1"});
    case FETCH: return ask(f, f->question);
    case DIGEST:
        (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1", f->summary.index);
        return ask(f, (struct cr_question){.request = {.method = "GET", .path = path},
                                           .may_be_old = true});
    }
    CR_UNREACHABLE();
}

static uint64_t plan(struct cr_call *call)
{
    struct fetching *f = (struct fetching *)call;
    struct cr_call *part = f->part;
    if (!part) {
        if (f->begin_us > call->client->pool.loop.now_us) return f->begin_us;
        f->part = cr_call_add_part(call, begin_step(f));
        return f->part ? CR_AFTER_PART : UINT64_MAX;
    }
    if (!part->is_done) return CR_AFTER_PART;
    f->part = NULL;
    f->hung = cr_authors_or(cr_vetted_find_hung(part, f->started_us), &f->hung);
    if (f->step == DIGEST)
        take_digest(f, part);
    else if (f->step != FETCH)
        take_present(f, part);
    else if (take_fetched(f, part))
        return 0;
    cr_call_free(part);
    return call->is_done ? UINT64_MAX : 0;
}

static void conclude(struct cr_call *call)
{
    struct fetching *f = (struct fetching *)call;
    cr_call_free(f->part);
    cr_call_free(f->fetched);
    if (call->err != CR_OK || !cr_authors_has(&f->question.skipped, call->reply.node)) return;
    if (cr_pool_poll(&call->client->pool).rigour != CR_RIGOUR_STRICT) {
        cr_call_warn_unconfirmed(call, call->reply.node);
        return;
    }
    call->err = CR_ERR_UNAVAILABLE;
    cr_call_discard(call, &call->reply, call->err, "too few validators confirm its refusal");
}

struct cr_call *cr_vetted_fetch(struct cr_client *client, const struct cr_question *question,
                                struct cr_authors hung)
{
    static const struct cr_call_kind kind = {.conclude = conclude, .plan = plan};
    const size_t bytes = strlen(question->request.path) + 1;
    struct fetching *f = calloc(1, sizeof *f + bytes);
    if (!f || !cr_subject_of(question->request.path, &f->subject)) {
        free(f);
        return NULL;
    }
    f->started_us = cr_now_us();
    f->hung = question->is_pinned ? find_hung_before(&client->pool) : hung;
    f->question = *question;
    f->question.request.method = "GET";
    f->question.request.content_type = NULL;
    f->question.request.path = memcpy(f->path, question->request.path, bytes);
    f->step = is_of_state(&f->subject) && cr_client_compares(client) ? PRESENT : FETCH;
    f->call.kind = &kind;
    f->call.deadline_us = cr_question_deadline_us(question);
    cr_call_start(client, &f->call);
    return &f->call;
}
