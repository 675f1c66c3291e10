/* SPDX-License-Identifier: Apache-2.0 */
#include "store/batch.h"

#include <string.h>

#include "wire/cursor.h"

static const uint8_t magic[8] = {'C', 'R', 'E', 'T', 'O', 'S', 'T', 'A'};

/* ---- records ---- */

void cr_batch_record_write(const struct cr_batch_record *record, uint8_t *out)
{
    const uint32_t bytes = cr_batch_record_bytes(record->key_bytes, record->value_bytes);
    cr_store_le(out + bytes - 8, 0, 8); /* the padding */
    cr_store_le(out, (uint64_t)record->kind, 1);
    cr_store_le(out + 1, record->replaces, 1);
    cr_store_le(out + 2, record->key_bytes, 2);
    cr_store_le(out + 4, record->value_bytes, 4);
    out += CR_BATCH_RECORD_HEADER_BYTES;
    if (record->key_bytes > 0) memcpy(out, record->key, record->key_bytes);
    if (record->value_bytes > 0)
        memcpy(out + record->key_bytes, record->value, record->value_bytes);
}

uint32_t cr_batch_record_read(const uint8_t *bytes, size_t count, struct cr_batch_record *out)
{
    if (count < CR_BATCH_RECORD_HEADER_BYTES) return 0;
    const uint64_t header = cr_load_le(bytes, CR_BATCH_RECORD_HEADER_BYTES);
    const uint8_t kind = (uint8_t)header, replaces = (uint8_t)(header >> 8);
    out->key_bytes = (uint16_t)(header >> 16);
    out->value_bytes = (uint32_t)(header >> 32);
    if (kind == 0 || kind >= CR_BATCH_KINDS || replaces > 1) return 0;
    if (out->value_bytes > CR_BATCH_RECORD_BYTES_MAX) return 0;
    const uint32_t all = cr_batch_record_bytes(out->key_bytes, out->value_bytes);
    if (all > count) return 0;
    out->kind = (enum cr_batch_kind)kind;
    out->replaces = replaces == 1;
    out->key = bytes + CR_BATCH_RECORD_HEADER_BYTES;
    out->value = out->key + out->key_bytes;
    return all;
}

/* ---- the chain ---- */

struct cr_batch_chain cr_batch_chain_begin(const struct cr_hash *genesis_id)
{
    struct cr_batch_chain chain = {0};
    cr_hasher_init(&chain.hasher);
    cr_hasher_add(&chain.hasher, magic, sizeof magic);
    cr_hasher_add(&chain.hasher, genesis_id->bytes, sizeof genesis_id->bytes);
    return chain;
}

static struct cr_hash check_of(const struct cr_batch_chain *chain, const uint8_t *batch,
                               size_t bytes)
{
    struct cr_hasher hasher = chain->hasher;
    cr_hasher_add(&hasher, chain->newest, sizeof chain->newest);
    cr_hasher_add(&hasher, batch + CR_BATCH_CHECK_BYTES, bytes - CR_BATCH_CHECK_BYTES);
    return cr_hasher_end(&hasher);
}

void cr_batch_seal(struct cr_batch_chain *chain, const struct cr_batch_header *header,
                   uint8_t *batch)
{
    struct cr_writer writer =
        cr_writer_of(batch + CR_BATCH_CHECK_BYTES, CR_BATCH_HEADER_BYTES - CR_BATCH_CHECK_BYTES);
    cr_write_le(&writer, header->bytes, 4);
    cr_write_le(&writer, header->last, 4);
    cr_write_le(&writer, header->commit, 8);
    const struct cr_hash check = check_of(chain, batch, header->bytes);
    memcpy(batch, check.bytes, CR_BATCH_CHECK_BYTES);
    memcpy(chain->newest, check.bytes, CR_BATCH_CHECK_BYTES);
}

bool cr_batch_open(struct cr_batch_chain *chain, const uint8_t *bytes, size_t count,
                   struct cr_batch_header *out)
{
    if (count < CR_BATCH_HEADER_BYTES) return false;
    struct cr_reader reader =
        cr_reader_of(bytes + CR_BATCH_CHECK_BYTES, CR_BATCH_HEADER_BYTES - CR_BATCH_CHECK_BYTES);
    out->bytes = (uint32_t)cr_read_le(&reader, 4);
    const uint64_t last = cr_read_le(&reader, 4);
    out->last = last == 1;
    out->commit = cr_read_le(&reader, 8);
    if (last > 1 || out->bytes < CR_BATCH_HEADER_BYTES || out->bytes > count) return false;
    const struct cr_hash check = check_of(chain, bytes, out->bytes);
    if (memcmp(check.bytes, bytes, CR_BATCH_CHECK_BYTES) != 0) return false;
    memcpy(chain->newest, check.bytes, CR_BATCH_CHECK_BYTES);
    return true;
}

/* ---- the header of a file ---- */

void cr_batch_file_write(const struct cr_hash *genesis_id, uint32_t number,
                         uint8_t out[CR_BATCH_FILE_HEADER_BYTES])
{
    struct cr_writer writer = cr_writer_of(out, CR_BATCH_FILE_HEADER_BYTES);
    cr_write_bytes(&writer, magic, sizeof magic);
    cr_write_le(&writer, CR_BATCH_VERSION, 4);
    cr_write_le(&writer, number, 4);
    cr_write_hash(&writer, genesis_id);
    const struct cr_hash check = cr_hash_of(out, writer.position);
    cr_write_bytes(&writer, check.bytes, CR_BATCH_CHECK_BYTES);
}

enum cr_batch_file_form cr_batch_file_read(const struct cr_hash *genesis_id, uint32_t number,
                                           const uint8_t bytes[CR_BATCH_FILE_HEADER_BYTES])
{
    uint8_t expected[CR_BATCH_FILE_HEADER_BYTES];
    struct cr_reader reader = cr_reader_of(bytes, CR_BATCH_FILE_HEADER_BYTES);
    const uint8_t *name = cr_read_bytes(&reader, sizeof magic);
    const uint64_t version = cr_read_le(&reader, 4);
    (void)cr_read_le(&reader, 4);
    const struct cr_hash id = cr_read_hash(&reader);
    const struct cr_hash check = cr_hash_of(bytes, reader.position); /* in every version */
    if (memcmp(name, magic, sizeof magic) != 0) return CR_BATCH_FILE_BAD;
    if (memcmp(check.bytes, bytes + reader.position, CR_BATCH_CHECK_BYTES) != 0)
        return CR_BATCH_FILE_BAD;
    if (version > CR_BATCH_VERSION) return CR_BATCH_FILE_NEWER;
    cr_batch_file_write(&id, number, expected);
    if (memcmp(expected, bytes, sizeof expected) != 0) return CR_BATCH_FILE_BAD;
    return cr_hash_equal(&id, genesis_id) ? CR_BATCH_FILE_VALID : CR_BATCH_FILE_OTHER;
}
