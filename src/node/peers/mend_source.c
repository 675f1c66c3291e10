/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/mend_source.h"

#include <stdlib.h>

#include "node/node_internal.h"
#include "os/clock.h"
#include "os/thread.h"
#include "os/wake.h"
#include "store/state/mend.h"

#define OWN_ID (UINT32_C(1) << 31) /* the backfiller counts its requests from 1 */

enum {
    TURN_US = 2000 * 1000, /* after that the main loop is waiting for us, or is this thread */
    ANSWER_US = 3000 * 1000,
    PEERS_US = 10 * 1000 * 1000, /* for peers that are not connected yet */
    PAUSE_US = 100 * 1000,
};

struct cr_mend_source {
    const struct cr_node *node;
    uint32_t owed[CR_VALIDATORS_MAX]; /* answers; main loop only */
    _Atomic bool has_request;         /* spares the main loop the lock */

    struct cr_thread thread; /* it is never started. Its lock protects the members below */
    uint32_t id;
    uint64_t number;
    uint8_t request[CR_MEND_REQUEST_BYTES];
    struct cr_authors asked;
    uint32_t peer;   /* that was asked last; CR_VALIDATORS_MAX: no further one is connected */
    bool has_absent; /* members that have not been asked */
    uint8_t *answer; /* NULL: it has not come */
    size_t answer_bytes;
};

/* ---- the thread that asks. These have the lock ---- */

static bool wait_until(struct cr_mend_source *s, uint64_t until_us)
{
    return !s->thread.stopping && cr_thread_wait_until(&s->thread, until_us);
}

/* False: the main loop has not taken the request. */
static bool ask_next(struct cr_mend_source *s)
{
    const uint64_t begin_us = cr_now_us();
    s->id = (s->id + 1) | OWN_ID;
    s->has_request = true;
    cr_wake(s->node->wake_fd);
    while (s->has_request && wait_until(s, begin_us + TURN_US)) {
    }
    if (atomic_exchange(&s->has_request, false)) return false;
    const uint64_t wait_us = s->peer < CR_VALIDATORS_MAX ? ANSWER_US : s->has_absent ? PAUSE_US : 0;
    while (!s->answer && wait_until(s, begin_us + wait_us)) {
    }
    return !s->thread.stopping;
}

static bool ask(void *context, uint64_t number, const uint8_t request[CR_MEND_REQUEST_BYTES],
                bool (*accepts)(void *argument, struct cr_reader answer), void *argument)
{
    struct cr_mend_source *s = context;
    const uint64_t until_us = cr_now_us() + PEERS_US;
    bool is_accepted = false;
    cr_thread_lock(&s->thread);
    s->number = number;
    memcpy(s->request, request, sizeof s->request);
    s->asked = (struct cr_authors){0};
    while (!is_accepted && ask_next(s)) {
        is_accepted = s->answer && accepts(argument, cr_reader_of(s->answer, s->answer_bytes));
        free(s->answer);
        s->answer = NULL;
        if (s->peer == CR_VALIDATORS_MAX && (!s->has_absent || cr_now_us() >= until_us)) break;
    }
    s->peer = CR_VALIDATORS_MAX; /* a late answer is dropped */
    cr_thread_unlock(&s->thread);
    return is_accepted;
}

/* ---- the main loop ---- */

struct cr_mend_source *cr_mend_source_start(const struct cr_node *node)
{
    struct cr_mend_source *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->node = node;
    s->peer = CR_VALIDATORS_MAX;
    cr_thread_init(&s->thread);
    cr_mend_use_peers(node->db, (struct cr_mend_peers){s, ask});
    return s;
}

void cr_mend_source_stop(struct cr_mend_source *s)
{
    if (!s) return;
    cr_thread_stop(&s->thread);
    cr_mend_use_peers(s->node->db, (struct cr_mend_peers){0});
    cr_thread_deinit(&s->thread);
    free(s->answer);
    free(s);
}

static void send_request(struct cr_mend_source *s)
{
    uint8_t frame[CR_STATE_HEAD_BYTES + sizeof s->request];
    struct cr_writer out = cr_writer_of(frame, sizeof frame);
    const struct cr_state_message message = {
        .type = CR_STATE_GET, .what = CR_STATE_HISTORY, .id = s->id, .number = s->number};
    cr_state_message_begin(&out, &message);
    cr_write_bytes(&out, s->request, sizeof s->request);
    cr_authors_add(&s->asked, s->peer);
    struct cr_net_block *block = cr_net_block_copy(frame, out.position);
    if (!block) return;
    (void)!cr_net_send(s->node->net, s->peer, CR_NET_SYNC, block); /* else the request times out */
    cr_net_block_give(block);
    s->owed[s->peer]++;
}

void cr_mend_source_send(struct cr_mend_source *s)
{
    if (!s || !s->has_request) return;
    const struct cr_host_view *view = s->node->view;
    cr_thread_lock(&s->thread);
    if (atomic_exchange(&s->has_request, false)) {
        s->has_absent = false;
        s->peer = CR_VALIDATORS_MAX;
        for (uint32_t seat = CR_VALIDATORS_MAX; seat-- > 0;) {
            if (seat == view->self || cr_authors_has(&s->asked, seat)) continue;
            if (cr_authors_has(&view->up, seat)) s->peer = seat;
            s->has_absent |= cr_authors_has(&view->committee.members, seat);
        }
        if (s->peer < CR_VALIDATORS_MAX) send_request(s);
    }
    cr_thread_wake(&s->thread);
    cr_thread_unlock(&s->thread);
}

bool cr_mend_source_take(struct cr_mend_source *s, uint32_t peer,
                         const struct cr_state_message *answer)
{
    if (!s || !(answer->id & OWN_ID) || s->owed[peer] == 0) return false;
    s->owed[peer]--;
    cr_thread_lock(&s->thread);
    if (peer == s->peer && answer->id == s->id && !s->answer) {
        s->answer_bytes = answer->body.count;
        s->answer = malloc(s->answer_bytes + 1);
        if (s->answer) memcpy(s->answer, answer->body.bytes, s->answer_bytes);
        cr_thread_wake(&s->thread);
    }
    cr_thread_unlock(&s->thread);
    return true;
}
