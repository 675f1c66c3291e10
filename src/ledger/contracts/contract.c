/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/contract.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/entry.h"
#include "ledger/epochs/clock.h"
#include "ledger/named_entry.h"

static const struct cr_entry_name count_name = {CR_ENTRY_CONTRACTS, "", 0};
static const struct cr_entry_name pause_name = {CR_ENTRY_PAUSE, "", 0};
static const struct cr_entry_name total_name = {CR_ENTRY_PAUSE, "total", 5};
static const char digits[] = "0123456789abcdef";

struct cr_hash cr_contract_id(const struct cr_hash *commit_digest, const struct cr_hash *tx_id,
                              uint32_t operation)
{
    uint8_t bytes[7 + 2 * CR_HASH_BYTES + 2];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_bytes(&writer, "CRCON1", 7); /* with its zero byte */
    cr_write_hash(&writer, commit_digest);
    cr_write_hash(&writer, tx_id);
    cr_write_le(&writer, operation, 2);
    return cr_hash_of(bytes, sizeof bytes);
}

bool cr_contract_has_upgrade(const struct cr_contract *contract, uint64_t now_ms)
{
    return contract->due_ms > 0 && now_ms < contract->due_ms + CR_UPGRADE_WINDOW_MS;
}

/* ---- one contract ---- */

bool cr_contracts_has(const struct cr_state *state, const struct cr_hash *id)
{
    struct cr_reader body;
    return cr_named_find(state, cr_named_by(CR_ENTRY_CONTRACT, id), &body);
}

static bool were_paused_after(const struct cr_state *state, uint64_t time_ms)
{
    struct cr_reader body;
    return cr_named_find(state, pause_name, &body) && cr_read_le(&body, 8) > time_ms;
}

bool cr_contracts_find(const struct cr_state *state, const struct cr_hash *id,
                       struct cr_contract *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, cr_named_by(CR_ENTRY_CONTRACT, id), &body) ||
        !cr_contract_read(&body, out))
        return false;
    if (out->due_ms > 0 && were_paused_after(state, out->due_ms - out->notice_ms)) out->due_ms = 0;
    return true;
}

void cr_contracts_put(const struct cr_state *state, const struct cr_hash *id,
                      const struct cr_contract *contract)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(cr_named_by(CR_ENTRY_CONTRACT, id), bytes);
    cr_write_hash(&entry, &contract->code);
    cr_write_le(&entry, contract->code_bytes, 4);
    cr_write_le(&entry, contract->upgraded_at, 8);
    cr_write_hash(&entry, &contract->owner);
    cr_write_le(&entry, contract->notice_ms, 8);
    cr_write_le(&entry, contract->is_frozen, 1);
    cr_write_le(&entry, contract->due_ms, 8);
    if (contract->due_ms > 0) {
        cr_write_hash(&entry, &contract->announced.code);
        cr_write_hash(&entry, &contract->announced.owner);
        cr_write_le(&entry, contract->announced.notice_ms, 8);
        cr_write_le(&entry, contract->announced.freezes, 1);
        cr_write_hash(&entry, &contract->announced.input);
    }
    cr_named_put(state, &entry);
}

static void end_announcements_before(const struct cr_context *context, uint64_t time_ms)
{
    uint8_t body[8];
    if (!cr_context_has_contracts(context) || were_paused_after(context->state, time_ms)) return;
    cr_store_le(body, time_ms, sizeof body);
    cr_named_put_body(context->state, pause_name, body, sizeof body);
}

uint64_t cr_contracts_paused_ms(const struct cr_context *context)
{
    const struct cr_state *state = context->state;
    struct cr_reader body;
    const uint64_t ended_ms = cr_named_find(state, total_name, &body) ? cr_read_le(&body, 8) : 0;
    if (context->settings->fuel_per_second > 0) return ended_ms;
    return ended_ms + (context->now_ms - cr_clock_at_end(state, context->epoch->number - 1));
}

static void count_paused_epoch(const struct cr_context *context)
{
    uint8_t body[8];
    if (context->settings->fuel_per_second > 0 ||
        !cr_protocol_has((uint32_t)context->settings->rules, CR_FEATURE_CONTRACT_FACTS))
        return;
    cr_store_le(body, cr_contracts_paused_ms(context), sizeof body);
    cr_named_put_body(context->state, total_name, body, sizeof body);
}

void cr_contracts_close_epoch(const struct cr_context *context)
{
    count_paused_epoch(context);
    if (context->settings->fuel_per_second == 0) end_announcements_before(context, context->now_ms);
}

/* The last kept commit has the same time, and may have an announcement. */
void cr_contracts_recover(const struct cr_context *context)
{
    count_paused_epoch(context);
    end_announcements_before(context, context->now_ms + 1);
}

/* ---- the list ---- */

static struct cr_entry_name name_of_number(uint64_t number, uint8_t bytes[8])
{
    cr_store_le(bytes, number, 8);
    return (struct cr_entry_name){CR_ENTRY_CONTRACTS, bytes, 8};
}

void cr_contracts_create(const struct cr_context *context, const struct cr_hash *id,
                         const struct cr_contract *contract)
{
    const struct cr_state *state = context->state;
    struct cr_reader body;
    uint8_t bytes[8];
    const uint64_t count = cr_named_find(state, count_name, &body) ? cr_read_le(&body, 8) : 0;
    cr_accounts_put(state, id, &(struct cr_account){.registered_at = context->commit_index});
    cr_contracts_put(state, id, contract);
    cr_named_put_body(state, name_of_number(count, bytes), id->bytes, sizeof id->bytes);
    cr_store_le(bytes, count + 1, sizeof bytes);
    cr_named_put_body(state, count_name, bytes, sizeof bytes);
}

bool cr_contracts_at(const struct cr_state *state, uint64_t number, struct cr_hash *id)
{
    struct cr_reader body;
    uint8_t name[8];
    if (!cr_named_find(state, name_of_number(number, name), &body)) return false;
    *id = cr_read_hash(&body);
    return true;
}

/* ---- its records ---- */

void cr_contract_prefix(const struct cr_hash *id, uint8_t out[CR_CONTRACT_PREFIX_BYTES])
{
    for (size_t i = 0; i < CR_HASH_BYTES; i++) {
        out[2 * i] = (uint8_t)digits[id->bytes[i] >> 4];
        out[2 * i + 1] = (uint8_t)digits[id->bytes[i] & 15];
    }
    out[CR_CONTRACT_PREFIX_BYTES - 1] = '/';
}

bool cr_contracts_reserve(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes)
{
    uint8_t prefix[CR_CONTRACT_PREFIX_BYTES];
    struct cr_hash id;
    if (key_bytes < sizeof prefix || key[sizeof prefix - 1] != '/' ||
        cr_hex_decode((const char *)key, sizeof prefix - 1, id.bytes, sizeof id.bytes) != CR_OK)
        return false;
    cr_contract_prefix(&id, prefix); /* upper case is another key */
    return memcmp(prefix, key, sizeof prefix) == 0 && cr_contracts_has(state, &id);
}
