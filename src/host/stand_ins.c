/* SPDX-License-Identifier: Apache-2.0 */
#include "host/stand_ins.h"

void cr_stand_ins_note(struct cr_stand_ins *chain, const struct cr_vertex *vertex)
{
    const struct cr_header *header = &vertex->header;
    CR_ASSERT(header->round > chain->horizon);
    const uint32_t place = header->round - chain->horizon;
    if (place >= CR_ROUND_WINDOW || chain->links[place].is_logged ||
        !cr_authors_has(&header->parents, header->author)) {
        chain->is_no_chain = true;
        return;
    }
    chain->links[place] = (struct cr_chain_link){vertex->digest, true};
    chain->links[place - 1].digest = header->parent_digests[header->author];
    chain->highest = cr_max32(chain->highest, header->round);
}

bool cr_stand_ins_suffice(const struct cr_stand_ins *chain, uint32_t leader_round)
{
    if (chain->is_no_chain || chain->highest < leader_round) return false;
    for (uint32_t round = cr_max32(leader_round, 1); round <= chain->highest; round++)
        if (!chain->links[round - chain->horizon].is_logged) return false;
    return true;
}

/* A digest that no logged vertex names only links two stand-ins, so any one will do. */
static struct cr_hash digest_of(const struct cr_stand_ins *chain, uint32_t round)
{
    struct cr_hash digest = chain->links[round - chain->horizon].digest;
    if (cr_hash_is_zero(&digest)) cr_store_le(digest.bytes, round, 4);
    return digest;
}

bool cr_stand_ins_make(const struct cr_stand_ins *chain, const struct cr_committee *committee,
                       uint32_t round, struct cr_vertex *out)
{
    const uint32_t author = cr_authors_next(&committee->members, 0);
    struct cr_header *header = &out->header;
    CR_ASSERT(round > chain->horizon && round <= chain->highest);
    if (chain->links[round - chain->horizon].is_logged) return false;
    *out = (struct cr_vertex){.digest = digest_of(chain, round)};
    header->epoch = committee->epoch;
    header->round = round;
    header->author = author;
    header->validators_count = committee->validators_count;
    cr_authors_add(&header->parents, author);
    header->parent_digests[author] =
        round == 1 ? cr_committee_genesis_digest(committee, author) : digest_of(chain, round - 1);
    return true;
}
