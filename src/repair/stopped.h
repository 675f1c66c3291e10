/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.h: the locks by which a command keeps a node from running, and the records of what its
 * key has signed. Failures stay in the job. */
#ifndef CR_REPAIR_STOPPED_H
#define CR_REPAIR_STOPPED_H

#include "repair/job.h"
#include "store/keys/guard.h"

struct cr_stopped {
    int guard_lock, data_lock;     /* -1: there is none */
    struct cr_guard *guard;        /* NULL: there is none that can be used */
    struct cr_guard_record record; /* likewise zeros */
    enum cr_err guard_err;         /* CR_ERR_CORRUPT; CR_ERR_MISMATCH: it is of another key */
    struct cr_hash account;        /* of the key that cr_stopped_open_guard has got */
};
#define CR_STOPPED_NONE ((struct cr_stopped){.guard_lock = -1, .data_lock = -1})

/* CR_ERR_BUSY: the node runs. Unlock also after a failure. */
void cr_stopped_lock(struct cr_repair_job *job, struct cr_stopped *out);
/* A guard that is missing, damaged or of another key is no failure. */
void cr_stopped_open_guard(struct cr_repair_job *job, const struct cr_public_key *key,
                           struct cr_stopped *stopped);
/* Whether the guard alone says what the key has signed last, as after a clean stop. */
bool cr_stopped_is_exact(const struct cr_stopped *stopped);
void cr_stopped_unlock(const struct cr_repair_job *job, struct cr_stopped *stopped);

/* Renames a file to PATH.forgotten-N. */
void cr_stopped_set_aside(struct cr_repair_job *job, const char *path);
/* Removes the guard keys/NAME if there is one, and keeps a copy as NAME.forgotten-N: a copy never
 * counts as the newest guard. `kept` gets its path, and may be NULL. */
void cr_stopped_forget_guard(struct cr_repair_job *job, const char *name,
                             struct cr_repair_path *kept);
/* Tries keys/next/guard with this account, and returns the error of cr_guard_open.
 * CR_ERR_NOT_FOUND: there is none. The error does not end the job. */
enum cr_err cr_stopped_try_next_guard(struct cr_repair_job *job, const struct cr_hash *owner,
                                      struct cr_store_failure *failure);

#endif
