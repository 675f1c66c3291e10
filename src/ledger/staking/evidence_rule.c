/* SPDX-License-Identifier: Apache-2.0 */
/* evidence_rule.c: EVIDENCE from protocol 2 on: two vertices, or two votes on the end of an
 * epoch. */
#include "ledger/epochs/validators.h"
#include "ledger/governance/seats.h"
#include "ledger/staking/movements.h"
#include "ledger/staking/offences.h"
#include "ledger/staking/slashing.h"
#include "ledger/staking/staking.h"
#include "ledger/staking/target.h"
#include "ledger/staking/votes.h"
#include "wire/epoch_cert.h"

struct accusation {
    const struct cr_ledger_host *host;
    struct cr_entry_offence offence;
    struct cr_public_key key; /* of the accused, in the epoch of the offence */
    union {
        struct cr_evidence vertices;
        const uint8_t *signatures[2]; /* CR_CONFLICT_EPOCH: of `first` and `second` */
    };
};

/* ---- the two forms of evidence ---- */

static bool read_vertices(const struct cr_op *op, struct accusation *out)
{
    if (cr_evidence_decode(op->value, op->value_bytes, &out->vertices) != CR_OK) return false;
    const struct cr_vertex *both = out->vertices.vertices;
    out->offence =
        (struct cr_entry_offence){.conflict = cr_header_conflict(&both[0].header, &both[1].header),
                                  .epoch = both[0].header.epoch,
                                  .author = both[0].header.author,
                                  .round = both[0].header.round,
                                  .first = both[0].digest,
                                  .second = both[1].digest};
    return true;
}

/* A vote names the epoch that begins. Its signer is a member of the one that ends. */
static bool read_epoch_votes(const struct cr_context *context, const struct cr_op *op,
                             struct accusation *out)
{
    struct cr_epoch_evidence evidence;
    if (cr_epoch_evidence_decode(op->value, op->value_bytes, &evidence) != CR_OK) return false;
    const struct cr_hash origins[2] = {
        cr_epoch_origin(&context->genesis->id, &evidence.votes[0].epoch),
        cr_epoch_origin(&context->genesis->id, &evidence.votes[1].epoch)};
    const uint32_t low = cr_hash_compare(&origins[0], &origins[1]) > 0, high = 1 - low;
    (void)cr_epoch_cert_vote(&evidence.votes[high], 0, &out->signatures[1]);
    out->offence = (struct cr_entry_offence){
        .conflict = CR_CONFLICT_EPOCH,
        .epoch = evidence.votes[0].epoch.number - 1,
        .author = cr_epoch_cert_vote(&evidence.votes[low], 0, &out->signatures[0]),
        .first = origins[low],
        .second = origins[high]};
    return true;
}

static bool is_vertex_signed(void *context, const struct cr_vertex *vertex)
{
    const struct accusation *a = context;
    return vertex->sig_alg == a->key.alg &&
           a->host->verify_vertex(a->host->context, &a->key, vertex);
}

static bool is_origin_signed(const struct accusation *a, const struct cr_hash *origin,
                             const uint8_t *signature)
{
    return a->host->verify_digest != NULL &&
           a->host->verify_digest(a->host->context, &a->key, CR_EPOCH_CONTEXT, origin, signature,
                                  CR_MLDSA65_SIG_BYTES);
}

static bool is_proven(struct accusation *a)
{
    if (a->offence.conflict != CR_CONFLICT_EPOCH)
        return cr_evidence_verify(&a->vertices, is_vertex_signed, a);
    return is_origin_signed(a, &a->offence.first, a->signatures[0]) &&
           is_origin_signed(a, &a->offence.second, a->signatures[1]);
}

/* ---- the rule ---- */

/* Finds the id and key of the accused, and the votes of its epoch. */
static enum cr_result find_accused(const struct cr_context *context, struct accusation *a,
                                   struct cr_violation *out)
{
    const uint64_t epoch = a->offence.epoch, running = context->epoch->number;
    const uint32_t seat = a->offence.author;
    const struct cr_economy economy = cr_economy_get(context->genesis, context->state);
    struct cr_entry_committee votes;
    struct cr_seat holder;
    if (epoch > running ||
        epoch < cr_economy_first_punishable(&economy, context->settings, running) ||
        !cr_validators_stakes(context->genesis, context->state, epoch, &votes))
        return CR_RESULT_WRONG_EPOCH;
    if (seat >= votes.count || votes.stake[seat] == 0 ||
        !cr_seats_find(context->genesis, context->state, epoch, seat, &holder))
        return CR_RESULT_UNKNOWN_VALIDATOR;

    a->offence.validator = holder.id;
    a->key.alg = CR_ALG_MLDSA65;
    memcpy(a->key.bytes, holder.profile.consensus_key, CR_MLDSA65_KEY_BYTES);
    if (epoch >= economy.since) cr_votes_scale(&votes, cr_economy_vote_units(&economy, epoch));
    *out = (struct cr_violation){.epoch = epoch,
                                 .votes = votes.stake[seat],
                                 .total = cr_votes_total(&votes),
                                 .conflict = a->offence.conflict};
    return CR_RESULT_OK;
}

static void punish(const struct cr_context *context, struct cr_entry_offence *entry,
                   const struct cr_violation *offence)
{
    const uint64_t epoch = context->epoch->number;
    struct cr_entry_committee running;
    if (!cr_validators_stakes(context->genesis, context->state, epoch, &running))
        return; /* the backend has failed */
    struct cr_slashing slashing = cr_slashing_begin(context, running.count);
    struct cr_target target = {
        .seat = entry->author,
        .stake = cr_stake_get(context->genesis, context->state, epoch, entry->author)};
    entry->charged = cr_slashing_punish(&slashing, &target.stake, offence);
    cr_movements_note_slash(context, target.seat, entry->charged);
    entry->is_by_kind = true;
    entry->commit_index = context->commit_index;
    entry->reporter = context->tx->account;
    cr_offences_put(context->state, entry);
    cr_economy_put(context->state, &slashing.economy);
    cr_target_save(context, &target);
}

/* Cheap checks come first. An operation costs at most two signature verifications. */
enum cr_result cr_rule_evidence(const struct cr_context *context, const struct cr_op *op)
{
    struct accusation a = {.host = context->host};
    struct cr_violation offence;
    struct cr_entry_offence known;
    if (!read_vertices(op, &a) && !read_epoch_votes(context, op, &a)) return CR_RESULT_BAD_EVIDENCE;
    const enum cr_result result = find_accused(context, &a, &offence);
    if (result != CR_RESULT_OK) return result;
    if (cr_offences_find(context->state, &a.offence.validator, a.offence.epoch, a.offence.conflict,
                         &known))
        return CR_RESULT_KNOWN_OFFENCE;
    if (!is_proven(&a)) return CR_RESULT_BAD_EVIDENCE;
    punish(context, &a.offence, &offence);
    return CR_RESULT_OK;
}
