/* SPDX-License-Identifier: Apache-2.0 */
/* What one core of four does with a vertex that arrives: the second one of its slot, one from the
 * future, one without ancestors where memory is short. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { MINUTE_MS = 60 * 1000, DAY_MS = 24 * 60 * MINUTE_MS, EQUIVOCATOR = 3 };

static uint32_t count_sent(uint32_t peer, uint32_t body)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct cr_effect *effect = &effects.items[i];
        count += effect->kind == CR_EFFECT_SEND && effect->peer == peer && effect->body == body;
    }
    return count;
}

/* Two vertices of one slot are evidence, reported once. Without bars both can be fetched. */
static void an_equivocation_is_reported_once(void **state)
{
    (void)state;
    struct cr_ref refs[2];
    start_core(0, 0);
    for (uint32_t copy = 0; copy < 2; copy++) {
        struct cr_header *header = write_header(1, EQUIVOCATOR, ALL);
        header->timestamp_ms += copy;
        deliver(header);
        refs[copy] = (struct cr_ref){1, EQUIVOCATOR, digests[1][EQUIVOCATOR]};
        assert_int_equal(count_effects(CR_EFFECT_EVIDENCE), copy);
    }
    struct cr_event fetch = {.kind = CR_EVENT_FETCH, .peer = 2, .refs = refs, .refs_count = 2};
    step(&fetch);
    assert_int_equal(count_sent(2, bodies - 1), 1);
    assert_int_equal(count_sent(2, bodies), 1);
    free_core();
}

/* The node may have stopped before its report was final. */
static void an_equivocation_in_the_log_is_reported_again(void **state)
{
    (void)state;
    const struct cr_core_config config = usual_config();
    make_core((uint64_t[]){1, 1, 1, 1}, NODES, &config);
    for (uint32_t copy = 0; copy < 2; copy++) {
        struct cr_header *header = write_header(1, EQUIVOCATOR, ALL);
        header->timestamp_ms += copy;
        step(&(struct cr_event){.kind = CR_EVENT_RESTORE_VERTEX,
                                .vertex = {header, digest_of(header), ++bodies}});
        assert_int_equal(count_effects(CR_EFFECT_EVIDENCE), copy);
    }
    free_core();
}

/* An author has withheld a vertex until the requests for it have become rare. */
static void a_new_builder_is_asked_soon(void **state)
{
    (void)state;
    start_core(0, 0);
    deliver_round(1, 1 << 1 | 1 << 2, ALL);
    digests[1][3] = digest_of(write_header(1, 3, ALL));
    deliver(write_header(2, 2, OTHERS));
    while (now_us < 10000000 || count_effects(CR_EFFECT_FETCH) == 0)
        wait_us(1000);
    deliver(write_header(2, 1, OTHERS));
    wait_us(1000);
    assert_int_equal(count_effects(CR_EFFECT_FETCH), 1);
    free_core();
}

/* The clock of an author is a day ahead. Its vertex of round 1 could set the time of the chain, so
 * it is refused, but not for ever: a quorum may need it. Later ones are accepted. */
static void vertices_from_the_future_are_accepted_later(void **state)
{
    (void)state;
    start_core(0, 0);
    struct cr_header early = *write_header(1, 3, ALL);
    early.timestamp_ms += DAY_MS;
    deliver(&early);
    assert_int_equal(count_effects(CR_EFFECT_DROP), 1);
    assert_int_equal(core_stats().accepted_total, 0);
    deliver_round(1, 1 << 1 | 1 << 2, ALL);
    wait_us(2000000); /* nothing was committed */
    deliver(&early);
    assert_int_equal(core_stats().accepted_total, 3);
    free_core();

    start_core(0, 0);
    deliver_round(1, OTHERS, ALL);
    early = *write_header(2, 3, OTHERS | 1 << 3);
    early.timestamp_ms += DAY_MS;
    deliver(&early);
    assert_int_equal(core_stats().accepted_total, 4);
    free_core();
}

/* The newest vertex of a peer shows how far its clock is ahead of ours. */
static void clocks_of_peers_are_reported(void **state)
{
    (void)state;
    start_core(0, 0);
    deliver_round(1, OTHERS, ALL);
    struct cr_header *header = write_header(2, 1, OTHERS);
    header->timestamp_ms += MINUTE_MS;
    deliver(header);
    const struct cr_core_stats stats = core_stats();
    assert_true(cr_authors_has(&stats.timed, 1));
    assert_in_range(stats.ahead_ms[1], MINUTE_MS - 1000, MINUTE_MS);
    free_core();
}

/* A vertex arrives before its ancestors, and the share of its author is smaller than any vertex.
 * Only its header is kept. When the ancestors are here its bytes are fetched again. */
static void without_memory_only_headers_wait(void **state)
{
    (void)state;
    struct cr_core_config config = usual_config();
    config.waiting_bytes_max = 1;
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t a = 0; a < NODES; a++)
        digests[1][a] = digest_of(write_header(1, a, ALL));
    struct cr_header waiting = *write_header(2, 2, OTHERS);
    deliver(&waiting);
    assert_int_equal(core_stats().stripped_total, 1);
    assert_int_equal(core_stats().waiting_bytes, 0);
    deliver_round(1, OTHERS, ALL);
    bool fetched = false;
    for (uint32_t i = 0; i < 100 && !fetched; i++) {
        wait_us(10000);
        for (uint32_t k = 0; k < effects.count; k++)
            fetched |= effects.items[k].kind == CR_EFFECT_FETCH &&
                       cr_hash_equal(&effects.items[k].refs[0].digest, &digests[2][2]);
    }
    assert_true(fetched);
    const uint64_t before = core_stats().accepted_total;
    deliver(&waiting);
    assert_int_equal(core_stats().accepted_total, before + 1);
    free_core();
}

/* An observer makes commits and signs nothing. */
static void observers_sign_nothing(void **state)
{
    (void)state;
    struct cr_core_config config = usual_config();
    config.observer = true;
    start_configured(&config, (struct cr_event){0}, 0);
    for (uint32_t r = 1; r <= 12; r++) {
        deliver_round(r, OTHERS, r == 1 ? ALL : OTHERS);
        wait_us(200000);
    }
    assert_true(commits > 5);
    assert_int_equal(core_stats().proposed_total, 0);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_equivocation_is_reported_once),
        cmocka_unit_test(an_equivocation_in_the_log_is_reported_again),
        cmocka_unit_test(a_new_builder_is_asked_soon),
        cmocka_unit_test(vertices_from_the_future_are_accepted_later),
        cmocka_unit_test(clocks_of_peers_are_reported),
        cmocka_unit_test(without_memory_only_headers_wait),
        cmocka_unit_test(observers_sign_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
