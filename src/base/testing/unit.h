/* SPDX-License-Identifier: Apache-2.0 */
/* unit.h: the preamble of every unit test. It includes cmocka and routes CR_ASSERT to it, so that
 * expect_assert_failure(call) checks that misuse is caught. One test program includes it once. */
#ifndef CR_BASE_TESTING_UNIT_H
#define CR_BASE_TESTING_UNIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/base.h"

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    mock_assert(0, cond, file, line); /* does not return */
    abort();
}

/* Ends a test that cannot run on this machine. tools/run-tests counts the line. */
static inline void test_skip(const char *why)
{
    print_message("skipped: %s\n", why);
    skip();
}

#endif
