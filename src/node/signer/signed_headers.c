/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/signed_headers.h"

#include "crypto/hash.h"
#include "store/files.h"
#include "wire/cursor.h"

/* One digest for a round, or for the index of a statement. */
struct slot {
    uint8_t tag[8], epoch[8], number[8];
    struct cr_hash digest;
    uint8_t checksum[8];
};
_Static_assert(sizeof(struct slot) == 64, "no slot lies in two sectors");

static struct slot slot_of(uint64_t epoch, uint64_t number, const struct cr_hash *digest)
{
    struct slot slot = {.tag = "CSIGN1", .digest = *digest};
    cr_store_le(slot.epoch, epoch, 8);
    cr_store_le(slot.number, number, 8);
    const struct cr_hash checksum = cr_hash_of(&slot, offsetof(struct slot, checksum));
    memcpy(slot.checksum, &checksum, sizeof slot.checksum);
    return slot;
}

void cr_signed_headers_reserve(int file)
{
    const uint64_t bytes = (1 + 3 * CR_STATEMENTS_KEPT) * sizeof(struct slot);
    if (cr_files_system.free_bytes(cr_files_system.context, file) >= 2 * bytes)
        (void)!fallocate(file, FALLOC_FL_KEEP_SIZE, 0, (off_t)bytes);
}

struct claim {
    uint64_t place, epoch, number;
    struct cr_hash digest;
};

static enum cr_err read_claim(int file, uint64_t place, struct claim *out)
{
    struct slot slot = {0};
    if (cr_files_read(&cr_files_system, file, &slot, sizeof slot, place * sizeof slot) < 0)
        return CR_ERR_IO;
    *out =
        (struct claim){place, cr_load_le(slot.epoch, 8), cr_load_le(slot.number, 8), slot.digest};
    if (cr_is_zero((const uint8_t *)&slot, sizeof slot)) return CR_OK;
    const struct slot right = slot_of(out->epoch, out->number, &out->digest);
    return memcmp(&slot, &right, sizeof slot) == 0 ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_signed_headers_last(int file, struct cr_guard_record *out)
{
    struct claim last = {0};
    const enum cr_err err = read_claim(file, 0, &last);
    *out = (struct cr_guard_record){.epoch = last.epoch, .round = (uint32_t)last.number};
    return err;
}

enum cr_err cr_signed_headers_check(int file)
{
    const int64_t bytes = cr_files_size(&cr_files_system, file);
    enum cr_err err = bytes < 0 ? CR_ERR_IO : CR_OK;
    for (uint64_t place = 0; err == CR_OK && place * sizeof(struct slot) < (uint64_t)bytes; place++)
        err = read_claim(file, place, &(struct claim){0});
    return err;
}

enum cr_err cr_signed_headers_retire(int file, uint64_t epoch)
{
    struct claim last;
    const enum cr_err err = read_claim(file, 0, &last);
    if (err != CR_OK || last.epoch > epoch) return err;
    const struct slot slot = slot_of(epoch + 1, 0, &(struct cr_hash){0});
    return cr_files_write(&cr_files_system, file, &slot, sizeof slot, 0) ? CR_OK : CR_ERR_IO;
}

static struct claim statement(uint64_t kind, uint64_t epoch, uint64_t index,
                              const struct cr_hash *digest)
{
    return (struct claim){1 + 3 * (index % CR_STATEMENTS_KEPT) + kind, epoch, index, *digest};
}

enum cr_err cr_signed_headers_add(int file, const struct cr_header *header,
                                  const struct cr_hash *digest)
{
    const uint64_t epoch = header->epoch;
    const struct claim claims[] = {
        statement(0, epoch, header->commit_index, &header->commit_digest),
        statement(1, epoch, header->executed_index, &header->effects_digest),
        statement(2, epoch, header->checkpoint_index, &header->state_root),
        {0, epoch, header->round, *digest}};
    bool is_new[CR_COUNT_OF(claims)] = {0};
    for (size_t i = 0; i < CR_COUNT_OF(claims); i++) {
        struct claim old;
        if (claims[i].number == 0) continue; /* it states nothing */
        const enum cr_err err = read_claim(file, claims[i].place, &old);
        if (err != CR_OK) return err;
        is_new[i] = epoch > old.epoch || (epoch == old.epoch && claims[i].number > old.number);
        if (!is_new[i] && memcmp(&old, &claims[i], sizeof old) != 0) return CR_ERR_EXISTS;
    }
    for (size_t i = 0; i < CR_COUNT_OF(claims); i++) {
        if (!is_new[i]) continue;
        const struct slot slot = slot_of(epoch, claims[i].number, &claims[i].digest);
        if (!cr_files_write(&cr_files_system, file, &slot, sizeof slot,
                            claims[i].place * sizeof slot))
            return CR_ERR_IO;
    }
    return CR_OK;
}
