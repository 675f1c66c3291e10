/* SPDX-License-Identifier: Apache-2.0 */
/* The proof of a snapshot across replaced keys. All four validators sign each certificate; a
 * signature is a hash of origin and key. */
#include "host/snapshot_proof.h"

#include "ledger/testing/seats.h"

enum { MEMBERS = 4, EPOCHS = 12, CERT_BYTES = 256 + MEMBERS * CR_EPOCH_VOTE_BYTES };

static struct {
    uint8_t bytes[CERT_BYTES];
    size_t count;
} certs[EPOCHS + 1];

static struct cr_hash signature_of(const struct cr_hash *origin, const struct cr_public_key *key)
{
    const struct cr_hash parts[2] = {*origin, cr_public_key_account(key)};
    return cr_hash_of(parts, sizeof parts);
}

static bool verify(const struct cr_hash *origin, const struct cr_public_key *key,
                   const uint8_t *signature)
{
    const struct cr_hash expected = signature_of(origin, key);
    return memcmp(signature, &expected, sizeof expected) == 0;
}

static size_t get_cert(void *context, uint64_t epoch, uint8_t *out)
{
    (void)context;
    memcpy(out, certs[epoch % CR_ERA_EPOCHS].bytes, certs[epoch % CR_ERA_EPOCHS].count);
    return certs[epoch % CR_ERA_EPOCHS].count;
}

static void certify(struct world *world)
{
    uint8_t votes[MEMBERS][CR_EPOCH_VOTE_BYTES] = {0};
    const struct cr_epoch_cert cert = {world_head(world)->epoch, MEMBERS, votes[0]};
    const uint64_t epoch = cert.epoch.number;
    const struct cr_hash origin = cr_epoch_origin(&world->genesis.id, &cert.epoch);
    struct cr_writer writer = cr_writer_of(certs[epoch % CR_ERA_EPOCHS].bytes, CERT_BYTES);
    for (uint32_t seat = 0; seat < MEMBERS; seat++) {
        struct cr_genesis_validator voter;
        assert_true(
            cr_validators_find(&world->genesis, &world->host.state, epoch - 1, seat, &voter));
        const struct cr_hash signature = signature_of(&origin, &voter.consensus_key);
        cr_store_le(votes[seat], seat, 2);
        memcpy(votes[seat] + 2, &signature, sizeof signature);
    }
    cr_epoch_cert_write(&writer, &cert);
    certs[epoch % CR_ERA_EPOCHS].count = writer.position;
}

/* The first `rotations` validators get new keys, one in every second epoch. The epochs from 2 to
 * `gap_end` get no certificates. Returns the steps from the genesis to the last epoch. */
static uint32_t count_steps(uint32_t rotations, uint32_t gap_end)
{
    static struct cr_proven_epoch proven;
    static uint8_t frame[CR_FRAME_BYTES_MAX];
    struct world *world = chain_start(chain_new(MEMBERS, 1, 0));
    const struct cr_snapshot_prover prover = {&world->genesis, &world->host.state, NULL, get_cert};
    const struct cr_snapshot_checker checker = {.genesis_id = world->genesis.id, .verify = verify};
    struct cr_ledger_head head;
    uint32_t steps = 0;
    for (uint32_t epoch = 1; epoch < EPOCHS; epoch++) {
        if (epoch % 2 == 1 && epoch / 2 < rotations)
            assert_int_equal(rotate(world, epoch / 2, 100 + epoch), CR_RESULT_OK);
        end_epochs(world, 1);
        certify(world);
        if (epoch < gap_end) certs[epoch + 1].count = 0;
    }
    proven.number = 1;
    proven.count = cr_validators_list(&world->genesis, &world->host.state, 1, proven.validators);
    for (; proven.number < EPOCHS; steps++) {
        struct cr_writer out = cr_writer_of(frame, sizeof frame);
        assert_true(cr_snapshot_proof_write(&prover, world_head(world), proven.number, 0, &out));
        struct cr_reader step = cr_reader_of(frame, out.position);
        const enum cr_proof_step result =
            cr_snapshot_proof_check(&checker, &proven, &step, &proven, &head);
        assert_int_equal(result, proven.number == EPOCHS ? CR_PROOF_COMPLETE : CR_PROOF_GOES_ON);
    }
    world_close(world);
    return steps;
}

static void a_step_lasts_while_a_quorum_keeps_its_keys(void **state)
{
    (void)state;
    assert_int_equal(count_steps(0, 0), 1);
    assert_int_equal(count_steps(1, 0), 1);
    assert_int_equal(count_steps(2, 0), 2);
    assert_in_range(count_steps(4, 0), 2, 4);
}

/* Bisection tries the epochs 12, 6, 3 and 2, but only epoch 4 has enough keys of the genesis. */
static void a_gap_is_crossed(void **state)
{
    (void)state;
    assert_int_equal(count_steps(2, 3), 2);
}

/* All members of the genesis have signed it. */
static void a_recovery_counts_only_if_it_is_trusted(void **state)
{
    (void)state;
    static struct cr_proven_epoch from = {.number = 1}, to;
    static uint8_t frame[CR_FRAME_BYTES_MAX];
    struct world *world = chain_start(chain_new(MEMBERS, 1, 0));
    const struct cr_snapshot_prover prover = {&world->genesis, &world->host.state, NULL, get_cert};
    struct cr_snapshot_checker checker = {.genesis_id = world->genesis.id, .verify = verify};
    struct cr_writer out = cr_writer_of(frame, sizeof frame);
    struct cr_ledger_head head;
    from.count = cr_validators_list(&world->genesis, &world->host.state, 1, from.validators);
    begin_era(world, 0);
    certify(world);
    assert_true(cr_snapshot_proof_write(&prover, world_head(world), 1, 0, &out));
    struct cr_reader step = cr_reader_of(frame, out.position), again = step;
    assert_int_equal(cr_snapshot_proof_check(&checker, &from, &step, &to, &head),
                     CR_PROOF_UNTRUSTED);
    checker.trusted = (struct cr_trusted_epoch){
        CR_ERA_EPOCHS, cr_epoch_origin(&world->genesis.id, &world_head(world)->epoch)};
    assert_int_equal(cr_snapshot_proof_check(&checker, &from, &again, &to, &head),
                     CR_PROOF_COMPLETE);
    /* For whoever trusts a later epoch, this snapshot is of no use. */
    assert_false(cr_snapshot_proof_write(&prover, world_head(world), 1, CR_ERA_EPOCHS + 1, &out));
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recovery_counts_only_if_it_is_trusted),
        cmocka_unit_test(a_step_lasts_while_a_quorum_keeps_its_keys),
        cmocka_unit_test(a_gap_is_crossed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
