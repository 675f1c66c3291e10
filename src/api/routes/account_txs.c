/* SPDX-License-Identifier: Apache-2.0 */
/* account_txs.c: the transactions that an account has signed or received. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/search.h"

/* Parses a cursor "COMMIT.POSITION". The list is newest first and continues after that position. */
static bool read_place(const struct cr_param *param, uint64_t *commit, uint64_t *position)
{
    const char *text = param->text, *number;
    size_t count = param->count, number_count;
    *commit = INT64_MAX >> 28;
    *position = 0;
    if (text == NULL) return true;
    return cr_param_part(&text, &count, &number, &number_count) &&
           cr_param_number(number, number_count, INT64_MAX >> 28, commit) &&
           cr_param_number(text, count, CR_POSITION_MAX, position);
}

static enum cr_served answer_txs(struct cr_search *search, const struct cr_hash *account,
                                 uint64_t commit, uint64_t position, uint64_t limit)
{
    json_t *list = json_array();
    struct cr_account_tx tx = {.commit = commit, .position = (uint32_t)position};
    if (commit > search->newest) tx = (struct cr_account_tx){.commit = search->newest + 1};
    enum cr_err err = CR_OK;
    bool more = true;
    while (err == CR_OK && more && json_array_size(list) < limit) {
        const bool first = tx.position == 0; /* first in its commit */
        if (first && tx.commit == 0) err = CR_ERR_NOT_FOUND;
        if (err == CR_OK)
            err = cr_index_account_tx(search->index, account, tx.commit - first,
                                      first ? CR_POSITION_MAX : tx.position - 1, &tx);
        if (err == CR_OK && tx.commit <= search->floor) err = CR_ERR_NOT_FOUND;
        if (err != CR_OK) break;
        more = cr_search_add(
            search, list,
            json_pack("{s:o, s:s, s:s, s:I, s:o*, s:i}", "id", cr_json_id(&tx.id), "state",
                      cr_state_of_result(tx.result), "result", cr_result_label(tx.result),
                      "commit_index", (json_int_t)tx.commit, "timestamp_ms",
                      cr_search_time_json(search, tx.commit), "position", (int)tx.position));
    }
    json_t *json = json_pack("{s:o}", "transactions", list);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (err == CR_OK) {
        char next[48];
        (void)snprintf(next, sizeof next, "%" PRIu64 ".%" PRIu32, tx.commit, tx.position);
        json_object_set_new(json, "next", json_string(next));
    }
    return cr_search_answer(search, json);
}

enum cr_served cr_serve_account_txs(struct cr_request *request)
{
    struct cr_param params[] = {{.name = "limit"}, {.name = "cursor"}};
    uint64_t limit, commit, position;
    struct cr_hash account;
    enum cr_served result;
    if (!cr_param_id_between(request, "/v1/accounts/", "/transactions", &account))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], &limit) || !read_place(&params[1], &commit, &position))
        return cr_answer_malformed(request, "the parameters are 'limit', from 1 to 1000, and "
                                            "'cursor', which is the 'next' of an answer");
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    if (params[1].text != NULL && commit > search->newest)
        result = cr_search_too_early(search, commit); /* this node may miss older ones too */
    else if (search->floor > 0 && commit <= search->floor)
        result = cr_answer_pruned(request, search->floor + 1);
    else
        result = answer_txs(search, &account, commit, position, limit);
    cr_search_close(search);
    return result;
}
