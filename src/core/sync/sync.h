/* SPDX-License-Identifier: Apache-2.0 */
/* sync.h: catching up with old commits (docs/spec/sync.md 8). Only the files of the core include
 * this header. Each of the five files below keeps its state in a structure of its own. */
#ifndef CR_CORE_SYNC_SYNC_H
#define CR_CORE_SYNC_SYNC_H

#include "base/backoff.h"
#include "core/core.h"

enum {
    CR_SYNC_LAG = 8,  /* commits behind before old commits are requested ... */
    CR_SYNC_NEAR = 2, /* ... and so close to the others it ends */
    CR_SYNC_PAUSE_US = CR_BACKOFF_USELESS_US,
    CR_SYNC_NO_PROGRESS_US = 1000 * 1000, /* ranges without a commit are useless after this */
    CR_SYNC_CLAIMS_KEPT = 8,              /* what peers said about commits not decided here */
    /* Commits within which some are confirmed: a validator attests a commit of its own window. */
    CR_SYNC_CONFIRM_LAG = CR_ROUND_WINDOW,
    CR_SYNC_CHAIN_MAX = 2 * CR_SYNC_CONFIRM_LAG,
};

/* ---- sync.c: when to catch up, and when to stop ---- */

struct cr_sync {
    bool active;
    bool rescue;          /* not behind, but stuck: the node goes on proposing (protocol 8.4) */
    bool far;             /* the delivered ranges are far from the newest commit: no fetching */
    uint64_t start_index; /* last commit when it began */
    uint64_t index;       /* last commit seen ... */
    uint64_t moved_us;    /* ... and when it was made */
    uint64_t behind_us;   /* since when a peer claims more commits; 0: none does */
    uint64_t not_before_us;
    uint32_t skipped_round; /* vertices up to here are not waited for (protocol 8.3) */
    uint64_t wake_us;
};

void cr_sync_run(struct cr_core *core);
/* Accepts vertices whose missing ancestors no undecided leader slot can need. */
void cr_sync_skip_unavailable(struct cr_core *core);
/* A commit was made here: excludes the peers that have claimed another one. */
void cr_sync_on_commit(struct cr_core *core, uint64_t index, const struct cr_hash *digest);
/* The stake that claims to have committed `index` or more. */
uint64_t cr_sync_claimed_stake(const struct cr_core *core, uint64_t index);

/* ---- sync_requests.c: ranges of old commits, from the request to the DAG ---- */

enum cr_sync_request_state {
    CR_SYNC_REQUEST_FREE = 0,
    CR_SYNC_REQUEST_SENT,
    CR_SYNC_REQUEST_ANSWERED,   /* the host holds an answer until its turn comes */
    CR_SYNC_REQUEST_DELIVERING, /* the host turns the vertices of the answer into events */
};

/* One range of old commits. */
struct cr_sync_request {
    enum cr_sync_request_state state;
    uint32_t peer;         /* the last one asked; once there is an answer, its sender */
    uint64_t from, to;     /* commits */
    uint32_t skip;         /* vertices of `from` that earlier parts have brought */
    uint32_t vertices;     /* in the answer */
    bool part;             /* the answer is a part of `from` */
    bool uncommitted;      /* for vertices that are in no commit, accepted before `from` */
    uint64_t started_us;   /* with this peer, through all parts */
    uint64_t sent_us;      /* the last message */
    uint64_t deadline_us;  /* then another peer is asked */
    struct cr_claim claim; /* of the answer */
};

struct cr_sync_requests {
    struct cr_sync_request items[CR_SYNC_LANES];
    uint64_t next_commit;   /* first one whose vertices the host was not told to deliver */
    uint64_t last_commit;   /* of the epoch, if a peer says so; else UINT64_MAX */
    uint32_t conflicts;     /* answers in a row that do not follow what was delivered before */
    uint64_t parts_us;      /* how long all parts of a commit may take */
    bool needs_uncommitted; /* ranges came, commits did not (protocol 8.4) */
    uint64_t delivered_us;  /* when the host was last told to deliver a range */
    uint64_t adopting;      /* last commit that was delivered as confirmed, since the restart */
};

void cr_sync_requests_start(struct cr_core *core);
void cr_sync_requests_on_progress(struct cr_core *core); /* a commit was made */
/* False: this node has all that its peers can send. */
bool cr_sync_requests_run(struct cr_core *core);
/* When to run again if no event comes before. */
uint64_t cr_sync_requests_wake_us(const struct cr_core *core);
void cr_sync_requests_cancel(struct cr_core *core);
void cr_sync_requests_on_range(struct cr_core *core, const struct cr_event *event);
void cr_sync_requests_on_given(struct cr_core *core, const struct cr_event *event);
/* `p` is proven to have sent, for commit `index`, something that no correct node sends. Nothing of
 * it is used, and it is not asked for a while. */
void cr_sync_requests_exclude(struct cr_core *core, uint32_t p, uint64_t index);
/* How many are not free. */
uint32_t cr_sync_requests_count(const struct cr_core *core);

/* ---- sync_peers.c: which peer to ask, for how much, and how long to wait ---- */

struct cr_sync_peer {
    uint64_t answer_us;     /* how long an answer takes, a moving average; 0: not known */
    uint32_t commits_max;   /* that fit into one answer, as far as is known; 0: not known */
    uint64_t not_before_us; /* it is not asked before */
    uint64_t pause_us;      /* the last one for a useless answer */
    uint64_t exclusion_us;  /* the last one for a forged answer */
};

struct cr_sync_peers {
    struct cr_sync_peer peers[CR_VALIDATORS_MAX];
    uint64_t timeout_us; /* how long an answer may take, if the host does not say it */
    bool answered;       /* a peer has answered since the last timeout */
    uint32_t turn;       /* the last one that cr_sync_peers_next returned */
};

void cr_sync_peers_start(struct cr_core *core);
/* The peer that is likely to answer first and has commit `from`; validators_count: none can be
 * asked now. */
uint32_t cr_sync_peers_fastest(const struct cr_core *core, uint64_t from);
uint32_t cr_sync_peers_next(struct cr_core *core, uint64_t from); /* the same, each in turn */
bool cr_sync_peers_is_avoided(const struct cr_core *core, uint32_t p);
/* For the newest request to `p`, which waits behind the others. */
uint64_t cr_sync_peers_timeout_us(const struct cr_core *core, uint32_t p);
bool cr_sync_peers_any(const struct cr_core *core, uint64_t from);
uint64_t cr_sync_peers_wake_us(const struct cr_core *core); /* when another one can be asked */
/* The last commit to request from `p` in a range that begins with `from`; at most `to`. */
uint64_t cr_sync_peers_range_end(const struct cr_core *core, uint32_t p, uint64_t from,
                                 uint64_t to);
/* `p` has answered the request, with commits up to `to`. */
void cr_sync_peers_on_answer(struct cr_core *core, uint32_t p,
                             const struct cr_sync_request *request, uint64_t to);
void cr_sync_peers_on_timeout(struct cr_core *core, const struct cr_sync_request *request);
/* Does not ask `p` for a while, longer each time, until a commit of ours confirms what it sent. */
void cr_sync_peers_pause(struct cr_core *core, uint32_t p, uint64_t least_us);
/* The same for a forged answer: for longer, and no commit ends it. */
void cr_sync_peers_exclude(struct cr_core *core, uint32_t p);

/* ---- sync_claims.c: what peers have said about commits that are not decided here yet ---- */

struct cr_sync_claim {
    uint32_t peer;
    uint64_t to;    /* the last commit that it is about; 0: this place is free */
    bool delivered; /* the vertices are in the DAG, or on their way there */
    struct cr_claim claim;
};

struct cr_sync_claims {
    struct cr_sync_claim kept[CR_SYNC_CLAIMS_KEPT];
    uint32_t oldest;
};

/* False: it contradicts our own commits, first at commit `wrong`. The caller excludes `peer`. */
bool cr_sync_claims_check(struct cr_core *core, uint32_t peer, const struct cr_claim *claim,
                          uint64_t *wrong);
/* Whether it follows the ranges that were delivered. If not, one of the peers has lied. */
bool cr_sync_claims_follow(const struct cr_core *core, const struct cr_claim *claim);
/* Keeps the claim of the answer until its commits are decided here. */
void cr_sync_claims_keep(struct cr_core *core, const struct cr_sync_request *request,
                         bool delivered);
/* Forgets the claims of `p`. True: a range of it was delivered. */
bool cr_sync_claims_forget(struct cr_core *core, uint32_t p);
/* No range counts as delivered: all of them are requested again. */
void cr_sync_claims_reset(struct cr_core *core);
/* Whether a delivered range ends with commit `index` as the closing commit of the epoch. */
bool cr_sync_claims_closing(const struct cr_core *core, uint64_t index);
/* Pauses the peers whose delivered ranges contain commit `index`: it is in doubt. */
void cr_sync_claims_pause_senders(struct cr_core *core, uint64_t index, uint64_t least_us);
/* Pauses the peers whose delivered ranges should have led to the next commits and did not. */
void cr_sync_claims_pause_useless(struct cr_core *core);
/* Compares the kept claims with a commit of ours. Returns a peer whose claim is false; the caller
 * excludes it and calls again. validators_count: none. */
uint32_t cr_sync_claims_find_false(struct cr_core *core, uint64_t index, const struct cr_hash *own);

/* ---- sync_confirm.c: which commits beyond ours a correct validator has made ---- */

struct cr_sync_voucher {
    uint64_t index;
    struct cr_hash digest;
};

struct cr_sync_confirm {
    struct cr_hash digests[CR_SYNC_CHAIN_MAX]; /* by index: a chain after our last commit ... */
    uint64_t last;                             /* ... up to this one, ... */
    uint64_t confirmed;                        /* ... which is confirmed up to this one */
    struct cr_sync_voucher vouchers[CR_VALIDATORS_MAX];
};

/* Adds a delivered range of `peer` to the chain, in place of what differs from it. */
void cr_sync_confirm_extend(struct cr_core *core, uint32_t peer, const struct cr_claim *claim);
/* A member says that it has made this commit. */
void cr_sync_confirm_vouch(struct cr_core *core, uint32_t member, uint64_t index,
                           const struct cr_hash *digest);
void cr_sync_confirm_certify(struct cr_core *core, const struct cr_event *event);
/* Whether this commit is confirmed, and not made here yet. */
bool cr_sync_is_confirmed(const struct cr_core *core, uint64_t index, const struct cr_hash *digest);
/* This node has computed a commit. False: another one is confirmed. */
bool cr_sync_confirm_commit(struct cr_core *core, uint64_t index, const struct cr_hash *digest);

#endif
