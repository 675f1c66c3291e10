/* SPDX-License-Identifier: Apache-2.0 */
/* Requests for old commits and their answers, with peers that answer, lie, stay silent and
 * disconnect. Method: range_requests.c and range_answers.c run alone. Core, verifier and network
 * are the functions below, which record their calls. */
#include "base/testing/unit.h"

#include "core/testing/range_sample.h"
#include "host/host_internal.h"

enum {
    QUICK = 1,
    SLOW = 2,
    FROM = 7,
    COMMITS = 3,
    VERTICES = COMMITS * CR_SAMPLE_VERTICES,
    TOLD_MAX = 64,
};

static struct cr_host requester;
static void *memory;
static struct cr_sample_range range;
static struct cr_prng prng;

/* ---- the parts around it ---- */

static struct cr_host_verified jobs[CR_HOST_RANGE_JOBS_MAX]; /* at the verifier, in order */
static uint8_t first_bytes[CR_HOST_RANGE_JOBS_MAX][64];      /* of each one's vertex */
static uint32_t jobs_count, room, given_total;
static bool core_has_room, connected, known;
static struct cr_event told[TOLD_MAX]; /* events for the core; of a VERTEX only the lane */
static uint32_t told_count, blamed[CR_BLAMES_COUNT], requests_count;
static struct cr_message request; /* the last one sent */

static uint64_t now_us(void *context)
{
    (void)context;
    return 1;
}

static bool has_room(void *context)
{
    (void)context;
    return core_has_room;
}

void cr_host_step(struct cr_host *host, struct cr_event *event)
{
    (void)host;
    assert_true(told_count < TOLD_MAX);
    told[told_count++] = *event;
}

void cr_host_blame(struct cr_host *host, uint32_t peer, uint32_t reason, uint32_t count)
{
    (void)host;
    (void)peer;
    blamed[reason] += count;
}

static bool send_message(void *context, uint32_t peer, enum cr_stream stream,
                         const struct cr_message *message)
{
    (void)context;
    (void)peer;
    assert_int_equal(stream, CR_STREAM_SYNC);
    request = *message;
    requests_count++;
    return connected;
}

enum cr_host_taken cr_host_verify_vertex(struct cr_host *host, uint32_t peer, const uint8_t *bytes,
                                         uint32_t count, uint32_t lane)
{
    if (room == 0) return CR_HOST_NO_ROOM;
    if (known) return CR_HOST_REFUSED;
    assert_true(jobs_count < CR_HOST_RANGE_JOBS_MAX);
    assert_true(count >= sizeof first_bytes[0]);
    memcpy(first_bytes[jobs_count], bytes, sizeof first_bytes[0]);
    jobs[jobs_count++] = (struct cr_host_verified){
        .peer = peer, .lane = lane, .request = host->ranges.items[lane].number};
    room--;
    given_total++;
    return CR_HOST_TAKEN;
}

/* Ends the verification of the oldest vertex. */
static void verify(uint32_t fault)
{
    assert_true(jobs_count > 0);
    struct cr_host_verified job = jobs[0];
    job.fault = fault;
    jobs_count--;
    memmove(jobs, jobs + 1, jobs_count * sizeof jobs[0]);
    memmove(first_bytes, first_bytes + 1, jobs_count * sizeof first_bytes[0]);
    cr_ranges_on_verified(&requester, &job);
    struct cr_event event = {.kind = CR_EVENT_VERTEX, .range = {.lane = job.lane}};
    if (fault == 0) cr_host_step(&requester, &event);
}

static void verify_all(void)
{
    cr_ranges_run(&requester);
    while (jobs_count > 0) {
        verify(0);
        cr_ranges_run(&requester);
    }
}

static int set_up(void **state)
{
    (void)state;
    struct cr_arena arena;
    memset(&requester, 0, sizeof requester);
    requester.io.now_us = now_us;
    requester.io.has_room = has_room;
    requester.io.send = send_message;
    requester.config.record_bytes_max = CR_SYNC_RECORD_BYTES_MAX;
    memset(blamed, 0, sizeof blamed);
    jobs_count = told_count = given_total = requests_count = 0;
    room = CR_HOST_RANGE_JOBS_MAX;
    core_has_room = connected = true;
    known = false;
    prng = cr_prng_stream(1, 7, 3);
    cr_sample_range(&range, &prng, FROM, COMMITS);
    cr_arena_init_measure(&arena);
    cr_ranges_init(&arena, NULL);
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    cr_ranges_init(&arena, &requester.ranges);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(memory);
    return 0;
}

static void again(void **state)
{
    (void)tear_down(state);
    (void)set_up(state);
}

static void ask(uint32_t lane, uint32_t peer, uint64_t from)
{
    const struct cr_effect effect = {
        .kind = CR_EFFECT_SYNC,
        .peer = peer,
        .range = {.lane = lane, .from_commit = from, .commits = COMMITS}};
    cr_ranges_request(&requester, &effect);
}

static void answer(uint32_t peer)
{
    cr_ranges_on_answer(&requester, peer, &range.message);
}

static void answer_from(uint32_t peer, uint64_t from)
{
    cr_sample_range(&range, &prng, from, COMMITS);
    answer(peer);
}

static const struct cr_event *last_told(void)
{
    assert_true(told_count > 0);
    return &told[told_count - 1];
}

/* ---- correct answers ---- */

/* Goal: the core gets the claim of an answer at once. When it wants the answer, all vertices go to
 * the verifier in order, and GIVEN follows the last of them. */
static void an_answer_goes_its_way(void **state)
{
    (void)state;
    ask(1, QUICK, FROM);
    assert_int_equal(request.from_commit, FROM);
    assert_int_equal(request.to_commit, FROM + COMMITS - 1);
    answer(QUICK);
    assert_int_equal(told_count, 1);
    assert_int_equal(told[0].kind, CR_EVENT_RANGE);
    assert_int_equal(told[0].peer, QUICK);
    assert_int_equal(told[0].range.lane, 1);
    assert_int_equal(told[0].range.vertices, VERTICES);
    assert_false(told[0].range.forged);
    assert_int_equal(told[0].range.claim->count, COMMITS);
    cr_ranges_run(&requester);
    assert_int_equal(jobs_count, 0);

    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 1});
    cr_ranges_run(&requester);
    assert_int_equal(jobs_count, VERTICES);
    const uint8_t *vertex;
    uint32_t count;
    struct cr_payload sent =
        cr_payload_begin(range.vertices, range.message.range_bytes, range.message.range_count);
    for (uint32_t i = 0; cr_payload_next(&sent, &vertex, &count); i++)
        assert_memory_equal(first_bytes[i], vertex, sizeof first_bytes[0]);
    for (uint32_t i = 0; i < VERTICES; i++) {
        cr_ranges_run(&requester);
        assert_int_equal(told_count, 1 + i);
        verify(0);
    }
    cr_ranges_run(&requester);
    assert_int_equal(told_count, 2 + VERTICES);
    assert_int_equal(last_told()->kind, CR_EVENT_GIVEN);
    assert_int_equal(last_told()->range.lane, 1);
    assert_false(last_told()->range.forged);
}

/* Goal: answers may arrive in any order; the GIVEN events come in the order in which the core
 * wanted the answers. */
static void the_order_is_the_cores(void **state)
{
    (void)state;
    ask(0, QUICK, FROM);
    ask(1, SLOW, FROM + COMMITS);
    answer_from(SLOW, FROM + COMMITS);
    answer_from(QUICK, FROM);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 1});
    verify_all();
    assert_int_equal(told_count, 2 + 2 * (VERTICES + 1));
    for (uint32_t i = 0; i <= VERTICES; i++) {
        assert_int_equal(told[2 + i].range.lane, 0);
        assert_int_equal(told[3 + VERTICES + i].range.lane, 1);
    }
    assert_int_equal(told[2 + VERTICES].kind, CR_EVENT_GIVEN);
}

/* Goal: if the verifier has room for some vertices only, none is lost and none is given to it
 * twice. Vertices that the core already has do not delay the answer. */
static void no_room(void **state)
{
    ask(0, QUICK, FROM);
    answer(QUICK);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
    for (uint32_t i = 0; i < VERTICES; i++) {
        room = 1;
        cr_ranges_run(&requester);
        cr_ranges_run(&requester);
        assert_int_equal(jobs_count, 1);
        verify(0);
    }
    core_has_room = false; /* for the effects of GIVEN */
    room = 1;
    cr_ranges_run(&requester);
    assert_int_equal(given_total, VERTICES);
    assert_int_equal(last_told()->kind, CR_EVENT_VERTEX);
    core_has_room = true;
    cr_ranges_run(&requester);
    assert_int_equal(last_told()->kind, CR_EVENT_GIVEN);

    again(state);
    known = true;
    ask(0, QUICK, FROM);
    answer(QUICK);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
    cr_ranges_run(&requester);
    assert_int_equal(last_told()->kind, CR_EVENT_GIVEN);
}

/* ---- wrong answers ---- */

/* Goal: an answer that contradicts itself is reported to the core as forged, whatever its sizes and
 * lengths are. Nothing of it is kept, and the lane still waits for an answer. */
static void forged_answers_are_told(void **state)
{
    for (uint32_t lie = 0; lie < 6; lie++) {
        again(state);
        struct cr_message *message = &range.message;
        switch (lie) {
        case 0: range.vertices[3] = 0xff; break; /* a length beyond the end */
        case 1: message->range_count++; break;
        case 2: message->range_bytes--; break;
        case 3: message->records_bytes = 3; break;
        case 4: message->to_commit++; break;
        case 5: range.records[4 + 80] ^= 1; break;
        }
        ask(0, QUICK, FROM);
        answer(QUICK);
        assert_int_equal(told_count, 1);
        assert_true(told[0].range.forged);
        assert_null(told[0].range.claim);
        assert_int_equal(told[0].peer, QUICK);
        cr_ranges_run(&requester);
        assert_int_equal(given_total, 0);

        cr_sample_range(&range, &prng, FROM, COMMITS);
        ask(0, SLOW, FROM);
        answer(SLOW);
        assert_int_equal(told_count, 2);
        assert_non_null(told[1].range.claim);
    }
}

/* Goal: a vertex with a wrong signature or payload marks its own range as forged and no other, and
 * the core does not get the vertex. */
static void bad_vertices_are_told(void **state)
{
    (void)state;
    const uint32_t faults[] = {CR_BLAME_SIGNATURE, CR_BLAME_PAYLOAD};
    for (uint32_t r = 0; r < CR_COUNT_OF(faults); r++) {
        told_count = 0;
        room = CR_HOST_RANGE_JOBS_MAX;
        ask(0, QUICK, FROM);
        ask(1, SLOW, FROM + COMMITS);
        answer_from(QUICK, FROM);
        answer_from(SLOW, FROM + COMMITS);
        cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
        cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 1});
        cr_ranges_run(&requester);
        verify(0);
        verify(faults[r]);
        verify_all();
        assert_int_equal(told_count, 2 + 2 * (VERTICES + 1) - 1);
        const struct cr_event *first = &told[2 + VERTICES - 1];
        assert_int_equal(first->kind, CR_EVENT_GIVEN);
        assert_int_equal(first->range.lane, 0);
        assert_true(first->range.forged);
        assert_int_equal(last_told()->kind, CR_EVENT_GIVEN);
        assert_false(last_told()->range.forged);
    }
}

/* Goal: an answer without a request is the sender's fault and is ignored: if nothing was requested,
 * if the answer comes twice, or if the connection was lost after the request (frames.c resets
 * `owed`). */
static void unasked_answers_are_blamed(void **state)
{
    (void)state;
    answer(QUICK);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 1);
    ask(0, QUICK, FROM);
    answer(SLOW);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 2);
    assert_int_equal(told_count, 0);
    answer(QUICK);
    answer(QUICK);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 3);
    assert_int_equal(told_count, 1);
    ask(0, QUICK, FROM);
    requester.ranges.owed[QUICK] = 0;
    answer(QUICK);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 4);
    connected = false; /* the request was not sent: there will be no answer */
    ask(0, QUICK, FROM);
    answer(QUICK);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 5);
    assert_int_equal(told_count, 1);
}

/* Goal: an answer that matches no request is ignored: another commit, or another number of skipped
 * vertices. */
static void other_answers_are_ignored(void **state)
{
    (void)state;
    ask(0, QUICK, FROM);
    answer_from(QUICK, FROM + 1);
    ask(0, QUICK, FROM);
    cr_sample_range(&range, &prng, FROM, COMMITS);
    range.message.skip = 1;
    range.message.range_count--;
    const uint32_t first = 4 + (uint32_t)cr_load_le(range.vertices, 4);
    range.message.range += first;
    range.message.range_bytes -= first;
    answer(QUICK);
    assert_int_equal(told_count, 0);
    assert_int_equal(blamed[CR_BLAME_UNASKED], 0);
}

static void a_refusal_has_no_claim(void **state)
{
    (void)state;
    ask(2, QUICK, FROM);
    range.message =
        (struct cr_message){.type = CR_MESSAGE_RANGE, .from_commit = FROM, .to_commit = FROM - 1};
    answer(QUICK);
    assert_int_equal(told_count, 1);
    assert_int_equal(told[0].range.lane, 2);
    assert_null(told[0].range.claim);
    assert_false(told[0].range.forged);
}

/* ---- late answers and disconnected peers ---- */

/* Goal: if two peers were asked for the same range, the first answer counts. The second one is
 * ignored, unless it contradicts itself: then the core learns that. */
static void the_first_answer_counts(void **state)
{
    for (uint32_t late_lies = 0; late_lies < 2; late_lies++) {
        again(state);
        ask(0, SLOW, FROM);
        ask(0, QUICK, FROM); /* SLOW was silent for too long */
        answer(SLOW);
        assert_int_equal(told_count, 1);
        assert_int_equal(told[0].peer, SLOW);
        assert_int_equal(requester.ranges.items[0].peer, SLOW);
        cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
        if (late_lies) range.message.range_bytes--;
        answer(QUICK);
        assert_int_equal(told_count, 1 + late_lies);
        if (late_lies) assert_true(told[1].range.forged && told[1].peer == QUICK);
        assert_int_equal(blamed[CR_BLAME_UNASKED], 0);
        assert_int_equal(requester.ranges.items[0].peer, SLOW);
        verify_all();
        assert_int_equal(given_total, VERTICES);
        assert_false(last_told()->range.forged);
    }
}

static void a_late_part_does_not_displace_an_answer(void **state)
{
    (void)state;
    static const uint8_t vertex[8] = {4};
    const struct cr_message part = {.type = CR_MESSAGE_RANGE,
                                    .from_commit = FROM,
                                    .to_commit = FROM - 1,
                                    .range = vertex,
                                    .range_bytes = sizeof vertex,
                                    .range_count = 1};
    ask(0, SLOW, FROM);
    ask(0, QUICK, FROM);
    cr_ranges_on_answer(&requester, SLOW, &part);
    cr_ranges_on_answer(&requester, QUICK, &part);
    assert_int_equal(told_count, 1);
    assert_int_equal(told[0].peer, QUICK);
}

/* Goal: the core may request the same range on another lane without saying that it has given up the
 * first. The answer belongs to the newest request. */
static void the_newest_lane_gets_it(void **state)
{
    (void)state;
    ask(0, SLOW, FROM);
    ask(3, QUICK, FROM);
    answer(QUICK);
    assert_int_equal(told[0].range.lane, 3);
    ask(1, QUICK, FROM + COMMITS);
    ask(0, QUICK, FROM + COMMITS);
    answer_from(QUICK, FROM + COMMITS);
    assert_int_equal(told[1].range.lane, 0);
}

/* Goal: the vertices of a commit and the uncommitted vertices before it can be requested at the
 * same time; each answer goes to its own lane, in any order. */
static void leftovers_are_no_range(void **state)
{
    for (uint32_t first = 0; first < 2; first++) {
        again(state);
        struct cr_effect leftovers = {.kind = CR_EFFECT_SYNC, .peer = QUICK};
        leftovers.range.lane = 2;
        leftovers.range.from_commit = FROM;
        if (first == 0) ask(1, QUICK, FROM);
        cr_ranges_request(&requester, &leftovers);
        assert_int_equal(request.to_commit, FROM - 1);
        if (first == 1) ask(1, QUICK, FROM);
        const struct cr_message none = {.type = CR_MESSAGE_RANGE,
                                        .from_commit = FROM,
                                        .to_commit = FROM - 1,
                                        .leftovers = true};
        cr_ranges_on_answer(&requester, QUICK, &none);
        answer(QUICK);
        assert_int_equal(told_count, 2);
        assert_int_equal(told[0].range.lane, 2);
        assert_int_equal(told[1].range.lane, 1);
        assert_non_null(told[1].range.claim);
    }
}

/* Goal: a new request on a lane removes its old answer and its place in the order. Vertices of the
 * old answer that are still at the verifier do not affect the new one, even if their signatures are
 * wrong. */
static void a_new_question_voids_the_answer(void **state)
{
    (void)state;
    ask(0, QUICK, FROM);
    ask(1, SLOW, FROM + COMMITS);
    answer_from(QUICK, FROM);
    answer_from(SLOW, FROM + COMMITS);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 1});
    room = VERTICES - 1;
    cr_ranges_run(&requester);
    assert_int_equal(jobs_count, VERTICES - 1);

    ask(0, SLOW, FROM); /* QUICK has disconnected or has lied */
    room = CR_HOST_RANGE_JOBS_MAX;
    cr_ranges_run(&requester);
    answer_from(SLOW, FROM);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
    for (uint32_t i = 0; i < VERTICES - 1; i++)
        verify(CR_BLAME_SIGNATURE);
    verify_all();
    const struct cr_event *other = &told[3 + VERTICES];
    assert_int_equal(other->kind, CR_EVENT_GIVEN);
    assert_int_equal(other->range.lane, 1);
    assert_false(other->range.forged);
    assert_int_equal(last_told()->kind, CR_EVENT_GIVEN);
    assert_int_equal(last_told()->range.lane, 0);
    assert_false(last_told()->range.forged);
    assert_int_equal(told_count, 3 + 2 * (VERTICES + 1));
    assert_int_equal(requester.ranges.verifying, 0);
}

/* Goal: when an epoch ends, all lanes are reset, whatever state each is in. Nothing is delivered
 * afterwards, and no memory is lost (tear_down frees all). */
static void all_lanes_are_voided(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < CR_SYNC_LANES; i++)
        ask(i, QUICK, FROM + i * COMMITS);
    for (uint32_t i = 1; i < CR_SYNC_LANES; i++) /* the first one is silent */
        answer_from(QUICK, FROM + i * COMMITS);
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 2});
    cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 3});
    room = VERTICES + 1;
    cr_ranges_run(&requester);
    told_count = 0;
    cr_ranges_void(&requester);
    room = CR_HOST_RANGE_JOBS_MAX;
    cr_ranges_run(&requester);
    assert_int_equal(jobs_count, VERTICES + 1);
    while (jobs_count > 0)
        verify(CR_BLAME_SIGNATURE);
    cr_ranges_run(&requester);
    answer_from(QUICK, FROM); /* the peer still owes it, but no request waits for it */
    assert_int_equal(told_count, 0);
    assert_int_equal(requester.ranges.verifying, 0);
}

/* ---- bounds ---- */

/* Goal: the number of vertices at the verifier is limited, however many answers are held, and
 * includes those of void requests. An answer may be as large as a frame. */
static void bounds_hold(void **state)
{
    (void)state;
    enum { TOO_MANY = 2 * CR_HOST_RANGE_JOBS_MAX, EACH = CR_FRAME_BYTES_MAX / TOO_MANY };
    uint8_t *frame = malloc(CR_FRAME_BYTES_MAX);
    assert_non_null(frame);
    memset(frame, 1, CR_FRAME_BYTES_MAX);
    for (uint32_t i = 0; i < TOO_MANY; i++)
        cr_store_le(frame + (size_t)i * EACH, EACH - 4, 4);
    const struct cr_message huge = {
        .type = CR_MESSAGE_RANGE, /* a part without its record: nothing to check */
        .from_commit = FROM,
        .to_commit = FROM - 1,
        .range = frame,
        .range_bytes = CR_FRAME_BYTES_MAX,
        .range_count = TOO_MANY};
    for (uint32_t i = 0; i < 3; i++) {
        room = UINT32_MAX;
        ask(0, QUICK, FROM);
        cr_ranges_on_answer(&requester, QUICK, &huge);
        cr_ranges_take(&requester, &(struct cr_effect){.range.lane = 0});
        cr_ranges_run(&requester);
        assert_int_equal(jobs_count, CR_HOST_RANGE_JOBS_MAX);
    }
    told_count = 0;
    while (jobs_count > 0)
        verify(CR_BLAME_SIGNATURE);
    for (uint32_t i = 0; i < 2; i++) {
        cr_ranges_run(&requester);
        while (jobs_count > 0)
            verify(CR_BLAME_SIGNATURE);
    }
    cr_ranges_run(&requester);
    assert_int_equal(told_count, 1);
    assert_int_equal(given_total, CR_HOST_RANGE_JOBS_MAX + TOO_MANY);
    free(frame);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_answer_goes_its_way, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_order_is_the_cores, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(forged_answers_are_told, set_up, tear_down),
        cmocka_unit_test_setup_teardown(bad_vertices_are_told, set_up, tear_down),
        cmocka_unit_test_setup_teardown(unasked_answers_are_blamed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(other_answers_are_ignored, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_refusal_has_no_claim, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_first_answer_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_late_part_does_not_displace_an_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_newest_lane_gets_it, set_up, tear_down),
        cmocka_unit_test_setup_teardown(leftovers_are_no_range, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_new_question_voids_the_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(all_lanes_are_voided, set_up, tear_down),
        cmocka_unit_test_setup_teardown(bounds_hold, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
