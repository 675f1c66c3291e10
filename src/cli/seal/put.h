/* SPDX-License-Identifier: Apache-2.0 */
/* put.h: --seal for commands that send one PUT. The operations
 * that name and fill the pending file get a keyed hash in place of the value, so that a retry finds
 * its stored transaction. The value is sealed only when a new one is signed. */
#ifndef CR_CLI_SEAL_PUT_H
#define CR_CLI_SEAL_PUT_H

#include "cli/seal/collections.h"
#include "cli/tx/tx.h"

extern struct cr_seal_words cr_sealed_put;

/* Sets `complete` and `amend` if the words have --seal. Then `make` must return a list whose last
 * operation is the PUT. */
struct cr_tx_command cr_sealed_put_add_hooks(int words, char **word, struct cr_tx_command own);
/* After `check-failed`: says so if the readers have changed. Returns the exit code. */
int cr_sealed_put_explain(void);

/* Opens the collection for a draft, and refuses one that has to be the same each time. */
int cr_cli_collection_open_to_send(const struct cr_tx_draft *draft, struct cr_seal_words words,
                                   const struct cr_seal_pin *pin, struct cr_collection **out);

#endif
