/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the roll call, and the answer that follows from it. Seat 0 is the one to stop. */
#include "peer/may_stop.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/testing/unit.h"

/* A digit for the votes of each seat, and a letter for its node: s signs, c is only connected. */
static struct cr_stop_question question_of(const char *votes, const char *next, const char *nodes)
{
    struct cr_stop_question q = {
        .is_current = true,
        .epoch = 7,
        .call = {.epoch = 7, .round = 9, .is_new_round = true, .has_quorum = true}};
    for (uint32_t seat = 0; nodes[seat] != 0; seat++) {
        q.votes[seat] = (uint64_t)(votes[seat] - '0');
        q.next_votes[seat] = (uint64_t)(next[seat] - '0');
        if (nodes[seat] != '-') cr_authors_add(&q.call.connected, seat);
        if (nodes[seat] == 's') cr_authors_add(&q.call.signing, seat);
    }
    return q;
}

static void each_situation_has_its_reason(void **state)
{
    static const struct {
        const char *votes, *next, *nodes, *reason;
        uint32_t missing;
    } cases[] = {
        {"1", "1", "s", "always-needed", 0},
        {"111", "111", "sss", "always-needed", 0},
        {"144", "144", "sss", "quorum-remains", 0},
        {"1111", "1111", "ssss", "quorum-remains", 0},
        {"1111", "1111", "sss-", "needed", 1},
        {"1111", "1111", "sssc", "needed", 1},
        {"13331", "13331", "ssss-", "quorum-remains", 1},
        {"13331", "13331", "sss-s", "needed", 1},
        {"11110", "11110", "ssss-", "quorum-remains", 0},    /* a dead standby */
        {"11101", "11110", "sssc-", "needed", 1},            /* it has a jailed member's vote */
        {"11110", "11101", "ssss-", "needed-next-epoch", 1}, /* it will get that vote */
        {"11110", "11111", "ssssc", "needed-next-epoch", 1}, /* a newcomer */
        {"11111", "01111", "ssss-", "needed", 1},            /* seat 0 has not left yet */
        {"01111", "01111", "csss-", "no-votes", 0},
        {"01111", "11111", "csss-", "needed-next-epoch", 1},
        {"01111", "11111", "cssss", "quorum-remains", 0},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const struct cr_stop_question q =
            question_of(cases[i].votes, cases[i].next, cases[i].nodes);
        const struct cr_stop_answer answer = cr_may_stop(&q);
        assert_string_equal(cr_stop_reason_name(answer.reason), cases[i].reason);
        assert_int_equal(cr_authors_count(&answer.missing), cases[i].missing);
    }
}

/* All committees of five seats with one to four votes, and all sets of signing nodes. */
static void yes_means_that_more_than_two_thirds_remain(void **state)
{
    (void)state;
    for (uint32_t bits = 0; bits < 1 << 15; bits++) {
        char votes[6] = "", nodes[6] = "";
        uint32_t total = 0, remaining = 0;
        for (uint32_t seat = 0, rest = bits; seat < 5; seat++, rest /= 8) {
            const uint32_t count = 1 + rest % 4;
            votes[seat] = (char)('0' + count);
            nodes[seat] = rest & 4 ? 's' : 'c';
            total += count;
            if (seat > 0 && nodes[seat] == 's') remaining += count;
        }
        const struct cr_stop_question q = question_of(votes, votes, nodes);
        assert_int_equal(cr_stop_is_allowed(cr_may_stop(&q).reason), 3 * remaining > 2 * total);
    }
}

static void missing_evidence_is_never_yes(void **state)
{
    struct cr_stop_question q[7];
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(q); i++)
        q[i] = question_of("1111", i == 0 ? "0000" : "1111", "ssss");
    q[1].call = (struct cr_roll_call){0};
    q[2].epoch++;
    q[3].call.has_quorum = false;
    q[4].call.is_new_round = false;
    q[5].is_current = q[6].is_current = false;
    q[6].seat = CR_VALIDATORS_MAX;
    for (size_t i = 0; i < CR_COUNT_OF(q); i++)
        assert_int_equal(cr_may_stop(&q[i]).reason, CR_STOP_UNKNOWN);
}

static void a_key_that_has_not_signed_yet_does_not_count(void **state)
{
    struct cr_stop_question q = question_of("1111", "1111", "ssss");
    (void)state;
    cr_authors_add(&q.rekeyed, 2);
    assert_int_equal(cr_may_stop(&q).reason, CR_STOP_NEEDED_NEXT);
}

/* Each pair of digits is a member, and a member that it says it is not connected to. */
static void a_member_needs_a_quorum_without_the_node_that_stops(void **state)
{
    static const struct {
        const char *votes, *next, *unlinked, *reason;
        uint64_t cut_off;
    } cases[] = {
        {"1111", "1111", "3132", "needed", 1 << 3},
        {"1111", "1111", "1323", "needed", 1 << 3}, /* seat 3 runs 0.5.0, and tells nothing */
        {"1111", "1111", "3003", "quorum-remains", 0},
        {"1111111", "1111111", "6162", "quorum-remains", 1 << 6},
        {"1111111", "1111111", "616254", "needed", 1 << 6 | 1 << 4}, /* 4 had counted on 6 */
        {"1111111", "1111122", "616263", "needed-next-epoch", 1 << 6},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        const char *nodes = strlen(cases[i].votes) == 4 ? "ssss" : "sssssss";
        struct cr_stop_question q = question_of(cases[i].votes, cases[i].next, nodes);
        for (const char *pair = cases[i].unlinked; *pair != 0; pair += 2)
            cr_authors_add(&q.call.unlinked[pair[0] - '0'], (uint32_t)(pair[1] - '0'));
        const struct cr_stop_answer answer = cr_may_stop(&q);
        assert_string_equal(cr_stop_reason_name(answer.reason), cases[i].reason);
        assert_int_equal(answer.cut_off.words[0], cases[i].cut_off);
        assert_int_equal(answer.missing.words[0], cases[i].cut_off);
    }
}

/* Four members have signed this round, and were heard just now. */
static struct cr_roll_facts facts_at(uint64_t now_us, uint32_t round)
{
    struct cr_roll_facts facts = {.now_us = now_us, .can_propose = true, .quorum_round = round};
    for (uint32_t seat = 0; seat < 4; seat++) {
        cr_authors_add(&facts.connected, seat);
        facts.last_round[seat] = round;
        facts.heard_us[seat] = now_us;
    }
    return facts;
}

static void only_members_that_sign_after_the_question_count(void **state)
{
    struct cr_roll_facts facts = facts_at(0, 10);
    struct cr_roll_call call = cr_roll_call_begin(&facts);
    (void)state;
    facts = facts_at(CR_ROLL_CALL_US_MAX - 1, 12);
    facts.last_round[1] = 11;                    /* it was on its way */
    facts.heard_us[2] = CR_ROLL_CALL_TRANSIT_US; /* killed a moment ago */
    cr_authors_remove(&facts.connected, 3);      /* it has signed, and then stopped */
    cr_authors_add(&facts.unlinked[0], 1);
    assert_false(cr_roll_call_step(&call, &facts));
    assert_true(cr_authors_has(&call.unlinked[0], 1));
    facts.now_us++;
    assert_true(cr_roll_call_step(&call, &facts));
    assert_int_equal(cr_authors_count(&call.signing), 1);
}

static void a_roll_call_goes_on_in_the_next_epoch(void **state)
{
    struct cr_roll_facts facts = facts_at(0, 10);
    struct cr_roll_call call = cr_roll_call_begin(&facts);
    (void)state;
    for (uint32_t round = 0; round <= 2; round++) {
        facts = facts_at(CR_ROLL_CALL_TRANSIT_US + 1, round);
        facts.epoch = 1;
        assert_int_equal(cr_roll_call_step(&call, &facts), round == 2);
        assert_int_equal(call.has_quorum, round == 2);
    }
    assert_int_equal(call.epoch, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_situation_has_its_reason),
        cmocka_unit_test(yes_means_that_more_than_two_thirds_remain),
        cmocka_unit_test(missing_evidence_is_never_yes),
        cmocka_unit_test(a_key_that_has_not_signed_yet_does_not_count),
        cmocka_unit_test(a_member_needs_a_quorum_without_the_node_that_stops),
        cmocka_unit_test(only_members_that_sign_after_the_question_count),
        cmocka_unit_test(a_roll_call_goes_on_in_the_next_epoch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
