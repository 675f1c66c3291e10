/* SPDX-License-Identifier: Apache-2.0 */
/* possession.h: proofs of possession of keys (wire/op_form.h). */
#ifndef CR_CLI_TX_POSSESSION_H
#define CR_CLI_TX_POSSESSION_H

#include "cli/requests.h"
#include "wire/tx.h"

/* Signs with the secret key in `path` that `holder` is to have it by an operation of this type, on
 * the chain of `urls`. Returns {"key": ..., "proof": ...} as the operations KEY and ENROL have
 * them. NULL: printed the failure, and *code is the exit code. */
json_t *cr_cli_prove_possession(struct cr_urls *urls, const char *path, enum cr_op_type purpose,
                                const struct cr_hash *holder, int *code);
/* The same for a file that serves two operations. "proof" is for the first one, and "proofs" has
 * both by the names of the operations. */
json_t *cr_cli_prove_for_file(struct cr_urls *urls, const char *path,
                              const enum cr_op_type purposes[2], const struct cr_hash *holder,
                              int *code);
/* NULL: the file has none. */
json_t *cr_cli_proof_in(const json_t *file, enum cr_op_type purpose);

#endif
