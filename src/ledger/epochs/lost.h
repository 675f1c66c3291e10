/* SPDX-License-Identifier: Apache-2.0 */
/* lost.h: transactions of the commits that a recovery has abandoned (docs/spec/recovery.md).
 *
 * One of them may be valid for longer than tx_ttl_max from here. It could then neither execute now
 * nor be given up, so from protocol 3 on it is voided when it is sent again. Pure. */
#ifndef CR_LEDGER_EPOCHS_LOST_H
#define CR_LEDGER_EPOCHS_LOST_H

#include "wire/features.h"

/* The kept branch knows neither the pace nor the protocol of the abandoned one. So the bound is
 * more than any recovery loses: 198 days at 250 commits a second. */
#define CR_LOST_TTL_MAX (UINT64_C(1) << 32)

static inline bool cr_chain_voids(uint32_t protocol, uint64_t epoch)
{
    return cr_era_start(epoch) > 0 && cr_protocol_has(protocol, CR_FEATURE_VOIDING);
}

/* For how many more commits an admitted transaction may be valid. Above tx_ttl_max it is voided. */
static inline uint64_t cr_admitted_ttl(uint32_t protocol, uint64_t epoch, uint64_t tx_ttl_max)
{
    return cr_chain_voids(protocol, epoch) ? CR_LOST_TTL_MAX : tx_ttl_max;
}

#endif
