/* SPDX-License-Identifier: Apache-2.0 */
#include "signers.h"

#include "kernel.h"
#include "sockets.h"

/* A node calls its signer away after one second, and gives up a request after five. */
static uint64_t draw_absence_us(void)
{
    return cr_draw(cr_draw(2) == 0 ? 7 * CR_SECOND : CR_SECOND);
}

/* No call fails with EIO: the disk would tear the record, which is damage and needs a person. */
void cr_signers_cause_fault(struct cr_machine *node)
{
    struct cr_machine *signer = node->signer;
    cr_world.counts.signer_faults++;
    switch (cr_draw(6)) {
    case 0:
        cr_machine_crash(signer, false);
        signer->down_until_us = cr_world.now_us + draw_absence_us();
        break;
    case 1:
        cr_world_note(signer->number, "--- stopped");
        if (signer->process) cr_kernel_terminate(signer->process);
        signer->down_until_us = cr_world.now_us + draw_absence_us();
        break;
    case 2:
        cr_world_note(signer->number, "--- stalled");
        cr_sockets_stall(node->number, draw_absence_us());
        break;
    case 3:
        cr_world_note(signer->number, "--- the disk is full");
        cr_memory_disk_faults(signer->disk)->bytes_max = cr_memory_disk_bytes(signer->disk);
        signer->may_refuse = true;
        break;
    default: signer->calls_left = 1 + cr_draw(20);
    }
}

void cr_signers_end_faults(struct cr_machine *node)
{
    cr_memory_disk_faults(node->signer->disk)->bytes_max = 0;
    node->signer->calls_left = 0;
}
