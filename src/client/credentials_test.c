/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the renewal of a client's certificate, on a clock of its own. */
#include "client/credentials.h"

#include <stdlib.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/testing/unit.h"
#include "http/tls.h"

static time_t now_s;

time_t tell_time(time_t *out) __asm__("__wrap_time");

time_t tell_time(time_t *out)
{
    assert_null(out);
    return now_s;
}

static void write_certificate(FILE *file, EVP_PKEY *key, struct cr_validity dates)
{
    X509 *made = X509_new();
    assert_non_null(ASN1_TIME_set(X509_getm_notBefore(made), dates.from_s));
    assert_non_null(ASN1_TIME_set(X509_getm_notAfter(made), dates.until_s));
    assert_true(X509_set_pubkey(made, key) && X509_sign(made, key, NULL));
    assert_true(PEM_write_X509(file, made));
    X509_free(made);
}

/* Each file is longer than the one before, so it counts as changed within one tick of the clock. */
static void write_chain(const char *path, struct cr_validity own, struct cr_validity issuer)
{
    static int padding;
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    write_certificate(file, key, own);
    write_certificate(file, key, issuer);
    assert_true(PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL));
    assert_true(fprintf(file, "%*s", ++padding, "") > 0);
    assert_int_equal(fclose(file), 0);
    EVP_PKEY_free(key);
}

/* Returns the expiry of the chain that is in use afterwards. A change needs two looks. */
static int64_t renew_at(struct cr_credentials *credentials, time_t at_s)
{
    char why[CR_WHY_BYTES];
    now_s = at_s;
    for (int look = 0; look < 2; look++)
        (void)!cr_credentials_renew(credentials, why);
    return cr_http_tls_validity(credentials->tls).until_s;
}

static void only_a_valid_chain_replaces_a_valid_one(void **state)
{
    const struct cr_validity always = {0, 9000};
    struct cr_credentials credentials = {0};
    char path[] = "/tmp/creto-credentials.XXXXXX", why[CR_WHY_BYTES];
    (void)state;
    assert_int_equal(close(mkstemp(path)), 0);
    write_chain(path, (struct cr_validity){10, 1000}, always);
    const struct cr_client_options options = {.cert_file = path};
    assert_int_equal(cr_credentials_load(&options, &credentials, why), CR_OK);

    write_chain(path, (struct cr_validity){10, 99}, always);
    assert_int_equal(renew_at(&credentials, 100), 1000);
    write_chain(path, (struct cr_validity){200, 2000}, always);
    assert_int_equal(renew_at(&credentials, 199), 1000);
    assert_int_equal(renew_at(&credentials, 200), 2000);
    assert_int_equal(cr_credentials_renew(&credentials, why), CR_ERR_NOT_FOUND);
    write_chain(path, always, (struct cr_validity){300, 3000});
    assert_int_equal(renew_at(&credentials, 299), 2000);
    assert_int_equal(renew_at(&credentials, 300), 3000);
    write_chain(path, (struct cr_validity){3500, 4000}, always);
    assert_int_equal(renew_at(&credentials, 3001), 4000); /* the old one has expired */

    cr_credentials_free(&credentials);
    assert_int_equal(unlink(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_valid_chain_replaces_a_valid_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
