/* SPDX-License-Identifier: Apache-2.0 */
/* causes.h: checks that the movements of a line of an export follow from its proven transaction:
 * fees and bonds are recomputed, and a payout needs its operation (docs/spec/exports.md). */
#ifndef CR_AUDIT_CAUSES_H
#define CR_AUDIT_CAUSES_H

#include "audit/signers.h"
#include "audit/tariffs.h"
#include "json/value.h"

struct cr_books_line {
    const struct cr_tx *tx; /* NULL: the end of an epoch */
    const uint8_t *results;
    uint32_t algs; /* the set of those with which its sender can have signed */
    uint32_t count;
    struct cr_movement movements[CR_MOVEMENTS_MAX];
    bool is_recomputed[CR_MOVEMENTS_MAX]; /* cr_causes_check sets those that must be exactly so */
};

/* `first_protocol` is that of the genesis. It narrows `tariffs` if it succeeds. */
CR_MUST_CHECK bool cr_causes_check(struct cr_books_line *line, struct cr_tariffs *tariffs,
                                   uint32_t first_protocol, char why[CR_JSON_WHY_BYTES]);
/* Whether the execution of a proposal can follow this line. */
bool cr_causes_may_execute(const struct cr_books_line *line);

#endif
