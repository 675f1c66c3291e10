/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/inflow.h"

#define SECOND_US UINT64_C(1000000)
#define UNUSED_US (10 * SECOND_US) /* then the window ends */

void cr_inflow_update(struct cr_inflow *inflow, const struct cr_inflow_figures *figures,
                      uint64_t now_us)
{
    const uint64_t bytes = figures->final_bytes_total - inflow->final_bytes_total;
    inflow->bytes_per_s =
        (inflow->bytes_per_s + bytes) * SECOND_US / (SECOND_US + now_us - inflow->updated_us);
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
