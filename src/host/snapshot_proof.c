/* SPDX-License-Identifier: Apache-2.0 */
#include "host/snapshot_proof.h"

#include <string.h>

#include "consensus/committee.h"
#include "ledger/epochs/validators.h"
#include "ledger/summary.h"

_Static_assert(96 + CR_EPOCH_CERT_BYTES_MAX + CR_VALIDATORS_MAX * (8 + CR_PROFILE_BYTES_MAX) +
                       CR_SUMMARY_BYTES + CR_TLOG_ROOTS_MAX * CR_HASH_BYTES <=
                   CR_FRAME_BYTES_MAX,
               "a step fits one frame");

enum { GAP_TRIES_MAX = 64 }; /* certificates after a gap that are read for one request */

/* Whether the signers are a quorum by these stakes. Others may have signed, too. */
static bool has_quorum(const struct cr_epoch_cert *cert, const uint64_t *stake, uint32_t count)
{
    struct cr_committee committee;
    uint64_t signed_stake = 0;
    if (cr_committee_init(&committee, &cert->epoch.digest, cert->epoch.number, stake, count) !=
        CR_OK)
        return false;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (seat < count) signed_stake += stake[seat];
    }
    return signed_stake >= committee.quorum;
}

/* ---- the provider ---- */

static bool has_same_key(const struct cr_snapshot_prover *prover, uint32_t seat, uint64_t epoch,
                         uint64_t later)
{
    struct cr_profile before, after;
    return cr_validators_profile(prover->genesis, prover->state, epoch, seat, &before) &&
           cr_validators_profile(prover->genesis, prover->state, later, seat, &after) &&
           memcmp(before.consensus_key, after.consensus_key, CR_MLDSA65_KEY_BYTES) == 0;
}

/* The receiver would take a vote by a replaced key for a forgery. `bytes` hold the certificate,
 * which ends with its count of votes and the votes. Returns their new length. */
static size_t drop_other_keys(const struct cr_snapshot_prover *prover,
                              const struct cr_entry_committee *known, struct cr_epoch_cert *cert,
                              uint8_t *bytes)
{
    const size_t head = (size_t)(cert->votes - bytes);
    size_t kept = 0;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (seat < known->count &&
            !has_same_key(prover, seat, known->epoch, cert->epoch.number - 1))
            continue;
        memmove(bytes + head + kept++ * CR_EPOCH_VOTE_BYTES,
                cert->votes + (size_t)i * CR_EPOCH_VOTE_BYTES, CR_EPOCH_VOTE_BYTES);
    }
    cert->votes_count = (uint32_t)kept;
    cr_store_le(bytes + head - 2, kept, 2);
    return head + kept * CR_EPOCH_VOTE_BYTES;
}

/* Writes the certificate of this epoch if it convinces a receiver that knows this committee.
 * CR_ERR_NOT_FOUND: there is none. CR_ERR_UNTRUSTED: too few of them have signed it. */
static enum cr_err try_cert(const struct cr_snapshot_prover *prover,
                            const struct cr_entry_committee *known, uint64_t epoch,
                            uint64_t trusted, struct cr_writer *out)
{
    uint8_t *bytes = out->bytes + out->position;
    struct cr_reader reader = cr_reader_of(bytes, prover->get_cert(prover->context, epoch, bytes));
    struct cr_epoch_cert cert;
    if (cr_epoch_cert_read(&reader, &cert) != CR_OK) return CR_ERR_NOT_FOUND;
    const size_t count =
        epoch == trusted ? reader.position : drop_other_keys(prover, known, &cert, bytes);
    if (epoch != trusted && !has_quorum(&cert, known->stake, known->count)) return CR_ERR_UNTRUSTED;
    out->position += count;
    return CR_OK;
}

/* Writes the certificate of epoch `last` if it convinces the receiver, else of the epoch halfway,
 * and so on, else one of the first after a gap. Returns its epoch; 0: none does. */
static uint64_t write_cert(const struct cr_snapshot_prover *prover, uint64_t proven, uint64_t last,
                           uint64_t trusted, struct cr_writer *out)
{
    struct cr_entry_committee known;
    uint32_t tries = 0;
    if (!cr_validators_stakes(prover->genesis, prover->state, proven, &known)) return 0;
    for (uint64_t epoch = last; epoch > proven; epoch = proven + (epoch - proven) / 2)
        if (try_cert(prover, &known, epoch, trusted, out) == CR_OK) return epoch;
    if (proven < cr_era_start(last) || proven >= last) return 0;
    for (uint64_t epoch = proven + 2; epoch < last && tries < GAP_TRIES_MAX; epoch++) {
        const enum cr_err err = try_cert(prover, &known, epoch, trusted, out);
        if (err == CR_OK) return epoch;
        tries += err != CR_ERR_NOT_FOUND;
    }
    return 0;
}

static bool write_table(const struct cr_snapshot_prover *prover, uint64_t epoch,
                        struct cr_writer *out)
{
    struct cr_entry_committee committee;
    if (!cr_validators_stakes(prover->genesis, prover->state, epoch, &committee)) return false;
    cr_write_le(out, committee.protocol, 4);
    cr_write_hash(out, &committee.settings);
    cr_write_le(out, committee.count, 2);
    for (uint32_t seat = 0; seat < committee.count; seat++) {
        struct cr_profile profile;
        if (!cr_validators_profile(prover->genesis, prover->state, epoch, seat, &profile))
            return false;
        cr_write_le(out, committee.stake[seat], 8);
        out->position += cr_profile_encode(&profile, out->bytes + out->position);
    }
    return true;
}

static bool write_head(const struct cr_ledger_head *head, struct cr_writer *out)
{
    struct cr_summary summary;
    uint8_t bytes[CR_SUMMARY_BYTES];
    if (!cr_summary_of(head, &summary)) return false;
    cr_summary_encode(&summary, bytes);
    cr_write_bytes(out, bytes, sizeof bytes);
    for (uint32_t i = 0; i < cr_tlog_roots_count(head->log.size); i++)
        cr_write_hash(out, &head->log.roots[i]);
    return true;
}

bool cr_snapshot_proof_write(const struct cr_snapshot_prover *prover,
                             const struct cr_ledger_head *snapshot, uint64_t proven,
                             uint64_t trusted, struct cr_writer *out)
{
    struct cr_writer step = *out;
    const uint64_t last = snapshot->epoch.number;
    /* Only the trusted epoch leads over a recovery, so an older snapshot would seem forged. */
    if (proven < cr_era_start(last) && last < trusted) return false;
    const uint64_t epoch =
        write_cert(prover, proven, trusted > proven ? cr_min(trusted, last) : last, trusted, &step);
    if (epoch == 0 || !write_table(prover, epoch, &step)) return false;
    if (epoch == last && !write_head(snapshot, &step)) return false;
    *out = step;
    return true;
}

bool cr_snapshot_proof_write_trusted(const struct cr_snapshot_prover *prover, uint64_t trusted,
                                     struct cr_writer *out)
{
    struct cr_writer step = *out;
    step.position += prover->get_cert(prover->context, trusted, step.bytes + step.position);
    if (step.position == out->position || !write_table(prover, trusted, &step)) return false;
    *out = step;
    return true;
}

/* ---- the receiver ---- */

bool cr_snapshot_is_vouched_for(const struct cr_snapshot_checker *checker,
                                const struct cr_proven_epoch *trusted, struct cr_reader step)
{
    struct cr_epoch_cert cert;
    struct cr_committee committee;
    uint64_t stake[CR_VALIDATORS_MAX], signed_stake = 0;
    for (uint32_t seat = 0; seat < trusted->count; seat++)
        stake[seat] = trusted->validators[seat].stake;
    if (cr_epoch_cert_read(&step, &cert) != CR_OK ||
        cr_committee_init(&committee, &cert.epoch.digest, trusted->number, stake, trusted->count) !=
            CR_OK)
        return false;
    const struct cr_hash origin = cr_epoch_origin(&checker->genesis_id, &cert.epoch);
    for (uint32_t i = 0; i < cert.votes_count && signed_stake <= committee.faulty; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(&cert, i, &signature);
        if (seat < trusted->count &&
            checker->verify(&origin, &trusted->validators[seat].consensus_key, signature))
            signed_stake += stake[seat];
    }
    return signed_stake > committee.faulty;
}

static bool is_signed(const struct cr_snapshot_checker *checker, const struct cr_proven_epoch *by,
                      const struct cr_epoch_cert *cert, const struct cr_hash *origin)
{
    uint64_t stake[CR_VALIDATORS_MAX];
    for (uint32_t seat = 0; seat < by->count; seat++)
        stake[seat] = by->validators[seat].stake;
    if (!has_quorum(cert, stake, by->count)) return false;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (seat < by->count &&
            !checker->verify(origin, &by->validators[seat].consensus_key, signature))
            return false;
    }
    return true;
}

static bool read_table(struct cr_reader *reader, const struct cr_epoch *epoch,
                       struct cr_proven_epoch *out)
{
    out->protocol = (uint32_t)cr_read_le(reader, 4);
    const struct cr_hash settings = cr_read_hash(reader);
    out->number = epoch->number;
    out->count = (uint32_t)cr_read_le(reader, 2);
    if (out->count > CR_VALIDATORS_MAX) return false;
    for (uint32_t seat = 0; seat < out->count; seat++) {
        const uint64_t stake = cr_read_le(reader, 8);
        struct cr_profile profile;
        if (cr_profile_read(reader, &profile) != CR_OK) return false;
        cr_validator_of(&profile, stake, &out->validators[seat]);
    }
    const struct cr_hash table =
        cr_validators_hash(out->protocol, &settings, out->validators, out->count);
    return cr_hash_equal(&table, &epoch->committee);
}

/* The effects digest covers all of a head but its epoch. */
static bool read_head(struct cr_reader *reader, const struct cr_epoch *epoch,
                      struct cr_ledger_head *out)
{
    const uint8_t *bytes = cr_read_bytes(reader, CR_SUMMARY_BYTES);
    struct cr_summary summary;
    if (!bytes || cr_summary_decode(bytes, CR_SUMMARY_BYTES, &summary) != CR_OK) return false;
    struct cr_ledger_head head = {.index = summary.index,
                                  .commit_digest = summary.commit_digest,
                                  .effects_digest = cr_summary_digest(&summary),
                                  .checkpoint_index = summary.index,
                                  .state_root = summary.top,
                                  .timestamp_ms = summary.timestamp_ms,
                                  .epoch = *epoch,
                                  .txs_count = summary.txs_count,
                                  .previous_effects = summary.previous,
                                  .results = summary.results,
                                  .log.size = summary.log_size};
    head.epoch.timestamp_ms = summary.timestamp_ms;
    for (uint32_t i = 0; i < cr_tlog_roots_count(head.log.size); i++)
        head.log.roots[i] = cr_read_hash(reader);
    const struct cr_hash log_root = cr_tlog_root(&head.log);
    if (cr_reader_end(reader) != CR_OK || !cr_hash_equal(&log_root, &summary.log_root))
        return false;
    if (!cr_hash_equal(&head.effects_digest, &epoch->effects_digest)) return false;
    *out = head;
    return true;
}

enum cr_proof_step cr_snapshot_proof_check(const struct cr_snapshot_checker *checker,
                                           const struct cr_proven_epoch *from,
                                           struct cr_reader *step, struct cr_proven_epoch *to,
                                           struct cr_ledger_head *snapshot)
{
    const struct cr_trusted_epoch *trusted = &checker->trusted;
    struct cr_epoch_cert cert;
    if (cr_epoch_cert_read(step, &cert) != CR_OK || cert.epoch.number <= from->number)
        return CR_PROOF_FORGED;
    const struct cr_hash origin = cr_epoch_origin(&checker->genesis_id, &cert.epoch);
    if (from->number < trusted->number && trusted->number <= cert.epoch.number) {
        if (!cr_hash_equal(&origin, &trusted->origin)) return CR_PROOF_UNTRUSTED;
    } else if (from->number < cr_era_start(cert.epoch.number)) {
        return CR_PROOF_UNTRUSTED; /* only the operator can accept a recovery */
    } else if (!is_signed(checker, from, &cert, &origin)) {
        return CR_PROOF_FORGED;
    }
    if (!read_table(step, &cert.epoch, to)) return CR_PROOF_FORGED;
    if (cr_reader_end(step) == CR_OK) return CR_PROOF_GOES_ON;
    return read_head(step, &cert.epoch, snapshot) ? CR_PROOF_COMPLETE : CR_PROOF_FORGED;
}
