/* SPDX-License-Identifier: Apache-2.0 */
/* Starts of a node that may have signed more than it knows (docs/spec/signing.md 4.8). One core of
 * four; the test answers its probes. That no round is signed twice while whole nodes lose their
 * disks is checked by the simulator (scenarios amnesia, replace, doubles). */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { KEPT_ROUND = 20 };

static struct cr_probe probe; /* the newest one of ours */
static uint32_t proposals, twins, copies_proven;

static void watch(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_SEND_PROBE) probe = effect->probe;
    if (effect->kind == CR_EFFECT_PROPOSE) proposals++;
    if (effect->kind == CR_EFFECT_TWIN) twins++;
    if (effect->kind == CR_EFFECT_STORE && effect->store.lost) copies_proven++;
}

static void start_with(enum cr_memory known, uint32_t signed_round)
{
    const struct cr_core_config config = usual_config();
    proposals = twins = copies_proven = 0;
    on_effect = watch;
    start_configured(
        &config, (struct cr_event){.signed_round = signed_round, .memory = known, .nonce = 7}, 0);
}

static void answer_with(uint32_t peer, struct cr_probe_reply reply)
{
    reply.nonce ^= probe.nonce; /* 0: the right one */
    reply.epoch = committee.epoch;
    struct cr_event event = {.kind = CR_EVENT_PROBE_REPLY, .peer = peer, .probe_reply = reply};
    step(&event);
}

static void answer(uint32_t peer, uint32_t round)
{
    answer_with(peer, (struct cr_probe_reply){.round = round});
}

static bool is_open(void)
{
    return core_stats().probe.open;
}

/* The others go on without us. */
static void deliver_rounds(uint32_t from, uint32_t to)
{
    for (uint32_t r = from; r <= to; r++)
        deliver_round(r, OTHERS, r == 1 ? ALL : OTHERS);
}

/* The guard is complete, so this node is one of the quorum. Answers to the probe of an earlier
 * start, and of nodes that are recovering themselves, do not count. */
static void a_complete_state_needs_a_quorum_with_us(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, 0);
    answer(1, 0);
    answer_with(2, (struct cr_probe_reply){.nonce = 1});
    answer_with(3, (struct cr_probe_reply){.recovering = true});
    assert_true(is_open());
    assert_int_equal(proposals, 0);
    answer(2, 0);
    assert_false(is_open());
    wait_us(900000);
    assert_int_equal(proposals, 0);
    wait_us(200000); /* the chain stands */
    assert_int_equal(proposals, 1);
    free_core();
}

/* A disk cannot prove that it is current: round 7 may be signed, and seen by an absent peer. */
static void a_complete_state_is_not_trusted_while_the_chain_goes_on(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, 0);
    deliver_rounds(1, 6);
    answer(1, 6);
    answer(2, 6);
    answer(3, 1000); /* a lie */
    for (uint32_t r = 7; core_stats().leader_round <= 7; r++) {
        assert_true(core_stats().probe.listening && !core_stats().probe.lost);
        assert_int_equal(core_stats().probe.memory, CR_MEMORY_KEPT);
        deliver_rounds(r, r);
        wait_us(600000);
        assert_int_equal(proposals, 0);
    }
    answer(1, 12);
    answer(2, 12);
    wait_us(200);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposal.round, 8);
    assert_int_equal(core_stats().probe.memory, CR_MEMORY_SURE);
    free_core();
}

/* An earlier run with faulty memory has signed up to round 8, with wrong digests in them. The chain
 * stands without this node. */
static void a_new_process_attests_nothing_twice(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, 8);
    deliver_rounds(1, 8);
    answer(1, 8);
    answer(2, 8);
    const uint64_t checkpoint = commits;
    for (uint32_t round = 9; round < 16; round++) {
        step(&(struct cr_event){.kind = CR_EVENT_EXECUTED,
                                .executed = {commits, {{1}}, checkpoint, {{2}}}});
        const uint64_t executed = commits;
        const bool is_new = core_stats().leader_round >= 8;
        wait_us(1100000);
        assert_int_equal(proposal.round, round);
        assert_int_equal(proposal.checkpoint_index, 0);
        if (round == 9) assert_int_equal(proposal.commit_index + proposal.executed_index, 0);
        if (round == 15) assert_true(is_new && proposal.executed_index + 1 >= executed);
        sign_own();
        deliver_round(round, OTHERS, round == 9 ? OTHERS : ALL);
    }
    free_core();
}

/* When all start together, nobody waits for the others. */
static void a_complete_state_is_trusted_at_once_if_nobody_can_know_more(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, 0);
    step(&(struct cr_event){.kind = CR_EVENT_PROBE, .peer = 1});
    answer(1, 0);
    answer(2, 0);
    assert_int_equal(proposals, 0);
    answer(3, 0);
    assert_int_equal(proposals, 1);
    free_core();
}

/* After the loss of everything all three others must answer. The bound is one round above the
 * highest answer. This node signs when a leader above the bound is committed, and the others have
 * answered once more: another process with our key would have signed by then. */
static void a_lost_state_is_bounded_by_the_others(void **state)
{
    (void)state;
    start_with(CR_MEMORY_LOST, 0);
    deliver_rounds(1, 6);
    const uint64_t first = probe.nonce;
    answer(1, 5);
    answer(2, 6);
    assert_true(is_open() && !core_stats().probe.hopeless);
    answer(3, 4);
    assert_false(is_open());
    assert_int_equal(core_stats().probe.bound, 7);

    for (uint32_t r = 7; core_stats().leader_round <= 7; r++) {
        assert_int_equal(core_stats().probe.memory, CR_MEMORY_LOST); /* if the epoch ended now */
        assert_true(core_stats().probe.listening);
        deliver_rounds(r, r);
        wait_us(200000);
        assert_int_equal(proposals, 0);
    }
    assert_true(core_stats().probe.listening);
    assert_int_equal(core_stats().probe.memory, CR_MEMORY_KEPT);
    wait_us(2000000); /* for a twin that has lost its connections to us */
    assert_true(is_open());
    assert_true(probe.nonce != first);
    answer(1, 12);
    answer(2, 12);
    wait_us(200000);
    assert_false(is_open());
    assert_int_equal(proposals, 1);
    assert_true(proposal.round > 7);
    free_core();
}

/* Two of four have lost everything: neither can ever be sure, and this node says so. */
static void recovery_is_hopeless_with_more_than_f(void **state)
{
    (void)state;
    start_with(CR_MEMORY_LOST, 0);
    answer(1, 0);
    answer(2, 0);
    answer_with(3, (struct cr_probe_reply){.recovering = true});
    assert_true(is_open());
    assert_true(core_stats().probe.hopeless);
    free_core();
}

/* An answer that names a round which nobody can have reached counts when it is plausible here. One
 * that names a vertex of ours counts when that is here. */
static void implausible_answers_do_not_count_yet(void **state)
{
    (void)state;
    start_with(CR_MEMORY_LOST, 0);
    deliver_rounds(1, 2);
    answer(1, 2);
    answer(2, 9);
    answer_with(3, (struct cr_probe_reply){.round = 2, .round_of_receiver = 3});
    const struct cr_core_stats stats = core_stats();
    assert_int_equal(cr_authors_count(&stats.probe.answered), 1);
    deliver_rounds(3, 8);
    assert_true(is_open());
    struct cr_header *ours = write_header(3, SELF, OTHERS);
    ours->gc_round = 1; /* it had jumped: no parent of its own */
    deliver(ours);
    assert_false(is_open());
    assert_int_equal(core_stats().probe.bound, 10);
    assert_int_equal(twins, 0);
    free_core();
}

/* The guard is an old copy, which looks complete. A vertex of ours that the others have proves
 * that, and the guard is marked before that vertex is in the log: otherwise the next start would
 * take it for our newest one. */
static void old_copies_are_detected(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, 1);
    deliver_round(1, ALL, ALL);
    assert_int_equal(copies_proven, 0);
    deliver_round(2, ALL, ALL);
    assert_int_equal(copies_proven, 1);
    assert_true(core_stats().probe.lost);
    assert_int_equal(twins, 0);
    free_core();
}

/* A vertex of our key is above everything that the others had signed when they answered: another
 * process has signed it. */
static void duplicate_signers_are_detected(void **state)
{
    (void)state;
    start_with(CR_MEMORY_LOST, 0);
    for (uint32_t r = 1; r <= 9; r++)
        deliver_round(r, ALL, ALL);
    for (uint32_t peer = 1; peer < NODES; peer++)
        answer(peer, 5);
    assert_int_equal(twins, 1);
    deliver_rounds(10, 16);
    wait_us(200000);
    assert_int_equal(proposals, 0);
    free_core();
}

static struct cr_probe_reply answer_of_ours(void)
{
    struct cr_event asked = {.kind = CR_EVENT_PROBE, .peer = 1, .probe.epoch = committee.epoch};
    step(&asked);
    for (uint32_t i = 0; i < effects.count; i++) {
        if (effects.items[i].kind == CR_EFFECT_SEND_PROBE_REPLY)
            return effects.items[i].probe_reply;
    }
    fail_msg("no answer");
    return (struct cr_probe_reply){0};
}

/* A node answers for the time before its start, too. Without its log it names the round in its
 * guard. One that has lost the guard as well says so. */
static void answers_cover_earlier_runs(void **state)
{
    (void)state;
    start_with(CR_MEMORY_KEPT, KEPT_ROUND);
    assert_int_equal(answer_of_ours().round, KEPT_ROUND);
    assert_false(answer_of_ours().recovering);
    free_core();
    start_with(CR_MEMORY_LOST, 0);
    assert_true(answer_of_ours().recovering);
    free_core();
}

/* The last commit, and which vertices are in one. */
static struct cr_core_head head;
static struct cr_header written[KEPT_ROUND + 1][NODES];
static bool committed[KEPT_ROUND + 1][NODES];

static void keep_commit(const struct cr_effect *effect)
{
    if (effect->kind != CR_EFFECT_COMMIT) return;
    const struct cr_commit *commit = &effect->commit.record;
    head = (struct cr_core_head){.commit_index = commit->index,
                                 .commit_digest = effect->commit.digest,
                                 .leader_round = commit->leader_round,
                                 .gc_round = commit->gc_round,
                                 .timestamp_ms = commit->timestamp_ms,
                                 .schedule = *effect->commit.schedule};
    for (uint32_t i = 0; i < commit->vertices_count; i++)
        committed[commit->vertices[i].round][commit->vertices[i].author] = true;
}

static void restore_vertex(uint32_t round, uint32_t author)
{
    const struct cr_header *header = &written[round][author];
    struct cr_event event = {.kind = CR_EVENT_RESTORE_VERTEX,
                             .committed = committed[round][author]};
    if (header->round == 0) return;
    event.vertex = (struct cr_event_vertex){header, digests[round][author], ++bodies};
    step(&event);
}

/* Of the vertices below its horizon a restarted node knows nothing: there may be one of the peer in
 * each of those rounds. */
static void answers_cover_what_lies_below_the_horizon(void **state)
{
    (void)state;
    static const uint64_t stakes[NODES] = {1, 1, 1, 1};
    struct cr_core_config config = usual_config();
    config.gc_depth = 4;
    on_effect = keep_commit;
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t r = 1; r <= KEPT_ROUND; r++) {
        written[r][SELF] = proposal;
        sign_own();
        for (uint32_t a = r == 1 ? 1 : 2; a < NODES; a++) { /* 1 is down after its first vertex */
            written[r][a] = *write_header(r, a, r <= 2 ? ALL : ALL & ~(1 << 1));
            deliver(&written[r][a]);
        }
        wait_us(3500);
    }
    free_core();

    make_core(stakes, NODES, &config);
    struct cr_event restore = {.kind = CR_EVENT_RESTORE_HEAD, .head = &head};
    step(&restore);
    for (uint32_t r = head.gc_round + 1; r <= KEPT_ROUND; r++) {
        for (uint32_t a = 0; a < NODES; a++)
            restore_vertex(r, a);
    }
    struct cr_event start = {.kind = CR_EVENT_START, .signed_round = KEPT_ROUND};
    step(&start);
    assert_true(head.gc_round > 1);
    assert_int_equal(answer_of_ours().round_of_receiver, head.gc_round);
    free_core();
}

/* A log that is behind its guard may have lost a vertex which the guard does not name yet. A start
 * that signs nothing counts no further round. */
static void a_lost_round_is_counted_once(void **state)
{
    (void)state;
    assert_int_equal(cr_core_signed_round(5, true, 5, 0), 5); /* the log is complete */
    assert_int_equal(cr_core_signed_round(5, true, 6, 0), 6); /* the log is written first */
    assert_int_equal(cr_core_signed_round(5, true, 4, 0), 6); /* round 6 may be lost, too */
    assert_int_equal(cr_core_signed_round(6, false, 4, 0), 6);
    assert_int_equal(cr_core_signed_round(5, true, 0, 5), 5); /* below the horizon nothing counts */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_complete_state_needs_a_quorum_with_us),
        cmocka_unit_test(a_complete_state_is_not_trusted_while_the_chain_goes_on),
        cmocka_unit_test(a_complete_state_is_trusted_at_once_if_nobody_can_know_more),
        cmocka_unit_test(a_new_process_attests_nothing_twice),
        cmocka_unit_test(a_lost_state_is_bounded_by_the_others),
        cmocka_unit_test(recovery_is_hopeless_with_more_than_f),
        cmocka_unit_test(implausible_answers_do_not_count_yet),
        cmocka_unit_test(old_copies_are_detected),
        cmocka_unit_test(duplicate_signers_are_detected),
        cmocka_unit_test(answers_cover_earlier_runs),
        cmocka_unit_test(answers_cover_what_lies_below_the_horizon),
        cmocka_unit_test(a_lost_round_is_counted_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
