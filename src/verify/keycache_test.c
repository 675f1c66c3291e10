/* SPDX-License-Identifier: Apache-2.0 */
/* Includes the source of the cache, so that the test can choose the order of its steps. A fake
 * verifier notices keys that are used after they were freed. */
#define CR_STEPS
#include "verify/keycache.c" /* NOLINT(bugprone-suspicious-include) */

#include <pthread.h>

#include "base/prng.h"
#include "base/testing/interleave.h"
#include "base/testing/unit.h"

enum { THREADS = 3, ROUNDS = 20000, SET_ENTRIES = WAYS, KEYS = 64 };

struct cr_prepared_key {
    uint8_t mark; /* first byte of the public key; 0: forgotten */
};

static struct cr_prepared_key pool[THREADS * ROUNDS + 1000];
static _Atomic uint32_t pool_used, verified;
static struct cr_keycache *cache;

static struct cr_prepared_key *fake_prepare(const struct cr_public_key *key)
{
    struct cr_prepared_key *made = &pool[atomic_fetch_add(&pool_used, 1)];
    made->mark = key->bytes[0];
    return made;
}

static void fake_forget(struct cr_prepared_key *key)
{
    if (key) key->mark = 0;
}

/* A signature is valid when its bytes are the mark of the key. */
static void fake_verify(struct cr_verify_item *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        CR_STEP();
        items[i].valid = items[i].key != NULL && items[i].signature[0] == items[i].key->mark;
        atomic_fetch_add(&verified, 1);
    }
}

static const struct cr_verifier fake = {
    .name = "fake", .prepare = fake_prepare, .forget = fake_forget, .verify = fake_verify};

static struct cr_public_key key_of(uint8_t mark)
{
    struct cr_public_key key = {.alg = CR_ALG_MLDSA44};
    key.bytes[0] = mark;
    return key;
}

/* A transaction without operations: its key is already cached, or is passed by the caller. */
static struct cr_tx tx_of(uint8_t mark, const uint8_t *signature)
{
    struct cr_tx tx = {
        .sig_alg = CR_ALG_MLDSA44, .signature = signature, .signature_bytes = CR_MLDSA44_SIG_BYTES};
    memset(tx.account.bytes, mark, CR_HASH_BYTES);
    memset(tx.account.bytes + 16, 0, 4); /* all in one set */
    memset(tx.id.bytes, mark, CR_HASH_BYTES);
    return tx;
}

static uint8_t signatures[256][CR_MLDSA44_SIG_BYTES];

static bool verify_with(uint8_t mark)
{
    const struct cr_public_key key = key_of(mark);
    const struct cr_tx tx = tx_of(mark, signatures[mark]);
    return cr_keycache_verify_with(cache, &key, &tx);
}

static struct cr_keycache_stats stats_of(void)
{
    struct cr_keycache_stats stats;
    cr_keycache_stats(cache, &stats);
    return stats;
}

static int open_cache(void **state)
{
    (void)state;
    cr_verifier_use(&fake);
    for (size_t i = 0; i < CR_COUNT_OF(signatures); i++)
        memset(signatures[i], (int)i, sizeof signatures[i]);
    atomic_store(&pool_used, 0);
    atomic_store(&verified, 0);
    cache = cr_keycache_new(SET_ENTRIES * bytes_of(CR_ALG_MLDSA44), 64);
    return cache ? 0 : -1;
}

static int close_cache(void **state)
{
    (void)state;
    cr_keycache_free(cache);
    for (uint32_t i = 0; i < atomic_load(&pool_used); i++)
        assert_int_equal(pool[i].mark, 0); /* every key was forgotten */
    return 0;
}

static void least_recently_used_key_is_replaced(void **state)
{
    (void)state;
    for (uint32_t mark = 1; mark <= WAYS; mark++)
        assert_true(verify_with((uint8_t)mark));
    assert_int_equal(stats_of().size, WAYS);
    for (uint32_t mark = 2; mark <= WAYS; mark++) /* all but the first are used again */
        assert_true(verify_with((uint8_t)mark));
    assert_int_equal(stats_of().hits, WAYS - 1);
    assert_true(verify_with(100));
    assert_int_equal(stats_of().evictions, 1);
    assert_int_equal(stats_of().size, WAYS);
    const uint64_t misses = stats_of().misses;
    for (uint32_t mark = 2; mark <= WAYS; mark++)
        assert_true(verify_with((uint8_t)mark));
    assert_int_equal(stats_of().misses, misses);
    assert_true(verify_with(1));
    assert_int_equal(stats_of().misses, misses + 1);
}

static void full_set_of_pinned_keys_still_serves_another_key(void **state)
{
    struct use uses[WAYS];
    (void)state;
    for (uint32_t mark = 1; mark <= WAYS; mark++) {
        const struct cr_tx tx = tx_of((uint8_t)mark, signatures[mark]);
        const struct cr_public_key key = key_of((uint8_t)mark);
        assert_true(prepare(cache, &tx.account, false, &key, &uses[mark - 1]));
    }
    assert_true(verify_with(100));
    assert_int_equal(stats_of().passed, 1);
    assert_int_equal(stats_of().evictions, 0);
    for (uint32_t i = 0; i < WAYS; i++)
        end_use(&uses[i]);
}

/* Set up: four sets, and keys of all sizes in them. Must hold: those that are not forgotten never
 * exceed the bytes of the cache, and in the end they fill most of them. */
static void larger_keys_stay_within_the_bytes(void **state)
{
    const uint64_t bytes_max = bytes_of(CR_ALG_MLDSA44) * WAYS * 4;
    uint64_t bytes = 0;
    (void)state;
    cr_keycache_free(cache);
    cache = cr_keycache_new(bytes_max, 64);
    for (uint8_t mark = 1; mark < 200; mark++) {
        struct cr_public_key key = key_of(mark);
        struct cr_tx tx = tx_of(mark, signatures[mark]);
        key.alg = tx.sig_alg = (enum cr_alg)(CR_ALG_MLDSA44 + mark % 3);
        tx.account = cr_public_key_account(&key);
        assert_true(cr_keycache_verify_with(cache, &key, &tx));
        bytes = 0;
        for (uint32_t i = 0; i < pool_used; i++)
            if (pool[i].mark != 0)
                bytes += bytes_of((enum cr_alg)(CR_ALG_MLDSA44 + pool[i].mark % 3));
        assert_true(bytes <= bytes_max);
    }
    assert_true(bytes > bytes_max / 2);
}

/* Set up: a large cache, and accounts that sign once. Must hold: it stops growing, and takes an
 * account that signs again. */
static void rare_payers_do_not_fill_a_large_cache(void **state)
{
    const struct cr_public_key key = key_of(1);
    struct cr_tx tx = tx_of(1, signatures[1]);
    (void)state;
    cr_keycache_free(cache);
    cache = cr_keycache_new(1 << 30, 64);
    for (uint32_t i = 0; i < 2 * KEYS_ADMITTED_FREELY; i++) {
        tx.account = cr_hash_of(&i, sizeof i);
        cr_store_le(tx.account.bytes + 8, i, 4); /* no two share a hint */
        assert_true(cr_keycache_verify_with(cache, &key, &tx));
    }
    assert_int_equal(stats_of().size, KEYS_ADMITTED_FREELY);
    assert_true(cr_keycache_verify_with(cache, &key, &tx));
    assert_int_equal(stats_of().size, KEYS_ADMITTED_FREELY + 1);
}

/* Must hold: a valid transaction is not verified again; an invalid one, and a valid id with another
 * signature, are. */
static void valid_transactions_are_verified_once(void **state)
{
    enum cr_sig_verdict verdicts[3];
    struct cr_tx txs[3] = {tx_of(1, signatures[1]), tx_of(2, signatures[3]), tx_of(9, NULL)};
    (void)state;
    assert_true(verify_with(1) && verify_with(2));
    txs[2] = tx_of(9, signatures[9]); /* its key is unknown */
    cr_keycache_verify(cache, NULL, txs, 3, verdicts);
    assert_int_equal(verdicts[0], CR_SIG_VALID);
    assert_int_equal(verdicts[1], CR_SIG_INVALID);
    assert_int_equal(verdicts[2], CR_SIG_UNKNOWN);
    assert_int_equal(atomic_load(&verified), 4);
    cr_keycache_verify(cache, NULL, txs, 3, verdicts);
    assert_int_equal(verdicts[0], CR_SIG_VALID);
    assert_int_equal(verdicts[1], CR_SIG_INVALID);
    assert_int_equal(stats_of().repeated, 1);
    assert_int_equal(atomic_load(&verified), 5);
    for (uint32_t at = 0; at < CR_MLDSA44_SIG_BYTES; at += 601) { /* in each piece */
        uint8_t forged[CR_MLDSA44_SIG_BYTES];
        memset(forged, 1, sizeof forged);
        forged[at] = 77;
        const struct cr_tx tx = tx_of(1, forged);
        cr_keycache_verify(cache, NULL, &tx, 1, verdicts);
        assert_int_equal(verdicts[0], at == 0 ? CR_SIG_INVALID : CR_SIG_VALID);
    }
    assert_int_equal(stats_of().repeated, 1);
    txs[0].sig_alg = CR_ALG_MLDSA65;
    cr_keycache_verify(cache, NULL, txs, 1, verdicts);
    assert_int_equal(verdicts[0], CR_SIG_INVALID);
}

/* Set up: a full cache, and many transactions that register invented keys, with valid and invalid
 * signatures. */
static void unregistered_keys_displace_no_cached_key(void **state)
{
    static uint8_t bytes[64 * 1024];
    static struct cr_op op;
    (void)state;
    for (uint32_t mark = 1; mark <= WAYS; mark++)
        assert_true(verify_with((uint8_t)mark));
    for (uint32_t mark = 20; mark < 80; mark++) {
        struct cr_tx_builder builder;
        struct cr_hash id;
        struct cr_tx tx;
        enum cr_sig_verdict verdict;
        op = (struct cr_op){.type = CR_OP_REGISTER, .register_key = key_of((uint8_t)mark)};
        const struct cr_tx fields = {.account = cr_public_key_account(&op.register_key)};
        cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
        cr_tx_add(&builder, &op);
        assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
        const bool good = mark % 2 == 0;
        const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signatures[good ? mark : 1],
                                             CR_MLDSA44_SIG_BYTES);
        assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
        cr_keycache_verify(cache, NULL, &tx, 1, &verdict);
        assert_int_equal(verdict, good ? CR_SIG_VALID : CR_SIG_INVALID);
    }
    const uint64_t misses = stats_of().misses;
    for (uint32_t mark = 1; mark <= WAYS; mark++)
        assert_true(verify_with((uint8_t)mark));
    assert_int_equal(stats_of().misses, misses);
    assert_int_equal(stats_of().evictions, 0);
    assert_int_equal(stats_of().passed, 60);
}

/* ---- every order of steps ---- */

static void start(void)
{
    memset(cache->entries, 0, SET_ENTRIES * sizeof cache->entries[0]);
    cache->bytes = 0;
    cache->figures.size = 0; /* a cache that seems large admits other keys */
    for (uint32_t i = 1; i < WAYS; i++)
        atomic_store(&cache->entries[i].pins, 1); /* all threads share one free entry */
    atomic_store(&pool_used, 0);
}

static void user_1(void)
{
    assert_true(verify_with(1));
    assert_true(verify_with(1));
}

static void user_2(void)
{
    assert_true(verify_with(2));
}

static void user_3(void)
{
    assert_true(verify_with(3));
}

static void nothing_pinned(void)
{
    assert_int_equal(atomic_load(&cache->entries[0].pins), 0);
    cr_verifier()->forget(cache->entries[0].key);
    for (uint32_t i = 0; i < atomic_load(&pool_used); i++)
        assert_int_equal(pool[i].mark, 0);
    cache->entries[0].key = NULL;
}

/* Set up: two or three threads that need one entry, in every order of their steps. Must hold: no
 * key is freed or replaced while a thread uses it, and no pin is left at the end. */
static void keys_stay_while_they_are_used_in_every_order(void **state)
{
    const struct cr_interleave two = {
        .start = start, .threads = {user_1, user_2}, .end = nothing_pinned, .preemptions = 3};
    const struct cr_interleave three = {.start = start,
                                        .threads = {user_1, user_2, user_3},
                                        .end = nothing_pinned,
                                        .preemptions = 2};
    (void)state;
    assert_true(cr_interleave_all(&two) > 1000);
    assert_true(cr_interleave_all(&three) > 1000);
    for (uint32_t i = 1; i < WAYS; i++)
        atomic_store(&cache->entries[i].pins, 0);
}

static void *use_many(void *context)
{
    struct cr_prng prng = cr_prng_stream(*(const uint64_t *)context, 6, 6);
    for (uint32_t i = 0; i < ROUNDS; i++)
        assert_true(verify_with((uint8_t)(1 + cr_prng_below(&prng, KEYS))));
    return NULL;
}

/* For the thread sanitizer: real threads, and more keys than entries. */
static void threads_can_share_the_cache(void **state)
{
    pthread_t threads[THREADS];
    uint64_t seeds[THREADS];
    (void)state;
    for (uint32_t i = 0; i < THREADS; i++) {
        seeds[i] = i + 1;
        assert_int_equal(pthread_create(&threads[i], NULL, use_many, &seeds[i]), 0);
    }
    for (uint32_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    assert_int_equal(stats_of().valid, THREADS * ROUNDS);
    assert_true(stats_of().evictions > 0);
    assert_true(stats_of().size <= SET_ENTRIES);
}

#define WITH_CACHE(test) cmocka_unit_test_setup_teardown(test, open_cache, close_cache)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CACHE(least_recently_used_key_is_replaced),
        WITH_CACHE(full_set_of_pinned_keys_still_serves_another_key),
        WITH_CACHE(larger_keys_stay_within_the_bytes),
        WITH_CACHE(rare_payers_do_not_fill_a_large_cache),
        WITH_CACHE(valid_transactions_are_verified_once),
        WITH_CACHE(unregistered_keys_displace_no_cached_key),
        WITH_CACHE(keys_stay_while_they_are_used_in_every_order),
        WITH_CACHE(threads_can_share_the_cache),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
