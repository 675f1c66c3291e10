/* SPDX-License-Identifier: Apache-2.0 */
/* ids.c: completes the first digits of the id of a transaction or an account. */
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "store/index/index.h"

static bool read_prefix(const struct cr_request *request, struct cr_id_prefix *out)
{
    const size_t start = strlen("/v1/ids/"), digits = request->path_count - start;
    char padded[2 * CR_HASH_BYTES];
    if (digits < CR_PREFIX_DIGITS_MIN || digits > sizeof padded) return false;
    memset(padded, '0', sizeof padded);
    memcpy(padded, request->path + start, digits);
    *out = (struct cr_id_prefix){.digits = (uint32_t)digits};
    return cr_hex_decode(padded, sizeof padded, out->least.bytes, CR_HASH_BYTES) == CR_OK;
}

/* A search moves only forward, so this needs one of its own. */
static enum cr_err drop_later_accounts(struct cr_index *index, uint64_t commit,
                                       struct cr_id_prefix *prefix)
{
    struct cr_index_search *search = NULL;
    uint32_t count = 0;
    enum cr_err err = cr_index_begin(index, commit, &search);
    for (uint32_t i = 0; err == CR_OK && i < prefix->count; i++) {
        struct cr_account_tx tx;
        err = cr_index_account_tx(search, &prefix->ids[i], commit, CR_POSITION_MAX, &tx);
        if (err == CR_OK) prefix->ids[count++] = prefix->ids[i];
        if (err == CR_ERR_NOT_FOUND) err = CR_OK;
    }
    cr_index_end(search);
    prefix->count = count;
    return err;
}

static enum cr_err find_accounts(struct cr_index *index, uint64_t commit,
                                 struct cr_id_prefix *prefix)
{
    struct cr_index_search *search;
    enum cr_err err = cr_index_begin(index, commit, &search);
    if (err != CR_OK) return err;
    err = cr_index_complete_account(search, prefix);
    cr_index_end(search);
    return err == CR_OK ? drop_later_accounts(index, commit, prefix) : err;
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

/* Often only the node that has received a transaction knows of its expiry. So an answer with `at`,
 * which a client compares, leaves it out. False: the history cannot be read. */
static bool find_transactions(struct cr_request *request, struct cr_id_prefix *prefix)
{
    struct cr_history *history = request->api->config.backend.history;
    uint32_t count = 0;
    cr_state_reader_complete_tx(request->reader, prefix);
    if (history && cr_history_complete_tx(history, prefix) != CR_OK) return false;
    for (uint32_t i = 0; i < prefix->count; i++) {
        struct cr_tx_lookup tx;
        cr_history_look_up(history, request->reader, &prefix->ids[i], 0, &tx);
        if (!tx.found && tx.is_unavailable) return false;
        if (!tx.found || tx.row.commit_index > request->moment.commit) continue;
        if (tx.row.result != CR_RESULT_EXPIRED || !request->moment.has_at)
            prefix->ids[count++] = prefix->ids[i];
    }
    prefix->count = count;
    qsort(prefix->ids, count, sizeof prefix->ids[0], compare_ids);
    return true;
}

static json_t *ids_json(const struct cr_id_prefix *prefix)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < prefix->count; i++)
        json_array_append_new(list, cr_json_id(&prefix->ids[i]));
    return list;
}

enum cr_served cr_serve_ids(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_id_prefix txs;
    if (!read_prefix(request, &txs) || !cr_request_params(request, NULL, 0))
        return cr_answer_malformed(request, "give the first 8 to 64 hexadecimal digits of an id");
    struct cr_id_prefix accounts = txs;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool is_read = find_transactions(request, &txs);
    const uint64_t commit = request->moment.commit;
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (!is_read) return cr_answer_unreadable(request);
    if (backend->index && find_accounts(backend->index, commit, &accounts) != CR_OK)
        return cr_refuse_for_now(request, "The index is behind");
    /* Without an index the node knows the accounts of no commit. */
    const uint64_t floor = backend->index ? cr_request_floor(request) : commit;
    return cr_answer_json(request, CR_HTTP_OK,
                          json_pack("{s:o, s:o, s:o*}", "transactions", ids_json(&txs), "accounts",
                                    ids_json(&accounts), "first_commit",
                                    floor > 0 ? cr_json_number(floor + 1) : NULL));
}
