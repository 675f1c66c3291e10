/* SPDX-License-Identifier: Apache-2.0 */
#include "client/ask.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/known_page.h"
#include "client/likeness.h"
#include "client/older.h"
#include "client/quorum.h"
#include "client/subject.h"
#include "os/clock.h"

enum {
    SLOW_US = 1000 * 1000, /* after this long, another node is asked too */
    PAUSE_US = 50 * 1000,  /* before a node gets the same question again */
    LOOK_US = 250 * 1000,
    QUORUM_US = 2 * SLOW_US, /* late nodes have this long after the last word to complete one */
    QUERY_ROW_BYTES = 24,
    FEW_NODES = 4,                   /* so many may all send a page of hashes */
    FIRST_PAGE_US = 3 * 1000 * 1000, /* of more nodes, one has this long to send it alone */
};

/* The last word of a node. */
struct witness {
    struct cr_pool_reply reply;
    json_t *json;
    enum cr_word word;
};

struct asking {
    struct cr_call call;
    struct cr_question question;
    struct cr_subject subject;
    struct cr_poll poll;
    bool is_compared;
    bool prefers_new;        /* older nodes count only if too few newer ones agree */
    bool wants_quorum;       /* so a result without one has a warning */
    bool has_missed_nodes;   /* that were late, or have denied access */
    uint64_t at, time_ms;    /* that this round asks for; 0: the newest state */
    uint64_t answered_us;    /* when the first answer was complete; 0: there is none */
    uint64_t heard_us;       /* when the last one was */
    uint64_t alone_until_us; /* 0: each node sends its whole answer */
    struct cr_known_page known;
    struct witness *witnesses[CR_VALIDATORS_MAX];
    char *path;
    char copies[];
};

struct asked {
    struct cr_call_attempt attempt;
    uint64_t at;
    char path[];
};

/* ---- asking ---- */

/* At older nodes only a list of records names its commit, and no route takes a time. */
static bool takes_at(const struct asking *a, uint32_t node)
{
    const struct cr_voice *voice = &a->poll.voices[node];
    if (a->witnesses[node]) return voice->height.commit > 0;
    const struct cr_pool_node *known = a->call.client->pool.nodes[node];
    return known->names_commits || known->heard_us == 0;
}

static struct cr_call_attempt *prepare(struct cr_call *call, uint32_t node)
{
    struct asking *a = (struct asking *)call;
    const struct witness *before = a->witnesses[node];
    const size_t bytes = strlen(a->path) + sizeof a->known.parameter + 64;
    struct asked *asked = calloc(1, sizeof *asked + bytes);
    a->poll.voices[node].state = asked ? CR_VOICE_ASKED : CR_VOICE_OUT;
    if (!asked) return NULL;
    struct cr_http_request *request = &asked->attempt.attempt.request;
    *request = a->question.request;
    asked->at = takes_at(a, node) ? a->at : 0;
    if (asked->at > 0 || (a->subject.is_fixed && before)) request->wait_seconds = 1;
    request->path = asked->path;
    size_t count = (size_t)snprintf(asked->path, bytes, "%s%s", a->path, a->known.parameter);
    if (asked->at == 0) return &asked->attempt;
    count += (size_t)snprintf(asked->path + count, bytes - count, "%cat=%" PRIu64,
                              strchr(a->path, '?') ? '&' : '?', a->at);
    if (!before || before->reply.height.commit > 0)
        (void)snprintf(asked->path + count, bytes - count, "&time=%" PRIu64, a->time_ms);
    return &asked->attempt;
}

static void begin_round(struct asking *a, const struct cr_ruling *ruling)
{
    const uint64_t now_us = a->call.client->pool.loop.now_us;
    a->poll.round++;
    if (a->at != ruling->height.commit) a->time_ms = cr_wall_ms();
    a->at = ruling->height.commit;
    a->call.slow_us = cr_max(a->call.slow_us, UINT64_C(2) * SLOW_US);
    CR_FOR_EACH_VOICE (i, &ruling->voices) {
        const bool pauses = a->witnesses[i] && a->witnesses[i]->reply.height.commit == 0;
        a->poll.voices[i].state = CR_VOICE_ASKED;
        a->call.retry_at_us[i] = now_us + (pauses ? PAUSE_US : 0);
    }
}

static bool is_too_old(const struct asking *a, const struct witness *w)
{
    return a->prefers_new && w && w->word == CR_WORD_ANSWER &&
           cr_older_has_misread(a->subject.route, &w->reply, w->json);
}

/* Gives the poll what the pool knows now. */
static void update_voices(struct asking *a)
{
    const struct cr_pool *pool = &a->call.client->pool;
    struct cr_authors counted = {0};
    if (a->poll.quorum > 0) a->poll.quorum = cr_quorum_weight(pool);
    for (uint32_t i = 0; i < a->poll.count; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        const struct witness *w = a->witnesses[i];
        struct cr_voice *voice = &a->poll.voices[i];
        if (!node || (w && cr_pool_is_of_another_chain(node)) ||
            cr_authors_has(&a->question.skipped, i) ||
            (a->question.is_pinned && i != a->question.node)) {
            *voice = (struct cr_voice){.state = CR_VOICE_OUT};
            continue;
        }
        voice->is_avoided = cr_pool_is_avoided(node);
        voice->word = w ? w->word : CR_WORD_NONE;
        if (is_too_old(a, w)) voice->word = CR_WORD_STALE; /* so another node is asked */
        if (a->is_compared) {
            voice->weight =
                w ? cr_pool_weigh(pool, w->reply.seat, &counted) : cr_pool_guess_weight(node);
        } else {
            voice->weight = 1;
            if (voice->word == CR_WORD_ANSWER && !cr_pool_has_confirmed_chain(node))
                voice->word = CR_WORD_STALE; /* so another node is asked */
        }
    }
}

/* A long answer may take its time if those of enough nodes do, and none has shown that it need
 * not. */
static bool is_late(const struct asking *a, const struct cr_attempt *attempt)
{
    const uint64_t now_us = a->call.client->pool.loop.now_us;
    if (cr_attempt_is_arriving(attempt) && (a->is_compared || cr_call_has_slow_link(&a->call)))
        return a->answered_us > 0 &&
               now_us >= cr_max(a->answered_us, attempt->begun_us) + a->call.slow_us;
    return attempt->node->standing.is_suspected || now_us >= attempt->begun_us + a->call.slow_us;
}

/* Nodes can be added to the client at any time. False: out of memory. */
static bool have_voices(struct asking *a)
{
    const uint32_t count = a->call.client->pool.nodes_end;
    if (count <= a->poll.count) return true;
    struct cr_voice *voices = realloc(a->poll.voices, count * sizeof *voices);
    if (!voices) return false;
    a->poll.voices = voices;
    while (a->poll.count < count)
        voices[a->poll.count++] = (struct cr_voice){0};
    return true;
}

static bool awaits_first_page(const struct asking *a)
{
    const struct cr_call_attempt *first = LIST_FIRST(&a->call.attempts);
    return a->known.records == NULL && a->call.client->pool.loop.now_us < a->alone_until_us &&
           first != NULL && !first->attempt.node->standing.is_suspected;
}

/* False: the late nodes still have time. On a slow link all nodes are late. */
static bool give_up_quorum(struct asking *a, const struct cr_authors *late)
{
    const bool has_late = !cr_authors_is_empty(late);
    if (has_late && a->call.client->pool.loop.now_us < a->heard_us + QUORUM_US) return false;
    a->has_missed_nodes = has_late || a->call.worth == CR_WORTH_DENIED;
    a->poll.quorum = 0;
    return true;
}

static uint64_t plan(struct cr_call *call)
{
    struct asking *a = (struct asking *)call;
    struct cr_pool *pool = &call->client->pool;
    uint64_t wake_us = pool->loop.now_us + LOOK_US;
    if (!have_voices(a)) return UINT64_MAX;
    for (struct cr_call_attempt *at = LIST_FIRST(&call->attempts); at; at = LIST_NEXT(at, entry))
        if (is_late(a, &at->attempt)) a->poll.voices[at->attempt.reply.node].state = CR_VOICE_LATE;
    update_voices(a);
    for (uint32_t i = 0; i < a->poll.count; i++) {
        if (a->poll.voices[i].state != CR_VOICE_ASKED) continue;
        if (call->retry_at_us[i] <= pool->loop.now_us) cr_call_try(call, i);
        wake_us = cr_min(wake_us, call->retry_at_us[i]);
    }
    const struct cr_ruling ruling = cr_rule_next(&a->poll);
    struct cr_authors excluded = {0};
    switch (ruling.step) {
    case CR_RULE_WAIT: return wake_us;
    case CR_RULE_ROUND: begin_round(a, &ruling); return 0;
    case CR_RULE_RELAX: return give_up_quorum(a, &ruling.voices) ? 0 : wake_us;
    case CR_RULE_ADD:
        if (awaits_first_page(a)) return cr_min(wake_us, a->alone_until_us);
        for (uint32_t i = 0; i < a->poll.count; i++)
            if (!cr_authors_has(&ruling.voices, i)) cr_authors_add(&excluded, i);
        cr_call_try(call, cr_pool_choose(pool, &excluded, call->preferred));
        return 0;
    default: cr_call_end(call); return UINT64_MAX;
    }
}

/* ---- the end ---- */

static void adopt(struct asking *a, uint32_t node)
{
    struct witness *w = a->witnesses[node];
    cr_call_set_result(&a->call, CR_OK, &w->reply);
    a->call.parsed = w->json;
    if (a->call.reply.status >= 300) cr_call_explain(&a->call, &a->call.reply, w->json);
    if (w->word == CR_WORD_STALE && !a->subject.is_of_node)
        cr_call_warn_stale(&a->call, node, cr_pool_reply_staleness(&a->call.reply));
}

/* The node whose answer adds only times that the agreeing nodes have pruned, or else `chosen`. */
static uint32_t find_dated(const struct asking *a, uint32_t chosen)
{
    static const char *const routes[] = {"/v1/state",     "/v1/state/",     "/v1/transactions/",
                                         "/v1/proposals", "/v1/proposals/", "/v1/offences"};
    const struct witness *w = a->witnesses[chosen];
    bool has_times = false;
    for (size_t i = 0; i < CR_COUNT_OF(routes); i++)
        has_times |= cr_subject_is(&a->subject, routes[i], "");
    if (!has_times || a->poll.rigour != CR_RIGOUR_LENIENT || w->reply.status != 200 ||
        json_object_get(w->json, "timestamp_ms"))
        return chosen;
    const struct cr_authors fuller = cr_rule_fuller(&a->poll, chosen);
    CR_FOR_EACH_VOICE (i, &fuller)
        if (cr_likeness_of(w->json, a->witnesses[i]->json, "timestamp_ms") == CR_SAME) return i;
    return chosen;
}

static void note_quorum(struct asking *a, bool is_current)
{
    if (is_current) {
        cr_quorum_note_reached(a->call.client);
    } else if (a->wants_quorum) {
        a->call.quorum_warning = CR_STALE_READ_WARNING;
        if (a->has_missed_nodes) cr_quorum_pause(a->call.client);
    }
}

static void accept_answer(struct asking *a, const struct cr_ruling *ruling)
{
    struct cr_client *client = a->call.client;
    struct cr_height height = ruling->height;
    CR_FOR_EACH_VOICE (i, &ruling->voices)
        if (a->witnesses[i]->reply.height.commit == 0) height = (struct cr_height){0};
    const uint32_t dated =
        a->question.ignores_times ? ruling->chosen : find_dated(a, ruling->chosen);
    adopt(a, dated);
    if (dated != ruling->chosen)
        cr_call_warn(&a->call, dated, "is not confirmed in its times, which others have pruned");
    /* An archive keeps its turn. */
    const struct cr_authors right =
        cr_authors_or(cr_rule_fuller(&a->poll, ruling->chosen), &ruling->voices);
    if (!client->pool.options.keeps_warm && !cr_authors_has(&right, client->favourite))
        client->favourite = cr_authors_next(&ruling->voices, 0);
    if (!a->is_compared) return;
    const struct cr_authors inexact =
        cr_authors_without(ruling->voices, &a->poll.voices[ruling->chosen].same);
    if (!cr_authors_is_empty(&inexact) && height.commit == 0 && a->call.reply.status == 200 &&
        cr_subject_is(&a->subject, "/v1/trials", ""))
        cr_call_warn(&a->call, ruling->chosen,
                     "is confirmed only in the result and the fuel of its dry run");
    note_quorum(a, ruling->is_current);
    a->call.reply.height = height;
    cr_call_remember(&a->call, ruling->chosen, height);
    cr_call_overrule(&a->call, &ruling->overruled);
    for (uint32_t i = 0; i < a->poll.count && a->poll.round > 2; i++) {
        if (a->poll.voices[i].word != CR_WORD_NONE && !cr_authors_has(&right, i))
            cr_pool_demote(client->pool.nodes[i], false);
    }
}

static void fail(struct asking *a, enum cr_err err, const char *text)
{
    struct cr_pool_reply failure = {0};
    (void)snprintf(failure.text, sizeof failure.text, "%.120s%s%.270s", text,
                   a->call.reply.text[0] ? "; " : "", a->call.reply.text);
    cr_call_set_result(&a->call, err, &failure);
}

/* Honest doubts differ in their details, so only their kinds are weighed. */
static uint64_t weigh_doubts_like(const struct asking *a, const struct witness *w)
{
    uint64_t weight = 0;
    for (uint32_t i = 0; i < a->poll.count; i++) {
        const struct witness *other = a->witnesses[i];
        if (a->poll.voices[i].word == CR_WORD_DOUBT && other->reply.status == w->reply.status &&
            strcmp(cr_client_result(other->json), cr_client_result(w->json)) == 0)
            weight += a->poll.voices[i].weight;
    }
    return weight;
}

/* Only the node that has received a transaction knows that it waits. */
static uint32_t most_telling_doubt(const struct asking *a, uint32_t chosen)
{
    const bool is_of_tx =
        a->subject.route && strcmp(a->subject.route->start, "/v1/transactions/") == 0;
    for (uint32_t i = 0; i < a->poll.count; i++) {
        const struct witness *w = a->witnesses[i];
        if (a->poll.voices[i].word != CR_WORD_DOUBT) continue;
        if (is_of_tx && strcmp(cr_client_text(w->json, "state"), "received") == 0) return i;
        if (a->is_compared && weigh_doubts_like(a, w) > weigh_doubts_like(a, a->witnesses[chosen]))
            chosen = i;
    }
    return chosen;
}

static json_t *history_of(const struct asking *a, uint32_t node)
{
    return json_object_get(a->witnesses[node]->json, a->question.history);
}

/* A list that the agreeing nodes have pruned is like any other answer that only one archive has. */
static struct cr_ruling prefer_archive(const struct asking *a, struct cr_ruling ruling)
{
    if (ruling.step != CR_RULE_ACCEPT || !a->question.history ||
        a->poll.rigour != CR_RIGOUR_LENIENT ||
        cr_client_number(a->witnesses[ruling.chosen]->json, "first_commit") <= 1)
        return ruling;
    const struct cr_authors fuller = cr_rule_fuller(&a->poll, ruling.chosen);
    CR_FOR_EACH_VOICE (i, &fuller) {
        if (cr_authors_has(&a->poll.voices[ruling.chosen].including, i) &&
            !json_equal(history_of(a, i), history_of(a, ruling.chosen)))
            ruling = (struct cr_ruling){.step = CR_RULE_UNCONFIRMED, .chosen = i};
    }
    return ruling;
}

/* Marks the items that too few nodes list, although enough have spoken. False: out of memory. */
static bool mark_history(const struct asking *a, struct witness *chosen)
{
    const json_t *items = json_object_get(chosen->json, a->question.history);
    for (size_t k = 0; k < json_array_size(items); k++) {
        json_t *item = json_array_get(items, k);
        uint64_t heard = 0, same = 0;
        CR_FOR_EACH_VOICE (i, &a->call.heard) {
            const json_t *theirs = json_object_get(a->witnesses[i]->json, a->question.history);
            heard += a->poll.voices[i].weight;
            if (json_equal(item, json_array_get(theirs, k))) same += a->poll.voices[i].weight;
        }
        if (heard < a->poll.needed || same >= a->poll.needed) continue;
        if (json_object_set_new(item, "unconfirmed", json_true()) != 0) return false;
    }
    return !items || cr_call_set_body(&chosen->reply, chosen->json);
}

/* An answer stops counting if its node names another chain before the call ends. Without a text,
 * that failure would read as a timeout. */
static void explain_dropped_answer(struct asking *a)
{
    CR_FOR_EACH_VOICE (i, &a->call.heard) {
        const struct cr_pool_node *node = a->call.client->pool.nodes[i];
        if (!node || !cr_pool_is_of_another_chain(node)) continue;
        (void)snprintf(a->call.reply.text, sizeof a->call.reply.text, "%s serves another chain",
                       node->url.origin);
    }
}

static void conclude(struct cr_call *call)
{
    struct asking *a = (struct asking *)call;
    update_voices(a);
    if (a->prefers_new && cr_rule_end(&a->poll).step != CR_RULE_ACCEPT) {
        a->prefers_new = false; /* or one liar among old nodes would be believed */
        update_voices(a);
    }
    const struct cr_ruling ruling = prefer_archive(a, cr_rule_end(&a->poll));
    const struct witness *w = a->witnesses[ruling.chosen];
    if (ruling.step == CR_RULE_ACCEPT) {
        /* The absence at a stale node says less than the false receipt of another. */
        if (w->word != CR_WORD_STALE || w->reply.status != 404 || call->err != CR_ERR_MISMATCH)
            accept_answer(a, &ruling);
    } else if (ruling.step == CR_RULE_UNCONFIRMED) {
        cr_call_warn_unconfirmed(call, ruling.chosen);
        if (!a->question.history || mark_history(a, a->witnesses[ruling.chosen]))
            adopt(a, ruling.chosen);
        else
            fail(a, CR_ERR_FULL, "out of memory");
    } else if (ruling.step == CR_RULE_DOUBT) {
        adopt(a, most_telling_doubt(a, ruling.chosen));
    } else if (ruling.step == CR_RULE_DIFFER) {
        fail(a, CR_ERR_UNAVAILABLE,
             "the nodes give different answers; try again, or specify more nodes");
    } else if (a->answered_us > 0 && a->is_compared) {
        fail(a, call->worth == CR_WORTH_DENIED ? CR_ERR_PERMISSION : CR_ERR_UNAVAILABLE,
             a->question.needs_ready ? "too few validators report their height"
                                     : "too few validators answer");
    } else if (!call->reply.text[0]) {
        explain_dropped_answer(a);
    }
}

/* ---- answers ---- */

/* False: it names another chain than its node does. Older nodes name it only here. */
static bool note_chain(struct cr_pool_node *node, const json_t *status)
{
    struct cr_client_chain chain;
    char hex[sizeof node->chain];
    if (!cr_client_chain_read(status, &chain)) return true;
    cr_hex_encode(chain.chain, sizeof chain.chain, hex);
    if (!node->chain[0]) memcpy(node->chain, hex, sizeof hex);
    return strcmp(node->chain, hex) == 0 && !cr_pool_is_of_another_chain(node);
}

/* Its transaction or receipt is not there yet. One node's doubt can be the result of a call, so a
 * success that says more is an answer, and needs confirmation. */
static bool is_pending(const struct asking *a, const struct cr_pool_reply *reply,
                       const json_t *json)
{
    if (!a->subject.is_comparable) return reply->status == 202;
    return cr_subject_is(&a->subject, "/v1/transactions/", "") && reply->status < 300 &&
           strcmp(cr_client_text(json, "state"), "received") == 0 && !cr_client_result(json)[0];
}

static enum cr_worth worth_of(const struct asking *a, struct cr_pool_reply *reply, json_t **json)
{
    char why[CR_JSON_WHY_BYTES];
    const struct cr_pool *pool = &a->call.client->pool;
    const struct cr_shape_member *shape = a->subject.shape;
    /* The caller of a pinned question judges what the answer says. */
    const bool is_checked =
        (a->subject.is_comparable || a->subject.is_verifiable) && !a->question.is_pinned;
    const enum cr_worth worth = cr_call_weigh(&a->call, reply, shape || is_checked, json);
    if (worth == CR_WORTH_MAY_BE_BETTER &&
        cr_delivery_judge(reply->status, *json) >= CR_DELIVERY_FINAL)
        return cr_call_discard(&a->call, reply, CR_ERR_UNAVAILABLE,
                               "it names an outcome that it doubts");
    if (worth != CR_WORTH_USEFUL) return worth;
    if (reply->status < 300 && shape && !cr_shape_check(shape, *json, why))
        return cr_call_discard(&a->call, reply, CR_ERR_UNAVAILABLE, why);
    const struct cr_trust *trust = a->question.trust ? a->question.trust : &pool->credentials.trust;
    const enum cr_err err = reply->status == 200 && is_checked
                                ? cr_subject_check(&a->subject, trust, reply, *json, why)
                                : CR_OK;
    if (err != CR_OK) return cr_call_discard(&a->call, reply, err, why);
    if (a->question.needs_ready && reply->status != 200) return CR_WORTH_MAY_BE_BETTER;
    if (a->question.needs_ready && !note_chain(pool->nodes[reply->node], *json))
        return cr_call_discard(&a->call, reply, CR_ERR_MISMATCH, "it serves another chain");
    if (a->question.needs_list && reply->status == 200 &&
        !json_is_array(json_object_get(*json, a->question.needs_list)))
        return CR_WORTH_MAY_BE_BETTER;
    return is_checked && is_pending(a, reply, *json) ? CR_WORTH_MAY_BE_BETTER : worth;
}

/* The binary outcomes of transactions, without the mark of those that wait at this node. */
static json_t *rows_json(const struct cr_pool_reply *reply)
{
    char *rows = malloc(reply->body_bytes + 1);
    if (!rows) return NULL;
    for (size_t i = 0; i < reply->body_bytes; i++)
        rows[i] = (char)(i % QUERY_ROW_BYTES == 0 && reply->body[i] == 1 ? 0 : reply->body[i]);
    json_t *json = json_stringn_nocheck(rows, reply->body_bytes);
    free(rows);
    return json;
}

/* A record repeats the parameter, which the caller has not given. False: out of memory. */
static bool remove_at(struct cr_pool_reply *reply, json_t *json)
{
    return json_object_del(json, "at") != 0 || cr_call_set_body(reply, json);
}

static enum cr_likeness likeness_of(const struct asking *a, const struct witness *w,
                                    const struct witness *other)
{
    const struct cr_height ours = w->reply.height, theirs = other->reply.height;
    if (w == other) return CR_SAME;
    if (a->question.needs_ready) return cr_likeness_of_terms(w->json, other->json);
    if (!a->subject.is_comparable) return w->reply.status == 404 ? CR_CONTRARY : CR_APART;
    const enum cr_likeness likeness =
        a->question.ends_with_clock ? cr_likeness_of_clocked(w->json, other->json, a->subject.own)
                                    : cr_likeness_of(w->json, other->json, a->subject.own);
    if (likeness < CR_PART && (ours.commit == 0 || theirs.commit == 0) &&
        cr_subject_is(&a->subject, "/v1/trials", "") &&
        cr_older_dry_runs_are_alike(w->json, other->json))
        return CR_PART;
    /* Among binary outcomes, only one node may know of an expiry. */
    if (likeness < CR_PART) return json_is_string(w->json) ? CR_APART : likeness;
    if (w->reply.status != other->reply.status) return CR_CONTRARY;
    const bool is_together = ours.commit == theirs.commit && ours.era == theirs.era;
    if (!a->question.is_dated || is_together) return likeness;
    /* An older node names no commit. Then the result has none. */
    return ours.commit == 0 || theirs.commit == 0 ? CR_PART : CR_APART;
}

static void free_witness(struct witness *w)
{
    if (!w) return;
    cr_pool_reply_free(&w->reply);
    json_decref(w->json);
    free(w);
}

/* Takes the reply, unless memory is short. */
static void add_witness(struct asking *a, struct cr_pool_reply *reply, json_t *json,
                        enum cr_word word, uint64_t at)
{
    const uint32_t node = reply->node;
    struct cr_voice *voice = &a->poll.voices[node];
    if (a->alone_until_us > 0 && !cr_known_page_complete(&a->known, reply, json)) return;
    if (at > 0 && !remove_at(reply, json)) return;
    struct witness *w = malloc(sizeof *w);
    if (!w) return;
    *w = (struct witness){*reply, json_incref(json), word};
    *reply = (struct cr_pool_reply){0};
    free_witness(a->witnesses[node]);
    a->witnesses[node] = w;
    cr_authors_add(&a->call.heard, node);
    if (a->is_compared && !w->json) w->json = rows_json(&w->reply);
    a->heard_us = a->call.client->pool.loop.now_us;
    if (a->answered_us == 0) a->answered_us = a->heard_us;
    const bool is_of_commit = !a->question.needs_ready && !a->question.compares_all_but;
    voice->height = !is_of_commit ? (struct cr_height){0} : w->reply.height;
    if (voice->height.commit == 0 && a->subject.is_list)
        voice->height =
            (struct cr_height){a->poll.floor.era, cr_client_number(w->json, "commit_index")};
    voice->pinned = at;
    voice->is_versioned =
        w->reply.status == 200 && (cr_subject_is(&a->subject, "/v1/state/", "") ||
                                   cr_subject_is(&a->subject, "/v1/transactions/", ""));
    for (uint32_t i = 0; i < a->poll.count; i++) {
        const struct witness *other = a->witnesses[i];
        if (!other) continue;
        const enum cr_likeness forth = likeness_of(a, w, other);
        const bool is_mutual = forth == CR_SAME && !a->question.needs_ready;
        cr_likeness_note(&a->poll, node, i, forth, is_mutual ? forth : likeness_of(a, other, w));
    }
}

static enum cr_word word_of(const struct asking *a, const struct cr_pool_reply *reply,
                            const json_t *json, enum cr_worth worth)
{
    if (worth == CR_WORTH_MAY_BE_BETTER && reply->status != 429 && reply->status < 500)
        return a->question.needs_ready ? CR_WORD_NONE : CR_WORD_DOUBT;
    if (worth != CR_WORTH_USEFUL) return CR_WORD_NONE;
    const bool is_stale =
        (a->question.needs_ready && !json_is_true(json_object_get(json, "ready"))) ||
        ((a->is_compared || !a->subject.is_of_node) && cr_pool_reply_staleness(reply));
    return is_stale ? CR_WORD_STALE : CR_WORD_ANSWER;
}

static void take(struct cr_call *call, struct cr_call_attempt *attempt)
{
    struct asking *a = (struct asking *)call;
    struct cr_pool_reply *reply = &attempt->attempt.reply;
    const uint64_t at = ((struct asked *)attempt)->at;
    json_t *json = NULL;
    const enum cr_worth worth = worth_of(a, reply, &json);
    const enum cr_word word = word_of(a, reply, json, worth);
    /* If it cannot answer for that commit, its earlier word stands. */
    const bool is_declined = at > 0 && reply->status >= 400 && reply->height.commit != at;
    a->poll.voices[reply->node].state = word != CR_WORD_NONE ? CR_VOICE_HEARD : CR_VOICE_OUT;
    if (word == CR_WORD_NONE) {
        cr_call_keep_failure(call, reply, json,
                             reply->is_of_later_era ? CR_WORTH_RECOVERED : worth);
    } else if (!is_declined) {
        add_witness(a, reply, json, word, at);
    }
    json_decref(json);
}

static void release(struct cr_call *call)
{
    struct asking *a = (struct asking *)call;
    for (uint32_t i = 0; i < a->poll.count; i++)
        free_witness(a->witnesses[i]);
    json_decref(a->known.records);
    free(a->poll.voices);
    free(a->path);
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

static void begin_poll(struct asking *a, struct cr_client *client)
{
    struct cr_poll all = cr_pool_poll(&client->pool);
    if (a->question.compares_two && !client->pool.options.agree &&
        cr_pool_count(&client->pool) == 2)
        all = (struct cr_poll){.needed = 2, .rigour = CR_RIGOUR_AGREE};
    const bool is_terms = a->question.needs_ready;
    a->is_compared = (all.needed > 1 || client->pool.options.agree) && !a->question.is_pinned &&
                     (is_terms || a->subject.is_comparable);
    a->poll = (struct cr_poll){.needed = 1, .is_fixed = true, .round = 1};
    if (!a->is_compared) return;
    /* A client without a genesis follows its nodes to a new chain. */
    if (cr_pool_is_another_chain(&client->pool, client->floor_chain))
        client->floor = (struct cr_height){0};
    a->poll.needed = all.needed;
    a->poll.rigour = is_terms && all.rigour == CR_RIGOUR_AGREE ? CR_RIGOUR_STRICT : all.rigour;
    a->poll.floor = client->floor;
    a->poll.is_fixed = is_terms || a->subject.is_fixed;
    if (a->question.needs_list) a->poll.rigour = CR_RIGOUR_STRICT;
    a->wants_quorum = cr_quorum_weight(&client->pool) > 0 && !a->poll.is_fixed &&
                      !a->question.may_be_old && !cr_subject_is(&a->subject, "/v1/trials", "");
    if (a->wants_quorum && !cr_quorum_is_paused(client))
        a->poll.quorum = cr_quorum_weight(&client->pool);
}

const struct cr_question cr_present_question = {
    .request = {.method = "GET", .path = "/v1/protocol"}, .is_dated = true};

uint64_t cr_question_deadline_us(const struct cr_question *question)
{
    return question->timeout_ms > 0 ? cr_now_us() + question->timeout_ms * UINT64_C(1000)
                                    : UINT64_MAX;
}

static void complete_subject(struct asking *a)
{
    if (a->question.prefix) a->subject.prefix = *a->question.prefix;
    if (!a->question.compares_all_but || !a->subject.route) return;
    a->subject.is_comparable = true;
    a->subject.own = a->question.compares_all_but;
    a->subject.is_fixed = true;
}

struct cr_call *cr_ask_nodes(struct cr_client *client, const struct cr_question *question)
{
    static const struct cr_call_kind kind = {prepare, take, conclude, release, plan};
    const struct cr_http_request *r = &question->request;
    const size_t texts = strlen(r->method) + (r->content_type ? strlen(r->content_type) : 0) + 2;
    const uint64_t now_us = cr_now_us();
    const bool has_favourite =
        !client->pool.options.keeps_warm || now_us < client->favourite_until_us;
    struct asking *a = malloc(sizeof *a + texts + r->body_bytes);
    if (!a) return NULL;
    *a = (struct asking){.call.kind = &kind, .question = *question};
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
    a->call.deadline_us = cr_question_deadline_us(question);
    a->call.slow_us = SLOW_US + r->wait_seconds * UINT64_C(1000000);
    a->call.preferred = has_favourite ? client->favourite : CR_NO_NODE;
    complete_subject(a);
    a->prefers_new = cr_older_may_misread(a->subject.route, a->path);
    begin_poll(a, client);
    if (a->is_compared && a->subject.is_list && strstr(a->path, "hashes=1") &&
        !strstr(a->path, "known=") && cr_pool_count(&client->pool) > FEW_NODES)
        a->alone_until_us = now_us + cr_min(FIRST_PAGE_US, (a->call.deadline_us - now_us) / 2);
    cr_call_start(client, &a->call);
    return &a->call;
}
