/* SPDX-License-Identifier: Apache-2.0 */
/* The cache, a state database and real signatures, while the key of an account changes. */
#include "store/testing.h"

#include "crypto/hash.h"
#include "crypto/keys.h"
#include "crypto/verifier.h"
#include "ledger/accounts.h"
#include "ledger/governance/account_keys.h"
#include "verify/keycache.h"

enum { KEYS = 3 };

static struct fixture {
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_keycache *cache;
    struct cr_ledger_head head;
    struct cr_hash account;
    struct cr_public_key keys[KEYS];
    uint8_t signatures[KEYS][CR_SIG_BYTES_MAX];
    struct cr_tx txs[KEYS]; /* one transaction, signed by each key */
} f;

static void publish_key(uint32_t number)
{
    struct cr_store_failure failure;
    assert_int_equal(cr_state_db_begin(f.db, &failure), CR_OK);
    cr_accounts_put(cr_state_db_writer(f.db), &f.account,
                    &(struct cr_account){.key = f.keys[number]});
    if (number > 0) cr_keycache_on_key_change(f.cache, &f.account);
    f.head.commit_digest.bytes[0] = 1;
    assert_int_equal(cr_state_db_end(f.db, &f.head, &failure), CR_OK);
}

static void open_fixture(void)
{
    const struct cr_hash genesis = {{1}};
    struct cr_store_failure failure;
    bool rebuilt;
    for (uint32_t i = 0; i < KEYS; i++) {
        struct cr_secret_key *key;
        size_t count;
        struct cr_tx *tx = &f.txs[i];
        assert_int_equal(cr_secret_key_new(CR_ALG_MLDSA44, &key), CR_OK);
        cr_secret_key_public(key, &f.keys[i]);
        f.account = cr_public_key_account(&f.keys[0]);
        *tx = (struct cr_tx){.id = {{7}}, .account = f.account, .sig_alg = CR_ALG_MLDSA44};
        assert_int_equal(cr_sign(key, (const uint8_t *)CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES,
                                 tx->id.bytes, CR_HASH_BYTES, f.signatures[i], &count),
                         CR_OK);
        tx->signature = f.signatures[i];
        tx->signature_bytes = (uint32_t)count;
        cr_secret_key_free(key);
    }
    assert_int_equal(
        cr_state_db_open(path_of("state").text, &genesis, &f.db, &f.head, &rebuilt, &failure),
        CR_OK);
    assert_int_equal(cr_state_reader_open(f.db, &f.reader), CR_OK);
    f.cache = cr_keycache_new(4 << 20, 64);
    publish_key(0);
}

static void close_fixture(void)
{
    cr_keycache_free(f.cache);
    cr_state_reader_close(f.reader);
    cr_state_db_close(f.db);
}

static void restart_cache(void)
{
    cr_keycache_free(f.cache);
    f.cache = cr_keycache_new(4 << 20, 64);
}

/* Twice, so that the second answer comes from what the first has remembered. */
static void expect_only(uint32_t valid, uint32_t forged)
{
    for (uint32_t turn = 0; turn < 2; turn++) {
        enum cr_sig_verdict verdicts[KEYS];
        assert_int_equal(cr_keycache_verify(f.cache, f.reader, f.txs, KEYS, verdicts), forged);
        for (uint32_t i = 0; i < KEYS; i++)
            assert_int_equal(verdicts[i], i == valid ? CR_SIG_VALID : CR_SIG_INVALID);
    }
}

/* After a change no invalid signature counts as forged: an honest validator may have taken it. */
static void verdicts_follow_the_key_and_blame_nobody(void **state)
{
    (void)state;
    open_fixture();
    expect_only(0, KEYS - 1);
    for (uint32_t number = 1; number < KEYS; number++) {
        publish_key(number);
        expect_only(number, 0);
    }
    restart_cache();
    expect_only(KEYS - 1, 0);
    close_fixture();
}

/* As KEY does: the key holds from the next epoch on, and the ACCOUNT entry keeps the old one. */
static void publish_change(uint32_t number)
{
    const struct cr_settings settings = {.rules = CR_PROTOCOL_2};
    const struct cr_context context = {.state = cr_state_db_writer(f.db), .settings = &settings};
    struct cr_store_failure failure;
    assert_int_equal(cr_state_db_begin(f.db, &failure), CR_OK);
    cr_account_keys_put(&context, &f.account,
                        &(struct cr_account_keys){.change = {.from_epoch = f.head.epoch.number + 1,
                                                             .key = f.keys[number]}});
    cr_keycache_on_key_change(f.cache, &f.account);
    assert_int_equal(cr_state_db_end(f.db, &f.head, &failure), CR_OK);
}

static void publish_next_epoch(void)
{
    struct cr_store_failure failure;
    f.head.epoch.number++;
    assert_int_equal(cr_state_db_begin(f.db, &failure), CR_OK);
    assert_int_equal(cr_state_db_end(f.db, &f.head, &failure), CR_OK);
}

/* Set up: the end of an epoch writes nothing and tells the cache nothing. The node restarts never,
 * while the change is pending, or when it is due. Must hold: the new key counts in its epoch. */
static void a_key_that_is_due_counts_before_it_is_written(void **state)
{
    (void)state;
    open_fixture();
    for (uint32_t restart = 0; restart < 3; restart++) {
        restart_cache();
        if (restart == 0) expect_only(0, KEYS - 1); /* the first key is in the cache */
        publish_change(1);
        if (restart == 1) restart_cache();
        expect_only(0, KEYS - 1);
        publish_next_epoch();
        if (restart == 2) restart_cache();
        expect_only(1, 0);
    }
    close_fixture();
}

static uint64_t count_verified(void)
{
    struct cr_keycache_stats stats;
    cr_keycache_stats(f.cache, &stats);
    return stats.valid + stats.invalid;
}

/* The executor is ahead of the published state. It gets the verdict for the key that it names, and
 * verifies nothing that a worker has verified with that key. */
static void the_executor_gets_the_verdict_of_its_own_key(void **state)
{
    (void)state;
    open_fixture();
    expect_only(0, KEYS - 1);
    publish_key(1);
    expect_only(1, 0);
    const uint64_t before = count_verified();
    for (uint32_t key = 1; key < KEYS; key++) {
        for (uint32_t i = 0; i < KEYS; i++)
            assert_int_equal(cr_keycache_verify_with_changed(f.cache, &f.keys[key], &f.txs[i]),
                             i == key);
        assert_int_equal(count_verified(), before + (uint64_t)(key - 1) * KEYS);
    }
    close_fixture();
}

/* No lock and no quota would know that account, so a node would take all its transactions. */
static void the_name_of_a_changed_key_is_no_account(void **state)
{
    uint8_t name[4 + 2 * CR_HASH_BYTES] = "CKCk";
    enum cr_sig_verdict verdict;
    (void)state;
    open_fixture();
    publish_key(1);
    expect_only(1, 0);
    const struct cr_hash parts[] = {f.account, cr_public_key_account(&f.keys[1])};
    memcpy(name + 4, parts, sizeof parts);
    f.txs[1].account = cr_hash_of(name, sizeof name);
    assert_int_equal(cr_keycache_verify(f.cache, f.reader, &f.txs[1], 1, &verdict), 0);
    assert_int_equal(verdict, CR_SIG_UNKNOWN);
    close_fixture();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(verdicts_follow_the_key_and_blame_nobody),
        STORE_TEST(a_key_that_is_due_counts_before_it_is_written),
        STORE_TEST(the_executor_gets_the_verdict_of_its_own_key),
        STORE_TEST(the_name_of_a_changed_key_is_no_account),
    };
    cr_verifier_use(cr_verifier_start(NULL));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
