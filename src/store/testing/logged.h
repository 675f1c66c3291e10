/* SPDX-License-Identifier: Apache-2.0 */
/* logged.h: collects the log lines of a test, instead of showing them. */
#ifndef CR_STORE_TESTING_LOGGED_H
#define CR_STORE_TESTING_LOGGED_H

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/base.h"

/* Returns the former standard error, for logged_end. */
static inline int logged_begin(void)
{
    const int former = dup(STDERR_FILENO), lines = memfd_create("log", 0);
    CR_ASSERT(former >= 0 && lines >= 0);
    (void)dup2(lines, STDERR_FILENO);
    (void)close(lines);
    return former;
}

/* Whether a line since logged_begin has `text`. */
static inline bool logged_end(int former, const char *text)
{
    char lines[4096] = {0};
    const ssize_t count = pread(STDERR_FILENO, lines, sizeof lines - 1, 0);
    (void)dup2(former, STDERR_FILENO);
    (void)close(former);
    return count > 0 && strstr(lines, text) != NULL;
}

#endif
