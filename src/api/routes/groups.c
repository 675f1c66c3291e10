/* SPDX-License-Identifier: Apache-2.0 */
#include "api/routes/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ledger/governance/approvals.h"
#include "json/op.h"

enum { PAGE_MAX = 100 }; /* proposals: each may have 8 KiB of operations and 128 approvals */

/* ---- groups ---- */

static json_t *member_json(const struct cr_state *state, const struct cr_member *member)
{
    struct cr_account account;
    const bool is_group =
        cr_ledger_find_account(state, &member->account, &account) && account.key.alg == 0;
    return json_pack("{s:o, s:I, s:b}", "account", cr_json_id(&member->account), "weight",
                     (json_int_t)member->weight, "is_group", is_group);
}

void cr_json_add_group(const struct cr_view *view, const struct cr_hash *id, json_t *account)
{
    const uint64_t commits = cr_setting_get(&view->settings, cr_setting_named("proposal_ttl_max"));
    struct cr_group group;
    if (!cr_groups_find(&view->context, id, &group)) return;
    json_t *members = json_array();
    for (uint32_t i = 0; i < group.count; i++)
        json_array_append_new(members, member_json(view->context.state, &group.members[i]));
    json_object_set_new(account, "threshold", json_integer((json_int_t)group.threshold));
    json_object_set_new(account, "members", members);
    json_object_set_new(account, "proposal_ttl_max", json_integer((json_int_t)commits));
    if (!cr_settings_are_draft(&view->settings))
        json_object_set_new(account, "proposal_ttl_ms",
                            json_integer((json_int_t)view->settings.proposal_ttl_ms));
}

/* ---- proposals ---- */

static json_t *approvals_json(struct cr_request *request, const struct cr_group_proposal *proposal)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < proposal->approvals_count; i++) {
        const struct cr_approval *approval = &proposal->approvals[i];
        json_array_append_new(
            list, json_pack("{s:o, s:I, s:o*}", "account", cr_json_id(&approval->account),
                            "commit_index", (json_int_t)approval->commit_index, "timestamp_ms",
                            cr_commit_time_json(request, approval->commit_index)));
    }
    return list;
}

/* Weight and threshold follow the present members, so a proposal that has ended has neither. */
static json_t *progress_json(struct cr_request *request, const struct cr_view *view,
                             const struct cr_group_proposal *proposal)
{
    const struct cr_context *context = &view->context;
    const enum cr_proposal_state state = cr_proposal_state_of(context, proposal);
    const char *failure =
        proposal->last_result != CR_RESULT_OK ? cr_result_label(proposal->last_result) : NULL;
    struct cr_group group;
    if (state == CR_PROPOSAL_EXECUTED) {
        return json_pack("{s:s, s:I, s:o*, s:I, s:s}", "state", "executed", "commit_index",
                         (json_int_t)proposal->executed_at, "timestamp_ms",
                         cr_commit_time_json(request, proposal->executed_at), "position",
                         (json_int_t)proposal->position, "last_result", "ok");
    }
    if (state == CR_PROPOSAL_FAILED)
        return json_pack("{s:s, s:s}", "state", "failed", "last_result", failure);
    if (!cr_groups_find(context, &proposal->group, &group)) return NULL;
    const uint64_t expires_ms = cr_view_unix_ms(view, cr_proposal_expiry(context, proposal));
    return json_pack(
        "{s:s, s:I, s:I, s:s?, s:o*}", "state", state == CR_PROPOSAL_OPEN ? "open" : "expired",
        "weight", (json_int_t)cr_approvals_weight(proposal, &group), "threshold",
        (json_int_t)group.threshold, "last_result", failure, "expires_ms",
        cr_settings_are_draft(&view->settings) ? NULL : json_integer((json_int_t)expires_ms));
}

/* NULL: out of memory, or the state is damaged. */
static json_t *proposal_json(struct cr_request *request, const struct cr_view *view,
                             const struct cr_group_proposal *proposal, bool with_bytes)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_tx tx;
    if (!cr_proposals_find_tx(view->context.state, &proposal->id, bytes, &tx)) return NULL;
    json_t *json =
        json_pack("{s:o, s:o, s:o, s:s, s:o, s:o, s:I}", "id", cr_json_id(&proposal->id), "group",
                  cr_json_id(&proposal->group), "proposer", cr_json_id(&proposal->proposer), "mode",
                  (tx.flags & CR_TX_INDEPENDENT) != 0 ? "independent" : "atomic", "operations",
                  cr_json_operations_opened(&tx), "approvals", approvals_json(request, proposal),
                  "valid_until_commit", (json_int_t)proposal->valid_until_commit);
    if (with_bytes) json_object_set_new(json, "transaction", cr_json_hex(bytes, tx.bytes_count));
    if (json_object_update_new(json, progress_json(request, view, proposal)) == 0) return json;
    json_decref(json);
    return NULL;
}

static enum cr_served answer_read(struct cr_request *request, json_t *json)
{
    if (cr_read_end(request) && json != NULL) return cr_answer_json(request, CR_HTTP_OK, json);
    json_decref(json);
    return CR_NOT_SERVED;
}

enum cr_served cr_serve_proposal(struct cr_request *request)
{
    struct cr_group_proposal proposal;
    struct cr_hash id;
    struct cr_view view;
    if (!cr_param_id(request, "/v1/proposals/", &id))
        return cr_answer_malformed(request, "a proposal id is 64 hexadecimal digits");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    if (cr_read_view(request, &view) && cr_proposals_find(view.context.state, &id, &proposal))
        return answer_read(request, proposal_json(request, &view, &proposal, true));
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    return cr_answer_missing(request, "no-such-proposal",
                             "there is no such proposal; it may have expired or been withdrawn");
}

/* The open proposals in the slots below `cursor`, downwards. */
static json_t *page_json(struct cr_request *request, const struct cr_view *view, uint64_t cursor,
                         uint64_t limit)
{
    const uint64_t count = cr_proposals_count_open(view->context.state);
    uint64_t slot = cr_min(cursor, count);
    json_t *list = json_array();
    while (slot > 0 && json_array_size(list) < limit) {
        struct cr_group_proposal proposal;
        if (cr_proposals_find_open(view->context.state, --slot, &proposal) &&
            json_array_append_new(list, proposal_json(request, view, &proposal, false)) == 0)
            continue;
        json_decref(list);
        return NULL;
    }
    char next[24];
    (void)snprintf(next, sizeof next, "%" PRIu64, slot);
    return json_pack("{s:I, s:o, s:s*}", "open", (json_int_t)count, "proposals", list, "next",
                     slot > 0 ? next : NULL);
}

static bool is_open_or_absent(const struct cr_param *state)
{
    return state->text == NULL || (state->count == 4 && memcmp(state->text, "open", 4) == 0);
}

enum cr_served cr_serve_proposals(struct cr_request *request)
{
    struct cr_param params[] = {{.name = "state"}, {.name = "limit"}, {.name = "cursor"}};
    uint64_t limit, cursor = INT64_MAX;
    struct cr_view view;
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !is_open_or_absent(&params[0]) || !cr_param_limit(&params[1], &limit) ||
        (params[2].text != NULL &&
         !cr_param_number(params[2].text, params[2].count, INT64_MAX, &cursor))) {
        return cr_answer_malformed(request,
                                   "the parameters are 'state', which is 'open', 'limit', from 1 "
                                   "to 1000, and 'cursor', which is the 'next' of an answer");
    }
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    return answer_read(request, cr_read_view(request, &view)
                                    ? page_json(request, &view, cursor, cr_min(limit, PAGE_MAX))
                                    : NULL);
}
