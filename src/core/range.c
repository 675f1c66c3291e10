/* SPDX-License-Identifier: Apache-2.0 */
#include "core/range.h"

#include <string.h>

#include "base/cover.h"
#include "crypto/hash.h"
#include "wire/payload.h"
#include "wire/ref.h"

struct check {
    struct cr_vertex *vertex; /* scratch */
    struct cr_payload vertices;
    bool part;
    uint32_t skip; /* vertices of the next record that are not in the answer */
};

bool cr_range_is_refusal(const struct cr_message *range)
{
    return range->to_commit < range->from_commit && range->range_count == 0;
}

static bool next_vertex(struct check *check)
{
    const uint8_t *bytes;
    uint32_t count;
    return cr_payload_next(&check->vertices, &bytes, &count) &&
           cr_vertex_decode(bytes, count, check->vertex) == CR_OK;
}

static bool names(const struct cr_commit_view *record, uint32_t i, const struct cr_vertex *vertex)
{
    struct cr_ref ref;
    cr_load_refs(record->vertices + (size_t)i * CR_REF_BYTES, 1, &ref);
    return ref.round == vertex->header.round && ref.author == vertex->header.author &&
           cr_hash_equal(&ref.digest, &vertex->digest);
}

/* Compares the vertices that follow with the names in a record. */
static bool check_vertices(struct check *check, const struct cr_commit_view *record)
{
    const uint32_t count = record->head.vertices_count;
    if (check->skip > count && !record->head.closing) return false;
    for (uint32_t i = check->skip; i < count; i++) {
        if (check->part && check->vertices.count_left == 0) return true;
        if (!next_vertex(check) || !names(record, i, check->vertex)) return false;
    }
    check->skip = 0;
    /* A part that is complete is no part: the rest of it would be requested for ever. */
    return !check->part || record->head.closing;
}

/* Whether a record follows the one before it and names the vertices that are here. */
static bool check_record(struct check *check, const uint8_t *bytes, uint32_t bytes_count,
                         struct cr_claim *claim)
{
    struct cr_commit_view record;
    if (cr_commit_open(bytes, bytes_count, &record) != CR_OK || record.head.recovery) return false;
    const struct cr_commit *head = &record.head;
    if (head->index != claim->from + claim->count) return false;
    if (claim->count == 0) {
        claim->previous = head->previous;
        claim->epoch = head->epoch;
    } else if (!cr_hash_equal(&head->previous, &claim->digests[claim->count - 1])) {
        CR_COVER(range_records_do_not_chain);
        return false;
    }
    if (claim->closing || head->epoch != claim->epoch) return false;
    claim->closing = head->closing;
    claim->digests[claim->count++] = cr_hash_of(bytes, bytes_count);
    return check_vertices(check, &record);
}

/* Without a record nothing shows whether these are the vertices of the commit. At least there must
 * be so many that a record would be too large: otherwise a faulty peer could send any few. */
static bool may_be_nameless(const struct cr_message *range, size_t record_max)
{
    const bool part = range->to_commit < range->from_commit;
    if (part) return true; /* the rest follows */
    if (range->to_commit > range->from_commit) return false;
    const uint64_t vertices = (uint64_t)range->skip + range->range_count;
    const struct cr_commit largest = {.leaders_count = CR_VALIDATORS_MAX,
                                      .vertices_count = (uint32_t)vertices};
    return vertices <= UINT32_MAX && cr_commit_bytes(&largest) > record_max;
}

bool cr_range_check(const struct cr_message *range, size_t record_max, struct cr_vertex *scratch,
                    struct cr_claim *out)
{
    struct check check = {
        .vertex = scratch,
        .vertices = cr_payload_begin(range->range, range->range_bytes, range->range_count),
        .part = range->to_commit < range->from_commit,
        .skip = range->skip,
    };
    const uint64_t commits = check.part ? 1 : range->to_commit - range->from_commit + 1;
    memset(out, 0, sizeof *out);
    out->from = range->from_commit;
    if (range->range_count == 0) return false;
    if (range->records_count == 0) return may_be_nameless(range, record_max);
    if (range->records_count != commits) return false;
    struct cr_payload records =
        cr_payload_begin(range->records, range->records_bytes, range->records_count);
    const uint8_t *bytes;
    uint32_t bytes_count;
    while (cr_payload_next(&records, &bytes, &bytes_count)) {
        if (!check_record(&check, bytes, bytes_count, out)) return false;
    }
    while (check.vertices.count_left > 0) { /* uncommitted vertices at the end of the epoch */
        if (!out->closing || !next_vertex(&check)) return false;
        if (check.vertex->header.epoch != out->epoch) return false;
    }
    return true;
}
