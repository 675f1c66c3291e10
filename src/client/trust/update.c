/* SPDX-License-Identifier: Apache-2.0 */
#include "client/trust/update.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/trust/job.h"
#include "config/config_text.h"

/* ---- the order ---- */

static bool read_trusted(struct cr_trust_job *job, const char *text)
{
    for (;; text++) {
        struct cr_trusted_epoch *trusted = &job->trusted[job->trusted_count++];
        char one[128];
        const size_t count = strcspn(text, ",");
        (void)snprintf(one, sizeof one, "%.*s", (int)cr_min(count, sizeof one), text);
        if (!cr_config_parse_epoch(one, trusted) || trusted->number < trusted[-1].number)
            return false;
        const bool is_repeated = job->trusted_count > 2 && trusted->number == trusted[-1].number;
        if (is_repeated && !cr_hash_equal(&trusted->origin, &trusted[-1].origin)) return false;
        text += count;
        if (*text == 0 || job->trusted_count == CR_COUNT_OF(job->trusted)) return *text == 0;
    }
}

static enum cr_err read_file(struct cr_trust_job *job)
{
    const char *name = job->order->name;
    struct cr_trusted_epoch *known = &job->trusted[0];
    char fault[CR_JSON_WHY_BYTES];
    struct cr_trust trust;
    if (!cr_trust_read(job->file, &trust, fault))
        return cr_client_fail(job->why, CR_ERR_CONFIG, "%s: %s", name, fault);
    if (!cr_hash_equal(&trust.genesis_id, &job->order->genesis->id)) {
        return cr_client_fail(job->why, CR_ERR_CONFIG,
                              "%s is of another chain; name its genesis with --genesis", name);
    }
    known->number = cr_client_number(job->file, "epoch");
    if (known->number == 0 || !cr_json_read_hex(json_object_get(job->file, "origin"),
                                                known->origin.bytes, CR_HASH_BYTES)) {
        return cr_client_fail(job->why, CR_ERR_CONFIG,
                              "%s is damaged; 'creto trust new' makes another one", name);
    }
    for (size_t i = 0; i < cr_trust_count(&trust); i++)
        cr_trust_append(job, job->committees, json_incref(cr_trust_committee(&trust, i)));
    return CR_OK;
}

static enum cr_err read_order(struct cr_trust_job *job)
{
    const struct cr_trust_order *order = job->order;
    const struct cr_genesis *genesis = order->genesis;
    cr_epoch_chain_begin(&job->chain, genesis);
    job->chain.begins_at_trusted = true;
    job->trusted[job->trusted_count++] = (struct cr_trusted_epoch){CR_GENESIS_EPOCH, genesis->id};
    job->committees = json_array();
    job->file = order->file ? json_deep_copy(order->file)
                            : json_pack("{s:s, s:s, s:o}", "format", CR_TRUST_FORMAT, "chain",
                                        genesis->chain, "genesis_id", cr_json_id(&genesis->id));
    if (!job->committees || !job->file)
        return cr_client_fail(job->why, CR_ERR_FULL, "out of memory");
    const enum cr_err err = order->file ? read_file(job) : CR_OK;
    if (err != CR_OK || !order->trusted || read_trusted(job, order->trusted)) return err;
    return cr_client_fail(job->why, CR_ERR_CONFIG,
                          "--trusted: '%.100s' is not NUMBER:ORIGIN of epoch %" PRIu64
                          " or a later one; several must ascend",
                          order->trusted, cr_max(job->trusted[0].number, 2));
}

/* ---- the nodes ---- */

static struct cr_authors list_nodes(struct cr_trust_job *job)
{
    const struct cr_pool *pool = &job->client->pool;
    struct cr_authors all = {0};
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (!pool->nodes[i]) continue;
        cr_authors_add(&all, job->nodes_count);
        job->nodes[job->nodes_count++] =
            (struct cr_trust_node){.index = i, .url = pool->nodes[i]->url.origin};
    }
    return all;
}

static enum cr_err check_chain(struct cr_trust_job *job, uint32_t node)
{
    static const char path[] = "/v1/node/status";
    struct cr_client_chain chain;
    json_t *status;
    const enum cr_err err = cr_trust_get(job, node, path, &status);
    if (err != CR_OK) return err;
    const bool is_read = cr_client_chain_read(status, &chain);
    job->nodes[node].is_fetching = json_is_true(json_object_get(status, "lacks_certificates"));
    json_decref(status);
    if (!is_read) return cr_trust_skip_malformed(job, node, path);
    if (cr_hash_equal(&chain.genesis_id, &job->order->genesis->id)) return CR_OK;
    return cr_client_fail(job->why, CR_ERR_MISMATCH,
                          "%s serves another chain than that of the genesis", job->nodes[node].url);
}

static bool contradicts(enum cr_err err)
{
    return err == CR_ERR_MISMATCH || err == CR_ERR_UNTRUSTED;
}

/* Leaves in *nodes those that succeed. One is enough, unless over a third contradict, or know of
 * epochs that cannot be proven. */
static enum cr_err ask_each(struct cr_trust_job *job, struct cr_authors *nodes,
                            enum cr_err (*ask)(struct cr_trust_job *job, uint32_t node))
{
    char told[CR_WHY_BYTES] = "";
    enum cr_err failure = CR_ERR_UNAVAILABLE;
    uint32_t objecting = 0;
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        const enum cr_err err = cr_authors_has(nodes, node) ? ask(job, node) : CR_OK;
        if (err == CR_OK) continue;
        cr_authors_remove(nodes, node);
        cr_trust_blame(job, node);
        objecting += contradicts(err) || err == CR_ERR_TRUNCATED;
        if (contradicts(failure) || (err == CR_ERR_UNAVAILABLE && told[0])) continue;
        memcpy(told, job->why, sizeof told);
        failure = err == CR_ERR_TRUNCATED ? CR_ERR_UNAVAILABLE : err;
    }
    if (!cr_authors_is_empty(nodes) && 3 * objecting <= job->nodes_count) return CR_OK;
    return cr_client_fail(job->why, failure, "%s", told[0] ? told : "the client has no node");
}

/* ---- the file ---- */

/* Leaves the committees from `since` on, and a list of keys for each of their members. */
static void list_signers(struct cr_trust_job *job)
{
    json_t *keys = json_object(), *stake;
    const char *signer;
    while (json_array_size(job->committees) > 1 &&
           cr_client_number(json_array_get(job->committees, 1), "epoch") <= job->order->since)
        json_array_remove(job->committees, 0);
    for (size_t i = 0; i < json_array_size(job->committees); i++) {
        json_t *stakes = json_object_get(json_array_get(job->committees, i), "stakes");
        json_object_foreach(stakes, signer, stake)
        {
            json_t *known = json_object_get(json_object_get(job->file, "keys"), signer);
            cr_trust_set(job, keys, signer, known ? json_incref(known) : json_array());
        }
    }
    cr_trust_set(job, job->file, "keys", keys);
}

/* Verifiers of version 0.3.0 must not see earlier eras: they would accept abandoned commits. */
static void store_committees(struct cr_trust_job *job)
{
    json_t *earlier = json_array(), *present = json_array();
    for (size_t i = 0; i < json_array_size(job->committees); i++) {
        json_t *committee = json_incref(json_array_get(job->committees, i));
        cr_trust_append(job, json_object_get(committee, "kept_commit") ? earlier : present,
                        committee);
    }
    const bool has_earlier = json_array_size(earlier) > 0;
    cr_trust_set(job, job->file, "committees", present);
    cr_trust_set(job, job->file, "earlier", earlier);
    if (!has_earlier) json_object_del(job->file, "earlier");
}

static enum cr_err extend_file(struct cr_trust_job *job)
{
    struct cr_authors nodes = list_nodes(job);
    enum cr_err err = ask_each(job, &nodes, check_chain);
    if (err == CR_OK) err = ask_each(job, &nodes, cr_trust_add_epochs);
    if (err != CR_OK) return err;
    if (job->missed_witness) {
        return cr_client_fail(job->why, CR_ERR_UNAVAILABLE,
                              "it is unknown which receipts the recovery has kept: %s; "
                              "try again, or leave that node out",
                              job->missed_witness->fault);
    }
    if (job->missed_prover) {
        return cr_client_fail(job->why, CR_ERR_UNAVAILABLE,
                              "no other node proves a change of the validators: %s; "
                              "try again, or leave that node out",
                              job->missed_prover->fault);
    }
    if (job->order->since > job->chain.epoch) {
        return cr_client_fail(job->why, CR_ERR_UNAVAILABLE,
                              "--since: these nodes prove only epoch %" PRIu64, job->chain.epoch);
    }
    cr_trust_set(job, job->file, "epoch", cr_json_number(job->chain.epoch));
    cr_trust_set(job, job->file, "origin", cr_json_id(&job->chain.committee.origin));
    list_signers(job);
    store_committees(job);
    /* This step also fails each node that was skipped on the way. */
    err = ask_each(job, &nodes, cr_trust_add_keys);
    return job->is_out_of_memory ? cr_client_fail(job->why, CR_ERR_FULL, "out of memory") : err;
}

static void report_shortcomings(const struct cr_trust_job *job)
{
    json_t *all = json_object_get(job->file, "keys"), *keys;
    char name[CR_NAME_BYTES_MAX + 1];
    const char *signer;
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        const char *fault = job->nodes[node].fault;
        if (fault[0]) cr_trust_report(job, CR_TRUST_WARNING, "%s", fault);
    }
    json_object_foreach(all, signer, keys)
    {
        if (json_array_size(keys) > 0) continue;
        cr_trust_name_of(signer, name);
        cr_trust_report(job, CR_TRUST_NOTE, "these nodes lack a key of %s; %s", name,
                        json_object_get(cr_trust_newest_stakes(job), signer)
                            ? "update the file when that validator runs"
                            : "old receipts that it has signed must be renewed");
    }
    if (json_array_size(job->committees) > 1 &&
        json_object_get(json_array_get(job->committees, 0), "last_commit") == NULL) {
        cr_trust_report(job, CR_TRUST_NOTE,
                        "this file does not say when former validators ended, so their "
                        "keys prove any commit; 'creto trust new' makes one that does");
    }
    if (job->lacks_time) {
        cr_trust_report(
            job, CR_TRUST_NOTE,
            "these nodes prove the last commit of some former validators, but not its time; "
            "a node with the whole history does");
    }
}

enum cr_err cr_trust_update(struct cr_client *client, const struct cr_trust_order *order,
                            json_t **out, char why[CR_WHY_BYTES])
{
    struct cr_trust_job *job = calloc(1, sizeof *job);
    if (!job) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    job->client = client;
    job->order = order;
    cr_credentials_start_crypto();
    enum cr_err err = read_order(job);
    if (err == CR_OK) err = extend_file(job);
    if (err == CR_OK) {
        report_shortcomings(job);
        *out = json_incref(job->file);
    } else {
        memcpy(why, job->why, CR_WHY_BYTES);
    }
    json_decref(job->file);
    json_decref(job->committees);
    free(job);
    return err;
}
