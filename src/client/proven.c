/* SPDX-License-Identifier: Apache-2.0 */
#include "client/proven.h"

#include <stdlib.h>
#include <string.h>

#include "client/vetted.h"
#include "os/clock.h"
#include "receipt/receipt.h"
#include "json/members.h"
#include "json/trace.h"

enum { PATH_BYTES = 3 * CR_STATE_KEY_BYTES_MAX + 32 };

struct proving {
    struct cr_call call;
    struct cr_subject subject;
    const struct cr_trust *trust;
    uint64_t started_us;
    struct cr_call *read, *fetch; /* in this order */
};

/* ---- what a receipt says, as a node would ---- */

static json_t *label_json(uint8_t result)
{
    const char *label = cr_result_label((enum cr_result)result);
    return json_string(label ? label : "unknown");
}

static json_t *outcome_json(const struct cr_receipt *r)
{
    json_t *results = json_array();
    for (uint32_t i = 0; i < r->results.count; i++)
        json_array_append_new(results, label_json(r->results.bytes[i]));
    return json_pack("{s:o, s:s, s:o, s:s, s:o, s:o, s:o, s:o, s:o*}", "id",
                     cr_json_id(&r->leaf.id), "state", cr_receipt_state(r), "result",
                     label_json(r->leaf.result), "outcome", "definite", "commit_index",
                     cr_json_number(r->leaf.commit_index), "timestamp_ms",
                     cr_json_number(r->leaf.timestamp_ms), "position",
                     cr_json_number(r->leaf.position), "operations", results, "trace",
                     cr_json_trace(r->trace, r->results.bytes, r->results.count));
}

/* No receipt of the state has the time or the writer. They come from `confirmed`, if any. */
static json_t *record_json(const struct cr_receipt *r, const json_t *confirmed)
{
    if (!r->has_record) {
        return json_pack("{s:s, s:s, s:i, s:s, s:s}", "type", "urn:creto:problem:no-such-key",
                         "title", "Not found", "status", 404, "detail",
                         "there is no record under this key", "outcome", "definite");
    }
    const bool is_same = cr_client_number(confirmed, "version") == r->record.version;
    return json_pack("{s:o, s:o, s:o, s:o, s:O*, s:O*}", "key",
                     cr_json_bytes(r->key.bytes, r->key.count), "value",
                     cr_json_bytes(r->record.value, r->record.value_bytes), "owner",
                     cr_json_id(&r->record.owner), "version", cr_json_number(r->record.version),
                     "timestamp_ms", is_same ? json_object_get(confirmed, "timestamp_ms") : NULL,
                     "writer", is_same ? json_object_get(confirmed, "writer") : NULL);
}

/* Corrects the account that a node has `shown`. *is_whole: all of its members are proven. */
static json_t *account_json(const struct cr_receipt *r, json_t *shown, bool *is_whole)
{
    static const char *const proven[] = {"id",      "algorithm",     "key",
                                         "balance", "registered_at", NULL};
    const struct cr_entry_account *entry = &r->account_entry;
    const size_t key_bytes = cr_alg_key_bytes(entry->alg);
    json_t *members = json_pack(
        "{s:s*, s:o*, s:o, s:o}", "algorithm", key_bytes > 0 ? cr_alg_name(entry->alg) : NULL,
        "key", key_bytes > 0 ? cr_json_hex(entry->key, key_bytes) : NULL, "balance",
        cr_json_number(entry->balance), "registered_at", cr_json_number(entry->registered_at));
    *is_whole = key_bytes > 0 && !cr_json_find_unknown(shown, proven);
    return json_object_update_new(shown, members) == 0 ? json_incref(shown) : NULL;
}

/* From malloc. NULL: the call has none. */
static struct cr_receipt *receipt_of(const struct cr_call *fetch)
{
    const struct cr_pool_reply *reply = &fetch->reply;
    struct cr_receipt *r = fetch->err == CR_OK && reply->status == 200 ? malloc(sizeof *r) : NULL;
    if (r && cr_receipt_read(r, reply->body, reply->body_bytes)) return r;
    free(r);
    return NULL;
}

json_t *cr_proven_outcome(const struct cr_call *fetch)
{
    struct cr_receipt *receipt = receipt_of(fetch);
    json_t *json = receipt ? outcome_json(receipt) : NULL;
    free(receipt);
    return json;
}

/* ---- fetching ---- */

static struct cr_call *fetch_path(struct cr_client *client, const char *path,
                                  const struct cr_trust *trust, struct cr_authors hung)
{
    const struct cr_question question = {
        .request = {.method = "GET", .path = path, .reply_bytes_max = CR_RECEIPT_BYTES_MAX},
        .trust = trust};
    CR_ASSERT(trust->chain != NULL);
    return cr_vetted_fetch(client, &question, hung);
}

static const char *path_by_id(const char *start, const uint8_t *id, char out[PATH_BYTES])
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(id, CR_HASH_BYTES, hex);
    (void)snprintf(out, PATH_BYTES, "%s%s/receipt", start, hex);
    return out;
}

struct cr_call *cr_proven_fetch_outcome(struct cr_client *client, const struct cr_hash *id,
                                        const struct cr_trust *trust)
{
    char path[PATH_BYTES];
    return fetch_path(client, path_by_id("/v1/transactions/", id->bytes, path), trust,
                      (struct cr_authors){0});
}

static struct cr_call *fetch_receipt(const struct proving *p)
{
    const struct cr_subject *subject = &p->subject;
    char path[PATH_BYTES] = "/v1/receipts/";
    const size_t end = strlen(path);
    if (subject->route->name == CR_NAMED_ID) {
        (void)path_by_id(subject->route->start, subject->name, path);
    } else {
        CR_ASSERT(cr_http_escape((const char *)subject->name, subject->count, path + end,
                                 sizeof path - end));
    }
    return fetch_path(p->call.client, path, p->trust, cr_vetted_find_hung(p->read, p->started_us));
}

/* ---- a proven read ---- */

/* Nothing proves that an account is missing, or that a transaction has not executed. */
static bool has_receipt(const struct proving *p)
{
    const struct cr_pool_reply *reply = &p->read->reply;
    if (p->read->err != CR_OK) return false;
    if (reply->status != 200) return reply->status == 404 && p->subject.route->name == CR_NAMED_KEY;
    if (!cr_subject_is(&p->subject, "/v1/transactions/", "")) return true;
    json_t *json = cr_call_parse(reply);
    const enum cr_delivery delivery = cr_delivery_judge(200, json);
    json_decref(json);
    return delivery == CR_DELIVERY_FINAL || delivery == CR_DELIVERY_REJECTED;
}

/* Replaces the answer of the read. False: out of memory. */
static bool correct_read(struct proving *p, const struct cr_receipt *r)
{
    struct cr_call *read = p->read;
    json_t *shown = cr_call_parse(&read->reply), *json;
    bool is_whole = true;
    if (r->kind == CR_TREE_OF_LOG)
        json = outcome_json(r);
    else if (r->has_balance)
        json = account_json(r, shown, &is_whole);
    else
        json = record_json(r, read->warning[0] ? NULL : shown);
    const bool is_set = cr_call_set_body(&read->reply, json);
    read->reply.status = json_object_get(json, "type") ? 404 : 200;
    read->reply.height.commit = cr_receipt_moment(r).commit;
    if (read->reply.status == 200) read->reply.text[0] = 0;
    if (is_whole) {
        read->is_unconfirmed = false;
        read->warning[0] = 0;
    }
    json_decref(shown);
    json_decref(json);
    return is_set;
}

/* Honest nodes have no receipt while too many validators are down. A false one is no such case. */
static bool may_stay_unproven(const struct proving *p)
{
    return p->call.client->pool.context == CR_CONTEXT_NONE && p->fetch->err == CR_OK &&
           p->fetch->reply.status != 200 && p->subject.route->name == CR_NAMED_KEY;
}

static void take_receipt(struct proving *p)
{
    struct cr_receipt *receipt = receipt_of(p->fetch);
    if (receipt && correct_read(p, receipt)) {
        cr_call_adopt(&p->call, p->read);
        cr_call_adopt_warning(&p->call, p->fetch);
    } else if (may_stay_unproven(p)) {
        cr_call_adopt(&p->call, p->read);
        const size_t end = strlen(p->call.warning);
        (void)snprintf(p->call.warning + end, sizeof p->call.warning - end,
                       "%sthe nodes have no receipt, so the answer is not proven",
                       end > 0 ? "; " : "");
    } else {
        (void)snprintf(p->call.reply.text, sizeof p->call.reply.text,
                       "no receipt proves the answer: %.360s",
                       receipt ? "out of memory" : cr_proven_error(p->fetch));
    }
    free(receipt);
}

const char *cr_proven_error(const struct cr_call *fetch)
{
    return fetch->reply.status == 202 ? "no quorum has signed one yet" : cr_call_error(fetch);
}

static uint64_t plan(struct cr_call *call)
{
    struct proving *p = (struct proving *)call;
    if (!p->read->is_done || (p->fetch && !p->fetch->is_done)) return CR_AFTER_PART;
    if (p->fetch)
        take_receipt(p);
    else if (has_receipt(p))
        p->fetch = cr_call_add_part(call, fetch_receipt(p));
    else
        cr_call_adopt(call, p->read);
    return p->fetch && !p->fetch->is_done ? CR_AFTER_PART : UINT64_MAX;
}

static void conclude(struct cr_call *call)
{
    cr_call_free(((struct proving *)call)->read);
    cr_call_free(((struct proving *)call)->fetch);
}

static struct cr_call *start_proving(struct cr_client *client, const struct cr_question *question,
                                     const struct cr_subject *subject, const struct cr_trust *trust)
{
    static const struct cr_call_kind kind = {.conclude = conclude, .plan = plan};
    struct proving *p = malloc(sizeof *p);
    if (!p) return NULL;
    *p = (struct proving){.call = {.kind = &kind, .deadline_us = cr_question_deadline_us(question)},
                          .subject = *subject,
                          .trust = trust,
                          .started_us = cr_now_us()};
    cr_call_start(client, &p->call);
    p->read = cr_call_add_part(&p->call, cr_ask_nodes(client, question));
    if (p->read) return &p->call;
    cr_call_free(&p->call);
    return NULL;
}

static bool is_provable(const struct cr_subject *subject)
{
    return !subject->is_fixed && (cr_subject_is(subject, "/v1/state/", "") ||
                                  cr_subject_is(subject, "/v1/accounts/", "") ||
                                  cr_subject_is(subject, "/v1/transactions/", ""));
}

struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question)
{
    const struct cr_trust *trust = cr_client_proving_trust(client, question->trust);
    struct cr_subject subject;
    struct cr_call *call;
    if (!cr_subject_of(question->request.path, &subject)) return NULL;
    if (trust && !question->is_pinned && is_provable(&subject))
        call = start_proving(client, question, &subject, trust);
    else if (cr_vetted_is_needed(client, question, &subject))
        call = cr_vetted_fetch(client, question, (struct cr_authors){0});
    else
        call = cr_ask_nodes(client, question);
    /* A narrow context knows its chain, and proves the outcome of what it signs. */
    if (call) call->reports_warning = !question->is_pinned && !(trust && question->needs_ready);
    return call;
}
