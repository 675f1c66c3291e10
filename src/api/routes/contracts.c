/* SPDX-License-Identifier: Apache-2.0 */
/* contracts.c: contracts, their code, and queries (docs/reference/http-contracts.md). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/dry_run.h"
#include "ledger/contracts/code.h"
#include "ledger/contracts/contract.h"
#include "wire/op_form.h"

#define PATH    "/v1/contracts/"
#define ID_FORM "a contract id is 64 hexadecimal digits"

static json_t *id_or_null(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? NULL : cr_json_id(id);
}

static json_t *upgrade_json(const struct cr_view *view, const struct cr_contract *contract)
{
    const struct cr_upgrade *upgrade = &contract->announced;
    const uint64_t until_ms = contract->due_ms + CR_UPGRADE_WINDOW_MS;
    if (!cr_contract_has_upgrade(contract, view->context.now_ms)) return NULL;
    return json_pack(
        "{s:o, s:o, s:o*, s:o*, s:o*, s:o*, s:o}", "from_ms",
        cr_json_number(cr_view_unix_ms(view, contract->due_ms)), "until_ms",
        cr_json_number(cr_view_unix_ms(view, until_ms)), "code", id_or_null(&upgrade->code),
        "owner", id_or_null(&upgrade->owner), "notice_ms",
        upgrade->notice_ms == CR_NUMBER_STAYS ? NULL : cr_json_number(upgrade->notice_ms), "freeze",
        upgrade->freezes ? json_true() : NULL, "input_hash", cr_json_id(&upgrade->input));
}

/* NULL: there is none. */
static json_t *contract_json(const struct cr_view *view, const struct cr_hash *id)
{
    struct cr_contract contract;
    struct cr_account account;
    if (!cr_contracts_find(view->context.state, id, &contract) ||
        !cr_ledger_find_account(view->context.state, id, &account))
        return NULL;
    return json_pack(
        "{s:o, s:o, s:o, s:o*, s:o, s:b, s:o, s:o, s:o*, s:o, s:o*}", "id", cr_json_id(id), "code",
        cr_json_id(&contract.code), "code_bytes", cr_json_number(contract.code_bytes), "owner",
        id_or_null(&contract.owner), "notice_ms", cr_json_number(contract.notice_ms), "frozen",
        contract.is_frozen, "balance", cr_json_number(account.balance), "deployed_at",
        cr_json_number(account.registered_at), "upgraded_at",
        contract.upgraded_at > 0 ? cr_json_number(contract.upgraded_at) : NULL, "commit_index",
        cr_json_number(view->context.commit_index - 1), "upgrade", upgrade_json(view, &contract));
}

/* Ends the read. Takes `json`, which is NULL if there is no such contract. */
static enum cr_served answer(struct cr_request *request, json_t *json)
{
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (json) return cr_answer_json(request, CR_HTTP_OK, json);
    return cr_answer_missing(request, "no-such-contract", "there is no contract with this id");
}

enum cr_served cr_serve_contract(struct cr_request *request)
{
    struct cr_view view;
    struct cr_hash id;
    if (!cr_param_id(request, PATH, &id)) return cr_answer_malformed(request, ID_FORM);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    return answer(request, cr_read_view(request, &view) ? contract_json(&view, &id) : NULL);
}

/* ---- GET /v1/contracts ---- */

static json_t *page_json(const struct cr_view *view, uint64_t number, uint64_t limit)
{
    json_t *list = json_array();
    struct cr_hash id;
    char next[24];
    bool has_more = cr_contracts_at(view->context.state, number, &id);
    for (const uint64_t end = number + limit; has_more && number < end;) {
        json_array_append_new(list, contract_json(view, &id));
        has_more = cr_contracts_at(view->context.state, ++number, &id);
    }
    (void)snprintf(next, sizeof next, "%" PRIu64, number);
    return json_pack("{s:o, s:s*}", "contracts", list, "next", has_more ? next : NULL);
}

enum cr_served cr_serve_contracts(struct cr_request *request)
{
    struct cr_param params[] = {{.name = "limit"}, {.name = "cursor"}};
    struct cr_view view;
    uint64_t limit, cursor = 0;
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], &limit) ||
        (params[1].text && !cr_param_number(params[1].text, params[1].count, INT64_MAX, &cursor)))
        return cr_answer_malformed(request, "the parameters are 'limit', from 1 to 1000, and "
                                            "'cursor', the 'next' of an answer");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    return answer(request, cr_read_view(request, &view) ? page_json(&view, cursor, limit)
                                                        : json_pack("{s:[]}", "contracts"));
}

/* ---- GET /v1/code/{hash} ---- */

enum cr_served cr_serve_code(struct cr_request *request)
{
    struct cr_hash code;
    if (!cr_param_id(request, "/v1/code/", &code))
        return cr_answer_malformed(request, "the hash of a module is 64 hexadecimal digits");
    uint8_t *module = malloc(CR_MODULE_BYTES_MAX);
    if (!module || !cr_read_begin(request)) {
        free(module);
        return CR_NOT_SERVED;
    }
    const uint32_t count = cr_code_read(cr_state_reader_state(request->reader), &code, module);
    enum cr_served served = CR_NOT_SERVED;
    if (cr_read_end(request)) {
        served = count > 0 ? cr_answer_text(request, CR_HTTP_OK, "application/wasm",
                                            (const char *)module, count)
                           : cr_answer_missing(request, "no-such-code",
                                               "no module with this hash is stored");
    }
    free(module);
    return served;
}

/* ---- POST /v1/contracts/{id}/query/{function} ---- */

static bool read_query(const struct cr_request *request, struct cr_op *call)
{
    static const char middle[] = "/query/";
    const size_t id_at = strlen(PATH), middle_at = id_at + (size_t)2 * CR_HASH_BYTES;
    const size_t function_at = middle_at + strlen(middle);
    if (request->path_count <= function_at) return false;
    *call = (struct cr_op){.type = CR_OP_CALL,
                           .key = (const uint8_t *)request->path + function_at,
                           .key_bytes = (uint32_t)(request->path_count - function_at),
                           .value = request->body,
                           .value_bytes = (uint32_t)request->body_count,
                           .fuel = CR_FUEL_MAX};
    return cr_hex_decode(request->path + id_at, middle_at - id_at, call->to.bytes, CR_HASH_BYTES) ==
               CR_OK &&
           memcmp(request->path + middle_at, middle, strlen(middle)) == 0 &&
           cr_label_ok(call->key, call->key_bytes);
}

/* A query is the dry run of a call by the account zero. Its one step becomes the answer. */
static json_t *query_json(struct cr_request *request, struct cr_view *view,
                          const struct cr_op *call)
{
    uint8_t bytes[CR_CALL_BYTES_MAX + 512];
    struct cr_tx_builder builder;
    struct cr_tx tx = {0};
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    cr_tx_add(&builder, call);
    enum cr_err err = cr_tx_end(&builder, &tx.id);
    if (err == CR_OK) err = cr_tx_decode_unsigned(bytes, builder.bytes_count, &tx);
    CR_ASSERT(err == CR_OK); /* function and input are within their limits */
    json_t *json = cr_dry_run(request, view, &tx, NULL);
    json_object_update(json, json_array_get(json_object_get(json, "trace"), 0));
    static const char *const of_transactions[] = {"trace", "operations", "operation", "actions"};
    for (size_t i = 0; i < CR_COUNT_OF(of_transactions); i++)
        json_object_del(json, of_transactions[i]);
    return json;
}

enum cr_served cr_serve_contract_query(struct cr_request *request)
{
    struct cr_view view;
    struct cr_op call;
    enum cr_served served;
    if (!read_query(request, &call))
        return cr_answer_malformed(request, "the path is " PATH "ID/query/FUNCTION; a function has "
                                            "1 to 64 letters, digits, '_', '-' and '.'");
    if (request->body_count > CR_CALL_BYTES_MAX)
        return cr_answer_malformed(request, "an input has at most 8192 bytes");
    if (!cr_dry_run_admit(request, &served)) return served;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool found =
        cr_read_view(request, &view) && cr_contracts_has(view.context.state, &call.to);
    return answer(request, found ? query_json(request, &view, &call) : NULL);
}
