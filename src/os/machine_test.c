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

static uint32_t cores_below(const char *limit)
{
    char top[] = "/tmp/creto-machine.XXXXXX", path[64], group[64];
    assert_non_null(mkdtemp(top));
    (void)snprintf(path, sizeof path, "%s/cpu.max", top);
    (void)snprintf(group, sizeof group, "%s/slice/service", top);
    FILE *file = fopen(path, "we");
    assert_true(file && fputs(limit, file) >= 0 && fclose(file) == 0);
    const uint32_t cores = cr_machine_cores_of_group(group);
    assert_true(unlink(path) == 0 && rmdir(top) == 0);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(affinity_limits_the_cores),
        cmocka_unit_test(so_does_a_group_above_ours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
