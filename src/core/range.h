/* SPDX-License-Identifier: Apache-2.0 */
/* range.h: checks an answer to SYNC before any of its vertices is used (docs/spec/sync.md 8.2).
 *
 * In a consistent answer the records form a chain, and the vertices are those that the records
 * name. No correct node sends any other. A consistent answer may still be invented: then it
 * differs from the commits that this node decides itself, and the digests kept here show from
 * which one on. */
#ifndef CR_CORE_RANGE_H
#define CR_CORE_RANGE_H

#include "wire/commit.h"
#include "wire/message.h"

/* What the sender claims about the chain. */
struct cr_claim {
    uint64_t from;           /* its first commit */
    uint32_t count;          /* of commits; 0: the one record was too large to be sent */
    uint64_t epoch;          /* of all of them */
    bool closing;            /* the last one closes its epoch */
    struct cr_hash previous; /* digest of commit from - 1 */
    struct cr_hash digests[CR_SYNC_COMMITS_MAX];
};

/* Whether a RANGE that is not a refusal is consistent. It has a record for each of its commits
 * (a part of a commit has the record of that one), in a chain within one epoch, and exactly the
 * vertices that the records name, in order, without those that the request has skipped; a part
 * may end early. After a closing commit other vertices of the epoch may follow. The record of a
 * single commit may be missing if it has so many vertices that it is larger than `record_max`
 * bytes. `scratch` is for one decoded vertex; `out` is written in any case. */
CR_MUST_CHECK bool cr_range_check(const struct cr_message *range, size_t record_max,
                                  struct cr_vertex *scratch, struct cr_claim *out);
/* The peer cannot serve the request. */
bool cr_range_is_refusal(const struct cr_message *range);

#endif
