/* SPDX-License-Identifier: Apache-2.0 */
/* signaller.h: the part of a node in the change to the next protocol number
 * (docs/spec/upgrades.md 6.9). It signals the number that the operator accepts, once in every
 * window of commits, and warns if others signal a number that this program does not know. Main loop
 * only. */
#ifndef CR_NODE_SIGNALLER_H
#define CR_NODE_SIGNALLER_H

#include "ledger/epochs/protocol.h"
#include "node/pipeline/mempool.h"
#include "node/signer/consensus_key.h"
#include "store/state/state.h"

struct cr_signaller_config {
    const struct cr_genesis *genesis;
    uint32_t accept; /* node.accept_protocol */
    uint32_t newest; /* the newest one that this program knows */
    struct cr_consensus_key *key;
    struct cr_mempool *mempool;
    struct cr_state_reader *reader; /* of the main loop */
};

struct cr_signaller {
    struct cr_signaller_config config;  /* all pointers in it are borrowed */
    struct cr_protocol_outlook outlook; /* value of the last run */
    uint64_t looked_us, warned_us;      /* 0: never */
};

void cr_signaller_init(struct cr_signaller *signaller, const struct cr_signaller_config *config);
/* Call it about ten times per second. `may_send`: this node votes in the current epoch and may
 * sign. */
void cr_signaller_run(struct cr_signaller *signaller, uint64_t now_us, bool may_send);

#endif
