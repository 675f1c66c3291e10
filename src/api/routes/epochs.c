/* SPDX-License-Identifier: Apache-2.0 */
/* epochs.c: the certificate of an epoch, with the table of validators that it signs. That is all a
 * client needs to verify the next certificate. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "consensus/committee.h"
#include "ledger/epochs/validators.h"
#include "store/epochs_summaries.h"
#include "wire/features.h"

static enum cr_served missing(struct cr_request *request, const char *what)
{
    return cr_answer_missing(request, "no-such-epoch", what);
}

static bool is_as_in_genesis(const struct cr_genesis *genesis, uint32_t seat,
                             const struct cr_genesis_validator *v)
{
    const struct cr_genesis_validator *first = &genesis->validators[seat];
    return seat < genesis->validators_count && strcmp(v->address, first->address) == 0 &&
           cr_public_key_equal(&v->consensus_key, &first->consensus_key) &&
           cr_public_key_equal(&v->transport_key, &first->transport_key);
}

/* Address and keys are shown unless `genesis` has them; it may be NULL. */
static json_t *seat_json(const struct cr_genesis *genesis, uint32_t seat,
                         const struct cr_genesis_validator *v)
{
    json_t *json = json_pack("{s:i, s:s, s:I}", "seat", (int)seat, "name", v->name, "stake",
                             (json_int_t)v->stake);
    if (!json || (genesis && is_as_in_genesis(genesis, seat, v))) return json;
    json_object_set_new(json, "address", json_string(v->address));
    json_object_set_new(json, "consensus_algorithm",
                        json_string(cr_alg_name(v->consensus_key.alg)));
    json_object_set_new(json, "transport_algorithm",
                        json_string(cr_alg_name(v->transport_key.alg)));
    json_object_set_new(json, "consensus_key",
                        cr_json_hex(v->consensus_key.bytes, CR_MLDSA65_KEY_BYTES));
    json_object_set_new(json, "transport_key",
                        cr_json_hex(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES));
    return json;
}

/* For a client without the genesis. */
static bool is_full(struct cr_request *request)
{
    return cr_request_find(request, CR_PARAMETERS, "full").value != NULL;
}

/* Adds what the table's hash covers: the rules of the epoch, and its validators. */
static bool add_table(struct cr_request *request, uint64_t epoch, json_t *json)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    struct cr_entry_committee committee;
    json_t *table = NULL;
    if (!cr_read_begin(request)) return false;
    const struct cr_state *state = cr_state_reader_state(request->reader);
    if (cr_validators_stakes(genesis, state, epoch, &committee)) table = json_array();
    for (uint32_t seat = 0; table && seat < committee.count; seat++) {
        struct cr_genesis_validator validator;
        if (cr_validators_find(genesis, state, epoch, seat, &validator))
            json_array_append_new(table,
                                  seat_json(is_full(request) ? NULL : genesis, seat, &validator));
    }
    if (!cr_read_end(request) || !table) {
        json_decref(table);
        return false;
    }
    json_object_set_new(json, "validators", table);
    json_object_set_new(json, "protocol", json_integer(committee.protocol));
    if (!cr_protocol_has(committee.protocol, CR_FEATURE_GOVERNANCE)) return true;
    json_object_set_new(json, "settings", cr_json_id(&committee.settings));
    return true;
}

static json_t *votes_json(const struct cr_epoch_cert *cert)
{
    json_t *votes = json_array();
    for (uint32_t i = 0; votes && i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        json_array_append_new(votes, json_pack("{s:i, s:o}", "seat", (int)seat, "signature",
                                               cr_json_hex(signature, CR_MLDSA65_SIG_BYTES)));
    }
    return votes;
}

/* Adds the keys of the signers, and the summary of the closing commit if this node has it. */
static bool add_rest(struct cr_request *request, const struct cr_epoch *epoch, json_t *json)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const json_t *votes = json_object_get(json, "votes");
    uint8_t bytes[CR_SUMMARY_BYTES];
    struct cr_summary summary;
    struct cr_profile signer;
    if (!cr_read_begin(request)) return false;
    for (size_t i = 0; i < json_array_size(votes); i++) {
        json_t *vote = json_array_get(votes, i);
        const uint32_t seat = (uint32_t)json_integer_value(json_object_get(vote, "seat"));
        if (cr_validators_profile(backend->genesis, cr_state_reader_state(request->reader),
                                  epoch->number - 1, seat, &signer))
            json_object_set_new(vote, "consensus_key",
                                cr_json_hex(signer.consensus_key, CR_MLDSA65_KEY_BYTES));
    }
    if (cr_epochs_get_summary(backend->epochs, epoch, &summary) ||
        cr_history_summary(backend->history, request->reader, epoch->index, &summary)) {
        cr_summary_encode(&summary, bytes);
        json_object_set_new(json, "summary", cr_json_hex(bytes, sizeof bytes));
    }
    return cr_read_end(request);
}

static enum cr_served answer(struct cr_request *request, const struct cr_epoch_cert *cert)
{
    const struct cr_epoch *epoch = &cert->epoch;
    const struct cr_hash *genesis_id = &request->api->config.backend.genesis->id;
    const struct cr_hash origin = cr_epoch_origin(genesis_id, epoch);
    json_t *json = json_pack(
        "{s:I, s:o, s:o, s:I, s:o, s:o, s:o}", "epoch", (json_int_t)epoch->number, "origin",
        cr_json_id(&origin), "genesis_id", cr_json_id(genesis_id), "commit_index",
        (json_int_t)epoch->index, "commit_digest", cr_json_id(&epoch->digest), "effects_digest",
        cr_json_id(&epoch->effects_digest), "validators_hash", cr_json_id(&epoch->committee));
    if (!add_table(request, epoch->number, json)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    json_object_set_new(json, "votes", votes_json(cert));
    if (!is_full(request) || add_rest(request, epoch, json))
        return cr_answer_json(request, CR_HTTP_OK, json);
    json_decref(json);
    return CR_NOT_SERVED;
}

/* The newest epoch for which this node has a certificate; 0: none. */
static uint64_t find_latest(struct cr_request *request)
{
    struct cr_ledger_head head;
    if (!cr_read_head(request, &head)) return 0;
    return cr_epochs_latest(request->api->config.backend.epochs, head.epoch.number);
}

/* Within a gap it names the next epoch of that era that has a certificate. */
static enum cr_served answer_absence(struct cr_request *request, uint64_t number)
{
    const uint64_t latest = find_latest(request);
    const uint64_t next = cr_epochs_next(request->api->config.backend.epochs, number);
    const bool is_gap = next > 0 && next <= latest && cr_era_start(next) <= number;
    const bool is_this_era = number >= cr_era_start(latest);
    if (is_this_era && !is_gap) {
        return missing(request, "this node has no certificate of that epoch; one comes within "
                                "seconds after the epoch has begun");
    }
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = "no-such-epoch",
                                       .title = "Not found",
                                       .outcome =
                                           is_this_era ? cr_outcome_of_absence(request) : "unknown",
                                       .extra_name = is_gap ? "next_epoch" : NULL,
                                       .extra_number = next};
    if (is_gap) {
        return cr_answer_problem(request, &problem,
                                 "this node has no certificate of that epoch; its next one is of "
                                 "epoch %" PRIu64,
                                 next);
    }
    return cr_answer_problem(request, &problem,
                             "this node has no certificate of that epoch before a recovery: it "
                             "was abandoned, or is still being fetched");
}

/* "latest", or digits. False: neither. */
static bool take_number(struct cr_request *request, uint64_t *out)
{
    const char *text = request->path + strlen("/v1/epochs/");
    char *end = NULL;
    if (strlen(request->path) != request->path_count) return false;
    if (strcmp(text, "latest") == 0) {
        *out = find_latest(request);
        return true;
    }
    *out = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == 0;
}

enum cr_served cr_serve_epoch(struct cr_request *request)
{
    uint64_t number;
    struct cr_epoch_cert cert;
    if (!take_number(request, &number))
        return missing(request, "an epoch is named by its number, or 'latest'");
    if (number == 0) return missing(request, "the first certificate comes when epoch 1 has ended");
    if (number == CR_GENESIS_EPOCH)
        return missing(request, "the first epoch begins with the genesis: nobody has to prove it");
    uint8_t *bytes = malloc(CR_EPOCH_CERT_BYTES_MAX);
    if (!bytes) return CR_NOT_SERVED;
    struct cr_reader reader =
        cr_reader_of(bytes, cr_epochs_get(request->api->config.backend.epochs, number, bytes));
    const bool found = cr_epoch_cert_read(&reader, &cert) == CR_OK;
    const enum cr_served result = found ? answer(request, &cert) : answer_absence(request, number);
    free(bytes);
    return result;
}
