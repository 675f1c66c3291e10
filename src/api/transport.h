/* SPDX-License-Identifier: Apache-2.0 */
/* transport.h: what the routes need of a server, whichever version of HTTP it speaks. */
#ifndef CR_API_TRANSPORT_H
#define CR_API_TRANSPORT_H

#include "http/head.h"
#include "http/target.h"

struct cr_request;

enum cr_served {
    CR_NOT_SERVED = 0, /* out of memory, or the state is damaged */
    CR_SERVED,         /* the request has its answer, or waits for it */
};

enum cr_http_status {
    CR_HTTP_OK = 200,
    CR_HTTP_ACCEPTED = 202,
    CR_HTTP_NO_CONTENT = 204,
    CR_HTTP_BAD_REQUEST = 400,
    CR_HTTP_UNAUTHORIZED = 401,
    CR_HTTP_FORBIDDEN = 403,
    CR_HTTP_NOT_FOUND = 404,
    CR_HTTP_METHOD_NOT_ALLOWED = 405,
    CR_HTTP_CONFLICT = 409,
    CR_HTTP_GONE = 410,
    CR_HTTP_CONTENT_TOO_LARGE = 413,
    CR_HTTP_UNSUPPORTED_MEDIA_TYPE = 415,
    CR_HTTP_MISDIRECTED_REQUEST = 421,
    CR_HTTP_UNPROCESSABLE_CONTENT = 422,
    CR_HTTP_TOO_MANY_REQUESTS = 429,
    CR_HTTP_SERVICE_UNAVAILABLE = 503,
};

enum cr_pairs { CR_HEADERS, CR_PARAMETERS };
/* False ends the visit. */
typedef bool cr_pair_visitor(void *context, const struct cr_pair *pair);

struct cr_answer {
    unsigned status;
    uint32_t headers_count;
    struct cr_http_field headers[18];
    char retry_after[16], commit[24], epoch[24]; /* the values of these headers */
    char *body;                                  /* from malloc; NULL: there is no answer */
    size_t body_count;
    bool may_be_cached;
    bool is_endless; /* when it has left, the request is served again, for more of the body */
};

struct cr_transport {
    /* Also on the worker thread. */
    void (*visit)(struct cr_request *request, enum cr_pairs which, cr_pair_visitor *visitor,
                  void *context);
    /* Sends request->answer, and takes its body. Server thread. False: the connection closes. */
    bool (*send)(struct cr_request *request);
    /* The server leaves the request alone until `resume`. Server thread. False: too many wait. */
    bool (*suspend)(struct cr_request *request);
    /* The server calls cr_request_serve again. Any thread. */
    void (*resume)(struct cr_request *request);
    /* Whether the client of a suspended request has closed its side. Any thread. */
    bool (*has_left)(const struct cr_request *request);
};

#endif
