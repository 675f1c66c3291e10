/* SPDX-License-Identifier: Apache-2.0 */
/* The pool of the client library. It runs in the folder of a `localnet up --tls`:
 *
 *   pool_bench tcp|http3 URLS                       warm connections beside new ones
 *   pool_bench tcp|http3 URLS OPERATION PID SIGNAL  1,000 transactions; node 0 gets the signal */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/histogram.h"
#include "client/call.h"
#include "os/clock.h"

enum { ACQUIRES = 10 * 1000 * 1000, SAMPLES = 40, OPEN = 1000 };

static char why[CR_WHY_BYTES];

static void must(enum cr_err err)
{
    if (err == CR_OK) return;
    fprintf(stderr, "pool_bench: %s\n", why);
    exit(1);
}

static double acquire_ns(struct cr_pool *pool)
{
    const struct cr_authors none = {0};
    const uint64_t begin_ns = cr_now_ns();
    for (uint32_t i = 0; i < ACQUIRES; i++)
        CR_ASSERT(cr_links_acquire(pool->nodes[cr_pool_choose(pool, &none, CR_NO_NODE)]) != NULL);
    return (double)(cr_now_ns() - begin_ns) / ACQUIRES;
}

/* From the call until its request is sent, and until it has its answer. */
struct times {
    struct cr_histogram sent_us, done_us;
};

static void time_request(struct cr_client *client, struct times *times)
{
    const uint64_t begin_us = cr_now_us(), requests = client->pool.stats.requests;
    struct cr_call *call;
    must(cr_client_get(client, "/v1/status", 0, &call));
    while (client->pool.stats.requests == requests && !call->is_done)
        cr_loop_turn(&client->pool.loop, UINT64_MAX);
    cr_histogram_add(&times->sent_us, cr_now_us() - begin_us);
    CR_ASSERT(cr_call_wait(call) == CR_OK && cr_call_status(call) == 200);
    cr_histogram_add(&times->done_us, cr_now_us() - begin_us);
    cr_call_free(call);
}

static void hang_up(struct cr_client *client, bool keeps_tickets)
{
    struct cr_pool_node *node = client->pool.nodes[0];
    cr_links_drop(node, "");
    cr_client_run(client);
    if (keeps_tickets) return;
    SSL_SESSION_free(node->tcp.ticket.session);
    SSL_SESSION_free(node->quic.ticket.session);
    node->tcp.ticket = node->quic.ticket = (struct cr_http_ticket){0};
}

static void compare_connections(struct cr_client *client)
{
    static const char *const names[] = {"new", "resumed", "warm", "busy"};
    static struct times times[CR_COUNT_OF(names)];
    printf("{\"acquire_ns\":%.1f", acquire_ns(&client->pool));
    client->pool.options.keeps_warm = false;
    for (uint32_t i = 1; i < client->pool.nodes_end; i++)
        cr_pool_remove(&client->pool, i);
    for (uint32_t kind = 0; kind < CR_COUNT_OF(names); kind++) {
        for (uint32_t i = 0; i < SAMPLES; i++) {
            if (kind < 2) hang_up(client, kind == 1);
            /* It keeps below the handshakes that a node allows, and cools the caches. */
            if (kind < 3) usleep(45000);
            time_request(client, &times[kind]);
        }
        printf(",\"%s\":{\"sent_us\":%u,\"done_us\":%u}", names[kind],
               (unsigned)cr_histogram_quantile(&times[kind].sent_us, 50000),
               (unsigned)cr_histogram_quantile(&times[kind].done_us, 50000));
    }
    puts("}");
}

/* Each transaction is a call of its own. The signal comes when the first ones have been sent. */
static void fail_over(struct cr_client *client, const char *operation, pid_t victim, int number)
{
    static struct cr_call *calls[OPEN];
    struct cr_client_key *key;
    struct cr_terms terms;
    uint32_t final = 0;
    must(cr_client_key_load("client.key", &key, why));
    must(cr_client_terms(client, &terms, why));
    for (uint32_t i = 0; i < OPEN; i++) {
        struct cr_bytes tx;
        must(cr_client_sign(key, &terms, operation, &tx, why));
        must(cr_client_submit(client, &tx, 1, 60000, &calls[i]));
        calls[i]->preferred = i % client->pool.nodes_end;
        free(tx.bytes);
    }
    cr_client_run(client);
    const uint32_t at_victim = client->pool.nodes[0]->open;
    const uint64_t begin_us = cr_now_us();
    CR_ASSERT(victim > 1 && kill(victim, number) == 0);
    for (uint32_t i = 0; i < OPEN; i++) {
        final += cr_call_wait(calls[i]) == CR_OK &&
                 cr_call_outcome(calls[i], 0, NULL) == CR_OUTCOME_FINAL;
        cr_call_free(calls[i]);
    }
    printf("{\"final\":%u,\"at_victim\":%u,\"resent\":%u,\"ms\":%u}\n", final, at_victim,
           (unsigned)client->pool.stats.resent, (unsigned)((cr_now_us() - begin_us) / 1000));
    cr_client_key_free(key);
}

int main(int count, char **word)
{
    struct cr_client_options options;
    struct cr_client_stats stats;
    struct cr_client *client;
    if (count != 3 && count != 6) return fputs("pool_bench: run tools/report pool\n", stderr), 2;
    cr_client_defaults(&options);
    options.transport = strcmp(word[1], "tcp") == 0 ? CR_TRANSPORT_TCP : CR_TRANSPORT_HTTP3;
    options.nodes = word[2];
    options.genesis = "genesis.json";
    options.token_file = "client.tokens";
    options.ca_file = "tls.crt";
    must(cr_client_open(&options, &client, why));
    alarm(120);
    do {
        cr_loop_turn(&client->pool.loop, UINT64_MAX);
        cr_client_stats(client, &stats);
    } while (stats.nodes_ready < stats.nodes);
    if (count == 3)
        compare_connections(client);
    else
        fail_over(client, word[3], (pid_t)strtol(word[4], NULL, 10),
                  (int)strtol(word[5], NULL, 10));
    cr_client_close(client);
    return 0;
}
