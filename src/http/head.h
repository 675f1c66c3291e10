/* SPDX-License-Identifier: Apache-2.0 */
/* head.h: the head of a received request or answer, in one form for all versions of HTTP. The first
 * line of HTTP/1.1 becomes the fields ":method" and ":path", or ":status", as in HTTP/3. */
#ifndef CR_HTTP_HEAD_H
#define CR_HTTP_HEAD_H

#include "base/base.h"

/* 16 KiB of header lines, with room for the longest path. */
enum { CR_HTTP_HEAD_BYTES_MAX = 32 * 1024 };

struct cr_http_field {
    const char *name, *value;
};

/* All zero is empty. */
struct cr_http_head {
    char *text; /* name, value, name, ..., each with a zero byte */
    uint32_t count, max;
    uint32_t part;   /* where the current name or value begins */
    bool is_value;   /* that is a value */
    uint64_t names;  /* a bit for each, so that most searches for others end at once */
    unsigned fault;  /* 0, or the status that refuses it, such as 431. It has no fields then */
    bool needs_host; /* a request of HTTP/1.1 (RFC 9112, 3.2) */
};

/* Adds a part of the current name or value; `ends` completes it. May set `fault`. */
void cr_http_head_append(struct cr_http_head *head, const void *part, size_t count, bool ends);
/* Drops the fields, and sets `fault` unless it is set. */
void cr_http_head_fail(struct cr_http_head *head, unsigned status);
void cr_http_head_free(struct cr_http_head *head);

/* These read a complete head. `field` is all zero for the first call. False: no more fields. */
bool cr_http_head_next(const struct cr_http_head *head, struct cr_http_field *field);
/* The first value with this name, in upper or lower case, or NULL. */
const char *cr_http_head_find(const struct cr_http_head *head, const char *name);
/* Whether the value of Host is an address, or one of these names: "localhost, a.example". A web
 * page that makes its own name mean this machine sends that name. A request without one passes. */
bool cr_http_head_is_for(const struct cr_http_head *head, const char *names);

#endif
