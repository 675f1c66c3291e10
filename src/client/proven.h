/* SPDX-License-Identifier: Apache-2.0 */
/* proven.h: outcomes, records and balances that come from a verified receipt, not from the word of
 * nodes (docs/spec/answers.md, Receipts). proven.c also has cr_ask, which decides on that. */
#ifndef CR_CLIENT_PROVEN_H
#define CR_CLIENT_PROVEN_H

#include "client/ask.h"

/* Fetches and verifies the receipt of a transaction. NULL: out of memory. */
struct cr_call *cr_proven_fetch_outcome(struct cr_client *client, const struct cr_hash *id,
                                        const struct cr_trust *trust);
/* What the receipt of such a call proves, in a node's JSON. NULL: the call has none. */
json_t *cr_proven_outcome(const struct cr_call *fetch);
/* Why it has none. */
const char *cr_proven_error(const struct cr_call *fetch);

#endif
