/* SPDX-License-Identifier: Apache-2.0 */
/* entry.h: the encodings of state entries.
 *
 * key of an entry = BLAKE3("CEK1" | kind u8 | name)
 * Encodings, little-endian, canonical: equal entries are equal bytes. Every entry holds its own
 * name, so that bytes which come from elsewhere (a snapshot) can be checked against their key.
 *
 *   ACCOUNT 1   name: the account, BLAKE3 of the key (crypto/mldsa.h)
 *     kind u8 | version u8 | alg u8 | registered_at u64 | balance u64 | key (length by alg)
 *     kind u8 | 2 u8 | alg u8 | registered_at u64 | balance u64 | id[32] | key
 *     from protocol 2 on, for an account whose key has changed, and with alg 0 for a group
 *   RECORD 2    name: the key of the record
 *     kind u8 | version u8 | owner[32] | version u64 | key_bytes u16 | key | value (the remainder)
 *   RECENT 3    name: the id of a transaction that was executed and might be sent again
 *     kind u8 | 1 u8 | id[32] | valid_until_commit u64
 *     kind u8 | 2 u8 | id[32] | valid_until_commit u64 | commit_index u64 | position u32
 *     | result u8 | ops_count u16 | op result u8 x ops_count
 *     from protocol 2 on, with the transaction's results
 *
 *   OFFENCE 4   name: account of the validator's consensus key, epoch u64
 *     kind u8 | version u8 | conflict u8 | validator[32] | epoch u64 | author u16 | round u32
 *     | first[32] | second[32] | commit_index u64 | reporter[32]
 *     records that the validator signed two conflicting vertices; only the first proof is kept
 *     from protocol 2 on the name is: the validator's id, epoch u64, conflict u8
 *     kind u8 | 2 u8 | the same fields | charged u64
 *   VALIDATOR 5 name: seat u16
 *     kind u8 | version u8 | seat u16 | since_epoch u64 | profile (wire/profile.h)
 *     a validator added after the genesis; the entry is permanent
 *   COMMITTEE 6 name: epoch u64
 *     kind u8 | 1 u8 | epoch u64 | count u16 | count x stake u64
 *     by seat; in protocol 1, only on a chain with an operator (ledger/epochs/validators.h)
 *     kind u8 | 3 u8 | epoch u64 | protocol u32 | settings[32] | count u16 | count x stake u64
 *     from protocol 2 on. The draft has version 2, with ff ff 00 after the settings
 *
 * Kinds from 16 on: ledger/named_entry.h.
 *
 * Pure. Decoders check form only, write `out` only on CR_OK, and give views into `bytes`. */
#ifndef CR_LEDGER_ENTRY_H
#define CR_LEDGER_ENTRY_H

#include "crypto/mldsa.h"
#include "ledger/genesis.h"
#include "ledger/state.h"
#include "wire/commit.h"
#include "wire/evidence.h"
#include "wire/profile.h"

enum cr_entry_kind {
    CR_ENTRY_ACCOUNT = 1,
    CR_ENTRY_RECORD = 2,
    CR_ENTRY_RECENT = 3,
    CR_ENTRY_OFFENCE = 4,
    CR_ENTRY_VALIDATOR = 5,
    CR_ENTRY_COMMITTEE = 6,
};

enum {
    CR_ENTRY_VERSION = 1,
    CR_ENTRY_ACCOUNT_HEAD_BYTES = 1 + 1 + 1 + 8 + 8,
    CR_ENTRY_RECORD_HEAD_BYTES = 1 + 1 + CR_HASH_BYTES + 8 + 2,
    CR_ENTRY_RECENT_BYTES = 1 + 1 + CR_HASH_BYTES + 8,
    CR_ENTRY_RECENT_2_HEAD_BYTES = CR_ENTRY_RECENT_BYTES + 8 + 4 + 1 + 2,
    CR_ENTRY_OFFENCE_BYTES =
        1 + 1 + 1 + CR_HASH_BYTES + 8 + 2 + 4 + 2 * CR_HASH_BYTES + 8 + CR_HASH_BYTES,
    CR_ENTRY_VALIDATOR_HEAD_BYTES = 1 + 1 + 2 + 8,
    CR_ENTRY_COMMITTEE_HEAD_BYTES = 1 + 1 + 8 + 2,
    CR_ENTRY_COMMITTEE_2_HEAD_BYTES = 1 + 1 + 8 + 4 + CR_HASH_BYTES + 2 + 1 + 2,
    /* The largest is a full record. */
    CR_ENTRY_BYTES_MAX =
        CR_ENTRY_RECORD_HEAD_BYTES + CR_STATE_KEY_BYTES_MAX + CR_STATE_VALUE_BYTES_MAX,
};

_Static_assert(CR_ENTRY_ACCOUNT_HEAD_BYTES + CR_KEY_BYTES_MAX <= CR_ENTRY_BYTES_MAX,
               "an account is no larger than a record");
_Static_assert(CR_ENTRY_VALIDATOR_HEAD_BYTES + CR_PROFILE_BYTES_MAX <= CR_ENTRY_BYTES_MAX,
               "nor is a validator");
_Static_assert(CR_ENTRY_RECENT_2_HEAD_BYTES + CR_OPS_MAX <= CR_ENTRY_BYTES_MAX,
               "nor is a recent transaction");
_Static_assert(CR_ENTRY_COMMITTEE_2_HEAD_BYTES + 8 * CR_VALIDATORS_MAX <= CR_ENTRY_BYTES_MAX,
               "nor is a committee");

struct cr_entry_account {
    enum cr_alg alg;
    const uint8_t *key;     /* cr_alg_key_bytes(alg) bytes */
    uint64_t registered_at; /* commit index; 0: genesis */
    uint64_t balance;       /* <= CR_BALANCE_MAX */
    struct cr_hash id;      /* zero: the hash of the key */
};

struct cr_entry_record {
    struct cr_hash owner;
    uint64_t version;   /* commit index of the last write */
    const uint8_t *key; /* 1..CR_STATE_KEY_BYTES_MAX bytes */
    uint32_t key_bytes;
    const uint8_t *value; /* 0..CR_STATE_VALUE_BYTES_MAX bytes */
    uint32_t value_bytes;
};

struct cr_entry_recent {
    struct cr_hash id;
    uint64_t valid_until_commit;
    /* Version 2; in version 1 they are zeros. */
    uint64_t commit_index; /* the commit that executed the transaction */
    uint32_t position;     /* in that commit */
    uint8_t result;        /* enum cr_result */
    uint32_t ops_count;
    const uint8_t *ops; /* enum cr_result of each operation */
};

struct cr_entry_offence {
    enum cr_conflict conflict; /* never NONE */
    struct cr_hash validator;  /* account of its consensus key */
    uint64_t epoch;
    uint32_t author;              /* its index in the committee of that epoch */
    uint32_t round;               /* of the first vertex */
    struct cr_hash first, second; /* the two vertices, lower digest first */
    uint64_t commit_index;        /* at which it was proved */
    struct cr_hash reporter;      /* account that submitted the proof */
    /* Version 2. For conflicting epoch votes the round is 0, and the digests are origins. */
    bool is_by_kind;  /* false: version 1 */
    uint64_t charged; /* the stake that it has cost so far */
};

struct cr_entry_validator {
    uint32_t seat;
    uint64_t since_epoch;
    struct cr_profile profile;
};

struct cr_entry_committee {
    uint64_t epoch;
    uint32_t protocol; /* enum cr_protocol; below 2 the entry is of version 1 */
    uint32_t count;
    uint64_t stake[CR_VALIDATORS_MAX];
    struct cr_hash
        settings; /* from version 2 on: cr_settings_hash of those in force in the epoch */
};

struct cr_hash cr_entry_key(enum cr_entry_kind kind, const uint8_t *name, size_t name_bytes);

/* Each returns the count of bytes written; `out` holds CR_ENTRY_BYTES_MAX and overlaps no view. */
uint32_t cr_entry_encode_account(const struct cr_entry_account *account, uint8_t *out);
uint32_t cr_entry_encode_record(const struct cr_entry_record *record, uint8_t *out);
uint32_t cr_entry_encode_recent(const struct cr_entry_recent *recent, uint8_t *out);
uint32_t cr_entry_encode_offence(const struct cr_entry_offence *offence, uint8_t *out);
uint32_t cr_entry_encode_validator(const struct cr_entry_validator *validator, uint8_t *out);
uint32_t cr_entry_encode_committee(const struct cr_entry_committee *committee, uint8_t *out);
/* How every record of this owner begins, and no other entry. */
struct cr_state_beginning cr_entry_record_beginning(const struct cr_hash *owner);
struct cr_hash cr_entry_validator_key(uint32_t seat);
struct cr_hash cr_entry_committee_key(uint64_t epoch);
/* A validator has at most one OFFENCE entry per epoch, and from protocol 2 on one per kind. */
struct cr_hash cr_entry_offence_key(const struct cr_hash *validator, uint64_t epoch);
struct cr_hash cr_entry_offence_kind_key(const struct cr_hash *validator, uint64_t epoch,
                                         enum cr_conflict conflict);

CR_MUST_CHECK enum cr_err cr_entry_decode_account(const uint8_t *bytes, size_t count,
                                                  struct cr_entry_account *out);
CR_MUST_CHECK enum cr_err cr_entry_decode_record(const uint8_t *bytes, size_t count,
                                                 struct cr_entry_record *out);
CR_MUST_CHECK enum cr_err cr_entry_decode_recent(const uint8_t *bytes, size_t count,
                                                 struct cr_entry_recent *out);
CR_MUST_CHECK enum cr_err cr_entry_decode_offence(const uint8_t *bytes, size_t count,
                                                  struct cr_entry_offence *out);
CR_MUST_CHECK enum cr_err cr_entry_decode_validator(const uint8_t *bytes, size_t count,
                                                    struct cr_entry_validator *out);
CR_MUST_CHECK enum cr_err cr_entry_decode_committee(const uint8_t *bytes, size_t count,
                                                    struct cr_entry_committee *out);

/* Decodes an entry of any kind and derives the key it belongs under. */
CR_MUST_CHECK enum cr_err cr_entry_key_of(const uint8_t *bytes, size_t count, struct cr_hash *key);

#endif
