/* SPDX-License-Identifier: Apache-2.0 */
/* evidence_reporter.h: sends evidence against other validators to the chain until it is recorded
 * there, and remembers the newest recorded offence of each. For each validator it keeps at most one
 * proof of each kind, one vote and one offence, whatever peers send. */
#ifndef CR_HOST_EVIDENCE_REPORTER_H
#define CR_HOST_EVIDENCE_REPORTER_H

#include "host/own_tx.h"
#include "ledger/entry.h"

struct cr_evidence_reporter;

/* Returns NULL if `arena` only measures. `sender` must outlive the reporter. */
struct cr_evidence_reporter *cr_evidence_init(struct cr_arena *arena, struct cr_own_sender *sender);

/* An epoch with so many seats begins. */
void cr_evidence_begin_epoch(struct cr_evidence_reporter *reporter, uint64_t epoch, uint32_t seats);
/* Adds two vertices that prove an offence. Ignored while such a proof against their author is
 * being reported. */
void cr_evidence_add(struct cr_evidence_reporter *reporter, uint64_t epoch,
                     const struct cr_host_conflict *conflict);
/* Adds a verified vote on the end of an epoch. In protocol 2, a second and different one of its
 * signer proves an offence. */
void cr_evidence_add_vote(struct cr_evidence_reporter *reporter, const struct cr_epoch_cert *vote);
/* Looks up which offences the chain has recorded, and sends the other evidence again unless its
 * transaction is pending. Cheap enough for ten calls per second. `may_send`: false while halted. */
void cr_evidence_run(struct cr_evidence_reporter *reporter, bool may_send);
/* Evidence was executed: search past epochs for offences, too. Others may report late, and a node
 * that catches up passes many epochs between two runs. */
void cr_evidence_search(struct cr_evidence_reporter *reporter);
/* The offence recorded for a validator; NULL: none. Valid until the next run. */
const struct cr_entry_offence *cr_evidence_recorded(const struct cr_evidence_reporter *reporter,
                                                    uint32_t author);

#endif
