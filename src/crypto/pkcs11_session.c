/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pkcs11_session.h"

#include <pthread.h>

#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/pkcs11_watch.h"

enum { LOGINS_MAX = 16, NEW_KEY_TIMEOUTS = 6 };

bool cr_pkcs11_session_ask(struct cr_pkcs11_session *s, const struct cr_pkcs11_request *request)
{
    const uint32_t times = request->verb == CR_PKCS11_NEW ? NEW_KEY_TIMEOUTS : 1;
    return cr_pkcs11_pipe_ask(&s->pipe, request, times * s->file.place.timeout_ms, &s->answer);
}

/* ---- the PIN ----
 *
 * A token locks after a few wrong PINs. So the process remembers each PIN that a token has refused
 * or accepted, for all keys and threads, and logs in with one key at a time. */

struct logins {
    struct cr_hash list[LOGINS_MAX];
    size_t count;
};
static struct logins refused, accepted;
static pthread_mutex_t login_lock = PTHREAD_MUTEX_INITIALIZER;
static struct cr_pkcs11_watch login_watch;

void cr_pkcs11_watch_logins(struct cr_pkcs11_watch watch)
{
    pthread_mutex_lock(&login_lock);
    login_watch = watch;
    pthread_mutex_unlock(&login_lock);
}

/* The answer to "open" identifies the token, however the URI has named it. */
static struct cr_hash name_login(const struct cr_pkcs11_session *s)
{
    const struct cr_hash token = cr_hash_of(s->answer.bytes, s->answer.count);
    return cr_hash_keyed(token.bytes, s->pin, strlen(s->pin));
}

static bool has_login(const struct logins *logins, const struct cr_hash *login)
{
    for (size_t i = 0; i < logins->count; i++) {
        if (cr_hash_equal(&logins->list[i], login)) return true;
    }
    return false;
}

static void add_login(struct logins *logins, const struct cr_hash *login)
{
    if (logins->count < LOGINS_MAX && !has_login(logins, login))
        logins->list[logins->count++] = *login;
}

/* A module that hangs, crashes or gives a code of its vendor may have counted the PIN as wrong. */
static bool is_unclear(const struct cr_pkcs11_session *s)
{
    return s->pipe.pid == 0 || s->answer.err == CR_ERR_CRYPTO;
}

static bool send_pin(struct cr_pkcs11_session *s)
{
    const struct cr_hash login = name_login(s);
    if (has_login(&refused, &login) || refused.count == LOGINS_MAX) {
        return cr_pkcs11_fail(&s->answer, CR_ERR_PERMISSION,
                              "the hardware module has not accepted this PIN, so it is not sent "
                              "again; check the PIN, and restart this program");
    }
    const bool is_watched = login_watch.before && !has_login(&accepted, &login);
    if (is_watched) login_watch.before(login_watch.context);
    struct cr_pkcs11_request request = {.verb = CR_PKCS11_LOGIN};
    cr_pkcs11_request_add(&request, s->pin, strlen(s->pin));
    const bool is_accepted = cr_pkcs11_session_ask(s, &request);
    explicit_bzero(&request, sizeof request);
    if (is_accepted) add_login(&accepted, &login);
    if (is_unclear(s) && !has_login(&accepted, &login)) {
        const struct cr_pkcs11_answer cause = s->answer;
        cr_pkcs11_fail(&s->answer, CR_ERR_PERMISSION,
                       "%s. That was the first login, so the module may have counted the PIN as "
                       "wrong; check both before the next try",
                       cause.why);
    }
    if (s->answer.err == CR_ERR_PERMISSION) add_login(&refused, &login);
    if (is_watched) login_watch.after(login_watch.context, has_login(&refused, &login));
    return is_accepted;
}

static bool log_in(struct cr_pkcs11_session *s)
{
    pthread_mutex_lock(&login_lock);
    const bool is_accepted = send_pin(s);
    pthread_mutex_unlock(&login_lock);
    return is_accepted;
}

/* ---- the session ---- */

bool cr_pkcs11_session_start(struct cr_pkcs11_session *s)
{
    const struct cr_pkcs11_place *place = &s->file.place;
    const bool needs_pin = place->module[0] != 0;
    if (needs_pin && !s->pin[0])
        return cr_pkcs11_fail(&s->answer, CR_ERR_PERMISSION, "the hardware module needs a PIN");
    struct cr_pkcs11_request request = {.verb = CR_PKCS11_OPEN};
    cr_pkcs11_request_add(&request, place->module, strlen(place->module));
    cr_pkcs11_request_add(&request, place->uri, strlen(place->uri));
    cr_pkcs11_request_add(&request, place->parameters, strlen(place->parameters));
    return cr_pkcs11_pipe_open(&s->pipe, place->program, &s->answer) &&
           cr_pkcs11_session_ask(s, &request) && (!needs_pin || log_in(s));
}

bool cr_pkcs11_session_public(struct cr_pkcs11_session *s, struct cr_public_key *out)
{
    if (!cr_pkcs11_session_ask(s, &(struct cr_pkcs11_request){.verb = CR_PKCS11_PUBLIC}))
        return false;
    for (enum cr_alg alg = CR_ALG_MLDSA44; alg <= CR_ALG_MLDSA87; alg++) {
        if (s->answer.count != cr_alg_key_bytes(alg)) continue;
        *out = (struct cr_public_key){.alg = alg};
        memcpy(out->bytes, s->answer.bytes, s->answer.count);
        return true;
    }
    return cr_pkcs11_fail(&s->answer, CR_ERR_CRYPTO,
                          "the key in the hardware module is not an ML-DSA key");
}

bool cr_pkcs11_session_open(struct cr_pkcs11_session *s)
{
    struct cr_public_key public;
    cr_pkcs11_pipe_close(&s->pipe);
    if (cr_pkcs11_session_start(s) && cr_pkcs11_session_public(s, &public)) {
        if (cr_public_key_equal(&public, &s->file.public)) return true;
        cr_pkcs11_fail(&s->answer, CR_ERR_MISMATCH,
                       "the hardware module has another key at %s than the key file names; is it "
                       "the right module?",
                       s->file.place.uri);
    }
    cr_pkcs11_pipe_close(&s->pipe);
    return false;
}

void cr_pkcs11_session_close(struct cr_pkcs11_session *s)
{
    cr_pkcs11_pipe_close(&s->pipe);
    explicit_bzero(s, sizeof *s);
}

/* ---- uses of the key ---- */

typedef bool key_use(struct cr_pkcs11_session *s, const void *input, void *out);

static bool is_valid(const struct cr_pkcs11_session *s, const struct cr_mldsa_to_sign *what)
{
    struct cr_prepared_key *prepared = cr_verifier_openssl.prepare(&s->file.public);
    struct cr_verify_item item = {.key = prepared,
                                  .context = what->context,
                                  .context_bytes = what->context_bytes,
                                  .message = what->message,
                                  .message_bytes = what->message_bytes,
                                  .signature = s->answer.bytes,
                                  .signature_bytes = s->answer.count};
    cr_verifier_openssl.verify(&item, 1);
    cr_verifier_openssl.forget(prepared);
    return item.valid;
}

static bool sign_message(struct cr_pkcs11_session *s, const void *input, void *signature)
{
    const struct cr_mldsa_to_sign *what = input;
    struct cr_pkcs11_request request = {.verb = CR_PKCS11_SIGN};
    if (what->context_bytes > CR_MLDSA_CONTEXT_BYTES_MAX ||
        what->message_bytes >= CR_PKCS11_TEXT_BYTES)
        return cr_pkcs11_fail(&s->answer, CR_ERR_TOO_BIG, "the message or context is too long");
    cr_pkcs11_request_add(&request, what->context, what->context_bytes);
    cr_pkcs11_request_add(&request, what->message, what->message_bytes);
    if (!cr_pkcs11_session_ask(s, &request)) return false;
    if (!is_valid(s, what)) {
        return cr_pkcs11_fail(
            &s->answer, CR_ERR_SIGNATURE,
            "the hardware module has made a wrong signature, which was discarded; "
            "ask its vendor whether it supports ML-DSA with a context");
    }
    memcpy(signature, s->answer.bytes, s->answer.count);
    return true;
}

static bool compute_hmac(struct cr_pkcs11_session *s, const struct cr_hash *purpose,
                         struct cr_hash *out)
{
    const struct cr_hash message[] = {
        {"creto/pkcs11-derive/1"}, cr_public_key_account(&s->file.public), *purpose};
    struct cr_pkcs11_request request = {.verb = CR_PKCS11_HMAC};
    cr_pkcs11_request_add(&request, message, sizeof message);
    if (!cr_pkcs11_session_ask(s, &request)) return false;
    if (s->answer.count != CR_HASH_BYTES)
        return cr_pkcs11_fail(&s->answer, CR_ERR_CRYPTO,
                              "the HMAC of the hardware module does not have 32 bytes");
    memcpy(out->bytes, s->answer.bytes, CR_HASH_BYTES);
    explicit_bzero(s->answer.bytes, CR_HASH_BYTES);
    return true;
}

static const struct cr_hash check_purpose = {"creto/pkcs11-check/1"};

static bool derive_secret(struct cr_pkcs11_session *s, const void *purpose, void *seed)
{
    struct cr_hash check;
    if (!compute_hmac(s, &check_purpose, &check)) return false;
    if (cr_hash_equal(&check, &s->file.hmac_check)) return compute_hmac(s, purpose, seed);
    return cr_pkcs11_fail(&s->answer, CR_ERR_MISMATCH,
                          "the hardware module has another HMAC key than the key file names; see "
                          "docs/guides/hardware-keys.md");
}

bool cr_pkcs11_session_test(struct cr_pkcs11_session *s)
{
    static const uint8_t context[] = "creto/pkcs11-test/1", message[CR_HASH_BYTES];
    const struct cr_mldsa_to_sign what = {.context = context,
                                          .context_bytes = sizeof context - 1,
                                          .message = message,
                                          .message_bytes = sizeof message};
    uint8_t signature[CR_SIG_BYTES_MAX];
    return sign_message(s, &what, signature) &&
           compute_hmac(s, &check_purpose, &s->file.hmac_check);
}

/* Modules drop idle sessions, so a session that turns out to be lost is opened again at once. */
static enum cr_err use_key(struct cr_pkcs11_session *s, key_use *use, const void *input, void *out)
{
    bool needs_session = s->pipe.pid == 0;
    if (!needs_session) {
        if (use(s, input, out)) return CR_OK;
        needs_session = s->answer.err == CR_ERR_UNAVAILABLE && !s->pipe.has_timed_out;
    }
    if (needs_session && cr_pkcs11_session_open(s) && use(s, input, out)) return CR_OK;
    cr_pkcs11_pipe_close(&s->pipe);
    const enum cr_err err = s->answer.err;
    return err == CR_ERR_UNAVAILABLE || err == CR_ERR_PERMISSION ? err : CR_ERR_CRYPTO;
}

enum cr_err cr_pkcs11_session_sign(struct cr_pkcs11_session *s, const struct cr_mldsa_to_sign *what,
                                   uint8_t *signature)
{
    return use_key(s, sign_message, what, signature);
}

enum cr_err cr_pkcs11_session_derive(struct cr_pkcs11_session *s, const struct cr_hash *purpose,
                                     struct cr_hash *seed)
{
    return use_key(s, derive_secret, purpose, seed);
}
