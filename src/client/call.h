/* SPDX-License-Identifier: Apache-2.0 */
/* call.h: a call is one request, to as many nodes as it takes. A further one gets it at once after
 * a failure or a suspicion, and also if there is no answer in time. So it must be safe to send it
 * twice. The kinds are reads (ask.h), transactions (deliver.h) and events (follow.h). */
#ifndef CR_CLIENT_CALL_H
#define CR_CLIENT_CALL_H

#include "client/answers.h"
#include "client/pool.h"

struct cr_client {
    struct cr_pool pool;
    TAILQ_HEAD(cr_calls, cr_call) open, done;
    /* Reads begin here, for this node has executed the newest commit that we know of. Without
     * `keeps_warm` it is the node that answered last, and all calls begin here. */
    uint32_t favourite;
    uint64_t favourite_commit, favourite_until_us;
    struct cr_height floor; /* the newest that enough nodes have confirmed, on this chain: */
    char floor_chain[2 * CR_TX_CHAIN_BYTES + 1];
    struct {
        uint64_t pause_us, paused_until_us;
    } quorum;                    /* for quorum.h */
    struct cr_seal_guard *guard; /* owned */
    /* Is told the warning of each read or outcome for which cr_call_wait has waited. May be
     * NULL. */
    void (*on_warning)(const char *warning);
    char why[CR_WHY_BYTES];
};

/* Clears *out. CR_ERR_CONFIG, with client->why: it has too few nodes for any call. */
CR_MUST_CHECK enum cr_err cr_client_check_nodes(struct cr_client *client, struct cr_call **out);
/* Whether its nodes can confirm each other. Otherwise it believes one, or has a narrow context. */
bool cr_client_compares(const struct cr_client *client);
/* With which outcomes, records and balances must be proven: `given`, or that of a narrow context.
 * NULL: they need no receipt. */
const struct cr_trust *cr_client_proving_trust(const struct cr_client *client,
                                               const struct cr_trust *given);

/* From malloc; a kind may keep more behind it. */
struct cr_call_attempt {
    struct cr_attempt attempt; /* first */
    struct cr_call *call;
    LIST_ENTRY(cr_call_attempt) entry;
    struct cr_call_attempt *next_held;
};

struct cr_call_kind {
    /* Makes the attempt for a node, with its request. NULL: there is nothing to ask this one. */
    struct cr_call_attempt *(*prepare)(struct cr_call *call, uint32_t node);
    /* Takes the reply. It sets `retry_at_us` of the node, or ends the call. */
    void (*take)(struct cr_call *call, struct cr_call_attempt *attempt);
    /* Is called as the call ends, however that comes. It may set the result. May be NULL. */
    void (*conclude)(struct cr_call *call);
    void (*release)(struct cr_call *call);
    /* Begins attempts, or ends the call. Returns when to look again. NULL: cr_call_try_in_turn. */
    uint64_t (*plan)(struct cr_call *call);
};

/* If no node has a useful answer, a call keeps the failure that says most. */
enum cr_worth {
    CR_WORTH_NOTHING = 0,
    CR_WORTH_NO_ANSWER,
    CR_WORTH_FALSE, /* a proxy's own answer, or one that no honest node gives */
    CR_WORTH_DENIED,
    CR_WORTH_MAY_BE_BETTER, /* the node is overloaded, behind or starting */
    CR_WORTH_REFUSAL,
    CR_WORTH_RECOVERED,
    CR_WORTH_USEFUL,
};

/* The first member of its kind's structure, which is from malloc. */
struct cr_call {
    /* set by its kind */
    const struct cr_call_kind *kind;
    uint64_t deadline_us, slow_us;
    bool asks_all;      /* at once, not in turn */
    uint32_t preferred; /* as for cr_pool_choose */
    enum cr_err err;
    struct cr_pool_reply reply;              /* of a read; `text` is the error of any call */
    json_t *parsed;                          /* borrowed: its body, if the kind has parsed that */
    enum cr_worth worth;                     /* of `reply`, while that is a failure */
    struct cr_authors heard;                 /* the nodes with a word, if it is a question */
    uint64_t retry_at_us[CR_VALIDATORS_MAX]; /* UINT64_MAX: never. It ends if all have that */
    char warning[400]; /* not empty: the result may be wrong, so store nothing as settled */
    /* Static, or NULL. The result is true, but no quorum stands behind it (quorum.h). */
    const char *quorum_warning;
    char overruled[CR_URL_BYTES_MAX]; /* may be empty */
    bool is_unconfirmed;              /* too few nodes stand behind the result */
    bool reports_warning;             /* to `on_warning` */

    struct cr_client *client;
    struct cr_call *whole; /* of which it is a part, or NULL */
    struct cr_calls *list; /* NULL: it is done, and the client has forgotten it */
    TAILQ_ENTRY(cr_call) entry;
    LIST_HEAD(, cr_call_attempt) attempts;
    struct cr_call_attempt *held; /* have ended while the pool `is_holding` */
    struct cr_timer timer;
    bool is_done, has_tried;
    void *user;
    uint8_t *run; /* from malloc: what the last cr_call_run has returned */
};

void cr_call_start(struct cr_client *client, struct cr_call *call);
/* With call->err as it is. */
void cr_call_end(struct cr_call *call);
/* Lets it see a change of the nodes. */
void cr_call_wake(struct cr_call *call);
void cr_call_try(struct cr_call *call, uint32_t node);
/* Tries the next node unless an attempt is still in time. Returns when to look again. */
uint64_t cr_call_try_in_turn(struct cr_call *call);
/* Whether long answers are arriving from enough nodes, so that none of them is to blame. */
bool cr_call_has_slow_link(const struct cr_call *call);
/* Whether `take` has yet to get some attempt. */
bool cr_call_is_awaiting(const struct cr_call *call);
/* Ends an attempt without `take`. */
void cr_call_cancel(struct cr_call_attempt *attempt, bool is_late);
void cr_call_overrule(struct cr_call *call, const struct cr_authors *nodes);
/* Later reads accept no older state than this, which `node` and enough others have named. */
void cr_call_remember(struct cr_call *call, uint32_t node, struct cr_height height);
/* Opens the breaker of a node whose answer is none of ours, or refuses our token. */
void cr_call_shun(struct cr_call *call, uint32_t node);
/* The body of a reply, if it is JSON of a reasonable size. */
json_t *cr_call_parse(const struct cr_pool_reply *reply);
/* Says in call->reply.text what a node has answered with an error status. */
void cr_call_explain(struct cr_call *call, const struct cr_pool_reply *reply,
                     const json_t *problem);
/* The node is the subject of `text`. The last warning of a call counts. */
void cr_call_warn(struct cr_call *call, uint32_t node, const char *text);
void cr_call_warn_unconfirmed(struct cr_call *call, uint32_t node);
/* `word` is one of cr_pool_reply_staleness. */
void cr_call_warn_stale(struct cr_call *call, uint32_t node, const char *word);

/* ---- calls that consist of other calls ---- */

/* The end of `part` wakes `whole`, which frees it by its own end. Returns `part`; may be NULL. */
struct cr_call *cr_call_add_part(struct cr_call *whole, struct cr_call *part);
/* From `plan`: when a part has ended. */
#define CR_AFTER_PART (UINT64_MAX - 1)
/* Moves the reply of a part into the whole, with its error and its warning. */
void cr_call_adopt(struct cr_call *whole, struct cr_call *part);
void cr_call_adopt_warning(struct cr_call *whole, const struct cr_call *part);

/* ---- replies to reads ---- */

/* Moves the reply into the call. */
void cr_call_set_result(struct cr_call *call, enum cr_err err, struct cr_pool_reply *reply);
/* False: out of memory. */
CR_MUST_CHECK bool cr_call_set_body(struct cr_pool_reply *reply, const json_t *json);

/* The caller owns *json. That of a node's success is parsed only if `parses` is set. */
enum cr_worth cr_call_weigh(const struct cr_call *call, struct cr_pool_reply *reply, bool parses,
                            json_t **json);
/* Turns an answer into this error. Returns CR_WORTH_FALSE. */
enum cr_worth cr_call_discard(const struct cr_call *call, struct cr_pool_reply *reply,
                              enum cr_err err, const char *why);
/* Moves the reply into the call if it is worth more than the one that is there. */
void cr_call_keep_failure(struct cr_call *call, struct cr_pool_reply *reply, const json_t *json,
                          enum cr_worth worth);

#endif
