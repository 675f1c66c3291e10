/* SPDX-License-Identifier: Apache-2.0 */
/* disk.h: durable changes of a disk in memory from outside, by an operator or a fault. */
#ifndef CR_SIM_NODES_DISK_H
#define CR_SIM_NODES_DISK_H

#include <jansson.h>

#include "store/testing/memory_disk.h"

struct cr_contents {
    uint8_t *bytes; /* owned; NULL: there is no such file */
    size_t count;
};

struct cr_contents cr_disk_read(struct cr_memory_disk *disk, const char *path);
/* Replaces the contents in place, or makes the file and its folders. */
void cr_disk_write(struct cr_memory_disk *disk, const char *path, const void *bytes, size_t count);
bool cr_disk_has(struct cr_memory_disk *disk, const char *path);
/* The paths of all files that match an extended pattern of fnmatch. The caller owns the array. */
json_t *cr_disk_find(struct cr_memory_disk *disk, const char *pattern);
void cr_disk_copy(struct cr_memory_disk *from, struct cr_memory_disk *to, const char *pattern);

#endif
