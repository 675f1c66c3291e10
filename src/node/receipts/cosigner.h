/* SPDX-License-Identifier: Apache-2.0 */
/* cosigner.h: signs the tree heads of commits that this node has executed. One thread. */
#ifndef CR_NODE_RECEIPTS_COSIGNER_H
#define CR_NODE_RECEIPTS_COSIGNER_H

#include "node/signer/consensus_key.h"
#include "receipt/note.h"
#include "wire/cosign_message.h"

_Static_assert((int)CR_COSIGN_SUMMARY_BYTES == (int)CR_SUMMARY_BYTES &&
                   CR_COSIGN_KEY_BYTES == sizeof(struct cr_endorsement) &&
                   (int)CR_COSIGN_OF_STATE == (int)CR_TREE_OF_STATE,
               "the message has these parts");

/* It borrows `genesis`. NULL: out of memory, or the consensus key does not sign. */
struct cr_cosigner *cr_cosigner_new(const struct cr_genesis *genesis, const char *validator,
                                    uint64_t era, struct cr_consensus_key *consensus_key);
void cr_cosigner_free(struct cr_cosigner *cosigner); /* NULL is allowed */

/* `effects` is our own digest of the commit that the request names. Returns the length of the
 * answer; 0: there is none. */
size_t cr_cosigner_answer(const struct cr_cosigner *cosigner,
                          const struct cr_cosign_message *request, const struct cr_hash *effects,
                          uint8_t out[CR_COSIGN_BYTES_MAX]);

#endif
