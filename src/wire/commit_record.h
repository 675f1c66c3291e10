/* SPDX-License-Identifier: Apache-2.0 */
/* commit_record.h: the body of a COMMIT record in the log: the commit and what a restart needs.
 *
 * version u16 | schedule_bytes u16 | schedule
 *   | scan sequence u64, segment u32, offset u32 | commit
 * `schedule` is the core's schedule state after the commit, without zeros at its end. `scan` is
 * where to begin reading the log to meet every vertex above the commit's horizon. `commit` is
 * encoded as in wire/commit.h.
 */
#ifndef CR_WIRE_COMMIT_RECORD_H
#define CR_WIRE_COMMIT_RECORD_H

#include "wire/commit.h"
#include "wire/log_record.h"

struct cr_commit_record {
    const uint8_t *schedule; /* borrowed */
    uint32_t schedule_bytes;
    struct cr_log_position scan;
};

/* A COMMIT record that was read from the log. It points into the bytes of that record. */
struct cr_logged_commit {
    struct cr_log_position position;
    struct cr_commit_record record;
    struct cr_commit_view commit;
    struct cr_hash digest; /* of the commit */
};

size_t cr_commit_record_bytes(const struct cr_commit_record *record,
                              const struct cr_commit *commit);
size_t cr_commit_record_encode(const struct cr_commit_record *record,
                               const struct cr_commit *commit, uint8_t *bytes, size_t bytes_max);

/* Both results point into `bytes`. CR_ERR_VERSION, CR_ERR_TRUNCATED, CR_ERR_MALFORMED,
 * CR_ERR_TRAILING. */
CR_MUST_CHECK enum cr_err cr_commit_record_open(const uint8_t *bytes, size_t count,
                                                struct cr_commit_record *record,
                                                struct cr_commit_view *commit);

#endif
