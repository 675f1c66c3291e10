/* SPDX-License-Identifier: Apache-2.0 */
/* proposed.h: what a member must know before it approves a new head of a collection. Only the
 * proposer's own client has checked rule 5 of docs/spec/sealed.md. */
#ifndef CR_CLI_SEAL_PROPOSED_H
#define CR_CLI_SEAL_PROPOSED_H

#include "cli/requests.h"
#include "client/seal/head.h"

/* `proposal` is that of GET /v1/proposals/{id}. If `prints`, it shows the readers of each head. It
 * refuses one that hides who knows its secret, and returns the exit code. */
int cr_cli_check_proposed_heads(const json_t *proposal, bool prints);
/* Whether it writes a head, itself or by a proposal that it makes. */
bool cr_cli_proposes_head(const json_t *proposal);
/* The head that a transaction writes or proposes. False: there is none. */
bool cr_cli_find_head(const struct cr_tx *tx, struct cr_seal_head *out);
/* Appends to the array `ids` those proposals that it approves in either way, each once. */
void cr_cli_add_approved(const json_t *proposal, json_t *ids);
/* *out is false only if nobody has published a reader's key. Prints a failure and returns the exit
 * code. */
int cr_cli_may_have_readers(struct cr_client *client, bool *out);

#endif
