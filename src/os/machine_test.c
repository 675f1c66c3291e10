/* SPDX-License-Identifier: Apache-2.0 */
#include "os/machine.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/testing/unit.h"

static void affinity_limits_the_cores(void **state)
{
    (void)state;
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(cr_machine_cores(), 1);
}

static char top[] = "/tmp/creto-machine.XXXXXX";

/* Writes a file of the top group. NULL deletes it. */
static void set_file(const char *name, const char *text)
{
    char path[64];
    (void)snprintf(path, sizeof path, "%s/%s", top, name);
    if (text == NULL) {
        assert_int_equal(unlink(path), 0);
        return;
    }
    FILE *file = fopen(path, "we");
    assert_true(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

static char *own_group(void)
{
    static char group[64];
    (void)snprintf(group, sizeof group, "%s/slice/service", top);
    return group;
}

static uint32_t cores_below(const char *limit)
{
    set_file("cpu.max", limit);
    const uint32_t cores = cr_machine_cores_of_group(own_group());
    set_file("cpu.max", NULL);
    return cores;
}

static void so_does_a_group_above_ours(void **state)
{
    (void)state;
    assert_int_equal(cores_below("200000 100000\n"), 2);
    assert_int_equal(cores_below("1000 100000\n"), 1);
    assert_int_equal(cores_below("max 100000\n"), UINT32_MAX);
    assert_int_equal(cores_below("5 0\n"), UINT32_MAX);
}

static void version_1_limits_the_cores(void **state)
{
    (void)state;
    set_file("cpu.cfs_period_us", "100000\n");
    set_file("cpu.cfs_quota_us", "150000\n");
    assert_int_equal(cr_machine_cores_of_group(own_group()), 2);
    set_file("cpu.cfs_quota_us", "-1\n");
    assert_int_equal(cr_machine_cores_of_group(own_group()), UINT32_MAX);
    set_file("cpu.cfs_quota_us", NULL);
    set_file("cpu.cfs_period_us", NULL);
}

static const char *group_of(const char *groups, const char *controller)
{
    static char folder[CR_GROUP_PATH_BYTES];
    char path[64];
    (void)snprintf(path, sizeof path, "%s/cgroup", top);
    set_file("cgroup", groups);
    cr_machine_find_group(path, controller, folder);
    set_file("cgroup", NULL);
    return folder;
}

static void each_controller_has_its_group(void **state)
{
    static const char mixed[] = "5:cpuset:/set\n4:cpuacct,cpu:/a:b\n0::/unified\n";
    (void)state;
    assert_string_equal(group_of(mixed, "cpu"), "/sys/fs/cgroup/cpu/a:b");
    assert_string_equal(group_of(mixed, "memory"), "/sys/fs/cgroup/unified");
    assert_string_equal(group_of("0::/\n7:memory:/pod\n", "memory"), "/sys/fs/cgroup/memory/pod");
    assert_string_equal(group_of("\n7:memory\n", "memory"), "");
}

static struct cr_group_memory memory_below(const char *name, const char *limit, const char *stat)
{
    set_file(name, limit);
    set_file("memory.stat", stat);
    const struct cr_group_memory memory = cr_machine_memory_of_group(own_group());
    set_file(name, NULL);
    set_file("memory.stat", NULL);
    return memory;
}

static void groups_of_both_versions_limit_the_memory(void **state)
{
    (void)state;
    assert_int_equal(memory_below("memory.max", "500\n", "anon 100\n").bytes, 500);
    assert_int_equal(memory_below("memory.max", "500\n", "file 7\nanon 100\n").room, 400);
    assert_int_equal(memory_below("memory.max", "max\n", "anon 100\n").bytes, UINT64_MAX);
    assert_int_equal(memory_below("memory.high", "500\n", "anon 600\n").room, 0);
    assert_int_equal(memory_below("memory.limit_in_bytes", "500\n", "total_rss 50\n").room, 450);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(affinity_limits_the_cores),
        cmocka_unit_test(so_does_a_group_above_ours),
        cmocka_unit_test(version_1_limits_the_cores),
        cmocka_unit_test(each_controller_has_its_group),
        cmocka_unit_test(groups_of_both_versions_limit_the_memory),
    };
    if (mkdtemp(top) == NULL) return 1;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    (void)rmdir(top);
    return failed;
}
