/* SPDX-License-Identifier: Apache-2.0 */
#include "store/cosigned.h"

#include <stdlib.h>

/* A slot: "CCS1" | bytes u32 | sequence u64 | check[32] | body. */
enum {
    CHECK_AT = 16,
    HEADER_BYTES = CHECK_AT + CR_HASH_BYTES,
    NOTE_AT = 8 + CR_SUMMARY_BYTES, /* in the body of a head, after era and summary */
    HEADS = 2,
    HEAD_SLOT_BYTES = 512 * 1024,
    KEY_SLOT_BYTES = 8 * 1024,
};
_Static_assert(HEADER_BYTES + NOTE_AT + CR_NOTE_BYTES_MAX <= HEAD_SLOT_BYTES, "a head fits");
_Static_assert(HEADER_BYTES + sizeof(struct cr_endorsement) <= KEY_SLOT_BYTES, "a key fits");

static const uint8_t tag[4] = {'C', 'C', 'S', '1'};

/* Slots that are written in turn. */
struct ring {
    const struct cr_cosigned *file;
    uint64_t offset, slot_bytes;
    uint32_t slots;
};

static struct ring heads_of(const struct cr_cosigned *file)
{
    return (struct ring){file, 0, HEAD_SLOT_BYTES, HEADS};
}

static struct ring keys_of(const struct cr_cosigned *file, uint64_t seat)
{
    return (struct ring){
        file, (uint64_t)HEADS * HEAD_SLOT_BYTES + seat * CR_KEYS_OF_SEAT * KEY_SLOT_BYTES,
        KEY_SLOT_BYTES, CR_KEYS_OF_SEAT};
}

static uint64_t offset_of(struct ring ring, uint64_t sequence)
{
    return ring.offset + sequence % ring.slots * ring.slot_bytes;
}

static bool read_at(struct ring ring, void *bytes, size_t count, uint64_t offset)
{
    return ring.file->fd >= 0 &&
           cr_files_read_all(ring.file->io, ring.file->fd, bytes, count, offset) == CR_OK;
}

static struct cr_hash check_of(struct ring ring, const uint8_t *header, const void *body,
                               size_t count)
{
    const struct cr_hash parts[] = {ring.file->genesis_id, cr_hash_of(header, CHECK_AT),
                                    cr_hash_of(body, count)};
    return cr_hash_of(parts, sizeof parts);
}

static uint64_t newest_sequence(struct ring ring)
{
    uint64_t newest = 0;
    for (uint32_t slot = 0; slot < ring.slots; slot++) {
        uint8_t header[CHECK_AT];
        if (read_at(ring, header, sizeof header, offset_of(ring, slot)))
            newest = cr_max(newest, cr_load_le(header + 8, 8) & INT64_MAX);
    }
    return newest;
}

static void append(struct ring ring, const void *body, size_t count)
{
    const struct cr_cosigned *file = ring.file;
    const uint64_t sequence = newest_sequence(ring) + 1, offset = offset_of(ring, sequence);
    uint8_t header[HEADER_BYTES];
    memcpy(header, tag, sizeof tag);
    cr_store_le(header + 4, count, 4);
    cr_store_le(header + 8, sequence, 8);
    memcpy(header + CHECK_AT, check_of(ring, header, body, count).bytes, CR_HASH_BYTES);
    if (file->fd >= 0 && cr_files_write(file->io, file->fd, body, count, offset + sizeof header))
        (void)!cr_files_write(file->io, file->fd, header, sizeof header, offset);
}

/* Returns the bytes of the body; 0: the slot is empty or damaged. */
static size_t load(struct ring ring, uint64_t sequence, void *body, size_t max)
{
    const uint64_t offset = offset_of(ring, sequence);
    uint8_t header[HEADER_BYTES];
    if (!read_at(ring, header, sizeof header, offset) || memcmp(header, tag, sizeof tag) != 0)
        return 0;
    const size_t count = cr_load_le(header + 4, 4);
    if (count > max || !read_at(ring, body, count, offset + sizeof header)) return 0;
    return memcmp(header + CHECK_AT, check_of(ring, header, body, count).bytes, CR_HASH_BYTES) == 0
               ? count
               : 0;
}

void cr_cosigned_put_head(const struct cr_cosigned *file, const struct cr_signed_head *head)
{
    uint8_t *body = malloc(NOTE_AT + head->count);
    if (!body) return;
    cr_store_le(body, head->era, 8);
    cr_summary_encode(&head->summary, body + 8);
    memcpy(body + NOTE_AT, head->note, head->count);
    append(heads_of(file), body, NOTE_AT + head->count);
    free(body);
}

struct cr_signed_head *cr_cosigned_get_head(const struct cr_cosigned *file)
{
    const uint64_t newest = newest_sequence(heads_of(file));
    struct cr_signed_head *head = malloc(sizeof *head + NOTE_AT + CR_NOTE_BYTES_MAX);
    for (uint32_t age = 0; head && age < HEADS; age++) {
        const size_t count =
            load(heads_of(file), newest - age, head->note, NOTE_AT + CR_NOTE_BYTES_MAX);
        if (count <= NOTE_AT ||
            cr_summary_decode(head->note + 8, CR_SUMMARY_BYTES, &head->summary) != CR_OK)
            continue;
        head->era = cr_load_le(head->note, 8);
        head->count = count - NOTE_AT;
        memmove(head->note, head->note + NOTE_AT, head->count);
        return head;
    }
    free(head);
    return NULL;
}

bool cr_cosigned_get_key(const struct cr_cosigned *file, uint32_t seat, uint32_t slot,
                         struct cr_endorsement *out)
{
    return load(keys_of(file, seat), slot, out, sizeof *out) == sizeof *out;
}
