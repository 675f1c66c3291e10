/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/signal.h"

#include <string.h>

#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"

static const char client_name[] = "creto/protocol";
_Static_assert(sizeof client_name - 1 + 2 == CR_TX_CLIENT_ID_BYTES, "name and number fill it");

/* A validator renews its signal once per window of this many commits. */
static uint64_t window_of(uint64_t tx_ttl_max)
{
    return tx_ttl_max / 2;
}

uint64_t cr_signal_valid_until(uint64_t tx_ttl_max, uint64_t index)
{
    const uint64_t window = window_of(tx_ttl_max);
    return (index / window + 2) * window;
}

struct cr_hash cr_signal_build(const struct cr_genesis *genesis, const struct cr_public_key *key,
                               uint32_t protocol, uint64_t valid_until_commit,
                               struct cr_tx_builder *builder, uint8_t *bytes)
{
    struct cr_tx fields = {.account = cr_public_key_account(key),
                           .flags = CR_TX_INDEPENDENT,
                           .valid_until_commit = valid_until_commit};
    const struct cr_op introduce = {.type = CR_OP_REGISTER, .register_key = *key};
    struct cr_hash id;
    memcpy(fields.chain, genesis->id.bytes, sizeof fields.chain);
    memcpy(fields.client_id, client_name, sizeof client_name - 1);
    cr_store_le(fields.client_id + sizeof client_name - 1, protocol, 2);
    cr_tx_begin(builder, bytes, CR_SIGNAL_BYTES_MAX, &fields);
    cr_tx_add(builder, &introduce);
    const enum cr_err err = cr_tx_end(builder, &id);
    CR_ASSERT(err == CR_OK); /* a key and a fixed head fit */
    return id;
}

bool cr_signal_is_executed(const struct cr_state *state, const struct cr_hash *id)
{
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECENT, id->bytes, sizeof id->bytes);
    struct cr_state_value value;
    return state->get(state->context, &key, &value);
}

/* Whether the signal of the current or the previous window was executed. */
static bool is_in_force(const struct cr_genesis *genesis, const struct cr_state *state,
                        const struct cr_public_key *key, uint64_t tx_ttl_max, uint64_t index,
                        uint32_t protocol)
{
    const uint64_t newest = cr_signal_valid_until(tx_ttl_max, index);
    uint8_t bytes[CR_SIGNAL_BYTES_MAX] __attribute__((uninitialized));
    struct cr_tx_builder builder;
    for (uint64_t windows_ago = 0; windows_ago <= 1; windows_ago++) {
        const uint64_t until = newest - windows_ago * window_of(tx_ttl_max);
        const struct cr_hash id = cr_signal_build(genesis, key, protocol, until, &builder, bytes);
        if (cr_signal_is_executed(state, &id)) return true;
    }
    return false;
}

struct cr_signals cr_signals_find(const struct cr_genesis *genesis, const struct cr_state *state,
                                  const struct cr_entry_committee *members, uint64_t index,
                                  uint32_t protocol)
{
    const uint64_t ttl = cr_settings_params(genesis, state, members->protocol).tx_ttl_max;
    struct cr_signals signals = {0};
    for (uint32_t seat = 0; seat < members->count; seat++) {
        struct cr_profile profile;
        struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
        if (members->stake[seat] == 0) continue;
        if (!cr_validators_profile(genesis, state, members->epoch, seat, &profile))
            continue; /* backend failure */
        memcpy(key.bytes, profile.consensus_key, CR_MLDSA65_KEY_BYTES);
        if (!is_in_force(genesis, state, &key, ttl, index, protocol)) continue;
        cr_authors_add(&signals.seats, seat);
        signals.stake += members->stake[seat];
    }
    return signals;
}
