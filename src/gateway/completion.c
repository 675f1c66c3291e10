/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/completion.h"

#include <inttypes.h>
#include <string.h>

#include "client/ask.h"
#include "os/report.h"
#include "json/event_id.h"
#include "json/op.h"

enum {
    PAGE_ITEMS = 500,
    PAGE_BYTES_MAX = 4 << 20,
    SEARCH_MS = 5000, /* the last node that is asked may be the liar */
    MARKING_US = 10 * 1000 * 1000,
    PAUSE_US_MIN = 10 * 1000 * 1000,
    PAUSE_US_MAX = 1800 * 1000 * 1000,
};

static const struct cr_hash mark_key = {.bytes[CR_HASH_BYTES - 1] = 1};

/* ---- findings ---- */

/* The ledger has only the first half of a key. */
static struct cr_hash with_second_half(struct cr_hash key, uint8_t byte)
{
    memset(key.bytes + CR_TX_CLIENT_ID_BYTES, byte, CR_HASH_BYTES - CR_TX_CLIENT_ID_BYTES);
    return key;
}

const char *cr_completion_find(const struct cr_completion *c, const struct cr_hash *key,
                               json_t **finding)
{
    const struct cr_hash own = with_second_half(*key, 0xff);
    const char *fault = cr_journal_find(c->journal, &own, finding);
    if (c->state == CR_JOURNAL_COMPLETE && json_object_get(*finding, "unconfirmed")) {
        json_decref(*finding); /* a true one would have been replaced */
        *finding = NULL;
    }
    return fault;
}

/* Several gateways may have signed for one key. `b` may be NULL. */
static bool says_more(const json_t *a, const json_t *b)
{
    if (!b || json_object_get(b, "unconfirmed")) return true;
    if (json_object_get(a, "unconfirmed")) return false;
    return cr_client_number(a, "era") != cr_client_number(b, "era") ||
           strcmp(cr_client_text(a, "state"), "final") == 0;
}

static json_t *finding_of(const struct cr_completion *c, const json_t *item)
{
    const json_t *terms = json_object_get(item, "terms");
    return json_pack("{s:O, s:O, s:O, s:O*, s:I, s:o*}", "id", json_object_get(item, "id"), "state",
                     json_object_get(item, "state"), "valid_until",
                     json_object_get(terms, "valid_until_commit"), "fuel",
                     json_object_get(terms, "fuel"), "era", (json_int_t)c->mark.era, "unconfirmed",
                     c->is_unconfirmed ? json_true() : NULL);
}

/* row->entry stays NULL if the account has only received it, or the journal has its entry. */
static const char *make_row(const struct cr_completion *c, const json_t *item,
                            struct cr_journal_row *row)
{
    const json_t *client_id = json_object_get(json_object_get(item, "terms"), "client_id");
    struct cr_hash key = {{0}};
    json_t *entry;
    if (!cr_json_read_hex(client_id, key.bytes, CR_TX_CLIENT_ID_BYTES)) return NULL;
    (void)cr_journal_find_from(c->journal, &key, &entry); /* damage concerns only its own key */
    const bool is_known = json_object_get(entry, "request") &&
                          json_equal(json_object_get(entry, "id"), json_object_get(item, "id"));
    json_decref(entry);
    if (is_known) return NULL;
    *row = (struct cr_journal_row){with_second_half(key, 0xff), finding_of(c, item)};
    return row->entry ? NULL : "out of memory";
}

static const char *store_findings(const struct cr_completion *c, const json_t *items)
{
    struct cr_journal_row rows[PAGE_ITEMS] = {0};
    const char *fault = NULL;
    size_t count = 0;
    CR_ASSERT(json_array_size(items) <= PAGE_ITEMS);
    for (size_t i = 0; i < json_array_size(items) && !fault; i++) {
        fault = make_row(c, json_array_get(items, i), &rows[count]);
        count += rows[count].entry != NULL;
    }
    if (!fault && count > 0) fault = cr_journal_merge(c->journal, rows, count, says_more);
    while (count > 0)
        json_decref(rows[--count].entry);
    return fault;
}

/* ---- the mark. Without it, the next start only reads further back ---- */

static void write_mark(void *context)
{
    const struct cr_completion *c = context;
    const struct cr_journal_row row = {mark_key,
                                       json_pack("{s:I, s:I}", "era", (json_int_t)c->present.era,
                                                 "commit_index", (json_int_t)c->present.commit)};
    if (row.entry) (void)cr_journal_merge(c->journal, &row, 1, NULL);
    json_decref(row.entry);
}

/* A recovery uses the numbers of commits again. */
static struct cr_height read_mark(const struct cr_completion *c, uint64_t era)
{
    json_t *entry;
    (void)cr_journal_find(c->journal, &mark_key, &entry);
    const uint64_t commit =
        cr_client_number(entry, "era") == era ? cr_client_number(entry, "commit_index") : 0;
    json_decref(entry);
    return (struct cr_height){era, commit};
}

/* ---- a pass ---- */

static void report_incomplete(const char *why)
{
    cr_report(CR_LOG_LEVEL_WARN, "gateway", "journal-incomplete",
              "text=\"%s; a key that the journal has lost may pay again\"", why);
}

static void end_pass(struct cr_completion *c, enum cr_completeness state)
{
    c->pause_us = cr_min(2 * cr_max(c->pause_us, PAUSE_US_MIN), PAUSE_US_MAX);
    if (state == c->state) return;
    c->state = state;
    if (state == CR_JOURNAL_UNLISTED)
        report_incomplete("the nodes need an index, and a version after 0.4.0");
    else if (state == CR_JOURNAL_UNCONFIRMED)
        report_incomplete("too few nodes confirm the transactions of the account");
    else
        cr_report(CR_LOG_LEVEL_INFO, "gateway", "journal-completed", "after_commit=%" PRIu64,
                  c->mark.commit);
}

static void fail_pass(struct cr_completion *c, const char *why)
{
    (void)snprintf(c->why, sizeof c->why, "the journal cannot be completed: %.300s", why);
}

static bool is_searching(const struct cr_completion *c)
{
    return !cr_authors_is_empty(&c->search.skipped);
}

static void ask_for_page(struct cr_completion *c)
{
    char account[2 * CR_HASH_BYTES + 1], cursor[48] = "", path[192];
    cr_hex_encode(c->account.bytes, CR_HASH_BYTES, account);
    if (c->cursor.commit < UINT64_MAX)
        (void)snprintf(cursor, sizeof cursor, "&cursor=%" PRIu64 ".%" PRIu32, c->cursor.commit,
                       c->cursor.position);
    (void)snprintf(path, sizeof path, "/v1/accounts/%s/transactions?terms=1&limit=%d%s", account,
                   PAGE_ITEMS, cursor);
    const struct cr_question question = {.request = {.method = "GET",
                                                     .path = path,
                                                     .wait_seconds = 1,
                                                     .reply_bytes_max = PAGE_BYTES_MAX},
                                         .timeout_ms = is_searching(c) ? SEARCH_MS : 0,
                                         .skipped = c->search.skipped};
    c->call = cr_ask(c->client, &question);
    if (!c->call) fail_pass(c, "out of memory");
}

/* A liar can side with a node that does not have the whole list. */
static void ask_other_nodes(struct cr_completion *c, uint32_t node)
{
    cr_authors_add(&c->search.skipped, node);
    ask_for_page(c);
}

/* Any list confirms a pruned one, so only two thirds of the nodes rule out a longer one. */
static void end_search(struct cr_completion *c)
{
    const struct cr_pool *pool = &c->client->pool;
    uint64_t total = 0, heard = 0;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        const uint64_t weight = pool->nodes[i] ? cr_pool_guess_weight(pool->nodes[i]) : 0;
        total += weight;
        if (cr_authors_has(&c->search.heard, i)) heard += weight;
    }
    if (!c->search.is_pruned) {
        end_pass(c, CR_JOURNAL_UNLISTED);
    } else if (cr_client_compares(c->client) && total - heard > total / 3) {
        fail_pass(c, "a node has pruned older transactions, and too few others answer");
    } else {
        report_incomplete("the nodes have pruned older transactions");
        end_pass(c, CR_JOURNAL_COMPLETE);
    }
}

static void take_list(struct cr_completion *c, uint32_t node, const json_t *page)
{
    const json_t *items = json_object_get(page, "transactions");
    const char *text = cr_client_text(page, "next");
    struct cr_event_id next = {0};
    const bool is_in_order = !text[0] || (cr_event_id_read(text, strlen(text), &next) &&
                                          cr_place_is_before(next.place, c->cursor));
    const char *fault = is_in_order && json_array_size(items) <= PAGE_ITEMS
                            ? store_findings(c, items)
                            : "a node has sent another page than the next";
    if (fault) {
        fail_pass(c, fault);
    } else if (next.place.commit > c->mark.commit) {
        c->cursor = next.place;
        c->search = (struct cr_page_search){0};
        ask_for_page(c);
    } else if (!c->is_unconfirmed && cr_client_number(page, "first_commit") > c->mark.commit + 1) {
        c->search.is_pruned = true;
        ask_other_nodes(c, node);
    } else {
        end_pass(c, c->is_unconfirmed ? CR_JOURNAL_UNCONFIRMED : CR_JOURNAL_COMPLETE);
    }
}

void cr_completion_take_page(struct cr_completion *c)
{
    struct cr_call *call = c->call;
    json_t *page = call->err == CR_OK ? cr_call_parse(&call->reply) : NULL;
    const char *problem = cr_client_result(page);
    c->call = NULL;
    c->retry_at_us = c->client->pool.loop.now_us + cr_max(c->pause_us, PAUSE_US_MIN);
    c->is_unconfirmed |= cr_call_warning(call)[0] != 0;
    c->search.heard = cr_authors_or(c->search.heard, &call->heard);
    if (page && cr_call_status(call) == 200 && !(is_searching(c) && c->is_unconfirmed))
        take_list(c, call->reply.node, page);
    else if (strcmp(problem, "malformed") == 0)
        ask_other_nodes(c, call->reply.node);
    else if (strcmp(problem, "not-indexed") == 0 || is_searching(c))
        end_search(c);
    else
        fail_pass(c, cr_call_error(call));
    json_decref(page);
    cr_call_free(call);
}

void cr_completion_note(struct cr_completion *c, struct cr_height present, bool is_confirmed)
{
    struct cr_loop *loop = &c->client->pool.loop;
    if (c->state == CR_JOURNAL_COMPLETE) {
        if (!is_confirmed) return;
        c->present = present;
        if (c->marking.at_us != 0) return;
        c->marking = (struct cr_timer){.fire = write_mark, .context = c};
        cr_timer_set(loop, &c->marking, loop->now_us + MARKING_US);
    } else if (!c->call && (c->state == CR_JOURNAL_UNCHECKED || loop->now_us >= c->retry_at_us)) {
        c->mark = read_mark(c, present.era);
        c->cursor = (struct cr_place){.commit = UINT64_MAX};
        c->is_unconfirmed = false;
        c->search = (struct cr_page_search){0};
        ask_for_page(c);
    }
}

void cr_completion_close(struct cr_completion *c)
{
    cr_call_free(c->call);
    if (c->marking.at_us == 0) return;
    cr_timer_stop(&c->client->pool.loop, &c->marking);
    write_mark(c);
}
