/* SPDX-License-Identifier: Apache-2.0 */
/* One bar of a committee of seven, so F is 2 and Q is 5. The test is its peers and its disk. */
#include "base/testing/unit.h"

#include "core/bar/bar.h"

enum { NODES = 7, SELF = 0, SENDER = 1, AUTHOR = 6, ROUND = 20, LOW = 10, HIGH = 300 };

static _Alignas(64) uint8_t memory[2 * 1024 * 1024];
static uint8_t disk[CR_BAR_RECORD_BYTES_MAX];
static struct cr_bar *bar;
static struct cr_hash said[CR_BAR_STEPS]; /* the last that was sent, of the list of SENDER */
static uint32_t frames, lists_passed_on;
static uint8_t lists[2][CR_BAR_LIST_BYTES_MAX];
static const struct cr_hash copies[2] = {{{1}}, {{2}}}; /* one in each list */

static void on_send(void *context, const struct cr_authors *to, const uint8_t *frame, size_t count)
{
    struct cr_bar_message message;
    (void)context, (void)to;
    assert_true(cr_bar_message_decode(frame, count, &message));
    frames++;
    lists_passed_on += message.kind == CR_BAR_LIST && message.sender == SENDER;
    if (message.kind != CR_BAR_VOTES) return;
    for (size_t i = 0; i < message.body_bytes / CR_BAR_VOTE_BYTES; i++) {
        const struct cr_bar_vote vote = cr_bar_vote_load(message.body, i);
        if (vote.sender == SENDER) said[vote.step] = vote.hash;
    }
}

static void make_bar(void)
{
    struct cr_committee committee;
    struct cr_arena arena;
    const struct cr_bar_config config = {&committee, .author = AUTHOR, .send = on_send};
    assert_int_equal(cr_committee_init(&committee, &config.genesis_id, 1,
                                       (uint64_t[]){1, 1, 1, 1, 1, 1, 1}, NODES),
                     CR_OK);
    cr_arena_init(&arena, memory, sizeof memory);
    bar = cr_bar_init(&arena, &config);
    cr_bar_set_rounds(bar, LOW, HIGH);
    memset(said, 0, sizeof said);
    frames = lists_passed_on = 0;
}

static void sync_disk(void)
{
    size_t offset, count;
    while (cr_bar_begin_write(bar, &offset, &count)) {
        memcpy(disk + offset, cr_bar_record(bar)->bytes + offset, count);
        cr_bar_end_write(bar);
    }
}

static bool restart(void)
{
    make_bar();
    memcpy(cr_bar_record(bar)->bytes, disk, cr_bar_record_bytes(NODES));
    return cr_bar_load(bar);
}

static int set_up(void **state)
{
    (void)state;
    memset(disk, 0, sizeof disk);
    memset(lists, 0, sizeof lists);
    for (uint32_t i = 0; i < 2; i++)
        cr_bar_list_append(lists[i], ROUND, &copies[i]);
    make_bar();
    cr_bar_open(bar, (const uint8_t *)"proof", 5);
    cr_bar_end_list(bar);
    return 0;
}

static void give_list(uint32_t peer, uint32_t which)
{
    (void)cr_bar_receive(bar, peer,
                         &(struct cr_bar_message){CR_BAR_LIST, 1, AUTHOR, SENDER, lists[which],
                                                  cr_bar_list_bytes(lists[which])});
}

/* From the peers 1 to `last`. */
static void cast(uint32_t last, struct cr_bar_vote vote)
{
    uint8_t body[CR_BAR_VOTE_BYTES];
    cr_bar_vote_store(body, 0, &vote);
    for (uint32_t peer = 1; peer <= last; peer++) {
        (void)cr_bar_receive(
            bar, peer, &(struct cr_bar_message){CR_BAR_VOTES, 1, AUTHOR, 0, body, sizeof body});
    }
    sync_disk();
}

static void vote_for(uint32_t which, enum cr_bar_step step, uint32_t last)
{
    cast(last, (struct cr_bar_vote){step, SENDER, 0, cr_bar_list_hash(lists[which])});
}

static bool has_said(enum cr_bar_step step, uint32_t which)
{
    const struct cr_hash hash = cr_bar_list_hash(lists[which]);
    return cr_hash_equal(&said[step], &hash);
}

static bool is_listed(uint32_t which)
{
    return cr_bar_is_listed(bar, ROUND, &copies[which]);
}

static void nothing_is_sent_before_it_is_durable(void **state)
{
    (void)state;
    size_t offset, count;
    give_list(SENDER, 0);
    cr_bar_repeat(bar, NULL, CR_BAR_PROOF);
    assert_true(cr_bar_begin_write(bar, &offset, &count));
    assert_int_equal(frames, 0);
    cr_bar_end_write(bar);
    assert_true(has_said(CR_BAR_ECHO, 0));
}

static void only_the_first_list_of_its_sender_is_echoed(void **state)
{
    (void)state;
    give_list(2, 1);
    give_list(SENDER, 0);
    give_list(SENDER, 1);
    sync_disk();
    assert_true(has_said(CR_BAR_ECHO, 0));
    assert_true(restart());
    give_list(SENDER, 1);
    sync_disk();
    cr_bar_repeat(bar, &(struct cr_authors){{2}}, CR_BAR_PROOF);
    assert_true(has_said(CR_BAR_ECHO, 0));
}

static void a_list_counts_when_a_quorum_is_ready(void **state)
{
    (void)state;
    struct cr_ref refs[2];
    give_list(SENDER, 0);
    vote_for(0, CR_BAR_ECHO, 3);
    vote_for(0, CR_BAR_ECHO, 3); /* each peer has one vote */
    assert_false(has_said(CR_BAR_READY, 0));
    vote_for(0, CR_BAR_ECHO, 4);
    assert_true(has_said(CR_BAR_READY, 0));
    vote_for(0, CR_BAR_READY, 3);
    assert_false(is_listed(0));
    vote_for(0, CR_BAR_READY, 4);
    assert_true(is_listed(0) && !is_listed(1));
    assert_int_equal(cr_bar_take_listed(bar, refs, 2), 1);
    assert_true(refs[0].round == ROUND && cr_hash_equal(&refs[0].digest, &copies[0]));
    assert_int_equal(cr_bar_take_listed(bar, refs, 2), 0);
}

/* Its sender has given this node the other list. */
static void a_node_joins_more_than_f_that_are_ready(void **state)
{
    (void)state;
    give_list(SENDER, 1);
    vote_for(0, CR_BAR_READY, 2);
    assert_false(has_said(CR_BAR_READY, 0));
    vote_for(0, CR_BAR_READY, 3);
    assert_true(has_said(CR_BAR_READY, 0));
    vote_for(0, CR_BAR_READY, 4);
    give_list(2, 1);
    assert_false(is_listed(0) || is_listed(1));
    give_list(2, 0);
    assert_true(is_listed(0) && !is_listed(1));
}

static void a_list_is_passed_on_once_to_a_peer_without_it(void **state)
{
    (void)state;
    give_list(SENDER, 0);
    vote_for(0, CR_BAR_ECHO, 2);
    vote_for(0, CR_BAR_READY, 3);
    vote_for(0, CR_BAR_READY, 3);
    assert_int_equal(lists_passed_on, 1);
}

static void the_author_is_heard_only_within_the_rounds(void **state)
{
    (void)state;
    static const uint32_t rounds[] = {LOW, LOW + 1, HIGH - 1, HIGH};
    for (size_t i = 0; i < CR_COUNT_OF(rounds); i++) {
        cast(4, (struct cr_bar_vote){CR_BAR_READY, AUTHOR, rounds[i], copies[0]});
        assert_int_equal(cr_bar_is_listed(bar, rounds[i], &copies[0]), i == 1 || i == 2);
    }
}

static void a_damaged_record_says_nothing_false(void **state)
{
    (void)state;
    give_list(SENDER, 0);
    vote_for(0, CR_BAR_ECHO, 4);
    for (size_t at = 0; at < cr_bar_record_bytes(NODES); at++) {
        if (disk[at] == 0) continue;
        disk[at] ^= 4;
        if (restart()) cr_bar_repeat(bar, &(struct cr_authors){{2}}, CR_BAR_PROOF);
        for (enum cr_bar_step step = CR_BAR_ECHO; step <= CR_BAR_READY; step++)
            assert_true(has_said(step, 0) || cr_hash_is_zero(&said[step]));
        disk[at] ^= 4;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(nothing_is_sent_before_it_is_durable, set_up),
        cmocka_unit_test_setup(only_the_first_list_of_its_sender_is_echoed, set_up),
        cmocka_unit_test_setup(a_list_counts_when_a_quorum_is_ready, set_up),
        cmocka_unit_test_setup(a_node_joins_more_than_f_that_are_ready, set_up),
        cmocka_unit_test_setup(a_list_is_passed_on_once_to_a_peer_without_it, set_up),
        cmocka_unit_test_setup(the_author_is_heard_only_within_the_rounds, set_up),
        cmocka_unit_test_setup(a_damaged_record_says_nothing_false, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
