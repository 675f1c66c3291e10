/* SPDX-License-Identifier: Apache-2.0 */
/* pool.h: the connections of a client to its nodes. An attempt is one request to one node; which
 * nodes to try, and what their answers mean, is up to calls (call.h).
 *
 *   pool.c      nodes: their health, which one to choose, and the timer that drives the rest
 *   links.c     connections: which protocol, and how many
 *   attempts.c  requests and their replies
 *   standing.c  what the word of a node counts for */
#ifndef CR_CLIENT_POOL_H
#define CR_CLIENT_POOL_H

#include <sys/queue.h>

#include "base/authors.h"
#include "client/credentials.h"
#include "client/proxy.h"
#include "client/rule.h"
#include "client/standing_rule.h"
#include "config/address.h"
#include "http/conn.h"
#include "peer/breaker.h"

enum {
    CR_CLIENT_TIMEOUT_MS = 5000,      /* of an attempt, beyond the time that the node may wait */
    CR_CLIENT_BYTE_US = 125,          /* and beyond that, bodies move with 8,000 bytes a second */
    CR_STATUS_BYTES_MAX = 128 * 1024, /* of an answer with the status, or with a problem */
    CR_ADVICE_BYTES = 256,
    CR_NO_NODE = CR_VALIDATORS_MAX,
    CR_LEVEL_READ_ONLY = 3, /* of the header Creto-Level */
};

#define CR_TOO_FEW_NODES \
    "agreement needs the URLs of validators with more than a third of the stake"
#define CR_WRONG_KEY "it presents a wrong key; check its name, the genesis and the epochs"

struct cr_http_request {
    const char *method;       /* "GET" */
    const char *path;         /* "/v1/node/status" */
    const char *content_type; /* NULL: no body */
    const uint8_t *body;
    size_t body_bytes;
    uint32_t wait_seconds;    /* Prefer: wait=N; 0: none */
    uint32_t reply_bytes_max; /* 0: 64 MiB. As JSON it can take 80 times as much memory */
};

struct cr_pool_reply {
    /* CR_ERR_UNAVAILABLE: no connection. CR_ERR_PERMISSION: a key or certificate is refused.
     * CR_ERR_IO: cut off, or too late. CR_ERR_MALFORMED: not HTTP, or too long. */
    enum cr_err err;
    int status;    /* 0 with an error */
    bool was_cut;  /* the node may have got the request without answering it */
    bool is_unfit; /* we refuse its chain, key or version of TLS, so no credentials can help */
    bool is_of_later_era;    /* than the context, so it was discarded */
    uint32_t node, seat;     /* its seat is proven by its key or named by the user, or CR_NO_SEAT */
    struct cr_height height; /* by its headers */
    struct cr_http_head head;
    char *body; /* a zero byte follows it; NULL: empty */
    size_t body_bytes, body_max;
    char text[400]; /* of an error */
};
/* Why its node may be behind the others: a word of the header Creto-Stale, static. Else NULL. */
const char *cr_pool_reply_staleness(const struct cr_pool_reply *reply);
void cr_pool_reply_free(struct cr_pool_reply *reply);

/* Its owner sets the first members, and zeroes the rest. */
struct cr_attempt {
    struct cr_http_request request;            /* borrowed until it ends */
    void (*ended)(struct cr_attempt *attempt); /* from the loop. The owner frees the reply */
    struct cr_timer *alarm;                    /* is fired when its node is suspected; or NULL */
    struct cr_pool_reply reply;

    struct cr_pool_node *node; /* NULL: it is not under way */
    TAILQ_ENTRY(cr_attempt) entry;
    struct cr_http_stream *stream; /* NULL: it waits for one */
    struct cr_timer timeout;
    uint64_t begun_us, pass;
    uint64_t due_us;                  /* its timeout if the answer keeps coming */
    uint32_t renewals;                /* of the pool, when it was sent */
    uint64_t arrival_us, progress_us; /* when the first part of that came, and the last; 0: none */
    bool is_complete;
};
TAILQ_HEAD(cr_attempts, cr_attempt);

/* The connections of one protocol to one node. */
struct cr_pool_links {
    TAILQ_HEAD(, cr_pool_link) list; /* the most recently used first; busy ones of TCP last */
    uint32_t count, up;
    uint32_t failures; /* of dials in a row, each to the next address */
    uint64_t dial_at_us;
    uint64_t rest_us; /* of HTTP/3: how long it was last left to TCP */
    struct cr_address address;
    struct cr_http_ticket ticket;
};

/* The height that a node has last shown (heights.h). */
struct cr_sighting {
    uint64_t epoch, commit, until_us;
    uint32_t seat;
};

struct cr_pool_node {
    struct cr_pool *pool;
    uint32_t index, named_seat, probed_seat;
    /* health */
    struct cr_breaker breaker;
    struct cr_standing standing;
    bool is_denying;                       /* it has refused the token of the last request */
    bool has_wrong_key;                    /* at its last handshake of HTTP/3 */
    bool is_impostor;                      /* that key is another validator's */
    bool is_ready;                         /* by its last probe */
    uint32_t level;                        /* by its last answer, like the next two */
    bool names_commits;                    /* older nodes do not */
    char chain[2 * CR_TX_CHAIN_BYTES + 1]; /* may be empty */
    uint64_t overruled;                    /* answers */
    uint64_t mean_us;                      /* of its answers */
    uint64_t heard_us;                     /* its last answer; 0: never */
    uint64_t busy_us;                      /* since when attempts are open */
    uint64_t probe_at_us, probe_pause_us, probe_us; /* the next one; back-off; what the last took */
    /* height */
    struct cr_sighting sighting;
    uint64_t usual_epoch; /* of its last status, if that allows CR_TTL_PRESET; else 0 */
    /* attempts */
    struct cr_attempts waiting, sent;
    uint32_t waiting_count, open;
    uint32_t held;      /* are sent, and may wait at the node */
    uint32_t prompt;    /* are not sent, and will not wait there */
    size_t reply_bytes; /* of answers that are arriving */
    /* connections */
    struct cr_pool_links quic, tcp;
    uint32_t streams;                /* of a connection of HTTP/3, as of `streams_us` */
    uint64_t streams_us, crowded_us; /* since when three quarters are in use; 0: they are not */
    uint64_t resolved_us;
    struct cr_lookup *lookup;
    struct cr_addresses addresses;
    struct cr_attempt probe;
    struct cr_url url;
    X509_STORE *authority; /* owned; NULL: those of the credentials count */
    struct cr_proxy proxy;
    char token[CR_TOKEN_BYTES_MAX]; /* may be empty */
};

struct cr_pool {
    struct cr_loop loop;
    struct cr_client_options options; /* its texts are not valid any more */
    struct cr_credentials credentials;
    /* A context sets `agree`. With NARROW, its URLs do not have enough stake. */
    enum { CR_CONTEXT_NONE, CR_CONTEXT_WIDE, CR_CONTEXT_NARROW } context;
    /* The next members serve context/tracker.h, and are zero without a context. */
    struct cr_tracker *tracker;
    bool takes_later_eras; /* its owner has recoveries proven in another way */
    /* Gets the epoch of each answer, or 0. Returns NULL, or why the answer does not count. */
    const char *(*on_epoch)(struct cr_pool_node *node, uint64_t epoch, struct cr_pool_reply *reply);
    /* Is told when the context needs a person. May be NULL. */
    void (*on_outdated)(const char *text);
    bool is_holding;              /* the stakes may be old, so calls judge no answer yet */
    char advice[CR_ADVICE_BYTES]; /* for a call that fails because too few nodes answer */
    struct cr_prng prng;
    struct cr_timer work;
    uint64_t worked_us, renewed_us;
    uint32_t renewals; /* of its files */
    /* Is told when files of the options were read again. `failure` may be NULL. */
    void (*on_renewal)(const char *failure);
    /* Is told when the other nodes have overruled one. May be NULL. */
    void (*on_overruled)(const char *url);
    /* Of cr_client_set_log. May be NULL. */
    void (*log)(void *user, enum cr_client_log_level level, const char *line);
    void *log_user;
    uint64_t pass;                   /* counts the runs of `work` */
    TAILQ_HEAD(, cr_pool_link) idle; /* the least recently used first */
    uint32_t links_count;
    struct cr_client_stats stats;
    uint32_t nodes_end;
    struct cr_pool_node *nodes[CR_VALIDATORS_MAX]; /* NULL: a free place */
};

/* ---- pool.c ---- */
/* *pool is all zero before. Close it also after an error. */
CR_MUST_CHECK enum cr_err
cr_pool_open(struct cr_pool *pool, const struct cr_client_options *options, char why[CR_WHY_BYTES]);
void cr_pool_close(struct cr_pool *pool);
CR_MUST_CHECK enum cr_err cr_pool_add(struct cr_pool *pool, const struct cr_url *url,
                                      char why[CR_WHY_BYTES]);
/* Its attempts end with an error. It turns the loop. */
void cr_pool_remove(struct cr_pool *pool, uint32_t index);
/* One of the healthiest nodes that are not excluded: the first from `preferred` on, or with
 * CR_NO_NODE the less loaded of two random ones. CR_NO_NODE: all are excluded. */
uint32_t cr_pool_choose(struct cr_pool *pool, const struct cr_authors *excluded,
                        uint32_t preferred);

/* ---- standing.c ---- */
bool cr_pool_is_ready(const struct cr_pool_node *node);
uint32_t cr_pool_count(const struct cr_pool *pool); /* of its nodes */
/* Whether nobody should wait for it only to confirm what another node has said. */
bool cr_pool_is_avoided(const struct cr_pool_node *node);
/* cr_standing_note at the time of the loop. */
bool cr_pool_note(struct cr_pool_node *node, enum cr_standing_event event);
/* It has differed from the others, so it is asked after them for a while. */
void cr_pool_demote(struct cr_pool_node *node, bool is_overruled);
/* A first round among its nodes, which still needs its voices. */
struct cr_poll cr_pool_poll(const struct cr_pool *pool);
/* Of the node that has answered for this seat: its stake, or 1 if URLs are counted. Each seat
 * counts once, so it is added to `counted`. */
uint64_t cr_pool_weigh(const struct cr_pool *pool, uint32_t seat, struct cr_authors *counted);
/* What a node will probably weigh. */
uint64_t cr_pool_guess_weight(const struct cr_pool_node *node);
/* The right chain is that of the genesis or the trust file, or else the one that most nodes
 * name. */
bool cr_pool_is_another_chain(const struct cr_pool *pool, const char *chain);
bool cr_pool_is_of_another_chain(const struct cr_pool_node *node);
/* False: of three or more nodes, at most a third have named its chain so far. */
bool cr_pool_has_confirmed_chain(const struct cr_pool_node *node);
/* Whether the nodes can give an outcome: with `agree`, whether they have enough stake. `for_now`
 * counts those that are ready; otherwise a node without a name counts as the largest validator. */
bool cr_pool_suffices(const struct cr_pool *pool, bool for_now);

/* ---- attempts.c ---- */
/* From the loop. */
void cr_attempt_begin(struct cr_pool_node *node, struct cr_attempt *attempt);
/* `ended` is not called. `is_late` counts against the node. */
void cr_attempt_cancel(struct cr_attempt *attempt, bool is_late);
/* Whether a long answer is on its way. A copy from another node would only share the link with
 * it. */
bool cr_attempt_is_arriving(const struct cr_attempt *attempt);
/* The rest is for links.c. False: the connection takes none. */
bool cr_attempt_send(struct cr_attempt *attempt, struct cr_http_conn *conn);
void cr_attempt_on_head(struct cr_http_stream *stream);
void cr_attempt_on_data(struct cr_http_stream *stream, const uint8_t *bytes, size_t count);
void cr_attempt_on_end(struct cr_http_stream *stream);
/* Its time begins now. */
void cr_attempt_start_timeout(struct cr_attempt *attempt);
void cr_attempt_complete(struct cr_attempt *attempt);
/* CR_ERR_UNTRUSTED gives a reply with CR_ERR_PERMISSION that `is_unfit`. */
void cr_attempt_fail(struct cr_attempt *attempt, enum cr_err err, const char *why);
/* It waits for a stream again, before all others. */
void cr_attempt_repeat(struct cr_attempt *attempt);
/* How many a connection of HTTP/3 may have: more with time, fewer after a timeout. */
uint32_t cr_attempts_per_link(const struct cr_pool_node *node);
/* Lets `work` run before the loop waits again. */
void cr_pool_wake(struct cr_pool *pool);

/* ---- links.c ---- */
/* Whether HTTP/3 could give away its token: a key proves only that some validator answers, where a
 * certificate proves the host. */
bool cr_links_need_name(const struct cr_pool_node *node);
/* The connection for the next attempt, or NULL. */
struct cr_pool_link *cr_links_acquire(struct cr_pool_node *node);
/* Sends waiting attempts, and opens and closes connections. */
void cr_links_work(struct cr_pool_node *node);
/* After a time in which the program has not run the loop. Probes and handshakes that it has left
 * unfinished must not count against the node. */
void cr_links_resume(struct cr_pool_node *node);
/* New connections use the certificates that the pool has now. Idle ones are closed. */
void cr_links_renew(struct cr_pool_node *node);
/* Closes all connections, and ends all attempts. */
void cr_links_drop(struct cr_pool_node *node, const char *why);

#endif
