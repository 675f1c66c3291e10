/* SPDX-License-Identifier: Apache-2.0 */
/* keys.c: adds the cosigner keys of its validators to a trust file. */
#include <inttypes.h>

#include "client/trust/job.h"
#include "receipt/endorsed.h"

static bool has_item(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), item)) return true;
    return false;
}

/* A faulty validator may have shown each node another key, and a node keeps one for each peer.
 * `served` counts the keys of each signer that this node has sent. False: a length is wrong. */
static bool add_key(struct cr_trust_job *job, const json_t *json, json_t *served)
{
    struct cr_endorsement e;
    char ending[CR_SIGNER_BYTES];
    const char *signer;
    if (!cr_endorsement_read(json, &e)) return false;
    if (!cr_endorsement_is_valid(&e, &job->order->genesis->id)) return true;
    const struct cr_public_key endorser = cr_public_key_of(CR_ALG_MLDSA65, e.consensus_key);
    json_t *all = json_object_get(job->file, "keys");
    json_t *key = cr_json_hex(e.key, sizeof e.key), *keys;
    cr_trust_name_signer("", &endorser, cr_client_number(json, "era"), ending);
    json_object_foreach(all, signer, keys)
    {
        const uint64_t count = cr_client_number(served, signer);
        if (strcmp(strchrnul(signer, '/'), ending) != 0 ||
            count == job->chain.committee.validators_count)
            continue;
        cr_trust_set(job, served, signer, cr_json_number(count + 1));
        if (job->order->endorsements)
            cr_trust_append(job, job->order->endorsements, cr_endorsement_json(&e));
        if (has_item(keys, key)) continue;
        cr_trust_append(job, keys, json_incref(key));
        cr_trust_export_key(job, &e);
    }
    json_decref(key);
    return true;
}

/* Sets *from to the beginning of the next page, or to 0 after the last. */
static enum cr_err add_page(struct cr_trust_job *job, uint32_t node, json_t *served, uint64_t *from)
{
    char path[48];
    json_t *page;
    (void)snprintf(path, sizeof path, "/v1/cosigners?from=%" PRIu64, *from);
    const enum cr_err err = cr_trust_get(job, node, path, &page);
    if (err != CR_OK) return err;
    const json_t *list = json_object_get(page, "cosigners"), *next = json_object_get(page, "next");
    bool is_whole = !next || json_integer_value(next) > 0;
    for (size_t i = 0; is_whole && i < json_array_size(list); i++)
        is_whole = add_key(job, json_array_get(list, i), served);
    *from = cr_client_number(page, "next");
    json_decref(page);
    return is_whole ? CR_OK : cr_trust_skip_malformed(job, node, path);
}

/* A node that has just started gets the keys with its first tree head. A stalled chain signs none,
 * so this request may fail; a note then names each key that is missing. */
static void request_tree_head(struct cr_trust_job *job, const struct cr_trust_node *node)
{
    static const char path[] = "/tlog/checkpoint";
    struct cr_read read;
    if (node->failure != CR_OK) return;
    cr_trust_report(job, CR_TRUST_REQUEST, "%s", path);
    (void)!cr_read(
        job->client,
        CR_GET_FROM(node->index, path, .is_raw = true, .timeout_ms = job->patience_ms / 2), &read);
    cr_read_free(&read);
}

/* The number of pages is bounded, because a faulty node could name a next one for ever. */
enum cr_err cr_trust_add_keys(struct cr_trust_job *job, uint32_t node)
{
    size_t pages_left = CR_VALIDATORS_MAX + json_object_size(json_object_get(job->file, "keys"));
    json_t *served = json_object();
    enum cr_err err;
    uint64_t from = 0;
    request_tree_head(job, &job->nodes[node]);
    do {
        err = add_page(job, node, served, &from);
    } while (err == CR_OK && from > 0 && --pages_left > 0);
    json_decref(served);
    if (pages_left == 0) {
        cr_trust_report(job, CR_TRUST_WARNING, "%s lists too many keys; the rest is left out",
                        job->nodes[node].url);
    }
    /* A chain without receipts has a context, too. */
    return job->is_of_context && err == CR_ERR_NOT_FOUND ? CR_OK : err;
}
