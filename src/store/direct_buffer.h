/* SPDX-License-Identifier: Apache-2.0 */
/* direct_buffer.h: memory that is aligned for direct I/O, for buffers that come and go with a file.
 *
 * The aligned_alloc of glibc 2.36 looks for more bytes than it keeps, so a block that it has freed
 * is too small for the next such call. The heap then collects many unused buffers. */
#ifndef CR_STORE_DIRECT_BUFFER_H
#define CR_STORE_DIRECT_BUFFER_H

#include "store/files.h"

/* NULL: out of memory. */
void *cr_direct_buffer_new(size_t bytes);
void cr_direct_buffer_free(void *buffer); /* NULL is allowed */

#endif
