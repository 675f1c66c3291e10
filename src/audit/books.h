/* SPDX-License-Identifier: Apache-2.0 */
/* books.h: follows an export line by line: the transparency log that its transactions make, and
 * the balances that they lead to (docs/spec/receipts.md#exports). */
#ifndef CR_AUDIT_BOOKS_H
#define CR_AUDIT_BOOKS_H

#include "ledger/genesis.h"
#include "ledger/tlog.h"
#include "wire/trace.h"
#include "json/value.h"

struct cr_books {
    struct cr_tlog log;
    uint64_t unlogged; /* transactions of protocol 1 that are still to come; they have no leaves */
    uint64_t commit, position; /* of the last line */
    uint64_t movements;
    json_t *balances; /* {ID: N} */
    char why[CR_JSON_WHY_BYTES];
    uint8_t tx[CR_TX_BYTES_MAX], trace[CR_TRACE_BYTES_MAX];
};

void cr_books_begin(struct cr_books *books, const struct cr_genesis *genesis, uint64_t unlogged);
void cr_books_end(struct cr_books *books);
/* False: the line contradicts its own bytes, or is out of order; `why` says which. */
bool cr_books_add(struct cr_books *books, const json_t *line);
void cr_books_change(struct cr_books *books, const struct cr_hash *account, uint64_t change);
int64_t cr_books_balance(const struct cr_books *books, const struct cr_hash *account);

#endif
