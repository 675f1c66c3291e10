/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/features.h"

#define HAS(name) (1 << CR_FEATURE_##name)
_Static_assert(CR_FEATURES_COUNT < 32, "a set of features is an enumerator");

/* tests/golden/features.txt freezes the released ones. */
enum {
    OF_DRAFT = HAS(GOVERNANCE) | HAS(SUMMARIES) | HAS(KEY_ROTATION) | HAS(REPUTATION) |
               HAS(AGREED_LIMITS) | HAS(FORWARDING),
    OF_2 = OF_DRAFT | HAS(REVISED_RULES) | HAS(RECEIPTS) | HAS(REPLACEMENT) | HAS(GENESIS_OWNERS) |
           HAS(LONG_PROFILES),
    OF_3 = OF_2 | HAS(VOIDING) | HAS(CONTRACTS),
    OF_4 = OF_3 | HAS(LIVE_SEATS) | HAS(LOADED_MODULES) | HAS(CONTRACT_FACTS) | HAS(EXACT_WRITERS) |
           HAS(PAID_DEBTS),
};

static const struct {
    uint32_t protocol, features;
} rows[] = {
    {CR_PROTOCOL_1, 0},    {CR_PROTOCOL_DRAFT, OF_DRAFT}, {CR_PROTOCOL_2, OF_2},
    {CR_PROTOCOL_3, OF_3}, {CR_PROTOCOL_4, OF_4},
};

enum { UNKNOWN = CR_COUNT_OF(rows) };

static uint32_t row_of(uint32_t protocol)
{
    for (uint32_t row = 0; row < UNKNOWN; row++)
        if (rows[row].protocol == protocol) return row;
    return protocol == 0 ? 0 : UNKNOWN;
}

bool cr_protocol_has(uint32_t protocol, enum cr_feature feature)
{
    const uint32_t row = row_of(protocol);
    CR_ASSERT(feature < CR_FEATURES_COUNT);
    return row == UNKNOWN || (rows[row].features >> feature & 1) != 0;
}

bool cr_protocol_reaches(uint32_t protocol, uint32_t first)
{
    if (row_of(protocol) == UNKNOWN && row_of(first) == UNKNOWN) return protocol >= first;
    return row_of(protocol) >= row_of(first);
}

bool cr_protocol_is_known(uint32_t protocol, uint32_t newest)
{
    return cr_protocol_reaches(row_of(newest) == UNKNOWN ? CR_PROTOCOL_NEWEST : newest, protocol);
}

uint32_t cr_protocol_after(uint32_t protocol)
{
    return cr_protocol_reaches(protocol, CR_PROTOCOL_2) ? protocol + 1 : CR_PROTOCOL_2;
}
