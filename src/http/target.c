/* SPDX-License-Identifier: Apache-2.0 */
#include "http/target.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

size_t cr_http_unescape(char *text, bool plus_is_space)
{
    size_t count = 0;
    for (const char *at = text; *at; at++) {
        if (at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            const char digits[] = {at[1], at[2], 0};
            text[count++] = (char)strtoul(digits, NULL, 16);
            at += 2;
        } else {
            text[count++] = (char)(plus_is_space && *at == '+' ? ' ' : *at);
        }
    }
    text[count] = 0;
    return count;
}

/* A proxy may send the whole URL (RFC 9112, 3.2.2). */
static const char *without_origin(const char *text)
{
    const size_t scheme = strncasecmp(text, "http://", 7) == 0    ? 7
                          : strncasecmp(text, "https://", 8) == 0 ? 8
                                                                  : 0;
    return scheme > 0 ? text + scheme + strcspn(text + scheme, "/?") : text;
}

struct cr_http_target *cr_http_target_decode(const char *text)
{
    text = without_origin(text);
    const size_t bytes = strlen(text) + 1;
    struct cr_http_target *target = malloc(sizeof *target + bytes);
    if (!target) return NULL;
    char *rest = memcpy(target->path, text, bytes);
    target->path_count = cr_http_unescape(strsep(&rest, "?"), false);
    target->parameters_count = 0;
    while (rest && *rest && target->parameters_count < CR_HTTP_PARAMETERS_MAX) {
        char *value = strsep(&rest, "&"), *name = strsep(&value, "=");
        target->parameters[target->parameters_count++] = (struct cr_pair){
            name, value, cr_http_unescape(name, true), value ? cr_http_unescape(value, true) : 0};
    }
    target->has_too_many = rest && *rest;
    return target;
}
