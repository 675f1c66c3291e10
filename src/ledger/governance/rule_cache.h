/* SPDX-License-Identifier: Apache-2.0 */
/* rule_cache.h: the entries that rules would read again for every transaction or operation. No
 * result depends on what is cached.
 *
 * Only rules and the ends of epochs change these entries. Each of them begins a new generation, and
 * an item of an earlier one is read again. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_RULE_CACHE_H
#define CR_LEDGER_GOVERNANCE_RULE_CACHE_H

#include "ledger/governance/groups.h"
#include "ledger/governance/marker.h"
#include "ledger/governance/organisations.h"

enum {
    CR_CACHED_ACCOUNTS = 1024,
    CR_CACHED_ORGANISATIONS = 64,
    CR_CACHED_PREFIXES = 256,
    CR_CACHED_PREFIX_BYTES = 48,
};

/* Whether the state has any entry of a kind. Most chains have none, and skip all lookups. */
struct cr_cached_kind {
    uint64_t generation;
    bool is_used;
};

struct cr_cached_account {
    uint64_t generation;
    struct cr_hash id;
    struct cr_hash organisation; /* whose quota it uses; zero: none */
    bool is_locked;
    bool has_left;    /* its organisation */
    bool is_node_key; /* it is the account of a key that a validator has or had */
};

struct cr_cached_organisation {
    uint64_t generation;
    struct cr_hash id;
    struct cr_organisation entry;
    bool is_dirty; /* entry.usage is newer than the state, whatever the generation */
};

struct cr_cached_prefix {
    uint64_t generation;
    uint8_t bytes[CR_CACHED_PREFIX_BYTES];
    uint32_t count;
    uint32_t depth; /* 0: the prefix is not reserved */
    struct cr_hash owner;
};

/* An account that was allowed to create a record under a prefix of this owner. */
struct cr_cached_right {
    uint64_t generation;
    struct cr_hash owner, account;
    bool is_enrolled; /* else it is a member of that group */
};

/* It holds for one commit, whatever the generation. */
struct cr_cached_seat {
    uint64_t epoch, commit_index; /* epoch 0: read it again */
    bool exists;
    struct cr_hash id, signer, owner;
    struct cr_hash changed_by; /* this transaction can still fail, so it keeps nothing here */
};

struct cr_rule_cache {
    uint64_t generation; /* above 0 in use */
    struct cr_cached_kind locks, enrolments, any_prefix;
    struct cr_cached_right rights[CR_CACHED_ACCOUNTS];
    struct cr_cached_account accounts[CR_CACHED_ACCOUNTS];
    struct cr_cached_organisation organisations[CR_CACHED_ORGANISATIONS];
    struct cr_cached_prefix prefixes[CR_CACHED_PREFIXES];
    /* The group `validators` holds for a whole commit, whatever the generation. */
    uint64_t validators_epoch;
    struct cr_group validators;
    struct cr_cached_seat seats[2][CR_VALIDATORS_MAX]; /* of an even and an odd epoch */
};

/* The state may have changed. Call it before the first use of a zeroed cache, too. */
static inline void cr_rule_cache_expire(struct cr_rule_cache *cache)
{
    cache->generation++;
}

/* Nothing outlives its commit. So a node that has restarted has the same cache as all others, and a
 * stale item cannot make them differ. */
static inline void cr_rule_cache_begin_commit(struct cr_rule_cache *cache)
{
    cr_rule_cache_expire(cache);
    cache->validators_epoch = 0;
}

static inline uint32_t cr_rule_cache_slot(const struct cr_hash *account)
{
    return (uint32_t)cr_load_le(account->bytes, 2) % CR_CACHED_ACCOUNTS;
}

static inline bool cr_rule_cache_is_used(const struct cr_context *context,
                                         struct cr_cached_kind *cached, enum cr_named_kind kind)
{
    const uint64_t generation = context->cache->generation;
    if (cached->generation != generation)
        *cached = (struct cr_cached_kind){generation, cr_marker_is_set(context->state, kind)};
    return cached->is_used;
}

#endif
