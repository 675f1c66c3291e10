/* SPDX-License-Identifier: Apache-2.0 */
/* source.c: requests to single nodes of the source. */
#include <inttypes.h>

#include "audit/epoch_json.h"
#include "link/relay_internal.h"

enum { TIMEOUT_MS = 5000, REPLY_BYTES_MAX = 4 << 20 };

int cr_source_open(struct cr_nodes *nodes, const struct cr_nodes *home, struct cr_urls *out)
{
    if (nodes->api == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--from is missing: the URLs of nodes of the source");
    nodes->client.token_file = home->client.token_file;
    nodes->client.ca_file = home->client.ca_file;
    nodes->client.cert_file = home->client.cert_file;
    return cr_cli_urls(nodes, out);
}

struct cr_call *cr_source_call(struct cr_urls *source, uint32_t node, const char *path,
                               char why[CR_WHY_BYTES])
{
    const struct cr_question question = {
        .request = {.method = "GET", .path = path, .reply_bytes_max = REPLY_BYTES_MAX},
        .timeout_ms = TIMEOUT_MS,
        .is_pinned = true,
        .node = node};
    struct cr_call *call = cr_ask(source->client, &question);
    const enum cr_err err = call != NULL ? cr_call_wait(call) : CR_ERR_FULL;
    if (err == CR_OK && cr_call_status(call) == 200) return call;
    if (err == CR_OK) {
        json_t *problem = cr_call_parse(&call->reply);
        (void)cr_client_fail(why, CR_OK, "%s answers %d: %s", source->list[node],
                             cr_call_status(call), cr_client_text(problem, "detail"));
        json_decref(problem);
    } else {
        (void)cr_client_fail(why, err, "%s", call != NULL ? cr_call_error(call) : "out of memory");
    }
    cr_call_free(call);
    return NULL;
}

json_t *cr_source_get(struct cr_urls *source, uint32_t node, const char *path,
                      char why[CR_WHY_BYTES])
{
    struct cr_call *call = cr_source_call(source, node, path, why);
    json_t *json = call != NULL ? cr_call_parse(&call->reply) : NULL;
    if (call != NULL && json == NULL)
        (void)cr_client_fail(why, CR_OK, "%s answers with no JSON", source->list[node]);
    cr_call_free(call);
    return json;
}

json_t *cr_source_epoch(struct cr_urls *source, uint32_t node, uint64_t epoch,
                        struct cr_epoch_proof *out, char why[CR_WHY_BYTES])
{
    char path[48];
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64 "?full=1", epoch);
    json_t *json = cr_source_get(source, node, path, why);
    if (json == NULL) return NULL;
    const bool is_read = cr_epoch_proof_from_json(json, 0, out);
    if (is_read && out->cert.epoch.number == epoch) return json;
    (void)cr_client_fail(why, CR_OK, "%s has no usable certificate of epoch %" PRIu64 ": %s",
                         source->list[node], epoch, is_read ? "it is of another one" : out->text);
    json_decref(json);
    return NULL;
}

void cr_relay_next_node(struct cr_relay *relay)
{
    const uint32_t count = relay->source.count, last = relay->node;
    CR_ASSERT(count > 0);
    for (uint32_t step = 1; step <= count; step++) {
        relay->node = (last + step) % count;
        if (!relay->source.client->pool.nodes[relay->node]->is_suspected) return;
    }
    relay->node = (last + 1) % count;
}

bool cr_relay_find_present(struct cr_relay *relay)
{
    uint64_t newest[CR_VALIDATORS_MAX];
    for (uint32_t node = 0; node < relay->source.count; node++) {
        json_t *status = cr_source_get(&relay->source, node, "/v1/node/status", relay->link.why);
        newest[node] = cr_client_number(status, "commit_index");
        json_decref(status);
    }
    relay->commit_least = 0;
    for (uint32_t node = 0; node < relay->source.count; node++) {
        uint32_t reached = 0;
        for (uint32_t other = 0; other < relay->source.count; other++)
            reached += newest[other] >= newest[node];
        if (reached >= cr_relay_enough_nodes(relay))
            relay->commit_least = cr_max(relay->commit_least, newest[node]);
    }
    return relay->commit_least > 0;
}
