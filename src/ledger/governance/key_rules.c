/* SPDX-License-Identifier: Apache-2.0 */
/* key_rules.c: KEY and LEAVE. An account has one guardian, which has the last word. The account
 * can get rid of it only after `recovery_ms`, so a thief cannot. */
#include "ledger/governance/account_keys.h"
#include "ledger/governance/decider.h"
#include "ledger/governance/groups.h"
#include "ledger/governance/marker.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/possession.h"
#include "ledger/governance/seats.h"

struct ward {
    struct cr_hash id;
    struct cr_public_key key; /* the one that holds */
    struct cr_account_keys keys;
    bool is_enrolled;
    bool by_guardian; /* the sender is its guardian, and not the account itself */
};

static enum cr_result open_ward(const struct cr_context *context, const struct cr_hash *id,
                                struct ward *out)
{
    const struct cr_hash *sender = &context->tx->account;
    const struct cr_hash organisation = cr_organisations_of(context->state, id);
    struct cr_account account;
    (void)cr_account_keys_settle(context, id, &out->keys);
    if (!cr_ledger_find_account(context->state, id, &account) || account.key.alg == 0)
        return CR_RESULT_NOT_OWNER;
    out->id = *id;
    out->key = account.key;
    out->is_enrolled = !cr_hash_is_zero(&organisation);
    out->by_guardian = !cr_hash_equal(sender, id);
    if (!out->by_guardian) return CR_RESULT_OK;

    /* In the draft an enrolled account, or its thief, could name a recovery account. */
    if (out->is_enrolled && !cr_hash_is_zero(&out->keys.recovery)) {
        out->keys.recovery = (struct cr_hash){{0}};
        out->keys.change.by_guardian = false;
    }
    return cr_account_keys_is_guardian(context, sender, id) ? CR_RESULT_OK : CR_RESULT_NOT_OWNER;
}

static bool is_overruled(const struct ward *ward)
{
    return !ward->by_guardian && ward->keys.change.by_guardian;
}

static bool can_sign(const struct cr_context *context, const struct cr_hash *account,
                     const struct cr_hash *locked)
{
    return !cr_hash_equal(account, locked) && !cr_account_keys_is_locked(context, account);
}

/* Members that are groups count as able. */
static bool can_act(const struct cr_context *context, const struct cr_hash *guardian,
                    const struct cr_hash *locked)
{
    struct cr_group group __attribute__((uninitialized));
    uint64_t weight = 0;
    if (!cr_groups_find(context, guardian, &group)) return can_sign(context, guardian, locked);
    for (uint32_t i = 0; i < group.count && weight < group.threshold; i++)
        if (can_sign(context, &group.members[i].account, locked)) weight += group.members[i].weight;
    return weight >= group.threshold;
}

/* Whether a lock could be lifted, now and after the pending change. Two accounts may guard each
 * other, and an account may be a member of its guardian. */
static bool has_way_out(const struct cr_context *context, const struct ward *ward)
{
    const struct cr_account_keys *keys = &ward->keys;
    if (!keys->is_locked || keys->change.key.alg != 0) return true;
    const struct cr_hash guardian =
        ward->is_enrolled ? cr_organisations_of(context->state, &ward->id) : keys->recovery;
    const struct cr_hash *next = &keys->change.recovery;
    return !cr_hash_is_zero(&guardian) && can_act(context, &guardian, &ward->id) &&
           (ward->is_enrolled || cr_hash_is_zero(next) || can_act(context, next, &ward->id));
}

static enum cr_result save_ward(const struct cr_context *context, const struct ward *ward)
{
    if (!has_way_out(context, ward)) return CR_RESULT_NO_GUARDIAN;
    cr_marker_set(context->state, CR_ENTRY_ACCOUNT_KEYS);
    cr_account_keys_put(context, &ward->id, &ward->keys);
    return CR_RESULT_OK;
}

/* ---- KEY ---- */

static void drop_key(const struct cr_context *context, struct cr_key_change *change)
{
    if (change->key.alg != 0) cr_used_keys_remove(context->state, &change->key);
    change->key.alg = 0;
}

static enum cr_result plan_key(const struct cr_context *context, const struct cr_op *op,
                               struct cr_key_change *change)
{
    const struct cr_ledger_host *host = context->host;
    drop_key(context, change);
    cr_op_public_key(op, &change->key);
    const enum cr_result result = cr_possession_check(context, op, &change->key, &op->to);
    if (result != CR_RESULT_OK) return result;
    cr_used_keys_add(context->state, &change->key);
    if (host->on_key_change) host->on_key_change(host->context, &op->to);
    return CR_RESULT_OK;
}

static enum cr_result plan_recovery(const struct cr_context *context, const struct cr_op *op,
                                    struct ward *ward)
{
    if (ward->is_enrolled) return CR_RESULT_GUARDIAN_DECIDES;
    if (!cr_accounts_has(context->state, &op->other)) return CR_RESULT_UNKNOWN_RECEIVER;
    const bool waits = !ward->by_guardian && !cr_hash_is_zero(&ward->keys.recovery);
    ward->keys.change.recovery = op->other;
    ward->keys.change.recovery_ms = waits ? context->now_ms + context->settings->recovery_ms : 0;
    return CR_RESULT_OK;
}

/* A thief can copy key and proof from an open proposal of the guardian, and send them first. That
 * must not make the guardian's KEY fail, which drops all else that the thief has asked for. */
static bool is_forestalled(const struct cr_op *op, const struct ward *ward)
{
    struct cr_public_key key __attribute__((uninitialized));
    if (op->value == NULL || !ward->by_guardian) return false;
    cr_op_public_key(op, &key);
    return cr_public_key_equal(&key, &ward->key);
}

/* What the account has set in motion may be the work of a thief, and nobody else could undo it. */
static void lock(const struct cr_context *context, struct ward *ward)
{
    ward->keys.is_locked = true;
    cr_decider_drop_changes(context, &ward->id);
    cr_seats_drop_changes(context, &ward->id);
}

enum cr_result cr_rule_key(const struct cr_context *context, const struct cr_op *op)
{
    const bool locks = op->flags[0], cancels = op->flags[1];
    const bool names_recovery = !cr_hash_is_zero(&op->other);
    const bool changes = op->value != NULL || names_recovery;
    struct ward ward;
    struct cr_key_change *change = &ward.keys.change;
    enum cr_result result = open_ward(context, &op->to, &ward);
    if (result != CR_RESULT_OK) return result;
    if (cr_account_keys_is_validator(context, &op->to)) return CR_RESULT_KNOWN_VALIDATOR;
    if (is_overruled(&ward) && (changes || cancels)) return CR_RESULT_GUARDIAN_DECIDES;
    const bool has_key = is_forestalled(op, &ward);

    /* What the account has asked for may be the work of a thief. */
    if (cancels || (ward.by_guardian && !change->by_guardian && (changes || locks))) {
        drop_key(context, change);
        *change = (struct cr_key_change){0};
        ward.keys.leave_ms = 0;
    }
    if (cancels && ward.by_guardian) ward.keys.is_locked = false;
    if (locks) lock(context, &ward);
    if (names_recovery) result = plan_recovery(context, op, &ward);
    if (op->value != NULL && !has_key && result == CR_RESULT_OK)
        result = plan_key(context, op, change);
    if (result != CR_RESULT_OK) return result;
    if (changes) {
        change->by_guardian = ward.by_guardian;
        change->from_epoch = context->epoch->number + (ward.by_guardian ? 2 : 1);
    }
    return save_ward(context, &ward);
}

/* ---- LEAVE ---- */

/* The organisation lets an account go at once. The account itself gives notice with a first LEAVE,
 * and leaves with a second one. */
enum cr_result cr_rule_leave(const struct cr_context *context, const struct cr_op *op)
{
    struct ward ward;
    struct cr_account_keys *keys = &ward.keys;
    const enum cr_result result = open_ward(context, &op->to, &ward);
    if (result != CR_RESULT_OK) return result;
    if (!ward.is_enrolled) return CR_RESULT_NO_SUCH_ORGANISATION;
    if (is_overruled(&ward)) return CR_RESULT_GUARDIAN_DECIDES;
    if (!ward.by_guardian && keys->leave_ms == 0) {
        keys->leave_ms = context->now_ms + context->settings->recovery_ms;
        return save_ward(context, &ward);
    }
    if (!ward.by_guardian && context->now_ms < keys->leave_ms) return CR_RESULT_TOO_EARLY;

    keys->recovery = keys->change.recovery = (struct cr_hash){{0}}; /* of the draft */
    keys->leave_ms = 0;
    ward.is_enrolled = false;
    cr_organisations_leave(context, &op->to);
    return save_ward(context, &ward);
}
