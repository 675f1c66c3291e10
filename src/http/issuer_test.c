/* SPDX-License-Identifier: Apache-2.0 */
/* A node renews its TLS certificate from its own CA. */
#include "base/testing/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "http/issuer.h"

#define NAMES "a.example, 192.0.2.7,2001:db8::7"
#define DAY_S INT64_C(86400)
#define NOW_S INT64_C(1800000000)

static char path[64];
static struct cr_issuer *issuer;
static SSL_CTX *server;

static struct cr_issuer *load_text(const char *text, size_t count)
{
    char why[256];
    (void)snprintf(path, sizeof path, "issuer-test-XXXXXX");
    const int fd = mkstemp(path);
    assert_int_equal(write(fd, text, count), count);
    assert_int_equal(close(fd), 0);
    struct cr_issuer *loaded = cr_issuer_load(path, why, sizeof why);
    assert_int_equal(unlink(path), 0);
    return loaded;
}

static int begin(void **state)
{
    char *text = cr_issuer_generate("bank-a");
    (void)state;
    issuer = load_text(text, strlen(text));
    free(text);
    server = SSL_CTX_new(TLS_server_method());
    return issuer && server ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    cr_issuer_free(issuer);
    SSL_CTX_free(server);
    return 0;
}

/* As a strict client that knows only the CA certificate. */
static bool is_accepted(int64_t at_s)
{
    char *text = cr_issuer_certificate(issuer);
    assert_null(strstr(text, "PRIVATE"));
    BIO *pem = BIO_new_mem_buf(text, -1);
    X509 *ca = PEM_read_bio_X509(pem, NULL, NULL, NULL);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    assert_int_equal(X509_STORE_add_cert(store, ca), 1);
    assert_int_equal(X509_STORE_CTX_init(check, store, SSL_CTX_get0_certificate(server), NULL), 1);
    assert_int_equal(X509_STORE_CTX_set_purpose(check, X509_PURPOSE_SSL_SERVER), 1);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_X509_STRICT);
    X509_STORE_CTX_set_time(check, 0, at_s);
    const bool is = X509_verify_cert(check) == 1;
    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
    X509_free(ca);
    BIO_free(pem);
    free(text);
    return is;
}

static void a_certificate_covers_its_names_only(void **state)
{
    (void)state;
    assert_true(cr_issuer_renew(issuer, NAMES, NOW_S, server));
    X509 *own = SSL_CTX_get0_certificate(server);
    assert_int_equal(X509_check_host(own, "a.example", 0, 0, NULL), 1);
    assert_int_equal(X509_check_ip_asc(own, "192.0.2.7", 0), 1);
    assert_int_equal(X509_check_ip_asc(own, "2001:db8::7", 0), 1);
    assert_int_equal(X509_check_host(own, "b.example", 0, 0, NULL), 0);
}

static void a_certificate_always_has_two_months_left(void **state)
{
    (void)state;
    for (int64_t now_s = NOW_S; now_s < NOW_S + 400 * DAY_S; now_s += 7 * DAY_S) {
        assert_true(cr_issuer_renew(issuer, NAMES, now_s, server));
        assert_true(is_accepted(now_s - DAY_S / 2));
        assert_true(is_accepted(now_s + 59 * DAY_S));
        assert_false(is_accepted(now_s + 91 * DAY_S));
    }
}

static void a_certificate_of_a_wrong_clock_is_replaced(void **state)
{
    (void)state;
    assert_true(cr_issuer_renew(issuer, NAMES, NOW_S + 1000 * DAY_S, server));
    assert_false(is_accepted(NOW_S));
    assert_true(cr_issuer_renew(issuer, NAMES, NOW_S, server));
    assert_true(is_accepted(NOW_S));
}

static void a_cut_file_is_refused(void **state)
{
    char *text = cr_issuer_generate("bank-a");
    (void)state;
    for (size_t count = 0; count + 30 < strlen(text); count += 37)
        assert_null(load_text(text, count));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_certificate_covers_its_names_only, begin, end),
        cmocka_unit_test_setup_teardown(a_certificate_always_has_two_months_left, begin, end),
        cmocka_unit_test_setup_teardown(a_certificate_of_a_wrong_clock_is_replaced, begin, end),
        cmocka_unit_test(a_cut_file_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
