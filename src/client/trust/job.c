/* SPDX-License-Identifier: Apache-2.0 */
#include "client/trust/job.h"

#include <inttypes.h>
#include <stdarg.h>

#include "client/trust/gap.h"
#include "os/clock.h"

void cr_trust_report(const struct cr_trust_job *job, enum cr_trust_event event, const char *format,
                     ...)
{
    char text[2 * CR_WHY_BYTES];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (job->order->on_event) job->order->on_event(job->order->context, event, text);
}

void cr_trust_blame(struct cr_trust_job *job, uint32_t node)
{
    if (job->nodes[node].failure == CR_OK) memcpy(job->nodes[node].fault, job->why, CR_WHY_BYTES);
}

static enum cr_err skip_node(struct cr_trust_job *job, uint32_t node, enum cr_err err)
{
    cr_trust_blame(job, node);
    job->nodes[node].failure = err;
    return err;
}

enum cr_err cr_trust_skip_malformed(struct cr_trust_job *job, uint32_t node, const char *path)
{
    (void)cr_client_fail(job->why, CR_OK, "%s sends a malformed answer to %s", job->nodes[node].url,
                         path);
    return skip_node(job, node, CR_ERR_UNAVAILABLE);
}

enum cr_err cr_trust_get(struct cr_trust_job *job, uint32_t node, const char *path, json_t **out)
{
    struct cr_trust_node *asked = &job->nodes[node];
    struct cr_read read;
    *out = NULL;
    if (asked->failure != CR_OK)
        return cr_client_fail(job->why, asked->failure, "%s", asked->fault);
    cr_trust_report(job, CR_TRUST_REQUEST, "%s", path);
    if (job->is_of_context && asked->spent_ms >= job->patience_ms) {
        (void)cr_client_fail(job->why, CR_OK, "%s takes too long", asked->url);
        return skip_node(job, node, CR_ERR_UNAVAILABLE);
    }
    const uint32_t left_ms = job->is_of_context ? job->patience_ms - (uint32_t)asked->spent_ms : 0;
    const uint64_t begun_us = cr_now_us();
    const enum cr_found found =
        cr_read(job->client, CR_GET_FROM(asked->index, path, .timeout_ms = left_ms), &read);
    asked->spent_ms += (cr_now_us() - begun_us) / 1000 + 1;
    job->next_epoch = cr_gap_next(&read, 0);
    *out = cr_read_take(&read);
    if (found == CR_FOUND) return CR_OK;
    if (found != CR_FAILED) return cr_client_fail(job->why, CR_ERR_NOT_FOUND, "%s", read.why);
    (void)cr_client_fail(job->why, CR_OK, "cannot read %s: %s", path, read.why);
    return skip_node(job, node, read.err == CR_ERR_PERMISSION ? read.err : CR_ERR_UNAVAILABLE);
}

void cr_trust_set(struct cr_trust_job *job, json_t *object, const char *name, json_t *value)
{
    job->is_out_of_memory |= json_object_set_new(object, name, value) != 0;
}

void cr_trust_append(struct cr_trust_job *job, json_t *list, json_t *value)
{
    job->is_out_of_memory |= json_array_append_new(list, value) != 0;
}

json_t *cr_trust_newest_stakes(const struct cr_trust_job *job)
{
    const json_t *newest = json_array_get(job->committees, json_array_size(job->committees) - 1);
    return json_object_get(newest, "stakes");
}

bool cr_trust_are_enough(const struct cr_trust_job *job, const struct cr_authors *nodes)
{
    const uint32_t count = cr_authors_count(nodes);
    if (!job->is_of_context || json_array_size(job->committees) == 0)
        return count == job->nodes_count || (count > 1 && 3 * count > job->nodes_count);
    json_t *stakes = cr_trust_newest_stakes(job);
    uint64_t total, listed = 0, weight = 0;
    (void)cr_trust_quorum_of(json_array_get(job->committees, json_array_size(job->committees) - 1),
                             &total);
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        const char *signer = cr_trust_find_signer(stakes, job->nodes[node].name);
        const uint64_t stake = signer ? cr_client_number(stakes, signer) : 0;
        listed += stake;
        if (cr_authors_has(nodes, node)) weight += stake;
    }
    return count > 0 && weight >= cr_min(total / 3 + 1, listed);
}

bool cr_trust_enough_answer(const struct cr_trust_job *job)
{
    struct cr_authors answering = {0};
    for (uint32_t node = 0; node < job->nodes_count; node++)
        if (job->nodes[node].failure == CR_OK) cr_authors_add(&answering, node);
    return cr_trust_are_enough(job, &answering);
}

void cr_trust_name_signer(const char *name, const struct cr_public_key *key, uint64_t era,
                          char out[CR_SIGNER_BYTES])
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(cr_public_key_account(key).bytes, CR_HASH_BYTES, id);
    (void)snprintf(out, CR_SIGNER_BYTES, "%s/%s/%" PRIu64, name, id, era);
}
