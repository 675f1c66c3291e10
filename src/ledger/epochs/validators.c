/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/validators.h"

#include <string.h>

#include "crypto/hash.h"
#include "ledger/governance/seats.h"
#include "wire/features.h"

static bool read_stakes(const struct cr_state *state, uint64_t epoch,
                        struct cr_entry_committee *out)
{
    const struct cr_hash key = cr_entry_committee_key(epoch);
    struct cr_state_value value;
    return state->get(state->context, &key, &value) &&
           cr_entry_decode_committee(value.bytes, value.count, out) == CR_OK;
}

bool cr_validators_are_written(const struct cr_genesis *genesis, uint32_t protocol)
{
    return cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE) ||
           !cr_hash_is_zero(&genesis->operator_account);
}

bool cr_validators_stakes(const struct cr_genesis *genesis, const struct cr_state *state,
                          uint64_t epoch, struct cr_entry_committee *out)
{
    if (epoch < CR_GENESIS_EPOCH) return false;
    if (read_stakes(state, epoch, out) || read_stakes(state, epoch - 1, out)) {
        out->epoch = epoch;
        return true;
    }
    if (cr_validators_are_written(genesis, genesis->protocol)) return false;
    *out = (struct cr_entry_committee){
        .epoch = epoch, .protocol = CR_PROTOCOL_1, .count = genesis->validators_count};
    for (uint32_t i = 0; i < out->count; i++)
        out->stake[i] = genesis->validators[i].stake;
    return true;
}

void cr_validators_put(const struct cr_state *state, const struct cr_entry_committee *committee)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    const struct cr_hash key = cr_entry_committee_key(committee->epoch);
    state->put(state->context, &key, bytes, cr_entry_encode_committee(committee, bytes));
}

bool cr_validators_profile(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, uint32_t seat, struct cr_profile *out)
{
    struct cr_seat holder;
    if (!cr_seats_find(genesis, state, epoch, seat, &holder)) return false;
    *out = holder.profile;
    return true;
}

void cr_validator_of(const struct cr_profile *profile, uint64_t stake,
                     struct cr_genesis_validator *out)
{
    memcpy(out->name, profile->name, sizeof out->name);
    memcpy(out->address, profile->address, sizeof out->address);
    out->stake = stake;
    out->standby_votes = 0;
    out->consensus_key.alg = out->transport_key.alg = CR_ALG_MLDSA65;
    memcpy(out->consensus_key.bytes, profile->consensus_key, CR_MLDSA65_KEY_BYTES);
    memcpy(out->transport_key.bytes, profile->transport_key, CR_MLDSA65_KEY_BYTES);
}

static bool fill(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                 uint32_t seat, uint64_t stake, struct cr_genesis_validator *out)
{
    struct cr_profile profile;
    if (!cr_validators_profile(genesis, state, epoch, seat, &profile)) return false;
    cr_validator_of(&profile, stake, out);
    return true;
}

bool cr_validators_find(const struct cr_genesis *genesis, const struct cr_state *state,
                        uint64_t epoch, uint32_t seat, struct cr_genesis_validator *out)
{
    struct cr_entry_committee committee;
    return cr_validators_stakes(genesis, state, epoch, &committee) && seat < committee.count &&
           fill(genesis, state, epoch, seat, committee.stake[seat], out);
}

uint32_t cr_validators_list(const struct cr_genesis *genesis, const struct cr_state *state,
                            uint64_t epoch, struct cr_genesis_validator *out)
{
    struct cr_entry_committee committee;
    if (!cr_validators_stakes(genesis, state, epoch, &committee)) return 0;
    for (uint32_t seat = 0; seat < committee.count; seat++)
        if (!fill(genesis, state, epoch, seat, committee.stake[seat], &out[seat])) return 0;
    return committee.count;
}

/* ---- the table as one hash ---- */

static void add_text(struct cr_hasher *hasher, const char *text)
{
    const size_t bytes = strlen(text);
    cr_hasher_add_le(hasher, bytes, 1);
    cr_hasher_add(hasher, text, bytes);
}

static void begin_hash(struct cr_hasher *hasher, uint32_t protocol, const struct cr_hash *settings,
                       uint32_t count)
{
    const bool has_protocol = cr_protocol_has(protocol, CR_FEATURE_GOVERNANCE);
    const bool has_algorithms = cr_protocol_has(protocol, CR_FEATURE_LONG_PROFILES);
    cr_hasher_init(hasher);
    cr_hasher_add(hasher, has_algorithms ? "CVT3" : has_protocol ? "CVT2" : "CVT1", 4);
    if (has_protocol) {
        cr_hasher_add_le(hasher, protocol, 4);
        cr_hasher_add(hasher, settings->bytes, sizeof settings->bytes);
    }
    cr_hasher_add_le(hasher, count, 2);
}

static void add_key(struct cr_hasher *hasher, uint32_t protocol, const struct cr_public_key *key)
{
    if (cr_protocol_has(protocol, CR_FEATURE_LONG_PROFILES)) cr_hasher_add_le(hasher, key->alg, 1);
    cr_hasher_add(hasher, key->bytes, CR_MLDSA65_KEY_BYTES);
}

static void add_validator(struct cr_hasher *hasher, uint32_t protocol,
                          const struct cr_genesis_validator *v)
{
    add_text(hasher, v->name);
    add_text(hasher, v->address);
    cr_hasher_add_le(hasher, v->stake, 8);
    add_key(hasher, protocol, &v->consensus_key);
    add_key(hasher, protocol, &v->transport_key);
}

struct cr_hash cr_validators_hash(uint32_t protocol, const struct cr_hash *settings,
                                  const struct cr_genesis_validator *validators, uint32_t count)
{
    struct cr_hasher hasher;
    begin_hash(&hasher, protocol, settings, count);
    for (uint32_t i = 0; i < count; i++)
        add_validator(&hasher, protocol, &validators[i]);
    return cr_hasher_end(&hasher);
}

static void write_text(struct cr_writer *out, const char *text)
{
    cr_write_le(out, strlen(text), 1);
    cr_write_bytes(out, text, strlen(text));
}

static void write_key(struct cr_writer *out, const struct cr_public_key *key)
{
    cr_write_le(out, key->alg, 1);
    cr_write_bytes(out, key->bytes, CR_MLDSA65_KEY_BYTES);
}

void cr_validators_write(struct cr_writer *out, uint32_t protocol, const struct cr_hash *settings,
                         const struct cr_genesis_validator *validators, uint32_t count)
{
    cr_write_bytes(out, "CVT3", 4);
    cr_write_le(out, protocol, 4);
    cr_write_hash(out, settings);
    cr_write_le(out, count, 2);
    for (const struct cr_genesis_validator *v = validators; v < validators + count; v++) {
        write_text(out, v->name);
        write_text(out, v->address);
        cr_write_le(out, v->stake, 8);
        write_key(out, &v->consensus_key);
        write_key(out, &v->transport_key);
    }
}

bool cr_validators_hash_of(const struct cr_genesis *genesis, const struct cr_state *state,
                           uint64_t epoch, struct cr_hash *out)
{
    struct cr_entry_committee committee;
    struct cr_hasher hasher;
    if (!cr_validators_stakes(genesis, state, epoch, &committee)) return false;
    begin_hash(&hasher, committee.protocol, &committee.settings, committee.count);
    for (uint32_t seat = 0; seat < committee.count; seat++) {
        struct cr_genesis_validator validator;
        if (!fill(genesis, state, epoch, seat, committee.stake[seat], &validator)) return false;
        add_validator(&hasher, committee.protocol, &validator);
    }
    *out = cr_hasher_end(&hasher);
    return true;
}

/* ---- allowed committee changes ---- */

struct sums {
    uint64_t total, largest;
    uint32_t members;
};

/* False: the total stake is 2^63 or more. */
static bool sum(const struct cr_entry_committee *committee, struct sums *out)
{
    *out = (struct sums){0};
    for (uint32_t i = 0; i < committee->count; i++) {
        const uint64_t stake = committee->stake[i];
        if (stake > CR_STAKE_MAX - out->total) return false;
        out->total += stake;
        if (stake > out->largest) out->largest = stake;
        if (stake > 0) out->members++;
    }
    return true;
}

/* The stake that stays in place must be a quorum of both epochs. Then its holders make progress
 * until new validators have caught up, and the old epoch cannot fork unless one of them is
 * Byzantine. Three or fewer members tolerate no fault anyway, so they may change one validator at a
 * time. */
static bool change_fits(const struct cr_entry_committee *now, const struct cr_entry_committee *next,
                        const struct sums *before, const struct sums *after)
{
    uint64_t raised = 0, lowered = 0;
    uint32_t changed = 0;
    for (uint32_t i = 0; i < next->count; i++) {
        const uint64_t old = i < now->count ? now->stake[i] : 0;
        if (next->stake[i] > old) raised += next->stake[i] - old;
        if (next->stake[i] < old) lowered += old - next->stake[i];
        if (next->stake[i] != old) changed++;
    }
    if (before->members < CR_VALIDATORS_LEAST) return changed <= 1;
    return raised <= (after->total - 1) / 3 && lowered <= (before->total - 1) / 3;
}

enum cr_result cr_validators_judge(const struct cr_entry_committee *now,
                                   const struct cr_entry_committee *next)
{
    struct sums before, after;
    if (!sum(now, &before) || !sum(next, &after)) return CR_RESULT_STAKE_TOO_LARGE;
    if (after.members < CR_VALIDATORS_LEAST && after.members < before.members)
        return CR_RESULT_VALIDATORS_LIMIT;
    if (after.largest > (after.total - 1) / 3 && after.members >= CR_VALIDATORS_LEAST)
        return CR_RESULT_STAKE_TOO_LARGE;
    return change_fits(now, next, &before, &after) ? CR_RESULT_OK : CR_RESULT_CHANGE_TOO_LARGE;
}
