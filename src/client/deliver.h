/* SPDX-License-Identifier: Apache-2.0 */
/* deliver.h: sends one signed transaction until its outcome is known (docs/guides/payments.md,
 * Outcomes).
 *
 * Until then it sends the same bytes again, to the same or another node, and never signs anew. This
 * is safe because a transaction executes at most once, however often it is sent. */
#ifndef CR_CLIENT_DELIVER_H
#define CR_CLIENT_DELIVER_H

#include "client/client.h"

/* What one answer means for the transaction. */
enum cr_delivery {
    CR_DELIVERY_OPEN = 0, /* unknown: the node cannot take it now, or has no useful answer */
    CR_DELIVERY_RECEIVED, /* the node has it and will propose it */
    CR_DELIVERY_REFUSED,  /* the node refuses it, but others may know more */
    CR_DELIVERY_FINAL,
    CR_DELIVERY_REJECTED, /* executed without effect */
    CR_DELIVERY_EXPIRED,  /* it can never execute any more */
    CR_DELIVERY_INVALID,  /* no node of this chain will ever execute it */
};

/* What an answer with this HTTP status means. `answer` is a problem, or an item of the results.
 * Nodes of version 0.1.0 call some open outcomes rejected; these stay open here. */
enum cr_delivery cr_delivery_judge(int status, const json_t *answer);

struct cr_delivery_order {
    struct cr_urls *urls;
    const uint8_t *bytes; /* {length u32, transaction} */
    size_t bytes_count;
    struct cr_hash id;
    uint64_t deadline_us; /* cr_now_us */
    bool until_received;  /* RECEIVED is enough */
    bool sent_before;     /* an earlier process has sent it, so a node may have it */
};

struct cr_delivery_end {
    enum cr_delivery delivery; /* REFUSED: all nodes refuse it and none has it. OPEN: timed out */
    json_t *item;              /* owned by the caller: the last answer; NULL: none */
    char text[256];            /* of OPEN: why the last attempt has failed; may be empty */
};
void cr_deliver(const struct cr_delivery_order *order, struct cr_delivery_end *out);

#endif
