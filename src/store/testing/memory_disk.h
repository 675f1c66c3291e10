/* SPDX-License-Identifier: Apache-2.0 */
/* memory_disk.h: a disk in memory behind the table of files.h, for tests and the simulator.
 *
 * It tells apart what a reader sees from what the device holds. A write changes only the first,
 * sector by sector, until a sync. A failed sync loses some sectors for good, although readers still
 * see them, until cr_files_settle. Names are durable after a sync of their folder. In a crash every
 * unsynced sector has reached the device or not, and a prefix of the unsynced name changes
 * survives.
 *
 * Thread rule: any thread may use the table. The other functions need a disk that nobody uses.
 * Running out of memory ends the program: the product does not use this disk. */
#ifndef CR_STORE_TESTING_MEMORY_DISK_H
#define CR_STORE_TESTING_MEMORY_DISK_H

#include <stdatomic.h>

#include "base/prng.h"
#include "store/files.h"

enum { CR_SECTOR_BYTES = 512 }; /* written whole or not at all */

struct cr_memory_disk;

/* Set by tests. Zero: no fault. */
struct cr_disk_faults {
    _Atomic uint64_t calls; /* modifying calls so far */
    uint64_t fail_at;       /* this call fails with `error`; a write is left half done */
    int error;
    _Atomic bool hit;    /* that failure has happened */
    bool is_choppy;      /* reads and writes are short and interrupted */
    bool ignores_syncs;  /* syncs succeed without an effect */
    uint64_t bytes_max;  /* size of the disk; 0: no limit */
    uint64_t names_max;  /* its files and folders, in the place of inodes; 0: no limit */
    uint64_t call_us;    /* the clock advances by this much on each reading */
    void (*after)(void); /* called after each call that has changed something, or NULL */
};

/* An empty working directory: no path begins with '/'. */
struct cr_memory_disk *cr_memory_disk_new(void);
/* Copies the files. The copy has no open files and no faults. */
struct cr_memory_disk *cr_memory_disk_copy(struct cr_memory_disk *disk);
void cr_memory_disk_free(struct cr_memory_disk *disk); /* NULL is allowed */
const struct cr_files *cr_memory_disk_files(struct cr_memory_disk *disk);
struct cr_disk_faults *cr_memory_disk_faults(struct cr_memory_disk *disk);
uint64_t cr_memory_disk_bytes(const struct cr_memory_disk *disk); /* of all files */
uint32_t cr_memory_disk_names(const struct cr_memory_disk *disk); /* files and folders */
/* The path of an open folder, until it is renamed. NULL: it is a file. */
const char *cr_memory_disk_folder(const struct cr_memory_disk *disk, int file);

/* Removes a folder and its files durably, as an operator would. Nothing of it may be open. */
void cr_memory_disk_remove_folder(struct cr_memory_disk *disk, const char *path);
/* Changes one bit of a file, as readers see it. */
void cr_memory_disk_flip(struct cr_memory_disk *disk, const char *path, uint64_t bit);
/* The same in a random file. False: it has drawn an empty one. */
bool cr_memory_disk_flip_any(struct cr_memory_disk *disk, struct cr_prng *prng);

/* The process ends: its files are closed, and keep what was written. */
void cr_memory_disk_kill(struct cr_memory_disk *disk);
/* The power fails. */
void cr_memory_disk_crash(struct cr_memory_disk *disk, struct cr_prng *prng);

#endif
