/* SPDX-License-Identifier: Apache-2.0 */
/* The tests run this program again as a key service. Its parameters name a fault, its module a file
 * that grows by a byte at each login, and its URI is the identity of its token. */
#include "crypto/pkcs11_key.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "crypto/hash.h"
#include "crypto/pkcs11_line.h"

/* ---- the service ---- */

static struct cr_pkcs11_request opened;

static bool has_fault(const char *name)
{
    return strcmp(opened.fields[2].bytes, name) == 0;
}

static void log_in(const char *pin, struct cr_pkcs11_answer *out)
{
    FILE *logins = fopen(opened.fields[0].bytes, "a");
    CR_ASSERT(logins && fputc('.', logins) == '.' && fclose(logins) == 0);
    if (has_fault("crash-login")) _exit(1);
    if (strcmp(pin, "right") != 0) cr_pkcs11_fail(out, CR_ERR_PERMISSION, "wrong\033PIN");
    if (has_fault("odd-login")) cr_pkcs11_fail(out, CR_ERR_CRYPTO, "a code of the vendor");
}

static void sign_request(const struct cr_secret_key *key, const struct cr_pkcs11_field *fields,
                         struct cr_pkcs11_answer *out)
{
    static int signatures;
    if (has_fault("forget") && signatures++ > 0) _exit(1);
    if (has_fault("hang")) pause();
    while (has_fault("flood"))
        putchar('0');
    out->err = cr_sign(key, (const uint8_t *)fields[0].bytes,
                       has_fault("no-context") ? 0 : fields[0].count,
                       (const uint8_t *)fields[1].bytes, fields[1].count, out->bytes, &out->count);
}

static void answer_request(const struct cr_pkcs11_request *request, struct cr_pkcs11_answer *out)
{
    const struct cr_pkcs11_field *fields = request->fields;
    const uint8_t seed[32] = {has_fault("other-key")}, hmac_key[32] = {has_fault("other-hmac")};
    struct cr_secret_key *key;
    struct cr_public_key public;
    CR_ASSERT(cr_secret_key_from_seed(CR_ALG_MLDSA44, seed, &key) == CR_OK);
    cr_secret_key_public(key, &public);
    if (request->verb == CR_PKCS11_OPEN) {
        opened = *request;
        memcpy(out->bytes, fields[1].bytes, out->count = fields[1].count);
    } else if (request->verb == CR_PKCS11_LOGIN) {
        log_in(fields[0].bytes, out);
    } else if (request->verb == CR_PKCS11_PUBLIC) {
        memcpy(out->bytes, public.bytes, out->count = cr_alg_key_bytes(public.alg));
    } else if (request->verb == CR_PKCS11_SIGN) {
        sign_request(key, fields, out);
    } else if (request->verb == CR_PKCS11_HMAC) {
        const struct cr_hash mac = cr_hash_keyed(hmac_key, fields[0].bytes, fields[0].count);
        memcpy(out->bytes, mac.bytes, out->count = CR_HASH_BYTES);
    }
    cr_secret_key_free(key);
}

static int serve(void)
{
    char line[CR_PKCS11_LINE_BYTES];
    while (fgets(line, sizeof line, stdin)) {
        struct cr_pkcs11_request request;
        struct cr_pkcs11_answer answer = {0};
        line[strcspn(line, "\n")] = 0;
        CR_ASSERT(cr_pkcs11_request_decode(line, &request));
        answer_request(&request, &answer);
        (void)cr_pkcs11_answer_encode(&answer, line);
        CR_ASSERT(fputs(line, stdout) >= 0 && fflush(stdout) == 0);
    }
    return 0;
}

/* ---- the tests ---- */

static struct cr_pkcs11_file file;
static struct cr_secret_key *key;
static uint8_t signature[CR_SIG_BYTES_MAX];

static int make_token(void **state)
{
    struct cr_pkcs11_place place = {.module = "/tmp/creto-logins.XXXXXX",
                                    .program = "/proc/self/exe",
                                    .timeout_ms = CR_PKCS11_TIMEOUT_MS_MAX};
    char why[CR_PKCS11_WHY_BYTES];
    (void)state;
    assert_int_equal(close(mkstemp(place.module)), 0);
    (void)snprintf(place.uri, sizeof place.uri, "pkcs11:token=%.99s", place.module);
    assert_int_equal(cr_pkcs11_key_make(&place, CR_ALG_MLDSA44, "right", NULL, &file, why), CR_OK);
    return truncate(place.module, 0);
}

static int remove_token(void **state)
{
    cr_secret_key_free(key);
    key = NULL;
    (void)state;
    return unlink(file.place.module);
}

static enum cr_err open_key(const char *fault, const char *pin)
{
    cr_secret_key_free(key);
    (void)snprintf(file.place.parameters, sizeof file.place.parameters, "%s", fault);
    assert_int_equal(cr_pkcs11_key_of(&file, &key), CR_OK);
    return cr_pkcs11_login(key, pin);
}

static enum cr_err sign(void)
{
    return cr_sign(key, (const uint8_t *)"c", 1, (const uint8_t *)"m", 1, signature, &(size_t){0});
}

static off_t count_logins(void)
{
    struct stat status;
    assert_int_equal(stat(file.place.module, &status), 0);
    return status.st_size;
}

/* Neither a retry nor a second key sends it again. The right PIN still works. */
static void a_wrong_pin_is_sent_once(void **state)
{
    (void)state;
    assert_int_equal(open_key("", ""), CR_ERR_PERMISSION);
    assert_int_equal(open_key("", "wrong"), CR_ERR_PERMISSION);
    assert_string_equal(cr_secret_key_why(key, CR_ERR_PERMISSION), "wrong?PIN");
    assert_int_equal(sign(), CR_ERR_PERMISSION);
    assert_int_equal(open_key("", "wrong"), CR_ERR_PERMISSION);
    assert_int_equal(count_logins(), 1);
    assert_int_equal(open_key("", "right"), CR_OK);
}

/* The token may have counted it as wrong. */
static void an_unanswered_pin_is_sent_once(void **state)
{
    (void)state;
    assert_int_equal(open_key("crash-login", "wrong"), CR_ERR_PERMISSION);
    assert_int_equal(sign(), CR_ERR_PERMISSION);
    assert_int_equal(count_logins(), 1);
}

/* Such a code may mean a wrong PIN, but "right" has worked when the key was made. */
static void an_odd_code_refuses_only_a_new_pin(void **state)
{
    (void)state;
    assert_int_equal(open_key("odd-login", "new"), CR_ERR_PERMISSION);
    assert_int_equal(sign(), CR_ERR_PERMISSION);
    assert_int_equal(count_logins(), 1);
    assert_int_equal(open_key("odd-login", "right"), CR_ERR_CRYPTO);
    assert_int_equal(open_key("", "right"), CR_OK);
}

/* The service exits at its second signature, and the caller does not notice. */
static void a_lost_session_is_opened_again(void **state)
{
    (void)state;
    assert_int_equal(open_key("forget", "right"), CR_OK);
    assert_int_equal(sign(), CR_OK);
    assert_int_equal(sign(), CR_OK);
    assert_int_equal(count_logins(), 2);
}

/* No byte of a wrong or endless signature reaches the caller. */
static void wrong_answers_are_discarded(void **state)
{
    static const char *const faults[] = {"no-context", "flood"};
    static const uint8_t zeros[CR_SIG_BYTES_MAX];
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(faults); i++) {
        assert_int_equal(open_key(faults[i], "right"), CR_OK);
        assert_int_equal(sign(), CR_ERR_CRYPTO);
        assert_memory_equal(signature, zeros, sizeof zeros);
    }
    assert_int_equal(open_key("other-key", "right"), CR_ERR_MISMATCH);
}

/* A service without a module takes no PIN. On a loaded machine an earlier request may time out. */
static void a_hung_service_is_unavailable(void **state)
{
    struct cr_pkcs11_file hung = file;
    (void)state;
    hung.place = (struct cr_pkcs11_place){
        .parameters = "hang", .program = "/proc/self/exe", .timeout_ms = 200};
    assert_int_equal(cr_pkcs11_key_of(&hung, &key), CR_OK);
    assert_int_equal(sign(), CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(cr_secret_key_why(key, CR_ERR_UNAVAILABLE), "within 200 ms"));
}

/* A secret depends on its purpose, lasts beyond a session, and never changes silently. */
static void derived_secrets_last(void **state)
{
    const struct cr_hash a = {"a"}, b = {"b"};
    struct cr_hash first, second;
    (void)state;
    assert_int_equal(open_key("", "right"), CR_OK);
    assert_int_equal(cr_secret_key_derive(key, &a, &first), CR_OK);
    assert_int_equal(cr_secret_key_derive(key, &b, &second), CR_OK);
    assert_false(cr_hash_equal(&first, &second));
    assert_int_equal(open_key("", "right"), CR_OK);
    assert_int_equal(cr_secret_key_derive(key, &a, &second), CR_OK);
    assert_true(cr_hash_equal(&first, &second));
    assert_int_equal(open_key("other-hmac", "right"), CR_OK);
    assert_int_equal(cr_secret_key_derive(key, &a, &second), CR_ERR_CRYPTO);
    assert_false(cr_secret_key_seed(key, &second));
}

/* The file is cut at each byte, gets another public key, and gets a later version. */
static void damaged_files_are_refused(void **state)
{
    char text[CR_PKCS11_FILE_BYTES];
    struct cr_pkcs11_file read;
    (void)state;
    const size_t count = cr_pkcs11_file_encode(&file, text);
    for (size_t i = 0; i <= count; i++)
        assert_int_equal(cr_pkcs11_file_decode(text, i, &read) == CR_OK, i >= count - 1);
    text[count / 2] = text[count / 2] == '0' ? '1' : '0';
    assert_int_equal(cr_pkcs11_file_decode(text, count, &read), CR_ERR_CONFIG);
    text[strcspn(text, ":") + 2] = '2';
    assert_int_equal(cr_pkcs11_file_decode(text, count, &read), CR_ERR_VERSION);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_token, remove_token)

int main(int count, char **word)
{
    const struct CMUnitTest tests[] = {
        TEST(a_wrong_pin_is_sent_once),       TEST(an_unanswered_pin_is_sent_once),
        TEST(a_lost_session_is_opened_again), TEST(wrong_answers_are_discarded),
        TEST(a_hung_service_is_unavailable),  TEST(derived_secrets_last),
        TEST(damaged_files_are_refused),      TEST(an_odd_code_refuses_only_a_new_pin),
    };
    if (count > 0 && strcmp(word[0], "/proc/self/exe") == 0) return serve();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
