/* SPDX-License-Identifier: Apache-2.0 */
/* note.h: a tree head with its signatures (docs/spec/receipts.md). In C2SP's words it is a signed
 * note with a checkpoint and ML-DSA-44 cosignatures. */
#ifndef CR_RECEIPT_NOTE_H
#define CR_RECEIPT_NOTE_H

#include "ledger/summary.h"
#include "receipt/lines.h"

enum {
    CR_NOTE_NAME_BYTES = 160, /* of an origin or a signer, with its zero */
    CR_COSIGNED_BYTES_MAX = 2 * CR_NOTE_NAME_BYTES + 72,
    CR_NOTE_LINE_BYTES_MAX = CR_NOTE_NAME_BYTES + 8 + CR_BASE64_BYTES(12 + CR_MLDSA44_SIG_BYTES),
    CR_NOTE_BYTES_MAX = (2 + CR_VALIDATORS_MAX) * CR_NOTE_LINE_BYTES_MAX,
    CR_STATE_LEAF_BYTES = 1 + 8 + CR_HASH_BYTES,
};

/* After each commit there are two trees: the transparency log, and one whose only leaf stands for
 * the state. */
enum cr_tree_kind { CR_TREE_OF_LOG = 0, CR_TREE_OF_STATE, CR_TREE_KINDS };

struct cr_tree_head {
    char origin[CR_NOTE_NAME_BYTES];
    uint64_t size;
    struct cr_hash root;
};

struct cr_tree_head cr_tree_head_of(const char *chain, const struct cr_hash *genesis_id,
                                    enum cr_tree_kind kind, const struct cr_summary *summary);
void cr_state_leaf_encode(const struct cr_summary *summary, uint8_t out[CR_STATE_LEAF_BYTES]);
/* With the empty line before the signatures. */
void cr_tree_head_write(struct cr_writer *out, const struct cr_tree_head *head);
struct cr_tree_head cr_tree_head_read(struct cr_reader *in);

struct cr_cosignature {
    char name[CR_NOTE_NAME_BYTES]; /* of a validator, or the origin */
    struct {
        uint8_t key_id[4], time_s[8], signature[CR_MLDSA44_SIG_BYTES];
    } value;
};

void cr_cosigner_name(const char *chain, const char *validator, char out[CR_NOTE_NAME_BYTES]);
void cr_cosigner_key_id(const char *name, const struct cr_public_key *key, uint8_t out[4]);
/* Sets all but the signature. */
void cr_cosignature_begin(struct cr_cosignature *out, const char *name,
                          const struct cr_public_key *key, uint64_t time_s);
/* The message to sign; returns its length. */
size_t cr_cosignature_message(const struct cr_cosignature *line, const struct cr_tree_head *head,
                              uint8_t out[CR_COSIGNED_BYTES_MAX]);
bool cr_cosignature_is_valid(const struct cr_cosignature *line, const struct cr_tree_head *head,
                             const struct cr_public_key *key);
void cr_cosignature_write(struct cr_writer *out, const struct cr_cosignature *line);
void cr_cosignature_read(struct cr_reader *in, struct cr_cosignature *out);
/* Reads the next line, but passes over those of other software, such as witnesses. False: there is
 * none, or `in` is bad. */
bool cr_cosignature_next(struct cr_reader *in, struct cr_cosignature *out);

/* A validator's key for cosignatures in one era, signed with its consensus key. All members are
 * bytes, so it is sent and stored as it is. */
struct cr_endorsement {
    uint8_t era[8]; /* cr_era_start, little-endian */
    uint8_t key[CR_MLDSA44_KEY_BYTES];
    uint8_t consensus_key[CR_MLDSA65_KEY_BYTES], signature[CR_MLDSA65_SIG_BYTES];
};
#define CR_COSIGNER_CONTEXT "creto/cosigner/1"

/* The message to sign. */
struct cr_hash cr_endorsement_digest(const struct cr_endorsement *endorsement,
                                     const struct cr_hash *genesis_id);
bool cr_endorsement_is_valid(const struct cr_endorsement *endorsement,
                             const struct cr_hash *genesis_id);
struct cr_public_key cr_public_key_of(enum cr_alg alg, const uint8_t *bytes);

#endif
