/* SPDX-License-Identifier: Apache-2.0 */
/* peer_bench.c: what the failure detector and the circuit breakers cost, with four validators. One
 * JSON line; each time is the least of five runs. */
#include <stdio.h>

#include "os/clock.h"
#include "peer/peers.h"

enum { CALLS = 2 * 1000 * 1000, RUNS = 5, PEERS = 4 };

static struct cr_peers peers;
static uint64_t now_us = 1;
static volatile uint64_t sink;

static void check_breaker(uint32_t peer)
{
    sink = cr_peers_may_request(&peers, peer, CR_REQUEST_FETCH);
}

/* Each one is recorded as an interval, which is the expensive case. */
static void hear_heartbeat(uint32_t peer)
{
    now_us += 8000;
    cr_peers_heard(&peers, peer, now_us);
}

static void time_request(uint32_t peer)
{
    cr_peers_asked(&peers, peer, CR_REQUEST_FETCH, 1, now_us);
    cr_peers_ended(&peers, peer, CR_REQUEST_FETCH, 1, CR_REQUEST_ANSWERED, now_us + 500);
}

static void run_table(uint32_t peer)
{
    cr_peers_run(&peers, now_us + peer);
    sink = cr_peers_deadline_us(&peers);
}

static double measure_ns(void (*volatile call)(uint32_t peer))
{
    uint64_t least_us = UINT64_MAX;
    for (uint32_t run = 0; run < RUNS; run++) {
        const uint64_t began_us = cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
        for (uint32_t i = 0; i < CALLS; i++)
            call(i % PEERS);
        least_us = cr_min(least_us, cr_clock_us(CLOCK_THREAD_CPUTIME_ID) - began_us);
    }
    return (double)least_us * 1000 / CALLS;
}

int main(void)
{
    for (uint32_t peer = 0; peer < PEERS; peer++)
        cr_peers_connected(&peers, peer, now_us);
    printf("{\"bench\":\"peer\",\"bytes_per_peer\":%zu,\"bytes_per_breaker\":%zu,",
           sizeof(struct cr_peer_record), sizeof(struct cr_breaker));
    printf("\"check_ns\":%.1f,", measure_ns(check_breaker));
    printf("\"heard_ns\":%.1f,", measure_ns(hear_heartbeat));
    printf("\"request_ns\":%.1f,", measure_ns(time_request));
    printf("\"turn_ns\":%.1f}\n", measure_ns(run_table));
    return 0;
}
