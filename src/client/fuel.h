/* SPDX-License-Identifier: Apache-2.0 */
/* fuel.h: finds the fuel for operations whose JSON leaves it out, by a dry run at a node.
 *
 * `amounts` is a JSON list with a number for each such operation. The functions that return JSON
 * return NULL when memory has run out. */
#ifndef CR_CLIENT_FUEL_H
#define CR_CLIENT_FUEL_H

#include "client/ask.h"
#include "ledger/quote.h"
#include "json/tx_file.h"

enum { CR_QUOTE_PATH_BYTES = 80 + 3 * CR_RULE_OPS_MAX };

bool cr_fuel_is_missing(const struct cr_tx_file *file);
/* The amounts after a dry run with this trace but without a quote (older.h). With NULL, the amounts
 * for a dry run: equal shares of the maximum. */
json_t *cr_fuel_choose(const struct cr_tx_file *file, const json_t *trace);
/* The list of the operations, with `amounts` filled in. With NULL they are 0. */
json_t *cr_fuel_add(const struct cr_tx_file *file, const json_t *amounts);

/* The operations without fuel, for a cr_quote_order. */
uint32_t cr_fuel_open(const struct cr_tx_file *file);
/* The request for a dry run of a signed part, which a node cannot submit. It borrows that and
 * `path`. For a transaction that will be signed, use prepare.h. */
struct cr_question cr_quote_question(const uint8_t *signed_part, size_t count,
                                     const struct cr_quote_order *order,
                                     char path[CR_QUOTE_PATH_BYTES]);

#endif
