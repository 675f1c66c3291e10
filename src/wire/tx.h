/* SPDX-License-Identifier: Apache-2.0 */
/* tx.h: a client's transaction: 1..1024 operations under one ML-DSA signature.
 *
 * signed part, little-endian:
 *   tag "CTX1" | version u16 | flags u16 | chain[8] | account[32] | client_id[16]
 *   | valid_until_commit u64 | ops_count u16 | operations
 * then: sig_alg u8 | sig_bytes u16 | signature
 * operation = type u8 | body:
 *   REGISTER 1  alg u8 | key_bytes u16 | key
 *   TRANSFER 2  to[32] | amount u64
 *   PUT      3  key_bytes u16 | key | value_bytes u32 | value
 *   DELETE   4  key_bytes u16 | key
 *   EVIDENCE 5  bytes u32, 1..CR_EVIDENCE_BYTES_MAX | evidence (wire/evidence.h, not looked into)
 *   VALIDATOR 6 action u8 | stake u64, below 2^63 | ADD 1: profile (wire/profile.h)
 *               | STAKE 2, and in protocol 2 STANDBY 3: validator[32], its id
 *   7 and up     later protocols: wire/op_form.h
 * The id is BLAKE3 of the signed part: resending is harmless. `chain` is the first 8 bytes of the
 * genesis id. The signature is over the 32 bytes of the id, FIPS 204 context "creto/tx/1".
 */
#ifndef CR_WIRE_TX_H
#define CR_WIRE_TX_H

#include "crypto/hash.h"
#include "crypto/mldsa.h"
#include "wire/cursor.h"

enum {
    CR_TX_VERSION = 1,
    CR_TX_CHAIN_BYTES = 8,
    CR_TX_CLIENT_ID_BYTES = 16,
};
#define CR_TX_CONTEXT       "creto/tx/1"
#define CR_TX_CONTEXT_BYTES (sizeof CR_TX_CONTEXT - 1)

enum cr_tx_flags {
    /* Operations succeed or fail separately; default: all or none (ATOMIC). */
    CR_TX_INDEPENDENT = 1,
};

enum cr_op_type {
    CR_OP_REGISTER = 1, /* registers the signer's account, which is BLAKE3 of the key */
    CR_OP_TRANSFER = 2,
    CR_OP_PUT = 3,       /* creates or updates a record owned by the signer */
    CR_OP_DELETE = 4,    /* deletes a record owned by the signer */
    CR_OP_EVIDENCE = 5,  /* proves that a validator has signed two conflicting vertices */
    CR_OP_VALIDATOR = 6, /* the operator adds a validator or sets the stake of one */
    /* Protocol 2: docs/spec/governance.md and docs/spec/economy.md. */
    CR_OP_CHECK = 7, /* fails, and with it the transaction, unless a record is as expected */
    CR_OP_GROUP = 32,
    CR_OP_PROPOSE,
    CR_OP_APPROVE,
    CR_OP_KEY,
    CR_OP_PROFILE,
    CR_OP_SETTINGS,
    CR_OP_DECIDER,
    CR_OP_QUOTA,
    CR_OP_ENROL,
    CR_OP_PREFIX,
    CR_OP_GIVE,
    CR_OP_LEAVE,
    CR_OP_RELEASE,
    CR_OP_JOIN = 48,
    CR_OP_BOND,
    CR_OP_UNBOND,
    CR_OP_WITHDRAW,
    CR_OP_UNJAIL,
    CR_OP_CLAIM,
    CR_OP_COMMISSION,
    CR_OP_PARDON,
    CR_OP_READY,
    /* Protocol 3: docs/spec/contracts.md. */
    CR_OP_CODE = 64,
    CR_OP_DEPLOY,
    CR_OP_CALL,
    CR_OP_UPGRADE,
    /* Actions of contracts. Only a trace has them (wire/trace.h). */
    CR_OP_EVENT = 128,
    CR_OP_START,
};

/* For a switch that treats all operations from protocol 2 on alike:
 * `case CR_OPS_OF_PROTOCOL_2:`. */
/* clang-format off */
#define CR_OPS_OF_PROTOCOL_2                                                                    \
    CR_OP_GROUP: case CR_OP_PROPOSE: case CR_OP_APPROVE: case CR_OP_KEY: case CR_OP_PROFILE:    \
    case CR_OP_SETTINGS: case CR_OP_DECIDER: case CR_OP_QUOTA: case CR_OP_ENROL:                \
    case CR_OP_PREFIX: case CR_OP_GIVE: case CR_OP_JOIN: case CR_OP_BOND: case CR_OP_UNBOND:    \
    case CR_OP_WITHDRAW: case CR_OP_UNJAIL: case CR_OP_CLAIM: case CR_OP_COMMISSION:            \
    case CR_OP_PARDON: case CR_OP_CHECK: case CR_OP_LEAVE: case CR_OP_RELEASE: case CR_OP_READY: \
    case CR_OP_CODE: case CR_OP_DEPLOY: case CR_OP_CALL: case CR_OP_UPGRADE: case CR_OP_EVENT:  \
    case CR_OP_START
/* clang-format on */

bool cr_op_is_only_action(enum cr_op_type type);
/* These declare fuel, and have a step in the trace of their transaction. */
bool cr_op_runs_code(enum cr_op_type type);

enum cr_validator_action {
    CR_VALIDATOR_ADD = 1,
    CR_VALIDATOR_STAKE = 2,   /* stake 0 removes the validator from the next committee */
    CR_VALIDATOR_STANDBY = 3, /* the votes that it gets while it replaces a jailed member */
};
#define CR_STAKE_MAX UINT64_C(0x7fffffffffffffff)

struct cr_op {
    enum cr_op_type type;
    struct cr_public_key register_key; /* REGISTER */
    struct cr_hash to;                 /* TRANSFER; VALIDATOR: whose stake */
    uint64_t amount;                   /* TRANSFER; VALIDATOR: the stake */
    const uint8_t *key;                /* PUT, DELETE: 1..CR_STATE_KEY_BYTES_MAX bytes */
    uint32_t key_bytes;
    const uint8_t *value; /* PUT: 0..CR_STATE_VALUE_BYTES_MAX bytes; EVIDENCE: the evidence;
                             VALIDATOR: the profile to be added, NULL: set the stake of `to` */
    uint32_t value_bytes;
    /* Protocol 2: wire/op_form.h says what these and the members above stand for. */
    struct cr_hash other;
    uint64_t numbers[2];
    bool flags[2]; /* VALIDATOR: flags[0] is the action STANDBY */
    const uint8_t *proof;
    uint32_t proof_bytes;
    struct cr_hash owner;
    uint64_t fuel;
};

/* A decoded transaction: views into the bytes given to cr_tx_decode. */
struct cr_tx {
    struct cr_hash id;
    uint8_t chain[CR_TX_CHAIN_BYTES];
    struct cr_hash account;
    uint8_t client_id[CR_TX_CLIENT_ID_BYTES];
    uint64_t valid_until_commit; /* the last commit index at which it may execute */
    uint32_t flags;
    uint32_t ops_count;
    const uint8_t *ops;
    uint32_t ops_bytes;
    enum cr_alg sig_alg;
    const uint8_t *signature;
    uint32_t signature_bytes;
    uint32_t bytes_count;    /* of the whole encoded transaction */
    bool needs_protocol_2;   /* it is malformed in an epoch of protocol 1 */
    bool is_beyond_draft;    /* and in one of the draft */
    uint32_t first_protocol; /* that has all its operations; the two flags follow from it */
    uint32_t fuel;           /* that its operations declare; at most CR_FUEL_MAX */
    uint32_t module_bytes;   /* of its CODE operations */
    bool has_trace;          /* an operation runs code */
    bool needs_budget;       /* an operation runs or stores code */
};

/* Decodes one transaction that fills `bytes` exactly and checks the form of every operation. `out`
 * is written only on CR_OK. Computes the id; does not verify the signature. */
CR_MUST_CHECK enum cr_err cr_tx_decode(const uint8_t *bytes, size_t count, struct cr_tx *out);
/* The same for bytes whose id is known. `out` is undefined after an error. */
CR_MUST_CHECK enum cr_err cr_tx_decode_known(const uint8_t *bytes, size_t count,
                                             const struct cr_hash *id, struct cr_tx *out);
/* cr_tx_decode for a signed part alone, as in a proposal. It has no signature. */
CR_MUST_CHECK enum cr_err cr_tx_decode_unsigned(const uint8_t *bytes, size_t count,
                                                struct cr_tx *out);
/* The checks of cr_tx_decode, without the cost of computing the id. */
CR_MUST_CHECK enum cr_err cr_tx_check(const uint8_t *bytes, size_t count);
/* The same for an epoch of this protocol: an operation of a later one is CR_ERR_MALFORMED. */
CR_MUST_CHECK enum cr_err cr_tx_check_in(uint32_t protocol, const uint8_t *bytes, size_t count);
bool cr_tx_fits_protocol(const struct cr_tx *tx, uint32_t protocol);
/* The `bytes_count` bytes that it was decoded from. */
const uint8_t *cr_tx_bytes(const struct cr_tx *tx);
/* How many of them are the signed part. */
static inline size_t cr_tx_signed_bytes(const struct cr_tx *tx)
{
    return (size_t)(tx->ops - cr_tx_bytes(tx)) + tx->ops_bytes;
}

/* The fuel that its proposals declare, also those within proposals. */
uint64_t cr_tx_proposed_fuel(const struct cr_tx *tx);

/* cr_tx_decode for up to CR_TX_MANY transactions, with the ids hashed in one batch. out[i] is
 * undefined where good[i] is false. */
enum { CR_TX_MANY = 64 };
void cr_tx_decode_many(const struct cr_hash_input *views, uint32_t count, struct cr_tx *out,
                       bool *good);

/* Operations of a decoded transaction in order: start with position 0; false after the last. Views
 * point into the transaction. `register_key` is written for REGISTER only (it is 2.6 KiB); every
 * other field that does not belong to the type becomes zero. */
bool cr_tx_op_next(const struct cr_tx *tx, size_t *position, struct cr_op *out);

/* One operation by itself, also an action. Reading fills `out` as cr_tx_op_next does. */
CR_MUST_CHECK enum cr_err cr_op_read(struct cr_reader *reader, struct cr_op *out);
size_t cr_op_bytes(const struct cr_op *op); /* 0: it is outside its limits */
void cr_op_write(struct cr_writer *writer, const struct cr_op *op);

/* The signed part is built in the caller's buffer: begin, then every operation, then end. The first
 * failure (no room in the buffer, or beyond the size of a transaction; an operation that would not
 * decode) leaves the builder unusable, and cr_tx_end reports it. */
struct cr_tx_builder {
    uint8_t *bytes; /* borrowed */
    size_t bytes_max;
    size_t bytes_count;
    uint32_t ops_count;
    enum cr_err err;
    uint64_t fuel;
};

/* Uses only chain, account, client_id, valid_until_commit and flags of `fields`. */
void cr_tx_begin(struct cr_tx_builder *builder, uint8_t *bytes, size_t bytes_max,
                 const struct cr_tx *fields);
void cr_tx_add(struct cr_tx_builder *builder, const struct cr_op *op);
/* Closes the signed part and gives its id, to be signed. CR_ERR_TOO_BIG, CR_ERR_MALFORMED (no
 * operations or too many, an unknown flag, an operation outside its limits or its mode, too much
 * fuel). */
CR_MUST_CHECK enum cr_err cr_tx_end(struct cr_tx_builder *builder, struct cr_hash *id);
/* Appends the signature after a successful cr_tx_end; returns the length of the whole transaction,
 * 0 when it does not fit or the length of the signature is not the algorithm's. */
size_t cr_tx_sign_with(struct cr_tx_builder *builder, enum cr_alg alg, const uint8_t *signature,
                       size_t signature_bytes);

#endif
