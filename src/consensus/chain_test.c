/* SPDX-License-Identifier: Apache-2.0 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/testing/unit.h"

#include "consensus/testing/scene.h"

static struct scene scene;
static struct cr_chain chain;
static struct cr_ref refs[2 * SCENE_VERTICES_MAX];
static uint32_t bodies[SCENE_VERTICES_MAX];
static char text[4096];
static struct cr_authors in_time[64]; /* by leader round */
static struct cr_silence_rule rule;
static struct cr_silence silence;

__attribute__((format(printf, 1, 2))) static void add(const char *format, ...)
{
    va_list list;
    const size_t used = strlen(text);
    va_start(list, format);
    const int count = vsnprintf(text + used, sizeof text - used, format, list);
    va_end(list);
    assert_in_range(count, 1, sizeof text - used - 1);
}

/* Delivers all that is decided, as "round/leaders: vertices in order @time". */
static const char *deliver_all(uint32_t gc_depth)
{
    text[0] = 0;
    cr_chain_init(&chain, &scene.committee, gc_depth);
    cr_chain_watch(&chain, &rule, &silence);
    for (;;) {
        const uint32_t round = cr_decider_run(&scene.decider);
        if (round == 0 || chain.closed) return text;
        struct cr_chain_commit made = {
            .refs = refs, .refs_max = (uint32_t)CR_COUNT_OF(refs), .bodies = bodies};
        assert_true(cr_chain_append(&chain, &scene.dag, &scene.decider, round, &made));
        cr_decider_deliver(&scene.decider, round);
        cr_schedule_advance(&scene.schedule, &made.in_time);
        in_time[round] = made.in_time;
        add("%u/%u:", round, made.record.leaders_count);
        for (uint32_t i = 0; i < made.record.vertices_count; i++)
            add(" %c%u", 'a' + made.record.vertices[i].author, made.record.vertices[i].round);
        add(" @%u; ", (unsigned)made.record.timestamp_ms);
        while (scene.dag.gc_round < chain.gc_round) {
            struct cr_dag_round *lowest = cr_dag_round(&scene.dag, scene.dag.gc_round + 1);
            while (lowest->first != 0)
                cr_dag_release(&scene.dag, cr_dag_at(&scene.dag, lowest->first));
            cr_dag_raise_horizon(&scene.dag);
        }
    }
}

static const char *play(const char *dag, uint32_t gc_depth)
{
    scene_init(&scene, 4, NULL);
    scene_parse(&scene, dag);
    scene_feed_all(&scene);
    return deliver_all(gc_depth);
}

/* Time is the lower median of the parents of the leaders, one per author: round * 100 + author. */
static void one_commit_per_leader_round(void **state)
{
    (void)state;
    assert_string_equal(play("r1: a b c d; r2: a b c d; r3: a b c d; r4: a b c d", 60),
                        "1/4: a1 b1 c1 d1 @101; 2/4: a2 b2 c2 d2 @101; ");
}

/* A vertex that comes in by a weak link only is committed with the round that reaches it. */
static void late_vertex_is_not_lost(void **state)
{
    (void)state;
    assert_string_equal(play("r1: a b c d; r2: a(abc) b(abc) c(abc); r3: a(abc d1) b c;"
                             "r4: a b c; r5: a b c",
                             60),
                        "1/3: a1 b1 c1 @101; 2/3: a2 b2 c2 @101; 3/3: d1 a3 b3 c3 @201; ");
}

/* A leader can be accepted before an old parent is. Another node may have that vertex already. */
static void a_commit_waits_for_its_whole_history(void **state)
{
    (void)state;
    struct cr_chain_commit made = {
        .refs = refs, .refs_max = (uint32_t)CR_COUNT_OF(refs), .bodies = bodies};
    play("r1: a b c d; r2: a(abc) b(abc) c(abc); r3: a(abc d1) b c; r4: a b c", 60);
    scene_parse(&scene, "r5: a b c");
    for (uint32_t i = scene.count - 3; i < scene.count; i++)
        scene_feed(&scene, i);
    assert_int_equal(cr_decider_run(&scene.decider), 3);
    struct cr_dag_vertex *late =
        cr_dag_find(&scene.dag, 1, 3, &scene_find(&scene, 1, 3, 0)->digest);
    late->state = CR_DAG_SUSPENDED;
    assert_false(cr_chain_append(&chain, &scene.dag, &scene.decider, 3, &made));
    late->state = CR_DAG_ACCEPTED;
    assert_true(cr_chain_append(&chain, &scene.dag, &scene.decider, 3, &made));
    assert_int_equal(made.record.vertices_count, 4);
}

/* Goal: an author is in time if up to F leaders, possibly Byzantine, omit its vertex. If one more
 * omits it, the author is late even though it is a committed leader. */
static void late_is_who_comes_late_for_a_correct_leader(void **state)
{
    (void)state;
    play("r1: a b c d; r2: a b c(abc) d; r3: a b c d; r4: a b c d", 60);
    assert_int_equal(chain.leader_round, 2);
    assert_int_equal(cr_authors_count(&in_time[2]), 4);
    play("r1: a b c d; r2: a b(abc) c(abc) d; r3: a b c d; r4: a b c d; r5: a b c d; r6: a b c d",
         60);
    assert_non_null(strstr(text, " a2 b2 c2 d2 "));
    assert_int_equal(cr_authors_count(&in_time[2]), 3);
    assert_false(cr_authors_has(&in_time[2], 3));
}

/* Both copies of an equivocator may be committed, in the order of their digests. */
static void copies_are_ordered_by_digest(void **state)
{
    (void)state;
    play("r1: a a' b c d; r2: b(a'bcd) c(abcd) d(abcd); r3: b(bcd) c(bcd) d(bcd);"
         "r4: b c d; r5: b c d; r6: b c d; r7: b c d",
         60);
    uint32_t copies = 0;
    for (const char *at = text; (at = strstr(at, " a1")) != NULL; at++)
        copies++;
    assert_int_equal(copies, 2);
}

/* The horizon of the previous commit bounds what a commit takes in. */
static void nothing_below_the_horizon_is_committed(void **state)
{
    (void)state;
    const char *dag = "r1: a b c d; r2: a(abc) b(abc) c(abc); r3: a b c; r4: a b c; r5: a b c;"
                      "r6: a b c; r7: a(abc d1) b c; r8: a b c; r9: a b c";
    assert_non_null(strstr(play(dag, 60), " d1"));
    assert_null(strstr(play(dag, 4), " d1"));
}

/* Goal: the digests chain, and the same commits come out for every order of arrival. */
static void every_order_gives_the_same_chain(void **state)
{
    (void)state;
    struct cr_prng random = cr_prng_stream(1, 2, 3);
    scene_init(&scene, 7, NULL);
    scene_draw(&scene, 10, 2, &random);
    scene_feed_all(&scene);
    deliver_all(60);
    const struct cr_hash digest = chain.digest;
    const uint64_t index = chain.index;
    assert_true(index > 2);
    for (uint32_t k = 0; k < 100; k++) {
        uint32_t order[SCENE_VERTICES_MAX];
        const uint32_t count = scene.count;
        scene_init(&scene, 7, NULL);
        scene.count = count;
        scene_shuffle(order, count, &random);
        for (uint32_t i = 0; i < count; i++)
            scene_feed(&scene, order[i]);
        deliver_all(60);
        assert_int_equal(chain.index, index);
        assert_true(cr_hash_equal(&chain.digest, &digest));
    }
}

/* Goal: an epoch ends at the first commit that reaches one of its limits, and never before round
 * 8. Method: each limit alone, at its edge. */
static void an_epoch_ends_at_its_limits(void **state)
{
    (void)state;
    const struct cr_epoch epoch = {.index = 40, .digest = {{4}}, .timestamp_ms = 1000};
    scene_init(&scene, 4, NULL);
    cr_chain_init(&chain, &scene.committee, 3);
    assert_false(cr_chain_ends(&chain, UINT32_MAX - 1, UINT64_MAX - 1));
    cr_chain_begin(&chain, &epoch, 20, 0);
    assert_int_equal(chain.index, 40);
    assert_memory_equal(&chain.digest, &epoch.digest, sizeof chain.digest);
    assert_false(cr_chain_ends(&chain, 19, UINT64_MAX - 1));
    assert_true(cr_chain_ends(&chain, 20, 0));
    cr_chain_init(&chain, &scene.committee, 3);
    cr_chain_begin(&chain, &epoch, 0, 500);
    assert_false(cr_chain_ends(&chain, UINT32_MAX - 1, 1499));
    assert_true(cr_chain_ends(&chain, CR_EPOCH_ROUNDS_MIN, 1500));
    assert_false(cr_chain_ends(&chain, CR_EPOCH_ROUNDS_MIN - 1, 1500));
}

/* Goal: a Byzantine leader committed alone in round 1 sets the time in protocol 1, but not in
 * protocol 2. Method: each correct vertex of round 2 omits a different correct parent, so only d
 * has a quorum of votes; d claims the year 9999. */
static void a_false_first_leader_sets_no_time(void **state)
{
    (void)state;
    static const uint64_t year_9999 = UINT64_C(253402300799000);
    static const uint32_t protocols[] = {CR_PROTOCOL_1, CR_PROTOCOL_2};
    for (size_t i = 0; i < CR_COUNT_OF(protocols); i++) {
        scene_init(&scene, 4, NULL);
        scene.committee.protocol = protocols[i];
        scene_parse(&scene, "r1: a b c d; r2: a(abd) b(bcd) c(acd); r3: a(abc) b(abc) c(abc);"
                            "r4: a b c; r5: a b c; r6: a b c");
        for (uint32_t v = 0; v < scene.count; v++) {
            struct cr_header *header = &scene.vertices[v].header;
            if (header->author == 3) header->timestamp_ms = year_9999;
        }
        scene_feed_all(&scene);
        assert_non_null(strstr(deliver_all(60), "1/1: d1 @"));
        if (protocols[i] == CR_PROTOCOL_1) {
            assert_int_equal(chain.timestamp_ms, year_9999);
        } else {
            assert_in_range(chain.timestamp_ms, 300, 400);
        }
    }
}

/* Goal: in protocol 2 an epoch ends whatever the clocks say, and however far ahead its time is.
 * Method: a table of genesis limits, with the round and elapsed time at which the epoch must
 * end. */
static void every_epoch_of_protocol_2_ends(void **state)
{
    (void)state;
    static const uint32_t week_ms = 7 * 24 * 3600 * 1000;
    static const struct {
        uint32_t rounds, ms, round_delay_us; /* of the genesis */
        uint32_t last_round, last_ms;
    } rows[] = {
        {20, 500, 25000, 20, 500},
        {0, 3600000, 25000, 144000, 3600000},
        {0, 250, 25000, 10, 250},
        {0, 10, 25000, CR_EPOCH_ROUNDS_MIN, 10},
        {0, UINT32_MAX, 500, 1 << 30, week_ms},
        {0, 0, 10000000, 60480, week_ms},
    };
    scene_init(&scene, 4, NULL);
    scene.committee.protocol = CR_PROTOCOL_2;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        struct cr_epoch epoch = {.timestamp_ms = 1000};
        const uint32_t rounds =
            cr_chain_rounds(&scene.committee, rows[i].rounds, rows[i].ms, rows[i].round_delay_us);
        assert_int_equal(rounds, rows[i].last_round);
        cr_chain_init(&chain, &scene.committee, 3);
        cr_chain_begin(&chain, &epoch, rounds, rows[i].ms);
        assert_true(cr_chain_ends(&chain, rounds, 0));
        cr_chain_begin(&chain, &epoch, UINT32_MAX, rows[i].ms);
        assert_false(cr_chain_ends(&chain, CR_EPOCH_ROUNDS_MIN, 999 + rows[i].last_ms));
        assert_true(cr_chain_ends(&chain, CR_EPOCH_ROUNDS_MIN, UINT64_C(1000) + rows[i].last_ms));
        epoch.timestamp_ms = UINT64_MAX - 9;
        cr_chain_init(&chain, &scene.committee, 3);
        cr_chain_begin(&chain, &epoch, UINT32_MAX, rows[i].ms);
        assert_false(cr_chain_ends(&chain, CR_EPOCH_ROUNDS_MIN, UINT64_MAX - 1));
    }
    scene.committee.protocol = CR_PROTOCOL_1;
    assert_int_equal(cr_chain_rounds(&scene.committee, 0, 500, 25000), 0);
}

/* Ten commits, with the times 101, 101, 201, 301 and so on. d has a vertex only in `rest`. */
static void play_without_d(uint32_t limit_ms, uint32_t carried_ms, uint32_t watched,
                           const char *rest)
{
    char dag[256];
    snprintf(dag, sizeof dag,
             "r1: a b c; r2: a b c; r3: a b c; r4: a b c; r5: a b c; r6: a b c; r7: a b c %s;"
             "r8: a b c; r9: a b c; r10: a b c; r11: a b c; r12: a b c",
             rest);
    rule.limit_ms = limit_ms;
    rule.carried_ms[3] = carried_ms;
    cr_authors_add(&rule.watched, watched);
    play(dag, 60);
    rule = (struct cr_silence_rule){0};
}

/* Goal: the first commit at the limit closes the epoch, if the member is watched. */
static void a_silent_member_ends_the_epoch(void **state)
{
    (void)state;
    play_without_d(10000, 10000 - 801, 3, "");
    assert_true(chain.closed);
    assert_int_equal(chain.leader_round, 9);
    play_without_d(10000, 10000 - 802, 3, "");
    assert_int_equal(chain.leader_round, 10);
    play_without_d(10000, 10000 - 801, 0, "");
    assert_false(chain.closed);
    assert_int_equal(silence.ms[3], 10000);
}

/* Goal: the alarm begins at a quarter of the limit, and one vertex ends it and the silence. */
static void a_vertex_ends_silence_and_alarm(void **state)
{
    (void)state;
    play_without_d(10000, 2500 - 301, 3, "");
    assert_int_equal(silence.alarm_index, 4);
    play_without_d(10000, 2500 - 301, 3, "d");
    assert_int_equal(silence.alarm_index, 0);
    assert_int_equal(silence.ms[3], 200);
}

/* Goal: during the wait the silence stops at three quarters, and raises no alarm. */
static void the_alarm_waits_after_many_early_ends(void **state)
{
    (void)state;
    rule.wait_ms = 1000;
    play_without_d(10000, 7400, 3, "");
    assert_int_equal(silence.ms[3], 7500);
    assert_int_equal(silence.alarm_index, 0);
    rule.wait_ms = 501;
    play_without_d(10000, 7400, 3, "");
    assert_int_equal(silence.ms[3], 7900);
    assert_int_equal(silence.alarm_index, 7);
}

/* Goal: nine steps of 100 ms count for a 64th of the limit each. */
static void a_jump_of_the_time_is_no_silence(void **state)
{
    (void)state;
    play_without_d(1024, 500, 3, "");
    assert_false(chain.closed);
    assert_int_equal(silence.ms[3], 500 + 9 * 16);
}

static int free_scene(void **state)
{
    (void)state;
    scene_free(&scene);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_commit_per_leader_round),
        cmocka_unit_test(late_vertex_is_not_lost),
        cmocka_unit_test(a_commit_waits_for_its_whole_history),
        cmocka_unit_test(late_is_who_comes_late_for_a_correct_leader),
        cmocka_unit_test(copies_are_ordered_by_digest),
        cmocka_unit_test(nothing_below_the_horizon_is_committed),
        cmocka_unit_test(every_order_gives_the_same_chain),
        cmocka_unit_test(an_epoch_ends_at_its_limits),
        cmocka_unit_test(a_false_first_leader_sets_no_time),
        cmocka_unit_test(every_epoch_of_protocol_2_ends),
        cmocka_unit_test(a_silent_member_ends_the_epoch),
        cmocka_unit_test(a_vertex_ends_silence_and_alarm),
        cmocka_unit_test(the_alarm_waits_after_many_early_ends),
        cmocka_unit_test(a_jump_of_the_time_is_no_silence),
    };
    return cmocka_run_group_tests(tests, NULL, free_scene);
}
