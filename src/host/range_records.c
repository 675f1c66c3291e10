/* SPDX-License-Identifier: Apache-2.0 */
/* range_records.c: the commit records of an answer to SYNC. A lane keeps them, because a confirmed
 * commit is made from its record (docs/spec/copies.md). */
#include <string.h>

#include "base/cover.h"
#include "host/host_internal.h"
#include "host/range_server.h"

/* False: it does not continue the slices before it. */
static bool add_slice(struct cr_range_request *request, const uint8_t *slice, uint32_t count)
{
    struct cr_range_records *records = &request->records;
    const uint64_t total = cr_load_le(slice + CR_SLICE_TAG_BYTES, 4);
    const uint32_t more = count - CR_SLICE_HEAD_BYTES;
    if (records->slices == 0) {
        cr_store_le(records->bytes, total, 4);
        records->bytes_count = 4;
    }
    if (total > CR_LOG_RECORD_BYTES_MAX || total != cr_load_le(records->bytes, 4)) return false;
    if (records->count > 0 || records->bytes_count + more > 4 + total) return false;
    memcpy(records->bytes + records->bytes_count, slice + CR_SLICE_HEAD_BYTES, more);
    records->bytes_count += more;
    records->slices++;
    records->count = records->bytes_count == 4 + total;
    return true;
}

bool cr_ranges_join_slices(struct cr_range_request *request, struct cr_message *range)
{
    struct cr_payload items =
        cr_payload_begin(range->range, range->range_bytes, range->range_count);
    const uint8_t *bytes;
    uint32_t count;
    if (range->records_count > 0 || range->leftovers) return true;
    if (request != NULL && range->skip == 0)
        request->records = (struct cr_range_records){.bytes = request->records.bytes};
    while (cr_payload_next(&items, &bytes, &count) && count > CR_SLICE_HEAD_BYTES &&
           memcmp(bytes, CR_SLICE_TAG, CR_SLICE_TAG_BYTES) == 0) {
        if (request != NULL && !add_slice(request, bytes, count)) return false;
        range->range += 4 + count;
        range->range_bytes -= 4 + count;
        range->range_count--;
        range->skip++;
    }
    if (request == NULL || request->records.slices == 0 || request->records.count == 0) return true;
    if (range->skip < request->records.slices) return false;
    CR_COVER(record_in_slices);
    range->skip -= request->records.slices;
    range->records = request->records.bytes;
    range->records_bytes = request->records.bytes_count;
    range->records_count = 1;
    return true;
}

static struct cr_payload walk(const struct cr_range_records *records)
{
    return cr_payload_begin(records->bytes, records->bytes_count, records->count);
}

/* They have passed cr_range_check. */
static bool next_record(struct cr_payload *records, struct cr_commit_view *out)
{
    const uint8_t *bytes;
    uint32_t count;
    if (!cr_payload_next(records, &bytes, &count)) return false;
    const enum cr_err err = cr_commit_open(bytes, count, out);
    CR_ASSERT(err == CR_OK);
    return true;
}

void cr_ranges_keep_records(struct cr_range_request *request, const struct cr_message *range)
{
    struct cr_range_records *records = &request->records;
    struct cr_commit_view record;
    uint64_t named = 0;
    request->unadopted = (struct cr_payload){0};
    if (range->records_count == 0) return;
    if (range->records != records->bytes) {
        memcpy(records->bytes, range->records, range->records_bytes);
        *records = (struct cr_range_records){records->bytes, range->records_bytes,
                                             range->records_count, 0};
    }
    request->unadopted = walk(records);
    for (struct cr_payload left = walk(records); next_record(&left, &record);)
        named += record.head.vertices_count;
    request->named = (uint32_t)cr_min(named - cr_min(named, range->skip), range->range_count);
}

bool cr_ranges_adopt_next(struct cr_host *host, struct cr_range_request *request)
{
    struct cr_ref leaders[CR_VALIDATORS_MAX];
    struct cr_commit_view record;
    if (!request->is_confirmed || !next_record(&request->unadopted, &record)) return false;
    for (uint32_t i = 0; i < record.head.leaders_count; i++)
        leaders[i] = cr_commit_view_leader(&record, i);
    cr_host_step(host, &(struct cr_event){.kind = CR_EVENT_ADOPT,
                                          .adopted = {.index = record.head.index,
                                                      .digest = cr_commit_view_digest(&record),
                                                      .leaders = leaders,
                                                      .leaders_count = record.head.leaders_count}});
    return true;
}
