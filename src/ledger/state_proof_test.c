/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "crypto/hash.h"
#include "ledger/state_proof.h"

/* Goal: the digest of a value is as in docs/spec/state-tree.md, and so are its tagged bytes. */
static void a_value_is_hashed_behind_its_tag(void **state)
{
    (void)state;
    const struct cr_state_value entry = {(const uint8_t *)"entry", 5};
    const struct cr_hash digest = cr_state_digest_value(&entry),
                         expected = cr_hash_of("CSE2entry", 9);
    uint8_t tagged[9];
    assert_true(cr_hash_equal(&digest, &expected));
    assert_int_equal(cr_state_tag_value(&entry, tagged), sizeof tagged);
    assert_memory_equal(tagged, "CSE2entry", sizeof tagged);
}

/* Goal: leaves and inner nodes are keyed hashes that their first bit tells apart. */
static void the_first_bit_tells_leaves_from_inner_nodes(void **state)
{
    (void)state;
    static const uint8_t key[CR_HASH_BYTES] = "creto/state/2";
    for (uint8_t i = 0; i < 16; i++) {
        const uint8_t pair[2 * CR_HASH_BYTES] = {i}, *pairs[] = {pair};
        struct cr_hash expected = cr_hash_keyed(key, pair, sizeof pair), digest;
        cr_state_digest_leaves(pairs, 1, &digest);
        expected.bytes[0] |= 0x80;
        assert_true(cr_hash_equal(&digest, &expected));
        cr_state_digest_inner(pairs, 1, &digest);
        expected.bytes[0] &= 0x7f;
        assert_true(cr_hash_equal(&digest, &expected));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_value_is_hashed_behind_its_tag),
        cmocka_unit_test(the_first_bit_tells_leaves_from_inner_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
