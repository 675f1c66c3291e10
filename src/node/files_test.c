/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <sys/resource.h>

#include "node/files.h"

static void the_node_keeps_files_for_itself(void **state)
{
    (void)state;
    assert_int_equal(cr_files_share(1 << 20, 1024), 1024);
    assert_int_equal(cr_files_share(2048, 1024), 1024);
    assert_int_equal(cr_files_share(1024, 1024), 512);
    assert_int_equal(cr_files_share(CR_NODE_FILES + 100, 1024), 100);
    assert_int_equal(cr_files_share(CR_NODE_FILES + CR_NODE_CONNECTIONS_MIN, 1024),
                     CR_NODE_CONNECTIONS_MIN);
    assert_int_equal(cr_files_share(CR_NODE_FILES + CR_NODE_CONNECTIONS_MIN - 1, 1024), 0);
    assert_int_equal(cr_files_share(0, 1024), 0);
}

/* Set up: the usual limits of a shell, 1,024 files, which a process may raise. */
static void the_limit_is_raised_as_far_as_it_may_be(void **state)
{
    (void)state;
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    const struct rlimit small = {.rlim_cur = 200, .rlim_max = limit.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &small), 0);
    cr_node_raise_files_limit();
    assert_int_equal(cr_node_connections(300, 1), cr_files_share(limit.rlim_max, 300));
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(limit.rlim_cur, small.rlim_max);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_node_keeps_files_for_itself),
        cmocka_unit_test(the_limit_is_raised_as_far_as_it_may_be),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
