/* SPDX-License-Identifier: Apache-2.0 */
#include "api/accounts.h"

#include <string.h>

#include "api/groups.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/prefixes.h"

/* NULL for zeros: json_pack leaves such a member out. */
static json_t *id_json(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? NULL : cr_json_hex(id->bytes, CR_HASH_BYTES);
}

/* ---- GET /v1/accounts/{id} ---- */

static json_t *change_json(const struct cr_key_change *change)
{
    const struct cr_public_key *key = &change->key;
    if (change->from_epoch == 0) return NULL;
    return json_pack("{s:I, s:b, s:s*, s:o*, s:o*}", "from_epoch", (json_int_t)change->from_epoch,
                     "by_guardian", change->by_guardian, "algorithm", cr_alg_name(key->alg), "key",
                     key->alg != 0 ? cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg)) : NULL,
                     "recovery", id_json(&change->recovery));
}

/* What KEY and ENROL have stored about an account. */
static void add_keys(struct cr_request *request, const struct cr_hash *id, json_t *json)
{
    const struct cr_state *state = cr_state_reader_state(request->api->reader);
    const struct cr_hash organisation = cr_organisations_of(state, id);
    struct cr_account_keys keys;
    cr_account_keys_get(state, id, &keys);
    json_object_update_new(
        json, json_pack("{s:o*, s:o*, s:o*, s:o*}", "organisation", id_json(&organisation),
                        "recovery", id_json(&keys.recovery), "locked",
                        keys.is_locked ? json_true() : NULL, "change", change_json(&keys.change)));
}

/* A group has no key. */
static json_t *account_json(const struct cr_hash *id, const struct cr_account *account)
{
    const struct cr_public_key *key = &account->key;
    return json_pack("{s:o, s:s*, s:o*, s:I, s:I}", "id", cr_json_hex(id->bytes, CR_HASH_BYTES),
                     "algorithm", cr_alg_name(key->alg), "key",
                     key->alg != 0 ? cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg)) : NULL,
                     "balance", (json_int_t)account->balance, "registered_at",
                     (json_int_t)account->registered_at);
}

enum MHD_Result cr_serve_account(struct cr_request *request)
{
    struct cr_hash id;
    struct cr_account account;
    if (!cr_param_id(request, "/v1/accounts/", &id))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_read_begin(request)) return MHD_NO;
    const bool found =
        cr_ledger_find_account(cr_state_reader_state(request->api->reader), &id, &account);
    json_t *json = found ? account_json(&id, &account) : NULL;
    if (found && account.key.alg == 0) cr_json_add_group(request, &id, json);
    if (found) add_keys(request, &id, json);
    if (!cr_read_end(request)) {
        json_decref(json);
        return MHD_NO;
    }
    if (found) return cr_answer_json(request, MHD_HTTP_OK, json);
    return cr_answer_missing(request, "unknown-account",
                             "no such account is registered; a register operation makes it known");
}

/* ---- GET /v1/organisations/{id} ---- */

static json_t *amounts_json(uint64_t transactions, uint64_t bytes, uint64_t accounts)
{
    return json_pack("{s:I, s:I, s:I}", "transactions", (json_int_t)transactions, "bytes",
                     (json_int_t)bytes, "accounts", (json_int_t)accounts);
}

/* Shows the window of the next commit. */
static json_t *organisation_json(const struct cr_hash *id,
                                 const struct cr_organisation *organisation, uint64_t index,
                                 uint64_t window)
{
    const struct cr_quota *quota = &organisation->quota;
    const struct cr_usage usage = cr_usage_at(&organisation->usage, index + 1, window);
    return json_pack(
        "{s:o, s:o, s:o, s:{s:I, s:I}, s:I}", "id", cr_json_hex(id->bytes, CR_HASH_BYTES), "quota",
        amounts_json(quota->transactions, quota->bytes, quota->accounts), "used",
        amounts_json(usage.transactions, usage.bytes, organisation->enrolled), "window",
        "first_commit", (json_int_t)usage.since_commit, "last_commit",
        (json_int_t)(usage.since_commit + window - 1), "commit_index", (json_int_t)index);
}

enum MHD_Result cr_serve_organisation(struct cr_request *request)
{
    struct cr_organisation organisation;
    struct cr_ledger_head head;
    struct cr_hash id;
    if (!cr_param_id(request, "/v1/organisations/", &id))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_read_begin(request)) return MHD_NO;
    const struct cr_state *state = cr_state_reader_state(request->api->reader);
    const bool found = cr_state_reader_head(request->api->reader, &head) &&
                       cr_organisations_find(state, &id, &organisation);
    const uint64_t window =
        cr_settings_running(request->api->config.backend.genesis, state).quota_window;
    if (!cr_read_end(request)) return MHD_NO;
    if (!found)
        return cr_answer_missing(request, "no-such-organisation",
                                 "the registrar has given this account no quota");
    return cr_answer_json(request, MHD_HTTP_OK,
                          organisation_json(&id, &organisation, head.index, window));
}

/* ---- GET /v1/prefixes/{prefix} ---- */

enum MHD_Result cr_serve_prefix(struct cr_request *request)
{
    const size_t at = strlen("/v1/prefixes/"), key_bytes = request->path_count - at;
    const uint8_t *key = (const uint8_t *)request->path + at;
    struct cr_hash owner;
    if (key_bytes == 0 || key_bytes > CR_STATE_KEY_BYTES_MAX)
        return cr_answer_malformed(request, "a prefix has 1 to 256 bytes, percent-encoded");
    if (!cr_read_begin(request)) return MHD_NO;
    const struct cr_context context = {.state = cr_state_reader_state(request->api->reader)};
    const uint32_t count = cr_prefixes_find(&context, key, (uint32_t)key_bytes, &owner);
    if (!cr_read_end(request)) return MHD_NO;
    if (count == 0)
        return cr_answer_missing(request, "no-such-prefix", "it begins with no reserved prefix");
    return cr_answer_json(request, MHD_HTTP_OK,
                          json_pack("{s:o, s:o}", "prefix", cr_json_bytes(key, count), "owner",
                                    cr_json_hex(owner.bytes, CR_HASH_BYTES)));
}
