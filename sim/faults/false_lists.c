/* SPDX-License-Identifier: Apache-2.0 */
/* false_lists.c: the moves of the adversary in the broadcasts of lists (docs/spec/copies.md). Each
 * step reaches only some nodes, so that the victim may be the only one at which a list counts. */
#include <string.h>

#include "faults/attack.h"
#include "wire/bar_message.h"
#include "wire/evidence.h"

enum { LIST_ROUNDS_MAX = 64, NONSENSES = 7 };

static void send(struct cr_attack *attack, uint32_t liar, uint32_t nodes,
                 const struct cr_bar_message *message)
{
    static uint8_t bytes[CR_BAR_BYTES_MAX];
    struct cr_sim *sim = attack->sim;
    struct cr_frame *frame = cr_frame_of_bytes(bytes, cr_bar_message_encode(message, bytes));
    for (uint32_t node = 0; node < sim->nodes_count; node++) {
        if ((nodes >> node & 1) && !cr_sim_byz_is_liar(sim, node))
            cr_network_send(sim, liar, node, CR_STREAM_CONSENSUS, cr_frame_share(frame));
    }
    cr_frame_give(frame);
}

/* The victim, and half of the others, most of them, or all. */
static uint32_t draw_nodes(struct cr_attack *attack)
{
    uint32_t nodes = 1u << attack->victim->self;
    for (uint32_t times = cr_attack_draw(attack, 0, 4); times > 0; times--)
        nodes |= (uint32_t)cr_prng_next(attack->prng);
    return nodes;
}

/* False: it could not sign two copies. */
static bool make_proof(struct cr_attack *attack, uint32_t author, struct cr_bar_message *out)
{
    static uint8_t proof[CR_EVIDENCE_BYTES_MAX];
    const struct cr_forgery forgery = {.author = author, .round = 1};
    const uint32_t one = cr_attack_forge(attack, &forgery),
                   other = cr_attack_forge(attack, &forgery);
    if (one == CR_MAP_NONE || other == CR_MAP_NONE) return false;
    const struct cr_frame *a = attack->sim->adversary.forged[one].frame;
    const struct cr_frame *b = attack->sim->adversary.forged[other].frame;
    *out = (struct cr_bar_message){
        .kind = CR_BAR_PROOF, .epoch = attack->committee->epoch, .author = author, .body = proof};
    out->body_bytes = cr_evidence_encode(a->bytes + 1, a->bytes_count - 1, b->bytes + 1,
                                         b->bytes_count - 1, proof);
    return true;
}

/* All liars cast this vote, for these nodes. */
static void vote(struct cr_attack *attack, uint32_t author, uint32_t nodes,
                 const struct cr_bar_vote *vote)
{
    uint8_t body[CR_BAR_VOTE_BYTES];
    const struct cr_bar_message message = {.kind = CR_BAR_VOTES,
                                           .epoch = attack->committee->epoch,
                                           .author = author,
                                           .body = body,
                                           .body_bytes = sizeof body};
    cr_bar_vote_store(body, 0, vote);
    for (uint32_t i = 0; i < attack->liars_count; i++)
        send(attack, attack->liars[i], nodes, &message);
}

static void support(struct cr_attack *attack, uint32_t author, struct cr_bar_vote said)
{
    said.step = CR_BAR_ECHO;
    vote(attack, author, draw_nodes(attack), &said);
    said.step = CR_BAR_READY;
    vote(attack, author,
         cr_attack_draw(attack, 0, 1) ? 1u << attack->victim->self : draw_nodes(attack), &said);
}

/* A list of new copies, for these nodes. */
static void send_list(struct cr_attack *attack, uint32_t author, uint32_t sender, uint32_t nodes)
{
    static uint8_t list[CR_BAR_LIST_BYTES_MAX];
    const struct cr_adversary *adversary = &attack->sim->adversary;
    const uint32_t first = adversary->forged_count;
    (void)cr_attack_forge_chain(attack, author, attack->round + 1,
                                cr_attack_draw(attack, 1, LIST_ROUNDS_MAX));
    memset(list, 0, 2);
    for (uint32_t i = first; i < adversary->forged_count; i++)
        cr_bar_list_append(list, adversary->forged[i].ref.round, &adversary->forged[i].ref.digest);
    send(attack, sender, nodes,
         &(struct cr_bar_message){CR_BAR_LIST, attack->committee->epoch, author, sender, list,
                                  cr_bar_list_bytes(list)});
    support(attack, author, (struct cr_bar_vote){.sender = sender, .hash = cr_bar_list_hash(list)});
}

/* The victim gets the copies of the last move again, because their list may count by now. */
void cr_attack_lists(struct cr_attack *attack)
{
    struct cr_adversary *adversary = &attack->sim->adversary;
    const uint32_t author = cr_attack_any_liar(attack), sender = cr_attack_any_liar(attack);
    const uint32_t nodes = draw_nodes(attack), victim = attack->victim->self;
    struct cr_bar_message proof;
    cr_attack_show_part(attack, adversary->listed[victim].first, adversary->listed[victim].end);
    if (!make_proof(attack, author, &proof)) return;
    send(attack, sender, draw_nodes(attack), &proof);
    if (author == sender) return;
    adversary->listed[victim].first = adversary->forged_count;
    send_list(attack, author, sender, nodes);
    send_list(attack, author, sender, ~nodes);
    adversary->listed[victim].end = adversary->forged_count;
}

/* Private chains again, which the liars now broadcast vertex by vertex. */
void cr_attack_singles(struct cr_attack *attack)
{
    const struct cr_adversary *adversary = &attack->sim->adversary;
    const uint32_t first = adversary->forged_count;
    cr_attack_private(attack);
    for (uint32_t i = first; i < adversary->forged_count; i++) {
        const struct cr_ref *ref = &adversary->forged[i].ref;
        support(
            attack, ref->author,
            (struct cr_bar_vote){.sender = ref->author, .round = ref->round, .hash = ref->digest});
    }
}

void cr_attack_nonsense(struct cr_attack *attack)
{
    static uint8_t spoiled[CR_EVIDENCE_BYTES_MAX];
    const uint32_t liar = cr_attack_any_liar(attack), victim = 1u << attack->victim->self;
    struct cr_bar_vote far = {.sender = liar, .round = UINT32_MAX, .hash = {{1}}};
    struct cr_bar_message message;
    if (!make_proof(attack, liar, &message)) return;
    message.body = memcpy(spoiled, message.body, message.body_bytes);
    switch (cr_attack_draw(attack, 1, NONSENSES)) {
    case 1: message.author = attack->victim->self; break;
    case 2: message.epoch += UINT64_C(1) - cr_attack_draw(attack, 0, 3); break;
    case 3: spoiled[message.body_bytes - 1] ^= 1; break;
    case 4: message.body_bytes = cr_attack_draw(attack, 0, (uint32_t)message.body_bytes); break;
    case 5:
        message.kind = (enum cr_bar_kind)cr_attack_draw(attack, CR_BAR_LIST, CR_BAR_VOTES);
        break;
    case 6: message.kind = CR_BAR_PROOF_STUCK; break;
    default: vote(attack, liar, victim, &far); return;
    }
    send(attack, liar, victim, &message);
}
