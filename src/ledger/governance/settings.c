/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/settings.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/entry.h"
#include "ledger/named_entry.h"

#define ROW(name, id, least, most, preset, since, successor) \
    {#name,     id,                                          \
     least,     most,                                        \
     preset,    CR_PROTOCOL_##since,                         \
     successor, offsetof(struct cr_settings, name)},
static const struct cr_setting table[] = {CR_SETTINGS(ROW)};

enum {
    BODY_BYTES_MAX = 4 + 2 * CR_HASH_BYTES + 2 + CR_COUNT_OF(table) * (2 + 8),
    TAKEOVER_EPOCHS = 8,            /* the default of takeover_ms */
    TTL_US_LEAST = 2 * 1000 * 1000, /* for a client to read the newest commit, sign and send */
    RAISED_FUEL_PER_SECOND_MAX = 1000 * 1000 * 1000,
};
static const struct cr_entry_name running_name = {CR_ENTRY_SETTINGS, "\0", 1};
static const struct cr_entry_name next_name = {CR_ENTRY_SETTINGS, "\1", 1};

_Static_assert(CR_COUNT_OF(table) - CR_SETTINGS_OF_PARAMS <= CR_GENESIS_SETTINGS_MAX,
               "a genesis can have all settings");

struct cr_hash cr_validators_group(void)
{
    static const char name[] = "creto/validators/1";
    return cr_hash_of(name, sizeof name - 1);
}

/* ---- the table ---- */

const struct cr_setting *cr_setting_at(uint32_t i)
{
    return i < CR_COUNT_OF(table) ? &table[i] : NULL;
}

const struct cr_setting *cr_setting_find(uint32_t id)
{
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        if (table[i].id == id) return &table[i];
    return NULL;
}

const struct cr_setting *cr_setting_named(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        if (strcmp(table[i].name, name) == 0) return &table[i];
    return NULL;
}

bool cr_settings_know(const struct cr_settings *settings, const struct cr_setting *setting)
{
    return cr_protocol_reaches((uint32_t)settings->rules, setting->since);
}

bool cr_settings_store(const struct cr_settings *settings, const struct cr_setting *setting)
{
    return cr_settings_know(settings, setting) &&
           (setting->successor == 0 || cr_settings_are_draft(settings));
}

/* ---- values ---- */

static uint64_t load(const struct cr_settings *settings, const struct cr_setting *setting)
{
    uint64_t value;
    memcpy(&value, (const uint8_t *)settings + setting->offset, sizeof value);
    return value;
}

static void store(struct cr_settings *settings, const struct cr_setting *setting, uint64_t value)
{
    memcpy((uint8_t *)settings + setting->offset, &value, sizeof value);
}

static uint64_t nearest(const struct cr_setting *setting, uint64_t value)
{
    return cr_max(setting->least, cr_min(value, setting->most));
}

uint64_t cr_settings_idle_epoch_ms(const struct cr_settings *settings)
{
    const uint64_t rounds_ms = settings->epoch_rounds * settings->idle_delay_us / 1000;
    return cr_max(1, rounds_ms > 0 ? cr_min(rounds_ms, settings->epoch_ms) : settings->epoch_ms);
}

/* Of a setting with a successor. */
static uint64_t unit_ms(const struct cr_settings *settings, const struct cr_setting *setting)
{
    const bool is_in_epochs = setting->offset == offsetof(struct cr_settings, unbonding_epochs) ||
                              setting->offset == offsetof(struct cr_settings, jail_epochs);
    return is_in_epochs ? cr_settings_idle_epoch_ms(settings) : CR_COMMIT_MS;
}

static bool is_converted(const struct cr_settings *settings, const struct cr_setting *setting)
{
    return setting->successor != 0 && !cr_settings_store(settings, setting);
}

uint64_t cr_setting_get(const struct cr_settings *settings, const struct cr_setting *setting)
{
    if (!is_converted(settings, setting)) return load(settings, setting);
    const uint64_t unit = unit_ms(settings, setting);
    return nearest(setting,
                   (load(settings, cr_setting_find(setting->successor)) + unit / 2) / unit);
}

void cr_setting_set(struct cr_settings *settings, const struct cr_setting *setting, uint64_t value)
{
    if (is_converted(settings, setting)) {
        value = nearest(setting, value) * unit_ms(settings, setting);
        setting = cr_setting_find(setting->successor);
        value = nearest(setting, value);
    }
    store(settings, setting, value);
}

uint64_t cr_setting_most(const struct cr_setting *setting, uint32_t protocol)
{
    const bool is_raised = setting->offset == offsetof(struct cr_settings, fuel_per_second) &&
                           cr_protocol_has(protocol, CR_FEATURE_LOADED_MODULES);
    return is_raised ? RAISED_FUEL_PER_SECOND_MAX : setting->most;
}

bool cr_setting_allows(const struct cr_setting *setting, uint32_t protocol, uint64_t value)
{
    return setting->least <= value && value <= cr_setting_most(setting, protocol);
}

/* A genesis may have a shorter life of transactions, but no change may bring one about. */
static bool shortens_ttl_too_much(const struct cr_settings *running, const struct cr_settings *next)
{
    const uint64_t ttl_us = next->tx_ttl_max * next->round_delay_us;
    return !cr_settings_are_draft(next) && ttl_us < TTL_US_LEAST &&
           ttl_us < running->tx_ttl_max * running->round_delay_us;
}

const char *cr_settings_conflict(const struct cr_settings *running, const struct cr_settings *next)
{
    const bool has_fees = next->fee_transaction > 0 || next->fee_operation > 0 || next->fee_kib > 0;
    if (next->epoch_rounds > 0 && next->epoch_rounds < CR_EPOCH_ROUNDS_LEAST)
        return "epoch_rounds must be 0, or at least 8";
    if (next->replace_ms > 0 && next->replace_ms < CR_SILENCE_MS_LEAST)
        return "replace_ms must be 0, or at least 1s";
    if (next->reads_per_second > 0 && next->reads_per_second < CR_READS_PER_SECOND_LEAST)
        return "reads_per_second must be 0, or at least 100";
    if (next->idle_delay_us < next->round_delay_us)
        return "idle_delay_us must be at least round_delay_us";
    if (running->economy && !next->economy) return "economy cannot go back to 0";
    if (has_fees && !next->economy) return "fees need economy=1";
    if (next->open_joining && next->admission)
        return "open_joining needs admission=0: each validator brings an account without a quota";
    if (shortens_ttl_too_much(running, next))
        return "tx_ttl_max x round_delay_us must be 2 s or more, or transactions expire on the way";
    return NULL;
}

/* ---- the genesis ---- */

struct cr_settings cr_settings_carry_over(const struct cr_settings *earlier, uint32_t protocol)
{
    struct cr_settings settings = *earlier;
    CR_ASSERT(cr_protocol_reaches(protocol, (uint32_t)earlier->rules));
    settings.rules = settings.protocol = protocol;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++) {
        if (cr_settings_know(&settings, &table[i]) && !cr_settings_know(earlier, &table[i]))
            store(&settings, &table[i], table[i].preset);
    }
    return settings;
}

struct cr_settings cr_settings_upgrade(const struct cr_settings *earlier, uint32_t protocol)
{
    struct cr_settings settings = cr_settings_carry_over(earlier, CR_PROTOCOL_2);
    for (size_t i = 0; i < CR_COUNT_OF(table); i++) {
        if (table[i].successor == 0) continue;
        store(&settings, &table[i], 0);
        if (cr_protocol_is_draft(protocol) || cr_setting_find(table[i].successor)->preset == 0)
            cr_setting_set(&settings, &table[i], load(earlier, &table[i]));
    }
    settings.emission_ms = cr_settings_idle_epoch_ms(earlier);
    settings.takeover_ms =
        nearest(cr_setting_named("takeover_ms"), TAKEOVER_EPOCHS * settings.emission_ms);
    /* Without a deciding account nobody could invite a validator. */
    settings.open_joining =
        earlier->economy && !earlier->admission && cr_hash_is_zero(&earlier->decider);
    return settings;
}

/* 0 means no limit by time, which protocol 2 does not have. */
static uint64_t bounded_epoch_ms(uint32_t ms)
{
    const struct cr_setting *setting = cr_setting_named("epoch_ms");
    return ms == 0 ? setting->most : nearest(setting, ms);
}

struct cr_settings cr_settings_of_genesis(const struct cr_genesis *genesis)
{
    const struct cr_params *params = &genesis->params;
    struct cr_settings settings = {.rules = CR_PROTOCOL_DRAFT,
                                   .decider = genesis->operator_account,
                                   .registrar = genesis->registrar};
    if (cr_hash_is_zero(&settings.registrar)) settings.registrar = settings.decider;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        if (cr_settings_store(&settings, &table[i])) store(&settings, &table[i], table[i].preset);
    settings.protocol = CR_PROTOCOL_DRAFT;
    settings.epoch_ms = bounded_epoch_ms(params->epoch_ms);
    if (params->epoch_rounds > 0)
        settings.epoch_rounds = cr_max(params->epoch_rounds, CR_EPOCH_ROUNDS_LEAST);
    settings.round_delay_us = params->round_delay_us;
    settings.idle_delay_us = params->idle_delay_us;
    settings.score_window = params->score_window;
    settings.tx_ttl_max = params->tx_ttl_max;
    settings.payload_bytes_max = params->payload_bytes_max;
    if (cr_protocol_has(genesis->protocol, CR_FEATURE_REVISED_RULES)) {
        settings = cr_settings_upgrade(&settings, CR_PROTOCOL_1);
        settings = cr_settings_carry_over(&settings, genesis->protocol);
    }
    for (uint32_t i = 0; i < genesis->settings_count; i++) {
        const struct cr_setting *setting = cr_setting_find(genesis->settings[i].id);
        CR_ASSERT(setting != NULL);
        cr_setting_set(&settings, setting, genesis->settings[i].value);
    }
    return settings;
}

/* ---- entries ---- */

static void write_body(struct cr_writer *writer, const struct cr_settings *settings)
{
    uint32_t count = 0;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        count += cr_settings_store(settings, &table[i]);
    if (!cr_settings_are_draft(settings)) cr_write_le(writer, settings->rules, 4);
    cr_write_hash(writer, &settings->decider);
    cr_write_hash(writer, &settings->registrar);
    cr_write_le(writer, count, 2);
    for (size_t i = 0; i < CR_COUNT_OF(table); i++) {
        if (!cr_settings_store(settings, &table[i])) continue;
        cr_write_le(writer, table[i].id, 2);
        cr_write_le(writer, load(settings, &table[i]), 8);
    }
}

/* Any list of ids is read, so that a later protocol can add settings: one that the entry does not
 * have is at its default, and one that this program does not know is passed over. */
static bool find_settings(const struct cr_state *state, struct cr_entry_name name,
                          struct cr_settings *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, name, &body)) return false;
    *out = (struct cr_settings){.rules = CR_PROTOCOL_DRAFT};
    if (cr_named_is_version_2(&body)) out->rules = cr_read_le(&body, 4);
    out->decider = cr_read_hash(&body);
    out->registrar = cr_read_hash(&body);
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        if (cr_settings_store(out, &table[i])) store(out, &table[i], table[i].preset);
    for (uint64_t left = cr_read_le(&body, 2); left > 0 && !body.bad; left--) {
        const struct cr_setting *setting = cr_setting_find((uint32_t)cr_read_le(&body, 2));
        const uint64_t value = cr_read_le(&body, 8);
        if (setting != NULL && cr_settings_store(out, setting)) store(out, setting, value);
    }
    return cr_reader_end(&body) == CR_OK;
}

static void put_settings(const struct cr_state *state, struct cr_entry_name name,
                         const struct cr_settings *settings)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(name, bytes);
    if (!cr_settings_are_draft(settings)) cr_named_set_version_2(&entry);
    write_body(&entry, settings);
    cr_named_put(state, &entry);
}

struct cr_settings cr_settings_running(const struct cr_genesis *genesis,
                                       const struct cr_state *state)
{
    struct cr_settings settings;
    return find_settings(state, running_name, &settings) ? settings
                                                         : cr_settings_of_genesis(genesis);
}

struct cr_params cr_settings_params(const struct cr_genesis *genesis, const struct cr_state *state,
                                    uint32_t protocol)
{
    struct cr_params params = genesis->params;
    if (!cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE)) return params;
    const struct cr_settings settings = cr_settings_running(genesis, state);
    params.epoch_ms = (uint32_t)settings.epoch_ms;
    params.epoch_rounds = (uint32_t)settings.epoch_rounds;
    params.round_delay_us = (uint32_t)settings.round_delay_us;
    params.idle_delay_us = (uint32_t)settings.idle_delay_us;
    params.score_window = (uint32_t)settings.score_window;
    params.tx_ttl_max = (uint32_t)settings.tx_ttl_max;
    params.payload_bytes_max = (uint32_t)settings.payload_bytes_max;
    return params;
}

struct cr_settings cr_settings_next(const struct cr_genesis *genesis, const struct cr_state *state)
{
    struct cr_settings settings;
    return find_settings(state, next_name, &settings) ? settings
                                                      : cr_settings_running(genesis, state);
}

void cr_settings_put_running(const struct cr_state *state, const struct cr_settings *settings)
{
    put_settings(state, running_name, settings);
}

void cr_settings_put_next(const struct cr_state *state, const struct cr_settings *settings)
{
    put_settings(state, next_name, settings);
}

void cr_settings_advance(const struct cr_state *state)
{
    struct cr_settings settings;
    if (!find_settings(state, next_name, &settings)) return;
    put_settings(state, running_name, &settings);
    cr_named_erase(state, next_name);
}

struct cr_hash cr_settings_hash(const struct cr_settings *settings)
{
    uint8_t bytes[4 + BODY_BYTES_MAX];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&writer, cr_settings_are_draft(settings) ? "CST1" : "CST2", 4);
    write_body(&writer, settings);
    return cr_hash_of(bytes, writer.position);
}
