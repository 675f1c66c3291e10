/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/token_worker.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "crypto/pinning.h"
#include "crypto/pkcs11_key.h"
#include "node/signer/pin_mark.h"
#include "store/keys/key_folder.h"

#define PROBE_CONTEXT "creto/signer-probe/1"

enum { SESSIONS_MAX = 4 }; /* a validator uses its old, its current and its next key */

static const struct cr_files *const io = &cr_files_system;

struct worker {
    const char *folder;
    const struct cr_token_access *token;
    struct cr_store_failure pin_failure; /* once it is set, only open sessions are used */
    struct cr_pin_mark pin_mark;
    uint32_t sessions_opened;
    struct session {
        struct cr_hash account;
        struct cr_secret_key *key;
    } sessions[SESSIONS_MAX];
};

struct path {
    char text[CR_KEY_PATH_BYTES];
};

static struct path path_of(const struct worker *w, const char *name, const char *ending)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s%s", w->folder, name, ending);
    return path;
}

static struct path path_of_account(const struct worker *w, const struct cr_hash *account,
                                   const char *ending)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    return path_of(w, id, ending);
}

static bool make_empty_file(const char *path)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0 && cr_files_sync_parent(io, path);
}

/* ---- the PIN ---- */

static void stop_using_pin(struct worker *w, const char *why)
{
    cr_store_fail(&w->pin_failure, CR_ERR_PERMISSION,
                  "%s. When that is corrected, remove '%s' and restart the signer", why,
                  w->pin_mark.path);
}

/* A refusal during a rotation must not stop the key in use, so it forbids only new sessions. A lost
 * session does not send a refused PIN either (crypto/pkcs11_key.h). */
static bool may_log_in(const struct worker *w, struct cr_store_failure *failure)
{
    if (w->pin_failure.err == CR_OK) return true;
    *failure = w->pin_failure;
    return false;
}

/* A refusal must outlast restarts, also that of a PIN which has worked and so has no mark yet. */
static void note_token_failure(struct worker *w, enum cr_err err, const char *why,
                               struct cr_store_failure *failure)
{
    cr_store_fail(failure, err, "%s", why);
    if (err != CR_ERR_PERMISSION || !may_log_in(w, failure)) return;
    stop_using_pin(w, why);
    if (!make_empty_file(w->pin_mark.path)) {
        cr_store_fail(&w->pin_failure, err,
                      "%s. Correct that before a restart, which would try again: cannot write to "
                      "'%s': %s",
                      why, w->folder, strerror(errno));
    }
    *failure = w->pin_failure;
}

/* ---- requests ---- */

/* The signer can write key files, and must not leave its sandbox by naming other code in one. */
static struct cr_secret_key *open_key(struct worker *w, const struct cr_hash *account,
                                      struct cr_store_failure *failure)
{
    if (!may_log_in(w, failure)) return NULL;
    const struct path path = path_of_account(w, account, ".key");
    struct cr_secret_key *key = NULL;
    enum cr_err err = cr_secret_key_load(path.text, &key);
    const struct cr_pkcs11_file *file = err == CR_OK ? cr_pkcs11_file_of(key) : NULL;
    if (file != NULL && cr_token_has_place(&w->token->place, &file->place)) {
        err = cr_pkcs11_login(key, w->token->pin);
        if (err == CR_OK) return key;
        note_token_failure(w, err, cr_secret_key_why(key, err), failure);
    } else {
        cr_store_fail(failure, CR_ERR_CONFIG,
                      "the signer's --pkcs11 options do not lead to this consensus key: correct "
                      "them, or let 'creto signer restore' write '%s' again",
                      path.text);
    }
    cr_secret_key_free(key);
    return NULL;
}

static const struct cr_secret_key *find_key(struct worker *w, const struct cr_hash *account,
                                            struct cr_store_failure *failure)
{
    for (uint32_t i = 0; i < SESSIONS_MAX; i++) {
        const struct session *session = &w->sessions[i];
        if (session->key && cr_hash_equal(&session->account, account)) return session->key;
    }
    struct cr_secret_key *key = open_key(w, account, failure);
    if (key == NULL) return NULL;
    struct session *oldest = &w->sessions[w->sessions_opened++ % SESSIONS_MAX];
    cr_secret_key_free(oldest->key);
    *oldest = (struct session){*account, key};
    return key;
}

/* Only a signature shows that the token works. This one means nothing, and is dropped. */
static enum cr_err probe_key(const struct cr_secret_key *key)
{
    static const uint8_t zeros[CR_HASH_BYTES];
    uint8_t signature[CR_SIG_BYTES_MAX];
    return cr_sign(key, (const uint8_t *)PROBE_CONTEXT, strlen(PROBE_CONTEXT), zeros, sizeof zeros,
                   signature, &(size_t){0});
}

static void use_key(struct worker *w, const struct cr_key_request *request,
                    struct cr_token_reply *reply)
{
    const struct cr_secret_key *key = find_key(w, &request->account, &reply->failure);
    if (key == NULL) return;
    const enum cr_err err = request->use == CR_KEY_LAST
                                ? probe_key(key)
                                : cr_key_request_sign(request, key, &reply->answer);
    if (err != CR_OK) note_token_failure(w, err, cr_secret_key_why(key, err), &reply->failure);
}

/* Nothing in the request chooses the label, so a node cannot get an existing key this way. */
static void make_key(struct worker *w, struct cr_token_reply *reply)
{
    struct cr_token_label label;
    struct cr_pkcs11_place place;
    struct cr_pkcs11_file file;
    char why[CR_PKCS11_WHY_BYTES];
    if (!may_log_in(w, &reply->failure)) return;
    if (!cr_token_label_new(&label) || !cr_token_place_key(&w->token->place, &label, &place)) {
        cr_store_fail(&reply->failure, CR_ERR_CRYPTO, "cannot make a label for a new key");
        return;
    }
    const struct path made = path_of(w, label.text, ".new");
    const enum cr_err err =
        cr_pkcs11_key_make(&place, CR_ALG_MLDSA65, w->token->pin, made.text, &file, why);
    if (err == CR_ERR_UNAVAILABLE) {
        cr_store_fail(&reply->failure, err,
                      "%s. No validator uses %s: destroy it if the module has it, and try again",
                      why, label.text);
        return;
    }
    if (err != CR_OK) {
        note_token_failure(w, err, why, &reply->failure);
        return;
    }
    const struct cr_hash account = cr_public_key_account(&file.public);
    const struct path path = path_of_account(w, &account, ".key");
    if (!make_empty_file(path_of_account(w, &account, ".headers").text) ||
        rename(made.text, path.text) != 0 || !cr_files_sync_parent(io, path.text))
        cr_store_fail_errno(&reply->failure, "keep", made.text);
    memcpy(reply->answer.public_key, file.public.bytes, sizeof reply->answer.public_key);
}

static void serve_signer(struct worker *w, int socket)
{
    static uint8_t bytes[CR_KEY_REQUEST_BYTES_MAX];
    struct cr_key_request request;
    cr_pin_mark_open(&w->pin_mark, w->folder);
    if (cr_pin_mark_exists(&w->pin_mark)) stop_using_pin(w, CR_PIN_MARK_TEXT);
    for (ssize_t count; (count = recv(socket, bytes, sizeof bytes, 0)) > 0;) {
        struct cr_token_reply reply = {0};
        if (!cr_key_request_read(bytes, (size_t)count, &request)) break;
        if (request.use == CR_KEY_MAKE)
            make_key(w, &reply);
        else
            use_key(w, &request, &reply);
        const bool is_sent = send(socket, &reply, sizeof reply, MSG_NOSIGNAL) > 0;
        explicit_bzero(&reply, sizeof reply); /* it can have a seed */
        if (!is_sent) break;
    }
    for (uint32_t i = 0; i < SESSIONS_MAX; i++)
        cr_secret_key_free(w->sessions[i].key);
    cr_pin_mark_close(&w->pin_mark);
}

int cr_token_worker_start(const char *folder, struct cr_token_access *token)
{
    /* A signal to the whole service must not interrupt a login, whose mark would stay. */
    static const int ignored[] = {SIGHUP, SIGINT, SIGPIPE, SIGTERM, SIGUSR1, SIGXFSZ};
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return -1;
    const pid_t child = fork();
    if (child == 0) {
        (void)close(ends[0]);
        for (size_t i = 0; i < CR_COUNT_OF(ignored); i++)
            signal(ignored[i], SIG_IGN);
        cr_pin(token->pin, sizeof token->pin);
        serve_signer(&(struct worker){.folder = folder, .token = token}, ends[1]);
        _exit(0);
    }
    explicit_bzero(token->pin, sizeof token->pin);
    (void)close(ends[1]);
    if (child < 0) (void)close(ends[0]);
    return child < 0 ? -1 : ends[0];
}
