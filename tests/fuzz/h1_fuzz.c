/* SPDX-License-Identifier: Apache-2.0 */
/* Requests and answers of HTTP/1.1, with their heads and targets. */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "http/h1.h"
#include "http/target.h"

static uint64_t digest, complete; /* of all events; as of the last complete message */

static void on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    (void)stream;
    for (size_t i = 0; i < count; i++)
        digest = digest * 1000003 + bytes[i] + 1;
}

static void on_head(struct cr_http_stream *stream)
{
    const struct cr_http_head *head = &stream->head;
    const char *path = cr_http_head_find(head, ":path");
    CR_ASSERT(head->fault || cr_http_head_find(head, path ? ":method" : ":status"));
    for (struct cr_http_field field = {0}; cr_http_head_next(head, &field);)
        CR_ASSERT(!strpbrk(field.name, "\r\n") && !strpbrk(field.value, "\r\n"));
    on_data(stream, (const uint8_t *)head->text, head->count);
    struct cr_http_target *target = path ? cr_http_target_decode(path) : NULL;
    CR_ASSERT(!path ||
              (target->path_count <= strlen(path) && target->path[target->path_count] == 0));
    free(target);
}

static void on_end(struct cr_http_stream *stream)
{
    (void)stream;
    complete = digest;
}

static void ignore(struct cr_http_stream *stream)
{
    (void)stream;
}

static uint64_t parse(bool is_server, const char *bytes, size_t count, size_t part)
{
    static const struct cr_http_events events = {
        .opened = ignore, .head = on_head, .data = on_data, .end = on_end, .closed = ignore};
    static const struct cr_http_message get = {.method = "GET", .authority = "h", .path = "/"};
    struct cr_h1 h1 = {.conn.events = &events, .socket.conn = &h1.conn, .is_server = is_server};
    digest = complete = 0;
    for (size_t at = 0; at < count && !h1.conn.end && !(h1.now.received && h1.now.is_last);) {
        if (at == 0 || h1.now.received) cr_h1_next_stream(&h1);
        if (!is_server) cr_h1_queue(&h1, &get);
        at += cr_h1_parse(&h1, bytes + at, cr_min(part, count - at));
    }
    if (!h1.conn.end && !h1.now.received) cr_h1_parse_end(&h1);
    cr_h1_next_stream(&h1);
    free(h1.socket.out);
    return complete;
}

/* The messages do not depend on how the bytes arrive. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t count)
{
    const char *text = (const char *)bytes;
    const uint64_t requests = parse(true, text, count, count),
                   answers = parse(false, text, count, count);
    CR_ASSERT(parse(true, text, count, 1) == requests);
    CR_ASSERT(parse(false, text, count, 1) == answers);
    return 0;
}
