/* SPDX-License-Identifier: Apache-2.0 */
/* One core of four in a network without transactions: how long the pauses between its rounds are,
 * what ends them, and how soon rounds follow them (docs/spec/proposing.md 4.2). */
#include "base/testing/unit.h"

#include "base/prng.h"
#include "core/core_internal.h"
#include "core/testing.h"

#define SECOND UINT64_C(1000000)

enum { IDLE_US = 400 * 1000, DELAY_US = 4000, TIMEOUT_US = 38 * 1000, QUICK = 5, LONG = 20 };
enum { GROUP = 3, LONGEST_US = 22500 * 1000 }; /* rounds, and a pause, in the row `classic` */

static struct cr_core_config idle_config(void)
{
    struct cr_core_config config = usual_config();
    config.round_delay_us = DELAY_US;
    config.idle_delay_us = IDLE_US;
    config.round_timeout_us = TIMEOUT_US;
    return config;
}

/* Lets time pass until the core proposes `round`, or until `until_us`. Returns when. */
static uint64_t wait_for_round(uint32_t round, uint64_t until_us)
{
    while (proposal.round < round) {
        const uint64_t due_us = cr_core_deadline_us(core);
        if (due_us >= until_us) {
            now_us = until_us;
            return UINT64_MAX;
        }
        wait_us(due_us > now_us ? due_us - now_us : 0);
    }
    return now_us;
}

static uint64_t ahead_ms; /* our clock, of those of the others */

/* The vertices of the others, each from its author. */
static void deliver_others(uint32_t round)
{
    for (uint32_t author = 1; author < NODES; author++) {
        struct cr_header *header = write_header(round, author, ALL);
        header->timestamp_ms = TESTING_WALL_MS + now_us / 1000 - ahead_ms;
        struct cr_event event = {.kind = CR_EVENT_VERTEX, .peer = author};
        event.vertex = (struct cr_event_vertex){header, digest_of(header), ++bodies};
        digests[round][author] = event.vertex.digest;
        step(&event);
    }
}

/* Everybody proposes `round` at the same time. Returns after how long our next proposal comes. */
static uint64_t pause_after(uint32_t round)
{
    const uint64_t began_us = now_us;
    sign_own();
    deliver_others(round);
    const uint64_t next_us = wait_for_round(round + 1, now_us + 100 * SECOND);
    assert_true(next_us != UINT64_MAX);
    return next_us - began_us;
}

/* Starts a core and lets it go through some idle rounds. Returns the last pause. */
static uint64_t idle_until(const struct cr_core_config *config, uint32_t round)
{
    uint64_t pause_us = 0;
    memset(&proposal, 0, sizeof proposal);
    start_configured(config, (struct cr_event){0}, 0);
    for (uint32_t r = 1; r < round; r++)
        pause_us = pause_after(r);
    return pause_us;
}

/* After the first round, which began before the peers were there, four more follow each other after
 * the idle delay, and each further one after twice the pause before, up to the longest. */
static void pauses_grow(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    memset(&proposal, 0, sizeof proposal);
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t round = 1; round <= LONG; round++) {
        uint64_t expected_us = IDLE_US;
        for (uint32_t i = QUICK; i < round && expected_us < LONGEST_US; i++)
            expected_us *= 2;
        if (expected_us > LONGEST_US) expected_us = LONGEST_US;
        assert_in_range(pause_after(round), expected_us - 1000, expected_us + 1000);
    }
    assert_true(commits > LONG - 5);
    free_core();
}

/* Clients refuse a state that is two minutes old by their own clocks, so the newest commit must be
 * well below that age, also just before the next one. */
static void the_newest_commit_stays_fresh(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    for (core_row = CR_ROW_CLASSIC; core_row <= CR_ROW_FAST; core_row++) {
        idle_until(&config, LONG);
        const uint64_t age_ms = TESTING_WALL_MS + now_us / 1000 - core->chain.timestamp_ms;
        assert_in_range(age_ms, 89 * 1000, 91 * 1000);
        free_core();
    }
    core_row = CR_ROW_CLASSIC;
}

/* A transaction ends the pause at once, and so does one in a vertex of another validator. */
static void transactions_end_the_pause(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    for (uint32_t elsewhere = 0; elsewhere <= 1; elsewhere++) {
        idle_until(&config, LONG);
        sign_own();
        deliver_round(LONG, OTHERS, ALL);
        assert_int_equal(wait_for_round(LONG + 1, now_us + 10 * SECOND), UINT64_MAX);
        if (elsewhere) {
            struct cr_header *header = write_header(LONG + 1, 1, ALL);
            header->payload_count = 1;
            header->payload_bytes = 100;
            deliver(header);
        } else {
            struct cr_event waiting = {.kind = CR_EVENT_WAITING, .waiting = 1};
            step(&waiting);
        }
        assert_int_equal(proposal.round, LONG + 1);
        free_core();
    }
}

static void set_waiting(uint32_t count)
{
    step(&(struct cr_event){.kind = CR_EVENT_WAITING, .waiting = count});
}

static void announce(uint32_t round)
{
    struct cr_event status = {.kind = CR_EVENT_STATUS, .peer = 1};
    status.status = (struct cr_status){
        .epoch = committee.epoch, .round = round, .round_of_receiver = proposal.round};
    step(&status);
}

/* The three rounds that commit a lone transaction follow each other at once, wherever in a group
 * the pause was. However long it was, the group after these rounds takes its delays. */
static void a_pause_saves_up_round_delays(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    for (uint32_t first = LONG; first < LONG + GROUP; first++) {
        idle_until(&config, first);
        set_waiting(1);
        for (uint32_t round = first + 1; round < first + 3 * GROUP; round++) {
            const uint64_t delays =
                round % GROUP == 0 && round > first + 2 ? cr_min(round - first - 2, GROUP) : 0;
            assert_int_equal((pause_after(round - 1) + DELAY_US / 2) / DELAY_US, delays);
        }
        free_core();
    }
}

/* The first vertex of a group lets us begin one delay early, but that gains no further delay in
 * the next group. */
static void a_member_can_advance_the_groups_once(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    idle_until(&config, GROUP);
    set_waiting(1);
    for (uint32_t round = GROUP; round < 3 * GROUP - 1; round++)
        (void)pause_after(round);
    const uint64_t began_us = now_us;
    for (uint32_t round = 3 * GROUP; round <= 10 * GROUP; round++) {
        announce(round);
        (void)pause_after(round - 1);
        const uint32_t delays = (round / GROUP - 2) * GROUP - 1;
        assert_int_equal((now_us - began_us + DELAY_US / 2) / DELAY_US, delays);
    }
    free_core();
}

/* Between two groups the parents would get too old for transactions. */
static void slow_rounds_are_not_grouped(void **state)
{
    (void)state;
    struct cr_core_config config = idle_config();
    config.round_delay_us = IDLE_US;
    idle_until(&config, 1);
    set_waiting(1);
    for (uint32_t round = 1; round <= 2 * GROUP; round++)
        assert_in_range(pause_after(round), IDLE_US - 1000, IDLE_US + 1000);
    free_core();
}

/* Transactions come and go, and a member announces rounds, at random. No span of time has more
 * rounds than delays, beyond what one pause has saved and one group is early. */
static void nothing_raises_the_rate_of_rounds(void **state)
{
    (void)state;
    enum { ROUNDS = 60, BURST = 2 + GROUP };
    const struct cr_core_config config = idle_config();
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct cr_prng prng = cr_prng_stream(seed, 0, 0);
        uint64_t at_us[ROUNDS];
        idle_until(&config, 1);
        for (uint32_t round = 2; round < ROUNDS; round++) {
            set_waiting((uint32_t)cr_prng_below(&prng, 2));
            if (cr_prng_below(&prng, 2) == 0) announce(round);
            sign_own();
            deliver_others(round - 1);
            (void)wait_for_round(round, now_us + cr_prng_below(&prng, 1 + seed * DELAY_US / 4));
            set_waiting(1);
            at_us[round] = wait_for_round(round, now_us + SECOND);
            for (uint32_t r = 2; r + BURST < round; r++)
                assert_true((at_us[round] - at_us[r] + 100) / DELAY_US >= round - r - BURST);
        }
        free_core();
    }
}

/* A STATUS ends the pause if it names the next round, and no other one does. */
static void an_announced_round_ends_the_pause(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    for (uint32_t round = LONG; round <= LONG + 2; round++) {
        idle_until(&config, LONG);
        sign_own();
        deliver_round(LONG, OTHERS, ALL);
        wait_us(SECOND);
        announce(round);
        assert_int_equal(proposal.round, round == LONG + 1 ? LONG + 1 : LONG);
        free_core();
    }
}

/* After a validator has proposed, it needs a quorum of that round before it can propose again. A
 * transaction that reaches it meanwhile must not wait for the others: neither for a long pause nor,
 * in the first idle rounds, for the idle delay. So the first vertex of a round ends both. */
static void the_first_vertex_ends_the_pause(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    for (uint32_t round = 3; round <= LONG; round += LONG - 3) {
        idle_until(&config, round);
        const uint64_t began_us = now_us;
        sign_own();
        deliver_round(round, OTHERS, ALL);
        deliver(write_header(round + 1, 2, ALL));
        const uint64_t next_us = wait_for_round(round + 1, now_us + 10 * SECOND);
        assert_in_range(next_us - began_us, DELAY_US, DELAY_US + 1000);
        free_core();
    }
}

/* A validator that has just started may need rounds of the others before it can sign. It may be
 * connected for long by then, because it had to catch up first; so its probes end the pauses. */
static void peers_that_start_make_rounds_quick(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    struct cr_event events[] = {{.kind = CR_EVENT_PEER, .peer = 3, .up = true},
                                {.kind = CR_EVENT_PROBE, .peer = 3, .probe = {.nonce = 1}}};
    for (size_t i = 0; i < CR_COUNT_OF(events); i++) {
        assert_true(idle_until(&config, LONG) > LONGEST_US - SECOND);
        step(&events[i]);
        const uint64_t pause_us = events[i].kind == CR_EVENT_PROBE ? DELAY_US : IDLE_US;
        assert_in_range(pause_after(LONG), pause_us, pause_us + 1000);
        free_core();
    }
}

static void a_seat_without_stake_cannot_end_the_pauses(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    assert_true(idle_until(&config, LONG) > LONGEST_US - SECOND);
    committee.stake[3] = 0;
    step(&(struct cr_event){.kind = CR_EVENT_PROBE, .peer = 3, .probe = {.nonce = 1}});
    committee.stake[3] = 1;
    assert_in_range(pause_after(LONG), IDLE_US, IDLE_US + 1000);
    free_core();
}

/* An epoch ends in time: by agreed time, and by the number of its rounds if these, at the idle
 * delay, come first. */
static void epochs_do_not_last_longer(void **state)
{
    (void)state;
    struct cr_core_config config = idle_config();
    config.epoch.timestamp_ms = TESTING_WALL_MS;
    config.epoch_ms = 60 * 1000;
    idle_until(&config, 11); /* 5 x 0.4 + 0.8 + 1.6 + 3.2 + 6.4 + 12.8 s */
    assert_in_range(now_us, 26 * SECOND, 27 * SECOND);
    (void)pause_after(11); /* 22.5 s */
    (void)pause_after(12);
    assert_in_range(now_us, 60 * SECOND, 60 * SECOND + 2000);
    assert_in_range(pause_after(13), IDLE_US, IDLE_US + 1000);
    free_core();

    config.epoch_rounds = 100; /* 40 s at the idle delay */
    assert_in_range(idle_until(&config, LONG), IDLE_US, IDLE_US + 1000);
    free_core();
}

/* By our clock the epoch is over, but that clock is wrong: our vertices would end the pauses of all
 * others. */
static void one_wrong_clock_ends_no_pause(void **state)
{
    (void)state;
    const uint64_t minute_ms = 60000;
    struct cr_core_config config = idle_config();
    config.epoch.timestamp_ms = TESTING_WALL_MS - 20 * minute_ms;
    config.epoch_ms = 15 * (uint32_t)minute_ms;
    ahead_ms = 20 * minute_ms;
    assert_true(idle_until(&config, LONG) > LONGEST_US - SECOND);
    ahead_ms = 0;
    free_core();
}

/* A leader died during a long pause. The transaction that ends the pause does not wait for it. */
static void dead_leaders_are_not_waited_for(void **state)
{
    (void)state;
    enum { DEAD = 3 };
    const struct cr_core_config config = idle_config();
    for (uint32_t away_s = 1; away_s <= 4; away_s += 3) {
        idle_until(&config, LONG);
        sign_own();
        deliver_round(LONG, OTHERS, ALL);
        struct cr_event down = {.kind = CR_EVENT_PEER, .peer = DEAD, .up = false};
        step(&down);
        wait_us(away_s * SECOND);
        struct cr_event waiting = {.kind = CR_EVENT_WAITING, .waiting = 1};
        step(&waiting);
        assert_int_equal(proposal.round, LONG + 1);
        const uint64_t began_us = now_us;
        sign_own();
        deliver_round(LONG + 1, OTHERS & ~(1 << DEAD), ALL);
        const uint64_t took_us = wait_for_round(LONG + 2, now_us + SECOND) - began_us;
        if (away_s > 3)
            assert_in_range(took_us, 0, 1000);
        else
            assert_in_range(took_us, TIMEOUT_US, 3 * TIMEOUT_US);
        free_core();
    }
}

/* Nodes report a network that commits nothing, unless it only pauses. Two of four validators have
 * stopped signing: after the next vertex of one of the others, this is no pause any more. */
static void a_round_without_a_quorum_is_no_pause(void **state)
{
    (void)state;
    const struct cr_core_config config = idle_config();
    idle_until(&config, LONG);
    sign_own();
    deliver_round(LONG, OTHERS, ALL);
    wait_us(20 * SECOND);
    assert_true(core_stats().pausing);
    deliver(write_header(LONG + 1, 1, ALL));
    wait_us(SECOND);
    sign_own();
    assert_false(core_stats().pausing);
    deliver(write_header(LONG + 1, 2, ALL));
    assert_true(core_stats().pausing);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pauses_grow),
        cmocka_unit_test(the_newest_commit_stays_fresh),
        cmocka_unit_test(transactions_end_the_pause),
        cmocka_unit_test(a_pause_saves_up_round_delays),
        cmocka_unit_test(a_member_can_advance_the_groups_once),
        cmocka_unit_test(slow_rounds_are_not_grouped),
        cmocka_unit_test(nothing_raises_the_rate_of_rounds),
        cmocka_unit_test(an_announced_round_ends_the_pause),
        cmocka_unit_test(the_first_vertex_ends_the_pause),
        cmocka_unit_test(peers_that_start_make_rounds_quick),
        cmocka_unit_test(a_seat_without_stake_cannot_end_the_pauses),
        cmocka_unit_test(epochs_do_not_last_longer),
        cmocka_unit_test(one_wrong_clock_ends_no_pause),
        cmocka_unit_test(dead_leaders_are_not_waited_for),
        cmocka_unit_test(a_round_without_a_quorum_is_no_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
