/* SPDX-License-Identifier: Apache-2.0 */
/* trust_keys.c: adds the cosigner keys of its validators to a trust file. */
#include <inttypes.h>

#include "cli/audit/trust_job.h"

void cr_trust_name_signer(const char *name, const struct cr_public_key *key, uint64_t era,
                          char out[CR_SIGNER_BYTES])
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(cr_public_key_account(key).bytes, CR_HASH_BYTES, id);
    (void)snprintf(out, CR_SIGNER_BYTES, "%s/%s/%" PRIu64, name, id, era);
}

static bool has_item(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), item)) return true;
    return false;
}

/* A faulty validator may have shown each node another key, and a node keeps one for each peer.
 * `served` counts the keys of each signer that this node has sent. */
static void add_key(struct cr_trust_job *job, const json_t *json, json_t *served)
{
    struct cr_endorsement e;
    char ending[CR_SIGNER_BYTES];
    const char *signer;
    cr_store_le(e.era, cr_client_number(json, "era"), sizeof e.era);
    if (!cr_json_read_hex(json_object_get(json, "key"), e.key, sizeof e.key) ||
        !cr_json_read_hex(json_object_get(json, "consensus_key"), e.consensus_key,
                          sizeof e.consensus_key) ||
        !cr_json_read_hex(json_object_get(json, "signature"), e.signature, sizeof e.signature) ||
        !cr_endorsement_is_valid(&e, &job->genesis.id))
        return;
    const struct cr_public_key endorser = cr_public_key_of(CR_ALG_MLDSA65, e.consensus_key);
    json_t *key = cr_json_hex(e.key, sizeof e.key), *keys;
    cr_trust_name_signer("", &endorser, cr_client_number(json, "era"), ending);
    json_object_foreach(job->keys, signer, keys)
    {
        const uint64_t count = cr_client_number(served, signer);
        if (strcmp(strchrnul(signer, '/'), ending) != 0 ||
            count == job->chain.committee.validators_count)
            continue;
        json_object_set_new(served, signer, cr_json_number(count + 1));
        if (!has_item(keys, key)) json_array_append(keys, key);
    }
    json_decref(key);
}

/* A node that has just started gets the keys with its first tree head. The number of pages is
 * bounded, because a faulty node could name a next one for ever. */
int cr_trust_add_keys(struct cr_trust_job *job, uint32_t node)
{
    const size_t pages_max = CR_VALIDATORS_MAX + json_object_size(job->keys);
    json_t *served = json_object(), *page;
    char path[48];
    int code = CR_EXIT_OK;
    uint64_t from = 0;
    (void)cr_trust_get(job, node, "/tlog/checkpoint", &page);
    json_decref(page);
    for (size_t pages = 0; pages == 0 || (from > 0 && pages < pages_max); pages++) {
        (void)snprintf(path, sizeof path, "/v1/cosigners?from=%" PRIu64, from);
        code = cr_trust_get(job, node, path, &page);
        const json_t *list = json_object_get(page, "cosigners");
        for (size_t i = 0; i < json_array_size(list); i++)
            add_key(job, json_array_get(list, i), served);
        from = cr_client_number(page, "next");
        json_decref(page);
    }
    json_decref(served);
    return code;
}
