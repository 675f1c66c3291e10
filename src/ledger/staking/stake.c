/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/stake.h"

#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"
#include "ledger/named_entry.h"
#include "ledger/staking/amounts.h"

enum { STANDBY = 1, TOMBSTONED = 2, EXPELLED = 4, READY_UNTIL = 8 };

/* The u64 members, in the order of the entry. */
#define AT(member)         offsetof(struct cr_stake, member)
#define BY_VIOLATION(list) AT(list), AT(list) + 8, AT(list) + 16, AT(list) + 24
static const size_t numbers[] = {
    AT(granted),
    AT(jailed_until),
    AT(jailed_for),
    AT(absent_epochs),
    AT(last_used),
    AT(most_votes),
    AT(bonded),
    AT(leaving),
    AT(pending),
    AT(pending_commission),
    AT(commission_bps),
    AT(reputation.performance),
    AT(reputation.penalty),
    AT(new_penalty),
    AT(last_offence),
    AT(charged),
    AT(highest_cap_bps),
    AT(gravest.epoch),
    AT(gravest.votes),
    AT(gravest.total),
    AT(gravest.conflict),
    BY_VIOLATION(totals.penalties),
    BY_VIOLATION(totals.slashed),
    AT(totals.rewards),
    AT(totals.commission),
    AT(totals.claimed),
};
_Static_assert(CR_VIOLATIONS == 4, "BY_VIOLATION lists them all");

static struct cr_entry_name name_of(uint32_t seat, uint8_t bytes[2])
{
    cr_store_le(bytes, seat, 2);
    return (struct cr_entry_name){CR_ENTRY_STAKE, bytes, 2};
}

static bool needs_version_2(const struct cr_stake *stake)
{
    return stake->is_expelled || stake->jailed_until_ms > 0 || stake->ready_epoch > 0;
}

bool cr_stake_read(struct cr_reader *body, struct cr_stake *out)
{
    const uint64_t flags = cr_read_le(body, 1);
    *out = (struct cr_stake){.is_standby = (flags & STANDBY) != 0,
                             .is_tombstoned = (flags & TOMBSTONED) != 0,
                             .is_expelled = (flags & EXPELLED) != 0,
                             .commission_account = cr_read_hash(body)};
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++) {
        const uint64_t number = cr_read_le(body, 8);
        if (number > INT64_MAX) return false;
        memcpy((uint8_t *)out + numbers[i], &number, sizeof number);
    }
    out->unbondings_count = (uint32_t)cr_read_le(body, 1);
    if (out->unbondings_count > CR_UNBONDINGS_MAX) return false;
    for (uint32_t i = 0; i < out->unbondings_count; i++) {
        out->unbondings[i].last_epoch = cr_read_le(body, 8);
        out->unbondings[i].amount = cr_read_le(body, 8);
    }
    if (cr_named_is_version_2(body)) {
        out->jailed_until_ms = cr_read_le(body, 8);
        out->ready_epoch = cr_read_le(body, 8);
        out->ready_commit = cr_read_le(body, 8);
    }
    if (flags & READY_UNTIL) {
        out->ready_until_ms = cr_read_le(body, 8);
        if (out->ready_until_ms == 0) return false;
    }
    if (cr_named_is_version_2(body) != needs_version_2(out)) return false;
    return flags <= (STANDBY | TOMBSTONED | EXPELLED | READY_UNTIL) &&
           out->commission_bps <= CR_BPS_ALL &&
           cr_max(out->jailed_for, out->gravest.conflict) < CR_VIOLATIONS &&
           cr_reader_end(body) == CR_OK;
}

void cr_stake_put(const struct cr_state *state, uint32_t seat, const struct cr_stake *stake)
{
    uint8_t name[2], bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer entry = cr_named_begin(name_of(seat, name), bytes);
    cr_write_le(&entry,
                (stake->is_standby ? STANDBY : 0u) | (stake->is_tombstoned ? TOMBSTONED : 0u) |
                    (stake->is_expelled ? EXPELLED : 0u) |
                    (stake->ready_until_ms > 0 ? READY_UNTIL : 0u),
                1);
    cr_write_hash(&entry, &stake->commission_account);
    for (size_t i = 0; i < CR_COUNT_OF(numbers); i++) {
        uint64_t number;
        memcpy(&number, (const uint8_t *)stake + numbers[i], sizeof number);
        cr_write_le(&entry, number, 8);
    }
    cr_write_le(&entry, stake->unbondings_count, 1);
    for (uint32_t i = 0; i < stake->unbondings_count; i++) {
        cr_write_le(&entry, stake->unbondings[i].last_epoch, 8);
        cr_write_le(&entry, stake->unbondings[i].amount, 8);
    }
    if (needs_version_2(stake)) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, stake->jailed_until_ms, 8);
        cr_write_le(&entry, stake->ready_epoch, 8);
        cr_write_le(&entry, stake->ready_commit, 8);
    }
    if (stake->ready_until_ms > 0) cr_write_le(&entry, stake->ready_until_ms, 8);
    cr_named_put(state, &entry);
}

struct cr_stake cr_stake_new(uint64_t epoch)
{
    return (struct cr_stake){.last_used = epoch, .reputation.performance = CR_REPUTATION_NEW};
}

struct cr_stake cr_stake_get(const struct cr_genesis *genesis, const struct cr_state *state,
                             uint64_t epoch, uint32_t seat)
{
    uint8_t name[2];
    struct cr_reader body;
    struct cr_stake stake;
    if (cr_named_find(state, name_of(seat, name), &body) && cr_stake_read(&body, &stake))
        return stake;

    struct cr_entry_committee running;
    stake = cr_stake_new(epoch);
    if (!cr_validators_stakes(genesis, state, epoch, &running) || seat >= running.count)
        return stake;
    const struct cr_settings settings = cr_settings_of_genesis(genesis);
    if (settings.economy)
        stake.bonded = stake.most_votes = running.stake[seat] * settings.vote_value;
    else
        stake.granted = running.stake[seat];
    return stake;
}

/* A member that was removed keeps no way back in. A standby gets money only for votes that it has,
 * or it would become a member. */
void cr_stake_convert(struct cr_stake *stake, uint64_t votes, uint64_t vote_value)
{
    const uint64_t staying = stake->is_standby ? votes : stake->granted;
    stake->bonded = cr_max(votes, staying) * vote_value;
    stake->leaving = stake->bonded - staying * vote_value;
    stake->is_expelled = stake->granted == 0;
    stake->granted = 0;
    stake->is_standby = false;
}

uint64_t cr_stake_staying(const struct cr_stake *stake)
{
    return stake->bonded - cr_min(stake->bonded, stake->leaving);
}

uint64_t cr_stake_unbonding(const struct cr_stake *stake, uint64_t epoch)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < stake->unbondings_count; i++)
        if (stake->unbondings[i].last_epoch >= epoch) sum += stake->unbondings[i].amount;
    return sum;
}

bool cr_stake_is_barred(const struct cr_stake *stake)
{
    return stake->jailed_until > 0 || stake->is_tombstoned;
}

bool cr_stake_is_empty(const struct cr_stake *stake)
{
    return stake->granted == 0 && stake->bonded == 0 && stake->unbondings_count == 0 &&
           stake->pending == 0 && stake->pending_commission == 0;
}

enum cr_seat_state cr_seat_state_of(const struct cr_stake *stake, uint64_t votes)
{
    if (stake->is_tombstoned) return CR_SEAT_TOMBSTONED;
    if (stake->jailed_until > 0) return CR_SEAT_JAILED;
    if (stake->granted == 0 && stake->bonded == stake->leaving) return CR_SEAT_EXITING;
    return votes > 0 ? CR_SEAT_ACTIVE : CR_SEAT_STANDBY;
}

const char *cr_seat_state_name(enum cr_seat_state state)
{
    switch (state) {
    case CR_SEAT_ACTIVE: return "active";
    case CR_SEAT_STANDBY: return "standby";
    case CR_SEAT_JAILED: return "jailed";
    case CR_SEAT_EXITING: return "exiting";
    case CR_SEAT_TOMBSTONED: return "tombstoned";
    }
    CR_UNREACHABLE();
}

const char *cr_violation_name(uint32_t violation)
{
    if (violation == CR_VIOLATION_ABSENT) return "absent";
    return cr_conflict_name((enum cr_conflict)violation);
}
