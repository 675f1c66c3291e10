/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/admission.h"

#include "ledger/accounts.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/governance/seats.h"
#include "ledger/governance/used_keys.h"

bool cr_result_leaves_id_usable(enum cr_result result)
{
    return result == CR_RESULT_BAD_SIGNATURE || result == CR_RESULT_UNKNOWN_ACCOUNT ||
           result == CR_RESULT_TTL_TOO_LONG || result == CR_RESULT_NOT_ADMITTED ||
           result == CR_RESULT_ACCOUNT_LOCKED || result == CR_RESULT_OVER_QUOTA ||
           result == CR_RESULT_FEE_UNPAID;
}

/* ---- cached entries ---- */

/* An organisation that nobody has enrolled uses its own quota. */
static struct cr_hash read_organisation(const struct cr_state *state, const struct cr_hash *account)
{
    const struct cr_hash id = cr_organisations_of(state, account);
    struct cr_organisation own;
    return cr_hash_is_zero(&id) && cr_organisations_find(state, account, &own) ? *account : id;
}

static const struct cr_cached_account *get_sender(const struct cr_context *context)
{
    static const struct cr_cached_account unrestricted;
    struct cr_rule_cache *cache = context->cache;
    const struct cr_hash *id = &context->tx->account;
    const bool has_locks = cr_rule_cache_is_used(context, &cache->locks, CR_ENTRY_ACCOUNT_KEYS);
    const bool has_quotas = cr_rule_cache_is_used(context, &cache->enrolments, CR_ENTRY_ENROLMENT);
    if (!has_locks && !has_quotas) return &unrestricted;
    struct cr_cached_account *sender = &cache->accounts[cr_rule_cache_slot(id)];
    if (sender->generation == cache->generation && cr_hash_equal(&sender->id, id)) return sender;
    *sender = (struct cr_cached_account){.generation = cache->generation, .id = *id};
    if (has_locks) sender->is_locked = cr_account_keys_is_locked(context->state, id);
    if (has_quotas) sender->organisation = read_organisation(context->state, id);
    return sender;
}

static void write_usage(const struct cr_state *state, struct cr_cached_organisation *cached)
{
    if (cached->is_dirty) cr_organisations_put_usage(state, &cached->id, &cached->entry.usage);
    cached->is_dirty = false;
}

/* Its usage is that of the running window. */
static struct cr_cached_organisation *get_organisation(const struct cr_context *context,
                                                       const struct cr_hash *id)
{
    struct cr_rule_cache *cache = context->cache;
    struct cr_cached_organisation *cached =
        &cache->organisations[id->bytes[0] % CR_CACHED_ORGANISATIONS];
    if (cached->generation != cache->generation || !cr_hash_equal(&cached->id, id)) {
        write_usage(context->state, cached);
        *cached = (struct cr_cached_organisation){.generation = cache->generation, .id = *id};
        (void)cr_organisations_find(context->state, id, &cached->entry);
    }
    cached->entry.usage =
        cr_usage_at(&cached->entry.usage, context->commit_index, context->settings->quota_window);
    return cached;
}

/* ---- the checks ---- */

/* Refuses the whole transaction, or its independent operations would run without an account. */
static enum cr_result check_new_account(const struct cr_context *context)
{
    const struct cr_hash *account = &context->tx->account;
    struct cr_op op;
    size_t position = 0;
    uint32_t seat;
    if (cr_accounts_has(context->state, account) || !cr_tx_op_next(context->tx, &position, &op))
        return CR_RESULT_OK;
    if (!cr_used_keys_has(context->genesis, context->state, &op.register_key))
        return context->settings->admission != 0 ? CR_RESULT_NOT_ADMITTED : CR_RESULT_OK;
    /* The id of a validator is its first owner, also after its keys have changed. */
    const bool is_validator =
        cr_account_keys_is_validator(context, account) || cr_seats_find_id(context, account, &seat);
    return is_validator ? CR_RESULT_OK : CR_RESULT_KNOWN_KEY;
}

static bool fits(const struct cr_organisation *organisation, uint32_t bytes)
{
    return organisation->usage.transactions < organisation->quota.transactions &&
           organisation->usage.bytes + bytes <= organisation->quota.bytes;
}

/* These must be able to repair a quota, and to report offences. */
static bool is_exempt(const struct cr_context *context)
{
    const struct cr_hash *account = &context->tx->account;
    return cr_hash_equal(account, &context->settings->decider) ||
           cr_hash_equal(account, &context->settings->registrar) ||
           cr_account_keys_is_validator(context, account);
}

enum cr_result cr_admission_check(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    const enum cr_result result =
        tx->ops[0] == CR_OP_REGISTER ? check_new_account(context) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    const struct cr_cached_account *sender = get_sender(context);
    if (sender->is_locked) return CR_RESULT_ACCOUNT_LOCKED;
    if (cr_hash_is_zero(&sender->organisation)) return CR_RESULT_OK;
    const struct cr_organisation *organisation =
        &get_organisation(context, &sender->organisation)->entry;
    return fits(organisation, tx->bytes_count) || is_exempt(context) ? CR_RESULT_OK
                                                                     : CR_RESULT_OVER_QUOTA;
}

void cr_admission_count(const struct cr_context *context)
{
    const struct cr_cached_account *sender = get_sender(context);
    if (cr_hash_is_zero(&sender->organisation)) return;
    struct cr_cached_organisation *cached = get_organisation(context, &sender->organisation);
    cached->entry.usage.transactions++;
    cached->entry.usage.bytes += context->tx->bytes_count;
    cached->is_dirty = true;
}

void cr_admission_end_commit(const struct cr_context *context)
{
    for (uint32_t i = 0; i < CR_CACHED_ORGANISATIONS; i++)
        write_usage(context->state, &context->cache->organisations[i]);
}
