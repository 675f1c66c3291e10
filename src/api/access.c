/* SPDX-License-Identifier: Apache-2.0 */
#include "api/access.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/address.h"
#include "config/path.h"
#include "crypto/new_file.h"
#include "http/issuer.h"
#include "http/tls.h"
#include "os/clock.h"
#include "os/thread.h"

enum { LOOK_US = 1000 * 1000 }; /* between two looks at the files */

/* What the files say. NULL: not configured. */
struct loaded {
    SSL_CTX *tls;
    struct cr_issuer *issuer;
    struct cr_tokens *tokens;
};

struct cr_access {
    const struct cr_config *config;
    struct cr_hash own_token;
    struct cr_renewal renewal;
    int64_t retry_s;         /* when a refused certificate becomes valid; 0: none waits */
    struct cr_thread thread; /* its lock protects the rest */
    struct loaded loaded;
    bool wants_reload, has_failed;
};

static bool fail(struct cr_config_failure *failure, const char *text)
{
    (void)snprintf(failure->text, sizeof failure->text, "%s", text);
    return false;
}

static void report(enum cr_log_level level, const char *event, const char *text)
{
    char quoted[900];
    cr_report(level, "api", event, "text=%s", cr_report_quote(text, quoted, sizeof quoted));
}

/* ---- files ---- */

static int64_t wall_s(void)
{
    return (int64_t)(cr_wall_ms() / 1000);
}

static bool renew_certificate(const struct cr_config *config, const struct loaded *loaded)
{
    return !loaded->issuer ||
           cr_issuer_renew(loaded->issuer, config->api_names, wall_s(), loaded->tls);
}

static bool load_issuer(const struct cr_config *config, struct loaded *out,
                        struct cr_config_failure *failure)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, config->keys, CR_ISSUER_FILE) || access(path, F_OK) != 0)
        return fail(failure, "api.names needs " CR_ISSUER_FILE " among the keys: run 'creto key "
                             "restore', or create a new CA with 'creto init --url'");
    out->issuer = cr_issuer_load(path, failure->text, sizeof failure->text);
    return out->issuer && (renew_certificate(config, out) || fail(failure, "out of memory"));
}

/* Unload *out also after a failure. */
static bool load(const struct cr_config *config, struct loaded *out,
                 struct cr_config_failure *failure)
{
    const struct cr_http_tls_files files = {config->api_certificate, config->api_key,
                                            config->api_client_ca};
    *out = (struct loaded){0};
    if (files.authorities[0] && !config->api_tls[0])
        return fail(failure, "api.client_ca protects only the TLS port: set api.tls, too");
    if (config->api_names[0] && files.certificate[0])
        return fail(failure, "api.names and api.certificate exclude each other: remove one");
    if (config->api_tls[0] && !config->api_names[0] && (!files.certificate[0] || !files.key[0]))
        return fail(failure, "api.tls needs api.certificate and api.key, or api.names; see "
                             "docs/guides/tls.md");
    if (config->api_tokens[0]) {
        out->tokens = cr_tokens_load("api.tokens", config->api_tokens, failure);
        if (!out->tokens) return false;
    }
    if (!config->api_tls[0]) return true;
    out->tls = cr_http_tls_new(&files, true, failure->text, sizeof failure->text);
    return out->tls && (!config->api_names[0] || load_issuer(config, out, failure));
}

static void unload(struct loaded *loaded)
{
    SSL_CTX_free(loaded->tls);
    cr_issuer_free(loaded->issuer);
    free(loaded->tokens);
}

static int64_t seconds_left(SSL_CTX *tls)
{
    return cr_http_tls_validity(tls).until_s - wall_s();
}

/* `fault` is that of cr_validity_fault. */
static bool check_dates(const char *fault, struct cr_config_failure *failure)
{
    if (!fault) return true;
    (void)snprintf(failure->text, sizeof failure->text,
                   "api.certificate, or an issuer in that file, %s", fault);
    return false;
}

/* The dates of a certificate must not keep a validator from starting. */
static void warn_of_dates(const struct loaded *loaded)
{
    struct cr_config_failure failure;
    if (check_dates(cr_validity_fault(cr_http_tls_validity(loaded->tls), wall_s()), &failure))
        return;
    const bool has_expired = seconds_left(loaded->tls) < 0;
    report(CR_LOG_LEVEL_ERROR, has_expired ? "certificate-expired" : "certificate-early",
           failure.text);
}

bool cr_access_check(const struct cr_config *config, struct cr_config_failure *failure)
{
    struct loaded loaded;
    const bool is_valid = load(config, &loaded, failure);
    warn_of_dates(&loaded);
    unload(&loaded);
    return is_valid;
}

static void report_loaded(const struct cr_config *config, const struct loaded *loaded)
{
    char tokens[16] = "off";
    if (loaded->tokens) (void)snprintf(tokens, sizeof tokens, "%" PRIu32, loaded->tokens->count);
    warn_of_dates(loaded);
    cr_report(CR_LOG_LEVEL_INFO, "api", "access-loaded",
              "tls=%s tokens=%s text=\"a change of creto.conf needs a restart\"",
              loaded->tls ? config->api_tls : "off", tokens);
}

static void reload(struct cr_access *access)
{
    struct cr_config_failure failure;
    struct loaded next, old = access->loaded;
    bool is_valid = load(access->config, &next, &failure);
    access->retry_s = 0;
    if (is_valid) {
        const char *fault =
            cr_validity_refuse(cr_http_tls_validity(old.tls), cr_http_tls_validity(next.tls),
                               wall_s(), &access->retry_s);
        is_valid = check_dates(fault, &failure);
    }
    cr_thread_lock(&access->thread);
    if (is_valid) access->loaded = next;
    access->has_failed = !is_valid;
    cr_thread_unlock(&access->thread);
    if (is_valid)
        report_loaded(access->config, &next);
    else
        report(CR_LOG_LEVEL_ERROR, "reload-failed", failure.text);
    unload(is_valid ? &old : &next);
}

static uint64_t stamp_of(const struct cr_config *config)
{
    const char *const paths[] = {config->api_certificate, config->api_key, config->api_client_ca,
                                 config->api_tokens};
    return cr_path_stamp(paths, CR_COUNT_OF(paths));
}

static void *run(void *context)
{
    struct cr_access *access = context;
    cr_thread_lock(&access->thread);
    while (!access->thread.stopping) {
        (void)renew_certificate(access->config, &access->loaded); /* or else in the next turn */
        if (!access->wants_reload && cr_thread_wait_until(&access->thread, cr_now_us() + LOOK_US))
            continue;
        const bool is_wanted =
            access->wants_reload || (access->retry_s != 0 && wall_s() >= access->retry_s);
        access->wants_reload = false;
        cr_thread_unlock(&access->thread);
        const uint64_t stamp = stamp_of(access->config);
        if (is_wanted) access->renewal.loaded = stamp;
        if (cr_renewal_is_due(&access->renewal, stamp) || is_wanted) reload(access);
        cr_thread_lock(&access->thread);
    }
    cr_thread_unlock(&access->thread);
    return NULL;
}

void cr_access_reload(struct cr_access *access)
{
    if (!access) {
        report_loaded(NULL, &(struct loaded){0});
        return;
    }
    cr_thread_lock(&access->thread);
    access->wants_reload = true;
    cr_thread_wake(&access->thread);
    cr_thread_unlock(&access->thread);
}

/* ---- open and close ---- */

/* It is kept over restarts, so that a command that watches the node goes on. */
static bool find_own_token(const char *home, struct cr_hash *out)
{
    char token[CR_TOKEN_TEXT_BYTES], path[CR_PATH_BYTES_MAX];
    if (cr_token_of_home(home, token)) return cr_token_hash(token, out);
    cr_token_new(token);
    token[sizeof token - 1] = '\n';
    return cr_path_join(path, home, CR_OWN_TOKEN_FILE) &&
           cr_new_file(path, token, sizeof token, CR_READERS_OWNER) &&
           cr_token_of_home(home, token) && cr_token_hash(token, out);
}

void cr_access_prepare(const struct cr_config *config)
{
    if (config->api_tokens[0]) (void)find_own_token(config->home, &(struct cr_hash){0});
}

static void warn_of_plain_port(const struct cr_config *config)
{
    struct cr_addresses places;
    if (!config->api_tokens[0] && !config->api_client_ca[0]) return;
    cr_address_resolve(config->api_listen, AF_UNSPEC, &places);
    if (places.count == 0 || cr_address_is_loopback(&places.items[0].storage)) return;
    report(
        CR_LOG_LEVEL_WARN, "plain-port-open",
        "api.listen is reachable from other machines: on this HTTP port, tokens travel in the "
        "clear and clients need no certificate. Set it to 127.0.0.1, and let clients use api.tls");
}

static void warn_of_any_host(const struct cr_config *config)
{
    if (config->api_tokens[0] || config->api_hosts[0]) return;
    report(CR_LOG_LEVEL_WARN, "any-host",
           "a web page in a browser on this machine could read the ledger: set api.hosts to "
           "localhost and the names that your proxy sends, or to * to allow that");
}

bool cr_access_open(const struct cr_config *config, struct cr_access **out,
                    struct cr_config_failure *failure)
{
    *out = NULL;
    warn_of_any_host(config);
    if (!config->api_tls[0] && !config->api_tokens[0]) return cr_access_check(config, failure);
    struct cr_access *access = calloc(1, sizeof *access);
    if (!access) return fail(failure, "out of memory");
    access->config = config;
    access->renewal.loaded = access->renewal.seen = stamp_of(config);
    cr_thread_init(&access->thread);
    if (!load(config, &access->loaded, failure) ||
        !(cr_thread_start(&access->thread, "cr-api-access", run, access) ||
          fail(failure, "cannot start a thread"))) {
        cr_access_close(access);
        return false;
    }
    if (access->loaded.tokens && !find_own_token(config->home, &access->own_token)) {
        report(CR_LOG_LEVEL_WARN, "no-own-token",
               "cannot read or make " CR_OWN_TOKEN_FILE
               " in the home folder, so commands with --home need --token-file");
    }
    warn_of_plain_port(config);
    report_loaded(config, &access->loaded);
    *out = access;
    return true;
}

void cr_access_close(struct cr_access *access)
{
    if (!access) return;
    cr_thread_stop(&access->thread);
    cr_thread_deinit(&access->thread);
    unload(&access->loaded);
    free(access);
}

/* ---- requests ---- */

enum cr_may cr_access_right(struct cr_access *access, const char *authorization, uint32_t *client)
{
    struct cr_hash hash;
    if (!access || !access->config->api_tokens[0]) return CR_MAY_WRITE;
    if (!cr_token_of_header(authorization, &hash)) return CR_MAY_NOTHING;
    *client ^= (uint32_t)cr_load_le(hash.bytes, 4);
    if (cr_hash_equal(&hash, &access->own_token)) return CR_MAY_READ;
    cr_thread_lock(&access->thread);
    const enum cr_may right = cr_tokens_right(access->loaded.tokens, &hash);
    cr_thread_unlock(&access->thread);
    return right;
}

struct cr_access_figures cr_access_figures(struct cr_access *access)
{
    if (!access) return (struct cr_access_figures){0};
    cr_thread_lock(&access->thread);
    SSL_CTX *tls = access->loaded.tls;
    const struct cr_access_figures figures = {access->has_failed, tls ? seconds_left(tls) : 0};
    cr_thread_unlock(&access->thread);
    return figures;
}

SSL *cr_access_new_session(void *context)
{
    struct cr_access *access = context;
    cr_thread_lock(&access->thread);
    SSL *session = SSL_new(access->loaded.tls);
    cr_thread_unlock(&access->thread);
    return session;
}

bool cr_access_accepts(struct cr_access *access, const SSL *session)
{
    cr_thread_lock(&access->thread);
    const bool accepts = cr_http_tls_accepts(access->loaded.tls, session);
    cr_thread_unlock(&access->thread);
    return accepts;
}
