/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/prefixes.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/rule_cache.h"

/* ---- entries ---- */

/* Returns the depth. 0: this prefix is not reserved. */
static uint32_t read_prefix(const struct cr_state *state, const uint8_t *prefix, uint32_t count,
                            struct cr_hash *owner)
{
    struct cr_reader body;
    if (!cr_named_find(state, (struct cr_entry_name){CR_ENTRY_PREFIX, prefix, count}, &body))
        return 0;
    *owner = cr_read_hash(&body);
    return (uint32_t)cr_read_le(&body, 1);
}

static void write_prefix(const struct cr_state *state, const uint8_t *prefix, uint32_t count,
                         const struct cr_hash *owner, uint32_t depth)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry =
        cr_named_begin((struct cr_entry_name){CR_ENTRY_PREFIX, prefix, count}, bytes);
    cr_write_hash(&entry, owner);
    cr_write_le(&entry, depth, 1);
    cr_named_put(state, &entry);
}

/* Like read_prefix. Prefixes that collide in the cache are only read more often. */
static uint32_t look_up(const struct cr_context *context, const uint8_t *prefix, uint32_t count,
                        struct cr_hash *owner)
{
    struct cr_rule_cache *cache = context->cache;
    if (!cache || count > CR_CACHED_PREFIX_BYTES)
        return read_prefix(context->state, prefix, count, owner);
    uint32_t sum = 0;
    for (uint32_t i = 0; i < count; i++)
        sum = sum * 31 + prefix[i];
    struct cr_cached_prefix *cached = &cache->prefixes[sum % CR_CACHED_PREFIXES];
    if (cached->generation != cache->generation || cached->count != count ||
        memcmp(cached->bytes, prefix, count) != 0) {
        cached->generation = cache->generation;
        cached->count = count;
        memcpy(cached->bytes, prefix, count);
        cached->depth = read_prefix(context->state, prefix, count, &cached->owner);
    }
    if (cached->depth > 0) *owner = cached->owner;
    return cached->depth;
}

/* The length of the key up to its next slash from `at` on. 0: there is none. */
static uint32_t next_prefix(const uint8_t *key, uint32_t key_bytes, uint32_t at)
{
    const uint8_t *slash = memchr(key + at, '/', key_bytes - at);
    return slash ? (uint32_t)(slash - key) + 1 : 0;
}

uint32_t cr_prefix_slashes(const uint8_t *prefix, uint32_t count)
{
    uint32_t slashes = 0;
    for (uint32_t i = 0; i < count; i++)
        slashes += prefix[i] == '/';
    return count > 0 && prefix[count - 1] == '/' && slashes <= CR_PREFIX_SLASHES_MAX ? slashes : 0;
}

uint32_t cr_prefixes_find(const struct cr_context *context, const uint8_t *key, uint32_t key_bytes,
                          struct cr_hash *owner)
{
    uint32_t count = next_prefix(key, key_bytes, 0);
    const uint32_t depth = count > 0 ? look_up(context, key, count, owner) : 0;
    uint32_t longest = depth > 0 ? count : 0;
    for (uint32_t slashes = 2; slashes <= depth; slashes++) {
        count = next_prefix(key, key_bytes, count);
        if (count == 0) break;
        if (look_up(context, key, count, owner) > 0) longest = count;
    }
    return longest;
}

bool cr_prefixes_may_create(const struct cr_context *context, const struct cr_hash *account,
                            const uint8_t *key, uint32_t key_bytes)
{
    struct cr_rule_cache *cache = context->cache;
    struct cr_cached_right *right = &cache->rights[cr_rule_cache_slot(account)];
    struct cr_hash owner;
    if (!cr_rule_cache_is_used(context, &cache->any_prefix, CR_ENTRY_PREFIX)) return true;
    if (cr_prefixes_find(context, key, key_bytes, &owner) == 0) return true;
    if (cr_hash_equal(&owner, account)) return true;
    if (right->generation == cache->generation && cr_hash_equal(&right->owner, &owner) &&
        cr_hash_equal(&right->account, account))
        return true;
    const struct cr_hash organisation = cr_organisations_of(context->state, account);
    if (!cr_hash_equal(&organisation, &owner) && !cr_groups_has_member(context, &owner, account))
        return false;
    *right = (struct cr_cached_right){cache->generation, owner, *account};
    return true;
}

/* ---- rules ---- */

/* A prefix with several slashes begins with a reserved one. */
static void reserve(const struct cr_state *state, const uint8_t *prefix, uint32_t count,
                    const struct cr_hash *owner)
{
    const uint32_t slashes = cr_prefix_slashes(prefix, count), top = next_prefix(prefix, count, 0);
    struct cr_hash top_owner = *owner;
    const uint32_t depth = (uint32_t)cr_max(read_prefix(state, prefix, top, &top_owner), slashes);
    write_prefix(state, prefix, top, top == count ? owner : &top_owner, depth);
    if (top < count) write_prefix(state, prefix, count, owner, slashes);
    cr_marker_set(state, CR_ENTRY_PREFIX);
}

void cr_prefixes_write_genesis(const struct cr_context *context)
{
    const struct cr_genesis *genesis = context->genesis;
    for (uint32_t i = 0; i < genesis->prefixes_count; i++) {
        const struct cr_genesis_prefix *prefix = &genesis->prefixes[i];
        reserve(context->state, (const uint8_t *)prefix->text, (uint32_t)strlen(prefix->text),
                &prefix->account);
    }
}

static bool sender_owns_prefix_of(const struct cr_context *context, const uint8_t *key,
                                  uint32_t key_bytes)
{
    struct cr_hash owner;
    return cr_prefixes_find(context, key, key_bytes, &owner) > 0 &&
           cr_hash_equal(&owner, &context->tx->account);
}

enum cr_result cr_rule_prefix(const struct cr_context *context, const struct cr_op *op)
{
    const uint32_t slashes = cr_prefix_slashes(op->key, op->key_bytes);
    if (slashes == 0) return CR_RESULT_BAD_PREFIX;
    const bool is_above = slashes == 1
                              ? cr_hash_equal(&context->tx->account, &context->settings->registrar)
                              : sender_owns_prefix_of(context, op->key, op->key_bytes - 1);
    if (!is_above && !sender_owns_prefix_of(context, op->key, op->key_bytes))
        return CR_RESULT_NOT_OWNER;
    if (!cr_accounts_has(context->state, &op->to)) return CR_RESULT_UNKNOWN_RECEIVER;
    reserve(context->state, op->key, op->key_bytes, &op->to);
    return CR_RESULT_OK;
}

enum cr_result cr_rule_give(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_state *state = context->state;
    const bool owns_prefix = sender_owns_prefix_of(context, op->key, op->key_bytes);
    const bool has_receiver = cr_accounts_has(state, &op->to);
    struct cr_record record;
    if (!cr_ledger_find_record(state, op->key, op->key_bytes, &record))
        return CR_RESULT_NO_SUCH_KEY;
    if (!owns_prefix && !cr_hash_equal(&record.owner, &context->tx->account))
        return CR_RESULT_NOT_OWNER;
    if (!has_receiver) return CR_RESULT_UNKNOWN_RECEIVER;

    const struct cr_entry_record given = {.owner = op->to,
                                          .version = context->commit_index,
                                          .key = op->key,
                                          .key_bytes = op->key_bytes,
                                          .value = record.value,
                                          .value_bytes = record.value_bytes};
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, op->key, op->key_bytes);
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    state->put(state->context, &key, bytes, cr_entry_encode_record(&given, bytes));
    return CR_RESULT_OK;
}
