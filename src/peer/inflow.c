/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/inflow.h"

#define SECOND_US UINT64_C(1000000)
#define UNUSED_US (10 * SECOND_US) /* then the window ends */
#define RISE_US   (SECOND_US / 10)

/* Bytes in a second, if an earlier rate held for `memory_us`, and then `bytes` took `passed_us`. */
static uint64_t average(uint64_t rate, uint64_t memory_us, uint64_t bytes, uint64_t passed_us)
{
    return (rate * memory_us + bytes * SECOND_US) / (memory_us + passed_us);
}

void cr_inflow_update(struct cr_inflow *inflow, const struct cr_inflow_figures *figures,
                      uint64_t now_us)
{
    const uint64_t bytes = figures->final_bytes_total - inflow->final_bytes_total;
    const uint64_t passed_us = now_us - inflow->updated_us, before = inflow->bytes_per_s;
    inflow->bytes_per_s = average(before, SECOND_US, bytes, passed_us);
    /* Otherwise the first window would be measured by the quiet time before a sudden load. */
    if (inflow->window_bytes == 0)
        inflow->bytes_per_s =
            cr_max(inflow->bytes_per_s, average(before, RISE_US, bytes, passed_us));
    if (figures->refused_total > inflow->refused_total)
        inflow->refused_us = inflow->needed_us = now_us;
    if (figures->oldest_us > figures->target_us) inflow->needed_us = now_us;
    inflow->updated_us = now_us;
    inflow->final_bytes_total = figures->final_bytes_total;
    inflow->refused_total = figures->refused_total;

    const bool is_needed = inflow->needed_us != 0 && now_us - inflow->needed_us < UNUSED_US;
    const uint64_t window_bytes = inflow->bytes_per_s * figures->target_us / SECOND_US;
    inflow->window_bytes = is_needed ? cr_max(window_bytes, CR_INFLOW_WINDOW_BYTES_MIN) : 0;
}
