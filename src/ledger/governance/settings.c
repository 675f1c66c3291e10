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
static const struct cr_entry_name running = {CR_ENTRY_SETTINGS, "\0", 1};
static const struct cr_entry_name next = {CR_ENTRY_SETTINGS, "\1", 1};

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

struct cr_settings cr_settings_of_genesis(const struct cr_genesis *genesis)
{
    const struct cr_params *params = &genesis->params;
    struct cr_settings settings = {.decider = genesis->operator_account,
                                   .registrar = genesis->registrar};
    if (cr_hash_is_zero(&settings.registrar)) settings.registrar = settings.decider;
    for (size_t i = 0; i < CR_COUNT_OF(table); i++)
        cr_setting_set(&settings, &table[i], table[i].preset);
    settings.protocol = CR_PROTOCOL_2;
    settings.epoch_ms = params->epoch_ms;
    settings.epoch_rounds = params->epoch_rounds;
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
    return find_settings(state, running, &settings) ? settings : cr_settings_of_genesis(genesis);
}

struct cr_settings cr_settings_next(const struct cr_genesis *genesis, const struct cr_state *state)
{
    struct cr_settings settings;
    return find_settings(state, next, &settings) ? settings : cr_settings_running(genesis, state);
}

void cr_settings_put_next(const struct cr_state *state, const struct cr_settings *settings)
{
    put_settings(state, next, settings);
}

void cr_settings_advance(const struct cr_state *state)
{
    struct cr_settings settings;
    if (!find_settings(state, next, &settings)) return;
    put_settings(state, running, &settings);
    cr_named_erase(state, next);
}

struct cr_hash cr_settings_hash(const struct cr_settings *settings)
{
    uint8_t bytes[4 + BODY_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&writer, "CST1", 4);
    write_body(&writer, settings);
    return cr_hash_of(bytes, writer.position);
}
