/* SPDX-License-Identifier: Apache-2.0 */
/* authorship.h: what the state says about the origin of a record, or of an absence.
 *
 * A node proves each entry that this code reads, and the contract of a link runs it on these
 * proofs (docs/spec/link.md#writers). Deployed links depend on which entries those are. Pure. */
#ifndef CR_LEDGER_AUTHORSHIP_H
#define CR_LEDGER_AUTHORSHIP_H

#include "ledger/entry.h"

/* Two of the writer, an enrolment, a contract, and four prefixes. */
enum { CR_AUTHORSHIP_READS_MAX = 8 };

/* Zeros stand for nobody. An absence has only a keeper. */
struct cr_authorship {
    struct cr_hash keeper; /* the contract that owns the key, or the owner of its longest prefix */
    struct cr_hash author;
    bool is_writer; /* else the state does not have the writer, and `author` is the owner */
    struct cr_hash organisation; /* in which the author was enrolled at the record's version */
};

/* Calls only `get` of the state. `record` is NULL for an absence. `keeps_writers`: the chain is
 * known to have reached protocol 3; the reads are the same without it. */
struct cr_authorship cr_authorship_find(const struct cr_state *state, struct cr_state_value key,
                                        const struct cr_entry_record *record, bool keeps_writers);

#endif
