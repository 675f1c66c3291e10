/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: a transaction of commit 7 puts a=1, a=2 and b=3. Must hold: the cache vouches only for
 * the last writes of that commit, and keeps no more bytes than it may. */
#include "base/testing/unit.h"

#include <unistd.h>

#include "client/seal/write_cache.h"
#include "crypto/sha256.h"

static struct cr_write_cache cache;
static struct cr_proven_put put;

static void add_transaction(void)
{
    static const uint8_t writes[][3] = {"a1", "a2", "b3"};
    static const uint8_t results[] = {CR_RESULT_OK, CR_RESULT_OK, CR_RESULT_OK};
    static struct cr_receipt receipt = {
        .kind = CR_TREE_OF_LOG, .leaf.commit_index = 7, .results = {results, sizeof results}};
    static uint8_t bytes[1024];
    struct cr_tx_builder builder;
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.account = {{9}}});
    for (size_t i = 0; i < CR_COUNT_OF(writes); i++) {
        cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_PUT,
                                            .key = writes[i],
                                            .key_bytes = 1,
                                            .value = writes[i] + 1,
                                            .value_bytes = 1});
    }
    assert_int_equal(cr_tx_end(&builder, &receipt.leaf.id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(bytes, builder.bytes_count, &receipt.tx), CR_OK);
    cr_write_cache_add(&cache, &receipt);
}

static bool take(uint64_t commit, uint8_t key, uint8_t value)
{
    const struct cr_hash hash = cr_sha256(&value, 1);
    return cr_write_cache_take_put(&cache, commit, (struct cr_state_value){&key, 1}, &hash, &put);
}

static void only_the_last_write_of_that_commit_is_found(void **state)
{
    (void)state;
    cr_write_cache_open(&cache, 100);
    add_transaction();
    assert_false(take(7, 'a', '1'));
    assert_false(take(7, 'a', '3'));
    assert_false(take(8, 'a', '2'));
    assert_true(take(7, 'a', '2'));
    assert_true(put.has_value && put.value[0] == '2' && put.author.bytes[0] == 9);
    cr_write_cache_close(&cache);
}

static void a_full_cache_keeps_values_in_a_file(void **state)
{
    (void)state;
    cr_write_cache_open(&cache, 1);
    add_transaction();
    add_transaction();
    assert_true(take(7, 'b', '3') && put.has_value && put.value[0] == '3' &&
                put.author.bytes[0] == 9);
    assert_true(take(7, 'a', '2') && put.has_value);
    assert_int_equal(cache.value_bytes, 0);
    assert_int_equal(json_object_size(cache.entries), 0);
    cr_write_cache_close(&cache);
}

static void a_damaged_file_gives_the_author_without_the_value(void **state)
{
    (void)state;
    cr_write_cache_open(&cache, 1);
    add_transaction();
    assert_int_equal(pwrite(cache.file, "4", 1, 0), 1);
    assert_true(take(7, 'b', '3') && !put.has_value && put.author.bytes[0] == 9);
    cr_write_cache_close(&cache);
}

static bool knows(uint64_t commit, uint8_t key, uint8_t value, uint8_t author)
{
    const struct cr_hash hash = cr_sha256(&value, 1);
    return cr_write_cache_knows_put(&cache, commit, (struct cr_state_value){&key, 1}, &hash,
                                    &(struct cr_hash){{author}});
}

static void a_fingerprint_fits_only_its_own_write(void **state)
{
    (void)state;
    cr_write_cache_open(&cache, 100);
    cache.entries_max = 0;
    add_transaction();
    assert_true(knows(7, 'a', '2', 9) && knows(7, 'b', '3', 9));
    assert_false(knows(7, 'a', '2', 8));
    assert_false(knows(7, 'a', '1', 9));
    assert_false(knows(8, 'a', '2', 9));
    cr_write_cache_close(&cache);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_last_write_of_that_commit_is_found),
        cmocka_unit_test(a_full_cache_keeps_values_in_a_file),
        cmocka_unit_test(a_damaged_file_gives_the_author_without_the_value),
        cmocka_unit_test(a_fingerprint_fits_only_its_own_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
