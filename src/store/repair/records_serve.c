/* SPDX-License-Identifier: Apache-2.0 */
/* records_serve.c: answers a peer that repairs its log. */
#include "store/repair/records.h"
#include "wire/commit_record.h"

enum {
    SEARCH_RECORDS_MAX = 16 * 1024,
    HEAD_BYTES_MAX = 16 * 1024, /* header and signature of a vertex */
};

struct server {
    struct cr_log *log;
    uint8_t *bytes;
    size_t bytes_max, count;
    bool is_by_round;
    uint64_t epoch;
    struct cr_ref wanted;
    struct cr_vertex vertex;
};

static bool read_record(struct server *s, const struct cr_log_position *at, enum cr_log_kind wanted)
{
    enum cr_log_kind kind;
    return cr_log_read(s->log, at, &kind, s->bytes, s->bytes_max, &s->count) == CR_OK &&
           kind == wanted;
}

static bool is_wanted(struct server *s)
{
    const struct cr_header *header = &s->vertex.header;
    if (cr_vertex_decode_head(s->bytes, cr_min(s->count, HEAD_BYTES_MAX), &s->vertex) != CR_OK)
        return false;
    if (header->epoch == 0) return false; /* a draft never leaves its node */
    if (!s->is_by_round) return cr_hash_equal(&s->vertex.digest, &s->wanted.digest);
    return header->epoch == s->epoch && header->round == s->wanted.round &&
           header->author == s->wanted.author;
}

/* No row names a vertex that is not committed. This log may have holes, too. */
static bool search(struct server *s, struct cr_log_position at)
{
    for (uint32_t i = 0; i < SEARCH_RECORDS_MAX; i++) {
        const struct cr_log_position here = at;
        enum cr_log_kind kind;
        struct cr_log_hole hole;
        const enum cr_err err =
            cr_log_next(s->log, &at, &kind, s->bytes, HEAD_BYTES_MAX, &s->count);
        if (err == CR_OK ||
            (err == CR_ERR_TOO_BIG &&
             cr_log_peek(s->log, &at, &kind, s->bytes, HEAD_BYTES_MAX, &s->count) == CR_OK)) {
            if (is_wanted(s) && read_record(s, &here, CR_LOG_VERTEX)) return true;
        } else if (cr_log_find_hole(s->log, &at, &hole, &(struct cr_store_failure){0}) == CR_OK) {
            at = hole.next;
        } else {
            break;
        }
    }
    return false;
}

/* Where the vertices above the horizon of this commit begin. If its record is damaged, too, an
 * earlier one will do. */
static struct cr_log_position find_scan(struct server *s, struct cr_state_reader *reader,
                                        uint64_t index)
{
    const struct cr_log_floor floor = cr_log_floor(s->log);
    struct cr_commit_row row;
    struct cr_commit_record record;
    struct cr_commit_view commit;
    for (uint64_t step = 1; index > floor.commit; index -= cr_min(index, step), step *= 2) {
        if (cr_state_reader_commit(reader, index, &row) &&
            read_record(s, &row.position, CR_LOG_COMMIT) &&
            cr_commit_record_open(s->bytes, s->count, &record, &commit) == CR_OK)
            return record.scan;
    }
    return floor.position;
}

static bool read_vertex(struct server *s, struct cr_state_reader *reader, uint64_t commit)
{
    struct cr_log_position at;
    struct cr_ledger_head head = {0};
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool has_row = cr_state_reader_vertex(reader, &s->wanted.digest, &at);
    (void)cr_state_reader_head(reader, &head);
    if (!has_row) at = find_scan(s, reader, cr_min(commit, head.index));
    if (cr_state_reader_end(reader) != CR_OK) return false;
    if (!has_row) return search(s, at);
    return read_record(s, &at, CR_LOG_VERTEX) && is_wanted(s);
}

static bool read_commit(struct server *s, struct cr_state_reader *reader, uint64_t index)
{
    struct cr_commit_row row;
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool has_row = cr_state_reader_commit(reader, index, &row);
    return cr_state_reader_end(reader) == CR_OK && has_row &&
           read_record(s, &row.position, CR_LOG_COMMIT);
}

bool cr_records_is_request(struct cr_reader request)
{
    const uint64_t what = cr_read_le(&request, 4);
    return what == CR_RECORDS_COMMIT || what == CR_RECORDS_VERTEX || what == CR_RECORDS_ROUND;
}

bool cr_records_serve(struct cr_log *log, struct cr_state_reader *reader, uint32_t peer,
                      uint64_t commit, struct cr_reader request, struct cr_writer *out)
{
    struct server s = {.log = log,
                       .bytes = out->bytes + out->position,
                       .bytes_max = out->count_max - out->position};
    CR_ASSERT(s.bytes_max >= HEAD_BYTES_MAX);
    const uint64_t what = cr_read_le(&request, 4);
    s.is_by_round = what == CR_RECORDS_ROUND;
    if (s.is_by_round) {
        s.epoch = cr_read_le(&request, 8);
        s.wanted.round = (uint32_t)cr_read_le(&request, 4);
        s.wanted.author = (uint32_t)cr_read_le(&request, 4);
        /* The log has our own vertex before the guard lets it leave, and keeps one that was held
         * back because of a duplicate signer. */
        if (s.wanted.author != peer) return false;
    } else {
        s.wanted.digest = cr_read_hash(&request);
    }
    const bool is_read = what == CR_RECORDS_COMMIT ? read_commit(&s, reader, commit)
                                                   : read_vertex(&s, reader, commit);
    if (is_read) out->position += s.count;
    return is_read;
}
