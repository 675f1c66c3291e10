/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "peer/breaker.h"

#define SECOND UINT64_C(1000000)

static struct cr_prng prng = {1};

/* The rules again, on a list of all results. */
struct model {
    enum cr_breaker_state state;
    uint32_t count;
    bool failed[1000];
};

static uint32_t failures_of_last(const struct model *m, uint32_t last)
{
    uint32_t failures = 0;
    for (uint32_t i = 0; i < last && i < m->count; i++)
        failures += m->failed[m->count - 1 - i];
    return failures;
}

static void add_to_model(struct model *m, bool failed)
{
    const enum cr_breaker_state before = m->state;
    if (before == CR_BREAKER_OPEN) return;
    m->failed[m->count++] = failed;
    const bool half = m->count >= 16 && failures_of_last(m, 64) >= (cr_min(m->count, 64) + 1) / 2;
    if (before == CR_BREAKER_HALF_OPEN ? failed : half || failures_of_last(m, 5) == 5)
        m->state = CR_BREAKER_OPEN;
    else if (m->count == 3)
        m->state = CR_BREAKER_CLOSED;
    if (m->state != before) m->count = 0;
}

enum step { ANSWER, FAILURE, PAUSE_ENDS, STEPS };

static void step_both(struct cr_breaker *b, struct model *m, enum step step)
{
    if (step == PAUSE_ENDS) {
        cr_breaker_try(b);
        if (m->state == CR_BREAKER_OPEN) m->state = CR_BREAKER_HALF_OPEN;
    } else {
        cr_breaker_add(b, step == FAILURE, &prng, SECOND);
        add_to_model(m, step == FAILURE);
    }
    assert_int_equal(b->state, m->state);
}

static void every_sequence_of_twelve_follows_the_model(void **state)
{
    (void)state;
    for (uint32_t sequence = 0; sequence < 531441 /* 3^12 */; sequence++) {
        struct cr_breaker b = {0};
        struct model m = {0};
        for (uint32_t i = 0, rest = sequence; i < 12; i++, rest /= STEPS)
            step_both(&b, &m, (enum step)(rest % STEPS));
    }
}

/* Failures come to every second request at most, and more often with time. */
static void long_sequences_follow_the_model(void **state)
{
    (void)state;
    for (uint32_t run = 0; run < 500; run++) {
        struct cr_breaker b = {0};
        struct model m = {0};
        for (uint32_t i = 0; i < 1000; i++)
            step_both(&b, &m, i % 2 == 0 && cr_prng_below(&prng, run + 1) <= i ? FAILURE : ANSWER);
        assert_int_equal(b.state, CR_BREAKER_OPEN);
    }
}

static uint64_t open_again(struct cr_breaker *b, uint64_t now_us)
{
    while (b->state != CR_BREAKER_OPEN)
        cr_breaker_add(b, true, &prng, now_us);
    const uint64_t pause_us = cr_breaker_deadline_us(b) - now_us;
    cr_breaker_try(b);
    for (uint32_t i = 0; i < 3; i++)
        cr_breaker_add(b, false, &prng, now_us);
    return pause_us;
}

/* A peer that answers only the probes gains nothing by that. */
static void pauses_grow_until_the_peer_has_been_well(void **state)
{
    struct cr_breaker b = {0};
    uint64_t last_us = SECOND / 10;
    (void)state;
    for (uint32_t i = 0; i < 1000 && last_us < 30 * SECOND; i++) {
        const uint64_t pause_us = open_again(&b, SECOND);
        assert_in_range(pause_us, SECOND / 10, 3 * last_us);
        last_us = pause_us;
    }
    assert_int_equal(last_us, 30 * SECOND);
    assert_in_range(open_again(&b, 31 * SECOND), SECOND / 10, 3 * SECOND / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_sequence_of_twelve_follows_the_model),
        cmocka_unit_test(long_sequences_follow_the_model),
        cmocka_unit_test(pauses_grow_until_the_peer_has_been_well),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
