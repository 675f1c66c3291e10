/* SPDX-License-Identifier: Apache-2.0 */
#include "http/h1.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- writing ---- */

static const char *reason_of(unsigned status)
{
    static const struct {
        unsigned status;
        const char *reason;
    } known[] = {{200, "OK"},
                 {202, "Accepted"},
                 {204, "No Content"},
                 {400, "Bad Request"},
                 {401, "Unauthorized"},
                 {403, "Forbidden"},
                 {404, "Not Found"},
                 {405, "Method Not Allowed"},
                 {409, "Conflict"},
                 {410, "Gone"},
                 {413, "Content Too Large"},
                 {415, "Unsupported Media Type"},
                 {421, "Misdirected Request"},
                 {422, "Unprocessable Content"},
                 {429, "Too Many Requests"},
                 {431, "Request Header Fields Too Large"},
                 {503, "Service Unavailable"}};
    for (size_t i = 0; i < CR_COUNT_OF(known); i++)
        if (known[i].status == status) return known[i].reason;
    return "";
}

struct lines {
    size_t count; /* more than `text` holds: they do not fit */
    char text[CR_HTTP_HEAD_BYTES_MAX];
};

static void add_text(struct lines *lines, const char *text)
{
    const size_t count = strlen(text);
    if (lines->count + count <= sizeof lines->text) memcpy(lines->text + lines->count, text, count);
    lines->count += count;
}

static void add_line(struct lines *lines, const char *first, const char *second, const char *third)
{
    add_text(lines, first);
    add_text(lines, second);
    add_text(lines, third);
    add_text(lines, "\r\n");
}

static void begin_answer(struct cr_h1 *h1, unsigned status, struct lines *lines)
{
    char number[16];
    if (!h1->now.received && h1->now.has_body) h1->now.received = h1->now.is_last = true;
    (void)snprintf(number, sizeof number, " %u ", status);
    add_line(lines, "HTTP/1.1", number, reason_of(status));
    if (h1->now.is_last || h1->parser.http_minor == 0)
        add_line(lines, "Connection", ": ", h1->now.is_last ? "close" : "keep-alive");
}

static void begin_request(struct cr_h1 *h1, const struct cr_http_message *message,
                          struct lines *lines)
{
    h1->conn.streams_free = 0;
    h1->now.is_open = true;
    h1->now.is_tunnel = strcmp(message->method, "CONNECT") == 0;
    h1->now.is_head = h1->now.is_tunnel || strcmp(message->method, "HEAD") == 0;
    add_text(lines, message->method);
    add_line(lines, " ", message->path, " HTTP/1.1");
    add_line(lines, "Host", ": ", message->authority);
}

void cr_h1_queue(struct cr_h1 *h1, const struct cr_http_message *message)
{
    struct lines lines __attribute__((uninitialized));
    char length[24];
    if (h1->now.queued) return; /* the parser has refused the request */
    h1->now.queued = true;
    h1->now.is_endless = h1->now.is_draining = message->is_endless;
    h1->now.is_last |= message->is_endless;
    lines.count = 0;
    if (h1->is_server)
        begin_answer(h1, message->status, &lines);
    else
        begin_request(h1, message, &lines);
    for (uint32_t i = 0; i < message->fields_count; i++)
        add_line(&lines, message->fields[i].name, ": ", message->fields[i].value);
    (void)snprintf(length, sizeof length, "%zu", message->body_count);
    const bool has_length =
        message->method ? strcmp(message->method, "POST") == 0 : message->status != 204;
    if ((has_length || message->body_count > 0) && !message->is_endless)
        add_line(&lines, "Content-Length", ": ", length);
    add_text(&lines, "\r\n");
    if (lines.count > sizeof lines.text)
        cr_socket_fail(&h1->socket, CR_HTTP_END_BROKEN, "our header lines are too long");
    cr_socket_queue(&h1->socket, lines.text, lines.count);
    if (!(h1->is_server && h1->now.is_head))
        cr_socket_queue(&h1->socket, message->body, message->body_count);
}

/* ---- what llhttp calls ---- */

/* An event may have closed the connection, or answered early. */
static int verdict(const struct cr_h1 *h1)
{
    return h1->conn.end || h1->now.received || h1->stream->head.fault ? -1 : 0;
}

static void add_to_head(struct cr_h1 *h1, const char *text)
{
    cr_http_head_append(&h1->stream->head, text, strlen(text), true);
}

/* Of the target, a name or a value. Trailers are ignored. */
static int on_part(llhttp_t *parser, const char *part, size_t count)
{
    struct cr_h1 *h1 = parser->data;
    if (!h1->now.has_head) cr_http_head_append(&h1->stream->head, part, count, false);
    return verdict(h1);
}

static int on_parts_complete(llhttp_t *parser)
{
    struct cr_h1 *h1 = parser->data;
    struct cr_http_head *head = &h1->stream->head;
    if (h1->now.has_head) return 0;
    h1->now.has_target = true;
    while (head->count > 0 &&
           (head->text[head->count - 1] == ' ' || head->text[head->count - 1] == '\t'))
        head->count--;
    add_to_head(h1, "");
    return verdict(h1);
}

static void open_request(struct cr_h1 *h1)
{
    h1->now.is_open = true;
    add_to_head(h1, ":path");
    h1->conn.events->opened(h1->stream);
}

static int on_message_begin(llhttp_t *parser)
{
    struct cr_h1 *h1 = parser->data;
    if (h1->is_server) open_request(h1);
    return verdict(h1);
}

static int take_request_head(struct cr_h1 *h1)
{
    static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
    const llhttp_t *parser = &h1->parser;
    h1->now.is_head = parser->method == HTTP_HEAD;
    h1->now.has_body = (parser->flags & F_TRANSFER_ENCODING) || parser->content_length > 0;
    h1->now.is_last = !llhttp_should_keep_alive(parser);
    add_to_head(h1, ":method");
    add_to_head(h1, llhttp_method_name(parser->method));
    h1->stream->head.needs_host = parser->http_minor > 0;
    if (h1->stream->head.fault) return -1;
    const char *expect = cr_http_head_find(&h1->stream->head, "Expect");
    const bool waits = expect && parser->http_minor > 0 && strcasecmp(expect, "100-continue") == 0;
    h1->now.has_head = true;
    h1->conn.events->head(h1->stream);
    if (waits && !h1->now.queued) cr_socket_queue(&h1->socket, go_on, sizeof go_on - 1);
    return verdict(h1);
}

static int take_answer_head(struct cr_h1 *h1)
{
    enum { SKIP_BODY = 1 };
    char status[8];
    if (h1->parser.status_code < 100 || h1->parser.status_code == 101) return -1;
    if (h1->parser.status_code < 200) {
        cr_http_head_free(&h1->stream->head);
        return SKIP_BODY;
    }
    (void)snprintf(status, sizeof status, "%u", (unsigned)h1->parser.status_code);
    add_to_head(h1, ":status");
    add_to_head(h1, status);
    if (h1->stream->head.fault) return -1;
    h1->now.has_head = true;
    h1->conn.events->head(h1->stream);
    return verdict(h1) == 0 && h1->now.is_head ? SKIP_BODY : verdict(h1);
}

static int on_headers_complete(llhttp_t *parser)
{
    struct cr_h1 *h1 = parser->data;
    if (parser->http_major != 1) return -1;
    parser->upgrade = 0; /* offers of other protocols are ignored */
    return h1->is_server ? take_request_head(h1) : take_answer_head(h1);
}

static int on_body(llhttp_t *parser, const char *bytes, size_t count)
{
    struct cr_h1 *h1 = parser->data;
    if (count > 0) h1->conn.events->data(h1->stream, (const uint8_t *)bytes, count);
    return verdict(h1);
}

static int on_message_complete(llhttp_t *parser)
{
    struct cr_h1 *h1 = parser->data;
    if (!h1->now.has_head) return 0; /* an interim answer */
    h1->now.received = true;
    if (!h1->is_server) h1->now.is_last = !h1->now.is_tunnel && !llhttp_should_keep_alive(parser);
    if (!(h1->is_server && h1->now.queued)) h1->conn.events->end(h1->stream);
    return HPE_PAUSED;
}

static const llhttp_settings_t callbacks = {
    .on_message_begin = on_message_begin,
    .on_url = on_part,
    .on_url_complete = on_parts_complete,
    .on_header_field = on_part,
    .on_header_field_complete = on_parts_complete,
    .on_header_value = on_part,
    .on_header_value_complete = on_parts_complete,
    .on_headers_complete = on_headers_complete,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

/* ---- parsing ---- */

static void refuse_message(struct cr_h1 *h1)
{
    if (!h1->is_server) {
        cr_socket_fail(&h1->socket, CR_HTTP_END_MALFORMED, "the answer is not valid HTTP");
        return;
    }
    if (!h1->now.is_open) open_request(h1);
    h1->now.received = h1->now.is_last = true;
    if (h1->now.has_head) {
        cr_h1_queue(h1, &(struct cr_http_message){.status = 400});
    } else if (!h1->conn.end) {
        cr_http_head_fail(&h1->stream->head, 400);
        h1->conn.events->head(h1->stream);
    }
}

static size_t execute(struct cr_h1 *h1, const char *bytes, size_t count)
{
    const llhttp_errno_t error = llhttp_execute(&h1->parser, bytes, count);
    if (error == HPE_PAUSED) return (size_t)(llhttp_get_error_pos(&h1->parser) - bytes);
    if (error != HPE_OK && !h1->conn.end && !h1->now.received) refuse_message(h1);
    return count;
}

/* llhttp refuses two things that are common in the head of a request: curl sends the UTF-8 of a
 * query as it is, and scripts end lines with a bare line feed (RFC 9112, 2.2). Chunks stay strict,
 * because a proxy that cuts them differently would smuggle a request. */
static size_t execute_in_head(struct cr_h1 *h1, const char *bytes, size_t count)
{
    char escaped[4] = "%";
    size_t usual = 0;
    while (usual < count && bytes[usual] != '\n' &&
           (h1->now.has_target || (uint8_t)bytes[usual] < 0x80))
        usual++;
    const char *line_end = h1->now.is_after_cr ? "\n" : "\r\n";
    h1->now.is_after_cr = usual > 0 && bytes[usual - 1] == '\r';
    if (usual > 0) return execute(h1, bytes, usual);
    cr_hex_encode((const uint8_t *)bytes, 1, escaped + 1);
    const char *instead = bytes[0] == '\n' ? line_end : escaped;
    (void)execute(h1, instead, strlen(instead));
    return 1;
}

size_t cr_h1_parse(struct cr_h1 *h1, const char *bytes, size_t count)
{
    size_t at = 0;
    if (!h1->is_server && !h1->now.is_open)
        cr_socket_fail(&h1->socket, CR_HTTP_END_MALFORMED, "an answer without a request");
    while (at < count && !h1->conn.end && !h1->now.received) {
        if (h1->is_server && !h1->now.has_head)
            at += execute_in_head(h1, bytes + at, count - at);
        else
            at += execute(h1, bytes + at, count - at);
    }
    return at;
}

void cr_h1_parse_end(struct cr_h1 *h1)
{
    if (!h1->is_server && h1->now.has_head) (void)llhttp_finish(&h1->parser);
    const bool is_cut = h1->now.is_open && !h1->now.received;
    cr_socket_fail(&h1->socket, is_cut ? CR_HTTP_END_BROKEN : CR_HTTP_END_CLOSED,
                   "the connection was closed");
}

void cr_h1_next_stream(struct cr_h1 *h1)
{
    struct cr_http_stream *old = h1->now.is_open ? h1->stream : NULL;
    h1->stream = &h1->streams[h1->stream == h1->streams];
    *h1->stream = (struct cr_http_stream){.conn = &h1->conn};
    h1->now = (struct cr_h1_progress){0};
    h1->conn.streams_free = !h1->is_server && h1->conn.is_up && !h1->conn.end;
    llhttp_init(&h1->parser, h1->is_server ? HTTP_REQUEST : HTTP_RESPONSE, &callbacks);
    h1->parser.data = h1;
    if (!old) return;
    h1->conn.events->closed(old);
    cr_http_head_free(&old->head);
}
