/* SPDX-License-Identifier: Apache-2.0 */
#include "age/age.h"

#include "base/testing/unit.h"

enum { PLAIN_BYTES = 40, FILE_BYTES = PLAIN_BYTES + CR_AGE_ADDED_BYTES, X25519_AT = 1184 };

static const uint8_t plain[PLAIN_BYTES] = "a price that a rival must not learn";
static struct cr_age_identity identity;
static uint8_t sealed[FILE_BYTES + 1];

static int seal(void **state)
{
    (void)state;
    cr_age_identity_new(&identity);
    return cr_age_encrypt(&identity.recipient, plain, sizeof plain, sealed) ? 0 : -1;
}

static int free_identity(void **state)
{
    (void)state;
    cr_age_identity_free(&identity);
    return 0;
}

/* It also checks that a failure leaves no plaintext. */
static bool opens(const uint8_t *bytes, size_t count)
{
    uint8_t out[PLAIN_BYTES + 1] = {0};
    struct cr_age_file file;
    struct cr_age_file_key key;
    const bool is_open = cr_age_read(bytes, count, &file) &&
                         cr_age_unwrap(&identity, &file.stanza, &key) &&
                         cr_age_decrypt(&file, &key, out);
    assert_memory_equal(out, is_open ? plain : (uint8_t[PLAIN_BYTES]){0}, PLAIN_BYTES);
    return is_open;
}

static void no_byte_can_change_or_be_missing(void **state)
{
    (void)state;
    uint8_t changed[FILE_BYTES];
    assert_true(opens(sealed, FILE_BYTES));
    assert_false(opens(sealed, FILE_BYTES + 1));
    for (size_t at = 0; at < FILE_BYTES; at++) {
        memcpy(changed, sealed, FILE_BYTES);
        changed[at] ^= (uint8_t)(1U << at % 8);
        assert_false(opens(changed, FILE_BYTES));
        memcpy(changed + at, sealed + at + 1, FILE_BYTES - at - 1);
        assert_false(opens(changed, FILE_BYTES - 1));
    }
}

/* The last digit of the MAC has two spare bits, and the MAC does not cover it. */
static void base64_has_one_spelling(void **state)
{
    (void)state;
    uint8_t changed[FILE_BYTES];
    memcpy(changed, sealed, FILE_BYTES);
    changed[CR_AGE_HEADER_BYTES - 2]++;
    assert_false(opens(changed, FILE_BYTES));
}

/* An auditor has the file key and does not unwrap it, so only the MAC notices another stanza. */
static void the_file_key_commits_to_the_header(void **state)
{
    (void)state;
    uint8_t changed[FILE_BYTES], out[PLAIN_BYTES];
    struct cr_age_file file;
    struct cr_age_file_key key;
    assert_true(cr_age_read(sealed, FILE_BYTES, &file));
    assert_true(cr_age_unwrap(&identity, &file.stanza, &key));
    memcpy(changed, sealed, FILE_BYTES);
    changed[100] = changed[100] == 'A' ? 'B' : 'A';
    assert_true(cr_age_read(changed, FILE_BYTES, &file));
    assert_false(cr_age_decrypt(&file, &key, out));
}

static void invalid_keys_are_refused(void **state)
{
    (void)state;
    uint8_t out[FILE_BYTES];
    struct cr_age_recipient recipient = identity.recipient;
    memset(recipient.bytes, 0xff, 2); /* a coefficient above the modulus */
    assert_false(cr_age_encrypt(&recipient, plain, sizeof plain, out));
    recipient = identity.recipient;
    memset(recipient.bytes + X25519_AT, 0, CR_AGE_RECIPIENT_BYTES - X25519_AT);
    assert_false(cr_age_encrypt(&recipient, plain, sizeof plain, out));
}

static void keys_have_one_spelling(void **state)
{
    (void)state;
    char text[CR_AGE_IDENTITY_TEXT_BYTES];
    struct cr_age_identity read;
    cr_age_identity_write(&identity, text);
    assert_true(cr_age_identity_read(text, strlen(text), &read));
    assert_memory_equal(&read.recipient, &identity.recipient, sizeof read.recipient);
    cr_age_identity_free(&read);
    assert_false(cr_age_identity_read(text, strlen(text) - 1, &read));
    for (size_t at = 0; text[at] != 0; at++) {
        const char was = text[at];
        text[at] = was == 'Q' ? 'P' : 'Q';
        assert_false(cr_age_identity_read(text, strlen(text), &read));
        text[at] = was;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_byte_can_change_or_be_missing),
        cmocka_unit_test(base64_has_one_spelling),
        cmocka_unit_test(the_file_key_commits_to_the_header),
        cmocka_unit_test(invalid_keys_are_refused),
        cmocka_unit_test(keys_have_one_spelling),
    };
    return cmocka_run_group_tests(tests, seal, free_identity);
}
