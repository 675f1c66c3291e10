/* SPDX-License-Identifier: Apache-2.0 */
/* space.h: how much space a disk has left, as a level. */
#ifndef CR_NODE_UPKEEP_SPACE_H
#define CR_NODE_UPKEEP_SPACE_H

#include "base/base.h"

enum cr_space {
    CR_SPACE_AMPLE = 0,
    CR_SPACE_LOW,     /* the node warns each hour */
    CR_SPACE_SHORT,   /* it warns each minute */
    CR_SPACE_REFUSES, /* it refuses clients' transactions */
    CR_SPACE_NONE,    /* it ends */
};

/* The most free bytes with which a disk of this size has this level. */
uint64_t cr_space_limit(enum cr_space space, uint64_t total_bytes);
enum cr_space cr_space_of(uint64_t free_bytes, uint64_t total_bytes);
/* At most CR_SPACE_SHORT. A file system without a limit reports a total of 0. */
enum cr_space cr_space_of_inodes(uint64_t free_inodes, uint64_t total_inodes);

struct cr_space_warning {
    enum cr_space space;
    uint64_t us;
};
/* Whether to warn about this level now. *last: the last warning, updated if so. */
bool cr_space_is_due(struct cr_space_warning *last, enum cr_space space, uint64_t now_us);

#endif
