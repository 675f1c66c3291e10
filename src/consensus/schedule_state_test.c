/* SPDX-License-Identifier: Apache-2.0 */
/* The saved state of the schedule: its versions, and what a load refuses. */
#include "base/testing/unit.h"

#include "consensus/testing/scene.h"

static struct scene scene;
static struct cr_score score;

static void init_score(void)
{
    static _Alignas(64) uint8_t memory[256 * 1024];
    struct cr_arena arena;
    memset(memory, 0, sizeof memory);
    cr_arena_init(&arena, memory, sizeof memory);
    cr_score_init(&score, &arena, &scene.committee, 3, scene.dag.window);
}

/* Goal: a saved state that does not match the committee and commit is refused and changes
 * nothing. */
static void foreign_states_are_refused(void **state)
{
    (void)state;
    scene_init(&scene, 7, NULL);
    init_score();
    struct cr_schedule s, before;
    struct cr_schedule_state saved;
    cr_schedule_init(&s, &scene.committee);
    before = s;
    cr_schedule_save(&s, &score, &saved);
    assert_int_equal(cr_schedule_load(&s, &score, 0, 0, &saved), CR_OK);
    assert_memory_equal(&s, &before, sizeof s);
    static const struct {
        uint32_t at;
        uint8_t value;
    } damages[] = {{0, 9}, {10, 3}, {14, 1}, {22, 0xff}, {22, 0x80}, {23, 0x0f}};
    for (size_t i = 0; i < CR_COUNT_OF(damages); i++) {
        struct cr_schedule_state damaged = saved;
        damaged.bytes[damages[i].at] = damages[i].value;
        assert_int_equal(cr_schedule_load(&s, &score, 0, 0, &damaged), CR_ERR_CORRUPT);
        assert_memory_equal(&s, &before, sizeof s);
    }
    assert_int_equal(cr_schedule_load(&s, &score, 3, 4, &saved), CR_ERR_CORRUPT);
    assert_int_equal(cr_schedule_load(&s, &score, 99, 4, &saved), CR_ERR_CORRUPT);
    scene_free(&scene);
}

/* Goal: protocol 1 saves the bytes that version 0.1.0 saves, and loads them. */
static void protocol_1_keeps_its_saved_state(void **state)
{
    (void)state;
    struct cr_schedule_state saved,
        expected = {{2, 0, 1, [25] = 0xff, [45] = 0xff, [65] = 0xff, [85] = 0xff}};
    scene_init(&scene, 4, NULL);
    scene.committee.protocol = CR_PROTOCOL_1;
    init_score();
    score.counts.seen[0] = 1;
    assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &expected), CR_OK);
    cr_schedule_save(&scene.schedule, &score, &saved);
    assert_memory_equal(&saved, &expected, sizeof saved);
}

/* Goal: counts of another protocol or committee, and scores above ONE, are refused. */
static void impossible_counts_are_refused(void **state)
{
    (void)state;
    static const struct {
        uint32_t at;
        uint8_t value;
        bool is_readable; /* without the committee */
    } damages[] = {{0, 2, false}, {2, 0, false}, {2, 5, true}, {3, 1, false}, {8, 1, false}};
    const struct cr_commit closing = {.leader_round = 8, .closing = true};
    struct cr_schedule_state saved;
    struct cr_epoch_counts counts;
    scene_init(&scene, 4, NULL);
    scene.committee.protocol = CR_PROTOCOL_2;
    init_score();
    score.counts.windows = 1;
    score.counts.score_sums[0] = CR_SCORE_ONE;
    cr_schedule_save(&scene.schedule, &score, &saved);
    assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &saved), CR_OK);
    for (size_t i = 0; i < CR_COUNT_OF(damages); i++) {
        struct cr_schedule_state damaged = saved;
        damaged.bytes[damages[i].at] = damages[i].value;
        assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &damaged), CR_ERR_CORRUPT);
        assert_true((cr_schedule_counts(&closing, damaged.bytes, sizeof damaged, &counts) !=
                     NULL) == damages[i].is_readable);
    }
}

static void save_counts(uint32_t protocol, struct cr_schedule_state *out)
{
    scene_init(&scene, 4, NULL);
    scene.committee.protocol = protocol;
    init_score();
    score.counts = (struct cr_epoch_counts){.windows = 1,
                                            .score_sums = {5, 0, 0, 6},
                                            .seen = {7, 0, 0, 8},
                                            .last_seen = {9, 0, 0, 10},
                                            .silence = {11, {12, 0, 0, 13 << 16}}};
    cr_schedule_save(&scene.schedule, &score, out);
}

/* Goal: protocol 2 saves version 5, with the last rounds and the silence. The draft saves version 3
 * as it always has. Both give their counts, but an epoch loads only its own version. */
static void only_protocol_2_saves_the_last_rounds(void **state)
{
    (void)state;
    static const struct cr_schedule_state expected[] = {
        {{3, 0, 4, 0, 1, [8] = 5, [16] = 7, [44] = 6, [52] = 8, [56] = 1, [79] = 0xff, [99] = 0xff,
          [119] = 0xff, [139] = 0xff}},
        {{5, 0, 4, 0, 1, [8] = 5, [16] = 7, [20] = 9, [56] = 6, [64] = 8, [68] = 10, [72] = 11,
          [80] = 12, [91] = 13, [92] = 1, [115] = 0xff, [135] = 0xff, [155] = 0xff, [175] = 0xff}}};
    const struct cr_commit closing = {.leader_round = 11, .closing = true};
    for (uint32_t is_new = 0; is_new < 2; is_new++) {
        struct cr_schedule_state saved;
        struct cr_epoch_counts counts;
        save_counts(is_new ? CR_PROTOCOL_2 : CR_PROTOCOL_DRAFT, &saved);
        assert_memory_equal(&saved, &expected[is_new], sizeof saved);
        assert_non_null(cr_schedule_counts(&closing, saved.bytes, sizeof saved, &counts));
        assert_int_equal(counts.seen[3], 8);
        assert_int_equal(counts.last_seen[3], is_new ? 10 : 0);
        init_score();
        assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &expected[!is_new]),
                         CR_ERR_CORRUPT);
        assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &saved), CR_OK);
        assert_int_equal(score.counts.last_seen[0], is_new ? 9 : 0);
        assert_int_equal(counts.silence.alarm_index, is_new ? 11 : 0);
        assert_int_equal(score.counts.silence.ms[3], is_new ? 13 << 16 : 0);
    }
}

static void version_4_loads_without_silence(void **state)
{
    (void)state;
    static const struct cr_schedule_state old = {{4, 0, 4, 0, 1, [68] = 3, [72] = 2}};
    struct cr_schedule_state saved;
    save_counts(CR_PROTOCOL_2, &saved);
    assert_int_equal(cr_schedule_load(&scene.schedule, &score, 0, 0, &old), CR_OK);
    assert_int_equal(score.counts.last_seen[3], 3);
    assert_int_equal(score.counts.silence.ms[3], 0);
    assert_int_equal(scene.schedule.number, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(foreign_states_are_refused),
        cmocka_unit_test(protocol_1_keeps_its_saved_state),
        cmocka_unit_test(impossible_counts_are_refused),
        cmocka_unit_test(only_protocol_2_saves_the_last_rounds),
        cmocka_unit_test(version_4_loads_without_silence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
