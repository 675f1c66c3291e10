/* SPDX-License-Identifier: Apache-2.0 */
#include "greedy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/node_internal.h"

enum { BEHIND = 100 }; /* commits of a range that is requested */

enum kind { SKIPPED, RANGE, FETCH, STATUS, EPOCHS, PROBE, CERT, VOTE, KNOWN };
static const char *const texts[] = {
    [SKIPPED] = "skipped", [RANGE] = "range",   [FETCH] = "fetch",
    [STATUS] = "status",   [EPOCHS] = "epochs", [PROBE] = "probe",
    [CERT] = "cert",       [VOTE] = "vote",     [KNOWN] = "known",
};

static enum kind kind_of(uint32_t turn)
{
    const char *wanted = getenv("BYZ_REQUEST");
    for (uint32_t i = 0; wanted && i < CR_COUNT_OF(texts); i++) {
        if (strcmp(wanted, texts[i]) == 0) return (enum kind)i;
    }
    if (!wanted) return (enum kind)(turn % CR_COUNT_OF(texts));
    fprintf(stderr, "creto-byz: BYZ_REQUEST names no request\n");
    exit(EXIT_FAILURE);
}

/* Requests our newest stored vertices, which the peers have too. */
static void request_vertices(const struct cr_node *node, struct cr_message *out)
{
    const uint32_t round = node->signed_header.round;
    out->type = CR_MESSAGE_FETCH;
    for (uint32_t i = 0; i < node->bodies.fresh_first && out->refs_count < CR_FETCH_REFS_MAX; i++) {
        const struct cr_body *body = &node->bodies.items[i];
        if (body->references > 0 && body->ref.round > 0 && body->ref.round + 20 > round)
            out->refs[out->refs_count++] = body->ref;
    }
}

/* Resends a vertex that every node already has. */
static bool repeat_vertex(const struct cr_node *node, struct cr_message *out)
{
    out->type = CR_MESSAGE_VERTEX;
    for (uint32_t i = 0; i < node->bodies.fresh_first && !out->vertex; i++) {
        const struct cr_body *body = &node->bodies.items[i];
        if (body->references == 0 || !body->block || body->position.sequence == 0) continue;
        out->vertex = body->block->bytes + 1;
        out->vertex_bytes = (uint32_t)body->block->bytes_count - 1;
    }
    return out->vertex != NULL;
}

static void claim_nothing(const struct cr_node *node, uint64_t epoch, struct cr_message *out)
{
    out->type = CR_MESSAGE_STATUS;
    out->status =
        (struct cr_status){.epoch = epoch,
                           .round = node->signed_header.round,
                           .commit_index = cr_executor_head(node->executor)->index,
                           .commit_digest = cr_executor_head(node->executor)->commit_digest,
                           .oldest_commit = 1};
}

/* The vote describes a real commit, because peers do not verify a signature that they cannot
 * use. */
static void vote(const struct cr_node *node, struct cr_message *out)
{
    static uint8_t own[CR_EPOCH_VOTE_BYTES];
    cr_store_le(own, node->view->self, 2);
    out->type = CR_MESSAGE_EPOCH_VOTE;
    out->epoch_cert =
        (struct cr_epoch_cert){.epoch = {.number = node->view->epoch.number + 1,
                                         .index = cr_executor_head(node->executor)->index,
                                         .digest = cr_executor_head(node->executor)->commit_digest},
                               .votes_count = 1,
                               .votes = own};
}

bool cr_greedy_next(struct cr_node *node, struct cr_message *out)
{
    static uint32_t turn;
    const uint64_t newest = cr_executor_head(node->executor)->index;
    const enum kind kind = kind_of(turn++);
    memset(out, 0, sizeof *out);
    if (newest <= BEHIND) return false;
    switch (kind) {
    case SKIPPED:
        out->type = CR_MESSAGE_SYNC;
        out->from_commit = newest;
        out->to_commit = newest - 1;
        out->skip = UINT32_MAX;
        return true;
    case RANGE:
        out->type = CR_MESSAGE_SYNC;
        out->from_commit = newest - BEHIND;
        out->to_commit = out->from_commit + CR_SYNC_COMMITS_MAX - 1;
        return true;
    case FETCH: request_vertices(node, out); return out->refs_count > 0;
    case STATUS: claim_nothing(node, node->view->epoch.number, out); return true;
    case EPOCHS: claim_nothing(node, node->view->epoch.number + turn / 8 % 2, out); return true;
    case PROBE:
        out->type = CR_MESSAGE_PROBE;
        out->probe = (struct cr_probe){.nonce = turn, .epoch = node->view->epoch.number};
        return true;
    case CERT:
        out->type = CR_MESSAGE_EPOCH_CERT;
        out->epoch_cert.epoch = (struct cr_epoch){.number = 2, .index = 1};
        return true;
    case VOTE: vote(node, out); return true;
    case KNOWN: return repeat_vertex(node, out);
    }
    CR_UNREACHABLE();
}
