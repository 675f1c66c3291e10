/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/governance/seats.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/named_entry.h"

enum { SEAT_NAME_BYTES = 2, PROFILE_NAME_BYTES = 2 + 4 };

enum { FINAL = 1, LIMITED = 2 };

struct cr_public_key cr_seats_key(const uint8_t *bytes)
{
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    memcpy(key.bytes, bytes, CR_MLDSA65_KEY_BYTES);
    return key;
}

struct cr_hash cr_seats_key_account(const uint8_t *key)
{
    const struct cr_public_key public_key = cr_seats_key(key);
    return cr_public_key_account(&public_key);
}

/* ---- entries ---- */

static struct cr_entry_name seat_name(uint32_t seat, uint8_t *bytes)
{
    cr_store_le(bytes, seat, SEAT_NAME_BYTES);
    return (struct cr_entry_name){CR_ENTRY_SEAT, bytes, SEAT_NAME_BYTES};
}

static struct cr_entry_name profile_name(uint32_t seat, uint32_t number, uint8_t *bytes)
{
    cr_store_le(bytes, seat, SEAT_NAME_BYTES);
    cr_store_le(bytes + SEAT_NAME_BYTES, number, PROFILE_NAME_BYTES - SEAT_NAME_BYTES);
    return (struct cr_entry_name){CR_ENTRY_PROFILE, bytes, PROFILE_NAME_BYTES};
}

static uint32_t count_profiles(const struct cr_state *state, uint32_t seat)
{
    uint8_t name[SEAT_NAME_BYTES];
    struct cr_reader body;
    return cr_named_find(state, seat_name(seat, name), &body) ? (uint32_t)cr_read_le(&body, 4) : 0;
}

static bool read_profile(const struct cr_state *state, uint32_t seat, uint32_t number,
                         struct cr_seat *out)
{
    uint8_t name[PROFILE_NAME_BYTES];
    struct cr_reader body;
    if (!cr_named_find(state, profile_name(seat, number, name), &body)) return false;
    out->since_epoch = cr_read_le(&body, 8);
    out->id = cr_read_hash(&body);
    out->owner = cr_read_hash(&body);
    if (cr_profile_read(&body, &out->profile) != CR_OK) return false;
    const uint64_t flags = cr_named_is_version_2(&body) ? cr_read_le(&body, 1) : 0;
    out->is_final = (flags & FINAL) != 0;
    out->is_limited = (flags & LIMITED) != 0;
    return true;
}

/* Protocol 2 writes the long form of a profile, and only the draft the short one. */
static void put_profile(const struct cr_state *state, uint32_t seat, uint32_t number,
                        const struct cr_seat *holder)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    uint8_t name[PROFILE_NAME_BYTES];
    struct cr_writer entry = cr_named_begin(profile_name(seat, number, name), bytes);
    cr_write_le(&entry, holder->since_epoch, 8);
    cr_write_hash(&entry, &holder->id);
    cr_write_hash(&entry, &holder->owner);
    entry.position += cr_profile_encode(&holder->profile, bytes + entry.position);
    if (holder->profile.is_long) {
        cr_named_set_version_2(&entry);
        cr_write_le(&entry, (holder->is_final ? FINAL : 0u) | (holder->is_limited ? LIMITED : 0u),
                    1);
    }
    cr_named_put(state, &entry);
}

void cr_seats_put(const struct cr_state *state, uint32_t seat, const struct cr_seat *holder)
{
    uint8_t name[SEAT_NAME_BYTES], count[4];
    struct cr_seat last;
    uint32_t number = count_profiles(state, seat);
    if (number > 0 && read_profile(state, seat, number - 1, &last) &&
        last.since_epoch == holder->since_epoch)
        number--;
    put_profile(state, seat, number, holder);
    cr_store_le(count, (uint64_t)number + 1, sizeof count);
    cr_named_put_body(state, seat_name(seat, name), count, sizeof count);
}

void cr_seats_postpone(const struct cr_state *state, uint64_t epoch, uint32_t seat)
{
    const uint32_t number = count_profiles(state, seat) - 1;
    struct cr_seat last;
    if (!read_profile(state, seat, number, &last)) return; /* the backend has failed */
    last.since_epoch = epoch + 2;
    put_profile(state, seat, number, &last);
}

/* ---- a seat in an epoch ---- */

/* The holder before any PROFILE entry. Leaves id and owner alone. */
static bool read_first(const struct cr_genesis *genesis, const struct cr_state *state,
                       uint32_t seat, struct cr_seat *out)
{
    if (seat < genesis->validators_count) {
        const struct cr_genesis_validator *v = &genesis->validators[seat];
        memcpy(out->profile.name, v->name, sizeof v->name);
        memcpy(out->profile.address, v->address, sizeof v->address);
        out->profile.consensus_key = v->consensus_key.bytes;
        out->profile.transport_key = v->transport_key.bytes;
        out->since_epoch = CR_GENESIS_EPOCH;
        return true;
    }
    const struct cr_hash key = cr_entry_validator_key(seat);
    struct cr_entry_validator entry;
    struct cr_state_value value;
    if (!state->get(state->context, &key, &value)) return false;
    if (cr_entry_decode_validator(value.bytes, value.count, &entry) != CR_OK) return false;
    out->profile = entry.profile;
    out->since_epoch = entry.since_epoch;
    return true;
}

bool cr_seats_find(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                   uint32_t seat, struct cr_seat *out)
{
    struct cr_seat found = {0}, probe;
    /* Binary search for the number of profiles that begin by `epoch`. The newest is tried first. */
    uint32_t low = 0, high = count_profiles(state, seat);
    for (uint32_t at = high - 1; low < high; at = low + (high - low) / 2) {
        if (!read_profile(state, seat, at, &probe)) return false;
        if (probe.since_epoch > epoch) {
            high = at;
        } else {
            low = at + 1;
            found = probe;
        }
    }
    if (low == 0) {
        if (!read_first(genesis, state, seat, &found) || found.since_epoch > epoch) return false;
        found.id = found.owner = cr_seats_key_account(found.profile.consensus_key);
        if (seat < genesis->validators_count && !cr_hash_is_zero(&genesis->owners[seat]))
            found.owner = genesis->owners[seat];
    }
    *out = found;
    return true;
}

struct cr_hash cr_seats_owner(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint64_t epoch, uint32_t seat)
{
    struct cr_seat now, next;
    if (!cr_seats_find(genesis, state, epoch + 1, seat, &next)) return (struct cr_hash){{0}};
    const bool stays =
        cr_seats_find(genesis, state, epoch, seat, &now) && cr_hash_equal(&now.id, &next.id);
    return stays ? now.owner : next.owner;
}

/* ---- the seat of an account ---- */

static struct cr_cached_seat *cached_of(const struct cr_context *context, uint64_t epoch,
                                        uint32_t seat)
{
    return &context->cache->seats[epoch % 2][seat];
}

void cr_seats_change(const struct cr_context *context, uint32_t seat, const struct cr_seat *holder)
{
    cr_seats_put(context->state, seat, holder);
    *cached_of(context, holder->since_epoch, seat) =
        (struct cr_cached_seat){.changed_by = context->tx->id};
}

/* Reading a seat hashes its key, and any account can ask for all seats in each operation. */
static const struct cr_cached_seat *get_seat(const struct cr_context *context, uint64_t epoch,
                                             uint32_t seat)
{
    struct cr_cached_seat *cached = cached_of(context, epoch, seat);
    struct cr_seat holder;
    if (cached->epoch == epoch && cached->commit_index == context->commit_index) return cached;
    const bool may_be_undone = context->tx && cr_hash_equal(&cached->changed_by, &context->tx->id);
    cached->epoch = may_be_undone ? 0 : epoch;
    cached->commit_index = context->commit_index;
    cached->exists = cr_seats_find(context->genesis, context->state, epoch, seat, &holder);
    if (!cached->exists) return cached;
    cached->id = holder.id;
    cached->owner = holder.owner;
    cached->signer = cr_seats_key_account(holder.profile.consensus_key);
    return cached;
}

enum role { ROLE_ID, ROLE_SIGNER, ROLE_OWNER };

static bool find_account(const struct cr_context *context, uint64_t epoch,
                         const struct cr_hash *account, enum role role, uint32_t *out)
{
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        const struct cr_cached_seat *holder = get_seat(context, epoch, seat);
        if (!holder->exists) break;
        const struct cr_hash *const accounts[] = {&holder->id, &holder->signer, &holder->owner};
        if (!cr_hash_equal(accounts[role], account)) continue;
        *out = seat;
        return true;
    }
    return false;
}

bool cr_seats_find_id(const struct cr_context *context, const struct cr_hash *id, uint32_t *seat)
{
    return find_account(context, context->epoch->number + 1, id, ROLE_ID, seat);
}

bool cr_seats_find_signer(const struct cr_context *context, uint64_t epoch,
                          const struct cr_hash *account, uint32_t *seat)
{
    return find_account(context, epoch, account, ROLE_SIGNER, seat);
}

bool cr_seats_has_owner(const struct cr_context *context, const struct cr_hash *account)
{
    uint32_t seat;
    return find_account(context, context->epoch->number, account, ROLE_OWNER, &seat);
}
