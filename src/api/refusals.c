/* SPDX-License-Identifier: Apache-2.0 */
#include "api/refusals.h"

#include <inttypes.h>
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

void cr_refusals_print(struct cr_refusals *refusals, struct cr_text *out)
{
    cr_text_print(out, "# HELP creto_api_refused_total Answers that are problems, by their type.\n"
                       "# TYPE creto_api_refused_total counter\n");
    for (size_t i = 0; i < CR_COUNT_OF(refusals->items); i++) {
        struct cr_refusal *item = &refusals->items[i];
        const char *label = atomic_load(&item->label);
        if (!label) return;
        cr_text_print(out, "creto_api_refused_total{reason=\"%s\"} %" PRIu64 "\n", label,
                      atomic_load_explicit(&item->count, memory_order_relaxed));
    }
}
