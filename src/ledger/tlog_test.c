/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/tlog.h"

#include <string.h>

#include "base/testing/unit.h"

static void assert_root(const struct cr_tlog *log, const char *hex)
{
    const struct cr_hash root = cr_tlog_root(log);
    char text[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(root.bytes, CR_HASH_BYTES, text);
    assert_string_equal(text, hex);
}

/* The eight leaves that implementations of RFC 6962 test with, and the root after each. */
static void roots_are_those_of_rfc_6962(void **state)
{
    (void)state;
    static const struct {
        const char *leaf;
        uint32_t count;
        const char *root;
    } steps[] = {
        {"", 0, "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d"},
        {"\x00", 1, "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125"},
        {"\x10", 1, "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77"},
        {"\x20\x21", 2, "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7"},
        {"\x30\x31", 2, "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4"},
        {"@ABC", 4, "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef"},
        {"PQRSTUVW", 8, "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c"},
        {"`abcdefghijklmno", 16,
         "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328"},
    };
    struct cr_tlog log = {0};
    assert_root(&log, "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    for (uint32_t i = 0; i < CR_COUNT_OF(steps); i++) {
        cr_tlog_add(&log, (const uint8_t *)steps[i].leaf, steps[i].count);
        assert_int_equal(log.size, i + 1);
        assert_root(&log, steps[i].root);
    }
    assert_int_equal(cr_tlog_roots_count(log.size), 1);
}

static void a_leaf_is_as_documented(void **state)
{
    (void)state;
    const struct cr_tlog_leaf leaf = {.commit_index = 0x0807060504030201,
                                      .position = 0x0c0b0a09,
                                      .timestamp_ms = 0x14131211100f0e0d,
                                      .id = {{0x15}},
                                      .result = 0x35,
                                      .results = {{0x36}}};
    uint8_t expected[1 + 20 + 32 + 1 + 32] = {1}, bytes[CR_TLOG_LEAF_BYTES];
    for (uint8_t i = 1; i <= 21; i++)
        expected[i] = i;
    expected[53] = 0x35;
    expected[54] = 0x36;
    cr_tlog_encode(&leaf, bytes);
    assert_int_equal(sizeof expected, sizeof bytes);
    assert_memory_equal(bytes, expected, sizeof bytes);
}

static struct cr_hash leaf_at(uint64_t index)
{
    return cr_tlog_hash_leaf(&(uint8_t){(uint8_t)index}, 1);
}

static struct cr_hash root_of(uint64_t first, uint64_t count)
{
    struct cr_tlog log = {0};
    for (uint64_t i = first; i < first + count; i++)
        cr_tlog_add(&log, &(uint8_t){(uint8_t)i}, 1);
    return cr_tlog_root(&log);
}

static enum cr_err subtree(void *context, uint32_t height, uint64_t index, struct cr_hash *out)
{
    (void)context;
    *out = root_of(index << height, UINT64_C(1) << height);
    return CR_OK;
}

/* For each leaf of each tree of up to 17 leaves, with every other index and length of the path. */
static void a_path_proves_only_its_leaf_at_its_place(void **state)
{
    const struct cr_tlog_source source = {.subtree = subtree};
    (void)state;
    for (uint64_t size = 1; size <= 17; size++) {
        const struct cr_hash root = root_of(0, size);
        for (uint64_t i = 0; i < size; i++) {
            struct cr_tlog_path path = {.index = i};
            assert_int_equal(cr_tlog_prove(&source, size, &path), CR_OK);
            const struct cr_hash then = cr_tlog_root_at(size, leaf_at(i), &path);
            const struct cr_hash expected = root_of(0, i + 1);
            assert_true(cr_hash_equal(&then, &expected));
            assert_false(cr_tlog_includes(&root, size, leaf_at(i + 1), &path));
            const uint32_t count = path.count;
            for (path.index = 0; path.index <= 2 * size; path.index++) {
                for (path.count = 0; path.count <= count + 1; path.count++)
                    assert_int_equal(cr_tlog_includes(&root, size, leaf_at(i), &path),
                                     path.index == i && path.count == count);
            }
        }
    }
}

static void leaves_together_or_by_their_tips_give_the_same_log(void **state)
{
    (void)state;
    static uint8_t leaves[CR_TLOG_MANY][CR_TLOG_LEAF_BYTES];
    struct cr_tlog one = {0}, many = {0}, by_tips = {0};
    struct cr_hash tips[CR_TLOG_MANY];
    for (uint32_t count = 1; count <= CR_TLOG_MANY; count++) {
        for (uint32_t i = 0; i < count; i++)
            cr_store_le(leaves[i], one.size + i, 8);
        cr_tlog_add_many(&many, (const uint8_t *)leaves, count, tips);
        for (uint32_t i = 0; i < count; i++) {
            cr_tlog_add(&one, leaves[i], CR_TLOG_LEAF_BYTES);
            cr_tlog_add_tip(&by_tips, &tips[i]);
            assert_memory_equal(&one, &by_tips, sizeof one);
        }
        assert_memory_equal(&one, &many, sizeof one);
    }
}

static void a_leaf_decodes_to_what_was_encoded(void **state)
{
    (void)state;
    struct cr_tlog_leaf decoded;
    uint8_t bytes[CR_TLOG_LEAF_BYTES], again[CR_TLOG_LEAF_BYTES];
    cr_tlog_encode(&(struct cr_tlog_leaf){1, 2, 3, {{4}}, 5, {{6}}}, bytes);
    assert_true(cr_tlog_decode(bytes, &decoded));
    cr_tlog_encode(&decoded, again);
    assert_memory_equal(again, bytes, sizeof bytes);
    bytes[0]++;
    assert_false(cr_tlog_decode(bytes, &decoded));
}

static void a_push_returns_the_subtrees_that_it_completes(void **state)
{
    (void)state;
    const struct cr_hash left = {{1}}, right = {{2}};
    const struct cr_hash expected[] = {right, cr_tlog_hash_node(&left, &right)};
    struct cr_hash completed[CR_TLOG_ROOTS_MAX];
    struct cr_tlog log = {0};
    assert_int_equal(cr_tlog_push(&log, left, completed), 1);
    assert_int_equal(cr_tlog_push(&log, right, completed), 2);
    assert_memory_equal(completed, expected, sizeof expected);
    assert_int_equal(cr_tlog_push(&log, left, completed), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(roots_are_those_of_rfc_6962),
        cmocka_unit_test(a_leaf_is_as_documented),
        cmocka_unit_test(a_path_proves_only_its_leaf_at_its_place),
        cmocka_unit_test(leaves_together_or_by_their_tips_give_the_same_log),
        cmocka_unit_test(a_leaf_decodes_to_what_was_encoded),
        cmocka_unit_test(a_push_returns_the_subtrees_that_it_completes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
