/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/access.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "config/text_file.h"
#include "http/issuer.h"
#include "repair/job.h"

/* ---- the plan ---- */

/* The text `first`, and then the certificates of a file without its private keys. NULL: the file
 * contains none. */
static json_t *read_certificates(const char *first, const char *path)
{
    static char no_passphrase[] = "";
    BIO *file = BIO_new_file(path, "re"), *pem = BIO_new(BIO_s_mem());
    uint32_t count = 0;
    char *bytes = NULL;
    CR_ASSERT(pem != NULL && BIO_puts(pem, first) >= 0);
    for (X509 *one; file != NULL && (one = PEM_read_bio_X509(file, NULL, NULL, no_passphrase));) {
        count += PEM_write_bio_X509(pem, one) == 1;
        X509_free(one);
    }
    const long length = BIO_get_mem_data(pem, &bytes);
    json_t *text = count > 0 ? json_stringn(bytes, (size_t)length) : NULL;
    BIO_free(file);
    BIO_free(pem);
    ERR_clear_error();
    return text;
}

static int refuse_certificates(const char *path)
{
    return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", path,
                       access(path, R_OK) != 0 ? strerror(errno)
                                               : "it contains no certificate in PEM");
}

static bool read_url(const char *text, struct cr_url *out)
{
    char lower[CR_URL_BYTES_MAX];
    const size_t count = strlen(text);
    if (count >= sizeof lower) return false;
    for (size_t i = 0; i <= count; i++)
        lower[i] = (char)tolower((unsigned char)text[i]);
    return cr_url_parse(lower, count, out) && out->is_https && !out->path[0] && !out->name[0];
}

int cr_cli_plan_access(const char *url, const char *authority, const char *owner,
                       struct cr_access_plan *out)
{
    struct cr_public_key key;
    *out = (struct cr_access_plan){.authority = authority};
    if (!read_url(url, &out->url))
        return cr_cli_fail(CR_EXIT_USAGE, "--url %s: write it like https://a.example:7443", url);
    if (authority != NULL && strcmp(authority, "public") != 0) {
        out->certificates = read_certificates("", authority);
        if (out->certificates == NULL) return refuse_certificates(authority);
    }
    if (owner == NULL) return CR_EXIT_OK;
    const int code = cr_cli_public_key_load(owner, &key);
    if (code == CR_EXIT_OK) out->owner = cr_cli_public_key_json(&key);
    return code;
}

/* ---- the CA ---- */

static int create_issuer(const char *path, const char *name)
{
    char *text = cr_issuer_generate(name);
    if (text == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const enum cr_err err = cr_cli_write_secret(path, text);
    OPENSSL_cleanse(text, strlen(text));
    free(text);
    return cr_cli_check_written(path, err);
}

/* While the node serves another certificate, clients must accept that one, too. */
static int set_own_authority(const struct cr_config *config, json_t *validator)
{
    const struct cr_repair_path path = cr_repair_path("%s/" CR_ISSUER_FILE, config->keys);
    char why[CR_PATH_BYTES_MAX + 128];
    if (access(path.text, F_OK) != 0) {
        const int code =
            create_issuer(path.text, json_string_value(json_object_get(validator, "name")));
        if (code != CR_EXIT_OK) return code;
    }
    struct cr_issuer *issuer = cr_issuer_load(path.text, why, sizeof why);
    if (issuer == NULL) return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    char *own = cr_issuer_certificate(issuer);
    CR_ASSERT(own != NULL);
    json_t *text = config->api_certificate[0] ? read_certificates(own, config->api_certificate)
                                              : json_string(own);
    free(own);
    cr_issuer_free(issuer);
    if (json_object_set_new(validator, "authority", text) == 0) return CR_EXIT_OK;
    return refuse_certificates(config->api_certificate);
}

/* ---- the token of the operator ---- */

void cr_cli_local_url(const struct cr_config *config, char out[CR_URL_BYTES_MAX])
{
    static const struct {
        const char *all, *here; /* a node on all addresses is reached at this one */
    } hosts[] = {{"0.0.0.0:", "127.0.0.1:"}, {"[::]:", "[::1]:"}};
    const char *host = "", *rest = config->api_listen;
    for (uint32_t i = 0; i < CR_COUNT_OF(hosts) && host[0] == 0; i++) {
        if (strncmp(rest, hosts[i].all, strlen(hosts[i].all)) != 0) continue;
        host = hosts[i].here;
        rest += strlen(hosts[i].all);
    }
    (void)snprintf(out, CR_URL_BYTES_MAX, "http://%s%.200s", host, rest);
}

static bool read_local_token(const struct cr_config *config, char out[CR_TOKEN_TEXT_BYTES])
{
    struct cr_text_file file;
    struct cr_text_line line = {0};
    if (!cr_text_file_open(cr_repair_path("%s/" CR_LOCAL_TOKEN_FILE, config->home).text,
                           CR_TOKENS_FILE_BYTES_MAX, &file))
        return false;
    const bool is_read = cr_text_next_line(file.text, file.count, &line) && line.words_count == 2 &&
                         strlen(line.words[1]) == CR_TOKEN_TEXT_BYTES - 1;
    if (is_read) memcpy(out, line.words[1], CR_TOKEN_TEXT_BYTES);
    cr_text_file_free(&file);
    return is_read;
}

bool cr_cli_local_token(const struct cr_config *config, char out[CR_TOKEN_TEXT_BYTES])
{
    struct cr_config_failure failure;
    struct cr_hash hash;
    if (!read_local_token(config, out) || !cr_token_hash(out, &hash)) return false;
    struct cr_tokens *tokens = cr_tokens_load("api.tokens", config->api_tokens, &failure);
    const bool is_listed = tokens != NULL && cr_tokens_right(tokens, &hash) != CR_MAY_NOTHING;
    free(tokens);
    return is_listed;
}

static int make_local_token(const struct cr_config *config)
{
    char token[CR_TOKEN_TEXT_BYTES], url[CR_URL_BYTES_MAX];
    if (!read_local_token(config, token)) {
        cr_token_new(token);
        cr_cli_local_url(config, url);
        const int code = cr_cli_save_token(
            cr_repair_path("%s/" CR_LOCAL_TOKEN_FILE, config->home).text, url, token);
        if (code != CR_EXIT_OK) return code;
    }
    return cr_cli_ensure_token(config, "local", token);
}

/* ---- the folder ---- */

static bool has_name(const char *list, const char *name)
{
    for (size_t count; *(list += strspn(list, ", ")) != 0; list += count) {
        count = strcspn(list, ", ");
        if (count == strlen(name) && strncmp(list, name, count) == 0) return true;
    }
    return false;
}

/* An existing creto.conf belongs to the operator, who also knows when clients are prepared. */
static void name_missing_settings(const struct cr_config *config, const struct cr_access_plan *plan)
{
    const bool needs_names = !plan->authority && !has_name(config->api_names, plan->url.host);
    const bool needs_files = plan->authority && !config->api_certificate[0];
    const char *port = strrchr(config->api_tls, ':');
    const bool needs_port = port == NULL || strcmp(port + 1, plan->url.port) != 0;
    if (config->api_tokens[0] && !needs_port && !needs_names && !needs_files) return;
    fprintf(stderr, "creto.conf is unchanged. When the clients have a network file with this "
                    "validator.json,\nset these keys under [api], and restart the node:\n");
    if (needs_port) {
        fprintf(stderr, "  tls = 0.0.0.0:%s%s\n", plan->url.port,
                port != NULL ? "    # unless that port is forwarded; token files name the URL, too"
                             : "");
    }
    if (!config->api_tokens[0]) fputs("  tokens = tokens\n", stderr);
    if (needs_names) {
        fprintf(stderr, "  names = %s%s\n", plan->url.host,
                config->api_certificate[0] ? "    # in place of certificate and key" : "");
    }
    if (needs_files)
        fputs("  certificate = tls.crt    # in place of names\n  key = tls.key\n", stderr);
}

/* The URL is written last, so a repetition does not bring back a token that was removed. */
static int complete_validator(const struct cr_config *config, const struct cr_access_plan *plan,
                              json_t *validator)
{
    int code = json_object_get(validator, "url") == NULL ? make_local_token(config) : CR_EXIT_OK;
    json_object_set_new(validator, "url", json_string(plan->url.origin));
    if (plan->owner != NULL) json_object_set(validator, "owner", plan->owner);
    json_object_del(validator, "authority");
    if (plan->certificates != NULL) json_object_set(validator, "authority", plan->certificates);
    if (code == CR_EXIT_OK && plan->authority == NULL) code = set_own_authority(config, validator);
    return code;
}

int cr_cli_make_access(const char *home, const struct cr_access_plan *plan)
{
    static struct cr_config config;
    const struct cr_repair_path path = cr_repair_path("%s/validator.json", home);
    int code = cr_cli_config_load(home, &config);
    if (code != CR_EXIT_OK) return code;
    const int lock = cr_cli_lock(home);
    json_t *validator = cr_cli_validator_open(path.text, &(struct cr_genesis_validator){0}, &code);
    if (validator != NULL) code = complete_validator(&config, plan, validator);
    if (code == CR_EXIT_OK) code = cr_cli_save_json(path.text, validator, cr_cli_replace_file);
    if (code == CR_EXIT_OK) name_missing_settings(&config, plan);
    json_decref(validator);
    (void)close(lock); /* -1 if there is no lock */
    return code;
}
