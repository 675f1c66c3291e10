/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/request.h"

#include "consensus/committee.h"
#include "wire/op_form.h"
#include "wire/tx.h"

size_t cr_key_answer_bytes(enum cr_key_use use)
{
    const union cr_key_answer *answer = NULL;
    if (use == CR_KEY_COSIGNER) return sizeof answer->cosigner;
    if (use == CR_KEY_LAST) return sizeof answer->last;
    if (use == CR_KEY_WITNESS) return sizeof answer->witnessed;
    if (use == CR_KEY_MAKE) return sizeof answer->public_key;
    if (use == CR_KEY_LABEL) return sizeof answer->label;
    return use == CR_KEY_ADD ? 0 : CR_MLDSA65_SIG_BYTES;
}

static bool decode_epoch(struct cr_key_request *request)
{
    struct cr_reader reader = cr_reader_of(request->body, request->count);
    struct cr_epoch_cert cert;
    if (request->count != CR_EPOCH_CERT_HEAD_BYTES || cr_epoch_cert_read(&reader, &cert) != CR_OK)
        return false;
    request->epoch = cert.epoch.number;
    request->digest = cr_epoch_origin(&request->genesis_id, &cert.epoch);
    return true;
}

static bool decode_tx(struct cr_key_request *request)
{
    struct cr_tx tx;
    struct cr_op op;
    if (cr_tx_decode_unsigned(request->body, request->count, &tx) != CR_OK || tx.ops_count > 2 ||
        !cr_hash_equal(&tx.account, &request->account))
        return false;
    for (size_t at = 0; cr_tx_op_next(&tx, &at, &op);) {
        if (op.type != CR_OP_REGISTER && op.type != CR_OP_EVIDENCE && op.type != CR_OP_UNJAIL &&
            op.type != CR_OP_READY)
            return false;
    }
    request->digest = tx.id;
    return true;
}

static bool decode_possession(struct cr_key_request *request)
{
    struct cr_key_possession body;
    if (request->count != sizeof body) return false;
    memcpy(&body, request->body, sizeof body);
    if (body.operation != CR_OP_JOIN && body.operation != CR_OP_PROFILE) return false;
    const uint32_t protocol = (uint32_t)cr_load_le(body.protocol, sizeof body.protocol);
    request->digest =
        cr_possession_digest(&request->genesis_id, protocol, body.operation, &body.holder);
    return true;
}

bool cr_key_request_decode(struct cr_key_request *request)
{
    switch (request->use) {
    case CR_KEY_VERTEX:
        if (cr_header_decode(request->body, request->count, &request->header) != CR_OK) break;
        request->digest = cr_header_digest(request->body, request->count);
        return true;
    case CR_KEY_EPOCH: return decode_epoch(request);
    case CR_KEY_TX: return decode_tx(request);
    case CR_KEY_COSIGNER: return request->count == 8;
    case CR_KEY_POSSESSION: return decode_possession(request);
    case CR_KEY_MAKE:
    case CR_KEY_LABEL:
    case CR_KEY_WITNESS:
    case CR_KEY_LAST: return request->count == 0;
    case CR_KEY_ADD: return request->count == CR_HASH_BYTES;
    }
    return false;
}

bool cr_key_request_read(const uint8_t *bytes, size_t count, struct cr_key_request *out)
{
    if (count < CR_KEY_HEAD_BYTES || count > CR_KEY_REQUEST_BYTES_MAX) return false;
    out->use = (enum cr_key_use)bytes[0];
    memcpy(&out->genesis_id, bytes + 1, CR_HASH_BYTES);
    memcpy(&out->account, bytes + 1 + CR_HASH_BYTES, CR_HASH_BYTES);
    out->body = bytes + CR_KEY_HEAD_BYTES;
    out->count = count - CR_KEY_HEAD_BYTES;
    return cr_key_request_decode(out);
}

static enum cr_err sign(const struct cr_secret_key *key, const void *context, size_t context_bytes,
                        const struct cr_hash *digest, uint8_t out[CR_SIG_BYTES_MAX])
{
    size_t count;
    return cr_sign(key, context, context_bytes, digest->bytes, CR_HASH_BYTES, out, &count);
}

/* Its key follows from the consensus key, the chain and the era. */
static enum cr_err make_cosigner(const struct cr_key_request *request,
                                 const struct cr_secret_key *key, union cr_key_answer *out)
{
    struct cr_endorsement *e = &out->cosigner.endorsement;
    struct cr_hash parts[] = {{CR_COSIGNER_CONTEXT}, request->genesis_id, {{0}}};
    struct cr_secret_key *made = NULL;
    struct cr_public_key public;
    uint8_t signature[CR_SIG_BYTES_MAX];
    memcpy(e->era, request->body, sizeof e->era);
    memcpy(parts[2].bytes, e->era, sizeof e->era);
    const struct cr_hash purpose = cr_hash_of(parts, sizeof parts);
    enum cr_err err = cr_secret_key_derive(key, &purpose, &out->cosigner.seed);
    if (err == CR_OK)
        err = cr_secret_key_from_seed(CR_ALG_MLDSA44, out->cosigner.seed.bytes, &made);
    if (err != CR_OK) return err;
    cr_secret_key_public(made, &public);
    cr_secret_key_free(made);
    memcpy(e->key, public.bytes, sizeof e->key);
    cr_secret_key_public(key, &public);
    memcpy(e->consensus_key, public.bytes, sizeof e->consensus_key);
    const struct cr_hash digest = cr_endorsement_digest(e, &request->genesis_id);
    err = sign(key, CR_COSIGNER_CONTEXT, strlen(CR_COSIGNER_CONTEXT), &digest, signature);
    memcpy(e->signature, signature, sizeof e->signature);
    return err;
}

struct context {
    const void *bytes; /* NULL: the answer is no signature of the digest */
    size_t count;
};

static struct context context_of(const struct cr_key_request *request,
                                 uint8_t buffer[CR_VERTEX_CONTEXT_BYTES])
{
    if (request->use == CR_KEY_TX) return (struct context){CR_TX_CONTEXT, CR_TX_CONTEXT_BYTES};
    if (request->use == CR_KEY_EPOCH)
        return (struct context){CR_EPOCH_CONTEXT, CR_EPOCH_CONTEXT_BYTES};
    if (request->use == CR_KEY_POSSESSION)
        return (struct context){CR_POSSESSION_CONTEXT, CR_POSSESSION_CONTEXT_BYTES};
    if (request->use != CR_KEY_VERTEX) return (struct context){0};
    cr_vertex_context(&request->genesis_id, buffer);
    return (struct context){buffer, CR_VERTEX_CONTEXT_BYTES};
}

bool cr_key_answer_is_valid(const struct cr_key_request *request, const struct cr_public_key *key,
                            const union cr_key_answer *answer)
{
    uint8_t buffer[CR_VERTEX_CONTEXT_BYTES];
    if (request->use == CR_KEY_COSIGNER) {
        const struct cr_endorsement *e = &answer->cosigner.endorsement;
        const struct cr_hash digest = cr_endorsement_digest(e, &request->genesis_id);
        return cr_signature_is_valid(key, CR_COSIGNER_CONTEXT, strlen(CR_COSIGNER_CONTEXT), &digest,
                                     e->signature);
    }
    const struct context context = context_of(request, buffer);
    return context.bytes == NULL || cr_signature_is_valid(key, context.bytes, context.count,
                                                          &request->digest, answer->signature);
}

enum cr_err cr_key_request_sign(const struct cr_key_request *request,
                                const struct cr_secret_key *key, union cr_key_answer *out)
{
    uint8_t buffer[CR_VERTEX_CONTEXT_BYTES];
    if (request->use == CR_KEY_COSIGNER) return make_cosigner(request, key, out);
    const struct context context = context_of(request, buffer);
    CR_ASSERT(context.bytes != NULL);
    return sign(key, context.bytes, context.count, &request->digest, out->signature);
}
