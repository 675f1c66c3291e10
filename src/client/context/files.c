/* SPDX-License-Identifier: Apache-2.0 */
#include "client/context/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "client/answers.h"
#include "config/genesis/genesis_file.h"
#include "json/parse.h"

_Static_assert((int)CR_CONTEXT_WHY_BYTES == (int)CR_WHY_BYTES, "one buffer serves both");

X509_STORE *cr_context_authority(const char *text)
{
    BIO *pem = BIO_new_mem_buf(text, -1);
    X509_STORE *store = X509_STORE_new();
    const char *next = strstr(text, "-----BEGIN");
    bool is_valid = pem && store && next && !strstr(text, "ENCRYPTED"); /* OpenSSL would prompt */
    for (; is_valid && next; next = strstr(next + 1, "-----BEGIN")) {
        X509 *certificate = PEM_read_bio_X509(pem, NULL, NULL, NULL);
        is_valid = certificate && X509_STORE_add_cert(store, certificate) == 1;
        X509_free(certificate);
    }
    BIO_free(pem);
    ERR_clear_error();
    if (is_valid && X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1) return store;
    X509_STORE_free(store);
    return NULL;
}

static bool read_url(const json_t *object, const char *member, struct cr_url *out)
{
    const char *text = cr_client_text(object, member);
    return strlen(text) < CR_URL_BYTES_MAX && cr_url_parse(text, strlen(text), out) &&
           !out->name[0];
}

bool cr_context_check_urls(const struct cr_user_context *context, char why[CR_JSON_WHY_BYTES])
{
    const json_t *nodes = cr_context_nodes(context);
    struct cr_url url, other;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (!read_url(node, "url", &url))
            return cr_json_refuse(why, "nodes[%zu].url is not like https://a.example:7443", i);
        for (size_t k = 0; k < i; k++) {
            if (read_url(json_array_get(nodes, k), "url", &other) && cr_url_equal(&url, &other))
                return cr_json_refuse(why, "nodes[%zu].url occurs twice", i);
        }
        const char *text = json_string_value(json_object_get(node, "authority"));
        X509_STORE *authority = text ? cr_context_authority(text) : NULL;
        if (text && !authority)
            return cr_json_refuse(
                why, "nodes[%zu].authority must contain only CA certificates in PEM", i);
        X509_STORE_free(authority);
    }
    const char *own = json_string_value(json_object_get(context->local, "own"));
    return !own || cr_context_find_node(context, own) || read_url(context->local, "own", &url) ||
           cr_json_refuse(why, "own is neither the name of one of the nodes nor a URL");
}

static json_t *parse_file(const char *path, char why[CR_JSON_WHY_BYTES])
{
    struct cr_text_file file;
    if (!cr_text_file_open(path, CR_NETWORK_FILE_BYTES_MAX, &file)) {
        (void)cr_json_refuse(why, "%s", strerror(errno));
        return NULL;
    }
    json_t *json = cr_json_parse(file.text, file.count, 0, why);
    cr_text_file_free(&file);
    return json;
}

enum cr_err cr_context_open(const char *word, struct cr_user_context *out, char why[CR_WHY_BYTES])
{
    char fault[CR_JSON_WHY_BYTES];
    const enum cr_err err = cr_context_load(word, parse_file, out, why);
    if (err != CR_OK || cr_context_check_urls(out, fault)) return err;
    return cr_client_fail(why, CR_ERR_CONFIG, "%s: %s", word, fault);
}

enum cr_err cr_context_genesis(const struct cr_user_context *context, struct cr_genesis *out,
                               char why[CR_WHY_BYTES])
{
    struct cr_config_failure failure;
    const char *text = json_string_value(json_object_get(context->network, "genesis"));
    const enum cr_err err = cr_genesis_parse(text, out, &failure);
    return err == CR_OK ? err : cr_client_fail(why, err, "the context's genesis: %s", failure.text);
}

bool cr_context_save_proven(const struct cr_user_context *context, const json_t *proven)
{
    char aside[CR_CONTEXT_PATH_BYTES + 8];
    (void)snprintf(aside, sizeof aside, "%s.XXXXXX", context->proven_path);
    errno = ENOENT;
    const int fd = context->proven_path[0] ? mkostemp(aside, O_CLOEXEC) : -1;
    if (fd < 0) return false;
    char *text = json_dumps(proven, JSON_INDENT(1));
    const bool is_written =
        text && write(fd, text, strlen(text)) == (ssize_t)strlen(text) && fsync(fd) == 0;
    free(text);
    if (close(fd) == 0 && is_written && rename(aside, context->proven_path) == 0) return true;
    (void)unlink(aside);
    return false;
}
