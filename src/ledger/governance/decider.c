/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/decider.h"

#include "ledger/accounts.h"
#include "ledger/entry.h"
#include "ledger/epochs/protocol.h"
#include "ledger/epochs/validators.h"
#include "ledger/named_entry.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"

static const struct cr_entry_name takeover_name = {CR_ENTRY_DECIDER, "", 0};

bool cr_decider_is_sender(const struct cr_context *context)
{
    const struct cr_hash *decider = &context->settings->decider;
    return !cr_hash_is_zero(decider) && cr_hash_equal(decider, &context->tx->account);
}

/* ---- SETTINGS ---- */

/* False: an id is unknown or repeated, or a value is outside its bounds. */
static bool read_values(const struct cr_op *op, struct cr_settings *settings)
{
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    uint64_t seen = 0;
    while (reader.position < reader.count) {
        const struct cr_setting *setting = cr_setting_find((uint32_t)cr_read_le(&reader, 2));
        const uint64_t value = cr_read_le(&reader, 8);
        if (reader.bad || setting == NULL || !cr_settings_know(settings, setting) ||
            !cr_setting_allows(setting, (uint32_t)settings->rules, value))
            return false;
        const uint64_t bit = UINT64_C(1) << (setting - cr_setting_at(0));
        if (seen & bit) return false;
        seen |= bit;
        cr_setting_set(settings, setting, value);
    }
    return true;
}

bool cr_decider_read_settings(const struct cr_context *context, const struct cr_op *op,
                              struct cr_settings *next)
{
    *next = cr_settings_next(context->genesis, context->state);
    return read_values(op, next) && cr_settings_conflict(context->settings, next) == NULL;
}

static bool is_possible_protocol(const struct cr_settings *next)
{
    return next->protocol == next->rules ||
           cr_protocol_may_follow((uint32_t)next->rules, (uint32_t)next->protocol);
}

/* The start of the economy turns votes into money. No seat can gain votes until then. */
static bool money_fits(const struct cr_context *context, const struct cr_settings *next)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee now, votes;
    if (context->settings->economy || !next->economy) return true;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &now) ||
        !cr_validators_stakes(context->genesis, context->state, epoch + 1, &votes))
        return false; /* the backend has failed */
    for (uint32_t seat = 0; seat < votes.count; seat++) {
        struct cr_stake stake = cr_stake_get(context->genesis, context->state, epoch, seat);
        cr_stake_convert(&stake, seat < now.count ? now.stake[seat] : 0, 1);
        votes.stake[seat] = stake.bonded;
    }
    return cr_economy_can_start(context->genesis, &votes, next->vote_value);
}

enum cr_result cr_decider_change_settings(const struct cr_context *context, const struct cr_op *op)
{
    struct cr_settings next;
    if (!cr_decider_is_sender(context)) return CR_RESULT_NOT_OPERATOR;
    if (!cr_decider_read_settings(context, op, &next) || !is_possible_protocol(&next) ||
        !money_fits(context, &next))
        return CR_RESULT_BAD_SETTING;
    cr_settings_put_next(context->state, &next);
    return CR_RESULT_OK;
}

void cr_decider_drop_changes(const struct cr_context *context, const struct cr_hash *account)
{
    if (cr_hash_equal(account, &context->settings->decider))
        cr_settings_put_next(context->state, context->settings);
}

/* ---- DECIDER ---- */

bool cr_decider_find_takeover(const struct cr_state *state, struct cr_takeover *out)
{
    struct cr_reader body;
    if (!cr_named_find(state, takeover_name, &body)) return false;
    out->decider = cr_read_hash(&body);
    out->registrar = cr_read_hash(&body);
    out->epoch = cr_read_le(&body, 8);
    out->from_ms = cr_named_is_version_2(&body) ? cr_read_le(&body, 8) : 0;
    return cr_reader_end(&body) == CR_OK;
}

static void put_takeover(const struct cr_state *state, const struct cr_takeover *takeover)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(takeover_name, bytes);
    cr_write_hash(&entry, &takeover->decider);
    cr_write_hash(&entry, &takeover->registrar);
    cr_write_le(&entry, takeover->epoch, 8);
    if (takeover->from_ms > 0) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, takeover->from_ms, 8);
    }
    cr_named_put(state, &entry);
}

void cr_takeover_apply(const struct cr_takeover *takeover, struct cr_settings *settings)
{
    if (!cr_hash_is_zero(&takeover->registrar))
        settings->registrar = takeover->registrar;
    else if (cr_hash_equal(&settings->registrar, &settings->decider))
        settings->registrar = takeover->decider;
    settings->decider = takeover->decider;
}

/* Names the accounts of the next epoch. That ends a pending takeover. */
static void appoint(const struct cr_context *context, const struct cr_takeover *accounts)
{
    struct cr_takeover pending;
    struct cr_settings next = cr_settings_next(context->genesis, context->state);
    cr_takeover_apply(accounts, &next);
    cr_settings_put_next(context->state, &next);
    if (cr_decider_find_takeover(context->state, &pending))
        cr_named_erase(context->state, takeover_name);
}

static bool is_validators(const struct cr_hash *account)
{
    const struct cr_hash validators = cr_validators_group();
    return cr_hash_equal(account, &validators);
}

static bool exists(const struct cr_state *state, const struct cr_hash *account)
{
    return is_validators(account) || cr_accounts_has(state, account);
}

enum cr_result cr_decider_name(const struct cr_context *context, const struct cr_takeover *named)
{
    const bool decides = cr_decider_is_sender(context);
    if (!decides &&
        (cr_hash_is_zero(&context->settings->decider) || !is_validators(&context->tx->account)))
        return CR_RESULT_NOT_OPERATOR;
    if (!exists(context->state, &named->decider) ||
        !(cr_hash_is_zero(&named->registrar) || exists(context->state, &named->registrar)))
        return CR_RESULT_UNKNOWN_RECEIVER;
    if (decides)
        appoint(context, named);
    else
        put_takeover(context->state, named);
    return CR_RESULT_OK;
}

/* The deciding account has at least one whole epoch to object. */
enum cr_result cr_decider_hand_over(const struct cr_context *context, const struct cr_op *op)
{
    const struct cr_takeover named = {.decider = op->to,
                                      .registrar = op->other,
                                      .epoch = context->epoch->number + 2,
                                      .from_ms = context->now_ms + context->settings->takeover_ms};
    return cr_decider_name(context, &named);
}

static bool find_due_takeover(const struct cr_context *context, struct cr_takeover *out)
{
    return cr_decider_find_takeover(context->state, out) &&
           out->epoch <= context->epoch->number + 1 && out->from_ms <= context->now_ms;
}

struct cr_settings cr_decider_next_settings(const struct cr_context *context)
{
    struct cr_takeover takeover;
    struct cr_settings next = cr_settings_next(context->genesis, context->state);
    if (find_due_takeover(context, &takeover)) cr_takeover_apply(&takeover, &next);
    return next;
}

void cr_decider_close_epoch(const struct cr_context *context)
{
    struct cr_takeover takeover;
    if (find_due_takeover(context, &takeover)) appoint(context, &takeover);
}
