/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/bar_message.h"

#include <string.h>

#include "crypto/hash.h"

/* ---- lists ---- */

uint32_t cr_bar_list_count(const uint8_t *list)
{
    return (uint32_t)cr_load_le(list, 2);
}

size_t cr_bar_list_bytes(const uint8_t *list)
{
    return 2 + (size_t)cr_bar_list_count(list) * CR_BAR_ENTRY_BYTES;
}

uint32_t cr_bar_list_entry(const uint8_t *list, uint32_t i, struct cr_hash *digest)
{
    const uint8_t *entry = list + 2 + (size_t)i * CR_BAR_ENTRY_BYTES;
    memcpy(digest->bytes, entry + 4, CR_HASH_BYTES);
    return (uint32_t)cr_load_le(entry, 4);
}

size_t cr_bar_list_check(const uint8_t *bytes, size_t count)
{
    if (count < 2 || cr_bar_list_bytes(bytes) > cr_min(count, CR_BAR_LIST_BYTES_MAX)) return 0;
    for (uint32_t i = 0, before = 0; i < cr_bar_list_count(bytes); i++) {
        struct cr_hash digest;
        const uint32_t round = cr_bar_list_entry(bytes, i, &digest);
        if (round <= before || cr_hash_is_zero(&digest)) return 0;
        before = round;
    }
    return cr_bar_list_bytes(bytes);
}

struct cr_hash cr_bar_list_hash(const uint8_t *list)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, "CRLIST1", 8);
    cr_hasher_add(&hasher, list, cr_bar_list_bytes(list));
    return cr_hasher_end(&hasher);
}

bool cr_bar_list_has(const uint8_t *list, uint32_t round, const struct cr_hash *digest)
{
    for (uint32_t low = 0, high = cr_bar_list_count(list); low < high;) {
        struct cr_hash named;
        const uint32_t middle = (low + high) / 2, found = cr_bar_list_entry(list, middle, &named);
        if (found == round) return cr_hash_equal(&named, digest);
        if (found < round)
            low = middle + 1;
        else
            high = middle;
    }
    return false;
}

void cr_bar_list_append(uint8_t *list, uint32_t round, const struct cr_hash *digest)
{
    uint8_t *entry = list + cr_bar_list_bytes(list);
    CR_ASSERT(cr_bar_list_bytes(list) < CR_BAR_LIST_BYTES_MAX);
    cr_store_le(entry, round, 4);
    memcpy(entry + 4, digest->bytes, CR_HASH_BYTES);
    cr_store_le(list, cr_bar_list_count(list) + 1, 2);
}

/* ---- votes ---- */

struct cr_bar_vote cr_bar_vote_load(const uint8_t *votes, size_t i)
{
    const uint8_t *bytes = votes + i * CR_BAR_VOTE_BYTES;
    struct cr_bar_vote vote = {.step = bytes[0] == 0 ? CR_BAR_ECHO : CR_BAR_READY,
                               .sender = (uint32_t)cr_load_le(bytes + 1, 2),
                               .round = (uint32_t)cr_load_le(bytes + 3, 4)};
    memcpy(vote.hash.bytes, bytes + 7, CR_HASH_BYTES);
    return vote;
}

void cr_bar_vote_store(uint8_t *votes, size_t i, const struct cr_bar_vote *vote)
{
    uint8_t *bytes = votes + i * CR_BAR_VOTE_BYTES;
    bytes[0] = (uint8_t)vote->step;
    cr_store_le(bytes + 1, vote->sender, 2);
    cr_store_le(bytes + 3, vote->round, 4);
    memcpy(bytes + 7, vote->hash.bytes, CR_HASH_BYTES);
}

static bool are_votes(const struct cr_bar_message *message)
{
    if (message->body_bytes % CR_BAR_VOTE_BYTES != 0) return false;
    for (size_t i = 0; i < message->body_bytes / CR_BAR_VOTE_BYTES; i++) {
        const struct cr_bar_vote vote = cr_bar_vote_load(message->body, i);
        if (message->body[i * CR_BAR_VOTE_BYTES] >= CR_BAR_STEPS) return false;
        if (vote.sender >= CR_VALIDATORS_MAX || cr_hash_is_zero(&vote.hash)) return false;
        if ((vote.round > 0) != (vote.sender == message->author)) return false;
    }
    return true;
}

/* ---- the message ---- */

static bool has_form(const struct cr_bar_message *message)
{
    if (message->author >= CR_VALIDATORS_MAX || message->body_bytes == 0) return false;
    if (message->kind == CR_BAR_VOTES) return are_votes(message);
    if (message->kind != CR_BAR_LIST) return message->body_bytes <= CR_EVIDENCE_BYTES_MAX;
    return message->sender < CR_VALIDATORS_MAX && message->sender != message->author &&
           cr_bar_list_check(message->body, message->body_bytes) == message->body_bytes;
}

bool cr_bar_message_decode(const uint8_t *frame, size_t count, struct cr_bar_message *out)
{
    struct cr_reader in = cr_reader_of(frame, count);
    if (cr_read_le(&in, 1) != CR_BAR_MESSAGE || count > CR_BAR_BYTES_MAX) return false;
    const uint64_t kind = cr_read_le(&in, 1);
    if (kind > CR_BAR_VOTES) return false;
    struct cr_bar_message message = {.kind = (enum cr_bar_kind)kind};
    message.epoch = cr_read_le(&in, 8);
    message.author = (uint32_t)cr_read_le(&in, 2);
    if (message.kind == CR_BAR_LIST) message.sender = (uint32_t)cr_read_le(&in, 2);
    message.body_bytes = count - in.position;
    message.body = cr_read_bytes(&in, message.body_bytes);
    if (cr_reader_end(&in) != CR_OK || !has_form(&message)) return false;
    *out = message;
    return true;
}

size_t cr_bar_message_encode(const struct cr_bar_message *message, uint8_t *frame)
{
    struct cr_writer out = cr_writer_of(frame, CR_BAR_BYTES_MAX);
    cr_write_le(&out, CR_BAR_MESSAGE, 1);
    cr_write_le(&out, message->kind, 1);
    cr_write_le(&out, message->epoch, 8);
    cr_write_le(&out, message->author, 2);
    if (message->kind == CR_BAR_LIST) cr_write_le(&out, message->sender, 2);
    cr_write_bytes(&out, message->body, message->body_bytes);
    return out.position;
}
