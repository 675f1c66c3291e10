/* SPDX-License-Identifier: Apache-2.0 */
/* node_signer.c: the signer process of a simulated node, and the callbacks of the host for drafts.
 * The signer remembers its last vertex over all crashes of the node, and signs as soon as it is
 * asked. Only its answer is late while it is away, so a crash can come between the two. */
#include <inttypes.h>
#include <string.h>

#include "cluster.h"
#include "faults/fault_coverage.h"
#include "wire/draft.h"

bool cr_sim_has_signer(const struct cr_sim_node *node)
{
    return (node->sim->plan.scenario->faults >> CR_FAULT_SIGNER) & 1;
}

static struct cr_sim_body *body_of_frame(struct cr_sim_node *node, struct cr_frame *frame)
{
    const uint32_t count = frame->bytes_count - 1;
    const struct cr_arrival *arrival =
        cr_arrival_look(node->sim->arrivals, frame, frame->bytes + 1, count);
    CR_ASSERT(arrival->decoded);
    struct cr_sim_body *body = cr_sim_body_take(frame, &arrival->vertex, frame->bytes + 1, count);
    body->push = frame; /* our reference goes to the body */
    return body;
}

struct cr_sim_body *cr_sim_signer_draft_of(struct cr_sim_node *node, struct cr_sim_body *vertex)
{
    struct cr_frame *frame = cr_frame_copy(vertex->frame);
    cr_draft_make(frame->bytes + 1, cr_sim_body_look(node->sim->arrivals, vertex)->header_bytes);
    return body_of_frame(node, frame);
}

/* A body never changes, so it has its signature from the beginning. */
static uint32_t restore_draft(void *context, const struct cr_vertex *vertex, const uint8_t *bytes,
                              uint32_t count)
{
    struct cr_sim_node *node = context;
    struct cr_frame *frame = cr_frame_take(
        &(struct cr_message){.type = CR_MESSAGE_VERTEX, .vertex = bytes, .vertex_bytes = count});
    uint8_t author[4];
    cr_store_le(author, vertex->header.author, sizeof author);
    cr_stub_sign(&vertex->digest, author, sizeof author,
                 frame->bytes + 1 + (vertex->signature - bytes), vertex->signature_bytes);
    return cr_sim_node_handle_take(node, body_of_frame(node, frame));
}

static void check_draft_is_durable(struct cr_sim_node *node, const struct cr_header *header)
{
    for (uint32_t i = node->disk.durable; i-- > 0;) {
        const struct cr_sim_disk_record *record = &node->disk.records[i];
        if (record->kind != CR_RECORD_DRAFT) continue;
        if (record->body->round == header->round) return;
        break;
    }
    cr_run_fail("node %" PRIu32 " asks its signer for a vertex that is not durable", node->self);
}

static uint64_t answer_us(struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    struct cr_prng prng = cr_prng_stream(sim->seed, CR_PURPOSE_SEAL,
                                         (uint64_t)node->place << 40 | node->proposals_total++);
    uint64_t at_us = sim->now_us;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (!sim->active[i] || entry->fault != CR_FAULT_SIGNER || entry->node != node->self)
            continue;
        cr_act(CR_FAULT_SIGNER, 0);
        at_us = cr_max(at_us, entry->to_us);
    }
    return at_us + 50 + cr_prng_below(&prng, 1500);
}

static void sign_draft(void *context, const struct cr_event_vertex *vertex)
{
    struct cr_sim_node *node = context;
    struct cr_guard_record *last = &node->signer.last;
    const struct cr_header *header = vertex->header;
    if (node->pending_crash != CR_CRASH_NONE) return;
    check_draft_is_durable(node, header);
    if (!cr_sim_disk_guard_allows(last, header->epoch, header->round) &&
        !cr_hash_equal(&last->digest, &vertex->digest)) {
        cr_run_fail("SIGNER: it refuses round %" PRIu32 " of node %" PRIu32, header->round,
                    node->self);
    }
    *last = (struct cr_guard_record){
        .epoch = header->epoch, .round = header->round, .digest = vertex->digest};
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = answer_us(node),
                                                         .kind = CR_HAPPENING_SIGNED,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation,
                                                         .number = ++node->signer.requests});
}

static void withdraw_draft(void *context)
{
    ((struct cr_sim_node *)context)->signer.requests++;
}

void cr_sim_node_on_signed(struct cr_sim_node *node, uint32_t request)
{
    if (request == node->signer.requests) cr_host_on_draft_signed(node->host);
}

void cr_sim_node_add_signer_io(struct cr_host_io *io)
{
    io->restore_draft = restore_draft;
    io->sign_draft = sign_draft;
    io->withdraw_draft = withdraw_draft;
}
