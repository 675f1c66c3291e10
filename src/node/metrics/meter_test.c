/* SPDX-License-Identifier: Apache-2.0 */
/* A meter beside a real ledger. The tests read what /metrics would answer. */
#include "base/testing/unit.h"

#include "ledger/testing/staking.h"
#include "node/metrics/metrics_text.h"

static struct cr_meter meter;
static struct cr_economy_sample sample;
static struct cr_text page;

static void on_result(void *context, const struct cr_ledger_tx_result *result)
{
    world_on_result(context, result);
    cr_meter_add_result(&meter, result);
}

static void print_page(void)
{
    static struct cr_scrape values;
    values.node.measures.meter = meter;
    page.count = 0;
    cr_metrics_print(&values, &page);
    assert_false(page.truncated);
}

static void scrape(const struct world *world)
{
    const struct cr_entry_committee votes = votes_in(world, chain_epoch(world));
    struct cr_committee committee = {.epoch = votes.epoch,
                                     .protocol = votes.protocol,
                                     .validators_count = votes.count,
                                     .total = cr_votes_total(&votes)};
    committee.quorum = committee.total - (committee.total - 1) / 3;
    memcpy(committee.stake, votes.stake, votes.count * sizeof votes.stake[0]);
    assert_true(cr_economy_sample_read(&world->genesis, &world->host.state, world_head(world),
                                       &committee, &sample));
    cr_meter_add_sample(&meter, &sample);
    print_page();
}

static void start_process(const struct world *world)
{
    memset(&meter, 0, sizeof meter);
    scrape(world);
}

static struct world *watch(struct world *world)
{
    world->host.on_result = on_result;
    start_process(chain_start(world));
    return world;
}

/* The text of a series' value; "": there is no such series. In `series`, ' stands for ". */
static const char *value_of(const char *series)
{
    static char line[200];
    (void)snprintf(line, sizeof line, "\ncreto_%s ", series);
    for (char *c = line; *c; c++)
        if (*c == '\'') *c = '"';
    const char *found = strstr(page.bytes, line), *value = found ? found + strlen(line) : "";
    (void)snprintf(line, sizeof line, "%.*s", (int)strcspn(value, "\n"), value);
    return line;
}
#define EXPECT_SERIES(series, value) assert_string_equal(value_of(series), value)

static uint32_t count_lines(const char *start)
{
    uint32_t count = 0;
    for (const char *line = page.bytes; *line; line = strchr(line, '\n') + 1)
        count += strncmp(line, start, strlen(start)) == 0;
    return count;
}

static double sum_of(const char *start)
{
    double sum = 0;
    for (const char *line = page.bytes; *line; line = strchr(line, '\n') + 1)
        if (strncmp(line, start, strlen(start)) == 0) sum += strtod(strchr(line, ' '), NULL);
    return sum;
}

/* ---- the three kinds of network ---- */

static void an_empty_meter_names_all_metrics(void **state)
{
    (void)state;
    memset(&meter, 0, sizeof meter);
    print_page();
    assert_int_equal(count_lines("# TYPE creto_reputation_"), 15);
    assert_int_equal(count_lines("# TYPE creto_stake_"), 13);
    assert_int_equal(count_lines("# TYPE creto_rewards_"), 14);
    assert_int_equal(count_lines("creto_reputation_update_seconds_bucket"), 8);
    assert_null(strstr(page.bytes, "validator="));
    EXPECT_SERIES("rewards_pool_tokens", "0");
}

static void a_validator_that_has_left_does_not_count_as_jailed(void **state)
{
    (void)state;
    memset(&meter, 0, sizeof meter);
    memset(&sample, 0, sizeof sample);
    sample.seats_count = 3;
    sample.seats[0].stake = (struct cr_stake){.jailed_until = 9, .granted = 1};
    sample.seats[1].stake = (struct cr_stake){.jailed_until = 9, .bonded = 5, .is_expelled = true};
    sample.seats[2].stake = (struct cr_stake){.jailed_until = 9, .bonded = 5, .leaving = 5};
    cr_meter_add_sample(&meter, &sample);
    print_page();
    EXPECT_SERIES("stake_validators{state='jailed'}", "1");
    EXPECT_SERIES("stake_validators{state='exiting'}", "2");
}

static void protocol_1_shows_votes_and_evidence_but_no_slow_reputation(void **state)
{
    (void)state;
    struct world *world = chain_new(5, 10, 0);
    world->genesis.protocol = CR_PROTOCOL_1;
    watch(world);
    assert_int_equal(report(world, 3, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    assert_int_equal(by_decider(world, CR_OP_VALIDATOR, 4, 0), CR_RESULT_OK);
    scrape(world);
    assert_int_equal(count_lines("creto_reputation_ratio") + count_lines("creto_reputation_pe"), 0);
    EXPECT_SERIES("stake_bonded_tokens{validator='v3'}", "10");
    EXPECT_SERIES("stake_power_ratio{validator='v3'}", "0.2");
    EXPECT_SERIES("stake_quorum_tokens", "34");
    EXPECT_SERIES("stake_validators{state='active'}", "4");
    EXPECT_SERIES("stake_validators{state='exiting'}", "1");
    EXPECT_SERIES("stake_slashes_total{kind='equivocation'}", "1");
    EXPECT_SERIES("stake_evidence_total{kind='equivocation',result='accepted'}", "1");
    world_close(world);
}

static void without_the_economy_there_is_reputation_and_no_money(void **state)
{
    (void)state;
    struct world *world = chain_new(5, 10, 500);
    chain_set(world, "token_decimals", 2);
    watch(world);
    assert_int_equal(report(world, 3, CR_CONFLICT_STATEMENT, 1), CR_RESULT_OK);
    scrape(world);
    EXPECT_SERIES("stake_bonded_tokens{validator='v3'}", "10");
    end_epochs(world, 1);
    cr_meter_add_closing(&meter, 100);
    scrape(world);
    EXPECT_SERIES("reputation_penalty_ratio{validator='v3'}", "0.25");
    EXPECT_SERIES("reputation_penalties_total{validator='v3',kind='statement'}", "1");
    EXPECT_SERIES("stake_validators{state='jailed'}", "1");
    EXPECT_SERIES("stake_bonded_tokens{validator='v3'}", "0");
    EXPECT_SERIES("stake_epoch", "2");
    assert_int_equal(count_lines("creto_stake_total") + count_lines("creto_stake_queue") +
                         count_lines("creto_stake_slashed"),
                     0);
    assert_true(sum_of("creto_rewards_") == 0);
    world_close(world);
}

/* ---- the economy ---- */

static struct world *paying_chain(uint32_t members)
{
    struct world *world = economy_new(members, 1000, 5000);
    world->genesis.accounts[BANK].balance = 1000000;
    chain_set(world, "emission", 100000);
    return world;
}

/* Four validators serve alike. Of a pool of 100,000 each earns 13,500 + 9,000 + 2,500. */
static void rewards_are_counted_by_validator_and_component(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    assert_int_equal(run_as(world, node_key(1), op_commission(1, test_account(STRANGER), 1000)),
                     CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 0, 0), CR_RESULT_NOTHING_TO_CLAIM);
    end_epochs(world, 1);
    assert_int_equal(by_owner(world, CR_OP_CLAIM, 0, 0), CR_RESULT_OK);
    scrape(world);
    EXPECT_SERIES("rewards_distributed_tokens_total{validator='v1'}", "25000");
    EXPECT_SERIES("rewards_commission_tokens_total{validator='v1'}", "2500");
    EXPECT_SERIES("rewards_pending_tokens{validator='v1'}", "25000");
    EXPECT_SERIES("rewards_pending_tokens{validator='v0'}", "");
    EXPECT_SERIES("rewards_claimed_tokens_total{validator='v0'}", "25000");
    EXPECT_SERIES("rewards_claims_total{result='ok'}", "1");
    EXPECT_SERIES("rewards_claims_total{result='nothing-to-claim'}", "1");
    EXPECT_SERIES("rewards_share_ratio{validator='v2'}", "0.25");
    EXPECT_SERIES("rewards_component_tokens_total{component='reputation'}", "54000");
    EXPECT_SERIES("rewards_component_tokens_total{component='stake'}", "36000");
    EXPECT_SERIES("rewards_component_tokens_total{component='bonus'}", "10000");
    EXPECT_SERIES("rewards_emission_tokens_total", "100000");
    EXPECT_SERIES("stake_total_tokens{state='pending'}", "75000");

    /* Nobody earns the bonus, and one validator nothing at all. */
    for (uint32_t seat = 0; seat < 4; seat++)
        world->counts.seen[seat] = seat == 3 ? 10 : 90;
    end_epochs(world, 1);
    scrape(world);
    EXPECT_SERIES("rewards_eligible_validators", "3");
    EXPECT_SERIES("rewards_bonus_validators", "0");
    EXPECT_SERIES("rewards_share_ratio{validator='v3'}", "0");
    EXPECT_SERIES("rewards_component_tokens_total{component='treasury'}", "10000");
    EXPECT_SERIES("stake_total_tokens{state='treasury'}", "10000");
    world_close(world);
}

static void counters_begin_at_0_with_the_process(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    end_epochs(world, 2);
    start_process(world);
    EXPECT_SERIES("rewards_emission_tokens_total", "0");
    EXPECT_SERIES("rewards_distributed_tokens_total{validator='v0'}", "");
    EXPECT_SERIES("rewards_pending_tokens{validator='v0'}", "50000");
    end_epochs(world, 1);
    scrape(world);
    scrape(world);
    EXPECT_SERIES("rewards_emission_tokens_total", "100000");
    EXPECT_SERIES("rewards_distributed_tokens_total{validator='v0'}", "25000");
    world_close(world);
}

static void stake_is_followed_from_the_bond_to_the_withdrawal(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(5));
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 70), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 0), CR_RESULT_ZERO_AMOUNT);
    assert_int_equal(by_owner(world, CR_OP_UNBOND, 1, 30), CR_RESULT_OK);
    assert_int_equal(run_as(world, node_key(2), op_exit(2)), CR_RESULT_OK);
    assert_int_equal(by_owner(world, CR_OP_UNJAIL, 0, 0), CR_RESULT_NOT_JAILED);
    assert_int_equal(join(world, BANK, 9, 200), CR_RESULT_OK);
    assert_true(meter.is_stale);
    scrape(world);
    EXPECT_SERIES("stake_operations_total{kind='bond',result='ok'}", "1");
    EXPECT_SERIES("stake_operations_total{kind='bond',result='zero-amount'}", "1");
    EXPECT_SERIES("stake_operations_total{kind='unbond',result='ok'}", "1");
    EXPECT_SERIES("stake_operations_total{kind='exit',result='ok'}", "1");
    EXPECT_SERIES("stake_operations_total{kind='unjail',result='not-jailed'}", "1");
    EXPECT_SERIES("stake_operations_total{kind='register',result='ok'}", "1");
    EXPECT_SERIES("stake_queue_tokens{direction='join'}", "270");
    EXPECT_SERIES("stake_queue_tokens{direction='leave'}", "1030");
    EXPECT_SERIES("stake_bonded_tokens{validator='v9'}", "200");
    EXPECT_SERIES("stake_validators{state='standby'}", "1");
    end_epochs(world, 2);
    scrape(world);
    EXPECT_SERIES("stake_unbonding_tokens{validator='v1'}", "30");
    EXPECT_SERIES("stake_total_tokens{state='unbonding'}", "1030");
    EXPECT_SERIES("stake_queue_tokens{direction='leave'}", "0");
    end_epochs(world, 2);
    assert_int_equal(by_owner(world, CR_OP_WITHDRAW, 1, 0), CR_RESULT_OK);
    scrape(world);
    EXPECT_SERIES("stake_operations_total{kind='withdraw',result='ok'}", "1");
    EXPECT_SERIES("stake_unbonding_tokens{validator='v1'}", "0");
    world_close(world);
}

static void evidence_is_counted_by_kind_and_result(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(7));
    const struct misdeed forged = {CR_CONFLICT_STATEMENT, 4, 1, 2};
    const struct cr_op noise = {.type = CR_OP_EVIDENCE, .value = (uint8_t[]){1}, .value_bytes = 1};
    end_epochs(world, 3);
    assert_int_equal(report(world, 3, CR_CONFLICT_EPOCH, 4), CR_RESULT_OK);
    assert_int_equal(report(world, 3, CR_CONFLICT_EPOCH, 4), CR_RESULT_KNOWN_OFFENCE);
    assert_int_equal(report(world, 2, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_WRONG_EPOCH);
    assert_int_equal(run_as(world, test_key(BANK), op_evidence(&world->genesis.id, forged)),
                     CR_RESULT_BAD_EVIDENCE);
    assert_int_equal(run_as(world, test_key(BANK), noise), CR_RESULT_BAD_EVIDENCE);
    end_epochs(world, 1);
    scrape(world);
    EXPECT_SERIES("stake_evidence_total{kind='epoch',result='accepted'}", "1");
    EXPECT_SERIES("stake_evidence_total{kind='epoch',result='duplicate'}", "1");
    EXPECT_SERIES("stake_evidence_total{kind='equivocation',result='expired'}", "1");
    EXPECT_SERIES("stake_evidence_total{kind='statement',result='invalid'}", "1");
    EXPECT_SERIES("stake_evidence_total{kind='unknown',result='invalid'}", "1");
    assert_true(sum_of("creto_stake_slashes_total") == 1);
    EXPECT_SERIES("stake_slashed_tokens_total{validator='v3',kind='epoch'}", "200");
    EXPECT_SERIES("rewards_burned_tokens_total{reason='slashes'}", "200");
    EXPECT_SERIES("stake_validators{state='tombstoned'}", "1");
    EXPECT_SERIES("reputation_penalties_total{validator='v3',kind='epoch'}", "1");
    start_process(world);
    EXPECT_SERIES("reputation_ratio{validator='v3'}", "0");
    world_close(world);
}

/* The sum of all money changes only by what is emitted and burned. */
static void tokens_have_decimals_and_add_up(void **state)
{
    (void)state;
    struct world *world = paying_chain(4);
    chain_set(world, "token_decimals", 3);
    chain_set(world, "fee_transaction", 50);
    chain_set(world, "burn_bps", 2000);
    chain_set(world, "vote_value", 10);
    watch(world);
    const double before = sum_of("creto_stake_total_tokens");
    end_epochs(world, 1);
    assert_int_equal(by_owner(world, CR_OP_BOND, 0, 1), CR_RESULT_OK);
    scrape(world);
    EXPECT_SERIES("stake_bonded_tokens{validator='v0'}", "10.001");
    EXPECT_SERIES("stake_quorum_tokens", "26.667");
    EXPECT_SERIES("rewards_fees_tokens_total", "0.050");
    EXPECT_SERIES("rewards_burned_tokens_total{reason='fees'}", "0.010");
    EXPECT_SERIES("rewards_pool_tokens", "0.040");
    EXPECT_SERIES("rewards_eligible_validators", "4");
    const double after = sum_of("creto_stake_total_tokens") + sum_of("creto_rewards_pool_tokens");
    assert_int_equal((uint64_t)((after - before) * 1000 + 0.5), 100000 - 10);
    world_close(world);
}

/* Money is put into the pool that comes from nowhere. */
static void a_broken_invariant_is_counted(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    struct cr_economy economy = economy_of(world);
    economy.pool++;
    cr_economy_put(&world->host.state, &economy);
    world->unchecked = true;
    end_epochs(world, 1);
    scrape(world);
    EXPECT_SERIES("stake_invariant_failures_total{invariant='I1'}", "1");
    world_close(world);
}

/* ---- seats ---- */

static void seats_with_one_name_have_different_labels(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(5));
    struct cr_profile namesake = test_validator(9);
    memcpy(namesake.name, "v4", 3);
    assert_int_equal(run_as(world, node_key(4), op_exit(4)), CR_RESULT_OK);
    end_epochs(world, 2);
    struct cr_op op = op_with_profile(world, CR_OP_JOIN, namesake, test_account(BANK));
    op.amount = 300;
    assert_int_equal(run_as(world, test_key(BANK), op), CR_RESULT_OK);
    scrape(world);
    EXPECT_SERIES("stake_bonded_tokens{validator='v4'}", "300");
    EXPECT_SERIES("stake_unbonding_tokens{validator='v4#4'}", "1000");
    world_close(world);
}

static void the_next_holder_of_a_seat_inherits_no_series(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    end_epochs(world, 1);
    scrape(world);
    sample.seats[2] = (struct cr_seat_sample){.name = "next", .stake = cr_stake_new(2)};
    sample.seats[2].stake.totals.rewards = 7;
    cr_meter_add_sample(&meter, &sample);
    print_page();
    assert_null(strstr(page.bytes, "\"v2\""));
    EXPECT_SERIES("rewards_distributed_tokens_total{validator='next'}", "7");
    world_close(world);
}

/* ---- the core ---- */

static void totals_of_the_core_add_up_over_epochs(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    struct cr_reputation_stats stats = {.validators_count = 4,
                                        .scored = true,
                                        .median = ONE / 2,
                                        .bad_stake = ONE / 4,
                                        .windows_total = 3,
                                        .bad_changes_total = 1,
                                        .seats[1] = {ONE / 8, ONE / 16, ONE / 32, ONE / 64, 5, 2}};
    cr_authors_add(&stats.bad, 1);
    cr_meter_add_core(&meter, &stats);
    cr_meter_add_core(&meter, &stats);
    print_page();
    EXPECT_SERIES("reputation_leader_bad{validator='v1'}", "1");
    EXPECT_SERIES("reputation_bad_stake_ratio", "0.25");
    EXPECT_SERIES("reputation_uptime_ratio{validator='v1'}", "0.015625");

    cr_meter_end_core(&meter);
    stats = (struct cr_reputation_stats){.validators_count = 4, .seats[1].slots_committed = 7};
    cr_meter_add_core(&meter, &stats);
    print_page();
    EXPECT_SERIES("reputation_leader_slots_total{validator='v1',outcome='committed'}", "12");
    EXPECT_SERIES("reputation_leader_slots_total{validator='v1',outcome='skipped'}", "2");
    EXPECT_SERIES("reputation_windows_total", "3");
    EXPECT_SERIES("reputation_schedule_changes_total", "1");
    EXPECT_SERIES("reputation_leader_bad{validator='v1'}", "0");
    EXPECT_SERIES("reputation_median_ratio", "0.5");
    EXPECT_SERIES("reputation_window_score_ratio{validator='v1'}", "0.125");
    EXPECT_SERIES("reputation_timely_support_ratio{validator='v1'}", "0.0625");
    EXPECT_SERIES("reputation_vote_ratio{validator='v1'}", "0.03125");
    world_close(world);
}

static void histograms_are_cumulative_and_in_seconds(void **state)
{
    (void)state;
    struct world *world = watch(paying_chain(4));
    cr_meter_add_closing(&meter, 15);
    cr_meter_add_closing(&meter, 16);
    cr_meter_add_closing(&meter, 2000000);
    print_page();
    EXPECT_SERIES("rewards_distribution_seconds_bucket{le='0.000016'}", "1");
    EXPECT_SERIES("rewards_distribution_seconds_bucket{le='0.065536'}", "2");
    EXPECT_SERIES("rewards_distribution_seconds_bucket{le='+Inf'}", "3");
    EXPECT_SERIES("rewards_distribution_seconds_sum", "2.000031");
    EXPECT_SERIES("rewards_distribution_seconds_count", "3");
    world_close(world);
}

/* Every validator has all the series that it can have without a fault, and ten of them offend in
 * all ways. */
static void a_hundred_validators_make_at_most_2000_series(void **state)
{
    (void)state;
    enum { MEMBERS = 100, OFFENDERS = 10 };
    /* Of docs/reference/metrics.md: five histograms of 10, 12 of traffic, 128 types of refusal, 5
     * of governance. */
    enum { OTHER_SERIES = 50 + 12 + 128 + 5 };
    struct cr_reputation_stats stats = {.validators_count = MEMBERS, .scored = true};
    struct world *world = watch(paying_chain(MEMBERS));
    world->unchecked = true;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        assert_int_equal(run_as(world, node_key(i), op_commission(i, test_account(BANK), 500)),
                         CR_RESULT_OK);
        assert_int_equal(by_owner(world, CR_OP_UNBOND, i, 1), CR_RESULT_OK);
        stats.seats[i] = (struct cr_reputation_seat){ONE, ONE, ONE, ONE, 1, 1};
    }
    end_epochs(world, 1);
    scrape(world);
    for (uint32_t i = 0; i < MEMBERS; i++)
        assert_int_equal(by_owner(world, CR_OP_CLAIM, i, 0), CR_RESULT_OK);
    for (uint32_t i = 0; i < OFFENDERS; i++) {
        assert_int_equal(report(world, i, CR_CONFLICT_STATEMENT, 2), CR_RESULT_OK);
        assert_int_equal(report(world, i, CR_CONFLICT_EQUIVOCATION, 2), CR_RESULT_OK);
        assert_int_equal(report(world, i, CR_CONFLICT_EPOCH, 2), CR_RESULT_OK);
        cr_authors_add(&stats.bad, i);
    }
    end_epochs(world, 1);
    cr_meter_add_core(&meter, &stats);
    scrape(world);
    const uint32_t series = count_lines("creto_reputation_") + count_lines("creto_stake_") +
                            count_lines("creto_rewards_");
    print_message("%u series\n", series);
    assert_in_range(series, 16 * MEMBERS, 2000 - OTHER_SERIES);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_meter_names_all_metrics),
        cmocka_unit_test(protocol_1_shows_votes_and_evidence_but_no_slow_reputation),
        cmocka_unit_test(without_the_economy_there_is_reputation_and_no_money),
        cmocka_unit_test(rewards_are_counted_by_validator_and_component),
        cmocka_unit_test(a_validator_that_has_left_does_not_count_as_jailed),
        cmocka_unit_test(counters_begin_at_0_with_the_process),
        cmocka_unit_test(stake_is_followed_from_the_bond_to_the_withdrawal),
        cmocka_unit_test(evidence_is_counted_by_kind_and_result),
        cmocka_unit_test(tokens_have_decimals_and_add_up),
        cmocka_unit_test(a_broken_invariant_is_counted),
        cmocka_unit_test(seats_with_one_name_have_different_labels),
        cmocka_unit_test(the_next_holder_of_a_seat_inherits_no_series),
        cmocka_unit_test(totals_of_the_core_add_up_over_epochs),
        cmocka_unit_test(histograms_are_cumulative_and_in_seconds),
        cmocka_unit_test(a_hundred_validators_make_at_most_2000_series),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    free(page.bytes);
    return failed;
}
