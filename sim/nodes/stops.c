/* SPDX-License-Identifier: Apache-2.0 */
#include "stops.h"

#include "advice.h"
#include "network.h"
#include "payers.h"

void cr_stops_run(void)
{
    struct cr_machine *machine = cr_machine(0);
    CR_ASSERT(cr_world.machines == 3);
    /* The node then commits with a vertex of its own that is still on its way. */
    cr_network_delay(0, cr_draw(100 * CR_MS));
    for (uint32_t i = 1 + cr_draw(3); i > 0; i--)
        (void)cr_payers_pay_at(0);
    if (cr_draw(2) == 0) cr_threads_sleep(cr_draw(300 * CR_MS));
    const bool crashes = cr_draw(2) == 0;
    if (crashes) cr_machine_crash(machine, false);
    cr_machine_stop(machine);
    cr_network_delay(0, 0);
    machine->may_be_damaged = true;
    cr_memory_disk_remove_folder(machine->disk, "data");
    cr_machine_start(machine);

    const uint64_t end_us = cr_world.now_us + 120 * CR_SECOND;
    while (!cr_advice_attend() || !cr_payers_pay_at(0)) {
        if (cr_world.now_us > end_us) cr_world_fail("STUCK: %s", cr_advice_complaint());
        cr_threads_sleep(500 * CR_MS);
    }
    if (cr_advice.lost_txs > 0)
        cr_world_fail("LOST: a recovery gives up %u transactions", cr_advice.lost_txs);
    if (!crashes && cr_advice.effort > CR_EFFORT_COMMAND)
        cr_world_fail("ADVICE: a clean stop has led to a recovery");
}
