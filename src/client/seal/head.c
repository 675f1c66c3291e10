/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/head.h"

#include "crypto/sha256.h"
#include "wire/cursor.h"

#define TAG "CSH1"

size_t cr_seal_head_encode(const struct cr_seal_head *head, uint8_t out[CR_SEAL_HEAD_BYTES_MAX])
{
    struct cr_writer writer = cr_writer_of(out, CR_SEAL_HEAD_BYTES_MAX);
    cr_write_bytes(&writer, TAG, 4);
    cr_write_le(&writer, head->era, 8);
    cr_write_le(&writer, head->generation, 4);
    cr_write_hash(&writer, &head->previous);
    cr_write_bytes(&writer, head->recipient.bytes, CR_AGE_RECIPIENT_BYTES);
    cr_write_le(&writer, head->readers_count, 1);
    for (uint32_t i = 0; i < head->readers_count; i++) {
        cr_write_hash(&writer, &head->readers[i].account);
        cr_write_hash(&writer, &head->readers[i].key_hash);
        cr_write_le(&writer, head->readers[i].key_version, 8);
    }
    return writer.position;
}

bool cr_seal_head_decode(const uint8_t *bytes, size_t count, struct cr_seal_head *out)
{
    struct cr_reader in = cr_reader_of(bytes, count);
    struct cr_seal_head head = {0};
    const uint8_t *tag = cr_read_bytes(&in, 4);
    head.era = cr_read_le(&in, 8);
    head.generation = (uint32_t)cr_read_le(&in, 4);
    head.previous = cr_read_hash(&in);
    const uint8_t *recipient = cr_read_bytes(&in, CR_AGE_RECIPIENT_BYTES);
    head.readers_count = (uint32_t)cr_read_le(&in, 1);
    if (in.bad || memcmp(tag, TAG, 4) != 0 || head.generation == 0 ||
        (head.generation == 1) != cr_hash_is_zero(&head.previous) || head.readers_count == 0 ||
        head.readers_count > CR_SEAL_READERS_MAX)
        return false;
    memcpy(head.recipient.bytes, recipient, CR_AGE_RECIPIENT_BYTES);
    for (uint32_t i = 0; i < head.readers_count; i++) {
        struct cr_seal_reader *reader = &head.readers[i];
        reader->account = cr_read_hash(&in);
        reader->key_hash = cr_read_hash(&in);
        reader->key_version = cr_read_le(&in, 8);
        if (i > 0 && cr_hash_compare(&head.readers[i - 1].account, &reader->account) >= 0)
            return false;
    }
    if (cr_reader_end(&in) != CR_OK) return false;
    *out = head;
    return true;
}

bool cr_seal_head_equal(const struct cr_seal_head *a, const struct cr_seal_head *b)
{
    uint8_t a_bytes[CR_SEAL_HEAD_BYTES_MAX], b_bytes[CR_SEAL_HEAD_BYTES_MAX];
    const size_t count = cr_seal_head_encode(a, a_bytes);
    return cr_seal_head_encode(b, b_bytes) == count && memcmp(a_bytes, b_bytes, count) == 0;
}

const struct cr_seal_reader *cr_seal_head_find(const struct cr_seal_head *head,
                                               const struct cr_hash *account)
{
    for (uint32_t i = 0; i < head->readers_count; i++)
        if (cr_hash_equal(&head->readers[i].account, account)) return &head->readers[i];
    return NULL;
}

struct cr_seal_link cr_seal_link_of(const struct cr_seal_head *head)
{
    return (struct cr_seal_link){head->previous, cr_seal_key_hash(&head->recipient)};
}

struct cr_hash cr_seal_key_hash(const struct cr_age_recipient *recipient)
{
    return cr_sha256(recipient->bytes, sizeof recipient->bytes);
}

const char *cr_seal_key_name(const struct cr_hash *key_hash, char out[CR_KEY_NAME_BYTES])
{
    cr_hex_encode(key_hash->bytes, CR_KEY_NAME_BYTES / 2, out);
    return out;
}
