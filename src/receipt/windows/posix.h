/* SPDX-License-Identifier: Apache-2.0 */
/* posix.h: what creto-verify uses of POSIX, where Windows has none or does not take UTF-8.
 * tools/windows includes this file before each source file of Creto. */
#ifndef CR_RECEIPT_WINDOWS_POSIX_H
#define CR_RECEIPT_WINDOWS_POSIX_H

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int cr_windows_main(int count, char **words);
/* Opens a file for reading, without translating line ends. */
FILE *cr_windows_fopen(const char *path, const char *mode);
/* The result is never freed. */
char *cr_windows_getenv(const char *name);

#define main                            cr_windows_main
#define fopen                           cr_windows_fopen
#define getenv                          cr_windows_getenv
#define aligned_alloc(alignment, bytes) _aligned_malloc(bytes, alignment)
#define readlink(path, out, bytes)      (-1) /* only `creto` sets a current context */

#endif
