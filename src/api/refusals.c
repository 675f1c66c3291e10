/* SPDX-License-Identifier: Apache-2.0 */
#include "api/refusals.h"

#include <string.h>

void cr_refusals_count(struct cr_refusals *refusals, const char *label)
{
    for (size_t i = 0; i < CR_COUNT_OF(refusals->items); i++) {
        struct cr_refusal *item = &refusals->items[i];
        const char *found = NULL;
        if (!atomic_compare_exchange_strong(&item->label, &found, label) &&
            strcmp(found, label) != 0)
            continue;
        atomic_fetch_add_explicit(&item->count, 1, memory_order_relaxed);
        return;
    }
}

void cr_refusals_copy(struct cr_refusals *refusals, struct cr_api_figures *out)
{
    for (size_t i = 0; i < CR_COUNT_OF(refusals->items); i++) {
        struct cr_refusal *item = &refusals->items[i];
        out->refusals[i].label = atomic_load(&item->label);
        out->refusals[i].count = atomic_load_explicit(&item->count, memory_order_relaxed);
    }
}
