/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/prefixes.h"

#include <string.h>

#include "ledger/accounts.h"
#include "ledger/contracts/writers.h"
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
    uint32_t longest = depth > 0 && !cr_hash_is_zero(owner) ? count : 0;
    for (uint32_t slashes = 2; slashes <= depth; slashes++) {
        count = next_prefix(key, key_bytes, count);
        if (count == 0) break;
        if (look_up(context, key, count, owner) > 0) longest = count;
    }
    return longest;
}

enum cr_right cr_prefixes_right_to_create(const struct cr_context *context,
                                          const struct cr_hash *account, const uint8_t *key,
                                          uint32_t key_bytes)
{
    struct cr_rule_cache *cache = context->cache;
    struct cr_cached_right *right = &cache->rights[cr_rule_cache_slot(account)];
    struct cr_hash owner;
    if (!cr_rule_cache_is_used(context, &cache->any_prefix, CR_ENTRY_PREFIX) ||
        cr_prefixes_find(context, key, key_bytes, &owner) == 0 || cr_hash_equal(&owner, account))
        return CR_RIGHT_FULL;
    if (right->generation != cache->generation || !cr_hash_equal(&right->owner, &owner) ||
        !cr_hash_equal(&right->account, account)) {
        const struct cr_hash organisation = cr_organisations_of(context->state, account);
        const bool is_enrolled = cr_hash_equal(&organisation, &owner);
        if (!is_enrolled && !cr_groups_has_member(context, &owner, account)) return CR_RIGHT_NONE;
        *right = (struct cr_cached_right){cache->generation, owner, *account, is_enrolled};
    }
    return right->is_enrolled || cr_settings_are_draft(context->settings) ? CR_RIGHT_FULL
                                                                          : CR_RIGHT_IN_CUSTODY;
}

/* ---- custody ---- */

static struct cr_entry_name custody_name(const uint8_t *key, uint32_t key_bytes)
{
    return (struct cr_entry_name){CR_ENTRY_CUSTODY, key, key_bytes};
}

void cr_prefixes_end_custody(const struct cr_context *context, const uint8_t *key,
                             uint32_t key_bytes)
{
    if (cr_rule_cache_is_used(context, &context->cache->any_prefix, CR_ENTRY_PREFIX))
        cr_named_erase(context->state, custody_name(key, key_bytes));
}

/* Whether the record is that of `keeper` or of its people. A reservation alone gives no right to a
 * record, or the registrar could take any. */
static bool is_in_custody_of(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                             const struct cr_hash *keeper)
{
    struct cr_record record;
    struct cr_reader body;
    if (!cr_ledger_find_record(state, key, key_bytes, &record)) return false;
    const struct cr_enrolment enrolment = cr_organisations_enrolment(state, &record.owner);
    if (cr_hash_equal(&record.owner, keeper)) return true;
    if (cr_hash_equal(&enrolment.organisation, keeper) &&
        (enrolment.left_at == 0 || record.version <= enrolment.left_at))
        return true;
    if (!cr_named_find(state, custody_name(key, key_bytes), &body)) return false;
    const struct cr_hash named = cr_read_hash(&body);
    return cr_hash_equal(&named, keeper);
}

/* Of the owners of the key's prefixes that have its record in custody: `wanted` if it is one, or
 * else that of the longest prefix. Zero: there is none. */
static struct cr_hash find_keeper(const struct cr_context *context, const uint8_t *key,
                                  uint32_t key_bytes, const struct cr_hash *wanted)
{
    struct cr_hash found = {{0}}, owner;
    for (uint32_t count = key_bytes; (count = cr_prefixes_find(context, key, count, &owner)) > 0;
         count--) {
        const bool is_better = cr_hash_is_zero(&found) || cr_hash_equal(&owner, wanted);
        if (is_better && is_in_custody_of(context->state, key, key_bytes, &owner)) found = owner;
    }
    return found;
}

static void put_custody(const struct cr_state *state, const uint8_t *key, uint32_t key_bytes,
                        const struct cr_hash *keeper)
{
    if (!cr_hash_is_zero(keeper))
        cr_named_put_body(state, custody_name(key, key_bytes), keeper->bytes, CR_HASH_BYTES);
}

void cr_prefixes_begin_custody(const struct cr_context *context, const uint8_t *key,
                               uint32_t key_bytes)
{
    struct cr_hash owner;
    if (cr_prefixes_find(context, key, key_bytes, &owner) > 0)
        put_custody(context->state, key, key_bytes, &owner);
}

void cr_prefixes_keep_custody(const struct cr_context *context, const uint8_t *key,
                              uint32_t key_bytes)
{
    const struct cr_hash keeper = find_keeper(context, key, key_bytes, &(struct cr_hash){{0}});
    put_custody(context->state, key, key_bytes, &keeper);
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

static enum cr_result check_authority(const struct cr_context *context, const struct cr_op *op)
{
    const uint32_t slashes = cr_prefix_slashes(op->key, op->key_bytes);
    if (slashes == 0) return CR_RESULT_BAD_PREFIX;
    const bool is_above = slashes == 1
                              ? cr_hash_equal(&context->tx->account, &context->settings->registrar)
                              : sender_owns_prefix_of(context, op->key, op->key_bytes - 1);
    return is_above || sender_owns_prefix_of(context, op->key, op->key_bytes) ? CR_RESULT_OK
                                                                              : CR_RESULT_NOT_OWNER;
}

enum cr_result cr_rule_prefix(const struct cr_context *context, const struct cr_op *op)
{
    const enum cr_result result = check_authority(context, op);
    if (result != CR_RESULT_OK) return result;
    if (!cr_accounts_has(context->state, &op->to)) return CR_RESULT_UNKNOWN_RECEIVER;
    reserve(context->state, op->key, op->key_bytes, &op->to);
    return CR_RESULT_OK;
}

/* Longer prefixes stay reserved. */
enum cr_result cr_rule_release(const struct cr_context *context, const struct cr_op *op)
{
    static const struct cr_hash nobody;
    struct cr_hash owner;
    const enum cr_result result = check_authority(context, op);
    if (result != CR_RESULT_OK) return result;
    const uint32_t depth = read_prefix(context->state, op->key, op->key_bytes, &owner);
    if (depth == 0 || cr_hash_is_zero(&owner)) return CR_RESULT_NO_SUCH_PREFIX;
    if (depth > cr_prefix_slashes(op->key, op->key_bytes))
        write_prefix(context->state, op->key, op->key_bytes, &nobody, depth);
    else
        cr_named_erase(context->state,
                       (struct cr_entry_name){CR_ENTRY_PREFIX, op->key, op->key_bytes});
    return CR_RESULT_OK;
}

enum cr_result cr_prefixes_give(const struct cr_context *context, const struct cr_op *op,
                                bool may_take)
{
    const struct cr_state *state = context->state;
    const bool has_receiver = cr_accounts_has(state, &op->to);
    struct cr_record record;
    if (!cr_ledger_find_record(state, op->key, op->key_bytes, &record))
        return CR_RESULT_NO_SUCH_KEY;
    if (!may_take && !cr_hash_equal(&record.owner, &context->tx->account))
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

/* The custody outlasts a GIVE, so a thief cannot carry the records off. */
enum cr_result cr_rule_give(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_hash *sender = &context->tx->account;
    const struct cr_hash keeper = find_keeper(context, op->key, op->key_bytes, sender);
    put_custody(context->state, op->key, op->key_bytes, &keeper);
    cr_writers_keep(context, op->key, op->key_bytes);
    return cr_prefixes_give(context, op, cr_hash_equal(&keeper, sender));
}
