/* SPDX-License-Identifier: Apache-2.0 */
/* mock_nodes.h: nodes that serve TCP and HTTP/3 on the client's own loop. Each has a seat of stake
 * 1. */
#ifndef CR_CLIENT_TESTING_MOCK_NODES_H
#define CR_CLIENT_TESTING_MOCK_NODES_H

#include "http/testing.h"

#include "client/call.h"
#include "client/testing/node_answers.h"
#include "http/quic_listener.h"
#include "http/tcp_listener.h"
#include "os/clock.h"

#define DENIED "{\"type\":\"urn:creto:problem:unauthorized\"}"
#define UNTIL(condition) \
    for (const uint64_t until_us = cr_now_us() + 30000000; !(condition); turn(until_us))

enum { NODES = 4 };

static struct mock {
    const char *answer; /* NULL: requests wait */
    bool is_frozen;     /* so do probes */
    bool is_unready;
    unsigned status;                              /* of the answer; 0: as usual */
    const char *stale;                            /* the header; NULL: none */
    unsigned commit, epoch;                       /* of the headers; 0: none */
    uint32_t requests, cuts;                      /* so many requests lose their connection */
    char url[64], chain[4], token[64], path[256]; /* the last two: of the last request */
    const char *(*answer_to)(const char *path);   /* may be NULL. It sets `answer` */
    /* May be NULL. It sets any members for the answer, and can read the request's body. */
    void (*prepare)(struct mock *mock, const char *path);
    const uint8_t *body;
    size_t body_bytes;
    bool was_asked_to_wait; /* by any request */
    bool is_text;           /* the answer is a node's own, although it is no JSON */
    struct cr_http_figures figures;
    struct cr_http_server *server;
    struct cr_http_tcp_listener *tcp;
    struct cr_http_quic_listener *quic;
} mocks[NODES];
static uint32_t mocks_count;
static struct cr_client *client;
static struct cr_pool *pool;
static char why[CR_WHY_BYTES];

static inline void turn(uint64_t until_us)
{
    assert_true(cr_now_us() < until_us);
    cr_loop_turn(&pool->loop, until_us);
}

struct request {
    struct mock *mock;
    struct cr_http_stream *stream;
    uint8_t *body;
    size_t body_bytes;
};

static inline void *on_head(void *mock, struct cr_http_stream *stream)
{
    return memcpy(malloc(sizeof(struct request)), &(struct request){.mock = mock, .stream = stream},
                  sizeof(struct request));
}

static inline void on_data(void *context, const uint8_t *bytes, size_t count)
{
    struct request *request = context;
    if (count == 0) return;
    request->body = realloc(request->body, request->body_bytes + count);
    memcpy(request->body + request->body_bytes, bytes, count);
    request->body_bytes += count;
}

static inline void free_request(void *request)
{
    free(((struct request *)request)->body);
    free(request);
}

static inline void on_end(void *context)
{
    struct mock *mock = ((struct request *)context)->mock;
    struct cr_http_stream *stream = ((struct request *)context)->stream;
    mock->body = ((struct request *)context)->body;
    mock->body_bytes = ((struct request *)context)->body_bytes;
    if (mock->prepare) mock->prepare(mock, cr_http_head_find(&stream->head, ":path"));
    char commit[16], epoch[16];
    (void)snprintf(epoch, sizeof epoch, "%u", mock->epoch);
    (void)snprintf(commit, sizeof commit, "%u", mock->commit);
    const struct cr_http_field fields[] = {{"Creto-Level", "0"},
                                           {"Creto-Chain", mock->chain},
                                           {"Creto-Commit", commit},
                                           {"Creto-Epoch", epoch},
                                           {"Creto-Stale", mock->stale}};
    const bool is_probe = strcmp(cr_http_head_find(&stream->head, ":path"), "/readyz") == 0;
    if (mock->answer_to) mock->answer = mock->answer_to(cr_http_head_find(&stream->head, ":path"));
    const char *body = is_probe ? "{}" : mock->answer,
               *token = cr_http_head_find(&stream->head, "Authorization");
    if (token) (void)snprintf(mock->token, sizeof mock->token, "%s", token);
    mock->requests += !is_probe;
    mock->was_asked_to_wait |= cr_http_head_find(&stream->head, "Prefer") != NULL;
    if (!is_probe)
        (void)snprintf(mock->path, sizeof mock->path, "%s",
                       cr_http_head_find(&stream->head, ":path"));
    if (mock->cuts > 0) {
        mock->cuts--;
        stream->conn->ops->close(stream->conn);
    } else if (!body || mock->is_frozen) {
        assert_true(cr_http_suspend(stream));
    } else {
        const unsigned status = is_probe && mock->is_unready ? 503
                                : !is_probe && mock->status  ? mock->status
                                : strcmp(body, DENIED) == 0  ? 401
                                                             : 200;
        const bool is_foreign = body[0] != '{' && !mock->is_text;
        cr_http_answer(stream, &(struct cr_http_message){.status = status,
                                                         .fields = fields,
                                                         .fields_count = is_foreign    ? 0
                                                                         : mock->stale ? 5
                                                                                       : 4,
                                                         .body = body,
                                                         .body_count = strlen(body)});
    }
}

static inline void start(bool keeps_warm, enum cr_client_transport transport)
{
    struct cr_client_options options;
    struct cr_net_failure failure;
    struct cr_public_key key;
    cr_client_defaults(&options);
    options.keeps_warm = keeps_warm;
    assert_int_equal(cr_client_open(&options, &client, why), CR_OK);
    pool = &client->pool;
    pool->options.transport = transport;
    struct cr_credentials *known = &pool->credentials;
    assert_int_equal(cr_tls_open_h3(&known->quic, NULL, &failure), CR_OK);
    known->seats = calloc(NODES, sizeof *known->seats);
    known->stake_total = known->seats_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        cr_secret_key_free(test_transport_key((uint8_t)i, &key));
        known->seats[i] = (struct cr_known_seat){.name = {(char)('a' + i)}, .stake = 1};
        memcpy(known->seats[i].key, key.bytes, CR_MLDSA65_KEY_BYTES);
    }
    memset(mocks, 0, sizeof mocks);
    mocks_count = 0;
}

/* With the key of this seat. Its port stands between the two parts of its URL. */
static inline struct mock *add_at(const char *before, const char *after, uint8_t seat,
                                  const char *answer)
{
    struct mock *mock = &mocks[mocks_count++];
    const struct cr_http_handler handler = {
        .context = mock, .head = on_head, .data = on_data, .end = on_end, .closed = free_request};
    struct cr_secret_key *key = test_transport_key(seat, &test_expected);
    struct cr_net_failure failure;
    mock->answer = answer;
    mock->server = cr_http_server_new(&pool->loop, &handler, 1024, &mock->figures);
    const struct cr_http_tcp_config tcp = {
        .loop = &pool->loop, .server = mock->server, .address = "127.0.0.1:0"};
    struct cr_http_quic_config quic = {
        .loop = &pool->loop, .server = mock->server, .figures = &mock->figures};
    do { /* another program may have that port for UDP */
        cr_http_tcp_listener_close(mock->tcp);
        assert_int_equal(cr_http_tcp_listen(&tcp, &mock->tcp, why), CR_OK);
        quic.address = cr_http_tcp_address(mock->tcp);
    } while (cr_http_quic_listen(&quic, key, &mock->quic, &failure) != CR_OK);
    cr_secret_key_free(key);
    struct sockaddr_in address;
    memcpy(&address, &quic.address, sizeof address);
    (void)snprintf(mock->url, sizeof mock->url, "%s:%u%s", before, ntohs(address.sin_port), after);
    assert_int_equal(cr_client_add_node(client, mock->url), CR_OK);
    return mock;
}

static inline struct mock *add(uint8_t seat, const char *answer)
{
    return add_at("http://127.0.0.1", "", seat, answer);
}

static inline void stop(void)
{
    for (struct cr_call *first; (first = TAILQ_FIRST(&client->open)) != NULL;)
        cr_call_free(first->whole ? first->whole : first);
    while (!TAILQ_EMPTY(&client->done))
        cr_call_free(TAILQ_FIRST(&client->done));
    for (struct mock *mock = mocks; mock < mocks + mocks_count; mock++) {
        cr_http_server_stop(mock->server);
        cr_http_tcp_listener_close(mock->tcp);
        cr_http_quic_listener_close(mock->quic);
        cr_http_server_free(mock->server);
    }
    cr_client_close(client);
}

#endif
