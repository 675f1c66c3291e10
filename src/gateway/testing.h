/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: a gateway before one mock node, and its callers, all on one loop. One test program
 * includes it once. */
#ifndef CR_GATEWAY_TESTING_H
#define CR_GATEWAY_TESTING_H

#include "client/testing/mock_nodes.h"

#include <sys/stat.h>
#include <unistd.h>

#include "gateway/forward.h"
#include "http/tcp.h"
#include "os/report.h"

#define SERVE_UNTIL(condition)                                            \
    for (const uint64_t until_us = cr_now_us() + 30000000; !(condition);) \
    serve_once(until_us)
#define GATEWAY_TEST(name) cmocka_unit_test_setup_teardown(name, start_node, stop_all)

enum { CONNECTIONS = 32, CALLERS_MAX = 64 };

static struct cr_gateway *gateway;
static struct mock *const node = &mocks[0];
static char folder[32], callers_file[64], journal_file[64];

/* One request on a connection of its own. */
static struct caller {
    struct test_reply reply;
    struct cr_http_conn *conn; /* NULL: it is closed */
} callers[CALLERS_MAX];
static uint32_t callers_count;

static inline void serve_once(uint64_t until_us)
{
    assert_true(cr_now_us() < until_us);
    cr_gateway_turn(gateway, cr_now_us() + 10000);
}

/* The token "reader" may read, and this one may write. */
static inline void write_callers(const char *writer)
{
    char lines[2][CR_TOKEN_LINE_BYTES];
    assert_true(cr_token_line("reader", "read", "reader", lines[0]));
    assert_true(cr_token_line(writer, "write", writer, lines[1]));
    FILE *file = fopen(callers_file, "we");
    assert_non_null(file);
    fprintf(file, "%s\n%s\n", lines[0], lines[1]);
    assert_int_equal(fclose(file) | chmod(callers_file, 0600), 0);
}

static inline int start_node(void **state)
{
    (void)state;
    cr_report_level(CR_LOG_LEVEL_ERROR);
    (void)snprintf(folder, sizeof folder, "/tmp/creto-gateway-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(callers_file, sizeof callers_file, "%s/callers", folder);
    (void)snprintf(journal_file, sizeof journal_file, "%s/journal", folder);
    write_callers("writer");
    start(false, CR_TRANSPORT_TCP);
    add(0, "{}");
    return 0;
}

static inline void close_gateway(void)
{
    cr_gateway_close(gateway);
    gateway = NULL;
}

static inline void open_gateway(struct cr_gateway_options options)
{
    close_gateway();
    assert_int_equal(cr_gateway_open(client, &options, &gateway, why), CR_OK);
    assert_int_equal(cr_gateway_listen(gateway, "127.0.0.1:0", CONNECTIONS, why), CR_OK);
}
#define OPEN_GATEWAY(...) open_gateway((struct cr_gateway_options){__VA_ARGS__})

static inline void hang_up(struct caller *caller)
{
    if (caller->conn) caller->conn->ops->close(caller->conn);
}

static inline void forget_callers(void)
{
    while (callers_count > 0) {
        struct caller *caller = &callers[--callers_count];
        hang_up(caller);
        cr_loop_turn(&pool->loop, 0);
        cr_http_head_free(&caller->reply.head);
    }
}

static inline int stop_all(void **state)
{
    (void)state;
    char lock_file[80];
    close_gateway();
    forget_callers();
    stop();
    (void)snprintf(lock_file, sizeof lock_file, "%s-lock", journal_file);
    (void)unlink(lock_file); /* only a gateway with a key makes these two */
    (void)unlink(journal_file);
    return unlink(callers_file) | rmdir(folder);
}

/* ---- requests ---- */

struct wish {
    const char *path;
    struct caller *caller; /* default: a new one */
    const char *method;    /* default: POST with a body, else GET */
    const char *host, *token, *type;
    struct cr_http_field field;
    const void *body;
    size_t body_count; /* 0: the body is text */
};

static inline void on_caller_down(struct cr_http_conn *conn)
{
    ((struct caller *)conn->user)->conn = NULL;
}

static inline struct caller *dial_gateway(void)
{
    static const struct cr_http_events events = {.up = test_up,
                                                 .down = on_caller_down,
                                                 .head = test_head,
                                                 .data = test_data,
                                                 .end = test_end,
                                                 .closed = test_closed};
    const struct sockaddr_storage address = cr_http_tcp_address(gateway->listener);
    CR_ASSERT(callers_count < CALLERS_MAX);
    struct caller *caller = &callers[callers_count++];
    *caller = (struct caller){.conn = cr_http_tcp_dial(&pool->loop, &address, NULL, NULL)};
    caller->conn->events = &events;
    caller->conn->user = caller;
    SERVE_UNTIL(caller->conn && caller->conn->is_up);
    return caller;
}

static inline struct caller *send_request(struct wish wish)
{
    struct cr_http_field fields[3];
    char bearer[64];
    struct cr_http_message message = {.method = wish.body ? "POST" : "GET",
                                      .authority = wish.host ? wish.host : "localhost",
                                      .path = wish.path,
                                      .fields = fields,
                                      .body = wish.body,
                                      .body_count = wish.body_count};
    if (wish.method) message.method = wish.method;
    if (wish.body && wish.body_count == 0) message.body_count = strlen(wish.body);
    if (wish.field.name) fields[message.fields_count++] = wish.field;
    if (wish.type)
        fields[message.fields_count++] = (struct cr_http_field){"Content-Type", wish.type};
    if (wish.token) {
        (void)snprintf(bearer, sizeof bearer, "Bearer %s", wish.token);
        fields[message.fields_count++] = (struct cr_http_field){"Authorization", bearer};
    }
    struct caller *caller = wish.caller ? wish.caller : dial_gateway();
    caller->conn->ops->request(caller->conn, &message)->user = &caller->reply;
    return caller;
}

static const struct test_reply *last_reply; /* of await_status */

static inline int await_status(struct caller *caller)
{
    if (gateway) SERVE_UNTIL(caller->reply.is_closed);
    UNTIL(caller->reply.is_closed) continue;
    hang_up(caller);
    last_reply = &caller->reply;
    return last_reply->status;
}

/* A path, and further members of `wish`. */
#define SEND(...)           send_request((struct wish){.path = __VA_ARGS__})
#define EXPECT(status, ...) assert_int_equal(await_status(SEND(__VA_ARGS__)), status)

static inline bool reply_has(const char *text)
{
    return strstr(last_reply->body, text) != NULL;
}

static inline const char *reply_field(const char *name)
{
    const char *value = cr_http_head_find(&last_reply->head, name);
    return value ? value : "";
}

#endif
