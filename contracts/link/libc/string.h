/* SPDX-License-Identifier: Apache-2.0 */
/* string.h: all of the C library that the pure code of the node needs in a contract. */
#ifndef LINK_STRING_H
#define LINK_STRING_H

#include <stddef.h>

#define memcpy  __builtin_memcpy
#define memmove __builtin_memmove
#define memset  __builtin_memset

int memcmp(const void *a, const void *b, size_t count);

#endif
