/* SPDX-License-Identifier: Apache-2.0 */
#include "client/deliver.h"

#include <string.h>

#include "base/backoff.h"
#include "client/attempts.h"
#include "os/clock.h"

#define SECOND_US UINT64_C(1000000)
enum {
    SLOW_US = 2 * 1000 * 1000, /* after this long, the next node is tried too */
    WAIT_SECONDS_MAX = 60, /* the limit that nodes apply (docs/reference/http-transactions.md) */
};

/* ---- what an answer means ---- */

/* The first item of `results`, or the answer itself. */
static json_t *item_of(json_t *answer)
{
    json_t *item = json_array_get(json_object_get(answer, "results"), 0);
    return item != NULL ? item : answer;
}

static const char problem[] = "urn:creto:problem:";

/* The name of the result: an item's "result" member, or the suffix of a problem's "type". */
static const char *result_of(const json_t *item)
{
    const char *result = cr_client_text(item, "result"), *type = cr_client_text(item, "type");
    if (result[0] != 0 || strncmp(type, problem, sizeof problem - 1) != 0) return result;
    return type + sizeof problem - 1;
}

/* Results that are not stored for the id. `over-quota` is one too, but it passes by waiting. */
static bool is_refusal(const char *result)
{
    static const char *const labels[] = {"unknown-account", "ttl-too-long",   "bad-signature",
                                         "account-locked",  "not-admitted",   "known-key",
                                         "fee-unpaid",      "needs-protocol", "above-quota"};
    for (size_t i = 0; i < CR_COUNT_OF(labels); i++)
        if (strcmp(result, labels[i]) == 0) return true;
    return false;
}

enum cr_delivery cr_delivery_judge(int status, const json_t *answer)
{
    const char *state = cr_client_text(answer, "state"), *result = result_of(answer);
    const bool ordered = cr_client_number(answer, "commit_index") > 0;
    if (status == 429 || status >= 500) return CR_DELIVERY_OPEN;
    if (strcmp(state, "final") == 0) return CR_DELIVERY_FINAL;
    if (strcmp(state, "received") == 0) return CR_DELIVERY_RECEIVED;
    if (strcmp(result, "expired") == 0) return CR_DELIVERY_EXPIRED;
    if (strcmp(state, "rejected") == 0 && ordered) return CR_DELIVERY_REJECTED;
    if (strcmp(result, "malformed") == 0 || strcmp(result, "wrong-chain") == 0)
        return CR_DELIVERY_INVALID;
    return is_refusal(result) ? CR_DELIVERY_REFUSED : CR_DELIVERY_OPEN;
}

static bool is_end(enum cr_delivery delivery)
{
    return delivery >= CR_DELIVERY_FINAL;
}

/* ---- sending ---- */

struct node {
    uint64_t at_us, pause_us; /* when it may be tried again; the last pause */
    bool busy;                /* an attempt is running */
    bool refuses;
    bool pruned; /* it cannot know the outcome, and never will */
    bool away;   /* could not connect, so it has received nothing */
};

struct sending {
    const struct cr_delivery_order *order;
    struct cr_delivery_end *end;
    struct cr_attempts *attempts;
    uint32_t turn;     /* the node that was tried last */
    uint32_t busy;     /* number of running attempts */
    uint64_t begun_us; /* start of the last attempt */
    bool may_be_somewhere;
    struct node nodes[CR_VALIDATORS_MAX];
};

/* Finds the next node, round robin, that may be tried now. False: there is none, and *wake_us is
 * lowered to the earliest retry time. */
static bool find_node(const struct sending *s, uint64_t now_us, uint32_t *chosen, uint64_t *wake_us)
{
    const uint32_t count = s->order->urls->count;
    for (uint32_t i = 1; i <= count; i++) {
        const uint32_t n = (s->turn + i) % count;
        if (s->nodes[n].busy) continue;
        if (s->nodes[n].at_us <= now_us) {
            *chosen = n;
            return true;
        }
        if (s->nodes[n].at_us < *wake_us) *wake_us = s->nodes[n].at_us;
    }
    return false;
}

static uint32_t wait_seconds(const struct sending *s, uint64_t now_us)
{
    const uint64_t left_s = (s->order->deadline_us - now_us + SECOND_US - 1) / SECOND_US;
    if (s->order->until_received) return 0;
    return left_s < WAIT_SECONDS_MAX ? (uint32_t)left_s : WAIT_SECONDS_MAX;
}

/* Begins the next attempt if it is time. Returns when to call it again. */
static uint64_t begin_next_attempt(struct sending *s)
{
    const uint64_t now_us = cr_now_us();
    uint64_t wake_us = s->order->deadline_us;
    uint32_t node;
    if (now_us >= wake_us) return wake_us;
    if (s->busy > 0 && now_us < s->begun_us + SLOW_US) {
        const uint64_t slow_us = s->begun_us + SLOW_US;
        return slow_us < wake_us ? slow_us : wake_us;
    }
    if (!find_node(s, now_us, &node, &wake_us)) return wake_us;
    s->nodes[node].busy = true;
    s->busy++;
    s->turn = node;
    s->begun_us = now_us;
    cr_attempts_begin(s->attempts, node, wait_seconds(s, now_us));
    return now_us;
}

/* Version 0.1.0 answers "expired" if it gets a late copy of an executed transaction. So ask for the
 * result. */
static enum cr_delivery confirm_expired(const struct sending *s, uint32_t node, json_t **answer)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/transactions/";
    const struct cr_http_request request = {.method = "GET", .path = path};
    struct cr_attempt found;
    cr_hex_encode(s->order->id.bytes, CR_HASH_BYTES, path + strlen(path));
    struct cr_attempts *question = cr_attempts_new(s->order->urls, &request);
    if (question == NULL) return CR_DELIVERY_OPEN;
    cr_attempts_begin(question, node, 0);
    const bool answered = cr_attempts_next(question, s->order->deadline_us, &found);
    cr_attempts_free(question);
    if (!answered) return CR_DELIVERY_OPEN;
    if (found.status == 404 && strcmp(result_of(found.answer), "unknown-transaction") == 0) {
        json_decref(found.answer);
        return CR_DELIVERY_EXPIRED;
    }
    const enum cr_delivery delivery = cr_delivery_judge(found.status, found.answer);
    json_decref(*answer);
    *answer = found.answer;
    return delivery;
}

static void explain(const struct sending *s, const struct cr_attempt *attempt)
{
    const json_t *item = item_of(attempt->answer);
    const char *detail = cr_client_text(item, "detail");
    const char *url = s->order->urls->list[attempt->node];
    char *text = s->end->text;
    text[0] = 0;
    if (attempt->status == 0) {
        (void)snprintf(text, sizeof s->end->text, "%s", attempt->text);
    } else if (s->nodes[attempt->node].pruned) {
        (void)snprintf(text, sizeof s->end->text,
                       "it may have been executed before the history of %s begins; "
                       "name an archive node with --api",
                       url);
    } else if (attempt->status >= 300) {
        (void)snprintf(text, sizeof s->end->text, "%s answers %d%s%s", url, attempt->status,
                       detail[0] != 0 ? ": " : "", detail);
    } else if (strcmp(result_of(item), "unavailable") == 0 ||
               strcmp(result_of(item), "overloaded") == 0) {
        (void)snprintf(text, sizeof s->end->text, "%s is %s%s%s", url, result_of(item),
                       detail[0] != 0 ? ": " : "", detail);
    }
}

static bool is_of_node(const json_t *item)
{
    return cr_client_text(item, "state")[0] != 0 ||
           strncmp(cr_client_text(item, "type"), problem, sizeof problem - 1) == 0;
}

/* Evaluates an answer. True: the delivery has ended. */
static bool take_answer(struct sending *s, struct cr_attempt *attempt)
{
    struct node *node = &s->nodes[attempt->node];
    const json_t *item = item_of(attempt->answer);
    enum cr_delivery delivery = cr_delivery_judge(attempt->status, item);
    if (delivery == CR_DELIVERY_EXPIRED && cr_client_number(item, "commit_index") == 0) {
        delivery = confirm_expired(s, attempt->node, &attempt->answer);
        item = item_of(attempt->answer); /* the answer may have been replaced */
    }
    const uint64_t told_us = attempt->retry_after_s * SECOND_US;
    node->busy = false;
    s->busy--;
    node->pause_us = cr_backoff_next(CR_BACKOFF_DELIVERY, node->pause_us, 0, NULL);
    node->at_us = cr_now_us() + cr_max(told_us, node->pause_us);
    node->refuses = delivery == CR_DELIVERY_REFUSED;
    node->pruned = strcmp(result_of(item), "pruned") == 0;
    if (node->pruned || json_is_true(json_object_get(item, "published")))
        s->may_be_somewhere = true;
    node->away = attempt->status == 0 && attempt->err == CR_ERR_UNAVAILABLE;
    /* The node may also have the transaction if the connection broke or if a proxy answered. */
    if (delivery == CR_DELIVERY_RECEIVED || (!node->away && !is_of_node(item)))
        s->may_be_somewhere = true;
    s->end->delivery = delivery;
    explain(s, attempt);
    if (attempt->answer != NULL) {
        json_decref(s->end->item);
        s->end->item = json_incref(item_of(attempt->answer));
    }
    json_decref(attempt->answer);
    return is_end(delivery) || (delivery == CR_DELIVERY_RECEIVED && s->order->until_received);
}

/* Every reachable node refuses the transaction, and no node can have it. */
static bool is_refused(const struct sending *s)
{
    uint32_t refusing = 0;
    if (s->may_be_somewhere || s->busy > 0) return false;
    for (uint32_t n = 0; n < s->order->urls->count; n++) {
        if (!s->nodes[n].refuses && !s->nodes[n].away) return false;
        refusing += s->nodes[n].refuses;
    }
    return refusing > 0;
}

static bool is_pruned_everywhere(const struct sending *s)
{
    for (uint32_t n = 0; n < s->order->urls->count; n++)
        if (!s->nodes[n].pruned) return false;
    return true;
}

void cr_deliver(const struct cr_delivery_order *order, struct cr_delivery_end *out)
{
    const struct cr_http_request request = {.method = "POST",
                                            .path = "/v1/transactions",
                                            .content_type = "application/octet-stream",
                                            .body = order->bytes,
                                            .body_bytes = order->bytes_count};
    struct sending s = {.order = order,
                        .end = out,
                        .attempts = cr_attempts_new(order->urls, &request),
                        .turn = order->urls->first + order->urls->count - 1,
                        .may_be_somewhere = order->sent_before};
    struct cr_attempt attempt;
    *out = (struct cr_delivery_end){.delivery = CR_DELIVERY_OPEN};
    bool known = s.attempts == NULL;
    while (!known && !is_pruned_everywhere(&s) && cr_now_us() < order->deadline_us) {
        const uint64_t until_us = begin_next_attempt(&s);
        if (cr_attempts_next(s.attempts, until_us, &attempt)) known = take_answer(&s, &attempt);
        known = known || is_refused(&s);
    }
    cr_attempts_free(s.attempts);
    if (!known) out->delivery = CR_DELIVERY_OPEN;
    if (known && is_refused(&s))
        out->delivery = CR_DELIVERY_REFUSED; /* the last node could not be reached */
}
