/* SPDX-License-Identifier: Apache-2.0 */
#include "client/credentials.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "audit/epoch_json.h"
#include "config/config_text.h"
#include "config/genesis/genesis_file.h"
#include "config/path.h"
#include "crypto/verifier.h"
#include "http/tls.h"
#include "receipt/context.h"
#include "json/parse.h"
#include "json/stream.h"

enum cr_err cr_client_fail(char why[CR_WHY_BYTES], enum cr_err err, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(why, CR_WHY_BYTES, format, list); /* truncation is harmless */
    va_end(list);
    return err;
}

bool cr_client_is_word(const char *text)
{
    while (*text > ' ' && *text < 0x7f)
        text++;
    return *text == 0;
}

static void choose_verifier(void)
{
    if (cr_verifier_is_set()) return;
    const struct cr_verifier *fastest = cr_verifier_start(NULL);
    cr_verifier_use(fastest ? fastest : &cr_verifier_openssl);
}

void cr_credentials_start_crypto(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, choose_verifier);
}

/* ---- tokens ---- */

unsigned cr_token_file_find(const char *text, size_t count, const struct cr_url *url,
                            char token[CR_TOKEN_BYTES_MAX])
{
    struct cr_url named;
    for (struct cr_text_line line = {0}; cr_text_next_line(text, count, &line);) {
        if (line.words_count != 2 || !cr_url_parse(line.words[0], strlen(line.words[0]), &named) ||
            !cr_client_is_word(line.words[1]) || strlen(line.words[1]) >= CR_TOKEN_BYTES_MAX)
            return line.number;
        if (cr_url_equal(&named, url)) memcpy(token, line.words[1], strlen(line.words[1]) + 1);
    }
    return 0;
}

/* No message has the path of a file that is missing: it may be a token, given by mistake. */
static enum cr_err read_tokens(const char *path, struct cr_text_file *out, char why[CR_WHY_BYTES])
{
    char token[CR_TOKEN_BYTES_MAX];
    struct stat status;
    if (stat(path, &status) != 0 || !cr_text_file_open(path, 1 << 20, out))
        return cr_client_fail(why, cr_path_error(errno), "cannot read the token file: %s",
                              strerror(errno));
    if (S_ISREG(status.st_mode) && (status.st_mode & S_IRWXO))
        return cr_client_fail(why, CR_ERR_PERMISSION,
                              "%s: other users have access to it; restrict it with chmod o=", path);
    const unsigned line = cr_token_file_find(out->text, out->count, &(struct cr_url){0}, token);
    if (line == 0) return CR_OK;
    return cr_client_fail(why, CR_ERR_CONFIG,
                          "%s:%u: expected a URL and its token, as in https://a.example:7443 TOKEN",
                          path, line);
}

static enum cr_err load_tokens(struct cr_credentials *c, char why[CR_WHY_BYTES])
{
    struct cr_text_file next = {0};
    const enum cr_err err = read_tokens(c->paths[CR_FILE_TOKENS], &next, why);
    struct cr_text_file unused = err == CR_OK ? c->tokens : next;
    if (err == CR_OK) c->tokens = next;
    if (unused.text) cr_text_file_free(&unused);
    return err;
}

/* ---- certificates, and the trust file ---- */

static enum cr_err load_tls(struct cr_credentials *c, char why[CR_WHY_BYTES])
{
    const struct cr_http_tls_files files = {.certificate = c->paths[CR_FILE_CERTIFICATE],
                                            .authorities = c->paths[CR_FILE_AUTHORITIES]};
    SSL_CTX *next = cr_http_tls_new(&files, false, why, CR_WHY_BYTES);
    c->retry_s = 0;
    if (!next) return CR_ERR_CONFIG;
    const char *fault = NULL;
    if (c->tls) {
        fault = cr_validity_refuse(cr_http_tls_validity(c->tls), cr_http_tls_validity(next),
                                   time(NULL), &c->retry_s);
    }
    if (fault) {
        SSL_CTX_free(next);
        return cr_client_fail(why, CR_ERR_CONFIG, "%s: a certificate %s", files.certificate, fault);
    }
    SSL_CTX_free(c->tls);
    c->tls = next;
    return CR_OK;
}

bool cr_credentials_use_trust(struct cr_credentials *c, json_t *json, char why[CR_JSON_WHY_BYTES])
{
    char chain[sizeof c->chain];
    struct cr_trust next;
    json_t *trust = cr_trust_take(json, &next, why);
    if (!trust) return false;
    cr_hex_encode(next.genesis_id.bytes, CR_TX_CHAIN_BYTES, chain);
    if (c->chain[0] && strcmp(chain, c->chain) != 0) {
        json_decref(trust);
        return cr_json_refuse(why, "it is of another chain");
    }
    json_decref(c->trust_json);
    c->trust_json = trust;
    c->trust = next;
    memcpy(c->chain, chain, sizeof chain);
    return true;
}

static enum cr_err load_trust(struct cr_credentials *c, char why[CR_WHY_BYTES])
{
    const char *path = c->paths[CR_FILE_TRUST];
    char fault[CR_JSON_WHY_BYTES];
    struct cr_text_file file;
    if (!cr_text_file_open(path, 64 << 20, &file))
        return cr_client_fail(why, cr_path_error(errno), "%s: %s", path, strerror(errno));
    json_t *json = cr_json_parse(file.text, file.count, 0, fault);
    cr_text_file_free(&file);
    const bool is_valid = json && cr_credentials_use_trust(c, json, fault);
    json_decref(json);
    return is_valid ? CR_OK : cr_client_fail(why, CR_ERR_CONFIG, "%s: %s", path, fault);
}

/* ---- validators ---- */

struct reading {
    struct cr_genesis genesis;
    struct cr_epoch_chain chain;
    struct cr_epoch_proof proof;
};

static const char *add_epoch(void *context, const json_t *json)
{
    struct reading *r = context;
    if (!cr_epoch_proof_from_json(json, r->genesis.validators_count, &r->proof))
        return r->proof.text;
    return cr_epoch_chain_add(&r->chain, &r->proof) ? NULL : r->chain.text;
}

static enum cr_err read_validators(const struct cr_client_options *options, struct reading *r,
                                   struct cr_credentials *out, char why[CR_WHY_BYTES])
{
    struct cr_config_failure failure;
    char fault[CR_JSON_WHY_BYTES];
    const enum cr_err err = cr_genesis_load(options->genesis, &r->genesis, &failure);
    if (err != CR_OK) return cr_client_fail(why, err, "%s", failure.text);
    cr_epoch_chain_begin(&r->chain, &r->genesis);
    if (options->trusted_epoch &&
        !cr_config_parse_epoch(options->trusted_epoch, &r->chain.trusted)) {
        return cr_client_fail(
            why, CR_ERR_CONFIG,
            "the trusted epoch is not NUMBER:ORIGIN; 'creto epoch show' prints both");
    }
    if (options->epochs && !cr_json_stream_each(options->epochs, add_epoch, r, fault))
        return cr_client_fail(why, CR_ERR_CONFIG, "%s proves nothing: %s", options->epochs, fault);
    if (r->chain.epoch < r->chain.trusted.number)
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "the epochs file does not reach the trusted epoch");
    out->genesis_id = r->genesis.id;
    cr_hex_encode(out->genesis_id.bytes, CR_TX_CHAIN_BYTES, out->chain);
    out->seats_count = r->chain.committee.validators_count;
    for (uint32_t i = 0; i < out->seats_count; i++) {
        struct cr_known_seat *seat = &out->seats[i];
        memcpy(seat->name, r->chain.validators[i].name, sizeof seat->name);
        memcpy(seat->key, r->chain.validators[i].transport_key.bytes, sizeof seat->key);
        seat->stake = r->chain.committee.stake[i];
        out->stake_total += seat->stake;
    }
    return CR_OK;
}

static enum cr_err load_validators(const struct cr_client_options *options,
                                   struct cr_credentials *out, char why[CR_WHY_BYTES])
{
    struct cr_net_failure failure;
    if (cr_tls_open_h3(&out->quic, NULL, &failure) != CR_OK)
        return cr_client_fail(why, failure.err, "%s", failure.text);
    struct reading *reading = calloc(1, sizeof *reading);
    out->seats = calloc(CR_VALIDATORS_MAX, sizeof *out->seats);
    const enum cr_err err = reading && out->seats
                                ? read_validators(options, reading, out, why)
                                : cr_client_fail(why, CR_ERR_FULL, "out of memory");
    free(reading);
    return err;
}

/* ---- all files ---- */

static enum cr_err (*const loaders[CR_FILES])(struct cr_credentials *, char *) = {
    load_tokens, load_tls, load_tls, load_trust};

static uint64_t stamp_of(const char *path)
{
    return cr_path_stamp(&path, 1);
}

enum cr_err cr_credentials_load(const struct cr_client_options *options, struct cr_credentials *out,
                                char why[CR_WHY_BYTES])
{
    const char *const paths[CR_FILES] = {options->token_file, options->ca_file, options->cert_file,
                                         options->trust_file};
    for (uint32_t i = 0; i < CR_FILES; i++) {
        if (paths[i] && !(out->paths[i] = strdup(paths[i])))
            return cr_client_fail(why, CR_ERR_FULL, "out of memory");
        out->renewals[i].loaded = out->renewals[i].seen = stamp_of(paths[i]);
    }
    enum cr_err err = options->genesis ? load_validators(options, out, why) : CR_OK;
    for (uint32_t i = 0; i < CR_FILES && err == CR_OK; i++)
        if (paths[i] && !(loaders[i] == load_tls && out->tls)) err = loaders[i](out, why);
    return err;
}

enum cr_err cr_credentials_renew(struct cr_credentials *credentials, char why[CR_WHY_BYTES])
{
    for (uint32_t i = 0; i < CR_FILES; i++) {
        const char *path = credentials->paths[i];
        if (path && cr_renewal_is_due(&credentials->renewals[i], stamp_of(path)))
            return loaders[i](credentials, why);
    }
    if (credentials->retry_s != 0 && time(NULL) >= credentials->retry_s)
        return load_tls(credentials, why);
    return CR_ERR_NOT_FOUND;
}

SSL_CTX *cr_credentials_tls(struct cr_credentials *credentials)
{
    if (!credentials->tls)
        credentials->tls = cr_http_tls_new(&(struct cr_http_tls_files){0}, false, NULL, 0);
    return credentials->tls;
}

void cr_credentials_free(struct cr_credentials *credentials)
{
    if (credentials->tokens.text) cr_text_file_free(&credentials->tokens);
    SSL_CTX_free(credentials->tls);
    cr_tls_close(&credentials->quic);
    free(credentials->seats);
    json_decref(credentials->trust_json);
    for (uint32_t i = 0; i < CR_FILES; i++)
        free(credentials->paths[i]);
}
