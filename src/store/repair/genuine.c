/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/genuine.h"

#include "crypto/verifier.h"
#include "ledger/epochs/validators.h"

bool cr_vertex_is_whole(const uint8_t *bytes, size_t count, struct cr_vertex *out)
{
    if (cr_vertex_decode(bytes, count, out) != CR_OK) return false;
    const struct cr_hash root = cr_hash_of(out->payload, out->header.payload_bytes);
    return cr_hash_equal(&root, &out->header.payload_root);
}

bool cr_vertex_is_signed(const struct cr_genesis *genesis, const struct cr_state *state,
                         uint64_t epoch, const struct cr_vertex *vertex)
{
    const struct cr_header *header = &vertex->header;
    struct cr_genesis_validator author;
    uint8_t context[CR_VERTEX_CONTEXT_BYTES];
    if (header->epoch == 0) return false;
    if (state == NULL) {
        if (header->author >= genesis->validators_count) return false;
        author = genesis->validators[header->author];
    } else if (!cr_validators_find(genesis, state, cr_min(header->epoch, epoch), header->author,
                                   &author)) {
        return false;
    }
    cr_vertex_context(&genesis->id, context);
    return vertex->sig_alg == author.consensus_key.alg &&
           cr_signature_is_valid(&author.consensus_key, context, sizeof context, &vertex->digest,
                                 vertex->signature);
}
