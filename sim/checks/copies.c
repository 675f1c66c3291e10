/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/copies.h"

#include <inttypes.h>

#include "cluster.h"
#include "crypto/hash.h"
#include "wire/bar_message.h"

/* A node that has lost its data counts as faulty. Without bars there is no bound. */
static bool is_judged(const struct cr_sim_node *node)
{
    const struct cr_sim *sim = node->sim;
    if (cr_sim_byz_is_liar(sim, node->self) || sim->plan.expect != CR_EXPECT_HELD) return false;
    if (node->disk.wipes_total > 0) return false;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (entry->fault == CR_FAULT_NO_BARS || entry->fault == CR_FAULT_REPLACE) return false;
        if (cr_fault_forgets(entry->fault) && entry->node == node->self) return false;
    }
    return true;
}

void cr_copies_check_stored(struct cr_sim_node *node, const struct cr_sim_body *body)
{
    struct cr_copies_check *check = &node->sim->copies;
    if (!cr_sim_byz_is_liar(node->sim, body->author) || !is_judged(node)) return;
    if (cr_map_find(&check->accepted, &body->digest) != CR_MAP_NONE) return;
    cr_map_put(&check->accepted, &body->digest, 0);
    const uint64_t name[3] = {body->epoch, body->round, body->author};
    const struct cr_hash slot = cr_hash_of(name, sizeof name);
    const uint32_t copies = cr_map_add(&check->slots, &slot, 0) + 1;
    cr_map_put(&check->slots, &slot, copies);
    check->most = cr_max32(check->most, copies);
    if (copies <= node->sim->nodes_count) return;
    cr_run_fail("COPIES: correct nodes have accepted %" PRIu32 " of v%" PRIu32 "@%" PRIu32, copies,
                body->author, body->round);
}

void cr_copies_check_frame(struct cr_sim_node *node, uint32_t peer, const uint8_t *frame,
                           size_t count)
{
    struct cr_bar_message message;
    CR_ASSERT(cr_bar_message_decode(frame, count, &message));
    if (node->sim->nodes[peer].has_no_bars)
        cr_run_fail("node %" PRIu32 " sends a BAR to an older program", node->self);
    if (message.kind != CR_BAR_VOTES || !is_judged(node)) return;
    /* A node drops its bars when it has a certificate, which a power failure can take again. */
    if (message.epoch != node->view->epoch.number) return;
    if (peer != cr_authors_next(&node->view->up, 0)) return; /* the others get the same */
    for (size_t i = 0; i < message.body_bytes / CR_BAR_VOTE_BYTES; i++) {
        const struct cr_bar_vote vote = cr_bar_vote_load(message.body, i);
        const uint64_t name[] = {node->self,  message.epoch, message.author,
                                 vote.sender, vote.round,    vote.step};
        const struct cr_hash key = cr_hash_of(name, sizeof name);
        const uint32_t said = (uint32_t)cr_load_le(vote.hash.bytes, 3);
        if (cr_map_add(&node->sim->copies.votes, &key, said) == said) continue;
        cr_run_fail("node %" PRIu32 " says two things of the list of node %" PRIu32, node->self,
                    vote.sender);
    }
}
