/* SPDX-License-Identifier: Apache-2.0 */
/* shortage.h: what a node can run out of besides the space for its data: inodes on any of its
 * disks, and space beside its keys (docs/reference/storage.md). The node only warns about these,
 * because some file systems invent their count of inodes, and signing needs no free space. */
#ifndef CR_NODE_UPKEEP_SHORTAGE_H
#define CR_NODE_UPKEEP_SHORTAGE_H

#include "config/config.h"
#include "node/upkeep/space.h"

/* Below storage.path. Each may be a link to a disk of its own. */
extern const char *const cr_data_folders[5];

struct cr_shortage {
    enum cr_space level; /* at most CR_SPACE_SHORT */
    uint64_t used_bps;   /* of what is short, in 1/10,000; 0 if the level is ample */
    char text[300];      /* what is short, and where */
};

/* The worst one. Folders that cannot be measured are left out. */
struct cr_shortage cr_shortage_find(const struct cr_config *config);

struct cr_memory_plan {
    uint64_t bytes, budget_bytes; /* the memory of the process, and its budget for pages */
    char advice[200];             /* empty: the memory is enough */
    bool is_short;                /* false: the advice is only a precaution */
};
/* For a node with this configuration, under the limits of this process. */
struct cr_memory_plan cr_shortage_of_memory(const struct cr_config *config);

#endif
