/* SPDX-License-Identifier: Apache-2.0 */
/* http.h: api/server/server.h without sockets. The thread of a client calls the routes of a node,
 * and waits for their answer. */
#ifndef CR_SIM_NODES_HTTP_H
#define CR_SIM_NODES_HTTP_H

#include <jansson.h>

#include "threads.h"

enum { CR_TARGET_BYTES = 400 };

struct cr_reply {
    uint32_t machine;
    char target[CR_TARGET_BYTES];
    unsigned status;   /* 0: there was no connection, or it broke */
    json_t *json;      /* owned; may be NULL */
    uint64_t executed; /* the node had executed this commit before the request */
};

/* Both replace the reply, which names the machine. */
void cr_http_get(struct cr_reply *reply, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Waits up to two seconds for the result. */
void cr_http_submit(struct cr_reply *reply, const json_t *tx);

bool cr_member_is(const json_t *object, const char *name, const char *text);
uint64_t cr_member_number(const json_t *object, const char *name); /* 0 if it is missing */

#endif
