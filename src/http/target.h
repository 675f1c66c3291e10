/* SPDX-License-Identifier: Apache-2.0 */
/* target.h: decodes the path and the query of a request. */
#ifndef CR_HTTP_TARGET_H
#define CR_HTTP_TARGET_H

#include "base/base.h"

enum { CR_HTTP_PARAMETERS_MAX = 32 }; /* more than a route has */

/* A header of a request, or a decoded parameter of its query. Both texts end with a zero byte, but
 * may also contain one. They live as long as the request. */
struct cr_pair {
    const char *name, *value; /* value: NULL if a parameter has no '=' */
    size_t name_count, value_count;
};

struct cr_http_target {
    bool has_too_many; /* parameters: the request must be refused */
    uint32_t parameters_count;
    struct cr_pair parameters[CR_HTTP_PARAMETERS_MAX];
    size_t path_count;
    char path[]; /* ends with a zero byte, but may also contain one */
};

/* Decodes %XX in place, and returns the new length. */
size_t cr_http_unescape(char *text, bool plus_is_space);
/* The caller frees it. NULL: out of memory. An incomplete escape stays as it is. */
struct cr_http_target *cr_http_target_decode(const char *text);

#endif
