/* SPDX-License-Identifier: Apache-2.0 */
#include "http/tls.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

/* OpenSSL's macros cast const away. */
static char groups[] = "X25519MLKEM768/X25519:P-256:P-384", no_passphrase[] = "";

static bool is_given(const char *path)
{
    return path && path[0] != 0;
}

/* The following return NULL, or what is wrong with the file. A pipe would block the reader. */
const char *cr_http_tls_check_file(const char *path, bool is_secret)
{
    struct stat status;
    if (stat(path, &status) != 0 || access(path, R_OK) != 0) return strerror(errno);
    if (!S_ISREG(status.st_mode)) return "it is not a file";
    return is_secret && (status.st_mode & S_IRWXO) ? "other users have access to it: chmod o= it"
                                                   : NULL;
}

static const char *use_certificate(SSL_CTX *context, const char *path)
{
    const char *fault = cr_http_tls_check_file(path, false);
    if (fault || SSL_CTX_use_certificate_chain_file(context, path) == 1) return fault;
    return ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL
               ? "its key or signature is too weak, or of an unknown kind"
               : "it is not a chain of certificates in PEM";
}

static const char *use_key(SSL_CTX *context, const char *path)
{
    const char *fault = cr_http_tls_check_file(path, true);
    if (fault) return fault;
    BIO *file = BIO_new_file(path, "re");
    EVP_PKEY *key = file ? PEM_read_bio_PrivateKey(file, NULL, NULL, no_passphrase) : NULL;
    if (!key)
        fault = "it is not a private key in PEM, without a passphrase";
    else if (SSL_CTX_use_PrivateKey(context, key) != 1 || SSL_CTX_check_private_key(context) != 1)
        fault = "this key does not fit the certificate, which must be the first one of its file";
    EVP_PKEY_free(key);
    BIO_free(file);
    return fault;
}

/* An intermediate authority may stand without its root. */
static const char *use_authorities(SSL_CTX *context, const char *path, bool is_server)
{
    const char *fault = cr_http_tls_check_file(path, false);
    if (fault) return fault;
    if (SSL_CTX_load_verify_file(context, path) != 1)
        return "it is not a list of certificates in PEM";
    if (is_server) SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(path));
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
    return NULL;
}

/* A linked-in OpenSSL knows only the paths of the distribution that has built it. If no authority
 * is found, no server is trusted. */
static void use_system_authorities(SSL_CTX *context)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch, NixOS */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, RHEL */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",                                 /* Alpine */
    };
    (void)SSL_CTX_set_default_verify_paths(context);
    (void)SSL_CTX_load_verify_dir(context, "/etc/ssl/certs");
    if (getenv(X509_get_default_cert_file_env()) || access(X509_get_default_cert_file(), F_OK) == 0)
        return;
    for (size_t i = 0; i < CR_COUNT_OF(bundles); i++)
        if (SSL_CTX_load_verify_file(context, bundles[i]) == 1) return;
}

static SSL_CTX *new_context(bool is_server, bool has_authorities)
{
    /* A resumed session has no chain, and could outlive the certificate of its client. */
    const size_t tickets = has_authorities ? 0 : 1;
    SSL_CTX *context = SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method());
    if (!context) return NULL;
    SSL_CTX_set_options(context, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION |
                                     SSL_OP_NO_TX_CERTIFICATE_COMPRESSION);
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_default_passwd_cb_userdata(context, no_passphrase);
    if (has_authorities || !is_server)
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    if (!has_authorities && !is_server) use_system_authorities(context);
    if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
        SSL_CTX_set1_groups_list(context, groups) == 1 &&
        SSL_CTX_set_num_tickets(context, tickets) == 1)
        return context;
    SSL_CTX_free(context);
    return NULL;
}

SSL_CTX *cr_http_tls_new(const struct cr_http_tls_files *files, bool is_server, char *why,
                         size_t why_bytes)
{
    SSL_CTX *context = new_context(is_server, is_given(files->authorities));
    const char *path = "TLS", *fault = context ? NULL : "OpenSSL cannot start";
    ERR_clear_error();
    if (!fault && is_given(files->certificate)) {
        fault = use_certificate(context, path = files->certificate);
        if (!fault) fault = use_key(context, path = is_given(files->key) ? files->key : path);
    }
    if (!fault && is_given(files->authorities))
        fault = use_authorities(context, path = files->authorities, is_server);
    ERR_clear_error();
    if (!fault) return context;
    (void)snprintf(why, why_bytes, "%s: %s", path, fault);
    SSL_CTX_free(context);
    return NULL;
}

SSL *cr_http_tls_dial(SSL_CTX *context, const char *host)
{
    char name[256];
    SSL *session = SSL_new(context);
    if (!session) return NULL;
    (void)snprintf(name, sizeof name, "%s", host);
    SSL_set_hostflags(session, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host) == 1 ||
        (SSL_set1_host(session, host) == 1 && SSL_set_tlsext_host_name(session, name) == 1))
        return session;
    SSL_free(session);
    return NULL;
}

static int64_t seconds_of(const ASN1_TIME *time)
{
    struct tm date;
    return ASN1_TIME_to_tm(time, &date) == 1 ? timegm(&date) : 0;
}

static int64_t expiry_of(const X509 *certificate)
{
    return seconds_of(X509_get0_notAfter(certificate));
}

static int64_t first_expiry_of(const STACK_OF(X509) * chain)
{
    int64_t first = INT64_MAX;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        const int64_t expiry = expiry_of(sk_X509_value(chain, i));
        if (expiry < first) first = expiry;
    }
    return first;
}

bool cr_http_tls_accepts(SSL_CTX *context, const SSL *session)
{
    if (SSL_CTX_get_verify_mode(context) == SSL_VERIFY_NONE) return true;
    if (SSL_get_SSL_CTX(session) == context)
        return time(NULL) <= first_expiry_of(SSL_get0_verified_chain(session));
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    const bool accepts = check &&
                         X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context),
                                             SSL_get0_peer_certificate(session),
                                             SSL_get_peer_cert_chain(session)) == 1 &&
                         X509_verify_cert(check) == 1;
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return accepts;
}

struct cr_validity cr_http_tls_validity(SSL_CTX *context)
{
    STACK_OF(X509) *issuers = NULL;
    const X509 *own = context ? SSL_CTX_get0_certificate(context) : NULL;
    if (!own) return (struct cr_validity){0, INT64_MAX};
    struct cr_validity all = {seconds_of(X509_get0_notBefore(own)), expiry_of(own)};
    (void)SSL_CTX_get0_chain_certs(context, &issuers);
    for (int i = 0; i < sk_X509_num(issuers); i++) {
        const X509 *issuer = sk_X509_value(issuers, i);
        const int64_t from_s = seconds_of(X509_get0_notBefore(issuer));
        if (from_s > all.from_s) all.from_s = from_s;
        if (expiry_of(issuer) < all.until_s) all.until_s = expiry_of(issuer);
    }
    return all;
}

const char *cr_validity_fault(struct cr_validity validity, int64_t now_s)
{
    if (now_s > validity.until_s) return "has expired: renew it";
    if (now_s < validity.from_s) return "is not valid yet: wait until it is, or check the clock";
    return NULL;
}

const char *cr_validity_refuse(struct cr_validity old, struct cr_validity next, int64_t now_s,
                               int64_t *retry_s)
{
    const char *fault = cr_validity_fault(old, now_s) ? NULL : cr_validity_fault(next, now_s);
    *retry_s = fault && now_s < next.from_s ? next.from_s : 0;
    return fault;
}

/* Both work on copies, because OpenSSL uses a session only once. After a failure the next handshake
 * is a full one. */
void cr_http_ticket_offer(const struct cr_http_ticket *ticket, SSL *session)
{
    SSL_SESSION *copy = ticket->session ? SSL_SESSION_dup(ticket->session) : NULL;
    if (copy) (void)SSL_set_session(session, copy);
    SSL_SESSION_free(copy);
}

void cr_http_ticket_renew(struct cr_http_ticket *ticket, const SSL *session)
{
    const SSL_SESSION *newest = SSL_get0_session(session);
    if (!newest || !SSL_SESSION_is_resumable(newest)) return;
    SSL_SESSION_free(ticket->session);
    ticket->session = SSL_SESSION_dup(newest);
}
