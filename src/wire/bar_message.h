/* SPDX-License-Identifier: Apache-2.0 */
/* bar_message.h: the message BAR, about an author that has equivocated (docs/spec/copies.md).
 *
 *   14 | kind u8 | epoch u64 | author u16 | body
 *
 *   PROOF, PROOF_STUCK   evidence (wire/evidence.h), opaque here
 *   LIST                 sender u16 | list
 *   VOTES                1 or more times: step u8 | sender u16 | round u32 | hash[32]
 *
 *   list = count u16 | count times: round u32 | digest[32], by strictly ascending rounds
 *
 * A vote has round 0 and the hash of a list. If its sender is the author, it has round and digest
 * of one vertex instead. No hash or digest is zero, and the author sends no list. */
#ifndef CR_WIRE_BAR_MESSAGE_H
#define CR_WIRE_BAR_MESSAGE_H

#include "wire/cursor.h"

enum {
    CR_BAR_MESSAGE = 14,
    CR_BAR_ROUNDS = 2 * CR_ROUND_WINDOW, /* a node takes part for fewer rounds at a time */
    CR_BAR_HEAD_BYTES = 1 + 1 + 8 + 2,
    CR_BAR_ENTRY_BYTES = 4 + CR_HASH_BYTES,
    CR_BAR_LIST_BYTES_MAX = 2 + (CR_BAR_ROUNDS - 1) * CR_BAR_ENTRY_BYTES,
    CR_BAR_VOTE_BYTES = 1 + 2 + 4 + CR_HASH_BYTES,
    CR_BAR_VOTES_MAX = 2 * (CR_BAR_ROUNDS + CR_VALIDATORS_MAX),
    CR_BAR_BYTES_MAX = CR_BAR_HEAD_BYTES + CR_BAR_VOTES_MAX * CR_BAR_VOTE_BYTES,
};
_Static_assert(CR_BAR_HEAD_BYTES + (int)CR_EVIDENCE_BYTES_MAX <= CR_BAR_BYTES_MAX, "a proof fits");

enum cr_bar_kind {
    CR_BAR_PROOF = 0,
    CR_BAR_PROOF_STUCK, /* its sender makes no commits: all are to repeat what they have said */
    CR_BAR_LIST,
    CR_BAR_VOTES,
};

enum cr_bar_step { CR_BAR_ECHO = 0, CR_BAR_READY };
enum { CR_BAR_STEPS = 2 };

struct cr_bar_message {
    enum cr_bar_kind kind;
    uint64_t epoch;
    uint32_t author;
    uint32_t sender;     /* LIST */
    const uint8_t *body; /* a view of evidence, list or votes */
    size_t body_bytes;
};

struct cr_bar_vote {
    enum cr_bar_step step;
    uint32_t sender, round;
    struct cr_hash hash;
};

/* False: the frame has another type, or is malformed. */
CR_MUST_CHECK bool cr_bar_message_decode(const uint8_t *frame, size_t count,
                                         struct cr_bar_message *out);
/* `frame` has room for CR_BAR_BYTES_MAX. Returns the count of bytes. */
size_t cr_bar_message_encode(const struct cr_bar_message *message, uint8_t *frame);

struct cr_bar_vote cr_bar_vote_load(const uint8_t *votes, size_t i);
void cr_bar_vote_store(uint8_t *votes, size_t i, const struct cr_bar_vote *vote);

/* The bytes of the well-formed list at the beginning of these; 0: there is none. */
size_t cr_bar_list_check(const uint8_t *bytes, size_t count);
/* These take a well-formed list. Two bytes of zeros are the empty one. */
uint32_t cr_bar_list_count(const uint8_t *list);
size_t cr_bar_list_bytes(const uint8_t *list);
struct cr_hash cr_bar_list_hash(const uint8_t *list);
uint32_t cr_bar_list_entry(const uint8_t *list, uint32_t i, struct cr_hash *digest); /* its round */
bool cr_bar_list_has(const uint8_t *list, uint32_t round, const struct cr_hash *digest);
/* `round` is above all that it has. `list` has room for CR_BAR_LIST_BYTES_MAX. */
void cr_bar_list_append(uint8_t *list, uint32_t round, const struct cr_hash *digest);

#endif
