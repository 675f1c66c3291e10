/* SPDX-License-Identifier: Apache-2.0 */
/* upload.c: keeps the bodies of requests, within the memory that all of them share. */
#include <stdlib.h>

#include "api/request.h"

enum {
    FIRST_BYTES = 4096,
    /* Up to this size a body always has room, so that large batches never keep a payment out. */
    SMALL_BYTES = 64 * 1024,
};

static size_t share_of(size_t bytes)
{
    return bytes > SMALL_BYTES ? bytes : 0;
}

static bool grow(struct cr_request *request, size_t max)
{
    _Atomic size_t *all = &request->api->bodies_bytes;
    const size_t more = share_of(max) - share_of(request->body_max);
    /* Readers cannot keep submissions out. */
    const size_t all_max = CR_BODIES_BYTES_MAX / (request->submits ? 1u : 2u);
    const bool has_room = atomic_fetch_add(all, more) + more <= all_max || more == 0;
    uint8_t *grown = has_room ? realloc(request->body, max) : NULL;
    if (!grown) {
        atomic_fetch_sub(all, more);
        return false;
    }
    request->body = grown;
    request->body_max = max;
    return true;
}

void cr_upload_take(struct cr_request *request, const char *data, size_t count)
{
    if (request->too_big || request->no_room) return;
    /* Other methods need no body, and some need no token: they must not take the memory. */
    if (strcmp(request->method, "POST") != 0) return;
    if (count > CR_BODY_BYTES_MAX - request->body_count) {
        request->too_big = true;
        return;
    }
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
    atomic_fetch_sub(&request->api->bodies_bytes, share_of(request->body_max));
    free(request->body);
    request->body = NULL;
    request->body_count = request->body_max = 0;
}
