/* SPDX-License-Identifier: Apache-2.0 */
/* range_server.h: reads from the log what peers request: the vertices of old commits in linear
 * order, uncommitted vertices, and single vertices (docs/spec/sync.md 8.2, 8.4, 8.5). It keeps no
 * state between two answers, so any thread can have a server of its own.
 */
#ifndef CR_HOST_RANGE_SERVER_H
#define CR_HOST_RANGE_SERVER_H

#include "base/arena.h"
#include "host/log_reader.h"
#include "wire/message.h"

/* A slice of a large commit record takes the place of a vertex:
 * tag | bytes of the record u32 | part */
#define CR_SLICE_TAG "CRS1"
enum { CR_SLICE_TAG_BYTES = 4, CR_SLICE_HEAD_BYTES = CR_SLICE_TAG_BYTES + 4 };

struct cr_range_limits {
    uint32_t answer_bytes; /* of records and vertices in one answer, <= CR_SYNC_BYTES_MAX */
    uint32_t record_bytes; /* larger commit records are left out; <= CR_SYNC_RECORD_BYTES_MAX */
};

struct cr_range_server {
    struct cr_log_reader reader;
    struct cr_range_limits limits;
    uint64_t bytes_read, records_read; /* read from the log in total */
    struct cr_vertex vertex;           /* scratch, as the rest */
    uint8_t *record, *vertices, *commits;
};

/* NULL when `arena` only measures. */
struct cr_range_server *cr_range_server_init(struct cr_arena *arena,
                                             const struct cr_log_reader *reader,
                                             const struct cr_range_limits *limits);

/* Returns the RANGE message that answers a SYNC. If it has no vertices it is a refusal: the log
 * does not have what was requested. Valid until the next call. */
struct cr_message cr_range_server_answer(struct cr_range_server *server,
                                         const struct cr_message *sync);
/* Makes a VERTEX message with the vertex at this position of the log, valid until the next call.
 * False: it cannot be read. */
CR_MUST_CHECK bool cr_range_server_vertex(struct cr_range_server *server,
                                          const struct cr_log_position *position,
                                          struct cr_message *out);

#endif
