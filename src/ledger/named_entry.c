/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/named_entry.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/entry.h"

struct cr_hash cr_named_key(struct cr_entry_name name)
{
    uint8_t bytes[5 + CR_STATE_KEY_BYTES_MAX] __attribute__((uninitialized));
    CR_ASSERT(name.count <= CR_STATE_KEY_BYTES_MAX);
    memcpy(bytes, (const uint8_t[]){'C', 'E', 'K', '1', (uint8_t)name.kind}, 5);
    if (name.count > 0) memcpy(bytes + 5, name.bytes, name.count);
    return cr_hash_of(bytes, 5 + (size_t)name.count);
}

struct cr_writer cr_named_begin(struct cr_entry_name name, uint8_t *out)
{
    struct cr_writer writer = cr_writer_of(out, CR_ENTRY_BYTES_MAX);
    cr_write_le(&writer, (uint64_t)name.kind, 1);
    cr_write_le(&writer, CR_ENTRY_VERSION, 1);
    cr_write_le(&writer, name.count, 2);
    if (name.count > 0) cr_write_bytes(&writer, name.bytes, name.count);
    return writer;
}

enum cr_err cr_named_open(const uint8_t *bytes, size_t count, struct cr_entry_name *name,
                          struct cr_reader *body)
{
    struct cr_reader reader = cr_reader_of(bytes, count);
    const uint64_t kind = cr_read_le(&reader, 1), version = cr_read_le(&reader, 1);
    const uint32_t name_bytes = (uint32_t)cr_read_le(&reader, 2);
    const uint8_t *view = cr_read_bytes(&reader, name_bytes);
    if (reader.bad) return CR_ERR_TRUNCATED;
    if (kind < CR_ENTRY_SETTINGS || kind >= CR_NAMED_KINDS_END) return CR_ERR_MALFORMED;
    if (name_bytes > CR_STATE_KEY_BYTES_MAX) return CR_ERR_MALFORMED;
    if (version < CR_ENTRY_VERSION || version > 2) return CR_ERR_VERSION;
    *name = (struct cr_entry_name){(enum cr_named_kind)kind, view, name_bytes};
    *body = reader;
    return CR_OK;
}

void cr_named_put(const struct cr_state *state, const struct cr_writer *entry)
{
    struct cr_entry_name name;
    struct cr_reader body;
    const enum cr_err err = cr_named_open(entry->bytes, entry->position, &name, &body);
    CR_ASSERT(err == CR_OK);
    const struct cr_hash key = cr_named_key(name);
    state->put(state->context, &key, entry->bytes, (uint32_t)entry->position);
}

void cr_named_put_body(const struct cr_state *state, struct cr_entry_name name, const void *body,
                       size_t count)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name, bytes);
    cr_write_bytes(&entry, body, count);
    cr_named_put(state, &entry);
}

void cr_named_erase(const struct cr_state *state, struct cr_entry_name name)
{
    const struct cr_hash key = cr_named_key(name);
    state->erase(state->context, &key);
}

bool cr_named_find(const struct cr_state *state, struct cr_entry_name name, struct cr_reader *body)
{
    const struct cr_hash key = cr_named_key(name);
    struct cr_state_value value;
    return state->get(state->context, &key, &value) &&
           cr_named_open(value.bytes, value.count, &name, body) == CR_OK;
}
