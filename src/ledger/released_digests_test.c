/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: protocol 1 executes as in version 0.1.0, to the bit.
 * Method: seeded random histories. One hash covers the digests after each of their commits, and the
 * expected value comes from this file compiled with the ledger of that version. */
#include "ledger/testing.h"

enum { HISTORIES = 1000, COMMITS = 24, SIGNERS = 6, MEMBERS = 5, CANDIDATES = 8 };

static uint32_t draw(struct cr_prng *prng, uint32_t bound)
{
    return (uint32_t)cr_prng_below(prng, bound);
}

static void add_operation(struct world *world, struct cr_prng *prng, uint32_t signer)
{
    static const char *const keys[] = {"a", "b", "a/", "a/b", "a/b/c"};
    static const char *const values[] = {"", "short", "a longer value"};
    static const uint64_t amounts[] = {0, 1, 7, 10, 15, 400, WORLD_BALANCE, INT64_MAX};
    const char *key = keys[draw(prng, CR_COUNT_OF(keys))];
    const uint64_t amount = amounts[draw(prng, CR_COUNT_OF(amounts))];
    const uint32_t number = draw(prng, CANDIDATES);
    switch (draw(prng, 8)) {
    case 0: tx_register(world, signer); break;
    case 1: tx_delete(world, key); break;
    case 2:
    case 3: tx_transfer(world, number, amount); break;
    case 4: tx_set_stake(world, number, amount); break;
    case 5: {
        const struct cr_profile profile = test_validator(number);
        tx_add_validator(world, &profile, amount);
        break;
    }
    default: tx_put(world, key, values[number % CR_COUNT_OF(values)]);
    }
}

/* Some are forged, valid for too long, or sent twice. */
static void add_transaction(struct world *world, struct cr_prng *prng)
{
    const uint32_t signer = draw(prng, 3) == 0 ? 0 : draw(prng, SIGNERS);
    const uint32_t begin = world->payload_bytes;
    struct cr_tx fields = tx_fields(world, signer, draw(prng, WORLD_TTL + 3));
    fields.flags = draw(prng, 2) == 0 ? CR_TX_INDEPENDENT : 0;
    tx_begin_with(world, test_key(signer).alg, &fields);
    for (uint32_t left = 1 + draw(prng, 3); left > 0; left--)
        add_operation(world, prng, signer);
    world->forged = draw(prng, 16) == 0;
    tx_end(world);
    if (draw(prng, 16) == 0)
        tx_raw(world, world->payload + begin + 4, world->payload_bytes - begin - 4);
}

static void run_history(uint32_t seed, struct cr_hash *sum)
{
    struct cr_prng prng = cr_prng_stream(seed, 0, 0);
    struct world *world = world_new();
    world->unchecked = true; /* only saves time; that version has no such member */
    world_set_validators(world, MEMBERS, 10);
    if (seed % 8 != 0) world->genesis.operator_account = test_account(0);
    cr_ledger_start_genesis(world->ledger);
    for (uint32_t commit = 0; commit < COMMITS; commit++) {
        for (uint32_t left = draw(&prng, 4); left > 0; left--)
            add_transaction(world, &prng);
        world->closing = draw(&prng, 6) == 0;
        world_commit(world);
        const struct cr_ledger_head *head = world_head(world);
        const struct cr_hash parts[] = {*sum, head->effects_digest, head->state_root,
                                        head->epoch.committee};
        *sum = cr_hash_of(parts, sizeof parts);
    }
    world_close(world);
}

static void digests_are_those_of_the_release(void **unused)
{
    (void)unused;
    struct cr_hash sum = {{0}};
    char hex[2 * CR_HASH_BYTES + 1];
    for (uint32_t seed = 0; seed < HISTORIES; seed++)
        run_history(seed, &sum);
    for (size_t i = 0; i < CR_HASH_BYTES; i++)
        (void)snprintf(hex + 2 * i, 3, "%02x", sum.bytes[i]);
    assert_string_equal(hex, "b7a95bb572a1bee8d92be9b128cd26dd15b2f9e2c5be760ddb57221b1fa66d7b");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(digests_are_those_of_the_release)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
