/* SPDX-License-Identifier: Apache-2.0 */
/* page_time.h: when the page of a list ends early, so that other requests get their turn. */
#ifndef CR_API_PAGE_TIME_H
#define CR_API_PAGE_TIME_H

#include "api/request.h"
#include "os/clock.h"

/* On a busy machine a whole turn can pass while the thread waits for a processor. A page takes this
 * many steps in any case, or a client would need a request for each item. */
enum { CR_PAGE_STEPS_MIN = 16 };

struct cr_page_time {
    uint64_t end_us;
    uint32_t steps;
};

static inline struct cr_page_time cr_page_time_begin(void)
{
    return (struct cr_page_time){.end_us = cr_now_us() + CR_TURN_US};
}

/* Counts one step, such as an item that was added or skipped. False: the page ends here. */
static inline bool cr_page_time_step(struct cr_page_time *time)
{
    return ++time->steps < CR_PAGE_STEPS_MIN || cr_now_us() < time->end_us;
}

#endif
