/* SPDX-License-Identifier: Apache-2.0 */
#include "client/client.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "client/attempts.h"
#include "os/clock.h"

#define SLOW_US UINT64_C(1000000) /* after this long, the next node is asked too */

__attribute__((format(printf, 3, 4))) static enum cr_err
fail(struct cr_client_failure *failure, enum cr_err err, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): false positive of clang 14 */
    (void)vsnprintf(failure->text, sizeof failure->text, format, list); /* truncation is harmless */
    va_end(list);
    return err;
}

const char *cr_client_word(const json_t *string)
{
    const char *text = json_string_value(string);
    for (size_t at = 0, bytes; at < json_string_length(string); at += bytes) {
        bytes = cr_text_visible(text + at);
        if (bytes == 0) return "?";
    }
    return text == NULL ? "" : text;
}

const char *cr_client_text(const json_t *object, const char *name)
{
    return cr_client_word(json_object_get(object, name));
}

uint64_t cr_client_number(const json_t *object, const char *name)
{
    const json_int_t number = json_integer_value(json_object_get(object, name));
    return number < 0 ? 0 : (uint64_t)number;
}

/* Whether an answer is useful. Any other answer is returned only if no node has a useful answer. */
typedef bool is_useful(const json_t *answer);

/* Whether another node may have a better answer: this one is overloaded, behind or starting, or
 * does not know the transaction. */
static bool may_be_better(const struct cr_attempt *attempt, is_useful *useful)
{
    if (attempt->status == 200 && useful != NULL) return !useful(attempt->answer);
    const char *outcome = cr_client_text(attempt->answer, "outcome");
    const int status = attempt->status;
    return status == 0 || status == 429 || status >= 500 ||
           (status >= 400 && strcmp(outcome, "unknown") == 0);
}

/* Keeps the answer that ends the search, or else the first one that explains anything. */
static void keep_better(struct cr_attempt *best, struct cr_attempt *other, bool done)
{
    if (done || (best->status == 0 && (other->status != 0 || best->text[0] == 0))) {
        const struct cr_attempt kept = *best;
        *best = *other;
        *other = kept;
    }
    json_decref(other->answer);
}

static void ask_in_turn(struct cr_attempts *attempts, const struct cr_urls *urls,
                        uint32_t wait_seconds, is_useful *useful, struct cr_attempt *best)
{
    const uint32_t count = urls->count;
    uint32_t begun = 0, ended = 0;
    uint64_t last_us = 0; /* when the last attempt began */
    while (ended < count) {
        const uint64_t slow_us = last_us + SLOW_US + wait_seconds * UINT64_C(1000000);
        const uint64_t lost_us = slow_us + CR_CLIENT_TIMEOUT_MS * UINT64_C(1000);
        struct cr_attempt attempt;
        if (begun == ended || (begun < count && cr_now_us() >= slow_us)) {
            last_us = cr_now_us();
            cr_attempts_begin(attempts, (urls->first + begun++) % count, wait_seconds);
        } else if (cr_attempts_next(attempts, begun < count ? slow_us : lost_us, &attempt)) {
            const bool done = !may_be_better(&attempt, useful);
            ended++;
            keep_better(best, &attempt, done);
            if (done) return;
        } else if (begun == count) {
            return; /* for example, a name server does not answer */
        }
    }
}

/* `useful` may be NULL. */
static enum cr_err call(struct cr_urls *urls, const struct cr_http_request *request,
                        is_useful *useful, int *status, json_t **answer,
                        struct cr_client_failure *failure)
{
    struct cr_attempt best = {0};
    struct cr_attempts *attempts = cr_attempts_new(urls, request);
    if (attempts == NULL) return fail(failure, CR_ERR_FULL, "out of memory");
    ask_in_turn(attempts, urls, request->wait_seconds, useful, &best);
    cr_attempts_free(attempts);
    *status = best.status;
    *answer = best.answer;
    if (best.status == 0) {
        const bool spoke = best.err == CR_ERR_MALFORMED || best.err == CR_ERR_TOO_BIG;
        return fail(failure, spoke ? CR_ERR_MALFORMED : CR_ERR_UNAVAILABLE, "%s%s",
                    best.text[0] != 0 ? best.text : "no node answers",
                    best.err == CR_ERR_UNAVAILABLE ? "; is the node running?" : "");
    }
    urls->first = best.node;
    if (best.answer != NULL || best.status >= 400) return CR_OK;
    return fail(failure, CR_ERR_MALFORMED, "%s answers %d without JSON; is it a creto node?",
                urls->list[best.node], best.status);
}

enum cr_err cr_client_call(struct cr_urls *urls, const struct cr_http_request *request, int *status,
                           json_t **answer, struct cr_client_failure *failure)
{
    return call(urls, request, NULL, status, answer, failure);
}

/* A node that is starting does not know its chain yet, and one that catches up is behind. */
static bool is_ready(const json_t *status)
{
    return json_is_true(json_object_get(status, "ready"));
}

enum cr_err cr_client_prefer_ready(struct cr_urls *urls, struct cr_client_failure *failure)
{
    const struct cr_http_request request = {.method = "GET", .path = "/v1/node/status"};
    json_t *answer = NULL;
    int status = 0;
    if (urls->count == 1 || urls->chosen) return CR_OK;
    urls->chosen = true;
    const enum cr_err err = call(urls, &request, is_ready, &status, &answer, failure);
    json_decref(answer);
    return err;
}

enum cr_err cr_client_chain(struct cr_urls *urls, struct cr_client_chain *out,
                            struct cr_client_failure *failure)
{
    const struct cr_http_request request = {.method = "GET", .path = "/v1/node/status"};
    json_t *answer = NULL;
    struct cr_hash id = {0};
    int status = 0;
    const enum cr_err err = call(urls, &request, is_ready, &status, &answer, failure);
    if (err != CR_OK) return err;
    const char *hex = cr_client_text(answer, "genesis_id");
    const bool ok = status == 200 &&
                    cr_hex_decode(hex, strlen(hex), id.bytes, sizeof id.bytes) == CR_OK &&
                    !cr_hash_is_zero(&id);
    out->commit_index = cr_client_number(answer, "commit_index");
    out->tx_ttl_max = cr_client_number(answer, "tx_ttl_max");
    out->first_commit = cr_client_number(answer, "first_commit");
    json_decref(answer);
    if (!ok) {
        return fail(failure, CR_ERR_UNAVAILABLE,
                    "no node says which chain it serves; try again when one has started");
    }
    memcpy(out->chain, id.bytes, sizeof out->chain);
    out->genesis_id = id;
    return CR_OK;
}

uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl)
{
    const uint64_t most = chain->tx_ttl_max;
    return most == 0 ? ttl : cr_min(ttl, most - most / 16);
}
