/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/quota.h"

#include <string.h>

#include "client/read.h"
#include "json/op.h"

enum { RENEWAL_US = 10 * 1000 * 1000, RETRY_US = 250 * 1000 };

const char cr_quota_exceeded[] =
    "this write is larger than the whole quota of the account, so ask the registrar to raise "
    "the quota";

/* A receipt does not name an account's organisation, so this asks for no proof. */
static void ask_about(struct cr_quota_watch *quota, const struct cr_hash *id, bool is_organisation)
{
    char hex[2 * CR_HASH_BYTES + 1], path[32 + sizeof hex];
    cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    (void)snprintf(path, sizeof path, "/v1/%s/%s", is_organisation ? "organisations" : "accounts",
                   hex);
    quota->asks_organisation = is_organisation;
    quota->call = cr_ask_nodes(quota->client, CR_GET(path, .may_be_old = true));
}

bool cr_quota_watch_update(struct cr_quota_watch *quota)
{
    const uint64_t now_us = quota->client->pool.loop.now_us;
    if (!quota->call && now_us >= quota->due_us) ask_about(quota, &quota->account, false);
    return !quota->call || now_us < quota->due_us + RENEWAL_US;
}

void cr_quota_watch_note_refusal(struct cr_quota_watch *quota, const char *label)
{
    quota->due_us = 0; /* it may be the cause */
    quota->is_enforced |= strcmp(label, "above-quota") == 0;
}

void cr_quota_watch_take_answer(struct cr_quota_watch *quota)
{
    const uint64_t now_us = quota->client->pool.loop.now_us;
    const int status = cr_call_status(quota->call);
    json_t *answer = cr_call_parse(&quota->call->reply);
    cr_call_free(quota->call);
    quota->call = NULL;
    if (status != 200 && status != 404) {
        quota->due_us = now_us + RETRY_US;
    } else if (quota->asks_organisation) {
        /* A quota of 0 suspends transactions of any size. */
        const uint64_t bytes = cr_client_number(json_object_get(answer, "quota"), "bytes");
        quota->bytes = bytes > 0 ? bytes : UINT64_MAX;
        quota->due_us = now_us + RENEWAL_US;
    } else {
        struct cr_hash id;
        const bool is_enrolled =
            cr_json_read_hex(json_object_get(answer, "organisation"), id.bytes, sizeof id);
        ask_about(quota, is_enrolled ? &id : &quota->account, true);
    }
    json_decref(answer);
}
