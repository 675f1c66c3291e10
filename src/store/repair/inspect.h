/* SPDX-License-Identifier: Apache-2.0 */
/* inspect.h: reads all files of a node that does not run, and names those that are damaged. It
 * changes nothing. A torn end of the log or of `epochs` is not reported: a start cuts it off
 * without loss. */
#ifndef CR_STORE_REPAIR_INSPECT_H
#define CR_STORE_REPAIR_INSPECT_H

#include "crypto/hash.h"
#include "store/repair/parts.h"
#include "store/state/patches.h"

enum cr_damage {
    CR_DAMAGE_LOG,
    CR_DAMAGE_STATE,
    CR_DAMAGE_ENTRIES, /* or pages, which another copy could repair in place. Only with `patches` */
    CR_DAMAGE_SNAPSHOT,
    CR_DAMAGE_SAVE, /* the newest one, while the one before it can take its place */
    CR_DAMAGE_INDEX,
    CR_DAMAGE_PIECE,
    CR_DAMAGE_IDS,
    CR_DAMAGE_CERTIFICATES,
};

struct cr_inspection {
    const struct cr_files *io;
    const char *data;
    struct cr_hash genesis_id;
    uint64_t durable; /* by the guard, the log had this many records */
    bool is_log_only, is_state_only;
    struct cr_state_patches
        *patches; /* receives those that it finds, in place of damage; or NULL */
    void *context;
    /* `name` is below `data`. The file may be missing. */
    void (*found)(void *context, enum cr_damage damage, const char *name);
};

/* CR_ERR_MISMATCH: the log is of another chain. No error is about damage. */
CR_MUST_CHECK enum cr_err cr_inspect(const struct cr_inspection *inspection,
                                     struct cr_store_failure *failure);

#endif
