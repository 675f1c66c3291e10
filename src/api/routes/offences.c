/* SPDX-License-Identifier: Apache-2.0 */
/* offences.c: GET /v1/offences: for each validator, those of the newest epoch in which it has
 * one. */
#include "ledger/staking/offences.h"

#include <stdlib.h>

#include "api/request.h"

static json_t *offence_json(struct cr_request *request, const char *name,
                            const struct cr_entry_offence *o)
{
    return json_pack(
        "{s:s, s:i, s:s, s:o, s:I, s:i, s:[o, o], s:I, s:o*, s:o, s:I}", "validator", name,
        "validator_index", (int)o->author, "conflict", cr_conflict_name(o->conflict), "account",
        cr_json_id(&o->validator), "epoch", (json_int_t)o->epoch, "round", (int)o->round,
        "vertices", cr_json_id(&o->first), cr_json_id(&o->second), "commit_index",
        (json_int_t)o->commit_index, "timestamp_ms", cr_commit_time_json(request, o->commit_index),
        "reporter", cr_json_id(&o->reporter), "charged", (json_int_t)o->charged);
}

/* The node knows the epoch. The entries are read again, because a charge can rise later. */
static void add_offences(json_t *list, struct cr_request *request,
                         const struct cr_api_offence *known)
{
    const struct cr_state *state = cr_state_reader_state(request->reader);
    const struct cr_entry_offence *newest = &known->offence;
    for (uint32_t kind = CR_CONFLICT_EQUIVOCATION; kind <= CR_CONFLICT_EPOCH; kind++) {
        struct cr_entry_offence offence;
        if (cr_offences_find(state, &newest->validator, newest->epoch, (enum cr_conflict)kind,
                             &offence))
            json_array_append_new(list, offence_json(request, known->validator, &offence));
        else if (kind == newest->conflict) /* the API's snapshot can be older than the node's */
            json_array_append_new(list, offence_json(request, known->validator, newest));
    }
}

enum cr_served cr_serve_offences(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_api_offence *known = calloc(CR_VALIDATORS_MAX, sizeof *known);
    const uint32_t count = known ? backend->offences(backend->context, known) : 0;
    if (!known || !cr_read_begin(request)) {
        free(known);
        return CR_NOT_SERVED;
    }
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++)
        add_offences(list, request, &known[i]);
    free(known);
    if (cr_read_end(request))
        return cr_answer_json(request, CR_HTTP_OK, json_pack("{s:o}", "offences", list));
    json_decref(list);
    return CR_NOT_SERVED;
}
