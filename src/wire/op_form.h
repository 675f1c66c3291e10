/* SPDX-License-Identifier: Apache-2.0 */
/* op_form.h: the operations from protocol 2 on as one table, which decoder, encoder and JSON
 * follow.
 *
 * The body of such an operation is its fields in order: an id has 32 bytes, a number is a u64 below
 * 2^63, a flag is a u8 of 0 or 1, and any other field is `bytes u16 | bytes`; a module has a u32
 * there. An optional field that is absent is zeros, or has no bytes. A number that may stay as it
 * is has all bits set then. Pure. */
#ifndef CR_WIRE_OP_FORM_H
#define CR_WIRE_OP_FORM_H

#include "wire/features.h"
#include "wire/tx.h"

enum {
    CR_GROUP_SALT_BYTES = 16,
    CR_GROUP_MEMBERS_MAX = 64,
    CR_MEMBER_BYTES = CR_HASH_BYTES + 4,
    CR_SETTING_BYTES = 2 + 8,
    CR_OP_SETTINGS_MAX = 64,
    CR_PROPOSAL_BYTES_MAX = 8192,
    CR_OP_FIELDS_MAX = 7,
};

#define CR_NUMBER_STAYS UINT64_MAX

/* The comments name the member of struct cr_op that has the field. */
enum cr_field_kind {
    CR_FIELD_TO = 1,     /* to: an id */
    CR_FIELD_OTHER,      /* other: an id */
    CR_FIELD_OWNER,      /* owner: an id */
    CR_FIELD_AMOUNT,     /* amount */
    CR_FIELD_FUEL,       /* fuel: at most CR_FUEL_MAX */
    CR_FIELD_NUMBER_0,   /* numbers[0] */
    CR_FIELD_NUMBER_1,   /* numbers[1] */
    CR_FIELD_FLAG_0,     /* flags[0] */
    CR_FIELD_FLAG_1,     /* flags[1] */
    CR_FIELD_NAME,       /* key: the key of a record, or a prefix */
    CR_FIELD_SALT,       /* key: CR_GROUP_SALT_BYTES */
    CR_FIELD_PUBLIC_KEY, /* value: alg u8 | key */
    CR_FIELD_PROFILE,    /* value: wire/profile.h */
    CR_FIELD_MEMBERS,    /* value: {account[32] | weight u32} each */
    CR_FIELD_SETTINGS,   /* value: {id u16 | value u64} each */
    CR_FIELD_PROPOSAL,   /* value: the signed part of a transaction, not looked into */
    CR_FIELD_VALUE,      /* value: that of a record */
    CR_FIELD_PROOF,      /* proof: a signature that shows possession of a key */
    CR_FIELD_LABEL,      /* key: the name of a function or an event */
    CR_FIELD_MODULE,     /* value: of WebAssembly, not looked into */
};

struct cr_field {
    const char *name; /* in JSON; NULL: no more fields */
    enum cr_field_kind kind;
    bool is_optional;
    bool may_stay; /* a number that can be CR_NUMBER_STAYS */
};

enum cr_op_trait {
    CR_TRAIT_MOVES_MONEY = 1 << 0,     /* a repetition can pay again, also by a group or contract */
    CR_TRAIT_RUNS_CODE = 1 << 1,       /* it declares fuel, and has a step in the trace */
    CR_TRAIT_WAITS_FOR_EPOCH = 1 << 2, /* it takes effect when the next epoch begins */
    CR_TRAIT_GATEWAY_SIGNS = 1 << 3,   /* it gives no power that outlasts a caller's token */
    CR_TRAIT_ACTION = 1 << 4,          /* a trace can have it */
    CR_TRAIT_ONLY_ACTION = 1 << 5,     /* no transaction can have it */
};

struct cr_op_form {
    enum cr_op_type type;
    const char *name;       /* in JSON */
    enum cr_protocol since; /* the first protocol that has it */
    uint32_t traits;        /* a set of enum cr_op_trait */
    struct cr_field fields[CR_OP_FIELDS_MAX + 1];
};

static inline bool cr_field_is_id(enum cr_field_kind kind)
{
    return kind <= CR_FIELD_OWNER;
}

/* 1 to CR_CALL_NAME_BYTES_MAX letters, digits, '_', '-' and '.'. */
bool cr_label_ok(const uint8_t *bytes, size_t count);

/* NULL: not an operation of this table. */
const struct cr_op_form *cr_op_form_find(enum cr_op_type type);
const struct cr_op_form *cr_op_form_named(const char *name);

/* Also for the operations of protocol 1. An unknown type has no trait. */
bool cr_op_has(enum cr_op_type type, enum cr_op_trait trait);
/* As CR_TRAIT_MOVES_MONEY, but the withdrawal of an approval executes nothing. */
bool cr_op_moves_money(const struct cr_op *op);

/* Reads the body into the members of `op` that the form names; views point into the reader. */
CR_MUST_CHECK enum cr_err cr_op_form_read(const struct cr_op_form *form, struct cr_reader *reader,
                                          struct cr_op *op);
/* The length of the body; 0: a field is outside its limits. */
size_t cr_op_form_bytes(const struct cr_op_form *form, const struct cr_op *op);
void cr_op_form_write(const struct cr_op_form *form, const struct cr_op *op,
                      struct cr_writer *writer);

/* The first protocol in which this operation of the form is well-formed. */
uint32_t cr_op_first_protocol(const struct cr_op_form *form, const struct cr_op *op);

/* A field of any kind. Ids are in `bytes`, flags in `number`. */
struct cr_field_value {
    uint64_t number;
    const uint8_t *bytes;
    uint32_t count;
};
struct cr_field_value cr_op_field(const struct cr_op *op, enum cr_field_kind kind);
void cr_op_set_field(struct cr_op *op, enum cr_field_kind kind, const struct cr_field_value *value);

/* The key of a field CR_FIELD_PUBLIC_KEY that is present. */
void cr_op_public_key(const struct cr_op *op, struct cr_public_key *out);

/* A proof of possession is the key's signature of this digest, with this context:
 *   BLAKE3(genesis id | holder | type of the operation u8)
 * The holder is the account for KEY, the organisation for ENROL, the owner for JOIN and the id of
 * the validator for PROFILE. The type is left out for KEY, and in the draft. */
#define CR_POSSESSION_CONTEXT       "creto/possession/1"
#define CR_POSSESSION_CONTEXT_BYTES (sizeof CR_POSSESSION_CONTEXT - 1)
struct cr_hash cr_possession_digest(const struct cr_hash *genesis_id, uint32_t protocol,
                                    enum cr_op_type purpose, const struct cr_hash *holder);

/* An UPGRADE that changes no field takes back the announced one. */
static inline bool cr_upgrade_cancels(const struct cr_op *op)
{
    return cr_hash_is_zero(&op->other) && cr_hash_is_zero(&op->owner) &&
           op->numbers[0] == CR_NUMBER_STAYS && !op->flags[0];
}

#endif
