/* SPDX-License-Identifier: Apache-2.0 */
/* new_file.h: writes a file that must not exist yet. It is in this layer for the sake of keys. */
#ifndef CR_CRYPTO_NEW_FILE_H
#define CR_CRYPTO_NEW_FILE_H

#include "base/base.h"

enum cr_readers {
    CR_READERS_OWNER = 0600, /* whatever the umask */
    CR_READERS_ALL = 0644,
};

/* Syncs the file and its folder. False: errno is set, and nothing was made. A crash leaves the
 * whole file or none; docs/reference/limits.md says what else it can leave on NFS or FAT. */
CR_MUST_CHECK bool cr_new_file(const char *path, const void *bytes, size_t count,
                               enum cr_readers readers);
/* The same for contents that need not fit into memory. The writer returns 0 or an error number. It
 * may be called a second time, with another file. */
typedef int cr_new_file_writer(void *context, int fd);
CR_MUST_CHECK bool cr_new_file_with(const char *path, cr_new_file_writer *write, void *context,
                                    enum cr_readers readers);

#endif
