/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "wire/bar_message.h"

enum { AUTHOR = 3, SENDER = 1 };

static uint8_t frame[CR_BAR_BYTES_MAX + 1], list[CR_BAR_LIST_BYTES_MAX + CR_BAR_ENTRY_BYTES];

static bool passes(enum cr_bar_kind kind, uint32_t sender, const uint8_t *body, size_t count)
{
    const struct cr_bar_message sent = {kind, 7, AUTHOR, sender, body, count};
    struct cr_bar_message got;
    if (!cr_bar_message_decode(frame, cr_bar_message_encode(&sent, frame), &got)) return false;
    assert_true(got.kind == kind && got.epoch == 7 && got.author == AUTHOR && got.sender == sender);
    assert_int_equal(got.body_bytes, count);
    assert_memory_equal(got.body, body, count);
    return true;
}

static bool list_passes(void)
{
    return passes(CR_BAR_LIST, SENDER, list, cr_bar_list_bytes(list));
}

static void fill_list(uint32_t count)
{
    memset(list, 0, sizeof list);
    for (uint32_t i = 1; i <= count; i++)
        cr_bar_list_append(list, 2 * i, &(struct cr_hash){{1, (uint8_t)i}});
}

static void a_list_has_one_entry_for_a_round(void **state)
{
    (void)state;
    fill_list(3);
    assert_true(list_passes());
    assert_true(cr_bar_list_has(list, 4, &(struct cr_hash){{1, 2}}));
    assert_false(cr_bar_list_has(list, 4, &(struct cr_hash){{1, 3}}));
    assert_false(cr_bar_list_has(list, 5, &(struct cr_hash){{1, 2}}));
    assert_false(passes(CR_BAR_LIST, AUTHOR, list, cr_bar_list_bytes(list)));
    assert_false(passes(CR_BAR_LIST, SENDER, list, cr_bar_list_bytes(list) + 1));
    assert_false(passes(CR_BAR_LIST, SENDER, list, cr_bar_list_bytes(list) - 1));
    cr_bar_list_append(list, 6, &(struct cr_hash){{9}});
    assert_false(list_passes());
}

static void a_list_has_fewer_entries_than_two_windows(void **state)
{
    (void)state;
    fill_list(0);
    assert_true(list_passes());
    fill_list(CR_BAR_ROUNDS - 1);
    assert_true(list_passes());
    cr_store_le(list, CR_BAR_ROUNDS, 2);
    memset(list + CR_BAR_LIST_BYTES_MAX, 0xff, CR_BAR_ENTRY_BYTES);
    assert_false(list_passes());
}

static bool vote_passes(struct cr_bar_vote vote)
{
    uint8_t body[CR_BAR_VOTE_BYTES];
    cr_bar_vote_store(body, 0, &vote);
    return passes(CR_BAR_VOTES, 0, body, sizeof body);
}

static void only_the_author_broadcasts_rounds(void **state)
{
    (void)state;
    assert_true(vote_passes((struct cr_bar_vote){CR_BAR_ECHO, SENDER, 0, {{1}}}));
    assert_true(vote_passes((struct cr_bar_vote){CR_BAR_READY, AUTHOR, 9, {{1}}}));
    assert_false(vote_passes((struct cr_bar_vote){CR_BAR_ECHO, SENDER, 9, {{1}}}));
    assert_false(vote_passes((struct cr_bar_vote){CR_BAR_ECHO, AUTHOR, 0, {{1}}}));
    assert_false(vote_passes((struct cr_bar_vote){CR_BAR_ECHO, SENDER, 0, {{0}}}));
    assert_false(vote_passes((struct cr_bar_vote){CR_BAR_ECHO, CR_VALIDATORS_MAX, 0, {{1}}}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_has_one_entry_for_a_round),
        cmocka_unit_test(a_list_has_fewer_entries_than_two_windows),
        cmocka_unit_test(only_the_author_broadcasts_rounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
