/* SPDX-License-Identifier: Apache-2.0 */
/* features.h: what each protocol has (docs/spec/upgrades.md#features).
 *
 * Protocol numbers do not ascend: their order is 1, 1003, 2, 3, 4. So code asks for a feature and
 * never compares numbers; tools/lint checks that. The number 0 counts as 1. An unknown number comes
 * after all known ones and has all features, so that it never selects older rules. Pure. */
#ifndef CR_WIRE_FEATURES_H
#define CR_WIRE_FEATURES_H

#include "wire/commit.h"

/* The newest protocol that is frozen, and the default of new networks. */
enum { CR_PROTOCOL_NEWEST = CR_PROTOCOL_4 };

#define CR_FEATURES(X)                                                                         \
    X(GOVERNANCE)     /* settings, groups, organisations, stake: ledger/rules.h */             \
    X(SUMMARIES)      /* each commit has a state root: proofs, snapshots, pruning */           \
    X(KEY_ROTATION)   /* a seat can get other keys; certificates name all, and can skip */     \
    X(REPUTATION)     /* service is counted; jail; offences by kind */                         \
    X(AGREED_LIMITS)  /* bounds for epochs and payloads; round 1 cannot set the time */        \
    X(FORWARDING)     /* a node without votes passes transactions to members */                \
    X(REVISED_RULES)  /* the rules that replace ledger/draft/: ledger time, guardians */       \
    X(RECEIPTS)       /* validators cosign tree heads */                                       \
    X(REPLACEMENT)    /* a standby replaces a silent member */                                 \
    X(GENESIS_OWNERS) /* a genesis can name the owners of validators */                        \
    X(LONG_PROFILES)  /* keys of validators name their algorithm; an address can be omitted */ \
    X(VOIDING)        /* a lost transaction that cannot execute after a recovery is voided */  \
    X(CONTRACTS)      /* ledger/contracts/, and traces in the results */                       \
    X(LIVE_SEATS)     /* a seat gets votes only after a sign of life */                        \
    X(LOADED_MODULES) /* budgets pay for a module only if nodes may have to load it */         \
    X(CONTRACT_FACTS) /* contracts learn the kind of an id, and the time in pauses */          \
    X(EXACT_WRITERS)  /* a PUT in the commit of a GIVE always changes the writer */            \
    X(PAID_DEBTS)     /* what no budget can save pays the debts of seats */

#define CR_FEATURE_ENUM(name) CR_FEATURE_##name,
enum cr_feature { CR_FEATURES(CR_FEATURE_ENUM) CR_FEATURES_COUNT };

bool cr_protocol_has(uint32_t protocol, enum cr_feature feature);
/* The draft has governance, but not the revised rules. */
static inline bool cr_protocol_is_draft(uint32_t protocol)
{
    return protocol == CR_PROTOCOL_DRAFT;
}

/* Whether `protocol` is `first` or a later one. Operations and settings name their first one. */
bool cr_protocol_reaches(uint32_t protocol, uint32_t first);
/* Whether a program that knows the protocols up to `newest` has the rules of `protocol`. An unknown
 * `newest` counts as CR_PROTOCOL_NEWEST. */
bool cr_protocol_is_known(uint32_t protocol, uint32_t newest);
/* The protocol that a chain changes to next, known or not. It is never the draft. */
uint32_t cr_protocol_after(uint32_t protocol);

#endif
