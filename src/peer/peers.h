/* SPDX-License-Identifier: Apache-2.0 */
/* peers.h: what this node knows about each validator, in every epoch and whether it is connected or
 * not: whether it is alive, how it answers requests, when to dial it again, what it has cost, and
 * what it has sent that it should not have (docs/spec/peers.md). The main loop owns the table; the
 * host and the network share it. Local. */
#ifndef CR_PEER_PEERS_H
#define CR_PEER_PEERS_H

#include "peer/breaker.h"
#include "peer/budget.h"
#include "peer/detector.h"
#include "peer/peer_score.h"
#include "peer/timeouts.h"

enum cr_peer_state { CR_PEER_UNKNOWN = 0, CR_PEER_ALIVE, CR_PEER_SUSPECTED, CR_PEER_DOWN };
enum cr_request_class { CR_REQUEST_FETCH = 0, CR_REQUEST_RANGE, CR_REQUEST_STATE };
/* The last two are failures. A refusal is an answer, but its time says nothing. */
enum cr_request_end {
    CR_REQUEST_ANSWERED = 0,
    CR_REQUEST_REFUSED,
    CR_REQUEST_TIMED_OUT,
    CR_REQUEST_LOST
};
enum { CR_REQUEST_CLASSES = CR_REQUEST_STATE + 1, CR_REQUEST_ENDS = CR_REQUEST_LOST + 1 };

/* The requests of one class to one peer. One at a time is timed, as in TCP. */
struct cr_peer_requests {
    struct cr_breaker breaker;
    uint64_t tag, asked_us; /* of the timed one */
    uint64_t due_us;        /* its timeout; 0: none is timed */
    struct cr_answer_times times;
};

struct cr_peer_record {
    uint64_t up_us;         /* when the connection came up; 0: there is none */
    uint64_t dial_us;       /* earliest time to dial the peer */
    uint64_t dial_pause_us; /* the last pause between two attempts; 0: none */
    /* Until then its connection is being renewed with a new key; 0: it has ended otherwise. */
    uint64_t renewal_until_us;
    enum cr_peer_state state;
    /* Since when it is suspected; 0: it is not. The end of a connection changes nothing in this,
     * so a peer that reconnects at once is never suspected. */
    uint64_t suspected_us;
    uint64_t suspicions_total;
    struct cr_detector detector;
    struct cr_peer_requests requests[CR_REQUEST_CLASSES];
    struct cr_budget budget; /* its messages, its useless vertices, and our responses */
    struct cr_peer_score score;
};
_Static_assert(sizeof(struct cr_peer_record) <= 3072, "a peer may take 3 KiB");

/* A zeroed table is the initial state. */
struct cr_peers {
    uint32_t count;      /* no record beyond these is in use */
    bool changed;        /* a suspicion, breaker or timeout may have changed; the owner clears it */
    struct cr_prng prng; /* jitter; the owner may seed it */
    uint64_t stake[CR_VALIDATORS_MAX], faulty; /* of the epoch */
    uint64_t ends_total[CR_REQUEST_CLASSES][CR_REQUEST_ENDS];
    struct cr_peer_record items[CR_VALIDATORS_MAX];
};

/* The stakes are copied. A FETCH of the epoch before need not be answered any more. */
void cr_peers_begin_epoch(struct cr_peers *peers, const uint64_t *stake, uint32_t count,
                          uint64_t faulty);
/* Suspects peers, ends requests that are overdue, and tries open breakers again. */
void cr_peers_run(struct cr_peers *peers, uint64_t now_us);
uint64_t cr_peers_deadline_us(const struct cr_peers *peers); /* when that is due */

/* ---- connections ---- */

void cr_peers_connected(struct cr_peers *peers, uint32_t peer, uint64_t now_us);
void cr_peers_disconnected(struct cr_peers *peers, uint32_t peer, uint64_t now_us);
void cr_peers_heard(struct cr_peers *peers, uint32_t peer,
                    uint64_t now_us); /* an authentic packet */
/* Returns how often the connection has to carry a packet. */
uint32_t cr_peers_measured(struct cr_peers *peers, uint32_t self, uint32_t peer, uint64_t rtt_us);
/* This node has not listened for so long, which is no fault of its peers. */
void cr_peers_own_delay(struct cr_peers *peers, uint64_t late_us);
/* The connection has ended, or none came up: decides when to dial again. `silent`: the peer does
 * not answer, or was restarted. */
void cr_peer_plan_dial(struct cr_peer_record *peer, bool silent, struct cr_prng *prng,
                       uint64_t now_us);
/* Whether the peer counts towards the quorum that this node reaches. It still does during a short
 * suspicion, and during the renewal of its connection. */
bool cr_peer_is_reachable(const struct cr_peer_record *peer, uint64_t now_us);
const char *cr_peer_state_name(enum cr_peer_state state);

/* ---- requests (requests.c) ---- */

/* False: the breaker is open, or waits for the result of a probe. Ask the peer only if no other one
 * can help. */
static inline bool cr_peers_may_request(const struct cr_peers *peers, uint32_t peer,
                                        enum cr_request_class class)
{
    const struct cr_peer_requests *requests = &peers->items[peer].requests[class];
    return requests->breaker.state == CR_BREAKER_CLOSED ||
           (requests->breaker.state == CR_BREAKER_HALF_OPEN && requests->due_us == 0);
}

/* Times a request that a correct peer answers, unless one is timed already. `tag` identifies its
 * answer. */
void cr_peers_asked(struct cr_peers *peers, uint32_t peer, enum cr_request_class class,
                    uint64_t tag, uint64_t now_us);
/* Does nothing unless this request is the timed one. */
void cr_peers_ended(struct cr_peers *peers, uint32_t peer, enum cr_request_class class,
                    uint64_t tag, enum cr_request_end end, uint64_t now_us);
/* Its timed requests get no result: this node has stopped waiting for them, or reading. */
void cr_peers_excuse(struct cr_peers *peers, uint32_t peer);

uint32_t cr_peers_timeout_us(const struct cr_peers *peers, uint32_t peer,
                             enum cr_request_class class);
/* Of the peers that have been asked. A slow peer raises its own timeout, but not this one. */
uint32_t cr_peers_median_timeout_us(const struct cr_peers *peers, enum cr_request_class class);
const char *cr_request_class_name(uint32_t class);

#endif
