/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/economy.h"

#include "ledger/accounts.h"
#include "ledger/draft/periods.h"
#include "ledger/epochs/clock.h"
#include "ledger/named_entry.h"
#include "ledger/staking/movements.h"

/* The body is the u64 members of the struct in their order; in version 2 without `failures`. */
enum {
    NUMBERS = offsetof(struct cr_economy, failures) / sizeof(uint64_t),
    NUMBERS_MAX = NUMBERS + CR_INVARIANTS,
};
_Static_assert(NUMBERS == 14, "a new member changes the entry");

static const struct cr_entry_name name = {CR_ENTRY_ECONOMY, "", 0};

bool cr_economy_read(struct cr_reader *body, struct cr_economy *out)
{
    uint64_t numbers[NUMBERS_MAX] = {0};
    out->is_draft = !cr_named_is_version_2(body);
    for (size_t i = 0; i < (out->is_draft ? NUMBERS_MAX : NUMBERS); i++) {
        numbers[i] = cr_read_le(body, 8);
        if (numbers[i] > INT64_MAX) return false;
    }
    memcpy(out, numbers, sizeof numbers);
    return cr_reader_end(body) == CR_OK;
}

void cr_economy_put(const struct cr_state *state, const struct cr_economy *economy)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    uint64_t numbers[NUMBERS_MAX];
    struct cr_writer entry = cr_named_begin(name, bytes);
    if (!economy->is_draft) cr_named_set_version_2(&entry);
    memcpy(numbers, economy, sizeof numbers);
    for (size_t i = 0; i < (economy->is_draft ? NUMBERS_MAX : NUMBERS); i++)
        cr_write_le(&entry, numbers[i], 8);
    cr_named_put(state, &entry);
}

static cr_u128 genesis_votes(const struct cr_genesis *genesis)
{
    cr_u128 total = 0;
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
        total += (cr_u128)genesis->validators[seat].stake + genesis->validators[seat].standby_votes;
    return total;
}

struct cr_economy cr_economy_get(const struct cr_genesis *genesis, const struct cr_state *state)
{
    struct cr_economy economy;
    struct cr_reader body;
    if (cr_named_find(state, name, &body) && cr_economy_read(&body, &economy)) return economy;
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    economy = (struct cr_economy){.is_draft = cr_settings_are_draft(&settings)};
    if (settings.economy) {
        cr_economy_start(&economy, genesis, CR_GENESIS_EPOCH, (uint64_t)genesis_votes(genesis),
                         settings.vote_value);
    }
    return economy;
}

cr_u128 cr_economy_genesis_money(const struct cr_genesis *genesis)
{
    cr_u128 total = 0;
    for (uint32_t i = 0; i < genesis->accounts_count; i++)
        total += genesis->accounts[i].balance;
    return total;
}

bool cr_economy_can_start(const struct cr_genesis *genesis, const struct cr_entry_committee *votes,
                          uint64_t vote_value)
{
    cr_u128 total = votes ? 0 : genesis_votes(genesis);
    for (uint32_t seat = 0; votes && seat < votes->count; seat++)
        total += votes->stake[seat];
    return total <= CR_BALANCE_MAX &&
           cr_economy_genesis_money(genesis) + total * vote_value <= CR_BALANCE_MAX;
}

void cr_economy_start(struct cr_economy *economy, const struct cr_genesis *genesis, uint64_t since,
                      uint64_t votes_total, uint64_t vote_value)
{
    economy->since = since;
    economy->vote_value = vote_value;
    economy->liquid = (uint64_t)cr_economy_genesis_money(genesis);
    economy->minted = votes_total * vote_value;
}

uint64_t cr_economy_vote_units(const struct cr_economy *economy, uint64_t epoch)
{
    if (economy->since == 0) return 1;
    return epoch < economy->since || epoch == CR_GENESIS_EPOCH ? economy->vote_value : 1;
}

uint64_t cr_economy_first_punishable(const struct cr_economy *economy,
                                     const struct cr_settings *settings, uint64_t epoch)
{
    const uint64_t oldest = cr_draft_first_punishable(settings, epoch);
    return cr_max(cr_max(oldest, economy->closed_below), CR_GENESIS_EPOCH);
}

/* A binary search, because a lower setting can close many epochs at once. */
void cr_economy_close_epochs(struct cr_economy *economy, const struct cr_context *context)
{
    const uint64_t next = context->epoch->number + 1;
    uint64_t low = cr_max(economy->closed_below, CR_GENESIS_EPOCH);
    for (uint64_t high = next - cr_min(next, CR_PUNISHABLE_EPOCHS); low < high;) {
        const uint64_t middle = low + (high - low) / 2;
        const uint64_t ended_ms = cr_clock_at_end(context->state, middle);
        if (ended_ms + context->settings->unbonding_ms <= context->now_ms ||
            (ended_ms == CR_CLOCK_START_MS &&
             cr_draft_closes_in(context->settings, middle) <= next))
            low = middle + 1;
        else
            high = middle;
    }
    economy->closed_below = low;
}

enum cr_result cr_economy_debit(struct cr_economy *economy, const struct cr_context *context,
                                struct cr_movement movement)
{
    const enum cr_result result =
        cr_accounts_debit(context->state, &movement.account, movement.amount);
    if (result != CR_RESULT_OK) return result;
    economy->liquid -= movement.amount;
    cr_movements_note(context, movement);
    return CR_RESULT_OK;
}

enum cr_result cr_economy_credit(struct cr_economy *economy, const struct cr_context *context,
                                 struct cr_movement movement)
{
    const enum cr_result result =
        cr_accounts_credit(context->state, &movement.account, movement.amount);
    if (result != CR_RESULT_OK) return result;
    economy->liquid += movement.amount;
    cr_movements_note(context, movement);
    return CR_RESULT_OK;
}
