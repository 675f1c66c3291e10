/* SPDX-License-Identifier: Apache-2.0 */
/* quota.h: how large a transaction of the account may be. The nodes would refuse a larger shared
 * one, and none of its writes could be signed again until it expires. */
#ifndef CR_GATEWAY_QUOTA_H
#define CR_GATEWAY_QUOTA_H

#include "client/call.h"

/* Its owner sets the first two members, and zeroes the rest. */
struct cr_quota_watch {
    struct cr_client *client;
    struct cr_hash account;

    uint64_t bytes;       /* 0 until a read succeeds */
    uint64_t due_us;      /* of the next read */
    struct cr_call *call; /* it has no user. NULL: none is under way */
    bool asks_organisation;
    bool is_enforced; /* only a refusal shows this: no quota stops the decider or the registrar */
};

/* Begins a read if one is due. False: `bytes` is too old, so wait for that read. */
bool cr_quota_watch_update(struct cr_quota_watch *quota);
/* Its call is done. */
void cr_quota_watch_take_answer(struct cr_quota_watch *quota);
/* The nodes have refused a transaction with this label. */
void cr_quota_watch_note_refusal(struct cr_quota_watch *quota, const char *label);

/* The fault of a write that is too large even for a transaction of its own. */
extern const char cr_quota_exceeded[];

#endif
