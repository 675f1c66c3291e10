/* SPDX-License-Identifier: Apache-2.0 */
/* books.h: follows an export line by line: the transparency log that its transactions make, and
 * the balances that they lead to (docs/spec/exports.md). */
#ifndef CR_AUDIT_BOOKS_H
#define CR_AUDIT_BOOKS_H

#include "audit/causes.h"
#include "ledger/genesis.h"
#include "ledger/tlog.h"
#include "wire/trace.h"
#include "json/value.h"

struct cr_books {
    struct cr_tlog log;
    uint64_t unlogged; /* transactions of protocol 1 that are still to come; they have no leaves */
    uint64_t commit, position; /* of the last line */
    uint64_t timestamp_ms;     /* no further line is earlier; the caller may raise it */
    bool has_tx, may_execute;  /* any line had a transaction; a proposal can follow the last one */
    uint32_t first_protocol;
    struct cr_tariffs tariffs;
    /* The caller may set these two commits. Up to the first, movements are not checked. Up to the
     * second, or the first movement, they may be missing, as version 0.3.0 has noted none. */
    uint64_t unchecked_until, unnoted_until;
    uint64_t same_fees_until;                  /* the caller may know the fees at this commit */
    uint64_t recomputed, unproven;             /* movements */
    uint64_t unnoted;                          /* transactions whose movements are missing */
    json_t *balances, *unproven_of, *wraps_of; /* {ID: N} */
    json_t *signers;                           /* see signers.h */
    bool has_wrong_movements;                  /* `why` is about them */
    char why[CR_JSON_WHY_BYTES];
    uint8_t tx[CR_TX_BYTES_MAX], trace[CR_TRACE_BYTES_MAX];
};

void cr_books_begin(struct cr_books *books, const struct cr_genesis *genesis, uint64_t unlogged);
void cr_books_end(struct cr_books *books);
/* Lets the log begin with the anchor of the first transaction, if it has one. Call it before that
 * line is added. */
void cr_books_take_anchor(struct cr_books *books, const json_t *line);
/* False: the line contradicts its own bytes, or is out of order; `why` says which. */
bool cr_books_add(struct cr_books *books, const json_t *line);
void cr_books_change(struct cr_books *books, const struct cr_hash *account, uint64_t change);
int64_t cr_books_balance(const struct cr_books *books, const struct cr_hash *account);
/* How many unproven movements have changed that balance since the last call. */
uint64_t cr_books_take_unproven(struct cr_books *books, const struct cr_hash *account);
/* Whether that balance has gained or lost a multiple of 2^64 since the last call. */
bool cr_books_take_wrap(struct cr_books *books, const struct cr_hash *account);

#endif
