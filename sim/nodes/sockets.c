/* SPDX-License-Identifier: Apache-2.0 */
#include "sockets.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "kernel.h"

enum { DELAY_US_MAX = 300, LONG_DELAY_US_MAX = 40 * 1000, LONG_DELAY_EVERY = 64 };

struct socket;

/* At a listener it is a connection that waits to be accepted. */
struct message {
    struct message *next;
    uint64_t due_us;
    struct socket *connection;
    size_t count;
    uint8_t bytes[];
};

struct socket {
    int fd; /* -1: it was not accepted yet */
    struct socket *peer;
    bool has_hung_up;
    struct message *first;
};

static struct socket *listeners[CR_MACHINES];
static uint64_t stalled_until_us[CR_MACHINES];

void cr_sockets_stall(uint32_t node, uint64_t for_us)
{
    stalled_until_us[node] = cr_world.now_us + for_us;
}

static int fail_with(int error)
{
    errno = error;
    return -1;
}

static uint32_t own_node(void)
{
    return cr_node_of(cr_threads_process()->machine);
}

/* ---- queues ---- */

static void show_events(const struct socket *socket)
{
    if (socket->fd < 0) return;
    if (socket->has_hung_up)
        cr_kernel_set_events(socket->fd, POLLIN | POLLHUP, 0);
    else
        cr_kernel_set_events(socket->fd, POLLIN, socket->first ? socket->first->due_us : CR_NEVER);
}

static struct message *add_message(struct socket *to, const void *bytes, size_t count)
{
    struct message *message = cr_world_take(sizeof *message + count), **link = &to->first;
    const uint64_t most_us = cr_draw(LONG_DELAY_EVERY) == 0 ? LONG_DELAY_US_MAX : DELAY_US_MAX;
    message->due_us = cr_max(cr_world.now_us, stalled_until_us[own_node()]) + cr_draw(most_us);
    message->count = count;
    memcpy(message->bytes, bytes, count);
    while (*link)
        link = &(*link)->next;
    *link = message;
    show_events(to);
    return message;
}

/* The caller frees it. NULL: none has arrived. */
static struct message *take_message(struct socket *socket)
{
    struct message *message = socket->first;
    if (!message || (message->due_us > cr_world.now_us && !socket->has_hung_up)) return NULL;
    socket->first = message->next;
    show_events(socket);
    return message;
}

/* ---- connections ---- */

static void hang_up(struct socket *socket)
{
    if (!socket->peer) return;
    socket->peer->peer = NULL;
    socket->peer->has_hung_up = true;
    show_events(socket->peer);
}

static void free_socket(void *context)
{
    struct socket *socket = context;
    hang_up(socket);
    for (uint32_t i = 0; i < CR_MACHINES; i++)
        if (listeners[i] == socket) listeners[i] = NULL;
    for (struct message *message; (message = socket->first) != NULL; free(message)) {
        socket->first = message->next;
        if (message->connection) free_socket(message->connection);
    }
    free(socket);
}

static int open_socket(int domain, int type, int protocol)
{
    struct socket *socket = cr_world_take(sizeof *socket);
    CR_ASSERT(domain == AF_UNIX && (type & ~SOCK_CLOEXEC) == (SOCK_SEQPACKET | SOCK_NONBLOCK));
    (void)protocol;
    return socket->fd = cr_kernel_open(socket, free_socket);
}
CR_REPLACE(socket, open_socket);

/* Commands look for the file to tell whether a signer runs. */
static int bind_socket(int fd, const struct sockaddr_un *address, socklen_t bytes)
{
    const int file =
        cr_files_open(&cr_files_system, CR_NO_FOLDER, address->sun_path, O_WRONLY | O_CREAT);
    (void)fd, (void)bytes;
    if (file >= 0) cr_files_close(&cr_files_system, file);
    return file >= 0 ? 0 : -1;
}
CR_REPLACE(bind, bind_socket);

static int listen_at(int fd, int backlog)
{
    (void)backlog;
    listeners[own_node()] = cr_kernel_object(fd);
    return 0;
}
CR_REPLACE(listen, listen_at);

static int connect_to(int fd, const struct sockaddr_un *address, socklen_t bytes)
{
    struct socket *socket = cr_kernel_object(fd), *listener = listeners[own_node()];
    (void)bytes;
    if (strcmp(address->sun_path, CR_SIGNER_PATH) != 0) return fail_with(ENOENT);
    if (!listener || cr_threads_process()->is_killed) return fail_with(ECONNREFUSED);
    socket->peer = cr_world_take(sizeof *socket);
    *socket->peer = (struct socket){.fd = -1, .peer = socket};
    add_message(listener, "", 0)->connection = socket->peer;
    return 0;
}
CR_REPLACE(connect, connect_to);

/* NOLINTNEXTLINE(readability-non-const-parameter): it has the type of accept4. */
static int accept_at(int fd, struct sockaddr *address, socklen_t *bytes, int flags)
{
    struct message *message = take_message(cr_kernel_object(fd));
    (void)address, (void)bytes, (void)flags;
    if (!message) return fail_with(EAGAIN);
    struct socket *socket = message->connection;
    free(message);
    socket->fd = cr_kernel_open(socket, free_socket);
    show_events(socket);
    return socket->fd;
}
CR_REPLACE(accept4, accept_at);

/* ---- messages ---- */

static ssize_t send_to_peer(int fd, const void *bytes, size_t count, int flags)
{
    const struct socket *socket = cr_kernel_object(fd);
    const struct cr_process *process = cr_threads_process();
    (void)flags;
    if (!socket->peer || process->is_killed) return fail_with(EPIPE);
    (void)add_message(socket->peer, bytes, count);
    cr_world.counts.signer_answers += process->machine >= CR_MACHINES;
    return (ssize_t)count;
}
CR_REPLACE(send, send_to_peer);

static ssize_t receive_parts(int fd, struct msghdr *header, int flags)
{
    struct socket *socket = cr_kernel_object(fd);
    struct message *message = take_message(socket);
    size_t done = 0;
    (void)flags;
    if (!message) return socket->has_hung_up ? 0 : fail_with(EAGAIN);
    for (size_t i = 0; i < header->msg_iovlen; i++) {
        const size_t count = cr_min(header->msg_iov[i].iov_len, message->count - done);
        memcpy(header->msg_iov[i].iov_base, message->bytes + done, count);
        done += count;
    }
    free(message);
    return (ssize_t)done;
}
CR_REPLACE(recvmsg, receive_parts);

static ssize_t receive_bytes(int fd, void *bytes, size_t count, int flags)
{
    struct iovec part = {bytes, count};
    return receive_parts(fd, &(struct msghdr){.msg_iov = &part, .msg_iovlen = 1}, flags);
}
CR_REPLACE(recv, receive_bytes);

/* What _FORTIFY_SOURCE may call in its place. */
static ssize_t receive_checked(int fd, void *bytes, size_t count, size_t room, int flags)
{
    CR_ASSERT(count <= room);
    return receive_bytes(fd, bytes, count, flags);
}
CR_REPLACE(__recv_chk, receive_checked);
