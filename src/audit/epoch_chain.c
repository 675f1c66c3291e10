/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/epoch_chain.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ledger/epochs/validators.h"
#include "os/protocol.h"

bool cr_epoch_vote_valid(const struct cr_hash *origin, const struct cr_public_key *key,
                         const uint8_t *signature)
{
    return key->alg == CR_ALG_MLDSA65 &&
           cr_signature_is_valid(key, CR_EPOCH_CONTEXT, CR_EPOCH_CONTEXT_BYTES, origin, signature);
}

/* ---- the chain ---- */

void cr_epoch_chain_begin(struct cr_epoch_chain *chain, const struct cr_genesis *genesis)
{
    uint64_t stake[CR_VALIDATORS_MAX];
    *chain = (struct cr_epoch_chain){.genesis = genesis, .epoch = CR_GENESIS_EPOCH};
    memcpy(chain->validators, genesis->validators,
           genesis->validators_count * sizeof chain->validators[0]);
    for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
        stake[seat] = genesis->validators[seat].stake;
    const enum cr_err err = cr_committee_init(&chain->committee, &genesis->id, chain->epoch, stake,
                                              genesis->validators_count);
    CR_ASSERT(err == CR_OK); /* the genesis was validated */
    chain->committee.protocol = genesis->protocol;
}

__attribute__((format(printf, 2, 3))) static bool refuse(struct cr_epoch_chain *chain,
                                                         const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(chain->text, sizeof chain->text, format, args);
    va_end(args);
    return false;
}

/* In protocol 1 a proven seat keeps its validator; only its stake can change. */
static const struct cr_genesis_validator *
holder_of(const struct cr_epoch_chain *chain, const struct cr_epoch_proof *proof, uint32_t seat)
{
    if (!cr_protocol_has(proof->protocol, CR_FEATURE_KEY_ROTATION) &&
        seat < chain->committee.validators_count)
        return &chain->validators[seat];
    if (seat < chain->genesis->validators_count && proof->added[seat].name[0] == 0)
        return &chain->genesis->validators[seat];
    return &proof->added[seat];
}

/* The signed epoch contains the hash of the table, which is put together in chain->scratch. */
static bool table_fits(struct cr_epoch_chain *chain, const struct cr_epoch_proof *proof)
{
    const uint32_t known = chain->committee.validators_count;
    if (proof->count < known || proof->count > CR_VALIDATORS_MAX) {
        return refuse(chain, "it lists %" PRIu32 " seats, the epoch before has %" PRIu32,
                      proof->count, known);
    }
    for (uint32_t seat = 0; seat < proof->count; seat++) {
        chain->scratch[seat] = *holder_of(chain, proof, seat);
        chain->scratch[seat].stake = proof->stake[seat];
    }
    const struct cr_hash table =
        cr_validators_hash(proof->protocol, &proof->settings, chain->scratch, proof->count);
    if (cr_hash_equal(&table, &proof->cert.epoch.committee)) return true;
    char why[CR_PROTOCOL_WHY_BYTES];
    if (!cr_knows_protocol(proof->protocol, why))
        return refuse(chain, "its table is false, or %s", why);
    return refuse(chain, "its validators are not those whose table was signed");
}

static bool verify(void *context, uint32_t seat, const struct cr_hash *origin,
                   const uint8_t *signature)
{
    const struct cr_genesis_validator *validators = context;
    return cr_epoch_vote_valid(origin, &validators[seat].consensus_key, signature);
}

static bool is_signed(struct cr_epoch_chain *chain, const struct cr_epoch_cert *cert)
{
    const struct cr_cert_verdict verdict = cr_epoch_cert_judge(
        &chain->genesis->id, cert, &chain->committee, verify, chain->validators);
    const uint32_t known = chain->committee.validators_count;
    const char *name = verdict.seat < known ? chain->validators[verdict.seat].name : "?";
    switch (verdict.fault) {
    case CR_CERT_GOOD: return true;
    case CR_CERT_NO_MEMBER:
        return refuse(chain, "seat %" PRIu32 " has signed it and has no voice in epoch %" PRIu64,
                      verdict.seat, chain->epoch);
    case CR_CERT_BAD_SIGNATURE:
        return refuse(chain,
                      "the signature of %s (seat %" PRIu32 ") does not verify: it is of another "
                      "chain, or forged",
                      name, verdict.seat);
    case CR_CERT_NO_QUORUM:
        return refuse(chain,
                      "stake %" PRIu64 " of epoch %" PRIu64 " has signed it, a quorum is %" PRIu64,
                      verdict.stake, chain->epoch, chain->committee.quorum);
    }
    CR_UNREACHABLE();
}

/* Votes of other keys do not count: they may belong to the epochs that are skipped. */
static bool is_signed_later(struct cr_epoch_chain *chain, const struct cr_epoch_cert *cert)
{
    const struct cr_hash origin = cr_epoch_origin(&chain->genesis->id, &cert->epoch);
    struct cr_authors signers = {0};
    if (chain->epoch < chain->trusted.number && chain->trusted.number < cert->epoch.number) {
        return refuse(chain, "it skips the trusted epoch; fetch the proof with --via %" PRIu64,
                      chain->trusted.number);
    }
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (cr_authors_has(&chain->committee.members, seat) &&
            verify(chain->validators, seat, &origin, signature))
            cr_authors_add(&signers, seat);
    }
    const uint64_t stake = cr_committee_stake_of(&chain->committee, &signers);
    if (stake >= chain->committee.quorum) return true;
    return refuse(chain,
                  "stake %" PRIu64 " of epoch %" PRIu64 " has signed it, a quorum is %" PRIu64
                  ": a certificate between them is missing",
                  stake, chain->epoch, chain->committee.quorum);
}

static bool may_follow(struct cr_epoch_chain *chain, const struct cr_epoch_proof *proof)
{
    const struct cr_epoch *epoch = &proof->cert.epoch;
    if (chain->begins_at_trusted && epoch->number == chain->trusted.number) return true;
    if (chain->epoch < cr_era_start(epoch->number)) {
        const uint64_t trusted = chain->trusted.number;
        return chain->takes_any_recovery ||
               (cr_era_start(trusted) <= epoch->number && epoch->number <= trusted) ||
               refuse(
                   chain,
                   "it follows a recovery, which the genesis cannot prove; ask the operators for "
                   "its origin, and give --trusted %" PRIu64 ":ORIGIN",
                   epoch->number);
    }
    const bool skips = epoch->number > chain->epoch + 1 &&
                       cr_protocol_has(proof->protocol, CR_FEATURE_KEY_ROTATION);
    if (epoch->number != chain->epoch + 1 && !skips) {
        return refuse(chain,
                      "it is of epoch %" PRIu64 ", and the next one to be proved is %" PRIu64,
                      epoch->number, chain->epoch + 1);
    }
    return (skips ? is_signed_later : is_signed)(chain, &proof->cert);
}

bool cr_epoch_chain_add(struct cr_epoch_chain *chain, const struct cr_epoch_proof *proof)
{
    const struct cr_epoch *epoch = &proof->cert.epoch;
    struct cr_committee next;
    if (!may_follow(chain, proof)) return false;
    if (!table_fits(chain, proof)) return false;
    const struct cr_hash origin = cr_epoch_origin(&chain->genesis->id, epoch);
    if (cr_committee_init(&next, &origin, epoch->number, proof->stake, proof->count) != CR_OK)
        return refuse(chain, "its stakes are not those of a committee");
    if (epoch->number == chain->trusted.number && !cr_hash_equal(&origin, &chain->trusted.origin))
        return refuse(chain, "its origin is not the trusted one: this is another history");
    next.protocol = proof->protocol;
    memcpy(chain->validators, chain->scratch, proof->count * sizeof chain->validators[0]);
    chain->committee = next;
    chain->epoch = epoch->number;
    chain->began = *epoch;
    return true;
}
