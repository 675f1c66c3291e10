/* SPDX-License-Identifier: Apache-2.0 */
/* http.h: the part of HTTP/1.1 that the API of a node needs: a blocking client with one persistent
 * connection, and functions without I/O that the benchmark uses, too. There is no TLS: the API is
 * for the loopback interface, or has a proxy in front of it. */
#ifndef CR_CLIENT_HTTP_H
#define CR_CLIENT_HTTP_H

#include <netdb.h>

#include "base/base.h"

enum { CR_HTTP_HEAD_BYTES_MAX = 16 * 1024, CR_HTTP_BODY_BYTES_MAX = 64 * 1024 * 1024 };

struct cr_url {
    char host[128]; /* without brackets */
    char port[6];
    char authority[144]; /* for the Host header: host:port, [v6]:port */
};

/* "http://HOST[:PORT][/]"; false when it is something else. */
bool cr_url_parse(const char *text, size_t count, struct cr_url *out);

struct cr_http_request {
    const char *method;       /* "GET" */
    const char *path;         /* "/v1/node/status" */
    const char *content_type; /* NULL: no body */
    const uint8_t *body;
    size_t body_bytes;
    uint32_t wait_seconds; /* Prefer: wait=N; 0: none */
};

/* Writes a request head, including the empty line. Returns its length, or 0 if it does not fit. */
size_t cr_http_head(const struct cr_url *url, const struct cr_http_request *request, char *out,
                    size_t out_bytes);

struct cr_http_answer {
    int status; /* 200 */
    size_t head_bytes;
    size_t body_bytes;
    bool chunked;     /* body_bytes is 0: see cr_http_unchunk */
    bool until_close; /* the body ends with the connection: body_bytes of it are here */
    bool keep_alive;
    uint32_t retry_after_s; /* 0: not given */
};
/* CR_ERR_TRUNCATED: more bytes are needed; CR_ERR_MALFORMED: not HTTP/1; CR_ERR_TOO_BIG. */
CR_MUST_CHECK enum cr_err cr_http_parse(const uint8_t *bytes, size_t count,
                                        struct cr_http_answer *out);
/* Joins the chunks of a body, as proxies send them, in place: *body_bytes is its length then.
 * CR_ERR_TRUNCATED: more bytes are needed, and nothing was changed. CR_ERR_TOO_BIG: the chunks have
 * more than CR_HTTP_BODY_BYTES_MAX bytes together. */
CR_MUST_CHECK enum cr_err cr_http_unchunk(uint8_t *body, size_t count, size_t *body_bytes);

/* Writes every byte as %XX, except letters, digits and "-._~/". False: it does not fit. */
bool cr_http_escape(const char *text, size_t count, char *out, size_t out_bytes);

struct cr_http {
    struct cr_url url;
    int fd; /* -1: not connected */
    uint32_t timeout_ms;
    uint8_t *bytes; /* owned: the last answer */
    size_t bytes_count, bytes_max;
    uint32_t retry_after_s; /* of the last answer; 0: not given */
    char text[256];         /* what went wrong */
};

/* Does not connect yet. False: invalid URL. cr_http_close frees everything. */
bool cr_http_open(struct cr_http *http, const char *url, uint32_t timeout_ms);
void cr_http_close(struct cr_http *http);
/* Sends a request and reads the answer. *body is valid until the next call and ends with a zero
 * byte that is not counted. CR_ERR_UNAVAILABLE: could not connect, nothing was sent. CR_ERR_IO: the
 * connection broke or timeout_ms + wait has passed, so the outcome is unknown. CR_ERR_MALFORMED:
 * the answer is invalid. http->text has the details. */
CR_MUST_CHECK enum cr_err cr_http_call(struct cr_http *http, const struct cr_http_request *request,
                                       int *status, const uint8_t **body, size_t *body_bytes);

/* Connects within the timeout and returns a non-blocking socket, or -1 with errno. */
int cr_http_connect(const struct cr_url *url, uint32_t timeout_ms);

#endif
