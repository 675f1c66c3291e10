/* SPDX-License-Identifier: Apache-2.0 */
/* signal.h: builds and counts the signals by which validators announce support for the next
 * protocol (docs/spec/upgrades.md 6.9).
 *
 * A signal is a transaction that protocol 1 executes already. All bytes that are signed are
 * prescribed, so every node can compute its id, and the state keeps the ids of executed
 * transactions until they expire (RECENT entries, ledger/entry.h). These entries are written only
 * after the signature was verified: nobody else can make a signal or block it, and it lapses when
 * it is not renewed.
 *
 *   flags                INDEPENDENT
 *   account              of the validator's consensus key
 *   client_id            "creto/protocol" | the signalled number u16
 *   valid_until_commit   (i / W + 2) W; i: the last executed commit, W = tx_ttl_max / 2
 *   operations           REGISTER of that key; already-registered from the second time on
 *
 * Counting is a pure function of the state. */
#ifndef CR_LEDGER_EPOCHS_SIGNAL_H
#define CR_LEDGER_EPOCHS_SIGNAL_H

#include "base/authors.h"
#include "ledger/entry.h"
#include "ledger/state.h"
#include "wire/tx.h"

enum { CR_SIGNAL_BYTES_MAX = 8192 }; /* a whole signal, with its signature */

/* The validators with an unexpired signal for one protocol number. */
struct cr_signals {
    struct cr_authors seats;
    uint64_t stake;
};

/* The valid_until_commit of a signal that is sent after commit `index`, with the limit of the
 * running epoch. */
uint64_t cr_signal_valid_until(uint64_t tx_ttl_max, uint64_t index);
/* Builds the signed part in `builder` over `bytes`, of CR_SIGNAL_BYTES_MAX, and returns its id;
 * cr_tx_sign_with completes it. */
struct cr_hash cr_signal_build(const struct cr_genesis *genesis, const struct cr_public_key *key,
                               uint32_t protocol, uint64_t valid_until_commit,
                               struct cr_tx_builder *builder, uint8_t *bytes);
/* Whether the signal with this id was executed and has not expired. */
bool cr_signal_is_executed(const struct cr_state *state, const struct cr_hash *id);

/* Which of these members signal `protocol`, in the state after commit `index`. */
struct cr_signals cr_signals_find(const struct cr_genesis *genesis, const struct cr_state *state,
                                  const struct cr_entry_committee *members, uint64_t index,
                                  uint32_t protocol);

#endif
