/* SPDX-License-Identifier: Apache-2.0 */
/* refusals.h: counts the answers that are problems, by their type. Begins as all zeros; any thread
 * may use it. */
#ifndef CR_API_REFUSALS_H
#define CR_API_REFUSALS_H

#include <stdatomic.h>

#include "api/api.h"

struct cr_refusals {
    /* Every result is a type, and the interface has fewer than 32 of its own. */
    struct cr_refusal {
        _Atomic(const char *) label;
        _Atomic uint64_t count;
    } items[CR_RESULTS_END + 32];
};

/* `label` is static. */
void cr_refusals_count(struct cr_refusals *refusals, const char *label);
void cr_refusals_print(struct cr_refusals *refusals, struct cr_text *out);

#endif
