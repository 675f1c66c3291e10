/* SPDX-License-Identifier: Apache-2.0 */
/* member_count.h: warns of a committee that is too large for the promise against floods. */
#ifndef CR_CLI_VALIDATOR_MEMBER_COUNT_H
#define CR_CLI_VALIDATOR_MEMBER_COUNT_H

#include "cli/cli.h"
#include "wire/tx.h"

/* Up to so many equal members, CR_HELD_VERTICES_MAX covers all equivocators within F. */
enum { CR_FLOOD_PROOF_MEMBERS = 36 };
/* The same for any stakes. With open joining, nearly all members can be within F. */
enum { CR_FLOOD_PROOF_OPEN_MEMBERS = 21 };

void cr_cli_warn_of_large_genesis(const struct cr_genesis *genesis);
/* Asks the nodes only if the transaction, or a proposal in it, can add a member or open
 * joining. */
void cr_cli_warn_of_more_members(const struct cr_tx *tx);

#endif
