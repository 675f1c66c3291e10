/* SPDX-License-Identifier: Apache-2.0 */
/* key_copies.h: backs up and restores the two keys of a validator (docs/guides/keys.md).
 *
 * No function gives up a key, not even a damaged one, and each can be repeated after an
 * interruption. Failures stay in the job. CR_ERR_EXISTS: another key is in the way. */
#ifndef CR_REPAIR_KEY_COPIES_H
#define CR_REPAIR_KEY_COPIES_H

#include "repair/key_file.h"

/* Copies the keys in use, or those in keys/next, into `folder`. Returns whether the folder has the
 * secret of the consensus key. */
bool cr_keys_back_up(struct cr_repair_job *job, const char *folder, bool takes_next);

/* These lock the node, and take the keys in `folder`. */

/* As the keys in use. `replaces`: also where there are other keys, or a signer has them.
 * `is_copied` tells for each role whether the node has lacked that key. */
void cr_keys_restore(struct cr_repair_job *job, const char *folder, bool replaces,
                     bool is_copied[CR_KEY_ROLES]);
/* As the keys of a rotation that waits for its epoch. */
void cr_keys_restore_next(struct cr_repair_job *job, const char *folder);
/* As the consensus key before a rotation, which the node needs once more to certify it. Returns
 * whether the file `out` has the secret now. */
bool cr_keys_restore_old(struct cr_repair_job *job, const char *folder, struct cr_repair_path *out);

#endif
