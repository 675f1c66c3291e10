/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: the server on a free port of the loopback, with a state in a folder and a mock node,
 * and a client for it: of HTTP/3 if CR_TEST_HTTP3 is set. One test program includes it once. */
#ifndef CR_API_TESTING_H
#define CR_API_TESTING_H

#include "store/testing.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <sys/socket.h>

#include "api/request.h"
#include "api/server/server.h"
#include "http/testing.h"

enum { CONNECTIONS = 8 };

static struct cr_node_status said; /* by the mock node */
static struct cr_state_db *db;
static struct cr_api *api;
static in_port_t port;

static inline void on_status(void *context, struct cr_node_status *out)
{
    (void)context;
    *out = said;
}

/* Returns a socket that is bound to a free port, or connected to ours. */
static inline int open_socket(int (*open)(int, const struct sockaddr *, socklen_t), in_port_t at)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = at, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(open(fd, (const struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

/* The backend gets its status and an empty state here. */
static inline void start_server(struct cr_api_backend backend)
{
    static char listen[32]; /* the server borrows it */
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    struct sockaddr_in address = {0};
    socklen_t bytes = sizeof address;
    bool rebuilt;
    test_root_make();
    const struct test_path path = path_of("state");
    assert_int_equal(
        cr_state_db_open(path.text, &(struct cr_hash){{1}}, &db, &head, &rebuilt, &failure), CR_OK);
    backend.status = on_status;
    backend.state = db;
    enum cr_err err = CR_ERR_BUSY;
    while (err == CR_ERR_BUSY) { /* another program may take the port first */
        const int fd = open_socket(bind, 0);
        assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &bytes), 0);
        close(fd);
        port = address.sin_port;
        snprintf(listen, sizeof listen, "127.0.0.1:%u", (unsigned)ntohs(port));
        const struct cr_api_config config = {.listen = listen,
                                             .connections_max = CONNECTIONS,
                                             .dry_run_percent = 100,
                                             .version = "test",
                                             .backend = backend};
        err = cr_api_open(&config, &api, &failure);
    }
    assert_int_equal(err, CR_OK);
    if (!getenv("CR_TEST_HTTP3")) return;
    struct cr_secret_key *key = test_transport_key(1, &test_expected);
    assert_int_equal(cr_api_open_quic(api, "127.0.0.1:0", true, key, &failure), CR_OK);
    cr_secret_key_free(key);
    test_client_open();
    assert_true(test_dial(cr_server_address(api->server, CR_HTTP_QUIC)));
}

static inline void stop_server(void)
{
    if (getenv("CR_TEST_HTTP3")) test_client_close();
    cr_api_close(api);
    cr_state_db_close(db);
    remove_tree(test_root);
}

enum { ANSWER_BYTES = 32 * 1024 };

/* Writes the answer as HTTP/1.1 would. */
static inline void request_by_http3(const char *path, const uint8_t *body, size_t body_count,
                                    char text[ANSWER_BYTES])
{
    static const struct cr_http_field type = {"Content-Type", "application/octet-stream"};
    static struct test_reply reply;
    test_send((struct cr_http_message){.method = body ? "POST" : "GET",
                                       .path = path,
                                       .fields = &type,
                                       .fields_count = 1,
                                       .body = body,
                                       .body_count = body_count},
              &reply);
    FILE *out = fmemopen(text, ANSWER_BYTES, "w");
    fprintf(out, "HTTP/1.1 %d \r\n", test_wait(&reply));
    for (struct cr_http_field field = {0}; cr_http_head_next(&reply.head, &field);) {
        for (const char *at = field.name; *at; at++)
            fputc(at == field.name || at[-1] == '-' ? toupper(*at) : *at, out);
        fprintf(out, ": %s\r\n", field.value);
    }
    fprintf(out, "\r\n%s", reply.body);
    fclose(out);
}

/* A POST of these bytes, or a GET if `body` is NULL. */
static inline void request(const char *path, const uint8_t *body, size_t body_count,
                           char text[ANSWER_BYTES])
{
    if (getenv("CR_TEST_HTTP3")) {
        request_by_http3(path, body, body_count, text);
        return;
    }
    size_t count = 0;
    ssize_t got = 1;
    const int fd = open_socket(connect, port);
    const int sent = snprintf(text, ANSWER_BYTES,
                              "%s %s HTTP/1.0\r\nContent-Type: application/octet-stream\r\n"
                              "Content-Length: %zu\r\n\r\n",
                              body ? "POST" : "GET", path, body_count);
    assert_int_equal(write(fd, text, (size_t)sent), sent);
    if (body_count > 0) assert_int_equal(write(fd, body, body_count), body_count);
    while (got > 0 && count + 1 < ANSWER_BYTES) {
        got = read(fd, text + count, ANSWER_BYTES - 1 - count);
        count += got > 0 ? (size_t)got : 0;
    }
    close(fd);
    text[count] = 0;
}

static inline void get(const char *path, char text[ANSWER_BYTES])
{
    request(path, NULL, 0, text);
}

#endif
