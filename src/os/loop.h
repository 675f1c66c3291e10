/* SPDX-License-Identifier: Apache-2.0 */
/* loop.h: an event loop of descriptors and timers, for one thread. It allocates nothing, and its
 * own descriptor can be polled by another loop. A callback may stop and free any watch or timer. */
#ifndef CR_OS_LOOP_H
#define CR_OS_LOOP_H

#include <sys/epoll.h>

#include "base/base.h"

/* The owner sets the first three members, and zeroes the rest. */
struct cr_watch {
    int fd;
    void (*ready)(void *context, uint32_t events); /* level-triggered */
    void *context;
    uint32_t events;
};

/* The owner sets the first two members, and zeroes the rest. */
struct cr_timer {
    void (*fire)(void *context);
    void *context;
    uint64_t at_us;                        /* 0: stopped */
    struct cr_timer *child, *next, *above; /* `above` is the parent or the previous sibling */
};

struct cr_loop {
    int fd;
    uint64_t now_us;         /* cr_now_us when the last wait ended */
    struct cr_timer *timers; /* a pairing heap */
    int ready_count;
    struct epoll_event ready[64];
};

CR_MUST_CHECK bool cr_loop_open(struct cr_loop *loop);
void cr_loop_close(struct cr_loop *loop);
/* Waits for an event, a timer or `until_us` (0: not at all; UINT64_MAX: without a limit). Then it
 * calls the watches that are ready, and after them the timers that are due. */
void cr_loop_turn(struct cr_loop *loop, uint64_t until_us);
/* The time of the first timer, or UINT64_MAX. */
uint64_t cr_loop_deadline_us(const struct cr_loop *loop);

/* Starts or changes a watch; `events` are those of epoll, and not 0. False: out of memory. */
CR_MUST_CHECK bool cr_watch_set(struct cr_loop *loop, struct cr_watch *watch, uint32_t events);
/* Call it before the descriptor is closed. The watch may be stopped already. */
void cr_watch_stop(struct cr_loop *loop, struct cr_watch *watch);

/* A timer with this time fires before the loop waits again. */
#define CR_TIMER_SOON UINT64_C(1)
/* Starts or moves a timer, which fires once. `at_us` is a time of cr_now_us. */
void cr_timer_set(struct cr_loop *loop, struct cr_timer *timer, uint64_t at_us);
void cr_timer_stop(struct cr_loop *loop, struct cr_timer *timer);

#endif
