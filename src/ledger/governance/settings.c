/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/settings.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/entry.h"
#include "ledger/named_entry.h"

#define ROW(name, id, least, most, preset) \
    {#name, id, least, most, preset, offsetof(struct cr_settings, name)},
static const struct cr_setting table[] = {CR_SETTINGS(ROW)};

enum { BODY_BYTES = 2 * CR_HASH_BYTES + 2 + CR_COUNT_OF(table) * (2 + 8) };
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

uint64_t cr_setting_get(const struct cr_settings *settings, const struct cr_setting *setting)
{
    uint64_t value;
    memcpy(&value, (const uint8_t *)settings + setting->offset, sizeof value);
    return value;
}

void cr_setting_set(struct cr_settings *settings, const struct cr_setting *setting, uint64_t value)
{
    memcpy((uint8_t *)settings + setting->offset, &value, sizeof value);
}

bool cr_setting_allows(const struct cr_setting *setting, uint64_t value)
{
    return setting->least <= value && value <= setting->most;
}

const char *cr_settings_conflict(const struct cr_settings *running, const struct cr_settings *next)
{
    const bool has_fees = next->fee_transaction > 0 || next->fee_operation > 0 || next->fee_kib > 0;
    if (next->epoch_rounds > 0 && next->epoch_rounds < CR_EPOCH_ROUNDS_LEAST)
        return "epoch_rounds must be 0, or at least 8";
    if (next->idle_delay_us < next->round_delay_us)
        return "idle_delay_us must be at least round_delay_us";
    if (running->economy && !next->economy) return "economy cannot go back to 0";
    if (has_fees && !next->economy) return "fees need economy=1";
    return NULL;
}

/* ---- the genesis ---- */

/* 0 means no limit by time, which protocol 2 does not have. */
static uint64_t bounded_epoch_ms(uint32_t ms)
{
    const struct cr_setting *setting = cr_setting_named("epoch_ms");
    return ms == 0 ? setting->most : cr_max(setting->least, cr_min(ms, setting->most));
}

struct cr_settings cr_settings_of_genesis(const struct cr_genesis *genesis)
{
    const struct cr_params *params = &genesis->params;
    struct cr_settings settings = {.decider = genesis->operator_account,
                                   .registrar = genesis->registrar};
    if (cr_hash_is_zero(&settings.registrar)) settings.registrar = settings.decider;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        cr_setting_set(&settings, &table[i], table[i].preset);
    settings.protocol = CR_PROTOCOL_2;
    settings.epoch_ms = bounded_epoch_ms(params->epoch_ms);
    if (params->epoch_rounds > 0)
        settings.epoch_rounds = cr_max(params->epoch_rounds, CR_EPOCH_ROUNDS_LEAST);
    settings.round_delay_us = params->round_delay_us;
    settings.idle_delay_us = params->idle_delay_us;
    settings.score_window = params->score_window;
    settings.tx_ttl_max = params->tx_ttl_max;
    settings.payload_bytes_max = params->payload_bytes_max;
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
    cr_write_hash(writer, &settings->decider);
    cr_write_hash(writer, &settings->registrar);
    cr_write_le(writer, CR_COUNT_OF(table), 2);
    for (size_t i = 0; i < CR_COUNT_OF(table); i++) {
        cr_write_le(writer, table[i].id, 2);
        cr_write_le(writer, cr_setting_get(settings, &table[i]), 8);
    }
}

static bool find_settings(const struct cr_state *state, struct cr_entry_name name,
                          struct cr_settings *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, name, &body)) return false;
    out->decider = cr_read_hash(&body);
    out->registrar = cr_read_hash(&body);
    if (cr_read_le(&body, 2) != CR_COUNT_OF(table)) return false;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++) {
        if (cr_read_le(&body, 2) != table[i].id) return false;
        cr_setting_set(out, &table[i], cr_read_le(&body, 8));
    }
    return cr_reader_end(&body) == CR_OK;
}

static void put_settings(const struct cr_state *state, struct cr_entry_name name,
                         const struct cr_settings *settings)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(name, bytes);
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
    if (protocol < CR_PROTOCOL_2) return params;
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
    uint8_t bytes[4 + BODY_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&writer, "CST1", 4);
    write_body(&writer, settings);
    return cr_hash_of(bytes, writer.position);
}
