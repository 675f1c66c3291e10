/* SPDX-License-Identifier: Apache-2.0 */
#include "os/loop.h"

#include <limits.h>
#include <unistd.h>

#include "os/clock.h"

/* ---- timers ---- */

/* Both are roots. */
static struct cr_timer *meld(struct cr_timer *a, struct cr_timer *b)
{
    if (!a || !b) return a ? a : b;
    struct cr_timer *root = b->at_us < a->at_us ? b : a, *child = root == a ? b : a;
    child->above = root;
    child->next = root->child;
    if (child->next) child->next->above = child;
    root->child = child;
    return root;
}

static struct cr_timer *pop_sibling(struct cr_timer **list)
{
    struct cr_timer *first = *list;
    if (!first) return NULL;
    *list = first->next;
    first->next = first->above = NULL;
    return first;
}

static struct cr_timer *meld_siblings(struct cr_timer *list)
{
    struct cr_timer *pairs = NULL, *root = NULL;
    while (list) {
        struct cr_timer *first = pop_sibling(&list);
        struct cr_timer *pair = meld(first, pop_sibling(&list));
        pair->next = pairs;
        pairs = pair;
    }
    while (pairs)
        root = meld(root, pop_sibling(&pairs));
    return root;
}

void cr_timer_stop(struct cr_loop *loop, struct cr_timer *timer)
{
    if (timer->at_us == 0) return;
    if (!timer->above)
        loop->timers = NULL;
    else if (timer->above->child == timer)
        timer->above->child = timer->next;
    else
        timer->above->next = timer->next;
    if (timer->next) timer->next->above = timer->above;
    loop->timers = meld(loop->timers, meld_siblings(timer->child));
    *timer = (struct cr_timer){.fire = timer->fire, .context = timer->context};
}

void cr_timer_set(struct cr_loop *loop, struct cr_timer *timer, uint64_t at_us)
{
    at_us = cr_max(at_us, CR_TIMER_SOON);
    if (timer->at_us == at_us) return;
    cr_timer_stop(loop, timer);
    timer->at_us = at_us;
    loop->timers = meld(loop->timers, timer);
}

uint64_t cr_loop_deadline_us(const struct cr_loop *loop)
{
    return loop->timers ? loop->timers->at_us : UINT64_MAX;
}

/* ---- descriptors ---- */

bool cr_watch_set(struct cr_loop *loop, struct cr_watch *watch, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = watch};
    CR_ASSERT(events != 0);
    if (events == watch->events) return true;
    if (epoll_ctl(loop->fd, watch->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, watch->fd, &event) != 0)
        return false;
    watch->events = events;
    return true;
}

void cr_watch_stop(struct cr_loop *loop, struct cr_watch *watch)
{
    if (watch->events == 0) return;
    (void)epoll_ctl(loop->fd, EPOLL_CTL_DEL, watch->fd, NULL); /* it is registered */
    watch->events = 0;
    for (int i = 0; i < loop->ready_count; i++)
        if (loop->ready[i].data.ptr == watch) loop->ready[i].data.ptr = NULL;
}

/* ---- the loop ---- */

bool cr_loop_open(struct cr_loop *loop)
{
    *loop = (struct cr_loop){.fd = epoll_create1(EPOLL_CLOEXEC), .now_us = cr_now_us()};
    return loop->fd >= 0;
}

void cr_loop_close(struct cr_loop *loop)
{
    if (loop->fd >= 0) close(loop->fd);
    loop->fd = -1;
}

void cr_loop_turn(struct cr_loop *loop, uint64_t until_us)
{
    const uint64_t now_us = cr_now_us(), wake_us = cr_min(until_us, cr_loop_deadline_us(loop));
    const int wait_ms = wake_us <= now_us ? 0 : (int)cr_min((wake_us - now_us) / 1000 + 1, INT_MAX);
    loop->ready_count = epoll_wait(loop->fd, loop->ready, CR_COUNT_OF(loop->ready), wait_ms);
    loop->now_us = cr_now_us();
    for (int i = 0; i < loop->ready_count; i++) {
        const struct cr_watch *watch = loop->ready[i].data.ptr;
        if (watch) watch->ready(watch->context, loop->ready[i].events);
    }
    loop->ready_count = 0;
    while (loop->timers && loop->timers->at_us <= loop->now_us) {
        struct cr_timer *timer = loop->timers;
        cr_timer_stop(loop, timer);
        timer->fire(timer->context);
    }
}
