/* SPDX-License-Identifier: Apache-2.0 */
/* payers.h: clients that pay and write records by the rules of docs/guides/payments.md, Outcomes,
 * while requests and answers get lost. They sign a payment again when a node calls it expired.
 * With contracts, one more client deploys puppets, and two call them with random scripts. */
#ifndef CR_SIM_NODES_PAYERS_H
#define CR_SIM_NODES_PAYERS_H

#include "world.h"

void cr_payers_start(const struct cr_hash *genesis_id);
/* Waits until each knows the outcome of its last payment. Fails the run at `until_us`. */
void cr_payers_stop(uint64_t until_us);

#endif
