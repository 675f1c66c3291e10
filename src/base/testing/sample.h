/* SPDX-License-Identifier: Apache-2.0 */
/* sample.h: a test with many seeds or variants takes a fixed sample of them, unless the variable
 * CR_EXHAUSTIVE is 1. */
#ifndef CR_BASE_TESTING_SAMPLE_H
#define CR_BASE_TESTING_SAMPLE_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static inline bool test_is_exhaustive(void)
{
    const char *value = getenv("CR_EXHAUSTIVE");
    return value != NULL && strcmp(value, "1") == 0;
}

#endif
