/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/keyring.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "crypto/pkcs11_key.h"
#include "node/signer/signed_headers.h"
#include "store/epochs.h"
#include "store/keys/key_folder.h"

static const struct cr_files *const io = &cr_files_system;

struct path {
    char text[CR_KEY_PATH_BYTES];
};

static struct path path_of(const struct cr_keyring *ring, const struct cr_hash *account,
                           const char *kind)
{
    struct path path;
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    (void)snprintf(path.text, sizeof path.text, "%s/%s.%s", ring->folder, id, kind);
    return path;
}

static bool has_account(const struct cr_secret_key *key, const struct cr_hash *account)
{
    struct cr_public_key public;
    cr_secret_key_public(key, &public);
    const struct cr_hash own = cr_public_key_account(&public);
    return cr_hash_equal(&own, account);
}

static struct cr_secret_key *load(const struct cr_keyring *ring, const struct cr_hash *account,
                                  struct cr_store_failure *failure)
{
    const struct path path = path_of(ring, account, "key");
    struct cr_secret_key *key = NULL;
    const enum cr_err err = cr_secret_key_load(path.text, &key);
    if (err == CR_OK && has_account(key, account)) return key;
    cr_secret_key_free(key);
    cr_store_fail(failure, CR_ERR_CONFIG, "'%s' %s", path.text,
                  err == CR_ERR_PERMISSION  ? "needs mode 0600, and the signer as its owner"
                  : err == CR_ERR_SIGNATURE ? "needs its passphrase (--passphrase-file)"
                  : ring->token
                      ? "is missing or damaged: see 'creto signer restore' for a key in the "
                        "hardware module, and else docs/guides/signer.md"
                      : "is missing or damaged: run 'creto key restore "
                        "--replace' and 'creto signer add'");
    return NULL;
}

static enum cr_err fail_damaged(const struct cr_keyring *ring, const struct path *path,
                                struct cr_store_failure *failure)
{
    return cr_store_fail(
        failure, CR_ERR_CORRUPT,
        "'%s' is damaged: stop the signer, and run as its user: creto signer forget %s", path->text,
        ring->folder);
}

/* A key that cannot vote signs nothing: its node would pass epochs whose certificates need it. */
static bool can_vote(const struct cr_keyring *ring, const struct cr_hash *account,
                     struct cr_store_failure *failure)
{
    const struct path path = path_of(ring, account, "epoch");
    if (cr_epochs_read_vote(path.text, &(uint64_t){0}, failure) != CR_ERR_CORRUPT) return true;
    (void)fail_damaged(ring, &path, failure);
    return false;
}

static struct cr_keyring_entry *find(struct cr_keyring *ring, const struct cr_hash *account,
                                     struct cr_store_failure *failure)
{
    for (uint32_t i = 0; i < ring->count; i++)
        if (cr_hash_equal(&ring->open[i].account, account)) return &ring->open[i];
    if (!can_vote(ring, account, failure)) return NULL;
    if (ring->count == CR_KEYRING_KEYS_MAX) (void)cr_keyring_close(ring);
    struct cr_keyring_entry *entry = &ring->open[ring->count];
    const struct path path = path_of(ring, account, "headers");
    *entry = (struct cr_keyring_entry){*account, load(ring, account, failure), -1, {{0}}};
    if (!entry->secret) return NULL;
    /* A key in a token outlives this folder, so a missing record does not mean that it is new. */
    const int creates = cr_pkcs11_file_of(entry->secret) ? 0 : O_CREAT;
    entry->headers = open(path.text, O_RDWR | O_CLOEXEC | creates, 0600);
    if (entry->headers >= 0) {
        cr_epochs_reserve_vote_at(path_of(ring, account, "epoch").text);
        cr_signed_headers_reserve(entry->headers);
        return &ring->open[ring->count++];
    }
    if (errno == ENOENT && !creates) {
        cr_store_fail(failure, CR_ERR_CONFIG, "'%s' is lost: see 'creto signer restore'",
                      path.text);
    } else {
        cr_store_fail_errno(failure, "open", path.text);
    }
    cr_secret_key_free(entry->secret);
    return NULL;
}

static bool count_key(void *count, const char *name)
{
    *(uint32_t *)count += strstr(name, ".key") != NULL;
    return true;
}

static bool has_room(const struct cr_keyring *ring)
{
    uint32_t count = 0;
    const int folder = open(ring->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_listed = folder >= 0 && cr_files_list(io, folder, count_key, &count);
    if (folder >= 0) (void)close(folder);
    return is_listed && count < CR_KEYRING_KEYS_MAX;
}

static enum cr_err fail_full(const struct cr_keyring *ring, struct cr_store_failure *failure)
{
    return cr_store_fail(failure, CR_ERR_FULL, "'%s' is full: see 'creto signer remove'",
                         ring->folder);
}

/* A file that only needs another passphrase or mode stays. */
static void set_aside_damaged(const struct cr_keyring *ring, const struct cr_hash *account)
{
    const struct path path = path_of(ring, account, "key");
    struct cr_secret_key *key = NULL;
    const enum cr_err err = cr_secret_key_load(path.text, &key);
    if (err == CR_ERR_MALFORMED || (err == CR_OK && !has_account(key, account)))
        (void)rename(path.text, path_of(ring, account, "damaged").text); /* else it is refused */
    cr_secret_key_free(key);
}

/* The sender then removes its copy, so the file is whole, durable, and read back. */
static enum cr_err add(struct cr_keyring *ring, const struct cr_key_request *request,
                       struct cr_store_failure *failure)
{
    const struct path path = path_of(ring, &request->account, "key");
    const struct path aside = path_of(ring, &request->account, "new");
    struct cr_secret_key *key = NULL;
    for (uint32_t i = 0; i < ring->count; i++) { /* the sender may have signed by itself */
        if (cr_hash_equal(&ring->open[i].account, &request->account))
            ring->open[i].witnessed = (struct cr_hash){0};
    }
    enum cr_err err = cr_secret_key_from_seed(CR_ALG_MLDSA65, request->body, &key);
    if (err == CR_OK && !has_account(key, &request->account)) err = CR_ERR_MISMATCH;
    if (err == CR_OK) set_aside_damaged(ring, &request->account);
    if (err == CR_OK && !cr_files_has(io, CR_NO_FOLDER, path.text)) {
        (void)unlink(aside.text); /* left by a crash */
        err = has_room(ring) ? cr_secret_key_lock(key, aside.text, ring->passphrase) : CR_ERR_FULL;
        if (err == CR_OK && rename(aside.text, path.text) != 0) err = CR_ERR_IO;
    }
    if (err == CR_OK && !cr_files_sync_parent(io, path.text)) err = CR_ERR_IO;
    cr_secret_key_free(key);
    if (err == CR_ERR_FULL) return fail_full(ring, failure);
    if (err != CR_OK)
        return cr_store_fail(failure, err, "cannot add '%s': %s", path.text, cr_err_text(err));
    key = load(ring, &request->account, failure);
    err = key ? CR_OK : failure->err;
    cr_secret_key_free(key);
    return err;
}

static enum cr_err use_headers(const struct cr_keyring *ring, int file,
                               const struct cr_key_request *request, union cr_key_answer *out,
                               struct cr_store_failure *failure)
{
    struct cr_guard_record last = {0};
    const enum cr_err err = request->use == CR_KEY_LAST
                                ? cr_signed_headers_last(file, &last)
                                : cr_signed_headers_add(file, &request->header, &request->digest);
    cr_store_le(out->last.epoch, last.epoch, sizeof out->last.epoch);
    cr_store_le(out->last.round, last.round, sizeof out->last.round);
    if (err == CR_OK || err == CR_ERR_EXISTS) return err;
    const struct path path = path_of(ring, &request->account, "headers");
    if (err == CR_ERR_IO) return cr_store_fail_errno(failure, "use", path.text);
    return fail_damaged(ring, &path, failure);
}

/* An intruder could otherwise sign a manifest, or use up the epochs of all recoveries. */
static enum cr_err check_era(const struct cr_keyring *ring, const struct cr_key_request *request,
                             struct cr_store_failure *failure)
{
    struct path path;
    if (request->use != CR_KEY_VERTEX && request->use != CR_KEY_EPOCH) return CR_OK;
    const uint64_t era =
        (request->use == CR_KEY_VERTEX ? request->header.epoch : request->epoch) / CR_ERA_EPOCHS;
    if (era == 0) return CR_OK;
    (void)snprintf(path.text, sizeof path.text, "%s/recovery-%" PRIu64, ring->folder, era);
    if (access(path.text, F_OK) == 0) return CR_OK;
    return cr_store_fail(
        failure, CR_ERR_PERMISSION,
        "if the operators have agreed on this recovery, run as the signer's user: creto signer "
        "allow %s %" PRIu64,
        ring->folder, era);
}

/* Other keys make their proofs before they come here. A key that has signed has its seat. */
static enum cr_err check_possession(const struct cr_keyring_entry *key,
                                    struct cr_store_failure *failure)
{
    struct cr_guard_record last;
    if (cr_pkcs11_file_of(key->secret) && cr_signed_headers_last(key->headers, &last) == CR_OK &&
        last.epoch == 0)
        return CR_OK;
    return cr_store_fail(failure, CR_ERR_PERMISSION,
                         "it proves possession only of a new key in its hardware module; make one "
                         "with 'creto init' or 'creto validator rotate'");
}

static enum cr_err ask_token(const struct cr_keyring *ring, const uint8_t *bytes, size_t count,
                             union cr_key_answer *out, struct cr_store_failure *failure)
{
    const bool makes = bytes[0] == CR_KEY_MAKE;
    if (!ring->token) {
        return cr_store_fail(
            failure, makes ? CR_ERR_CONFIG : CR_ERR_BUSY,
            "it was started without --pkcs11-uri; see docs/reference/hardware.md#consensus-keys");
    }
    if (makes && !has_room(ring)) return fail_full(ring, failure);
    return cr_token_ask(ring->token, bytes, count, out, failure);
}

enum cr_err cr_keyring_answer(struct cr_keyring *ring, const uint8_t *bytes, size_t count,
                              union cr_key_answer *out, struct cr_store_failure *failure)
{
    struct cr_key_request request;
    enum cr_err err = CR_OK;
    if (!cr_key_request_read(bytes, count, &request))
        return cr_store_fail(failure, CR_ERR_MALFORMED, "no node of this version asks for that");
    if (request.use == CR_KEY_ADD) return add(ring, &request, failure);
    if (request.use == CR_KEY_MAKE) return ask_token(ring, bytes, count, out, failure);
    struct cr_keyring_entry *key = find(ring, &request.account, failure);
    if (!key || check_era(ring, &request, failure) != CR_OK) return failure->err;
    const struct cr_pkcs11_file *in_token = cr_pkcs11_file_of(key->secret);
    if (request.use == CR_KEY_LABEL) {
        if (!in_token || !cr_token_label_of(&in_token->place, &out->label))
            out->label = (struct cr_token_label){""};
        return CR_OK;
    }
    if (request.use == CR_KEY_POSSESSION) err = check_possession(key, failure);
    if (request.use == CR_KEY_WITNESS) {
        out->witnessed = key->witnessed;
        return CR_OK;
    }
    if (request.use == CR_KEY_LAST &&
        access(path_of(ring, &request.account, "key").text, F_OK) != 0)
        return cr_store_fail_errno(failure, "find", path_of(ring, &request.account, "key").text);
    if (request.use == CR_KEY_VERTEX || request.use == CR_KEY_LAST)
        err = use_headers(ring, key->headers, &request, out, failure);
    if (request.use == CR_KEY_EPOCH) {
        const struct path path = path_of(ring, &request.account, "epoch");
        err = cr_epochs_record_vote(path.text, request.epoch, &request.digest, failure);
        if (err == CR_ERR_CORRUPT) {
            (void)cr_keyring_close(ring); /* so the next request finds the damage, too */
            return fail_damaged(ring, &path, failure);
        }
    }
    if (err == CR_ERR_EXISTS) {
        return cr_store_fail(failure, err, "this %s may conflict with one that the key has signed",
                             request.use == CR_KEY_EPOCH ? "epoch vote" : "vertex");
    }
    if (err != CR_OK) return err;
    if (request.use == CR_KEY_LAST) /* a node takes this answer to mean that the key can sign */
        return in_token ? ask_token(ring, bytes, count, &(union cr_key_answer){0}, failure) : CR_OK;
    if (request.use == CR_KEY_VERTEX) key->witnessed = request.digest;
    /* The record stays if the token fails, because the token may have signed all the same. */
    if (in_token) return ask_token(ring, bytes, count, out, failure);
    err = cr_key_request_sign(&request, key->secret, out);
    return err == CR_OK ? CR_OK : cr_store_fail(failure, err, "OpenSSL cannot sign");
}

enum cr_err cr_keyring_restore_records(const struct cr_keyring *ring, const struct cr_hash *account,
                                       uint64_t retired_epoch, struct cr_store_failure *failure)
{
    const struct path vote = path_of(ring, account, "epoch");
    const struct path headers = path_of(ring, account, "headers");
    /* An empty record would let the key sign anything, so a new one gets its name last. */
    const struct path written =
        cr_files_has(io, CR_NO_FOLDER, headers.text) ? headers : path_of(ring, account, "restored");
    enum cr_err err = CR_OK;
    if (retired_epoch > 0) /* no origin is zero */
        err = cr_epochs_record_vote(vote.text, retired_epoch, &(struct cr_hash){0}, failure);
    if (err == CR_ERR_CORRUPT) return fail_damaged(ring, &vote, failure);
    if (err != CR_OK && err != CR_ERR_EXISTS) return err;
    const int file = open(written.text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) return cr_store_fail_errno(failure, "open", written.text);
    err = retired_epoch > 0 ? cr_signed_headers_retire(file, retired_epoch) : CR_OK;
    if (err == CR_ERR_CORRUPT)
        err = fail_damaged(ring, &written, failure);
    else if (err != CR_OK || !cr_files_sync(io, file) || rename(written.text, headers.text) != 0 ||
             !cr_files_sync_parent(io, headers.text))
        err = cr_store_fail_errno(failure, "write", headers.text);
    cr_files_close(io, file);
    return err;
}

bool cr_keyring_close(struct cr_keyring *ring)
{
    bool is_synced = true;
    while (ring->count > 0) {
        const struct cr_keyring_entry *entry = &ring->open[--ring->count];
        is_synced &= cr_files_sync(io, entry->headers);
        cr_files_close(io, entry->headers);
        cr_secret_key_free(entry->secret);
    }
    return is_synced;
}
