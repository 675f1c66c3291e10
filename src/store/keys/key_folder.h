/* SPDX-License-Identifier: Apache-2.0 */
/* key_folder.h: replaces the keys of a validator by those in KEYS/next (docs/guides/keys.md).
 *
 *   KEYS/           consensus.key, transport.key, guard: in use
 *   KEYS/next/      the same three files, until the chain names these keys
 *   KEYS/old/ID/    both replaced keys; ID: 16 digits of the account of the consensus key
 *
 * The old keys are linked into their folder first. Then the three files move up, the guard last. So
 * no key is ever lost, and a rotation is unfinished exactly if next/guard guards consensus.key. */
#ifndef CR_STORE_KEYS_KEY_FOLDER_H
#define CR_STORE_KEYS_KEY_FOLDER_H

#include "store/files.h"

enum { CR_KEY_PATH_BYTES = 1024 };

struct cr_key_folder {
    const struct cr_files *io;
    const char *path;
};

/* The path of the consensus key with this account after it was replaced. False: no such file. */
bool cr_key_folder_find_old(const struct cr_key_folder *keys, const struct cr_hash *account,
                            char out[CR_KEY_PATH_BYTES]);
/* Gives both keys in use a second name in old/, before an operator replaces them. The chain may
 * still name them, so their folder gets this empty file. `account`: of the consensus key. */
#define CR_KEYS_DISPLACED "displaced"
CR_MUST_CHECK enum cr_err cr_key_folder_displace(const struct cr_key_folder *keys,
                                                 const struct cr_hash *account,
                                                 struct cr_store_failure *failure);
/* `account`: of the consensus key in use. The guard in next/ may be open; it stays valid. */
CR_MUST_CHECK enum cr_err cr_key_folder_rotate(const struct cr_key_folder *keys,
                                               const struct cr_hash *account,
                                               struct cr_store_failure *failure);
/* Replaces next/guard by one that says that nothing was signed: a key signs only after
 * its guard has moved up. `next`: the account of next/consensus.key. */
CR_MUST_CHECK enum cr_err cr_key_folder_renew_next_guard(const struct cr_key_folder *keys,
                                                         const struct cr_hash *next,
                                                         struct cr_store_failure *failure);
/* Completes a rotation that a crash has interrupted, if there is one. Call it before transport.key
 * and the guard are read. `account`: of consensus.key. It fails if next/guard cannot be read. */
CR_MUST_CHECK enum cr_err cr_key_folder_recover(const struct cr_key_folder *keys,
                                                const struct cr_hash *account,
                                                struct cr_store_failure *failure);

#endif
