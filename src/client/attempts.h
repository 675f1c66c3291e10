/* SPDX-License-Identifier: Apache-2.0 */
/* attempts.h: sends one request to several nodes. Each attempt has a thread of its own, so a slow
 * name server, node or network delays no other attempt. */
#ifndef CR_CLIENT_ATTEMPTS_H
#define CR_CLIENT_ATTEMPTS_H

#include "client/client.h"

struct cr_attempts;

/* The result of one attempt. */
struct cr_attempt {
    uint32_t node;          /* index in the list of URLs */
    enum cr_err err;        /* of cr_http_call */
    int status;             /* HTTP status; 0: no answer */
    json_t *answer;         /* owned by the caller; NULL: no JSON */
    uint32_t retry_after_s; /* 0: the node gives none */
    char text[256];         /* why there is no answer */
};

/* Copies the request. `urls` is borrowed and must outlive the attempts. NULL: out of memory. */
struct cr_attempts *cr_attempts_new(struct cr_urls *urls, const struct cr_http_request *request);
/* Sends the request to a node. The node may wait up to `wait_seconds` for the outcome before it
 * answers. */
void cr_attempts_begin(struct cr_attempts *attempts, uint32_t node, uint32_t wait_seconds);
/* Returns the next result. False: no attempt has ended by `until_us` (cr_now_us). */
bool cr_attempts_next(struct cr_attempts *attempts, uint64_t until_us, struct cr_attempt *out);
/* Does not wait for attempts that are still running; their results are dropped. */
void cr_attempts_free(struct cr_attempts *attempts);

#endif
