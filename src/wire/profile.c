/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/profile.h"

#include <string.h>

static enum cr_err read_text(struct cr_reader *reader, char *out, size_t out_bytes)
{
    const size_t count = (size_t)cr_read_le(reader, 1);
    const uint8_t *text = cr_read_bytes(reader, count);
    if (!text) return CR_ERR_TRUNCATED;
    if (count >= out_bytes) return CR_ERR_TOO_BIG;
    if (memchr(text, 0, count)) return CR_ERR_MALFORMED;
    memcpy(out, text, count);
    out[count] = 0;
    return CR_OK;
}

/* NULL: it is truncated, or has another algorithm. */
static const uint8_t *read_key(struct cr_reader *reader, bool is_long)
{
    if (is_long && cr_read_le(reader, 1) != CR_ALG_MLDSA65) return NULL;
    return cr_read_bytes(reader, CR_MLDSA65_KEY_BYTES);
}

enum cr_err cr_profile_read(struct cr_reader *reader, struct cr_profile *out)
{
    struct cr_profile profile;
    enum cr_err err = read_text(reader, profile.name, sizeof profile.name);
    profile.is_long = err == CR_OK && profile.name[0] == 0;
    if (profile.is_long) err = read_text(reader, profile.name, sizeof profile.name);
    if (err == CR_OK) err = read_text(reader, profile.address, sizeof profile.address);
    if (err != CR_OK) return err;
    profile.consensus_key = read_key(reader, profile.is_long);
    profile.transport_key = read_key(reader, profile.is_long);
    if (reader->bad) return CR_ERR_TRUNCATED;
    const bool keeps_address = profile.is_long && profile.address[0] == 0;
    if (!cr_name_ok(profile.name) || !(keeps_address || cr_address_ok(profile.address)))
        return CR_ERR_MALFORMED;
    if (profile.consensus_key == NULL || profile.transport_key == NULL ||
        memcmp(profile.consensus_key, profile.transport_key, CR_MLDSA65_KEY_BYTES) == 0)
        return CR_ERR_MALFORMED;
    *out = profile;
    return CR_OK;
}

enum cr_err cr_profile_decode(const uint8_t *bytes, size_t count, struct cr_profile *out)
{
    struct cr_profile profile;
    struct cr_reader reader = cr_reader_of(bytes, count);
    enum cr_err err = cr_profile_read(&reader, &profile);
    if (err == CR_OK) err = cr_reader_end(&reader);
    if (err == CR_OK) *out = profile;
    return err;
}

static void write_key(struct cr_writer *writer, const uint8_t *key, bool is_long)
{
    if (is_long) cr_write_le(writer, CR_ALG_MLDSA65, 1);
    cr_write_bytes(writer, key, CR_MLDSA65_KEY_BYTES);
}

uint32_t cr_profile_encode(const struct cr_profile *profile, uint8_t *out)
{
    struct cr_writer writer = cr_writer_of(out, CR_PROFILE_BYTES_MAX);
    if (profile->is_long) cr_write_le(&writer, 0, 1);
    cr_write_le(&writer, strlen(profile->name), 1);
    cr_write_bytes(&writer, profile->name, strlen(profile->name));
    cr_write_le(&writer, strlen(profile->address), 1);
    cr_write_bytes(&writer, profile->address, strlen(profile->address));
    write_key(&writer, profile->consensus_key, profile->is_long);
    write_key(&writer, profile->transport_key, profile->is_long);
    return (uint32_t)writer.position;
}
