/* SPDX-License-Identifier: Apache-2.0 */
/* trial_samples.h: the proposals that write most, for the states of trial_fuzz.c.
 *
 * A fuzzer cannot guess hashes. So in a proposal 31 bytes of TRIAL_MARK and a number stand for the
 * id with that number. */
#ifndef CR_FUZZ_TRIAL_SAMPLES_H
#define CR_FUZZ_TRIAL_SAMPLES_H

#include <string.h>

#include "wire/op_form.h"

enum { TRIAL_MARK = 0xee, TRIAL_OPS = 32, TRIAL_PROPOSALS = 16, TRIAL_VALID_UNTIL = 50000 };

/* The first byte of an input is the kind of chain. Its lowest bit turns the economy off. The others
 * choose the protocol: 0 is the newest, 1 the draft, and from 2 on it is that number. */
enum { TRIAL_NO_ECONOMY = 1, TRIAL_DRAFT = 2, TRIAL_PROTOCOL_2 = 4 };

enum trial_id {
    TRIAL_GROUP, /* decides, is an organisation, and owns the prefix "p/" and TRIAL_OPS seats */
    TRIAL_UPPER, /* a group in which it has half of the threshold */
    TRIAL_VALIDATORS, /* the built-in group */
    TRIAL_MEMBER,     /* the only one of TRIAL_GROUP */
    TRIAL_OUTSIDER,
    TRIAL_CODE,                /* of a puppet, if the protocol has contracts */
    TRIAL_CONTRACT,            /* has that code, and belongs to TRIAL_GROUP */
    TRIAL_FIRST_PROPOSAL = 16, /* open ones of TRIAL_GROUP in TRIAL_UPPER, of the largest size */
    TRIAL_FIRST_ENROLLED = 32, /* TRIAL_OPS accounts with a new key that is due */
    TRIAL_FIRST_SEAT = 128,
};

static inline struct cr_hash trial_mark(uint32_t id)
{
    struct cr_hash mark;
    memset(mark.bytes, TRIAL_MARK, sizeof mark.bytes);
    mark.bytes[CR_HASH_BYTES - 1] = (uint8_t)id;
    return mark;
}

static inline void trial_replace_marks(const struct cr_hash *ids, uint32_t ids_count,
                                       uint8_t *bytes, size_t count)
{
    const struct cr_hash mark = trial_mark(0);
    for (size_t at = 0; at + CR_HASH_BYTES <= count; at++) {
        if (memcmp(bytes + at, mark.bytes, CR_HASH_BYTES - 1) != 0) continue;
        memcpy(bytes + at, ids[bytes[at + CR_HASH_BYTES - 1] % ids_count].bytes, CR_HASH_BYTES);
        at += CR_HASH_BYTES - 1;
    }
}

static const struct trial_sample {
    const char *name;
    enum cr_op_type type;
    uint32_t first_id, ids; /* operation i names id first_id + i modulo ids */
    bool flag;
} trial_samples[] = {
    {"give", CR_OP_GIVE, TRIAL_OUTSIDER, 1, false},
    {"profile", CR_OP_PROFILE, TRIAL_FIRST_SEAT, TRIAL_OPS, false},
    {"expel", CR_OP_VALIDATOR, TRIAL_FIRST_SEAT, TRIAL_OPS, false},
    {"unbond", CR_OP_UNBOND, TRIAL_FIRST_SEAT, TRIAL_OPS, true},
    {"withdraw", CR_OP_WITHDRAW, TRIAL_FIRST_SEAT, TRIAL_OPS, false},
    {"claim", CR_OP_CLAIM, TRIAL_FIRST_SEAT, TRIAL_OPS, false},
    {"lock", CR_OP_KEY, TRIAL_FIRST_ENROLLED, TRIAL_OPS, true},
    {"leave", CR_OP_LEAVE, TRIAL_FIRST_ENROLLED, TRIAL_OPS, false},
    {"approve", CR_OP_APPROVE, TRIAL_FIRST_PROPOSAL, TRIAL_PROPOSALS, false},
    {"retract", CR_OP_APPROVE, TRIAL_FIRST_PROPOSAL, TRIAL_PROPOSALS, true},
};

/* The key of record `number`. The group has the first TRIAL_OPS, each with the largest value. */
static inline void trial_set_key(struct cr_op *op, uint32_t number)
{
    static uint8_t key[] = {'p', '/', 0};
    key[2] = (uint8_t)number;
    op->key = key;
    op->key_bytes = sizeof key;
}

/* A proposal of the group, with its chain of zeros. */
static inline void trial_begin(struct cr_tx_builder *builder, uint8_t *bytes, uint32_t group)
{
    const struct cr_tx fields = {.account = trial_mark(group),
                                 .valid_until_commit = TRIAL_VALID_UNTIL};
    cr_tx_begin(builder, bytes, CR_PROPOSAL_BYTES_MAX, &fields);
}

static inline size_t trial_end(struct cr_tx_builder *builder)
{
    struct cr_hash id;
    CR_ASSERT(cr_tx_end(builder, &id) == CR_OK);
    return builder->bytes_count;
}

/* TRIAL_OPS operations that succeed with the economy, except in the draft. `fails`: all but the
 * last, so that everything is undone. A proposal can be retracted only once; then records are
 * deleted. */
static inline size_t trial_build(const struct trial_sample *sample, bool fails, uint8_t *bytes)
{
    struct cr_tx_builder builder;
    trial_begin(&builder, bytes, TRIAL_GROUP);
    for (uint32_t i = 0; i < TRIAL_OPS; i++) {
        struct cr_op op = {.type = sample->type,
                           .to = trial_mark(sample->first_id + i % sample->ids),
                           .flags = {sample->flag}};
        const bool is_undoing = fails && i == TRIAL_OPS - 1;
        if (op.type == CR_OP_PROFILE) op.other = trial_mark(TRIAL_OUTSIDER);
        if (is_undoing || (sample->flag && i >= sample->ids)) op.type = CR_OP_DELETE;
        trial_set_key(&op, is_undoing ? TRIAL_OPS : i);
        cr_tx_add(&builder, &op);
    }
    return trial_end(&builder);
}

#endif
