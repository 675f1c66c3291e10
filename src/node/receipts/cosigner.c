/* SPDX-License-Identifier: Apache-2.0 */
#include "node/receipts/cosigner.h"

#include <stdlib.h>

struct cr_cosigner {
    const struct cr_genesis *genesis;
    char name[CR_NOTE_NAME_BYTES];
    struct cr_secret_key *secret;
    struct cr_public_key public;
    struct cr_endorsement endorsement;
};

static bool make_key(struct cr_cosigner *c, uint64_t era, struct cr_consensus_key *consensus_key)
{
    union cr_key_answer answer;
    uint8_t body[8];
    cr_store_le(body, era, sizeof body);
    enum cr_err err = cr_consensus_key_use(consensus_key, CR_KEY_COSIGNER, &c->genesis->id, body,
                                           sizeof body, &answer, NULL);
    if (err == CR_OK)
        err = cr_secret_key_from_seed(CR_ALG_MLDSA44, answer.cosigner.seed.bytes, &c->secret);
    explicit_bzero(&answer.cosigner.seed, sizeof answer.cosigner.seed);
    if (err != CR_OK) return false;
    cr_secret_key_public(c->secret, &c->public);
    c->endorsement = answer.cosigner.endorsement;
    return true;
}

struct cr_cosigner *cr_cosigner_new(const struct cr_genesis *genesis, const char *validator,
                                    uint64_t era, struct cr_consensus_key *consensus_key)
{
    struct cr_cosigner *c = calloc(1, sizeof *c);
    if (!c) return NULL;
    c->genesis = genesis;
    cr_cosigner_name(genesis->chain, validator, c->name);
    if (make_key(c, era, consensus_key)) return c;
    cr_cosigner_free(c);
    return NULL;
}

void cr_cosigner_free(struct cr_cosigner *c)
{
    if (c) cr_secret_key_free(c->secret);
    free(c);
}

static bool cosign(const struct cr_cosigner *c, const char *name, const struct cr_tree_head *head,
                   uint64_t timestamp_ms, struct cr_writer *out)
{
    struct cr_cosignature line;
    uint8_t message[CR_COSIGNED_BYTES_MAX], signature[CR_SIG_BYTES_MAX];
    size_t bytes = 0;
    cr_cosignature_begin(&line, name, &c->public, timestamp_ms / 1000);
    const size_t count = cr_cosignature_message(&line, head, message);
    if (cr_sign(c->secret, (const uint8_t *)"", 0, message, count, signature, &bytes) != CR_OK)
        return false;
    cr_write_bytes(out, signature, bytes);
    return true;
}

size_t cr_cosigner_answer(const struct cr_cosigner *c, const struct cr_cosign_message *request,
                          const struct cr_hash *effects, uint8_t out[CR_COSIGN_BYTES_MAX])
{
    struct cr_writer answer = cr_writer_of(out, CR_COSIGN_BYTES_MAX);
    struct cr_summary summary;
    if (cr_summary_decode(request->summary, CR_SUMMARY_BYTES, &summary) != CR_OK) return 0;
    const struct cr_hash digest = cr_summary_digest(&summary);
    if (!cr_hash_equal(&digest, effects)) return 0;
    const struct cr_tree_head head = cr_tree_head_of(c->genesis->chain, &c->genesis->id,
                                                     request->flags & CR_COSIGN_OF_STATE, &summary);
    cr_write_le(&answer, CR_COSIGN_MESSAGE, 1);
    cr_write_le(&answer, request->flags | CR_COSIGN_ANSWER, 1);
    cr_write_bytes(&answer, request->summary, CR_SUMMARY_BYTES);
    if (!cosign(c, c->name, &head, summary.timestamp_ms, &answer)) return 0;
    if ((request->flags & CR_COSIGN_AS_LOG) &&
        !cosign(c, head.origin, &head, summary.timestamp_ms, &answer))
        return 0;
    if (request->flags & CR_COSIGN_WITH_KEY)
        cr_write_bytes(&answer, &c->endorsement, sizeof c->endorsement);
    return answer.position;
}
