/* SPDX-License-Identifier: Apache-2.0 */
/* protocol.c: which protocol the running epoch has, and which validators are ready for the next
 * one. */
#include "ledger/epochs/protocol.h"

#include "api/request.h"
#include "ledger/epochs/validators.h"

static json_t *names_json(const struct cr_genesis *genesis, const struct cr_state *state,
                          uint64_t epoch, const struct cr_authors *seats)
{
    json_t *names = json_array();
    for (uint32_t seat = cr_authors_next(seats, 0); seat < CR_VALIDATORS_MAX;
         seat = cr_authors_next(seats, seat + 1)) {
        struct cr_profile profile;
        if (cr_validators_profile(genesis, state, epoch, seat, &profile))
            json_array_append_new(names, json_string(profile.name));
    }
    return names;
}

static json_t *next_json(const struct cr_protocol_outlook *outlook, json_t *names)
{
    json_t *json = json_pack("{s:I, s:I, s:I, s:o}", "protocol", (json_int_t)outlook->next, "stake",
                             (json_int_t)outlook->signals.stake, "quorum",
                             (json_int_t)outlook->quorum, "validators", names);
    if (outlook->decision != 0)
        json_object_set_new(json, "decided", json_boolean(outlook->decision == outlook->next));
    return json;
}

enum cr_served cr_serve_protocol(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_protocol_outlook outlook = {0};
    struct cr_ledger_head head;
    json_t *names = NULL;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const struct cr_state *state = cr_state_reader_state(request->reader);
    if (cr_state_reader_head(request->reader, &head)) {
        outlook = cr_protocol_look(backend->genesis, state, &head, backend->newest_protocol);
        names = names_json(backend->genesis, state, outlook.epoch, &outlook.signals.seats);
    }
    if (!cr_read_end(request) || outlook.epoch == 0) {
        json_decref(names);
        return CR_NOT_SERVED;
    }
    /* `draft` is the protocol that `--protocol draft` chooses. */
    json_t *json =
        json_pack("{s:I, s:I, s:I, s:I, s:o}", "epoch", (json_int_t)outlook.epoch, "protocol",
                  (json_int_t)outlook.running, "known", (json_int_t)backend->newest_protocol,
                  "draft", (json_int_t)CR_PROTOCOL_2, "next", next_json(&outlook, names));
    return cr_answer_json(request, CR_HTTP_OK, json);
}
