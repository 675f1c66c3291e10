/* SPDX-License-Identifier: Apache-2.0 */
/* operator.h: the operator, who changes the validators (docs/spec/epochs.md 6.7). It is the first
 * client, if the plan has `changes`. All nodes have a seat from the beginning; with `joiner` the
 * last one is not in the genesis and is added later. Stakes are removed and restored during the
 * faults, so that faults and ends of epochs meet. */
#ifndef CR_SIM_OPERATOR_H
#define CR_SIM_OPERATOR_H

#include "clients.h"
#include "node.h"

enum { CR_SIM_OPERATOR = 0 }; /* among the clients */

/* Call it after cr_sim_clients_init: completes the validators of the genesis and names the
 * operator. */
void cr_operator_init(struct cr_sim *sim);
/* Makes the operator's transactions, which are sent before `until_us`. */
void cr_operator_schedule(struct cr_sim *sim, uint64_t until_us);
/* The operation that adds or invites the last node. Its bytes are valid until the next call. */
struct cr_op cr_operator_add_joiner(const struct cr_sim *sim);
/* Makes a transaction of these operations, signed with `key`. `number` makes its id unique.
 * If the caller has set `out->expires`, the transaction is valid until that commit. */
void cr_operator_make_tx(const struct cr_sim *sim, const struct cr_public_key *key, uint32_t number,
                         const struct cr_op *ops, size_t ops_count, struct cr_client_tx *out);

/* The number of seats in the newest epoch of any node. */
uint32_t cr_operator_seats(const struct cr_sim *sim);
/* If the node has no stake, clients send their transactions in its mempool to other nodes. */
void cr_operator_send_away(struct cr_sim_node *node);

#endif
