/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/shortage.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "os/machine.h"
#include "store/state/state_on.h"
#include "verify/workers.h"

const char *const cr_data_folders[] = {"", "/state", "/log", "/index", "/history"};

static void keep_worst(struct cr_shortage *worst, enum cr_space level, uint64_t left,
                       uint64_t total, const char *unit, const char *path)
{
    if (level <= worst->level) return;
    CR_ASSERT(total > 0 && left <= total);
    worst->level = level;
    worst->used_bps = 10000 - left * 10000 / total;
    (void)snprintf(worst->text, sizeof worst->text,
                   "%" PRIu64 " of %" PRIu64 " %s are free on the disk of %.200s", left, total,
                   unit, path);
}

static void measure_folder(struct cr_shortage *worst, const char *path, bool has_keys)
{
    struct statvfs disk;
    if (statvfs(path, &disk) != 0) return;
    const uint64_t bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
    const uint64_t left = (uint64_t)disk.f_bavail * disk.f_frsize;
    keep_worst(worst, cr_space_of_inodes(disk.f_favail, disk.f_files), disk.f_favail, disk.f_files,
               "inodes", path);
    if (has_keys && bytes > 0 && cr_space_of(left, bytes) == CR_SPACE_NONE)
        keep_worst(worst, CR_SPACE_SHORT, left, bytes, "bytes", path);
}

struct cr_shortage cr_shortage_find(const struct cr_config *config)
{
    struct cr_shortage worst = {0};
    for (uint32_t i = 0; i < CR_COUNT_OF(cr_data_folders); i++) {
        char path[CR_PATH_BYTES_MAX + 32];
        (void)snprintf(path, sizeof path, "%s%s", config->data, cr_data_folders[i]);
        measure_folder(&worst, path, false);
    }
    measure_folder(&worst, config->keys, true);
    return worst;
}

/* Measured under `ulimit -v`. A worker reserves a stack of 8 MiB, which counts twice because the
 * tree of the state takes half of the free addresses. The allocator takes a share, too. */
static uint64_t address_mib_min(const struct cr_config *config)
{
    const uint64_t workers = cr_workers_count(config->workers, cr_machine_cores());
    return 1000 + 24 * workers;
}

struct cr_memory_plan cr_shortage_of_memory(const struct cr_config *config)
{
    const uint64_t least = UINT64_C(448) << 20; /* what the kernel leaves of 512 MB */
    const uint64_t address_mib = address_mib_min(config);
    struct cr_memory_plan plan = {.bytes = cr_machine_memory_bytes(),
                                  .budget_bytes = cr_state_memory_budget(config->memory_bytes)};
    plan.is_short = plan.bytes < least || plan.budget_bytes > plan.bytes / 2;
    if (plan.bytes < least) {
        (void)snprintf(plan.advice, sizeof plan.advice,
                       "under load the node may be killed; give it 512 MB of memory or more");
    } else if (plan.is_short) {
        (void)snprintf(plan.advice, sizeof plan.advice,
                       "the node may be killed as its state grows; lower storage.memory_bytes to "
                       "half of the memory or less");
    } else if (cr_machine_address_bytes() >> 20 < address_mib) {
        (void)snprintf(plan.advice, sizeof plan.advice,
                       "the node may fail to start, because it reserves more memory than it uses; "
                       "raise 'ulimit -v' and 'ulimit -d' (LimitAS, LimitDATA) to %" PRIu64
                       " KiB or more",
                       address_mib << 10);
    }
    return plan;
}
