/* SPDX-License-Identifier: Apache-2.0 */
/* account_txs.c: the transactions that an account has signed or received. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/search.h"
#include "json/terms.h"

struct listing {
    struct cr_hash account;
    uint64_t with_details, with_terms;
    struct cr_replay *replay; /* NULL: it needs neither */
    /* of the item that is being made */
    const struct cr_hash *id;
    json_t *json;
    bool is_read;
};

static bool add_details(void *context, const struct cr_history_item *item)
{
    struct listing *l = context;
    l->is_read = item->is_tx && cr_hash_equal(&item->tx.id, l->id);
    if (l->is_read && l->with_details) json_object_update_new(l->json, cr_executed_json(item));
    if (l->is_read && l->with_terms && cr_hash_equal(&item->tx.account, &l->account))
        json_object_set_new(l->json, "terms", cr_json_terms(&item->tx));
    return false;
}

/* It has no details or terms if its commit cannot be read. */
static json_t *tx_json(struct cr_search *search, struct listing *l, const struct cr_account_tx *tx)
{
    json_t *json =
        json_pack("{s:o, s:s, s:s, s:I, s:o*, s:i}", "id", cr_json_id(&tx->id), "state",
                  cr_state_of_result(tx->result), "result", cr_result_label(tx->result),
                  "commit_index", (json_int_t)tx->commit, "timestamp_ms",
                  cr_search_time_json(search, tx->commit), "position", (int)tx->position);
    l->id = &tx->id;
    l->json = json;
    l->is_read = false;
    if (json && l->replay)
        (void)!cr_replay_commit(l->replay, (struct cr_place){tx->commit, tx->position}, add_details,
                                l);
    l->id = NULL;
    return json;
}

/* Names the gap that ends with the floor, if the account has transactions before it. */
static void add_gap(struct cr_search *search, const struct cr_hash *account, json_t *page)
{
    struct cr_account_tx tx;
    uint64_t first;
    struct cr_index_search *earlier = cr_search_before_gap(search, &first);
    if (earlier == NULL) return;
    if (cr_index_account_tx(earlier, account, first - 1, CR_POSITION_MAX, &tx) != CR_ERR_NOT_FOUND)
        json_object_set_new(page, "gap", cr_gap_json(first, search->floor, ".0"));
    cr_index_end(earlier);
}

/* False: the node does not have the commits at this cursor. */
static bool move_to_cursor(struct cr_search *search, struct cr_place before)
{
    if (search->floor == 0 || before.commit > search->floor) return true;
    return cr_search_move_to(search, before.commit) ||
           (before.position == 0 && before.commit > 0 &&
            cr_search_move_to(search, before.commit - 1));
}

/* The list is newest first, and continues before the place `before`. CR_ERR_NOT_FOUND: it has
 * ended. */
static enum cr_err fill_page(struct cr_search *search, struct listing *l, struct cr_place *before)
{
    struct cr_paging *paging = search->request->paging;
    do {
        struct cr_account_tx tx;
        const bool first = before->position == 0; /* first in its commit */
        if (first && before->commit == 0) return CR_ERR_NOT_FOUND;
        const enum cr_err err =
            cr_index_account_tx(search->index, &l->account, before->commit - first,
                                first ? CR_POSITION_MAX : before->position - 1, &tx);
        if (err != CR_OK) return err;
        if (tx.commit <= search->floor) return CR_ERR_NOT_FOUND;
        cr_paging_add(paging, tx_json(search, l, &tx));
        if (l->with_terms && !l->is_read) return CR_ERR_UNAVAILABLE; /* it would look received */
        if (l->replay) paging->skipped += tx.position; /* a commit is read from its beginning */
        *before = (struct cr_place){tx.commit, tx.position};
    } while (cr_paging_step(paging));
    return CR_OK;
}

static enum cr_served answer_txs(struct cr_search *search, struct listing *l,
                                 struct cr_place before)
{
    const enum cr_err err = fill_page(search, l, &before);
    if (err == CR_ERR_UNAVAILABLE) return cr_answer_unreadable(search->request);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return CR_NOT_SERVED;
    if (cr_paging_yield(search->request, &before)) return CR_SERVED;
    json_t *next =
        err == CR_OK ? json_sprintf("%" PRIu64 ".%" PRIu32, before.commit, before.position) : NULL;
    json_t *frame = json_pack("{s:[], s:o*}", "transactions", "next", next);
    if (err != CR_OK) add_gap(search, &l->account, frame);
    return cr_search_answer(search, "transactions", frame);
}

static enum cr_served answer_details(struct cr_search *search, struct listing *l,
                                     struct cr_place before)
{
    const struct cr_api_backend *backend = &search->request->api->config.backend;
    struct cr_replay *replay = l->replay = calloc(1, sizeof *replay);
    if (!replay) return CR_NOT_SERVED;
    replay->cursor.history = backend->history;
    replay->walk.log = backend->log;
    replay->walk.reader = search->reader;
    const enum cr_served result = answer_txs(search, l, before);
    cr_history_cursor_close(&replay->cursor);
    free(replay);
    return result;
}

enum cr_served cr_serve_account_txs(struct cr_request *request)
{
    struct cr_param params[] = {
        {.name = "limit"}, {.name = "cursor"}, {.name = "details"}, {.name = "terms"}};
    const struct cr_param *cursor = &params[1], *details = &params[2], *terms = &params[3];
    struct cr_place before = {.commit = INT64_MAX >> 28};
    uint64_t limit;
    struct listing listing = {0};
    enum cr_served result;
    if (!cr_param_id_between(request, "/v1/accounts/", "/transactions", &listing.account))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], &limit) || (cursor->text && !cr_param_place(cursor, &before)) ||
        (details->text &&
         !cr_param_number(details->text, details->count, 1, &listing.with_details)) ||
        (terms->text && !cr_param_number(terms->text, terms->count, 1, &listing.with_terms))) {
        return cr_answer_malformed(request,
                                   "the parameters are 'limit', from 1 to 1000, 'details' and "
                                   "'terms', 0 or 1, and 'cursor', the 'next' of an answer");
    }
    if (cursor->text && !request->moment.has_at &&
        !cr_moment_await(request, before.commit, &result))
        return result;
    if (!cr_paging_begin(request, limit, &before, sizeof before)) return CR_NOT_SERVED;
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    if (before.commit > search->newest) before = (struct cr_place){search->newest + 1, 0};
    if (!move_to_cursor(search, before))
        result = cr_answer_pruned(request, search->floor + 1);
    else if (listing.with_details || listing.with_terms)
        result = answer_details(search, &listing, before);
    else
        result = answer_txs(search, &listing, before);
    cr_search_close(search);
    return result;
}
