/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/writers.h"

#include "ledger/named_entry.h"

static struct cr_entry_name name_of(const uint8_t *key, uint32_t key_bytes)
{
    return (struct cr_entry_name){CR_ENTRY_WRITER, key, key_bytes};
}

/* In protocol 3 only the digest shows a PUT in the commit of the GIVE. */
static bool find_given(const struct cr_state *state, struct cr_entry_name name,
                       const struct cr_record *record, struct cr_hash *writer)
{
    struct cr_reader body;
    if (!cr_named_find(state, name, &body)) return false;
    *writer = cr_read_hash(&body);
    const uint64_t version = cr_read_le(&body, 8);
    const struct cr_hash stored = cr_read_hash(&body);
    const struct cr_hash value = cr_hash_of(record->value, record->value_bytes);
    return version == record->version && cr_hash_equal(&stored, &value);
}

struct cr_hash cr_writers_find(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                               const struct cr_record *record)
{
    struct cr_reader body;
    struct cr_hash writer;
    if (find_given(state, name_of(key, key_bytes), record, &writer)) return writer;
    const bool is_old =
        cr_named_find(state, name_of(NULL, 0), &body) && record->version <= cr_read_le(&body, 8);
    return is_old ? (struct cr_hash){{0}} : record->owner;
}

bool cr_writers_are_kept(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t commit)
{
    struct cr_reader body;
    return cr_protocol_has(genesis->protocol, CR_FEATURE_CONTRACTS) ||
           (cr_named_find(state, name_of(NULL, 0), &body) && commit > cr_read_le(&body, 8));
}

struct cr_hash cr_writers_read(const struct cr_genesis *genesis, const struct cr_state *state,
                               const uint8_t *key, uint32_t key_bytes,
                               const struct cr_record *record)
{
    struct cr_hash writer;
    if (!cr_writers_are_kept(genesis, state, record->version)) return (struct cr_hash){{0}};
    return find_given(state, name_of(key, key_bytes), record, &writer) ? writer : record->owner;
}

bool cr_writers_is_given(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                         const struct cr_record *record)
{
    struct cr_hash writer;
    return find_given(state, name_of(key, key_bytes), record, &writer);
}

void cr_writers_touch(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes)
{
    struct cr_reader body;
    (void)cr_named_find(state, name_of(key, key_bytes), &body);
}

void cr_writers_keep(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes)
{
    uint8_t bytes[2 * CR_HASH_BYTES + 8];
    struct cr_writer body = cr_writer_of(bytes, sizeof bytes);
    struct cr_record record;
    if (!cr_context_has_contracts(context) ||
        !cr_ledger_find_record(context->state, key, key_bytes, &record))
        return;
    const struct cr_hash writer = cr_writers_find(context->state, key, key_bytes, &record);
    const struct cr_hash value = cr_hash_of(record.value, record.value_bytes);
    cr_write_hash(&body, &writer);
    cr_write_le(&body, context->commit_index, 8);
    cr_write_hash(&body, &value);
    cr_named_put_body(context->state, name_of(key, key_bytes), bytes, sizeof bytes);
}

void cr_writers_forget(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes)
{
    if (cr_context_has_contracts(context)) cr_named_erase(context->state, name_of(key, key_bytes));
}

void cr_writers_replace(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes)
{
    const struct cr_entry_name name = name_of(key, key_bytes);
    struct cr_reader body;
    if (!cr_protocol_has((uint32_t)context->settings->rules, CR_FEATURE_EXACT_WRITERS) ||
        !cr_named_find(context->state, name, &body))
        return;
    (void)cr_read_hash(&body);
    if (cr_read_le(&body, 8) == context->commit_index) cr_named_erase(context->state, name);
}

void cr_writers_begin(const struct cr_context *context)
{
    uint8_t body[8];
    cr_store_le(body, context->commit_index, sizeof body);
    cr_named_put_body(context->state, name_of(NULL, 0), body, sizeof body);
}
