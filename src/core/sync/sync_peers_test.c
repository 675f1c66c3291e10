/* SPDX-License-Identifier: Apache-2.0 */
/* What follows when a peer sends a forged range, or leaves something out of one
 * (docs/spec/sync.md 8.2 and 8.5). One core of four is behind; only this peer answers its
 * requests, and at once. */
#include "base/testing/unit.h"

#include "core/core_internal.h"
#include "core/testing.h"

#define SECOND UINT64_C(1000000)

enum {
    FORGER = 1, /* asked first, so for the first commits */
    PAUSE_S = 10,
    PAUSE_S_MAX = 600,
    SLACK_S = 30, /* a sync without a commit ends after 10 s, and the next one comes 10 s later */
};

static uint32_t asked, asked_others, accused, given;
static struct cr_effect request; /* the first one to the forger */

static void watch(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_GIVE) given++;
    if (effect->kind == CR_EFFECT_SYNC && effect->peer != FORGER) asked_others++;
    if (effect->kind == CR_EFFECT_SYNC && effect->peer == FORGER && asked++ == 0) request = *effect;
    if (effect->kind != CR_EFFECT_FORGED) return;
    assert_int_equal(effect->peer, FORGER);
    accused++;
}

/* All peers claim to have made so many commits. */
static void start_behind(uint64_t commits_of_others)
{
    on_effect = watch;
    asked = asked_others = accused = given = 0;
    start_core(0, commits_of_others);
}

/* Runs until the forger is asked. Returns the seconds that it took. */
static uint64_t wait_for_request(void)
{
    const uint64_t began_us = now_us;
    while (asked == 0) {
        if (now_us > began_us + SECOND * 2 * PAUSE_S_MAX) fail_msg("it is never asked again");
        const uint64_t due_us = cr_core_deadline_us(core);
        now_us = due_us > now_us ? due_us : now_us + 1;
        struct cr_event tick = {.kind = CR_EVENT_TICK};
        step(&tick);
    }
    return (now_us - began_us) / SECOND;
}

static void forge(uint32_t times)
{
    for (uint32_t i = 0; i < times; i++) {
        struct cr_event range = {.kind = CR_EVENT_RANGE, .peer = FORGER};
        range.range.from_commit = 1;
        range.range.forged = true;
        step(&range);
    }
    asked = asked_others = 0;
}

/* The forger is excluded for 10 s, then twice as long each time, for 600 s at most; the others are
 * asked meanwhile. Forged answers that arrive during the exclusion do not lengthen it. */
static void exclusions_double(void **state)
{
    (void)state;
    start_behind(1000);
    (void)wait_for_request();
    uint64_t pause_s = PAUSE_S;
    for (uint32_t offence = 1; offence <= 9; offence++) {
        const uint32_t answers = offence % 3;
        forge(1 + answers);
        assert_int_equal(accused, 1 + answers);
        accused = 0;
        assert_in_range(wait_for_request(), pause_s, pause_s + SLACK_S);
        assert_true(asked_others > 0);
        pause_s = 2 * pause_s < PAUSE_S_MAX ? 2 * pause_s : PAUSE_S_MAX;
    }
    free_core();
}

/* Answers the first request. The host has the vertices verified. */
static void send_range(const struct cr_claim *claim)
{
    struct cr_event range = {.kind = CR_EVENT_RANGE, .peer = FORGER};
    range.range.lane = request.range.lane;
    range.range.from_commit = claim->from;
    range.range.to_commit = claim->from + claim->count - 1;
    range.range.vertices = claim->count;
    range.range.claim = claim;
    step(&range);
    assert_int_equal(given, 1);
}

static void end_delivery(bool forged)
{
    struct cr_event end = {.kind = CR_EVENT_GIVEN, .peer = FORGER};
    end.range.lane = request.range.lane;
    end.range.forged = forged;
    step(&end);
}

/* A range looks right until its vertices are verified. If a signature is wrong, its sender is
 * accused and excluded like any forger. */
static void bad_signatures_are_forgery(void **state)
{
    (void)state;
    start_behind(1000);
    (void)wait_for_request();
    const struct cr_claim claim = {.from = request.range.from_commit, .count = 1};
    send_range(&claim);
    assert_int_equal(accused, 0);
    end_delivery(true);
    assert_int_equal(accused, 1);
    asked = 0;
    assert_in_range(wait_for_request(), PAUSE_S, PAUSE_S + SLACK_S);
    free_core();
}

/* A peer sends the last commits of the epoch without the uncommitted vertices by which they were
 * decided. They are requested from other peers at once, and no commits of the next epoch. */
static void the_end_of_an_epoch_is_requested_again(void **state)
{
    (void)state;
    start_behind(1000);
    (void)wait_for_request();
    const struct cr_claim claim = {.from = request.range.from_commit, .count = 3, .closing = true};
    asked = asked_others = 0;
    send_range(&claim);
    assert_int_equal(asked + asked_others, 0);
    end_delivery(false);
    assert_int_equal(asked, 0);
    assert_int_equal(asked_others, 2);
    uint32_t requested = 0;
    for (uint32_t i = 0; i < effects.count; i++) {
        if (effects.items[i].kind != CR_EFFECT_SYNC) continue;
        assert_int_equal(effects.items[i].range.from_commit, claim.from);
        requested += effects.items[i].range.commits; /* uncommitted vertices: 0 */
    }
    assert_int_equal(requested, claim.count);
    assert_int_equal(accused, 0);
    free_core();
}

/* The peers have one commit more than this core, and nothing that it knows of is missing. After a
 * while without a commit it requests the range, and then the vertices that no commit contains:
 * what decided the commit may be among these. */
static void a_single_missing_commit_is_requested(void **state)
{
    (void)state;
    start_behind(1);
    now_us = SECOND / 20;
    struct cr_event tick = {.kind = CR_EVENT_TICK};
    step(&tick);
    assert_int_equal(asked + asked_others, 0);
    (void)wait_for_request();
    assert_in_range(now_us, SECOND / 10, SECOND / 10 + 100);
    assert_int_equal(request.range.from_commit, 1);
    assert_int_equal(request.range.commits, 1);
    const struct cr_claim claim = {.from = 1, .count = 1};
    send_range(&claim);
    end_delivery(false);
    asked = asked_others = 0;
    uint32_t uncommitted = 0;
    while (uncommitted == 0 && now_us < 5 * SECOND) {
        now_us += SECOND / 100;
        step(&tick);
        for (uint32_t i = 0; i < effects.count; i++)
            uncommitted +=
                effects.items[i].kind == CR_EFFECT_SYNC && effects.items[i].range.commits == 0;
    }
    assert_int_equal(uncommitted, 1);
    free_core();
}

static void a_slow_peer_comes_before_a_useless_one(void **state)
{
    (void)state;
    start_behind(1000);
    for (uint32_t p = 0; p < core->validators_count; p++)
        core->sync_peers.peers[p].answer_us = p == FORGER ? SECOND / 1000 : SECOND / 30;
    assert_int_equal(cr_sync_peers_fastest(core, 1), FORGER);
    cr_sync_peers_pause(core, FORGER, SECOND);
    core->now_us += 2 * SECOND;
    assert_int_not_equal(cr_sync_peers_fastest(core, 1), FORGER);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exclusions_double),
        cmocka_unit_test(bad_signatures_are_forgery),
        cmocka_unit_test(the_end_of_an_epoch_is_requested_again),
        cmocka_unit_test(a_single_missing_commit_is_requested),
        cmocka_unit_test(a_slow_peer_comes_before_a_useless_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
