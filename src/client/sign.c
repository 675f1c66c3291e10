/* SPDX-License-Identifier: Apache-2.0 */
#include "client/sign.h"

#include <stdlib.h>
#include <string.h>

#include "client/credentials.h"
#include "crypto/pkcs11_key.h"

struct cr_client_key *cr_client_key_of(struct cr_secret_key *secret)
{
    struct cr_client_key *key = malloc(sizeof *key);
    if (key == NULL) {
        cr_secret_key_free(secret);
        return NULL;
    }
    key->secret = secret;
    cr_secret_key_public(secret, &key->public);
    key->account = cr_public_key_account(&key->public);
    return key;
}

enum cr_err cr_client_key_load(const char *path, struct cr_client_key **out, char why[CR_WHY_BYTES])
{
    struct cr_secret_key *secret;
    cr_credentials_start_crypto();
    enum cr_err err = cr_secret_key_load(path, &secret);
    *out = err == CR_OK ? cr_client_key_of(secret) : NULL;
    if (*out != NULL) return CR_OK;
    if (err == CR_OK) err = CR_ERR_FULL;
    const char *fault = cr_pkcs11_file_fault(err);
    if (fault) return cr_client_fail(why, err, "%s: %s", path, fault);
    return cr_client_fail(
        why, err,
        "%s: %s; expected a key file from 'creto key new', owned by this user and with mode 0600",
        path, cr_err_text(err));
}

enum cr_err cr_client_key_login(struct cr_client_key *key, const char *pin, char why[CR_WHY_BYTES])
{
    const enum cr_err err =
        cr_pkcs11_file_of(key->secret) ? cr_pkcs11_login(key->secret, pin) : CR_OK;
    if (err == CR_OK) return CR_OK;
    return cr_client_fail(why, err, "%s", cr_secret_key_why(key->secret, err));
}

void cr_client_key_free(struct cr_client_key *key)
{
    if (key) cr_secret_key_free(key->secret);
    free(key);
}

enum cr_err cr_sign_end(struct cr_tx_builder *builder, struct cr_hash *id, char why[CR_WHY_BYTES])
{
    const enum cr_err err = cr_tx_end(builder, id);
    if (err == CR_OK) return CR_OK;
    return cr_client_fail(why, err, "the transaction cannot be encoded: %s", cr_err_text(err));
}

enum cr_err cr_sign_append(struct cr_tx_builder *builder, enum cr_alg alg, const uint8_t *signature,
                           size_t *count, char why[CR_WHY_BYTES])
{
    *count = cr_tx_sign_with(builder, alg, signature, cr_alg_sig_bytes(alg));
    if (*count > 0) return CR_OK;
    return cr_client_fail(why, CR_ERR_TOO_BIG,
                          "with its signature the transaction exceeds %d KiB; split it",
                          CR_TX_BYTES_MAX / 1024);
}

enum cr_err cr_sign_built(const struct cr_secret_key *key, enum cr_alg alg,
                          struct cr_tx_builder *builder, size_t *count, char why[CR_WHY_BYTES])
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes = 0;
    struct cr_hash id;
    enum cr_err err = cr_sign_end(builder, &id, why);
    if (err != CR_OK) return err;
    err = cr_sign(key, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES, id.bytes,
                  sizeof id.bytes, signature, &signature_bytes);
    if (err != CR_OK)
        return cr_client_fail(why, err, "cannot sign: %s", cr_secret_key_why(key, err));
    CR_ASSERT(signature_bytes == cr_alg_sig_bytes(alg));
    return cr_sign_append(builder, alg, signature, count, why);
}

struct cr_tx_builder cr_sign_rebuild(const struct cr_tx *tx, uint8_t bytes[CR_TX_BYTES_MAX])
{
    struct cr_tx_builder builder;
    struct cr_op op;
    cr_tx_begin(&builder, bytes, CR_TX_BYTES_MAX, tx);
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        cr_tx_add(&builder, &op);
    return builder;
}

enum cr_err cr_sign_decode_rebuilt(const struct cr_tx_builder *builder, const struct cr_hash *id,
                                   struct cr_tx *out, char why[CR_WHY_BYTES])
{
    if (cr_tx_decode(builder->bytes, builder->bytes_count, out) == CR_OK &&
        cr_hash_equal(&out->id, id))
        return CR_OK;
    return cr_client_fail(why, CR_ERR_CORRUPT, "the stored transaction cannot be signed again");
}

enum cr_err cr_sign_again(const struct cr_secret_key *key, enum cr_alg alg, const struct cr_tx *tx,
                          uint8_t bytes[CR_TX_BYTES_MAX], struct cr_tx *out, char why[CR_WHY_BYTES])
{
    struct cr_tx_builder builder = cr_sign_rebuild(tx, bytes);
    size_t count = 0;
    const enum cr_err err = cr_sign_built(key, alg, &builder, &count, why);
    return err == CR_OK ? cr_sign_decode_rebuilt(&builder, &tx->id, out, why) : err;
}

bool cr_sign_hash_operations(const struct cr_tx_file *file, const struct cr_public_key *signer,
                             uint8_t scratch[CR_TX_BYTES_MAX], struct cr_hash *out)
{
    struct cr_tx_builder builder;
    struct cr_tx_file_failure failure;
    const struct cr_tx fields = {.flags = file->independent ? CR_TX_INDEPENDENT : 0};
    cr_tx_begin(&builder, scratch, CR_TX_BYTES_MAX, &fields);
    if (cr_tx_file_add(file, signer, &builder, &failure) != CR_OK) return false;
    *out = cr_hash_of(scratch, builder.bytes_count);
    return true;
}

static bool read_id(const char *word, struct cr_hash *out)
{
    return cr_hex_decode(word, strlen(word), out->bytes, CR_HASH_BYTES) == CR_OK;
}

enum cr_err cr_client_key_set_account(struct cr_client_key *key, const char *account,
                                      char why[CR_WHY_BYTES])
{
    struct cr_hash id;
    if (!read_id(account, &id))
        return cr_client_fail(why, CR_ERR_MALFORMED, "an account is 64 hexadecimal digits");
    key->account = id;
    return CR_OK;
}

enum cr_err cr_sign_fields(const struct cr_client_key *key, const struct cr_terms *terms,
                           struct cr_tx *out, char why[CR_WHY_BYTES])
{
    *out = (struct cr_tx){.account = key->account, .valid_until_commit = terms->valid_until_commit};
    if (terms->account && !read_id(terms->account, &out->account))
        return cr_client_fail(why, CR_ERR_MALFORMED, "an account is 64 hexadecimal digits");
    memcpy(out->chain, terms->genesis_id, sizeof out->chain);
    cr_tls_random(out->client_id, sizeof out->client_id);
    return CR_OK;
}

enum cr_err cr_sign_parse(const char *operations, json_t **root, struct cr_tx_file *file,
                          char why[CR_WHY_BYTES])
{
    struct cr_tx_file_failure failure;
    *root = cr_tx_file_parse(operations, strlen(operations), read_id, &failure);
    const enum cr_err err = *root ? cr_tx_file_read(*root, file, &failure) : CR_ERR_MALFORMED;
    return err == CR_OK ? CR_OK : cr_client_fail(why, err, "%s", failure.text);
}

/* Sets the flags of `fields`, and signs. out->bytes has room for CR_TX_BYTES_MAX. */
static enum cr_err sign_text(const struct cr_client_key *key, struct cr_tx *fields,
                             const char *operations, struct cr_bytes *out, char why[CR_WHY_BYTES])
{
    struct cr_tx_file_failure failure;
    struct cr_tx_file file = {0};
    struct cr_tx_builder builder;
    json_t *root;
    enum cr_err err = cr_sign_parse(operations, &root, &file, why);
    if (err == CR_OK) {
        fields->flags = file.independent ? CR_TX_INDEPENDENT : 0;
        cr_tx_begin(&builder, out->bytes, CR_TX_BYTES_MAX, fields);
        err = cr_tx_file_add(&file, &key->public, &builder, &failure);
        if (err != CR_OK) err = cr_client_fail(why, err, "%s", failure.text);
    }
    json_decref(root);
    if (err != CR_OK) return err;
    return cr_sign_built(key->secret, key->public.alg, &builder, &out->count, why);
}

enum cr_err cr_client_sign(const struct cr_client_key *key, const struct cr_terms *terms,
                           const char *operations, struct cr_bytes *out, char why[CR_WHY_BYTES])
{
    struct cr_tx fields;
    *out = (struct cr_bytes){0};
    enum cr_err err = cr_sign_fields(key, terms, &fields, why);
    if (err != CR_OK) return err;
    struct cr_bytes built = {.bytes = malloc(CR_TX_BYTES_MAX)};
    if (!built.bytes) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    const uint8_t *bytes = built.bytes;
    err = sign_text(key, &fields, operations, &built, why);
    if (built.count > 0) out->bytes = malloc(built.count);
    if (out->bytes) memcpy(out->bytes, bytes, out->count = built.count);
    free(built.bytes);
    return err != CR_OK || out->bytes ? err : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}
