/* SPDX-License-Identifier: Apache-2.0 */
/* Decay in integers, and reputation and absence at the end of an epoch. */
#include "ledger/staking/reputation.h"

#include "ledger/testing/staking.h"

/* Goal: the vectors of docs/spec/economy.md. */
static void decay_has_its_vectors(void **state)
{
    (void)state;
    static const uint64_t vectors[][3] = {
        {0, 1000, 4294967296},    {50, 1000, 4148664944},      {250, 1000, 3611622603},
        {500, 1000, 3037000500},  {1000, 1000, 2147483648},    {1500, 1000, 1518500250},
        {3321, 1000, 429773116},  {10000, 1000, 4194304},      {31999, 1000, 1},
        {32000, 1000, 0},         {300, 3000, 4007346186},     {300, 30000, 4265299791},
        {2, 64, 4202935003},      {32, 64, 3037000500},        {63, 64, 2170868212},
        {UINT64_MAX, 1 << 28, 0}, {1 << 28, 1 << 28, 1u << 31}};
    for (size_t i = 0; i < CR_COUNT_OF(vectors); i++)
        assert_int_equal(cr_exp2neg(vectors[i][0], vectors[i][1]), vectors[i][2]);
}

/* 2^-x for 0 <= x <= 8, by the series of e^x. */
static double exact_decay(double x)
{
    double sum = 1, term = 1;
    for (int i = 1; i < 60; i++)
        sum += term *= x * 0.693147180559945309417 / i;
    return (double)ONE / sum;
}

/* Goal: every value of the table is rounded correctly, and over eight half-lives the error is below
 * 4 units. The result never rises, unless a commit changes it by less than that error. */
static void decay_is_exact_and_never_rises(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 64; i++)
        assert_int_equal(cr_exp2neg(i, 64), (uint64_t)(exact_decay((double)i / 64) + 0.5));
    static const uint64_t half_lives[] = {1000, 3001, 1 << 18, UINT64_C(10) << 28};
    for (size_t i = 0; i < CR_COUNT_OF(half_lives); i++) {
        const uint64_t h = half_lives[i];
        for (uint64_t e = 1; e <= 8 * h; e += 1 + h / 4099) {
            const double error = (double)cr_exp2neg(e, h) - exact_decay((double)e / (double)h);
            assert_true(error > -4 && error < 4);
            assert_true(h > 1 << 18 || cr_exp2neg(e, h) <= cr_exp2neg(e - 1, h));
        }
    }
}

static void add_epoch(struct cr_reputation *reputation, uint64_t score, uint64_t penalty)
{
    cr_reputation_add_score(reputation, score, 300, 3000);
    cr_reputation_add_penalty(reputation, penalty, 300, 3000);
}

/* Goal: the vectors of docs/spec/economy.md: five perfect epochs, a penalty, and a perfect
 * epoch. */
static void reputation_has_its_vectors(void **state)
{
    (void)state;
    static const uint64_t rising[] = {1289457657, 1490727646, 1678519186, 1853734888, 2017216919};
    struct cr_reputation reputation = {.performance = CR_REPUTATION_NEW};
    for (size_t i = 0; i < CR_COUNT_OF(rising); i++) {
        add_epoch(&reputation, ONE, 0);
        assert_int_equal(cr_reputation_value(&reputation), rising[i]);
    }
    add_epoch(&reputation, 0, ONE / 2);
    assert_int_equal(reputation.performance, 1882129937);
    assert_int_equal(reputation.penalty, 2147483648);
    assert_int_equal(cr_reputation_value(&reputation), 0);
    add_epoch(&reputation, ONE, 0);
    assert_int_equal(reputation.performance, 2043710437);
    assert_int_equal(reputation.penalty, 2132649895);
    assert_int_equal(cr_reputation_value(&reputation), 0);
    add_epoch(&reputation, ONE, ONE);
    assert_int_equal(reputation.penalty, ONE);
}

/* Goal: a closing commit counts the commits of its epoch and records the service of each seat. An
 * epoch without a scored window has the uptime as the score. */
static void the_end_of_an_epoch_records_service(void **state)
{
    (void)state;
    static struct cr_service service;
    struct world *world = chain_new(4, 10, 0);
    chain_set(world, "half_life_ms", 10 * (uint64_t)WORLD_EPOCH_MS);
    chain_start(world)->unchecked = true;
    world->counts.windows = 2;
    world->counts.score_sums[0] = 2 * ONE;
    world->counts.seen[1] = ROUNDS / 2 - 1;
    world_skip_to(world, 299);
    world->unchecked = false;
    assert_false(cr_service_find(&world->host.state, 1, &service));
    end_epochs(world, 1);
    assert_true(cr_service_find(&world->host.state, 1, &service));
    assert_int_equal(service.commits, 300);
    assert_int_equal(service.count, 4);
    assert_int_equal(service.seats[0].votes, 10);
    assert_int_equal(service.seats[0].reputation, 1289457657);
    assert_int_equal(service.seats[1].score, ONE / 2);
    assert_int_equal(cr_service_uptime_bps(&service, 1), 4900);
    assert_true(service.seats[0].has_bonus && !service.seats[1].is_eligible);

    world->counts.windows = 0;
    end_epochs(world, 1);
    assert_int_equal(stake_at(world, 0).reputation.performance, 1490727646);
    assert_true(cr_service_find(&world->host.state, 2, &service));
    assert_int_equal(service.seats[1].score, ONE * 49 / 100);
    world_close(world);
}

/* Goal: only `absent_epochs` epochs in a row below 5 % of uptime, or not live, jail a validator. It
 * costs reputation and no stake, and UNJAIL is accepted at once. With the setting 0 nobody is
 * jailed. */
static void absence_jails_and_costs_no_stake(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 100, 0));
    world->counts.seen[4] = ROUNDS / 20 - 1;
    end_epochs(world, 3);
    world->counts.seen[4] = ROUNDS / 20;
    world->counts.last_seen[4] = ROUNDS - ROUNDS / 8 + 1;
    end_epochs(world, 1);
    world->counts.seen[4]--;
    end_epochs(world, 2);
    world->counts.seen[4] = --world->counts.last_seen[4];
    end_epochs(world, 1);
    EXPECT_VOTES(world, 100, 100, 100, 100, 100);
    end_epochs(world, 1);
    EXPECT_VOTES(world, 100, 100, 100, 100, 0);
    const struct cr_stake stake = stake_at(world, 4);
    assert_string_equal(cr_seat_state_name(cr_seat_state_of(&stake, 0)), "jailed");
    assert_string_equal(cr_violation_name((uint32_t)stake.jailed_for), "absent");
    assert_int_equal(stake.reputation.penalty, ONE / 8);
    assert_int_equal(stake.totals.penalties[CR_VIOLATION_ABSENT], 1);
    assert_int_equal(stake.bonded, 100);

    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 4, 0), CR_RESULT_OK);
    end_epochs(world, 3);
    assert_int_equal(change_setting(world, "absent_epochs", 0), CR_RESULT_OK);
    end_epochs(world, 6);
    EXPECT_VOTES(world, 100, 100, 100, 100, 100);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decay_has_its_vectors),
        cmocka_unit_test(decay_is_exact_and_never_rises),
        cmocka_unit_test(reputation_has_its_vectors),
        cmocka_unit_test(the_end_of_an_epoch_records_service),
        cmocka_unit_test(absence_jails_and_costs_no_stake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
