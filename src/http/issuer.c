/* SPDX-License-Identifier: Apache-2.0 */
#include "http/issuer.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "http/tls.h"

enum {
    DAY_S = 86400,
    BACKDATED_S = DAY_S, /* for clients whose clock is behind */
    LIFETIME_S = 90 * DAY_S,
    RENEWED_AFTER_S = 30 * DAY_S,
};

/* From 2000 to the end of 9999, which means "no expiry" (RFC 5280). So a wrong clock at the time of
 * `creto init` does no harm. */
static const struct cr_validity always = {946684800, 253402300799};

struct cr_issuer {
    EVP_PKEY *key;
    X509 *certificate;
};

/* ---- certificates ---- */

/* Browsers, Node.js and Python accept no ML-DSA certificates yet. */
static EVP_PKEY *generate_key(void)
{
    return EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
}

static bool set_random_serial(X509 *certificate)
{
    BIGNUM *number = BN_new();
    const bool is_set = number && BN_rand(number, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                        BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return is_set;
}

static bool set_subject(X509 *certificate, const char *name, EVP_PKEY *key,
                        struct cr_validity validity)
{
    return X509_set_version(certificate, X509_VERSION_3) == 1 && set_random_serial(certificate) &&
           X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                                      (const uint8_t *)name, -1, -1, 0) == 1 &&
           ASN1_TIME_set(X509_getm_notBefore(certificate), validity.from_s) != NULL &&
           ASN1_TIME_set(X509_getm_notAfter(certificate), validity.until_s) != NULL &&
           X509_set_pubkey(certificate, key) == 1;
}

static bool add_extension(X509 *certificate, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    const bool is_added = extension && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

static bool sign(X509 *certificate, const struct cr_issuer *issuer)
{
    X509 *by = issuer->certificate;
    return X509_set_issuer_name(certificate, X509_get_subject_name(by)) == 1 &&
           add_extension(certificate, by, NID_subject_key_identifier, "hash") &&
           add_extension(certificate, by, NID_authority_key_identifier, "keyid:always") &&
           X509_sign(certificate, issuer->key, EVP_sha256()) > 0;
}

static bool add_name(GENERAL_NAMES *list, const char *text)
{
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(text);
    GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, address ? GEN_IPADD : GEN_DNS, text, 0);
    ASN1_OCTET_STRING_free(address);
    if (name && sk_GENERAL_NAME_push(list, name) > 0) return true;
    GENERAL_NAME_free(name);
    return false;
}

static bool add_names(X509 *certificate, const char *names)
{
    GENERAL_NAMES *list = GENERAL_NAMES_new();
    char *copy = strdup(names), *rest = copy;
    bool is_added = list && copy;
    for (const char *name; is_added && (name = strsep(&rest, ", ")) != NULL;)
        is_added = name[0] == 0 || add_name(list, name);
    is_added = is_added && X509_add1_ext_i2d(certificate, NID_subject_alt_name, list, 0, 0) == 1;
    GENERAL_NAMES_free(list);
    free(copy);
    return is_added;
}

/* ---- the file ---- */

static char *pem_of(const X509 *certificate, const EVP_PKEY *key)
{
    BIO *pem = BIO_new(BIO_s_secmem());
    char *bytes = NULL, *text = NULL;
    if (pem && (!key || PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1) &&
        PEM_write_bio_X509(pem, certificate) == 1) {
        const long count = BIO_get_mem_data(pem, &bytes);
        text = calloc(1, (size_t)count + 1);
        if (text) memcpy(text, bytes, (size_t)count);
    }
    BIO_free(pem);
    return text;
}

char *cr_issuer_generate(const char *node_name)
{
    const struct cr_issuer issuer = {generate_key(), X509_new()};
    X509 *own = issuer.certificate;
    char name[64];
    (void)snprintf(name, sizeof name, "Creto CA of %s", node_name);
    const bool is_made =
        issuer.key && own && set_subject(own, name, issuer.key, always) &&
        add_extension(own, own, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
        add_extension(own, own, NID_key_usage, "critical,keyCertSign") && sign(own, &issuer);
    char *text = is_made ? pem_of(own, issuer.key) : NULL;
    X509_free(own);
    EVP_PKEY_free(issuer.key);
    return text;
}

static const char *read_issuer(const char *path, struct cr_issuer *out)
{
    static char no_passphrase[] = "";
    const char *fault = cr_http_tls_check_file(path, true);
    if (fault) return fault;
    BIO *file = BIO_new_file(path, "re");
    if (file) out->key = PEM_read_bio_PrivateKey(file, NULL, NULL, no_passphrase);
    if (file) out->certificate = PEM_read_bio_X509(file, NULL, NULL, no_passphrase);
    BIO_free(file);
    const bool is_whole = out->key && out->certificate &&
                          X509_check_private_key(out->certificate, out->key) == 1 &&
                          X509_verify(out->certificate, out->key) == 1;
    ERR_clear_error();
    return is_whole ? NULL : "it is damaged; move it away, and run 'creto key restore'";
}

struct cr_issuer *cr_issuer_load(const char *path, char *why, size_t why_bytes)
{
    struct cr_issuer *issuer = calloc(1, sizeof *issuer);
    const char *fault = issuer ? read_issuer(path, issuer) : "out of memory";
    if (!fault) return issuer;
    (void)snprintf(why, why_bytes, "%s: %s", path, fault);
    cr_issuer_free(issuer);
    return NULL;
}

void cr_issuer_free(struct cr_issuer *issuer)
{
    if (!issuer) return;
    X509_free(issuer->certificate);
    EVP_PKEY_free(issuer->key);
    free(issuer);
}

char *cr_issuer_certificate(const struct cr_issuer *issuer)
{
    return pem_of(issuer->certificate, NULL);
}

/* ---- renewal ---- */

/* A certificate from the future is not recent: the clock was wrong when it was issued. */
static bool is_recent(SSL_CTX *server, int64_t now_s)
{
    const int64_t age_s = now_s - (cr_http_tls_validity(server).from_s + BACKDATED_S);
    return SSL_CTX_get0_certificate(server) != NULL && age_s >= 0 && age_s < RENEWED_AFTER_S;
}

bool cr_issuer_renew(const struct cr_issuer *issuer, const char *names, int64_t now_s,
                     SSL_CTX *server)
{
    if (is_recent(server, now_s)) return true;
    const struct cr_validity validity = {now_s - BACKDATED_S, now_s + LIFETIME_S};
    EVP_PKEY *key = generate_key();
    X509 *own = X509_new(), *by = issuer->certificate;
    const bool is_renewed =
        key && own && set_subject(own, "Creto node", key, validity) && add_names(own, names) &&
        add_extension(own, by, NID_basic_constraints, "critical,CA:FALSE") &&
        add_extension(own, by, NID_key_usage, "critical,digitalSignature") &&
        add_extension(own, by, NID_ext_key_usage, "serverAuth") && sign(own, issuer) &&
        SSL_CTX_use_cert_and_key(server, own, key, NULL, 1) == 1;
    X509_free(own);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return is_renewed;
}
