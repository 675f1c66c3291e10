/* SPDX-License-Identifier: Apache-2.0 */
/* old_keys.h: destroys the keys that rotations have replaced, and the copies that interrupted
 * commands have left. The node may run. Failures stay in the job. */
#ifndef CR_REPAIR_OLD_KEYS_H
#define CR_REPAIR_OLD_KEYS_H

#include "repair/job.h"

enum cr_old_key_fate {
    CR_OLD_KEY_DESTROYED,  /* a file; without `applies`, it would be */
    CR_OLD_KEYS_DISPLACED, /* a folder that stays: a restore has put its keys aside */
    CR_OLD_KEYS_UNUSED,    /* a folder that stays: its rotation was given up */
};

struct cr_old_keys_order {
    bool applies;
    bool takes_displaced; /* also the two kinds of folders above */
    bool is_signer_lost;  /* also files that refer to a signer */
    void *context;
    void (*found)(void *context, enum cr_old_key_fate fate, const char *path);
};

void cr_old_keys_destroy(struct cr_repair_job *job, const struct cr_old_keys_order *order);

#endif
