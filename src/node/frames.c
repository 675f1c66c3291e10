/* SPDX-License-Identifier: Apache-2.0 */
/* frames.c: the callbacks of the network, and vertices on their way back from the workers. */
#include <stdlib.h>

#include "node/node_internal.h"
#include "os/clock.h"

/* ---- verified vertices ---- */

static uint32_t fault_of(enum cr_verify_result result)
{
    switch (result) {
    case CR_VERIFY_GOOD: return 0;
    case CR_VERIFY_BAD_PAYLOAD: return CR_BLAME_PAYLOAD;
    case CR_VERIFY_BAD_SIGNATURE: return CR_BLAME_SIGNATURE;
    }
    CR_UNREACHABLE();
}

/* The executor verifies the signatures of a body that gets no verdicts here. */
static void verify_clients(struct cr_node *node, uint32_t handle)
{
    struct cr_body *body = cr_body_get(&node->bodies, handle);
    const uint32_t count = body->payload_count;
    if (count == 0 ||
        !cr_executor_admit_early_verify(node->executor, body->ref.author, count, cr_now_us()))
        return;
    body->verdicts = calloc(count, 1);
    if (!body->verdicts) return;
    body->ids = malloc(count * sizeof body->ids[0]);
    const struct cr_verify_clients clients = {.body = handle,
                                              .payload = body->block->bytes + body->payload_offset,
                                              .payload_bytes = body->payload_bytes,
                                              .payload_count = count,
                                              .verdicts = body->verdicts,
                                              .ids = body->ids};
    cr_verify_clients(node->verify, &clients);
    cr_body_take(&node->bodies, handle);
    body->verifying = true;
}

static void take_clients(struct cr_node *node, const struct cr_verify_clients *clients)
{
    const struct cr_body *body = cr_body_get(&node->bodies, clients->body);
    cr_body_verified(&node->bodies, clients->body);
    if (clients->invalid > 0)
        cr_host_on_bad_transactions(node->host, body->ref.author, clients->invalid);
    cr_body_give(&node->bodies, clients->body);
}

bool cr_node_has_verified(struct cr_node *node)
{
    return cr_verify_done(node->verify) != NULL && cr_node_has_room(node) &&
           cr_verify_clients_room(node->verify);
}

void cr_node_take_verified(struct cr_node *node)
{
    struct cr_verify_clients clients;
    while (cr_verify_clients_done(node->verify, &clients))
        take_clients(node, &clients);
    while (cr_node_has_verified(node)) {
        struct cr_verify_job *job = cr_verify_done(node->verify);
        const struct cr_host_verified verified = {.peer = job->peer,
                                                  .lane = job->lane,
                                                  .request = job->request,
                                                  .fault = fault_of(job->result),
                                                  .vertex = {.header = &job->vertex.header,
                                                             .digest = job->vertex.digest,
                                                             .body = job->body}};
        if (verified.fault == 0) verify_clients(node, job->body);
        cr_host_on_verified(node->host, &verified);
        if (verified.fault != 0) cr_body_give(&node->bodies, job->body);
        cr_verify_release(node->verify);
    }
}

/* ---- callbacks of the network ---- */

bool cr_node_on_frame(void *context, uint32_t peer, enum cr_net_class class, const uint8_t *bytes,
                      size_t count)
{
    const struct cr_node *node = context;
    (void)class;
    if (node->stopping) return true; /* the host may have failed, and must begin nothing new */
    return cr_host_on_frame(node->host, peer, bytes, count);
}

void cr_node_on_peer(void *context, uint32_t peer, bool up, const char *reason)
{
    struct cr_node *node = context;
    const char *name = node->net_peers[peer].name;
    char quoted[128];
    cr_log_server_forget(node->log_server, peer);
    node->roll_caller.peers[peer] = (struct cr_roll_peer){0};
    if (up)
        cr_report(CR_LOG_LEVEL_INFO, "net", "peer-up", "validator=%s", name);
    else
        cr_report(CR_LOG_LEVEL_INFO, "net", "peer-down", "validator=%s reason=%s", name,
                  cr_report_quote(reason ? reason : "", quoted, sizeof quoted));
    if (!node->stopping) cr_host_on_peer(node->host, peer, up);
}

void cr_node_on_net_report(void *context, const char *text)
{
    struct cr_node *node = context;
    char quoted[400];
    if (!cr_report_allowed(&node->report_limit, 10, node->now_us)) return;
    cr_report(CR_LOG_LEVEL_WARN, "net", "refused", "text=%s",
              cr_report_quote(text, quoted, sizeof quoted));
}
