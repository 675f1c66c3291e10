/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/crash.h"
#include "node/mounts.h"
#include "node/sandbox.h"
#include "node/signer/keyring.h"
#include "node/start_check.h"
#include "os/clock.h"
#include "os/exit.h"
#include "os/log_lines.h"
#include "os/report.h"
#include "os/supervisor.h"

enum { SIGNALS, LISTENER, WORKER, CLIENTS, WATCHED_MAX = CLIENTS + 16 };
enum { MOUNT_LOOK_MS = 1000, REPORT_EVERY_US = 1000 * 1000 };

struct process {
    struct cr_keyring ring;
    struct cr_token token;
    struct pollfd watched[WATCHED_MAX];
    nfds_t count;
    int bare_folder; /* the folder, if it had no key at the start; else -1 */
    uint32_t mounts; /* at and above the folder, at the start */
    uint64_t quiet_until_us;
    uint8_t request[CR_KEY_REQUEST_BYTES_MAX + 1];
};

static void report(const char *event, const struct cr_store_failure *failure)
{
    char quoted[900];
    cr_report(CR_LOG_LEVEL_ERROR, "signer", event, "text=%s",
              cr_report_quote(failure->text, quoted, sizeof quoted));
}

/* A node waits for room if it cannot go on without the answer. */
static enum cr_signer_verdict answer_request(struct process *p, size_t count,
                                             union cr_key_answer *out,
                                             struct cr_store_failure *failure)
{
    const enum cr_err err = cr_keyring_answer(&p->ring, p->request, count, out, failure);
    const bool is_awaited = p->request[0] == CR_KEY_VERTEX || p->request[0] == CR_KEY_LAST;
    failure->err = err;
    if (err == CR_OK || err == CR_ERR_BUSY) return CR_SIGNER_DONE;
    if (err != CR_ERR_NO_SPACE || !is_awaited) return CR_SIGNER_REFUSED;
    cr_store_fail(failure, err, "the disk of '%s' is full: free space or inodes there",
                  p->ring.folder);
    return CR_SIGNER_FULL;
}

/* False: the connection ends. A node that has left gets no signature: it would lose a round. */
static bool serve(struct process *p, const struct pollfd *client)
{
    struct cr_store_failure failure = {0};
    struct {
        uint8_t verdict;
        union cr_key_answer answer;
    } reply;
    if (client->revents != POLLIN) return client->revents == 0;
    const ssize_t count = recv(client->fd, p->request, sizeof p->request, 0);
    if (count <= 0) return false;
    size_t bytes = cr_key_answer_bytes((enum cr_key_use)p->request[0]);
    reply.verdict = (uint8_t)answer_request(p, (size_t)count, &reply.answer, &failure);
    if (reply.verdict != CR_SIGNER_DONE) {
        bytes = strlen(failure.text);
        memcpy(&reply.answer, failure.text, bytes);
    } else if (failure.err != CR_OK) {
        bytes = CR_SIGNER_AWAY_BYTES;
        memset(&reply.answer, 0, bytes);
        memcpy(&reply.answer, failure.text, strnlen(failure.text, bytes - 1));
    }
    if (failure.err != CR_OK && cr_now_us() >= p->quiet_until_us) {
        report(reply.verdict == CR_SIGNER_DONE ? "token-away" : "refused", &failure);
        p->quiet_until_us = cr_now_us() + REPORT_EVERY_US;
    }
    const bool is_sent = send(client->fd, &reply, 1 + bytes, MSG_NOSIGNAL) > 0;
    explicit_bzero(p->request, (size_t)count); /* both can have a seed */
    explicit_bzero(&reply, 1 + bytes);
    return is_sent;
}

/* A signer cannot tell its first start from a bare mount point. A disk that is mounted later hides
 * the socket, so the signer then takes its files back, and has to start again. Its service may
 * hide that disk from it, so an idle signer also counts the mounts. */
static bool has_left_mount_point(const struct process *p, bool is_idle)
{
    struct stat then, now;
    if (p->bare_folder < 0 || fstat(p->bare_folder, &then) != 0) return false;
    const bool is_covered = stat(p->ring.folder, &now) == 0 && now.st_dev != then.st_dev;
    if (!is_covered && !(is_idle && cr_mounted_at(p->ring.folder).count > p->mounts)) return false;
    (void)unlinkat(p->bare_folder, CR_SIGNER_SOCKET, 0);
    (void)unlinkat(p->bare_folder, "lock", 0);
    return true;
}

/* False: a disk was mounted on the folder. */
static bool serve_until_signal(struct process *p)
{
    while (p->watched[SIGNALS].revents == 0 && p->watched[WORKER].revents == 0) {
        const int ready = poll(p->watched, p->count, p->bare_folder < 0 ? -1 : MOUNT_LOOK_MS);
        if (has_left_mount_point(p, ready == 0)) return false;
        if (ready <= 0) continue;
        for (nfds_t i = p->count; i-- > CLIENTS;) {
            if (serve(p, &p->watched[i])) continue;
            (void)close(p->watched[i].fd);
            p->watched[i] = p->watched[--p->count];
        }
        if (!(p->watched[LISTENER].revents & POLLIN)) continue;
        if (p->count == WATCHED_MAX) (void)close(p->watched[--p->count].fd); /* it can come again */
        const int fd = accept4(p->watched[LISTENER].fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) p->watched[p->count++] = (struct pollfd){.fd = fd, .events = POLLIN};
    }
    return true;
}

static int open_signals(void)
{
    static const int ignored[] = {SIGHUP, SIGPIPE, SIGUSR1, SIGXFSZ};
    sigset_t signals;
    for (size_t i = 0; i < CR_COUNT_OF(ignored); i++)
        signal(ignored[i], SIG_IGN);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

/* The group of this process may connect. All that is opened here lasts as long as the process. */
static enum cr_err open_process(struct process *p, struct cr_store_failure *failure)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *folder = p->ring.folder, *path = address.sun_path;
    struct stat file;
    int lock;
    if (snprintf(address.sun_path, sizeof address.sun_path, "%s/" CR_SIGNER_SOCKET, folder) >=
        (int)sizeof address.sun_path)
        return cr_store_fail(failure, CR_ERR_CONFIG,
                             "the folder needs a path of at most 100 bytes");
    (void)umask(0007);
    if (mkdir(folder, 0710) == 0 ? !cr_files_sync_parent(&cr_files_system, folder)
                                 : errno != EEXIST)
        return cr_store_fail_errno(failure, "create", folder);
    if (stat(folder, &file) != 0 || file.st_uid != geteuid() || (file.st_mode & 0022) != 0) {
        return cr_store_fail(failure, CR_ERR_CONFIG,
                             "'%s' must belong to this user, who alone may write it (chmod 710)",
                             folder);
    }
    p->mounts = cr_mounted_at(folder).count;
    p->bare_folder = cr_folder_is_bare(folder) ? open(folder, O_PATH | O_CLOEXEC) : -1;
    if (cr_files_lock_file(&cr_files_system, folder, &lock, failure) != CR_OK) return failure->err;
    if (lstat(path, &file) == 0 && S_ISSOCK(file.st_mode)) (void)unlink(path);
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    p->watched[LISTENER] = (struct pollfd){.fd = fd, .events = POLLIN};
    p->watched[SIGNALS] = (struct pollfd){.fd = open_signals(), .events = POLLIN};
    p->count = CLIENTS;
    if (fd < 0 || p->watched[SIGNALS].fd < 0 ||
        bind(fd, (const struct sockaddr *)&address, sizeof address) != 0 || listen(fd, 16) != 0)
        return cr_store_fail_errno(failure, "listen at", path);
    return CR_OK;
}

/* It comes first, so that the worker has neither the lock nor the socket of the folder. */
static enum cr_err start_worker(struct process *p, struct cr_token_access *token,
                                struct cr_store_failure *failure)
{
    p->token.worker = token ? cr_token_worker_start(p->ring.folder, token) : -1;
    p->watched[WORKER] = (struct pollfd){.fd = p->token.worker}; /* only for a hang-up */
    p->ring.token = token ? &p->token : NULL;
    if (!token || p->token.worker >= 0) return CR_OK;
    return cr_store_fail_errno(failure, "start the token worker of", p->ring.folder);
}

/* True: a signal has ended it, and its records are synced. */
static bool run(struct process *p, struct cr_store_failure *failure)
{
    const char *folder = p->ring.folder;
    cr_report(CR_LOG_LEVEL_INFO, "signer", "started", "version=" CR_VERSION);
    cr_supervisor_turn(cr_now_us());
    if (!serve_until_signal(p))
        cr_store_fail(failure, CR_ERR_IO, "a disk was mounted at '%s': start again", folder);
    else if (!cr_keyring_close(&p->ring))
        cr_store_fail_errno(failure, "sync", folder);
    else if (p->watched[SIGNALS].revents == 0)
        cr_store_fail(failure, CR_ERR_UNAVAILABLE, "its token worker has exited: start again");
    else
        return true;
    return false;
}

int cr_signer_process_run(const char *folder, const char *passphrase, struct cr_token_access *token)
{
    struct process p = {0};
    struct cr_store_failure failure = {0};
    bool is_good = false;
    p.ring.folder = folder;
    p.ring.passphrase = passphrase;
    cr_crash_forbid_dumps();
    if (start_worker(&p, token, &failure) == CR_OK && open_process(&p, &failure) == CR_OK) {
        cr_log_lines_hold(); /* a thread that starts before the sandbox would stay outside it */
        cr_sandbox_enter(folder, folder);
        if (cr_log_lines_start(STDERR_FILENO))
            is_good = run(&p, &failure);
        else
            cr_store_fail(&failure, CR_ERR_FULL, "cannot start a thread");
    }
    if (!is_good) report("failed", &failure);
    cr_log_lines_flush();
    if (is_good) return CR_EXIT_OK;
    if (p.watched[WORKER].revents != 0) return CR_EXIT_FAILED;
    return failure.err == CR_ERR_CONFIG ? CR_EXIT_USAGE : (int)cr_start_exit_of(failure.err);
}
