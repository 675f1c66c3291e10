/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/loaded.h"

#include "ledger/entry.h"
#include "ledger/named_entry.h"

static const struct cr_entry_name name = {CR_ENTRY_BUDGETS, "loaded", 6};

bool cr_loaded_read(struct cr_reader *body, struct cr_loaded *out)
{
    out->bytes = (uint32_t)cr_read_le(body, 4);
    out->count = (uint32_t)cr_read_le(body, 1);
    if (out->count > CR_LOADED_MODULES_MAX || out->bytes > CR_LOADED_BYTES_MAX) return false;
    for (uint32_t i = 0; i < out->count; i++)
        out->codes[i] = cr_read_hash(body);
    return cr_reader_end(body) == CR_OK;
}

void cr_loaded_get(const struct cr_state *state, struct cr_loaded *out)
{
    struct cr_reader body;
    out->is_changed = out->was_emptied = false;
    if (!cr_named_find(state, name, &body) || !cr_loaded_read(&body, out))
        out->bytes = out->count = 0;
}

void cr_loaded_put(const struct cr_state *state, const struct cr_loaded *loaded)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name, bytes);
    cr_write_le(&entry, loaded->bytes, 4);
    cr_write_le(&entry, loaded->count, 1);
    for (uint32_t i = 0; i < loaded->count; i++)
        cr_write_hash(&entry, &loaded->codes[i]);
    cr_named_put(state, &entry);
}

bool cr_loaded_has(const struct cr_loaded *loaded, const struct cr_hash *code)
{
    for (uint32_t i = 0; i < loaded->count; i++)
        if (cr_hash_equal(&loaded->codes[i], code)) return true;
    return false;
}

void cr_loaded_add(struct cr_loaded *loaded, const struct cr_hash *code, uint32_t bytes)
{
    CR_ASSERT(bytes <= CR_LOADED_BYTES_MAX && !cr_loaded_has(loaded, code));
    if (loaded->count == CR_LOADED_MODULES_MAX || bytes > CR_LOADED_BYTES_MAX - loaded->bytes) {
        loaded->bytes = loaded->count = 0;
        loaded->was_emptied = true;
    }
    loaded->codes[loaded->count++] = *code;
    loaded->bytes += bytes;
    loaded->is_changed = true;
}
