/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a confined process can write its data, and neither other files nor start programs. */
#include "node/sandbox.h"
#include "store/testing.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

enum { WITHOUT_LANDLOCK = 77 };

static bool can_write(const char *name)
{
    return open(path_of(name).text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) >= 0;
}

static int try_files(void)
{
    if (mkdir(path_of("data").text, 0700) || mkdir(path_of("disk").text, 0700) ||
        symlink("../disk", path_of("data/log").text))
        return 1;
    if (!cr_sandbox_files("", path_of("data").text)) return WITHOUT_LANDLOCK;
    /* A new link would widen the sandbox of the next start. */
    return !can_write("data/a") || !can_write("data/log/a") || can_write("creto.conf") ||
           symlink("..", path_of("data/up").text) == 0;
}

static int try_without_data(void)
{
    return cr_sandbox_files("", path_of("none").text) && can_write("creto.conf");
}

static int try_calls(void)
{
    const int own = memfd_create("own", 0);
    return !cr_sandbox_calls(false) || execl("/bin/false", "false", NULL) == 0 || errno != EPERM ||
           kill(getpid(), 0) == 0 || fcntl(own, F_SETOWN, getpid()) == 0 ||
           fchmod(own, 0600) == 0 || prlimit(getpid(), RLIMIT_NOFILE, NULL, NULL) == 0 ||
           setpriority(PRIO_PROCESS, (id_t)getpid(), 19) == 0;
}

static int try_strictly(void)
{
    return cr_sandbox_calls(true) && execl("/bin/false", "false", NULL) < 0;
}

static int status_of(int (*work)(void))
{
    int status;
    const pid_t child = fork();
    if (child == 0) (void)syscall(SYS_exit_group, work()); /* past the handlers of sanitizers */
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

static void only_its_folders_are_written(void **state)
{
    test_root_make();
    const int status = status_of(try_files);
    assert_int_equal(status_of(try_without_data), 0);
    assert_int_equal(test_teardown(state), 0);
    if (WEXITSTATUS(status) == WITHOUT_LANDLOCK) test_skip("this kernel has no Landlock");
    assert_int_equal(status, 0);
}

static void no_program_is_started(void **state)
{
    (void)state;
    assert_int_equal(status_of(try_calls), 0);
    assert_int_equal(WTERMSIG(status_of(try_strictly)), SIGSYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_its_folders_are_written),
        cmocka_unit_test(no_program_is_started),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
