/* SPDX-License-Identifier: Apache-2.0 */
/* protocol.h: selects the protocol version of the next epoch (docs/spec/upgrades.md 6.9).
 *
 * The result is the same on all nodes. The only local input is `newest`, the newest protocol that
 * this program supports. It never affects the selection, only whether this program can follow. */
#ifndef CR_LEDGER_EPOCHS_PROTOCOL_H
#define CR_LEDGER_EPOCHS_PROTOCOL_H

#include "ledger/epochs/signal.h"
#include "ledger/ledger.h"
#include "wire/features.h"

/* Whether an epoch of protocol `next` can come after one of `running`. */
bool cr_protocol_may_follow(uint32_t running, uint32_t next);

/* The protocol of the epoch after `running`, which ends with commit `index`. It changes if a
 * quorum of stake signals the next one and, from protocol 2 on, the deciding account has set it. */
uint32_t cr_protocol_next(const struct cr_genesis *genesis, const struct cr_state *state,
                          const struct cr_entry_committee *running, uint64_t index);

/* The state of the upgrade signals, as if the current epoch ended now. */
struct cr_protocol_outlook {
    uint64_t epoch; /* the running epoch; 0: its validators are missing from the state */
    uint32_t running;
    uint32_t next; /* the protocol that most stake signals; without signals, the successor */
    struct cr_signals signals; /* for `next` */
    uint64_t quorum;           /* stake needed for the upgrade */
    bool too_old; /* more than F stake signals `next`, which this program does not support */
    uint32_t
        decision; /* the setting `protocol` of the next epoch; 0: the validators decide alone */
};
struct cr_protocol_outlook cr_protocol_look(const struct cr_genesis *genesis,
                                            const struct cr_state *state,
                                            const struct cr_ledger_head *head, uint32_t newest);
/* The next protocol if a validator signals it, else 0. Where the validators decide alone, its
 * operator must have `accepted` that protocol or a later one. Elsewhere, and in the draft, it is
 * enough that its program knows the protocol. */
uint32_t cr_protocol_to_signal(const struct cr_protocol_outlook *outlook, uint32_t accepted,
                               uint32_t newest);

#endif
