/* SPDX-License-Identifier: Apache-2.0 */
/* request.h: all that a node may ask of its consensus key (docs/spec/signer.md). A request has the
 * object, never a hash: the holder of the key decodes it and computes what is signed. */
#ifndef CR_NODE_SIGNER_REQUEST_H
#define CR_NODE_SIGNER_REQUEST_H

#include "crypto/keys.h"
#include "node/signer/token_label.h"
#include "receipt/note.h"
#include "wire/epoch_cert.h"
#include "wire/vertex.h"

enum cr_key_use {
    CR_KEY_VERTEX = 1,
    CR_KEY_EPOCH,
    CR_KEY_TX,
    CR_KEY_COSIGNER,
    CR_KEY_LAST, /* from here on only of a signer process */
    CR_KEY_ADD,
    CR_KEY_WITNESS,
    CR_KEY_MAKE,
    CR_KEY_LABEL,
    CR_KEY_POSSESSION,
};

enum {
    CR_KEY_USES_END = CR_KEY_POSSESSION + 1,
    CR_KEY_HEAD_BYTES = 1 + 2 * CR_HASH_BYTES,
    CR_KEY_REQUEST_BYTES_MAX = CR_EVIDENCE_BYTES_MAX + 4096,
};

/* The body of CR_KEY_POSSESSION. */
struct cr_key_possession {
    uint8_t protocol[4], operation;
    struct cr_hash holder;
};
_Static_assert(sizeof(struct cr_key_possession) == 37, "it is sent as it is");

struct cr_key_request {
    enum cr_key_use use;
    struct cr_hash genesis_id, account; /* of the key */
    const uint8_t *body;
    size_t count;
    /* cr_key_request_decode sets: */
    struct cr_hash digest;   /* what is signed */
    uint64_t epoch;          /* CR_KEY_EPOCH */
    struct cr_header header; /* CR_KEY_VERTEX */
};

union cr_key_answer {
    uint8_t signature[CR_SIG_BYTES_MAX];
    struct {
        struct cr_hash seed; /* secret */
        struct cr_endorsement endorsement;
    } cosigner;
    struct {
        uint8_t epoch[8], round[4];
    } last;
    struct cr_hash witnessed;
    uint8_t public_key[CR_MLDSA65_KEY_BYTES];
    struct cr_token_label label;
};

size_t cr_key_answer_bytes(enum cr_key_use use);
/* False: it is malformed, or a transaction that no node makes. */
bool cr_key_request_decode(struct cr_key_request *request);
/* The same for a whole message, into which `out` points. */
bool cr_key_request_read(const uint8_t *bytes, size_t count, struct cr_key_request *out);
/* For a decoded request. True also for an answer without a signature. */
bool cr_key_answer_is_valid(const struct cr_key_request *request, const struct cr_public_key *key,
                            const union cr_key_answer *answer);
/* For a decoded request up to CR_KEY_COSIGNER, or CR_KEY_POSSESSION. */
CR_MUST_CHECK enum cr_err cr_key_request_sign(const struct cr_key_request *request,
                                              const struct cr_secret_key *key,
                                              union cr_key_answer *out);

#endif
