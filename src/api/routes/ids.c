/* SPDX-License-Identifier: Apache-2.0 */
/* ids.c: completes the first digits of the id of a transaction or an account. */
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

static enum cr_err find_accounts(struct cr_index *index, uint64_t commit,
                                 struct cr_id_prefix *prefix)
{
    struct cr_index_search *search;
    enum cr_err err = cr_index_begin(index, commit, &search);
    if (err != CR_OK) return err;
    err = cr_index_complete_account(search, prefix);
    cr_index_end(search);
    return err;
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
    struct cr_ledger_head head = {0};
    struct cr_id_prefix txs;
    if (!read_prefix(request, &txs) || !cr_request_params(request, NULL, 0))
        return cr_answer_malformed(request, "give the first 8 to 64 hexadecimal digits of an id");
    struct cr_id_prefix accounts = txs;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    (void)cr_state_reader_head(request->reader, &head); /* else there is no commit yet */
    cr_state_reader_complete_tx(request->reader, &txs);
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (backend->history && cr_history_complete_tx(backend->history, &txs) != CR_OK)
        return cr_answer_unreadable(request);
    if (backend->index && find_accounts(backend->index, head.index, &accounts) != CR_OK)
        return cr_refuse_for_now(request, "The index is behind");
    return cr_answer_json(
        request, CR_HTTP_OK,
        json_pack("{s:o, s:o}", "transactions", ids_json(&txs), "accounts", ids_json(&accounts)));
}
