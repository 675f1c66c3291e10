/* SPDX-License-Identifier: Apache-2.0 */
/* deliver_internal.h: one delivery. deliver_requests.c sends, deliver.c takes the replies, and
 * deliver_outcomes.c decides which of them count. */
#ifndef CR_CLIENT_DELIVER_INTERNAL_H
#define CR_CLIENT_DELIVER_INTERNAL_H

#include "client/deliver.h"

#define SECOND_US UINT64_C(1000000)
enum { WAIT_SECONDS_MAX = 60 }; /* as nodes apply it */

/* The last thing that a node has said about a transaction. */
struct word {
    json_t *item; /* NULL: nothing */
    enum cr_delivery delivery;
    uint32_t seat;
    bool is_stale;
    struct cr_height height;
};

struct tx {
    struct cr_parcel parcel;
    enum cr_delivery delivery; /* OPEN until it is settled */
    json_t *item;
    bool may_be_somewhere, is_unconfirmed;
    bool lacks_quorum;     /* it is settled without one */
    uint64_t confirmed_us; /* since when its outcome only waits for a quorum; 0: it does not */
    bool has_refusal;      /* one that we believe */
    struct word *words;    /* by node */
    uint32_t words_count;
    struct cr_call *fetch;  /* of its receipt, or NULL */
    uint32_t spent_fetched; /* how many nodes were `spent` when the last one began */
    /* nodes */
    struct cr_authors asked, refusing;
    struct cr_authors spent;     /* have reported an outcome, or have pruned it */
    struct cr_authors doubtful;  /* their "expired" must be confirmed */
    struct cr_authors strangers; /* say that it is of another chain */
};

struct sending {
    struct cr_call call;
    struct cr_delivery_order order;
    uint32_t open, fetches;
    uint64_t review_us;          /* when the next wait for a quorum ends; UINT64_MAX: never */
    uint32_t cursor;             /* where the next batch begins */
    const struct batch *watched; /* while its witnesses are being asked */
    struct cr_authors away;    /* nodes that could not be reached, so they have received nothing */
    struct cr_authors denying; /* our token, or a certificate */
    struct cr_authors mute;    /* nodes that cannot confirm an outcome now */
    uint32_t pause_us[CR_VALIDATORS_MAX];
    struct tx txs[]; /* their bytes follow */
};

enum errand {
    SUBMIT,
    WATCH,   /* has only the ids, and waits for their outcomes */
    LOOK_UP, /* confirms the expiry of one transaction */
};

struct batch {
    struct cr_call_attempt attempt;
    enum errand errand;
    uint32_t count;
    uint32_t txs[]; /* its body follows, or the path of LOOK_UP */
};

static inline void settle(struct sending *s, struct tx *tx, enum cr_delivery delivery)
{
    tx->delivery = delivery;
    s->open--;
}

static inline bool has_all_nodes(const struct sending *s, struct cr_authors nodes)
{
    const struct cr_pool *pool = &s->call.client->pool;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (pool->nodes[i] && !cr_authors_has(&nodes, i)) return false;
    return true;
}

struct cr_call_attempt *cr_sending_prepare(struct cr_call *call, uint32_t node);
/* Begins attempts, and returns when to look again. */
uint64_t cr_sending_plan(struct cr_call *call);

void cr_sending_take_word(struct sending *s, struct tx *tx, const struct cr_pool_reply *reply,
                          enum cr_delivery delivery, json_t *item);
/* Settles what enough nodes report. If the call `is_ending`, no node will say more. */
void cr_sending_settle_reported(struct sending *s, bool is_ending);
/* Settles the transactions that every reachable node refuses, and that no node can have. */
void cr_sending_settle_refused(struct sending *s);
/* Settles what the receipts prove. False: no fetch has ended. */
bool cr_sending_take_receipts(struct sending *s);

#endif
