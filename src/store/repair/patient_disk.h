/* SPDX-License-Identifier: Apache-2.0 */
/* patient_disk.h: a read-only view of a disk, for readers whose verdict decides about data.
 *
 * It repeats a call that fails as damage would, because such an error may pass. It remembers the
 * errors that stay, because many readers cannot tell a failed read from wrong bytes. */
#ifndef CR_STORE_REPAIR_PATIENT_DISK_H
#define CR_STORE_REPAIR_PATIENT_DISK_H

#include "store/files.h"

/* It must not be moved after cr_patient_disk_init. */
struct cr_patient_disk {
    struct cr_files io; /* only open, close, size, read, status, list and forget */
    const struct cr_files *disk;
    int obstacle;   /* an errno that says nothing about a file; 0: there was none */
    int unreadable; /* an errno such as EIO that has come at each attempt; likewise */
};

void cr_patient_disk_init(struct cr_patient_disk *out, const struct cr_files *disk);

#endif
