/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/record.h"

#include <string.h>

#include "store/files.h"
#include "wire/cursor.h"

static const char segment_magic[8] = {'C', 'R', 'E', 'T', 'O', 'L', 'O', 'G'};
static const char record_tag[8] = {'C', 'R', 'R', 'E', 'C', 'O', 'R', 'D'};

enum { SEGMENT_CHECKSUM_AT = CR_SEGMENT_HEADER_BYTES - CR_RECORD_CHECKSUM_BYTES };
enum { SALT_BYTES = 4, SEGMENT_SALT_AT = SEGMENT_CHECKSUM_AT - SALT_BYTES };

void cr_segment_header_encode(const struct cr_segment_header *header,
                              uint8_t bytes[CR_SEGMENT_HEADER_BYTES])
{
    struct cr_writer writer = cr_writer_of(bytes, CR_SEGMENT_HEADER_BYTES);
    cr_write_bytes(&writer, segment_magic, sizeof segment_magic);
    cr_write_le(&writer, header->version, 4);
    cr_write_le(&writer, header->index, 4);
    cr_write_hash(&writer, &header->genesis_id);
    cr_write_le(&writer, header->first_sequence, 8);
    cr_write_le(&writer, header->segment_bytes, 4);
    cr_write_le(&writer, header->salt, SALT_BYTES);
    CR_ASSERT(writer.position == SEGMENT_CHECKSUM_AT);
    const struct cr_hash hash = cr_hash_of(bytes, SEGMENT_CHECKSUM_AT);
    cr_write_bytes(&writer, hash.bytes, CR_RECORD_CHECKSUM_BYTES);
}

/* Whether the checksum is right for the version that goes with the salt. */
static bool has_our_checksum(const uint8_t bytes[CR_SEGMENT_HEADER_BYTES])
{
    uint8_t ours[SEGMENT_CHECKSUM_AT];
    memcpy(ours, bytes, sizeof ours);
    const uint32_t salt = (uint32_t)cr_load_le(bytes + SEGMENT_SALT_AT, SALT_BYTES);
    cr_store_le(ours + sizeof segment_magic, cr_segment_version(salt), 4);
    const struct cr_hash hash = cr_hash_of(ours, sizeof ours);
    return memcmp(hash.bytes, bytes + SEGMENT_CHECKSUM_AT, CR_RECORD_CHECKSUM_BYTES) == 0;
}

enum cr_segment_form cr_segment_header_decode(const uint8_t bytes[CR_SEGMENT_HEADER_BYTES],
                                              struct cr_segment_header *out)
{
    if (cr_is_zero(bytes, CR_SEGMENT_HEADER_BYTES)) return CR_SEGMENT_EMPTY;
    if (memcmp(bytes, segment_magic, sizeof segment_magic) != 0) return CR_SEGMENT_BAD;

    struct cr_reader reader = cr_reader_of(bytes, CR_SEGMENT_HEADER_BYTES);
    (void)cr_read_bytes(&reader, sizeof segment_magic); /* compared above */
    struct cr_segment_header header = {.version = (uint32_t)cr_read_le(&reader, 4)};
    if (header.version > CR_LOG_VERSION && !has_our_checksum(bytes)) { /* it may lie elsewhere */
        *out = header;
        return CR_SEGMENT_NEWER;
    }
    header.index = (uint32_t)cr_read_le(&reader, 4);
    header.genesis_id = cr_read_hash(&reader);
    header.first_sequence = cr_read_le(&reader, 8);
    header.segment_bytes = (uint32_t)cr_read_le(&reader, 4);
    header.salt = (uint32_t)cr_read_le(&reader, SALT_BYTES);
    if (header.version != cr_segment_version(header.salt) || !has_our_checksum(bytes))
        return CR_SEGMENT_BAD;
    *out = header;
    return CR_SEGMENT_VALID;
}

struct cr_hasher cr_record_hasher(const struct cr_hash *genesis_id)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, record_tag, sizeof record_tag);
    cr_hasher_add(&hasher, genesis_id->bytes, CR_HASH_BYTES);
    return hasher;
}

static struct cr_hash record_hash(const struct cr_hasher *start,
                                  const struct cr_record_header *header, const uint8_t *body,
                                  const uint8_t *more, size_t more_bytes)
{
    struct cr_hasher hasher __attribute__((uninitialized)); /* by copy */
    uint8_t fields[16];
    cr_store_le(fields, header->sequence, 8);
    cr_store_le(fields + 8, header->bytes, 4);
    cr_store_le(fields + 12, (uint64_t)header->kind, 4);
    cr_hasher_copy(&hasher, start);
    cr_hasher_add(&hasher, fields, sizeof fields);
    cr_hasher_add(&hasher, body, header->bytes - more_bytes);
    if (more_bytes > 0) cr_hasher_add(&hasher, more, more_bytes);
    return cr_hasher_end(&hasher);
}

/* A salted checksum begins with its salt. So a reader that knows where a record begins needs no
 * other bytes, and each record is a copy of the salt. */
static struct cr_hash add_salt(struct cr_hash hash, uint32_t salt)
{
    uint8_t bytes[SALT_BYTES + CR_HASH_BYTES];
    if (salt == 0) return hash;
    cr_store_le(bytes, salt, SALT_BYTES);
    memcpy(bytes + SALT_BYTES, hash.bytes, CR_HASH_BYTES);
    hash = cr_hash_of(bytes, sizeof bytes);
    cr_store_le(hash.bytes, salt, SALT_BYTES);
    return hash;
}

static uint32_t stated_salt(const uint8_t checksum[CR_RECORD_CHECKSUM_BYTES])
{
    return (uint32_t)cr_load_le(checksum, SALT_BYTES);
}

static bool has_checksum(const struct cr_record_header *header, struct cr_hash hash)
{
    return memcmp(hash.bytes, header->checksum, CR_RECORD_CHECKSUM_BYTES) == 0;
}

void cr_record_encode(const struct cr_hasher *hasher, const struct cr_record_header *fields,
                      const uint8_t *body, const uint8_t *more, size_t more_bytes,
                      uint8_t bytes[CR_RECORD_HEADER_BYTES])
{
    CR_ASSERT(more_bytes <= fields->bytes);
    CR_ASSERT(fields->sequence > 0);
    const struct cr_hash hash =
        add_salt(record_hash(hasher, fields, body, more, more_bytes), fields->salt);
    struct cr_writer writer = cr_writer_of(bytes, CR_RECORD_HEADER_BYTES);
    cr_write_bytes(&writer, hash.bytes, CR_RECORD_CHECKSUM_BYTES);
    cr_write_le(&writer, fields->sequence, 8);
    cr_write_le(&writer, fields->bytes, 4);
    cr_write_le(&writer, (uint64_t)fields->kind, 4);
    CR_ASSERT(writer.position == CR_RECORD_HEADER_BYTES);
}

bool cr_record_decode(const uint8_t bytes[CR_RECORD_HEADER_BYTES], struct cr_record_header *out)
{
    struct cr_reader reader = cr_reader_of(bytes, CR_RECORD_HEADER_BYTES);
    struct cr_record_header header = {.sequence = 0};
    memcpy(header.checksum, cr_read_bytes(&reader, CR_RECORD_CHECKSUM_BYTES),
           CR_RECORD_CHECKSUM_BYTES);
    header.sequence = cr_read_le(&reader, 8);
    header.bytes = (uint32_t)cr_read_le(&reader, 4);
    const uint64_t kind = cr_read_le(&reader, 4);
    if (header.sequence == 0) return false;
    if (header.bytes > CR_LOG_RECORD_BYTES_MAX) return false;
    if (kind < CR_LOG_VERTEX || kind > CR_LOG_BLANK) return false;
    header.kind = (enum cr_log_kind)kind;
    *out = header;
    return true;
}

bool cr_record_is_valid(const struct cr_hasher *hasher, const struct cr_record_header *header,
                        const uint8_t *body)
{
    const struct cr_hash hash = record_hash(hasher, header, body, NULL, 0);
    return has_checksum(header, hash) ||
           has_checksum(header, add_salt(hash, stated_salt(header->checksum)));
}

uint32_t cr_record_salt(const struct cr_hasher *hasher, const struct cr_record_header *header,
                        const uint8_t *body)
{
    const bool is_unsalted = has_checksum(header, record_hash(hasher, header, body, NULL, 0));
    return is_unsalted ? 0 : stated_salt(header->checksum);
}

bool cr_record_fits_salt(const uint8_t bytes[CR_RECORD_HEADER_BYTES], uint32_t salt)
{
    return salt == 0 || stated_salt(bytes) == salt;
}
