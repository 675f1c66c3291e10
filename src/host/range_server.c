/* SPDX-License-Identifier: Apache-2.0 */
#include "host/range_server.h"

#include <string.h>

#include "wire/commit_record.h"

/* An answer under construction: {bytes u32, vertex} repeated, and the same with commit records. */
struct answer {
    uint8_t *bytes; /* CR_FRAME_BYTES_MAX */
    uint32_t bytes_count;
    uint32_t vertices;
    uint8_t *records; /* CR_FRAME_BYTES_MAX and room for one more record */
    uint32_t records_bytes;
    uint32_t records_count;
    bool closing; /* contains the closing commit of an epoch */
};

struct logged {
    struct cr_log_position position;
    struct cr_commit_record record;
    struct cr_commit_view commit; /* its lists are valid until the next read */
};

/* Iterates over the vertices of an epoch that no commit contains, in the order of the log. */
struct uncommitted {
    struct cr_log_position at;
    uint64_t epoch;
    uint32_t gc_round;
    uint64_t end; /* sequence number of the record to stop at */
};

static enum cr_err read_record(struct cr_range_server *server,
                               const struct cr_log_position *position, enum cr_log_kind *kind,
                               uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    const enum cr_err err =
        cr_log_reader_read(&server->reader, position, kind, buffer, buffer_bytes, count);
    server->records_read++;
    if (err == CR_OK) server->bytes_read += *count;
    return err;
}

/* Adds the vertex at a place of the log. False: it does not fit, or cannot be read. */
static bool add_logged(struct cr_range_server *server, const struct cr_log_position *position,
                       struct answer *answer)
{
    enum cr_log_kind kind;
    size_t count;
    const uint32_t used = answer->bytes_count + answer->records_bytes;
    if (used + 4 >= CR_SYNC_BYTES_MAX) return false;
    uint8_t *to = answer->bytes + answer->bytes_count;
    if (read_record(server, position, &kind, to + 4, CR_FRAME_BYTES_MAX - 64 - used - 4, &count) !=
        CR_OK)
        return false;
    if (answer->vertices > 0 && used + 4 + count > server->limits.answer_bytes) return false;
    cr_store_le(to, count, 4);
    answer->bytes_count += 4 + (uint32_t)count;
    answer->vertices++;
    return true;
}

static bool add_vertex(struct cr_range_server *server, const struct cr_ref *ref,
                       struct answer *answer)
{
    struct cr_log_position position;
    if (!server->reader.find_vertex(server->reader.context, &ref->digest, &position)) return false;
    return add_logged(server, &position, answer);
}

/* Leaves out a record that is too large. An answer contains such a commit only alone
 * (answer_commits). */
static void add_record(const struct cr_range_server *server, const struct cr_commit_view *commit,
                       struct answer *answer)
{
    uint8_t *to = answer->records + answer->records_bytes;
    if (commit->bytes_count > server->limits.record_bytes ||
        answer->records_bytes > CR_SYNC_BYTES_MAX)
        return;
    cr_store_le(to, commit->bytes_count, 4);
    memcpy(to + 4, commit->bytes, commit->bytes_count);
    answer->records_bytes += 4 + (uint32_t)commit->bytes_count;
    answer->records_count++;
}

/* A record that is too large comes in slices before the vertices, and `*skip` counts them too.
 * Returns whether all of them fit. */
static bool add_slices(const struct cr_range_server *server, const struct cr_commit_view *commit,
                       uint32_t *skip, struct answer *answer)
{
    for (size_t at = 0; at < commit->bytes_count; at += server->limits.record_bytes) {
        const size_t count = cr_min(commit->bytes_count - at, server->limits.record_bytes);
        if (*skip > 0) {
            --*skip;
            continue;
        }
        if (answer->vertices > 0 && answer->bytes_count + count > server->limits.answer_bytes)
            return false;
        struct cr_writer out = cr_writer_of(answer->bytes + answer->bytes_count,
                                            CR_FRAME_BYTES_MAX - answer->bytes_count);
        cr_write_le(&out, CR_SLICE_HEAD_BYTES + count, 4);
        cr_write_bytes(&out, CR_SLICE_TAG, CR_SLICE_TAG_BYTES);
        cr_write_le(&out, commit->bytes_count, 4);
        cr_write_bytes(&out, commit->bytes + at, count);
        answer->bytes_count += (uint32_t)out.position;
        answer->vertices++;
    }
    return true;
}

static bool read_commit(struct cr_range_server *server, uint64_t index, struct logged *out)
{
    struct cr_commit_place place;
    enum cr_log_kind kind;
    size_t count;
    if (!server->reader.find_commit(server->reader.context, index, &place)) return false;
    out->position = place.position;
    return read_record(server, &place.position, &kind, server->record, CR_LOG_RECORD_BYTES_MAX,
                       &count) == CR_OK &&
           kind == CR_LOG_COMMIT &&
           cr_commit_record_open(server->record, count, &out->record, &out->commit) == CR_OK;
}

/* Finds where to start for a node whose next commit is `from`: at the first vertex that it may be
 * missing. */
static bool find_uncommitted(struct cr_range_server *server, uint64_t from, uint64_t epoch,
                             struct uncommitted *out)
{
    struct logged before;
    const struct cr_log_floor floor = cr_log_reader_floor(&server->reader);
    *out = (struct uncommitted){.epoch = epoch, .at = floor.position, .end = UINT64_MAX};
    /* The genesis has no record, and neither has the commit of a fetched snapshot. */
    if (from == 1 || !read_commit(server, from - 1, &before)) return from - 1 == floor.commit;
    if (before.commit.head.epoch == epoch) {
        out->at = before.record.scan;
        out->gc_round = before.commit.head.gc_round;
    } else {
        out->at = before.position; /* that commit closed the epoch before this one */
    }
    return true;
}

/* Finds the position of the next uncommitted vertex. False: there is none. It reads only the heads
 * of vertices, because payloads can be a hundred times as long. */
static bool next_uncommitted(struct cr_range_server *server, struct uncommitted *walk,
                             struct cr_log_position *place)
{
    const struct cr_log_reader *reader = &server->reader;
    struct cr_vertex *vertex = &server->vertex;
    while (walk->at.sequence < walk->end) {
        struct cr_log_position committed;
        enum cr_log_kind kind;
        size_t count;
        *place = walk->at;
        if (reader->peek(reader->context, &walk->at, &kind, server->record, CR_HEADER_BYTES_MAX,
                         &count) != CR_OK)
            return false;
        const size_t head_bytes = count < CR_HEADER_BYTES_MAX ? count : CR_HEADER_BYTES_MAX;
        server->records_read++;
        server->bytes_read += head_bytes;
        if (kind != CR_LOG_VERTEX ||
            cr_vertex_decode_head(server->record, head_bytes, vertex) != CR_OK)
            continue;
        if (vertex->header.epoch > walk->epoch) return false;
        if (vertex->header.epoch < walk->epoch || vertex->header.round <= walk->gc_round) continue;
        if (!reader->find_vertex(reader->context, &vertex->digest, &committed)) return true;
    }
    return false;
}

/* Adds uncommitted vertices after the first `skip`. Returns whether all of them fit. */
static bool add_uncommitted(struct cr_range_server *server, struct uncommitted *walk, uint32_t skip,
                            struct answer *answer)
{
    struct cr_log_position place;
    while (next_uncommitted(server, walk, &place)) {
        if (skip > 0)
            skip--;
        else if (!add_logged(server, &place, answer))
            return false;
    }
    return skip == 0;
}

/* Adds the vertices of one commit after the first `skip`, as many as fit. After a closing commit it
 * also adds the uncommitted vertices of the epoch. Returns whether everything fits. */
static bool add_commit(struct cr_range_server *server, const struct cr_message *sync,
                       uint64_t index, struct answer *answer)
{
    const uint64_t from = sync->from_commit;
    uint32_t skip = index == from ? sync->skip : 0;
    struct logged logged;
    if (!read_commit(server, index, &logged) || logged.commit.head.recovery) return false;
    const struct cr_commit *commit = &logged.commit.head;
    add_record(server, &logged.commit, answer);
    const bool has_slices = sync->with_slices && index == from && answer->records_count == 0;
    if (has_slices && !add_slices(server, &logged.commit, &skip, answer)) return false;
    for (uint32_t i = skip; i < commit->vertices_count; i++) {
        const struct cr_ref vertex = cr_commit_view_vertex(&logged.commit, i);
        if (!add_vertex(server, &vertex, answer)) return false;
    }
    const uint32_t over = skip > commit->vertices_count ? skip - commit->vertices_count : 0;
    if (!commit->closing) return over == 0;
    struct uncommitted walk;
    answer->closing = true;
    return find_uncommitted(server, from, commit->epoch, &walk) &&
           add_uncommitted(server, &walk, over, answer);
}

/* Adds the uncommitted vertices that this node had accepted before it made commit `from`, above the
 * horizon of the commit before. */
static void answer_uncommitted(struct cr_range_server *server, const struct cr_message *sync,
                               struct answer *answer)
{
    struct logged logged;
    struct uncommitted walk;
    const uint64_t from = sync->from_commit;
    if (!read_commit(server, from, &logged) ||
        !find_uncommitted(server, from, logged.commit.head.epoch, &walk))
        return;
    walk.end = logged.position.sequence;
    (void)add_uncommitted(server, &walk, sync->skip, answer); /* the peer requests the rest */
}

/* Adds as many commits as fit, but none after the end of an epoch. Returns the index of the first
 * commit that is not complete in the answer. */
static uint64_t answer_commits(struct cr_range_server *server, const struct cr_message *sync,
                               struct answer *answer)
{
    const uint64_t from = sync->from_commit;
    uint64_t index = from;
    while (!answer->closing && index <= sync->to_commit) {
        const struct answer before = *answer;
        const bool first = index == from;
        bool whole = add_commit(server, sync, index, answer);
        const bool has_record = answer->records_count == index - from + 1;
        if (!has_record && !first) whole = false;
        /* Only the first commit of an answer may be incomplete: the peer requests its rest. */
        if (!whole && !first) *answer = before;
        if (!whole) break;
        index++;
        if (!has_record) break;
    }
    return index;
}

struct cr_message cr_range_server_answer(struct cr_range_server *server,
                                         const struct cr_message *sync)
{
    const struct cr_log_reader *reader = &server->reader;
    struct answer answer = {.bytes = server->vertices, .records = server->commits};
    uint64_t index = sync->from_commit;
    if (index > cr_log_reader_floor(reader).commit && reader->begin(reader->context) == CR_OK) {
        if (sync->to_commit < index)
            answer_uncommitted(server, sync, &answer);
        else
            index = answer_commits(server, sync, &answer);
        if (reader->end(reader->context) != CR_OK) answer.vertices = 0;
    }
    if (answer.vertices == 0) { /* the peer skipped all of the commit, or it is not in the log */
        answer.records_count = answer.records_bytes = 0;
        index = sync->from_commit;
    }
    return (struct cr_message){.type = CR_MESSAGE_RANGE,
                               .from_commit = sync->from_commit,
                               .to_commit = index - 1,
                               .skip = sync->skip,
                               .leftovers = sync->to_commit < sync->from_commit,
                               .records_count = answer.records_count,
                               .records = answer.records,
                               .records_bytes = answer.records_bytes,
                               .range_count = answer.vertices,
                               .range = answer.bytes,
                               .range_bytes = answer.bytes_count};
}

bool cr_range_server_vertex(struct cr_range_server *server, const struct cr_log_position *position,
                            struct cr_message *out)
{
    enum cr_log_kind kind;
    size_t count;
    if (read_record(server, position, &kind, server->record, CR_VERTEX_BYTES_MAX, &count) !=
            CR_OK ||
        kind != CR_LOG_VERTEX || count == 0)
        return false;
    *out = (struct cr_message){
        .type = CR_MESSAGE_VERTEX, .vertex = server->record, .vertex_bytes = (uint32_t)count};
    return true;
}

struct cr_range_server *cr_range_server_init(struct cr_arena *arena,
                                             const struct cr_log_reader *reader,
                                             const struct cr_range_limits *limits)
{
    struct cr_range_server *server = cr_arena_take(arena, 1, sizeof *server);
    uint8_t *record = cr_arena_take_raw(arena, 1, CR_LOG_RECORD_BYTES_MAX);
    uint8_t *vertices = cr_arena_take_raw(arena, 1, CR_FRAME_BYTES_MAX);
    uint8_t *commits = cr_arena_take_raw(arena, 1, CR_FRAME_BYTES_MAX + CR_SYNC_RECORD_BYTES_MAX);
    if (!server) return NULL;
    *server = (struct cr_range_server){.reader = *reader,
                                       .limits = *limits,
                                       .record = record,
                                       .vertices = vertices,
                                       .commits = commits};
    return server;
}
