/* SPDX-License-Identifier: Apache-2.0 */
#include "api/server/clients.h"

#include <sys/ioctl.h>
#include <sys/socket.h>

static void append(struct cr_clients *clients, struct cr_api_client *client,
                   enum cr_api_client_state state)
{
    client->state = state;
    client->newer = NULL;
    client->older = clients->lists[state].newest;
    if (client->older)
        client->older->newer = client;
    else
        clients->lists[state].oldest = client;
    clients->lists[state].newest = client;
    if (state == CR_CLIENT_WAITING) clients->waiting++;
}

static void take_out(struct cr_clients *clients, struct cr_api_client *client)
{
    const enum cr_api_client_state state = client->state;
    if (client->older)
        client->older->newer = client->newer;
    else
        clients->lists[state].oldest = client->newer;
    if (client->newer)
        client->newer->older = client->older;
    else
        clients->lists[state].newest = client->older;
    if (state == CR_CLIENT_WAITING) clients->waiting--;
}

/* Whether the client has sent bytes that the server has not read yet. */
static bool has_sent(const struct cr_api_client *client)
{
    int bytes = 0;
    return ioctl(client->fd, FIONREAD, &bytes) == 0 && bytes > 0;
}

/* Shuts down one idle connection. The server then sees it closed and removes it. */
static void close_one(struct cr_clients *clients)
{
    for (uint32_t state = 0; state < CR_CLIENT_WAITING; state++) {
        struct cr_api_client *client = clients->lists[state].oldest;
        while (client && has_sent(client))
            client = client->newer;
        if (!client) continue;
        shutdown(client->fd, SHUT_RDWR);
        /* So that the next call picks another. */
        cr_clients_move(clients, client, CR_CLIENT_SENDING);
        return;
    }
}

void cr_clients_add(struct cr_clients *clients, struct cr_api_client *client, int fd)
{
    if (clients->count >= clients->max) close_one(clients);
    clients->count++;
    client->fd = fd;
    append(clients, client, CR_CLIENT_NEW);
}

void cr_clients_remove(struct cr_clients *clients, struct cr_api_client *client)
{
    take_out(clients, client);
    clients->count--;
}

bool cr_clients_wait(struct cr_clients *clients, struct cr_api_client *client)
{
    if (client->state == CR_CLIENT_WAITING) return true;
    if (clients->waiting >= clients->max - clients->max / 4) return false;
    cr_clients_move(clients, client, CR_CLIENT_WAITING);
    return true;
}

void cr_clients_move(struct cr_clients *clients, struct cr_api_client *client,
                     enum cr_api_client_state state)
{
    take_out(clients, client);
    append(clients, client, state);
}
