/* SPDX-License-Identifier: Apache-2.0 */
/* refusals.h: counts the answers that are problems, by their type. Begins as all zeros; any thread
 * may use it. */
#ifndef CR_API_REFUSALS_H
#define CR_API_REFUSALS_H

#include <stdatomic.h>

#include "api/api.h"

struct cr_refusals {
    struct cr_refusal {
        _Atomic(const char *) label;
        _Atomic uint64_t count;
    } items[CR_API_PROBLEMS_MAX];
};

/* `label` is static. */
void cr_refusals_count(struct cr_refusals *refusals, const char *label);
void cr_refusals_copy(struct cr_refusals *refusals, struct cr_api_figures *out);

#endif
