/* SPDX-License-Identifier: Apache-2.0 */
/* proof.c: a record with the proof that it is in the state, or that there is none. */
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "ledger/entry.h"
#include "ledger/summary.h"

struct proven {
    struct cr_summary summary;
    size_t proof_bytes; /* 0: there is no proof */
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    bool has_entry;
    struct cr_state_value entry; /* points into the reader */
};

static enum cr_served refuse(struct cr_request *request, unsigned status, const char *label,
                             const char *why)
{
    const struct cr_problem problem = {
        .status = status, .label = label, .title = "There is no proof", .outcome = "definite"};
    return cr_answer_problem(request, &problem, "%s", why);
}

/* False: the newest commit has the rules of protocol 1. */
static bool prove(struct cr_state_reader *reader, const struct cr_hash *key, struct proven *out)
{
    const struct cr_state *state = cr_state_reader_state(reader);
    struct cr_ledger_head head;
    if (!cr_state_reader_head(reader, &head) || !cr_summary_of(&head, &out->summary)) return false;
    out->has_entry = state->get(state->context, key, &out->entry);
    out->proof_bytes = cr_state_reader_prove(reader, key, out->proof);
    return true;
}

static json_t *proven_json(const struct cr_request *request, const struct proven *proven,
                           const uint8_t *key, size_t key_bytes)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    const struct cr_hash effects = cr_summary_digest(&proven->summary);
    uint8_t summary[CR_SUMMARY_BYTES];
    cr_summary_encode(&proven->summary, summary);
    return json_pack("{s:o, s:I, s:o, s:o, s:o, s:o, s:o}", "genesis_id", cr_json_id(&genesis->id),
                     "commit_index", (json_int_t)proven->summary.index, "effects_digest",
                     cr_json_id(&effects), "entry",
                     proven->has_entry ? cr_json_hex(proven->entry.bytes, proven->entry.count)
                                       : json_null(),
                     "proof", cr_json_hex(proven->proof, proven->proof_bytes), "summary",
                     cr_json_hex(summary, sizeof summary), "key", cr_json_bytes(key, key_bytes));
}

enum cr_served cr_serve_proof(struct cr_request *request)
{
    struct cr_state_value name;
    if (!cr_param_key(request, "/v1/proofs/", &name))
        return refuse(request, CR_HTTP_BAD_REQUEST, "malformed", CR_KEY_FORM);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, name.bytes, name.count);
    struct proven *proven = calloc(1, sizeof *proven);
    if (!proven || !cr_read_begin(request)) {
        free(proven);
        return CR_NOT_SERVED;
    }
    const bool is_provable = prove(request->reader, &key, proven);
    json_t *json =
        proven->proof_bytes > 0 ? proven_json(request, proven, name.bytes, name.count) : NULL;
    const bool good = cr_read_end(request);
    free(proven);
    if (!good) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (is_provable) return cr_answer_json(request, CR_HTTP_OK, json);
    return refuse(request, CR_HTTP_NOT_FOUND, "no-proof",
                  "the newest commit has the rules of protocol 1, whose digests prove no single "
                  "record");
}
