/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sandbox.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/landlock.h>
#include <sched.h>
#include <seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "config/config.h"
#include "os/report.h"

/* ---- files ---- */

#define FS(right) LANDLOCK_ACCESS_FS_##right
#define WRITING \
    (FS(WRITE_FILE) | FS(REMOVE_DIR) | FS(REMOVE_FILE) | FS(MAKE_DIR) | FS(MAKE_REG) | FS(REFER))
#define TRUNCATING (UINT64_C(1) << 14) /* from version 3 of Landlock on */

struct rules {
    int fd;
    uint64_t rights;
};

static void allow(struct rules rules, const char *folder, const char *name)
{
    char path[CR_PATH_BYTES_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    struct landlock_path_beneath_attr rule = {rules.rights, open(path, O_PATH | O_CLOEXEC)};
    if (rule.parent_fd < 0) return;
    if (syscall(SYS_landlock_add_rule, rules.fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) != 0) {
        rule.allowed_access &= FS(WRITE_FILE) | TRUNCATING; /* it is no folder */
        (void)syscall(SYS_landlock_add_rule, rules.fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    }
    (void)close(rule.parent_fd);
}

/* Each of its entries may be a link to another disk. */
static void allow_with_links(struct rules rules, const char *folder)
{
    DIR *entries = opendir(folder);
    if (!entries) return;
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;)
        if (strcmp(entry->d_name, "..") != 0) allow(rules, folder, entry->d_name);
    (void)closedir(entries);
}

bool cr_sandbox_files(const char *keys, const char *data)
{
    const long version =
        syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
    struct rules rules = {.rights = WRITING | (version >= 3 ? TRUNCATING : 0)};
    const struct landlock_ruleset_attr handled = {.handled_access_fs =
                                                      rules.rights | FS(MAKE_SYM) | FS(MAKE_SOCK)};
    char above[CR_PATH_BYTES_MAX];
    (void)snprintf(above, sizeof above, "%s", data);
    rules.fd = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (rules.fd < 0) return false;
    allow_with_links(rules, keys);
    allow_with_links(rules, data);
    /* A start that fails removes the empty folder that it has made. */
    allow((struct rules){rules.fd, FS(REMOVE_DIR)}, dirname(above), ".");
    const bool holds = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
                       syscall(SYS_landlock_restrict_self, rules.fd, 0) == 0;
    (void)close(rules.fd);
    return holds;
}

/* ---- system calls ---- */

static const char calls[] =
    /* memory */
    "brk madvise mlock mmap mprotect mremap munlock munmap "
    /* threads, signals and time */
    "clock_gettime clock_nanosleep exit exit_group futex gettimeofday nanosleep restart_syscall "
    "rseq rt_sigaction rt_sigprocmask rt_sigreturn sched_getaffinity sched_yield set_robust_list "
    "rt_sigpending signalfd4 "
    /* the process */
    "getcwd getegid geteuid getgid getpid getrandom getrusage gettid getuid prctl "
    "sysinfo uname wait4 "
    /* files */
    "access close faccessat faccessat2 fadvise64 fallocate fdatasync flock fstat fstatfs "
    "fsync ftruncate getdents64 lseek mkdir mkdirat name_to_handle_at newfstatat openat pread64 "
    "preadv2 pwrite64 read readlink readlinkat rename renameat rmdir statfs statx "
    "link linkat renameat2 sync_file_range unlink unlinkat write writev "
    /* sockets */
    "accept4 bind connect epoll_create1 epoll_ctl epoll_pwait epoll_wait eventfd2 getpeername "
    "getsockname getsockopt listen poll ppoll recvfrom recvmmsg recvmsg sendmmsg sendmsg sendto "
    "setsockopt shutdown";

static bool add_calls(scmp_filter_ctx filter)
{
    const struct {
        int call;
        struct scmp_arg_cmp only;
    } limited[] = {
        {SCMP_SYS(clone), {0, SCMP_CMP_MASKED_EQ, CLONE_THREAD, CLONE_THREAD}},
        /* fork(): a child, which stays confined, converts an old state */
        {SCMP_SYS(clone), {0, SCMP_CMP_EQ, CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | SIGCHLD, 0}},
        /* other arguments of these would reach other processes */
        {SCMP_SYS(fcntl), {1, SCMP_CMP_LT, F_SETOWN, 0}},
        {SCMP_SYS(prlimit64), {0, SCMP_CMP_EQ, 0, 0}},
        {SCMP_SYS(tgkill), {0, SCMP_CMP_EQ, (scmp_datum_t)getpid(), 0}},
        {SCMP_SYS(ioctl), {1, SCMP_CMP_EQ, FIONREAD, 0}},
        {SCMP_SYS(ioctl), {1, SCMP_CMP_EQ, TCGETS, 0}},
        {SCMP_SYS(ioctl), {1, SCMP_CMP_EQ, SIOCGIFINDEX, 0}}, /* a name server like fe80::1%eth0 */
        {SCMP_SYS(socket), {0, SCMP_CMP_EQ, AF_INET, 0}},
        {SCMP_SYS(socket), {0, SCMP_CMP_EQ, AF_INET6, 0}},
        {SCMP_SYS(socket), {0, SCMP_CMP_EQ, AF_NETLINK, 0}},
        {SCMP_SYS(socket), {0, SCMP_CMP_EQ, AF_UNIX, 0}},
    };
    char names[sizeof calls], *rest = memcpy(names, calls, sizeof names);
    /* A filter cannot read the flags of clone3. Without it, the C library takes clone. */
    int failed = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);
    failed |= seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(setpriority), 2,
                               (struct scmp_arg_cmp){0, SCMP_CMP_EQ, PRIO_PROCESS, 0},
                               (struct scmp_arg_cmp){1, SCMP_CMP_EQ, 0, 0});
    while (rest)
        failed |= seccomp_rule_add(filter, SCMP_ACT_ALLOW,
                                   seccomp_syscall_resolve_name(strsep(&rest, " ")), 0);
    for (size_t i = 0; i < CR_COUNT_OF(limited); i++)
        failed |=
            seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, limited[i].call, 1, &limited[i].only);
    return !failed;
}

bool cr_sandbox_calls(bool kills)
{
    scmp_filter_ctx filter = seccomp_init(kills ? SCMP_ACT_KILL_PROCESS : SCMP_ACT_ERRNO(EPERM));
    const bool holds = filter && add_calls(filter) && seccomp_load(filter) == 0;
    seccomp_release(filter);
    return holds;
}

void cr_sandbox_enter(const char *keys, const char *data)
{
    if (!cr_sandbox_files(keys, data)) {
        cr_report(CR_LOG_LEVEL_WARN, "node", "not-confined", "text=\"no Landlock (%s): %s\"",
                  strerror(errno),
                  errno == EPERM ? "allow its system calls in the unit or container"
                                 : "it needs Linux 5.19");
    }
    if (!cr_sandbox_calls(getenv("CRETO_SANDBOX_KILLS") != NULL))
        cr_report(CR_LOG_LEVEL_WARN, "node", "not-confined", "text=\"no seccomp\"");
}
