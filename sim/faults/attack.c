/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/attack.h"

#include "crypto/hash.h"

bool cr_attack_begin(struct cr_attack *attack, struct cr_sim *sim, uint32_t victim,
                     struct cr_prng *prng)
{
    const struct cr_sim_node *node = &sim->nodes[victim];
    if (!node->alive || node->view->core == NULL || cr_sim_byz_is_liar(sim, victim)) return false;
    *attack = (struct cr_attack){.sim = sim,
                                 .victim = node,
                                 .committee = &node->view->committee,
                                 .round = cr_max32(node->stats.clock, 1),
                                 .prng = prng};
    for (uint32_t i = 0; i < attack->committee->validators_count; i++) {
        if (cr_sim_byz_is_liar(sim, i) && attack->committee->stake[i] > 0)
            attack->liars[attack->liars_count++] = i;
    }
    return attack->liars_count > 0;
}

static struct cr_hash invent_digest(const struct cr_attack *attack, uint32_t author)
{
    const uint32_t name[2] = {attack->sim->adversary.forged_count, author};
    return cr_hash_of(name, sizeof name);
}

static void add_parent(struct cr_header *header, uint32_t author, const struct cr_hash *digest)
{
    cr_authors_add(&header->parents, author);
    header->parent_digests[author] = *digest;
}

static bool has_quorum(const struct cr_attack *attack, const struct cr_header *header)
{
    return cr_committee_stake_of(attack->committee, &header->parents) >= attack->committee->quorum;
}

static void add_correct_parents(struct cr_attack *attack, bool is_thrifty, uint32_t shunned,
                                struct cr_header *header)
{
    const uint32_t n = header->validators_count, first = cr_attack_draw(attack, 0, n - 1);
    for (uint32_t i = 0; i < n && !(is_thrifty && has_quorum(attack, header)); i++) {
        const uint32_t author = (first + i) % n;
        const struct cr_hash *sent =
            cr_check_sent(attack->sim, author, header->epoch, header->round - 1);
        if (sent != NULL && !cr_authors_has(&header->parents, author) && !(shunned >> author & 1))
            add_parent(header, author, sent);
    }
}

/* `refs` has one reference for each author; round 0: none. */
static void add_references(struct cr_attack *attack, const struct cr_forgery *forgery,
                           const struct cr_ref *refs, struct cr_header *header)
{
    for (uint32_t a = 0; a < header->validators_count; a++) {
        if (refs[a].round + 1 == header->round) add_parent(header, a, &refs[a].digest);
    }
    add_correct_parents(attack, forgery->is_thrifty, forgery->shunned, header);
    if (forgery->shunned != 0) add_correct_parents(attack, true, 0, header);
    for (uint32_t a = 0; a < header->validators_count; a++) {
        if (refs[a].round == 0 || cr_authors_has(&header->parents, a)) continue;
        header->old[header->old_count++] = refs[a];
    }
    if (refs[header->author].round != 0) return;
    header->gc_round = header->round - 2; /* it has no own parent */
    header->old_count = 0;
}

static const uint8_t *add_payload(const struct cr_attack *attack, uint32_t bytes_max,
                                  struct cr_header *header)
{
    const struct cr_sim_clients *clients = &attack->sim->clients;
    if (bytes_max == 0 || clients->txs_count == 0 || clients->txs[0].of_process)
        return (const uint8_t *)"";
    clients->txs[0].is_leaked |= clients->txs[0].submit_us > attack->sim->now_us;
    return cr_forge_payload(header, &clients->txs[0], bytes_max);
}

uint32_t cr_attack_forge(struct cr_attack *attack, const struct cr_forgery *forgery)
{
    static struct cr_header header;
    struct cr_adversary *adversary = &attack->sim->adversary;
    struct cr_ref refs[CR_SIM_NODES_MAX] = {0};
    cr_header_clear(&header);
    header.epoch = attack->committee->epoch;
    header.round = forgery->round;
    header.author = forgery->author;
    header.validators_count = attack->committee->validators_count;
    header.timestamp_ms = cr_sim_node_wall_ms(attack->victim);
    header.payload_root = cr_hash_of("", 0);
    /* Validators ignore this field. It makes each forgery another vertex. */
    header.evidence[header.evidence_count++] = invent_digest(attack, CR_SIM_NODES_MAX);
    for (uint32_t a = 0; a < header.validators_count; a++) {
        const uint32_t round = forgery->invented_old > 0 ? forgery->invented_old : header.round - 1;
        if (forgery->invented >> a & 1)
            refs[a] = (struct cr_ref){round, a, invent_digest(attack, a)};
    }
    for (uint32_t i = 0; i < forgery->below_count; i++) {
        const struct cr_ref *ref = &adversary->forged[forgery->below[i]].ref;
        refs[ref->author] = *ref;
    }
    if (header.round > 1) add_references(attack, forgery, refs, &header);
    for (uint32_t a = 0; a < header.validators_count && header.round == 1; a++) {
        const struct cr_hash genesis = cr_committee_genesis_digest(attack->committee, a);
        add_parent(&header, a, &genesis);
    }
    if (!has_quorum(attack, &header)) return CR_MAP_NONE;

    const uint8_t *payload = add_payload(attack, forgery->payload_bytes, &header);
    struct cr_frame *frame = cr_forge_frame(&header, payload, header.author);
    const struct cr_hash digest = cr_header_digest(frame->bytes + 1, cr_header_bytes(&header));
    adversary->forged = cr_run_grow(adversary->forged, &adversary->forged_max,
                                    adversary->forged_count + 1, sizeof adversary->forged[0]);
    adversary->forged[adversary->forged_count] =
        (struct cr_forged){{header.round, header.author, digest}, header.epoch, frame};
    cr_map_put(&adversary->by_digest, &digest, adversary->forged_count);
    return adversary->forged_count++;
}

void cr_attack_send(struct cr_attack *attack, uint32_t liar, uint32_t node, uint32_t place)
{
    struct cr_sim *sim = attack->sim;
    sim->check.flooded++;
    cr_network_send(sim, liar, node, CR_STREAM_CONSENSUS,
                    cr_frame_share(sim->adversary.forged[place].frame));
}

/* Newest first, each vertex is referenced when it arrives. Oldest first, it can be accepted. */
void cr_attack_show_part(struct cr_attack *attack, uint32_t first, uint32_t end)
{
    const uint32_t node = attack->victim->self;
    if (first == end) return;
    const uint32_t liar = attack->sim->adversary.forged[end - 1].ref.author;
    if (end - first > 1 && cr_attack_draw(attack, 0, 3) > 0) {
        for (uint32_t place = end; place-- > first;)
            cr_attack_send(attack, liar, node, place);
    }
    for (uint32_t place = first; place < end; place++)
        cr_attack_send(attack, liar, node, place);
}

void cr_attack_show(struct cr_attack *attack, uint32_t first)
{
    cr_attack_show_part(attack, first, attack->sim->adversary.forged_count);
}
