/* SPDX-License-Identifier: Apache-2.0 */
/* named_entry.h: the common form of the entries of governance and staking (kinds 16 and up):
 *
 *   kind u8 | version u8 | name_bytes u16 | name | body
 *
 * The module that owns a kind defines its name and body. The version is 1, or 2 where that module
 * says so. Pure. */
#ifndef CR_LEDGER_NAMED_ENTRY_H
#define CR_LEDGER_NAMED_ENTRY_H

#include "ledger/state.h"
#include "wire/cursor.h"

enum cr_named_kind {
    CR_ENTRY_SETTINGS = 16,
    CR_ENTRY_DECIDER = 17,
    CR_ENTRY_GROUP = 18,
    CR_ENTRY_PROPOSAL = 19,
    CR_ENTRY_PROPOSALS = 20,
    CR_ENTRY_PROPOSER = 21,
    CR_ENTRY_ACCOUNT_KEYS = 22,
    CR_ENTRY_KEY_CHANGES = 23, /* only in the draft */
    CR_ENTRY_USED_KEY = 24,
    CR_ENTRY_ORGANISATION = 25,
    CR_ENTRY_ENROLMENT = 26,
    CR_ENTRY_PREFIX = 27,
    CR_ENTRY_SEAT = 28,
    CR_ENTRY_PROFILE = 29,
    CR_ENTRY_APPROVALS = 30,
    CR_ENTRY_CLOCK = 31,
    CR_ENTRY_STAKE = 32,
    CR_ENTRY_SERVICE = 33,
    CR_ENTRY_ECONOMY = 34,
    CR_ENTRY_ALLOWANCE = 35,
    CR_ENTRY_INVITATION = 36,
    CR_ENTRY_CUSTODY = 37,
    CR_ENTRY_REPLACEMENT = 38,
    CR_ENTRY_CODE = 40, /* from protocol 3 on */
    CR_ENTRY_CONTRACT = 41,
    CR_ENTRY_CONTRACTS = 42,
    CR_ENTRY_BUDGETS = 43,
    CR_ENTRY_WRITER = 44,
    CR_ENTRY_PAUSE = 45,
    CR_NAMED_KINDS_END = 46,
};

struct cr_entry_name {
    enum cr_named_kind kind;
    const void *bytes;
    uint32_t count; /* at most CR_STATE_KEY_BYTES_MAX */
};

/* Most entries are named by the id of an account, a validator or a proposal. */
static inline struct cr_entry_name cr_named_by(enum cr_named_kind kind, const struct cr_hash *id)
{
    return (struct cr_entry_name){kind, id->bytes, CR_HASH_BYTES};
}

struct cr_hash cr_named_key(struct cr_entry_name name);
/* Writes the head into `out`, of CR_ENTRY_BYTES_MAX. The body follows, then cr_named_put. */
struct cr_writer cr_named_begin(struct cr_entry_name name, uint8_t *out);
void cr_named_put(const struct cr_state *state, const struct cr_writer *entry);
/* All three steps, for a body that is at hand. */
void cr_named_put_body(const struct cr_state *state, struct cr_entry_name name, const void *body,
                       size_t count);
void cr_named_erase(const struct cr_state *state, struct cr_entry_name name);
/* False: there is none. The body is valid until the next write. */
bool cr_named_find(const struct cr_state *state, struct cr_entry_name name, struct cr_reader *body);
/* Checks the head of any bytes. Both results are views. */
CR_MUST_CHECK enum cr_err cr_named_open(const uint8_t *bytes, size_t count,
                                        struct cr_entry_name *name, struct cr_reader *body);

/* For an entry that was begun, and for a body that was found or opened. */
static inline void cr_named_set_version_2(struct cr_writer *entry)
{
    entry->bytes[1] = 2;
}

static inline bool cr_named_is_version_2(const struct cr_reader *body)
{
    return body->bytes[1] == 2;
}

#endif
