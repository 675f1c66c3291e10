/* SPDX-License-Identifier: Apache-2.0 */
#include "core/bar/record.h"

#include <string.h>

#include "crypto/hash.h"

enum {
    VERSION = 1,
    CHECKSUM_BYTES = 16,
    PROOF_AT = CR_BAR_RECORD_NAME_BYTES + 4,
    LISTS_AT = 65 * 512,
    LIST_BYTES = 36 * 512,
    VOTE_BYTES = 64,
};
_Static_assert(PROOF_AT + (int)CR_EVIDENCE_BYTES_MAX + CHECKSUM_BYTES <= LISTS_AT, "a proof fits");
_Static_assert((int)CR_BAR_LIST_BYTES_MAX <= LIST_BYTES, "a list fits");
_Static_assert((int)CR_BAR_VOTE_BYTES + CHECKSUM_BYTES <= VOTE_BYTES, "a vote fits");
_Static_assert(LISTS_AT + CR_VALIDATORS_MAX * LIST_BYTES + CR_BAR_VOTES_MAX * VOTE_BYTES <=
                   CR_BAR_RECORD_BYTES_MAX,
               "the largest record fits");

static const uint8_t magic[8] = {'C', 'R', 'E', 'T', 'O', 'B', 'A', 'R'};

static size_t list_at(uint32_t sender)
{
    return LISTS_AT + (size_t)sender * LIST_BYTES;
}

static size_t vote_at(uint32_t validators_count, uint32_t broadcast, enum cr_bar_step step)
{
    return list_at(validators_count) + ((size_t)broadcast * CR_BAR_STEPS + step) * VOTE_BYTES;
}

size_t cr_bar_record_bytes(uint32_t validators_count)
{
    return vote_at(validators_count, validators_count + CR_BAR_ROUNDS, CR_BAR_ECHO);
}

static void note_change(struct cr_bar_record *record, size_t at, size_t count)
{
    const bool is_first = record->changed_from == record->changed_to;
    record->changed_from = is_first ? at : cr_min(record->changed_from, at);
    record->changed_to = is_first ? at + count : cr_max(record->changed_to, at + count);
}

/* It covers the name and the place, so nothing of an earlier bar in the same bytes passes. */
static struct cr_hash checksum(const struct cr_bar_record *record, size_t at, size_t count)
{
    uint8_t numbers[16];
    struct cr_hasher hasher;
    cr_store_le(numbers, record->name.epoch, 8);
    cr_store_le(numbers + 8, record->name.author, 4);
    cr_store_le(numbers + 12, at, 4);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, magic, sizeof magic);
    cr_hasher_add(&hasher, record->genesis_id.bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, numbers, sizeof numbers);
    cr_hasher_add(&hasher, record->bytes + at, count);
    return cr_hasher_end(&hasher);
}

static void seal(struct cr_bar_record *record, size_t at, size_t count)
{
    memcpy(record->bytes + at + count, checksum(record, at, count).bytes, CHECKSUM_BYTES);
    note_change(record, at, count + CHECKSUM_BYTES);
}

static bool is_sealed(const struct cr_bar_record *record, size_t at, size_t count)
{
    return memcmp(record->bytes + at + count, checksum(record, at, count).bytes, CHECKSUM_BYTES) ==
           0;
}

bool cr_bar_record_name(const uint8_t *bytes, struct cr_bar_name *out)
{
    *out = (struct cr_bar_name){.author = (uint32_t)cr_load_le(bytes + 12, 2),
                                .validators_count = (uint32_t)cr_load_le(bytes + 14, 2),
                                .epoch = cr_load_le(bytes + 16, 8)};
    return memcmp(bytes, magic, sizeof magic) == 0 && cr_load_le(bytes + 8, 4) == VERSION &&
           out->author < out->validators_count && out->validators_count <= CR_VALIDATORS_MAX;
}

void cr_bar_record_put_proof(struct cr_bar_record *record, const uint8_t *proof, size_t count)
{
    struct cr_writer out = cr_writer_of(record->bytes, PROOF_AT + CR_EVIDENCE_BYTES_MAX);
    cr_write_bytes(&out, magic, sizeof magic);
    cr_write_le(&out, VERSION, 4);
    cr_write_le(&out, record->name.author, 2);
    cr_write_le(&out, record->name.validators_count, 2);
    cr_write_le(&out, record->name.epoch, 8);
    cr_write_le(&out, count, 4);
    cr_write_bytes(&out, proof, count);
    seal(record, 0, out.position);
}

const uint8_t *cr_bar_record_get_proof(const struct cr_bar_record *record, size_t *count)
{
    *count = cr_load_le(record->bytes + CR_BAR_RECORD_NAME_BYTES, 4);
    if (*count == 0 || *count > CR_EVIDENCE_BYTES_MAX) return NULL;
    return is_sealed(record, 0, PROOF_AT + *count) ? record->bytes + PROOF_AT : NULL;
}

void cr_bar_record_put_vote(struct cr_bar_record *record, uint32_t broadcast,
                            const struct cr_bar_vote *vote)
{
    const size_t at = vote_at(record->name.validators_count, broadcast, vote->step);
    cr_bar_vote_store(record->bytes + at, 0, vote);
    seal(record, at, CR_BAR_VOTE_BYTES);
}

bool cr_bar_record_get_vote(const struct cr_bar_record *record, uint32_t broadcast,
                            enum cr_bar_step step, struct cr_bar_vote *out)
{
    const size_t at = vote_at(record->name.validators_count, broadcast, step);
    *out = cr_bar_vote_load(record->bytes + at, 0);
    return !cr_hash_is_zero(&out->hash) && is_sealed(record, at, CR_BAR_VOTE_BYTES);
}

const uint8_t *cr_bar_record_put_list(struct cr_bar_record *record, uint32_t sender,
                                      const uint8_t *list)
{
    note_change(record, list_at(sender), cr_bar_list_bytes(list));
    return memcpy(record->bytes + list_at(sender), list, cr_bar_list_bytes(list));
}

const uint8_t *cr_bar_record_get_list(const struct cr_bar_record *record, uint32_t sender,
                                      const struct cr_hash *hash)
{
    const uint8_t *list = record->bytes + list_at(sender);
    if (cr_bar_list_check(list, LIST_BYTES) == 0) return NULL;
    const struct cr_hash found = cr_bar_list_hash(list);
    return cr_hash_equal(&found, hash) ? list : NULL;
}
