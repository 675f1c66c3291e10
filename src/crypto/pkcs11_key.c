/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pkcs11_key.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "crypto/new_file.h"
#include "crypto/openssl.h"
#include "crypto/pinning.h"
#include "crypto/pkcs11_session.h"

enum cr_err cr_pkcs11_key_of(const struct cr_pkcs11_file *file, struct cr_secret_key **out)
{
    struct cr_secret_key *key = OPENSSL_zalloc(sizeof *key);
    if (key) key->session = calloc(1, sizeof *key->session);
    if (!key || !key->session) {
        OPENSSL_free(key);
        return CR_ERR_CRYPTO;
    }
    key->public = file->public;
    key->session->file = *file;
    *out = key;
    return CR_OK;
}

const struct cr_pkcs11_file *cr_pkcs11_file_of(const struct cr_secret_key *key)
{
    return key->session ? &key->session->file : NULL;
}

const char *cr_secret_key_why(const struct cr_secret_key *key, enum cr_err err)
{
    const bool is_explained = key->session && key->session->answer.err != CR_OK;
    return is_explained ? key->session->answer.why : cr_err_text(err);
}

static bool set_pin(struct cr_pkcs11_session *s, const char *pin)
{
    cr_pin(s->pin, sizeof s->pin);
    explicit_bzero(s->pin, sizeof s->pin);
    if (!pin) return true;
    if (strlen(pin) >= sizeof s->pin)
        return cr_pkcs11_fail(&s->answer, CR_ERR_PERMISSION, "the PIN is too long");
    memcpy(s->pin, pin, strlen(pin));
    return true;
}

enum cr_err cr_pkcs11_login(struct cr_secret_key *key, const char *pin)
{
    struct cr_pkcs11_session *s = key->session;
    CR_ASSERT(s);
    return set_pin(s, pin) && cr_pkcs11_session_open(s) ? CR_OK : s->answer.err;
}

/* ---- a new key ---- */

static bool check_names(struct cr_pkcs11_session *s, const char *path)
{
    const char *fault = cr_pkcs11_place_fault(&s->file.place);
    if (fault) return cr_pkcs11_fail(&s->answer, CR_ERR_CONFIG, "%s", fault);
    if (!path || lstat(path, &(struct stat){0}) != 0) return true;
    return cr_pkcs11_fail(&s->answer, CR_ERR_EXISTS, "%s exists; a key is never overwritten", path);
}

static bool make_objects(struct cr_pkcs11_session *s, enum cr_alg alg)
{
    struct cr_pkcs11_request request = {.verb = alg ? CR_PKCS11_NEW : CR_PKCS11_ATTACH};
    if (alg) cr_pkcs11_request_add(&request, cr_alg_name(alg), strlen(cr_alg_name(alg)));
    if (!cr_pkcs11_session_ask(s, &request) || !cr_pkcs11_session_public(s, &s->file.public))
        return false;
    if (alg == 0 || alg == s->file.public.alg) return true;
    return cr_pkcs11_fail(&s->answer, CR_ERR_CRYPTO, "the hardware module has made %s, not %s",
                          cr_alg_name(s->file.public.alg), cr_alg_name(alg));
}

static bool write_file(struct cr_pkcs11_session *s, const char *path)
{
    char text[CR_PKCS11_FILE_BYTES];
    const size_t count = cr_pkcs11_file_encode(&s->file, text);
    if (cr_new_file(path, text, count, CR_READERS_OWNER)) return true;
    return cr_pkcs11_fail(&s->answer, errno == EEXIST ? CR_ERR_EXISTS : CR_ERR_IO,
                          "cannot write %s: %s", path, strerror(errno));
}

/* Keeps the error that has led here. */
static void undo_objects(struct cr_pkcs11_session *s, bool is_new)
{
    const struct cr_pkcs11_answer cause = s->answer;
    const bool is_undone =
        s->pipe.pid != 0 &&
        cr_pkcs11_session_ask(s, &(struct cr_pkcs11_request){.verb = CR_PKCS11_UNDO});
    cr_pkcs11_fail(
        &s->answer, cause.err, "%s%s", cause.why,
        is_undone || !is_new
            ? ""
            : ". The module may have made the key; then 'creto key attach' writes its file");
}

enum cr_err cr_pkcs11_key_make(const struct cr_pkcs11_place *place, enum cr_alg alg,
                               const char *pin, const char *path, struct cr_pkcs11_file *out,
                               char why[CR_PKCS11_WHY_BYTES])
{
    struct cr_pkcs11_session s = {.file.place = *place};
    if (check_names(&s, path) && set_pin(&s, pin) && cr_pkcs11_session_start(&s)) {
        if (make_objects(&s, alg) && cr_pkcs11_session_test(&s) && (!path || write_file(&s, path)))
            *out = s.file;
        else
            undo_objects(&s, alg != 0);
    }
    const enum cr_err err = s.answer.err;
    memcpy(why, s.answer.why, CR_PKCS11_WHY_BYTES);
    cr_pkcs11_session_close(&s);
    return err;
}
