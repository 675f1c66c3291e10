/* SPDX-License-Identifier: Apache-2.0 */
/* possession.h: proofs of possession of keys (wire/op_form.h). */
#ifndef CR_CLI_POSSESSION_H
#define CR_CLI_POSSESSION_H

#include "cli/requests.h"

/* Signs with the secret key in `path` that `holder` is to have it, on the chain of `urls`. Returns
 * {"key": ..., "proof": ...} as the operations KEY and ENROL have them. NULL: printed the failure,
 * and *code is the exit code. */
json_t *cr_cli_prove_possession(struct cr_urls *urls, const char *path,
                                const struct cr_hash *holder, int *code);

#endif
