/* SPDX-License-Identifier: Apache-2.0 */
/* byz.h: liars (Byzantine nodes). A liar runs the same core and host as all others. Active plan
 * entries change what it signs, what it sends and what it answers.
 *
 * The liars of a run are fixed at its beginning (setup value `liars`): nodes with at most F stake,
 * so that all promises of the protocol must hold for the others. Lies of other nodes do nothing. A
 * lie that lasts until the end of the faults continues while everything else heals.
 */
#ifndef CR_SIM_BYZ_H
#define CR_SIM_BYZ_H

#include "body.h"
#include "network.h"

struct cr_sim;
struct cr_sim_node;
struct cr_client_tx;

/* Sets sim->liars: the planned ones, except those that would bring their stake above F. */
void cr_sim_byz_init(struct cr_sim *sim);
/* Whether liars hold at most F stake in every epoch, if all stakes stay between `least` and
 * `most`. */
bool cr_sim_byz_is_bounded(const struct cr_sim *sim, const uint64_t *least, const uint64_t *most);
bool cr_sim_byz_is_liar(const struct cr_sim *sim, uint32_t node);
/* Whether the entry at this place of the plan continues after the faults. */
bool cr_sim_byz_goes_on(const struct cr_sim *sim, uint32_t number);

/* Hooks for liars. This one changes the header of a proposal before it is signed. */
void cr_sim_byz_propose(struct cr_sim_node *node, struct cr_header *header);
/* Sends a frame, or what the liar sends instead. Takes over the reference. */
void cr_sim_byz_send(struct cr_sim_node *node, uint32_t peer, enum cr_stream stream,
                     struct cr_frame *frame);
/* Answers a peer's FETCH with the forged vertices that only the liar has. */
void cr_sim_byz_answer(struct cr_sim_node *node, uint32_t peer, const struct cr_message *fetch);
/* Changes which old commits its answer to SYNC covers. */
void cr_sim_byz_misread(struct cr_sim_node *node, uint32_t peer, struct cr_message *sync);
/* Sends a frame that was held back until now. Takes over the reference. */
void cr_sim_byz_release(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame);

/* ---- forge.c: vertices that no core would make ---- */
/* Flag on a signer: the signature is for another chain. The stub signer's number includes the
 * signature context. */
enum { CR_SIGNED_ELSEWHERE = 1 << 16 };
/* A header under the stub signature of `signer`, encoded into `out`; returns the count of bytes. */
uint32_t cr_forge_head(const struct cr_header *header, uint32_t signer, uint8_t *out, size_t max);
/* The same with its payload, as a VERTEX frame. */
struct cr_frame *cr_forge_frame(const struct cr_header *header, const uint8_t *payload,
                                uint32_t signer);
/* Another vertex for the same slot, which differs in its timestamp only. salt > 0. */
struct cr_frame *cr_forge_copy(const struct cr_vertex *vertex, uint32_t salt);
/* A signed vertex that breaks one rule; kind < CR_FORGERIES. */
struct cr_frame *cr_forge_broken(const struct cr_vertex *vertex, uint32_t kind,
                                 const struct cr_committee *committee, struct cr_prng *prng);
/* Fills a payload with copies of one transaction, and describes it in the header. The bytes are
 * valid until the next call. */
const uint8_t *cr_forge_payload(struct cr_header *header, const struct cr_client_tx *tx,
                                uint32_t bytes_max);
/* A vertex of a later round, full of one transaction, whose parents nobody has. */
struct cr_frame *cr_forge_orphan(const struct cr_vertex *vertex, uint32_t ahead,
                                 const struct cr_client_tx *tx, uint32_t payload_bytes_max,
                                 struct cr_prng *prng);
/* A frame that does not decode, made from a valid one; kind < CR_GARBAGES. */
struct cr_frame *cr_forge_garbage(const struct cr_frame *frame, uint32_t kind,
                                  struct cr_prng *prng);
enum { CR_FORGERIES = 18, CR_GARBAGES = 6 };

/* Fails the run if liars hold more than F stake in this epoch. */
void cr_sim_byz_check_stake(const struct cr_sim_node *node, const struct cr_committee *before);

#endif
