/* SPDX-License-Identifier: Apache-2.0 */
/* proof.c: records with the proof that they are in the state, or that there are none. */
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "ledger/authorship.h"
#include "ledger/summary.h"

enum {
    KEYS_MAX = 64,
    WITNESS_BYTES_MAX = CR_HASH_BYTES + 2 + CR_STATE_PROOF_BYTES_MAX + 2 + CR_ENTRY_BYTES_MAX,
};

enum form { SINGLE, LIST, LIST_WITH_WITNESSES };

/* The entries that show where records come from (docs/spec/link.md#writers). */
struct witnesses {
    struct cr_state_reader *reader;
    struct cr_hash listed[KEYS_MAX * CR_AUTHORSHIP_READS_MAX]; /* in the whole answer */
    uint32_t listed_count;
    struct cr_writer out; /* those that are new with one record */
    uint8_t bytes[CR_AUTHORSHIP_READS_MAX * WITNESS_BYTES_MAX];
};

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

static json_t *commit_json(const struct cr_request *request, const struct proven *proven)
{
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    const struct cr_hash effects = cr_summary_digest(&proven->summary);
    uint8_t summary[CR_SUMMARY_BYTES];
    cr_summary_encode(&proven->summary, summary);
    return json_pack("{s:o, s:I, s:o, s:o}", "genesis_id", cr_json_id(&genesis->id), "commit_index",
                     (json_int_t)proven->summary.index, "effects_digest", cr_json_id(&effects),
                     "summary", cr_json_hex(summary, sizeof summary));
}

static json_t *proof_json(const struct proven *proven, struct cr_state_value key)
{
    const struct cr_state_value *entry = &proven->entry;
    return json_pack("{s:o, s:o, s:o}", "key", cr_json_bytes(key.bytes, key.count), "entry",
                     proven->has_entry ? cr_json_hex(entry->bytes, entry->count) : json_null(),
                     "proof", cr_json_hex(proven->proof, proven->proof_bytes));
}

static bool get_witness(void *context, const struct cr_hash *key, struct cr_state_value *entry)
{
    struct witnesses *witnesses = context;
    struct cr_writer *out = &witnesses->out;
    const struct cr_state *state = cr_state_reader_state(witnesses->reader);
    const bool exists = state->get(state->context, key, entry);
    for (uint32_t i = 0; i < witnesses->listed_count; i++)
        if (cr_hash_equal(&witnesses->listed[i], key)) return exists;
    CR_ASSERT(witnesses->listed_count < CR_COUNT_OF(witnesses->listed));
    witnesses->listed[witnesses->listed_count++] = *key;

    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    const size_t proof_bytes = cr_state_reader_prove(witnesses->reader, key, proof);
    cr_write_hash(out, key);
    cr_write_le(out, proof_bytes, 2);
    cr_write_bytes(out, proof, proof_bytes);
    cr_write_le(out, exists ? entry->count : 0, 2);
    if (exists) cr_write_bytes(out, entry->bytes, entry->count);
    return exists;
}

static json_t *witnesses_json(struct witnesses *witnesses, const struct proven *proven,
                              struct cr_state_value key)
{
    const struct cr_state state = {.context = witnesses, .get = get_witness};
    uint8_t entry[CR_ENTRY_BYTES_MAX]; /* the next read replaces the reader's copy */
    struct cr_entry_record record;
    const size_t count = proven->has_entry ? cr_min(proven->entry.count, sizeof entry) : 0;
    if (count > 0) memcpy(entry, proven->entry.bytes, count);
    const bool exists = count > 0 && cr_entry_decode_record(entry, count, &record) == CR_OK;
    witnesses->out = cr_writer_of(witnesses->bytes, sizeof witnesses->bytes);
    (void)cr_authorship_find(&state, key, exists ? &record : NULL, false);
    return cr_json_hex(witnesses->bytes, witnesses->out.position);
}

/* All in one snapshot. The members of a SINGLE proof join those of the commit. */
static enum cr_served serve(struct cr_request *request, const struct cr_state_value *names,
                            uint32_t count, enum form form)
{
    struct proven *proven = calloc(1, sizeof *proven);
    struct witnesses *witnesses = form == LIST_WITH_WITNESSES ? calloc(1, sizeof *witnesses) : NULL;
    if (!proven || (form == LIST_WITH_WITNESSES && !witnesses) || !cr_read_begin(request)) {
        free(witnesses);
        free(proven);
        return CR_NOT_SERVED;
    }
    if (witnesses) witnesses->reader = request->reader;
    json_t *list = json_array();
    bool is_provable = true;
    for (uint32_t i = 0; i < count && is_provable; i++) {
        const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, names[i].bytes, names[i].count);
        is_provable = prove(request->reader, &key, proven);
        if (proven->proof_bytes == 0) continue;
        json_t *item = proof_json(proven, names[i]);
        if (witnesses)
            json_object_set_new(item, "witnesses", witnesses_json(witnesses, proven, names[i]));
        json_array_append_new(list, item);
    }
    json_t *json = json_array_size(list) == count ? commit_json(request, proven) : NULL;
    if (form != SINGLE)
        json_object_set(json, "proofs", list);
    else
        json_object_update(json, json_array_get(list, 0));
    json_decref(list);
    free(witnesses);
    free(proven);
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (is_provable) return cr_answer_json(request, CR_HTTP_OK, json);
    return refuse(request, CR_HTTP_NOT_FOUND, "no-proof",
                  "the newest commit has the rules of protocol 1, whose digests prove no single "
                  "record");
}

enum cr_served cr_serve_proof(struct cr_request *request)
{
    struct cr_state_value name;
    if (!cr_param_key(request, "/v1/proofs/", &name))
        return refuse(request, CR_HTTP_BAD_REQUEST, "malformed", CR_KEY_FORM);
    return serve(request, &name, 1, SINGLE);
}

enum cr_served cr_serve_proofs(struct cr_request *request)
{
    struct cr_param params[] = {{.name = "keys"}, {.name = "witnesses"}};
    struct cr_state_value names[KEYS_MAX];
    uint8_t bytes[KEYS_MAX][CR_STATE_KEY_BYTES_MAX];
    uint32_t count = 0;
    uint64_t has_witnesses = 0;
    bool is_read = cr_request_params(request, params, CR_COUNT_OF(params));
    const struct cr_param keys = params[0], witnesses = params[1];
    is_read = is_read && keys.text != NULL &&
              (witnesses.text == NULL ||
               cr_param_number(witnesses.text, witnesses.count, 1, &has_witnesses));
    for (size_t at = 0; is_read && at <= keys.count; count++) {
        const char *text = keys.text + at, *comma = memchr(text, ',', keys.count - at);
        const size_t digits = comma != NULL ? (size_t)(comma - text) : keys.count - at;
        is_read = count < KEYS_MAX && digits > 0 && digits / 2 <= sizeof bytes[0] &&
                  cr_hex_decode(text, digits, bytes[count], digits / 2) == CR_OK;
        if (is_read) names[count] = (struct cr_state_value){bytes[count], (uint32_t)digits / 2};
        at += digits + 1;
    }
    if (is_read) return serve(request, names, count, has_witnesses ? LIST_WITH_WITNESSES : LIST);
    return refuse(request, CR_HTTP_BAD_REQUEST, "malformed",
                  "the parameters are 'keys': 1 to 64 keys in hexadecimal, with commas; and "
                  "'witnesses': 0 or 1");
}
