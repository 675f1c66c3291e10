/* SPDX-License-Identifier: Apache-2.0 */
/* listener.h: the thread that serves the routes on one port. Each port has its own, so a flood on a
 * public port does not reach the health checks on the loopback. */
#ifndef CR_API_SERVER_LISTENER_H
#define CR_API_SERVER_LISTENER_H

#include "api/request.h"
#include "http/server.h"

struct cr_api_listener {
    struct cr_api *api;
    struct cr_loop loop;
    struct cr_http_server *http;
    uint32_t waiting[CR_WORK_QUEUES]; /* requests, also those whose clients have gone */
    uint16_t waiting_of[CR_WORK_QUEUES][CR_HTTP_HOSTS]; /* the same, by client */
    struct cr_watch wake;                               /* an eventfd */
    _Atomic(struct cr_request *) resumed;               /* newest first */
    _Atomic bool stopping;
    bool is_started;
    pthread_t thread;
};

/* Its owner then puts a socket on `loop` that gives connections to `http`, and starts it. NULL: out
 * of memory or descriptors. */
struct cr_api_listener *cr_api_listener_new(struct cr_api *api, enum cr_http_protocol protocol);
CR_MUST_CHECK bool cr_api_listener_start(struct cr_api_listener *listener, const char *thread_name);
/* All suspended requests must be resumed by now. They get their answers, the connections close, and
 * the thread ends. The owner then closes its socket and frees the listener. NULL is allowed. */
void cr_api_listener_stop(struct cr_api_listener *listener);
void cr_api_listener_free(struct cr_api_listener *listener);

#endif
