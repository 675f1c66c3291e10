/* SPDX-License-Identifier: Apache-2.0 */
#include "age/age.h"

#include <openssl/evp.h>

#include "wire/cursor.h"

#define STANZA_BEGIN         CR_AGE_INTRO "-> mlkem768x25519 "
#define MAC_BEGIN            "--- "
#define BASE64_DIGITS(count) ((4 * (count) + 2) / 3)

enum {
    NONCE_BYTES = CR_AGE_ADDED_BYTES - CR_AGE_HEADER_BYTES - CR_CIPHER_TAG_BYTES,
    /* The MAC covers the header up to the dashes of its last line. */
    AUTHENTICATED_BYTES = CR_AGE_HEADER_BYTES - BASE64_DIGITS(CR_HASH_BYTES) - 2,
    LINE_BYTES_MAX = BASE64_DIGITS(CR_AGE_SHARE_BYTES) + 4,
};

static const uint8_t last_chunk_nonce[CR_CIPHER_NONCE_BYTES] = {[CR_CIPHER_NONCE_BYTES - 1] = 1};

/* ---- the header: three lines, each a fixed text and base64 without padding ---- */

static void write_line(struct cr_writer *out, const char *begin, const uint8_t *bytes, size_t count)
{
    uint8_t digits[LINE_BYTES_MAX];
    (void)EVP_EncodeBlock(digits, bytes, (int)count);
    cr_write_bytes(out, begin, strlen(begin));
    cr_write_bytes(out, digits, BASE64_DIGITS(count));
    cr_write_bytes(out, "\n", 1);
}

static void write_header(const struct cr_age_stanza *stanza, const struct cr_hash *mac,
                         uint8_t header[CR_AGE_HEADER_BYTES])
{
    struct cr_writer out = cr_writer_of(header, CR_AGE_HEADER_BYTES);
    write_line(&out, STANZA_BEGIN, stanza->share, sizeof stanza->share);
    write_line(&out, "", stanza->wrapped, sizeof stanza->wrapped);
    write_line(&out, MAC_BEGIN, mac->bytes, sizeof mac->bytes);
    CR_ASSERT(out.position == CR_AGE_HEADER_BYTES);
}

/* It takes the digits from their place, and checks nothing. Returns the next line. */
static const uint8_t *read_line(const uint8_t *line, const char *begin, uint8_t *out, size_t count)
{
    uint8_t padded[LINE_BYTES_MAX], bytes[LINE_BYTES_MAX] = {0};
    const size_t digits = BASE64_DIGITS(count);
    memcpy(padded, line + strlen(begin), digits);
    memset(padded + digits, 'A', 3);
    (void)EVP_DecodeBlock(bytes, padded, (int)((digits + 3) / 4 * 4));
    memcpy(out, bytes, count);
    return line + strlen(begin) + digits + 1;
}

/* A header is right if writing it again gives the same bytes. */
bool cr_age_read(const uint8_t *bytes, size_t count, struct cr_age_file *out)
{
    uint8_t again[CR_AGE_HEADER_BYTES];
    if (count < CR_AGE_ADDED_BYTES || count - CR_AGE_ADDED_BYTES > CR_AGE_PLAIN_BYTES_MAX)
        return false;
    out->bytes = bytes;
    out->plain_bytes = count - CR_AGE_ADDED_BYTES;
    const uint8_t *line = read_line(bytes, STANZA_BEGIN, out->stanza.share, CR_AGE_SHARE_BYTES);
    line = read_line(line, "", out->stanza.wrapped, sizeof out->stanza.wrapped);
    (void)read_line(line, MAC_BEGIN, out->mac.bytes, sizeof out->mac.bytes);
    write_header(&out->stanza, &out->mac, again);
    return memcmp(bytes, again, sizeof again) == 0;
}

/* ---- the keys that follow from the file key ---- */

static struct cr_hash derive(const struct cr_age_file_key *key, const uint8_t salt[NONCE_BYTES],
                             const char *purpose)
{
    struct cr_hash secret = cr_cipher_hmac(salt, NONCE_BYTES, key->bytes, sizeof key->bytes);
    const struct cr_hash derived = cr_cipher_expand(&secret, purpose, strlen(purpose));
    cr_cipher_wipe(&secret, sizeof secret);
    return derived;
}

static struct cr_hash authenticate(const struct cr_age_file_key *key, const uint8_t *header)
{
    static const uint8_t no_salt[NONCE_BYTES]; /* HMAC pads its key with zeros */
    struct cr_hash mac_key = derive(key, no_salt, "header");
    const struct cr_hash mac =
        cr_cipher_hmac(mac_key.bytes, sizeof mac_key.bytes, header, AUTHENTICATED_BYTES);
    cr_cipher_wipe(&mac_key, sizeof mac_key);
    return mac;
}

bool cr_age_encrypt(const struct cr_age_recipient *recipient, const uint8_t *plain, size_t count,
                    uint8_t *out)
{
    struct cr_age_nonce nonce;
    cr_cipher_random(&nonce, sizeof nonce);
    return cr_age_encrypt_with(recipient, &nonce, plain, count, out);
}

bool cr_age_encrypt_with(const struct cr_age_recipient *recipient,
                         const struct cr_age_nonce *chosen, const uint8_t *plain, size_t count,
                         uint8_t *out)
{
    struct cr_age_file_key key;
    struct cr_age_stanza stanza;
    struct cr_hash mac = {{0}};
    uint8_t *nonce = out + CR_AGE_HEADER_BYTES;
    CR_ASSERT(count <= CR_AGE_PLAIN_BYTES_MAX);
    cr_cipher_random(&key, sizeof key);
    if (!cr_age_wrap(recipient, &key, &stanza)) return false;
    write_header(&stanza, &mac, out);
    mac = authenticate(&key, out);
    write_header(&stanza, &mac, out);

    memcpy(nonce, chosen->bytes, NONCE_BYTES);
    struct cr_hash payload_key = derive(&key, nonce, "payload");
    cr_cipher_encrypt(&payload_key, last_chunk_nonce, plain, count, nonce + NONCE_BYTES);
    cr_cipher_wipe(&payload_key, sizeof payload_key);
    cr_cipher_wipe(&key, sizeof key);
    return true;
}

bool cr_age_decrypt(const struct cr_age_file *file, const struct cr_age_file_key *key, uint8_t *out)
{
    const uint8_t *nonce = file->bytes + CR_AGE_HEADER_BYTES;
    const struct cr_hash mac = authenticate(key, file->bytes);
    if (CRYPTO_memcmp(mac.bytes, file->mac.bytes, sizeof mac.bytes) != 0) return false;
    struct cr_hash payload_key = derive(key, nonce, "payload");
    const bool is_valid = cr_cipher_decrypt(&payload_key, last_chunk_nonce, nonce + NONCE_BYTES,
                                            file->plain_bytes, out);
    cr_cipher_wipe(&payload_key, sizeof payload_key);
    return is_valid;
}
