/* SPDX-License-Identifier: Apache-2.0 */
#include "client/sign.h"

#include <stdlib.h>
#include <string.h>

#include "client/credentials.h"
#include "json/tx_file.h"

struct cr_client_key {
    struct cr_secret_key *secret;
    struct cr_public_key public;
    struct cr_hash account;
};

enum cr_err cr_client_key_load(const char *path, struct cr_client_key **out, char why[CR_WHY_BYTES])
{
    struct cr_client_key *key = malloc(sizeof *key);
    cr_credentials_start_crypto();
    const enum cr_err err = key ? cr_secret_key_load(path, &key->secret) : CR_ERR_FULL;
    *out = err == CR_OK ? key : NULL;
    if (err != CR_OK) {
        free(key);
        return cr_client_fail(
            why, err, "%s: %s; a key is a file of 'creto key new', of this user and with mode 0600",
            path, cr_err_text(err));
    }
    cr_secret_key_public(key->secret, &key->public);
    key->account = cr_public_key_account(&key->public);
    return CR_OK;
}

void cr_client_key_free(struct cr_client_key *key)
{
    if (key) cr_secret_key_free(key->secret);
    free(key);
}

enum cr_err cr_sign_built(const struct cr_secret_key *key, enum cr_alg alg,
                          struct cr_tx_builder *builder, size_t *count, char why[CR_WHY_BYTES])
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes = 0;
    struct cr_hash id;
    enum cr_err err = cr_tx_end(builder, &id);
    if (err != CR_OK)
        return cr_client_fail(why, err, "the transaction cannot be encoded: %s", cr_err_text(err));
    err = cr_sign(key, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, id.bytes,
                  sizeof id.bytes, signature, &signature_bytes);
    if (err != CR_OK) return cr_client_fail(why, err, "cannot sign: %s", cr_err_text(err));
    *count = cr_tx_sign_with(builder, alg, signature, signature_bytes);
    if (*count > 0) return CR_OK;
    return cr_client_fail(why, CR_ERR_TOO_BIG,
                          "with its signature the transaction exceeds %d KiB; split it",
                          CR_TX_BYTES_MAX / 1024);
}

static bool read_id(const char *word, struct cr_hash *out)
{
    return cr_hex_decode(word, strlen(word), out->bytes, CR_HASH_BYTES) == CR_OK;
}

static enum cr_err build(const struct cr_client_key *key, struct cr_tx *fields,
                         const char *operations, struct cr_bytes *out, char why[CR_WHY_BYTES])
{
    struct cr_tx_file_failure failure;
    struct cr_tx_file file = {0};
    struct cr_tx_builder builder;
    json_t *root = cr_tx_file_parse(operations, strlen(operations), read_id, &failure);
    enum cr_err err = root ? cr_tx_file_read(root, &file, &failure) : CR_ERR_MALFORMED;
    fields->flags = file.independent ? CR_TX_INDEPENDENT : 0;
    cr_tx_begin(&builder, out->bytes, CR_TX_BYTES_MAX, fields);
    if (err == CR_OK) err = cr_tx_file_add(&file, &key->public, &builder, &failure);
    json_decref(root);
    if (err != CR_OK) return cr_client_fail(why, err, "%s", failure.text);
    return cr_sign_built(key->secret, key->public.alg, &builder, &out->count, why);
}

enum cr_err cr_client_sign(const struct cr_client_key *key, const struct cr_terms *terms,
                           const char *operations, struct cr_bytes *out, char why[CR_WHY_BYTES])
{
    struct cr_tx fields = {.account = key->account,
                           .valid_until_commit = terms->valid_until_commit};
    *out = (struct cr_bytes){0};
    if (terms->account && !read_id(terms->account, &fields.account))
        return cr_client_fail(why, CR_ERR_MALFORMED, "an account is 64 hexadecimal digits");
    memcpy(fields.chain, terms->genesis_id, sizeof fields.chain);
    cr_tls_random(fields.client_id, sizeof fields.client_id);
    struct cr_bytes built = {.bytes = malloc(CR_TX_BYTES_MAX)};
    if (!built.bytes) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    const uint8_t *bytes = built.bytes;
    const enum cr_err err = build(key, &fields, operations, &built, why);
    if (built.count > 0) out->bytes = malloc(built.count);
    if (out->bytes) memcpy(out->bytes, bytes, out->count = built.count);
    free(built.bytes);
    return err != CR_OK || out->bytes ? err : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}
