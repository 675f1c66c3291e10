/* SPDX-License-Identifier: Apache-2.0 */
/* join_proof.h: proofs of possession of a key (wire/op_form.h), for the operations of commands. */
#ifndef CR_CLI_JOIN_PROOF_H
#define CR_CLI_JOIN_PROOF_H

#include "cli/requests.h"

/* Sets the member "proof" of `json`: `key` is to belong to `holder` on the chain of these nodes.
 * Prints a failure and returns the exit code. */
int cr_cli_add_proof(json_t *json, struct cr_urls *urls, struct cr_secret_key *key,
                     const struct cr_hash *holder);

#endif
