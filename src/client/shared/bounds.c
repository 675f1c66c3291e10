/* SPDX-License-Identifier: Apache-2.0 */
#include "client/shared/bounds.h"

#include <string.h>

#include "client/read.h"

enum {
    RETRY_US = 250 * 1000,
    STATUS_AGE_US_MAX = 1000 * 1000,
    QUOTA_AGE_US_MAX = 60 * 1000 * 1000,
    COMMIT_US_LEAST = 500, /* the shortest round delay */
};

static enum cr_err read_terms(struct cr_shared_bounds *bounds, struct cr_client_chain *chain)
{
    const struct cr_call *call = bounds->status_read;
    if (call->err != CR_OK)
        return cr_client_fail(bounds->why, call->err, "%s", cr_call_error(call));
    json_t *status = cr_call_parse(&call->reply);
    const bool is_read = call->reply.status == 200 && cr_client_chain_read(status, chain);
    json_decref(status);
    if (!is_read)
        return cr_client_fail(bounds->why, CR_ERR_UNAVAILABLE,
                              "no node says which chain it serves");
    return cr_terms_of_chain(call->client, chain, &bounds->terms, bounds->why);
}

static void take_status(struct cr_shared_bounds *bounds, uint64_t now_us)
{
    struct cr_client_chain chain = {0};
    bounds->err = read_terms(bounds, &chain);
    bounds->status_due_us = now_us + RETRY_US;
    if (bounds->err == CR_OK) {
        /* On the fastest chain, a transaction still gets half of its life. */
        const uint64_t life_us = cr_client_fit_ttl(&chain, CR_TTL_PRESET) * COMMIT_US_LEAST;
        bounds->status_due_us = now_us + cr_min(life_us / 2, STATUS_AGE_US_MAX);
        if (!bounds->status_read->warning[0]) bounds->commit_index = chain.commit_index;
    }
    cr_shared_bounds_pause(bounds);
}

/* A receipt does not name an account's organisation, so this read asks for no proof. */
static void read_quota(struct cr_shared_bounds *bounds, bool of_organisation,
                       const struct cr_hash *id)
{
    char hex[2 * CR_HASH_BYTES + 1], path[32 + sizeof hex];
    cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    (void)snprintf(path, sizeof path, "/v1/%s/%s", of_organisation ? "organisations" : "accounts",
                   hex);
    bounds->reads_organisation = of_organisation;
    bounds->quota_read = cr_call_add_part(
        bounds->whole, cr_ask_nodes(bounds->whole->client, CR_GET(path, .may_be_old = true)));
}

static void take_quota(struct cr_shared_bounds *bounds, uint64_t now_us)
{
    const int status = bounds->quota_read->err == CR_OK ? bounds->quota_read->reply.status : 0;
    json_t *answer = cr_call_parse(&bounds->quota_read->reply);
    cr_call_free(bounds->quota_read);
    bounds->quota_read = NULL;
    if (status != 200 && status != 404) {
        bounds->quota_due_us = now_us + RETRY_US;
    } else if (bounds->reads_organisation) {
        /* A quota of 0 suspends transactions of any size. */
        const uint64_t bytes = cr_client_number(json_object_get(answer, "quota"), "bytes");
        bounds->quota_bytes = bytes > 0 ? bytes : UINT64_MAX;
        bounds->quota_due_us = now_us + QUOTA_AGE_US_MAX;
    } else {
        const char *hex = cr_client_text(answer, "organisation");
        struct cr_hash id;
        const bool is_enrolled = cr_hex_decode(hex, strlen(hex), id.bytes, CR_HASH_BYTES) == CR_OK;
        read_quota(bounds, true, is_enrolled ? &id : &bounds->account);
    }
    json_decref(answer);
}

enum cr_err cr_shared_bounds_update(struct cr_shared_bounds *bounds)
{
    struct cr_client *client = bounds->whole->client;
    const uint64_t now_us = client->pool.loop.now_us;
    if (bounds->quota_read && bounds->quota_read->is_done) take_quota(bounds, now_us);
    if (!bounds->quota_read && now_us >= bounds->quota_due_us)
        read_quota(bounds, false, &bounds->account);
    if (bounds->status_read && bounds->status_read->is_done) take_status(bounds, now_us);
    if (!bounds->status_read && now_us >= bounds->status_due_us) {
        bounds->status_read = cr_call_add_part(bounds->whole, cr_ask(client, &cr_status_question));
        if (!bounds->status_read) {
            bounds->err = cr_client_fail(bounds->why, CR_ERR_FULL, "out of memory");
            bounds->status_due_us = now_us + RETRY_US;
        }
    }
    const bool awaits_quota = bounds->quota_read && bounds->quota_due_us == 0;
    return bounds->status_read || awaits_quota ? CR_ERR_BUSY : bounds->err;
}

void cr_shared_bounds_pause(struct cr_shared_bounds *bounds)
{
    cr_call_free(bounds->status_read);
    bounds->status_read = NULL;
}

void cr_shared_bounds_deinit(struct cr_shared_bounds *bounds)
{
    cr_call_free(bounds->status_read);
    cr_call_free(bounds->quota_read);
}
