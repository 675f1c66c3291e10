/* SPDX-License-Identifier: Apache-2.0 */
#include "copies.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "crypto/hash.h"
#include "node/node_internal.h"
#include "os/clock.h"

enum { MODELS = 64, CHAINS = 24, LENGTH = 20, PEERS_MAX = 16 };
enum { FORGED_MAX = PEERS_MAX * (CHAINS + 1) * (LENGTH + 1) };
enum { FORGING_US = 40 * 1000, ARRIVAL_US = 700 * 1000 };

struct liar {
    uint32_t seat;
    struct cr_consensus_key *key;
};

static struct cr_header models[MODELS]; /* by round */
static uint32_t newest_round;
static enum { WAITING, FORGING, ALL_BUT_ROOTS, SHOWN } phase;
static struct liar ally;
static struct cr_authors left; /* the peers whose chain is not complete */
static struct cr_ref own_tip;  /* of the first of them; round 0: not begun */
static uint64_t roots_us;
static struct {
    struct cr_net_block *block;
    uint32_t peer;
    bool is_root; /* all others of its peer wait for it */
} forged[FORGED_MAX];
static uint32_t forged_count;

void cr_flood_watch(const struct cr_header *header)
{
    if (phase != WAITING || models[header->round % MODELS].round >= header->round) return;
    cr_header_copy(&models[header->round % MODELS], header);
    newest_round = cr_max32(newest_round, header->round);
}

/* A valid vertex without payload, with the parents of the model and these. Round 0: none. */
static struct cr_ref forge(struct cr_node *node, struct liar liar, uint32_t round,
                           const struct cr_ref parents[2])
{
    static struct cr_header header;
    static uint8_t bytes[CR_HEADER_BYTES_MAX];
    static uint64_t salt;
    union cr_key_answer answer;
    CR_ASSERT(models[round % MODELS].round == round);
    cr_header_copy(&header, &models[round % MODELS]);
    header.author = liar.seat;
    header.timestamp_ms -= ++salt;
    header.gc_round = round - 2;
    header.old_count = header.payload_bytes = header.payload_count = 0;
    header.payload_root = cr_hash_of("", 0);
    for (uint32_t i = 0; i < 2; i++) {
        if (parents[i].round == 0) continue;
        cr_authors_add(&header.parents, parents[i].author);
        header.parent_digests[parents[i].author] = parents[i].digest;
    }
    const size_t count = cr_header_encode(&header, bytes, sizeof bytes);
    CR_ASSERT(cr_consensus_key_use(liar.key, CR_KEY_VERTEX, &node->genesis->id, bytes, count,
                                   &answer, NULL) == CR_OK);
    struct cr_net_block *block = cr_net_block_new(1 + count + 3 + CR_MLDSA65_SIG_BYTES);
    CR_ASSERT(block != NULL && forged_count < FORGED_MAX);
    block->bytes[0] = CR_MESSAGE_VERTEX;
    (void)cr_vertex_encode_head(&header, CR_ALG_MLDSA65, answer.signature, CR_MLDSA65_SIG_BYTES,
                                block->bytes + 1, block->bytes_count - 1);
    forged[forged_count++].block = block;
    return (struct cr_ref){round, liar.seat, cr_header_digest(bytes, count)};
}

static struct cr_ref forge_chain(struct cr_node *node, struct liar liar, uint32_t last,
                                 uint32_t length)
{
    struct cr_ref tip = {0};
    for (uint32_t round = last + 1 - length; round <= last; round++)
        tip = forge(node, liar, round, (struct cr_ref[2]){tip});
    return tip;
}

static void load_ally(const struct cr_node *node)
{
    CR_ASSERT(cr_consensus_key_load(getenv("BYZ_ALLY"), &ally.key) == CR_OK);
    while (!cr_public_key_equal(&node->validators[ally.seat].consensus_key, &ally.key->public))
        ally.seat++;
}

/* Adds a vertex to the chain for a peer, on a new chain of the ally. That is put newest first, so
 * that its vertices are referenced when they arrive. */
static void forge_next(struct cr_node *node)
{
    const struct liar self = {node->view->self, node->consensus_key};
    const uint32_t peer = cr_authors_next(&left, 0);
    if (own_tip.round == 0) {
        forged[forged_count].peer = peer;
        forged[forged_count].is_root = true;
        own_tip = forge_chain(node, self, newest_round - CHAINS, 1);
    }
    const uint32_t first = forged_count;
    const struct cr_ref other = forge_chain(node, ally, own_tip.round, LENGTH);
    own_tip = forge(node, self, own_tip.round + 1, (struct cr_ref[2]){own_tip, other});
    for (uint32_t low = first, high = forged_count; low < high--; low++) {
        struct cr_net_block *block = forged[low].block;
        forged[low].block = forged[high].block;
        forged[high].block = block;
        forged[low].peer = forged[high].peer = peer;
    }
    if (own_tip.round < newest_round) return;
    cr_authors_remove(&left, peer);
    own_tip = (struct cr_ref){0};
}

static void show(struct cr_node *node, bool roots)
{
    for (uint32_t i = 0; i < forged_count; i++) {
        if (forged[i].is_root != roots) continue;
        (void)!cr_net_send(node->net, forged[i].peer, CR_NET_CONSENSUS, forged[i].block);
        cr_net_block_give(forged[i].block);
    }
}

/* Forges only a part in each turn, or the peers would drop their connections. The roots come last,
 * so that all peers accept their copies in one round, and build on them. */
void cr_flood_turn(struct cr_node *node)
{
    char path[CR_PATH_BYTES_MAX + 8];
    snprintf(path, sizeof path, "%s/flood", node->config->data);
    if (phase == WAITING && newest_round > MODELS && access(path, F_OK) == 0) {
        load_ally(node);
        left = node->view->up;
        phase = FORGING;
    }
    if (phase == FORGING) {
        while (!cr_authors_is_empty(&left) && cr_now_us() < node->now_us + FORGING_US)
            forge_next(node);
        if (!cr_authors_is_empty(&left)) return;
        cr_consensus_key_free(ally.key);
        show(node, false);
        roots_us = cr_now_us() + ARRIVAL_US;
        phase = ALL_BUT_ROOTS;
    }
    if (phase != ALL_BUT_ROOTS || node->now_us < roots_us) return;
    show(node, true);
    phase = SHOWN;
    fprintf(stderr, "creto-byz: flooded with %u copies\n", forged_count);
}
