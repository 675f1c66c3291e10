/* SPDX-License-Identifier: Apache-2.0 */
/* peer_score.h: counts the faults of each peer by reason, and decides when to cut it off.
 *
 * A peer is cut off, for longer each time, when it sends what a correct node never sends: a frame
 * that does not decode, a vertex with a wrong signature, or a payload that does not match the
 * header. The sender is responsible even if another validator is the author, because every node
 * verifies a vertex before it passes it on.
 *
 * Two other reasons have a budget, and a peer is cut off only when it has used that up. An author
 * should not include a transaction whose client's signature it has not verified; but a single
 * failure could be this node's error. And requests are refused when a peer has cost this node too
 * much, which rarely happens to a correct peer.
 *
 * Everything else (too far ahead, over a quota, of another epoch) can come from correct peers that
 * are slow or fast, and is only counted. Conflicting vertices are not counted here: they are
 * evidence against their author (docs/spec/dag.md 3.5, 5.6).
 */
#ifndef CR_PEER_PEER_SCORE_H
#define CR_PEER_PEER_SCORE_H

#include "base/bucket.h"

/* Reasons. Those below CR_BLAME_FRAME are verdicts on vertices, which are only counted. */
enum {
    CR_BLAME_FRAME = 17, /* a message or a vertex that does not decode */
    CR_BLAME_SIGNATURE,  /* of a vertex: not valid for its author */
    CR_BLAME_PAYLOAD,    /* of a vertex: malformed, or not that of its header */
    CR_BLAME_UNASKED,    /* a range that was not requested */
    CR_BLAME_FORGED,     /* old commits that are not on this chain */
    CR_BLAME_CLIENT,     /* invalid clients' signatures in its own vertices */
    CR_BLAME_HELD,       /* not a fault: the peer sends faster than we verify */
    CR_BLAME_REQUESTS,   /* a request beyond its budget, which was refused */
    CR_BLAMES_COUNT,

    CR_BLAME_CHECKS_PER_S = 2000, /* signatures checked for one peer */
    CR_BLAME_CHECKS_BURST = 2048, /* some rounds of the largest committee */
    CR_BLAME_CLIENTS_PER_S = 1,   /* invalid clients' signatures in one author's vertices */
    CR_BLAME_CLIENTS_BURST = 64,
    CR_BLAME_REQUESTS_PER_S = 100, /* refused messages and requests of one peer */
    CR_BLAME_REQUESTS_BURST = 10000,
};

struct cr_peer_score {
    uint64_t counts[CR_BLAMES_COUNT];
    uint64_t cut_until_us; /* until then the peer is disconnected and its messages are ignored */
    uint64_t cut_us;       /* how long it was cut off the last time; 0: never */
    struct cr_bucket checks, clients, requests;
};

const char *cr_blame_text(uint32_t reason); /* from CR_BLAME_FRAME on */
/* Records `count` faults. Returns the length of the cut-off that they start, or 0 if none. */
uint64_t cr_blame(struct cr_peer_score *peer, uint32_t reason, uint32_t count, uint64_t now_us);
bool cr_blame_is_cut(const struct cr_peer_score *peer, uint64_t now_us);
/* Whether one more vertex of this peer may be verified now. If true, it is counted. */
bool cr_blame_may_check(struct cr_peer_score *peer, uint64_t now_us);

#endif
