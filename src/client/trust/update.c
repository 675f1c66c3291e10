/* SPDX-License-Identifier: Apache-2.0 */
#include "client/trust/update.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/trust/job.h"
#include "config/config_text.h"

/* With each node of a context. It grows only if too few nodes have finished in time. */
enum { PATIENCE_MS_FIRST = 2000, PATIENCE_GROWTH = 8, PATIENCE_MS_MAX = 128 * 1000 };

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
                              "%s belongs to another chain; specify its genesis with --genesis",
                              name);
    }
    known->number = cr_client_number(job->file, "epoch");
    if (known->number == 0 || !cr_json_read_hex(json_object_get(job->file, "origin"),
                                                known->origin.bytes, CR_HASH_BYTES)) {
        return cr_client_fail(job->why, CR_ERR_CONFIG,
                              "%s is damaged; 'creto trust new' creates a new one", name);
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
    cr_trust_export_begin(job);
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
        job->nodes[job->nodes_count++] = (struct cr_trust_node){
            .index = i, .url = pool->nodes[i]->url.origin, .name = pool->nodes[i]->url.name};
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
                          "%s serves another chain than the one in the genesis",
                          job->nodes[node].url);
}

static bool contradicts(enum cr_err err)
{
    return err == CR_ERR_MISMATCH || err == CR_ERR_UNTRUSTED;
}

/* Leaves in *nodes those that succeed. One is enough, unless over a third contradict, or know of
 * epochs that cannot be proven. In a context, their stake must be enough instead. */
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
    if (job->is_of_context) {
        if (cr_trust_are_enough(job, nodes)) return CR_OK;
        return cr_client_fail(job->why, failure, "%s", told[0] ? told : "too few nodes answer");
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

/* Older verifiers must not see earlier eras: they would accept abandoned commits. */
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

/* A validator that has left may have the name of a member. */
static void store_transport_keys(struct cr_trust_job *job)
{
    json_t *keys = json_object();
    for (uint32_t seat = 0; seat < job->chain.committee.validators_count; seat++) {
        const struct cr_genesis_validator *v = &job->chain.validators[seat];
        if (v->stake == 0 && json_object_get(keys, v->name)) continue;
        cr_trust_set(job, keys, v->name, cr_json_hex(v->transport_key.bytes, CR_MLDSA65_KEY_BYTES));
    }
    cr_trust_set(job, job->file, "transport_keys", keys);
}

/* Puts the proven epochs into the file. */
static enum cr_err store_epochs(struct cr_trust_job *job)
{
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
    if (job->is_of_context) store_transport_keys(job);
    return CR_OK;
}

static enum cr_err extend_file(struct cr_trust_job *job)
{
    struct cr_authors nodes = list_nodes(job);
    enum cr_err err = ask_each(job, &nodes, check_chain);
    if (err == CR_OK) err = ask_each(job, &nodes, cr_trust_add_epochs);
    if (err == CR_OK) err = store_epochs(job);
    if (err != CR_OK) return err;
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
        cr_trust_report(
            job, CR_TRUST_NOTE,
            "this file does not say when former validators ended, so their keys prove any commit; "
            "'creto trust new' creates a file that does");
    }
    if (job->lacks_time) {
        cr_trust_report(
            job, CR_TRUST_NOTE,
            "these nodes prove the last commit of some former validators, but not its time; "
            "a node with the whole history does");
    }
}

static struct cr_trust_job *new_job(struct cr_client *client, const struct cr_trust_order *order)
{
    struct cr_trust_job *job = calloc(1, sizeof *job);
    if (!job) return NULL;
    job->client = client;
    job->order = order;
    return job;
}

static void free_job(struct cr_trust_job *job)
{
    json_decref(job->file);
    json_decref(job->committees);
    json_decref(job->certificate);
    free(job);
}

static enum cr_err end_job(struct cr_trust_job *job, enum cr_err err, char why[CR_WHY_BYTES])
{
    if (err == CR_OK)
        report_shortcomings(job);
    else
        memcpy(why, job->why, CR_WHY_BYTES);
    free_job(job);
    return err;
}

enum cr_err cr_trust_update(struct cr_client *client, const struct cr_trust_order *order,
                            json_t **out, char why[CR_WHY_BYTES])
{
    struct cr_trust_job *job = new_job(client, order);
    if (!job) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    enum cr_err err = read_order(job);
    if (err == CR_OK) err = extend_file(job);
    if (err == CR_OK) *out = json_incref(job->file);
    return end_job(job, err, why);
}

/* ---- contexts ---- */

static enum cr_err add_epochs_of_chain(struct cr_trust_job *job, uint32_t node)
{
    const enum cr_err err = check_chain(job, node);
    return err == CR_OK ? cr_trust_add_epochs(job, node) : err;
}

/* Replaces *out if the file is usable, also after an error. */
static enum cr_err extend_context(struct cr_trust_job *job, json_t **out)
{
    char first_failure[CR_WHY_BYTES];
    struct cr_authors nodes = list_nodes(job);
    const enum cr_err walked = ask_each(job, &nodes, add_epochs_of_chain);
    memcpy(first_failure, job->why, CR_WHY_BYTES);
    const bool has_advanced = job->trusted_count == 1 && job->chain.epoch > job->trusted[0].number;
    if (walked != CR_OK && !has_advanced) return walked;
    enum cr_err err = store_epochs(job);
    if (err != CR_OK) return err;
    err = ask_each(job, &nodes, cr_trust_add_keys);
    if (job->is_out_of_memory) return cr_client_fail(job->why, CR_ERR_FULL, "out of memory");
    json_decref(*out);
    *out = json_incref(job->file);
    return walked != CR_OK ? cr_client_fail(job->why, walked, "%s", first_failure) : err;
}

static bool has_run_out_of_time(const struct cr_trust_job *job)
{
    for (uint32_t node = 0; node < job->nodes_count; node++)
        if (job->nodes[node].spent_ms >= job->patience_ms) return true;
    return false;
}

enum cr_err cr_trust_update_context(struct cr_client *client, const struct cr_trust_order *order,
                                    json_t **out, char why[CR_WHY_BYTES])
{
    struct cr_trust_order rest = *order;
    *out = NULL;
    for (uint32_t patience_ms = PATIENCE_MS_FIRST;; patience_ms *= PATIENCE_GROWTH) {
        struct cr_trust_job *job = new_job(client, &rest);
        if (!job) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
        job->is_of_context = true;
        job->patience_ms = patience_ms;
        enum cr_err err = read_order(job);
        if (err == CR_OK) err = extend_context(job, out);
        if (err == CR_OK || patience_ms >= PATIENCE_MS_MAX || !has_run_out_of_time(job))
            return end_job(job, err, why);
        free_job(job);
        if (!*out) continue;
        rest.file = *out;
        rest.trusted = NULL; /* the file has passed these epochs */
    }
}

json_t *cr_trust_of_genesis(const struct cr_genesis *genesis)
{
    const struct cr_trust_order order = {.genesis = genesis};
    struct cr_trust_job *job = new_job(NULL, &order);
    json_t *file = NULL;
    if (!job) return NULL;
    job->is_of_context = true;
    if (read_order(job) == CR_OK) {
        cr_trust_add_committee(job);
        if (store_epochs(job) == CR_OK && !job->is_out_of_memory) file = json_incref(job->file);
    }
    free_job(job);
    return file;
}
