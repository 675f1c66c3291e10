/* SPDX-License-Identifier: Apache-2.0 */
/* forward.h: a request on its way through the gateway, and what the files of this layer share.
 *
 *   gateway.c    its files, its listener and its loop
 *   forward.c    requests become calls
 *   answers.c    calls become answers, and the gateway's own answers
 *   followers.c  requests for events, which wait here and not at the nodes
 *   trials.c     dry runs and queries, which wait here for their caller's turn
 *   signing.c    operations that the gateway signs, with the files of signer.h
 *   journal.c    what it has signed, on disk, with entries.c, packs.c and owner.c */
#ifndef CR_GATEWAY_FORWARD_H
#define CR_GATEWAY_FORWARD_H

#include "api/request.h"
#include "api/shares.h"
#include "api/tokens.h"
#include "client/ask.h"
#include "client/deliver.h"
#include "config/path.h"
#include "gateway/gateway.h"
#include "gateway/trials.h"
#include "http/target.h"
#include "http/tcp_listener.h"

enum { CR_CALLERS = 1024 }; /* hashes of host and token that are told apart */

struct cr_gateway {
    struct cr_client *client;
    struct cr_gateway_options options;
    struct cr_http_server *server;
    struct cr_http_tcp_listener *listener;
    struct cr_http_figures figures;
    uint64_t answers[600];                /* by their status */
    int logged_states[CR_VALIDATORS_MAX]; /* of the nodes */
    struct cr_tokens *callers;            /* NULL: no token is needed */
    struct cr_renewal renewal;            /* of `callers` */
    uint64_t renewed_us;
    struct cr_shares bodies;
    uint32_t waiting_max, waiting, writing, waiting_of[CR_CALLERS]; /* requests */
    uint64_t due_us[CR_CALLERS]; /* when the time for its large operations is paid off */
    struct cr_followers *followers;
    struct cr_trials *trials;
    struct cr_gateway_signer *signer; /* NULL: it signs nothing */
    /* Room to decode one submission. */
    struct cr_parcel parcels[CR_SUBMISSIONS_MAX];
    uint8_t tx_bytes[CR_TX_BYTES_MAX];
};

struct cr_forward {
    struct cr_gateway *gateway;
    struct cr_http_stream *stream;
    struct cr_http_target *target;
    uint32_t caller;      /* below CR_CALLERS */
    struct cr_hash token; /* its hash; zeros: not known */
    bool is_waiting, is_writing;
    uint8_t *body; /* until its call has a copy */
    size_t body_count;
    struct cr_call *call;
    void (*on_done)(struct cr_forward *forward); /* of that call */
    const char *stale, *warning;                 /* for the headers of its answer; may be NULL */
    struct cr_height height;                     /* that its answer shows; zero: the newest one */
    bool is_undated;                             /* its nodes have not named that commit */
    bool is_repeated;                            /* its answer is that of an earlier request */
    uint32_t txs_count;                          /* 0: it has sent no transaction */
    bool is_json;
    struct cr_follower *follower;
    struct cr_gateway_trial *trial;
    struct cr_signing *signing;
};

/* ---- forward.c ---- */
struct cr_http_handler cr_gateway_handler(struct cr_gateway *gateway);

/* ---- answers.c ---- */
/* Takes `call`, which is NULL if memory is out; then it answers. Frees the call before it. */
void cr_gateway_await(struct cr_forward *forward, struct cr_call *call,
                      void (*on_done)(struct cr_forward *forward));
void cr_gateway_answer_read(struct cr_forward *forward);
void cr_gateway_answer_submission(struct cr_forward *forward);
void cr_gateway_answer_outcomes(struct cr_forward *forward);
/* Takes `json`. */
void cr_gateway_send(struct cr_forward *forward, unsigned status, json_t *json);
void cr_gateway_send_text(struct cr_forward *forward, const char *json, size_t count);
json_t *cr_gateway_problem(unsigned status, const char *label, const char *detail);
void cr_gateway_refuse(struct cr_forward *forward, unsigned status, const char *label,
                       const char *detail);
/* With the error of its call. */
void cr_gateway_refuse_call(struct cr_forward *forward);
/* False: the path is not one of health, metrics or the live page. */
bool cr_gateway_answer_itself(struct cr_forward *forward, const char *path);

/* ---- followers.c ---- */
/* NULL: out of memory. */
struct cr_followers *cr_followers_new(struct cr_client *client);
void cr_followers_free(struct cr_followers *all);
void cr_followers_add(struct cr_forward *forward, const struct cr_http_target *target,
                      uint64_t wait_us);
/* Its stream has closed. */
void cr_followers_remove(struct cr_forward *forward);
/* For a call that is done and has no user. */
void cr_followers_take_news(struct cr_followers *all);
/* Answers all of them, and starts no further call. */
void cr_followers_stop(struct cr_followers *all);

/* ---- signer.c ---- */
/* Errors as for cr_gateway_open. Close *out in any case. */
CR_MUST_CHECK enum cr_err cr_gateway_signer_open(struct cr_client *client,
                                                 const struct cr_gateway_options *options,
                                                 struct cr_gateway_signer **out,
                                                 char why[CR_WHY_BYTES]);
void cr_gateway_signer_close(struct cr_gateway_signer *signer);

/* ---- signing.c ---- */
/* For a call that is done and has no user. False: it is not the signer's, which may be NULL. */
bool cr_gateway_signer_take(struct cr_gateway_signer *signer, const struct cr_call *call);
/* Stores and sends what has gathered in this turn of the loop. NULL is allowed, as in the next. */
void cr_gateway_signer_flush(struct cr_gateway_signer *signer);
/* Answers the writes that have no transaction yet. */
void cr_gateway_signer_stop(struct cr_gateway_signer *signer);
void cr_gateway_look_up(struct cr_forward *forward, uint64_t wait_us);
void cr_gateway_sign(struct cr_forward *forward, uint64_t wait_us);
void cr_gateway_signing_free(struct cr_signing *signing);

#endif
