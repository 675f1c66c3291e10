/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/saved.h"

#include <inttypes.h>
#include <stdlib.h>

#include <openssl/evp.h>

#include "crypto/hash.h"

/* A cell is "_" and the base64 of: a checksum of the rest, the hash of the key, the value. */
enum { CHECK_BYTES = 4, KEY_BYTES = 8, VALUE_AT = CHECK_BYTES + KEY_BYTES };

uint64_t cr_saved_tag(const void *bytes, size_t count)
{
    const struct cr_hash hash = cr_hash_of(bytes, count);
    return cr_load_le(hash.bytes, 4) + 1;
}

void cr_saved_write_header(const struct cr_saved_header *h, char out[CR_SAVED_CELL_BYTES])
{
    const size_t count = (size_t)snprintf(
        out, CR_SAVED_CELL_BYTES,
        CR_SAVED_COLUMN "1:%" PRIu64 ":%" PRIu64 ":%" PRIu64 ":%" PRIu64 ":%" PRIu64 ":%" PRIu64,
        h->commit, h->era, h->rows_count, h->chain, h->prefix, h->sealed);
    (void)snprintf(out + count, CR_SAVED_CELL_BYTES - count, ":%" PRIu64, cr_saved_tag(out, count));
}

bool cr_saved_read_header(const char *name, struct cr_saved_header *out)
{
    char again[CR_SAVED_CELL_BYTES];
    uint64_t format;
    uint64_t *const fields[] = {&format,     &out->commit, &out->era,   &out->rows_count,
                                &out->chain, &out->prefix, &out->sealed};
    const char *at = name;
    for (size_t i = 0; i < CR_COUNT_OF(fields); i++) {
        if ((at = strchr(at, ':')) == NULL) return false;
        *fields[i] = strtoull(++at, NULL, 10);
    }
    cr_saved_write_header(out, again);
    return strcmp(name, again) == 0;
}

void cr_saved_write_cell(struct cr_state_value key, struct cr_state_value value,
                         char out[CR_SAVED_CELL_BYTES])
{
    uint8_t bytes[VALUE_AT + CR_STATE_VALUE_BYTES_MAX];
    const struct cr_hash of_key = cr_hash_of(key.bytes, key.count);
    memcpy(bytes + CHECK_BYTES, of_key.bytes, KEY_BYTES);
    if (value.count > 0) memcpy(bytes + VALUE_AT, value.bytes, value.count);
    const struct cr_hash check = cr_hash_of(bytes + CHECK_BYTES, KEY_BYTES + value.count);
    memcpy(bytes, check.bytes, CHECK_BYTES);
    out[0] = '_';
    (void)EVP_EncodeBlock((uint8_t *)out + 1, bytes, (int)(VALUE_AT + value.count));
}

bool cr_saved_read_cell(const char *cell, struct cr_state_value key, struct cr_value_text *value,
                        bool *is_copy)
{
    uint8_t bytes[CR_SAVED_CELL_BYTES];
    const size_t end = strlen(cell);
    if (cell[0] != '_' || end > sizeof bytes) return false;
    const int padded = EVP_DecodeBlock(bytes, (const uint8_t *)cell + 1, (int)end - 1);
    if (padded < VALUE_AT) return false;
    const size_t count = (size_t)padded - (cell[end - 1] == '=') - (cell[end - 2] == '=');
    if (count < VALUE_AT || count > VALUE_AT + sizeof value->bytes) return false;
    const struct cr_hash check = cr_hash_of(bytes + CHECK_BYTES, count - CHECK_BYTES);
    const struct cr_hash of_key = cr_hash_of(key.bytes, key.count);
    if (memcmp(bytes, check.bytes, CHECK_BYTES) != 0) return false;
    *is_copy = memcmp(bytes + CHECK_BYTES, of_key.bytes, KEY_BYTES) != 0;
    value->count = 0;
    cr_value_add(value, bytes + VALUE_AT, count - VALUE_AT);
    return true;
}
