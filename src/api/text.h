/* SPDX-License-Identifier: Apache-2.0 */
/* text.h: a growing text, for /metrics. Begins as all zeros; its owner frees `bytes`. */
#ifndef CR_API_TEXT_H
#define CR_API_TEXT_H

#include "base/base.h"

struct cr_text {
    char *bytes;
    size_t count, count_max;
    bool truncated;
};

void cr_text_print(struct cr_text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
