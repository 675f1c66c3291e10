/* SPDX-License-Identifier: Apache-2.0 */
/* mounts.h: keeps a node from starting while one of its disks is not mounted
 * (docs/reference/storage.md).
 *
 * A bare mount point looks like a folder whose files were lost, which the node would fill again. So
 * each start lists the mount points of the node's folders in the file `mounts` of its home. A disk
 * that was replaced is mounted, and passes. /etc/fstab also names disks that no start has seen. */
#ifndef CR_NODE_MOUNTS_H
#define CR_NODE_MOUNTS_H

#include <sys/types.h>

#include "config/config.h"

/* False: a folder is behind a dangling link, or is bare and below a listed mount point that has no
 * disk. Changes nothing. */
CR_MUST_CHECK bool cr_mounts_check(const struct cr_config *config,
                                   struct cr_config_failure *failure);
/* The same without the links, for commands that report these themselves. */
CR_MUST_CHECK bool cr_mounts_check_listed(const struct cr_config *config,
                                          struct cr_config_failure *failure);
/* Renews the list, after the check has passed. It logs a failure. */
void cr_mounts_remember(const struct cr_config *config);
/* Whether the folder shows no file but a lock. It may be missing or unreadable, or have folders. */
bool cr_folder_is_bare(const char *path);

/* What is mounted at a path and above it, as far as the path exists. The count also grows if a
 * mount stays hidden from this process, as below the TemporaryFileSystem of a systemd service. */
struct cr_mounted {
    dev_t device;
    uint32_t count;
};
struct cr_mounted cr_mounted_at(const char *path);

#endif
