/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/manifest.h"

#include <stdlib.h>

#include "audit/forensics.h"
#include "ledger/epochs/validators.h"
#include "ledger/staking/economy.h"
#include "os/protocol.h"

enum { FORMAT = 1 };

/* UINT64_MAX: it is missing, or no count. */
static uint64_t number_of(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return cr_json_is_count(value) ? (uint64_t)json_integer_value(value) : UINT64_MAX;
}

static bool read_hash(const json_t *object, const char *name, struct cr_hash *out)
{
    return cr_json_read_hex(json_object_get(object, name), out->bytes, CR_HASH_BYTES);
}

bool cr_recovery_manifest_excluded(const json_t *json, struct cr_authors *out)
{
    const json_t *guilty = json_object_get(json, "guilty");
    *out = (struct cr_authors){0};
    for (size_t i = 0; i < json_array_size(guilty); i++) {
        const uint64_t seat = number_of(json_array_get(guilty, i), "author");
        if (seat >= CR_VALIDATORS_MAX || cr_authors_has(out, (uint32_t)seat)) return false;
        cr_authors_add(out, (uint32_t)seat);
    }
    return json_is_array(guilty);
}

json_t *cr_recovery_manifest_write(const struct cr_hash *genesis_id, const struct cr_commit *commit,
                                   const struct cr_epoch_table *table)
{
    const struct cr_epoch *epoch = &table->epoch;
    json_t *seats = json_array();
    for (uint32_t seat = 0; seat < table->votes.count; seat++) {
        const struct cr_genesis_validator *v = &table->validators[seat];
        json_array_append_new(
            seats,
            json_pack("{s:i,s:s,s:I,s:s,s:o,s:o}", "seat", (int)seat, "name", v->name, "stake",
                      (json_int_t)v->stake, "address", v->address, "consensus_key",
                      cr_json_hex(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES), "transport_key",
                      cr_json_hex(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES)));
    }
    return json_pack("{s:i,s:o,s:I,s:I,s:o,s:I,s:o,s:o,s:o,s:I,s:o,s:o,s:[]}", "format", FORMAT,
                     "genesis_id", cr_json_id(genesis_id), "epoch", (json_int_t)epoch->number,
                     "commit_index", (json_int_t)epoch->index, "previous_digest",
                     cr_json_id(&commit->previous), "timestamp_ms",
                     (json_int_t)commit->timestamp_ms, "commit_digest", cr_json_id(&epoch->digest),
                     "effects_digest", cr_json_id(&epoch->effects_digest), "validators_hash",
                     cr_json_id(&epoch->committee), "protocol",
                     (json_int_t)cr_max(table->votes.protocol, CR_PROTOCOL_1), "settings",
                     cr_json_id(&table->votes.settings), "validators", seats, "votes");
}

static bool read_commit(const json_t *json, const struct cr_epoch *epoch, struct cr_commit *out)
{
    *out = (struct cr_commit){.index = epoch->index,
                              .epoch = epoch->number - 1,
                              .row = CR_ROW_CLASSIC,
                              .closing = true,
                              .recovery = true,
                              .timestamp_ms = number_of(json, "timestamp_ms")};
    if (!cr_epoch_is_recovery(epoch->number) ||
        !read_hash(json, "previous_digest", &out->previous) ||
        !cr_recovery_manifest_excluded(json, &out->excluded))
        return false;
    const struct cr_hash digest = cr_commit_digest(out);
    return cr_hash_equal(&digest, &epoch->digest);
}

static bool read_signers(struct cr_recovery_manifest *m)
{
    const struct cr_committee *committee = &m->chain.committee;
    m->signers = (struct cr_authors){0};
    for (uint32_t i = 0; i < m->proof.cert.votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(&m->proof.cert, i, &signature);
        if (!cr_authors_has(&committee->members, seat) ||
            !cr_epoch_vote_valid(&committee->origin, &m->chain.validators[seat].consensus_key,
                                 signature))
            return cr_json_refuse(m->why, "the signature of seat %u does not verify", seat);
        cr_authors_add(&m->signers, seat);
    }
    return true;
}

bool cr_recovery_manifest_read(const struct cr_genesis *genesis, const json_t *json,
                               struct cr_recovery_manifest *out)
{
    struct cr_hash id;
    if (number_of(json, "format") != FORMAT || !read_hash(json, "genesis_id", &id))
        return cr_json_refuse(out->why, "it is no recovery manifest of format %d", FORMAT);
    if (!cr_hash_equal(&id, &genesis->id))
        return cr_json_refuse(out->why, "it is of another chain");
    if (!cr_epoch_proof_from_json(json, 0, &out->proof))
        return cr_json_refuse(out->why, "%s", out->proof.text);
    char unknown[CR_PROTOCOL_WHY_BYTES]; /* a recovery needs the rules, and not only the table */
    if (!cr_knows_protocol(out->proof.protocol, unknown))
        return cr_json_refuse(out->why, "%s", unknown);
    if (!read_commit(json, &out->proof.cert.epoch, &out->commit))
        return cr_json_refuse(out->why, "its epoch, commit, time or culprits were changed");
    cr_epoch_chain_begin(&out->chain, genesis);
    out->chain.takes_any_recovery = true;
    if (!cr_epoch_chain_add(&out->chain, &out->proof))
        return cr_json_refuse(out->why, "%s", out->chain.text);
    return read_signers(out);
}

bool cr_recovery_manifest_has_quorum(const struct cr_recovery_manifest *manifest)
{
    const struct cr_committee *committee = &manifest->chain.committee;
    return cr_committee_stake_of(committee, &manifest->signers) >= committee->quorum;
}

/* ---- evidence ---- */

struct trial {
    struct cr_roster roster; /* of the accused alone */
    struct cr_roster_holder accused;
    uint8_t evidence[CR_EVIDENCE_BYTES_MAX];
};

/* Two statements that differ cause no fork. */
static bool convicts(const struct trial *trial, size_t bytes, uint64_t epoch)
{
    struct cr_culprit culprit;
    return cr_forensics_verify(&trial->roster, trial->evidence, bytes, &culprit) &&
           culprit.conflict != CR_CONFLICT_STATEMENT && culprit.epoch == epoch;
}

static bool is_guilty(const struct cr_epoch_chain *chain, const json_t *entry,
                      const struct cr_state *state, struct trial *trial)
{
    const json_t *hex = json_object_get(entry, "evidence");
    const size_t bytes = json_string_length(hex) / 2;
    const uint64_t epoch = number_of(entry, "epoch");
    const uint32_t seat = trial->accused.seat = (uint32_t)number_of(entry, "author");
    if (seat >= chain->committee.validators_count || bytes > sizeof trial->evidence ||
        !cr_json_read_hex(hex, trial->evidence, bytes))
        return false;
    trial->accused.validator = chain->validators[seat];
    if (convicts(trial, bytes, epoch)) return true;
    return state && epoch >= cr_economy_get(chain->genesis, state).closed_below &&
           cr_validators_find(chain->genesis, state, epoch, seat, &trial->accused.validator) &&
           convicts(trial, bytes, epoch);
}

bool cr_recovery_manifest_check_guilt(struct cr_recovery_manifest *manifest, const json_t *json,
                                      const struct cr_state *state)
{
    const json_t *guilty = json_object_get(json, "guilty");
    struct trial *trial = calloc(1, sizeof *trial);
    if (!trial) return cr_json_refuse(manifest->why, "out of memory");
    trial->roster.chain.genesis = manifest->chain.genesis;
    trial->roster.holders = &trial->accused;
    trial->roster.holders_count = 1;
    bool proven = true;
    for (size_t i = 0; proven && i < json_array_size(guilty); i++)
        proven = is_guilty(&manifest->chain, json_array_get(guilty, i), state, trial);
    const uint32_t seat = trial->accused.seat;
    free(trial);
    return proven ||
           cr_json_refuse(manifest->why,
                          "the evidence against seat %u proves nothing here; if that seat has "
                          "changed its keys, restore a backup of the node that made the "
                          "manifest",
                          seat);
}
