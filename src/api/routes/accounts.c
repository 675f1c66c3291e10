/* SPDX-License-Identifier: Apache-2.0 */
#include "api/routes/accounts.h"

#include <string.h>

#include "api/routes/groups.h"
#include "ledger/contracts/contract.h"
#include "ledger/governance/account_keys.h"
#include "ledger/governance/organisations.h"
#include "ledger/governance/prefixes.h"

/* NULL for zeros: json_pack leaves such a member out. */
static json_t *id_json(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? NULL : cr_json_id(id);
}

/* ---- GET /v1/accounts/{id} ---- */

/* NULL for 0, too. */
static json_t *time_json(const struct cr_view *view, uint64_t ledger_ms)
{
    return ledger_ms == 0 ? NULL : json_integer((json_int_t)cr_view_unix_ms(view, ledger_ms));
}

static json_t *change_json(const struct cr_view *view, const struct cr_key_change *change)
{
    const struct cr_public_key *key = &change->key;
    if (change->from_epoch == 0) return NULL;
    return json_pack(
        "{s:I, s:b, s:s*, s:o*, s:o*, s:o*}", "from_epoch", (json_int_t)change->from_epoch,
        "by_guardian", change->by_guardian, "algorithm", cr_alg_name(key->alg), "key",
        key->alg != 0 ? cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg)) : NULL, "recovery",
        id_json(&change->recovery), "recovery_from_ms", time_json(view, change->recovery_ms));
}

/* What KEY, ENROL and LEAVE have stored about an account. A key that is due replaces `key`. */
static json_t *keys_json(const struct cr_view *view, const struct cr_hash *id,
                         struct cr_public_key *key)
{
    const struct cr_context *context = &view->context;
    const struct cr_hash organisation = cr_organisations_of(context->state, id);
    struct cr_account_keys keys;
    cr_account_keys_get(context->state, id, &keys);
    (void)cr_account_keys_advance(&keys, id, view->epoch.number, context->now_ms, key);
    const bool may_recover =
        cr_hash_is_zero(&organisation) || cr_settings_are_draft(&view->settings);
    return json_pack("{s:o*, s:o*, s:o*, s:o*, s:o*}", "organisation", id_json(&organisation),
                     "recovery", may_recover ? id_json(&keys.recovery) : NULL, "locked",
                     keys.is_locked ? json_true() : NULL, "change", change_json(view, &keys.change),
                     "may_leave_from_ms", time_json(view, keys.leave_ms));
}

/* A group has no key. */
static json_t *account_json(const struct cr_hash *id, const struct cr_account *account)
{
    const struct cr_public_key *key = &account->key;
    return json_pack("{s:o, s:s*, s:o*, s:I, s:I}", "id", cr_json_id(id), "algorithm",
                     cr_alg_name(key->alg), "key",
                     key->alg != 0 ? cr_json_hex(key->bytes, cr_alg_key_bytes(key->alg)) : NULL,
                     "balance", (json_int_t)account->balance, "registered_at",
                     (json_int_t)account->registered_at);
}

enum cr_served cr_serve_account(struct cr_request *request)
{
    struct cr_hash id;
    struct cr_account account;
    struct cr_view view;
    if (!cr_param_id(request, "/v1/accounts/", &id))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool found =
        cr_read_view(request, &view) && cr_ledger_find_account(view.context.state, &id, &account);
    json_t *keys = found ? keys_json(&view, &id, &account.key) : NULL;
    json_t *json = found ? account_json(&id, &account) : NULL;
    if (found && cr_contracts_has(view.context.state, &id))
        json_object_set_new(json, "contract", json_true());
    else if (found && account.key.alg == 0)
        cr_json_add_group(&view, &id, json);
    if (found) json_object_update_new(json, keys);
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (found) return cr_answer_json(request, CR_HTTP_OK, json);
    return cr_answer_missing(request, "unknown-account",
                             "no such account is registered; a register operation creates it");
}

/* ---- GET /v1/organisations/{id} ---- */

static json_t *amounts_json(uint64_t transactions, uint64_t bytes, uint64_t accounts)
{
    return json_pack("{s:I, s:I, s:I}", "transactions", (json_int_t)transactions, "bytes",
                     (json_int_t)bytes, "accounts", (json_int_t)accounts);
}

/* In protocol 2 the last commit is an estimate, for a busy chain. */
static json_t *window_json(const struct cr_view *view, const struct cr_usage *usage)
{
    const uint64_t commits = cr_setting_get(&view->settings, cr_setting_named("quota_window"));
    const bool is_timed = usage->since_ms > 0;
    const uint64_t last = cr_max(usage->since_commit + commits - 1, view->context.commit_index);
    return json_pack(
        "{s:I, s:I, s:o*}", "first_commit", (json_int_t)usage->since_commit, "last_commit",
        (json_int_t)last, "ends_ms",
        time_json(view, is_timed ? usage->since_ms + view->settings.quota_window_ms : 0));
}

/* Shows the window of the next commit. */
static json_t *organisation_json(const struct cr_view *view, const struct cr_hash *id,
                                 const struct cr_organisation *organisation)
{
    const struct cr_quota *quota = &organisation->quota;
    const struct cr_usage usage = cr_usage_at(&organisation->usage, &view->context);
    return json_pack("{s:o, s:o, s:o, s:o, s:I}", "id", cr_json_id(id), "quota",
                     amounts_json(quota->transactions, quota->bytes, quota->accounts), "used",
                     amounts_json(usage.transactions, usage.bytes, organisation->enrolled),
                     "window", window_json(view, &usage), "commit_index",
                     (json_int_t)view->context.commit_index - 1);
}

enum cr_served cr_serve_organisation(struct cr_request *request)
{
    struct cr_organisation organisation;
    struct cr_view view;
    struct cr_hash id;
    if (!cr_param_id(request, "/v1/organisations/", &id))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool found = cr_read_view(request, &view) &&
                       cr_organisations_find(view.context.state, &id, &organisation);
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (!found)
        return cr_answer_missing(request, "no-such-organisation",
                                 "the registrar has given this account no quota");
    return cr_answer_json(request, CR_HTTP_OK, organisation_json(&view, &id, &organisation));
}

/* ---- GET /v1/prefixes/{prefix} ---- */

enum cr_served cr_serve_prefix(struct cr_request *request)
{
    struct cr_state_value key;
    struct cr_hash owner;
    if (!cr_param_key(request, "/v1/prefixes/", &key))
        return cr_answer_malformed(request, "a prefix has 1 to 256 bytes, percent-encoded");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const struct cr_context context = {.state = cr_state_reader_state(request->reader)};
    const uint32_t count = cr_prefixes_find(&context, key.bytes, key.count, &owner);
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (count == 0)
        return cr_answer_missing(request, "no-such-prefix", "it begins with no reserved prefix");
    return cr_answer_json(request, CR_HTTP_OK,
                          json_pack("{s:o, s:o}", "prefix", cr_json_bytes(key.bytes, count),
                                    "owner", cr_json_id(&owner)));
}
