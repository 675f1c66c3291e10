/* SPDX-License-Identifier: Apache-2.0 */
/* inject.c: a preload library that gives `creto start --home FOLDER` faults, without root. Each
 * lasts while its file is in the folder:
 *
 *   sync-ms    each sync takes so much longer; with 0 there is none, so the real disk has no effect
 *   free-mib   so much is free on a disk of 100 GiB
 *   cut-ports  datagrams to these ports are lost
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { TEXT_BYTES = 256 };

static int folder = -1;

__attribute__((constructor)) static void open_folder(int count, char **words)
{
    if (count > 3 && strcmp(words[1], "start") == 0) folder = open(words[3], O_PATH | O_CLOEXEC);
}

static bool read_fault(const char *name, char text[TEXT_BYTES])
{
    const int fd = openat(folder, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    const ssize_t count = read(fd, text, TEXT_BYTES - 1);
    close(fd);
    if (count > 0) text[count] = 0;
    return count > 0;
}

int fdatasync(int fd)
{
    char text[TEXT_BYTES];
    if (read_fault("sync-ms", text)) {
        if (text[0] == '0') return 0;
        usleep(1000 * (useconds_t)strtoul(text, NULL, 10));
    }
    return (int)syscall(SYS_fdatasync, fd);
}

int statvfs(const char *path, struct statvfs *out)
{
    int (*real)(const char *, struct statvfs *);
    char text[TEXT_BYTES];
    *(void **)&real = dlsym(RTLD_NEXT, "statvfs");
    if (!read_fault("free-mib", text)) return real(path, out);
    *out = (struct statvfs){
        .f_frsize = 1 << 20, .f_blocks = 102400, .f_bavail = strtoul(text, NULL, 10)};
    return 0;
}

static bool is_cut(const struct msghdr *message)
{
    const struct sockaddr_in *to = message->msg_name; /* IPv6 has its port at the same place */
    char text[TEXT_BYTES], *at = text;
    if (!to || !read_fault("cut-ports", text)) return false;
    for (unsigned long port = strtoul(at, &at, 10); port != 0; port = strtoul(at, &at, 10))
        if (port == ntohs(to->sin_port)) return true;
    return false;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    return is_cut(message) ? (ssize_t)message->msg_iov[0].iov_len
                           : syscall(SYS_sendmsg, fd, message, flags);
}

/* The node sends all of them to one peer. */
int sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
    return is_cut(&messages->msg_hdr) ? (int)count
                                      : (int)syscall(SYS_sendmmsg, fd, messages, count, flags);
}
