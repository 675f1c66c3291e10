/* SPDX-License-Identifier: Apache-2.0 */
#include "store/epochs_places.h"

#include "crypto/hash.h"
#include "store/epochs.h"

enum { CHECK_BYTES = 8, FIELDS_BYTES = CR_PLACES_BYTES - CHECK_BYTES };

static const char magic[4] = {'C', 'E', 'P', '1'};

bool cr_epochs_record_fits(const struct cr_epochs_record *record)
{
    if (record->kind == CR_EPOCHS_KEY) return record->bytes == sizeof(struct cr_endorsement);
    return record->bytes > 0 && record->bytes <= CR_EPOCH_CERT_BYTES_MAX;
}

void cr_places_encode(const struct cr_places *places, uint8_t out[CR_PLACES_BYTES])
{
    struct cr_writer writer = cr_writer_of(out, CR_PLACES_BYTES);
    cr_write_bytes(&writer, magic, sizeof magic);
    cr_write_le(&writer, places->file, 8);
    cr_write_le(&writer, places->from, 8);
    cr_write_bytes(&writer, places->last_head, sizeof places->last_head);
    for (uint32_t i = 0; i < CR_PLACES_RECORDS; i++) {
        cr_write_le(&writer, places->records[i].kind, 1);
        cr_write_le(&writer, places->records[i].bytes, 4);
        cr_write_le(&writer, places->records[i].number, 8);
        cr_write_le(&writer, places->records[i].offset, 8);
    }
    CR_ASSERT(writer.position == FIELDS_BYTES);
    cr_write_bytes(&writer, cr_hash_of(out, FIELDS_BYTES).bytes, CHECK_BYTES);
}

bool cr_places_decode(const uint8_t bytes[CR_PLACES_BYTES], struct cr_places *out)
{
    if (memcmp(bytes, magic, sizeof magic) != 0 ||
        memcmp(bytes + FIELDS_BYTES, cr_hash_of(bytes, FIELDS_BYTES).bytes, CHECK_BYTES) != 0)
        return false;
    struct cr_reader in = cr_reader_of(bytes + sizeof magic, FIELDS_BYTES - sizeof magic);
    out->file = cr_read_le(&in, 8);
    uint64_t end = out->from = cr_read_le(&in, 8);
    memcpy(out->last_head, cr_read_bytes(&in, sizeof out->last_head), sizeof out->last_head);
    for (uint32_t i = 0; i < CR_PLACES_RECORDS; i++) {
        struct cr_epochs_record *record = &out->records[i];
        const uint64_t kind = cr_read_le(&in, 1);
        if (kind > CR_EPOCHS_KEY) return false;
        record->kind = (enum cr_epochs_kind)kind;
        record->bytes = (uint32_t)cr_read_le(&in, 4);
        record->number = cr_read_le(&in, 8);
        record->offset = cr_read_le(&in, 8);
        if (!cr_epochs_record_fits(record) || record->offset < end ||
            record->offset > INT64_MAX / 2)
            return false;
        end = cr_epochs_record_end(record);
    }
    return true;
}
