/* SPDX-License-Identifier: Apache-2.0 */
/* A liar shows the vote that closes an epoch to one node alone. That node leaves the epoch, so the
 * others have no quorum any more: they must find room for the vote among the liar's copies.
 * No bars are in force here; copies_test.c has those. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { CLOSER = 1, LIAR = 3, CORRECT = ALL & ~(1 << LIAR), LAST = 30 };

static struct cr_header vote;

/* Whether the core keeps it. */
static bool send_from(uint32_t peer, const struct cr_header *header)
{
    struct cr_event event = {.kind = CR_EVENT_VERTEX, .peer = peer};
    event.vertex = (struct cr_event_vertex){header, digest_of(header), ++bodies};
    step(&event);
    return count_effects(CR_EFFECT_DROP) == 0;
}

static struct cr_header invent(uint32_t round, uint32_t parents)
{
    static uint64_t salt;
    struct cr_header header = *write_header(round, LIAR, parents);
    header.timestamp_ms -= ++salt;
    return header;
}

static struct cr_header invent_without_vote(void)
{
    struct cr_header header = invent(LAST + 1, CORRECT);
    header.old[header.old_count++] = (struct cr_ref){LAST - 1, LIAR, digests[LAST - 1][LIAR]};
    return header;
}

/* Returns how many copies the core has kept. */
static uint32_t flood(uint32_t peer)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < 2 * CR_ROUND_WINDOW; i++) {
        const struct cr_header junk = invent(3 + i % (LAST - 3), ALL);
        kept += send_from(peer, &junk);
    }
    return kept;
}

/* The liar's slot in the last round has two votes, and its own next vertex is no third. */
static int set_up(void **state)
{
    struct cr_core_config config = usual_config();
    (void)state;
    config.observer = true;
    config.epoch.timestamp_ms = TESTING_WALL_MS;
    config.epoch_rounds = LAST;
    core_protocol = CR_PROTOCOL_2;
    core_row = CR_ROW_FAST;
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t round = 1; round <= LAST; round++)
        deliver_round(round, ALL, ALL);
    deliver_round(LAST + 1, 1 << SELF | 1 << CLOSER, ALL);
    deliver_round(LAST + 1, 1 << 2, CORRECT);
    const struct cr_header other = invent_without_vote();
    assert_true(send_from(LIAR, &other));
    vote = invent(LAST + 1, ALL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static void tell_next_epoch(void)
{
    step(&(struct cr_event){.kind = CR_EVENT_STATUS, .peer = CLOSER, .status.epoch = 1});
}

static void expect_that_the_vote_closes(void)
{
    assert_int_equal(commits, LAST - 1);
    (void)send_from(CLOSER, &vote);
    assert_int_equal(commits, LAST);
}

static void a_liar_cannot_fill_the_pool(void **state)
{
    (void)state;
    step(&(struct cr_event){.kind = CR_EVENT_STATUS, .peer = LIAR, .status.epoch = 1});
    uint32_t kept = flood(LIAR);
    for (uint32_t i = 0; i < 2 * CR_ROUND_WINDOW; i++) {
        const struct cr_header junk = invent_without_vote();
        kept += send_from(LIAR, &junk);
    }
    assert_in_range(kept, CR_ROUND_WINDOW / 4, CR_ROUND_WINDOW);
    tell_next_epoch();
    expect_that_the_vote_closes();
}

static void copies_of_decided_rounds_leave_room_for_the_vote(void **state)
{
    (void)state;
    tell_next_epoch();
    (void)flood(LIAR);
    (void)flood(CLOSER);
    expect_that_the_vote_closes();
}

static void a_liar_cannot_keep_the_vote_out_by_referencing_it(void **state)
{
    (void)state;
    digests[LAST + 1][LIAR] = digest_of(&vote);
    assert_true(send_from(LIAR, write_header(LAST + 2, LIAR, ALL)));
    (void)flood(LIAR);
    tell_next_epoch();
    expect_that_the_vote_closes();
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_liar_cannot_fill_the_pool),
        TEST(copies_of_decided_rounds_leave_room_for_the_vote),
        TEST(a_liar_cannot_keep_the_vote_out_by_referencing_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
