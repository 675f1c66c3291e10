/* SPDX-License-Identifier: Apache-2.0 */
/* payers.h: clients that pay and write records by the rules of docs/guides/payments.md, Outcomes,
 * while requests and answers get lost. They sign a payment again when a node calls it expired.
 * With contracts, one more client deploys puppets, and two call them with random scripts. */
#ifndef CR_SIM_NODES_PAYERS_H
#define CR_SIM_NODES_PAYERS_H

#include "world.h"

/* Sends one new payment once. False: it has no outcome within two seconds. */
bool cr_payers_pay_at(uint32_t machine);
/* Makes all machines validators that are not in the genesis. */
void cr_payers_add_validators(void);

/* The decider sets the last protocol of the setup. A chain without a decider needs no such step. */
void cr_payers_choose_protocol(void);
/* Returns when the chain has its last protocol. */
void cr_payers_await_protocol(void);
/* Writes all ballast of the setup. From then on, the clients of cr_payers_start keep changing
 * it. */
void cr_payers_write_ballast(void);

void cr_payers_start(void);
/* Waits until each knows the outcome of its last payment. Fails the run at `until_us`. */
void cr_payers_stop(uint64_t until_us);

#endif
