/* SPDX-License-Identifier: Apache-2.0 */
#include "keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/hash.h"
#include "crypto/pkcs11_key.h"
#include "disk.h"
#include "node/signer/consensus_key.h"
#include "sockets.h"
#include "threads.h"

struct cr_secret_key cr_stub_key(enum cr_key_role role, uint32_t number)
{
    return (struct cr_secret_key){{.alg = role == CR_ROLE_CLIENT ? CR_ALG_MLDSA44 : CR_ALG_MLDSA65,
                                   .bytes = {(uint8_t)number, (uint8_t)role}}};
}

static struct cr_hash hash_signed(const struct cr_public_key *key, const uint8_t *message,
                                  size_t count)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, key->bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, message, count);
    return cr_hasher_end(&hasher);
}

static void write_reference(struct cr_memory_disk *disk, const struct cr_public_key *public)
{
    struct cr_consensus_key *key = cr_consensus_key_at(CR_SIGNER_PATH, public);
    json_t *json = cr_consensus_key_reference(key);
    char *text = json_dumps(json, JSON_COMPACT);
    cr_disk_write(disk, "keys/consensus.key", text, strlen(text));
    free(text);
    json_decref(json);
    cr_consensus_key_free(key);
}

void cr_stub_keys_write_signer(struct cr_memory_disk *disk, uint32_t number)
{
    const struct cr_secret_key key = cr_stub_key(CR_ROLE_CONSENSUS, number);
    const struct cr_hash account = cr_public_key_account(&key.public);
    char id[2 * CR_HASH_BYTES + 1], path[100];
    cr_hex_encode(account.bytes, CR_HASH_BYTES, id);
    snprintf(path, sizeof path, CR_SIGNER_FOLDER "/%s.key", id);
    cr_disk_write(disk, path, key.public.bytes, CR_HASH_BYTES);
}

void cr_stub_keys_write(struct cr_memory_disk *disk, uint32_t number)
{
    const struct cr_secret_key consensus = cr_stub_key(CR_ROLE_CONSENSUS, number);
    const struct cr_secret_key transport = cr_stub_key(CR_ROLE_TRANSPORT, number);
    if (cr_world.setup.signers >> number & 1)
        write_reference(disk, &consensus.public);
    else
        cr_disk_write(disk, "keys/consensus.key", consensus.public.bytes, CR_HASH_BYTES);
    cr_disk_write(disk, "keys/transport.key", transport.public.bytes, CR_HASH_BYTES);
}

static enum cr_err load_key(const char *path, struct cr_secret_key **out)
{
    const struct cr_process *process = cr_threads_process();
    const struct cr_secret_key key =
        cr_stub_key(strstr(path, "transport") ? CR_ROLE_TRANSPORT : CR_ROLE_CONSENSUS,
                    cr_node_of(process->machine));
    const struct cr_contents file = cr_disk_read(process->disk, path);
    if (!file.bytes) return CR_ERR_NOT_FOUND;
    const bool is_intact =
        file.count == CR_HASH_BYTES && memcmp(file.bytes, key.public.bytes, file.count) == 0;
    free(file.bytes);
    if (!is_intact) return CR_ERR_MALFORMED;
    *out = memcpy(cr_world_take(sizeof key), &key, sizeof key);
    return CR_OK;
}
CR_REPLACE(cr_secret_key_load, load_key);

static enum cr_err unlock_key(const char *path, void (*ask)(void), struct cr_secret_key **out)
{
    (void)ask;
    return load_key(path, out);
}
CR_REPLACE(cr_secret_key_unlock, unlock_key);

static enum cr_err derive_key(const struct cr_secret_key *from, const struct cr_hash *purpose,
                              struct cr_hash *seed)
{
    *seed = hash_signed(&from->public, purpose->bytes, sizeof *purpose);
    return CR_OK;
}
CR_REPLACE(cr_secret_key_derive, derive_key);

static enum cr_err make_key(enum cr_alg alg, const uint8_t seed[32], struct cr_secret_key **out)
{
    *out = cr_world_take(sizeof **out);
    **out = (struct cr_secret_key){{.alg = alg}};
    memcpy((*out)->public.bytes, seed, CR_HASH_BYTES);
    return CR_OK;
}
CR_REPLACE(cr_secret_key_from_seed, make_key);

static const struct cr_pkcs11_file *find_no_token(const struct cr_secret_key *key)
{
    (void)key;
    return NULL;
}
CR_REPLACE(cr_pkcs11_file_of, find_no_token);

static void free_key(struct cr_secret_key *key)
{
    free(key);
}
CR_REPLACE(cr_secret_key_free, free_key);

static void get_public_key(const struct cr_secret_key *key, struct cr_public_key *out)
{
    *out = key->public;
}
CR_REPLACE(cr_secret_key_public, get_public_key);

static enum cr_err sign_message(const struct cr_secret_key *key, const uint8_t *context,
                                size_t context_bytes, const uint8_t *message, size_t message_bytes,
                                uint8_t *signature, size_t *signature_bytes)
{
    const struct cr_hash hash = hash_signed(&key->public, message, message_bytes);
    (void)context, (void)context_bytes;
    *signature_bytes = cr_alg_sig_bytes(key->public.alg);
    memset(signature, 0, *signature_bytes);
    memcpy(signature, &hash, sizeof hash);
    return CR_OK;
}
CR_REPLACE(cr_sign, sign_message);

static struct cr_prepared_key *prepare_key(const struct cr_public_key *key)
{
    return memcpy(cr_world_take(sizeof *key), key, sizeof *key);
}

static void forget_key(struct cr_prepared_key *key)
{
    free(key);
}

static void verify_items(struct cr_verify_item *items, uint32_t count)
{
    for (struct cr_verify_item *item = items; item < items + count; item++) {
        const struct cr_public_key *key = (const void *)item->key;
        item->valid = false;
        if (!key || item->signature_bytes != cr_alg_sig_bytes(key->alg)) continue;
        const struct cr_hash hash = hash_signed(key, item->message, item->message_bytes);
        item->valid =
            memcmp(item->signature, &hash, sizeof hash) == 0 &&
            cr_is_zero(item->signature + sizeof hash, item->signature_bytes - sizeof hash);
    }
}

const struct cr_verifier cr_stub_verifier = {.name = "stub",
                                             .lanes = 1,
                                             .prepare = prepare_key,
                                             .forget = forget_key,
                                             .verify = verify_items};
