/* SPDX-License-Identifier: Apache-2.0 */
/* Replaying a recording gives the recorded core: from its first event, from an image, after old
 * segments were overwritten, and after a restart. */
#include "base/testing/unit.h"

#include "core/recording.h"
#include "core/testing.h"

static struct cr_core_config config;
static struct cr_recording recording;
static uint8_t *file;
static uint64_t file_bytes;

static bool write_file(void *context, uint64_t at, const void *bytes, size_t count)
{
    (void)context;
    CR_ASSERT(at + count <= file_bytes);
    memcpy(file + at, bytes, count);
    return true;
}

/* Records all events of a core, the first one too. The file may have those of earlier cores. */
static void record(const struct cr_event *event)
{
    if (event->kind == CR_EVENT_START) {
        if (file == NULL) {
            file_bytes = cr_recording_bytes_min(core);
            file = calloc(1, file_bytes);
            assert_non_null(file);
        }
        recording.write = write_file;
        cr_recording_end(file, file_bytes, &recording.number, &recording.events);
        cr_recording_begin(&recording, file_bytes, core, &config);
    }
    cr_recording_add(&recording, event);
}

struct replayed {
    struct cr_committee committee;
    struct cr_core_config config;
    void *memory;
    struct cr_core *core;
    struct cr_effects effects;
    void *effects_memory;
    uint64_t events, marks, differing;
};

static void replay_free(struct replayed *r)
{
    free(r->memory);
    free(r->effects_memory);
    r->memory = r->effects_memory = NULL;
}

static void replay_begin(struct replayed *r, const struct cr_recording_segment *segment)
{
    struct cr_arena arena;
    replay_free(r);
    assert_int_equal(cr_recording_config(segment, &r->committee, &r->config), CR_OK);
    cr_arena_init_measure(&arena);
    (void)cr_core_init(&arena, &r->config);
    r->memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, r->memory, arena.bytes_used);
    r->core = cr_core_init(&arena, &r->config);
    cr_arena_init_measure(&arena);
    cr_effects_init(&arena, &r->effects, &r->config);
    r->effects_memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, r->effects_memory, arena.bytes_used);
    cr_effects_init(&arena, &r->effects, &r->config);
    if (segment->image_bytes > 0)
        assert_true(cr_core_load(r->core, segment->image, segment->image_bytes));
    assert_true(cr_core_hash(r->core) == segment->hash);
    cr_core_check(r->core);
}

/* Replays all records of a segment but number `skip`. */
static void replay_segment(struct replayed *r, const struct cr_recording_segment *segment,
                           uint64_t skip)
{
    static struct cr_event_parts parts;
    struct cr_recording_walk walk = {.segment = segment};
    struct cr_recording_record record;
    struct cr_event event;
    while (cr_recording_next(&walk, &record)) {
        if (record.mark) {
            r->marks++;
            r->differing += record.hash != cr_core_hash(r->core);
            continue;
        }
        assert_int_equal(cr_event_decode(record.bytes, record.count, &event, &parts), CR_OK);
        r->events++;
        if (walk.records == skip) continue;
        cr_core_step(r->core, &event, &r->effects);
    }
}

static void begin(void)
{
    config = usual_config();
    config.round_window = 32; /* a small image, so that segments are short */
    config.gc_depth = 8;
    config.reputation[SELF] = config.reputation[1] = config.reputation[2] = CR_SCORE_ONE;
    core_protocol = CR_PROTOCOL_2; /* so seat 3 does not lead at first, in a replay neither */
    config.epoch.timestamp_ms = TESTING_WALL_MS;
    before_step = record;
    start_configured(&config, (struct cr_event){0}, 0);
    struct cr_event waiting = {.kind = CR_EVENT_WAITING, .waiting = 5};
    step(&waiting);
}

static void end(void)
{
    free_core();
    free(file);
    file = NULL;
}

static void run_until_event(uint64_t events)
{
    while (recording.events < events) {
        const uint32_t round = proposal.round;
        sign_own();
        deliver_round(round, OTHERS, ALL);
        send_status(1, commits);
        while (proposal.round == round)
            wait_us(500);
    }
}

/* Replaying all events gives the same state at each mark and at the end. */
static void replay_repeats_the_whole_run(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    struct replayed r = {0};
    begin();
    run_until_event(1500);
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 1);
    assert_int_equal(segments[0].image_bytes, 0);
    replay_begin(&r, &segments[0]);
    replay_segment(&r, &segments[0], 0);
    assert_true(r.events == recording.events);
    assert_true(r.marks > 0);
    assert_int_equal(r.differing, 0);
    assert_true(cr_core_hash(r.core) == cr_core_hash(core));
    replay_free(&r);
    end();
}

/* The oldest segment was overwritten. Every segment begins with an image, from which the state
 * goes on as it did, without the original core. */
static void segments_after_wrapping_begin_with_an_image(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    struct replayed r = {0};
    begin();
    while (recording.number < CR_RECORDING_SEGMENTS + 2)
        run_until_event(recording.events + 100);
    const uint64_t hash = cr_core_hash(core);
    const uint64_t events = recording.events;
    memset(memory, 0xdb, cr_core_image_bytes(core));
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), CR_RECORDING_SEGMENTS);
    for (uint32_t i = 0; i < CR_RECORDING_SEGMENTS; i++) {
        assert_int_equal(segments[i].number, 3 + i);
        assert_true(segments[i].image_bytes > 0);
        r.events = segments[i].event;
        replay_begin(&r, &segments[i]);
        replay_segment(&r, &segments[i], 0);
        if (i + 1 < CR_RECORDING_SEGMENTS) {
            assert_int_equal(r.events, segments[i + 1].event);
            assert_true(cr_core_hash(r.core) == segments[i + 1].hash);
        }
    }
    assert_int_equal(r.events, events);
    assert_int_equal(r.differing, 0);
    assert_true(cr_core_hash(r.core) == hash);
    cr_core_check(r.core);
    replay_free(&r);
    end();
}

/* After a restart a fresh core is recorded in a segment of its own after the others. */
static void restarts_begin_a_new_segment(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    struct replayed r = {0};
    begin();
    run_until_event(500);
    const uint64_t before = recording.events;
    free_core();
    begin();
    run_until_event(1000);
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 2);
    assert_int_equal(segments[1].event, before);
    assert_int_equal(segments[1].image_bytes, 0);
    replay_begin(&r, &segments[1]);
    replay_segment(&r, &segments[1], 0);
    assert_int_equal(r.events, recording.events - before);
    assert_true(cr_core_hash(r.core) == cr_core_hash(core));
    replay_free(&r);
    end();
}

/* The second WAITING event is left out, which changes no effect. The hash at the next mark
 * differs. */
static void differences_are_detected(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    struct cr_recording_record record;
    struct replayed r = {0};
    begin();
    step(&(struct cr_event){.kind = CR_EVENT_WAITING, .waiting = 6});
    run_until_event(1500);
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 1);
    uint64_t waiting = 0;
    struct cr_recording_walk walk = {.segment = &segments[0]};
    while (cr_recording_next(&walk, &record)) {
        if (!record.mark && record.bytes[0] == CR_EVENT_WAITING) waiting = walk.records;
    }
    assert_true(waiting > 0);
    replay_begin(&r, &segments[0]);
    replay_segment(&r, &segments[0], waiting);
    assert_true(r.marks > 0 && r.differing == r.marks);
    replay_free(&r);
    end();
}

/* Damaged bytes end the segment or make it invalid. */
static void damaged_bytes_are_never_events(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    struct cr_recording_record record;
    begin();
    run_until_event(200);
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 1);
    struct cr_recording_walk walk = {.segment = &segments[0]};
    for (uint32_t i = 0; i < 10; i++)
        assert_true(cr_recording_next(&walk, &record));
    file[record.bytes - file] ^= 1;
    walk = (struct cr_recording_walk){.segment = &segments[0]};
    for (uint32_t i = 0; i < 9; i++)
        assert_true(cr_recording_next(&walk, &record));
    assert_false(cr_recording_next(&walk, &record));
    file[segments[0].config - file] ^= 1;
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 0);
    end();
}

/* The same events, but fewer, are written over an old segment. The old records behind them are
 * not taken for more. */
static void overwritten_records_are_not_read(void **state)
{
    (void)state;
    static struct cr_recording_segment segments[CR_RECORDING_SEGMENTS];
    static struct cr_recording again;
    static struct cr_event_parts parts;
    struct cr_recording_record record;
    struct replayed r = {0};
    begin();
    run_until_event(200);
    assert_int_equal(cr_recording_segments(file, file_bytes, segments), 1);
    replay_begin(&r, &segments[0]);
    uint8_t *copy = malloc(segments[0].records_bytes);
    assert_non_null(copy);
    memcpy(copy, segments[0].records, segments[0].records_bytes);
    segments[0].records = copy;
    struct cr_recording_walk walk = {.segment = &segments[0]};
    again = (struct cr_recording){.write = write_file, .number = CR_RECORDING_SEGMENTS};
    cr_recording_begin(&again, file_bytes, r.core, &r.config);
    for (uint32_t i = 0; i < 10; i++) {
        struct cr_event event;
        assert_true(cr_recording_next(&walk, &record));
        assert_int_equal(cr_event_decode(record.bytes, record.count, &event, &parts), CR_OK);
        cr_recording_add(&again, &event);
    }
    uint64_t number, events;
    cr_recording_end(file, file_bytes, &number, &events);
    assert_int_equal(number, CR_RECORDING_SEGMENTS + 1);
    assert_int_equal(events, 10);
    free(copy);
    replay_free(&r);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replay_repeats_the_whole_run),
        cmocka_unit_test(segments_after_wrapping_begin_with_an_image),
        cmocka_unit_test(restarts_begin_a_new_segment),
        cmocka_unit_test(differences_are_detected),
        cmocka_unit_test(damaged_bytes_are_never_events),
        cmocka_unit_test(overwritten_records_are_not_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
