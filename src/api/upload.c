/* SPDX-License-Identifier: Apache-2.0 */
/* upload.c: keeps the bodies of requests, within the memory that all of them share. */
#include <stdlib.h>

#include "api/request.h"

enum { FIRST_BYTES = 4096 };

static bool grow(struct cr_request *request, size_t max)
{
    if (!cr_shares_grow(&request->api->bodies, request->client, request->submits, request->body_max,
                        max))
        return false;
    request->body_max = max; /* after a failure, too: it is freed */
    uint8_t *grown = realloc(request->body, max);
    if (grown) request->body = grown;
    return grown != NULL;
}

void cr_upload_take(struct cr_request *request, const char *data, size_t count)
{
    if (request->too_big || request->no_room) return;
    request->too_big = count > CR_BODY_BYTES_MAX - request->body_seen;
    request->body_seen += count;
    /* Other methods need no body, and some need no token: they must not take the memory. */
    if (request->too_big || strcmp(request->method, "POST") != 0) return;
    size_t max = request->body_max > 0 ? request->body_max : FIRST_BYTES;
    while (max - request->body_count < count)
        max *= 2;
    if (max > request->body_max && !grow(request, max)) {
        request->no_room = true;
        cr_upload_free(request);
        return;
    }
    memcpy(request->body + request->body_count, data, count);
    request->body_count += count;
}

void cr_upload_free(struct cr_request *request)
{
    cr_shares_release(&request->api->bodies, request->client, request->body_max);
    free(request->body);
    request->body = NULL;
    request->body_count = request->body_max = 0;
}
