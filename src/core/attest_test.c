/* SPDX-License-Identifier: Apache-2.0 */
/* Statements about the history (protocol 5.5): a core halts when more than F stake contradicts it,
 * and never because of F stake. */
#include "base/testing/unit.h"

#include "core/core_internal.h"
#include "core/testing.h"

enum { WRONG = 99 };

/* The vertex of a round, which says something about a commit, or about its effects. */
static void deliver_statement(uint32_t round, uint32_t author, enum cr_attested kind,
                              uint64_t index, uint8_t what)
{
    struct cr_header *header = write_header(round, author, ALL);
    header->commit_index = index;
    header->commit_digest = (struct cr_hash){{kind == CR_ATTESTED_COMMIT ? what : WRONG}};
    if (kind == CR_ATTESTED_EFFECTS) {
        header->executed_index = index;
        header->effects_digest = (struct cr_hash){{what}};
    }
    deliver(header);
}

/* One of four attests another commit than ours: it is counted and named. Then a second one does:
 * this node halts with the reason, and signs nothing more. */
static void more_than_f_contradictions_halt(void **state)
{
    (void)state;
    struct cr_contradiction said;
    start_core(0, 0);
    for (uint32_t r = 1; r <= 8; r++) {
        sign_own();
        deliver_round(r, OTHERS, ALL);
        wait_us(500);
    }
    assert_true(commits > 2);
    sign_own();
    deliver_statement(9, 3, CR_ATTESTED_COMMIT, 2, WRONG);
    assert_int_equal(core_stats().differences_total, 1);
    assert_true(cr_core_contradiction(core, CR_ATTESTED_COMMIT, 3, &said));
    assert_int_equal(said.vertex.author, 3);
    assert_false(cr_hash_equal(&said.own, &said.claimed));
    assert_false(core->halted);

    deliver_statement(9, 2, CR_ATTESTED_COMMIT, 2, WRONG);
    assert_true(core->halted);
    assert_int_equal(count_effects(CR_EFFECT_HALT), 1);
    const uint32_t round = proposal.round;
    deliver_round(9, 1 << 1, ALL);
    wait_us(200000);
    assert_int_equal(proposal.round, round);
    free_core();
}

static void say(uint32_t author, uint32_t round, uint64_t index, uint8_t what)
{
    static struct cr_header header;
    const struct cr_hash vertex = {{(uint8_t)author, (uint8_t)round}};
    header.author = author;
    header.round = round;
    header.commit_index = index;
    header.commit_digest = (struct cr_hash){{what}};
    const struct cr_event_vertex arrival = {.header = &header, .digest = vertex};
    cr_attest_check_header(core, &arrival);
}

/* A core that is called outside of its steps. */
static void start_lone_core(void)
{
    start_core(0, 0);
    core->effects = &effects;
    effects.count = 0;
}

/* Statements about indices that this node has not reached are compared when it gets there, also
 * for authors that are always ahead. Statements about forgotten indices, about index 0 and of
 * our own key are ignored. */
static void early_statements_are_compared_later(void **state)
{
    (void)state;
    start_lone_core();
    const struct cr_hash ours = {{1}};
    for (uint64_t index = 300; index <= 600; index++)
        cr_attest_own(core, CR_ATTESTED_COMMIT, index, &ours);

    say(0, 9, 500, 2);  /* ourselves */
    say(1, 9, 0, 0);    /* nothing yet */
    say(1, 10, 300, 2); /* forgotten */
    assert_int_equal(core->attest.differences_total, 0);
    say(1, 11, 602, 2); /* waits */
    say(1, 12, 603, 1); /* ignored: the first one stays */
    say(2, 11, 601, 2);
    say(3, 11, 602, 1);
    assert_int_equal(core->attest.differences_total, 0);
    cr_attest_own(core, CR_ATTESTED_COMMIT, 601, &ours);
    assert_int_equal(core->attest.differences_total, 1);
    assert_false(core->halted);
    cr_attest_own(core, CR_ATTESTED_COMMIT, 602, &ours);
    assert_true(core->halted);
    assert_int_equal(core->attest.differences_total, 2);
    assert_int_equal(effects.count, 1);
    assert_int_equal(effects.items[0].kind, CR_EFFECT_HALT);

    say(2, 9, 601, 1); /* an older vertex of that author changes nothing */
    assert_true(cr_authors_has(&core->attest.differing[CR_ATTESTED_COMMIT], 2));
    say(2, 13, 602, 1);
    assert_false(cr_authors_has(&core->attest.differing[CR_ATTESTED_COMMIT], 2));
    free_core();
}

/* A slow validator attests a state root when this node has newer ones already. */
static void older_state_roots_are_compared(void **state)
{
    (void)state;
    static struct cr_header header;
    const struct cr_hash ours = {{1}};
    start_lone_core();
    for (uint64_t index = 256; index <= 4096; index += 256)
        cr_attest_own(core, CR_ATTESTED_ROOT, index, &ours);
    header.author = 1;
    header.checkpoint_index = 1024;
    for (uint8_t what = 1; what <= 2; what++) {
        header.round = 8 + what;
        header.state_root = (struct cr_hash){{what}};
        const struct cr_event_vertex arrival = {.header = &header, .digest = {{what}}};
        cr_attest_check_header(core, &arrival);
        assert_int_equal(core->attest.differences_total, what - 1);
    }
    free_core();
}

/* A claim in a range that contradicts our commits counts like a statement until the peer agrees
 * in a newer vertex. More than F stake of them halts the node. */
static void ranges_contradict_like_statements(void **state)
{
    (void)state;
    const struct cr_hash ours = {{1}}, theirs = {{2}};
    struct cr_contradiction said;
    start_lone_core();
    cr_attest_own(core, CR_ATTESTED_COMMIT, 9, &ours);
    cr_attest_range(core, 1, 9, &ours, &theirs);
    cr_attest_range(core, 1, 8, &ours, &theirs);
    assert_false(core->halted);
    assert_true(cr_core_contradiction(core, CR_ATTESTED_COMMIT, 1, &said));
    assert_int_equal(said.index, 8);
    assert_int_equal(said.vertex.round, 0);
    say(1, 12, 9, 1);
    assert_false(cr_core_contradiction(core, CR_ATTESTED_COMMIT, 1, &said));
    cr_attest_range(core, 2, 9, &ours, &theirs);
    assert_false(core->halted);
    say(3, 12, 9, 2);
    assert_true(core->halted);
    free_core();
}

/* Two of five validators with little stake do not halt the node, nor does one with exactly F
 * stake; a little more does. */
static void contradictions_count_by_stake(void **state)
{
    (void)state;
    static const uint64_t stakes[5] = {5, 5, 4, 1, 1}; /* F = 5 */
    const struct cr_hash ours = {{1}};
    for (uint32_t large = 1; large <= 2; large++) {
        const struct cr_core_config config = usual_config();
        make_core(stakes, 5, &config);
        core->effects = &effects;
        cr_attest_own(core, CR_ATTESTED_COMMIT, 9, &ours);
        say(3, 9, 9, 2);
        if (large == 2) say(4, 9, 9, 2);
        if (large == 1) say(3, 10, 9, 1); /* agrees again */
        assert_false(core->halted);
        say(large, 9, 9, 2);
        assert_int_equal(core->halted, large == 2); /* 5, or 4 and 2 */
        say(4, 10, 9, 2);
        assert_true(core->halted);
        free_core();
    }
}

/* An author makes two different statements about one index. That is reported once. Statements
 * about different indices are none. */
static void two_statements_are_evidence(void **state)
{
    (void)state;
    for (uint32_t kind = CR_ATTESTED_COMMIT; kind <= CR_ATTESTED_EFFECTS; kind++) {
        start_core(0, 0);
        static const uint64_t indices[] = {5, 6, 5, 5}; /* by round, from 1 on */
        uint32_t first = 0;
        for (uint32_t r = 1; r <= CR_COUNT_OF(indices); r++) {
            deliver_round(r, ALL & ~(1 << 3), ALL);
            deliver_statement(r, 3, (enum cr_attested)kind, indices[r - 1], (uint8_t)r);
            if (r == 1) first = bodies;
            assert_int_equal(count_effects(CR_EFFECT_EVIDENCE), r == 3);
            if (r != 3) continue;
            assert_int_equal(effects.items[0].body, bodies);
            assert_int_equal(effects.items[0].body_other, first);
        }
        free_core();
    }
}

/* An answer contradicts commits that are decided here. Its vertices are delivered all the same:
 * their signed headers may prove that more than F contradict us. */
static void contradicting_ranges_are_delivered(void **state)
{
    (void)state;
    static const struct cr_claim claim = {
        .from = 10, .count = 1, .previous = {{2}}, .digests = {{{3}}}};
    start_lone_core();
    core->chain.index = 9;
    core->chain.digest = (struct cr_hash){{1}};
    core->sync.active = true;
    core->sync_requests.items[2] =
        (struct cr_sync_request){.state = CR_SYNC_REQUEST_SENT, .peer = 3, .from = 10};
    const struct cr_event event = {
        .kind = CR_EVENT_RANGE,
        .peer = 3,
        .range = {.lane = 2, .from_commit = 10, .to_commit = 10, .claim = &claim}};
    cr_sync_requests_on_range(core, &event);
    assert_true(cr_authors_has(&core->attest.differing[CR_ATTESTED_COMMIT], 3));
    assert_false(core->halted);
    assert_int_equal(effects.count, 2);
    assert_int_equal(effects.items[0].kind, CR_EFFECT_FORGED);
    assert_int_equal(effects.items[1].kind, CR_EFFECT_GIVE);
    assert_int_equal(effects.items[1].range.lane, 2);
    free_core();
}

/* The decider reports two decisions that exclude each other. The core halts at once, with the
 * reason. */
static void conflicting_decisions_halt(void **state)
{
    (void)state;
    start_lone_core();
    core->decider.conflict = "both";
    core->undecided = true;
    wait_us(1);
    assert_true(core->halted);
    assert_int_equal(count_effects(CR_EFFECT_HALT), 1);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(more_than_f_contradictions_halt),
        cmocka_unit_test(ranges_contradict_like_statements),
        cmocka_unit_test(contradicting_ranges_are_delivered),
        cmocka_unit_test(conflicting_decisions_halt),
        cmocka_unit_test(contradictions_count_by_stake),
        cmocka_unit_test(early_statements_are_compared_later),
        cmocka_unit_test(older_state_roots_are_compared),
        cmocka_unit_test(two_statements_are_evidence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
