/* SPDX-License-Identifier: Apache-2.0 */
/* keys.h: stubs for crypto/keys.h and the verifier. A signature is a hash of the public key and the
 * message, followed by zeros. */
#ifndef CR_SIM_NODES_KEYS_H
#define CR_SIM_NODES_KEYS_H

#include "crypto/keys.h"
#include "store/testing/memory_disk.h"

enum cr_key_role { CR_ROLE_CONSENSUS = 1, CR_ROLE_TRANSPORT, CR_ROLE_CLIENT };

struct cr_secret_key {
    struct cr_public_key public;
};

struct cr_secret_key cr_stub_key(enum cr_key_role role, uint32_t number);
/* Writes both key files of a validator. With a signer, consensus.key only refers to that. */
void cr_stub_keys_write(struct cr_memory_disk *disk, uint32_t number);
/* Writes the consensus key of a validator to the disk of its signer. */
void cr_stub_keys_write_signer(struct cr_memory_disk *disk, uint32_t number);
extern const struct cr_verifier cr_stub_verifier;

#endif
