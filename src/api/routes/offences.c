/* SPDX-License-Identifier: Apache-2.0 */
/* offences.c: GET /v1/offences: for each validator, those of the newest epoch in which it has
 * one. */
#include "ledger/staking/offences.h"

#include <stdlib.h>

#include "api/request.h"
#include "ledger/governance/seats.h"

/* How many epochs are searched: from the running one; from the one that the node has noted. */
enum { RECENT_EPOCHS = 4, NOTED_EPOCHS = 1024 };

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

/* Adds those of the newest epoch that has any, among `epochs` epochs up to `last`. False: none. */
static bool add_offences(json_t *list, struct cr_request *request, const struct cr_seat *holder,
                         uint64_t last, uint64_t epochs)
{
    const struct cr_state *state = cr_state_reader_state(request->reader);
    bool has_any = false;
    for (uint64_t epoch = last; epoch > 0 && last - epoch < epochs && !has_any; epoch--) {
        for (uint32_t kind = CR_CONFLICT_EQUIVOCATION; kind <= CR_CONFLICT_EPOCH; kind++) {
            struct cr_entry_offence offence;
            if (!cr_offences_find(state, &holder->id, epoch, (enum cr_conflict)kind, &offence))
                continue;
            json_array_append_new(list, offence_json(request, holder->profile.name, &offence));
            has_any = true;
        }
    }
    return has_any;
}

/* A request cannot search all epochs, so the node notes the newest offence of each validator. Its
 * notes may be of a slightly earlier or later commit than the snapshot, so they only say
 * where to look. */
static json_t *list_offences(struct cr_request *request, const struct cr_entry_offence *known,
                             uint32_t count)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    const struct cr_state *state = cr_state_reader_state(request->reader);
    struct cr_ledger_head head;
    struct cr_seat holder;
    json_t *list = json_array();
    if (!cr_state_reader_head(request->reader, &head)) return list;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (!cr_seats_find(genesis, state, head.epoch.number, seat, &holder)) break;
        bool has_any = add_offences(list, request, &holder, head.epoch.number, RECENT_EPOCHS);
        for (uint32_t i = 0; i < count && !has_any; i++) {
            if (cr_hash_equal(&known[i].validator, &holder.id))
                has_any = add_offences(list, request, &holder, known[i].epoch, NOTED_EPOCHS);
        }
    }
    return list;
}

enum cr_served cr_serve_offences(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_entry_offence *known = calloc(CR_VALIDATORS_MAX, sizeof *known);
    const uint32_t count = known ? backend->offences(backend->context, known) : 0;
    if (!known || !cr_read_begin(request)) {
        free(known);
        return CR_NOT_SERVED;
    }
    json_t *list = list_offences(request, known, count);
    free(known);
    if (cr_read_end(request))
        return cr_answer_json(request, CR_HTTP_OK, json_pack("{s:o}", "offences", list));
    json_decref(list);
    return CR_NOT_SERVED;
}
