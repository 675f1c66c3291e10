/* SPDX-License-Identifier: Apache-2.0 */
/* trial.c: POST /v1/trials: what the transaction of a proposal would do if it were executed now. */
#include "ledger/trial.h"

#include <stdlib.h>

#include "api/request.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/approvals.h"
#include "wire/features.h"

static json_t *result_json(enum cr_result result, const uint8_t *results, uint32_t count)
{
    json_t *list = json_array();
    for (uint32_t i = 0; results != NULL && i < count; i++)
        json_array_append_new(list, json_string(cr_result_label((enum cr_result)results[i])));
    return json_pack("{s:s, s:o}", "result", cr_result_label(result), "operations", list);
}

/* NULL: out of memory. */
static json_t *run(const struct cr_context *context)
{
    struct cr_arena arena;
    const uint8_t *results;
    cr_arena_init_measure(&arena);
    (void)cr_trial_init(&arena);
    void *memory = aligned_alloc(64, arena.bytes_used);
    if (memory == NULL) return NULL;
    cr_arena_init(&arena, memory, arena.bytes_used);
    const enum cr_result result = cr_trial_run(cr_trial_init(&arena), context, &results);
    json_t *json = result_json(result, results, context->tx->ops_count);
    free(memory);
    return json;
}

static json_t *try_proposal(struct cr_request *request, struct cr_view *view,
                            const struct cr_tx *tx)
{
    const struct cr_op propose = {.value = request->body,
                                  .value_bytes = (uint32_t)request->body_count};
    struct cr_context context = view->context;
    struct cr_entry_committee committee;
    struct cr_group group;
    struct cr_tx unused;
    context.host = &request->api->config.backend.trials;
    context.tx = tx;
    if (!cr_validators_stakes(context.genesis, context.state, view->epoch.number, &committee))
        return NULL;
    if (!cr_protocol_has(committee.protocol, CR_FEATURE_GOVERNANCE) ||
        !cr_tx_fits_protocol(tx, committee.protocol))
        return result_json(CR_RESULT_NEEDS_PROTOCOL, NULL, 0);
    if (!cr_approvals_decode(&context, &propose, &unused))
        return result_json(CR_RESULT_BAD_PROPOSAL, NULL, 0);
    if (!cr_groups_find(&context, &tx->account, &group))
        return result_json(CR_RESULT_NOT_MEMBER, NULL, 0);
    return run(&context);
}

enum cr_served cr_serve_trial(struct cr_request *request)
{
    struct cr_view view;
    struct cr_tx tx;
    if (request->body_count == 0 ||
        cr_tx_decode_unsigned(request->body, request->body_count, &tx) != CR_OK)
        return cr_answer_malformed(request, "the body must be the signed part of a transaction");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    json_t *json = cr_read_view(request, &view) ? try_proposal(request, &view, &tx) : NULL;
    if (cr_read_end(request) && json != NULL) return cr_answer_json(request, CR_HTTP_OK, json);
    json_decref(json);
    return CR_NOT_SERVED;
}
