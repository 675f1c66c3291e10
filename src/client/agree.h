/* SPDX-License-Identifier: Apache-2.0 */
/* agree.h: counts the stake of the validators that report the same outcome of a transaction. */
#ifndef CR_CLIENT_AGREE_H
#define CR_CLIENT_AGREE_H

#include "base/authors.h"
#include "client/answers.h"
#include "client/pool.h"

/* All zero is empty. */
struct cr_claims {
    struct cr_authors seats; /* each counts once */
    struct cr_claim *first;
    bool compares_details; /* the time and the trace must be equal, too */
};

/* NULL: not yet. Else more than a third of the stake reports this outcome, so an honest validator
 * does: it returns the members that all of them have in common, borrowed. Without `agree`, `seat`
 * is the index of a node, and two are enough. */
json_t *cr_claims_add(struct cr_claims *claims, const struct cr_pool *pool, uint32_t seat,
                      enum cr_delivery delivery, const json_t *item);
void cr_claims_free(struct cr_claims *claims);

#endif
