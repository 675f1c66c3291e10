/* SPDX-License-Identifier: Apache-2.0 */
/* Other clients of a node, for bench/suite. It runs in the folder of a `localnet up --tls`:
 *
 *   crowd_bench plain|tls|quic PORT SECONDS CONNECTIONS PER-SECOND [METHOD PATH [HEADER-FILE]]
 *
 * It keeps so many connections to 127.0.0.1, and opens so many a second. Each repeats the request,
 * or is silent without one. HEADER-FILE has the line with a token. */
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "config/text_file.h"
#include "http/quic.h"
#include "http/tcp.h"
#include "http/tls.h"

static struct cr_http_field token = {"Authorization", "Bearer wrong"};
static struct cr_http_message request = {.authority = "node", .fields = &token, .fields_count = 1};
static unsigned connections, connected, answers[10];

static void ask(struct cr_http_conn *conn)
{
    if (request.method) (void)conn->ops->request(conn, &request);
}

static void on_up(struct cr_http_conn *conn)
{
    connected++;
    ask(conn);
}

static void on_down(struct cr_http_conn *conn)
{
    (void)conn;
    connections--;
}

static void on_head(struct cr_http_stream *stream)
{
    (void)stream;
}

static void on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count)
{
    (void)stream, (void)bytes, (void)count;
}

static void on_end(struct cr_http_stream *stream)
{
    answers[cr_http_head_find(&stream->head, ":status")[0] - '0']++;
}

static void on_closed(struct cr_http_stream *stream)
{
    ask(stream->conn);
}

static bool take_any_key(struct cr_http_conn *conn, const uint8_t *key)
{
    (void)conn, (void)key;
    return true;
}

/* Every handshake is a full one. */
static struct cr_http_conn *dial(struct cr_loop *loop, const char *protocol, uint64_t port)
{
    static struct cr_tls quic;
    static struct cr_http_ticket ticket;
    static SSL_CTX *tls;
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_storage to = {0};
    struct cr_net_failure failure;
    if (!tls) {
        tls =
            cr_http_tls_new(&(struct cr_http_tls_files){.authorities = "tls.crt"}, false, NULL, 0);
        CR_ASSERT(tls && cr_tls_open_h3(&quic, NULL, &failure) == CR_OK);
    }
    memcpy(&to, &address, sizeof address);
    SSL_SESSION_free(ticket.session);
    ticket = (struct cr_http_ticket){0};
    if (strcmp(protocol, "quic") == 0)
        return cr_http_quic_dial(loop, &to, &quic, &ticket, take_any_key);
    return cr_http_tcp_dial(
        loop, &to, strcmp(protocol, "tls") == 0 ? cr_http_tls_dial(tls, "localhost") : NULL, NULL);
}

int main(int count, char **word)
{
    static const struct cr_http_events events = {.up = on_up,
                                                 .down = on_down,
                                                 .head = on_head,
                                                 .data = on_data,
                                                 .end = on_end,
                                                 .closed = on_closed};
    static struct cr_loop loop;
    static struct cr_text_file header;
    unsigned dialled = 0;
    if (count < 6 || count == 7 || !cr_loop_open(&loop))
        return fputs("crowd_bench: run tools/report crowds\n", stderr), 2;
    const uint64_t begin_us = loop.now_us, end_us = begin_us + strtoul(word[3], NULL, 10) * 1000000;
    const uint64_t most = strtoul(word[4], NULL, 10),
                   each_us = 1000000 / strtoul(word[5], NULL, 10);
    request.method = word[6];
    request.path = count > 7 ? word[7] : NULL;
    if (count > 8) {
        CR_ASSERT(cr_text_file_open(word[8], 1024, &header));
        header.text[strcspn(header.text, "\n")] = 0;
        token.value = strstr(header.text, "Bearer");
    }
    while (loop.now_us < end_us) {
        for (uint32_t i = 0;
             i < 64 && connections < most && begin_us + dialled * each_us <= loop.now_us; i++) {
            struct cr_http_conn *conn = dial(&loop, word[1], strtoul(word[2], NULL, 10));
            CR_ASSERT(conn != NULL);
            conn->events = &events;
            connections++;
            dialled++;
        }
        cr_loop_turn(&loop, connections < most ? begin_us + dialled * each_us : end_us);
    }
    printf("{\"dialled\":%u,\"connected\":%u,\"answered\":%u,\"refused\":%u}\n", dialled, connected,
           answers[2], answers[4] + answers[5]);
    return 0;
}
