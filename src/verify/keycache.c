/* SPDX-License-Identifier: Apache-2.0 */
#include "verify/keycache.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/steps.h"
#include "crypto/hash.h"
#include "crypto/mldsa/params.h"
#include "ledger/accounts.h"
#include "ledger/governance/account_keys.h"
#include "verify/batch.h"
#include "verify/recent.h"

enum {
    WAYS = 8,
    HINTS = 1 << 18,
    KEYS_ADMITTED_FREELY = 2048,
    /* After so many keys for one use, a batch ends as soon as its lanes are full. They are then
     * still in the cache of the core. */
    FRESH_KEYS = 4,
    PIECE_BYTES = 1024, /* the longest input that cr_hash_many hashes in parallel */
    PIECES_MAX = (CR_SIG_BYTES_MAX + PIECE_BYTES - 1) / PIECE_BYTES,
    JOINED_BYTES = (CR_HASH_BYTES * (2 + PIECES_MAX) + 63) / 64 * 64,
};
#define BUSY (UINT32_C(1) << 31)

/* `pins` guards the members that are not atomic. A thread that has incremented it while it was not
 * BUSY may read them; a thread that has changed it from 0 to BUSY may write them. */
struct entry {
    _Alignas(64) _Atomic uint32_t pins;
    _Atomic uint32_t used;  /* `clock` at its last use. Relaxed like the tag: both are hints */
    _Atomic uint64_t tag;   /* the beginning of the account; 0: empty */
    struct cr_hash account; /* or the name of a changed key */
    struct cr_prepared_key *key;
    enum cr_alg alg;
    bool is_changed; /* a client can compute that name, and must not pass it off as an account */
};

/* A key while it is used. */
struct use {
    struct entry *entry; /* pinned. NULL: the key is prepared for this use only */
    struct cr_prepared_key *key;
    enum cr_alg alg;
};

struct figures { /* statistics, relaxed */
    _Atomic uint64_t hits, misses, size, evictions, passed, valid, invalid, repeated;
};

struct cr_keycache {
    uint32_t sets;
    uint64_t bytes_max;
    struct entry *entries;       /* sets * WAYS */
    _Atomic uint32_t *missed_at; /* HINTS, by account: the number of its last miss; 0: none */
    struct cr_recent recent;
    struct cr_recent_set *recent_sets;
    _Alignas(64) _Atomic uint32_t clock; /* replacements so far; relaxed */
    _Atomic uint32_t hand;               /* the next set that gives up a key for room */
    _Atomic uint64_t bytes;              /* of the keys in the table */
    _Alignas(64) struct figures figures;
    /* By account: its key may have changed. Relaxed: a late hint only makes a verdict about the old
     * key, which the ledger does not use. */
    _Alignas(64) _Atomic uint8_t changed[HINTS];
};

static void add(_Atomic uint64_t *figure, uint64_t count)
{
    if (count > 0) atomic_fetch_add_explicit(figure, count, memory_order_relaxed);
}

static uint32_t sets_for(uint32_t entries_max, uint32_t ways)
{
    uint32_t sets = 1;
    while (sets * ways < entries_max)
        sets *= 2;
    return sets;
}

/* The memory of a key that our verifier has prepared (crypto/mldsa/verify.h), rounded up. */
static uint64_t bytes_of(enum cr_alg alg)
{
    const struct cr_mldsa_params *params = cr_mldsa_params(alg);
    return 3072 + sizeof(int32_t[CR_MLDSA_N]) * params->k * (params->l + 1);
}

struct cr_keycache *cr_keycache_new(uint64_t key_bytes, uint32_t recent_max)
{
    const uint64_t set_bytes = WAYS * bytes_of(CR_ALG_MLDSA44);
    const uint32_t sets = (uint32_t)cr_max(key_bytes / set_bytes, 1);
    const uint32_t recent_sets = sets_for(recent_max, CR_RECENT_WAYS);
    struct cr_keycache *c = aligned_alloc(_Alignof(struct cr_keycache), sizeof *c);
    if (!c) return NULL;
    memset(c, 0, sizeof *c);
    c->sets = sets;
    c->bytes_max = sets * set_bytes;
    const size_t bytes = (size_t)sets * WAYS * sizeof(struct entry);
    c->entries = aligned_alloc(_Alignof(struct entry), bytes);
    c->recent_sets =
        aligned_alloc(_Alignof(struct cr_recent_set), recent_sets * sizeof c->recent_sets[0]);
    c->missed_at = calloc(HINTS, sizeof c->missed_at[0]);
    if (!c->entries || !c->recent_sets || !c->missed_at) {
        free(c->missed_at);
        free(c->entries);
        free(c->recent_sets);
        free(c);
        return NULL;
    }
    memset(c->entries, 0, bytes);
    /* Not calloc: each of the first thousand transactions would wait for a page. */
    memset(c->recent_sets, 0, recent_sets * sizeof c->recent_sets[0]);
    cr_recent_init(&c->recent, c->recent_sets, recent_sets);
    return c;
}

void cr_keycache_free(struct cr_keycache *c)
{
    if (!c) return;
    for (size_t i = 0; i < (size_t)c->sets * WAYS; i++)
        cr_verifier()->forget(c->entries[i].key);
    free(c->missed_at);
    free(c->entries);
    free(c->recent_sets);
    free(c);
}

/* ---- the table ---- */

static struct entry *set_of(struct cr_keycache *c, const struct cr_hash *account)
{
    const size_t set = (size_t)(cr_load_le(account->bytes + 16, 4) * c->sets >> 32);
    return &c->entries[set * WAYS];
}

static uint64_t tag_of(const struct cr_hash *account)
{
    return cr_load_le(account->bytes, 8) | 1; /* never 0, which means empty */
}

/* Release: this thread has read the entry before another one replaces it (acquire in claim). */
static void unpin(struct entry *entry)
{
    CR_STEP();
    atomic_fetch_sub_explicit(&entry->pins, 1, memory_order_release);
}

/* Acquire: pairs with the release of the thread that wrote the entry (replace). */
static bool pin_if(struct entry *entry, const struct cr_hash *account, bool is_changed)
{
    CR_STEP();
    if (atomic_load_explicit(&entry->tag, memory_order_relaxed) != tag_of(account)) return false;
    CR_STEP();
    const uint32_t before = atomic_fetch_add_explicit(&entry->pins, 1, memory_order_acquire);
    if (before < BUSY && entry->key && entry->is_changed == is_changed &&
        cr_hash_equal(&entry->account, account))
        return true;
    unpin(entry);
    return false;
}

static bool find(struct cr_keycache *c, const struct cr_hash *account, bool is_changed,
                 struct use *use)
{
    struct entry *set = set_of(c, account);
    for (uint32_t i = 0; i < WAYS; i++) {
        if (!pin_if(&set[i], account, is_changed)) continue;
        const uint32_t now = atomic_load_explicit(&c->clock, memory_order_relaxed);
        /* Write it only if it differs: else all workers contend for this cache line. */
        if (atomic_load_explicit(&set[i].used, memory_order_relaxed) != now)
            atomic_store_explicit(&set[i].used, now, memory_order_relaxed);
        *use = (struct use){.entry = &set[i], .key = set[i].key, .alg = set[i].alg};
        return true;
    }
    return false;
}

/* Gets the right to write an entry that nobody uses. Acquire: pairs with the release in unpin. */
static bool claim(struct entry *entry)
{
    uint32_t none = 0;
    CR_STEP();
    return atomic_compare_exchange_strong_explicit(&entry->pins, &none, BUSY, memory_order_acquire,
                                                   memory_order_relaxed);
}

/* Claims the least recently used entry of a set that is not pinned. An empty one comes first, or
 * last if `wants_key`. NULL: all are pinned. */
static struct entry *claim_oldest(struct cr_keycache *c, struct entry *set, bool wants_key)
{
    bool tried[WAYS] = {0};
    const uint32_t now = atomic_load_explicit(&c->clock, memory_order_relaxed);
    for (uint32_t round = 0; round < WAYS; round++) {
        uint32_t oldest = WAYS, age = 0;
        for (uint32_t i = 0; i < WAYS; i++) {
            const bool empty = atomic_load_explicit(&set[i].tag, memory_order_relaxed) == 0;
            const uint32_t used = atomic_load_explicit(&set[i].used, memory_order_relaxed);
            const uint32_t own = !empty ? now - used + 1 : wants_key ? 0 : UINT32_MAX;
            if (tried[i] || (oldest < WAYS && own <= age)) continue;
            oldest = i;
            age = own;
        }
        if (claim(&set[oldest])) return &set[oldest];
        tried[oldest] = true;
    }
    return NULL;
}

/* Empties a claimed entry. */
static void evict(struct cr_keycache *c, struct entry *entry)
{
    if (!entry->key) return;
    add(&c->figures.evictions, 1);
    c->figures.size--;
    c->bytes -= bytes_of(entry->alg);
    cr_verifier()->forget(entry->key);
    entry->key = NULL;
    atomic_store_explicit(&entry->tag, 0, memory_order_relaxed);
}

/* While the keys take too many bytes, the sets give up their oldest ones in turn. */
static void trim(struct cr_keycache *c)
{
    for (uint32_t i = 0; i < c->sets * WAYS && c->bytes > c->bytes_max; i++) {
        struct entry *entry =
            claim_oldest(c, &c->entries[(size_t)(c->hand++ % c->sets) * WAYS], true);
        if (!entry) continue;
        evict(c, entry);
        atomic_fetch_sub_explicit(&entry->pins, BUSY, memory_order_release); /* as in replace */
    }
}

/* Puts a key into a claimed entry. The entry stays pinned for the caller. */
static void replace(struct cr_keycache *c, struct entry *entry, const struct cr_hash *account,
                    bool is_changed, const struct use *use)
{
    evict(c, entry);
    add(&c->figures.size, 1);
    c->bytes += bytes_of(use->alg);
    CR_STEP();
    entry->account = *account;
    entry->is_changed = is_changed;
    entry->key = use->key;
    entry->alg = use->alg;
    const uint32_t now = atomic_fetch_add_explicit(&c->clock, 1, memory_order_relaxed) + 1;
    atomic_store_explicit(&entry->used, now, memory_order_relaxed);
    atomic_store_explicit(&entry->tag, tag_of(account), memory_order_relaxed);
    CR_STEP();
    /* From BUSY to one pin. Other threads may have added theirs. Release: pairs with pin_if. */
    atomic_fetch_sub_explicit(&entry->pins, BUSY - 1, memory_order_release);
}

/* Prepares a key for one use. False: unknown algorithm. Never false because memory is short,
 * because all replicas must agree on every signature. */
static bool prepare_alone(struct cr_keycache *c, const struct cr_public_key *key, struct use *use)
{
    *use = (struct use){.key = cr_verifier()->prepare(key), .alg = key->alg};
    if (use->key) add(&c->figures.passed, 1);
    return use->key != NULL;
}

/* Notes a miss, and tells whether the key should be cached. Writing a key to cold memory can cost
 * as much as preparing it. So a large cache takes only accounts that were missed a short while ago,
 * and rare payers neither fill it nor displace the frequent ones. */
static bool admit(struct cr_keycache *c, const struct cr_hash *account)
{
    if (c->figures.size < KEYS_ADMITTED_FREELY) return true;
    const uint32_t now = (uint32_t)c->figures.misses;
    const uint32_t last =
        atomic_exchange(&c->missed_at[cr_load_le(account->bytes + 8, 4) % HINTS], now);
    return last != 0 && now - last < c->sets * WAYS / 2;
}

/* Prepares a key, and caches it if it is admitted. */
static bool prepare(struct cr_keycache *c, const struct cr_hash *account, bool is_changed,
                    const struct cr_public_key *key, struct use *use)
{
    if (!admit(c, account)) return prepare_alone(c, key, use);
    struct use made = {.key = cr_verifier()->prepare(key), .alg = key->alg};
    if (!made.key) return false;
    if (find(c, account, is_changed, use)) { /* another thread was faster */
        cr_verifier()->forget(made.key);
        return true;
    }
    made.entry = claim_oldest(c, set_of(c, account), false);
    if (made.entry)
        replace(c, made.entry, account, is_changed, &made);
    else
        add(&c->figures.passed, 1);
    trim(c);
    *use = made;
    return true;
}

static void end_use(struct use *use)
{
    if (use->entry)
        unpin(use->entry);
    else
        cr_verifier()->forget(use->key);
}

/* ---- finding the key of an account ---- */

/* The key in the transaction, if its first operation registers its own account. */
static bool find_key_in_transaction(const struct cr_tx *tx, struct cr_public_key *out)
{
    size_t position = 0;
    struct cr_op op;
    if (!cr_tx_op_next(tx, &position, &op) || op.type != CR_OP_REGISTER) return false;
    const struct cr_hash account = cr_public_key_account(&op.register_key);
    *out = op.register_key;
    return cr_hash_equal(&account, &tx->account);
}

/* Of an account in the state. */
struct signer {
    struct cr_public_key key;
    bool is_first, may_change;
};

static bool find_signer(struct cr_state_reader *reader, const struct cr_hash *account,
                        struct signer *out)
{
    struct cr_ledger_head head;
    if (!reader || cr_state_reader_begin(reader) != CR_OK) return false;
    const uint64_t epoch = cr_state_reader_head(reader, &head) ? head.epoch.number : 0;
    const bool known = cr_account_keys_find_signer(cr_state_reader_state(reader), epoch, account,
                                                   &out->key, &out->is_first, &out->may_change);
    return cr_state_reader_end(reader) == CR_OK && known;
}

static bool find_counted(struct cr_keycache *c, const struct cr_hash *name, bool is_changed,
                         struct use *use)
{
    const bool found = find(c, name, is_changed, use);
    add(found ? &c->figures.hits : &c->figures.misses, 1);
    return found;
}

/* ---- accounts whose key has changed ---- */

static _Atomic uint8_t *hint_of(struct cr_keycache *c, const struct cr_hash *account)
{
    return &c->changed[cr_load_le(account->bytes + 8, 4) % HINTS];
}

void cr_keycache_on_key_change(struct cr_keycache *c, const struct cr_hash *account)
{
    atomic_store_explicit(hint_of(c, account), 1, memory_order_relaxed);
}

static bool may_have_changed(struct cr_keycache *c, const struct cr_hash *account)
{
    return atomic_load_explicit(hint_of(c, account), memory_order_relaxed) != 0;
}

/* The tag keeps the result apart from accounts and fingerprints. */
static struct cr_hash join(char tag, const struct cr_hash *a, const struct cr_hash *b)
{
    uint8_t bytes[4 + 2 * CR_HASH_BYTES] = {'C', 'K', 'C', (uint8_t)tag};
    memcpy(bytes + 4, a, CR_HASH_BYTES);
    memcpy(bytes + 4 + CR_HASH_BYTES, b, CR_HASH_BYTES);
    return cr_hash_of(bytes, sizeof bytes);
}

/* A transaction that is being verified. */
struct check {
    struct use use;
    bool is_changed;              /* the key is not the account's first one */
    struct cr_hash valid_print;   /* is remembered if the signature is valid */
    struct cr_hash invalid_print; /* only if `is_changed`: is remembered otherwise */
    enum cr_sig_verdict verdict;
};

/* `valid_print` is the fingerprint before the call. False: `verdict` is known without verifying. */
static bool begin_changed(struct cr_keycache *c, const struct cr_tx *tx,
                          const struct cr_public_key *key, struct check *check)
{
    const struct cr_hash key_id = cr_public_key_account(key);
    const struct cr_hash name = join('k', &tx->account, &key_id);
    check->is_changed = true;
    check->invalid_print = join('i', &check->valid_print, &key_id);
    check->valid_print = join('v', &check->valid_print, &key_id);
    check->verdict = cr_recent_has(&c->recent, &check->valid_print) ? CR_SIG_VALID : CR_SIG_INVALID;
    if (check->verdict == CR_SIG_VALID || cr_recent_has(&c->recent, &check->invalid_print)) {
        add(&c->figures.repeated, 1);
        return false;
    }
    return find_counted(c, &name, true, &check->use) || prepare(c, &name, true, key, &check->use);
}

/* False: there is no key to verify with, or no need to; `verdict` says which. */
static bool begin_check(struct cr_keycache *c, struct cr_state_reader *reader,
                        const struct cr_tx *tx, struct check *check)
{
    const bool is_suspect = may_have_changed(c, &tx->account);
    struct signer signer __attribute__((uninitialized));
    struct cr_public_key *key = &signer.key;
    if (!is_suspect && find_counted(c, &tx->account, false, &check->use)) return true;
    check->verdict = CR_SIG_INVALID;
    if (!find_signer(reader, &tx->account, &signer)) {
        if (find_key_in_transaction(tx, key)) return prepare_alone(c, key, &check->use);
        check->verdict = CR_SIG_UNKNOWN;
        return false;
    }
    if (key->alg == 0) return false; /* a group */
    if (signer.may_change) cr_keycache_on_key_change(c, &tx->account);
    if (!signer.is_first) return begin_changed(c, tx, key, check);
    return (is_suspect && find_counted(c, &tx->account, false, &check->use)) ||
           prepare(c, &tx->account, false, key, &check->use);
}

/* ---- recent valid transactions ---- */

/* One digest over id, algorithm and signature of each transaction. It takes two steps, because
 * cr_hash_many is parallel only for short inputs of one length: first it hashes pieces of the
 * signatures, then each id with the hashes of its pieces. */
static void fingerprint(const struct cr_tx *txs, uint32_t count, struct cr_hash *out)
{
    struct cr_hash_input inputs[CR_TX_MANY * PIECES_MAX] __attribute__((uninitialized));
    struct cr_hash pieces[CR_TX_MANY * PIECES_MAX] __attribute__((uninitialized));
    uint8_t joined[CR_TX_MANY][JOINED_BYTES] __attribute__((uninitialized));
    uint32_t pieces_count = 0, taken = 0;
    inputs[0] = (struct cr_hash_input){0}; /* gcc does not see that no other one is read */
    memset(joined, 0, count * sizeof joined[0]);
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t at = 0; at < txs[i].signature_bytes; at += PIECE_BYTES) {
            const uint32_t left = txs[i].signature_bytes - at;
            inputs[pieces_count++] = (struct cr_hash_input){
                .bytes = txs[i].signature + at, .count = left < PIECE_BYTES ? left : PIECE_BYTES};
        }
    }
    cr_hash_many(inputs, pieces_count, pieces);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t own = (txs[i].signature_bytes + PIECE_BYTES - 1) / PIECE_BYTES;
        memcpy(joined[i], txs[i].id.bytes, CR_HASH_BYTES);
        joined[i][CR_HASH_BYTES] = (uint8_t)txs[i].sig_alg;
        cr_store_le(joined[i] + CR_HASH_BYTES + 1, txs[i].signature_bytes, 4);
        memcpy(joined[i] + (size_t)2 * CR_HASH_BYTES, &pieces[taken], (size_t)CR_HASH_BYTES * own);
        taken += own;
        inputs[i] = (struct cr_hash_input){.bytes = joined[i], .count = JOINED_BYTES};
    }
    cr_hash_many(inputs, count, out);
}

/* ---- verifying ---- */

static struct cr_verify_item item_of(const struct cr_tx *tx, const struct use *use)
{
    /* A signature is invalid without a key, and with a key of another algorithm. */
    return (struct cr_verify_item){.key = use->alg == tx->sig_alg ? use->key : NULL,
                                   .context = (const uint8_t *)CR_TX_CONTEXT,
                                   .context_bytes = CR_TX_CONTEXT_BYTES,
                                   .message = tx->id.bytes,
                                   .message_bytes = CR_HASH_BYTES,
                                   .signature = tx->signature,
                                   .signature_bytes = tx->signature_bytes};
}

static void end_check(struct cr_keycache *c, struct check *check, bool valid)
{
    check->verdict = valid ? CR_SIG_VALID : CR_SIG_INVALID;
    end_use(&check->use);
    if (valid || check->is_changed)
        cr_recent_add(&c->recent, valid ? &check->valid_print : &check->invalid_print);
}

/* Only a hint: it pins nothing. */
static bool seems_cached(struct cr_keycache *c, const struct cr_hash *account)
{
    const struct entry *set = set_of(c, account);
    for (uint32_t i = 0; i < WAYS; i++)
        if (atomic_load_explicit(&set[i].tag, memory_order_relaxed) == tag_of(account)) return true;
    return false;
}

/* Reads the accounts whose keys are not cached together. The reader keeps them for find_signer. */
static void read_signers_ahead(struct cr_keycache *c, struct cr_state_reader *reader,
                               const struct cr_tx *txs, uint32_t count, const struct check *checks)
{
    const struct cr_hash *missing[CR_TX_MANY];
    uint32_t missing_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (checks[i].verdict == CR_SIG_UNKNOWN && !seems_cached(c, &txs[i].account))
            missing[missing_count++] = &txs[i].account;
    }
    if (missing_count < 2 || !reader || cr_state_reader_begin(reader) != CR_OK) return;
    const struct cr_account_parts parts = {.account = true, .keys = true};
    cr_accounts_read_ahead(cr_state_reader_state(reader), missing, missing_count, parts);
    (void)!cr_state_reader_end(reader); /* advice does not fail */
}

/* Verifies the first transactions in one call, except those that are remembered as valid. Returns
 * how many it has passed. */
static uint32_t verify_some(struct cr_keycache *c, struct cr_state_reader *reader,
                            const struct cr_tx *txs, uint32_t count, struct check *checks)
{
    struct cr_verify_item items[CR_TX_MANY] __attribute__((uninitialized));
    uint32_t tx_of_item[CR_TX_MANY], items_count = 0, valid = 0, fresh = 0, passed = 0;
    while (passed < count && (fresh < FRESH_KEYS || items_count % CR_BATCH_LANES != 0)) {
        const uint32_t i = passed++;
        if (checks[i].verdict != CR_SIG_UNKNOWN || !begin_check(c, reader, &txs[i], &checks[i]))
            continue;
        fresh += checks[i].use.entry == NULL;
        tx_of_item[items_count] = i;
        items[items_count++] = item_of(&txs[i], &checks[i].use);
    }
    cr_verifier()->verify(items, items_count);
    for (uint32_t i = 0; i < items_count; i++) {
        end_check(c, &checks[tx_of_item[i]], items[i].valid);
        valid += items[i].valid;
    }
    add(&c->figures.valid, valid);
    add(&c->figures.invalid, items_count - valid);
    return passed;
}

uint32_t cr_keycache_verify(struct cr_keycache *c, struct cr_state_reader *reader,
                            const struct cr_tx *txs, uint32_t count, enum cr_sig_verdict *verdicts)
{
    struct cr_hash prints[CR_TX_MANY];
    struct check checks[CR_TX_MANY] __attribute__((uninitialized)); /* written next */
    uint32_t repeated = 0, forged = 0;
    CR_ASSERT(count <= CR_TX_MANY);
    fingerprint(txs, count, prints);
    for (uint32_t i = 0; i < count; i++) {
        const bool known =
            cr_recent_has(&c->recent, &prints[i]) && !may_have_changed(c, &txs[i].account);
        checks[i] = (struct check){.valid_print = prints[i],
                                   .verdict = known ? CR_SIG_VALID : CR_SIG_UNKNOWN};
        repeated += known;
    }
    add(&c->figures.repeated, repeated);
    read_signers_ahead(c, reader, txs, count, checks);
    for (uint32_t at = 0; repeated < count && at < count;)
        at += verify_some(c, reader, txs + at, count - at, checks + at);
    for (uint32_t i = 0; i < count; i++) {
        verdicts[i] = checks[i].verdict;
        forged += checks[i].verdict == CR_SIG_INVALID && !checks[i].is_changed;
    }
    return forged;
}

static bool verify_one(struct cr_keycache *c, const struct cr_tx *tx, const struct use *use)
{
    struct cr_verify_item item = item_of(tx, use);
    cr_verifier()->verify(&item, 1);
    add(item.valid ? &c->figures.valid : &c->figures.invalid, 1);
    return item.valid;
}

bool cr_keycache_verify_with(struct cr_keycache *c, const struct cr_public_key *key,
                             const struct cr_tx *tx)
{
    struct use use;
    if (!find_counted(c, &tx->account, false, &use) && !prepare(c, &tx->account, false, key, &use))
        return false;
    const bool valid = verify_one(c, tx, &use);
    end_use(&use);
    return valid;
}

bool cr_keycache_verify_with_changed(struct cr_keycache *c, const struct cr_public_key *key,
                                     const struct cr_tx *tx)
{
    struct check check = {0};
    fingerprint(tx, 1, &check.valid_print);
    if (begin_changed(c, tx, key, &check)) end_check(c, &check, verify_one(c, tx, &check.use));
    return check.verdict == CR_SIG_VALID;
}

void cr_keycache_stats(struct cr_keycache *c, struct cr_keycache_stats *out)
{
    const struct figures *f = &c->figures;
    *out = (struct cr_keycache_stats){
        .hits = atomic_load_explicit(&f->hits, memory_order_relaxed),
        .misses = atomic_load_explicit(&f->misses, memory_order_relaxed),
        .size = atomic_load_explicit(&f->size, memory_order_relaxed),
        .evictions = atomic_load_explicit(&f->evictions, memory_order_relaxed),
        .passed = atomic_load_explicit(&f->passed, memory_order_relaxed),
        .valid = atomic_load_explicit(&f->valid, memory_order_relaxed),
        .invalid = atomic_load_explicit(&f->invalid, memory_order_relaxed),
        .repeated = atomic_load_explicit(&f->repeated, memory_order_relaxed)};
}
