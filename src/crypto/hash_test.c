/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"
#include "crypto/hash.h"

static void assert_hash(struct cr_hash hash, const char *hex)
{
    char text[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, text);
    assert_string_equal(text, hex);
}

/* Goal: the hash is BLAKE3. Method: official test vectors (input byte i is i mod 251), and
 * "abc". */
static void known_answers(void **state)
{
    (void)state;
    uint8_t input[2049];
    for (size_t i = 0; i < sizeof input; i++)
        input[i] = (uint8_t)(i % 251);
    assert_hash(cr_hash_of(NULL, 0),
                "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262");
    assert_hash(cr_hash_of(input, 1),
                "2d3adedff11b61f14c886e35afa036736dcd87a74d27b5c1510225d0f592e213");
    assert_hash(cr_hash_of(input, 1024),
                "42214739f095a406f3fc83deb889744ac00df831c10daa55189b5d121c855af7");
    assert_hash(cr_hash_of(input, 2049),
                "5f4d72f40d7a5f82b15ca2b2e44b1de3c2ef86c426c95c1af0b6879522563030");
    assert_hash(cr_hash_of("abc", 3),
                "6437b3ac38465133ffb63b75273a8db548c558465d79db03fd359c6cd5bd9d85");
}

/* Goal: how the bytes are cut up does not matter. Method: two cuts at every place; integers. */
static void parts_equal_the_whole(void **state)
{
    (void)state;
    uint8_t input[1500];
    for (size_t i = 0; i < sizeof input; i++)
        input[i] = (uint8_t)(i * 7);
    const struct cr_hash whole = cr_hash_of(input, sizeof input);
    struct cr_hasher hasher;
    for (size_t cut = 0; cut <= sizeof input; cut++) {
        cr_hasher_init(&hasher);
        cr_hasher_add(&hasher, input, cut / 2);
        cr_hasher_add(&hasher, input + cut / 2, cut - cut / 2);
        cr_hasher_add(&hasher, input + cut, sizeof input - cut);
        const struct cr_hash parts = cr_hasher_end(&hasher);
        assert_true(cr_hash_equal(&parts, &whole));
    }
    for (size_t count = 0; count <= sizeof input; count++) { /* short inputs use other code */
        const struct cr_hash at_once = cr_hash_of(input, count);
        cr_hasher_init(&hasher);
        cr_hasher_add(&hasher, input, count);
        const struct cr_hash by_state = cr_hasher_end(&hasher);
        assert_true(cr_hash_equal(&at_once, &by_state));
    }
    cr_hasher_init(&hasher);
    cr_hasher_add_le(&hasher, 0x0201, 2);
    cr_hasher_add_le(&hasher, 0x0a09080706050403, 8);
    const struct cr_hash integers = cr_hasher_end(&hasher);
    const struct cr_hash bytes = cr_hash_of("\1\2\3\4\5\6\7\10\11\12", 10);
    assert_true(cr_hash_equal(&integers, &bytes));
    expect_assert_failure(cr_hasher_add_le(&hasher, 256, 1));
    expect_assert_failure(cr_hasher_add_le(&hasher, 0, 0));
}

/* Goal: parallel hashing matches the public interface, whatever the other inputs are. Method: every
 * length around the block and chunk sizes in one call, in order and mixed; runs of equal lengths of
 * every count up to twice the window. */
static void many_equal_single(void **state)
{
    enum { LENGTHS = 3200, RUN = 130 };
    static const size_t lengths[] = {512, 493, 37, 1335, 2048, 2615, 3072};
    static uint8_t bytes[LENGTHS + RUN];
    static struct cr_hash_input inputs[LENGTHS];
    static struct cr_hash out[LENGTHS];
    (void)state;
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i % 251);
    for (uint32_t stride = 1; stride <= 7; stride += 6) { /* 7 and LENGTHS have no common divisor */
        for (uint32_t i = 0; i < LENGTHS; i++)
            inputs[i] = (struct cr_hash_input){bytes + i % RUN, i * stride % LENGTHS};
        cr_hash_many(inputs, LENGTHS, out);
        for (uint32_t i = 0; i < LENGTHS; i++) {
            const struct cr_hash alone = cr_hash_of(inputs[i].bytes, inputs[i].count);
            assert_true(cr_hash_equal(&out[i], &alone));
        }
    }
    for (uint32_t count = 0; count <= RUN; count++) {
        memset(out, 0, sizeof out);
        for (uint32_t i = 0; i < count; i++)
            inputs[i] = (struct cr_hash_input){bytes + i, lengths[count % CR_COUNT_OF(lengths)]};
        cr_hash_many(inputs, count, out);
        for (uint32_t i = 0; i < count; i++) {
            const struct cr_hash alone = cr_hash_of(inputs[i].bytes, inputs[i].count);
            assert_true(cr_hash_equal(&out[i], &alone));
        }
        assert_true(cr_hash_is_zero(&out[count])); /* no write past the end */
    }
}

/* Goal: blocks get the keyed hash of the public interface. Method: every count up to 40, from an
 * unaligned place. */
static void blocks_equal_keyed_hashes(void **state)
{
    enum { COUNT = 40 };
    static const struct cr_hash key = {"a key of 32 bytes, or one less."};
    static uint8_t bytes[COUNT * BLAKE3_BLOCK_LEN + 1];
    const uint8_t *blocks[COUNT];
    struct cr_hash out[COUNT + 1], expected;
    (void)state;
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * i + 5);
    for (size_t i = 0; i < COUNT; i++)
        blocks[i] = bytes + 1 + i * BLAKE3_BLOCK_LEN;
    for (uint32_t count = 0; count <= COUNT; count++) {
        memset(out, 0, sizeof out);
        cr_hash_blocks(&key, blocks, count, out);
        for (uint32_t i = 0; i < count; i++) {
            blake3_hasher hasher;
            blake3_hasher_init_keyed(&hasher, key.bytes);
            blake3_hasher_update(&hasher, blocks[i], BLAKE3_BLOCK_LEN);
            blake3_hasher_finalize(&hasher, expected.bytes, sizeof expected.bytes);
            assert_true(cr_hash_equal(&out[i], &expected));
        }
        assert_true(cr_hash_is_zero(&out[count]));
    }
}

/* Goal: the reported kernel is the one in use. Method: compare with the library's lane count. */
static void kernel_is_named(void **state)
{
    (void)state;
    const char *name = cr_hash_kernel();
    const uint32_t lanes = cr_hash_lanes();
    if (lanes == 16) assert_string_equal(name, "avx512");
    if (lanes == 8) assert_string_equal(name, "avx2");
    if (strcmp(name, "avx512") == 0) assert_true(lanes == 16 || lanes == 1);
    assert_true(lanes >= 1);
}

/* A hasher is copied halfway through inputs of every length up to three chunks. The copy must end
 * with the digest that the library's public interface gives. */
static void a_copied_hasher_continues(void **state)
{
    (void)state;
    uint8_t bytes[3 * BLAKE3_CHUNK_LEN], right[CR_HASH_BYTES];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i % 251);
    for (size_t count = 0; count <= sizeof bytes; count++) {
        struct cr_hasher hasher, copy;
        memset(&copy, 0xff, sizeof copy);
        cr_hasher_init(&hasher);
        cr_hasher_add(&hasher, bytes, count / 2);
        cr_hasher_copy(&copy, &hasher);
        cr_hasher_add(&copy, bytes + count / 2, count - count / 2);
        cr_hasher_add(&hasher, bytes + count / 2, count - count / 2);
        blake3_hasher_finalize(&hasher.state, right, sizeof right);
        const struct cr_hash hash = cr_hasher_end(&copy);
        assert_memory_equal(hash.bytes, right, sizeof right);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copied_hasher_continues), cmocka_unit_test(known_answers),
        cmocka_unit_test(parts_equal_the_whole),     cmocka_unit_test(many_equal_single),
        cmocka_unit_test(blocks_equal_keyed_hashes), cmocka_unit_test(kernel_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
