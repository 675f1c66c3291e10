/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants notice damage, and hold in histories that the independent model does not make. */
#include "ledger/staking/invariants.h"

#include "ledger/testing/staking.h"

static uint32_t broken_in(const struct world *world)
{
    return cr_invariants_broken(&world->genesis, &world->host.state, chain_epoch(world));
}

static void put_votes(const struct world *world, const struct cr_entry_committee *votes)
{
    uint8_t bytes[CR_ENTRY_BYTES_MAX];
    const struct cr_hash key = cr_entry_committee_key(votes->epoch);
    world->host.state.put(world->host.state.context, &key, bytes,
                          cr_entry_encode_committee(votes, bytes));
}

/* Seat 0 has been slashed, seat 1 has not. */
static void damage(const struct world *world, enum cr_invariant invariant)
{
    struct cr_stake slashed = stake_at(world, 0), honest = stake_at(world, 1);
    struct cr_entry_committee before = votes_in(world, chain_epoch(world) - 1);
    switch (invariant) {
    case CR_INVARIANT_SUPPLY: honest.pending++; break;
    case CR_INVARIANT_AMOUNTS: honest.leaving = honest.bonded + 1; break;
    case CR_INVARIANT_CHANGE: before.stake[1] = before.stake[2] = 1; break;
    case CR_INVARIANT_CAP: slashed.charged = 301; break;
    case CR_INVARIANT_RANGE: honest.reputation.performance = ONE + 1; break;
    case CR_INVARIANT_BACKING: honest.bonded--, honest.pending++; break;
    case CR_INVARIANT_HONEST: honest.totals.slashed[CR_CONFLICT_EPOCH] = 1; break;
    }
    cr_stake_put(&world->host.state, 0, &slashed);
    cr_stake_put(&world->host.state, 1, &honest);
    put_votes(world, &before);
}

/* Goal: each kind of damage breaks exactly its invariant. */
static void each_invariant_notices_damage(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < CR_INVARIANTS; i++) {
        struct world *world = chain_start(economy_new(5, 1000, 0));
        assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
        end_epochs(world, 1);
        assert_int_equal(broken_in(world), 0);
        damage(world, (enum cr_invariant)i);
        assert_int_equal(broken_in(world), 1u << i);
        assert_int_equal(cr_invariant_name((enum cr_invariant)i)[1], '1' + i);
        world_close(world);
    }
}

/* Goal: more votes for a tombstoned validator break I5. */
static void a_tombstone_gains_no_votes(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    assert_int_equal(report(world, 0, CR_CONFLICT_EQUIVOCATION, 1), CR_RESULT_OK);
    end_epochs(world, 2);
    struct cr_entry_committee votes = votes_in(world, 3);
    votes.stake[0] = 1;
    put_votes(world, &votes);
    assert_int_equal(broken_in(world), 1u << CR_INVARIANT_RANGE);
    world_close(world);
}

/* Goal: a broken invariant does not stop the chain, and stays visible to each node. */
static void epochs_end_with_a_broken_invariant(void **state)
{
    (void)state;
    struct world *world = chain_start(economy_new(5, 1000, 0));
    end_epochs(world, 1);
    damage(world, CR_INVARIANT_SUPPLY);
    world->unchecked = true;
    end_epochs(world, 2);
    assert_int_equal(chain_epoch(world), 4);
    assert_int_equal(broken_in(world), 1u << CR_INVARIANT_SUPPLY);
    world_close(world);
}

/* ---- random histories ---- */

enum { SEATS = 6 };

static enum cr_result change_any_setting(struct world *world, struct cr_prng *prng)
{
    static const struct {
        const char *name;
        uint64_t least, choices;
    } settings[] = {{"economy", 1, 1},          {"vote_value", 1, 1000},
                    {"min_stake", 1, 300},      {"committee_max", 4, 3},
                    {"unbonding_epochs", 2, 6}, {"slash_cap_bps", 3000, 7001},
                    {"absent_epochs", 0, 3},    {"emission", 0, 1000},
                    {"burn_bps", 0, 10001},     {"fee_operation", 0, 2}};
    const uint64_t i = cr_prng_below(prng, CR_COUNT_OF(settings));
    return change_setting(world, settings[i].name,
                          settings[i].least + cr_prng_below(prng, settings[i].choices));
}

static enum cr_result do_anything(struct world *world, struct cr_prng *prng)
{
    const uint32_t seat = (uint32_t)cr_prng_below(prng, SEATS);
    const uint64_t amount = cr_prng_below(prng, UINT64_C(1) << cr_prng_below(prng, 16));
    struct cr_op op = op_on(CR_OP_VALIDATOR, seat, amount);
    switch (cr_prng_below(prng, 8)) {
    case 0:
    case 1: return change_any_setting(world, prng);
    case 2: op.flags[0] = amount % 2; return run_as(world, test_key(DECIDER), op);
    case 3: return by_decider(world, CR_OP_PARDON, seat, 0);
    case 4:
        return report(world, seat % 3, (enum cr_conflict)(1 + amount % 3),
                      cr_max(1, chain_epoch(world) - cr_min(chain_epoch(world), amount % 7)));
    default:
        op.type = (enum cr_op_type)(CR_OP_BOND + cr_prng_below(prng, 6));
        op.other = test_account((uint32_t)(amount % 6));
        return run_as(world, node_key(seat), op);
    }
}

/* Goal: all invariants hold after every transaction (world_commit checks them) while settings
 * change, validators are pardoned and standbys are named, also with fewer than four members. */
static void invariants_hold_while_settings_change(void **state)
{
    (void)state;
    const char *seeds = getenv("CR_SEEDS");
    uint64_t burned = 0, accepted = 0;
    for (uint32_t seed = 0; seed < (seeds ? strtoul(seeds, NULL, 10) : 12); seed++) {
        struct cr_prng prng = cr_prng_stream(17, 2, seed);
        struct world *world = chain_new(1 + seed % SEATS, 100, 100000);
        world->genesis.protocol = test_protocol_of(seed);
        world->genesis.accounts[DECIDER].balance = WORLD_BALANCE;
        chain_set(world, "unbonding_epochs", 2);
        chain_start(world);
        for (uint32_t step = 0; step < 400; step++) {
            accepted += do_anything(world, &prng) == CR_RESULT_OK;
            if (cr_prng_below(&prng, 8) > 0) continue;
            world->counts.score_sums[step % SEATS] = cr_prng_below(&prng, 3) * ONE / 2;
            world->counts.seen[step % SEATS] = (uint32_t)cr_prng_below(&prng, UINT64_C(3) * ROUNDS);
            end_epochs(world, 1);
        }
        burned += economy_of(world).burned_slashes;
        world_close(world);
    }
    assert_true(burned > 0 && accepted > 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_invariant_notices_damage),
        cmocka_unit_test(a_tombstone_gains_no_votes),
        cmocka_unit_test(epochs_end_with_a_broken_invariant),
        cmocka_unit_test(invariants_hold_while_settings_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
