/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/shortage.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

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

const char *cr_shortage_of_memory(uint64_t bytes, uint64_t budget_bytes)
{
    const uint64_t least = UINT64_C(448) << 20; /* what the kernel leaves of 512 MB */
    if (bytes < least) return "under load the node may be killed; give it 512 MB of memory or more";
    if (budget_bytes <= bytes / 2) return NULL;
    return "the node may be killed as its state grows; lower storage.memory_bytes to half of the "
           "memory or less";
}
