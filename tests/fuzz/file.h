/* SPDX-License-Identifier: Apache-2.0 */
/* file.h: the input of a fuzz target as a file, for decoders that take a path. */
#ifndef CR_FUZZ_FILE_H
#define CR_FUZZ_FILE_H

#include "fuzz.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"

struct fuzz_file {
    int fd; /* 0: none yet */
    char path[32];
};

/* Fills an in-memory file of mode 0600 with these bytes. Returns its path. */
static inline const char *fuzz_file_set(struct fuzz_file *file, const uint8_t *bytes, size_t count)
{
    if (file->fd == 0) {
        file->fd = memfd_create("fuzz", MFD_CLOEXEC);
        CR_ASSERT(file->fd > 0 && fchmod(file->fd, 0600) == 0);
        (void)snprintf(file->path, sizeof file->path, "/proc/self/fd/%d", file->fd); /* fits */
    }
    CR_ASSERT(ftruncate(file->fd, 0) == 0);
    CR_ASSERT(pwrite(file->fd, bytes, count, 0) == (ssize_t)count);
    return file->path;
}

/* A stream for what commands print. */
static inline FILE *fuzz_nowhere(void)
{
    static FILE *nowhere;
    if (!nowhere) nowhere = fopen("/dev/null", "we");
    CR_ASSERT(nowhere != NULL);
    return nowhere;
}

static char fuzz_folder[64], fuzz_link[128];

static inline void fuzz_folder_remove(void)
{
    (void)unlink(fuzz_link); /* may already have been removed */
    (void)rmdir(fuzz_folder);
}

/* Returns a folder that holds the file as `name` and is removed at exit. One folder per target. */
static inline const char *fuzz_folder_with(const struct fuzz_file *file, const char *name)
{
    if (fuzz_folder[0] != 0) return fuzz_folder;
    (void)snprintf(fuzz_folder, sizeof fuzz_folder, "/tmp/creto-fuzz.XXXXXX"); /* fits */
    CR_ASSERT(mkdtemp(fuzz_folder) != NULL);
    (void)snprintf(fuzz_link, sizeof fuzz_link, "%s/%s", fuzz_folder, name); /* fits */
    CR_ASSERT(symlink(file->path, fuzz_link) == 0 && atexit(fuzz_folder_remove) == 0);
    return fuzz_folder;
}

#endif
