/* SPDX-License-Identifier: Apache-2.0 */
/* fuel.h: finds the fuel for operations whose JSON leaves it out, by a dry run at a node.
 *
 * `amounts` is a JSON list with a number for each such operation. The functions that return JSON
 * return NULL when memory has run out. */
#ifndef CR_CLIENT_FUEL_H
#define CR_CLIENT_FUEL_H

#include "client/ask.h"
#include "json/tx_file.h"

enum { CR_FUEL_LEAST = 200 * 1000 }; /* that is chosen, unless many operations share the maximum */

bool cr_fuel_is_missing(const struct cr_tx_file *file);
/* Twice what each operation has used in the dry run with this trace, because the state may change
 * until it executes. With NULL, the amounts for that dry run: equal shares of the maximum. */
json_t *cr_fuel_choose(const struct cr_tx_file *file, const json_t *trace);
/* The list of the operations, with `amounts` filled in. With NULL they are 0. */
json_t *cr_fuel_add(const struct cr_tx_file *file, const json_t *amounts);

/* Makes the request for a dry run of the operations. `builder` is begun; the question borrows its
 * bytes. The transaction has no signature, so the node cannot submit it. */
CR_MUST_CHECK enum cr_err cr_fuel_question(const struct cr_tx_file *file,
                                           const struct cr_public_key *signer,
                                           struct cr_tx_builder *builder, struct cr_question *out,
                                           char why[CR_WHY_BYTES]);

#endif
