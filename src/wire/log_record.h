/* SPDX-License-Identifier: Apache-2.0 */
/* log_record.h: what a node's log holds, and where. The file format: store/log/log.h. */
#ifndef CR_WIRE_LOG_RECORD_H
#define CR_WIRE_LOG_RECORD_H

#include "wire/commit.h"

enum { CR_LOG_RECORD_BYTES_MAX = 4 * 1024 * 1024 };

enum cr_log_kind {
    CR_LOG_VERTEX = 1, /* an encoded vertex (wire/vertex.h) */
    CR_LOG_COMMIT = 2, /* an encoded commit record (wire/commit_record.h) */
    CR_LOG_BLANK = 3,  /* zeros, in place of a lost record that nothing needs */
};

/* Where a record lies. Totally ordered by sequence. */
struct cr_log_position {
    uint64_t sequence; /* 1 is the first record */
    uint32_t segment;  /* index of the segment file, from 0 */
    uint32_t offset;   /* of the record in it */
};

/* The start of a log after its oldest commits were pruned, or skipped by a state sync. */
struct cr_log_floor {
    uint64_t commit;                 /* the log has all commits after this one; 0: it is whole */
    struct cr_log_position position; /* they and their vertices lie here or later */
    /* The history up to `commit` matched this checkpoint; the pruned log can no longer prove it. */
    struct cr_trusted_epoch trusted;
};

#endif
