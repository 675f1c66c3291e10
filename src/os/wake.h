/* SPDX-License-Identifier: Apache-2.0 */
/* wake.h: wakes the main loop, which polls an eventfd, from any other thread. */
#ifndef CR_OS_WAKE_H
#define CR_OS_WAKE_H

#include <stdint.h>
#include <unistd.h>

static inline void cr_wake(int event_fd)
{
    const uint64_t one = 1;
    if (write(event_fd, &one, sizeof one) < 0) return; /* counter full: the loop wakes anyway */
}

#endif
