/* SPDX-License-Identifier: Apache-2.0 */
/* may_stop.c: GET /v1/node/may-stop. It puts the question of peer/may_stop.h together from the
 * state and a roll call, and words the answer. */
#include "peer/may_stop.h"

#include "api/request.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/rules.h"

/* For a roll call that has just begun, and then for that of this request. */
enum { PATIENCE_US = 3 * CR_ROLL_CALL_US_MAX };

struct inquiry {
    struct cr_node_status status;
    struct cr_stop_question question;
    char names[CR_VALIDATORS_MAX][CR_NAME_BYTES_MAX + 1];
};

static bool read_seats(const struct cr_view *view, struct inquiry *inquiry)
{
    const struct cr_genesis *genesis = view->context.genesis;
    const struct cr_state *state = view->context.state;
    struct cr_stop_question *q = &inquiry->question;
    struct cr_entry_committee now, next;
    q->epoch = view->epoch.number;
    if (!cr_validators_stakes(genesis, state, q->epoch, &now) ||
        !cr_rules_next_votes(genesis, state, q->epoch, view->context.now_ms, &next, NULL))
        return false;
    memcpy(q->votes, now.stake, now.count * sizeof now.stake[0]);
    memcpy(q->next_votes, next.stake, next.count * sizeof next.stake[0]);
    for (uint32_t seat = 0; seat < next.count; seat++) {
        struct cr_seat holder;
        if (!cr_seats_find(genesis, state, q->epoch + 1, seat, &holder)) continue;
        (void)snprintf(inquiry->names[seat], sizeof inquiry->names[seat], "%s",
                       holder.profile.name);
        const struct cr_hash next_key = cr_seats_key_account(holder.profile.consensus_key);
        if (!cr_seats_find(genesis, state, q->epoch, seat, &holder)) continue;
        const struct cr_hash key = cr_seats_key_account(holder.profile.consensus_key);
        if (!cr_hash_equal(&key, &next_key)) cr_authors_add(&q->rekeyed, seat);
    }
    return true;
}

static bool read_inquiry(struct cr_request *request, struct inquiry *inquiry)
{
    const struct cr_node_status *status = &inquiry->status;
    struct cr_view view;
    cr_request_node_status(request, &inquiry->status);
    inquiry->question.seat = status->validator_index;
    if (!cr_read_begin(request)) return false;
    const bool is_read = cr_read_view(request, &view) && read_seats(&view, inquiry);
    /* A node without a seat may have got one since its last status. */
    const bool knows_seat =
        status->validator_index < CR_VALIDATORS_MAX || status->epoch == inquiry->question.epoch;
    inquiry->question.is_current =
        (status->ready || status->following) && knows_seat && !cr_request_stale(request);
    return cr_read_end(request) && is_read;
}

static bool choose_seat(struct inquiry *inquiry, const struct cr_param *name)
{
    for (uint32_t seat = 0; name->count > 0 && seat < CR_VALIDATORS_MAX; seat++) {
        const char *known = inquiry->names[seat];
        if (strlen(known) != name->count || memcmp(known, name->text, name->count) != 0) continue;
        inquiry->question.seat = seat;
        return true;
    }
    return false;
}

static json_t *explain_unknown(const struct inquiry *inquiry)
{
    const struct cr_node_status *status = &inquiry->status;
    const struct cr_stop_question *q = &inquiry->question;
    if (!status->ready && !status->following)
        return json_sprintf("this node is not ready (%s); ask a validator that is ready",
                            status->not_ready_because);
    if (q->is_current && q->call.has_quorum && !q->call.is_new_round)
        return json_string(
            "this node has no votes, so it cannot test the validators; ask a validator");
    return json_string("this node has not seen a quorum sign a new round in time; ask again");
}

static json_t *explain(const struct inquiry *inquiry, const struct cr_stop_answer *answer)
{
    const uint32_t cut_off = cr_authors_next(&answer->cut_off, 0);
    if (cut_off < CR_VALIDATORS_MAX && !cr_stop_is_allowed(answer->reason)) {
        return json_sprintf("%s is not connected to a quorum of the others; check its firewall, "
                            "and the peers in its 'creto status'",
                            inquiry->names[cut_off]);
    }
    switch (answer->reason) {
    case CR_STOP_UNKNOWN: return explain_unknown(inquiry);
    case CR_STOP_ALWAYS_NEEDED:
        return json_string(
            "no quorum is possible without it, so the chain stalls while it is away");
    case CR_STOP_NEEDED:
        return json_string("the others that sign are no quorum; bring the missing ones back first");
    case CR_STOP_NEEDED_NEXT:
        return json_string("the others that sign are no quorum of the next epoch; wait for it");
    case CR_STOP_QUORUM_REMAINS: return json_string("the others that sign are a quorum");
    case CR_STOP_NO_VOTES: return json_string("it has no votes");
    }
    CR_UNREACHABLE();
}

static json_t *describe(const struct inquiry *inquiry, const struct cr_stop_answer *answer)
{
    const uint32_t own = inquiry->question.seat;
    json_t *json =
        json_pack("{s:b, s:s, s:o, s:s*}", "may_stop", cr_stop_is_allowed(answer->reason), "reason",
                  cr_stop_reason_name(answer->reason), "text", explain(inquiry, answer),
                  "validator", own < CR_VALIDATORS_MAX ? inquiry->names[own] : NULL);
    if (answer->quorum == 0) return json;
    json_t *missing = json_array();
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (cr_authors_has(&answer->missing, seat))
            json_array_append_new(missing, json_string(inquiry->names[seat]));
    }
    json_object_set_new(json, "stake_remaining", json_integer((json_int_t)answer->remaining));
    json_object_set_new(json, "stake_quorum", json_integer((json_int_t)answer->quorum));
    json_object_set_new(json, "missing", missing);
    return json;
}

enum cr_served cr_serve_may_stop(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_param name = {.name = "validator"};
    struct inquiry inquiry = {0};
    struct cr_roll_call *call = &inquiry.question.call;
    if (!cr_request_params(request, &name, 1))
        return cr_answer_malformed(request, "the only parameter is validator");
    if (!read_inquiry(request, &inquiry)) return CR_NOT_SERVED;
    if (name.text && !choose_seat(&inquiry, &name))
        return cr_answer_malformed(request, "no validator has this name; see /v1/validators");

    cr_request_listen(request, CR_NEWS_ROLL_CALL);
    const bool is_found = backend->roll_call(backend->context, request->began_us, call);
    const struct cr_stop_answer answer = cr_may_stop(&inquiry.question);
    uint64_t wait_us = cr_request_wait_us(request, 0);
    if (!is_found || call->epoch != inquiry.question.epoch) wait_us = cr_max(wait_us, PATIENCE_US);
    if (wait_us > 0 && !cr_stop_is_allowed(answer.reason) &&
        answer.reason != CR_STOP_ALWAYS_NEEDED) {
        if (is_found) (void)backend->roll_call(backend->context, UINT64_MAX, call); /* another */
        if (cr_request_sleep(request, request->began_us + wait_us)) return CR_SERVED;
    }
    return cr_answer_json(request, CR_HTTP_OK, describe(&inquiry, &answer));
}
