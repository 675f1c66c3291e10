/* SPDX-License-Identifier: Apache-2.0 */
/* Which calls a mempool holds back after slow ones. A call ends at a chosen distance from the real
 * time, so each outcome has a margin of minutes. */
#include "node/pipeline/call_timer.h"

#include "base/testing/unit.h"
#include "os/clock.h"
#include "store/state/state_internal.h"

#define SECOND_US INT64_C(1000000)

enum { TX_BYTES = 100, MANY_READS = 1000 * 1000, PARTIES = 8 };

static struct cr_state_db db; /* only its counter is used */
static struct cr_call_timer timer;
static uint64_t clock_us;
static uint8_t last_id;

static uint64_t read_clock(void)
{
    return clock_us;
}

static void reset(void)
{
    const struct cr_mempool_limits limits = {.txs_max = 64,
                                             .txs_per_account_max = 64,
                                             .bytes_max = 1 << 20,
                                             .payload_bytes_max = 1 << 20};
    cr_mempool_free(timer.mempool);
    timer =
        (struct cr_call_timer){.db = &db, .mempool = cr_mempool_new(&limits), .now_us = read_clock};
    cr_mempool_set_fuel(timer.mempool, CR_FUEL_MAX);
}

static bool is_proposed(uint8_t party, bool is_call)
{
    uint8_t bytes[4 + TX_BYTES] = {0};
    const struct cr_tx tx = {.id = {{++last_id}},
                             .account = {{party}},
                             .bytes_count = TX_BYTES,
                             .needs_budget = is_call};
    const struct cr_mempool_carrier carrier = {1, sizeof bytes, UINT64_MAX, UINT64_MAX};
    uint32_t count;
    assert_int_equal(cr_mempool_add(timer.mempool, &tx, bytes), CR_OK);
    (void)cr_mempool_take(timer.mempool, carrier, bytes, &count);
    return count == 1;
}

/* It begins now. */
static void run_call(uint8_t id, uint32_t seat, uint64_t took_us, uint64_t reads, uint64_t fuel)
{
    const struct cr_call_watch watch = cr_call_timer_watch(&timer);
    clock_us = cr_now_us();
    watch.begin(watch.context);
    clock_us += took_us;
    db.slow_reads += reads;
    watch.end(watch.context, &(struct cr_hash){{id}}, seat, fuel);
}

static void a_very_slow_call_holds_back_all_calls_and_nothing_else(void **state)
{
    (void)state;
    reset();
    assert_true(is_proposed(1, true));
    run_call(last_id, 0, 600 * SECOND_US, MANY_READS, 0);
    assert_false(is_proposed(2, true));
    assert_true(is_proposed(1, false));
}

/* With 128 seats, a second for the disk is a party's share of 512 seconds. The calls of the other
 * seats alone hold nothing back. Some parties may share the queue of the slow one by chance. */
static void a_slow_call_holds_back_its_party(void **state)
{
    (void)state;
    uint32_t passed = 0;
    reset();
    for (uint32_t seat = 1; seat < CR_VALIDATORS_MAX; seat++)
        run_call(0, seat, 600 * SECOND_US, MANY_READS, 0);
    assert_true(is_proposed(0, true));
    run_call(last_id, 0, SECOND_US, MANY_READS, 0);
    assert_false(is_proposed(0, true));
    for (uint32_t party = 1; party <= PARTIES; party++)
        passed += is_proposed((uint8_t)party, true);
    assert_true(passed > 0);
}

static void time_without_reads_or_with_fuel_is_free(void **state)
{
    (void)state;
    reset();
    assert_true(is_proposed(1, true));
    run_call(last_id, 0, 600 * SECOND_US, 0, 0);
    run_call(last_id, 0, 600 * SECOND_US, MANY_READS, 600 * SECOND_US * 250);
    assert_true(is_proposed(1, true));
}

static void a_hold_ends(void **state)
{
    (void)state;
    reset();
    assert_true(is_proposed(1, true));
    const uint64_t ended_us = cr_now_us() - 3 * SECOND_US;
    cr_mempool_charge_disk(timer.mempool, &(struct cr_hash){{last_id}}, SECOND_US, 1, ended_us);
    assert_true(is_proposed(1, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_very_slow_call_holds_back_all_calls_and_nothing_else),
        cmocka_unit_test(a_slow_call_holds_back_its_party),
        cmocka_unit_test(time_without_reads_or_with_fuel_is_free), cmocka_unit_test(a_hold_ends)};
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    cr_mempool_free(timer.mempool);
    return failed;
}
