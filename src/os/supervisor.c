/* SPDX-License-Identifier: Apache-2.0 */
#include "os/supervisor.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { PERIOD_US = 2 * 1000 * 1000 };

static uint64_t due_us;
static bool is_watched;

static bool tell(const char *text)
{
    const char *name = getenv("NOTIFY_SOCKET");
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (!name || strlen(name) >= sizeof to.sun_path) return false;
    memcpy(to.sun_path, name, strlen(name) + 1);
    if (name[0] == '@') to.sun_path[0] = 0; /* an abstract one */
    const socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(name));
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return false;
    const bool is_sent = sendto(fd, text, strlen(text), 0, (const struct sockaddr *)&to, bytes) > 0;
    (void)close(fd);
    return is_sent;
}

void cr_supervisor_turn(uint64_t now_us)
{
    if (now_us < due_us) return;
    const char *limit = getenv("WATCHDOG_USEC");
    char ready[64];
    (void)snprintf(ready, sizeof ready, "READY=1\nWATCHDOG_USEC=%.20s", limit ? limit : "0");
    is_watched |= tell(is_watched ? "WATCHDOG=1" : ready);
    due_us = now_us + PERIOD_US;
}

void cr_supervisor_pause(void)
{
    (void)tell("WATCHDOG_USEC=0");
    is_watched = false;
}

void cr_supervisor_show(const char *status)
{
    char text[128];
    (void)snprintf(text, sizeof text, "STATUS=%.100s", status);
    (void)tell(text);
}

bool cr_supervisor_wants_stop(void)
{
    sigset_t waiting;
    if (sigpending(&waiting) != 0) return false;
    return sigismember(&waiting, SIGTERM) == 1 || sigismember(&waiting, SIGINT) == 1;
}
