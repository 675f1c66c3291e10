/* SPDX-License-Identifier: Apache-2.0 */
/* clients.h: tracks open connections and evicts one when there are too many.
 *
 * At the limit, a new connection evicts the longest-idle one, preferring those that were already
 * answered. Connections that wait for an answer are never evicted, and may fill at most three
 * quarters of the slots. So a thousand idle or demanding clients cannot lock out a health check.
 * Only the server thread calls these functions. */
#ifndef CR_API_SERVER_CLIENTS_H
#define CR_API_SERVER_CLIENTS_H

#include "base/base.h"

/* In eviction order. */
enum cr_api_client_state {
    CR_CLIENT_ANSWERED = 0,
    CR_CLIENT_NEW,     /* has sent no whole request yet */
    CR_CLIENT_SENDING, /* its answer is being sent */
    CR_CLIENT_WAITING, /* waits for its answer: never evicted */
    CR_CLIENT_STATES,
};

struct cr_api_client {
    int fd;
    enum cr_api_client_state state;
    struct cr_api_client *older, *newer;
};

struct cr_clients {
    uint32_t max; /* set by the owner, at least 4 */
    uint32_t count, waiting;
    struct {
        struct cr_api_client *oldest, *newest;
    } lists[CR_CLIENT_STATES];
};

/* A new connection; may close another one. */
void cr_clients_add(struct cr_clients *clients, struct cr_api_client *client, int fd);
void cr_clients_remove(struct cr_clients *clients, struct cr_api_client *client);
/* False: too many wait already, and nothing has changed. */
CR_MUST_CHECK bool cr_clients_wait(struct cr_clients *clients, struct cr_api_client *client);
void cr_clients_move(struct cr_clients *clients, struct cr_api_client *client,
                     enum cr_api_client_state state);

#endif
