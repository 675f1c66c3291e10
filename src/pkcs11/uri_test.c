/* SPDX-License-Identifier: Apache-2.0 */
#include "pkcs11/uri.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* A URI as p11tool prints it matches the padded label, and no shorter or longer one. */
static void labels_match_as_a_whole(void **state)
{
    struct cr_uri uri;
    (void)state;
    assert_null(
        cr_uri_decode("pkcs11:serial=;token=bank%20a;id=%00%Ff;object=k;type=private", &uri));
    assert_int_equal(uri.id.count, 2);
    assert_memory_equal(uri.id.bytes, "\0\xff", 2);
    assert_true(cr_uri_matches(&uri.token, "bank a  ", 8));
    assert_false(cr_uri_matches(&uri.token, "bank ab ", 8));
    assert_false(cr_uri_matches(&uri.token, "bank    ", 8));
    assert_false(cr_uri_matches(&uri.serial, "1", 1));
    assert_true(cr_uri_matches(&uri.model, "any", 3));
}

/* Each of these could name another key than its writer has meant. */
static void doubtful_uris_are_refused(void **state)
{
    static const char *const wrong[] = {"object=k",
                                        "pkcs11:token=a",
                                        "pkcs11:object=",
                                        "pkcs11:tokn=a;object=k",
                                        "pkcs11:object=a;object=b",
                                        "pkcs11:object=a%00b",
                                        "pkcs11:object=a%2",
                                        "pkcs11:object=%zz",
                                        "pkcs11:object=k?pin-value=1",
                                        "pkcs11:object=k;type=cert"};
    char longest[2 * CR_URI_VALUE_BYTES] = "pkcs11:object=";
    struct cr_uri uri;
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(wrong); i++)
        assert_non_null(cr_uri_decode(wrong[i], &uri));
    memset(longest + strlen(longest), 'k', CR_URI_VALUE_BYTES - 1);
    assert_null(cr_uri_decode(longest, &uri));
    longest[strlen(longest)] = 'k';
    assert_non_null(cr_uri_decode(longest, &uri));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(labels_match_as_a_whole),
                                       cmocka_unit_test(doubtful_uris_are_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
