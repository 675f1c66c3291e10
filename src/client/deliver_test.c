/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/deliver.h"
#include "client/read.h"
#include "client/testing/node_answers.h"
#include "os/clock.h"

/* ---- what an answer means ---- */

struct meaning {
    int status;
    const char *item;
    enum cr_delivery delivery;
};

static const struct meaning meanings[] = {
    {200, "{\"state\":\"final\",\"result\":\"ok\",\"commit_index\":7}", CR_DELIVERY_FINAL},
    {200, "{\"state\":\"rejected\",\"result\":\"overdraft\",\"commit_index\":7}",
     CR_DELIVERY_REJECTED},
    {202, "{\"state\":\"received\",\"outcome\":\"unknown\"}", CR_DELIVERY_RECEIVED},
    {200, "{\"state\":\"expired\",\"result\":\"expired\"}", CR_DELIVERY_EXPIRED},
    {200, "{\"state\":\"rejected\",\"result\":\"malformed\"}", CR_DELIVERY_INVALID},
    {422, "{\"type\":\"urn:creto:problem:wrong-chain\"}", CR_DELIVERY_INVALID},
    {200, "{\"state\":\"unknown\",\"result\":\"unknown-account\"}", CR_DELIVERY_REFUSED},
    {401, "{\"type\":\"urn:creto:problem:bad-signature\"}", CR_DELIVERY_REFUSED},
    {200, "{\"state\":\"unknown\",\"result\":\"overloaded\"}", CR_DELIVERY_OPEN},
    {200, "{\"state\":\"unknown\",\"result\":\"over-fuel\"}", CR_DELIVERY_OPEN},
    /* answers of version 0.1.0 */
    {200, "{\"state\":\"rejected\",\"result\":\"overloaded\",\"outcome\":\"definite\"}",
     CR_DELIVERY_OPEN},
    {200, "{\"state\":\"rejected\",\"result\":\"unavailable\",\"outcome\":\"definite\"}",
     CR_DELIVERY_OPEN},
    /* not from a node: a proxy, or another service on that port */
    {503, "{\"state\":\"final\"}", CR_DELIVERY_OPEN},
    {404, "{}", CR_DELIVERY_OPEN},
    {200, "{}", CR_DELIVERY_OPEN},
    {413, "[]", CR_DELIVERY_OPEN},
};

/* Must hold: only an answer that holds at all nodes for ever ends the delivery. */
static void only_final_answers_end_the_delivery(void **state)
{
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(meanings); i++) {
        json_t *item = json_loads(meanings[i].item, 0, NULL);
        assert_non_null(item);
        assert_int_equal(cr_delivery_judge(meanings[i].status, item), meanings[i].delivery);
        json_decref(item);
    }
    assert_int_equal(cr_delivery_judge(200, NULL), CR_DELIVERY_OPEN); /* no JSON */
}

/* ---- scripted nodes ---- */

enum { NODES = 3, STEPS = 4 };
#define LISTED(item) "{\"results\":[" item "]}"
#define FINAL                                        \
    LISTED("{\"state\":\"final\",\"result\":\"ok\"," \
           "\"commit_index\":9,\"position\":0}")
#define EXPIRED         LISTED("{\"state\":\"expired\",\"result\":\"expired\"}")
#define UNKNOWN_ACCOUNT LISTED("{\"state\":\"unknown\",\"result\":\"unknown-account\"}")
#define OVERLOADED      LISTED("{\"state\":\"unknown\",\"result\":\"overloaded\"}")
#define NOT_KNOWN       "{\"type\":\"urn:creto:problem:unknown-transaction\",\"state\":\"unknown\"}"

enum { SILENT = -1, GONE = -2 };

/* Special statuses: 0 closes the connection, SILENT keeps it open without answering, and GONE
 * (first step only) means that nothing listens on the port. */
struct step {
    int status;
    const char *body;
};

struct script {
    struct step steps[STEPS]; /* answers to POST, in order; the last one repeats */
    struct step lookup;       /* answer to GET */
    int fd;
    uint16_t port;
    atomic_uint posts, lookups;
    pthread_t thread;
};

static struct script scripts[NODES];
static struct cr_client *client;
static char why[CR_WHY_BYTES];

static const uint8_t transaction[] = {1, 0, 0, 0, 7};

/* Reads the whole request: to close a connection with unread bytes resets it, and the client may
 * lose the answer. True: it is a GET. */
static bool read_request(int fd)
{
    char text[4096] = {0};
    size_t count = 0;
    for (;;) {
        const ssize_t got = recv(fd, text + count, sizeof text - 1 - count, 0);
        if (got <= 0) return false;
        count += (size_t)got;
        const char *gap = strstr(text, "\r\n\r\n");
        if (gap == NULL) continue;
        if (text[0] == 'G') return true;
        if (gap + 4 + sizeof transaction == text + count) return false;
    }
}

static void answer(struct script *script, int fd)
{
    char head[128];
    const bool is_get = read_request(fd);
    const uint32_t turn = is_get ? 0 : atomic_fetch_add(&script->posts, 1);
    const struct step *step = &script->steps[turn < STEPS ? turn : STEPS - 1];
    while (!is_get && step->status == 0 && step->body == NULL && step > script->steps)
        step--;
    if (is_get) {
        atomic_fetch_add(&script->lookups, 1);
        step = &script->lookup;
    }
    if (step->status == SILENT) return; /* leaves the connection open */
    if (step->status > 0) {
        const int count = snprintf(
            head, sizeof head, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n",
            step->status, strlen(step->body));
        (void)!send(fd, head, (size_t)count, MSG_NOSIGNAL);
        (void)!send(fd, step->body, strlen(step->body), MSG_NOSIGNAL);
    }
    close(fd);
}

static void *serve(void *context)
{
    struct script *script = context;
    for (;;) {
        const int fd = accept(script->fd, NULL, NULL);
        if (fd < 0) return NULL;
        answer(script, fd);
    }
}

static void start(struct script *script)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t count = sizeof address;
    script->fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(script->fd, (struct sockaddr *)&address, sizeof address), 0);
    if (script->steps[0].status != GONE) assert_int_equal(listen(script->fd, 16), 0);
    assert_int_equal(getsockname(script->fd, (struct sockaddr *)&address, &count), 0);
    char url[CR_URL_BYTES_MAX];
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(address.sin_port));
    assert_int_equal(cr_client_add_node(client, url), CR_OK);
    assert_int_equal(pthread_create(&script->thread, NULL, serve, script), 0);
}

static void start_all(uint32_t count)
{
    struct cr_client_options options;
    cr_client_defaults(&options);
    options.keeps_warm = false;
    assert_int_equal(cr_client_open(&options, &client, why), CR_OK);
    for (uint32_t i = 0; i < count; i++)
        start(&scripts[i]);
}

static void stop_all(void)
{
    const uint32_t count = client->pool.nodes_end;
    cr_client_close(client);
    for (uint32_t i = 0; i < count; i++) {
        shutdown(scripts[i].fd, SHUT_RDWR);
        pthread_join(scripts[i].thread, NULL);
        close(scripts[i].fd);
    }
}

static enum cr_delivery deliver(uint32_t count, uint32_t timeout_ms, bool sent_before)
{
    struct cr_delivery_end end;
    start_all(count);
    cr_deliver(client,
               &(struct cr_delivery_order){
                   .parcels = &(struct cr_parcel){.bytes = transaction + 4, .count = 1},
                   .count = 1,
                   .deadline_us = cr_now_us() + timeout_ms * UINT64_C(1000),
                   .sent_before = sent_before},
               &end);
    stop_all();
    json_decref(end.item);
    return end.delivery;
}

static void write_script(uint32_t node, struct step first, struct step second, struct step lookup)
{
    memset(&scripts[node], 0, sizeof scripts[node]);
    scripts[node].steps[0] = first;
    scripts[node].steps[1] = second;
    scripts[node].lookup = lookup;
}

static const struct step none, final = {200, FINAL}, full = {200, OVERLOADED}, cut,
                               silent = {SILENT, ""}, gone = {GONE, ""}, expired = {200, EXPIRED},
                               refused = {200, UNKNOWN_ACCOUNT}, lost = {404, NOT_KNOWN};

/* Set up: nodes that are overloaded, down or behind. Must hold: the next node gets the transaction
 * at once, and the first one gets it again. */
static void next_node_gets_what_one_cannot_take(void **state)
{
    (void)state;
    write_script(0, full, none, none);
    write_script(1, cut, cut, none);
    write_script(2, refused, final, none);
    assert_int_equal(deliver(3, 5000, false), CR_DELIVERY_FINAL);
    assert_int_equal(atomic_load(&scripts[2].posts), 2);
}

/* Set up: a node that accepts the connection and never answers. Must hold: the next one gets the
 * transaction after two seconds. */
static void hanging_node_delays_delivery_by_two_seconds(void **state)
{
    (void)state;
    const uint64_t begin_us = cr_now_us();
    write_script(0, silent, silent, none);
    write_script(1, final, none, none);
    assert_int_equal(deliver(2, 20000, false), CR_DELIVERY_FINAL);
    assert_true(cr_now_us() - begin_us >= UINT64_C(2000) * 1000);
}

/* Must hold: "expired" counts only if the node has no result either, because version 0.1.0 also
 * says it of transactions that it has executed. */
static void expiry_is_confirmed_by_a_query(void **state)
{
    (void)state;
    write_script(0, expired, none, lost);
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_EXPIRED);
    assert_int_equal(atomic_load(&scripts[0].lookups), 1);
    write_script(
        0, expired, none,
        (struct step){200,
                      "{\"state\":\"final\",\"result\":\"ok\",\"commit_index\":9,\"position\":0}"});
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_FINAL);
}

/* Must hold: a transaction that every node refuses is closed, unless a node may have it: from an
 * attempt that was cut off, or from an earlier process. */
static void refused_transaction_is_closed_if_no_node_has_it(void **state)
{
    (void)state;
    write_script(0, refused, none, none);
    write_script(1, refused, none, none);
    assert_int_equal(deliver(2, 5000, false), CR_DELIVERY_REFUSED);
    write_script(0, gone, none, none);
    write_script(1, refused, none, none);
    assert_int_equal(deliver(2, 5000, false), CR_DELIVERY_REFUSED);
    write_script(0, refused, none, none);
    assert_int_equal(deliver(1, 300, true), CR_DELIVERY_OPEN);
    write_script(0, refused, none, none);
    write_script(1, cut, refused, none);
    assert_int_equal(deliver(2, 300, false), CR_DELIVERY_OPEN);
    /* A proxy may have forwarded it before it answered in the place of the node. */
    write_script(0, (struct step){504, "<html>"}, refused, none);
    assert_int_equal(deliver(1, 300, false), CR_DELIVERY_OPEN);
}

#define ZEROS "00000000000000000000000000000000"
#define ONES  "11111111111111111111111111111111"

/* Set up: a node that is starting and does not know its chain yet. Must hold: the next node is
 * asked, and a chain of zeros is never returned. */
static void chain_comes_from_a_node_that_is_ready(void **state)
{
    static const struct step starting = {200,
                                         "{\"ready\":false,\"genesis_id\":\"" ZEROS ZEROS
                                         "\",\"commit_index\":0,\"epoch\":1" REST_OF_STATUS "}"};
    static const struct step ready = {200, "{\"ready\":true,\"genesis_id\":\"" ONES ONES
                                           "\",\"commit_index\":7,\"epoch\":1" REST_OF_STATUS "}"};
    struct cr_client_chain chain = {0};
    (void)state;
    write_script(0, none, none, starting);
    write_script(1, none, none, ready);
    start_all(2);
    struct cr_read read;
    assert_int_equal(cr_read_chain(client, &chain, &read), CR_OK);
    stop_all();
    assert_int_equal(chain.commit_index, 7);
    assert_int_equal(chain.chain[0], 0x11);
    start_all(1);
    assert_int_equal(cr_read_chain(client, &chain, &read), CR_ERR_UNAVAILABLE);
    assert_non_null(strstr(read.why, "no node says which chain it serves"));
    stop_all();
}

/* Must hold: after "pruned" the next node is asked, and only a result closes the transaction. */
static void pruned_outcome_stays_open(void **state)
{
    static const struct step pruned = {200,
                                       LISTED("{\"state\":\"unknown\",\"result\":\"pruned\"}")};
    (void)state;
    write_script(0, pruned, none, none);
    write_script(1, final, none, none);
    assert_int_equal(deliver(2, 5000, false), CR_DELIVERY_FINAL);
    write_script(0, expired, none, (struct step){410, "{\"type\":\"urn:creto:problem:pruned\"}"});
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_OPEN);
    assert_int_equal(atomic_load(&scripts[0].posts), 1);
    write_script(0, pruned, refused, none);
    write_script(1, refused, none, none);
    assert_int_equal(deliver(2, 500, false), CR_DELIVERY_OPEN);
}

/* Must hold: a refusal for the account closes the transaction, unless all validators have seen it:
 * then any of them can propose it again. One that is over its quota is sent again, but not one that
 * no window of the quota has room for. */
static void refusals_that_leave_the_id_usable_are_no_outcome(void **state)
{
    static const struct step locked = {
        200, LISTED("{\"state\":\"unknown\",\"result\":\"account-locked\"}")};
    static const struct step published = {
        200, LISTED("{\"state\":\"unknown\",\"result\":\"fee-unpaid\",\"published\":true}")};
    static const struct step over = {200,
                                     LISTED("{\"state\":\"unknown\",\"result\":\"over-quota\"}")};
    static const struct step above = {200,
                                      LISTED("{\"state\":\"unknown\",\"result\":\"above-quota\"}")};
    (void)state;
    write_script(0, above, final, none);
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_REFUSED);
    write_script(0, locked, none, none);
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_REFUSED);
    write_script(0, published, refused, none);
    assert_int_equal(deliver(1, 500, false), CR_DELIVERY_OPEN);
    write_script(0, over, final, none);
    assert_int_equal(deliver(1, 5000, false), CR_DELIVERY_FINAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_final_answers_end_the_delivery),
        cmocka_unit_test(next_node_gets_what_one_cannot_take),
        cmocka_unit_test(hanging_node_delays_delivery_by_two_seconds),
        cmocka_unit_test(expiry_is_confirmed_by_a_query),
        cmocka_unit_test(refused_transaction_is_closed_if_no_node_has_it),
        cmocka_unit_test(chain_comes_from_a_node_that_is_ready),
        cmocka_unit_test(pruned_outcome_stays_open),
        cmocka_unit_test(refusals_that_leave_the_id_usable_are_no_outcome),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
