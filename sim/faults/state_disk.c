/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/state_disk.h"

#include <errno.h>

#include "cluster.h"
#include "faults/fault_coverage.h"

enum way { KILL = 0, POWER, FAILED_CALL, IGNORED_SYNCS, FLIP, FULL, WAYS };

enum {
    EXECUTIONS_PER_FAULT = 4,
    CALLS_MAX = 24, /* a save or an open makes about so many */
    ROOM_BYTES_MAX = 16 * 1024,
};

static struct cr_state_disk *current;

static void count_call(void)
{
    struct cr_state_disk *disk = current;
    if (disk->calls_left == 0 || --disk->calls_left > 0) return;
    cr_act(CR_FAULT_STATE, disk->loses_power ? POWER : KILL);
    cr_state_disk_freeze(disk);
    cr_sim_node_crash_soon(disk->node, disk->loses_power ? CR_CRASH_POWER : CR_CRASH_KILLED,
                           disk->node->sim->now_us + CR_SIM_TRAP_DOWN_US);
}

static void arm_fault(struct cr_state_disk *disk, enum way way)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(disk->files);
    const uint64_t call = 1 + cr_prng_below(&disk->prng, CALLS_MAX);
    switch (way) {
    case KILL:
    case POWER:
        disk->calls_left = call;
        disk->loses_power = way == POWER;
        faults->after = count_call;
        return;
    case FAILED_CALL:
        faults->fail_at = faults->calls + call;
        faults->error = EIO;
        return;
    case IGNORED_SYNCS: faults->ignores_syncs = disk->may_be_damaged = true; break;
    case FLIP:
        if (!cr_memory_disk_flip_any(disk->files, &disk->prng)) return;
        disk->may_be_damaged = true;
        break;
    case FULL:
        faults->bytes_max =
            cr_memory_disk_bytes(disk->files) + 1 + cr_prng_below(&disk->prng, ROOM_BYTES_MAX);
        disk->may_refuse = true;
        break;
    case WAYS: CR_UNREACHABLE();
    }
    cr_act(CR_FAULT_STATE, way);
}

void cr_state_disk_begin(struct cr_state_disk *disk, bool opening)
{
    const struct cr_sim *sim = disk->node->sim;
    current = disk;
    if (sim->now_us >= sim->plan.faults_until_us) return;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (!sim->active[i] || entry->fault != CR_FAULT_STATE || entry->node != disk->node->self)
            continue;
        if (opening || cr_prng_below(&disk->prng, EXECUTIONS_PER_FAULT) == 0)
            arm_fault(disk, (enum way)(entry->value % WAYS));
    }
}

void cr_state_disk_end(struct cr_state_disk *disk)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(disk->files);
    if (faults->hit) { /* a sync that fails loses sectors */
        cr_act(CR_FAULT_STATE, FAILED_CALL);
        disk->may_refuse = disk->may_be_damaged = true;
    }
    *faults = (struct cr_disk_faults){0};
}

void cr_state_disk_freeze(struct cr_state_disk *disk)
{
    if (!disk->at_end) disk->at_end = cr_memory_disk_copy(disk->files);
}

void cr_state_disk_crash(struct cr_state_disk *disk, bool power_lost)
{
    cr_memory_disk_free(disk->files);
    disk->files = disk->at_end;
    disk->at_end = NULL;
    disk->may_refuse = false;
    if (power_lost) cr_memory_disk_crash(disk->files, &disk->prng);
}
