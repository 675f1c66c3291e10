/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/pkcs11_pipe.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PROGRAM "creto-pkcs11"
enum { EXIT_MS = 1000 };

static int64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static bool find_beside_own_program(char path[PATH_MAX])
{
    const ssize_t count = readlink("/proc/self/exe", path, PATH_MAX - sizeof PROGRAM);
    char *slash = count > 0 ? memrchr(path, '/', (size_t)count) : NULL;
    if (!slash) return false;
    memcpy(slash + 1, PROGRAM, sizeof PROGRAM);
    return access(path, X_OK) == 0;
}

/* Returns 0 or an error number. The program gets a process group, so that a terminal's Ctrl-C does
 * not reach it, and so that its children can be killed with it. */
static int start_program(char *path, int fd, pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    sigemptyset(&none);
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    int error = posix_spawn_file_actions_adddup2(&files, fd, STDIN_FILENO);
    if (error == 0) error = posix_spawn_file_actions_adddup2(&files, fd, STDOUT_FILENO);
#if __GLIBC_PREREQ(2, 34) /* LMDB opens a gateway's journal without O_CLOEXEC. */
    if (error == 0) error = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
#endif
    if (error == 0)
        error = posix_spawnp(pid, path, &files, &attributes, (char *[]){path, NULL}, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
}

bool cr_pkcs11_pipe_open(struct cr_pkcs11_pipe *pipe, const char *program,
                         struct cr_pkcs11_answer *failure)
{
    char path[PATH_MAX];
    int ends[2]; /* of a socket, which can be written without the risk of SIGPIPE */
    pid_t pid = 0;
    CR_ASSERT(pipe->pid == 0);
    if (program[0] || !find_beside_own_program(path))
        (void)snprintf(path, sizeof path, "%s", program[0] ? program : PROGRAM);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return cr_pkcs11_fail(failure, CR_ERR_UNAVAILABLE, "cannot run %s: %s", path,
                              strerror(errno));
    const int error = start_program(path, ends[1], &pid);
    (void)close(ends[1]);
    if (error == 0) {
        *pipe = (struct cr_pkcs11_pipe){.pid = pid, .fd = ends[0]};
        return true;
    }
    (void)close(ends[0]);
    return cr_pkcs11_fail(
        failure, error == EAGAIN || error == ENOMEM ? CR_ERR_UNAVAILABLE : CR_ERR_CONFIG,
        "cannot run %s: %s%s", path, strerror(error),
        error == ENOENT && !program[0] ? "; install it beside this program or in PATH" : "");
}

/* The wait is bounded: a process that hangs in a driver does not even end when it is killed. */
static bool has_exited(pid_t pid, int64_t within_ms)
{
    const int64_t deadline_ms = now_ms() + within_ms;
    while (waitpid(pid, NULL, WNOHANG) == 0) {
        if (now_ms() >= deadline_ms) return false;
        (void)poll(NULL, 0, 1);
    }
    return true;
}

static void stop_program(struct cr_pkcs11_pipe *pipe, int64_t grace_ms)
{
    (void)close(pipe->fd);
    if (!has_exited(pipe->pid, grace_ms)) {
        (void)kill(-pipe->pid, SIGKILL);
        (void)has_exited(pipe->pid, EXIT_MS);
    }
    pipe->pid = 0;
}

void cr_pkcs11_pipe_close(struct cr_pkcs11_pipe *pipe)
{
    if (pipe->pid != 0) stop_program(pipe, EXIT_MS);
}

/* Returns 0, ETIMEDOUT, EPIPE, or EPROTO if the program has sent anything but one line. */
static int read_line(int fd, int64_t deadline_ms, char line[CR_PKCS11_LINE_BYTES])
{
    size_t count = 0;
    while (!memchr(line, '\n', count)) {
        if (count == CR_PKCS11_LINE_BYTES) return EPROTO;
        const int64_t left_ms = deadline_ms - now_ms();
        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, left_ms > 0 ? (int)left_ms : 0) ==
            0)
            return ETIMEDOUT;
        const ssize_t got = recv(fd, line + count, CR_PKCS11_LINE_BYTES - count, MSG_DONTWAIT);
        if (got > 0)
            count += (size_t)got;
        else if (got == 0 || (errno != EAGAIN && errno != EINTR))
            return EPIPE;
    }
    line[count - 1] = 0;
    return strcspn(line, "\n") == count - 1 ? 0 : EPROTO;
}

bool cr_pkcs11_pipe_ask(struct cr_pkcs11_pipe *pipe, const struct cr_pkcs11_request *request,
                        uint32_t timeout_ms, struct cr_pkcs11_answer *out)
{
    char line[CR_PKCS11_LINE_BYTES];
    CR_ASSERT(pipe->pid != 0);
    const size_t count = cr_pkcs11_request_encode(request, line);
    const bool is_sent = send(pipe->fd, line, count, MSG_NOSIGNAL | MSG_DONTWAIT) == (ssize_t)count;
    int error = is_sent ? read_line(pipe->fd, now_ms() + timeout_ms, line) : EPIPE;
    if (error == 0 && !cr_pkcs11_answer_decode(line, out)) error = EPROTO;
    explicit_bzero(line, sizeof line);
    pipe->has_timed_out = error == ETIMEDOUT;
    if (error == 0) return out->err == CR_OK;
    stop_program(pipe, 0);
    if (error == ETIMEDOUT) {
        return cr_pkcs11_fail(out, CR_ERR_UNAVAILABLE,
                              "the hardware module has not answered within %u ms", timeout_ms);
    }
    if (error == EPIPE)
        return cr_pkcs11_fail(out, CR_ERR_UNAVAILABLE,
                              "the program of the hardware module has crashed or exited");
    return cr_pkcs11_fail(out, CR_ERR_CRYPTO,
                          "the program of the hardware module does not follow docs/spec/pkcs11.md");
}
