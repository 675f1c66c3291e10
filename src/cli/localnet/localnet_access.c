/* SPDX-License-Identifier: Apache-2.0 */
/* localnet_access.c: the files of `localnet up --tls`: one self-signed certificate for all nodes,
 * and a token for each. */
#include <string.h>
#include <unistd.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "api/tokens.h"
#include "cli/localnet/localnet.h"
#include "os/clock.h"

/* An old file is of a command that was interrupted: the folder had none when it became a
 * network. */
static int write_file(const char *folder, const char *name, const char *text)
{
    char path[CR_PATH_BYTES_MAX];
    CR_ASSERT(cr_path_join(path, folder, name)); /* the home fits */
    (void)unlink(path);
    const enum cr_err err = cr_cli_write_secret(path, text);
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}

static bool fill_certificate(X509 *made, EVP_PKEY *key)
{
    X509_EXTENSION *hosts =
        X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, "DNS:localhost,IP:127.0.0.1");
    X509_NAME *name = X509_get_subject_name(made);
    const bool is_made =
        hosts != NULL && X509_set_version(made, X509_VERSION_3) == 1 &&
        ASN1_INTEGER_set_uint64(X509_get_serialNumber(made), cr_wall_ms()) == 1 &&
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)"creto localnet", -1,
                                   -1, 0) == 1 &&
        X509_set_issuer_name(made, name) == 1 && X509_add_ext(made, hosts, -1) == 1 &&
        X509_time_adj_ex(X509_getm_notBefore(made), -1, 0, NULL) != NULL &&
        X509_time_adj_ex(X509_getm_notAfter(made), 3650, 0, NULL) != NULL &&
        X509_set_pubkey(made, key) == 1 && X509_sign(made, key, EVP_sha256()) > 0;
    X509_EXTENSION_free(hosts);
    return is_made;
}

static int write_pem(const char *home, const char *name, BIO *pem, bool is_made)
{
    char text[2048] = "";
    if (is_made && BIO_read(pem, text, sizeof text - 1) > 0) return write_file(home, name, text);
    return cr_cli_fail(CR_EXIT_FAILED, "OpenSSL cannot make %s", name);
}

static int make_certificate(const char *home)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *certificate = X509_new();
    BIO *pem = BIO_new(BIO_s_mem());
    const bool is_made = key && certificate && pem && fill_certificate(certificate, key);
    int code =
        write_pem(home, "tls.key", pem,
                  is_made && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1);
    if (code == CR_EXIT_OK)
        code = write_pem(home, CR_LOCALNET_CERTIFICATE, pem,
                         PEM_write_bio_X509(pem, certificate) == 1);
    BIO_free(pem);
    X509_free(certificate);
    EVP_PKEY_free(key);
    return code;
}

int cr_localnet_make_access(const struct cr_localnet *net)
{
    char all[CR_VALIDATORS_MAX * 200] = "";
    int code = make_certificate(net->home);
    for (uint32_t i = 0; i < net->nodes && code == CR_EXIT_OK; i++) {
        char token[CR_TOKEN_TEXT_BYTES], line[CR_TOKEN_LINE_BYTES], folder[CR_PATH_BYTES_MAX];
        const size_t at = strlen(all);
        cr_token_new(token);
        cr_localnet_folder(net, i, folder);
        if (!cr_token_line("client", "write", token, line))
            return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
        code = write_file(folder, "tokens", line);
        (void)snprintf(line, sizeof line, "Authorization: Bearer %s\n", token);
        if (code == CR_EXIT_OK) code = write_file(folder, "client.header", line);
        (void)snprintf(all + at, sizeof all - at,
                       "https://127.0.0.1:%u %s\nhttp://127.0.0.1:%u %s\n", net->tls_port + i,
                       token, net->api_port + i, token);
    }
    return code == CR_EXIT_OK ? write_file(net->home, CR_LOCALNET_TOKENS, all) : code;
}
