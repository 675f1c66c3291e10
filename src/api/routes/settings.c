/* SPDX-License-Identifier: Apache-2.0 */
/* settings.c: the settings of the running epoch and, as far as decided, of the next. */
#include "ledger/governance/settings.h"

#include "api/request.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/decider.h"
#include "wire/features.h"

static json_t *account_json(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? json_null() : cr_json_id(id);
}

static json_t *settings_json(uint64_t epoch, const struct cr_settings *settings)
{
    const struct cr_hash hash = cr_settings_hash(settings);
    const struct cr_setting *setting;
    json_t *values = json_object();
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++) {
        if (cr_settings_know(settings, setting))
            json_object_set_new(values, setting->name,
                                json_integer((json_int_t)cr_setting_get(settings, setting)));
    }
    return json_pack("{s:I, s:o, s:o, s:o, s:o}", "epoch", (json_int_t)epoch, "decider",
                     account_json(&settings->decider), "registrar",
                     account_json(&settings->registrar), "settings", values, "hash",
                     cr_json_id(&hash));
}

static json_t *takeover_json(const struct cr_view *view)
{
    struct cr_settings after = cr_settings_next(view->context.genesis, view->context.state);
    struct cr_takeover takeover;
    if (!cr_decider_find_takeover(view->context.state, &takeover)) return json_null();
    cr_takeover_apply(&takeover, &after);
    /* It holds in the first epoch that begins at its time or later. */
    const uint64_t by_time =
        takeover.from_ms > 0 ? cr_view_epoch_at(view, takeover.from_ms - 1) + 1 : 0;
    return json_pack(
        "{s:I, s:o*, s:o, s:o}", "epoch", (json_int_t)cr_max(takeover.epoch, by_time), "from_ms",
        by_time > 0 ? json_integer((json_int_t)cr_view_unix_ms(view, takeover.from_ms)) : NULL,
        "decider", account_json(&after.decider), "registrar", account_json(&after.registrar));
}

static json_t *describe(const struct cr_view *view)
{
    const struct cr_settings next = cr_decider_next_settings(&view->context);
    json_t *json = settings_json(view->epoch.number, &view->settings);
    json_object_set_new(json, "next", settings_json(view->epoch.number + 1, &next));
    json_object_set_new(json, "takeover", takeover_json(view));
    return json;
}

static enum cr_served refuse_protocol_1(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_BAD_REQUEST,
                                       .label = cr_result_label(CR_RESULT_NEEDS_PROTOCOL),
                                       .title = "The request is refused",
                                       .outcome = cr_outcome_of_absence(request)};
    return cr_answer_problem(
        request, &problem,
        "settings need protocol 2; in protocol 1 the parameters of the genesis "
        "hold, which 'creto genesis show' prints");
}

enum cr_served cr_serve_settings(struct cr_request *request)
{
    struct cr_entry_committee committee;
    struct cr_view view;
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool known = cr_read_view(request, &view) &&
                       cr_validators_stakes(view.context.genesis, view.context.state,
                                            view.epoch.number, &committee);
    json_t *json = known && cr_protocol_has(committee.protocol, CR_FEATURE_GOVERNANCE)
                       ? describe(&view)
                       : NULL;
    if (!cr_read_end(request) || !known) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (!cr_protocol_has(committee.protocol, CR_FEATURE_GOVERNANCE))
        return refuse_protocol_1(request);
    return cr_answer_json(request, CR_HTTP_OK, json);
}
