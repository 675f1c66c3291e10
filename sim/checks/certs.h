/* SPDX-License-Identifier: Apache-2.0 */
/* certs.h: checks the votes on the ends of epochs and their certificates.
 *
 * A correct node signs one end of an epoch in all its lives, and only liars are seen to sign two.
 * The certificates of correct nodes are signed by a quorum of distinct validators, are the same
 * everywhere, and are never called forged by a correct node.
 *
 * Within a minute of the last fault, every correct node has the certificate of every epoch that
 * ended before the end of the calm second. An epoch is exempt if its certificate and votes were
 * lost with the processes of more than F stake.
 */
#ifndef CR_SIM_CERTS_H
#define CR_SIM_CERTS_H

#include "memory.h"
#include "plan.h"
#include "wire/epoch_cert.h"

struct cr_sim_node;
struct cr_sim;

/* Of one process. */
struct cr_sim_votes {
    uint64_t started_us;
    uint64_t begun;     /* epochs */
    uint64_t requested; /* certificates */
    uint64_t kept;      /* votes, as evidence */
    uint64_t served[CR_SIM_NODES_MAX];
};

struct cr_certs {
    struct cr_certs_epoch {
        struct cr_hash origin;   /* set by the first correct node in this epoch; zeros: none yet */
        struct cr_hash *signers; /* origin signed by each node; zeros: none. NULL: nobody signed */
    } * epochs;
    uint32_t count, count_max;
    uint64_t made_total, gaps_total; /* epochs with a certificate at the end, and without */
};

/* Call these when a node begins an epoch, has signed an origin, and has written a certificate. */
void cr_certs_begin(struct cr_sim_node *node);
void cr_certs_vote(struct cr_sim_node *node, uint64_t epoch, const struct cr_hash *origin);
void cr_certs_put(struct cr_sim_node *node, uint64_t number);
/* Sign an origin, or the beginning of an epoch, as this node, without any check. */
void cr_certs_sign_origin(const struct cr_sim_node *node, const struct cr_hash *origin,
                          uint8_t *signature);
void cr_certs_sign(const struct cr_sim_node *node, const struct cr_epoch *epoch, uint8_t *vote);
bool cr_certs_is_signed(const struct cr_hash *origin, uint32_t seat, const uint8_t *signature);
/* A node has seen `seat` sign two ends of an epoch. */
void cr_certs_two_votes(struct cr_sim_node *node, uint32_t seat);
/* A certificate, or a request for one, goes to a peer. */
void cr_certs_sent(struct cr_sim_node *node, uint32_t peer, const struct cr_epoch_cert *cert);
/* Fails the run if the node has verified or kept more votes than the epochs and requests
 * explain. */
void cr_certs_check(struct cr_sim_node *node);
/* The newest epoch that a correct node has come to. */
uint64_t cr_certs_newest(const struct cr_sim *sim);
/* Whether every correct node has the certificates of all epochs up to `last` that it has reached.
 * `why`: fails the run if not. */
bool cr_certs_are_complete(struct cr_sim *sim, uint64_t last, bool why);

#endif
