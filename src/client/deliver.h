/* SPDX-License-Identifier: Apache-2.0 */
/* deliver.h: sends signed transactions until their outcomes are known (docs/guides/payments.md,
 * Outcomes).
 *
 * Until then it sends the same bytes again, to the same or another node, and never signs anew. This
 * is safe because a transaction executes at most once, however often it is sent. */
#ifndef CR_CLIENT_DELIVER_H
#define CR_CLIENT_DELIVER_H

#include "client/call.h"

struct cr_parcel {
    const uint8_t *bytes; /* the transaction, which is copied */
    size_t count;
    struct cr_hash id;
    bool has_trace; /* so its outcome may be large */
    bool is_independent;
};
static inline struct cr_parcel cr_parcel_of(const struct cr_tx *tx, const uint8_t *bytes,
                                            size_t count)
{
    return (struct cr_parcel){bytes, count, tx->id, tx->has_trace, tx->flags & CR_TX_INDEPENDENT};
}

struct cr_delivery_order {
    const struct cr_parcel *parcels;
    uint32_t count;
    uint64_t deadline_us;    /* cr_now_us */
    uint64_t received_ok_us; /* from then on RECEIVED is enough; 0: never */
    uint64_t taken_by_us;    /* from then on it ends if no node has any of them; 0: never */
    bool has_only_ids;       /* it sends nothing, and each node is asked for the outcomes once */
    bool is_json;            /* there is one, in JSON */
    bool sent_before;        /* an earlier process has sent them, so a node may have them */
    /* Borrowed; receipts must prove the outcomes. May be NULL. */
    const struct cr_trust *trust;
    /* Is taken over: nothing is sent unless this call ends without an error. May be NULL. */
    struct cr_call *permit;
};
/* NULL: out of memory. */
struct cr_call *cr_delivery_start(struct cr_client *client, const struct cr_delivery_order *order);

struct cr_delivery_end {
    enum cr_delivery delivery; /* REFUSED: all nodes refuse it and none has it. OPEN: not known */
    json_t *item;              /* owned by the caller: the last answer; NULL: none */
    bool is_denied;        /* of OPEN: all nodes refuse our token or certificate, or we theirs */
    bool is_taken_by_none; /* of a denial: no node has it from this call or an earlier process */
    bool is_unconfirmed; /* of an outcome: too few nodes report it, so do not store it as settled */
    const char *quorum_warning; /* of an outcome, which is settled all the same: as in cr_call */
    char text[400]; /* of OPEN: why the last attempt has failed; else a warning. It may be empty */
    char overruled[CR_URL_BYTES_MAX]; /* as cr_call_overruled */
};
void cr_delivery_end_of(const struct cr_call *call, uint32_t index, struct cr_delivery_end *out);
bool cr_call_is_delivery(const struct cr_call *call);
/* The answer with the outcome, borrowed. NULL: it is not known. */
const json_t *cr_delivery_outcome(const struct cr_call *call, uint32_t index);
/* Blocks, for one transaction. */
void cr_deliver(struct cr_client *client, const struct cr_delivery_order *order,
                struct cr_delivery_end *out);

#endif
