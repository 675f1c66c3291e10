/* SPDX-License-Identifier: Apache-2.0 */
/* One core of four: how it gets back to the round of the others, and what it does about a member
 * that shows its vertices to one node only. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { DEPTH = 40, TIMEOUT_US = 2000 }; /* of usual_config */
enum { HIDER = 3, CORRECT = ALL & ~(1 << HIDER) };

static uint32_t payload_max; /* of the newest proposal */

static void note_payload(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_PROPOSE) payload_max = effect->header->payload_bytes;
}

static int begin(void **state)
{
    (void)state;
    on_effect = note_payload;
    start_core(0, 0);
    return 0;
}

static int end(void **state)
{
    (void)state;
    free_core();
    return 0;
}

static void run_without_us(uint32_t from, uint32_t to)
{
    for (uint32_t r = from; r <= to; r++)
        deliver_round(r, OTHERS, OTHERS);
}

static void run_without_hider(uint32_t from, uint32_t to)
{
    for (uint32_t r = from; r <= to; r++) {
        wait_us(2 * (uint64_t)TIMEOUT_US);
        assert_int_equal(proposal.round, r);
        sign_own();
        deliver_round(r, CORRECT & OTHERS, CORRECT);
    }
}

/* A vertex of the hider whose own parent, of round `lost`, nobody has. */
static void deliver_orphan(uint32_t round, uint32_t lost)
{
    struct cr_header *header = write_header(round, HIDER, CORRECT);
    header->old[header->old_count++] = (struct cr_ref){lost, HIDER, {{99}}};
    deliver(header);
}

/* Node 1 requests a vertex of the hider. Returns how many vertices it gets. */
static uint32_t fetch(uint32_t round)
{
    const struct cr_ref ref = {round, HIDER, digests[round][HIDER]};
    step(&(struct cr_event){.kind = CR_EVENT_FETCH, .peer = 1, .refs = &ref, .refs_count = 1});
    return count_effects(CR_EFFECT_SEND);
}

/* ---- a node that is behind ---- */

/* The others are 20 rounds ahead. The core signs empty vertices one by one, and after a timeout
 * goes to their round with a payload. */
static void decided_rounds_are_skipped_after_a_timeout(void **state)
{
    (void)state;
    run_without_us(1, 20);
    sign_own();
    sign_own();
    assert_int_equal(proposal.round, 3);
    assert_int_equal(payload_max, 0);
    wait_us(TIMEOUT_US);
    sign_own();
    assert_int_equal(proposal.round, 21);
    assert_int_equal(payload_max, 1000);
    assert_int_equal(cr_header_judge(&committee, &proposal), CR_VERDICT_OK);
}

/* The votes for a slot of round 4 are split between two copies, so it stays open while the others
 * go on to round 8. Round 6 could certify that slot, and is not skipped. */
static void rounds_that_can_still_certify_are_not_skipped(void **state)
{
    (void)state;
    run_without_us(1, 4);
    deliver_round(5, 1 << 1, OTHERS);
    struct cr_header *copy = write_header(4, HIDER, OTHERS);
    copy->timestamp_ms++;
    deliver(copy);
    deliver_round(5, 1 << 2 | 1 << 3, OTHERS);
    run_without_us(6, 8);
    assert_int_equal(core_stats().leader_round, 3);
    sign_own();
    wait_us(TIMEOUT_US);
    sign_own();
    assert_int_equal(proposal.round, 6);
}

/* Round 50 has its quorum only with a vertex that has a gap and cannot be referenced. The others
 * may need our vertex of that round. */
static void a_round_without_a_complete_quorum_is_not_skipped(void **state)
{
    (void)state;
    run_without_us(1, 49);
    deliver_round(50, CORRECT & OTHERS, OTHERS);
    struct cr_header *header = write_header(50, HIDER, OTHERS);
    header->old[header->old_count++] = (struct cr_ref){12, SELF, {{99}}};
    deliver(header);
    assert_int_equal(core_stats().leader_round, 48);
    sign_own();
    assert_int_equal(proposal.round, 50);
}

/* The hider goes from round 1 to round 3, so its vertex of round 2 will not come. */
static void a_skipped_vertex_is_not_waited_for(void **state)
{
    (void)state;
    deliver(write_header(1, HIDER, ALL));
    run_without_hider(1, 2);
    wait_us(100);
    assert_int_equal(proposal.round, 2);
    struct cr_header *header = write_header(3, HIDER, CORRECT);
    header->old[header->old_count++] = (struct cr_ref){1, HIDER, digests[1][HIDER]};
    deliver(header);
    assert_int_equal(proposal.round, 3);
}

/* The horizon passes our first vertex before it is signed. The core is lagging from then until a
 * vertex of it is committed. */
static void a_node_is_lagging_while_its_vertices_miss_the_horizon(void **state)
{
    (void)state;
    run_without_us(1, DEPTH + 2);
    assert_false(core_stats().lagging);
    run_without_us(DEPTH + 3, 50);
    sign_own();
    assert_int_equal(proposal.round, 51);
    sign_own();
    run_without_us(51, 51);
    deliver_round(52, OTHERS, ALL);
    assert_true(core_stats().lagging);
    run_without_us(53, 54);
    assert_false(core_stats().lagging);
}

/* A vertex of ours is committed more than half a gc depth late. The next one may miss the horizon,
 * so this does not count. */
static void a_late_commit_does_not_prevent_lagging(void **state)
{
    (void)state;
    sign_own();
    run_without_us(1, 24);
    struct cr_header *header = write_header(25, 1, OTHERS);
    header->old[header->old_count++] = (struct cr_ref){1, SELF, digests[1][SELF]};
    deliver(header);
    deliver_round(25, 1 << 2 | 1 << 3, OTHERS);
    run_without_us(26, DEPTH + 3);
    assert_true(core_stats().lagging);
}

/* The core catches up, and is six commits behind. No range has the newest vertices yet, so it
 * requests one that is missing. */
static void a_node_that_has_almost_caught_up_fetches(void **state)
{
    (void)state;
    send_status(1, 10);
    send_status(2, 10);
    run_without_us(1, 6);
    digests[7][HIDER] = digest_of(write_header(7, HIDER, OTHERS));
    deliver_round(7, CORRECT & OTHERS, OTHERS);
    deliver(write_header(8, 1, OTHERS));
    wait_us(TIMEOUT_US);
    assert_true(core_stats().syncing);
    assert_int_equal(count_effects(CR_EFFECT_FETCH), 1);
}

/* ---- a member that hides its vertices ---- */

/* Ten vertices of the hider reach us, and the peer references only the third. A request for the
 * last one gets the other seven, lowest first. A second request gets only what it names. */
static void a_hidden_chain_is_sent_in_one_answer(void **state)
{
    (void)state;
    run_without_hider(1, 12);
    const uint32_t fourth = bodies + 4;
    for (uint32_t r = 1; r <= 10; r++)
        deliver(write_header(r, HIDER, ALL));
    struct cr_header *header = write_header(13, 1, CORRECT);
    header->old[header->old_count++] = (struct cr_ref){3, HIDER, digests[3][HIDER]};
    deliver(header);
    assert_int_equal(fetch(10), 7);
    for (uint32_t i = 0; i < 7; i++)
        assert_int_equal(effects.items[i].body, fourth + i);
    assert_int_equal(fetch(10), 1);
}

/* Returns how often this new vertex is sent on. */
static uint32_t count_relayed(uint32_t round, uint32_t author)
{
    uint32_t count = 0;
    deliver(write_header(round, author, ALL));
    for (uint32_t i = 0; i < effects.count; i++)
        count += effects.items[i].kind == CR_EFFECT_SEND && effects.items[i].body == bodies;
    return count;
}

/* In round 2 a peer requests vertices of two authors. It gets those of the first one, which has F
 * stake, unasked for 32 rounds, except while it has a queue. */
static void requested_authors_are_relayed_for_a_while(void **state)
{
    (void)state;
    enum { ASKED = 2, LOADED = 10 };
    for (uint32_t r = 1; r <= 40; r++) {
        wait_us(100);
        step(&(struct cr_event){
            .kind = CR_EVENT_PEER_STATE, .peer = 1, .health.has_queue = r == LOADED});
        sign_own();
        assert_int_equal(count_relayed(r, 1) + count_relayed(r, 2), 0);
        assert_int_equal(count_relayed(r, HIDER), r > ASKED && r < ASKED + 32 && r != LOADED);
        if (r != ASKED) continue;
        const struct cr_ref refs[] = {{r, HIDER, digests[r][HIDER]}, {r, 2, digests[r][2]}};
        step(&(struct cr_event){.kind = CR_EVENT_FETCH, .peer = 1, .refs = refs, .refs_count = 2});
    }
}

/* A missing ancestor in the lowest quarter of the gc depth holds no vertex back, whether it is
 * there when the vertex arrives or gets there later. Such a vertex is not referenced. */
static void ancestors_near_the_horizon_are_not_waited_for(void **state)
{
    (void)state;
    run_without_hider(1, 50);
    const uint32_t quarter = core_stats().gc_round + DEPTH / 4;
    deliver_orphan(49, quarter);
    deliver_orphan(50, quarter + 1);
    assert_int_equal(core_stats().last_round[HIDER], 49);
    run_without_hider(51, 52);
    assert_int_equal(core_stats().last_round[HIDER], 50);
    assert_int_equal(proposal.old_count, 0);
}

/* A vertex of the hider has completed our newest commit. A peer that requests what this commit made
 * us forget gets that vertex, and no such answer for a vertex that we merely do not have. */
static void a_request_below_the_horizon_gets_the_deciding_vertices(void **state)
{
    (void)state;
    run_without_hider(1, 49);
    wait_us(TIMEOUT_US);
    sign_own();
    deliver(write_header(50, 1, CORRECT));
    const uint32_t horizon = core_stats().gc_round;
    deliver_orphan(50, 1);
    assert_int_equal(core_stats().gc_round, horizon + 1);
    assert_int_equal(fetch(horizon + 2), 0);
    assert_int_equal(fetch(horizon + 1), 1);
    assert_int_equal(effects.items[0].body, bodies);
}

/* The next epoch begins when no vertex waits for the disk. So a member could put it off with old
 * vertices, if a closed core stored them. */
static void a_closed_core_stores_no_vertex(void **state)
{
    (void)state;
    struct cr_core_config config = usual_config();
    config.epoch_rounds = 10;
    free_core();
    start_configured(&config, (struct cr_event){0}, 0);
    run_without_hider(1, 12);
    assert_true(core_stats().closed);
    deliver(write_header(1, HIDER, ALL));
    assert_int_equal(count_effects(CR_EFFECT_STORE), 0);
    assert_int_equal(core_stats().verdicts[CR_VERDICT_OLD], 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(decided_rounds_are_skipped_after_a_timeout),
        TEST(rounds_that_can_still_certify_are_not_skipped),
        TEST(a_round_without_a_complete_quorum_is_not_skipped),
        TEST(a_skipped_vertex_is_not_waited_for),
        TEST(a_node_is_lagging_while_its_vertices_miss_the_horizon),
        TEST(a_late_commit_does_not_prevent_lagging),
        TEST(a_node_that_has_almost_caught_up_fetches),
        TEST(a_hidden_chain_is_sent_in_one_answer),
        TEST(requested_authors_are_relayed_for_a_while),
        TEST(ancestors_near_the_horizon_are_not_waited_for),
        TEST(a_request_below_the_horizon_gets_the_deciding_vertices),
        TEST(a_closed_core_stores_no_vertex),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
