/* SPDX-License-Identifier: Apache-2.0 */
/* rebuilt.h: rebuilds the balances and records of contracts from what transactions have done
 * (wire/applied.h), as a follower of the history would, and compares them with a state. It shares
 * no code with the rules. Functions that return a text return NULL if all is well. */
#ifndef CR_LEDGER_TESTING_REBUILT_H
#define CR_LEDGER_TESTING_REBUILT_H

#include "ledger/entry.h"
#include "ledger/ledger.h"
#include "ledger/testing/random_script.h"
#include "wire/applied.h"

enum { REBUILT_CONTRACTS_MAX = 256, REBUILT_PREFIX_BYTES = 2 * CR_HASH_BYTES + 1 };

struct rebuilt_record {
    uint64_t version; /* 0: there is none */
    struct cr_hash value;
};

struct rebuilt_contract {
    struct cr_hash id;
    char prefix[REBUILT_PREFIX_BYTES + 1];
    uint64_t balance;
    struct rebuilt_record records[SCRIPT_KEYS];
};

/* All zeros: there are no contracts. */
struct rebuilt {
    uint32_t count;
    uint64_t actions;
    struct rebuilt_contract contracts[REBUILT_CONTRACTS_MAX];
};

struct rebuilt_key {
    uint32_t count;
    char text[REBUILT_PREFIX_BYTES + 8];
};

static inline struct rebuilt_key rebuilt_key(const struct rebuilt_contract *contract, uint32_t key)
{
    struct rebuilt_key whole;
    snprintf(whole.text, sizeof whole.text, "%s%s", contract->prefix, script_key(key));
    whole.count = (uint32_t)strlen(whole.text);
    return whole;
}

/* Both return the number of a contract, or `count` for none. */
static inline uint32_t rebuilt_find(const struct rebuilt *all, const struct cr_hash *id)
{
    uint32_t i = 0;
    while (i < all->count && !cr_hash_equal(&all->contracts[i].id, id))
        i++;
    return i;
}

static inline uint32_t rebuilt_find_by_key(const struct rebuilt *all, const uint8_t *key,
                                           uint32_t key_bytes)
{
    uint32_t i = key_bytes < REBUILT_PREFIX_BYTES ? all->count : 0;
    while (i < all->count && memcmp(all->contracts[i].prefix, key, REBUILT_PREFIX_BYTES) != 0)
        i++;
    return i;
}

/* SCRIPT_KEYS: no script writes this key. */
static inline uint32_t rebuilt_key_number(const struct rebuilt_contract *contract,
                                          const uint8_t *key, uint32_t key_bytes)
{
    for (uint32_t i = 0; i < SCRIPT_KEYS; i++) {
        const struct rebuilt_key whole = rebuilt_key(contract, i);
        if (whole.count == key_bytes && memcmp(whole.text, key, key_bytes) == 0) return i;
    }
    return SCRIPT_KEYS;
}

/* ---- following ---- */

static inline const char *rebuilt_write(struct rebuilt *all, const struct cr_applied *applied,
                                        uint64_t commit)
{
    const struct cr_op *op = &applied->op;
    const uint32_t number = rebuilt_find_by_key(all, op->key, op->key_bytes);
    const bool is_action = applied->number >= CR_FIRST_ACTION;
    if (number == all->count) return is_action ? "a contract writes outside all prefixes" : NULL;
    struct rebuilt_contract *contract = &all->contracts[number];
    const uint32_t key = rebuilt_key_number(contract, op->key, op->key_bytes);
    if (!is_action || !cr_hash_equal(&applied->account, &contract->id))
        return "another account writes below the prefix of a contract";
    if (key == SCRIPT_KEYS) return "a contract writes a key that it has not named";
    if (op->type == CR_OP_DELETE && contract->records[key].version == 0)
        return "a contract deletes a record that does not exist";
    contract->records[key] = (struct rebuilt_record){op->type == CR_OP_PUT ? commit : 0,
                                                     cr_hash_of(op->value, op->value_bytes)};
    return NULL;
}

static inline const char *rebuilt_transfer(struct rebuilt *all, const struct cr_applied *applied)
{
    const uint32_t from = rebuilt_find(all, &applied->account);
    const uint32_t to = rebuilt_find(all, &applied->op.to);
    if (from < all->count && all->contracts[from].balance < applied->op.amount)
        return "a contract pays more than it has";
    if (from < all->count) all->contracts[from].balance -= applied->op.amount;
    if (to < all->count) all->contracts[to].balance += applied->op.amount;
    return NULL;
}

static inline void rebuilt_create(struct rebuilt *all, const struct cr_hash *id)
{
    CR_ASSERT(all->count < REBUILT_CONTRACTS_MAX);
    struct rebuilt_contract *contract = &all->contracts[all->count++];
    contract->id = *id;
    cr_hex_encode(id->bytes, CR_HASH_BYTES, contract->prefix);
    contract->prefix[REBUILT_PREFIX_BYTES - 1] = '/';
}

/* Call it once for each transaction whose operations ran, in their order. */
static inline const char *rebuilt_follow(struct rebuilt *all,
                                         const struct cr_ledger_tx_result *result)
{
    struct cr_applied applied;
    const char *wrong = NULL;
    bool deploys = false;
    if (rebuilt_find(all, &result->tx->account) < all->count)
        return "a transaction is sent in the name of a contract";
    cr_applied_begin(&applied, result->tx, result->ops, result->trace);
    while (wrong == NULL && cr_applied_next(&applied)) {
        const enum cr_op_type type = applied.op.type;
        all->actions += applied.number >= CR_FIRST_ACTION;
        if (type == CR_OP_START && deploys != (rebuilt_find(all, &applied.op.to) == all->count))
            return "the id of a contract is unknown, or used twice";
        if (deploys) rebuilt_create(all, &applied.op.to);
        if (type == CR_OP_TRANSFER) wrong = rebuilt_transfer(all, &applied);
        if (type == CR_OP_PUT || type == CR_OP_DELETE || type == CR_OP_GIVE)
            wrong = rebuilt_write(all, &applied, result->commit_index);
        deploys = type == CR_OP_DEPLOY;
    }
    return wrong;
}

/* ---- comparing ---- */

static inline const char *rebuilt_compare_record(const struct rebuilt_contract *contract,
                                                 uint32_t key, const struct cr_state *state)
{
    const struct rebuilt_record *record = &contract->records[key];
    const struct rebuilt_key whole = rebuilt_key(contract, key);
    struct cr_record found;
    if (!cr_ledger_find_record(state, (const uint8_t *)whole.text, whole.count, &found))
        return record->version > 0 ? "the traces have a record that the state has not" : NULL;
    const struct cr_hash value = cr_hash_of(found.value, found.value_bytes);
    const bool is_same = found.version == record->version &&
                         cr_hash_equal(&found.owner, &contract->id) &&
                         cr_hash_equal(&value, &record->value);
    return is_same ? NULL : "the traces do not rebuild a record of a contract";
}

static inline const char *rebuilt_compare(const struct rebuilt *all, const struct cr_state *state)
{
    const char *wrong = NULL;
    struct cr_account account;
    for (uint32_t i = 0; i < all->count && wrong == NULL; i++) {
        const struct rebuilt_contract *contract = &all->contracts[i];
        if (!cr_ledger_find_account(state, &contract->id, &account) ||
            account.balance != contract->balance)
            return "the traces do not rebuild the balance of a contract";
        for (uint32_t key = 0; key < SCRIPT_KEYS && wrong == NULL; key++)
            wrong = rebuilt_compare_record(contract, key, state);
    }
    return wrong;
}

struct rebuilt_scan {
    const struct rebuilt *all;
    const char *wrong;
};

static inline void rebuilt_scan_entry(void *context, const struct cr_hash *key,
                                      const struct cr_state_value *value)
{
    struct rebuilt_scan *scan = context;
    const struct rebuilt *all = scan->all;
    struct cr_entry_record record;
    (void)key;
    if (cr_entry_decode_record(value->bytes, value->count, &record) != CR_OK) return;
    const uint32_t number = rebuilt_find_by_key(all, record.key, record.key_bytes);
    if (number != rebuilt_find(all, &record.owner))
        scan->wrong = "the prefix and the owner of a record are not the same contract";
    if (number < all->count &&
        rebuilt_key_number(&all->contracts[number], record.key, record.key_bytes) == SCRIPT_KEYS)
        scan->wrong = "a contract has a record that no trace has";
}

/* The same, and it reads the whole state for records that the traces do not know. */
static inline const char *rebuilt_compare_all(const struct rebuilt *all,
                                              const struct cr_state *state)
{
    struct rebuilt_scan scan = {all, rebuilt_compare(all, state)};
    for (uint32_t bucket = 0; all->count > 0 && bucket < CR_BUCKETS; bucket++)
        state->scan(state->context, bucket, rebuilt_scan_entry, &scan);
    return scan.wrong;
}

/* Lets scripts name the first contracts. */
static inline void rebuilt_cast(const struct rebuilt *all, struct script_cast *cast)
{
    cast->contracts_count = (uint32_t)cr_min(all->count, SCRIPT_IDS_MAX);
    for (uint32_t i = 0; i < cast->contracts_count; i++)
        cast->contracts[i] = all->contracts[i].id;
}

#endif
