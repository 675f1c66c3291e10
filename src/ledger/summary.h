/* SPDX-License-Identifier: Apache-2.0 */
/* summary.h: what the effects digest of a commit covers from protocol 2 on. The digest is BLAKE3 of
 * these bytes, integers little-endian:
 *   "CEF2" | previous effects digest[32] | commit index u64 | commit digest[32] | timestamp_ms u64
 *   | txs_count u64 | results[32] | log size u64 | log root[32] | top digest[32]
 * So a trusted effects digest authenticates a top digest of the state, and with it single entries
 * (ledger/state_proof.h). Pure. */
#ifndef CR_LEDGER_SUMMARY_H
#define CR_LEDGER_SUMMARY_H

#include "ledger/ledger.h"

enum { CR_SUMMARY_BYTES = 4 + 32 + 8 + 32 + 8 + 8 + 32 + 8 + 32 + 32 };

struct cr_summary {
    struct cr_hash previous; /* effects digest of the commit before */
    uint64_t index;
    struct cr_hash commit_digest;
    uint64_t timestamp_ms;
    uint64_t txs_count;     /* since the genesis, duplicates excluded */
    struct cr_hash results; /* BLAKE3 of the results of this commit (ledger/effects.h) */
    uint64_t log_size;      /* of the transparency log (ledger/tlog.h) */
    struct cr_hash log_root;
    struct cr_hash top; /* top digest of the state */
};

/* False: the commit has the rules of protocol 1, and no summary. */
bool cr_summary_of(const struct cr_ledger_head *head, struct cr_summary *out);
void cr_summary_encode(const struct cr_summary *summary, uint8_t out[CR_SUMMARY_BYTES]);
CR_MUST_CHECK enum cr_err cr_summary_decode(const uint8_t *bytes, size_t count,
                                            struct cr_summary *out);
/* The effects digest. */
struct cr_hash cr_summary_digest(const struct cr_summary *summary);

#endif
