/* SPDX-License-Identifier: Apache-2.0 */
/* What the readers of a handover get, and when its memory goes back. */
#include "store/history/handover.h"

#include "base/testing/unit.h"

enum { MIB = 1024 * 1024 };

static struct cr_handover *handover;
static uint32_t held;
static const uint8_t signature[1];

static void release(void *memory)
{
    assert_ptr_equal(memory, &held);
    held--;
}

static int begin(void **state)
{
    (void)state;
    handover = cr_handover_new(true, release);
    return handover == NULL;
}

static int end(void **state)
{
    (void)state;
    cr_handover_free(handover);
    return held != 0;
}

static void add_tx(uint32_t position, const uint8_t *its_signature)
{
    const uint8_t ops[2] = {(uint8_t)position, 7};
    const struct cr_tx tx = {
        .id = {{(uint8_t)position}}, .ops_count = 2, .signature = its_signature};
    const struct cr_ledger_tx_result result = {
        .tx = &tx, .position = position, .result = CR_RESULT_OVERDRAFT, .ops = ops};
    cr_handover_add(handover, &result,
                    &(struct cr_tx_place){.vertex.sequence = 9, .number = position - 1});
}

/* Even commits have an own payload. All are at time 1, with transactions at positions 1 to 3. The
 * second has a movement. */
static bool put(uint64_t index, size_t bytes, const uint8_t *last_signature)
{
    static const uint8_t movement[CR_MOVEMENT_BYTES] = {5};
    const struct cr_hash tips[3] = {{{11}}, {{12}}, {{13}}};
    const struct cr_handed_commit commit = {
        .index = index, .epoch = 4, .timestamp_ms = 50, .closing = true};
    if (!cr_handover_begin(handover, &commit, 1, 3)) return false;
    add_tx(1, signature);
    add_tx(2, signature);
    cr_handover_add_movements(handover, 2, (struct cr_movements){movement, 1});
    add_tx(3, last_signature);
    cr_handover_add_tips(handover, 103, tips, 3);
    cr_handover_add_movements(handover, UINT32_MAX, (struct cr_movements){movement, 1});
    cr_handover_hold(handover, &held, bytes, index % 2 == 0);
    held++;
    cr_handover_end(handover, 1);
    return true;
}

static enum cr_err expect_item(void *context, const struct cr_history_item *item,
                               const struct cr_tx_place *place)
{
    const uint32_t position = ++*(uint32_t *)context;
    assert_true(item->is_tx && item->timestamp_ms == 50 && item->result == CR_RESULT_OVERDRAFT);
    assert_true(item->position == position && item->tx.id.bytes[0] == position);
    assert_true(item->ops[0] == position && item->ops[1] == 7);
    assert_true(item->tip.size == 100 + position && item->tip.root.bytes[0] == 10 + position);
    assert_true(place->vertex.sequence == 9 && place->number == position - 1);
    assert_int_equal(item->movements.count, position == 2);
    assert_true(position != 2 || item->movements.bytes[0] == 5);
    return CR_OK;
}

static bool read_as(enum cr_handover_reader reader, uint64_t index)
{
    uint32_t count = 0;
    struct cr_handover_visit visit = {
        .reader = reader, .each = expect_item, .context = &count, .commit.index = index};
    if (!cr_handover_read(handover, &visit)) return false;
    assert_true(visit.err == CR_OK && count == 3 && visit.commit.epoch == 4 &&
                visit.commit.closing);
    return true;
}

static void a_commit_stays_until_both_have_passed_it(void **state)
{
    (void)state;
    assert_true(put(7, MIB, signature) && put(8, MIB, signature) && put(10, MIB, signature));
    assert_true(read_as(CR_HANDOVER_HISTORY, 7));
    cr_handover_trim(handover, 2);
    assert_int_equal(held, 3);
    assert_int_equal(cr_handover_backlog(handover, CR_HANDOVER_HISTORY) / MIB, 2);
    assert_true(read_as(CR_HANDOVER_INDEX, 8));
    cr_handover_trim(handover, 2);
    assert_int_equal(held, 2);
    assert_int_equal(cr_handover_backlog(handover, CR_HANDOVER_INDEX), 0); /* 9 is not here */
    assert_false(read_as(CR_HANDOVER_INDEX, 9));
    assert_int_equal(cr_handover_backlog(handover, CR_HANDOVER_INDEX) / MIB, 1);
    assert_false(read_as(CR_HANDOVER_HISTORY, 7));
}

static void only_own_clients_make_the_node_wait_for_its_index(void **state)
{
    (void)state;
    enum { SECOND_US = 1000 * 1000 };
    assert_true(put(1, 0, signature) && read_as(CR_HANDOVER_INDEX, 1));
    assert_true(put(2, MIB, signature) && put(3, (size_t)20 * MIB, signature));
    assert_false(cr_handover_awaits_index(handover, 2 + SECOND_US));
    assert_true(put(4, 1, signature));
    assert_false(cr_handover_awaits_index(handover, SECOND_US));
    assert_true(cr_handover_awaits_index(handover, 2 + SECOND_US));
    assert_false(cr_handover_awaits_index(handover, 1 + CR_HANDOVER_US));
    cr_handover_leave(handover, CR_HANDOVER_INDEX); /* it has failed */
    assert_false(cr_handover_awaits_index(handover, 2 + SECOND_US));
    assert_true(read_as(CR_HANDOVER_INDEX, 2));
    assert_false(cr_handover_awaits_index(handover, 2 + SECOND_US));
}

static void a_commit_with_a_proposal_is_left_to_the_log(void **state)
{
    (void)state;
    assert_true(put(1, MIB, NULL));
    assert_false(read_as(CR_HANDOVER_HISTORY, 1));
}

static void readers_that_stand_still_keep_little_and_not_for_long(void **state)
{
    (void)state;
    for (uint64_t index = 1; index <= 10000; index++) {
        assert_true(put(index, index < 100 ? MIB : 0, signature));
        cr_handover_trim(handover, 2);
        assert_true(held <= (index < 100 ? CR_HANDOVER_BYTES / MIB : 2048));
    }
    assert_true(read_as(CR_HANDOVER_INDEX, 9000));
    assert_false(read_as(CR_HANDOVER_INDEX, 9000 - 4096));
    cr_handover_trim(handover, 1 + CR_HANDOVER_US);
    assert_int_equal(held, 0);
}

static enum cr_err hang(void *context, const struct cr_history_item *item,
                        const struct cr_tx_place *place)
{
    (void)context, (void)place;
    uint64_t index = 2;
    for (; index < 1000 && put(index, MIB, signature); index++)
        cr_handover_trim(handover, 1 + CR_HANDOVER_US);
    assert_in_range(index, 3, 2 * CR_HANDOVER_BYTES / MIB + 2);
    assert_int_equal(held, index - 1);
    assert_int_equal(item->ops[1], 7);
    return CR_ERR_IO;
}

static void a_reader_that_hangs_keeps_its_commit_and_a_bound(void **state)
{
    (void)state;
    struct cr_handover_visit visit = {.each = hang, .commit.index = 1};
    assert_true(put(1, MIB, signature));
    assert_true(cr_handover_read(handover, &visit));
    assert_int_equal(visit.err, CR_ERR_IO);
    cr_handover_trim(handover, 1 + CR_HANDOVER_US);
    assert_int_equal(held, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_commit_stays_until_both_have_passed_it, begin, end),
        cmocka_unit_test_setup_teardown(only_own_clients_make_the_node_wait_for_its_index, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_commit_with_a_proposal_is_left_to_the_log, begin, end),
        cmocka_unit_test_setup_teardown(readers_that_stand_still_keep_little_and_not_for_long,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_reader_that_hangs_keeps_its_commit_and_a_bound, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
