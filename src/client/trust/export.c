/* SPDX-License-Identifier: Apache-2.0 */
/* export.c: collects what proves a new trust file (docs/spec/certificates.md, Exported
 * certificates). It writes what was verified, so a node cannot add anything to it. */
#include "client/trust/job.h"
#include "receipt/endorsed.h"
#include "wire/features.h"

static json_t *list_of(const struct cr_trust_job *job, const char *name)
{
    return json_object_get(job->order->exported, name);
}

void cr_trust_export_begin(struct cr_trust_job *job)
{
    json_t *exported = job->order->exported;
    if (!exported) return;
    CR_ASSERT(job->order->file == NULL && job->order->since == 0);
    cr_trust_set(job, exported, "format", json_string("creto-certificates-1"));
    cr_trust_set(job, exported, "genesis_id", cr_json_id(&job->order->genesis->id));
    cr_trust_set(job, exported, "certificates", json_array());
    cr_trust_set(job, exported, "cosigners", json_array());
}

static json_t *seat_json(struct cr_trust_job *job, uint32_t seat)
{
    const struct cr_genesis *genesis = job->order->genesis;
    const struct cr_genesis_validator *v = &job->trial.validators[seat];
    const struct cr_genesis_validator *first = &genesis->validators[seat];
    json_t *json = json_pack("{s:i, s:s, s:o}", "seat", (int)seat, "name", v->name, "stake",
                             cr_json_number(v->stake));
    if (seat < genesis->validators_count && strcmp(v->address, first->address) == 0 &&
        cr_public_key_equal(&v->consensus_key, &first->consensus_key) &&
        cr_public_key_equal(&v->transport_key, &first->transport_key))
        return json;
    cr_trust_set(job, json, "address", json_string(v->address));
    cr_trust_set(job, json, "consensus_key",
                 cr_json_hex(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES));
    cr_trust_set(job, json, "transport_key",
                 cr_json_hex(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES));
    return json;
}

void cr_trust_export_trial(struct cr_trust_job *job)
{
    if (!job->order->exported) return;
    const struct cr_epoch_proof *proof = &job->proof;
    const struct cr_epoch *epoch = &proof->cert.epoch;
    const bool has_settings = cr_protocol_has(proof->protocol, CR_FEATURE_GOVERNANCE);
    json_t *seats = json_array(), *votes = json_array();
    for (uint32_t seat = 0; seat < proof->count; seat++)
        cr_trust_append(job, seats, seat_json(job, seat));
    for (uint32_t i = 0; i < proof->cert.votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(&proof->cert, i, &signature);
        cr_trust_append(job, votes,
                        json_pack("{s:i, s:o}", "seat", (int)seat, "signature",
                                  cr_json_hex(signature, CR_MLDSA65_SIG_BYTES)));
    }
    json_decref(job->certificate);
    json_t *json = job->certificate = json_object();
    cr_trust_set(job, json, "epoch", cr_json_number(epoch->number));
    cr_trust_set(job, json, "commit_index", cr_json_number(epoch->index));
    cr_trust_set(job, json, "commit_digest", cr_json_id(&epoch->digest));
    cr_trust_set(job, json, "effects_digest", cr_json_id(&epoch->effects_digest));
    cr_trust_set(job, json, "protocol", cr_json_number(proof->protocol));
    if (has_settings) cr_trust_set(job, json, "settings", cr_json_id(&proof->settings));
    cr_trust_set(job, json, "validators", seats);
    cr_trust_set(job, json, "votes", votes);
}

void cr_trust_export_epoch(struct cr_trust_job *job, bool is_change)
{
    json_t *list = list_of(job, "certificates");
    if (!list) return;
    const bool may_skip = !is_change && job->chain.epoch != job->chain.trusted.number;
    if (may_skip && job->may_skip_exported) json_array_remove(list, json_array_size(list) - 1);
    job->may_skip_exported = may_skip;
    cr_trust_append(job, list, json_incref(job->certificate));
    cr_trust_export_summary(job);
}

static void add_to_last(struct cr_trust_job *job, const char *name, const uint8_t *bytes,
                        size_t count)
{
    const json_t *list = list_of(job, "certificates");
    json_t *last = json_array_get(list, json_array_size(list) - 1);
    if (last) cr_trust_set(job, last, name, cr_json_hex(bytes, count));
}

void cr_trust_export_summary(struct cr_trust_job *job)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    if (job->summary.index != job->chain.began.index) return;
    cr_summary_encode(&job->summary, bytes);
    add_to_last(job, "summary", bytes, sizeof bytes);
}

void cr_trust_export_kept(struct cr_trust_job *job, const struct cr_hash *digest)
{
    add_to_last(job, "previous_digest", digest->bytes, CR_HASH_BYTES);
}

void cr_trust_export_key(struct cr_trust_job *job, const struct cr_endorsement *e)
{
    json_t *list = list_of(job, "cosigners");
    if (list) cr_trust_append(job, list, cr_endorsement_json(e));
}
