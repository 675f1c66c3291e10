/* SPDX-License-Identifier: Apache-2.0 */
/* Which transactions a mempool holds back for their reads. Reports are dated in the future, so no
 * window grows while a test runs. */
#include "node/pipeline/read_pace.h"

#include "base/testing/unit.h"
#include "ledger/reads.h"
#include "ledger/testing/contracts.h"
#include "node/pipeline/mempool.h"

enum { TXS_MAX = 1024, BATCH = 1000, SMALL = 20, SECOND_US = 1000 * 1000 };

static struct cr_mempool *mempool;
static uint32_t added;

static struct cr_hash id_of(uint32_t number)
{
    return cr_hash_of(&number, sizeof number);
}

static void reset(void)
{
    cr_mempool_free(mempool);
    mempool = cr_mempool_new(&(struct cr_mempool_limits){.txs_max = TXS_MAX,
                                                         .txs_per_account_max = TXS_MAX,
                                                         .bytes_max = 1 << 20,
                                                         .payload_bytes_max = 1 << 20});
    added = 0;
}

/* Adds so many transactions, and returns how many of all waiting ones a vertex takes. */
static uint32_t offer(uint8_t account, uint32_t reads, uint32_t count)
{
    static uint8_t payload[5 * TXS_MAX];
    const struct cr_mempool_carrier carrier = {1, sizeof payload, UINT64_MAX, UINT64_MAX};
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_tx tx = {.id = id_of(added++),
                                 .account = {{account}},
                                 .bytes_count = 1,
                                 .ops_count = reads - CR_READS_PER_TX};
        assert_int_equal(cr_mempool_add(mempool, &tx, payload), CR_OK);
    }
    (void)cr_mempool_take(mempool, carrier, payload, &count);
    return count;
}

/* A run executes all carried transactions. */
static void execute(struct cr_read_report report)
{
    if (report.available == 0) report.available = CR_READS_UNLIMITED;
    report.now_us = UINT64_MAX;
    cr_mempool_learn_reads(mempool, &report);
    for (uint32_t i = 0; i < added; i++) {
        const struct cr_hash id = id_of(i);
        bool is_carried;
        if (cr_mempool_find(mempool, &id, &is_carried) && is_carried)
            cr_mempool_remove(mempool, &id);
    }
}

static void only_a_run_that_waits_for_the_disk_holds_batches_back(void **unused)
{
    (void)unused;
    reset();
    assert_int_equal(offer(1, BATCH, 60), 60);
    execute((struct cr_read_report){.took_us = SECOND_US, .slow_reads = 10});
    assert_int_equal(offer(1, BATCH, 60), 60);
    execute((struct cr_read_report){.took_us = 1000, .slow_reads = 60000});
    assert_int_equal(offer(1, BATCH, 60), 60);
    execute((struct cr_read_report){.took_us = SECOND_US, .slow_reads = 60000});
    assert_int_equal(offer(1, BATCH, 60), 6); /* they take a tenth of a second */
    execute((struct cr_read_report){0});
    assert_int_equal(offer(1, BATCH, 0), 6);
}

static void only_other_accounts_pass_a_batch(void **unused)
{
    (void)unused;
    uint32_t passed = 0;
    reset();
    execute((struct cr_read_report){.is_cold = true});
    assert_int_equal(offer(1, BATCH, 60), 16);
    assert_int_equal(offer(1, SMALL, 1), 0);
    for (uint8_t account = 2; account < 60; account++)
        passed += offer(account, BATCH, 2);
    assert_int_equal(passed, 16);
    assert_int_equal(offer(0, SMALL, 100), 100);
}

static void a_window_grows_again(void **unused)
{
    (void)unused;
    struct cr_read_pace pace;
    cr_read_pace_init(&pace);
    cr_read_pace_take(&pace, 4500, 0);
    cr_read_pace_learn(&pace, &(struct cr_read_report){.took_us = SECOND_US, .slow_reads = 4500});
    assert_false(cr_read_pace_has_window(&pace, BATCH, true, 0));
    assert_true(cr_read_pace_has_window(&pace, BATCH, true, SECOND_US));
}

static void batches_and_small_transactions_share_the_budget(void **unused)
{
    (void)unused;
    reset();
    execute((struct cr_read_report){.available = CR_URGENT_READS + 5000});
    assert_int_equal(offer(1, BATCH, 10), 3);
    assert_int_equal(offer(2, SMALL, 500), 100);
    execute((struct cr_read_report){.available = CR_URGENT_READS + 100});
    assert_int_equal(offer(2, SMALL, 0), 1); /* it is a batch */
    execute((struct cr_read_report){.available = CR_URGENT_READS + 100});
    assert_int_equal(offer(2, SMALL, 0), 5);
}

static void mark_urgent(uint32_t first, uint32_t count)
{
    for (uint32_t i = first; i < first + count; i++) {
        const struct cr_hash id = id_of(i);
        cr_mempool_mark_urgent(mempool, &id);
    }
}

/* The budget admits one transaction at a time. Returns how many go before this one. */
static uint32_t count_before(uint32_t number)
{
    const struct cr_hash id = id_of(number);
    for (uint32_t count = 0;; count++) {
        bool is_carried;
        execute((struct cr_read_report){.available = CR_URGENT_READS + 1});
        assert_int_equal(offer(0, SMALL, 0), 1);
        assert_true(cr_mempool_find(mempool, &id, &is_carried));
        if (is_carried) return count;
    }
}

/* A READY expires within seconds, and an approval for the decider counts as a batch. */
static void an_urgent_transaction_passes_a_flood(void **unused)
{
    (void)unused;
    reset();
    execute((struct cr_read_report){.available = -1});
    assert_int_equal(offer(1, SMALL, 200) + offer(2, 6, 1) + offer(3, BATCH, 1), 0);
    mark_urgent(200, 2);
    assert_int_equal(count_before(200), 0);
    assert_int_equal(count_before(201), 1);
}

/* The budget suffices for a small transaction, but not for the batch that is next. */
static void decisions_pass_a_backlog_of_their_account(void **unused)
{
    (void)unused;
    reset();
    for (uint32_t i = 0; i < 3; i++) {
        execute((struct cr_read_report){.available = CR_URGENT_READS + 100});
        assert_int_equal(offer(1, BATCH, 1) + offer(1, 5, 1), 0);
        mark_urgent(added - 1, 1);
        assert_int_equal(offer(1, 5, 0), 1);
    }
}

static void an_urgent_flood_keeps_nobody_out(void **unused)
{
    (void)unused;
    reset();
    execute((struct cr_read_report){.available = -1});
    assert_int_equal(offer(1, SMALL, 1) + offer(2, 6, 200) + offer(3, 6, 1), 0);
    mark_urgent(1, 201);
    assert_int_equal(count_before(0), 1);
    assert_int_equal(count_before(201), 0);
}

/* The largest transaction without proposals starts as late as it can. No refill follows. */
static void a_large_transaction_leaves_reads_for_decisions(void **unused)
{
    (void)unused;
    enum { LARGEST = CR_READS_PER_TX + CR_OPS_MAX + CR_FUEL_MAX / 2000, DECISION = 5 };
    int64_t available = INT64_C(2) * CR_READS_SAVED_MAX;
    reset();
    for (;; available -= SMALL) {
        execute((struct cr_read_report){.available = available});
        if (available <= CR_URGENT_READS + SMALL) break;
        assert_int_equal(offer(1, SMALL, 1), 1);
    }
    assert_int_equal(offer(1, LARGEST, 2), 1);
    available -= LARGEST;
    for (uint32_t i = 0; i <= 16; i++, available -= DECISION) {
        execute((struct cr_read_report){.available = available});
        assert_int_equal(offer(2, DECISION, 1), 0);
        mark_urgent(added - 1, 1);
        assert_int_equal(offer(2, DECISION, 0), i < 16); /* then the others have their turn */
    }
}

static uint32_t estimate(struct world *world, struct cr_op op)
{
    const struct draft draft = draft_of(world, test_account(CALLER), op);
    struct cr_tx tx;
    assert_int_equal(cr_tx_decode_unsigned(draft.bytes, draft.count, &tx), CR_OK);
    return cr_read_pace_estimate(&tx);
}

static void a_proposal_cannot_hide_a_batch(void **unused)
{
    (void)unused;
    struct world *world = contracts_world_open();
    const struct draft draft = draft_of(world, test_account(OWNER), op_nothing());
    assert_int_equal(estimate(world, op_propose(&draft)), 5 + CR_OPS_MAX);
    assert_int_equal(estimate(world, op_approve(draft.id, false)), 5 + CR_OPS_MAX);
    assert_int_equal(estimate(world, op_approve(draft.id, true)), 5);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_run_that_waits_for_the_disk_holds_batches_back),
        cmocka_unit_test(only_other_accounts_pass_a_batch),
        cmocka_unit_test(a_window_grows_again),
        cmocka_unit_test(batches_and_small_transactions_share_the_budget),
        cmocka_unit_test(an_urgent_transaction_passes_a_flood),
        cmocka_unit_test(decisions_pass_a_backlog_of_their_account),
        cmocka_unit_test(an_urgent_flood_keeps_nobody_out),
        cmocka_unit_test(a_large_transaction_leaves_reads_for_decisions),
        cmocka_unit_test(a_proposal_cannot_hide_a_batch),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    cr_mempool_free(mempool);
    return failed;
}
