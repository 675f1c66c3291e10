/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/admission.h"

#include "ledger/accounts.h"
#include "ledger/contracts/budgets.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/governance/seats.h"
#include "ledger/governance/used_keys.h"

bool cr_result_leaves_id_usable(enum cr_result result)
{
    return result == CR_RESULT_BAD_SIGNATURE || result == CR_RESULT_UNKNOWN_ACCOUNT ||
           result == CR_RESULT_TTL_TOO_LONG || result == CR_RESULT_NOT_ADMITTED ||
           result == CR_RESULT_ACCOUNT_LOCKED || result == CR_RESULT_OVER_QUOTA ||
           result == CR_RESULT_ABOVE_QUOTA || result == CR_RESULT_FEE_UNPAID ||
           result == CR_RESULT_OVER_FUEL;
}

/* ---- cached entries ---- */

/* An organisation that nobody has enrolled uses its own quota. */
static void read_organisation(const struct cr_state *state, struct cr_cached_account *sender)
{
    const struct cr_enrolment enrolment = cr_organisations_enrolment(state, &sender->id);
    struct cr_organisation own;
    sender->has_left = enrolment.left_at > 0;
    if (!sender->has_left && !cr_hash_is_zero(&enrolment.organisation))
        sender->organisation = enrolment.organisation;
    else if (cr_organisations_find(state, &sender->id, &own))
        sender->organisation = sender->id;
}

struct cr_hash cr_admission_organisation(const struct cr_state *state, const struct cr_hash *id)
{
    struct cr_cached_account account = {.id = *id};
    read_organisation(state, &account);
    return account.organisation;
}

static const struct cr_cached_account *get_sender(const struct cr_context *context,
                                                  const struct cr_tx *tx)
{
    static const struct cr_cached_account unrestricted;
    struct cr_rule_cache *cache = context->cache;
    const struct cr_hash *id = &tx->account;
    const bool has_locks = cr_rule_cache_is_used(context, &cache->locks, CR_ENTRY_ACCOUNT_KEYS);
    const bool has_quotas = cr_rule_cache_is_used(context, &cache->enrolments, CR_ENTRY_ENROLMENT);
    const bool is_closed = context->settings->admission;
    if (!has_locks && !has_quotas && !is_closed) return &unrestricted;
    struct cr_cached_account *sender = &cache->accounts[cr_rule_cache_slot(id)];
    if (sender->generation == cache->generation && cr_hash_equal(&sender->id, id)) return sender;
    *sender = (struct cr_cached_account){.generation = cache->generation, .id = *id};
    if (has_locks) sender->is_locked = cr_account_keys_is_locked(context, id);
    if (has_quotas) read_organisation(context->state, sender);
    if (is_closed) sender->is_node_key = cr_used_keys_has_account(context->state, id);
    return sender;
}

static void write_usage(const struct cr_state *state, struct cr_cached_organisation *cached)
{
    if (cached->is_dirty) cr_organisations_put_usage(state, &cached->id, &cached->entry.usage);
    cached->is_dirty = false;
}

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
    return cached;
}

/* ---- the checks ---- */

/* The genesis can name accounts that do not exist yet. A consensus key can own its seat before it
 * is registered, and be replaced meanwhile. */
static bool has_role(const struct cr_context *context, const struct cr_hash *account)
{
    return cr_hash_equal(account, &context->settings->decider) ||
           cr_hash_equal(account, &context->settings->registrar) ||
           cr_seats_has_owner(context, account);
}

/* Refuses the whole transaction, or its independent operations would run without an account. */
static enum cr_result check_new_account(const struct cr_context *context)
{
    const struct cr_hash *account = &context->tx->account;
    struct cr_op op;
    size_t position = 0;
    uint32_t seat;
    if (cr_accounts_has(context->state, account) || !cr_tx_op_next(context->tx, &position, &op))
        return CR_RESULT_OK;
    const bool is_used = cr_used_keys_has(context->genesis, context->state, &op.register_key);
    if (!is_used && context->settings->admission == 0) return CR_RESULT_OK;
    if (!cr_settings_are_draft(context->settings) && has_role(context, account))
        return CR_RESULT_OK;
    if (!is_used) return CR_RESULT_NOT_ADMITTED;
    /* The id of a validator is its first owner, also after its keys have changed. The next key of a
     * seat has to wait, because the owner can name any number of them. */
    const uint64_t epoch = context->epoch->number;
    const bool is_validator = cr_seats_find_id(context, account, &seat) ||
                              cr_seats_find_signer(context, epoch, account, &seat) ||
                              (cr_settings_are_draft(context->settings) &&
                               cr_account_keys_is_validator(context, account));
    return is_validator ? CR_RESULT_OK : CR_RESULT_KNOWN_KEY;
}

enum cr_result cr_admission_check_sender(const struct cr_context *context)
{
    const enum cr_result result =
        context->tx->ops[0] == CR_OP_REGISTER ? check_new_account(context) : CR_RESULT_OK;
    if (result != CR_RESULT_OK) return result;
    return get_sender(context, context->tx)->is_locked ? CR_RESULT_ACCOUNT_LOCKED : CR_RESULT_OK;
}

static uint64_t quota_bytes_of(const struct cr_context *context)
{
    return context->tx->bytes_count + cr_fuel_declared(context) / CR_FUEL_PER_BYTE;
}

/* A quota of 0 is a suspension, which somebody will end. */
static enum cr_result judge_usage(const struct cr_context *context, const struct cr_hash *id)
{
    const struct cr_organisation *organisation = &get_organisation(context, id)->entry;
    const struct cr_usage usage = cr_usage_at(&organisation->usage, context);
    const struct cr_quota *quota = &organisation->quota;
    const uint64_t bytes = quota_bytes_of(context);
    if (usage.transactions < quota->transactions && usage.bytes + bytes <= quota->bytes)
        return CR_RESULT_OK;
    return quota->bytes > 0 && bytes > quota->bytes ? CR_RESULT_ABOVE_QUOTA : CR_RESULT_OVER_QUOTA;
}

/* Otherwise an organisation could get accounts without a limit by letting them leave, and a member
 * by changing its keys. */
static enum cr_result judge_without_quota(const struct cr_context *context,
                                          const struct cr_cached_account *sender)
{
    uint32_t seat;
    if (!context->settings->admission || cr_settings_are_draft(context->settings))
        return CR_RESULT_OK;
    const bool is_spare = sender->is_node_key && !cr_seats_has_owner(context, &sender->id) &&
                          !cr_seats_find_id(context, &sender->id, &seat);
    return sender->has_left || is_spare ? CR_RESULT_NOT_ADMITTED : CR_RESULT_OK;
}

enum cr_result cr_admission_check_quota(const struct cr_context *context)
{
    const struct cr_tx *tx = context->tx;
    const struct cr_cached_account *sender = get_sender(context, context->tx);
    const enum cr_result result = cr_hash_is_zero(&sender->organisation)
                                      ? judge_without_quota(context, sender)
                                      : judge_usage(context, &sender->organisation);
    const bool is_stopped = result != CR_RESULT_OK &&
                            !cr_hash_equal(&tx->account, &context->settings->decider) &&
                            !cr_hash_equal(&tx->account, &context->settings->registrar);
    return is_stopped ? result : CR_RESULT_OK;
}

bool cr_admission_has_left(const struct cr_context *context, const struct cr_tx *tx)
{
    return get_sender(context, tx)->has_left;
}

void cr_admission_count(const struct cr_context *context)
{
    const struct cr_cached_account *sender = get_sender(context, context->tx);
    if (cr_hash_is_zero(&sender->organisation)) return;
    struct cr_cached_organisation *cached = get_organisation(context, &sender->organisation);
    cached->entry.usage = cr_usage_at(&cached->entry.usage, context);
    cached->entry.usage.transactions++;
    cached->entry.usage.bytes += quota_bytes_of(context);
    cached->is_dirty = true;
}

void cr_admission_end_commit(const struct cr_context *context)
{
    for (uint32_t i = 0; i < CR_CACHED_ORGANISATIONS; i++)
        write_usage(context->state, &context->cache->organisations[i]);
}
