/* SPDX-License-Identifier: Apache-2.0 */
/* ask.h: reads. Any node may be slow, behind or down, so they are asked in turn until one has a
 * useful answer. If none has, the call has that of a stale node with a warning, or the failure that
 * says most (docs/reference/client-rules.md). */
#ifndef CR_CLIENT_ASK_H
#define CR_CLIENT_ASK_H

#include "client/call.h"

struct cr_question {
    struct cr_http_request request; /* is copied */
    uint32_t timeout_ms;            /* 0: that of each attempt */
    bool needs_ready;               /* a status is useful only if its node is ready */
    bool needs_second; /* two nodes must agree even without `agree`, if the client has two */
    bool is_raw;       /* for cr_read: the answer is not JSON */
    bool is_pinned;    /* only `node` is asked */
    uint32_t node;
};
bool cr_ask_path_ok(const char *path);
/* NULL: out of memory. */
struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question);

/* The status of the first node that is ready; with `agree`, one that no liar has chosen. */
extern const struct cr_question cr_status_question;

#endif
