/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/sha256.h"

#include <string.h>

#include "base/testing/unit.h"

static void assert_digest(struct cr_hash digest, const char *hex)
{
    char text[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(digest.bytes, CR_HASH_BYTES, text);
    assert_string_equal(text, hex);
}

/* The examples of FIPS 180-2. */
static void known_answers(void **state)
{
    (void)state;
    const char *const two_blocks = "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq";
    assert_digest(cr_sha256(NULL, 0),
                  "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    assert_digest(cr_sha256("abc", 3),
                  "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_digest(cr_sha256(two_blocks, strlen(two_blocks)),
                  "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1");
}

/* All lengths around block boundaries. The expected digest of their digests comes from Python. */
static void every_length_is_padded(void **state)
{
    (void)state;
    enum { LENGTHS = 200 };
    static struct cr_hash digests[LENGTHS];
    uint8_t bytes[LENGTHS];
    for (uint32_t i = 0; i < LENGTHS; i++)
        bytes[i] = (uint8_t)i;
    for (uint32_t count = 0; count < LENGTHS; count++) {
        digests[count] = cr_sha256(bytes, count);
        const struct cr_hash portable = cr_sha256_portable(bytes, count);
        assert_true(cr_hash_equal(&portable, &digests[count]));
    }
    assert_digest(cr_sha256(digests, sizeof digests),
                  "ba7b0fcea7d10c06b855b43d2b4dce1e3e842fff6be0acefb0faf4f2dd05bb47");
}

static void lanes_give_the_same_digests(void **state)
{
    (void)state;
    enum { INPUTS = 19 };
    uint8_t bytes[INPUTS * 119];
    struct cr_hash many[INPUTS], portable[INPUTS];
    for (uint32_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * i / 7);
    for (size_t count = 56; count <= 119; count++) {
        const uint32_t inputs = 1 + (uint32_t)count % INPUTS;
        cr_sha256_many(bytes, count, inputs, many);
        cr_sha256_many_portable(bytes, count, inputs, portable);
        for (uint32_t i = 0; i < inputs; i++) {
            const struct cr_hash one = cr_sha256(bytes + i * count, count);
            assert_true(cr_hash_equal(&one, &many[i]) && cr_hash_equal(&one, &portable[i]));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(known_answers),
        cmocka_unit_test(every_length_is_padded),
        cmocka_unit_test(lanes_give_the_same_digests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
