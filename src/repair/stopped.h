/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.h: the locks by which a command keeps a node from running, and the records of what its
 * key has signed. Functions print their failure and return the exit code. */
#ifndef CR_REPAIR_STOPPED_H
#define CR_REPAIR_STOPPED_H

#include "cli/cli.h"
#include "store/keys/guard.h"

struct cr_stopped {
    int guard_lock, data_lock;     /* -1: there is none */
    struct cr_guard *guard;        /* NULL: there is none that can be used */
    struct cr_guard_record record; /* likewise zeros */
    enum cr_err guard_err;         /* CR_ERR_CORRUPT; CR_ERR_MISMATCH: it is of another key */
};
#define CR_STOPPED_NONE ((struct cr_stopped){.guard_lock = -1, .data_lock = -1})

/* It refuses a running node. Unlock also after a failure. */
int cr_stopped_lock(const struct cr_config *config, struct cr_stopped *out);
/* A guard that is missing, damaged or of another key is no failure. */
int cr_stopped_open_guard(const struct cr_config *config, const struct cr_public_key *key,
                          struct cr_stopped *stopped);
void cr_stopped_unlock(struct cr_stopped *stopped);

/* Renames NAME in the home folder to NAME.forgotten-N. */
int cr_stopped_set_aside(const struct cr_config *config, const char *name);
/* Removes keys/NAME, and keeps a copy as NAME.forgotten-N; `kept` has
 * CR_PATH_BYTES_MAX bytes for its path. A copy of a guard never counts as the newest one. */
int cr_stopped_forget(const struct cr_config *config, const char *name, char *kept);

#endif
