/* SPDX-License-Identifier: Apache-2.0 */
/* bounds.h: what a shared writer must know before it signs: the terms of the chain, and the quota
 * of its account. It reads both without blocking, and only while writes wait. */
#ifndef CR_CLIENT_SHARED_BOUNDS_H
#define CR_CLIENT_SHARED_BOUNDS_H

#include "client/call.h"

/* The owner sets the first two members, and zeroes the rest. */
struct cr_shared_bounds {
    struct cr_call *whole; /* is woken when a read ends */
    struct cr_hash account;

    struct cr_terms terms;
    uint64_t commit_index; /* of the last status that had no warning */
    enum cr_err err;       /* of the last read of the status */
    char why[CR_WHY_BYTES];
    struct cr_call *status_read;
    uint64_t status_due_us;

    /* The largest transaction that the quota admits. It is 0 until a read succeeds, so that a
     * writer that cannot find out shares no signature. */
    uint64_t quota_bytes;
    struct cr_call *quota_read; /* of the account, and then of its organisation */
    bool reads_organisation;
    bool is_enforced; /* only a refusal shows this: no quota stops the decider or the registrar */
    uint64_t quota_due_us; /* 0: nothing is signed before the next read ends */
};

/* Takes the answers that have come, and begins the reads that are due. CR_OK: the writer can sign.
 * CR_ERR_BUSY: a read is under way. Otherwise `err`, until `status_due_us`. */
CR_MUST_CHECK enum cr_err cr_shared_bounds_update(struct cr_shared_bounds *bounds);
/* Cancels the read of the status, whose answer may be old by the next update. */
void cr_shared_bounds_pause(struct cr_shared_bounds *bounds);
void cr_shared_bounds_deinit(struct cr_shared_bounds *bounds);

#endif
