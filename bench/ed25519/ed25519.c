/* SPDX-License-Identifier: Apache-2.0 */
/* What do post-quantum signatures cost? `tools/build ed25519 creto` links this file into the
 * program, which then signs and verifies with libsodium's Ed25519. Signatures have 64 bytes and
 * public keys 32 (base/limits.h), under the names and numbers of ML-DSA-44 and ML-DSA-65.
 *
 * NOT SECURE, for benchmarks only. Key files and TLS handshakes stay ML-DSA, and a peer must get
 * from a certificate to the 32 bytes in the genesis. So the Ed25519 seed is the beginning of the
 * ML-DSA *public* key.
 *
 * Neither this program nor the product reads a genesis of the other: the keys differ in length. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "crypto/keys.h"
#include "crypto/openssl.h"
#include "crypto/verifier.h"
#include "wire/cursor.h"

/* The names are the linker's (option --wrap). */
/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming) */
__typeof__(EVP_PKEY_get_raw_public_key) __real_EVP_PKEY_get_raw_public_key,
    __wrap_EVP_PKEY_get_raw_public_key;
__typeof__(cr_sign) __wrap_cr_sign;
__typeof__(cr_verifier_start) __wrap_cr_verifier_start;
__typeof__(cr_command_find) __real_cr_command_find, __wrap_cr_command_find;
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming) */

enum { SIGNED_BYTES_MAX = 2048 }; /* a context, and a digest or a checkpoint */

/* ---- keys and signing ---- */

static bool find_seed(const EVP_PKEY *key, uint8_t seed[crypto_sign_SEEDBYTES])
{
    uint8_t bytes[CR_KEY_BYTES_MAX];
    size_t count = sizeof bytes;
    if (__real_EVP_PKEY_get_raw_public_key(key, bytes, &count) != 1) return false;
    memcpy(seed, bytes, crypto_sign_SEEDBYTES);
    return true;
}

int __wrap_EVP_PKEY_get_raw_public_key(const EVP_PKEY *key, uint8_t *out, size_t *count)
{
    uint8_t seed[crypto_sign_SEEDBYTES], secret[crypto_sign_SECRETKEYBYTES];
    if (*count < crypto_sign_PUBLICKEYBYTES || !find_seed(key, seed)) return 0;
    *count = crypto_sign_PUBLICKEYBYTES;
    return crypto_sign_seed_keypair(out, secret, seed) == 0;
}

/* Ed25519 has no context, so it goes in front of the message, as in FIPS 204. */
static size_t join_message(const uint8_t *context, size_t context_bytes, const uint8_t *message,
                           size_t message_bytes, uint8_t out[SIGNED_BYTES_MAX])
{
    struct cr_writer writer = cr_writer_of(out, SIGNED_BYTES_MAX);
    cr_write_le(&writer, context_bytes, 1);
    cr_write_bytes(&writer, context, context_bytes);
    cr_write_bytes(&writer, message, message_bytes);
    return writer.position;
}

/* The product verifies each signature that it makes. Users of Ed25519 do not, so neither does
 * this. */
enum cr_err __wrap_cr_sign(const struct cr_secret_key *key, const uint8_t *context,
                           size_t context_bytes, const uint8_t *message, size_t message_bytes,
                           uint8_t *signature, size_t *signature_bytes)
{
    uint8_t secret[crypto_sign_SECRETKEYBYTES], joined[SIGNED_BYTES_MAX];
    if (!find_seed(key->key, secret)) return CR_ERR_CRYPTO;
    memcpy(secret + crypto_sign_SEEDBYTES, key->public.bytes, crypto_sign_PUBLICKEYBYTES);
    const size_t count = join_message(context, context_bytes, message, message_bytes, joined);
    if (crypto_sign_detached(signature, NULL, joined, count, secret) != 0) return CR_ERR_CRYPTO;
    *signature_bytes = crypto_sign_BYTES;
    return CR_OK;
}

/* ---- verifying: libsodium has neither prepared keys nor batches ---- */

struct cr_prepared_key {
    uint8_t bytes[crypto_sign_PUBLICKEYBYTES];
};

static struct cr_prepared_key *prepare(const struct cr_public_key *key)
{
    if (cr_alg_key_bytes(key->alg) == 0) return NULL;
    struct cr_prepared_key *made = malloc(sizeof *made);
    CR_ASSERT(made != NULL);
    memcpy(made->bytes, key->bytes, sizeof made->bytes);
    return made;
}

static void forget(struct cr_prepared_key *key)
{
    free(key);
}

static bool is_valid(const struct cr_verify_item *item)
{
    uint8_t joined[SIGNED_BYTES_MAX];
    if (!item->key || item->signature_bytes != crypto_sign_BYTES) return false;
    const size_t count = join_message(item->context, item->context_bytes, item->message,
                                      item->message_bytes, joined);
    return crypto_sign_verify_detached(item->signature, joined, count, item->key->bytes) == 0;
}

static void verify(struct cr_verify_item *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        items[i].valid = is_valid(&items[i]);
}

const struct cr_verifier *__wrap_cr_verifier_start(const char *name)
{
    static const struct cr_verifier verifier = {
        .name = "ed25519", .lanes = 1, .prepare = prepare, .forget = forget, .verify = verify};
    (void)name;
    CR_ASSERT(sodium_init() >= 0);
    return &verifier;
}

/* ---- commands ---- */

static int run_version(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    const struct cr_option list[] = {CR_OPT_JSON(&json)};
    const int code = cr_options_read(command, words, word, list, 1, NULL);
    if (code >= 0) return code;
    if (json) {
        cr_cli_print_json(json_pack("{s:s,s:s,s:s}", "version", CR_VERSION, "compiler", __VERSION__,
                                    "libsodium", sodium_version_string()));
    } else {
        printf(
            "creto %s\nNOT SECURE, for benchmarks only: signatures are Ed25519, by libsodium %s\n",
            CR_VERSION, sodium_version_string());
    }
    return CR_EXIT_OK;
}

/* With this definition the linker leaves out cli/version.c. */
const struct cr_command cr_version_commands[] = {
    {"version", "", run_version, "Print the version", "  $ creto version --json\n", "--version"},
    {0},
};

/* Other commands could change the keys or the guard of a real node without reading its genesis. */
const struct cr_command *__wrap_cr_command_find(const char *first, const char *second)
{
    static const char *const allowed[] = {"localnet", "init",   "genesis new", "key new",
                                          "start",    "status", "bench",       "version"};
    const struct cr_command *command = __real_cr_command_find(first, second);
    if (!command) return NULL;
    for (size_t i = 0; i < CR_COUNT_OF(allowed); i++) {
        if (strncmp(command->name, allowed[i], strlen(allowed[i])) == 0) return command;
    }
    exit(cr_cli_fail(CR_EXIT_USAGE, "this build with Ed25519 is for benchmarks only"));
}
