/* SPDX-License-Identifier: Apache-2.0 */
/* service.c: GET /v1/service/{epoch} and /v1/rewards/{epoch}: two views of the SERVICE entry. */
#include "ledger/staking/service.h"

#include <string.h>

#include "api/request.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/economy.h"
#include "wire/features.h"

struct view {
    const char *path;
    bool needs_economy;
    json_t *(*describe_epoch)(const struct cr_service *service);
    json_t *(*describe_seat)(const struct cr_service *service, uint32_t seat);
};

/* ---- service ---- */

static json_t *describe_service(const struct cr_service *service)
{
    return json_pack("{s:I, s:I, s:I, s:I}", "epoch", (json_int_t)service->epoch, "commits",
                     (json_int_t)service->commits, "rounds", (json_int_t)service->rounds, "windows",
                     (json_int_t)service->windows);
}

static json_t *describe_seat_service(const struct cr_service *service, uint32_t seat)
{
    const struct cr_service_seat *s = &service->seats[seat];
    return json_pack("{s:I, s:o, s:I, s:I, s:o}", "stake", (json_int_t)s->votes, "score",
                     cr_json_ratio(s->score), "rounds_seen", (json_int_t)s->seen, "uptime_bps",
                     (json_int_t)cr_service_uptime_bps(service, seat), "reputation",
                     cr_json_ratio(s->reputation));
}

/* ---- rewards ---- */

static json_t *describe_rewards(const struct cr_service *service)
{
    uint64_t paid = 0;
    for (uint32_t seat = 0; seat < service->count; seat++)
        paid += cr_service_reward(&service->seats[seat]);
    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "epoch", (json_int_t)service->epoch, "pool",
                     (json_int_t)service->pool, "paid", (json_int_t)paid, "treasury",
                     (json_int_t)service->treasury, "carried",
                     (json_int_t)(service->pool - paid - service->treasury));
}

static json_t *describe_seat_rewards(const struct cr_service *service, uint32_t seat)
{
    const struct cr_service_seat *s = &service->seats[seat];
    return json_pack("{s:b, s:I, s:I, s:I, s:I}", "eligible", s->is_eligible, "for_reputation",
                     (json_int_t)s->reward[CR_REWARD_REPUTATION], "for_stake",
                     (json_int_t)s->reward[CR_REWARD_STAKE], "bonus",
                     (json_int_t)s->reward[CR_REWARD_BONUS], "reward",
                     (json_int_t)cr_service_reward(s));
}

/* ---- both ---- */

/* Seats that were taken during the epoch are left out. */
static json_t *describe(const struct view *view, const struct cr_genesis *genesis,
                        const struct cr_state *state, const struct cr_service *service)
{
    json_t *json = view->describe_epoch(service), *list = json_array();
    for (uint32_t seat = 0; seat < service->count; seat++) {
        struct cr_seat holder;
        if (!cr_seats_find(genesis, state, service->epoch, seat, &holder)) continue;
        json_t *item = json_pack("{s:i, s:s, s:o}", "seat", (int)seat, "name", holder.profile.name,
                                 "validator", cr_json_id(&holder.id));
        json_object_update_new(item, view->describe_seat(service, seat));
        json_array_append_new(list, item);
    }
    json_object_set_new(json, "validators", list);
    return json;
}

/* "latest" gives 0. */
static bool take_epoch(const struct cr_request *request, const struct view *view, uint64_t *out)
{
    const char *text = request->path + strlen(view->path);
    const size_t count = request->path_count - strlen(view->path);
    *out = 0;
    if (count == strlen("latest") && memcmp(text, "latest", count) == 0) return true;
    return cr_param_number(text, count, INT64_MAX, out) && *out > 0;
}

static enum cr_served refuse(struct cr_request *request, const char *label, const char *detail)
{
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = label,
                                       .title = "Not found",
                                       .outcome = cr_outcome_of_absence(request)};
    return cr_answer_problem(request, &problem, "%s", detail);
}

static enum cr_served serve(struct cr_request *request, const struct view *view)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    struct cr_ledger_head head = {0};
    struct cr_service service;
    struct cr_entry_committee committee = {0};
    uint64_t epoch;
    if (!take_epoch(request, view, &epoch))
        return cr_answer_malformed(request, "an epoch is named by its number from 1, or 'latest'");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const struct cr_state *state = cr_state_reader_state(request->reader);
    const bool known = cr_state_reader_head(request->reader, &head) &&
                       cr_validators_stakes(genesis, state, head.epoch.number, &committee);
    if (epoch == 0) epoch = head.epoch.number - 1;
    const uint64_t since = cr_economy_get(genesis, state).since;
    const bool found = known && cr_service_find(state, epoch, &service);
    const bool is_unpaid = view->needs_economy && (since == 0 || (found && epoch < since));
    json_t *json = found && !is_unpaid ? describe(view, genesis, state, &service) : NULL;
    if (!cr_read_end(request) || !known) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (found && !is_unpaid) return cr_answer_json(request, CR_HTTP_OK, json);
    if (!cr_protocol_has(committee.protocol, CR_FEATURE_REPUTATION))
        return refuse(request, "needs-protocol",
                      "protocol 1 keeps no record of service and pays no rewards");
    if (is_unpaid) {
        return refuse(request, "no-economy",
                      since == 0 ? "this chain pays no rewards; the setting economy starts them"
                                 : "the economy began after that epoch");
    }
    if (epoch < cr_era_start(head.epoch.number)) {
        return refuse(request, "no-such-epoch",
                      "that epoch has left no record before the recovery; name an earlier one, "
                      "or one that has ended since");
    }
    return refuse(request, "no-such-epoch",
                  epoch > 0 && epoch < head.epoch.number
                      ? "that epoch had protocol 1, which keeps no such record"
                      : "that epoch has not ended yet");
}

enum cr_served cr_serve_service(struct cr_request *request)
{
    return serve(request,
                 &(struct view){"/v1/service/", false, describe_service, describe_seat_service});
}

enum cr_served cr_serve_rewards(struct cr_request *request)
{
    return serve(request,
                 &(struct view){"/v1/rewards/", true, describe_rewards, describe_seat_rewards});
}
