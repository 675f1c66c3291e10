/* SPDX-License-Identifier: Apache-2.0 */
/* genesis_parameters.c: the member `parameters` of a genesis. In protocol 2 it has all settings. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/genesis/genesis_internal.h"
#include "ledger/governance/settings.h"
#include "wire/commit.h"
#include "wire/features.h"
#include "json/members.h"

struct param {
    const char *name;
    size_t offset;
    uint32_t least, most;
};
#define FIELD(member) offsetof(struct cr_params, member)

/* In the order of the file: sorted by name. */
static const struct param params[] = {
    {"checkpoint_commits", FIELD(checkpoint_commits), 1, 1u << 20},
    {"epoch_ms", FIELD(epoch_ms), 0, UINT32_MAX},
    {"epoch_rounds", FIELD(epoch_rounds), 0, 1u << 30},
    {"gc_depth", FIELD(gc_depth), 8, CR_GC_DEPTH},
    {"idle_delay_us", FIELD(idle_delay_us), 1000, 60000000},
    {"payload_bytes_max", FIELD(payload_bytes_max), CR_TX_BYTES_MAX, CR_PAYLOAD_BYTES_MAX},
    {"round_delay_us", FIELD(round_delay_us), 500, 10000000},
    {"score_window", FIELD(score_window), 4, 10000},
    {"tx_ttl_max", FIELD(tx_ttl_max), 16, CR_TX_TTL_MAX},
};

enum cr_err cr_genesis_fail(struct cr_config_failure *failure, enum cr_err err, const char *format,
                            ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(failure->text, sizeof failure->text, format, list); /* truncation is harmless */
    va_end(list);
    return err;
}

static uint32_t param_get(const struct cr_params *from, const struct param *param)
{
    uint32_t value = 0;
    memcpy(&value, (const char *)from + param->offset, sizeof value);
    return value;
}

static const struct param *find_param(const char *name)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(params); i++)
        if (strcmp(params[i].name, name) == 0) return &params[i];
    return NULL;
}

/* Setting number `i` of those that the file has beside the parameters; NULL behind the last one. */
static const struct cr_setting *extra_at(const struct cr_genesis *genesis, uint32_t i)
{
    const struct cr_settings of_protocol = {.rules = genesis->protocol};
    const struct cr_setting *setting;
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) return NULL;
    for (uint32_t at = CR_SETTINGS_OF_PARAMS; (setting = cr_setting_at(at)) != NULL; at++)
        if (cr_settings_store(&of_protocol, setting) && i-- == 0) break;
    return setting;
}

/* ---- setting a value ---- */

/* The list ascends by id, and keeps a period in the unit in which it was given: the length of an
 * epoch may be set after it. */
static void set_extra(struct cr_genesis *genesis, uint32_t id, uint64_t value)
{
    struct cr_genesis_setting *list = genesis->settings;
    uint32_t at = 0;
    while (at < genesis->settings_count && list[at].id < id)
        at++;
    if (at == genesis->settings_count || list[at].id != id)
        memmove(list + at + 1, list + at, (genesis->settings_count++ - at) * sizeof *list);
    list[at] = (struct cr_genesis_setting){id, value};
}

enum cr_err cr_genesis_set(struct cr_genesis *genesis, const char *name, uint64_t value,
                           struct cr_config_failure *failure)
{
    const struct param *param = find_param(name);
    const struct cr_setting *setting = cr_setting_named(name);
    if (param != NULL) {
        const uint32_t small = (uint32_t)value;
        if (small != value)
            return cr_genesis_fail(failure, CR_ERR_CONFIG, "parameters.%s: out of range", name);
        memcpy((char *)&genesis->params + param->offset, &small, sizeof small);
        return CR_OK;
    }
    if (setting == NULL || setting < cr_setting_at(CR_SETTINGS_OF_PARAMS))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "'%s' is not a parameter of a genesis",
                               name);
    if (!cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE))
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "%s is a setting of protocol 2; leave out --protocol 1", name);
    if (!cr_settings_know(&(struct cr_settings){.rules = genesis->protocol}, setting))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s is a setting of protocol %u", name,
                               setting->since);
    set_extra(genesis, setting->id, value);
    return CR_OK;
}

/* A restart takes up to 2 s, and catching up under load nearly as long. Between sites the default
 * holds: routes take longer to heal. */
void cr_genesis_profile_settings(const char *name, struct cr_genesis *genesis)
{
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_REPLACEMENT) && strcmp(name, "lan") == 0)
        set_extra(genesis, cr_setting_named("replace_ms")->id, 4000);
}

static bool is_set(const struct cr_genesis *genesis, const struct cr_setting *setting)
{
    for (uint32_t i = 0; i < genesis->settings_count; i++)
        if (genesis->settings[i].id == setting->id) return true;
    return false;
}

void cr_genesis_protocol_settings(const char *name, struct cr_genesis *genesis)
{
    const struct cr_setting *setting = cr_setting_named("open_joining");
    if (name == NULL || strcmp(name, "draft") != 0 || is_set(genesis, setting)) return;
    if (!cr_settings_of_genesis(genesis).admission) set_extra(genesis, setting->id, 1);
}

void cr_genesis_keep_standbys(struct cr_genesis *genesis)
{
    const struct cr_setting *setting = cr_setting_named("committee_max");
    uint32_t members = 0;
    if (is_set(genesis, setting)) return;
    for (uint32_t i = 0; i < genesis->validators_count; i++)
        members += genesis->validators[i].stake > 0;
    if (members < genesis->validators_count && cr_settings_of_genesis(genesis).economy)
        set_extra(genesis, setting->id, cr_max(members, setting->least));
}

/* ---- checks ---- */

static enum cr_err check_params(const struct cr_params *p, struct cr_config_failure *failure)
{
    for (uint32_t i = 0; i < CR_COUNT_OF(params); i++) {
        const uint32_t value = param_get(p, &params[i]);
        if (value >= params[i].least && value <= params[i].most) continue;
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "parameters.%s: %u is out of range; it must be %u to %u",
                               params[i].name, value, params[i].least, params[i].most);
    }
    if (p->idle_delay_us < p->round_delay_us) {
        return cr_genesis_fail(failure, CR_ERR_CONFIG,
                               "parameters.idle_delay_us: %u is smaller than round_delay_us, %u",
                               p->idle_delay_us, p->round_delay_us);
    }
    return CR_OK;
}

enum cr_err cr_genesis_check_parameters(const struct cr_genesis *genesis,
                                        struct cr_config_failure *failure)
{
    const enum cr_err err = check_params(&genesis->params, failure);
    if (err != CR_OK || !cr_protocol_has(genesis->protocol, CR_FEATURE_GOVERNANCE)) return err;
    for (uint32_t i = 0; i < genesis->settings_count; i++) {
        const struct cr_setting *setting = cr_setting_find(genesis->settings[i].id);
        const uint64_t value = genesis->settings[i].value;
        if (cr_setting_allows(setting, genesis->protocol, value)) continue;
        return cr_genesis_fail(
            failure, CR_ERR_CONFIG,
            "parameters.%s: %" PRIu64 " is out of range; it must be %" PRIu64 " to %" PRIu64,
            setting->name, value, setting->least, cr_setting_most(setting, genesis->protocol));
    }
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    const char *conflict = cr_settings_conflict(&settings, &settings);
    return conflict ? cr_genesis_fail(failure, CR_ERR_CONFIG, "parameters: %s", conflict) : CR_OK;
}

/* ---- JSON ---- */

json_t *cr_genesis_encode_parameters(const struct cr_genesis *genesis)
{
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    const struct cr_setting *setting;
    json_t *json = json_object();
    bool ok = true;
    for (uint32_t i = 0; i < CR_COUNT_OF(params); i++) {
        json_t *value = json_integer(param_get(&genesis->params, &params[i]));
        ok &= json_object_set_new(json, params[i].name, value) == 0;
    }
    for (uint32_t i = 0; (setting = extra_at(genesis, i)) != NULL; i++) {
        json_t *value = json_integer((json_int_t)cr_setting_get(&settings, setting));
        ok &= json_object_set_new(json, setting->name, value) == 0;
    }
    if (ok) return json;
    json_decref(json);
    return NULL;
}

enum cr_err cr_genesis_decode_parameters(json_t *json, struct cr_genesis *out,
                                         struct cr_config_failure *failure)
{
    struct cr_json_member members[CR_COUNT_OF(params) + CR_GENESIS_SETTINGS_MAX];
    const struct cr_setting *setting;
    char why[CR_JSON_WHY_BYTES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < CR_COUNT_OF(params); i++)
        members[count++] = (struct cr_json_member){params[i].name, JSON_INTEGER, false};
    for (uint32_t i = 0; (setting = extra_at(out, i)) != NULL; i++)
        members[count++] = (struct cr_json_member){setting->name, JSON_INTEGER, false};
    if (!cr_json_has_only(json, "parameters", members, count, why))
        return cr_genesis_fail(failure, CR_ERR_CONFIG, "%s", why);
    for (uint32_t i = 0; i < count; i++) {
        const char *name = members[i].name;
        const json_int_t number = json_integer_value(json_object_get(json, name));
        if (number < 0)
            return cr_genesis_fail(failure, CR_ERR_CONFIG, "parameters.%s: out of range", name);
        const enum cr_err err = cr_genesis_set(out, name, (uint64_t)number, failure);
        if (err != CR_OK) return err;
    }
    return CR_OK;
}
