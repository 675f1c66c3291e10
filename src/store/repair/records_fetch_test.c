/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/records_internal.h"
#include "store/testing/disk.h"

enum { PEERS = 3, QUICK_US = 1000, SLOW_US = 9 * 1000 * 1000 };

static uint64_t clock_us;
static char asked[PEERS + 1]; /* the peers in their order, as digits */

static uint64_t now_us(void)
{
    return clock_us;
}

static struct cr_authors connected(void *context)
{
    struct cr_authors all = {0};
    (void)context;
    for (uint32_t peer = 0; peer < PEERS; peer++)
        cr_authors_add(&all, peer);
    return all;
}

static bool ask(void *context, uint32_t peer, uint64_t commit, struct cr_reader request,
                struct cr_reader *answer)
{
    (void)context;
    (void)commit;
    clock_us += peer == 0 ? SLOW_US : QUICK_US;
    asked[strlen(asked)] = (char)('0' + peer);
    *answer = cr_reader_of(request.bytes, 0);
    return true;
}

static bool are_enough(void *context, const struct cr_authors *peers)
{
    (void)context;
    return cr_authors_count(peers) == PEERS;
}

/* Peer 0 answers just in time. No peer has the records, so each request shows the whole order. */
static void a_slow_peer_is_asked_last(void **state)
{
    static struct cr_records_job job = {
        .peers = {.connected = connected, .ask = ask, .are_enough = are_enough, .now_us = now_us}};
    static struct cr_records records;
    (void)state;
    records.job = &job;
    for (uint64_t commit = 0; commit < 100; commit++) {
        memset(asked, 0, sizeof asked);
        assert_int_equal(cr_records_fetch_vertex(&records, commit, NULL), CR_ERR_NOT_FOUND);
        assert_string_equal(asked, commit == 0 ? "012" : "120");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_slow_peer_is_asked_last)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
