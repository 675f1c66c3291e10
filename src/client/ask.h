/* SPDX-License-Identifier: Apache-2.0 */
/* ask.h: reads. Nodes are asked until rule.h has an end. If none has a useful answer, the call has
 * the failure that says most (docs/reference/client-rules.md). */
#ifndef CR_CLIENT_ASK_H
#define CR_CLIENT_ASK_H

#include "client/call.h"

struct cr_question {
    struct cr_http_request request; /* is copied */
    uint32_t timeout_ms;            /* 0: that of each attempt */
    bool needs_ready;               /* a status is useful only if its node is ready */
    bool is_dated;                  /* the nodes must agree on reply.height, too */
    bool compares_two;              /* a client with two URLs acts as with `agree` */
    bool is_raw;                    /* for cr_read: the answer is not JSON */
    bool is_pinned;                 /* only `node` is asked */
    uint32_t node;
};
bool cr_ask_path_ok(const char *path);
/* NULL: out of memory. */
struct cr_call *cr_ask(struct cr_client *client, const struct cr_question *question);

/* The status of a node that is ready. The other nodes confirm only the terms of a transaction. */
extern const struct cr_question cr_status_question;

#endif
