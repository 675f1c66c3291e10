/* SPDX-License-Identifier: Apache-2.0 */
/* settings.c: the settings of the running epoch and, as far as decided, of the next. */
#include "ledger/governance/settings.h"

#include "api/request.h"
#include "ledger/governance/decider.h"
#include "ledger/validators.h"

struct found {
    uint64_t epoch;
    uint32_t protocol;
    struct cr_settings running, next;
    bool has_takeover;
    struct cr_takeover takeover;
};

static json_t *account_json(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? json_null() : cr_json_hex(id->bytes, CR_HASH_BYTES);
}

static json_t *settings_json(uint64_t epoch, const struct cr_settings *settings)
{
    const struct cr_hash hash = cr_settings_hash(settings);
    const struct cr_setting *setting;
    json_t *values = json_object();
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++)
        json_object_set_new(values, setting->name,
                            json_integer((json_int_t)cr_setting_get(settings, setting)));
    return json_pack("{s:I, s:o, s:o, s:o, s:o}", "epoch", (json_int_t)epoch, "decider",
                     account_json(&settings->decider), "registrar",
                     account_json(&settings->registrar), "settings", values, "hash",
                     cr_json_hex(hash.bytes, CR_HASH_BYTES));
}

static json_t *takeover_json(const struct cr_takeover *takeover)
{
    return json_pack("{s:I, s:o, s:o}", "epoch", (json_int_t)takeover->epoch, "decider",
                     account_json(&takeover->decider), "registrar",
                     account_json(&takeover->registrar));
}

static bool find(struct cr_request *request, struct found *out)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    const struct cr_state *state = cr_state_reader_state(request->api->reader);
    struct cr_entry_committee committee;
    struct cr_ledger_head head;
    if (!cr_state_reader_head(request->api->reader, &head) ||
        !cr_validators_stakes(genesis, state, head.epoch.number, &committee))
        return false;
    out->epoch = head.epoch.number;
    out->protocol = committee.protocol;
    out->running = cr_settings_running(genesis, state);
    out->next = cr_decider_next_settings(genesis, state, out->epoch);
    out->has_takeover = cr_decider_find_takeover(state, &out->takeover);
    return true;
}

static enum MHD_Result refuse_protocol_1(struct cr_request *request)
{
    const struct cr_problem problem = {.status = MHD_HTTP_BAD_REQUEST,
                                       .label = cr_result_label(CR_RESULT_NEEDS_PROTOCOL),
                                       .title = "The request is refused",
                                       .outcome = cr_outcome_of_absence(request)};
    return cr_answer_problem(
        request, &problem,
        "settings need protocol 2; in protocol 1 the parameters of the genesis "
        "hold, which 'creto genesis show' prints");
}

enum MHD_Result cr_serve_settings(struct cr_request *request)
{
    struct found found;
    if (!cr_read_begin(request)) return MHD_NO;
    const bool known = find(request, &found);
    if (!cr_read_end(request) || !known) return MHD_NO;
    if (found.protocol < CR_PROTOCOL_2) return refuse_protocol_1(request);
    json_t *json = settings_json(found.epoch, &found.running);
    json_object_set_new(json, "next", settings_json(found.epoch + 1, &found.next));
    json_object_set_new(json, "takeover",
                        found.has_takeover ? takeover_json(&found.takeover) : json_null());
    return cr_answer_json(request, MHD_HTTP_OK, json);
}
