/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/consensus_key.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "crypto/pkcs11_key.h"
#include "node/signer/process.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    WAIT_MS = 5000,
    HURRIED_MS = 1000,
    ADDING_MS = 60 * 1000,
    RETRY_MS = 20,
    REFERENCE_BYTES_MAX = 16 * 1024
};

/* ---- files ---- */

struct cr_consensus_key *cr_consensus_key_at(const char *socket, const struct cr_public_key *public)
{
    struct cr_consensus_key *key = NULL;
    if (strlen(socket) < sizeof key->signer.sun_path) key = calloc(1, sizeof *key);
    if (!key) return NULL;
    key->public = *public;
    key->signer.sun_family = AF_UNIX;
    memcpy(key->signer.sun_path, socket, strlen(socket) + 1);
    key->connection = key->polled = -1;
    pthread_mutex_init(&key->lock, NULL);
    return key;
}

struct cr_consensus_key *cr_consensus_key_of(struct cr_secret_key *secret)
{
    struct cr_public_key public;
    cr_secret_key_public(secret, &public);
    struct cr_consensus_key *key = cr_consensus_key_at("", &public);
    if (key)
        key->secret = secret;
    else
        cr_secret_key_free(secret);
    return key;
}

json_t *cr_consensus_key_reference(const struct cr_consensus_key *key)
{
    return json_pack("{s:s, s:o, s:s*}", "signer", key->signer.sun_path, "consensus_key",
                     cr_json_hex(key->public.bytes, CR_MLDSA65_KEY_BYTES), "token_label",
                     key->label.text[0] ? key->label.text : NULL);
}

struct cr_consensus_key *cr_consensus_key_from_reference(const json_t *json)
{
    struct cr_public_key public = {.alg = CR_ALG_MLDSA65};
    struct cr_consensus_key *key = NULL;
    const char *socket = cr_json_word(json_object_get(json, "signer"));
    if (socket && socket[0] == '/' &&
        cr_json_read_hex(json_object_get(json, "consensus_key"), public.bytes,
                         CR_MLDSA65_KEY_BYTES))
        key = cr_consensus_key_at(socket, &public);
    if (key)
        (void)cr_token_label_read(cr_json_word(json_object_get(json, "token_label")), &key->label);
    return key;
}

struct cr_consensus_key *cr_consensus_key_read_reference(const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode) || file.st_size > REFERENCE_BYTES_MAX)
        return NULL;
    json_t *json = json_load_file(path, JSON_REJECT_DUPLICATES, NULL);
    struct cr_consensus_key *key = cr_consensus_key_from_reference(json);
    json_decref(json);
    return key;
}

enum cr_err cr_node_key_load(const char *path, struct cr_secret_key **out)
{
    struct cr_secret_key *key = NULL;
    const enum cr_err err = cr_secret_key_load(path, &key);
    if (err != CR_OK) return err;
    if (cr_pkcs11_file_of(key) != NULL) {
        cr_secret_key_free(key);
        return CR_ERR_CONFIG;
    }
    *out = key;
    return CR_OK;
}

/* The secret is tried first, so that it passes through no buffer of the JSON parser. */
enum cr_err cr_consensus_key_load(const char *path, struct cr_consensus_key **out)
{
    struct cr_secret_key *secret = NULL;
    const enum cr_err err = cr_node_key_load(path, &secret);
    if (err != CR_OK && err != CR_ERR_MALFORMED) return err;
    *out = secret ? cr_consensus_key_of(secret) : cr_consensus_key_read_reference(path);
    if (*out) return CR_OK;
    return err == CR_OK ? CR_ERR_FULL : err;
}

static void disconnect(int *connection)
{
    if (*connection >= 0) (void)close(*connection);
    *connection = -1;
}

void cr_consensus_key_free(struct cr_consensus_key *key)
{
    if (!key) return;
    disconnect(&key->connection);
    disconnect(&key->polled);
    cr_secret_key_free(key->secret);
    pthread_mutex_destroy(&key->lock);
    free(key);
}

/* ---- requests ---- */

static bool send_request(const struct cr_consensus_key *key, int *connection,
                         const struct cr_key_request *request)
{
    uint8_t bytes[CR_KEY_REQUEST_BYTES_MAX];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    if (*connection < 0) {
        *connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (*connection < 0 ||
            connect(*connection, (const struct sockaddr *)&key->signer, sizeof key->signer) != 0)
            return false;
    }
    cr_write_le(&out, request->use, 1);
    cr_write_bytes(&out, &request->genesis_id, CR_HASH_BYTES);
    cr_write_bytes(&out, &request->account, CR_HASH_BYTES);
    cr_write_bytes(&out, request->body, request->count);
    return send(*connection, bytes, out.position, MSG_NOSIGNAL) > 0;
}

/* The reason goes into the status, where it may be cut anywhere. So it is made plain ASCII. */
static enum cr_err fail_token_away(const char *reason, struct cr_store_failure *failure)
{
    cr_store_fail(failure, CR_ERR_UNAVAILABLE, "the signer cannot sign: %.*s", CR_SIGNER_AWAY_BYTES,
                  reason);
    for (char *at = failure->text; *at != 0; at++)
        if (*at < ' ' || *at > '~') *at = '?';
    errno = ENODEV;
    return CR_ERR_UNAVAILABLE;
}

/* CR_ERR_BUSY and CR_ERR_UNAVAILABLE have errno, and a failure only with ENODEV. A signature that
 * was spoiled on its way counts as no answer, and so do a full disk and a token that is away. */
static enum cr_err receive_answer(const struct cr_consensus_key *key, int connection,
                                  struct cr_key_request *request, int wait_ms,
                                  union cr_key_answer *out, struct cr_store_failure *failure)
{
    uint8_t verdict = CR_SIGNER_DONE;
    struct iovec parts[] = {{&verdict, 1}, {out, sizeof *out}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    errno = ETIMEDOUT;
    if (poll(&(struct pollfd){.fd = connection, .events = POLLIN}, 1, wait_ms) != 1)
        return CR_ERR_BUSY;
    const ssize_t count = recvmsg(connection, &message, 0) - 1;
    if (count >= 0 && verdict == CR_SIGNER_FULL) {
        errno = ENOSPC;
        return CR_ERR_UNAVAILABLE;
    }
    if (count >= 0 && verdict != CR_SIGNER_DONE) {
        return cr_store_fail(failure, CR_ERR_PERMISSION, "the signer refuses: %.*s", (int)count,
                             (const char *)out);
    }
    if (count == CR_SIGNER_AWAY_BYTES) return fail_token_away((const char *)out, failure);
    errno = ECONNRESET;
    if (count != (ssize_t)cr_key_answer_bytes(request->use)) return CR_ERR_UNAVAILABLE;
    if (cr_key_request_decode(request) && cr_key_answer_is_valid(request, &key->public, out))
        return CR_OK;
    errno = EBADMSG;
    return CR_ERR_UNAVAILABLE;
}

static enum cr_err no_answer(struct cr_consensus_key *key, enum cr_err err,
                             struct cr_store_failure *failure)
{
    if (err != CR_ERR_BUSY) {
        key->fault = errno == ENOSPC   ? CR_SIGNER_DISK_IS_FULL
                     : errno == ENODEV ? CR_SIGNER_TOKEN_IS_AWAY
                                       : CR_SIGNER_IS_SILENT;
        if (errno == ENODEV) return err;
    }
    if (key->fault == CR_SIGNER_DISK_IS_FULL) {
        return cr_store_fail(failure, err,
                             "the disk of the signer at '%s' is full: free space or inodes there",
                             key->signer.sun_path);
    }
    return cr_store_fail(failure, err, "no signer answers at '%s': %s; see docs/guides/signer.md",
                         key->signer.sun_path, strerror(errno));
}

/* Each request can be repeated, so a restart of the signer only delays it. */
static enum cr_err ask_signer(struct cr_consensus_key *key, struct cr_key_request *request,
                              union cr_key_answer *out, struct cr_store_failure *failure)
{
    const int wait_ms = key->is_hurried ? HURRIED_MS : WAIT_MS;
    const uint64_t end_us = cr_now_us() + (uint64_t)wait_ms * 1000;
    /* A signer with a passphrase derives a key from it twice, which is slow by design. */
    const bool is_slow = request->use == CR_KEY_ADD || request->use == CR_KEY_MAKE;
    const int answer_ms = is_slow ? ADDING_MS : wait_ms;
    errno = ETIMEDOUT;
    if (key->is_away) { /* the known fault stays */
        (void)no_answer(key, CR_ERR_BUSY, failure);
        return failure->err = CR_ERR_UNAVAILABLE;
    }
    for (;;) {
        const enum cr_err err =
            send_request(key, &key->connection, request)
                ? receive_answer(key, key->connection, request, answer_ms, out, failure)
                : CR_ERR_UNAVAILABLE;
        if (err != CR_ERR_UNAVAILABLE && err != CR_ERR_BUSY) return err;
        const int error = errno;
        disconnect(&key->connection);
        errno = error;
        if (cr_now_us() >= end_us) break;
        (void)poll(NULL, 0, RETRY_MS);
    }
    key->is_away = key->is_hurried;
    return no_answer(key, CR_ERR_UNAVAILABLE, failure);
}

static struct cr_key_request request_of(const struct cr_consensus_key *key, enum cr_key_use use,
                                        const struct cr_hash *genesis_id, const void *body,
                                        size_t count)
{
    return (struct cr_key_request){.use = use,
                                   .genesis_id = *genesis_id,
                                   .account = cr_public_key_account(&key->public),
                                   .body = body,
                                   .count = count};
}

enum cr_err cr_consensus_key_use(struct cr_consensus_key *key, enum cr_key_use use,
                                 const struct cr_hash *genesis_id, const void *body, size_t count,
                                 union cr_key_answer *out, struct cr_store_failure *failure)
{
    struct cr_key_request request = request_of(key, use, genesis_id, body, count);
    struct cr_store_failure logged, *why = failure ? failure : &logged;
    char quoted[900];
    enum cr_err err = CR_OK;
    pthread_mutex_lock(&key->lock);
    if (!key->secret)
        err = ask_signer(key, &request, out, why);
    else if (!cr_key_request_decode(&request) ||
             cr_key_request_sign(&request, key->secret, out) != CR_OK)
        err = cr_store_fail(why, CR_ERR_CRYPTO, "cannot sign with consensus.key");
    pthread_mutex_unlock(&key->lock);
    if (err != CR_OK && !failure && !key->is_away) {
        cr_report(CR_LOG_LEVEL_ERROR, "node", "not-signed", "text=%s",
                  cr_report_quote(why->text, quoted, sizeof quoted));
    }
    return err;
}

void cr_consensus_key_hang_up(struct cr_consensus_key *key)
{
    disconnect(&key->polled);
    key->asked = 0;
}

int cr_consensus_key_poll_fd(const struct cr_consensus_key *key)
{
    return key->asked != 0 ? key->polled : -1;
}

enum cr_err cr_consensus_key_poll(struct cr_consensus_key *key, enum cr_key_use use,
                                  const struct cr_hash *genesis_id, const void *body, size_t count,
                                  union cr_key_answer *out, struct cr_store_failure *failure)
{
    if (key->secret) return cr_consensus_key_use(key, use, genesis_id, body, count, out, failure);
    if (key->asked != 0 && key->asked != use) cr_consensus_key_hang_up(key);
    struct cr_key_request request = request_of(key, use, genesis_id, body, count);
    if (key->asked == 0 && send_request(key, &key->polled, &request)) key->asked = use;
    const enum cr_err err = key->asked == use
                                ? receive_answer(key, key->polled, &request, 0, out, failure)
                                : CR_ERR_UNAVAILABLE;
    if (err == CR_ERR_BUSY || err == CR_ERR_UNAVAILABLE) (void)no_answer(key, err, failure);
    if (err == CR_ERR_UNAVAILABLE) cr_consensus_key_hang_up(key);
    if (err != CR_ERR_BUSY) key->asked = 0;
    if (err == CR_OK) key->fault = CR_SIGNER_IS_SILENT;
    return err;
}

bool cr_consensus_key_sign_tx(struct cr_consensus_key *key, const uint8_t *signed_part,
                              size_t count, uint8_t *signature)
{
    union cr_key_answer answer;
    const enum cr_err err = cr_consensus_key_use(key, CR_KEY_TX, &(struct cr_hash){0}, signed_part,
                                                 count, &answer, NULL);
    if (err == CR_OK) memcpy(signature, answer.signature, CR_MLDSA65_SIG_BYTES);
    return err == CR_OK;
}

bool cr_consensus_key_sign_epoch(struct cr_consensus_key *key, const struct cr_hash *genesis_id,
                                 const struct cr_epoch *epoch, uint8_t *signature,
                                 struct cr_store_failure *failure)
{
    uint8_t body[CR_EPOCH_CERT_HEAD_BYTES];
    union cr_key_answer answer;
    struct cr_writer writer = cr_writer_of(body, sizeof body);
    cr_epoch_cert_write(&writer, &(struct cr_epoch_cert){.epoch = *epoch});
    const enum cr_err err =
        cr_consensus_key_use(key, CR_KEY_EPOCH, genesis_id, body, sizeof body, &answer, failure);
    if (err == CR_OK) memcpy(signature, answer.signature, CR_MLDSA65_SIG_BYTES);
    return err == CR_OK;
}
