/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/packing.h"

enum { STEPS_MAX = 1000 * 1000 };

static uint64_t bytes_of(const struct cr_packed_record *record)
{
    return CR_RECORD_HEADER_BYTES + record->patch.count;
}

/* Whether so many records can take so many bytes. */
static bool can_fill(const struct cr_packed_hole *h, uint64_t records, uint64_t bytes)
{
    return bytes >= records * CR_RECORD_HEADER_BYTES &&
           (h->hole.is_open_ended || bytes <= records * CR_LOG_RECORD_BYTES_MAX);
}

static bool takes(const struct cr_packed_hole *h, const struct cr_packed_record *record)
{
    return h->hole.first.sequence >= record->from && h->hole.first.sequence < record->before &&
           h->records_left > 0 && h->bytes_left >= bytes_of(record) &&
           can_fill(h, h->records_left - 1, h->bytes_left - bytes_of(record));
}

static bool are_complete(const struct cr_packed_hole *holes, uint32_t count)
{
    for (const struct cr_packed_hole *h = holes; h < holes + count; h++) {
        if (h->records_left > 0 && !h->takes_blanks) return false;
        if (!can_fill(h, h->records_left, h->bytes_left)) return false;
    }
    return true;
}

static uint32_t first_hole_of(const struct cr_packed_record *records, uint32_t i)
{
    uint32_t first = 0;
    for (bool looks_back = records[i].patch.kind == CR_LOG_COMMIT; looks_back && i-- > 0;) {
        first = cr_max32(first, records[i].hole);
        looks_back = records[i].patch.kind != CR_LOG_COMMIT;
    }
    return first;
}

/* Puts the record into the first hole from `hole` on that takes it. */
static bool place(struct cr_packed_hole *holes, uint32_t count, struct cr_packed_record *record,
                  uint32_t hole)
{
    while (hole < count && !takes(&holes[hole], record))
        hole++;
    record->hole = hole;
    if (hole >= count) return hole == count && record->is_optional;
    holes[hole].records_left--;
    holes[hole].bytes_left -= bytes_of(record);
    return true;
}

/* A search with backtracking. Most holes have one or two records. */
bool cr_pack_records(struct cr_packed_hole *holes, uint32_t holes_count,
                     struct cr_packed_record *records, uint32_t records_count)
{
    uint32_t placed = 0, least = 0; /* the next record has tried the holes before `least` */
    for (struct cr_packed_hole *h = holes; h < holes + holes_count; h++) {
        h->records_left = h->hole.next.sequence - h->hole.first.sequence;
        h->bytes_left = h->hole.bytes;
    }
    for (uint32_t step = 0; step < STEPS_MAX; step++) {
        if (placed == records_count && are_complete(holes, holes_count)) return true;
        if (placed < records_count && place(holes, holes_count, &records[placed],
                                            cr_max32(least, first_hole_of(records, placed)))) {
            placed++;
            least = 0;
            continue;
        }
        if (placed == 0) return false;
        const struct cr_packed_record *last = &records[--placed];
        least = last->hole + 1;
        if (last->hole == holes_count) continue;
        holes[last->hole].records_left++;
        holes[last->hole].bytes_left += bytes_of(last);
    }
    return false;
}
