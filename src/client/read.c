/* SPDX-License-Identifier: Apache-2.0 */
#include "client/read.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/subject.h"

static enum cr_found fail_read(struct cr_read *read, enum cr_err err, const char *why)
{
    cr_read_free(read);
    read->status = 0;
    read->err = cr_client_fail(read->why, err, "%s", why);
    return CR_FAILED;
}

void cr_read_failure_of(const struct cr_call *call, struct cr_read *out)
{
    CR_ASSERT(call->err != CR_OK);
    const bool is_unreachable =
        call->reply.err == CR_ERR_UNAVAILABLE && !strstr(call->reply.text, "proxy");
    const enum cr_err err = call->err == CR_ERR_IO ? CR_ERR_UNAVAILABLE : call->err;
    *out = (struct cr_read){.needs_access = err == CR_ERR_PERMISSION && !call->reply.is_unfit};
    out->is_of_later_era = call->reply.is_of_later_era;
    out->err = cr_client_fail(out->why, err, "%s%s", cr_call_error(call),
                              is_unreachable ? "; is the node running?" : "");
}

static enum cr_err error_of(int status)
{
    if (status == 404) return CR_ERR_NOT_FOUND;
    if (status == 401 || status == 403) return CR_ERR_PERMISSION;
    if (status < 400 || status == 408 || status == 429 || status >= 500) return CR_ERR_UNAVAILABLE;
    return CR_ERR_CONFIG;
}

static enum cr_found take_problem(const struct cr_pool_reply *reply, const char *origin,
                                  struct cr_read *out)
{
    out->problem = cr_call_parse(reply);
    const char *detail = cr_client_text(out->problem, "detail");
    if (detail[0] == 0) detail = cr_client_text(out->problem, "state");
    if (detail[0] == 0) detail = cr_client_result(out->problem);
    const bool is_pruned =
        reply->status == 410 || strcmp(cr_client_result(out->problem), "not-indexed") == 0;
    const enum cr_err err = is_pruned ? CR_ERR_UNAVAILABLE : error_of(reply->status);
    out->err = cr_client_fail(out->why, err, "%s answers %d%s%s", origin, reply->status,
                              detail[0] != 0 ? ": " : "", detail);
    if (strcmp(cr_client_result(out->problem), "no-dry-run") == 0) out->err = CR_ERR_UNAVAILABLE;
    return is_pruned ? CR_PRUNED : err == CR_ERR_NOT_FOUND ? CR_ABSENT : CR_FAILED;
}

static enum cr_found take_answer(struct cr_call *call, bool is_raw, struct cr_read *out)
{
    struct cr_pool_reply *reply = &call->reply;
    const char *origin = call->client->pool.nodes[reply->node]->url.origin;
    char why[CR_WHY_BYTES];
    out->status = reply->status;
    out->is_unconfirmed = call->is_unconfirmed;
    out->commit = reply->height.commit;
    (void)snprintf(out->warning, sizeof out->warning, "%s", call->warning);
    if (reply->status != 200) return take_problem(reply, origin, out);
    if (is_raw) {
        out->body = reply->body != NULL ? reply->body : calloc(1, 1);
        out->body_bytes = reply->body_bytes;
        reply->body = NULL;
        return out->body != NULL ? CR_FOUND : fail_read(out, CR_ERR_FULL, "out of memory");
    }
    out->json = call->parsed != NULL ? json_incref(call->parsed) : cr_call_parse(reply);
    if (json_is_object(out->json)) return CR_FOUND;
    (void)snprintf(why, sizeof why, "%s answers 200 without JSON; is it a creto node?", origin);
    return fail_read(out, CR_ERR_MALFORMED, why);
}

enum cr_found cr_read(struct cr_client *client, const struct cr_question *question,
                      struct cr_read *out)
{
    *out = (struct cr_read){0};
    struct cr_call *call = cr_ask(client, question);
    if (call == NULL) return fail_read(out, CR_ERR_FULL, "out of memory");
    enum cr_found found = CR_FAILED;
    if (cr_call_wait(call) == CR_OK)
        found = take_answer(call, question->is_raw, out);
    else
        cr_read_failure_of(call, out);
    cr_call_free(call);
    CR_ASSERT((found == CR_FOUND) == (out->err == CR_OK));
    return found;
}

void cr_read_free(struct cr_read *read)
{
    json_decref(cr_read_take(read));
}

json_t *cr_read_take(struct cr_read *read)
{
    json_t *json = read->json;
    json_decref(read->problem);
    free(read->body);
    read->json = read->problem = NULL;
    read->body = NULL;
    read->body_bytes = 0;
    return json;
}

/* ---- lists ---- */

/* Notes the path of the page after the one at `path`. The cursor takes the place of the parameters
 * of the first page. False: the cursor is unusable, or leads to the same page again. */
static bool note_next_page(struct cr_pages *pages, const char *path, const json_t *cursor)
{
    char escaped[CR_PAGES_PATH_BYTES / 2], next[CR_PAGES_PATH_BYTES];
    const size_t count = json_string_length(cursor);
    if (count == 0 || !cr_http_escape(json_string_value(cursor), count, escaped, sizeof escaped))
        return false;
    const int bytes =
        snprintf(next, sizeof next, "%.*s?cursor=%s", (int)strcspn(path, "?"), path, escaped);
    if (bytes >= (int)sizeof next || strcmp(next, pages->next) == 0) return false;
    memcpy(pages->next, next, (size_t)bytes + 1);
    return true;
}

bool cr_pages_resume(struct cr_pages *pages, const json_t *cursor)
{
    if (!note_next_page(pages, pages->question.request.path, cursor)) return false;
    pages->is_done = false;
    return true;
}

enum cr_found cr_pages_next(struct cr_pages *pages)
{
    CR_ASSERT(!pages->is_done);
    CR_ASSERT(pages->limit > 0);
    struct cr_read *page = &pages->page;
    struct cr_question question = pages->question;
    char path[CR_PAGES_PATH_BYTES + 128];
    const bool is_first = pages->next[0] == 0;
    const char *start = is_first ? question.request.path : pages->next;
    const int bytes = snprintf(path, sizeof path, "%s%climit=%" PRIu32 "%s", start,
                               strchr(start, '?') ? '&' : '?', pages->limit,
                               pages->parameters != NULL ? pages->parameters : "");
    CR_ASSERT(bytes < (int)sizeof path);
    question.request.path = path;
    pages->items = NULL;
    cr_read_free(page);
    if (is_first) {
        struct cr_subject subject;
        if (!cr_subject_of(path, &subject)) return fail_read(page, CR_ERR_FULL, "out of memory");
        pages->prefix = subject.prefix;
    }
    question.prefix = &pages->prefix;

    const enum cr_found found = cr_read(pages->client, &question, page);
    if (found == CR_ABSENT && !is_first)
        return fail_read(page, CR_ERR_UNAVAILABLE, "the node does not have the rest of the list");
    if (found != CR_FOUND) return found;
    const json_t *items = json_object_get(page->json, pages->list);
    const json_t *cursor = json_object_get(page->json, "next");
    if (!json_is_array(items) || json_array_size(items) > pages->limit ||
        (cursor != NULL && !note_next_page(pages, path, cursor)))
        return fail_read(page, CR_ERR_UNAVAILABLE, "the node sends a malformed page of a list");
    pages->items = items;
    pages->is_done = cursor == NULL;
    return CR_FOUND;
}
