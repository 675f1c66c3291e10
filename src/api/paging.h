/* SPDX-License-Identifier: Apache-2.0 */
/* paging.h: the page of a list, which a route fills in as many turns as it needs.
 *
 * Clients compare the pages of several nodes, so the end of a page must not depend on the speed of
 * a node. But other requests wait for the same thread. So the route yields after each turn, and
 * goes on from its cursor, for the same commit. The items are kept as text, which is much smaller
 * than a tree of JSON values. The request owns its paging. */
#ifndef CR_API_PAGING_H
#define CR_API_PAGING_H

#include "api/request.h"

enum {
    CR_PAGE_SKIPPED_MAX = 100 * 1000,
    /* On a busy machine a whole turn can pass while the thread waits for a processor. */
    CR_TURN_STEPS_MIN = 16,
    /* Clients give up after 5 s. A page that differs from others is better than none at all. */
    CR_PAGE_US_MAX = 3 * 1000 * 1000,
};

struct cr_paging {
    uint64_t limit, count; /* of items */
    uint64_t skipped;      /* routes add what they pass over, if that is equal at all nodes */
    bool is_paused;        /* the turn has ended before the page */
    bool has_failed;       /* out of memory */
    bool hashes_values;    /* a route sets it: items get value_sha256 in place of value */
    uint32_t steps;        /* of this turn */
    uint64_t turn_end_us, end_us;
    uint64_t commit;
    char *text; /* the items, with commas between them */
    size_t bytes, bytes_max;
    size_t cursor_bytes;
    uint8_t cursor[];
};

/* Call it in each turn, before the first snapshot. From the second turn on it restores `cursor`,
 * and the commit of the answer. False: out of memory. */
CR_MUST_CHECK bool cr_paging_begin(struct cr_request *request, uint64_t limit, void *cursor,
                                   size_t cursor_bytes);
void cr_paging_free(struct cr_request *request);
/* Gives the turn its whole time again, after it has waited for the index. */
void cr_paging_begin_turn(struct cr_paging *paging);

/* Takes `item`. */
void cr_paging_add(struct cr_paging *paging, json_t *item);
bool cr_paging_is_full(const struct cr_paging *paging);
/* Counts one step, such as an item that was added or skipped. False: the page or the turn ends. */
bool cr_paging_step(struct cr_paging *paging);

/* True: the page goes on in another turn, and the route returns CR_SERVED at once. */
CR_MUST_CHECK bool cr_paging_yield(struct cr_request *request, const void *cursor);
/* Takes `frame`, and answers with it. Its member `name` is an empty list, which gets the items. */
enum cr_served cr_paging_answer(struct cr_request *request, const char *name, json_t *frame);

#endif
